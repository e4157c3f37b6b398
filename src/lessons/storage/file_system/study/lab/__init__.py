"""A file of two chunks, whose replicas the reader can read one by one."""

from __future__ import annotations

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.minimal.file_system import (
    ChunkServer,
)
from lessons.storage.file_system.study.lab.board import FileBoard
from lessons.storage.file_system.study.minimal_scenarios import (
    NoLeaseServer,
)

NAIVE = "no heartbeat lease"
CUT = Step("Click the heartbeat of c3 to cut its link.", ask("link", "c3"))
READ = Step("Click the replica on c3 to read it.", ask("read", "c3", 0))
CHALLENGES = (
    Challenge(
        "Make a replica stale.",
        situation="Every replica has the master's version, 1.",
        hint="The master raises a version only when a write fails.",
        explanation="The write failed without that server, so the master moved the "
        "survivors to a new version. The old number marks the stale replica.",
        goal=lambda board: board.stale(0) or board.stale(1),
        solution=[
            Step("Click c3 to crash it.", ask("power", "c3")),
            Step("Click Alice's chunk 0 to write it.", ask("write", 0)),
        ],
        near_misses=[
            (
                lambda board: board.cut and not board.down,
                "Writes bypass the master, so they still reach that server.",
            )
        ],
    ),
    Challenge(
        "Make a running server refuse to serve an up-to-date replica.",
        situation="All four servers hold a heartbeat lease.",
        hint="How does a server know that it is up to date?",
        explanation="Without a lease, the server cannot tell whether the master has "
        "left it out of a new version. Refusing is safe, but costs availability.",
        goal=lambda board: board.refused_current,
        solution=[CUT, READ],
        near_misses=[(lambda board: board.down, "The server must be running.")],
    ),
    Challenge(
        "Without leases, make Bob read a word that has been overwritten.",
        situation="c3 is down, and has missed a write. These servers have no leases.",
        hint="The first heartbeat after a restart tells c3 that it is stale.",
        explanation="c3 serves its replica until the master objects, and the master "
        "cannot warn a server that it cannot reach.",
        goal=lambda board: board.served_stale,
        solution=[CUT, Step("Click c3 to restart it.", ask("power", "c3")), READ],
        near_misses=[
            (
                lambda board: (
                    "c3" not in board.down and board.sim.node("c3").current_versions
                ),
                "c3 now knows the version. Crash it, and restart it with its link cut.",
            )
        ],
        parameters={"design": NAIVE},
        setup=[("power", ["c3"]), ("write", [0])],
        correct={"design": CORRECT},
        comparison="Cut off from the master, the server has no lease, so it refuses. "
        "Bob can ask another replica.",
    ),
)

LAB = BoardLab(
    "storage/file_system",
    FileBoard,
    title="Read from any replica. Can you get old data?",
    caption="A file of two chunks, each on three of the four chunkservers.",
    instructions="Click Alice's chunk to write, a replica to read, a server to crash "
    "or restart it, or its heartbeat to cut the link.",
    challenges=CHALLENGES,
    parameters={
        "design": Choice(
            {CORRECT: ChunkServer, NAIVE: NoLeaseServer},
            help="The listing, or a naive design.",
        )
    },
)
