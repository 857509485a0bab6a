"""`httpClient::sendEmail`, against the SMTP server aiosmtpd."""

import email
import email.policy
import os
import socket
import ssl
import subprocess

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from conftest import BINARY

SEND = 'httpClient::sendEmail("weir@plant.test", "s3cret", '


class Mailbox:
    def __init__(self):
        self.envelopes = []
        self.logins = []
        self.controller = None

    def start(self, requires_tls=False, **options):
        """Returns the statement that names this server."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.port = probe.getsockname()[1]
        options.update(authenticator=self.check, auth_require_tls=False, server_hostname="plant.test")
        self.controller = Controller(self, hostname="127.0.0.1", port=self.port, **options)
        self.controller.start()
        waiver = "" if requires_tls else ", requireTLS=false"
        return f'httpClient::emailSmtpConfig("Plant.test", "127.0.0.1", {self.port}{waiver})\n'

    def check(self, server, session, envelope, mechanism, account):
        self.logins.append(account)
        return AuthResult(success=tuple(account) == (b"weir@plant.test", b"s3cret"), handled=False)

    async def handle_DATA(self, server, session, envelope):
        if not session.authenticated or "gone@plant.test" in envelope.rcpt_tos:
            return "550 refused"
        self.envelopes.append(envelope)
        if "cut@plant.test" in envelope.rcpt_tos:
            server.transport.abort()
        return "250 OK"

    def messages(self):
        return [email.message_from_bytes(each.content, policy=email.policy.default) for each in self.envelopes]


@pytest.fixture
def box():
    box = Mailbox()
    yield box
    box.controller.stop()


def run(home, script, **variables):
    command = [BINARY, "--home", home, "-c", script]
    environment = {**os.environ, "no_proxy": "127.0.0.1", **variables}
    return subprocess.run(command, capture_output=True, text=True, timeout=30, env=environment)


@pytest.mark.parametrize("text", ["hot", "转速超限" * 20, "a\nBcc: x@plant.test\n.\nQUIT", "x" * 70000], ids=len)
def test_texts_arrive_as_they_are(tmp_path, box, text):
    script = f'text = "{text}"\n{SEND}["a@plant.test", "b@plant.test"], left(text, 240), text).responseCode'
    ended = run(tmp_path, box.start() + script)
    assert ended.stdout == "250\n", ended.stderr
    [message] = box.messages()
    assert box.envelopes[0].rcpt_tos == ["a@plant.test", "b@plant.test"]
    assert (message["Subject"], message["Bcc"]) == (text[:240], None)
    assert message["Date"].datetime is not None
    assert message["Message-ID"].endswith("@plant.test>") and not message["Message-ID"].defects
    assert message.get_content().splitlines() == text.splitlines()


def test_a_whole_message(tmp_path, box):
    run(tmp_path, box.start() + SEND + r'"a@plant.test", , , "Content-Type: text/html\r\n\r\n<p>\n.\nend")')
    assert [each.content for each in box.envelopes] == [b"Content-Type: text/html\r\n\r\n<p>\r\n.\r\nend\r\n"]


def test_errors_send_nothing_and_hide_the_password(tmp_path, box):
    setup = box.start()
    for call, reason in [
        (SEND.replace("s3cret", "s3cret2") + '"a@plant.test", "s", "b")', "Login denied"),
        (SEND.replace("plant", "other") + '"a@plant.test", "s", "b")', "emailSmtpConfig"),
        (SEND + '"gone@plant.test", "s", "b")', "the server answers: 550 refused"),
        (SEND + r'"a@plant.test\r\nDATA", "s", "b")', "name@domain"),
        (SEND + '"a@plant.test", "s")', "or only `msg`"),
    ]:
        errors = run(tmp_path, setup + call).stderr
        assert reason in errors and "s3cret" not in errors
    assert box.envelopes == []


def test_a_mail_is_not_repeated_after_a_lost_connection(tmp_path, box):
    assert run(tmp_path, box.start() + SEND + '"cut@plant.test", "s", "b")').returncode == 1
    assert len(box.envelopes) == 1


def test_a_failed_alert_is_reported_with_the_failure_of_its_job(tmp_path):
    script = f"""def load() {{ throw "no rows" }}
        def alert(id, description, success, result) {{ {SEND}"a@plant.test", id, "b") }}
        scheduleJob(`nightly, "", load, 00:01m, 2030.01.01, 2030.01.01, 'D', , alert)
        sleep(120000)"""
    command = [BINARY, "--home", tmp_path, "--simulate-at", "2030-01-01 00:00:00", "-c", script]
    errors = subprocess.run(command, capture_output=True, text=True, timeout=30).stderr
    assert "no mail server is known" in errors and "the job itself failed: no rows" in errors


def test_a_password_needs_tls(tmp_path, box):
    setup = box.start(requires_tls=True)
    assert "requireTLS=false" in run(tmp_path, setup + SEND + '"a@plant.test", "s", "b")').stderr
    # Without a password the mail reaches the server, which asks for a login.
    assert "550 refused" in run(tmp_path, setup + SEND.replace("s3cret", "") + '"a@plant.test", "s", "b")').stderr
    assert box.logins == []


def test_starttls_verifies_the_server(tmp_path, box):
    words = "openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=mail -addext"
    subprocess.run([*words.split(), "subjectAltName=IP:127.0.0.1"], cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "cert", tmp_path / "key")
    setup = box.start(requires_tls=True, tls_context=context, require_starttls=True)
    script = setup + SEND + '"a@plant.test", "s", "b").responseCode'
    assert "certificate" in run(tmp_path, script).stderr
    assert run(tmp_path, script, SSL_CERT_FILE=str(tmp_path / "cert")).stdout == "250\n"


@pytest.mark.parametrize("is_listed", [False, True])
def test_clients_obey_outbound_hosts(server, box, is_listed):
    setup = box.start()
    (server.directory / "start.dos").write_text(setup)
    (server.directory / "weir.cfg").write_text(f"outboundHosts=127.0.0.1:{box.port}" if is_listed else "")
    server.start("start.dos", "--config", "weir.cfg")
    for script in (setup, SEND + '"a@plant.test", "s", "b").responseCode'):
        assert ("outboundHosts" in server.sql(script).get("desc", "")) != is_listed
    assert len(box.envelopes) == is_listed
