"""A slot: a node that runs one instance at a time on a controller's command."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import ClassVar

from lessons.agreement.locks import FencedStore
from lessons.node import (
    Cancelled,
    DiskFailed,
    DiskFull,
    Node,
    RoleReport,
    RpcError,
    Task,
    Timer,
    backoff,
    message,
    require,
)
from lessons.operations.deployment.canary_analysis import RequestCounts
from lessons.operations.deployment.spec import ServiceSpec
from lessons.operations.gateway import HttpRequest, HttpResponse
from lessons.operations.gateway.messages import is_valid_response
from lessons.operations.service_registry import (
    Health,
    HealthProbe,
    HealthReport,
    Instance,
    RegistryClient,
)

POLL_INTERVAL = 0.1  # Seconds between checks while waiting for readiness or idleness.
UNSCHEDULABLE_FOR = 30.0  # Seconds for which a slot is avoided after a full disk.
# Bounds of the backoff before a failed instance is restarted, in seconds.
BASE_BACKOFF = 1.0
MAX_BACKOFF = 300.0


@message
class SlotProbe:
    """A controller's poll, which carries its lock's fencing token."""

    token: int


@message
class SlotReport:
    """The observed state of a slot.

    Attributes:
        slot: The slot's name.
        state: "stopped" (free), "starting", "ready", "failed" or "stopping".
        service: The service of its instance.
        revision: The revision of its instance.
        nonce: Must accompany a command. It expires at the next probe, or when the
            instance becomes ready.
        needs: The instance's millicores, bytes of memory and bytes of disk.
        age: Seconds since this run began.
        run: Identifies this start of the instance.
        counts: Requests in this run. A slow one counts even before it finishes.
        dropped: Requests that were still in flight when a drain timed out.
        schedulable: False if a full disk recently prevented a start.
    """

    slot: str
    state: str = "stopped"
    service: str = ""
    revision: int = 0
    nonce: tuple[int, int] = (0, 0)
    needs: tuple[int, int, int] = (0, 0, 0)
    age: float = 0.0
    run: int = 0
    counts: RequestCounts = RequestCounts()
    dropped: int = 0
    schedulable: bool = True


@message
class SlotCommand:
    """Starts ``revision``, or stops the instance if that is None.

    Attributes:
        nonce: The nonce of the report on which the decision was based.
        generation: The generation of the desired state at that time.
    """

    nonce: tuple[int, int]
    generation: int
    revision: ServiceSpec | None = None


class ManagedInstance(Node):
    """A slot. Subclasses implement ``load``, ``healthy`` and ``serve``.

    After a crash, it restarts the revision that it was running.

    Args:
        registries: The registries with which its instances register.
    """

    watched: ClassVar[tuple[str, ...]] = ("state",)

    def __init__(self, registries: tuple[str, ...]) -> None:
        self.registries = registries

    def start(self) -> None:
        """Recover from disk, and restart the instance if there was one."""
        self.registry = RegistryClient(self, self.registries)
        self.guard = FencedStore(self.disk)
        self.revision: ServiceSpec | None = self.disk.get("revision")
        self.state = "stopped"
        self.loaded = False
        self.task: Task | Timer | None = None  # The current or scheduled start.
        self.serving: dict[int, float] = {}  # Request number -> start time.
        self.accepted = self.dropped = self.failures = 0
        self.started_at = self.last_active = self.last_failed_check = self.monotonic
        self.unschedulable_until = self.monotonic
        self.new_run()
        if self.revision:
            self.begin(self.revision)

    def report_role(self) -> RoleReport:
        """Report the instance's state and version."""
        if self.revision is None:
            return RoleReport("empty slot")
        return RoleReport(f"{self.revision.version} {self.state}")

    def new_run(self) -> None:
        """Choose an unused run number, and reset the request counts."""
        self.run: int = self.disk.get("run", 0) + 1
        try:
            self.disk.put("run", self.run)
        except DiskFull:
            self.run = self.rng.getrandbits(62)  # Nonces must still be unique.
        self.disk.sync()
        self.nonce = (self.run, 0)
        self.counts = RequestCounts()

    # The program

    async def load(self, revision: ServiceSpec) -> bool:
        """Prepare to serve requests, and return whether that succeeded."""
        return True

    def healthy(self) -> bool:
        """Return the result of a health check."""
        return True

    async def serve(self, revision: ServiceSpec, request: HttpRequest) -> HttpResponse:
        """Return the response to a request. By default it names the version."""
        return HttpResponse(200, revision.version.encode())

    @contextmanager
    def catching_program_errors(self) -> Iterator[None]:
        """Contain the program's exceptions, so that the slot stays controllable."""
        try:
            yield
        except (Cancelled, DiskFailed):  # These concern the slot, not the program.
            raise
        except Exception as error:
            self.note("the program raised an exception", error=repr(error))

    # The controller

    def on_slot_probe(self, controller: str, probe: SlotProbe) -> None:
        """Report to the current controller, with a nonce that voids older commands."""
        highest, _ = self.guard.last("controller")
        if probe.token > highest:
            try:
                self.guard.write("controller", probe.token)
            except DiskFull:
                return  # We cannot fence off the previous controller yet.
        if probe.token >= highest:
            self.nonce = self.run, self.nonce[1] + 1
            self.reply(self.report())

    def report(self) -> SlotReport:
        """Return the slot's current state."""
        if self.revision is None:
            schedulable = self.monotonic >= self.unschedulable_until
            return SlotReport(
                self.name,
                nonce=self.nonce,
                dropped=self.dropped,
                schedulable=schedulable,
            )
        spec = self.revision
        age = round(self.monotonic - self.started_at, 3)
        late = sum(
            self.monotonic - started_at > spec.lifecycle.slow
            for started_at in self.serving.values()
        )
        return SlotReport(
            self.name,
            self.state,
            spec.service,
            spec.generation,
            nonce=self.nonce,
            needs=spec.resources.amounts(),
            age=age,
            run=self.run,
            counts=self.counts + RequestCounts(late, slow=late),
            dropped=self.dropped,
        )

    def on_slot_command(self, controller: str, command: SlotCommand) -> None:
        """Execute a command only if it is based on the latest report."""
        if command.nonce == self.nonce:
            self.execute(command)

    def execute(self, command: SlotCommand) -> None:
        """Record a start or stop on disk, and then carry it out."""
        if command.revision and not self.revision:
            try:
                self.disk.put("revision", command.revision)
            except DiskFull:
                # Otherwise the controller would choose this slot again and again.
                self.unschedulable_until = self.monotonic + UNSCHEDULABLE_FOR
                return self.note("cannot start an instance, because the disk is full")
            self.revision = command.revision
            self.failures = 0
            self.begin(command.revision)
        elif not command.revision and self.revision and self.state != "stopping":
            self.disk.delete("revision")
            self.disk.sync()
            self.interrupt("stopping")
            self.spawn(self.drain(self.revision))

    # Coming

    def begin(self, revision: ServiceSpec) -> None:
        """Start or restart the program."""
        self.new_run()
        self.state = "starting"
        self.started_at = self.monotonic
        self.health = Health(revision.lifecycle.check)
        self.task = self.spawn(self.start_up(revision))

    async def start_up(self, revision: ServiceSpec) -> None:
        """Load and register, and become ready after ``min_ready`` healthy seconds."""
        with self.catching_program_errors():
            self.loaded = await self.load(revision)
        with suppress(RpcError):
            if self.loaded:
                await self.register_until_healthy(revision)
                self.last_failed_check = self.monotonic
                while (
                    left := self.last_failed_check
                    + revision.lifecycle.min_ready
                    - self.monotonic
                ) > 1e-6:
                    await self.sleep(left)
                self.state = "ready"
                # A stop that is on its way assumes that we are not yet capacity.
                self.nonce = self.run, self.nonce[1] + 1
                return
        # Failing cancels this task, so it must happen outside it.
        self.after(0.0, self.fail, revision, self.run)

    async def register_until_healthy(self, revision: ServiceSpec) -> None:
        """Register, and wait until the registry reports this run as healthy."""
        labels = ("revision", str(revision.generation)), ("run", str(self.run))
        me = Instance(
            revision.service,
            self.id_in(revision),
            self.name,
            labels,
            version=revision.version,
        )
        await self.registry.register(
            me, revision.lifecycle.ttl, revision.lifecycle.check
        )
        while not any(
            (each.id, each.labels, each.health) == (me.id, labels, "up")
            for each in self.registry.instances(revision.service, include_all=True)
        ):
            await self.sleep(POLL_INTERVAL)
        self.registry.stop()

    def id_in(self, revision: ServiceSpec) -> str:
        """Return the instance's id in the registry."""
        return f"{revision.service}.{self.name}"

    def on_health_probe(self, registry: str, probe: HealthProbe) -> None:
        """Answer a health check, and restart after too many consecutive failures."""
        spec = self.revision
        if not (
            spec
            and self.loaded
            and probe.id == self.id_in(spec)
            and self.state in ("starting", "ready")
        ):
            return self.reply(HealthReport(False, self.state))
        ok = False
        with self.catching_program_errors():
            ok = self.healthy()
        self.reply(HealthReport(ok))
        if not ok:
            self.last_failed_check = self.monotonic
        if self.health.record(ok) == "failing":
            self.fail(spec, self.run)

    def fail(self, revision: ServiceSpec, run: int) -> None:
        """End a run if it is still current, and restart with exponential backoff."""
        if run == self.run and self.state in ("starting", "ready"):
            self.interrupt("failed")
            lasted = self.monotonic - self.started_at > MAX_BACKOFF
            self.loaded = False
            self.failures = 1 if lasted else self.failures + 1
            pause = backoff(
                self.failures - 1, self.rng, BASE_BACKOFF, MAX_BACKOFF, "equal"
            )
            self.task = self.after(pause, self.begin, revision)

    def interrupt(self, state: str) -> None:
        """Enter ``state``, cancelling any current or scheduled start."""
        self.state = state
        self.registry.stop()
        if self.task:
            self.task.cancel()

    # Serving, and going

    async def on_http_request(self, gateway: str, request: HttpRequest) -> None:
        """Serve and count a request, even while draining."""
        if not (self.revision and self.loaded):
            return self.reply(HttpResponse(503, b"no instance is running"))
        self.accepted += 1
        number = self.accepted
        started_at = self.monotonic
        revision = self.revision
        self.serving[number] = started_at
        response = HttpResponse(500, b"internal error")
        with self.catching_program_errors():
            result = await self.serve(revision, request)
            require(is_valid_response(result), "response", result, "valid HTTP")
            response = result
        if self.serving.pop(number, None) is not None:
            self.last_active = self.monotonic
            self.counts += RequestCounts(
                1,
                int(response.failed),
                int(self.last_active - started_at > revision.lifecycle.slow),
            )
            self.reply(response)

    async def drain(self, revision: ServiceSpec) -> None:
        """Deregister, keep serving until idle or out of time, and then stop."""
        latest = self.monotonic + revision.lifecycle.drain
        await self.leave(revision)
        self.last_active = self.monotonic
        while self.monotonic < latest and (
            self.serving
            or self.monotonic < self.last_active + revision.lifecycle.linger
        ):
            await self.sleep(POLL_INTERVAL)
        self.halt()

    async def leave(self, revision: ServiceSpec) -> None:
        """Deregister. If that fails, failing health checks will stop the traffic."""
        if self.id_in(revision) in self.registry.registered:
            with suppress(RpcError):
                await self.registry.deregister(self.id_in(revision))

    def halt(self) -> None:
        """Stop the program, dropping any requests in flight."""
        self.dropped += len(self.serving)
        self.serving.clear()
        self.state = "stopped"
        self.revision = None
        self.loaded = False
