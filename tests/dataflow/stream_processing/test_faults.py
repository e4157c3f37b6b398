"""Regression tests for faults and edge cases in the stream processor."""

import tracemalloc

import pytest

from lessons.dataflow.stream_processing import (
    COUNT,
    END_OF_TIME,
    MapOperator,
    StateStore,
    StreamOperator,
    StreamSpec,
    Tumbling,
    WindowOperator,
)
from lessons.dataflow.stream_processing.study.checks.scenarios import LocalPlatform
from lessons.dataflow.stream_processing.study.examples import chain
from tests.work import count_calls

INTEGER = {"type": "integer"}
STRING = {"type": "string"}
FIELDS = {"n": INTEGER, "at": INTEGER}


def output_numbers(platform):
    return [record["n"] for record in platform.alice.results("out")]


@pytest.mark.long
@pytest.mark.extended
def test_backlog_in_one_partition_loses_no_records():
    total = 10_100  # One window each, which exceeds the limit of 10,000 per key.
    source = StreamSpec(
        "source",
        {"sensor": STRING, "at": INTEGER},
        ("sensor",),
        "at",
        topic={"partitions": 2},
    )
    pane_fields = {
        "key": STRING,
        "start": INTEGER,
        "end": INTEGER,
        "timing": STRING,
        "value": INTEGER,
    }
    sink = StreamSpec("out", pane_fields, ("key",))
    platform = LocalPlatform(
        {"count": lambda: WindowOperator(Tumbling(1000), COUNT)}, [source, sink]
    )
    readings = [{"sensor": "a", "at": 1000 * (n - total)} for n in range(total)]
    platform.publish("source", readings)
    platform.submit(chain("source", "count", "out", tasks=1, checkpoint_interval=5.0))
    platform.wait(3)
    counted = sum(pane["value"] for pane in platform.finish()["out"])
    assert counted == total


def test_slow_worker_clock_loses_no_records():
    streams = [StreamSpec("source", FIELDS, ("n",), "at"), StreamSpec("out", FIELDS)]
    platform = LocalPlatform({"copy": MapOperator}, streams)
    platform.submit(chain("source", "copy", "out", tasks=1))
    clock_steps = {3: -7200, 6: 7200}
    for n in range(9):
        if n in clock_steps:
            for worker in ("w1", "w2"):
                platform.sim.faults.step_clock(worker, clock_steps[n])
        platform.publish("source", [{"n": n, "at": int(1000 * platform.sim.now)}])
        platform.wait(1)
    assert [record["n"] for record in platform.finish()["out"]] == list(range(9))


def test_savepoint_does_not_skip_records_of_a_recreated_stream():
    source = StreamSpec("source", FIELDS, ("n",), "at")
    sink = StreamSpec("out", FIELDS, ("n",))
    platform = LocalPlatform({"copy": MapOperator}, [source, sink])
    catalogue = platform.alice.catalogue
    topology = chain("source", "copy", "out", tasks=1, checkpoint_interval=0.2)
    platform.submit(topology)
    platform.publish("source", [{"n": n, "at": n} for n in range(5)])
    platform.wait(2)
    platform.do(catalogue.savepoint("job", "before"))
    platform.do(catalogue.delete("job"))
    version = platform.do(catalogue.stream("source"))[1]
    platform.do(catalogue.delete_stream("source", version))
    platform.do(catalogue.put_stream(source))
    platform.publish("source", [{"n": n, "at": n} for n in range(100, 108)])
    try:
        platform.submit(topology, "second", savepoint="before")
    except ValueError:
        return  # Rejecting the savepoint is also correct.
    platform.wait(5)
    job = platform.do(catalogue.jobs())[0]
    if not job.reason:  # So is a job that reports why it cannot run.
        assert output_numbers(platform) == list(range(100, 108))


def test_unserializable_result_does_not_block_later_records():
    def square_root(record):
        return record | {"n": record["n"] ** 0.5}  # Complex if n is negative.

    fields = {"n": {"type": "number"}, "at": INTEGER}
    operators = {"root": lambda: MapOperator(square_root), "copy": MapOperator}
    streams = [StreamSpec("source", fields, (), "at"), StreamSpec("out", fields)]
    platform = LocalPlatform(operators, streams)
    platform.submit(chain("source", "root", "copy", "out", tasks=1))
    platform.publish("source", [{"n": n, "at": 0} for n in (4, -1, 9)])
    platform.wait(20)
    assert output_numbers(platform) == [2.0, 3.0]


def test_repeating_timer_stops_at_the_end_of_the_stream():
    class EveryMinute(StreamOperator):
        def process(self, time, key, value, origin=""):
            self.timers.set(key, "report", time + 60_000)

        def on_timer(self, time, key, name):
            self.emit(time, key, "report")
            self.timers.set(key, name, time + 60_000)

    operator = EveryMinute()
    operator.feed([(0, "sensor", 1)])
    budget = 500_000
    assert count_calls(lambda: operator.advance(END_OF_TIME), budget) <= budget


def test_job_resumes_after_retention_deletes_its_offset():
    source = StreamSpec(
        "source", FIELDS, ("n",), "at", topic={"segment_bytes": 1, "retention_ms": 5000}
    )
    sink = StreamSpec("out", FIELDS, ("n",))
    platform = LocalPlatform({"copy": MapOperator}, [source, sink])
    platform.submit(chain("source", "copy", "out", tasks=1))
    platform.publish("source", [{"n": 0, "at": 0}])
    platform.wait(2)
    platform.do(platform.alice.catalogue.stop("job"))
    for n in (1, 2, 3):
        platform.publish("source", [{"n": n, "at": n}])
    platform.wait(31)  # The broker deletes the expired segments.
    platform.do(platform.alice.catalogue.start("job"))
    platform.publish("source", [{"n": 4, "at": 4}])
    platform.wait(20)
    assert 4 in output_numbers(platform)


def test_memory_of_state_with_a_ttl_is_independent_of_the_number_of_updates():
    def bytes_retained(updates):
        tracemalloc.start()
        try:
            store = StateStore(ttl=86_400_000)
            for time in range(updates):
                store.put("key", "last", 1, time)
                store.expire(time)
            return tracemalloc.get_traced_memory()[0]
        finally:
            tracemalloc.stop()

    assert bytes_retained(20_000) <= 3 * bytes_retained(2000) + 100_000
