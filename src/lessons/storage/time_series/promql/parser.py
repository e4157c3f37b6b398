"""A PromQL parser that uses precedence climbing and checks types."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TypeVar

from lessons.node import require
from lessons.storage.time_series.errors import BadQuery
from lessons.storage.time_series.model.arithmetic import total
from lessons.storage.time_series.model.labels import IDENTIFIER, MAX_LABELS, NAME
from lessons.storage.time_series.model.samples import millis
from lessons.storage.time_series.model.selectors import OPERATORS, Matcher
from lessons.storage.time_series.promql.ast import (
    RANGE,
    SCALAR,
    STRING,
    VECTOR,
    Binary,
    Call,
    Expression,
    Grouping,
    Literal,
    Operator,
    Selector,
)
from lessons.storage.time_series.promql.functions import FUNCTIONS
from lessons.storage.time_series.promql.operators import (
    AGGREGATIONS,
    COMPARISONS,
    SET_OPERATORS,
)

T = TypeVar("T")
MAX_QUERY = 10_000
MAX_OPERANDS = 128
LEVELS = (
    ("or",),
    ("and", "unless"),
    tuple(COMPARISONS),
    ("+", "-"),
    ("*", "/", "%", "atan2"),
    ("^",),
)
PRECEDENCE = {
    symbol: level for level, symbols in enumerate(LEVELS) for symbol in symbols
}
RESERVED = ("atan2", "bool", "group_left", "group_right", "ignoring", "on")
UNITS = {
    "ms": 0.001,
    "s": 1,
    "m": 60,
    "h": 3600,
    "d": 86400,
    "w": 7 * 86400,
    "y": 365 * 86400,
}
DURATION = r"(\d+)(ms|[smhdwy])"
DECIMAL = r"(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?"
NUMBER = rf"(?:{DURATION})+|0[xX][0-9a-fA-F]{{1,16}}|{DECIMAL}"
QUOTED = r""""(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`"""
TOKEN = re.compile(rf"#.*|{NUMBER}|{QUOTED}|{IDENTIFIER.pattern}|[=!<>]=|[=!]~|\S")
ESCAPES = dict(zip("abfnrtv\\", "\a\b\f\n\r\t\v\\", strict=True))
ESCAPE = re.compile(
    rb"\\([0-3][0-7]{2}|x[0-9a-fA-F]{2}|(?:u|U000[0-9a-fA-F])[0-9a-fA-F]{4}|.)"
)


class QueryParser:
    """Parses a query into ``tree`` and ``selectors``, or raises BadQuery."""

    def __init__(self, query: str) -> None:
        require(
            isinstance(query, str) and len(query) <= MAX_QUERY,
            "query",
            query,
            f"a string of up to {MAX_QUERY:,} characters",
            BadQuery,
        )
        tokens = [
            (token[0], token.start())
            for token in TOKEN.finditer(query)
            if not token[0].startswith("#")
        ]
        self.query = query
        self.tokens = [("", len(query)), *reversed(tokens)]
        self.operands = 0
        self.selectors: list[Selector] = []
        self.tree = self._expression()
        self._expect(not self._next, "an operator or the end")

    # Tokens

    @property
    def _next(self) -> str:
        return self.tokens[-1][0]

    def _expect(self, holds: object, what: str) -> None:
        if not holds:
            raise BadQuery(
                f"query is {self.query!r:.80}: expected {what} "
                f"at character {self.tokens[-1][1] + 1}"
            )

    def _take(self, *words: str) -> str:
        return self.tokens.pop()[0].lower() if self._next.lower() in words else ""

    def _token(self, pattern: str, what: str) -> str:
        self._expect(re.fullmatch(pattern, self._next), what)
        return self.tokens.pop()[0]

    def _list(self, opening: str, item: Callable[[], T], closing: str) -> tuple[T, ...]:
        self._expect(self._take(opening), opening)
        items = []
        while not self._take(closing):
            items.append(item())
            self._expect(
                self._take(",") or self._next == closing, f"a comma or {closing}"
            )
        return tuple(items)

    def _number(self) -> float:
        text = self._token(NUMBER, "a number or a duration").lower()
        if text.startswith("0x"):
            return float.fromhex(text)
        if re.fullmatch("0[0-7]{1,21}", text):
            return float(int(text, 8))
        if text[-1].isalpha():
            sizes = [UNITS[unit] for _, unit in re.findall(DURATION, text)]
            is_ordered = sizes == sorted(set(sizes), reverse=True)
            self._expect(is_ordered, "units from the longest to the shortest")
            return total(
                [
                    float(count) * UNITS[unit]
                    for count, unit in re.findall(DURATION, text)
                ]
            )
        return float(text)

    def _string(self) -> str:
        def unescaped(escape: re.Match[bytes]) -> bytes:
            code = escape[1].decode(errors="replace")
            if len(code) == 1:
                is_known = code in ESCAPES or code == quote
                self._expect(is_known, f"a known escape instead of \\{code}")
                return ESCAPES.get(code, code).encode()
            if code[0] in "uU":
                return chr(int(code[1:], 16)).encode()
            return bytes([int(code[1:], 16) if code[0] == "x" else int(code, 8)])

        text = self._token(QUOTED, "a string in quotes")
        quote = text[0]
        if quote == "`":
            return text[1:-1]
        try:
            return ESCAPE.sub(unescaped, text[1:-1].encode()).decode()
        except UnicodeError:
            raise BadQuery(f"a string is {text!r:.80}: it must be UTF-8") from None

    def _label(self) -> str:
        return (
            self._string()
            if re.fullmatch(QUOTED, self._next)
            else self._token(IDENTIFIER.pattern, "a label")
        )

    # Expressions

    def _expression(self, level: int = 0) -> Expression:
        left = self._operand()
        while PRECEDENCE.get(self._next.lower(), -1) >= level:
            operator = self._operator()
            # Only ^ is right-associative.
            right = self._expression(
                PRECEDENCE[operator.symbol] + (operator.symbol != "^")
            )
            left = self._binary(operator, left, right)
        return left

    def _operator(self) -> Operator:
        symbol = self._take(*PRECEDENCE)
        as_bool = symbol in COMPARISONS and bool(self._take("bool"))
        matching = self._grouping("on", "ignoring")
        if matching is None:
            return Operator(symbol, as_bool)
        group = self._take("group_left", "group_right")
        self._expect(
            not (group and symbol in SET_OPERATORS), f"no {group} with {symbol}"
        )
        include = (
            self._list("(", self._label, ")") if group and self._next == "(" else ()
        )
        self._expect(
            not (matching.keep and {*include} & {*matching.names}),
            f"no label both in on and in {group}",
        )
        return Operator(symbol, as_bool, matching, group, include)

    def _binary(
        self, operator: Operator, left: Expression, right: Expression
    ) -> Binary:
        kinds = {left.kind, right.kind}
        symbol = operator.symbol
        self._expect(
            kinds <= {SCALAR, VECTOR}, f"scalars or instant vectors around {symbol}"
        )
        if symbol in SET_OPERATORS or operator.matching.names:
            self._expect(kinds == {VECTOR}, f"instant vectors around {symbol}")
        if symbol in COMPARISONS and kinds == {SCALAR}:
            self._expect(operator.as_bool, f"bool after {symbol} between scalars")
        return Binary(operator, left, right, VECTOR if VECTOR in kinds else SCALAR)

    def _grouping(self, keep: str, drop: str) -> Grouping | None:
        word = self._take(keep, drop)
        return (
            Grouping(self._list("(", self._label, ")"), word == keep) if word else None
        )

    def _operand(self) -> Expression:
        self.operands += 1
        self._expect(self.operands <= MAX_OPERANDS, f"at most {MAX_OPERANDS} operands")
        if sign := self._take("+", "-"):
            operand = self._expression(PRECEDENCE["^"])
            negated = self._binary(Operator("*"), Literal(-1.0, SCALAR), operand)
            return negated if sign == "-" else Call("+", (operand,), None, operand.kind)
        if self._take("("):
            inner = self._expression()
            self._expect(self._take(")"), ")")
            return inner
        if word := self._take("inf", "nan"):
            return Literal(float(word), SCALAR)
        if re.fullmatch(NUMBER, self._next):
            return Literal(self._number(), SCALAR)
        if re.fullmatch(QUOTED, self._next):
            return Literal(self._string(), STRING)
        self._expect(self._next.lower() not in RESERVED, "a name that is no keyword")
        name = (
            ""
            if self._next == "{"
            else self._token(IDENTIFIER.pattern, "an expression")
        )
        if name.lower() in AGGREGATIONS and self._next.lower() in (
            "(",
            "by",
            "without",
        ):
            return self._aggregation(name.lower())
        return self._call(name) if self._next == "(" else self._selector(name)

    def _aggregation(self, name: str) -> Call:
        grouping = self._grouping("by", "without")
        arguments = self._list("(", self._expression, ")")
        takes = AGGREGATIONS[name]
        self._expect(
            tuple(each.kind for each in arguments) == takes,
            f"{name}({', '.join(takes)})",
        )
        return Call(
            name,
            arguments,
            grouping or self._grouping("by", "without") or Grouping((), keep=True),
            VECTOR,
        )

    def _call(self, name: str) -> Call:
        self._expect(name in FUNCTIONS, f"a known function instead of {name}")
        function = FUNCTIONS[name]
        arguments = self._list("(", self._expression, ")")
        allowed = (function.takes + function.optional)[
            : max(len(arguments), len(function.takes))
        ]
        self._expect(
            tuple(each.kind for each in arguments) == allowed,
            f"{name}({', '.join(allowed)})",
        )
        return Call(name, arguments, None, function.gives)

    def _selector(self, name: str) -> Selector:
        matchers = self._list("{", self._matcher, "}") if self._next == "{" else ()
        self._expect(len(matchers) <= MAX_LABELS, f"at most {MAX_LABELS} matchers")
        if name:
            self._expect(
                all(each.label != NAME for each in matchers),
                "the name of the metric only once",
            )
            matchers = (Matcher(NAME, "=", name), *matchers)
        self._expect(
            [each for each in matchers if not each.accepts("")],
            "a matcher that rejects the empty value",
        )
        window = offset = 0
        if self._take("["):
            window = millis("the range", self._number(), 0.001, BadQuery)
            self._expect(self._take("]"), "] (subqueries are not supported)")
        if self._take("offset"):
            sign = -1 if self._take("+", "-") == "-" else 1
            offset = sign * millis("the offset", self._number(), 0.0, BadQuery)
        self.selectors.append(
            Selector(matchers, window, offset, RANGE if window else VECTOR)
        )
        return self.selectors[-1]

    def _matcher(self) -> Matcher:
        quoted = re.fullmatch(QUOTED, self._next)
        label = self._label()
        if quoted and self._next not in OPERATORS:
            return Matcher(NAME, "=", label)
        return Matcher(
            label, self._token("|".join(OPERATORS), "=, !=, =~ or !~"), self._string()
        )


def matchers_of(selector: str) -> tuple[Matcher, ...]:
    """Parse a selector such as ``cpu{host="a"}``, or raise BadQuery."""
    match QueryParser(selector).tree:
        case Selector(matchers, window=0, offset=0):
            return matchers
    raise BadQuery(
        f"selector is {selector!r:.80}: it must be a name, matchers in braces, or both"
    )
