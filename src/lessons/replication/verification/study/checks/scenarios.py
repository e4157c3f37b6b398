"""Scripted, random and exhaustive runs of the server, and sweeps of the tools."""

from collections.abc import Sequence

from lessons.check import input_sweep
from lessons.node import Client
from lessons.replication.verification.study.checks import random_inputs
from lessons.replication.verification.study.checks.invariants import MonotonicReads
from lessons.replication.verification.study.checks.naive import EagerServer
from lessons.replication.verification.study.server import Read, Server, User, Write
from lessons.sim import Action, Constant, DiskModel, Link, Nemesis, Simulation, script

DURATION = 0.5  # Seconds.
CRASHES = Nemesis(("crash",), every=0.1, duration=0.01)


def _server(design: type[Server], seed: int = 1) -> Simulation:
    sim = Simulation(seed, network=Link(Constant(0.0005)), disk=DiskModel(keep=0.0))
    sim.add("server", design)
    return sim


def scripted(
    actions: Sequence[Action], design: type[Server] = EagerServer
) -> Simulation:
    """Build the server, Alice and Bob, with the given requests and faults."""
    sim = _server(design)
    sim.add(["alice", "bob"], User)
    sim.apply(actions)
    return sim


def vanishing_write(design: type[Server] = EagerServer) -> Simulation:
    """The server crashes between Bob's read of Alice's write and its sync."""
    steps = script(
        "0.001 alice write 1; 0.0025 bob read; 0.0045 crash server; "
        "0.007 restart server; 0.0095 bob read"
    )
    sim = scripted(steps, design)
    sim.set_invariants([MonotonicReads])
    return sim


def random_run(seed: int, design: type[Server] = EagerServer) -> Simulation:
    """Alice writes every 100 ms, Bob reads about every 10, and the server crashes."""
    sim = _server(design, seed)
    sim.add(["alice", "bob"], User)
    rng = sim.world.rng_for("workload")
    for value in range(1, 6):
        sim.at(0.1 * value - 0.07).ask("alice", "write", [value])
    time = 0.0
    while (time := time + rng.uniform(0.005, 0.015)) < DURATION:
        sim.at(time).ask("bob", "read")
    sim.inject_random_faults(CRASHES, until=DURATION)
    return sim


class Writer(Client):
    """Writes once."""

    async def session(self) -> None:
        await self.call("server", Write(1))


class Reader(Client):
    """Reads a few times in a row."""

    watched = ("seen",)

    def __init__(self, reads: int) -> None:
        self.reads = reads
        self.seen: tuple[int, ...] = ()

    async def session(self) -> None:
        for _ in range(self.reads):
            reply = await self.call("server", Read())
            self.seen = (*self.seen[-1:], reply.value)


def small_system(design: type[Server] = EagerServer, reads: int = 2) -> Simulation:
    """Build a system that is small enough to explore: one write and a few reads."""
    sim = _server(design)
    sim.add("alice", Writer)
    sim.add("bob", Reader, reads=reads)
    sim.set_invariants([MonotonicReads])
    return sim


SWEEPS = {
    "histories": input_sweep(random_inputs.ExactVerdict),
    "searches": input_sweep(
        random_inputs.SearchesEnd,
        random_inputs.OneMinimal,
        random_inputs.ShortestCounterexample,
        random_inputs.FindsKnownBug,
        random_inputs.RepairedModelPasses,
    ),
}
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {"histories": 300, "searches": 100}
