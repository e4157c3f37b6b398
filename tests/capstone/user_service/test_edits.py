"""The chapter's scenarios follow a reader's edit of the assembly."""

from importlib import import_module

import pytest

from tests.edits import edited

pytestmark = pytest.mark.extended
STUDY = "lessons.capstone.user_service.study"


def test_the_person_on_call_keeps_a_route_that_the_reader_has_added() -> None:
    routes = '(route, Route("/search", "users"))'
    with edited("user_service", "Assembly.front", "(route,)", routes):
        sim = import_module(f"{STUDY}.production").production()
        for enabled, added in ((True, {"/users"}), (False, set())):
            sim.at(sim.now + 0.1).ask("you", "limit", [enabled])
            sim.run(sim.now + 0.2)
            paths = {route.path for route in sim.node("gateway1").table.routes}
            assert paths == {"/", "/search", *added}


def test_giving_up_is_not_reported_as_a_success(monkeypatch) -> None:
    with edited("user_service", "Assembly", "cache_lease = 0.5", "cache_lease = 9.0"):
        study = import_module(f"{STUDY}.experiments")
        monkeypatch.setattr(study, "PATIENCE", 2.0)
        assert study.time_to_success(study.Assembly, study.LEFTOVERS[0]) == "over 2"


def test_instances_keep_their_own_settings_and_repository() -> None:
    ours = 'type("Ours", (users.UserRepository,), {"is_ours": True})'
    config = f"config=replace(self.config(), pool_size=7, repository_class={ours})"
    with edited("user_service", "Assembly.front", "config=self.config()", config):
        sim = import_module(f"{STUDY}.production").production()
        sim.run(0.001)
    assert sim.node("u1").config.pool_size == 7
    assert sim.node("u1").config.repository_class.is_ours
