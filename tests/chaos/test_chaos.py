"""Injecting the simulator's faults into real processes and network links."""

from __future__ import annotations

import asyncio
import json
import socket
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from lessons.agreement.replicated_kv.study.cluster.soak import (
    SoakClient,
    finish,
    is_linearizable,
    nothing_lost,
)
from lessons.chaos import (
    ChaosExperiment,
    Outcome,
    RealFaults,
    RealWorld,
    UnsupportedFault,
    plan,
    recovers,
)
from lessons.chaos.proxies import ClientEndpoint, Proxies
from lessons.chaos.soak import Soak
from lessons.check import NotChecked
from lessons.cli import main
from lessons.net import Address, ClusterDirectory, NodeServer, find, read_trace
from lessons.net.cluster_dir import RECORDS
from lessons.net.processes import Processes
from lessons.sim import Action, Constant, Link, Simulation, Uniform
from lessons.trace import Faulted, Operation
from tests.net.local_cluster import Echo, Ping, setups, until

NAMES = ("n1", "n2", "n3", "n4", "n5")


def folder(path: Path, chapter: str = "replicated_kv") -> ClusterDirectory:
    return ClusterDirectory.make(path / "cluster", chapter, NAMES)


def test_the_store_stays_linearizable_under_crashes_pauses_and_partitions(
    tmp_path: Path,
) -> None:
    """Inject faults into 5 servers with 8 clients. ``make soak`` runs for longer."""
    script = [
        Action(
            0.5, "set_link", {"loss": 0.1, "duplicate": 0.1, "latency": Constant(0.005)}
        ),
        Action(1.0, "crash", {"node": "n1"}),
        Action(2.0, "partition", {"groups": [["n2", "n3"]]}),
        Action(3.0, "restart", {"node": "n1"}),
        Action(4.0, "heal"),
        Action(4.5, "pause", {"node": "n4"}),
        Action(5.0, "cut", {"sender": "n2", "to": "n5"}),
        Action(6.5, "resume", {"node": "n4"}),
        Action(7.0, "crash", {"node": "n2"}),
        Action(7.0, "crash", {"node": "n3"}),
        Action(
            7.5, "bridge", {"node": "n1", "left": ["n2", "n3"], "right": ["n4", "n5"]}
        ),
        Action(9.0, "restart", {"node": "n2"}),
        Action(9.5, "isolate", {"node": "n1"}),
        Action(11.0, "restart", {"node": "n3"}),
        Action(12.0, "set_link"),
        Action(12.0, "heal"),
    ]
    clients = {
        f"customer{number}-": partial(SoakClient, NAMES) for number in range(1, 9)
    }
    made = folder(tmp_path)
    outcome = asyncio.run(
        ChaosExperiment(made, clients, record=True).run(script, finish)
    )
    assert not list(is_linearizable(outcome))
    assert [*recovers(outcome)] == [*nothing_lost(outcome)] == []
    done = [op for op in outcome.history if op.outcome == "ok"]
    assert len(done) > 100 and {op.client for op in done} == {*clients}
    trace = read_trace(made.path / RECORDS, made.cluster.vocabulary.values)
    assert [fault.name for fault in trace.only(Faulted)] == [
        action.name for action in script
    ]
    assert {"down": ["n1"]} in [fault.effect for fault in trace.only(Faulted)]


def test_a_fault_schedule_also_runs_in_the_simulator() -> None:
    """The schedule survives a JSON round trip, and every action is applied."""
    script = plan(7, NAMES, 30.0)
    assert {action.name for action in script} >= {
        "crash",
        "restart",
        "heal",
        "set_link",
    }
    again = [
        Action.from_json(json.loads(json.dumps(action.to_json()))) for action in script
    ]
    assert again == [*script]
    sim = Simulation(7)
    sim.add(NAMES, Echo)
    sim.apply(script)
    assert [fault.name for fault in sim.run(until=31.0).only(Faulted)] == [
        action.name for action in script
    ]


# The checkers detect violations


def history(*calls: tuple[str, str, Any, Any]) -> Outcome:
    operations = [
        Operation(
            "ann",
            place,
            name,
            (key,) if value is None else (key, value),
            place,
            place + 0.5,
            "ok",
            answer,
        )
        for place, (name, key, value, answer) in enumerate(calls)
    ]
    return Outcome(tuple(operations), 1.0, ())


def test_lost_duplicated_and_unread_appends_are_detected() -> None:
    appends = (("append", "list1", "a1 ", None), ("append", "list1", "a2 ", None))
    right = history(*appends, ("get", "list1", None, "a1 a2 "))
    assert [*nothing_lost(right)] == [*is_linearizable(right)] == []
    lost = history(*appends, ("get", "list1", None, "a1 "))
    assert [*nothing_lost(lost)] == [
        "'a2 ' was appended to list1, which has it 0 times"
    ]
    assert [*is_linearizable(lost)]
    twice = history(("append", "list1", "a1 ", None), ("get", "list1", None, "a1 a1 "))
    assert [*nothing_lost(twice)] == [
        "'a1 ' was appended to list1, which has it 2 times"
    ]
    unread = history(("get", "list1", None, None), ("append", "list1", "a1 ", None))
    assert [*nothing_lost(unread)] == ["list1 was not read after 'a1 ' was appended"]


def test_a_cluster_that_does_not_recover_is_found() -> None:
    assert [*recovers(replace(history(), recovered=None))] == [
        "not every client was served again after everything was repaired"
    ]


def test_a_store_without_disks_loses_what_it_has_acknowledged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Inject a bug: all five servers are killed, and three restart with empty disks."""
    import shutil

    class WipesDiskOnKill(Processes):
        def kill(self, name: str) -> None:
            super().kill(name)
            shutil.rmtree(self.folder.path / name)
            (self.folder.path / f"{name}.started").unlink()

    monkeypatch.setattr("lessons.chaos.experiment.Processes", WipesDiskOnKill)
    # n4 and n5 stay down, so that the servers with empty disks elect one of themselves.
    schedule = [Action(2.0, "crash", {"node": name}) for name in ("n4", "n5")]
    schedule += [Action(2.0, "restart", {"node": name}) for name in ("n1", "n2", "n3")]
    clients = {
        f"customer{number}-": partial(SoakClient, NAMES, 0.02) for number in range(1, 5)
    }
    outcome = asyncio.run(
        ChaosExperiment(folder(tmp_path), clients, timeout=15.0).run(schedule, finish)
    )
    assert [*is_linearizable(outcome)] or [*nothing_lost(outcome)]


# Faults


class FakeProcesses:
    """A stand-in for ``Processes`` that records the calls made to it."""

    def __init__(self) -> None:
        self.running = dict.fromkeys(NAMES)
        self.done: list[tuple[str, str]] = []

    def __getattr__(self, name: str) -> Any:
        def inject(node: str) -> None:
            self.done.append((name, node))
            if name in ("kill", "start"):
                self.running.pop(node, None) if name == "kill" else self.running.update(
                    {node: None}
                )

        return inject


def faults() -> tuple[RealFaults, FakeProcesses, RealWorld]:
    world, processes = (
        RealWorld(1, NAMES, ["ann"], Link(Constant(0.0))),
        FakeProcesses(),
    )
    return RealFaults(world, processes), processes, world  # type: ignore[arg-type]


def test_process_faults_report_their_effects_and_skip_redundant_changes() -> None:
    inject, processes, _ = faults()
    assert (
        inject.crash("n1") == {"down": ["n1"]}
        and inject.crash("n1") == {}
        and inject.pause("n1") == {}
    )
    assert inject.restart("n1") == {"up": ["n1"]} and inject.restart("n1") == {
        "down": ["n1"],
        "up": ["n1"],
    }
    assert (
        inject.pause("n2") == {"pause": ["n2"]}
        and inject.pause("n2") == {}
        and inject.resume("n2") == {"resume": ["n2"]}
    )
    assert (
        inject.resume("n2") == {}
        and inject.pause("n3")
        and inject.restart("n3")
        and inject.resume("n3") == {}
    )
    assert ("kill", "n1") in processes.done and ("pause", "n2") in processes.done


def test_partitions_cut_the_same_links_as_in_the_simulator() -> None:
    inject, _, world = faults()
    assert (
        inject.partition(["n1", "n2"])["cut"]
        and {("n1", "n3"), ("ann", "n1")} <= world.traffic.cuts
    )
    assert ("n1", "n2") not in world.traffic.cuts
    assert len(inject.heal()["heal"]) == 16 and not world.traffic.cuts


@pytest.mark.parametrize(
    ("name", "args"),
    [
        ("step_clock", {"node": "n1", "seconds": 1.0}),
        ("drift_clock", {"node": "n1", "rate": 2.0}),
        ("slow_disk", {"node": "n1", "factor": 2.0}),
        ("limit_disk", {"node": "n1", "capacity": 1}),
        ("deliver_only", {"messages": []}),
        ("drop", {"sender": "n1", "to": "n2", "number": 1}),
        ("delay", {"sender": "n1", "to": "n2", "number": 1, "seconds": 0.1}),
        ("ask", {"client": "ann", "operation": "get"}),
        ("crash", {"node": "n1", "writes": ["lost"]}),
    ],
)
def test_simulator_only_faults_are_rejected(name: str, args: dict[str, Any]) -> None:
    inject, processes, _ = faults()
    with pytest.raises(UnsupportedFault):
        Action(0.0, name, args).perform(inject)
    assert processes.done == []


# Proxies


def proxied(link: Link, run: Any, rng: Any = None) -> None:
    """Call ``run`` with two nodes connected through proxies, and a fault injector."""

    async def both() -> None:
        world = RealWorld(3, ["n1", "n2"], [], link)
        proxies, places = Proxies(world.traffic, rng), setups("n1", "n2")
        dial = {
            "n1": {
                **places["n1"].dial,
                "n2": await proxies.between("n1", "n2", places["n2"].dial["n2"]),
            },
            "n2": {
                **places["n2"].dial,
                "n1": await proxies.between("n2", "n1", places["n1"].dial["n1"]),
            },
        }
        servers = {
            name: NodeServer(replace(places[name], dial=dial[name]), Echo)
            for name in dial
        }
        for node_server in servers.values():
            await node_server.start()
        links = [
            link
            for node_server in servers.values()
            for link in node_server.transport.links.values()
        ]
        await until(lambda: all(link.way for link in links))
        await run(
            servers["n1"].node, servers["n2"].node, RealFaults(world, FakeProcesses())
        )  # type: ignore[arg-type]
        for node_server in servers.values():
            await node_server.stop()
        proxies.close()

    asyncio.run(both())


async def send_each(sender: Any, numbers: range) -> None:
    """Send each ping in a separate frame."""
    for number in numbers:
        sender.send("n2", Ping(number))
        await asyncio.sleep(0)
        await asyncio.sleep(0)


def test_a_proxy_forwards_everything_without_faults() -> None:
    async def run(n1: Any, n2: Any, inject: RealFaults) -> None:
        await send_each(n1, range(100))
        await until(lambda: len(n1.got) == 100)
        assert (
            [number for _, number in n1.got]
            == [number for _, number in n2.got]
            == [*range(100)]
        )

    proxied(Link(Constant(0.0), reorder=0.0), run)


def test_frames_on_an_ordered_link_arrive_in_order_despite_delays() -> None:
    async def run(n1: Any, n2: Any, inject: RealFaults) -> None:
        await send_each(n1, range(60))
        await until(lambda: len(n2.got) == 60)
        assert [number for _, number in n2.got] == [*range(60)]

    proxied(Link(Uniform(0.0, 0.05), reorder=0.0), run)


def test_an_early_disconnect_does_not_leak_a_connection() -> None:
    """If the client leaves while the proxy is connecting, the server sees a close."""

    async def run() -> None:
        proxies, ends = (
            Proxies(RealWorld(1, ["n1", "n2"], [], Link(Constant(0.0))).traffic),
            [],
        )

        async def serve(
            reader: asyncio.StreamReader, writer: asyncio.StreamWriter
        ) -> None:
            ends.append(await reader.read())
            writer.close()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        where = Address("127.0.0.1", server.sockets[0].getsockname()[1])
        front = ClientEndpoint(proxies, ("n1", "n2"), where)
        loop = asyncio.get_running_loop()
        ours, theirs = socket.socketpair()
        with ours, theirs:
            transport, _ = await loop.connect_accepted_socket(lambda: front, theirs)
            transport.abort()
            await until(lambda: ends == [b""])
        proxies.close()
        server.close()

    asyncio.run(run())


def test_a_cut_silently_drops_one_direction_until_healed() -> None:
    async def run(n1: Any, n2: Any, inject: RealFaults) -> None:
        inject.cut("n1", "n2")
        await send_each(n1, range(5))
        n2.send("n1", Ping(77))
        await until(lambda: ("n2", 77) in n1.got)
        assert n2.got == []  # Both the pings and the reply to n2 were dropped.
        inject.heal()
        n1.send("n2", Ping(8))
        await until(lambda: n2.got == [("n1", 8)])

    proxied(Link(Constant(0.0), reorder=0.0), run)


class FixedRandom:
    """A random number generator that always returns the same number."""

    def __init__(self, number: float) -> None:
        self.random = lambda: number


@pytest.mark.parametrize(
    "number", [0.0, 0.9], ids=["connections close", "packets vanish"]
)
def test_nodes_reconnect_after_either_kind_of_partition(
    number: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lessons.net.connection.HEARTBEAT_INTERVAL", 0.05)
    monkeypatch.setattr("lessons.net.connection.IDLE_TIMEOUT", 0.4)

    async def run(n1: Any, n2: Any, inject: RealFaults) -> None:
        inject.partition(["n1"])
        for _ in range(20):
            n1.send("n2", Ping(1))
            await asyncio.sleep(0.05)
        inject.heal()
        begin = asyncio.get_running_loop().time()
        while not (("n1", 2) in n2.got and ("n2", 2) in n1.got):
            assert asyncio.get_running_loop().time() < begin + 10
            n1.send("n2", Ping(2))
            await asyncio.sleep(0.05)

    proxied(Link(Constant(0.0), reorder=0.0), run, FixedRandom(number))


def test_a_proxy_drops_and_duplicates_like_a_simulated_link() -> None:
    async def run(n1: Any, n2: Any, inject: RealFaults) -> None:
        fates, traffic = [], inject._world.traffic
        decide = traffic.fate

        def watched(pair: Any, payload: bytes, now: float) -> Any:
            fate = decide(pair, payload, now)
            if payload:  # An empty payload is a heartbeat.
                fates.append(fate)
            return fate

        traffic.fate = watched  # type: ignore[method-assign]
        inject.set_link(loss=1.0)
        for number in range(5):
            n1.send("n2", Ping(number))
            await until(lambda number=number: len(fates) == number + 1)
        assert fates == ["loss"] * 5
        inject.set_link(loss=0.0, duplicate=1.0)
        n1.send("n2", Ping(99))
        await until(lambda: n2.got == [("n1", 99)] * 2)

    proxied(Link(Constant(0.0), reorder=0.0), run)


# The command line


def test_the_chaos_command_runs_and_checks_an_experiment(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    actions = [
        Action(0.3, "crash", {"node": "n1"}),
        Action(0.6, "restart", {"node": "n1"}),
    ]
    file = tmp_path / "actions.json"
    file.write_text(json.dumps([action.to_json() for action in actions]))
    where = ["--actions", str(file), "--at", str(tmp_path / "c")]
    assert (
        main(["chaos", "replicated_kv", "--nodes", "3", "--clients", "2", *where]) == 0
    )
    output = capsys.readouterr().out
    assert "2 faults and repairs" in output
    assert output.endswith("passed: recovers, is_linearizable, nothing_lost.\n")
    assert find("replicated_kv").servers(3) == tuple(
        ClusterDirectory.read(tmp_path / "c").addresses
    )


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["nothing"], "declares no cluster"),
        (
            ["message_queue"],
            "has no soak test; choose from: agreement/replicated_kv",
        ),
        (["replicated_kv", "--seconds", "-1"], "until is -1.0"),
        (["replicated_kv", "--nodes", "0"], "number of nodes is 0"),
    ],
)
def test_invalid_arguments_are_reported(
    capsys: pytest.CaptureFixture[str],
    tmp_path: Path,
    arguments: list[str],
    message: str,
) -> None:
    assert main(["chaos", *arguments]) == 2
    assert message in capsys.readouterr().err


@pytest.mark.parametrize("result", [True, False, NotChecked("no reads")])
def test_the_chaos_command_uses_the_result_of_a_generator(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, result: object
) -> None:
    def check(outcome):
        yield from ()
        return result

    async def run(*arguments):
        return Outcome((), 0.0, ())

    soak = Soak(lambda servers, count: {}, print, [check])
    monkeypatch.setattr("lessons.cli.chaos.find_soak", lambda chapter: soak)
    monkeypatch.setattr("lessons.cli.chaos.ChaosExperiment.run", run)
    status = main(["chaos", "replicated_kv", "--at", str(tmp_path / "c")])
    assert (status == 1) == (result is not True)
