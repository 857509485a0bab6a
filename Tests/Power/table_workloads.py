"""Workloads on partitioned databases, MVCC tables, catalogs and stream tables."""

from __future__ import annotations

from series_workloads import SYNCED
from server import Action
from workload import Durable, Workload


def dfs(engine: str) -> Workload:
    table, sort = 'loadTable("dfs://k", `t)', ", sortColumns=`s`id" if engine == "TSDB" else ""

    def rows(first: int, count: int, parts: int = 3) -> str:
        return (
            f"i = {first} + 0..{count - 1}; "
            f'r = table(i % {parts} as p, i as id, symbol("s" + string(i % 7 + {first})) as s, i * 0.5 as v); '
        )

    steps: list[Action | Durable] = [
        f'database("dfs://k", VALUE, 0..1, engine="{engine}"); 0',
        rows(0, 1) + f'database("dfs://k").createPartitionedTable(r, `t, `p{sort}); 0',
        rows(0, 9) + f"{table}.tableInsert(r)",
        rows(100, 14000) + f"{table}.tableInsert(r)",
        rows(20000, 10, 5) + f"{table}.tableInsert(r)",
        f"update {table} set v = v + 1 where id % 5 = 0",
        f"delete from {table} where id % 4 = 1",
        rows(20005, 10, 5) + f"upsert!({table}, r, keyColNames=`id); 0",
        'backupTable("FILES/b", "dfs://k", `t)',
        'dropPartition(database("dfs://k"), 1, tableName=`t); 0',
        rows(30000, 6) + f"{table}.tableInsert(r)",
        'restore("FILES/b", "dfs://k", `t, "%"); 0',
        f"addColumn({table}, `w, INT); 0",
        rows(0, 4) + 'database("dfs://k").createDimensionTable(r, `d' + sort + "); 0",
        rows(0, 4) + 'loadTable("dfs://k", `d).tableInsert(r)',
        'backupDB("FILES/all", "dfs://k")',
        rows(4, 2) + 'loadTable("dfs://k", `d).tableInsert(r)',
        f"delete from {table} where id % 4 = 2",
        'restoreDB("FILES/all", "dfs://k"); 0',
        'renameTable(database("dfs://k"), `d, `e); 0',
        'truncate("dfs://k", `t); 0',
        'dropTable(database("dfs://k"), `e); 0',
        'dropDatabase("dfs://k"); 0',
        'restoreDB("FILES/all", "dfs://k"); 0',
    ]
    queries: list[Action] = [
        f"select count(*), sum(id), sum(v), nunique(s), max(string(s)) from {table} group by p order by p",
        f"columnNames({table})",
        'select * from loadTable("dfs://k", `d) order by id',
        'select * from loadTable("dfs://k", `e) order by id',
    ]
    write = (
        f'if (!existsDatabase("dfs://k")) database("dfs://k", VALUE, 0..1, engine="{engine}"); '
        + rows(7, 5)
        + f'database("dfs://k").createPartitionedTable(r, `later, `p{sort}).tableInsert(r)'
    )
    return Workload(steps, queries, write, 'select * from loadTable("dfs://k", `later) order by id')


def keys() -> Workload:
    """Small writes by key: compact files, deltas, and their merges."""
    table = 'loadTable("dfs://k", `t)'

    def rows(first: int, count: int) -> str:
        return f'i = {first} + 0..{count - 1}; r = table(i % 2 as p, i as id, "s" + i as s, i * 0.5 as v); '

    creation = 'database("dfs://k", VALUE, 0..1, engine="PKEY").createPartitionedTable(r, `t, `p, primaryKey=`p`id); 0'
    steps: list[Action | Durable] = [rows(0, 200) + f"{table}.tableInsert(r)"]
    for key in (3, 4, 3, 199):
        steps.append(f"update {table} set v = v + 1, s = s + `x where id = {key}")
        steps.append(rows(195 + key, 4) + f"{table}.tableInsert(r)")
    steps += [f"delete from {table} where id = 3", f"update {table} set v = -v"]
    # In a large partition, a delete writes a delta too.
    steps.append(rows(-17000, 17000) + f"{table}.tableInsert(r)")
    steps += [f"delete from {table} where id = {key}" for key in (4, 6, -8)]
    return Workload(
        steps,
        [f"select count(*), sum(id), sum(v), sum(strlen(s)) from {table} where id < 1000 group by p order by p"],
        rows(1000, 2) + f"{table}.tableInsert(r)",
        f"select * from {table} where id >= 1000",
        setup=[rows(0, 1) + creation],
    )


def mvcc() -> Workload:
    opened = 'a = loadMvccTable("FILES/m", `a); b = loadMvccTable("FILES/m", `b); '
    changes = [
        "insert into a values (1 2 3, `x`y`z)",
        "insert into b values (1..9000, take(`u`v, 9000))",
        "update a set s = `w where id = 2",
        "delete from b where id % 3 = 0",
        "transaction { insert into a values (4, `t); delete from b where id < 10 }",
        "transaction { update b set s = `k where id > 8000; insert into a values (5, `q) }",
        "insert into b values (10001..200000, take(`m`n, 190000))",
        "delete from b where id > 20",
    ]
    return Workload(
        setup=[f'mvccTable(1:0, `id`s, [INT, SYMBOL], "FILES/m", `{name}); 0' for name in "ab"],
        steps=[f"{opened}{change}; 0" for change in changes],
        queries=[opened + "select * from a", opened + "select count(*), sum(long(id)) from b group by s order by s"],
        write='mvccTable(1:0, [`id], [INT], "FILES/m", `c).tableInsert(1 2)',
        written='select * from loadMvccTable("FILES/m", `c)',
    )


def catalog() -> Workload:
    return Workload(
        setup=['database("dfs://c", RANGE, 0 10); 0'],
        steps=[
            "def one() { return 1 }; addFunctionView(one); 0",
            "def two() { return 2 }; addFunctionView(two); 0",
            'createCatalog("cat"); 0',
            'createSchema("cat", "dfs://c", "s"); 0',
            'dropFunctionView("one"); 0',
            'addMarketHoliday("ABCD", 2024.01.02 2024.01.03); 0',
            'updateMarketHoliday("ABCD", [2024.01.05]); 0',
            'saveTable(database("FILES/d"), table(1 2 as id), `t); 0',
            'saveTable(database("FILES/d"), table(3 4 as id), `t, true); 0',
            'saveTable(database("FILES/d"), table(5 6 as id), `t); 0',
            'saveTable(database("FILES/d"), table(7 8 as id, 1 2 as n), `t); 0',
        ],
        queries=[
            "exec name from getFunctionViews() order by name",
            'getSchemaByCatalog("cat")',
            'getMarketCalendar("ABCD", 2024.01.01, 2024.01.09)',
            'try { r = exec id from loadTable("FILES/d", `t) } catch (e) { r = [] }; sum(0 join r)',
        ],
        write='addMarketHoliday("WXYZ", [2024.01.04]); 0',
        written='getMarketCalendar("WXYZ", 2024.01.01, 2024.01.09)',
    )


def stream(options: str) -> Workload:
    """A subscription with a stored offset copies each row, at least once, into a table on disk."""
    start = f"""
        enableTableShareAndPersistence(streamTable(1:0, `id`s, [INT, SYMBOL]), `st, cacheSize=1000, {options})
        enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `later, asynWrite=false, flushMode=1)
        if (!existsDatabase("dfs://s")) database("dfs://s", HASH, [INT, 1])
        if (!existsTable("dfs://s", `t))
          database("dfs://s").createPartitionedTable(table(1:0, `id`s, [INT, SYMBOL]), `t, `id)
        go
        topic = subscribeTable(, `st, `copy, -2, append!{{loadTable("dfs://s", `t)}}, true, persistOffset=true)"""
    missing = 'flushStreaming(); exec count(*) from st where not id in (exec id from loadTable("dfs://s", `t))'
    sizes = [1, 3, 700, 1, 2, 900, 5, 400, 1]
    steps = [f'i = {1000 * n} + 0..{size - 1}; st.tableInsert(i, "s" + string(i))' for n, size in enumerate(sizes)]
    queries: list[Action] = ["getPersistenceMeta(st).totalSize", "exec last(id) from st", missing]
    return Workload(
        [*steps],
        queries,
        "later.tableInsert(7)",
        "select * from later",
        start=start,
        config="streamLogFileSize=8192",
        is_lazy="flushMode=0" in options or "asynWrite=true" in options,
    )


def first_copy() -> Workload:
    """The first write to the table replaces its manifest. A restart that skips that write has to sync the name."""
    workload = stream("compress=true")
    workload.steps = ['st.tableInsert(1, "a"); flushStreaming(); 0']
    workload.second_failures = ("bytes",)
    return workload


def asynchronous_stream() -> Workload:
    """The stored offset may be ahead of the rows on disk. A new row has to reach the subscriber all the same."""
    workload = stream("asynWrite=true")
    copies = 'exec count(*) from loadTable("dfs://s", `t) where id = -1'
    workload.queries = ["exec last(id) from st where id >= 0", workload.queries[-1]]
    workload.write = f'st.tableInsert(-1, "new"); flushStreaming(); n = {copies}; assert n == 1; later.tableInsert(7)'
    return workload


def snapshots() -> Workload:
    """Each step brings a snapshot of an engine. A row with the value 0 shows its state."""
    start = """
        if (!exists("FILES/s/e")) mkdir("FILES/s/e")
        share table(1:0, `k`total, [INT, LONG]) as totals
        go
        engine = createReactiveStateEngine("sums", <cumsum(v)>, table(1:0, `k`v, [INT, LONG]), totals, `k,
          snapshotDir="FILES/s/e", snapshotIntervalInMsgCount=500)"""
    engine = 'getStreamEngine("sums")'

    def add(message: int) -> str:
        return f"appendMsg({engine}, table(0..499 % {100 * message} as k, long(1..500) as v), {message}); 0"

    return Workload(
        steps=[add(message) for message in range(1, 6)],
        queries=[
            f"getSnapshotMsgId({engine})",
            f"{engine}.append!(table([7] as k, [0l] as v)); exec last(total) from totals",
        ],
        write=add(9),
        written=f"getSnapshotMsgId({engine})",
        start=start,
        weight=0.5,
    )


def writers() -> Workload:
    """Pairs of clients share new partition directories, a table, the sync of a log, or the journal."""

    def partitioned(name: str, key: int) -> tuple[str, str]:
        table = f'loadTable("dfs://k", `{name})'
        return (
            f"{table}.tableInsert(table([STEP] as day, [{key}] as k, [0.5] as v))",
            f"exec day from {table} where k = {key} order by day",
        )

    def logged(table: str, key: int) -> tuple[str, str]:
        return f"{table}.tableInsert(STEP, {key})", f"exec day from {table} where k = {key}"

    clients = [partitioned("a", 1), partitioned("a", 2), partitioned("b", 1)]
    clients += [logged(table, key) for table in ('loadMvccTable("FILES/m", `m)', "st") for key in (1, 2)]
    clients += [(f"insert into {name}.t values (STEP, 1)", f"select count(*) from {name}.t") for name in "de"]
    model = "table(1:0, `day`k`v, [INT, INT, DOUBLE])"
    return Workload(
        setup=[
            'database("dfs://k", COMPO, [database("", VALUE, 0..1), database("", VALUE, 1..2)]); 0',
            *(f'database("dfs://k").createPartitionedTable({model}, `{name}, `day`k); 0' for name in "ab"),
            'mvccTable(1:0, `day`k, [INT, INT], "FILES/m", `m); 0',
            *(f"create database {name} {SYNCED}; create table {name}.t (ts timestamp, v int)" for name in "de"),
        ],
        steps=[write.replace("STEP", str(step)) for step in range(1, 6) for write, _ in clients],
        queries=[query for _, query in clients],
        write="st.tableInsert(1, 9)",
        written="exec day from st where k = 9",
        start="enableTableShareAndPersistence(streamTable(1:0, `day`k, [INT, INT]), `st, asynWrite=false, flushMode=1)",
        writers=len(clients),
        is_one_history=False,
        weight=2,
    )
