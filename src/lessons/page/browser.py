"""The entry point that the Pyodide worker calls from JavaScript."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from lessons.page.requests import create_handler


def serve() -> Callable[[str, Callable[[str], Any]], Awaitable[str]]:
    """Return the request handler for the worker. Needs Pyodide.

    The handler's second argument is a JavaScript function that receives progress
    updates, and returns a promise of whether the reader wants to stop. Python can only
    wait for that promise in browsers with JavaScript Promise Integration; elsewhere the
    request runs to completion.
    """
    from pyodide.ffi import can_run_sync, run_sync

    answer = create_handler()

    async def handle(request: str, send_progress: Callable[[str], Any]) -> str:
        def should_stop(text: str) -> bool:
            promise = send_progress(text)
            return bool(run_sync(promise)) if can_run_sync() else False

        return await answer(request, should_stop)

    return handle
