"""Run tests/smoke.py on the newest Python, with Colab's packages, and under Wine.

Run it through ``make portability``. The environments are kept in _build/portability.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tools.environment import LOCKS, ROOT, SUPPORTED_PYTHONS, find_python, pins

WORK = ROOT / "_build" / "portability"
UV = (sys.executable, "-m", "uv", "--quiet")
SMOKE = ("-m", "tests.smoke")
#: From pip-freeze.txt in googlecolab/backend-info, August 2026.
COLAB = (
    "anywidget==0.9.21",
    "ipykernel==6.17.1",
    "ipython==7.34.0",
    "ipywidgets==7.7.1",
    "jupyter-client==7.4.9",
    "matplotlib==3.10.0",
    "notebook==6.5.7",
    "numpy==2.1.3",
    "traitlets==5.7.1",
)
COLAB_PYTHONS = ("3.13", "3.12", "3.11")  # Those for which these versions have wheels.
# Wine 8 lacks system calls that newer versions of these two need.
WINE_PYTHON = "3.11"
WINE_RPDS = "rpds-py==0.18.0"


class Failed(Exception):
    """A check failed, or a program that it needs is not installed."""


def run(*command: str | Path, **variables: str) -> None:
    """Run a command with additional environment variables, or raise Failed."""
    # Wine's Python cannot use a terminal or a file of the host as a standard stream.
    with subprocess.Popen(
        command,
        cwd=ROOT,
        env=os.environ | variables,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        errors="replace",
    ) as process:
        for line in process.stdout or ():
            print(" ", line, end="", flush=True)
    if process.returncode:
        raise Failed(f"{' '.join(map(str, command[:6]))} failed: see above")


def new_environment(name: str, *versions: str) -> Path:
    """Create an environment with the first available version. Return its Python."""
    base = next(filter(None, map(find_python, versions)), None)
    if base is None:
        raise Failed(f"install Python {versions[0]}, as python{versions[0]} on PATH")
    run(*UV, "venv", "--clear", "--python", base, WORK / name)
    return WORK / name / "bin" / "python"


def newest() -> None:
    """Install the reader's lock from wheels alone, on the newest supported Python."""
    python = new_environment("newest", SUPPORTED_PYTHONS[-1])
    install = (*UV, "pip", "install", "--no-deps", f"--python={python}")
    run(*install, "--only-binary=:all:", *pins(LOCKS["reader"]))
    run(*install, "--editable", ".")
    run(python, *SMOKE)


def colab() -> None:
    """Check that the command in book/install.md replaces none of Colab's packages."""
    python = new_environment("colab", *COLAB_PYTHONS)
    run(*UV, "pip", "install", f"--python={python}", "pip", "nbclient", *COLAB)
    freeze = [str(python), "-m", "pip", "freeze"]
    before = subprocess.check_output(freeze, text=True).splitlines()
    run(python, "-m", "pip", "install", "--quiet", "--no-compile", ".[notebooks]")
    after = subprocess.check_output(freeze, text=True).splitlines()
    if replaced := set(before) - set(after):
        raise Failed(f"the installation replaced {', '.join(sorted(replaced))}")
    run(python, *SMOKE)


def in_wine(path: Path) -> str:
    """Return a path as Windows programs see it."""
    return "Z:" + str(path).replace("/", "\\")


def install_windows_python(home: Path) -> None:
    """Install conda-forge's Python for Windows, and the reader's lock."""
    if not (home / "python.exe").exists():
        create = ("micromamba", "create", "--yes", "--quiet", "--platform=win-64")
        run(*create, "-c", "conda-forge", "--prefix", home, f"python={WINE_PYTHON}")
    packages = home / "Lib" / "site-packages"
    target = ("--python-platform=windows", f"--python-version={WINE_PYTHON}")
    wanted = [pin for pin in pins(LOCKS["reader"]) if not pin.startswith("rpds-py==")]
    install = (*UV, "pip", "install", "--no-deps", f"--target={packages}", *target)
    run(*install, *wanted, WINE_RPDS)
    (packages / "lessons.pth").write_text(in_wine(ROOT / "src"), encoding="utf8")


def wine() -> None:
    """Run Python for Windows, with its legacy encoding."""
    if not shutil.which("wine"):
        raise Failed("install Wine: sudo apt install wine wine64")
    if not shutil.which("micromamba"):
        raise Failed("install micromamba, which downloads Python for Windows")
    home = WORK / "windows"
    install_windows_python(home)
    variables = {
        "WINEPREFIX": str(WORK / "wine"),
        "WINEPATH": f"{in_wine(home)};{in_wine(home / 'Library' / 'bin')}",
        "WINEDEBUG": "-all",
        "WINEDLLOVERRIDES": "winedbg.exe=d",  # A crash must not wait for a debugger.
        "LANG": "C.UTF-8",
        "PYTHONUTF8": "0",
    }
    run("wine", "winecfg", "-v", "win10", **variables)
    # Use Microsoft's C runtime, which comes with this Python, instead of Wine's.
    key = r"HKCU\Software\Wine\AppDefaults\python.exe\DllOverrides"
    value = ("/v", "ucrtbase", "/d", "native,builtin", "/f")
    run("wine", "reg", "add", key, *value, **variables)
    run("wine", home / "python.exe", *SMOKE, **variables)


CHECKS = {check.__name__: check for check in (newest, colab, wine)}


def main(names: list[str]) -> int:
    """Run the named checks, or all of them. Return 1 if any did not pass."""
    if not set(names) <= set(CHECKS):
        sys.exit(f"ON must be one of {', '.join(CHECKS)}.")
    WORK.mkdir(parents=True, exist_ok=True)
    results = {}
    for name in names or CHECKS:
        print(f"{name}: {CHECKS[name].__doc__}", flush=True)
        try:
            CHECKS[name]()
            results[name] = "ok"
        except Failed as error:
            results[name] = str(error)
    for name, result in results.items():
        print(f"{name}: {result}")
    return 0 if set(results.values()) == {"ok"} else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
