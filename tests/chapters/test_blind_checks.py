"""No chapter's property is shown as holding in a run that it cannot see."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from inspect import signature
from typing import Any

import pytest

from lessons.chapters import chapters, declaration
from lessons.check import Sweep
from lessons.check.sweeps.case import Case, name_of
from lessons.check.sweeps.verdict import judge
from lessons.node import Client, Node
from lessons.sim import Simulation
from lessons.sim.state import NodeState

Check = Callable[..., Any]
Nodes = list[tuple[Any, type[Node], dict[str, Any]]]


def scenarios(chapter: str) -> Iterator[tuple[Sweep, list[Check], Nodes]]:
    """Yield each listing sweep that has nodes, with its invariants and its nodes."""
    sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
    add, set_invariants = Simulation.add, Simulation.set_invariants

    def note_nodes(sim: Simulation, /, names: Any, kind: Any, **options: Any) -> None:
        names = names if isinstance(names, str) else list(names)
        vars(sim).setdefault("added", []).append((names, kind, options))
        add(sim, names, kind, **options)

    def note_invariants(sim: Simulation, invariants: Any) -> None:
        vars(sim)["rules"] = rules = list(invariants)
        set_invariants(sim, rules)

    for name in declaration(chapter, "checks.scenarios", "LISTING_SWEEPS") or ():
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(Simulation, "add", note_nodes)
            patch.setattr(Simulation, "set_invariants", note_invariants)
            noted = vars(Case(sweeps[name], 0).build())
        if "added" in noted:
            yield sweeps[name], noted["rules"], noted["added"]


def build(nodes: Nodes, invariants: list[Check], seed: int = 0) -> Simulation:
    sim = Simulation(seed, invariants=invariants)
    for names, kind, options in nodes:
        sim.add(names, kind, **options)
    return sim


def holds(invariant: Check, nodes: Nodes) -> bool:
    """Return whether a run that only starts its nodes shows an invariant as holding."""
    with suppress(Exception):  # A refusal is no false pass.
        trace = build(nodes, [invariant]).run(0)
        return not (trace.violation or trace.invariants[0].unchecked)
    return False


def plain(kind: type[Node], options: dict[str, Any]) -> tuple[Any, dict[str, Any]]:
    """Return the class that an observer extends, with the arguments that it takes."""
    base = next(
        each
        for each in kind.__mro__
        if not any(".study." in parent.__module__ for parent in each.__mro__)
    )
    taken = {k: v for k, v in options.items() if k in signature(base).parameters}
    try:
        signature(base).bind(**taken)
    except TypeError:  # Only the observer knows the arguments.
        return Client, {}
    return base, taken


@pytest.mark.parametrize("chapter", chapters())
def test_no_property_holds_among_nodes_of_the_readers_own(chapter: str) -> None:
    blind = set()
    for sweep, invariants, nodes in scenarios(chapter):
        own: Nodes = [(names, Client, {}) for names, _, _ in nodes]
        blind |= {name_of(each) for each in invariants if holds(each, own)}
        for check in sweep.checks:
            result = judge(Case(Sweep(partial(build, own, []), 0.1, check), 0))
            if hasattr(check, "description") and not (
                result.finding or result.unchecked
            ):
                blind.add(name_of(check))
    assert not blind


@pytest.mark.parametrize("chapter", chapters())
def test_no_invariant_holds_if_a_plain_class_lacks_a_field_that_it_reads(
    chapter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    read: set[str] = set()
    get = NodeState.__getattr__

    def note(node: NodeState, field: str) -> Any:
        read.add(field)
        return get(node, field)

    monkeypatch.setattr(NodeState, "__getattr__", note)
    blind = set()
    for _, invariants, nodes in scenarios(chapter):
        for invariant in invariants:
            read.clear()
            holds(invariant, nodes)
            needed = set(read)
            for replaced in {plain(kind, options)[0] for _, kind, options in nodes}:
                changed: Nodes = [
                    (node[0], *new)
                    if (new := plain(*node[1:]))[0] is replaced
                    else node
                    for node in nodes
                ]
                lost = needed.difference(*(kind.watched for _, kind, _ in changed))
                if lost and holds(invariant, changed):
                    blind.add((name_of(invariant), replaced.__name__))
    assert not blind
