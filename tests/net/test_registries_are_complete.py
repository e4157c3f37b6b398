"""A cluster's message registry covers everything that its nodes send or handle."""

from __future__ import annotations

import pytest

from lessons.chapters import chapters_declaring, declaration
from lessons.check.sweeps.case import Case
from lessons.check.sweeps.verdict import judge
from lessons.check.sweeps.wire import message_types, sample_messages
from lessons.net import find
from lessons.node.message import handler_name
from tests.effort import sampled

CHAPTERS = chapters_declaring("cluster", "CLUSTER")


def node_classes(chapter: str) -> set[type]:
    cluster = find(chapter)
    names = cluster.servers()
    servers = {type(cluster.server(name, names)) for name in names}
    return {*servers, type(cluster.client("alice", names))}


def in_study(kind: type) -> bool:
    return ".study." in kind.__module__


def implementation(kind: type) -> type:
    """Return the protocol class that a scenario's subclass instruments."""
    return next(base for base in kind.__mro__ if not in_study(base))


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_every_handler_has_a_registered_message(chapter: str) -> None:
    registered = {handler_name(kind) for kind in find(chapter).vocabulary.messages}
    missing = [
        f"{kind.__name__}.{name}"
        for kind in node_classes(chapter)
        for name in dir(kind)
        if name.startswith("on_") and name not in registered
    ]
    assert missing == []


@pytest.mark.extended
@pytest.mark.parametrize("chapter", sampled(CHAPTERS))
def test_every_message_sent_in_a_sweep_is_registered(chapter: str) -> None:
    implementations = {
        kind
        for kind in map(implementation, node_classes(chapter))
        if not kind.__module__.startswith("lessons.node.")
    }
    sent: set[type] = set()
    for scenario in declaration(chapter, "checks.scenarios", "SWEEPS").values():
        sim = judge(Case(scenario, seed=0)).sim
        for sender, message in sample_messages(sim):
            if implementation(sim.kinds[sender]) in implementations:
                sent.update(message_types(message))
    registry = find(chapter).vocabulary
    # The minimal implementation never runs as part of the cluster.
    sent = {kind for kind in sent if ".minimal." not in kind.__module__}
    assert {
        kind for kind in sent if kind not in registry and not in_study(kind)
    } == set()
