"""`xdb` and `weir remote`, against `weir serve` and against ports that misbehave. All on loopback."""

import os
import re
import signal
import socket
import struct
import subprocess
import threading
from pathlib import Path

import pytest

from conftest import BINARY
from sampling import sampled

SCRIPTS = Path(__file__).parents[2] / "Scripts"
OK = b"7 0 1\nOK\n"
CATCH = "def attempt(f) { try { print(f()) } catch(e) { print(e[0] + ': ' + e[1]) } }\n"


@pytest.fixture
def start(tmp_path):
    """Starts the command in a folder of its own, with a script as main.dos."""
    folder, processes = tmp_path / "client", []
    (folder / "tmp").mkdir(parents=True)

    def start(script, *words):
        (folder / "main.dos").write_text(script)
        command = [BINARY, "--home", "home", *(words or ["main.dos"])]
        environment = os.environ | {"TMPDIR": str(folder / "tmp"), "TZ": "UTC"}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        processes.append(subprocess.Popen(command, cwd=folder, env=environment, text=True, **pipes))
        return processes[-1]

    start.folder = folder
    yield start
    for process in processes:
        with process:
            process.kill()


def finish(process):
    output, errors = process.communicate(timeout=60)
    return process.returncode, output.splitlines(), errors


def shown(process):
    status, lines, errors = finish(process)
    assert (status, errors) == (0, "")
    return lines


def connect(port):
    return f"c = xdb('127.0.0.1', {port})\n"


def remote(port, *options):
    return "remote", f"127.0.0.1:{port}", "main.dos", *options


class Mock:
    """A port that answers the requests of one connection in turn."""

    def __init__(self, *answers, object_bytes=None, closes=True):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port, self.requests = self.listener.getsockname()[1], []
        threading.Thread(target=self.serve, args=(answers, object_bytes or {}, closes), daemon=True).start()

    def serve(self, answers, object_bytes, closes):
        with self.listener, self.listener.accept()[0] as peer, peer.makefile("rb") as stream:
            for index, answer in enumerate(answers):
                header = stream.readline()
                self.requests.append(header + stream.read(int(header.split()[2]) + object_bytes.get(index, 0)))
                peer.sendall(answer)
            if not closes:
                stream.read()


def test_scripts_calls_prints_and_errors(server, start):
    script = """
        c("x = 1..4; print('there'); sum(x)"); c("y = 2"); c("y")
        c("sum", 1..100); remoteRun(c, each, add, 1..3, 1); remoteRunCompatible(c, "size", 1..2000000)
        size(c("1..2000000")); strlen(c("concat(take('abc', 100000))")); c("<x + 1>"); c("max")(1 2)
        attempt(c{"1\\nnosuch"}); attempt(c{"throw 'mine'"}); attempt(c{"nosuch", 1})
        peach(c{neg}, 1..3); getJobReturn(submitJob("j", "", c, "y"), true)
        close(c); attempt(c{"1"})"""
    assert shown(start(CATCH + connect(server.start().port) + script)) == [
        *["there", "10", "2", "5050", "[2,3,4]", "2000000", "2000000", "300000", "< x + 1 >", "2"],
        *["SYSTEM_Name: Cannot recognize the token nosuch", "USER: mine"],
        *["SYSTEM_Name: Can't recognize function name nosuch", "[-1,-2,-3]", "2"],
        f"SYSTEM_Io: the connection to 127.0.0.1:{server.port} is closed, so the request was not sent: "
        "`close` has closed it",
    ]


def test_functions_go_as_source_with_their_callees(server, start):
    (start.folder / "modules").mkdir()
    (start.folder / "modules/low.dos").write_text("module low\ndef one() { return 1 }")
    (start.folder / "modules/high.dos").write_text("module high\nuse low\ndef two() { return one() + low::one() }")
    definitions = """use high
        def twice(a): a * 2
        def unused(): 0
        def plus(a, b) { return b + twice(a) + strlen("unused") - 6 }
        def odd(n)
        def even(n) { return n == 0 ? true : odd(n - 1) }
        def odd(n) { return n == 0 ? false : even(n - 1) }
        class Box { v :: INT
            def Box(a) { v = a }
            def doubled() { return twice(v) } }
        def boxed(a) { return Box(a).doubled() }
        def shifted(c, d) { return c(eval, <d + twice(1)>) }
    """
    calls = {
        "c(plus, 1, 2)": "4",
        "c(even, 10)": "true",
        "c(boxed, 4)": "8",
        "c(def() { return two() + 1 })": "3",
        "c(two)": "2",
        "c(plus{, 10}, 1)": "12",
        "c(twice:E, 1..3)": "[2,4,6]",
        "c('each', x -> twice(x) + 1, 1..3)": "[3,5,7]",
        "c(compose(twice, sum), 1..3)": "12",
        "c(def(fs, d) { return fs[0](1) + d.g(2) }, [twice, neg], {g: twice})": "6",
        "c(getJobReturn, c(submitJob, 'j', '', plus{1}, 2), true)": "4",
        "shifted(c, 10)": "12",
        "c(eval, makeCall(sum, 1..100))": "5050",
        "c(add{'\")} + 1 //'}, '!!')": '")} + 1 //!!',
        "attempt(c{'unused()'})": "SYSTEM_Name: Cannot recognize the token unused",
    }
    script = definitions + CATCH + connect(server.start().port) + "\n".join(calls)
    assert shown(start(script)) == list(calls.values())


def test_compressed_tables(server, start):
    script = """n = 40000
        t = table(1..n as a, rand(1.0, n) as b, take(`x`y, n) as s, symbol(take(`x`y, n)) as y)
        t[`mixed] = rand(1.0, 10000) join take(0.0, n - 10000)
        eqObj(remoteRunWithCompression(c, t -> t, t).values(), t.values())
        remoteRunWithCompression(c, size, table(take(1, 1000000) as a))"""
    assert shown(start(connect(server.start().port) + script)) == ["true", "1000000"]
    mock = Mock(OK, OK, object_bytes={1: 15})
    finish(start(connect(mock.port) + "remoteRunWithCompression(c, size, table(take(1, 1000) as a))"))
    assert mock.requests[1].startswith(b"API2 7 17 / 96_1_4_64\nfunction\nsize\n1\n1\x08\x06")
    assert mock.requests[1].endswith(b"a\0\x1a\x01")


@pytest.mark.optimised
def test_refusals(server, start):
    port = server.start().port
    setup = "k = 3; o = table(1:0, [`v], [INT]); e = createReactiveStateEngine('e', <v>, o, o)\n"
    refusals = {
        "c{x -> x + k, 1}": "the closure `x -> x + k` cannot be sent to a server: it captures `k`",
        "c{size, e}": "argument 1 cannot be sent to a server: an engine has no wire type",
        "c{add, 1, [1, database('', VALUE, 1..2)]}": "argument 2 cannot be sent to a server: a database has no",
        "c{'a\\nb', 1}": "must be one line",
        "subscribeTable{c, 't', 'a', -1, print}": "subscribeTable: a connection to another process",
        f"xdb{{'127.0.0.1', {port}, 'admin', 'wrong'}}": "The user name or password is incorrect.",
        f"xdb{{'127.0.0.1', {port}, 'admin', '123456', true}}": (
            "the server closed the connection before the TLS handshake"
        ),
        "xdb{'127.0.0.1', 70000}": "must be from 1 to 65535",
        f"c{{'xdb(\"127.0.0.1\", {server.rest_port})'}}": "a remote session cannot connect to another address",
        "c{'1 + 1'}": "2",
        "c{strlen, concat(take('abc', 3000000))}": "a string is longer than 262144 bytes",
    }
    lines = shown(start(CATCH + connect(port) + setup + "".join(f"attempt({call})\n" for call in refusals)))
    for line, expected in zip(lines, refusals.values(), strict=True):
        assert expected in line
    status, _, errors = finish(start(connect(port), "--simulate", "main.dos"))
    assert (status, "--simulate" in errors) == (1, True)


def test_a_client_cannot_use_a_connection_of_the_servers_script(server, start):
    mock = Mock(OK, closes=False)
    (server.directory / "first.dos").write_text(connect(mock.port) + "d = syncDict(STRING, ANY, `links); d[`c] = c")
    status, _, errors = finish(start("links[`c]('1 + 1')", *remote(server.start("first.dos").port)))
    assert (status, "a remote session cannot connect" in errors) == (1, True)


def test_requests_are_those_of_the_official_client(start):
    # Recorded from the Python package dolphindb 3.0.6, which appends the empty fields `__0` to its headers.
    login = b"\x12\x00admin\x00\x12\x00123456\x00\x01\x00\x00"
    operands = b"\x05\x00" + struct.pack("<q", 1) + b"\x10\x01" + struct.pack("<iidd", 2, 1, 1.5, 2.5)
    answers = [
        OK,
        b"7 1 1\nOK\n\x01\x00\x01",
        b"MSG\nhello\x007 1 0\nOK\n\x00\x04\x00\x00\x00\x02",
        b"7 0 1\nS02: no\n",
    ]
    mock = Mock(*answers, object_bytes={1: len(login), 3: len(operands)})
    script = f"c = xdb('127.0.0.1', {mock.port}, 'admin', '123456'); c('1+1'); attempt(c{{add, 1l, 1.5 2.5}})"
    assert shown(start(CATCH + script)) == ["hello", "2", "SYSTEM_Runtime: S02: no"]
    assert mock.requests == [
        b"API 0 8 / 32_1_4_2\nconnect\n",
        b"API2 7 18 / 32_1_4_64\nfunction\nlogin\n3\n1" + login,
        b"API2 7 10 / 32_1_4_64\nscript\n1+1",
        b"API2 7 16 / 32_1_4_64\nfunction\nadd\n2\n1" + operands,
    ]


@pytest.mark.parametrize(
    ("answers", "message"),
    [
        ([b""], "cannot connect to .*: the server closed the connection"),
        ([b"HTTP/1.1 400 Bad Request\r\n\r\n"], "cannot connect to .* is not in DolphinDB's protocol"),
        ([b"\xff" * 10000], "cannot connect to .* a line is longer"),
        ([OK, b"7 2 1\nOK\n"], "was lost: .* is not in DolphinDB's protocol"),
        ([OK, b"7 1 1\nOK\n\x10\x01" + struct.pack("<iid", 2**31 - 1, 1, 1.0)], "was lost: the server closed"),
        ([OK, b"7 1 1\nOK\n" + (b"\x19\x01" + struct.pack("<ii", 1, 1)) * 1000], "was lost: .* nested deeper"),
        ([OK, b"7 1 1\nOK\n\x63\x00"], "was lost: Unsupported data type 99"),
    ],
)
def test_a_port_that_answers_garbage(start, answers, message):
    status, lines, errors = finish(start("1 + 1", *remote(Mock(*answers).port)))
    assert (status, lines) == (3, [])
    assert re.search(message, errors), errors


def test_a_port_that_is_closed_or_silent(start):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        status, _, errors = finish(start(connect(closed.getsockname()[1])))
    assert (status, "main.dos:1:5: io error: xdb: cannot connect" in errors, "refused" in errors) == (1, True, True)
    status, _, errors = finish(start("1", *remote(Mock(b"", closes=False).port)))
    assert (status, "did not answer in time" in errors) == (3, True)


def test_a_server_that_is_killed_in_a_request(server, start):
    script = CATCH + connect(server.start().port) + "attempt(c{\"print('running'); sleep(60000)\"}); attempt(c{'10'})"
    client = start(script)
    assert client.stdout.readline() == "running\n"
    server.stop(signal.SIGKILL)
    lost, closed = shown(client)
    assert re.match(r"SYSTEM_Io: the connection to \S+ was lost", lost)
    assert "the request was not sent" in closed


@pytest.mark.parametrize("work", ["sleep(60000)", "do { x += 0 } while (true)"])
def test_ctrl_c_cancels_the_request(server, start, work):
    server.start(password="correct horse")
    script = f"""c = xdb('127.0.0.1', {server.port}, 'admin', 'correct horse')
        c("x = 5; print('running'); {work}")"""
    client = start(script)
    assert client.stdout.readline() == "running\n"
    client.send_signal(signal.SIGINT)
    assert finish(client)[0] == 130
    assert server.rows("exec count(*) from getConsoleJobs() where sessionId != getCurrentSessionAndUser()[0]") == [[0]]


def test_the_session_survives_a_cancelled_request(server, start):
    script = """id = submitJob("j", "", c, "x = 5; share table(1 2 as a) as begun; sleep(60000)")
        other = xdb("127.0.0.1", PORT)
        do { sleep(10) } while (!other("defined(`begun, SHARED)"))
        cancelJob(id)
        c("x")"""
    assert shown(start(connect(server.start().port) + script.replace("PORT", str(server.port)))) == ["5"]


def test_ctrl_c_ends_a_request_that_the_server_does_not_cancel(start):
    client = start("1", *remote(Mock(OK, b"MSG\nrunning\0", closes=False).port))
    assert client.stdout.readline() == "running\n"
    client.send_signal(signal.SIGINT)
    assert finish(client)[0] == 130


def test_a_script_with_a_connection_ends_with_the_reader_of_its_output(server, start):
    client = start(connect(server.start().port) + "do { print(1) } while (true)")
    client.stdout.close()
    assert client.wait(timeout=10) == -signal.SIGPIPE


def test_a_partial_application_of_login_is_the_first_request(server, start):
    server.start(password="correct horse")
    script = f"""c = xdb('127.0.0.1', {server.port})
        attempt(c{{login{{`admin, "wrong"}}}})
        attempt(c{{"1 + 1"}})
        accepted = c(login{{`admin, "correct horse"}})
        c("1 + 1")"""
    wrong, refused, result = shown(start(CATCH + script))
    assert ("incorrect" in wrong, "Login is required" in refused, result) == (True, True, "2")


def test_remote_runs_up_to_the_first_error(server, start):
    server.start(password="correct horse")
    (start.folder / "password").write_text("correct horse\n")
    (start.folder / "part.dos").write_text("def f(x) { return x + 1 }")
    script = '#include "part.dos"\nshare table(1 2 as a) as t\nprint("p")\nf(1)\nif (true) {\n  throw "no"\n}\nf(2)'
    status, lines, errors = finish(start(script, *remote(server.port, "--password-file", "password")))
    assert (status, lines) == (1, ["p", "2"])
    assert errors.startswith(f"main.dos:5:1: user error: no; on the server 127.0.0.1:{server.port}, line 6")
    assert server.rows("select count(*) from t") == [[2]]
    for script, options, expected, message in [
        ("1", [], 1, "Login is required"),
        ("1", ["--user", "admin"], 3, "incorrect"),
        ("1", ["--password-file", "none"], 3, "none"),
        ("1\n(", ["--password-file=password"], 1, "syntax error"),
        ("// simulate: 7\n1", [], 2, "--simulate"),
        ("1", ["--json"], 2, "unknown option"),
    ]:
        status, lines, errors = finish(start(script, *remote(server.port, *options)))
        assert (status, lines, message in errors) == (expected, [], True), errors
    assert "does change the server's data" in "".join(shown(start("", "remote", "--help")))


def test_verify_reports_each_result(server, start):
    script = """t = table(`a`b`c as k, 1 2 3 as v)
        if (version() like "%weir/%") { t = table(`d`b`a as k, 4 5 1 as v) }
        t
        select from_a from (select v as from_a from t where k = `a)
        select k, 1 as tie from t where k < `c order by tie
        select k from t where k < `c order by rowNo(k)
        timer db = database("dfs://d", VALUE, 1..2)
        db
        print(sum(t.v))"""
    status, lines, _ = finish(start(script, *remote(server.start().port, "--verify")))
    assert status == 1
    assert [line for line in lines if not line.startswith(("  ", "Time"))] == [
        *["t: 3 rows, 1 missing, 1 extra, 1 different", "line 4: 1 row, equal", "line 5: 2 rows, equal"],
        *["line 6: 2 rows, 0 missing, 0 extra, 2 different", "10"],
        "line 9, printed: 1 row, 0 missing, 0 extra, 1 different",
    ]
    assert '  different: ("b", 2) here, ("b", 5) there' in lines
    assert not list((start.folder / "tmp").iterdir())
    assert not (start.folder / "home").exists()


@pytest.mark.optimised
@pytest.mark.parametrize("area", ["sql", "forms", "windows", "higher-order", "metaprogramming", "series"])
def test_verify_over_golden_scripts(server, start, area):
    # Left out: scripts with errors, a time of their own, files, other sessions, or many rows.
    unfit = re.compile(r"^//!|^// (simulate|zone)|xdb|Cluster|/tmp/|Dir\b|\d{6}|sleep", re.MULTILINE)
    scripts = [text for path in sorted((SCRIPTS / area).glob("*.dos")) if not unfit.search(text := path.read_text())]
    assert scripts
    for index, script in enumerate(sampled(scripts, 3)):
        server.directory = start.folder.parent / str(index)
        server.directory.mkdir()
        server.port = server.rest_port = 0
        status, lines, errors = finish(start(script, *remote(server.start("--allow-files", ".").port, "--verify")))
        assert status == 0, (script, lines, errors)
        server.stop(signal.SIGKILL)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_signals_that_the_parent_has_blocked(server, start, number):
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM, signal.SIGINT})
    try:
        server.start()
        script = start("print('running')\nsleep(60000)")
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
    assert script.stdout.readline() == "running\n"
    script.send_signal(number)
    assert (script.wait(timeout=10), server.stop(number)) == (128 + number, 0)
