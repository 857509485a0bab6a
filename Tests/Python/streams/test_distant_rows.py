"""A change of old rows leaves the rows between it and the present in the table, under every option."""

import time

import pytest

from conftest import Server

ROUNDS = 400
ITEMS = "select _wstart t, count(*) n from"
EVENT = "into o as select _twstart t, count(*) n from %%trows"
LATE = "insert into c0 values ({old} + 1, 1, 1)"
UPDATE = "insert into c0 values ({old}, 7, 1)"
DELETE = "delete from c0 where ts = {old}"
RETAG = "alter table c0 set tag g = 1"
VIRTUAL = """create stable vm (ts timestamp, s int, v int) tags (g int) virtual 1;
    create vtable v0 (s from c0.s, v from c0.v) using vm tags (0); insert into c0 values ({first} - 5, 0, 0);"""
# A delete from c0 removes the rows that only it has, and changes those that it shares with `other`.
MERGED = """create table other (ts timestamp, v int);
    create vtable merged (ts timestamp, s int from c0.s, v int from other.v);"""
# The open window of this table is far behind those of the others.
BEHIND = "insert into c3 using m tags (3) values ({old} + 1, 1, 1)"
# The statements before the stream, its definition, and the changes.
CASES = [
    ("", f"count_window(4) from m partition by tbname {EVENT}", [LATE, UPDATE, DELETE]),
    ("", f"count_window(5, 2) from m partition by tbname stream_options(delete_recalc) {EVENT}", [LATE, DELETE]),
    ("", f"watermark 1s ignore expired 1 into o as {ITEMS} m partition by tbname count_window(4)", [DELETE]),
    ("", f"into o as {ITEMS} m partition by g session(ts, 2s)", [RETAG, UPDATE]),
    ("", f"ignore update 1 into o as {ITEMS} m partition by g session(ts, 2s)", [RETAG, LATE, UPDATE, DELETE]),
    ("", f"ignore update 1 into o as {ITEMS} m partition by s interval(10s)", [UPDATE, DELETE]),
    ("", f"into o as {ITEMS} m partition by s session(ts, 2s)", [UPDATE]),
    ("", f"session(ts, 2s) from m {EVENT}", ["{keep}", LATE + " (0, 0, 0)", DELETE]),
    ("", f"into o as {ITEMS} m interval(1m) fill(null)", ["{keep}", LATE]),
    (VIRTUAL, f"into o as {ITEMS} vm partition by g interval(10s)", [LATE, "insert into c0 values ({first}, 1, 1)"]),
    ("", f"session(ts, 2s) from m partition by g {EVENT}", [BEHIND, "alter table c3 set tag g = 0"]),
    (
        MERGED,
        f"count_window(4) from merged {EVENT}",
        ["insert into other values ({old}, 1)", "delete from c0 where ts between {old} and {old} + 5000"],
    ),
]


def state_bytes(server: Server) -> float:
    server.rows("select count(*) from d.o")
    lines = server.request("/metrics", method="GET").body.decode().splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith("weir_stream_state_bytes{"))


@pytest.mark.parametrize(("setup", "definition", "changes"), CASES)
def test_the_state_does_not_grow_back(
    server: Server, monkeypatch: pytest.MonkeyPatch, setup: str, definition: str, changes: list[str]
) -> None:
    # The eager mode treats a few hundred rows as a long history.
    monkeypatch.setenv("WEIR_EXECUTION_MODE", "eager")
    server.start()
    first = (int(time.time()) // 60 - 2 * 1440) * 60_000
    values = {"first": first, "old": first + 200_000}
    server.rows("create database d; create stable d.m (ts timestamp, s int, v int) tags (g int)")
    server.rows(
        "create table c0 using m tags (0) c1 using m tags (0) c2 using m tags (1);" + setup.format(**values), "/d"
    )
    server.rows(f"create stream x {definition}", "/d")
    rows = " ".join(f"({first + 5000 * number}, {number % 2}, 1)" for number in range(ROUNDS))
    server.rows(f"insert into c0 values {rows} c1 values {rows} c2 values {rows}", "/d")
    whole = state_bytes(server)
    server.rows("flush database d")
    evicted = state_bytes(server)
    assert evicted < whole / 2
    for change in changes:
        keep = f"alter database d keep {int(time.time()) - values['old'] // 1000 + 30}s"
        server.rows(change.format(keep=keep, **values), "/d")
        assert state_bytes(server) - evicted < (whole - evicted) / 8, change
    assert server.rows("select status from information_schema.ins_streams")[0][0] in ("ready", "Running")
