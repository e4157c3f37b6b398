"""Design a chaos experiment.

A colleague has removed the cache invalidation from the relay, because the instance
already does it, and keeps retrying if the cache does not reply. We test this on a
smaller system, with the instances `u1` and `u2` and one of each other server, among
them `gateway`, `cache`, `sql`, `shard`, `relay`, `log`, `index` and `mail`.

Alice signs up at 2 s, and Bob reads her profile at 2.6 s.
At `time` (3.0 to 3.2 s), she renames herself through `instance` (`"u1"` or `"u2"`).
Bob reads again at 3.6 s, all links heal at 4 s, and he reads once more at 5 s.

Write `hunt(instance, time)`, which returns a pair. The first item is a script of at
most three faults before 4 s, such as `"2.5 cut u2 sql; 3.5 restart mail"`, that makes
Bob's last read stale. The second is the property that this violates: a function of the
list of versions that Bob read and the final version in the database. It must be false
for that run, and true with the correct relay, under your faults and under others.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.capstone.user_service import OutboxRelay, UserEvent
from lessons.capstone.user_service.study.checks.invariants import audited_rows
from lessons.capstone.user_service.study.checks.scenarios import scripted
from lessons.classroom import CheckFailed
from lessons.sim import script

LEVEL = 3
MINUTES = 30
HINTS = [
    "The instance remembers a failed invalidation only in memory.",
    "Even with the correct relay, Bob may read an old version for a while.",
]

Property = Callable[[list[int], int], bool]


def hunt(instance: str, time: float) -> tuple[str, Property]: ...


def cut_and_restart(instance: str, time: float) -> tuple[str, Property]:
    plan = f"2.9 cut {instance} cache; {time + 0.3:.3f} restart {instance}"
    return plan, lambda reads, final: reads[-1] == final


def with_property(holds: Property) -> Callable[[str, float], tuple[str, Property]]:
    return lambda instance, time: (cut_and_restart(instance, time)[0], holds)


stub = hunt
solution = cut_and_restart
BUGS = {
    "only cuts the link": lambda instance, time: (
        f"2.9 cut {instance} cache",
        lambda reads, final: reads[-1] == final,
    ),
    "also stops the correct relay": lambda instance, time: (
        f"{cut_and_restart(instance, time)[0]}; 2.9 crash relay",
        lambda reads, final: reads[-1] == final,
    ),
    "requires nothing": with_property(lambda reads, final: True),
    "requires too much": with_property(lambda reads, final: reads[1] == final),
}


class RelayWithoutInvalidation(OutboxRelay):
    async def invalidate(self, event: UserEvent) -> bool:
        return True


def samples(
    attempt: Callable[[str, float], tuple[str, Property]], rng: Random
) -> Iterator[Callable[[], None]]:
    instance, other = rng.sample(("u1", "u2"), 2)
    time = rng.randint(3000, 3200) / 1000

    def outcome(relay: type[OutboxRelay], plan: str) -> tuple[list[int], int]:
        sim = scripted(
            relay,
            f"2 alice create a alice {instance}; 2.6 bob get a {other}; "
            f"{time} alice rename a 1 alicia {instance}; 3.6 bob get a {other}; "
            f"4 heal; 5 bob get a {other}; 5 admin audit; {plan}",
        )
        sim.run(5.2)
        bob: Any = sim.node("bob")
        reads = [user.version for request in bob.requests for user in request.users]
        return reads, max((row.version for row in audited_rows(sim)), default=0)

    def require(holds: object, expected: str, actual: str) -> None:
        if not holds:
            given = f"hunt({instance!r}, {time})"
            raise CheckFailed(given=given, expected=expected, actual=actual)

    def the_experiment_tells_the_relays_apart() -> None:
        answer = attempt(instance, time)
        require(isinstance(answer, tuple), "a script and a function", repr(answer))
        plan, holds = answer
        faults = script(plan)
        allowed = all(fault.at < 4 and fault.name != "ask" for fault in faults)
        require(allowed and len(faults) <= 3, "at most 3 faults before 4 s", plan)
        reads, final = outcome(RelayWithoutInvalidation, plan)
        seen = f"reads = {reads}, final = {final}"
        require(len(reads) == 3 and reads[-1] < final, "a stale third read", seen)
        require(not holds(reads, final), "the property is false", f"true for {seen}")
        late = f"2.9 cut {instance} cache; 2.9 cut relay cache"
        for story in (plan, late):
            reads, final = outcome(OutboxRelay, story)
            require(
                holds(reads, final),
                f"the property is true for the correct relay after {story}",
                f"false for reads = {reads}, final = {final}",
            )

    yield the_experiment_tells_the_relays_apart
