"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "Suppose that clients never try the second replica. Which design lets Alice's "
    "flood hurt fewer tenants?",
    ["Cells", "Shuffle sharding", "Both hurt about as many"],
    answer="A",
    why="A quarter of the tenants share Alice's cell, but 13 of the 28 pairs include "
    "at least one of her servers. The table after the lab measures this.",
)

PROBLEM = Quiz(
    "A service has 6,000 tenants and 60 stateless servers, which run at 60% of their "
    "capacity. A bad release may affect at most 20% of the tenants, and a poison "
    "request may take all servers away from at most about ten.\n\n"
    "(a) Choose cells and shuffle shards.\n\n"
    "(b) What is the load on the survivors after such a request?\n\n"
    "(c) One tenant grows to need five servers' capacity. What do you do?",
    answer="(a) Use five cells of 12 servers and 1,200 tenants, and release to one at "
    "a time. Shards of two give 66 combinations, with about 18 tenants each. Shards of "
    "three give 220, with 5 or 6 each, so choose three.\n\n"
    "(b) Nine servers do the work of twelve: 60% × 12 / 9 = 80%.",
    why="(c) That tenant does not fit in its shard. A shard that had five servers' "
    "worth of spare capacity would need 5 / 0.4 = 12.5 servers, which is more than the "
    "whole cell. Give it a cell of its own.",
)
