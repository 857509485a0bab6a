#!/usr/bin/env python3
"""Measures `weir serve --cluster` with DolphinDB's Python client, on Linux.

pip install dolphindb
python Tests/Benchmarks/served_cluster.py .build/release/weir [SECONDS] [--faults-only] [--home]

SECONDS is the time under random faults, 300 by default. The exit status is 1 when a row is lost, repeated or out of
order, or when the server fails or a sanitizer reports.
"""

import argparse
import contextlib
import multiprocessing
import os
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from multiprocessing.queues import Queue
from multiprocessing.synchronize import Event
from pathlib import Path

import dolphindb as ddb
import numpy as np
import pandas as pd

HOST = "127.0.0.1"
NODES = ["NODE1", "NODE2", "NODE3"]
# Faults a second. Each lasts up to three election timeouts.
FAULTS = {"crash": 0.06, "powerFailure": 0.01, "pause": 0.03, "isolation": 0.04, "partition": 0.02, "oneWay": 0.02}
FAULTS |= {"deafness": 0.01, "swizzle": 0.01, "slowDisk": 0.02, "badNetwork": 0.02, "transfer": 0.04}
WRITERS = 4
Ports = dict[str, int]


@contextlib.contextmanager
def serving(binary: str, has_home: bool = False) -> Iterator[tuple[int, Ports]]:
    """The process id and the ports of a cluster of three nodes, whose election timeout is one second."""
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        (directory / "cluster.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n")
        command = [binary, "serve", "--cluster", f"{name}/cluster.cfg", "--port", "0", "--rest-port", "0"]
        command += ["--home", f"{name}/home" if has_home else ":memory:"]
        with (directory / "errors").open("w") as errors:
            server = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True)
        try:
            ports = {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", server.stdout.readline())}
            yield server.pid, ports
        finally:
            server.terminate()
            status = server.wait()
            print((text := (directory / "errors").read_text()), end="")
        assert status == 0 and "Sanitizer" not in text, f"the server has ended with status {status}"


def connect(ports: Ports, node: str) -> ddb.Session:
    return ddb.Session(HOST, ports[node], "admin", "123456")


def follow(ports: Ports) -> ddb.Session:
    """A session that follows the leader."""
    session = ddb.Session()
    sites = [f"{HOST}:{ports[node]}" for node in NODES]
    assert session.connect(HOST, ports["NODE1"], "admin", "123456", highAvailability=True, highAvailabilitySites=sites)
    return session


def processor_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")")[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure_times(binary: str) -> None:
    start = time.perf_counter()
    with serving(binary) as (pid, ports):
        controller = connect(ports, "wire")
        controller.run("getStreamingLeader(11)")
        print(f"ready with a leader: {time.perf_counter() - start:.2f} s (at most 3)")
        used = processor_seconds(pid)
        time.sleep(10)
        print(f"idle: {(processor_seconds(pid) - used) * 10:.1f} % of a core (under 3)")
        session = follow(ports)
        session.run("haStreamTable(11, table(1:0, [`id], [INT]), `trades, 100000)")
        times = []
        for _ in range(10):
            leader = controller.run("getStreamingLeader(11)")
            start = time.perf_counter()
            controller.run(f"stopDataNode(`{leader})")
            session.run("insert into trades values (1)")
            times.append(time.perf_counter() - start)
            controller.run(f"startDataNode(`{leader}); sleep(300)")
        median = statistics.median(times)
        print(f"a write after the leader has stopped: median {median:.2f} s, longest {max(times):.2f} s (at most 3)")


def measure_rate(binary: str, batches: int) -> None:
    with serving(binary) as (_, ports):
        session = connect(ports, connect(ports, "wire").run("getStreamingLeader(11)"))
        shape = "1:0, `id`sym`price, [LONG, SYMBOL, DOUBLE]"
        session.run(f"share streamTable({shape}) as plain; haStreamTable(11, table({shape}), `replicated, 100000)")
        random = np.random.default_rng(1)
        symbols = [f"S{number}" for number in random.integers(0, 50, 1000)]
        batch = pd.DataFrame({"id": np.arange(1000), "sym": symbols, "price": random.random(1000)})
        rates: dict[str, list[float]] = {"plain": [], "replicated": []}
        for _ in range(5):
            for table, found in rates.items():
                start = time.perf_counter()
                for _ in range(batches):
                    session.run(f"tableInsert{{{table}}}", batch)
                found.append(batches * 1000 / (time.perf_counter() - start))
        plain, replicated = (statistics.median(found) for found in rates.values())
        print(f"batches of 1,000 rows: {plain:,.0f} rows/s plain, {replicated:,.0f} replicated, ", end="")
        print(f"ratio {replicated / plain:.2f} (at least 0.33)")


def write(ports: Ports, writer: int, stop: Event, results: Queue) -> None:
    """Inserts ascending numbers, and reports the acknowledged ones and the errors."""
    session, acknowledged, errors = follow(ports), [], []
    number = writer
    while not stop.is_set():
        number += WRITERS
        try:
            session.run(f"insert into trades values ({number})")
            acknowledged.append(number)
        except RuntimeError as error:
            errors.append(str(error))
        time.sleep(0.002)
    results.put((writer, acknowledged, errors))


def subscribe(ports: Ports, uses_backups: bool, counts: Queue, results: Queue) -> None:
    """Receives rows until it has as many as the table, or none comes for a minute."""
    session, received = ddb.Session(), []
    session.enableStreaming()
    options = {"backupSites": [f"{HOST}:{ports[node]}" for node in NODES]} if uses_backups else {}
    address = (HOST, ports["NODE2"])
    session.subscribe(*address, lambda row: received.append(row[0]), "trades", "a", offset=0, resub=True, **options)
    results.put("subscribed")
    count, end = counts.get(), time.monotonic() + 60
    while len(received) < count and time.monotonic() < end:
        time.sleep(0.1)
    results.put(received)
    session.unsubscribe(*address, "trades", "a")


def check_faults(binary: str, seconds: float, has_home: bool) -> None:
    context = multiprocessing.get_context("spawn")
    with serving(binary, has_home) as (_, ports):
        controller = connect(ports, "wire")
        controller.run("runScriptOnNode(`NODE1, 'haStreamTable(11, table(1:0, [`id], [INT]), `trades, 0); NULL')")
        stop, written, counts, received = context.Event(), context.Queue(), context.Queue(), context.Queue()
        for uses_backups in [False, True]:
            context.Process(target=subscribe, args=(ports, uses_backups, counts, received), daemon=True).start()
            received.get(timeout=120)
        for writer in range(WRITERS):
            context.Process(target=write, args=(ports, writer, stop, written), daemon=True).start()
        while controller.run(f"rpc(`NODE1, def() {{ return exec nunique(id % {WRITERS}) from trades }})") < WRITERS:
            time.sleep(0.1)
        controller.run(f"startNemesis(dict({list(FAULTS)}, {list(FAULTS.values())}))")
        time.sleep(seconds)
        controller.run("stopNemesis(); sleep(3500)")
        stop.set()
        reports = [report[1:] for report in sorted(written.get(timeout=120) for _ in range(WRITERS))]
        table = follow(ports).run("raftReadBarrier(11); exec id from trades").tolist()
        for _ in range(2):
            counts.put(len(table))
        deliveries = [received.get(timeout=120) for _ in range(2)]
        terms = controller.run("checkSimInvariants(); max(getRaftStatus(11).term)")
    errors = [error for _, found in reports for error in found]
    count = sum(len(acknowledged) for acknowledged, _ in reports)
    print(f"{seconds:.0f} s of faults: {terms} terms, {count} rows acknowledged, {len(errors)} outcomes unknown")
    assert all("outcome is unknown" in error for error in errors), errors
    for writer, (acknowledged, _) in enumerate(reports):
        own = [number for number in table if number % WRITERS == writer]
        assert set(acknowledged) <= set(own), "an acknowledged row is lost"
        assert own == sorted(set(own)), "a row is repeated or out of order"
    assert all(rows == table for rows in deliveries), f"{list(map(len, deliveries))} rows of {len(table)} have arrived"
    print("every acknowledged row is in the table, and both subscribers have the table, once and in order")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("seconds", nargs="?", type=float, default=300)
    parser.add_argument("--faults-only", action="store_true", help="skip the times and the rate")
    parser.add_argument("--home", action="store_true", help="keep the disks in a home during the faults")
    parser.add_argument("--batches", type=int, default=1000, help="the batches of each measurement of the rate")
    arguments = parser.parse_args()
    if not arguments.faults_only:
        measure_times(arguments.binary)
        measure_rate(arguments.binary, arguments.batches)
    check_faults(arguments.binary, arguments.seconds, arguments.home)


if __name__ == "__main__":
    main()
