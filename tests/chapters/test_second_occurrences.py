"""The random seeds of the sweeps expose bugs that need a rare or repeated step."""

import pytest

from lessons.chapters import declaration, full_name
from lessons.check.sweeps import Case
from lessons.check.sweeps.verdict import judge
from tests.edits import edited
from tests.effort import one_in

pytestmark = pytest.mark.extended

#: The first seeds of some sweeps are scripts, which would catch only one variant.
FIRST_RANDOM_SEED = 5
#: For each chapter and sweep: a definition, its old and new text, and the failure.
BUGS = {
    ("system_models", "relays"): [
        (
            "FifoBroadcast.deliver",
            "in self.held_back:",
            "in self.held_back and sequence < update.sequence + 2:",
            "BroadcastAgreement",
        ),
    ],
    ("raft", "minimal_rivals"): [
        (
            "RaftServer.become_leader",
            "dict.fromkeys(self.peers, 0)",
            "getattr(self, 'match_index', dict.fromkeys(self.peers, 0))",
            "MatchIndexIsAccurate",
        ),
        (
            "RaftServer.on_append_entries",
            f"self.log[index:] = [entry]\n{16 * ' '}",
            f"grows = index > self.last_index; self.log[index:] = [entry]\n{16 * ' '}"
            "if grows: ",
            "MatchIndexIsAccurate",
        ),
    ],
    ("paxos", "minimal_quorums"): [
        (
            "Acceptor.save",
            "self.disk.sync()",
            "if self.vote in (None, vote): self.disk.sync()",
            "ConsensusAgreement",
        ),
    ],
    ("replicated_kv", "minimal"): [
        ("KVClient", '"starts", starts)', '"starts", 1)', "Linearizable"),
    ],
    ("byzantine", "views"): [
        (
            "Replica.on_new_view",
            "self.active = True",
            "self.active = True; self.prepared = {}",
            "ByzantineAgreement",
        ),
    ],
    ("sharding", "minimal_returns"): [
        ("Server.learn", "shard.joining == self.name", "False", "Linearizable"),
    ],
    ("failure_detection", "mild"): [
        (
            "SwimNode.apply",
            "self.apply, dead)",
            "lambda: (now := self.table[dead.name]).state == 'suspect'"
            " and self.apply(Update(now.name, 'dead', now.incarnation)))",
            "Accurate",
        ),
    ],
    ("isolation", "minimal_slow"): [
        ("Shard", "overlaps(protected, set(tx.writes))", "False", "Serializable"),
    ],
    ("message_queue", "minimal_phases"): [
        (
            "Broker.propose_isr",
            "self.awaited |=",
            "if self.state.epoch == 1: self.awaited |=",
            "InSyncReplicasAreComplete",
        ),
    ],
}


@pytest.mark.parametrize(
    ("chapter", "name", "definition", "old", "new", "failure"),
    one_in(3, [(*where, *bug) for where, bugs in BUGS.items() for bug in bugs]),
)
def test_a_random_seed_exposes_the_bug(chapter, name, definition, old, new, failure):
    with edited(chapter, definition, old, new):
        scenario = declaration(full_name(chapter), "checks.scenarios", "SWEEPS")[name]
        budgets = declaration(full_name(chapter), "checks.scenarios", "LISTING_SWEEPS")
        seeds = range(FIRST_RANDOM_SEED, budgets[name])
        findings = (judge(Case(scenario, seed)).finding for seed in seeds)
        assert failure in (finding.name for finding in findings if finding)
