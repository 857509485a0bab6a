"""`weir.dask` on one thread, or with `client` on a small cluster on loopback. Tests/Dask has the slow tests."""

import ast
import contextlib
import dataclasses
import datetime
import doctest
import graphlib
import re
import uuid
from decimal import Decimal
from pathlib import Path

import dask.dataframe
import distributed
import numpy
import pandas
import pyarrow
import pyarrow.parquet
import pytest

import weir
import weir.dask
from weir.dask import _job, _verify

ROOT = Path(__file__).parents[3]
ROWS = pandas.DataFrame(
    {
        "id": range(60),
        "ts": pandas.date_range("2024-01-31 23:50", periods=60, freq="20s", unit="ms"),
        "sym": pandas.Categorical(list("ABCDEAB"[row * row % 7] for row in range(60))),
        "price": [10 + row * 7 % 13 / 4 for row in range(60)],
    }
)
NAMES = pandas.DataFrame({"sym": ["A", "B"], "label": ["first", "second"]})
STRINGS = "def f(x) { return size(x) ? string(x) : double(x) }"


@pytest.fixture(scope="module")
def cluster():
    addresses = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "worker_dashboard_address": "127.0.0.1:0"}
    with distributed.LocalCluster(n_workers=2, threads_per_worker=1, **addresses) as cluster:
        yield cluster


@pytest.fixture(autouse=True)
def one_thread():
    with dask.config.set(scheduler="synchronous"):
        yield


@pytest.fixture
def client(cluster, one_thread):
    with distributed.Client(cluster) as client:
        yield client


@pytest.fixture
def tables():
    frame = dask.dataframe.from_pandas(ROWS, npartitions=4)
    return {"t": frame, "u": frame[["sym", "ts", "id"]].rename(columns={"id": "other"}), "names": NAMES}


def steps(query, tables, **options):
    return [line.split(maxsplit=2)[2] for line in weir.dask.explain(query, tables, **options).splitlines()[1:]]


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(
    "query, shuffles",
    [
        ("select id, price * 2 from t where price > 11", []),
        ("select first(price), avg(price) from t", []),
        ("select top 5 * from t order by price desc", []),
        ("select * from lj(t, names, `sym)", []),
        ("select first(price), last(price) from t group by sym, bar(ts, 5m)", ["sym, bar(ts, 5m)"]),
        ("select med(price) from t group by sym", ["sym"]),
        ("select id, cumsum(price) from t context by sym", ["sym"]),
        ("select id, sum(price) over (partition by sym order by id) as total from t", ["sym"]),
        ("select price from t pivot by minute(ts), sym", ["minute(ts), sym"]),
        ("select * from aj(t, u, `sym`ts)", ["sym", "sym"]),
        ("with d as (select sym, deltas(id) as gap from t context by sym) select max(gap) from d", ["sym"]),
    ],
)
def test_rows_move_only_by_the_keys_of_the_plan(tables, query, shuffles):
    moves = [step for step in steps(query, tables, ordered=False) if step.startswith("shuffle") and "order" not in step]
    assert moves == [f"shuffle by {keys}" for keys in shuffles]
    weir.dask.sql(query, tables, verify=True)


@pytest.mark.optimised
def test_the_frame_is_lazy_and_has_the_rows_of_one_process(tables):
    def fail(part):
        raise RuntimeError("computed")

    query = "select id, mavg(price, 3) as mean from t context by sym"
    unready = weir.dask.sql(query, {"t": tables["t"].map_partitions(fail, meta=ROWS[:0])})
    assert dict(unready.dtypes) == {"id": "Int64", "mean": "float64"}
    result = weir.dask.sql(query, tables, partitions=3)
    expected = ROWS.sort_values("sym", kind="stable")
    assert result.npartitions == 3 and result["id"].compute().tolist() == expected["id"].tolist()
    means = expected.groupby("sym", observed=True)["price"].rolling(3).mean()
    numpy.testing.assert_allclose(result["mean"].compute(), means)
    assert sum(len(result.partitions[index].compute()) for index in range(3)) == 60


@pytest.mark.optimised
@pytest.mark.parametrize("query", ["select id, price from t", "select id, same(price) as price from t context by sym"])
def test_operations_of_dask_keep_the_rows_of_the_result(tables, query, client):
    result = weir.dask.sql(query, tables, script="def same(x) { return x }")

    def changed(rows):
        kept = rows[(rows["id"] > 2) & (rows["price"] < 12)]
        return kept.assign(total=kept["id"] + kept["price"])

    assert changed(result).compute().values.tolist() == changed(result.compute().reset_index(drop=True)).values.tolist()


@pytest.mark.optimised
@pytest.mark.parametrize(
    "query",
    [
        "select z / 2 as half from (select mixed(id) as z from t context by id)",
        "select z / 2 as half from (select mixed(id) as z from t group by id)",
        "select id from t where id in (exec max(id) from t group by sym)",
        "select id from t where id not in (exec max(id) from t where id < 0)",
        "select id from ej(t, names, `sym) where id > (select avg(id) from ej(t, names, `sym))",
        "select first(sym), max(sym), (select max(other) from u) from t",
    ],
)
def test_subqueries_have_the_types_and_forms_of_one_process(tables, query):
    weir.dask.sql(query, tables, script="def mixed(x) { return x[0] == 0 ? 1.5 : 1 }", verify=True)


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(
    "query",
    [
        "select sum(id) from t group by sym order by 1 desc limit 2",
        "select distinct sym from t group by price, sym",
        "select distinct sym from t group by price, sym order by sum(id) desc limit 2",
        "select sym from t group by price, sym except select sym from u where other < 2 group by other, sym",
        "select id from t where id >= all (select max(other) from u group by sym)",
        "select id from t where id in (select max(other) from u group by sym)",
        "select 1 from t where id < 0 union all select other from u",
        "select id, null as r from t union all select id, price from t",
    ],
)
def test_added_keys_and_constants_are_those_of_one_process(tables, query: str) -> None:
    weir.dask.sql(query, tables, verify=True)


@pytest.mark.optimised
@pytest.mark.parametrize("method", ["tasks", "p2p"])
def test_each_shuffle_keeps_the_order_of_a_key(tables, method, client):
    with dask.config.set({"dataframe.shuffle.method": method}):
        weir.dask.sql("select id, prev(id) from t context by sym", tables, verify=True)


def test_a_result_for_a_cluster_also_runs_in_this_process(tables, client):
    joined = weir.dask.sql("select id, other from ej(t, u, `ts)", tables, partitions=2, ordered=False)
    result = weir.dask.sql("select sum(other) as total from j group by id % 2", {"j": joined}, partitions=3)
    assert sorted(result["total"].compute(scheduler="sync")) == [870, 900]


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize(
    "query, culprit",
    [
        ("select id,\n  cumsum(price) from t", "cumsum"),
        ("select med(price) from t", "med"),
        ("select id from t where id > 1, deltas(price) > 0", "deltas"),
        ("select centred(id) from t", "centred"),
        ("select id, rank() over (order by price) from t", "rank"),
        ("select sum(price) from t group by segment(id)", "segment"),
        ("select sum(price) from t group by interval(ts, 1m, 0)", "interval"),
        ("select id from t, u where id > other", "u where"),
        ("select sum(id), count(distinct sym) from t", "count"),
        ("select * from (select prev(id) as p from t) where p > 1", "prev"),
        ("select * from aj(t, u, `ts)", "aj"),
    ],
)
def test_a_step_that_needs_all_rows_runs_on_one_worker_up_to_a_limit(tables, query, culprit):
    script = "def centred(x) { return x - avg(x) }"
    weir.dask.sql(query, tables, script=script, verify=True)
    with pytest.raises(weir.Error, match=r"one worker would get \d+ rows of \d+ bytes; the limit is 100 ") as refusal:
        weir.dask.sql(query, tables, script=script, gather_limit=100).compute()
    assert query.splitlines()[refusal.value.line - 1][refusal.value.column - 1 :].startswith(culprit)


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize(
    "query",
    [
        "select id from t except select other from u where other > 9",
        "select sym from t intersect select sym from names union all select sym from u",
        "select id from t where id > (select avg(other) from u where u.sym = t.sym)",
        "select id from t where id in (select other from u where t.id > 3)",
        "select * from t where exists (select * from u where other = t.id + 50)",
        "select sum(n) from (select (select count(*) from t b where b.sym = a.sym) as n from t a)",
        "select sum(case when (select max(other) from u) > 9 then 1 else id end) as total from t",
    ],
)
def test_except_and_correlated_subqueries_run_on_one_worker_up_to_a_limit(tables, query):
    weir.dask.sql(query, tables, script="id = 1", verify=True)
    with pytest.raises(weir.Error, match=r"one worker would get \d+ rows of \d+ bytes; the limit is 10 "):
        weir.dask.sql(query, tables, script="id = 1", gather_limit=10).compute()


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("items", ["iif(no, id, 1) as c", "sum(iif(no, id, 1)) as c", "transFreq(ts, rule) as c"])
def test_the_values_of_variables_decide_the_steps(tables, items):
    weir.dask.sql(f"select {items} from t", tables, script="no = false; rule = '7min'", verify=True)
    weir.dask.sql(f"select {items} from t", tables, script="no = true; rule = '5min'", gather_limit=0, verify=True)


def test_a_function_of_the_pivoted_columns(tables):
    weir.dask.sql("select ffill(last(price)) from t pivot by minute(ts), sym", tables, verify=True)


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    "query",
    [
        "select twice(id) from t",
        "select corr(id, price), skew(price), atImax(price, id), round(avg(price), 1) from t",
        "select id from t where ts < now()",
    ],
)
def test_these_steps_need_no_gather(tables, query):
    weir.dask.sql(query, tables, script="def twice(x) { return 2 * x }", gather_limit=0, verify=True)


def test_all_workers_have_one_time(tables):
    assert weir.dask.sql("select id, now(true) as moment from t", tables).compute()["moment"].nunique() == 1


@pytest.mark.parametrize("zones", [("Pacific/Kiritimati", "UTC0"), ("Not/Installed", "<+14>-14")])
def test_workers_use_the_zone_of_the_client(tables, zones):
    job, _ = _job.Job.of("select id from t", tables, "", (), None)
    with dataclasses.replace(job, local_zones=zones).session() as session:
        assert session.run("hour(localtime(2024.01.01T00:00:00))") == 14
        assert session.run("hour(gmtime(2024.01.01T14:00:00))") == 0


def test_the_client_sends_no_path_as_its_zone(monkeypatch, tmp_path):
    (tmp_path / "localtime").write_bytes(Path("/usr/share/zoneinfo/Asia/Tokyo").read_bytes())
    for setting, zones in [("Asia/Tokyo", ("Asia/Tokyo", "JST-9")), (f":{tmp_path}/localtime", ("JST-9",))]:
        monkeypatch.setenv("TZ", setting)
        assert _job._local_zones() == zones


def test_each_named_level_of_an_index_is_a_column(tables):
    totals = tables["t"].assign(odd=tables["t"]["id"] % 2).groupby(["sym", "odd"], observed=True)[["price"]].sum()
    assert list(weir.dask.sql("select * from g", {"g": totals}).compute().columns) == ["price", "sym", "odd"]


@pytest.mark.optimised
def test_bad_arguments(tables):
    for query, options, message in [
        ("exec id from t", {}, "one `select`"),
        ("select idd from t", {}, "idd"),
        ("select id from t where price > (select avg(othr) from u where u.sym = t.sym)", {}, "othr"),
        ("select strlen(z) from (select f(id) as z from t context by sym)", {"script": STRINGS}, "run it first"),
        ("select id from t", {"script": "t = 1"}, "also a variable"),
        ("select id from t", {"script": "n = size(t)"}, "A Dask frame is only a table"),
        ("select id from t", {"module_dirs": ROOT / "missing"}, "no folder"),
        ("select f(id) from t context by sym union all select 0.5 from u context by sym", {"script": STRINGS}, "types"),
    ]:
        with pytest.raises(weir.Error, match=message):
            weir.dask.sql(query, tables, **options)
    with pytest.raises(weir.Error, match="no columns"):
        weir.dask.sql("select count(*) from t", {"t": tables["t"][[]]})
    with pytest.raises(weir.Error, match="`wanted` names no file"):
        weir.dask.sql("select id from t where sym = wanted", {**tables, "wanted": "A"})
    with pytest.raises(weir.Error, match="no column `symbol`"):
        weir.dask.apply("copy", "select * from t", tables, by="symbol")
    with pytest.raises(weir.Error, match="`pivot by`"):
        weir.dask.apply("copy", "select price from t pivot by id, sym", tables, by="id")
    with pytest.raises(ValueError, match="partitions"):
        weir.dask.sql("select id from t", tables, partitions=0)


def test_only_the_needed_files_and_columns_are_read(tmp_path):
    for day in (1, 2, 3):
        (tmp_path / f"day=2024-01-0{day}").mkdir()
        ROWS.assign(id=ROWS["id"] + 100 * day).to_parquet(tmp_path / f"day=2024-01-0{day}/0.parquet")
    query = "select sum(price) from t where day > 2024.01.01, id < 300 group by sym"
    assert steps(query, {"t": tmp_path})[0] == "read t (id, sym, price, day): 1 of 3 partitions"
    result = weir.dask.sql(query, {"t": tmp_path}, verify=True)
    assert result["sum_price"].sum().compute() == ROWS["price"].sum()


def test_a_frame_whose_partitions_dask_joins(tmp_path):
    for part in range(8):
        ROWS.assign(id=ROWS["id"] + 60 * part, **{name: 0.5 for name in "abcdef"}).to_parquet(
            tmp_path / f"{part}.parquet"
        )
    frame = dask.dataframe.read_parquet(tmp_path)
    result = weir.dask.sql("select id from t where id % 2 = 0", {"t": frame})
    assert result.npartitions < 8 and result["id"].compute().tolist() == list(range(0, 480, 2))


@pytest.mark.optimised
def test_a_table_of_with_is_computed_once(tables):
    query = """with r as (select id, rand(1.0, size(id)) as x from t context by sym)
        select count(*) as same from r as a join r as b on a.id = b.id where a.x = b.x"""
    assert weir.dask.sql(query, tables)["same"].compute().tolist() == [60]


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("finish", ["compute", "persist"])
def test_the_small_side_of_a_join_is_computed_once(tables, client, finish):
    query = "select x from cj(t, (select m + rand(1.0) as x from (select max(price) as m from t)))"
    assert len(set(getattr(weir.dask.sql(query, tables), finish)()["x"])) == 1


@pytest.mark.optimised
def test_a_fused_frame_is_the_table_of_another_query(tables, client):
    ours = weir.dask.sql("select sum(id) as id from t group by sym", tables, partitions=2)
    theirs = tables["t"].assign(id=lambda rows: rows["id"] + 1).query("id > 0").optimize()
    for frame, total in [(ours, 1770), (theirs, 1830)]:
        result = weir.dask.sql("select id - m as id from cj(r, (select max(id) - max(id) as m from r))", {"r": frame})
        assert result["id"].sum().compute() == total


@pytest.mark.optimised
def test_a_partition_has_few_tasks_on_a_cluster(tables, client):
    frame = weir.dask.sql("select sum(price) as total from t group by sym", tables, partitions=2)
    with distributed.get_task_stream() as stream:
        assert frame["total"].sum().compute() == ROWS["price"].sum()
    # Unfused, they are about 90.
    assert len(stream.data) < 60


def test_a_count_beyond_int_is_long(tables):
    job, _ = _job.Job.of("select count(*) from t", tables, "", (), None)
    with contextlib.closing(_job.Plan(job)) as plan:
        partial = next(index for index, step in enumerate(plan.steps) if step.text == "aggregate each partition")
        column = plan.run(partial, 0, 1, [[]])[0].columns[0]
        counts = pyarrow.table({re.sub(r"_\d+_", "_4_", column): pyarrow.array([2**31 - 1, 5], pyarrow.int32())})
        assert plan.run(len(plan.steps) - 1, 0, 1, [[counts]])[0].fetchall() == [(2**31 + 4,)]


def test_files_that_change_after_planning_are_noticed(tmp_path):
    ROWS.to_parquet(tmp_path / "1.parquet")
    result = weir.dask.sql("select sum(id) from t", {"t": tmp_path})
    ROWS.to_parquet(tmp_path / "0.parquet")
    with pytest.raises(weir.Error, match="its files or its wheel differ"):
        result.compute()


@pytest.mark.optimised
def test_types_and_nulls_survive_a_shuffle(client):
    columns = {
        "flag": pyarrow.array([True, False, None]),
        "small": pyarrow.array([1, -2, None], pyarrow.int8()),
        "large": pyarrow.array([2**62 + 1, 3, None]),
        "single": pyarrow.array([1.5, 2.5, None], pyarrow.float32()),
        "money": pyarrow.array([Decimal("1.2345"), Decimal("-7"), None], pyarrow.decimal128(38, 4)),
        "day": pyarrow.array([datetime.date(2024, 2, 29), datetime.date(1969, 1, 1), None]),
        "clock": pyarrow.array([1, 86_399_999_999_999, None], pyarrow.time64("ns")),
        "moment": pyarrow.array([1, 2**60 + 1, None], pyarrow.timestamp("ns")),
        "bytes": pyarrow.array([b"\x00\xff", b"a", None], pyarrow.large_binary()),
        "levels": pyarrow.array([[1, None], [2], None], pyarrow.large_list(pyarrow.int32())),
        "token": pyarrow.array([uuid.UUID(int=1).bytes, uuid.UUID(int=2**127).bytes, None], pyarrow.uuid()),
        "id": pyarrow.array([0, 1, 2]),
    }
    table = pyarrow.table(columns)
    frame = dask.dataframe.from_pandas(table.to_pandas(types_mapper=pandas.ArrowDtype), npartitions=3)
    result = weir.dask.sql("select * from t context by id", {"t": frame}, verify=True).compute()
    assert pyarrow.Table.from_pandas(result, preserve_index=False).equals(table)
    # Arrow has no such types, but the next step needs them.
    inner = "select id, month(day) as m, minute(moment) as n, datehour(moment) as h, ipaddr('10.0.0.' + id) as a from t"
    outer = f"select m + 1, n + 1, h + 1, concat(typestr(a)) as a from ({inner.replace('+ id', '+ string(id)')})"
    weir.dask.sql(outer + " context by id", {"t": frame}, verify=True)


def test_partitions_that_would_differ_in_their_types_are_refused():
    times = pandas.DataFrame({"ts": numpy.array(["2024-01-01", "2024-01-01", "9999-12-31"], "datetime64[us]")})
    frame, query = dask.dataframe.from_pandas(times, chunksize=1), "select count(*) from t group by ts"
    with pytest.raises(weir.Error, match="TIMESTAMP in the column `ts`, not NANOTIMESTAMP"):
        weir.dask.sql(query, {"t": frame}).compute()
    weir.dask.sql(query, {"t": frame.astype("datetime64[ms]")}, verify=True)


def test_objects_that_are_no_strings_are_refused():
    with dask.config.set({"dataframe.convert-string": False}):
        frame = dask.dataframe.from_pandas(pandas.DataFrame({"x": [Decimal(1)]}), npartitions=1)
        with pytest.raises(weir.Error, match="`x` has objects"):
            weir.dask.sql("select * from t", {"t": frame}).compute()


@pytest.mark.optimised
def test_modules_travel_and_the_types_of_functions_are_found(tables, tmp_path, client):
    (tmp_path / "labels.dos").write_text("module labels\ndef numbered(x) { return 'n' + string(cumcount(x)) }")
    options = {"script": "use labels", "module_dirs": tmp_path}
    query = "select id, numbered(id) as label from t context by sym"
    assert weir.dask.sql(query, tables, verify=True, **options).dtypes["label"] == "string"
    stated = weir.dask.sql(query, tables, meta={"id": "int64", "label": "string"}, **options)
    assert stated.compute()["label"].iloc[1] == "n2"
    with pytest.raises(weir.Error, match="in the column `label`"):
        weir.dask.sql(query, tables, meta={"id": "int64", "label": "float64"}, **options).compute()


def test_an_error_on_a_worker_has_its_location(tables, client):
    script = "def checked(x) {\n  if (max(x) > 58) throw 'too large'\n  return x\n}"
    with pytest.raises(weir.Error, match="too large") as failure:
        weir.dask.sql("select checked(id) from t context by sym", tables, script=script).compute()
    assert failure.value.line == 2 and "throw 'too large'" in str(failure.value)


def test_another_version_is_refused(tables, client):
    worker = next(iter(client.nthreads()))
    client.run(lambda: setattr(__import__("weir"), "__version__", "0.0.1"), workers=[worker])
    try:
        with pytest.raises(weir.Error, match=f"{worker} has Weir 0.0.1"):
            weir.dask.sql("select id from t", tables)
    finally:
        client.run(lambda version=weir.__version__: setattr(__import__("weir"), "__version__", version))
    # A worker that joins later is checked by its tasks.
    job, _ = _job.Job.of("select id from t", tables, "", (), None)
    with (
        pytest.raises(weir.Error, match="the client 0.0.1"),
        _job.plan_of_task(dataclasses.replace(job, version="0.0.1"), ""),
    ):
        pass


def test_verify_finds_a_function_that_looks_across_keys(tables):
    script = "def total(rows) { return select sym, cumsum(id) as total from rows }"
    with pytest.raises(weir.dask.Mismatch, match="`total` is"):
        weir.dask.apply("total", "select * from t", tables, by="sym", script=script, verify=True)


def test_the_comparison_finds_each_kind_of_difference():
    table = pyarrow.table({"k": [1, 2], "x": [1.0, None]})
    for other, message in [
        (table.rename_columns(["k", "y"]), "columns"),
        (table.slice(1), "2 rows, not 1"),
        (table.set_column(0, "k", pyarrow.array([1, 2], pyarrow.int32())), "int64, not int32"),
        (table.set_column(1, "x", pyarrow.array([1.0, 0.0])), "`x` is None, not 0.0"),
        (table.set_column(1, "x", pyarrow.array([1.000001, None])), "in row 0"),
        (table.take([1, 0]), "`k` is 1, not 2"),
    ]:
        assert message in _verify.differ(table, other, is_ordered=True)
    assert _verify.differ(table, table.take([1, 0]), is_ordered=False) is None


def test_each_call_of_a_function_has_whole_keys_and_a_new_session(tables):
    script = """def replayed(rows) {
      out = table(1:0, `sym`id`total, [STRING, LONG, DOUBLE])
      createReactiveStateEngine("totals", <[id, cumsum(price)]>, rows, out, "sym").append!(rows)
      return out
    }"""
    result = weir.dask.apply("replayed", "select * from t", tables, by="sym", script=script, verify=True)
    assert sum(len(rows) > 0 for rows in dask.compute(*result.to_delayed())) > 1


def test_the_manual(monkeypatch):
    monkeypatch.chdir(ROOT)
    text = re.sub(r"(?m)^```.*$", "", (ROOT / "docs/scale-out.md").read_text())
    results = doctest.DocTestRunner().run(doctest.DocTestParser().get_doctest(text, {}, "scale-out.md", None, 0))
    assert results.attempted > 0 and results.failed == 0


def test_the_files_of_the_package_import_each_other_without_a_circle():
    package = ROOT / "Sources/Libraries/Python/weir"

    def imported(path):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.ImportFrom) and node.level:
                names = [node.module] if node.module else [alias.name for alias in node.names]
                yield from (path.parents[node.level - 1] / f"{name}.py" for name in names)

    graph = {path: set(imported(path)) for path in package.rglob("*.py")}
    assert set(graphlib.TopologicalSorter(graph).static_order()) == set(graph)
