"""A script's function with the name of a built-in behaves as it does under any other name, and hides nothing else."""

import re
from pathlib import Path

import pytest

from damaged_home import succeed, weir

TABLES = """t = table(`a`b`a`b`a as k, 1 2 3 4 5 as x, 2024.01.01T00:00:00 + 0 1 2 3 9 as ts)
p = database("", VALUE, `a`b).createPartitionedTable(t, `p, `k).append!(t)
def through(make, columns) {
    rows = table(`a`b`a`b`a as k, 1 2 3 4 5 as x, 2024.01.01T00:00:00 + 0 1 2 3 9 as ts)
    results = table(1:0, "c" + string(1..::strlen(columns[0])), columns[1])
    make(rows, results).append!(rows)
    dropStreamEngine("e")
    return results
}
def reactive(m, rows, results): createReactiveStateEngine("e", m, rows, results, `k)
def windows(m, rows, results): createTimeSeriesEngine("e", 2, 2, m, rows, results, `ts, keyColumn=`k)
go
"""
ROW_USES = [
    "OWN(1 2)",
    "select OWN(x) from t where OWN(x) > 101",
    "select OWN(x) as y from p context by k",
    "select sum(OWN(x)) as y from p group by k",
    "through(reactive{<OWN(x)>}, (`cc, [STRING, LONG]))",
    "getJobReturn(submitJob(`j, `j, x -> OWN(x), 1), true)",
    "peach(x -> OWN(x), 1 2)",
    "rpc(getNodeAlias(), x -> OWN(x), 1)",
]
AGGREGATE_USES = [
    "select OWN(x) from t",
    "select OWN(x) as y from p group by k having OWN(x) > 0",
    "select OWN(x) as y from t context by k",
    "select OWN(x) from t pivot by k, x % 2 as odd",
    "through(windows{<OWN(x)>}, (`ccc, [DATETIME, STRING, LONG]))",
]
# Statements for which the planners and engines make calls of their own.
OTHER_USES = [
    "select count(*) from p",
    "select count(*) from t context by k",
    "select k, (x * 2)[0] as y from t group by k",
    "select x from t where x = any(select x from t where x > 3)",
    "through(windows{<[prod(x) + 1]>}, (`ccc, [DATETIME, STRING, LONG]))",
    "through(reactive{<mprod(x, 2)>}, (`cc, [STRING, LONG]))",
]


def printed(home, definition, uses, name):
    script = TABLES + definition + "\ngo\n" + "\n".join(f"print(toStdJson({use}))" for use in uses)
    return succeed("--home", str(home), "-c", "// weir: ignore-file hidden-builtin\n" + script.replace("OWN", name))


@pytest.mark.parametrize("name", ["cumsum", "iif", "asis", "size", "at", "each", "rank", "distinct", "date", "rowSum"])
def test_a_function_of_rows(tmp_path, name):
    expected = printed(tmp_path, "def OWN(x): x + 100", ROW_USES + OTHER_USES, "own")
    assert printed(tmp_path, "def OWN(x): x + 100", ROW_USES + OTHER_USES, name) == re.sub(
        r"\bown_", f"{name}_", expected
    )


@pytest.mark.parametrize("name", ["count", "avg", "last", "first", "max", "size", "toArray", "nunique", "rms"])
def test_an_aggregate(tmp_path, name):
    expected = printed(tmp_path, "defg OWN(x): prod(x) + 100", AGGREGATE_USES + OTHER_USES, "own")
    actual = printed(tmp_path, "defg OWN(x): prod(x) + 100", AGGREGATE_USES + OTHER_USES, name)
    assert actual == re.sub(r"\bown_", f"{name}_", expected)


def test_a_view_keeps_both_meanings(tmp_path):
    home = ("--home", str(tmp_path), "-c")
    succeed(*home, "def plain(x): exec avg(v) from table(x as v)\naddFunctionView(plain)")
    succeed(*home, "defg avg(x): -1\ndef own(x): exec avg(v) from table(x as v)\naddFunctionView(own)")
    assert succeed(*home, "[plain(1 3), own(1 3), avg(1 3)] $ INT").strip() == "[2,-1,2]"
    assert succeed(*home, "defg avg(x): 7\n[plain(1 3), own(1 3), avg(1 3)] $ INT").strip() == "[2,-1,7]"


def test_portable_rejects_the_name(tmp_path):
    assert "cannot be redefined" in weir("--home", str(tmp_path), "--portable", "-c", "def rms(x): 1").stderr


def test_only_names_of_the_manual_get_a_hint(tmp_path):
    (tmp_path / "a.dos").write_text("def rms(x): 1\ndef backup(x): 2\ndef own(x): 3")
    done = weir("--home", str(tmp_path), "--check", str(tmp_path / "a.dos"))
    assert (done.returncode, done.stderr.count("[hidden-builtin]")) == (0, 2)


def test_a_view_keeps_both_meanings_of_a_name_in_a_string(tmp_path: Path) -> None:
    home = ("--home", str(tmp_path), "-c")
    body = '(x): funcByName("avg")(x) join parseExpr("avg(1 3)").eval()'
    succeed(*home, f"def plain{body}\naddFunctionView(plain)")
    succeed(*home, f"defg avg(x): -1.0\ndef own{body}\naddFunctionView(own)")
    for definition in ("", "defg avg(x): 7.0\n"):
        assert succeed(*home, definition + "plain(1 3) join own(1 3)").strip() == "[2,2,-1,-1]"
