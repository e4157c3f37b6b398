"""A deterministic counterexample for each naive design."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import (
    Counterexample,
    PropertyCheck,
    SimulationCheck,
)
from lessons.operations import edge
from lessons.operations.edge.study.checks import invariants, naive
from lessons.operations.edge.study.checks.scenarios import scripted
from lessons.operations.edge.study.minimal_naive import SHOWN


def scripted_check(story: str, until: float, **options: Any) -> SimulationCheck:
    """Return a check that runs a design under the fault script ``story``."""
    return SimulationCheck(
        partial(scripted, story=story, **options),
        until,
        (invariants.AllReadingsDelivered, invariants.ShadowConverges),
    )


LOST_ACK = "0.31 cut cloud sensor; 0.9 heal"
COUNTEREXAMPLES = (
    Counterexample(
        "discarding messages once sent",
        naive.DiscardsAfterSend,
        edge.MqttSession,
        "NoAcknowledgedReadingLost",
        scripted_check(
            "0.7 isolate sensor; 2.3 heal; 2.55 isolate sensor; 2.6 heal",
            4.4,
            readings=10,
        ),
        "The sensor writes to a broken connection and keeps no copy to retransmit.",
        "MQTT 5, section 4.4",
    ),
    Counterexample(
        "PUBLISH after PUBREL",
        naive.RepublishesAfterPubrel,
        edge.MqttSession,
        "NoDuplicateDelivery",
        scripted_check("0.35 cut cloud sensor; 0.9 heal", 1.9, readings=1),
        "PUBCOMP is lost after the cloud has freed the packet identifier, so the "
        "retransmitted PUBLISH is treated as a new message.",
        "eclipse-paho/paho.mqtt.golang#788",
    ),
    Counterexample(
        "sessions in memory",
        naive.SessionInMemory,
        edge.EdgeGateway,
        "NoAcknowledgedReadingLost",
        scripted_check(
            "0.2 isolate cloud; 0.8 restart gateway; 0.9 heal",
            1.9,
            readings=2,
            gateway=True,
        ),
        "The gateway acknowledges two readings and then loses power.",
        "MQTT 5, section 4.1",
    ),
    Counterexample(
        "only changes are sent",
        naive.SendsOnlyDeltas,
        edge.CloudBroker,
        "ShadowConverges",
        scripted_check(
            "0.2 isolate sensor; 0.6 cloud lamp on; 0.8 cloud lamp off; "
            "1.1 cloud lamp on; 1.8 heal",
            2.4,
        ),
        "The changes are published while the lamp is offline, so it never turns on.",
        "aws/aws-iot-device-sdk-embedded-C#87",
    ),
    Counterexample(
        "ordering by arrival time",
        naive.OrdersByArrival,
        edge.DeviceRegistry,
        "NewestReadingWins",
        PropertyCheck(invariants.NewestReadingWins),
        "After an outage, an old reading of 20 degrees overwrites a newer one of 80.",
        "Akidau et al. 2015: event time",
    ),
    Counterexample(
        "a device named +",
        naive.UnvalidatedSubstitution,
        edge.DeviceAuthenticator,
        "DevicesAreIsolated",
        PropertyCheck(invariants.DevicesAreIsolated),
        "Its topic, devices/+/commands, matches the commands of every device.",
        "Mosquitto before 1.4.12, CVE-2017-7650",
    ),
    Counterexample(
        "no will on session takeover",
        naive.NoWillOnTakeover,
        edge.MqttBroker,
        "WillIsPublished",
        PropertyCheck(invariants.WillIsPublished),
        "A device crashes and reconnects before its timeout, so nobody is notified.",
        "MQTT 5, section 3.1.4",
    ),
    Counterexample(
        "a level-triggered rule",
        naive.FiresWhileTrue,
        edge.DeviceRule,
        "RulesTerminate",
        PropertyCheck(invariants.RulesTerminate),
        "Each command makes the fan report the temperature, which triggers another.",
        "control engineering: hysteresis",
    ),
    *SHOWN,
)
