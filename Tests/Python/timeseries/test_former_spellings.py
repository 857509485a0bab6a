"""Streams, views and topics of release 0.5.0 go on, and say where their results are in doubt."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/spellings"


@pytest.fixture
def run(tmp_path):
    subprocess.run(["tar", "-C", tmp_path, "-xzf", SAMPLE / "home.tar.gz"], check=True)

    def run(script, *queries):
        """Returns the values of each query, column after column, and the notices."""
        script = "use d; " + script + "".join(f"\nprint(({query}).values().flatten());" for query in queries)
        done = subprocess.run([BINARY, "--home", tmp_path, "-c", script], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines(), done.stderr.splitlines()

    return run


def collided(notices):
    return sorted(notice.split("`")[1] for notice in notices if "`fill_history`" in notice)


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_collided_inputs_are_parted_and_reported_once(run, flush):
    values, notices = run(
        "insert into t values (4000, 4, 'd') (21000, 5, 'e');" + flush,
        "select a from intervals",
        "select c from sessions",
        "select a, b from events",
        "select a, b, c, d, e from spelt limit 1",
        "select a from typed",
        "select a, c from calls limit 1",
    )
    assert values == ["[20,10]", '["d","e"]', "[20,10000]", "[4,4,10,10,4]", "[20,10]", "[2.5,14]"]
    assert collided(notices) == ["calls", "events", "intervals", "keyed", "points", "sessions", "typed"]
    values, notices = run(
        "insert into t values (22000, 6, 'f') (41000, 0, 'g');",
        "select a, b from intervals where _rowts = 20000",
        "select a, b from sessions where _rowts = 21000",
        "select a, b from points where _rowts = 30000",
        "select count(message) from information_schema.ins_streams",
    )
    assert values == ["[22,11000]", "[110,31]", "[12,6000]", "[7]"]
    assert collided(notices) == []


def test_bars_and_bare_columns_keep_their_meaning_with_a_notice(run):
    values, notices = run(
        'topic = subscribeTable(tableName="marks", msgAsTable=true, handler=def(rows) { print(rows.a) });'
        "insert into t values (4000, 6, 'd');",
        "select a from bare",
        "select a from bars",
        "select b from former",
    )
    assert [line for line in values if "marks" not in line] == ["[-2]", "[true,true,true,true]", "[true]"]
    assert any(line.endswith("marks: [true]") for line in values + notices)
    assert sum("keeps that meaning" in notice for notice in notices) == 2
    assert any("`v` is neither a key nor in an aggregate" in notice for notice in notices)


def test_a_label_of_a_window_gets_a_notice_only_where_its_rows_differ(run):
    for length, count in [("1s", 0), ("10s", 1)]:
        _, notices = run("", f"select s, count(*) from t interval({length})")
        assert sum("`s` is neither a key" in notice for notice in notices) == count
