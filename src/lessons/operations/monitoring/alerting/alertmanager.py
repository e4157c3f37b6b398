"""The alert manager's request handlers."""

from __future__ import annotations

from dataclasses import replace

from lessons.dataflow.event_processing import Alert
from lessons.node import Deduplicator, Page, first_page, rpc_handler
from lessons.node.validation import check_int, check_number, check_tuple, require
from lessons.operations.monitoring.alerting.cluster_state import (
    AlertInstance,
    alert_id,
    assign_id,
)
from lessons.operations.monitoring.alerting.dispatch import AlertDispatcher
from lessons.operations.monitoring.alerting.routing import AlertingConfig
from lessons.operations.monitoring.messages import (
    AcknowledgeAlert,
    ConfigureAlerting,
    CreateSilence,
    Done,
    ExpireSilence,
    ListAlerts,
    ListedAlert,
    ProbeReceiver,
    PushAlerts,
)
from lessons.operations.monitoring.validation import MAX_ITEMS, check_required
from lessons.storage.time_series.model.labels import normalized


class AlertManager(AlertDispatcher):
    """One replica of the alert manager. See ``AlertDispatcher`` for the arguments.

    A request is answered once its effect is on this replica's disk.

    An application uses ``configure``.
    """

    def start(self) -> None:
        super().start()
        self.dedup = Deduplicator(self.disk)

    @rpc_handler
    def on_push_alerts(self, sender: str, request: PushAlerts) -> Done:
        """Accept alerts from a monitor or any other source."""
        return self._accept(request.alerts)

    @rpc_handler
    def on_alert(self, sender: str, alert: Alert) -> Done:
        """Accept an alert from event processing. It fires until it is resolved."""
        identity = {"alertname": alert.name, "severity": alert.severity}
        labels = normalized(dict(alert.labels) | identity)
        check_number("begins", alert.begins)
        check_number("ends", alert.ends or 0)
        begins = alert.begins / 1000
        ends = None if alert.ends is None else alert.ends / 1000
        instance = AlertInstance(labels, begins, ends, id=alert_id(labels, begins))
        return self._accept((instance,))

    @rpc_handler
    def on_list_alerts(self, sender: str, request: ListAlerts) -> Page[ListedAlert]:
        """Return a page of the firing alerts."""
        self.expire()
        reason = self.mute_reasons()
        firing = sorted(self.cluster_state.firing.values(), key=lambda alert: alert.id)
        listed = (
            ListedAlert(alert, reason(alert.labels))
            for alert in firing
            if alert.id > (request.cursor or "")
        )
        return first_page(listed, lambda item: item.alert.id)

    @rpc_handler
    def on_acknowledge_alert(self, sender: str, request: AcknowledgeAlert) -> Done:
        """Acknowledge one firing period. Later ones notify again."""
        check_required(id=request.id, by=request.by)
        alerts = self.cluster_state.alerts
        require(request.id in alerts, "id", request.id, "the ID of an alert")
        self.record([replace(alerts[request.id], acknowledged_by=request.by)])
        return Done()

    @rpc_handler
    def on_create_silence(self, sender: str, request: CreateSilence) -> Done:
        """Add a silence. Repeating the request has no further effect."""
        silence = request.silence
        silences = self.cluster_state.silences
        if silences.get(silence.id) == silence:
            return Done()
        require(silence.id not in silences, "id", silence.id, "unused")
        count = len(silences) + 1
        check_int("the number of silences", count, maximum=self.options.capacity)
        self.record([silence])
        return Done()

    @rpc_handler
    def on_expire_silence(self, sender: str, request: ExpireSilence) -> Done:
        """End a silence early."""
        silences = self.cluster_state.silences
        require(request.id in silences, "id", request.id, "the ID of a silence")
        silence = silences[request.id]
        self.record([replace(silence, ends=max(silence.begins, self.now))])
        return Done()

    @rpc_handler
    def on_configure_alerting(self, sender: str, request: ConfigureAlerting) -> Done:
        """Replace the configuration. A late duplicate cannot undo a newer change."""
        return self.dedup.execute(
            request.id, lambda: self.configure(request.config, request.force)
        )

    @rpc_handler
    def on_probe_receiver(self, sender: str, request: ProbeReceiver) -> Done:
        """Queue a test alert, bypassing routes and silences."""
        name = request.name
        ready = name in self.channels and self.channels[name].has_room()
        require(ready, "name", name, "a receiver whose outbox has room")
        channel = self.channels[name]
        labels = (("alertname", "Test"), ("replica", self.name))
        test = AlertInstance(labels, self.now, id=alert_id(labels, self.now))
        resolved = (replace(test, ends=self.now),) if channel.spec.send_resolved else ()
        channel.enqueue((test,), resolved)
        self.spawn(self.deliver(channel))
        return Done()

    def configure(self, config: AlertingConfig, force: bool = False) -> Done:
        """Store a new configuration and regroup the alerts.

        Args:
            config: The new configuration.
            force: Whether to delete receivers with outstanding notifications.

        Raises:
            ValueError: A receiver is unknown, or may not be deleted.
            DiskFull: The old configuration stays in effect.
        """
        kept = [receiver.name for receiver in config.receivers]
        for name in kept:
            known = name in self.peers or name in self.channels
            require(known, "a receiver", name, "the name of a node")
        deleted = [self.channels[name] for name in self.channels if name not in kept]
        for channel in deleted:
            owed = map(channel.owes_resolution, self.cluster_state.alerts)
            outstanding = channel.outbox or any(owed)
            rule = "kept while it has outstanding notifications (disable it, or force)"
            require(force or not outstanding, "a receiver", channel.spec.name, rule)
        for channel in deleted:
            self._report(channel.spec.name, failing=False)
        self.disk.put("config", config)
        for channel in deleted:
            name = channel.spec.name
            self.note("receiver deleted", receiver=name, lost=len(channel.queued))
            channel.clear()
        self.disk.sync()
        self.regroup(config)
        return Done()

    def _accept(self, pushed: tuple[AlertInstance, ...]) -> Done:
        check_tuple("alerts", pushed, AlertInstance, MAX_ITEMS)
        for alert in pushed:
            alert.check()
        self.expire()
        state = self.cluster_state
        alerts = [alert if alert.id else self._identify(alert) for alert in pushed]
        # Updates are accepted even at capacity, because resolutions make room.
        self.record(alert for alert in alerts if alert.id in state.alerts)
        if new := [alert for alert in alerts if alert.id not in state.alerts]:
            count = len(state.firing) + sum(alert.firing for alert in new)
            check_int("the number of alerts", count, maximum=self.options.capacity)
            self.record(new)
        return Done()

    def _identify(self, alert: AlertInstance) -> AlertInstance:
        """Give an ID and an expiry time to an alert that was pushed without an ID."""
        has_future_end = alert.ends is not None and alert.ends > self.now
        if has_future_end:
            alert = replace(alert, ends=None, expires=alert.ends)
        elif alert.expires is None:
            alert = replace(alert, expires=self.now + self.options.resolve_timeout)
        elif alert.begins > self.now:
            # The sender's clock is ahead. No renewal can shorten an expiry time, so a
            # watchdog alert would otherwise outlive its monitor by that much.
            alert = replace(alert, expires=self.now + alert.expires - alert.begins)
        state = self.cluster_state
        latest = max(
            (old for old in state.with_labels(alert.labels) if old.expires is not None),
            key=lambda old: (old.firing, old.ends or 0, old.id),
            default=None,
        )
        alert = assign_id(alert, latest)
        # The other side of a partition may have used this ID and resolved it.
        while alert.firing and not state.alerts.get(alert.id, alert).firing:
            alert = assign_id(alert, state.alerts[alert.id])
        known = state.alerts.get(alert.id, alert)
        alert = replace(alert, expiry_version=known.expiry_version)
        if has_future_end and known.join(alert).expires != alert.expires:
            # As in Alertmanager, an explicit end time replaces a later expiry.
            alert = replace(alert, expiry_version=known.expiry_version + 1)
        return alert
