"""The dispatcher, which replicates alerts, groups them and delivers notifications."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, replace

from lessons.foundations.failure_detection import TimeoutDetector
from lessons.node import (
    DiskFull,
    Node,
    Rejected,
    RetentionClock,
    RetryPolicy,
    RpcClient,
    RpcError,
    Task,
    backoff,
    batches,
    check_seconds,
)
from lessons.node.validation import check_int, check_tuple, require
from lessons.operations.monitoring.alerting.cluster_state import (
    AlertClusterState,
    AlertInstance,
    NotificationLogEntry,
    StateEntry,
    alert_id,
)
from lessons.operations.monitoring.alerting.notifier import ReceiverChannel
from lessons.operations.monitoring.alerting.routing import (
    AlertGroup,
    AlertingConfig,
    GroupPolicy,
    inhibited_alerts,
    mute_reason,
)
from lessons.operations.monitoring.messages import (
    MAX_BATCH,
    AlertNotification,
    StateGossip,
)
from lessons.operations.monitoring.validation import LATEST, MAX_ITEMS, TICK
from lessons.storage.time_series import Labels

# Rounds of gossip that a replica gets to catch up, before old entries are pruned.
CATCH_UP_ROUNDS = 10
RECEIVER_FAILING = ("alertname", "ReceiverFailing")


@dataclass(frozen=True)
class AlertManagerOptions:
    """Timeouts (in seconds) and limits of an alert manager.

    Attributes:
        peer_timeout: How long to wait for each live replica that ranks earlier.
        gossip: The interval at which the whole state is sent to the other replicas.
        timeout: How long a receiver has to confirm a notification.
        resolve_timeout: When an alert without an ID expires, unless it is renewed.
        retention: How long resolved alerts are kept. They are kept for longer while a
            replica is unreachable. No message may be delayed for longer.
        failures: The consecutive failed deliveries that raise ReceiverFailing.
        capacity: The limit on firing alerts, on silences, and on each outbox.
    """

    peer_timeout: float = 15.0
    gossip: float = 30.0
    timeout: float = 10.0
    resolve_timeout: float = 300.0
    retention: float = 5 * 86_400.0
    failures: int = 5
    capacity: int = 10_000

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if name in ("failures", "capacity"):
                check_int(name, value, minimum=1)
            else:
                check_seconds(name, value, TICK, LATEST)


class AlertDispatcher(Node):
    """The background work of an alert manager. ``AlertManager`` adds the handlers.

    Args:
        config: The configuration to use until a stored one replaces it.
        cluster: The names of all replicas.
        options: Timeouts and limits.

    Raises:
        ValueError: An argument is invalid.
    """

    channel_class = ReceiverChannel

    def __init__(
        self,
        config: AlertingConfig,
        cluster: tuple[str, ...] = (),
        options: AlertManagerOptions | None = None,
    ) -> None:
        require(
            isinstance(config, AlertingConfig), "config", config, "an AlertingConfig"
        )
        check_tuple("cluster", cluster, str, MAX_ITEMS)
        require(
            isinstance(options, AlertManagerOptions | None),
            "options",
            options,
            "AlertManagerOptions, or None",
        )
        self.config = config
        self.cluster = cluster
        self.options = options or AlertManagerOptions()

    def start(self) -> None:
        self.cluster_state = AlertClusterState(self.disk)
        self.retention_clock = RetentionClock(self, grace=self.options.retention)
        self.other_replicas = {
            name: TimeoutDetector(3 * self.options.gossip)
            for name in self.cluster
            if name != self.name
        }
        for detector in self.other_replicas.values():
            detector.heartbeat(self.monotonic)
        # Our state may be stale, so allow for one round of gossip before notifying.
        self.settled = self.monotonic + (
            self.options.gossip + self.options.timeout if self.other_replicas else 0.0
        )
        self.rounds_with_all_replicas = 0
        self.channels: dict[str, ReceiverChannel] = {}
        self.delivering: set[ReceiverChannel] = set()
        self.groups: dict[AlertGroup, set[str]] = {}
        self.flushing: dict[AlertGroup, Task] = {}
        self._inhibited: set[Labels] = set()
        self.regroup(self.disk.get("config", self.config))
        self.every(self.options.gossip, self.gossip)

    # Replication

    def record(self, entries: Iterable[StateEntry]) -> None:
        """Merge entries, and send the changes to the other replicas."""
        if delta := self.learn(entries):
            self._spread(delta)

    def learn(self, entries: Iterable[StateEntry]) -> tuple[StateEntry, ...]:
        """Merge entries, dispatch the affected alerts, and return the changes."""
        delta = self.cluster_state.merge(entries)
        alerts = self.cluster_state.alerts
        for entry in delta:
            if isinstance(entry, AlertInstance):
                self.dispatch(entry)
            elif isinstance(entry, NotificationLogEntry) and entry.alert in alerts:
                self.dispatch(alerts[entry.alert])
        return delta

    def gossip(self) -> None:
        """Send the whole state, in case a replica missed a change (anti-entropy)."""
        self.resolve_orphans()
        self.prune()
        self._spread(tuple(self.cluster_state))

    def resolve_orphans(self) -> None:
        """Resolve the ReceiverFailing alerts of replicas that we no longer hear from.

        Their own resolutions would not reach us. A replica whose receiver is still
        failing raises a new alert when it learns of this.
        """
        silent = {
            ("replica", name)
            for name, detector in self.other_replicas.items()
            if not detector.alive(self.monotonic)
        }
        resolved = [
            replace(alert, ends=self.now)
            for alert in self.cluster_state.firing.values()
            if RECEIVER_FAILING in alert.labels and silent.intersection(alert.labels)
        ]
        with suppress(DiskFull):  # The next round tries again.
            self.learn(resolved)

    def prune(self) -> None:
        """Delete old entries, unless a replica may have missed them.

        A resolved alert is a tombstone. Without it, a replica that returns after a long
        outage would spread the firing version again, and nothing would resolve it.
        """
        detectors = self.other_replicas.values()
        if all(detector.alive(self.monotonic) for detector in detectors):
            self.rounds_with_all_replicas += 1
        else:
            self.rounds_with_all_replicas = 0
        if not detectors or self.rounds_with_all_replicas > CATCH_UP_ROUNDS:
            horizon = self.retention_clock.now - self.options.retention
            self.cluster_state.prune(horizon, keep=set().union(*self.groups.values()))

    def _spread(self, entries: tuple[StateEntry, ...]) -> None:
        if self.other_replicas:
            # An empty message still serves as a heartbeat.
            for batch in list(batches(entries, MAX_BATCH)) or [()]:
                self.broadcast(StateGossip(batch), self.other_replicas)

    def on_state_gossip(self, sender: str, gossip: StateGossip) -> None:
        """Merge the state of another replica."""
        if sender in self.other_replicas:
            self.other_replicas[sender].heartbeat(self.monotonic)
            with suppress(DiskFull):  # The next round of gossip repeats the entries.
                self.learn(gossip.entries)

    def peer_wait(self) -> float:
        """Return the seconds to wait, so that earlier replicas can notify first."""
        rank = sum(
            name < self.name and detector.alive(self.monotonic)
            for name, detector in self.other_replicas.items()
        )
        return (
            max(0.0, self.settled - self.monotonic) + rank * self.options.peer_timeout
        )

    # Groups

    def regroup(self, config: AlertingConfig) -> None:
        """Adopt a configuration, and assign every alert to its groups."""
        for task in self.flushing.values():
            task.cancel()
        self.config = config
        self.groups = {}
        self.flushing = {}
        self._inhibited_version = -1
        old_channels = self.channels
        self.channels = {}
        for spec in config.receivers:
            channel = old_channels.get(spec.name) or self.channel_class(
                spec, self.cluster_state, self.options.capacity
            )
            channel.spec = spec
            self.channels[spec.name] = channel
            self.after(self.peer_wait(), self.deliver, channel)
        for alert in self.cluster_state.alerts.values():
            self.dispatch(alert)

    def dispatch(self, alert: AlertInstance) -> None:
        """Add an alert to each group whose receiver may need to be notified."""
        for group in self.groups_of(alert):
            _, policy, _ = group
            if alert.firing or self.channels[policy.receiver].owes_resolution(alert.id):
                self.groups.setdefault(group, set()).add(alert.id)
                if group not in self.flushing:
                    self.flushing[group] = self.spawn(self.run_group(group))

    def groups_of(self, alert: AlertInstance) -> list[AlertGroup]:
        """Return an alert's groups.

        A resolved alert is also offered to every other receiver, which may have been
        notified under an earlier configuration.
        """
        groups = self.config.route.groups(alert.labels)
        others = []
        if RECEIVER_FAILING in alert.labels:
            others = [
                name
                for name in self.config.fallbacks
                if ("receiver", name) not in alert.labels
            ][:1]
            groups = [] if others else groups
        if not alert.firing:
            routed = {policy.receiver for _, policy, _ in groups}
            others = [name for name in self.channels if name not in routed]
        root = self.config.route.policy(GroupPolicy(""))
        return groups + [((), root._replace(receiver=name), ()) for name in others]

    async def run_group(self, group: AlertGroup) -> None:
        """Flush a group periodically, until every resolution has been queued."""
        _, policy, _ = group
        ids = self.groups[group]
        alerts = self.cluster_state.alerts
        channel = self.channels[policy.receiver]
        await self.sleep(policy.group_wait)
        while True:
            self.expire()
            # Changes during the wait are left to the first replica's next flush.
            snapshot = [alerts[id] for id in sorted(ids)]
            wait = self.peer_wait()
            await self.sleep(wait)
            self.flush(channel, policy, snapshot, wait)
            resolved = [id for id in ids if not alerts[id].firing]
            ids -= {id for id in resolved if not channel.owes_resolution(id)}
            if not ids:
                break
            await self.sleep(policy.group_interval - wait % policy.group_interval)
        del self.groups[group], self.flushing[group]

    def flush(
        self,
        channel: ReceiverChannel,
        policy: GroupPolicy,
        group: list[AlertInstance],
        waited: float,
    ) -> None:
        """Queue what is due for a snapshot of a group taken ``waited`` seconds ago."""
        reason = self.mute_reasons()
        then = self.now - waited

        def muted(seen: AlertInstance) -> bool:
            alert = self.cluster_state.alerts[seen.id]
            too_early_or_handled = (
                alert.acknowledged_by or then - alert.begins < policy.escalate_after
            )
            resolved_since = seen.firing and not alert.firing
            return bool(
                resolved_since
                or not channel.spec.enabled
                or reason(seen.labels)
                or (policy.escalate_after and too_early_or_handled)
            )

        try:
            if channel.has_room():
                remind_before = then - policy.repeat_interval
                channel.compare(group, muted, remind_before)
            else:
                self.note(
                    "the outbox is full",
                    receiver=policy.receiver,
                    dropped=channel.dropped,
                )
        except DiskFull:  # The group stays due, and a peer may send it meanwhile.
            self.note("the disk is full", receiver=policy.receiver)
        self.spawn(self.deliver(channel))

    def mute_reasons(self) -> Callable[[Labels], str]:
        """Return a function that gives the current ``mute_reason`` of an alert."""
        state = self.cluster_state
        # Inhibition depends on all firing alerts, so the groups share one result.
        if self._inhibited_version != state.firing_version:
            firing = (alert.labels for alert in state.firing.values())
            self._inhibited = inhibited_alerts(firing, self.config.inhibitions)
            self._inhibited_version = state.firing_version
        silences = state.silences.values()
        return lambda labels: mute_reason(labels, self._inhibited, silences, self.now)

    def expire(self) -> None:
        """Resolve the alerts that were not renewed in time."""
        expired = self.cluster_state.expired(self.now)
        with suppress(DiskFull):  # They expire on a later call instead.
            self.record(replace(alert, ends=alert.expires) for alert in expired)

    # Delivery

    async def deliver(self, channel: ReceiverChannel) -> None:
        """Empty an outbox in order, with one task for each receiver.

        Retries happen here instead of in ``RpcClient``, because between attempts
        another replica may have delivered the notification.
        """
        name = channel.spec.name
        failures = 0
        if channel in self.delivering:
            return
        self.delivering.add(channel)
        while channel.outbox and self.channels.get(name) is channel:
            try:
                if await self.deliver_first(channel):
                    failures = 0
                    continue
                failures += 1
                if failures >= self.options.failures:
                    self._report(name, failing=True)
            except DiskFull:
                failures += 1
                self.note("the disk is full", receiver=name)
            timeout = self.options.timeout
            await self.sleep(backoff(failures, self.rng, timeout / 10, 3 * timeout))
        self.delivering.remove(channel)

    async def deliver_first(self, channel: ReceiverChannel) -> bool:
        """Try the first notification of an outbox, and return whether it is done."""
        name = channel.spec.name
        sequence = next(iter(channel.outbox))
        try:
            if notification := channel.still_due(channel.outbox[sequence]):
                await self.notify(name, notification)
        except RpcError as error:
            self.note("delivery failed", receiver=name, reason=error.code)
            if isinstance(error, Rejected):
                channel.postpone(sequence)
            # A receiver that was deleted during the call does not count as failing.
            return self.channels.get(name) is not channel
        self._report(name, failing=False)
        # This comes last: after a crash, the log prevents a second delivery.
        channel.remove(sequence)
        return True

    async def notify(self, receiver: str, notification: AlertNotification) -> None:
        """Send a notification once, and log it when the receiver confirms it.

        Raises:
            RpcError: The receiver did not confirm it.
        """
        sent_at = self.now
        timeout = self.options.timeout
        policy = RetryPolicy(timeout, deadline=timeout, max_attempts=1)
        await RpcClient(self, receiver, policy).call(notification)
        self.record(
            NotificationLogEntry(receiver, alert.id, not alert.firing, sent_at)
            for alert in notification.alerts
        )

    def _report(self, receiver: str, failing: bool) -> None:
        """Raise or resolve this replica's ReceiverFailing alert for a receiver."""
        labels = (
            RECEIVER_FAILING,
            ("receiver", receiver),
            ("replica", self.name),
            ("severity", "page"),
        )
        known = self.cluster_state.with_labels(labels)
        firing = [alert for alert in known if alert.firing]
        if not failing:
            self.record(replace(alert, ends=self.now) for alert in firing)
        elif not firing:
            runbook = f"Contact {receiver} another way, and review the firing alerts."
            annotations = (("runbook", runbook),)
            id = alert_id(labels, self.now)
            self.record([AlertInstance(labels, self.now, None, annotations, id)])
