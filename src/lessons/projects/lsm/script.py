"""An engine whose power a script cuts at every step of an operation in turn."""

from collections import Counter
from collections.abc import Callable, Iterator
from itertools import count
from typing import Any, cast

from lessons.projects.lsm.machine import ENGINE, NEVER_FULL, Machine, Power
from lessons.projects.lsm.messages import Batch
from lessons.projects.lsm.properties import CorrectReads, abridged
from lessons.projects.script import Script
from lessons.projects.story import brief

KEYS = ("", "a", "b", "c", "z", 'ë"\n')
MAX_OUTCOMES = 12  # Of one power cut. An engine may have many unsynced appends.


class EngineScript(Script):
    """The steps of the engine's scripts. Each read is compared with the writes."""

    sync = 0.0

    @property
    def machine(self) -> Machine:
        """The running machine."""
        return cast(Machine, self.sim.node(ENGINE))

    def begin(self, memtable_bytes: int = NEVER_FULL) -> None:
        """Open a new, empty database."""
        self.reset()
        self.story.clear()
        self._survivors: set[str] = set()  # The files after an interruption.
        self.power = Power(returns=False)
        self.sim.add(
            ENGINE,
            Machine,
            sim=self.sim,
            power=self.power,
            open_engine=lambda files: self.solution.Engine(files, memtable_bytes),
            keys=KEYS,
        )
        self.wait(0.1)

    def write(self, *batches: Batch) -> None:
        """Write each batch."""
        files = self.machine.files
        for batch in batches:
            self.tell(abridged(f"write({batch!r}) is called."))
            before = files.names()
            try:
                self.cost_of(batch)
            finally:
                if old := ", ".join(sorted(self._survivors & {*files.cost["written"]})):
                    self.tell(
                        f"It appends to files that recovery has left non-empty: {old}."
                    )
                self._survivors.clear()
            if files.names() != before:
                names = brief(", ".join(files.names()), 200) or "no files"
                self.tell(f"The disk now has {names}.")

    def cost_of(self, batch: Batch) -> Counter[str]:
        """Write a batch, and return the bytes that this appends to each file."""
        self.sim.faults.ask(ENGINE, "write", [batch])
        self.wait(0.1)
        return self.machine.files.cost["written"].copy()

    def read(self, operation: str, *args: Any) -> None:
        """Perform a get or a scan, and check the result."""
        self.sim.faults.ask(ENGINE, operation, args)
        self.wait(0.1)
        names = ", ".join(self.machine.files.cost["reads"]) or "no file"
        calls = [f"scan{args}"]
        if operation == "get":
            calls = [f"get({key!r})" for key in args]
        # The machine keeps only the cost of its latest call.
        self.tell(f"The checks call {', '.join(calls)}. The last call reads {names}.")
        self.check(CorrectReads)

    def reopen(self) -> None:
        """Restart without the unsynced changes, and check the value of every key."""
        was_interrupted = self.sim.world.machine(ENGINE).process is None
        if not was_interrupted:
            self._cut_power()
        disk = self.sim.world.machine(ENGINE).disk
        sizes = [f"{name} ({len(disk.read(name)):,} bytes)" for name in disk.files()]
        self.tell(f"The engine reopens with {', '.join(sizes) or 'no files'}.")
        self.restart(ENGINE)
        if was_interrupted:
            self._survivors = set(filter(self.machine.files.size, disk.files()))
        self.check(CorrectReads)

    def _cut_power(self, fates: tuple[str, ...] = ()) -> None:
        changes = self.sim.world.machine(ENGINE).disk.in_doubt()
        fates = fates or ("lost",) * len(changes)
        outcomes = ", ".join(
            f"{operation} of {args[0]} {fate}"
            for (operation, args), fate in zip(changes, fates, strict=True)
        )
        step = self.machine.files.interrupted
        moment = f" before the engine {step}" if step else ""
        detail = f" (not yet synced: {outcomes})" if outcomes else ""
        self.tell(f"The power is cut{moment}{detail}.")
        self.crash(ENGINE, fates)

    def power_cuts(
        self, prepare: Callable[[], None], action: Callable[[], None]
    ) -> Iterator[None]:
        """Yield once after each way in which a power cut can interrupt an action.

        Args:
            prepare: Begins a new run, and brings it to the point before the action.
            action: Changes the disk. The last power cuts come after it has finished.
        """
        for step in count():
            for variant in count():
                prepare()
                self.power.countdowns = [step]
                action()
                self.power.countdowns = []
                has_finished = not self.machine.is_off
                outcomes = self.crash_outcomes(ENGINE)
                outcomes = outcomes[:: 1 + len(outcomes) // (MAX_OUTCOMES + 1)]
                # Vary the length of a torn append, which this generator decides.
                self.sim.world.machine(ENGINE).disk.rng.seed(step)
                self._cut_power(outcomes[variant])
                yield
                if variant + 1 == len(outcomes):
                    break
            if has_finished:
                return
