"""The functions of `kafka::`, against librdkafka's mock cluster."""

import json
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from conftest import Server
from kafka_cluster import Cluster
from peers import allowing, client, eventually, printed, weir

ROOT = Path(__file__).parents[3]
WAIT = (
    'def waitFor(f) { for (i in 0:6000) { if (f()) return; sleep(10) }; throw "the condition has not become true" }\n'
)
PARSE = "def parse(m) { return parseJsonTable(m.payload, table(`id`v as name, `LONG`DOUBLE as type)) }\n"
COLUMNS = "`id`topic`part`pos`v, [LONG, SYMBOL, INT, LONG, DOUBLE]"
POSITIONS = "positionColumns=`topic`part`pos"
# The parser `held` waits while the table `gate` is empty.
HELD = """share table(1:0, [`v], [INT]) as gate
go
def held(m) { do { if (size(gate) > 0) break; sleep(5) } while (true); return parse(m) }
"""


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with Cluster() as cluster:
        cluster.create("t")
        yield cluster


@pytest.fixture
def session(server: Server, cluster: Cluster, tmp_path: Path) -> Iterator[Any]:
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(PARSE + HELD)
    yield session
    session.close()


def rows(first: int, end: int) -> list[str]:
    return [json.dumps({"id": number, "v": number / 2}) for number in range(first, end)]


def assigned(cluster: Cluster, offset: int = -1000, **more: str) -> str:
    """The consumer `c`, which needs no wait for its group."""
    return f'c = kafka::consumer({cluster.config("g", **more)})\nkafka::assign(c, "t", 0, {offset})\n'


def done(count: int) -> str:
    return f"waitFor(def() -> (exec sum(processedMsgCount + failedMsgCount) from kafka::getJobStat()) == {count})\n"


def stat(session: Any, column: str) -> Any:
    return session.run(f"kafka::getJobStat().{column}[0]")


def test_produce_writes_the_json_of_the_vendor(cluster: Cluster, tmp_path: Path) -> None:
    values = {
        "1": "[1]",
        "[1.5, NULL, 0.1 + 0.2]": "[1.5,null,0.30000000000000004]",
        "table([1,2,3] as c1, `a`b`c as c2)": '{"c1":[1,2,3],"c2":["a","b","c"]}',
        '{date: 2024.08.30, id: 1, msg: "a\\"b"}': '{"msg":"a\\"b","id":1,"date":"2024.08.30"}',
        "(true, 2024.01.02T03:04:05.006, 'x')": '[true,"2024.01.02T03:04:05.006","x"]',
    }
    calls = "".join(f'kafka::produce(p, "t", 7, {value}, true)\n' for value in values)
    long = 'kafka::produce(p, "t", "k", table(til(2000) as n), "json", 0)\nkafka::produce(p, "t", "", `x`y, "PLAIN")'
    printed(tmp_path, f"p = kafka::producer({cluster.config()})\n{calls}{long}")
    messages = cluster.read("t", 9)
    assert [(m.key(), m.value().decode()) for m in messages[:5]] == [(b"7", text) for text in values.values()]
    assert [n for m in messages[5:7] for n in json.loads(m.value())["n"]] == list(range(2000))
    assert [(m.key(), m.value()) for m in messages[7:]] == [(None, b"x"), (None, b"y")]


def test_polls_decode_each_format_and_store_their_offsets(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", ["text", '{"a": [1, 2.5, 5000000000]}', "{bad", None], key="k", timestamp=1000)
    script = f"""p = kafka::producer({cluster.config()})
kafka::produce(p, "t", "k", table(1 2 as n), "DOLPHINDB")
kafka::producerFlush(p)
{assigned(cluster, 0, enable_auto_commit="false")}
print(kafka::consumerPoll(c, 60000, "PLAIN")[1])
m = kafka::consumerPollBatch(c, 4, 60000)
print(m[0][1][2].a, m[1][0] like "Parse message failed%", isVoid(m[2][1][2]), m[3][1][2].n)
print(kafka::consumerPoll(c, 0)[0], kafka::getAssignment(c).topic)
def info(c) {{ print(values(kafka::getOffsetInfo(c, "t", 0)[0])[2:]) }}
info(c); kafka::commit(c); info(c); kafka::commit(c, "t", 0, 2); info(c)
kafka::unassign(c)
print(size(kafka::getAssignment(c)))
meta = kafka::getMetadata("{cluster.brokers}")
print(sort(meta.brokers.port), meta.topics["t"].leader, size(kafka::getMetadata(c).brokers))"""
    assert printed(tmp_path, script) == [
        *['("t","k","text",0,1970.01.01T00:00:01.000)', "(1,2.5,5000000000)", "true", "true", "[1,2]"],
        *["No more message", '["t"]', "(0,5,5,-1001)", "(0,5,5,5)", "(0,5,5,2)", "0"],
        *[str(sorted(cluster.ports)).replace(" ", ""), "[1]", "3"],
    ]


def test_a_member_of_a_group_commits_its_polls_at_the_end(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", "abc")
    script = f"""use kafka
c = consumer({cluster.config("g")})
subscribe(c, "t")
print(size(consumerPollBatch(c, 2, 60000, "PLAIN")), getMemId(c) != "")"""
    assert printed(tmp_path, script) == ["2", "true"]
    assert cluster.committed("g", "t") == [2]


def test_an_assignment_outlasts_an_ended_subscription(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", "abc")
    script = f"""c = kafka::consumer({cluster.config("g")})
kafka::subscribe(c, "t")
m = kafka::consumerPoll(c, 60000, "PLAIN")
kafka::unsubscribe(c)
kafka::assign(c, "t", 0, 2)
print(kafka::consumerPoll(c, 20000, "PLAIN")[1][2])"""
    assert printed(tmp_path, script) == ["c"]


TARGETS = {
    "shared": f"share table(1:0, {COLUMNS}) as x\ngo\ntarget = x",
    "persisted": f"enableTableShareAndPersistence(streamTable(1:0, {COLUMNS}), `x)\ngo\ntarget = x",
    "dfs": f"""if (!existsDatabase("dfs://d")) database("dfs://d", HASH, [LONG, 2])
  .createPartitionedTable(table(1:0, {COLUMNS}), `x, `id)
x = loadTable("dfs://d", `x); target = x""",
    "graph": f"""if (size(getOrcaStreamTableMeta()) == 0) createOrcaStreamTable("x", {COLUMNS})
x = useOrcaStreamTable("x", t -> t); target = "x" """,
}


@pytest.mark.parametrize("kind", TARGETS)
def test_a_job_resumes_after_the_positions_in_its_table(cluster: Cluster, tmp_path: Path, kind: str) -> None:
    def run(count: int) -> list[str]:
        script = f"""{WAIT}{PARSE}{TARGETS[kind]}
{assigned(cluster, enable_auto_commit="false")}
job = kafka::createSubJob(c, target, parse, "j", 0.01, false, true, 4, {POSITIONS})
{done(count)}print(sort(exec id from x), exec max(pos) from x where topic = "t" and part = 0)"""
        return printed(tmp_path, script, "--home", "h")

    cluster.send("t", rows(0, 6))
    assert run(6) == ["[0,1,2,3,4,5]", "5"]
    cluster.send("t", rows(6, 8))
    assert run(8 if kind == "shared" else 2) == ["[0,1,2,3,4,5,6,7]", "7"]
    assert cluster.committed("g", "t") == [-1001]


@pytest.mark.parametrize("query", ["select * from parse(m) order by id desc", "select * from parse(m)[0 0 2 3]"])
def test_the_rows_of_a_batch_get_its_last_offset(cluster: Cluster, tmp_path: Path, query: str) -> None:
    cluster.send("t", rows(0, 4))
    script = f"""{WAIT}{PARSE}{TARGETS["shared"]}
def changed(m) {{ return {query} }}
{assigned(cluster)}job = kafka::createSubJob(c, target, changed, "j", 60, false, true, 4, {POSITIONS})
{done(4)}print(x.pos)"""
    assert printed(tmp_path, script) == ["[3,3,3,3]"]


def test_a_parser_of_mqtt_feeds_a_time_series_table(cluster: Cluster, tmp_path: Path) -> None:
    script = f"""{WAIT}create database if not exists s;
create stable if not exists s.m (ts timestamp, v double, tp varchar(9), pt int, pos bigint) tags (a int);
create table if not exists s.a using s.m tags (1);
{assigned(cluster, enable_auto_commit="false")}
parser = mqtt::createJsonParser([STRING, TIMESTAMP, DOUBLE], `name`ts`v)
job = kafka::createSubJob(c, seriesTable("s.m"), parser, "j", autoCommit=false, positionColumns=`tp`pt`pos)
%sprint(exec pos from s.a, exec long(ts) from s.a)"""
    cluster.send("t", [json.dumps({"name": "a", "ts": 1000 * n, "v": n}) for n in (1, 2)])
    assert printed(tmp_path, script % done(2), "--home", "h") == ["[0,1]", "[1000,2000]"]
    cluster.send("t", ["bad", json.dumps({"name": "a", "ts": 3000, "v": 3})])
    assert printed(tmp_path, script % done(2), "--home", "h") == ["[0,1,3]", "[1000,2000,3000]"]


def test_a_server_stops_while_its_brokers_are_down(cluster: Cluster, session: Any, server: Server) -> None:
    cluster.send("t", rows(0, 2))
    session.run(f"""share table(1:0, `id`v, [LONG, DOUBLE]) as x
go
{assigned(cluster, session_timeout_ms="60000")}job = kafka::createSubJob(c, x, held, "j", msgAsTable=true)
p = kafka::producer({cluster.config()})""")
    eventually(lambda: stat(session, "queuedMsgCount") == 2)
    cluster.stop()
    session.run('tableInsert(gate, 1); kafka::produce(p, "t", 1, 1, true)')
    assert server.stop() == 0
    assert "was not delivered" in server.log.read_text()


def test_the_clients_of_a_script_share_one_wait_for_their_brokers(cluster: Cluster, tmp_path: Path) -> None:
    cluster.stop()
    # A wait for each producer would outlast the time limit of the run.
    script = f"""def send(n) {{ p = kafka::producer({cluster.config()}); kafka::produce(p, "t", n, n, true); return p }}
producers = loop(send, 1..70)"""
    run = weir(tmp_path, script, *allowing(tmp_path, *cluster.ports, more="closeWaitSeconds=2"))
    assert run.returncode == 1
    assert "kafka::produce: a message to 't' was not delivered" in run.stderr


def test_a_full_memory_makes_no_message_bad(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", ["4", "1000", "5"])
    script = f"""{WAIT}share table(1:0, [`n], [INT]) as x
go
def parse(m) {{ return table([size(cumsum(take(1.5, 1000000 * int(m))))] as n) }}
{assigned(cluster)}held = array(ANY, 0)
// This leaves room for the job's threads and for the waiting script, but not for the parser.
room = rand(1.0, 3000000)
try {{ for (i in 0:1000) held.append!(rand(1.0, 500000)) }} catch (e) {{}}
room = NULL
job = kafka::createSubJob(c, x, parse, "j")
waitFor(def() -> kafka::getJobStat().lastErrMsg[0] like "%out of memory%")
held = NULL
{done(3)}print(x.n, kafka::getBadMessages().message)"""
    options = allowing(tmp_path, *cluster.ports, more="maxMemSize=0.25")
    assert printed(tmp_path, script, *options) == ["[4000000,5000000]", '["1000"]']


def test_a_null_stands_for_an_omitted_argument(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", ["[7]"])
    script = f"""{PARSE}{TARGETS["shared"]}
{assigned(cluster)}print(kafka::consumerPoll(c, 60000, "")[1][2][0])
job = kafka::createSubJob(c, x, parse, "j", 00F, 00b, 00b, 00i, 00l)
stat = kafka::getJobStat()
print(stat.throttle[0], stat.batchSize[0])"""
    assert printed(tmp_path, script) == ["7", "1", "0"]


def test_a_parser_gets_the_parts_of_each_message(cluster: Cluster, tmp_path: Path) -> None:
    cluster.send("t", ["a", b"\xff", None], key="k", timestamp=5)
    script = f"""{WAIT}share table(1:0, `size`k`topic`time, [INT, STRING, STRING, LONG]) as x
go
def parse(value, k, topic, time) {{
  return table([strlen(value)] as size, [k] as k, [topic] as t, [long(time)] as time)
}}
{assigned(cluster)}job = kafka::createSubJob(c, def(rows) {{ x.append!(rows) }}, parse, "j")
{done(3)}print(x.k + x.topic + string(x.time), x.size[0])"""
    assert printed(tmp_path, script) == ['["kt5","kt5","kt5"]', "1"]


@pytest.mark.parametrize("kind", ["shared", "dfs"])
def test_a_bad_message_costs_only_itself(cluster: Cluster, tmp_path: Path, kind: str) -> None:
    cluster.send("t", [*rows(0, 3), "{bad", *rows(3, 5)])
    script = f"""{WAIT}{PARSE}{TARGETS[kind]}
{assigned(cluster)}job = kafka::createSubJob(c, target, parse, "j", 600, true, true, 6, {POSITIONS})
{done(6)}bad = kafka::getBadMessages()
print(sort(exec pos from x), bad.offset, bad.message)
print(mqtt::getBadMessages().topic, kafka::getJobStat().failedMsgCount)"""
    # The search for the bad message passes the first three together, so they have the last offset among them.
    assert printed(tmp_path, script, "--home", "h") == ["[2,2,2,4,5]", "[3]", '["{bad"]', '["t"]', "[1]"]
    assert cluster.committed("g", "t") == [6]


@pytest.mark.parametrize(
    ("setting", "argument", "offset"),
    [("true", "false", 3), ("false", "true", 3), ("false", "NULL", 3), ("false", "false", -1001)],
)
def test_a_job_commits_unless_both_switches_are_off(
    cluster: Cluster, session: Any, setting: str, argument: str, offset: int
) -> None:
    cluster.send("t", rows(0, 3))
    session.run(f"""{WAIT}share table(1:0, `id`v, [LONG, DOUBLE]) as x
go
{assigned(cluster, enable_auto_commit=setting, auto_commit_interval_ms="600000")}
job = kafka::createSubJob(c, x, parse, "j", 0.01, {argument}, true)
{done(3)}kafka::cancelSubJob("j")""")
    assert cluster.committed("g", "t") == [offset]
    cluster.send("t", rows(3, 4))
    assert session.run('kafka::consumerPoll(c, 60000, "JSON")[1][2].id') == 3


def test_a_slow_table_pauses_the_partitions(cluster: Cluster, session: Any, server: Server) -> None:
    cluster.create("many", partitions=3)
    for partition in range(3):
        cluster.send("many", rows(100 * partition, 100 * partition + 100), partition)
    session.run(f"""share streamTable(1:0, `id`v, [LONG, DOUBLE]) as x
go
c = kafka::consumer({cluster.config("g")})
kafka::assign(c, take(`many, 3), 0 1 2, 0 0 0)
job = kafka::createSubJob(c, x, held, "j", 0.01, true, true, 5, 10)""")
    eventually(lambda: stat(session, "status") == "paused")
    cluster.send("many", rows(300, 320), 1)
    eventually(lambda: stat(session, "lag") == 320)
    assert stat(session, "queuedMsgCount") == 10
    assert 'weir_kafka_lag_messages{action="j"} 320' in server.request("/metrics", method="GET").body.decode()
    assert session.run('exec first(backlog) from getStreamTopology() where detail = "kafka"') == 320
    assert max(cluster.committed("g", "many", 3)) <= 0
    session.run("tableInsert(gate, 1)")
    eventually(lambda: stat(session, "lag") == 0)
    assert sorted(session.run("exec id from x")) == list(range(320))


def test_a_kill_loses_nothing_for_a_group_that_began_at_the_end(cluster: Cluster, session: Any, server: Server) -> None:
    cluster.send("t", rows(0, 2))
    session.run(f"""share table(1:0, `id`v, [LONG, DOUBLE]) as x
go
{assigned(cluster, auto_offset_reset="latest")}job = kafka::createSubJob(c, x, held, "j", msgAsTable=true)""")
    eventually(lambda: cluster.committed("g", "t") == [2])
    cluster.send("t", rows(2, 4))
    eventually(lambda: stat(session, "queuedMsgCount") == 2)
    server.stop(signal.SIGKILL)
    assert cluster.committed("g", "t") == [2]


def test_a_job_reports_offsets_that_the_broker_has_lost(cluster: Cluster, tmp_path: Path) -> None:
    for number in range(9):
        cluster.send("t", [json.dumps({"id": number, "v": 1}).ljust(900_000)])
    script = f"""{WAIT}{PARSE}{TARGETS["shared"]}
insert into x values (0, "t", 0, %d, 1.0)
{assigned(cluster, auto_offset_reset="latest")}
job = kafka::createSubJob(c, x, parse, "j", msgAsTable=true, {POSITIONS})
waitFor(def() -> max(x.id) == 8 or kafka::getJobStat().status[0] like "ended%%")
stat = kafka::getJobStat()
print(stat.lastErrMsg[0], stat.missingMsgCount[0] + size(x))"""
    error, count = printed(tmp_path, script % 0)
    assert error.startswith("a gap in partition 0 of 't': the broker no longer has the offsets 1 to")
    assert count == "9"
    assert "needs the offset 51, but the broker's log ends at 9" in printed(tmp_path, script % 50)[0]


@pytest.mark.parametrize(("kind", "drop"), [("shared", "undef(`x, SHARED)"), ("dfs", 'dropDatabase("dfs://d")')])
def test_a_job_ends_with_its_table_and_skips_nothing(cluster: Cluster, session: Any, kind: str, drop: str) -> None:
    cluster.send("t", rows(0, 2))
    session.run(f"""{WAIT}{TARGETS[kind]}
{assigned(cluster)}job = kafka::createSubJob(c, x, parse, "j", 0.01, true, true, {POSITIONS})
{done(2)}""")
    session.run(drop)
    cluster.send("t", rows(2, 4))
    eventually(lambda: stat(session, "status").startswith("ended"))
    session.run('kafka::cancelSubJob("j")')
    assert cluster.committed("g", "t") == [2]


def test_jobs_of_one_table_write_each_message_once(cluster: Cluster, session: Any) -> None:
    cluster.send("t", rows(0, 5))
    session.run(TARGETS["dfs"])
    session.run(f'{assigned(cluster, 0)}job = kafka::createSubJob(c, x, held, "slow", msgAsTable=true, {POSITIONS})')
    eventually(lambda: stat(session, "queuedMsgCount") == 5)
    other = 'loadTable("dfs://d", `x)'
    session.run(
        f'{assigned(cluster, 0)}job = kafka::createSubJob(c, {other}, parse, "quick", msgAsTable=true, {POSITIONS})'
    )
    eventually(lambda: session.run("exec count(*) from x") == 5)
    session.run("tableInsert(gate, 1)")
    eventually(lambda: stat(session, "queuedMsgCount") == 0)
    assert session.run("exec count(*) from x") == 5


def test_a_failed_delivery_is_an_error(cluster: Cluster, tmp_path: Path) -> None:
    cluster.stop()
    sending = f'p = kafka::producer({cluster.config(message_timeout_ms="100")})\nkafka::produce(p, "t", 1, 1, true)\n'
    for ending in ("kafka::producerFlush(p)", "", "p = NULL"):
        run = weir(tmp_path, sending + ending)
        assert run.returncode == 1
        assert "io error: kafka::" in run.stderr or "kafka::produce: a message to 't' was not delivered" in run.stderr
    assert printed(tmp_path, sending + "try { kafka::producerFlush(p) } catch (e) { print(1) }") == ["1"]


def test_a_server_logs_failed_deliveries_and_calls_back(cluster: Cluster, session: Any, server: Server) -> None:
    cluster.stop()
    session.run(f"""share table(1:0, `level`name`text, [STRING, STRING, STRING]) as errors
go
def keep(level, name, text) {{ insert into errors values (level, name, text) }}
p = kafka::producer({cluster.config(message_timeout_ms="100")}, keep)
kafka::produce(p, "t", 1, `a`b`c, "PLAIN")""")
    eventually(lambda: session.run('exec count(*) from errors where level = "ERROR", text like "%not delivered%"') == 3)
    assert "a message to 't' was not delivered: Local: Message timed out" in server.log.read_text()


def test_outbound_hosts_apply_to_the_brokers_that_a_broker_names(
    cluster: Cluster, server: Server, tmp_path: Path
) -> None:
    session = client(server.start(*allowing(tmp_path, cluster.ports[0])))
    with pytest.raises(RuntimeError, match="outboundHosts does not list"):
        session.run(f"kafka::producer({cluster.config()})")
    cluster.lead("t", 0, 2)
    config = cluster.config(bootstrap_servers=f"127.0.0.1:{cluster.ports[0]}", message_timeout_ms="2000")
    with pytest.raises(RuntimeError, match="was not delivered"):
        session.run(f'p = kafka::producer({config})\nkafka::produce(p, "t", 1, "no", "PLAIN")\nkafka::producerFlush(p)')
    eventually(lambda: "outboundHosts does not list `127.0.0.1:" in server.log.read_text())
    cluster.send("t", ["first"])
    assert cluster.read("t", 1)[0].value() == b"first"


def test_clients_get_a_fixed_list_of_settings(cluster: Cluster, session: Any) -> None:
    refused = [{"plugin_library_paths": "none"}, {"ssl_ca_location": "none"}, {"test_mock_num_brokers": "1"}]
    refused += [{"security_protocol": "SASL_PLAINTEXT"}, {"sasl_mechanism": "GSSAPI", "sasl_mechanisms": "PLAIN"}]
    for settings in refused:
        with pytest.raises(RuntimeError, match="a remote session cannot use"):
            session.run(f"kafka::producer({cluster.config(**settings)})")
    session.run(
        f"p = kafka::producer({cluster.config(sasl_mechanisms='PLAIN', sasl_username='a', sasl_password='xyz')})"
    )


def test_errors_show_no_password(cluster: Cluster, tmp_path: Path) -> None:
    for script in (
        f"kafka::producer({cluster.config(sasl_password='hunter2', acks='hunter2')})",
        'missing["sasl.password"] = "hunter2"',
        'c = dict(STRING, ANY); c["ssl.key.pem"] = "hunter2" + 1 2 +',
    ):
        run = weir(tmp_path, script)
        assert run.returncode != 0
        assert "hunter2" not in run.stderr
        assert "*******" in run.stderr


def test_bad_arguments_are_errors(cluster: Cluster, tmp_path: Path) -> None:
    calls = {
        f"kafka::consumer({cluster.config()})": "needs a group.id",
        'kafka::producer({"acks": "1"})': "needs metadata.broker.list",
        f"kafka::producer({cluster.config(nonsense='1')})": "No such configuration property",
        'kafka::produce(c, "t", 1, 1, true)': "a producer",
        'kafka::produce(p, "t", 1, 1, "PLAIN")': "must be a string",
        'kafka::produce(p, "t", 1, sum, "JSON")': "JSON takes",
        'kafka::produce(p, "t", 1, concat(take("x", 2000000)), "PLAIN")': "too large",
        "kafka::assign(c, `t`t, 0 0, 1 1)": "occurs twice",
        'kafka::assign(c, "t", -1, 0)': "out of range",
        'kafka::commit(c, "t")': "go together",
        'kafka::createSubJob(c, x, parse, "k", positionColumns=`topic`part)': "three columns",
        'kafka::createSubJob(c, x, parse, "k", positionColumns=`topic`part`no)': "no column",
        'kafka::createSubJob(c, x, parse, "k")': "uses the consumer",
        'kafka::createSubJob(c, x, parse, "j")': "already",
        "kafka::consumerPoll(c)": "cancel it first",
        'kafka::cancelSubJob("k")': "no job",
    }
    script = f"{PARSE}{TARGETS['shared']}\n{assigned(cluster)}p = kafka::producer({cluster.config()})\n"
    script += 'job = kafka::createSubJob(c, x, parse, "j")\n'
    script += "".join(f"try {{ {call}; print(0) }} catch (e) {{ print(e[1]) }}\n" for call in calls)
    for line, text in zip(printed(tmp_path, script), calls.values(), strict=True):
        assert text in line


def test_the_error_without_the_library_names_its_package(cluster: Cluster, tmp_path: Path) -> None:
    run = weir(tmp_path, f"kafka::producer({cluster.config()})", WEIR_LIBRDKAFKA=str(tmp_path / "none.so"))
    assert "install the package librdkafka1" in run.stderr


def test_a_script_keeps_its_own_kafka(tmp_path: Path) -> None:
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/kafka.dos").write_text("module kafka\ndef producer(x) { return x + 1 }\n")
    assert printed(tmp_path, "use kafka\nprint(kafka::producer(1))") == ["2"]
    assert printed(tmp_path, 'def kafka(x) { return x }\nloadPlugin("kafka")\nprint(kafka(3))') == ["3"]


def test_the_example_turns_trades_into_bars(tmp_path: Path) -> None:
    bars = printed(tmp_path, (ROOT / "examples/kafka_bars.dos").read_text(), "--home", "h")
    assert [bar.split() for bar in bars[2:4]] == [
        ["2026.03.02T09:31:00.000", "A", "102", "30"],
        ["2026.03.02T09:32:00.000", "A", "104", "20"],
    ]
