"""The registry's safety invariants, and the properties checked at the end of a run."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from typing import TYPE_CHECKING, Any, cast

from lessons.check import invariant
from lessons.minimal import service_registry as minimal
from lessons.operations.service_registry import Catalog, Registry
from lessons.operations.service_registry.catalog import apply_events
from lessons.operations.service_registry.instance import decode_instance
from lessons.operations.service_registry.study.checks.workload import Shop, ShopGateway

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World

LEASE = 30.0  # Seconds, in all scenarios of the full package.
THRESHOLD = 0.15


def running(world: World, name: str) -> object:
    """Return the node with this name, or None if it is down."""
    process = world.machines[name].process
    return process and process.node


# These functions let one definition judge both the package and the minimal module.


def lease_of(registry: object) -> float:
    """Return the seconds for which a registry's leases last."""
    return LEASE if isinstance(registry, Registry) else minimal.TTL


def may_evict(registry: object, total: int, count: int) -> bool:
    """Return whether ``count`` of ``total`` instances are within the threshold."""
    if isinstance(registry, Registry):
        return count <= max(1.0, THRESHOLD * total)
    return minimal.within_threshold(total, count)


def last_renewal(registry: Any, id: str) -> float:
    """Return the time of an instance's last renewal, on the registry's clock."""
    if isinstance(registry, Registry):
        return registry.table.renewed_at.get(id, -inf)
    return float(registry.last_heard[id])


def has_deregistered(registry: Any, id: str) -> bool:
    """Return whether an instance asked to be removed."""
    if not isinstance(registry, Registry):
        return id in registry.withdrawn
    known = registry.table.registrations
    return id in known and known[id].deregistered


def is_out_of_service(registry: Any, id: str) -> bool:
    """Return whether an operator has taken an instance out of service."""
    return isinstance(registry, Registry) and registry.table.is_out_of_service(id)


def list_at(node: Any) -> tuple[tuple[object, int], object]:
    """Return the log id and revision of a registry or gateway, and its list."""
    if isinstance(node, Registry):
        rows = {key: row.value for key, row in node.catalog.rows.items()}
        return (node.catalog.name, node.catalog.revision), rows
    if isinstance(node, ShopGateway):
        cache = node.registry
        rows = {
            key: cache.rows[key].value for key in cache.rows.keys() - cache.retained
        }
        return (cache.log, cache.revision), rows
    names = node.renewed_at if hasattr(node, "renewed_at") else node.instances
    return (node.log, node.revision), set(names)


class EvictionInvariant:
    """Base class of invariants about instances removed without deregistering."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.previous: dict[str, tuple[Registry, tuple[str, ...]]] = {}

    def __call__(self, state: State) -> str | None:
        for each in state.watching("mode"):
            registry = cast(Registry, running(self.world, each.name))
            previous_registry, before = self.previous.get(each.name, (None, ()))
            self.previous[each.name] = registry, each.listed
            if previous_registry is not registry or each.listed == before:
                continue
            removed = sorted(set(before) - set(each.listed))
            evicted = [id for id in removed if not has_deregistered(registry, id)]
            if evicted and (violation := self.check(registry, evicted, before)):
                return violation
        return None

    def check(
        self, registry: Registry, evicted: list[str], before: tuple[str, ...]
    ) -> str | None:
        """Describe what is wrong with evicting these from the list ``before``."""
        raise NotImplementedError


@invariant(
    "No instance is evicted before its lease expires.", cite="Gray and Cheriton 1989"
)
class NoEarlyEviction(EvictionInvariant):
    """This also protects instances that are out of service."""

    def check(
        self, registry: Registry, evicted: list[str], before: tuple[str, ...]
    ) -> str | None:
        for id in evicted:
            age = registry.monotonic - last_renewal(registry, id)
            if age < lease_of(registry):
                return f"{registry.name} evicts {id}, which renewed {age:.1f} s ago"
        return None


@invariant(
    "Within one lease period, a registry evicts at most one instance that is in "
    "service, or 15% of them.",
    cite="Eureka, self-preservation",
)
class EvictionsAreBounded(EvictionInvariant):
    """Out-of-service instances count neither as evictions nor towards the total.

    They receive no traffic, so evicting them costs no capacity. Counting them in the
    total would excuse the eviction of a larger share of those that do serve.
    """

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.evicted_at: dict[Registry, list[float]] = {}

    def check(
        self, registry: Registry, evicted: list[str], before: tuple[str, ...]
    ) -> str | None:
        in_service = {id for id in before if not is_out_of_service(registry, id)}
        count = len(in_service.intersection(evicted))
        if not count:
            return None
        now = registry.monotonic
        lease = lease_of(registry)
        recent = [at for at in self.evicted_at.get(registry, []) if now - at < lease]
        self.evicted_at[registry] = recent + [now] * count
        total = len(in_service) + len(recent)
        if not may_evict(registry, total, len(recent) + count):
            return f"{registry.name} has evicted {len(recent) + count} of {total}"
        return None


@invariant(
    "A cache at a log's latest revision equals that catalog.", cite="etcd, watch API"
)
class WatchHasNoGaps:
    """Rows that a cache retains during its grace period are ignored."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        for gateway in state.watching("lost"):
            position, cached = list_at(running(self.world, gateway.name))
            for each in state.watching("mode"):
                latest, listed = list_at(running(self.world, each.name))
                if position == latest and cached != listed:
                    return (
                        f"{gateway.name} and {each.name} have different lists, "
                        f"although both are at revision {position[1]}"
                    )
        return None


@invariant("A cache that has listed a serving instance never becomes empty.")
class CacheNeverEmpty:
    """Use it only in runs in which some instances keep running."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.had_instances: set[object] = set()

    def __call__(self, state: State) -> str | None:
        for gateway in state.watching("lost"):
            node = running(self.world, gateway.name)  # A restart begins a new cache.
            if gateway.listed:
                self.had_instances.add(node)
            elif node in self.had_instances:
                return f"{gateway.name} has no instance of the shop"
        return None


@invariant("An instance that has been silent for 40 s is no longer listed.")
def SilentInstancesLeave(state: State) -> str | None:
    """Holds for a running registry without self-preservation."""
    for registry in state.watching("ages"):
        for name, age in registry.ages.items():
            if age >= LEASE + 10:
                return f"{name} is still listed after {age} s of silence"
    return None


INVARIANTS = (NoEarlyEviction, EvictionsAreBounded, WatchHasNoGaps, CacheNeverEmpty)


def ListsConverge(sim: Simulation) -> Iterator[str]:
    """After the last fault, every list has exactly the live instances.

    Use it only in runs whose permanent failures do not trigger self-preservation.
    """
    live = sorted(
        node.name
        for node in sim.state.values()
        if node.up and node.name.startswith("shop-")
        if "has_database" not in node or node.has_database
    )
    for each in sim.state.watching("listed"):
        node = sim.node(each.name)
        listed = each.listed
        if isinstance(node, ShopGateway):
            listed = [
                one.id for one in node.registry.instances("shop", include_all=True)
            ]
        if sorted(listed) != live:
            found = ", ".join(sorted(listed)) or "nothing"
            expected = ", ".join(live) or "none"
            yield f"{each.name} lists {found}, but {expected} are live"


@invariant("An operator's override holds until an operator changes it.")
def OverridesPersist(sim: Simulation) -> Iterator[str]:
    """Compares each registry's administrative states with the operator's commands."""
    overrides: dict[str, str] = {}
    for gateway in sim.state.watching("lost"):
        overrides |= cast(ShopGateway, sim.node(gateway.name)).overrides
    for each in sim.state.watching("mode"):
        rows = cast(Registry, sim.node(each.name)).catalog.get("shop/")
        for instance in (decode_instance(row.value) for row in rows if row.lease):
            expected = overrides.get(instance.id, "in")
            if instance.admin_state != expected:
                yield f"{each.name} has {instance}, but the operator set {expected}"


def HealthStatusConverges(sim: Simulation) -> Iterator[str]:
    """Every registry eventually lists exactly the healthy instances as up."""
    for each in sim.state.watching("mode"):
        rows = cast(Registry, sim.node(each.name)).catalog.get("shop/")
        for instance in (decode_instance(row.value) for row in rows if row.lease):
            shop = running(sim.world, instance.id)
            if isinstance(shop, Shop) and shop.healthy != (instance.health == "up"):
                yield f"{each.name} wrongly lists {instance.id} as {instance.health}"


def ReplayIsComplete(version: type[Catalog]) -> str | None:
    """A snapshot plus all later events equals the catalog, even after compaction."""
    catalog = version()
    catalog.put("shop/1", "up")
    catalog.put("shop/2", "up")
    copy = dict(catalog.rows)
    catalog.delete("shop/1")
    catalog.put("shop/3", "up")
    catalog.compact(3)
    apply_events(copy, catalog.events(since=3))
    if copy != catalog.rows:
        return (
            f"the copy has {sorted(copy)}, but the catalog has {sorted(catalog.rows)}"
        )
    return None
