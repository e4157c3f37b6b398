"""A lab in which the reader chooses a disaster, and sees which orders survive it."""

from collections.abc import Mapping

from lessons.cases.chart import CROSS, DASH, DOT, SQUARE, Chart, Lane, Strip
from lessons.cases.comparison import Comparison, Range
from lessons.cases.lost_orders.study import model
from lessons.cases.lost_orders.study.model import DELETE, Day, Recovery
from lessons.lab import BoardLab, Challenge, Step, ask

BACKUPS = "Replicas + backups"
ARCHIVING = [name for name, design in model.DESIGNS.items() if design().has_backups]
LEGEND = {"kept": DOT, "lost": CROSS, "archived log": DASH, "base backup": SQUARE}
ONLY_FOR = dict.fromkeys(
    ("interval", "retention", "repair"), ARCHIVING or list(model.DESIGNS)
)
MENUS = {"disaster": model.DISASTERS, "repair": model.REPAIRS}
RANGES = {
    "strikes": Range("Time of the disaster", range(4, 19), "strikes at {}:00"),
    "interval": Range("Archive", (0.25, 0.5, 1, 2, 4), "{:g} h"),
    "retention": Range("Retention", (1, 2, 4, 8, 12), "{} h"),
    "unnoticed": Range("Unnoticed", (0, 1, 3, 6), "{} h"),
}
REASONS = {
    "Three replicas": "the newest order is on two disks, and survives if either does.",
    "Erasure code": "reading needs any four of the six disks, and writing needs all.",
    "Shared log": "every order is on at least four of the six disks.",
    "Disk + backups": "only the orders in the archive can be restored.",
    BACKUPS: "an order survives if a remaining disk or the archive has it.",
}


class Disaster(Comparison[Day, Recovery]):
    """The fate of every acknowledged order under each design."""

    designs = tuple(model.DESIGNS)
    chart = Chart(range(0, model.DAY + 1, 4), "{}:00", LEGEND)
    menus = MENUS
    ranges = RANGES
    only_for = ONLY_FOR
    dragged = "strikes"
    settings = Day()

    def run(self, design: str) -> Recovery:
        return model.survive(design, self.settings, self.seed)

    def idle(self) -> Mapping[str, str]:
        if self.settings.disaster == DELETE:
            return {"interval": "the disk is intact, so its newest log can be copied."}
        reason = "this setting matters only after a mistaken DELETE."
        return dict.fromkeys(("unnoticed", "repair"), reason)

    def strip(self, design: str) -> Strip:
        recovery = self.result(design)
        day = self.settings
        store = recovery.store
        orders = recovery.orders.items()
        points = [(time, "kept" if is_kept else "lost") for time, is_kept in orders]
        noticed = day.strikes + day.unnoticed * (day.disaster == DELETE)
        label = f"{len(store.disks)} of {len(store.names)} disks left"
        verdict = [(f"{recovery.lost} lost", "failed" if recovery.lost else "ok")]
        if len(store.disks) < store.quorum:
            verdict.append(("writes stop", "pending"))
        verdict.append((f"{recovery.space:.1f}× space", "muted"))
        lanes = [Lane(label, points, (day.strikes, noticed))]
        if archive := recovery.archive:
            log = [(change.time, "archived log") for change in archive.log]
            bases = [(time, "base backup") for time in archive.bases]
            lanes.append(Lane("archive", log + bases))
        return Strip(lanes, verdict)

    def reason(self, design: str) -> str:
        if self.settings.disaster == "Lost region" and design not in ARCHIVING:
            return "all of its disks were in that region."
        if self.settings.disaster != DELETE:
            return REASONS[design]
        if design not in ARCHIVING:
            return "the DELETE is stored as safely as any other write."
        first, *_, last = self.result(design).orders.values()
        if not first:
            return "every base backup from before the DELETE has expired."
        if not last:
            return "going back to before the DELETE also discards the later orders."
        return "the archive's log is replayed up to the record before the DELETE."


def six_copies_pay_off(board: Disaster) -> bool:
    """Return whether the shared log keeps an order that three replicas lose."""
    return board.result("Three replicas").lost > board.result("Shared log").lost


def undoes_the_mistake(board: Disaster) -> bool:
    """Return whether the backups repair a DELETE that is noticed late."""
    day = board.settings
    is_late = day.disaster == DELETE and day.unnoticed >= 6
    return is_late and not board.result(BACKUPS).lost


CHALLENGES = [
    Challenge(
        "Make the shared log keep an order that three replicas lose.",
        situation="Both designs survive the loss of a zone.",
        hint="On how many disks is the newest order when it is acknowledged?",
        explanation="Both disks that had the newest order are gone, and the third "
        "cannot tell what it missed. Any three of six include one of the four.",
        goal=six_copies_pay_off,
        setup=[("explain", ["Three replicas"])],
        solution=[Step("Lose a further disk.", ask("choose", "Zone and a disk"))],
    ),
    Challenge(
        "Make the shared log lose orders while all six of its disks work.",
        situation="It has survived every loss of up to three disks.",
        hint="Not every disaster is a failure of hardware.",
        explanation="Replication keeps the present state safe, even if that state is "
        "wrong. Only a copy of the past can undo a mistake.",
        goal=lambda it: it.settings.disaster == DELETE and it.result("Shared log").lost,
        setup=[("explain", ["Shared log"])],
        solution=[Step("Delete the orders by mistake.", ask("choose", DELETE))],
    ),
    Challenge(
        "Lose no order to a DELETE that goes unnoticed for six hours.",
        situation="There are backups, but they do not help yet.",
        hint="You need both the orders from before the DELETE and those from after.",
        explanation="The archive must reach back beyond the mistake. Restoring to a "
        "second server, and copying the rows back, keeps the newer orders too.",
        goal=undoes_the_mistake,
        near_misses=[
            (
                lambda it: it.settings.disaster != DELETE or it.settings.unnoticed < 6,
                "Keep the DELETE, and leave it unnoticed for six hours.",
            ),
        ],
        setup=[
            ("choose", [DELETE]),
            ("set", ["unnoticed", 6]),
            ("set", ["retention", 1]),
            ("explain", [BACKUPS]),
        ],
        solution=[
            Step("Keep the backups for eight hours.", ask("set", "retention", 8)),
            Step("Copy the deleted rows back.", ask("choose", "Copy rows back")),
        ],
    ),
]
LAB = BoardLab(
    "cases/lost_orders",
    Disaster,
    title="Five designs, one disaster",
    caption="The shop takes two orders an hour, until a zone is destroyed at 15:00.",
    instructions="Each symbol is an order. Choose a disaster, and drag it in time.",
    design="All, as printed",
    challenges=CHALLENGES,
)
