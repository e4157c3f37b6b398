"""Regression tests for faults and edge cases in the user service."""

import json
from unittest.mock import patch

import pytest

from lessons.agreement.locks import LockServer
from lessons.agreement.replicated_kv import Limits
from lessons.capstone.user_service import (
    OutboxRelay,
    Overloaded,
    UserNotFound,
    UserRepository,
    UserServiceConfig,
)
from lessons.capstone.user_service.service import error_response
from lessons.capstone.user_service.study.checks.scenarios import world
from lessons.node import Client
from lessons.operations.gateway import HttpRequest
from lessons.sim import Simulation
from lessons.storage.distributed_sql.errors import CommitUnknown, RetryTransaction
from lessons.storage.sql_engine import SqlError
from tests.capstone.user_service.harness import Driver


@pytest.mark.extended
def test_outbox_is_relayed_despite_long_trace_headers():
    # This header is valid W3C Trace Context, and within the gateway's size limit.
    tracestate = ",".join(f"k{n}=" + '"' * 240 for n in range(32))
    traceparent = f"00-{'1' * 32}-{'1' * 16}-01"
    trace_headers = (("traceparent", traceparent), ("tracestate", tracestate))
    statuses = []

    class Visitor(Client):
        async def sign_up(self, name, headers):
            body = json.dumps({"username": name, "email": "a@example.org"}).encode()
            request = HttpRequest(
                "PUT", f"/users/{name}", headers=headers, body=body, timeout=3.0
            )
            statuses.append((await self.call("gateway", request)).status)

        async def session(self):
            await self.sleep(2.5)
            for number in range(100):
                await self.sign_up(f"u{number:03}", trace_headers)
            await self.sign_up("u100", ())

    sim = world()
    sim.add("visitor", Visitor)
    sim.at(2.4).crash("relay")
    sim.at(12.0).restart("relay")
    sim.run(25.0)
    created = sum(status in (200, 202) for status in statuses)
    assert sim.node("mail").emails_sent == created == 101


@pytest.mark.parametrize(
    ("error", "status"),
    [
        (UserNotFound("a"), 404),
        (KeyError("a"), 500),
        (Overloaded("shed"), 503),
        (SqlError("no such table"), 500),
        (RetryTransaction("conflict"), 502),
        (CommitUnknown("no reply"), 504),
    ],
)
def test_only_a_missing_user_is_404_and_only_overload_is_503(error, status):
    driver = Driver()

    with patch.object(UserRepository, "update", side_effect=error):
        response = driver.http("DELETE", "a", "version=1", to="u1")

    assert response.status == status


def test_relay_survives_the_loss_of_its_session_while_it_requests_the_lock():
    class CutOffRelay(OutboxRelay):
        requests = 0
        leading = False

        async def acquire(self, *arguments, **options):
            self.requests += 1
            if self.requests == 1:
                await self.open_session()
                sim.at(sim.now).isolate("relay")
                sim.at(sim.now + 4.0).heal()
                await self.sleep(0.01)
            return await super().acquire(*arguments, **options)

        async def lead(self, lock):
            self.leading = True
            await lock.lost

    sim = Simulation(1)
    sim.add("store", LockServer, voters=("store",), limits=Limits(idle=1.0))
    sim.add("relay", CutOffRelay, config=UserServiceConfig())
    sim.run(10.0)
    assert sim.node("relay").leading


def test_an_aborted_retry_does_not_deny_that_the_write_committed() -> None:
    assert b"may have committed" in error_response(RetryTransaction("conflict")).body
