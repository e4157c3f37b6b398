"""Random operations on the minimal service, judged by what its clients were told."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from posixpath import dirname
from random import Random
from typing import cast

from lessons.agreement.coordination.study.minimal_scenarios import (
    INVARIANTS,
    USERS,
    User,
    add_servers,
)
from lessons.check import Succeeds, Sweep, input_sweep, invariant, log_uniform
from lessons.minimal.coordination import Command, Leader, Result, SessionLost, Tree
from lessons.sim import Link, LogNormal, Nemesis, Simulation

PATHS = ("/a", "/a", "/a/b", "/ab")
WRITES = ("create", "create", "set", "set", "delete")
Contents = dict[str, tuple[str, int]]  # The data and the owner of each znode.


def contents(tree: Tree) -> Contents:
    """Return a copy of a tree's znodes."""
    return {path: (znode.data, znode.owner) for path, znode in tree.znodes.items()}


def answer(znodes: Contents, operation: str, path: str) -> Result:
    """Return the correct result of a read."""
    if path not in znodes:
        return None
    if operation == "children":
        return tuple(sorted(each for each in znodes if dirname(each) == path))
    data, _ = znodes[path]
    return data


class Browser(User):
    """Reads, watches and writes a few znodes, and records each response."""

    async def session(self) -> None:
        """Keep working, in a new session whenever one is lost."""
        writes = self.rng.choice((0.2, 0.7))
        while True:
            with suppress(SessionLost):
                await self.open_session()
                while True:
                    await self.sleep(log_uniform(self.rng, 0.002, 0.3))
                    await self.operate(self.rng.random() < writes)

    async def operate(self, is_write: bool) -> None:
        """Make one request. A read goes to any server, and sets a watch."""
        session = self.current
        path = self.rng.choice(PATHS)
        watches = set(session.watches)
        operation = self.rng.choice(WRITES if is_write else ("get", "children"))
        data = f"{self.name} at {self.now:.4f}" if is_write else ""
        if is_write:
            flags = {
                flag: self.rng.random() < 0.2 for flag in ("ephemeral", "sequential")
            }
            result = await session.write(operation, path, data, **flags)
        else:
            self.rng.shuffle(session.servers)
            result = await session.read(operation, path, watch=path not in watches)
        unfired = tuple(sorted(watches & session.watches))
        sets_watch = not is_write and path not in watches
        self.begin(operation, path, data, sets_watch).ok(
            (session.last_zxid, result, unfired)
        )


def browsing(seed: int) -> Simulation:
    """Let two or three clients work at random, while the servers have faults."""
    rng = Random(seed)
    network = Link(LogNormal(0.005, 1.0), loss=0.02)
    sim = Simulation(seed, network=network, invariants=INVARIANTS[:4])
    add_servers(sim)
    sim.add(("alice", "bob", "carol")[: rng.randint(2, 3)], Browser)
    kinds = ("crash", "pause", "one_way")
    sim.inject_random_faults(Nemesis(kinds, 0.4, log_uniform(rng, 0.02, 1.5)), 1.8)
    return sim


def replayed(sim: Simulation) -> tuple[list[Command], list[Contents]]:
    """Return the leader's log, and the znodes at each zxid."""
    log = cast(Leader, sim.node("n1")).log
    tree = Tree()
    trees = [contents(tree)]
    for command in log:
        tree.apply(command)
        trees.append(contents(tree))
    return log, trees


@invariant("Every response agrees with one order of the writes, each applied once.")
def TotalOrder(sim: Simulation) -> Iterator[str]:
    """Compare each response with the leader's log at the end of the run."""
    if not sim.state["n1"].up:
        return
    log, trees = replayed(sim)
    for each in sim.history():
        path, data, _ = each.args
        zxid, result, _ = each.value
        request = f"{each.client.title()}'s {each.name} of {path} at zxid {zxid}"
        if zxid > len(log):
            yield f"{request} was answered, but the log now ends at {len(log)}"
        elif each.name in WRITES:
            places = [n for n, command in enumerate(log, 1) if command.data == data]
            if result is not None and places != [zxid]:
                yield f"{request} is in the log at the zxids {places}"
        elif result != (correct := answer(trees[zxid], each.name, path)):
            yield f"{request} returned {result!r} instead of {correct!r}"


@invariant("A client is notified of a watched change before it sees any later state.")
def NotificationOrder(sim: Simulation) -> Iterator[str]:
    """Find changes by comparing trees, without trusting the servers' own record."""
    if not sim.state["n1"].up:
        return
    _, trees = replayed(sim)
    watches: dict[tuple[str, str], tuple[str, int]] = {}
    for each in sim.history():
        zxid, _, unfired = each.value
        for path in unfired:
            operation, since = watches.get((each.client, path), ("get", zxid))
            if len({answer(t, operation, path) for t in trees[since : zxid + 1]}) > 1:
                yield (
                    f"{each.client.title()} has watched {path} since zxid {since}, and "
                    f"reaches zxid {zxid} without being told that it has changed"
                )
        path, _, sets_watch = each.args
        if sets_watch:
            watches[each.client, path] = (each.name, zxid)


def outcome(before: Contents, command: Command, path: str) -> Contents | None:
    """Return the znodes after a write to ``path``, or None if it fails."""
    parent = before.get(dirname(path))
    match command.operation:
        case "create" if path not in before and parent and not parent[1]:
            owner = command.session if command.ephemeral else 0
            return before | {path: (command.data, owner)}
        case "set" if path in before:
            return before | {path: (command.data, before[path][1])}
        case "delete" if answer(before, "children", path) == ():
            return {each: znode for each, znode in before.items() if each != path}
        case "close":
            return {
                p: znode for p, znode in before.items() if znode[1] != command.session
            }
    return None


@invariant("Each write has its documented effect, and sequential names only increase.")
def WritesFollowTheRules(rng: Random) -> Iterator[str]:
    """Apply random commands of open and closed sessions to one tree."""
    tree = Tree()
    is_open: dict[int, bool] = {}
    highest = ""
    for number in range(round(log_uniform(rng, 10, 150))):
        if sum(is_open.values()) < 2:
            tree.apply(Command("open"))
            is_open[tree.zxid] = True
        before = contents(tree)
        operation = "close" if rng.random() < 0.07 else rng.choice(WRITES)
        sequential = operation == "create" and rng.random() < 0.4
        path = "/q" if sequential else rng.choice((*PATHS, highest or "/"))
        session = rng.choice(list(is_open)[-3:])
        command = Command(
            operation, path, f"v{number}", session, rng.random() < 0.4, sequential
        )
        result = tree.apply(command)
        if sequential and result:
            if result <= highest:
                yield f"{result} is created after {highest}, but does not sort after it"
            path = highest = result
        expected = outcome(before, command, path) if is_open[session] else None
        if (result is None, contents(tree)) != (expected is None, expected or before):
            changes = dict(sorted(contents(tree).items() ^ before.items()))
            should = "succeed" if expected else "fail"
            yield (
                f"{command} should {should}; it returns {result}, and changes "
                f"{list(changes)}"
            )
        is_open[session] &= operation != "close"


class Subscriber(User):
    """Reads the configuration again and again, or publishes it in a single session."""

    async def session(self) -> None:
        """Work at an irregular pace, until the session is lost."""
        with suppress(SessionLost):
            await self.open_session()
            for version in range(20):
                if self.name == "publisher":
                    await self.ask_publish(version)
                else:
                    await self.ask_start()
                    self.begin("start").ok(self.settings)
                await self.sleep(log_uniform(self.rng, 0.005, 0.2))


def updates(seed: int) -> Simulation:
    """Publish many updates, on a network on which one read can outlast an update."""
    sim = Simulation(seed, network=Link(LogNormal(0.003, 1.3)), invariants=INVARIANTS)
    add_servers(sim)
    sim.add(USERS, Subscriber)
    return sim


BROWSING_SWEEP = Sweep(
    browsing,
    2.0,
    (TotalOrder, NotificationOrder),
    aimed=True,
    work=Succeeds("get"),
    asynchronous=True,
)
UPDATE_SWEEP = Sweep(updates, 1.0, work=Succeeds("start"))
TREE_SWEEP = input_sweep(WritesFollowTheRules)
