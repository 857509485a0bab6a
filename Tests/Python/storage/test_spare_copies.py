"""`weir recover` restores manifests and the image of the time-series journal from their spare copies."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from damaged_home import contents, flip, succeed, truncate, weir

SAMPLE = Path(__file__).parents[2] / "StoredFormats/8"
OPEN = "t = loadTable('dfs://m', `t)\n"
CREATE = """rows = table(1 2 as day, 10 20 as v, 1 2 as w)
t = database("dfs://m", VALUE, 1 2).createPartitionedTable(rows, `t, `day).append!(rows)"""
SERIES = """create database d; create stable d.s (ts timestamp, v int) tags (g int)
for (i in 1..30) { runScript("insert into d.c" + i + " using d.s tags (1) values (1, " + i + ")") }
flush database d; insert into d.c1 values (2, 1000); delete from d.c2"""


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(script: str, home: str = "home") -> str:
    return succeed("--home", home, "-c", script)


def overwrite(offset: int, data: bytes = b"\xa5") -> Callable[[Path], None]:
    def harm(path: Path) -> None:
        with path.open("r+b") as file:
            file.seek(offset)
            file.write(data)

    return harm


@pytest.mark.parametrize(
    "harm", [overwrite(7), overwrite(13), overwrite(40), truncate, Path.unlink], ids="mark sum body cut gone".split()
)
@pytest.mark.parametrize("name", ["dfs/keys/1.manifest", "files/local/database.manifest", "files/mvcc/m.tbl"])
def test_a_damaged_manifest_costs_no_row(name: str, harm: Callable[[Path], None]) -> None:
    shutil.unpack_archive(SAMPLE / "home.tar.gz", "home")
    harm(Path("home", name))
    assert weir("verify", "home").returncode == 1
    report = succeed("recover", "home", "new")
    assert "restored from its spare copy" in report and ("one write behind" in report) == (harm is Path.unlink)
    assert succeed("--home", "new", SAMPLE / "read.dos") == (SAMPLE / "expected.txt").read_text()


def test_a_spare_that_is_behind_keeps_its_files_and_is_reported() -> None:
    """The files are those of a crash between the renames of the manifest and of its spare."""
    run(CREATE)
    shutil.copytree("home/dfs", "before")
    run(OPEN + "delete from t where day = 1")
    shutil.copytree("before", "home/dfs", dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.manifest"))
    assert run(OPEN + "exec v from t") == "[20]\n"
    shutil.copytree("home", "damaged")
    overwrite(40)(Path("damaged/dfs/m/1.manifest"))
    assert "deleted or replaced are back" in succeed("recover", "damaged", "new")
    assert run(OPEN + "exec v from t", "new") == "[10,20]\n"
    # A write to another object removes those files, and renews the spare first.
    run("addValuePartitions(database('dfs://m'), [3])")
    files = contents(Path("home/dfs/m"))
    assert files["1.manifest.spare"] == files["1.manifest"] and not Path("home/dfs/m/1").exists()


def test_writes_beside_a_damaged_manifest_keep_its_spare() -> None:
    run(CREATE)
    truncate(Path("home/dfs/m/1.manifest"))
    run("u = database('dfs://m').createDimensionTable(table([1] as v), `u)")
    succeed("recover", "home", "new")
    assert run(OPEN + "exec v from t", "new") == "[10,20]\n"


@pytest.mark.parametrize(
    ("name", "write"), [("dfs/m/1.manifest.spare", OPEN + "delete from t"), ("series/spare1", "flush database d")]
)
def test_a_damaged_spare_gets_a_notice_until_it_is_replaced(name: str, write: str) -> None:
    run(f"{CREATE}\n{SERIES}")
    flip(Path("home", name))
    for done in weir("verify", "home"), weir("backup", "copy", "--home", "home"):
        assert done.returncode == 0 and f"{name}' is damaged" in done.stderr
    succeed("recover", "home", "new")
    run(write)
    assert weir("verify", "home").stderr == weir("verify", "new").stderr == ""


def test_a_drop_removes_the_spare() -> None:
    run(CREATE + "; dropTable(database('dfs://m'), `t); saveTable(database('local'), rows, `t); dropDatabase('local')")
    assert os.listdir("home/dfs/m") == ["database.manifest"] and not Path("local").exists()


def test_damage_anywhere_in_the_image_costs_no_row() -> None:
    run(SERIES)
    journal, size = Path("home/series/journal1.log"), Path("home/series/spare1").stat().st_size
    whole = journal.read_bytes()[:16384]
    for offset in [0, 19, *range(40, size, size // 6), size - 1]:
        journal.write_bytes(whole)
        overwrite(offset)(journal)
        assert weir("verify", "home").returncode == 1
        report = succeed("recover", "home", f"new{offset}")
        assert "restored from its spare copy" in report and "lost" not in report, report
        assert run("exec sum(v) from d.s", f"new{offset}") == "1463\n"


@pytest.mark.parametrize("is_killed", [False, True])
@pytest.mark.parametrize(
    "harm", [Path.unlink, lambda path: os.truncate(path, 512), overwrite(0, bytes(16384))], ids="gone cut zeros".split()
)
def test_a_lost_journal_costs_the_changes_since_the_flush(harm: Callable[[Path], None], is_killed: bool) -> None:
    run(SERIES)
    if is_killed:
        Path("home/series/length").unlink()
    harm(Path("home/series/journal1.log"))
    report = succeed("recover", "home", "new")
    assert "deleted ones may be back" in report and "lost changes that were made after the last flush: d.s" in report
    assert run("exec sum(v) from d.s", "new") == "465\n"


def test_each_flush_replaces_the_spare_of_the_image() -> None:
    run(SERIES + "; flush database d; compact database d")
    (journal,), (spare,) = Path("home/series").glob("journal*"), Path("home/series").glob("spare*")
    assert spare.name == journal.stem.replace("journal", "spare") and journal.read_bytes().startswith(
        spare.read_bytes()
    )


@pytest.mark.parametrize("is_written", [False, True])
def test_a_table_that_the_spare_of_its_database_lacks_is_rescued(is_written: bool) -> None:
    """The spare is that of a crash after the table's number was committed. The rescue gets the database itself."""
    run(CREATE.replace("dfs://m", "local"))
    run('database("local").createPartitionedTable(table([1] as day), `u, `day).append!(table([1] as day))')
    shutil.copytree("local", "dropped")
    run('dropTable(database("dropped"), `u)')
    shutil.copy("dropped/database.manifest", "local/database.manifest.spare")
    if is_written:
        run('loadTable("local", `t).append!(table([1] as day, [1] as v, [1] as w))')
    overwrite(30, b"XX")(Path("local/database.manifest"))
    succeed("recover", "local", "new")
    assert run('sort(database("new").getTables())') == ('["t","u"]\n' if is_written else '["recovered_2","t"]\n')


def test_the_first_write_keeps_a_new_directory() -> None:
    run(CREATE.replace("dfs://m", "local"))
    script = 't = loadTable("local", `t); mkdir("local/export"); t.append!(select * from t); exists("local/export")'
    assert run(script).endswith("true\n")


def test_damage_to_the_start_of_the_first_journal_costs_no_row() -> None:
    run(SERIES.replace("flush database d; ", ""))
    journal = Path("home/series/journal0.log")
    whole = journal.read_bytes()[:16384]
    # The second record ends the image, and has one byte.
    for offset in [0, 12, 19, 24, whole.index(b"W\x01\0\0\0") - 7, whole.index(b"W\x01\0\0\0") + 5]:
        journal.write_bytes(whole)
        overwrite(offset)(journal)
        assert weir("verify", "home").returncode == 1
        report = succeed("recover", "home", f"new{offset}")
        assert "restored from its spare copy" in report and "lost" not in report, report
        assert run("exec sum(v) from d.s", f"new{offset}") == "1463\n"


@pytest.mark.parametrize(
    ("blocked", "write", "name"),
    [
        ("dfs/m/1.manifest.spare.tmp", "delete from t where day = 1", "dfs/m/1.manifest"),
        ("series/spare.new", "flush database d", "series/journal*.log"),
    ],
)
def test_a_write_without_its_spare_gives_a_notice(blocked: str, write: str, name: str) -> None:
    """A directory in the place of its draft makes the disk refuse the spare."""
    script = f"{CREATE}\n{SERIES}\nmkdir(getHomeDir() + '/{blocked}'); {write}"
    done = weir("--home", "home", "-c", script)
    assert done.returncode == 0 and done.stderr.count(f"{name}' is stored without its spare copy (Is a directory)") == 1
    assert not list(Path("home", blocked).parent.glob("*spare*"))
    succeed("verify", "home")


@pytest.mark.parametrize("database", ["dfs://m", "local"])
@pytest.mark.parametrize("damaged", ["1.manifest", "2.manifest", "database.manifest", "database.manifest with older"])
def test_a_commit_to_several_tables_with_a_pending_version(database: str, damaged: str) -> None:
    """The files are those of a crash after the first table has got its version, and before the second one has."""
    folder = Path("home/dfs/m" if database == "dfs://m" else "local")
    spare = "home/.inventory/dfs*" if database == "dfs://m" else "local/database.manifest.spare"
    both = f"t = loadTable('{database}', `t); u = loadTable('{database}', `u)\n"
    run(
        CREATE.replace("dfs://m", database)
        + f"\ndatabase('{database}').createPartitionedTable(rows, `u, `day).append!(rows)\n"
        + f"backupDB('copies', '{database}')\n{both}update t set v = v + 1; update u set v = v + 1"
    )
    shutil.copytree(folder, "before")
    (spare_path,) = Path().glob(spare)
    older = spare_path.read_bytes()
    (folder / "2.manifest.tmp").mkdir()
    run(f"restoreDB('copies', '{database}')")
    (folder / "2.manifest.tmp").rmdir()
    shutil.copytree("before", folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.manifest*"))
    assert (folder / "2.manifest.spare").read_bytes() == Path("before/2.manifest").read_bytes()
    sums = "[sum(exec v from t), sum(exec v from u)]"
    assert run(both + sums) == "[30,30]\n"

    is_behind = damaged.endswith("older")
    if is_behind:
        spare_path.write_bytes(older)
    overwrite(30, b"XX")(folder / damaged.split()[0])
    report = succeed("recover", "home" if database == "dfs://m" else "local", "new")
    assert "restored from its spare copy" in report and "lost" not in report, report
    assert ("in only some" in report) == is_behind, report
    found = run(both + sums, "new") if database == "dfs://m" else run(both.replace("local", "new") + sums)
    assert found == ("[30,32]\n" if is_behind else "[30,30]\n")


@pytest.mark.parametrize("lost", [["m.tbl"], ["m.tbl", "m.sym"]], ids=["manifest", "symbols too"])
def test_an_unchanged_mvcc_table_that_loses_its_manifest(lost: list[str]) -> None:
    create = "t = mvccTable(table(1 2 as v), getHomeDir() + '/mvcc', `m)"
    run(create)
    for name in lost:
        Path("home/mvcc", name).unlink()
    for done in weir("verify", "home"), weir("--home", "home", "-c", create):
        assert done.returncode == 1 and "m.tbl' is missing" in done.stderr
    succeed("recover", "home", "new")
    assert run("exec v from loadMvccTable(getHomeDir() + '/mvcc', `m)", "new") == "[1,2]\n"


@pytest.mark.parametrize(("database", "folder"), [("dfs://m", "home/dfs/m"), ("local", "local")])
def test_damage_between_opening_and_writing_spoils_no_spare(database: str, folder: str) -> None:
    run(CREATE.replace("dfs://m", database))
    opening = OPEN.replace("dfs://m", database)
    damage = f"f = file('{folder}/database.manifest', 'r+'); f.seek(30); f.writeLine('XX'); f.close()\n"
    # A delete that finds no row takes the lock and writes nothing. The next write does not read the manifest again.
    run(opening + "delete from t where day = -1\n" + damage + "delete from t where day = 1")
    succeed("recover", "home" if database == "dfs://m" else "local", "new")
    query = "exec v from t"
    assert (
        run(opening + query, "new") if database == "dfs://m" else run("t = loadTable('new', `t)\n" + query)
    ) == "[20]\n"


def test_a_handle_of_a_removed_database_leaves_its_successor_alone() -> None:
    create = CREATE.replace("dfs://m", "local")
    run(create)
    script = f"""old = loadTable("local", `t); rmdir("local", true); {create}
        database("local").createPartitionedTable(rows, `u, `day).append!(rows); old.append!(rows)"""
    assert "no longer there" in weir("--home", "home", "-c", script).stderr
    assert run('[sum(exec v from loadTable("local", `t)), sum(exec v from loadTable("local", `u))]') == "[30,30]\n"
