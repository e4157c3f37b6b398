"""The lab's sentences, remarks and table agree with the replicas' states."""

from __future__ import annotations

import re
from random import Random
from typing import Any

import pytest

from lessons.lab import Session, ask, do, option, setting
from lessons.lab.stage import LAPTOP, PHONE
from lessons.minimal.crdts import GCounter, LWWRegister, ORSet
from lessons.replication.crdts.study.lab import GO_OFFLINE, LAB, NAIVE, TYPES
from lessons.replication.crdts.study.lab.model import OTHER, dot_name, network
from tests.effort import LONG
from tests.lab.playing import play

RECONNECT = network("set_offline", [])
DETAILS = option("why", True)
CONFLICT = (ask("remove", "milk", client="alice"), ask("add", "milk", client="bob"))
Edit = tuple[str, str, Any]  # Who did what to which value.


def values(session: Session) -> dict[str, Any]:
    return {name: session.run.view.moment[name].value for name in OTHER}


def drawn(display: dict[str, Any]) -> list[str]:
    return [each[5] for each in display["primitives"].values() if each[0] == "t"]


def update(session: Session, data: str, rng: Random, fresh: str) -> Edit:
    name = rng.choice(list(OTHER))
    value = values(session)[name]
    argument: Any
    if data == "text":
        at = rng.choice([at for at, letter in enumerate(value) if letter != " "])
        dot = dot_name(session.run.view.text(name).visible()[at])
        is_typed = rng.random() < 0.6
        arguments = (dot, "", fresh) if is_typed else ("", dot, "")
        session.perform(ask("edit", *arguments, client=name))
        return (name, "add", fresh) if is_typed else (name, "remove", value[at])
    if data == "PN-Counter":
        operation, argument = rng.choice(["increment", "decrement"]), 1
    elif data == "LWW register":
        operation, argument = "write", fresh
    elif value and rng.random() < 0.5:
        operation, argument = "remove", rng.choice(sorted(value))
    else:
        operation, argument = "add", rng.choice(["milk", "eggs", "tea"])
    session.perform(ask(operation, argument, client=name))
    return name, operation, argument


def check_sentence(told: str, data: str, before: Any, after: Any) -> None:
    if data == "PN-Counter":
        assert told.replace("−", "-") == f"goes from {before} to {after}"
    elif data == "LWW register":
        assert told.endswith(f"“{after}”")
    else:
        gains, _, drops = told.partition("drops")
        for words, now, then in ((gains, after, before), (drops, before, after)):
            changed = set(now) - set(then)
            assert "more" in words or all(each in words for each in changed)
            if data != "text":
                assert set(re.findall("milk|eggs|tea", words)) <= changed


def check_remarks(session: Session, data: str, name: str, edits: list[Edit]) -> None:
    value = values(session)[name]
    remarks = session.run.view.news(name).remarks
    if data == "PN-Counter":
        assert sum(int(it.subject.replace("−", "-")) for it in remarks) == value
    elif data == "LWW register":
        last = {author: title for author, _, title in edits}
        assert {it.subject for it in remarks} == set(last.values())
    else:
        assert all(any(part in it.subject for it in remarks) for _, _, part in edits)
    for subject, note, tone, is_gone in remarks:
        author = next((each for each in OTHER if each.title() in note), name)
        own = [(what, part) for who, what, part in edits if who == author]
        kind = "remove" if is_gone else "add"
        if data == "PN-Counter":
            change = own.count(("increment", 1)) - own.count(("decrement", 1))
            assert not tone or int(subject.replace("−", "-")) == change
        elif data == "LWW register":
            assert ("write", subject) in own and is_gone == (subject != value)
        elif data == "text":
            assert all((kind, letter) in own for letter in subject.strip("“”"))
            assert is_gone or subject.strip("“”") in value
        else:
            assert is_gone == (subject not in value)
            assert data == NAIVE if tone == "failed" else (kind, subject) in own
            if "wins" in note:
                assert (OTHER[author], "remove", subject) in edits


@pytest.mark.parametrize("seed", range(40 if LONG else 3))
@pytest.mark.parametrize("data", TYPES)
def test_every_change_of_a_phone_is_told_and_marked(data: str, seed: int) -> None:
    rng = Random(f"{data} {seed}")
    session = Session(LAB, PHONE if seed % 2 else LAPTOP)
    session.perform(setting("data", data, restart=True))
    for letters in ("BCDE", "FGHI"):
        session.perform(GO_OFFLINE)
        edits = [update(session, data, rng, it) for it in letters[: rng.randint(2, 4)]]
        before = values(session)
        display = play(session, rng.choice([0, 1]), RECONNECT, 3, do("play"), 1)
        for name, after in values(session).items():
            check_remarks(session, data, name, edits)
            remarks = session.run.view.news(name).remarks
            assert all(f"{it.subject}, {it.note}" in display["alt"] for it in remarks)
            is_paged = f"{name.title()}'s other items" in display["controls"]
            assert is_paged or all(it.note in drawn(display) for it in remarks)
            if session.run.view.moment.violation:
                continue  # Its sentence takes precedence.
            lead = f"{name.title()} (?:merges [^.]* state, and )?"
            pattern = lead + "((?:gains|drops|goes|takes)[^.]*)"
            told = re.search(pattern, display["story"]["text"])
            assert bool(told) == (before[name] != after)
            if told:
                check_sentence(told[1], data, before[name], after)
        if session.run.view.moment.violation:
            return


@pytest.mark.parametrize("width", [330, 720, 900, 920, LAPTOP])
def test_the_table_leads_with_the_conflict_and_reaches_every_row(width: int) -> None:
    session = Session(LAB, width)
    others = [ask("add", it, client="bob") for it in ("cheese", "jam", "tea", "figs")]
    display = play(session, DETAILS, GO_OFFLINE, *others, *CONFLICT, 1, RECONNECT, 3)
    assert re.search("state. Take milk B5: [^.]*. Ignore milk A1", display["alt"])
    rows = set()
    for _ in range(4):
        assert not [it for it in drawn(display) if "…" in it and "more" not in it]
        rows.update(re.findall(r"(?:Take|Ignore|Keep) (\w+ \w+):", display["alt"]))
        session.perform(display["controls"]["rows"]["command"])
        display = session.display()
    assert len(rows) == 7
    assert "merged" not in play(session, CONFLICT[0])["alt"]


def test_an_edited_set_is_not_said_to_let_the_addition_win(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    merge = ORSet.merge
    session = Session(LAB)
    play(session, GO_OFFLINE, *CONFLICT)
    monkeypatch.setattr(ORSet, "merge", lambda *both: merge(*both).remove("milk"))
    shown = play(session, RECONNECT, 3)["alt"]
    assert "Removing milk wins" in shown and "cancels only" not in shown
    assert "Drop milk B1: although" in play(session, DETAILS)["alt"]


def test_an_edited_counter_shows_its_error(monkeypatch: pytest.MonkeyPatch) -> None:
    session = Session(LAB)
    play(session, setting("data", "PN-Counter", restart=True))
    monkeypatch.setattr(GCounter, "merge", lambda _, it: it.increment("bob", it.value))
    shown = play(session, ask("increment", 1, client="alice"), 3)["alt"]
    assert "add up to 5, but this design gives 10" in shown


def test_an_edited_register_is_not_explained_by_timestamps(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    session = Session(LAB)
    play(session, do("challenge", number=1), ask("write", "Party", client="bob"))
    monkeypatch.setattr(LWWRegister, "merge", lambda *both: min(both, key=repr))
    shown = play(session, RECONNECT, 3)["alt"]
    assert "“Dinner” wins" in shown and "timestamp" not in shown.lower()


@pytest.mark.parametrize("lost", [(), (0,), (1,)])
@pytest.mark.parametrize("number", [1, 2])
def test_phones_that_disagree_have_no_common_winner(
    monkeypatch: pytest.MonkeyPatch, number: int, lost: tuple[int, ...]
) -> None:
    session = Session(LAB)
    play(session, do("challenge", number=number), do("show"))
    for data in (LWWRegister, ORSet):
        monkeypatch.setattr(data, "merge", lambda own, other: own)
    while session.next_step():
        play(session, do("show_next"), 1)
    states = sorted(session.run.view.moment["relay"].transits)
    losses = [network("lose", states[each]) for each in lost]
    display = play(session, *losses, 3, do("play"), 1)
    alice, bob = values(session).values()
    assert alice != bob and not display["solved"]
    for sentence in f"{display['alt']}. {display['story']['text']}".split(". "):
        assert " wins" not in sentence or sentence.startswith(("At Alice", "At Bob"))


def test_a_register_that_an_edit_empties_is_not_called_none(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    session = Session(LAB)
    play(session, do("challenge", number=1), ask("write", "Party", client="bob"))
    monkeypatch.setattr(LWWRegister, "merge", lambda *both: LWWRegister())
    display = play(session, RECONNECT, 3)
    assert "lost" in display["alt"]
    assert "None" not in display["alt"] + session.run.view.merges["bob"].change


@pytest.mark.parametrize("details", [False, True])
def test_a_travelling_state_is_not_drawn_as_a_plain_value(details: bool) -> None:
    session = Session(LAB)
    display = play(session, option("why", details), ask("add", "jam", client="bob"), 1)
    assert display["animations"]
    assert [text for text in drawn(display) if "jam" in text] == ["jam"]


def test_a_deletion_is_credited_to_its_author_and_not_to_its_messenger() -> None:
    meetings = [ask("meet", name, client="carol") for name in ("bob", "alice")]
    steps = (GO_OFFLINE, ask("edit", "", "A1", "", client="bob"), *meetings)
    display = play(Session(LAB), setting("data", "text", restart=True), *steps)
    assert "At Alice: “M”, Bob deleted it" in display["alt"]


def test_the_still_image_shows_a_merge() -> None:
    assert "Adding milk wins" in LAB.html().partition("</figure>")[0]
