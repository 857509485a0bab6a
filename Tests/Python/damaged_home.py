"""A data directory with every kind of stored object, and the known contents of each."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

from conftest import BINARY

SEARCH = 'started = hape("start havenask")\n'
WRITE = """
create database a; create database b
create stable a.s (ts timestamp, v int) tags (g int); create table a.c using a.s tags (1)
create table a.t (ts timestamp, v int); create table b.t (ts timestamp, v int)
create stream sums into b.o as select _wstart, sum(v) v from b.t interval(1s)
create view b.w as select * from b.t
create topic news as database b
seriesTable("a.t").append!(table(timestamp(1..2100) as ts, 1..2100 as v)); flush database a
insert into a.c values (1, 1); flush database a
insert into a.t values (2100, 2100)
for (i in 2..8) { insert into a.c values (i, i); insert into b.t values (i * 1000, i) }
db = database("dfs://m", VALUE, 1 2)
rows = table(1 1 2 as day, 1 2 3 as v)
for (name in `t`u) db.createPartitionedTable(rows, name, `day).append!(rows)
keyed = database("dfs://k", HASH, [INT, 1], engine="PKEY").createPartitionedTable(rows, `t, `v, primaryKey=`v)
keyed.append!(rows)
wide = createWideTable("i", "w", "id", LONG)
enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks, false)
versioned = mvccTable(1:0, [`v], [INT], getHomeDir() + "/mvcc", `m)
notes = createSearchTable("notes", table(1:0, [`v], [LONG]), `v)
go
topic = subscribeTable(tableName=`ticks, handler=table(1:0, [`v], [INT]), persistOffset=true)
for (i in 1..20) {
  putRow(wide, i, {v: i})
  for (t in [ticks, versioned, notes]) t.append!(table([i] as v))
}
def one() { return [1] }
def two() { return [2] }
addFunctionView(one); addFunctionView(two)
createCatalog("firm"); createSchema("firm", "dfs://m", "market")
addMarketHoliday("MINE", 2027.01.01 2027.01.04 2027.01.05)
"""
NEW = 9999


@dataclass(frozen=True)
class Stored:
    name: str
    """The name in reports."""
    files: tuple[str, ...]
    """Patterns of the files whose damage may affect it."""
    read: str
    rows: range
    write: str = ""
    """Adds the row NEW."""


def series(name: str, rows: range, *files: str, child: str = "") -> Stored:
    write = f"insert into {child or name} values ({NEW}, {NEW})" if name not in ("b.o", "b.w") else ""
    return Stored(name, ("series/journal*", *files), f"exec v from {name}", rows, write)


def partitioned(database: str, name: str, number: int) -> Stored:
    table = f"loadTable('dfs://{database}', `{name})"
    files = tuple(f"dfs/{database}/{file}" for file in ("database.*", f"{number}.*", f"*/{number}.table/*"))
    write = f"{table}.append!(table([2] as day, [{NEW}] as v))"
    return Stored(f"{name} of dfs://{database}", files, f"exec v from {table}", range(1, 4), write)


def appended(name: str, files: str, table: str, opening: str = "") -> Stored:
    write = f"{table}.append!(table([{NEW}] as v))"
    return Stored(name, (files,), f"{opening}exec v from {table}", range(1, 21), write)


ENABLE = "enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `ticks, false); "
WIDE = "loadWideTable(`i, `w)"
OBJECTS = [
    series("a.t", range(1, 2101), "series/1.segment"),
    series("a.s", range(1, 9), "series/2.segment", child="a.c"),
    series("b.o", range(2, 9)),
    series("b.w", range(2, 9)),
    series("b.t", range(2, 9)),
    partitioned("m", "t", 1),
    partitioned("m", "u", 2),
    partitioned("k", "t", 1),
    Stored("wide table i.w", ("wide/*",), f"exec id from {WIDE}", range(1, 21), f"putRow({WIDE}, {NEW}, {{v: 1}})"),
    appended("stream table ticks", "persistence/*", "objByName(`ticks)", ENABLE),
    appended("MVCC table m", "mvcc/*", "loadMvccTable(getHomeDir() + '/mvcc', `m)"),
    appended("search table notes", "search/*", "loadSearchTable(`notes)"),
    Stored("function view one", ("functionViews/one.*",), "one()", range(1, 2)),
    Stored("function view two", ("functionViews/two.*",), "two()", range(2, 3)),
    Stored("catalogs", ("catalogs",), "[cols(getSchemaByCatalog(`firm))]", range(2, 3)),
    Stored(
        "calendar MINE",
        ("marketHoliday/*",),
        "dayOfMonth(getMarketCalendar(`MINE, 2027.01.01, 2027.01.08))",
        range(6, 9),
    ),
]
WHOLE = {stored.name: list(stored.rows) for stored in OBJECTS}


def weir(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=120)


def succeed(*words: object) -> str:
    done = weir(*words)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def use(
    home: Path, *, writes: bool = False, objects: list[Stored] = OBJECTS
) -> tuple[dict[str, list[int]], set[str], str]:
    """Returns the rows of the objects that can be read, the names of those that refuse a write, and the notices."""
    script = SEARCH
    for stored in objects:
        opening, _, query = stored.read.rpartition("; ")
        read = f"{opening}\\nx = {query}; print('{stored.name}=' + toStdJson(x))"
        script += f'try {{ runScript("{read}") }} catch (e) {{}}\n'
        if writes and stored.write:
            script += f'try {{ runScript("{stored.write}") }} catch (e) {{ print("!{stored.name}") }}\n'
    done = weir("--home", home, "-c", script)
    assert done.returncode == 0, done.stderr
    lines = done.stdout.splitlines()
    rows = {name: sorted(json.loads(text)) for name, _, text in (line.partition("=") for line in lines) if text}
    return rows, {line[1:] for line in lines if line.startswith("!")}, done.stderr


def contents(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def flip(path: Path, offset: int | None = None) -> None:
    """Changes one bit, by default in the middle of the bytes that are not zero."""
    data = bytearray(path.read_bytes())
    used = [index for index, byte in enumerate(data.rstrip(b"\0")) if byte] or [0]
    data[used[len(used) // 2] if offset is None else offset] ^= 1
    path.write_bytes(data)


def truncate(path: Path) -> None:
    """Cuts a log at the end of a sector, as a crash could, and any other file in the middle."""
    data = path.read_bytes().rstrip(b"\0")
    path.write_bytes(data[: (len(data) - 1) // 512 * 512 if path.suffix == ".log" else len(data) // 2])
