"""A simulation that keeps running while the reader acts on it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import replace
from math import inf
from time import monotonic
from traceback import walk_tb
from typing import TYPE_CHECKING, Any

from lessons.lab.available_faults import AvailableAction, offers
from lessons.lab.challenge import Challenge
from lessons.lab.client_forms import asks
from lessons.lab.controls import Button, Slider
from lessons.lab.designs import has
from lessons.lab.fields import InvalidLabRequest
from lessons.lab.flights import Flight
from lessons.lab.run import Progress, Run
from lessons.lab.source import Handlers
from lessons.lab.stage import Importance, Narration, Stage
from lessons.lab.state import MAX_TIME, LabState, next_action, require_valid
from lessons.lab.verdicts import InvariantStatus, invariants_of
from lessons.lab.view import SimulationView
from lessons.lab.world_state import WorldState
from lessons.sim import EndlessRun
from lessons.sim.event_loop import TIME
from lessons.trace import Delivered, Dropped, Faulted, Sent, TraceEvent, Violated
from lessons.trace.decode import Decoder
from lessons.viz.draw import Moment
from lessons.viz.draw.render import Frame
from lessons.viz.draw.text import flatten

if TYPE_CHECKING:
    from lessons.lab.lab import Lab

MAX_EVENTS = 400_000  # Bounds the memory of a run, and the work that a link can cause.
PROGRESS_INTERVAL = 0.1  # Real seconds between progress reports.
STEP_TIME = 0.25  # The real seconds of play that one press of Step stands for.
NODE_NOTE = "(in an event of node "  # The simulator adds this to a node's exception.


class SimulationRun(Run):
    """Replays a state, and then continues from its end.

    Actions after ``state.until`` stay scheduled until the reader acts.

    Attributes:
        sim: The simulation.
        moment: Its present state, as a scene sees it.
        world: Its present faults and messages.
        flights: The messages to draw, by the index of their send event.
        narrated: The latest sentences that have code to show, by event index.
        since_action: Real seconds of play since the reader's last action.
        is_live: False during the replay.
        at_violation: Whether time waits because an invariant has just been violated.

    Raises:
        InvalidLabRequest: The state cannot be run.
    """

    lab: Lab
    view: SimulationView

    def __init__(
        self,
        lab: Lab,
        state: LabState,
        challenge: Challenge | None = None,
        progress: Progress | None = None,
    ) -> None:
        super().__init__(lab, state, challenge)
        self.lab = lab
        self.since_action = inf
        self._replay(state, progress)

    def _replay(self, state: LabState, progress: Progress | None = None) -> None:
        self._start = state
        self.is_live = False
        self.at_violation = False
        self.sim = self.lab.begin(state)
        self.lab.check(self.sim, state.actions)
        self.sim.apply(state.actions)
        self._simulate(0.0)
        # A scene needs every node's fields, which appear only after its first sync.
        while self.sim.world.not_started and self._next_event() < self.lab.horizon:
            if self.error:
                raise self.error
            self._simulate(self._next_event())
        self._prepare_view()
        self.replay_to(state.until, progress)

    def replay_to(self, time: float, progress: Progress | None = None) -> None:
        self.is_live = False
        self.line.make_way()
        reported = monotonic()
        while self.now < time and not self.ending:
            stride = max(self.now + self.lab.ahead / 4, self._next_event())
            self._advance_to(min(time, stride))
            if progress and monotonic() - reported > PROGRESS_INTERVAL:
                reported = monotonic()
                progress(self.now / time)
        self._quiet_after = self.now + self.lab.ahead
        self._reached = self.breakpoints()
        self.is_live = True

    def _prepare_view(self) -> None:
        trace = self.sim.trace
        self._decoder = Decoder()
        self.events = self._decoder.events
        self.moment = Moment(trace, self.events)
        self.world = WorldState.at_start(trace)
        self.flights: dict[int, Flight] = {}
        self.narrated: deque[tuple[int, Narration]] = deque(maxlen=12)
        self._handlers = Handlers(self.sim.kinds)
        self._latest: Narration | None = None
        self._latency = self.lab.ahead / 20
        self.view = self.lab.view(self)
        self._follow()

    @property
    def now(self) -> float:
        return self.sim.now

    @property
    def state(self) -> LabState:
        done = len(self.sim.actions) - len(self.sim.planned)
        actions = sorted(self.sim.actions, key=lambda action: action.at)[:done]
        return replace(self._start, actions=tuple(actions), until=self.now)

    @property
    def intended(self) -> LabState:
        is_cut_short = self.ending and self.now < self._start.until
        return self._start if is_cut_short else self.state

    @property
    def ending(self) -> str:
        if self.error:
            return f"The code does not handle this {type(self.error).__name__}."
        if len(self.events) >= MAX_EVENTS or self.now >= MAX_TIME:
            return "This run has reached its maximum length."
        return ""

    # Time

    @property
    def rate(self) -> float:
        """The virtual seconds that pass per real second just now."""
        is_quiet = self._next_event() == inf and self.now >= self._quiet_after
        if self.waiting or is_quiet or self.ending:
            return 0.0
        return self.view.pace() * self.speed

    def play(self) -> None:
        """Let time pass again, even if no event is scheduled."""
        if self.at_violation:
            self.line.make_way()
        self.waiting = self.at_violation = False
        self._quiet_after = self.now + self.lab.ahead

    def tick(self, seconds: float) -> None:
        """Run for as long as the view's pace allows in ``seconds`` of real time."""
        self.line.wait(seconds)
        self.since_action += seconds * self.speed
        while seconds > 1e-6 and (rate := self.rate):
            # Stop at each event, because it may change the pace or hit a breakpoint.
            until = min(self.now + seconds * rate, self._next_event(), MAX_TIME)
            seconds -= max((until - self.now) / rate, 1e-6)
            self._advance_to(until)
            self._stop_at_breakpoints()

    def step(self) -> None:
        """Run to the next instant at which something visible happens, and say what."""
        self._require_running()
        require_valid(self._next_event() < inf, "nothing happens until you act")
        self.since_action += STEP_TIME
        self.at_violation = False
        before = self.line.current.text
        limit = self._next_event() + self.lab.ahead
        while self._next_event() <= limit:
            self.line.make_way()
            traffic = self._run_instant()
            if traffic and self.line.current.text == before:
                self.line.show(self.view.tell(traffic[0], "new", Importance.ROUTINE))
            if self.line.current.text != before or self.ending:
                return
        text = f"Time advances to {self.now:.3f} s, with nothing new to report."
        self.line.show(Narration(text, "muted", Importance.ROUTINE))

    def _run_instant(self) -> list[TraceEvent]:
        """Run the next instant, and return the events of messages that are drawn."""
        count = len(self.events)
        drawn = set(self.flights)
        self._advance_to(self._next_event())
        self._stop_at_breakpoints()
        return [
            event
            for event in self.events[count:]
            if event.index in self.flights
            or (isinstance(event, Delivered | Dropped) and event.sent in drawn)
        ]

    def _next_event(self) -> float:
        """Return the time of the next event that a run can reach, or infinity."""
        agenda = self.sim.world.kernel.agenda
        time: float = agenda[0][TIME] if agenda else inf
        return time if time <= MAX_TIME else inf

    def breakpoints(self) -> list[str]:
        """Return the sentences of the challenge's breakpoints that hold now."""
        challenge = self.challenge
        if not challenge or not self.counts:
            return []
        if challenge.correct and has(self.parameters, challenge.correct):
            return []  # They describe the naive design.
        points = challenge.breakpoints
        if self.solved:
            points = [point for point in points if point[0] is challenge.goal]
        return [sentence for condition, sentence in points if condition(self.view)]

    def _stop_at_breakpoints(self) -> None:
        reached = self.breakpoints()
        for sentence in reached:
            if sentence not in self._reached and not (self.ending or self.at_violation):
                self.waiting = True
                self.line.show(Narration(sentence, "pending", Importance.MAJOR))
        self._reached = reached

    def _advance_to(self, until: float) -> None:
        self._simulate(until)
        self._follow()
        if ending := self.ending:
            self.line.show(Narration(ending, "failed", Importance.MAJOR))

    def _simulate(self, until: float) -> None:
        """Run the simulator. A node's exception ends the run."""
        try:
            self.sim.run(until=until)
        except EndlessRun as error:
            self.error = error
        except Exception as error:
            if _is_rejected_fault(error):
                raise InvalidLabRequest(f"this is not possible: {error}") from error
            self.error = error

    # Events

    def _follow(self) -> None:
        """Show the new events to the view and the challenge."""
        for event in self._decoder.follow(self.sim.world.kernel.log):
            self.is_stale |= self.moment.advance(event)
            self.world.apply(event)
            self._track_flights(event)
            self._narrate(event)
            self.check_goal(event.time)
        for index in [i for i, f in self.flights.items() if f.is_over(self.now)]:
            del self.flights[index]
        # Otherwise every tick would check all the messages that were ever sent.
        self.sim.world.guard.retain(m.content for m in self.world.messages.values())

    def _narrate(self, event: TraceEvent) -> None:
        handler = self._handlers.follow(event)
        narration = self.view.observe(event)
        if isinstance(event, Faulted) and not self.is_live:
            self.line.make_way()  # Sentences do not age during a replay.
        if isinstance(event, Violated):
            self._announce(event)
        elif narration:
            if handler and not narration.code and self._is_taught(event.node, handler):
                narration = replace(narration, code=(event.node, handler, ""))
            if not self.at_violation:
                self.line.offer(narration)
            is_notable = narration.importance >= Importance.NORMAL
            if is_notable and event.time >= self.handover:
                self.marks.setdefault(event.time, narration.tone)
                self._latest = narration
            is_new = not self.narrated or self.narrated[-1][1] != narration
            is_told = narration.importance or self.line.current is narration
            if narration.code and is_new and is_told:
                self.narrated.append((event.index, narration))

    def _is_taught(self, node: str, method: str) -> bool:
        """Return whether a method is more than the lab's own scaffolding."""
        function = getattr(self.sim.kinds[node], method)
        return ".study.lab" not in getattr(function, "__module__", "")

    def _announce(self, violation: Violated) -> None:
        """Stop time at the first violation. Later ones are usually its consequences."""
        self.marks[violation.time] = "violation"
        self.is_stale = True
        if violation is not self.moment.violation:
            return
        text = f"{violation.invariant} is violated: {violation.reason.rstrip('.')}."
        self.line.show(Narration(text, "failed", Importance.MAJOR))
        if self.is_live:
            self.waiting = self.at_violation = True

    def _track_flights(self, event: TraceEvent) -> None:
        match event:
            case Sent() if style := self.view.message_style(event):
                if event.arrives is not None:
                    self._latency = event.arrives - event.time
                label, click = self.view.message_click(self.world.messages[event.index])
                arrives = event.time + self._latency
                self.flights[event.index] = Flight(event, style, click, label, arrives)
            case Delivered():
                self.flights.pop(event.sent, None)
            case Dropped() if flight := self.flights.get(event.sent):
                # The simulator loses a message as it is sent. Draw half of its way.
                never_left = flight.sent.arrives is None
                flight.lost_at = event.time + never_left * flight.duration / 2
            case Faulted(name="delay", args=args):
                wanted = (args["sender"], args["to"], args["number"])
                for index, message in self.world.messages.items():
                    identity = (message.sender, message.to, message.number)
                    if identity == wanted and index in self.flights:
                        self.flights[index].stop(event.time)
                        self.flights[index].is_held = True
            case Faulted():
                for flight in self.flights.values():
                    if (flight.sent.node, flight.sent.to) in self.moment.cuts:
                        flight.stop(event.time)
                    elif flight.is_moving:
                        flight.reach = 1

    # The reader

    def _require_running(self) -> None:
        if self.ending:
            advice = "The run is over: press Undo or Start again"
            raise InvalidLabRequest(f"{self.ending} {advice}")

    def _require_listening(self, name: str) -> None:
        """Refuse a request that would vanish or wait. A replay may still have one."""
        node = self.sim.state[name]
        who = name.title() if name in self.world.clients else name
        reason = "first, because a node takes no requests while it is"
        require_valid(node.up, f"restart {who} {reason} down")
        require_valid(not node.paused, f"resume {who} {reason} paused")

    def act(self, command: Mapping[str, Any], drag: object = None) -> None:
        self._require_running()
        action = next_action(command, self.now, len(self.sim.actions))
        self.lab.check(self.sim, [action])
        if action.name == "ask":
            self._require_listening(action.args["client"])
        before = replace(self._start, actions=tuple(self.sim.actions), until=self.now)
        self.sim.replan([action])
        self.line.make_way()
        self.at_violation = False
        try:
            self._advance_to(self.now)
        except InvalidLabRequest:
            self._replay(before)  # The fault may have been carried out in part.
            raise
        self.since_action = 0.0
        if self.at_violation:
            return
        self.play()
        # It may take several faults to deal with the situation at a breakpoint.
        if action.name != "ask":
            self.waiting = bool(set(self._reached) & set(self.breakpoints()))
        self._stop_at_breakpoints()

    def frame(self, stage: Stage) -> Frame:
        self.moment.forget_reads()
        return Frame(flatten(self.view.draw(stage)), self.moment.status)

    def outcome(self, stage: Stage) -> Narration | None:
        return None if self.ending else self._latest

    def controls(self) -> list[Button | Slider]:
        return self.view.controls()

    def offers(self) -> Iterator[AvailableAction]:
        for request in asks(self.world, self.sim.kinds, self.lab.users, self.lab.hints):
            yield request.filled_in(self.lab.examples)
        disks = {name: each.disk for name, each in self.sim.world.machines.items()}
        files = {name: disk.files() for name, disk in disks.items()}
        yield from offers(self.world, files)

    def invariants(self) -> list[InvariantStatus]:
        return invariants_of(self.sim)


def _is_rejected_fault(error: Exception) -> bool:
    """Whether the simulator rejected a fault, without running any code of a chapter."""
    if any(note.startswith(NODE_NOTE) for note in getattr(error, "__notes__", ())):
        return False
    kit = (__name__, "lessons.sim.", "lessons.node.", "dataclasses")
    return isinstance(error, ValueError | TypeError | LookupError) and all(
        frame.f_globals.get("__name__", "").startswith(kit)
        for frame, _ in walk_tb(error.__traceback__)
    )
