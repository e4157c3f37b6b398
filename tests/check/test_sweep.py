"""Sweeps agree across engines and survive worker crashes and interrupts."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from lessons.check import Sweep, SweepResult, invariant, sweep
from lessons.check.sweeps import EngineLost, FindingKind, dispatch, progress
from lessons.check.sweeps.dask_engine import start_local_cluster
from lessons.check.sweeps.engines import InlineExecutor
from lessons.sim import Simulation
from tests.check.sweep_worlds import InPlay, ball, interrupts, kills, kills_once, raises

SEEDS = range(60)


def run_sweep(**options: Any) -> SweepResult:
    return sweep(ball, SEEDS, until=2.0, final_checks=InPlay, **options)


# Findings


def test_a_sweep_finds_the_seeds_that_fail_when_they_are_run_one_by_one() -> None:
    result = run_sweep()
    alone = {seed: ball(seed).run(2.0) for seed in SEEDS}
    broken = {seed: trace for seed, trace in alone.items() if trace.violation}
    found = {
        each.seed: each
        for each in result.failures
        if each.finding.kind is FindingKind.INVARIANT
    }
    assert found.keys() == broken.keys() and 3 < len(found) < 50
    for seed, trace in broken.items():
        violation = trace.violation
        assert violation is not None
        assert (found[seed].invariant, found[seed].reason, found[seed].events) == (
            "Fair",
            violation.reason,
            len(trace),
        )
    assert result.seeds == tuple(SEEDS) and result.left == () and result.stopped == ""


def test_final_checks_run_only_if_no_invariant_was_violated() -> None:
    quiet, heard = sweep(ball, SEEDS, until=2.0), run_sweep()
    broken = {failure.seed for failure in quiet.failures}
    complained = {
        failure.seed: failure
        for failure in heard.failures
        if failure.finding.kind is FindingKind.FINAL_CHECK
    }
    assert complained and not broken & complained.keys()
    first = next(iter(complained.values()))
    assert first.invariant == "InPlay" and first.reason.startswith(
        "the ball was lost after "
    )


@pytest.mark.parametrize(
    ("said", "why"),
    [
        (None, None),
        ([], None),
        (iter(()), None),
        ("all wrong", "all wrong"),
        (["one", "two"], "one"),
    ],
)
def test_a_final_check_returns_a_string_an_iterable_or_nothing(
    said: Iterable[str] | None, why: str | None
) -> None:
    def Told(sim: Simulation) -> Iterable[str] | None:
        return said

    first = sweep(ball, [1], until=0.1, final_checks=[Told]).first
    assert (first.reason if first else None) == why


def test_a_violation_during_a_final_check_is_the_reported_failure() -> None:
    def Patient(sim: Simulation) -> Iterator[str]:
        while sim.now < 3.0:
            sim.run(sim.now + 0.1)
        yield "not yet"

    found = {
        failure.invariant
        for failure in sweep(ball, SEEDS, until=0.1, final_checks=Patient).failures
    }
    assert found == {"Fair", "Patient"}


@pytest.mark.parametrize("engine", ["serial", "processes"])
def test_an_exception_is_kept_with_its_seed_and_its_traceback(engine: str) -> None:
    result = sweep(raises, range(20), until=1.0, engine=engine, chunk=6)
    errors = [
        failure
        for failure in result.failures
        if failure.finding.kind is FindingKind.ERROR
    ]
    assert [(each.seed, each.invariant) for each in errors] == [
        (7, "ZeroDivisionError"),
        (9, "ValueError"),
        (17, "ZeroDivisionError"),
        (19, "ValueError"),
    ]
    assert (
        "in raises" in errors[0].traceback
        and "ZeroDivisionError: seed 7" in errors[0].traceback
    )
    assert (
        "(seed 9, virtual time 0.150000 s)" in errors[1].traceback
        and errors[1].events > 0
    )


def test_a_failure_provides_its_trace_and_a_summary() -> None:
    result = run_sweep()
    assert result.first is not None and result.first == result.failures[0]
    trace = result.first.trace
    assert trace.seed == result.first.seed
    # The failed final check follows the events of the run.
    assert trace.events[result.first.events :] == (trace.violation,)
    broken = next(failure for failure in result.failures if failure.invariant == "Fair")
    assert str(broken) == f"seed {broken.seed}: Fair is broken: {broken.reason}"


def test_a_sweep_object_gives_the_same_result_as_keyword_arguments() -> None:
    assert sweep(Sweep(ball, until=2.0, final_checks=InPlay), SEEDS) == run_sweep()


def test_parameters_apply_to_every_seed() -> None:
    assert sweep(ball, SEEDS, until=2.0, parameters={"loss": 1.0}).holds


def test_seeds_may_be_strings_and_keep_their_order() -> None:
    seeds = ["b", "a", 3]
    assert sweep(ball, iter(seeds), until=0.1).seeds == tuple(seeds)


# Engines


def test_the_process_engine_matches_the_serial_engine() -> None:
    assert run_sweep(engine="processes", workers=2, chunk=7) == run_sweep()


def test_a_custom_executor_matches_the_serial_engine() -> None:
    with ThreadPoolExecutor(2) as executor:
        assert run_sweep(engine=executor, chunk=5) == run_sweep()


@contextmanager
def dask_cluster() -> Iterator[str]:
    """The address of a cluster with two workers in this process."""
    distributed = pytest.importorskip(
        "distributed", reason="Dask is not installed: pip install '.[sweeps]'"
    )
    with distributed.LocalCluster(
        n_workers=2,
        threads_per_worker=1,
        processes=False,
        protocol="tcp",
        host="127.0.0.1",
        dashboard_address=None,
    ) as cluster:
        yield cluster.scheduler_address


def test_a_dask_cluster_given_by_address_matches_the_serial_engine() -> None:
    with dask_cluster() as address:
        assert run_sweep(engine=address, chunk=5) == run_sweep()


@pytest.mark.extended
def test_a_temporary_cluster_finds_the_same_and_accepts_notebook_functions() -> None:
    pytest.importorskip(
        "distributed", reason="Dask is not installed: pip install '.[sweeps]'"
    )
    loss = 0.03

    def of_a_notebook(seed: int) -> Simulation:
        return ball(seed, loss)

    assert sweep(of_a_notebook, SEEDS, until=2.0, engine="dask") == sweep(
        of_a_notebook, SEEDS, until=2.0
    )


@pytest.mark.extended
def test_a_temporary_cluster_refuses_a_client_that_knows_only_its_port() -> None:
    distributed = pytest.importorskip(
        "distributed", reason="Dask is not installed: pip install '.[sweeps]'"
    )
    with start_local_cluster(distributed, 0) as own, own.cluster as cluster:
        place = cluster.scheduler_address.partition("://")[2]
        with pytest.raises(OSError):
            distributed.Client(f"tcp://{place}", timeout=1, set_as_default=False)


@pytest.mark.extended
def test_a_sweep_survives_the_death_of_a_dask_worker() -> None:
    pytest.importorskip(
        "distributed", reason="Dask is not installed: pip install '.[sweeps]'"
    )
    result = sweep(kills, range(24), until=1.0, engine="dask", workers=2, chunk=6)
    assert [
        each.seed for each in result.failures if each.finding.kind is FindingKind.WORKER
    ] == [13]
    assert result.seeds == tuple(range(24))


def test_an_unreachable_scheduler_raises_engine_lost(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    pytest.importorskip(
        "distributed", reason="Dask is not installed: pip install '.[sweeps]'"
    )
    monkeypatch.setattr("lessons.check.sweeps.dask_engine.CONNECT_TIMEOUT", 1)
    with pytest.raises(
        EngineLost,
        match=r"engine is 'tcp://127\.0\.0\.1:1': no Dask scheduler answers there",
    ):
        run_sweep(engine="tcp://127.0.0.1:1")


def test_a_missing_dask_package_is_reported_with_the_install_command(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(sys.modules, "distributed", None)
    monkeypatch.setitem(sys.modules, "distributed.scheduler", None)
    with pytest.raises(
        ModuleNotFoundError,
        match=r"engine 'dask' needs Dask: pip install '\.\[sweeps\]'",
    ):
        run_sweep(engine="dask")


# Workers that die


def without(result: SweepResult, *seeds: int) -> list[tuple[object, object]]:
    return [
        (each.seed, each.finding) for each in result.failures if each.seed not in seeds
    ]


def test_a_seed_that_kills_its_process_twice_is_reported_and_none_is_lost() -> None:
    result = sweep(kills, range(24), until=1.0, engine="processes", workers=2, chunk=6)
    died = [each for each in result.failures if each.finding.kind is FindingKind.WORKER]
    assert [each.seed for each in died] == [13] and died[0].invariant == "WorkerDied"
    assert result.seeds == tuple(range(24))
    assert without(result, 13) == without(sweep(ball, range(24), until=1.0), 13)


def test_every_seed_that_kills_its_process_is_found() -> None:
    options: Any = {
        "parameters": {"at": (0, 1, 9)},
        "engine": "processes",
        "workers": 2,
        "chunk": 4,
    }
    result = sweep(kills, range(12), until=1.0, **options)
    assert [
        each.seed for each in result.failures if each.finding.kind is FindingKind.WORKER
    ] == [0, 1, 9]
    assert result.seeds == tuple(range(12))


def test_a_single_worker_crash_does_not_affect_the_result(tmp_path: Path) -> None:
    flag = {"flag": str(tmp_path / "died")}
    result = sweep(
        kills_once,
        range(24),
        until=1.0,
        parameters=flag,
        engine="processes",
        workers=2,
        chunk=6,
    )
    assert (tmp_path / "died").exists()
    assert result == sweep(ball, range(24), until=1.0)


class Mortal(InlineExecutor):
    """An executor that breaks permanently at the third chunk."""

    submitted = 0

    def submit(self, fn: Any, /, *args: Any, **kwargs: Any) -> Any:
        from concurrent.futures import BrokenExecutor

        self.submitted += 1
        if self.submitted >= 3:
            raise BrokenExecutor
        return super().submit(fn, *args, **kwargs)


def test_a_broken_executor_ends_the_sweep_with_partial_results() -> None:
    result = run_sweep(engine=Mortal(), chunk=5)
    assert result.seeds == tuple(range(10)) and result.left == tuple(range(10, 60))
    assert result.stopped.startswith(
        "the engine was lost: a worker died and broke the executor"
    )
    assert not result.holds


# Ctrl-C


def test_an_interrupted_sweep_keeps_its_partial_results() -> None:
    result = sweep(interrupts, range(20), until=2.0)
    assert result.seeds == (0, 1, 2, 3, 4) and result.left == tuple(range(5, 20))
    assert (
        result.sentence.endswith("Stopped with 15 seeds left: interrupted.")
        and not result.holds
    )
    assert result.failures == sweep(ball, range(5), until=2.0).failures


@pytest.mark.extended
def test_an_interrupted_process_sweep_keeps_its_partial_results(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    whole = sweep(ball, range(400), until=2.0)
    real, calls = dispatch.wait, 0

    def wait(*args: Any, **options: Any) -> Any:
        nonlocal calls
        calls += 1
        if calls > 3:
            raise KeyboardInterrupt
        return real(*args, **options)

    monkeypatch.setattr(dispatch, "wait", wait)
    result = sweep(ball, range(400), until=2.0, engine="processes", workers=2, chunk=10)
    assert result.stopped == "interrupted" and len(result.seeds) >= 10 and result.left
    assert result.failures == tuple(
        each for each in whole.failures if each.seed in result.seeds
    )
    assert sorted([*result.seeds, *result.left]) == list(range(400))


# Progress


class Drawn(list[tuple[int, str]]):
    """A progress bar that records its updates."""

    @contextmanager
    def bar(self, total: int, wanted: bool | None) -> Iterator[Any]:
        yield lambda more, words: self.append((more, words))


@pytest.mark.parametrize("engine", ["serial", "processes"])
def test_progress_counts_every_seed_and_every_failure(
    monkeypatch: pytest.MonkeyPatch, engine: str
) -> None:
    drawn = Drawn()
    monkeypatch.setattr("lessons.check.sweeps.run.bar", drawn.bar)
    result = run_sweep(engine=engine, chunk=7)
    assert (
        sum(more for more, _ in drawn) == 60
        and drawn[-1][1] == f"{len(result.failures)} failed"
    )


def test_a_requested_progress_bar_shows_the_rate_and_the_failures(
    capfd: pytest.CaptureFixture[str],
) -> None:
    pytest.importorskip("tqdm", reason="tqdm is not installed")
    count = len(run_sweep(progress=True).failures)
    said = capfd.readouterr().err
    assert "60/60 [" in said and f" seeds/s, {count} failed]" in said


@pytest.mark.parametrize(
    ("terminal", "ci", "seen"),
    [(True, "", True), (True, "true", False), (False, "", False)],
)
def test_by_default_the_progress_bar_appears_only_on_a_terminal_outside_ci(
    monkeypatch: pytest.MonkeyPatch, terminal: bool, ci: str, seen: bool
) -> None:
    monkeypatch.setenv("CI", ci)
    monkeypatch.setattr(sys.stderr, "isatty", lambda: terminal)
    monkeypatch.setattr(progress, "find_spec", lambda name: object())
    assert progress.is_interactive() is seen


def test_nothing_is_printed_without_a_terminal(
    capfd: pytest.CaptureFixture[str],
) -> None:
    run_sweep()
    assert capfd.readouterr() == ("", "")


# Results


def test_a_result_renders_as_a_summary_and_a_table() -> None:
    result = run_sweep()
    count, first = len(result.failures), result.first
    assert repr(result) == f"60 seeds: {count} failed, first at {first}."
    assert repr(sweep(ball, [2], until=0.1)) == "1 seed: no failures."
    rows = result.table(3).rows
    assert [row[0] for row in rows] == [str(each.seed) for each in result.failures[:3]]
    assert set(result._repr_mimebundle_()) == {"text/plain", "text/html"}
    assert result.rate > 0


def test_equality_and_rendering_of_results_ignore_timing() -> None:
    one, other = run_sweep(), run_sweep()
    assert one.seconds != other.seconds
    assert one == other and one._repr_mimebundle_() == other._repr_mimebundle_()


# Arguments


def of_main(seed: int) -> Simulation:
    return ball(seed)


@pytest.mark.parametrize(
    ("options", "error", "text"),
    [
        (
            {"engine": "ray"},
            ValueError,
            "engine is 'ray': it must be 'serial', 'processes', 'dask', or an address",
        ),
        ({"chunk": 0}, ValueError, "chunk is 0: it must be at least 1 seed"),
        (
            {"workers": 0, "engine": "processes"},
            ValueError,
            "workers is 0: it must be at least 1",
        ),
        ({"until": -1.0}, ValueError, "until is -1.0: it must be a positive number"),
        ({"seeds": [1, 2, 1]}, ValueError, "seeds has 1 twice"),
        (
            {"seeds": [1.5]},
            TypeError,
            "seeds has 1.5: a seed must be an integer or a string",
        ),
        ({"build": 7}, TypeError, "build is 7: it must be a function of the seed"),
        (
            {"final_checks": ["x"]},
            TypeError,
            "final_checks has 'x': each must be a function",
        ),
        (
            {"operations": "commands"},
            TypeError,
            "operations is 'commands': it must be a tuple",
        ),
        (
            {"build": lambda seed: ball(seed), "engine": "processes"},
            ValueError,
            "<lambda> can't be imported by other",
        ),
    ],
)
def test_invalid_arguments_are_rejected(
    options: dict[str, Any], error: type[Exception], text: str
) -> None:
    given: dict[str, Any] = {"build": ball, "seeds": range(3), "until": 1.0, **options}
    with pytest.raises(error) as caught:
        sweep(given.pop("build"), given.pop("seeds"), **given)
    assert str(caught.value).startswith(text)


def test_the_process_engine_rejects_a_notebook_function(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    main = type(sys)("__main__")
    main.of_main = of_main  # type: ignore[attr-defined]
    monkeypatch.setitem(sys.modules, "__main__", main)
    monkeypatch.setattr(of_main, "__module__", "__main__")
    with pytest.raises(
        ValueError, match="of_main can't be imported by other processes"
    ):
        sweep(of_main, range(3), until=1.0, engine="processes")


def test_a_build_function_that_returns_no_simulation_is_reported() -> None:
    first = sweep(lambda seed: None, [1], until=1.0).first  # type: ignore[arg-type, return-value]
    assert (
        first is not None
        and first.reason == "<lambda> returns None: it must return a Simulation"
    )


def test_a_decorated_invariant_can_be_a_final_check() -> None:
    @invariant("Nothing is ever right.")
    def Wrong(sim: Simulation) -> str:
        return "as ever"

    first = sweep(ball, [1], until=0.1, final_checks=Wrong).first
    assert first is not None and (first.invariant, first.reason) == ("Wrong", "as ever")


def test_the_given_executor_is_left_open() -> None:
    with ThreadPoolExecutor(1) as executor:
        run_sweep(engine=executor)
        assert (
            isinstance(executor, Executor) and executor.submit(lambda: 7).result() == 7
        )
