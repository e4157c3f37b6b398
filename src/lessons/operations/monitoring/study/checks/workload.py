"""Simulated hosts and on-call engineers, and nodes that expose their state."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from http.client import HTTPResponse
from io import BytesIO
from types import SimpleNamespace
from typing import Any
from urllib.request import Request

from lessons.node import DiskFull, ErrorReply, RequestIds
from lessons.operations.monitoring import (
    AlertingRule,
    AlertInstance,
    AlertManager,
    AlertReceiver,
    Exporter,
    MetricRegistry,
    Monitor,
    Silence,
)
from lessons.operations.monitoring.alerting.notifier import ReceiverChannel
from lessons.operations.monitoring.alerting.receivers import sms, title
from lessons.operations.monitoring.evaluation.monitor import MIN_CLOCK_STEP
from lessons.operations.monitoring.messages import (
    AcknowledgeAlert,
    AlertNotification,
    ChangeRules,
    CreateSilence,
    Done,
    Names,
)
from lessons.operations.monitoring.study.checks.observation import (
    MonitorProbe,
    NotifierProbe,
    RuleResult,
)
from lessons.operations.monitoring.study.transports import UrlExporter
from lessons.sim import observer
from lessons.storage.time_series import BadQuery, Labels, SeriesStore


class LoadedHost(Exporter):
    """Exports the gauge ``load``, cycling through ``loads`` every 30 seconds."""

    def __init__(self, loads: tuple[float, ...] = (35,)) -> None:
        super().__init__(self._measured)
        self.loads = loads
        self.metrics = MetricRegistry()
        self.load = self.metrics.gauge("load", "")

    def _measured(self) -> str:
        self.load.set(self.loads[int(self.now / 30) % len(self.loads)])
        return self.metrics.text()

    def ask_load(self, *loads: float) -> None:
        """Replace the cycle of loads."""
        self.loads = loads


class WebHost(UrlExporter):
    """A host whose ``load`` is scraped from a simulated URL, in Prometheus's format.

    Attributes:
        served: The loads that it has sent in complete responses.
        failure: How the web server is failing, or "" if it is not.
    """

    watched = ("failure",)

    def __init__(self) -> None:
        super().__init__("http://127.0.0.1/metrics")
        self.load = 35.0
        self.served: set[float] = set()
        self.failure = ""

    def open(self, request: Request, timeout: float) -> HTTPResponse:
        if self.failure == "refused":
            raise ConnectionRefusedError
        body = f"# TYPE load gauge\nload {self.load:g}\n"
        head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n"
        if self.failure == "truncated":
            body = body[: self.rng.choice((body.index("\n") + 1, len(body) - 2))]
        else:
            self.served.add(self.load)
        stream = BytesIO((head + body).encode())
        connection: Any = SimpleNamespace(makefile=lambda mode: stream)
        response = HTTPResponse(connection)
        response.begin()
        return response

    def ask_load(self, load: float) -> None:
        """Set the load."""
        self.load = load

    async def ask_fail(self, failure: str, seconds: float) -> None:
        """For ``seconds``, connections are "refused" or responses are "truncated"."""
        self.failure = failure
        await self.sleep(seconds)
        self.failure = ""


class OnCall(AlertReceiver):
    """An on-call engineer, whose ``inbox`` lists each notification with its time."""

    watched = ("last",)

    def __init__(self) -> None:
        super().__init__(self._read)
        self.inbox: list[tuple[float, AlertNotification]] = []
        self.last = ""
        self.away_until = 0.0

    def _read(self, notification: AlertNotification) -> None:
        if self.now < self.away_until:
            raise ConnectionRefusedError
        self.inbox.append((self.now, notification))
        self.last = sms(notification)

    def received(self) -> list[tuple[str, bool]]:
        """Return the ID of each alert received, and whether it was firing."""
        return [
            (each.id, each.firing) for _, mail in self.inbox for each in mail.alerts
        ]

    def open_alerts(self) -> dict[str, AlertInstance]:
        """Return the alerts for which no resolution has arrived, by ID."""
        received = set(self.received())
        return {
            each.id: each
            for _, mail in self.inbox
            for each in mail.alerts
            if (each.id, False) not in received
        }

    def ask_away(self, seconds: float) -> None:
        """Make the mail server refuse connections for ``seconds``."""
        self.away_until = self.now + seconds

    def ask_silence(self, host: str, seconds: float) -> None:
        """Silence a host for ``seconds``."""
        self.send(
            "s1",
            CreateSilence(
                Silence(
                    str(self.now),
                    f'instance="{host}"',
                    self.now,
                    self.now + seconds,
                    self.name,
                    "repairs",
                )
            ),
        )

    def ask_acknowledge(self) -> None:
        """Acknowledge every open alert."""
        for id in self.open_alerts():
            self.send("s1", AcknowledgeAlert(id, self.name))

    def ask_delete(self, rule: str) -> None:
        """Delete a rule."""
        self.send("monitor", ChangeRules(RequestIds(self).next(), delete=(rule,)))

    def on_done(self, sender: str, reply: Done) -> None:
        """Ignore the confirmation of a request."""

    def on_names(self, sender: str, reply: Names) -> None:
        """Ignore the confirmation of a rule change."""

    def on_error_reply(self, sender: str, reply: ErrorReply) -> None:
        """Note a failed request in the trace."""
        self.note("request failed", reason=reply.detail)


class RecordingStore(SeriesStore):
    """Records query results for the invariants, and can be made to fail queries."""

    answers: dict[str, Any]
    failing_until = 0

    def query(self, promql: str, time: int) -> float | dict[Labels, float]:
        if time < self.failing_until:
            raise BadQuery("the store is overloaded")
        found = self.answers[promql] = super().query(promql, time)
        return found


@observer
class WatchedMonitor(Monitor, MonitorProbe):
    """A monitor that exposes the time of its last evaluation."""

    watched = ("evaluated",)
    store_class = RecordingStore
    store: RecordingStore

    def start(self) -> None:
        super().start()
        self.store.answers = {}
        self.last_offset = self.now - self.monotonic

    def evaluate(self) -> None:
        self.store.answers = {}
        step = self.now - self.monotonic - self.last_offset
        self.last_offset += step
        self.clock_step = step if abs(step) >= MIN_CLOCK_STEP else 0.0
        super().evaluate()

    def _follow_clock_step(self) -> None:
        # The rules see the time after the store's sync, which has just finished.
        self.evaluated = round(self.now, 3)
        super()._follow_clock_step()

    def results(self) -> Iterator[RuleResult]:
        for rule in self.engine.rules.values():
            if isinstance(rule, AlertingRule):
                found = None
                answers = self.store.answers
                if rule.expr in answers and rule.name not in self.engine.errors:
                    labelled = map(rule.labelled, answers[rule.expr])
                    found = {title(AlertInstance(labels, 0)) for labels in labelled}
                complete = rule.name not in self.engine.incomplete
                yield RuleResult(
                    rule.name, rule.for_duration, rule.keep_firing_for, found, complete
                )

    def firing_titles(self) -> dict[str, str]:
        return {alert.id: title(alert) for alert in self.engine.firing.values()}

    def hosts(self) -> Sequence[str]:
        return tuple(self.static)

    def failed(self) -> bool:
        return bool(self.engine.errors)

    def alerts(self) -> dict[str, str]:
        """Return "pending" or "firing" for each active alert."""
        states = self.active().items()
        return {
            title(AlertInstance(labels, 0)): "firing" if state.firing else "pending"
            for labels, state in states
        }

    def ask_overload(self, seconds: float) -> None:
        """Make every query fail for ``seconds``."""
        self.store.failing_until = round(1000 * (self.now + seconds))


@observer
class WatchedAlertManager(AlertManager, NotifierProbe):
    """An alert manager that exposes the sizes of its notification log and outboxes."""

    watched = ("notification_log", "outbox")
    notification_log = property(lambda self: len(self.cluster_state.notification_log))
    outbox = property(
        lambda self: sum(len(each.outbox) for each in self.channels.values())
    )

    def considered_sent(self, receiver: str) -> Iterator[tuple[str, str]]:
        if channel := self.channels.get(receiver):
            for id in self.cluster_state.alerts:
                if status := channel.notified(id):
                    yield id, status

    def is_queued(self, receiver: str, id: str, status: str) -> bool:
        channel = self.channels[receiver]
        on_disk = ReceiverChannel(channel.spec, self.cluster_state, channel.capacity)
        return id in on_disk.queued and on_disk.notified(id) == status

    def ask_reroute(self, receiver: str, label: str) -> None:
        """Send everything to this receiver from now on, grouped by this label."""
        route = replace(self.config.route, receiver=receiver, group_by=(label,))
        try:
            self.configure(replace(self.config, route=route))
        except DiskFull as error:
            self.note(str(error))
