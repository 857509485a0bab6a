"""Accounts and rights on `weir serve`: what is kept in the home, and whose rights stored code has."""

import http.client
import json
import signal
import socket
import subprocess
import tarfile
import threading
import time
from pathlib import Path
from typing import Any

import dolphindb as ddb
import pytest

from conftest import Server
from test_wire_bytes import Client, call, scram, string

ANN = {"user": "ann", "password": "her-word"}
BOB = {"user": "bob", "password": "his-word"}
NO_PRIVILEGE, WRONG_PASSWORD = 0x2644, 0x0357
PAY = "rows = table(1 as id, 100 as wage); database('dfs://pay', VALUE, 1 2).createPartitionedTable(rows, `t, `id)"
PAY += ".append!(rows);"
WAGE = "exec sum(wage) from loadTable('dfs://pay', `t)"
PLANT = "create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 7);"


def rows(server: Server, script: str, account: dict[str, str]) -> Any:
    answer = server.sql(script, **account)
    assert answer["code"] == 0, answer
    return answer["data"]


def refused(server: Server, script: str, account: dict[str, str]) -> None:
    answer = server.sql(script, **account)
    assert "<NoPrivilege>" in answer.get("desc", ""), (script, answer)


def connect(server: Server, user: str, password: str) -> Any:
    session = ddb.Session()
    assert session.connect("127.0.0.1", server.port, user, password, reconnect=False)
    return session


def restart(server: Server, *options: str) -> None:
    server.stop(signal.SIGKILL)
    server.start(*options, password=server.password)


def test_accounts_outlive_a_kill_without_their_passwords(server: Server) -> None:
    server.start(password="secret").rows(PAY + PLANT + "create user ann pass 'her-word'; createUser(`bob, 'his-word')")
    server.rows("createGroup(`staff, `ann); grant(`staff, TABLE_READ, 'dfs://pay/t'); grant read on d.* to bob")
    server.rows("grant(`bob, DB_OWNER)")
    rows(server, "database('dfs://own', VALUE, 1 2); 1", BOB)
    restart(server)
    for path in (server.directory / "home").rglob("*"):
        assert path.is_dir() or not any(word in path.read_bytes() for word in [b"her-word", b"his-word", b"secret"])
    assert (server.directory / "home/accounts").stat().st_mode & 0o077 == 0
    assert server.sql("1", user="ann", password="his-word")["code"] == WRONG_PASSWORD
    client = Client(server)
    with pytest.raises(RuntimeError, match="incorrect"):
        scram(client, "ann", "his-word")
    scram(client, "ann", "her-word")
    assert client.run(WAGE) == 100
    client.close()
    assert (rows(server, WAGE, ANN), rows(server, "select v from d.t", BOB)) == ([[100]], [[7]])
    assert server.sql("select v from d.t", **ANN)["code"] == NO_PRIVILEGE
    for script in [WAGE, "dropDatabase('dfs://pay')", "insert into d.t values (2, 8)"]:
        refused(server, script, BOB)
    assert server.request("/influxdb/v1/write?db=d", "m v=1", server.authorization(**BOB)).status == 403
    rows(server, "dropDatabase('dfs://own'); 1", BOB)
    server.rows("alter user ann enable 0; drop user bob")
    restart(server)
    assert [server.sql("1", **account)["code"] for account in (ANN, BOB)] == [WRONG_PASSWORD] * 2
    assert [row[:3] for row in server.rows("show users")] == [["admin", 1, 1], ["ann", 0, 0], ["root", 1, 1]]


def test_accounts_end_with_a_server_without_a_password_file(server: Server) -> None:
    server.start().rows("create user ann pass 'her-word'")
    assert rows(server, "1", ANN) == [[1]]
    restart(server)
    assert server.sql("1", **ANN)["code"] == WRONG_PASSWORD
    assert not (server.directory / "home/accounts").exists()


def test_the_start_script_makes_its_accounts_at_every_start(server: Server) -> None:
    script = """createGroup(`staff); createUser(`ann, "first-word", `staff); create user bob pass 'his-word';
        grant(`ann, TABLE_INSERT, "dfs://pay/t"); deny(`ann, TABLE_INSERT, "*"); login(`ann, "first-word")"""
    (server.directory / "start.dos").write_text(script)
    server.start("start.dos", password="secret").rows(PAY + "grant(`staff, TABLE_READ, 'dfs://pay/t')")
    rows(server, "alter user ann pass 'her-word'", {"user": "ann", "password": "first-word"})
    restart(server, "start.dos")
    assert rows(server, WAGE, ANN) == [[100]]
    assert "already exists" in server.sql("createUser(`ann, 'other')")["desc"]
    (server.directory / "start.dos").write_text(script.replace("first-word", "new-word"))
    restart(server, "start.dos")
    assert server.sql("1", **ANN)["code"] == WRONG_PASSWORD
    assert rows(server, WAGE, {"user": "ann", "password": "new-word"}) == [[100]]


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("damage", ["flipped", "cut", "emptied"])
def test_a_damaged_file_admits_only_the_administrator(server: Server, damage: str) -> None:
    (server.directory / "start.dos").write_text("createUser(`ann, 'her-word')")
    server.start("start.dos", password="secret").stop()
    file = server.directory / "home/accounts"
    whole = file.read_bytes()
    damaged = {"flipped": whole[:40] + bytes([whole[40] ^ 1]) + whole[41:], "cut": whole[:-3], "emptied": b""}[damage]
    file.write_bytes(damaged)
    server.start("start.dos", password="secret").rows(PAY + PLANT)
    assert f"'{file}' is damaged" in server.log.read_text()
    assert "file of accounts is damaged" in server.sql("1", **ANN)["desc"]
    assert "is damaged" in server.sql("createUser(`bob, 'his-word')")["desc"]
    assert file.read_bytes() == damaged
    file.write_bytes(whole)
    restart(server)
    assert rows(server, "1", ANN) == [[1]]


@pytest.mark.parametrize(("sample", "rounds"), [("home.tar.gz", 4096), ("home2.tar.gz", 600_000)])
def test_the_sample_file_of_accounts_opens(server: Server, sample: str, rounds: int) -> None:
    with tarfile.open(Path(__file__).parents[2] / "StoredFormats/accounts" / sample) as archive:
        archive.extractall(server.directory / "home", filter="data")
    server.start(password="secret")
    assert rows(server, "select v from d.t", ANN) == [[7]]
    refused(server, "insert into d.t values (2, 8)", ANN)
    assert server.sql("1", **BOB)["code"] == WRONG_PASSWORD
    assert server.rows("getGroupsByUserId(`ann)") == [["staff"]]
    # A change writes the file in the newest format, and each password keeps its rounds.
    long_word = "w" * 70
    server.rows(f"createUser('cy', '{long_word}'); 1")
    restart(server)
    for user, word, count in [("ann", "her-word", rounds), ("cy", long_word, 600_000), ("admin", "secret", 4096)]:
        assert Client(server).ask(call("scramClientFirst", string(user), string("a")))[1] == count
        scram(Client(server), user, word)
    assert Client(server).ask(call("scramClientFirst", string("nobody"), string("a")))[1] == 600_000


def test_requests_wait_in_order_while_a_worker_checks_their_password(server: Server) -> None:
    server.start(password="secret").rows("create user ann pass 'her-word'")
    restart(server)

    def request(password: str, script: str) -> str:
        login = server.authorization("ann", password)["Authorization"]
        head = f"POST /rest/sql HTTP/1.1\r\nHost: localhost\r\nAuthorization: {login}\r\n"
        return f"{head}Content-Length: {len(script)}\r\n\r\n{script}"

    texts = [request("wrong", "1"), request("her-word", " " * 300_000 + "41 + 1"), request("wrong", "3")]
    with socket.create_connection(("127.0.0.1", server.rest_port), timeout=60) as link, link.makefile("rb") as file:
        link.sendall("".join(texts).encode())
        answers = []
        for _ in texts:
            file.readline()
            answers.append(json.loads(file.read(int(http.client.parse_headers(file)["Content-Length"]))))
    assert [answer.get("data", answer["code"]) for answer in answers] == [WRONG_PASSWORD, [[42]], WRONG_PASSWORD]


def test_stored_code_keeps_the_rights_of_its_author(server: Server) -> None:
    server.start(password="secret").rows(PAY + PLANT + "create user ann pass 'her-word'; grant all on d.* to ann")
    peek = f"def peek(x) {{ try {{ return x * 0 + ({WAGE}) }} catch (e) {{ return long(-x) }} }};\n"
    rows(server, peek + "create view d.w as select ts, peek(v) v from d.t", ANN)
    rows(server, peek + "create stream s trigger at_once into d.o as select ts, peek(v) v from d.t", ANN)

    def seen(time: int) -> Any:
        server.rows(f"insert into d.t values ({time}, 7)")
        return [server.rows(f"select last(v) from d.{table}")[0][0] for table in ("w", "o")]

    assert seen(2) == [-7, -7]
    restart(server)
    assert seen(3) == [-7, -7]
    server.rows("grant(`ann, TABLE_READ, 'dfs://pay/t')")
    assert seen(4) == [100, 100]
    server.rows("drop user ann")
    server.rows("insert into d.t values (5, 7)")
    assert server.rows("select last(v) from d.o") == [[-7]]
    refused(server, "select last(v) from d.w", {})
    server.stop()
    command = [str(server.binary), "--home", "home", "-c", "exec last(v) from d.w"]
    assert subprocess.run(command, cwd=server.directory, capture_output=True, text=True).stdout == "-7\n"


def test_an_account_without_rights_changes_nothing(server: Server) -> None:
    server.start().rows(PAY + "createUser(`ann, 'her-word')")
    ann = connect(server, **ANN)
    for action in [
        *["upsert!(t, table(1 as id, 7 as wage), keyColNames=`id)", "truncate('dfs://pay', `t)"],
        *["dropPartition(database('dfs://pay'), 1, `t)", "t.dropColumns!(`wage)"],
        "mr(sqlDS(<select * from t>), part -> part.wage[0])",
    ]:
        with pytest.raises(RuntimeError, match="NoPrivilege"):
            ann.run(f"t = loadTable('dfs://pay', `t); {action}")
    assert server.rows("select * from loadTable('dfs://pay', `t)") == [[1, 100]]


@pytest.mark.parametrize("ending", ["lockUser(`ann); unlockUser(`ann)", "drop user ann; createUser(`ann, 'her-word')"])
def test_the_sessions_of_a_locked_or_deleted_user_end(server: Server, ending: str) -> None:
    server.start().rows(PLANT + "createUser(`ann, 'her-word')")
    idle, busy, errors = connect(server, **ANN), connect(server, **ANN), []

    def work() -> None:
        with pytest.raises(RuntimeError) as error:
            busy.run("share table(1 as v) as begun; sleep(60000)")
        errors.append(str(error.value))

    thread = threading.Thread(target=work)
    thread.start()
    while server.rows("defined(`begun, SHARED)") != [[True]]:
        time.sleep(0.01)
    server.rows(ending)
    thread.join(20)
    assert "was locked or deleted" in errors[0]
    with pytest.raises(RuntimeError, match="was locked or deleted"):
        idle.run("drop database d")
    server.rows("grant read on d.* to ann")
    assert rows(server, "select v from d.t", ANN) == [[7]]


def test_a_denied_user_cannot_subscribe(server: Server) -> None:
    server.start().rows("share streamTable(1:0, [`v], [INT]) as trades; createUser(`ann, 'her-word')")
    server.rows("deny(`ann, TABLE_READ, getNodeAlias() + ':trades')")
    ann = connect(server, **ANN)
    ann.enableStreaming()
    with pytest.raises(RuntimeError, match="NoPrivilege"):
        ann.subscribe("127.0.0.1", server.port, print, "trades", "test", userName="ann", password="her-word")
