"""Aimed faults find bugs that need exact timing, and stay within their scope."""

from contextlib import suppress
from dataclasses import replace

import pytest

from lessons.check import Succeeds, Sweep, invariant, replay, shrink, sweep
from lessons.check.shrinking.repro_command import command_for
from lessons.check.sweeps import Case, judge
from lessons.check.sweeps.early_sends import last_messages
from lessons.node import Client, Node, TimedOut, message
from lessons.sim import Link, Nemesis, Simulation


@message
class Append:
    number: int


class Log(Node):
    def on_append(self, sender, request):
        self.disk.put(str(request.number), True)
        self.flush()
        self.reply(request)

    def flush(self):
        self.disk.sync()


class SyncsLate(Log):
    def flush(self):
        self.after(1e-6, self.disk.sync)


class NeverReplies(Log):
    def on_append(self, sender, request):
        pass


class Appender(Client):
    async def session(self):
        self.acknowledged = []
        for number in range(15):
            operation = self.begin("append", number)
            with suppress(TimedOut):
                await self.call("n1", Append(number), timeout=0.05)
                self.acknowledged.append(str(number))
                operation.ok()
            await self.sleep(0.05)


def build(seed, design=Log, kinds=("crash", "partition", "clock_drift"), reorder=1.0):
    sim = Simulation(seed, network=Link(reorder=reorder))
    sim.add(["n1", "n2"], design)
    sim.add("alice", Appender)
    sim.inject_random_faults(Nemesis(kinds, every=0.1, duration=0.05), until=0.8)
    sim.at(0.5).step_clock("alice", 1.0)
    return sim


@invariant("Acknowledged appends survive.")
def Durable(sim):
    return set(sim.node("alice").acknowledged) <= set(
        sim.world.machine("n1").disk.keys()
    )


AIMED = Sweep(build, 2.0, Durable, aimed=True, work=Succeeds("append"))
LATE = replace(AIMED, parameters={"design": SyncsLate})


def fault_names(seed, **parameters):
    return {
        each.name for each in replay(AIMED, seed, parameters=parameters).sim.actions
    }


def test_only_aimed_faults_find_a_reply_just_before_its_sync():
    assert sweep(AIMED, range(20)).holds
    assert sweep(replace(LATE, aimed=False), range(20)).holds
    assert {each.invariant for each in sweep(LATE, range(20)).failures} == {"Durable"}


@pytest.mark.parametrize("seed", range(10))
def test_a_run_is_repaired_in_time_and_can_be_repeated_from_its_actions(seed):
    result = judge(Case(AIMED, seed))
    assert not result.sim.active_faults
    assert max(action.at for action in result.sim.actions) <= 0.8
    repeated = judge(Case(AIMED, seed).with_explicit_faults())
    assert repeated.trace.transcript() == result.trace.transcript()


def test_a_failure_shrinks_to_the_aimed_crash():
    failure = sweep(LATE, range(20)).first
    assert '"writes":"lost"' in command_for(failure.case)
    shrunk = shrink(failure, messages=False)
    assert "crash" in [action.name for action in shrunk.failure.case.actions]
    assert shrunk.after.faults < shrunk.before.faults


def test_the_random_faults_vary_by_seed_but_scripted_ones_stay():
    runs = [fault_names(seed) for seed in range(20)]
    assert all("step_clock" in names for names in runs)
    for name in ("crash", "drift_clock", "delay"):
        assert 0 < sum(name in names for names in runs) < 16


def test_the_assumptions_of_the_scenario_are_respected():
    for seed in range(15):
        assert fault_names(seed, kinds=("pause",)) <= {"pause", "resume", "step_clock"}
        assert not {"delay", "drop"} & fault_names(seed, reorder=0.0)


def test_doing_no_work_is_a_failure_unless_a_fault_explains_it():
    idle = sweep(AIMED, [0], parameters={"design": NeverReplies})
    assert idle.first.reason == "no append operation succeeds, even without faults"
    outage = [{"at": 0.0, "do": "crash", "node": "n1"}]
    assert replay(AIMED, 0, actions=outage).finding is None


@pytest.mark.extended
def test_some_seeds_drop_messages_and_cut_a_client_off_with_its_server():
    actions = [each for seed in range(80) for each in replay(AIMED, seed).sim.actions]
    assert any(each.name == "drop" for each in actions)
    assert any(each.args.get("groups") == [["n1", "alice"]] for each in actions)


class RepliesFirst(Log):
    watched = ("stored",)

    @property
    def stored(self):
        return tuple(self.disk.keys())

    def on_append(self, sender, request):
        self.reply(request)
        self.disk.put(str(request.number), True)
        self.disk.sync()


HASTY = replace(AIMED, parameters={"design": RepliesFirst, "kinds": ("clock_drift",)})


def test_a_crash_fits_between_a_reply_and_a_sync_of_the_same_handler():
    assert sweep(HASTY, range(3)).holds
    assert sweep(AIMED.crashing_before_sync("n?"), range(3)).holds
    assert sweep(HASTY.crashing_before_sync("n2"), range(3)).holds
    for seed in range(3):
        case = Case(HASTY.crashing_before_sync("n?"), seed)
        assert judge(case).finding.name == "Durable"
        assert judge(case.with_explicit_faults()).finding == judge(case).finding


def test_the_last_messages_are_paired_with_the_recovered_state():
    sim = judge(Case(HASTY.crashing_before_sync("n1"), 0)).sim
    lost = set(sim.node("alice").acknowledged) - set(sim.state["n1"].stored)
    found = list(last_messages(sim, Append))
    assert {str(request.number) for _, request, _ in found} == lost != set()
    for sent, _, recovered in found:
        kept = {str(number) for number in range(sent.message.number)} - lost
        assert set(recovered["stored"]) == kept
