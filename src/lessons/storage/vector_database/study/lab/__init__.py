"""A lab in which the reader drags a query over the layers of an HNSW graph."""

from math import dist
from random import Random
from typing import cast

from lessons.check import with_mixin
from lessons.lab import (
    CORRECT,
    Board,
    BoardLab,
    Button,
    Challenge,
    Choice,
    IntegerField,
    InvalidLabRequest,
    InvariantStatus,
    Number,
    Picture,
    Plane,
    Slider,
    Stage,
    Step,
    arrow,
    ask,
    handle,
)
from lessons.minimal.vector_database import Hnsw, Vector, brute_force
from lessons.sim import observer
from lessons.storage.vector_database.study.minimal_naive import (
    FilteredSearchIsComplete,
    FiltersAfterwards,
    SelectsNearest,
)
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

K = 5
EXTENT = 125
HARD_QUERY = (100, 10)
CENTRES = ((-70, 65), (60, 75), (75, -55), (-60, -70))
MIN_GAP = 15  # Between two points, which leaves room for an arrow.


@observer
class WatchedHnsw(Hnsw):
    """Records each node that a search expands, with its layer."""

    expanded: tuple[tuple[int, int], ...] = ()

    def neighbours(self, node: int, layer: int) -> list[int]:
        self.expanded += ((node, layer),)
        return super().neighbours(node, layer)


def _spaced(design: type[Hnsw], seed: int | str) -> Hnsw:
    """Index 80 points in four loose clusters, with M = 3."""
    rng = Random(seed)
    points: list[Vector] = []
    while len(points) < 80:
        point = tuple(round(rng.gauss(mean, 20)) for mean in rng.choice(CENTRES))
        is_inside = max(map(abs, point)) <= EXTENT - MIN_GAP
        if is_inside and all(dist(point, other) >= MIN_GAP for other in points):
            points.append(point)
    index = design(m=3)
    for id, vector in enumerate(points):
        index.insert(id, vector)
    return index


def _place(area: Rect, vector: Vector) -> tuple[float, float]:
    scale = area.width / (2 * EXTENT)
    return area.cx + scale * vector[0], area.cy - scale * vector[1]


class VectorBoard(Board):
    """A search for five neighbours, which is repeated after every action."""

    explains_state = True

    def __init__(self, seed: int | str = 1, *, design: type[Hnsw] = Hnsw) -> None:
        self.index = cast(WatchedHnsw, _spaced(with_mixin(design, WatchedHnsw), seed))
        self.ef = K
        self.is_filtered = False
        self.ask_move(-30, 45)

    def ask_move(self, x: float, y: float) -> None:
        """Move the query, in steps of five."""
        self.query = (5 * round(x / 5), 5 * round(y / 5))
        self._search()

    def ask_beam(self, ef: int) -> None:
        """Set the beam width."""
        self.ef = ef
        self._search()

    def ask_filter(self) -> None:
        """Switch a filter that matches one vector in ten on or off."""
        self.is_filtered = not self.is_filtered
        self._search()

    def ask_delete(self) -> None:
        """Delete the current results."""
        if not self.found:
            raise InvalidLabRequest("the search has no results to delete")
        for id in self.found:
            self.index.delete(id)
        self._search()

    def _matches(self, id: int) -> bool:
        return not self.is_filtered or id % 10 == 7

    def _search(self) -> None:
        index = self.index
        index.expanded = ()
        index.computations = 0
        self.found = {
            id for _, id in index.search(self.query, K, self.ef, self._matches)
        }
        self.live = {
            id: vector
            for id, vector in index.vectors.items()
            if self._matches(id) and id not in index.tombstones
        }
        self.truth = {id for _, id in brute_force(self.live, self.query, K)}
        self.missed = self.truth - self.found

    def invariants(self) -> list[InvariantStatus]:
        return [
            InvariantStatus.of(
                FilteredSearchIsComplete, len(self.found) == len(self.truth)
            )
        ]

    def controls(self) -> list[Button | Slider]:
        return [
            Button(
                "10% filter", ask("filter"), kind="switch", pressed=self.is_filtered
            ),
            Button("Delete results", ask("delete")),
            Slider("Beam width", (5, 6, 8, 12, 20, 40, 80), self.ef, ask("beam")),
        ]

    def _summary(self) -> str:
        text = (
            f"Recall is {len(self.found & self.truth)} of {len(self.truth)}, after "
            f"computing {self.index.computations} distances."
        )
        if len(self.found) < len(self.truth):
            return f"{text} Results are missing, because hollow nodes filled the beam."
        if self.missed:
            return f"{text} No node in the beam of {self.ef} leads to a square."
        if len(self.live) < len(self.index.vectors):
            return f"{text} Hollow nodes are traversed, but cannot be results."
        if self.index.computations >= len(self.live):
            return f"{text} A beam this wide saves nothing: brute force needs 80."
        return f"{text} The upper layers lead towards the query; brute force needs 80."

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        if stage.width < 600:
            base = Rect(stage.width / 2 - 144, 152, 288, 288)
            upper = [Rect(base.x + left, 18, 114, 114) for left in (174, 0)]
        else:
            base = Rect(stage.width / 2 - 106, 20, 440, 440)
            upper = [Rect(base.x - 222, top, 208, 208) for top in (252, 20)]
        for layer, area in enumerate([base, *upper][: len(self.index.layers)]):
            self._draw_edges(sketch, layer, area)
            self._draw_nodes(sketch, layer, area)
        extent = (-EXTENT, EXTENT)
        plane = Plane(sketch, "plane", base, extent, extent, steps=(5, 5))
        sketch.layer = 1
        plane.put(self.query, handle(), "Query", ask("move"))
        legend = {"● result": "ok", "■ missed": "failed", "→ search": "new"}
        for column, (text, tone) in enumerate(legend.items(), start=-1):
            sketch.text(
                tone,
                stage.width / 2 + 100 * column,
                stage.height - 13,
                text,
                f"bold {tone}",
            )
        summary = self._summary()
        tone = "pending" if self.missed else "new"
        return Picture(
            sketch,
            f"A search at {self.query}. {summary}",
            summary,
            "failed" if self.violates() else tone,
        )

    def _draw_edges(self, sketch: Sketch, layer: int, area: Rect) -> None:
        sketch.layer = 0
        sketch.rect(f"layer {layer}", area, "frame")
        sketch.text(
            f"title {layer}", area.x + 6, area.y - 9, f"Layer {layer}", "bold start"
        )
        edges = self.index.layers[layer]
        places = {node: _place(area, self.index.vectors[node]) for node in edges}
        for node, others in edges.items():
            for other in others:
                sketch.line(f"edge {layer} {node} {other}", places[node], places[other])
        sketch.layer = 1
        walk = [node for node, at in self.index.expanded if at == layer]
        for step, node in enumerate(walk):
            sources = [each for each in walk[:step] if node in edges[each]]
            key = f"step {layer} {step}"
            if sources:
                arrow(sketch, key, places[sources[0]], places[node], "new", 2)
            else:
                sketch.circle(key, *places[node], 8, "chip new")
        if layer:
            sketch.path(
                f"query {layer}",
                "M-6 0h12M0 -6v12",
                "line new",
                _place(area, self.query),
            )

    def _draw_nodes(self, sketch: Sketch, layer: int, area: Rect) -> None:
        sketch.layer = 2
        for node in self.index.layers[layer]:
            x, y = _place(area, self.index.vectors[node])
            key = f"node {layer} {node}"
            if layer == 0 and node in self.missed:
                sketch.rect(key, Rect.centred(x, y, 11, 11), "solid failed", 0)
            elif layer == 0 and node in self.found:
                sketch.circle(key, x, y, 6, "solid ok")
            else:
                sketch.circle(
                    key, x, y, 3, "solid muted" if node in self.live else "chip"
                )


CHALLENGES = (
    Challenge(
        "Find a query for which the search misses a true neighbour.",
        situation="The search asks for five neighbours, with a beam of five.",
        hint="Try the right-hand side, about equally far from two clusters.",
        explanation="The beam filled up with nearby nodes, and the way to a better "
        "one led through a worse one.",
        goal=lambda board: board.missed,
        near_misses=[
            (lambda board: board.ef > 8, "A wide beam seldom misses. Narrow it again.")
        ],
        solution=[
            Step("Drag the query between the clusters.", ask("move", *HARD_QUERY))
        ],
    ),
    Challenge(
        "Find all five neighbours, computing at most 40 distances.",
        situation="The squares are true neighbours that the search misses. Leave the "
        "query where it is.",
        hint="Keep more candidates in play, but not too many.",
        explanation="A slightly wider beam escapes the local minimum. Beyond that, "
        "more width only adds work.",
        goal=lambda board: (
            board.query == HARD_QUERY
            and len(board.live) == 80
            and not board.missed
            and board.index.computations <= 40
        ),
        near_misses=[
            (
                lambda board: board.query != HARD_QUERY or len(board.live) < 80,
                "That is a different search. Undo, and change the beam.",
            ),
            (
                lambda board: not board.missed,
                "All five, but at too high a cost. Narrow the beam.",
            ),
        ],
        solution=[Step("Set the beam width to 8.", ask("beam", 8))],
        setup=[("move", list(HARD_QUERY))],
    ),
    Challenge(
        "Get fewer than five results, although five vectors qualify.",
        situation="This index searches first, and discards unwanted nodes afterwards.",
        hint="Fill the beam with nodes that cannot be results.",
        explanation="Deleted or non-matching nodes took up the beam, so too "
        "little was left after discarding them.",
        goal=lambda board: len(board.found) < len(board.truth),
        solution=[Step("Switch the filter on.", ask("filter"))],
        setup=[("beam", [12])],
        parameters={"design": "post-filtering"},
        correct={"design": CORRECT},
        comparison="Only accepted nodes count towards the beam, so the search goes "
        "on, at a higher cost.",
    ),
)

LAB = BoardLab(
    "storage/vector_database",
    VectorBoard,
    title="Drag a query through the graph.",
    caption="The search descends through the layers, and finds five neighbours.",
    instructions="Drag the query (the blue handle, + on upper layers). Each layer's "
    "search starts at the circle.",
    challenges=CHALLENGES,
    asks={
        "move": {"x": Number(-EXTENT, EXTENT), "y": Number(-EXTENT, EXTENT)},
        "beam": {"ef": IntegerField(K, 80)},
    },
    parameters={
        "design": Choice(
            {
                CORRECT: Hnsw,
                "post-filtering": FiltersAfterwards,
                "nearest neighbours only": SelectsNearest,
            }
        )
    },
)
