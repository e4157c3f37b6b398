"""Raft's largest messages fit in one frame of the TCP transport."""

from __future__ import annotations

import pytest

from lessons.agreement.raft import Entry, EntryType, Log, Raft, RaftConfig
from lessons.agreement.raft.log import json_size
from lessons.agreement.raft.messages import AppendEntries
from lessons.agreement.replicated_kv.validation import MAX_TEXT_LENGTH
from lessons.net import MessageRegistry
from lessons.net.frames import MAX_FRAME_SIZE
from lessons.node.compact_json import compact

FULL = RaftConfig()


def length(entries: tuple[Entry, ...]) -> int:
    """Bytes of a message with these entries on the network."""
    return len(
        compact(
            MessageRegistry.of(Raft).pack(
                AppendEntries(2**53, 2**53, 2**53, entries, 2**53, 2**53)
            )
        )
    )


@pytest.mark.parametrize("character", ["x", '"', "\x00", "\U0001f600"])
def test_the_largest_command_fits_in_a_frame_in_any_alphabet(
    character: str,
) -> None:
    longest = character * ((FULL.max_batch_bytes - 2) // (json_size(character) - 2))
    assert FULL.max_batch_bytes - 12 <= json_size(longest) <= FULL.max_batch_bytes
    assert length((Entry(2**53, EntryType.COMMAND, longest),)) < MAX_FRAME_SIZE - 1000


def test_the_largest_batch_fits_in_a_frame() -> None:
    log = Log([Entry(2**53, EntryType.COMMAND, "\U0001f600" * 1000)] * 1000)
    batch = log.batch(1, 1000, FULL.max_batch_bytes)
    assert len(batch) == FULL.max_batch_bytes // 12_002
    assert length(batch) < MAX_FRAME_SIZE - 1000


def test_a_command_of_the_store_is_never_too_long_for_raft() -> None:
    overhead = 100  # characters that the leader adds
    assert json_size('"' * (MAX_TEXT_LENGTH + overhead)) <= FULL.max_batch_bytes
