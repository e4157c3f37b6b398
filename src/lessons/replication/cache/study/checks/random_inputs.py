"""Random operations and access patterns for one local cache."""

from __future__ import annotations

from random import Random

from lessons.check import input_sweep, invariant
from lessons.check.check_result import CheckResult
from lessons.minimal.cache import LRUCache, Record
from lessons.replication.cache import POLICIES, Cache
from lessons.replication.cache.study.traces import hits, zipf


def capacity_and_expiry_are_respected(rng: Random) -> CheckResult:
    """Store entries of any size and lifetime, and remove the expired ones."""
    cache = Cache(10_000, rng.choice(sorted(POLICIES)))
    for now in range(60):
        size = rng.choice((10, 500, 1000, 6000))
        cache.put(rng.choice("abcdefgh"), b"", size, now, ttl=rng.randint(1, 20))
        if cache.bytes > cache.size:
            return f"the cache holds {cache.bytes} of {cache.size} bytes"
        live = {key for key in cache.entries if cache.peek(key, now + 1)}
        cache.sweep(now + 1)
        if set(cache.entries) != live:
            return f"{sorted(live)} are live, but {sorted(cache.entries)} remain"
    return None


def hit_ratio_is_near_lru(rng: Random) -> CheckResult:
    """While popularity shifts, the default policy gets 75% of LRU's hits."""
    entries = rng.randint(20, 100)
    trace = zipf(14 * entries, 2000, rng.randint(500, 1000), rng.getrandbits(32))
    ratio = hits(trace, entries, "w-tinylfu") / hits(trace, entries, "lru")
    return None if ratio >= 0.75 else f"{entries} entries get {ratio:.0%} of LRU's hits"


def lfu_follows_a_change_of_popularity(rng: Random) -> CheckResult:
    """LFU also gets 75% of LRU's hits, if popularity shifts only once."""
    entries = rng.randint(20, 50)
    trace = zipf(10 * entries, 4000, 2000, rng.getrandbits(32))
    ratio = hits(trace, entries, "lfu") / hits(trace, entries, "lru")
    return None if ratio >= 0.75 else f"{entries} entries get {ratio:.0%} of LRU's hits"


@invariant("The minimal cache respects its capacity, and returns only live records.")
def BoundedAndFresh(rng: Random) -> CheckResult:
    """Put a record and get one every second. Any eviction policy passes."""
    cache = LRUCache(8)
    latest = {}
    steps = []
    for now in range(8):
        key, wanted = rng.choices("abc", k=2)
        record = Record(str(now) * rng.choice((1, 2, 3, 6, 8)), now)
        expires = now + rng.choice((1.5, 9.5))
        cache.put(key, record, expires)
        latest[key] = (record, expires)
        steps.append(f"put {key} = {record.value} at {now} s until {expires} s")
        used = sum(len(k + entry.record.value) for k, entry in cache.entries.items())
        if used > 8:
            return f"a cache of 8 bytes holds {used} after: {'; '.join(steps)}"
        steps.append(f"get {wanted}")
        expected, deadline = latest.get(wanted, (None, 0))
        found = cache.get(wanted, now)
        if found and (found != expected or now > deadline):
            return f"a cache of 8 bytes returns {found.value} after: {'; '.join(steps)}"
    return None


def KeepsWhatFits(rng: Random) -> CheckResult:
    """A cache with plenty of room keeps every record until it expires."""
    cache = LRUCache(200)
    keys = rng.choices("abc", k=50)
    for key in keys:
        cache.put(key, Record("10000", 1), expires=10)
    missing = [key for key in keys if cache.get(key, now=1) is None]
    return f"{missing[0]}, one of three small records, is missing" if missing else None


MINIMAL_INPUTS = input_sweep(BoundedAndFresh, KeepsWhatFits)
INPUT_SWEEP = input_sweep(
    capacity_and_expiry_are_respected,
    hit_ratio_is_near_lru,
    lfu_follows_a_change_of_popularity,
)
