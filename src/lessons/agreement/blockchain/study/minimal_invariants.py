"""The guarantees of a minimal block tree. Each describes a violation, if any."""

from lessons.minimal.blockchain import SUBSIDY, BlockTree, total


def Minted(tree: BlockTree) -> str | None:
    """A chain's money never exceeds the genesis outputs plus the subsidies."""
    genesis, *mined = tree.chain(tree.tip)
    allowed = total(genesis.transactions[0]) + SUBSIDY * len(mined)
    # A negative output offsets nothing, because its owner need never spend it.
    supply = sum(max(0, output.amount) for output in tree.utxos[tree.tip].values())
    return (
        f"there are {supply} coins instead of {allowed}" if supply > allowed else None
    )


def SpentOnce(tree: BlockTree) -> str | None:
    """No output is spent twice within one chain."""
    spent: dict[str, int] = {}
    for height, block in enumerate(tree.chain(tree.tip)):
        for transaction in block.transactions:
            for name in transaction.inputs:
                if name in spent:
                    return f"blocks {spent[name]} and {height} spend the same output"
                spent[name] = height
    return None


def MostWork(tree: BlockTree) -> str | None:
    """No block has more cumulative work than the tip."""
    # All blocks have the same target, so height measures work.
    height = len(tree.chain(tree.tip)) - 1
    best = max(len(tree.chain(other)) - 1 for other in tree.blocks)
    if best > height:
        return f"the tip has height {height}, but another branch has reached {best}"
    return None


INVARIANTS = (Minted, SpentOnce, MostWork)
