"""Which servers each tenant has, with cells and with shuffle shards."""

from lessons.cases.chart import CROSS, DASH, RING, SQUARE
from lessons.cases.noisy_tenant.designs import SERVERS, TENANTS
from lessons.cases.noisy_tenant.study.model import DESIGNS, Traffic
from lessons.viz.draw import Figure, Responsive, Sketch
from lessons.viz.draw.geometry import Rect

ROW = 16  # Pixels.


def _grid(name: str, width: int) -> Sketch:
    traffic = Traffic()
    design = DESIGNS[name](traffic.width)
    flooded = set(design.servers_of(traffic.alice))
    ys = {server: 36 + ROW * number for number, server in enumerate(SERVERS)}
    foot = max(ys.values()) + 20
    sketch = Sketch(width, foot + 14)
    for server, y in ys.items():
        sketch.text(server, 18, y, server, "muted end")
        if server in flooded:
            band = Rect(22, y - ROW / 2, width - 22, ROW)
            sketch.rect(f"{server} flooded", band, "track muted", 0)
    stranded = 0
    for tenant in range(TENANTS):
        x = 24 + (tenant + 0.5) * (width - 26) / TENANTS
        own = design.servers_of(tenant)
        symbol = RING if flooded.intersection(own) else DASH
        if tenant == traffic.alice:
            symbol = SQUARE
            sketch.text("Alice", x, foot, "Alice", "bold new")
        elif flooded.issuperset(own):
            symbol = CROSS
            stranded += 1
        if tenant % 10 == 0 and abs(tenant - traffic.alice) > 4:
            sketch.text(f"number {tenant}", x, foot, str(tenant), "muted")
        places = [ys[server] for server in own]
        ends = ((x, min(places, default=0)), (x, max(places, default=0)))
        sketch.line(f"shard {tenant}", *ends, "rule faded")
        data = "".join(f"M0 {y}{symbol.path}" for y in places)
        sketch.path(f"tenant {tenant}", data, symbol.style, (x, 0))
    title = f"{name}: {stranded} of {TENANTS - 1} tenants cut off"
    sketch.text("title", 0, 12, title, "bold start")
    sketch.phrases.append(title)
    return sketch


def shards() -> Figure:
    """Draw tenants against servers, and mark those who share Alice's."""
    names = ("Cells", "Shuffle sharding")
    return Figure(
        [Responsive(_grid(name, 640), _grid(name, 330)) for name in names],
        alt="With cells, nine tenants share both of Alice's servers. With shuffle "
        "sharding, many share one of them, but only tenant 15 shares both.",
        caption="Each column joins one tenant's two servers, and Alice floods the "
        "shaded ones. A tenant with crosses shares both with her. One with rings "
        "shares only one, and can retry on the other.",
    )
