"""The dashboard's HTTP server."""

from __future__ import annotations

import asyncio
import os
from collections import defaultdict
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from importlib.resources import files
from urllib.parse import urlsplit

from jinja2 import Template
from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import FileResponse, HTMLResponse, JSONResponse, Response
from starlette.routing import Route

from lessons.dashboard.background import BackgroundClient
from lessons.dashboard.view import view
from lessons.dashboard.watcher import Watcher
from lessons.net.cluster_dir import DASHBOARD
from lessons.net.errors import StorageFailed
from lessons.net.processes import Processes
from lessons.net.status import cluster_status
from lessons.ports import LOOPBACK, free_ports
from lessons.resources import PACKAGE
from lessons.serve import Endpoint
from lessons.serve.http import http_server
from lessons.serve.service import PASSWORD_VARIABLE, USER

#: Seconds without a viewer after which the polls and the background client stop.
#: Browsers let a hidden page run about once a minute.
IDLE_TIMEOUT = 90.0
MIN_WIDTH = 280  # Of the chart, in pixels.
MAX_WIDTH = 1200
#: Another origin cannot send this header without our consent, which we never give.
ACTION_HEADER = "x-lessons-dashboard"
CONTENT_POLICY = (
    "default-src 'self'; img-src data:; "
    "frame-ancestors http://127.0.0.1:* http://localhost:*"
)
#: Only a checkout has the book's font. Elsewhere, the page uses one of the system's.
FONT = PACKAGE.parents[1] / "book/_static/vendor/plex-sans.woff2"
STYLES = ("viz/static/player.css", "lab/static/lab.css", "dashboard/static/page.css")


@asynccontextmanager
async def serve_dashboard(
    processes: Processes, port: int, password: str | None = None
) -> AsyncIterator[None]:
    """Serve the dashboard on the loopback interface, for an ``async with`` block.

    Its address is then the ``dashboard_url`` of the cluster's directory.

    Raises:
        OSError: If the port is in use.
    """
    endpoint = Endpoint(LOOPBACK, port, password)
    dashboard = Dashboard(Watcher(processes, await cluster_status(processes.folder)))
    address_file = processes.folder.path / DASHBOARD
    try:
        async with http_server(endpoint, Starlette(routes=dashboard.routes())):
            address_file.write_text(f"http://{endpoint.address}/", encoding="utf8")
            yield
    finally:
        dashboard.rest()
        address_file.unlink(missing_ok=True)


@asynccontextmanager
async def serve_dashboard_near(
    processes: Processes, port: int, password: str | None = None
) -> AsyncIterator[None]:
    """Like ``serve_dashboard``, but use a free port if this one is taken."""
    async with AsyncExitStack() as stack:
        try:
            await stack.enter_async_context(serve_dashboard(processes, port, password))
        except OSError:  # Another cluster is probably being served too.
            (port,) = free_ports(1)
            await stack.enter_async_context(serve_dashboard(processes, port, password))
        yield


def invitation(url: str | None, password: str | None) -> str:
    """Say how to open the dashboard at ``url``, also through a JupyterHub's proxy."""
    lines = [f"Watch it and break it at {url}"]
    if prefix := os.environ.get("JUPYTERHUB_SERVICE_PREFIX"):
        path = f"{prefix}proxy/{urlsplit(url or '').port}/"
        lines.append(f"On JupyterHub, open {path} under the hub's address instead.")
    if password:
        lines.append(f"Log in as {USER}, with the password in ${PASSWORD_VARIABLE}.")
    elif prefix:
        lines.append(
            f"That needs a password: set {PASSWORD_VARIABLE}, and start again. "
            "Without one, the other users of this machine can kill your servers."
        )
    return "\n".join(lines)


class Dashboard:
    """Answers the page's requests. It does no work while no page is open."""

    def __init__(self, watcher: Watcher) -> None:
        self.watcher = watcher
        self.directory = watcher.processes.folder
        self.title = self.directory.cluster.title or self.directory.chapter
        self.client = BackgroundClient(self.directory)
        self._polling: asyncio.Task[None] | None = None
        self._load: asyncio.Task[None] | None = None
        self._idle_timer: asyncio.TimerHandle | None = None

    def routes(self) -> list[Route]:
        """Return the routes of the page, its data and its buttons."""
        script = _read("dashboard/js/main.js")
        style = "\n".join(map(_read, STYLES))
        font = FileResponse(FONT) if FONT.exists() else Response(status_code=404)
        return [
            Route("/", self._page),
            Route("/main.js", Response(script, media_type="text/javascript")),
            Route("/page.css", Response(style, media_type="text/css")),
            Route("/font.woff2", font),
            Route("/view/{width:int}", self._view),
            Route("/servers/{name}/{action}", self._act, methods=["POST"]),
            Route("/client", self._switch_client, methods=["PUT", "DELETE"]),
        ]

    def rest(self) -> None:
        """Stop polling the servers, and stop the background client."""
        for work in (self._polling, self._load, self._idle_timer):
            if work is not None:
                work.cancel()
        self._polling = self._load = self._idle_timer = None

    async def _stay_awake(self) -> None:
        if self._idle_timer is not None:
            self._idle_timer.cancel()
        self._idle_timer = asyncio.get_running_loop().call_later(
            IDLE_TIMEOUT, self.rest
        )
        if self._polling is None:
            await self.watcher.catch_up()
            self._polling = self._polling or asyncio.create_task(self.watcher.run())

    async def _page(self, request: Request) -> Response:
        groups = defaultdict(list)
        for name, kind in self.watcher.kinds.items():
            groups[kind].append(name)
        page = Template(_read("dashboard/static/page.html"), autoescape=True).render(
            chapter=self.title,
            groups=self.directory.cluster.tiers or groups,
            size=len(self.watcher.servers),
        )
        return HTMLResponse(page, headers={"content-security-policy": CONTENT_POLICY})

    async def _view(self, request: Request) -> Response:
        await self._stay_awake()
        width = min(max(request.path_params["width"], MIN_WIDTH), MAX_WIDTH)
        content = view(self.watcher, self.client, width)
        content["chapter"] = self.title
        content["client"] = self._load is not None
        return JSONResponse(content)

    async def _act(self, request: Request) -> Response:
        _check_sender(request)
        await self._stay_awake()
        try:
            self.watcher.act(request.path_params["action"], request.path_params["name"])
        except (ValueError, StorageFailed) as error:
            raise HTTPException(409, str(error)) from None
        return Response(status_code=204)

    async def _switch_client(self, request: Request) -> Response:
        _check_sender(request)
        await self._stay_awake()
        if request.method == "PUT":
            self._load = self._load or asyncio.create_task(self.client.run())
        elif self._load is not None:
            self._load.cancel()
            self._load = None
        return Response(status_code=204)


def _check_sender(request: Request) -> None:
    if ACTION_HEADER not in request.headers:
        raise HTTPException(403, "only the dashboard's own page may do this")


def _read(path: str) -> str:
    return (files("lessons") / path).read_text(encoding="utf8")
