"""A notice reaches the session that has caused it, once, through each kind of client."""

import json
import subprocess
from pathlib import Path

import dolphindb
import pytest
import taosrest
import taosws
import websocket

from conftest import BINARY, Server
from test_console import Page
from test_mcp import answers, run

GUESS = 'temporalAdd(2060.03.01, 1, "XSHG")'
GUESSED = "count as trading days"
LOAD = 'loadText("odd.csv")'
HANDLERS = """
    share streamTable(1:0, [`a], [INT]) as ticks
    subscribeTable(, `ticks, `loud, -1, def(rows) { print("got rows") })
    subscribeTable(, `ticks, `broken, -1, def(rows) { throw "no good" })
    insert into ticks values (1)
    0"""


@pytest.fixture(autouse=True)
def odd_file(tmp_path: Path) -> None:
    (tmp_path / "odd.csv").write_text("n\n" + "1\n" * 50 + "oops\n")


def connect(server: Server) -> dolphindb.Session:
    session = dolphindb.Session()
    assert session.connect("127.0.0.1", server.port)
    return session


@pytest.mark.parametrize(
    ("script", "notice"),
    [
        (GUESS, GUESSED),
        (LOAD, "oops"),
        ('select * from "odd.csv"', "oops"),
        (f"getJobReturn(submitJob(`j, `j, def() {{ return {LOAD} }}), true)", "oops"),
        (f"peach(def(n) {{ return {GUESS} }}, 1..8)", GUESSED),
        ('exec count(*) from table(take(2060.03.01, 300000) as d) where temporalAdd(d, 1, "XSHG") > d', GUESSED),
        (f"runScript('{LOAD}')", "oops"),
        (f"rpc(getNodeAlias(), def() {{ return {LOAD} }})", "oops"),
    ],
)
def test_each_client_of_dolphindb_gets_a_notice_once(
    server: Server, capfd: pytest.CaptureFixture[str], script: str, notice: str
) -> None:
    server.start()
    first, second, bystander = connect(server), connect(server), connect(server)
    for session, text, count in [(first, script, 1), (first, script, 0), (bystander, "1", 0), (second, script, 1)]:
        session.run(text)
        assert capfd.readouterr().out.count(notice) == count
    assert server.log.read_text().count(notice) == 1


def test_a_notice_comes_before_an_error_and_after_a_handler(server: Server, capfd: pytest.CaptureFixture[str]) -> None:
    session = connect(server.start())
    with pytest.raises(RuntimeError, match="the end"):
        session.run(f'{LOAD}; throw "the end"')
    assert "oops" in capfd.readouterr().out
    assert session.run(HANDLERS) == 0
    printed = capfd.readouterr().out
    assert "ticks/broken failed" in printed and "got rows" not in printed
    assert "got rows" in server.log.read_text()


def test_weir_remote_keeps_notices_apart_from_prints(server: Server, tmp_path: Path) -> None:
    (tmp_path / "s.dos").write_text(f"size({LOAD})")
    command = [BINARY, "remote", f"127.0.0.1:{server.start().port}", "s.dos"]
    plain = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    assert (plain.stdout, plain.stderr.count("oops")) == ("51\n", 1)
    subprocess.run([*command, "--verify"], cwd=tmp_path, capture_output=True, check=True)


def test_the_answers_of_tdengine_have_notices(server: Server) -> None:
    server.start()
    for _ in range(2):
        (notice,) = server.sql(GUESS)["notices"]
        assert GUESSED in notice
    assert "notices" not in server.sql("select 1")
    failure = server.sql(f'{LOAD}; throw "the end"')
    assert "the end" in failure["desc"] and "oops" in failure["notices"][0]
    assert server.log.read_text().count(GUESSED) == 1

    socket = websocket.create_connection(f"ws://127.0.0.1:{server.rest_port}/ws", 30)
    counts = []
    for action in ["conn", "query", "query"]:
        socket.send(json.dumps({"action": action, "args": {"req_id": 1, "sql": LOAD}}))
        counts.append(len(json.loads(socket.recv()).get("notices", [])))
    socket.close()
    assert counts == [0, 1, 0]


def test_the_clients_of_tdengine_read_such_answers(server: Server) -> None:
    address = f"127.0.0.1:{server.start().rest_port}"
    assert taosrest.connect(url=f"http://{address}").query(f"size({LOAD})").data == [[51]]
    assert list(taosws.connect(f"ws://root:taosdata@{address}").query(f"size({LOAD})")) == [(51,)]


def test_a_page_gets_the_messages_of_its_handlers_within_a_limit(server: Server) -> None:
    own, other = Page(server.start()), Page(server)
    messages = {output["kind"]: output["text"] for output in own.run(HANDLERS)}
    assert "got rows" in messages["background"] and "no good" in messages["notice"]
    own.run('subscribeTable(, `ticks, `flood, -1, def(rows) { for (i in 1..1000) print("more") })')
    assert [output["kind"] for output in other.run("insert into ticks values (1)\n0")] == ["text"]
    waiting = own.ask("notices")
    assert len(waiting) == 201 and "more messages" in waiting[-1]["text"]
    assert own.ask("notices") == other.ask("notices") == []


def test_an_assistant_gets_notices_and_the_prints_of_handlers(tmp_path: Path) -> None:
    calls = [run(GUESS), run(GUESS), run(f"size({LOAD})"), run(HANDLERS)]
    guess, again, loaded, handled = (text for _, text in answers(tmp_path, calls, "--allow-files", "."))
    assert GUESSED in guess and guess.startswith(again) and GUESSED not in again
    assert "oops" in loaded
    assert "got rows" in handled and "no good" in handled
