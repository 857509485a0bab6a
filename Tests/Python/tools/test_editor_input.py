"""`weir lsp` with bad input, and `weir --check`. WEIR_TEST_SCALE=100 cuts every golden script after every line."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from sampling import sampled

SCRIPTS = sorted((Path(__file__).parents[2] / "Scripts").rglob("*.dos"))
DOCUMENT = {"textDocument": {"uri": "untitled:1"}}


def frame(body):
    return b"Content-Length: %d\r\n\r\n%s" % (len(body), body)


def message(method, params=None, number=None):
    body = {"jsonrpc": "2.0", "method": method, "params": params} | ({} if number is None else {"id": number})
    return frame(json.dumps(body).encode())


def opening(text, uri="untitled:1"):
    return message("textDocument/didOpen", {"textDocument": {"uri": uri, "version": 5, "text": text}})


START = message("initialize", {"capabilities": {}}, "start")
END = message("shutdown", number="end") + message("exit")


def converse(data, status=0):
    """The messages that the server sends for an input."""
    result = subprocess.run([BINARY, "lsp"], input=data, capture_output=True, timeout=600)
    assert result.returncode == status, result.stderr[-2000:]
    messages, position = [], 0
    while position < len(result.stdout):
        start = result.stdout.index(b"\r\n\r\n", position) + 4
        position = start + int(result.stdout[position:start].split(b":")[1])
        messages.append(json.loads(result.stdout[start:position]))
    return messages


def codes(messages):
    return [item["error"]["code"] for item in messages if "error" in item]


@pytest.mark.optimised
def test_scripts_cut_off():
    step = max(1, 100 // int(os.environ.get("WEIR_TEST_SCALE", "1")))
    for number, script in enumerate(sampled(SCRIPTS, 4)):
        lines = script.read_text(errors="replace").split("\n")
        data, document = [], {"textDocument": {"uri": script.as_uri()}}
        for count in range(number % step + 1, len(lines) + 1, step):
            data.append(opening("\n".join(lines[:count]), script.as_uri()))
            for method in ["completion", "hover", "signatureHelp", "definition", "documentSymbol"]:
                position = {"line": count - 1, "character": len(lines[count - 1]) * 2 // 3}
                data.append(message("textDocument/" + method, document | {"position": position}, count))
        if data:
            assert not codes(converse(START + b"".join(data) + END)), script


@pytest.mark.parametrize(
    "data, code",
    [
        (frame(b"{"), -32700),
        (frame(b""), -32700),
        (frame(b"[" * 100_000), -32700),
        (b"Content-Length: many\r\n\r\n", -32700),
        (b"Content-Length: -1\r\n\r\n", -32700),
        (b"Content-Length: 99999999999999999999\r\n\r\n{}", -32700),
        (b"Content-Type: text\r\n\r\n{}", -32700),
        (frame(b"[1]"), -32600),
        (frame(b'{"id": 1, "method": 2}'), -32600),
        (START, -32600),
        (message("no/method", number=1), -32601),
        (message("textDocument/hover", [], 1), -32602),
        (opening("x") + message("textDocument/hover", DOCUMENT | {"position": {"line": -1}}, 1), -32602),
    ],
    ids=lambda value: repr(value)[:40],
)
def test_a_malformed_message_gets_an_error_and_the_next_one_its_answer(data, code):
    messages = converse(START + data + END)
    assert codes(messages) == [code]
    assert messages[-1] == {"jsonrpc": "2.0", "id": "end", "result": None}


def test_messages_out_of_order():
    def change(version, text):
        document = {"uri": "untitled:1", "version": version}
        return message("textDocument/didChange", {"textDocument": document, "contentChanges": [{"text": text}]})

    symbols = message("textDocument/documentSymbol", DOCUMENT, "symbols")
    unopened = change(1, "a = 1") + message("textDocument/didClose", DOCUMENT)
    late = opening("b = 1") + change(7, "c = 1") + change(6, "d = 1") + symbols
    messages = converse(symbols + opening("x") + START + unopened + late + message("shutdown", number=1) + symbols)
    assert codes(messages) == [-32002, -32600]
    assert [item["result"][0]["name"] for item in messages if item.get("id") == "symbols" and "result" in item] == ["c"]
    converse(START + message("exit"), status=1)
    converse(START + b"Content-Length: 100\r\n\r\n{", status=1)


def test_bytes_that_are_not_utf8(tmp_path):
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/gbk.dos").write_bytes("module gbk\n// 成交价格的平均值\ndef mean1(x): avg(x)\n".encode("gbk"))
    (tmp_path / "modules/noise.dos").write_bytes(bytes(range(256)) * 9)
    os.mkfifo(tmp_path / "modules/pipe.dos")
    text = 'use gbk\nuse noise\nuse pipe\n"??"; mean1(nope)'
    data = opening(text, (tmp_path / "a.dos").as_uri()).replace(b"??", b"\xff\xfe")
    (found,) = [item["params"]["diagnostics"] for item in converse(START + data + END) if "params" in item]
    assert [tuple(item["range"]["start"].values()) for item in found] == [(1, 0), (2, 0), (3, 12)]


def check(folder, *words):
    result = subprocess.run([BINARY, "--json", *words], cwd=folder, capture_output=True, text=True, timeout=60)
    records = [json.loads(line) for line in result.stdout.splitlines()]
    return result.returncode, [(record["file"], record["line"], record["severity"]) for record in records]


def test_check_takes_folders(tmp_path):
    files = {
        "p/modules/a/b.dos": "module a::b\nuse a::c\ndef f(): g()\n",
        "p/modules/a/c.dos": "module a::c\ndef g(): 1\n",
        "p/tests/good.dos": "use a::b\nf()\n",
        "p/tests/bad.dos": "def h() {\n  x = )\n  y = ]\n}\n",
        "p/notes.txt": ")",
        "empty/notes.txt": ")",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    assert check(tmp_path, "--check", "p") == (1, [("p/tests/bad.dos", line, "error") for line in (2, 3)])
    assert check(tmp_path, "--check", "p/modules/") == (0, [])
    assert check(tmp_path, "--check", "empty") == (3, [])


@pytest.mark.parametrize(
    "line, warns",
    [
        ("select * from t where d = 2024-01-05", True),
        ("select * from t where d between 20240101 : 20240131", True),
        ("select * from unknown where day >= 2024/1/5", True),
        ("today() > 20240105", True),
        ("select * from t where d = 2024.01.05, v > 20240105, d - 2024.01.01 > 3", False),
        ("2024 - 1 - 5", False),
        ("each(def(x) { s = s + x }, 1 2)", True),
        ("def f(v) { seen = false; each(def(x) { seen = true }, v); return seen }", True),
        ("each(def(x) { s = 2 * x; return s }, 1 2)", False),
        ("def f(x) { s = x; return s }", False),
        ("cumimax(1 2)", False),
    ],
)
def test_warnings_leave_the_status(tmp_path, line, warns):
    (tmp_path / "a.dos").write_text(f"s = 0; t = table(2024.01.05 2024.01.06 as d, 1 2 as v)\n{line}\n")
    assert check(tmp_path, "--check", "a.dos") == (0, [("a.dos", 2, "warning")] * warns)


def test_portable(tmp_path):
    text = "t = table(1 2 as v)\nselect cumimax(v) from t\nt.v.isSet()\nisDict = 1; isDict + sum(t.v)\n"
    (tmp_path / "a.dos").write_text(text)
    expected = (0, [("a.dos", 2, "warning"), ("a.dos", 3, "warning")])
    assert check(tmp_path, "--portable", "--check", "a.dos") == expected
    assert check(tmp_path, "--check", "a.dos", "--portable") == expected
    assert check(tmp_path, "--strict", "a.dos") == (2, [])
