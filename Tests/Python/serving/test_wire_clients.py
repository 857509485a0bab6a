"""The requests of DolphinDB's Java, JavaScript and Python clients, byte by byte, and the files that they exchange."""

import base64
import os
import socket
import struct
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import dolphindb.io
import pandas as pd
import pytest
from websockets.sync.client import connect as open_websocket

from conftest import BINARY, Server
from test_wire_bytes import HOST, STREAMING, Client, call, integer, publish, request, string, wait_for

TRUE = b"\x01\x00\x01"


def ints(*numbers: int) -> bytes:
    return struct.pack(f"<{len(numbers)}i", *numbers)


def weir(directory: Path, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    command = [str(BINARY), "--home", "home", *options, "-c", script]
    environment = {**os.environ, "LD_PRELOAD": ""}
    return subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, timeout=120)


def encrypted(key: str, text: str, directory: Path) -> bytes:
    """A string as the Java client sends it: RSA with PKCS #1 v1.5, in Base64 with line breaks."""
    (directory / "key.pem").write_text(key)
    command = ["openssl", "pkeyutl", "-encrypt", "-pubin", "-inkey", str(directory / "key.pem")]
    block = subprocess.run(command, input=text.encode(), capture_output=True, check=True).stdout
    return string(base64.encodebytes(block).decode().strip().replace("\n", "\r\n"))


def read_until(client: Client, end: bytes) -> bytes:
    received = b""
    while not received.endswith(end):
        byte = client.input.read(1)
        assert byte, received
        received += byte
    return received


def test_the_login_with_rsa(server: Server, tmp_path: Path) -> None:
    server.start(password="grüne Wiese")
    with ThreadPoolExecutor(3) as pool:
        clients = [Client(server) for _ in range(3)]
        (key,) = set(pool.map(lambda client: client.ask(call("getDynamicPublicKey")), clients))
    client, user = clients[0], encrypted(key, "admin", tmp_path)
    noise = string(base64.b64encode(b"\1" * 256).decode())
    for password in [encrypted(key, "123456", tmp_path), noise, string("no Base64"), string("")]:
        with pytest.raises(RuntimeError, match=r"^The user name or password is incorrect\.$"):
            client.ask(call("login", user, password, TRUE))
    with pytest.raises(RuntimeError, match="Login is required"):
        client.run("1")
    assert client.ask(call("login", user, encrypted(key, "grüne Wiese", tmp_path), TRUE)) is True
    assert client.run("getCurrentSessionAndUser()[1]") == "admin"
    for client in clients:
        client.close()


def test_a_wrong_padding_gives_no_password_that_a_user_can_choose(server: Server, tmp_path: Path) -> None:
    noise = base64.b64encode(b"\1" * 256).decode()
    with closing(Client(server.start())) as client:
        client.run(f'login(`admin, `123456); createUser(`ann, "{noise}"); 1')
        key = client.ask(call("getDynamicPublicKey"))
        assert client.ask(call("login", string("ann"), string(noise))) is True
        with pytest.raises(RuntimeError, match="password is incorrect"):
            client.ask(call("login", encrypted(key, "ann", tmp_path), string(noise), TRUE))


def test_the_measures_that_java_balances_its_load_by(server: Server) -> None:
    with closing(Client(server.start("--max-connections", "77"))) as client:
        client.run("nodes = rpc(getControllerAlias(), getClusterPerf)")
        kinds = {"port": "INT", "mode": "INT", "memoryUsed": "LONG", "maxMemSize": "DOUBLE", "avgLoad": "DOUBLE"}
        for name, kind in kinds.items():
            assert client.run(f"type(nodes.{name}) == {kind} and isValid(nodes.{name}[0])"), name
        assert client.run("nodes.connectionNum <- nodes.maxConnections") == [1, 77]
        assert "persistenceDir" in client.run("rpc(getControllerAlias(), getDataNodeConfig{getNodeAlias()}).keys()")


def test_a_void_vector_has_no_bytes(server: Server) -> None:
    columns = b"\0\1" + ints(3, 1) + b"\4\1" + ints(3, 1, 7, 8, 9)
    with closing(Client(server.start("--max-request-bytes", "100000"))) as client:
        client.ask(request("variable\nt\n1\n1", b"\0\6" + ints(3, 2) + b"\0gap\0id\0" + columns))
        assert client.run("sum(t.id) + count(t.gap)") == 24
        client.socket.sendall(request("script\nselect NULL as gap, id from t"))
        read_until(client, b"gap\0id\0")
        assert client.input.read(len(columns)) == columns
        with pytest.raises(RuntimeError, match="larger than"):
            client.ask(call("size", b"\0\1" + ints(2**31 - 1, 1)))


def test_filtered_rows_are_a_tuple_and_a_stop_only_closes(server: Server) -> None:
    with closing(Client(server.start())) as writer, closing(Client(server)) as subscriber:
        writer.run("share streamTable(1 2 3 as id) as s")
        names = [string("localhost"), integer(0), string("s"), string("a"), integer(0)]
        subscriber.ask(call("publishTable", *names, string("m -> select * from m where id > 2"), flags=STREAMING))
        for _ in range(2):
            read_until(subscriber, b"/s/a\0")
        rows = b"\x19\1" + ints(1, 1) + b"\4\1" + ints(1, 1, 3)
        assert subscriber.input.read(len(rows)) == rows
        writer.run("stopPublishTable(`localhost, 0, `s, `a)")
        assert subscriber.input.read() == b""
        assert "was stopped" in server.log.read_text()


def test_the_filter_in_the_address_of_a_websocket(server: Server) -> None:
    address = f"ws://{HOST}:{server.start().port}/?filter="
    with closing(Client(server)) as writer:
        writer.run("share streamTable(1:0, [`id], [INT]) as s")
        with open_websocket(address + "id+%3E", proxy=None) as subscriber:
            subscriber.send(publish("s"))
            assert b"syntax error" in subscriber.recv(20, decode=False)
        with open_websocket(address + "id%3E5%2C+id%3C9", proxy=None) as subscriber:
            subscriber.send(publish("s"))
            assert b"\nOK\n" in subscriber.recv(20, decode=False)
            subscriber.recv(20)
            writer.run("tableInsert(s, 1 2); tableInsert(s, 5 6 9)")
            assert subscriber.recv(20, decode=False).endswith(b"\4\1" + ints(1, 1, 6))
        wait_for(writer, "size(getStreamingStat().pubTables)", 0)


def test_the_dialect_of_a_connection(server: Server) -> None:
    oracle, mysql = 1 << 19, 2 << 19
    with closing(Client(server.start())) as client:
        assert client.run("t = table(`a`b as s); size(t)", flags=oracle) == 2
        assert client.run("exec s || 'x' from t; -- a comment", flags=oracle) == ["ax", "bx"]
        assert client.run("typestr(SYSDATE())", flags=mysql) == "DATE"
        with pytest.raises(RuntimeError, match="SYSDATE"):
            client.run("SYSDATE()")
        with pytest.raises(RuntimeError, match="unsupported parser `python`"):
            client.run("1", flags=2048)


def test_a_module_is_uploaded_where_files_are_allowed(server: Server, tmp_path: Path) -> None:
    upload = call("uploadModule", string("module shop::tax\ndef gross(net): net * 2"), TRUE, b"\1\0\0")
    (tmp_path / "modules").mkdir()
    with closing(Client(server.start())) as client, pytest.raises(RuntimeError, match="allow-files"):
        client.ask(upload)
    server.stop()
    with closing(Client(server.start("--module-dir", "modules", "--allow-files", "modules"))) as client:
        assert client.ask(upload).endswith("modules/shop/tax.dos")
        assert client.run("use shop::tax\ngross(4)") == 8
        for text, reason in [("x = 1", "module NAME"), ("module a\ndef (", "syntax"), ("module shop::tax", "already")]:
            with pytest.raises(RuntimeError, match=reason):
                client.ask(call("uploadModule", string(text)))


def test_files_of_objects_are_exchanged_with_python(tmp_path: Path) -> None:
    with (tmp_path / "in.bin").open("wb") as file:
        dolphindb.io.dump(pd.DataFrame({"sym": ["a", "b"], "qty": [1, 2]}), file)
    done = weir(tmp_path, 'file("out.bin", "w").writeObject(select sym, qty * 2 as qty from readObject("in.bin"))')
    assert done.returncode == 0, done.stderr
    with (tmp_path / "out.bin").open("rb") as file:
        assert dolphindb.io.load(file).to_dict("list") == {"sym": ["a", "b"], "qty": [2, 4]}


def test_one_file_may_have_objects_of_both_formats(tmp_path: Path) -> None:
    script = """
        values = [1..100000, indexedSeries(1 2, 3 4), "end"]
        f = file("mixed.bin", "w"); for (v in values) f.writeObject(v); f.close()
        f = file("mixed.bin"); back = [f.readObject(), f.readObject(), f.readObject()]
        print(eqObj(values, back) and isIndexedSeries(back[1]))
        f.readObject()"""
    done = weir(tmp_path, script)
    assert done.stdout.split()[-1] == "true" and "has no further object" in done.stderr
    (tmp_path / "cut.bin").write_bytes((tmp_path / "mixed.bin").read_bytes()[:1000])
    assert "'cut.bin' has no readable object at byte 0" in weir(tmp_path, 'readObject("cut.bin")').stderr


def test_a_file_keeps_the_marks_of_nested_values(tmp_path: Path) -> None:
    script = """
        def back(value) { f = file("o.bin", "w"); f.writeObject(value); f.close(); return readObject("o.bin") }
        print(isIndexedSeries(back({a: [1, indexedSeries(1 2, 3 4)]}).a[1]))
        print(isColumnarTuple(back(table(1 2 as id, [1 2, 3 4 5].setColumnarTuple!() as c)).c))
        print(typestr(back(array(STRING[]).append!([`a`b]))))"""
    done = weir(tmp_path, script)
    assert done.stdout.splitlines() == ["true", "true", "STRING[] VECTOR"], done.stderr


def test_decimals_are_cut_on_request(tmp_path: Path) -> None:
    script = 'print(decimal64(19.99f, 2), decimal32(decimal64("-7.12996", 5), 3), decimal32(4.35, 2))'
    (tmp_path / "weir.cfg").write_text("decimalRoundingMode=trunc\n")
    assert weir(tmp_path, script, "--config", "weir.cfg").stdout.split() == ["19.98", "-7.129", "4.35"]
    assert weir(tmp_path, script).stdout.split() == ["19.99", "-7.130", "4.35"]
    (tmp_path / "weir.cfg").write_text("decimalRoundingMode=up\n")
    assert "round or trunc" in weir(tmp_path, script, "--config", "weir.cfg").stderr


def tensor(shape: list[int], strides: list[int], values: list[int]) -> bytes:
    sizes = [*shape, *strides, 0, len(values)]
    return b"\4\x0a" + bytes(6) + ints(len(shape)) + struct.pack(f"<{len(sizes)}q", *sizes) + ints(*values)


LZ4_BLOCK = bytes([12 << 4]) + ints(1, 2, 3)
LZ4_HEAD = b"\x1a\1" + ints(24 + len(LZ4_BLOCK), 1) + bytes([0, 1, 255, 1, 4, 4, 0, 0]) + ints(-1, 3, -1)


@pytest.mark.parametrize(
    ("answer", "shown"),
    [
        (b"\0\1" + ints(3, 1), "[,,]"),
        (LZ4_HEAD + struct.pack("<I", len(LZ4_BLOCK) | 1 << 31) + LZ4_BLOCK, "[1,2,3]"),
        (b"\x19\2" + ints(2, 1) + integer(1) + integer(5), "1 : 5"),
        (b"\x19\2" + ints(2, 1) + integer(1) + string("a"), '(1,"a")'),
        (tensor([2, 3], [3, 1], [1, 2, 3, 4, 5, 6]), "([1,2,3],[4,5,6])"),
        (tensor([2, 3], [1, 2], [1, 2, 3, 4, 5, 6]), "([1,3,5],[2,4,6])"),
        (tensor([2, 3], [4, 1], [1, 2, 3, 4, 5, 6]), "does not fit its 6 elements"),
        (tensor([2**31 - 1] * 2, [0, 0], [1]), "does not fit its 1 elements"),
    ],
    ids=["void", "marked", "pair", "mixed-pair", "tensor", "by-columns", "outside", "huge"],
)
def test_answers_that_xdb_reads(tmp_path: Path, answer: bytes, shown: str) -> None:
    with socket.create_server((HOST, 0)) as listener:

        def serve() -> None:
            with listener.accept()[0] as link, link.makefile("rb") as stream:
                while header := stream.readline():
                    body = stream.read(int(header.split()[2]))
                    link.sendall(b"9 0 1\nOK\n" if body.startswith(b"connect") else b"9 1 1\nOK\n" + answer)

        threading.Thread(target=serve, daemon=True).start()
        done = weir(tmp_path, f'c = xdb("{HOST}", {listener.getsockname()[1]}); print(c("x"))')
    assert shown in done.stdout + done.stderr


def test_tensors_reach_the_clients_that_read_them(server: Server) -> None:
    script = "tensor(matrix(1 4, 2 5, 3 6))"
    with closing(Client(server.start())) as client:
        assert client.run(script).startswith("tensor<int[2][3]>")
        client.socket.sendall(request("script\n" + script, flags=0))
        read_until(client, b"OK\n")
        expected = tensor([2, 3], [3, 1], [1, 2, 3, 4, 5, 6])
        assert client.input.read(len(expected)) == expected
        assert client.run("1") == 1


@pytest.mark.parametrize(("script", "tag"), [("symbol(`a`b)", b"\x11\1"), ("symbol(`a`a`a)", b"\x91\1")])
def test_symbols_come_with_a_dictionary_where_they_repeat(server: Server, script: str, tag: bytes) -> None:
    with closing(Client(server.start())) as client:
        client.socket.sendall(request("script\n" + script))
        read_until(client, b"OK\n")
        assert client.input.read(2) == tag


def test_the_java_client_subscribes_anew(server: Server) -> None:
    server.start(password="secret12")
    names = [string("t"), string("a")]
    with closing(Client(server)) as writer, closing(Client(server)) as java, closing(Client(server)) as probe:
        for client in [writer, java]:
            client.ask(call("login", string("admin"), string("secret12")))
        writer.run("share streamTable(1:0, [`id], [INT]) as t")
        topic = java.ask(call("getSubscriptionTopic", *names, flags=STREAMING))[0].encode() + b"\0"
        java.ask(publish("t"))
        # These requests come without a login, and may be those of another subscriber with the same names.
        assert probe.run("1", flags=0) == 1
        assert probe.ask(call("activeClosePublishConnection", *names[::-1], TRUE, flags=0)) is None
        # A client that has missed the first schema would subscribe a second time.
        for _ in range(3):
            read_until(java, topic + b"\0\6" + ints(0, 1))
        writer.run("insert into t values (7)")
        read_until(java, topic + b"\x19\1" + ints(1, 1) + b"\4\1" + ints(1, 1, 7))


def test_a_client_follows_a_streaming_query(server: Server) -> None:
    null = b"\0\0\1"
    with closing(Client(server.start())) as writer, closing(Client(server)) as subscriber:
        writer.run("share table(1 2 3 as id) as t; go; declareStreamingSQLTable(t)")
        writer.run('registerStreamingSQL("select id from t order by id", "q")')
        topic = writer.ask(call("getSubscriptionTopic", string("q"), string("q"), TRUE))[0].encode() + b"\0"
        names = [string("localhost"), integer(0), string("q"), string("q"), integer(-1)]
        subscriber.socket.sendall(call("publishTable", *names, *[null] * 4, TRUE, flags=STREAMING))
        read_until(subscriber, b"id\0\4\1" + ints(3, 1, 1, 2, 3))
        read_until(subscriber, topic)
        assert writer.run("exec status from getStreamingSQLStatus()") == ["SQL_RUNNING"]

        def changes() -> list[tuple[int, int, int]]:
            read_until(subscriber, topic + b"\x19\1" + ints(3, 1))
            count = struct.unpack("<i", subscriber.input.read(10)[2:6])[0]
            return list(zip(subscriber.input.read(count), subscriber.value(), subscriber.value(), strict=True))

        update, append, delete = range(3)
        writer.run("delete from t where id = 2")
        assert changes() + changes() == [(delete, 2, 3), (update, 1, 3)]
        # The deleted row keeps the line number 2.
        writer.run("insert into t values(7 8)")
        assert changes() == [(append, 3, 7), (append, 4, 8)]
        writer.run("update t set id = 9 where id = 8")
        assert changes() == [(update, 4, 9)]
        writer.run('unsubscribeStreamingSQL(, "q")')
        assert subscriber.input.read() == b""
        assert writer.run("exec status from getStreamingSQLStatus()") == ["SQL_REGISTERED"]


def test_a_streaming_query_gets_no_rights_of_another_user(server: Server) -> None:
    with closing(Client(server.start())) as client:
        client.run('login(`admin, `123456); createUser(`ann, "secret12"); share table(1 2 as id) as t; 1')
        client.run('declareStreamingSQLTable(t); registerStreamingSQL("select id from t", "common")')
        client.run('login(`ann, "secret12"); registerStreamingSQL("select id from t", "own")')
        assert client.run("size(subscribeStreamingSQL(, `own)) + size(subscribeStreamingSQL(, `common))") == 4
        with pytest.raises(RuntimeError, match="Only administrators"):
            client.run("revokeStreamingSQL(`common)")
        client.run("login(`admin, `123456); 1")
        for script in ["subscribeStreamingSQL(, `own)", "getSubscriptionTopic(`own, `own, true)"]:
            with pytest.raises(RuntimeError, match="that of another user"):
                client.run(script)
        assert client.run("revokeStreamingSQL(`own); exec queryId from getStreamingSQLStatus()") == ["common"]


def test_the_ids_of_requests_are_strings_as_jdbc_casts_them(server: Server) -> None:
    with closing(Client(server.start())) as client:
        (job,) = client.run("exec rootJobId from getConsoleJobs() where sessionId = getCurrentSessionAndUser()[0]")
        assert len(job) == 36
        assert client.ask(call("cancelConsoleJob", string(job))) is None
