"""The other ends of Weir's outgoing connections, all on the loopback interface: a broker, a web server, a receiver."""

import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

import dolphindb as ddb
from paho.mqtt import publish
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import serve

from conftest import BINARY

HOST = "127.0.0.1"
MOSQUITTO = shutil.which("mosquitto") or "/usr/sbin/mosquitto"


def free_port():
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return probe.getsockname()[1]


def eventually(condition):
    """The first true value of a function."""
    for _ in range(1600):
        if value := condition():
            return value
        time.sleep(0.05)
    raise AssertionError("the condition has not become true")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


def weir(folder, script, *options, **variables):
    """Runs a script in a local session. No proxy of the machine is used."""
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    environment.update({"TZ": "UTC", "LD_PRELOAD": "", "HOME": str(folder), **variables})
    command = [BINARY, *options, "-c", script]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=120)


def printed(folder, script, *options, **variables):
    run = weir(folder, script, *options, **variables)
    assert run.returncode == 0, run.stderr
    return run.stdout.splitlines()


def allowing(folder, *ports, more=""):
    """The options for a configuration that lists these ports."""
    (folder / "weir.cfg").write_text("outboundHosts=" + ",".join(f"{HOST}:{port}" for port in ports) + "\n" + more)
    return ["--config", str(folder / "weir.cfg")]


def client(server):
    session = ddb.session()
    session.connect(HOST, server.port)
    return session


def certificate(folder, name, subject=f"IP:{HOST}"):
    """Makes NAME.pem, which signs itself, and NAME.key."""
    words = f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} -keyout {name}.key"
    words += f" -out {name}.pem -addext subjectAltName={subject}"
    subprocess.run(["openssl", *words.split()], cwd=folder, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    return context


class Broker:
    """One mosquitto. A second start takes the port of the first."""

    PERSISTENT = "allow_anonymous true\npersistence true\npersistence_location ./"

    def __init__(self, folder):
        self.folder, self.port, self.process = folder, free_port(), None
        self.place = f'"{HOST}", {self.port}'

    def start(self, settings="allow_anonymous true"):
        # As root, mosquitto would change to a user who cannot read the folder.
        lines = f"user root\nmax_queued_messages 0\nlistener {self.port} {HOST}\n{settings}\n"
        (self.folder / "mosquitto.conf").write_text(lines)
        with (self.folder / "mosquitto.log").open("a") as log:
            self.process = subprocess.Popen([MOSQUITTO, "-c", "mosquitto.conf"], cwd=self.folder, stderr=log)
        eventually(lambda: listens(self.port))
        return self

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait()

    def send(self, *payloads, topic="t", qos=1):
        publish.multiple([(topic, payload, qos, False) for payload in payloads], HOST, self.port)


class WebServer(ThreadingHTTPServer):
    """Records each request as (method, path, headers, body). The path chooses the answer."""

    class Handler(BaseHTTPRequestHandler):
        def answer(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.requests.append((self.command, self.path, dict(self.headers), body))
            url = urlsplit(self.path)
            query = {name: values[0] for name, values in parse_qs(url.query).items()}
            if url.path == "/silent":
                return self.server.ending.wait()
            self.send_response(int(query.get("status", 200)))
            if "to" in query or url.path == "/ring":
                self.send_header("Location", query.get("to", self.path))
            self.end_headers()
            if url.path == "/bytes":
                return self.wfile.write(bytes(range(256)))
            try:
                self.wfile.write(b"x" * (65 << 20) if url.path == "/large" else "价格".encode())
            except ConnectionError:
                assert url.path == "/large"

        do_GET = do_POST = do_PUT = do_DELETE = answer

        def log_message(self, *_):
            pass

    def __init__(self, tls=None):
        super().__init__((HOST, 0), self.Handler)
        self.requests, self.ending, self.port = [], threading.Event(), self.server_address[1]
        self.url = f"http{'s' if tls else ''}://{HOST}:{self.port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.ending.set()
        self.shutdown()
        self.server_close()


class Receiver:
    """A WebSocket server for `notify`. A second start takes the port of the first."""

    def __init__(self):
        self.port, self.server = free_port(), None
        self.messages, self.requests, self.connections = [], [], []
        self.url = f"ws://{HOST}:{self.port}"

    def start(self, tls=None):
        self.server = serve(self.receive, HOST, self.port, ssl=tls)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def receive(self, connection):
        self.requests.append(connection.request)
        self.connections.append(connection)
        try:
            for message in connection:
                self.messages.append(json.loads(message))
        except ConnectionClosed:
            return

    def stop(self):
        if self.server:
            self.server.shutdown()
        for connection in self.connections:
            connection.close()
        self.server = None

    @property
    def events(self):
        return [event for message in self.messages for stream in message["streams"] for event in stream["events"]]

    def wait(self, count):
        eventually(lambda: len(self.events) >= count)
        return self.events
