"""Pictures of runs: the graph, its shards, and the edges that a query follows."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from lessons.minimal.graph_database import Fetch, Records, breadth_first
from lessons.sim import observer
from lessons.storage.graph_database import (
    GraphFailed,
    GraphQuery,
    GraphResult,
    GraphShard,
)
from lessons.storage.graph_database.graph import GraphRead
from lessons.storage.graph_database.messages import ReadShard, ShardRecords
from lessons.storage.graph_database.pregel import RunSuperstep, SuperstepWorker
from lessons.storage.graph_database.study.checks import workload
from lessons.storage.graph_database.study.checks.workload import NAMES, SERVERS
from lessons.storage.graph_database.study.layout import POSITIONS
from lessons.storage.graph_database.study.minimal_scenarios import EDGES, FRIENDS, Query
from lessons.trace import Changed, Fired, Invoked, Returned
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
    At,
    Box,
    Canvas,
    Chip,
    Column,
    Content,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)

TONES = dict(zip(SERVERS, (1, 0, 4), strict=True))
VERTICAL_SCALE = 0.8  # Flattens the graph, so that a player fits on a laptop screen.
STATEMENTS = {
    workload.FRIENDS: "friends",
    workload.BEFRIEND: "new edge",
    workload.JOIN: "merge",
    workload.LEAVE: "delete",
}
WORDS = {
    "PrepareWork": "prepare",
    "CommitWork": "commit",
    "AbortWork": "abort",
    "StepMessages": "messages",
    "FetchStepMessages": "fetch",
    "SuperstepOver": "done",
    "ReadGraphConfig": "get config",
    "GraphConfig": "config",
}


def people(tones: Mapping[str, str | int], edges: Content) -> Canvas:
    """Draw the twelve people in their tones, with the given edges."""
    vertices = [
        At(x, y * VERTICAL_SCALE, Chip(name, key=name, tone=tones[name]))
        for name, (x, y) in POSITIONS.items()
    ]
    return Canvas([vertices, edges])


def edge(a: str, b: str, owners: Mapping[str, str]) -> Arrow:
    """Draw an edge, which is orange and dashed if it is cut."""
    tone = "muted" if owners[a] == owners[b] else "pending"
    return Arrow(a, b, tone=tone, heads=0, bend=0)


def shard(name: str, stored: list[str], extra: Content = None) -> Box:
    """Draw a shard with the names of its vertices."""
    text = "\n".join(" ".join(stored[at : at + 4]) for at in range(0, len(stored), 4))
    return Box(name, [text, extra], node=name, tone=TONES[name])


def side_by_side(upper: Content, shards: list[Box], graph: Content) -> Content:
    """Put the nodes to the left of the graph, or above it on a phone."""
    return Responsive(
        Row([Column([upper, Row(shards, gap=6)], gap=70), graph], gap=24),
        Column([Column([upper, Row(shards, gap=4)], gap=26), graph], gap=8),
    )


def status(query: Query) -> Content:
    """Draw the state of a traversal."""
    if query.outcome == "idle":
        return Chip("no query yet", tone="muted")
    if query.outcome == "running":
        return Chip(f"{query.hops}-hop query from {query.start}", tone="new")
    if query.outcome == "timed out":
        return Chip(f"query from {query.start} failed", tone="failed")
    expected = len(breadth_first(FRIENDS, query.start, query.hops))
    if len(query.visited) < expected:
        return Chip(f"found only {len(query.visited)} of {expected}", tone="failed")
    cost = f"{query.requests} request{'s' * (query.requests != 1)}"
    return Chip(f"found {expected}: {cost}, {query.milliseconds} ms", tone="ok")


def draw_traversal(moment: Moment) -> Content:
    """Draw Alice, the shards, and the edges that her query has followed."""
    query = moment["alice"].query
    owners = {id: node.name for node in moment.servers for id in node.stored}
    tones: dict[str, str | int] = {
        id: TONES[name] if moment[name].up else "muted" for id, name in owners.items()
    }
    distance: dict[str, int] = {}
    for hops in range(query.hops + 1) if query.start else ():
        distance = (
            dict.fromkeys(breadth_first(FRIENDS, query.start, hops), hops) | distance
        )
    missing = set()
    if query.outcome == "ok":
        missing = distance.keys() - set(query.visited)
    elif query.outcome == "timed out":
        missing = {id for id in query.wanted if not moment[owners[id]].up}
    tones |= dict.fromkeys(missing, "failed")
    reached = {*query.visited, *query.wanted, *missing}
    edges = []
    for a, b in EDGES:
        near, far = sorted((a, b), key=lambda id: distance.get(id, len(NAMES)))
        if near in query.visited and far in reached and distance[near] < distance[far]:
            tone = "failed" if far in missing else "new"
            edges.append(Arrow(near, far, tone=tone, bend=0))
        else:
            edges.append(edge(a, b, owners))
    shards = [shard(node.name, list(node.stored)) for node in moment.servers]
    alice = Box("", Row([Text("Alice", bold=True), status(query)]), node="alice")
    return side_by_side(alice, shards, people(tones, edges))


@observer
class WatchedShard(GraphShard):
    """A shard that shows its people, their adjacency lists and its locks."""

    watched = ("people", "out", "into", "has_locks")

    @property
    def people(self) -> tuple[tuple[int, str], ...]:
        """The id and name of each vertex."""
        vertices = self.graph.vertices.values()
        return tuple(sorted((each.id, each.properties["name"]) for each in vertices))

    @property
    def out(self) -> tuple[tuple[int, int, int], ...]:
        """The id, source and target of each outgoing edge."""
        vertices = self.graph.vertices.values()
        return tuple((e.id, e.source, e.target) for v in vertices for e in v.out)

    @property
    def into(self) -> tuple[tuple[int, int, int], ...]:
        """The id, source and target of each incoming edge."""
        vertices = self.graph.vertices.values()
        return tuple((e.id, e.source, e.target) for v in vertices for e in v.into)

    @property
    def has_locks(self) -> bool:
        """Whether a transaction is prepared."""
        return bool(self.prepared)


class QuietCoordinator:
    """A mixin that hides the coordinator's state, so that figures show the shards."""

    watched = ()


def draw_stored_graph(moment: Moment) -> Content:
    """Draw the stored edges. One that is stored at only one end stops halfway."""
    nodes = [moment[name] for name in SERVERS]
    names = dict(enumerate(NAMES))
    owners = {}
    tones: dict[str, str | int] = dict.fromkeys(NAMES, "muted")
    newcomers = []
    all_names = [name for node in nodes for _, name in node.people]
    for node in nodes:
        for id, name in node.people:
            key = names.setdefault(id, f"{name} ({id})")
            owners[key] = node.name
            tones[key] = TONES[node.name]
            if key not in NAMES:
                tone = "failed" if all_names.count(name) > 1 else TONES[node.name]
                newcomers.append(Chip(name, key=key, tone=tone))
    out = {each for node in nodes for each in node.out}
    into = {each for node in nodes for each in node.into}
    edges: list[Content] = []
    for each in sorted(out | into):
        id, source, target = each
        if source not in names or target not in names or source == target:
            continue
        a, b = names[source], names[target]
        if each not in into:
            edges.append(Arrow(a, b, f"to {b}", tone="failed", lost=True))
        elif each not in out:
            edges.append(Arrow(b, a, f"from {a}", tone="failed", lost=True))
        else:
            edges.append(edge(a, b, owners) if id < 2**32 else Arrow(a, b))
    note = None
    if out != into and any(node.has_locks for node in nodes):
        note = Text("commit in progress", tone="pending", bold=True)
    elif out != into:
        note = Text("dangling edge", tone="failed", bold=True)
    return Column([people(tones, edges), Row(newcomers), note], gap=10)


def stored_shards(moment: Moment) -> list[Box]:
    """Draw the shards of the full database."""
    return [
        shard(
            name,
            [person for _, person in moment[name].people],
            Text("prepared", tone="pending") if moment[name].has_locks else None,
        )
        for name in SERVERS
    ]


def draw_shards(moment: Moment) -> Content:
    """Draw the shards above the stored graph."""
    return Column([Row(stored_shards(moment), gap=4), draw_stored_graph(moment)])


@observer
class WatchedWorker(SuperstepWorker):
    """A worker that also shows its latest checkpoint."""

    watched = ("step", "checkpoint")

    @property
    def checkpoint(self) -> int:
        """The latest superstep on disk, or -1 if there is none."""
        return int(max(self.disk.get("checkpoints", {}), default=-1))


def draw_supersteps(moment: Moment) -> Content:
    """Draw the master, and the latest superstep that each worker has, and where."""
    master = moment["master"]
    state = f"superstep {master.step}" if master.last is None else "finished"
    workers = []
    for name in SERVERS:
        step = moment[name].step
        saved = moment[name].checkpoint
        memory = f"step {step}" if step >= 0 and moment[name].up else "empty"
        disk = Chip(f"step {saved}", tone="ok") if saved >= 0 else Chip("empty")
        workers.append(Box(name, ["memory", Chip(memory), "disk", disk], node=name))
    rows = Responsive(Row(workers, gap=110), Row(workers, gap=14))
    return Column([Box("Master", Chip(state), node="master"), rows], gap=70)


def label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case Fetch(ids):
            return f"fetch {' '.join(ids)}"
        case Records(vertices):
            return " ".join(vertices)
        case GraphQuery(statements):
            return STATEMENTS.get(statements[0], "count")
        case ReadShard(GraphRead(_, searches)):
            return "search" if searches else "fetch"
        case ShardRecords():
            return "records"
        case GraphResult():
            return "result"
        case GraphFailed():
            return "failed"
        case RunSuperstep(step):
            return f"superstep {step}"
    return WORDS.get(type(message).__name__) or str(getattr(message, "state", "reply"))


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "stops waiting"
        case Invoked(name="GraphQuery"):
            return "sends a query"
        case Returned(value=GraphFailed()):
            return "learns that the query has failed"
        case Returned(value=GraphResult()):
            return "receives the result"
        case Changed(after={"query": query}):
            return {
                "idle": "is ready",
                "running": f"fetches {', '.join(query.wanted)}",
                "ok": f"has found {', '.join(query.visited)}",
                "timed out": "gives up on the query",
            }[query.outcome]
        case Changed(after={"stored": stored}):
            return f"stores {', '.join(stored)}"
        case Changed(after={"last_result": last_result}):
            return f"receives “{last_result}”" if last_result else "is ready"
        case Changed(after={"step": step}):
            return f"is at superstep {step}" if step >= 0 else "has no state in memory"
        case Changed(after={"last": _}):
            return "ends the run"
        case Changed(after=after) if after.keys() == {"has_locks"}:
            return "is prepared" if after["has_locks"] else "releases its locks"
        case Changed():
            return "updates its part of the graph"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for traversals, for the full database, and for Pregel.
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_traversal)]}
SHARDS_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_shards)]}
STEPS_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_supersteps)]}
