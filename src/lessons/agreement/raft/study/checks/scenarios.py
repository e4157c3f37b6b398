"""Simulated Raft clusters: scripted runs, randomised scenarios and the seed sweeps."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from random import Random
from typing import Any

from lessons.agreement.raft.raft import Raft
from lessons.agreement.raft.server import RaftConfig
from lessons.agreement.raft.storage import LOG
from lessons.agreement.raft.study.checks.audit import (
    Ledger,
    longest,
    misapplied_commands,
    operations,
    run_to_confirmation,
    stale,
    waiting,
    with_digest,
    with_initial_log,
)
from lessons.agreement.raft.study.checks.invariants import (
    CLIENT_GUARANTEES,
    SAFETY,
    AppliedStateMatches,
    CommitsAreSafe,
    Persistence,
    QuorumsOverlap,
)
from lessons.agreement.raft.study.checks.workload import (
    Administrator,
    CommandWriter,
    HastyAdministrator,
    OpenLoopWriter,
    RandomReader,
    Reader,
    SequentialWriter,
)
from lessons.agreement.raft.study.minimal_checks import SMALL_SWEEP, SYNC_SWEEP
from lessons.agreement.raft.study.minimal_scenarios import MINIMAL_SWEEP, RIVALS_SWEEP
from lessons.check import Changes, Sweep, invariant
from lessons.sim import (
    KINDS,
    Action,
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
)

NETWORK = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02)
DISK = DiskModel(sync=0.001)
NEMESIS = Nemesis(every=0.4, duration=0.5)

#: Every invariant except Persistence, which would stop a run before the harmful
#: consequence of a forgotten vote becomes visible.
OUTCOME_INVARIANTS = tuple(
    rule for rule in (*SAFETY, *CLIENT_GUARANTEES) if rule is not Persistence
)

FAULT_DURATION = 1.5  # Seconds, after which all faults are repaired.
CLIENTS = ("alice", "bob", "carol", "dave", "eve")
COMMANDS = tuple(
    f"{client}{number}" for client in ("alice", "bob") for number in range(8)
)


def raft_run(
    seed: int,
    size: int = 3,
    server_class: type[Raft] = Raft,
    *,
    commands: int = 10,
    reads: int = 0,
    options: RaftConfig | None = None,
    network: Link = NETWORK,
    nemesis: Nemesis | None = None,
    until: float = 4.0,
    spares: int = 0,
) -> Simulation:
    """Build a cluster n1, n2, ... that is checked against all invariants.

    Args:
        seed: The random seed.
        size: The number of voters.
        server_class: Raft or a naive design.
        commands: The number of commands that Alice proposes.
        reads: The number of reads that Bob makes.
        options: The servers' settings.
        network: The behaviour of every link.
        nemesis: A source of random faults, if any.
        until: The time at which the faults stop, in seconds.
        spares: The number of extra servers that can join later.
    """
    names = tuple(f"n{number}" for number in range(1, size + 1))
    sim = Simulation(
        seed, network=network, disk=DISK, invariants=(*SAFETY, *CLIENT_GUARANTEES)
    )
    sim.add(names, server_class, voters=names, options=options or RaftConfig())
    sim.add(
        [f"n{number}" for number in range(size + 1, size + spares + 1)],
        server_class,
        options=options or RaftConfig(),
    )
    sim.add(
        "alice",
        CommandWriter,
        servers=names,
        commands=tuple(f"a{number}" for number in range(1, commands + 1)),
    )
    if reads:
        sim.add("bob", Reader, servers=names, times=reads)
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until)
    return sim


def scripted_cluster(
    server_class: type[Raft],
    timeouts: Mapping[str, float],
    rules: Iterable[Any] = OUTCOME_INVARIANTS,
    **options: Any,
) -> Simulation:
    """Build a cluster with fixed timing, like those in the paper's figures.

    A message takes 10 ms and carries one entry, a sync takes 1 ms, and a crash loses
    all unsynced data. Pre-vote and check-quorum are off.

    Args:
        server_class: Raft or a naive design.
        timeouts: Each server's election timeout, in seconds.
        rules: The invariants to check.
        **options: Overrides for the servers' RaftConfig.
    """
    sim = Simulation(
        1,
        network=Link(Constant(0.010)),
        disk=DiskModel(sync=0.001, keep=0.0),
        invariants=rules,
    )
    for name, timeout in timeouts.items():
        given = {
            "heartbeat_interval": 0.1,
            "max_batch_entries": 1,
            "pre_vote": False,
            "check_quorum": False,
            **options,
        }
        sim.add(
            name,
            server_class,
            voters=tuple(timeouts),
            options=RaftConfig(election_timeout=(timeout, timeout), **given),
        )
    return sim


# Randomised scenarios


def random_logs(rng: Random, names: tuple[str, ...]) -> dict[str, list[int]]:
    """Return divergent logs, as lists of terms, like those in Figure 8(b)."""
    minority = (len(names) - 1) // 2
    shuffled = rng.sample(names, len(names))
    older = shuffled[: rng.randint(0, minority)]
    newer = shuffled[minority : minority + rng.randint(0, minority)]
    ends = {
        **dict.fromkeys(older, [2] * rng.randint(1, 6)),
        **dict.fromkeys(newer, [3] * rng.randint(1, 6)),
    }
    return {name: [1, *ends.get(name, [])] for name in names}


def random_options(
    rng: Random, changes: bool, steady: bool, narrow: bool
) -> RaftConfig:
    """Return settings that exercise snapshots, flow control and leases.

    Args:
        rng: The source of randomness.
        changes: Whether the scenario changes the membership.
        steady: Whether clocks are free of drift.
        narrow: Whether only one entry may be in flight to each follower.
    """
    lease = rng.random() < 0.4
    return RaftConfig(
        heartbeat_interval=0.02 if lease else 0.05,
        max_batch_entries=1 if narrow else rng.choice((1, 2, 64)),
        max_inflight=1 if narrow else rng.choice((1, 2, 8)),
        compact_after=rng.choice((2, 5, 20, 1000)),
        chunk_size=rng.choice((7, 40, 4096)),
        # The nemesis runs clocks at between 0.5 and 1.5 times the true rate.
        max_clock_drift=0.0 if steady else 0.7,
        pre_vote=changes or rng.random() < 0.5,
        check_quorum=lease or changes or rng.random() < 0.7,
        lease=lease,
    )


def random_network(rng: Random, names: tuple[str, ...], narrow: bool) -> Network:
    """Return a network that loses, duplicates and reorders messages."""
    latency = (
        LogNormal(0.02, 0.5) if narrow else LogNormal(0.003, rng.choice((0.3, 1.0)))
    )
    among = Link(latency, loss=0.02, duplicate=rng.choice((0.0, 0.1)))
    # Raft does not deduplicate proposals, so client links must not duplicate them.
    return Network(among).between(CLIENTS, names, replace(among, duplicate=0.0))


def random_faults(
    rng: Random, names: tuple[str, ...], steady: bool, client: str = CLIENTS[0]
) -> Iterator[Action]:
    """Yield random faults. In half of the runs, ``client`` bridges each partition."""
    kinds = tuple(kind for kind in KINDS if not (steady and kind == "clock_drift"))
    nemesis = Nemesis(
        kinds, every=rng.choice((0.06, 0.12, 0.25)), duration=rng.choice((0.2, 0.5))
    )
    among_servers = rng.random() < 0.5
    for action in nemesis.plan(rng, names, 0.1, FAULT_DURATION):
        if among_servers and action.name == "partition":
            (side,) = action.args["groups"]
            rest = [name for name in names if name not in side]
            sides = {"node": client, "left": side, "right": rest}
            action = replace(action, name="bridge", args=sides)
        yield action


def random_corruption(rng: Random, names: tuple[str, ...]) -> Iterator[Action]:
    """Flip a bit in one server's log while it is down, and later flip it back."""
    node = rng.choice(names)
    bit = {"file": LOG, "offset": rng.randrange(60)}
    begins = rng.uniform(0.4, FAULT_DURATION - 0.4)
    for at in (begins, begins + rng.uniform(0.1, 0.4)):
        yield Action(at, "crash", {"node": node})
        yield Action(at, "corrupt_disk", {"node": node, **bit})
        yield Action(at, "restart", {"node": node})


def random_scenario(
    seed: int,
    size: int = 3,
    server_class: type[Raft] = Raft,
    clients: tuple[str, ...] = CLIENTS,
    commands: tuple[str, ...] = COMMANDS,
    min_voters: int = 1,
) -> Simulation:
    """Build a cluster whose settings, initial logs and faults depend on the seed.

    Args:
        seed: The random seed.
        size: The initial number of voters. Up to two more servers may join.
        server_class: Raft or a naive design.
        clients: The clients to include. Alice and Bob write sequentially, Carol writes
            without waiting, Dave reads, and Eve is the administrator.
        commands: The commands for Alice and Bob, each prefixed with the client's name.
        min_voters: The smallest number of voters that Eve asks for.
    """
    rng = Random(f"{seed}/{size}")
    changes = rng.random() < 0.7
    steady = rng.random() < 0.5
    narrow = rng.random() < 0.3
    names = tuple(f"n{number}" for number in range(1, size + 1))
    spares = spare_servers(rng, size) if changes else ()
    network = random_network(rng, names + spares, narrow)
    options = random_options(rng, changes, steady, narrow)
    disk = DiskModel(
        sync=0.001 if narrow else rng.choice((0.001, 0.02)), keep=0.5, tear=0.25
    )
    sim = Simulation(
        f"{seed}/{size}",
        network=network,
        disk=disk,
        invariants=(*SAFETY, AppliedStateMatches, CommitsAreSafe),
    )
    server = with_digest(server_class)
    common: dict[str, Any] = {"machine": Ledger, "options": options}
    for name, terms in random_logs(rng, names).items():
        prepared = with_initial_log(server)
        sim.add(name, prepared, terms=terms, term=3, voters=names, **common)
    sim.add(spares, server, **common)
    pause = 0.3 if narrow else 0.06
    work: dict[str, Any] = {"commands": commands, "changes": changes, "pause": pause}
    for name in clients:
        add_client(sim, name, names, spares, min_voters=min_voters, **work)
    sim.apply(random_faults(rng, names + spares, steady))
    sim.apply(random_corruption(rng, names))
    return sim


def constant_changes(seed: int) -> Simulation:
    """Build four servers whose membership changes overlap with their elections."""
    names = ("n1", "n2", "n3", "n4")
    network = Link(LogNormal(0.015, 0.8), loss=0.02)
    invariants = (*SAFETY, CommitsAreSafe, QuorumsOverlap)
    sim = Simulation(seed, network=network, disk=DISK, invariants=invariants)
    sim.add(
        names,
        Raft,
        voters=names,
        options=RaftConfig(pre_vote=False, check_quorum=False),
    )
    sim.add("eve", HastyAdministrator)
    rng = sim.world.rng_for("partitions")
    for start in (0.4, 1.0, 1.6, 2.2):
        alone, *others = rng.sample(names, len(names))
        sim.at(start).bridge("eve", [alone], others)
        sim.at(start + rng.uniform(0.3, 0.6)).heal()
    return sim


def spare_servers(rng: Random, size: int) -> tuple[str, ...]:
    """Return the names of up to two servers that may join a cluster of ``size``."""
    return tuple(f"n{size + number}" for number in range(1, rng.randint(0, 2) + 1))


def add_client(
    sim: Simulation,
    name: str,
    voters: tuple[str, ...],
    spares: tuple[str, ...],
    *,
    commands: tuple[str, ...],
    changes: bool,
    pause: float,
    min_voters: int,
) -> None:
    """Add the named client, or raise ValueError if there is no such client."""
    servers = voters + spares
    if name in ("alice", "bob"):
        sim.add(
            name,
            SequentialWriter,
            servers=servers,
            commands=tuple(each for each in commands if each.startswith(name)),
        )
    elif name == "carol":
        sim.add(name, OpenLoopWriter, servers=servers, pause=pause, end=FAULT_DURATION)
    elif name == "dave":
        sim.add(name, RandomReader, servers=servers, end=FAULT_DURATION)
    elif name == "eve":
        sim.add(
            name,
            Administrator,
            servers=servers,
            voters=voters,
            changes=changes,
            end=FAULT_DURATION,
            min_voters=min_voters,
        )
    else:
        raise ValueError(f"clients has {name!r}: it may have {', '.join(CLIENTS)}")


# Checks at the end of a randomised scenario


def AllCommandsComplete(sim: Simulation) -> Iterator[str]:
    """Every command is acknowledged soon after the last fault is repaired."""
    run_to_confirmation(sim)
    return waiting(sim)


def AppliedAtMostOnce(sim: Simulation) -> Iterator[str]:
    """Acknowledged commands are applied exactly once, and rejected ones never."""
    return misapplied_commands(operations(sim), longest(sim))


@invariant(
    "Every response reflects the operations that finished before its request.",
    cite="Raft, section 8",
)
def RealTimeOrder(sim: Simulation) -> Iterator[str]:
    """Every response reflects the operations that finished before its request."""
    return stale(operations(sim))


@invariant(
    "Every acknowledged command is in the final state.", cite="Raft, section 5.3"
)
def AcknowledgedCommandsAreApplied(sim: Simulation) -> Iterator[str]:
    """Look for each acknowledged command, whatever result its client was given."""
    applied = set(longest(sim))
    for each in operations(sim):
        acknowledged = each.name == "propose" and each.outcome == "ProposalResult"
        if acknowledged and each.text not in applied:
            yield f"{each.text} was acknowledged, but no server has applied it"


#: The sweeps that ``lessons sweep agreement/raft`` runs.
SWEEPS = {
    name: Sweep(
        random_scenario,
        until=FAULT_DURATION + 0.25,
        final_checks=(
            AllCommandsComplete,
            AcknowledgedCommandsAreApplied,
            AppliedAtMostOnce,
            RealTimeOrder,
        ),
        parameters={"size": size},
        operations=("clients", "commands"),
        aimed=True,
    )
    for name, size in {"three": 3, "five": 5, "seven": 7}.items()
} | {
    "minimal": MINIMAL_SWEEP,
    "minimal_rivals": RIVALS_SWEEP,
    "minimal_syncs": SYNC_SWEEP,
    "minimal_small": SMALL_SWEEP,
    "changes": Sweep(constant_changes, 2.8, work=Changes("voters")),
}
LISTING_SWEEPS = {
    "minimal": 6,
    "minimal_rivals": 90,
    "minimal_syncs": 10,
    "minimal_small": 2,
}
