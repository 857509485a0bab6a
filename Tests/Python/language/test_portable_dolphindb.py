"""The setting `portable` and DolphinDB's error codes: each code in the reference has a statement here."""

import json
import re
import subprocess
from pathlib import Path

from conftest import BINARY

SETUP = """t = table(1 1 2 as id, symbol(`a`b`a) as s, 1 2 3 as q, timestamp(1 2 3) as ts, 2020.01.01 + 0 0 1 as d)
u = table(1 2 as id, 5 6 as w)
lists = table(array(INT[], 0, 10).append!([1 2, 3]) as g, 1 1 as v)
out = table(1:0, `ts`v, [TIMESTAMP, LONG])
def path() { return "dfs://d" + size(getClusterDFSDatabases()) }
def stored(rows, db, column=`id) { return db.createPartitionedTable(rows, `t, column).append!(rows) }
def olap(rows) { return stored(rows, database(path(), VALUE, 1 2)) }
def tsdb(rows) {
    return database(path(), VALUE, 1 2, , "TSDB").createPartitionedTable(rows, `t, `id, sortColumns=`id`ts)
}
def keyed(rows, index) {
    return database(path(), VALUE, 1 2, , "PKEY").createPartitionedTable(rows, `t, `id, primaryKey=`id, indexes=index)
}
def plus(x) { return x + 1 }
def one(x) { return x[0:1] }
def total(x) { return sum(x) }
db = database("dfs://main", VALUE, 1 2)
pt = stored(t, db)
ps = stored(t, database("dfs://names", VALUE, `a`b), `s)
small = db.createDimensionTable(t, `small).append!(t)
folder = getHomeDir() + "/copies"
go
"""
PIVOT = "from t pivot by ts, s"
ENGINE = "<sum(q)>, t, out, `ts)"
SPLIT = 'stored(t, database("dfs://shared", VALUE, 1 2, chunkGranularity="DATABASE"));'

# For each rule the statements that only Weir runs, and last a similar one that DolphinDB runs too.
RULES = {
    "S01018": [
        'ps.append!(select id, s + " x" as s, q, ts, d from t)',
        'insert into ps values (1, "c d", 1, timestamp(1), 2020.01.01)',
        'olap(t).append!(select id, s + " x" as s, q, ts, d from t)',
    ],
    "S01020": [
        'backup(folder, "dfs://main", tableName=`t, partition="/77")',
        'backup(folder, "dfs://main", tableName=`t, partition="/1")',
    ],
    "S01021": [f'{SPLIT} backup(folder, "dfs://shared")', 'backup(folder + "2", <select * from pt>)'],
    "S01056": [
        'dropPartition(db, "/77", `t)',
        "dropPartition(db, 77, `t)",
        "p = path(); olap(t); dropPartition(database(p), 1 77, `t)",
    ],
    "S01058": [
        "dropPartition(db, 2020.01.01, `t)",
        'p = path(); olap(t); dropPartition(database(p), "/1", `t)',
    ],
    "S01064": ["tsdb(t).dropColumns!(`q)", "c = tsdb(t); alter table c rename q to r", "olap(t).dropColumns!(`q)"],
    "S01065": ["olap(t).rename!(`id, `k)", "olap(t).rename!(`q, `k)"],
    "S01067": [
        'db.createPartitionedTable(t, `f, "total(id)")',
        'db.createPartitionedTable(t, `g, "plus(id)")',
    ],
    "S02001": [
        "select id, id from t",
        "select id, q as ID from t",
        "select id, * from pt",
        "select sum(q), sum(q) from t",
        "select id as sum, sum(id) over () from t",
        "select max(q) as id from t group by id",
        "select t.id, u.id, q + 1, q + 2 from t join u on t.id = u.id",
    ],
    "S02002": [
        "sqlDS(<select top 1 * from pt>)",
        "sqlDS(<select deltas(q) from pt>)",
        'saveText(<select * from pt order by q>, folder + ".csv")',
        "sqlDS(<select top 1 * from pt>, true); sqlDS(<select deltas(q) from pt context by id>)",
    ],
    "S02004": ["loadTableBySQL(<select * from pt where id > 50>)", "loadTableBySQL(<select * from pt where id > 1>)"],
    "S02006": [
        "select * from ej(u, ej(pt, u as v, `id), `id)",
        "select * from ej(ej(u, pt, `id), u as v, `id)",
        "select * from lj(lj(pt, u, `id), u as v, `id)",
    ],
    "S02015": [f"select asis(q) {PIVOT}", f"select q {PIVOT}"],
    "S02016": [
        "select * from u, table([1] as k) b inner join table([1] as j) c on max(u.id) > c.j",
        "select * from u cross join lists inner join t on u.id = t.id",
    ],
    "S02021": [
        "select max(q) from t group by id having sum(q)",
        "a = 1.0; select max(q) from pt group by id having a",
        "select max(q) from t group by id having sum(q) != 0",
    ],
    "S02022": ["select id + 1, sum(q) from t group by id", "select id + 1, first(id) * 2 from t group by id + 1"],
    "S02024": [
        "select toArray(s) from t group by id",
        "array(STRING[], 0, 2)",
        "arrayVector(1 2, `a`b)",
        "fixedLengthArrayVector(`a`b, `c`d)",
        "select toArray(q) from t group by id",
    ],
    "S02025": [
        "select * from pt where q = max(q)",
        "select * from pt where deltas(q) > 0",
        "SELECT * FROM pt JOIN u ON pt.id = u.id WHERE q > AVG(q)",
        "c = olap(t); delete from c where q = max(q)",
        "c = olap(t); update c set q = 0 where prev(q) = 1",
        """select * from small where q = max(q); select * from pt where q = max(q) map; v = 1 2
        select * from pt where q < max(v), max(q, 2) > 1; c = olap(t); delete from c where q = max(q) map""",
    ],
    "S02026": [
        "select toArray(q) from t context by id",
        "select distinct(q) from t context by id",
        "select size(distinct(q)) from t context by id",
    ],
    "S02027": ["select one(q) from t context by id", "select plus(q), total(q) from t context by id"],
    "S02028": [f"select rowSum(q, id) {PIVOT}", f"select rowSum(ffill(q)) {PIVOT}"],
    "S02029": [f"select rowAvg(q, id) {PIVOT}", f"select rowMax(q) {PIVOT}"],
    "S02030": [f"select toArray(q) {PIVOT}", f"select sum(q) {PIVOT}"],
    "S02031": [f"select ffill(q, 1) {PIVOT}", f"select ffill(q) {PIVOT}"],
    "S02032": ["select sum(sum(q)) from t group by id", "select sum(q - avg(q)), max(max(q, 2)) from t group by id"],
    "S02034": ["select * from t where [true, false, true]", "select * from t where q in [1, 2]"],
    "S02035": [
        "select * from t where 1 + 1",
        "select * from pt where q",
        "c = select * from t; delete from c where q % 2",
        "select * from t where 1 = 1, (q > 1) & (q < 3), isValid(s)",
    ],
    "S02037": [
        "select * from pt where id in q",
        "select id not in q from pt",
        "select * from pt where id in (select q from pt); select * from t where id in q",
    ],
    "S02038": [
        "select * from pt order by prev(id)",
        "select * from pt order by plus(id)",
        "select * from pt order by -q",
    ],
    "S02042": [
        "select * from pt where exists(select * from u where u.id = pt.id)",
        "select * from t where exists(select * from u where u.id = t.id)",
    ],
    "S02043": ["select asis(q) from pt context by id", "c = asis(t)"],
    "S02045": [
        "select min(max(q)) over (partition by k) from t group by d as k",
        "select min(max(q)) over (partition by d order by id + 1) from t group by d, id",
    ],
    "S02046": [
        "select id from t where max(q) over (partition by d) > 1",
        "select count(*) from t group by max(q) over (partition by d)",
        "select min(max(q) over (partition by d)) from t",
        "select id from t where (exec max(q) over (partition by d) from t) > 1",
    ],
    "S02047": ["select cume_dist() over () from t context by id", "select cume_dist() over (partition by id) from t"],
    "S02048": ["select sum(q) over (order by msum(q, 2)) from t", "select sum(q) over (order by plus(q)) from t"],
    "S02049": ["select nunique(q) over () from t", "SELECT MED(q) OVER (), ROW_NUMBER() OVER () FROM t"],
    "S02050": ["select sum(asis(q)) from ps pivot by ts, s", "select asis(q) from ps where s = `a pivot by ts, s"],
    "S02051": [f"exec rowSum(q) {PIVOT}", f"exec sum(q) {PIVOT}"],
    "S02052": ["select asis(q) from pt pivot by ts, s", "select q from pt pivot by ts, s"],
    "S02055": ["select distinct id from t group by id", "select distinct(q) from t group by id"],
    "S02056": [
        "select id from pt group by id limit 1, 1",
        "select id from t context by id limit 1, 1",
        "select id from t group by id limit 1, 1",
    ],
    "S02057": ["select kendall(q, id) from pt", "select kendall(q, id) from t"],
    "S04001": [
        'grant(`ann, TABLE_READ, "dfs://main/none")',
        'grant(`ann, DB_READ, "dfs://none")',
        'grant(`ann, TABLE_READ, "dfs://main/t"); grant(`ann, TABLE_SENSITIVE_VIEW, "dfs://main/t:q")',
    ],
    "S04002": ['grant(`ann, VIEW_EXEC, "none")', 'addFunctionView(plus); grant(`ann, VIEW_EXEC, "plus")'],
    "S04003": ['grant(`ann, DB_OWNER, "dfs://a")', 'grant(`ann, DB_OWNER, "dfs://a*")'],
    "S05001": ["for (i in set(1 2)) {}", "for (i in set(1 2).keys()) {}"],
    "S05005": ["table(NULL as x, 1..5 as y)", "table(take(int(), 5) as x, 1..5 as y)"],
    "S05008": [
        "array(DECIMAL32)",
        "array(DECIMAL32[])",
        "table(1:0, `a`b, [INT, DECIMAL64])",
        "array(DECIMAL32(2)); array(DECIMAL32(2)[])",
    ],
    "S05013": ['table(1 2 as id, (1, "2") as v)', "table(1 2 as id, (1, 2 3) as v)"],
    "S05017": ["table(1:0, `a`A, [INT, INT])", "table(1:0, `a`b, [INT, INT])"],
    "S06001": ["substr(`abc, offset=1, 1)", "substr(`abc, offset=1, length=1)"],
    "S06003": ["def f() { def g() { return 1 }; return g() }", "def f() { g = def () { return 1 }; return g() }"],
    "S06007": ["def declared()", "def early(a)\ndef early(b) { return b }"],
    "S06008": ["def other(a)\ndef other(a, b) { return a }", "def same(a, b)\ndef same(a, b) { return a }"],
    "S06012": ["def f(mutable a=1) { return a }", "def f(mutable a, b=1) { return a }"],
    "S09003": ["@jit\ndef f() { return 1:2l }", "@jit\ndef f() { return 1:2 }"],
    "S09004": ["@jit\ndef f() { return 2020.01M..2020.03.01 }", "@jit\ndef f() { return 2020.01M..2020.03M }"],
    "S09007": ["@jit\ndef f(a) { k = LONG; return a$k }", "@jit\ndef f(a) { return a$LONG }"],
    "S09008": ["@jit\ndef f(a) { if (a) return 1; return 1.0 }", "@jit\ndef f(a) { if (a) return 1; return 2 }"],
    "S09009": ["@jit\ndef f() { return }", "def f() { return }"],
    "S12008": ['keyed(t, {"ts": "bloomfilter"})', 'keyed(t, {"q": "bloomfilter"})'],
    "constant-aggregate": ["select count(1) from t", "select sum(1) from t group by s", "select count(*) from t"],
    "constant-row": ["select 1 from t", "select s from t where exists (select 1 from t)"],
    "count-distinct": ["select count(distinct s) from t", "select nunique(s), count(distinct(s)) from t"],
    "session-variable": [
        "k = 2; each(x -> x * k, 1 2)",
        "k = 2; each(x -> each(def (y) { return y * k }, [x]), 1 2)",
        "g = abs; each(x -> g(x), 1 2)",
        "own = table(1 2 as a); each(x -> size(select * from own), 1 2)",
        "k = 2; each(x -> exec sum(a * k) from table([x] as a), 1 2)",
        """k = 2; a = 1; def scaled(k, v) { return each(x -> x * k, v) }; scaled(k, 1 2); each(k -> k, 1 2)
        each(x -> exec sum(a) from table([x] as a), 1 2); each(def (x, k) { return x * k }{, k}, 1 2)""",
    ],
    "engine-alignment": [
        f'createTimeSeriesEngine("d", 2000, 2000, {ENGINE[:-1]}, alignToClock=true)',
        f'createTimeSeriesEngine("e", 2000, 2000, {ENGINE[:-1]}, roundTime=true)',
    ],
    "S02000": ["unpivot(table([1] as a, [1.5] as b), , `a`b)", "unpivot(table([1] as a, [2] as b), , `a`b)"],
    "symbol-length": [
        f'insert into ps values (1, "{"x" * 256}", 1, timestamp(1), 2020.01.01)',
        'ps.append!(select id, s + repeat("x", 255) as s, q, ts, d from t)',
        'olap(t).append!(select id, repeat("x", 255) as s, q, ts, d from t)',
    ],
    "null-placeholder": ["nullIf(1.5 2.0, 2)", "nullIf(1.5 2.0, 2.0)"],
    "engine-duration": [
        f'createTimeSeriesEngine("a", 2s, 2s, {ENGINE}',
        f'createSessionWindowEngine("b", 2s, {ENGINE}',
        f'createTimeSeriesEngine("c", 2000, 2000, {ENGINE}',
    ],
}

# Statements that fail without the setting too.
ALWAYS = {
    "S01001": "pt.append!(select int() as id, s, q, ts, d from t)",
    "S01002": 'addRangePartitions(database("dfs://r", RANGE, 0 50 100), 50 100 150)',
    "S01014": "addColumn(pt, `Q, INT)",
    "S01015": "pt.append!(select id, s from t)",
    "S01022": 'backup(folder, <select * from pt>); backup(folder, "dfs://main", tableName=`t)',
    "S02000": "t.unpivot(`id, `q`s)",
    "S02003": "replay(pt, t, `ts)",
    "S02005": "select absent from t",
    "S02007": "mvccTable(1 2 as id).id",
    "S02008": "pt.id",
    "S02009": "streamTable(1 2 as id).id",
    "S02010": "table(1 2 as a, 1 2 3 as b)",
    "S02011": "select from t",
    "S02013": "ej(1 2, t, `id)",
    "S02014": "ej(t, 1 2, `id)",
    "S02017": "select sum(q) from t group by one(id)",
    "S02018": "select sum(v) from lists group by g",
    "S02019": "select sum(v) from lists context by v csort g",
    "S02020": "k = 1; select sum(q) from t group by k",
    "S02023": "def nested(a) { return array(INT[], 0, 2).append!([1 2]) }; select nested(q) from t group by id",
    "S02033": "v = 1 2; select * from v",
    "S02036": "select * from t where distinct(id) = 1",
    "S02040": "c = stored(t, database(path(), VALUE, [2020.01.01]), `d); select * from c where d > 1",
    "S02041": "select id from t cross join (exec first(w) from u cross join lists)",
    "S02044": "select lead() over (partition by d) from t group by d, q",
    "S02053": "select distinct id from t order by q",
    "S02054": "share(table(1 2 as id), `fixed, readonly=true); delete from fixed where id = 1",
    "S02059": "select u.* from pt",
    "S03000": "share(streamTable(1 2 as id), `feed); subscribeTable(, `feed, `a, -1, plus); undef(`feed, SHARED)",
    "S03001": f'createTimeSeriesEngine("e", 2, 2, {ENGINE}; createTimeSeriesEngine("e", 2, 2, {ENGINE}',
    "S03002": "subscribeTable(, `feed, `a, -1, plus)",
    "S03003": "dropStreamTable(`feed)",
    "S03005": 'createReactiveStateEngine("f", <sum(q)>, t, table(1:0, `id`v, [INT, LONG]), `id)',
    "S03007": "own = streamTable(1 2 as id); subscribeTable(, `own, `a, -1, plus)",
    "S03012": "feed.append!(u)",
    "S03014": 'createTimeSeriesEngine("g", 2, 2, <q + 1>, t, out, `ts)',
    "S03015": 'createTimeSeriesEngine("h", 2, 2, <sum(q)>, t, out, `ts, fill=`null`ffill)',
    "S03017": "feed.append!(table(`a`b as id))",
    "S03018": 'warmupStreamEngine(createCrossSectionalEngine("i", <sum(q)>, t, out, `id), t)',
    "S03028": "subscribeTable(, `feed, `b, -1, plus, filter=1 2)",
    "S03038": 'appendEvent(getStreamEngine("e"), 1)',
    "S03041": "emitEvent(1)",
    "S03042": 'createTimeSeriesEngine("j", 2, 2, <[sum(q), max(q)]>, t, out, `ts)',
    "S04006": "setMaxJobParallelism(`ann, 65)",
    "S04008": "setMaxJobPriority(`ann, 10)",
    "S05000": "inverse(matrix(1 2, 2 4))",
    "S05003": "decimal32(1000000, 8)",
    "S05004": "pt.append!(select id, s, q + 0.5 as q, ts, d from t)",
    "S05006": "c = select * from u; c.update!(`id`w, [10 20])",
    "S05007": "keyedTable(`id, u).upsert!((1 2, 5 6 7))",
    "S05009": 'array(DECIMAL32("2"))',
    "S05010": "decimal32(1 2, 10)",
    "S05012": "keyedTable(`id, t)",
    "S05014": "c = select * from u; c[`a] = 4 5 6",
    "S05015": "keyedTable(`id, u).dropColumns!(`id)",
    "S06000": "update t set q where id = 1",
    "S06002": "def f(t) { share t as other }",
    "S06004": "absent::f()",
    "S06005": "class now { def now() {} }",
    "S06006": "def f(x) { return x() }; f(1)",
    "S06009": '1:"a"',
    "S06010": "select * from t where q is 10",
    "S06011": "1 = 2",
    "S06013": "def f(a, b=1, c) { return a }",
    "S12007": 'keyed(t, {"q": "hash"})',
    "S04004": "login(`ann, `secret1); grant(`ann, DB_OWNER)",
    "S04005": 'grant(`ann, DB_READ, "dfs://main")',
}


def errors(folder: Path, statements: list[str], *options: str) -> dict[str, str]:
    """Runs the statements in one session, and gives the errors of those that fail."""
    script = SETUP + "login(`admin, `123456); createUser(`ann, `secret1)\n"
    for text in statements:
        script += f'try {{ runScript({json.dumps(text)}); print("=>") }} catch (e) {{ print("=>" + e[1]) }}\ngo\n'
    (folder / "cases.dos").write_text(script)
    command = [BINARY, "--home", "home", *options, "cases.dos"]
    run = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120)
    found = re.findall(r"^=>(.*)", run.stdout, re.MULTILINE)
    assert len(found) == len(statements), run.stderr
    return {text: error for text, error in zip(statements, found, strict=True) if error}


def test_the_reference_lists_these_codes():
    page = (Path(__file__).parents[3] / "docs/reference/dolphindb.md").read_text()
    rules = page.partition("| rule | DolphinDB rejects |")[2].partition("\n\n")[0]
    named = [name for cell in re.findall(r"^\| (.*?) \|", rules, re.MULTILINE) for name in cell.split(", ")]
    assert sorted(named) == sorted(RULES)


def test_a_refusal_cites_its_rule(tmp_path):
    cases = [(rule, text) for rule, texts in RULES.items() for text in texts[:-1]]
    found = errors(tmp_path, [text for _, text in cases], "--portable")
    assert [(text, found.get(text)) for rule, text in cases if f"this ({rule}): " not in found.get(text, "")] == []


def test_similar_statements_are_accepted(tmp_path):
    statements = [texts[-1] for texts in RULES.values()]
    assert errors(tmp_path, statements, "--portable") == {}


def test_without_the_setting_no_rule_applies(tmp_path):
    # Weir itself may reject `asis` where it cannot keep the duplicates.
    statements = [text for texts in RULES.values() for text in texts[:-1] if "asis" not in text]
    assert errors(tmp_path, statements) == {}


def test_other_codes_are_always_errors(tmp_path):
    assert list(errors(tmp_path, list(ALWAYS.values()))) == list(ALWAYS.values())


def test_only_the_setting_rejects_a_function_with_the_name_of_a_builtin(tmp_path):
    (tmp_path / "plain").mkdir()
    assert errors(tmp_path / "plain", ["def now() { return 1 }"]) == {}
    assert "cannot be redefined" in errors(tmp_path, ["def now() { return 1 }"], "--portable")["def now() { return 1 }"]


def test_a_function_of_weir_is_found_by_its_name(tmp_path):
    found = errors(tmp_path, ['funcByName("isTable")', 'funcByName("sum")'], "--portable")
    assert found == {'funcByName("isTable")': "only Weir has the function `isTable`"}


def test_check_finds_what_the_text_shows(tmp_path):
    script = """t = table(1 2 as k); getDataNodeConfig("a"); generateTextFromTable(t, 0, 1)
    select count(distinct k) from t
    def f(mutable a=1) { return select k, k from loadTable("dfs://d", "t") }
    substr(`abc, offset=1, 1)"""
    (tmp_path / "a.dos").write_text(script)

    def check(*options):
        run = subprocess.run([BINARY, "--check", *options, "a.dos"], cwd=tmp_path, capture_output=True, text=True)
        return re.findall(r"a.dos:(\d):\d+: warning: (?:DolphinDB refuses this \((.*?)\))?", run.stderr)

    assert check("--portable") == [("2", "count-distinct"), ("3", "S06012"), ("3", "S02001"), ("4", "S06001")]
    assert check() == []
