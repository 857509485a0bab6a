"""Reading takes no lock and changes no file. The first write takes the lock, and sees the writes of other processes."""

import json
import os
import subprocess

import pytest

from conftest import BINARY

FILL = """
    two = table(1 2 as id)
    db = database("dfs://d", VALUE, 1 2); n = db.createPartitionedTable(table(1 as id), `t, `id).tableInsert(two)
    createCatalog("c"); createSchema("c", "dfs://d", "s")
    own = database("local", VALUE, 1 2); n = own.createPartitionedTable(table(1 as id), `t, `id).tableInsert(two)
    putRow(createWideTable(`w, `t, `id, LONG), 1, dict([`v], [3]))
    def f() { return 3 }; addFunctionView(f); addMarketHoliday("WEIA", [2022.01.03])
    create database p; use p; create table m (ts timestamp, v int);
    create stream s into o as select _wstart, sum(v) v from m interval(1s);
    insert into m values (1, 1) (2, 2) (5000, 0);
"""
READS = [
    'exec sum(id) from loadTable("dfs://d", `t)',
    'exec sum(id) from database("dfs://d", VALUE, 1 2).loadTable(`t)',
    "exec sum(id) from c.s.t",
    'exec sum(id) from loadTable("local", `t)',
    "size(loadWideTable(`w, `t)) + 2",
    "f()",
    'size(getMarketCalendar("WEIA", 2022.01.03, 2022.01.06))',
    "exec sum(v) from p.m",
    "exec sum(v) from p.o",
    'exec sum(v) from seriesTable("p.m")',
]
LISTINGS = 'getClusterDFSTables(); existsTable("dfs://d", `t); getStreamGraphMeta(); use p; show tables; describe m;'
WRITES = [
    'loadTable("dfs://d", `t).tableInsert(table(1 as id))',
    'dropTable(database("dfs://d"), `t)',
    'dropDatabase("dfs://d")',
    'database("dfs://e", VALUE, 1 2)',
    'createCatalog("e")',
    "deleteRow(loadWideTable(`w, `t), 1)",
    'dropFunctionView("f")',
    'deleteMarketHoliday("WEIA")',
    "insert into p.m values (3, 3)",
    "flush database p",
    'subscribeTable(tableName="p.m", handler=print)',
]


class Script:
    """A process that runs one text after another."""

    def __init__(self, folder):
        command = [BINARY, "--home", "home", "--json", "-"]
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, cwd=folder, stdin=pipe, stdout=pipe, text=True, bufsize=1)
        self.process.stdin.write("//%% cell text\n")

    def run(self, text):
        """Returns the last value, or the message of an error."""
        self.process.stdin.write(f"{text}\n//%% cell end\n//%% cell text\n")
        result = None
        while (record := json.loads(self.process.stdout.readline())) != {"cell": "end"}:
            if "cell" not in record:
                result = record["error"]["message"] if "error" in record else record.get("value", record).get("data")
        return result


@pytest.fixture
def start(tmp_path):
    scripts = []

    def start():
        scripts.append(Script(tmp_path))
        return scripts[-1]

    yield start
    for script in scripts:
        script.process.kill()
        script.process.communicate()


def run(folder, text, status=0):
    done = subprocess.run([BINARY, "--home", "home", "-c", text], cwd=folder, capture_output=True, text=True)
    assert done.returncode == status, done.stderr
    return (done.stdout + done.stderr).strip()


def files(folder):
    return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in folder.rglob("*")}


def test_a_reader_changes_no_file_after_a_kill(tmp_path, start):
    writer = start()
    assert writer.run(FILL) is None
    writer.process.kill()
    writer.process.wait()
    before = files(tmp_path)
    assert run(tmp_path, "\n".join(READS)).split() == ["3"] * len(READS)
    run(tmp_path, LISTINGS)
    assert files(tmp_path) == before


def test_readers_beside_a_server_cannot_write(tmp_path, start, server):
    run(tmp_path, FILL)
    early = start()
    assert [early.run(read) for read in READS] == [3] * len(READS)
    server.start()
    for reader in early, start():
        for write in WRITES:
            assert f"another process {server.process.pid}" in reader.run(write), write
        assert [reader.run(read) for read in READS] == [3] * len(READS)
    server.rows("insert into p.m values (3, 4)")
    assert early.run("exec sum(v) from p.m") == 7


def test_a_zone_and_a_misspelt_name_open_nothing(tmp_path):
    run(tmp_path, FILL)
    for journal in (tmp_path / "home/series").glob("journal*.log"):
        journal.unlink()
        # A process that opens a pipe waits for ever.
        os.mkfifo(journal)
    for text, status in [("set timezone 'UTC'", 0), ("select * from tradse", 1)]:
        done = subprocess.run([BINARY, "--home", "home", "-c", text], cwd=tmp_path, capture_output=True, timeout=60)
        assert done.returncode == status and b"journal" not in done.stderr


@pytest.mark.parametrize("path", ["dfs://d", "local"])
def test_handles_see_other_writes_after_the_first_write(tmp_path, start, path):
    run(tmp_path, FILL)
    script = start()
    assert script.run(f'db = database("{path}"); t = loadTable(db, `t); exec sum(id) from t') == 3
    other = "addColumn(t, `v, INT); t.append!(table(7 as id, 1 as v)); db.createDimensionTable(table(1 as id), `u)"
    run(tmp_path, f'db = database("{path}"); t = loadTable(db, `t); {other}; 0')
    assert "already exists" in script.run("db.createDimensionTable(table(1 as id), `u)")
    assert script.run("t.tableInsert(table(7 8 as id, 2 3 as v))") == 2
    assert run(tmp_path, f'exec id from loadTable("{path}", `t) order by id') == "[1,2,7,7,8]"


@pytest.mark.parametrize("path", ["dfs://d", "local"])
def test_an_old_handle_does_not_write_into_a_new_table(tmp_path, start, path):
    run(tmp_path, FILL)
    script = start()
    assert script.run(f't = loadTable("{path}", `t)') is None
    run(
        tmp_path,
        f'dropDatabase("{path}"); n = database("{path}", VALUE, 1 2).createPartitionedTable(table(1 as id), `t, `id)',
    )
    assert "dropped" in script.run("t.tableInsert(table(1 as id))")
    assert script.run(f'loadTable("{path}", `t).tableInsert(table(2 as id))') == 1
    assert run(tmp_path, f'exec id from loadTable("{path}", `t)') == "[2]"


def test_definitions_of_other_processes_survive_the_first_write(tmp_path, start):
    run(tmp_path, FILL)
    script = start()
    assert script.run(f"{LISTINGS} getAllCatalogs(); {READS[6]} + f()") == 6
    graph = 'g = createStreamGraph("c.orca_graph.a"); s = g.source("c.orca_table.a", [`v], [INT])'
    run(
        tmp_path,
        'createCatalog("other"); def g() { return 4 }; addFunctionView(g); updateMarketHoliday("WEIA", [2022.01.04])',
    )
    run(tmp_path, graph + '.sink("c.orca_table.b"); g.submit()')
    assert script.run('createCatalog("own"); getAllCatalogs()') == ["c", "other", "own"]
    assert script.run("g()") == 4
    assert script.run('size(getMarketCalendar("WEIA", 2022.01.04, 2022.01.04))') == 0
    assert script.run("size(getStreamGraphMeta())") == 1


def test_a_stream_table_resumes_its_mirror_in_a_process_that_has_only_read(tmp_path):
    share = "share streamTable(1:0, `ts`v, [TIMESTAMP, INT]) as ticks;"
    stream = "create stream s into o as select _wstart, sum(v) v from ticks interval(1s);"
    run(tmp_path, f"{share} create database p; use p; {stream}")
    assert run(tmp_path, f"{share} use p; insert into ticks values (timestamp(1), 5); exec sum(v) from o") == "5"


def test_a_copy_keeps_its_list_of_files_until_it_is_written(tmp_path):
    run(tmp_path, FILL + 'n = backupHome("copy/home")')
    before = files(tmp_path / "copy")
    assert run(tmp_path / "copy", READS[0]) == "3" and files(tmp_path / "copy") == before
    run(tmp_path / "copy", WRITES[0])
    assert not (tmp_path / "copy/home/.backup/files").exists()
