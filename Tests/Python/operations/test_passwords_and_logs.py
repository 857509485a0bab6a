"""No password is shown or kept, and no text forges an entry of a log."""

import os
import re
import subprocess

import pytest

from conftest import BINARY
from test_console import Page
from test_prompt import Terminal

SECRET = "7391846"
FORGED = "2027.01.01T00:00:00.000 <ERROR> :the disk has failed"
NAME = f'name = "ann\\n{FORGED}" + string(char(27)) + "[2J" + string(char(13))\n'
HANDLERS = """
share streamTable(1:0, [`name], [STRING]) as names
def fail(rows) { print(rows.name[0]); throw "unknown: " + rows.name[0] }
topic = subscribeTable(tableName=`names, handler=fail, msgAsTable=true)
insert into names values (name)
flushStreaming()
"""


def run(folder, *words):
    environment = {**os.environ, "LD_PRELOAD": ""}
    return subprocess.run([BINARY, *words], cwd=folder, env=environment, capture_output=True, text=True, timeout=60)


def forged(log):
    return [line for line in log.splitlines() if line.startswith(FORGED) or "\x1b" in line]


@pytest.mark.parametrize(
    "script",
    [
        'createUser("ann", "Pw%s", "readers")',
        'createUser("ann",\n  "Pw%s", unknown)',
        'login("ann", %s)',
        'login(password="%s")',
        "login(`ann, `Pw%s, 3)",
        'login("ann", "%s',
        'login{"ann", "%s"}(1)',
        'call(login, "ann", "%s", 1)',
        'remoteRun(unknown, "login", "ann", "%s")',
        'resetPwd("nobody", "%s")',
        'changePwd("%s")',
        'xdb("nowhere", "ann", "%s")',
        'password = "%s"; unknown',
        'x = {"apiKey": "%s"}; unknown',
        "create user ann pass 'it''s%s' unknown 1",
        "alter user nobody PASS '%s'",
        "create user ann pass Pw%s",
        "create user pass '%s'",
        "/* ann's */ create user zed pass '%s' unknown",
        "/* ann's */ login('ann', '%s', 1, 2)",
        "each(createUser, `ann`bob, `Pw%s`Pw1`Pw2)",
        "create user ann identified by '%s'",
    ],
)
def test_an_error_hides_the_password(tmp_path, script):
    done = run(tmp_path, "-c", script % SECRET)
    assert done.returncode == 1 and "***" in done.stderr and SECRET not in done.stdout + done.stderr
    done = run(tmp_path, "--json", "-c", script % SECRET)
    assert done.returncode == 1 and SECRET not in done.stdout + done.stderr


def test_other_strings_stay_in_an_error(tmp_path):
    script = 'select user, pass from unknown where event in ["login", "logout"] and pass = 1'
    assert script in run(tmp_path, "-c", script).stderr


def test_a_failed_startup_script_does_not_log_its_password(tmp_path):
    (tmp_path / "startup.dos").write_text(f'createUser("ann", "Pw{SECRET}", "readers")\n')
    done = run(tmp_path, "serve", "startup.dos", "--port", "0", "--rest-port", "off")
    assert done.returncode == 1 and "createUser" in done.stderr and SECRET not in done.stdout + done.stderr


def test_the_history_of_the_prompt_hides_passwords(tmp_path):
    terminal = Terminal(tmp_path)
    try:
        terminal.run(f"create user ann pass 'Pw{SECRET}';")
        terminal.run(f'login("ann", "Pw{SECRET}")')
        listed = terminal.run(".history")
    finally:
        terminal.close()
    for history in listed, (tmp_path / ".weir_history").read_text():
        assert "create user ann pass '***" in history and "login(" in history and SECRET not in history


def test_the_console_gets_the_text_for_its_history_without_passwords(server):
    page = Page(server.start())
    assert page.ask("mask", text='login("ann", "Pw12")\nprint("a")') == 'login("***", "****")\nprint("a")'


def test_an_argument_of_write_log_is_one_line(tmp_path):
    (tmp_path / "weir.cfg").write_text("logFile=weir.log\n")
    assert run(tmp_path, "--config", "weir.cfg", "-c", NAME + 'writeLog("from " + name, [name])').returncode == 0
    lines = (tmp_path / "weir.log").read_text().splitlines()
    assert len(lines) == 2 and lines[0].endswith(f"<INFO> :from ann\\n{FORGED}\\x1b[2J\\x0d")


def test_the_error_of_a_handler_or_job_is_one_line(tmp_path):
    job = 'def failJob(name) { throw name }\nid = submitJob("j", "j", failJob, name)'
    log = run(tmp_path, "-c", NAME + HANDLERS.replace("print(rows.name[0]); ", "") + job).stderr
    assert "the handler of" in log and "the job" in log and f"unknown: ann\\n{FORGED}" in log
    assert forged(log) == []


def test_a_server_logs_to_standard_error_and_no_text_forges_an_entry(server):
    server.start()
    (server.directory / "client.dos").write_text(NAME + HANDLERS + "writeLog(name)")
    assert run(server.directory, "remote", f"127.0.0.1:{server.port}", "client.dos").returncode == 0
    assert server.stop() == 0
    log = server.log.read_text()
    assert re.search(r"(?m)^\S+ <INFO> :ann\\n", log) and "the handler of" in log
    assert forged(log) == []
