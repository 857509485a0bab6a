"""The warning `day-interval` names `1d` wherever windows begin at another hour than in release 0.7.0."""

import os
import subprocess

import pytest

from conftest import BINARY

DAYS = "select _wstart w, sum(v) total from t interval({})"


def run(statement, *options, zone="Asia/Shanghai", precision="ms"):
    script = f"create database d precision '{precision}'; use d; create table t (ts timestamp, v int); {statement};"
    command = [BINARY, *options, "-c", script]
    return subprocess.run(command, capture_output=True, text=True, env=os.environ | {"TZ": zone})


@pytest.mark.parametrize(
    "statement",
    [
        DAYS.format("24h"),
        DAYS.format("172800s"),
        DAYS.format("24h, auto"),
        f"create view x as select * from ({DAYS.format('24h')})",
        f"create stream s into o as {DAYS.format('86400000')}",
        "create stream s interval(24h) sliding(24h) from t into o as select _twstart, sum(v) total from %%trows",
    ],
)
def test_whole_days_in_a_smaller_unit_warn(statement):
    done = run(statement, "--warnings-as-errors")
    assert done.returncode == 0, done.stderr
    assert done.stderr.count("[day-interval]") == 1 and "`1d`" in done.stderr


def test_windows_that_have_not_moved_are_quiet():
    runs = [
        run(DAYS.format("1d")),
        run(DAYS.format("12h")),
        run(DAYS.format("24h"), zone="UTC"),
        run(f"create stream s into o as {DAYS.format('86400000')}", precision="us"),
    ]
    assert [(done.returncode, done.stderr) for done in runs] == [(0, "")] * 4
