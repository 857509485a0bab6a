"""The one way from a broker to a table: columns, bad messages and broken parsers, for Kafka and for MQTT."""

import json
import signal
from pathlib import Path

import pytest

from kafka_cluster import Cluster
from peers import Broker, allowing, client, eventually, weir

MOTORS = "create database if not exists p; create stable if not exists p.m (ts timestamp, heat double) tags (hall int);"
FIELDS = "mqtt::createJsonParser([STRING, TIMESTAMP, DOUBLE, INT], `dev`ts`heat`hall)"
SCRIPTED = f"def parse(text) {{ return {FIELDS}(text) }}\n"
PRICED = """enableTableShareAndPersistence(streamTable(1:0, `id`rate, [INT, DOUBLE]), `priced)
go
def price(text) {
  rows = select id, rate from ej(parseJsonTable(text), objByName(`rates), `unit)
  if (size(rows) == 0) throw "unknown unit"
  return rows
}
"""
RATES = "share table(`a`b as unit, 1.0 2.0 as rate) as rates\n"


class Feed:
    """A server with one job or persistent subscription."""

    def __init__(self, module, server, folder, cluster, broker):
        self.module, self.server, self.cluster, self.broker = module, server, cluster, broker
        self.options = allowing(folder, *(cluster.ports if cluster else [broker.port]))
        self.start()

    def start(self):
        self.session = client(self.server.start(*self.options))
        self.run = self.session.run

    def restart(self, how=signal.SIGKILL):
        self.server.stop(how)
        self.start()

    def read(self, target, parser):
        if self.broker:
            config = '{subscribeID: "j", cleanSession: false, keepAlive: 5}'
            return self.run(f'mqtt::subscribe({self.broker.place}, "t", {parser}, {target}, config={config}); 0')
        return self.run(f"""c = kafka::consumer({self.cluster.config("g")})
kafka::assign(c, "t", 0, -1000)
kafka::createSubJob(c, {target}, {parser}, "j", autoCommit=true); 0""")

    def send(self, *messages):
        texts = [message if isinstance(message, str) else json.dumps(message) for message in messages]
        self.broker.send(*texts) if self.broker else self.cluster.send("t", texts)

    def status(self):
        return self.run("mqtt::getSubscriberStat().status[0]" if self.broker else "kafka::getJobStat().status[0]")

    def is_running(self):
        page = self.server.request("/metrics", method="GET").body.decode().splitlines()
        (line,) = (line for line in page if line.startswith(f"weir_{self.module}_running"))
        return line.endswith(" 1")

    def bad(self):
        return self.run(f"select message, error from {self.module}::getBadMessages()").values.tolist()

    def resend(self):
        return self.run(f'{self.module}::resendBadMessages("j")')

    def rows(self, query):
        return json.loads(self.run(f"found = {query};\ntoStdJson(found)"))


@pytest.fixture(params=["kafka", "mqtt"])
def feed(request, server, tmp_path):
    if request.param == "kafka":
        with Cluster() as cluster:
            cluster.create("t")
            yield Feed("kafka", server, tmp_path, cluster, None)
            server.stop()
    else:
        broker = Broker(tmp_path).start()
        yield Feed("mqtt", server, tmp_path, None, broker)
        broker.stop()


def motor(number):
    return {"dev": f"m{number}", "ts": 1_772_443_800_000 + number, "heat": 1.5, "hall": number}


@pytest.mark.parametrize("parser", [FIELDS, "parse"], ids=["built-in", "script"])
def test_columns_keep_their_meaning_when_the_table_changes(feed, parser):
    feed.run(MOTORS + "\n" + SCRIPTED)
    feed.read('seriesTable("p.m")', parser)
    changes = ["add column rpm int", "add tag line int", "add column load double"]
    for number, change in enumerate(changes, 1):
        feed.run(f"alter stable p.m {change};")
        if number == 3:
            feed.restart()
            feed.run(SCRIPTED)
            feed.read('seriesTable("p.m")', parser)
        feed.send(motor(number))
        eventually(lambda n=number: len(feed.rows("select ts from p.m")) == n)
    wanted = [{"rpm": None, "hall": number, "line": None} for number in (1, 2, 3)]
    assert feed.rows("select rpm, hall, line from p.m order by ts") == wanted
    feed.run("alter stable p.m drop column heat;")
    feed.send(motor(4))
    eventually(lambda: feed.status().startswith("waiting: ") and "`heat`" in feed.status())
    assert not feed.is_running()
    feed.run("alter stable p.m add column heat double;")
    eventually(lambda: feed.rows("select heat from p.m where hall = 4") == [{"heat": 1.5}])
    assert feed.bad() == [] and eventually(feed.is_running)


def test_columns_go_by_name_and_otherwise_by_position(feed):
    feed.run("share table(1:0, `a`b`c, [INT, INT, INT]) as t")
    with pytest.raises(RuntimeError, match=r"the parser gives the columns \(c0, c1\), and the target takes \(a, b, c"):
        feed.read("t", "mqtt::createCsvParser([INT, INT])")
    feed.read("t", "mqtt::createJsonParser([INT, INT, INT], `C`other`a)")
    feed.run("addColumn(t, `d, INT)")
    feed.send({"a": 1, "other": 2, "C": 3})
    assert eventually(lambda: feed.rows("select * from t")) == [{"a": 1, "b": 2, "c": 3, "d": None}]


def test_a_parser_with_too_many_columns_makes_no_message_bad(feed):
    feed.run("share table(1:0, [`a], [INT]) as t")
    feed.read("t", "def(text) { return table([int(text)] as a, [2] as b) }")
    feed.send("1")
    eventually(lambda: "the parser gives the columns (a, b)" in feed.status())
    feed.run("addColumn(t, `b, INT)")
    assert eventually(lambda: feed.rows("select * from t")) == [{"a": 1, "b": 2}] and feed.bad() == []


def test_a_broken_parser_holds_its_messages_back_also_after_a_kill(feed, tmp_path):
    feed.run(PRICED + RATES)
    feed.read("priced", "price")
    feed.send({"id": 0, "unit": "a"})
    eventually(lambda: any(b'"unit"' in path.read_bytes() for path in tmp_path.glob("**/feeds/*/state")))
    feed.run("undef(`rates, SHARED)")
    feed.send(*({"id": number, "unit": "b"} for number in range(1, 4)))
    eventually(lambda: feed.status().startswith("waiting: ") and "rates" in feed.status())
    assert "rates" in feed.run("exec first(lastError) from getStreamTopology() where kind = 'source'")
    if feed.broker:
        # After half the keep-alive time, the messages are on the disk, and the broker has their acknowledgements.
        eventually(lambda: list(tmp_path.glob("**/feeds/*/waiting")))
    feed.restart()
    feed.run(PRICED)
    feed.read("priced", "price")
    eventually(lambda: feed.status().startswith("waiting: "))
    feed.run(RATES)
    eventually(lambda: set(feed.run("exec id from priced")) == {0, 1, 2, 3})
    assert feed.bad() == [] and (feed.broker or feed.run("size(priced)") == 4)
    eventually(lambda: not list(tmp_path.glob("**/feeds/*/waiting")))


def test_bad_messages_outlast_a_kill_and_are_sent_again_once(feed, tmp_path):
    feed.run(PRICED + RATES)
    feed.read("priced", "price")
    feed.send({"id": 0, "unit": "a"}, *({"id": n, "unit": "c"} for n in range(1, 121)), "{", {"id": 121, "unit": "a"})
    eventually(lambda: feed.run("size(priced)") == 2)
    # MQTT would repeat the messages whose acknowledgements a kill has met.
    feed.restart(signal.SIGTERM if feed.broker else signal.SIGKILL)
    feed.run(PRICED + RATES)
    feed.read("priced", "price")
    bad = feed.bad()
    assert len(bad) == 121 and bad[0] == ['{"id": 1, "unit": "c"}', "unknown unit"]
    feed.run("insert into rates values (`c, 3.0)")
    assert feed.resend() == {"taken": 120, "failed": 1}
    feed.restart()
    feed.run(PRICED + RATES)
    feed.read("priced", "price")
    assert feed.resend() == {"taken": 0, "failed": 1}
    assert sorted(feed.run("exec id from priced")) == list(range(122)) and [text for text, _ in feed.bad()] == ["{"]


def test_a_message_that_the_table_refuses_is_kept_whole(feed):
    feed.run(MOTORS)
    feed.read('seriesTable("p.m")', FIELDS)
    feed.send(*({**motor(number), "ts": None} if number == 7 else motor(number) for number in range(20)))
    eventually(lambda: len(feed.rows("select ts from p.m")) == 19)
    assert [json.loads(text)["dev"] for text, _ in feed.bad()] == ["m7"]


def test_a_function_repeats_no_append_while_it_waits_for_another_writer(feed):
    feed.run("""kept = database("dfs://d", RANGE, 0 9).createPartitionedTable(table(1:0, `id`v, [INT, INT]), `t, `id)
kept.append!(table([0] as id, [0] as v))
enableTableShareAndPersistence(streamTable(1:0, `id`v, [INT, INT]), `log)
share table(1:0, [`step], [INT]) as steps
go
def held(x) { tableInsert(steps, 1); do { sleep(5) } while (not 2 in steps.step); return x }
def store(rows) { log.append!(rows); loadTable("dfs://d", `t).append!(rows) }
submitJob("update", "", def() { update loadTable("dfs://d", `t) set v = held(v) context by id })
do { sleep(5) } while (size(steps) == 0)""")
    feed.read("store", "mqtt::createCsvParser([INT, INT])")
    feed.send("1,1", "2,2\0")
    eventually(lambda: feed.status().startswith("waiting: "))
    feed.run("tableInsert(steps, 2)")
    eventually(lambda: feed.run("exec count(*) from kept") == 3)
    assert list(feed.run("exec id from log")) == [1, 2] and feed.bad() == []


def test_a_read_only_home_keeps_bad_messages_in_memory(tmp_path: Path) -> None:
    (tmp_path / "h").mkdir()
    with Cluster() as cluster:
        cluster.send("t", ["x"])
        script = f"""t = table(1:0, [`a], [INT])
c = kafka::consumer({cluster.config("g")})
kafka::assign(c, "t", 0, 0)
job = kafka::createSubJob(c, t, mqtt::createCsvParser([INT]), "j")
do {{ sleep(10) }} while (size(kafka::getBadMessages()) == 0)"""
        assert weir(tmp_path, script, "--home", "h", "--read-only").returncode == 0
    assert list((tmp_path / "h").iterdir()) == []


def test_a_first_message_with_a_further_field_holds_up_nothing(feed):
    feed.run("share table(1:0, `id`v, [INT, INT]) as t\ndef parse(text) { return parseJsonTable(text) }")
    feed.read("t", "parse")
    feed.send({"id": 0, "v": 0, "firmware": 1})
    eventually(lambda: feed.status().startswith("waiting"))
    feed.send({"id": 1, "v": 1}, {"id": 2, "v": 2})
    eventually(lambda: feed.rows("exec id from t") == [1, 2])
    assert len(feed.bad()) == 1


def test_a_parser_may_refuse_what_it_has_taken(feed):
    feed.run("""share table(1:0, [`id], [INT]) as t
def parse(text) { if (int(text) in objByName(`t).id) throw "duplicate"; return table([int(text)] as id) }""")
    feed.read("t", "parse")
    feed.send(1, 2, 2, 3)
    eventually(lambda: feed.rows("exec id from t") == [1, 2, 3])
    assert feed.bad() == [["2", "duplicate"]]


WIDER = "create database if not exists p; create stable p.m (ts timestamp, heat double, rpm double) tags (hall int);"


def test_an_unknown_field_goes_to_no_column_of_a_series_table(feed):
    feed.run(WIDER + "\ndef parse(text) { return parseJsonTable(text) }")
    feed.read('seriesTable("p.m")', "parse")
    row = {"dev": "a", "ts": 1_700_000_000_000}
    feed.send({**row, "rpm": 1.5}, {**row, "ts": row["ts"] + 1, "battery": 3.3})
    eventually(lambda: len(feed.bad()) == 1)
    assert feed.rows("select count(heat) as heats, count(rpm) as rpms from p.m") == [{"heats": 0, "rpms": 1}]


def test_a_dropped_column_is_remembered_after_a_restart(feed):
    feed.run(WIDER)
    feed.read('seriesTable("p.m")', FIELDS)
    row = {"dev": "a", "ts": 1_700_000_000_000, "heat": 71, "hall": 1}
    feed.send(row)
    eventually(lambda: feed.rows("exec heat from p.m") == [71])
    feed.restart(signal.SIGTERM)
    feed.run("alter stable p.m drop column heat;")
    feed.read('seriesTable("p.m")', FIELDS)
    feed.send({**row, "ts": row["ts"] + 1, "heat": 72})
    eventually(lambda: feed.status().startswith("waiting") and "heat" in feed.status())
    feed.run("alter stable p.m add column heat double;")
    eventually(lambda: 72 in feed.rows("exec heat from p.m"))
    assert feed.rows("exec count(rpm) from p.m") in (0, [0])
