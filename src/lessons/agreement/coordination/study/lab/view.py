"""The lab's picture of the ensemble, the tree and the sessions, and its narration."""

from __future__ import annotations

from lessons.agreement.coordination.study.lab.model import (
    PRICE,
    OrderCharged,
    PlaceOrder,
)
from lessons.agreement.coordination.study.view import label, short
from lessons.lab import (
    Button,
    Importance,
    MessageStyle,
    Narration,
    On,
    SimulationRun,
    SimulationView,
    Slider,
    Stage,
    ask,
    do,
    process_menu,
)
from lessons.minimal.coordination import READY, Read, Response, Updates
from lessons.trace import Changed, Faulted, Noted, Sent, TraceEvent
from lessons.viz.draw import NodeState, Person, Server, Sketch, Space
from lessons.viz.draw.geometry import Point, Rect
from lessons.viz.draw.sketch import shorten

CLIENTS = ("alice", "bob", "carol", "dave")
SETTINGS = ("/config/a", "/config/b", READY)
RECIPES = {"/election": "lead", "/config": "start"}
ORDER = ask("order", client="dave")
REQUESTS = {
    "order": f"sends an order for £{PRICE} to every client, to reach whoever leads",
    "lead": "asks for an ephemeral sequential znode under /election",
    "start": "asks whether ready exists, before reading a and b",
    "publish": "begins an update, which must delete ready before it sets a and b",
    "close": "gives up the session, and sends n1 a request to close it",
}
# The vertical positions of the picture's rows, in pixels.
SERVERS_Y, ROOT_Y, PARENTS_Y, ZNODES_Y, CLIENTS_Y = 32, 120, 166, 230, 336


class TreeView(SimulationView):
    """Follows the leader's tree and the clients' sessions.

    Attributes:
        published: The value of the last complete update.
        stale_read: Whether a read missed an update that was complete when it began.
        owners: The client of each session.
        blocked: The clients whose latest read has found no ready.
    """

    def __init__(self, run: SimulationRun) -> None:
        super().__init__(run)
        self.published = ""
        self.updates = 0
        self.stale_read = False
        self.owners: dict[int, str] = {}
        self.blocked: set[str] = set()
        self.published_at_start: dict[str, str] = {}

    @property
    def znodes(self) -> dict[str, tuple[str, int]]:
        """The data and the owner of each znode at the leader."""
        nodes = self.moment["n1"].grown.nodes
        return {path: (data, owner) for path, data, owner in nodes}

    @property
    def leaders(self) -> list[str]:
        """The running clients that believe that they lead."""
        clients = (self.moment[name] for name in CLIENTS)
        return [each.name for each in clients if each.liveness == "up" and each.leads]

    def observe(self, event: TraceEvent) -> Narration | None:
        match event:
            case Faulted(name="ask", args={"client": client, "operation": operation}):
                if operation == "start":
                    self.published_at_start[client] = self.published
                return Narration(f"{client.title()} {REQUESTS[operation]}.")
            case Faulted():
                return self._fault(event)
            case Noted(text=text):
                return Narration(f"{event.node.title()} {text}.", "pending")
            case Sent(message=Read() as read):
                return self._read(event.node, event.to, read)
            case Changed(node="n1", before={"grown": before}):
                return self._write({path: owner for path, _, owner in before.nodes})
            case Changed() if event.node in CLIENTS and event.before:
                self.owners[self.moment[event.node].session_id] = event.node
                return self._client(event)
        return None

    def _fault(self, event: Faulted) -> Narration:
        match event.name, event.args:
            case "crash" | "pause" | "isolate", {"node": node} if node in CLIENTS:
                text = (
                    f"{node.title()} falls silent. n1 cannot tell why, so it keeps any "
                    "session until a second has passed without a heartbeat."
                )
            case "crash" | "pause", {"node": "n1"}:
                text = "n1 is our fixed leader, so writes and heartbeats get no answer."
            case "cut", {"sender": "n1", "to": "n2" | "n3" as follower}:
                text = f"{follower} gets no more writes, but it still answers reads."
            case _:
                return self.tell(event, "pending", Importance.NORMAL)
        return Narration(text, "failed")

    def _read(self, client: str, server: str, read: Read) -> Narration | None:
        is_polling = read.command.operation == "poll" and READY in read.watches
        if not is_polling or self.moment[client].settings:
            self.blocked.discard(client)
        elif client not in self.blocked:
            self.blocked.add(client)
            self.run.is_stale = True
            text = f"{client.title()} finds no ready at {server}, and waits for it, "
            return Narration(f"{text}because a and b may not match.", "pending")
        return None

    def _committed(self, text: str) -> Narration:
        """Report the result of a write, and say so if only the leader has it."""
        for name in ("n2", "n3"):
            if self.moment[name].liveness == "up" and self.moment.connected("n1", name):
                return Narration(text, "ok")
        caveat = "Unlike ZooKeeper, n1 commits to its own disk, without a majority."
        return Narration(f"{text} {caveat}", "pending")

    def _write(self, before: dict[str, int]) -> Narration | None:
        znodes = self.znodes
        zxid = self.moment["n1"].grown.revision
        if READY in znodes and READY not in before:
            self.published, _ = znodes.get("/config/a", ("", 0))
            self.updates += 1
            text = f"ready is back at zxid {zxid}, so {self.published} is published."
            return self._committed(text)
        for path, owner in before.items():
            if owner and path not in znodes:
                name = self.owners.get(owner, "a client").title()
                text = f"{name}'s session ends at zxid {zxid}, which deletes"
                return Narration(f"{text} {short(path)}.", "pending")
        return None

    def _client(self, event: Changed) -> Narration | None:
        client = self.moment[event.node]
        name = event.node.title()
        match event.after:
            case {"charged_by": [_, *others] as leaders}:
                names = " and by ".join(map(str.title, leaders))
                text = f"For one order, {name} is charged £{PRICE} by {names}."
                return Narration(text, "failed" if others else "ok", Importance.MAJOR)
            case {"leads": int()} if len(self.leaders) > 1:
                return Narration(f"{name} starts to lead as well.", "failed")
            case {"leads": int(epoch)}:
                text = f"{name} has no predecessor, and leads in epoch {epoch}"
                return self._committed(f"{text}: the zxid that created the znode.")
            case {"leads": None} if client.session_id:
                text = f"{name} stops leading, because no heartbeat was confirmed"
                return Narration(f"{text} for 0.9 s.", "pending")
            case {"settings": str(settings)}:
                value, *_ = settings.split(", ")
                text = f"{name} reads {value} at {client.server}, as of zxid "
                text += str(client.given)
                if value == self.published:
                    return Narration(f"{text}. The watch on ready did not fire.", "ok")
                self.stale_read |= value != self.published_at_start[event.node]
                text += f", because {self.published} had not arrived there."
                return Narration(text, "pending")
            case {"server": server} if client.session_id:
                text = (
                    f"{name} has seen zxid {client.given}. {event.before['server']} "
                    f"gives no answer that recent, so {name} moves to {server}."
                )
                return Narration(text, "pending", Importance.MAJOR)
            case {"watching": [*_, path]} if path != READY:
                text = f"{name} is not first in the queue, and so watches only the"
                return Narration(f"{text} predecessor, {short(path)}.")
        return None

    def message_style(self, sent: Sent) -> MessageStyle | None:
        if self.moment[sent.to].liveness == "paused":
            return None  # It would wait on top of the node, and cover its menu.
        if isinstance(sent.message, PlaceOrder | OrderCharged):
            text = "order" if isinstance(sent.message, PlaceOrder) else f"£{PRICE}"
            return MessageStyle(text, "pending") if sent.to != sent.node else None
        text = label(sent.message)
        match sent.message:
            case Read() if text != "poll":
                return MessageStyle(text, "new")
            case Response(notifications=paths) if text != "nothing":
                return MessageStyle(text, "pending" if paths else "ok")
            case Updates(commands=[_, *_]) if sent.arrives is not None:
                return MessageStyle("", "new")
        return None

    def pace(self) -> float:
        flights = self.run.flights.values()
        return 0.04 if any(each.arrives > self.run.now for each in flights) else 0.6

    def controls(self) -> list[Button | Slider]:
        publish = ask("publish", self.updates + 1, client="dave")
        return [
            Button("Publish", publish, kind="primary"),
            Button("Order", ORDER),
            Button("Heal", do("heal")),
            self.speed_slider(),
        ]

    def draw(self, stage: Stage) -> Sketch:
        return TreePicture(self, stage)


class TreePicture(Sketch):
    """The servers above the leader's tree, and the clients below it."""

    def __init__(self, view: TreeView, stage: Stage) -> None:
        super().__init__(stage.width, stage.height)
        self.view = view
        self.moment = view.moment
        self.size = 12 if stage.narrow else 15
        self.anchors: dict[str, Point] = {}
        self.watch_labels: list[float] = []
        for name, share in (("n2", 0.14), ("n1", 0.5), ("n3", 0.86)):
            self._server(self.moment[name], share * self.width)
        self.rect("tree", Rect(2, 102, self.width - 4, 160), "band", 12)
        self.text("title", 12, 118, "The tree at n1", "muted start")
        queue = sorted(path for path, (_, owner) in view.znodes.items() if owner)
        self._branch("/election", queue[:4], 0.29)
        self._branch("/config", list(SETTINGS), 0.78)
        self.pill("root", self.width / 2, ROOT_Y, " / ", "")
        for number, name in enumerate(CLIENTS):
            self._client(self.moment[name], number)

    def _server(self, server: NodeState, x: float) -> None:
        name = server.name
        zxid = server.grown.revision
        behind = zxid < self.moment["n1"].grown.revision
        role = "leader" if name == "n1" else "follower"
        menu = process_menu(server, f"{name}, {role}")
        self.put(x, SERVERS_Y, On(Server(name, node=name), name, click=menu))
        status = "behind" if behind else role
        is_down = server.liveness == "down"
        self.text(f"{name} role", x, SERVERS_Y + 34, "down" if is_down else status)
        style = "bold pending" if behind else "bold"
        self.text(f"{name} zxid", x, SERVERS_Y + 51, f"zxid {zxid}", style, self.size)
        self.phrases.append(f"{name} is at zxid {zxid}")
        if name == "n1":
            return
        left, right = sorted((x, self.width / 2))
        linked = self.moment.connected("n1", name)
        style = "line new" if linked else "line dashed failed"
        self.line(
            f"{name} link", (left + 22, SERVERS_Y), (right - 22, SERVERS_Y), style
        )
        text = "Cut" if linked else "Heal"
        command = do("cut", sender="n1", to=name) if linked else do("heal")
        button = Button(
            text,
            command,
            label=f"{text} the link to {name}",
            key=f"to {name}",
            width=54,
        )
        self.layer = 1
        self.put((left + right) / 2, SERVERS_Y, button)
        self.layer = 0

    def _branch(self, parent: str, children: list[str], share: float) -> None:
        x = share * self.width
        rect = Rect.centred(x, PARENTS_Y, 9 * self.size, 38)
        self.line(f"{parent} edge", (self.width / 2, ROOT_Y + 11), (x, rect.y))
        self.rect(parent, rect, "chip new heavy", 10)
        self.text(f"{parent} name", x, PARENTS_Y, parent, "bold mono", self.size)
        self.put(x, PARENTS_Y, Space(rect.width + 30, 60, key=parent))
        step = 0.135 * self.width
        first = x - step * (1 if parent == "/config" else 1.5)
        for number, path in enumerate(children):
            box = Rect.centred(first + number * step, ZNODES_Y, min(step - 3, 90), 46)
            self.anchors[path] = (box.cx, box.bottom)
            if path in self.view.znodes:
                self.line(f"{path} edge", (x, rect.bottom), (box.cx, box.y))
                self._znode(path, box)
            else:
                self.text(f"no {path}", box.cx, box.cy, short(path), "struck muted")

    def _znode(self, path: str, box: Rect) -> None:
        data, owner = self.view.znodes[path]
        style = "chip"
        if owner and (name := self.view.owners.get(owner)):
            number = CLIENTS.index(name)
            style = f"chip dashed c{number}"
            data = name.title()
            if self.moment[name].session_id == owner:
                head = (self._client_x(number), CLIENTS_Y - 28)
                self.line(f"{path} owner", self.anchors[path], head, f"line c{number}")
        self.rect(path, box, style)
        self.text(f"{path} name", box.cx, box.cy - 9, short(path), "bold", self.size)
        self.text(f"{path} data", box.cx, box.cy + 10, shorten(data, box.width))
        self.phrases.append(f"znode {short(path)} {data}")

    def _client_x(self, number: int) -> float:
        return (number + 0.5) * self.width / len(CLIENTS)

    def _client(self, client: NodeState, number: int) -> None:
        name = client.name
        x = self._client_x(number)
        drops = {path: ask(recipe, client=name) for path, recipe in RECIPES.items()}
        menu = process_menu(
            client,
            name.title(),
            Button("Join the election", drops["/election"]),
            Button("Read the settings", drops["/config"]),
            Button("Close the session", ask("close", client=name)),
            Button("Cut off", do("isolate", node=name)),
        )
        token = Sketch(56, 56)
        token.circle("disc", 28, 28, 28, f"box c{number}")
        token.put(28, 26, Person(node=name, tone=number, width=28, height=32))
        targets = tuple(drops.items()) if client.liveness == "up" else ()
        self.put(
            x, CLIENTS_Y, On(token, name.title(), key=name, click=menu, drops=targets)
        )
        self.text(f"{name} name", x, CLIENTS_Y + 39, name.title(), "bold", self.size)
        status, tone = self._status(client)
        self.pill(f"{name} status", x, CLIENTS_Y + 61, status, tone)
        self.phrases.append(f"{name.title()}: {status}")
        if client.up:
            self._knowledge(client, x)

    def _knowledge(self, client: NodeState, x: float) -> None:
        name = client.name
        if charges := len(client.charged_by):
            text = f"paid £{PRICE}" if charges == 1 else f"{charges} × £{PRICE}"
            tone = "ok" if charges == 1 else "failed"
            self.pill(f"{name} bill", x, CLIENTS_Y + 116, text, tone, charges > 1)
            self.phrases.append(f"{name.title()} has paid £{charges * PRICE}")
        if client.session_id:
            self.text(
                f"{name} zxid", x, CLIENTS_Y + 82, f"saw zxid {client.given}", "muted"
            )
        if client.settings:
            self.text(
                f"{name} read", x, CLIENTS_Y + 96, f"read {client.settings}", "bold"
            )
        for path in client.watching:
            if path in self.anchors and not (path == READY and client.settings):
                end_x, end_y = self.anchors[path]
                key = f"{name} watch {path}"
                self.line(
                    key, (x, CLIENTS_Y - 28), (end_x, end_y), "line dashed pending"
                )
                self._label_watch(key, (x + end_x) / 2)

    def _label_watch(self, key: str, x: float) -> None:
        """Label a watch, unless its line passes beside another's label."""
        if all(abs(x - other) > 56 for other in self.watch_labels):
            self.watch_labels.append(x)
            self.layer = 1
            self.pill(f"{key} label", x, 281, "watch", "pending")
            self.layer = 0

    def _status(self, client: NodeState) -> tuple[str, str]:
        if client.liveness != "up":
            return ("paused", "pending") if client.up else ("crashed", "failed")
        if client.leads:
            return "leads", "failed" if len(self.view.leaders) > 1 else "ok"
        if not self.moment.connected(client.name, "n1"):
            return "cut off", "failed"
        is_blocked = client.name in self.view.blocked and READY in client.watching
        if is_blocked or set(client.watching) - {READY}:
            return "waits", "pending"
        return "idle" if client.session_id else "no session", "muted"
