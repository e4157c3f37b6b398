"""The browser's Python files are complete, pinned, verified and reproducible."""

from __future__ import annotations

import hashlib
import json
import re
import zipfile
from base64 import b64encode
from collections.abc import Iterator
from functools import partial
from hashlib import sha512
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from threading import Thread

import pytest

from lessons.classroom import browser_limits
from tests.page.browser.conftest import needs_python
from tests.page.inside import ROOT
from tools import site as builder
from tools.live import archive, core, lite, lock, packages
from tools.live.packages import NotFetched

REQUIRED = (ROOT / "requirements.txt").read_text()
# Packages that render output must have the same version in pages and notebooks.
DRAWS = ("anywidget", "ipywidgets", "markdown-it-py", "networkx", "pygments", "tzdata")


def pinned() -> dict[str, str]:
    return {
        name: version
        for name, version, _ in packages.PINNED.findall(packages.WHEELS.read_text())
    }


def test_every_line_of_the_list_of_wheels_has_a_version_and_a_hash() -> None:
    lines = packages.WHEELS.read_text().splitlines()
    assert len(pinned()) == len(lines)
    assert lines == sorted(lines)


@pytest.mark.parametrize("name", DRAWS)
def test_rendering_packages_match_the_versions_in_requirements(name: str) -> None:
    found = re.search(rf"^{name}==(\S+)", REQUIRED, re.M | re.I)
    assert found is not None
    assert pinned()[name] == found[1]


def test_optional_packages_match_the_lock_file() -> None:
    assert set(browser_limits.ON_REQUEST) == set(lock.ON_REQUEST)


def test_the_notices_list_every_shipped_package() -> None:
    notices = (ROOT / "book" / "notices.md").read_text().lower()
    editor = json.loads((ROOT / "tools" / "editor" / "package.json").read_text())[
        "dependencies"
    ]
    assert f"codemirror.net) view {editor['@codemirror/view']}" in notices
    assert f"pyodide.org) {core.VERSION}" in notices
    shipped = {name.replace("-", "_") for name in pinned()}
    assert {
        name
        for name in shipped
        if name not in notices and name.replace("_", "-") not in notices
    } == set()


def test_the_lock_file_has_the_hash_of_every_local_package(site: Path) -> None:
    described = json.loads(meta(site))
    live = site / described["folder"]
    entries = json.loads((live / described["lock"]).read_text())["packages"]
    here = {
        name: entry
        for name, entry in entries.items()
        if not entry["file_name"].startswith("https://")
    }
    for name, entry in here.items():
        data = (live / entry["file_name"]).read_bytes()
        assert hashlib.sha256(data).hexdigest() == entry["sha256"], name
    names = {entry["file_name"] for entry in here.values()}
    assert set(described["wheels"].values()) <= names, (
        "what a page loads comes with the site"
    )
    assert {need for entry in here.values() for need in entry["depends"]} <= set(here)


def test_jupyterlite_uses_no_external_host(site: Path) -> None:
    settings = json.loads((site / "lite" / "jupyter-lite.json").read_text())[
        "jupyter-config-data"
    ]
    options = settings["litePluginSettings"][
        "@jupyterlite/pyodide-kernel-extension:kernel"
    ]
    lock_file = site / "lite" / options["loadPyodideOptions"]["lockFileURL"]
    assert "https://" not in lock_file.resolve().read_text()
    assert options["disablePyPIFallback"] is True


def meta(site: Path) -> str:
    """Return the content of a page's lesson-python meta tag."""
    if not (site / "live").is_dir():
        pytest.skip("the site was built without Python for the browser (LIVE=0)")
    found = re.search(
        r'<meta name="lesson-python" content="([^"]*)"',
        (site / "book" / "index.html").read_text(),
    )
    assert found is not None
    return found[1].replace("&quot;", '"')


def test_the_books_wheel_has_the_code_the_exercises_and_the_recorded_results() -> None:
    names = [name for name, _ in archive.book_files()]
    assert "lessons/page/cells.py" in names
    assert "lessons/viz/js/main.js" in names, (
        "a notebook in a tab draws live players with it"
    )
    beside = "lessons/bundled/"
    assert f"{beside}exercises/agreement/raft/quorum.py" in names
    assert f"{beside}benchmarks/results/kernel.json" in names
    assert not [
        name
        for name in names
        if "__pycache__" in name or name.startswith("lessons/page/static")
    ]


def test_archives_are_reproducible() -> None:
    files = [("a.py", b"a = 1\n"), ("b.py", b"b = 2\n")]
    assert archive.zipped(files) == archive.zipped(files)


def test_a_wheel_is_copied_without_its_tests(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "a.whl", "w") as wheel:
        wheel.writestr("a/__init__.py", "")
        wheel.writestr("a/tests/test_a.py", "")
        wheel.writestr("a-1.dist-info/licenses/LICENSE", "words")
    (tmp_path / "b.whl").write_bytes(archive.stripped(tmp_path / "a.whl"))
    assert zipfile.ZipFile(tmp_path / "b.whl").namelist() == [
        "a/__init__.py",
        "a-1.dist-info/licenses/LICENSE",
    ]


def test_a_lock_entry_lists_a_wheels_imports_and_dependencies() -> None:
    metadata = (
        "Metadata-Version: 2.1\nName: A-b\nVersion: 1\nRequires-Dist: comm>=0.1\n"
        "Requires-Dist: psutil; sys_platform != 'emscripten'\nRequires-Dist: "
        "jupyterlab_widgets~=3.0\n"
        "Requires-Dist: pytest; extra == 'test'\n"
    )
    wheel = archive.zipped(
        [
            ("a_b/__init__.py", b""),
            ("one.py", b""),
            ("a_b-1.dist-info/METADATA", metadata.encode()),
        ]
    )
    entry = lock.entry("a_b-1-py3-none-any.whl", wheel, "3.14")
    assert (entry["name"], entry["imports"], entry["depends"]) == (
        "A-b",
        ["a_b", "one"],
        ["comm"],
    )


@pytest.fixture
def mirror(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Path]:
    """Serve one package from a local registry, and yield the empty download cache."""
    archive = tmp_path / "registry" / "demo" / "-" / "demo-1.tgz"
    archive.parent.mkdir(parents=True)
    archive.write_bytes(b"contents")
    handler = partial(SimpleHTTPRequestHandler, directory=str(tmp_path / "registry"))
    with HTTPServer(("127.0.0.1", 0), handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        address = f"http://127.0.0.1:{server.server_port}"
        monkeypatch.setenv("NPM_CONFIG_REGISTRY", address)
        monkeypatch.setattr(packages, "CACHE", tmp_path / "cache")
        yield tmp_path / "cache"
        server.shutdown()


def test_an_npm_package_is_downloaded_into_the_cache(mirror: Path) -> None:
    integrity = "sha512-" + b64encode(sha512(b"contents").digest()).decode()
    archive = packages.npm_package("demo", "1", integrity)
    assert archive.read_bytes() == b"contents"
    assert list(mirror.iterdir()) == [archive]


@pytest.mark.parametrize(
    ("version", "error"), [("1", "expected SHA-512 digest"), ("2", "LIVE=0")]
)
def test_an_altered_or_missing_npm_package_is_not_cached(
    mirror: Path, version: str, error: str
) -> None:
    with pytest.raises(NotFetched, match=error):
        packages.npm_package("demo", version, core.INTEGRITY)
    assert list(mirror.iterdir()) == []


def test_a_failed_wheel_download_suggests_building_without_python(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    listed = tmp_path / "wheels.txt"
    listed.write_text(f"networkx==3.6.1 --hash=sha256:{'0' * 64}\n")
    monkeypatch.setattr(packages, "CACHE", tmp_path / "kept")
    with pytest.raises(NotFetched, match="LIVE=0 builds the site without Python"):
        packages.wheels(listed)


def test_the_size_of_the_site_is_reported(tmp_path: Path) -> None:
    for name, megabytes in {"index.html": 1, "live/a": 3, "lite/b": 2}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(bytes(megabytes * 1_000_000))
    words = "6 MB, of which 3 MB for Python in the pages and 2 MB for JupyterLite"
    assert builder.size(tmp_path) == words


def test_live_0_changes_the_site_fingerprint(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(builder, "ROOT", tmp_path)
    monkeypatch.setenv("LIVE", "0")
    without = builder.fingerprint()
    monkeypatch.delenv("LIVE")
    assert builder.fingerprint()["live"] != without["live"]


def test_installing_node_outdates_only_the_bytecode(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("LIVE", "1")
    after = builder.fingerprint()
    monkeypatch.setattr("tools.live.node.is_installed", lambda: False)
    before = builder.fingerprint()
    assert [key for key in before if before[key] != after[key]] == ["bytecode"]


def test_jupyterlite_ships_only_the_extensions_that_we_name(site: Path) -> None:
    needs_python(site)
    shipped = (site / "lite/extensions").rglob("package.json")
    names = {path.parent.name for path in shipped}
    assert names == {path.name for path in lite.EXTENSIONS}
