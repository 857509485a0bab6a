"""`weir recover` keeps the deletes and updates of a partition whose files are intact."""

import shutil
from pathlib import Path

import pytest

from damaged_home import flip, succeed

OPEN = 't = loadTable("dfs://d", `t)\n'
ROWS = "def rows(id, v) { return table(id * 0 as p, id, id * 0 + v as v) }\n"
KEYS = {"TSDB": "sortColumns=`id", "PKEY": "primaryKey=`p`id"}
# Each write is less than half as long as the one before it, so that it gets a file of its own.
WRITES = {
    "append": "t.append!(rows(9001..9500, 0))",
    "delete": "delete from t where id <= 40 or id between 9001:9010",
    "update": "update t set v = 1 where id between 8996:9015",
    "reuse": "t.append!(rows(1 2, 2))",
}


@pytest.fixture(scope="module", params=KEYS)
def written(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> tuple[str, Path, dict]:
    """The engine, a home, and the file of each write in it."""
    home, engine = tmp_path_factory.mktemp("deltas"), request.param
    database = f'database("dfs://d", VALUE, 0 1, engine="{engine}")'
    load = f"{database}.createPartitionedTable(rows(1 2, 0), `t, `p, {KEYS[engine]}).append!(rows(1..9000, 0))"
    files: dict[str, Path] = {}
    for name, script in {"load": load, **{name: OPEN + text for name, text in WRITES.items()}}.items():
        succeed("--home", home, "-c", ROWS + script)
        (files[name],) = {path.relative_to(home) for path in home.glob("dfs/d/0/*/*")} - set(files.values())
    return engine, home, files


def rescue(home: Path, file: Path, folder: Path, offset: int | None = None) -> tuple[str, list[tuple[int, ...]]]:
    """Removes a file from a copy, or changes one bit. Returns the report, and the rescued rows."""
    shutil.copytree(home, folder / "damaged")
    if offset is None:
        (folder / "damaged" / file).unlink()
    else:
        flip(folder / "damaged" / file, offset)
    report = succeed("recover", folder / "damaged", folder / "new")
    text = succeed("--home", folder / "new", "-c", OPEN + 'print(concat((exec string(id) + " " + v from t), ","))')
    return report, [tuple(map(int, row.split())) for row in text.split(",")]


def rows(*ranges: tuple[int, int, int]) -> list[tuple[int, ...]]:
    return [(id, v) for first, last, v in ranges for id in range(first, last + 1)]


def test_a_lost_append_costs_only_its_rows(written: tuple, tmp_path: Path) -> None:
    _, home, files = written
    report, found = rescue(home, files["append"], tmp_path)
    assert found == rows((1, 2, 2), (41, 8995, 0), (8996, 9000, 1), (9011, 9015, 1))
    assert "lost 485 of 9452 rows, because" in report


def test_later_writes_outlast_the_first_one(written: tuple, tmp_path: Path) -> None:
    _, home, files = written
    report, found = rescue(home, files["load"], tmp_path)
    assert found == rows((1, 2, 2), (8996, 9000, 1), (9011, 9015, 1), (9016, 9500, 0))
    assert "lost 8955 of 9452 rows, because" in report


def test_a_lost_delete_is_reported_and_keys_stay_unique(written: tuple, tmp_path: Path) -> None:
    engine, home, files = written
    report, found = rescue(home, files["delete"], tmp_path)
    start = [(1, 2), (2, 2)] if engine == "PKEY" else [(1, 0), (1, 2), (2, 0), (2, 2)]
    assert found == start + rows((3, 8995, 0), (8996, 9000, 1), (9001, 9010, 0), (9011, 9015, 1), (9016, 9500, 0))
    assert "up to 50 deleted rows are back" in report and "9500) that were written before" in report


def test_a_damaged_update_names_the_keys_with_older_values(written: tuple, tmp_path: Path) -> None:
    _, home, files = written
    report, found = rescue(home, files["update"], tmp_path, offset=40)
    assert found == rows((1, 2, 2), (41, 9000, 0), (9011, 9500, 0))
    assert "up to 10 rows have older values, among the 10 rows" in report and "8996) to (" in report
