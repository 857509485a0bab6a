#!/usr/bin/env python3
"""Repeats each recurring event of `weir serve` for a fixed time, and tells whether the last events cost more.

    .build/venv/bin/python Tests/Benchmarks/recurring.py .build/release/weir [--seconds S | --count N] [EVENT ...]

Each event gets a server of its own. The run is cut into tenths, and the last one is compared with the third, by which
bounded caches have filled. `time` is the server's processor time for one event, in microseconds. `memory` is anonymous
resident MB after `mem(true)`. A `!` marks a figure that misses its goal in GOALS, and the status is 1 after a miss.
The events of brokers need mosquitto, librdkafka and the packages of the Python tests; TLS needs the program openssl.
"""

import argparse
import contextlib
import dataclasses
import functools
import http.client
import json
import os
import re
import socket
import ssl
import string
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from aging import Failure, Server, Session, dial, on_leader
from serve_rest import HEADERS

sys.path.append(str(Path(__file__).parents[1] / "Python"))

# The last figure may be `factor * early + slack`.
GOALS = {"time": (1.5, 5.0), "memory": (1.1, 4.0), "threads": (1, 8), "descriptors": (1, 16)}
PASSWORD = "taosdata"
SEARCH = """[common]
dataStoreRoot={}/search
[swift]
serviceName=s
[bs]
serviceName=b
[havenask]
serviceName=h
qrsIpList=q1
searcherIpList=s1
qrsHttpPort=0
"""
Action = Callable[[int], object]


@dataclasses.dataclass
class Life:
    """A running server, and the peers that end with it."""

    server: Server
    folder: Path
    tls: ssl.SSLContext | None
    stack: contextlib.ExitStack

    def dial(self, port: str) -> socket.socket:
        link = dial(self.server.ports[port])
        # A reset frees the client's port at once.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.tls.wrap_socket(link, server_hostname="127.0.0.1") if self.tls else link

    def run(self, script: str, value: str = "0") -> int:
        return self.server.session.run(script, value)

    def hape(self, words: str) -> str:
        command = [f"/proc/{self.server.pid}/exe", "--home", "home", "hape", *words.split(), "-c", "conf"]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True)
        if done.returncode:
            raise Failure(done.stderr)
        return done.stdout

    def wait(self, condition: str) -> None:
        """The session's deadline ends the wait."""
        while not self.run("", condition):
            time.sleep(0.001)


@dataclasses.dataclass(frozen=True)
class Event:
    prepare: Callable[[Life], Action]  # returns the function that makes the event with a number
    has_tls: bool = False
    has_logins: bool = False
    has_cluster: bool = False
    has_search: bool = False


@contextlib.contextmanager
def serve(binary: str, event: Event, deadline: float) -> Iterator[Life]:
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="recurring")))
        (folder / "keys").touch(0o600)
        (folder / "keys").write_text("id secret\n")
        (folder / "password").write_text(PASSWORD + "\n")
        (folder / "weir.cfg").write_text("outboundHosts=127.0.0.1\n")
        (folder / "cluster.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=2:NODE1:NODE2:NODE3\n")
        (folder / "conf").mkdir()
        (folder / "conf/global.conf").write_text(SEARCH.format(folder))
        (folder / "states").mkdir()
        words, tls = "serve --home home --config weir.cfg --allow-files states --port 0 --rest-port 0", None
        words += " --cluster cluster.cfg" if event.has_cluster else " --tablestore-keys keys --tablestore-port 0"
        words += " --password-file password" * event.has_logins + " --search conf" * event.has_search
        if event.has_tls:
            request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=weir -keyout tls.key"
            request += " -out tls.pem -addext subjectAltName=IP:127.0.0.1"
            subprocess.run(["openssl", *request.split()], cwd=folder, check=True, capture_output=True)
            words += " --tls-cert tls.pem --tls-key tls.key"
            tls = ssl.create_default_context(cafile=folder / "tls.pem")
        errors = stack.enter_context((folder / "errors").open("w"))
        process = subprocess.Popen([binary, *words.split()], cwd=folder, stdout=subprocess.PIPE, stderr=errors)
        stack.enter_context(process)
        stack.callback(process.kill)
        ports = {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", process.stdout.readline().decode())}
        if not ports:
            raise Failure("no start: " + (folder / "errors").read_text())
        link = dial(ports["wire"])
        session = Session(tls.wrap_socket(link, server_hostname="127.0.0.1") if tls else link, deadline)
        stack.callback(session.close)
        if event.has_logins:
            log_in(session, "admin")
        # The server closes a connection that stays without a first request.
        session.run("")
        yield Life(Server(process.pid, ports, session), folder, tls, stack)


def log_in(session: Session, user: str) -> None:
    body = f"connect\nlogin\n{user}\n{PASSWORD}".encode()
    session.link.sendall(b"API 0 %d\n%s" % (len(body), body))
    session.answers.readline()
    if (status := session.answers.readline().decode().strip()) != "OK":
        raise Failure(status)


def tenths(life: Life, action: Action, seconds: float, count: int | None) -> tuple[int, list[dict[str, float]]]:
    """Returns the number of events, and the figures of GOALS for each tenth."""
    server, number, found = life.server, 0, []
    for tenth in range(1, 11):
        first, before, end = number, server.milliseconds(), time.monotonic() + seconds / 10
        while number == first or (number < count * tenth // 10 if count else time.monotonic() < end):
            action(number)
            number += 1
        figures = {"time": (server.milliseconds() - before) * 1000 / (number - first)}
        life.run("mem(true)")
        figures |= {"memory": server.megabytes(), "threads": len(os.listdir(f"/proc/{server.pid}/task"))}
        found.append(figures | {"descriptors": len(os.listdir(f"/proc/{server.pid}/fd"))})
    return number, found


def main(events: dict[str, Event]) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=os.path.abspath)
    parser.add_argument("names", nargs="*", metavar="EVENT", help=", ".join(events))
    parser.add_argument("--seconds", type=float, default=10, help="for each event")
    parser.add_argument("--count", type=int, help="repeats each event so many times, for at most an hour")
    options = parser.parse_intermixed_args()
    if unknown := set(options.names) - set(events):
        parser.error(f"no such event: {', '.join(unknown)}")
    names, grown, failed = options.names or list(events), [], []
    print(f"{'early > last':24}{'events':>9}" + "".join(f"{figure:>14} " for figure in GOALS))
    for name in names:
        deadline = time.monotonic() + (3600 if options.count else options.seconds + 120)
        try:
            with serve(options.binary, events[name], deadline) as life:
                count, found = tenths(life, events[name].prepare(life), options.seconds, options.count)
        except (Failure, OSError, http.client.HTTPException) as error:
            failed.append(name)
            print(f"{name:24}  fails: {str(error)[:200]}", flush=True)
            continue
        line, early, last = f"{name:24}{count:9}", found[2], found[9]
        for figure, (factor, slack) in GOALS.items():
            pair = f"{early[figure]:.0f}>{last[figure]:.0f}"
            line += f"{pair:>14}" + ("!" if last[figure] > factor * early[figure] + slack else " ")
        grown += [name] * ("!" in line)
        print(line, flush=True)
    level = len(names) - len(grown) - len(failed)
    print(f"{level} of {len(names)} events stay level, {len(grown)} grow, {len(failed)} fail")
    return int(level < len(names))


# MARK: Connections and requests


def http_connections(port: str, request: str, status: int = 200) -> Callable[[Life], Action]:
    """Each connection sends one request, and reads the head of the answer."""
    head = f"{request} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {HEADERS['Authorization']}\r\n"

    def prepare(life: Life) -> Action:
        def connect(_: int) -> None:
            with life.dial(port) as link:
                link.sendall(head.encode() + b"Content-Length: 0\r\n\r\n")
                if not (answer := link.recv(4096)).startswith(b"HTTP/1.1 %d" % status):
                    raise Failure(answer.decode(errors="replace") or "no answer")

        return connect

    return prepare


def wire_connections(port: str = "wire", user: str = "") -> Callable[[Life], Action]:
    def prepare(life: Life) -> Action:
        def connect(_: int) -> None:
            with contextlib.closing(Session(life.dial(port), life.server.session.deadline)) as session:
                if user:
                    log_in(session, user)
                session.run("x = 1")

        if user:
            life.run(f"createUser(`{user}, `{PASSWORD})")
        return connect

    return prepare


def search_connections(life: Life) -> Action:
    nodes = json.loads(life.hape("gs havenask"))["sqlClusterInfo"]["qrs"]["qrs_partition_0"]
    life.server.ports["search"] = int(nodes[0]["httpAddress"].rpartition(":")[2])
    return http_connections("search", "GET /sql?query=select+1")(life)


def search_tables(life: Life) -> Action:
    def create_and_drop(number: int) -> None:
        life.run(f"createSearchTable(`t{number}, table(1:0, [`id], [LONG]), `id).append!(table([1] as id))")
        life.hape(f"delete table -t t{number}")

    return create_and_drop


def websockets(life: Life) -> Action:
    def connect(_: int) -> None:
        with life.server.websocket("/ws") as act:
            act("conn", user="root", password=PASSWORD)

    return connect


def rest_requests(path: str, body: str, start: str = "", port: str = "rest") -> Callable[[Life], Action]:
    """The requests share one connection. In `body`, $i is the number of the event."""

    def prepare(life: Life) -> Action:
        life.run(start)
        link = life.stack.enter_context(contextlib.closing(http.client.HTTPConnection("localhost")))
        link.sock = life.dial(port)

        def request(number: int) -> None:
            text = string.Template(body).substitute(i=number)
            link.request("POST", path, text.encode(), HEADERS if port == "rest" else {})
            if (answer := link.getresponse().read()) and int(json.loads(answer)["code"]):
                raise Failure(answer.decode())

        return request

    return prepare


def script(step: str, start: str = "", **options: bool) -> Event:
    """Each event is one request on DolphinDB's port. In `step`, $i is the number of the event."""

    def prepare(life: Life) -> Action:
        life.run(start)
        return lambda number: life.run(string.Template(step).substitute(i=number))

    return Event(prepare, **options)


# MARK: Brokers

TARGET = "enableTableShareAndCachePurge(streamTable(1:0, [`id], [LONG]), `t, 1000); go\n"
STEADY_SECONDS = 5.1
PARSER = "mqtt::createJsonParser([LONG], [`id])"


def mqtt(life: Life, change: str) -> Action:
    from peers import Broker

    broker = Broker(life.folder).start()
    life.stack.callback(broker.stop)
    subscribe = f'mqtt::subscribe({broker.place}, "t", {PARSER}, t)'
    life.run(f"{TARGET}{subscribe}")

    def send(number: int) -> None:
        if change == "broker":
            # After shorter connections, the client's pauses would double.
            time.sleep(STEADY_SECONDS)
            broker.stop()
            broker.start()
        elif change == "subscription":
            life.run(f"mqtt::unsubscribe(mqtt::getSubscriberStat().subscriptionId[0]); {subscribe}")
        # The broker retains the message until the client has subscribed again.
        publish = ["mosquitto_pub", "-h", "127.0.0.1", "-p", str(broker.port), "-t", "t", "-r"]
        subprocess.run([*publish, "-m", json.dumps({"id": number})], check=True)
        life.wait(f"(exec last(id) from t) == {number}")

    return send


def kafka(life: Life, change: str) -> Action:
    from kafka_cluster import Cluster

    cluster = life.stack.enter_context(Cluster())
    cluster.create("t")
    consumer = f'c = kafka::consumer({cluster.config("g", fetch_wait_max_ms="1")}); kafka::assign(c, "t", 0, -2);'
    job = f'kafka::createSubJob(c, t, {PARSER}, "j", 0.001);'
    life.run(f"{TARGET}p = kafka::producer({cluster.config(linger_ms='0')}); {consumer}" + job * (change != "poll"))

    def send(number: int) -> None:
        if change == "broker":
            cluster.stop()
            cluster.start()
        elif change == "job":
            life.run(f'kafka::cancelSubJob("j"); {job}')
        life.run(f'kafka::produce(p, "t", "k", \'{{"id": {number}}}\', "PLAIN", 0, {{"trace": "x"}})')
        if change == "poll":
            life.wait('kafka::consumerPoll(c, 1000, "PLAIN")[0] == ""')
        else:
            life.wait(f"(exec last(id) from t) == {number}")

    return send


# MARK: Events


def leader_changes(life: Life) -> Action:
    life.run(on_leader("t = haStreamTable(2, table(1:0, [`id], [LONG]), `ha, 1000)"))
    write = on_leader("n = tableInsert(ha, 1); checkpointStreamingRaft(2)")
    return lambda number: life.run(on_leader(f"transferStreamingLeader(2, `NODE{number % 3 + 1})") + ";" + write)


SHAPE = "shape = table(1:0, `ts`k`v, [TIMESTAMP, SYMBOL, DOUBLE]); row = table([now()] as ts, [`a] as k, [1.5] as v);"
OUTPUT = SHAPE + "out = table(1:0, `k`total, [SYMBOL, DOUBLE]);"
SOURCE = SHAPE + "enableTableShareAndPersistence(streamTable(shape), `source, cacheSize=1000); go\n"
SERIES = "create database d; use d; create stable m (ts timestamp, v double) tags (g int);"
SERIES += "create table c using m tags (1);"
GRAPH = """g = createStreamGraph("{0}"); steps = g.source("in{0}", `ts`k`v, [TIMESTAMP, SYMBOL, DOUBLE])
  .reactiveStateEngine(<cumsum(v) as total>, keyColumn=`k).sink("out{0}"); g.submit();"""
STREAM = "create stream s$i into o$i as select _wstart ts, count(*) n from m interval(1h);"
CONNECTIONS = {
    "wire": wire_connections(),
    "rest": http_connections("rest", "GET /-/ping"),
    # The request has no signature, so the server refuses it.
    "tablestore": http_connections("tablestore", "POST /ListTable", 400),
}

EVENTS = {
    **{f"{port}_connections": Event(prepare) for port, prepare in CONNECTIONS.items()},
    **{f"{port}_tls": Event(prepare, has_tls=True) for port, prepare in CONNECTIONS.items()},
    "node_connections": Event(wire_connections("NODE1"), has_cluster=True),
    "search_connections": Event(search_connections, has_search=True),
    "websockets": Event(websockets),
    "wire_logins": Event(wire_connections(user="ann"), has_logins=True),
    "rest_logins": Event(http_connections("rest", f"GET /rest/login/root/{PASSWORD}"), has_logins=True),
    "scripts": script("x = $i + 1"),
    "failing_scripts": script("try { x = 1..3 + 1..($i + 4) } catch (error) {}"),
    "functions": script("def f(x) { return x + $i }; y = f(1)"),
    "queries": Event(rest_requests("/rest/sql/d", "select count(*) n$i from m where v > $i", SERIES)),
    "lines": Event(rest_requests("/influxdb/v1/write?db=d&precision=ms", "p,g=a v=$i 1800000000000", SERIES)),
    "rest_scripts": Event(rest_requests("/api/execute", '{"script": "$i + 1"}', port="wire")),
    "jobs": script('for (k in 0:100) getJobReturn(submitJob("job", "", add, $i, k), true)'),
    "graph_checkpoints": script(
        'appendOrcaStreamTable("ing", row); takeOrcaCheckpoint("g")', SHAPE + GRAPH.format("g")),
    "engine_snapshots": script(
        "out.clear!(); appendMsg(e, row, $i)",
        OUTPUT + 'e = createReactiveStateEngine(`e, <cumsum(v)>, shape, out, `k,'
        'snapshotDir="states", snapshotIntervalInMsgCount=1)'),
    "series_flushes": script("insert into c values (now + $i, 1); flush database d", SERIES),
    "mqtt_messages": Event(functools.partial(mqtt, change="")),
    "mqtt_reconnections": Event(functools.partial(mqtt, change="broker")),
    "mqtt_subscriptions": Event(functools.partial(mqtt, change="subscription")),
    "kafka_polls": Event(functools.partial(kafka, change="poll")),
    "kafka_messages": Event(functools.partial(kafka, change="")),
    "kafka_reconnections": Event(functools.partial(kafka, change="broker")),
    "kafka_jobs": Event(functools.partial(kafka, change="job")),
    "leader_changes": Event(leader_changes, has_cluster=True),
    # Each object is created under a new name, used, and dropped.
    "users": script("createUser(`u$i, `password); deleteUser(`u$i)", "login(`admin, `123456)"),
    "groups": script("createGroup(`g$i); deleteGroup(`g$i)", "login(`admin, `123456)"),
    "shared_tables": script("share(copy(row), `t$i); undef(`t$i, SHARED)", SHAPE),
    "shared_dictionaries": script("syncDict(INT, INT, `d$i); undef(`d$i, SHARED)"),
    "stream_tables": script(
        "enableTableShareAndPersistence(streamTable(shape), `t$i); objByName(`t$i).append!(row); dropStreamTable(`t$i)",
        SHAPE),
    "subscriptions": script(
        "subscribeTable(, `source, `a$i, -1, size, true, persistOffset=true); source.append!(row);"
        "unsubscribeTable(, `source, `a$i)", SOURCE),
    "engines": script(
        "out.clear!(); createReactiveStateEngine(`e$i, <cumsum(v)>, shape, out, `k).append!(row);"
        "dropStreamEngine(`e$i)", OUTPUT),
    "graphs": script(
        GRAPH.format("g$i") + 'appendOrcaStreamTable("ing$i", row); dropStreamGraph("g$i", true);'
        'purgeStreamGraphRecords("g$i")', SHAPE),
    "databases": script(
        'database("dfs://d$i", HASH, [SYMBOL, 2]).createPartitionedTable(shape, `t, `k).append!(row);'
        'dropDatabase("dfs://d$i")', SHAPE),
    "stored_tables": script(
        "db.createPartitionedTable(shape, `t$i, `k).append!(row); db.dropTable(`t$i)",
        SHAPE + 'db = database("dfs://d", HASH, [SYMBOL, 2])'),
    "catalogs": script("createCatalog(`c$i); dropCatalog(`c$i)"),
    "function_views": script("def f(x) { return x + $i }; addFunctionView(f); dropFunctionView(`f)"),
    "scheduled_jobs": script("deleteScheduledJob(scheduleJob(`j$i, '', now, 08:00m, 2090.01.01, 2090.12.31, 'D'))"),
    "wide_tables": script('putRow(createWideTable("i", `t$i, "id", LONG), 1, {n: 1}); dropWideTable("i", `t$i)'),
    "search_tables": Event(search_tables, has_search=True),
    "series_databases": script(SERIES.replace(" d;", " d$i;") + "insert into c values (now, 1); drop database d$i"),
    "series_tables": script(
        "create table n$i (ts timestamp, v double); insert into n$i values (now, 1); drop table n$i", SERIES),
    "streams": script(STREAM + "drop stream s$i; drop table o$i", SERIES),
    "topics": script("create topic p$i as select ts, v from m; drop topic p$i", SERIES),
    "views": script("create view v$i as select ts, v from m; drop view v$i", SERIES),
}  # fmt: skip

if __name__ == "__main__":
    sys.exit(main(EVENTS))
