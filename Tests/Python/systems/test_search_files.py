"""Havenask's files and the ways to a cluster: configurations, analyzers, vectors, snapshots, other processes."""

import fcntl
import json
import random
import subprocess
import threading
import time
from pathlib import Path

import jieba
import numpy as np
import pytest

from test_search import BINARY, SCHEMA, Cluster, sql


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    yield made
    made.hape("delete all")


def write(cluster, name, content):
    path = cluster.directory / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(content if isinstance(content, str) else json.dumps(content))


def index(name, kind, *fields, **parameters):
    fields = [{"field_name": field} for field in fields or [name]]
    return {"name": name, "index_type": kind, "index_config": {"index_fields": fields, "index_params": parameters}}


def warnings(cluster, line):
    command = [BINARY, "--home", "home", "hape", *line.split(), "-c", "conf"]
    return subprocess.run(command, cwd=cluster.directory, capture_output=True, text=True, check=True).stderr


def test_the_templates_of_a_configuration_are_followed(cluster):
    templates = "conf/cluster_templates/"
    write(cluster, templates + "swift/config/swift.conf", "[broker]\ndata_root_path={{ swift.swiftDataStoreRoot }}\n")
    write(cluster, templates + "hippo/searcher_hippo.json", '{"count": 2, "cpu": {{ havenask.cpu }}}')
    commas = {"tokenizer_configs": {"tokenizer_type": "simple", "delimiter": ","}}
    write(cluster, templates + "direct_table/analyzer.json", {"analyzers": {"simple_analyzer": commas}})
    connection = cluster.start(shards=1).connect()
    sql(connection, "insert into t (id, title) values (77, 'red,green')")
    assert sql(connection, "select id from t where MATCHINDEX('title', 'green')") == [[77]]
    assert len(cluster.nodes("database")) == 2
    assert (cluster.directory / "store/havenask/swift_data_root/swift-topics/t").is_dir()
    assert "does not fit" in sql(connection, "select id * 1e200 * 1e200 from t")


def test_settings_without_effect_are_named(cluster):
    cluster.configure("s1", catalogName="other", adminMem=5124)
    write(cluster, "conf/cluster_templates/direct_table/data_tables/default_table.json", '{"class_name": "Mine"}')
    folding = {"tokenizer_type": "simple", "normalize_options": {"traditional_sensitive": False}}
    write(cluster, "conf/analyzer.json", {"simple_analyzer": folding})
    columns = [{"name": "id", "type": "INT64", "nullable": True}, {"name": "text", "type": "TEXT"}]
    write(cluster, "schema.json", {"columns": columns, "indexes": [index("id", "PRIMARY_KEY64")], "ttl": 5})
    text = warnings(cluster, "start havenask") + warnings(cluster, "create table -t t -s schema.json")
    for name in ["catalogName", "Mine", "traditional_sensitive", "nullable", "ttl"]:
        assert f"`{name}`" in text
    assert "adminMem" not in text


def chinese_table(cluster):
    columns = [{"name": "id", "type": "INT64"}, {"name": "text", "type": "TEXT", "analyzer": "jieba_analyzer"}]
    indexes = [index("id", "PRIMARY_KEY64"), index("text", "TEXT"), index("summary", "SUMMARY", "id", "text")]
    write(cluster, "schema.json", {"columns": columns, "indexes": indexes})
    return "create table -t t -s schema.json"


@pytest.mark.optimised
def test_chinese_words_are_those_of_the_jieba_package(cluster, monkeypatch):
    package = Path(jieba.__file__).parent
    monkeypatch.setenv("PYTHONPATH", str(package.parent))
    monkeypatch.setattr(jieba.dt, "tmp_dir", str(cluster.directory))
    chance = random.Random(1)
    words = [line.split()[0] for line in (package / "dict.txt").read_text().splitlines()]
    others = ["，", " ", "C++", "3.5%", "a_b", "-", "。", "é", "x9"]
    pieces = [lambda: chance.choice(words), lambda: chance.choice(words)[0], lambda: chance.choice(others)]
    texts = ["他来到了网易杭研大厦"] + ["".join(chance.choice(pieces)() for _ in range(12)) for _ in range(200)]
    cluster.hape("start havenask")
    cluster.hape(chinese_table(cluster))
    connection = cluster.connect()
    for key, text in enumerate(texts):
        sql(connection, f"insert into t (id, text) values ({key}, '{text}')")
        assert sql(connection, f"select text from t_summary_ where id = {key}") == [["\t".join(jieba.cut(text))]]
    assert sql(connection, "select count(*) from t where MATCHINDEX('text', '杭研')") == [[1]]


def test_a_named_dictionary_is_used_and_a_missing_one_reported(cluster):
    tokenizer = {"tokenizer_type": "jieba", "dict_path": "words.txt"}
    write(cluster, "conf/analyzer.json", {"jieba_analyzer": {"tokenizer_configs": tokenizer}})
    cluster.hape("start havenask")
    assert "words.txt" in cluster.hape(chinese_table(cluster), status=1)
    write(cluster, "conf/words.txt", "绿茶 5 n\n茶壶 50 n\n好喝\n")
    cluster.hape(chinese_table(cluster))
    connection = cluster.connect()
    sql(connection, "insert into t (id, text) values (1, '绿茶壶好喝')")
    assert sql(connection, "select text from t_summary_ where id = 1") == [["绿茶\t壶\t好喝"]]


def test_a_user_dictionary_and_a_named_model_are_used(cluster):
    files = {"dict_path": "words.txt", "user_dict_path": "own.txt", "hmm_path": "model.txt"}
    write(
        cluster, "conf/analyzer.json", {"jieba_analyzer": {"tokenizer_configs": {"tokenizer_type": "jieba", **files}}}
    )
    write(cluster, "conf/words.txt", "大厦 5 n\n")
    write(cluster, "conf/own.txt", "云计算 nz\n")
    write(cluster, "conf/model.txt", "# B E M S\n" + "-1 -1 -1 -1\n" * 5 + "杭:-1\n研:-1\n了:-9\n了:-1\n")
    cluster.hape("start havenask")
    cluster.hape(chinese_table(cluster))
    connection = cluster.connect()
    sql(connection, "insert into t (id, text) values (1, '云计算了杭研大厦')")
    assert sql(connection, "select text from t_summary_ where id = 1") == [["云计算\t了\t杭研\t大厦"]]


def test_a_stream_gets_the_rows_beside_one_that_cannot_be_stored(tmp_path):
    script = """
        share streamTable(1:0, `ts`note, [TIMESTAMP, STRING]) as news
        create database d; use d;
        create stream counts into minutes as select _wstart, count(*) n from news interval(1m);
        insert into news values (2024.01.01T08:00:00.000 + [0, NULL, 2, 3], ["a", "b", repeat("c", 20000), "d"])
        print(exec n from minutes)"""
    done = subprocess.run([BINARY, "--home", tmp_path, "-c", script], capture_output=True, text=True, timeout=60)
    assert (
        done.stdout == "[2]\n"
        and "the timestamp in the first column of a row must not be missing or null" in done.stderr
    )


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("distance", ["SquaredEuclidean", "InnerProduct"])
def test_the_nearest_vectors_are_those_of_numpy(cluster, distance):
    vectors = np.random.default_rng(1).integers(-999, 999, (9000, 19)) / 8
    texts = [",".join(map(str, vector)) for vector in vectors]
    write(cluster, "data", "".join(f"CMD=add\x1f\nid={key}\x1f\nv={v}\x1f\n\x1e\n" for key, v in enumerate(texts)))
    near = index("near", "ANN", "id", "v", parameters=json.dumps({"dimension": "19", "distance_type": distance}))
    columns = [{"name": "id", "type": "INT64"}, {"name": "v", "type": "RAW"}]
    indexes = [index("id", "PRIMARY_KEY64"), index("id", "ATTRIBUTE"), near]
    write(cluster, "schema.json", {"columns": columns, "indexes": indexes})
    cluster.hape("start havenask")
    cluster.hape("create table -t t -s schema.json -f data")
    while json.loads(cluster.hape("gs bs"))["buildInfo"]["t"]["current"]["buildState"] == "RUNNING":
        time.sleep(0.05)
    scores = vectors @ vectors[7] if distance == "InnerProduct" else ((vectors - vectors[7]) ** 2).sum(axis=1)
    best = sorted(np.argsort(-scores if distance == "InnerProduct" else scores)[:10])
    query = f"select id, vector_score('near') from t where MATCHINDEX('near', '{texts[7]}&n=10') order by id"
    assert sql(cluster.connect(), query) == [[key, pytest.approx(scores[key])] for key in best]


def test_a_server_killed_among_snapshots_keeps_every_answered_write(cluster):
    """Each write has 100 KB, so that every third one makes a snapshot."""
    answered, filler = {}, "x" * 100_000

    def rewrite(connection, first):
        for count in range(first, 10**9):
            try:
                if sql(connection, f"insert into t (id, hits, title) values ({count % 4}, {count}, '{filler}')") != [
                    [1]
                ]:
                    return
            except Exception:  # noqa: BLE001 - a killed server ends a request in any way
                return
            answered[count % 4] = count

    cluster.start(shards=1)
    for life in range(3):
        writer = threading.Thread(target=rewrite, args=(cluster.connect(), 1000 * life))
        writer.start()
        while max(answered.values(), default=0) < 1000 * life + 10 + life and writer.is_alive():
            time.sleep(0.005)
        cluster.kill()
        writer.join()
        cluster.hape("start havenask")
        found = dict(sql(cluster.connect(), "select id, hits from t"))
        assert len(found) == 4 and all(found[key] >= count >= 1000 * life for key, count in answered.items())
    assert (cluster.directory / "store/swift-topics/t/partition-0.log").stat().st_size < 1_000_000


@pytest.mark.parametrize("title_type", ["INT64", "STRING"])
def test_a_kept_topic_outlasts_a_table_with_another_schema(cluster, title_type):
    """The row does not fit a numeric title. With the other type it fits, but its update drops `createtime`."""
    connection = cluster.start(shards=1).connect()
    sql(connection, "insert into t (id, hits, createtime, title) values (77, 7, 5, 'a b')")
    assert sql(connection, "update t set hits = 8 where id = 77") == [[1]]
    columns = [{"name": n, "type": t} for n, t in [("id", "UINT32"), ("title", title_type), ("text", "STRING")]]
    write(cluster, "other.json", {"columns": columns, "indexes": [index("id", "PRIMARY_KEY64")]})
    cluster.hape("delete table -t t --keeptopic")
    cluster.hape("create table -t t -s other.json")
    for _ in range(5):
        assert sql(cluster.connect(), f"insert into t (id, text) values (1, '{'x' * 100_000}')") == [[1]]
    status = cluster.hape("gs table")
    cluster.hape("delete table -t t --keeptopic")
    cluster.hape(f"create table -t t -s {SCHEMA}")
    assert sql(cluster.connect(), "select hits, createtime from t where id = 77") == [[8, 5]]
    assert "the log stays long" in status


def test_snapshots_are_backed_up_and_verified(tmp_path):
    cluster = Cluster(tmp_path, store="home/store")
    start = 'started = hape("start havenask", "conf")\n'
    create = 't = createSearchTable("t", table(1:0, `id`n, [INT, INT]), `id)\n'
    cluster.weir("-c", start + create + "for (i in 1..30) t.append!(table(1..100 as id, take(i, 100) as n))")
    cluster.weir("backup", "copy")
    cluster.weir("verify", "home")
    (tmp_path / "home").rename(tmp_path / "old")
    (tmp_path / "copy").rename(tmp_path / "home")
    assert cluster.weir("-c", start + 'exec sum(n) from loadSearchTable("t")').strip() == "3000"
    log = tmp_path / "old/store/swift-topics/t/partition-0.log"
    log.write_bytes(log.read_bytes()[:512])
    done = subprocess.run([BINARY, "verify", tmp_path / "old"], capture_output=True, text=True)
    assert done.returncode and "partition-0.log" in done.stdout + done.stderr


def test_a_script_uses_the_cluster_that_runs(cluster):
    sql(cluster.start().connect(), "insert into t (id, hits) values (1, 42)")
    script = """
        print(hape("gs table")["t"]["status"], searchSql("select hits from t where id = ?", [1]).hits[0])
        notes = createSearchTable("notes", table(1:0, `id`text, [INT, STRING]), `id, `text)
        notes.append!(table(1 2 as id, ["a b", "c"] as text))
        print(exec text from notes order by id)
        try { hape("delete table -t none", "conf") } catch (e) { print(e[1]) }"""
    assert cluster.weir("-c", script).split("\n")[:4] == ["READY", "42", '["a b","c"]', "hape: unknown table `none`"]
    assert sql(cluster.connect(), "select id from notes where MATCHINDEX('text', 'b')") == [[1]]
    assert "--read-only" in cluster.weir("--read-only", "-c", 'searchSql("delete from t where id = 1")', status=1)


def job(cluster, writer, **parameters):
    reader = {"endpoint": "e", "accessId": "i", "accessKey": "k", "instanceName": "i", "dataTable": "w"}
    reader |= {"statusTable": "s", "startTimestampMillis": 0, "endTimestampMillis": 4 * 10**12}
    reader |= {"mode": "single_version_and_update_only", "column": ["id", "n"]}
    content = {"reader": {"name": "otsstreamreader", "parameter": reader}}
    content["writer"] = {"name": writer, "parameter": parameters}
    write(cluster, "jobs/job.json", {"job": {"setting": {"speed": {"channel": 1}}, "content": [content]}})
    command = [BINARY, "--home", "../home", "datax", "job.json"]
    return subprocess.run(command, cwd=cluster.directory / "jobs", capture_output=True, text=True, timeout=60)


def test_commands_and_jobs_use_the_server_that_has_the_home(server, tmp_path):
    cluster = Cluster(tmp_path)
    write(cluster, "first.dos", 'updateRow(createWideTable("i", "w", "id", LONG, logHours=1), 1, {n: 2})')
    server.start("first.dos", "--search", "conf")
    assert cluster.registration()["pid"] == server.process.pid
    cluster.hape(f"create table -t t -s {SCHEMA}")
    assert sql(cluster.connect(), "insert into t (id) values (1)") == [[1]]
    while not (tmp_path / "home/wide/.requests/server.lock").exists():
        time.sleep(0.01)

    done = job(cluster, "streamwriter")
    assert done.stdout.startswith("1\t2\n任务启动时刻") and "EndTooRecent" in done.stderr
    job(cluster, "streamwriter", path="a", fileName="f")
    assert (tmp_path / "jobs/a/f").read_text() == "1\t2\n"
    job(cluster, "txtfilewriter", path="b", fileName="f", writeMode="truncate", lineDelimiter="\r\n", suffix=".csv")
    assert [path.read_bytes() for path in (tmp_path / "jobs/b").glob("f__*.csv")] == [b"1,2\r\n"]
    job(cluster, "elasticsearchwriter", index="e", column=[{"name": "id", "type": "id"}, {"name": "n", "type": "long"}])
    assert sql(cluster.connect(), "select _id, n from e") == [["1", 2]]
    columns, key = [{"name": name, "type": "long"} for name in "in"], {"column": ["n", "i"], "fieldDelimiter": "_"}
    job(cluster, "elasticsearchwriter", index="k", column=columns, primaryKeyInfo=key)
    assert sql(cluster.connect(), "select _id from k") == [["2_1"]]
    done = job(cluster, "elasticsearchwriter", index="k", column=columns, primaryKeyInfo=json.dumps(key))
    assert "primaryKeyInfo: BadParameter" in done.stderr
    done = job(cluster, "txtfilewriter", path="c")
    assert done.returncode == 1 and "fileName: MissingParameter" in done.stderr
    assert "WriterUnknown" in job(cluster, "txtfilwriter").stderr

    # A request that cannot be read, as from a later version, gets an answer.
    requests = tmp_path / "home/wide/.requests"
    with (requests / "1.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        (requests / "1.job").write_text("weirjrq9")
        deadline = time.monotonic() + 60
        while not (requests / "1.answer").exists() and time.monotonic() < deadline:
            time.sleep(0.01)
        assert b"cannot run the job" in (requests / "1.answer").read_bytes()

    assert server.stop() == 0
    assert not list((tmp_path / "home/clusters").iterdir())
