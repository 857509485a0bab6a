"""Data files at URLs, with a web server and scripted answers in the place of S3. Tests/S3 has a real S3 server."""

import base64
import gzip
import os
import signal
import subprocess
from functools import partial
from urllib.parse import urlsplit

import pytest

from conftest import BINARY
from peers import WebServer, allowing, certificate, client, eventually, printed, weir

ROWS = b"a,b\n1,x\n2,y\n"
UNLISTED = "outboundHosts does not list"


class FileServer(WebServer):
    """Serves `files`. A list in `answers` comes first, and has a status, headers and a body for each request."""

    class Handler(WebServer.Handler):
        def answer(self):
            file = self.server.files.get(urlsplit(self.path).path)
            if file is None and not self.server.answers:
                return super().answer()
            if "Expect" in self.headers:
                self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
            size = len(self.rfile.read(int(self.headers.get("Content-Length", 0))))
            self.server.requests.append((self.command, self.path, dict(self.headers), size))
            status, headers, body = self.server.answers.pop(0) if self.server.answers else (200, {}, file)
            self.send_response(status)
            for name, value in {"Content-Length": len(body), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_PUT = do_DELETE = answer

    def __init__(self, tls=None):
        self.files, self.answers = {"/a.csv": ROWS, "/b/a.csv": ROWS}, []
        super().__init__(tls)


@pytest.fixture
def web(monkeypatch):
    with FileServer() as server:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            monkeypatch.delenv(name)
        monkeypatch.setenv("AWS_ENDPOINT_URL", server.url)
        monkeypatch.setenv("AWS_ACCESS_KEY_ID", "testid")
        monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "testsecret")
        monkeypatch.setenv("AWS_SESSION_TOKEN", "testtoken")
        yield server


def test_each_reader_downloads_once(web, tmp_path):
    printed(tmp_path, 'feather::save(table(1 2 as a), "a.feather"); saveAsNpy(1 2, "a.npy")')
    web.files |= {f"/{name}": (tmp_path / name).read_bytes() for name in ("a.feather", "a.npy")}
    web.files |= {"/a.gz": gzip.compress(ROWS), "/json": b'[{"a": 1}, {"a": 2}]', "/bin": b"\1\2"}
    web.files["/m.csv"] = b"ts,a\n2024-05-01 08:00:00,3\n"
    lines = [
        'sum(loadText("@/a.csv?day=[1]").a)',
        *(f'exec sum(a) from "@/{name}"' for name in ("a.csv?x=a/b=1/c", "a.gz", "json", "a.feather")),
        'sum(feather::load("@/a.feather").a)',
        'sum(loadNpy("@/a.npy"))',
        'sum(loadRecord("@/bin", [("a", CHAR)]).a)',
        'size(file("@/a.csv").readLines())',
        'mr(textChunkDS("@/a.csv", 1), t -> sum(t.a), add)',
        'exec sum(a) from loadTextEx(database("dfs://d", VALUE, 1 2), `t, `a, "@/a.csv")',
        'iif(exists("@/none?status=404"), 0, 3)',
        "create database p; use p; create table m (ts timestamp, a int); insert into m file '@/m.csv';"
        "r = select a from m; r.a[0]",
    ]
    assert printed(tmp_path, ";\n".join(lines).replace("@", web.url), "--home", "home") == ["3"] * len(lines)
    assert len(web.requests) == len(lines)
    assert "test" not in str(web.requests), "a web server got the keys of S3"


def test_certificates_redirects_and_logins(web, tmp_path):
    with FileServer(certificate(tmp_path, "a")) as secure:
        script = f'sum(loadText("{web.url.replace("//", "//ann:pw@")}/?status=302&to={secure.url}/a.csv").a)'
        assert "certificate" in weir(tmp_path, script).stderr
        assert printed(tmp_path, script, SSL_CERT_FILE="a.pem") == ["3"]
    assert web.requests[0][2]["Authorization"] == "Basic " + base64.b64encode(b"ann:pw").decode()
    assert "Authorization" not in secure.requests[0][2]


def test_only_http_client_follows_a_redirect_out_of_tls(web, tmp_path):
    with FileServer(certificate(tmp_path, "a")) as secure:
        url = f"{secure.url}/?status=302&to={web.url}/a.csv"
        assert "not encrypted" in weir(tmp_path, f'loadText("{url}")', SSL_CERT_FILE="a.pem").stderr
        assert web.requests == []
        script = f'httpClient::httpGet("{url}", , 30000, , {{followRedirects: true, caFile: "a.pem"}}).responseCode'
        assert printed(tmp_path, script) == ["200"]


def test_errors_name_the_file_without_its_secrets(web, tmp_path):
    (tmp_path / "a.csv").write_bytes(ROWS)
    for script, words in {
        'loadText("@/none?status=404&X-Amz-Signature=hidden")': f"'{web.url}/none': the server has no such file",
        'select * from "@/none?status=500&token=hidden"': "the status 500",
        'loadText("@/*.csv?status=404")': "patterns need s3://",
        'loadText("@/ring?status=302")': "more than 10 redirects",
        f'loadText("@/?status=302&to=file://{tmp_path}/a.csv")': "must begin with http",
        'feather::load("@/a.csv")': "not an Arrow IPC file",
        'saveText(1 2, "@/a.csv")': "can only be read",
        'saveText(1 2, "s3://b/a.csv", append=true)': "only whole files",
        'loadText("s3://b/../a.csv")': "cannot have `.` or `..`",
        'loadText("s3://b/../\u0301a.csv")': "cannot have `.` or `..`",
        'rmdir("s3://b/d")': "call `rm` for each",
        'rmdir("@/d", true)': "must be a local directory",
        'loadText("s3://*/a.csv")': "the name of a bucket",
    }.items():
        error = weir(tmp_path, script.replace("@", web.url.replace("//", "//ann:hidden@"))).stderr
        assert words in error and "hidden" not in error


def test_a_cut_a_size_limit_and_a_simulation(web, tmp_path):
    script = f'loadText("{web.url}/a.csv")'
    web.answers = [(200, {"Content-Length": 99}, ROWS)] * 5
    assert "has failed" in weir(tmp_path, script).stderr
    limit = allowing(tmp_path, more="maxSpillSize=0.002")
    assert "`maxSpillSize` allows" in weir(tmp_path, f'loadText("{web.url}/large")', *limit).stderr
    assert "a simulation" in weir(tmp_path, script, "--simulate").stderr
    assert len(web.requests) == 6


def test_ctrl_c_ends_a_download(web, tmp_path):
    command = [BINARY, "-c", f'select * from "{web.url}/silent"']
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, env={**os.environ, "LD_PRELOAD": ""}) as run:
        eventually(lambda: web.requests)
        run.send_signal(signal.SIGINT)
        assert b"cannot read" not in run.communicate(timeout=30)[1] and run.returncode in (130, -signal.SIGINT)


def test_a_client_reaches_only_listed_hosts(server, web, tmp_path):
    with FileServer() as listed:
        session = client(server.start(*allowing(tmp_path, listed.port)))
        assert session.run(f'exec sum(a) from "{listed.url}/a.csv"') == 3
        for url in (f"{web.url}/a.csv", f"{listed.url}/?status=302&to={web.url}/a.csv", "s3://b/a.csv"):
            with pytest.raises(RuntimeError, match=UNLISTED):
                session.run(f'loadText("{url}")')
    assert web.requests == []


def test_a_client_never_has_the_keys(server, web, tmp_path):
    (tmp_path / "start.dos").write_text(
        'def own() { return loadText("s3://b/a.csv") }\naddFunctionView(own); t = own()'
    )
    session = client(server.start("start.dos", *allowing(tmp_path, web.port)))
    headers = web.requests.pop()[2]
    assert "Credential=testid/" in headers["Authorization"] and headers["x-amz-security-token"] == "testtoken"
    session.run("""login("admin", "123456")
        def fetch(x=0) { return loadText("s3://b/a.csv") }
        addFunctionView(fetch)
        own(); ploop(fetch, 1 2); getJobReturn(submitJob("a", "", fetch), true); saveText(1 2, "s3://b/a.csv")""")
    assert not session.run('getEnv("AWS_SECRET_ACCESS_KEY")')
    server.stop()
    printed(tmp_path, "fetch()", "--home", "home", *allowing(tmp_path, web.port))
    assert len(web.requests) == 6 and "test" not in str(web.requests)


def test_a_command_does_not_find_the_keys_in_the_server(server, web, tmp_path, monkeypatch):
    if os.getuid() == 0:
        monkeypatch.setattr(subprocess, "Popen", partial(subprocess.Popen, group=65534))
    (tmp_path / "start.dos").write_text(
        't = loadText("s3://b/a.csv"); assert getEnv("AWS_SESSION_TOKEN") == "testtoken"; shell("env > seen")'
    )
    server.start("start.dos", *allowing(tmp_path, web.port, more="enableShellFunction=true"), password="secret1")
    assert "Credential=testid/" in web.requests[0][2]["Authorization"]
    server.rows(f'shell("env >> seen; cat /proc/{server.process.pid}/environ >> seen")')
    seen = (tmp_path / "seen").read_bytes()
    assert [word for word in (web.url, "testid", "testsecret", "testtoken") if word.encode() in seen] == [web.url]
    # Linux gives these files to root when a process is not dumpable.
    memory = os.stat(f"/proc/{server.process.pid}/mem")
    assert (memory.st_uid, memory.st_gid) == (0, 0)


def test_s3_is_asked_again_when_busy_but_not_followed(web, tmp_path):
    script = 'sum(loadText("s3://b/a.csv").a)'
    web.answers = [(503, {}, b"<Error><Code>SlowDown</Code></Error>")]
    assert printed(tmp_path, script) == ["3"]
    web.answers = [(301, {"Location": f"{web.url}/a.csv", "x-amz-bucket-region": "eu-west-1"}, b"")]
    assert "set AWS_REGION to eu-west-1" in weir(tmp_path, script).stderr and len(web.requests) == 3


def test_a_query_reads_one_version_of_an_object(web, tmp_path):
    web.answers = [(206, {"ETag": '"one"', "Content-Range": "bytes 0-0/12"}, b"a"), (412, {}, b"")]
    assert "has changed" in weir(tmp_path, 'select * from "s3://b/a.csv"').stderr
    assert web.requests[1][2]["If-Match"] == '"one"'


def test_an_upload_that_fails_inside_a_200_is_aborted(web, tmp_path):
    bodies = [b"<UploadId>u+1</UploadId>", b"", b"", b"<Error><Code>InvalidPart</Code></Error>", b""]
    web.answers = [(200, {}, body) for body in bodies]
    script = 'saveTextFile(repeat(repeat("x", 65536), 257), "s3://b/d=1/a")'
    assert "InvalidPart" in weir(tmp_path, script).stderr
    assert [request[3] for request in web.requests[1:3]] == [16 << 20, 65536]
    assert web.requests[4][:2] == ("DELETE", "/b/d%3D1/a?uploadId=u%2B1")


def test_a_local_folder_hides_no_url(web, tmp_path):
    (tmp_path / "s3:/b").mkdir(parents=True)
    (tmp_path / "s3:/b/a.csv").write_text("a\n7\n")
    assert printed(tmp_path, 'sum(loadText("./s3:/b/a.csv").a)') == ["7"] and web.requests == []
    assert weir(tmp_path, 'sum(loadText("s3://b/a.csv").a)').stdout != "7\n" and web.requests != []
