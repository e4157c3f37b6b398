"""Pictures of runs: two ledgers or two stores, each with its tree of hashes."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from lessons.foundations.merkle_trees import TreeHead
from lessons.foundations.merkle_trees.study.checks.scenarios import (
    AppendEntry,
    EntryAppended,
    GetTreeHead,
)
from lessons.minimal import merkle_trees as minimal
from lessons.trace import Changed, Fired, Invoked, Returned, Trace
from lessons.viz import Style
from lessons.viz.draw import (
    At,
    Box,
    Canvas,
    Chip,
    Column,
    Content,
    Figure,
    Line,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)

#: A node's level, counted from the leaves, and its position on that level.
Position = tuple[int, int]
LEVEL_HEIGHT = 46  # pixels


def draw_tree(
    nodes: Mapping[Position, Content],
    below: Sequence[Content] = (),
    pitch: float = 68,
    drop: float = 36,
) -> Canvas:
    """Draw a binary tree, joining each node to its nearest ancestor in ``nodes``.

    Args:
        nodes: A one-line chip for each node.
        below: The content under each leaf.
        pitch: Pixels between neighbouring leaves.
        drop: Pixels from the middle of a leaf to the middle of its content.
    """
    height = max(level for level, _ in nodes)

    def point(level: int, number: int) -> tuple[float, float]:
        return (number + 0.5) * 2**level * pitch, 14 + (height - level) * LEVEL_HEIGHT

    shapes: list[Content] = []
    for (level, number), chip in nodes.items():
        x, y = point(level, number)
        ancestors = [(level + up, number >> up) for up in range(1, height + 1)]
        if parent := next((each for each in ancestors if each in nodes), None):
            parent_x, parent_y = point(*parent)
            shapes.append(Line([(x, y - 13), (parent_x, parent_y + 13)], tone="muted"))
        shapes.append(At(x, y, chip))
    for number, content in enumerate(below):
        x, y = point(0, number)
        shapes.append(At(x, y + drop, content))
    return Canvas(shapes, width=len(below) * pitch)


def ledger(moment: Moment, name: str) -> Box:
    """Draw a ledger. A hash that is paired with itself gets a dashed duplicate."""
    replica = moment[name]
    nodes: dict[Position, Content] = {}
    below: list[Content] = []
    for index, entry in enumerate(replica.entries):
        repeated = entry in replica.entries[:index]
        tone = "failed" if repeated else None
        below.append(Chip(entry.replace(" ", "\n"), tone=tone, width=52))
    for level, row in enumerate(replica.rows):
        for number, digest in enumerate(row):
            promoted = level and 2 * number + 1 == len(replica.rows[level - 1])
            if replica.duplicates or not promoted:
                nodes[level, number] = Chip(digest, mono=True)
        if replica.duplicates and len(row) % 2 and len(row) > 1:
            nodes[level, len(row)] = Chip(row[-1], mono=True, dashed=True, tone="muted")
            if level == 0:
                below.append(Text("paired\nwith itself", tone="muted"))
    tree = draw_tree(nodes, below, pitch=66, drop=42) if below else "empty"
    return Box(f"Replica {name}", tree, node=name, width=286, height=210)


def draw_ledgers(moment: Moment) -> Content:
    """Draw two ledgers, with the result of comparing their roots between them."""
    result: Content = Text("?", size=28, tone="muted")
    if moment["n1"].result:
        sign = "=" if moment["n1"].root == moment["n2"].root else "≠"
        result = Text(
            sign, size=28, bold=True, tone="failed" if moment.violation else None
        )
    first, second = ledger(moment, "n1"), ledger(moment, "n2")
    client = [Box("Alice", node="alice")] if moment.clients else []
    roots = Text("roots", tone="muted")
    wide = Row([first, Column([roots, result], gap=0), second], align="start", gap=14)
    return Responsive(
        Column([*client, wide], gap=84),
        Column([first, Row([*client, roots, result], gap=16), second], gap=24),
    )


def tone_of(moment: Moment, name: str, node: int) -> str | None:
    """Colour a node according to the latest write or the latest comparison."""
    rounds = [replica.compared for replica in moment.servers]
    started, equal = max(rounds, key=lambda each: each[0])
    written_at, bucket = moment[name].written
    if max(replica.written[0] for replica in moment.servers) >= started:
        on_path = node in [bucket >> up for up in range(bucket.bit_length())]
        return "new" if on_path and written_at >= started else None
    if any(equal.get(node >> up) for up in range(node.bit_length())):
        return "muted"
    if node not in equal:
        return None
    repaired = len({replica.hashes[node] for replica in moment.servers}) == 1
    return "ok" if repaired else "pending"


def store(
    moment: Moment,
    name: str,
    colour: Callable[[Moment, str, int], str | None] = tone_of,
) -> Box:
    """Draw a replica's tree above the keys and values in its buckets."""
    replica = moment[name]
    common = set(replica.items).intersection(*(each.items for each in moment.servers))
    tree = minimal.BucketTree(replica.bits)
    nodes: dict[Position, Content] = {}
    for node, digest in replica.hashes.items():
        depth = node.bit_length() - 1
        tone = colour(moment, name, node)
        chip: Content = Chip(digest, mono=True, tone=tone, width=54)
        if tone == "muted":
            chip = Text(digest, mono=True, tone=tone)
        nodes[replica.bits - depth, node - 2**depth] = chip
    buckets: list[list[Content]] = [[] for _ in range(2**replica.bits)]
    for item in sorted(replica.items, key=lambda item: item.key):
        differs = item not in common
        text = Text(f"{item.key}={item.value}", bold=differs)
        buckets[tree.bucket_of(item.key) - len(buckets)].append(text)
    below = [Column(bucket, gap=2) for bucket in buckets]
    content: list[Content] = [draw_tree(nodes, below, drop=40)]
    if moment.violates("Converged"):
        content += [
            Chip(f"still has {item.key}={item.value}", tone="failed")
            for item in replica.items
            if item not in common
        ]
    elif moment.violates("TreeMatchesStore") and name in str(moment.violation):
        content.append(Chip("the tree is out of date", tone="failed"))
    return Box(f"Replica {name}", content, node=name)


def draw(moment: Moment) -> Content:
    """Draw two ledgers, or the stores."""
    if "entries" in moment["n1"].fields:
        return draw_ledgers(moment)
    key = [
        Chip("rehashed", tone="new"),
        Chip("differs", tone="pending"),
        Chip("repaired", tone="ok"),
        Text("equal", tone="muted"),
    ]
    boxes = [store(moment, replica.name) for replica in moment.servers]
    stores = Row(boxes[:2], gap=76, overflow="stack")
    return Column([stores, *boxes[2:], Row(key, gap=6)], gap=18)


def picture(trace: Trace, time: float, first: str, second: str) -> Figure:
    """Compare the trees of two replicas as they were at ``time``, in seconds."""
    moment = Moment.at(trace, time)
    ours, theirs = moment[first].hashes, moment[second].hashes
    differing = [node for node in ours if ours[node] != theirs[node]]

    def colour(moment: Moment, name: str, node: int) -> str:
        return "pending" if node in differing else "muted"

    boxes = [store(moment, name, colour) for name in (first, second)]
    return Figure(
        Row(boxes, gap=24, align="start", overflow="stack"),
        alt=f"{first} and {second} differ in {len(differing)} of {len(ours)} hashes.",
        caption=f"Two of the trees at {time:g} s. Hashes that differ have a frame.",
    )


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.GetHashes(nodes=nodes):
            return "root?" if nodes == (1,) else f"{len(nodes)} hashes?"
        case minimal.Hashes(hashes=hashes):
            return hashes[0].hex()[:4] if len(hashes) == 1 else f"{len(hashes)} hashes"
        case minimal.GetVersions():
            return "versions?"
        case minimal.Versions(pairs=pairs):
            return f"{len(pairs)} versions"
        case minimal.Exchange(items=items) | minimal.Items(items=items):
            if len(items) == 1:
                return f"{items[0].key}={items[0].value}"
            return f"{len(items)} items"
        case GetTreeHead(size=size):
            return "root?" if size is None else f"root of {size}?"
        case TreeHead(root=root):
            return root.hex()[:4]
        case AppendEntry(entry=entry):
            return entry
        case EntryAppended():
            return "Ack"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name="compare" | "ask_repair"):
            return "starts a comparison"
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "stops waiting"
        case Invoked():
            return "starts to append a payment"
        case Returned(outcome=outcome):
            return "has an acknowledgement" if outcome == "ok" else "times out"
        case Changed(before=before) if not before:
            return "is ready"
        case Changed(after={"entries": (*_, entry)}):
            return f"appends “{entry}”"
        case Changed(after={"result": str(result)}):
            return f"concludes that {result}"
        case Changed(before={"items": old}, after={"items": new}):
            changed = [f"{item.key}={item.value}" for item in new if item not in old]
            return f"stores {', '.join(changed)}"
        case Changed(after={"compared": (_, equal)}) if equal:
            level = [
                node for node in equal if node.bit_length() == max(equal).bit_length()
            ]
            count = sum(not equal[node] for node in level)
            if level == [1]:
                return f"finds that the roots {'differ' if count else 'are equal'}"
            return f"finds a difference in {count} of {len(level)} hashes"
        case Changed():
            return "updates its state"
    return ""


#: The options of ``play`` and of the lab.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw)],
}
#: The opening loses one message, so the cut link would only clutter its picture.
OPENING_VIEW: dict[str, Any] = {**VIEW, "layout": [Scene(draw, partitions=False)]}
