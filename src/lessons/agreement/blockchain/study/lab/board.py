"""Bob's block tree, in which the reader chooses where each block is mined."""

from __future__ import annotations

from lessons.agreement.blockchain.study.lab.view import (
    BRANCHES,
    CONTENTS,
    FUNDS,
    MAX_HEIGHT,
    ChainPicture,
    split,
)
from lessons.agreement.blockchain.study.minimal_invariants import INVARIANTS
from lessons.agreement.blockchain.study.minimal_scenarios import (
    GENESIS,
    mine_on,
)
from lessons.lab import (
    Board,
    Button,
    InvalidLabRequest,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
)
from lessons.minimal.blockchain import BlockTree, digest

ENOUGH = 2  # The confirmations after which Bob hands over the car.


class ChainBoard(Board):
    """A tree whose blocks are named by branch and height, starting from a0."""

    def __init__(
        self, seed: int | str = 1, *, design: type[BlockTree] = BlockTree
    ) -> None:
        self.tree = design(GENESIS)
        self.hashes = {"a0": self.tree.tip}
        self.contents = {"a0": "Alice: 100"}
        self.parents: dict[str, str] = {}
        self.delivered = False
        self.caption = "Alice has one output of 100. Click the block to mine on it."
        self.tone = "new"

    @property
    def chain(self) -> list[str]:
        """The names of the blocks from the genesis block to the tip."""
        hashes = set(map(digest, self.tree.chain(self.tree.tip)))
        return [name for name, each in self.hashes.items() if each in hashes]

    def balance(self, owner: str) -> int:
        """Add up an owner's unspent outputs at the tip."""
        outputs = self.tree.utxos[self.tree.tip].values()
        return sum(output.amount for output in outputs if output.owner == owner)

    @property
    def confirmations(self) -> int:
        """The depth of the payment to Bob in the chain, or 0."""
        contents = [self.contents[name] for name in reversed(self.chain)]
        return contents.index("pay Bob") + 1 if "pay Bob" in contents else 0

    @property
    def is_cheated(self) -> bool:
        """Whether Bob has neither the car nor the money."""
        return self.delivered and not self.balance("bob")

    def _child_of(self, parent: str) -> str:
        branch, height = split(parent)
        if parent in self.parents.values():
            used = {each for each, _ in map(split, self.hashes)}
            branch = min(set(BRANCHES) - used, default="")
        if not branch or height == MAX_HEIGHT:
            raise InvalidLabRequest(
                "the picture has no room there: undo, or start again"
            )
        return f"{branch}{height + 1}"

    def _spender(self, name: str) -> str:
        """Return the block with a payment, if any, in the chain that ends here."""
        while name and not CONTENTS.get(self.contents[name]):
            name = self.parents.get(name, "")
        return name

    def ask_mine(self, parent: str = "a0", content: str = "empty") -> None:
        """Mine a child of a block, and offer it to Bob's node."""
        if parent not in self.hashes:
            raise InvalidLabRequest(f"there is no block {parent!r}")
        name = self._child_of(parent)
        block = mine_on(self.hashes[parent], f"miner of {name}", *CONTENTS[content])
        before = self.chain
        mined = f"Attempt {block.nonce + 1} finds a proof of work."
        try:
            self.tree.add(block)
        except ValueError as error:
            reason = str(error)
            if CONTENTS[content] and (spender := self._spender(parent)):
                reason = f"{spender} has already spent the same output of {FUNDS}"
            self.caption = f"{mined} Bob rejects the block: {reason}."
            self.tone = "failed"
            return
        self.hashes[name] = digest(block)
        self.contents[name] = content
        self.parents[name] = parent
        work = self.tree.work[self.hashes[name]]
        rival = self.tree.work[self.hashes[before[-1]]]
        abandoned = [each for each in before if each not in self.chain]
        result = "extends his chain" if name in self.chain else "keeps his tip"
        if abandoned:
            result = f"switches, abandoning {', '.join(abandoned)}"
        self.caption = f"{mined} {name} has work {work} against {rival}. Bob {result}."
        self.tone = "pending" if abandoned else "new"
        if self.confirmations >= ENOUGH and not self.delivered:
            self.delivered = True
            self.caption += " He hands over the car."
        elif abandoned and self.is_cheated:
            self.tell(f"{self.caption} His payment is gone.", "failed")

    def invariants(self) -> list[InvariantStatus]:
        reasons = {check: check(self.tree) or "" for check in INVARIANTS}
        return [InvariantStatus.of(it, not why, why) for it, why in reasons.items()]

    def controls(self) -> list[Button | Slider]:
        return []

    def draw(self, stage: Stage) -> Picture:
        return self.picture(ChainPicture(self, stage))
