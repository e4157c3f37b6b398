"""The guarantees of the three searches and of the model, on random inputs."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import count
from random import Random
from typing import TypeVar, cast

from lessons import trace
from lessons.check import invariant, linearizable, log_uniform, models
from lessons.minimal.verification import (
    Checker,
    Operation,
    ServerModel,
    State,
    explore,
    is_linearizable,
    shrink,
)
from lessons.replication.verification.study.checks.invariants import (
    is_valid_order,
    spell_out,
)
from lessons.replication.verification.study.checks.naive import EagerModel
from lessons.replication.verification.study.histories import convert, random_history

T = TypeVar("T")
MAX_TESTS = 2000  # Far more than any of these small searches needs.


def limited(test: Callable[[T], bool], search: str) -> Callable[[T], bool]:
    """Make a test raise ``TimeoutError`` if a search keeps on calling it."""
    calls = count()

    def counted(argument: T) -> bool:
        if next(calls) == MAX_TESTS:
            raise TimeoutError(f"{search} was still going after {MAX_TESTS:,} tests")
        return test(argument)

    return counted


def plausible_history(rng: Random) -> list[trace.Operation]:
    """Record up to ten operations on a real register, and falsify a few reads.

    A long history with arbitrary results would hardly ever be linearizable.
    """
    history, value = [], 0
    overlap = rng.choice((1, 3, 10))
    for number in range(rng.randint(2, 10)):
        called = 10 + number - rng.randint(0, overlap)
        op = trace.Operation(f"c{number}", number, "read", (), called)
        if rng.random() < 0.5:
            value = rng.randrange(4)
            op = replace(op, name="write", args=(value,))
        if number == 0 or rng.random() < 0.85:
            result = value if rng.random() < 0.85 else rng.randrange(4)
            op = replace(op, returned=10 + number + rng.randint(1, overlap))
            op = replace(op, outcome="ok", value=None if op.args else result)
        history.append(op)
    return history


@invariant("The checker finds a legal order if and only if there is one.")
def ExactVerdict(rng: Random) -> Iterator[str]:
    """Compare with ``lessons.check``, which has its own specification."""
    checker = Checker()
    histories = [random_history(rng.getrandbits(32)) for _ in range(7)]
    for recorded in histories + [plausible_history(rng) for _ in range(3)]:
        history = convert(recorded)
        expected = linearizable(recorded, models.CASRegister(0)).holds
        order = checker.check(history)
        if (order is not None) != expected:
            verdict = "rejects a " if expected else "accepts a non-"
            yield f"it {verdict}linearizable history: {spell_out(history)}"
        elif order is not None:
            is_complete = all(op.pending or op in order for op in history)
            if not (is_complete and is_valid_order(tuple(order))):
                yield f"it returns an illegal order of: {spell_out(history)}"
    yield from check_other_objects(rng)


def _accumulator(total: int, op: Operation) -> tuple[int, int | None]:
    if op.name == "read":
        return total, total
    return total + cast(int, op.args[0]), None


def check_other_objects(rng: Random) -> Iterator[str]:
    """Give the checker another initial value, and then another specification."""
    initial, result = rng.choices((None, 0, 1, 2), k=2)
    read = Operation("alice", "read", (), 2, 3, result)
    accepts = Checker(initial=initial).check([read]) is not None
    verdict = "accepts" if accepts else "rejects"
    if accepts != (result == initial):
        yield f"it {verdict} a lone read of {result}, if the initial value is {initial}"
    start, amount, total = rng.choices(range(3), k=3)
    write = Operation("bob", "write", (amount,), 0, 1)
    history = [write, read._replace(result=total)]
    accepts = Checker(_accumulator, start).check(history) is not None
    verdict = "accepts" if accepts else "rejects"
    if accepts != (total == start + amount):
        yield (
            f"with a specification in which writes add to an initial {start}, it "
            f"{verdict} this history: {spell_out(tuple(history))}"
        )


@invariant("A shrunk run still fails, and passes if any one step is removed.")
def OneMinimal(rng: Random) -> Iterator[str]:
    """Use a test in which removing one step can make another unnecessary."""
    steps = list(range(1, rng.randint(4, 12)))
    first, second, *needed = rng.sample(steps, rng.randint(3, min(5, len(steps))))

    def fails(run: list[int]) -> bool:
        return set(needed) <= set(run) and (first not in run or second in run)

    result = shrink(steps, limited(fails, f"the shrinking of {len(steps)} steps"))
    story = (
        f"if a run fails when it has the steps {sorted(needed)}, unless it has {first} "
        f"without {second}, then steps 1 to {len(steps)} shrink to {result}"
    )
    if not fails(result):
        yield f"{story}, which passes"
    for index, step in enumerate(result):
        if fails(result[:index] + result[index + 1 :]):
            yield f"{story}, although step {step} can be removed"
    yield from shrink_arbitrary_run(rng)


def shrink_arbitrary_run(rng: Random) -> Iterator[str]:
    """Shrink a run with repeated steps, whose shorter versions fail at random."""
    steps = rng.choices(range(1, 5), k=round(log_uniform(rng, 1, 24)))
    verdicts = {tuple(steps): True}

    def fails(run: list[int]) -> bool:
        return verdicts.setdefault(tuple(run), rng.random() < 0.3)

    result = shrink(list(steps), limited(fails, f"the shrinking of {len(steps)} steps"))
    if not fails(result):
        yield f"the failing run {steps} shrinks to {result}, which passes"
    for index in range(len(result)):
        if fails(shorter := result[:index] + result[index + 1 :]):
            yield f"the run {steps} shrinks to {result}, although {shorter} fails too"


@invariant("The search returns a shortest run to a violation, if there is one.")
def ShortestCounterexample(rng: Random) -> Iterator[str]:
    """Compare with an enumeration of all runs through a graph of seven states."""
    graph = {state: rng.sample(range(7), 2) for state in range(7)}
    bad = rng.randrange(7)

    def steps(state: int) -> dict[str, int]:
        return {f"{state}→{successor}": successor for successor in graph[state]}

    ends: dict[tuple[str, ...], int] = {(): 0}
    for _ in graph:
        if shortest := [run for run, end in ends.items() if end == bad]:
            break
        ends = {
            (*run, step): successor
            for run, end in ends.items()
            for step, successor in steps(end).items()
        }
    holds = limited(lambda state: state != bad, "the search of seven states")
    found = explore(0, steps, holds).counterexample
    expected = shortest or (None,)
    if found not in expected:
        yield (
            f"with the successors {graph}, the search from 0 for a violation in "
            f"state {bad} returns {found} instead of {expected[0]}"
        )
    depth = round(log_uniform(rng, 2, 200))
    chain = explore(0, lambda at: {"next": min(at + 1, depth)}, lambda at: at < depth)
    if chain.counterexample != ("next",) * depth:
        yield f"it does not return the only run to a violation, which has {depth} steps"


class _IgnoresWrites(ServerModel):
    def visible_value(self, state: State) -> int:
        return 0


def _counterexample(model: ServerModel) -> tuple[str, ...] | None:
    holds = limited(is_linearizable, "the search of the model")
    return explore(State(), model.steps, holds).counterexample


@invariant("Exploring the model finds a bug that has been planted in the server.")
def FindsKnownBug(rng: Random) -> Iterator[str]:
    """One bug shows only after a crash, and the other after an acknowledgement."""
    writes = rng.randint(1, 2)
    bugs = {"reads from memory": EagerModel, "always answers 0": _IgnoresWrites}
    for bug, model in bugs.items():
        if _counterexample(model(writes, 2)) is None:
            yield f"a server that {bug} passes, with writes={writes} and reads=2"


@invariant("The model of the repaired server has only linearizable histories.")
def RepairedModelPasses(rng: Random) -> Iterator[str]:
    """Explore it with two writes, so that one can follow a crash."""
    run = _counterexample(ServerModel(2, rng.randint(1, 2)))
    if run is not None:
        yield f"it fails after the steps [{', '.join(run)}]"


def SearchesEnd(rng: Random) -> Iterator[str]:
    """Each search of a small input comes to an end."""
    for check in (OneMinimal, ShortestCounterexample, RepairedModelPasses):
        try:
            list(check(rng))
        except TimeoutError as error:
            yield str(error)
