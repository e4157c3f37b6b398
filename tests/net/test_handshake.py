"""The handshake rejects diallers, listeners and intermediaries without the secret."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.net.errors import Malformed, PeerRefused
from lessons.net.handshake import ClientHandshake, Identity, ServerHandshake, proof
from lessons.node.compact_json import compact

N1 = Identity("raft", "n1", "digest", b"a secret of 16 b")
N2 = replace(N1, name="n2")

Tamper = Callable[[int, str], str]


def run_handshake(
    dialler: Identity,
    listener: Identity,
    to: str = "n2",
    tamper: Tamper = lambda step, text: text,
) -> list[str]:
    """Run a handshake to completion and return its messages.

    ``tamper`` receives each message with its index and may change it.
    """
    one, other = ClientHandshake(dialler, to), ServerHandshake(listener)
    said = [tamper(0, one.first)]
    while not one.done:
        answer: str | None = (other if len(said) % 2 else one).step(said[-1])
        if answer is not None:
            said.append(tamper(len(said), answer))
    assert other.done
    return said


def test_peers_that_share_the_secret_finish_in_four_messages() -> None:
    said = run_handshake(N1, N2)
    assert len(said) == 4
    assert not any(N1.secret.decode() in text for text in said)


@pytest.mark.parametrize(
    ("dialler", "listener", "why"),
    [
        (N1, replace(N2, secret=b"another of 16 by"), "n2 does not know the secret"),
        (N1, replace(N2, secret=b""), "n2 does not know the secret"),
        (
            N1,
            replace(N2, cluster="kv"),
            "n1 belongs to cluster 'raft', but n2 belongs to 'kv'",
        ),
        (N1, replace(N2, words="older"), "n1 and n2 have different message types"),
        (N1, replace(N2, name="n3"), "n1 wants to connect to 'n2', but this is 'n3'"),
    ],
)
def test_a_mismatched_secret_cluster_registry_or_name_is_rejected(
    dialler: Identity, listener: Identity, why: str
) -> None:
    with pytest.raises(PeerRefused, match=why):
        run_handshake(dialler, listener)


def test_the_listener_rejects_a_proof_made_with_the_wrong_secret() -> None:
    listener = ServerHandshake(N2)
    liar = ClientHandshake(replace(N1, secret=b"another of 16 by"), "n2")
    said = json.loads(listener.step(liar.first))
    wrong = proof(
        replace(N1, secret=b"another of 16 by"), "dialler", liar.first, said["hello"]
    )
    with pytest.raises(PeerRefused, match="n1 does not know the secret"):
        listener.step(compact({"proof": wrong}))
    assert not listener.done


def test_a_reflected_proof_is_rejected() -> None:
    """A reflection attack sends the listener's own proof back to it."""
    listener, stranger = ServerHandshake(N2), ClientHandshake(N1, "n2")
    said = json.loads(listener.step(stranger.first))
    with pytest.raises(PeerRefused):
        listener.step(compact({"proof": said["proof"]}))


def test_a_replayed_handshake_is_rejected() -> None:
    hello, _, shown, _ = run_handshake(N1, N2)
    again = ServerHandshake(N2)
    again.step(hello)
    with pytest.raises(PeerRefused, match="n1 does not know the secret"):
        again.step(shown)


@pytest.mark.parametrize("step", [0, 1])
@pytest.mark.parametrize(
    ("field", "value"),
    [("version", 0), ("name", "n9"), ("role", "operator"), ("words", "older")],
)
def test_a_tampered_hello_is_detected(step: int, field: str, value: Any) -> None:
    """The proofs cover both hello messages, which prevents downgrade attacks."""

    def tamper(number: int, text: str) -> str:
        if number != step:
            return text
        data = json.loads(text)
        if step == 0:
            return compact({**data, field: value})
        return compact(
            {**data, "hello": compact({**json.loads(data["hello"]), field: value})}
        )

    with pytest.raises(PeerRefused):
        run_handshake(N1, N2, tamper=tamper)


def test_a_protocol_version_mismatch_is_reported() -> None:
    newer = compact({**json.loads(ClientHandshake(N1, "n2").first), "version": 4})
    with pytest.raises(
        PeerRefused,
        match="n1 speaks version 4 of the protocol, but n2 speaks version 3",
    ):
        ServerHandshake(N2).step(newer)


def test_the_dialler_reports_the_reason_for_a_refusal() -> None:
    with pytest.raises(PeerRefused, match="n2 refuses n1: it is late"):
        ClientHandshake(N1, "n2").step(compact({"refused": "it is late"}))


def test_a_short_secret_is_refused() -> None:
    with pytest.raises(
        ValueError, match="secret has 5 bytes: it must have 16 or more, or none"
    ):
        replace(N1, secret=b"short")


json_texts = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(
            st.sampled_from(["proof", "hello", "welcome", "version"]), inner, max_size=3
        )
    ),
).map(json.dumps)


@pytest.mark.extended
@given(st.lists(st.text(max_size=30) | json_texts, max_size=3), st.booleans())
@settings(deadline=None, max_examples=200)
def test_random_input_never_completes_a_handshake(
    noise: list[str], greeted: bool
) -> None:
    for talk in (ClientHandshake(N1, "n2"), ServerHandshake(N2)):
        if greeted and isinstance(talk, ServerHandshake):
            talk.step(ClientHandshake(N1, "n2").first)
        for text in noise:
            try:
                talk.step(text)
            except (Malformed, PeerRefused):
                break
        assert not talk.done
