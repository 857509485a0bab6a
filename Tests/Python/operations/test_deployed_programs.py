"""The needs of deployed DolphinDB programs: `shell`, the status of a server, and compressed arguments."""

import json
import os
import shutil
import subprocess

import pytest

from test_serve_cluster import eventually
from test_serve_jobs import DAILY, connect, run_jobs, start

ENABLED = ("--config", "shell.cfg")
TOUCH = 'shell("touch made")'


@pytest.fixture(autouse=True)
def configuration(server):
    (server.directory / "shell.cfg").write_text("enableShellFunction=true\n")


def run(server, *words):
    command = [server.binary, "--home", "local", *words]
    return subprocess.run(command, cwd=server.directory, capture_output=True, text=True, timeout=30)


def test_a_local_shell_needs_the_setting(server):
    assert "enableShellFunction" in run(server, "-c", TOUCH).stderr
    assert "--read-only" in run(server, *ENABLED, "--read-only", "-c", TOUCH).stderr
    assert not (server.directory / "made").exists()
    script = 'def both() { print("a"); return [shell("cat; echo b"), shell("exit 3")] }\nboth()'
    assert run(server, *ENABLED, "-c", script).stdout == "a\nb\n[0,768]\n"


def test_cancelling_a_job_kills_its_command_and_the_children(server):
    script = """job = submitJob("j", "", shell, "sleep 100 & touch made; wait")
        do { sleep(10) } while (!exists("made"))
        cancelJob(job)"""
    # A child that survives keeps the output open beyond the timeout.
    run(server, *ENABLED, "-c", script)
    assert (server.directory / "made").exists()


def test_a_server_without_a_password_file_has_no_shell(server):
    assert "--password-file" in server.start(*ENABLED).sql(TOUCH)["desc"]


def test_only_admin_and_root_have_the_shell_of_a_server(server):
    server.start(*ENABLED, password="secret1")
    server.rows('createUser("second", "secret1", , true); createUser("reader", "secret1")')
    server.rows(f'def touch() {{ return {TOUCH} }}\naddFunctionView(touch); grant("reader", VIEW_EXEC, "touch")')
    for user in ("second", "reader"):
        for script in (TOUCH, "touch()", 'getJobReturn(submitJob("j", "", touch), true)', "rpc(getNodeAlias(), touch)"):
            assert "NoPrivilege" in server.sql(script, user=user)["desc"], (user, script)
    assert not (server.directory / "made").exists()
    assert server.rows('getJobReturn(submitJob("j", "", touch), true)') == [[0]]
    assert server.sql('shell("ls -l /dev/fd/ > made")', user="admin")["data"] == [[0]]
    assert "socket" not in (server.directory / "made").read_text()


def test_only_a_local_command_inherits_the_keys_of_s3(server, monkeypatch):
    names = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN")
    for name in names:
        monkeypatch.setenv(name, "k")
    command = f'"echo =${"$".join(names)} >> made"'
    run(server, *ENABLED, "-c", f"shell({command})")
    server.start(*ENABLED, password="secret1")
    server.rows(f'shell({command}); getJobReturn(submitJob("j", "", shell, {command}), true)')
    assert (server.directory / "made").read_text().split() == ["=kkk", "=", "="]


def test_an_assistant_has_no_shell(server):
    call = {"name": "run_script", "arguments": {"script": 'login("admin", "123456"); ' + TOUCH}}
    command = [server.binary, "mcp", *ENABLED, "--home", "local"]
    with subprocess.Popen(
        command, cwd=server.directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as mcp:
        print(
            json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call}), file=mcp.stdin, flush=True
        )
        assert "shell: " in mcp.stdout.readline()
    assert not (server.directory / "made").exists()


def test_the_status_is_that_of_the_server(server):
    server.start(password="secret1")
    server.rows('createUser("reader", "secret1"); loadPlugin("backtest"); loadPlugin("plugins/PluginBacktest.txt")')
    queries = [
        "select plugin, user from getLoadedPlugins()",
        "select query from getQueryStatus()",
        "select * from gone",
    ]
    assert [server.sql(query).get("data") for query in queries] == [[["Backtest", "root"]], [[queries[1]]], None]
    listed = server.rows("select jobDesc, strlen(errorMsg) > 0 from getCompletedQueries() where endTime >= startTime")
    assert listed == [[queries[2], True], [queries[1], False], [queries[0], False]]
    assert server.sql("size(getCompletedQueries())", user="reader")["data"] == [[0]]
    assert server.rows("getClusterVolumeUsage().capacity") == [[shutil.disk_usage(server.directory).total]]
    assert server.rows("getExecDir()") == [[os.path.dirname(os.path.realpath(server.binary))]]


def test_compressed_arguments_and_a_password_of_digits(server):
    script = f"""h = xdb("127.0.0.1", {server.start(password="246810").port}, `admin, 246810)
        def total(rows, more) {{ return sum(decompress(rows).q) + sum(decompress(more[0])) }}
        remoteRun(h, total{{compress(table(1 2 3 as q))}}, [compress(10 20, "delta"), 0])"""
    ended = run(server, "-c", script)
    assert ended.stdout == "36\n", ended.stderr


def test_a_server_returns_compressed_values(server):
    script = f"""h = xdb("127.0.0.1", {server.start().port})
        print(decompress(h("compress(1 2 3)")), decompress(h("[0, compress(table(4 5 as q))]")[1]).q)"""
    assert run(server, "-c", script).stdout == "[1,2,3]\n[4,5]\n"
    session = connect(server, "admin", "123456")
    assert session.run("compress(table(symbol(`a`b) as s))").s.tolist() == ["a", "b"]
    assert session.run("{v: compress(1 2)}")["v"].tolist() == [1, 2]
    assert server.rows("compress(1 2)") == [[1], [2]]


def test_a_view_of_format_6_keeps_only_the_results_that_states_need(server):
    folder = server.directory / "local/functionViews"
    folder.mkdir(parents=True)
    (folder / "former.dos").write_text("""// function view former function 1798788860108479298 admin
def former(x, n = 3) {
  plan = select [HINT_EXPLAIN] * from table(x as a)
  return (typestr(iif(true, NULL, 1)), mfirst(x, 4, n), left(plan, 1), syntax(former))
}
// read by the rules of format 6
""")
    assert run(server, "-c", "former(7 8 NULL 9)").stdout == '("VOID",[00i,00i,7,7],"{","former(x,n)")\n'


def test_handlers_and_restored_jobs_have_the_shell_of_their_user(server):
    admin, _ = start(server, "", *ENABLED, password="secret1")
    admin.run('createUser("second", "secret1", , true); share streamTable(1:0, [`v], [INT]) as feed')
    for user in ("admin", "second"):
        connect(server, user, "secret1").run(f"""scheduleJob("{user}", "", shell{{"touch {user}.job"}}, {DAILY})
            subscribeTable(, `feed, "{user}", 0, def(rows) {{ shell("touch {user}.handler") }})""")
    admin.run("insert into feed values (1)")
    eventually((server.directory / "admin.handler").exists)
    eventually(lambda: "NoPrivilege" in admin.run("concat(getStreamingStat().subWorkers.lastErrMsg)"))
    admin = run_jobs(server, "", *ENABLED, password="secret1")
    eventually((server.directory / "admin.job").exists)
    eventually(lambda: "NoPrivilege" in admin.run("concat(getRecentJobs().errorMsg)"))
    assert not list(server.directory.glob("second.*"))


def test_a_stored_view_has_no_shell(server):
    admin, _ = start(server, "", *ENABLED, password="secret1")
    admin.run(f"""create database d; create table d.t (ts timestamp, v int); insert into d.t values (now, 1);
        def touch(v) {{ if (any(v > 1)) {TOUCH}; return v }}""")
    admin.run("create view d.w as select touch(v) as v from d.t")
    admin.run("insert into d.t values (now + 1s, 2)")
    with pytest.raises(RuntimeError, match="NoPrivilege"):
        admin.run("select * from d.w")
    assert not (server.directory / "made").exists()
