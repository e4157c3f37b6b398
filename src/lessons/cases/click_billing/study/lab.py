"""A lab in which the reader times a crash, and sees how often each click is billed."""

from collections.abc import Mapping

from lessons.cases.chart import BAR, CROSS, DOT, RING, Chart, Lane, Strip
from lessons.cases.click_billing.study import model
from lessons.cases.click_billing.study.model import Billed, Day, total
from lessons.cases.comparison import Comparison, Range
from lessons.lab import BoardLab, Challenge, Step, ask

LEGEND = {"billed once": DOT, "overbilled": CROSS, "missed": RING, "offset saved": BAR}
MENUS = {"fault": model.FAULTS, "counting": model.COUNTING}
ONLY_FOR = {"grace": ["Stream job", "Nightly batch"], "counting": ["Stream job"]}
CRASH_TIMES = [half / 2 for half in range(2, 2 * model.DAY + 1)]
RANGES = {
    "crash": Range("Time of the crash", CRASH_TIMES, "crash at {:g} s"),
    "lateness": Range("Late by", range(6), "{} s"),
    "grace": Range("Grace period", range(7), "{} s"),
}
REASONS = {
    "Plain consumer": "a crash repeats the records since the saved offset.",
    "Idempotent": "the ledger ignores a known ID, whatever caused the repetition.",
    "Nightly batch": "it misses only the clicks that arrive after it has run.",
    "Stream job": "each ID counts once, unless its window has closed.",
}


class Billing(Comparison[Day, Billed]):
    """How often each click is billed under each design."""

    designs = model.DESIGNS
    chart = Chart(range(0, model.DAY + 1, 2), "{:g} s", LEGEND, step=0.5)
    menus = MENUS
    ranges = RANGES
    only_for = ONLY_FOR
    dragged = "crash"
    settings = Day()

    def run(self, design: str) -> Billed:
        return model.run_day(design, self.settings, self.seed)

    def idle(self) -> Mapping[str, str]:
        is_calm = self.settings.fault == "No crash"
        return {"crash": "first let the worker crash."} if is_calm else {}

    def strip(self, design: str) -> Strip:
        clicks, saves, transactions = self.result(design)
        day = self.settings
        down = (day.crash, day.crash + model.DOWNTIME)
        lanes = [
            Lane(
                kind,
                [(each.time, each.outcome) for each in clicks if each.kind == kind],
                down if day.fault == "Worker crashes" else None,
            )
            for kind in dict.fromkeys(model.KINDS)
        ]
        marks = [(time, "offset saved") for time in saves if time <= model.DAY]
        lanes = [lane._replace(points=[*lane.points, *marks]) for lane in lanes]
        errors = [
            (f"{count} {outcome}", tone)
            for outcome, tone in (("overbilled", "failed"), ("missed", "pending"))
            if (count := total(clicks, outcome))
        ]
        delay = (f"delay {model.delay(clicks):.1f} s", "muted")
        cost = (f"{transactions} write{'s' * (transactions != 1)}", "muted")
        return Strip(lanes, [*(errors or [("exact", "ok")]), delay, cost])

    def reason(self, design: str) -> str:
        day = self.settings
        if design == "Plain consumer" and day.fault == "No crash":
            return "it bills both records of a resent click."
        if design == "Stream job" and day.counting == "Job counts records":
            return "it counts both records of a resent click."
        return REASONS[design]


def crash_costs_little(board: Billing) -> bool:
    """Return whether a crash adds at most one overbilled click to the resent six."""
    clicks = board.result("Plain consumer").clicks
    return board.settings.fault == "Worker crashes" and total(clicks, "overbilled") <= 7


def stream_is_exact(board: Billing) -> bool:
    """Return whether the stream job bills late clicks correctly and soon enough."""
    clicks = board.result("Stream job").clicks
    is_exact = total(clicks, "billed once") == model.CLICKS
    return board.settings.lateness >= 3 and is_exact and model.delay(clicks) < 6


CHALLENGES = [
    Challenge(
        "Move the crash so that the plain consumer overbills seven clicks at most.",
        situation="The six resent clicks are always overbilled. The crash adds four.",
        hint="The bars show when the consumer saves its offset.",
        explanation="It repeats whatever followed its last saved offset. Saving more "
        "often shortens that gap, but a crash can still fall inside it.",
        goal=crash_costs_little,
        near_misses=[
            (
                lambda board: board.settings.fault == "No crash",
                "The worker must crash.",
            ),
        ],
        solution=[Step("Crash the worker at 4.5 s.", ask("set", "crash", 4.5))],
    ),
    Challenge(
        "Make the stream job bill every click once, with a delay under 6 s.",
        situation="Its output is exactly-once, yet wrong. Keep the clicks 3 s late.",
        hint="The resent clicks and the late ones need different remedies.",
        explanation="Checkpoints deal only with the job's own crashes. Duplicates in "
        "its input need IDs, and late clicks need a wait that delays all the others.",
        goal=stream_is_exact,
        near_misses=[
            (lambda board: board.settings.lateness < 3, "Keep the clicks 3 s late."),
        ],
        setup=[("choose", ["Job counts records"]), ("explain", ["Stream job"])],
        solution=[
            Step("Count each ID once.", ask("choose", "Job counts click IDs")),
            Step("Wait 3 s for late clicks.", ask("set", "grace", 3)),
        ],
    ),
]
LAB = BoardLab(
    "cases/click_billing",
    Billing,
    title="Four designs, one bill",
    caption="Of 36 clicks, six are sent twice and six are late. A worker crashes.",
    instructions="Each symbol is a click. Drag the crash, or select a design's name.",
    design="All, as printed",
    challenges=CHALLENGES,
)
