"""DolphinDB's protocol byte by byte: logins, bad input, WebSocket, and many sessions."""

import base64
import hashlib
import hmac
import os
import re
import shutil
import socket
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect as open_websocket

HOST = "127.0.0.1"
STREAMING = 131072

# The address sanitizer keeps freed memory, to notice its later use.
SIZES_TELL_LEAKS = os.environ.get("WEIR_SANITIZE") != "address"


def request(body, *objects, flags=32):
    body = body.encode()
    return b"API2 0 %d / %d_1_4_2\n" % (len(body), flags) + body + b"".join(objects)


def call(name, *objects, flags=32):
    return request(f"function\n{name}\n{len(objects)}\n1", *objects, flags=flags)


def string(text):
    return b"\x12\x00" + text.encode() + b"\0"


def integer(number):
    return b"\x04\x00" + struct.pack("<i", number)


def publish(table):
    return call("publishTable", string("localhost"), integer(0), string(table), string("a"), flags=STREAMING)


class Client:
    def __init__(self, server):
        self.socket = socket.create_connection((HOST, server.port), timeout=120)
        self.input = self.socket.makefile("rb")

    def ask(self, message):
        """The value of the answer; an error line raises."""
        self.socket.sendall(message)
        count, status = self.input.readline().split()[1], self.input.readline().decode().strip()
        if status != "OK":
            raise RuntimeError(status)
        return self.value() if count == b"1" else None

    def run(self, script, flags=32):
        return self.ask(request("script\n" + script, flags=flags))

    def value(self):
        kind, form = self.input.read(2)
        if form == 0:
            return self.element(kind)
        return [self.element(kind) for _ in range(struct.unpack("<ii", self.input.read(8))[0])]

    def element(self, kind):
        if kind == 25:
            return self.value()
        if kind == 18:
            return b"".join(iter(lambda: self.input.read(1), b"\0")).decode()
        code = {1: "<?", 4: "<i", 5: "<q", 16: "<d"}[kind]
        return struct.unpack(code, self.input.read(struct.calcsize(code)))[0]

    def close(self):
        self.input.close()
        self.socket.close()


def resident_megabytes(server):
    return int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]) / 1024


def wait_for(client, script, expected):
    end = time.monotonic() + 20
    while client.run(script) != expected:
        assert time.monotonic() < end, script
        time.sleep(0.02)


def scram(client, user, password):
    salt, iterations, nonce = client.ask(call("scramClientFirst", string(user), string("abc")))
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), iterations)
    message = f"n={user},r=abc,r={nonce},s={salt},i={iterations},c=biws,r={nonce}".encode()
    key = hmac.digest(salted, b"Client Key", "sha256")
    proof = bytes(a ^ b for a, b in zip(key, hmac.digest(hashlib.sha256(key).digest(), message, "sha256"), strict=True))
    signature = client.ask(call("scramClientFinal", *map(string, [user, nonce, base64.b64encode(proof).decode()])))
    assert base64.b64decode(signature) == hmac.digest(hmac.digest(salted, b"Server Key", "sha256"), message, "sha256")


def test_scram_and_the_requests_before_a_login(server):
    client = Client(server.start(password="correct horse"))
    assert client.ask(call("isClientAuth")) is True
    assert client.ask(call("version")).startswith("3.00.5 ")
    for message in [request("script\nversion()"), call("version{}"), call("version", integer(1)), publish("t")]:
        with pytest.raises(RuntimeError, match=r"^Login is required\.$"):
            client.ask(message)
    salts = {client.ask(call("scramClientFirst", string("nobody"), string(nonce)))[0] for nonce in "ab"}
    assert len(salts) == 1
    with pytest.raises(RuntimeError, match=r"^The user name or password is incorrect\.$"):
        scram(client, "nobody", "")
    scram(client, "admin", "correct horse")
    assert client.run("getCurrentSessionAndUser()[1]") == "admin"
    client.run("def isClientAuth() { return 7 }; logout()")
    assert client.ask(call("isClientAuth")) is True
    with pytest.raises(RuntimeError, match="Login is required"):
        client.run("1")
    with pytest.raises(RuntimeError, match="larger than 65536"):
        client.ask(b"API 0 70000\n")


def test_ten_wrong_passwords_close_the_connection(server):
    client = Client(server.start())
    for _ in range(10):
        with pytest.raises(RuntimeError, match="incorrect"):
            client.ask(request("connect\nlogin\nadmin\nwrong"))
    assert client.input.read() == b""


def test_bad_frames_cost_only_their_connection(server):
    other = Client(server.start("--max-request-bytes", "1000000"))
    level = b"\x19\x01" + struct.pack("<ii", 1, 1)
    block = struct.pack("<i", 262) + b"\x1f\0\x01\0" + b"\xff" * 256 + b"\xec\0"
    bomb = b"\x1a\x01" + struct.pack("<ii6bhiii", 100 * 266 + 20, 1, 0, 1, -1, 1, 5, 8, 0, -1, 819200, -1) + block * 100
    for message, reason in [
        (b"API 0 x\n", "header"),
        (b"API " + b"0" * 5000, "longer than 4096"),
        (b"API 0 2000000\n", "larger than"),
        (request("drop\n"), "body"),
        (call("size", b"\x05\x01" + struct.pack("<ii", 2**31 - 1, 1)), "larger than"),
        (call("size", b"\x05\x01" + struct.pack("<ii", -1, 1)), "negative"),
        (call("size", level * 100), "nested"),
        (call("size", b"\x1b\x00"), "Unsupported data type 27"),
        (call("size", bomb), "larger than"),
    ]:
        client = Client(server)
        with pytest.raises(RuntimeError, match=reason):
            client.ask(message)
        assert client.input.read() == b""
    greeting = Client(server)
    greeting.socket.sendall(b"\x16\x03\x01\x02\x00")
    assert greeting.input.read() == b""
    with pytest.raises(RuntimeError, match="type 24 can't be used"):
        other.ask(call("size", b"\x18\x00handle\0"))
    with pytest.raises(RuntimeError, match="unsupported parser"):
        other.run("1", flags=2048)
    assert other.run("decimal32(1.5, 1)", flags=8388608) == 1.5


def test_clients_that_vanish_or_never_read(server):
    other = Client(server.start())
    other.run("share streamTable(1:0, [`id], [LONG]) as s")
    cut, deaf, busy, subscriber = (Client(server) for _ in range(4))
    cut.socket.sendall(call("size", b"\x05\x01" + struct.pack("<ii", 100_000_000, 1) + bytes(1000)))
    deaf.socket.sendall(request("script\ntake(1l, 5000000)") * 20)
    busy.socket.sendall(request("script\ndo {} while (true)"))
    subscriber.ask(publish("s"))
    assert other.run("for (i in 0:50) tableInsert(s, take(1l, 100000)); size(s)") == 5_000_000
    assert resident_megabytes(server) < 500
    for client in (cut, deaf, busy, subscriber):
        client.close()
    wait_for(other, "size(getConsoleJobs()) + size(getStreamingStat().pubTables)", 1)


@pytest.mark.optimised
def test_a_thousand_connections_leave_nothing(server):
    server.start()
    sizes = []
    for count in (200, 1000):
        for _ in range(count):
            client = Client(server)
            assert client.run("def f(x) { return size(x) }; big = take(1l, 20000); f(big)") == 20000
            client.close()
        sizes.append(resident_megabytes(server))
    if SIZES_TELL_LEAKS:
        assert sizes[1] - sizes[0] < 20
    assert len(list(Path(f"/proc/{server.process.pid}/fd").iterdir())) < 50


@pytest.mark.optimised
def test_two_hundred_sessions_lose_no_row(server):
    """`.ci/slow` sets WEIR_SESSION_SECONDS to 60."""
    seconds = float(os.environ.get("WEIR_SESSION_SECONDS", "3"))
    first = Client(server.start())
    first.run("""
        share keyedTable(`id, 0..199 as id, take(0, 200) as n) as counts
        enableTableShareAndCachePurge(streamTable(1:0, [`id], [INT]), `events, 10000)
        share keyedTable(`id, [0] as id, [0l] as n) as total
        def tally(rows) { update total set n = n + size(rows) }
        subscribeTable(, `events, `tally, handler=tally, msgAsTable=true)""")
    clients = [Client(server) for _ in range(200)]
    end = time.monotonic() + seconds

    def work(number):
        client, done = clients[number], 0
        while time.monotonic() < end or done == 0:
            assert client.ask(call("tableInsert{events}", integer(number))) == 1
            client.run(f"update counts set n = n + 1 where id = {number}")
            done += 1
            assert client.run(f"exec n from counts where id = {number}") == [done]
        return done

    with ThreadPoolExecutor(200) as pool:
        results = pool.map(work, range(200))
        time.sleep(seconds / 3)
        early = resident_megabytes(server)
        count = sum(results)
    print(f"{count} rounds; {early:.0f} MB after a third, {resident_megabytes(server):.0f} MB at the end")
    if SIZES_TELL_LEAKS:
        assert resident_megabytes(server) < 1.5 * early + 50
    wait_for(first, "exec n from total", [count])
    assert server.stop() == 0


def test_the_calls_of_the_editor_over_a_websocket(server):
    with open_websocket(f"ws://{HOST}:{server.start().port}/", max_size=None, proxy=None) as editor:

        def ask(message):
            editor.send(message)
            _, status, value = editor.recv(20).split(b"\n", 2)
            assert status == b"OK"
            return value

        def invoke(name, arguments="[]"):
            return ask(request("function\ninvoke\n2\n1\n", string(name), string(arguments), flags=0))

        assert ask(request("connect\nlogin\nadmin\n123456")) == b"\x01\x00\x01"
        ask(
            request("""script
            def invoke(name, json) {
                given = fromStdJson(json)
                if (type(given) != ANY) given = cast(given, ANY)
                return unifiedCall(funcByName(name), given)
            }
            t = table(1 2 as id)""")
        )
        assert invoke("isClientAuth") == b"\x01\x00\x00"
        assert struct.pack("<i", server.port) in invoke("getClusterPerf", "[true]")
        assert b"\x06\x00" + struct.pack("<i", 2932896) in ask(call("license"))
        assert b"getClusterDFSTables(" in ask(call("syntax", b"\x14\x00\x00getClusterDFSTables\0"))
        for name in "version getNodeType getNodeAlias getControllerAlias getCurrentSessionAndUser getHomeDir".split():
            assert invoke(name)
        for name in "getClusterDFSTables getClusterDFSDatabases getAllCatalogs objs".split():
            assert invoke(name)
        assert ask(request("script\ngenerateTextFromTable(t, 0, 2, 0, ',', true)")).endswith(b"id\n1\n2\n")
        assert len(ask(request("script\ntake(1l, 1000000)"))) == 8_000_010
        editor.send(request("script\nprint(`hello); 7"))
        assert editor.recv(20) == b"MSG\nhello\0"
        assert editor.recv(20).endswith(integer(7))
        editor.send(call("size", b"\x04\x00\x01"))
        assert b"ends too early" in editor.recv(20)


def test_a_subscription_over_a_websocket(server):
    writer = Client(server.start())
    writer.run("share streamTable(1:0, [`id], [INT]) as s; tableInsert(s, 1)")
    address = f"ws://{HOST}:{server.port}/"
    with pytest.raises(InvalidStatus, match="400"):
        open_websocket(address, subprotocols=["python"], proxy=None)
    with pytest.raises(InvalidStatus, match="403"):
        open_websocket(address, origin="http://other.example", proxy=None)
    with open_websocket(address, subprotocols=["streaming"], proxy=None) as subscriber:
        assert subscriber.subprotocol == "streaming"
        subscriber.send(publish("s"))
        assert subscriber.recv(20).endswith(b"id\0")
        topic = b"localhost:8848:local8848/s/a\0"
        assert subscriber.recv(20)[9:].startswith(struct.pack("<q", -1) + topic + b"\x00\x06")
        writer.run("tableInsert(s, 5 6)")
        columns = b"\x19\x01" + struct.pack("<ii", 1, 1) + b"\x04\x01" + struct.pack("<4i", 2, 1, 5, 6)
        assert subscriber.recv(20)[9:] == struct.pack("<q", 2) + topic + columns
        writer.run("stopPublishTable(`localhost, 0, `s, `a)")
        assert b"\x12\x00error.value: " in subscriber.recv(20)


@pytest.mark.skipif(not shutil.which("node"), reason="needs Node 20 or later")
def test_the_websocket_of_node(server):
    command = ["node", "--experimental-websocket", Path(__file__).with_name("websocket_client.js")]
    done = subprocess.run([*command, str(server.start().port)], capture_output=True, text=True, timeout=30, check=True)
    login, printed, vector, _, _, row, closing = (line.split() for line in done.stdout.splitlines())
    last = struct.pack("<i", 100_000).hex()
    assert [login[1], printed[1], vector[1], row[1]] == [b"\n\1\0\1".hex(), b"red\0".hex(), last, last]
    assert int(vector[0]) > 400_000 and closing == ["1000"]
