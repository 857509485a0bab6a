"""OpenTSDB's formats, Prometheus, and the options of the line protocol."""

import json
import shutil
import signal
import struct
import subprocess
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

import pyarrow
import pytest

from conftest import Server


def test_table_name_key_and_ttl(server: Server) -> None:
    path = "/influxdb/v1/write?db=d&table_name_key=unit&ttl=3"
    assert server.start().request(path, "m,unit=pump.7,hall=a v=1 1000").status == 204
    assert server.rows("select table_name, `ttl` from information_schema.ins_tables") == [["pump_7", 3]]
    assert server.request(path, "x,unit=one v=1 1\ny,unit=one v=1 1").status == 400
    assert server.request(path, "other,unit=pump.7 v=1 1").status == 400


def test_known_series_follow_dropped_tables(server: Server) -> None:
    server.start()
    for lines in ["m,k=a v=1 1\nm,k=b v=2 1", "m,k=b v=2 1\nm,k=a v=1 1"]:
        for _ in range(3):
            assert server.request("/influxdb/v1/write?db=d", lines).status == 204
        assert server.rows("select k, v from d.m order by k") == [["a", 1], ["b", 2]]
        server.rows("drop stable d.m")


def test_opentsdb(server: Server) -> None:
    lines = "put sys.cpu 1714550400 4.5 host=a,b dc=x\nsys.cpu 1714550400123 5 dc=x host=a,b\r\nfan 1 3i8 host=a\n"
    assert server.start().request("/opentsdb/v1/put/telnet/d", lines).status == 204
    assert server.rows("select _ts, _value, host from d.sys_cpu") == [
        ["2024-05-01T08:00:00.000000000Z", 4.5, "a,b"],
        ["2024-05-01T08:00:00.123000000Z", 5, "a,b"],
    ]
    assert server.rows("describe d.fan")[1][:2] == ["_value", "TINYINT"]
    point = {"metric": "door", "timestamp": {"value": 5, "type": "ms"}, "value": "a\n\\", "tags": {"n": 2, "on": True}}
    assert server.request("/opentsdb/v1/put/json/d", json.dumps([point])).status == 204
    assert server.rows("select * from d.door") == [["1970-01-01T00:00:00.005000000Z", "a\n\\", 2, True]]
    for kind, body in [("telnet", "new 1 1 a=b\nnew 12345678901 1 a=b"), ("telnet", "new 1 1"), ("json", "[{}]")]:
        response = server.request(f"/opentsdb/v1/put/{kind}/d", body)
        assert (response.status, b"line " in response.body) == (400, True)
    assert len(server.rows("show d.stables")) == 3


def field(number: int, *parts: bytes) -> bytes:
    """A field of Protocol Buffers with fewer than 128 bytes."""
    content = b"".join(parts)
    return bytes([number << 3 | 2, len(content)]) + content


def series(job: bytes, *samples: tuple[float, int]) -> bytes:
    labels = field(1, field(1, b"__name__"), field(2, b"up")) + field(1, field(1, b"job"), field(2, job))
    return field(1, labels, *(field(2, struct.pack("<BdBB", 9, value, 16, at)) for value, at in samples))


def post(server: Server, action: str, message: bytes) -> Any:
    body = bytes([len(message), 60 << 2, len(message) - 1]) + message
    return server.request(f"/prometheus/v1/{action}/p", body, {**server.authorization(), "Content-Encoding": "snappy"})


def test_prometheus_messages(server: Server) -> None:
    stale = (float("nan"), 9)
    assert (
        post(server.start(), "remote_write", series(b"ab", (1.5, 5), (2, 7), stale) + series(b"a", (3, 5))).status
        == 202
    )
    assert server.rows("select v from p.metrics where labels->'job' = 'ab'") == [[1.5], [2], [None]]

    def read(kind: int, name: bytes, value: bytes) -> bytes:
        matcher = field(3, bytes([8, kind]), field(2, name), field(3, value))
        body = post(server, "remote_read", field(1, bytes([8, 5, 16, 100]), matcher)).body
        return pyarrow.decompress(body, body[0], "snappy", asbytes=True)

    assert read(2, b"job", b"a|x") == read(1, b"job", b"ab") == field(1, series(b"a", (3, 5)))
    assert read(0, b"absent", b"") == field(1, series(b"ab", (1.5, 5), (2, 7)), series(b"a", (3, 5)))
    assert read(3, b"job", b".*") == field(1)
    assert read(2, b"job", rb"(?i)\QA\E") == read(3, b"job", rb"\pL{2}") == field(1, series(b"a", (3, 5)))
    assert post(server, "remote_read", field(1, field(3, b"\x08\x02", field(3, rb"\y")))).status == 400
    assert post(server, "remote_write", b"\x0a\x7f").status == 400
    headers = {**server.authorization(), "Content-Encoding": "snappy"}
    assert server.request("/prometheus/v1/remote_write/p", b"\xff\xff\xff\xff\x0f\0", headers).status == 400


def wait_for(condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 120
    while not (value := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.2)
    return value


@pytest.mark.skipif(not shutil.which("prometheus"), reason="`.ci/slow prometheus` installs it")
def test_prometheus_itself(server: Server) -> None:
    """One Prometheus scrapes Weir and writes to it. A second one has only Weir to read from."""
    address = f"127.0.0.1:{server.start().rest_port}"
    account = {"basic_auth": {"username": "root", "password": "taosdata"}}
    base = f"http://{address}/prometheus/v1"
    writer = {
        "scrape_configs": [{"job_name": "weir", "scrape_interval": "1s", "static_configs": [{"targets": [address]}]}],
        "remote_write": [{"url": f"{base}/remote_write/p", "queue_config": {"batch_send_deadline": "1s"}, **account}],
    }
    reader = {"remote_read": [{"url": f"{base}/remote_read/p", "read_recent": True, **account}]}
    processes = []
    try:
        for name, settings in [("writer", writer), ("reader", reader)]:
            path = server.directory / name
            path.with_suffix(".yml").write_text(json.dumps(settings))
            words = [f"--config.file={path}.yml", f"--storage.tsdb.path={path}", "--web.listen-address=127.0.0.1:0"]
            with path.with_suffix(".log").open("w") as log:
                processes.append(subprocess.Popen(["prometheus", *words], stderr=log))
        wait_for(lambda: server.sql("select v from p.metrics where labels->'__name__' = 'up' and v = 1").get("rows"))
        reader_log = server.directory / "reader.log"
        wait_for(lambda: "ready to receive" in reader_log.read_text())
        own = reader_log.read_text().split('"Listening on" address=')[1].split()[0]
        text = urllib.parse.quote('max_over_time(up{job=~"we.r"}[5m])')
        with urllib.request.urlopen(f"http://{own}/api/v1/query?query={text}", timeout=60) as response:
            (result,) = json.load(response)["data"]["result"]
        assert (result["metric"], result["value"][1]) == ({"instance": address, "job": "weir"}, "1")
    finally:
        for process in processes:
            process.kill()
            process.wait()


def test_ttl_drops_the_tables_of_points_whoever_asks_next(server: Server) -> None:
    (server.directory / "weir.cfg").write_text("ttlUnit=1\n")
    server.start("--config", "weir.cfg", password="long secret")
    server.rows('createUser("ann", "annsword1"); create database other')
    assert server.request("/influxdb/v1/write?db=d&ttl=1", "pod,name=a v=1\npod,name=b v=2").status == 204
    assert server.request("/influxdb/v1/write?db=d", "pod,name=c v=4").status == 204
    time.sleep(1.05)
    assert server.sql("show databases", user="ann", password="annsword1")["code"] == 0
    # The drop is in the journal, so it needs no setting any more.
    server.stop(signal.SIGKILL)
    assert "cannot be applied" not in server.start(password="long secret").log.read_text()
    assert server.rows("select sum(v) from d.pod") == [[4]]
