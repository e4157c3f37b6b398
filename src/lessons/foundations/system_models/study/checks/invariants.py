"""The guarantees of RPC and broadcast. Each check describes a violation, if any."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from functools import cache
from typing import cast

from lessons.check import invariant
from lessons.check.sweeps.liveness import eventually
from lessons.minimal.system_models import Account, Packet, Update
from lessons.sim import Simulation, State
from lessons.sim.event_loop import ACTION, MESSAGE, SENDER
from lessons.sim.world import World


def display_name(node: str) -> str:
    """Return a node's name as the pictures show it, such as "Shop 1"."""
    return node.replace("shop", "shop ").title()


@cache
def opening_balance() -> int:
    """Return the balance of a new account."""
    sim = Simulation(0)
    sim.add("server", Account)
    sim.run(until=0)
    return cast(Account, sim.node("server")).balance


@invariant("No request is executed twice.")
def AtMostOnce(state: State) -> str | None:
    """Check that the balance does not exceed the sum of the deposits requested."""
    requested = sum(client.requested for client in state.watching("requested"))
    for server in state.watching("balance"):
        if server.balance > opening_balance() + requested:
            return f"the balance is £{server.balance} after deposits of £{requested}"
    return None


@invariant("A reply gives the balance just after its deposit, which is never undone.")
def RepliesMatchBalance(sim: Simulation) -> Iterator[str]:
    """Every deposit raises the balance, so no two can have the same result."""
    results = [each.value for each in sim.history() if each.outcome == "ok"]
    server = sim.state["server"]
    for result, times in Counter(results).items():
        if times > 1:
            yield f"{times} deposits were answered with a balance of £{result}"
        if server.up and server.balance < result:
            yield f"a client was told £{result}, but the balance is £{server.balance}"


def ExactlyOnce(sim: Simulation) -> Iterator[str]:
    """Every deposit is executed and answered."""
    for operation in sim.history():
        if operation.outcome != "ok":
            yield f"a deposit by {operation.client} was never answered"
    requested = sum(client.requested for client in sim.state.watching("requested"))
    balance = sim.state["server"].balance
    if balance != opening_balance() + requested:
        yield f"the balance is £{balance} after deposits of £{requested}"


@invariant("A node delivers a message at most once, and only if it was broadcast.")
class BroadcastIntegrity:
    """Remembers every broadcast, because its origin may crash."""

    def __init__(self) -> None:
        self.broadcast: set[Update] = set()

    def __call__(self, state: State) -> str | None:
        nodes = state.watching("delivered")
        for node in nodes:
            self.broadcast.update(node.broadcasts)
        for node in nodes:
            for update, times in Counter(node.delivered).items():
                if times > 1 or update not in self.broadcast:
                    fault = "twice" if times > 1 else "although it was never broadcast"
                    name = display_name(node.name)
                    return f"{name} delivered “{update.text}” {fault}"
        return None


@invariant("Each origin's messages are delivered in the order of their broadcast.")
def FifoOrder(state: State) -> str | None:
    """Find a node that has delivered an update before its predecessor."""
    for node in state.watching("delivered"):
        latest: Counter[str] = Counter()
        for update in node.delivered:
            if update.sequence > latest[update.origin] + 1:
                name = display_name(node.name)
                return f"{name} delivered “{update.text}” before an earlier update"
            latest[update.origin] = max(latest[update.origin], update.sequence)
    return None


def disagreement(state: State) -> str | None:
    """Describe an update that some running nodes have delivered and another has not."""
    nodes = state.watching("delivered")
    updates = dict.fromkeys(update for node in nodes for update in node.delivered)
    for node in nodes:
        for update in updates:
            if update not in node.delivered:
                return f"{display_name(node.name)} has missed “{update.text}”"
    return None


@invariant("If one correct node delivers a message, all correct nodes eventually do.")
class BroadcastAgreement:
    """Reports a disagreement as soon as no message can repair it any more.

    Agreement is a liveness property. However, once nothing is left to retransmit or to
    arrive, the run can continue for ever without another delivery or crash, and that
    continuation violates it.
    """

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        for node in state.watching("awaiting"):
            if any(state[receiver].up for receiver in node.awaiting):
                return None
        found = disagreement(state)
        if found is None or self.update_is_on_its_way(state):
            return None
        return f"{found}, and no node will send it again"

    def update_is_on_its_way(self, state: State) -> bool:
        """Return whether a running node may still receive an update that it lacks."""
        if any(machine.backlog for machine in self.world.machines.values()):
            return True  # A paused node has not handled all of its messages.
        for event in self.world.kernel.agenda:
            # The event for a duplicated or delayed message wraps the original one.
            entry = event[-1] if isinstance(event[-1], tuple) else event
            if len(entry) > MESSAGE and isinstance(entry[MESSAGE], Packet):
                receiver = state[entry[ACTION].__self__.name]
                if (entry[SENDER], receiver.name) in self.world.traffic.cuts:
                    continue  # Its loss changes no node, so no check would follow.
                if receiver.up and entry[MESSAGE].update not in receiver.delivered:
                    return True
        return False


def BroadcastValidity(sim: Simulation) -> Iterator[str]:
    """Each surviving origin delivers its own updates."""
    for node in sim.state.watching("delivered"):
        for update in node.broadcasts:
            if update not in node.delivered:
                yield f"{display_name(node.name)} never delivered “{update.text}”"


def SurvivorsAgree(sim: Simulation) -> str | None:
    """All surviving nodes deliver the same updates."""
    # The model sets no deadline, so allow for a link that backs off.
    eventually(sim, lambda: not disagreement(sim.state), within=15.0, every=0.5)
    return disagreement(sim.state)


BROADCAST_INVARIANTS = (BroadcastIntegrity, BroadcastAgreement, FifoOrder)
