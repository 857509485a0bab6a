"""A port without logins serves only the server's own account of the machine, and root."""

import contextlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
from pathlib import Path

import pytest

from conftest import BINARY
from test_search import Cluster
from test_tablestore import start
from test_wire_bytes import request

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another account")
OTHER, THIRD = 60001, 60002
EXECUTE = ("/api/execute", json.dumps({"script": "6 * 7"}))
SEARCH = ("/sql", "select id from t&&kvpair=databaseName:database")


@contextlib.contextmanager
def account(user):
    """The sockets that are opened meanwhile belong to this user."""
    os.seteuid(user)
    try:
        yield
    finally:
        os.seteuid(0)


def connect(user, port, host="127.0.0.1"):
    with account(user):
        link = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    link.settimeout(30)
    link.connect((host, int(port)))
    return link


def post(user, port, path, body, host="127.0.0.1", headers=None):
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = connect(user, port, host)
        connection.request("POST", path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read().decode()


@contextlib.contextmanager
def serving(*words, user=0, wrapper=()):
    """Yields the ports by their names."""
    with tempfile.TemporaryDirectory() as directory, BINARY.open("rb") as program:
        os.chown(directory, user, user)
        # Another user may not be able to reach the folder of the program.
        command = [f"/proc/self/fd/{program.fileno()}", *words, "--home", "home", "--port", "0", "--rest-port", "0"]
        options = {"cwd": directory, "user": user, "pass_fds": [program.fileno()], "stdout": subprocess.PIPE}
        options |= {"text": True, "env": {**os.environ, "LD_PRELOAD": ""}}
        with subprocess.Popen([*wrapper, *command], **options) as process:
            try:
                ready = next(line for line in process.stdout if line.startswith("ready"))
                yield dict(re.findall(r"(\w+)=\S+:(\d+)", ready))
            finally:
                process.terminate()


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


def assert_refused(answer, option="--password-file"):
    assert answer[0] == 403 and option in answer[1], answer


@pytest.mark.parametrize("word", ["serve", "ui"])
def test_every_port_refuses_another_account(word, tmp_path):
    with serving(word, user=OTHER) as ports:
        for user in (OTHER, 0):
            assert "42" in post(user, ports["wire"], *EXECUTE)[1]
        assert_refused(post(THIRD, ports["wire"], *EXECUTE))
        for path in ["/rest/sql", "/influxdb/v1/write?db=d", "/", "/console/socket", "/ws", "/metrics"]:
            assert_refused(post(THIRD, ports["rest"], path, "1"))
        with connect(THIRD, ports["wire"]) as link, link.makefile("rb") as answer:
            link.sendall(request("script\n6 * 7"))
            assert b"--password-file" in answer.read()


def test_the_nodes_of_a_cluster_refuse_another_account(tmp_path):
    (tmp_path / "cluster.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=2:a:b:c\n")
    with serving("serve", "--cluster", tmp_path / "cluster.cfg") as ports:
        assert "42" in post(0, ports["a"], *EXECUTE)[1]
        assert_refused(post(OTHER, ports["a"], *EXECUTE))


@pytest.mark.skipif(not has_ipv6(), reason="the loopback interface has no IPv6 address")
@pytest.mark.parametrize(
    ("bound", "called"), [("::1", "::1"), ("127.0.0.1", "::ffff:127.0.0.1"), ("::ffff:127.0.0.1", "127.0.0.1")]
)
def test_the_owner_is_found_in_each_family_of_addresses(bound, called):
    with serving("serve", "--bind", bound, user=OTHER) as ports:
        assert "42" in post(OTHER, ports["wire"], *EXECUTE, host=called)[1]
        assert_refused(post(THIRD, ports["wire"], *EXECUTE, host=called))


def test_a_closed_socket_does_not_count_as_roots(server):
    server.start().process.send_signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)
        with connect(OTHER, server.port) as link:
            link.sendall(request("script\nshare table(1 as v) as planted"))
        with connect(OTHER, server.rest_port) as link:
            link.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
        # A client that has closed only its sending side still owns its socket.
        own = connect(0, server.port)
        own.sendall(request("script\n'half' + 'way'"))
        own.shutdown(socket.SHUT_WR)
    finally:
        server.process.send_signal(signal.SIGCONT)
    with own, own.makefile("rb") as answer:
        assert b"--password-file" not in answer.read()
    assert server.rows("defined(`planted, SHARED)") == [[False]]


def test_a_password_file_admits_other_accounts(server):
    server.start(password="secret")
    assert "42" in post(OTHER, server.rest_port, "/rest/sql", "6 * 7", headers=server.authorization())[1]


def test_a_tablestore_key_works_from_another_account(server):
    client = start(server)
    server.rows("createWideTable('inst', 't', 'k', LONG); createUser(`ann, 'her-word')")
    with account(OTHER):
        assert client.list_table() == ("t",)


@pytest.mark.parametrize("is_open", [False, True])
def test_the_search_port_needs_its_own_option(server, is_open):
    Cluster(server.directory, **({"qrsAllowOtherAccounts": "true"} if is_open else {}))
    server.start("--search", "conf", password="secret")
    server.rows("createSearchTable('t', table(4711 as id), `id).append!(table(4711 as id)); createUser(`ann, 'word')")
    port = re.search(r"a qrs answers at http://127.0.0.1:(\d+)", server.log.read_text())[1]
    assert "4711" in post(0, port, *SEARCH)[1]
    answer = post(OTHER, port, *SEARCH)
    if is_open:
        assert "4711" in answer[1]
    else:
        assert_refused(answer, "qrsAllowOtherAccounts")


def test_nobody_is_an_account_only_outside_of_a_user_namespace():
    nobody = int(Path("/proc/sys/kernel/overflowuid").read_text())
    wrapper = ["unshare", f"--map-user={nobody}"]
    if Path("/proc/self/uid_map").read_text().split()[-1] != "4294967295" or subprocess.call([*wrapper, "true"]):
        pytest.skip("this system makes no user namespace, or the test runs in one")
    with serving("serve", wrapper=wrapper) as ports:
        assert_refused(post(OTHER, ports["wire"], *EXECUTE))
    with serving("serve", user=nobody) as ports:
        assert post(nobody, ports["wire"], *EXECUTE)[0] == 200
