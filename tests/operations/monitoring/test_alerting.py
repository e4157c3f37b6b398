"""Routing, replication and delivery of alerts."""

from dataclasses import replace
from functools import partial
from itertools import permutations

import pytest

from lessons.check import sweep
from lessons.dataflow.event_processing import Alert
from lessons.node import ErrorReply, MemoryDisk, RequestIds
from lessons.operations.monitoring import (
    AlertingRule,
    AlertInstance,
    AlertRoute,
    Exporter,
    ReceiverSpec,
    RecordingRule,
    RuleEngine,
    Silence,
)
from lessons.operations.monitoring.alerting.cluster_state import (
    AlertClusterState,
    NotificationLogEntry,
)
from lessons.operations.monitoring.alerting.notifier import ReceiverChannel
from lessons.operations.monitoring.alerting.receivers import sms
from lessons.operations.monitoring.messages import (
    ChangeRules,
    ConfigureAlerting,
    CreateSilence,
    ExpireSilence,
    ProbeReceiver,
    PushAlerts,
    RetireTarget,
)
from lessons.operations.monitoring.study.boards import one_alert
from lessons.operations.monitoring.study.checks.counterexamples import OPENING
from lessons.operations.monitoring.study.checks.invariants import (
    DeliveredOrQueued,
    ResolutionIsNotified,
)
from lessons.operations.monitoring.study.checks.naive import (
    MutesResolutions,
    StaleLastSample,
)
from lessons.operations.monitoring.study.checks.scenarios import (
    CONFIG,
    PAIR,
    SWEEPS,
    scripted,
)
from lessons.operations.monitoring.study.checks.workload import LoadedHost, OnCall
from lessons.operations.service_registry import Instance, Registry, RegistryClient
from lessons.sim.disk import SimDisk
from lessons.storage.time_series import SeriesStore
from lessons.trace import Sent
from tests.operations.monitoring.scenarios import with_watchdog

DOWN = "[FIRING] TargetDown b"
UP = "[RESOLVED] TargetDown b"
FIRE = AlertInstance((("alertname", "A"),), 0.0, id="1")


def inbox(sim, until=400, who="alice"):
    assert sim.run(until).violation is None
    return [sms(mail) for _, mail in sim.node(who).inbox]


def operate(sim, *requests):
    """Send (time, server, request) triples. A callable request is given an ID."""
    replies = []

    class Admin(OnCall):
        def start(self):
            self.ids = RequestIds(self)
            for time, to, request in requests:
                self.after(time, self.submit, to, request)

        async def submit(self, to, request):
            if callable(request):
                request = request(self.ids.next())
            replies.append(await self.call(to, request))

    sim.add("admin", Admin)
    return replies


def test_opening_sends_twenty_notifications_and_the_correct_design_one():
    assert len(inbox(scripted(OPENING, StaleLastSample), 700)) == 20
    assert inbox(scripted(OPENING), 960) == [DOWN]


@pytest.mark.parametrize(
    ("events", "told"),
    [
        ("0 crash s1", [DOWN]),
        ("0 cut s1 s2", [DOWN, DOWN]),
        ("100 crash monitor", [DOWN]),
        ("100 crash s1; 110 restart b", [DOWN, UP]),
        ("80 pause monitor; 500 resume monitor", [DOWN]),
        ("89 pause monitor; 509 resume monitor", [DOWN]),
    ],
)
def test_replicas_notify_at_least_once_without_false_resolutions(events, told):
    assert inbox(scripted(f"0 crash b; {events}", alertmanagers=PAIR), 650) == told


@pytest.mark.parametrize(
    ("events", "times"), [("", [43]), ("38 crash s1", [58]), ("38 cut s1 s2", [43, 58])]
)
def test_second_replica_waits_for_the_first(events, times):
    assert [
        round(each.time)
        for each in one_alert(events, 1).only(Sent)
        if each.to == "alice"
    ] == times


def test_outbox_survives_a_crash_and_a_failing_receiver_alerts_the_fallback():
    sim = scripted("0 crash b; 0 alice away 300; 90 restart b; 200 restart s1")
    assert inbox(sim, 500) == [DOWN, UP]
    assert inbox(sim, 500, "bob") == [
        "[FIRING] ReceiverFailing alice s1",
        "[RESOLVED] ReceiverFailing alice s1",
    ]


@pytest.mark.parametrize("who", ["alice", "bob"])
def test_acknowledgement_stops_reminders_and_escalation(who):
    routes = (
        AlertRoute("alice", continues=True, repeat_interval=200),
        AlertRoute("bob", escalate_after=120),
    )
    sim = scripted(
        f"0 crash b; 100 {who} acknowledge",
        config=replace(CONFIG, route=replace(CONFIG.route, routes=routes)),
    )
    assert (inbox(sim), inbox(sim, who="bob")) == (
        ([DOWN], []) if who == "alice" else ([DOWN, DOWN], [DOWN])
    )


def test_receiver_with_an_outstanding_resolution_can_be_disabled_but_not_deleted():
    sim = scripted("0 crash b; 150 restart b; 200 crash a")
    moved = replace(CONFIG, route=AlertRoute("bob"), fallbacks=())
    delete = moved.without_receiver("alice")
    disable = CONFIG.with_receiver(ReceiverSpec("alice", enabled=False))
    replies = operate(
        sim,
        *(
            (at, "s1", partial(ConfigureAlerting, config=it))
            for at, it in ((100, delete), (110, disable), (390, delete))
        ),
    )
    assert inbox(sim) == [DOWN, UP]
    assert [isinstance(each, ErrorReply) for each in replies] == [
        True,
        False,
        False,
    ]


def test_silences_probes_external_alerts_and_invalid_alerts():
    sim = scripted("0 crash b")
    finding = Alert("Full", (), 0, None, "warning")
    requests = [
        CreateSilence(Silence("x", 'instance="b"', 0, 9999, "alice", "why")),
        ProbeReceiver("bob"),
        finding,
        replace(finding, ends=9),
        ExpireSilence("x"),
        PushAlerts((FIRE, AlertInstance((), 0))),
    ]
    replies = operate(sim, *((50 * at, "s1", each) for at, each in enumerate(requests)))
    assert inbox(sim) == ["[FIRING] Full", "[RESOLVED] Full", DOWN]
    assert inbox(sim, who="bob") == ["[FIRING] Test s1", "[RESOLVED] Test s1"]
    assert "labels is" in replies[-1].detail


def test_recorded_series_feed_alerts_and_unknown_metrics_are_reported():
    sim = scripted()
    rules = (
        RecordingRule("total", "sum(load)"),
        AlertingRule("Sum", "total == 70 or laod"),
    )
    replies = operate(
        sim,
        (40, "monitor", partial(ChangeRules, put=rules)),
        (100, "monitor", partial(ChangeRules, delete=("total",))),
    )
    assert inbox(sim, 200) == ["[FIRING] Sum", "[RESOLVED] Sum"]
    assert replies[0].names == ("laod",)


def test_target_missing_from_the_registry_is_down_until_retired():
    class Listed(LoadedHost):
        async def start(self):
            await RegistryClient(self, ("r",)).register(Instance("web", "c", "c"))

    sim = scripted(targets=(), registries=("r",), services=("web",))
    sim.add("r", Registry, replicas=("r",))
    sim.add("c", Listed)
    sim.at(70).crash("c")
    sim.at(200).restart("monitor")
    operate(sim, (400, "monitor", RetireTarget("c")))
    assert inbox(sim) == ["[FIRING] TargetDown c"]
    assert inbox(sim, 550)[1:] == ["[RESOLVED] TargetDown c"]


@pytest.mark.parametrize(
    "events",
    [
        "200 crash monitor; 600 restart monitor",
        "200 crash s1; 600 restart s1",
        "200 monitor overload 400",
    ],
)
def test_dead_mans_switch_pages_and_resolves(events):
    pages = []
    with_watchdog(f"{events}; 520 restart switch", pages.append).run(900)
    assert [each.alerts[0].firing for each in pages] == [True, False]
    assert pages[1].alerts[0].ends > 600


def test_cluster_state_converges_in_any_order_and_prunes_old_entries():
    entries = [
        replace(FIRE, ends=5),
        replace(FIRE, acknowledged_by="alice"),
        NotificationLogEntry("alice", "1", False, 9),
        NotificationLogEntry("alice", "1", True, 6),
    ]
    for order in permutations(entries):
        cluster_state = AlertClusterState(MemoryDisk())
        assert cluster_state.merge(order)
        assert not cluster_state.merge(order)
        cluster_state.prune(10, keep={"1"})
        assert list(AlertClusterState(cluster_state.disk)) == [
            replace(entries[1], ends=5),
            entries[3],
        ]
        cluster_state.prune(10, keep=set())
        assert not cluster_state.disk.keys()


def test_full_outbox_drops_the_oldest_undelivered_resolved_alert():
    channel = ReceiverChannel(
        ReceiverSpec("alice"), AlertClusterState(MemoryDisk()), capacity=6
    )
    for alert in (
        replace(FIRE, id=id, ends=ends) for id in "123" for ends in (None, 1)
    ):
        channel.enqueue((alert,))
    assert channel.has_room()
    assert (list(channel.queued), channel.dropped) == (
        ["1", "3"],
        1,
    )


@pytest.mark.extended
def test_sweep_detects_muted_resolutions():
    assert sweep(
        replace(
            SWEEPS["no_faults"],
            parameters={"faults": False, "version": MutesResolutions},
        ),
        range(12),
    ).failures


@pytest.mark.extended
@pytest.mark.parametrize("victim", ["monitor", "s1"])
def test_crash_during_any_sync_loses_no_notification(victim, monkeypatch):
    def world():
        sim = scripted("0 crash b; 160 restart b", targets=("b",), sync=0.002)
        sim.set_invariants((DeliveredOrQueued,))
        return sim

    def noting(disk):
        if disk.owner == victim:
            times.append(disk._time.spend(0.0) + 0.001)
        sync(disk)

    times = []
    sync = SimDisk.sync
    with monkeypatch.context() as patch:
        patch.setattr(SimDisk, "sync", noting)
        world().run(260)
    assert len(times) >= 8
    for time in times:
        for fate in ("kept", "lost"):
            monkeypatch.setattr(SimDisk, "_random_fate", lambda *_, fate=fate: fate)
            sim = world()
            sim.at(time).crash(victim)
            sim.at(time + 1).restart(victim)
            assert set(inbox(sim, 330)) == {DOWN, UP} and not ResolutionIsNotified(
                sim
            ), (
                time,
                fate,
            )


@pytest.mark.parametrize("back", [345, 400, 800])
@pytest.mark.parametrize("expr", ["rate(errors[3m]) > 0.9", "recorded > 0.9"])
def test_monitor_outage_does_not_resolve_a_rate_alert(expr, back):
    rules = (
        RecordingRule("recorded", "rate(errors[3m])"),
        AlertingRule("Errors", expr),
    )
    sim = scripted(
        f"301 crash monitor; {back} restart monitor", targets=("c",), rules=rules
    )
    sim.set_invariants((DeliveredOrQueued,))
    sim.add("c", Exporter, text=lambda: f"errors {min(sim.now, back + 240)}\n# EOF")
    assert inbox(sim, back + 240) == ["[FIRING] Errors c"]
    assert inbox(sim, back + 400)[1:] == ["[RESOLVED] Errors c"]


def test_failed_recording_rule_does_not_resolve_dependent_alerts():
    rules = (
        RecordingRule("copy", '{host="a", __name__=~"x|y"}'),
        AlertingRule("A", "copy > 0"),
    )
    engine = RuleEngine(SeriesStore(MemoryDisk()), rules)
    for now, names in ((0, "x"), (600, "xy")):
        engine.store.write_many(
            ({"__name__": name, "host": "a"}, 1000 * now, 1) for name in names
        )
        engine.evaluate(now)
    assert list(engine.errors) == ["copy"]
    assert engine.firing


def test_a_monitor_that_is_always_late_still_pages():
    events = "; ".join(
        f"{at + 28} pause monitor; {at + 90} resume monitor" for at in range(0, 450, 90)
    )
    assert inbox(scripted(f"0 crash b; {events}")) == [DOWN]


@pytest.mark.parametrize("full", ["store", "sender"])
def test_full_store_or_alert_manager_stops_the_watchdog_and_resolves_nothing(full):
    pages = []
    sim = with_watchdog("0 crash b; 100 crash a", pages.append)
    sim.set_invariants(())
    sim.run(100)
    part, limit = (
        (sim.node("monitor").store, "max_samples")
        if full == "store"
        else (sim.node("s1"), "capacity")
    )
    part.options = replace(part.options, **{limit: 1})
    storage = ["[FIRING] MonitorStorageFailing monitor"] if full == "store" else []
    assert inbox(sim, 600) == [DOWN, *storage]
    assert list(map(sms, pages)) == ["[FIRING] MonitoringDown"]


def test_dead_mans_switch_uses_a_new_id_after_an_unconfirmed_resolution():
    def unconfirmed(page):
        pages.extend(page.alerts)
        if not pages[-1].firing and sim.now < 700:
            raise TimeoutError

    pages = []
    sim = with_watchdog(
        "0 crash monitor; 200 restart monitor; 330 crash monitor", unconfirmed
    )
    sim.run(800)
    assert pages[-1].firing
    assert pages[-1].id != pages[0].id


def test_alert_without_an_id_fires_again_after_a_partition():
    sim = scripted("0 cut s1 s2; 0 cut s2 s1; 300 heal", alertmanagers=PAIR, targets=())
    pushes = ((1, "s1", 200), (1, "s2", 20), (50, "s2", 70), (350, "s1", 999))
    operate(
        sim,
        *(
            (at, to, PushAlerts((replace(FIRE, id="", expires=end),)))
            for at, to, end in pushes
        ),
    )
    assert inbox(sim, 450)[-1] == "[FIRING] A"


def test_unreachable_receiver_can_be_deleted_by_force():
    sim = scripted("0 crash b; 0 crash alice")
    config = replace(CONFIG, route=AlertRoute("bob"), fallbacks=())
    operate(
        sim,
        (
            200,
            "s1",
            partial(
                ConfigureAlerting, config=config.without_receiver("alice"), force=True
            ),
        ),
    )
    failing = [f"[{word}] ReceiverFailing alice s1" for word in ("FIRING", "RESOLVED")]
    assert set(inbox(sim, who="bob")) == {DOWN, *failing}
    assert not sim.node("s1").delivering
