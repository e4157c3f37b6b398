"""The replicated key-value store and Valkey under redis-benchmark."""

from __future__ import annotations

from functools import partial

from benchmarks.report import Report
from benchmarks.services.harness import compare, reported_rate, served
from benchmarks.timing import machine_load
from lessons.ports import LOOPBACK
from lessons.real import valkey
from lessons.real.binaries import Binary

REDIS_BENCHMARK = Binary(
    "redis-benchmark", "redis-benchmark", "LESSONS_REDIS_BENCHMARK"
)
#: The tool measures whole milliseconds, so Valkey needs this many times more requests.
VALKEY_FACTOR = 10


def measure(repetitions: int, long: bool, requests: int = 400) -> Report:
    program = str(REDIS_BENCHMARK.find())
    durable = valkey(appendonly="yes", appendfsync="always")
    with durable as real, served("replicated_kv") as ours:

        def rate(test: str, clients: int, port: int) -> float:
            count = requests if port == ours else VALKEY_FACTOR * requests
            options = f"-h {LOOPBACK} -p {port} -a {real.primary.password} --csv "
            options += f"-t {test} -c {clients} -n {count} -r 100 -d 100"
            return reported_rate([program, *options.split()], rf'"{test}","([\d.]+)"')

        workloads = {
            "SET, 1 client": partial(rate, "SET", 1),
            "SET, 16 clients": partial(rate, "SET", 16),
            "GET, 1 client": partial(rate, "GET", 1),
            "GET, 16 clients": partial(rate, "GET", 16),
        }
        rate("SET", 16, ours)  # This waits for the first election.
        table, ratios = compare(
            workloads, ours, real.primary.port, "Valkey", repetitions
        )
    return Report(
        name="redis_benchmark",
        title="the replicated key-value store through its adapter",
        workload=(
            "redis-benchmark writes and reads 100 keys with values of 100 bytes. Both "
            "stores sync each write before they acknowledge it. " + machine_load()
        ),
        unit="requests per second of elapsed time",
        rows=table,
        ratios=ratios,
        conclusion=(
            "Each of our requests passes through the adapter to a Raft group of three "
            "processes. Valkey is a single unreplicated server."
        ),
        repetitions=repetitions,
    )
