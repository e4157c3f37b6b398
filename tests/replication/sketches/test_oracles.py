"""Compares registers and estimates with recordings from other implementations."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from hashlib import sha256
from typing import Any

import pytest

from lessons.replication.sketches import HyperLogLog, murmur64a
from lessons.replication.sketches.hll_estimators import flajolet
from lessons.replication.sketches.hll_registers import bytewise_max
from tests.oracles import documents, needs


def cases(pattern: str) -> Iterator[Any]:
    """Every case in the files of a kind: a file has one, or a list of them."""
    for document in documents("sketches", pattern):
        yield from document if isinstance(document, list) else [document]


def server_counter(prefix: str = "", begin: int = 0, end: int = 0) -> HyperLogLog:
    """A counter as the server has it, of the items prefix:begin ..."""
    counter = HyperLogLog(14, murmur64a)
    for number in range(begin, end):
        counter.add(f"{prefix}:{number}")
    return counter


def test_registers_are_those_of_the_server() -> None:
    for case in cases("redis_registers*.json"):
        counter = server_counter()
        for element in case["elements"]:
            counter.add(element)
        filled = enumerate(counter.registers)
        assert [[number, value] for number, value in filled if value] == case[
            "registers"
        ]


@pytest.mark.extended
def test_the_count_grows_as_on_the_server() -> None:
    for case in cases("redis_growth*.json"):
        counter = server_counter()
        begin = 0
        for end, counted in case["steps"]:
            counter.merge(server_counter(case["prefix"], begin, end))
            assert (end, counter.value) == (end, counted)
            begin = end
        assert sha256(counter.registers).hexdigest() == case["registers_sha256"]


@pytest.mark.extended
def test_unions_count_as_on_the_server() -> None:
    for case in cases("redis_unions*.json"):
        parts = [server_counter(*part) for part in case["sets"]]
        assert [part.value for part in parts] == case["counts"]
        union = server_counter()
        for part in parts:
            union.merge(part)
        assert union.value == case["union"]


def read(registers: str) -> bytes:
    """Registers that are written as a digit of base 32 each."""
    return bytes(int(digit, 32) for digit in registers)


def estimate(registers: bytes | bytearray) -> float:
    """Flajolet's estimate for registers up to 31."""
    found = Counter(registers)
    return flajolet([found[value] for value in range(32)])


@needs("sketches")
def test_hashes_lead_to_the_shared_registers_and_estimates() -> None:
    for case in cases("hashes*.json"):
        counter = HyperLogLog(11)
        for number, expected in zip(case["hashes"], case["cardinalities"], strict=True):
            if (
                number % (1 << 64) >> 11
            ):  # there, a hash with nothing but zeros changes nothing
                counter.add_hash(
                    number % (1 << 64) | 1 << 11 + 30
                )  # and 31 is the largest value
            assert estimate(counter.registers) == pytest.approx(expected, rel=1e-12)
        assert counter.registers == read(case["registers"])


@needs("sketches")
def test_unions_of_shared_registers_are_equal_and_so_are_their_estimates() -> None:
    for case in cases("unions*.json"):
        one = read(case["a"])
        other = read(case["b"])
        assert bytewise_max(one, other) == read(case["union"])
        found = [estimate(one), estimate(other), estimate(bytewise_max(one, other))]
        assert found == pytest.approx(case["cardinalities"], rel=1e-12)
