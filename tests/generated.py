"""Generate inputs from a grammar, and compare our answers with a real server's."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cache, partial
from random import Random

from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st

from tests.effort import LONG
from tests.source import ROOT

Grammar = Mapping[str, Sequence[str]]
SYMBOL = re.compile(r"<([a-z_]+)>")
LONG_FACTOR = 20
#: If Hypothesis made each choice, most of a few examples would be copies of each other.
RANDOMS = st.randoms(use_true_random=True)


def generated(count: int) -> settings:
    """Try the same ``count`` examples every time, or many new ones in the long run.

    A failure is not shrunk, because that takes minutes against real processes.
    """
    return settings(
        max_examples=count * LONG_FACTOR if LONG else count,
        database=None,
        phases=[Phase.explicit, Phase.generate],
        suppress_health_check=list(HealthCheck),
    )


def choices(text: str) -> list[str]:
    """Split a rule into its alternatives, which end at a line break or at " | "."""
    return [each.strip() for each in re.split(r"\n| \| ", text.strip())]


def expand(grammar: Grammar, text: str, depth: int, rng: Random) -> str:
    """Replace each ``<symbol>`` by one of its alternatives.

    Below ``depth``, a recursive rule takes its first alternative, which must end.
    """

    def choose(symbol: re.Match[str]) -> str:
        rule = grammar[symbol[1]]
        must_end = depth <= 0 and any(symbol[0] in each for each in rule)
        return expand(
            grammar, rule[0] if must_end else rng.choice(rule), depth - 1, rng
        )

    return SYMBOL.sub(choose, text)


def sentences(grammar: Grammar, start: str, depth: int = 4) -> st.SearchStrategy[str]:
    """Generate one expansion of ``start``."""
    return RANDOMS.map(partial(expand, grammar, start, depth))


def scripts(grammar: Grammar, start: str, length: int) -> st.SearchStrategy[list[str]]:
    """Generate a list of expansions of ``start``."""
    return RANDOMS.map(
        lambda rng: [expand(grammar, start, 4, rng) for _ in range(length)]
    )


@st.composite
def mistyped(draw: st.DrawFn, texts: st.SearchStrategy[str], alphabet: str) -> str:
    """Insert, replace or delete one character of a text."""
    text, rng = draw(texts), draw(RANDOMS)
    at = rng.randint(0, len(text))
    return text[:at] + rng.choice(["", *alphabet]) + text[at + rng.randint(0, 1) :]


@cache
def listed(chapter: str, phrase: str) -> bool:
    """Return True, or fail unless the reference page lists an intended difference."""
    page = (ROOT / "book" / "reference" / f"{chapter}.md").read_text("utf8")
    differences = " ".join(page.partition("Differences from ")[2].split())
    assert phrase in differences, f"{chapter}.md does not list {phrase!r}"
    return True


def assert_same(ours: object, real: object, request: object) -> None:
    """Fail if two answers differ. Long values are shortened in the message."""
    if ours != real:
        raise AssertionError(
            f"{request!r:.900}\n  ours: {ours!r:.400}\n  real: {real!r:.400}"
        )
