"""Damages each file of a data directory in turn, and checks queries, `verify`, `backup` and `recover`."""

import os
import random
import re
import shutil
import traceback
from collections import Counter
from collections.abc import Callable
from fnmatch import fnmatch
from pathlib import Path

import pytest

from damaged_home import NEW, OBJECTS, SEARCH, WHOLE, WRITE, contents, flip, succeed, truncate, use, weir
from sampling import sampled

# These files only serve checks, or hold no rows. docs/recovery.md says that their damage may go unnoticed.
AUXILIARY = [
    ".inventory/*",
    "*.end",
    "series/length",
    "series/reserve",
    "*/index.log",
    "*.offset",
    "*.spare",
    "series/spare*",
]
FOLDERS = [
    *("dfs", "dfs/m", "dfs/m/1", "series", "wide", "wide/i/w/shard_00000001", "persistence/ticks", "search"),
    *("functionViews", "marketHoliday"),
]


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with `home` and its backup `copy`. Each trial works on them at the path `../work`."""
    root = tmp_path_factory.mktemp("sweep")
    succeed("--home", root / "work/home", "-c", SEARCH + WRITE)
    assert use(root / "work/home")[0] == WHOLE
    # The log has megabytes of zeros in reserve, which each trial would copy.
    os.truncate(next(root.glob("work/home/series/*.log")), 16384)
    succeed("backup", root / "work/copy", "--home", root / "work/home")
    return (root / "work").rename(root / "sample")


def without_locks(folder: Path) -> dict[str, bytes]:
    return {name: data for name, data in contents(folder).items() if not name.endswith("lock")}


def admits_loss(stored: str, report: str) -> bool:
    """Whether a line of `recover` says that this object, or all of its database, has lost data."""
    name = re.escape(stored)
    patterns = [rf"the [^:]*\b{name}(, partition \S+)?: (lost|a bad record names it)"]
    if stored[1] == ".":
        patterns.append(rf"the time-series databases: (lost with |these tables may have lost .* {name}\b)")
    else:
        patterns.append(rf"the database {re.escape(stored.split()[-1])}: lost")
    # The view has the rows of its table.
    return any(re.search(f"^{pattern}", report, re.M) for pattern in patterns) or (
        stored == "b.w" and admits_loss("b.t", report)
    )


def check_rescued(stored: str, rows: list[int] | None, report: str) -> None:
    assert not Counter(rows) - Counter(WHOLE[stored]), f"{stored} has new or repeated rows"
    assert rows == WHOLE[stored] or admits_loss(stored, report), (stored, report)


def trial(sample: Path, name: str, harm: Callable[[Path], None]) -> None:
    work = sample.with_name("work")
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(sample, work)
    home, copy, new = work / "home", work / "copy", work / "new"
    files = [file for file in without_locks(home) if f"{file}/".startswith(f"{name}/")]
    files = [file for file in files if not any(fnmatch(file, pattern) for pattern in AUXILIARY)]
    affected = {one.name for one in OBJECTS for pattern in one.files for file in files if fnmatch(file, pattern)}
    assert affected or not files, "no object owns the file"
    harm(home / name)

    def is_named(stored: str, report: str) -> bool:
        if stored[1] == ".":
            return stored in report or "time-series databases" in report
        return stored in report or f"the database {stored.split()[-1]}" in report

    damaged = contents(home)
    verified = weir("verify", home)
    if affected and verified.returncode == 0 and name.startswith("marketHoliday/"):
        # The text is still valid, so it may be an edit. The notice says how to get the former one back.
        texts = verified.stderr, weir("backup", copy, "--home", home).stderr, use(home)[2]
        assert all(f"{stored}: the file" in text for stored in affected for text in texts)
        return trial(sample, name, Path.unlink)
    report = succeed("recover", home, new)
    assert contents(home) == damaged
    if affected:
        assert verified.returncode == 1 and all(is_named(stored, verified.stderr) for stored in affected), verified
        refused = weir("backup", copy, "--home", home)
        assert refused.returncode == 1 and str((home / name).parent) in refused.stderr
        assert without_locks(copy) == without_locks(sample / "copy")

    rescued, refusing, _ = use(new, writes=True)
    assert rescued == WHOLE or not name.endswith((".manifest", ".tbl")), report
    assert not refusing & rescued.keys()
    for stored, rows in WHOLE.items():
        assert rescued.get(stored) == rows or stored in affected, (stored, report)
        check_rescued(stored, rescued.get(stored), report)

    found, refusing, notices = use(home, writes=True)
    assert refusing <= affected and WHOLE.keys() - found.keys() <= affected
    # Stream tables and calendars open with a notice.
    warned = {stored for stored, rows in found.items() if rows != WHOLE[stored]}
    assert all(f"{stored.split()[-1]}: the " in notices for stored in warned), (warned, notices)

    # The restart and its writes have hidden no damage, and have removed no row that a rescue can get.
    if affected:
        assert weir("verify", home).returncode == 1
        assert weir("backup", copy, "--home", home).returncode == 1
        assert without_locks(copy) == without_locks(sample / "copy")
        succeed("recover", home, work / "later")
        later = use(work / "later")[0]
        assert all(set(rows) - {NEW} <= set(later.get(stored, [])) for stored, rows in rescued.items()), later

    # Nothing has removed the files or log records of a table that was refused.
    if affected and not warned and files == [name]:
        shutil.copy(sample / "home" / name, home / name)
        assert {
            stored: [row for row in rows if row != NEW] for stored, rows in use(home)[0].items() if stored != "b.o"
        } == {stored: rows for stored, rows in WHOLE.items() if stored != "b.o"}


def flip_anywhere(path: Path) -> None:
    used = [index for index, byte in enumerate(path.read_bytes().rstrip(b"\0")) if byte] or [0]
    flip(path, random.Random(f"{os.environ.get('WEIR_TEST_SEED')}{path.name}").choice(used))


HARMS = [flip, truncate, Path.unlink] + [flip_anywhere] * ("WEIR_TEST_SEED" in os.environ)


@pytest.mark.optimised
@pytest.mark.parametrize("harm", HARMS)
def test_each_file(sample: Path, harm: Callable[[Path], None]) -> None:
    names = sorted(without_locks(sample / "home"), reverse=True)
    if "WEIR_TEST_SCALE" not in os.environ:
        names = [name for name in names if not name.startswith(".inventory") or "one" in name]
    assert len(names) > 30
    failures = []
    # A sample still harms each file in one way.
    for name in sampled(names, 3, HARMS.index(harm)):
        print(harm.__name__, name, flush=True)
        try:
            trial(sample, name, harm)
        except AssertionError:
            traceback.print_exc(limit=2)
            failures.append(name)
    assert not failures


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize("name", FOLDERS)
def test_a_lost_folder(sample: Path, name: str) -> None:
    trial(sample, name, shutil.rmtree)


@pytest.mark.optimised
@pytest.mark.parametrize("options", [[], ["--skip-bad-records"]], ids=["stopping", "skipping"])
def test_each_record_of_the_journal(sample: Path, tmp_path: Path, options: list[str]) -> None:
    journal = next(shutil.copytree(sample / "home/series", tmp_path / "home/series").glob("*.log"))
    whole = journal.read_bytes()
    tables = [stored for stored in OBJECTS if stored.name in ("a.t", "a.s", "b.t")]
    start = 0
    # The image comes first. The changes after it repeat themselves.
    for number in range(26):
        start = whole.index(b"W" + number.to_bytes(4, "little"), start) - 7
        print("record", number, flush=True)
        journal.write_bytes(whole)
        flip(journal, start + number % 13)
        report = succeed("recover", tmp_path / "home", tmp_path / str(number), *options)
        rescued, refusing, _ = use(tmp_path / str(number), writes=True, objects=tables)
        assert not refusing & rescued.keys()
        for table in tables:
            check_rescued(table.name, rescued.get(table.name), report)


@pytest.mark.parametrize("harm", [flip, truncate, Path.unlink])
def test_the_files_of_scheduled_jobs(tmp_path: Path, harm: Callable[[Path], None]) -> None:
    """Only a server writes them, so they come from a stored sample. The loss of a result goes unnoticed."""
    home, copy, new = tmp_path / "home", tmp_path / "copy", tmp_path / "new"
    shutil.unpack_archive(Path(__file__).parents[2] / "StoredFormats/jobs/home.tar.gz", home)
    whole = contents(home / "scheduledJobs")
    succeed("backup", copy, "--home", home)
    for name in whole:
        harm(home / "scheduledJobs" / name)
    owners = ["the scheduled job nightly"] + ["a result of a scheduled job"] * (harm is not Path.unlink)
    verified, report = weir("verify", home), succeed("recover", home, new)
    assert verified.returncode == 1 and all(owner in verified.stderr and owner in report for owner in owners)
    assert weir("backup", copy, "--home", home).returncode == 1 and contents(copy / "scheduledJobs") == whole
    assert contents(new / "scheduledJobs") == (whole if harm is flip else {})
    succeed("verify", new)
