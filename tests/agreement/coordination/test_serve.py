"""The ZooKeeper adapter, driven by kazoo and raw sockets."""

from __future__ import annotations

import socket
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import closing, contextmanager
from queue import Queue
from struct import pack, unpack_from
from threading import Event, Thread
from typing import Any

import pytest
from kazoo import exceptions as errors
from kazoo.client import KazooClient
from kazoo.protocol.serialization import Connect, Create, GetData, SetData, Transaction
from kazoo.security import OPEN_ACL_UNSAFE, READ_ACL_UNSAFE

from lessons.agreement.coordination.serve.wire import INT, Code, Op, prefixed
from tests.effort import one_in
from tests.serving import DEADLINE, Served, exposed, serving, wait_until


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("coordination", tmp_path_factory.mktemp("zookeeper")) as served:
        yield served


@contextmanager
def client(served: Served) -> Iterator[Any]:
    zk = KazooClient(f"127.0.0.1:{served.port}", timeout=40)
    zk.start(DEADLINE)
    try:
        yield zk
    finally:
        zk.stop()
        zk.close()


@pytest.fixture
def zk(served: Served) -> Iterator[Any]:
    with client(served) as zk:
        yield zk


def in_background(work: Callable[[], object]) -> Future[object]:
    result: Future[object] = Future()
    Thread(target=lambda: result.set_result(work()), daemon=True).start()
    return result


class Raw:
    """A connection that sends no pings, and that never reconnects by itself."""

    def __init__(self, served: Served, previous: Raw | None = None, ms: int = 40_000):
        self.socket = served.socket()
        session, secret = (previous.id, previous.secret) if previous else (0, b"")
        hello = Connect(0, 0, ms, session, secret, False).serialize()
        self.socket.sendall(prefixed(hello))
        reply, _ = Connect.deserialize(self.receive(), 0)
        self.id = reply.session_id
        self.secret = reply.passwd

    def receive(self) -> bytes:
        size = int.from_bytes(self.socket.recv(4, socket.MSG_WAITALL))
        data = b""
        while len(data) < size and (more := self.socket.recv(size - len(data))):
            data += more
        return data

    def send(self, op: int, body: bytes, xid: int = 1) -> None:
        self.socket.sendall(prefixed(pack(">ii", xid, op) + body))

    def call(self, op: int, body: bytes) -> int:
        self.send(op, body)
        _, self.zxid, code = unpack_from(">iqi", self.receive())
        return code

    def close(self) -> None:
        self.socket.close()


def test_the_commands_on_the_page(served: Served) -> None:
    lines = served.run_page().splitlines()
    assert lines[0].endswith("was killed")
    assert lines[1:3] == ["['alice'] False", "True ['bob']"]


def test_znodes_and_their_errors(zk: Any) -> None:
    zk.create("/tree/é", b"\0\xff", makepath=True, ephemeral=True)
    data, stat = zk.get("/tree/é")
    assert (data, stat.ephemeralOwner) == (b"\0\xff", zk.client_id[0])
    path, stat = zk.create("/tree/n", b"x", sequence=True, include_data=True)
    assert (path, stat.dataLength) == ("/tree/n0000000001", 1)
    assert zk.set(path, b"y", version=0).version == 1
    assert zk.sync("/tree") == "/tree"
    assert zk.get_acls(path)[0] == OPEN_ACL_UNSAFE
    assert zk.server_version() == (3, 5, 0)
    for call, error in (
        (zk.get_async("/none"), errors.NoNodeError),
        (zk.create_async(path), errors.NodeExistsError),
        (zk.delete_async(path, 0), errors.BadVersionError),
        (zk.delete_async("/tree"), errors.NotEmptyError),
        (zk.create_async("/tree/é/x"), errors.NoChildrenForEphemeralsError),
        (zk.create_async("/tree/x", bytes(70_000)), errors.BadArgumentsError),
        (zk.create_async("/tree/x", acl=READ_ACL_UNSAFE), errors.InvalidACLError),
        (zk.set_acls_async(path, READ_ACL_UNSAFE), errors.UnimplementedError),
    ):
        with pytest.raises(error):
            call.get(timeout=DEADLINE)
    names, stat = zk.get_children("/tree", include_data=True)
    assert (names, stat.numChildren) == (["n0000000001", "é"], 2)


def test_a_transaction_is_atomic(zk: Any) -> None:
    def commit(version: int) -> list[Any]:
        transaction = zk.transaction()
        transaction.create("/multi")
        transaction.check("/multi", version)
        transaction.set_data("/multi", b"new")
        return transaction.commit()

    failed = [
        errors.RolledBackError,
        errors.BadVersionError,
        errors.RuntimeInconsistency,
    ]
    assert list(map(type, commit(5))) == failed
    assert zk.exists("/multi") is None
    assert commit(0) == ["/multi", True, zk.exists("/multi")]


def test_pipelined_requests_keep_their_order(served: Served, zk: Any) -> None:
    zk.create("/order")
    with closing(Raw(served)) as raw:
        for _ in range(20):
            raw.send(Op.GET_DATA, GetData("/order", True).serialize(), xid=1)
            raw.send(Op.SET_DATA, SetData("/order", b"", -1).serialize(), xid=2)
            raw.send(999, b"", xid=3)
        xids = [INT.unpack_from(raw.receive())[0] for _ in range(80)]
    assert xids == [1, -1, 2, 3] * 20  # An event has the ID -1.


def test_a_client_reads_what_another_has_just_written(served: Served, zk: Any) -> None:
    for _ in range(6):
        with client(served) as other:
            assert other.exists(zk.create("/fresh", sequence=True))


@pytest.mark.parametrize("server", one_in(4, ["leader", "n1", "n2", "n3"]))
def test_recipes_work_through_a_failover(served: Served, server: str) -> None:
    with client(served) as alice, client(served) as bob:
        alice.ensure_path(f"/{server}/config")
        alice.chroot = bob.chroot = f"/{server}"
        states: list[str] = []
        alice.add_listener(states.append)
        assert alice.Lock("/lock", "alice").acquire()
        alice.Barrier("/barrier").create()
        alice.Queue("/queue").put(b"tea")
        resign = Event()
        election = alice.Election("/election", "alice")
        resigned = in_background(lambda: election.run(resign.wait))
        wait_until(election.contenders, "Alice's election")
        values, members = Queue(), Queue()
        bob.DataWatch("/config", lambda data, stat: values.put(data))
        bob.ChildrenWatch("/config", members.put)
        locked = in_background(bob.Lock("/lock", "bob").acquire)
        passed = in_background(bob.Barrier("/barrier").wait)
        elected = in_background(lambda: bob.Election("/election", "bob").run(list))
        wait_until(lambda: len(election.contenders()) == 2, "Bob's candidacy")

        writes = [alice.set_async("/queue", b"") for _ in range(100)]
        served.shell(f"lessons kill {server}")
        versions = [write.get(timeout=DEADLINE).version for write in writes]
        assert versions == list(range(1, 101))
        with client(served) as carol:
            carol.LockingQueue("/work").put(b"jam")
            work = carol.LockingQueue("/work")
            assert work.get(DEADLINE) == b"jam" and work.consume()
        assert bob.Queue("/queue").get() == b"tea"
        alice.set("/config", b"new")
        alice.create("/config/alice", ephemeral=True)
        assert [values.get(timeout=DEADLINE) for _ in range(2)] == [b"", b"new"]
        assert [members.get(timeout=DEADLINE) for _ in range(2)] == [[], ["alice"]]
        assert not (locked.done() or passed.done() or elected.done() or states)
        alice.Barrier("/barrier").remove()
        assert passed.result(DEADLINE)
        resign.set()
        resigned.result(DEADLINE)
        elected.result(DEADLINE)
        alice.stop()
        assert locked.result(DEADLINE)
        assert members.get(timeout=DEADLINE) == []
    served.shell("lessons restart")


def test_a_session_outlives_its_connection(served: Served, zk: Any) -> None:
    with closing(Raw(served)) as first:
        assert (
            first.call(Op.CREATE, Create("/mine", b"", OPEN_ACL_UNSAFE, 1).serialize())
            == Code.OK
        )
    zk.set("/mine", b"missed")
    with closing(Raw(served, first)) as second:
        assert second.id == first.id
        paths = [INT.pack(1) + prefixed(path) for path in ("/mine", "/later", "/mine")]
        second.send(Op.SET_WATCHES, pack(">q", first.zxid) + b"".join(paths), xid=-8)
        assert second.receive().endswith(pack(">ii", 3, 3) + prefixed("/mine"))
        assert second.receive().startswith(INT.pack(-8))
        zk.create("/later")
        assert second.receive().endswith(pack(">ii", 1, 3) + prefixed("/later"))
    first.secret = bytes(16)
    with closing(Raw(served, first)) as thief:
        assert thief.id == 0


def test_a_silent_client_loses_its_session(served: Served, zk: Any) -> None:
    with closing(Raw(served, ms=1)) as raw:
        assert (
            raw.call(Op.CREATE, Create("/silent", b"", OPEN_ACL_UNSAFE, 1).serialize())
            == Code.OK
        )
        assert raw.receive() == b""
    wait_until(lambda: not zk.exists("/silent"), "the session to expire")
    with closing(Raw(served, raw)) as late:
        assert late.id == 0


@pytest.mark.long
def test_a_client_learns_that_the_majority_is_lost(served: Served) -> None:
    states: Queue[str] = Queue()
    zk = KazooClient(f"127.0.0.1:{served.port}", timeout=4)
    zk.start(DEADLINE)
    try:
        zk.add_listener(states.put)
        zk.create("/majority", ephemeral=True)
        served.shell("lessons kill n1; lessons kill n2")
        assert [states.get(timeout=DEADLINE) for _ in range(2)] == ["SUSPENDED", "LOST"]
        served.shell("lessons restart")
        assert states.get(timeout=DEADLINE) == "CONNECTED"
        wait_until(lambda: not zk.exists("/majority"), "the old session to expire")
    finally:
        zk.stop()
        zk.close()


def test_the_password_is_required(served: Served) -> None:
    with exposed(served) as public, closing(Raw(public)) as raw:
        assert "job-0000000000" in public.shell(public.usage[0])
        assert raw.call(Op.GET_DATA, GetData("/", False).serialize()) == Code.NO_AUTH
        guess = INT.pack(0) + prefixed("digest") + prefixed("lessons:guess")
        assert raw.call(Op.AUTH, guess) == Code.AUTH_FAILED
        assert raw.receive() == b""


def test_malformed_requests_get_errors(served: Served) -> None:
    for request in (b"GET / HTTP/1.1\r\n\r\n", b"\xff" * 8, prefixed(b"short"), b"\0"):
        assert served.exchange(request) == b""
    multi = Transaction([Create("/no/node", b"x", OPEN_ACL_UNSAFE, 0)]).serialize()
    with closing(Raw(served)) as raw:
        for path in ("", "relative", "/a//b", "/a\0b", "/" + "x" * 600):
            assert raw.call(Op.EXISTS, prefixed(path) + b"\1") == Code.BAD_ARGUMENTS
        for position in range(len(multi)):
            assert raw.call(Op.MULTI, multi[:position]) == Code.MARSHALLING_ERROR
            for byte in (b"\x7f", b"\xff"):
                raw.call(Op.MULTI, multi[:position] + byte + multi[position + 1 :])
        raw.socket.sendall(INT.pack(2**31 - 1))
        assert raw.receive() == b""
    assert "Traceback" not in served.output
