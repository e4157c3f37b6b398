"""What the pictures remember of a run: which entries were committed or overwritten."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from lessons.agreement.raft.log import Entry, EntryType
from lessons.trace import Changed
from lessons.viz.draw import Moment, NodeState


def entry_name(entry: Entry) -> str:
    """Return an entry's command, or else its kind."""
    if entry.kind is EntryType.COMMAND:
        return str(entry.data)
    return "no-op" if entry.kind is EntryType.NOOP else "config"


def log_of(server: NodeState) -> dict[int, Entry]:
    """Return a server's entries by index."""
    return dict(enumerate(server.entries, start=server.base + 1))


class History:
    """The logs of minimal or full servers, up to a moment.

    Attributes:
        committed: The first entry that any server has committed, by index.
        overwritten: The last entry that a server lost, by server and index.
    """

    def __init__(self, moment: Moment) -> None:
        self.moment = moment
        self.committed: dict[int, Entry] = {}
        self.overwritten: dict[tuple[str, int], Entry] = {}
        self._fields: dict[str, dict[str, Any]] = {}
        self._logs: dict[str, dict[int, Entry]] = {}
        self._acknowledged: list[tuple[int, str]] = []
        self._last_change: tuple[dict[int, Entry], dict[int, Entry]] = ({}, {})

    def record(self, change: Changed) -> None:
        """Take note of the next change of a node's state."""
        if "acknowledged" in change.after:
            self._acknowledged.append(change.after["acknowledged"])
        if change.after.keys().isdisjoint(("entries", "base", "commit_index")):
            return
        fields = self._fields.setdefault(change.node, {})
        fields.update(change.after)
        log = dict(enumerate(fields["entries"], start=fields["base"] + 1))
        for index, entry in self._logs.get(change.node, {}).items():
            kept = log.get(index)
            if index > fields["base"] and kept is not entry and kept != entry:
                self.overwritten[change.node, index] = entry
        if "entries" in change.after:
            self._last_change = (self._logs.get(change.node, {}), log)
        self._logs[change.node] = log
        for index in log.keys() - self.committed.keys():
            if index <= fields["commit_index"]:
                self.committed[index] = log[index]

    def role_of(self, server: NodeState) -> str:
        """Return a server's role, or else "crashed" or "not started"."""
        if server.liveness == "down":
            return "crashed"
        return str(server.role.value) if server.up else server.liveness

    @property
    def leaders(self) -> list[NodeState]:
        """The running servers that act as leaders, from the latest term down."""
        leading = [s for s in self.moment.servers if self.role_of(s) == "leader"]
        return sorted(leading, key=lambda server: -server.term)

    def copies(self, index: int, term: int) -> int:
        """Count the servers that store the entry of a term at an index."""
        return sum(
            index <= server.base
            or any(
                e.term == term for e in server.entries[index - server.base - 1 :][:1]
            )
            for server in self.moment.servers
        )

    def erased(self, index: int) -> list[Entry]:
        """Return the entries that are gone from an index, if the design is wrong."""
        return [
            entry
            for (name, at), entry in self.overwritten.items()
            if self.moment.violation and at == index
            if self._logs[name].get(index) != entry
        ]

    def was_promised(self, entry: Entry, index: int, command: str) -> bool:
        """Return whether an entry is the one for which a client saw a success.

        Several terms can put the same command at an index. The committed one counts.
        """
        committed = self.committed.get(index, entry)
        if committed.data == command and committed != entry:
            return False
        return entry.kind is EntryType.COMMAND and entry.data == command

    def is_lost(self, index: int, command: str) -> bool:
        """Return whether a wrong design has overwritten an acknowledged command."""
        return any(self.was_promised(it, index, command) for it in self.erased(index))

    def disputed(self) -> Iterator[int]:
        """Yield the indexes of the entries that the run's violation is about."""
        committed = sorted(self.committed.items())
        match self.moment.violation and self.moment.violation.invariant:
            case "CommitsAreSafe":
                yield from (index for index, _ in committed[-1:])
            case "LeaderCompleteness":
                for leader in self.leaders:
                    yield from self._lacking(leader)
            case "StateMachineSafety":
                for server in self.moment.servers:
                    yield from (
                        i for i in self._lacking(server) if i <= server.commit_index
                    )
            case "AcknowledgedWritesSurvive":
                for index, command in self._acknowledged:
                    if (
                        index in self.committed
                        and self.committed[index].data != command
                    ):
                        yield index
            case "MatchIndexIsAccurate":
                for leader in self.leaders:
                    for name, index in leader.match.items():
                        stored = self.moment[name].entries[:index]
                        if len(stored) < index or stored != leader.entries[:index]:
                            yield index
            case "LogMatching" | "LeaderAppendOnly":
                old, new = self._last_change
                yield from (i for i in sorted(old | new) if old.get(i) != new.get(i))

    def _lacking(self, server: NodeState) -> Iterator[int]:
        log = log_of(server)
        for index, entry in sorted(self.committed.items()):
            if index > server.base and log.get(index) != entry:
                yield index
