"""Warnings about valid code that gives wrong numbers, and the notices about the text of CSV files."""

import re
from pathlib import Path

import pytest

from test_notices import weir

SETUP = """t = table(1:0, `price`qty, [DOUBLE, INT]); u = table(300 400 as qty, 5.0 6.0 as price)
ticks = table(1:0, `time`sym`price`qty, [TIMESTAMP, SYMBOL, DOUBLE, INT]); limits = {"amount": 100, "bid1": 1}
late = table(timestamp(5000 1000) as time, `A`A as sym, 1.0 2.0 as price, 1 2 as qty)
def out(names) { return table(1:0, `time`sym <- names, [TIMESTAMP, SYMBOL] <- take(DOUBLE, size(names))) }
def dropped(x) { x * 2 }; def stored(x) { y = x * 2 }; def partly(x) { if (x[0] > 0) return x; else -x }
def effect(x) { print("") }
"""
ORDER, METRIC, LATE = "`qty` goes into `price`", "goes into the column", "drops rows"
KEY, PATTERN = "has no key", 'write "yyyy-MM-dd'
SERIES = "createTimeSeriesEngine(`e, 1000, 1000, {}, ticks, out({}), `time, keyColumn=`sym)"
ON_DISK = 'p = database("dfs://d", HASH, [INT, 2]).createPartitionedTable(t, `p, `qty); '
TDENGINE = "create database d; use d; create table m (ts timestamp, price int, qty int); "

# The source location of the warning is marked with a `@`.
REFUSED = [
    ("for (i in 0:40) @t.append!(u)", ORDER),
    ("@tableInsert(t, u)", ORDER),
    ("@insert into t select qty, price from u", ORDER),
    ("@insert into t (price, qty) select qty, price from u", ORDER),
    ("k = keyedTable(`qty, t); @upsert!(k, u)", ORDER),
    ("@unionAll(t, u)", ORDER),
    ("@each(append!{t}, [u, u])", ORDER),
    ("qty = 1; price = 2.0; for (i in 0:40) @insert into t values (qty, price)", ORDER),
    ("@insert into t (price, qty) values (u.qty, u.price)", ORDER),
    ("select price, qty from u union all @select * from u", ORDER),
    (TDENGINE + "insert into @m select ts, qty, price from m;", ORDER),
    (ON_DISK + "v = table([1.0] as qty, [2] as price); @p.append!(v)", ORDER),
    ("share(streamTable(u), `s); @subscribeTable(, `s, `a, 0, append!{t}, true); flushStreaming()", ORDER),
]  # fmt: skip
MISTAKES = [
    ("select count(*) from (select price, qty from u except @select qty, price from u)", ORDER),
    (TDENGINE + "select price, qty from m union all @select qty, price from m;", ORDER),
    (SERIES.format("<[@avg(price), sum(qty)]>", "`volume`avgPrice"), METRIC),
    (SERIES.format("<[@min(price), max(price)]>", "`high`low"), METRIC),
    (SERIES.format("<[@sum(qty), avg(price)]>", "`price`qty"), METRIC),
    ("e = @" + SERIES.format("<sum(qty)>", "[`v]") + "; e.append!(late); e.append!(late)", LATE),
    ("e = @createSessionWindowEngine(`e, 9, <sum(qty)>, ticks, out([`v]), `time, , `sym); e.append!(late)", LATE),
    ("e = @createAsofJoinEngine(`e, ticks, ticks, out([`v]), <ticks.qty>, `sym, `time); appendForJoin(e, true, late)"
     "; appendForJoin(e, false, late[0:1])", LATE),
    ('select * from u where qty > @limits["ammount"]', 'did you mean "amount"?'),
    ('name = "size"; select * from u where qty > @limits[name]', KEY),
    ("for (i in 0:40) x = @limits.Amount", KEY),
    ('select * from u where qty > 2 * @limits["most"]', KEY),
    ('u[u.qty > @limits["most"]]', KEY),
    ("@asof(4 2 3, 5)", "not in ascending order"),
    ('@temporalFormat(now(), "yyyy-MM-dd hh:mm")', PATTERN + ' HH:mm"'),
    ('@temporalParse(["", "2024-03-15", "2024-03-16"], "yyyy/MM/dd")', 'the first string is "2024-03-15"'),
]  # fmt: skip


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(("statement", "text"), MISTAKES)
def test_a_mistake_gives_one_warning_with_its_location(tmp_path: Path, statement: str, text: str) -> None:
    run = weir(tmp_path, SETUP + statement.replace("@", ""))
    assert run.returncode == 0, run.stderr
    assert re.fullmatch(rf"weir: -c:7:{statement.index('@') + 1}: warning: .*{re.escape(text)}.*\n", run.stderr)


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(("statement", "text"), REFUSED)
def test_swapped_columns_are_refused(tmp_path: Path, statement: str, text: str) -> None:
    run = weir(tmp_path, SETUP + statement.replace("@", ""))
    assert run.returncode == 1 and text in run.stderr and f"-c:7:{statement.index('@') + 1}" in run.stderr, run.stderr


def test_scripts_that_mean_what_they_say_get_no_warning(tmp_path: Path) -> None:
    bars = SERIES.format("<[first(price), max(price), avg(qty), wavg(price, qty)]>", "`open`high`size`avgPrice")
    script = f"""
    t.append!(table([1.0] as PRICE, [2] as n)); insert into t select qty as price, price as qty from u
    unionAll(t, u, true); table(1:0, `col1`col2, [INT, INT]).append!(table([1] as col0, [2] as col1))
    e = {bars}; e.append!(select * from late order by time)
    typestr(dropped(1))
    dropped(1); x = effect(1); each(stored, 1 2); def find1(v) {{ for (a in v) if (a > 1) return a }}; find1(1 2) + 1
    limits["bid2"]; limits["other"]; best = dict(STRING, INT); for (s in `A`B) if (1 > best[s]) best[s] = 1
    r = table(`A`A`B`B as sym, 1 2 NULL 1 as time); aj(r, r, `sym`time); asof(1 1 2, 1)
    temporalFormat(now(), "yyyy:MM:dd HH:mm:ss.SSS"); format(0.5, "0.0%"); temporalParse("09:30", "mm:ss")
    mqtt::createJsonParser([INT, INT], `id`accX)('{{"id": 1, "accY": 2}}')
    price = 1; insert into t values (price, price); nullFill(limits["most"], 0) + 1; f = def (v) {{ print(v) }}
    temporalFormat(now(), "hh:mm a"); temporalParse(["x", "2024-03-15"], "yyyy-MM-dd"); temporalParse("x", "yyyy-MM")
    select count(qty), sum(qty > 1) from u
    create database d; use d; create table m (ts timestamp, v int); select count(1) from m;
    """
    run = weir(tmp_path, SETUP + script, "--warnings-as-errors")
    assert (run.returncode, run.stderr) == (0, "")


def test_a_metric_may_abbreviate_its_column(tmp_path: Path) -> None:
    engine = SERIES.format("<[firstNot(price, 0), first(oldCloPrice)]>", "`openPrice`oldClosePrice")
    assert weir(tmp_path, f"{SETUP}ticks.rename!(`qty, `oldCloPrice); {engine}").stderr == ""


def test_a_misplaced_column_hides_no_later_loss(tmp_path: Path) -> None:
    script = "for (rows in [table([1] as qty, [2] as n), table([1.0] as price, [2.5] as qty)]) t.append!(rows)"
    assert re.findall(r"\[(.*)\]", weir(tmp_path, SETUP + script).stderr) == ["column-order", "lost-fraction"]


def test_a_warning_leaves_the_result_as_it_is(tmp_path: Path) -> None:
    assert weir(tmp_path, SETUP + "n = tableInsert(t, u.rename!(`price, `n)); t.price").stdout == "[300,400]\n"


def test_renamed_columns_of_a_csv_file_get_one_warning(tmp_path: Path) -> None:
    (tmp_path / "a.csv").write_text(",Adj Close,qty,qty\n0,1.5,2,3\n")
    run = weir(tmp_path, 'for (i in 0:2) t = loadText("a.csv")')
    changes = '"Adj Close" to `Adj_Close`, "qty" to `qty_1`'
    assert run.stderr.count(f"warning: columns are renamed to unique identifiers: {changes};") == 1
    assert weir(tmp_path, 'loadText("a.csv", , table(`a`b`c`d as name, take(`DOUBLE, 4) as type))').stderr == ""


def test_a_nul_in_a_csv_file_is_named_with_its_line(tmp_path: Path) -> None:
    (tmp_path / "a.csv").write_bytes(b"a,b\n1,2\n3,\x004\n")
    assert "line 3 has a NUL character" in weir(tmp_path, 'loadText("a.csv")').stderr
