"""What the lab says about the replicas."""

from lessons.lab import Session, ask
from lessons.storage.file_system.study.lab import LAB
from lessons.storage.file_system.study.lab.board import FileBoard
from tests.lab.playing import play


def test_only_the_replica_that_missed_a_write_is_called_stale() -> None:
    board = FileBoard()
    board.ask_power("c3")
    board.ask_write(0)
    assert board.caption.endswith("stale: c3.")


def test_a_server_shows_its_lease_only_while_heartbeats_renew_it() -> None:
    board = FileBoard()
    board.ask_link("c3")
    assert board.status("c3") == ("no lease", "pending")
    board.ask_link("c3")
    assert board.status("c3") == ("has lease", "")


def test_a_failed_write_is_drawn_with_its_new_version_and_its_retry() -> None:
    board = FileBoard()
    board.ask_power("c3")
    board.ask_write(0)
    words = " ".join(word for word, _ in board.steps())
    assert words == "push ask new version reply push write apply ack"


def test_a_heartbeat_is_answered_only_over_a_working_link() -> None:
    board = FileBoard()
    board.ask_link("c3")
    ((_, (heartbeat,)),) = board.steps()
    assert heartbeat.arrives is None
    board.ask_link("c3")
    assert [word for word, _ in board.steps()] == ["heartbeat", "versions"]


def test_a_crashed_server_is_not_called_reachable() -> None:
    board = FileBoard()
    board.ask_power("c3")
    for _ in range(2):
        board.ask_link("c3")
        assert "c3 is still down" in board.caption


def test_a_server_without_leases_refuses_only_because_it_was_told() -> None:
    session = Session(LAB)
    session.choose(3)
    shown = play(session, ask("power", "c3"), ask("link", "c3"), ask("read", "c3", 0))
    assert "has told c3" in shown["story"]["text"]
    assert "c3 now knows" in shown["advice"]
    restart = [ask("power", "c3")] * 2
    assert not play(session, *restart)["advice"]
    assert play(session, ask("read", "c3", 0))["solved"]
