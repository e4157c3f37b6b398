"""The observer knows which updates a replica has seen, without touching its state."""

import pytest

from lessons.check import with_mixin
from lessons.minimal.crdts import Gossip, ORSet, Replica
from lessons.node import DiskFull
from lessons.replication.crdts.study.checks.observation import Phone
from lessons.replication.crdts.study.checks.provenance import UnknownUpdates
from lessons.replication.crdts.study.checks.scenarios import INVARIANTS, phones
from lessons.sim import DiskModel, Simulation, script
from lessons.trace import Sent


def run(kind, steps, disk=None):
    sim = Simulation(0, disk=disk or DiskModel(), invariants=INVARIANTS)
    sim.add(["alice", "bob"], kind, initial=ORSet(), period=3600.0)
    sim.apply(script(steps))
    sim.run(10)
    assert sim.violation is None
    return sim


def test_memory_disk_and_messages_hold_the_plain_state():
    sim = run(Phone, "1 alice add milk; 2 alice send bob")
    state = ORSet().add("alice", "milk")
    assert [each.message for each in sim.trace.only(Sent)] == [Gossip(state)]
    bob = sim.node("bob")
    assert bob.state == bob.disk.get("state") == state
    assert bob.disk.keys() == ["state"]
    assert bob.seen == {"alice": 1}


def test_a_message_carries_only_what_its_sender_had_seen_at_the_time():
    steps = "1 alice remove tea; 2 alice send bob; 2.01 alice remove tea"
    sim = phones(ORSet, steps)  # All of these states are equal.
    sim.run(3)
    assert sim.state["bob"].seen == {"alice": 1}


@pytest.mark.parametrize("keep", [0, 1])
def test_an_update_that_crashes_during_its_sync_counts_only_if_it_survives(keep):
    steps = "1 alice add milk; 3 alice add tea; 3.5 restart alice; 5 alice add eggs"
    sim = run(Phone, steps, DiskModel(sync=1.0, keep=keep))
    logged = [update.args[0] for update in sim.state["alice"].log]
    assert logged == ["milk", *["tea"] * keep, "eggs"]


def test_an_update_that_does_not_fit_on_the_disk_is_not_counted():
    sim = run(Phone, "1 bob add tea; 11 bob send alice")
    alice = sim.node("alice")
    alice.disk.capacity = 0
    with pytest.raises(DiskFull):
        alice.do("add", ("milk",))
    alice.disk.capacity = None
    sim.run(12)
    assert alice.seen == {"bob": 1}


def test_a_postponed_merge_counts_once_it_is_made():
    class Postpones(Replica):
        def on_gossip(self, sender, gossip):
            self.after(10, self.update, gossip.state.merge)

    kind = with_mixin(Postpones, Phone)
    sim = run(kind, "1 alice add milk; 2 alice send bob; 3 alice add tea")
    assert sim.state["bob"].seen == {}
    sim.run(20)
    assert sim.state["bob"].seen == {"alice": 1}


def test_an_unrecorded_update_is_refused_instead_of_judged():
    class Direct(Phone):
        def ask_add(self, element):
            self.update(lambda state: state.add(self.name, element))

    with pytest.raises(UnknownUpdates, match=r"made with do\(\)"):
        run(Direct, "1 alice add milk")
