"""Limits on how many timers and faults may occur in one schedule."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from lessons.node import UnknownNode, plain_number

Limit = int | None | Mapping[str, int]


class Bounds:
    """Assigns each bounded event to a counter, called its *charge*, with a limit.

    See ``Explorer`` for the meaning of the limits. A crash or restart limit that is a
    single number applies only to ``servers``.

    Raises:
        ValueError: If a limit is negative or not an integer.
        UnknownNode: If ``crashes`` or ``restarts`` names a node that does not exist.
    """

    def __init__(
        self,
        nodes: Collection[str],
        servers: Collection[str],
        *,
        timers: Limit,
        crashes: Limit,
        restarts: Limit,
        losses: int,
        copies: int,
    ) -> None:
        given = {
            "timers": timers,
            "crashes": crashes,
            "restarts": restarts,
            "losses": losses,
            "copies": copies,
        }
        for name, limit in given.items():
            _check(name, limit)
        for name in ("crashes", "restarts"):
            limit = given[name]
            unknown = set(limit) - set(nodes) if isinstance(limit, Mapping) else ()
            for node in unknown:
                raise UnknownNode(node, list(nodes))
        self._given = given
        self._servers = servers
        self.limits: list[int] = []  # Indexed by charge.
        self._charges: dict[tuple[str, ...], int] = {}

    def timer(self, node: str, name: str) -> tuple[bool, int | None]:
        """Return whether a timer may ever fire, and its charge."""
        limit = self._given["timers"]
        if isinstance(limit, Mapping):
            limit = limit.get(f"{node}.{name}", limit.get(name, 0))
        return self._charge(limit, "timers", node, name)

    def fault(self, what: str, node: str) -> tuple[bool, int | None]:
        """Return whether a node may have "crashes" or "restarts", and the charge."""
        limit = self._given[what]
        if isinstance(limit, Mapping):
            return self._charge(limit.get(node, 0), what, node)
        return self._charge(limit if node in self._servers else 0, what)

    def message(self, what: str) -> tuple[bool, int | None]:
        """Return whether "losses" or "copies" are allowed, and the charge."""
        return self._charge(self._given[what], what)

    def _charge(self, limit: Limit, *key: str) -> tuple[bool, int | None]:
        assert not isinstance(limit, Mapping)
        if not limit:
            return limit is None, None
        if key not in self._charges:
            self._charges[key] = len(self.limits)
            self.limits.append(limit)
        return True, self._charges[key]


def _check(name: str, limit: Limit) -> None:
    """Raise ValueError unless ``limit`` is a valid bound."""
    for number in limit.values() if isinstance(limit, Mapping) else (limit,):
        if number is not None and (
            not isinstance(plain_number(number), int) or number < 0
        ):
            raise ValueError(
                f"{name} is {limit!r}: it must be a non-negative integer, or a "
                "mapping of names to such integers"
            )
