"""Modulo hashing and jump consistent hash."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.partitioning.hash_ring import Jump, Modulo, jump, moves
from lessons.partitioning.hash_ring.hashing import MASK_64, mix
from lessons.partitioning.hash_ring.study.checks.invariants import monotone
from tests.partitioning.hash_ring.kinds import KEYS, MANY, loads
from tests.processes import COMMAND_TIMEOUT

# The first five cases also appear in the tests of go-jump, jump-consistent-hash and
# ClickHouse. All of them match the C code below.
KNOWN = [
    (1, 1, 0),
    (42, 57, 43),
    (0xDEAD10CC, 1, 0),
    (0xDEAD10CC, 666, 361),
    (256, 1024, 520),
    (0, 11, 0),
    (MASK_64, 1_000_000, 589_430),
    (10863919174838991, 11, 6),
    (2016238256797177309, 11, 3),
]

# Lamping and Veach 2014, figure 1, reading keys and bucket counts from stdin.
C_PROGRAM = """
#include <inttypes.h>
#include <stdio.h>
static int32_t jump(uint64_t key, int32_t buckets) {
  int64_t b = -1, j = 0;
  while (j < buckets) {
    b = j;
    key = key * 2862933555777941757ULL + 1;
    j = (b + 1) * ((double)(1LL << 31) / (double)((key >> 33) + 1));
  }
  return b;
}
int main(void) {
  uint64_t key; int32_t buckets;
  while (scanf("%" SCNu64 " %" SCNd32, &key, &buckets) == 2)
    printf("%" PRId32 "\\n", jump(key, buckets));
}
"""


@pytest.mark.parametrize(("key", "buckets", "bucket"), KNOWN)
def test_jump_gives_the_known_values(key: int, buckets: int, bucket: int) -> None:
    assert jump(key, buckets) == bucket


def test_jump_agrees_with_the_papers_c_code(tmp_path: Path) -> None:
    compiler = shutil.which("cc")
    if compiler is None:
        pytest.skip("no C compiler here: the known values are all there is")
    (tmp_path / "jump.c").write_text(C_PROGRAM)
    subprocess.run(
        [compiler, "-O1", "-o", tmp_path / "jump", tmp_path / "jump.c"],
        check=True,
        timeout=COMMAND_TIMEOUT,
    )
    cases = [
        (mix(number), 1 + mix(~number & MASK_64) % 10 ** (1 + number % 8))
        for number in range(5000)
    ]
    asked = "".join(f"{key} {buckets}\n" for key, buckets in cases)
    done = subprocess.run(
        [tmp_path / "jump"],
        input=asked,
        capture_output=True,
        text=True,
        check=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert [jump(*case) for case in cases] == [
        int(line) for line in done.stdout.split()
    ]


@MANY
@given(st.integers(0, MASK_64), st.integers(1, 500))
def test_keys_move_only_to_a_new_bucket(key: int, buckets: int) -> None:
    assert jump(key, buckets + 1) in (jump(key, buckets), buckets)


@pytest.mark.parametrize(
    ("key", "buckets"),
    [(-1, 5), (1 << 64, 5), (1.5, 5), (1, 2.5), (1, 0), (1, -3), (1, 1 << 31)],
)
def test_jump_rejects_values_outside_the_c_types(key: Any, buckets: Any) -> None:
    with pytest.raises(ValueError, match=r"(key|buckets) is .*: it must be"):
        jump(key, buckets)


def test_jump_takes_about_ln_n_jumps() -> None:
    jump_hash = Jump([f"n{number}" for number in range(1000)])
    mean = sum(jump_hash.cost(key) for key in KEYS) / len(KEYS)
    assert mean == pytest.approx(7.5, abs=0.3)  # the harmonic number of 1000
    assert jump_hash.entries == 1000


@pytest.mark.parametrize(("kind", "moved"), [(Modulo, 10 / 11), (Jump, 1 / 11)])
def test_fraction_moved_by_an_eleventh_node(kind: Any, moved: float) -> None:
    ten = kind([f"n{number}" for number in range(10)])
    measured = moves(ten, ten.with_node("n10"), KEYS)
    assert measured.moved == pytest.approx(moved, abs=0.02)
    assert measured.minimum == pytest.approx(1 / 11)
    assert (
        (measured.unnecessary > 0.7) if kind is Modulo else (measured.unnecessary == 0)
    )


def test_removing_any_bucket_but_the_last_moves_twice_the_minimum() -> None:
    ten = Jump([f"n{number}" for number in range(10)])
    assert monotone(ten, ten.without("n9"), KEYS) is None
    assert moves(ten, ten.without("n9"), KEYS).moved == pytest.approx(0.1, abs=0.02)
    middle = ten.without("n4")
    assert middle.names == ["n0", "n1", "n2", "n3", "n9", "n5", "n6", "n7", "n8"]
    assert moves(ten, middle, KEYS).moved == pytest.approx(0.2, abs=0.03)


def test_modulo_and_jump_are_balanced() -> None:
    for kind in (Modulo, Jump):
        assert max(loads(kind([f"n{number}" for number in range(10)])).values()) < 250
