"""The log that takes the small writes to a `dfs://` table."""

import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest

from conftest import BINARY
from damaged_home import contents, flip, succeed, weir

OPEN = 't = loadTable("dfs://d", `t)\n'
ROWS = 'def rows(ids) { return table(ids % 4 as part, ids as id, blob("secret" + ids + "!") as note) }\n'
APPENDS = "for (k in 0:20) t.append!(rows(8 * k + 1..8))\n"
TOTALS = "print(exec count(*) from t); print(exec sum(id) from t)"
ENGINES = {"OLAP": "", "TSDB": ", sortColumns=`id", "PKEY": ", primaryKey=`part`id"}


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(script, *options, home="home"):
    return succeed("--home", home, *options, "-c", ROWS + OPEN + script)


def create(engine="OLAP"):
    database = f'database("dfs://d", VALUE, 0..3, engine="{engine}")'
    succeed(
        "--home", "home", "-c", f"{ROWS}t = {database}.createPartitionedTable(rows(1..2), `t, `part{ENGINES[engine]})"
    )


def logs(home="home"):
    return list(Path(home).glob("dfs/d/*.table-changes"))


@contextmanager
def killed_after(script):
    command = [BINARY, "--home", "home", "-c", ROWS + OPEN + script + '\nprint("done"); sleep(60000)']
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout.readline() == "done\n"
            yield
        finally:
            process.kill()


@pytest.mark.parametrize("engine", ENGINES)
def test_small_writes_make_no_files_and_survive_a_kill(engine):
    create(engine)
    with killed_after(APPENDS):
        assert len(logs()) == 1 and len(list(Path("home").glob("**/cols.*"))) == 4
        assert run(TOTALS, "--read-only") == "160\n12880\n"
    before = contents(Path("home/dfs"))
    assert run(TOTALS) == "160\n12880\n" and contents(Path("home/dfs")) == before
    succeed("verify", "home")
    assert run("t.append!(rows(161..162));" + TOTALS) == "162\n13203\n" and not logs()
    assert run(TOTALS) == "162\n13203\n"
    succeed("verify", "home")


def test_an_orderly_end_leaves_no_log():
    create()
    run(APPENDS)
    assert not logs() and run(TOTALS) == "160\n12880\n"


@pytest.mark.parametrize(
    "change",
    [
        "delete from t where id = 150",
        'update t set note = blob("x") where id = 150',
        "dropColumns!(t, `note)",
        'dropPartition(database("dfs://d"), 2, `t)',
        'dropTable(database("dfs://d"), `t); t = NULL',
    ],
)
def test_an_olap_table_erases_logged_values_at_once(change):
    create()
    with killed_after(APPENDS + change):
        stored = b"".join(path.read_bytes() for path in Path("home/dfs").rglob("*") if path.is_file())
        assert b"secret150!" not in stored and not logs()
        assert b"secret151!" in stored or change.startswith(("dropColumns", "dropTable"))


def test_a_backup_has_the_logged_rows():
    create()
    with killed_after(APPENDS + 'n = backupHome("copy")'):
        assert logs("copy")
    assert run(TOTALS, home="copy") == "160\n12880\n"


@pytest.mark.parametrize("damage", ["flipped", "missing"])
def test_a_damaged_log_is_reported_and_a_rescue_keeps_the_earlier_writes(damage):
    create()
    with killed_after(APPENDS):
        (log,) = logs()
    flip(log, log.stat().st_size // 2) if damage == "flipped" else log.unlink()
    for done in weir("--home", "home", "-c", OPEN), weir("verify", "home"):
        assert done.returncode == 1 and log.name in done.stderr
    assert "lost its latest small writes" in succeed("recover", "home", "rescued")
    count, total = map(int, run(TOTALS, home="rescued").split())
    assert count % 8 == 0 and total == count * (count + 1) // 2
    assert 8 < count < 160 if damage == "flipped" else count == 8
    succeed("verify", "rescued")


def test_a_write_to_another_table_keeps_the_files_that_a_rescue_needs():
    create()
    with killed_after(APPENDS):
        (log,) = logs()
    run('u = database("dfs://d").createDimensionTable(rows(1..2), `u)')
    log.unlink()
    succeed("recover", "home", "rescued")
    assert run(TOTALS, home="rescued") == "8\n36\n"


def test_a_delete_after_a_kill_erases_the_files_that_the_log_had_replaced():
    create()
    with killed_after(APPENDS):
        pass
    run("delete from t where id = 2")
    assert not any(b"secret2!" in path.read_bytes() for path in Path("home/dfs").rglob("*") if path.is_file())


def test_the_end_of_a_process_leaves_a_removed_database_alone():
    table = 'database("local", VALUE, 0..3).createPartitionedTable(rows(1..2), `t, `part)'
    succeed("--home", "home", "-c", f'{ROWS}t = {table}\n{APPENDS}rmdir("local", true)')
    assert not Path("local").exists()


def test_the_sample_with_a_log_opens():
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/table-log/home.tar.gz", "home")
    assert logs() and run(TOTALS) == "160\n12880\n"
    succeed("verify", "home")
