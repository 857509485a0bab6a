"""The files of small writes to `dfs://` tables, updates and deletes by key, and the sweep before the first write."""

import shutil
from pathlib import Path

import pytest

from damaged_home import contents, flip, succeed, weir

OPEN = 't = loadTable("dfs://d", `t)\n'


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(script: str) -> str:
    return succeed("--home", "home", "-c", script)


def data_files() -> dict[Path, int]:
    return {path: path.stat().st_size for path in Path("home/dfs").glob("**/*.table/*")}


def create(width: int, count: int = 100) -> None:
    run(f"""rows = table((1..{count}) % 2 as part); for (k in 0:{width}) rows["x" + k] = k + 1..{count}
        t = database("dfs://d", VALUE, 0 1).createPartitionedTable(rows, `t, `part).append!(rows)""")


@pytest.mark.parametrize("width", [2, 300])
def test_a_small_write_makes_one_file_in_each_partition(width: int) -> None:
    create(width)
    assert len(data_files()) == 2
    run(OPEN + "update t set x0 = x0 + 1, x1 = x1 + 1")
    assert len(data_files()) == 2
    assert run(OPEN + "t.append!(select * from t); exec sum(x1 - x0) + sum(x0) from t") == "10500\n"
    assert len(data_files()) == 2


def test_a_shared_file_goes_with_any_of_its_columns() -> None:
    create(3)
    for change in ["update t set x0 = 0", "dropColumns!(t, `x1)", "replaceColumn!(t, `x2, [0.5])"]:
        before = data_files().keys()
        run(OPEN + change)
        assert len(data_files()) == 2 and not before & data_files().keys()
        assert run(OPEN + "exec sum(x2 + x0) from t") == "5250\n"
    succeed("verify", "home")


def test_a_large_column_leaves_the_others_in_one_file() -> None:
    run("""rows = table(1 1 as part, 1 2 as a, blob([repeat("x", 300000), "y"]) as body, 3 4 as b)
        t = database("dfs://d", VALUE, [1]).createPartitionedTable(rows, `t, `part).append!(rows)""")
    assert sorted(path.stem for path in data_files()) == ["c2", "cols"]
    assert run(OPEN + "exec sum(a + b + strlen(string(body))) from t") == "300011\n"


def test_each_column_of_a_shared_file_has_its_checksum() -> None:
    create(2)
    path = min(data_files())
    flip(path, 50)
    assert run(OPEN + "exec sum(x1) from t") == "5150\n"
    for done in weir("--home", "home", "-c", OPEN + "exec sum(x0) from t"), weir("verify", "home"):
        assert done.returncode == 1 and f"'{path}' is damaged" in done.stderr


KEYED = """def batch(id) {
      lists = arrayVector(2 * (1..size(id)), stretch(id, 2 * size(id)))
      return table(take(1, size(id)) as part, id, id % 1000 as v, symbol("s" + id % 5) as s, "n" + id as note, lists)
    }
    def byId(t) { return (select * from t order by id).values() }
"""


def create_keyed(engine: str, key: str) -> None:
    database = f'database("dfs://d", VALUE, [1], engine="{engine}")'
    run(f"{KEYED} t = {database}.createPartitionedTable(batch(1..2), `t, `part, {key}).append!(batch(2 * (1..40000)))")


@pytest.mark.parametrize(("engine", "key"), [("PKEY", "primaryKey=`part`id"), ("TSDB", "sortColumns=`id")])
def test_an_update_by_key_writes_only_its_rows(engine: str, key: str) -> None:
    create_keyed(engine, key)
    before = data_files()
    run(OPEN + "for (k in 1..8) { update t set v = -k, note = `new where id = k * 9000 }")
    after = data_files()
    assert before.keys() <= after.keys() and sum(after.values()) - sum(before.values()) < 2000
    assert (
        run(OPEN + "update t set v = v where id = 18; exec v from t where note = `new")
        == str([-k for k in range(1, 9)]).replace(" ", "") + "\n"
    )
    assert data_files() == after


@pytest.mark.optimised
@pytest.mark.parametrize(
    ("engine", "key"), [("PKEY", "primaryKey=`part`id"), ("TSDB", "sortColumns=`id, keepDuplicates=FIRST")]
)
def test_updates_of_some_blocks_equal_those_in_memory(engine: str, key: str) -> None:
    """The changes become deltas or whole columns, beside rows that later segments have put between the first ones."""
    create_keyed(engine, key)
    changes = [
        "update # set v = -1 where id between 100:20000",
        "#.append!(batch(1 + 16 * (1..4000)))",
        "update # set v = v - 1, s = `other where id in 17 18 50001 79998",
        "update # set note = note + `x where id between 10:20",
        "update # set v = 5 where id = 17000000",
        "update # set v = cumsum(v) where id > 79000 context by s",
        "update # set v = v + 2 where id > 48000",
        "delete from # where id = 33",
        "update # set s = `last where id = 49",
    ]
    script = f"{KEYED}{OPEN} model = select * from t\n"
    for change in changes:
        script += f"{change.replace('#', 't')}; n = matchedRowCount(); {change.replace('#', 'model')}\n"
        script += "assert all(each(eqObj, byId(t), byId(model))) and n == matchedRowCount(); model.sortBy!(`id)\n"
    run(script)
    succeed("verify", "home")


def test_a_rescue_keeps_the_segments_after_a_lost_one() -> None:
    run("""t = database("dfs://d", VALUE, [1], engine="TSDB")
        .createPartitionedTable(table(1 as part, 1 as id, 1 as v), `t, `part, sortColumns=`id)
        t.append!(table(take(1, 40000) as part, 1..40000 as id, 1..40000 as v))""")
    first = data_files()
    run(
        OPEN
        + """update t set v = 0 where id = 7
        for (ids in [40001..70000, 70001..79000]) t.append!(table(take(1, size(ids)) as part, ids as id, ids as v))"""
    )
    max(first, key=first.get).unlink()
    assert "lost 39999 of 79000 rows" in succeed("recover", "home", "rescued")
    assert succeed("--home", "rescued", "-c", OPEN + "exec v from t where id <= 40001") == "[0,40001]\n"


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(("engine", "key"), [("PKEY", "primaryKey=`part`id"), ("TSDB", "sortColumns=`id")])
def test_a_delete_writes_only_slots_up_to_a_sixteenth_of_the_rows(engine: str, key: str) -> None:
    create_keyed(engine, key)
    before = data_files()
    run(OPEN + "for (k in 1..8) { delete from t where id = k * 9000 }")
    after = data_files()
    assert before.keys() <= after.keys() and sum(after.values()) - sum(before.values()) < 5000
    assert run(OPEN + "delete from t where id = 9000; matchedRowCount()") == "0\n" and data_files() == after
    assert run(OPEN + "addColumn(t, `w, INT); delete from t where id <= 4000; exec min(id) from t") == "4002\n"
    assert before.keys() <= data_files().keys()
    assert run(OPEN + "delete from t where id <= 6000; exec count(*) from t") == "36992\n"
    assert not before.keys() & data_files().keys()
    succeed("verify", "home")


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize(
    "statement",
    [
        "delete from # where id < 900, v > avg(v)",
        "delete from # where v > avg(v), id < 1200",
        "delete from # where deltas(id) = 2, id between 8190:8200",
        "delete from # where id > 79000 context by s having id = max(id)",
        "delete from # where id in (exec max(id) from #)",
        "delete # from ej(#, table(6 6 70000 as id), `id)",
    ],
)
def test_deletes_that_look_at_other_rows_equal_those_in_memory(statement: str) -> None:
    create_keyed("TSDB", "sortColumns=`id")
    run(f"""{KEYED}{OPEN} model = select * from t
        {statement.replace("#", "t")}; n = matchedRowCount(); {statement.replace("#", "model")}
        assert n > 0 and n == matchedRowCount() and all(each(eqObj, byId(t), byId(model)))""")


def test_a_rescue_reports_deleted_rows_that_are_back_and_keeps_keys_unique() -> None:
    create_keyed("PKEY", "primaryKey=`part`id")
    first = data_files()
    run(OPEN + "delete from t where id <= 20")
    (slots,) = data_files().keys() - first.keys()
    run(KEYED + OPEN + "t.append!(batch([2]))")
    slots.unlink()
    assert "lost 0 of 39991 rows, and up to 10 deleted rows are back" in succeed("recover", "home", "rescued")
    assert succeed("--home", "rescued", "-c", OPEN + "exec id from t where id < 7") == "[2,4,6]\n"


def test_a_rescue_keeps_rows_that_share_a_segment_with_a_delete() -> None:
    rows = "def rows(ids) { return table(take(1, size(ids)) as p, ids as id) }\n"
    table = 'loadTable("dfs://a", `t)'
    run(f"""{rows} db = database("dfs://a", VALUE, 1..2, engine="TSDB")
        db.createPartitionedTable(rows(0..1), `t, `p, sortColumns=`id).append!(rows(0..19999))""")
    first = data_files()
    run(f"{rows} t = {table}; delete from t where id = 5; t.append!(rows(20000..29999))")
    for file in first:
        file.unlink()
    assert "lost 19999 of 29999 rows" in succeed("recover", "home", "rescued")
    assert succeed("--home", "rescued", "-c", f"eqObj((exec id from {table}), 20000..29999)") == "true\n"
    succeed("verify", "rescued")


def test_the_sample_with_deleted_rows_opens() -> None:
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/deleted-rows/home.tar.gz", "home")
    assert run(OPEN + "exec count(*) from t; exec v from t where id < 10") == "8995\n[1,-4,7,8,9]\n"
    succeed("verify", "home")


@pytest.mark.optimised
def test_updates_keep_the_order_of_rows_with_equal_sort_keys() -> None:
    create_keyed("TSDB", "sortColumns=`s")
    changes = [
        "update # set v = -1 where s = `s2, id < 3000",
        "#.append!(batch(1 + 16 * (1..300)))",
        "update # set v = v - 1, note = `other where id in 17 18 50002 79998",
        "update # set v = v + 2 where s = `s4",
        "#.append!(batch(3 + 16 * (1..900)))",
        "update # set s = `s0 where id = 49",
        "update # set v = 7 where s = `s0, id % 1000 == 0",
        "delete from # where id = 33",
    ]
    script = f"{KEYED}{OPEN} model = select * from t\n"
    for change in changes:
        script += f"{change.replace('#', 't')}; {change.replace('#', 'model')}; model = model[isort(model.s)]\n"
        script += "assert all(each(eqObj, (select * from t).values(), model.values()))\n"
    run(script)
    succeed("verify", "home")


@pytest.mark.parametrize(
    "write",
    [
        "t.append!(select * from t where part = 1)",
        "addColumn(t, `w, INT)",
        "truncate('dfs://d', `t)",
        "addValuePartitions(database('dfs://d'), [5])",
        "database('dfs://d').createDimensionTable(table([1] as v), `u)",
        "dropDatabase('dfs://d')",
    ],
)
def test_leftovers_stay_until_the_first_write(write: str) -> None:
    create(2)
    leftovers = [Path("home/dfs/d", name) for name in ("0/1.table/cols.77", "9/1.table/c1.78", "8.manifest.spare")]
    for path in leftovers:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"incomplete")
    before = contents(Path("home/dfs"))
    assert run(OPEN + "exec sum(x0) from t") == "5050\n" and contents(Path("home/dfs")) == before
    run(OPEN + write)
    assert not any(path.exists() for path in leftovers)
    succeed("verify", "home")


def test_concurrent_first_writes_lose_no_file_to_the_sweep() -> None:
    create(2)
    add = "def put(k) { return loadTable('dfs://d', `t).tableInsert(table([k] as part, [k] as x0, [k] as x1)) }\n"
    assert run(add + "sum(peach(put, 2..17))") == "16\n"
    assert run(OPEN + "exec sum(x0) from t where part > 1") == "152\n"


def test_new_files_join_those_of_an_earlier_release() -> None:
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/deltas/home.tar.gz", "home")
    table = "t = loadTable('dfs://keys', `t)\n"
    before = contents(Path("home/dfs"))
    total = int(run(table + "exec sum(v) from t"))
    assert contents(Path("home/dfs")) == before
    run(table + "update t set v = v + 1 where id = 7")
    assert {path.stem for path in data_files() if "keys" in path.parts} >= {"c2", "cols"}
    assert int(run(table + "exec sum(v) from t")) == total + 1
    succeed("verify", "home")
