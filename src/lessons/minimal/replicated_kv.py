"""A linearizable key-value store on Raft (Ongaro's thesis, chapter 6).

``lessons.agreement.replicated_kv`` adds reads that bypass the log, transactions,
expiring keys, watches, snapshots, the expiry of sessions and the validation of
commands.
"""

import json
from dataclasses import asdict, dataclass

from lessons.minimal.raft import ProposalResult, Propose, RaftServer
from lessons.node import Client, TimedOut

Result = str | bool | None


@dataclass(frozen=True)
class Command:
    """An operation and its arguments, with an ID that every retry repeats."""

    operation: str
    args: list[str | None]
    session: str = ""  # Together, these two fields identify the request.
    sequence: int = 0

    def encode(self) -> str:
        """Return the command as JSON, because Raft's log holds strings."""
        return json.dumps(asdict(self))

    @staticmethod
    def decode(text: str) -> "Command":
        """Return the command that ``encode`` turned into this text."""
        return Command(**json.loads(text))


class Store:
    """A dictionary whose results depend only on the commands that it has executed."""

    def __init__(self) -> None:
        self.data: dict[str, str] = {}

    def execute(self, command: Command) -> Result:
        """Execute one command, and return its result."""
        match command.operation, command.args:
            case "get", [str(key)]:
                return self.data.get(key)
            case "put", [str(key), str(value)]:
                self.data[key] = value
                return "OK"
            case "append", [str(key), str(suffix)]:
                self.data[key] = self.data.get(key, "") + suffix
                return "OK"
            case "cas", [str(key), expected, str(value)]:
                if self.data.get(key) != expected:
                    return False
                self.data[key] = value
                return True
        # An exception would crash every replica, and again after every restart.
        return "invalid command"


@dataclass(frozen=True)
class Session:
    """The sequence number and the result of a client's latest executed request."""

    sequence: int
    result: Result


class KVServer(RaftServer):
    """A Raft server whose state machine is a store and a session table."""

    def start(self) -> None:
        # Neither is saved to disk. After a restart, the log is applied again.
        self.store = Store()
        self.sessions: dict[str, Session] = {}
        super().start()

    def apply(self, command: str) -> str:
        """Apply a committed entry. Raft calls this on every server, in log order."""
        return json.dumps(self.apply_once(Command.decode(command)))

    def apply_once(self, command: Command) -> Result:
        """Execute a command unless it is a duplicate (thesis, section 6.3)."""
        latest = self.sessions.get(command.session, Session(0, None))
        if command.sequence < latest.sequence:
            return None  # The client has moved on, and will ignore this response.
        if command.sequence == latest.sequence:
            return latest.result  # A retry gets the original result.
        result = self.store.execute(command)
        self.sessions[command.session] = Session(command.sequence, result)
        return result


class OutcomeUnknown(Exception):
    """The client gave up. The command may have taken effect, or may do so later."""


class KVClient(Client):
    """Sends one command at a time to the cluster of ``servers``."""

    timeout = 0.1  # Seconds to wait for each response.
    retry_delay = 0.02  # Seconds.
    max_attempts = 20

    def __init__(self, servers: tuple[str, ...]) -> None:
        self.servers = servers
        self.target = servers[0]  # Our best guess at the leader.

    async def submit(self, command: Command) -> Result:
        """Send a command until a leader returns its result, or raise OutcomeUnknown."""
        request = Propose(command.encode())
        for _ in range(self.max_attempts):
            try:
                response = await self.call(self.target, request, self.timeout)
            except TimedOut:
                self.target = self.next_server()
                continue
            if isinstance(response, ProposalResult):
                result: Result = json.loads(response.result)
                return result
            self.target = response.leader or self.next_server()
            await self.sleep(self.retry_delay)  # An election may be in progress.
        raise OutcomeUnknown

    def next_server(self) -> str:
        """Return the server after the current target, in round-robin order."""
        position = self.servers.index(self.target)
        return self.servers[(position + 1) % len(self.servers)]

    def start(self) -> None:
        # Sequence numbers start again after a crash, so we need a new session ID.
        starts = self.disk.get("starts", 0) + 1
        self.disk.put("starts", starts)
        self.disk.sync()
        self.session_id = f"{self.name}.{starts}"
        self.sequence = 0
        super().start()

    async def execute(self, operation: str, *args: str | None) -> Result:
        """Perform an operation. The previous call must have returned or raised."""
        self.sequence += 1
        command = Command(operation, list(args), self.session_id, self.sequence)
        invocation = self.begin(operation, *args)  # Record the call in the history.
        try:
            result = await self.submit(command)
        except OutcomeUnknown:
            invocation.unknown("timeout")
            raise
        invocation.ok(result)
        return result
