"""The description of a sweep, and of a single reproducible run within it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from lessons.check.check_result import CheckResult
from lessons.check.sweeps.adversary import run_with_aimed_faults
from lessons.check.sweeps.early_sends import crash_early_senders, with_timed_syncs
from lessons.check.sweeps.heavy_tails import heavy_tails, is_chosen
from lessons.node import plain_number
from lessons.node.validation import convert_numbers
from lessons.sim import Action, Simulation

Seed = int | str
#: Checks a finished run. See ``Sweep.final_checks``.
FinalCheck = Callable[[Simulation], CheckResult]


@dataclass(frozen=True)
class Sweep:
    """A scenario to run under many seeds, together with its checks.

    Attributes:
        build: Called as ``build(seed, **parameters)``. It returns a ``Simulation`` with
            its nodes, invariants and scheduled faults.
        until: The end of each run in virtual seconds, or None to run until no events
            remain.
        final_checks: One or more functions that receive the finished simulation and
            return None or True if it passes, and otherwise False or one or more strings
            that describe the failure. Any other result is an error. A final check
            may run the simulation further. Decorate it with ``invariant`` if it is a
            safety property, such as linearizability, which holds however early the run
            stops. Otherwise ``shrink`` treats it as a liveness property, which holds
            only once faults are repaired.
        parameters: Keyword arguments for ``build``.
        operations: The names of those parameters that describe the workload. Each has a
            tuple as its value, from which ``shrink`` removes items.
        name: The name of the scenario on the command line.
        aimed: Whether to vary the faults that ``build`` draws from a ``Nemesis``. Each
            seed then keeps only some kinds of them, and adds faults just after a node
            replies, votes or becomes the leader. Repeat such a run with ``replay``.
        work: A check that the system has done some work, such as ``Succeeds("put")``.
            It is needed if a system that refuses every request would pass the other
            checks. Faults may prevent all work, so a seed fails this check only if both
            it and seed 0 also do so without faults.
        asynchronous: Whether the system must be safe however late messages arrive, and
            however many are lost. Two seeds in five then give the default link
            heavy-tailed delays and up to 50% loss, until ``until``. (A link that
            neither reorders nor loses messages only gets the delays.) No protocol need
            make progress on such a network, so those runs are judged only for safety.
        early_senders: The nodes that were given to ``crashing_before_sync``.

    Raises:
        TypeError: If ``build`` or a final check is not callable, or ``operations`` is a
            single string.
        ValueError: If ``until`` is not positive.
    """

    build: Callable[..., Simulation]
    until: float | None = None
    final_checks: Callable[..., Any] | Sequence[FinalCheck] = ()
    parameters: Mapping[str, Any] = field(default_factory=dict)
    operations: Sequence[str] = ()
    name: str = ""
    aimed: bool = False
    work: FinalCheck | None = None
    asynchronous: bool = False
    early_senders: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        convert_numbers(self, "until")
        plain = {name: plain_number(each) for name, each in self.parameters.items()}
        object.__setattr__(self, "parameters", plain)
        if not callable(self.build):
            raise TypeError(
                f"build is {self.build!r}: it must be a function of the seed that "
                "returns a Simulation"
            )
        if self.until is not None and not self.until > 0:
            raise ValueError(
                f"until is {self.until!r}: it must be a positive number of seconds or "
                "None"
            )
        if isinstance(self.operations, str):
            raise TypeError(
                f"operations is {self.operations!r}: it must be a tuple of parameter "
                "names"
            )
        if self.work is not None and not callable(self.work):
            raise TypeError(
                f"work is {self.work!r}: it must be a function of the simulation"
            )
        for check in self.checks:
            if not callable(check):
                raise TypeError(
                    f"final_checks has {check!r}: each must be a function of the "
                    "simulation"
                )

    def crashing_before_sync(self, node: str, *others: str) -> Sweep:
        """Return a variant that aims its faults between a message and a later sync.

        Syncs take time in it. Until the last planned action, a node that sends a
        message while a write is not yet durable often restarts without that write.

        Args:
            node: A node that may crash, as a name or a pattern such as "n?".
            *others: Further such nodes.
        """
        return replace(
            self,
            build=partial(with_timed_syncs, self.build),
            name="",
            aimed=True,
            asynchronous=False,
            early_senders=(node, *others),
        )

    @property
    def checks(self) -> tuple[FinalCheck, ...]:
        """The final checks as a tuple."""
        return (
            (self.final_checks,)
            if callable(self.final_checks)
            else tuple(self.final_checks)
        )


@dataclass(frozen=True)
class Case:
    """One run of a sweep: a seed, and optional changes to the scenario.

    Attributes:
        sweep: The scenario.
        seed: The seed.
        parameters: Parameters that extend or override those of the sweep.
        actions: Actions that replace the scheduled faults, or None to keep them.
        until: The end of the run in virtual seconds, or None to use the sweep's.
    """

    sweep: Sweep
    seed: Seed
    parameters: Mapping[str, Any] = field(default_factory=dict)
    actions: tuple[Action, ...] | None = None
    until: float | None = None

    def build(self) -> Simulation:
        """Build the simulation without running it.

        Raises:
            TypeError: If the sweep's ``build`` does not return a ``Simulation``.
        """
        sim = self.sweep.build(
            self.seed, **{**self.sweep.parameters, **self.parameters}
        )
        if not isinstance(sim, Simulation):
            raise TypeError(
                f"{name_of(self.sweep.build)} returns {sim!r}: it must return a "
                "Simulation"
            )
        if self.actions is not None:
            sim.replan(self.actions)
        elif self.has_heavy_tails:
            sim.apply(heavy_tails(sim, self.sweep.until))
        return sim

    @property
    def has_heavy_tails(self) -> bool:
        """Whether this seed's network is too bad to expect progress."""
        return self.sweep.asynchronous and is_chosen(self.seed)

    @property
    def is_aimed(self) -> bool:
        """Whether some of the faults are chosen during the run."""
        return self.sweep.aimed and self.actions is None

    def aim_faults(self, sim: Simulation) -> None:
        """Run the part of a simulation in which an adversary chooses faults."""
        if self.sweep.early_senders:
            crash_early_senders(sim, self.sweep.early_senders, self.end)
        else:
            run_with_aimed_faults(sim, self.end)

    def with_explicit_faults(self) -> Case:
        """Return the same run, with all of its faults listed in ``actions``."""
        sim = self.build()
        past = set(map(id, sim.actions)) - set(map(id, sim.planned))
        if self.is_aimed:
            with suppress(Exception):  # The returned case raises it again.
                self.aim_faults(sim)
        actions = [action for action in sim.actions if id(action) not in past]
        return replace(self, actions=tuple(sorted(actions, key=lambda each: each.at)))

    def without_faults(self) -> Case:
        """Return the same seed and system, with its whole workload and no faults."""
        parameters = {
            name: value
            for name, value in self.parameters.items()
            if name not in self.sweep.operations
        }
        whole = Case(self.sweep, self.seed, parameters)
        requests = (each for each in whole.build().planned if each.name == "ask")
        return replace(whole, actions=tuple(requests))

    @property
    def end(self) -> float | None:
        """The end of the run in virtual seconds, or None if there is no limit."""
        return self.sweep.until if self.until is None else self.until


def as_sweep(
    build: Callable[..., Simulation] | Sweep,
    until: float | None = None,
    final_checks: Callable[..., Any] | Sequence[FinalCheck] = (),
    parameters: Mapping[str, Any] | None = None,
    operations: Sequence[str] = (),
) -> Sweep:
    """Create a sweep from a function, or extend an existing sweep."""
    if not isinstance(build, Sweep):
        return Sweep(build, until, final_checks, parameters or {}, operations)
    if until is None and not (final_checks or parameters or operations):
        return build
    extra = as_sweep(build.build, until, final_checks, parameters, operations)
    return replace(
        build,
        until=extra.until or build.until,
        final_checks=(*build.checks, *extra.checks),
        parameters={**build.parameters, **extra.parameters},
        operations=(*build.operations, *extra.operations),
        name="",  # On the command line, the name means the unchanged scenario.
    )


def name_of(function: Any) -> str:
    """Return a function's name, or its ``repr`` if it has none."""
    return str(getattr(function, "__name__", None) or repr(function))
