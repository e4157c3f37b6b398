"""The Redis adapter, driven by redis-cli, redis-py and raw sockets."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from lessons.agreement.replicated_kv import KVClient
from lessons.agreement.replicated_kv.serve.adapter import RedisConnection
from lessons.net import connect
from lessons.node import Rejected
from lessons.ports import LOOPBACK
from lessons.serve import Endpoint
from tests.serving import (
    DEADLINE,
    MAX_OUTAGE,
    PASSWORD,
    Served,
    read_to_end,
    serving,
    wait_until,
)

redis = pytest.importorskip("redis")
LOGIN = f"AUTH {PASSWORD}\r\n".encode()


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    home = tmp_path_factory.mktemp("redis")
    with serving("replicated_kv", home, password=PASSWORD) as served:
        served.environment["REDISCLI_AUTH"] = PASSWORD
        yield served


def open_client(served: Served, **options: Any) -> Any:
    options = {"password": PASSWORD, "socket_timeout": DEADLINE} | options
    return redis.Redis("127.0.0.1", served.port, **options)


@pytest.fixture
def client(served: Served) -> Iterator[Any]:
    with open_client(served) as client:
        yield client


def test_the_commands_on_the_page(served: Served) -> None:
    lines = served.run_page("redis-cli").splitlines()
    assert lines[:4] == ["OK", "1", "OK", ""]
    assert lines[4].endswith("was killed")
    assert lines[5:8] == ["2", "blue", "alice"]
    assert 0 < int(lines[8]) <= 600


@pytest.mark.parametrize("protocol", [2, 3])
def test_strings(served: Served, protocol: int) -> None:
    key = b"\xff\x00 binary %d" % protocol
    with open_client(served, protocol=protocol) as client:
        assert client.get(key) is None
        assert client.set(key, "no", xx=True) is None
        assert client.set(key, b"\r\n\xfe", nx=True)
        assert client.set(key, "no", nx=True) is None
        assert client.append(key, "!") == 4
        assert client.mget(key, "absent") == [b"\r\n\xfe!", None]
        assert client.set(key, "", xx=True) and client.get(key) == b""
        assert client.exists(key, key, "absent") == 2
        assert list(client.scan_iter(b"\xff*")) == [key]
        assert client.delete(key, key, "absent") == 1
        assert client.exists(key) == 0


def test_the_time_to_live_counts_down(client: Any) -> None:
    client.set("countdown", "", ex=600)
    wait_until(lambda: 0 < client.ttl("countdown") < 600, "a second to pass")


def test_info_says_that_the_server_is_ready(served: Served, client: Any) -> None:
    assert client.info()["tcp_port"] == served.port
    assert client.info("persistence") == {"loading": 0}


def test_a_whole_pipeline_can_be_sent_before_reading(served: Served) -> None:
    text = b"$50000\r\n%b\r\n" % bytes(50_000)
    with served.socket() as connection:
        connection.sendall(LOGIN + (b"*2\r\n$4\r\nECHO\r\n" + text) * 400)
        connection.shutdown(socket.SHUT_WR)
        assert read_to_end(connection).count(text) == 400


def test_concurrent_increments_are_atomic(served: Served, client: Any) -> None:
    with ThreadPoolExecutor(5) as pool:
        totals = list(pool.map(client.incr, ["hits"] * 30))
    assert sorted(totals) == list(range(1, 31))
    assert client.decr("hits", 40) == -10
    for value, error in [("1.5", "not an integer"), (2**63 - 1, "overflow")]:
        client.set("hits", value)
        with pytest.raises(redis.ResponseError, match=error):
            client.incr("hits")


def test_expiry_survives_updates_but_not_a_new_value(client: Any) -> None:
    client.set("replaced", "old", ex=1)
    client.set("replaced", "new")
    client.set("brief", "gone", px=1)
    wait_until(lambda: client.get("brief") is None, "the key to expire")

    def is_updated_in_time() -> bool:
        client.set("expiring", "1", ex=1)
        return bool(
            client.incr("expiring") == 2 and client.append("expiring", "0") == 2
        )

    wait_until(is_updated_in_time, "the updates")
    wait_until(lambda: client.get("expiring") is None, "the key to expire")
    assert client.get("replaced") == b"new"


def test_the_lease_of_a_replaced_key_is_revoked(served: Served, client: Any) -> None:
    with connect(served.directory, KVClient) as cluster:
        client.set("session", "1", ex=3600)
        (record,) = cluster.run(cluster.node.find("session", "session0")).records
        client.set("session", "2", ex=3600)
        with pytest.raises(Rejected, match="no lease"):
            cluster.run(cluster.node.lease_status(record.lease))


def test_scan_returns_every_matching_key_once(served: Served, client: Any) -> None:
    keys = [b"scan:%02d" % number for number in range(20)] + [b"scan:" + b"*" * 507]
    pipeline = client.pipeline(transaction=False)
    for key in keys:
        pipeline.set(key, "")
    assert all(pipeline.execute())
    assert list(client.scan_iter("scan:*", count=1)) == sorted(keys)
    assert list(client.scan_iter("scan:[^0]?", count=1000)) == keys[10:20]
    assert list(client.scan_iter(r"scan:\**")) == keys[20:]
    served.require("redis-cli")
    listing = served.shell(f"redis-cli -p {served.port} --scan --pattern 'scan:*'")
    assert listing.encode().split() == sorted(keys)


@pytest.mark.parametrize(
    ("command", "error"),
    [
        (["LPUSH", "k", "v"], "unknown command 'lpush'"),
        (["MSET", "k", "v", "odd"], "wrong number"),
        (["MSET", "k", "v", "", "v"], "1 to 512"),
        (["GET"], "wrong number"),
        (["SET", "k", "v", "NX", "XX"], "syntax error"),
        (["SET", "k", "v", "KEEPTTL"], "SET supports"),
        (["SET", "k", "v", "EX", "0"], "invalid expire time"),
        (["SET", "k", "v" * 70_000], "at most 65,536"),
        (["GET", ""], "1 to 512"),
        (["MGET", *["k"] * 65], "at most 64"),
        (["SCAN", "17"], "invalid cursor"),
    ],
)
def test_unsupported_commands_change_nothing(
    client: Any, command: list[str], error: str
) -> None:
    with pytest.raises(redis.ResponseError, match=error):
        client.execute_command(*command)
    assert client.get("k") is None


def test_no_command_of_a_multi_block_is_executed(client: Any) -> None:
    with pytest.raises(redis.ResponseError, match="MULTI is not supported"):
        client.pipeline().set("in multi", "1").execute()
    assert client.get("in multi") is None


def test_the_printed_command_logs_in(served: Served) -> None:
    served.require("redis-cli")
    (command,) = served.usage
    assert command in served.output
    assert served.shell(f"unset REDISCLI_AUTH; {command} PING") == "PONG\n"


def test_the_password_is_required(served: Served) -> None:
    replies = served.exchange(b"GET k\r\nAUTH guess\r\nHELLO 3\r\nGET k\r\nQUIT\r\n")
    codes = [line.split()[0] for line in replies.splitlines()]
    assert codes == [b"-NOAUTH", b"-WRONGPASS", b"-NOAUTH", b"-NOAUTH", b"+OK"]
    assert PASSWORD not in served.output


@pytest.mark.parametrize(
    "data",
    [
        b"*-5\r\n",
        b"*99999999\r\n",
        b"*1\r\n:1\r\n",
        b"*1\r\n$2000000000\r\n",
        b"*1\r\n$1\r\nabc\r\n",
        b"x" * 200_000,
        b"POST / HTTP/1.1\r\n\r\nSET k v\r\n",
    ],
    ids=lambda data: repr(data[:16]),
)
def test_a_malformed_request_gets_an_error(served: Served, data: bytes) -> None:
    _, reply = served.exchange(LOGIN + data).splitlines()
    assert reply.startswith(b"-ERR Protocol error")


def test_a_stalled_request_blocks_nobody(served: Served, client: Any) -> None:
    with served.socket() as stalled, served.socket() as silent:
        stalled.sendall(LOGIN + b"*2\r\n$3\r\nGET\r\n$5\r\nab")
        assert client.set("meanwhile", "served")
        assert b"did not arrive in time" in read_to_end(stalled)
        assert read_to_end(silent) == b""
    assert client.get("meanwhile") == b"served"


def test_other_clients_get_a_turn_between_empty_lines() -> None:
    async def flood() -> None:
        reader = asyncio.StreamReader()
        reader.feed_data(b"\n" * 100)
        reader.feed_eof()
        connection = RedisConnection(Endpoint(LOOPBACK, 1), None, None)
        task = asyncio.create_task(connection.serve(reader, None))
        await asyncio.sleep(0)
        assert not task.done()
        task.cancel()

    asyncio.run(flood())


def test_a_long_pattern_gets_smaller_pages(client: Any) -> None:
    for number in range(60):
        client.set(f"long/{number}", "")
    cursor, _ = client.scan(match="?" * 500, count=1000)
    assert cursor != 0
    assert len(client.keys("long/" + "*" * 500)) == 60


def test_killing_the_leader_loses_no_write(served: Served, client: Any) -> None:
    def write(number: int) -> None:
        client.append("log", f"{number} ")

    acknowledged, outage = served.crash_under_load(write)
    logged = [int(word) for word in client.get("log").split()]
    assert not [
        f"{n} occurs {logged.count(n)} times"
        for n in acknowledged
        if logged.count(n) != 1
    ]
    assert outage < MAX_OUTAGE
