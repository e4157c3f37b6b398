"""The prompt of a project that runs as a cluster: its processes and common words."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import sys
from collections import defaultdict
from collections.abc import Callable, Collection, Coroutine, Iterator
from io import TextIOWrapper
from time import monotonic, sleep
from traceback import format_exception
from types import ModuleType
from typing import Any, ClassVar, TypeVar

from lessons.dashboard import DEFAULT_PORT, LIBRARIES
from lessons.net import AsyncConnection, Cluster, ClusterDirectory, connect_async
from lessons.net.cluster_dir import CONFIG, LOGS, SECRET
from lessons.net.clusters import find
from lessons.net.forking import can_fork
from lessons.net.processes import Processes
from lessons.net.status import SILENT, UP, ServerStatus, cluster_status, status_table
from lessons.node import Node
from lessons.ports import LOOPBACK
from lessons.projects.folder import DATA
from lessons.projects.project import ProjectError
from lessons.projects.report import student_frames
from lessons.projects.running.loop import BackgroundLoop
from lessons.projects.running.prompt import Prompt, Refused, word
from lessons.serve import Endpoint, InstallationFailed, install_missing
from lessons.serve.service import PASSWORD_VARIABLE

N = TypeVar("N", bound=Node)
T = TypeVar("T")

CLUSTER = "lessons.projects.running.current:CLUSTER"
POLL_INTERVAL = 0.1  # Seconds.
STOPPING_SECONDS = 2.0  # Before a server is killed instead.


class Quiet(Node):
    """Goes before a solution's class, to keep the checks' notes off the dashboard."""

    def note(self, text: str, **facts: Any) -> None:
        if "checked" not in facts:
            super().note(text, **facts)


class Tapped(Node):
    """Goes before a solution's class, and sees its messages however it sends them."""

    def attach_to_host(self, host: Any) -> None:
        send = host.send

        def tapped(to: str, message: Any, answers: int | None = None) -> int:
            return send(to, message, answers) if self.tap_message(to, message) else 0

        host.send = tapped
        super().attach_to_host(host)

    def tap_message(self, to: str, message: Any) -> bool:
        """Return True to send this message, or False to lose it."""
        raise NotImplementedError


def extended(kind: type[Node], *mixins: type) -> Any:
    """Return a solution's class under its own name, with these classes before it."""
    return type(kind.__name__, (*mixins, Quiet, kind), {"__module__": kind.__module__})


class ClusterPrompt(Prompt):
    """Runs a project's servers and the dashboard.

    A subclass implements ``cluster`` and ``connect_clients``, and adds its words.

    Attributes:
        recovery_stage: The stage after which a solution survives a crash.
        optional: The servers that run only once a word has started them.
        solution: The student's module.
        directory: The cluster's directory.
        processes: The servers' processes.
        loop: Runs the clients.
    """

    recovery_stage: ClassVar[int]
    optional: ClassVar[tuple[str, ...]] = ()

    @staticmethod
    def cluster(solution: ModuleType) -> Cluster:
        """Declare the servers, and the dashboard's background client."""
        raise NotImplementedError

    def connect_clients(self) -> None:
        """Call ``connect`` for the words' clients, once the servers are running."""
        raise NotImplementedError

    # Starting

    def open(self) -> None:
        page = _dashboard_endpoint()
        names = find(CLUSTER).servers()
        self.solution = sys.modules["solution"]
        self._has_old_data = (self.data / CONFIG).exists()
        for file in (CONFIG, SECRET):  # The ports of the last run may have been taken.
            (self.data / file).unlink(missing_ok=True)
        self.directory = ClusterDirectory.make(self.data, CLUSTER, names)
        for name in names:
            self.directory.check_disk(name)
        self._start_servers()
        self.loop = BackgroundLoop()
        self.resources.callback(self.loop.close)
        self._clients: list[AsyncConnection[Any]] = []
        running = ", ".join(filter(self.processes.is_alive, names))
        self.say(f"Your solution is running as the processes {running}.")
        self.say(f"Their data is in {DATA}, and what they print in {DATA}/{LOGS}.")
        if self._has_old_data:
            self._warn_of_amnesia()
        self._serve_dashboard(page)
        self.connect_clients()

    def _start_servers(self) -> None:
        # Otherwise, what a server has printed would be lost when it is killed.
        os.environ["PYTHONUNBUFFERED"] = "1"
        if isinstance(sys.stdout, TextIOWrapper):
            sys.stdout.reconfigure(line_buffering=True)
        self.processes = Processes(self.directory)
        self.processes.spare.update(self.optional)
        self.resources.callback(self.processes.end, STOPPING_SECONDS)
        self._reported: set[int] = set()  # The processes whose end has been reported.
        names = [each for each in self.directory.addresses if each not in self.optional]
        if can_fork():
            self.processes.fork_all(self.main, but=self.optional)
        else:
            for name in names:
                self.processes.start(name)
        if not self._await_start(names):
            advice = "`lessons project check` shows what to do next"
            if self._has_old_data:
                advice = "If you have changed what they store, run them with --fresh"
            raise ProjectError(f"No server has started. {advice}.")

    def _await_start(self, names: Collection[str]) -> list[str]:
        """Return those servers that have started, and explain why others have not."""
        for _ in self.attempts(2 * self.timeout):
            alive = filter(self.processes.is_alive, names)
            statuses = self.statuses()
            servers = [statuses[name] for name in alive]
            have_started = all(each.state == UP or each.problems for each in servers)
            if have_started and _are_connected(statuses.values()):
                break
        self._report_crashes()
        for server in servers:
            if server.state != UP:
                self.say(_silence(server))
        return [server.name for server in servers if server.state == UP]

    def _serve_dashboard(self, page: Endpoint) -> None:
        try:
            install_missing(LIBRARIES)
        except InstallationFailed as error:
            self.say(f"There is no dashboard: {error}")
            return
        from lessons.dashboard.app import invitation, serve_dashboard_near

        self.loop.enter(serve_dashboard_near(self.processes, page.port, page.password))
        self.say(invitation(self.directory.dashboard_url, page.password))

    # For a project's words

    def connect(self, client: Callable[[], N]) -> AsyncConnection[N]:
        """Start a client, under a name that no run has used before."""
        connection = self.loop.enter(connect_async(self.data, lambda _: client()))
        self._clients.append(connection)
        return connection

    def perform(self, client: AsyncConnection[Any], work: Coroutine[Any, Any, T]) -> T:
        """Run one of a client's coroutines, or cancel it and raise NoAnswer."""
        return self.loop.run(client.run(work), self.timeout)

    def start(self, names: Collection[str]) -> list[str]:
        """Start or restart these servers, and return those that then answer."""
        self._report_crashes()
        for name in names:
            self.processes.kill(name)
            self.processes.start(name)
        return self._await_start(names)

    def attempts(self, seconds: float | None = None) -> Iterator[None]:
        """Yield at once, and then repeatedly for so long or for the timeout."""
        deadline = monotonic() + (seconds or self.timeout)
        yield
        while monotonic() < deadline:
            sleep(POLL_INTERVAL)
            yield

    def statuses(self) -> dict[str, ServerStatus]:
        """Ask every server for its state and role."""
        servers = asyncio.run(cluster_status(self.directory))
        return {each.name: self._as_clients_see(each) for each in servers}

    def _as_clients_see(self, server: ServerStatus) -> ServerStatus:
        """Add the reason why a running server cannot answer a client, if we know it."""
        messages = self.directory.cluster.vocabulary.digest
        if server.name in self.processes.paused:
            problem = "It is paused. Resume it on the dashboard."
        elif server.state == UP and server.details["messages"] != messages:
            problem = "You have changed a message since the start. Quit and run again."
        else:
            return server
        return ServerStatus(server.name, SILENT, problems=(problem,))

    def server(self, name: str) -> str:
        """Return a name that the student has typed, or raise Refused."""
        if name not in self.directory.addresses:
            names = ", ".join(self.directory.addresses)
            raise Refused(f"There is no server {name!r}. The servers are {names}.")
        return name

    def require_running(self, name: str) -> None:
        """Raise Refused unless this server's process exists."""
        if not self.processes.is_alive(self.server(name)):
            raise Refused(_down(name))

    def leader(self, of: str) -> str:
        """Return the server that ``kill leader [OF]`` means, or raise Refused."""
        names = ", ".join(self.directory.addresses)
        raise Refused(f"This system has no leader. Name one of {names}.")

    def leader_among(self, names: Collection[str]) -> str:
        """Wait until exactly one of these servers says that it leads, and return it."""
        for _ in self.attempts():
            statuses = self.statuses()
            leaders = [name for name in names if statuses[name].role.leads]
            if len(leaders) == 1:
                return leaders[0]
        absent = [name for name in names if statuses[name].state != UP]
        if 2 * len(absent) >= len(names):
            raise Refused(f"No leader can be elected without {', '.join(absent)}.")
        raise Refused(
            'There is no single server whose field role is "leader", or an enum member '
            f"of that name. Name one of {', '.join(names)}."
        )

    # Explaining failures

    def postcmd(self, stop: bool, line: str) -> bool:
        """After each word, report the servers and clients that have crashed."""
        self._report_crashes()
        for client in [each for each in self._clients if each.closed.done()]:
            self._clients.remove(client)
            if error := client.closed.exception():
                traceback = student_frames("".join(format_exception(error)))
                self.say(f"A client has crashed:\n{traceback}")
        return stop

    def _report_crashes(self) -> None:
        crashes: dict[str, list[str]] = defaultdict(list)
        for name, process in list(self.processes.running.items()):
            has_failed = process.poll() not in (None, -signal.SIGKILL)
            if has_failed and process.pid not in self._reported:
                self._reported.add(process.pid)
                log = self.data / LOGS / f"{name}.log"
                error = student_frames(_last_error(log.read_text("utf-8", "replace")))
                error = error.removesuffix(f"\n(in an event of node {name})")
                crashes[error].append(name)
        for error, names in crashes.items():
            self.say(f"{', '.join(names)} stopped:\n{error}")

    def obstacles(self) -> list[str]:
        lines = []
        for name, server in self.statuses().items():
            if server.state == SILENT:
                lines.append(_silence(server))
            elif server.state != UP:
                if name not in self.optional:
                    lines.append(_down(name))
            elif server.details["counts"].get("dropped, no handler"):
                lines += [f"{name}: {problem}" for problem in server.problems]
        return lines

    def _warn_of_amnesia(self) -> None:
        if 0 < self.folder.passed < self.recovery_stage:
            stage = self.recovery_stage
            self.say(f"Until you pass stage {stage}, a restart may lose data.")

    # Words

    @word()
    def do_status(self) -> None:
        """Show each server's role and state."""
        servers = list(self.statuses().values())
        self.say("\n".join(status_table(servers)))
        for server in servers:
            for problem in server.problems:
                self.say(f"{server.name}: {problem}")

    @word("SERVER")
    def do_kill(self, name: str) -> None:
        """Kill a process without warning."""
        self.kill(name)

    def kill(self, name: str, of: str = "") -> None:
        """Kill a server, or the "leader" of something."""
        if name == "leader":
            name = self.leader(of)
        elif of:
            raise Refused("Kill one server at a time.")
        if not self.processes.is_alive(self.server(name)):
            raise Refused(f"{name} is down already.")
        self.processes.crash(name)
        self.say(f"{name} was killed.")
        if warning := self.directory.cluster.crash_warning(name):
            self.say(warning)

    @word("[SERVER]")
    def do_restart(self, name: str = "") -> None:
        """Start a server again, or all that are down."""
        names = [self.server(name)] if name else sorted(self.processes.crashed())
        if not names:
            raise Refused("No server is down.")
        self._warn_of_amnesia()
        for each in self.start(names):
            self.say(f"{each} is running again.")


def _dashboard_endpoint() -> Endpoint:
    """Return where the dashboard listens, or refuse a password that is too short."""
    password = os.environ.get(PASSWORD_VARIABLE) or None
    try:
        return Endpoint(LOOPBACK, DEFAULT_PORT, password)
    except ValueError as error:
        raise ProjectError(f"Change {PASSWORD_VARIABLE}: {error}.") from None


def _are_connected(servers: Collection[ServerStatus]) -> bool:
    """Return whether no message between running servers would wait for a connection."""
    up = [server for server in servers if server.state == UP]
    return all(a.details["links"][b.name]["connected"] for a in up for b in up)


def _down(name: str) -> str:
    return f"{name} is down. `restart {name}` starts it again."


def _silence(server: ServerStatus) -> str:
    if server.problems:
        return f"{server.name} does not respond. {server.problems[0]}"
    return (
        f"{server.name} does not respond. Look for an endless "
        "loop, whose line `lessons project check` would name."
    )


def _last_error(log: str) -> str:
    """Return why a server has stopped: a logged traceback, or else its last output."""
    output: list[str] = []
    for line in reversed(log.splitlines()):
        try:
            record = json.loads(line)
        except ValueError:
            record = None
        match record:
            case {"event": _, "traceback": str(traceback)} if not output:
                return traceback
            case {"event": event}:
                if output or event == "starts":
                    break
            case _:
                output.append(line)
    return "\n".join(reversed(output)) or "It was asked to stop."
