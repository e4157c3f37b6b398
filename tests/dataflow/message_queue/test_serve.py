"""The Kafka adapter, driven by kcat, confluent-kafka, aiokafka and raw sockets."""

from __future__ import annotations

import asyncio
import gzip
import os
import signal
import sys
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import timedelta
from itertools import count
from random import Random
from typing import Any

import pytest
from kio.index import load_request_schema, load_response_schema
from kio.schema.errors import ErrorCode
from kio.serial import entity_reader

from lessons.dataflow.message_queue import Producer
from lessons.dataflow.message_queue.records import (
    BODY,
    HEADER,
    batch_of,
    crc32c,
    encode_batch,
    marker,
)
from lessons.dataflow.message_queue.serve.wire import (
    LENGTH,
    PREFIX,
    VERSIONS,
    Api,
    encode,
)
from lessons.net import connect
from tests.serving import (
    DEADLINE,
    PASSWORD,
    Served,
    exposed,
    server_processes,
    serving,
    wait_until,
)

kafka = pytest.importorskip("confluent_kafka")
kafka_admin = pytest.importorskip("confluent_kafka.admin")
SECOND = timedelta(seconds=1)
RECORD = (0, None, b"tea", ())


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("message_queue", tmp_path_factory.mktemp("kafka")) as served:
        yield served


@pytest.fixture
def admin(served: Served) -> Iterator[Any]:
    admin = kafka_admin.AdminClient(config(served))
    yield admin
    for topic in admin.list_topics(timeout=DEADLINE).topics:
        admin.delete_topics([topic])[topic].exception()


def config(served: Served, **options: object) -> dict[str, object]:
    options["bootstrap_servers"] = f"127.0.0.1:{served.port}"
    return {name.replace("_", "."): value for name, value in options.items()}


def create(admin: Any, topic: str, partitions: int = 1, **options: Any) -> None:
    admin.create_topics([kafka_admin.NewTopic(topic, partitions, **options)])[
        topic
    ].result()


def consumer(served: Served, group: str, **options: object) -> Any:
    defaults = {
        "auto_offset_reset": "earliest",
        "check_crcs": True,
        "enable_auto_commit": False,
        "heartbeat_interval_ms": 200,
    }
    return closing(kafka.Consumer(config(served, group_id=group, **defaults | options)))


def read(reader: Any, number: int) -> list[Any]:
    found: list[Any] = []

    def enough() -> bool:
        found.extend(each for each in reader.consume(500, 0.1) if not each.error())
        return len(found) >= number

    wait_until(enough, "records")
    return found


def test_the_commands_on_the_page(served: Served, admin: Any) -> None:
    output = served.run_page("kcat")
    before, after = [line for line in output.splitlines() if "isrs:" in line]
    assert "leader 3," in before
    assert "3" not in after.replace("replicas: 3,1,2", "")
    assert output.count("tea\n") == output.count("jam\n") == 1
    wait_until(lambda: len(admin.list_topics().brokers) == 3, "the restart")


@pytest.mark.parametrize("assignor", ["range", "cooperative-sticky"])
def test_a_group_shares_partitions_and_resumes_at_its_offsets(
    served: Served, admin: Any, assignor: str
) -> None:
    topic = group = assignor
    create(admin, topic, 2)
    producer = kafka.Producer(config(served, enable_idempotence=True))

    def write(value: bytes) -> None:
        for partition in (0, 1):
            producer.produce(topic, value, partition=partition)
        assert producer.flush(DEADLINE) == 0

    options = {"partition_assignment_strategy": assignor}
    with consumer(served, group, **options) as alice:
        write(b"tea")
        alice.subscribe([topic])
        assert [each.value() for each in read(alice, 2)] == [b"tea"] * 2
        alice.commit(asynchronous=False)
        with consumer(served, group, **options) as bob:
            bob.subscribe([topic])

            def shared() -> bool:
                assert bob.poll(0.5) is alice.poll(0.05) is None
                assert not {*alice.assignment()} & {*bob.assignment()}
                return len(alice.assignment()) == len(bob.assignment()) == 1

            wait_until(shared, "the rebalance")
            write(b"jam")
            for member in (alice, bob):
                assert [each.value() for each in read(member, 1)] == [b"jam"]
            alice.commit(asynchronous=False)
        # Bob has left without committing, so only his record is delivered again.
        assert [each.value() for each in read(alice, 1)] == [b"jam"]
        with consumer(served, group) as stranger, pytest.raises(kafka.KafkaException):
            stranger.commit(
                offsets=[kafka.TopicPartition(topic, 0, 0)], asynchronous=False
            )


def test_offsets_without_membership(served: Served, admin: Any) -> None:
    create(admin, "times")
    producer = kafka.Producer(config(served, enable_idempotence=True))
    future = 1 << 42  # Retention must not delete the records.
    for time in (10, 20, 30):
        producer.produce(
            "times", None, b"k", timestamp=future + time, headers={"a": b"b"}
        )
    producer.flush()

    def at(offset: int) -> list[Any]:
        return [kafka.TopicPartition("times", 0, offset)]

    with consumer(served, "alone") as reader:
        assert reader.get_watermark_offsets(*at(0)) == (0, 3)
        assert reader.offsets_for_times(at(future + 15))[0].offset == 1
        assert reader.offsets_for_times(at(future + 31))[0].offset == kafka.OFFSET_END
        assert reader.committed(at(0))[0].offset == kafka.OFFSET_INVALID
        reader.commit(offsets=at(0), asynchronous=False)
        assert reader.committed(at(0))[0].offset == 0
        reader.assign(at(99))  # This is out of range, so it starts at the beginning.
        first, _, _ = read(reader, 3)
        assert (first.key(), first.value()) == (b"k", None)
        assert first.headers() == [("a", b"b")]


def test_aiokafka_with_every_compression(served: Served, admin: Any) -> None:
    aiokafka = pytest.importorskip("aiokafka")
    address = {"bootstrap_servers": f"127.0.0.1:{served.port}"}

    async def main() -> None:
        for codec in (None, "gzip", "snappy", "lz4", "zstd"):
            value = str(codec).encode() * 20_000
            async with aiokafka.AIOKafkaProducer(
                **address, compression_type=codec, enable_idempotence=True
            ) as producer:
                await producer.send_and_wait("aio", value)
            async with aiokafka.AIOKafkaConsumer(
                "aio", **address, group_id="aio", auto_offset_reset="earliest"
            ) as reader:
                assert (await reader.getone()).value == value
                await reader.commit()

    asyncio.run(asyncio.wait_for(main(), DEADLINE))


def test_transactions_can_be_read_but_not_written(served: Served, admin: Any) -> None:
    served.require("kcat")
    create(admin, "atomic")
    with pytest.raises(kafka.KafkaException, match="does not support transactions"):
        kafka.Producer(config(served, transactional_id="t")).init_transactions(DEADLINE)
    with connect(served.directory) as cluster:
        producer = cluster.attach(Producer, ("b1", "b2", "b3"), "native")
        for value, end in ((b"kept", producer.commit), (b"aborted", producer.abort)):
            cluster.run(producer.begin())
            cluster.run(producer.send("atomic", value))
            cluster.run(end())
    assert served.shell(f"kcat -b 127.0.0.1:{served.port} -t atomic -Ceq") == "kept\n"


def test_large_batches_are_replicated(served: Served, admin: Any) -> None:
    served.require("kcat")
    kcat = f"kcat -b 127.0.0.1:{served.port} -t large"
    served.shell(f"seq 20000 | {kcat} -P -X enable.idempotence=true")
    served.shell(f"{kcat} -Ceq | cmp - <(seq 20000)")


def test_invalid_topics_are_not_created(admin: Any) -> None:
    create(admin, "taken", config={"cleanup.policy": "compact", "retention.ms": "-1"})
    for name, options, error in (
        ("taken", {}, "TOPIC_ALREADY_EXISTS"),
        ("../up", {}, "TOPIC_EXCEPTION"),
        ("_state", {}, "TOPIC_EXCEPTION"),
        ("new", {"partitions": 61}, "INVALID_PARTITIONS"),
        ("new", {"replication_factor": 4}, "INVALID_REPLICATION_FACTOR"),
        ("new", {"config": {"flush.ms": "1"}}, "flush.ms=1 is not supported"),
        ("new", {"config": {"min.insync.replicas": "4"}}, "INVALID_CONFIG"),
    ):
        with pytest.raises(kafka.KafkaException, match=error):
            create(admin, name, **options)
    assert "new" not in admin.list_topics().topics


def test_the_password_is_required(served: Served, admin: Any) -> None:
    served.require("kcat")
    with exposed(served) as public:
        assert "tea\n" in public.shell("\n".join(public.usage))
        wrong = f"LESSONS_PASSWORD={PASSWORD}x; {public.usage[-1]} -m 2"
        assert "menu" not in public.shell(wrong, check=False)
        assert public.exchange(frame(Api.METADATA, topics=[])) == b""


def frame(api: Api, body: bytes | None = None, **fields: object) -> bytes:
    version, _ = VERSIONS[api]
    if body is None:
        body = encode(load_request_schema(api, version), fields)
    request = PREFIX.pack(api, version, 7) + b"\0\0" + body
    return LENGTH.pack(len(request)) + request


def answer(served: Served, request: bytes) -> bytes:
    """Return the response's body, which is empty if the adapter disconnects."""
    with served.socket() as connection, connection.makefile("rb") as stream:
        connection.sendall(request)
        connection.shutdown(1)
        return stream.read()[8:]


def produce_frame(topic: str, batch: bytes, partition: int = 0) -> bytes:
    data = {"name": topic, "partition_data": [{"index": partition, "records": batch}]}
    return frame(Api.PRODUCE, acks=1, timeout=SECOND, topic_data=[data])


def produce(served: Served, topic: str, batch: bytes, partition: int = 0) -> Any:
    """Return the batch's offset, or the name of its error."""
    body = answer(served, produce_frame(topic, batch, partition))
    response, _ = entity_reader(load_response_schema(Api.PRODUCE, 3))(body, 0)
    (result,) = response.responses[0].partition_responses
    return result.error_code.name if result.error_code else result.base_offset


def raw_batch(attributes: int, records: bytes, number: int = 1) -> bytes:
    body = BODY.pack(attributes, 0, 0, 0, -1, -1, -1, number) + records
    return HEADER.pack(0, len(body) + 9, 0, 2, crc32c(body)) + body


def test_a_second_batch_cannot_overtake_a_failed_first(
    served: Served, admin: Any
) -> None:
    first, second = (
        encode_batch(batch_of((RECORD,), producer=5, producer_epoch=0, sequence=number))
        for number in (0, 1)
    )
    assert produce(served, "late", first) == "unknown_topic_or_partition"
    create(admin, "late")
    assert produce(served, "late", second) == "out_of_order_sequence_number"
    wait_until(lambda: produce(served, "late", first) == 0, "the leader")
    assert [produce(served, "late", each) for each in (second, first)] == [1, 0]


def test_bad_batches_get_errors_and_change_nothing(served: Served, admin: Any) -> None:
    create(admin, "bad")
    good = encode_batch(batch_of((RECORD,)))
    huge = encode_batch(batch_of(((0, None, bytes(2 << 20), ()),)))
    for batch, error in (
        (b"", "corrupt_message"),
        (good.replace(b"tea", b"jam"), "corrupt_message"),
        (good + good, "invalid_record"),
        (huge, "message_too_large"),
        (
            raw_batch(1, gzip.compress(huge[HEADER.size + BODY.size :])),
            "invalid_record",
        ),
        (encode_batch(marker(True, 1, 1, 0)), "invalid_record"),
        (raw_batch(0, b"", 0), "invalid_record"),
        (raw_batch(0, b"", 2**31 - 1), "message_too_large"),
        (raw_batch(7, b""), "unsupported_compression_type"),
        *((raw_batch(codec, b"\xff" * 30), "invalid_record") for codec in range(5)),
    ):
        assert produce(served, "bad", batch) == error
    assert produce(served, "bad", good, partition=-1) == "unknown_topic_or_partition"
    assert produce(served, "_state", good, partition=1) == "invalid_topic_exception"
    wait_until(lambda: produce(served, "bad", good) == 0, "the first offset")


def test_an_unreadable_request_ends_only_its_connection(served: Served) -> None:
    for request in (
        b"GET / HTTP/1.1\r\n\r\n",
        b"\xff" * 12,
        b"\0\0",  # It stalls.
        LENGTH.pack(8) + PREFIX.pack(999, 0, 7),
        LENGTH.pack(8) + PREFIX.pack(Api.FETCH, 99, 7),
        frame(Api.FETCH, bytes(17) + LENGTH.pack(-1)),
        frame(Api.METADATA, LENGTH.pack(1001) + b"\0\1?" * 1001),
    ):
        assert served.exchange(request) == b""
    too_new = answer(served, LENGTH.pack(8) + PREFIX.pack(Api.API_VERSIONS, 99, 7))
    assert int.from_bytes(too_new[:2]) == ErrorCode.unsupported_version


@pytest.mark.skipif(sys.platform != "linux", reason="needs a limit on address space")
def test_a_claimed_length_allocates_no_memory(served: Served) -> None:
    flexible = PREFIX.pack(Api.API_VERSIONS, 3, 7) + b"\0\0"
    for request in (
        frame(Api.METADATA, LENGTH.pack(2**31 - 1))[4:],
        flexible + b"\xff\xff\xff\xff\x0f",
        flexible + b"\0\xff\xff\xff\xff\x0f",
    ):
        program = (
            "from lessons.dataflow.message_queue.serve.wire import decode_request;"
            f"decode_request(bytes({list(request)}))"
        )
        output = served.shell(f"ulimit -v 2000000; python -c '{program}'", check=False)
        assert "ProtocolError: invalid" in output


def test_damaged_requests_cause_no_internal_error(served: Served, admin: Any) -> None:
    create(admin, "f")
    numbers = "partition partition_index fetch_offset partition_max_bytes"
    numbers += " timestamp committed_offset"
    partition = dict.fromkeys(numbers.split(), 0) | {"committed_metadata": ""}
    fields = {
        "topics": [{"name": "f", "topic": "f", "partitions": [partition]}],
        "protocols": [{"name": "range", "metadata": bytes(10)}],
        "protocol_type": "consumer",
        "group_id": "g",
        "member_id": "",
        "session_timeout": SECOND,
        "max_wait": timedelta(),
        "min_bytes": 0,
        "replica_id": -1,
    }
    apis = (
        Api.FETCH,
        Api.LIST_OFFSETS,
        Api.JOIN_GROUP,
        Api.OFFSET_COMMIT,
        Api.OFFSET_FETCH,
    )
    requests = [frame(api, **fields) for api in apis]
    requests.append(produce_frame("f", encode_batch(batch_of((RECORD,)))))
    assert all(answer(served, request) for request in requests)
    requests += [frame(api, bytes(40)) for api in Api]
    random = Random(1)
    for request in requests:
        for position in range(4, len(request)):
            damaged = bytearray(request)
            damaged[position] = random.choice([1, 0x7F, 0xFF])
            answer(served, damaged)
    assert "Traceback" not in served.output


@pytest.mark.long
def test_nothing_is_lost_or_duplicated_when_each_server_is_killed(
    served: Served, admin: Any
) -> None:
    create(admin, "safe", 3, replication_factor=3)
    producer = kafka.Producer(config(served, enable_idempotence=True))
    numbers = count()
    acknowledged: list[bytes] = []
    consumed: dict[tuple[int, int], int] = {}

    def delivered(error: object, record: Any) -> None:
        assert error is None
        acknowledged.append(record.value())

    def write_until_replicas_are(expected: set[int]) -> None:
        def reached() -> bool:
            for partition in range(3):
                value = str(next(numbers))
                producer.produce("safe", value, partition=partition, callback=delivered)
            producer.poll(0.1)
            states = admin.list_topics("safe").topics["safe"].partitions.values()
            return all({each.leader, *each.isrs} == expected for each in states)

        wait_until(reached, f"the in-sync replicas {expected}")
        assert producer.flush(DEADLINE) == 0

    def caught_up() -> bool:
        for record in reader.consume(1000, 0.1):
            if not record.error():
                consumed[record.partition(), record.offset()] = int(record.value())
        if len(consumed) >= len(acknowledged):
            with suppress(kafka.KafkaException):  # It may have to rejoin first.
                return bool(reader.commit(asynchronous=False))
        return False

    with consumer(served, "safe") as reader:
        reader.subscribe(["safe"])
        for server in ("b1", "b2", "b3", "store1", "store2", "store3"):
            write_until_replicas_are({1, 2, 3})
            served.shell(f"lessons kill {server}")
            write_until_replicas_are({n for n in (1, 2, 3) if server != f"b{n}"})
            wait_until(caught_up, "the consumer")
            served.shell("lessons restart")
    in_log_order = [value for _, value in sorted(consumed.items())]
    assert in_log_order == sorted(range(next(numbers)), key=lambda value: value % 3)


@pytest.mark.long
def test_no_batch_follows_one_with_an_unknown_outcome(
    served: Served, admin: Any
) -> None:
    create(admin, "doubt", replication_factor=3)
    batch = encode_batch(batch_of((RECORD,)))
    wait_until(lambda: isinstance(produce(served, "doubt", batch), int), "the leader")
    leader = admin.list_topics("doubt").topics["doubt"].partitions[0].leader
    os.kill(server_processes(served)[leader - 4], signal.SIGKILL)  # Brokers come last.
    body = answer(served, 2 * produce_frame("doubt", batch))
    served.shell("lessons restart")
    response, size = entity_reader(load_response_schema(Api.PRODUCE, 3))(body, 0)
    (result,) = response.responses[0].partition_responses
    assert result.error_code.name == "request_timed_out"
    assert size == len(body), "the second request was answered too"


@pytest.mark.long
def test_the_last_broker_refuses_unsafe_writes(served: Served, admin: Any) -> None:
    served.require("kcat")
    wait_until(lambda: len(admin.list_topics().brokers) == 3, "all brokers")
    kcat = f"kcat -b 127.0.0.1:{served.port} -t last"
    served.shell(f"echo tea | {kcat} -P; lessons kill b1; lessons kill b2")
    wait_until(lambda: "isrs: 3\n" in served.shell(f"{kcat} -L"), "the ISR to shrink")
    refused = served.shell(f"echo jam | {kcat} -P -X retries=2", check=False)
    assert "Not enough in-sync replicas" in refused
    assert "jam" not in served.shell(f"{kcat} -Ceq")
    served.shell("lessons restart")
