"""The programming model for protocols: nodes, messages, timers, tasks and disks.

A protocol is a set of message classes and ``Node`` subclasses. This counter makes each
update durable before it replies:

>>> from lessons.node import Client, Node, message
>>> @message
... class Add:
...     amount: int
>>> @message
... class Total:
...     value: int
>>> class Counter(Node):
...     watched = ("total",)
...
...     def start(self):
...         self.total = self.disk.get("total", 0)
...
...     def on_add(self, sender, add):
...         self.disk.put("total", self.total + add.amount)
...         self.disk.sync()
...         self.total += add.amount
...         self.reply(Total(self.total))
>>> class User(Client):
...     async def session(self):
...         print(await self.request("counter", Add(3), timeout=1.0))

A node performs no I/O of its own, so the same class runs in the simulator
(``lessons.sim``) and as a real process (``lessons.net``):

>>> from lessons.sim import Simulation
>>> sim = Simulation(seed=1)
>>> sim.add("counter", Counter)
>>> sim.add("alice", User)
>>> trace = sim.run()
Total(value=3)
"""

from lessons.node.client import Client, Invocation, recorded
from lessons.node.dedup import Deduplicator, DedupSnapshot, RequestId, RequestIds
from lessons.node.disk import MemoryDisk
from lessons.node.errors import (
    BadDelay,
    Cancelled,
    Corrupt,
    DiskFailed,
    DiskFull,
    HandlerMissing,
    InvalidWatchedField,
    LessonsError,
    MessageMutated,
    MessageTooLarge,
    NodeNotAttached,
    ProtocolUsageError,
    SyncFailed,
    TimedOut,
    UnknownMessage,
    UnknownNode,
)
from lessons.node.host import Disk, Host, Timer
from lessons.node.immutable_list import ImmutableList
from lessons.node.message import message
from lessons.node.node import Node, call_listener
from lessons.node.ownership import Ownership, Superseded
from lessons.node.paging import (
    Chunk,
    ChunkAssembler,
    Page,
    batches,
    first_page,
    read_pages,
    split_chunks,
)
from lessons.node.plain_data import deep_copy, encode, render, strict_equal
from lessons.node.retention import RetentionClock
from lessons.node.retry import RetryPolicy, backoff
from lessons.node.role_report import RoleReport
from lessons.node.rpc import (
    ErrorReply,
    OutcomeUnknown,
    Rejected,
    Request,
    RpcClient,
    RpcError,
    Unavailable,
    rpc_handler,
)
from lessons.node.size import MAX_MESSAGE_SIZE, encoded_size
from lessons.node.sync import Condition, Lock, Semaphore
from lessons.node.tasks import Future, Task
from lessons.node.validation import (
    check_bytes,
    check_int,
    check_number,
    check_seconds,
    check_text,
    check_tuple,
    plain_number,
    require,
)

__all__ = [
    "MAX_MESSAGE_SIZE",
    "BadDelay",
    "Cancelled",
    "Chunk",
    "ChunkAssembler",
    "Client",
    "Condition",
    "Corrupt",
    "DedupSnapshot",
    "Deduplicator",
    "Disk",
    "DiskFailed",
    "DiskFull",
    "ErrorReply",
    "Future",
    "HandlerMissing",
    "Host",
    "ImmutableList",
    "InvalidWatchedField",
    "Invocation",
    "LessonsError",
    "Lock",
    "MemoryDisk",
    "MessageMutated",
    "MessageTooLarge",
    "Node",
    "NodeNotAttached",
    "OutcomeUnknown",
    "Ownership",
    "Page",
    "ProtocolUsageError",
    "Rejected",
    "Request",
    "RequestId",
    "RequestIds",
    "RetentionClock",
    "RetryPolicy",
    "RoleReport",
    "RpcClient",
    "RpcError",
    "Semaphore",
    "Superseded",
    "SyncFailed",
    "Task",
    "TimedOut",
    "Timer",
    "Unavailable",
    "UnknownMessage",
    "UnknownNode",
    "backoff",
    "batches",
    "call_listener",
    "check_bytes",
    "check_int",
    "check_number",
    "check_seconds",
    "check_text",
    "check_tuple",
    "deep_copy",
    "encode",
    "encoded_size",
    "first_page",
    "message",
    "plain_number",
    "read_pages",
    "recorded",
    "render",
    "require",
    "rpc_handler",
    "split_chunks",
    "strict_equal",
]
