"""Draws the branches of a plan, and plots the optimizer's savings and errors."""

from __future__ import annotations

from collections.abc import Mapping

from lessons.viz.draw import Arrow, Box, Column, Content, Figure, Plot, Row, Series


def branch(box: Box, key: str, subtrees: Mapping[str, Content]) -> Content:
    """Draw an operator above its inputs, which are given by the keys of their roots."""
    if not subtrees:
        return box
    inputs = Row(list(subtrees.values()), gap=8, align="start")
    arrows = [Arrow(child, key, tone="muted") for child in subtrees]
    return Column([box, inputs, arrows], gap=20)


def savings_picture(
    work: Mapping[int, list[int]], errors: Mapping[int, float]
) -> Figure:
    """Plot the work without and with the optimizer, and its error, by table count."""
    lines: dict[str, dict[str, Mapping[int, float]]] = {
        "rows emitted": {
            "optimized": {tables: rows[1] for tables, rows in work.items()},
            "as written": {tables: rows[0] for tables, rows in work.items()},
        },
        "actual / estimated rows": {
            "measured": errors,
            "predicted": {tables: 2**tables for tables in errors},
        },
    }
    plots = []
    phrases = []
    for label, pair in lines.items():
        series = []
        for tone, (name, values) in enumerate(pair.items()):
            series.append(Series(name, sorted(values.items()), tone=tone))
            numbers = (f"{round(y, 1):,} for {x}" for x, y in values.items())
            phrases.append(f"{label}, {name}: {', '.join(numbers)} tables")
        plots.append(
            Plot(series, x_label="tables joined", y_label=label, log_y=True, width=310)
        )
    return Figure(
        Row(plots, gap=24, overflow="wrap"),
        alt=f"Two plots: {'; '.join(phrases)}.",
        caption="The rows emitted by all operators, and the factor by which the "
        "optimizer underestimates the result when columns are correlated. Both "
        "vertical axes are logarithmic.",
    )
