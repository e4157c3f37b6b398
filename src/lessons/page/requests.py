"""Handle the JSON requests that a page sends to Python."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from typing import Any

from lessons.node.errors import LessonsError
from lessons.page.cells import Cells, ProgressCallback
from lessons.page.outputs import Output


class BadRequest(LessonsError, ValueError):
    """A request is malformed. The message names the invalid part."""


class RequestHandler:
    """Handles the requests of one page, and owns its cells' namespace."""

    def __init__(self) -> None:
        self.cells = Cells()

    async def answer(
        self, request: Any, on_progress: ProgressCallback
    ) -> dict[str, Any]:
        """Handle a request of kind "run" or "lab".

        Args:
            request: For example ``{"kind": "run", "payload": {"cell": 3, "source": "1 +
                1"}}``.
            on_progress: Receives progress updates.

        Raises:
            BadRequest: The request is malformed.
        """
        kind, payload = (
            (request.get("kind"), request.get("payload"))
            if isinstance(request, dict)
            else (None, None)
        )
        if not isinstance(payload, dict):
            raise BadRequest(f"payload is {payload!r}: it must be an object")
        if kind == "run":
            return {"outputs": await self._run(payload, on_progress)}
        if kind == "lab":
            from lessons import lab  # Only pages with a lab need this import.

            return lab.handle_request(payload, lambda part: on_progress({"done": part}))
        raise BadRequest(f"kind is {kind!r}: it must be 'run' or 'lab'")

    async def _run(
        self, payload: dict[str, Any], on_progress: ProgressCallback
    ) -> list[Output]:
        source = payload.get("source")
        cell = payload.get("cell")
        above = payload.get("above", [])
        if not isinstance(source, str):
            raise BadRequest(f"source is {source!r}: it must be the text of a cell")
        if not isinstance(cell, int):
            raise BadRequest(
                f"cell is {cell!r}: it must be the number of a cell on its page"
            )
        if not (isinstance(above, list) and all(isinstance(s, str) for s in above)):
            raise BadRequest(f"above is {above!r}: it must list the texts of cells")
        return await self.cells.run(source, cell, on_progress, above)


JsonHandler = Callable[[str, Callable[[str], None]], Awaitable[str]]


def create_handler() -> JsonHandler:
    """Create the request handler for one page.

    This creates a :class:`Cells`, and so replaces the ``__main__`` module.

    Returns:
        An async function of a JSON request and a callback. The callback receives
        progress updates as JSON. The function returns JSON with either an ``answer``,
        or a ``problem`` that has the ``name`` and ``text`` of an exception.
    """
    handler = RequestHandler()

    async def answer(request: str, send_progress: Callable[[str], None]) -> str:
        def on_progress(update: dict[str, Any]) -> None:
            send_progress(json.dumps(update))

        try:
            reply = {"answer": await handler.answer(json.loads(request), on_progress)}
        except (
            Exception,
            KeyboardInterrupt,
        ) as error:
            # An interrupt can arrive just before the cell starts.
            name = type(error).__name__
            reply = {"problem": {"name": name, "text": str(error) or name}}
        return json.dumps(reply)

    return answer
