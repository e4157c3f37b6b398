"""``Simulation``, which runs nodes deterministically in virtual time."""

from __future__ import annotations

import sys
from collections.abc import Callable, Coroutine, Iterable, Mapping
from contextlib import suppress
from functools import lru_cache
from inspect import signature
from math import inf
from typing import Any, TypeVar

from lessons.node import Client, Node, ProtocolUsageError, deep_copy, plain_number
from lessons.node.awaits import check_awaits
from lessons.node.errors import ForgottenAwait
from lessons.node.validation import LARGEST, in_range
from lessons.sim.actions import Action, Planner
from lessons.sim.active_faults import active_faults
from lessons.sim.disk import DiskModel
from lessons.sim.errors import EndlessRun, RunIsOver, busiest
from lessons.sim.event_loop import SUBJECT, Entry, Halt, is_scheduled_last
from lessons.sim.faults import Effect, Faults
from lessons.sim.invariants import as_check
from lessons.sim.machine import Machine
from lessons.sim.missed_faults import is_aimed_by_reader, report_miss
from lessons.sim.nemesis import Nemesis
from lessons.sim.network import Link, Network
from lessons.sim.observers import check_observed
from lessons.sim.operation import TIMEOUT, complete
from lessons.sim.state import NotChecked, State
from lessons.sim.world import World
from lessons.trace import History, Trace, Violated
from lessons.trace.edits import edited_modules, may_run_edit

T = TypeVar("T")


class Simulation:
    """A deterministic run of a set of nodes in virtual time.

    Args:
        seed: Determines the run completely, on every supported Python version.
        network: A ``Network``, or one ``Link`` to use between all nodes.
        disk: The behaviour of the nodes' disks.
        invariants: Functions of the ``State`` (see ``lessons.check``). They are checked
            whenever a watched field changes, a node starts or a fault is injected.
        limit: The maximum number of events in one call of ``run``.
        title: A title for the trace.

    Raises:
        TypeError: If ``seed``, ``network``, ``disk`` or an invariant has the wrong
            type.
        ValueError: If ``limit`` is not a positive integer.
    """

    def __init__(
        self,
        seed: int | str,
        *,
        network: Network | Link | None = None,
        disk: DiskModel | None = None,
        invariants: Iterable[Callable[..., object]] = (),
        limit: int = 1_000_000,
        title: str = "",
    ) -> None:
        seed = plain_number(seed)
        limit = plain_number(limit)
        if not isinstance(seed, int | str):
            raise TypeError(f"seed is {seed!r}: it must be an integer or a string")
        if not isinstance(limit, int) or limit < 1:
            raise ValueError(f"limit is {limit!r}: it must be at least 1 event")
        if not isinstance(network, Network | Link | None):
            raise TypeError(f"network is {network!r}: it must be a Network or a Link")
        if not isinstance(disk, DiskModel | None):
            raise TypeError(f"disk is {disk!r}: it must be a DiskModel")
        links = network if isinstance(network, Network) else Network(network)
        self._world = World(seed, links, disk or DiskModel())
        self.set_invariants(invariants)
        self.limit = limit
        self._halted = False
        self._running = False
        self._follows_edit = may_run_edit()
        self.title = title
        #: Every fault scheduled or injected so far, from which the run can be replayed.
        self.actions: list[Action] = []
        self._faults = Faults(self._world)

    def __repr__(self) -> str:
        nodes = f"{len(self.kinds)} node{'s' * (len(self.kinds) != 1)}"
        return f"<Simulation of {nodes} at {self.now:g} s, seed {self._world.seed!r}>"

    def __del__(self) -> None:
        # Otherwise the garbage collector would close the tasks in arbitrary order, and
        # errors in their cleanup would be printed in the notebook.
        if hasattr(self, "_world"):
            self._world.end()

    # Building

    def set_invariants(self, invariants: Iterable[Callable[..., object]]) -> None:
        """Replace the invariants for the rest of the run."""
        self._world.rules = [
            as_check(invariant, self._world) for invariant in invariants
        ]

    def add(
        self, names: str | Iterable[str], kind: type[Node], **parameters: Any
    ) -> None:
        """Add one or more nodes of the same class. They start at the current time.

        Args:
            names: A node name, or several.
            kind: A subclass of ``Node``.
            parameters: Keyword arguments for the constructor, which is called again on
                every restart. Each call gets fresh copies of plain data.

        Raises:
            ValueError: If a name is empty, already in use or not a string.
            TypeError: If ``kind`` is not a subclass of ``Node``, or the parameters do
                not match its constructor.
            ProtocolUsageError: If a method of ``kind`` would escape its observer.
        """
        if not (isinstance(kind, type) and issubclass(kind, Node)):
            raise TypeError(f"kind is {kind!r}: it must be a subclass of Node")
        _check_parameters(kind, parameters)
        wanted = (
            list(names)
            if isinstance(names, Iterable) and not isinstance(names, str)
            else [names]
        )
        self._check_names(wanted)
        for name in wanted:
            self._add(name, kind, lambda: kind(**_copies(parameters)))

    def add_from(self, name: str, factory: Callable[[], Node]) -> None:
        """Add a node that a function creates. See ``add``.

        Args:
            name: The node's name.
            factory: Returns a new node of the same class each time. It is called once
                to find that class, and then at every start.
        """
        self._check_names([name])
        node = factory()
        if not isinstance(node, Node):
            raise TypeError(f"the factory of {name} returned {node!r}, not a Node")
        self._add(name, type(node), factory)

    def _check_names(self, wanted: Iterable[str]) -> None:
        taken = set(self._world.machines)
        for name in wanted:
            if not name or not isinstance(name, str) or name in taken:
                raise ValueError(
                    f"name is {name!r}: it must be a non-empty string that no other "
                    "node uses"
                )
            taken.add(name)

    def _add(self, name: str, kind: type[Node], factory: Callable[[], Node]) -> None:
        check_observed(kind)
        for listing in edited_modules():
            for base in kind.__mro__:
                _check_observer(base, listing)
        world = self._world
        machine = Machine(world, name, kind, factory)
        world.machines[name] = machine
        world.kinds[name] = kind
        world.ports[name] = machine.receive
        world.state.add(machine.state)
        world.not_started.add(name)
        if issubclass(kind, Client):
            world.clients.add(name)
        world.kernel.schedule(world.kernel.now, machine.begin)

    def at(self, time: float) -> Faults:
        """Schedule a fault, as in ``sim.at(3.0).crash("n2")``.

        Args:
            time: The virtual time in seconds. The fault runs after all ordinary events
                at that time.

        Returns:
            An object with the methods of ``Faults``. Calling one raises ValueError if
            ``time`` is in the past or there is no such fault, and TypeError if the
            arguments do not match its signature.
        """
        return Planner(
            lambda name, args: self._schedule(Action(time, name, args))
        ).as_faults()

    @property
    def faults(self) -> Faults:
        """Inject a fault immediately, as in ``sim.faults.crash("n1")``.

        Any other events that are due at the current time run first, so that a replay
        has the same order.
        """
        return Planner(self._inject).as_faults()

    def _inject(self, name: str, args: dict[str, Any]) -> None:
        action = Action(self.now, name, args)
        action.check()
        self._advance(lambda: self._run(self.now) and self._perform_now(action))

    def _perform_now(self, action: Action) -> bool:
        effect = action.perform(self._faults)
        self.actions.append(action)
        if "missed" in effect and is_aimed_by_reader(action):
            report_miss(action)
        _follow_up(action, effect, self._faults, self._world)
        return True

    def apply(self, actions: Iterable[Action | Mapping[str, Any]]) -> None:
        """Schedule faults, given as ``Action`` objects or in their JSON form.

        Raises:
            ValueError: If an action is in the past, is incomplete or names no fault.
            TypeError: If its arguments do not match the fault's signature.
        """
        for item in actions:
            self._schedule(item)

    def inject_random_faults(self, nemesis: Nemesis, until: float) -> None:
        """Schedule random faults on the servers, determined by the seed.

        Every subclass of ``Client`` is spared, even if it also serves requests. To
        choose the nodes yourself, pass the result of ``Nemesis.plan`` to ``apply``.

        Args:
            nemesis: The kinds, frequency and duration of the faults.
            until: The virtual time in seconds by which every fault is repaired.

        Raises:
            ValueError: If ``until`` is infinite or in the past, or there are too few
                servers.
        """
        servers = [
            name for name in self._world.machines if name not in self._world.clients
        ]
        self.apply(
            nemesis.plan(self._world.rng_for("nemesis"), servers, self.now, until)
        )

    def replan(self, actions: Iterable[Action | Mapping[str, Any]]) -> None:
        """Replace the faults that have not happened yet with ``actions``.

        Raises the same errors as ``apply``, in which case the plan is unchanged.
        """
        wanted = [self._checked(item) for item in actions]
        removed = set(map(id, self.planned))
        self._world.kernel.withdraw(is_scheduled_last)
        self.actions = [action for action in self.actions if id(action) not in removed]
        self.apply(wanted)

    @property
    def planned(self) -> tuple[Action, ...]:
        """The faults that have not happened yet, in order."""
        return tuple(
            event[SUBJECT]
            for event in sorted(filter(is_scheduled_last, self._world.kernel.agenda))
        )

    def _checked(self, item: Action | Mapping[str, Any]) -> Action:
        """Convert and validate an action, raising ValueError or TypeError."""
        action = item if isinstance(item, Action) else Action.from_json(item)
        if not in_range(action.at, self.now, LARGEST):
            raise ValueError(
                f"at is {action.at!r}: it must be a time from now ({self.now:g} s) on"
            )
        action.check()
        return action

    def _schedule(self, item: Action | Mapping[str, Any]) -> None:
        action = self._checked(item)
        self.actions.append(action)
        # The closure must not refer to self, or the cycle would delay __del__.
        faults = self._faults
        world = self._world
        is_by_reader = is_aimed_by_reader(action)

        def happen(event: Entry) -> None:
            effect = event[SUBJECT].perform(faults)
            if is_by_reader and "missed" in effect:
                report_miss(event[SUBJECT])
            _follow_up(event[SUBJECT], effect, faults, world)

        world.kernel.schedule_last(action.at, happen, action)

    # Running

    @property
    def now(self) -> float:
        """The current virtual time in seconds."""
        return self._world.kernel.now

    @property
    def state(self) -> State:
        """The current values of every node's watched fields."""
        return self._world.state

    @property
    def kinds(self) -> Mapping[str, type[Node]]:
        """The class of each node, by name."""
        return self._world.kinds

    @property
    def world(self) -> World:
        """The simulator's internals, for drivers such as ``lessons.check.Explorer``."""
        return self._world

    @property
    def violation(self) -> Violated | None:
        """The first invariant violation, which normally ends the run, or None."""
        return self.trace.violation if self._halted or self._world.violated else None

    def continue_after_violations(self) -> None:
        """Let the run go on after a violation, so that it shows the consequences.

        The trace records the first violation of each invariant.
        """
        self._world.halts = False

    @property
    def active_faults(self) -> tuple[str, ...]:
        """Descriptions of the faults still in effect, such as ``n2 is down``."""
        return tuple(active_faults(self._world))

    def history(self) -> History:
        """Return the clients' operations, for a final check that needs a result."""
        history = self.trace.history()
        if not any(each.outcome == "ok" for each in history):
            self.state.misses.queries.add(NotChecked("no recorded operation succeeded"))
        return history

    def node(self, name: str) -> Node:
        """Return the running ``Node`` object called ``name``, for use in tests.

        Raises:
            UnknownNode: If there is no such node.
            LookupError: If the node is down or has not started yet.
        """
        process = self._world.machine(name).process
        if process is None:
            problem = f"{name} is not running now (t = {self.now:g} s)"
            if self._halted and self.violation:
                problem += (
                    f", and a violation of {self.violation.invariant} ended the run"
                )
            raise LookupError(problem)
        return process.node

    def run(self, until: float | None = None) -> Trace:
        """Run until a given time, or until no events remain.

        The run stops early if an invariant is violated, and ``trace.violation`` then
        describes the violation. An exception in a node propagates to the caller, with
        notes that give the node, the seed and the time.

        Args:
            until: The virtual time in seconds at which to stop. With None, the clock
                stops at the last scheduled event, even if that was a cancelled timer.

        Returns:
            The trace of the whole run so far.

        Raises:
            EndlessRun: If the event limit is reached.
            RunIsOver: If an invariant has already been violated.
            MessageMutated: If a node modified a message after sending it.
            ProtocolUsageError: If a chapter's invariant needs its watched classes.
            ValueError: If ``until`` is in the past or is not a number.
        """
        end = inf if until is None else until
        if not in_range(end, self.now, inf):
            raise ValueError(
                f"until is {until!r}: it must be a time, and the run is already at "
                f"{self.now:g} s"
            )
        if self._advance(lambda: self._run(float(end))) and not self._world.violated:
            for rule in self._world.rules:
                rule.refuse_plain_nodes(self.kinds.values())
        return self.trace

    def complete(
        self, name: str, operation: Coroutine[Any, Any, T], timeout: float = TIMEOUT
    ) -> T:
        """Run until a coroutine ends, and return its result or raise its error.

        Unlike ``faults.ask``, this is not an action, so a replay does not include it.

        Args:
            name: The node on which to run the coroutine.
            operation: A call of an ``async`` method of that node or of its libraries.
            timeout: Virtual seconds after which to cancel the operation.

        Raises:
            TimeoutError: If the timeout expires. The outcome is then unknown.
            LookupError: If the node is not running, or crashes in the meantime.
            RunIsOver: If an invariant is violated.
            EndlessRun: If the event limit is reached.
        """
        return complete(self, name, operation, timeout, self.limit)

    def step(self) -> bool:
        """Run one event. Return False if none remains or an invariant is violated."""
        if self._halted:
            return False
        return self._advance(self._world.step)

    def _run(self, until: float) -> bool:
        if not self._world.run(until, self.limit):
            raise EndlessRun(self.trace, self.limit, busiest(self._world.kernel.log))
        self._world.guard.check_all()
        return True

    def _advance(self, run: Callable[[], bool]) -> bool:
        if self._halted:
            raise RunIsOver(self.trace)
        if self._running:
            raise ProtocolUsageError(
                "the simulation is already running: from inside a run, schedule "
                "faults with sim.at(...) and do not call run()"
            )
        self._running = True
        # In a notebook, asyncio would otherwise adopt the nodes' async generators, and
        # try to finish them on its own loop when the simulation is discarded.
        hooks = sys.get_asyncgen_hooks()
        sys.set_asyncgen_hooks(None, None)
        try:
            return run()
        except Halt:
            self._halted = True
            return False
        except Exception as error:
            error.add_note(
                f"(seed {self._world.seed!r}, virtual time {self.now:.6f} s)"
            )
            raise
        finally:
            sys.set_asyncgen_hooks(*hooks)
            self._running = False

    @property
    def trace(self) -> Trace:
        """The trace of the run so far."""
        world = self._world
        machines = world.machines.values()
        return Trace.of_record(
            world.kernel.log,
            nodes={machine.name: machine.kind for machine in machines},
            clients=frozenset(world.clients),
            watched={machine.name: tuple(machine.watched) for machine in machines},
            seed=world.seed,
            end=self.now,
            invariants=tuple(rule.info(self.kinds.values()) for rule in world.rules),
            title=self.title,
            edited=self._follows_edit and may_run_edit(self.kinds.values()),
        )


def _follow_up(action: Action, effect: Effect, faults: Faults, world: World) -> None:
    """Record an action and its effect, and then let the nodes react."""
    world.put("fault", action.name, dict(action.args), effect)
    faults.follow_up()


@lru_cache(maxsize=128)
def _check_observer(kind: type, listing: str) -> None:
    """Refuse a subclass of ours that would skip a method which an edit made async."""
    modules = [base.__module__ for base in kind.__mro__]
    if ".study." not in kind.__module__ or listing not in modules:
        return
    try:
        check_awaits(kind)
    except ForgottenAwait as error:
        raise TypeError(
            f"the book's code calls `{str(error.text).strip()}` without `await`, so "
            "keep that method a plain `def`"
        ) from None


def _check_parameters(kind: type[Node], parameters: dict[str, Any]) -> None:
    try:
        signature(kind).bind(**parameters)
    except TypeError as error:
        raise TypeError(
            f"parameters of {kind.__name__} are {parameters!r}: {error}"
        ) from None


def _copies(parameters: dict[str, Any]) -> dict[str, Any]:
    """Copy the plain-data parameters, so that incarnations cannot share state."""
    copies = dict(parameters)
    for name, value in parameters.items():
        with suppress(TypeError):
            copies[name] = deep_copy(plain_number(value))
    return copies
