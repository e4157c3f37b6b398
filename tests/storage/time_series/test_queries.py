"""Tests of PromQL semantics and limits, and a comparison with Prometheus."""

import re
from contextlib import suppress
from copy import deepcopy
from dataclasses import replace
from math import inf, nan
from random import Random
from typing import cast

import pytest

from lessons.node import MemoryDisk
from lessons.real import Missing, prometheus
from lessons.storage.time_series import BadQuery, SeriesOptions, SeriesStore
from lessons.storage.time_series.cluster import paging
from lessons.storage.time_series.cluster.messages import FetchSamples
from lessons.storage.time_series.model import regex
from lessons.storage.time_series.model.regex import fullmatch
from lessons.storage.time_series.promql import evaluate
from lessons.storage.time_series.promql.ast import RANGE, SCALAR, STRING, VECTOR
from lessons.storage.time_series.promql.functions import FUNCTIONS
from lessons.storage.time_series.promql.parser import PRECEDENCE
from lessons.storage.time_series.study.experiments import TIMES


@pytest.fixture(scope="module")
def store() -> SeriesStore:
    store = SeriesStore(MemoryDisk())
    store.write_many(
        ({"__name__": "c", "host": "Alice"}, 10_000 * at, value)
        for at, value in enumerate([3, 2, 3])
    )
    store.end({"__name__": "c", "host": "Alice"}, 30_000)
    for le, value in {
        "-1": -1.7e308,
        "0": 0.0,
        "1": 1.7e308,
        "2": nan,
        "+Inf": inf,
    }.items():
        store.write_many(
            ({"__name__": "odd", "le": le, "long": "a" * 50}, at, value * (1 - at))
            for at in (0, 1, 2)
        )
    return store


QUERIES = (
    "sum(rate(requests[5m]))",
    'increase(requests{host="b"}[20m])',
    'quantile_over_time(0.9, requests{host!="b"}[10m])',
    "max(requests / ignoring (host) group_left sum(requests))",
    'predict_linear(requests{host=~"a|z"}[2m], 600)',
)


def answers() -> list[tuple[str, float, float]]:
    """Return each query with our result and Prometheus's, for counters that reset."""
    samples = [
        (host, time, n * n % wrap)
        for host, wrap in (("a", 9000), ("b", 4000))
        for n, time in enumerate(TIMES)
    ]
    store = SeriesStore(MemoryDisk())
    store.write_many(
        ({"__name__": "requests", "host": host}, time, value)
        for host, time, value in samples
    )
    text = "".join(
        f'requests{{host="{host}"}} {value} {time // 1000}\n'
        for host, time, value in samples
    )
    # Keep samples off the left edge of every range, which Prometheus 2 includes and
    # Prometheus 3 excludes.
    time = TIMES[-1] + 7000
    with prometheus(text + "# EOF\n") as ask:
        return [
            (
                query,
                cast(float, store.query(f"scalar({query})", time)),
                float(ask(f"scalar({query})", time / 1000)[1]),
            )
            for query in QUERIES
        ]


def test_values_of_expressions(store: SeriesStore) -> None:
    for query, value in {
        "increase(c[30s])": 4.5,
        "irate(c[30s])": 0.1,
        "c offset 10s": 2,
        'c{zone!="eu"}': 3,
        '{"c"} # comment': 3,
        'c{host=~"((?i)ALICE).*"}': 3,
        'absent(c{host=~"A"})': 1,
        "-c ^ 2": -9,
        "c * 0x10 + 1m30s": 138,
        "clamp(c, 0, 2)": 2,
        "clamp_min(c, 4)": 4,
        "clamp_max(c, 1)": 1,
        "ceil(c / 2)": 2,
        "sgn(-c)": -1,
        "first_over_time(c[15s])": 2,
        "last_over_time(c[15s])": 3,
        "(-c) ^ 9999": -inf,
        "timestamp(c offset 5s)": 10,
    }.items():
        assert store.query(f"scalar({query}\n)", 20_000) == value, query


def test_a_sample_is_current_for_five_minutes_or_until_a_stale_marker(
    store: SeriesStore,
) -> None:
    assert store.query_range("sum(c)", -1, 40_000, 10.0) == {(): [None, 3, 2, 3, None]}
    assert store.query_range("count(odd)", 300_001, 300_002, 0.001) == {(): [5, None]}


def test_malformed_ambiguous_and_expensive_queries_are_rejected(
    store: SeriesStore,
) -> None:
    for query in [
        "",
        None,
        "c c",
        "c{",
        "{}",
        "c[0s]",
        "c[1e999]",
        "c[5m]",
        "c[5m:1m]",
        "rate(c)",
        "nothing(c)",
        "1 > 2",
        "1 and c",
        "odd + on() c",
        "topk(NaN, c)",
        "(" * 5000,
        "abs(" * 2000,
        "1" + "+1" * 4000,
        "1" * 10_001,
        'c{a=~"("}',
        'c{__name__="c"}',
        'c{a=~"(?=a)"}',
        'c{a=~"(?u)(?a)"}',
        f'c{{a=~"{"(" * 4000}"}}',
        "c + on(host) group_left(host) c",
        'c{a=~")"}',
        'c{a=~"a{2,1}"}',
        'c{a=~"(a{999}){999}"}',
        'c{a=~"[a"}',
        'c{a=~"{99999999999999999999}"}',
    ]:
        with pytest.raises(BadQuery):
            store.query(query, 20_000)


def random_pattern(rng: Random, depth: int) -> str:
    """Generate a pattern without empty groups, whose captures vary by matcher."""
    if depth == 0:
        return rng.choice(["a", "ab", ".", "[^a]", r"\w", "(?i:B)", "^a", "b$"])
    form = rng.choice(
        [
            "%s%s",
            "(%s|%s)",
            "(%s)*%s",
            "(%s)+?%s",
            "%s(%s)?",
            "(?:%s){1,2}(%s)",
            "%sab*?%s",
        ]
    )
    return form % (
        random_pattern(rng, depth - 1),
        random_pattern(rng, rng.randrange(depth)),
    )


def test_patterns_match_and_capture_as_those_of_python() -> None:
    rng = Random(1)
    for _ in range(150):
        pattern = random_pattern(rng, 3)
        for text in ("".join(rng.choices("ab", k=size)) for size in range(8)):
            found = re.fullmatch(pattern, text)
            groups = found and {
                str(at): each for at, each in enumerate((text, *found.groups())) if each
            }
            assert fullmatch(pattern, text) == groups, (pattern, text)


@pytest.mark.parametrize(
    ("pattern", "matching", "other"),
    [
        (r"\A*a", "a", "b"),
        (r"\w\z", "e", "é"),
        (r"[\s]", " ", "\v"),
        ("a{,2}", "a{,2}", "aa"),
        ("a{01}", "a{01}", "a"),
        ("a$.?", "a", "a\n"),
    ],
)
def test_patterns_mean_what_they_do_in_re2(
    pattern: str, matching: str, other: str
) -> None:
    for each in (pattern, f"({pattern})"):
        assert fullmatch(each, matching) and not fullmatch(each, other)


@pytest.mark.extended
def test_pattern_matching_never_takes_exponential_time() -> None:
    assert fullmatch("((|){40}x)*", "")
    assert not fullmatch("(a*)*b", "a" * 1024)
    assert fullmatch("([a-z]+[.])+(?P<top>com)", "www.example.com")["top"] == "com"
    assert not fullmatch(".*a.*b.*", "a" * 1024)
    assert not fullmatch("((?i)a)b", "AB")
    with pytest.raises(BadQuery, match="100,000 steps"):
        fullmatch("(?:a*){99}b", "a" * 1024)


def test_simple_patterns_match_as_they_do_in_the_automaton() -> None:
    for pattern in ("a.*", ".*a.+b", "a|b?", "[^a]+?", "^a*$", r"a\.b", "", "a{,2}"):
        for text in ("", "a", "aa", "b", "a.b", "a\nb", "a\n", "a{,2}"):
            assert fullmatch(pattern, text) == fullmatch(f"(?:{pattern})", text)


def test_the_matching_of_a_whole_query_is_bounded(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    store = SeriesStore(MemoryDisk())
    store.write_many(({"__name__": "m", "id": f"host-{n}"}, 0, 1) for n in range(100))
    monkeypatch.setattr(regex, "MAX_TOTAL_VISITS", 1000)
    assert len(store.query('m{id=~".*-9.*"}', 0)) == 11
    costly = '"(?:.*){9}x"'
    for query in (f"m{{id=~{costly}}}", f'label_replace(m, "a", "", "id", {costly})'):
        with pytest.raises(BadQuery, match="all values in at most 1,000 steps"):
            store.query(query, 0)
    with pytest.raises(BadQuery, match="at most 64 matchers"):
        store.query("m{" + 'id!="x",' * 65 + "}", 0)
    with pytest.raises(BadQuery, match="number of groups"):
        fullmatch("(a)" * 101, "")


def test_a_cancelled_evaluation_stops() -> None:
    evaluation = evaluate.Evaluation("time()", 0, 9000)
    evaluation.cancel()
    with pytest.raises(BadQuery, match="cancelled"):
        evaluation.over_range()


def test_a_page_ends_after_a_limited_number_of_samples(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    store = SeriesStore(MemoryDisk())
    store.write_many(({"__name__": name}, at, 1) for name in "abc" for at in range(3))
    monkeypatch.setattr(paging, "PAGE_SAMPLES", 4)
    request = FetchSamples((), 0, 9)
    first = paging.fetch_page(store, request)
    second = paging.fetch_page(store, replace(request, cursor=first.cursor))
    assert (len(first.items), len(second.items), second.cursor) == (2, 1, None)
    assert len({part.key for part in first.items + second.items}) == 3


def test_steps_samples_and_work_are_bounded(
    store: SeriesStore, monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(BadQuery, match="11,000 steps"):
        store.query_range("c", 0, 10**12, 1.0)
    with pytest.raises(BadQuery, match="max_read"):
        SeriesStore(deepcopy(store.disk), SeriesOptions(max_read=5)).query("odd", 10)
    monkeypatch.setattr(evaluate, "MAX_WORK", 100)
    with pytest.raises(BadQuery, match="touches over 100"):
        store.query_range("rate(odd[1h])", 0, 9000, 1.0)


def test_functions_and_operators_raise_only_bad_query(
    store: SeriesStore,
) -> None:
    rng = Random(1)
    numbers = ["0", "-1", "0.5", "1", "1e308", "Inf", "-Inf", "NaN"]
    choices = {
        SCALAR: numbers,
        VECTOR: ["odd", "-odd"],
        RANGE: ["odd[1m]"],
        STRING: ['"le"', '"$9"', '"(.*)"'],
    }
    queries = [f"odd {symbol} {number}" for symbol in PRECEDENCE for number in numbers]
    for name, function in [*FUNCTIONS.items()] * 4:
        kinds = function.takes + function.optional
        queries.append(f"{name}({','.join(rng.choice(choices[k]) for k in kinds)})")
    for query in queries:
        with suppress(BadQuery):
            result = store.query(query, 10)
            assert {
                *map(type, result.values() if isinstance(result, dict) else [result])
            } <= {float}, query


def test_a_real_prometheus_gives_the_same_answers() -> None:
    try:
        rows = answers()
    except Missing as missing:
        pytest.skip(str(missing))
    assert [ours for _, ours, _ in rows] == pytest.approx(
        [theirs for _, _, theirs in rows], rel=1e-9
    )
