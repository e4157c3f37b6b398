"""Regression tests for faults and edge cases in the monitoring system."""

from contextlib import suppress
from dataclasses import replace
from itertools import count

import pytest

from lessons.check import sweep
from lessons.node import Client, DiskFull, RequestId, RpcClient, read_pages
from lessons.operations.monitoring import (
    TARGET_DOWN,
    AlertingConfig,
    AlertingRule,
    AlertInstance,
    AlertManager,
    AlertReceiver,
    AlertRoute,
    DeadMansSwitch,
    Exporter,
    Inhibition,
    MetricRegistry,
    Monitor,
    ReceiverSpec,
    Silence,
)
from lessons.operations.monitoring.alerting.receivers import chat
from lessons.operations.monitoring.messages import (
    ChangeRules,
    ConfigureAlerting,
    CreateSilence,
    ListAlerts,
    ListLabels,
    ListSeries,
    PushAlerts,
    QueryMetrics,
    QueryRange,
)
from lessons.operations.monitoring.study.checks.faults import FAULT_SUITE
from lessons.operations.monitoring.study.checks.naive import FailedQueryIsEmpty
from lessons.operations.monitoring.study.checks.scenarios import CONFIG, scripted
from lessons.sim import Simulation
from lessons.storage.time_series import SeriesOptions, SeriesStore
from tests.operations.monitoring.scenarios import with_watchdog
from tests.operations.monitoring.test_alerting import operate
from tests.work import count_calls


def add_alerting(sim, targets, rules, deliver, monitor=Monitor):
    """Add a monitor, an alert sender and a receiver that calls `deliver`."""
    config = AlertingConfig(AlertRoute("alice"), (ReceiverSpec("alice"),))
    sim.add("monitor", monitor, alertmanagers=("sender",), targets=targets, rules=rules)
    sim.add("sender", AlertManager, config=config, cluster=("sender",))
    sim.add("alice", AlertReceiver, deliver=deliver)


def exposition(samples):
    return "\n".join([*samples, "# EOF\n"])


def alerted_instances(notifications):
    return {
        dict(alert.labels).get("instance")
        for notification in notifications
        for alert in notification.alerts
    }


@pytest.mark.parametrize("node", ["monitor", "sender"])
def test_node_survives_a_full_disk(node):
    sim = Simulation(1)
    sim.add("a", Exporter, text=lambda: exposition(["load 1"]))
    add_alerting(sim, ("a",), (TARGET_DOWN,), lambda notification: None)
    sim.at(100.0).limit_disk(node, 0)
    sim.at(110.0).crash("a")
    try:
        sim.run(400.0)
    except DiskFull as error:
        raise AssertionError(f"the {node} crashed: {error}") from error


def test_monitor_that_cannot_store_samples_reports_errors_and_stops_its_watchdog():
    pages = []
    sim = with_watchdog("110 crash a", pages.append)
    sim.at(100.0).limit_disk("monitor", 0)
    sim.run(330.0)
    assert sim.violation is None
    assert "is full" in sim.node("monitor").engine.errors["samples of a"]
    assert pages


@pytest.mark.extended
def test_rule_that_exceeds_the_alert_limit_still_notifies():
    notifications = []
    page = exposition(f'used{{volume="v{n}"}} 0.99' for n in range(1001))
    sim = Simulation(1)
    sim.add("a", Exporter, text=lambda: page)
    add_alerting(
        sim, ("a",), (AlertingRule("Full", "used > 0.9"),), notifications.append
    )
    sim.run(100.0)
    assert notifications


@pytest.mark.extended
def test_rejected_notification_does_not_block_other_groups():
    delivered = []

    def post(notification):
        text = chat(notification)["text"]
        if len(text) > 2000:
            raise ValueError("400: message too long")
        delivered.append(text)

    page = exposition(f'queue_length{{queue="orders-{n}"}} 99' for n in range(60))
    rules = (TARGET_DOWN, AlertingRule("Long", "queue_length > 50"))
    sim = Simulation(1)
    sim.add(["a", "b"], Exporter, text=lambda: page)
    add_alerting(sim, ("a", "b"), rules, post)
    sim.at(100.0).crash("b")
    sim.run(700.0)
    assert any("TargetDown" in text for text in delivered)


def test_series_with_many_labels_does_not_suppress_other_alerts():
    notifications = []
    normal = MetricRegistry()
    normal.gauge("load", "Current load.").set(95)
    # With the metric name and the instance, this reaches the limit of 64 labels.
    labels = {f"tag{n}": "x" for n in range(62)}
    wide = MetricRegistry()
    wide.gauge("load", "Current load.", labels).set(95)
    sim = Simulation(1)
    sim.add("normal", Exporter, text=normal.text)
    sim.add("wide", Exporter, text=wide.text)
    rules = (AlertingRule("HighLoad", "load > 80"),)
    add_alerting(sim, ("normal", "wide"), rules, notifications.append)
    sim.run(900.0)
    assert "normal" in alerted_instances(notifications)


def test_high_cardinality_target_does_not_affect_healthy_targets():
    class SmallMonitor(Monitor):
        @staticmethod
        def store_class(disk):
            return SeriesStore(disk, SeriesOptions(max_series=1000))

    request_ids = count()

    def leaky_page():
        return exposition(f'wait{{request="{next(request_ids)}"}} 1' for _ in range(99))

    notifications = []
    healthy = MetricRegistry()
    healthy.gauge("load", "Current load.").set(5)
    sim = Simulation(1)
    sim.add("leaky", Exporter, text=leaky_page)
    sim.add("healthy", Exporter, text=healthy.text)
    add_alerting(
        sim, ("healthy", "leaky"), (TARGET_DOWN,), notifications.append, SmallMonitor
    )
    sim.run(600.0)
    healthy.histogram("latency_seconds", "Request latency.").observe(0.1)
    sim.run(1500.0)
    assert "healthy" not in alerted_instances(notifications)


def test_cost_of_pushed_alerts_is_linear():
    def cost(alerts, limit=None):
        class Pusher(Client):
            async def session(self):
                for first in range(0, alerts, 50):
                    hosts = range(first, first + 50)
                    batch = tuple(
                        AlertInstance((("host", f"h{n}"),), 0.0) for n in hosts
                    )
                    await self.call("sender", PushAlerts(batch))

        route = AlertRoute("alice", group_by=("host",))
        inhibition = Inhibition('host="h0"', 'host="h1"')
        config = AlertingConfig(route, (ReceiverSpec("alice"),), (inhibition,))
        sim = Simulation(1)
        sim.add("sender", AlertManager, config=config, cluster=("sender",))
        sim.add("alice", AlertReceiver, deliver=lambda notification: None)
        sim.add("pusher", Pusher)
        return count_calls(lambda: sim.run(60.0), limit)

    budget = 2 * 6 * cost(50)  # Six times the alerts, at twice the cost each.
    assert cost(300, budget) <= budget


@pytest.mark.parametrize("matchers", ["# db maintenance\n", 'instnace=""'])
def test_malformed_silence_does_not_mute_unrelated_alerts(matchers):
    labels = (("alertname", "TargetDown"), ("instance", "db1"), ("severity", "page"))
    with suppress(ValueError):  # Rejecting the silence is also correct.
        silence = Silence("id", matchers, 0, 100, "alice", "maintenance")
        assert not silence.mutes(labels, 1.0)


def test_large_alerts_are_replicated_listed_and_delivered_in_batches():
    annotations = tuple((f"a{n}", "\N{FIRE}" * 1024) for n in range(64))
    received = []
    listed = []

    class Pusher(Client):
        async def session(self):
            rpc = RpcClient(self, "s1")
            for n in range(6):  # Together they exceed the limit of one message.
                alert = AlertInstance((("host", f"h{n}"),), 0.0, None, annotations)
                await rpc.call(PushAlerts((alert,)))
            listed.extend(await read_pages(lambda at: rpc.call(ListAlerts(at))))

    config = AlertingConfig(AlertRoute("alice"), (ReceiverSpec("alice"),))
    sim = Simulation(1)
    sim.add(["s1", "s2"], AlertManager, config=config, cluster=("s1", "s2"))
    sim.add("alice", AlertReceiver, deliver=lambda sent: received.extend(sent.alerts))
    sim.add("pusher", Pusher)
    sim.run(45.0)
    assert len(listed) == len(received) == 6


def test_late_duplicates_do_not_undo_newer_changes():
    sim = scripted()
    put = ChangeRules(RequestId("admin", 1), (AlertingRule("Old", "up"),))
    delete = ChangeRules(RequestId("admin", 2), delete=("Old",))
    old = ConfigureAlerting(RequestId("admin", 3), CONFIG)
    new = ConfigureAlerting(RequestId("admin", 4), replace(CONFIG, inhibitions=()))
    changes = [(1, "monitor", put), (2, "monitor", delete), (9, "monitor", put)]
    operate(sim, *changes, (1, "s1", old), (2, "s1", new), (9, "s1", old))
    for node in ("monitor", "s1"):
        sim.at(5).restart(node)
    sim.run(10)
    assert "Old" not in sim.node("monitor").engine.rules
    assert sim.node("s1").config == new.config


def test_dead_mans_switch_pages_with_a_full_disk():
    pages = []
    sim = Simulation(1)
    sim.add("switch", DeadMansSwitch, deliver=pages.append, timeout=10)
    sim.at(1).limit_disk("switch", 0)
    sim.run(60)
    assert len(pages) == 1


def test_monitor_answers_queries_and_rejects_an_infinite_time():
    sim = scripted()
    requests = [
        QueryRange("sum(load)", -30, 30, 60),
        ListLabels("instance"),
        ListSeries('up{instance="b"}'),
        QueryMetrics("up", float("inf")),
    ]
    replies = operate(sim, *((40 + n, "monitor", r) for n, r in enumerate(requests)))
    sim.run(50)
    values, instances, series, error = replies
    assert values.series == (((), (None, 70)),)
    assert instances.names == ("a", "b")
    assert series.items == ((("__name__", "up"), ("instance", "b")),)
    assert error.code == "invalid_argument"


def test_alert_that_began_while_the_clock_was_ahead_resolves_after_the_correction():
    sim = scripted("110 crash a; 250 restart a")
    sim.at(100.0).step_clock("monitor", 86_400)
    sim.at(240.0).step_clock("monitor", -86_400)
    sim.run(235.0)
    assert sim.node("monitor").engine.firing
    sim.run(800.0)
    assert not sim.node("monitor").engine.firing
    assert sim.violation is None


def test_invariants_are_still_checked_after_the_clock_is_set_back():
    sim = scripted("200 a load 95; 320 monitor overload 40", FailedQueryIsEmpty)
    sim.at(10.0).step_clock("monitor", 86_400)
    sim.at(70.0).step_clock("monitor", -86_400)
    assert sim.run(400.0).violation.invariant == "FiresAfterForDuration"


def test_alert_that_is_pending_when_the_clock_is_set_back_fires():
    sim = scripted("110 a load 95")
    sim.at(10.0).step_clock("monitor", 86_400)
    sim.at(160.0).step_clock("monitor", -86_400)
    assert sim.run(330.0).violation is None
    assert sim.node("monitor").alerts() == {"HighLoad a": "firing"}


@pytest.mark.extended
def test_clock_jump_does_not_cost_an_evaluation():
    assert not sweep(FAULT_SUITE.sweeps()["clock_jump"], [202, 281]).failures


@pytest.mark.parametrize("step", [86_400, -86_400])
def test_clock_step_does_not_change_when_an_alert_fires_or_resolves(step):
    rule = AlertingRule("HighLoad", "load > 80", for_duration=120, keep_firing_for=600)
    sim = scripted("50 a load 95; 230 a load 10", rule=rule)
    sim.at(10.0).step_clock("monitor", 3 * 86_400)
    sim.at(110.0).step_clock("monitor", step)
    sim.at(320.0).step_clock("monitor", step)
    for time, state in (
        (205, "pending"),
        (215, "firing"),
        (865, "firing"),
        (875, None),
    ):
        assert sim.run(time).violation is None
        assert sim.node("monitor").alerts().get("HighLoad a") == state


def test_watchdog_from_a_clock_that_was_ahead_does_not_outlive_the_monitor():
    pages = []
    sim = with_watchdog("300 crash monitor", pages.append)
    sim.at(50.0).step_clock("monitor", 86_400)
    sim.at(170.0).step_clock("monitor", -86_400)
    sim.run(300.0)
    assert not pages
    sim.run(600.0)
    assert pages


def test_monitor_with_a_full_disk_pages_once_and_resolves_despite_a_restart():
    sim = scripted("300 crash monitor; 310 restart monitor")
    sim.at(100.0).limit_disk("monitor", 0)
    sim.at(305.0).limit_disk("monitor", None)
    sim.run(200.0)
    assert sim.node("alice").last == "[FIRING] MonitorStorageFailing monitor"
    sim.run(500.0)
    assert [firing for _, firing in sim.node("alice").received()] == [True, False]


@pytest.mark.parametrize("restart", [False, True])
def test_clock_jump_does_not_expire_samples(restart):
    sim = scripted()
    sim.at(50.0).step_clock("monitor", 365 * 86_400)
    if restart:
        sim.at(50.0).restart("monitor")
    sim.run(90.0)
    assert sim.node("monitor").store.fetch((), 0, 50_000)


@pytest.mark.parametrize("restart", [False, True])
def test_clock_jump_does_not_delete_a_silence(restart):
    class Alice(Client):
        async def session(self):
            silence = Silence("x", 'instance="b"', 0, 9999, "alice", "repairs")
            await self.call("s1", CreateSilence(silence))

    sim = Simulation(1)
    sim.add("s1", AlertManager, config=CONFIG)
    sim.add("alice", Alice)
    sim.at(2.0).step_clock("s1", 365 * 86_400)
    if restart:
        sim.at(2.0).restart("s1")
    sim.run(100.0)
    assert sim.node("s1").cluster_state.silences
