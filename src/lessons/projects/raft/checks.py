"""The stages of the Raft project."""

from itertools import count
from types import ModuleType

from lessons.node import Client, Invocation
from lessons.projects.project import Project, Scenario, Stage
from lessons.projects.raft import models, properties, rules, situations, view
from lessons.projects.raft.messages import Applied, NotLeader, Submit
from lessons.projects.raft.script import RaftScript
from lessons.projects.testbed import (
    ADVERSARY,
    ALL_FAULTS,
    NETWORK_FAULTS,
    Adversary,
    Testbed,
)
from lessons.sim import Simulation, Uniform

SERVERS = ("n1", "n2", "n3", "n4", "n5")
SLOW = Uniform(0.001, 0.04)
CALM = 5.0
END = CALM + 4.0


class User(Client):
    """Submits commands to the server that it believes to be the leader."""

    def start(self) -> None:
        self.leader = self.peers[0]
        self.pending: dict[str, Invocation] = {}
        self.is_waiting = False

    def ask_submit(self, command: str, size: int = 0) -> None:
        """Send a command once, padded to ``size`` characters."""
        if self.is_waiting and self.rng.random() < 0.3:
            self.leader = self.rng.choice(self.peers)
        self.is_waiting = True
        self.send(self.leader, Submit(command.ljust(size, ".")))

    async def ask_submit_until_applied(self) -> None:
        """Keep submitting new commands until one has been applied."""
        operation = self.begin("submit until applied")
        for attempt in count(1):
            self.pending[f"last{attempt}"] = operation
            self.send(self.peers[attempt % len(self.peers)], Submit(f"last{attempt}"))
            await self.sleep(0.15)
            if not self.pending:
                return

    def on_applied(self, sender: str, reply: Applied) -> None:
        """Remember the leader."""
        self.leader = sender
        self.is_waiting = False
        if reply.command in self.pending:
            self.pending[reply.command].ok(reply.position)
            self.pending.clear()

    def on_not_leader(self, sender: str, reply: NotLeader) -> None:
        """Try another server next time."""
        self.leader = reply.leader or self.rng.choice(self.peers)


class LeaderHunter(Adversary):
    """Cuts off one leader after another."""

    def start(self) -> None:
        super().start()
        self.isolated: str | None = None

    def ask_isolate_leader(self, command: str | None = None) -> None:
        """Swap the isolated server for the leader, and perhaps give that a command."""

        def isolate(leader: str, time: float) -> None:
            if self.bed.triggers:
                self.bed.triggers.clear()
                self.after(time - self.now, self._isolate, leader, command)

        for name in self.bed.servers:
            if name != self.isolated:
                self.when_sent("AppendEntries", isolate, name)

    def _isolate(self, leader: str, command: str | None) -> None:
        self.isolated = leader
        self.note("isolates", leader=leader, checked=True)
        self.bed.sim.at(self.now).heal()
        self.bed.separate([leader], self.now)
        if command is not None:
            self.send(leader, Submit(command))

    def on_applied(self, sender: str, reply: Applied) -> None:
        """Ignore the reply, which the properties check."""

    def on_not_leader(self, sender: str, reply: NotLeader) -> None:
        """Ignore the reply."""


def _cluster(
    seed: int,
    solution: ModuleType,
    size: int = 3,
    sync: float = 0.002,
    max_log_entries: int | None = None,
) -> Testbed:
    bed = Testbed(seed, CALM, sync=sync, adversary=LeaderHunter)
    bed.add_servers(
        SERVERS[:size], solution.RaftServer, max_log_entries=max_log_entries
    )
    return bed


def _with_commands(bed: Testbed, number: int, size: int = 0) -> Simulation:
    """Add clients that submit commands during the faults, and one afterwards."""
    bed.sim.add(["alice", "bob"], User)
    for index, time in enumerate(bed.times(number, 0.5, CALM), start=1):
        bed.ask(time, bed.rng.choice(["alice", "bob"]), "submit", f"c{index}", size)
    bed.ask(CALM + 1.5, "alice", "submit_until_applied")
    return bed.sim


def lost_leader(seed: int, solution: ModuleType) -> Simulation:
    """Three servers elect a leader, which is then cut off for a while."""
    bed = _cluster(seed, solution)
    bed.ask(2.0, ADVERSARY, "isolate_leader")
    return bed.sim


def contested_elections(seed: int, solution: ModuleType) -> Simulation:
    """Five servers hold elections despite partitions, pauses and slow messages."""
    bed = _cluster(seed, solution, 5)
    bed.sim.at(0.0).set_link(loss=0.05, duplicate=0.2, latency=SLOW)
    bed.random_faults(("partition", "partition", "pause"), every=0.3)
    for time in bed.times(8, 0.5, CALM):
        bed.sim.at(time).replay_messages(15)
    return bed.sim


def steady_leader(seed: int, solution: ModuleType) -> Simulation:
    """Clients submit commands to three servers on a reliable network."""
    return _with_commands(_cluster(seed, solution), 20)


def unreliable_network(seed: int, solution: ModuleType) -> Simulation:
    """Clients submit commands while messages are lost, duplicated and reordered."""
    bed = _cluster(seed, solution)
    bed.sim.at(0.5).set_link(loss=0.1, duplicate=0.3, latency=SLOW)
    return _with_commands(bed, 60)


def partitions(seed: int, solution: ModuleType) -> Simulation:
    """Clients submit commands during partitions and pauses, and old messages return."""
    bed = _cluster(seed, solution, 5 if seed % 4 == 0 else 3)
    bed.sim.at(0.5).set_link(loss=0.1, duplicate=0.1)
    bed.random_faults(("partition", *NETWORK_FAULTS), every=0.35)
    for time in bed.times(8, 1.0, CALM):
        bed.sim.at(time).replay_messages(10)
    return _with_commands(bed, 50)


def short_lived_leaders(seed: int, solution: ModuleType) -> Simulation:
    """Each leader is cut off in turn, some with a command that no other server has."""
    bed = _cluster(seed, solution)
    for number in range(1, 6):
        command = f"c{number}" if number <= 2 or bed.rng.random() < 0.3 else None
        bed.ask(0.85 * number, ADVERSARY, "isolate_leader", command)
    return _with_commands(bed, 0)


def forgetful_voter(seed: int, solution: ModuleType) -> Simulation:
    """n3 crashes just after voting for n1, and n2 then asks for its vote."""
    bed = _cluster(seed, solution, sync=0.005)
    at = bed.sim.at
    for name in bed.servers:
        at(1.5).crash(name)
    # Paused for longer than any election timeout, both will campaign when resumed.
    for name, resumes in (("n1", 3.0), ("n2", 3.06)):
        at(1.6).restart(name)
        at(1.62).pause(name)
        at(resumes).resume(name)
    at(2.9).cut("n3", "n1")
    at(2.98).restart("n3")
    bed.ask(2.99, ADVERSARY, "crash_after_sending", "RequestVoteResponse", 0.001, "n3")
    return _with_commands(bed, 0)


def power_cuts(seed: int, solution: ModuleType) -> Simulation:
    """All servers crash just after a client is answered. The leader restarts last."""
    bed = _cluster(seed, solution, sync=0.015)
    for time in (1.2, 3.2):
        bed.ask(time, ADVERSARY, "crash_all_after_sending", "Applied", 1.2)
    return _with_commands(bed, 30)


def crashes(seed: int, solution: ModuleType) -> Simulation:
    """Clients submit commands while servers crash and the network fails."""
    bed = _cluster(seed, solution)
    bed.random_faults(ALL_FAULTS, every=0.35, duration=0.5)
    return _with_commands(bed, 50)


def long_absence(seed: int, solution: ModuleType) -> Simulation:
    """One server is down while the others apply many commands."""
    bed = _cluster(seed, solution, max_log_entries=10)
    bed.outage(bed.rng.choice(bed.servers), 0.3, CALM)
    for time in (CALM - 0.01, END - 0.01):
        bed.ask(time, ADVERSARY, "measure_disks")
    return _with_commands(bed, 130, size=100)


def crashes_with_snapshots(seed: int, solution: ModuleType) -> Simulation:
    """Servers take frequent snapshots while they crash and old messages return."""
    bed = _cluster(seed, solution, max_log_entries=3)
    bed.sim.at(0.5).set_link(loss=0.1, duplicate=0.1)
    bed.random_faults(("partition", "crash", "crash"), duration=0.5)
    for time in bed.times(10, 1.5, CALM):
        bed.sim.at(time).replay_messages(30)
    return _with_commands(bed, 70)


ELECTIONS = (properties.OneVotePerTerm, properties.ElectionSafety)
SETTLED = (properties.StableLeader, properties.FewMessages)
REPLICATION = (
    properties.CommitsHaveMajorities,
    properties.StateMachineSafety,
    properties.NoRollback,
    properties.RepliesAreTrue,
    properties.Progress,
)
LOG = (*ELECTIONS, *REPLICATION)
COMPLETE = (*ELECTIONS, properties.LeaderCompleteness, *REPLICATION)

PROJECT = Project(
    "Raft",
    ["RaftServer"],
    [
        Stage(
            "Leader election",
            [
                Scenario(lost_leader, END, (*ELECTIONS, *SETTLED, properties.Failover)),
                Scenario(contested_elections, END, (*ELECTIONS, *SETTLED)),
            ],
            seeds=60,
            rules=[rules.KeepTime, rules.GrantFreeVotes],
            situations=[situations.FirstElection, situations.ElectionByBareMajority],
        ),
        Stage(
            "Log replication",
            [
                Scenario(steady_leader, END, (*LOG, properties.Redirection)),
                Scenario(unreliable_network, END, LOG, properties.leader_has_changed),
            ],
            seeds=40,
            situations=[
                situations.LoneCommand,
                situations.BareMajority,
                situations.LaggingFollower,
            ],
            rules=[rules.WaitForMajority, rules.OnlyLeadersAppend],
        ),
        Stage(
            "Leader changes",
            [
                Scenario(partitions, END, COMPLETE),
                Scenario(short_lived_leaders, END, COMPLETE),
            ],
            seeds=80,
            situations=[situations.ConflictingLog],
            rules=[rules.CommitOwnTermOnly, rules.ForgetOldAcknowledgements],
        ),
        Stage(
            "Persistence",
            [
                Scenario(forgetful_voter, END, COMPLETE),
                Scenario(power_cuts, END, COMPLETE),
                Scenario(crashes, END, COMPLETE),
            ],
            seeds=90,
            situations=[situations.RestartedFollower, situations.RestartedMajority],
        ),
        Stage(
            "Snapshots",
            [
                Scenario(long_absence, END, (*COMPLETE, properties.BoundedDisk)),
                Scenario(crashes_with_snapshots, END, COMPLETE),
            ],
            seeds=50,
            situations=[
                situations.MissedSnapshot,
                situations.SnapshotFromNewLeader,
                situations.RestartFromSnapshots,
            ],
            rules=[rules.SnapshotsKeepTheVote],
        ),
    ],
    script=RaftScript,
    pictures=view.pictures,
    steps=view.steps,
    models=[models.Voting, models.Campaigning, models.Following, models.Leading],
)
