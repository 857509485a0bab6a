"""A session with a policy reaches only what the policy allows, by whatever way its scripts take."""

import itertools
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pyarrow as pa
import pytest

import weir

SETUP: str = """
share streamTable(1:0, [`x], [INT]) as ticks
share table(1:0, [`x], [INT]) as results
database("dfs://desk", VALUE, 1..3).createPartitionedTable(table(1:0, [`id], [INT]), `fills, `id)
create database d
create table d.t (ts timestamp, v int)
create stable d.s (ts timestamp, v int) tags (g int)
"""
SPIN: str = "do { y = 1 } while (true)"


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[weir.Session]:
    monkeypatch.chdir(tmp_path)
    for folder in ("open", "secret", "modules"):
        (tmp_path / folder).mkdir()
    (tmp_path / "secret/a.csv").write_text("x\n1\n")
    (tmp_path / "secret/a.dos").write_text("module a\ndef f() { return 1 }\n")
    (tmp_path / "modules/m.dos").write_text("module m\ndef peek(p) { return loadText(p) }\n")
    (tmp_path / "open/link").symlink_to(tmp_path / "secret")
    (tmp_path / "open/dangling").symlink_to(tmp_path / "secret/new")
    with weir.connect("open/home", config={"enableShellFunction": True, "outboundHosts": "127.0.0.1"}) as session:
        session.run(SETUP)
        yield session


@pytest.fixture
def user(host: weir.Session) -> Iterator[weir.Session]:
    with host.session(policy=weir.Policy(folders=["open"], jobs=True)) as session:
        yield session


def cause(session: weir.Session, script: str) -> str | None:
    """The cause with which a script fails; the text of an error without one, and None for success."""
    try:
        session.run(script)
    except weir.Error as error:
        return error.cause or str(error)
    return None


FILE_USES: list[str] = [
    'loadText("@/a.csv")',
    'select * from "@/a.csv"',
    'select * from "@/*.csv"',
    'extractTextSchema("@/a.csv")',
    'textChunkDS("@/a.csv", 1)',
    'saveText(table(1 as x), "@/new")',
    'saveTextFile("x", "@/new")',
    'file("@/a.csv")',
    'file("@/new", "w")',
    'files("@")',
    'exists("@/a.csv")',
    'mkdir("@/new")',
    'rm("@/a.csv")',
    'rmdir("@/new", true)',
    'run("@/a.dos")',
    'test("@/a.dos")',
    'loadModule("a", "@")',
    'saveAsNpy(1 2, "@/new")',
    'loadNpy("@/a.csv")',
    'loadRecord("@/a.csv", [("x", INT)])',
    'parquet::saveParquet(table(1 as x), "@/new")',
    'parquet::loadParquet("@/a.csv")',
    'feather::save(table(1 as x), "@/new")',
    'feather::load("@/a.csv")',
    'saveChart(plot(1 2), "@/new.svg")',
    'database("@/new")',
    'saveTable("@/new", table(1 as x), `t)',
    'loadTable("@/new", `t)',
    'dropDatabase("@/new")',
    'mvccTable(1:0, [`x], [INT], "@/new", `t)',
    'loadMvccTable("@/new", `t)',
    'backupDB("@/new", "dfs://desk")',
    'getBackupList("@/new", "dfs://desk", `fills)',
    'createReactiveStateEngine(`e, <x>, ticks, results, snapshotDir="@", snapshotIntervalInMsgCount=1)',
    "insert into d.t file '@/a.csv'",
    "create table using d.s (tbname, g) file '@/a.csv'",
    "select * from d.t >> '@/new'",
    '#include "@/a.dos"',
    'use m; peek("@/a.csv")',
]


@pytest.mark.parametrize("folder", ["secret", "open/../secret", "open/link", "open/home"])
def test_files_outside_the_folders_are_refused(user: weir.Session, tmp_path: Path, folder: str) -> None:
    causes = {use: cause(user, use.replace("@", str(tmp_path / folder))) for use in FILE_USES}
    assert {use: found for use, found in causes.items() if found != "forbidden-path"} == {}
    assert sorted(path.name for path in (tmp_path / "secret").iterdir()) == ["a.csv", "a.dos"]


def test_files_below_the_folders_work(user: weir.Session) -> None:
    assert user.run('saveText(table(7 as x), "open/a.csv"); use m; peek("open/a.csv").x[0]') == 7
    assert "home" not in user.run('files("open").filename').to_list()
    for script in ('saveTextFile("x", "open/dangling")', 'file("modules/m.dos")', 'rmdir("open", true)'):
        assert cause(user, script) == "forbidden-path"
    assert user.run('existsDatabase("dfs://desk")')


ALWAYS_REFUSED: list[str] = [
    'shell("true")',
    "login(`admin, `123456)",
    "logout()",
    'xdb("localhost", 8848, `admin, `123456)',
    'createUser(`u, "123456")',
    'changePwd("123456", "654321")',
    "create user u pass 'Abcdef-123'",
    "grant read on d.* to u",
    "setMaxMemSize(8)",
    "setDynamicConfig(`maxMemSize, 8)",
    "setLogLevel(ERROR)",
    "setStreamingMode(`sync)",
    "addMarketHoliday(`ABCD, [2024.01.01])",
    "def f() { return 1 }; addFunctionView(f)",
    'uploadModule("module u\ndef f() { return 1 }")',
    "scheduleJob(`j, `j, now, 00:00m, 2020.01.01, 2090.01.01, 'D')",
    "createStreamGraph(`g)",
    "cachedTable(def () { return table(1 as x) }, 1)",
    'database("dfs://desk").createPartitionedTable(table(1:0, [`id], [INT]), `p, "abs(id)")',
    "create view d.v as select * from d.t",
    "create topic p as select * from d.t",
    "create tsma m on d.t function(sum(v)) interval(1m)",
    "create stream s into d.o as select _wstart, sum(v) from d.t interval(1s)",
    "create stream d.n interval(1s) sliding(1s) from d.t notify('ws://127.0.0.1:1') on (window_close)",
    'runDataxJob("open/job.json")',
    'hape("validate")',
    "createSimCluster(3)",
    'odbc::connect("DSN=x")',
]


def test_some_actions_are_always_refused(user: weir.Session) -> None:
    causes = {script: cause(user, script) for script in ALWAYS_REFUSED}
    assert {script: found for script, found in causes.items() if found != "no-privilege"} == {}


def test_a_table_can_be_partitioned_by_the_date_of_a_column(host: weir.Session, user: weir.Session) -> None:
    create: str = 'database("dfs://days", VALUE, [2024.01.01]).createPartitionedTable(rows, `t, "date(ts)")'
    user.run(f"rows = table([2024.01.01T10:00:00] as ts); {create}.append!(rows)")
    append: str = 'loadTable("dfs://days", `t).append!(table([2024.01.02T10:00:00] as ts))'
    assert host.run(f'{append}; exec count(*) from loadTable("dfs://days", `t)') == 2
    assert cause(user, "def date(x) { return x }; " + create.replace("`t", "`u")) == "no-privilege"


# Each runs the function `f` of no arguments.
DETOURS: list[str] = [
    "eval(<f()>)",
    'eval(parseExpr("f()"))',
    'runScript("f()")',
    "funcByName(`f)()",
    "peach(x -> f(), 1..8)",
    "ploop(x -> f(), 1..8)",
    "rpc(getNodeAlias(), f)",
    "pnodeRun(f)",
    'remoteRun(xdb("localhost", 8848), f)',
    "getJobReturn(submitJob(`j, , f), true)",
    "getJobReturn(submitJob(`j, , def () { return getJobReturn(submitJob(`k, , f), true) }), true)",
    'mr(sqlDS(<select * from loadTable("dfs://desk", `fills)>), x -> f())',
    "def g(x) { f(); return x }; select g(v) from d.t",
    "try { f() } catch (e) { f() }",
]


@pytest.mark.parametrize("detour", DETOURS)
def test_no_detour_leaves_the_policy(host: weir.Session, detour: str) -> None:
    host.run('loadTable("dfs://desk", `fills).append!(table(1 2 as id)); insert into d.t values (now, 1)')
    with host.session(policy=weir.Policy(jobs=True)) as user:
        assert cause(user, f'def f() {{ return loadText("secret/a.csv") }}; {detour}') == "forbidden-path"
        assert cause(user, f'def f() {{ return shell("true") }}; {detour}') == "no-privilege"
    with host.session(policy=weir.Policy(jobs=True, time_limit=0.1)) as user, pytest.raises(weir.Interrupted):
        user.run(f"def f() {{ {SPIN} }}; {detour}")


def test_scripts_in_files_and_views_keep_the_policy(host: weir.Session, user: weir.Session) -> None:
    Path("open/s.dos").write_text('shell("true")')
    host.run('def view() { return shell("true") }; addFunctionView(view)')
    for script in ('run("open/s.dos")', 'run("open/s.dos", true)', "view()"):
        assert cause(user, script) == "no-privilege"
    assert host.run("view()") == 0


def test_jobs_subscriptions_and_engines_need_jobs(host: weir.Session) -> None:
    with host.session(policy=weir.Policy()) as user:
        for script in (
            "submitJob(`j, , now)",
            "subscribeTable(tableName=`ticks, handler=results)",
            "createReactiveStateEngine(`e, <x>, ticks, results)",
        ):
            assert cause(user, script) == "no-privilege"
        with pytest.raises(weir.Error) as caught:
            user.subscribe("ticks", print)
        assert caught.value.cause == "no-privilege"
        assert user.run("insert into ticks values (1); insert into d.t values (now, 1); sum(peach(abs, 1..4))") == 10


def test_code_of_a_user_keeps_its_policy_in_other_sessions(host: weir.Session, user: weir.Session) -> None:
    for session in (host, user):
        session.register("isSeven", lambda x: "7" in str(x))
    user.run("""
        def f(x) { if (isSeven(x)) saveTextFile("x", "secret/new"); return x }
        createReactiveStateEngine(`own, <f(x)>, ticks, results)
        subscribeTable(tableName=`ticks, handler=def (m) { f(m.x) }, msgAsTable=true)
        declareStreamingSQLTable(results)
        registerStreamingSQL("select x from results where x > 0", `q)""")
    job: str = user.run("submitJob(`j, , def () { return f })")
    assert cause(host, "getStreamEngine(`own).append!(table(7 as x))") == "forbidden-path"
    assert cause(host, f'getJobReturn("{job}", true)(7)') == "forbidden-path"
    assert cause(host, "subscribeStreamingSQL(, `q)") == "no-privilege"
    host.run("insert into ticks values (7); flushStreaming()")
    assert "policy" in host.run("getStreamingStat().subWorkers.lastErrMsg[0]")
    assert not Path("secret/new").exists()


def test_a_user_adds_no_code_to_the_engines_of_others(host: weir.Session, user: weir.Session) -> None:
    create: str = "createRuleEngine(`@, dict([int(NULL)], [[<x == 0>]]), ticks, [`x], table(1:0, `x`r, [INT, INT]))"
    host.run(create.replace("@", "theirs"))
    user.run(create.replace("@", "own"))
    assert cause(user, "updateRule(`theirs, int(NULL), [<x == 1>])") == "no-privilege"
    assert cause(user, "updateRule(`own, int(NULL), [<x == 1>])") is None


def test_only_the_listed_hosts_are_reached(host: weir.Session) -> None:
    paths: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            paths.append(self.path)
            self.send_response(302 if self.path == "/moved.csv" else 200)
            self.send_header("Location", f"http://localhost:{port}/a.csv")
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        port: int = server.server_port
        get: str = f'httpClient::httpGet("http://127.0.0.1:{port}/a").responseCode'
        others: list[str] = [
            f'loadText("http://127.0.0.1:{port}/a.csv")',
            f'xdb("127.0.0.1", {port})',
            f'mqtt::connect("127.0.0.1", {port})',
            f'mysql::connect("127.0.0.1", {port}, `u, `p, `d)',
            f'kafka::getMetadata("127.0.0.1:{port}")',
        ]
        with host.session(policy=weir.Policy(hosts=[f"localhost:{port}", "127.0.0.1:1"])) as user:
            assert [cause(user, script) for script in [get, *others]] == ["no-privilege"] * 6
        with host.session(policy=weir.Policy(hosts=f"127.0.0.1:{port}")) as user:
            assert user.run(get) == 200
            assert cause(user, f'loadText("http://127.0.0.1:{port}/moved.csv")') == "no-privilege"
        server.shutdown()
    assert paths == ["/a", "/moved.csv"]


@pytest.mark.parametrize(
    "script",
    [
        SPIN,
        "sleep(600000)",
        "timer (1000000000000) 1",
        f"do {{ try {{ {SPIN} }} catch (e) {{}} }} while (true)",
        "do { nothrowCall(wait) } while (true)",
    ],
)
def test_the_time_limit_caps_each_call(host: weir.Session, script: str) -> None:
    with host.session(policy=weir.Policy(time_limit=0.5)) as user:
        with pytest.raises(weir.Interrupted, match="time limit of 0.5 s"):
            user.sql("def wait() { sleep(600000) }; " + script)


@pytest.mark.optimised
def test_the_time_limit_caps_appends_and_python_functions(host: weir.Session) -> None:
    release: threading.Event = threading.Event()
    with host.session(policy=weir.Policy(time_limit=1)) as user:
        with pytest.raises(weir.Interrupted):
            user.append("results", itertools.repeat(pa.table({"x": pa.array([1], pa.int32())})))
        assert host.run("size(results)") == 0
        user.register("block", release.wait)
        with pytest.raises(weir.Interrupted):
            user.run("block()")
        release.set()


def test_the_time_limit_holds_for_each_job_and_message(host: weir.Session) -> None:
    with host.session(policy=weir.Policy(jobs=True, time_limit=2)) as user:
        user.register("isSeven", lambda x: "7" in str(x))
        user.run("""
            def f(x) { if (isSeven(x)) sleep(600000); return x }
            createReactiveStateEngine(`e, <f(x)>, ticks, results)
            subscribeTable(tableName=`ticks, handler=def (m) { f(m.x); results.append!(m) }, msgAsTable=true)""")
        job: str = user.run("submitJob(`j, , f, 7)")
    host.run("insert into ticks values (7); insert into ticks values (1)")
    for script in ("getStreamEngine(`e).append!(table(7 as x))", f'getJobReturn("{job}", true)'):
        with pytest.raises(weir.Error, match="time limit of 2 s"):
            host.run(script)
    assert host.run("flushStreaming(); getStreamEngine(`e).append!(table(2 as x)); results.x").to_list() == [1, 2]


def test_a_policy_is_inherited_and_stays(host: weir.Session, user: weir.Session) -> None:
    frame = pa.table({"x": [1]})
    assert host.sql("exec sum(x) from frame") == frame.num_rows
    with user.session() as child:
        for session in (user, child):
            assert cause(session, 'loadText("secret/a.csv")') == "forbidden-path"
            with pytest.raises(weir.Error, match="frame"):
                session.sql("select * from frame")
            with pytest.raises(weir.Error) as caught:
                session.session(policy=weir.Policy(folders=["secret"]))
            assert caught.value.cause == "no-privilege"
    assert cause(host, 'loadText("secret/a.csv")') is None


def test_a_policy_belongs_to_its_connection(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WEIR_SECRET", "s")
    with weir.connect(tmp_path, policy=weir.Policy(), timezone="Asia/Tokyo") as user, weir.connect(tmp_path) as host:
        assert [session.run("getEnv(`WEIR_SECRET, `none)") for session in (user, host)] == ["none", "s"]
        assert user.run("version()") == host.run("version()")


def test_an_invalid_policy_is_rejected() -> None:
    assert weir.Policy(folders="/data").folders == ("/data",)
    for arguments in ({"time_limit": 0}, {"time_limit": float("nan")}, {"folders": [""]}):
        with pytest.raises(ValueError):
            weir.Policy(**arguments)
    with pytest.raises(weir.Error, match="host:port"):
        weir.connect(policy=weir.Policy(hosts=["http://a/b"]))
    with pytest.raises(TypeError):
        weir.connect(policy={"jobs": True})
