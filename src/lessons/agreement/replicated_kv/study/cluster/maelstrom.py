"""The store as a Maelstrom service, for lin-kv and two transactional workloads.

Each process runs a server, and a client that translates Maelstrom's requests.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable
from typing import Any, TypeVar

from lessons.agreement.replicated_kv.client import KVClient
from lessons.agreement.replicated_kv.commands import Append, Compare, Get, Put, Txn
from lessons.agreement.replicated_kv.responses import RangeResponse, TxnResponse
from lessons.agreement.replicated_kv.server import KVServer
from lessons.agreement.replicated_kv.validation import BadCommand
from lessons.net.maelstrom import (
    Code,
    Fields,
    MaelstromError,
    MaelstromHandlers,
    MaelstromRequest,
    Service,
    ServiceFailure,
    field,
)
from lessons.node import Node, OutcomeUnknown, Rejected

T = TypeVar("T")
TOTAL_TIMEOUT = 2.0  # Seconds after which a request is reported as timed out.


class Front(MaelstromHandlers, KVClient):
    """Translates Maelstrom requests. Keys and values may be any JSON value."""

    async def on_maelstrom_request(self, client: str, ask: MaelstromRequest) -> None:
        """Handle a request, and report invalid arguments as malformed."""
        try:
            await super().on_maelstrom_request(client, ask)
        except BadCommand as error:
            self.reply(MaelstromError(Code.MALFORMED_REQUEST, str(error)))

    async def translate_errors(self, work: Awaitable[T]) -> T:
        """Await a call to the store, and convert its errors to ServiceFailure."""
        try:
            return await work
        except Rejected as error:
            raise ServiceFailure(Code.MALFORMED_REQUEST, str(error)) from None
        except OutcomeUnknown as error:
            raise ServiceFailure(Code.TIMEOUT, str(error)) from None

    # Workload lin-kv

    async def answer_read(self, fields: Fields) -> dict[str, Any]:
        """Read a key."""
        value = await self.translate_errors(self.get(text_of(field(fields, "key"))))
        if value is None:
            raise ServiceFailure(
                Code.KEY_DOES_NOT_EXIST,
                f"key is {fields['key']!r}: nobody has written it",
            )
        return {"value": json.loads(value)}

    async def answer_write(self, fields: Fields) -> dict[str, Any]:
        """Write a key."""
        await self.translate_errors(
            self.put(text_of(field(fields, "key")), text_of(field(fields, "value")))
        )
        return {}

    async def answer_cas(self, fields: Fields) -> dict[str, Any]:
        """Compare-and-set. On failure, the same transaction reads the actual value."""
        key, old, new = (text_of(field(fields, name)) for name in ("key", "from", "to"))
        swap = Txn((Compare(key, "value", "=", old),), (Put(key, new),), (Get(key),))
        response = await self.translate_errors(self.transact(swap))
        if not response.succeeded:
            found = response.responses[0]
            code = (
                Code.PRECONDITION_FAILED if found.records else Code.KEY_DOES_NOT_EXIST
            )
            raise ServiceFailure(
                code, f"from is {fields['from']!r}: the value is {value_in(found)!r}"
            )
        return {}

    # Workload txn-rw-register

    async def answer_txn(self, fields: Fields) -> dict[str, Any]:
        """Run the reads and then the writes in one transaction."""
        steps = steps_of(field(fields, "txn", list), "w")
        reads = dict.fromkeys(text_of(key) for key in keys_read(steps))
        writes = {
            text_of(key): text_of(value) for kind, key, value in steps if kind == "w"
        }
        txn = Txn(
            (), (*map(Get, reads), *(Put(key, value) for key, value in writes.items()))
        )
        response: TxnResponse = await self.translate_errors(self.transact(txn))
        return {
            "txn": filled(
                steps, dict(zip(reads, map(value_in, response.responses), strict=False))
            )
        }


class Lists(Front):
    """Serves txn-list-append. A list is stored as one line per item."""

    async def answer_txn(self, fields: Fields) -> dict[str, Any]:
        """Run the reads and then the appends in one transaction."""
        steps = steps_of(field(fields, "txn", list), "append")
        reads = dict.fromkeys(text_of(key) for kind, key, _ in steps if kind == "r")
        lines: dict[str, str] = {}
        for kind, key, value in steps:
            if kind == "append":
                lines[text_of(key)] = (
                    lines.get(text_of(key), "") + text_of(value) + "\n"
                )
        txn = Txn(
            (), (*map(Get, reads), *(Append(key, text) for key, text in lines.items()))
        )
        response: TxnResponse = await self.translate_errors(self.transact(txn))
        return {
            "txn": extended(
                steps, dict(zip(reads, map(items_in, response.responses), strict=False))
            )
        }


def text_of(value: Any) -> str:
    """Encode a JSON value canonically."""
    return json.dumps(value, sort_keys=True)


def value_in(found: RangeResponse) -> Any:
    """Decode the value of the only record, or return None."""
    return json.loads(found.records[0].value) if found.records else None


def items_in(found: RangeResponse) -> list[Any]:
    """Decode the list in the only record. A missing key is an empty list."""
    return [
        json.loads(line)
        for record in found.records
        for line in str(record.value).splitlines()
    ]


def steps_of(txn: list[Any], change: str) -> list[list[Any]]:
    """Validate that each step is ``[f, key, value]``, with f "r" or ``change``."""
    for step in txn:
        if not (isinstance(step, list) and len(step) == 3 and step[0] in ("r", change)):
            raise ServiceFailure(
                Code.NOT_SUPPORTED,
                f"txn has {step!r}: "
                f"a step is ['r', key, null] or ['{change}', key, value]",
            )
    return txn


def keys_read(txn: list[list[Any]]) -> list[Any]:
    """Return the keys that a transaction reads before writing them."""
    read, written = [], set()
    for kind, key, _ in txn:
        if kind == "w":
            written.add(text_of(key))
        elif text_of(key) not in written:
            read.append(key)
    return read


def filled(txn: list[list[Any]], known: dict[str, Any]) -> list[list[Any]]:
    """Fill in the result of each read, which sees the transaction's earlier writes."""
    done = []
    for kind, key, value in txn:
        if kind == "w":
            known[text_of(key)] = value
        done.append([kind, key, known[text_of(key)]])
    return done


def extended(txn: list[list[Any]], known: dict[str, list[Any]]) -> list[list[Any]]:
    """Fill in each read, including earlier appends. An empty list becomes null."""
    done = []
    for kind, key, value in txn:
        items = known.setdefault(text_of(key), [])
        if kind == "append":
            items.append(value)
        done.append([kind, key, value if kind == "append" else list(items) or None])
    return done


def front(name: str, names: tuple[str, ...]) -> Node:
    """Create a client that contacts the local server first."""
    return Front(nearest_first(name, names), total_timeout=TOTAL_TIMEOUT)


def lists(name: str, names: tuple[str, ...]) -> Node:
    """Create such a client for the list workload."""
    return Lists(nearest_first(name, names), total_timeout=TOTAL_TIMEOUT)


def nearest_first(name: str, names: tuple[str, ...]) -> tuple[str, ...]:
    """Return all servers, starting with the local one."""
    return name, *(each for each in names if each != name)


def server(name: str, names: tuple[str, ...]) -> Node:
    """Create one of the initial voters."""
    return KVServer(voters=names)


STORE = Service(front, (Front, KVServer), behind=server)
LISTS = Service(lists, (Lists, KVServer), behind=server)
SERVICES = {"lin-kv": STORE, "txn-rw-register": STORE, "txn-list-append": LISTS}
