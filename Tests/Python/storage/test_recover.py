"""`weir recover`, and the drops, restores and backups of damaged objects."""

import json
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

from conftest import BINARY, Server
from damaged_home import ENABLE, SEARCH, WRITE, contents, flip, succeed, truncate, weir

SAMPLES = Path(__file__).parents[2] / "StoredFormats"
SERIES = "create database d; create table d.t (ts timestamp, v int);"
DFS = """db = database("dfs://m", VALUE, 1 2); rows = table(1 2 as day, 10 20 as v)
for (name in `t`u) db.createPartitionedTable(rows, name, `day).append!(rows)
"""
T, U = "exec v from loadTable('dfs://m', `t)", "exec v from loadTable('dfs://m', `u)"
MARK = 0x1B2C3D4E


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def run(script: str, home: str = "home") -> str:
    return succeed("--home", home, "-c", script)


def values(query: str, home: str = "home", opening: str = "") -> list[int]:
    return sorted(json.loads(run(f"{opening}\nx = {query}; print(toStdJson(x))", home)))


def error(script: str) -> str:
    done = weir("--home", "home", "-c", script)
    assert done.returncode == 1, done
    return done.stderr


def limited(limit: str, *words: str) -> subprocess.CompletedProcess[str]:
    command = ["bash", "-c", f'trap "" XFSZ; ulimit {limit}; exec "$@"', "-", str(BINARY), *words]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def file(pattern: str) -> Path:
    return sorted(Path("home").glob(pattern))[0]


def flip_at(pattern: str, needle: bytes) -> None:
    flip(file(pattern), file(pattern).read_bytes().index(needle))


LOGS = {
    "series/*.log": (SERIES, "", "insert into d.t values (i, i)", "exec v from d.t"),
    "wide/**/*.log": ("t = createWideTable(`i, `w, `v, LONG)", "t = loadWideTable(`i, `w)", "putRow(t, i, {a: 1})", ""),
    "persistence/*/data0.log": ("", ENABLE.replace("false", "false, false") + "t = objByName(`ticks)", "", ""),
    "search/**/*.log": (
        SEARCH + "t = createSearchTable(`n, table(1:0, [`v], [LONG]), `v)",
        SEARCH + "t = loadSearchTable(`n)",
        "",
        "",
    ),
}


@pytest.mark.parametrize("pattern", LOGS)
def test_a_log_ends_at_a_bad_record_unless_it_is_skipped(pattern: str) -> None:
    creation, opening, write, query = LOGS[pattern]
    run(f"{creation or opening}\nfor (i in [1, 2, {MARK}, 4, 5]) {{ {write or 't.append!(table([i] as v))'} }}")
    flip_at(pattern, str(MARK).encode() if pattern.startswith("search") else MARK.to_bytes(4, "little"))
    report = succeed("recover", "home", "stopped")
    assert "2 readable records after it are left out" in report and str(file(pattern)) in report
    assert values(query or "exec v from t", "stopped", opening) == [1, 2]
    assert "may have been a delete" in succeed("recover", "home", "skipped", "--skip-bad-records")
    assert values(query or "exec v from t", "skipped", opening) == [1, 2, 4, 5]


def test_rows_after_a_skipped_record_reach_no_other_child() -> None:
    run("""create database d; create stable d.s (ts timestamp, v int) tags (g int)
        create table d.early using d.s tags (1); create table d.unlucky using d.s tags (2)
        insert into d.late using d.s tags (3) values (1, 3)
        insert into d.unlucky values (2, 2) d.early values (2, 1)""")
    flip_at("series/*.log", b"unlucky")
    assert "d.s: lost 1 inserted row" in succeed("recover", "home", "new", "--skip-bad-records")
    assert values("exec g * 10 + v from d.s", "new") == [11, 33]


def test_a_table_whose_name_is_damaged_is_reported() -> None:
    run(f"""{SERIES} create table d.second (ts timestamp, v int)
        insert into d.t values (1, 1) d.second values (1, 1); insert into d.t values (2, 2)""")
    flip(file("series/*.log"), file("series/*.log").read_bytes().rindex(b"second"))
    report = succeed("recover", "home", "new", "--skip-bad-records")
    assert values("exec v from d.second", "new") == [] and "d.second" in report and "d.t" in report


def test_a_bad_block_costs_only_its_rows() -> None:
    run(f"""{SERIES} create stream s into d.o as select _wstart, count(*) n from d.t interval(1s)
        seriesTable("d.t").append!(table(timestamp(0..9999) as ts, rand(1000000, 10000) as v)); flush database d
        delete from d.t where ts < 10""")
    flip(max(Path("home").glob("series/*.segment"), key=lambda path: path.stat().st_size))
    assert "the table d.t, from 1970.01.01T00:00:00.000 to" in weir("verify", "home").stderr
    report = succeed("recover", "home", "new")
    lost = sorted(set(range(10, 10000)) - set(values("exec cast(ts as bigint) from d.t", "new")))
    assert len(lost) == 1024 and f"d.t: lost 1024 flushed rows from 1970.01.01T00:00:{lost[0] / 1000:06.3f}" in report
    run("resume stream s; insert into d.t values (20000, 1) (30000, 1)", "new")
    assert values("exec n from d.o where _wstart = 20000", "new") == [1]


@pytest.mark.parametrize("drop", ["drop table d.t", "drop database d"])
def test_a_refused_table_holds_back_flushes_until_it_is_dropped(drop: str) -> None:
    run(f"""{SERIES} insert into d.t values (1, 1); flush database d; insert into d.t values (1, 2)
        create database e; create table d.u (ts timestamp, v int)""")
    file("series/*.segment").unlink()
    assert values("exec v from d.u", opening="insert into d.u values (1, 7)") == [7]
    for script in ["select count(*) from d.t", "insert into d.t values (9, 9)", "flush database e"]:
        assert "weir recover" in error(script)
    run(f"{drop}; flush database e")
    succeed("verify", "home")


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("harm", [flip, Path.unlink])
@pytest.mark.parametrize("pattern", ["dfs/m/1.manifest", "dfs/m/1/1.table/*"])
@pytest.mark.parametrize(
    "cure",
    [
        "restoreDB('copies', 'dfs://m')",
        "restore('copies', 'dfs://m', `t, '%')",
        "dropTable(database('dfs://m'), `t); restoreTable('copies', 'dfs://m', `t)",
        "dropDatabase('dfs://m'); restoreDB('copies', 'dfs://m')",
    ],
)
def test_a_damaged_table_is_restored(harm, pattern: str, cure: str) -> None:
    run(DFS + "backupDB('copies', 'dfs://m')")
    harm(file(pattern))
    run(cure)
    assert len(list(Path("home").glob("dfs/**/c*"))) == 4
    assert values(f"({T}).join({U})") == [10, 10, 20, 20]
    succeed("verify", "home")


@pytest.mark.parametrize("harm", [flip, truncate, Path.unlink])
def test_a_restore_repairs_the_manifest_of_its_database(harm) -> None:
    run(DFS + "backupDB('copies', 'dfs://m'); delete from loadTable('dfs://m', `t)")
    harm(file("dfs/m/database.manifest"))
    assert values(f"({T}).join({U})", opening="r = restoreDB('copies', 'dfs://m')") == [10, 10, 20, 20]
    succeed("verify", "home")


@pytest.mark.parametrize("harm", [flip, Path.unlink])
def test_an_old_spare_manifest_costs_no_table(harm) -> None:
    run(DFS + "backupDB('copies', 'dfs://m')")
    spare = file(".inventory/dfs*").read_bytes()
    run("rows = table([7] as v); database('dfs://m').createTable(rows, `late).append!(rows)")
    file(".inventory/dfs*").write_bytes(spare)
    harm(file("dfs/m/database.manifest"))
    if harm is flip:
        assert values("exec v from loadTable('dfs://m', `late)", opening="r = restoreDB('copies', 'dfs://m')") == [7]
    else:
        before = contents(Path("home/dfs"))
        assert "dropDatabase" in error("restoreDB('copies', 'dfs://m')")
        assert contents(Path("home/dfs")) == before


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    "harm", [flip, lambda path: flip(path, 2), truncate, Path.unlink], ids="bit mark cut gone".split()
)
def test_an_old_spare_manifest_costs_no_partition(harm) -> None:
    keys = ["-9 -2 3 4 10", '["a", "b.c", "d_e", "f g", "ü"]', "2024.01.30 + 0..4", "2024.11M + 0..4"]
    keys += ["datehour(0..4)", "09:58m + 0..4"]
    cases = [(kind, key) for kind in ("VALUE", "RANGE") for key in keys]
    creation, growth = "", ""
    for number, (kind, key) in enumerate(cases):
        start = f"k = {key}; rows = table(k[0 3] as k, 1 2 as v); name = 'dfs://d{number}'\n"
        creation += f"{start}database(name, {kind}, k[0:2]).createPartitionedTable(rows, `t, `k)\n"
        growth += start + "addRangePartitions(database(name), k[1:])\n" * (kind == "RANGE")
        growth += "loadTable(name, `t).append!(rows).append!(table(k[1:2] as k, [4] as v))\n"
    run(creation)
    shutil.copytree("home/.inventory", "older")
    run(growth)
    shutil.copytree("older", "home/.inventory", dirs_exist_ok=True)
    query = "\n".join(f"select * from loadTable('dfs://d{number}', `t) order by v" for number in range(len(cases)))
    whole = run(query)
    for manifest in Path("home").glob("dfs/*/database.manifest"):
        harm(manifest)
    report = succeed("recover", "home", "new")
    assert "lost" not in report and ("spare copy" in report) == (harm in (truncate, Path.unlink))
    assert run(query, "new") == whole


def test_rmdir_counts_as_a_drop() -> None:
    run(SERIES + ENABLE + DFS + DFS.replace("://m", "://m2"))
    removals = (
        "rmdir('home/dfs/m/', true); rmdir(getHomeDir() + '/persistence', true); rmdir('home/series', true, true)"
    )
    shutil.move("home/dfs/m2", "away")
    run(f"{removals}\n{DFS}")
    assert "dfs://m2" in weir("verify", "home").stderr
    shutil.move("away", "home/dfs/m2")
    run("backupHome('copy')")


@pytest.mark.parametrize("new", [[1, 2], [2]])
def test_an_edited_view_is_no_damage(new: list[int]) -> None:
    run("def f() { return [1] }; addFunctionView(f)")
    view = file("functionViews/f.dos")
    view.write_text(view.read_text().replace("[1]", str(new)))
    succeed("backup", "copy", "--home", "home")
    succeed("recover", "home", "new")
    assert values("f()") == values("f()", "new") == new
    for done in weir("verify", "home"), weir("--home", "home", "-c", "f()"):
        assert done.returncode == 0 and ("changed outside" in done.stderr) == (new == [2])


def test_a_view_with_one_changed_bit_is_damaged() -> None:
    run("def f() { return [1] }; addFunctionView(f); backupHome('copy')")
    view = file("functionViews/f.dos")
    view.write_text(view.read_text().replace("[1]", "[3]"))
    assert "is damaged" in error("f()")
    assert weir("backup", "copy", "--home", "home").returncode == 1
    succeed("recover", "home", "new")
    assert values("f()", "copy") == values("f()", "new") == [1]


@pytest.mark.parametrize("way", ["command", "server", "script"])
def test_a_backup_reports_a_changed_calendar_and_keeps_its_text(server: Server, way: str) -> None:
    calendar, text = Path("home/marketHoliday/MINE.csv"), "holidayDate\n2027.01.04\n"
    calendar.parent.mkdir(parents=True)
    calendar.write_text(text)
    run(DFS)
    succeed("backup", "copy", "--home", "home")
    calendar.write_text(text.replace("04", "05"))
    if way == "server":
        server.start()
    home = "--home", "home"
    done = weir(*home, "-c", "backupHome('copy')") if way == "script" else weir("backup", "copy", *home)
    assert done.returncode == 0 and "the calendar MINE: " in done.stderr
    Path("copy/marketHoliday/MINE.csv").unlink()
    succeed("recover", "copy", "new")
    assert Path("new/marketHoliday/MINE.csv").read_text() == text


@pytest.mark.skipif(os.geteuid() != 0, reason="needs a home of another user")
def test_a_backup_by_root_adds_no_inventory() -> None:
    run(DFS)
    shutil.rmtree("home/.inventory")
    os.chown("home", 65534, 65534)
    succeed("backup", "copy", "--home", "home")
    assert not Path("home/.inventory").exists()


def test_a_part_of_a_backup_does_not_replace_a_damaged_table() -> None:
    run(DFS + "backupDB('copies', 'dfs://m')")
    flip(file("dfs/m/1.manifest"))
    assert "replaces only a part" in error("restore('copies', 'dfs://m', `t, '/1')")
    assert "one wrong bit" in succeed("recover", "home", "new")
    assert values(T, "new") == [10, 20]


@pytest.mark.parametrize("harm", [truncate, Path.unlink, lambda path: shutil.rmtree(path.parent)])
@pytest.mark.parametrize(
    ("creation", "name", "drop"),
    [
        (DFS, "dfs/m/database.manifest", "dropDatabase('dfs://m')"),
        ("putRow(createWideTable(`i, `w, `v, LONG), 1, {a: 1})", "wide/i/w/table", "dropWideTable(`i, `w)"),
        ("def f() { return 1 }; addFunctionView(f)", "functionViews/f.dos", "dropFunctionView(`f)"),
    ],
    ids=["database", "wide", "view"],
)
def test_a_drop_ends_the_damage(harm, creation: str, name: str, drop: str) -> None:
    run(creation)
    harm(file(name))
    run(f"{drop}\ngo\n{creation}")
    succeed("verify", "home")


def test_an_empty_successor_of_a_lost_table_replaces_no_copy() -> None:
    run(ENABLE + "objByName(`ticks).append!(table([1] as v))")
    succeed("backup", "copy", "--home", "home")
    shutil.rmtree("home/persistence")
    run(ENABLE)
    mark = file(".inventory/*.lost")
    assert str(mark) in weir("backup", "copy", "--home", "home").stderr
    mark.unlink()
    succeed("backup", "copy", "--home", "home")


def test_a_failed_creation_does_not_end_the_report_of_a_loss() -> None:
    columns = "join(`v, 'column' + string(1..300)), take(LONG, 301)"
    creation = f"{SEARCH}t = createSearchTable(`n, table(1:0, {columns}), `v)"
    run(creation)
    for folder in list(Path("home/search").rglob("n/")):
        shutil.rmtree(folder)
    # The files of the topic fit, and the manifest of the table does not.
    assert "File too large" in limited("-f 8", "--home", "home", "-c", creation).stderr
    assert len(list(Path("home/.inventory").glob("*.lost"))) == 2
    assert "the search table n" in weir("verify", "home").stderr
    run(creation + "; hape('delete table -t n')")
    succeed("verify", "home")


@pytest.mark.parametrize("name", ["database.manifest", "1.manifest"])
def test_the_remains_of_a_drop_that_raced_in_an_earlier_release(name: str) -> None:
    """A writer's manifest has outlived its database, or a renamed table has lost its manifest."""
    run(DFS + DFS.replace("://m", "://other"))
    shutil.rmtree("home/.inventory")
    for path in Path("home/dfs/m").glob(f"{name}*"):
        path.unlink()
    assert "dfs://m: lost" in succeed("recover", "home", "new")
    assert values(U if name == "1.manifest" else U.replace("://m", "://other"), "new") == [10, 20]
    for home in ("home", "new"):
        run(f"drop database if exists 'dfs://m'\n{DFS}", home)


@pytest.mark.optimised
def test_a_wide_table_with_a_bad_snapshot() -> None:
    run("""t = createWideTable(`i, `w, `v, LONG)
        for (i in 1..200) putRow(t, i, {a: repeat("x", 100000)})""")
    flip(file("wide/**/*.rows"), 5_000_000)
    assert "the wide table i.w, partition shard_00000001: lost cells" in succeed("recover", "home", "new")
    rows = values("exec v from loadWideTable(`i, `w)", "new")
    assert 1 < len(rows) < 200 and rows[-1] == 200


@pytest.mark.parametrize(
    ("end", "notice"),
    [("2027.01.04\n2027.01.05\n", ""), ("2027.01.07\n", "changed"), ("2027.01.05\n", "changed"), ("", "lost its end")],
)
def test_an_edited_calendar_is_no_damage(end: str, notice: str) -> None:
    run("addMarketHoliday('MINE', 2027.01.01 2027.01.04)")
    calendar = file("marketHoliday/*")
    calendar.write_text(calendar.read_text().replace("2027.01.04\n", end))
    done = weir("verify", "home")
    assert done.returncode == 0 and notice in done.stderr and bool(notice) == bool(done.stderr)
    succeed("backup", "copy", "--home", "home")
    succeed("recover", "home", "new")
    assert Path("new/marketHoliday/MINE.csv").read_text() == calendar.read_text()


@pytest.mark.parametrize("pattern", ["series/*.log", "persistence/*/data0.log"])
def test_a_log_that_is_cut_under_a_server_replaces_no_copy(server: Server, pattern: str) -> None:
    server.start().rows(SERIES + ENABLE)
    server.rows("for (i in 1..30) { insert into d.t values (i, i); insert into ticks values (i) }")
    succeed("backup", "copy", "--home", "home")
    os.truncate(file(pattern), 1024)
    assert str(file(pattern)) in weir("backup", "copy", "--home", "home").stderr


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    "name", ["1", "2", "3", "6", "8", "bulk", "cluster", "topics", "accounts", "pending", "inventory"]
)
def test_an_intact_home_is_copied_whole(name: str) -> None:
    with tarfile.open(SAMPLES / name / "home.tar.gz") as archive:
        archive.extractall("home")
    assert succeed("recover", "home", "new") == "'new' has all data of 'home'\n"
    new = contents(Path("new"))
    assert all(new[name] == data for name, data in contents(Path("home")).items() if not name.endswith("lock"))


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("harm", [flip, truncate, Path.unlink])
@pytest.mark.parametrize(
    ("name", "pattern", "owner", "status"),
    [
        ("accounts", "accounts", "the accounts", 0),
        ("topics", "topics/*/groups", "the topic", 0),
        ("topics", "topics/*/data0.log", "the topic", 0),
        ("cluster", "cluster/members.manifest", "the cluster", 0),
        ("cluster", "cluster/NODE1/persistence/*/*/*/schema", "rebuildDataNode", 1),
        ("2", "functionViews/doubled.dos", "the function view doubled", 0),
        ("inventory", "marketHoliday/*", "the calendar MINE", 0),
    ],
)
def test_homes_of_servers_and_earlier_releases(harm, name: str, pattern: str, owner: str, status: int) -> None:
    with tarfile.open(SAMPLES / name / "home.tar.gz") as archive:
        archive.extractall("home")
    succeed("backup", "copy", "--home", "home")
    if harm is flip and "calendar" in owner:
        # Another digit would be a valid edit.
        flip_at(pattern, b"Date")
    else:
        harm(file(pattern))
    assert owner in weir("backup", "copy", "--home", "home").stderr
    done = weir("recover", "home", "new")
    assert done.returncode == status and owner in done.stdout + done.stderr


def test_a_backup_checks_the_segments_and_raft_files_of_nodes() -> None:
    with tarfile.open(SAMPLES / "cluster/home.tar.gz") as archive:
        archive.extractall("home")
    run(f"{SERIES} insert into d.t values (1, 1); flush database d", "home/cluster/NODE1")
    file("cluster/NODE1/series/*.segment").unlink()
    flip(file("cluster/NODE2/raft/11/snapshot"))
    errors = weir("backup", "copy", "--home", "home").stderr
    assert "the table d.t" in errors and "the Raft group 11 on the node NODE2" in errors


def test_folders_that_are_refused(server: Server) -> None:
    run(DFS)
    shutil.copytree("home", "full")
    server.start()
    for source, target, cause in [
        ("home", "full", "is not empty"),
        ("home", "home/new", "must not lie within each other"),
        ("none", "new", "there is no data directory"),
        ("home", "new", "stop it first"),
    ]:
        done = weir("recover", source, target)
        assert done.returncode == 3 and cause in done.stderr
    assert weir("recover", "home").returncode == 2


@pytest.mark.parametrize("moved", [[], ["dfs"]])
def test_the_target_of_an_interrupted_rescue_is_refused(moved: list[str]) -> None:
    import weir as library

    run(SERIES + DFS)
    shutil.copytree("home", "new/recovery.unfinished")
    for name in moved:
        shutil.move(f"new/recovery.unfinished/{name}", "new")
    before = contents(Path("new"))
    for command in [
        *("verify new", "recover new other", "recover home new", "backup copy --home new"),
        *("--home new -c 1", "--read-only --home new -c 1", "serve --home new --port off --rest-port 0"),
    ]:
        done = weir(*command.split())
        assert done.returncode == 3 and "has not finished writing 'new'" in done.stderr, done
    with pytest.raises(library.Error, match="has not finished"):
        library.connect(home="new")
    assert contents(Path("new")) == before


@pytest.mark.optimised
def test_a_lack_of_file_descriptors_is_no_damage() -> None:
    run(SEARCH + WRITE)
    statuses = set()
    for count in range(4, 13):
        for words in [("verify", "home"), ("recover", "home", f"new{count}")]:
            done = limited(f"-n {count}", *words)
            assert "lost" not in done.stdout and (done.returncode == 0 or "Too many open files" in done.stderr), done
            statuses.add(done.returncode)
    assert statuses == {0, 3}


STREAM_LOG = Path("home/persistence/st/data0.log")


def stream(rows: int, writes: int, flush_mode: int = 0) -> str:
    table = "streamTable(1:0, [`v], [INT]), `st, asynWrite=false, compress=false"
    filling = f"for (i in 0:{writes}) objByName(`st).append!(table(1..{rows} as v))"
    return f"enableTableShareAndPersistence({table}, flushMode={flush_mode}); {filling}"


def run_and_kill(script: str) -> None:
    command = [BINARY, "--home", "home", "-c", script + "; print(`done); sleep(60000)"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert "done\n" in process.stdout
        process.kill()


def zero_second_half(path: Path) -> None:
    data = path.read_bytes()
    path.write_bytes(data[: len(data) // 1024 * 512].ljust(len(data), b"\0"))


def cut_second_half(path: Path) -> None:
    os.truncate(path, path.stat().st_size // 1024 * 512)


@pytest.mark.parametrize("harm", [zero_second_half, cut_second_half])
def test_rows_that_a_power_failure_left_unwritten_are_no_damage(harm) -> None:
    run_and_kill(stream(20_000, 4))
    harm(STREAM_LOG)
    succeed("verify", "home")
    STREAM_LOG.unlink()
    assert "data0.log' is missing" in weir("verify", "home").stderr


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    "lives",
    [
        pytest.param([(run, stream(1000, 1))], id="one write"),
        pytest.param([(run, stream(20_000, 4))], id="orderly end"),
        pytest.param([(run_and_kill, stream(20_000, 4, flush_mode=1))], id="synced writes"),
        pytest.param([(run_and_kill, stream(10, 4200))], id="many writes"),
        pytest.param([(run_and_kill, stream(1000, 4)), (run_and_kill, stream(1, 0))], id="opened again"),
    ],
)
def test_zeros_in_place_of_synced_rows_are_damage(lives) -> None:
    for live, script in lives:
        live(script)
    succeed("verify", "home")
    zero_second_half(STREAM_LOG)
    assert "index.log lists rows" in weir("verify", "home").stderr


def zero_first_sector(path: Path) -> None:
    path.write_bytes(bytes(512) + path.read_bytes()[512:])


def stream_rows(home: str) -> list[int]:
    return json.loads(succeed("--home", home, "-c", stream(1, 0) + "; print(toStdJson(exec v from objByName(`st)))"))


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("harm", [Path.unlink, zero_first_sector, zero_second_half, cut_second_half])
def test_a_restart_hides_no_damage_of_a_stream_table(harm) -> None:
    run(stream(500, 8))
    succeed("backup", "copy", "--home", "home")
    harm(STREAM_LOG)
    succeed("recover", "home", "before", "--skip-bad-records")
    for _ in range(2):
        assert "damaged1" in weir("--home", "home", "-c", stream(3, 1)).stderr
    assert [path.name for path in STREAM_LOG.parent.glob("damaged*")] == ["damaged1"]
    assert "damaged1" in weir("verify", "home").stderr
    assert weir("backup", "copy", "--home", "home").returncode == 1 and len(stream_rows("copy")) == 4000
    assert "the stream table st: lost rows" in succeed("recover", "home", "stopped")
    assert stream_rows("stopped") == stream_rows("home")
    succeed("recover", "home", "after", "--skip-bad-records")
    assert stream_rows("after") == stream_rows("before") + [1, 2, 3] * 2
    shutil.rmtree(STREAM_LOG.with_name("damaged1"))
    succeed("verify", "home")


def test_dropping_a_stream_table_removes_its_damaged_log() -> None:
    run(stream(500, 8))
    zero_first_sector(STREAM_LOG)
    run(stream(3, 1) + "; dropStreamTable(`st)")
    succeed("verify", "home")


def test_a_restart_after_a_power_failure_finds_no_damage() -> None:
    run_and_kill(stream(20_000, 4))
    zero_second_half(STREAM_LOG)
    run(stream(3, 1))
    succeed("verify", "home")


@pytest.mark.parametrize(
    "words", [("backup", "s3://b/x", "--home", "home"), ("--home", "home", "-c", "x = backupHome('s3://b/x')")]
)
def test_a_backup_to_a_url_says_that_it_stays_local(words) -> None:
    run(stream(3, 1))
    done = weir(*words)
    assert done.returncode == 0 and "nothing is sent to S3" in done.stderr


def test_zeros_in_place_of_the_messages_of_a_topic_are_damage() -> None:
    with tarfile.open(SAMPLES / "topics/home.tar.gz") as archive:
        archive.extractall("home")
    succeed("verify", "home")
    log = file("topics/*/data0.log")
    first_message = int.from_bytes(log.with_name("index.log").read_bytes()[12:20], "little")
    log.write_bytes(log.read_bytes()[:first_message].ljust(log.stat().st_size, b"\0"))
    assert "index.log lists rows" in weir("verify", "home").stderr
