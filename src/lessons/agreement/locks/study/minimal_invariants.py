"""The guarantees of the minimal lock server, its clients and its storage."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from lessons.check import invariant

if TYPE_CHECKING:
    from lessons.sim import State
    from lessons.sim.world import World


class LeaseInvariant:
    """Base class for invariants that need to read the clients' clocks."""

    def __init__(self, world: World) -> None:
        self.machines = world.machines

    def holders(self, state: State) -> dict[str, int]:
        """Return the token of each client whose lease is valid by its own clock."""
        tokens = {}
        for client in state.watching("working"):
            process = self.machines[client.name].process
            node: Any = process and process.node
            if node and node.lease and node.holds(node.lease):
                tokens[client.name] = node.lease.token
        return tokens


@invariant(
    "At most one client has a lease that is valid by its own clock.",
    cite="Gray and Cheriton 1989",
)
class MutualExclusion(LeaseInvariant):
    """Mutual exclusion, as the clients see it."""

    def __call__(self, state: State) -> str | None:
        names = [name.title() for name in self.holders(state)]
        return f"{' and '.join(names)} hold the lock" if len(names) > 1 else None


@invariant(
    "The server honours every lease that is valid by its client's clock.",
    cite="Gray and Cheriton 1989",
)
class LeaseSafety(LeaseInvariant):
    """Holds provided that clock drift stays within its bound."""

    def __call__(self, state: State) -> str | None:
        for server in state.watching("holder"):
            for name, token in self.holders(state).items():
                if (server.holder, server.token) != (name, token):
                    return f"{name.title()} relies on a lease that the server has ended"
        return None


@invariant("Each grant has a higher token than the last.", cite="Kleppmann 2016")
class MonotonicTokens:
    """Remembers the highest token across restarts of the server."""

    highest = 0
    previous: tuple[str | None, int] = (None, 0)

    def __call__(self, state: State) -> str | None:
        for server in state.watching("holder"):
            grant = (server.holder, server.token)
            if server.holder is not None and grant != self.previous:
                if server.token <= self.highest:
                    return f"token {server.token} is granted a second time"
                self.highest = server.token
                # A restart may revive the last grant, which is not a new one.
                self.previous = grant
        return None


@invariant(
    "Once storage has served a later holder, it accepts no write from an earlier one.",
    cite="Kleppmann 2016",
)
class NoStaleWrites:
    """Remembers the highest token served across restarts of the storage service."""

    highest = 0

    def __call__(self, state: State) -> str | None:
        for storage in state.watching("served"):
            if storage.served is not None:
                client, operation, token = storage.served
                if operation == "write" and token < self.highest:
                    return f"{client.title()}'s write was accepted after a later holder"
                self.highest = max(self.highest, token)
        return None


LEASING = (MutualExclusion, MonotonicTokens, LeaseSafety, NoStaleWrites)
