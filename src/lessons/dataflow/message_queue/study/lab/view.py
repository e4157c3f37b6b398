"""The lab's picture of three aligned logs, and its narration."""

from __future__ import annotations

from collections import deque
from string import ascii_uppercase

from lessons.dataflow.message_queue.study.minimal_view import label
from lessons.lab import (
    Axis,
    Button,
    Command,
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
    handle,
    process_menu,
    say,
)
from lessons.lab.world_state import Message
from lessons.minimal.message_queue import CONTROLLER, Ack, Produce, Record
from lessons.trace import Changed, Faulted, Invoked, Noted, Sent, TraceEvent
from lessons.viz.draw import NodeState, Person, Server, Sketch
from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.sketch import shorten

BROKERS = ("b1", "b2", "b3")
# Vertical positions and distances in the picture, in pixels.
TOP_Y, OFFSETS_Y, FIRST_ROW_Y, ROW_STEP, CONSUMER_Y = 28, 76, 124, 84, 378


def send(value: str) -> Command:
    """Return the command that makes Alice write a record."""
    return ask("send", value, client="alice")


def cut_off(broker: str) -> Command:
    """Return the command that separates a broker from everybody but Alice."""
    others = [name for name in (*BROKERS, CONTROLLER, "carol") if name != broker]
    return do("bridge", node="alice", left=[broker], right=others)


class LogView(SimulationView):
    """Follows the records from the producer to the consumer.

    Attributes:
        begun: The number of writes that Alice has begun.
        sent: The records that Alice has sent at least once.
        processed: The values that Carol has processed most recently.
        truncated: Whether a broker has deleted a record.
    """

    def __init__(self, run: SimulationRun) -> None:
        super().__init__(run)
        self.begun = 0
        self.sent: set[Record] = set()
        self.processed: deque[str] = deque(maxlen=60)
        self.truncated = False

    def lost(self) -> list[str]:
        """Return the values that Carol has processed, but that no broker still has."""
        kept = {it.value for name in BROKERS for it in self.moment[name].log}
        return sorted(set(self.processed) - kept)

    def repeated(self) -> list[str]:
        """Return the values that are in a log twice, and that Carol has repeated."""
        if not self.moment.violation:  # Alice may mean to send the same value again.
            return []
        logs = [[it.value for it in self.moment[name].log] for name in BROKERS]
        values = {it for log in logs for it in log if log.count(it) > 1}
        return sorted(value for value in values if self.processed.count(value) > 1)

    def observe(self, event: TraceEvent) -> Narration | None:
        match event:
            case Faulted() if not event.is_request:
                return self._fault(event)
            case Noted(facts={"offset": offset}):
                text = f"Carol commits offset {offset}, and will fetch from there."
                return Narration(f"{text} The logs do not change.")
            case Invoked(name="process", args=(value,)):
                again = " again" if value in self.processed else ""
                self.processed.append(value)
                if value in self.repeated():
                    text = (
                        f"Carol processes {value} again, but Alice wrote it only once."
                    )
                    return Narration(text, "failed", Importance.MAJOR)
                text = f"Carol processes {value}{again}. She commits once per batch."
                importance = Importance.NORMAL if again else Importance.MINOR
                return Narration(text, "ok", importance)
            case Invoked(name="send", args=(value,)):
                self.begun += 1
                if self.moment[CONTROLLER].liveness != "up":
                    text = f"Alice tries to send {value}, but cannot ask the "
                    return Narration(f"{text}controller who leads.", "pending")
            case Sent(message=Produce(record=record)):
                text = f"Alice sends {record.value} to {event.to}"
                if record in self.sent:
                    text += ", because her last attempt was not acknowledged."
                    return Narration(text, "pending", Importance.MINOR)
                self.sent.add(record)
                return Narration(f"{text}, with sequence number {record.sequence}.")
            case Changed() if event.before and event.node == CONTROLLER:
                return self._decision(event)
            case Changed() if event.before and event.node in BROKERS:
                return self._replica(event)
        return None

    def _fault(self, event: Faulted) -> Narration:
        state = self.moment[CONTROLLER]
        match event.name, event.args:
            case "bridge", {"left": [broker]} if broker in BROKERS:
                text = f"{broker} keeps running, but only Alice can reach it."
            case "crash" | "pause", {"node": node} if (
                node == state.leader and state.liveness != "up"
            ):
                text = f"The leader, {node}, falls silent. No election is possible "
                text += "until the controller runs again."
            case "crash" | "pause", {"node": node} if node == CONTROLLER:
                text = "The controller stops. Until it runs again, no election is "
                text += "possible, and the ISR cannot change."
            case "crash" | "pause", {"node": node} if node == state.leader:
                text = f"The leader, {node}, falls silent. The controller will look "
                text += f"for a live member of the ISR ({', '.join(state.isr)})."
            case "crash" | "pause", {"node": node} if node in state.isr:
                text = f"{node} stops fetching, so nothing can be committed until it "
                text += "has left the ISR."
            case _:
                return self.tell(event, "pending", Importance.NORMAL)
        return Narration(text, "failed")

    def _decision(self, event: Changed) -> Narration | None:
        state = self.moment[CONTROLLER]
        before = set(event.before.get("isr", state.isr))
        if "leader" in event.before:
            reason = (
                "because it was" if state.leader in before else "although it was not"
            )
            text = f"{event.before['leader']} is silent. The controller elects "
            text += f"{state.leader} for epoch {state.epoch}, {reason} in sync."
            return Narration(text, "pending", Importance.MAJOR)
        if removed := sorted(before - set(state.isr)):
            text = f"The ISR loses {' and '.join(removed)}, for not keeping up, so "
            return Narration(f"{text}{state.leader} can stop waiting.", "pending")
        if added := sorted(set(state.isr) - before):
            text = f"The ISR regains {' and '.join(added)}, whose fetches now "
            return Narration(f"{text}confirm all that may be committed.", "ok")
        return None

    def _replica(self, event: Changed) -> Narration | None:
        broker = self.moment[event.node]
        before = event.before.get("log", broker.log)
        end = len(broker.log)
        if lost := before[end:]:
            self.truncated = True
            text = f"{broker.name} truncates its log at offset {end}, and deletes "
            values = ", ".join(each.value for each in lost)
            epochs = " and ".join(dict.fromkeys(f"epoch {it.epoch}" for it in lost))
            text += f"{values} of {epochs}, to follow its leader."
            return Narration(text, "failed", Importance.MAJOR)
        if broker.leading and "high_watermark" in event.after:
            text = f"{broker.name} raises the high watermark to {broker.high_watermark}"
            return Narration(f"{text}: the shortest in-sync log ends there.", "ok")
        if broker.leading and end > len(before):
            text = f"{broker.name} appends {broker.log[-1].value} at offset {end - 1}"
            record = broker.log[-1]
            if later := [it.value for it in before if it.sequence > record.sequence]:
                text += f". {later[0]} overtook it, because Alice did not wait for "
                text += f"{record.value} to be acknowledged."
                return Narration(text, "pending", Importance.MAJOR)
            return Narration(f"{text}, where its followers can fetch it.")
        return None

    def message_style(self, sent: Sent) -> MessageStyle | None:
        if self.moment[sent.to].liveness == "paused":
            return None  # It would wait on top of the node, and cover its menu.
        text = shorten(label(sent.message), 130)
        tone = "ok" if isinstance(sent.message, Ack) else "new"
        return MessageStyle(text, tone) if text else None

    def message_click(self, message: Message) -> tuple[str, Command]:
        command = do(
            "drop", sender=message.sender, to=message.to, number=message.number
        )
        return f"Drop “{label(message.content)}” to {message.to}", command

    def pace(self) -> float:
        flights = self.run.flights.values()
        return 0.012 if any(each.arrives > self.run.now for each in flights) else 0.25

    def send_button(self) -> Button:
        """Return the button that writes the next letter."""
        count = self.begun
        if count >= len(ascii_uppercase):
            command = say("Alice has run out of letters. Press Start again.")
        else:
            command = send(ascii_uppercase[count])
        return Button("Send", command, kind="primary")

    def controls(self) -> list[Button | Slider]:
        return [
            self.send_button(),
            Button("Heal", do("heal")),
            self.speed_slider(),
        ]

    def draw(self, stage: Stage) -> Sketch:
        return LogPicture(self, stage)


class LogPicture(Sketch):
    """The last records of each log, with equal offsets in the same column."""

    def __init__(self, view: LogView, stage: Stage) -> None:
        super().__init__(stage.width, stage.height)
        self.view = view
        self.moment = view.moment
        self.narrow = stage.narrow
        self.left = 76 if stage.narrow else 170
        self.columns = 6 if stage.narrow else 9
        longest = max(len(self.moment[name].log) for name in BROKERS)
        self.first = max(0, longest - self.columns + 1)
        self.offsets = range(self.first, self.first + self.columns)
        # A record begins at the position of its offset.
        self.x = Axis(
            self, "x", (self.left, self.width - 24), (self.first, self.offsets.stop)
        )
        self.text("offsets", self.left - 8, OFFSETS_Y, "offset", "muted end")
        for offset in self.offsets:
            x = self.x(offset) + self.x.scale / 2
            self.text(f"offset {offset}", x, OFFSETS_Y, str(offset), "muted")
        for row, name in enumerate(BROKERS):
            self._broker(self.moment[name], FIRST_ROW_Y + row * ROW_STEP)
        self._producer()
        self._controller()
        self._consumer()

    def _broker(self, broker: NodeState, y: float) -> None:
        name = broker.name
        in_sync = name in self.moment[CONTROLLER].isr
        role = "leader" if broker.leading else "follower"
        if broker.liveness != "up":
            role = broker.liveness
        status = "in sync (ISR)" if in_sync else "not in sync"
        if not self.moment.connected(name, CONTROLLER):
            status += ", cut off"
        row = Rect(3, y - 38, self.width - 6, ROW_STEP - 6)
        self.rect(f"{name} row", row, "frame ok" if in_sync else "frame dashed", 10)
        self.text(
            f"{name} isr",
            row.right - 8,
            y - 27,
            status,
            "end ok" if in_sync else "end failed",
        )
        tone = "new" if role == "leader" else ""
        menu = process_menu(broker, f"{name}, {role}", Button("Cut off", cut_off(name)))
        icon = Server(name, node=name, tone=tone or None)
        self.put(self.left / 2, y - 8, On(icon, name, click=menu))
        caption = role if self.narrow else f"{role}, epoch {broker.epoch}"
        self.text(f"{name} role", self.left / 2, y + 26, caption, f"bold {tone}")
        for offset in self.offsets:
            self._record(
                broker, offset, Rect(self.x(offset) + 3, y - 15, self.x.scale - 6, 46)
            )
        if broker.up:
            x = self.x(broker.high_watermark)
            self.line(f"{name} mark", (x, y - 19), (x, y + 35), "line thick ok")
            text = f"high watermark {broker.high_watermark}"
            self.text(f"{name} high", self.left, y - 27, text, "start ok")
        values = ", ".join(record.value for record in broker.log)
        self.phrases.append(f"{name}, {role}, {status}, holds {values}")

    def _record(self, broker: NodeState, offset: int, box: Rect) -> None:
        key = f"{broker.name} {offset}"
        is_suspect = self.moment.violation and broker.leading and broker.up
        if offset >= len(broker.log):
            is_lost = is_suspect and offset in dict(self.moment["alice"].acknowledged)
            self.rect(key, box, "chip failed" if is_lost else "band")
            if is_lost:
                self.text(f"{key} lost", box.cx, box.cy, "lost", "bold failed")
            return
        record = broker.log[offset]
        tone = "ok" if offset < broker.high_watermark else "pending dashed"
        if is_suspect and record in broker.log[:offset]:
            tone = "failed"
        self.rect(key, box, f"chip {tone}")
        value = shorten(record.value, box.width, 16)
        epoch = f"e{record.epoch}" if self.narrow else f"epoch {record.epoch}"
        self.text(f"{key} value", box.cx, box.cy - 8, value, "bold", 16)
        self.text(f"{key} epoch", box.cx, box.cy + 12, epoch, "muted")

    def _producer(self) -> None:
        alice = self.moment["alice"]
        x = 24 if self.narrow else self.left + 60
        menu = process_menu(alice, "Alice", self.view.send_button())
        self.put(
            x, TOP_Y, On(Person(node="alice", tone=0), "Alice", key="alice", click=menu)
        )
        self.text("alice", x + 26, TOP_Y - 9, "Alice, producer", "bold start")
        if operation := self.moment.last_operation("alice"):
            state = "acknowledged" if operation.outcome == "ok" else "not confirmed"
            text = f"{shorten(operation.args[0], 30)} {state}"
            style = "start"
            if lost := self.view.lost():
                text, style = (
                    f"{shorten(lost[0], 30)} is lost for good",
                    "start bold failed",
                )
            self.text("alice state", x + 26, TOP_Y + 9, text, style)
            self.phrases.append(f"Alice: {text}")

    def _controller(self) -> None:
        state = self.moment[CONTROLLER]
        x = self.width - 28
        menu = process_menu(state, "Controller")
        self.put(x, TOP_Y, On(Server(node=CONTROLLER), CONTROLLER, click=menu))
        self.text("controller", x - 26, TOP_Y - 9, "Controller", "bold end")
        text = f"{state.leader} leads epoch {state.epoch}"
        self.text("decision", x - 26, TOP_Y + 9, text, "end")

    def _consumer(self) -> None:
        carol = self.moment["carol"]
        y = CONSUMER_Y
        icon = Person("Carol", node="carol", tone=1)
        self.put(
            self.left / 2 - 10,
            y + 8,
            On(icon, "Carol", key="carol", click=process_menu(carol, "Carol")),
        )
        right = self.x(self.offsets.stop)
        self.line("rail", (self.left, y), (right, y), "rule thick faint")
        x = self.x(carol.committed)
        self.line("pointer", (x, y - 46), (x, y - 16), "line dashed new")
        self.text(
            "committed",
            x,
            y + 28,
            "committed offset",
            "new end" if x > self.width / 2 else "new start",
        )
        limit = max(self.moment[name].high_watermark for name in BROKERS)
        seek = ask("seek", limit, client="carol")
        self.layer = 1
        shape = handle(str(carol.committed))
        self.x.put(carol.committed, y, shape, "Carol's offset", seek)
        latest = " ".join(list(self.view.processed)[-2 * self.columns :])
        self.text(
            "processed",
            self.left,
            y + 50,
            f"Processed: {shorten(latest, 220)}",
            "start bold failed" if self.view.repeated() else "start",
        )
        self.phrases.append(f"Carol has committed offset {carol.committed}: {latest}")
