"""The minimal database, judged by the same invariants as the full one."""

from io import StringIO
from math import nan
from random import Random

import pytest

from lessons.check import sweep
from lessons.minimal import time_series as minimal
from lessons.minimal.time_series import Database
from lessons.node import MemoryDisk
from lessons.storage.time_series.study import minimal_checks
from lessons.storage.time_series.study.checks.invariants import (
    UniqueSeriesKeys,
)
from tests.effort import FURTHER

SEEDS = [range(40), pytest.param(range(40, 1000), marks=FURTHER)]


@pytest.mark.parametrize("edge", [0, 2**13, 2**16, 2**19])
def test_a_delta_of_delta_survives_at_the_edge_of_each_width(edge) -> None:
    for dod in (edge - 1, edge, -edge, -edge - 1):
        assert minimal.decode_dod(StringIO(minimal.encode_dod(dod))) == dod


class Unsynced(Database):
    def write(self, labels, samples) -> None:
        append = type(self.log).append
        self.log.append = lambda record: append(self.log, record, sync=False)
        super().write(labels, samples)


@pytest.mark.parametrize("seeds", SEEDS)
def test_acknowledged_samples_survive_crashes(seeds) -> None:
    assert sweep(minimal_checks.MINIMAL_SWEEP, seeds).holds


def test_samples_are_lost_without_the_sync() -> None:
    check = minimal_checks.AcknowledgedSamplesSurvive
    assert any(any(check(Random(seed), Unsynced)) for seed in range(10))


def test_series_keys_are_unique_and_ignore_the_order_of_labels() -> None:
    def key(labels):
        return minimal.series_key(dict(labels))

    assert UniqueSeriesKeys(key, (("a", "bc"),), (("ab", "c"),)) is None
    assert UniqueSeriesKeys(key, (("a", 'b", "c": "d'),), ("ab", "cd")) is None
    assert key(["ab", "cd"]) == key(["cd", "ab"])


def test_a_selector_needs_all_of_its_labels_and_a_range_includes_both_ends() -> None:
    database = Database(MemoryDisk(), chunk_size=2)
    for host in "ab":
        database.write({"host": host, "zone": "eu"}, [(t, 1.0) for t in range(6)])
    found = database.select({"host": "b", "zone": "eu"}, 1, 2)
    assert found == {1: [(1, 1.0), (2, 1.0)]}
    assert database.select({"host": "b", "zone": "us"}, 0, 9) == {}


def test_a_rejected_write_leaves_nothing_in_the_log() -> None:
    disk = MemoryDisk()
    database = Database(disk)
    database.write({"host": "a"}, [(5, 1.0)])
    for samples in ([(5, 2.0)], [(7, 1.0), (6, 1.0)]):
        with pytest.raises(ValueError, match="must increase"):
            database.write({"host": "a"}, samples)
    assert Database(disk).select({}, 0, 9) == {0: [(5, 1.0)]}


def test_rate_treats_a_decrease_as_a_reset() -> None:
    assert minimal.rate([(0, 3.0), (1000, 2.0), (2000, 3.0)]) == 1.5


@pytest.mark.parametrize("time", [1500.5, 2000.0, nan, 2**64])
def test_a_timestamp_that_cannot_be_encoded_never_reaches_the_log(time) -> None:
    disk = MemoryDisk()
    database = Database(disk)
    database.write({}, [(1000, 1.0)])
    with pytest.raises(ValueError, match="must be integers"):
        database.write({}, [(time, 2.0)])
    assert Database(disk).select({}, 0, 5000) == {0: [(1000, 1.0)]}
