"""Classic mistakes in delta-state CRDTs, and a correct variation."""

from tests.projects.mistakes.mistake import Mistake

BUFFER = "self.buffer[self.sequence] = (source, delta)"
GOSSIP = "        needed = min("

MISTAKES = [
    Mistake(
        "keeps one total for each replica and joins by maximum",
        1,
        "LocalEffect",
        {"c.up + c.down": "c.up - c.down"},
    ),
    Mistake(
        "sends each change only once",
        1,
        "Convergence",
        {
            GOSSIP: (
                "        self.acknowledged = dict.fromkeys(self.neighbours, "
                "self.sequence)\n" + GOSSIP
            )
        },
        seed=1,
    ),
    Mistake(
        "does not tag the addition of an element that is present",
        2,
        "AddWins",
        {"dot = Dot(": "if self._dots_of(element): return\n        dot = Dot("},
        seed=1,
    ),
    Mistake(
        "gossips the whole state",
        3,
        "SmallUpdates",
        {"start not in self.buffer:": "True:"},
        seed=1,
    ),
    Mistake(
        "does not pass on the deltas that it receives",
        3,
        "Convergence",
        {"source != neighbour": "source == self.name"},
    ),
    Mistake("does not sync", 4, "NoLostEdits", {"self.disk.sync()": "pass"}, seed=1),
    Mistake(
        "forgets in a crash that its neighbours lack changes",
        4,
        "Convergence",
        {"= saved[1]": "= 0"},
    ),
    Mistake(
        "never compacts the causal context",
        5,
        "NoTombstones",
        {
            "Context(latest, frozenset(cloud))": (
                "Context(latest, self.cloud | other.cloud)"
            ),
            "sorted(self.cloud | other.cloud,": "sorted(self.cloud ^ other.cloud,",
        },
    ),
    Mistake(
        "puts its whole causal context in a delta",
        5,
        "LocalEffect",
        {"Context(cloud=self._dots_of(element))": "self.state.context"},
        seed=1,
    ),
    Mistake(
        "numbers characters with a local counter",
        6,
        "LocalEffect",
        {
            "for each in self.state.characters)": (
                "for each in self.state.characters if each.id.replica == self.name)"
            )
        },
    ),
    Mistake(
        "breaks ties differently on each device",
        6,
        "Convergence",
        {"c.id.replica)": "c.id.replica == self.name, c.value)"},
        seed=1,
    ),
    Mistake(
        "drops the characters that follow a deleted one",
        6,
        "LocalEffect",
        {"            stack.extend(": "                stack.extend("},
    ),
]

VARIATIONS = {
    "slower gossip that also returns deltas to their source": {
        "GOSSIP_INTERVAL = 0.1": "GOSSIP_INTERVAL = 0.2",
        " if source != neighbour": "",
    }
}

#: Changes to the second solution.
PLANTED = [
    Mistake(
        "lets the last message overwrite a total",
        1,
        "JoinInAnyOrder",
        {"sorted(a.totals + b.totals)": "a.totals + b.totals"},
    ),
    Mistake(
        "joins totals by their maximum",
        1,
        "JoinInAnyOrder",
        {"version + 1, total": "version, total"},
    ),
    Mistake(
        "keeps one total for all devices",
        1,
        "JoinInAnyOrder",
        {"{total[0]: total": "{0: total"},
    ),
    Mistake(
        "skips adding an element that is present",
        2,
        "EveryAdditionIsNew",
        {
            "def add(self, element):": (
                "def add(self, element):\n        if element in self.elements(): return"
            )
        },
    ),
    Mistake(
        "removes only one dot of an element",
        2,
        "RemoveAllSeenDots",
        {"coalesce(self.dots(element))": "coalesce(self.dots(element))[:1]"},
    ),
    Mistake(
        "accepts a removed pair from an old message",
        2,
        "RemoveAllSeenDots",
        {"- removed(b, a),": ","},
    ),
    Mistake(
        "does not pass on received deltas",
        3,
        "RepeatAndRelay",
        {"self.absorb(gossip.state)": ("self.state = join(self.state, gossip.state)")},
    ),
    Mistake(
        "sends each delta only once",
        3,
        "RepeatAndRelay",
        {
            "reduce(join, deltas)))": (
                "reduce(join, deltas))); self.acked[neighbour] = self.number"
            )
        },
    ),
    Mistake(
        "takes one acknowledgement for all neighbours",
        3,
        "RepeatAndRelay",
        {
            "self.acked[sender] = max(self.acked[sender], ack.number)": (
                "self.acked = dict.fromkeys(self.acked, ack.number)"
            )
        },
    ),
    Mistake(
        "takes an acknowledgement to cover all deltas",
        3,
        "AcknowledgementsAreExact",
        {"max(self.acked[sender], ack.number)": "self.number"},
    ),
    Mistake(
        "buffers deltas that change nothing",
        3,
        "SmallUpdates",
        {"if joined != self.state:": "if True:"},
    ),
    Mistake(
        "always sends the whole state",
        3,
        "SmallUpdates",
        {"reduce(join, deltas)": "self.state"},
    ),
    Mistake(
        "does not sync an edit", 4, "DurableEdits", {"self.disk.sync()  # edit": "pass"}
    ),
    Mistake(
        "assumes after a restart that all deltas were sent",
        4,
        "DurableEdits",
        {"(self.neighbours, 0)": "(self.neighbours, self.number)"},
    ),
    Mistake(
        "does not sync a received delta",
        4,
        "DurableDeltas",
        {"self.disk.sync()  # gossip": "pass"},
    ),
    Mistake(
        "numbers its deltas from the start after a crash",
        4,
        "NeverReuseNumbers",
        {
            "self.deltas = {}": "self.deltas = {}; self.number = 1",
            "self.reply(Ack": "self.send(sender, Ack",
        },
    ),
    Mistake(
        "derives the next dot from the live elements",
        2,
        "RemoveAllSeenDots",
        {
            "last for d, _, last in self.state.context": (
                "n for d, n, _ in self.state.pairs"
            )
        },
    ),
    Mistake(
        "claims all earlier dots in a delta",
        5,
        "ExactContexts",
        {"(self.name, counter, counter)": "(self.name, 1, counter)"},
    ),
    Mistake(
        "closes the gaps in a context",
        5,
        "ExactContexts",
        {"and first <= merged[-1][2] + 1:": ":"},
    ),
    Mistake(
        "never compacts the context",
        5,
        "NoTombstones",
        {"merged[-1][2] + 1": "merged[-1][2]"},
    ),
    Mistake(
        "uses a local counter instead of a Lamport clock",
        6,
        "InsertWhereTyped",
        {
            "_, _ in self.state.characters]": (
                "_, _ in self.state.characters if device == self.name]"
            )
        },
    ),
    Mistake(
        "visits the oldest sibling first",
        6,
        "InsertWhereTyped",
        {
            "sorted(self.state.characters)": (
                "sorted(self.state.characters, reverse=True)"
            )
        },
    ),
    Mistake(
        "hides the children of a deleted character",
        6,
        "KeepDeletedPositions",
        {
            "stack += children[id]": (
                "if id not in self.state.deleted: stack += children[id]"
            )
        },
    ),
]

#: Changes to the reference that only unusual sequences or data expose.
SUBTLE = [
    Mistake(
        "does not relay a change of only the context",
        5,
        "NoTombstones",
        {
            "joined = self.state.join(delta)": (
                "joined = self.state.join(delta); old = self.state\n"
                "        if (joined.counts, joined.entries) == "
                "(old.counts, old.entries): self.state = joined"
            )
        },
    ),
    Mistake(
        "syncs only visible changes",
        4,
        "NoLostEdits",
        {
            "self.state = joined": (
                "old = self.value(), self.elements(); self.state = joined"
            ),
            "self.disk.sync()": (
                "if old != (self.value(), self.elements()): self.disk.sync()"
            ),
        },
    ),
    Mistake(
        "relays only visible changes",
        3,
        "NoLostEdits",
        {
            "self.state = joined": (
                "old = self.value(), self.elements(); self.state = joined\n"
                "            is_same = old == (self.value(), self.elements())\n"
                "            if is_same and source != self.name: delta = State()"
            )
        },
    ),
]
