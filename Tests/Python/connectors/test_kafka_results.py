"""Results reach a topic through outages and kills, and messages have all their parts."""

import json
import signal

import pytest

from kafka_cluster import PRODUCE, Cluster
from peers import allowing, client, eventually, printed, weir

WAIT = 'def waitFor(f) { for (i in 0:6000) { if (f()) return; sleep(10) }; throw "the condition has not come" }\n'
PUBLISH = """def publish(config, rows) {
  producer = kafka::producer(config)
  kafka::produce(producer, "out", "", string(rows.v), "PLAIN", 0)
  kafka::producerFlush(producer)
}
"""
TOPIC = """create database if not exists p; use p;
create table if not exists m (ts timestamp, v int);
create stream if not exists s count_window(1) from m into sums as select _twstart ts, sum(v) v from %%trows;
create topic if not exists results as select ts, v from sums where v >= 0;
"""
# Each has the script of a start, the statement for a value, and the query for the values of another branch.
PIPELINES = {
    "graph": (
        """if (size(getStreamGraphMeta()) == 0) {
  g = createStreamGraph("g")
  branches = g.source("rows", [`v], [INT]).fork(2)
  branches[0].sink(publish{CONFIG}); branches[1].sink("copy")
  g.submit({"enable": true, "interval": 10000})
}""",
        'appendOrcaStreamTable("rows", table([{0}] as v))',
        "exec v from orca_table.copy",
    ),
    "subscription": (
        """enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `rows)
subscribeTable(, `rows, `out, -2, publish{CONFIG}, true, persistOffset=true)""",
        "tableInsert(objByName(`rows), {0})",
        "exec v from objByName(`rows)",
    ),
    "stream": (
        TOPIC + "subscribeTable(, `results, `out, -2, publish{CONFIG}, true, persistOffset=true)",
        "insert into p.m values (1700000000000 + {0}, {0});",
        "exec v from p.sums",
    ),
}
TOPIC_NOT_AUTHORIZED, OUT_OF_ORDER_SEQUENCE = 29, 45


@pytest.fixture
def cluster():
    with Cluster() as cluster:
        cluster.create("out")
        yield cluster


def arrived(cluster):
    """The values in the order of their first arrival."""
    return list(dict.fromkeys(int(message.value()) for message in cluster.read("out", len(cluster.offsets("out")))))


@pytest.mark.parametrize("kind", PIPELINES)
def test_results_outlast_an_outage_and_a_kill(cluster, server, tmp_path, kind):
    start, insert, other = PIPELINES[kind]

    def started():
        session = client(server.start(*allowing(tmp_path, *cluster.ports)))
        session.run(PUBLISH + start.replace("CONFIG", cluster.config(message_timeout_ms="200")))
        return session

    def write(values):
        for value in values:
            session.run(insert.format(value))
        eventually(lambda: values[-1] in session.run(other))

    session = started()
    write([0])
    eventually(lambda: arrived(cluster) == [0])
    cluster.stop()
    write([1, 2, 3])
    eventually(lambda: "Weir sends it again" in server.log.read_text())
    cluster.start()
    eventually(lambda: arrived(cluster) == [0, 1, 2, 3])
    cluster.stop()
    write([4, 5])
    if kind == "graph":
        eventually(lambda: session.run("getStreamGraphMeta().health[0]").startswith("blocked writes"))
    else:
        eventually(lambda: "wait for their broker" in "".join(session.run("getStreamTopology().lastError")))
    # An orderly stop takes a checkpoint, which must not pass these rows either.
    server.stop(signal.SIGTERM if kind == "graph" else signal.SIGKILL)
    cluster.start()
    session = started()
    eventually(lambda: arrived(cluster) == list(range(6)))


def test_a_job_commits_no_message_whose_result_is_not_delivered(cluster, server, tmp_path):
    cluster.send("in", ["1", "2"])
    cluster.refuse(PRODUCE, *[TOPIC_NOT_AUTHORIZED] * 1000)
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(f"""{PUBLISH}c = kafka::consumer({cluster.config("g")})
kafka::assign(c, "in", 0, -1000)
kafka::createSubJob(c, publish{{{cluster.config()}}}, def(m) {{ return table([m] as v) }}, "j", autoCommit=true)""")
    eventually(lambda: "Topic authorization failed" in session.run("kafka::getJobStat().status[0]"))
    assert cluster.committed("g", "in") == [0]
    cluster.accept(PRODUCE)
    eventually(lambda: cluster.committed("g", "in") == [2])
    assert arrived(cluster) == [1, 2]


def test_a_subscription_to_a_topic_resumes(tmp_path):
    def run(*values, offset=-2, more=""):
        inserts = "".join(f"insert into m values ({1700000000000 + abs(value)}, {value});\n" for value in values)
        script = f"""{TOPIC}got = table(1:0, `ts`v, [TIMESTAMP, INT])
topic = subscribeTable(, `results, `copy, {offset}, got, true, persistOffset=true)
{inserts}print(got.v)
{more}"""
        return printed(tmp_path, script, "--home", "h")[-1]

    assert run(1, -2, 3) == "[1,3]"
    printed(tmp_path, "insert into p.m values (1700000000004, 4);", "--home", "h")
    assert run(5) == "[4,5]"
    assert run() == "[]"
    assert run(offset=0) == "[1,3,4,5]"
    assert run(6, offset=-1, more="unsubscribeTable(, `results, `copy)") == "[6]"
    assert run() == "[1,3,4,5,6]"


def test_produce_sends_headers_a_timestamp_and_a_tombstone(cluster, tmp_path):
    script = f"""p = kafka::producer({cluster.config()})
kafka::produce(p, "out", "k", "a", "PLAIN", , {{"trace": 7, "empty": ""}}, 2026.03.02T08:00:00.001)
kafka::produce(p, "out", "k", NULL, "PLAIN", timestamp=5)
kafka::produce(p, "out", "k", "", "PLAIN")"""
    printed(tmp_path, script, TZ="Asia/Shanghai")
    first, second, third = cluster.read("out", 3)
    assert (dict(first.headers()), first.timestamp()[1]) == ({"trace": b"7", "empty": b""}, 1_772_409_600_001)
    assert (second.value(), second.timestamp()[1], third.value()) == (None, 5, b"")


@pytest.mark.parametrize(("settings", "is_on"), [({}, True), ({"acks": "1"}, False), ({"retries": "0"}, False)])
def test_a_producer_is_idempotent_unless_a_setting_excludes_it(cluster, tmp_path, settings, is_on):
    config = cluster.config(debug="eos", **settings)
    run = weir(tmp_path, f'p = kafka::producer({config})\nkafka::produce(p, "out", 1, 1, true)')
    assert (run.returncode, "Acquired PID" in run.stderr) == (0, is_on)


def reading(cluster, target, parser, more, count):
    return f"""{WAIT}c = kafka::consumer({cluster.config("g")})
kafka::assign(c, "out", 0, 0)
job = kafka::createSubJob(c, {target}, {parser}, "j"{more})
waitFor(def() -> kafka::getJobStat().processedMsgCount[0] == {count})
"""


@pytest.mark.parametrize(
    ("parser", "more"),
    [
        ("def(v, k, t, time, p, o, h, isGone) { return table([p], [o], [h[`trace]], [isGone]) }", ""),
        (
            "m -> table(m.partition, m.offset, each(h -> h[`trace], m.headers) as h, m.isTombstone as g)",
            ", msgAsTable=true, msgDetails=true",
        ),
    ],
    ids=["fields", "table"],
)
def test_a_parser_can_ask_for_the_details_of_a_message(cluster, tmp_path, parser, more):
    cluster.send("out", [""], headers={"trace": "x"})
    cluster.send("out", [None], key="k")
    script = "t = table(1:0, `a`b`c`d, [INT, LONG, STRING, BOOL])\n" + reading(cluster, "t", parser, more, 2)
    rows = json.loads(printed(tmp_path, script + "print(toStdJson(t))")[0])
    assert [[value or None for value in row.values()] for row in rows] == [
        [None, None, "x", None],
        [None, 1, None, True],
    ]


@pytest.mark.parametrize(
    ("parser", "more"),
    [
        ("mqtt::createCsvParser([INT])", ""),
        ('def(m) { if (m == "") throw "empty"; return table([int(m)] as v) }', ""),
        (
            'def(m) { if (cols(m) != 4 or "" in m.payload) throw 1; return table(int(m.payload) as v) }',
            ", msgAsTable=true",
        ),
    ],
)
def test_a_tombstone_is_no_error(cluster, tmp_path, parser, more):
    cluster.send("out", ["1", None, "2"], key="k")
    script = "t = table(1:0, [`v], [INT])\n" + reading(cluster, "t", parser, more, 3)
    assert printed(tmp_path, script + "print(t.v, kafka::getJobStat().failedMsgCount[0])") == ["[1,2]", "0"]


def test_a_bad_message_in_a_thousand_costs_few_calls(cluster, tmp_path):
    cluster.send("out", ["x" if number % 1000 == 500 else "1" for number in range(20_000)])
    prelude = """share table(1:0, [`n], [INT]) as calls
t = table(1:0, [`v], [INT])
go
def parse(m) { tableInsert(calls, size(m)); if ("x" in m.payload) throw "bad"; return table(int(m.payload) as v) }
"""
    script = prelude + reading(cluster, "t", "parse", ", msgAsTable=true, batchSize=2000", 19_980)
    calls, messages = map(int, printed(tmp_path, script + "print(size(calls), sum(calls.n))"))
    assert calls < 500 and messages < 40_000


@pytest.mark.parametrize(("zone", "as_table"), [("Asia/Shanghai", False), ("Europe/Berlin", True)])
def test_the_timestamp_of_a_message_keeps_its_instant(cluster, tmp_path, zone, as_table):
    # Berlin has the same local time at both instants.
    instants = [1_729_989_000_000, 1_729_992_600_000]
    for instant in instants:
        cluster.send("out", ["1"], timestamp=instant)
    parser = "m -> table(m.timestamp as ts, int(m.payload) as v)"
    parser = parser if as_table else "def(v, key, topic, time) { return table([time] as ts, [int(v)] as v) }"
    script = "create database p; create table p.m (ts timestamp, v int);\n"
    script += reading(cluster, 'seriesTable("p.m")', parser, f", msgAsTable={json.dumps(as_table)}", 2)
    script += "stored = select cast(ts as bigint) as n from p.m;\nprint(toStdJson(stored.n))"
    assert json.loads(printed(tmp_path, script, TZ=zone)[0]) == instants


def test_a_sink_outlives_a_fatal_error_of_its_producer(cluster, server, tmp_path):
    start, insert, _ = PIPELINES["graph"]
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(PUBLISH + start.replace("CONFIG", cluster.config()))
    session.run(insert.format(0))
    eventually(lambda: arrived(cluster) == [0])
    cluster.refuse(PRODUCE, OUT_OF_ORDER_SEQUENCE)
    for value in (1, 2, 3):
        session.run(insert.format(value))
    eventually(lambda: arrived(cluster) == [0, 1, 2, 3])


def test_a_broken_parser_waits_at_a_tombstone(cluster, server, tmp_path):
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(f"""share table(1:0, [`gone], [BOOL]) as t; share table([1] as id) as lookup
def parse(v, k, topic, time, part, pos, headers, isGone) {{
  return table(take(isGone, size(objByName(`lookup))) as gone)
}}
c = kafka::consumer({cluster.config("g")}); kafka::assign(c, "out", 0, 0)
kafka::createSubJob(c, objByName(`t), parse, "j"); 0""")
    cluster.send("out", ["a"])
    eventually(lambda: session.run("size(t)") == 1)
    session.run("undef(`lookup, SHARED)")
    cluster.send("out", [None])
    eventually(lambda: session.run("kafka::getJobStat().status[0]").startswith("waiting"))
    session.run("share table([1] as id) as lookup")
    eventually(lambda: list(session.run("t.gone")) == [False, True])
