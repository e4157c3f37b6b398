"""The messages of regions, clients and operators. A position is (epoch, index)."""

from __future__ import annotations

from lessons.agreement.multi_region.log import RegionEntry
from lessons.agreement.multi_region.routing import RegionState
from lessons.node import RequestId, message
from lessons.node.validation import require


def check_names(what: str, names: tuple[str, ...], min_count: int = 0) -> None:
    """Raise ValueError unless there are at least ``min_count`` distinct names."""
    texts = isinstance(names, tuple) and all(
        isinstance(name, str) and name for name in names
    )
    require(
        texts and min_count <= len(set(names)) == len(names),
        what,
        names,
        f"a tuple of {min_count} or more different names",
    )


@message
class RegionWrite:
    """A write (a deletion if ``value`` is None), with the session's token."""

    key: str
    value: str | None
    id: RequestId
    position: tuple[int, int]


@message
class RegionRead:
    """A read that must be served from a log that includes ``position``."""

    key: str
    position: tuple[int, int]


@message
class RegionAnswer:
    """The entry that was written or found, and the new session token."""

    entry: RegionEntry | None
    position: tuple[int, int]


@message
class PositionGone:
    """A failover lost something that the session saw. It resumes at ``position``."""

    position: tuple[int, int]


@message
class FetchRegionLog:
    """Acknowledges the log up to ``position`` and asks for more; may be a long poll."""

    position: tuple[int, int]
    wait: bool


@message
class FenceEpoch:
    """Asks a region to reject older epochs and to send its log after ``position``."""

    epoch: int
    position: tuple[int, int]


@message
class LogBatch:
    """Log entries, with the sender's epoch and last position.

    With ``full_copy`` they are a page of the whole compacted log, and ``ends`` has the
    last index of each epoch.
    """

    epoch: int
    position: tuple[int, int]
    entries: tuple[RegionEntry, ...] = ()
    full_copy: bool = False
    ends: tuple[tuple[int, int], ...] = ()


@message
class FetchLogPage:
    """Asks for the next page of a transfer that began in ``epoch``."""

    epoch: int
    after: int


@message
class AskRegion:
    """Asks for a region's status."""


@message
class RegionReport:
    """A region's status. It is ``fit`` to be primary, or ``accepting`` as primary."""

    state: RegionState
    epoch: int
    position: tuple[int, int]
    fit: bool
    accepting: bool


@message
class AskSetAside:
    """Discards the ``settled`` lost writes, and asks for a page of the others."""

    settled: tuple[tuple[int, int], ...] = ()


@message
class RegionHealth:
    """The result of a health check: the services that are healthy."""

    healthy: tuple[str, ...]


@message
class PromoteRegion:
    """Asks a region to succeed ``epoch``, even with data loss if accepted."""

    epoch: int
    accept_loss: bool = False


@message
class StepDown:
    """Asks the primary of ``epoch`` to step down for a planned switchover."""

    epoch: int
