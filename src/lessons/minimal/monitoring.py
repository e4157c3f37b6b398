"""A monitor and a notifier, modelled on Prometheus and Alertmanager.

Rules are Python predicates on the latest scrape, and there is a single receiver.
``lessons.operations.monitoring`` adds stored time series, PromQL, routing, inhibition,
replication and the removal of old log entries.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from lessons.node import Node, TimedOut, message

Samples = dict[str, float]  # The current value of each metric, by name.


@message
class Scrape:
    """Ask a target for its metrics."""


@message
class Metrics:
    """A target's reply to a scrape."""

    samples: Samples


class Target(Node):
    """A monitored process. It updates ``samples`` as it does its work."""

    def __init__(self, samples: Samples) -> None:
        self.samples = dict(samples)

    def on_scrape(self, sender: str, request: Scrape) -> None:
        """Reply with the current values."""
        self.reply(Metrics(dict(self.samples)))


async def scrape(node: Node, targets: Sequence[str]) -> dict[str, Samples]:
    """Fetch the samples of all targets, and add the metric ``up`` to each."""
    try:
        replies = await node.gather(targets, Scrape(), timeout=5)
    except TimedOut as timeout:
        replies = timeout.answers
    # A target that did not reply keeps none of its earlier samples.
    scraped: dict[str, Samples] = {target: {"up": 0} for target in targets}
    for target, reply in replies.items():
        scraped[target] = reply.samples | {"up": 1}
    return scraped


@dataclass(frozen=True)
class Rule:
    """Fires for a target once ``condition`` has held for ``for_duration`` seconds."""

    name: str
    condition: Callable[[Samples], bool]
    for_duration: float


TARGET_DOWN = Rule("TargetDown", lambda samples: samples["up"] == 0, for_duration=30)


@message
class Alert:
    """A rule whose condition has held for one target ever since time ``since``."""

    rule: str
    target: str
    since: int


@message
class Push:
    """All alerts that are firing after the monitor's evaluation number ``number``."""

    number: int
    firing: tuple[Alert, ...]


class Monitor(Node):
    """Scrapes its targets and evaluates its rules every 30 seconds."""

    def __init__(self, targets: Sequence[str], rules: Sequence[Rule]) -> None:
        self.targets = targets
        self.rules = rules

    def start(self) -> None:
        self.every(30, lambda: self.spawn(self.run_round()))

    async def run_round(self) -> None:
        """Scrape and evaluate, dating the samples by the start of the round."""
        now = round(self.now)
        self.evaluate(await scrape(self, self.targets), now)

    def evaluate(self, scraped: dict[str, Samples], now: int) -> None:
        """Advance the state of every alert, and push those that are firing."""
        number, previous = self.disk.get("alerts", (0, {}))
        active: dict[tuple[str, str], int] = {}  # When each condition became true.
        firing = []
        for rule in self.rules:
            for target, samples in scraped.items():
                if not rule.condition(samples):
                    continue  # Inactive: leaving it out resets its timer.
                since = previous.get((rule.name, target), now)
                active[rule.name, target] = since
                if now - since >= rule.for_duration:
                    firing.append(Alert(rule.name, target, since))
        # Otherwise every restart would send all alerts back to the start of pending.
        self.disk.put("alerts", (number + 1, active))
        self.disk.sync()
        self.firing = tuple(firing)
        self.send("notifier", Push(number + 1, self.firing))


@message
class Silence:
    """Mute the alerts of ``target`` until the time ``until``."""

    target: str
    until: float


@message
class Notification:
    """The alerts of one group that have started firing, or have been resolved."""

    firing: tuple[Alert, ...]
    resolved: tuple[Alert, ...]


@message
class Delivered:
    """The receiver's confirmation of a notification."""


class Notifier(Node):
    """Groups alerts by rule, and notifies ``receiver`` of changes at least once."""

    def __init__(self, receiver: str, group_wait: float = 10) -> None:
        self.receiver = receiver
        self.group_wait = group_wait

    def start(self) -> None:
        self.latest: Push = self.disk.get("latest", Push(0, ()))
        self.log: dict[Alert, str]  # The last status queued for each alert.
        self.outbox: list[Notification]
        self.log, self.outbox = self.disk.get("notifications", ({}, []))
        self.waiting: set[str] = set()  # The groups whose timer is running.
        self.spawn(self.deliver())

    def on_push(self, sender: str, push: Push) -> None:
        """Remember the newest set of alerts, and start the timer of each group."""
        if push.number <= self.latest.number:
            return  # A delayed or duplicated push must not undo a newer one.
        self.latest = push
        self.disk.put("latest", push)
        self.disk.sync()
        for alert in (*push.firing, *self.open_alerts()):
            if alert.rule not in self.waiting:
                self.waiting.add(alert.rule)
                self.after(self.group_wait, self.flush, alert.rule)

    def on_silence(self, sender: str, silence: Silence) -> None:
        """Store a silence, replacing any earlier one for the same target."""
        self.disk.put(f"silence/{silence.target}", silence.until)
        self.disk.sync()

    def muted(self, alert: Alert) -> bool:
        """Return whether a silence covers the alert at this moment."""
        until: float = self.disk.get(f"silence/{alert.target}", 0)
        return self.now < until

    def open_alerts(self) -> list[Alert]:
        """Return the alerts that still need a resolved notification."""
        return [alert for alert, status in self.log.items() if status == "firing"]

    def flush(self, rule: str) -> None:
        """Queue one notification for the differences between a group and the log."""
        self.waiting.discard(rule)
        group = [alert for alert in self.latest.firing if alert.rule == rule]
        new = [alert for alert in group if alert not in self.log]
        firing = tuple(alert for alert in new if not self.muted(alert))
        # Silences do not apply here: the receiver already knows of these alerts.
        known = [alert for alert in self.open_alerts() if alert.rule == rule]
        resolved = tuple(alert for alert in known if alert not in group)
        if firing or resolved:
            self.log.update(dict.fromkeys(firing, "firing"))
            self.log.update(dict.fromkeys(resolved, "resolved"))
            self.outbox.append(Notification(firing, resolved))
            self.save()
            if len(self.outbox) == 1:  # Otherwise a delivery is already under way.
                self.spawn(self.deliver())

    def save(self) -> None:
        """Write the log and the outbox together, so that no crash separates them."""
        self.disk.put("notifications", (self.log, self.outbox))
        self.disk.sync()

    async def deliver(self) -> None:
        """Send the oldest notification until it is confirmed, and then the next."""
        while self.outbox:
            try:
                await self.call(self.receiver, self.outbox[0], timeout=5)
            except TimedOut:
                continue  # It may have arrived, so the retry may be a duplicate.
            self.outbox.pop(0)
            self.save()
