"""TLC accepts the runs of Raft, and neither those of its first drafts nor those that
were tampered with.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from lessons.agreement.raft import Raft
from lessons.agreement.raft.study.checks import naive
from lessons.agreement.raft.study.checks.counterexamples import COUNTEREXAMPLES
from lessons.agreement.raft.study.checks.formal import (
    END,
    SpecVerdict,
    Step,
    faulty_run,
    steps,
    validate,
)
from lessons.agreement.raft.study.checks.formal.model import MODELS, visit
from lessons.agreement.raft.study.checks.formal.validation import judged, specification
from lessons.check import counterexample_for
from lessons.cli import main
from lessons.real import Missing
from lessons.real.tla.tlc import JAVA
from tests.effort import one_in
from tests.extras import without

Change = Callable[[Step], Step]


@pytest.fixture(autouse=True, scope="module")
def java() -> None:
    try:
        JAVA.find()
    except Missing as missing:
        without("formal", missing)


# Runs of Raft


@pytest.mark.parametrize(("size", "seeds"), one_in(2, [(3, 8), (5, 2)]))
def test_runs_with_faults_restarts_and_snapshots_are_accepted(
    size: int, seeds: int, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["tla", "runs", "--seeds", f"{seeds}", "--servers", f"{size}"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert [line.split(":")[0] for line in lines] == [
        f"seed {seed}" for seed in range(seeds)
    ]
    assert all(
        line.endswith("steps: the specification allows them all") for line in lines
    )


# First drafts

REJECTED = {
    naive.VolatileVote: "restart",  # with another vote than it had told
    naive.CommitsOldTermEntries: "advance",  # over an entry of an older term
    naive.RetriesInSameTerm: "sync",  # of requests that nobody had to send in this term
    naive.CountsDuplicateVotes: "sync",
    naive.IgnoresDiskFull: "restart",  # without an entry that it had acknowledged
    naive.RepliesBeforeCommit: "confirm",  # of what is not committed
}


def test_tlc_rejects_each_naive_design_at_its_bug_and_accepts_raft() -> None:
    unspoken = (
        naive.ReadsLocally
    )  # the specification knows no reads, so it can't reject it
    runs = [
        (draft, counterexample_for(draft, COUNTEREXAMPLES).run(draft))
        for draft in (*REJECTED, unspoken)
    ]
    runs += [
        (Raft, counterexample_for(draft, COUNTEREXAMPLES).run(Raft))
        for draft in REJECTED
    ]
    verdicts = validate(run for _, run in runs)
    stuck = [
        (kind, verdict.stuck.action)
        for (kind, _), verdict in zip(runs, verdicts, strict=True)
        if verdict.stuck
    ]
    assert stuck == list(REJECTED.items())


# Runs that were tampered with


def shown(**fields: object) -> Change:
    """What a server showed is something else."""
    return lambda step: replace(step, seen={**(step.seen or {}), **fields})


def argued(change: Callable[[object], object]) -> Change:
    """The argument is something else."""
    return lambda step: replace(step, argument=change(step.argument))


def told(**fields: object) -> Change:
    """The message is another one."""
    return argued(lambda message: {**message, **fields})  # type: ignore[dict-item]


TAMPERED: dict[str, tuple[Callable[[Step], bool], Change]] = {
    "a vote for somebody else": (
        lambda s: s.action == "receive" and bool(s.seen),
        shown(vote="n9"),
    ),
    "a term too many": (lambda s: bool(s.seen) and s.action == "sync", shown(term=9)),
    "a leader without votes": (
        lambda s: bool(s.seen and s.seen["role"] == "candidate"),
        shown(role="leader"),
    ),
    "an entry that nobody proposed": (
        lambda s: s.action == "sync" and bool(s.seen and s.seen["entries"]),
        lambda s: replace(
            s,
            seen={
                **s.seen,
                "entries": (*s.seen["entries"][:-1], {"term": 9, "value": "z"}),
            },
        ),  # type: ignore[dict-item]
    ),
    "an entry lost": (
        lambda s: s.action == "sync" and bool(s.seen and s.seen["entries"]),
        lambda s: replace(s, seen={**s.seen, "entries": s.seen["entries"][:-1]}),  # type: ignore[dict-item]
    ),
    "a commit too far": (
        lambda s: s.action == "advance",
        argued(lambda index: index + 1),
    ),  # type: ignore[operator]
    "a message that was never sent": (lambda s: s.action == "receive", told(term=7)),
    "a message for somebody else": (lambda s: s.action == "receive", told(to="n9")),
    "entries that are not in the leader's log": (
        lambda s: s.action == "append" and bool(s.argument["entries"]),
        told(entries=({"term": 9, "value": "z"},)),
    ),
    "a leader that knows more than it can": (
        lambda s: s.action == "append",
        told(commit=99),
    ),
    "a snapshot of what is not committed": (
        lambda s: s.action == "compact",
        argued(lambda index: index + 50),
    ),  # type: ignore[operator]
    "a confirmation of what is not committed": (
        lambda s: s.action == "confirm",
        argued(lambda index: index + 50),
    ),  # type: ignore[operator]
    "a restart with a term of tomorrow": (
        lambda s: s.action == "restart",
        shown(term=9),
    ),
    "an transferee of nobody": (lambda s: s.action == "hand over", told(to="n9")),
}


def tampered(
    found: list[Step], where: Callable[[Step], bool], change: Change
) -> tuple[list[Step], int]:
    """The steps with one changed, in the middle of those that can be; and its place."""
    places = [place for place, step in enumerate(found) if where(step)]
    place = places[len(places) // 2]
    return [*found[:place], change(found[place]), *found[place + 1 :]], place


def runs() -> Iterator[list[Step]]:
    """Runs of servers that ask around first: TLC judges them together, so all must, or
    none.
    """
    found = (steps(faulty_run(seed).run(END)) for seed in range(60))
    return (run for run in found if any(step.action == "ask" for step in run))


@pytest.mark.long
def test_every_tampering_is_found_where_it_is() -> None:
    cases = {}
    for name, (where, change) in TAMPERED.items():
        found = next(run for run in runs() if any(map(where, run)))
        cases[name] = tampered(found, where, change)
    verdicts = dict(
        zip(
            cases,
            judged([run for run, _ in cases.values()], ("n1", "n2", "n3"), True),
            strict=True,
        )
    )
    assert {name: verdict.passed for name, verdict in verdicts.items()} == {
        n: at for n, (_, at) in cases.items()
    }


# What is said


def test_a_verdict_reads_as_a_sentence() -> None:
    step = Step("n2", "restart", 0, 4, None)
    assert str(SpecVerdict(9, 9)) == "9 steps: the specification allows them all"
    assert str(SpecVerdict(9, 3, step, "  0.1  n2  starts")) == (
        '3 of 9 steps, then "restart" of n2 is not allowed: 0.1  n2  starts'
    )
    assert (
        str(SpecVerdict(9, 3, step, broken="LogMatching"))
        == "LogMatching is broken after 3 of 9 steps"
    )


def test_the_command_says_what_is_missing(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("LESSONS_JAVA", "/nothing")
    assert main(["tla", "runs", "--seeds", "1"]) == 2
    assert "LESSONS_JAVA is '/nothing'" in capsys.readouterr().err


def test_every_promise_holds_in_every_state_of_a_small_raft(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["tla", "model", "pre-votes"]) == 0
    assert capsys.readouterr().out.startswith(
        "pre-votes: every invariant holds in 761 states, 5,192 transitions"
    )
    assert main(["tla", "model", "all"]) == 2
    assert "name is 'all'" in capsys.readouterr().err


def test_a_rule_left_out_of_the_specification_breaks_a_promise(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    careless = (
        specification("Raft.tla")
        .read_text()
        .replace("vote[s] \\in {Nobody, m.from}", "TRUE")
    )
    for name in ("RaftModel.tla", "RaftModel-elections.cfg"):
        shutil.copy(specification(name), tmp_path)
    (tmp_path / "Raft.tla").write_text(careless)
    monkeypatch.setattr(
        "lessons.agreement.raft.study.checks.formal.model.specification",
        tmp_path.joinpath,
    )
    assert visit("elections").broken in ("ElectionSafety", "Persistence")


def test_a_model_that_is_not_there_is_refused() -> None:
    with pytest.raises(
        LookupError, match="name is 'all': there are " + ", ".join(MODELS)
    ):
        visit("all")


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    ["elections", "replication", "snapshots"],
)
def test_every_invariant_holds_in_the_larger_models(name: str) -> None:
    assert main(["tla", "model", name]) == 0
