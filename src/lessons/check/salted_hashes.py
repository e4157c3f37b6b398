"""Imitate separate processes, each of which salts the hashes of strings."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from random import Random


@contextmanager
def in_process(name: str, function: Callable[..., object]) -> Iterator[None]:
    """Give the module of ``function`` the ``hash`` of the process called ``name``."""

    def salted(value: object) -> int:
        if isinstance(value, tuple):
            return hash(tuple(map(salted, value)))
        if isinstance(value, int | float):
            return hash(value)
        return Random(f"{name} {value!r}").getrandbits(63)

    names = function.__globals__
    names.setdefault("hash", salted)  # The module may have its own function.
    try:
        yield
    finally:
        if names["hash"] is salted:
            del names["hash"]
