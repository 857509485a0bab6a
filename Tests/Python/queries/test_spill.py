"""Queries and loads that do not fit into memory. `SpillTests.swift` compares many more queries on small tables."""

import os
import re
import resource
import signal
import subprocess
import time
from pathlib import Path

import pytest

from conftest import BINARY
from test_notices import weir

TINY = "spillThreshold=1e-4"
SHORT = "maxMemSize=0.1"
TABLE = """db = database("dfs://large", VALUE, 2024.01.01..2024.01.02)
for (d in 0:30) {
  i = long(d) * ROWS + 0..(ROWS - 1)
  h = (i * i % 2147483579) * i % 2147483579
  t = table(take(2024.01.01 + d, ROWS) as day, i as id, symbol("S" + string(h % 500)) as sym,
    int(h / 211 % 1000000) as usr, h \\ 4 as px, int(h % 97) as qty)
  if (d == 0) db.createPartitionedTable(t, `t, `day)
  loadTable("dfs://large", `t).append!(t)
}"""
OPEN = 't = loadTable("dfs://large", `t); sectors = table("S" + string(0..499) as sym, 0..499 % 7 as sector)\n'


def run(folder: Path, script: str, settings: str = "") -> subprocess.CompletedProcess[str]:
    (folder / "weir.cfg").write_text(f"spillDir={folder / 'spill'}\n{settings}\n")
    return weir(folder, script, "--config", "weir.cfg")


def output(folder: Path, script: str, settings: str = "") -> str:
    done = run(folder, script, settings)
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout


@pytest.fixture(scope="module")
def large(tmp_path_factory):
    folder = tmp_path_factory.mktemp("large")
    output(folder, TABLE.replace("ROWS", "120000"))
    return folder


@pytest.fixture
def small(tmp_path):
    output(tmp_path, TABLE.replace("ROWS", "400"))
    return tmp_path


@pytest.mark.optimised
@pytest.mark.parametrize(
    "query",
    [
        "select * from t order by px limit 2000000, 10",
        "select * from t order by sym desc, px limit 5000, 10",
        "select * from t order by qty desc limit 600000, 10",
        "select * from t order by string(qty), px limit 600000, 10",
        "select * from t order by sym desc, px limit 10",
        "select * from t order by string(usr) limit 10",
        "select usr, sum(px) as v from t group by usr order by v desc, usr limit 5",
        "select count(*) from (select distinct usr, sym from t)",
        "select sector, sum(qty), max(px) from t join sectors on t.sym = sectors.sym group by sector",
        "select sum(a.usr + b.qty), max(a.px) from t a join t b on a.id = b.id",
        "select max(m) from (select mmax(px, 20, 1) - id as m from t context by sym)",
        "select top 3 sym, med(px), med(id) from t group by sym",
        "select med(px), quantile(id, 0.3), count(distinct usr) from t",
    ],
)
def test_a_memory_limit_does_not_change_the_answer(large, query):
    assert output(large, OPEN + query, SHORT) == output(large, OPEN + query)
    assert list(large.glob("spill/*")) == []


@pytest.mark.optimised
@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("r = select * from t", "the result of the query has more than"),
        ("select med(px), med(id), med(usr) from t group by qty < 100", "the rows with the key `true` do not fit"),
    ],
)
def test_what_has_to_fit_is_named(large, query, message):
    assert message in run(large, OPEN + query, SHORT).stderr


@pytest.mark.optimised
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL])
@pytest.mark.skipif(not Path("/proc/self/fd").exists(), reason="finds the open files in /proc")
def test_a_spill_file_is_private_and_goes_with_the_process(large, how):
    (large / "weir.cfg").write_text(f"spillDir={large / 'spill'}\n{SHORT}\n")
    script = OPEN + "do { select * from t order by px limit 2000000, 1 } while (true)"
    with subprocess.Popen([BINARY, "--home", "home", "--config", "weir.cfg", "-c", script], cwd=large) as child:
        modes = []
        while not modes and child.poll() is None:
            time.sleep(0.01)
            try:
                links = Path(f"/proc/{child.pid}/fd").iterdir()
                modes = [link.stat().st_mode for link in links if re.search("weir-spill.*deleted", os.readlink(link))]
            except FileNotFoundError:
                continue
        child.send_signal(how)
    assert {mode & 0o777 for mode in modes} == {0o600}
    assert list((large / "spill").iterdir()) == []


@pytest.mark.optimised
def test_small_partitions_of_long_strings_are_read_one_by_one(tmp_path):
    load = """t = table(0..8191 as id, take(0, 8192) as k, string(0..8191) + repeat("x", 1500) as s)
    pt = database("dfs://long", VALUE, 0..1).createPartitionedTable(t, `t, `k)
    for (n in 0:12) pt.append!(select id, n as k, s from t)"""
    output(tmp_path, load)
    script = """t = loadTable("dfs://long", `t); kept = []
    for (n in 0:12) kept.append!(select * from t where k = n, id = 5)
    print(exec count(*) from t where s like "77x%")"""
    assert output(tmp_path, script, SHORT).splitlines()[-1] == "12"


def test_a_full_disk_is_an_error(small):
    script = OPEN + "select * from t order by px"
    (small / "weir.cfg").write_text(f"spillDir={small / 'spill'}\n{TINY}\n")
    done = subprocess.run(
        [BINARY, "--home", "home", "--config", "weir.cfg", "-c", script],
        cwd=small,
        capture_output=True,
        text=True,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, 100_000)),
    )
    assert done.returncode == 1 and "cannot spill to" in done.stderr


SORTED = "select * from t order by px, id"
COPY = 'c = database("dfs://copy", VALUE, 0..1).createPartitionedTable(select top 1 * from t, `c, `qty)\n'
SAME = "print(all(each(eqObj, (select * from A order by id).values(), (select * from t).values())))"


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("write", ["c.append!(QUERY)", "tableInsert(c, QUERY)", "insert into c QUERY"])
def test_a_table_takes_a_result_in_parts(small, write):
    script = OPEN + COPY + write.replace("QUERY", SORTED) + "\n" + SAME.replace("A", "c")
    assert output(small, script, TINY).splitlines()[-1] == "true"


def test_a_failed_append_changes_nothing(small):
    query = "select day, id, sym, usr, px, iif(id == 11999, int(), qty) as qty from t"
    assert "cannot contain NULL" in run(small, OPEN + COPY + f"c.append!({query})", TINY).stderr
    state = 'c = loadTable("dfs://copy", `c); print(exec count(*) from c, schema(c).partitionSchema)'
    assert output(small, state) == "0\n[0,1]\n"


def write_records(folder: Path, last: str = "2024.01.09,20000,x,0.5") -> None:
    """Only the last record makes `v` a DOUBLE."""
    records = [f'2024.01.0{1 + i * i % 7},{i},"a\n{i % 9}",{i % 100}' for i in range(20000)]
    (folder / "in.csv").write_text("\n".join(["day,id,s,v", *records, last, ""]))


LOAD = """db = database("dfs://NAME", VALUE, 2024.01.01..2024.01.02)
def marked(t) { print("rows " + string(rows(t))); return select day + 1 as day, id, s, v * 2 as v from t }
for (i in 0:2) t = loadTextEx(db, `t, `day, "in.csv"OPTIONS)
print(toStdJson(select * from t), schema(t).colDefs, sort(schema(t).partitionSchema))"""


@pytest.mark.optimised
@pytest.mark.parametrize("options", ["", ", transform=marked"])
def test_load_text_ex_gives_the_same_table_in_batches(tmp_path, options):
    write_records(tmp_path)
    script = LOAD.replace("OPTIONS", options)
    assert output(tmp_path, script.replace("NAME", "a"), TINY) == output(tmp_path, script.replace("NAME", "b"))


def test_a_bad_last_record_loads_nothing(tmp_path):
    write_records(tmp_path, last="2024.01.09,1")
    assert "line 40002" in run(tmp_path, LOAD.replace("OPTIONS", ", nullPadding=false"), TINY).stderr
    state = 'print(existsTable("dfs://NAME", `t), size(schema(database("dfs://NAME")).partitionSchema))'
    assert output(tmp_path, state) == "false\n2\n"


@pytest.mark.optimised
def test_a_file_that_does_not_fit_is_loaded_unless_a_transform_needs_it_whole(tmp_path):
    padding = "x" * 400
    with (tmp_path / "in.csv").open("w") as file:
        file.write("k,v,s\n")
        file.writelines(f"{i % 5},{i},{padding}{i}\n" for i in range(300_000))
        file.write("7,0.5,x\n")
    script = """t = loadTextEx(database("dfs://NAME", VALUE, 1..2), `t, `k, "in.csv"OPTIONS)
    print(exec count(*) from t where k in [4, 7]); print(exec sum(v) == 44999850000.5 from t)"""
    assert output(tmp_path, script.replace("NAME", "a").replace("OPTIONS", ""), SHORT).split() == ["60001", "true"]
    whole = script.replace("NAME", "b").replace("OPTIONS", ", transform=t -> t")
    assert "`transform` gets all records at once" in run(tmp_path, whole, SHORT).stderr


@pytest.mark.optimised
def test_a_file_that_fits_is_loaded_without_room_to_spill(tmp_path):
    write_records(tmp_path)
    script = LOAD.replace("OPTIONS", "")
    narrow = output(tmp_path, script.replace("NAME", "a"), TINY + "\nmaxSpillSize=1e-5")
    assert narrow == output(tmp_path, script.replace("NAME", "b"))


@pytest.mark.optimised
def test_batches_keep_symbols_and_drop_duplicates(tmp_path):
    write_records(tmp_path)
    script = """db = database("dfs://NAME", VALUE, 2024.01.01..2024.01.02, engine="TSDB")
    layout = table(`day`id`s`v as name, `DATE`SYMBOL`STRING`DOUBLE as type)
    db.createPartitionedTable(table(1:0, layout.name, layout.type), `t, `day, sortColumns=`s`day, keepDuplicates=LAST)
    for (name in `t`u) {
      t = loadTextEx(db, name, `day, "in.csv", schema=layout, sortColumns=`s`day)
      print(toStdJson(select * from t order by int(id)), schema(t).colDefs.typeString)
    }"""
    assert output(tmp_path, script.replace("NAME", "a"), TINY) == output(tmp_path, script.replace("NAME", "b"))


@pytest.mark.optimised
@pytest.mark.parametrize("rows", [20_000, 100_000])
def test_columns_that_do_not_shrink_leave_the_memory_after_their_part(tmp_path, rows):
    """Such files are copied when they are short, and else mapped."""
    load = f"""t = table(0..999999 / {rows} as k, rand(1.0, 1000000) as a, rand(1.0, 1000000) as b)
    stored = database("dfs://noise", VALUE, 0..1).createPartitionedTable(t, `t, `k)
    for (i in 0:8) stored.append!(select k + 100 * i as k, a, b from t)"""
    output(tmp_path, load)
    query = 'print(select a, b from loadTable("dfs://noise", `t) order by a + b limit 4000000, 3)'
    assert output(tmp_path, query, SHORT) == output(tmp_path, query)


def test_a_vector_for_each_row_keeps_a_query_whole(small):
    script = OPEN + "w = 12000..1; print(exec sum(v) from (select qty * w as v from t))"
    assert output(small, script, TINY) == output(small, script)
