"""Single-decree Paxos, and its agreement with the TLA+ model."""

from collections import Counter
from collections.abc import Iterator
from functools import partial
from itertools import combinations, product
from typing import NamedTuple

import pytest

from lessons.agreement.paxos.study import experiments
from lessons.agreement.paxos.study.checks import naive, scenarios
from lessons.agreement.paxos.study.checks.invariants import (
    OneValuePerBallot,
    decisions,
    outcomes,
)
from lessons.agreement.paxos.study.checks.model import AcceptorState, Reply, handle
from lessons.check import Explorer
from lessons.minimal.paxos import (
    Accept,
    Accepted,
    Acceptor,
    Prepare,
    Promise,
    Proposer,
    Reject,
    Vote,
    select_value,
)
from lessons.sim import Simulation


def violated(sim: Simulation) -> str | None:
    return sim.violation.invariant if sim.violation else None


# The model mirrors PaxosHowToWinATuringAward/MCPaxosTiny.cfg of tlaplus/Examples: three
# acceptors, two values and two ballots. A message can arrive any number of times.
BALLOTS = (1, 2)
VALUES = ("Alice", "Bob")
PROPOSER = -1  # The sender of requests. Acceptors are identified by their index.


class ModelState(NamedTuple):
    """The acceptors' states, and every message sent so far with its sender."""

    acceptors: tuple[AcceptorState, ...]
    messages: frozenset[tuple[int, Prepare | Accept | Reply]]


INITIAL = ModelState((AcceptorState(),) * 3, frozenset())


def proposals(state: ModelState, ballot: int) -> Iterator[Prepare | Accept]:
    """Yield the messages that a ballot's proposer may send."""
    yield Prepare(ballot)
    reported = []
    for _, message in state.messages:
        if isinstance(message, Accept) and message.ballot == ballot:
            return
        if isinstance(message, Promise) and message.ballot == ballot:
            reported.append(message.vote)
    for quorum, value in product(combinations(reported, 2), VALUES):
        yield Accept(ballot, select_value(quorum, value))


def successors(state: ModelState, design: type[Acceptor]) -> Iterator[ModelState]:
    """Yield the states that one action of a proposer or an acceptor leads to."""
    for ballot in BALLOTS:
        for proposal in proposals(state, ballot):
            yield ModelState(state.acceptors, state.messages | {(PROPOSER, proposal)})
    for _, request in state.messages:
        if not isinstance(request, Prepare | Accept):
            continue
        for index, before in enumerate(state.acceptors):
            after, reply = handle(design, before, request)
            acceptors = (*state.acceptors[:index], after, *state.acceptors[index + 1 :])
            # The specification has no Reject: its acceptors ignore such requests.
            sent = set() if isinstance(reply, Reject) else {(index, reply)}
            yield ModelState(acceptors, state.messages | sent)


def state_graph(design: type[Acceptor] = Acceptor) -> dict[ModelState, set[ModelState]]:
    """Return every reachable state, with the other states that it can move to."""
    graph: dict[ModelState, set[ModelState]] = {}
    frontier = [INITIAL]
    while frontier:
        state = frontier.pop()
        if state not in graph:
            graph[state] = set(successors(state, design)) - {state}
            frontier.extend(graph[state])
    return graph


def chosen_values(state: ModelState) -> set[str]:
    """Return the values for which two acceptors have voted in the same ballot."""
    votes = Counter(m.vote for _, m in state.messages if isinstance(m, Accepted))
    return {vote.value for vote, count in votes.items() if count >= 2}


def test_the_acceptor_has_the_3921_states_of_the_tla_model() -> None:
    graph = state_graph()
    assert len(graph) == 3921
    assert max(len(chosen_values(state)) for state in graph) == 1
    assert set().union(*map(chosen_values, graph)) == {"Alice", "Bob"}


@pytest.mark.extended
def test_the_state_count_exposes_an_acceptor_whose_vote_is_no_promise() -> None:
    graph = state_graph(naive.VoteIsNoPromise)
    assert len(graph) == 9249
    assert max(len(chosen_values(state)) for state in graph) == 1


@pytest.mark.long
@pytest.mark.extended
def test_no_schedule_of_two_ballots_chooses_two_values() -> None:
    result = Explorer(scenarios.two_ballots, timers=0).run()
    assert (result.outcome, result.states) == ("exhausted", 234_821)


@pytest.mark.extended
@pytest.mark.parametrize("design", [naive.IgnoresVotes, naive.BreaksPromise])
def test_the_explorer_breaks_a_naive_design(design: scenarios.Design) -> None:
    result = Explorer(partial(scenarios.two_ballots, design), timers=0).run()
    assert result.invariant == "ConsensusAgreement"
    assert len(result.schedule) == 12


def test_the_highest_vote_wins_however_many_lower_ones_there_are() -> None:
    reported = [Vote(1, "x"), None, Vote(4, "a"), Vote(1, "x")]
    assert select_value(reported, "own") == "a"
    assert select_value([None, None], "own") == "own"


def test_a_later_proposer_adopts_the_chosen_value() -> None:
    sim = scenarios.last_seat()
    sim.run(until=0.3)
    assert [sim.state[name].decision for name in ("p1", "p2")] == ["Alice", "Alice"]


def test_the_duel_records_each_rejected_accept() -> None:
    sim = scenarios.duel()
    sim.run(until=0.2)
    assert (sim.state["a1"].rejected, sim.state["a1"].votes) == ((1, 2, 3), ())


def test_a_restarted_proposer_does_not_reuse_its_ballot() -> None:
    sim = scenarios.cluster()
    sim.at(0.01).ask("p1", "propose")
    sim.at(0.015).restart("p1")
    sim.at(0.016).ask("p1", "propose")
    sim.run(until=0.017)
    assert sim.state["p1"].ballot == 3


def test_nothing_is_chosen_until_a_majority_is_running() -> None:
    sim = scenarios.cluster()
    sim.at(0.005).crash("a1")
    sim.at(0.005).crash("a2")
    sim.at(0.01).ask("p2", "propose")
    sim.run(until=1.0)
    assert not outcomes(sim.state)
    sim.at(1.05).restart("a1")
    sim.run(until=1.3)
    assert decisions(sim.state) == {"Bob"}


def test_an_invented_value_violates_validity() -> None:
    class Inventor(Proposer):
        def send_accept(self) -> None:
            self.broadcast(Accept(self.ballot, "Mallory"), self.acceptors)

    sim = scenarios.last_seat(Inventor)
    sim.run(until=0.3)
    assert violated(sim) == "ConsensusValidity"


def test_a_ballot_has_two_values_if_a_late_promise_repeats_phase_2() -> None:
    class Repeater(Proposer):
        def on_promise(self, sender: str, promise: Promise) -> None:
            self.promises[sender] = promise.vote
            if len(self.promises) >= self.majority:
                self.send_accept()

    def problems(design: type[Proposer]) -> list[str]:
        sim = scenarios.cluster(design)
        sim.at(0.0).ask("p1", "propose")
        for acceptor in ("a1", "a2"):  # Only a3 votes for Alice.
            sim.at(0.015).cut("p1", acceptor)
        sim.at(0.05).ask("p2", "propose")
        sim.at(0.055).pause("a3")
        sim.at(0.065).resume("a3")
        sim.run(until=0.08)
        return list(OneValuePerBallot(sim))

    assert not problems(Proposer)
    assert "ballot 2 asked for votes for both “Bob” and “Alice”" in problems(Repeater)


def test_duelling_proposers_need_backoff() -> None:
    sim = scenarios.duel()
    sim.run(until=4.99)
    assert sim.state["p2"].ballot == 100
    assert not any(sim.state[name].votes for name in scenarios.ACCEPTORS)
    sim = scenarios.duel(backoff=0.08)
    sim.run(until=1.0)
    assert decisions(sim.state)


def test_a_decision_takes_four_message_delays() -> None:
    sim = scenarios.cluster(latency=0.01)
    sim.at(0.0).ask("p1", "propose")
    decided = experiments.first_change(sim.run(until=0.1), "decision")
    assert decided == pytest.approx(0.04)
