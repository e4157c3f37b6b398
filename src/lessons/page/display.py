"""Convert values to MIME bundles, as IPython does."""

from __future__ import annotations

from base64 import b64encode
from pprint import pformat
from types import FunctionType
from typing import Any

from lessons.notebook.display import METHODS, forms_of

WIDTH = 79  # Collections wider than this many columns are wrapped.


def bundle(value: object) -> dict[str, str]:
    """Return a value's representations by media type, always with "text/plain".

    This calls IPython's display methods, such as ``_repr_html_``, unless the value is a
    class. Their exceptions propagate. Bytes are encoded as Base64. An object in the
    table of ``lessons.notebook`` gets its picture.
    """
    forms = forms_of(value)
    if not isinstance(value, type):
        for kind, method in METHODS.items():
            if (
                callable(maker := getattr(value, method, None))
                and (made := first(maker())) is not None
            ):
                forms[kind] = text_of(made)
        if callable(maker := getattr(value, "_repr_mimebundle_", None)):
            forms |= {
                kind: text_of(made)
                for kind, made in (first(maker()) or {}).items()
                if is_shown(kind)
            }
    return {"text/plain": plain(value), **forms} if "text/plain" not in forms else forms


def first(made: Any) -> Any:
    """Return the data of a result that may be a ``(data, metadata)`` pair."""
    return made[0] if isinstance(made, tuple) else made


def is_shown(kind: str) -> bool:
    """Whether a page can show a media type. It cannot show widgets."""
    return kind.startswith(("text/", "image/"))


def text_of(made: object) -> str:
    """Convert a representation to a string, encoding bytes as Base64."""
    return b64encode(made).decode() if isinstance(made, bytes) else str(made)


def plain(value: object) -> str:
    """Format a value as plain text, pretty-printing long collections."""
    if isinstance(value, type):
        module = (
            ""
            if value.__module__ in ("builtins", "exceptions")
            else f"{value.__module__}."
        )
        return f"{module}{value.__qualname__}"
    if isinstance(value, FunctionType):
        return f"<function {value.__module__}.{value.__qualname__}>"
    text = repr(value)
    if len(text) > WIDTH and isinstance(value, list | tuple | set | frozenset | dict):
        return pformat(value, width=WIDTH + 1, sort_dicts=False)
    return text
