"""Create .venv and install the lock files into it.

This module runs on the machine's own Python before anything is installed, so it uses
only the standard library.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
VENV = ROOT / ".venv"
CONTENTS_PAGE = "notebooks/Contents.md"  # `make lab` generates it.
#: The versions for which every locked package has a wheel (`make platforms`).
SUPPORTED_PYTHONS = ("3.11", "3.12", "3.13", "3.14", "3.15")
UV = "uv==0.13.9"
#: Earlier versions installed these, which stay active for as long as they are there.
REMOVED = ("jupyterlab_myst",)

#: The lock files. Each one lists only the packages that it adds to those before it.
LOCKS = {
    "reader": ROOT / "requirements.txt",
    "test": ROOT / "requirements" / "test.txt",
    "full": ROOT / "requirements" / "full.txt",
}


def scripts() -> Path:
    """Return the directory that holds the environment's executables."""
    return VENV / ("Scripts" if sys.platform == "win32" else "bin")


def python() -> str:
    """Return the path of the environment's interpreter."""
    return str(scripts() / ("python.exe" if sys.platform == "win32" else "python"))


def pins(lock: Path) -> list[str]:
    """Return the lines of a lock file that pin a package."""
    lines = lock.read_text(encoding="utf8").splitlines()
    return [line for line in lines if line[:1].isalnum()]


def ensure(level: str) -> None:
    """Install the lock named ``level`` and those before it, unless already installed.

    Args:
        level: A key of ``LOCKS``.

    Raises:
        SystemExit: If there is no suitable Python or the installation fails.
    """
    if not can_import("pip"):
        create()
    names = list(LOCKS)
    for name in names[: names.index(level) + 1]:
        if not is_installed(name):
            install(name)


def can_import(module: str) -> bool:
    """Return whether the environment's interpreter runs and imports ``module``."""
    try:
        command = [python(), "-c", f"import {module}"]
        return subprocess.run(command, capture_output=True).returncode == 0
    except OSError:
        return False


def find_python(version: str) -> str | None:
    """Return the path of an installed Python, given a version such as "3.13"."""
    # Windows has the launcher "py" instead of a command for each version.
    for command in ([f"python{version}"], ["py", f"-{version}"]):
        command += ["-c", "import sys; print(sys.executable)"]
        try:
            answer = subprocess.run(command, capture_output=True)
        except OSError:
            continue
        # A version manager can leave a shim on PATH for a Python that is not active.
        if answer.returncode == 0:
            return os.fsdecode(answer.stdout.strip())
    return None


def base_python() -> str:
    """Return this interpreter or, if it is too old or too new, a supported one."""
    current = ".".join(map(str, sys.version_info[:2]))
    if current in SUPPORTED_PYTHONS:
        return sys.executable
    for version in reversed(SUPPORTED_PYTHONS):
        if found := find_python(version):
            print(f"The book does not support Python {current}, so it uses {found}.")
            return found
    oldest, *_, newest = SUPPORTED_PYTHONS
    sys.exit(
        f"The book needs Python {oldest} to {newest}, but {sys.executable} is "
        f"{current}. Install Python {newest} from python.org or with your package "
        "manager, and run this command again."
    )


def create() -> None:
    """Create an empty environment, replacing a broken one."""
    command = [base_python(), "-m", "venv", "--clear", str(VENV)]
    print("Creating the virtual environment .venv", flush=True)
    if subprocess.run(command).returncode:
        sys.exit(
            "Could not create a virtual environment. "
            "On Debian or Ubuntu, run: sudo apt install python3-venv"
        )


def stamp(name: str) -> Path:
    """Return the file that records which version of a lock is installed."""
    return VENV / f"{name}.installed"


def expected_stamp(name: str) -> bytes:
    """Return the lock's contents and the checkout's path, which ``-e .`` depends on."""
    return LOCKS[name].read_bytes() + os.fsencode(ROOT)


def is_installed(name: str) -> bool:
    """Return whether the current version of a lock is installed."""
    return stamp(name).is_file() and stamp(name).read_bytes() == expected_stamp(name)


def install(name: str) -> None:
    """Install one lock with uv, or with pip if uv fails."""
    lock = LOCKS[name]
    count = len(pins(lock))
    print(f"Installing about {count} packages from {lock.name}", flush=True)
    # The lock is complete, so the installer has nothing to resolve.
    arguments = ["--no-deps", "--requirement", str(lock)]
    if not install_with_uv(arguments):
        # uv ignores pip's configuration, which some networks need for their proxy.
        print("uv could not install the packages; trying pip.", flush=True)
        if not install_with_pip(["--no-compile", *arguments]):
            sys.exit(f"Could not install {lock.name}. See the errors above.")
    for package in filter(can_import, REMOVED):
        uninstall(package)
    # Written last, so that an interrupted installation is repeated.
    stamp(name).write_bytes(expected_stamp(name))


def uninstall(package: str) -> None:
    """Remove a package from the environment, or exit if that fails."""
    if subprocess.run([python(), "-m", "pip", "uninstall", "-y", package]).returncode:
        sys.exit(f"Could not uninstall {package}. Run `make clean`, and try again.")


def install_with_uv(arguments: list[str]) -> bool:
    """Run ``uv pip install``, installing uv first if needed. Return success."""
    if not can_import("uv") and not install_with_pip(["--quiet", UV]):
        return False
    command = [python(), "-m", "uv", "pip", "install", "--python", python()]
    return subprocess.run([*command, *arguments], cwd=ROOT).returncode == 0


def install_with_pip(arguments: list[str]) -> bool:
    """Run ``pip install`` and return whether it succeeded."""
    command = [python(), "-m", "pip", "install", "--disable-pip-version-check"]
    return subprocess.run([*command, *arguments], cwd=ROOT).returncode == 0
