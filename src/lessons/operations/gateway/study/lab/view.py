"""The calls on their way through the gateway, and a chart of the users' answers."""

from collections.abc import Collection, Sequence

from lessons.lab import Axis, Button, arrow, ask, handle
from lessons.operations.gateway.study.lab.model import (
    BURST,
    DEADLINE,
    DURATION,
    SAMPLES,
    Call,
    Sample,
    Traffic,
)
from lessons.operations.gateway.study.minimal_scenarios import SERVERS
from lessons.operations.gateway.study.view import STATE_TONES
from lessons.viz.draw import Person, Server, Sketch
from lessons.viz.draw.geometry import Point, Rect

TRAIL = 0.5  # Seconds for which a message stays on its wire. It really takes 1 ms.
CROSS = "M-3 -3l6 6m0 -6l-6 6"
LEVERS = {"closed": "M0 0l22 0", "half-open": "M0 0l21 -7", "open": "M0 0l15 -16"}
LONG_QUEUE = 20


def busiest_moment(traffic: Traffic) -> float:
    """Return the last moment with the most retries on the wires, or else the middle."""
    retries = [each.sent for each in traffic.calls if each.attempt > 1]
    if not retries:
        return DURATION / 2
    moments = (step / SAMPLES for step in reversed(range(len(traffic.samples))))
    return max(moments, key=lambda now: sum(0 <= now - at < TRAIL for at in retries))


def draw_system(
    sketch: Sketch, area: Rect, traffic: Traffic, now: float, broken: Collection[str]
) -> None:
    """Draw the users, the gateway and the servers at one moment."""
    sample = traffic.samples[round(now * SAMPLES)]
    gateway = Rect(0.2 * area.width - 12, area.y, 40 + area.width / 14, area.height)
    sketch.put(area.x + 14, area.cy, Person(width=26, height=30))
    sketch.text("users", area.x, area.cy + 28, "users", "muted start", 12)
    start = area.x + 32
    arrow(sketch, "requests", (start, area.cy), (gateway.x, area.cy), "muted")
    sketch.layer = 1
    for number, answer in enumerate(traffic.answers):
        if 0 <= now - answer.sent < TRAIL:
            x = start + (gateway.x - start - 12) * (now - answer.sent) / TRAIL
            sketch.circle(f"request {number}", x, area.cy, 3, "solid new")
    sketch.layer = 0
    _draw_gateway(sketch, gateway, sample)
    for row, name in enumerate(SERVERS):
        y = area.y + (row + 0.5) * area.height / len(SERVERS)
        wire = Rect(gateway.right + 30, y, area.right - gateway.right - 136, 0)
        _draw_breaker(sketch, name, (gateway.right + 5, y), sample.breakers[name])
        calls = [each for each in traffic.calls if each.server == name]
        _draw_calls(sketch, name, wire, calls, now)
        icon = Server(name, key=name, down=name in broken, width=32)
        sketch.put(wire.right + 18, y, icon)
        verb = "Repair" if name in broken else "Break"
        button = Button(
            verb,
            ask("toggle", name),
            label=f"{verb} {name}",
            key=f"{name} fault",
            width=66,
        )
        sketch.put(area.right - 33, y, button)


def _draw_gateway(sketch: Sketch, area: Rect, sample: Sample) -> None:
    sketch.rect("gateway", area, "box")
    sketch.text("gateway name", area.cx, area.y + 14, "Gateway", "bold", 12)
    buckets = (
        ("tokens", sample.tokens, int(BURST), "new", area.y + 92),
        ("retries", sample.budget, 3, "pending", area.bottom - 42),
    )
    for name, level, size, tone, floor in buckets:
        depth = 11 * size + 3
        outline = f"M-13 {-depth}v{depth}h26v{-depth}"
        sketch.path(f"{name} bucket", outline, "line muted", (area.cx, floor))
        sketch.text(name, area.cx, floor + 13, name, "muted", 12)
        if level is None:
            sketch.text("unlimited", area.cx, floor - 16, "∞", "failed bold", 18)
        for token in range(min(size, int((level or 0) + 1e-9))):
            y = floor - 8 - 11 * token
            sketch.circle(f"{name} {token}", area.cx, y, 5, f"solid {tone}")
    sketch.text("allowed", area.cx, area.bottom - 14, "allowed", "muted", 12)


def _draw_breaker(sketch: Sketch, name: str, at: Point, state: str) -> None:
    x, y = at
    tone = STATE_TONES.get(state, "pending")
    sketch.circle(f"{name} pivot", x, y, 4, f"solid {tone}")
    sketch.path(f"{name} lever", LEVERS[state], f"line thick {tone}", at)
    text = state if state == "half-open" else f"breaker {state}"
    sketch.text(f"{name} breaker", x + 22, y - 17, text, f"start {tone}", 12)
    sketch.phrases.append(f"{name}'s breaker is {state}")


def _draw_calls(
    sketch: Sketch, name: str, wire: Rect, calls: Sequence[Call], now: float
) -> None:
    """Draw the recent calls on a wire, and the unanswered ones as a queue below it."""
    arrow(sketch, f"{name} wire", (wire.x, wire.y), (wire.right, wire.y), "muted")
    pitch = min(14, (wire.width + 24) / LONG_QUEUE)
    queue = 0
    label_at = wire.right + 16
    for number, call in enumerate(calls):
        key = f"{name} call {number}"
        is_retry = call.attempt > 1
        style = "solid pending" if is_retry else "solid new"
        sketch.layer = 1 + is_retry
        if 0 <= now - call.sent < TRAIL:
            x = wire.x + 6 + (wire.width - 22) * (now - call.sent) / TRAIL
            sketch.circle(key, x, wire.y, 8 if is_retry else 4, style)
            if is_retry and label_at - x >= 10:
                label_at = x
                sketch.text(
                    f"{key} try", x, wire.y, str(call.attempt), "bold inverse", 12
                )
        if call.sent <= now < call.ended:
            queue += 1
            x = wire.right - pitch * min(queue, LONG_QUEUE)
            sketch.rect(f"{key} waits", Rect(x, wire.y + 11, pitch - 2, 12), style, 1)
    sketch.layer = 0
    sketch.phrases.append(f"{name} has {queue} unanswered calls")


def draw_key(sketch: Sketch, x: float, y: float) -> None:
    """Explain the marks on the wires, in a line around (x, y)."""
    sketch.circle("key call", x - 150, y, 4, "solid new")
    sketch.circle("key retry", x - 66, y, 8, "solid pending")
    sketch.text("key attempt", x - 66, y, "2", "bold inverse", 12)
    sketch.rect("key queue", Rect(x + 78, y - 6, 8, 12), "solid new", 1)
    for offset, text in (
        (-141, "first call"),
        (-54, "retry (attempt 2)"),
        (91, "queued"),
    ):
        sketch.text(text, x + offset, y, text, "muted start", 12)


def draw_answers(sketch: Sketch, area: Rect, traffic: Traffic, now: float) -> None:
    """Draw each request's latency, and the handle that chooses the moment."""
    title = f"{traffic.served} served (•), {traffic.good_failed} failed (×)"
    title += f", {traffic.rejected} rejected (|)"
    detail = f"Latency: p99 is {traffic.p99:.2f} s"
    if faulty := traffic.failed - traffic.good_failed:
        detail += f". Faulty page: {faulty} errors (○)"
    sketch.phrases += [title, detail]
    style = "bold failed" if traffic.good_failed else "bold"
    sketch.text("totals", sketch.width / 2, area.y - 33, title, style)
    sketch.text("detail", sketch.width / 2, area.y - 16, detail, "muted", 12)
    sketch.rect("chart", area, "band", 0)
    sketch.text("deadline", area.x - 6, area.y + 4, f"{DEADLINE:g} s", "muted end")
    sketch.text("zero", area.x - 6, area.bottom - 4, "0", "muted end")
    time = Axis(sketch, "x", (area.x, area.right), (0, DURATION), 1 / SAMPLES, "time")
    sketch.layer = 1
    for number, answer in enumerate(traffic.answers):
        at = time(answer.sent), area.bottom - area.height * answer.latency / DEADLINE
        if answer.status == 200:
            sketch.circle(f"served {number}", *at, 3, "solid ok")
        elif answer.status == 429:
            sketch.path(f"rejected {number}", "M0 0v6", "line pending", at)
        elif answer.is_faulty:
            sketch.circle(f"faulty {number}", *at, 3, "frame muted")
        else:
            sketch.path(f"failed {number}", CROSS, "line failed", at)
    y = area.bottom + 21
    sketch.line("time rail", (area.x, y), (area.right, y), "rule thick faint")
    sketch.line("now", (time(now), area.y), (time(now), y - 13), "line new dashed")
    sketch.layer = 2
    time.put(now, y, handle(f"{now:.1f} s"), "The moment shown", ask("moment"))
    sketch.layer = 0
