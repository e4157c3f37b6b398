"""One Raft server, as the lab, the players and a reader's own cluster draw it."""

from __future__ import annotations

from lessons.viz.draw import Sketch
from lessons.viz.draw.icons import CROWN
from lessons.viz.draw.metrics import text_width
from lessons.viz.draw.tones import tone_class

SMALL = 31  # Radii, in pixels.
LARGE = 41


def server_disc(
    name: str,
    role: str,
    term: int | None,
    *,
    votes: tuple[int, int] | None = None,
    radius: int = SMALL,
    status: str = "",
    is_wrong: bool = False,
) -> Sketch:
    """Draw a disc in the colour of a term. A leader fills it, and wears a crown.

    Args:
        name: The server's name. Messages travel to its disc.
        role: Its role, or else "crashed" or "not started".
        term: Its term, if that is known.
        votes: For a candidate, the numbers of its votes and of all voters.
        radius: ``SMALL`` or ``LARGE``. The crown needs 20 pixels more.
        status: A word to write instead of the role, such as "paused".
        is_wrong: Whether to draw it in red.
    """
    disc = Sketch(2 * radius, 2 * radius)
    tone = "failed" if is_wrong else tone_class(term)
    fill, ink = "chip", tone
    if role in ("crashed", "not started"):
        fill, tone, ink = "box dashed", "muted", "muted"
    elif role == "leader":
        fill, ink = "solid", "inverse"
        disc.path("crown", CROWN, f"head {tone}", (radius, -9))
    disc.circle("disc", radius, radius, radius, f"{fill} {tone}", node=name)
    size, pitch = (18, 17) if radius == LARGE else (14, 15)
    lines = {"name": (name, f"bold {ink}", size)} if name else {}
    if term is not None:
        lines["term"] = (f"term {term}", ink, 13)
    word = status or role
    if role == "not started":  # These words need the term's line too.
        lines |= {"term": ("not", ink, 13), "role": ("started", ink, 13)}
    elif word not in ("follower", "") and text_width(word) < 1.75 * radius:
        lines["role"] = (word, "failed" if role == "crashed" else ink, 13)
    y = radius - 1 - (len(lines) - 1) * pitch / 2 - (5 if votes else 0)
    for key, (text, style, font_size) in lines.items():
        disc.text(key, radius, y, text, style, font_size)
        y += pitch
    if votes:
        _draw_votes(disc, votes, radius, y - 1, tone)
    return disc


def _draw_votes(
    disc: Sketch, votes: tuple[int, int], radius: int, y: float, tone: str
) -> None:
    """Draw a dot for each voter, and fill one for each vote."""
    granted, voters = votes
    gap = min(10, 1.4 * radius // max(1, voters))
    disc.layer = 1
    for number in range(voters):
        x = radius + gap * (number - (voters - 1) / 2)
        look = "solid" if number < granted else "frame"
        disc.circle(f"vote {number}", x, y, gap / 2 - 1, f"{look} {tone}")
