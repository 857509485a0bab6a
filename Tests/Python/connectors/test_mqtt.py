"""`mqtt::` against mosquitto, with paho as the other client."""

import json
import subprocess

import pytest

from peers import HOST, Broker, allowing, certificate, client, eventually, printed, weir

PARSER = "mqtt::createJsonParser([INT, DOUBLE], `id`v)"
TABLE = "share streamTable(1:0, `id`v, [INT, DOUBLE]) as t\ngo\n"
WAIT = "def await(f) { for (i in 0:3000) { if (f()) return; sleep(20) }; throw 'no rows' }\n"


@pytest.fixture
def broker(tmp_path):
    broker = Broker(tmp_path)
    yield broker
    broker.stop()


@pytest.fixture
def session(server, broker, tmp_path):
    session = client(server.start(*allowing(tmp_path, broker.start().port)))
    session.run(TABLE)
    yield session
    session.close()


def stat(session, column):
    return session.run(f"mqtt::getSubscriberStat().{column}[0]")


def records(ids):
    return [json.dumps({"id": number, "v": 0.5}) for number in ids]


def test_the_example_of_the_vendor(broker, tmp_path):
    script = f"""loadPlugin("mqtt")
        use mqtt
        {WAIT}
        def feed(f) {{
            conn = connect({broker.start().place}, 1, f, 3)
            publish(conn, "s/1", table(1..10 as id, take(2024.01.02T03:04:05.678, 10) as ts, 0.25 * (1..10) as v))
            close(conn)
        }}
        t = table(1:0, `id`ts`v, [INT, TIMESTAMP, DOUBLE])
        s = subscribe({broker.place}, "s/#", createCsvParser([INT, TIMESTAMP, DOUBLE], ',', ';'), t)
        getJobReturn(submitJob("feed", "", feed, createCsvFormatter(["", "", "0.000"], ',', ';')), true)
        await(def (t) {{ return size(t) == 10 }}{{t}})
        print(sum(t.id), last(t.ts), last(t.v), getSubscriberStat().receivedPackets[0])
        unsubscribe(s)
        print(size(getSubscriberStat()))"""
    assert printed(tmp_path, script) == ["55", "2024.01.02T03:04:05.678", "2.5", "4", "0"]


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("qos", [0, 1])
def test_all_messages_arrive_in_order(session, broker, qos):
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, t)')
    broker.send(*records(range(5000)), "[" + ",".join(records([5000, 5001])) + "]", qos=qos)
    eventually(lambda: session.run("size(t)") == 5002)
    assert list(session.run("exec id from t")) == list(range(5002))


def test_each_kind_of_handler(session, broker):
    session.run(f"""share table(1:0, `topic`text, [STRING, STRING]) as texts
        share table(1:0, `id`total, [INT, DOUBLE]) as sums
        create database p; create table p.d (ts timestamp, v double);
        go
        def keep(topic, text) {{ tableInsert(texts, topic, text) }}
        engine = createReactiveStateEngine("e", <cumsum(v)>, t, sums, "id")
        mqtt::subscribe({broker.place}, "a/+", , keep)
        mqtt::subscribe({broker.place}, "a/+", {PARSER}, engine)
        def measure(text) {{ return table([strlen(text)] as id, [0.0] as v) }}
        mqtt::subscribe({broker.place}, "a/+", measure, append!{{t}})
        timed = mqtt::createJsonParser([TIMESTAMP, DOUBLE], `ts`v)
        mqtt::subscribe({broker.place}, "a/+", timed, seriesTable("p.d"))""")
    messages = [json.dumps({"id": 1, "v": v, "ts": 1_700_000_000_000 + v}) for v in (2, 3)]
    broker.send(*messages, topic="a/b")
    eventually(lambda: session.run("size(texts) + size(sums) + size(t) + size(select * from p.d)") == 8)
    assert session.run("select * from texts").values.tolist() == [["a/b", text] for text in messages]
    assert (list(session.run("sums.total")), list(session.run("exec id from t"))) == ([2, 5], [len(messages[0])] * 2)
    targets = session.run("exec targets from getStreamTopology() where kind = 'source'")
    assert list(targets) == ["table:texts", "engine:e", "table:t", "table:p.d"]


def test_bad_messages_are_counted_and_kept(session, broker):
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, t)')
    bad = ["{", "", "7", '{"id": 1.5}', '[{"id": 9}, {"id": "x"}]', '{"id": [1]}', '{"other": 1}', "[" * 9999]
    broker.send(*records([1]), *bad, b"\xff\x00", "x" * (17 << 20), *records([2]))
    eventually(lambda: session.run("size(t)") == 2)
    kept = session.run(
        "select left(message, 30) as message, error from mqtt::getBadMessages() where strlen(message) != 2"
    )
    assert list(session.run("exec id from t")) == [1, 2] and stat(session, "failedPackets") == 10
    assert {text[:30] for text in bad} <= set(kept.message)
    assert {"`id` must be INT, got '1.5'", "the message is larger than 16 MiB"} <= set(kept.error)
    broker.send(*["no"] * 300, *records([3]))
    eventually(lambda: session.run("size(t)") == 3)
    assert (stat(session, "failedPackets"), session.run("size(mqtt::getBadMessages())")) == (310, 310)


def test_a_row_that_the_table_refuses_costs_no_other(session, broker):
    session.run("create database p; create table p.d (ts timestamp, v double);")
    parser = "mqtt::createJsonParser([TIMESTAMP, DOUBLE], `ts`v)"
    session.run(f'mqtt::subscribe({broker.place}, "t", {parser}, seriesTable("p.d"))')
    broker.send(*[json.dumps({"ts": None if n == 50 else 1_700_000_000_000 + n, "v": n}) for n in range(99)], qos=0)
    eventually(lambda: session.run("size(select * from p.d)") == 98)
    assert stat(session, "failedPackets") == 1


def test_a_broker_that_is_down_is_tried_again(session, broker):
    broker.stop()
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, t)')
    for count in (1, 2):
        eventually(lambda: stat(session, "status").startswith("reconnecting after "))
        pause = int(stat(session, "status").split()[2])
        eventually(lambda pause=pause: int(stat(session, "status").split()[2]) > pause)
        broker.start()
        eventually(lambda: stat(session, "status") == "connected")
        # The connection for publishing outlasts the restart, too.
        if count == 1:
            session.run(f"conn = mqtt::connect({broker.place}, 1, config={{publishTimeout: 500}})")
        session.run("""mqtt::publish(conn, "t", '{"id": 1}')""")
        eventually(lambda count=count: session.run("size(t)") == count)
        broker.stop()
    with pytest.raises(RuntimeError, match="no connection to the broker"):
        session.run('mqtt::publish(conn, "t", "lost")')


@pytest.mark.parametrize(
    ("handler", "drop"),
    [
        ("t", "dropStreamTable(`t)"),
        ("t", "undef(`t, SHARED)"),
        ("append!{t}", "share streamTable(1:0, `id`v, [INT, DOUBLE]) as t"),
        ("own", "undef(`own)"),
        ("append!{own}", "undef(`own)"),
        ("getStreamEngine(`e)", "dropStreamEngine(`e)"),
    ],
)
def test_a_subscription_ends_with_its_table(session, server, broker, handler, drop):
    session.run("own = table(1:0, `id`v, [INT, DOUBLE])\ncreateReactiveStateEngine(`e, <v>, own[0:0], own[0:0], `id)")
    session.run(f'mqtt::subscribe({broker.place}, "t", {PARSER}, {handler})')
    broker.send(*records([1]))
    eventually(lambda: stat(session, "receivedPackets") == 1)
    assert stat(session, "status") == "connected"
    session.run(drop)
    eventually(lambda: stat(session, "status").startswith("ended: "))
    eventually(lambda: "is gone" in server.log.read_text())


def test_acknowledged_messages_reach_their_handler_at_sigterm(server, broker, tmp_path):
    # The broker keeps the session, so the second server gets the messages that the first has not acknowledged.
    (tmp_path / "start.dos").write_text(f"""{TABLE}
        def keep(rows) {{ f = file("ids", "a"); f.writeLines(string(rows.id)); f.close() }}
        subscribeTable(, `t, `keep, -1, keep, true)
        def slow(rows) {{ sleep(20); t.append!(rows) }}
        config = {{subscribeID: "a", cleanSession: false}}
        mqtt::subscribe({broker.start().place}, "t", {PARSER}, slow, config=config)""")
    server.start("start.dos")
    broker.send(*records(range(150)))
    ids = tmp_path / "ids"
    eventually(ids.exists)
    assert server.stop() == 0
    server.start("start.dos")
    eventually(lambda: "149" in ids.read_text().split())
    assert set(ids.read_text().split()) == {str(number) for number in range(150)}


def test_a_publisher_takes_the_rows_of_a_stream(session, broker):
    session.run(f"""conn = mqtt::connect({broker.place}, 2, mqtt::createJsonFormatter())
        share streamTable(1:0, `id`v, [INT, DOUBLE]) as out
        subscribeTable(, `out, `p, -1, append!{{mqtt::createPublisher(conn, "t", `id`v, [INT, DOUBLE])}}, true)
        mqtt::subscribe({broker.place}, "t", {PARSER}, t)
        go
        insert into out values (1 2, 0.5 NULL)""")
    eventually(lambda: session.run("size(t)") == 2)
    assert session.run("toStdJson(t)") == session.run("toStdJson(out)")
    assert list(session.run("exec rowCount from getStreamTopology() where kind = 'sink'")) == [2]


def test_logins_and_no_password_in_errors(broker, tmp_path):
    subprocess.run(["mosquitto_passwd", "-c", "-b", "users", "ann", "s3cret"], cwd=tmp_path, check=True)
    broker.start("password_file users")
    assert printed(tmp_path, f'mqtt::publish(mqtt::connect({broker.place}, 1, , , "ann", "s3cret"), "t", "a")') == []
    for call, words in [
        (f'mqtt::connect({broker.place}, 0, , , "ann", "wr0ng")', "not authorised"),
        (f'mqtt::subscribe({broker.place}, "t", , add,\n"ann", "wr0ng", 1 / "a")', "error"),
        (f'use mqtt\nsubscribe({broker.place}, "t", , add, `ann, `wr0ng)', "not authorised"),
        (f'password = "wr0ng"; mqtt::connect({broker.place}, 0, , , "ann", , password)', "must be an integer"),
        (f'f = mqtt::connect{{{broker.place}, 0, , 0, "ann", "wr0ng"}}\nsize(f.x)', "error"),
    ]:
        run = weir(tmp_path, call)
        assert run.returncode != 0 and words in run.stderr and "wr0ng" not in run.stderr, run.stderr


def test_no_password_in_status_tables_or_the_log(server, broker, tmp_path):
    session = client(server.start("--log-requests", *allowing(tmp_path, broker.start().port)))
    shown = session.run(f"""f = mqtt::connect{{{broker.place}, 0, NULL, 0, "ann", "a\\"s3cret"}}
        submitJob("a", "", f); submitJob("b", "", call{{f}})
        submitJob("c", "", strlen{{"http://ann:my s3cret@host"}})
        scheduleJob("d", "", f, 08:00m, 2090.01.01, 2090.01.02, 'D')
        mqtt::subscribe({broker.place}, "t", , add, "ann", "s3cret")
        tables = [getRecentJobs(), getScheduledJobs(), mqtt::getSubscriberStat(), getStreamTopology()]
        tables.append!(getRunningQueries()).append!(getConsoleJobs())""")
    shown = "".join(table.to_csv() for table in shown)
    assert shown.count("mqtt::connect{") == 5 and "s3cret" not in shown + server.log.read_text()


def test_tls(broker, tmp_path):
    for name in ("good", "other", "device"):
        certificate(tmp_path, name)
    broker.start(
        "allow_anonymous true\ncertfile good.pem\nkeyfile good.key\ncafile device.pem\nrequire_certificate true"
    )
    identity = 'certFile: "device.pem", keyFile: "device.key"'
    script = f"""{TABLE}{WAIT}config = {{caFile: "good.pem", {identity}}}
        s = mqtt::subscribe({broker.place}, "t", {PARSER}, t, config=config)
        mqtt::publish(mqtt::connect({broker.place}, config=config), "t", take('{{"id": 1}}', 500))
        await(def () {{ return size(t) == 500 }})"""
    assert printed(tmp_path, script) == []
    for host, config, words in [
        (HOST, f'caFile: "other.pem", {identity}', "certificate verify failed"),
        (HOST, f"tls: true, {identity}", "certificate verify failed"),
        ("localhost", f'caFile: "good.pem", {identity}', "host name verification failed"),
        (HOST, 'caFile: "good.pem"', "no connection"),
        (HOST, 'caFile: "none.pem"', "there is no file"),
    ]:
        assert words in weir(tmp_path, f'mqtt::connect("{host}", {broker.port}, config={{{config}}})').stderr


def test_a_remote_session_reaches_only_listed_brokers(server, broker, tmp_path):
    broker.start()
    (tmp_path / "start.dos").write_text(f'share(syncDict(STRING, ANY), `d)\ngo\nd["c"] = mqtt::connect({broker.place})')
    session = client(server.start("start.dos"))
    for call in [
        f"mqtt::connect({broker.place})",
        f'mqtt::subscribe({broker.place}, "t", , add)',
        'mqtt::publish(d["c"], "t", "a")',
    ]:
        with pytest.raises(RuntimeError, match="outboundHosts does not list"):
            session.run(call)
    with pytest.raises(RuntimeError, match="cannot name a file"):
        session.run(f'mqtt::connect({broker.place}, config={{caFile: "mosquitto.conf"}})')


def test_a_simulation_and_a_missing_library(broker, tmp_path):
    call = f"mqtt::connect({broker.start().place})"
    assert "a simulation" in weir(tmp_path, call, "--simulate").stderr
    run = weir(tmp_path, f"print(size(mqtt::createCsvParser([INT])('1;2')))\n{call}", WEIR_LIBMOSQUITTO="/none.so")
    assert run.stdout == "2\n" and "install the package libmosquitto1" in run.stderr
