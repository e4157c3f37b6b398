"""The chapter's checks follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, verdict_on
from tests.effort import one_in


@pytest.mark.extended
@pytest.mark.parametrize(
    ("definition", "old", "new", "outcome"),
    one_in(
        8,
        [
            ("Broker", ">= needed", ">= 0", "violated"),
            ("Broker", "self.awaited |= followers - {self.name}", "pass", "violated"),
            (
                "Controller",
                " and request.version == self.state.version",
                "",
                "violated",
            ),
            ("Broker", "while self.state.epoch == epoch", "while True", "violated"),
            ("Broker.on_fetch", ": self.high_watermark]", ":]", "violated"),
            ("Broker.follow", "self.state.epoch != epoch", "False", "violated"),
            ("Controller", "self.disk.sync()", "pass", "violated"),
            ("Producer", "self.disk.sync()", "pass", "violated"),
            ("Consumer.handle", "await self", "self.commit(); await self", "violated"),
            ("Broker.truncate", "min(own_end, reply.end)", "reply.end", "stalled"),
            ("Broker.on_produce", "offset < self.high_watermark", "False", "stalled"),
            (
                "Controller",
                "self.every(HEARTBEAT, self.check_leader)",
                "pass",
                "stalled",
            ),
        ],
    ),
)
def test_a_harmful_edit_is_exposed(
    definition: str, old: str, new: str, outcome: str
) -> None:
    report = verdict_on("message_queue", definition, old, new)
    assert report.outcome == outcome, report


def test_the_consumer_runs_the_edited_process(capsys) -> None:
    new = '"""; print("got", record.value)'
    with edited("message_queue", "Consumer.process", 'this."""', f"this.{new}"):
        study = import_module("lessons.dataflow.message_queue.study.minimal_scenarios")
        study.consumer_crash().run(1.0)
    assert "got A" in capsys.readouterr().out
