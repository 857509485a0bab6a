"""A persisted stream table without a `cacheSize` has the same rows for every reader, and knows all its keys."""

import subprocess

import pytest

from conftest import BINARY

# The second append moves the first 50,000 rows out of memory.
COUNT = 100_010
OPEN = "enableTableShareAndPersistence(streamTable(1:0, `id`v, [INT, LONG]), `t)\ngo\n"
FILL = "n = t.tableInsert(0..99999, 0..99999 % 7); n = t.tableInsert(100000..100009, 0..9)\n"
ARCHIVE = 'archive = database("dfs://d", HASH, [INT, 2]).createPartitionedTable(t, `archive, `id)\n'


def run(folder, script, config="", status=0):
    (folder / "weir.cfg").write_text(config + "\n")
    command = [BINARY, "--no-init", "--home", "home", "--config", "weir.cfg", "-c", script]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600)
    assert done.returncode == status, done.stderr
    return done.stdout.split() if status == 0 else done.stderr


def damage_first_rows(folder):
    """Returns a function of the script's language that makes the first rows unreadable while the table is open."""
    path = min((folder / "home").rglob("data*.log"))
    return f'def damage() {{ f = file("{path}", "r+"); f.seek(999, HEAD); f.write(1..99); f.close() }}\n'


@pytest.mark.parametrize("restarts", [False, True])
def test_readers_get_all_rows(tmp_path, restarts):
    sizes = [
        *["size(t)", "t.rows()", "count(t)", "shape(t)[0]", "size(t[`id])", "size(t + 1)", "size(-t)", "size(copy(t))"],
        *["size(t[0:])", "size(size{t}() * 0 + t.values()[0])", "size(unionAll([t, t[0:0]], false))"],
        *["size(deepCopy({a: t}).a)", "exec first(rows) from objs(true) where name = `t", "size(keyedTable(`id, t))"],
        *["size(remoteRun(xdb('localhost', 8848), 'objByName(`t)'))", "tableInsert(t[0:0], t)", "size(asis:V(t))"],
        *["exec count(*) from createPartitionedTable(database('', VALUE, [1]), [t], `p, `id)"],
    ]
    cells = ["t[0].id", "t[7, 0]", "t[49999:50001].id[1]", "head(t, 1).id[0]", "tail(t).id", "tail(t, 50011).id[0]"]
    script = "\n".join(f"print({text})" for text in sizes + cells)
    if restarts:
        run(tmp_path, OPEN + FILL)
    found = run(tmp_path, OPEN + ("" if restarts else FILL) + "assert getStreamTableCacheOffset(t) > 0\n" + script)
    assert dict(zip(sizes, found[: len(sizes)], strict=True)) == dict.fromkeys(sizes, str(COUNT))
    assert found[len(sizes) :] == ["0", "7", "50000", "0", "100009", "49999"]


@pytest.mark.parametrize(
    "write",
    [
        ARCHIVE + "archive.append!(t); out = archive",
        ARCHIVE + "n = archive.tableInsert(t); out = archive",
        ARCHIVE + "insert into archive t; out = archive",
        "out = t[0:0]; insert into out values(t)",
        "out = t[0:0]; replay(t, out)",
        'saveText(t, "t.csv"); out = loadText("t.csv")',
        'parquet::saveParquet(t, "t.parquet"); out = parquet::loadParquet("t.parquet")',
        'feather::save(t, "t.feather"); out = feather::load("t.feather")',
        'saveTable("saved", t, `t); out = loadTable("saved", `t)',
        "disableTablePersistence(t); n = t.tableInsert(0, 0); out = t[0:100010]",
        pytest.param("out = t[0:0]; for (row in t) out.tableInsert(row.id, row.v)", marks=pytest.mark.optimised),
    ],
)
def test_writers_get_all_rows(tmp_path, write):
    found = run(tmp_path, f"{OPEN}{FILL}{write}\nprint(exec count(*) from out)\nprint(exec sum(id) from out)")
    assert found == [str(COUNT), str(sum(range(COUNT)))]


def test_an_export_in_parts_has_the_digits_of_each_part(tmp_path):
    feather = pytest.importorskip("pyarrow.feather")
    script = """enableTableShareAndPersistence(streamTable(1:0, [`x], [DECIMAL32(0)]), `t)\ngo
        n = t.tableInsert(decimal32(0..99999, 0)); n = t.tableInsert(decimal32([2000000000], 0))
        feather::save(t, "t.feather")"""
    run(tmp_path, script)
    rows = feather.read_table(tmp_path / "t.feather")
    rows.validate(full=True)
    assert (rows.num_rows, rows.schema.types[0].precision) == (100_001, 10)


@pytest.mark.optimised
def test_a_replay_sorts_rows_of_one_time_across_parts(tmp_path):
    script = """enableTableShareAndPersistence(streamTable(1:0, `ts`id, [TIMESTAMP, INT]), `t)\ngo
        for (id in (100009..10, 9..0)) n = t.tableInsert(take(timestamp(5), size(id)), id)
        out = t[0:0]; replay([t, t[0:0]], out, `ts, `ts, sortColumns=`id); print(eqObj(out.id, 0..100009))"""
    assert run(tmp_path, script) == ["true"]


def test_a_failed_read_is_an_error_and_changes_nothing(tmp_path):
    run(tmp_path, OPEN + FILL)
    failing = ["sum(t)", "t + 1", "t[`id]", "t[0]", "copy(t)", "toStdJson([t, 1])", "out.append!(t)", "asis:V(t)"]
    failing += ['saveText(t, "kept.csv")', "archive.append!(t)", "replay(t, out)"]
    # None of these needs the first rows.
    working = """n = size(t); n = shape(t); n = tail(t, 3); n = t[100009]; n = schema(t); n = objs(true)
        e = createReactiveStateEngine(`e, <cumsum(v)>, t, t, `id); e.append!(table(1 as id, 1l as v))
        subscribeTable(tableName=`t, handler=out); n = getStreamTables(); n = getPersistenceMeta(t)
        t.append!(table(1 as id, 1l as v)); insert into t values(1, 1)
        print(size(t))"""
    script = OPEN + damage_first_rows(tmp_path) + 'out = t[0:0]; saveText([7], "kept.csv"); damage()\n' + ARCHIVE
    script += "".join(f"try {{ n = {text}; print(`done) }} catch (error) {{ print(`failed) }}\n" for text in failing)
    found = run(
        tmp_path, script + "print(size(out) + size(archive))\nn = 0\n" + working.replace("subscribeT", "n = subscribeT")
    )
    assert found == ["failed"] * len(failing) + ["0", str(COUNT + 3)]
    assert (tmp_path / "kept.csv").read_text() == "7\n"


@pytest.mark.optimised
def test_rows_that_do_not_fit_are_read_in_parts_or_refused(tmp_path):
    columns = "enableTableShareAndPersistence(streamTable(1:0, `id`a`b`c, [INT, LONG, LONG, LONG]), `t, false)\ngo\n"
    run(tmp_path, columns + "x = 0..49999; for (i in 0:200) t.tableInsert(x, x, x, x)")
    script = """archive.append!(t); feather::save(t, "t.feather"); parquet::saveParquet(t, "t.parquet")
        print(size(t)); print(size(archive))"""
    assert run(tmp_path, columns + ARCHIVE + script, "maxMemSize=0.2") == ["10000000"] * 2
    for reader in ("sum(t)", "t", "x = 1 in t", "x = t[t[`a] > 1]"):
        assert "a query reads them in parts" in run(tmp_path, columns + reader, "maxMemSize=0.2", status=1)


KEYED = {
    "integer": ("keyedStreamTable(`k, 1:0, `k`ts, [LONG, TIME])", "x"),
    "string": ("keyedStreamTable(`k, 1:0, `k`ts, [STRING, TIME])", "string(x)"),
    "latest": ("latestKeyedStreamTable(`k, `ts, 1:0, `k`ts, [INT, TIME])", "x"),
}


def keyed(kind, options=""):
    table, key = KEYED[kind]
    return f"""enableTableShareAndPersistence({table}, `t{options})\ngo
        def add(x, ts) {{ return tableInsert(objByName(`t), {key}, take(time(ts), size(x))) }}\n"""


@pytest.mark.optimised(except_every=3)
@pytest.mark.parametrize("kind", KEYED)
def test_a_keyed_table_rejects_the_keys_on_disk(tmp_path, kind):
    again = "print(add(0..9, 5)); print(add(100000..100010, 5)); print(add([3], 6))"
    later = "1" if kind == "latest" else "0"
    assert run(tmp_path, keyed(kind) + "n = add(0..99999, 5); n = add(100000..100009, 5)\n" + again) == [
        "0",
        "1",
        later,
    ]
    assert run(tmp_path, keyed(kind) + again) == ["0", "0", "0"]


@pytest.mark.optimised
@pytest.mark.parametrize("kind", KEYED)
def test_a_key_goes_with_its_row(tmp_path, kind):
    script = """for (i in 0:40) add(i * 20000 + 0..19999, 5)
        first = long(t[0].k); print(first > 0); print(size(t) == (exec count(*) from t))
        print(add([first], 5)); print(add([first - 1, 0], 5))"""
    found = run(tmp_path, keyed(kind, ", false, retentionMinutes=0") + script, "streamLogFileSize=100000")
    assert found == ["true", "true", "0", "2"]


@pytest.mark.optimised
def test_a_transaction_reads_its_rows_and_takes_back_their_keys(tmp_path):
    script = """try {
          transaction { for (i in 0:4) add(i * 60000 + 0..59999, 5); print(size(t[`k])); print(add([0], 5))
            throw "no" }
        } catch (error) { print(error[1]) }
        print(size(t)); print(add([0], 5))"""
    assert run(tmp_path, keyed("integer") + script) == ["240000", "0", "no", "0", "1"]


def test_pre_cache_limits_only_the_rows_of_earlier_runs(tmp_path):
    run(tmp_path, OPEN + "n = t.tableInsert(1..5, 1..5)")
    script = (
        OPEN.replace("`t)", "`t, preCache=2)") + FILL + "print(size(t)); print(exec count(*) from t); print(t[0].id)"
    )
    assert run(tmp_path, script) == [str(COUNT + 2)] * 2 + ["4"]


def test_the_table_of_a_graph_has_one_size(tmp_path):
    script = """g = createStreamGraph("g"); g.source("ticks", [`id], [INT]).sink("kept"); g.submit()
        for (id in (0..99999, 100000..100009)) appendOrcaStreamTable("ticks", table(id as id))
        print(useOrcaStreamTable("ticks", t -> sum(t).id[0])); print(useOrcaStreamTable("kept", size))"""
    assert run(tmp_path, script) == [str(sum(range(COUNT))), str(COUNT)]


def test_clients_get_all_rows(server):
    client = pytest.importorskip("dolphindb").Session()
    assert client.connect("127.0.0.1", server.start().port, "admin", "123456")
    client.run(OPEN + FILL)
    assert (len(client.run("t")), len(client.run("(t, 1)")[0]), len(client.run("{a: t}")["a"])) == (COUNT,) * 3
    assert server.sql("t")["rows"] == COUNT
    rows = client.run("t[0:1]")
    assert client.run("append!{t}", rows) is None and client.run("t.append!(t[0:1])") is None
    assert client.run("size(t)") == COUNT + 2
    client.close()
