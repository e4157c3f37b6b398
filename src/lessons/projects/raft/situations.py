"""The situations in which a whole cluster must make progress without new commands."""

from collections.abc import Callable, Iterator
from itertools import count

from lessons.projects.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Applied,
    RequestVote,
    Submit,
)
from lessons.projects.raft.script import RaftScript
from lessons.projects.script import Stuck, User
from lessons.trace import Noted, Sent, Started

PATIENCE = 6.0  # Seconds.
# Servers that stand on a common tick of 100 ms can split four votes in five.
SPLIT_PATIENCE = 24.0  # Further seconds, if votes are still being split.
MAX_COMMANDS = 10  # In a row, each of which an election has interrupted.


class Servers:
    """Starts a cluster, and follows it through its messages and state machines.

    Attributes:
        may_conflict: False until stage 3. A run then ends if its lost message leads to
            a new leader, whose log could conflict with the others.
        reachable: The servers that are neither down nor cut off.
        leader: The sender of AppendEntries in the latest term that has one.
        term: That term.
        members: The servers that have sent or answered AppendEntries in that term.
        positions: How many commands each server has applied since it started.
        places: The position at which each command was applied.
        candidates: The servers that have asked for votes, by term.
        answered: The commands for which Alice has been sent Applied.
    """

    def __init__(
        self,
        script: RaftScript,
        size: int = 3,
        max_log_entries: int | None = None,
        may_conflict: bool = True,
    ) -> None:
        self.may_conflict = may_conflict
        self.script = script
        self.names = [f"n{number}" for number in range(1, size + 1)]
        self.reachable = list(self.names)
        self.leader = ""
        self.term = 0
        self.members: set[str] = set()
        self.positions = dict.fromkeys(self.names, 0)
        self.places: dict[str, int] = {}
        self.candidates: dict[int, set[str]] = {}
        self.answered: set[str] = set()
        self._commands = (f"c{number}" for number in count(1))
        server = script.solution.RaftServer
        script.sim.add(self.names, server, max_log_entries=max_log_entries)
        script.sim.add("alice", User)

    def _observe(self) -> None:
        for event in self.script.news():
            match event:
                case Sent(message=AppendEntries(term)) if term > self.term:
                    self.leader = event.node
                    self.term = term
                    self.members = {event.node}
                case Sent(message=AppendEntriesResponse(self.term)):
                    self.members.add(event.node)
                case Sent(message=RequestVote(term)) if event.node in self.reachable:
                    self.candidates.setdefault(term, set()).add(event.node)
                case Sent(to="alice", message=Applied(command)):
                    self.answered.add(command)
                case Started():
                    self.positions[event.node] = 0
                    self.members.discard(event.node)
                case Noted(facts={"checked": True, "state": state, **facts}):
                    self.positions[event.node] = state.position
                    if "command" in facts:
                        self.places[facts["command"]] = state.position

    def _settle(self, stuck: Callable[[], Iterator[Stuck]]) -> None:
        """Wait for progress, and for longer if split votes have prevented it."""
        try:
            self.script.settle(stuck, PATIENCE)
        except Stuck:
            terms = [term for term in self.candidates if term > self.term]
            if not any(len(self.candidates[term]) > 1 for term in terms):
                raise
            self.script.tell(f"{PATIENCE:g} s pass, in which votes are split.")
            self.script.settle(stuck, SPLIT_PATIENCE)

    @property
    def followers(self) -> list[str]:
        """The reachable servers other than the leader."""
        return [name for name in self.reachable if name != self.leader]

    def cut_off(self, name: str) -> None:
        """Lose all messages between this server and the others."""
        self.script.tell(f"All messages from and to {name} are lost from now on.")
        self.script.sim.faults.isolate(name)
        self.reachable.remove(name)

    def reconnect(self) -> None:
        """Repair the network."""
        self.script.tell("The network is repaired.")
        self.script.sim.faults.heal()
        self.reachable = list(self.names)

    def restart(self, *names: str) -> None:
        """Crash these servers, and start them again."""
        self.script.tell(f"A crash and a restart of {', '.join(names)}.")
        self.script.restart(*names)

    def elect(self) -> None:
        """Wait until all reachable servers have the same leader."""

        def stuck() -> Iterator[Stuck]:
            self._observe()
            if self.leader not in self.members.intersection(self.reachable):
                names = ", ".join(self.reachable)
                yield Stuck(self.reachable[0], f"none of {names} has become the leader")
            for name in sorted(set(self.reachable) - self.members):
                yield Stuck(name, f"{name} has not answered the leader, {self.leader}")

        self._settle(stuck)
        self.script.tell(f"{self.leader} leads term {self.term}.")

    def submit(self, number: int = 1) -> str:
        """Send new commands to the leader, and return the last."""
        commands = [next(self._commands) for _ in range(number)]
        self.script.tell(f"Alice submits {', '.join(commands)} to {self.leader}.")
        for command in commands:
            self.script.send("alice", self.leader, Submit(command))
        return commands[-1]

    def replicate(self, number: int = 1) -> None:
        """Submit commands, and wait until all reachable servers have applied them."""
        self.command = self.submit(number)
        self.command_term = self.term
        self.catch_up()

    def catch_up(self) -> None:
        """Wait for the latest command. Only a new leader is given another one."""
        for _ in range(MAX_COMMANDS):
            self._settle(self._behind)
            if self.term == self.command_term:
                return
            if self.script.lost and not self.may_conflict:
                return
            self.script.tell(f"{self.leader} leads term {self.term}.")
            self.command = self.submit()
            self.command_term = self.term
        reason = f"the leader was replaced during each of {MAX_COMMANDS} commands"
        raise Stuck(self.leader, reason)

    def _behind(self) -> Iterator[Stuck]:
        self._observe()
        if self.term > self.command_term:
            return
        command = self.command
        for name in (self.leader, *self.followers):
            if (
                command not in self.places
                or self.positions[name] < self.places[command]
            ):
                role = "the leader" if name == self.leader else "the follower"
                yield Stuck(name, f"{role} {name} has not applied {command}")
        if command not in self.answered:
            reason = f"{self.leader} has applied {command}, but sent Alice no Applied"
            yield Stuck(self.leader, reason)


def FirstElection(script: RaftScript) -> None:
    """The servers elect a leader, whose heartbeats all the others answer.

    Three servers start.
    """
    script.allow_loss()
    Servers(script).elect()


def ElectionByBareMajority(script: RaftScript) -> None:
    """Any majority elects a leader, even if it includes a former leader.

    The leader of three servers is cut off. It returns, and the next one is cut off.
    """
    servers = Servers(script)
    servers.elect()
    script.allow_loss()
    servers.cut_off(servers.leader)
    servers.elect()
    servers.reconnect()
    servers.elect()
    servers.cut_off(servers.leader)
    servers.elect()


def LoneCommand(script: RaftScript) -> None:
    """A command is answered, and applied by every server, even if no other follows.

    Three servers elect a leader, which receives one command.
    """
    servers = Servers(script, may_conflict=False)
    servers.elect()
    script.allow_loss()
    servers.replicate()


def BareMajority(script: RaftScript) -> None:
    """A leader commits with the smallest majority, which includes the leader itself.

    Two of five servers receive nothing. The leader gets three commands at once.
    """
    servers = Servers(script, size=5, may_conflict=False)
    servers.elect()
    for name in servers.followers[:2]:
        servers.cut_off(name)
    script.allow_loss()
    servers.replicate(3)


def LaggingFollower(script: RaftScript) -> None:
    """A new leader goes back in its log until a follower that lags accepts its entries.

    One of five servers is paused, and misses three commands and a change of leader.
    """
    servers = Servers(script, size=5, may_conflict=False)
    servers.elect()
    # If it ran, it could be elected with its shorter log, which only stage 3 prevents.
    lagging = servers.followers[0]
    servers.cut_off(lagging)
    script.sim.faults.pause(lagging)
    servers.replicate(3)
    old = servers.leader
    servers.cut_off(old)
    servers.elect()
    servers.replicate()
    script.tell(f"{lagging} resumes, but its requests for votes are lost.")
    # If the votes were lost instead, granting them would keep the others from standing.
    script.hold(lambda p: p.sender == lagging and type(p.message) is RequestVote)
    servers.reconnect()
    servers.cut_off(old)
    script.sim.faults.resume(lagging)
    script.allow_loss()
    servers.catch_up()


def ConflictingLog(script: RaftScript) -> None:
    """A leader repairs a log that conflicts with its own.

    A leader is cut off with commands that no other server has. Its successor commits
    other commands, and is cut off in turn when the first leader returns.
    """
    servers = Servers(script)
    servers.elect()
    servers.replicate()
    old = servers.leader
    script.hold(lambda packet: packet.sender == old)
    servers.submit(4)
    script.wait(0.02)
    servers.cut_off(old)
    script.stop_holding()
    servers.elect()
    servers.replicate(2)
    _swap_leader(servers)


def _swap_leader(servers: Servers) -> None:
    servers.reconnect()
    servers.cut_off(servers.leader)
    servers.script.allow_loss()
    servers.elect()
    servers.replicate()


def RestartedFollower(script: RaftScript) -> None:
    """A restarted follower applies the log again, without waiting for a new command.

    Three servers apply three commands. Half a second later, a follower restarts.
    """
    servers = Servers(script)
    servers.elect()
    servers.replicate(3)
    script.wait(0.5)
    script.allow_loss()
    servers.restart(servers.followers[0])
    servers.catch_up()


def RestartedMajority(script: RaftScript) -> None:
    """After all servers have crashed, any majority of them can go on.

    Three servers apply three commands. The leader is cut off, and all restart.
    """
    _restart_majority(Servers(script), 3)


def _restart_majority(servers: Servers, commands: int) -> None:
    servers.elect()
    servers.replicate(commands)
    servers.cut_off(servers.leader)
    servers.script.allow_loss()
    servers.restart(*servers.names)
    servers.elect()
    servers.replicate()


def _missed_snapshot(script: RaftScript) -> Servers:
    servers = Servers(script, max_log_entries=4)
    servers.elect()
    absent = servers.followers[0]
    servers.cut_off(absent)
    # Once it is down, it starts no elections, which would lead to a further command.
    script.tell(f"{absent} crashes.")
    script.crash(absent)
    for _ in range(6):
        servers.replicate()
    script.tell(f"{absent} restarts.")
    script.restart(absent)
    return servers


def MissedSnapshot(script: RaftScript) -> None:
    """A follower that returns receives the snapshot, and then the entries after it.

    With max_log_entries=4, one of three servers misses six commands.
    """
    servers = _missed_snapshot(script)
    script.allow_loss()
    servers.reconnect()
    servers.catch_up()


def SnapshotFromNewLeader(script: RaftScript) -> None:
    """A new leader sends its snapshot to a follower that turns out to need it.

    With max_log_entries=4, one of three servers misses six commands. When it returns,
    the leader is cut off.
    """
    _swap_leader(_missed_snapshot(script))


def RestartFromSnapshots(script: RaftScript) -> None:
    """Servers that have discarded their whole logs can restart and go on.

    With max_log_entries=1, three servers apply two commands. The leader is cut off, and
    all restart.
    """
    _restart_majority(Servers(script, max_log_entries=1), 2)
