"""A statement that runs with a kept plan gives what a new one gives, and a short one stays on its caller's thread."""

import itertools
import random
import threading
import time
import warnings
from pathlib import Path

import pytest

import weir
import weir.dbapi

ROWS = (
    "table(1..6 as id, [1.5, NULL, 3.5, 4.5, 0.0, -2.0] as px, symbol(`aa`bb`aa`cc`id`bb) as sym, "
    "2024.01.01 + 0..5 as day, 2024.01.01T10:00:00.000 + 40000000 * 0..5 as ts, short(1..6) as qty)"
)
TABLES = {
    "regular": f"t = {ROWS}",
    "keyed": f"t = keyedTable(`id, {ROWS})",
    "indexed": f"t = indexedTable(`sym`id, {ROWS})",
    "shared": f"undef(`t); share(keyedTable(`id, {ROWS}), `t)",
    "stream": f"t = streamTable({ROWS})",
    "other columns": "t = table(`1`2`aa as id, 1 2 3 as px, 7 8 9 as v)",
    "stored": f"""if (existsDatabase("dfs://d")) dropDatabase("dfs://d")
        t = database("dfs://d", VALUE, 2024.01.01..2024.01.02).createPartitionedTable({ROWS}, `t, `ts)
        n = t.append!({ROWS})""",
}
LITERALS = [
    *["0", "1", "2", "3", "-2", "15", "70000", "2147483648", "3l", "00i", "NULL", "true", "2h", "99999999999999999999"],
    *["1.5", "3.50", "-2.0", "4.5f", "1e3", "2.5P", "2024.01.02", "2024.01.03T08:13:20.000", "2024.01M", "10:00:00"],
    *['"aa"', '"id"', '"2"', '""', "'bb'", "'a'", "`cc", '"é\\t"', '"2024.01.02"', "2024-01-02", "(2)", "v"],
]
STATEMENTS = [
    "select * from t where id = {}",
    "select px, sym from t where sym == {} and id >= {}",
    "exec id from t where px < {} or qty > {}",
    "select id from t where day between {} and {} order by 1 desc",
    "select count(*) from t where ts = {}",
    "select id from t where day > {}, qty != {}, literal0 > 1",
    "select top {} id, {} from t where t.id > {}",
    "select sum(px) from t where id > {} group by sym having sum(px) > {} limit 2",
    "select id from t where id in ({}, {}) and v = {}",
    "select f(id) from t where id <= {} and not px > {}",
    "select id from t where id = {} or {}",
    'select id / {} from t where "sym" = {}',
    "insert into t values ({}, {}, 'dd', 2024.01.02, 2024.01.02T00:00:00.000, {})",
    "insert into t (id, sym, ts) values (9, {}, {})",
    "update t set px = {}, qty = {} where id = {}",
    "update t set sym = {} where px < {}",
    "delete from t where id = {} and px >= {}",
    "delete from t where day < {} and sym = {}",
]
CHANGES = [
    *["v = 2", "v = NULL", "undef(`v)", "id = 3", "undef(`id)", "def f(x) { return x + 1 }", "def f(x) { return -x }"],
    *["undef(`f, DEF)", "set timezone 'Asia/Tokyo'", "t[`v] = 5", "t.rename!(`px, `price)", "undef(`t, SHARED)"],
    "create database d; create table d.t (ts timestamp, id int); insert into d.t values (1, 2); use d; undef(`t)",
    "drop database d",
]
NUMBERS = itertools.count()


def shown(value):
    if isinstance(value, weir.Table):
        return value.columns, value.types, value.fetchall()
    return (value.type, value.to_list()) if isinstance(value, weir.Vector) else repr(value)


def outcome(call, *arguments):
    with warnings.catch_warnings(record=True) as given:
        warnings.simplefilter("always")
        try:
            found = shown(call(*arguments))
        except weir.Error as error:
            found = str(error), error.kind, error.cause, error.line, error.column
    return found, [str(warning.message) for warning in given]


def new_shape(text):
    """No earlier text has this comment, so none has a plan for it."""
    return f"{text}\n// {next(NUMBERS)}"


WAYS = {
    "run": lambda session, text: session.run(text),
    "sql": lambda session, text: session.sql(text),
    "runSQL": lambda session, text: session.run("runSQL", text),
}


@pytest.mark.parametrize("kind", TABLES)
@pytest.mark.parametrize("way", WAYS)
def test_a_kept_plan_gives_the_rows_errors_and_warnings_of_a_new_one(way, kind):
    draw, run, seen = random.Random(f"{way} {kind}"), WAYS[way], set()
    with weir.connect(warnings=True) as kept, weir.connect(warnings=True) as new:
        for statement in draw.sample(STATEMENTS, 6):
            for session in kept, new:
                outcome(session.run, TABLES[kind])
            literals = [draw.choice(["1", "3", "2024.01.02", '"aa"'][: draw.choice([2, 4])]) for _ in range(3)]
            for step in range(12):
                if step > 3 and draw.random() < 0.2:
                    change = draw.choice(CHANGES)
                    assert outcome(kept.run, change)[0] == outcome(new.run, change)[0]
                # Most texts keep the shape of the one before, so that they find its plan.
                place = draw.randrange(statement.count("{}"))
                alike = [other for other in LITERALS if shape(other) == shape(literals[place])]
                literals[place] = draw.choice(alike if draw.random() < 0.75 else LITERALS)
                text = statement.format(*literals)
                found, expected = outcome(run, kept, text + "\n//"), outcome(run, new, new_shape(text))
                assert found[0] == expected[0], text
                # A session does not repeat the warnings of an equal text, or of code without a location.
                assert found[1] == expected[1] or text in seen or way == "runSQL", text
                seen.add(text)
            assert outcome(kept.run, "select * from t")[0] == outcome(new.run, "select * from t")[0]


def shape(literal):
    return "time" if literal[:5] in ("2024.", "10:00") else "number" if literal[0].isdigit() else literal[0]


@pytest.fixture
def s():
    with weir.connect() as session:
        session.run(TABLES["keyed"])
        yield session


def test_an_error_has_its_location_in_the_text_that_ran(s):
    for number in range(4):
        s.run(f"select id from t where px > {number} and day > 0")
    with pytest.raises(weir.Error, match="`day` is a DATE.* write `2024.01.02`") as caught:
        s.run("select id from t where px > 1000000.5 and day > 20240102")
    assert "px > 1000000.5 and day > 20240102" in str(caught.value)
    assert caught.value.column == len("select id from t where px > 1000000.5 and ") + 1


def test_a_plan_does_not_outlive_a_privilege(s):
    s.run("login(`admin, `123456); createUser(`ann, `123456); createUser(`bob, `123456)")
    s.run("share(t, `listed); addAccessControl(listed); grant(`ann, TABLE_READ, `listed)")
    s.run("grant(`ann, TABLE_WRITE, `listed)")
    texts = ["exec px from listed where id = {}", "update listed set px = 7.0 where id = {}"]
    with s.session() as other:
        for run, text in itertools.product(WAYS.values(), texts):
            for end in ["deny(`ann, TABLE_READ, `listed); deny(`ann, TABLE_WRITE, `listed)", None]:
                s.run("revoke(`ann, TABLE_READ, `listed); grant(`ann, TABLE_READ, `listed)")
                s.run("revoke(`ann, TABLE_WRITE, `listed); grant(`ann, TABLE_WRITE, `listed)")
                other.run("login(`ann, `123456)")
                for number in range(1, 5):
                    run(other, text.format(number))
                s.run(end) if end else other.run("login(`bob, `123456)")
                with pytest.raises(weir.Error) as caught:
                    run(other, text.format(5))
                assert caught.value.cause == "no-privilege"


def test_a_plan_follows_names_that_another_session_defines(s):
    def repeated(text):
        return [outcome(s.run, text)[0] for _ in range(4)][-1]

    with s.session() as other:
        other.run("create database d; create table d.m (ts timestamp, v int); insert into d.m values (1, 2)")
        s.run("use d")
        assert repeated("size(m)") == "1"
        other.run("drop table d.m")
        assert outcome(s.run, "size(m)")[0] == outcome(s.run, new_shape("size(m)"))[0] != "1"
        other.run("share(table(1 2 3 as v), `w)")
        assert repeated("typestr(w)") == "'IN-MEMORY TABLE'"
        other.run("def w() { return 1 }\naddFunctionView(w)")
        with s.session() as third:
            assert s.run("typestr(w)") == third.run("typestr(w)")


def test_rollback_sees_a_write_through_a_variable_that_has_become_a_function():
    with weir.dbapi.connect() as connection:
        connection.session.run("t = table(1:0, [`v], [INT]); f = 1")
        for _ in range(4):
            connection.execute("each(isVoid, [f])")
            connection.execute("[f]")
        connection.session.run("f = tableInsert{t}")
        connection.commit()
        connection.execute("f(1)")
        with pytest.raises(weir.dbapi.NotSupportedError):
            connection.rollback()


def test_a_plan_keeps_no_table_in_memory(s):
    def allocated():
        return s.run("x = mem(); x[`allocatedBytes] - x[`freeBytes]")

    before = allocated()
    s.run("big = keyedTable(`id, table(long(1..400000) as id, double(1..400000) as px))")
    texts = ["select px from big where id = 3", "big[0:2]", "with w as (select * from big) select sum(px) from w"]
    for text in [*texts, "insert into big values (1, 2.0)", "select sum(px) from big where px > 3 group by id % 2"] * 4:
        s.run(text)
    assert allocated() > before + 6_000_000
    s.run("big = NULL")
    assert allocated() < before + 1_000_000


def test_both_servers_follow_changes_of_a_table(server):
    dolphindb = pytest.importorskip("dolphindb")
    server.start()
    client = dolphindb.Session("127.0.0.1", server.port, "admin", "123456")
    client.run("t = keyedTable(`id, table(1..9 as id, 11..19 as v))")
    assert [client.run(f"exec v from t where id = {k}")[0] for k in range(1, 7)] == list(range(11, 17))
    client.run("t = table(`a`b as v, 8 7 as id)")
    assert client.run("exec v from t where id = 7")[0] == "b"
    client.close()
    taosws = pytest.importorskip("taosws")
    connection = taosws.connect(f"taosws://root:taosdata@127.0.0.1:{server.rest_port}")
    for database, kind, value in [("a", "int", 7), ("b", "double", 7.5)]:
        connection.execute(f"create database {database}")
        connection.execute(f"use {database}")
        connection.execute(f"create table t (ts timestamp, v {kind})")
        for count in range(1, 5):
            connection.execute(f"insert into t values ({count}, {value})")
            assert list(connection.query("select sum(v) from t where v > 1")) == [(count * value,)]
    connection.close()


def switches():
    """How often the threads of sessions have gone to sleep, once they rest."""
    time.sleep(0.002)
    tasks = [task for task in Path("/proc/self/task").iterdir() if "weir session" in (task / "comm").read_text()]
    return sum(int((task / "status").read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0]) for task in tasks)


def wakes(call):
    """How many of the last 20 of 24 calls wake the thread of a session."""
    count = 0
    for number in range(24):
        before = switches()
        call(number)
        count += number >= 4 and switches() > before
    return count


def test_other_texts_push_a_plan_out(s):
    def query(number):
        return s.run(f"select px from t where id = {number}")

    assert wakes(query) < 5
    for _ in range(10):
        s.run(new_shape("NULL //" + " " * 8000))
    # The statement before a short one has to be short too.
    assert wakes(lambda k: s.run(f"select id from t where id = {k}")) < 5
    before = switches()
    query(1)
    assert any(switches() > before for _ in range(500))


def test_short_statements_stay_on_the_thread_of_their_caller(s):
    assert wakes(lambda k: s.sql("select px from t where id = ?", [k])) < 5
    assert wakes(lambda k: s.run(f"update t set px = {k}.5 where id = {k}")) < 5
    assert wakes(lambda k: s.sql("insert into t (id, px) values (?, ?)", [100 + k, 0.5])) < 5
    assert s.run("exec count(*) from t where px = 0.5") == 24
    s.run("t = keyedTable(`id, table(1..60000 as id, 1..60000 as px))")
    assert wakes(lambda k: s.sql("select px from t where id = ?", [k])) < 5


@pytest.mark.parametrize(
    ("before", "text", "values"),
    [
        ("t = table(1..60000 as id, 1..60000 as px)", "select px from t where id = ?", [1]),
        ("share(t, `listed)", "select px from listed where id = ?", [1]),
        ("share(t, `listed)", "select px from t where id = ?", [1]),
        ("def sum(x) { return 1 }", "select sum(px) from t where id = ?", [1]),
        ("t = table(1 2 as id, array(INT[]).append!([1 2, 3 4]) as v)", "select v * v from t where id = ?", [1]),
        ("NULL", "select id from t where sym + sym > sym and id = ?", [1]),
        ("v = 1", "select px from t where id = ? + v", [1]),
        ("NULL", "select python(px) from t where id = ?", [1]),
        ("NULL", "select px from t where id = ?", [[1] * 6]),
    ],
)
def test_statements_that_may_wait_or_take_long_go_to_the_thread_of_the_session(s, before, text, values):
    s.register("python", lambda values: values)
    s.run(before)
    assert wakes(lambda _: s.sql(text, values)) > 10


def test_a_notice_of_a_short_statement_comes_on_the_thread_of_the_session(s, monkeypatch):
    notices = []
    monkeypatch.setattr("weir._notices.deliver", lambda text: notices.append((threading.get_ident(), text)))
    s.run("t = table(1 2 as id, 1f 2f as n)")
    assert wakes(lambda k: s.run(f"update t set n = {k} where id = 1")) < 5
    s.run("update t set n = 16777217 where id = 1")
    [(thread, text)] = notices
    assert thread != threading.get_ident() and "lost-fraction" in text
    assert s.run("exec n from t where id = 1").to_list() == [16777216]


def test_threads_with_small_stacks_share_a_session_with_others(s):
    def work(first):
        for key in range(first, first + 40):
            s.sql("insert into t (id, px) values (?, ?)", [key, key / 2])
            found[key] = s.sql("select px from t where id = ?", [key]).fetchall()

    found, threads = {}, []
    try:
        for number, size in enumerate([64 << 10, 0, 64 << 10, 0]):
            threading.stack_size(size)
            threads.append(threading.Thread(target=work, args=[100 * (number + 1)]))
            threads[-1].start()
    finally:
        threading.stack_size(0)
    for thread in threads:
        thread.join()
    assert len(found) == 160 and all(rows == [(key / 2,)] for key, rows in found.items())


def test_closing_ends_a_thread_that_runs_short_statements(s):
    def work():
        try:
            for key in itertools.count():
                s.sql("select px from t where id = ?", [key])
                if key == 20:
                    is_running.set()
        except weir.Error as error:
            errors.append(error.kind)

    errors, is_running = [], threading.Event()
    (thread := threading.Thread(target=work)).start()
    assert is_running.wait(30)
    s.close()
    thread.join(30)
    assert errors in (["runtime"], ["interrupted"])
