"""A lab in which the reader times Alice's post, and sees whether Bob gets it."""

from lessons.cases import chart as symbols
from lessons.cases.chart import Chart, Lane, Strip
from lessons.cases.comparison import Comparison, Range
from lessons.cases.revoked_access.study import model
from lessons.cases.revoked_access.study.model import Story, View, total
from lessons.lab import BoardLab, Challenge, Step, ask

LEGEND = {
    "shown": symbols.DOT,
    "shown slowly": symbols.SQUARE,
    "denied": symbols.DASH,
    "old post": symbols.TRIANGLE,
    "leaked": symbols.CROSS,
    "unanswered": symbols.RING,
}
MENUS = {"fault": model.FAULTS}
RANGES = {
    "posted": Range("Time of the new post", range(5, 15), "post at {} s"),
    "lag": Range("Follower's lag", (0.1, 2, 5, 10, 16), "{:g} s"),
    "lifetime": Range("Lifetime", (1, 2, 5, 10, 20, 30), "{} s"),
}
REASONS = {
    "Leader reads": "always current, but every view needs the leader.",
    "Follower reads": "the follower learns of the revocation at {caught_up:g} s.",
    "Cache": "an entry is believed until it is invalidated or expires.",
    "Signed token": "it is valid until it expires. Only the leader renews it.",
    "Consistency token": "the follower can check the new post from {caught_up:g} s.",
}


def appearance(view: View) -> str:
    """Return the legend's name for a view."""
    is_slow = view.outcome == "shown" and view.wait > model.ONE_WAY
    return "shown slowly" if is_slow else view.outcome


class Revocation(Comparison[Story, list[View]]):
    """What Bob and Carol see under each design."""

    designs = tuple(model.DESIGNS)
    chart = Chart(range(0, model.DURATION + 1, 5), "{} s", LEGEND)
    menus = MENUS
    ranges = RANGES
    dragged = "posted"
    settings = Story()

    def run(self, design: str) -> list[View]:
        return model.watch(design, self.settings, self.seed)

    def strip(self, design: str) -> Strip:
        views = self.result(design)
        bob, carol = (
            [(view.time, appearance(view)) for view in views if view.user == user]
            for user in model.USERS
        )
        leaks = total(views, "leaked")
        verdict = [(f"{leaks} leaked", "failed" if leaks else "ok")]
        if denied := sum(outcome == "denied" for _, outcome in carol):
            verdict.append((f"{denied} locked out", "failed"))
        if unanswered := total(views, "unanswered"):
            verdict.append((f"{unanswered} unanswered", "pending"))
        verdict.append((f"{model.remote(views)} ask leader", "muted"))
        revoked = (model.REVOKED, model.DURATION)
        return Strip([Lane("Bob", bob, revoked), Lane("Carol", carol)], verdict)

    def reason(self, design: str) -> str:
        return REASONS[design].format(caught_up=model.REVOKED + self.settings.lag)


def expires_in_time(board: Revocation) -> bool:
    """Return whether signed tokens protect a post soon after the revocation."""
    leaks = total(board.result("Signed token"), "leaked")
    return board.settings.posted <= 6 and not leaks


CHALLENGES = [
    Challenge(
        "Make the cache show Bob the new post.",
        situation="The cache is fast, and so far it has leaked nothing.",
        hint="How does the cache learn of the revocation? Look at the menu of faults.",
        explanation="One lost message leaves the entry in place until it expires, so "
        "this cache guarantees no more than a signed token does.",
        goal=lambda board: total(board.result("Cache"), "leaked"),
        setup=[("explain", ["Cache"])],
        solution=[Step("Lose the invalidation.", ask("choose", model.FAULTS[1]))],
    ),
    Challenge(
        "Stop the signed token from leaking, without delaying Alice's post.",
        situation="Alice revokes Bob's access at 4 s, and posts at 6 s.",
        hint="Nobody can take Bob's token away. What else ends its validity?",
        explanation="A lifetime below the 2 s gap is always safe, and a longer one "
        "needs luck. The shorter it is, the more views depend on the leader.",
        goal=expires_in_time,
        near_misses=[
            (lambda board: board.settings.posted > 6, "Alice must post by 6 s."),
        ],
        setup=[("explain", ["Signed token"])],
        solution=[Step("Shorten the lifetime to 1 s.", ask("set", "lifetime", 1))],
    ),
    Challenge(
        "Make the consistency token leave Carol without an answer.",
        situation="Carol is allowed to see both posts.",
        hint="Two replicas can answer a check. When is neither of them any use?",
        explanation="No reachable replica is as new as the post, so the web server "
        "cannot tell Carol's case from Bob's. It shows nothing, and so leaks nothing.",
        goal=lambda board: total(board.result("Consistency token"), "unanswered"),
        near_misses=[
            (
                lambda board: board.settings.fault == model.FAULTS[2],
                "The follower has the revocation before the leader fails.",
            ),
        ],
        setup=[("explain", ["Consistency token"])],
        solution=[
            Step("Let the leader fail.", ask("choose", model.FAULTS[2])),
            Step("Let the follower lag by 16 s.", ask("set", "lag", 16)),
        ],
    ),
]
LAB = BoardLab(
    "cases/revoked_access",
    Revocation,
    title="Five designs, one revocation",
    caption="Alice revokes Bob's access at 4 s, and writes a new post at 6 s.",
    instructions="Choose a fault, or drag the post. Each symbol is a page view, and "
    "Bob's access is revoked in the shaded time.",
    design="All, as printed",
    challenges=CHALLENGES,
)
