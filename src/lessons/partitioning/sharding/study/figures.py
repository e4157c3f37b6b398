"""The chapter's still figures."""

from __future__ import annotations

from lessons.minimal.sharding import find_shard
from lessons.partitioning.sharding.study.minimal_scenarios import SHARDS
from lessons.viz.draw import (
    Action,
    Arrow,
    Box,
    Chip,
    Column,
    Content,
    Figure,
    Grid,
    Group,
    Message,
    Row,
    SequenceDiagram,
    Text,
)

TIMES = ("09:10", "10:20", "11:30", "12:02", "12:03", "12:04")


def partitioning() -> Figure:
    """Place six timestamps by range and by hash."""

    def shard(scheme: str, name: str, note: str, keys: list[str]) -> Box:
        chips = [Chip(key, tone="new" if key >= "12" else None) for key in keys]
        content = [Text(note, tone="muted"), Column(chips, gap=4)]
        return Box(f"Shard {name}", content, key=scheme + name)

    by_range = [
        shard("range", "A", "before 10", list(TIMES[:1])),
        shard("range", "B", "10 to 12", list(TIMES[1:3])),
        shard("range", "C", "from 12", list(TIMES[3:])),
    ]
    by_hash = [
        shard(
            "hash",
            name,
            f"{entry.start}–{entry.end - 1}",
            [key for key in TIMES if find_shard(SHARDS, key) == entry],
        )
        for name, entry in SHARDS.items()
    ]
    groups = [
        Group("By range of the key", Row(by_range, gap=6, align="start")),
        Group("By range of the hash", Row(by_hash, gap=6, align="start")),
    ]
    return Figure(
        Row(groups, gap=20, align="start"),
        alt="Six timestamps in three shards. By range, the three newest share a "
        "shard. By hash, they are in different shards.",
        caption="Six readings, keyed by time. The three since 12:00 are blue.",
    )


def architecture() -> Figure:
    """Draw the path of a write from a client with an outdated map."""
    entry = Chip("B: 64–127, epoch 3\nprimary s2, backup s3")
    control = [Box("Configuration manager", entry, key="map"), Box("Balancer")]
    cached = Chip("B: s1, epoch 1", tone="pending")
    servers = [
        Box("s1", Text("former\nprimary", tone="muted"), dashed=True),
        Box("s2", "primary\nof B"),
        Box("s3", "backup\nof B"),
    ]
    rows = [
        Row(control, gap=50, overflow="keep"),
        Box("Client", cached),
        Row(servers, gap=48, overflow="keep"),
    ]
    arrows = [
        Arrow("map", "Client", step=1),
        Arrow("Client", "s1"),
        Arrow("s1", "Client", step=2, dashed=True, tone="pending"),
        Arrow("Client", "s2", step=3),
        Arrow("s2", "s3", step=4),
        Arrow("s3", "Balancer", "load", tone="muted"),
        Arrow("Balancer", "map", step=5),
    ]
    return Figure(
        [Column(rows, gap=60), arrows],
        alt="A client with an old map contacts s1 and is redirected to s2, which "
        "replicates to s3. A balancer updates the map in the configuration manager.",
        caption="Shard B has moved since the client fetched the map.",
    )


def one_move() -> Figure:
    """Draw the messages with which a shard moves from s1 to s2."""
    events: list[Message | Action | str] = [
        "Snapshot and forwarding (epoch 2)",
        Message("s1", "s2", "snapshot"),
        Message("Clients", "s1", "add eggs"),
        Message("s1", "s2", "forward"),
        Message("s2", "s1", "two acks", tone="ok"),
        Message("s1", "Clients", "saved", tone="ok"),
        "Cutover (epoch 3)",
        Message("s1", "Manager", "make s2 the primary"),
        Message("Manager", "s1", "epoch 3", lost=True),
        Message("Clients", "s2", "a request with the new map"),
        "Fence (step 5)",
        Message("Clients", "s1", "read, old map"),
        Message("s1", "s2", "forward"),
        Message("s2", "s1", "no: epoch 3", tone="failed"),
        Message("s1", "Clients", "go to s2"),
    ]
    return Figure(
        SequenceDiagram(["Clients", "s1", "s2", "Manager"], events),
        alt="s1 sends s2 a snapshot, and forwards a write before acknowledging it. It "
        "asks the manager for the cutover, but the reply is lost. s2 learns of epoch 3 "
        "from a client, and rejects the next request that s1 forwards. s1 then "
        "redirects its client to s2.",
        caption="One move from s1 to s2. The manager's reply is lost, so s1 still acts "
        "as the primary. s2 rejects its old epoch, which step 5 calls fencing.",
    )


def stale_read() -> Figure:
    """Draw a read from a primary that has missed the cutover."""
    events: list[Message | Action | str] = [
        Message("s1", "Manager", "cut over"),
        Message("Manager", "s1", "epoch 3", lost=True),
        Message("Manager", "Alice", "epoch 3"),
        Message("Alice", "s2", "add eggs"),
        Message("s2", "Alice", "saved", tone="ok"),
        Message("Bob", "s1", "read"),
        Message("s1", "Bob", "no eggs", tone="failed"),
    ]
    return Figure(
        SequenceDiagram(["Bob", "s1", "Manager", "Alice", "s2"], events),
        alt="The reply to s1's cutover is lost. Alice writes eggs to s2, and Bob then "
        "reads a cart without eggs from s1.",
        caption="Without fencing, s1 serves a stale read after it has been replaced.",
    )


def replica_grid() -> Figure:
    """Draw three shards with two replicas each on three servers."""
    servers = ("s1", "s2", "s3")
    rows: list[list[Content]] = [[None, *(Text(name, bold=True) for name in servers)]]
    for number, name in enumerate("ABC"):
        chips = {
            servers[number]: Chip("primary", tone="new"),
            servers[(number + 1) % 3]: Chip("backup"),
        }
        rows.append([Text(f"Shard {name}", bold=True), *map(chips.get, servers)])
    return Figure(
        Grid(rows, gap=10),
        alt="Each of three servers is the primary of one shard and the backup of "
        "another.",
        caption="Partitioning creates the rows. Replication fills two cells of each.",
    )
