"""Draws the branches of a plan, and plots the optimizer's savings and errors."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from lessons.viz import figure
from lessons.viz.draw import Arrow, Box, Column, Content, Row

if TYPE_CHECKING:
    from lessons.viz.figure import Picture


def counted(rows: int) -> str:
    """Return a number of rows in words, such as "1 row"."""
    return "1 row" if rows == 1 else f"{rows:,} rows"


def branch(box: Box, key: str, subtrees: Mapping[str, Content]) -> Content:
    """Draw an operator above its inputs, which are given by the keys of their roots."""
    if not subtrees:
        return box
    inputs = Row(list(subtrees.values()), gap=8, align="start")
    arrows = [Arrow(child, key, tone="muted") for child in subtrees]
    return Column([box, inputs, arrows], gap=20)


def savings_picture(
    work: Mapping[int, list[int]], errors: Mapping[int, float]
) -> Picture:
    """Plot the work without and with the optimizer, and its error, by table count."""
    from matplotlib import pyplot

    chains = list(work)
    written, optimized = zip(*work.values(), strict=True)
    joins = list(errors)
    fig, (left, right) = pyplot.subplots(1, 2, figsize=(8, 3.2), layout="constrained")
    left.semilogy(chains, written, "s--", color="#d55e00", label="as written")
    left.semilogy(chains, optimized, "o-", color="#0072b2", label="optimized")
    left.set(xlabel="tables joined", ylabel="rows emitted", xticks=chains)
    left.legend()
    predicted = [2**tables for tables in joins]
    right.semilogy(joins, predicted, "s--", color="#777777", label="predicted")
    right.semilogy(joins, [*errors.values()], "o-", color="#0072b2", label="measured")
    right.set(xlabel="tables joined", ylabel="actual / estimated rows", xticks=joins)
    right.set_ylim(1, max(100, *errors.values()))
    right.legend()
    return figure(
        fig,
        "Two plots with logarithmic scales. For 2 to 5 tables, the rows emitted grow "
        "from 50 to over 9,000 as written, and from 4 to 10 when optimized. For 1 to "
        "4 tables, the estimation error grows from a factor of 2.6 to about 40, "
        "above the predicted 2 to 16.",
        "Left: the rows emitted by all operators. Right: the factor by which the "
        "optimizer underestimates the result when columns are correlated.",
    )
