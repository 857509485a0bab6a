"""An argument that affects stored data works, or gives a warning or an error. A failed backup is reported."""

import resource
import signal
import subprocess

import pytest

from conftest import BINARY

SETUP = """m = table(1 1 2 as d, 5 5 6 as k, 10 20 30 as v); saveText(m, "m.csv")
    db = database("dfs://d", VALUE, 1..2); t = db.createPartitionedTable(m, `t, `d).append!(m)
    keys = database("dfs://keys", VALUE, 1..2, engine="PKEY"); n = backupDB("copy", "dfs://d")
    go
    """


def weir(folder, script, file_bytes=None):
    def limit():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (file_bytes, file_bytes))

    command = [BINARY, "--no-init", "--home", "home", "-c", script]
    return subprocess.run(
        command, cwd=folder, capture_output=True, text=True, timeout=120, preexec_fn=limit if file_bytes else None
    )


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("x = keys.createPartitionedTable(m, `p, `d, sortColumns=`d`k)", "(d, k) is the primary key of p"),
        ("x = keys.createDimensionTable(m, `p, sortColumns=`k, keepDuplicates=LAST)", "(k) is the primary key"),
        ('x = loadTextEx(keys, `p, `d, "m.csv", sortColumns=`d`k)', "(d, k) is the primary key"),
        ('x = database(, VALUE, 1 2, engine="TSDB")', "`engine` has no effect"),
        ('x = database("dfs://d", VALUE, 1..2, chunkGranularity="DATABASE")', "`chunkGranularity` has no effect"),
        ("x = database(, VALUE, 1 2).createPartitionedTable(m, `p, `d, sortColumns=`k)", "`sortColumns` has no effect"),
        ('x = loadTextEx(db, `t, `k, "m.csv")', "`partitionColumns` has no effect"),
        ('x = loadTextEx(db, `t, `d, "m.csv", sortColumns=`k)', "`sortColumns` has no effect"),
        ("x = t.replaceColumn!(`v, 1.5 2.5 3.5)", "only the type of `newCol`"),
        ('x = backup("rows", <select * from t>, partition=1)', "`partition` has no effect"),
        ('x = backup("rows", <select * from t>, snapshot=true)', "`snapshot` has no effect"),
        ('x = backupDB("s3://bucket", "dfs://d")', "nothing is sent to S3"),
        ('x = restore("copy", "dfs://d", `t, "/1", snapshot=true)', "`snapshot` has no effect"),
        ('x = restore("copy", "dfs://d", `t, "/7")', "no partition like '/7'"),
        ('x = restoreDB("copy", "dfs://d", keyPath="key.pem")', "`keyPath` has no effect"),
        ('update t set v = 0; x = migrate("copy")', "the table t of dfs://d was not restored"),
        (
            'days = database("dfs://days", VALUE, [2024.01.01]); '
            "x = days.createPartitionedTable(table([2024.01.01] as d), `t, `d); dropPartition(days, 2024.01M, `t)",
            "only the partition of its first day",
        ),
    ],
)
def test_a_warning(tmp_path, script, words):
    run = weir(tmp_path, SETUP + script)
    assert run.returncode == 0 and words in run.stderr and len(run.stderr.splitlines()) == 1, run.stderr


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("x = db.createPartitionedTable(m, `p, `d, keepDuplicates=LAST)", "needs `sortColumns`"),
        ('create table "dfs://d"."p" (d INT) partitioned by d, keepDuplicates=FIRST', "needs `sortColumns`"),
        ('create table "dfs://d"."p" (d INT not null) partitioned by d', "does not enforce the `not null` of `d`"),
        ("keys.createPartitionedTable(m, `p, `d, primaryKey=`d`k, keepDuplicates=ALL)", "cannot be ALL"),
        ('create table "dfs://keys"."p" (d INT) partitioned by d, primaryKey=`d, keepDuplicates=FIRST', "be FIRST"),
        ('create table "dfs://d"."p" (d INT) partitioned by d, encryptMode="aes_128_ctr"', "not encrypted"),
        ('backupDB("copy", "dfs://d", "key.pem")', "not encrypted"),
        ('backupTable("copy", "dfs://d", `t, "key.pem")', "not encrypted"),
        ('backup("rows", <select k, v from t>)', "must select the partitioning column `d`"),
        ("dropPartition(db, 1.6, `t)", "must have values of type INT, got 1.6"),
        ('database("dfs://new", VALUE, 1..2, [`here])', "each of the 2 partitions"),
        (
            'x = db.createDimensionTable(m, `u); n = backupDB("copy", "dfs://d"); migrate("copy", newTableName=`p)',
            "needs `backupTableName`",
        ),
        (
            's = database("dfs://s", VALUE, 1..2, engine="TSDB").createPartitionedTable(m, `p, `d, sortColumns=`d`k)'
            '.append!(m); n = backupDB("copy", "dfs://s"); restoreDB("copy", "dfs://s", "dfs://keys")',
            "would be merged",
        ),
    ],
)
def test_an_error_that_changes_nothing(tmp_path, script, words):
    run = weir(tmp_path, SETUP + script)
    assert run.returncode == 1 and words in run.stderr, run.stderr
    state = """[size(loadTable("dfs://d", `t)), existsTable("dfs://d", `p), existsTable("dfs://keys", `p),
        existsDatabase("dfs://new")]"""
    assert weir(tmp_path, state).stdout == "[3,0,0,0]\n"


def test_hints_and_honoured_arguments_give_no_warning(tmp_path):
    script = """x = keys.createPartitionedTable(m, `p, `d, {v: "delta"}, primaryKey=`d`k, keepDuplicates=LAST)
        x = loadTextEx(db, `t, `D, "m.csv", atomic=true); n = backup("copy", "dfs://d", true, true, true)
        x = restore("copy", "dfs://d", `t, "%", true, , true, true); dropPartition(db, 1.0, `t, true); size(t)"""
    run = weir(tmp_path, SETUP + script)
    assert (run.stdout, run.stderr) == ("2\n", "")


LARGE = "big = db.createPartitionedTable(table(1:0, `d`v, [INT, DOUBLE]), `u, `d)\n"
GROWTH = 'n = loadTable("dfs://d", `u).tableInsert(table(take(1, 50000) as d, rand(1.0, 50000) as v))\n'


def test_a_first_backup_that_fails_is_unfinished(tmp_path):
    assert weir(tmp_path, SETUP + LARGE + GROWTH).stderr == ""
    for folder in ["copy", "fresh"]:
        assert "File too large" in weir(tmp_path, f'backupDB("{folder}", "dfs://d")', file_bytes=50_000).stderr
        for call in ['checkBackup("{}", "dfs://d")', 'restoreDB("{}", "dfs://d")', 'migrate("{}")']:
            assert "is unfinished" in weir(tmp_path, call.format(folder)).stderr
    assert weir(tmp_path, 'x = restoreTable("copy", "dfs://d", `t)').stderr == ""
    assert weir(tmp_path, 'n = backupDB("copy", "dfs://d"); size(checkBackup("copy", "dfs://d"))').stdout == "0\n"


def test_a_later_backup_that_fails_leaves_the_earlier_one(tmp_path):
    changes = 'n = backupDB("copy", "dfs://d"); update t set v = 0\n'
    assert weir(tmp_path, SETUP + LARGE + changes + GROWTH).stderr == ""
    assert "File too large" in weir(tmp_path, 'backupDB("copy", "dfs://d")', file_bytes=50_000).stderr
    restore = """x = restoreDB("copy", "dfs://d")
        [(exec sum(v) from loadTable("dfs://d", `t)), size(loadTable("dfs://d", `u))]"""
    assert weir(tmp_path, restore).stdout == "[60,0]\n"
