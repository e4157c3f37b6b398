"""A challenge refuses a condition that would always count as true."""

from dataclasses import replace

import pytest

from lessons.lab import Challenge, Step, do


def generator(view):
    yield from ()
    return False


def test_no_condition_may_be_a_generator():
    step = Step("Play.", do("play"))
    challenge = Challenge(
        "Win.", situation="", hint="", explanation="", goal=bool, solution=[step]
    )
    for change in (
        {"goal": generator},
        {"breakpoints": [(generator, "Now.")]},
        {"near_misses": [(generator, "Nearly.")]},
        {"solution": [replace(step, when=generator)]},
    ):
        with pytest.raises(TypeError, match="generator"):
            replace(challenge, **change)
