"""A lab in which the reader chooses a tenant, and sees whom that tenant can hurt."""

from lessons.cases.chart import CROSS, DOT, SQUARE, TRIANGLE, Chart, Lane, Strip
from lessons.cases.comparison import Comparison, Range
from lessons.cases.noisy_tenant.designs import QUOTA, SERVERS, TENANTS
from lessons.cases.noisy_tenant.study import model
from lessons.cases.noisy_tenant.study.model import Service, Traffic
from lessons.lab import BoardLab, Challenge, Step, ask

LEGEND = {"Alice": SQUARE, "fine": DOT, "over 10% fail": TRIANGLE, "most fail": CROSS}
MENUS = {"trouble": tuple(model.TROUBLES), "client": model.CLIENTS}
WIDTHS = [width for width in (2, 4, 8) if width <= len(SERVERS)]
TICKS = (*range(0, TENANTS - 1, max(10, TENANTS // 4)), TENANTS - 1)
RANGES = {
    "alice": Range("Alice's place", range(TENANTS), "Alice is no. {}"),
    "load": Range("Normal load", (0.4, 0.5, 0.6, 0.7, 0.8, 0.9), "{:.0%}"),
    "width": Range("Cell or shard", WIDTHS, "{} servers"),
}
REASONS = {
    "Hashing": "Alice's keys are everywhere, so she can use or harm every server.",
    "Ranges": "four tenants share both of Alice's servers, and ten share one.",
    "Cells": "neither Alice's requests nor her neighbours' retries leave her cell.",
    "Shuffle sharding": "retries help if the other replica has room.",
    "Hashing + quota": f"it admits {QUOTA} of Alice's requests a second.",
}


def condition(lost: float) -> str:
    """Return the legend's name for a share of failed requests."""
    if lost > 0.5:
        return "most fail"
    return "over 10% fail" if lost > model.TOLERATED else "fine"


class SharedService(Comparison[Traffic, Service]):
    """The condition of every server and tenant under each design."""

    designs = tuple(model.DESIGNS)
    chart = Chart(TICKS, "no. {}", LEGEND)
    menus = MENUS
    ranges = RANGES
    dragged = "alice"
    settings = Traffic()

    def run(self, design: str) -> Service:
        return model.serve(design, self.settings, self.seed)

    def strip(self, design: str) -> Strip:
        service = self.result(design)
        servers = [
            ((number + 0.4) * TENANTS / len(SERVERS), condition(lost))
            for number, lost in enumerate(service.servers.values())
        ]
        tenants = [(tenant, condition(lost)) for tenant, lost in service.others.items()]
        lanes = [
            Lane("Servers", servers, shaded=(0, TENANTS - 1)),
            Lane("Tenants", [*tenants, (self.settings.alice, "Alice")]),
        ]
        hurt = len(service.hurt)
        verdict = (f"{hurt} of {TENANTS - 1} hurt", "failed" if hurt else "ok")
        return Strip(lanes, [verdict, (f"Alice loses {service.alice:.0%}", "muted")])

    def reason(self, design: str) -> str:
        traffic = self.settings
        if design == "Hashing + quota" and traffic.trouble == "Poison requests":
            return "poison requests stay within the quota."
        if design == "Hashing + quota" and self.hurt(design):
            return "the quota admits more than some servers have to spare."
        if design in ("Cells", "Shuffle sharding") and traffic.width == len(SERVERS):
            return "with all eight servers, this is just hashing."
        if design == "Shuffle sharding" and traffic.client == "No retries":
            return "sharing even one overloaded server hurts."
        return REASONS[design]

    def hurt(self, design: str) -> int:
        """Count the tenants other than Alice who are hurt."""
        return len(self.result(design).hurt)


def has_room_for_alice(board: SharedService) -> bool:
    """Return whether a proper shuffle shard serves Alice and everybody else."""
    service = board.result("Shuffle sharding")
    is_served = service.alice < 0.005 and not service.hurt
    return is_served and board.settings.width < 8 and board.settings.load >= 0.5


CHALLENGES = [
    Challenge(
        "Let Alice hurt every tenant in spite of the quota.",
        situation="The quota stops Alice's flood before it reaches the servers.",
        hint="Look at the other kinds of trouble in the menu above the chart.",
        explanation="One poison request is enough for each server. Only the designs "
        "that keep Alice away from some servers limit the damage.",
        goal=lambda board: board.hurt("Hashing + quota") == TENANTS - 1,
        setup=[("explain", ["Hashing + quota"])],
        solution=[Step("Send poison requests.", ask("choose", "Poison requests"))],
    ),
    Challenge(
        "Make shuffle sharding hurt more tenants than cells do.",
        situation="Cells hurt nine tenants, and shuffle sharding hurts only one.",
        hint="What saves a tenant who shares just one server with Alice?",
        explanation="Shuffle sharding relies on retries, and on spare capacity for "
        "them. A cell contains the damage without either.",
        goal=lambda board: board.hurt("Shuffle sharding") > board.hurt("Cells"),
        setup=[("explain", ["Shuffle sharding"])],
        solution=[Step("Raise the normal load to 80%.", ask("set", "load", 0.8))],
    ),
    Challenge(
        "Make shuffle sharding serve all of Alice's busy day, and hurt nobody.",
        situation="Keep the load at 50% or more, and the shard below eight servers.",
        hint="How much spare capacity can she reach, and can each request find it?",
        explanation="A wider shard has more spare capacity, and retries can even out "
        "its load. Now choose the flood, to see how much isolation that has cost.",
        goal=has_room_for_alice,
        near_misses=[
            (
                lambda board: board.settings.width == 8,
                "A shard of all eight servers isolates nobody.",
            ),
            (lambda board: board.settings.load < 0.5, "Keep the load at 50% or more."),
        ],
        setup=[
            ("choose", ["No retries"]),
            ("choose", ["Busy day: 180/s"]),
            ("set", ["load", 0.5]),
            ("explain", ["Shuffle sharding"]),
        ],
        solution=[
            Step("Give each tenant four servers.", ask("set", "width", 4)),
            Step("Let the clients retry.", ask("choose", "Clients retry")),
        ],
    ),
]
LAB = BoardLab(
    "cases/noisy_tenant",
    SharedService,
    title="Five designs, one noisy tenant",
    caption="Alice floods a service that she shares with 39 other tenants.",
    instructions="Drag Alice, change what she sends, or click a design's name.",
    design="All, as printed",
    challenges=CHALLENGES,
)
