"""Keyed state in the storage engine, chunked checkpoints, and the file connector."""

import json
from dataclasses import replace
from functools import partial
from random import Random

import pytest

from lessons.dataflow.stream_processing import (
    FileConnector,
    MapOperator,
    StateStore,
    StreamOperator,
    StreamSpec,
    StreamStep,
    StreamTask,
)
from lessons.dataflow.stream_processing.study.checks.scenarios import LocalPlatform
from lessons.dataflow.stream_processing.study.examples import chain
from lessons.node import MAX_MESSAGE_SIZE, MemoryDisk
from lessons.storage.storage_engine import Engine

FIELDS = {"n": {"type": "integer"}, "at": {"type": "integer"}}
STREAMS = (StreamSpec("input", FIELDS, ("n",), "at"), StreamSpec("out", FIELDS, ("n",)))


def test_spilled_store_behaves_like_one_in_memory():
    rng = Random(1)
    engine = Engine(MemoryDisk())
    spilled = StateStore(ttl=40)
    reference = StateStore(ttl=40)
    for time in range(400):
        key = rng.choice("abcde\ud800")
        name = rng.choice((1, "1"))
        action = rng.choice(("put", "delete", "modify"))
        for store in (spilled, reference):
            if action == "put":
                store.put(key, name, [time], time)
            elif action == "delete":
                store.delete(key, name)
            else:
                store.get(key, name, []).append(time)
            store.expire(time)
        spilled.spill(engine, keep=2)
        assert len(spilled.entries) <= 2
        assert sorted(map(repr, spilled.rows())) == sorted(map(repr, reference.rows()))


class Remember(StreamOperator):
    """Stores 100 kB for each key, and emits a key when it occurs again."""

    def __init__(self):
        super().__init__()
        self.seen = self.declare("seen")

    def process(self, time, key, value, origin=""):
        if self.seen.get(key, "") == key.ljust(100_000):
            self.emit(time, key, value)
        self.seen.put(key, "", key.ljust(100_000), time)


@pytest.mark.extended
def test_state_larger_than_a_message_survives_a_savepoint_and_restart(monkeypatch):
    monkeypatch.setattr(StreamTask, "cached_keys", 5)
    platform = LocalPlatform({"remember": Remember}, STREAMS)
    catalogue = platform.alice.catalogue
    topology = chain("input", "remember", "out", tasks=1)
    records = [{"n": n, "at": 0} for n in range(50)]
    platform.submit(topology)
    platform.publish("input", records)
    platform.wait(1.5)
    assert platform.do(catalogue.jobs())[0].checkpoint.size > MAX_MESSAGE_SIZE
    worker = platform.sim.node("w2")
    assert any(file.startswith("state-") for file in worker.disk.files())
    platform.do(catalogue.savepoint("job", "large"))
    platform.do(catalogue.delete("job"))
    platform.wait(0.5)
    assert not worker.disk.files()
    platform.submit(topology, savepoint="large")
    platform.sim.faults.restart("w2")
    platform.publish("input", records)
    assert platform.finish()["out"] == records


def test_oversized_result_goes_to_the_failed_output():
    operator = MapOperator(lambda size: "x" * size)
    operator.feed([(0, "", 3_000_000), (1, "", 1)])
    emitted = operator.drain()
    assert emitted["main"] == [(1, "", "x")]
    assert len(emitted["failed"]) == 1


def file_job(directory, connector="files"):
    connectors = {"files": partial(FileConnector, directory)}
    platform = LocalPlatform({}, STREAMS, connectors=connectors)
    topology = chain("input", "out", sink="upsert", checkpoint_interval=0.2)
    steps = tuple(replace(step, connector=connector) for step in topology.steps)
    platform.submit(replace(topology, steps=steps))
    return platform


def test_file_job_follows_its_input_and_resumes_at_the_checkpoint(tmp_path):
    source = tmp_path / "input" / "0.jsonl"
    source.parent.mkdir()
    source.write_text('{"n": 1, "at": 1}\nnot JSON\n{"n": 2, ')
    platform = file_job(tmp_path)
    platform.wait(1.0)
    platform.sim.faults.restart("w1")
    with source.open("a") as file:
        file.write('"at": 2}\nEND\n')
    platform.finish()
    lines = [
        line
        for path in (tmp_path / "out").iterdir()
        for line in path.read_text().splitlines()
    ]
    assert sorted(json.loads(line)["n"] for line in lines) == [1, 2]


def test_job_reports_a_truncated_file(tmp_path):
    source = tmp_path / "input" / "0.jsonl"
    source.parent.mkdir()
    source.write_text('{"n": 1, "at": 1}\n')
    platform = file_job(tmp_path)
    platform.wait(1.0)
    source.write_text("")
    platform.wait(1.0)
    assert "shorter" in platform.do(platform.alice.catalogue.jobs())[0].reason


def test_invalid_connectors_are_reported(tmp_path):
    with pytest.raises(ValueError, match="source or upsert sink"):
        StreamStep("out", "sink", 1, "out", "files")
    platform = file_job(tmp_path, "unknown")
    platform.wait(0.5)
    assert "connector is" in platform.do(platform.alice.catalogue.jobs())[0].reason
