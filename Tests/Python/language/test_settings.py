"""Settings of DolphinDB that change results. The source of the answers is its manual: "Functions and null values",
`between` and `maxIgnoreNull`."""

import operator
import random
from pathlib import Path

import pytest

from test_notices import weir

NULLS = "nullAsMinValueForComparison=false"


def lines(folder: Path, script: str, settings: str = NULLS) -> list[str]:
    (folder / "weir.cfg").write_text(settings + "\n")
    run = weir(folder, script, "--config", "weir.cfg")
    assert (run.returncode, run.stderr) == (0, "")
    return run.stdout.splitlines()


ANSWERS = {
    "1 < NULL": "00b",
    "NULL >= NULL": "00b",
    "NULL == NULL": "true",
    "00i != 1": "true",
    "1 < 00i < 3": "00b",
    "between(10, :10)": "00b",
    "1 NULL notBetween 0:2": "[false,]",
    "each(<, 1 NULL, 2)": "[true,]",
    "iif(NULL 1 -3 > 0, 1, 0)": "[,1,0]",
    "max(1 NULL 3, 2)": "[2,,3]",
    "max(1, 00i)": "00i",
    "max(1 NULL 3)": "3",
    "maxIgnoreNull(1 NULL, 2)": "[2,2]",
    "flatten(matrix(1 NULL, 2 3) > 1)": "[false,,true,true]",
    "flatten(array(INT[]).append!([1 NULL, 3 4]) > 1)": "[false,,true,true]",
    "(table(1 NULL as a) < 2).a": "[true,]",
    "(dict(`a`b, 1 NULL) < 2)[`b]": "00b",
    "((1, 00F) < 2)[1]": "00b",
    "set(1 2) < set(1 2 3)": "true",
    "count(take(1.0 NULL 3, 300000) * 2 < 3)": "200000",
    "exec count(*) from table(take(1.0 NULL 3, 300000) as x) where x * 2 < 3": "100000",
    "exec case when x < 2 then 1 else 0 end from table(1 NULL as x)": "[1,0]",
    "exec x from table(1 NULL as x) where x < any(2 3)": "[1]",
    "exec x from table(1 NULL as x) where x < all(select y from table(2 3 as y))": "[1]",
    "exec k from (select max(x) from table(1 2 as k, 1 NULL as x) group by k having max(x) < 2)": "[1]",
    "exec count(*) from table(1 NULL as x) a join table(2 NULL as y) b on a.x <= b.y": "1",
}


def test_a_comparison_with_a_null_is_null(tmp_path: Path) -> None:
    assert dict(zip(ANSWERS, lines(tmp_path, ";\n".join(ANSWERS)), strict=True)) == ANSWERS


def test_all_types_compare_alike_as_scalars_and_as_vectors(tmp_path: Path) -> None:
    numbers = "bool char short int long float double date month second timestamp nanotimestamp string".split()
    columns = [f"{name}(0 1 NULL)" for name in numbers] + ['symbol(["a", "b", ""])', "decimal64(0 1 NULL, 2)"]
    script = """def check(v) {
      for (f in [lt, le, gt, ge]) {
        for (y in v) {
          wanted = nullCompare(f, v, y)
          assert eqObj(isNull(f(v, y)), isNull(v) || isNull(y)) and eqObj(each(f, v, y), wanted)
        }
      }
      print(concat(string([v[0] < v[1], v[2] < v[1], v[1] >= v[2]].isNull()), " "))
    }
    """
    got = lines(tmp_path, script + "\n".join(f"check({column})" for column in columns))
    assert len(got) == len(columns) and set(got) == {"false true true"}


@pytest.mark.parametrize("test", ["v < 2", "!lt(v, 2)", "v < 2.5 && v < 5"])
def test_a_long_loop_follows_the_setting(tmp_path: Path, test: str) -> None:
    script = f"def f(x) {{ n = 0; for (v in x) {{ if ({test}) n += 1 }}; return n }}\nf(take(1 NULL 3, 3000))"
    assert lines(tmp_path, script) == ["1000"]


def test_changes_follow_the_setting(tmp_path: Path) -> None:
    script = "t = table(1 NULL 3 as x, 0 0 0 as y); update t set y = 1 where x < 2; t.y; delete from t where x < 9; t.y"
    assert lines(tmp_path, script) == ["[1,0,0]", "[0]"]


def test_streams_and_jobs_follow_the_setting(tmp_path: Path) -> None:
    script = """share streamTable(1:0, [`x], [INT]) as s
    flags = table(1:0, [`low], [BOOL]); low = table(1:0, [`x], [INT])
    engine = createReactiveStateEngine("e", <x < 2>, s, flags)
    topic = subscribeTable(, "s", "low", 0, low, true, filter=def(rows) { return select * from rows where x < 2 })
    insert into engine values (00i); insert into engine values (1 NULL); insert into s values (1 NULL)
    flags.low; low.x; getJobReturn(submitJob("j", "j", lt, 00i, 1), true); peach(x -> x < 2, 1 NULL)
    """
    assert lines(tmp_path, script) == ["[,true,]", "[1]", "00b", "[true,]"]


def test_time_series_queries_do_not_change(tmp_path: Path) -> None:
    script = """create database if not exists d; use d; create table if not exists m (ts timestamp, v int);
    insert into m values (1700000000000, 1) (1700000001000, null);
    select v < 2, v = null, not (v > 0 and false), greatest(v, 0) from m;
    select max(v), count(*) from m where v between 0 and 2 or v is null;
    """
    assert lines(tmp_path, script) == lines(tmp_path, script, "")


SIGNS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
SOURCES = """t = loadText("t.csv", schema=table(`id`k`x as name, `INT`INT`DOUBLE as type))
keyed = keyedTable(`k`id, t); indexed = indexedTable(`k`id, t)
ranged = database("dfs://r", RANGE, 0 9000 20000).createPartitionedTable(t, `t, `id).append!(t)
hashed = database("dfs://h", HASH, [INT, 2]).createPartitionedTable(t, `t, `id).append!(t)
db = database("dfs://s", RANGE, 0 20000, engine="TSDB")
sorted = db.createPartitionedTable(t, `t, `id, sortColumns=`k`id).append!(t)
"""


@pytest.mark.optimised
def test_skipping_rows_gives_the_answers_of_a_plain_scan(tmp_path: Path) -> None:
    """The values rise with the rows, and nulls come singly and as whole blocks, so that statistics can exclude rows."""
    chance = random.Random(61)
    rows = [
        {"id": row, "k": row // 2000, "x": row / 2000 + chance.random()}
        | {name: None for name in "kx" if chance.random() < 0.1 or 4000 < row < 8300}
        for row in range(20000)
    ]
    cells = (",".join("" if value is None else str(value) for value in row.values()) for row in rows)
    (tmp_path / "t.csv").write_text("id,k,x\n" + "\n".join(cells) + "\n")
    script = SOURCES + 'parquet::saveParquet(t, "t.parquet")\n'
    sources = ["t", "keyed", "indexed", "ranged", "hashed", "sorted", '"t.csv"', '"t.parquet"']

    def condition():
        name, sign, low = chance.choice("kx"), chance.choice(list(SIGNS)), chance.randrange(-1, 11)
        holds = SIGNS[sign]
        return chance.choice(
            [
                (f"{name} {sign} {low}", lambda row: row[name] is not None and holds(row[name], low)),
                (f"{low} {sign} {name}", lambda row: row[name] is not None and holds(low, row[name])),
                (f"!({name} {sign} {low})", lambda row: row[name] is not None and not holds(row[name], low)),
                (f"{name} between {low} and 9", lambda row: row[name] is not None and low <= row[name] <= 9),
                (f"k {sign} x", lambda row: None not in row.values() and holds(row["k"], row["x"])),
                (f"{name} {sign} NULL", lambda row: False),
                (f"k = {low}", lambda row: row["k"] == low),
                (f"id {sign} {low * 2000}", lambda row: holds(row["id"], low * 2000)),
            ]
        )

    wanted = {}
    for _ in range(40):
        (first, passes), (second, passes_too) = condition(), condition()
        word, combine = chance.choice([(",", all), (" and", all), (" or", any)])
        ids = [row["id"] for row in rows if combine([passes(row), passes_too(row)])]
        for source in sources:
            query = f"from {source} where ({first}){word} ({second})"
            wanted[f"exec count(*) {query}"] = str(len(ids))
            wanted[f"nullFill(sum(exec id {query}), 0)"] = str(sum(ids))
    got = lines(tmp_path, script + ";\n".join(wanted))
    assert dict(zip(wanted, got, strict=True)) == wanted


@pytest.mark.parametrize(
    ("line", "warning"),
    [
        ("logicOrIgnoreNull=false", "results are those of `logicOrIgnoreNull=true`"),
        ("node1.removeSpecialCharInColumnName=1", "results are those of `removeSpecialCharInColumnName=false`"),
        ("startup=first.dos", "does not load `first.dos`"),
        ("logicOrIgnoreNull=TRUE\nappendTupleAsAWhole=1\nworkerNum=4\nstartup=", None),
    ],
)
def test_a_setting_that_is_not_followed_gives_a_warning(tmp_path: Path, line: str, warning: str | None) -> None:
    (tmp_path / "weir.cfg").write_text(line + "\n")
    run = weir(tmp_path, "1", "--config", "weir.cfg")
    assert (run.returncode, run.stdout) == (0, "1\n")
    assert "weir.cfg:1: " in run.stderr and warning in run.stderr if warning else run.stderr == ""


def test_a_dynamic_setting_that_is_not_followed_gives_a_warning(tmp_path: Path) -> None:
    assert "does not change joins" in weir(tmp_path, 'setDynamicConfig("enableNullSafeJoin", true)').stderr
    assert lines(tmp_path, 'setDynamicConfig("enableNullSafeJoin", true)', "enableNullSafeJoin=true") == []


def test_a_value_that_is_no_truth_value_is_refused(tmp_path: Path) -> None:
    (tmp_path / "weir.cfg").write_text("nullAsMinValueForComparison=never\n")
    run = weir(tmp_path, "1", "--config", "weir.cfg")
    assert run.returncode != 0 and "weir.cfg:1: nullAsMinValueForComparison is true or false" in run.stderr
