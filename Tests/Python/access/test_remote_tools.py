"""The debugger, the profiler and the prompt's shell are out of reach for the clients of a server."""

import subprocess

import pytest
import taosws

from conftest import BINARY
from peers import client
from test_console import Page

LINES = [".debug", ".debug 1", ".break f", ".unbreak", ".shell touch made", "\\! touch made", ".edit made"]


def test_no_client_can_use_the_commands_of_the_prompt(server, monkeypatch):
    monkeypatch.setenv("VISUAL", "touch")
    monkeypatch.setenv("EDITOR", "touch")
    server.start()
    session, page = client(server), Page(server)
    connection = taosws.connect(f"ws://root:taosdata@127.0.0.1:{server.rest_port}")
    for line in LINES:
        assert "only at the prompt" in page.refusal("run", script=line)
        for script in [line, f"1;\n{line}\n", f"runScript({line!r})"]:
            with pytest.raises(RuntimeError, match="Syntax|syntax"):
                session.run(script)
            with pytest.raises(taosws.Error):
                connection.query(script)
            assert server.sql(script)["code"] != 0
            assert page.refusal("run", script=script)
    assert session.run("1 + 1") == 2 and list(connection.query("select 2")) == [(2,)]
    assert not list(server.directory.rglob("made"))
    session.close()
    page.socket.close()


@pytest.mark.parametrize("option", ["--debug", "--profile"])
@pytest.mark.parametrize("command", ["serve", "mcp"])
def test_a_server_does_not_start_with_a_tool(tmp_path, option, command):
    ports = ["--port", "0", "--rest-port", "0"] if command == "serve" else []
    for words in [[option, command], [command, option]]:
        run = subprocess.run([BINARY, *words, *ports], cwd=tmp_path, input=b"", capture_output=True, timeout=30)
        assert run.returncode == 2 and option.encode() in run.stderr
