"""Exhaustive recovery checks, which try every possible power cut."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from lessons.check.crash_states import Crash, RecordingDisk, crashes
from lessons.node import Corrupt
from lessons.storage.storage_engine import Engine, EngineOptions, WriteBatch
from lessons.storage.storage_engine.study.checks.invariants import NoOrphanFiles
from lessons.storage.storage_engine.study.checks.workload import (
    SMALL,
    EngineClass,
    ModelTester,
    Rows,
)


@dataclass(frozen=True)
class AuditResult:
    """How many crashes were checked, and the first violation, if there was one."""

    crashes_checked: int
    invariant: str = ""
    crash: Crash | None = None
    reason: str = ""

    def __bool__(self) -> bool:
        return self.crashes_checked > 0 and not self.invariant


@dataclass(frozen=True)
class PowerCutCheck:
    """Runs a script, and checks recovery from every state that a power cut can leave.

    The recovered rows must result from a prefix of the writes that includes every
    acknowledged one. The engine must then accept another write and recover again.

    Attributes:
        steps: The steps of a ``ModelTester``, separated by "; ".
        options: The engine's options.
        twice: Whether the power may fail again, during that recovery and write.
    """

    steps: str
    options: EngineOptions = SMALL
    twice: bool = False

    def __call__(self, engine_class: EngineClass) -> tuple[str, ...]:
        """Return the name of the first invariant that is violated, if any."""
        result = self.run(engine_class)
        return (result.invariant,) if result.invariant else ()

    def run(self, engine_class: EngineClass) -> AuditResult:
        """Check every crash, stopping at the first violation."""
        disk = RecordingDisk()
        tester = ModelTester(engine_class, disk, self.options)
        acked_after = {0: 0}  # By the number of disk operations.
        for step in self.steps.split("; "):
            tester.do(step)
            acked_after[len(disk.record)] = tester.acked
        checked = 0
        for crash in crashes(disk.record):
            checked += 1
            acked = max(n for steps, n in acked_after.items() if steps <= crash.steps)
            try:
                violation = self._check(engine_class, crash, tester.states, acked)
            except (Corrupt, LookupError, ValueError) as error:
                violation = "Recoverable", str(error)
            if violation:
                invariant, reason = violation
                return AuditResult(checked, invariant, crash, reason)
        return AuditResult(checked)

    def _check(
        self,
        engine_class: EngineClass,
        crash: Crash,
        states: Sequence[Rows],
        acked: int,
    ) -> tuple[str, str] | None:
        """Return the invariant that recovery from a crash violates, and the reason."""
        disk = RecordingDisk()
        disk.seen = crash.disk().seen
        engine = engine_class(disk, options=self.options)
        rows = dict(engine.scan())
        found = f"recovery finds {_format(rows)}"
        if rows not in states:
            return "PrefixConsistent", f"{found}, a state that never existed"
        if rows not in states[acked:]:
            expected = _format(states[acked])
            return "Durable", f"{found}, but the acknowledged state has {expected}"
        has_levels = isinstance(engine, Engine)
        if has_levels and (reason := NoOrphanFiles(engine.tree.levels, disk)):
            return "NoOrphanFiles", reason
        batch = WriteBatch()
        batch.put(b"z", b"9")
        engine_class(disk, options=self.options).write(batch)
        later = dict(engine_class(disk, options=self.options).scan())
        if b"z" not in later:
            return "Durable", (
                f"{found}. The write z=9 is then acknowledged, but is missing when the "
                "engine is opened again"
            )
        if later != rows | {b"z": b"9"}:
            reason = f"{found}, but after writing z=9 it finds {_format(later)}"
            return "PrefixConsistent", reason
        for second in crashes(disk.record, crash.contents) if self.twice else ():
            last = dict(engine_class(second.disk(), options=self.options).scan())
            if last not in (rows, later):
                return "PrefixConsistent", (
                    f"{found}, but after a second cut while writing z=9 ({second}) "
                    f"it finds {_format(last)}"
                )
        return None


def _format(rows: Rows) -> str:
    pairs = (f"{key.decode()}={value.decode()}" for key, value in sorted(rows.items()))
    return ", ".join(pairs) or "no rows"
