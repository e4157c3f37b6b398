"""The simulated account and shops, with their workloads and faults."""

from __future__ import annotations

from random import Random
from typing import Literal

from lessons.check import Delivers, Sweep, log_uniform, with_mixin
from lessons.foundations.system_models.study.checks.invariants import (
    BROADCAST_INVARIANTS,
    AtMostOnce,
    BroadcastAgreement,
    BroadcastIntegrity,
    BroadcastValidity,
    ExactlyOnce,
    FifoOrder,
    RepliesMatchBalance,
    SurvivorsAgree,
)
from lessons.minimal.system_models import (
    Account,
    AccountClient,
    BestEffortBroadcast,
    FifoBroadcast,
    ReliableBroadcast,
    Update,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    Uniform,
    observer,
)
from lessons.trace import Sent

NODES = ("server", "shop1", "shop2", "shop3")
LOSSY = Link(Uniform(0.001, 0.02), loss=0.2, duplicate=0.05)
Broadcast = type[BestEffortBroadcast]


@observer
class WatchedAccount(Account):
    """Shows the balance to the invariants."""

    watched = ("balance",)


class Depositor(AccountClient):
    """Deposits £10 several times, one request after the other."""

    watched = ("requested",)
    requested = 0

    def __init__(self, deposits: int = 1) -> None:
        super().__init__()
        self.deposits = deposits

    async def session(self) -> None:
        for _ in range(self.deposits):
            self.requested += 10
            operation = self.begin("deposit", 10)
            operation.ok(await self.deposit(10))


def one_deposit(
    server: type[Account] = Account, client: type[AccountClient] = AccountClient
) -> Simulation:
    """Alice deposits £10. A message takes 10 ms."""
    sim = Simulation(1, network=Link(Constant(0.01)), invariants=(AtMostOnce,))
    sim.add("server", with_mixin(server, WatchedAccount))
    sim.add("alice", with_mixin(client, Depositor))
    return sim


def lost_reply(server: type[Account] = Account) -> Simulation:
    """Alice deposits £10, and the first reply is lost."""
    sim = one_deposit(server)
    sim.at(0.015).drop("server", "alice", 1)
    return sim


def busy_account(seed: int, server: type[Account] = Account) -> Simulation:
    """Two clients make ten deposits each while the server crashes and pauses."""
    disk = DiskModel(sync=0.002)
    sim = Simulation(seed, network=LOSSY, disk=disk, invariants=(AtMostOnce,))
    sim.add("server", with_mixin(server, WatchedAccount))
    sim.add(("alice", "bob"), Depositor, deposits=10)
    nemesis = Nemesis(("crash", "pause"), every=0.15, duration=0.03)
    sim.inject_random_faults(nemesis, until=1.0)
    return sim


def full_disk(seed: int) -> Simulation:
    """Like ``busy_account``, with more restarts and a disk that is full for a while."""
    sim = busy_account(seed)
    rng = Random(seed)
    for _ in range(rng.choice((0, 20))):  # Enough for some to interrupt a sync.
        sim.at(rng.uniform(0.0, 0.5)).restart("server")
    start = rng.uniform(0.0, 0.4)
    sim.at(start).limit_disk("server", 0)
    sim.at(start + log_uniform(rng, 0.05, 1.0)).limit_disk("server", None)
    return sim


def plan_outage(sim: Simulation, rng: Random, start: float, link: list[str]) -> None:
    """Cut one direction of a link for up to 30 s, and later repeat old messages."""
    end = start + log_uniform(rng, 0.1, 30.0)
    sim.at(start).cut(*link)
    sim.at(end).heal()
    sim.at(end + log_uniform(rng, 0.1, 60.0)).replay_messages(30)


def account_outage(seed: int) -> Simulation:
    """One to three clients make few or many deposits, and one client is cut off."""
    rng = Random(seed)
    sim = Simulation(seed, network=LOSSY, invariants=(AtMostOnce,))
    sim.add("server", WatchedAccount)
    # A name may end in a digit, and may begin with another client's name.
    names = ("alice", "bob", "carol") if seed % 2 else ("alice", "alice1", "bob")
    clients = names[: rng.randint(1, 3)]
    for name in clients:
        sim.add(name, Depositor, deposits=round(log_uniform(rng, 2, 120)))
    link = rng.sample(("server", rng.choice(clients)), 2)
    plan_outage(sim, rng, rng.uniform(0.0, 0.2), link)
    return sim


@observer
class WatchedBroadcast(BestEffortBroadcast):
    """Shows the state of any of the three algorithms to checks and pictures."""

    watched = ("delivered", "broadcasts", "awaiting", "held")
    broadcasts: tuple[Update, ...] = ()

    @property
    def awaiting(self) -> tuple[str, ...]:
        """The nodes to which this one is still retransmitting."""
        return tuple(sorted(set(self.unacknowledged.values())))

    @property
    def held(self) -> tuple[Update, ...]:
        """The updates in the hold-back queue, if the algorithm has one."""
        return tuple(getattr(self, "held_back", {}).values())

    def start_broadcast(self, text: str) -> None:
        """Record an update independently, and broadcast it."""
        self.broadcasts += (Update(self.name, len(self.broadcasts) + 1, text),)
        super().start_broadcast(text)


class Shop(WatchedBroadcast):
    """Broadcasts prices on request."""

    def ask_set_price(
        self, product: Literal["tea", "coffee"] = "tea", price: int = 6
    ) -> None:
        """Broadcast a new price."""
        self.start_broadcast(f"{product} £{price}")


def shops(
    seed: int | str = 1, *, design: Broadcast = BestEffortBroadcast
) -> Simulation:
    """Build a server and three shops. A message takes 10 ms."""
    network = Link(Constant(0.01))
    sim = Simulation(seed, network=network, invariants=BROADCAST_INVARIANTS)
    sim.add(NODES, with_mixin(design, Shop))
    return sim


def origin_crashes(design: Broadcast) -> Simulation:
    """Two packets are lost, and the server crashes before it resends the second."""
    sim = shops(design=design)
    sim.set_invariants(())
    sim.at(0.01).ask("server", "set_price", ["tea", 4])
    sim.at(0.015).drop("server", "shop1", 1)
    sim.at(0.1).ask("server", "set_price", ["coffee", 5])
    # The packet's number depends on what else the design has sent on this link.
    links = [(each.node, each.to) for each in sim.run(until=0.1001).only(Sent)]
    if number := links.count(("server", "shop3")):
        sim.at(0.105).drop("server", "shop3", number)
    sim.set_invariants((BroadcastAgreement,))
    sim.at(0.14).crash("server")
    return sim


def overtaking(design: Broadcast) -> Simulation:
    """The server sets the price of tea twice, and shop 3 gets the second one first."""
    sim = shops(design=design)
    sim.set_invariants((FifoOrder,))
    sim.at(0.01).ask("server", "set_price", ["tea", 4])
    sim.at(0.012).drop("server", "shop3", 1)
    sim.at(0.015).ask("server", "set_price", ["tea", 5])
    return sim


def one_update(design: Broadcast) -> Simulation:
    """The server broadcasts one price, and nothing fails."""
    sim = shops(design=design)
    sim.at(0.01).ask("server", "set_price", ["tea", 4])
    return sim


def loss_then_crash(design: Broadcast) -> Simulation:
    """The only update's packet to shop 3 is lost, and the server crashes."""
    sim = one_update(design)
    sim.at(0.015).drop("server", "shop3", 1)
    sim.at(0.05).crash("server")
    return sim


def busy_shops(
    seed: int, design: Broadcast = FifoBroadcast, fifo: bool = True, crashes: int = 3
) -> Simulation:
    """Any node may broadcast, the network misbehaves, and some nodes may crash."""
    sim = Simulation(seed, network=LOSSY, invariants=BROADCAST_INVARIANTS)
    if not fifo:
        sim.set_invariants((BroadcastIntegrity, BroadcastAgreement))
    rng = Random(seed)
    nodes = (*NODES, "shop4")[: rng.randint(2, 5)]
    sim.add(nodes, with_mixin(design, Shop))
    origins = rng.sample(nodes, rng.randint(1, len(nodes)))
    for _ in range(24 // len(nodes)):
        request = ["tea", rng.randint(1, 6)]  # Two updates may have the same text.
        sim.at(rng.uniform(0.01, 0.2)).ask(rng.choice(origins), "set_price", request)
    for node in rng.sample(nodes, rng.randint(0, min(crashes, len(nodes) - 1))):
        sim.at(rng.uniform(0.03, 0.3)).crash(node)
    nemesis = Nemesis(("pause", "partition", "one_way"), every=0.08, duration=0.1)
    sim.inject_random_faults(nemesis, until=0.3)
    return sim


def relay_crashes(seed: int) -> Simulation:
    """Half of the packets are lost, until both the origin and a shop have crashed."""
    sim = shops(seed, design=FifoBroadcast)
    rng = Random(seed)
    if rng.random() < 0.3:
        sim.add("shop4", with_mixin(FifoBroadcast, Shop))
    sim.at(0.0).set_link(loss=0.5)
    sim.at(0.01).ask("server", "set_price", ["tea", 4])
    for price in range(5, 6 + seed % 3):  # Several may wait for one that was lost.
        sim.at(0.01).ask("server", "set_price", ["coffee", price])
    for node in ("server", rng.choice(NODES[1:])):
        sim.at(rng.uniform(0.02, 0.06)).crash(node)
    sim.at(0.06).set_link()
    return sim


def shop_outage(seed: int) -> Simulation:
    """With only one shop, no relay can make up for a link that gives up or forgets."""
    rng = Random(seed)
    design = rng.choice((BestEffortBroadcast, FifoBroadcast))
    sim = Simulation(seed, network=LOSSY, invariants=BROADCAST_INVARIANTS)
    if design is BestEffortBroadcast:
        sim.set_invariants((BroadcastIntegrity, BroadcastAgreement))
    sim.add(NODES[:2], with_mixin(design, Shop))
    for price in range(round(log_uniform(rng, 1, 40))):
        sim.at(0.01).ask("server", "set_price", ["tea", price])
    plan_outage(sim, rng, 1.0, rng.sample(NODES[:2], 2))
    sim.at(1.01).ask("server", "set_price", ["coffee", 5])
    return sim


RPC_CHECKS = (RepliesMatchBalance, ExactlyOnce)
BROADCAST_CHECKS = (BroadcastValidity, SurvivorsAgree)
SWEEPS = {
    "rpc": Sweep(busy_account, until=10.0, final_checks=RPC_CHECKS, aimed=True),
    "broadcast": Sweep(
        busy_shops,
        until=1.5,
        final_checks=BROADCAST_CHECKS,
        aimed=True,
        asynchronous=True,
    ),
    # The hold-back queue of FIFO broadcast would hide a duplicate from the layer below.
    "unordered": Sweep(
        busy_shops,
        until=1.5,
        final_checks=BROADCAST_CHECKS,
        parameters={"design": ReliableBroadcast, "fifo": False},
        aimed=True,
    ),
    # Likewise, relaying would hide a duplicate or a loss on a reliable link.
    "best_effort": Sweep(
        busy_shops,
        until=1.5,
        final_checks=BROADCAST_CHECKS,
        parameters={"design": BestEffortBroadcast, "fifo": False, "crashes": 0},
        aimed=True,
    ),
    "relays": Sweep(relay_crashes, 0.5, BROADCAST_CHECKS, work=Delivers("Packet")),
    "full_disk": Sweep(full_disk, 10.0, RPC_CHECKS, aimed=True, asynchronous=True),
    "account_outage": Sweep(account_outage, 100.0, RPC_CHECKS),
    "shop_outage": Sweep(shop_outage, 100.0, BROADCAST_CHECKS),
}
LISTING_SWEEPS = {
    "full_disk": 30,
    "relays": 90,
    "best_effort": 20,
    "unordered": 10,
    "broadcast": 18,
    "account_outage": 12,
    "shop_outage": 20,
}
