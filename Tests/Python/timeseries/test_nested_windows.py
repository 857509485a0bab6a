"""Nested windows read their rows from the table, which may be ahead of the stream after a restart."""

import signal

import pytest

STREAM = (
    "create stream s window (state_window(s) extend(1) as lot, count_window(3)) from m stream_options(ignore_disorder) "
    "into o as select _twstart ts, _twend e from %%trows limit 1"
)


@pytest.mark.parametrize("inserts", [["(2500, 2)", "(4000, 0) (5000, 1)"], ["(2500, 2) (4000, 0) (5000, 1)"]])
def test_the_last_insert_before_a_kill_does_not_see_later_rows(server, inserts):
    server.start()
    server.rows("create database d")
    for statement in ("create table m (ts timestamp, s int)", STREAM, "insert into m values (2000, 0) (3000, 0)"):
        server.rows(statement, "/d")
    server.stop(signal.SIGKILL)
    server.start()
    for rows in inserts:
        server.rows(f"insert into m values {rows}", "/d")
    assert server.rows("select cast(ts as bigint), cast(e as bigint) from d.o") == [[2000, 4000]]
