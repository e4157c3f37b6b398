"""Serve a read or a write.

Follow the rules *Every server*, *Forward* and *Fence*. Answer with `self.reply`, giving
either the key's record or `Redirect(entry)` with your newest map entry.

- `request` has the client's map entry `shard`, a `key`, and a `value`, which is `None`
  in a read. An entry has a `name` and a `primary`, which may be `self.name`.
- `self.learn(entry)` adopts a newer entry, and `self.entry(name)` returns ours.
- `self.records(name)` maps keys to `Record(key, value, version)`, and
  `self.store(name, (record,))` saves one. A missing key reads as `Record(key)`, and
  each write adds 1 to the version.
- `await self.confirm(entry, request, record)` forwards a record if the shard is moving.
  It returns `False` if the target has fenced us.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.sharding import (
    Record,
    Redirect,
    Replicate,
    Request,
    Shard,
)

FUNCTION = ListingFunction("partitioning/sharding", "Server.on_request")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Learn from the client's entry, but then use your own, which may be newer. Store "
    "a write before you wait, so that the next write gets a higher version.",
    "Confirm reads as well as writes. If you are fenced, redirect a read, but do not "
    "answer a write, because the client would repeat it.",
]


async def on_request(self, sender: str, request: Request) -> None: ...


stub = on_request
solution = FUNCTION.original()
BUGS = {
    "does not learn from the client": FUNCTION.changed(
        "self.learn(request.shard)", "pass"
    ),
    "trusts the client's entry": FUNCTION.changed(
        "self.entry(request.shard.name)", "request.shard"
    ),
    "redirects a fenced write": FUNCTION.changed("elif request.value is None", "else"),
    "keeps the version": FUNCTION.changed(" + 1", ""),
    "does not redirect a fenced read": FUNCTION.changed(
        "elif request.value is None", "elif False"
    ),
    "does not confirm reads": FUNCTION.changed(
        "if await", "if request.value is None or await"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    server = FUNCTION.class_with(attempt)
    key = f"key {rng.randrange(1000)}"
    ours = Shard("A", 0, 256, "n1")
    moved = Shard("A", 0, 256, "n2", epoch=3)

    def the_primary_serves_reads_and_writes() -> None:
        run = Scripted(server, initial={"A": ours})
        values = (None, "x", "", None)
        expect_equal(
            [run.send(Request(ours, key, value)) for value in values],
            [Record(key), Record(key, "x", 1), Record(key, "", 2), Record(key, "", 2)],
            given=f"the replies to requests for “{key}” with the values `{values}`",
        )

    def the_newer_map_entry_decides_who_serves() -> None:
        back = Shard("A", 0, 256, "n1", epoch=5)
        for entry, reply in ((ours, Redirect(moved)), (back, Record(key))):
            run = Scripted(server, initial={"A": moved})
            request = Request(entry, key, None)
            given = f"n1 has the entry `{moved}`, and receives `{request}`"
            expect_equal(run.send(request), reply, given=given)

    def a_fenced_source_redirects_only_reads() -> None:
        moving = Shard("A", 0, 256, "n1", epoch=2, joining="n2")
        for value, replies in ((None, [Redirect(moved)]), ("x", [])):
            run = Scripted(server, ["alice", "n2"], initial={"A": moving})
            run.send(Request(moving, key, value))
            run.answer("n2", Replicate, Redirect(moved))
            kind = "write" if value else "read"
            given = f"the replies to a {kind}, if the migration's target has taken over"
            expect_equal(run.received("alice"), replies, given=given)

    yield the_primary_serves_reads_and_writes
    yield the_newer_map_entry_decides_who_serves
    yield a_fenced_source_redirects_only_reads
