"""The minimal store, with two messages of each migration left to the reader."""

from typing import Any, NamedTuple

from lessons.check import with_mixin
from lessons.minimal.sharding import (
    CompareAndSet,
    Record,
    Redirect,
    Replicate,
    Request,
    Server,
    Shard,
    start_move,
)
from lessons.partitioning.sharding.study.minimal_scenarios import (
    SHARDS,
    Linearizable,
    NoLostWrites,
    cluster,
    key_in,
)
from lessons.trace import Sent

KEYS = {shard: key_in(shard, "key") for shard in SHARDS}
OTHER = {"s1": "s2", "s2": "s1"}


class Held(NamedTuple):
    """A delayed message, with its label and its receiver."""

    text: str
    to: str
    is_snapshot: bool


class DelayedServer(Server):
    """Delays each snapshot and cutover reply until it is removed from ``held``."""

    def start(self) -> None:
        self.held: dict[str, Held] = {}
        self.copied: set[Shard] = set()
        super().start()

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        # The first Replicate of an epoch carries its snapshot.
        if isinstance(message, Replicate) and message.shard not in self.copied:
            self.copied.add(message.shard)
            values = " ".join(str(record.value) for record in message.records)
            await self._hold(message.shard, Held(f"snapshot: {values}", to, True))
        reply = await super().call(to, message, timeout)
        if isinstance(message, CompareAndSet):
            await self._hold(message.new, Held("cutover reply", self.name, False))
        return reply

    async def _hold(self, shard: Shard, message: Held) -> None:
        self.held[shard.name] = message
        while shard.name in self.held:
            await self.sleep(0.1)


class Store:
    """Three shards with one key each. Each change returns a sentence about it."""

    def __init__(self, design: type[Server]) -> None:
        self.sim = cluster(design=with_mixin(design, DelayedServer))
        self.sim.set_invariants(())  # The reader may continue after a violation.
        self.sim.run(until=0.1)
        self.read_was_stale = False
        self.violated: set[str] = set()
        self.written = dict.fromkeys(SHARDS, 0)
        self.last_read = ""
        self.redirected = False
        for name in SHARDS:
            self.write(name)
        self.read("B")

    def node(self, name: str) -> Any:
        """Return a node object."""
        return self.sim.node(name)

    def entry(self, name: str) -> Shard:
        """Return a shard's entry in the manager's map."""
        shard: Shard = self.node("config").shards[name]
        return shard

    def value(self, server: str, name: str) -> str:
        """Return a server's value of a shard's key, or "" if it has none."""
        return str(self.sim.state[server].values.get(KEYS[name], ""))

    def lost(self) -> list[str]:
        """Return the shards whose primary lacks Alice's latest write."""
        return [
            name
            for name, last in self.written.items()
            if self.value(self.entry(name).primary, name) != str(last)
        ]

    def held(self, name: str) -> Held | None:
        """Return the delayed message of a shard's migration, if there is one."""
        messages = (self.node(server).held.get(name) for server in OTHER)
        return next(filter(None, messages), None)

    def move(self, name: str) -> str:
        """Start to move a shard to the other server."""
        if self.held(name):
            return f"{name} is still moving. First deliver the message beside it."
        source = self.entry(name).primary
        self._perform(
            "operator", start_move(self.node("operator"), name, OTHER[source])
        )
        return (
            f"Epoch {self.entry(name).epoch} names {OTHER[source]} as joining {name}, "
            f"so {source} sends a snapshot. It arrives when you click it."
        )

    def deliver(self, name: str) -> str:
        """Let a shard's delayed message arrive."""
        held = self.held(name)
        if held is None:
            return f"No message about {name} is under way."
        for server in OTHER:
            self.node(server).held.pop(name, None)
        self._run_and_check(0.2)
        if not held.is_snapshot:
            return f"{held.to} knows of the cutover, and redirects requests for {name}."
        value = self.value(held.to, name)
        text = f"The cutover makes {held.to} the primary, with {name} = {value}."
        if value != str(self.written[name]):
            return f"{text} But Alice was told that {self.written[name]} was saved."
        return f"{text} The manager's reply to {OTHER[held.to]} is still under way."

    def write(self, name: str) -> str:
        """Let Alice fetch the current map, and write the next number."""
        self.written[name] += 1
        value = str(self.written[name])
        alice = self.node("alice")
        alice.shards = None
        sent = self._perform("alice", alice.perform(KEYS[name], value))
        text = f"Alice writes {name} = {value} to {self.entry(name).primary}"
        if Replicate in sent:
            return f"{text}, which forwards it to {sent[Replicate].to} before replying."
        if not self.entry(name).joining:
            return f"{text}, the primary in the current map, which replies at once."
        return f"{text}, which replies without telling the other server."

    def read(self, name: str) -> str:
        """Let Bob read, using his cached map."""
        sent = self._perform("bob", self.node("bob").perform(KEYS[name], None))
        if Record not in sent:
            return "Bob's read times out."
        value = sent[Record].message.value
        server = sent[Request].to
        self.last_read = f"{name} = {value}"
        text = f"Bob reads {self.last_read} from {server}"
        self.read_was_stale = value != str(self.written[name])
        if self.read_was_stale:
            return f"{text}, although Alice's write of {self.written[name]} came first."
        if Redirect in sent:
            self.redirected = True
            if Replicate in sent and sent[Replicate].to == server:
                return f"{OTHER[server]} is fenced for its old epoch, so {text}."
            return f"{OTHER[server]} sends a redirect with a newer epoch, so {text}."
        if Replicate in sent:
            return f"{text}, once {OTHER[server]} has confirmed the epoch."
        return f"{text}, the primary in his cached map."

    def _perform(self, client: str, operation: Any) -> dict[type, Sent]:
        """Run an operation, and return the last message of each type that it caused."""
        start = self.sim.now
        self.sim.complete(client, operation)
        self._run_and_check(0.01)
        trace = self.sim.trace
        return {
            type(sent.message): sent for sent in trace.only(Sent) if sent.time >= start
        }

    def _run_and_check(self, seconds: float) -> None:
        self.sim.run(self.sim.now + seconds)
        for invariant in (NoLostWrites(self.sim.world), Linearizable(self.sim.world)):
            if invariant(self.sim.state):
                self.violated.add(invariant.name)
