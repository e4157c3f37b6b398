"""A lab in which the reader makes a registry and a cache disagree with reality."""

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.operations.service_registry.study.lab.board import SHOPS, RegistryBoard
from lessons.operations.service_registry.study.minimal_scenarios import (
    RegistersOnce,
    Registry,
    TrustsSnapshots,
    WatchedRegistry,
)

DESIGNS = {
    "plain leases": WatchedRegistry,
    CORRECT: Registry,
    "registers only once": RegistersOnce,
    "trusts any snapshot": TrustsSnapshots,
}
WAIT = Step("Wait.", ask("wait"))
SICKEN = Step("Click shop-1, and let it lose the database.", ask("database", "shop-1"))
ONE_WAIT = 20  # A time between the ends of the first and second waits, in seconds.


def _all_healthy(board: RegistryBoard) -> bool:
    return all(board.health_of(name) == "healthy" for name in SHOPS)


def _failed_needlessly(board: RegistryBoard) -> bool:
    """Return whether every request of the last wait failed, with healthy instances."""
    recent = list(board.samples)[-11:]
    health = {state for each in recent[1:] for state in each.health.values()}
    return recent[-1].lost - recent[0].lost >= 5 and health == {"healthy"}


def _missed_a_removal(board: RegistryBoard) -> bool:
    removed = set(board.gateway.listed) - set(board.registry.listed)
    return bool(removed) and board.gateway.log == board.registry.log


def _keeps_forgotten_instances(board: RegistryBoard) -> bool:
    return bool(board.gateway.listed) and board.registry.revision == 0


CHALLENGES = (
    Challenge(
        "Get an instance out of the gateway's cache within 10 s.",
        situation="All three instances have over 20 s left on their leases.",
        hint="Silence takes a whole lease to notice. Which failure can be reported?",
        explanation="The health check failed, the instance withdrew, and the watch "
        "passed that on at once. A crash has to wait for the lease.",
        goal=lambda board: (
            len(board.gateway.listed) < len(SHOPS) and board.sim.now < ONE_WAIT
        ),
        solution=[SICKEN, WAIT],
        near_misses=[
            (
                lambda board: board.sim.now > ONE_WAIT / 2,
                "The 10 s are over. Start again, and try another kind of failure.",
            )
        ],
    ),
    Challenge(
        "Make the gateway keep an instance that the registry has removed.",
        situation="The gateway and the registry are at the same revision.",
        hint="How does the gateway learn of a removal?",
        explanation="The gateway goes on using its stale cache. Mend the watch "
        "and wait: it resumes from its revision.",
        goal=_missed_a_removal,
        solution=[Step("Cut the watch.", ask("link", "gateway")), SICKEN, WAIT],
        near_misses=[
            (
                lambda board: board.gateway.log != board.registry.log,
                "A restart forgets instances, but publishes no removal.",
            )
        ],
    ),
    Challenge(
        "Make all requests fail for 10 s, while every instance is healthy.",
        situation="This registry evicts every silent instance. The gateway can always "
        "reach the instances directly.",
        hint="To the registry, a broken link looks like a crash.",
        explanation="The control plane has stopped a working data plane, by taking "
        "silence as proof of a crash.",
        goal=_failed_needlessly,
        solution=[
            *(Step(f"Cut {name}'s link.", ask("link", name)) for name in SHOPS),
            *[WAIT] * 4,
        ],
        near_misses=[
            (lambda board: not _all_healthy(board), "Leave the instances healthy."),
            (
                lambda board: "gateway" in board.cut and board.gateway.listed,
                "Without its watch, the gateway hears of no eviction.",
            ),
            (
                _keeps_forgotten_instances,
                "The gateway keeps the instances that a restart forgets. Start again, "
                "and have them evicted.",
            ),
        ],
        correct={"design": CORRECT},
        comparison="Self-preservation keeps the list when many instances go silent. "
        "The price is that it also does so if they have really crashed.",
    ),
)

LAB = BoardLab(
    "operations/service_registry",
    RegistryBoard,
    title="Follow a failure from an instance to the gateway's cache.",
    caption="Three instances hold leases, and the gateway has cached all of them.",
    instructions="Cut a link, or click an instance to make it fail. Then wait.",
    challenges=CHALLENGES,
    parameters={"design": Choice(DESIGNS)},
)
