"""Build the site and serve it on this machine: python -m tools.site build|serve"""

import argparse
import errno
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from mimetypes import MimeTypes
from pathlib import Path
from typing import Any

from filelock import FileLock

from tools.environment import CONTENTS_PAGE, ROOT
from tools.live import core, lite, node
from tools.live.packages import NotFetched

BUILD = ROOT / "_build"
HTML = BUILD / "html"
DOCTREES = BUILD / ".doctrees"
#: Records what the last successful build was made from.
STATE = BUILD / "site.json"
SOURCES = (
    "_config.yml",
    "_toc.yml",
    "requirements.txt",
    "book",
    "notebooks",
    "src/lessons",
    "exercises",
    "tools/live",
    "tools/slides",
    "benchmarks/results",
)
NOT_SOURCE = {"__pycache__", ".ipynb_checkpoints", Path(CONTENTS_PAGE).name}
PYTHON = {"live": "for Python in the pages", "lite": "for JupyterLite"}
PORT = 8000
LOOPBACK = "127.0.0.1"
#: The first level-one heading in the JSON of a notebook.
TITLE = re.compile(rb'^ *"# .*', re.MULTILINE)
SPHINX_PROGRESS = re.compile(r"([a-z ]+)\.\.\. \[ *(\d+)%\]")
STAGES = {
    "reading sources": "Reading the chapters",
    "writing output": "Writing the pages",
    "highlighting module code": "Writing the source pages",
}


def build() -> Path:
    """Bring the site up to date and return its directory.

    If only the contents of notebooks have changed, only their pages are rebuilt. Any
    other change can affect every page, so the site is then built from scratch.

    Raises:
        SystemExit: If Sphinx reports a warning or a download fails.
    """
    BUILD.mkdir(exist_ok=True)
    with FileLock(BUILD / "site.lock"):
        sources = fingerprint()
        previous = _previous_build()
        if previous.get("sources") == sources:
            return HTML
        STATE.unlink(missing_ok=True)
        started = time.monotonic()
        if previous and previous["sources"]["shared"] == sources["shared"]:
            python = previous["python"]
            _update_notebooks(python)
        else:
            python = _build_everything()
        STATE.write_text(json.dumps({"sources": sources, "python": python}))
        print(f"Built the site in {time.monotonic() - started:.0f} s.", flush=True)
    return HTML


def _previous_build() -> dict[str, Any]:
    if not (STATE.is_file() and HTML.is_dir()):
        return {}
    state: dict[str, Any] = json.loads(STATE.read_text())
    return state


def fingerprint() -> dict[str, str]:
    """Return one digest of the notebooks, and one of what all pages depend on."""
    notebooks = hashlib.sha256()
    repository = os.environ.get("BOOK_REPOSITORY", "")
    settings = (has_python(), node.is_installed(), is_for_one_chapter(), repository)
    shared = hashlib.sha256(repr(settings).encode())
    for path in sorted(_source_files()):
        content = path.read_bytes()
        if path.suffix == ".ipynb":
            notebooks.update(hashlib.sha256(content).digest())
            # A chapter's title appears in the sidebar of every page.
            title = TITLE.search(content)
            content = title[0] if title else b""
        shared.update(f"{path.relative_to(ROOT)}\0".encode())
        shared.update(hashlib.sha256(content).digest())
    return {"notebooks": notebooks.hexdigest(), "shared": shared.hexdigest()}


def has_python() -> bool:
    """Return whether the site includes Python for the browser (off with LIVE=0)."""
    return os.environ.get("LIVE", "1") != "0"


def omit_python_if_unavailable() -> None:
    """Warn and continue as with LIVE=0 if Pyodide cannot be downloaded."""
    if not has_python():
        return
    try:
        core.download()
    except NotFetched as error:
        print(
            f"Warning: {error}\nContinuing with LIVE=0: you can read the book and play "
            "its recordings, but cells and labs will not run in the page. "
            "The next `make book` tries the download again.",
            file=sys.stderr,
        )
        os.environ["LIVE"] = "0"


def is_for_one_chapter() -> bool:
    """Return whether only one chapter is tested, so that other pages may be stale."""
    return bool(os.environ.get("LESSONS_ONLY"))


def _source_files() -> Iterator[Path]:
    for name in SOURCES:
        top = ROOT / name
        for path in top.rglob("*") if top.is_dir() else [top]:
            if path.is_file() and NOT_SOURCE.isdisjoint(path.parts):
                yield path


def _build_everything() -> dict[str, Any] | None:
    """Build the whole site, and return the description of its Python, if any."""
    if is_for_one_chapter():
        stale = [HTML / name for name in PYTHON]
    else:
        stale = [HTML, DOCTREES]
    for directory in stale:
        shutil.rmtree(directory, ignore_errors=True)
    HTML.mkdir(exist_ok=True)
    (HTML / ".nojekyll").touch()  # Otherwise GitHub Pages leaves out _static.
    if not has_python():
        _run_sphinx(None)
        return None
    print("Packaging Python for the browser", flush=True)
    try:
        built = core.build(HTML / "live")
    except NotFetched as error:
        sys.exit(f"{error}\nThe site was not built.")
    # JupyterLite is built elsewhere, because the Sphinx extensions rewrite every page
    # that they find in the site.
    staging = BUILD / lite.FOLDER
    shutil.rmtree(staging, ignore_errors=True)
    with ThreadPoolExecutor() as pool:
        jupyterlite = pool.submit(lite.build, staging, built)
        _run_sphinx(built.described())
        jupyterlite.result()
    staging.rename(HTML / lite.FOLDER)
    return built.described()


def _update_notebooks(python: dict[str, Any] | None) -> None:
    """Rebuild the pages of the notebooks that have changed."""
    if python is None:
        _run_sphinx(None)
        return
    staging = BUILD / lite.FOLDER
    shutil.rmtree(staging, ignore_errors=True)
    (HTML / lite.FOLDER).rename(staging)
    _run_sphinx(python)
    lite.copy_notebooks(staging)
    staging.rename(HTML / lite.FOLDER)


def _run_sphinx(python: dict[str, Any] | None) -> None:
    """Run Sphinx, telling the pages where ``python`` is. Warnings go to stderr."""
    description = json.dumps(python) if python else ""
    with subprocess.Popen(
        [sys.executable, "-u", "-m", "tools.pages"],
        cwd=ROOT,
        env={**os.environ, "LESSON_PYTHON": description},
        stdout=subprocess.PIPE,
        text=True,
        errors="replace",
    ) as sphinx:
        assert sphinx.stdout is not None
        for message in progress(sphinx.stdout):
            print(message, flush=True)
    if sphinx.returncode:
        # With its cache, Sphinx would not repeat the warnings in the next build.
        shutil.rmtree(DOCTREES, ignore_errors=True)
        sys.exit("The site was not built. See the messages above.")


def progress(lines: Iterable[str]) -> Iterator[str]:
    """Condense Sphinx's output to one message for each quarter of each stage."""
    reported = set()
    for line in lines:
        found = SPHINX_PROGRESS.search(line)
        if found and found[1] in STAGES:
            stage, percent = STAGES[found[1]], int(found[2])
            if (stage, percent // 25) not in reported:
                reported.add((stage, percent // 25))
                yield f"{stage}: {percent}%"


def size(folder: Path) -> str:
    """Describe the size of the site, and how much of it is Python for the browser."""

    def megabytes(part: Path) -> int:
        return round(
            sum(path.stat().st_size for path in part.rglob("*") if path.is_file()) / 1e6
        )

    python = [
        f"{megabytes(folder / name)} MB {what}"
        for name, what in PYTHON.items()
        if (folder / name).is_dir()
    ]
    return f"{megabytes(folder)} MB" + (
        f", of which {' and '.join(python)}" if python else ""
    )


class _Quiet(SimpleHTTPRequestHandler):
    # Python's own table, because the Windows registry may call scripts text/plain.
    extensions_map = MimeTypes().types_map[True] | {".wasm": "application/wasm"}

    def handle(self) -> None:
        """Serve a reader, who may leave the page during a download."""
        with suppress(ConnectionError):
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        """Do not log requests."""


def server(
    port: int | None, folder: Path = HTML, host: str = LOOPBACK
) -> ThreadingHTTPServer:
    """Return an HTTP server for ``folder``, by default on the loopback interface.

    Without a port it uses 8000, or any free port if 8000 is taken.

    Raises:
        OSError: If the requested port is taken.
    """
    handler = partial(_Quiet, directory=str(folder))
    try:
        return ThreadingHTTPServer((host, PORT if port is None else port), handler)
    except OSError as error:
        if port is not None or error.errno != errno.EADDRINUSE:
            raise
        return ThreadingHTTPServer((host, 0), handler)


def address_for(host: str) -> str:
    """Return the address for readers to type, resolving 0.0.0.0 to a real one."""
    if host not in ("0.0.0.0", "::"):
        return host
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            # Connecting a UDP socket sends nothing, but selects a source address.
            probe.connect(("192.0.2.1", 9))
            return str(probe.getsockname()[0])
        except OSError:
            return socket.gethostname()


def port_from(text: str) -> int | None:
    """Read BOOK_PORT; None when it is empty."""
    if text and not (text.isdecimal() and int(text) < 65536):
        sys.exit(f"BOOK_PORT is {text!r}; it must be a number from 0 to 65535")
    return int(text) if text else None


def serve(port: int | None, host: str = LOOPBACK) -> None:
    """Serve the site until Ctrl-C; print its address first."""
    try:
        site = server(port, host=host)
    except OSError as error:
        sys.exit(
            f"Cannot listen on {host}:{port or PORT} ({error.strerror}). "
            "Choose another port: make book BOOK_PORT=8080"
        )
    address = f"http://{address_for(host)}:{site.server_port}/"
    print(f"The book is open at {address}   (press Ctrl-C to stop)", flush=True)
    try:
        site.serve_forever()
    except KeyboardInterrupt:
        print()


def main() -> None:
    """Run the command line."""
    parser = argparse.ArgumentParser(prog="python -m tools.site")
    parser.add_argument("command", choices=["build", "serve"])
    command = parser.parse_args().command
    port = port_from(os.environ.get("BOOK_PORT", ""))
    if command == "serve":
        # A site that is built for testing or publishing must be complete.
        omit_python_if_unavailable()
    folder = build().relative_to(ROOT)
    if command == "serve":
        serve(port, os.environ.get("BOOK_HOST") or LOOPBACK)
    else:
        print(f"Open {folder / 'index.html'}. The site takes {size(HTML)}.")


if __name__ == "__main__":
    main()
