"""The kinds of table, and the script of each operation on them.

Every table holds numbered *batches*. A batch is a few rows with one value `v`, which lie in different partitions and
are always written together. `{t}` in a script stands for the table. A script returns a string.
"""

import random
from dataclasses import dataclass, field

FIRST_BATCHES = (1, 2, 3)
"""The batches that a table has at its start, with the value 0."""
POISON = 1 << 40
"""Added by transactions that roll back, so that a reader shows it."""
COLUMNS = "1:0, `part`id`batch`v, [INT, LONG, INT, LONG]"
PARTS = 12


def rows_of(batch: int, size: int) -> str:
    """The first batches lie in the middle, so that later ones add partitions before and after them."""
    parts = [
        5 + (batch + item) % 3 if batch in FIRST_BATCHES else (batch * 5 + item * 7) % PARTS for item in range(size)
    ]
    ids = [batch * 10 + item for item in range(size)]
    return f"table({parts} as part, long({ids}) as id, {[batch] * size} as batch, long({[0] * size}) as v)"


def shown(query: str) -> str:
    """Returns the rows of a query with the columns `batch` and `v` as `batch:v,batch:v`."""
    return f'r = {query}; return size(r) == 0 ? "" : concat(string(r.batch) + ":" + string(r.v), ",")'


# Each query returns every row `copies` times if all its parts read one version.
READS = {
    "plain": (1, "select batch, v from {t}"),
    "union": (2, "select batch, v from {t} union all select batch, v from {t}"),
    "join": (1, "select x.batch as batch, iif(x.v == y.v, x.v, -1) as v from {t} x left join {t} y on x.id = y.id"),
    "subquery": (1, "select batch, v from {t} where id * 1000003 + v in (select id * 1000003 + v from {t})"),
}
UPDATES = {
    "plain": "update {t} set v = v + {n} where batch = {k}",
    "join": "t = {t}; u = table([{k}] as batch); update t set v = v + {n} from ej(t, u, `batch)",
    "subquery": "update {t} set v = (select max(v) from {t} where batch = {k}) + {n} where batch = {k}",
    "slow": "update {t} set v = v + call(n -> (sleep(2), n)[1], {n}) where batch = {k}",
}
DELETES = {
    "plain": "delete from {t} where batch = {k}",
    "join": "t = {t}; u = table([{k}] as batch); delete t from ej(t, u, `batch)",
    "subquery": "delete from {t} where id in (select id from {t} where batch = {k})",
}


@dataclass
class Kind:
    """A kind of table. `operations` has those beside `put` and `read`, with their weights."""

    name: str
    table: str
    create: str
    operations: dict[str, float]
    open: str | None = None
    """Runs instead of `create` after a restart; None for a table that does not survive one."""
    size: int = 3
    """The rows of a batch."""
    copies: int = 1
    """How often the table has each row."""
    reads: dict[str, tuple[int, str]] = field(default_factory=lambda: READS)
    updates: dict[str, str] = field(default_factory=lambda: UPDATES)
    deletes: dict[str, str] = field(default_factory=lambda: DELETES)
    topic: str = ""
    """The name by which the table is subscribed to."""
    fails_fast: bool = False
    """Whether a second writer of a partition fails."""
    statements: dict[str, str] = field(default_factory=dict)
    """The scripts of the operations on the whole table. `{name}` stands for a new name."""
    ensure: str = ""
    """Makes the table again after a drop, unless another session has."""
    startup: str = ""
    """Runs before each start, in a session that is not remote."""

    def put(self, batch: int, chance: random.Random) -> str:
        return f"tableInsert({self.table}, {rows_of(batch, self.size)})"

    def write(self, statement: str, chance: random.Random) -> str:
        """Wraps an `update` or `delete`, which has `{t}` for its table."""
        return statement.replace("{t}", self.table)

    def function(self, name: str, body: str) -> str:
        return f"def {name}() {{ {body} }}"

    def start(self) -> str:
        return f"{self.create}\ngo\n{self.fill()}"

    def fill(self) -> str:
        puts = "; ".join(self.put(batch, random.Random(0)) for batch in FIRST_BATCHES)
        return f"{self.function('fill', puts + '; return 0')}\nfilled = fill()"


class Pair(Kind):
    """Two tables with the same rows. Every write is a transaction over both, in either order."""

    def put(self, batch, chance):
        return self.write(f"tableInsert({{t}}, {rows_of(batch, self.size)})", chance)

    def write(self, statement, chance):
        first, second = chance.sample(["pairA", "pairB"], 2)
        return f"transaction {{ {statement.replace('{t}', first)}; {statement.replace('{t}', second)} }}"


class Stored(Kind):
    """A table of a `dfs://` database."""

    def __init__(self, name: str, atomic: str, engine: str):
        self.path = path = f'"dfs://{name}"'
        options = {"OLAP": "", "TSDB": ", sortColumns=`id", "PKEY": ", primaryKey=`part`id"}[engine]
        table = f"loadTable({path}, `t)"
        ensure = (
            f'db = database({path}, VALUE, 5..7, engine="{engine}", atomic="{atomic}"); '
            f"if (!existsTable({path}, `t)) db.createPartitionedTable(table({COLUMNS}), `t, `part{options})"
        )
        operations = {"update": 3, "delete": 2, "alter": 1, "truncate": 0.3, "drop_table": 0.6, "rename": 0.6}
        operations |= {"drop_database": 0.6, "backup": 2, "restore": 0.5, "backup_home": 0.3}
        statements = {
            "alter": f"addColumn({table}, `{{name}}, INT); dropColumns!({table}, `{{name}})"
            if engine == "OLAP"
            else f'setColumnComment({table}, {{v: "{{name}}"}})',
            "truncate": f"truncate({path}, `t)",
            "restore": f'restoreTable("files/{name}-first", {path}, `t)',
            "drop_table": f"dropTable(database({path}), `t)",
            "rename": f"renameTable(database({path}), `t, `{{name}})",
            "drop_database": f"dropDatabase({path})",
        }
        super().__init__(name, table, ensure, operations, open=ensure, statements=statements, ensure=ensure)
        self.fails_fast = atomic == "TRANS"

    def put(self, batch, chance):
        if chance.random() < 0.3:
            return f"upsert!({self.table}, {rows_of(batch, self.size)}, keyColNames=`part`id)"
        return super().put(batch, chance)

    def start(self):
        return super().start() + f'\nsaved = backupDB("files/{self.name}-first", {self.path})'


class PlainSeries(Kind):
    def put(self, batch, chance):
        query = "select id as ts, id, batch, v from r"
        return f"r = {rows_of(batch, self.size)}; insert into {self.table} (ts, id, batch, v) {query};"


class Series(Kind):
    def put(self, batch, chance):
        ids = [batch * 10 + item for item in range(self.size)]
        return "insert into " + " ".join(f"d.c{id % 10} values ({id}, {id}, {batch}, 0)" for id in ids) + ";"


class Wide(Kind):
    def put(self, batch, chance):
        return f"putRow({self.table}, {batch}, {{v: 0}})"


class Replicated(Kind):
    """A table of a Raft group. Its operations run on the leader."""

    def function(self, name, body):
        script = f"def {name}() {{ {body} }}; {name}()"
        return f"def {name}() {{ return runScriptOnNode({self.leader}, '{script}') }}"

    @property
    def leader(self):
        return "getHaMvccLeader(5)" if self.name == "replicated" else "getStreamingLeader(11)"

    def start(self):
        return f"{self.function('make', self.create + '; return 0')}\nmade = make()\n{self.fill()}"


CLUSTER = "mvccTableRaftGroups=5:NODE1:NODE2:NODE3\nstreamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n"
IN_MEMORY = {"update": 3, "delete": 1.5, "deposit": 3, "blind": 1.5, "roll_back": 1.5}
PARTITIONS = f'database("", VALUE, 0..{PARTS - 1})'
SORT = {"alter": "sortBy!({t}, `id, false)"}
PLAIN_SERIES = (
    "create database if not exists e; create table if not exists e.t (ts timestamp, id bigint, batch int, v bigint);"
)
SERIES_READS = {
    "plain": READS["plain"],
    "union": READS["union"],
    "subquery": (
        1,
        "select batch, iif(n == 0, v, -1) as v from "
        "(select batch, v, (select count(*) from {t}) - (select count(id) from {t}) as n from {t})",
    ),
    "list": (1, "select batch, v from {t} where id in (select id from {t})"),
}
SERIES_DELETES = {"plain": "delete from {t} where ts >= {k}0 and ts <= {k}9;"}
WIDE_TABLE = 'made = createWideTable("shop", "rows", "id", LONG)'
REPLICATED_TABLE = f"haMvccTable(1:0, table({COLUMNS}), `copied, 5)"
WIDE_READ = "select id as batch, 0 as v from {t}"
SERIES_TABLES = "create database d; create table d.s (ts timestamp, id bigint, batch int, v bigint) tags (item int); "

KINDS = [
    Kind("shared", "plain", f"share table({COLUMNS}) as plain", IN_MEMORY | {"alter": 0.5}, statements=SORT),
    Kind(
        "replaced",
        "replaced",
        f"share table({COLUMNS}) as replaced",
        {"update": 3, "delete": 1.5, "truncate": 1},
        statements={"truncate": f'share(table({COLUMNS}), "replaced")'},
    ),
    Kind(
        "keyed",
        "keyed",
        f"share keyedTable(`id, {COLUMNS}) as keyed",
        IN_MEMORY | {"overwrite": 2},
    ),
    Kind(
        "mvcc",
        "versioned",
        f'share mvccTable({COLUMNS}, "files/mvcc", "versioned") as versioned',
        IN_MEMORY,
        open='share loadMvccTable("files/mvcc", "versioned") as versioned',
    ),
    Kind(
        "partitioned",
        "parts",
        f"share {PARTITIONS}.createPartitionedTable(table({COLUMNS}), `parts, `part) as parts",
        IN_MEMORY,
    ),
    Kind(
        "keyed_partitions",
        "keyedParts",
        f"share {PARTITIONS}.createPartitionedTable(keyedTable(`id, {COLUMNS}), `keyedParts, `part) as keyedParts",
        IN_MEMORY | {"overwrite": 2},
    ),
    Pair(
        "pair",
        "pairA",
        f"share table({COLUMNS}) as pairA; share mvccTable({COLUMNS}) as pairB",
        {"update": 4, "delete": 1, "roll_back": 1},
        copies=2,
        reads={"union": (1, "select batch, v from pairA union all select batch, v from pairB")},
    ),
    Kind(
        "stream",
        "events",
        f"share streamTable({COLUMNS}) as events",
        {"subscribe": 1, "roll_back_put": 1},
        topic="events",
    ),
    Stored("olap", "TRANS", "OLAP"),
    Stored("chunk", "CHUNK", "OLAP"),
    Stored("tsdb", "CHUNK", "TSDB"),
    Stored("pkey", "CHUNK", "PKEY"),
    Series(
        "series",
        "d.s",
        SERIES_TABLES + " ".join(f"create table d.c{item} using d.s tags ({item});" for item in range(3)),
        {"delete": 1.5, "flush": 0.5, "subscribe": 1, "roll_back_other": 0.5, "backup_home": 0.3},
        open="",
        reads=SERIES_READS,
        deletes=SERIES_DELETES,
        topic="d.s",
        statements={"flush": "flush database d;"},
    ),
    PlainSeries(
        "dropped_series",
        "e.t",
        PLAIN_SERIES,
        {"delete": 1, "alter": 0.7, "drop_table": 0.5, "drop_database": 0.5, "backup_home": 0.3},
        open=PLAIN_SERIES,
        reads=SERIES_READS,
        deletes=SERIES_DELETES,
        statements={
            "alter": "alter table e.t add column {name} int;",
            "drop_table": "drop table e.t;",
            "drop_database": "drop database e;",
        },
        ensure=PLAIN_SERIES,
    ),
    Wide(
        "wide",
        'loadWideTable("shop", "rows")',
        WIDE_TABLE,
        {"delete": 2, "drop_table": 0.4, "backup_home": 0.3},
        open=f"try {{ {WIDE_TABLE} }} catch (itExists) {{}}",
        size=1,
        reads={"plain": (1, WIDE_READ), "union": (2, f"{WIDE_READ} union all {WIDE_READ}")},
        deletes={"plain": "deleteRow({t}, {k})"},
        statements={"drop_table": 'dropWideTable("shop", "rows")'},
        ensure=WIDE_TABLE,
    ),
    Kind(
        "search",
        'loadSearchTable("found")',
        f'made = createSearchTable("found", table({COLUMNS}), `id, shards=2)',
        {"delete": 2},
        open="",
        deletes={name: DELETES[name] for name in ["plain", "subquery"]},
        startup='started = hape("start havenask")',
    ),
    Replicated(
        "replicated",
        "loadHaMvccTable(`copied)",
        REPLICATED_TABLE,
        {"update": 3, "delete": 1.5, "drop_table": 0.3},
        open="",
        statements={"drop_table": "dropHaMvccTable(`copied)"},
        ensure=REPLICATED_TABLE,
    ),
    Replicated("replicated_stream", "logged", f"haStreamTable(11, table({COLUMNS}), `logged, 100000)", {}, open=""),
]
