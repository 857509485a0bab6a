"""Where a run stores its databases, and who can read them."""

import os
import re
import shutil
import stat
import subprocess
from pathlib import Path

import pytest

import weir as library
from conftest import BINARY

SERIES = (
    "create database plant; create table plant.meter (ts timestamp, v int); insert into plant.meter values (now, 7);"
)
PARTITIONED = (
    'r = table(1 as id); n = database("dfs://hr", VALUE, 1 2).createPartitionedTable(r, `t, `id).tableInsert(r);'
)
PERSISTED = "enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks, asynWrite=false);"
WRITERS = {
    "series": SERIES,
    "partitioned": PARTITIONED,
    "persisted": PERSISTED,
    "wide": 't = createWideTable("a", "b", "id", LONG)',
    "view": "def f() { return 1 }; addFunctionView(f)",
    "calendar": 'addMarketHoliday("WEIA", [2022.01.03])',
    "search": 'started = hape("start havenask")',
}
NOTICE = "is now private to its owner"


@pytest.fixture(autouse=True)
def user(tmp_path, monkeypatch):
    """An account with the usual umask, and with nothing in its folders."""
    for name in "user", "tmp":
        (tmp_path / name).mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "user"))
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    monkeypatch.setenv("LD_PRELOAD", "")
    monkeypatch.delenv("WEIR_HOME")
    monkeypatch.chdir(tmp_path)
    former = os.umask(0o022)
    yield
    os.umask(former)


@pytest.fixture
def serve():
    servers = []

    def serve(*words):
        command = [BINARY, "serve", *words, "--port", "0", "--rest-port", "off"]
        servers.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        return servers[-1], dict(re.findall(r"(\w+)=(\S+)", servers[-1].stdout.readline()))

    yield serve
    for server in servers:
        server.kill()
        server.communicate()


def run(*words, status=0):
    done = subprocess.run([BINARY, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120)
    assert done.returncode == status, done.stderr
    return (done.stdout + done.stderr).strip()


def mode(path):
    return stat.S_IMODE(os.stat(path).st_mode)


def left(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*"))


def test_a_script_stores_its_time_series_database_in_the_default_directory(tmp_path):
    assert run("-c", SERIES) == ""
    assert run("-c", "exec v from plant.meter") == "[7]"
    assert mode(tmp_path / "user/.local/share/weir") == 0o700
    assert "--home :memory:" in run("-c", SERIES, status=1)


@pytest.mark.parametrize("by_variable", [False, True])
def test_a_run_in_memory_leaves_nothing(tmp_path, monkeypatch, by_variable):
    if by_variable:
        monkeypatch.setenv("WEIR_HOME", ":memory:")
    options = [] if by_variable else ["--home", ":memory:"]
    script = "\n".join(WRITERS.values()) + "\nexec v from plant.meter"
    assert run(*options, "-c", script) == "[7]"
    assert "[7]" in run(*options, "-c", script + "\nthrow 'failed'", status=1)
    assert "needs a data directory" in run(*options, "hape", "start", "havenask", status=2)
    for words in (["hape", "--help"], ["help", "hape"]):
        assert "hape start havenask" in run(*options, *words)
    assert left(tmp_path) == ["tmp", "user"]


def test_tests_and_python_are_temporary(tmp_path):
    (tmp_path / "t.dos").write_text(f'@testing: case="a"\n{SERIES}\n{PARTITIONED}\nassert n == 1\n')
    run("test", "t.dos")
    with library.connect(":memory:") as session:
        session.run(SERIES + PARTITIONED)
    assert left(tmp_path) == ["t.dos", "tmp", "user"]
    run("test", "--home", "kept", "t.dos")
    assert run("--home", "kept", "-c", "exec v from plant.meter") == "[7]"


def test_a_script_with_a_module_neither_needs_nor_takes_the_lock(tmp_path, serve):
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/myFees.dos").write_text("module myFees\ndef fee() { return 3 }")
    (tmp_path / "start.dos").write_text("use plant")
    run("-c", SERIES)
    lock = tmp_path / "user/.local/share/weir/lock"
    holder = lock.read_text()
    assert run("-c", "use myFees; fee()") == "3"
    assert lock.read_text() == holder
    serve("start.dos")
    assert run("-c", "use myFees; fee()") == "3"
    assert run("-c", "exec v from plant.meter") == "[7]"
    refusal = run("-c", "insert into plant.meter values (now, 8)", status=1)
    assert "another process" in refusal and "--home :memory:" in refusal
    assert run("--home", ":memory:", "-c", SERIES) == ""


@pytest.mark.parametrize(("options", "is_kept"), [([], True), (["--home", ":memory:"], False)])
def test_a_served_cluster_is_stored(tmp_path, serve, options, is_kept):
    (tmp_path / "c.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n")
    (tmp_path / "make.dos").write_text("t = haStreamTable(11, table(1:0, [`v], [INT]), `ticks, 100000)")
    (tmp_path / "ask.dos").write_text("existsStreamTable(`ticks)")
    for script, answer in ("make.dos", ""), ("ask.dos", str(is_kept).lower()):
        server, ports = serve("--cluster", "c.cfg", *options)
        assert run("remote", ports["NODE1"], script) == answer
        server.terminate()
        assert server.wait() == 0
    assert (left(tmp_path / "user") != [], left(tmp_path / "tmp")) == (is_kept, [])


def test_a_table_with_a_timestamp_first_needs_a_database():
    table = "table pump (ts timestamp, v int); size(pump)"
    assert "create local temporary table" in run("-c", f"create {table}", status=1)
    assert run("-c", f"create local temporary {table}") == "0"
    assert run("--home", ":memory:", "-c", f"create {table}") == "0"


@pytest.mark.parametrize("kind", WRITERS)
def test_each_writer_makes_the_directory_private_once(tmp_path, kind):
    home = tmp_path / "a/home"
    assert run("--home", home, "-c", WRITERS[kind]) == ""
    assert (mode(home), mode(home.parent)) == (0o700, 0o755)
    # This is the directory that release 0.9.0 leaves.
    (home / "private.lock").unlink()
    home.chmod(0o755)
    run("--home", home, "--read-only", "-c", "1")
    assert mode(home) == 0o755
    assert NOTICE in run("--home", home, "-c", "def g() { return 2 }; addFunctionView(g)")
    assert mode(home) == 0o700
    home.chmod(0o750)
    assert run("--home", home, "-c", "def h() { return 3 }; addFunctionView(h)") == ""
    assert mode(home) == 0o750


def test_a_directory_with_other_files_keeps_its_mode(tmp_path):
    (tmp_path / "project").mkdir()
    (tmp_path / "project/accounts.csv").touch()
    assert run("--home", "project", "-c", SERIES) == ""
    assert mode("project") == 0o755


@pytest.mark.parametrize("kind", WRITERS)
def test_new_folders_are_private_in_an_open_directory(tmp_path, kind):
    (tmp_path / "project").mkdir()
    (tmp_path / "project/accounts.csv").touch()
    assert run("--home", "project", "-c", WRITERS[kind]) == ""
    assert {mode(path) for path in (tmp_path / "project").rglob("*") if path.is_dir()} == {0o700}
    run("--home", "project", "-c", 'mkdir("project/reports")')
    assert (mode("project"), mode("project/reports")) == (0o755, 0o755)


def test_existing_folders_keep_their_modes(tmp_path):
    run("--home", "project", "-c", PARTITIONED)
    for path in "project", "project/dfs", "project/dfs/hr":
        os.chmod(path, 0o755)
    run("--home", "project", "-c", PARTITIONED.replace("hr", "pay"))
    assert [mode(f"project/{path}") for path in ("", "dfs", "dfs/hr", "dfs/pay")] == [0o755, 0o755, 0o755, 0o700]


def test_a_group_that_may_read_the_directory_can_read_its_new_folders():
    run("--home", "home", "-c", SERIES)
    os.chmod("home", 0o750)
    run("--home", "home", "-c", PARTITIONED)
    assert (mode("home"), mode("home/dfs"), mode("home/dfs/hr")) == (0o750, 0o755, 0o755)


def test_a_server_locks_the_default_directory_at_its_start(serve):
    server, _ = serve()
    assert f"another process {server.pid}" in run("-c", PARTITIONED, status=1)


def test_backups_are_private(tmp_path):
    for name in "empty", "shared":
        (tmp_path / name).mkdir()
    copies = 'n = backupDB("new", "dfs://hr") + backupDB("shared", "dfs://hr"); r = backupHome("empty")'
    run("--home", "home", "-c", PARTITIONED + copies)
    run("backup", "copy", "--home", "home")
    assert NOTICE not in run("recover", "home", "rescued")
    (inner,) = (path for path in (tmp_path / "shared").iterdir() if path.is_dir())
    assert [mode(path) for path in ("new", inner, "empty", "copy", "rescued", "shared")] == [0o700] * 5 + [0o755]


def test_a_backup_copies_the_tables_and_offsets_of_an_outside_folder(tmp_path):
    outside = tmp_path / "outside"
    (tmp_path / "weir.cfg").write_text(f"persistenceDir={outside}")
    subscribe = "topic = subscribeTable(tableName=`ticks, offset=%d, handler=size, persistOffset=true);"
    run("--home", "home", "-c", PERSISTED + "insert into ticks values (9)")
    run("--home", "home", "--config", "weir.cfg", "-c", PERSISTED + subscribe % 0 + "insert into ticks values (1 2 3)")
    assert mode(outside) == 0o700
    (outside / "unrelated.txt").touch()
    for _ in range(2):
        run("backup", "copy", "--home", "home")
    run("verify", "copy")
    assert not list((tmp_path / "copy").rglob("unrelated.txt"))
    shutil.rmtree(outside)
    assert "is missing" in run("backup", "copy", "--home", "home", status=3)
    read = PERSISTED + subscribe % -2 + "print(exec v from ticks); getTopicProcessedOffset(topic)"
    assert run("--home", "copy", "-c", read).split()[:2] == ["[1,2,3]", "2"]


def test_the_stored_record_of_an_outside_folder_is_read(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/outside-folder/home.tar.gz", tmp_path)
    assert "the folder '/tmp/weir-sample-outside' is missing" in run("backup", "copy", "--home", "home", status=3)
    (tmp_path / "home/.persistence").write_text("weirdir2\n/tmp")
    assert "written by a newer Weir" in run("backup", "copy", "--home", "home", status=3)


def test_a_database_with_another_scheme_names_the_option():
    run("-c", PARTITIONED)
    assert "--home :memory:" in run("-c", 'db = database("dfs://hr", HASH, [INT, 2])', status=1)


def test_a_run_without_the_configuration_leaves_the_outside_tables_in_backups(tmp_path):
    (tmp_path / "weir.cfg").write_text(f"persistenceDir={tmp_path}/outside")
    other = PERSISTED.replace("ticks", "other")
    fill = "go; insert into ticks values (1); insert into other values (2)"
    run("--home", "home", "--config", "weir.cfg", "-c", PERSISTED + other + fill)
    run("--home", "home", "-c", PERSISTED + "insert into ticks values (3)")
    run("backup", "copy", "--home", "home")
    read = "go; join((exec v from ticks), (exec v from other))"
    assert run("--home", "copy", "-c", PERSISTED + other + read).startswith("[3,2]")


def test_a_run_in_memory_leaves_nothing_when_its_reader_goes(tmp_path):
    command = [BINARY, "--home", ":memory:", "-c", PARTITIONED + "for (i in 0:1000000) print(i)"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert list((tmp_path / "tmp").iterdir())
        process.stdout.close()
    assert not list((tmp_path / "tmp").iterdir())
