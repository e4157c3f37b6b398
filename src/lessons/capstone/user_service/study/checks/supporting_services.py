"""Checks of the relays' lock, the autoscaler and the delayed follow-up emails."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from lessons.agreement.locks import Lock
from lessons.capstone.user_service import FollowUpMailer, OutboxRelay, UserService
from lessons.capstone.user_service.study.checks.invariants import (
    audited_rows,
    nodes,
    requests,
)
from lessons.check import invariant
from lessons.operations.autoscaling import ScalingPolicy, UsageTarget
from lessons.operations.delayed_tasks import Claim
from lessons.sim import Simulation, State, observer

if TYPE_CHECKING:
    from lessons.sim.world import World

#: The target is so low that any traffic calls for more instances than are allowed.
EAGER_SCALING = ScalingPolicy("users", (UsageTarget("requests", 0.1, "average"),), 2, 3)


@observer
class WatchedRelay(OutboxRelay):
    """Exposes the lock under which it last relayed events."""

    lock: Lock | None = None

    async def lead(self, lock: Lock) -> None:
        self.lock = lock
        await super().lead(lock)


@observer
class WatchedMailer(FollowUpMailer):
    """Records when each user's task first ran."""

    async def send_follow_up(self, claim: Claim) -> None:
        key = f"ran/{claim.task.payload.decode()}"
        self.disk.put(key, self.disk.get(key, self.now))
        await super().send_follow_up(claim)


class RunningNodes:
    """Base class of the invariants that inspect running nodes."""

    def __init__(self, world: World) -> None:
        self.machines = world.machines

    def running(self, *names: str) -> list[Any]:
        """Return those of the named nodes that are up."""
        processes = (self.machines[name].process for name in names)
        return [process.node for process in processes if process]


@invariant("At most one relay holds the lock.")
class OneActiveRelay(RunningNodes):
    """Asks each relay whether its lease is still valid."""

    def __call__(self, state: State) -> str | None:
        relays = self.running("relay1", "relay2")
        holders = [relay.name for relay in relays if relay.lock and relay.lock.held]
        return f"{' and '.join(holders)} hold the lock" if len(holders) > 1 else None


@invariant("The autoscaler keeps the replica count within its policy's bounds.")
class ReplicaCountIsBounded(RunningNodes):
    """Inspects the latest decision."""

    def __call__(self, state: State) -> str | None:
        allowed = range(EAGER_SCALING.min_replicas, EAGER_SCALING.max_replicas + 1)
        for autoscaler in self.running("autoscaler"):
            for decision in autoscaler.decisions.values():
                if decision.count not in allowed:
                    return f"the autoscaler wants {decision.count} instances"
        return None


def unfinished_work(sim: Simulation) -> Iterator[str]:
    """Describe missing instances and missing follow-up emails."""
    ready = sum(service.state == "ready" for service in nodes(sim, UserService))
    if ready != EAGER_SCALING.max_replicas:
        yield f"{ready} instances are ready instead of {EAGER_SCALING.max_replicas}"
    (mailer,) = nodes(sim, FollowUpMailer)
    for row in audited_rows(sim):
        if not row.deleted and not mailer.was_sent(row.id):
            yield f"{row.id} has received no follow-up email"


def ScalesUpAndFollowsUp(sim: Simulation) -> list[str]:
    """Under continued traffic, the service scales up and every user is emailed."""
    deadline = sim.now + 60.0
    while any(unfinished_work(sim)) and sim.now < deadline and not sim.violation:
        sim.faults.ask("alice", "get")
        sim.run(sim.now + 0.5)
    return list(unfinished_work(sim))


def FollowUpsWaitForTheirDelay(sim: Simulation) -> Iterator[str]:
    """No follow-up is early, or goes to a user who was deleted before it ran."""
    (mailer,) = nodes(sim, FollowUpMailer)
    for row in audited_rows(sim):
        if (ran := mailer.disk.get(f"ran/{row.id}")) is None:
            continue
        own = [record for record in requests(sim) if record.id == row.id]
        signed_up = min(record.started for record in own if record.method == "PUT")
        if ran < signed_up + mailer.config.follow_up_delay:
            yield f"the follow-up of {row.id} ran after only {ran - signed_up:.2f} s"
        was_deleted = any(
            record.method == "DELETE" and record.status == 200 and record.ended < ran
            for record in own
        )
        if was_deleted and mailer.was_sent(row.id):
            yield f"{row.id} was emailed after being deleted"
