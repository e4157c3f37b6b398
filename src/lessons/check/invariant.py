"""The decorator that declares an invariant."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

F = TypeVar("F", bound=Callable[..., object])


def invariant(statement: str, cite: str = "") -> Callable[[F], F]:
    """Declare an invariant, which is checked whenever the visible state changes.

    An invariant is a function of the cluster's ``State``. It returns None or True if it
    holds, and otherwise False or a string that describes the violation::

        @invariant("At most one leader is elected per term.", cite="Raft, section 5.2")
        def ElectionSafety(state): ...

    The simulator checks it when a watched field changes, a node starts or a fault is
    injected. An event that does none of these leaves the ``State`` as it was.

    An invariant that needs to remember earlier states is a class with a ``__call__``
    method, and every run gets its own instance. If the constructor takes one argument,
    it receives ``sim.world``, whose ``running(kind)`` returns the node objects of a
    class. A change to their unwatched state does not trigger a check, so a violation
    there can be missed: watch every field that an invariant depends on.

    An invariant that looks for a field or a class that no node has could never fail, so
    it is reported as not checked. If a chapter has a watched version of one of the
    run's classes that would help, ``Simulation.run`` raises ``ProtocolUsageError`` and
    names it. See also ``NotChecked``.

    Args:
        statement: A sentence that states the invariant. It is shown in the player, and
            is the explanation when the invariant returns False.
        cite: The source, such as a section of a paper.

    Returns:
        A decorator that annotates the function or class and returns it.

    Raises:
        ValueError: If ``statement`` is blank.
    """
    if not statement.strip():
        raise ValueError(
            f"statement is {statement!r}: an invariant needs a sentence that states it"
        )

    def mark(check: F) -> F:
        check.description, check.cite = statement, cite  # type: ignore[attr-defined]
        return check

    return mark
