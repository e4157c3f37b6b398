"""Generated requests get the same answers from our adapter as from Prometheus.

We follow Prometheus 3, whereas Debian has version 2. The samples avoid the cases in
which those two differ: none lies on the edge of a range, no counter is extrapolated to
zero, and no label has a line break.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from itertools import count
from math import inf, nan
from typing import Any

import httpx
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from lessons.real.servers.prometheus import prometheus_receiver
from lessons.storage.time_series.model.samples import STALE, to_bits
from tests.generated import (
    assert_same,
    choices,
    generated,
    listed,
    mistyped,
    scripts,
    sentences,
)
from tests.serving import DEADLINE, serving
from tests.storage.time_series.test_serve import PROTOBUF, encode, series

intended = partial(listed, "time_series")
#: The errors that only we may give, with their explanations on the reference page.
REFUSED = {
    r"bad escape \\[pQ]|POSIX": "POSIX classes",
    "subqueries|type scalar or instant vector": "range vector",
    "must be UTF-8": "UTF-8",
    "many-to-one": "many-to-one",
}
#: The errors that only Prometheus may give.
ACCEPTED = {
    "trailing commas": "comma after",
    "inside braces: ':'|in grouping opts|invalid .*label name": "colon",
    "missing unit character": "numbers as durations",
    "duration must be greater than 0": "offset of zero",
    "bad duration syntax|expected duration|unexpected duration": "numbers as durations",
    r"invalid regular expression.*\(\?<\w+>": "`(?<name>...)`",
}
# Functions that round appear only at the top, where nothing magnifies their error.
GRAMMAR = {
    "query": choices("""
        <vector> | <vector> | <vector> | <scalar> | <inexact>(<vector>)
        <trend>(<range>) | predict_linear(<range>, 60) | <vector> ^ <number>
        quantile(<number>, <vector>) | quantile_over_time(<number>, <range>)
        histogram_quantile(<number>, h) | abs(<vector>) atan2 <scalar>
        <vector> / <vector>
        timestamp(<selector>) | timestamp((g offset 1m)) | timestamp(+g) | time()
        avg <grouping> (<selector>) | stddev <grouping> (g) | stdvar_over_time(g[1m])
    """),
    "vector": choices("""
        <selector> | <selector> offset <offset> | (<vector>) | -<vector>
        <vector> <operator> <scalar> | <scalar> <operator> <vector> | vector(<scalar>)
        <vector> <operator> <matching> <vector> | <vector> <set> <vector>
        <vector> <set> on (job) <vector> | <reduce> <grouping> (<vector>)
        <reduce>(<vector>) <grouping> | <exact>(<vector>) | <over>(<range>)
        topk(<number>, c) | bottomk by (job) (<number>, c) | round(<vector>, 2)
        clamp(<vector>, <number>, <number>) | clamp_max(<vector>, <number>)
        label_join(<vector>, "<label>", <string>, "job", "<label>")
        label_replace(<vector>, "<label>", "<template>", "host", "(.)(?P<N>.*)")
    """),
    "scalar": choices("""
        <number> | -<scalar> | (<scalar> <operator> <scalar>) | scalar(<vector>)
    """),
    "number": choices("1 | 2 | 0 | -1 | .5 | 0.75 | 1e3 | 0x10 | 010 | 2. | Inf | nan"),
    "selector": choices("""
        g | c | odd | absent | g{<matcher>} | c{<matcher>,<matcher>,}
        {__name__=~"g|c",<matcher>}
    """),
    "matcher": choices("""
        job="a" | host!="x" | <label>=<string> | host=~"x|" | job!~'a.*' | job=""
    """),
    "string": choices(
        r'''"" | "x" | 'a' | `\n` | "\x78" | "\170" | "é" | "\xc3\xa9" | "\'"'''
    ),
    "label": choices("job | host | other"),
    "template": choices("$1 | ${1}x | $1x | $N | $$ | $3 | $0 | $01 | $ | ${1"),
    "range": choices("<selector>[<duration>] | <selector>[<duration>] offset <offset>"),
    "duration": choices("1m | 25s | 5m | 1m30s | 10000ms | 1h | 30s1m"),
    "offset": choices("<duration> | -<duration>"),
    "operator": choices("+ | - | * | % | == | != | > | <= | > bool | == bool"),
    "set": choices("and | or | unless | OR"),
    "matching": [
        "",
        *choices("""
            on (job, host) | ignoring (host) | on (job) | on () group_right ()
            on (job) group_left (host) | ignoring (host) group_right ()
        """),
    ],
    "grouping": ["", *choices("by (job) | without (job,) | by () | by (__name__)")],
    "reduce": choices("sum | min | max | count | group | SUM"),
    "exact": choices("abs | ceil | floor | round | sgn | absent | sort"),
    "inexact": choices("sqrt | exp | ln | log2 | log10"),
    "trend": choices("delta | irate | deriv | avg_over_time"),
    "over": choices("""
        sum_over_time | min_over_time | max_over_time | count_over_time | changes
        last_over_time | present_over_time | absent_over_time | resets | idelta
    """),
    "regex": ["<atom><repeat>", "<atom><repeat><regex>", "<regex>|<regex>"],
    "atom": choices(r"""
        a | . | b | é | \w | \W | \d | \D | \s | \S | \b | \B | [a-c] | [^a] | [\w-]
        []a]
        (<regex>) | (?i:<atom>) | (?i)É | (?:<regex>) | ^ | $ | \. | \x61 | \A | \z | \Z
        { | [^\d] | \pL | [[:alpha:]] | \1 | (?=a) | \u0061 | \Qa\E
    """),
    "repeat": ["", "", "", *choices("* | + | ? | *? | {2} | {1,} | {,2} | {01} | *+")],
    "time": choices("""
        0 | 1.5 | -1.0005 | 1.0005 | 1e2 | 1_0 | x | ١ | 1970-01-01T00:01:00Z
        1970-01-01T01:00:07.0009+01:00 | 1970-01-01 | 1970-01-01T00:00:00
        10999 | 11001
    """),
    "step": choices("50 | 1m | 0 | -1 | 1m30s | 1.5m | 1e3 | 70.25 | Inf | 1d"),
}
GRAMMAR["query"] += ["rate(c[<duration>])", "increase(c[<duration>] offset <offset>)"]
WORDS = [
    "",
    "\v",
    "\xa0",
    " ",
    *choices("a | A | aa | ab | é | É | aé | 1 | ١ | a{,2} | ]"),
]


def samples(start: int) -> Iterator[dict[str, Any]]:
    def one(name: str, values: list[float | None], **labels: str) -> dict[str, Any]:
        bits = [STALE if each is None else to_bits(each) for each in values]
        return series(name, bits, start, **dict(sorted(labels.items())))

    for n, (job, host) in enumerate([("a", "x"), ("a", "é"), ("b", "x")]):
        gauge = [(step * (n + 2)) % 7 / 2 - 1 for step in range(20 - 5 * n)]
        counter = [10_000 + 100 * n + step for step in range(20)]
        yield one("g", gauge, job=job, host=host)
        yield one("c", counter, job=job, host=host)
    yield one("odd", [1, nan, 2, inf, -inf, 0, None, 3, nan, nan, 4, None], job="a")
    for bound, total in {"0.5": 1, "1": 1, "4": 6, "+Inf": 8}.items():
        yield one("h", [total], le=bound)
    for word in WORDS:
        yield one("words", [1], **{"word": word} if word else {})


@dataclass
class Servers:
    """Two servers that have the same samples, every ten seconds from ``start``."""

    ours: httpx.Client
    real: httpx.Client
    start: int

    def write(self, *timeseries: dict[str, Any]) -> None:
        body = encode(*timeseries)
        for server in (self.ours, self.real):
            server.post("write", content=body, headers=PROTOBUF).raise_for_status()

    def compare(self, path: str, **form: object) -> None:
        ours, real = (each.post(path, data=form) for each in (self.ours, self.real))
        assert not ours.is_server_error, (form, ours.text)
        if ours.is_error and real.is_error:
            return
        if ours.is_error or real.is_error:
            error = content(ours) if ours.is_error else content(real)
            excuses = REFUSED if ours.is_error else ACCEPTED
            for pattern, phrase in excuses.items():
                if re.search(pattern, str(error)) and intended(phrase):
                    return
        expected = content(real)
        if isinstance(expected, dict):
            expected = pytest.approx(expected, rel=1e-9, abs=1e-9, nan_ok=True)
        assert_same(content(ours), expected, form)


def content(response: httpx.Response) -> object:
    """Return a response's values by their labels and time, or its list or error."""
    match response.json().get("data"):
        case {"resultType": "scalar", "result": [at, value]}:
            return {at: float(value)}
        case {"resultType": "vector" | "matrix", "result": result}:
            return {
                (*sorted(each["metric"].items()), at): float(value)
                for each in result
                for at, value in each.get("values") or [each["value"]]
            }
        case list(items):
            return sorted(items, key=repr)
    return response.json().get("error")


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Servers]:
    client = partial(httpx.Client, timeout=DEADLINE, trust_env=False)
    with (
        prometheus_receiver() as url,
        serving("time_series", tmp_path_factory.mktemp("time_series")) as served,
        client(base_url=f"{served.url}/api/v1") as ours,
        client(base_url=f"{url}/api/v1") as real,
    ):
        servers = Servers(ours, real, int(time.time()) - 600)
        servers.write(*samples(servers.start))
        yield servers


MOMENTS = st.sampled_from([92.5, 2.5, 32.5, 62.5, 152.5, 422.5])


@pytest.mark.long
@generated(30)
@example(
    ["clamp(vector(nan), Inf, nan)", "010", "timestamp(+g)", "rate(c[1s1m])"], 92.5
)
@given(scripts(GRAMMAR, "<query>", 10), MOMENTS)
def test_queries(servers: Servers, queries: list[str], moment: float) -> None:
    at = servers.start + moment
    for query in queries[2:]:
        servers.compare("query", query=query, time=at)
    for query in queries[:2]:
        servers.compare("query_range", query=query, start=at, end=at + 99, step=35)


@generated(150)
@example('label_replace(g, "other", "$N", "host", "(?<N>.*)")')
@example("avg_over_time(g[1])")
@example("c offset 0ms")
@given(mistyped(sentences(GRAMMAR, "<query>", depth=2), ' ,:(){}"#-'))
def test_mistyped_queries(servers: Servers, query: str) -> None:
    servers.compare("query", query=query, time=servers.start + 92.5)


def test_keywords_as_the_names_of_metrics(servers: Servers) -> None:
    keywords = "and atan2 bool by group_left group_right ignoring offset ON or sum"
    for word in keywords.split():
        servers.compare("query", query=word, time=servers.start)


@generated(200)
@given(sentences(GRAMMAR, "<regex>", depth=2), st.sampled_from(["=~", "!~"]))
def test_patterns(servers: Servers, pattern: str, operator: str) -> None:
    servers.compare("series", **{"match[]": f"words{{word{operator}`{pattern}`}}"})


@generated(60)
@given(sentences(GRAMMAR, "<time> <time> <step>"))
def test_times_and_steps(servers: Servers, text: str) -> None:
    start, end, step = text.split()
    servers.compare("query", query="time()", time=start)
    servers.compare("query_range", query="time()", start=start, end=end, step=step)


NAMES = (f"written{number}" for number in count())


@generated(20)
@given(
    values=st.lists(st.floats().map(to_bits) | st.just(STALE), min_size=1),
    text=st.text(min_size=1) | st.just("€" * 1024),
)
def test_written_samples(servers: Servers, values: list[int], text: str) -> None:
    name, start = next(NAMES), servers.start
    servers.write(series(name, values[:20], start, text=text))
    servers.compare("query_range", query=name, start=start, end=start + 200, step=10)
    servers.compare("labels", **{"match[]": name})
