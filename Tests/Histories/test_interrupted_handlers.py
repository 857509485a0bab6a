"""A handler that looks at its target is killed between two writes. Its replay makes only the missing ones."""

import random
import re

import pytest

from process import Process
from running import seeds

# `pause` follows each write. `add` appends a row for each key, and `known` returns the keys of the table.
ADD = "n = sum(rows.v); update t set v = v + n where k = 0; pause()"
HELPERS = """def bump(mutable t, x) { update t set v = v + 1 where k = x; pause() }
def addAll(mutable t, keys) { add(t, [keys[0]], [1]); if (size(keys) > 1) addAll(t, keys[1:]) }
def addMissing(rows) { t = target(); for (x in rows.k) if (not x in known(t)) add(t, [x], [1]) }
def addTotals(mutable t, n) { add(t, [0], [1 + exec sum(v) from t]); if (n > 1) addTotals(t, n - 1) }
def missing(rows): rows.k[!(rows.k in known(target()))]
def fresh(rows) { keys = known(target()); return select * from rows where not k in keys }
shape = table(1:0, `k`v, [INT, LONG])
e = createReactiveStateEngine("e", <[k, v]>, shape, shape, outputHandler=addMissing, msgAsTable=true)"""
HANDLERS = {
    "update in a function": """for (x in rows.k) {
      if (x in known(t)) { bump(t, x) } else { t.append!(table([x] as k, [1l] as v)); pause() }
    }""",
    "recursion": "if (size(missing(rows))) addAll(t, missing(rows))",
    "callback": "getStreamEngine(`e).append!(rows)",
    "marker": f"if (not -1 in known(t)) add(t, [-1], [0]); {ADD}; delete from t where k = -1; pause()",
    "omitted delete": f"if (-1 in known(t)) delete from t where k = -1; pause(); {ADD}; add(t, [-1], [0])",
    "omitted update": f"if (not 5 in known(t)) {{ {ADD}; add(t, rows.k, rows.v) }}; {ADD}",
    "upserts": """for (x in rows.v) {
      if (not x in known(t)) t.upsert!(table([int(x)] as k, [x] as v), keyColNames=`k)
      pause()
    }""",
    "upserted total": "t.upsert!(table([0] as k, [sum(rows.v) + exec sum(v) from t] as v), keyColNames=`k); pause()",
    "replaced rows": "ids = rows.k; delete from t where k in ids; pause(); t.append!(rows); pause()",
    "replaced rows in a do loop": """i = 0
    do { x = rows.k[i]; delete from t where k = x; pause(); add(t, [x], [x]); i += 1 } while (i < size(rows))""",
    "update or append": """for (x in rows.k % 2 + 6 * (rows.k > 4)) {
      if (x in known(t)) { update t set v = v + 1 where k = x; pause() } else { add(t, [x], [1]) }
    }""",
    "append and return": f"if (not 5 in known(t)) {{ add(t, rows.k, rows.v); return }}; {ADD}",
    "missing ids, then all": """new = select * from rows where not k in known(t)
    if (size(new)) add(t, new.k, new.v)
    add(t, rows.k, rows.v)""",
    "two appends": "add(t, rows.k, rows.v); add(t, rows.k, -rows.v)",
    "total": "add(t, [0], [sum(rows.v) + exec max(v) from t])",
    "two totals": "add(t, [0], [sum(rows.v) + exec max(v) from t]); add(t, [1], [exec sum(v) from t])",
    "total in a loop": "for (x in rows.v) add(t, [0], [x + exec max(v) from t])",
    "total in each": "each(def (x) { add(t, [0], [x + exec max(v) from t]) }, rows.v)",
    "total in a try": """try { add(t, [0], [exec count(*) from t]); throw "no" }
    catch (e) { add(t, [1], [size(known(t))]) }""",
    "missing ids by index": "new = rows.k[!(rows.k in known(t))]; for (i in til(size(new))) add(t, [new[i]], [1])",
    "missing ids in loop": "loop(def (x) { add(t, [x], [1]) }, rows.k[!(rows.k in known(t))])",
    "missing ids in a do loop": """do {
      new = rows.k[!(rows.k in known(t))]
      if (size(new)) add(t, [new[0]], [1])
    } while (size(new) > 1)""",
    "first missing id, then the rest": """new = missing(rows)
    if (size(new)) add(t, new[0:1], [1])
    if (size(new) > 1) add(t, new[1:], new[1:])""",
    "missing ids to two tables": "new = fresh(rows); add(t, new.k, new.v); add(second(), new.k, new.v)",
    "ids kept in a variable": """keys = known(t)
    for (u in [t, second()]) { new = select * from rows where not k in keys; add(u, new.k, new.v) }""",
    "join with the target": """new = select k, v from rows where not exists (select * from t as u where u.k = rows.k)
    add(t, new.k, new.v); add(second(), new.k, new.v)""",
    "update or append, and more": """for (x in rows.k) {
      if (x in known(t)) { update t set v = v + 1 where k = x; pause() } else { add(t, [x], [1]); add(t, [-1], [x]) }
    }""",
    "totals in a do loop": "i = 0; do { add(t, [0], [1 + exec sum(v) from t]); i += 1 } while (i < 3)",
    "totals in a recursion": "addTotals(t, 3)",
    "totals through a variable": "f = add; f(t, [0], [size(t)]); f(t, [1], [t.rows()]); f(second(), [1], [size(t)])",
    "counts in peach": "peach(def (x) { add(target(), [x], [exec count(*) from target() where k = x]) }, rows.k)",
    "matched update": """for (x in rows.k % 2 + 6 * (rows.k > 5)) {
      update t set v = v + 1 where k <= x; n = matchedRowCount(); pause()
      update t set v = v + 1 where k = x; pause()
      if (matchedRowCount() == 0) add(t, [x], [n])
    }""",
    "matched delete": """add(t, rows.k, rows.v); delete from t where k < rows.k[1]; pause()
    add(second(), [0], [matchedRowCount()])""",
    "join function": """new = select k, v from (lj(rows, t, `k)) where isNull(t_v)
    joined = lj(rows, t, `k); add(t, new.k, new.v); add(second(), joined.k, joined.t_v)""",
    "delete in memory": """new = select * from rows; delete from new where exists (select * from t where t.k = new.k)
    add(t, new.k, new.v); add(second(), new.k, new.v)""",
    "read after a write": "add(t, rows.k, rows.v); n = size(t); add(t, [0], [n]); add(second(), [0], [n])",
    "counted upsert": """n = t.tableUpsert(table([0] <- rows.k as k, [0l] <- rows.v as v), keyColNames=`k); pause()
    add(second(), [0, 1], [n[0], n[1]])""",
}
# Only stream tables have columns and rows by index.
INDEXING = """n = size(t); a = t["v"].sum(); b = t["v"][n - 1]; c = t[n - 1, 1]; d = last(tail(t, 1).v)
add(t, rows.k, rows.v); add(second(), 0..4, [n, a, b, c, d])"""
APPENDING = [name for name, text in HANDLERS.items() if not re.search("update|bump|delete|upsert", text.lower())]
DRAWN = list(HANDLERS)
HANDLERS["indices"] = INDEXING
HANDLERS["mask"] = 'old = t[t["k"] > 1]; n = size(t[0:]); add(t, rows.k, rows.v); add(second(), [size(old)], [n])'
HANDLERS["all rows"] = """n = 0; for (row in t) n += 1
local = select * from rows; local.append!(t); both = unionAll(rows, t)
add(t, rows.k, rows.v); add(second(), 0..2, [n, size(local), size(both)])"""
HANDLERS["whole tables"] = """a = sum((t + 1).v); b = sum((-t).k); c = size(unionAll([t, rows])); d = keyedTable(`k, t)
add(t, rows.k, rows.v); d.append!(rows); add(second(), 0..3, [a, b, c, size(d)])"""
HANDLERS["other operators"] = """a = size((!t).k); b = sum((0 <= t < 100).v); c = 1; c += t
d = [1, "a"]; d[0] *= t; e = dict(STRING, ANY); e["x"] = 1; e.x += t
add(t, rows.k, rows.v); add(second(), 0..4, [a, b, sum(c.v), sum(d[0].v), sum(e.x.v)])"""
HANDLERS["tables beside the target"] = """both = [t, table(1:0, `k`v, [INT, LONG]), streamTable(1:0, `k`v, [INT, LONG])]
for (i in 1 2) tableInsert(at(both, i), rows)
tableInsert(tail(both, 2)[0], rows); tableInsert(take(at(both, [1]), 1)[0], rows)
add(t, rows.k, rows.v); add(second(), 1 2, [size(both[1]), size(both[2])])"""
HANDLERS["copies"] = """a = streamTable(t); b = keyedStreamTable(`k, t); c = mvccTable(t); add(t, rows.k, rows.v)
b.append!(table([1, 5] as k, [0l, 0l] as v)); add(second(), 0..2, [size(a), sum(b["v"]), size(c)])"""
HANDLERS["data sources"] = """counts = mr(sqlDS(<select * from t>), size, (a, b) -> a + b)
add(t, [0] <- rows.k, [0l] <- rows.v); add(second(), [0], [counts])"""
HANDLERS["new partition"] = """unused = mr(sqlDS(<select * from t where k = 5>), size)
counts = mr(sqlDS(<select * from t where k = 0>), part -> 10 * size(part))
add(t, [0] <- rows.k, [0l] <- rows.v); add(second(), [0], [counts[0]])"""
# Each of these counts partitions or their rows without a query of the table.
LOOKUPS = {
    "sources": "size(sqlDS(<select * from t>))",
    "no source": "size(mr(sqlDS(<select * from t where k = 5>), size))",
    "sources of a level": "size(repartitionDS(<select * from t>, `k))",
    "exists": 'exists("dfs://d/5") + sum(exists("dfs://d/" + string(rows.k)))',
    "getTabletsMeta": 'sum(getTabletsMeta("/d/%", `t).rowNum)',
    "no tablet": 'size(getTabletsMeta("/d/5", `t))',
    "chunks": 'size(getChunksMeta("/d/%")) + size(getAllChunks()) + size(getClusterChunksStatus())',
}
HANDLERS |= {name: f"n = {read}; add(t, rows.k, rows.v); add(second(), [0], [n])" for name, read in LOOKUPS.items()}
REPLACING = """for (x in rows.k % 2 + 5 * (rows.k > 5)) {
  if (existsPartition("dfs://d/" + x, `t)) { dropPartition(database("dfs://d"), [x], `tOPTIONS); pause() }
  add(t, [x], [sum(rows.v)]); add(second(), [x], [size(t)])
}"""
HANDLERS["replaced partitions"] = REPLACING.replace("OPTIONS", "")
HANDLERS["replaced values of the scheme"] = REPLACING.replace("OPTIONS", ", deleteSchema=true")
HANDLERS["replaced partitions of two tables"] = HANDLERS["replaced partitions"].replace("[x], `t)", "[x])")
HANDLERS["new ranges"] = """if (not existsPartition("dfs://d/5_10", `t) and 5 in rows.k) {
  addRangePartitions(database("dfs://d"), 5 10); pause()
}
add(t, rows.k, rows.v); add(second(), rows.k, rows.v)"""
HANDLERS["new column"] = """if (not `w in t.columnNames() and 5 in rows.k) { t.addColumn(`w, LONG); pause() }
add(target(), rows.k, rows.v); add(second(), rows.k, rows.v)"""
HANDLERS["replaced column"] = """if (`w in t.columnNames()) { t.dropColumns!(`w); pause() }
t.addColumn(`w, LONG); pause(); t.append!(select k, v, v as w from rows); pause(); add(second(), [0], [sum(rows.v)])"""
HANDLERS["refused changes"] = """try { t.dropColumns!(`w); add(second(), [1], [0]) } catch (e) {}
try { t.addColumn(`v, LONG); add(second(), [2], [0]) } catch (e) {}
t.addColumn(`w, LONG); pause(); add(t, rows.k, rows.v)"""
HANDLERS["passing value"] = """db = database("dfs://d"); n = addValuePartitions(db, [20]); add(t, [20], [n])
dropPartition(db, [20], `t, deleteSchema=true); pause()
add(second(), [n], [size(schema(database("dfs://d")).partitionSchema)])"""
HANDLERS["new database"] = """if (existsDatabase("dfs://e")) dropDatabase("dfs://e")
db = database("dfs://e", RANGE, 0 1); u = db.createPartitionedTable(rows, `u, `k)
addRangePartitions(db, 1 10); u.addColumn(`w, LONG); u.append!(select k, v, v as w from rows); pause()
add(t, [0], [exec sum(w) from u])"""
HANDLERS["passing column"] = """t.addColumn(`w, LONG); update t set w = v + 1; update t set v = w; pause()
t.append!(select k, v, v as w from rows); insert into t values (3, 4, 5); insert into t (k, w) values (4, 5); pause()
t.dropColumns!(`w); pause(); add(t, rows.k, rows.v)"""
HANDLERS["column in place of another"] = """t.addColumn(`w, LONG); update t set w = v + 1; pause()
t.dropColumns!(`v); pause(); t.rename!(`w, `v); pause(); add(t, rows.k, rows.v)"""
HANDLERS["refused writes"] = """try { update t set w = 1; add(second(), [1], [0]) } catch (e) {}
try { insert into t (k, w) values (1, 2); add(second(), [2], [0]) } catch (e) {}
update t set v = v + 1; pause(); add(t, rows.k, rows.v)"""
HANDLERS["column before the first write"] = """if (5 in rows.k) {
  if (`w in t.columnNames()) t.dropColumns!(`w)
  t.addColumn(`w, LONG); add(loadTable("dfs://d", `a), [0], [1]); t.append!(select k, v, v as w from rows)
}"""
HANDLERS["archive"] = """if (5 in rows.k and existsPartition("dfs://d/1", `t)) {
  db = database("dfs://d"); old = select * from t where k = 1
  u = db.createPartitionedTable(old, `u, `k); pause(); u.append!(old); pause()
  dropPartition(db, [1], `t); pause(); add(second(), [0], [exec sum(v) from u])
}
add(t, rows.k, rows.v)"""
HANDLERS["renamed table"] = """if (5 in rows.k and existsPartition("dfs://d/1", `t)) {
  db = database("dfs://d"); u = renameTable(db, `a, `b); pause(); add(u, [1], [1]); add(second(), [0], [size(u)])
}
add(t, rows.k, rows.v)"""
HANDLERS["dropped table"] = """if (5 in rows.k and size(getTabletsMeta("/d/0", `a))) {
  dropTable(database("dfs://d"), `a); pause()
}
add(t, rows.k, rows.v)"""
HANDLERS["swapped table"] = """db = database("dfs://d"); u = db.createPartitionedTable(rows, `u, `k); pause()
add(u, rows.k, rows.v); dropTable(db, `a); pause(); renameTable(db, `u, `a); pause()
add(t, [0], [exec sum(v) from loadTable(db, `a)])"""
HANDLERS["value of the scheme"] = """db = database("dfs://d")
if (5 in rows.k and 9 in schema(db).partitionSchema) { dropPartition(db, [9], `t, deleteSchema=true); pause() }
i = 0; do { add(t, [rows.k[i]], [1]); i += 1 } while (i < size(rows))"""
HANDLERS["late table"] = """if (5 in rows.k) {
  db = database("dfs://d"); if (existsPartition("dfs://d/5", `u)) dropPartition(db, [5], `u)
  if (not existsTable("dfs://d", `u)) db.createPartitionedTable(rows, `u, `k)
  u = loadTable(db, `u); add(u, rows.k, rows.v); add(t, [0], [size(u)])
}"""
HANDLERS["late database"] = """if (5 in rows.k) {
  if (exists("dfs://e/5")) dropPartition(database("dfs://e"), [5], `u)
  if (not existsDatabase("dfs://e")) database("dfs://e", VALUE, 0..9).createPartitionedTable(rows, `u, `k)
  u = loadTable("dfs://e", `u); add(u, rows.k, rows.v); add(t, [0], [size(u)])
}"""
HANDLERS["database for a partition"] = """found = exists(["dfs://e", "dfs://d/0", "dfs://e/5"])
if (5 in rows.k and not found[2]) {
  create database "dfs://e" partitioned by VALUE(0..9)
  add(database("dfs://e").createPartitionedTable(rows, `u, `k), rows.k, rows.v)
}
add(t, rows.k, rows.v); add(second(), [0], [found[1]])"""
# Only a replay finds the folder, and leaves out the first turn.
HANDLERS["sources by a variable"] = """add(t, rows.k, rows.v)
for (x in 1 2) if (x == 2 or not exists("paused")) n = mr(sqlDS(<select * from t where k = x>), part -> sum(part.v))[0]
add(t, [0], [0]); add(second(), [0], [n])"""
HANDLERS["first count"] = "n = exec count(*) from t; add(t, rows.k, rows.v); add(second(), [0], [n])"
HANDLERS["new keys"] = """for (x in rows.k % 3 + 1) { n = tableInsert(t, x, 1); pause(); add(second(), [x], [n]) }"""
HANDLERS["new keys by name"] = HANDLERS["new keys"].replace("tableInsert(t,", 'tableInsert("kept",')
FIRST = "table([0] as k, [0l] as v)"
# The statement that creates or opens each target, and the expression that finds it.
TARGETS = {
    "dfs": (
        f"""if (not existsDatabase("dfs://d")) {{
          made = database("dfs://d", VALUE, -1..9).createPartitionedTable({FIRST}, `t, `k).append!({FIRST})
        }}""",
        'loadTable("dfs://d", `t)',
    ),
    "mvcc": (
        f"""folder = getHomeDir() + "/mvcc"
        if (not exists(folder)) made = mvccTable(1:0, `k`v, [INT, LONG], folder, `t).append!({FIRST})
        share loadMvccTable(folder, `t) as kept""",
        "objByName(`kept)",
    ),
    "stream": (
        f"""enableTableShareAndPersistence(streamTable(1:0, `k`v, [INT, LONG]), `kept, asynWrite=false)
        if (size(kept) == 0) made = kept.append!({FIRST})""",
        "objByName(`kept)",
    ),
}
SPECIAL_TARGETS = {
    "ranges": (TARGETS["dfs"][0].replace("VALUE, -1..9", "RANGE, 0 5"), TARGETS["dfs"][1]),
    "two tables": (
        f"""if (not existsDatabase("dfs://d")) {{
          db = database("dfs://d", VALUE, -1..9, chunkGranularity="DATABASE")
          for (name in `a`t) made = db.createPartitionedTable({FIRST}, name, `k).append!({FIRST})
        }}""",
        TARGETS["dfs"][1],
    ),
    "queued": (TARGETS["stream"][0].replace(", asynWrite=false", ""), "objByName(`kept)"),
    "short": (TARGETS["stream"][0].replace("asynWrite=false", "asynWrite=false, preCache=1"), "objByName(`kept)"),
    "keyed": (TARGETS["stream"][0].replace("streamTable(", "keyedStreamTable(`k, "), "objByName(`kept)"),
}
SECOND = """enableTableShareAndPersistence(streamTable(1:0, `k`v, [INT, LONG]), `copies)
def second(): objByName(`copies)"""
PIPELINES = {
    "subscription": (
        """enableTableShareAndPersistence(streamTable(1:0, `k`v, [INT, LONG]), `ticks)
        topic = subscribeTable(, `ticks, `a, -2, handle, true, persistOffset=true)""",
        "objByName(`ticks).append!({})",
    ),
    "graph": (
        "g = createStreamGraph(`g); out = g.source(`ticks, `k`v, [INT, LONG]).sink(handle); g.submit()",
        "appendOrcaStreamTable(`ticks, {})",
    ),
}
# A replay makes fewer calls of functions in these graphs.
STEPS = {
    "failing row": """def checked(rows) { if (6 in rows.k) throw "six"; handle(rows) }
    out = ticks.sink(checked)""",
    "idle sink": """def first(rows) { t = target(); add(t, rows.k, rows.v + 100) }
    branches = ticks.map(rows -> rows).fork(2)
    out = branches[0].map(fresh).sink(first)
    out = branches[1].map(rows -> rows).sink(handle)""",
}
GRAPH = "g = createStreamGraph(`g); ticks = g.source(`ticks, `k`v, [INT, LONG])\n%s\ng.submit()"
WIRINGS = PIPELINES | {name: (GRAPH % steps, PIPELINES["graph"][1]) for name, steps in STEPS.items()}


def play(handler: str, target: str, pipeline: str, kill_at: int | None, edit: str = "") -> tuple[list, int]:
    """Feeds two batches, and kills the process at a pause of the second one, or after it.

    Returns the rows of both targets, and the number of pauses of the second batch in the last run.
    """
    (creation, table), (wiring, append) = (TARGETS | SPECIAL_TARGETS)[target], WIRINGS[pipeline]
    start = f"""{creation}
    counter = syncDict(["count"], [-1000], `pauses)
    def pause() {{
      counter = objByName(`pauses)
      counter["count"] += 1
      if (counter["count"] == KILL_AT) {{ mkdir("paused"); sleep(60000) }}
    }}
    def known(t): exec k from t
    def add(mutable t, keys, values) {{ t.append!(table(int(keys) as k, long(values) as v)); pause() }}
    def target(): {table}
    {SECOND}
    {HELPERS}
    def handle(rows) {{
      t = target()
      {HANDLERS[handler]}
      EDIT
    }}
    {wiring}"""
    feed = append.format("table({0} as k, long({0}) as v)") + "; flushStreaming()"
    with Process() as weir:
        first = start.replace("KILL_AT", str(kill_at or -1)).replace("EDIT", edit)
        answers = weir.run(first, feed.format("1 2"), 'pauses["count"] = 0')
        if kill_at is None:
            answers += weir.run(feed.format("5 6 7"))
        else:
            weir.kill_during(feed.format("5 6 7") + '; mkdir("paused")', 30, until=weir.directory / "paused")
            weir.restart()
            answers += weir.run(start.replace("KILL_AT", "-1").replace("EDIT", ""), "flushStreaming()")
        answers += weir.run(f"select * from {table} order by k, v", "select * from copies", 'pauses["count"]')
        assert [answer.error for answer in answers if answer.error] == []
        assert pipeline == "failing row" or "failed" not in weir.notices()
        return answers[-3].data + answers[-2].data, answers[-1].data


@pytest.mark.parametrize("seed", seeds(1))
@pytest.mark.parametrize("handler", DRAWN)
def test_a_kill_changes_no_result(handler: str, seed: int) -> None:
    chance = random.Random(f"{handler} {seed}")
    target = chance.choice(list(TARGETS) if handler in APPENDING else ["dfs"] + ["mvcc"] * ("upsert" not in handler))
    pipeline = chance.choice(list(PIPELINES))
    expected, pause_count = play(handler, target, pipeline, None)
    assert expected != [(0, 0)]
    for kill_at in range(1, pause_count + 2):
        assert play(handler, target, pipeline, kill_at)[0] == expected, (target, pipeline, kill_at)


@pytest.mark.parametrize(
    ("handler", "target"),
    [("indices", "stream"), ("indices", "queued"), ("new keys", "keyed")]
    + [("mask", "stream"), ("all rows", "stream"), ("all rows", "mvcc")]
    + [("matched delete", "mvcc"), ("matched delete", "dfs"), ("ids kept in a variable", "queued")]
    + [("new keys by name", "keyed"), ("whole tables", "mvcc"), ("whole tables", "stream"), ("data sources", "dfs")]
    + [("new partition", "dfs"), ("other operators", "stream"), ("copies", "stream")]
    + [("tables beside the target", "mvcc")]
    + [(name, "dfs") for name in [*LOOKUPS, "replaced partitions", "replaced values of the scheme"]]
    + [("replaced partitions of two tables", "two tables"), ("new ranges", "ranges")]
    + [(name, "dfs") for name in ["new column", "replaced column", "refused changes", "passing value", "new database"]]
    + [(name, "dfs") for name in ["passing column", "column in place of another", "refused writes", "archive"]]
    + [(name, "dfs") for name in ["value of the scheme", "late table", "late database", "sources by a variable"]]
    + [(name, "two tables") for name in ["column before the first write", "renamed table", "dropped table"]]
    + [("swapped table", "two tables"), ("database for a partition", "dfs")],
)
def test_the_reads_of_each_kind_of_table(handler: str, target: str) -> None:
    expected, pause_count = play(handler, target, "graph", None)
    for kill_at in range(1, pause_count + 2):
        assert play(handler, target, "graph", kill_at)[0] == expected, kill_at


@pytest.mark.parametrize(
    "read",
    [
        "exec count(*) from p.t",
        "size(p.t)",
        'exec count(*) from seriesTable("p.t")',
        "size(select * from lj(p.t, rows, `v))",
    ],
)
def test_a_read_of_a_time_series_table(read: str) -> None:
    start = f"""create database if not exists p; create table if not exists p.t (ts timestamp, v bigint);
    if (size(p.t) == 0) {{ insert into p.t values ("2100-01-01 00:00:00", 0); }}
    {SECOND}
    def handle(rows) {{
      n = {read}
      seriesTable("p.t").append!(table(2100.02.01T00:00:00.000 + rows.k as ts, rows.v as v))
      if (not exists("paused")) {{ mkdir("paused"); sleep(60000) }}
      tableInsert(second(), 0, n)
    }}
    {PIPELINES["subscription"][0]}"""
    with Process() as weir:
        assert weir.run(start)[0].error is None
        feed = "objByName(`ticks).append!(table(5 6 as k, 5l 6l as v)); flushStreaming()"
        weir.kill_during(feed, 30, until=weir.directory / "paused")
        weir.restart()
        answers = weir.run(start, "flushStreaming(); exec v from copies", "exec v from p.t")
        assert [answer.data for answer in answers[1:]] == [[1], [0, 5, 6]]


def test_a_restart_that_loads_few_rows() -> None:
    """Only the last result is compared, because the query of the target misses the rows that are not loaded."""
    expected, _ = play("first count", "short", "graph", None)
    assert play("first count", "short", "graph", 1)[0][-1] == expected[-1] == (0, 3)


def test_a_table_of_reference_data_stays_out_of_the_journal() -> None:
    start = f"""{TARGETS["stream"][0]}
    names = database("dfs://r", VALUE, 0..1).createTable(table(1:0, [`name], [STRING]), `t)
    names.append!(table(["a secret name"] as name))
    def handle(rows) {{ tableInsert(objByName(`kept), 1, size(exec name from loadTable("dfs://r", `t))) }}
    {PIPELINES["graph"][0]}"""
    with Process() as weir:
        feed = PIPELINES["graph"][1].format("table([1] as k, [1l] as v)")
        assert weir.run(start, feed, "flushStreaming(); exec v from kept")[-1].data == [0, 1]
        weir.stop(kill=True)
        journals = [path.read_bytes() for path in weir.directory.glob("home/**/*.rounds/*")]
        assert journals and not any(b"a secret name" in text for text in journals)


@pytest.mark.parametrize("steps", STEPS)
@pytest.mark.parametrize("handler", ["two appends", "two totals"])
def test_a_replay_with_fewer_calls(handler: str, steps: str) -> None:
    expected, pause_count = play(handler, "dfs", steps, None)
    for kill_at in range(1, pause_count + 1):
        assert play(handler, "dfs", steps, kill_at)[0] == expected, kill_at


@pytest.mark.parametrize("kill_at", [1, 2])
def test_an_edit_after_the_kill(kill_at: int) -> None:
    later_write = "notes = select * from rows; notes.append!(rows)"
    expected, _ = play("two appends", "dfs", "subscription", None)
    assert play("two appends", "dfs", "subscription", kill_at, later_write)[0] == expected


def test_each_with_a_built_in() -> None:
    start = f"""{TARGETS["stream"][0]}
    def handle(rows) {{
      t = objByName(`kept)
      new = rows.k[!(rows.k in (exec k from t))]
      if (size(new)) each(tableInsert{{t}}, new, long(new))
    }}
    {PIPELINES["subscription"][0]}"""
    feed = """def feed() {
      objByName(`ticks).append!(table(1..5000 as k, long(1..5000) as v))
      do { sleep(1) } while (size(objByName(`kept)) < 20)
      mkdir("paused")
    }
    feed()"""
    with Process() as weir:
        assert weir.run(start)[0].error is None
        weir.kill_during(feed, 30, until=weir.directory / "paused")
        assert (weir.directory / "paused").exists(), weir.notices()
        weir.restart()
        assert weir.run(start, "flushStreaming(); exec k from kept")[-1].data == list(range(5001))


@pytest.mark.parametrize("handler", ['seriesTable("p.t")', 'append!{seriesTable("p.t")}'])
def test_a_time_series_table_takes_no_single_row_again(handler: str) -> None:
    """A repeated row would replace the one that has got another value since."""
    start = f"""create database if not exists p; create table if not exists p.t (ts timestamp, v int);
    enableTableShareAndPersistence(streamTable(1:0, `ts`v, [TIMESTAMP, INT]), `ticks)
    topic = subscribeTable(, `ticks, `a, -2, {handler}, true, persistOffset=true)"""
    feed = "for (i in 1..3) { tableInsert(objByName(`ticks), 2100.01.01T00:00:00.000 + i, i); flushStreaming() }"
    with Process() as weir:
        answers = weir.run(start, feed, 'seriesTable("p.t").append!(select ts, -v as v from objByName(`ticks))')
        weir.stop(kill=True)
        (offset,) = weir.directory.glob("home/streamlog/*.offset")
        offset.write_bytes(b"")
        weir.restart()
        answers += weir.run(start, "flushStreaming(); exec v from p.t")
        assert [answer.error for answer in answers] == [None] * 5
        assert answers[-1].data == [-1, -2, -3]
