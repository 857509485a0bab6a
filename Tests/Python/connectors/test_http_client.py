"""`httpClient::`, and the hosts that remote sessions may reach with it."""

import base64
import json
import signal
import subprocess
import time

import pytest

from conftest import BINARY
from peers import HOST, WebServer, allowing, certificate, client, eventually, printed, weir

FOLLOW = "config={followRedirects: true}"
UNLISTED = "outboundHosts does not list"


@pytest.fixture
def web():
    with WebServer() as server:
        yield server


@pytest.fixture
def other():
    with WebServer() as server:
        yield server


def test_the_four_methods(web, tmp_path):
    script = f"""loadPlugin("httpClient")
        r = httpClient::httpGet("{HOST}:{web.port}/a b?status=404", {{"q": "x&y=1 #价"}}, 5000, {{"X-Id": "1:2"}})
        print(r.responseCode, r.text, r.headers.startsWith("HTTP/1.0 404"), typestr(r.elapsed))
        r = httpClient::httpPost("{web.url}", '{{"a": 1}}', , "Content-Type: application/json")
        r = httpClient::httpPut("{web.url}", {{"a": "1 2"}})
        r = httpClient::httpDelete("{web.url}", "id=1 HTTP/1.1\\r\\nX: #")
        r = httpClient::httpPost("{web.url}")"""
    assert printed(tmp_path, script) == ["404", "价格", "true", "DOUBLE"]
    assert [(method, path, body) for method, path, _, body in web.requests] == [
        ("GET", "/a%20b?status=404&q=x%26y%3D1%20%23%E4%BB%B7", b""),
        ("POST", "/", b'{"a": 1}'),
        ("PUT", "/", b"a=1%202"),
        ("DELETE", "/?id=1%20HTTP/1.1%0D%0AX:%20%23", b""),
        ("POST", "/", b""),
    ]
    assert (web.requests[0][2]["X-Id"], web.requests[1][2]["Content-Type"]) == ("1:2", "application/json")


def test_a_query_keeps_its_escapes(web, tmp_path):
    calls = [("/a%2Fb?t=9%3A30", "s=A%2FB%2f"), ("/?", "a=1"), ("/p#part?x", "a=1"), ("", "a=1")]
    printed(tmp_path, "\n".join(f'r = httpClient::httpGet("{web.url}{path}", "{query}")' for path, query in calls))
    assert [request[1] for request in web.requests] == ["/a%2Fb?t=9%3A30&s=A%2FB%2f", "/?a=1", "/p?a=1", "/?a=1"]


def test_a_proxy_gets_its_login(web, other, tmp_path):
    config = f'{{proxy: "{other.url}", proxy_username: "ann", proxy_password: "s3:cret%41"}}'
    printed(tmp_path, f'r = httpClient::httpGet("{web.url}/a", config={config})')
    assert other.requests[0][2]["Proxy-Authorization"] == "Basic " + base64.b64encode(b"ann:s3:cret%41").decode()


def test_a_download_keeps_its_bytes(web, tmp_path):
    printed(tmp_path, f'n = file("copy", "w").writeBytes(toCharArray(httpClient::httpGet("{web.url}/bytes").text))')
    assert (tmp_path / "copy").read_bytes() == bytes(range(256))


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ('"URL", , , "A: b\\r\\nC: d"', "line break"),
        ('"URL", , , {"A": "b\\nC: d"}', "line break"),
        ('"URL", , , {"A: b\\r\\nC": "d"}', "a name that HTTP does not allow"),
        ('"URL/a\\r\\nC: d"', "no valid URL"),
        ('"file:///weir-has-no-such-file"', "must begin with http"),
        ('"ftp://PLACE/"', "must begin with http"),
        ('"URL", , -1', "`timeout` must be"),
        ('"URL", config={proxi: "a"}', "has no key 'proxi'"),
        ('"URL", config={proxy: "socks5://PLACE/socket"}', "must have no path"),
    ],
)
def test_bad_input_sends_nothing(web, tmp_path, arguments, words):
    arguments = arguments.replace("URL", web.url).replace("PLACE", f"{HOST}:{web.port}")
    assert words in weir(tmp_path, f"httpClient::httpGet({arguments})").stderr and web.requests == []


def test_limits_of_time_and_size(web, tmp_path):
    run = weir(tmp_path, f'httpClient::httpGet("http://ann:s3cret@{HOST}:{web.port}/silent", , 200, "Key: s3cret")')
    assert "timed out" in run.stderr and "s3cret" not in run.stderr
    assert "larger than 64 MiB" in weir(tmp_path, f'httpClient::httpGet("{web.url}/large")').stderr
    assert "than 10 redirects" in weir(tmp_path, f'httpClient::httpGet("{web.url}/ring?status=302", {FOLLOW})').stderr


def test_ctrl_c_ends_a_request(web):
    script = f'httpClient::httpGet("{web.url}/silent", , 1000000)'
    with subprocess.Popen([BINARY, "-c", script], stderr=subprocess.PIPE, text=True) as process:
        eventually(lambda: web.requests)
        process.send_signal(signal.SIGINT)
        assert "interrupted" in process.communicate(timeout=60)[1]


def test_redirects(web, other, tmp_path):
    def post(status, target, config=FOLLOW):
        call = f'httpClient::httpPost("{web.url}/?status={status}&to={target}", "body", , "Token: a", {config})'
        return weir(tmp_path, f"print({call}.responseCode)")

    assert post(302, other.url, "NULL").stdout == "302\n" and other.requests == []
    assert post(303, other.url).stdout == post(307, other.url).stdout == post(307, "/own").stdout == "200\n"
    seen = [(method, "Token" in headers, body) for method, _, headers, body in other.requests + web.requests[-1:]]
    assert seen == [("GET", False, b""), ("POST", False, b"body"), ("POST", True, b"body")]
    assert "must begin with http" in post(302, f"ftp://{HOST}:{other.port}").stderr


def test_certificates_are_checked(tmp_path):
    with (
        WebServer(certificate(tmp_path, "good")) as good,
        WebServer(certificate(tmp_path, "b", "DNS:b.invalid")) as bad,
    ):
        call = 'print(httpClient::httpGet("%s", config={caFile: "%s"}).responseCode)'
        assert printed(tmp_path, call % (good.url, "good.pem")) == ["200"]
        assert "certificate" in weir(tmp_path, call % (good.url, "")).stderr
        assert "subject name" in weir(tmp_path, call % (bad.url, "b.pem")).stderr
        assert (len(good.requests), bad.requests) == (1, [])


def test_a_simulation_a_missing_library_and_a_wrong_setting(web, tmp_path):
    call = f'httpClient::httpGet("{web.url}")'
    assert "a simulation" in weir(tmp_path, call, "--simulate").stderr
    assert "install the package libcurl4" in weir(tmp_path, call, WEIR_LIBCURL="/none.so").stderr
    assert "outboundHosts lists" in weir(tmp_path, call, *allowing(tmp_path, "port")).stderr
    assert web.requests == []


def test_a_remote_session_reaches_only_listed_hosts(server, web, other, tmp_path, monkeypatch):
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name)
    monkeypatch.setenv("http_proxy", other.url)
    session = client(server.start(*allowing(tmp_path, web.port)))
    assert session.run(f'httpClient::httpGet("{web.url}").responseCode') == 200
    for arguments in [
        f'"{other.url}"',
        f'"http://{HOST}:{web.port}@{HOST}:{other.port}"',
        f'"{web.url}/?status=302&to={other.url}", {FOLLOW}',
        f'"{web.url}", config={{proxy: "{other.url}"}}',
        f'"{other.url}", config={{proxy: "{web.url}"}}',
    ]:
        with pytest.raises(RuntimeError, match=UNLISTED):
            session.run(f"httpClient::httpGet({arguments})")
    with pytest.raises(RuntimeError, match="cannot name a file"):
        session.run(f'httpClient::httpGet("{web.url}", config={{caFile: "weir.cfg"}})')
    assert other.requests == []
    # A local script uses the proxy of the environment.
    printed(tmp_path, f'r = httpClient::httpGet("{web.url}/a")', http_proxy=other.url)
    assert other.requests[0][1] == f"{web.url}/a"


def test_the_list_holds_for_work_that_a_remote_session_leaves(server, other, tmp_path):
    session = client(server.start())
    session.run(f"""share streamTable(1:0, [`a], [INT]) as t
        share table(1:0, [`text], [STRING]) as errors
        go
        def fetch(rows=NULL) {{
            try {{ httpClient::httpGet("{other.url}") }} catch (ex) {{ tableInsert(errors, ex[1]) }}
        }}
        def view() {{ return httpClient::httpGet("{other.url}") }}
        addFunctionView(view)
        subscribeTable(, `t, `a, -1, fetch)
        insert into t values (1)
        submitJob("a", "", fetch)
        ploop(fetch, 1 2)""")
    eventually(lambda: session.run("size(errors)") == 4)
    assert all(UNLISTED in text for text in session.run("errors.text"))
    server.stop()
    assert UNLISTED in weir(tmp_path, "view()", "--home", "home").stderr and other.requests == []


def test_the_list_holds_for_a_schedule(server, other):
    # The offset of this zone lets a minute of the server begin in five seconds.
    session = client(server.start(zone=f"AAA-0:00:{(55 - int(time.time())) % 60:02}"))
    session.run(f"""soon = now() + 60000
        scheduleJob("s", "", httpClient::httpGet{{"{other.url}"}}, minute(soon), date(soon), date(soon), 'D')""")
    eventually(lambda: UNLISTED in session.run("toStdJson(getRecentJobs().errorMsg)"))
    assert other.requests == []


def test_the_list_holds_for_an_assistant(other, tmp_path):
    arguments = {"name": "run_script", "arguments": {"script": f'httpClient::httpGet("{other.url}")'}}
    start = {"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    with subprocess.Popen(
        [BINARY, "mcp"], cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as mcp:
        for number, (method, parameters) in enumerate([("initialize", start), ("tools/call", arguments)]):
            request = {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
            print(json.dumps(request), file=mcp.stdin, flush=True)
            answer = mcp.stdout.readline()
    assert UNLISTED in answer and other.requests == []


@pytest.mark.parametrize("has_hosts", [False, True])
def test_an_assistant_learns_whether_scripts_reach_other_hosts(tmp_path, has_hosts):
    start = {"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
    command = [BINARY, "mcp", *(allowing(tmp_path, 1) if has_hosts else [])]
    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as mcp:
        for number, (method, parameters) in enumerate([("initialize", start), ("tools/list", {})]):
            request = {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
            print(json.dumps(request), file=mcp.stdin, flush=True)
            answer = json.loads(mcp.stdout.readline())
    reaching = [tool["name"] for tool in answer["result"]["tools"] if tool["annotations"]["openWorldHint"]]
    assert reaching == ["run_script"] * has_hosts
