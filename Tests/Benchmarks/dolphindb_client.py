#!/usr/bin/env python3
"""Measures `weir serve` with DolphinDB's Python client, on Linux.

pip install dolphindb redis     # and redis-server on the PATH, for the comparison of round trips
python Tests/Benchmarks/dolphindb_client.py .build/release/weir
"""

import contextlib
import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import dolphindb as ddb
import numpy as np
import pandas as pd
import redis

HOST = "127.0.0.1"


@contextlib.contextmanager
def running(*command: str) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def microseconds(request: Callable[[], object]) -> float:
    """The median time of a request."""
    times = []
    for _ in range(10_000):
        start = time.perf_counter()
        request()
        times.append(time.perf_counter() - start)
    return statistics.median(times) * 1e6


def redis_microseconds() -> float:
    with socket.create_server((HOST, 0)) as probe:
        port = probe.getsockname()[1]
    with running("redis-server", "--bind", HOST, "--port", str(port), "--save", ""):
        time.sleep(0.5)
        return microseconds(redis.Redis(HOST, port).ping)


def processor_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def transfer(name: str, pid: int, request: Callable[[], object]) -> None:
    wall, client, server = time.perf_counter(), time.process_time(), processor_seconds(pid)
    request()
    print(
        f"{name}: {time.perf_counter() - wall:.2f} s; processor time of the server "
        f"{processor_seconds(pid) - server:.2f} s, of the client {time.process_time() - client:.2f} s"
    )


def subscription(session: ddb.Session, port: int, rows: int = 5_000_000) -> None:
    session.run("share streamTable(1:0, `ts`sym`price`qty, [TIMESTAMP, SYMBOL, DOUBLE, LONG]) as ticks")
    session.run(
        "batch = table(now() + 0..999 as ts, symbol(take(`A`B, 1000)) as sym, rand(1.0, 1000) as p, 1..1000 as q)"
    )
    received, done = 0, threading.Event()

    def handle(frame: pd.DataFrame) -> None:
        nonlocal received
        received += len(frame)
        if received >= rows:
            done.set()

    session.enableStreaming()
    session.subscribe(HOST, port, handle, "ticks", "speed", msgAsTable=True, batchSize=10_000, throttle=0.01)
    start = time.perf_counter()
    session.run(f"for (i in 0:{rows // 1000}) ticks.append!(batch)")
    if not done.wait(120):
        raise TimeoutError(f"only {received} of {rows} rows arrived")
    print(f"subscriber: {rows / (time.perf_counter() - start) / 1e6:.1f} million rows a second")
    session.unsubscribe(HOST, port, "ticks", "speed")


def main(binary: str) -> None:
    with (
        tempfile.TemporaryDirectory() as home,
        running(binary, "serve", "--home", home, "--port", "0", "--rest-port", "off") as server,
    ):
        assert server.stdout is not None
        port = int(server.stdout.readline().split()[1].rpartition(":")[2])
        session = ddb.Session(HOST, port, "admin", "123456")
        print(f"round trip of 1 + 1: {microseconds(lambda: session.run('1 + 1')):.0f} us")
        if shutil.which("redis-server"):
            print(f"round trip of PING to Redis: {redis_microseconds():.0f} us")
        number = np.arange(10_000_000)
        frame = pd.DataFrame({"a": number, "b": number * 3, "c": number / 2, "d": number / 3, "e": number / 7})
        transfer("10 million rows from pandas", server.pid, lambda: session.upload({"t": frame}))
        transfer("10 million rows to pandas", server.pid, lambda: session.run("t"))
        subscription(session, port)


if __name__ == "__main__":
    main(sys.argv[1])
