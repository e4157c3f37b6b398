"""Conformance tests: the openCypher TCK and the LDBC Graphalytics graphs."""

from __future__ import annotations

import json
import math
from collections.abc import Iterator
from itertools import product
from typing import Any

import pytest

from lessons.storage import graph_database as g
from tests.oracles import documents, needs
from tests.storage.graph_database.scenarios import OnServers

pytestmark = needs("graph_database")
MUST = {
    "match",
    "optional match",
    "variable length",
    "where",
    "order by",
    "skip and limit",
    "distinct",
    "create",
    "set",
}
MUST |= {
    "delete",
    "parameters",
    "count()",
    "sum()",
    "min()",
    "max()",
    "avg()",
    "collect()",
}
QUERIES = [
    case for cases in documents("graph_database", "*queries*.json") for case in cases
]
GRAPHS = [
    case for cases in documents("graph_database", "*algorithms*.json") for case in cases
]
SERVERS = ("n1", "n2", "n3")
PARTITIONERS = list(g.PARTITIONERS.values())


def setup_of(case: dict[str, Any]) -> list[str]:
    """Return a case's setup, adding the background graph of Match5.feature.

    That graph is a binary tree of 15 vertices, labelled A to D by depth.
    """
    if "/Match5:" not in case["id"] or "'n0'" in "".join(case["setup"]):
        return case["setup"]
    names = [
        f"n0{''.join(turns)}"
        for depth in range(4)
        for turns in product("01", repeat=depth)
    ]
    vertices = [
        f"({name}:{'ABCD'[len(name) - 2]} {{name: '{name}'}})" for name in names
    ]
    edges = [f"({name[:-1]})-[:LIKES]->({name})" for name in names[1:]]
    return ["CREATE " + ", ".join(vertices + edges), *case["setup"]]


def given(value: Any) -> Any:
    if isinstance(value, dict):
        return (
            float(value["float"])
            if "float" in value
            else {key: given(each) for key, each in value["map"].items()}
        )
    return [given(each) for each in value] if isinstance(value, list) else value


def written(value: Any) -> Any:
    """Convert a value to the notation of the test cases."""
    match value:
        case float():
            return {
                "float": value
                if math.isfinite(value)
                else {"nan": "NaN"}.get(str(value), str(value).title())
            }
        case list() | tuple():
            return [written(each) for each in value]
        case dict():
            return {"map": {key: written(each) for key, each in value.items()}}
        case g.GraphVertex():
            return {
                "node": {
                    "labels": list(value.labels),
                    "properties": written(value.properties)["map"],
                }
            }
        case g.GraphEdge():
            return {
                "relationship": {
                    "type": value.kind,
                    "properties": written(value.properties)["map"],
                }
            }
        case g.GraphPath(vertices, edges):
            path = [written(vertices[0])["node"]]
            for left, edge, right in zip(vertices, edges, vertices[1:], strict=False):
                direction = {"direction": "out" if edge.source == left.id else "in"}
                path += [
                    written(edge)["relationship"] | direction,
                    written(right)["node"],
                ]
            return {"path": path}
    return value


def normal(value: Any, unordered: bool = False) -> str:
    if isinstance(value, list):
        return str(
            (sorted if unordered else list)(normal(each, unordered) for each in value)
        )
    if isinstance(value, dict) and isinstance(value.get("float"), int | float):
        return repr(float(value["float"]))
    if isinstance(value, dict):
        return str(
            {
                key: normal(value[key], unordered or key == "labels")
                for key in sorted(value)
            }
        )
    return json.dumps(value)


def facts(vertices: list[g.GraphVertex]) -> dict[str, set[Any]]:
    edges = [edge for vertex in vertices for edge in vertex.out]
    assert sorted(map(repr, edges)) == sorted(
        repr(edge) for vertex in vertices for edge in vertex.into
    )
    return {
        "nodes": {vertex.id for vertex in vertices},
        "relationships": {edge.id for edge in edges},
        "labels": {label for vertex in vertices for label in vertex.labels},
        "properties": {
            (each.id, *map(repr, pair))
            for each in vertices + edges
            for pair in each.properties.items()
        },
    }


def judge(case: dict[str, Any], number: int | None = None) -> None:
    """Run a case on one machine, or with ``number`` on three servers."""
    one = g.GraphDatabase()
    for statement in setup_of(case):
        one.run(statement)
    vertices = list(one.graph.vertices.values())
    db = (
        one
        if number is None
        else OnServers(
            vertices, PARTITIONERS[number % len(PARTITIONERS)](vertices, SERVERS)
        )
    )
    before = facts(vertices)
    parameters = {name: given(each) for name, each in case["parameters"].items()}
    if "error" in case:
        with pytest.raises(g.GraphError) as raised:
            if case["error"]["when"] == "compile time":
                one.prepare(case["query"])
            else:
                db.run(case["query"], **parameters)
        assert raised.value.kind == case["error"]["type"]
        assert facts(list(db.graph.vertices.values())) == before
        return
    result = db.run(case["query"], **parameters)
    unordered = case.get("lists_unordered", False)
    ours, theirs = (
        [[normal(v, unordered) for v in row] for row in rows]
        for rows in (written(result.rows), case["rows"])
    )
    assert ours == theirs if case["ordered"] else sorted(ours) == sorted(theirs)
    assert list(result.columns) == case["columns"] or not (
        case["columns"] or case["rows"]
    )
    after = facts(list(db.graph.vertices.values()))
    effects = {f"+{kind}": len(after[kind] - before[kind]) for kind in after}
    effects |= {f"-{kind}": len(before[kind] - after[kind]) for kind in after}
    assert case.get("effects") in (
        None,
        {kind: amount for kind, amount in effects.items() if amount},
    )


def wrong(cases: list[dict[str, Any]], on_servers: bool = False) -> Iterator[str]:
    for number, case in enumerate(cases):
        try:
            judge(case, number if on_servers else None)
        except (AssertionError, g.GraphError, pytest.fail.Exception) as error:
            yield f"{case['id']}: {error!s:.200}"


@pytest.mark.extended
def test_every_case_of_the_subset_is_right_on_one_machine() -> None:
    assert list(wrong([case for case in QUERIES if set(case["needs"]) <= MUST])) == []


@pytest.mark.long
@pytest.mark.extended
def test_every_case_of_the_subset_that_has_a_graph_is_right_on_three_servers() -> None:
    cases = [
        case
        for case in QUERIES
        if set(case["needs"]) <= MUST and (setup_of(case) or case.get("effects"))
    ]
    assert list(wrong(cases, on_servers=True)) == []


def test_most_of_the_other_cases_are_right() -> None:
    others = [case for case in QUERIES if not set(case["needs"]) <= MUST]
    failed = list(wrong(others))
    print(
        f"{len(others) - len(failed)} of {len(others)} other cases pass",
        *failed,
        sep="\n",
    )
    assert len(failed) <= 5 + len(others) / 5


def program(case: dict[str, Any]) -> g.VertexProgram:
    match case["algorithm"]:
        case "bfs" | "sssp" as name:
            return g.ShortestPaths(case["source"], name == "sssp", case["directed"])
        case "pr":
            return g.PageRank(
                len(case["vertices"]),
                case["iterations"],
                case["damping"],
                case["directed"],
            )
        case "cdlp":
            return g.LabelPropagation(case["iterations"])
    return {"lcc": g.LocalClustering(case["directed"]), "wcc": g.ConnectedComponents()}[
        case["algorithm"]
    ]


def test_the_algorithms_are_right_on_one_server_and_under_every_cut() -> None:
    for case in GRAPHS:
        vertices = g.graph_of(case["vertices"], case["edges"])
        for partitioning in [
            g.GraphPartitioning(["n1"]),
            *(make(vertices, SERVERS) for make in PARTITIONERS),
        ]:
            values = g.in_supersteps(program(case), vertices, partitioning).values
            expected = {
                id: value and pytest.approx(value, rel=1e-4)
                for id, value in case["expect"]
            }
            assert values == expected, case["id"]
