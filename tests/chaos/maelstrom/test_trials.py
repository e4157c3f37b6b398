"""Maelstrom's workloads pass the book's nodes under faults, and catch buggy nodes."""

from __future__ import annotations

import asyncio
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from lessons.chaos.maelstrom import (
    WORKLOADS,
    Crashed,
    NetworkConditions,
    WorkloadOutcome,
    WorkloadPlan,
    run_trial,
    runner,
)
from lessons.chaos.maelstrom.exchange import Exchange
from lessons.chaos.maelstrom.histories import operation, transaction
from lessons.check.isolation import AppendStep, ReadStep, WriteStep
from lessons.cli import main
from lessons.net.maelstrom import Envelope
from tests.effort import one_in

BUGGY_NODE = str(Path(__file__).with_name("buggy_node.py"))
WITH_FAULTS = WorkloadPlan(
    nodes=3,
    clients=3,
    seconds=2.5,
    period=0.5,
    network=NetworkConditions(0.003, 0.05),
    seed=1,
)
NO_FAULTS = WorkloadPlan(nodes=2, clients=2, seconds=0.6, period=0)


def run_workload(name: str, plan: WorkloadPlan, bug: str = "") -> WorkloadOutcome:
    return asyncio.run(
        run_trial(name, plan, [sys.executable, BUGGY_NODE, bug] if bug else ())
    )


@pytest.mark.parametrize("name", one_in(4, sorted(WORKLOADS)))
def test_the_books_nodes_pass_each_workload(name: str) -> None:
    fates = () if name in ("echo", "unique-ids") else ("delivered", "lost", "cut off")
    # Kafka's brokers must first wait for their store.
    shortest = 6.0 if name == "kafka" else WITH_FAULTS.seconds
    # On a busy machine, a short trial may do too little. Every trial is checked.
    for seconds in (
        shortest,
        10.0,
        20.0,
    ):
        outcome = run_workload(name, replace(WITH_FAULTS, seconds=seconds))
        assert not list(outcome.failures)
        if sum(exchange.ok for exchange in outcome.exchanges) > 10 and all(
            outcome.messages[fate] for fate in fates
        ):
            return
    pytest.fail(f"too few operations or faults for a verdict: {outcome}")


@pytest.mark.parametrize(
    ("name", "bug", "failure"),
    one_in(
        2,
        [
            ("echo", "lies", "but returned 'something else'"),
            ("unique-ids", "repeats", "was generated"),
            ("unique-ids", "alone", "requests did not succeed, such as generate at n"),
            ("g-set", "forgets", "acknowledged values, such as"),
            ("g-set", "invents", "has -1, which no client added"),
            ("g-set", "alone", "answers a read with "),
            ("broadcast", "alone", "answers a read with None: messages must be a list"),
            ("pn-counter", "alone", "possible values range from"),
            ("lin-kv", "alone", "linearizable"),
            ("kafka", "alone", "acknowledged values, such as"),
            ("txn-rw-register", "alone", "T"),
            ("txn-list-append", "alone", "T"),
        ],
    ),
)
def test_each_bug_is_detected(
    name: str, bug: str, failure: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(runner, "RECOVERY_TIMEOUT", 0.3)
    for _ in range(
        5
    ):  # A short trial may miss a bug, for example if the additions cancel out.
        failures = run_workload(name, NO_FAULTS, bug).failures
        if failures:
            break
    assert any(failure in each for each in failures)


def test_a_crash_is_reported_with_the_end_of_the_log() -> None:
    with pytest.raises(Crashed, match=r"n\d: exited\. End of its log: out of memory"):
        run_workload("echo", NO_FAULTS, "crashes")


def test_output_that_is_not_a_message_is_reported() -> None:
    with pytest.raises(
        Crashed, match=r"n\d: a line is not a valid message: .*starting up"
    ):
        run_workload("echo", NO_FAULTS, "babbles")


def test_a_command_that_ignores_init_is_reported(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("lessons.chaos.maelstrom.router.INIT_TIMEOUT", 0.5)
    with pytest.raises(Crashed, match="does not answer init"):
        asyncio.run(
            run_trial(
                "echo",
                NO_FAULTS,
                [sys.executable, "-c", "import sys; sys.stdin.read()"],
            )
        )


def test_a_command_that_ends_at_once_is_not_waited_for() -> None:
    command = [sys.executable, "-c", "import sys; sys.exit('no such option')"]
    with pytest.raises(Crashed, match=r"n\d: exited\. End of its log: no such option"):
        asyncio.run(run_trial("echo", NO_FAULTS, command))


@pytest.mark.parametrize("name", ["txn-list-append", "txn-rw-register"])
def test_a_malformed_transaction_response_is_a_failure(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    (failure,) = run_workload(name, NO_FAULTS, "mumbles").failures
    assert failure.startswith("n") and failure.endswith(
        "with 'yes': the response must repeat the steps"
    )


@pytest.mark.parametrize(
    ("answer", "failure"),
    [
        ([["r", 1, 3]], "the response must repeat the steps"),
        ([["r", 1, 3], ["w", 2, 5]], "the response must repeat the steps"),
        ([["r", 1, 3], ["w", 1, 6]], "the response must repeat the steps"),
        ([["r", 1, 3], ["w", 1]], "the response must repeat the steps"),
        (
            [["r", 1, {"a": 3}], ["w", 1, 5]],
            "value read is {'a': 3}: it must be a number or a string",
        ),
    ],
)
def test_a_response_must_repeat_the_requested_steps(
    answer: list[object], failure: str
) -> None:
    done = exchange("txn", {"txn": [["r", 1, None], ["w", 1, 5]]}, txn=answer)
    (output,) = WORKLOADS["txn-rw-register"].check([done], ())
    assert failure in output


def test_an_unanswered_request_has_an_unknown_outcome(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(runner, "REQUEST_TIMEOUT", 0.2)
    outcome = run_workload("lin-kv", NO_FAULTS, "silent")
    assert {exchange.outcome for exchange in outcome.exchanges} == {
        "unknown"
    } and outcome.failures == ()


# Exchanges as histories


def exchange(
    what: str, fields: dict[str, object], kind: str = "", **answer: object
) -> Exchange:
    output = Envelope("n1", "c1", kind or f"{what}_ok", answer)
    return Exchange("c1", "n1", what, fields, 1.0, 2.0, output)


def test_a_missing_key_or_failed_comparison_is_a_completed_operation() -> None:
    missing = operation(exchange("read", {"key": 1}, "error", code=20), 0)
    assert (missing.name, missing.args, missing.outcome, missing.value) == (
        "get",
        (1,),
        "ok",
        None,
    )
    swap = {"key": 1, "from": 2, "to": 3}
    for code in (20, 22):
        failed = operation(exchange("cas", swap, "error", code=code), 0)
        assert (failed.name, failed.args, failed.outcome, failed.value) == (
            "cas",
            (1, 2, 3),
            "ok",
            False,
        )
    assert operation(exchange("cas", swap), 0).value is True


@pytest.mark.parametrize(
    ("code", "outcome"),
    [(0, "unknown"), (11, "fail"), (13, "unknown"), (14, "fail"), (99, "unknown")],
)
def test_error_codes_are_definite_or_indefinite(code: int, outcome: str) -> None:
    assert (
        operation(
            exchange("write", {"key": 1, "value": 2}, "error", code=code), 0
        ).outcome
        == outcome
    )


def test_a_transaction_records_its_outcome_and_the_values_read() -> None:
    asked = [["r", 1, None], ["w", 1, 5]]
    done = transaction(
        exchange("txn", {"txn": asked}, txn=[["r", 1, 3], ["w", 1, 5]]), 4
    )
    assert (done.name, done.operations, done.outcome) == (
        "T4",
        (ReadStep(1, 3), WriteStep(1, 5)),
        "committed",
    )
    assert (
        transaction(exchange("txn", {"txn": asked}, "error", code=30), 4).outcome
        == "aborted"
    )
    assert (
        transaction(exchange("txn", {"txn": asked}, "error", code=0), 4).outcome
        == "unknown"
    )
    of_lists = [["r", 1, None], ["append", 1, 5], ["r", 1, [5]]]
    done = transaction(exchange("txn", {"txn": of_lists}, txn=of_lists), 4, missing=())
    assert done.operations == (ReadStep(1, ()), AppendStep(1, 5), ReadStep(1, [5]))


# Arguments


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["rabbit"], "name is 'rabbit': choose from echo, unique-ids, "),
        (["echo", "--nodes", "0"], "nodes is 0: it must be 1 or more"),
        (
            ["echo", "--loss", "1"],
            "loss is 1.0: it must be a probability, at least 0 and below 1",
        ),
        (
            ["echo", "--latency", "-1"],
            "latency is -0.001: it must be at least 0 and below 60 seconds",
        ),
        (["echo", "--", "/nothing"], "No such file or directory: '/nothing'"),
    ],
)
def test_bad_arguments_are_refused(
    arguments: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["maelstrom", "test", *arguments]) == 2
    assert message in capsys.readouterr().err


def test_the_command_reports_its_verdict(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["maelstrom", "test", "echo", "--seconds", "0.3", "--nodes", "1"]) == 0
    assert (
        "Messages between nodes: none.\nNo anomalies found.\n"
        in capsys.readouterr().out
    )
    assert (
        main(
            [
                "maelstrom",
                "test",
                "echo",
                "--seconds",
                "0.3",
                "--nodes",
                "1",
                "--",
                sys.executable,
                BUGGY_NODE,
                "lies",
            ]
        )
        == 1
    )
    assert "n1 was sent" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("name", "never"), [("lin-kv", "write"), ("txn-list-append", "txn")]
)
def test_a_node_that_rejects_every_request_is_inconclusive(
    name: str, never: str, capsys: pytest.CaptureFixture[str]
) -> None:
    arguments = [
        name,
        "--nodes",
        "1",
        "--clients",
        "1",
        "--seconds",
        "0.4",
        "--period",
        "0",
    ]
    assert (
        main(
            [
                "maelstrom",
                "test",
                *arguments,
                "--",
                sys.executable,
                BUGGY_NODE,
                "refuses",
            ]
        )
        == 4
    )
    output = capsys.readouterr().out
    assert (
        "Inconclusive: no " in output
        and never in output
        and "No anomalies found" not in output
    )
