"""The opening's picture agrees with its run."""

from itertools import groupby

from lessons.operations.monitoring.study.minimal_scenarios import FLAPPING, cluster
from lessons.operations.monitoring.study.view import draw
from lessons.viz.draw import Column, Moment


def test_a_host_that_has_not_started_is_not_drawn_as_crashed() -> None:
    moment = Moment(cluster(FLAPPING).run(until=820))
    texts = (" ".join(Column([draw(moment)]).describe()) for _ in moment.replay())
    phases = groupby("logins fail" in text for text in texts)
    assert [has_crashed for has_crashed, _ in phases] == [False, True]
