"""Transfers through a relay that cuts, stalls and shortens replies: the result is complete, or it is an error."""

import http.server
import json
import os
import subprocess
import threading
from functools import partial
from urllib.parse import parse_qsl, unquote, urlsplit

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from conftest import BINARY
from peers import HOST, certificate, printed, weir
from relay import Relay
from test_copy import copy

ROWS = b"a\n" + b"".join(b"%d\n" % n for n in range(2000))
TOTAL = str(sum(range(2000)))


class KeepingServer(http.server.ThreadingHTTPServer):
    """Keeps connections open. `statuses` answers the next requests, and `answer` all others."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self):
            sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.requests.append(f"{self.command} {unquote(self.path)}")
            status = self.server.statuses.pop(0) if self.server.statuses else None
            status, body = (status, b"later") if status else self.server.answer(self.command, self.path, sent)
            self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

        do_PUT = do_POST = do_DELETE = do_GET

    def __init__(self, answer, tls=None):
        super().__init__((HOST, 0), self.Handler)
        self.answer, self.requests, self.statuses = answer, [], []
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def handle_error(self, *_):
        """The relay breaks connections on purpose."""

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Bucket(dict):
    """The objects of the bucket `b`, by their keys. A listing has 50 entries on a page."""

    def __call__(self, method, target, sent):
        url = urlsplit(target)
        key, query = unquote(url.path)[3:], dict(parse_qsl(url.query, keep_blank_values=True))
        if "list-type" in query:
            return 200, self.listing(query["prefix"], "delimiter" in query, int(query.get("continuation-token", 0)))
        if "uploads" in query:
            self.parts = {}
            return 200, b"<UploadId>u</UploadId>"
        if "partNumber" in query:
            self.parts[query["partNumber"]] = sent
        elif method != "GET":
            self[key] = sent if method == "PUT" else b"".join(self.parts.values())
        elif key not in self:
            return 404, b""
        return 200, self[key] if method == "GET" else b"<CompleteMultipartUploadResult/>"

    def listing(self, prefix, is_delimited, start):
        entries = {}
        for key in sorted(key for key in self if key.startswith(prefix)):
            folder, slash, _ = key[len(prefix) :].partition("/")
            if slash and is_delimited:
                entries[f"<CommonPrefixes><Prefix>{prefix}{folder}/</Prefix></CommonPrefixes>"] = None
            else:
                entries[f"<Contents><Key>{key}</Key><Size>{len(self[key])}</Size></Contents>"] = None
        more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{start + 50}</NextContinuationToken>"
        page = "".join(list(entries)[start : start + 50]) + more * (len(entries) > start + 50)
        return f"<ListBucketResult>{page}</ListBucketResult>".encode()


@pytest.fixture
def s3(monkeypatch):
    with KeepingServer(Bucket()) as server, Relay(server.server_port) as server.relay:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            monkeypatch.delenv(name)
        monkeypatch.setenv("AWS_ENDPOINT_URL", f"http://{HOST}:{server.relay.port}")
        yield server


def started(folder, *words, **variables):
    return subprocess.Popen([BINARY, *words], cwd=folder, env={**os.environ, "LD_PRELOAD": "", **variables})


def test_https_is_complete_after_a_cut_or_a_busy_server(tmp_path):
    with KeepingServer(lambda *_: (200, ROWS), certificate(tmp_path, "a")) as web, Relay(web.server_port) as relay:
        script = f'sum(loadText("https://{HOST}:{relay.port}/a.csv").a)'
        run = partial(printed, tmp_path, script, SSL_CERT_FILE="a.pem")
        assert run() == [TOTAL]
        for offset in relay.cuts(5):
            assert run() == [TOTAL], offset
        web.statuses = [429, 503]
        assert run() == [TOTAL]
        relay.interrupt(5000, partial(started, tmp_path, "-c", script, SSL_CERT_FILE="a.pem"))


def test_a_cut_within_the_headers_is_no_empty_file(tmp_path):
    with KeepingServer(lambda *_: (200, ROWS)) as web, Relay(web.server_port) as relay:
        for offset in (2, 7, 12, 16, 30, 39):
            relay.arm(offset)
            assert printed(tmp_path, f'sum(loadText("http://{HOST}:{relay.port}/a.csv").a)') == [TOTAL], offset


def test_a_repeated_download_discards_its_first_bytes(tmp_path):
    bodies = [b"a\n7\n", ROWS]
    with KeepingServer(lambda *_: (200, bodies.pop())) as web, Relay(web.server_port) as relay:
        relay.arm(5000)
        assert printed(tmp_path, f'loadText("http://{HOST}:{relay.port}/a.csv").a') == ["[7]"]


def test_http_client_is_never_repeated(tmp_path):
    with KeepingServer(lambda *_: (200, b"")) as web, Relay(web.server_port) as relay:
        call = f'httpClient::httpGet("http://{HOST}:{relay.port}/").responseCode\n'
        web.statuses = [503]
        assert printed(tmp_path, call * 2) == ["503", "200"] and relay.connections == 2
        relay.arm(0)
        assert "has failed" in weir(tmp_path, call).stderr and len(web.requests) == 3


def test_s3_is_complete_after_a_cut(s3, tmp_path):
    s3.answer.update({f"t/d={day}/0.csv": b"a\n%d\n" % day for day in range(4)})
    script = 't = select * from "s3://b/t"; saveText(t, "s3://b/out.csv"); sum(t.a)'
    assert printed(tmp_path, script) == ["6"] and s3.relay.connections == 1
    for offset in s3.relay.cuts(6):
        whole = s3.answer.pop("out.csv")
        assert printed(tmp_path, script) == ["6"] and s3.answer["out.csv"] == whole, offset
    s3.relay.interrupt(300, partial(started, tmp_path, "-c", script))


def test_an_upload_in_parts_outlasts_a_cut(s3, tmp_path):
    script = 'saveTextFile(repeat(repeat("x", 65536), 257), "s3://b/a")'
    printed(tmp_path, script)
    for offset in s3.relay.cuts(4):
        del s3.answer["a"]
        printed(tmp_path, script)
        assert s3.answer["a"] == b"x" * 65536 * 257, offset


@pytest.mark.parametrize(
    ("request_start", "status", "code"),
    [("POST /b/a?uploadId", 200, "InternalError"), ("PUT", 400, "RequestTimeout"), ("PUT", 408, "")],
)
def test_s3_is_asked_again_after_a_passing_error(s3, tmp_path, request_start, status, code):
    bucket, failures = s3.answer, [(status, f"<Error><Code>{code}</Code></Error>".encode())]

    def answer(method, target, sent):
        fails = failures and f"{method} {target}".startswith(request_start)
        return failures.pop() if fails else bucket(method, target, sent)

    s3.answer = answer
    printed(tmp_path, 'saveTextFile(repeat(repeat("x", 65536), 257), "s3://b/a")')
    assert not failures and bucket["a"] == b"x" * 65536 * 257


def test_a_shortened_object_is_an_error(s3, tmp_path):
    bucket = Bucket({"t/a.csv": ROWS})
    s3.answer = lambda method, path, sent: (200, ROWS[:500]) if path.endswith(".csv") else bucket(method, path, sent)
    assert "fewer bytes" in weir(tmp_path, 'select * from "s3://b/t"').stderr


@pytest.mark.parametrize(
    ("kind", "name"), [("csv", "t"), ("parquet", "t"), ("csv", "t/*/0.csv"), ("csv", "t/**/*.csv")]
)
def test_a_filter_on_partitions_skips_the_other_objects(s3, tmp_path, kind, name):
    for day in range(1, 31):
        pq.write_table(pa.table({"a": [day, 100.0]}), sink := pa.BufferOutputStream())
        content = sink.getvalue().to_pybytes() if kind == "parquet" else b"a\n%d\n100\n" % day
        s3.answer[f"t/date=2024-03-{day:02}/0.{kind}"] = content
    item, rest, one, two = ("sum(a)", ", a < 100", "17", "203") if kind == "parquet" else ("count(*)", "", "2", "4")
    script = f'day = 2024.03.17; exec {item} as total from "s3://b/{name}" where date = day{rest}'
    assert printed(tmp_path, script) == [one]
    assert [line for line in s3.requests if "/t/date=" in line] == [f"GET /b/t/date=2024-03-17/0.{kind}"]
    assert len(s3.requests) <= 10 and s3.relay.connections == 1, s3.requests
    s3.requests.clear()
    inner = f'select {"a" if kind == "parquet" else "date"} from "s3://b/{name}"'
    script = f"exec {item} from ({inner} where date between 2024.03.01 : 2024.03.02)"
    assert printed(tmp_path, script) == [two] and sum("/t/date=" in line for line in s3.requests) == 2


NULL_KEY = "__HIVE_DEFAULT_PARTITION__"
KEY_FILTERS = {
    ("2024-03-01", "2024-03-02", "2024-04-01"): [
        *['k = "2024-03-02"', 'k >= "2024.03.02"', 'k in ["2024-03-01", "2024-04-01"]', "k != 2024.03.02"],
        *["monthOfYear(k) = 3", "k = 2024.03.01 or k = 2024.04.01", "k < 2024.03.02", "k is null"],
    ],
    ("2024-03-01 10%3A00%3A00", "2024-03-01 11%3A00%3A00"): ['k = "2024-03-01 11:00:00"', "hour(k) = 10"],
    ("2024-03-01T10%3A00%3A00.000000001", "2024-03-02T10%3A00%3A00"): ["date(k) != 2024.03.01", "nanosecond(k) = 1"],
    ("true", "false"): ["k", "not k", "k = true", 'k = "false"'],
    ("01", "02", "12"): ["k = 2", 'k = "02"', "k % 2 = 0", "k not in [1, 2]", "k < 2", "not (k < 2)", "k = 2.0"],
    ("5000000000", "-1"): ["k > 0", "abs(k) = 1"],
    ("9.5", "25.0"): ['k = "9.5"', 'k = decimal64("9.5", 1)', 'k like "25.%"', "k * 2 = 19"],
    ("a", "ab", "007"): ["k = 'a'", 'k like "a%"', "k != `a", 'upper(k) = "AB"', "isValid(k), k > `a"],
}


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("keys", KEY_FILTERS, ids=lambda keys: keys[0])
def test_a_filter_on_any_key_opens_only_the_matching_objects(s3, tmp_path, keys):
    """The object with the index `n` has `2 ** n` rows, so a count identifies the objects that match."""
    for index, key in enumerate([*keys, NULL_KEY]):
        s3.answer[f"t/k={key}/{index}.csv"] = content = b"a\n" + b"1\n" * 2**index
        (tmp_path / f"t/k={key}").mkdir(parents=True)
        (tmp_path / f"t/k={key}/{index}.csv").write_bytes(content)
    for condition in KEY_FILTERS[keys]:
        s3.requests.clear()
        # A condition on the position of rows keeps the local query from skipping files.
        script = f"""print(exec count(*) from "t" where rowNo(a) >= 0, {condition})
            print(exec count(*) from "t" where {condition}); exec count(*) from "s3://b/t" where {condition}"""
        counts = printed(tmp_path, script)
        opened = sum(2 ** int(line[-5]) for line in s3.requests if line.endswith(".csv"))
        assert counts == [str(opened)] * 3, condition


def test_the_keys_of_rows_that_a_query_drops_give_no_warning(tmp_path):
    for key, value in {"1": 1, "x": 2}.items():
        (tmp_path / f"t/k={key}").mkdir(parents=True)
        (tmp_path / f"t/k={key}/0.csv").write_text(f"a\n{value}\n")
    result = weir(tmp_path, 'exec count(*) from "t" where a % 2 = 1, int(k) = 1')
    assert (result.stdout, result.stderr) == ("1\n", "")


def test_columns_that_cannot_widen_let_a_filter_skip_objects(s3, tmp_path):
    for key in (1, 2):
        times = {"ts": pa.array([key], pa.timestamp("ns")), "at": pa.array([key], pa.time32("ms"))}
        pq.write_table(pa.table(times | {"xs": [[key / 4]]}), sink := pa.BufferOutputStream())
        s3.answer[f"t/k={key}/0.parquet"] = sink.getvalue().to_pybytes()
    script = 't = select ts, at, xs from "s3://b/t" where k != 1; print(long(t.ts), int(t.at), t.xs)'
    assert printed(tmp_path, script) == ["[2]", "[2]", "[[0.5]]"] and not any("k=1/0" in line for line in s3.requests)


def test_other_partitions_decide_columns_and_types(s3, tmp_path):
    files = {"c/k=1/0.csv": b"a,b\n7,1\n", "c/k=2/0.csv": b"a,b\n0.5,x\n", "p/k=0/0.parquet": b"broken"}
    for key, columns in {
        1: {"A": [0.5], "PRICE": [2.5], "none": ["x"], "rank": [1], "late": [2]},
        2: {"a": [7], "price": [1.5], "none": pa.nulls(1)},
    }.items():
        pq.write_table(pa.table(columns), sink := pa.BufferOutputStream())
        files[f"p/k={key}/0.parquet"] = sink.getvalue().to_pybytes()
    for key, content in files.items():
        (tmp_path / key).parent.mkdir(parents=True)
        (tmp_path / key).write_bytes(content)
    s3.answer.update(files)
    script = 'late = 5; select count(*) from "@p" where k = 9\n'
    script += "".join(f'select {items} from "@c" where k = 1\n' for items in ["*", "a / 2", "typestr(b)"])
    for items in ["*", "t.*", "a / 2", "price", "typestr(none)", "rank", "late", "late as late"]:
        script += f'select {items} from "@p" t where k = 2\n'
    script += 'select * from (select * from "@p") where k = 2\n'
    assert printed(tmp_path, script.replace("@", "s3://b/")) == printed(tmp_path, script.replace("@", ""))
    s3.requests.clear()
    assert printed(tmp_path, 'exec a / 2 from "s3://b/c/k=1*" where k = 1') == ["[3]"]
    assert not any("k=2" in line for line in s3.requests)


def test_skipping_objects_keeps_the_meaning_of_a_query(s3, tmp_path):
    for key, columns in {"1": {"a": [1], "n": [2]}, "2": {"a": [2], "n": [2]}, "x": {"a": [9], "late": [5]}}.items():
        columns.setdefault("n", pa.array([None], "int64"))
        (tmp_path / f"t/k={key}/a=0").mkdir(parents=True)
        pq.write_table(pa.table(columns), tmp_path / f"t/k={key}/a=0/0.parquet")
        s3.answer[f"t/k={key}/a=0/0.parquet"] = (tmp_path / f"t/k={key}/a=0/0.parquet").read_bytes()
    script = """n = "1"
        select a, typestr(k) as kind from "@" where k = "1"
        select a, late from "@" where k = "1"
        select a from "@" where a = 9
        select a from "@" where a = max(a), k = "1"
        select a from "@" where k = "1" or a = 9
        select count(*) from "@" where k = "none"
        select count(*) from "@" where k != "1", string(n) = "2"
        select count(*) from "@" where rowNo(k) = 1, k != "1"
        select count(*) from "@" where k != "1" map
        select t.a, u.b from "@" t join table(1 9 as a, 3 4 as b) u on t.a = u.a where k = "x"
        """
    assert printed(tmp_path, script.replace("@", "s3://b/t")) == printed(tmp_path, script.replace("@", "t"))


@pytest.fixture
def adapter(server):
    """Stands for taosAdapter, which cuts replies at `row_limit` and still sends the code 0."""

    def answer(_, path, statement):
        reply = json.loads(server.request(path, statement).body)
        if "data" in reply:
            del reply["data"][0 if web.is_failing(statement) else web.row_limit :]
        return 200, json.dumps(reply).encode()

    server.start().rows("create database d; create stable d.s (ts timestamp, v int) tags (g int)")
    for table in range(6):
        rows = "".join(f"({tick}, {tick})" for tick in range(1, 10))
        server.rows(f"create table d.n{table} (ts timestamp, v int)")
        server.rows(f"insert into d.n{table} values {rows} d.c{table} using d.s tags ({table}) values {rows}")
    with KeepingServer(answer) as web, Relay(web.server_port) as web.relay:
        web.url, web.row_limit, web.is_failing = f"http://{HOST}:{web.relay.port}/d", 1000, lambda _: False
        yield web


COMPLETE = "\ncomplete: 108 rows in the source, 108 in the target"


@pytest.mark.optimised
def test_a_copy_reads_on_after_short_replies(adapter, tmp_path):
    adapter.row_limit = 4
    assert COMPLETE in copy(tmp_path, adapter.url, "d", "--home", "short") and adapter.relay.connections == 1
    failures = iter([True, False] * 99)
    adapter.is_failing = lambda statement: b"'NORMAL_TABLE' " in statement and next(failures)
    assert COMPLETE in copy(tmp_path, adapter.url, "d", "--home", "empty")
    adapter.row_limit = 2
    assert "describes only 2 of the 3 columns" in copy(tmp_path, adapter.url, "d", "--home", "narrow", status=3)


def test_a_copy_ends_although_a_table_grows(adapter, server, tmp_path):
    passing, ticks = adapter.answer, list(range(130, 100, -1))

    def answer(method, path, statement):
        if ticks and b"`n0`" in statement and b"order by" in statement:
            server.rows(f"insert into d.n0 values ({ticks.pop()}, 0)")
        return passing(method, path, statement)

    adapter.answer = answer
    assert "complete: 109 rows" in copy(tmp_path, adapter.url, "d", "--home", "busy")


@pytest.mark.optimised
def test_a_copy_is_complete_after_a_cut_or_a_busy_server(adapter, tmp_path):
    assert COMPLETE in copy(tmp_path, adapter.url, "d", "--home", "whole")
    for offset in adapter.relay.cuts(3):
        adapter.statuses = [503, 429]
        assert COMPLETE in copy(tmp_path, adapter.url, "d", "--home", f"cut{offset}")
    adapter.statuses = [503] * 5
    assert "is busy" in copy(tmp_path, adapter.url, "d", "--home", "busy", status=3)
    adapter.relay.interrupt(3000, partial(started, tmp_path, "copy", adapter.url, "d", "--home", "stalled"))


@pytest.mark.optimised
def test_a_copy_repeats_a_write_that_was_refused(adapter, tmp_path):
    copy(tmp_path, adapter.url, "d", "--home", "local")
    passing, refusals = adapter.answer, [(503, b""), (429, b"")]
    adapter.answer = lambda *request: refusals.pop() if refusals and b"insert" in request[2] else passing(*request)
    assert COMPLETE in copy(tmp_path, "d", adapter.url[:-1] + "back", "--home", "local") and not refusals


def test_a_later_time_range_widens_its_strings(server, tmp_path):
    server.start().rows("create database d; create stable d.s (ts timestamp, x varchar(2)) tags (g nchar(2))")
    server.rows("insert into d.a using d.s tags ('a') values ('2024-01-01', 'x')")
    words = f"http://{HOST}:{server.rest_port}/d", "d", "--home", "local"
    copy(tmp_path, *words, "--to", "2024-02-01")
    server.rows("alter table d.s modify column x varchar(9); alter table d.s modify tag g nchar(9)")
    server.rows("insert into d.b using d.s tags ('longer') values ('2024-03-01', 'longer')")
    assert "has `x` VARCHAR(9)" in copy(tmp_path, *words, "--from", "2024-02-01")
    assert printed(tmp_path, "t = select x, g from d.s order by ts; t.x + t.g", "--home", "local") == [
        '["xa","longerlonger"]'
    ]
