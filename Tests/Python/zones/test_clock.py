"""The clock of a session whose zone is not that of `TZ`."""

import os
import subprocess

import pandas as pd
import pytest

from conftest import BINARY

INSTANT = 'timestamp("2024-03-15T13:30:00Z")'


@pytest.fixture
def run(tmp_path):
    """Runs a script eight hours east of Greenwich, beside a file with the present instant."""
    (tmp_path / "z.csv").write_text(f"ts,v\n{pd.Timestamp.now('UTC'):%Y-%m-%dT%H:%M:%SZ},1\n")

    def run(script):
        env = os.environ | {"TZ": "Asia/Shanghai", "WEIR_HOME": ":memory:"}
        ended = subprocess.run(
            [BINARY, "-c", script], cwd=tmp_path, env=env, capture_output=True, text=True, timeout=120
        )
        assert ended.returncode == 0, ended.stderr
        return ended.stdout.split(), "`now` and `today` show" in ended.stderr

    return run


def hours(later, earlier):
    return f"print(round((long(timestamp({later})) - long(timestamp({earlier}))) / 3600000.0))"


@pytest.mark.parametrize("first", ["", "set timezone 'America/New_York'", "start = now(); set timezone 'Asia/Tokyo'"])
def test_the_clock_agrees_with_loaded_times_and_time_series_tables(run, first):
    script = f"""{first}
        x = loadText("z.csv"); t = now()
        create database d; create table d.m (ts timestamp, v int)
        insert into d.m values (t, 1)
        stored = exec cast(ts as bigint) from d.m
        {hours("t", "x.ts[0]")}
        {hours("stored[0]", "gmtime(t)")}
        print(exec count(*) from d.m where ts > now() - 30m and ts < now() + 30m)"""
    assert run(script) == (["0", "0", "1"], not first)


def test_a_query_on_a_file_adopts_before_it_reads_the_clock(run):
    assert run('print(exec count(*) from "z.csv" where abs(timestamp(ts) - now()) < 1800000)') == (["1"], True)


def test_the_clock_does_not_jump_when_a_zone_is_adopted(run):
    script = f"start = now(); print(hour({INSTANT})); {hours('now()', 'start')}"
    assert run(script) == (["13", "0"], True)


def test_a_program_that_converts_by_itself_keeps_the_zone_of_the_machine(run):
    script = f"print(hour(localtime({INSTANT}))); {hours('now()', 'localtime(x.ts[0])')}"
    assert run('x = loadText("z.csv");' + script) == (["21", "0"], True)


def test_a_partition_function_does_not_follow_the_session(run):
    script = """set timezone 'Asia/Tokyo'
        def localHour(t) { return hour(localtime(t)) }
        rows = table([2024.03.15T01:00:00.000] as t)
        database("dfs://d", RANGE, 9 10).createPartitionedTable(rows, `m, "localHour(t)").append!(rows)
        print(exec count(*) from loadTable("dfs://d", `m))"""
    assert run(script) == (["1"], False)
