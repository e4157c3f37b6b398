"""The lab's picture: two trees, whose leaves face each other."""

from lessons.foundations.merkle_trees.study.lab.model import KEYS, REPLICAS, ReplicaPair
from lessons.lab import (
    Button,
    On,
    Stage,
    ask,
    card,
)
from lessons.viz.draw import Server, Sketch
from lessons.viz.draw.geometry import Point


class TreePicture:
    """Draws n1's tree above the values, and n2's upside down below them."""

    def __init__(self, pair: ReplicaPair, stage: Stage) -> None:
        self.pair = pair
        self.sketch = Sketch(stage.width, stage.height)
        self.size = min(76, stage.width / len(KEYS) - 3)

    def draw(self) -> Sketch:
        """Return the whole picture."""
        sketch = self.sketch
        for name in REPLICAS:
            _, y = self._at(name, 1)
            sketch.put(34, y, Server(name))
            if not any(self.pair.tree(name).buckets.values()):
                sketch.text(f"{name} empty", 64, y, "empty tree", "start failed")
                sketch.phrases.append(f"{name}'s tree is empty")
            for node in self.pair.tree(name).hashes:
                self._hash(name, node)
        for node, key in enumerate(self.pair.keys(), start=len(KEYS)):
            self._values(node, key)
        if self.pair.compared:
            text = f"hashes sent: {len(self.pair.compared)}"
            sketch.pill("cost", sketch.width - 64, y, text, "new")
        return sketch

    def _at(self, name: str, node: int) -> Point:
        depth = node.bit_length() - 1
        x = self.sketch.width * (node - 2**depth + 0.5) / 2**depth
        y = 26 + depth * (self.sketch.height / 2 - 102) / 3
        return x, y if name == "n1" else self.sketch.height - y

    def _hash(self, name: str, node: int) -> None:
        pair = self.pair
        digest = pair.tree(name).hashes[node].hex()[:4]
        tone, remark = self._status(name, node)
        x, y = self._at(name, node)
        self.sketch.layer = 0
        if node > 1:
            style = f"line heavy {tone}" if remark else "rule"
            self.sketch.line(f"{name} {node}", (x, y), self._at(name, node // 2), style)
        else:
            self.sketch.phrases.append(f"{name} has the root {digest}")
        self.sketch.layer = 1
        count = sum(pair.tree(name).bucket_of(key) == node for key in KEYS)
        if node >= len(KEYS) and count != 1:  # An edit has moved keys between buckets.
            remark = remark or f"{count} keys"
            self.sketch.phrases.append(f"{name}'s leaf {digest} has {count} keys")
        shape = card(f"{digest}\n{remark}", self.size, 34, tone)
        if name == "n1":
            label = f"Use hash {node} in the proof"
            self.sketch.put(x, y, On(shape, label, click=ask("pick", node)))
        else:
            self.sketch.put(x, y, shape)

    def _status(self, name: str, node: int) -> tuple[str, str]:
        pair = self.pair
        if name == "n1" and node in pair.proof:
            return "ok" if pair.is_proved() else "new", "proof"
        if (name, node) in pair.edited:
            return "new", "new"
        if pair.tree("n1").hashes[node] != pair.tree("n2").hashes[node]:
            return "pending" if pair.differing() else "failed", "≠"
        if node in pair.compared:
            return ("new", "equal") if pair.compared[node] else ("ok", "fixed")
        return "muted", ""

    def _values(self, node: int, key: str) -> None:
        x, _ = self._at("n1", node)
        middle = self.sketch.height / 2
        differs = key in self.pair.differing()
        self.sketch.text(
            key, x, middle, key + " ≠" * differs, "bold pending" if differs else "bold"
        )
        for name, side in zip(REPLICAS, (-1, 1), strict=True):
            value = self.pair.value(name, key)
            button = Button(
                value,
                ask("edit", name, key),
                label=f"Edit {key} on {name}, which is {value}",
                key=f"{name} {key}",
                width=self.size,
                height=36,
            )
            y = middle + 33 * side
            if self.pair.overlooked().get(key) == name:
                shape = card(f"✕ {value}\nstale", self.size, 36, "failed")
                self.sketch.put(x, y, On(shape, button.label, click=button.command))
                self.sketch.phrases.append(f"{name} serves a stale {key}")
            else:
                self.sketch.put(x, y, button)
