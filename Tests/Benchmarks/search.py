"""Measures the search cluster against FTS5 of Python's sqlite3, and checks its rows and ranks.

    python3 Tests/Benchmarks/search.py WEIR [DOCUMENTS [SECONDS_OF_WRK]]

The texts have 6 to 14 words out of 50,000, by Zipf's law. Times of queries are medians. Weir's include HTTP over a
kept connection, up to the last byte of the answer; FTS5 runs in this process, on a database in memory.
"""

import http.client
import itertools
import json
import math
import os
import random
import shutil
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Callable
from pathlib import Path
from typing import Any

SCHEMA = Path(__file__).resolve().parents[2] / "examples/search_cluster/articles.json"
PAIRS = "&&kvpair=databaseName:database;formatType:full_json;iquan.optimizer.force.limit.enable:false"
CONFIGURATION = """[common]\ndataStoreRoot=store\n[swift]\nserviceName=s\n[bs]\nserviceName=b\n[havenask]
serviceName=h\nqrsIpList=q1\nsearcherIpList=s1;s2\nqrsHttpPort=0\nofflineTable=true\n"""


class Cluster:
    """A server with one kept connection. A plain socket, because http.client takes longer than a query."""

    def __init__(self, binary: str, folder: Path) -> None:
        self.command, self.folder = [binary, "--home", str(folder), "hape"], folder
        (folder / "global.conf").write_text(CONFIGURATION)
        self.address = self.hape("start", "havenask").split()[-1]
        host, port = self.address.removeprefix("http://").split(":")
        self.socket = socket.create_connection((host, int(port)))
        self.process = json.loads(next((folder / "clusters").glob("*.json")).read_text())["pid"]

    def hape(self, *words: str) -> str:
        return subprocess.check_output([*self.command, *words, "-c", str(self.folder)], text=True)

    def post(self, query: str) -> bytes:
        body = (query + PAIRS).encode()
        self.socket.sendall(b"POST /QrsService/searchSql HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        head, _, first = self.socket.recv(1 << 16).partition(b"\r\n\r\n")
        if not head.startswith(b"HTTP/1.1 200"):
            raise http.client.HTTPException(head)
        missing = int(head.split(b"Content-Length: ")[1].split()[0]) - len(first)
        return first + self.socket.recv(missing, socket.MSG_WAITALL) if missing else first

    def rows(self, query: str) -> list[Any]:
        answer = json.loads(self.post(query))
        assert not answer["error_info"]["Message"], answer
        return list(answer["sql_result"]["data"])

    def usage(self) -> tuple[float, int]:
        """Seconds of the processor, and resident MB."""
        fields = Path(f"/proc/{self.process}/stat").read_text().rpartition(")")[2].split()
        seconds = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        return seconds, int(fields[21]) * os.sysconf("SC_PAGE_SIZE") >> 20


def milliseconds(action: Callable[..., object], *arguments: object, times: int = 9) -> float:
    spans = []
    for _ in range(times):
        start = time.perf_counter()
        action(*arguments)
        spans.append(time.perf_counter() - start)
    return statistics.median(spans) * 1000


def report(name: str, weir: float, fts5: float) -> None:
    print(f"{name:52} weir {weir:9.2f} ms   fts5 {fts5:9.2f} ms   ratio {weir / fts5:5.2f}", flush=True)


def build(cluster: Cluster, database: sqlite3.Connection, texts: list[str]) -> None:
    data = cluster.folder / "texts.data"
    data.write_text("".join(f"CMD=add\x1f\nid={key}\x1f\ntitle={text}\x1f\n\x1e\n" for key, text in enumerate(texts)))

    def in_weir() -> None:
        cluster.hape("create", "table", "-t", "t", "-p", "2", "-s", str(SCHEMA), "-f", str(data))
        while b"being built" in cluster.post("select id from t limit 1"):
            time.sleep(0.01)

    def in_fts5() -> None:
        with database:
            database.execute("create virtual table t using fts5(title)")
            database.executemany("insert into t (rowid, title) values (?, ?)", enumerate(texts))

    report("build", milliseconds(in_weir, times=1), milliseconds(in_fts5, times=1))


def compare(cluster: Cluster, database: sqlite3.Connection) -> None:
    def fts5(query: str) -> list[Any]:
        return database.execute(query).fetchall()

    for search in ["w5", "w100", "w5000", "w5 AND w20", "w5 AND w5000", "w100 AND w200", '"w1 w2"', '"w5 w100"']:
        ours, theirs = f"from t where QUERY('title', '{search}')", f"from t where t match '{search}'"
        keys = sorted(key for (key,) in cluster.rows("select id " + ours))
        assert keys == sorted(key for (key,) in fts5("select rowid " + theirs)), search
        pairs = {
            "all rows": ("select id " + ours, "select rowid " + theirs),
            "top ten": (
                f"select id {ours} order by bm25_score() desc limit 10",
                f"select rowid {theirs} order by rank limit 10",
            ),
        }
        for name, (left, right) in pairs.items():
            report(f"{search} ({len(keys)} rows): {name}", milliseconds(cluster.post, left), milliseconds(fts5, right))


def check_ranks(cluster: Cluster, texts: list[str], word: str) -> None:
    """Computes BM25 by its formula. A partial answer tells which keys the first shard has."""
    node = json.loads(cluster.hape("gs", "havenask"))["sqlClusterInfo"]["database"]["database_partition_1"][0]
    container = ["container", "-i", node["ip"], "-n", node["containerName"]]
    cluster.hape("stop", *container)
    first = {key for (key,) in cluster.rows("select id from t&&kvpair=lackResultEnable:true")}
    cluster.hape("restart", *container)
    scores = {}
    for keys in (first, set(range(len(texts))) - first):
        average = sum(texts[key].count(" ") + 1 for key in keys) / len(keys)
        found = {key: texts[key].split() for key in keys if f" {word} " in f" {texts[key]} "}
        idf = math.log(1 + (len(keys) - len(found) + 0.5) / (len(found) + 0.5))
        for key, words in found.items():
            count = words.count(word)
            scores[key] = idf * count * 2.2 / (count + 1.2 * (0.25 + 0.75 * len(words) / average))
    top = cluster.rows(f"select id, bm25_score() s from t where MATCHINDEX('title', '{word}') order by s desc limit 10")
    for (key, score), best in zip(top, sorted(scores.values(), reverse=True)[:10], strict=True):
        assert math.isclose(score, scores[key]) and math.isclose(score, best), (key, score)
    print("ranks agree with the formula")


def load(cluster: Cluster, seconds: int) -> None:
    url = cluster.address + "/sql?query=" + urllib.parse.quote("select id, hits from t where id = 7" + PAIRS)
    with subprocess.Popen(["wrk", "-t1", "-c50", f"-d{seconds}s", url]) as wrk:
        sizes = []
        while wrk.poll() is None:
            time.sleep(seconds / 6)
            sizes.append(cluster.usage()[1])
    print("resident MB under load:", *sizes)


def main(binary: str, count: int = 1_000_000, seconds: int = 60) -> None:
    with tempfile.TemporaryDirectory() as folder:
        start = time.perf_counter()
        cluster = Cluster(binary, Path(folder))
        try:
            cluster.hape("create", "table", "-t", "first", "-p", "2", "-s", str(SCHEMA))
            cluster.rows("insert into first (id, title) values (1, 'a')")
            assert cluster.rows("select id from first") == [[1]]
            print(f"start, create, insert, select: {time.perf_counter() - start:.2f} s")
            before, start, chance = cluster.usage()[0], time.perf_counter(), random.Random(1)
            words = [f"w{rank}" for rank in range(1, 50_001)]
            weights = list(itertools.accumulate(1 / rank for rank in range(1, 50_001)))
            texts = [
                " ".join(chance.choices(words, cum_weights=weights, k=chance.randint(6, 14))) for _ in range(count)
            ]
            print(f"idle: {100 * (cluster.usage()[0] - before) / (time.perf_counter() - start):.2f} % of a core")
            database = sqlite3.connect(":memory:")
            build(cluster, database, texts)
            compare(cluster, database)
            check_ranks(cluster, texts, "w100")
            print(f"by key: {milliseconds(cluster.post, 'select id, hits from t where id = 7', times=2001):.3f} ms")
            if seconds and shutil.which("wrk"):
                load(cluster, seconds)
        finally:
            cluster.hape("delete", "all")


if __name__ == "__main__":
    main(sys.argv[1], *map(int, sys.argv[2:]))
