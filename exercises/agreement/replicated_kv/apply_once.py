"""Execute each command at most once.

Follow the rule *State machine*, and return the result for the client. If the client no
longer waits for it, any result will do.

- `command` has a `session` ID and a `sequence` number. Each session counts from 1, and
  skips a number if its client gives up on a request.
- The dictionary `self.sessions`, which starts empty, maps an ID to a
  `Session(sequence, result)`. A `Session` is immutable.
- `self.store.execute(command)` executes a command, and returns its result.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.replicated_kv import (
    Command,
    Result,
)

FUNCTION = ListingFunction("agreement/replicated_kv", "KVServer.apply_once")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Treat an unknown session as `Session(0, None)`.",
    "There are three cases. A delayed copy of an old command can reach the log after "
    "the same client's next command.",
]


def apply_once(self, command: Command) -> Result: ...


stub = apply_once
solution = FUNCTION.original()
BUGS = {
    "executes a retry": FUNCTION.changed(
        "command.sequence == latest.sequence", "False"
    ),
    "forgets the result": FUNCTION.changed("return latest.result", "return None"),
    "refuses a gap": FUNCTION.changed(
        "< latest.sequence", "- latest.sequence not in (0, 1)"
    ),
}
SUBTLE_BUGS = {
    "executes an old duplicate": FUNCTION.changed(
        "command.sequence < latest.sequence", "False"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    key = f"key {rng.randrange(1000)}"

    def expect(commands: list[Command], results: list[Result]) -> None:
        server = Scripted(FUNCTION.class_with(attempt)).node
        given = ", then ".join(f"`{command}`" for command in commands)
        expect_equal(list(map(server.apply_once, commands)), results, given=given)

    def new_commands_are_executed() -> None:
        put = Command("put", [key, "x"], "alice", 1)
        append = Command("append", [key, "y"], "bob", 1)
        expect([put, append, Command("get", [key], "alice", 3)], ["OK", "OK", "xy"])

    def a_retry_gets_the_original_result() -> None:
        expect([Command("cas", [key, None, "x"], "alice", 1)] * 2, [True, True])

    yield new_commands_are_executed
    yield a_retry_gets_the_original_result
