"""The faults that can be injected into a simulation."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from inspect import signature
from operator import neg
from typing import TYPE_CHECKING, Any

from lessons.node.validation import LARGEST, SMALLEST_POSITIVE, check_int, in_range
from lessons.sim.event_loop import ACTION, TIME, annotate_error
from lessons.sim.fault_spec import NumberInput, fault
from lessons.sim.latency import Latency
from lessons.sim.network import DROPPED
from lessons.trace.decode import send_entries

if TYPE_CHECKING:
    from lessons.sim.world import World

Effect = dict[str, Any]

_ASK_PREFIX = "ask_"  # prefix of the client methods that Faults.ask can call


class Faults:
    """The faults that can be injected into processes, links, clocks and disks.

    ``sim.at(3.0).crash("n1")`` schedules a fault, and ``sim.faults.crash("n1")``
    injects it immediately. Both return None: the effect that each method computes is
    recorded in the trace.

    Argument values are checked when the fault is injected, so a scheduled fault raises
    its errors from ``Simulation.run``. Naming a node that does not exist raises
    ``UnknownNode``.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self._reactions: list[Callable[[], object]] = []

    def perform(
        self, name: str, groups: Iterable[Any], arguments: dict[str, Any]
    ) -> Effect:
        """Inject the fault called ``name``. Nodes do not react until ``follow_up``."""
        self._reactions = []
        effect: Effect = getattr(self, name)(*groups, **arguments)
        return effect

    def follow_up(self) -> None:
        """Let the nodes react to a fault after it has been recorded in the trace."""
        for reaction in self._reactions:
            with self._world.crash_on_disk_failure():
                try:
                    reaction()
                except Exception as error:
                    annotate_error(error, getattr(reaction, "__self__", None))
                    raise
        self._world.check()

    # Processes

    @fault(
        undo="restart",
        same=("node",),
        label="Crash",
        left=("disk.off", "{} is down"),
        untimed=True,
    )
    def crash(self, node: str, writes: Sequence[str] | None = None) -> Effect:
        """Kill a node's process, losing its memory, timers and tasks.

        Args:
            node: The name of the node. Nothing happens if it is already down.
            writes: "kept", "lost" or "torn" for each unsynced write, in order, or one
                of these for all. By default they are drawn from the ``DiskModel``.

        Raises:
            ValueError: If ``writes`` does not have one valid outcome for each unsynced
                write. Only a write to a file can be torn.
        """
        machine = self._world.machine(node)
        if machine.process is None:
            return {}
        fates = {fate: n for fate, n in machine.crash(writes).items() if n}
        self._reactions.append(machine.drop_backlog)
        return {"down": [node], **({"writes": fates} if fates else {})}

    @fault(label="Restart", untimed=True)
    def restart(self, node: str) -> Effect:
        """Start a new process on the node's disk, crashing any running one first."""
        machine = self._world.machine(node)
        down = self.crash(node)
        self._reactions.append(machine.start)
        return {**down, "up": [node]}

    @fault(
        undo="resume", same=("node",), label="Pause", left=("paused", "{} is paused")
    )
    def pause(self, node: str) -> Effect:
        """Suspend a process until ``resume``. Its messages and timers queue up."""
        machine = self._world.machine(node)
        if machine.process is None or machine.paused:
            return {}
        machine.pause()
        return {"pause": [node]}

    @fault(label="Resume")
    def resume(self, node: str) -> Effect:
        """Resume a paused process, which then handles its queued events."""
        machine = self._world.machine(node)
        if not machine.paused:
            return {}
        self._reactions.append(machine.resume)
        return {"resume": [node]}

    @fault(untimed=True, simulator_only="real clients must run a session instead")
    def ask(self, client: str, operation: str, args: Iterable[Any] = ()) -> Effect:
        """Make a node perform an operation on behalf of its user.

        This works on any node that has ``ask_`` methods, such as a client or a phone
        with a local replica. Nothing happens if the node is down.

        Args:
            client: The name of the node.
            operation: The operation's name. ``"put"`` calls the node's ``ask_put``.
            args: The positional arguments of that method.

        Raises:
            ValueError: If the node has no such method.
            TypeError: If the arguments do not match the method's signature.
        """
        process = self._world.machine(client).process
        if process is None:
            return {}
        methods = [name for name in dir(process.node) if name.startswith(_ASK_PREFIX)]
        known = [name.removeprefix(_ASK_PREFIX) for name in methods]
        if operation not in known:
            raise ValueError(
                f"{client} has no operation {operation!r}; available operations: "
                f"{', '.join(known) or 'none'}"
            )
        method = getattr(process.node, _ASK_PREFIX + operation)
        given = tuple(args)
        try:
            signature(method).bind(*given)
        except TypeError as error:
            raise TypeError(f"{client}.ask_{operation} got {given}: {error}") from None
        self._reactions.append(lambda: process.after(0.0, method, given))
        return {}

    # Links

    @fault(undo="heal", label="Cut one way", untimed=True)
    def cut(self, sender: str, to: str) -> Effect:
        """Drop all messages from ``sender`` to ``to``, in that direction only."""
        return self._cut(self._world.pairs([sender], [to]))

    @fault(undo="heal", label="Partition", untimed=True)
    def partition(self, *groups: Iterable[str]) -> Effect:
        """Partition the network so that messages pass only within each group.

        Args:
            groups: Lists of node names, or single names. The nodes that are not listed
                form one further group.

        Raises:
            ValueError: If a node is listed more than once.
            TypeError: If a group is neither a name nor an iterable.
        """
        for group in groups:
            if not isinstance(group, Iterable):
                raise TypeError(
                    f"groups has {group!r}: a group is a list of nodes, or one node"
                )
        named = [[group] if isinstance(group, str) else list(group) for group in groups]
        for node, times in Counter(node for group in named for node in group).items():
            if times > 1:
                raise ValueError(
                    f"groups are {named}: {node!r} must be in one group only"
                )
        rest = [
            name
            for name in self._world.machines
            if not any(name in group for group in named)
        ]
        sides = [*named, rest]
        pairs = self._world.pairs
        return self._cut(
            p for a in sides for b in sides if a is not b for p in pairs(a, b)
        )

    @fault(undo="heal", label="Isolate", untimed=True)
    def isolate(self, node: str) -> Effect:
        """Partition a node from all the others, in both directions."""
        return self.partition([node])

    @fault(undo="heal", untimed=True)
    def bridge(self, node: str, left: Iterable[str], right: Iterable[str]) -> Effect:
        """Partition ``left`` from ``right``, while ``node`` can still reach both.

        Raises:
            ValueError: If ``node`` is in either group, or the groups overlap.
        """
        one = list(left)
        other = list(right)
        self._world.machine(node)
        if node in one or node in other:
            raise ValueError(f"node is {node!r}: the bridge must be in neither group")
        for twice in set(one) & set(other):
            raise ValueError(
                f"left and right are {one} and {other}: {twice!r} must be in one group "
                "only"
            )
        pairs = self._world.pairs
        return self._cut([*pairs(one, other), *pairs(other, one)])

    @fault(label="Heal partitions", untimed=True)
    def heal(self) -> Effect:
        """Restore every link that has been cut."""
        healed = self._world.traffic.heal()
        self._world.review()
        return {"heal": healed} if healed else {}

    @fault(simulator_only="messages between real processes are not numbered")
    def deliver_only(
        self, messages: Iterable[tuple[str, str, Iterable[int]]]
    ) -> Effect:
        """Drop every message that is not listed, including those already in flight.

        Args:
            messages: Tuples of a sender, a receiver and message numbers. The messages
                on each link are numbered from 1 in the order in which they were sent,
                counting from the start of the run.

        Raises:
            ValueError: If a number is not a positive integer.
        """
        chosen = {
            (one, to): self._numbers(one, to, numbers) for one, to, numbers in messages
        }
        lost = self._world.deliver_only(chosen)
        self._reactions.append(lambda: self._world.withhold(lost))
        return {}

    @fault(
        label="Drop", simulator_only="messages between real processes are not numbered"
    )
    def drop(self, sender: str, to: str, number: int) -> Effect:
        """Drop one message that is in flight, together with its duplicates.

        ``number`` identifies the message as in ``deliver_only``. If it is not in
        flight, nothing happens, and the trace says so.

        Raises:
            ValueError: If ``number`` is not a positive integer.
        """
        lost = self._world.intercept(sender, to, *self._numbers(sender, to, [number]))
        if lost:
            self._reactions.append(
                lambda: self._world.put("drop", to, lost[0][1][1], DROPPED)
            )
        return {} if lost else {"missed": [(sender, to)]}

    @fault(
        label="Delay", simulator_only="messages between real processes are not numbered"
    )
    def delay(self, sender: str, to: str, number: int, seconds: float) -> Effect:
        """Delay one message that is in flight, and its duplicates, by ``seconds``.

        ``number`` identifies the message as in ``deliver_only``. If it is not in
        flight, nothing happens, and the trace says so.

        Raises:
            ValueError: If ``number`` is not a positive integer, or ``seconds`` is not a
                finite, positive number.
        """
        if not in_range(seconds, SMALLEST_POSITIVE, LARGEST):
            raise ValueError(
                f"seconds is {seconds!r}: it must be a finite number over 0"
            )
        held = self._world.intercept(sender, to, *self._numbers(sender, to, [number]))
        for arrives, event in held:
            self._world.redeliver(max(arrives, self._world.kernel.now) + seconds, event)
        return {} if held else {"missed": [(sender, to)]}

    @fault(simulator_only="real messages are not kept after they are delivered")
    def replay_messages(self, count: int, to: str | None = None) -> Effect:
        """Deliver copies of up to ``count`` earlier messages, chosen at random.

        This models duplicates that were delayed for a long time, for example in a
        proxy or in a client's retry queue. With ``to``, only that node receives copies.

        Raises:
            ValueError: If ``count`` is not a positive integer.
        """
        check_int("count", count, minimum=1)
        now = self._world.kernel.now
        log = self._world.kernel.log
        arrived = [event for event in send_entries(log) if event[TIME] < now]
        if to is not None:
            receiver = self._world.machine(to)
            arrived = [each for each in arrived if each[ACTION].__self__ is receiver]
        rng = self._world.rng_for(f"replay at {now}")
        for event in rng.sample(arrived, min(count, len(arrived))):
            self._world.redeliver(now, event)
        return {}

    def _numbers(self, sender: str, to: str, numbers: Iterable[int]) -> frozenset[int]:
        """Validate the node names and message numbers, and return the numbers."""
        self._world.machine(sender), self._world.machine(to)
        given = frozenset(numbers)
        for number in given:
            if not isinstance(number, int) or number < 1:
                raise ValueError(
                    f"numbers from {sender} to {to} has {number!r}: messages are "
                    "numbered 1, 2, 3 ..."
                )
        return given

    @fault(undo="set_link", label="Degrade links", repair="Restore links")
    def set_link(
        self,
        loss: float | None = None,
        duplicate: float | None = None,
        reorder: float | None = None,
        bandwidth: float | None = None,
        latency: Latency | None = None,
    ) -> Effect:
        """Change the default link, or restore it if no argument is given.

        The arguments are those of ``Link``, and None leaves a value unchanged. Links
        that the ``Network`` configures individually are not affected.

        Raises:
            ValueError: If a probability or the bandwidth is out of range.
            TypeError: If ``latency`` is not a distribution.
        """
        given: dict[str, Any] = {
            "loss": loss,
            "duplicate": duplicate,
            "reorder": reorder,
            "bandwidth": bandwidth,
            "latency": latency,
        }
        changes = {name: value for name, value in given.items() if value is not None}
        traffic = self._world.traffic
        before = traffic.default if changes else traffic.first
        traffic.change_default(replace(before, **changes))
        return {}

    # Clocks and disks

    @fault(
        undo="step_clock",
        same=("node",),
        normal={"seconds": neg},
        label="Step clock",
        asks={
            "seconds": NumberInput(
                -1.0, -60, 60, 0.1, "s", "A negative value sets the clock back."
            )
        },
        simulator_only="real processes share the machine's clock",
    )
    def step_clock(self, node: str, seconds: float) -> Effect:
        """Move a node's time-of-day clock forward by ``seconds``, or back if negative.

        Timers and the monotonic clock are not affected.

        Raises:
            ValueError: If ``seconds`` is not a finite number.
        """
        self._world.machine(node).clock.step(seconds)
        return {}

    @fault(
        undo="drift_clock",
        same=("node",),
        normal={"rate": 1.0},
        label="Drift clock",
        repair="Stop drift",
        asks={
            "rate": NumberInput(
                1.5, 0.1, 10, 0.1, help="Clock seconds per real second."
            )
        },
        simulator_only="real processes share the machine's clock",
        left=("clock.rate", "the clock of {} runs at {:g} times the normal rate"),
    )
    def drift_clock(self, node: str, rate: float) -> Effect:
        """Make a node's clocks advance by ``rate`` seconds per second (normally 1).

        Raises:
            ValueError: If ``rate`` is not a finite, positive number.
        """
        self._world.machine(node).drift(rate)
        return {}

    @fault(
        undo="slow_disk",
        same=("node",),
        normal={"factor": 1.0},
        label="Slow disk",
        repair="Repair disk",
        asks={
            "factor": NumberInput(
                20.0, 1, 1000, 1, "times", "How much longer a sync takes."
            )
        },
        left=("disk.slowness", "syncs on {} take {:g} times as long"),
        simulator_only="",
    )
    def slow_disk(self, node: str, factor: float) -> Effect:
        """Make a node's syncs take ``factor`` times as long as ``DiskModel.sync``.

        Raises:
            ValueError: If ``factor`` is negative or not a finite number.
        """
        if not in_range(factor, 0, LARGEST):
            raise ValueError(
                f"factor is {factor!r}: it must be a finite number, 0 or more"
            )
        self._world.machine(node).disk.slowness = factor
        return {}

    @fault(
        undo="limit_disk",
        same=("node",),
        normal={"capacity": None},
        label="Fill disk",
        repair="Free disk",
        asks={"capacity": 0},
        left=("disk.limit", "the disk of {} is limited to {} bytes"),
        untimed=True,
        simulator_only="",
    )
    def limit_disk(self, node: str, capacity: int | None) -> Effect:
        """Set a disk's capacity in bytes, or restore the model's capacity with None.

        A write that would exceed the capacity raises ``DiskFull`` in the node.

        Raises:
            ValueError: If ``capacity`` is negative or not a finite number.
        """
        if capacity is not None and not in_range(capacity, 0, LARGEST):
            raise ValueError(
                f"capacity is {capacity!r}: it must be 0 bytes or more, or None"
            )
        self._world.machine(node).disk.capacity = (
            self._world.disk_model.capacity if capacity is None else capacity
        )
        return {}

    @fault(
        undo="corrupt_disk",
        same=("node", "file", "offset"),
        label="Flip a bit",
        untimed=True,
        simulator_only="",
    )
    def corrupt_disk(self, node: str, file: str, offset: int) -> Effect:
        """Flip the lowest bit of the durable byte at ``offset`` in a node's file.

        Nothing happens if the byte does not exist. Repeating the fault undoes it.

        Raises:
            ValueError: If ``offset`` is not a non-negative integer.
        """
        if not isinstance(offset, int) or offset < 0:
            raise ValueError(
                f"offset is {offset!r}: it must be a whole number of bytes, 0 or more"
            )
        self._world.machine(node).disk.corrupt(file, offset)
        return {}

    @fault(
        undo="restart",
        same=("node",),
        label="Fail sync",
        left=("disk.failing", "the next sync on {} will fail"),
        untimed=True,
        simulator_only="",
    )
    def fail_sync(self, node: str) -> Effect:
        """Make a node's next sync raise ``SyncFailed`` and lose the unsynced writes.

        As on Linux (Rebello et al. 2020), the process can still read the lost writes,
        and the following sync succeeds. A process that does not catch the error
        crashes, and the simulation continues. If the node crashes before its next sync,
        the fault is cleared.
        """
        self._world.machine(node).disk.failing = True
        return {}

    def _cut(self, pairs: Iterable[tuple[str, str]]) -> Effect:
        cut = self._world.traffic.cut(pairs)
        self._world.review()
        return {"cut": cut} if cut else {}
