"""Five ways for a distant web server to check that a user may see a post."""

import hmac

from lessons.minimal import cache
from lessons.minimal.consistency_models import Get, Leader, Result, SessionClient
from lessons.node import Node, TimedOut, message

TIMEOUT = 0.5  # Seconds.


@message
class Post:
    """A post, and the position of the permissions' log when it was written."""

    text: str
    position: int


class LeaderReads(Node):
    """A web server that asks the leader every time."""

    async def read(
        self, replica: str, user: str, position: int = 0, timeout: float = TIMEOUT
    ) -> bool:
        """Read a permission from a log with at least ``position`` entries."""
        result: Result = await self.call(replica, Get(user, position), timeout)
        return result.value == "allowed"

    async def may_see(self, user: str, post: Post) -> bool:
        """Return whether to show the post. After TimedOut, nothing is shown."""
        return await self.read("leader", user)


class FollowerReads(LeaderReads):
    """Asks the local follower, however far behind it is."""

    async def may_see(self, user: str, post: Post) -> bool:
        return await self.read("follower", user)


class CachedReads(LeaderReads):
    """Keeps the leader's answers in a local cache."""

    async def may_see(self, user: str, post: Post) -> bool:
        found = await self.call("cache", cache.Get(user), TIMEOUT)
        if isinstance(found, cache.Record):
            return found.value == "allowed"
        is_allowed = await self.read("leader", user)
        if found.token is not None:  # We have the lease to fill this entry.
            record = cache.Record("allowed" if is_allowed else "denied", version=0)
            self.send("cache", cache.Set(user, record, found.token))
        return is_allowed


KEY = b"for the simulation only"  # Shared by the issuer and the web servers.


@message
class Issue:
    """Ask for a signed token."""

    user: str


@message
class SignedToken:
    """A user's permission, which may be believed until it expires."""

    is_allowed: bool
    expires: float
    signature: str


def sign(user: str, is_allowed: bool, expires: float) -> str:
    """Return a code that cannot be computed without the key."""
    claims = repr((user, is_allowed, expires))
    return hmac.new(KEY, claims.encode(), "sha256").hexdigest()


def is_valid(token: SignedToken, user: str, now: float) -> bool:
    """Check a token, without asking any server."""
    expected = sign(user, token.is_allowed, token.expires)
    return hmac.compare_digest(token.signature, expected) and now < token.expires


class Issuer(Leader):
    """The leader, which also signs tokens that last for ``lifetime`` seconds."""

    def __init__(self, lifetime: float) -> None:
        super().__init__(followers=["follower"])
        self.lifetime = lifetime

    def on_issue(self, sender: str, request: Issue) -> None:
        """Sign the user's current permission."""
        is_allowed = self.lookup(request.user) == "allowed"
        expires = self.now + self.lifetime
        signature = sign(request.user, is_allowed, expires)
        self.reply(SignedToken(is_allowed, expires, signature))


class SignedTokens(LeaderReads):
    """Believes the user's token, and fetches another when it has expired."""

    def start(self) -> None:
        # This stands for the users' browsers, which send a token with each request.
        self.cookies: dict[str, SignedToken] = {}

    async def may_see(self, user: str, post: Post) -> bool:
        token = self.cookies.get(user)
        if token is None or not is_valid(token, user, self.now):
            self.cookies[user] = await self.call("leader", Issue(user), TIMEOUT)
        return self.cookies[user].is_allowed


class Author(SessionClient):
    """After each read, its ``token`` is the position of the log that it has read."""

    async def publish(self, user: str, text: str) -> None:
        """Check the author's permission, and store that position with the post."""
        if await self.get(user, "leader") == "allowed":
            self.send("web", Post(text, position=self.token))


class ConsistencyTokens(LeaderReads):
    """Accepts any permissions that are at least as new as the post."""

    async def may_see(self, user: str, post: Post) -> bool:
        try:
            return await self.read("follower", user, post.position, timeout=0.02)
        except TimedOut:  # The follower has not caught up yet.
            return await self.read("leader", user)
