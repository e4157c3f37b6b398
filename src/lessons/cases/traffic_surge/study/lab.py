"""A lab in which the reader shapes a surge, and sees how much of it is served."""

from lessons.cases.chart import SQUARE, Chart, Lane, Strip, Symbol
from lessons.cases.comparison import Comparison, Range
from lessons.cases.traffic_surge.study import model
from lessons.cases.traffic_surge.study.model import Outcome, Surge
from lessons.lab import BoardLab, Challenge, Step, ask

LEGEND = {
    "users who fail": Symbol(SQUARE.path, "area failed"),
    "users served in time": Symbol(SQUARE.path, "head ok"),
}
STEP = 20  # The seconds in one column of the chart.
MENUS = {"retries": model.RETRIES, "database": tuple(model.DATABASES)}
ONLY_FOR = {
    "target": ["Autoscale"],
    "startup": ["Autoscale"],
    "retries": ["Queue and retry"],
}
RANGES = {
    "ends": Range("End of the surge", range(2, 15), "ends: {} min"),
    "factor": Range("Surge", (2, 3, 5, 10, 20), "{}×"),
    "target": Range("CPU target", (10, 20, 30, 50, 70), "{}%"),
    "startup": Range("Startup", (15, 30, 60, 120), "{} s"),
}
REASONS = {
    "Queue": "once the wait exceeds 4 s, the servers work for users who have left.",
    "Queue and retry": "once requests time out, retries triple the load.",
    "Shed load": "it drops what it cannot serve in time, so no work is wasted.",
    "Autoscale": "it grows in steps, and sheds load while new servers start.",
    "Spare capacity": "it pays for its servers all day, and sheds any excess.",
}


class TrafficSurge(Comparison[Surge, Outcome]):
    """The users who arrive, and those who are served, under each design."""

    designs = tuple(model.DESIGNS)
    chart = Chart(range(0, 21, 5), "{} min", LEGEND)
    menus = MENUS
    ranges = RANGES
    only_for = ONLY_FOR
    dragged = "ends"
    settings = Surge()

    def run(self, design: str) -> Outcome:
        return model.meet(design, self.settings, self.seed)

    def strip(self, design: str) -> Strip:
        outcome = self.result(design)
        starts = range(0, len(outcome.arrived), STEP)
        areas = [
            [sum(counts[start : start + STEP]) for start in starts]
            for counts in (outcome.arrived, outcome.served)
        ]
        share = outcome.failed_share
        verdict = [(f"{share:.1%} fail", "failed" if share >= 0.01 else "ok")]
        if not outcome.has_recovered:
            verdict.append(("stays down", "failed"))
        verdict.append((f"costs {outcome.cost}", "muted"))
        prefix = "up to " if outcome.is_elastic else ""
        return Strip([Lane(f"{prefix}{outcome.servers} servers", [])], verdict, areas)

    def reason(self, design: str) -> str:
        surge = self.settings
        if design == "Queue and retry" and surge.retries == model.RETRIES[1]:
            return "retries add only 20%, so the queue can drain."
        if self.result(design).servers > (limit := model.DATABASES[surge.database]):
            return f"the database can keep only {limit} servers busy."
        return REASONS[design]


def retries_recover(board: TrafficSurge) -> bool:
    """Return whether the retrying design recovers from a tenfold surge."""
    return board.settings.factor >= 10 and board.result("Queue and retry").has_recovered


def spare_servers_fail(board: TrafficSurge) -> bool:
    """Return whether the spare servers fail under the surge that they expect."""
    share = board.result("Spare capacity").failed_share
    return board.settings.factor <= 10 and share > 0.25


def scales_in_time(board: TrafficSurge) -> bool:
    """Return whether autoscaling meets a tenfold surge cheaply."""
    outcome = board.result("Autoscale")
    is_good = outcome.failed_share < 0.01 and outcome.cost < 200
    return board.settings.factor >= 10 and is_good


CHALLENGES = [
    Challenge(
        "Let the design with retries recover from a tenfold surge.",
        situation="The surge ended long ago, but nobody is being served.",
        hint="A shorter surge does not help. What keeps the queue full?",
        explanation="With a budget, normal traffic makes 2.4 requests per second "
        "instead of 6. The servers complete 4, so the queue drains.",
        goal=retries_recover,
        near_misses=[
            (lambda board: board.settings.factor < 10, "Keep the surge at 10×."),
        ],
        setup=[("explain", ["Queue and retry"])],
        solution=[Step("Limit the retries.", ask("choose", model.RETRIES[1]))],
    ),
    Challenge(
        "Make spare capacity fail a quarter of the users, without a larger surge.",
        situation="There are 22 servers for a peak of 20 requests per second.",
        hint="What else does a request need?",
        explanation="A service has the capacity of its narrowest part. More web "
        "servers do not help, whether they are spare or started on demand.",
        goal=spare_servers_fail,
        near_misses=[
            (lambda board: board.settings.factor > 10, "Keep the surge at 10×."),
        ],
        setup=[("explain", ["Spare capacity"])],
        solution=[Step("Limit the database.", ask("choose", "Database limit: 8/s"))],
    ),
    Challenge(
        "Autoscale for the tenfold surge with under 1% failures, at a cost under 200.",
        situation="A fifth of the users fail while the fleet doubles again and again.",
        hint="One setting decides the size of each step, and another its duration.",
        explanation="A lower target keeps more servers spare and makes each step "
        "larger. A faster start reduces how many must be spare.",
        goal=scales_in_time,
        near_misses=[
            (lambda board: board.settings.factor < 10, "Keep the surge at 10×."),
        ],
        setup=[("explain", ["Autoscale"])],
        solution=[
            Step("Aim at 30% CPU usage.", ask("set", "target", 30)),
            Step("Start servers in 15 s.", ask("set", "startup", 15)),
        ],
    ),
]
LAB = BoardLab(
    "cases/traffic_surge",
    TrafficSurge,
    title="Five designs, one surge",
    caption="Traffic grows tenfold in a minute, and stays there until minute 8.",
    instructions="Drag the end of the surge. Heights are users per second, and costs "
    "are server-hours per day.",
    design="All, as printed",
    challenges=CHALLENGES,
)
