"""Compares stores with recorded histories of a real system."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lessons.replication.data_sync import SyncStore, synchronise
from tests.oracles import documents


def wrong_answers(case: dict[str, Any]) -> Iterator[str]:
    """Replay a history; yields each step after which a copy shows something else."""
    stores = {name: SyncStore(name) for name in case["replicas"]}
    for time, step in enumerate(case["steps"], 1):
        if step["do"] == "pull":
            here = stores[step["to"]]
            synchronise(here, stores[step["from"]], time)
            shown: Any = {key: sorted(here.values(key)) for key in step["then"]}
        else:
            here = stores[step["at"]]
            here.put(step["key"], step.get("value"), time)
            shown = sorted(here.values(step["key"]))
        if shown != step["then"]:
            yield f"case {case['case']}, step {time}: {shown}, not {step['then']}"
    for _ in stores:
        for here in stores.values():
            for there in stores.values():
                if there is not here:
                    synchronise(here, there, 1000)
    for name, store in stores.items():
        if {key: sorted(store.values(key)) for key in case["finally"]} != case[
            "finally"
        ]:
            yield f"case {case['case']}, in the end: {name}"


@pytest.mark.extended
def test_replicas_match_the_recorded_histories() -> None:
    assert [
        wrong
        for case in documents("data_sync", "*.jsonl")
        for wrong in wrong_answers(case)
    ] == []
