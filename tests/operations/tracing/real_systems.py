"""Runs the same work on our implementation and on other software."""

from __future__ import annotations

import json
import socket
import sys
from contextlib import closing
from importlib.util import find_spec

from lessons.node import MemoryDisk
from lessons.operations import tracing
from lessons.operations.tracing import SpanRecord, SpanStore, Tracer, TraceTree
from lessons.real import Missing, Process, if_installed
from lessons.real.ports import HOST, on_free_ports
from lessons.real.workspace import Workspace
from lessons.viz import Table, table
from tests.operations.tracing import peer
from tests.operations.tracing.plain_program import PlainProgram

TIMEOUT = 60.0


def request_through(port: int) -> list[SpanRecord]:
    """Return the spans of a request through front, the service at ``port``, and db."""
    from http.client import HTTPConnection, parse_headers

    front = Tracer(PlainProgram("front"))
    db = Tracer(PlainProgram("db"))
    with (
        socket.create_server((HOST, 0)) as listener,
        closing(HTTPConnection(HOST, port, timeout=TIMEOUT)) as users,
    ):
        listener.settimeout(TIMEOUT)
        with front.span("order") as root:
            users.request(
                "GET",
                f"/?next={listener.getsockname()[1]}",
                headers=tracing.to_headers(root.context),
            )
            with listener.accept()[0] as call, call.makefile("rb") as request:
                call.settimeout(TIMEOUT)
                request.readline()
                db.span(
                    "order", tracing.from_headers(parse_headers(request).items())
                ).end()
                call.sendall(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
            trace_id, span_id, parent_id, name, start, end = json.load(
                users.getresponse()
            )
    reference_span = SpanRecord(trace_id, span_id, parent_id, name, start, end, "users")
    return [*front.processor.take(), reference_span, *db.processor.take()]


@if_installed
def with_opentelemetry() -> Table:
    """Tabulate that request's trace after storing and reassembling it."""
    if not all(
        map(find_spec, ("fastapi", "uvicorn", "opentelemetry"))
    ) or not find_spec("opentelemetry.sdk"):
        raise Missing(
            "A package is missing: pip install opentelemetry-sdk fastapi uvicorn."
        )

    def start(ports: list[int]) -> int:
        command = [sys.executable, "-P", peer.__file__, str(ports[0])]
        space.add(Process("users", command, space.folder, ready="Uvicorn running"))
        space.start()
        return ports[0]

    with Workspace("opentelemetry") as space:
        spans = request_through(on_free_ports(space, 1, start))
    store = SpanStore(MemoryDisk())
    store.add(spans)
    tree = TraceTree(store.spans(spans[0].trace_id))
    callers = {span.span_id: span.service for span in tree.spans.values()}
    rows = [
        [
            span.service,
            "this chapter" if span.host else "OpenTelemetry",
            callers.get(span.parent_id, "none"),
        ]
        for _, span in tree.walk()
    ]
    return table(
        rows,
        "The spans that have the trace ID of front",
        ["service", "traced by", "parent"],
    )
