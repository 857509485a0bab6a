"""Where a Kafka job begins and goes on, and what it shows when it cannot read."""

import json
import shutil
import signal
import socket
import threading
from contextlib import suppress

import pytest

from kafka_cluster import OFFSET_COMMIT, Cluster
from peers import HOST, allowing, certificate, client, eventually, printed, weir

WAIT = 'def waitFor(f) { for (i in 0:6000) { if (f()) return; sleep(10) }; throw "the condition has not come" }\n'
IDS = "enableTableShareAndPersistence(streamTable(1:0, `id`tp`part`pos, [LONG, SYMBOL, INT, LONG]), `ids)\ngo\n"
PARSER = "mqtt::createJsonParser([LONG], [`id])"
POSITIONS = ", positionColumns=`tp`part`pos"
UNKNOWN_TOPIC, GROUP_NOT_AUTHORIZED = 3, 30


@pytest.fixture
def cluster():
    with Cluster() as cluster:
        cluster.create("t")
        yield cluster


def texts(ids):
    return [json.dumps({"id": number}) for number in ids]


def job(cluster, more="", target="ids", parser=PARSER, partitions=(0,), **settings):
    count = len(partitions)
    return f"""c = kafka::consumer({cluster.config("g", **settings)})
kafka::assign(c, take("t", {count}), {list(partitions)}, take(-1000, {count}))
job = kafka::createSubJob(c, {target}, {parser}, "j"{more})
"""


def read_until(folder, text, last):
    """The ids in the table, and the job's status and last error."""
    script = f"""{WAIT}{IDS}{text}
waitFor(def() -> {last} in (exec id from ids) or kafka::getJobStat().status[0] like "ended%")
print(toStdJson((exec id from ids)), kafka::getJobStat().status[0] + "|" + kafka::getJobStat().lastErrMsg[0])"""
    ids, status = printed(folder, script, "--home", "home")[-2:]
    return json.loads(ids), status


@pytest.mark.parametrize("count", [2, 5], ids=["shorter", "longer"])
@pytest.mark.parametrize(
    ("more", "settings"),
    [
        ("", {}),
        (POSITIONS, {}),
        ("", {"auto_offset_reset": "latest"}),
        (POSITIONS + ", autoCommit=false", {"enable_auto_commit": "false"}),
    ],
    ids=["plain", "columns", "latest", "without commits"],
)
def test_a_topic_that_was_created_again_is_read_from_its_start(tmp_path, count, more, settings):
    with Cluster() as cluster:
        cluster.send("t", texts([1, 2, 3]))
        read_until(tmp_path, job(cluster, more, **{**settings, "auto_offset_reset": "earliest"}), 3)
    new = list(range(11, 11 + count))
    with Cluster() as cluster:
        cluster.send("t", texts(new))
        ids, status = read_until(tmp_path, job(cluster, more, **settings), new[-1])
        assert ids == [1, 2, 3, *new] and "was created again" in status
        cluster.send("t", texts([99]))
        assert read_until(tmp_path, job(cluster, more, **settings), 99)[0] == [1, 2, 3, *new, 99]


def test_lost_commits_repeat_and_skip_nothing(tmp_path):
    for count in (3, 5):
        with Cluster() as cluster:
            cluster.send("t", texts(range(count)), timestamp=1000)
            reset = "earliest" if count == 3 else "latest"
            assert read_until(tmp_path, job(cluster, auto_offset_reset=reset), count - 1)[0] == list(range(count))


@pytest.mark.parametrize("reset", ["latest", "error"])
def test_a_gap_costs_only_the_deleted_messages(cluster, tmp_path, reset):
    for number in range(9):
        cluster.send("t", [json.dumps({"id": number}).ljust(900_000)])
    cluster.commit("g", "t", 1)
    kept = cluster.offsets("t")
    cluster.delay(100)
    ids, status = read_until(tmp_path, job(cluster, auto_offset_reset=reset), 8)
    assert ids == list(kept) and f"no longer has the offsets 1 to {kept[0] - 1}" in status


def test_a_poll_follows_auto_offset_reset(cluster, tmp_path):
    cluster.send("t", "ab")
    script = f"""p = kafka::producer({cluster.config()})
def reader(reset, offset) {{
  config = {cluster.config("g", enable_auto_commit="false")}
  config["auto.offset.reset"] = reset
  c = kafka::consumer(config); kafka::assign(c, "t", 0, offset); return c
}}
for (offset in -1000 50) print(kafka::consumerPoll(reader("earliest", offset), 60000, "PLAIN")[1][2])
print(kafka::consumerPoll(reader("error", 50), 60000, "PLAIN")[0] like "%out of range%")
late = reader("latest", -1000)
sleep(1000)
kafka::produce(p, "t", "", "c", "PLAIN"); kafka::producerFlush(p)
print(kafka::consumerPoll(late, 60000, "PLAIN")[1][2])"""
    assert printed(tmp_path, script) == ["a", "a", "true", "c"]


def test_a_new_partition_is_read_from_its_start(tmp_path):
    with Cluster() as cluster:
        cluster.create("t", partitions=2)
        cluster.send("t", texts([1, 2]))
        cluster.commit("g", "t", 1)
        cluster.send("t", texts([3, 4]), partition=1)
        text = job(cluster, partitions=(0, 1), auto_offset_reset="latest") + "waitFor(def() -> size(ids) == 3)"
        assert sorted(read_until(tmp_path, text, 4)[0]) == [2, 3, 4]


def test_members_of_a_new_group_all_begin_at_the_end(cluster, server, tmp_path):
    cluster.create("many", partitions=4)
    for partition in range(4):
        cluster.send("many", texts([1]), partition)
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    member = f'c = kafka::consumer({cluster.config("g", auto_offset_reset="latest")})\nkafka::subscribe(c, "many")\n'
    session.run(IDS + "".join(f'{member}kafka::createSubJob(c, ids, {PARSER}, "{name}")\n' for name in "ab"))
    eventually(lambda: list(session.run("kafka::getJobStat().status")) == ["reading"] * 2)
    for partition in range(4):
        cluster.send("many", texts([2]), partition)
    eventually(lambda: list(session.run("exec id from ids")).count(2) == 4)
    assert session.run("size(ids)") == 4


def test_a_job_reads_nothing_before_its_first_commit(cluster, server, tmp_path):
    cluster.send("t", texts([1, 2]))
    cluster.refuse(OFFSET_COMMIT, *[GROUP_NOT_AUTHORIZED] * 10)
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(IDS + job(cluster, auto_commit_interval_ms="600000"))
    eventually(lambda: "Group authorization failed" in session.run("kafka::getJobStat().status[0]"))
    eventually(lambda: session.run("size(ids)") == 2)
    assert cluster.committed("g", "t") == [0]


def test_position_columns_of_an_earlier_release_are_read_once(cluster, tmp_path):
    cluster.send("t", texts(range(6)))
    cluster.commit("g", "t", 1)
    filled = 'insert into ids values (3, "t", 0, 3)\n'
    assert read_until(tmp_path, filled + job(cluster, POSITIONS), 5)[0] == [3, 4, 5]
    cluster.send("t", texts([6]))
    other = 'insert into ids values (-1, "t", 0, 50)\n'
    assert read_until(tmp_path, other + job(cluster, POSITIONS), 6)[0] == [3, 4, 5, -1, 6]


def test_a_job_starts_on_a_super_table_that_is_larger_than_the_memory(cluster, tmp_path):
    filling = """create database p; create stable p.m (ts timestamp, tp varchar(9), part int, pos bigint) tags (a int);
n = 250000
for (k in 0:8) {
  times = 1700000000000 + k * n + (1..n)
  seriesTable("p.m").append!(table(take(`a`b, n), times, take(`t, n), take(0, n), take(1l, n)))
}
flush database p;"""
    printed(tmp_path, filling, "--home", "home")
    cluster.send("t", [f"c,{1_800_000_000_000 + number}" for number in range(4)])
    reading = job(cluster, POSITIONS, 'seriesTable("p.m")', "mqtt::createCsvParser([STRING, TIMESTAMP])")
    script = f"{WAIT}{reading}waitFor(def() -> kafka::getJobStat().processedMsgCount[0] > 0)\nexec pos from p.c"
    options = allowing(tmp_path, *cluster.ports, more="maxMemSize=0.15")
    assert printed(tmp_path, script, "--home", "home", *options) == ["[2,3]"]


def test_the_lag_ends_after_a_transaction(cluster, tmp_path):
    cluster.send("t", texts([1, 2]))
    cluster.send_marker("t")
    read_until(tmp_path, job(cluster) + "waitFor(def() -> size(ids) == 2 and kafka::getJobStat().lag[0] == 0)", 2)
    assert cluster.committed("g", "t") == [3]


TARGETS = {
    "function": "def store(rows) { ids.append!(select id, string(now()), 0, rand(1000000, size(rows)) from rows) }",
    "engine": """store = createReactiveStateEngine("e", <[id, "", 0, cumsum(id)]>, table(1:0, [`id], [LONG]), ids)""",
}


@pytest.mark.parametrize("as_table", ["true", "false"])
@pytest.mark.parametrize("kind", TARGETS)
def test_a_kill_repeats_no_result_of_a_function_or_an_engine(cluster, server, tmp_path, kind, as_table):
    parser = "def(m) { return parseJsonTable(%s, table([`id] as name, [`LONG] as type)) }"
    parser %= "m.payload" if as_table == "true" else "m"
    text = job(cluster, f", msgAsTable={as_table}", "store", parser, auto_commit_interval_ms="600000")
    count = 0
    for depth in (100, 2, 100):
        session = client(server.start(*allowing(tmp_path, *cluster.ports)))
        session.run(f"{IDS}{TARGETS[kind]}\n{text.replace('msgAsTable', f'queueDepth={depth}, msgAsTable')}")
        for _ in range(2):
            cluster.send("t", texts(range(count, count + 3)))
            count += 3
            eventually(lambda last=count - 1, own=session: last in own.run("exec id from ids"))
        assert list(session.run("exec id from ids")) == list(range(count))
        server.stop(signal.SIGKILL)
    assert cluster.committed("g", "t") == [0]


def test_a_function_that_reads_its_target_is_killed_between_two_writes(cluster, server, tmp_path):
    start = f"""for (name in `seen`copies) {{
  enableTableShareAndPersistence(streamTable(1:0, [`id], [LONG]), name, asynWrite=false)
}}
def store(rows) {{
  known = objByName(`seen)["id"]
  new = select id from rows where not id in known
  objByName(`seen).append!(new)
  sleep(PAUSE)
  objByName(`copies).append!(new)
}}
{job(cluster, "", "store", PARSER, auto_commit_interval_ms="600000")}"""
    cluster.send("t", texts([1, 2]))
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(start.replace("PAUSE", "60000"))
    eventually(lambda: 1 in session.run("exec id from seen"))
    server.stop(signal.SIGKILL)
    cluster.send("t", texts([3]))
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(start.replace("PAUSE", "0"))
    eventually(lambda: 3 in session.run("exec id from copies"))
    assert list(session.run("exec id from copies")) == list(session.run("exec id from seen")) == [1, 2, 3]


STORED = """if (not existsDatabase("dfs://d")) {
  first = table([-1l] as id, ["a secret name"] as name)
  made = database("dfs://d", HASH, [LONG, 1]).createPartitionedTable(first, `t, `id).append!(first)
}
def target(): loadTable("dfs://d", `t)
def store(rows) { names = exec name from target(); target().append!(select id, "x" as name from rows) }
"""


def test_single_messages_count_once_without_their_journal(cluster, server, tmp_path):
    """Another node has the table, but not the journal."""
    text = STORED + job(cluster, "", "store", PARSER, auto_commit_interval_ms="600000")
    for number in (1, 2):
        cluster.send("t", texts([number]))
        session = client(server.start(*allowing(tmp_path, *cluster.ports)))
        session.run(text)
        eventually(lambda last=number, own=session: last in own.run("exec id from target()"))
        assert list(session.run("exec id from target()")) == [-1, *range(1, number + 1)]
        server.stop(signal.SIGKILL)
        (journal,) = tmp_path.glob("home/**/batches-*.rounds")
        shutil.rmtree(journal)


def test_the_end_of_a_job_erases_the_answers_of_its_reads(cluster, server, tmp_path):
    def has_secret():
        return any(b"a secret name" in path.read_bytes() for path in tmp_path.glob("home/**/*.rounds/*"))

    cluster.send("t", texts([1, 2]))
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))
    session.run(STORED + job(cluster, "", "store", PARSER, auto_commit_interval_ms="600000"))
    eventually(lambda: 2 in session.run("exec id from target()"))
    assert has_secret()
    session.run("kafka::cancelSubJob(job)")
    assert not has_secret()


def test_a_job_that_cannot_read_says_so_until_it_can(cluster, server, tmp_path):
    session = client(server.start(*allowing(tmp_path, *cluster.ports)))

    def shown():
        page = server.request("/metrics", method="GET").body.decode()
        error = session.run("exec first(lastError) from getStreamTopology() where kind = 'source'") or ""
        return session.run("kafka::getJobStat().status[0]"), error, 'weir_kafka_running{action="j"} 1' in page

    def is_waiting(reason):
        status, error, is_running = shown()
        return status.startswith("waiting: ") and reason in status and reason in error and not is_running

    cluster.fail_topic("t", UNKNOWN_TOPIC)
    config = cluster.config("g", topic_metadata_refresh_interval_ms="500")
    session.run(
        f'{IDS}c = kafka::consumer({config})\nkafka::subscribe(c, "t")\nkafka::createSubJob(c, ids, {PARSER}, "j")'
    )
    eventually(lambda: is_waiting("Unknown topic"))
    cluster.fail_topic("t", 0)
    for number, brokers in enumerate([(1,), ()]):
        eventually(lambda: shown() == ("reading", "", True))
        cluster.stop(*brokers)
        eventually(lambda: is_waiting(HOST))
        cluster.start(*brokers)
        cluster.send("t", texts([number]))
    eventually(lambda: list(session.run("exec id from ids")) == [0, 1] and shown() == ("reading", "", True))


@pytest.mark.optimised
def test_errors_name_a_certificate_that_is_not_trusted(tmp_path):
    context = certificate(tmp_path, "broker")
    with socket.create_server((HOST, 0)) as listener:

        def accept():
            while listener.fileno() >= 0:
                with suppress(OSError):
                    context.wrap_socket(listener.accept()[0], server_side=True).close()

        threading.Thread(target=accept, daemon=True).start()
        config = {"bootstrap.servers": f"{HOST}:{listener.getsockname()[1]}", "security.protocol": "SSL"}
        hurried = json.dumps(config | {"message.timeout.ms": 1000})
        sending = f'p = kafka::producer({hurried})\nkafka::produce(p, "t", 1, 1, true)'
        consumer = f"kafka::consumer({json.dumps(config | {'group.id': 'g'})})"
        for call in (f"kafka::getMetadata({consumer})", f"{sending}\nkafka::producerFlush(p)"):
            assert "certificate verify failed" in weir(tmp_path, f"try {{ {call} }} catch (e) {{ print(e[1]) }}").stdout


def test_a_job_without_commits_takes_no_position_of_another_job(cluster, tmp_path):
    cluster.send("t", texts([1, 2]))
    reading = job(cluster, ", autoCommit=false", enable_auto_commit="false")
    assert read_until(tmp_path, reading, 2)[0] == [1, 2]
    cluster.send("t", texts([3]))
    assert read_until(tmp_path, reading.replace('"j"', '"other"'), 3)[0] == [1, 2, 1, 2, 3]


def test_latest_holds_for_a_partition_that_another_job_is_assigned_later(cluster, tmp_path):
    cluster.create("two", 2)
    cluster.commit("g", "two", 0)
    cluster.send("two", texts([1, 2]), 1)
    script = f"""{WAIT}{IDS}c = kafka::consumer({cluster.config("g", auto_offset_reset="latest")})
kafka::assign(c, "two", 1, -1000)
job = kafka::createSubJob(c, ids, {PARSER}, "j")
waitFor(def() -> kafka::getJobStat().status[0] == "reading")
p = kafka::producer({cluster.config()}); kafka::produce(p, "two", "", {{"id": 3}}, "JSON", 1)
waitFor(def() -> 3 in (exec id from ids))
print((exec id from ids))"""
    assert printed(tmp_path, script, "--home", "home")[-1] == "[3]"
