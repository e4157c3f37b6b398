"""Generate unfinished solutions, by taking stages out of the second solutions.

A missing feature does nothing instead of raising an exception, because that is how it
could pass a stage that checks only safety.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from tests.projects.mistakes.mistake import changed_second

Removal = Callable[[str], str]


def swap(old: str, new: str) -> Removal:
    """Replace a piece of text that occurs once."""

    def apply(text: str) -> str:
        assert text.count(old) == 1, f"{old!r} occurs {text.count(old)} times"
        return text.replace(old, new)

    return apply


def empty(owner: str, *methods: str, result: str = "None") -> Removal:
    """Make some methods of a class return at once."""

    def apply(text: str) -> str:
        for method in methods:
            header = rf"(?s)(class {owner}\b.*? def {method}\(.*?:\n)"
            text, count = re.subn(header, rf"\1        return {result}\n", text)
            assert count == 1, f"{owner}.{method} is missing"
        return text

    return apply


# For each stage after the first, how to remove the work that it asks for.
REMOVALS: dict[str, dict[int, list[Removal]]] = {
    "raft": {
        2: [empty("RaftServer", "on_submit", "append", "commit")],
        3: [
            swap("and theirs >= (self.log[-1].term, self.last)", ""),
            swap(" and self.term_at(stored) == self.term", ""),
        ],
        4: [empty("RaftServer", "save_vote", "save_log")],
        5: [
            swap("= max_log_entries", "= None"),
            empty("RaftServer", "on_install_snapshot"),
        ],
    },
    "kv": {
        2: [swap("request.sequence > self.sessions.get(request.client, 0)", "True")],
        3: [swap("self.shards, self.sessions = state", "self.shards, _ = state")],
        4: [empty("Controller", "on_reconfigure", "on_query")],
        5: [empty("KVServer", "poll", "on_config"), empty("KVClient", "on_config")],
        6: [swap("handover.sessions.items()", "()")],
    },
    "lsm": {
        2: [swap("files.truncate(self.log, valid)", "")],
        3: [empty("Engine", "flush")],
        4: [empty("Engine", "scan", result="[]")],
        5: [swap("while self.tables and", "while False and")],
        6: [swap("filter_bits(key, self.width) & ~self.bloom", "False")],
        7: [swap("self.files.sync()  # before the rename", "")],
    },
    "commit": {
        2: [empty("Participant", "is_locked", result="False")],
        3: [empty("Participant", "resolve")],
        4: [empty("Participant", "save")],
        5: [empty("Coordinator", "save")],
        6: [
            swap("self.monotonic > since + 1", "False"),
            empty("Participant", "on_decision_request"),
        ],
        7: [empty("Coordinator", "on_received")],
    },
    "crdt": {
        2: [empty("Replica", "add", "remove")],
        3: [swap("reduce(join, deltas)", "self.state"), empty("Replica", "on_ack")],
        4: [swap('self.disk.put("state", (self.state, self.number))', "")],
        5: [swap("return tuple(merged)", "return tuple(sorted(set(intervals)))")],
        6: [empty("Replica", "insert", "delete")],
    },
    "log": {
        2: [swap("self.log[own[-1]].sequence if own else -1", "-1")],
        3: [
            empty("Partition", "tick"),
            swap("{*self.state.isr, *self.joining}", "{self.broker.name}"),
        ],
        4: [swap("record.epoch == epoch for", "1 for")],
        5: [empty("GroupCoordinator", "on_group_heartbeat"), empty("Consumer", "poll")],
        6: [empty("GroupCoordinator", "on_commit_offset"), empty("Consumer", "commit")],
    },
}


def without_stages(project: str, numbers: Iterable[int]) -> str:
    """Return the text of a solution that lacks the work of some stages."""
    text = changed_second(project, {})
    for number in numbers:
        for removal in REMOVALS[project][number]:
            text = removal(text)
    return text
