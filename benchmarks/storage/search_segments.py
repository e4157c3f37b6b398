"""Full-text search: query time by number of segments, for the same documents."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from benchmarks.report import Report, rounded
from benchmarks.timing import Implementation, Work, time_all
from lessons.storage.search import MatchQuery, search
from lessons.storage.search.study.experiments import indexed, zipf_texts


def three_words(count: int) -> list[str]:
    """Generate queries of three words with log-uniform ranks from 10 to 5,000."""
    rng = Random(2)
    return [
        " ".join(f"w{round(10 * 500 ** rng.random())}" for _ in range(3))
        for _ in range(count)
    ]


def implementation(texts: dict[str, str], segments: int) -> Implementation:
    """Prepare 50 searches over ``segments`` segments, with a warm cache."""
    searcher, queries = indexed(texts, segments=segments).searcher(), three_words(50)
    work = Work(
        lambda: [search([searcher], MatchQuery(query)) for query in queries],
        queries.__len__,
    )
    work.run()
    return Implementation(str(segments), lambda: work)


def measure(
    repetitions: int,
    long: bool,
    documents: int = 2000,
    counts: Sequence[int] = (1, 25, 50, 100),
) -> Report:
    """Search the same documents, split into each of ``counts`` segments."""
    texts = zipf_texts(documents, 5000, (20, 20))
    timings = time_all([implementation(texts, count) for count in counts], repetitions)
    return Report(
        name="search_segments",
        title="the cost of segments",
        workload=f"the top 10 hits for three-word queries in {documents:,} texts.",
        unit="milliseconds of processor time",
        rows=[
            {
                "segments": int(each.implementation.name),
                "ms per search": rounded(1000 / each.median),
            }
            for each in timings
        ],
        conclusion="Every term is looked up in every segment.",
        repetitions=repetitions,
    )
