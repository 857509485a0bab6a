#!/usr/bin/env python3
"""Measures `weir serve` on TDengine's port: the start, a round trip, the line protocol, bound inserts, many sessions.

python3 Tests/Benchmarks/serve_rest.py .build/release/weir [SECONDS_OF_MANY_SESSIONS [--sessions-only]]
"""

import base64
import contextlib
import http.client
import json
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HEADERS = {"Authorization": "Basic " + base64.b64encode(b"root:taosdata").decode()}
WRITE = "/influxdb/v1/write?db=m"
BATCH = 5000
SESSIONS = 200


class Client:
    def __init__(self, port: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port)

    def post(self, path: str, body: bytes) -> bytes:
        self.connection.request("POST", path, body, HEADERS)
        response = self.connection.getresponse()
        answer = response.read()
        assert response.status < 300, answer
        return answer

    def rows(self, statement: str) -> list[list[object]]:
        answer = json.loads(self.post("/rest/sql", statement.encode()))
        assert answer["code"] == 0, answer
        return answer["data"]


def processor_seconds(pid: int) -> float:
    """The processor time of another process, from its clock in Linux."""
    return time.clock_gettime(~pid << 3 | 2)


@contextlib.contextmanager
def serving(binary: str) -> Iterator[tuple[int, int]]:
    """Gives the REST port and the process id."""
    with tempfile.TemporaryDirectory() as home:
        command = [binary, "serve", "--port", "0", "--rest-port", "0", "--home", home]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
            try:
                yield int(server.stdout.readline().rpartition(":")[2]), server.pid
            finally:
                server.terminate()
        assert server.returncode == 0


def measure_start(binary: str) -> None:
    times = []
    for _ in range(21):
        began = time.perf_counter()
        with serving(binary):
            times.append(time.perf_counter() - began)
    print(f"ready after {statistics.median(times) * 1e3:.1f} ms")


def measure_round_trips(binary: str) -> None:
    with serving(binary) as (port, _):
        client, times = Client(port), []
        for _ in range(5000):
            began = time.perf_counter()
            client.post("/rest/sql", b"select 1")
            times.append(time.perf_counter() - began)
    print(f"select 1: {statistics.median(times) * 1e6:.0f} us, with Python's http.client")


def measure_lines(binary: str, series: int, count: int = 2_000_000) -> None:
    def line(number: int) -> str:
        tags = f"host=h{number % series},region=r{number % series % 7}"
        return (
            f"cpu,{tags} idle={number % 1000 / 10},user={number % 77}.5,tasks={number}i {1714550400 * 10**9 + number}\n"
        )

    batches = ["".join(map(line, range(start, start + BATCH))).encode() for start in range(0, count, BATCH)]
    with serving(binary) as (port, _):
        client, began = Client(port), time.perf_counter()
        for batch in batches:
            client.post(WRITE, batch)
        seconds = time.perf_counter() - began
        assert client.rows("select count(*) from m.cpu") == [[count]]
    print(f"line protocol, {series} series: {count / seconds / 1e6:.2f} million points a second")


class Socket:
    """A connection to /ws whose messages are made before the clock starts."""

    def __init__(self, port: int) -> None:
        link = socket.create_connection(("127.0.0.1", port))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = link.makefile("rwb")
        self.file.write(
            b"GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
        )
        self.file.flush()
        while self.file.readline().strip():
            pass

    def send(self, opcode: int, payload: bytes) -> None:
        self.file.write(struct.pack(">BBQI", 0x80 | opcode, 0xFF, len(payload), 0) + payload)
        self.file.flush()
        size = self.file.read(2)[1]
        answer = json.loads(self.file.read(int.from_bytes(self.file.read(2), "big") if size == 126 else size))
        assert answer["code"] == 0, answer

    def act(self, action: str, **arguments: object) -> None:
        self.send(1, json.dumps({"action": action, "args": arguments}).encode())


def bind_message(tables: dict[int, list[int]]) -> bytes:
    """The message 9 of stmt2, with the points of `measure_lines` by the number of their series."""

    def column(code: int, form: str, values: list[float] | list[int]) -> bytes:
        data = struct.pack(f"<{len(values)}{form}", *values)
        rest = struct.pack("<II", code, len(values)) + bytes(len(values) + 1) + struct.pack("<I", len(data)) + data
        return struct.pack("<I", 4 + len(rest)) + rest

    def section(form: str, parts: list[bytes]) -> bytes:
        return struct.pack(f"<{len(parts)}{form}", *map(len, parts)) + b"".join(parts)

    def columns(numbers: list[int]) -> bytes:
        return (
            column(9, "q", [1714550400 * 10**9 + number for number in numbers])
            + column(7, "d", [number % 1000 / 10 for number in numbers])
            + column(7, "d", [number % 77 + 0.5 for number in numbers])
            + column(5, "q", numbers)
        )

    names = section("H", [f"h{table}\0".encode() for table in tables])
    tags = section("I", [column(4, "i", [table]) + column(4, "i", [table % 7]) for table in tables])
    body = names + tags + section("I", [*map(columns, tables.values())])
    header = struct.pack("<7I", 28 + len(body), len(tables), 2, 4, 28, 28 + len(names), 28 + len(names + tags))
    return struct.pack("<QQQHi", 0, 1, 9, 1, -1) + header + body


def measure_bound_inserts(binary: str, series: int, count: int = 2_000_000) -> None:
    batches = []
    for start in range(0, count, BATCH):
        tables: dict[int, list[int]] = {}
        for number in range(start, start + BATCH):
            tables.setdefault(number % series, []).append(number)
        batches.append(bind_message(tables))
    with serving(binary) as (port, _):
        client, link = Client(port), Socket(port)
        client.rows("create database m precision 'ns'")
        client.rows("create stable m.cpu (ts timestamp, idle double, busy double, tasks bigint) tags (h int, r int)")
        link.act("conn", user="root", password="taosdata", db="m")
        link.act("stmt2_init")
        link.act("stmt2_prepare", stmt_id=1, sql="insert into ? using cpu tags (?, ?) values (?, ?, ?, ?)")
        began = time.perf_counter()
        for batch in batches:
            link.send(2, batch)
            link.act("stmt2_exec", stmt_id=1)
        seconds = time.perf_counter() - began
        assert client.rows("select count(*) from m.cpu") == [[count]]
    print(f"bound inserts, {series} series: {count / seconds / 1e6:.2f} million rows a second")


def measure_sessions(binary: str, seconds: float) -> None:
    """Each session overwrites its 100 rows in turn, so that the data does not grow. The time 0 would mean now."""

    def work(number: int) -> int:
        client, step = Client(port), 0
        while time.monotonic() < end:
            client.post(WRITE, f"cpu,n={number} v={step}i {1 + step % 100}".encode())
            step += 1
            rows = client.rows(f"select count(*), max(v) from m.cpu where n = '{number}'")
            assert rows == [[min(step, 100), step - 1]], f"session {number} has {rows} after {step} writes"
        return 2 * step

    with serving(binary) as (port, process), ThreadPoolExecutor(SESSIONS) as pool:
        end, sizes = time.monotonic() + seconds, []
        results = pool.map(work, range(SESSIONS))
        for _ in range(6):
            time.sleep(seconds / 6)
            sizes.append(int(Path(f"/proc/{process}/statm").read_text().split()[1]) // 256)
        print(f"{SESSIONS} sessions: {sum(results)} requests in {seconds:.0f} s, resident MiB {sizes}")


if __name__ == "__main__":
    if "--sessions-only" not in sys.argv:
        measure_start(sys.argv[1])
        measure_round_trips(sys.argv[1])
        for series_count in (100, 10_000):
            measure_lines(sys.argv[1], series_count)
            measure_bound_inserts(sys.argv[1], series_count)
    measure_sessions(sys.argv[1], float(sys.argv[2]) if len(sys.argv) > 2 else 60)
