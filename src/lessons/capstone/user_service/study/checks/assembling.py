"""Turn the chapter's listing, or a variant of it, into a simulation."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from lessons.capstone.user_service import UserServiceConfig
from lessons.capstone.user_service.assembly import Assembly, Servers, run
from lessons.capstone.user_service.study.checks.workload import QUICK, Administrator
from lessons.sim import Constant, Link, Simulation

GATEWAYS = Assembly.gateways
STEADY = Link(Constant(0.002))


def assemble(
    design: type = Assembly,
    count: int = 2,
    layout: Mapping[str, Any] | None = None,
    **changes: Any,
) -> Servers:
    """Return the listing's servers, and an administrator who deploys the service.

    Args:
        design: Replaces the assembly or the component of which it is a subclass.
        count: The number of instances.
        layout: Replaces attributes of the assembly.
        **changes: Replace fields of the service's configuration.
    """

    def chosen(correct: type) -> Any:
        return design if issubclass(design, correct) else correct

    def adapted(config: UserServiceConfig) -> UserServiceConfig:
        return replace(
            config,
            pool_class=chosen(config.pool_class),
            repository_class=chosen(config.repository_class),
            cache_class=chosen(config.cache_class),
            **changes,
        )

    assembly: Assembly = chosen(Assembly)()
    vars(assembly).update(layout or {})
    nodes: Servers = {}
    for name, (kind, arguments) in assembly.servers().items():
        if isinstance(arguments.get("config"), UserServiceConfig):
            arguments = arguments | {"config": adapted(arguments["config"])}
        nodes[name] = chosen(kind), arguments
    config = adapted(assembly.config())
    lifecycle = replace(QUICK, check=assembly.health_check)
    admin = run("admin", Administrator, config=config, count=count, lifecycle=lifecycle)
    return nodes | admin


def simulation_of(
    nodes: Servers, seed: int = 1, network: Link = STEADY, **options: Any
) -> Simulation:
    """Return a simulation of some servers. The options go to ``Simulation``."""
    sim = Simulation(seed, network=network, **options)
    for name, (kind, arguments) in nodes.items():
        sim.add(name, kind, **arguments)
    return sim
