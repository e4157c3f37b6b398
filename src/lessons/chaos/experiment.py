"""Run clients against a cluster of processes while applying a script of faults."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass
from random import Random

from lessons.chaos.history import HistoryRecorder
from lessons.chaos.proxies import Proxies
from lessons.chaos.world import KINDS, RealFaults, RealWorld
from lessons.net import Address, ClusterDirectory, NodeServer, Recorder
from lessons.net.cluster_dir import RECORDS
from lessons.net.processes import Processes, wait_until_all_ready
from lessons.net.trace_merge import WORLD
from lessons.node import Client, encode
from lessons.sim import Action, Constant, Link, Nemesis
from lessons.trace import Operation

QUIET = Link(Constant(0.0), reorder=0.0)
DEFAULT_NEMESIS = Nemesis(KINDS, every=2.0, duration=2.0)
RECOVERY_TIMEOUT = (
    30.0  # Seconds after the last repair within which every client must be served.
)


@dataclass(frozen=True)
class Outcome:
    """What a chaos experiment recorded. It has no verdict, so ``bool()`` raises.

    Attributes:
        history: The operations of all clients, with times in seconds.
        recovered: The seconds from the last action until every client had completed a
            new operation, or None if that did not happen within the timeout.
        actions: The faults and repairs that were applied.
    """

    history: tuple[Operation, ...]
    recovered: float | None
    actions: tuple[Action, ...]

    def __bool__(self) -> bool:
        raise TypeError(
            "an outcome is neither true nor false: give its history to a checker, and "
            "assert that outcome.recovered is not None"
        )


def plan(
    seed: int, names: Sequence[str], seconds: float, nemesis: Nemesis = DEFAULT_NEMESIS
) -> tuple[Action, ...]:
    """Generate a random script of faults, all of which are repaired by its end.

    Args:
        seed: The seed. Equal arguments give equal scripts.
        names: The servers that faults may affect.
        seconds: The length of the script in seconds.
        nemesis: The kinds, frequency and duration of the faults.
    """
    return tuple(nemesis.plan(Random(f"{seed}/nemesis"), names, 0.0, seconds))


class ChaosExperiment:
    """A cluster of server processes and in-process clients, connected through proxies.

    Args:
        folder: The cluster's directory, with its configuration and data.
        clients: A factory for each client, by name.
        seed: The seed for the proxies' and clients' random choices. Real timing still
            varies between runs.
        link: The behaviour of links in the absence of faults.
        record: Whether the servers record their events in the cluster's directory.
        timeout: The seconds to wait for recovery after the last action, and again for
            the clients to finish.
    """

    def __init__(
        self,
        folder: ClusterDirectory,
        clients: Mapping[str, Callable[[], Client]],
        *,
        seed: int = 0,
        link: Link = QUIET,
        record: bool = False,
        timeout: float = RECOVERY_TIMEOUT,
    ) -> None:
        self.folder = folder
        self._clients = clients
        self._seed = seed
        self._record = record
        self._timeout = timeout
        self._world = RealWorld(seed, folder.addresses, clients, link)
        self._proxies = Proxies(self._world.traffic, Random(f"{seed}/cuts"))
        self.recorder = HistoryRecorder()

    async def run(
        self,
        actions: Iterable[Action],
        finish: Callable[[Mapping[str, NodeServer]], object] = len,
    ) -> Outcome:
        """Start the cluster, apply the actions and wait for the clients to recover.

        Args:
            actions: The script. Times are in seconds after the clients start.
            finish: Called after recovery with the clients' ``NodeServer`` objects by
                name, to ask the clients to stop.

        Returns:
            The client history and the recovery time.

        Raises:
            Unreachable: If a server does not start.
            UnsupportedFault: If an action is possible only in the simulator.
        """
        script = sorted(actions, key=lambda action: action.at)
        for action in script:
            action.check()
        async with AsyncExitStack() as stack:
            options = {
                name: await self._options(name) for name in self.folder.addresses
            }
            processes = stack.enter_context(Processes(self.folder, options))
            stack.callback(self._proxies.close)
            processes.start_all()
            await wait_until_all_ready(self.folder)
            hosts = await self._start_clients(stack)
            await self._perform(script, RealFaults(self._world, processes))
            recovered = await self._recovery()
            finish(hosts)
            await self._wait_until_idle(hosts.values())
        return Outcome(self.recorder.history(), recovered, tuple(script))

    async def _options(self, server: str) -> list[str]:
        """Return the options that make a server connect through the proxies."""
        options = ["--record"] if self._record else []
        for name, where in self.folder.addresses.items():
            if name != server:
                options += [
                    "--dial",
                    f"{name}={await self._proxies.between(server, name, where)}",
                ]
        return options

    async def _start_clients(self, stack: AsyncExitStack) -> dict[str, NodeServer]:
        hosts = {}
        for name, make in self._clients.items():
            addresses = self.folder.addresses.items()
            dial: dict[str, Address] = {
                to: await self._proxies.between(name, to, where)
                for to, where in addresses
            }
            setup = self.folder.setup(name, dial)
            hosts[name] = NodeServer(
                setup, make, witness=self.recorder.witness(name), seed=self._seed
            )
            await hosts[name].start()
            stack.push_async_callback(hosts[name].stop)
        return hosts

    async def _perform(self, script: Sequence[Action], faults: RealFaults) -> None:
        record = Recorder(
            self.folder.path / RECORDS, WORLD, self.folder.cluster.vocabulary.values
        )
        loop = asyncio.get_running_loop()
        begin = loop.time()
        for action in script:
            await asyncio.sleep(max(0.0, begin + action.at - loop.time()))
            effect = action.perform(faults)
            args = {name: encode(value) for name, value in action.args.items()}
            record.faulted(action.name, args, effect)
            faults.follow_up()
        record.close()

    async def _recovery(self) -> float | None:
        """Wait until each client completes a new operation, and return the seconds."""
        recorder = self.recorder
        repaired = self.recorder.now()
        while recorder.now() < repaired + self._timeout:
            if all(recorder.ended.get(name, 0.0) > repaired for name in self._clients):
                return recorder.now() - repaired
            await asyncio.sleep(0.02)
        return None

    async def _wait_until_idle(self, hosts: Iterable[NodeServer]) -> None:
        """Wait until all clients have finished, or the timeout expires."""
        limit = self.recorder.now() + self._timeout
        while any(host.busy for host in hosts) and self.recorder.now() < limit:
            await asyncio.sleep(0.02)
