"""Random keys and values for the minimal regions."""

from collections.abc import Iterator
from random import Random
from typing import cast

from lessons.agreement.multi_region.study.minimal_scenarios import (
    HOMES,
    WatchedSession,
    cluster,
)
from lessons.check import input_sweep, invariant


@invariant("A lone session reads the value that it last wrote to that key.")
def ReadsReturnLastWrite(rng: Random) -> Iterator[str]:
    """Compare values, which may be empty or repeated, instead of log positions."""
    client = rng.choice(list(HOMES))
    sim = cluster(sync_replicas=rng.randrange(3), clients=(client,))
    sim.run(2.0)
    session = cast(WatchedSession, sim.node(client))
    written = {"x": "", "xy": ""}
    for _ in range(10):
        key = rng.choice(list(written))
        written[key] = rng.choice(("", "a", "b"))
        sim.complete(client, session.perform("write", key, written[key]))
        key = rng.choice(list(written))
        sim.complete(client, session.perform("read", key))
        history = sim.history()
        if any(operation.outcome != "ok" for operation in history):
            return  # A write may or may not have taken effect.
        entry = history[-1].value
        value = entry.value if entry else ""
        if value != written[key]:
            yield f"{client.title()} reads {value!r} from “{key}”, not {written[key]!r}"


VALUE_SWEEP = input_sweep(ReadsReturnLastWrite)
