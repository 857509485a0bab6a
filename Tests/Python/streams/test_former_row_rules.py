"""A home of release 0.7.0 replays its journal under the rules of that release. Later statements get today's."""

import os
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/row-rules"


@pytest.fixture
def run(tmp_path):
    subprocess.run(["tar", "-C", tmp_path, "-xzf", SAMPLE / "home.tar.gz"], check=True)
    tmp_path.chmod(0o700)

    def run(script, *queries):
        """Returns the values of each query, and the notices."""
        script = "use d; " + script + "".join(f"\nprint({query});" for query in queries)
        environment = os.environ | {"TZ": "Asia/Shanghai"}
        command = [BINARY, "--home", tmp_path, "-c", script]
        done = subprocess.run(command, capture_output=True, text=True, env=environment)
        assert done.returncode == 0, done.stderr
        return done.stdout.splitlines(), done.stderr

    return run


def totals(*targets):
    return [f"exec total from {target} order by total" for target in targets]


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_only_later_statements_get_the_new_rules(run, flush, tmp_path):
    assert run("create database if not exists d;" + flush, *totals("sums", "held")) == (["[2,2]", "[]"], "")
    # Release 0.7.0 rejects this mark as that of a newer release.
    assert [b"weirmap6" in path.read_bytes()[:64] for path in tmp_path.glob("series/journal*.log")] == [True]
    # The latest stored row of `b` is at 13000, and `c` has none.
    inserts = "insert into b values (2000, 5000, 1) (22000, 100, 1); insert into c (ts, v) values (3000, 300);"
    assert run(inserts + flush, *totals("sums"))[0] == ["[2,2,100,300]"]
    inserts = "insert into c (ts, k) values (3000, 1); insert into c values (2000, 5000, 1);"
    assert run(inserts + "resume stream held;", *totals("sums", "held"))[0] == ["[2,2,100,300]"] * 2


def test_the_next_ignored_row_gives_the_only_notice(run):
    late = "insert into b values (2000, 1, 1); insert into b values (3000, 1, 1);"
    notices = [run(late, *totals("sums"))[1] for _ in range(2)]
    assert [text.count("the stream `sums` has ignored late rows") for text in notices] == [1, 0]


@pytest.mark.parametrize("flush", ["", "flush database d;"])
def test_other_meanings_stay(run, flush):
    run(flush)
    values, _ = run(
        "insert into hours values ('2024-05-02 09:00:00', 4, 20.3); insert into a values (90000, 8, 2);",
        *totals("days", "daily", "states"),
        "exec first(label) from labels",
        "exec sum(v) from hours interval(24h)",
    )
    assert values == ["[1,6]", "[1,6]", "[3]", "20.299999237060547", "[3,4]"]


# A query, its value in a function view of release 0.7.0, and its value today.
MEANINGS = [
    ("exec sum(v) from t interval(24h)", "[3]", "[1,2]"),
    ("exec cast(f as varchar(4)) from t limit 1", '["20.2"]', '["20.3"]'),
    ("exec truncate(f, 1) > 20.25 from t limit 1", "[false]", "[true]"),
    ("size(exec last(f) from t interval(1h))", "2", "1"),
    ("size(select distinct g from m)", "2", "1"),
    ("size(select tbname from m group by tbname)", "1", "2"),
    ("isNull(exec leastsquares(v, 1, 1) from t interval(1h))", "[false,false]", "[true,true]"),
    ("isNull(exec to_unixtimestamp('2024-05-01 08:00:60') from t limit 1)", "[true]", "[false]"),
]


def test_function_views_keep_their_meanings(run, tmp_path):
    run(
        """create stable m (ts timestamp, v int, f float) tags (g int);
        create table t using m tags (1) silent using m tags (2);
        insert into t values ('2024-05-01 07:00:00', 1, 20.3) ('2024-05-01 09:00:00', 2, null);"""
    )
    views = tmp_path / "functionViews"
    views.mkdir(exist_ok=True)
    queries, former, present = zip(*MEANINGS, strict=True)
    queries = [query.replace("from ", "from d.") for query in queries]
    for number, query in enumerate(queries):
        text = f"// function view old{number} function 0 admin\ndef old{number}() {{ return {query} }}\n"
        (views / f"old{number}.dos").write_text(text + "// read by the rules of format 8\n")
    values, _ = run("", *(f"old{number}()" for number in range(len(queries))), *queries)
    assert values == [*former, *present]
