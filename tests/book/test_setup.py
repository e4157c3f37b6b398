"""The local web server, the vendored files, and when the site is rebuilt."""

from __future__ import annotations

import errno
import json
import mimetypes
import re
import socket
import urllib.request
from pathlib import Path
from threading import Thread

import pytest

from tools import site, vendor

ROOT = Path(__file__).resolve().parents[2]


def test_vendored_files_match_their_checksums_and_are_credited() -> None:
    listed = dict(
        reversed(line.split("  ")) for line in vendor.SUMS.read_text().splitlines()
    )
    assert vendor.sums() == listed
    notices = (ROOT / "book" / "notices.md").read_text()
    for package in vendor.PACKAGES:
        name, _, version = package.rpartition("@")
        assert re.search(rf"{name}[^|]*{re.escape(version)}", notices, re.I), (
            f"book/notices.md must name {package}"
        )


def test_the_server_listens_only_on_loopback_by_default(tmp_path: Path) -> None:
    (tmp_path / "index.html").write_text("hello")
    server = site.server(0, tmp_path)
    Thread(target=server.serve_forever, daemon=True).start()
    with urllib.request.urlopen(f"http://127.0.0.1:{server.server_port}/") as answer:
        assert answer.read() == b"hello"
    assert server.server_address[0] == "127.0.0.1"
    server.shutdown()
    server.server_close()


def test_scripts_are_served_as_javascript_whatever_the_system_says(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(mimetypes.types_map, ".js", "text/plain")
    (tmp_path / "a.js").touch()
    with site.server(0, tmp_path) as server:
        Thread(target=server.handle_request, daemon=True).start()
        with urllib.request.urlopen(
            f"http://127.0.0.1:{server.server_port}/a.js"
        ) as it:
            assert it.headers.get_content_subtype() == "javascript"


def test_a_reader_who_leaves_during_a_download_causes_no_error(tmp_path: Path) -> None:
    ours, theirs = socket.socketpair()
    with theirs:
        theirs.sendall(b"GET / HTTP/1.0\r\n\r\n")
    with ours, site.server(0, tmp_path) as server:
        server.finish_request(ours, ("127.0.0.1", 0))


def test_a_requested_port_that_is_taken_is_an_error(tmp_path: Path) -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        with pytest.raises(OSError) as refused:
            site.server(taken.getsockname()[1], tmp_path)
        assert refused.value.errno == errno.EADDRINUSE


def test_another_port_is_used_if_the_default_is_taken(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        monkeypatch.setattr(site, "PORT", taken.getsockname()[1])
        server = site.server(None, tmp_path)
    assert server.server_port != site.PORT
    server.server_close()


def test_a_classroom_server_listens_on_all_interfaces_and_has_a_usable_address(
    tmp_path: Path,
) -> None:
    alone, room = site.server(0, tmp_path), site.server(0, tmp_path, "0.0.0.0")
    assert [alone.server_address[0], room.server_address[0]] == ["127.0.0.1", "0.0.0.0"]
    assert site.address_for("0.0.0.0") not in ("0.0.0.0", "")
    for server in (alone, room):
        server.server_close()


@pytest.mark.parametrize("text", ["http", "-1", "65536", "80 80"])
def test_an_invalid_port_is_rejected(text: str) -> None:
    with pytest.raises(SystemExit, match="BOOK_PORT is"):
        site.port_from(text)


@pytest.fixture
def sources(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(site, "ROOT", tmp_path)
    for name in ("book", "notebooks"):
        (tmp_path / name).mkdir()
    return tmp_path


def write_notebook(sources: Path, title: str, text: str) -> None:
    cell = {"cell_type": "markdown", "source": [f"# {title}\n", text]}
    notebook = json.dumps({"cells": [cell]}, indent=1)
    (sources / "notebooks" / "raft.ipynb").write_text(notebook)


def test_editing_a_notebook_does_not_invalidate_the_other_pages(sources: Path) -> None:
    write_notebook(sources, "Raft", "one")
    before = site.fingerprint()
    write_notebook(sources, "Raft", "two")
    after = site.fingerprint()
    assert after["notebooks"] != before["notebooks"]
    assert after["shared"] == before["shared"]


def test_a_new_title_or_page_invalidates_every_page(sources: Path) -> None:
    write_notebook(sources, "Raft", "one")
    seen = {site.fingerprint()["shared"]}
    write_notebook(sources, "Consensus", "one")
    seen.add(site.fingerprint()["shared"])
    (sources / "book" / "glossary.md").write_text("quorum")
    seen.add(site.fingerprint()["shared"])
    assert len(seen) == 3


def test_a_site_built_for_one_chapter_is_not_taken_for_the_whole_book(
    monkeypatch: pytest.MonkeyPatch, sources: Path
) -> None:
    monkeypatch.setenv("LESSONS_ONLY", "")
    whole = site.fingerprint()
    monkeypatch.setenv("LESSONS_ONLY", "agreement/locks")
    assert site.fingerprint()["shared"] != whole["shared"]


def test_progress_is_reported_once_per_quarter_of_a_stage() -> None:
    lines = [f"reading sources... [{percent:3}%] a" for percent in (5, 10, 50, 100)]
    assert list(site.progress([*lines, "pickling environment... done"])) == [
        f"Reading the chapters: {percent}%" for percent in (5, 50, 100)
    ]


def test_make_book_continues_without_python_if_the_download_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("tools.live.packages.CACHE", tmp_path)
    monkeypatch.setenv("LIVE", "1")
    monkeypatch.setenv("NO_PROXY", "127.0.0.1")
    monkeypatch.setenv("NPM_CONFIG_REGISTRY", "http://127.0.0.1:1")
    site.omit_python_if_unavailable()
    assert not site.has_python()
    assert "Warning: Could not download" in capsys.readouterr().err
