#!/usr/bin/env python3
"""Lets `weir serve` live through N equal steps, and a second one through 10 N, and tells what has grown with age.

    python3 Tests/Benchmarks/aging.py .build/release/weir [--scale X] [--seconds S] [SCENARIO ...]

A step stands for a day or a batch. At the end of a life the tool measures the server, kills it, and opens its home.
Times are milliseconds of the server's processor time: `step` is the mean of the last N/2 steps, `query` the median of
five runs of a query on recent rows, and `reopen` lasts until that query has answered again. Each answer is checked.
`memory` is anonymous resident MB after `mem(true)`, `disk` is in MB, and `files` counts directories too.
The journal has 2 MB in place of 64, so that flushes come early. Rows expire because `keep` shrinks by a day each step.

The goal for each figure is in GOALS; a `!` marks a miss. The last line is a summary, and the status is 1 after a miss.
`series_pods` is expected to grow, because the `ttl` of its tables ends only after a real day.
"""

import argparse
import contextlib
import dataclasses
import http.client
import json
import os
import socket
import statistics
import string
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from serve_rest import HEADERS, processor_seconds

# The old figure may be `factor * young + slack`. Where all rows are kept, disk and files may grow twelve times.
GOALS = {
    "memory": (1.25, 8.0), "disk": (2, 8), "files": (2, 30), "descriptors": (1, 140), "mappings": (1, 150),
    "step": (2.5, 0.5), "query": (2.5, 0.5), "reopen": (2.5, 100),
}  # fmt: skip
DAY, DAYS_MAX, MEGABYTES_MAX = 86_400_000, 10_000, 2500
FIRST_DAY = int(time.time()) // 86_400 - DAYS_MAX


class Failure(Exception):
    """A life cannot go on."""


def dial(port: int) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port), timeout=10)


class Session:
    """A connection to DolphinDB's port."""

    def __init__(self, link: socket.socket, deadline: float) -> None:
        self.link, self.deadline = link, deadline
        self.answers = self.link.makefile("rb")

    def run(self, script: str, value: str = "0") -> int:
        """Runs a script, and gives the value of an expression after it."""
        if time.monotonic() >= self.deadline:
            raise Failure("out of time")
        self.link.settimeout(self.deadline - time.monotonic() + 1)
        body = f"script\n{script};\nlong(sum({value}))".encode()
        self.link.sendall(b"API 0 %d\n%s" % (len(body), body))
        self.answers.readline()
        if (status := self.answers.readline().decode().strip()) != "OK":
            raise Failure(status or "the server has ended")
        return int.from_bytes(self.answers.read(10)[2:], "little", signed=True)

    def close(self) -> None:
        self.answers.close()
        self.link.close()


@dataclasses.dataclass
class Server:
    pid: int
    ports: dict[str, int]
    session: Session

    def milliseconds(self) -> float:
        return processor_seconds(self.pid) * 1000

    def megabytes(self) -> float:
        return int(Path(f"/proc/{self.pid}/status").read_text().split("RssAnon:")[1].split()[0]) / 1024

    def post(self, path: str, body: str) -> None:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports["rest"], timeout=20)) as link:
            link.request("POST", path, body.encode(), HEADERS)
            if (answer := link.getresponse().read()) and not answer.startswith(b'{"code":0'):
                raise Failure(answer.decode())

    @contextlib.contextmanager
    def websocket(self, path: str) -> Iterator[Callable[..., Any]]:
        with socket.create_connection(("127.0.0.1", self.ports["rest"]), 20) as link, link.makefile("rb") as answers:
            link.sendall(
                b"GET %s HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n" % path.encode()
            )
            while answers.readline().strip():
                pass

            def act(action: str, **arguments: object) -> Any:
                text = json.dumps({"action": action, "args": {"req_id": 1, **arguments}}).ljust(126).encode()
                link.sendall(struct.pack(">BBHI", 0x81, 0xFE, len(text), 0) + text)
                size = int.from_bytes(answers.read(2)[1:])
                answer = json.loads(answers.read(size if size < 126 else int.from_bytes(answers.read(2))))
                if answer["code"]:
                    raise Failure(answer["message"])
                return answer

            yield act


@dataclasses.dataclass(frozen=True)
class Scenario:
    """In scripts, $i is the number of the step, $t the first millisecond of its day, and $keep keeps three days."""

    steps: int
    create: str = ""  # runs once
    start: str = ""  # runs after each start of the server
    step: str = ""
    client: Callable[[Server, int], None] | None = None  # runs after each `step`
    query: str = "0"
    answer: int = 0
    keeps_rows: bool = False
    is_durable: bool = True  # whether the query has its answer after a restart
    cluster: str = ""


@contextlib.contextmanager
def serve(binary: str, folder: Path, scenario: Scenario, deadline: float) -> Iterator[Server]:
    (folder / "weir.cfg").write_text("timeSeriesJournalSize=2097152\n")
    (folder / "cluster.cfg").write_text(scenario.cluster)
    command = [binary, "serve", "--home", "home", "--config", "weir.cfg", "--port", "0", "--rest-port", "0"]
    command += ["--cluster", "cluster.cfg"] if scenario.cluster else []
    with (folder / "out").open("w") as out, (folder / "err").open("w") as err:
        process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=out, stderr=err)
    try:
        while not (ready := (folder / "out").read_text()).endswith("\n"):
            if process.poll() is not None or time.monotonic() > deadline:
                raise Failure("no start: " + ((folder / "err").read_text() or "out of time"))
            time.sleep(0.005)
        ports = {word.split("=")[0]: int(word.split(":")[1]) for word in ready.split()[1:]}
        with contextlib.closing(Session(dial(ports["wire"]), deadline)) as session:
            yield Server(process.pid, ports, session)
    finally:
        process.kill()
        process.wait()


def filled(script: str, step: int) -> str:
    return string.Template(script).substitute(i=step, t=(FIRST_DAY + step) * DAY, keep=DAYS_MAX - step + 3)


def live(binary: str, scenario: Scenario, steps: int, timed: int, deadline: float) -> dict[str, float]:
    """The figures of GOALS at the end of one life."""

    def ask(server: Server) -> float:
        before = server.milliseconds()
        answer = server.session.run("answer = " + filled(scenario.query, steps - 1), "answer")
        if answer != scenario.answer:
            raise Failure(f"after {steps} steps the answer is {answer}, and not {scenario.answer}")
        return server.milliseconds() - before

    with tempfile.TemporaryDirectory(prefix="aging") as name:
        with serve(binary, Path(name), scenario, deadline) as server:
            server.session.run(filled(scenario.create, 0))
            server.session.run(scenario.start)
            clock = []
            for step in range(steps):
                clock.append(server.milliseconds())
                server.session.run(filled(scenario.step, step))
                if scenario.client:
                    scenario.client(server, step)
                if server.megabytes() > MEGABYTES_MAX:
                    raise Failure(f"over {MEGABYTES_MAX} MB after {step} steps")
            found = {"step": (server.milliseconds() - clock[-timed]) / timed}
            found["query"] = statistics.median(ask(server) for _ in range(5))
            server.session.run("mem(true)")
            found["memory"] = server.megabytes()
            found["descriptors"] = len(os.listdir(f"/proc/{server.pid}/fd"))
            found["mappings"] = Path(f"/proc/{server.pid}/maps").read_text().count("\n")
        blocks = [path.stat().st_blocks for path in Path(name, "home").rglob("*")]
        found["disk"], found["files"] = sum(blocks) / 2048, len(blocks)
        with serve(binary, Path(name), scenario, deadline) as server:
            server.session.run(scenario.start)
            if scenario.is_durable:
                ask(server)
            return found | {"reopen": server.milliseconds()}


def main(scenarios: dict[str, Scenario]) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help=", ".join(scenarios))
    parser.add_argument("--scale", type=float, default=1, help="multiplies N, which stays between 4 and 1,000")
    parser.add_argument("--seconds", type=float, default=400, help="for the whole run; a scenario gets a quarter")
    options = parser.parse_intermixed_args()
    if unknown := set(options.names) - set(scenarios):
        parser.error(f"no such scenario: {', '.join(unknown)}")
    names, start, grown, failed = options.names or list(scenarios), time.monotonic(), [], []
    print(f"{'at N > at 10 N':22}{'N':>4}" + "".join(f"{figure:>13} " for figure in GOALS))
    for name in names:
        scenario = scenarios[name]
        steps = min(max(4, round(scenario.steps * options.scale)), DAYS_MAX // 10)
        deadline = min(start + options.seconds, time.monotonic() + options.seconds / 4)
        try:
            young, old = (live(options.binary, scenario, age, steps // 2, deadline) for age in (steps, 10 * steps))
        except (Failure, OSError, ValueError, http.client.HTTPException) as error:
            failed.append(name)
            print(f"{name:22}{steps:4}  fails: {str(error)[:200]}", flush=True)
            continue
        line = f"{name:22}{steps:4}"
        for figure, (factor, slack) in GOALS.items():
            factor = 12 if scenario.keeps_rows and figure in ("disk", "files") else factor
            pair = ">".join(f"{value:.2g}" if value < 10 else f"{value:.0f}" for value in (young[figure], old[figure]))
            line += f"{pair:>13}" + ("!" if old[figure] > factor * young[figure] + slack else " ")
        grown += [name] * ("!" in line)
        print(line, flush=True)
    flat, seconds = len(names) - len(grown) - len(failed), time.monotonic() - start
    print(f"{flat} of {len(names)} scenarios stay flat, {len(grown)} grow, {len(failed)} fail ({seconds:.0f} s)")
    return int(flat < len(names))


# MARK: Scenarios

TICKS = """def ticks(i, n) { id = long(i) * n + 0..(n - 1)
  return table(timestamp(id) as ts, symbol("s" + string(id % 50)) as sym, id, rand(10000, n) * 0.01 as v) }
def orders(i, n) { return select ts, "order" + string(id / 2) as sym, id, v from ticks(i, n) }
shape = table(1:0, `ts`sym`id`v, [TIMESTAMP, SYMBOL, LONG, DOUBLE]);
"""
METERS = """use d;
def day(t, first, children, n) { k = 0..(children * n - 1)
  return table("c" + string(first + k % children) as tbname, timestamp(t + k / children * (86400000 / n)) as ts,
    rand(1000, size(k)) * 0.1 as v) };
"""
DATABASE = "create database d duration 1d; use d; create stable m (ts timestamp, v double) tags (g int);"
EXPIRE = "alter database d keep $keep;"
OLDER = "create stream s into o as select _wstart ts, count(*) n, max(v) high from m partition by tbname interval(1h);"
NEWER = """create stream s interval(1h) sliding(1h) from m partition by tbname into o as
  select _twstart ts, count(*) n, max(v) high from %%trows;"""
SESSIONS = OLDER.replace("interval(1h)", "session(ts, 1h)")
JOBS = 'for (k in 0:{}) getJobReturn(submitJob("job", "", add, k, 1), true)'
FIRST_HOUR = "exec sum(n) from o where ts = $t"


def partition(engine: str, options: str = "", step: str = "t.append!(ticks($i, 1000))") -> Scenario:
    """One partition of a `dfs://` table fills in small batches, as that of today does."""
    create = f"""db = database("dfs://a", VALUE, [1970.01.01], engine="{engine}")
      db.createPartitionedTable(shape, `t, `ts{options})"""
    query = "exec count(*) from t where sym = `s7, ts >= timestamp($i * 1000)"
    return Scenario(16, TICKS + create, TICKS + 't = loadTable("dfs://a", `t)', step, None, query, 20, keeps_rows=True)


def days(steps: int, rows: int, more: str = "", keeps_rows: bool = True) -> Scenario:
    """Each day brings four new partitions."""
    create = """levels = [database("", VALUE, [date(timestamp($t))]), database("", HASH, [LONG, 4])]
      database("dfs://a", COMPO, levels).createPartitionedTable(shape, `t, `ts`id)"""
    step = f"t.append!(select ts + $t as ts, sym, id, rand(1.0, {rows}) as v from ticks(0, {rows}));" + more
    query = "exec count(v) from t where ts >= timestamp($t)"
    return Scenario(steps, TICKS + create, TICKS + 't = loadTable("dfs://a", `t)', step, None, query, rows, keeps_rows)


def meters(create: str = "", more: str = EXPIRE, query: str = "", answer: int = 1200, steps: int = 12) -> Scenario:
    """100 meters send a row every five minutes."""
    create = DATABASE + "create table " + " ".join(f"c{k} using m tags ({k % 10})" for k in range(100)) + ";" + create
    step = 'seriesTable("m").append!(day($t, 0, 100, 288));' + more
    query = query or "exec count(v) from m where ts >= $t and ts < $t + 3600000"
    return Scenario(steps, create, METERS, step, None, query, answer, keeps_rows=EXPIRE not in more)


def endless(stream: str, change: str = "") -> Scenario:
    """The windows never close, so their expired rows stay on disk. `change` gets `old`, a time that has expired."""
    more = EXPIRE + (f"if ($i > 5) {{ old = $t - 5 * 86400000 + 1; {change} }}" if change else "")
    return dataclasses.replace(meters(stream, more), keeps_rows=True)


def churn(create: str = "", query: str = "exec count(*) from m where ts = $t", children: int = 300) -> Scenario:
    """Each day has its own children, and drops those of the day before."""
    step = f"""seriesTable("m").append!(day($t, $i * {children}, {children}, 12)); answer = {query};
      if ($i > 0) runScript("drop table " + concat("d.c" + string($i * {children} - 1..{children}), ", "));"""
    return Scenario(10, DATABASE + create, METERS, step + EXPIRE, None, query, children)


def engine(create: str, columns: str, step: str = "e.append!(orders($i, 5000))", answer: int = 5000) -> Scenario:
    """Each key has two rows and never comes again."""
    start = f"{TICKS}out = table(1:0, {columns}); e = {create}"
    return Scenario(20, "", start, "out.clear!();" + step, None, "size(out)", answer, is_durable=False)


# The type of a column, and its values for the numbers `id`. Each value is new.
VALUES = {
    "string": ("STRING", 'lpad(string(id), 100, "x")'),
    "blob": ("BLOB", 'blob(lpad(string(id), 100, "x"))'),
    "symbol": ("SYMBOL", 'symbol(lpad(string(id), 100, "x"))'),
    "lists": ("DOUBLE[]", "arrayVector(4 * (1..size(id)), rand(1.0, 4 * size(id)))"),
}
# The ways to create `t`, which holds the last values, and to write 5,000 `rows` to it.
HOLDERS = {
    "purged": ("enableTableShareAndCachePurge(streamTable(empty), `t, 10000); go", "t.append!(rows)"),
    "persisted": ("enableTableShareAndPersistence(streamTable(empty), `t, cacheSize=10000); go", "t.append!(rows)"),
    "keyed": ("t = keyedTable(`k, empty)", "t.upsert!(rows)"),
    "deleted": ("t = mvccTable(empty)", "t.append!(rows); delete from t where id < ($i - 1) * 5000"),
    "joined": (
        "t = table(1:0, `k`id, [INT, LONG]); keys = table(0..4999 as k);"
        "e = createLookupJoinEngine(`e, keys[0:0], empty, t, <id>, `k)",
        "t.clear!(); appendForJoin(e, false, rows); appendForJoin(e, true, keys)",
    ),
}


def values(kind: str, holder: str) -> Scenario:
    """New values of one type take the place of old ones."""
    (name, value), (create, write) = VALUES[kind], HOLDERS[holder]
    start = f"empty = table(1:0, `k`id`v, [INT, LONG, {name}]);\n{create}\n"
    step = f"id = long($i) * 5000 + 0..4999; rows = table(0..4999 as k, id, {value} as v); {write}"
    query = "exec count(*) from t where id >= $i * 5000"
    return Scenario(20, "", start, step, None, query, 5000, holder == "persisted", is_durable=holder == "persisted")


def pods(server: Server, step: int) -> None:
    lines = (f"pod,name=p{step}x{k},node=n{k % 20} v=1 {(FIRST_DAY + step) * DAY}" for k in range(1000))
    server.post("/influxdb/v1/write?db=d&precision=ms&ttl=1", "\n".join(lines))


def consume(server: Server, step: int) -> None:
    with server.websocket("/rest/tmq") as act:
        act("subscribe", topics=["p"], group_id="g", offset_reset="earliest", user="root", password="taosdata")
        if not sum(act("poll", blocking_time=0)["have_message"] for _ in range(10)):
            raise Failure(f"no message in step {step}")
        act("commit")
        act("unsubscribe")


def connect(server: Server, step: int) -> None:
    for k in range(20):
        with contextlib.closing(Session(dial(server.ports["wire"]), server.session.deadline)) as session:
            session.run(f"def f{step}x{k}(x) {{ return x + {k} }}; kept = f{step}x{k}(1..1000)")
        server.post("/rest/sql/d", f"select count(*) n{step}x{k} from m where v > {step}.{k}")


def on_leader(script: str) -> str:
    return f"runScriptOnNode(runScriptOnNode(`NODE1, 'getStreamingLeader(2)'), '{script}')"


SCENARIOS = {
    "olap_appends": partition("OLAP"),
    "tsdb_appends": partition("TSDB", ", sortColumns=`sym`ts"),
    "tsdb_keep_last": partition("TSDB", ", sortColumns=`sym`ts, keepDuplicates=LAST"),
    "olap_upserts": partition("OLAP", step="t.upsert!(ticks($i, 1000), keyColNames=`id)"),
    "dfs_days": days(30, 200),
    "dfs_days_read": days(6, 140_000, "answer = exec sum(v) from t where ts >= timestamp($t)"),
    "series_keep": meters(),
    "series_late_rows": meters(more='if ($i > 1) seriesTable("m").append!(day($t - 86400000, 0, 100, 25));' + EXPIRE),
    "series_last_row": Scenario(
        10, DATABASE, METERS, 'seriesTable("m").append!(day($t, 0, 5000, 20))',
        query="size(select last_row(v) from m partition by tbname)", answer=5000, keeps_rows=True),
    "series_many_tables": Scenario(
        6, DATABASE + "".join(f"create table t{k} (ts timestamp, v double);" for k in range(1500)), METERS,
        'one = select ts, v from day($t, 0, 1, 10); for (k in 0:1500) seriesTable("t" + k).append!(one);' + EXPIRE,
        query="exec count(*) from t7 where ts >= $t", answer=10),
    "series_dropped": churn(),
    "series_pods": Scenario(
        8, DATABASE, METERS, EXPIRE, pods, "exec count(*) from pod where _ts >= $t and node = 'n7'", 50),
    "older_stream": meters(OLDER, query=FIRST_HOUR),
    "newer_stream": meters(NEWER, query=FIRST_HOUR),
    "older_stream_retagged": meters(
        OLDER.replace("partition by tbname", "") + "alter table c1 set tag g = 77;", query=FIRST_HOUR, steps=6),
    "older_stream_paused": meters(OLDER + "pause stream s;", steps=6),
    "newer_stream_no_alarm": meters(
        NEWER.replace("interval(1h) sliding(1h)", "event_window(start with v > 200 end with v < 150)"), steps=6),
    "older_stream_one_state": endless(OLDER.replace("interval(1h)", "state_window(cast(v >= 0 as int))")),
    "older_stream_long_interval": endless(OLDER.replace("interval(1h)", "interval(100y)")),
    "newer_stream_long_count": endless(NEWER.replace("interval(1h) sliding(1h)", "count_window(1000000000)")),
    "older_stream_session": endless(SESSIONS),
    "newer_stream_one_state": endless(NEWER.replace("interval(1h) sliding(1h)", "state_window(cast(v >= 0 as int))")),
    "newer_stream_session": endless(NEWER.replace("interval(1h) sliding(1h)", "session(ts, 1h)")),
    "endless_late_rows": endless(
        SESSIONS, 'runScript("insert into c1 values (" + string(old) + ", 1)")'),
    "endless_deletes": endless(
        SESSIONS, 'runScript("delete from c1 where ts = " + string(old - 1))'),
    "newer_stream_dropped": churn(NEWER.replace("into", "stream_options(delete_output_table) into"), FIRST_HOUR, 100),
    "topic": dataclasses.replace(meters("create topic p as select ts, v from m;"), client=consume, keeps_rows=True),
    "persisted_table": Scenario(
        30, start=TICKS + "enableTableShareAndPersistence(streamTable(shape), `st, false, true, 50000, preCache=20000)",
        step="st.append!(ticks($i, 20000))", query="exec count(*) from st where id >= $i * 20000", answer=20000,
        keeps_rows=True),
    "purged_table_keys": Scenario(
        20, start=TICKS + "enableTableShareAndCachePurge(streamTable(shape), `st, 20000)",
        step="st.append!(orders($i, 5000))", query='exec count(*) from st where sym = "order" + string($i * 2500)',
        answer=2, is_durable=False),
    **{f"{holder}_{kind}": values(kind, holder) for holder in HOLDERS for kind in VALUES},
    "state_engine_keys": engine(
        "createReactiveStateEngine(`e, <[cumcount(v)]>, shape, out, `sym, keyPurgeFilter=<n = 2>)",
        "`sym`n, [STRING, INT]"),
    "replicated_table": Scenario(
        8, on_leader("t = haStreamTable(2, table(1:0, [`id], [LONG]), `ha, 100000)"),
        step=on_leader("n = tableInsert(ha, long($i) * 100000 + 0..99999); checkpointStreamingRaft(2)"),
        query=on_leader("raftReadBarrier(2); exec count(*) from ha where id >= $i * 100000 + 99000"), answer=1000,
        keeps_rows=True, cluster="streamingHAMode=raft\nstreamingRaftGroups=2:NODE1:NODE2:NODE3\n"),
    "jobs": Scenario(8, JOBS.format(4200), step=JOBS.format(250)),  # the last 4,096 are remembered
    "connections": Scenario(15, DATABASE, client=connect),
    "create_drop_series": Scenario(
        30, step=DATABASE + OLDER + METERS + """seriesTable("m").append!(day($t, 0, 100, 24));
        answer = select * from o; drop stream s; drop database d"""),
}  # fmt: skip

if __name__ == "__main__":
    sys.exit(main(SCENARIOS))
