"""Bodies and listings that do not fit in one message."""

from hashlib import md5
from random import Random
from typing import Any

import pytest

from lessons.check import replay
from lessons.storage.object_store import ObjectClient, ObjectError
from lessons.storage.object_store.settings import MIB
from lessons.storage.object_store.study.checks.scenarios import SWEEPS


@pytest.mark.extended
@pytest.mark.parametrize("storage_class", ["STANDARD", "REPLICATED"])
def test_single_put_of_9_mib_is_read_back(new: Any, storage_class: str) -> None:
    store = new(max_body=9 * MIB)
    data = Random(1).randbytes(9 * MIB)
    stored = store.do("put_object", "k", body=data, storage_class=storage_class)
    assert stored["etag"] == md5(data).hexdigest()
    assert store.run(lambda client: client.get_object("docs", "k")) == data
    assert store.error("put_object", "k", body=data + b"x") == "EntityTooLarge"


@pytest.mark.extended
def test_range_is_streamed_across_8_mib_parts(new: Any) -> None:
    store = new(max_body=8 * MIB)
    data = Random(1).randbytes(11 * MIB)

    async def work(client: ObjectClient) -> bytes:
        assert (await client.put_object("docs", "k", data)).endswith("-2")
        blocks = client.stream_object("docs", "k", start=5 * MIB + 1, end=10 * MIB)
        return b"".join([block async for block in blocks])

    assert store.run(work) == data[5 * MIB + 1 : 10 * MIB]


def test_body_is_sent_again_after_the_gateway_restarts(new: Any) -> None:
    store = new(max_body=8 * MIB)
    data = Random(1).randbytes(5 * MIB)
    store.sim.at(store.sim.now + 0.012).restart("gateway")
    assert store.do("put_object", "k", body=data)["etag"] == md5(data).hexdigest()


@pytest.mark.parametrize("operation", ["list_objects", "list_object_versions"])
def test_page_of_long_keys_is_cut_to_fit_a_message(new: Any, operation: str) -> None:
    store = new()
    store.do("put_object", "k")
    engine = store.sim.node("metadata").engine
    record = engine.get(b"object/docs/k")
    for number in range(800):  # Each control character takes six bytes as JSON.
        engine.put(b"object/docs/%03d" % number + b"\1" * 1000, record)
    page = store.do(operation)
    assert page["truncated"]
    assert len(page.get("keys") or page["versions"]) == int(page["next"][:3]) + 1


def test_sweep_recovers_when_creating_the_bucket_times_out() -> None:
    assert replay(SWEEPS["large_objects"], 127).finding is None


@pytest.mark.extended
def test_sweep_fails_if_every_copy_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    request = ObjectClient.request

    async def refuse(client: ObjectClient, operation: str, /, **arguments: Any) -> Any:
        if operation == "upload_part_copy":
            raise ObjectError("ServiceUnavailable", "refused")
        return await request(client, operation, **arguments)

    monkeypatch.setattr(ObjectClient, "request", refuse)
    assert "no copy has finished" in str(replay(SWEEPS["large_objects"], 127).finding)
