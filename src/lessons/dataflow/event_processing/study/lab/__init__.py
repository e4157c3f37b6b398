"""A lab in which the reader overloads a pipeline, and resizes its queue."""

from __future__ import annotations

from lessons.dataflow.event_processing.study.lab.model import (
    LOAD,
    MAX_RATE,
    Clients,
    Entrance,
    Sink,
    service,
)
from lessons.dataflow.event_processing.study.lab.view import PipelineView
from lessons.lab import Challenge, Choice, Lab, Step, ask
from lessons.sim import script

POLICIES = {f"{it} when full": it for it in ("reject", "drop newest", "drop oldest")}
# Seconds.
PERSISTENCE = 8.0
OUTAGE_START = 14.0


def is_useless(view: PipelineView) -> bool:
    """Whether the sink has been replying, but always too late."""
    replies, timely = view.replies(2)
    return replies > 0 and timely == 0


def is_metastable(view: PipelineView) -> bool:
    """Whether an outage has outlasted its trigger."""
    lasted = view.moment.time - view.adjusted_at
    return view.is_normal and lasted > PERSISTENCE and is_useless(view)


def has_recovered(view: PipelineView) -> bool:
    """Whether all replies are in time again, at an unchanged load and speed."""
    replies, timely = view.replies(2)
    is_fair = view.adjusted_at < OUTAGE_START < view.moment.time
    return is_fair and timely == replies > 0


BACKPRESSURE = Challenge(
    "Make the source shed a request, without raising the load.",
    situation="Four requests arrive per second, and the sink can handle five.",
    hint="Slow the sink down, and watch in which order the queues fill.",
    explanation="The sink withheld credit, so the transform stopped reading. The "
    "excess is shed at the entrance, before any work is spent on it.",
    goal=lambda view: view.moment["server"].shed and view.peak_load <= LOAD,
    solution=[Step("Slow the sink to 1 per second.", ask("speed", 1, client="sink"))],
    near_misses=[
        (
            lambda view: view.peak_load > LOAD,
            "You raised the load. Start again, and change the pipeline's other end.",
        )
    ],
)
METASTABLE = Challenge(
    "Cause an outage that continues once the load and the speed are normal again.",
    situation="The load is 4 and the speed is 5. A client retries up to three times.",
    hint="Raise the load until every reply is late. Then return it to 4, and wait.",
    explanation="Late replies cause retries, and retries keep the queue full. The "
    "same settings can be healthy or useless: the failure is metastable.",
    goal=is_metastable,
    solution=[
        Step("Raise the load to 10.", ask("load", MAX_RATE, client="client")),
        Step(
            "When all replies are late, return it to 4.",
            ask("load", LOAD, client="client"),
            when=is_useless,
        ),
    ],
    near_misses=[
        (
            lambda view: is_useless(view) and not view.is_normal,
            "That is plain overload. Now return to a load of 4 and a speed of 5.",
        ),
        (is_useless, "The trigger has gone. Wait a few seconds: does it recover?"),
    ],
)
RECOVERY = Challenge(
    "End the outage, without touching the load or the sink's speed.",
    situation="A burst has ended, but retries keep the queue full, and every reply is "
    "late.",
    hint="At 5 per second, how many requests can be ahead of one that must finish "
    "within 3 s?",
    explanation="Shedding keeps the wait below the timeout. All of the sink's work is "
    "then useful, so the retries die down.",
    goal=has_recovered,
    solution=[Step("Shrink the queue to 6.", ask("capacity", 6, client="server"))],
    setup=script("2 client load 10; 8 client load 4"),
    start=OUTAGE_START,
    near_misses=[
        (
            lambda view: view.adjusted_at >= OUTAGE_START,
            "You cannot always change those. Start again, and change only the queue.",
        ),
        (
            lambda view: 10 < view.capacity <= 15,
            "The two buffers and the sink itself hold five more requests.",
        ),
    ],
)

LAB = Lab(
    "dataflow/event_processing",
    service,
    title="Requests pass through three stages. Overload them, and then recover.",
    caption="Four requests arrive per second, and the sink can handle five.",
    instructions="Drag the load, the capacity of the queue, or the speed of the sink.",
    horizon=4.1,
    ahead=3.0,
    view=PipelineView,
    users=(Clients, Entrance, Sink),
    challenges=(BACKPRESSURE, METASTABLE, RECOVERY),
    alternatives=POLICIES,
    parameters={"policy": Choice(POLICIES, help="What a full queue does.")},
)
