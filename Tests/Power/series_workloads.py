"""Workloads on time-series databases, their streams and topics."""

from __future__ import annotations

from collections import Counter
from typing import Any

from server import Action, Server, consume
from workload import Durable, Workload, pause

SYNCED = "wal_level 2 wal_fsync_period 0"
SERIES_WRITE = f"""create database later {SYNCED};
    create table later.t (ts timestamp, v int); insert into later.t values (1, 1)"""


def series_rows(child: int, first: int, count: int) -> str:
    values = " ".join(f"({1_700_000_000_000 + 700 * i}, {i % 97}, 'n{i % 5}')" for i in range(first, first + count))
    return f"insert into d.c{child} using d.m tags ({child}) values {values}"


def series(options: str, wait: float = 0) -> Workload:
    """A short journal, so that it is flushed by itself too. Streams of both forms."""
    steps: list[Action | Durable] = [
        f"create database d duration 1d {options}",
        "create stable d.m (ts timestamp, v int, note varchar(8)) tags (g int)",
        "use d; create stream s1 into o1 as select _wstart, count(*) n, sum(v) s from m partition by g interval(10s)",
        "use d; create stream s2 session(ts, 5s) from m into o2 as select _twstart ts, count(*) n from %%trows",
    ]
    for part in range(5):
        steps += [series_rows(part % 2, 200 * part, 60), series_rows(2, 200 * part, 1), Durable("flush database d")]
    steps += [
        series_rows(0, 5, 3),
        "delete from d.m where ts < 1700000020000",
        series_rows(1, 2000, 900),
        "update d.m set v = 1 where v = 50",
        "alter stable d.m add column w float",
        "drop table d.c2",
        Durable("compact database d"),
        "alter stable d.m drop column w",
        series_rows(3, 3000, 900),
        "create vtable d.vt (ts timestamp, a int from d.c0.v, b int from d.c1.v)",
        series_rows(3, 4000, 2),
        *([pause(wait)] if wait else []),
        series_rows(0, 5000, 2),
        "drop stream s1",
        "drop database d",
    ]
    queries: list[Action] = [
        "select tbname, count(*), sum(v), last(note) from d.m partition by tbname order by tbname",
        "select count(*), sum(n), sum(s) from d.o1",
        "select count(*), sum(n) from d.o2",
        "select count(*), sum(a), sum(b) from d.vt",
        "describe d.m",
        "select stream_name, status from information_schema.ins_streams order by stream_name",
    ]
    return Workload(
        steps,
        queries,
        SERIES_WRITE,
        "select * from later.t",
        is_lazy=options not in (SYNCED, ""),
        config="timeSeriesJournalSize=12000",
        weight=1.5,
    )


def topics(options: str) -> Workload:
    def commit(server: Server) -> Any:
        return consume(server, "whole", "g", commits=True)

    def messages(server: Server) -> Any:
        if not server.ask("select topic_name from information_schema.ins_topics"):
            return "no topic"
        return sorted(
            sum((Counter({table: rows}) for table, rows in consume(server, "whole", "new")), Counter()).items()
        )

    def offset(server: Server) -> Any:
        rows = server.ask("show subscriptions")
        return [row[4] for row in rows if row[1] == "g"]

    return Workload(
        setup=[
            f"create database d {options}; create stable d.m (ts timestamp, v int, note varchar(8)) tags (g int)",
            series_rows(0, 0, 2),
            "create topic whole as stable d.m",
            "flush database d",
            commit,
        ],
        steps=[
            series_rows(0, 10, 3),
            series_rows(1, 20, 400),
            commit,
            series_rows(0, 500, 1),
            Durable("flush database d"),
            series_rows(1, 600, 900),
            series_rows(2, 2000, 2),
            commit,
            series_rows(2, 2100, 900),
            Durable("compact database d"),
            series_rows(0, 4000, 1),
            commit,
            "drop topic whole",
        ],
        queries=["select tbname, count(*) from d.m partition by tbname order by tbname", messages, offset],
        write=SERIES_WRITE,
        written="select * from later.t",
        config="timeSeriesJournalSize=12000",
        is_lazy=options != SYNCED,
        is_one_history=options == SYNCED,
    )


def large_messages() -> Workload:
    """A statement has several messages, and the log gets marks in its index. No flush syncs the log."""
    workload = topics(SYNCED)
    rows = "table(timestamp({} + 0..8999) as ts, 0..8999 as v, take(`abcdefgh, 9000) as note)"
    workload.steps = [f'seriesTable("d.c0").append!({rows.format(10_000 * n)}); 0' for n in range(3)]
    workload.config = ""
    return workload


def conversion(sample: str, database: str, table: str, targets: list[str], insert: str) -> Workload:
    """The first opening converts the journal of an earlier release."""
    return Workload(
        sample=sample,
        steps=[f"select count(*) from {database}.{table}", insert, Durable(f"flush database {database}")],
        queries=[
            f"select tbname, count(*), max(ts) from {database}.{table} partition by tbname order by tbname",
            *(f"select count(*), sum(n) from {database}.{target}" for target in targets),
            "select stream_name, status from information_schema.ins_streams order by stream_name",
        ],
        write=SERIES_WRITE,
        written="select * from later.t",
        is_lazy=True,
    )
