"""SWIM group membership, with the Lifeguard extensions.

See Das, Gupta and Motivala (2002), and Dadgar, Phillips and Currey (2017). The
suspicion timeouts follow HashiCorp's memberlist.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from itertools import islice
from math import log10
from typing import ClassVar

from lessons.foundations.failure_detection.dissemination import (
    DisseminationQueue,
    MembershipUpdate,
)
from lessons.foundations.failure_detection.lifeguard import Suspicion
from lessons.foundations.failure_detection.member_state import (
    MAX_INCARNATION,
    MAX_LENGTH,
    MemberState,
    SwimMember,
    check_tags,
    overrides,
)
from lessons.foundations.failure_detection.members import (
    Listener,
    MemberTable,
    members_between,
)
from lessons.foundations.failure_detection.probing import (
    Ping,
    Prober,
    SwimOptions,
    shuffled,
)
from lessons.node import (
    RoleReport,
    TimedOut,
    Timer,
    UnknownNode,
    call_listener,
    check_text,
    check_tuple,
    message,
)

#: The number of confirmations at which a suspicion reaches its minimum timeout.
CONFIRMATIONS = 2
#: Anti-entropy sends the table in pages. A page of the largest entries fits a frame.
MAX_PAGE_SIZE = 50
MAX_PAGES = 1000


@message
class SyncRequest:
    """One page of the sender's table: its entries with ``after < name <= upto``.

    An empty ``upto`` stands for the end of the table.
    """

    after: str
    upto: str
    updates: tuple[MembershipUpdate, ...]

    def __post_init__(self) -> None:
        check_text("upto", self.upto, MAX_LENGTH, min_length=0)
        check_tuple("updates", self.updates, MembershipUpdate, MAX_PAGE_SIZE)


@message
class SyncReply:
    """The receiver's newer entries in the requested range, as far as ``upto``."""

    upto: str
    updates: tuple[MembershipUpdate, ...]


def _first_page(
    members: Iterable[SwimMember], upto: str
) -> tuple[list[SwimMember], str]:
    """Return the first page of a range that ends at ``upto``, and where it ends."""
    page = list(islice(members, MAX_PAGE_SIZE + 1))
    if len(page) <= MAX_PAGE_SIZE:
        return page, upto
    page.pop()
    return page, page[-1].name


class Swim(Prober):
    """A member of a group that tracks its membership by probing and gossip.

    A member stores nothing on disk. When it starts, it fetches a seed's table and
    announces the next incarnation of its name. If a live member at another address has
    that name, it waits until the name is free.

    An application uses ``members``, ``is_member``, ``listen``, ``set_tags`` and
    ``leave``.

    Args:
        seeds: Addresses of existing members. One reachable seed is enough to join.
        member: The member's name in the group. The default is the node's name.
        tags: Metadata to publish to the other members.
        options: The protocol parameters.

    Raises:
        TypeError: ``seeds`` is a single string.
        ValueError: A seed is repeated, or a name or tag is invalid.
    """

    watched: ClassVar[tuple[str, ...]] = ("members",)

    def __init__(
        self,
        seeds: Iterable[str] = (),
        member: str = "",
        tags: Mapping[str, str] | None = None,
        options: SwimOptions | None = None,
    ) -> None:
        super().__init__(options or SwimOptions())
        if isinstance(seeds, str):
            raise TypeError(f"seeds is {seeds!r}: it must be a tuple of addresses")
        self.seeds = tuple(seeds)
        self.member_name = member
        self.tags = tuple(sorted((tags or {}).items()))
        if len(set(self.seeds)) < len(self.seeds):
            raise ValueError(f"seeds is {self.seeds!r}: it must not contain duplicates")
        for address in self.seeds:
            check_text("seed", address, MAX_LENGTH)
        check_text("member", member, MAX_LENGTH, min_length=0)
        check_tags(self.tags)

    def start(self) -> None:
        """Start with a new table, join the group and begin probing."""
        self.member_name = self.member_name or self.name
        self.me: SwimMember | None = None
        self.has_left = False
        self.table = self.new_table()
        self.gossip = DisseminationQueue()
        self.suspicions: dict[str, tuple[Suspicion, Timer]] = {}
        self.spawn(self.join())
        self.spawn(self.probe_loop())
        self.spawn(self.anti_entropy_loop())

    def report_role(self) -> RoleReport:
        """Report how many members this one believes to be in the group."""
        present = sum(not member.gone for member in self.members)
        return RoleReport(f"sees {present} of {len(self.members)}")

    def new_table(self) -> MemberTable:
        """Return the initial table, which is empty."""
        return MemberTable()

    # Public interface

    @property
    def members(self) -> tuple[SwimMember, ...]:
        """All entries of the table, including tombstones, sorted by name."""
        return self.table.members

    @property
    def is_member(self) -> bool:
        """Whether this node has joined the group and has not left it."""
        return self.me is not None and not self.me.gone

    def listen(self, listener: Listener) -> None:
        """Call ``listener(event, member)`` after each future membership change."""
        self.table.listen(partial(call_listener, self, listener))

    def set_tags(self, tags: Mapping[str, str]) -> None:
        """Replace this member's tags, and gossip the change.

        Raises:
            ValueError: There are too many tags, or one is too long.
        """
        wanted = tuple(sorted(tags.items()))
        check_tags(wanted)
        self.tags = wanted
        if self.me is not None and self.is_member:
            self.announce(self.me.incarnation + 1)

    async def leave(self) -> None:
        """Leave gracefully, so that the others do not report a failure.

        Returns once a member has acknowledged a ping, or several attempts have failed.
        """
        self.has_left = True  # This also ends a join that is in progress.
        if self.me is None or self.me.gone:
            return
        self.me = replace(self.me, state=MemberState.LEFT)
        peers = self.sample_members(self.gossip.limit(len(self.table.names)))
        self.apply(MembershipUpdate(self.me, origin=self.member_name))
        for peer in peers:
            if await self.ping_member(peer.name, peer.address, self.options.timeout):
                return

    # Joining and refuting

    async def join(self) -> None:
        """Synchronise with the seeds until one has replied and our name is ours."""
        seeds = [seed for seed in self.seeds if seed != self.name]
        contacted = not seeds
        self.has_left = False
        while not self.has_left:
            for seed in seeds:
                if await self.sync_with(seed):
                    contacted = True
                    if self.claim_name():
                        await self.sync_with(seed)
            # Claim the name even if no seed replied, because some member is first.
            self.claim_name()
            if contacted and self.me is not None:
                return
            await self.sleep(self.options.period)

    def claim_name(self) -> bool:
        """Announce this member if its name is free; return whether we just did so."""
        known = self.table.get(self.member_name)
        if self.me is not None or self.has_left:
            return False
        if known is None or known.gone or known.address == self.name:
            self.announce(known.incarnation + 1 if known else 1)
            return True
        self.note("member name is in use", name=self.member_name, owner=known.address)
        return False

    def announce(self, incarnation: int) -> None:
        """Gossip that this member is alive, with a new incarnation number."""
        incarnation = min(incarnation, MAX_INCARNATION)
        self.me = SwimMember(
            self.member_name, self.name, incarnation=incarnation, tags=self.tags
        )
        self.apply(MembershipUpdate(self.me, origin=self.member_name))

    def refute(self, report: SwimMember) -> None:
        """Handle a report about this member, refuting it if necessary (SWIM, 4.2).

        If two live members have the same name, the one with lower precedence gives way.
        """
        if self.me is None or self.me.gone:
            return
        if not overrides(report, self.me):
            if report.state is not MemberState.ALIVE:
                # The sender has missed our refutation, so gossip it again.
                self.gossip.add(MembershipUpdate(self.me, origin=self.member_name))
        elif report.incarnation == MAX_INCARNATION:
            self.note("cannot refute: incarnation numbers are exhausted")
        elif report.address == self.name or report.gone:
            self.health.adjust(1)
            self.announce(report.incarnation + 1)
            # The suspicion may expire soon, so do not wait for the next period.
            timeout = self.options.timeout
            for peer in self.sample_members(self.options.indirect_probes):
                self.spawn(self.ping_member(peer.name, peer.address, timeout))
        else:  # A live member at another address has our name.
            self.me = None
            self.apply(MembershipUpdate(report))
            self.spawn(self.join())

    # Receiving updates

    def receive_updates(self, updates: Iterable[MembershipUpdate]) -> None:
        """Refute updates about us, apply newer ones, and count confirmations."""
        for update in updates:
            if not self.table.admits(update.member):
                self.note(
                    "rejects an update: table full, or incarnation too high",
                    member=update.member.name,
                )
            elif self.me is not None and update.member.name == self.member_name:
                self.refute(update.member)
            elif not self.apply(self.downgrade_death(update)):
                self.confirm(update)

    def downgrade_death(self, update: MembershipUpdate) -> MembershipUpdate:
        """Treat the reported death of a member that we consider alive as a suspicion.

        The member may never have heard that it was suspected, and this gives it a
        chance to refute. Reports are repeated, so the same applies while a suspicion
        is still recent. The rule is not part of the SWIM paper.
        """
        member = update.member
        known = self.table.get(member.name)
        if member.state is not MemberState.DEAD or known is None or known.gone:
            return update
        time_to_refute = self.options.suspicion_periods * self.options.period
        is_recent = self.monotonic < self.table.since(member.name) + time_to_refute
        if known.state is MemberState.ALIVE or is_recent:
            return replace(
                update, member=replace(member, state=MemberState.SUSPECT), age=0.0
            )
        return update

    def apply(self, update: MembershipUpdate) -> bool:
        """Merge an update and gossip it if it is new; return whether it was."""
        member = update.member
        expired = member.gone and update.age >= self.options.tombstone_ttl
        if expired or not self.table.merge(member, self.monotonic - update.age):
            return False
        self.gossip.add(update)
        if member.name in self.suspicions:
            _, timer = self.suspicions.pop(member.name)
            timer.cancel()
        if member.state is MemberState.SUSPECT:
            self.suspect(member, update.origin)
        return True

    def random_members(self) -> Iterator[SwimMember]:
        """Yield the other members in random order, or none if we are not a member."""
        for name in shuffled(self.table.names, self.rng):
            member = self.table.get(name)
            if (
                self.is_member
                and member is not None
                and not member.gone
                and name != self.member_name
            ):
                yield member

    def on_ping(self, sender: str, ping: Ping) -> None:
        """Acknowledge pings only once this node owns its name."""
        if self.me is not None:
            super().on_ping(sender, ping)

    # Suspicion

    def probe_failed(self, member: SwimMember) -> None:
        """Suspect the member, unless a newer update arrived during the probe."""
        update = MembershipUpdate(
            replace(member, state=MemberState.SUSPECT), origin=self.member_name
        )
        if not self.apply(update):
            self.confirm(update)

    def suspect(self, member: SwimMember, origin: str) -> None:
        """Start a suspicion, whose timeout grows with the size of the group."""
        count = self.table.live_count
        options = self.options
        min_timeout = (
            options.suspicion_periods * max(1.0, log10(count)) * options.period
        )
        # Confirmations must come from members other than us and the suspect.
        can_confirm = options.max_health_score > 0 and count >= CONFIRMATIONS + 2
        expected = CONFIRMATIONS if can_confirm else 0
        suspicion = Suspicion(
            self.monotonic, origin, expected, min_timeout, 6 * min_timeout
        )
        self.start_suspicion_timer(member, suspicion)

    def confirm(self, update: MembershipUpdate) -> None:
        """Shorten a running suspicion if the update confirms it independently."""
        member = update.member
        if member.name in self.suspicions and member == self.table.get(member.name):
            suspicion, timer = self.suspicions[member.name]
            if suspicion.confirm(update.origin):
                timer.cancel()
                self.gossip.add(update)
                self.start_suspicion_timer(member, suspicion)

    def start_suspicion_timer(self, member: SwimMember, suspicion: Suspicion) -> None:
        """Declare the member dead when the suspicion expires."""
        remaining = max(0.0, suspicion.deadline - self.monotonic)
        dead = MembershipUpdate(
            replace(member, state=MemberState.DEAD), origin=self.member_name
        )
        self.suspicions[member.name] = (
            suspicion,
            self.after(remaining, self.apply, dead),
        )

    # Gossip and anti-entropy

    def updates_for(self, name: str) -> tuple[MembershipUpdate, ...]:
        """Return queued updates, and any report that the recipient should refute."""
        known = self.table.get(name)
        updates = self.gossip.pick(len(self.table.names))
        if (
            known is None
            or known.state is MemberState.ALIVE
            or known in [update.member for update in updates]
        ):
            return updates
        return MembershipUpdate(known), *updates

    async def anti_entropy_loop(self) -> None:
        """Periodically synchronise with one live member and one missing address."""
        while True:
            await self.sleep(self.options.sync_interval * (0.5 + self.rng.random()))
            self.table.purge_tombstones(self.monotonic - self.options.tombstone_ttl)
            for member in self.sample_members(1):
                await self.sync_with(member.address)
            addresses = self.reconnect_candidates() if self.is_member else []
            if addresses:
                await self.sync_with(self.rng.choice(addresses))

    def reconnect_candidates(self) -> list[str]:
        """Return the addresses that may be on the other side of a partition.

        Seeds are included because a partition may have begun before the two sides met,
        or may have outlasted their tombstones.
        """
        dead = [each.address for each in self.table.in_state(MemberState.DEAD)]
        live = {each.address for each in self.table.in_state()}
        return sorted({*dead, *self.seeds} - live - {self.name})

    async def sync_with(self, address: str) -> bool:
        """Exchange tables with a node, page by page; return whether it completed."""
        after = ""
        for _ in range(MAX_PAGES):
            page, upto = _first_page(members_between(self.table, after, ""), "")
            request = SyncRequest(after, upto, self.with_ages(page))
            try:
                reply: SyncReply = await self.call(
                    address, request, timeout=self.options.timeout
                )
            except (TimedOut, UnknownNode):
                return False
            self.receive_updates(reply.updates)
            if reply.upto <= after:
                return True
            after = reply.upto
        return False

    def on_sync_request(self, sender: str, request: SyncRequest) -> None:
        """Reply with the entries that are newer here, and merge the sender's."""
        theirs = {update.member.name: update.member for update in request.updates}
        in_range = members_between(self.table, request.after, request.upto)
        newer = (each for each in in_range if overrides(each, theirs.get(each.name)))
        page, upto = _first_page(newer, request.upto)
        self.reply(SyncReply(upto, self.with_ages(page)))
        self.receive_updates(request.updates)

    def with_ages(self, members: Iterable[SwimMember]) -> tuple[MembershipUpdate, ...]:
        """Attach ages to entries, so that anti-entropy cannot renew a tombstone."""
        now = self.monotonic
        return tuple(
            MembershipUpdate(each, now - self.table.since(each.name))
            for each in members
        )
