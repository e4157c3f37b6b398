"""The hash functions are stable across processes and versions."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from zlib import crc32

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.partitioning.hash_ring.hashing import (
    GOLDEN,
    MASK_64,
    blake,
    crc,
    crc_all,
    ketama,
    mix,
    positions,
)
from tests.partitioning.hash_ring.kinds import MANY, SOME
from tests.processes import COMMAND_TIMEOUT

# Recorded with Python 3.11. The first value is a prefix of the published BLAKE2b
# digest of the empty string.
BLAKE = {
    "": 0x786A02F742015903,
    "a": 0x333FCB4EE1AA7C11,
    "user:17": 0x94696E4B15DF8E75,
    "ключ": 0xD6E2DEDDD1C32C43,
}
CRC = {"": 0, "a": 0xC2300DDE97D04298, "user:17": 0x3CADBB5F77BCC98C}


def test_hash_values_are_stable() -> None:
    assert {key: blake(key) for key in BLAKE} == BLAKE
    assert {key: crc(key) for key in CRC} == CRC
    assert positions("ann", 9)[7:] == [0xAA1A7531CE571A21, 0x34D3B3F96E9F8B21]


def test_mix_is_the_splitmix64_finaliser() -> None:
    # The first three outputs of SplitMix64 with seed 0, as in Java's SplittableRandom.
    assert [mix(GOLDEN * step & MASK_64) for step in (1, 2, 3)] == [
        0xE220A8397B1DCDAF,
        0x6E789E6AA1B965F4,
        0x06C45D188009454F,
    ]


def test_ketama_is_a_little_endian_md5_prefix() -> None:
    assert (
        ketama("") == 0xD98C1DD4
    )  # the MD5 of no bytes is d41d8cd98f00b204e9800998ecf8427e


@pytest.mark.parametrize("seed", ["0", "1", "random"])
def test_hashes_do_not_depend_on_the_hash_seed(
    seed: str,
) -> None:
    program = (
        "import json\n"
        "from lessons.partitioning.hash_ring.hashing import blake, crc, positions\n"
        "print(json.dumps([blake('user:17'), crc('user:17'), positions('ann', 9)]))"
    )
    environment = {**os.environ, "PYTHONHASHSEED": seed}
    done = subprocess.run(
        [sys.executable, "-c", program],
        env=environment,
        capture_output=True,
        text=True,
        check=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert json.loads(done.stdout) == [
        blake("user:17"),
        crc("user:17"),
        positions("ann", 9),
    ]


@MANY
@given(st.text() | st.binary())
def test_hashes_have_64_bits_and_encode_text_as_utf8(key: str | bytes) -> None:
    data = key.encode() if isinstance(key, str) else key
    for hash in (blake, crc, ketama):
        assert hash(key) == hash(data)
        assert 0 <= hash(key) <= MASK_64


@SOME
@given(st.lists(st.text() | st.binary()))
def test_crc_all_matches_crc(keys: list[str | bytes]) -> None:
    pytest.importorskip("numpy")
    assert crc_all(keys).tolist() == [crc(key) for key in keys]


def test_crc_adds_no_collisions_to_crc32() -> None:
    values = {crc(f"user:{number}") for number in range(20_000)}
    assert len(values) == len(
        {crc32(f"user:{number}".encode()) for number in range(20_000)}
    )


@SOME
@given(st.integers(0, 300), st.integers(0, 300))
def test_a_larger_count_only_appends_positions(one: int, other: int) -> None:
    few, many = sorted((one, other))
    assert positions("ann", few) == positions("ann", many)[:few]
    assert len(positions("ann", many)) == many


@pytest.mark.parametrize("hash", [blake, crc, ketama, lambda key: crc_all([key])])
@pytest.mark.parametrize("key", [5, None, ["a"], bytearray(b"a")])
def test_a_key_of_the_wrong_type_is_rejected(
    hash: Callable[[object], int], key: object
) -> None:
    if hash not in (blake, crc, ketama):
        pytest.importorskip("numpy")
    with pytest.raises(TypeError, match=r"key is .*: it must be text or bytes"):
        hash(key)


@pytest.mark.parametrize("hash", [blake, crc, ketama])
def test_a_lone_surrogate_is_rejected(hash: Callable[[str], int]) -> None:
    with pytest.raises(ValueError, match="without surrogates"):
        hash("a\ud800")
