"""A target-tracking autoscaler, and a model of the fleet that it controls.

The algorithm is the core of the Kubernetes Horizontal Pod Autoscaler.
``lessons.operations.autoscaling`` adds multiple metrics, scaling rate limits, schedules
and leader election.
"""

from collections import deque
from math import ceil, fsum

from lessons.node import Node, message


@message
class Metrics:
    """Each ready instance's CPU in percent (None if missing), and the pending count."""

    cpu: tuple[int | None, ...]
    pending: int = 0

    @property
    def count(self) -> int:
        """The replica count, which includes pending instances."""
        return len(self.cpu) + self.pending


@message
class SetReplicas:
    """Ask the fleet to run ``count`` instances."""

    count: int


class Fleet:
    """Instances that start in ``startup`` seconds, and do 1 unit of work a second."""

    def __init__(self, ready: int, load: float, startup: float = 60.0) -> None:
        self.ready = ready
        self.startup = startup
        self.pending: list[float] = []  # When each pending instance will be ready.
        self.samples = deque([min(1.0, load / ready)] * 30, maxlen=30)
        self.now = 0
        self.cost = 0  # In instance-seconds.
        self.queue = 0.0
        self.lost = 0.0  # Work whose clients timed out.

    @property
    def count(self) -> int:
        """The replica count, which includes pending instances."""
        return self.ready + len(self.pending)

    def tick(self, load: float) -> None:
        """Advance by one second, in which ``load`` units of work arrive."""
        while self.pending and self.pending[0] <= self.now:
            self.pending.pop(0)
            self.ready += 1
        done = min(self.queue + load, self.ready)
        waiting = self.queue + load - done
        # Clients time out if more than 10 seconds of work is ahead of them.
        self.queue = min(waiting, 10.0 * self.ready)
        self.lost += waiting - self.queue
        self.samples.append(done / self.ready)
        self.cost += self.count
        self.now += 1

    def resize(self, count: int) -> None:
        """Start or stop instances. Pending instances are stopped first."""
        while self.count < count:
            self.pending.append(self.now + self.startup)
        self.ready = min(self.ready, count)
        del self.pending[count - self.ready :]

    def observation(self) -> Metrics:
        """Report the CPU utilization, averaged over the last 30 seconds."""
        cpu = round(100 * fsum(self.samples) / len(self.samples))
        return Metrics((cpu,) * self.ready, len(self.pending))


def ratio_formula(count: int, utilization: float, target: int) -> int:
    """Return how many instances would carry the same work at the target utilization."""
    return ceil(round(count * utilization / target, 9))  # 7.000000000000001 is 7.


TOLERANCE = 0.1


def recommend(metrics: Metrics, target: int) -> int:
    """Return a replica count, making cautious assumptions about unknown instances."""
    known = [cpu for cpu in metrics.cpu if cpu is not None]
    if not known:
        return metrics.count
    usage = sum(known)
    scaling_up = usage / len(known) > target
    if scaling_up:
        # Count pending instances, and those with missing metrics, as idle.
        counted = metrics.count
    else:
        # An instance may have failed to report because it is overloaded.
        usage += 100 * (len(metrics.cpu) - len(known))
        counted = len(metrics.cpu)
    utilization = usage / counted
    if abs(utilization - target) <= TOLERANCE * target:
        return metrics.count
    if (utilization > target) != scaling_up:
        return metrics.count  # Our assumptions may cancel a change, but not reverse it.
    return ratio_formula(counted, utilization, target)


class Autoscaler(Node):
    """Keeps CPU near ``target`` percent, and delays scale-down by ``window`` s."""

    min_replicas = 1
    max_replicas = 100

    def __init__(self, target: int = 50, window: float = 300.0) -> None:
        self.target = target
        self.window = window
        self.recent: dict[float, int] = {}  # Recommendations, by time.

    def recommendation(self, metrics: Metrics) -> int:
        """Return the count that the latest metrics suggest."""
        return recommend(metrics, self.target)

    def decide(self, metrics: Metrics, now: float) -> int:
        """Return the next replica count."""
        # After a restart, assume that the current count was just recommended.
        earlier = self.recent or {now: metrics.count}
        self.recent = {at: n for at, n in earlier.items() if now - at < self.window}
        count = self.recommendation(metrics)
        self.recent[now] = max(count, self.recent.get(now, 0))
        if count < metrics.count:
            # Keep as many instances as were recommended at any time in the window.
            count = min(metrics.count, max(self.recent.values()))
        return min(max(count, self.min_replicas), self.max_replicas)

    def on_metrics(self, fleet: str, metrics: Metrics) -> None:
        """Run one control interval."""
        count = self.decide(metrics, self.monotonic)
        if count != metrics.count:
            self.send(fleet, SetReplicas(count))
