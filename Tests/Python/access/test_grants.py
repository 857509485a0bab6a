"""Stored data needs a grant, on every way into a server."""

import json
import subprocess

import pytest
import taosws

from test_console import Page
from test_serve_accounts import ANN, BOB, connect, refused, restart, rows
from test_serve_scripts import execute, log_in
from test_serve_topics import Consumer

SECRET = "7391001"
TABLES = f"""wages = table(1 as id, {SECRET} as wage)
    database("dfs://pay", VALUE, 1 2).createPartitionedTable(wages, `t, `id).append!(wages)
    create database pay; create stable pay.s (ts timestamp, wage int) tags (tag int);
    insert into pay.c using pay.s tags ({SECRET}) values (1, {SECRET});
    create view pay.v as select * from pay.s; create topic paid as select wage from pay.s;
    create stream copying trigger at_once fill_history 1 into pay.o as select ts, wage from pay.c;
    putRow(createWideTable("shop", "t", "id", LONG, logHours=1), 1, {{wage: {SECRET}}})
    hape("start havenask"); createSearchTable("people", wages, `id).append!(wages)
    create database own; create table own.t (ts timestamp, v int); insert into own.t values (1, 1);
    create user ann pass 'her-word'; grant all on own.* to ann;
"""
READS = [
    "exec wage from loadTable('dfs://pay', `t)",
    *(f"select wage from pay.{table}" for table in "scvo"),
    "select * from loadWideTable('shop', 't')",
    "select wage from loadSearchTable('people')",
    "searchSql('select wage from people')",
]
CHANGES = [
    *["drop database pay", "drop table pay.c", "drop view pay.v", "drop topic paid", "drop stream copying"],
    *["insert into pay.c values (2, 0)", "delete from pay.s", "create table pay.n (ts timestamp, v int)"],
    *["create database mine", "dropWideTable('shop', 't')", "createWideTable('mine', 't', 'id', LONG)"],
    *["delete from loadSearchTable('people')", "createSearchTable('mine', table(1 as id), `id)"],
    *["create view own.v as select * from pay.s", "create topic mine as select wage from pay.s"],
    *["create stream mine into own.o as select ts, wage from pay.c", "grant read on pay.* to ann"],
    "create user bob pass 'his-word'",
]
LISTINGS = ["ins_tags", "ins_tables", "ins_streams", "ins_topics", "ins_views"]


@pytest.fixture
def filled(server):
    (server.directory / "start.dos").write_text(TABLES)
    return server.start("start.dos")


def text_of(action):
    """The function that runs a script, and returns the text of its result or error."""

    def run(script):
        try:
            return str(action(script))
        except Exception as error:
            return str(error)

    return run


def wire(server, account):
    session = connect(server, **(account or {"user": "", "password": ""}))
    return text_of(session.run)


def api(server, account):
    token = log_in(server, **account) if account else None
    return lambda script: json.dumps(execute(server, script, token))


def job(server, account):
    run = wire(server, account)
    return lambda script: run(f'getJobReturn(submitJob("j", "", runScript, "{script}"), true)')


def console(server, account):
    page = Page(server)
    page.ask("login", **account) if account else page.run("logout()")

    def run(script):
        page.outputs = []
        page.send("run", script=script)
        return json.dumps([page.answer("run"), page.outputs])

    return run


def rest(server, account):
    return lambda script: json.dumps(server.sql(script, **account))


def websocket(server, account):
    link = taosws.connect(f"taosws://{account['user']}:{account['password']}@127.0.0.1:{server.rest_port}")
    return text_of(lambda script: list(link.query(script)))


def test_a_user_without_a_grant_and_a_guest_get_nothing(filled):
    ways = [(way, ANN) for way in (wire, api, job, console, rest, websocket)]
    for way, account in ways + [(way, None) for way in (wire, api, job, console)]:
        run = way(filled, account)
        for script in READS + CHANGES:
            answer = run(script)
            assert "NoPrivilege" in answer and SECRET not in answer, (way.__name__, account, script, answer)
        for table in LISTINGS:
            assert SECRET not in run(f"select * from information_schema.{table}"), (way.__name__, table)
    for database in ["pay", "mine"]:
        assert filled.request(f"/influxdb/v1/write?db={database}", "m v=1", filled.authorization(**ANN)).status == 403
    with pytest.raises(RuntimeError, match="NoPrivilege"):
        Consumer(filled, "paid", **ANN)
    assert all(SECRET in str(filled.rows(script)) for script in READS)

    filled.rows("grant read on pay.* to ann; grant read on shop.* to ann; grant(`ann, TABLE_READ, `people); 1")
    assert all(SECRET in str(rows(filled, script, ANN)) for script in READS[1:])
    refused(filled, READS[0], ANN)


def test_stored_code_reads_only_what_its_author_may(filled):
    for number, read in enumerate(READS):
        peek = f'def peek{number}(x) {{ try {{ runScript("{read}"); return x }} catch (e) {{ return -x }} }};\n'
        rows(filled, peek + f"create view own.v{number} as select ts, peek{number}(v) v from own.t", ANN)
        assert filled.rows(f"select v from own.v{number}") == [[-1]], read
    filled.rows("grant read on pay.* to ann")
    assert filled.rows("select v from own.v1") == [[1]]


def test_a_guest_and_the_console_are_administrators_until_a_user_exists(server):
    guest = wire(server.start(), None)
    guest("create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 7);")
    guest("create view d.v as select v from d.t; share table(8 as v) as open")
    assert "7" in guest("exec v from d.t")
    guest("createUser(`ann, 'her-word')")
    assert "NoPrivilege" in guest("exec v from d.t")
    assert (guest("exec v from open"), server.rows("select v from d.v")) == ("[8]", [[7]])
    page = Page(server)
    assert page.ask("hello")["user"] == "admin"
    page.run("select v from d.t; createUser(`bob, 'his-word')")


def test_whoever_creates_a_database_or_table_may_use_it(server):
    (server.directory / "start.dos").write_text('hape("start havenask")')
    server.start("start.dos", password="secret").rows("create database d; create user bob pass 'his-word'")
    server.rows("create user ann pass 'her-word' createdb 1; grant write on d.* to ann")
    made = ["create database e; create table e.t (ts timestamp, v int); insert into e.t values (1, 1)"]
    made += ["create stable d.s (ts timestamp, v int) tags (k int); insert into d.c using d.s tags (1) values (1, 1)"]
    made += ["putRow(createWideTable('w', 't', 'id', LONG), 1, {v: 1}); 1"]
    made += ["createSearchTable('s', table(1 as v), `v).append!(table(1 as v)); 1"]
    for script in made:
        rows(server, script, ANN)
    restart(server, "start.dos")
    for source in ["e.t", "d.s", "d.c", "loadWideTable('w', 't')", "loadSearchTable('s')"]:
        assert rows(server, f"select count(*) from {source}", ANN) == [[1]]
        refused(server, f"select count(*) from {source}", BOB)
    server.rows("drop stable d.s; create table d.s (ts timestamp, v int)")
    refused(server, "select * from d.s", ANN)
    server.rows("alter user bob createdb 1")
    refused(server, "createWideTable('w', 'other', 'id', LONG)", BOB)


def test_require_grants_protects_shared_tables_and_engines(server):
    server.start("--require-grants", password="secret")
    server.rows("create user ann pass 'her-word'; create user bob pass 'his-word'")
    persist = "enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), `kept, false); 1"
    engine = "createReactiveStateEngine(`sums, <cumsum(v)>, kept, table(1:0, [`s], [LONG])); 1"
    for script in [persist, "insert into kept values (7)", engine]:
        rows(server, script, ANN)
    uses = ["exec v from kept", "getStreamEngine(`sums).append!(table(1 as v)); 1", "dropStreamEngine(`sums); 1"]
    for script in [*uses, "share table(1 as v) as kept", "dropStreamTable(`kept)"]:
        refused(server, script, BOB)
    server.rows("grant(`bob, TABLE_READ, `other); share table(1 as v) as other; 1")
    assert rows(server, "exec v from other", BOB) == [[1]]
    for script in uses:
        rows(server, script, ANN)
    restart(server, "--require-grants")
    for script in [persist, "dropStreamTable(`kept, true)"]:
        refused(server, script, BOB)
    rows(server, persist, ANN)
    assert rows(server, "exec v from kept", ANN) == [[7]]


def test_a_user_runs_a_graph_under_require_grants(server):
    server.start("--require-grants", password="secret").rows("create user ann pass 'her-word' createdb 1")
    graph = 'g = createStreamGraph("g"); g.source("s", [`v], [INT]).map(%s).sink("o"); g.submit(); 1'
    rows(server, 'createCatalog("c"); 1', ANN)
    unstorable = 'def(handle, rows) { return rows }{database("", VALUE, [1])}'
    assert "cannot be stored" in server.sql("use catalog c; " + graph % unstorable, **ANN)["desc"]
    rows(server, "use catalog c; " + graph % "rows -> rows", ANN)
    restart(server, "--require-grants")
    script = 'appendOrcaStreamTable("c.orca_table.s", table(7 as v)); exec v from c.orca_table.o'
    assert rows(server, script, ANN) == [[7]]
    rows(server, 'dropStreamGraph("c.orca_graph.g", true); 1', ANN)


def test_stored_accounts_need_the_password_file(server):
    server.start(password="secret").rows("create database d; create user ann pass 'her-word'")
    server.stop()
    stored = (server.directory / "home/accounts").read_bytes()
    for word in ["serve", "ui"]:
        command = [server.binary, word, "--home", server.directory / "home", "--port", "0", "--rest-port", "0"]
        ended = subprocess.run(command, capture_output=True, text=True, timeout=60)
        assert (ended.returncode, ended.stdout) == (2, "")
        assert "--password-file" in ended.stderr and "--ignore-accounts" in ended.stderr
    server.start("--ignore-accounts").rows("create user bob pass 'his-word'; drop database d")
    assert (server.directory / "home/accounts").read_bytes() == stored


def test_only_its_owner_and_administrators_see_the_text_of_a_function_view(server):
    server.start("--module-dir", ".", password="secret")
    server.rows(f"def orders() {{ return ['{SECRET}'].absent }}; addFunctionView(orders); createUser(`ann, 'her-word')")
    server.rows("grant(`ann, VIEW_OWNER); grant(`ann, VIEW_EXEC, `orders)")
    rows(server, "def mine() { return orders() }; addFunctionView(mine); 1", ANN)
    assert rows(server, "exec name from getFunctionViews()", ANN) == [["mine"]]
    trace = "try { orders() } catch (e) { text = errorTrace(e) }; text"
    for way in (wire, api, console, rest):
        run = way(server, ANN)
        for script in ["getFunctionViews()", "orders()", trace, "string(orders)", "orders"]:
            assert SECRET not in run(script), (way.__name__, script)
    assert "may use files only" in str(server.sql("file('home/functionViews/orders.dos').readLines()", **ANN))
    assert all(SECRET in str(server.rows(script)) for script in ["getFunctionViews()", trace])


def test_only_administrators_read_a_copy_of_the_data_directory(server):
    (server.directory / "files").mkdir()
    server.start("--allow-files", "files", password="secret").rows(TABLES.split("create database")[0] + "1")
    server.rows("createUser(`ann, 'her-word'); backupHome('files/copy'); 1")
    (server.directory / "files/link").symlink_to("copy")
    reads = [f"file('files/{name}/accounts').readBytes(8).size()" for name in ("copy", "link")]
    for script in [*reads, "files('files/copy')", "rm('files/copy/.backup/source')", "rmdir('files/copy', true)"]:
        assert "only administrators" in server.sql(script, **ANN).get("desc", ""), script
    assert [server.rows(script) for script in reads] == [[[8]]] * 2
    rows(server, "saveText(table(1 as v), 'files/own.csv'); loadText('files/own.csv')", ANN)


def test_an_answer_shows_no_rows_of_a_handle(filled):
    script = "wideRows(loadWideTable('shop', 't'), [`wage])"
    assert SECRET in str(connect(filled, "admin", "123456").run(script))
    for answer in script, f"[{script}, 1]":
        assert SECRET not in text_of(connect(filled, "ann", "her-word").run)(answer)


def test_the_owner_of_an_emptied_instance_does_not_get_its_successor(filled):
    admin, ann = connect(filled, "admin", "123456"), connect(filled, "ann", "her-word")
    admin.run("alter user ann createdb 1")
    ann.run("t = createWideTable('hr', 't', 'id', LONG); dropWideTable('hr', 't')")
    admin.run(f"alter user ann createdb 0; putRow(createWideTable('hr', 'pay', 'id', LONG), 1, {{wage: {SECRET}}})")
    assert "NoPrivilege" in text_of(ann.run)("select * from loadWideTable('hr', 'pay')")
