"""The lab's sentences: what each action does, and what the system does in response."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from lessons.capstone.user_service.study.instruments import value_text
from lessons.capstone.user_service.study.machines import LISTINGS_PER_SECOND, START_TIME
from lessons.capstone.user_service.study.on_call import Reading
from lessons.capstone.user_service.study.system_map import role_of
from lessons.lab import Narration
from lessons.lab.stage import Importance
from lessons.trace import Changed, Faulted, Noted, TraceEvent
from lessons.viz.draw import Moment

CAUSES = {
    "crash": "A crashed server",
    "release": "A faulty release",
    "disk": "A slow disk",
    "cache": "A cold cache",
    "traffic": "Too much traffic",
}
#: What the system does without a server, by its role.
WITHOUT = {
    "gateway": "Its clients time out, and then try the other gateway.",
    "registry": "The gateways keep their lists, but no new instance can register.",
    "control": "Instances keep running, but nothing can be deployed or scaled.",
    "u": "The gateways retry elsewhere until the registry notices.",
    "cache": "Every read now goes to the database, and events stay in the outbox.",
    "sql": "Its transactions fail, and its clients try the other SQL server.",
    "db": "Each shard waits for a timeout, and continues if two replicas remain.",
    "oracle": "Every query needs a timestamp, and so a majority of the oracles.",
    "relay": "Its lock expires, so that a standby can relay the events.",
    "log": "The log accepts events for as long as two brokers remain.",
    "index": "Searches fail, and its events wait in the log.",
    "mail": "Its events wait in the log, so welcome emails are only late.",
    "store": "Locks and rollouts need a majority of the stores, but requests do not.",
    "monitor": "Your charts stop, and no alert can fire or resolve.",
    "traces": "Requests are unaffected, because spans are exported in the background.",
}
ALERTS = {
    "RequestsFailing": "over 5% of the gateways' recent responses are server errors",
    "OutboxStuck": "an event has been in the outbox for over 3 s",
    "ConsumerBehind": "the indexer or the mailer has been down or behind for 10 s",
}


def narrate(event: TraceEvent) -> Narration | None:
    """Return the sentence for an event, if it has one."""
    match event:
        case Faulted(name="crash") if role_of(event.node) in WITHOUT:
            text = f"{event.node} stops. {WITHOUT[role_of(event.node)]}"
            return Narration(text, "failed", Importance.MAJOR)
        case Faulted(name="restart"):
            text = (
                f"{event.node} restarts with empty memory, but the same code and disk."
            )
            return Narration(text, "new", Importance.MAJOR)
        case Faulted(name="ask", args=args):
            text = _request(args["operation"], *args.get("args", ()))
            return Narration(text, "new", Importance.MAJOR) if text else None
        case Noted(node="you"):
            return Narration(event.text, "failed", Importance.MAJOR)
        case Changed():
            return _change(event)
    return None


def action_label(event: Faulted) -> str:
    """Return a few words that mark an action on the charts, or "" if it only looks."""
    if not event.is_request:
        verb = "stop" if event.name == "crash" else event.name.replace("_", " ")
        return f"{verb} {event.node}" if event.node else verb
    match [event.args["operation"], *event.args.get("args", ())]:
        case ["traces" | "diagnose", *_]:
            return ""
        case ["scale", count]:
            return f"scale to {count}"
        case ["limit", enabled]:
            return "limit listings" if enabled else "lift the limit"
        case request:
            return " ".join(map(str, request))


def _request(*request: object) -> str:
    match request:
        case "deploy", version:
            return (
                f"You ask for {version}. The controller replaces any other release, "
                f"and each new instance needs {START_TIME:g} s to start."
            )
        case "scale", count:
            return (
                f"You ask for {count} instances. Each needs {START_TIME:g} s to start, "
                "and has its own pool of database connections."
            )
        case "limit", True:
            return (
                f"Each gateway now allows a client {LISTINGS_PER_SECOND} listings per "
                "second. The rest get status 429, and never reach the database."
            )
        case "limit", False:
            return "Clients may list users as often as they like again."
        case ("traces",):
            return "You ask the collector for recent traces, failed ones first."
    return ""


def _change(event: Changed) -> Narration | None:
    name = event.node
    match event.after:
        case {"firing": (alert, *_)}:
            reason = ALERTS.get(alert, "its rule holds")
            return Narration(f"{alert} is firing, because {reason}.", "failed")
        case {"firing": ()} if event.before.get("firing"):
            return Narration(
                "The alert resolves, because its rule no longer holds.", "ok"
            )
        case {"state": "ready"}:
            return Narration(f"{name} passes its health check, and gets traffic.", "ok")
        case {"state": "failed"}:
            return Narration(f"{name} fails its health checks, and restarts.", "failed")
        case {"primary_of": primary_of} if primary_of > event.before.get(
            "primary_of", primary_of
        ):
            return Narration(f"{name} takes over as the primary of a shard.", "ok")
        case {"results": (*_, (second, succeeded, failed))}:
            text = (
                f"At {second} s, {succeeded} requests were served and {failed} failed."
            )
            return Narration(text, "pending" if failed else "ok", Importance.ROUTINE)
    return None


def evidence(
    cause: str, moment: Moment, readings: Mapping[str, Sequence[Reading]]
) -> str:
    """Say how to test a hypothesis, with the values that bear on it."""

    def peak(panel: str) -> str:
        highest = max(
            readings.get(panel, ()), key=lambda each: each.value, default=None
        )
        return value_text(panel, highest) if highest else "unknown"

    # Brokers and relays are clients of the stores, so ``moment.servers`` omits them.
    down = ", ".join(name for name, node in moment.nodes.items() if not node.up)
    tests = {
        "crash": f"Servers down: {down}. Does a failed trace need one of them?"
        if down
        else "Every server is running.",
        "release": "Its traces would show an error in our own code, and no long wait.",
        "disk": f"A probe should take 5 ms. The worst so far was “{peak('disk')}”.",
        "cache": "The database's queue would grow without any extra traffic. "
        f"The peaks were {peak('queue')} queries and {peak('traffic')} requests/s.",
        "traffic": f"Normal is 10 requests per second. The peak was {peak('traffic')}.",
    }
    return f"{CAUSES[cause]}? {tests[cause]}"
