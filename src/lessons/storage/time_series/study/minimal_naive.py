"""Wrong designs of the minimal module, each with a short case that exposes it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from io import StringIO

from lessons.check import Counterexample, PropertyCheck
from lessons.minimal.time_series import (
    Labels,
    XorCodec,
    binary,
    float_to_int,
    series_key,
)


class UncappedZeros(XorCodec):
    """Assumes that the number of leading zeros fits in five bits."""

    def encode(self, value: float) -> str:
        previous = self.previous
        self.previous = current = float_to_int(value)
        if previous is None:
            return binary(current, 64)
        if current == previous:
            return "0"
        xor = binary(current ^ previous, 64)
        leading = len(xor) - len(xor.lstrip("0"))
        trailing = len(xor) - len(xor.rstrip("0"))
        if leading >= self.leading and trailing >= self.trailing:
            header = "10"
        else:
            self.leading = leading
            self.trailing = trailing
            length = 64 - self.leading - self.trailing
            header = "11" + binary(self.leading, 5) + binary(length, 6)
        return header + xor[self.leading : 64 - self.trailing]


class ChecksOnlyLeading(XorCodec):
    """Reuses the previous position without checking where it ends."""

    def encode(self, value: float) -> str:
        previous = self.previous
        self.previous = current = float_to_int(value)
        if previous is None:
            return binary(current, 64)
        if current == previous:
            return "0"
        xor = binary(current ^ previous, 64)
        leading = len(xor) - len(xor.lstrip("0"))
        trailing = len(xor) - len(xor.rstrip("0"))
        if leading >= self.leading:
            header = "10"
        else:
            self.leading = min(leading, 31)  # Five bits can only count to 31.
            self.trailing = trailing
            length = 64 - self.leading - self.trailing
            header = "11" + binary(self.leading, 5) + binary(length, 6)
        return header + xor[self.leading : 64 - self.trailing]


def joined_key(labels: Labels) -> str:
    """Concatenate the labels without separators."""
    return "".join(name + value for name, value in sorted(labels.items()))


def LosslessEncoding(codec: type[XorCodec], values: Sequence[float]) -> str | None:
    """Every value is decoded to exactly the bits that were encoded."""
    encoder = codec()
    stream = StringIO("".join(encoder.encode(value) for value in values))
    decoder = codec()
    for value in values:
        decoded = decoder.decode(stream)
        if float_to_int(decoded) != float_to_int(value):
            return f"in the series {values}, {value} comes back as {decoded}"
    return None


def UniqueSeriesKeys(
    key_of: Callable[[Labels], str], series: Sequence[Labels]
) -> str | None:
    """Different labels have different keys."""
    seen: dict[str, Labels] = {}
    for labels in series:
        key = key_of(labels)
        if seen.setdefault(key, labels) != labels:
            return f"{seen[key]} and {labels} both have the key {key}"
    return None


SHOWN = (
    Counterexample(
        "concatenates the labels",
        joined_key,
        series_key,
        "UniqueSeriesKeys",
        PropertyCheck(UniqueSeriesKeys, lambda key: (key, [{"a": "bc"}, {"ab": "c"}])),
        "Two series get the same key, so their samples are mixed.",
        "VictoriaMetrics/VictoriaMetrics#10937",
    ),
    Counterexample(
        "does not limit the leading zeros",
        UncappedZeros,
        XorCodec,
        "LosslessEncoding",
        PropertyCheck(LosslessEncoding, lambda codec: (codec, [1.0, 1 + 2**-52])),
        "Two values differ in the last bit, and their 63 leading zeros are read as 31.",
        "chasegan/Kalix#298",
    ),
    Counterexample(
        "reuses a position that is too short",
        ChecksOnlyLeading,
        XorCodec,
        "LosslessEncoding",
        PropertyCheck(LosslessEncoding, lambda codec: (codec, [12.0, 24.0, 25.0])),
        "The bits beyond the end of the previous position are cut off.",
        "Pelkonen et al. 2015, 4.1.2",
    ),
)
