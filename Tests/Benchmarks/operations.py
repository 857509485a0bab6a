#!/usr/bin/env python3
"""Measures `weir serve` as an operator sees it. The exit status is 1 when a figure misses its target.

python3 Tests/Benchmarks/operations.py .build/release/weir [--megabytes 1024] [--seconds 600]

Backups: copies of a home of that size beside four writers. Each must verify and have every row that was acknowledged
before it began, and no insert may wait over 0.2 s.
Memory: writers, readers, subscribers and ten streams, with retention. The memory in the last tenth of the time may be
at most 10 % above that in the second. Retention is counted in whole minutes, so a short run still grows.
"""

import argparse
import contextlib
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from serve_rest import Client

WAIT_SECONDS_MAX = 0.2
GROWTH_MAX = 0.1
BATCH = 100
DEVICES = 50


@contextlib.contextmanager
def serving(binary: str, home: Path, *options: str) -> Iterator[int]:
    """Gives the REST port."""
    command = [binary, "serve", "--port", "off", "--rest-port", "0", "--home", str(home), *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield int(server.stdout.readline().rpartition(":")[2])
        finally:
            server.terminate()
    assert server.returncode == 0


@contextlib.contextmanager
def repeating(port: int, steps: list[tuple[Callable[[Client], object], float]]) -> Iterator[None]:
    """Repeats each step on a connection of its own, with a pause in seconds between two calls."""
    stop = threading.Event()

    def repeat(step: Callable[[Client], object], pause: float) -> None:
        client = Client(port)
        while not stop.wait(pause):
            step(client)

    with ThreadPoolExecutor(len(steps)) as pool:
        tasks = [pool.submit(repeat, *step) for step in steps]
        try:
            yield
        finally:
            stop.set()
        for task in tasks:
            task.result()


def output(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout


def fill(binary: str, home: Path, megabytes: int) -> None:
    """Writes random doubles, half to time-series segments and half to `dfs://` partitions."""
    rows = min(500_000, megabytes * 16_000)
    script = f"""
    create database old; create table old.t (ts timestamp, a double, b double, c double, d double)
    def part(n, first) {{
      return table(timestamp(first + 0..(n - 1)) as ts, rand(1.0, n) as a, rand(1.0, n) as b, rand(1.0, n) as c,
        rand(1.0, n) as d)
    }}
    n = {rows}; count = {max(1, round(megabytes * 2**20 / 72 / rows))}
    pt = database("dfs://old", RANGE, timestamp(long(n) * 0..count)).createPartitionedTable(part(1, 0l), `t, `ts)
    for (i in 0..(count - 1)) {{ seriesTable("old.t").append!(part(n, long(i) * n)); pt.append!(part(n, long(i) * n)) }}
    flush database old
    create database d
    create table d.t0 (ts timestamp, v int); create table d.t1 (ts timestamp, v int)
    create table d.t2 (ts timestamp, v int)
    kept = database("dfs://new", HASH, [INT, 2]).createPartitionedTable(table(1:0, [`v], [INT]), `t, `v)
    """
    output(binary, "--home", home, "-c", script)


def measure_backups(binary: str, folder: Path, megabytes: int) -> bool:
    home = folder / "home"
    fill(binary, home, megabytes)
    size = sum(path.stat().st_size for path in home.rglob("*") if path.is_file())
    print(f"home: {size / 2**20:.0f} MB")
    tables = ["d.t0", "d.t1", "d.t2", 'loadTable("dfs://new", `t)']
    acknowledged, waits = [0] * 4, [0.0] * 4

    def write(index: int, client: Client) -> None:
        numbers = range(acknowledged[index], acknowledged[index] + BATCH)
        statement = f"insert into {tables[index]} values " + " ".join(f"({n + 1}, {n})" for n in numbers)
        if index == 3:
            statement = f"tableInsert({tables[index]}, table({numbers[0]}..{numbers[-1]} as v))"
        began = time.perf_counter()
        client.rows(statement)
        waits[index] = max(waits[index], time.perf_counter() - began)
        acknowledged[index] += BATCH

    is_good = True
    with serving(binary, home) as port, repeating(port, [(partial(write, index), 0.005) for index in range(4)]):
        time.sleep(1)
        waits[:] = [0.0] * 4
        time.sleep(2)
        print(f"longest insert without a backup: {max(waits):.3f} s")
        for name in ("copy", "copy", "other"):
            waits[:] = [0.0] * 4
            before, began = list(acknowledged), time.perf_counter()
            report = output(binary, "backup", folder / name, "--home", home).strip()
            seconds = time.perf_counter() - began
            time.sleep(WAIT_SECONDS_MAX * 2)
            wait = max(waits)
            output(binary, "verify", folder / name)
            queries = (f"print(exec count(*) from {t} where v < {n})" for t, n in zip(tables, before, strict=True))
            found = output(binary, "--home", folder / name, "--read-only", "-c", "\n".join(queries))
            lost = sum(before) - sum(map(int, found.split()))
            print(
                f"{report} in {seconds:.1f} s; verified; {lost} of {sum(before)} rows lost; longest insert {wait:.3f} s"
            )
            is_good = is_good and lost == 0 and wait <= WAIT_SECONDS_MAX
    return is_good


def stream_statements() -> Iterator[str]:
    windows = ["interval(1s)", "interval(5s)", "interval(10s) sliding(2s)", "interval(2s) fill(prev)"]
    windows += [
        "session(ts, 1s)",
        "state_window(phase)",
        "event_window start with phase = 0 end with phase = 1",
        "interval(30s)",
    ]
    for index, window in enumerate(windows):
        query = f"select _wstart, count(*) n, avg(v) a from m partition by tbname {window}"
        yield f"create stream s{index} into o{index} as {query}"
    for index, trigger in enumerate(["interval(2s) sliding(2s)", "session(ts, 1s)"], len(windows)):
        query = "select _twstart, count(*) n from %%trows"
        yield f"create stream s{index} {trigger} from m partition by tbname into o{index} as {query}"


def measure_memory(binary: str, folder: Path, seconds: float) -> bool:
    (folder / "weir.cfg").write_text("timeSeriesJournalSize=4194304\n")
    samples: list[tuple[float, int]] = []

    def write(index: int, client: Client) -> None:
        now = int(time.time() * 1000)
        # Each device is silent for two seconds in ten, which ends its sessions.
        devices = [device for device in range(index, DEVICES, 2) if (now // 2000 + device) % 5]
        values = " ".join(f"({now + row}, {row}, {now // 3000 % 2})" for row in range(10))
        client.rows("insert into " + " ".join(f"d.c{n} using d.m tags ({n}) values {values}" for n in devices))

    def read(client: Client) -> None:
        client.rows("select tbname, avg(v) from d.m where ts > now - 10s partition by tbname")
        client.rows("select count(*) from d.o0 where _wstart > now - 10s")

    def sample(client: Client) -> None:
        client.connection.request("GET", "/metrics")
        lines = client.connection.getresponse().read().decode().splitlines()
        (line,) = (line for line in lines if line.startswith("weir_memory_bytes "))
        samples.append((time.monotonic() - began, int(line.split()[1])))

    with serving(binary, folder / "soak", "--config", str(folder / "weir.cfg")) as port:
        client = Client(port)
        client.rows("create database d duration 1m keep 1m")
        client.rows("create stable d.m (ts timestamp, v double, phase int) tags (device int)")
        for statement in stream_statements():
            client.rows("use d;\n" + statement)
        client.rows(
            "t = streamTable(1:0, [`v], [INT])\n"
            "enableTableShareAndPersistence(t, `ticks, cacheSize=10000, retentionMinutes=1)\n"
            "for (name in `a`b) subscribeTable(tableName=`ticks, actionName=name, handler=size, msgAsTable=true)"
        )
        began = time.monotonic()
        steps = [(partial(write, 0), 0.03), (partial(write, 1), 0.03), (read, 0.2), (read, 0.5)]
        steps += [(lambda own: own.rows("insert into ticks values (1..200)"), 0.02), (sample, min(1, seconds / 100))]
        with repeating(port, steps):
            time.sleep(seconds)
        streams = client.rows("select stream_name, status, message from information_schema.ins_streams")
        written = [client.rows(f"select count(*) from d.o{index}")[0][0] for index in range(len(streams))]
    troubled = [stream for stream in streams if stream[2]]
    tenths = [
        statistics.fmean(used for at, used in samples if tenth <= at * 10 / seconds < tenth + 1) for tenth in range(10)
    ]
    growth = tenths[9] / tenths[1] - 1
    print("memory in each tenth, MB:", " ".join(f"{used / 2**20:.0f}" for used in tenths))
    print(f"last against second: {growth:+.1%}; rows in the outputs of the streams: {written}; troubled: {troubled}")
    return growth <= GROWTH_MAX and not troubled and all(written)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("--megabytes", type=int, default=1024, help="the size of the home; 0 skips the backups")
    parser.add_argument("--seconds", type=float, default=600, help="the length of the load; 0 skips it")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        results = [
            options.megabytes == 0 or measure_backups(options.binary, Path(folder), options.megabytes),
            options.seconds == 0 or measure_memory(options.binary, Path(folder), options.seconds),
        ]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
