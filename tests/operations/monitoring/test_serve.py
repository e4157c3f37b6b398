"""``lessons serve monitoring`` with prometheus_client, promtool and hostile input."""

from __future__ import annotations

import time
from collections.abc import Iterator

import httpx
import pytest

from lessons.operations.monitoring.study.transports import Response
from tests.operations.monitoring.transports import http_server
from tests.serving import (
    DEADLINE,
    Served,
    check_http_credentials,
    check_served_during_promql,
    exposed,
    guide_block,
    serving,
    wait_until,
)


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    with serving("monitoring", tmp_path_factory.mktemp("monitoring")) as served:
        yield served


@pytest.fixture(scope="module")
def api(served: Served) -> Iterator[httpx.Client]:
    url = f"{served.url}/api/v1"
    with httpx.Client(base_url=url, timeout=DEADLINE, trust_env=False) as client:
        yield client


def query(api: httpx.Client, promql: str) -> list:
    response = api.post("query", data={"query": promql})
    return response.raise_for_status().json()["data"]["result"]


def test_the_commands_on_the_page_scrape_a_prometheus_client_program(served) -> None:
    output = served.run_page("curl", other_ports=[9464])
    assert '{"metric":{"instance":"app"},"value":[' in output
    assert '{"metric":{"__name__":"up","instance":"app"},"value":[' in output


def test_promtool_reads_every_endpoint(served, api) -> None:
    served.require("promtool")
    wait_until(lambda: query(api, 'up{instance="host"}'), "the first scrape")
    end = int(time.time()) + 1
    output = served.shell(
        f"promtool query instant {served.url} '6 * 7'\n"
        f"promtool query range --end={end} --step=1s {served.url} 'group(up)'\n"
        f"promtool query series --match=up {served.url}\n"
        f"promtool query labels {served.url} __name__"
    )
    assert "scalar: 42" in output
    assert f"1 @[{end}]" in output
    assert '{__name__="up", instance="host"}' in output
    assert "\nscrape_duration_seconds\n" in output


@pytest.mark.long
def test_a_target_survives_restarts_and_malformed_metrics(served, api) -> None:
    metrics = ["queue_length 3\n"]
    with http_server(lambda *_: Response("text/plain", metrics[-1])) as url:
        api.put("target", data={"url": url}).raise_for_status()
        served.shell("lessons kill app; lessons kill monitor; lessons restart")
        metrics.append("queue_length 4\n")
        wait_until(lambda: query(api, "queue_length == 4"), "a scrape")
        metrics.append("<html>{{{")
        wait_until(lambda: query(api, 'up{instance="app"} == 0'), "a failed scrape")
        metrics.append(f'cpu{{cmdline="{"x" * 1500}"}} 1\n')
        wait_until(lambda: "cmdline" in api.get("targets").text, "the reason")
        assert api.delete("target").status_code == 204
    wait_until(lambda: not query(api, 'up{instance="app"}'), "the stale marker")
    wait_until(lambda: '"app"' not in api.get("targets").text, "its removal")
    assert api.delete("target").status_code == 400


def test_a_slow_target_is_up(api) -> None:
    def respond(*_: object) -> Response:
        time.sleep(0.8)
        return Response("text/plain", "slow 1\n")

    with http_server(respond) as url:
        api.put("target", data={"url": url}).raise_for_status()
        wait_until(lambda: query(api, "slow"), "a scrape")
        api.delete("target").raise_for_status()


@pytest.mark.parametrize(
    "url", ["", "file:///etc/passwd", "http://a b", "http://a:99999", "http://u:p@a"]
)
def test_a_bad_target_is_rejected(api, url: str) -> None:
    response = api.put("target", data={"url": url})
    assert (response.status_code, response.json()["errorType"]) == (400, "bad_data")


def test_a_bad_query_is_rejected_and_the_monitor_continues(api) -> None:
    for path in (
        "query?query=sum(",
        r'query?query=absent(up{a="\ud800"})',
        "query_range?query=1&start=0&end=1e9&step=1",
        "series?match[]=1",
        "labels?start=2&end=1",
    ):
        assert api.get(path).status_code == 400, path
    assert api.post("query", content=bytes(100_000)).status_code == 413
    assert api.post("write").status_code == 404
    assert query(api, "1")[1] == "1"


def test_an_exposed_adapter_requires_the_password(served: Served) -> None:
    with exposed(served) as public:
        check_http_credentials(public, "/api/v1/labels")
        assert '"status":"success"' in public.shell(public.usage[0])


def test_an_expensive_query_delays_no_other_client(served, api) -> None:
    check_served_during_promql(served, lambda: query(api, "up"))


def test_a_new_rule_fires_and_is_listed_everywhere(served, api) -> None:
    served.require("curl")
    served.shell(guide_block("monitoring").replace("9091", str(served.port)))
    wait_until(lambda: "HostIsUp" in api.get("alerts").text, "the alert")
    (group,) = api.get("rules").json()["data"]["groups"]
    states = {rule["name"]: rule.get("state") for rule in group["rules"]}
    assert states["HostIsUp"] == "firing" and "inactive" in states.values()
    for path in ("", "rules", "alerts"):
        assert "HostIsUp" in api.get(f"{served.url}/{path}").text


def test_dashboards_are_served_and_errors_reach_the_status(served, api) -> None:
    url = f"{served.url}/dashboards"
    assert "machines" in api.get(url).json()
    page = api.get(f"{url}/machines").text
    assert "image/svg+xml" in page and '"refresh" content="4"' in page
    assert api.get(f"{url}/nonsense").status_code == 400
    assert "monitor: replied invalid_argument" in served.shell("lessons status", False)
    for body in (b"", b"[]", b'{"a": 1}', b"\xff"):
        assert api.post(f"{served.url}/silences", content=body).status_code == 400
