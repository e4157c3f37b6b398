"""The lab's picture of the draft, the health gate and the waves, and its narration."""

from __future__ import annotations

from lessons.agreement.configuration.study.checks.workload import ROOM
from lessons.agreement.configuration.study.minimal_scenarios import SERVER, proxy_names
from lessons.agreement.configuration.study.view import label
from lessons.lab import (
    Axis,
    Button,
    Importance,
    MessageStyle,
    Narration,
    On,
    SimulationRun,
    SimulationView,
    Slider,
    Stage,
    ask,
    do,
    handle,
    process_menu,
)
from lessons.minimal.configuration import (
    MAX_BAKE_TIMES,
    WAVES,
    Config,
    Poll,
    ServerState,
    included,
)
from lessons.trace import Changed, Delivered, Faulted, Sent, TraceEvent
from lessons.viz.draw import NodeState, Person, Server, Sketch
from lessons.viz.draw.geometry import Rect

PROXIES = proxy_names(20)
OVERDUE = 1.2  # Seconds. The bake time is 1 s, so the gate is waiting for reports.
MAX_RULES = 300
PUBLISH = ask("publish", client="alice")
DRAFT_Y, SERVER_Y, WAVES_Y = 44, 98, 128  # Vertical positions, in pixels.
COLUMNS = (1, 1, 2, 2)  # Of the proxies in each wave.


class FleetView(SimulationView):
    """Follows rollouts.

    Attributes:
        reports: The latest report that the server has from each proxy.
        rolled_back: The server's state just before its latest rollback.
        failure_reported: Whether a proxy's report caused that rollback.
    """

    def __init__(self, run: SimulationRun) -> None:
        super().__init__(run)
        self.reports: dict[str, Poll] = {}
        self.rolled_back: ServerState | None = None
        self.failure_reported = False

    @property
    def state(self) -> ServerState:
        """The server's state."""
        state: ServerState = self.moment[SERVER].state
        return state

    @property
    def crashing(self) -> list[str]:
        """The proxies whose machines run, but whose value keeps them from serving."""
        proxies = (self.moment[name] for name in PROXIES)
        return [
            it.name for it in proxies if it.consecutive_crashes and it.liveness == "up"
        ]

    def tally(self, candidate: Config, wave: int) -> str:
        """Compare the healthy reports with the number of included proxies."""
        healthy = sum(each.good == candidate.version for each in self.reports.values())
        members = included(PROXIES, candidate.version, wave)
        return f"{healthy} of {len(members)} report success"

    def observe(self, event: TraceEvent) -> Narration | None:
        match event:
            case Delivered(node="config"):
                sent = self.run.events[event.sent]
                if isinstance(sent, Sent) and isinstance(sent.message, Poll):
                    self.reports[sent.node] = sent.message
            case Faulted() if not event.is_request:
                return self._fault(event)
            case Faulted(args={"operation": "publish"}):
                text = "Alice sends her draft to the server."
                return Narration(text, "new", Importance.MINOR)
            case Changed(node="config", before={"state": before}):
                return self._gate(before)
            case Changed(after={"draft": rules}) if event.before:
                verdict = "too many for a proxy" if rules > ROOM else "which fit"
                return Narration(f"The draft has {rules} rules, {verdict}.")
            case Changed(after={"outcome": reason}) if reason not in (
                "",
                "waiting",
                "accepted",
            ):
                return Narration(f"Alice cannot publish: {reason}.", "failed")
            case Changed(before={"consecutive_crashes": _}):
                proxy = self.moment[event.node]
                value = proxy.running.value
                if proxy.consecutive_crashes:
                    text = f"{proxy.name} crashes, because {value} rules exceed {ROOM}"
                    return Narration(
                        f"{text} (attempt {proxy.consecutive_crashes}).", "failed"
                    )
                text = f"{proxy.name} falls back to its last known good value, {value}."
                return Narration(text, "pending")
        return None

    def _fault(self, event: Faulted) -> Narration:
        node = event.args.get("node")
        if event.name == "crash" and node == SERVER:
            self.reports.clear()
            text = (
                "Without the server nothing can change, but the proxies keep serving."
            )
        elif event.name == "restart" and node in PROXIES:
            text = f"{node} starts from its own disk, without waiting for the server."
        elif event.name in ("crash", "pause", "isolate") and node in PROXIES:
            text = f"{node} falls silent, so it reports neither success nor failure."
        else:
            return self.tell(event, "pending", Importance.NORMAL)
        return Narration(text, "pending")

    def _gate(self, before: ServerState) -> Narration:
        state = self.state
        candidate = before.candidate
        if candidate is None:
            audience = "the canary alone" if state.candidate else "every proxy"
            version = (state.candidate or state.stable).version
            return Narration(f"The server offers version {version} to {audience}.")
        tally = self.tally(candidate, before.wave)
        if state.candidate:
            return Narration(
                f"Wave {state.wave + 1} opens after the bake time ({tally})."
            )
        if state.stable == candidate:
            return Narration(f"Version {candidate.version} is stable ({tally}).", "ok")
        self.rolled_back = before
        self.failure_reported = False
        reason = f"Five bake times have passed without 90% ({tally})"
        for name, report in self.reports.items():
            if report.failed == candidate.version:
                self.failure_reported = True
                reason = f"{name} reports that version {candidate.version} failed"
        restored = f"{state.stable.value} rules as version {state.stable.version}"
        return Narration(f"{reason}, so the server publishes {restored}.", "failed")

    def message_style(self, sent: Sent) -> MessageStyle | None:
        return None  # Twenty proxies poll too often for their messages to be followed.

    def pace(self) -> float:
        if self.crashing:
            return 0.2
        return 0.9 if self.state.candidate else 0.4

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Publish", PUBLISH, kind="primary"),
            Button("Heal", do("heal")),
            self.speed_slider(),
        ]

    def draw(self, stage: Stage) -> Sketch:
        return FleetPicture(self, stage)


class FleetPicture(Sketch):
    """The control plane above the waves of the current rollout, or else of the next."""

    def __init__(self, view: FleetView, stage: Stage) -> None:
        super().__init__(stage.width, stage.height)
        self.view = view
        self.moment = view.moment
        self.state = view.state
        self.narrow = stage.narrow
        self._draft()
        self._server()
        step = (self.width - 4) / sum(COLUMNS)
        placed = 0
        for wave, columns in enumerate(COLUMNS):
            members = included(PROXIES, self.state.stable.version + 1, wave)
            left = 3 + step * sum(COLUMNS[:wave])
            self._wave(wave, Rect(left, WAVES_Y, step * columns - 2, 312))
            for number, name in enumerate(members[placed:]):
                row, column = divmod(number, columns)
                x = left - 1 + (column + 0.5) * step
                tile = self._proxy(self.moment[name], 0.88 * step)
                self.put(x, WAVES_Y + 70 + 53 * row, tile)
            placed = len(members)
        if view.crashing:
            text = f"✕ Out of memory: {len(view.crashing)} of {len(PROXIES)} proxies"
            self.text("outage", self.width / 2, 453, text, "bold failed")
            self.phrases.append(text)
        elif self.narrow and any(self.moment[name].crashes for name in PROXIES):
            self.text("key", self.width / 2, 453, "✕ counts a proxy's crashes", "muted")

    def _draft(self) -> None:
        draft = self.moment["alice"].draft
        self.put(26, DRAFT_Y - 8, Person(node="alice", tone=0))
        rail = Rect(76, DRAFT_Y - 5, self.width - 110, 10)
        limit = rail.x + rail.width * ROOM / MAX_RULES
        self.rect("fits", Rect(rail.x, rail.y, limit - rail.x, 10), "track ok")
        self.rect(
            "crashes", Rect(limit, rail.y, rail.right - limit, 10), "track failed"
        )
        self.line("limit", (limit, DRAFT_Y - 18), (limit, DRAFT_Y + 12), "line failed")
        self.text("limit text", limit, 15, f"limit {ROOM}", "failed")
        self.text("draft", 56, 15, "Alice's draft (rules)", "bold start")
        axis = Axis(self, "x", (rail.x, rail.right), (0, MAX_RULES), step=10)
        edit = ask("draft", client="alice")
        self.layer = 1
        axis.put(draft, DRAFT_Y, handle(str(draft)), "Number of rules", edit)
        self.layer = 0

    def _server(self) -> None:
        server = self.moment[SERVER]
        name = "Configuration server"
        self.put(
            26,
            SERVER_Y,
            On(Server(node=SERVER), name, key=SERVER, click=process_menu(server, name)),
        )
        versions = f"Stable {label(self.state.stable)}"
        gate = f"Below: the waves for v{self.state.stable.version + 1}, the next change"
        if candidate := self.state.candidate:
            versions += f", candidate {label(candidate)}"
            tally = self.view.tally(candidate, self.state.wave)
            gate = f"Baked {server.baked:.1f} s; {tally}"
            if server.baked > OVERDUE:
                remaining = max(0.0, MAX_BAKE_TIMES - server.baked)
                gate = f"Rollback in {remaining:.1f} s; {tally}"
        self.text("versions", 56, SERVER_Y - 10, versions, "bold start", 14)
        self.text("gate", 56, SERVER_Y + 10, gate, "start")
        self.phrases.append(versions)

    def _wave(self, wave: int, area: Rect) -> None:
        is_open = self.state.candidate and wave <= self.state.wave
        key = f"wave {wave}"
        self.rect(key, area, "region new" if is_open else "band", 8)
        title = f"Wave {wave + 1}" if wave else "Canary"
        self.text(f"{key} title", area.cx, area.y + 14, title, "bold")
        share = f"to {WAVES[wave]:.0%}" if wave else "first"
        self.text(
            f"{key} state", area.cx, area.y + 31, "open" if is_open else share, "muted"
        )

    def _proxy(self, proxy: NodeState, width: float) -> On:
        name = proxy.name
        status, tone = self._status(proxy)
        tile = Sketch(width, 48)
        tile.rect("tile", Rect(0, 0, width, 48), f"chip {tone}")
        title = name
        if count := proxy.crashes:
            title += f"✕{count}" if self.narrow else f", crashes: {count}"
        tile.text("name", width / 2, 12, title, "bold")
        tile.text("status", width / 2, 28, status)
        used = min(1, proxy.running.value / ROOM)
        tile.rect("memory", Rect(5, 39, width - 10, 4), "track", 2)
        tile.rect("used", Rect(5, 39, used * (width - 10), 4), f"level {tone}", 2)
        self.phrases.append(f"{name}: {status}")
        title = f"{name}, last known good {label(proxy.state.good)}"
        menu = process_menu(proxy, title, Button("Cut off", do("isolate", node=name)))
        return On(tile, name, click=menu)

    def _status(self, proxy: NodeState) -> tuple[str, str]:
        if proxy.liveness != "up":
            return proxy.liveness, "failed dashed"
        if proxy.consecutive_crashes:
            return "crash", "failed heavy"
        if not self.moment.connected(proxy.name, SERVER):
            return "cut off", "failed dashed"
        if proxy.state.trial:
            return "on trial", "pending dashed"
        text = f"v{proxy.running.version}" if self.narrow else label(proxy.running)
        return (
            (f"✓ {text}", "ok") if proxy.running == self.state.candidate else (text, "")
        )
