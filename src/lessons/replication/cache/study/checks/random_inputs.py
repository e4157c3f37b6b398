"""Random operations and access patterns for one local cache."""

from __future__ import annotations

from random import Random

from lessons.check import input_sweep, invariant, log_uniform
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


@invariant("The entries of a cache never take more bytes than its capacity.")
def WithinCapacity(rng: Random) -> CheckResult:
    """Put, get and delete records, some of whose characters take two bytes."""
    cache = LRUCache(capacity := rng.randint(4, 16))
    steps = []
    for now in range(round(log_uniform(rng, 4, 40))):
        key, other = rng.choices("abcdé", k=2)
        value = rng.choice("1£") * rng.choice((0, 1, 1, 2, 3, capacity - 1, capacity))
        cache.put(key, Record(value, now), now + rng.choice((1.5, 9.5)))
        steps.append(f"put {key} = “{value}”")
        texts = (name + entry.record.value for name, entry in cache.entries.items())
        if (used := len("".join(texts).encode())) > capacity:
            return f"a cache of {capacity} bytes holds {used} after: {'; '.join(steps)}"
        if rng.random() < 0.2:
            cache.delete(other)
            steps.append(f"delete {other}")
        else:
            cache.get(other, now)
            steps.append(f"get {other}")
    return None


@invariant("A cache returns only a key's latest record, and only until it expires.")
def OnlyLiveRecords(rng: Random) -> CheckResult:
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
        cache.put("old", Record("10000", 1), expires=0)
        cache.get("old", now=1)  # An expired record must give its room back.
        cache.put(key, Record("10000", 1), expires=10)
    missing = [key for key in keys if cache.get(key, now=1) is None]
    return f"{missing[0]}, one of three small records, is missing" if missing else None


MINIMAL_INPUTS = input_sweep(WithinCapacity, OnlyLiveRecords, KeepsWhatFits)
INPUT_SWEEP = input_sweep(
    capacity_and_expiry_are_respected,
    hit_ratio_is_near_lru,
    lfu_follows_a_change_of_popularity,
)
