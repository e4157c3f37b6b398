"""Simulations of the whole platform, including the services it depends on."""

from __future__ import annotations

from collections.abc import Coroutine, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any, TypeVar, cast

from lessons.agreement.configuration import ConfigServer
from lessons.agreement.locks import LockServer
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import Limits
from lessons.check import Sweep, input_sweep, invariant, variant
from lessons.check.sweeps.work import sent
from lessons.dataflow.message_queue import Broker
from lessons.dataflow.stream_processing import (
    END_OF_TIME,
    JobCoordinator,
    StreamEdge,
    StreamServices,
    StreamSpec,
    StreamStep,
    StreamTask,
    StreamWorker,
    Topology,
)
from lessons.dataflow.stream_processing.study import minimal_scenarios
from lessons.dataflow.stream_processing.study.checks.file_input import (
    FileAnalyst,
    InputDirectory,
)
from lessons.dataflow.stream_processing.study.checks.harness import random_silence
from lessons.dataflow.stream_processing.study.checks.invariants import (
    RULES,
    AllResultsArrive,
    CommittedResultsAreInFiles,
    WindowsClose,
)
from lessons.dataflow.stream_processing.study.checks.workload import (
    SERVICES,
    Analyst,
    ClickAnalyst,
    ClickWindows,
    SharedDirectory,
    counting,
    with_sink,
)
from lessons.dataflow.stream_processing.study.view import (
    WatchedCheckpoints,
    worker_with,
)
from lessons.dataflow.stream_processing.topology import Library
from lessons.minimal.stream_processing import Restore
from lessons.node import Node
from lessons.sim import Constant, DiskModel, Exponential, Link, Nemesis, Simulation
from lessons.trace import Started

T = TypeVar("T")
WORKERS = ("w1", "w2")
STEADY = Link(Constant(0.001))
NEMESIS = Nemesis(every=0.4, duration=0.5)
# Simulated seconds until all faults are healed.
TRIAL = 2.2
# Services from earlier chapters, with their state left out of traces.
LOCKS, CONFIG, QUEUE = (
    variant(kind, watched=()) for kind in (LockServer, ConfigServer, Broker)
)
PROMPT_QUEUE = variant(QUEUE, "Broker", cleanup_interval=0.5)


def platform(
    sim: Simulation,
    library: Library,
    worker: type[Node] = StreamWorker,
    services: StreamServices = SERVICES,
    forgetful: bool = False,
    **options: Any,
) -> None:
    """Add all servers. Services from earlier chapters get a single node each.

    If ``forgetful``, no lease, session or transaction lasts more than 3 seconds.
    ``options`` are passed to the workers.
    """
    broker, lease = (PROMPT_QUEUE, 3.0) if forgetful else (QUEUE, 10.0)
    if forgetful:
        options["transaction_timeout"] = 3.0
    sim.add(
        "locks",
        LOCKS,
        voters=services.locks,
        options=RaftConfig(election_timeout=(0.06, 0.06)),
        limits=Limits(idle=3.0) if forgetful else None,
    )
    sim.add("config", CONFIG, servers=services.locks, bake=10.0)
    sim.add("queue", broker, store=services.locks, session=2.0, lease=lease, lag=3.0)
    sim.add("store", WatchedCheckpoints)
    sim.add(services.coordinators, JobCoordinator, services=services)
    sim.add(WORKERS, worker, services=services, library=library, **options)


def clicking(
    sim: Simulation,
    topology: Topology,
    version: Any = StreamTask,
    lateness: int = 0,
    services: StreamServices = SERVICES,
    servers: Mapping[str, Any] | None = None,
    **phones: int,
) -> Simulation:
    """Add the platform, Alice's counting job and the invariants.

    ``version`` replaces one component, for example with a naive design. ``servers``
    holds further arguments for ``platform``.
    """
    library = {"count": partial(ClickWindows, lateness)}
    platform(sim, library, worker_with(version), services, **servers or {})
    sim.add(
        "alice",
        ClickAnalyst,
        library=library,
        topology=topology,
        services=services,
        **phones,
    )
    sim.set_invariants(RULES)
    return sim


class SpillingTask(StreamTask):
    """Keeps all keyed state in the storage engine, so that small runs exercise it."""

    cached_keys = 0


class ChunkingTask(SpillingTask):
    """Saves and loads even a small snapshot in several chunks."""

    chunk_size = 64


def trial(
    seed: int | str,
    version: Any = SpillingTask,
    forgetful: bool = False,
    directory: type[SharedDirectory] = SharedDirectory,
) -> Simulation:
    """Run out-of-order clicks, a tunnel and a rescaling under random faults.

    Results go to a topic and to files. If ``forgetful``, sessions and transactions time
    out quickly, and clicks expire after two seconds.
    """
    network = Link(Exponential(0.001, minimum=0.0005))
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.0005, keep=0.5, tear=0.25)
    )
    rng = sim.world.rng_for("trial")
    services = replace(SERVICES, coordinators=("c1", "c2"))
    pick = rng.choice
    topology = counting(
        pick((1, 2)),
        pick((1, 2)),
        pick((1, 2)),
        out_of_orderness=pick((0, 400)),
        idle=pick((0, 0.3)),
        checkpoint_interval=0.2,
    )
    export = StreamStep("export", "upsert", 1, "panes", connector="files")
    topology = with_sink(topology, export, StreamEdge("count", "export"))
    if forgetful:
        failed = StreamEdge("read", "report", output="failed")
        topology = with_sink(topology, StreamStep("report", "sink", 1, "gaps"), failed)
    servers = {"forgetful": forgetful, "connectors": {"files": directory()}}
    phones = {"clicks": 10, "disorder": 400, "retention": 2000 if forgetful else 0}
    clicking(sim, topology, version, pick((0, 200)), services, servers, **phones)
    sim.set_invariants((*RULES, CommittedResultsAreInFiles))
    sim.at(0.5 + rng.random()).ask("alice", "tunnel", [0.6])
    sim.at(0.8 + rng.random()).ask("alice", "rescale", [pick((1, 1, 2, 3))])
    sim.apply(
        NEMESIS.plan(rng, (*WORKERS, *services.coordinators, "store"), 0.5, TRIAL)
    )
    return sim


def file_source(seed: int | str) -> Simulation:
    """Count clicks from growing files, with a rescaling and random faults."""
    network = Link(Exponential(0.001, minimum=0.0005))
    sim = Simulation(seed, network=network, invariants=RULES)
    rng = sim.world.rng_for("file_source")
    topology = counting(1, rng.choice((1, 2)), checkpoint_interval=0.2)
    source, *others = topology.steps
    topology = replace(topology, steps=(replace(source, connector="files"), *others))
    files = InputDirectory()
    library = {"count": ClickWindows}
    platform(sim, library, worker_with(StreamTask), connectors={"files": files})
    sim.add("alice", FileAnalyst, directory=files, library=library, topology=topology)
    sim.at(0.8 + rng.random()).ask("alice", "rescale", [rng.choice((1, 2))])
    sim.apply(NEMESIS.plan(rng, (*WORKERS, "c1", "store"), 0.5, TRIAL))
    return sim


class LocalPlatform:
    """A simulated platform that tests and notebooks drive step by step."""

    def __init__(
        self,
        library: Library,
        streams: Sequence[StreamSpec],
        seed: int = 1,
        **options: Any,
    ) -> None:
        self.sim = Simulation(seed, network=STEADY)
        self.streams = {stream.name: stream for stream in streams}
        platform(self.sim, library, **options)
        self.sim.add("alice", Analyst, library=library)
        self.sim.run(0.2)
        self.alice = cast(Any, self.sim.node("alice"))
        self.do(self.alice.create(streams))

    def do(self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine as Alice, for at most 60 simulated seconds."""
        return self.sim.complete("alice", work, timeout=60.0)

    def until(self, condition: Any) -> None:
        """Run until ``condition()``. Raises TimeoutError after 60 simulated seconds."""
        end = self.sim.now + 60
        while not condition():
            if self.sim.now > end:
                raise TimeoutError("it has not happened within 60 virtual seconds")
            self.sim.step()

    def wait(self, seconds: float) -> None:
        """Advance the simulation by this many seconds."""
        self.sim.run(self.sim.now + seconds)

    def submit(
        self, topology: Topology, name: str = "job", savepoint: str = ""
    ) -> None:
        """Deploy a job, and start it."""
        self.do(self.alice.submit(topology, name, savepoint))

    def publish(self, stream: str, values: Sequence[Any]) -> None:
        """Write records to a stream."""
        self.do(self.streams[stream].publish(self.alice.producer, values))

    def finish(self, name: str = "job") -> Mapping[str, list[Any]]:
        """End the input, stop the job once it is done, and return its results."""
        for stream in self.streams.values():
            if stream.time:
                self.do(stream.finish(self.alice.producer))
        self.until(lambda: self._at_end(name))
        self.do(self.alice.catalogue.stop(name))
        self.do(self.alice.catch_up())
        return {stream: self.alice.results(stream) for stream in self.streams}

    def _at_end(self, name: str) -> bool:
        nodes: Any = {
            node.name: self.sim.node(node.name)
            for node in self.sim.state.values()
            if node.up
        }
        master = nodes["c1"].masters.get(name)
        if not (master and master.deployment and master.workers.keys() <= nodes.keys()):
            return False
        shares = [
            nodes[worker].attempts.get(master.control.attempt)
            for worker in master.workers
        ]
        return all(
            share
            and all(task.operator.watermark == END_OF_TIME for task in share.values())
            for share in shares
        )


def resubmitted(seed: int) -> Simulation:
    """Alice deletes her job at a random time, and submits it again."""
    rng = Random(seed)
    topology = counting(rng.randint(1, 2), 1)
    sim = clicking(Simulation(seed, network=STEADY), topology, clicks=5)
    sim.at(rng.uniform(0.5, 1.8)).ask("alice", "resubmit")
    return sim


@invariant("The sink never begins the same epoch twice, even after a crash.")
def EpochsAreNotReused(sim: Simulation) -> Iterator[str]:
    """A task could not tell the records of the two attempts apart."""
    starts = sim.trace.only(Started)
    begun: dict[int, int] = {}
    for event in sent(sim, Restore):
        life = sum(it.node == event.node and it.index < event.index for it in starts)
        if begun.setdefault(event.message.epoch, life) != life:
            yield f"the sink restarts, and begins epoch {event.message.epoch} again"


SWEEPS = {
    "clicks": Sweep(
        partial(trial, version=ChunkingTask),
        TRIAL,
        AllResultsArrive,
        name="clicks",
        aimed=True,
    ),
    "file_source": Sweep(file_source, TRIAL, AllResultsArrive, aimed=True),
    "minimal": Sweep(
        minimal_scenarios.faulty, 4.0, AllResultsArrive, aimed=True, asynchronous=True
    ),
    "resubmitted": Sweep(resubmitted, TRIAL, AllResultsArrive),
    "idle_phone": Sweep(random_silence, 4.5, WindowsClose),
    "minimal_inputs": input_sweep(minimal_scenarios.SameKeySameCounter),
}
SWEEPS["minimal_syncs"] = replace(
    SWEEPS["minimal"], final_checks=(EpochsAreNotReused, *SWEEPS["minimal"].checks)
).crashing_before_sync("*")
LISTING_SWEEPS = {"minimal_inputs": 10, "minimal": 60, "minimal_syncs": 3}
