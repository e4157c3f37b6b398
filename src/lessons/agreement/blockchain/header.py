"""Block headers in Bitcoin's 80-byte format, and proof of work."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property
from hashlib import sha256
from struct import Struct

from lessons.agreement.blockchain.consensus_rules import (
    ChainRules,
    check_length,
    check_range,
    check_rule,
)

LAYOUT = Struct("<I32s32sIII")
NONCES = 1 << 32
# The sign bit of a compact target.
SIGN = 0x800000


def double_hash(data: bytes) -> bytes:
    """Return the SHA-256 hash of the SHA-256 hash."""
    return sha256(sha256(data).digest()).digest()


@dataclass(frozen=True)
class BlockHeader:
    """The part of a block that miners hash. Invalid fields raise ValueError."""

    previous: bytes  #: the hash of the parent's header
    root: bytes  #: of the Merkle tree of the block's transactions
    time: int  #: in seconds, as the miner claims
    bits: int  #: the target, in compact form
    nonce: int = 0  #: means nothing, and is there to be changed
    version: int = 1

    def __post_init__(self) -> None:
        check_length("previous", self.previous, 32, 32)
        check_length("root", self.root, 32, 32)
        for name in ("time", "bits", "nonce", "version"):
            check_range(name, getattr(self, name), 0, NONCES - 1)

    def encode(self) -> bytes:
        """Return the header's 80 bytes."""
        return LAYOUT.pack(
            self.version, self.previous, self.root, self.time, self.bits, self.nonce
        )

    @classmethod
    def decode(cls, data: bytes) -> BlockHeader:
        """Parse a header, or raise ValueError unless it has 80 bytes."""
        check_length("header", data, LAYOUT.size, LAYOUT.size)
        version, previous, root, time, bits, nonce = LAYOUT.unpack(data)
        return cls(previous, root, time, bits, nonce, version)

    @cached_property
    def hash(self) -> bytes:
        """The block hash. It is conventionally displayed with its bytes reversed."""
        return double_hash(self.encode())

    @property
    def work(self) -> int:
        """The expected number of hashes needed to meet this header's target."""
        return (1 << 256) // (target_of(self.bits) + 1)


def target_of(bits: int) -> int:
    """Decode a compact target: one length byte and the three leading bytes.

    Raises:
        ChainRuleBroken: If it is negative, zero or longer than a hash.
    """
    target = (bits & (SIGN - 1)) << 8 * (bits >> 24) >> 24
    check_rule(
        not bits & SIGN and 0 < target < 1 << 256,
        "target",
        f"bits is {bits:#x}: no target from 1 to 2**256 - 1",
    )
    return target


def bits_of(target: int) -> int:
    """Encode a target in compact form, rounding down, or raise ValueError."""
    check_range("target", target, 1, (1 << 256) - 1)
    # Leave room for the sign bit.
    length = target.bit_length() // 8 + 1
    return length << 24 | target << 24 >> 8 * length


def retarget(bits: int, took: int, rules: ChainRules) -> int:
    """Adjust the difficulty, given that the last period ``took`` so many seconds."""
    planned = rules.period * rules.interval
    took = min(max(took, planned // 4), planned * 4)
    return bits_of(min(target_of(bits) * took // planned, rules.easiest))


def mine(header: BlockHeader, tries: int = NONCES) -> BlockHeader | None:
    """Search ``tries`` nonces, and return the first header that meets its target.

    The search starts at the header's own nonce, and returns None if it fails.

    Raises:
        ValueError: If ``tries`` is not a whole number from 0 to 2**32.
        ChainRuleBroken: If the header's ``bits`` do not encode a target.
    """
    check_range("tries", tries, 0, NONCES)
    front = header.encode()[:-4]
    target = target_of(header.bits)
    for nonce in range(header.nonce, min(header.nonce + tries, NONCES)):
        if (
            int.from_bytes(double_hash(front + nonce.to_bytes(4, "little")), "little")
            <= target
        ):
            return replace(header, nonce=nonce)
    return None
