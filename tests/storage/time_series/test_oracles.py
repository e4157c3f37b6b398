"""Conformance tests: chunks written by Prometheus, and queries from its tests."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lessons.node import Client, MemoryDisk
from lessons.sim import Simulation
from lessons.storage.time_series import (
    BadQuery,
    SeriesClient,
    SeriesOptions,
    SeriesServer,
    SeriesStore,
    decode,
    encode,
)
from lessons.storage.time_series.codec.packing import pack, unpack
from lessons.storage.time_series.model.samples import to_bits, to_float
from tests import oracles

pytestmark = oracles.needs("time_series")


def test_chunks_are_those_of_prometheus_byte_for_byte() -> None:
    for case in (
        case
        for cases in oracles.documents("time_series", "*chunks*.json")
        for case in cases
    ):
        values = [
            to_float(int(case["nan"], 16)) if each == "NaN" else float(each)
            for each in case["values"]
        ]
        bits = dict(zip(case["times"], map(to_bits, values), strict=True))
        theirs = bytes.fromhex(case["chunk"])
        ours = encode(zip(case["times"], values, strict=True))
        assert theirs in (ours, ours + b"\0"), case["series"]
        assert (
            {time: to_bits(value) for time, value in decode(theirs)}
            == bits
            == unpack(pack(bits))
        )


def worlds() -> Iterator[tuple[list[Any], list[Any]]]:
    """Yield the samples and cases of each data set that has cases."""
    for document in oracles.documents("time_series", "*queries*.json"):
        for number, world in enumerate(document["worlds"]):
            if cases := [case for case in document["cases"] if case["world"] == number]:
                # If a series is defined twice, the last definition wins, as in
                # Prometheus.
                last = {frozenset(each["labels"].items()): each for each in world}
                samples = [
                    (each["labels"], time, None if value == "stale" else float(value))
                    for each in last.values()
                    for time, value in each["samples"]
                ]
                yield samples, cases


def ask(store: Any, case: Any) -> Any:
    if "at_ms" in case:
        return store.query(case["query"], case["at_ms"])
    return store.query_range(
        case["query"], case["from_ms"], case["to_ms"], case["step_ms"] / 1000
    )


def near(value: Any) -> Any:
    if isinstance(value, list):
        return [near(each) for each in value]
    return (
        None
        if value is None
        else pytest.approx(float(value), rel=1e-6, abs=0, nan_ok=True)
    )


def is_right(case: Any, answer: Any) -> bool:
    if case.get("fails") or isinstance(answer, BadQuery):
        return bool(case.get("fails")) and isinstance(answer, BadQuery)
    expected = {
        tuple(sorted(each.get("labels", {}).items())): near(
            each.get("values", each.get("value", each.get("scalar")))
        )
        for each in case["expect"]
    }
    found = answer if isinstance(answer, dict) else {(): answer}
    return found == expected and (
        not case.get("ordered") or list(found) == list(expected)
    )


def stages(samples: list[Any]) -> Iterator[SeriesStore]:
    disk = MemoryDisk()
    store = SeriesStore(disk)
    store.write_many(samples)
    store.sync()
    yield store
    yield (store := SeriesStore(disk))
    store.advance(3 * 3600)
    store.advance(48 * 3600)
    yield SeriesStore(disk)


@pytest.mark.extended
def test_queries_in_memory_after_a_restart_and_after_compaction() -> None:
    wrong = {}
    for samples, cases in worlds():
        for store in stages(samples):
            for case in cases:
                try:
                    answer = ask(store, case)
                except BadQuery as error:
                    answer = error
                if not is_right(case, answer):
                    wrong[case["id"]] = case["query"], answer, case.get("expect")
    assert not wrong


def over_three_servers(samples: list[Any], cases: list[Any]) -> list[Any]:
    servers = ("n1", "n2", "n3")
    answers = []

    class Asker(Client):
        async def session(self) -> None:
            client = SeriesClient(self, servers, replication_factor=2)
            await client.write_many(samples)
            for case in cases:
                try:
                    answers.append(await ask(client, case))
                except BadQuery as error:
                    answers.append(error)

    sim = Simulation(1)
    sim.add(
        servers,
        SeriesServer,
        servers=servers,
        replication_factor=2,
        options=SeriesOptions(ahead=1e10),
        period=1e4,
    )
    sim.add("alice", Asker)
    sim.run(1000)
    return answers


@pytest.mark.long
@pytest.mark.extended
def test_queries_over_three_servers() -> None:
    for samples, cases in worlds():
        answers = zip(cases, over_three_servers(samples, cases), strict=True)
        assert [
            case["id"] for case, answer in answers if not is_right(case, answer)
        ] == []
