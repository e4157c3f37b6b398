"""The JSON API between a lab's front end and Python."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import nullcontext
from types import ModuleType
from typing import Any

from lessons.classroom.editing import original_code
from lessons.lab.designs import chapter_of
from lessons.lab.edits import Printed, edited_listing, explain
from lessons.lab.fields import FreeText, InvalidLabRequest, Number
from lessons.lab.lab import BaseLab
from lessons.lab.registry import find
from lessons.lab.run import Progress
from lessons.lab.session import Session
from lessons.lab.stage import LAPTOP
from lessons.lab.state import require_valid

Request = Mapping[str, Any]
Reply = dict[str, Any]

MAX_SESSIONS = 16
MAX_TICK = 1.0  # Real seconds.
#: These commands work even if the run cannot be replayed on the reader's edit, because
#: they replace the run or do not use it.
NEED_NO_REPLAY = (
    *("again", "challenge", "compare", "design", "load", "setting", "show", "undo"),
    *("option", "resize", "show_stop", "speed"),
)


class LabApi:
    """Handles requests one at a time, and keeps a session for each front end.

    Args:
        labs: Looks up a lab by name. By default, it finds the book's labs.

    Attributes:
        sessions: The sessions by ID, with the most recently used one last.
    """

    def __init__(self, labs: Callable[[object], BaseLab] = find) -> None:
        self._labs = labs
        self.sessions: dict[str, Session] = {}

    def answer(self, request: Request, progress: Progress | None = None) -> Reply:
        """Handle a request; see :func:`handle_request`."""
        try:
            seconds = Number(0, MAX_TICK).read("seconds", request.get("seconds", 0))
            commands = request.get("commands", [])
            require_valid(isinstance(commands, list), "commands must be a list")
            identity = FreeText().read("session", request.get("session", ""))
            width = Number(0).read("width", request.get("width", LAPTOP))
        except InvalidLabRequest as error:
            return {"refused": str(error)}
        session = None if "open" in request else self.sessions.get(identity)
        if not session and "open" not in request:
            return {"lost": True}
        name = session.lab.name if session else request["open"]
        chapter = chapter_of(str(name))
        edit = edited_listing(chapter)
        set_aside = edit if _wants_original(session, commands, edit) else None
        printed = session.printed if session else Printed()
        code = original_code(chapter) if set_aside else nullcontext()
        try:
            with code, printed.capture() if edit else nullcontext():
                session = session or Session(self._labs(name), width, printed)
                self._keep(identity, session)
                session.set_aside = set_aside
                session.progress = progress
                session.lab = self._labs(name)
                _advance(session, commands, seconds)
                if "open" in request:
                    session.compare_edit()
                return session.changes()
        except (Exception, SystemExit) as error:  # An edit can raise anything.
            if isinstance(error, InvalidLabRequest) and not edit:
                return {"refused": str(error)}
            if session:
                return session.changes(error)
            output = {"printed": printed.lines()}
            return {"error": explain(error, chapter), "edit": output}

    def _keep(self, identity: str, session: Session) -> None:
        self.sessions.pop(identity, None)
        self.sessions[identity] = session
        if len(self.sessions) > MAX_SESSIONS:
            del self.sessions[next(iter(self.sessions))]


def _wants_original(
    session: Session | None, commands: list[Any], edit: ModuleType | None
) -> bool:
    """Return whether the reader has selected the book's code since this edit."""
    for command in reversed(commands):
        if _name_of(command) in ("design", "compare"):
            return not command.get("edit")
    return session is not None and session.set_aside is edit


def _name_of(command: object) -> object:
    return command.get("do") if isinstance(command, Mapping) else None


def _advance(session: Session, commands: list[Any], seconds: float) -> None:
    for command in commands:
        if _name_of(command) not in NEED_NO_REPLAY:
            session.follow_code()
        try:
            session.perform(command)
        except InvalidLabRequest as error:
            session.refuse(error)
    session.follow_code()
    try:
        session.tick(seconds)
    except InvalidLabRequest as error:
        session.refuse(error)


_API = LabApi()


def handle_request(request: Request, progress: Progress | None = None) -> Reply:
    """Handle a request from a lab's front end, in a kernel or in the browser.

    Args:
        request: JSON data. ``session`` identifies the front end. Its first request
            names the lab in ``open``, and gives its ``width`` in pixels. Any request
            may have a list of ``commands`` to carry out, and then up to one real
            second to let pass, in ``seconds``.
        progress: Called with a fraction from 0 to 1 during a long replay.

    Returns:
        The parts of :meth:`Session.display` that have changed since the last reply.
        ``refused`` gives the reason if a command or the request was invalid, ``error``
        describes an exception, and ``lost`` means that there is no such session.
    """
    return _API.answer(request, progress)
