"""Errors for habits of standard SQL, and notes for windows that are too short to be meant."""

import re
from pathlib import Path

import pytest

from test_notices import weir

TABLE = """t = table(2024.01.05 2024.02.11 2024.02.20 as sold, `Oslo`Rome`Oslo as city, `a`b`b as item, 1 2 3 as qty)
t[`time] = timestamp(t.sold)
"""
ON_DISK = 'p = database("dfs://d", VALUE, t.sold).createPartitionedTable(t, `p, `sold).append!(t); '
NUMBER, QUOTES, APOSTROPHE, CONCAT = "compared with a number", "not the column", "doubled apostrophe", "separator"

# The source location of the error is marked with a `@`.
CONDITIONS = [
    ("@month(sold) = 2", NUMBER),
    ("2 = @month(sold)", NUMBER),
    ("@month(sold) in (1, 2)", NUMBER),
    ("@month(sold) between 1 and 3", NUMBER),
    ("@month(sold) between 1:3", NUMBER),
    ("@month(sold) = 202402", NUMBER),
    ("@sold = 2024-01-05", "write `2024.01.05`"),
    ("20240101 < @sold < 20240301", "write `2024.01.01`"),
    ("@time > 1700000000", NUMBER),
    ("case @month(sold) when 1 then true when 2 then false end", NUMBER),
    ("@\"city\" = 'Oslo'", QUOTES),
    ("'Oslo' <> @\"City\"", QUOTES),
    ("@\"city\" in ('Oslo', 'Rome')", QUOTES),
    ("@\"city\" not like 'O%'", QUOTES),
    ('@"city" is null', QUOTES),
    ("city = @concat(city, item)", CONCAT),
]
STATEMENTS = [
    *((f"select * from t where {condition}", text) for condition, text in CONDITIONS),
    ("select count(*) from t group by city having @\"city\" = 'Oslo'", QUOTES),
    ("select count(*) from t group by city having @month(max(sold)) = 2", NUMBER),
    ("select city from t where @count(*) > 1 group by city", "write `having`"),
    ("select city from t where qty > 0 and 5 < @sum(qty * 2) group by city", "write `having`"),
    ("update t set qty = 0 where @month(sold) = 2", NUMBER),
    ("delete from t where @\"city\" = 'Oslo'", QUOTES),
    ("if (@month(t.sold[0]) == 2) print(1)", NUMBER),
    ("select @'Xi''an' as name from t", APOSTROPHE),
    ("name = @'O''Brien'", APOSTROPHE),
    ("print(@'it''s late')", APOSTROPHE),
    ("select @concat('x', upper(item)) from t", CONCAT),
]


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(("statement", "text"), STATEMENTS)
def test_a_habit_is_refused_with_its_location(tmp_path: Path, statement: str, text: str) -> None:
    run = weir(tmp_path, f"{TABLE}for (turn in 0:3) {{\n{statement.replace('@', '')}\n}}")
    assert run.returncode == 1
    assert re.match(rf"-c:4:{statement.index('@') + 1}: value error: .*{re.escape(text)}", run.stderr), run.stderr


def test_a_condition_that_leaves_no_partition_is_refused(tmp_path: Path) -> None:
    run = weir(tmp_path, f"{TABLE}{ON_DISK}exec count(*) from p where month(sold) = 2")
    assert (run.returncode, run.stdout, run.stderr.count(NUMBER)) == (1, "", 1)


def test_scripts_that_mean_what_they_say_get_no_notice(tmp_path: Path) -> None:
    script = """
    v = 1 2; select * from t where qty > avg(qty), max(qty) = qty, count(v) > 0, max(qty, 2) > 1
    select * from t where sold > 0, sold != -1, sold != 19727, sold < 2147483647, time > 1700000000000
    select * from t where month(sold) = 2024.02M, monthOfYear(sold) = 2, year(sold) = 2024, month(sold) > 2024 * 12
    select * from t where city != "city", city in 'Oslo''Rome', "town" != 'Oslo', second(time) < 3600
    field = "city"; select iif("city" == field, 1, 2) as chosen, concat(city, ",") from t
    timestamp(1..3) > 2; month(1..3) in 1 2; 'ann@x.org''bo@x.org'; 'r''s''t'; 'it' 's'
    create database d; use d; create table m (ts timestamp, s varchar(9)); insert into m values (now, 'it''s');
    select concat(s, s) from m where ts > 5 and s = 'it''s';
    """
    run = weir(tmp_path, TABLE + script)
    assert (run.returncode, run.stderr) == (0, "")


@pytest.mark.parametrize(
    ("unit", "length", "count"),
    [("NANOTIMESTAMP", "60000", 1), ("NANOTIMESTAMP", "60us", 0), ("NANOTIME", "1000000", 0), ("TIMESTAMP", "5", 0)],
)
@pytest.mark.parametrize("engine", ["createTimeSeriesEngine(`e, {0}, {0}", "createSessionWindowEngine(`e, {0}"])
def test_a_number_of_nanoseconds_under_a_millisecond_gives_a_notice(
    tmp_path: Path, engine: str, unit: str, length: str, count: int
) -> None:
    script = f"t = table(1:0, `time`qty, [{unit}, LONG]); e = {engine.format(length)}, <sum(qty)>, t, t, `time)"
    run = weir(tmp_path, script)
    assert (run.returncode, run.stderr.count("means 60000 nanoseconds"), run.stderr.count("\n")) == (0, count, count)
