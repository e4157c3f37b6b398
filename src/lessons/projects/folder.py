"""A student's folder: its files, its solution and the stages passed so far."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum
from importlib import import_module, invalidate_caches
from importlib.resources import files
from pathlib import Path
from traceback import format_exception
from types import ModuleType

from lessons.node.awaits import check_awaits
from lessons.node.errors import ForgottenAwait
from lessons.node.message import field_names
from lessons.projects.misuse import helper_modules, misuses
from lessons.projects.project import Project, ProjectError, find
from lessons.projects.shared_state import SharedState

PROGRESS = "project.json"
SOLUTION = "solution.py"
FAILURE_PAGE = "failure.html"
RUN_PAGE = "run.html"
DATA = "run-data"
GENERATED = (DATA, FAILURE_PAGE, RUN_PAGE, "__pycache__")
COMPILED = (".pyc", ".pyd", ".so")
ENVIRONMENT_MARKERS = ("pyvenv.cfg", "conda-meta")
MAX_FILE_BYTES = 10**7
MAX_DEPTH = 20  # Of the folders within a submission.


def source(name: str, file: str) -> str:
    """Return one of a project's files, with its imports as a student writes them."""
    package = f"lessons.projects.{name}"
    text = (files(package) / file).read_text(encoding="utf-8")
    return text.replace(f"from {package}.messages import", "from messages import")


def copy_sources(path: Path, copy: Path, place: Path = Path()) -> Iterator[str]:
    """Copy the text files of a folder, which are all that a reader of it can judge.

    Virtual environments and hidden, generated and binary files are skipped. This yields
    a sentence for anything else that is left out: a link, or something that cannot be
    read. Only the part at the relative path ``place`` is copied.
    """
    original = path / place
    name = place.as_posix() if place.parts else "The submitted folder"
    try:
        if original.is_symlink():
            yield f"{name} was left out, because it is a link."
        elif place.parts and _is_skipped(original):
            return
        elif original.is_dir() and len(place.parts) <= MAX_DEPTH:
            (copy / place).mkdir(exist_ok=True)
            for each in sorted(original.iterdir()):
                yield from copy_sources(path, copy, place / each.name)
        elif place.parts and original.is_file():
            with original.open("rb") as file:
                data = file.read(MAX_FILE_BYTES + 1)
            if place.suffix in COMPILED or b"\0" in data:
                return
            if len(data) > MAX_FILE_BYTES:
                yield f"{name} was left out, because it is too large."
            else:
                (copy / place).write_bytes(data)
        else:
            yield f"{name} was left out, because it is not an ordinary file or folder."
    except OSError as error:
        yield f"{name} was left out, because it cannot be copied: {error.strerror}."


def _is_skipped(path: Path) -> bool:
    """Return whether something is hidden, generated or a virtual environment."""
    if path.name.startswith(".") or path.name in GENERATED:
        return True
    return any((path / marker).exists() for marker in ENVIRONMENT_MARKERS)


def _modules_in(folder: Path) -> list[ModuleType]:
    """Return the student's modules and packages that have been imported."""
    return [
        module
        for name, module in list(sys.modules.items())
        if str(getattr(module, "__file__", "")).startswith(
            str(folder / name.partition(".")[0])
        )
    ]


def _forget_solution() -> None:
    """Forget the last solution's modules, which may have been edited since."""
    if file := getattr(sys.modules.get("solution"), "__file__", None):
        folder = Path(file).parent
        for module in _modules_in(folder):
            sys.modules.pop(module.__name__, None)
        sys.path[:] = [each for each in sys.path if each != str(folder)]
    invalidate_caches()


def defined_types(solution: ModuleType) -> tuple[type, ...]:
    """Return the messages and enums in a solution's modules, and in their classes."""
    helpers = _modules_in(Path(solution.__file__ or "").parent)
    modules = {module.__name__: module for module in (*helpers, solution)}
    scopes: list[ModuleType | type] = list(modules.values())
    for scope in scopes:
        for value in vars(scope).values():
            is_own = isinstance(value, type) and value.__module__ in modules
            if is_own and value not in scopes:
                scopes.append(value)
    classes = [scope for scope in scopes if isinstance(scope, type)]
    return tuple(
        kind
        for kind in classes
        if field_names(kind) is not None or issubclass(kind, Enum)
    )


@dataclass
class Folder:
    """The folder in which a student works on a project.

    Attributes:
        path: The folder.
        name: The name of the project.
        passed: The number of stages passed so far.
        shared: What the nodes of the loaded solution have in common.
    """

    path: Path
    name: str
    passed: int = 0
    shared: SharedState = field(default_factory=SharedState, compare=False)

    @classmethod
    def create(cls, name: str, path: Path) -> Folder:
        """Write a project's specification, messages and skeleton to a new folder.

        Raises:
            ProjectError: If there is no such project, or ``path`` is in use.
        """
        find(name)
        if path.exists() and (not path.is_dir() or any(path.iterdir())):
            raise ProjectError(f"{path} already exists. Name another folder.")
        path.mkdir(parents=True, exist_ok=True)
        copies = {
            "README.md": "README.md",
            "messages.py": "messages.py",
            SOLUTION: "skeleton.py",
        }
        for copy, original in copies.items():
            (path / copy).write_text(source(name, original), encoding="utf-8")
        folder = cls(path, name)
        folder.save()
        return folder

    @classmethod
    def open(cls, path: Path) -> Folder:
        """Read a folder that ``create`` made, or raise ProjectError."""
        file = path / PROGRESS
        progress = None
        with suppress(OSError, ValueError, RecursionError):
            # Reading a pipe, a device or a huge file might never end.
            if file.is_file() and file.stat().st_size <= MAX_FILE_BYTES:
                progress = json.loads(file.read_text(encoding="utf-8"))
        match progress:
            case {"project": str(name), "passed": int(passed)} if passed >= 0:
                return cls(path, name, min(passed, len(find(name).stages)))
        raise ProjectError(
            f"{path.absolute()} has no valid {PROGRESS}. Change to a project's "
            "folder, or create one with `lessons project start`."
        )

    @property
    def project(self) -> Project:
        """The project's stages."""
        return find(self.name)

    def save(self) -> None:
        """Record the student's progress."""
        progress = json.dumps({"project": self.name, "passed": self.passed})
        (self.path / PROGRESS).write_text(progress + "\n", encoding="utf-8")

    def load_solution(self) -> ModuleType:
        """Run the student's file, which may import other modules from its folder.

        Raises:
            ProjectError: If it is missing, raises an exception, lacks one of the
                classes, forgets an ``await``, bypasses the simulator or imports the
                book's code.
        """
        path = self.path.resolve() / SOLUTION
        if not path.is_file():
            raise ProjectError(f"This folder has no {SOLUTION}.")
        # The checks recognise messages by class, so the folder's copy must not be used.
        sys.modules["messages"] = import_module(
            f"lessons.projects.{self.name}.messages"
        )
        _forget_solution()
        if str(path.parent) not in sys.path:
            sys.path.append(str(path.parent))
        module = sys.modules["solution"] = ModuleType("solution")
        module.__file__ = str(path)
        try:
            code = compile(path.read_bytes(), path, "exec")
            problems = list(misuses(path))
            if not problems:
                exec(code, vars(module))
                # Every process must know the same messages from the start.
                for name in helper_modules(path):
                    import_module(name)
                for each in _modules_in(path.parent):
                    check_awaits(each)
        except ForgottenAwait as error:
            place = f"{Path(error.filename or '').name}, line {error.lineno}"
            raise ProjectError(f"{place}: {error.msg}.") from None
        except (Exception, SystemExit) as error:
            frames = error.__traceback__ and error.__traceback__.tb_next
            details = "".join(format_exception(type(error), error, frames)).rstrip()
            raise ProjectError(f"{SOLUTION} cannot be loaded:\n{details}") from error
        if problems:
            raise ProjectError("\n".join(problems))
        for name in self.project.classes:
            if not isinstance(getattr(module, name, None), type):
                raise ProjectError(f"{SOLUTION} must define the class {name}.")
        self.shared = SharedState(_modules_in(path.parent))
        return module
