"""Checks of the minimal clocks on random exchanges and events."""

from collections.abc import Callable, Iterator
from functools import partial
from itertools import pairwise, product
from random import Random
from typing import Any, NamedTuple

from lessons.check import input_sweep, invariant, log_uniform
from lessons.minimal import clocks as minimal

NODES = ("Alice", "Bob", "Carol", "Dave", "Eve")


class Event(NamedTuple):
    """An event's timestamp, and the numbers of itself and of all its causes."""

    timestamp: Any
    past: frozenset[int]
    text: str


def histories(
    rng: Random, clock_of: Callable[[str, list[str]], Any]
) -> Iterator[list[Event]]:
    """Yield a history after each of its events, so that a failing one is short."""
    names = rng.sample(NODES, rng.randint(2, 5))
    clocks = {name: clock_of(name, names) for name in names}
    pasts: dict[str, frozenset[int]] = dict.fromkeys(names, frozenset())
    events: list[Event] = []
    for number in range(1, round(log_uniform(rng, 6, 40))):
        name = rng.choice(names)
        pasts[name] |= {number}
        if events and rng.random() < 0.6:
            sent = rng.choice(events)
            pasts[name] |= sent.past
            timestamp = clocks[name].receive(sent.timestamp)
            text = f"{name} receives {sent.timestamp} at {timestamp}"
        else:
            timestamp = clocks[name].tick()
            text = f"{name} ticks to {timestamp}"
        events.append(Event(timestamp, pasts[name], text))
        yield events


def story(events: list[Event], first: Event, second: Event) -> str:
    """List two events with their causes, and say how the two are related."""
    steps = [events[number - 1].text for number in sorted(first.past | second.past)]
    relation = "happens" if first.past < second.past else "does not happen"
    pair = f"{first.timestamp} {relation} before the one at {second.timestamp}"
    return f"{'; '.join(steps)}. The event at {pair}"


@invariant("The true offset lies within the reported error bound.")
def TimeWithinErrorBound(rng: Random) -> Iterator[str]:
    """Choose the offset and the delays, and derive the timestamps from them."""
    # Floats can represent these fractions exactly.
    t1, request, handling, response = rng.choices((0, 0, 0.125, 1, 10, 25, 50), k=4)
    truth = rng.randrange(-500, 500, 10) + rng.choice((0, 0, 0.25, 0.0625))
    t2 = t1 + request + truth
    times = (t1, t2, t2 + handling, t1 + request + handling + response)
    offset, error = minimal.estimate_offset(*times)
    if abs(offset - truth) > error:
        yield f"estimate_offset{times} gives {offset} ± {error} instead of {truth}"


@invariant("A cause has a smaller timestamp than its effect.")
def ClockCondition(rng: Random) -> Iterator[str]:
    """Include receive events, and wall clocks that jump in both directions."""
    jump = rng.choice((1, 1, 1000, 10**9))
    kinds: tuple[Callable[[str, list[str]], Any], ...] = (
        lambda name, names: minimal.LamportClock(),
        lambda name, names: minimal.HybridClock(lambda: jump * rng.randint(1, 5)),
    )
    for clock_of in kinds:
        for events in histories(rng, clock_of):
            effect = events[-1]
            for cause in events:
                if cause.past < effect.past and not cause.timestamp < effect.timestamp:
                    yield f"{story(events, cause, effect)}, which is no larger"
        clock = clock_of(NODES[0], list(NODES))
        burst = [clock.tick() for _ in range(round(log_uniform(rng, 2, 2000)))]
        for earlier, later in pairwise(burst):
            if not earlier < later:
                yield f"in a burst of events, a clock ticks from {earlier} to {later}"


@invariant("Vector timestamps are ordered exactly by happens-before.")
def StrongClockCondition(rng: Random) -> Iterator[str]:
    """Compare every pair of events, including each with itself."""
    for events in histories(rng, minimal.VectorClock):
        for x, y in (*product(events, events[-1:]), *product(events[-1:], events)):
            answer = minimal.happens_before(x.timestamp, y.timestamp)
            if answer != (x.past < y.past):
                yield f"{story(events, x, y)}, but happens_before returns {answer}"


@invariant("A hybrid timestamp is between its own wall clock and the fastest one.")
def CloseToWallClock(rng: Random) -> Iterator[str]:
    """Let one to three nodes exchange timestamps. No wall clock is stepped back."""
    walls = {
        name: rng.choice((1000, 1001, 1050)) for name in NODES[: rng.randint(1, 3)]
    }
    clocks = {
        name: minimal.HybridClock(partial(walls.__getitem__, name)) for name in walls
    }
    stamps: list[minimal.Hybrid] = []
    for name in rng.choices(list(walls), k=8):
        if stamps and rng.random() < 0.5:
            sent = rng.choice(stamps)
            stamps.append(clocks[name].receive(sent))
            text = f"{name} receives {sent} at {stamps[-1]}"
        else:
            stamps.append(clocks[name].tick())
            text = f"{name} ticks to {stamps[-1]}"
        time, _counter = stamps[-1]
        if not walls[name] <= time <= max(walls.values()):
            yield f"{text}, while the wall clocks show {walls}"
        walls[rng.choice(list(walls))] += rng.choice((0, 1, 50))


MINIMAL_INPUTS = input_sweep(
    TimeWithinErrorBound, ClockCondition, StrongClockCondition, CloseToWallClock
)
