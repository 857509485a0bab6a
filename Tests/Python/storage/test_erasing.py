"""The recipes of docs/storage.md leave a deleted value in no file of the data directory."""

from pathlib import Path

import pytest

from damaged_home import contents, flip, succeed, weir

# Compression keeps a string whose parts occur nowhere else.
SECRET = "Zq8xK3vT9wLp2Rm7"
OPEN = 't = loadTable("dfs://d", `t)\n'
COMPACT = '\ntriggerTSDBCompaction(exec chunkId from getChunksMeta("/d*", top=0))\n'
KINDS = {
    "OLAP": "createPartitionedTable(rows, `t, `p)",
    "TSDB": "createPartitionedTable(rows, `t, `p, sortColumns=`id)",
    "PKEY": "createPartitionedTable(rows, `t, `p, primaryKey=`p`id)",
    "TSDB dimension": "createDimensionTable(rows, `t, sortColumns=`id, keepDuplicates=LAST)",
}


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(script: str) -> str:
    return succeed("--home", "home", "--warnings-as-errors", "-c", script).strip()


def holders() -> list[str]:
    return [name for name, data in contents(Path("home")).items() if SECRET.encode() in data]


def create(kind: str, count: int, cast: str = "string") -> None:
    run(f"""id = 1..{count}; rows = table(id * 0 as p, id, {cast}(iif(id == 77, "{SECRET}", "")) as email, id as v)
        t = database("dfs://d", VALUE, 0 1, engine="{kind[:4]}").{KINDS[kind]}.append!(rows)""")
    assert holders()


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    ("cast", "change", "count"),
    [
        ("string", "delete from t where id = 77", 8999),
        ("symbol", "delete from t where id = 77", 8999),
        ("symbol", 'update t set email = "" where id = 77', 9000),
        ("string", 'n = t.upsert!(table([0] as p, [77] as id, ["x"] as email, [77] as v), keyColNames=`id)', 9000),
    ],
)
def test_a_compaction_erases_old_rows(kind: str, cast: str, change: str, count: int) -> None:
    create(kind, 9000, cast)
    assert run(OPEN + change + COMPACT + "exec count(*) from t where v = id") == str(count)
    assert holders() == []


@pytest.mark.parametrize(
    "change", ["n = dropColumns!(t, `email)", 'update t set email = ""', "n = replaceColumn!(t, `email, blob([`a]))"]
)
def test_a_column_leaves_a_small_file(change: str) -> None:
    create("OLAP", 200)
    run(OPEN + change)
    if "replace" in change:
        assert len(holders()) == 1
        run(OPEN + "n = dropColumns!(t, `email)")
    assert holders() == [] and run(OPEN + "exec sum(id + v) from t") == "40200"
    succeed("verify", "home")


def test_a_drop_beside_a_damaged_column_says_that_values_stay() -> None:
    create("OLAP", 200)
    file = Path("home", holders()[0])
    # The column `v` is the last one before the file's directory.
    flip(file, file.stat().st_size - 100)
    done = weir("--home", "home", "-c", OPEN + "n = dropColumns!(t, `email); exec sum(id) from t")
    assert done.stdout == "20100\n" and "the dropped values stay" in done.stderr


def test_a_compaction_erases_a_column_that_a_drop_had_to_leave() -> None:
    create("OLAP", 200)
    file = Path("home", holders()[0])
    flip(file, file.stat().st_size - 100)
    succeed("--home", "home", "-c", OPEN + "n = dropColumns!(t, `email)")
    flip(file, file.stat().st_size - 100)
    assert holders() and run(OPEN + COMPACT + "exec sum(v) from t") == "20100" and holders() == []


def test_a_second_compaction_writes_nothing() -> None:
    create("TSDB", 9000)
    run(OPEN + "delete from t where id = 77" + COMPACT)
    before = contents(Path("home/dfs"))
    run(COMPACT)
    assert contents(Path("home/dfs")) == before


def test_a_table_in_a_directory_is_compacted_by_its_handle() -> None:
    run(f"""id = 1..18000; rows = table(id % 2 as p, id, iif(id in [76, 77], "{SECRET}", "") as email)
        t = database("home/own", VALUE, 0 1, engine="TSDB").{KINDS["TSDB"]}.append!(rows)
        delete from t where id in [76, 77]""")
    assert len(holders()) == 2
    assert run('t = loadTable("home/own", `t); triggerTSDBCompaction(t); exec count(*) from t') == "17998"
    assert holders() == []


def test_a_chunk_that_is_gone_is_an_error() -> None:
    create("TSDB", 100)
    script = """chunk = exec chunkId from getChunksMeta(); triggerTSDBCompaction(chunk)
        dropDatabase("dfs://d"); triggerTSDBCompaction(chunk)"""
    done = weir("--home", "home", "-c", script)
    assert done.returncode == 1 and done.stderr.count("no `chunkId`") == 1


def test_a_compaction_keeps_rows_without_the_last_column_possible() -> None:
    append = "n = t.append!(table([0] as p, [1] as id))"
    run(f"""t = database("dfs://d", VALUE, 0 1).createPartitionedTable(table(1:0, `p`id`v, [INT, INT, INT]), `t, `p)
        {append}; {append}; {append}{COMPACT}{append}""")


@pytest.mark.parametrize(
    ("options", "call", "reason"),
    [
        ([], 'triggerTSDBCompaction("any")', "no `chunkId`"),
        ([], "triggerPKEYCompaction(NULL)", "not compacted"),
        (["--read-only"], "triggerTSDBCompaction(chunk)", "--read-only"),
        ([], "transaction { triggerTSDBCompaction(chunk) }", "transaction"),
        (
            [],
            'createUser("ann", "secret1"); grant("ann", TABLE_READ, "dfs://d/t"); login("ann", "secret1")\n'
            "triggerTSDBCompaction(chunk)",
            "NoPrivilege",
        ),
    ],
)
def test_a_call_that_cannot_compact_fails(options: list[str], call: str, reason: str) -> None:
    create("TSDB", 100)
    before = contents(Path("home/dfs"))
    script = f"chunk = (exec chunkId from getChunksMeta())[0]\n{call}\nprint(`done)"
    done = weir("--home", "home", *options, "-c", script)
    assert done.returncode == 1 and reason in done.stderr and "not compacted" in done.stderr
    assert contents(Path("home/dfs")) == before


def test_writers_wait_for_a_compaction() -> None:
    create("TSDB", 100)
    script = f"""def write() {{
            {OPEN} for (i in 1..20) t.append!(table([0] as p, [-i] as id, [""] as email, [i] as v))
        }}
        job = submitJob("write", "", write)
        for (i in 1..20) {{ {COMPACT} }}
        getJobReturn(job, true); {OPEN} exec count(*) from t"""
    assert run(script) == "120"


ROWS = f'table(1 2 as id, symbol(["{SECRET}", "kept"]) as email)'
TICKS = "enableTableShareAndPersistence(streamTable(1:0, `id`email, [INT, SYMBOL]), `ticks, false); go\n"
SEARCH = 'n = hape("start havenask")\n'
NOTES = "notes = createSearchTable(`notes, table(1:0, `id`email, [LONG, STRING]), `id)\n"
WIDE = 'w = createWideTable("shop", "users", "id", LONG)\n'
# The script that stores the value, the recipe, and a query of the remaining value.
RECIPES = {
    "time series": (
        f"""create database d keep 36500; create table d.t (ts timestamp, email varchar(20))
        insert into d.t values (1, '{SECRET}') (2, 'kept'); flush database d; insert into d.t values (3, '{SECRET}')""",
        "delete from d.t where ts in (1, 3); compact database d",
        "exec email from d.t",
    ),
    "MVCC": (
        f't = mvccTable({ROWS}, "home/old", `t)',
        """t = mvccTable((select * from loadMvccTable("home/old", `t) where id != 1), "home/new", `t)
        rmdir("home/old", true)""",
        'exec email from loadMvccTable("home/new", `t)',
    ),
    "stream": (
        f"{TICKS} n = ticks.append!({ROWS})",
        f"{TICKS} kept = select * from ticks where id != 1; dropStreamTable(`ticks); {TICKS} n = ticks.append!(kept)",
        f"{TICKS} exec email from ticks",
    ),
    "wide": (
        f'{WIDE} putRow(w, 1, {{email: "{SECRET}"}}); putRow(w, 2, {{email: "kept"}})',
        f"""kept = select * from loadWideTable("shop", "users") where id != 1
        dropWideTable("shop", "users"); {WIDE} n = w.append!(kept)""",
        '[(exec columnValue from loadWideTable("shop", "users"))[0]]',
    ),
    "search": (
        f"{SEARCH}{NOTES} n = notes.append!({ROWS})",
        f"""{SEARCH} kept = select * from loadSearchTable(`notes) where id != 1
        n = hape("delete table -t notes"); {NOTES} n = notes.append!(kept)""",
        f"{SEARCH} exec email from loadSearchTable(`notes)",
    ),
}


@pytest.mark.parametrize("kind", RECIPES)
def test_the_recipe_of_another_kind_of_table(kind: str) -> None:
    store, recipe, query = RECIPES[kind]
    run(store)
    assert holders()
    run(recipe)
    assert holders() == [] and run(query).splitlines()[-1] == '["kept"]'


@pytest.mark.parametrize(
    "query",
    [
        "count(email) n, sum(v) total from m interval(1m)",
        "last(email) n from m session(ts, 1m)",
        "count(*) n from m partition by email interval(1m)",
        "count(*) n from m partition by tbname state_window(email)",
    ],
)
def test_a_stream_forgets_a_deleted_string(query: str) -> None:
    # The value 2 is also the number that the stream gives to its first string.
    run(f"""create database d; use d; create stable m (ts timestamp, email varchar(20), v int) tags (g int);
        create stream s into o as select _wstart, {query};
        insert into t using m tags (1) values (1000, '{SECRET}', 2) (2000, 'kept', 2) (900000, 'kept', 2);
        flush database d;""")
    assert holders()
    run("""use d; delete from t where ts = 1000; delete from o;
        names = exec table_name from information_schema.ins_tables where stable_name = 'o';
        for (name in names) runScript("drop table `" + name + "`")
        compact database d;""")
    assert holders() == []
    assert run("use d; insert into t values (990000, 'new', 1); exec status from information_schema.ins_streams") == (
        '["ready"]'
    )


def test_a_dropped_column_of_a_super_table_is_erased() -> None:
    run(f"""create database d; create stable d.m (ts timestamp, email varchar(20), v int) tags (g int);
        insert into d.t using d.m tags (1) values (1000, '{SECRET}', 12); flush database d;""")
    assert holders()
    assert run("alter stable d.m drop column email; compact database d; exec sum(v) from d.m") == "12"
    assert holders() == []
