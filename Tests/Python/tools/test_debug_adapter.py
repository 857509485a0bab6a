"""`weir dap` with debugpy's client, which checks each message against the protocol's published schema."""

import json
import os
import queue
import signal
import subprocess
from pathlib import Path

import debugpy
import jsonschema
import pytest
from debugpy.common import messaging

from conftest import BINARY

BUNDLED = Path(debugpy.__file__).parent / "_vendored/pydevd/_pydevd_bundle/_debug_adapter/debugProtocol.json"
DEFINITIONS = json.loads(Path(os.environ.get("DAP_SCHEMA", BUNDLED)).read_text())["definitions"]

MODULE = """module calc
def scale(x, k) {
    y = x * k

    return y + 1
}
"""

SCRIPT = """use calc
def total(v) {
    s = 0
    for (x in v) {
        s += scale(x, 2)
    }
    return s
}
t = table(`A`B as sym, 1 2 as qty)
r = total(1..20)
print(r)
"""

HANDLER = """share streamTable(1:0, `sym`qty, [SYMBOL, INT]) as trades
share table(1:0, [`qty], [LONG]) as sums
def onTrades(msg) {
    n = sum(msg.qty)
    insert into sums values(n)
}
subscribeTable(tableName="trades", actionName="sum", handler=onTrades, msgAsTable=true);
insert into trades values(`A`B, 3 4)
print(exec qty from sums)
print(now())
"""


class CheckedStream(messaging.JsonIOStream):
    """Validates what the adapter sends."""

    def read_json(self, decoder=None):
        message = super().read_json(decoder)
        name = message.get("event") or (message["command"] if message["success"] else "error")
        definition = name[0].upper() + name[1:] + message["type"].capitalize()
        schema = {"$ref": f"#/definitions/{definition}", "definitions": DEFINITIONS}
        self.violations += [f"{message}: {e.message}" for e in jsonschema.Draft4Validator(schema).iter_errors(message)]
        return message


class Editor:
    def __init__(self, directory):
        self.directory, self.events, self.output = directory, queue.Queue(), []
        self.process = subprocess.Popen(
            [BINARY, "dap"], cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
        )
        self.stream = CheckedStream.from_process(self.process)
        self.stream.violations = []
        self.channel = messaging.JsonMessageChannel(self.stream, messaging.MessageHandlers(event=self.events.put))
        self.channel.start()

    def ask(self, command, **arguments):
        responses = queue.Queue()
        self.channel.send_request(command, arguments).on_response(responses.put)
        return responses.get(timeout=30).result

    def refusal(self, command, **arguments):
        with pytest.raises(messaging.MessageHandlingError) as error:
            self.ask(command, **arguments)
        return error.value.reason

    def wait(self, name):
        while True:
            event = self.events.get(timeout=30)
            if event.event == "output":
                self.output.append((event.body["category"], event.body["output"]))
            if event.event == name:
                return event.body
            assert event.event not in ("terminated", "stopped"), (event.body, self.output)

    def launch(self, script, breakpoints=None, functions=(), **options):
        (self.directory / "modules").mkdir()
        (self.directory / "modules/calc.dos").write_text(MODULE)
        (self.directory / "main.dos").write_text(script)
        self.ask("initialize", adapterID="weir")
        self.wait("initialized")
        self.ask("launch", program=str(self.directory / "main.dos"), **options)
        answers = [self.set_breakpoints(name, wanted) for name, wanted in (breakpoints or {}).items()]
        self.ask("setFunctionBreakpoints", breakpoints=[{"name": name} for name in functions])
        self.ask("configurationDone")
        return answers

    def set_breakpoints(self, name, wanted):
        source = {"path": str(self.directory / name)}
        return self.ask("setBreakpoints", source=source, breakpoints=wanted)["breakpoints"]

    def stopped(self, reason):
        """The function and line of each frame."""
        event = self.wait("stopped")
        assert event["reason"] == reason
        self.thread = event["threadId"]
        self.frames = self.ask("stackTrace", threadId=self.thread)["stackFrames"]
        return [(frame["name"], frame["line"]) for frame in self.frames]

    def step(self, command):
        self.ask(command, threadId=self.thread)
        return self.stopped("step")

    def scope(self, name, frame=0):
        scopes = self.ask("scopes", frameId=self.frames[frame]["id"])["scopes"]
        return next(scope for scope in scopes if scope["name"] == name)

    def members(self, parent, **page):
        found = self.ask("variables", variablesReference=parent["variablesReference"], **page)["variables"]
        return {variable["name"]: variable for variable in found}

    def values(self, parent, **page):
        return {name: variable["value"] for name, variable in self.members(parent, **page).items()}

    def evaluate(self, expression, frame=0):
        return self.ask("evaluate", expression=expression, frameId=self.frames[frame]["id"])["result"]

    def finish(self):
        """The exit status of the script, and its standard output."""
        status = self.wait("exited")["exitCode"]
        self.wait("terminated")
        return status, "".join(text for category, text in self.output if category == "stdout")

    def resume(self):
        self.ask("continue", threadId=self.thread)
        return self.finish()


@pytest.fixture
def editor(tmp_path):
    editor = Editor(tmp_path)
    try:
        yield editor
        editor.ask("disconnect")
        assert editor.process.wait(timeout=10) == 0
        assert editor.stream.violations == []
    finally:
        editor.process.kill()


def test_a_conditional_breakpoint_in_a_module(editor):
    [answers] = editor.launch(SCRIPT, {"modules/calc.dos": [{"line": 4, "condition": "x == 17"}, {"line": 9}]})
    assert [(answer["verified"], answer.get("line")) for answer in answers] == [(True, 5), (False, None)]
    assert editor.stopped("breakpoint") == [("calc::scale", 5), ("total", 5), ("<script>", 10)]
    assert editor.frames[0]["source"]["path"] == str(editor.directory / "modules/calc.dos")
    assert editor.values(editor.scope("Locals")) == {"x": "17", "k": "2", "y": "34"}
    assert editor.evaluate("s", frame=1) == "288"
    assert editor.evaluate("exec sum(qty) * k from t") == "6"
    vector = editor.members(editor.scope("Locals", frame=1))["v"]
    assert vector["indexedVariables"] == 20
    assert editor.values(vector, start=18, count=5) == {"[18]": "19", "[19]": "20"}
    reference = editor.scope("Locals")["variablesReference"]
    assert editor.ask("setVariable", variablesReference=reference, name="y", value="y + 1000")["value"] == "1034"
    assert "Cannot recognize the token z" in editor.refusal("evaluate", expression="z")
    assert "hover" in editor.refusal("evaluate", expression="t.clear!()", context="hover")
    assert editor.resume() == (0, "1440\n")


def test_stepping(editor):
    editor.launch(SCRIPT, stopOnEntry=True)
    assert editor.stopped("entry") == [("<script>", 9)]
    outdated = editor.frames[0]["id"]
    commands = ["next", "stepIn", "next", "next", "next", "stepIn", "stepOut", "stepOut"]
    assert [editor.step(command)[0][1] for command in commands] == [10, 3, 4, 5, 5, 3, 5, 11]
    assert "no frame" in editor.refusal("scopes", frameId=outdated)
    assert editor.resume() == (0, "440\n")


@pytest.mark.parametrize("simulate", [False, True])
def test_a_handler_shows_its_batch_and_the_script_waits_for_it(editor, simulate):
    editor.launch(HANDLER, functions=["onTrades"], simulate=simulate)
    assert editor.stopped("function breakpoint") == [("onTrades", 4)]
    assert "trades/sum" in editor.ask("threads")["threads"][1]["name"]
    batch = editor.members(editor.scope("Batch"))["batch"]
    assert editor.values(batch) == {"sym": '["A","B"]', "qty": "[3,4]"}
    # A script waits one second for a handler that is only slow.
    with pytest.raises(subprocess.TimeoutExpired):
        editor.process.wait(timeout=0.1 if simulate else 1.2)
    assert editor.step("next") == [("onTrades", 5)]
    assert editor.step("next") == [("<script>", 9)]
    status, output = editor.resume()
    assert (status, output.split()[-2]) == (0, "[7]")
    assert (output.split()[-1] == "2024.01.01T00:00:00.000") == simulate


def test_an_error_in_a_job_stops_with_its_frames(editor):
    editor.launch('def f(a) {\n b = a + 1\n throw "bad"\n}\ntry { f(0) } catch (e) {}\nsubmitJob("j", "", f, 41);\n')
    assert editor.stopped("exception") == [("f", 3)]
    assert editor.ask("exceptionInfo", threadId=editor.thread)["description"] == "bad"
    assert editor.evaluate("b") == "42"
    assert editor.resume()[0] == 1
    assert any(category == "stderr" and "bad" in text for category, text in editor.output)


def test_an_endless_loop_and_an_endless_evaluation_can_be_stopped(editor):
    editor.launch("n = 0\nprint(n)\ndo {\n n += 1\n} while (true)\n")
    editor.wait("output")
    editor.ask("pause", threadId=1)
    editor.stopped("pause")
    responses = queue.Queue()
    editor.channel.send_request("evaluate", {"expression": "print(1); do {} while (true)"}).on_response(responses.put)
    editor.wait("output")
    editor.ask("cancel")
    assert not responses.get(timeout=30).success
    assert editor.step("next") == [("<script>", 4)]
    editor.ask("terminate")
    assert editor.finish()[0] == 130


def test_the_script_runs_in_the_directory_of_the_launch(editor):
    folder = editor.directory / "a folder é"
    folder.mkdir()
    (folder / "rows.csv").write_text("a\n5\n")
    (folder / "main.dos").write_text('t = loadText("rows.csv")\nprint(t.a)\n')
    editor.ask("initialize", adapterID="weir")
    assert "cannot enter" in editor.refusal("launch", program=str(folder / "main.dos"), cwd=str(folder / "rows.csv"))
    editor.ask("launch", program="main.dos", cwd=folder.name)
    editor.set_breakpoints(folder / "main.dos", [{"line": 2}])
    editor.ask("configurationDone")
    assert editor.stopped("breakpoint") == [("<script>", 2)]
    assert editor.frames[0]["source"]["path"] == str(folder / "main.dos")
    assert editor.resume() == (0, "[5]\n")


def test_the_standard_files_of_the_script_are_not_those_of_the_protocol(editor):
    editor.launch('saveText(table(1 as a), "/dev/stdout")\nprint(size(file("/dev/stdin").readLines()))\n')
    assert editor.finish() == (0, "0\n")


def test_a_run_without_debugging_ignores_later_breakpoints(editor):
    editor.launch('def f() {\n return 2\n}\nprint(1)\nsleep(300)\nsubmitJob("j", "", f);\n', noDebug=True)
    editor.wait("output")
    editor.set_breakpoints("main.dos", [{"line": 2}])
    assert editor.finish()[0] == 0


def test_bad_messages_get_errors(editor):
    assert "`initialize` comes first" in editor.refusal("threads")
    for body in [b"{", b"[]", b'{"seq":"1","type":"request"}', b"[" * 100_000]:
        os.write(editor.process.stdin.fileno(), b"Content-Length: %d\r\n\r\n" % len(body))
        editor.process.stdin.write(body)
        assert "ignored" in editor.wait("output")["output"]
    editor.ask("initialize", adapterID="weir")
    assert "not stopped" in editor.refusal("next", threadId=1)
    assert "no request" in editor.refusal("dance")
    assert "`program`" in editor.refusal("launch", program=7)
    assert "none.dos" in editor.refusal("launch", program="none.dos")
    assert "`source`" in editor.refusal("setBreakpoints")
    (editor.directory / "a.dos").write_text("x = 1\n")
    wanted = [{"line": -(2**63)}, {"line": 2**63 - 1}, {}, {"line": 1, "condition": "x = ("}]
    assert [answer["verified"] for answer in editor.set_breakpoints("a.dos", wanted)] == [False] * 4


def test_the_adapter_ends_with_its_input_while_the_script_is_stopped(tmp_path):
    editor = Editor(tmp_path)
    try:
        editor.launch(HANDLER, functions=["onTrades"])
        editor.stopped("function breakpoint")
        editor.process.stdin.close()
        assert editor.process.wait(timeout=4) == 0
    finally:
        editor.process.kill()


def test_a_breakpoint_in_a_state_function_has_a_remark(editor):
    script = "@state\ndef f(x) {\n  return deltas(x)\n}\ndef g(x) {\n  return x\n}\n"
    [[inside, outside]] = editor.launch(script, {"main.dos": [{"line": 3}, {"line": 6}]})
    assert "does not stop here" in inside["message"] and "message" not in outside


def test_a_signal_after_the_run_is_a_normal_end(tmp_path):
    editor = Editor(tmp_path)
    editor.launch("1")
    editor.wait("terminated")
    editor.process.send_signal(signal.SIGINT)
    assert editor.process.wait(timeout=30) == 0


def test_all_members_are_listed_as_unicode(editor):
    editor.launch('v = 1..1500\nb = base64Decode("Yf9i")\nprint(1)\n', {"main.dos": [{"line": 3}]})
    editor.stopped("breakpoint")
    variables = editor.members(editor.scope("Session"))
    assert len(editor.members(variables["v"])) == 1500
    assert "a\ufffdb" in variables["b"]["value"]


def test_cancel_ends_only_the_named_request(editor):
    editor.launch("print(0)\n", {"main.dos": [{"line": 1}]})
    editor.stopped("breakpoint")
    responses = queue.Queue()

    def send(expression):
        request = editor.channel.send_request("evaluate", {"expression": expression})
        request.on_response(responses.put)
        return request.seq

    running = send('print(1); do { sleep(5) } while (!exists("gate")); print(2); do { sleep(5) } while (true)')
    editor.wait("output")
    waiting = send("1")
    editor.ask("cancel", requestId=1)
    editor.ask("cancel", requestId=waiting)
    (editor.directory / "gate").touch()
    assert editor.wait("output")["output"] == "2\n"
    editor.ask("cancel", requestId=running)
    answers = [responses.get(timeout=30) for _ in range(2)]
    assert [(one.request.seq, one.body.reason) for one in answers] == [(waiting, "cancelled"), (running, "cancelled")]
