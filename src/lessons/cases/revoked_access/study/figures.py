"""The new enemy problem."""

from lessons.viz.draw import Action, Figure, Message, SequenceDiagram


def overtaking() -> Figure:
    """Draw a post that reaches Sydney before the revocation that preceded it."""
    events: list[Message | Action] = [
        Message("Alice", "Leader", "revoke Bob"),
        Message("Leader", "Alice", "done", tone="ok"),
        Message("Leader", "Follower", "revoke Bob", tone="pending", delay=165),
        Message("Alice", "Web server", "new post"),
        Message("Web server", "Follower", "check Bob"),
        Message("Follower", "Web server", "allowed", tone="pending"),
        Action("Web server", "shows Bob the post", tone="failed"),
    ]
    return Figure(
        SequenceDiagram(["Alice", "Leader", "Follower", "Web server"], events),
        alt="The leader confirms the revocation, but replicates it slowly. Alice's "
        "new post reaches the web server first, and the follower still allows Bob.",
        caption="Alice and the leader are in Virginia, and the follower and the web "
        "server are in Sydney. The post overtakes the revocation.",
    )
