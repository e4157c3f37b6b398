"""The lab's board: what the reader can do, and what the lab says about it."""

from lessons.foundations.merkle_trees.study.lab.model import (
    BITS,
    KEYS,
    PROVED,
    REPLICAS,
    ReplicaPair,
)
from lessons.foundations.merkle_trees.study.lab.view import TreePicture
from lessons.foundations.merkle_trees.study.minimal_scenarios import TreeMatchesStore
from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    ask,
)
from lessons.minimal.merkle_trees import Replica

NODES = 2 * len(KEYS) - 1


class TreeBoard(Board):
    """Two replicas, which compare their trees only on request."""

    def __init__(self, seed: int | str = 1, *, design: type[Replica] = Replica) -> None:
        self.pair = ReplicaPair(design)
        self.repaired: list[str] = []
        self.summary = "The replicas are equal, and so are their trees."

    def ask_edit(self, replica: str, key: str) -> None:
        """Write a new value to one replica only."""
        self.pair.edit(replica, key)
        self.summary = (
            f"{replica} sets {key} to {self.pair.value(replica, key)}. That changes "
            f"{len(self.pair.edited)} of its {NODES} hashes: the path to the root."
        )

    def ask_repair(self) -> None:
        """Run one round of anti-entropy."""
        self.repaired = self.pair.differing()
        self.pair.repair()
        count = len(self.pair.compared)
        if overlooked := self.pair.overlooked():
            key, replica = min(overlooked.items())
            self.summary = (
                f"The trees show no difference in {key}, so {replica} goes on serving "
                f"its old value, {self.pair.value(replica, key)}."
            )
        elif count == 1:
            self.summary = "The roots are equal, so the round ends after one hash."
        elif self.repaired:
            self.summary = (
                f"n1 fetches {count} hashes, descending only where they differ. The "
                f"replicas then exchange {', '.join(self.repaired)}."
            )
        else:
            self.summary = f"n1 fetches {count} hashes, although no value differs."

    def ask_restart(self, replica: str) -> None:
        """Restart a replica, which loses the tree in its memory."""
        self.pair.restart(replica)
        count = sum(map(len, self.pair.tree(replica).buckets.values()))
        self.summary = (
            f"{replica} restarts. Its new tree covers {count} of the {len(KEYS)} keys "
            "on its disk."
        )

    def ask_pick(self, node: int) -> None:
        """Add one of n1's hashes to the proof, or remove it."""
        self.pair.pick(node)
        count = len(self.pair.proof)
        self.summary = f"Rejected: these hashes do not lead from {PROVED} to the root."
        if self.pair.is_proved():
            self.summary = f"Accepted: {PROVED} and these {count} hashes give the root."
        elif count != BITS:
            self.summary = (
                f"A proof of {PROVED} needs {BITS} hashes, one per level, and you have "
                f"chosen {count}. Click a hash again to remove it."
            )

    def cost(self, keys: int) -> int:
        """Return the hashes sent, if a round has just repaired this many keys."""
        return len(self.pair.compared) if len(self.repaired) == keys else 0

    def controls(self) -> list[Button | Slider]:
        restarts = [Button(f"Restart {it}", ask("restart", it)) for it in REPLICAS]
        return [Button("Repair", ask("repair"), kind="primary"), *restarts]

    def invariants(self) -> list[InvariantStatus]:
        reason = TreeMatchesStore(self.pair.sim.state) or ""
        return [InvariantStatus.of(TreeMatchesStore, not reason, reason)]

    def draw(self, stage: Stage) -> Picture:
        sketch = TreePicture(self.pair, stage).draw()
        (tree,) = self.invariants()
        if tree.holds:
            return self.picture(sketch, self.summary)
        return self.picture(sketch, f"{self.summary} Now {tree.reason}.", "failed")
