"""Consumers on /rest/tmq."""

import json
import signal
import subprocess
import tarfile
import time
from pathlib import Path
from typing import Any

import pytest
import taosws
import websocket

from conftest import Server

SAMPLE = Path(__file__).parents[2] / "StoredFormats/topics"


class Consumer:
    """A client that says each step of the protocol itself, so that no test depends on a timer."""

    def __init__(self, server: Server, topic: str, group: str = "g", reset: str = "earliest", **account: str) -> None:
        self.link = websocket.create_connection(f"ws://127.0.0.1:{server.rest_port}/rest/tmq", timeout=30)
        self.topic = topic
        account = {"user": "root", "password": "taosdata", **account}
        self.act("subscribe", topics=[topic], group_id=group, offset_reset=reset, **account)

    def act(self, action: str, **arguments: object) -> Any:
        self.link.send(json.dumps({"action": action, "args": {"req_id": 1, **arguments}}))
        answer = json.loads(self.link.recv())
        if answer["code"]:
            raise RuntimeError(answer["message"])
        return answer

    def drain(self, milliseconds: int = 0) -> list[Any]:
        """The tables and row counts of all blocks, and the JSON of meta messages."""
        found = []
        while (message := self.act("poll", blocking_time=0 if found else milliseconds))["have_message"]:
            if message["message_type"] == 2:
                found.append(self.act("fetch_json_meta", message_id=message["message_id"])["data"])
                continue
            while not (block := self.act("fetch", message_id=message["message_id"]))["completed"]:
                found.append((block["table_name"], block["rows"]))
        return found


def fill(server: Server) -> None:
    server.rows("create database d; create stable d.s (ts timestamp, v int) tags (hall varchar(8))")
    server.rows("insert into d.a using d.s tags ('east') values (1, 1) (2, 20)")
    server.rows("create topic whole as stable d.s")


def command(server: Server, *words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([server.binary, *words], capture_output=True, text=True, timeout=60, check=False)


def test_the_vendors_client_reads_a_query(server: Server) -> None:
    fill(server.start())
    server.rows("create topic large as select v * 2 as twice, hall, tbname from d.s where v > 10")
    consumer = taosws.Consumer(dsn=f"ws://127.0.0.1:{server.rest_port}?group.id=g&auto.offset.reset=earliest")
    consumer.subscribe(["large"])
    server.rows("insert into d.b using d.s tags ('west') values (1, 30) (2, 3) d.a values (3, 4)")
    rows: list[Any] = []
    deadline = time.monotonic() + 60
    while len(rows) < 2 and time.monotonic() < deadline:
        rows += [row for block in consumer.poll(timeout=1.0) or [] for row in block.fetchall()]
    assert rows == [(40, "east", "a"), (60, "west", "b")]
    consumer.unsubscribe()


def test_an_empty_poll_has_a_message_id(server: Server) -> None:
    fill(server.start())
    answer = Consumer(server, "whole", reset="latest").act("poll", blocking_time=0)
    assert (answer["have_message"], answer["message_id"]) == (False, 0)


def test_offsets_and_messages_survive_a_kill(server: Server) -> None:
    fill(server.start())
    first, late = Consumer(server, "whole"), Consumer(server, "whole", "late", "latest")
    assert (first.drain(), late.drain()) == ([("a", 2)], [])
    first.act("commit")
    server.rows("insert into d.a values (3, 3); flush database d; insert into d.a values (4, 4) (5, 5)")
    assert first.drain() == late.drain() == [("a", 1), ("a", 2)]
    server.stop(signal.SIGKILL)
    again = Consumer(server.start(), "whole")
    assert again.drain() == [("a", 1), ("a", 2)]
    assert server.rows("show subscriptions")[0][:2] == ["whole", "g"]
    again.act("seek", topic="whole", vgroup_id=1, offset=0)
    assert again.drain() == [("a", 2), ("a", 1), ("a", 2)]
    with pytest.raises(RuntimeError, match="between 0 and 3"):
        again.act("seek", topic="whole", vgroup_id=1, offset=4)


def test_a_dropped_group_loses_its_offset_for_good(server: Server) -> None:
    fill(server.start())
    for group in ("g", "h"):
        consumer = Consumer(server, "whole", group)
        assert consumer.drain() == [("a", 2)]
        consumer.act("commit")
    assert "a consumer reads for the group `h`" in server.sql("drop consumer group h on whole")["desc"]
    server.rows("drop consumer group force h on whole")
    server.stop(signal.SIGKILL)
    assert [row[1] for row in server.start().rows("show subscriptions")] == ["g"]
    server.rows("drop consumer group g on whole; drop consumer group if exists g on whole")
    assert "has no consumer group `g`" in server.sql("drop consumer group g on whole")["desc"]
    assert "Topic not exist" in server.sql("drop consumer group g on other")["desc"]
    assert Consumer(server, "whole").drain() == [("a", 2)]


def test_the_journal_supplies_messages_that_a_crash_has_lost(server: Server) -> None:
    fill(server.start())
    Consumer(server, "whole")
    files = {path: path.read_bytes() for path in server.directory.glob("home/topics/*/*")}
    server.rows("insert into d.b using d.s tags ('west') values (1, 1)")
    server.stop(signal.SIGKILL)
    for path, earlier in files.items():
        path.write_bytes(earlier)
    for _ in range(2):
        assert Consumer(server.start(), "whole").drain() == [("a", 2), ("b", 1)]
        assert server.stop() == 0


def test_a_member_takes_over_from_one_that_vanishes(server: Server) -> None:
    fill(server.start())
    first, second = Consumer(server, "whole"), Consumer(server, "whole")
    assert (second.drain(), first.drain()) == ([], [("a", 2)])
    assert second.act("assignment", topic="whole")["assignment"] == []
    first.link.send(json.dumps({"action": "poll", "args": {"blocking_time": 10**6}}))
    first.link.shutdown()
    assert second.drain(20_000) == [("a", 2)]


def test_a_database_with_meta_and_streams(server: Server) -> None:
    fill(server.start())
    server.rows("create topic everything with meta as database d; create topic plain as database d")
    meta, plain = Consumer(server, "everything"), Consumer(server, "plain", reset="latest")
    first, second, rows = meta.drain()
    assert Consumer(server, "everything", "lists", enable_batch_meta="1").drain()[0]["metas"] == [first]
    assert (first["tableType"], second["using"], second["tags"][0]["value"], rows) == ("super", "s", '"east"', ("a", 2))
    server.rows(
        "create table n (ts timestamp, v int); alter table n add column w int; insert into n values (1, 2, 3)", "/d"
    )
    made, changed, rows = meta.drain()
    assert (made["tableName"], changed["alterType"], changed["colName"], rows) == ("n", 5, "w", ("n", 1))
    server.rows("create stream copy into copies as select ts, v from n; insert into n values (2, 2, 3)", "/d")
    assert [count for _, count in plain.drain()] == [1, 1, 1]
    server.rows("drop database d")
    with pytest.raises(RuntimeError, match="Topic not exist"):
        plain.drain()
    assert list(server.directory.glob("home/topics/*")) == []


def test_the_end_of_a_ttl_is_a_drop(server: Server) -> None:
    (server.directory / "weir.cfg").write_text("ttlUnit=1\n")
    fill(server.start("--config", "weir.cfg"))
    server.rows("create topic everything with meta as database d")
    meta = Consumer(server, "everything")
    meta.drain()
    server.rows("alter table d.a ttl 1")
    time.sleep(1)
    assert server.rows("show d.tables") == []
    assert meta.drain() == [{"type": "drop", "tableNameList": ["a"]}]


def test_a_failing_query_costs_only_its_message(server: Server) -> None:
    server.start().rows("create database d; create table d.t (ts timestamp, year varchar(8))")
    server.rows("create topic years as select to_timestamp(year, 'yyyy') as start from d.t")
    consumer = Consumer(server, "years")
    for number, year in enumerate(["2020", "wrong", "2021"]):
        server.rows(f"insert into d.t values ({number}, '{year}')")
    assert consumer.act("poll")["offset"] == 0
    with pytest.raises(RuntimeError, match="wrong"):
        consumer.act("poll")
    assert consumer.drain() == [("t", 1)]


def test_meta_messages_have_the_sources_of_virtual_tables(server: Server) -> None:
    server.start().rows("create database d; create table d.n (ts timestamp, v int, w int)")
    server.rows("create topic early only meta as database d; create topic late only meta as database d")
    early = Consumer(server, "early", reset="latest")
    server.rows("create stable s (ts timestamp, a int) tags (k int) virtual 1", "/d")
    server.rows("create vtable c (a from n.v) using s tags (1); create vtable p (ts timestamp, a int from n.v)", "/d")
    made = early.drain()
    source = {"refDbName": "d", "refTableName": "n", "refColName": "v"}
    assert [(table["tableName"], table["isVirtual"]) for table in made] == [("s", True), ("c", True), ("p", True)]
    assert (made[1]["refs"], made[2]["columns"][1]["ref"]) == ([{"colName": "a", **source}], source)
    assert Consumer(server, "late").drain()[1:] == made
    for change in ["p add column b int from n.w", "c alter column a set n.w", "p alter column a set null"]:
        server.rows(f"alter vtable {change}", "/d")
    changes = early.drain()
    seen = [(change["alterType"], change["colName"], change.get("refColName")) for change in changes]
    assert seen == [(18, "b", "w"), (16, "a", "w"), (17, "a", None)]
    # An image of the journal restores the sources without new messages.
    server.rows("insert into d.n values (1, 1, 1); flush database d")
    server.stop(signal.SIGKILL)
    assert Consumer(server.start(), "early").drain()[1:] == made + changes


def test_consumers_need_the_right_to_read(server: Server) -> None:
    fill(server.start())
    server.rows("create topic everything as database d; create user ann pass 'first-word1'")
    account = {"user": "ann", "password": "first-word1"}
    with pytest.raises(RuntimeError, match="Authentication failure"):
        Consumer(server, "whole", password="wrong")
    for topic in ["whole", "everything"]:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            Consumer(server, topic, **account)
    server.rows("grant read on d.* to ann")
    consumer = Consumer(server, "whole", **account)
    assert consumer.drain() == [("a", 2)]
    server.rows("revoke read on d.* from ann; insert into d.a values (3, 3)")
    for step in [consumer.drain, lambda: consumer.act("commit")]:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            step()


@pytest.mark.parametrize("name", ["groups", "data0.log"])
def test_backups_and_damage(server: Server, name: str) -> None:
    fill(server.start())
    consumer = Consumer(server, "whole")
    consumer.drain()
    consumer.act("commit")
    server.rows("insert into d.a values (3, 3)")
    home, copy = server.directory / "home", server.directory / "copy"
    assert command(server, "backup", copy, "--home", home).returncode == command(server, "verify", copy).returncode == 0
    assert server.stop() == 0
    next(home.glob(f"topics/*/{name}")).unlink()
    check = command(server, "verify", home)
    assert check.returncode != 0
    assert "topics" in check.stdout + check.stderr
    assert server.start().rows("select count(*) from d.s") == [[3]]
    with pytest.raises(RuntimeError, match="topics"):
        Consumer(server, "whole")
    assert server.stop() == 0
    home.rename(server.directory / "damaged")
    copy.rename(home)
    assert Consumer(server.start(), "whole").drain() == [("a", 1)]


def test_the_sample_home_opens(server: Server) -> None:
    with tarfile.open(SAMPLE / "home.tar.gz") as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
            path = server.directory / "home" / member.name
            path.parent.mkdir(parents=True, exist_ok=True)
            contents = archive.extractfile(member)
            assert contents
            path.write_bytes(contents.read())
    assert Consumer(server.start(), "whole").drain() == [("a", 1)]
    made, _, *rest = Consumer(server, "everything").drain()
    assert (made["tableName"], rest) == ("s", [("a", 2), ("a", 1)])
