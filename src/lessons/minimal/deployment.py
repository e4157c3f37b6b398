"""A rolling update: hosts, a gateway, and a controller that reconciles them.

It assumes ordered, reliable delivery and hosts that do not fail. It omits leader
election, fencing, placement, scaling down and canary analysis.
"""

from lessons.node import Node, TimedOut, message

STARTUP = 0.4  # Seconds that the application needs to load.
WORK = 0.05  # Seconds that it needs to serve a request.
LINGER = 0.2  # Seconds for which it keeps serving after it deregisters.
PERIOD = 0.1  # Seconds between readiness probes, and between reconciliation passes.


@message
class Request:
    """A user's request."""


@message
class Response:
    """Says whether a request was served or accepted."""

    ok: bool


@message
class Routing:
    """Registers the sender with the gateway, or deregisters it."""

    registered: bool


class Gateway(Node):
    """Forwards requests to the registered hosts in turn, without retrying."""

    watched = ("backends",)
    backends: tuple[str, ...] = ()
    turn = 0

    def on_routing(self, host: str, routing: Routing) -> None:
        """Add the host to the backends, or remove it."""
        others = tuple(name for name in self.backends if name != host)
        self.backends = (*others, host) if routing.registered else others

    async def on_request(self, user: str, request: Request) -> None:
        """Relay the request to the next backend, and its response to the user."""
        if not self.backends:
            self.reply(Response(ok=False))
            return
        self.turn += 1
        host = self.backends[self.turn % len(self.backends)]
        try:
            self.reply(await self.call(host, request, timeout=0.5))
        except TimedOut:
            self.reply(Response(ok=False))


@message
class Start:
    """Tells a free host to start an instance of this version."""

    version: str


@message
class Stop:
    """Tells a host to stop its instance."""

    only_if_starting: bool = False


@message
class Poll:
    """Asks a host what it is running."""


@message
class Report:
    """A host's version and state: stopped, starting, ready or draining."""

    version: str
    state: str


class Host(Node):
    """Runs at most one instance. The version "broken" never becomes healthy."""

    watched = ("version", "state")
    version = ""
    state = "stopped"
    loaded_at = 0.0
    in_flight = 0

    @property
    def loaded(self) -> bool:
        """Whether the application is running and has finished loading."""
        return self.state != "stopped" and self.monotonic >= self.loaded_at

    def healthy(self) -> bool:
        """Answer the readiness probe."""
        return self.loaded and self.version != "broken"

    async def on_start(self, controller: str, command: Start) -> None:
        """Start an instance, and register it once it passes the probe."""
        self.version = command.version
        self.state = "starting"
        self.loaded_at = self.monotonic + STARTUP
        while self.state == "starting":  # A Stop command also ends this loop.
            if self.healthy():
                self.state = "ready"
                self.send("gateway", Routing(registered=True))
            await self.sleep(PERIOD)

    async def on_request(self, gateway: str, request: Request) -> None:
        """Serve a request. It fails if the instance stops before it is done."""
        self.in_flight += 1
        await self.sleep(WORK)
        self.in_flight -= 1
        self.reply(Response(ok=self.healthy()))

    async def on_stop(self, controller: str, command: Stop) -> None:
        """Deregister, drain, and only then stop."""
        if command.only_if_starting and self.state != "starting":
            return  # It has become ready since its report, and may now be needed.
        self.state = "draining"
        self.send("gateway", Routing(registered=False))
        await self.sleep(LINGER)  # The gateway may not have heard yet.
        while self.in_flight:
            await self.sleep(WORK)
        self.state = "stopped"

    def on_poll(self, controller: str, poll: Poll) -> None:
        """Report the version and the state."""
        self.reply(Report(self.version, self.state))


@message
class Desired:
    """The desired state, and the bounds that apply on the way to it."""

    version: str
    replicas: int = 3
    max_surge: int = 1
    max_unavailable: int = 0


def plan(desired: Desired, observed: dict[str, Report]) -> dict[str, Start | Stop]:
    """Return the commands, by host, that approach the desired state safely."""
    free = [host for host in observed if observed[host].state == "stopped"]
    ready = [host for host in observed if observed[host].state == "ready"]
    starting = [host for host in observed if observed[host].state == "starting"]
    new = [h for h in ready + starting if observed[h].version == desired.version]
    old = [host for host in ready + starting if host not in new]
    commands: dict[str, Start | Stop] = {}

    # Only ready instances are capacity, so an old one can go if it is still starting.
    spare = len(ready) - (desired.replicas - desired.max_unavailable)
    for host in old:
        if host in starting:
            commands[host] = Stop(only_if_starting=True)
        elif spare > 0:
            commands[host] = Stop()
            spare -= 1

    # A draining instance still occupies its host, so it counts against the surge.
    existing = len(observed) - len(free)
    room = desired.replicas + desired.max_surge - existing
    missing = desired.replicas - len(new)
    for host in free[: max(0, min(room, missing))]:
        commands[host] = Start(desired.version)
    return commands


class Controller(Node):
    """Runs the reconciliation loop. It stores nothing but the desired state."""

    watched = ("desired",)

    def __init__(self, hosts: tuple[str, ...]) -> None:
        self.hosts = hosts

    async def start(self) -> None:
        """Recover the desired state, and reconcile for ever."""
        self.desired: Desired | None = self.disk.get("desired", None)
        while True:
            await self.sleep(PERIOD)
            try:
                reports = await self.gather(self.hosts, Poll(), timeout=0.5)
            except TimedOut:
                continue  # Acting on a partial view could exceed the surge limit.
            self.reconcile(dict(sorted(reports.items())))

    def reconcile(self, observed: dict[str, Report]) -> None:
        """Send the commands for one pass."""
        if self.desired is not None:
            for host, command in plan(self.desired, observed).items():
                self.send(host, command)

    def on_desired(self, operator: str, desired: Desired) -> None:
        """Make a new desired state durable, and then acknowledge it."""
        self.disk.put("desired", desired)
        self.disk.sync()
        self.desired = desired
        self.reply(Response(ok=True))
