"""Stored tables, stream tables and engines do not grow with their age, and old partitions expire."""

import os
import subprocess
from datetime import datetime, timedelta, timezone

import pytest

from conftest import BINARY

# Only the process that writes drops what has expired.
WRITE = 'n = addValuePartitions(database("dfs://d"), [today() + 1]);'
# A time zone in which it is about noon, so that no test meets midnight.
HOURS_WEST = datetime.now(timezone.utc).hour - 12
DAYS = """db = database("dfs://d", VALUE, [today()])
    ages = 0..45; rows = table(today() - ages as day, ages as age)
    t = db.createPartitionedTable(rows, `t, `day).append!(rows)
    """
DROPPED = 'concat((0..45)[!((0..45) in exec age from loadTable("dfs://d", `t))], " ")'


def weir(folder, script, config="", options=(), status=0):
    (folder / "weir.cfg").write_text(config + "\n")
    command = [BINARY, "--no-init", "--home", "home", "--config", "weir.cfg", *options, "-c", script]
    environment = os.environ | {"TZ": f"Etc/GMT{HOURS_WEST:+d}"}
    run = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=300)
    assert run.returncode == status, run.stderr
    return run


def numbers(run):
    return [int(word) for word in run.stdout.replace('"', "").split()]


def files(folder):
    return {path: path.stat().st_size for path in (folder / "home/dfs").rglob("c*.*")}


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("engine", "options", "write"),
    [
        ("TSDB", ", sortColumns=`name`id, keepDuplicates=LAST", "append!(new)"),
        ("TSDB", ", sortColumns=`name`id, keepDuplicates=FIRST", "append!(new)"),
        ("TSDB", ", sortColumns=`v`id", "upsert!(new, keyColNames=`id)"),
        ("PKEY", ", primaryKey=`part`name", "append!(new)"),
        ("OLAP", "", "upsert!(new, ignoreNull=true, keyColNames=`name)"),
    ],
)
def test_a_small_write_by_key_writes_little(tmp_path, engine, options, write):
    rows = 'def batch(id) { return table(take(1, size(id)) as part, id, "k" + id as name, rand(1.0, size(id)) as v) }\n'
    create = f'database("dfs://d", VALUE, [1], engine="{engine}")'
    create += f".createPartitionedTable(batch(0..1), `t, `part{options})"
    weir(tmp_path, f"{rows} t = {create}.append!(batch(1..20000))")
    before = files(tmp_path)
    script = f"""{rows} t = loadTable("dfs://d", `t)
        for (k in 1..10) {{ new = batch([k * 1500, 20000 + k]); t.{write} }}
        exec count(*) from t"""
    assert numbers(weir(tmp_path, script)) == [20010]
    after = files(tmp_path)
    assert before.keys() <= after.keys() and sum(after.values()) - sum(before.values()) < 100_000


def test_replaced_rows_do_not_pile_up(tmp_path):
    rows = "def batch(id) { return table(take(1, size(id)) as part, id, rand(1.0, size(id)) as v) }\n"
    create = 'database("dfs://d", VALUE, [1], engine="PKEY")'
    create += ".createPartitionedTable(batch(0..1), `t, `part, primaryKey=`part`id)"
    weir(tmp_path, f"{rows} t = {create}.append!(batch(0..39999))")
    size = sum(files(tmp_path).values())
    weir(tmp_path, f'{rows} t = loadTable("dfs://d", `t); for (k in 0:9) t.append!(batch(k * 4000 + 0..3999))')
    assert sum(files(tmp_path).values()) < 1.7 * size


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(
    ("create", "write"),
    [
        ("enableTableShareAndCachePurge(streamTable(1:0, `id`v, [SYMBOL, INT]), `t, 2000); go", "t.append!(new)"),
        ("t = keyedTable(`id, 1:0, `id`v, [SYMBOL, INT])", "delete from t where v > 10; t.append!(new)"),
        ("t = keyedTable(`v, 1:0, `id`v, [SYMBOL, INT])", "t.append!(new)"),
    ],
)
@pytest.mark.parametrize("kind", ["string", "symbol"])
def test_symbols_of_lost_rows_are_forgotten(tmp_path, create, write, kind):
    script = f"""{create}
        for (k in 0:50) {{ new = table({kind}("order" + (k * 2000 + 1..2000)) as id, 1..2000 as v); {write} }}
        print(exec max(symbolCode(id)) from t); print(exec sum(v) from t where id = "order99999")"""
    greatest_code, found = numbers(weir(tmp_path, script))
    assert greatest_code < 50_000 and found == 1999


@pytest.mark.parametrize(
    "removal",
    ["dropPartition(db, today() - 0..45, `t)", "delete from t", "dropTable(db, `t)", "truncate('dfs://d', `t)"],
)
def test_no_empty_directory_stays(tmp_path, removal):
    weir(tmp_path, DAYS + removal)
    assert [path for path in (tmp_path / "home/dfs").glob("*/*") if path.is_dir()] == []


@pytest.mark.parametrize("statement", ["{}", "transaction {{ other.append!(table(k as id)); {} }}"])
def test_the_symbol_file_of_an_mvcc_table_forgets_deleted_rows(tmp_path, statement):
    """Each of the 100,000 strings takes 16 bytes. Later processes go on with the new file."""
    create = 'mvccTable(1:0, `name`id, [SYMBOL, LONG], "db", "t"); mvccTable(1:0, [`id], [INT], "db", "other"); 0'
    load = 't = loadMvccTable("db", "t"); other = loadMvccTable("db", "other");'
    step = 'id = k * 10000 + 0..9999; t.append!(table("order" + (1000000 + id) as name, id));'
    step += statement.format("delete from t where id < k * 10000 + 9000")
    check = 'exec sum(name == "order" + (1000000 + id)) from t'
    weir(tmp_path, create)
    for steps in ["0:3", "3:4", "4:10"]:
        assert numbers(weir(tmp_path, f"{load} for (k in {steps}) {{ {step} }}; {check}")) == [1000]
        assert (tmp_path / "db/t.sym").stat().st_size < 16 * 45_000
    assert numbers(weir(tmp_path, load + check)) == [1000]


def test_partitions_expire_in_a_band_of_ten_days(tmp_path):
    assert numbers(weir(tmp_path, f"{DAYS} setRetentionPolicy(db, 720); {DROPPED}")) == list(range(31, 41))
    assert len([path for path in (tmp_path / "home/dfs").glob("*/*") if path.is_dir()]) == 36


def store_policy(folder, days):
    """Stores a policy at a simulated time at which nothing has expired."""
    weir(folder, DAYS)
    weir(folder, f'setRetentionPolicy(database("dfs://d"), {days * 24})', options=["--simulate"])


def test_the_first_check_waits_for_the_end_of_a_transaction(tmp_path):
    store_policy(tmp_path, 10)
    locking = 'def f() { return 1 }; transaction { addFunctionView(f); runScript("x = 1") };'
    run = weir(tmp_path, locking + DROPPED)
    assert run.stderr == "" and numbers(run) == list(range(11, 21))


@pytest.mark.parametrize("write", [WRITE + DROPPED, WRITE], ids=["before the next statement", "at the end"])
def test_a_stored_policy_deletes_when_a_process_writes(tmp_path, write):
    store_policy(tmp_path, 10)
    assert numbers(weir(tmp_path, DROPPED)) == []
    assert numbers(weir(tmp_path, write)) == (list(range(11, 21)) if DROPPED in write else [])
    assert numbers(weir(tmp_path, DROPPED)) == list(range(11, 21))


def test_a_simulated_clock_drops_only_what_the_real_one_would(tmp_path):
    """The simulated band moves from the ages 43 to 52 down to 25 to 34. The real one has 31 to 40."""
    store_policy(tmp_path, 30)
    start = (datetime.now(timezone.utc) - timedelta(days=12)).strftime("%Y.%m.%dT%H:%M:%S")
    script = f"{WRITE} print({DROPPED} + ' -1'); sleep(18 * 86400000); print({DROPPED})"
    assert numbers(weir(tmp_path, script, options=["--simulate", "--simulate-at", start])) == [-1, *range(31, 41)]


def test_a_ttl_counts_from_the_real_time_of_a_simulated_start(tmp_path):
    count = """create database if not exists d;
        print(exec count(*) from information_schema.ins_tables where db_name = 'd');"""
    weir(tmp_path, "create database d; create table d.t (ts timestamp, v int) ttl 1", options=["--simulate"])
    month = f"{count} sleep(15 * 86400000); flush database d; sleep(15 * 86400000); {count}"
    rule = "ttlChangeOnWrite=true"
    assert numbers(weir(tmp_path, month, rule, ["--simulate"])) == [1, 1]
    assert numbers(weir(tmp_path, count, rule)) == [1]
    assert numbers(weir(tmp_path, f"sleep(1000); {count}", rule + "\nttlUnit=1")) == [0]


def test_tags_stay_with_their_tables_while_thousands_come_and_go(tmp_path):
    script = """create database d; use d; create stable m (ts timestamp, v int) tags (g int);
        create table first using m tags (-1);
        for (k in 0..4) {
          ids = string(k * 1000 + 0..999)
          runScript("create table " + concat("p" + ids + " using m tags (" + ids + ")", " "))
          runScript("insert into first values (1, 1) p" + ids[7] + " values (1, 2)")
          print(exec sum(g * v) from m)
          runScript("drop table " + concat("p" + ids, ", "))
        }
        insert into last using m tags (9) values (1, 3); print(exec sum(g * v) from m)"""
    assert numbers(weir(tmp_path, script)) == [13, 2013, 4013, 6013, 8013, 26]


def test_hours_expire_at_a_later_level(tmp_path):
    script = """now = datehour(now()); rows = table(1 2 1 2 as id, now - 0 10 100 300 as hour, 0 10 100 300 as age)
        db = database("dfs://d", COMPO, [database("", HASH, [INT, 2]), database("", VALUE, [now])])
        t = db.createPartitionedTable(rows, `t, `id`hour).append!(rows)
        plain = db.createDimensionTable(rows, `plain).append!(rows)
        setRetentionPolicy(db, 5, 1); print(concat(sort(exec age from t), " "), exec count(*) from plain)"""
    assert numbers(weir(tmp_path, script)) == [0, 300, 4]


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("db, 0", "positive"),
        ("db, 36", "multiple of 24"),
        ("db, 24, 1", "`retentionDimension` must be 0 to 0"),
        ("db, 192, 0, 24", "by more than 168"),
        ('database("dfs://e", VALUE, 1..2), 24', "DATE or DATEHOUR"),
        ('database("local", VALUE, [today()]), 24', "only a `dfs://` database"),
    ],
)
def test_an_invalid_policy_is_rejected(tmp_path, arguments, words):
    script = f'db = database("dfs://d", VALUE, [today()]); setRetentionPolicy({arguments})'
    assert words in weir(tmp_path, script, status=1).stderr


@pytest.mark.skipif(int(os.environ.get("WEIR_TEST_SCALE", 1)) <= 1, reason="writes 500 MB")
def test_columns_that_were_read_do_not_stay_mapped(tmp_path):
    script = """rows = table(take(0, 33000) as day); for (k in 0:20) rows["x" + k] = rand(1.0, 33000)
        t = database("dfs://a", VALUE, 0..94).createPartitionedTable(rows, `t, `day)
        for (one in 0:95) { rows[`day] = take(one, 33000); t.append!(rows); read = select * from t where day = one }
        sum(file("/proc/self/maps").readLines(70000) like "%.table/%")"""
    assert numbers(weir(tmp_path, script))[0] <= 1800
