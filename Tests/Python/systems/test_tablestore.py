"""The Tablestore endpoint of `weir serve`, judged by the `tablestore` package, and `weir datax --remote`."""

import doctest
import itertools
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import tablestore as ots
from tablestore.plainbuffer.plain_buffer_builder import PlainBufferBuilder
from tablestore.protobuf import table_store_filter_pb2 as filters

from conftest import BINARY
from relay import Relay
from tablestore_wire import ID, SECRET, MockEndpoint, Wire, pb, request_headers

ROOT = Path(__file__).parents[3]
LOW, HIGH = ots.INF_MIN, ots.INF_MAX
KEY = [("k", 1)]


def start(server, *options, **account):
    keys = server.directory / "keys"
    keys.touch(0o600)
    keys.write_text(f"# A comment.\n\nother key\n{ID} {SECRET}\n")
    server.start("--tablestore-keys", keys, "--tablestore-port", str(server.tablestore_port), *options, **account)
    return connect(server)


def connect(server, access_id=ID, secret=SECRET, **options):
    return ots.OTSClient(f"http://127.0.0.1:{server.tablestore_port}", access_id, secret, "inst", **options)


@pytest.fixture
def client(server):
    return start(server)


def create(client, key=(("k", "INTEGER"),), name="t", **options):
    throughput = ots.ReservedThroughput(ots.CapacityUnit(0, 0))
    meta = ots.TableMeta(name, list(key))
    client.create_table(meta, ots.TableOptions(**options), throughput)


def create_in_partitions(server, keys, split_points):
    """The package cannot send split points. The types of `keys` are those of the protocol, the first an integer."""
    bounds = [b"\x09", *(b"\0" + point.to_bytes(8, "little") for point in split_points), b"\x0a"]
    Wire(server.tablestore_port).call(
        "CreateTable",
        table_meta={"table_name": "t", "primary_key": [{"name": name, "type": kind} for name, kind in keys.items()]},
        reserved_throughput={"capacity_unit": {}},
        table_options={"time_to_live": -1, "max_versions": 1},
        partitions=[{"begin": begin, "end": end} for begin, end in itertools.pairwise(bounds)],
    )


def refusal(call, *arguments, **options):
    with pytest.raises(ots.OTSServiceError) as caught:
        call(*arguments, **options)
    return f"{caught.value.http_status} {caught.value.code} {caught.value.message}"


def cells(client, key=KEY, **options):
    row = client.get_row("t", key, **options)[1]
    return row and [cell[:2] for cell in row.attribute_columns]


def write_batch(client, rows):
    request = ots.BatchWriteRowRequest()
    request.add(ots.TableInBatchWriteRowItem("t", [ots.PutRowItem(row, ots.Condition("IGNORE")) for row in rows]))
    assert client.batch_write_row(request).is_all_succeed()


def script(server, text):
    (server.directory / "script.dos").write_text('t = loadWideTable("inst", "t")\n' + text)
    command = [BINARY, "remote", f"127.0.0.1:{server.port}", server.directory / "script.dos"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    return (done.stdout + done.stderr).strip()


def now():
    return int(time.time() * 1000)


def test_the_tutorial(tmp_path, monkeypatch):
    page = (ROOT / "docs/tablestore.md").read_text()
    for name, text in re.findall(r"(?ms)^```text file=(\S+)\n(.*?)^```", page):
        (tmp_path / name).write_text(text)
    (tmp_path / "weir").symlink_to(BINARY)
    monkeypatch.chdir(tmp_path)
    for name, value in {"PATH": f"{tmp_path}:{os.environ['PATH']}", "LD_PRELOAD": "", "HOME": str(tmp_path)}.items():
        monkeypatch.setenv(name, value)
    test = doctest.DocTestParser().get_doctest(re.sub(r"(?m)^```.*$", "", page), {}, "tablestore.md", None, 0)
    results = doctest.DocTestRunner().run(test)
    assert results.attempted > 0 and results.failed == 0


def test_values_versions_and_filters(client):
    create(client, max_version=2)
    values = [("b", bytearray(b"\0\xff")), ("d", 0.5), ("f", False), ("i", -(2**63)), ("s", "中\0文")]
    client.put_row("t", ots.Row(KEY, values))
    assert cells(client) == values
    assert cells(client, start_column="d", end_column="i") == values[1:3]
    assert cells(client, columns_to_get=["none"]) is None
    base = now()
    client.put_row("t", ots.Row(KEY, [("c", n, base + n) for n in range(3)]))
    assert cells(client, max_version=9) == [("c", 2), ("c", 1)]
    assert cells(client, time_range=(base, base + 2)) == cells(client, time_range=base + 1) == [("c", 1)]
    for is_newest_only, expected in [(True, None), (False, [("c", 2), ("c", 1)])]:
        is_one = ots.SingleColumnCondition("c", 1, ots.ComparatorType.EQUAL, latest_version_only=is_newest_only)
        assert cells(client, column_filter=is_one, max_version=2) == expected
    client.update_row("t", ots.Row(KEY, {"delete": [("c", None, base + 2)]}), None)
    assert cells(client) == [("c", 1)]
    client.update_row("t", ots.Row(KEY, {"delete_all": ["c"]}), None)
    assert cells(client) == []
    assert "OTSConditionCheckFail" in refusal(client.put_row, "t", ots.Row(KEY, []), ots.Condition("EXPECT_NOT_EXIST"))
    client.delete_row("t", KEY, ots.Condition("EXPECT_EXIST"))
    assert cells(client) is None


def test_ranges_agree_with_a_sorted_list(server, client):
    create_in_partitions(server, {"a": pb.INTEGER, "b": pb.BINARY}, [0, 2])
    texts = [b"", b"\0", b"\0\0", b"\0\1", b"\1", b"\xff"]
    keys = [(a, b) for a in (-5, 0, 1, 2, 9) for b in texts]
    write_batch(client, [ots.Row([("a", a), ("b", bytearray(b))], [(f"c{n}", n) for n in range(30)]) for a, b in keys])

    def rank(key):
        return [(-1,) if value is LOW else (1,) if value is HIGH else (0, value) for value in key]

    def named(key):
        return [("a", key[0]), ("b", bytearray(key[1]) if isinstance(key[1], bytes) else key[1])]

    chance = random.Random(1)
    bounds = [(a, b) for a in (LOW, -5, 0, 2, 3, HIGH) for b in (LOW, *texts, HIGH)]
    for _ in range(40):
        first, end = chance.sample(bounds, 2)
        is_forward = rank(first) < rank(end)
        expected = [key for key in keys if rank(first) <= rank(key) < rank(end) or rank(end) < rank(key) <= rank(first)]
        found, next_key = [], named(first)
        while next_key:
            direction = "FORWARD" if is_forward else "BACKWARD"
            _, next_key, rows, _ = client.get_range("t", direction, next_key, named(end), ["c7"], limit=7)
            found += [(row.primary_key[0][1], bytes(row.primary_key[1][1])) for row in rows]
        assert found == (expected if is_forward else expected[::-1]), (first, end)


def test_scripts_follow_the_options_and_they_survive_a_kill(server, client):
    create(client, max_version=3, time_to_live=3600, max_time_deviation=600)
    base = now() - 300_000
    client.put_row("t", ots.Row(KEY, [("c", n, base + n) for n in range(3)] + [("new", 7)]))
    assert "OTSParameterInvalid" in refusal(client.put_row, "t", ots.Row(KEY, [("c", 1, 5)]))
    assert "time to live and deviation" in script(server, "putRow(t, 1, {c: 1}, 5)")
    client.update_table("t", ots.TableOptions(3600, 2, 600, allow_update=False))
    assert "allows no updates" in script(server, "updateRow(t, 1, {c: 1})")
    server.stop(signal.SIGKILL)
    client = start(server)
    assert cells(client, max_version=9) == [("c", 2), ("c", 1), ("new", 7)]
    client.update_table("t", ots.TableOptions(100, 2, 600))
    assert cells(client, max_version=9) == [("new", 7)]
    assert script(server, "exec count(*) from t") == "1"
    # A change of the versions writes a snapshot, which leaves expired cells out for good.
    client.put_row("t", ots.Row([("k", 2)], []))
    client.update_table("t", ots.TableOptions(-1, 3, 600))
    assert cells(client, max_version=9) == [("new", 7)]


def test_a_row_without_columns_expires(server, client):
    create(client, time_to_live=3600)
    client.put_row("t", ots.Row(KEY, []))
    assert cells(client) == []
    assert script(server, "exec count(*) from t where isNull(version)") == "1"
    client.update_table("t", ots.TableOptions(1, 1))
    time.sleep(1.1)
    assert cells(client) is None
    assert script(server, "exec count(*) from t") == "0"


def test_the_sample_of_the_second_format(server):
    shutil.copytree(ROOT / "Tests/WeirWideTests/Homes/2", server.directory / "home")
    table = start(server).describe_table("t")
    assert table.table_meta.schema_of_primary_key == [("a", "STRING"), ("n", "INTEGER", ots.PK_AUTO_INCR)]
    assert table.table_meta.defined_columns == [("c", "INTEGER")]
    assert list(vars(table.table_options).values()) == [2**31 - 1, 2, 2**40, False]
    assert table.reserved_throughput_details.capacity_unit.write == 2


def test_automatic_keys_ascend(client):
    create(client, [("k", "INTEGER"), ("n", "INTEGER", ots.PK_AUTO_INCR)])
    row = ots.Row([*KEY, ("n", ots.PK_AUTO_INCR)], [("c", 1)])
    keys = [client.put_row("t", row, return_type=ots.ReturnType.RT_PK)[1].primary_key for _ in range(3)]
    write_batch(client, [row] * 50)
    rows = client.get_range("t", "FORWARD", [*KEY, ("n", LOW)], [*KEY, ("n", HIGH)])[2]
    assert len(rows) == 53 and [row.primary_key for row in rows[:3]] == keys


def test_increments_are_atomic_beside_a_script(server, client):
    create(client)

    def increment(own):
        for _ in range(50):
            own.update_row("t", ots.Row(KEY, {"increment": [("n", 1)]}), None)

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(script, server, "for (i in 1..2000) updateRow(t, 1, {other: i}); 0")
        list(pool.map(increment, [connect(server) for _ in range(4)]))
        assert writer.result() == "0"
    assert cells(client) == [("n", 200), ("other", 2000)]


def test_an_increment_does_not_hide_an_appended_row(server, client):
    create(client)
    # The row that matters is encoded first, long before the append writes anything.
    rows = "table(1..5000 as k, take(1000000, 5000) as n)"
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(script, server, f"view = wideRows(t, [`n]).append!({rows}); 0")
        while not writer.done():
            client.update_row("t", ots.Row(KEY, {"increment": [("n", 1)]}), None)
        assert writer.result() == "0"
    assert cells(client)[0][1] >= 1_000_000


def test_errors_have_the_vendors_codes(client):
    create(client)
    assert refusal(create, client).startswith("409 OTSObjectAlreadyExist")
    assert refusal(client.describe_table, "none").startswith("404 OTSObjectNotExist")
    assert refusal(client.get_row, "t", [("k", "text")]).startswith("400 OTSInvalidPK")
    assert refusal(client.exe_sql_query, "select 1") == "400 OTSParameterInvalid Unsupported operation: 'SQLQuery'."
    assert not client.list_search_index("t")
    assert "Invalid table name" in refusal(create, client, name="../t")
    assert "version" in refusal(create, client, [("version", "INTEGER")], "u")
    for column in [("k", 1), ("a b", 1), ("c", float("nan")), ("c", "x" * (2**21 + 1)), ("c", 1, -1)]:
        assert refusal(client.put_row, "t", ots.Row(KEY, [column])).startswith("400 OTSParameterInvalid")
    assert "upper limit: 200" in refusal(write_batch, client, [ots.Row([("k", n)], []) for n in range(201)])
    client.put_row("t", ots.Row(KEY, [("n", 2**63 - 1), ("s", "")]))
    for name, reason in [("n", "overflows"), ("s", "no integer")]:
        assert reason in refusal(client.update_row, "t", ots.Row(KEY, {"increment": [(name, 1)]}), None)
    client.delete_table("t")
    assert client.list_table() == ()


def test_requests_that_are_not_authentic_change_nothing(server):
    client = start(server, "--log-requests", "--require-grants", password="a long password")
    create(connect(server, region="cn-hangzhou"))
    row = ots.Row(KEY, [("c", "x" * 100_000)])
    for account in [{"secret": "wrong"}, {"secret": "key"}, {"access_id": "nobody"}, {"secret": "x", "region": "r"}]:
        assert refusal(connect(server, **account).put_row, "t", row).startswith("403 OTSAuthFailed")
    plain = bytes(PlainBufferBuilder.serialize_for_put_row(KEY, [("c", 1)]))
    body = pb.PutRowRequest(table_name="t", row=plain, condition={"row_existence": 0}).SerializeToString()
    headers = request_headers("PutRow", body)
    wire = Wire(server.tablestore_port)
    for operation, sent, given in [
        ("PutRow", body, request_headers("PutRow", body, minutes_ago=16)),
        ("PutRow", body, request_headers("PutRow", body, minutes_ago=-16)),
        ("PutRow", body, headers | {"x-ots-instancename": "other"}),
        ("PutRow", body[:-1], headers),
        ("UpdateRow", body, headers),
    ]:
        assert wire.post(operation, sent, given) == (403, "OTSAuthFailed")
    signed = headers["x-ots-signature"]
    for place in range(len(signed)):
        forged = signed[:place] + chr(ord(signed[place]) ^ 1) + signed[place + 1 :]
        assert wire.post("PutRow", body, headers | {"x-ots-signature": forged})[0] == 403
    assert wire.post("PutRow", body, {"x-ots-date": "today"}) == (400, "OTSParameterInvalid")
    assert wire.post("PutRow", body.replace(plain, plain[:-1] + bytes([plain[-1] ^ 1])))[0] == 400
    truncated = len(body) + 1
    for length, ends, status in [(truncated, True, b"400"), (truncated, False, b"400"), (9 << 20, True, b"413")]:
        with socket.create_connection(("127.0.0.1", server.tablestore_port), timeout=30) as connection:
            lines = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "Content-Length": length}.items())
            connection.sendall(f"POST /PutRow HTTP/1.1\r\n{lines}\r\n".encode() + body)
            if ends:
                connection.shutdown(socket.SHUT_WR)
            assert connection.recv(12)[9:] == status
    assert cells(client) is None
    client.put_row("t", row)
    log = server.log.read_text()
    assert '"action":"PutRow"' in log and ID not in log and SECRET not in log


@pytest.mark.parametrize(
    ("text", "mode", "error"),
    [("a hush\n", 0o640, "other users"), ("a hush\nhush\n", 0o600, "line 2"), ("", 0o600, "no key")],
)
def test_a_bad_key_file_stops_the_start(tmp_path, text, mode, error):
    (tmp_path / "keys").write_text(text)
    (tmp_path / "keys").chmod(mode)
    options = "--home home --port off --rest-port off --tablestore-port 0 --tablestore-keys keys"
    done = subprocess.run([BINARY, "serve", *options.split()], cwd=tmp_path, capture_output=True, text=True, timeout=30)
    assert done.returncode == 3 and error in done.stderr and "hush" not in done.stderr


def test_acknowledged_writes_survive_a_kill(server, client):
    create(client)
    acknowledged = []

    def write():
        for first in range(0, 10**6, 20):
            write_batch(client, [ots.Row([("k", n)], [("a", n), ("b", -n)]) for n in range(first, first + 20)])
            acknowledged.append(first + 20)

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        while len(acknowledged) < 20 and not writer.done():
            time.sleep(0.001)
        server.stop(signal.SIGKILL)
    found = start(server).xget_range("t", "FORWARD", [("k", LOW)], [("k", HIGH)], ots.CapacityUnit())
    rows = [[cell[1] for cell in row.attribute_columns] for row in found]
    assert 0 <= len(rows) - acknowledged[-1] <= 20 and rows == [[n, -n] for n in range(len(rows))]


def switch_stream(wire, hours):
    stream = {"enable_stream": hours > 0, "expiration_time": hours}
    return wire.call("UpdateTable", table_name="t", stream_spec=stream).stream_details.stream_id


def test_stream_calls(server, client):
    create_in_partitions(server, {"k": pb.INTEGER}, [10])
    wire = Wire(server.tablestore_port)
    client.put_row("t", ots.Row(KEY, []))
    assert not wire.call("ListStream").streams
    stream = switch_stream(wire, 24)
    assert [found.stream_id for found in wire.call("ListStream").streams] == [stream]
    first = wire.call("DescribeStream", stream_id=stream, shard_limit=1)
    rest = wire.call("DescribeStream", stream_id=stream, inclusive_start_shard_id=first.next_shard_id)
    assert [shard.shard_id for shard in [*first.shards, *rest.shards]] == ["shard_00000001", "shard_00000002"]
    iterator = wire.call("GetShardIterator", stream_id=stream, shard_id="shard_00000001").shard_iterator
    client.put_row("t", ots.Row(KEY, []))
    client.delete_row("t", KEY, None)
    pages = []
    for _ in range(3):
        page = wire.call("GetStreamRecord", shard_iterator=iterator, limit=1)
        pages.append(([record.action_type for record in page.stream_records], page.may_more_record))
        iterator = page.next_shard_iterator
    assert pages == [([pb.PUT_ROW], True), ([pb.DELETE_ROW], False), ([], False)]
    switch_stream(wire, 0)
    assert (
        wire.post("GetStreamRecord", pb.GetStreamRecordRequest(shard_iterator=iterator).SerializeToString())[0] == 404
    )


@pytest.mark.optimised
def test_mutated_requests_get_answers(server, client):
    create(client, [("k", "INTEGER"), ("s", "STRING")])
    wire = Wire(server.tablestore_port)
    stream = switch_stream(wire, 1)
    key = [*KEY, ("s", "a")]
    client.put_row("t", ots.Row(key, [("c", 1)]))
    iterator = wire.call("GetShardIterator", stream_id=stream, shard_id="shard_00000001").shard_iterator
    iterator = wire.call("GetStreamRecord", shard_iterator=iterator).next_shard_iterator
    comparison = filters.SingleColumnValueFilter(
        comparator=1, column_name="c", column_value=bytes(9), filter_if_missing=True, latest_version_only=True
    )
    inner = {"type": 1, "filter": comparison.SerializeToString()}
    negation = filters.CompositeColumnValueFilter(combinator=1, sub_filters=[inner]).SerializeToString()
    condition = filters.Filter(type=2, filter=negation).SerializeToString()
    change = {"put": [("c", "x", now())], "increment": [("n", 1)], "delete_all": ["d"]}
    row = {"row_change": bytes(PlainBufferBuilder.serialize_for_update_row(key, change))}
    row["condition"] = {"row_existence": 0, "column_condition": condition}
    low, high = (bytes(PlainBufferBuilder.serialize_primary_key([("k", end), ("s", end)])) for end in (LOW, HIGH))
    read = {
        "table_name": "t",
        "max_versions": 1,
        "filter": condition,
        "time_range": {"start_time": 0, "end_time": 2**62},
    }
    meta = {"table_name": "u", "primary_key": [{"name": "k", "type": 1}, {"name": "n", "type": 1, "option": 1}]}
    options = {"time_to_live": 100_000, "max_versions": 1, "deviation_cell_version_in_sec": 2**40}
    requests = {
        "UpdateRow": {"table_name": "t", **row},
        "BatchWriteRow": {"tables": [{"table_name": "t", "rows": [{"type": 2, **row}]}]},
        "BatchGetRow": {"tables": [{**read, "primary_key": [bytes(PlainBufferBuilder.serialize_primary_key(key))]}]},
        "GetRange": {**read, "direction": 0, "inclusive_start_primary_key": low, "exclusive_end_primary_key": high},
        "CreateTable": {"table_meta": meta, "reserved_throughput": {"capacity_unit": {}}, "table_options": options},
        "DescribeStream": {"stream_id": stream, "shard_limit": 2**31 - 1},
        "GetShardIterator": {"stream_id": stream, "shard_id": "shard_00000001", "timestamp": -(2**63)},
        "GetStreamRecord": {"shard_iterator": iterator, "limit": 5},
    }
    chance = random.Random(int(os.environ.get("WEIR_TEST_SEED", "1")))
    for operation, fields in requests.items():
        valid = getattr(pb, operation + "Request")(**fields).SerializeToString()
        assert wire.post(operation, valid)[0] == 200, operation
        for _ in range(200 * int(os.environ.get("WEIR_TEST_SCALE", "1"))):
            body = bytearray(valid)
            for _ in range(chance.choice([1, 1, 2, 4])):
                place = chance.randrange(len(body))
                byte = chance.choice([0, 1, 9, 0x39, 0x7F, 0xFF, chance.randrange(256)])
                body[place : place + chance.choice([1, 1, 1, 1, 0, 4])] = [byte]
            assert wire.post(operation, bytes(body))[0] < 500, (operation, body)
    nested = filters.Filter(**inner)
    for _ in range(2000):
        negation = filters.CompositeColumnValueFilter(combinator=1, sub_filters=[nested]).SerializeToString()
        nested = filters.Filter(type=2, filter=negation)
    deep = pb.GetRangeRequest(**requests["GetRange"] | {"filter": nested.SerializeToString()})
    assert wire.post("GetRange", deep.SerializeToString()) == (400, "OTSParameterInvalid")


def job(directory, port, first, end, *options, channels=1, **parameters):
    reader = {"endpoint": f"http://127.0.0.1:{port}", "accessId": ID, "accessKey": SECRET, "instanceName": "inst"}
    reader |= {"dataTable": "t", "statusTable": "status", "startTimestampMillis": first, "endTimestampMillis": end}
    content = {"reader": {"name": "otsstreamreader", "parameter": reader | parameters}}
    content["writer"] = {"name": "streamwriter", "parameter": {"fieldDelimiter": ","}}
    setting = {"speed": {"channel": channels}}
    (directory / "job.json").write_text(json.dumps({"job": {"setting": setting, "content": [content]}}))
    command = [BINARY, "--home", directory / "home", "datax", *options, directory / "job.json"]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def outcome(process, status=0):
    """The exported lines, and standard error."""
    with process:
        output, errors = process.stdout.read(), process.stderr.read()
    assert process.returncode == status and SECRET not in errors, errors
    return output.splitlines()[:-7], errors


def test_remote_jobs_export_what_local_jobs_do_through_a_restart(server, client):
    create_in_partitions(server, {"k": pb.INTEGER}, [1000])
    switch_stream(Wire(server.tablestore_port), 24)
    first, end = now(), now() + 3_600_000
    for low in range(0, 2400, 200):
        write_batch(client, [ots.Row([("k", n)], [("c", "x" * 100)]) for n in range(low, low + 200)])
    client.update_row("t", ots.Row(KEY, {"put": [("d", 0.5)], "delete": [("c", None, 5)], "delete_all": ["e"]}), None)
    client.delete_row("t", KEY, None)
    where = server.directory, server.tablestore_port
    local = outcome(job(*where, first, end, statusTable="local", isExportSequenceInfo=True))[0]
    remote = job(*where, first, end, "--remote", isExportSequenceInfo=True)
    # The job waits for its pipe, in the middle of the first shard.
    line = remote.stdout.readline().strip()
    server.stop(signal.SIGKILL)
    with ThreadPoolExecutor() as pool:
        rest = pool.submit(outcome, remote)
        client = start(server)
        assert len(local) == 4804 and [line, *rest.result()[0]] == local
    # The next job goes on at the stored iterators, although the write is before its start.
    client.delete_row("t", [("k", 2000)], None)
    assert outcome(job(*where, end, end + 1, "--remote"))[0] == ["2000,null,null,null,DR"]
    assert client.describe_table("status").table_options.time_to_live == 30 * 86_400
    for parameters, error in [
        ({"accessKey": "wrong"}, "ReadFailed: OTSAuthFailed"),
        ({"dataTable": "none"}, "DataTableMissing"),
        ({"dataTable": "status"}, "StreamDisabled"),
        ({"statusTable": "t"}, "StatusTableMismatch"),
        ({"endpoint": "unused"}, "endpoint: BadParameter"),
        ({"accessId": "a\r\nb"}, "accessId: BadParameter"),
    ]:
        assert error in outcome(job(*where, first, end, "--remote", **parameters), 1)[1]


def test_a_remote_job_checks_the_certificate(server, client, monkeypatch):
    create(client)
    switch_stream(Wire(server.tablestore_port), 24)
    client.delete_row("t", KEY, None)
    server.stop()
    words = "req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=a -addext"
    command = ["openssl", *words.split(), "subjectAltName=IP:127.0.0.1"]
    subprocess.run(command, cwd=server.directory, check=True, capture_output=True)
    start(server, "--tls-cert", server.directory / "cert.pem", "--tls-key", server.directory / "key.pem")
    arguments = server.directory, server.tablestore_port, 0, now(), "--remote"
    parameters = {"endpoint": f"https://127.0.0.1:{server.tablestore_port}", "maxRetries": 0}
    assert "certificate of the server is refused" in outcome(job(*arguments, **parameters), 1)[1]
    monkeypatch.setenv("SSL_CERT_FILE", str(server.directory / "cert.pem"))
    assert outcome(job(*arguments, **parameters))[0] == ["1,null,null,null,DR"]


def test_a_stored_iterator_expires_with_its_records(server):
    def write(hours_ago, text):
        clock = str(now() - int(hours_ago * 3_600_000))
        subprocess.run([BINARY, "--home", server.directory / "home", "--simulate-at", clock, "-c", text], check=True)

    write(3, 'putRow(createWideTable("inst", "t", "k", LONG, logHours=24), 1, {c: 1})')
    write(2, 'putRow(loadWideTable("inst", "t"), 2, {c: 1})')
    client = start(server)
    where, end = (server.directory, server.tablestore_port), now() - 9_000_000
    assert len(outcome(job(*where, 0, end, "--remote"))[0]) == 2
    client.delete_row("t", KEY, None)
    switch_stream(Wire(server.tablestore_port), 1)
    lines, errors = outcome(job(*where, end, now() + 1000, "--remote"))
    assert lines == ["1,null,null,null,DR"] and "ChangesExpired" in errors


@pytest.fixture
def mock():
    with MockEndpoint() as mock:
        yield mock
        mock.shutdown()


def mock_job(tmp_path, mock, first, end, *options, status=0, **parameters):
    parameters = {"maxRetries": 0} | parameters | {"mode": "single_version_and_update_only", "column": ["k"]}
    return outcome(job(tmp_path, mock.server_port, first, end, "--remote", *options, **parameters), status)


def test_parents_are_read_before_their_children(tmp_path, mock):
    # The names list children first. `z` splits into `m` and `n`, and `n` merges with `y` into `a`.
    mock.shards = {
        "z": ([], [("z0", 5), ("z1", 10), ("z2", 11), ("z3", 20), ("z4", 21)]),
        "y": (["gone"], [("y1", 12)]),
        "m": (["z"], [("m1", 22)]),
        "n": (["z"], [("n1", 23)]),
        "a": (["n", "y"], [("a1", 24)]),
    }
    assert mock_job(tmp_path, mock, 10, 20, channels=2)[0] == ["y1", "z1", "z2"]

    def split(operation, request):
        if operation == "GetStreamRecord" and request.shard_iterator.startswith("a 1"):
            mock.shards["b"] = (["a"], [("b1", 25)])

    mock.before = split
    assert mock_job(tmp_path, mock, 20, 30, channels=2)[0] == ["z3", "z4", "m1", "n1", "a1", "b1"]
    mock.shards["b"][1].append(("b2", 26))
    lines = mock_job(tmp_path, mock, 30, 40, isExportSequenceInfo=True)[0]
    assert lines == ["b2,0000000007_00000000000000026000_0000000001_b"]


def test_expiry_retries_and_signatures_of_a_remote_job(tmp_path, mock):
    first = now() - 3_600_000
    mock.shards = {"s": ([], [(str(n), first + n) for n in range(6)])}
    faults = [(503, "OTSServerBusy"), (404, "OTSTableNotReady"), (403, "OTSCapacityUnitExhausted")]

    def expire(operation, request):
        if operation == "GetStreamRecord" and request.shard_iterator == "s 2 full":
            mock.trimmed["s"] = 3
        return faults.pop() if faults else None

    mock.before = expire
    lines, errors = mock_job(tmp_path, mock, first, first + 9, maxRetries=3)
    assert lines == ["0", "1", "3", "4", "5"] and "ChangesExpired" in errors
    mock.trimmed.clear()
    mock.status.clear()
    assert "ChangesExpired" in mock_job(tmp_path, mock, first, first + 9, "--strict", status=1)[1]
    faults += [(500, "OTSInternalServerError")] * 2
    assert "after 1 retries" in mock_job(tmp_path, mock, first, first + 9, maxRetries=1, status=1)[1]
    mock.secret = "another"
    assert "not signed" in mock_job(tmp_path, mock, first, first + 9, status=1)[1]
    assert not mock.status


def test_a_remote_job_is_complete_after_a_cut_or_a_busy_gateway(tmp_path, mock):
    mock.shards = {"s": ([], [(str(n), n) for n in range(6)])}
    whole = [str(n) for n in range(6)]
    with Relay(mock.server_port) as relay:
        mock.server_port = relay.port
        assert mock_job(tmp_path, mock, 0, 9)[0] == whole
        for offset in relay.cuts(4):
            assert mock_job(tmp_path, mock, 0, 9, maxRetries=1)[0] == whole, offset
        faults = [(429, "TooManyRequests")]
        mock.status.clear()
        mock.before = lambda operation, _: faults.pop() if faults and operation == "PutRow" else None
        assert mock_job(tmp_path, mock, 0, 9, maxRetries=1)[0] == whole and mock.status and not faults


def test_an_interrupt_ends_a_job_whose_endpoint_is_silent(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(20)
        process = job(tmp_path, silent.getsockname()[1], 0, 1, "--remote")
        with silent.accept()[0]:
            process.send_signal(signal.SIGINT)
            process.wait(timeout=5)
        assert "interrupted" in outcome(process, 130)[1]


def test_a_script_is_told_of_the_least_integer(server, client):
    create(client)
    client.put_row("t", ots.Row([("k", -(2**63))], [("i", 1)]))
    assert "scripts read as null" in script(server, "select k from t")
    assert "scripts read as null" not in script(server, "select columnValue from t")
