"""The search cluster as a process: its commands, its ports, and its life and death."""

import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import tarfile
import threading
import time
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
BINARY = Path(os.environ.get("WEIR_BINARY", ROOT / ".build/release/weir")).absolute()
SCHEMA = "/ha3_install/example/cases/normal/in0_schema.json"


class Cluster:
    """A configuration with a home and a store of its own, and free ports."""

    def __init__(self, directory, store="store", searchers="s1;s2", **havenask):
        self.directory, self.store = directory, store
        (directory / "conf").mkdir(parents=True, exist_ok=True)
        self.configure(searchers, **havenask)

    def configure(self, searchers, **havenask):
        keys = {"serviceName": "h", "qrsIpList": "q1", "searcherIpList": searchers, "qrsHttpPort": 0, **havenask}
        lines = ["[common]", f"dataStoreRoot={self.directory / self.store}", "[swift]", "serviceName=s", "[bs]"]
        lines += ["serviceName=b", "[havenask]", *(f"{key}={value}" for key, value in keys.items())]
        (self.directory / "conf/global.conf").write_text("\n".join(lines) + "\n")

    def weir(self, *words, status=0):
        command = [BINARY, "--home", self.directory / "home", *words]
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=60)
        assert done.returncode == status, done.stderr
        return done.stderr if status else done.stdout

    def hape(self, line, status=0):
        return self.weir("hape", *line.split(), "-c", "conf", status=status)

    def start(self, shards=2):
        self.hape("start havenask")
        self.hape(f"create table -t t -p {shards} -s {SCHEMA}")
        return self

    def nodes(self, group, partition=0):
        return json.loads(self.hape("gs havenask"))["sqlClusterInfo"][group][f"{group}_partition_{partition}"]

    def connect(self):
        return http.client.HTTPConnection(self.nodes("qrs")[0]["httpAddress"].removeprefix("http://"), timeout=30)

    def registration(self):
        (path,) = (self.directory / "home/clusters").glob("*.json")
        assert path.stat().st_mode & 0o077 == 0
        return json.loads(path.read_text())

    def kill(self, how=signal.SIGKILL):
        os.kill(self.registration()["pid"], how)
        command = [BINARY, "--home", self.directory / "home", "hape", "gs", "swift"]
        while b"no cluster runs" not in subprocess.run(command, capture_output=True, timeout=60).stderr:
            time.sleep(0.01)


def sql(connection, query, pairs=""):
    """The rows, or the message of the error."""
    body = f"{query}&&kvpair=databaseName:database;formatType:full_json;{pairs}"
    connection.request("POST", "/QrsService/searchSql", body.encode())
    answer = json.loads(connection.getresponse().read())
    return answer["error_info"]["Message"] or answer["sql_result"]["data"]


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    yield made
    made.hape("delete all")


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM])
def test_a_killed_server_keeps_every_answered_write(cluster, how):
    answered = []

    def write(connection, first):
        try:
            for key in range(first, 10**9, 4):
                if sql(connection, f"insert into t (id, title) values ({key}, 'word {key}')") == [[1]]:
                    answered.append(key)
        except (OSError, http.client.HTTPException, ValueError):
            return

    cluster.start()
    writers = [threading.Thread(target=write, args=(cluster.connect(), first)) for first in range(4)]
    for writer in writers:
        writer.start()
    while len(answered) < 500 and any(writer.is_alive() for writer in writers):
        time.sleep(0.01)
    cluster.kill(how)
    for writer in writers:
        writer.join()
    cluster.hape("start havenask")
    found = sql(cluster.connect(), "select id from t where MATCHINDEX('title', 'word') limit 100000000")
    assert len(answered) >= 500 and set(answered) <= {key for (key,) in found}


@pytest.mark.optimised
def test_a_build_that_is_killed_begins_again(cluster):
    documents = (f"CMD=add\x1f\nid={key}\x1f\ntitle=a b{key}\x1f\n\x1e\n" for key in range(200_000))
    (cluster.directory / "big.data").write_text("".join(documents))
    cluster.hape("start havenask")
    cluster.hape(f"create table -t big -p 2 -s {SCHEMA} -f big.data")
    cluster.kill()
    cluster.hape("start havenask")
    while json.loads(cluster.hape("gs bs"))["buildInfo"]["big"]["current"]["buildState"] == "RUNNING":
        time.sleep(0.05)
    assert sql(cluster.connect(), "select count(*) from big where MATCHINDEX('title', 'a')") == [[200_000]]


def test_a_store_has_one_server_and_a_port_one_qrs(cluster, tmp_path):
    cluster.start()
    assert "restart" in cluster.hape("start havenask", status=1)
    other = Cluster(tmp_path / "other", store="../store")
    assert f"in use by process {cluster.registration()['pid']}" in other.hape("start havenask", status=1)
    port = cluster.connect().port
    other = Cluster(tmp_path / "other", qrsHttpPort=port)
    assert f"127.0.0.1:{port}" in other.hape("start havenask", status=1)
    assert "no cluster runs" in other.weir("hape", "gs", "swift", status=1)


def test_commands_need_the_key(cluster):
    connection = http.client.HTTPConnection(cluster.start().registration()["address"], timeout=30)
    connection.request("POST", "/", json.dumps({"key": "", "words": ["hape", "delete", "all"]}))
    assert connection.getresponse().status == 403
    assert "READY" in cluster.hape("gs table")


def test_bad_requests_leave_other_clients_alone(cluster):
    connection = cluster.start().connect()
    requests = {
        b"POST /sql HTTP/1.1\r\nContent-Length: 17000000\r\n\r\n": b"413",
        b"GET /sql HTTP/1.1\r\nX: " + b"x" * 70_000 + b"\r\n\r\n": b"431",
        b"GET /sql HTTP/1.1\r\nSec-Fetch-Site: cross-site\r\n\r\n": b"403",
        b"\x00\x01 nonsense\r\n\r\n": b"400",
    }
    with socket.create_connection((connection.host, connection.port), timeout=30) as unfinished:
        unfinished.sendall(b"POST /sql HTTP/1.1\r\nContent-Length: 99\r\n\r\ninsert into t (id) values (1)")
        for request, status in requests.items():
            with socket.create_connection((connection.host, connection.port), timeout=30) as client:
                client.sendall(request)
                assert client.recv(100).split()[1] == status
    assert "200 deep" in sql(connection, "select " + "(" * 100_000 + "id from t")
    assert "syntax error" in sql(connection, '{"a":' * 100_000)
    value = json.dumps([[7, "'); delete from t --"]]).replace(";", "\\;")
    assert sql(connection, "insert into t (id, title) values (?, ?)", f"dynamic_params:{value}") == [[1]]
    assert sql(connection, "select id from t") == [[7]]


def test_a_spare_machine_takes_the_place_of_a_stopped_one(cluster):
    connection = cluster.start().connect()
    assert sql(connection, "insert into t (id) values (2)") == [[1]]
    (node,) = cluster.nodes("database", 1)
    cluster.hape(f"stop container -i {node['ip']} -n {node['containerName']}")
    assert "no running replica" in sql(connection, "select id from t")
    cluster.configure("s1;s3")
    cluster.hape("update candidate")
    assert [node["machine"] for node in cluster.nodes("database", 1)] == ["s3"]
    cluster.hape("stop swift")
    assert "swift does not run" in sql(connection, "insert into t (id) values (1)")
    assert sql(connection, "select id from t") == [[2]]


def test_a_kept_topic_is_replayed(cluster):
    connection = cluster.start().connect()
    assert sql(connection, "insert into t (id, hits) values (1, 5)") == [[1]]
    cluster.hape("delete table -t t --keeptopic")
    assert "2 partitions" in cluster.hape(f"create table -t t -s {SCHEMA}", status=1)
    cluster.hape(f"create table -t t -p 2 -s {SCHEMA}")
    assert sql(connection, "select id, hits from t") == [[1, 5]]


@pytest.mark.parametrize("sample", sorted((ROOT / "Tests/StoredFormats/search").glob("*.tar.gz")), ids=lambda p: p.name)
def test_the_store_of_every_release_opens_whole(cluster, sample):
    with tarfile.open(sample) as archive:
        archive.extractall(cluster.directory / "store")
    cluster.hape("start havenask")
    connection = cluster.connect()
    assert sql(connection, "select id, hits from direct order by id") == [[1, 9], [2, 2]]
    assert sql(connection, "select title from direct_summary_ where id = 2") == [["测试\t \tB"]]
    assert sql(connection, "select id from built order by id") == [[1], [2], [3], [4], [20], [21], [22]]


def beside(directory, store):
    """A cluster whose topics are in the folder `topics`, which the clusters of other stores use too."""
    cluster = Cluster(directory, store)
    swift = directory / "conf/cluster_templates/swift/config"
    swift.mkdir(parents=True, exist_ok=True)
    (swift / "swift.conf").write_text(f"[common]\ndata_root_path={directory / 'topics'}\n")
    return cluster


def in_script(cluster, *steps, conf="conf", status=0):
    """Runs commands of hape, and statements in capitals, in one script that starts the cluster."""
    calls = [
        f"searchSql({step!r})" if step[0].isupper() else f"hape({step!r}, {conf!r})"
        for step in ["start havenask", *steps]
    ]
    return cluster.weir("-c", ";".join(calls), status=status)


CREATE, INSERT, SELECT = f"create table -t t -s {SCHEMA}", "INSERT into t (id) values (4711)", "SELECT id from t"


@pytest.mark.parametrize("has_owners", [True, False], ids=["now", "0.2.0"])
def test_a_second_store_spares_the_topics_of_the_first(tmp_path, has_owners):
    in_script(beside(tmp_path, "one"), CREATE, INSERT)
    if not has_owners:
        shutil.rmtree(tmp_path / "topics/swift-owners")
    two = beside(tmp_path, "two")
    assert "a data_root_path of its own" in in_script(two, CREATE, status=1)
    in_script(two, CREATE.replace("-t t", "-t own"))
    for subject in ("havenask", "swift", "all"):
        two.hape(f"delete {subject}")
    assert [path.name for path in (tmp_path / "topics/swift-topics").iterdir()] == ["t"]
    assert "4711" in in_script(beside(tmp_path, "one"), SELECT)


def test_a_moved_store_keeps_its_topics(tmp_path):
    in_script(beside(tmp_path, "one"), CREATE, INSERT)
    (tmp_path / "one").rename(tmp_path / "moved")
    moved = beside(tmp_path, "moved")
    assert "4711" in in_script(moved, "delete table -t t --keeptopic", CREATE, SELECT)
    moved.hape("delete all")
    assert not (tmp_path / "topics/swift-topics").exists()


def test_the_sample_of_owned_topics_opens_whole(tmp_path):
    """The store `one` has kept the topic of its table `t`, so only the owner's file tells whose it is."""
    with tarfile.open(ROOT / "Tests/StoredFormats/search/owners/1.tar.gz") as archive:
        archive.extractall(tmp_path)
    beside(tmp_path, "two").hape("delete all")
    assert "4711" in in_script(beside(tmp_path, "one"), CREATE, SELECT)


def test_validate_and_gs_say_what_is_simulated(cluster):
    cluster.configure("s1;s2", javaHome="/no/java", offlineTable="true")
    cluster.start()
    for words in (["validate"], ["gs", "havenask"]):
        command = [BINARY, "--home", "home", "hape", *words, "-c", "conf"]
        done = subprocess.run(command, cwd=cluster.directory, capture_output=True, text=True, timeout=60, check=True)
        assert "ZooKeeper and HDFS are simulated" in done.stderr and "note:" not in done.stdout
        assert "not checked: whether the listed machines exist, [havenask] javaHome\n" in done.stderr


def test_the_built_in_configuration_builds_a_full_table_without_a_warning(tmp_path):
    create = f"create table -t in1 -p 2 -s {SCHEMA} -f /ha3_install/example/data/test.data"
    text = "".join(f'hape("{line}", "/ha3_install/hape_conf/remote");' for line in ("start havenask", create))
    done = subprocess.run([BINARY, "--home", tmp_path, "-c", text], capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (0, "")


def test_the_installed_topic_root_follows_the_store(tmp_path):
    cluster, remote = Cluster(tmp_path), "/ha3_install/hape_conf/remote"
    in_script(cluster, CREATE, INSERT, conf=remote)
    cluster.weir("hape", "install", "files")
    settings = tmp_path / "files/hape_conf/remote/global.conf"
    settings.write_text(settings.read_text().replace("hdfs://weir/havenask", "hdfs://weir/other"))
    in_script(cluster, CREATE, "delete all", conf=str(settings.parent))
    # 0.2.0 had the topics of this configuration beside the store.
    root = tmp_path / "home/hdfs/weir"
    (root / "havenask/havenask/swift_data_root").rename(root / "swift")
    assert "4711" in in_script(cluster, SELECT, conf=remote)
