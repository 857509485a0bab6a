"""TLS on both ports of `weir serve`, with real clients and certificates that the tests make."""

import json
import os
import socket
import ssl
import subprocess
import time
from pathlib import Path

import dolphindb as ddb
import numpy as np
import pytest
import taosrest
import websocket

from conftest import BINARY, Server

HOST = "127.0.0.1"


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An authority, and NAME.pem with NAME.key for each kind of server."""
    folder = tmp_path_factory.mktemp("keys")

    def openssl(words: str) -> None:
        subprocess.run(["openssl", *words.split()], cwd=folder, check=True, capture_output=True)

    def issue(name: str, issuer: str, extension: str, days: int = 2) -> None:
        openssl(f"req -new {new_key} -subj /CN={name} -addext {extension} -keyout {name}.key -out {name}.csr")
        signing = f"-CA {issuer}.pem -CAkey {issuer}.key -days {days} -copy_extensions copy"
        openssl(f"x509 -req -in {name}.csr {signing} -out {name}.pem")

    new_key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    usage = "-addext keyUsage=keyCertSign"
    openssl(f"req -x509 {new_key} -subj /CN=authority {usage} -keyout ca.key -out ca.pem")
    issue("middle", "ca", f"basicConstraints=critical,CA:true {usage}")
    issue("good", "middle", f"subjectAltName=IP:{HOST},DNS:localhost")
    (folder / "good.pem").write_text((folder / "good.pem").read_text() + (folder / "middle.pem").read_text())
    issue("elsewhere", "ca", "subjectAltName=DNS:elsewhere.invalid")
    issue("expired", "ca", f"subjectAltName=IP:{HOST}", days=-1)
    openssl("genrsa -out rsa.key 2048")
    openssl("pkey -in good.key -aes128 -passout pass:phrase -out locked.key")
    return folder


def start(server: Server, keys: Path, name: str = "good", *options: str) -> Server:
    return server.start("--tls-cert", keys / f"{name}.pem", "--tls-key", keys / f"{name}.key", *options)


def run(folder: Path, *words: object, **environment: str) -> subprocess.CompletedProcess[str]:
    command = [BINARY, *map(str, words)]
    return subprocess.run(command, cwd=folder, env=os.environ | environment, capture_output=True, text=True, timeout=60)


def curl(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["curl", "-sS", "-u", "root:taosdata", *map(str, words)], capture_output=True, text=True)


def test_https_and_wss(server: Server, keys: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    start(server, keys)
    url = f"https://{HOST}:{server.rest_port}"
    for version in (["--tls-max", "1.2"], ["--tlsv1.3"]):
        answer = curl("--cacert", keys / "ca.pem", *version, f"{url}/rest/sql", "-d", "1..300000")
        assert json.loads(answer.stdout)["data"][-1] == [300000], answer.stderr
    # Without a length, only the notice of TLS tells the end of the connection from a cut.
    assert curl("--cacert", keys / "ca.pem", "--http1.0", f"{url}/-/ping").returncode == 0

    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(keys / "ca.pem"))
    assert taosrest.RestClient(url).sql("select 6 * 7")["data"] == [[42]]

    options = {"sslopt": {"ca_certs": keys / "ca.pem"}, "suppress_origin": True}
    link = websocket.create_connection(f"wss://{HOST}:{server.rest_port}/ws", **options)
    link.send(json.dumps({"action": "conn", "args": {"user": "root", "password": "taosdata"}}))
    assert json.loads(link.recv())["code"] == 0
    link.close()
    assert "TLS" not in server.log.read_text()


def test_dolphindb_client(server: Server, keys: Path) -> None:
    start(server, keys)
    session = ddb.Session(enableSSL=True)
    assert session.connect(HOST, server.port, "admin", "123456")
    values = np.arange(2_000_000, dtype=np.int64)
    session.upload({"v": values})
    assert np.array_equal(session.run("v"), values)
    session.close()


def test_weir_checks_the_certificate(server: Server, keys: Path, tmp_path: Path) -> None:
    start(server, keys)
    (tmp_path / "main.dos").write_text("sum(1..100)\n")
    for host in (HOST, "localhost"):
        done = run(tmp_path, "remote", f"{host}:{server.port}", "main.dos", "--tls-ca", keys / "ca.pem")
        assert (done.returncode, done.stdout) == (0, "5050\n"), done.stderr
    untrusted = run(tmp_path, "remote", f"{HOST}:{server.port}", "main.dos", "--tls")
    assert untrusted.returncode == 3 and "unable to get local issuer certificate" in untrusted.stderr

    script = f"c = xdb('{HOST}', {server.port}, 'admin', '123456', true); sum(c(add, 1..1000000, 0l))"
    assert run(tmp_path, "-c", script, SSL_CERT_FILE=str(keys / "ca.pem")).stdout == "500000500000\n"
    assert "the certificate of the server is refused" in run(tmp_path, "-c", script).stderr


def test_a_certificate_of_another_host_is_refused_before_the_login(server: Server, keys: Path, tmp_path: Path) -> None:
    start(server, keys, "elsewhere", "--log-requests")
    (tmp_path / "main.dos").write_text("1\n")
    for host, cause in ((HOST, "IP address mismatch"), ("localhost", "hostname mismatch")):
        done = run(tmp_path, "remote", f"{host}:{server.port}", "main.dos", "--user=admin", "--tls-ca", keys / "ca.pem")
        assert done.returncode == 3 and cause in done.stderr
    assert server.stop() == 0
    assert '"action"' not in server.log.read_text() and "TLS with 127.0.0.1 has failed" in server.log.read_text()


def test_an_expired_certificate_is_refused_by_the_client(keys: Path, tmp_path: Path) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(keys / "expired.pem", keys / "expired.key")
    (tmp_path / "main.dos").write_text("1\n")
    with socket.create_server((HOST, 0)) as listener:
        listener.settimeout(30)
        command = [BINARY, "remote", f"{HOST}:{listener.getsockname()[1]}", "main.dos", "--tls-ca", keys / "ca.pem"]
        with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE, text=True) as client:
            with pytest.raises(OSError):
                context.wrap_socket(listener.accept()[0], server_side=True)
            assert "certificate has expired" in client.communicate(timeout=30)[1]


@pytest.mark.parametrize(
    "certificate, key, cause",
    [
        ("expired.pem", "expired.key", "expired.pem': the certificate has expired"),
        ("good.pem", "elsewhere.key", "elsewhere.key': the key does not match the certificate"),
        ("good.pem", "rsa.key", "the key does not match the certificate"),
        ("good.pem", "locked.key", "the key has a passphrase"),
        ("good.key", "good.key", "it has no certificate in PEM format"),
        ("good.pem", "good.pem", "it has no private key in PEM format"),
        ("missing.pem", "good.key", "No such file or directory"),
    ],
)
def test_unusable_files(keys: Path, tmp_path: Path, certificate: str, key: str, cause: str) -> None:
    ports = ["--port", 0, "--rest-port", 0]
    done = run(tmp_path, "serve", "--home", "home", *ports, "--tls-cert", keys / certificate, "--tls-key", keys / key)
    assert (done.returncode, done.stdout) == (3, "") and cause in done.stderr


def test_one_option_needs_the_other(keys: Path, tmp_path: Path) -> None:
    done = run(tmp_path, "serve", "--tls-cert", keys / "good.pem")
    assert done.returncode == 2 and "need each other" in done.stderr


def test_plain_text_on_a_tls_port(server: Server, keys: Path, tmp_path: Path) -> None:
    start(server, keys)
    response = server.request("/rest/sql", "select 1")
    assert response.status == 400 and b"this port takes only TLS" in response.body
    (tmp_path / "main.dos").write_text("1\n")
    done = run(tmp_path, "remote", f"{HOST}:{server.port}", "main.dos")
    assert done.returncode == 3 and "this port takes only TLS" in done.stderr


def test_broken_handshakes_leave_the_server_usable(server: Server, keys: Path) -> None:
    start(server, keys)
    for port in (server.port, server.rest_port):
        for garbage in (b"\x16", b"\x16\x03\x01\x00\x05hello", b"\x16" + bytes(range(256)) * 100):
            with socket.create_connection((HOST, port)) as link:
                link.sendall(garbage)
    end = time.monotonic() + 20
    while "weir_connections 1\n" not in curl("-k", f"https://{HOST}:{server.rest_port}/metrics").stdout:
        assert time.monotonic() < end


def test_clients_cannot_read_the_key(server: Server, keys: Path) -> None:
    start(server, keys, "good", "--allow-files", str(keys))

    def read(name: str) -> int:
        url = f"https://{HOST}:{server.rest_port}/rest/sql"
        return json.loads(curl("-k", url, "-d", f'file("{keys / name}").readLine()').stdout)["code"]

    assert read("ca.pem") == 0 and read("good.key") != 0
