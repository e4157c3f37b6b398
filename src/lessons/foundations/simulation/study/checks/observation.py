"""Extra watched fields for the pictures of the minimal counter."""

from lessons.minimal.simulation import Counter
from lessons.sim import observer


@observer
class WatchedCounter(Counter):
    """Also shows the deduplication table, and the total that was last written."""

    watched = ("total", "table", "written")  # type: ignore[assignment]

    @property
    def table(self) -> dict[str, int]:
        """The sequence number that was last applied for each client."""
        return dict(self.last_applied)

    @property
    def written(self) -> int:
        """The total on the disk, which need not be durable."""
        total, _table = self.disk.get("state", (0, {}))
        return int(total)
