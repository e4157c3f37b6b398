"""Faulty nodes, test clients, and the fields that invariants and pictures read."""

from collections.abc import Iterator
from dataclasses import replace
from typing import ClassVar, Literal

from lessons.agreement.byzantine.bracha import Bracha, Echo, Initial, Ready
from lessons.agreement.byzantine.ledger import LedgerClient
from lessons.minimal.byzantine import (
    Certificate,
    Commit,
    Keys,
    M,
    NewView,
    Prepare,
    PrePrepare,
    Replica,
    Request,
    Signed,
    ViewChange,
    Vote,
)
from lessons.node import Client
from lessons.sim import observer

Payment = Literal["pay Bob", "pay Carol"]
#: Alice has signed two payments of the same coin. Only the first in the log counts.
PAYMENTS = {
    operation: Keys("alice").sign(Request(number, operation))
    for number, operation in enumerate(("pay Bob", "pay Carol"), start=1)
}


@observer
class Correct(Replica):
    """Shows the invariants the state of a replica that they must judge."""

    watched: ClassVar[tuple[str, ...]] = ("log", "certified")

    @property
    def certified(self) -> tuple[tuple[int, int, Request], ...]:
        """The view, slot and request of each prepared certificate."""
        return tuple(each.proposal.subject for each in self.prepared.values())


@observer
class WatchedReplica(Correct):
    """Also shows what the pictures need about slot 0."""

    watched = (*Correct.watched, "view", "active", "received", "needed")

    @property
    def received(self) -> tuple[tuple[str, str], ...]:
        """The signer and operation of each PrePrepare and Prepare in this view."""
        votes: list[PrePrepare | Prepare] = [*self.accepted.values()]
        votes += [vote for each in self.prepares.values() for vote in each.values()]
        current = [vote for vote in votes if (vote.view, vote.slot) == (self.view, 0)]
        return tuple(sorted((v.signer, v.request.operation) for v in current))

    @property
    def needed(self) -> int:
        """The size of a quorum."""
        return self.quorum


class Impatient(WatchedReplica):
    """A correct replica whose timer expires on request, as a fast clock would allow."""

    def ask_time_out(self, view: int) -> None:
        """Move on to a view, unless we have already reached it."""
        if view > self.view:
            self.change_view(view)


class ScriptedReplica(Replica):
    """A faulty replica that sends only scripted messages, for slot 0 of view 0."""

    def publish(self, signed: Signed) -> None:
        """Withhold every message that the protocol would send."""

    def ask_support(self, to: str, payment: Payment = "pay Bob") -> None:
        """Send one replica all of our votes for a payment."""
        if to in self.peers:
            self.support(to, PAYMENTS[payment])

    def ask_forge(self, to: str) -> None:
        """Send one replica our votes for a payment that Alice never signed."""
        if to in self.peers:
            self.support(to, Request(3, "pay r0", signer="alice"))

    def support(self, to: str, request: Request) -> None:
        """Send a PrePrepare or a Prepare, according to our role, and a Commit."""
        kind = PrePrepare if self.keys.owner == self.primary(0) else Prepare
        self.send(to, self.keys.sign(kind(0, 0, request)))
        self.send(to, self.keys.sign(Commit(0, 0, request)))


class SelectiveSource(Bracha):
    """A faulty source that tries to make r1 deliver, and no other member."""

    watched = ()

    def ask_broadcast(self, value: str) -> None:
        """Leave r3 out altogether, and send Ready only to r1."""
        self.broadcast(Initial(value), ["r1", "r2"])
        self.broadcast(Echo(value), ["r1", "r2"])
        self.send("r1", Ready(value))

    def become_ready(self, value: str) -> None:
        """Stay silent."""


class Payer(Client):
    """Sends Alice's signed payments, and expects no reply."""

    def ask_submit(self, payment: Payment, to: tuple[str, ...] = ()) -> None:
        """Send a payment to some replicas, or by default to all."""
        self.broadcast(PAYMENTS[payment], to or None)


class Writer(LedgerClient):
    """Appends three operations, and records the positions that it is told."""

    watched = ("receipts",)
    receipts: tuple[tuple[int, str], ...] = ()
    OPERATIONS = 3

    async def session(self) -> None:
        """Append the operations one after another."""
        for number in range(1, self.OPERATIONS + 1):
            await self.sleep(0.15)
            operation = f"{self.name} {number}"
            invocation = self.begin("append", operation)
            position = await self.append(operation)
            invocation.ok(position)
            self.receipts += ((position, operation),)


class RandomLiar(Replica):
    """Follows the protocol, but omits messages and tells each peer different lies."""

    def publish(self, signed: Signed) -> None:
        """Send each peer the message, a corrupted copy, or nothing."""
        corrupted = self.keys.sign(self.corrupt(signed))
        share = self.rng.choice((0.0, 0.5, 0.5, 1.0))
        deceived = self.rng.sample(self.peers, round(share * len(self.peers)))
        for peer in self.peers:
            if self.rng.random() < 0.95:
                self.send(peer, corrupted if peer in deceived else signed)

    def corrupt(self, signed: M) -> M:
        """Replace the requests in a message, or withhold its certificates."""
        match signed:
            case Vote():
                forged = Request(3, f"pay {self.name}", signer="alice")
                others = [each for each in PAYMENTS.values() if each != signed.request]
                request = forged if self.rng.random() < 0.3 else self.rng.choice(others)
                return replace(signed, request=request)
            case ViewChange():
                return replace(signed, certificates=())
            case NewView():
                proposals = (self.corrupt(each) for each in signed.proposals)
                return replace(signed, proposals=tuple(map(self.keys.sign, proposals)))
        return signed


class Forger(Replica):
    """Backs "pay Carol" for slot 0 with evidence that lacks one requirement each time.

    It has only its own keys, and those of two dishonest clients.
    """

    def imitations(self, message: M) -> Iterator[M]:
        """Yield copies that we or the clients sign, and some with false signatures."""
        for name in (self.name, self.name, "mallory", "trudy"):
            yield Keys(name).sign(message)
        for name in self.peers:
            yield replace(message, signer=name)

    def ask_deceive(self, to: str, invent: bool = False) -> None:
        """Send one replica all three phases, for Carol's payment or for our own."""
        own = self.keys.sign(Request(3, f"pay {self.name}"))
        request = own if invent else PAYMENTS["pay Carol"]
        for kind in (PrePrepare, Prepare, Commit):
            for vote in self.imitations(kind(0, 0, request)):
                self.send(to, vote)

    def ask_depose(self, view: int) -> None:
        """Pretend that the others want to move on to a view."""
        for report in self.imitations(ViewChange(view, ())):
            if report.signer != self.name:
                self.publish(report)

    def offer_new_view(self) -> None:
        """Offer our view without proof, and then lie to the next primary."""
        view = self.view
        reports = [each for each in self.reports.values() if each.view == view]
        if self.primary(view) != self.name or len(reports) < self.quorum:
            return
        proposal = self.keys.sign(PrePrepare(view, 0, PAYMENTS["pay Carol"]))
        empty = tuple(self.imitations(ViewChange(view, ())))
        self.publish(proposal)
        for evidence in (empty[:1] * self.quorum, empty):
            self.publish(self.keys.sign(NewView(view, evidence, ())))
        self.publish(proposal)
        for vote in (Prepare(*proposal.subject), Commit(*proposal.subject)):
            self.publish(self.keys.sign(vote))
        unsigned = [Prepare(*proposal.subject, signer=name) for name in self.peers]
        old = self.prepares[0, 0, PAYMENTS["pay Bob"]].values()
        unrelated = [vote for vote in old if vote.signer != self.name]
        for prepares in ((), unsigned, unrelated):
            certificate = Certificate(proposal, tuple(prepares))
            self.publish(self.keys.sign(ViewChange(view + 1, (certificate,))))


class Recycler(Replica):
    """A faulty primary that uses genuine messages again, where they do not belong."""

    def start(self) -> None:
        super().start()
        self.hoard: list[ViewChange] = []

    def ask_time_out(self, view: int) -> None:
        """Move on to a view together with the others."""
        if view > self.view:
            self.change_view(view)

    def on_view_change(self, sender: str, report: ViewChange) -> None:
        """Keep every report."""
        self.hoard.append(report)
        super().on_view_change(sender, report)

    def publish(self, signed: Signed) -> None:
        """Surround a NewView with doctored copies, each followed by a proposal."""
        if not isinstance(signed, NewView):
            super().publish(signed)
            return
        oldest = {report.signer: report for report in reversed(self.hoard)}
        empty = tuple(each for each in oldest.values() if not each.certificates)
        shortened = replace(signed, proposals=())
        doctored = [replace(shortened, reports=empty), shortened]
        for offer in (*doctored, signed, signed):
            super().publish(self.keys.sign(offer))
            payment = self.rng.choice(list(PAYMENTS.values()))
            view = signed.view + self.rng.choice((0, 0, 0, len(self.replicas)))
            proposal = PrePrepare(view, len(offer.proposals), payment)
            super().publish(self.keys.sign(proposal))
