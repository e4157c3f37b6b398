"""A lazily built state machine for each node, which caches its transitions.

Under the explorer a node is deterministic: its next state depends only on its current
state and the event. Each pair of local state and event therefore has to be run only
once, however many global states contain it. To run it, the explorer replays the events
that led to the local state and then applies the new event.

Local states with equal fingerprints are merged (see
``lessons.check.explore.fingerprint``). A state that cannot be fingerprinted is never
merged with another.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import product

from lessons.check.explore.bounds import Bounds
from lessons.check.explore.drivers import SingleNodeDriver, View, Views
from lessons.check.explore.fingerprint import Reading, Unreadable
from lessons.check.explore.transitions import Move, MoveKind


@dataclass(eq=False, slots=True)
class LocalState:
    """One state of one node.

    Attributes:
        place: The index of the state in its automaton.
        view: The part of the state that invariants can see.
        up: Whether the node is running.
        moves: The timers, crashes and restarts that the bounds could allow in this
            state.
        history: The previous state and the event that led here, or None at the start.
        steps: The transitions computed so far.
    """

    place: int
    view: View
    up: bool
    moves: list[Move]
    history: tuple[LocalState, Move] | None
    steps: dict[Move, Step] = field(default_factory=dict)

    def events(self) -> list[Move]:
        """Return the events that lead from the initial state to this one."""
        events: list[Move] = []
        state = self
        while state.history is not None:
            state, move = state.history
            events.append(move)
        return events[::-1]


@dataclass(frozen=True, eq=False, slots=True)
class Step:
    """A transition: the next state, the packets sent, and whether the view changed."""

    to: LocalState
    sends: tuple[int, ...]
    shows: bool


class Automaton:
    """The known states and transitions of one node. ``make`` starts a fresh copy."""

    def __init__(
        self, make: Callable[[], SingleNodeDriver], bounds: Bounds, views: Views
    ) -> None:
        self._make = make
        self._bounds = bounds
        self._views = views
        self.states: list[LocalState] = []
        self._known: dict[Reading, LocalState] = {}
        self.learned = 0  # The number of transitions computed by running the node.
        self.unread = ""  # The object that prevented fingerprinting, if any.
        self.has_drawn = False  # Whether the node has made a random choice.
        self.unhandled: set[str] = set()  # The handlers that it has lacked.
        self.stopped_timers: set[str] = set()  # Those that a limit kept from firing.
        self.start = self._state(make(), None)

    def step(self, state: LocalState, move: Move) -> Step:
        """Return the transition for ``move``. Exceptions from the node propagate."""
        if move not in state.steps:
            state.steps[move] = self._learn(state, move)
        return state.steps[move]

    def _learn(self, state: LocalState, move: Move) -> Step:
        run = self._make()
        for event in state.events():
            run.perform(event)
        sends = run.perform(move)
        self.learned += 1
        after = self._state(run, (state, move))
        return Step(
            after, tuple(packet.place for packet in sends), after.view is not state.view
        )

    def _state(
        self, run: SingleNodeDriver, history: tuple[LocalState, Move] | None
    ) -> LocalState:
        self.has_drawn |= run.has_drawn
        self.unhandled.update(run.machine.unhandled)
        view = self._views.of(run.machine)
        up = run.machine.process is not None
        try:
            reading: Reading = view.place, run.reading()
        except Unreadable as error:
            self.unread = str(error)
            reading = len(self.states), "unread"
        if reading not in self._known:
            self._known[reading] = LocalState(
                len(self.states), view, up, self._moves(run), history
            )
            self.states.append(self._known[reading])
        return self._known[reading]

    def _moves(self, run: SingleNodeDriver) -> list[Move]:
        name = run.machine.name
        if run.machine.process is None:
            may, charge = self._bounds.fault("restarts", name)
            return [Move(MoveKind.RESTART, name, None, charge)] if may else []
        moves = []
        for place, (timer, counted) in enumerate(run.pending):
            may, charge = self._bounds.timer(name, timer) if counted else (True, None)
            if may:
                moves.append(Move(MoveKind.FIRE, name, (timer, place), charge))
            else:
                self.stopped_timers.add(timer)
        may, charge = self._bounds.fault("crashes", name)
        fates = product(*run.machine.disk.possible_fates()) if may else ()
        return [
            *moves,
            *(Move(MoveKind.CRASH, name, writes, charge) for writes in fates),
        ]
