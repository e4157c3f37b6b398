"""A small scenario for each naive design in which it violates an invariant."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.node import Corrupt, MemoryDisk
from lessons.storage.time_series import SeriesStore, XorChunk
from lessons.storage.time_series.engine.rollups import Rollup
from lessons.storage.time_series.model.labels import key_of
from lessons.storage.time_series.model.samples import partition
from lessons.storage.time_series.study.checks import naive
from lessons.storage.time_series.study.checks.invariants import (
    AcknowledgedSamplesSurvive,
    LosslessEncoding,
    RollupMatchesSamples,
    TimestampInBlockRange,
    UniqueSeriesKeys,
)
from lessons.storage.time_series.study.checks.scenarios import scripted
from lessons.storage.time_series.study.minimal_naive import SHOWN
from lessons.storage.time_series.study.view import HOUR, MINUTE

POWER_CUT = (
    "600 host write 40; 1200 host write 40; 1800 host write 40; 2220 host write 28; "
    "2225 crash db; 2240 restart db; 2245 host read"
)


def series_returns(version: type[SeriesStore]) -> list[str]:
    """Write to a series that was idle during a checkpoint, and then restart."""
    disk = MemoryDisk()
    written = [(0, 1.0), (4 * HOUR, 2.0)]
    store = version(disk)
    for time, value in written:
        store.advance(time / 1000)
        store.write({"__name__": "load"}, time, value)
    store.sync()
    with suppress(Corrupt):
        if [*version(disk).select("load").values()] == [written]:
            return []
    return [AcknowledgedSamplesSurvive.__name__]


COUNTEREXAMPLES = (
    Counterexample(
        "acknowledges before it writes",
        naive.BufferedWrites,
        SeriesStore,
        "AcknowledgedSamplesSurvive",
        SimulationCheck(partial(scripted, story=POWER_CUT, period=3600.0), 2250.0),
        "148 samples have been acknowledged, but only 120 are on disk when the power "
        "fails.",
        "Gorilla deliberately buffers 64 kB: Pelkonen et al. 2015, 4.3",
    ),
    Counterexample(
        "stores 63 leading zeros in 5 bits",
        naive.LeadingZerosOverflow,
        XorChunk,
        "LosslessEncoding",
        PropertyCheck(
            LosslessEncoding,
            lambda version: (version, [(0, 1.0), (1, 1.0000000000000002)]),
        ),
        "Two values differ in the last bit. The 63 leading zeros are read as 31.",
        "chasegan/Kalix#298",
    ),
    Counterexample(
        "reads a length of 64 as 0",
        naive.LengthOverflow,
        XorChunk,
        "LosslessEncoding",
        PropertyCheck(
            LosslessEncoding, lambda version: (version, [(0, -0.39), (1, 0.45)])
        ),
        "Two values differ in their first and last bits. The length 64 is read as 0.",
        "ghilesmeddour/gorilla-time-series-compression#1",
    ),
    Counterexample(
        "drops a series record that is still needed",
        naive.DropsSeriesRecord,
        SeriesStore,
        "AcknowledgedSamplesSurvive",
        series_returns,
        "The checkpoint drops the record of an idle series, and a later sample still "
        "uses its id.",
        "after prometheus/prometheus#16058",
    ),
    Counterexample(
        "rounds negative timestamps towards zero",
        naive.TruncatingDivision,
        partition,
        "TimestampInBlockRange",
        PropertyCheck(TimestampInBlockRange, lambda version: (version, -1, 2 * HOUR)),
        "The last millisecond of 1969 goes into the first block of 1970.",
        "C99, 6.5.5",
    ),
    Counterexample(
        "joins labels without separators",
        naive.ConcatenatedKey,
        key_of,
        "UniqueSeriesKeys",
        PropertyCheck(
            UniqueSeriesKeys, lambda version: (version, (("a", "bc"),), (("ab", "c"),))
        ),
        'Both {a="bc"} and {ab="c"} have the key abc.',
        "VictoriaMetrics/VictoriaMetrics#10937",
    ),
    Counterexample(
        "averages the averages of rollups",
        naive.AverageOfAverages,
        Rollup,
        "RollupMatchesSamples",
        PropertyCheck(
            RollupMatchesSamples,
            lambda version: (
                version,
                [(0, 10), (60_000, 1), (75_000, 1), (90_000, 1)],
                MINUTE,
            ),
        ),
        "10 in one minute and 1, 1, 1 in the next give 5.5 instead of 3.25.",
        "the default of Graphite: The Whisper Database, Rollup Aggregation",
    ),
    *SHOWN,
)
