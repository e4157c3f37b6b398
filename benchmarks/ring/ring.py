"""Hash ring: lookups and build time, compared with uhashring and jump hash."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from importlib import import_module
from importlib.metadata import version
from importlib.util import find_spec
from typing import Any

from benchmarks.report import Report, Row, comparison, rounded
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.partitioning.hash_ring import HashRing, balance, crc

NODES, KEYS = 100, 100_000
ONE, MANY, BUILD = "one key", "many keys", "building"
DEFAULT, XXHASH, JUMP = (
    "uhashring",
    "uhashring with xxhash",
    "jump-consistent-hash, integer keys",
)


def names(nodes: int) -> list[str]:
    """Return the names of ``nodes`` nodes."""
    return [f"node{number}" for number in range(nodes)]


def users(keys: int) -> list[str]:
    """Return ``keys`` distinct keys."""
    return [f"user:{number}" for number in range(keys)]


@dataclass(frozen=True)
class Library(Implementation):
    """A third-party implementation that requires ``modules`` to be installed."""

    modules: tuple[str, ...] = ()

    @property
    def missing(self) -> str | None:
        gone = [module for module in self.modules if find_spec(module) is None]
        return f"the package {gone[0]} is not installed" if gone else None

    @property
    def label(self) -> str:
        package = str(self.package)
        prefix = "version" if self.name.startswith(package) else package
        return f"{self.name} ({prefix} {version(package)})"


def each(look_up: Callable[[Any], object], keys: list[Any]) -> Work:
    """Prepare to look up every key in a separate call."""
    found: list[object] = []

    def run() -> None:
        append = found.append
        for key in keys:
            append(look_up(key))

    return Work(run, lambda: len(found))


def all_at_once(look_up: Callable[[Any], list[str]], keys: list[str]) -> Work:
    """Prepare to look up all keys in one call."""
    found: list[str] = []
    return Work(lambda: found.extend(look_up(keys)), lambda: len(found))


def built(make: Callable[[list[str]], object], nodes: int) -> Work:
    """Prepare to build a ring, counting each token as a unit of work."""
    rings: list[object] = []
    return Work(
        lambda: rings.append(make(names(nodes))), lambda: 160 * nodes * len(rings)
    )


def uhashring(nodes: list[str]) -> Any:
    """Build a uhashring with its default hash function, MD5."""
    return import_module("uhashring").HashRing(nodes)


def with_xxhash(nodes: list[str]) -> Any:
    """Build a uhashring with the faster xxhash."""
    digest = import_module("xxhash").xxh64_intdigest
    return import_module("uhashring").HashRing(
        nodes, hash_fn=lambda key: digest(key.encode())
    )


def jump(keys: int, nodes: int) -> Work:
    """Prepare lookups with jump hash in C, on integer keys that need no hashing."""
    look_up = import_module("jump").hash
    return each(lambda key: look_up(key, nodes), list(range(keys)))


def singles(keys: int, nodes: int) -> list[Implementation]:
    """Return the implementations of single lookups, with ours first."""
    return [
        Implementation(
            "HashRing", lambda: each(HashRing(names(nodes)).owner, users(keys))
        ),
        Implementation(
            "HashRing with CRC-32",
            lambda: each(HashRing(names(nodes), hash=crc).owner, users(keys)),
        ),
        Library(
            DEFAULT,
            lambda: each(uhashring(names(nodes)).get_node, users(keys)),
            "uhashring",
            modules=("uhashring",),
        ),
        Library(
            XXHASH,
            lambda: each(with_xxhash(names(nodes)).get_node, users(keys)),
            "uhashring",
            modules=("uhashring", "xxhash"),
        ),
        Library(
            JUMP, lambda: jump(keys, nodes), "jump-consistent-hash", modules=("jump",)
        ),
    ]


def batches(keys: int, nodes: int) -> list[Implementation]:
    """Return the implementations of batch lookups. uhashring is called once per key."""
    quick, plain = HashRing(names(nodes), hash=crc), HashRing(names(nodes))
    return [
        Implementation(
            "HashRing.owners with CRC-32",
            lambda: all_at_once(quick.owners, users(keys)),
        ),
        Implementation(
            "HashRing.owners", lambda: all_at_once(plain.owners, users(keys))
        ),
        *singles(keys, nodes)[2:4],
    ]


def builders(nodes: int) -> list[Implementation]:
    """Return the implementations that build a ring with 160 tokens per node."""
    return [
        Implementation("HashRing", lambda: built(HashRing, nodes)),
        Library(
            DEFAULT,
            lambda: built(uhashring, nodes),
            "uhashring",
            modules=("uhashring",),
        ),
        Library(
            XXHASH,
            lambda: built(with_xxhash, nodes),
            "uhashring",
            modules=("uhashring", "xxhash"),
        ),
    ]


def measure(
    repetitions: int, long: bool, keys: int = KEYS, nodes: int = NODES
) -> Report:
    by_workload = {
        ONE: singles(keys, nodes),
        MANY: batches(keys, nodes),
        BUILD: builders(nodes),
    }
    rows: list[Row] = []
    ratios: dict[str, float] = {}
    for work, candidates in by_workload.items():
        per = "points" if work == BUILD else "keys"
        found, compared = comparison(time_all(present(candidates), repetitions), per)
        rows += [
            {"workload": work, **{_column(name): cell for name, cell in row.items()}}
            for row in found
        ]
        ratios |= {
            f"{other}, {work}": ratio
            for other, ratio in compared.items()
            if "HashRing" not in other
        }
    max_load = rounded(balance(HashRing(names(nodes)), users(keys)).max_load)
    return Report(
        name="ring",
        title="hash ring implementations",
        workload=(
            f"{nodes} nodes with 160 tokens each, and {keys:,} keys such as user:17."
        ),
        unit="keys looked up, or tokens built, per second of processor time",
        rows=rows,
        ratios=ratios,
        skipped={
            name: why
            for candidates in by_workload.values()
            for name, why in absent(candidates).items()
        },
        conclusion=conclusion(ratios, max_load),
        repetitions=repetitions,
    )


def _column(name: str) -> str:
    """Remove the unit from a column name, so that all workloads share the column."""
    return name.replace("keys per second", "per second").replace(
        "points per second", "per second"
    )


def conclusion(ratios: dict[str, float], max_load: float) -> str:
    """Summarise the speed-ups."""
    summary = (
        "; ".join(f"{ratio:g} times {name}" for name, ratio in ratios.items())
        or "unknown, because no other implementation is installed"
    )
    return (
        f"Our speed-up: {summary}. The most loaded node has {max_load:g} times the "
        "mean load. Jump hash has no ring and takes integer keys, so it shows the "
        "cost of a lookup without hashing or searching. uhashring can add nodes to an "
        "existing ring, whereas we build a new ring."
    )
