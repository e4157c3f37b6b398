"""A model registry. Each model is one value in the store, updated atomically."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from typing import Any, Concatenate, ParamSpec, TypeVar

from lessons.agreement.replicated_kv import KVClient, prefix_end
from lessons.node import check_int
from lessons.node.validation import in_range, require

P = ParamSpec("P")
T = TypeVar("T")

#: The permitted state transitions. A version is deployed while an endpoint uses it.
TRANSITIONS = {
    "draft": ("training", "archived"),
    "training": ("trained", "failed"),
    "trained": ("validated", "failed", "archived"),
    "validated": ("deployed", "failed", "archived"),
    "deployed": ("validated",),
    "failed": ("training", "archived"),
    "archived": (),
}
MAY_SERVE = ("validated", "deployed")
# Limits in characters of JSON. An entry is one value in the store, and must always
# have room for the results of its unfinished versions.
MAX_ENTRY_SIZE = 65_000
MAX_SIZE_FOR_NEW_VERSION = 60_000  # The rest is kept for endpoints.
RESULT_SIZE = 1000


def checked(what: str, name: str) -> str:
    """Return ``name``, or raise ValueError if it is unsafe in keys and paths."""
    require(
        isinstance(name, str) and re.fullmatch(r"[\w-]{1,64}", name, re.A),
        what,
        name,
        "1 to 64 of a-z A-Z 0-9 _ -",
    )
    return name


@dataclass
class ModelVersion:
    """One version of a model.

    Attributes:
        tries: The number of training jobs started for it.
        result: The latest job's file, metrics and log, or its error.
    """

    dataset: str
    parameters: dict[str, Any]
    experiment: str = ""
    state: str = "draft"
    tries: int = 0
    result: dict[str, Any] = field(default_factory=dict)


@dataclass
class ModelEndpoint:
    """The version behind a name such as "production", and an optional canary.

    ``share`` is the fraction of requests that go to the canary.
    """

    version: int
    active: bool = False
    canary: int = 0
    share: float = 0.0


@dataclass
class RegisteredModel:
    """A registry entry: a model's versions, numbered from 1, and its endpoints.

    A method that raises ValueError changes nothing.
    """

    description: str = ""
    versions: list[ModelVersion] = field(default_factory=list)
    endpoints: dict[str, ModelEndpoint] = field(default_factory=dict)

    @classmethod
    def of(cls, text: str | bytes) -> RegisteredModel:
        """Decode an entry from JSON."""
        data = json.loads(text)
        endpoints = {
            name: ModelEndpoint(**each) for name, each in data["endpoints"].items()
        }
        return cls(
            data["description"],
            [ModelVersion(**each) for each in data["versions"]],
            endpoints,
        )

    def version(self, number: int) -> ModelVersion:
        """Return the version with this number."""
        check_int("version", number, 1, len(self.versions))
        return self.versions[number - 1]

    def endpoint(self, name: str) -> ModelEndpoint:
        """Return the endpoint with this name."""
        require(name in self.endpoints, "endpoint", name, "one that exists")
        return self.endpoints[name]

    def create(
        self, dataset: str, parameters: dict[str, Any], experiment: str = ""
    ) -> int:
        """Add a draft version, and return its number."""
        require(isinstance(parameters, dict), "parameters", parameters, "a dictionary")
        versions = [
            *self.versions,
            ModelVersion(checked("dataset", dataset), parameters, experiment),
        ]
        replace(self, versions=versions)._check_size(MAX_SIZE_FOR_NEW_VERSION)
        self.versions = versions
        return len(self.versions)

    def move(self, number: int, state: str) -> None:
        """Change a version's state. Only endpoints deploy and undeploy versions."""
        version = self.version(number)
        require(
            version.state != "deployed", "version", number, "one that no endpoint names"
        )
        allowed = [each for each in TRANSITIONS[version.state] if each != "deployed"]
        require(
            state in allowed, "state", state, f"one of {allowed} after {version.state}"
        )
        version.state = state
        if state == "training":
            version.tries = version.tries + 1
            version.result = {}

    def finish(self, number: int, tries: int, result: dict[str, Any]) -> bool:
        """Record a job's result. Return False if that job is no longer current."""
        version = self.version(number)
        if (version.state, version.tries) != ("training", tries):
            return False
        version.state = "failed" if "error" in result else "trained"
        version.result = result
        return True

    def point(self, name: str, number: int, expected: int = 0) -> None:
        """Switch an endpoint from the ``expected`` version, and end any canary.

        With ``expected=0``, this creates the endpoint.
        """
        require(self.version(number).state in MAY_SERVE, "version", number, "validated")
        old = self.endpoints.get(checked("endpoint", name), ModelEndpoint(0))
        require(
            old.version == expected,
            "expected",
            expected,
            f"{old.version}, to which {name} points",
        )
        endpoints = self.endpoints | {name: ModelEndpoint(number, old.active)}
        if name not in self.endpoints:
            replace(self, endpoints=endpoints)._check_size(MAX_ENTRY_SIZE)
        self.endpoints = endpoints
        self._update_deployed()

    def activate(self, name: str, active: bool = True) -> None:
        """Enable or disable an endpoint."""
        require(isinstance(active, bool), "active", active, "True or False")
        self.endpoint(name).active = active

    def delete(self, name: str) -> None:
        """Remove an endpoint."""
        self.endpoint(name)
        del self.endpoints[name]
        self._update_deployed()

    def start_canary(self, name: str, number: int, share: float) -> None:
        """Route a fraction of the requests to a canary. ``point`` promotes it."""
        endpoint = self.endpoint(name)
        require(
            in_range(share, 0, 1) and share < 1,
            "share",
            share,
            "at least 0 and below 1, to leave a baseline for comparison",
        )
        fit = self.version(number).state in MAY_SERVE and number != endpoint.version
        require(
            fit, "version", number, "validated, and not the endpoint's main version"
        )
        endpoint.canary = number
        endpoint.share = share
        self._update_deployed()

    def roll_back(self, name: str, canary: int) -> None:
        """Remove a canary, unless another has replaced it in the meantime."""
        if (endpoint := self.endpoint(name)).canary == canary:
            endpoint.canary = 0
            endpoint.share = 0.0
            self._update_deployed()

    def _check_size(self, limit: int) -> None:
        unfinished = sum(
            each.state in ("draft", "training", "failed") for each in self.versions
        )
        size = len(json.dumps(asdict(self))) + RESULT_SIZE * unfinished
        check_int("the entry's size with room for results", size, maximum=limit)

    def _update_deployed(self) -> None:
        named = {
            number
            for each in self.endpoints.values()
            for number in (each.version, each.canary)
        }
        for number, version in enumerate(self.versions, 1):
            if version.state in MAY_SERVE:
                version.state = "deployed" if number in named else "validated"


class ModelRegistry:
    """Registry entries in a key-value store. Errors of ``client`` propagate."""

    def __init__(self, client: KVClient) -> None:
        self.client = client

    async def register(self, model: str, description: str = "") -> None:
        """Add a model without versions, or raise ValueError if the name is taken."""
        new = await self.client.cas(
            f"models/{checked('model', model)}",
            None,
            json.dumps(vars(RegisteredModel(description))),
        )
        require(new, "model", model, "a new name")

    async def names(self) -> list[str]:
        """Return the names of all models, sorted."""
        keys: list[str] = []
        while found := (
            await self.client.find(
                keys[-1] + "\0" if keys else "models/", prefix_end("models/")
            )
        ).records:
            keys += [record.key for record in found]
        return [key.removeprefix("models/") for key in keys]

    async def get(self, model: str) -> RegisteredModel:
        """Return a model's current entry, or raise ValueError if it is unknown."""
        return await self.change(model, lambda entry: entry)

    async def change(
        self,
        model: str,
        do: Callable[Concatenate[RegisteredModel, P], T],
        *args: P.args,
        **kw: P.kwargs,
    ) -> T:
        """Apply a method of ``RegisteredModel`` atomically, and return its result.

        This uses compare-and-set, and starts again if another writer interferes.
        """
        key = f"models/{checked('model', model)}"
        while True:
            old = await self.client.get(key) or ""
            require(old, "model", model, "one that is registered")
            entry = RegisteredModel.of(old)
            result = do(entry, *args, **kw)
            new = json.dumps(asdict(entry))
            if new == old or await self.client.cas(key, old, new):
                return result
