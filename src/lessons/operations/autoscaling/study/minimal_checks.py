"""The minimal autoscaler's rules, checked on random metrics."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random

from lessons.check import input_sweep, invariant, log_uniform
from lessons.minimal.autoscaling import Autoscaler, Fleet, Metrics, recommend


def random_metrics(rng: Random, missing: float = 0.0) -> Metrics:
    """Draw a fleet in which each metric is missing with the given probability."""
    low, high = sorted(rng.choices(range(0, 101, 10), k=2))
    cpu = tuple(
        None if rng.random() < missing else rng.randint(low, high)
        for _ in range(round(log_uniform(rng, 1, 12)))
    )
    return Metrics(cpu, rng.choice((0, rng.randint(1, 8))))


def random_target(rng: Random) -> int:
    """Draw a target that a fully busy fleet exceeds by a wide margin."""
    return rng.randrange(20, 71, 10)


@invariant("A missing metric never removes an instance that its value would keep.")
def MissingMetricsAreNotIdle(rng: Random) -> Iterator[str]:
    """Compare a recommendation with the one for the true values."""
    known = random_metrics(rng, missing=rng.random())
    hidden = rng.choice((100, rng.randint(0, 100)))
    cpu = tuple(hidden if each is None else each for each in known.cpu)
    scaler = Autoscaler(random_target(rng))
    needed = min(known.count, scaler.recommendation(Metrics(cpu, known.pending)))
    if (kept := scaler.recommendation(known)) < needed:
        yield (
            f"at a target of {scaler.target}%, {known} keeps {kept} instances, but "
            f"{needed} are needed if each missing value is {hidden}%"
        )


@invariant("Only work that was measured can justify further instances.")
def OnlyMeasuredWorkCounts(rng: Random) -> Iterator[str]:
    """Compare a recommendation with the one in which unknown instances are idle."""
    known = random_metrics(rng, missing=rng.choice((0.0, 0.3)))
    idle = Metrics(tuple(each or 0 for each in known.cpu) + (0,) * known.pending)
    scaler = Autoscaler(random_target(rng))
    justified = max(known.count, scaler.recommendation(idle))
    if (count := scaler.recommendation(known)) > justified:
        yield (
            f"at a target of {scaler.target}%, {known} asks for {count} instances, "
            f"although {justified} can do the measured work"
        )


@invariant("A scale-down does not leave utilization above the target.")
def ScaleDownLeavesEnough(rng: Random) -> Iterator[str]:
    """Divide the measured work among the recommended instances."""
    metrics = random_metrics(rng)
    target = random_target(rng)
    count = recommend(metrics, target)
    if count < metrics.count and count * target < sum(filter(None, metrics.cpu)):
        yield f"{metrics} keeps {count} instances, too few for a target of {target}%"


def decisions(rng: Random, scaler: Autoscaler) -> Iterator[tuple[int, Metrics, int]]:
    """Yield the time, metrics and decision of each interval under an erratic load."""
    scaler.min_replicas = rng.randint(1, 4)
    scaler.max_replicas = rng.randint(4, 30)
    count = rng.randint(scaler.min_replicas, scaler.max_replicas)
    now = rng.randrange(1000)
    for _ in range(rng.randint(1, 25)):
        cpu = rng.choice((0, rng.randint(0, 100)))
        pending = rng.choice((0, rng.randrange(max(1, count))))
        metrics = Metrics((cpu,) * (count - pending), pending)
        count = scaler.decide(metrics, now)
        yield now, metrics, count
        now += rng.choice((5, 15, 15, 60))


@invariant("The replica count stays between the minimum and the maximum.")
def ReplicasWithinBounds(rng: Random) -> Iterator[str]:
    """Draw the bounds as well as the load."""
    scaler = Autoscaler(random_target(rng), window=log_uniform(rng, 1, 300))
    for _, _, count in decisions(rng, scaler):
        low, high = scaler.min_replicas, scaler.max_replicas
        if not low <= count <= high:
            yield f"{count} instances are requested, outside {low} to {high}"


@invariant("The count falls only as far as the highest recommendation in the window.")
def ScaleDownIsStabilized(rng: Random) -> Iterator[str]:
    """A new autoscaler must assume that the current count was just recommended."""
    window = log_uniform(rng, 10, 300)
    scaler = Autoscaler(random_target(rng), window)
    wanted: list[tuple[int, int]] = []
    for now, metrics, count in decisions(rng, scaler):
        wanted = wanted or [(now, metrics.count)]
        wanted.append((now, scaler.recommendation(metrics)))
        for time, earlier in wanted:
            if now - time < window and count < min(earlier, metrics.count):
                yield (
                    f"the count falls to {count} only {now - time} s after {earlier} "
                    f"were wanted, although the window is {window:.0f} s"
                )


def ReplicasFollowLoad(rng: Random) -> Iterator[str]:
    """A fully busy fleet grows and an idle one shrinks, despite a missing metric."""
    scaler = Autoscaler(50, window=60.0)
    for phase, cpu in enumerate(rng.sample((0, 100), 2)):
        metrics = Metrics((cpu,) * rng.randint(10, 15) + (None,) * rng.randint(0, 1))
        *_, count = (scaler.decide(metrics, 900 * phase + 60 * n) for n in range(15))
        if (count - metrics.count) * (cpu - 50) <= 0:
            yield f"after 14 minutes of {metrics}, the count is {count}"


@invariant("The fleet has the requested size, and its instances take time to start.")
def FleetFollowsRequests(rng: Random) -> Iterator[str]:
    """Resize the model at random, and compare it with the recent requests."""
    startup = rng.randint(2, 5)
    fleet = Fleet(4, 2.0, startup)
    counts = [4]
    for _ in range(20):
        counts.append(rng.choice((counts[-1], rng.randint(1, 10))))
        fleet.resize(counts[-1])
        fleet.tick(rng.uniform(0, 10))
        metrics = fleet.observation()
        fewest, most = min(counts[-startup - 2 :]), min(counts[-startup:])
        if metrics.count != counts[-1] or not fewest <= len(metrics.cpu) <= most:
            yield (
                f"with a start-up time of {startup} s, requests for {counts} in "
                f"successive seconds give {metrics}"
            )


METRICS_SWEEP = input_sweep(
    MissingMetricsAreNotIdle,
    ReplicasWithinBounds,
    OnlyMeasuredWorkCounts,
    ScaleDownLeavesEnough,
    ScaleDownIsStabilized,
    FleetFollowsRequests,
    ReplicasFollowLoad,
)
