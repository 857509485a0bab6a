"""`weir backup`, `backupHome` and `weir verify`, beside writers and with processes that are killed."""

import os
import shutil
import signal
import subprocess
import tarfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import BINARY, Server

SETUP = """
create database d
create table d.t (ts timestamp, v int)
database("dfs://x", HASH, [INT, 2]).createPartitionedTable(table(1:0, [`v], [INT]), `t, `v)
createWideTable("i", "w", "id", LONG)
enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks)
"""
WRITE = """
insert into d.t values ({n}, {n});
loadTable("dfs://x", `t).append!(table([{n}] as v))
putRow(loadWideTable("i", "w"), {n}, {{v: {n}}})
insert into ticks values ({n})
"""
COUNT = """
enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks)
print(exec count(*) from d.t)
print(exec count(*) from loadTable("dfs://x", `t))
print(exec count(*) from loadWideTable("i", "w"))
print(size(ticks))
"""


def weir(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=120)


def succeed(*words: object) -> str:
    done = weir(*words)
    assert done.returncode == 0, done.stderr
    return done.stdout


def counts(copy: Path) -> list[int]:
    succeed("verify", copy)
    return [int(line) for line in succeed("--home", copy, "-c", COUNT).split()]


@pytest.fixture
def home(tmp_path: Path) -> Path:
    """A closed home with three rows in each kind of table."""
    script = SETUP + "".join(WRITE.format(n=n) for n in (1, 2, 3)) + "flush database d"
    succeed("--home", tmp_path / "home", "-c", script)
    return tmp_path / "home"


@pytest.mark.optimised
def test_copies_beside_a_writer_show_one_instant(server: Server, tmp_path: Path) -> None:
    (tmp_path / "out").mkdir()
    server.start("--allow-files", tmp_path / "out")
    server.rows(SETUP)
    acknowledged, stop = [0], threading.Event()

    def write() -> None:
        while not stop.is_set():
            n = acknowledged[0] + 1
            server.rows(WRITE.format(n=n) + ("flush database d" if n % 3 == 0 else ""))
            acknowledged[0] = n

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            for turn in range(6):
                before, copy = acknowledged[0], tmp_path / "out/copy"
                if turn % 2:
                    server.rows(f'backupHome("{copy}").files')
                else:
                    succeed("backup", copy, "--home", tmp_path / "home")
                series, dfs, wide, ticks = counts(copy)
                assert wide + 1 >= series >= dfs >= wide >= ticks >= before
        finally:
            stop.set()
        writer.result()
    assert acknowledged[0] > 0
    succeed("verify", tmp_path / "home")


def test_a_second_backup_copies_only_new_files(home: Path, tmp_path: Path) -> None:
    copy = tmp_path / "copy"
    succeed("backup", copy, "--home", home)
    assert succeed("--home", home, "backup", copy).startswith("copied 0 of")
    (segment,) = copy.glob("series/*.segment")
    before = segment.stat()
    assert before.st_mode & 0o077 == 0
    succeed("--home", home, "-c", "insert into d.t values (4, 4); dropDatabase('dfs://x')")
    succeed("backup", copy, "--home", home)
    assert (segment.stat().st_ino, segment.stat().st_mtime_ns) == (before.st_ino, before.st_mtime_ns)
    assert succeed("--home", copy, "-c", "exec count(*) from d.t; existsDatabase('dfs://x')") == "4\nfalse\n"


@pytest.mark.parametrize("victim", ["local command", "command", "server"])
def test_a_kill_leaves_the_earlier_copy(server: Server, home: Path, tmp_path: Path, victim: str) -> None:
    copy = tmp_path / "copy"
    succeed("backup", copy, "--home", home)
    succeed("--home", home, "-c", "insert into d.t values (4, 4)")
    with (home / "zeros").open("wb") as large:
        large.truncate(16 << 30)
    if victim != "local command":
        server.start()
    with subprocess.Popen([BINARY, "backup", copy, "--home", home], stderr=subprocess.PIPE, text=True) as command:
        while not (copy / ".backup/new/zeros").exists():
            assert command.poll() is None
            time.sleep(0.001)
        if victim == "server":
            server.stop(signal.SIGKILL)
            assert "the server has ended during the backup" in command.communicate(timeout=30)[1]
        command.kill()
    (home / "zeros").unlink()
    while victim == "command" and (copy / ".backup/new").exists():
        time.sleep(0.01)
    assert counts(copy) == [3, 3, 3, 3]
    succeed("backup", copy, "--home", home)
    assert counts(copy) == [4, 3, 3, 3]


def test_a_full_disk_leaves_the_earlier_copy(home: Path, tmp_path: Path) -> None:
    if subprocess.run(["unshare", "-rm", "true"]).returncode != 0:
        pytest.skip("this machine makes no user namespaces")
    (tmp_path / "small").mkdir()
    script = """mount -t tmpfs -o size=16m none small && "$0" backup small/copy --home home >/dev/null || exit
    head -c 20000000 /dev/zero >home/large; "$0" backup small/copy --home home; echo $?
    "$0" verify small/copy | cut -c1-9; ls small/copy/.backup"""
    done = subprocess.run(
        ["unshare", "-rm", "bash", "-c", script, BINARY], cwd=tmp_path, capture_output=True, text=True
    )
    assert done.stdout == "3\nno damage\nfiles\nsource\n" and "No space left on device" in done.stderr


def test_a_damaged_home_leaves_the_earlier_copy(home: Path, tmp_path: Path) -> None:
    succeed("backup", tmp_path / "copy", "--home", home)
    succeed("--home", home, "-c", "".join(f"insert into d.t values ({n}, {n});" for n in range(4, 100)))
    (journal,) = home.glob("series/*.log")
    os.truncate(journal, 2048)
    done = weir("backup", tmp_path / "copy", "--home", home)
    assert done.returncode == 1 and str(journal) in done.stderr
    assert counts(tmp_path / "copy") == [3, 3, 3, 3]


def flip(path: Path) -> None:
    with path.open("r+b") as file:
        byte = file.read(2)[1]
        file.seek(1)
        file.write(bytes([byte ^ 1]))


def zero(path: Path) -> None:
    with path.open("r+b") as file:
        file.write(bytes(32))


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("harm", [flip, zero, Path.unlink])
@pytest.mark.parametrize(
    "pattern",
    ["series/*.log", "series/*.segment", "dfs/**/c*.*", "dfs/*/*.manifest", "wide/**/*.log", "persistence/*/schema"],
)
def test_damage_under_a_server_leaves_the_earlier_copy(server, home, tmp_path, pattern, harm) -> None:
    server.start()
    succeed("backup", tmp_path / "copy", "--home", home)
    path = sorted(home.glob(pattern))[0]
    harm(path)
    done = weir("backup", tmp_path / "copy", "--home", home)
    assert done.returncode == 3 and str(path.parent) in done.stderr, done
    assert counts(tmp_path / "copy") == [3, 3, 3, 3]


@pytest.mark.parametrize("is_served", [False, True])
def test_a_backup_repairs_its_copy_on_request(server, home, tmp_path, is_served) -> None:
    if is_served:
        server.start()
    succeed("backup", tmp_path / "copy", "--home", home)
    flip(next(tmp_path.glob("copy/series/*.segment")))
    succeed("backup", tmp_path / "copy", "--home", home)
    assert weir("verify", tmp_path / "copy").returncode == 1
    assert succeed("backup", tmp_path / "copy", "--home", home, "--repair").startswith("copied 1 of")
    assert counts(tmp_path / "copy") == [3, 3, 3, 3]


@pytest.mark.optimised
def test_verify_names_each_damaged_or_missing_file(home: Path, tmp_path: Path) -> None:
    succeed("backup", tmp_path / "copy", "--home", home)
    patterns = [
        "series/*.log",
        "series/*.segment",
        "dfs/**/c*.*",
        "dfs/*/*.manifest",
        "wide/**/*.log",
        "wide/*/*/table",
    ]
    for root in (home, tmp_path / "copy"):
        for pattern in [*patterns, "persistence/*/data0.log", "persistence/*/schema"]:
            path = sorted(root.glob(pattern))[0]
            whole = path.read_bytes()
            for offset in (1, 17):
                # A column's sections are padded to pages, and no checksum covers the padding.
                offset = 1 if path.parent.suffix == ".table" else offset
                path.write_bytes(whole[:offset] + bytes([whole[offset] ^ 1]) + whole[offset + 1 :])
                done = weir("verify", root)
                assert done.returncode == 1 and str(path) in done.stderr, (pattern, offset, done)
            path.unlink()
            assert weir("verify", root).returncode == 1, pattern
            path.write_bytes(whole)
        succeed("verify", root)


def test_search_tables_are_copied_and_verified(tmp_path: Path) -> None:
    cluster, home, copy = Path(__file__).parents[3] / "examples/search_cluster", tmp_path / "home", tmp_path / "copy"
    start = f'started = hape("start havenask", "{cluster}")\n'
    write = f"""made = hape("create table -t articles -s {cluster}/articles.json")
    searchSql("insert into articles (id, title, hits) values (1, 'river', 7)")"""
    succeed("--home", home, "-c", start + write)
    succeed("backup", copy, "--home", home)
    assert succeed("--home", copy, "-c", start + 'searchSql("select hits from articles").hits[0]') == "7\n"
    for name in ("manifest", "partition-0.log"):
        path = home / "search/example/swift-topics/articles" / name
        whole = path.read_bytes()
        path.unlink()
        done = weir("verify", home)
        assert done.returncode == 1 and f"'{path}' is missing" in done.stderr
        path.write_bytes(whole)
    succeed("verify", home)


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("sample", sorted(Path(__file__).parents[2].glob("StoredFormats/*/home.tar.gz")), ids=str)
def test_homes_of_each_format_verify_unchanged(sample: Path, tmp_path: Path) -> None:
    def contents() -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}

    with tarfile.open(sample) as archive:
        archive.extractall(tmp_path)
    before = contents()
    succeed("verify", tmp_path)
    assert contents() == before


def test_folders_that_are_refused(server: Server, home: Path, tmp_path: Path) -> None:
    other = shutil.copytree(home, tmp_path / "other")
    succeed("backup", tmp_path / "copy", "--home", other)
    os.symlink(home, tmp_path / "link")
    refusals = {
        other: "is not empty and has no backup",
        tmp_path / "copy": "has a backup of another home",
        home / "inside": "must not lie within each other",
        tmp_path / "link/inside": "must not lie within each other",
        tmp_path: "must not lie within each other",
        other / "lock": "Not a directory",
    }
    for target, cause in refusals.items():
        done = weir("backup", target, "--home", home)
        assert done.returncode == 3 and cause in done.stderr, target
    assert not (home / "inside").exists() and counts(other) == [3, 3, 3, 3]
    assert "there is no home" in weir("backup", tmp_path / "new", "--home", tmp_path / "nothing").stderr
    assert weir("verify", tmp_path / "nothing").returncode == 3
    assert weir("backup").returncode == 2

    (tmp_path / "out").mkdir()
    server.start("--allow-files", tmp_path / "out", password="long secret")
    assert "is not empty" in weir("backup", other, "--home", home).stderr
    assert "--allow-files" in server.sql(f'backupHome("{tmp_path}/new")')["desc"]
    server.rows('createUser("ann", "annsword1")')
    assert "NoPrivilege" in server.sql(f'backupHome("{tmp_path}/out/a")', user="ann", password="annsword1")["desc"]
