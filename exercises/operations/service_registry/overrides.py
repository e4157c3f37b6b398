"""Add operator overrides to the minimal registry.

Complete `OverridingRegistry`. It receives `SetOverride(instance, out)` from an
operator, and need not reply.

- With `out=True`, remove the instance from the list at once, and tell the watchers.
- The instance keeps sending heartbeats and registrations, which must not list it again,
  even after the registry restarts. An override may also precede the first registration.
- With `out=False`, the instance must be listed again after its next heartbeat.

Use `self.disk.get(key, default)`, `self.disk.put(key, value)` and `self.disk.sync()`
for durable state.
"""

from collections.abc import Callable, Iterator
from random import Random

from lessons.classroom import expect_equal
from lessons.minimal.service_registry import Register, Registry
from lessons.operations.service_registry.study.minimal_scenarios import (
    Gateway,
    Operator,
    SetOverride,
    Shop,
)
from lessons.sim import DiskModel, Simulation, script

LEVEL = 3
MINUTES = 25
HINTS = [
    "Override `on_register` too: an instance that is not listed will register again.",
    "Remove the entry from `renewed_at`, and call `publish`.",
]


class OverridingRegistry(Registry):
    def on_set_override(self, sender: str, request: SetOverride) -> None: ...


class DurableOverrides(Registry):
    def start(self) -> None:
        super().start()
        self.out: set[str] = set(self.disk.get("out", ()))

    def on_set_override(self, sender: str, request: SetOverride) -> None:
        if request.out:
            self.out.add(request.instance)
        else:
            self.out.discard(request.instance)
        self.disk.put("out", tuple(sorted(self.out)))
        self.disk.sync()
        if request.out and request.instance in self.renewed_at:
            del self.renewed_at[request.instance]
            self.publish(request.instance, added=False)

    def on_register(self, sender: str, request: Register) -> None:
        if sender not in self.out:
            super().on_register(sender, request)


class AcceptsRegistration(DurableOverrides):
    def on_register(self, sender: str, request: Register) -> None:
        Registry.on_register(self, sender, request)


class ForgetsOnRestart(DurableOverrides):
    def start(self) -> None:
        super().start()
        self.out = set()


class DoesNotPublish(DurableOverrides):
    def publish(self, instance: str, added: bool) -> None:
        if added:
            super().publish(instance, added)


stub = OverridingRegistry
solution = DurableOverrides
BUGS = {
    "lets the instance register again": AcceptsRegistration,
    "keeps overrides only in memory": ForgetsOnRestart,
    "does not tell the watchers": DoesNotPublish,
}


def samples(attempt: type[Registry], rng: Random) -> Iterator[Callable[[], None]]:
    names = [f"shop-{n}" for n in sorted(rng.sample(range(10, 100), 3))]
    target = rng.choice(names)
    others = [name for name in names if name != target]

    def expect(actions: str, until: float, listed: list[str]) -> None:
        sim = Simulation(rng.randrange(10**6), disk=DiskModel(keep=0))
        sim.add("registry", attempt)
        sim.add(names, Shop, registry="registry")
        sim.add("gateway", Gateway, registry="registry", pause=100.0)
        sim.add("alice", Operator)
        sim.apply(script(actions))
        sim.run(until)
        given = f"{actions}; the gateway's cache at {until} s"
        expect_equal(list(sim.state["gateway"].listed), listed, given=given)

    def the_instance_is_removed_and_stays_out() -> None:
        expect(f"12 alice take_out {target}", 13, others)
        expect(f"12 alice take_out {target}", 30, others)
        expect(f"0.5 alice take_out {target}", 12, others)

    def the_override_survives_a_restart() -> None:
        expect(f"12 alice take_out {target}; 15 restart registry", 65, others)

    def the_instance_can_return() -> None:
        expect(f"12 alice take_out {target}; 15 alice put_back {target}", 30, names)

    def overrides_of_two_instances_are_independent() -> None:
        both = f"12 alice take_out {target}; 13 alice take_out {others[0]}"
        expect(both, 30, others[1:])
        actions = f"{both}; 14 alice put_back {others[0]}; 15 restart registry"
        expect(actions, 65, others)

    def clearing_an_absent_override_changes_nothing() -> None:
        expect(f"12 alice put_back {target}", 12.1, names)

    yield the_instance_is_removed_and_stays_out
    yield overrides_of_two_instances_are_independent
    yield the_override_survives_a_restart
    yield the_instance_can_return
    yield clearing_an_absent_override_changes_nothing
