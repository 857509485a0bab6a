"""The debugger in a terminal, the profiler and coverage."""

import os
import pty
import re
import select
import shutil
import signal
import subprocess

import pytest

from conftest import BINARY

STREAM = """share streamTable(1:0, [`qty], [INT]) as trades
def onTrades(msg) {
    total = sum(msg.qty)
    %s
}
topic = subscribeTable(tableName="trades", actionName="sum", handler=onTrades, msgAsTable=true)
"""


@pytest.fixture
def weir(tmp_path):
    def run(*words, script=None, commands=""):
        if script is not None:
            (tmp_path / "a.dos").write_text(script)
        return subprocess.run(
            [BINARY, *words], cwd=tmp_path, input=commands, text=True, capture_output=True, timeout=60
        )

    return run


def answers(result):
    """The text after each command of the debugger."""
    return [part.partition("\n")[2].strip() for part in result.stdout.split("(debug)")[1:]]


def test_a_method_sees_its_attributes_and_a_lambda_its_captures(weir):
    script = """class Box {
    n :: INT
    def Box(first) { n = first }
    def add(v) {
        return each(def(x) {
            return x + v[0]
        }, v) + n
    }
}
print(Box(100).add(1 2))
"""
    commands = "b Box::add\nb 6 if x == 2\nc\np n\nn + 1\nc\nw\nlocals\nx = 50\nup\np n\nc\n"
    found = answers(weir("--debug", "a.dos", script=script, commands=commands))
    assert found[3:5] == ["100", "101"]
    assert found[6].split("\n") == ["a.dos:10 in <script>", "  a.dos:5 in Box::add", "> a.dos:6 in <lambda>"]
    assert found[7] == "x = 2\nv = [1,2]"
    assert found[-2:] == ["100", "[102,151]"]


def test_a_loop_in_one_line_stops_in_each_turn(weir):
    script = "s = 0\nfor (i in 1..1000) s += i\nprint(s)\n"
    found = answers(weir("--debug", "a.dos", script=script, commands="n\nn\nb 2 if i == 900\nc\np s\nc\n"))
    assert found[-2:] == ["404550", "500500"]


def test_a_breakpoint_stops_jobs_and_parallel_calls_but_no_evaluation(weir):
    script = (
        'def f(x) {\n return x * 2\n}\nprint(getJobReturn(submitJob("j", "", f, 4), true))\nprint(peach(f, 1..3))\n'
    )
    commands = 'b f\nc\npeach(f, 5 6)\ngetJobReturn(submitJob("k", "", f, 7), true)\nc\nc\nc\nc\n'
    result = weir("--debug", "a.dos", script=script, commands=commands)
    found = answers(result)
    assert found[1].startswith("Breakpoint 1 in the job `j`") and found[2:4] == ["[10,12]", "14"]
    assert (found[-1], result.returncode) == ("[2,4,6]", 0)


@pytest.mark.parametrize("options", [[], ["--simulate"]])
def test_an_evaluation_can_wait_for_another_task(weir, options):
    script = 'def f() {\n sleep(200)\n return 7\n}\nid = submitJob("j", "", f)\nx = 1\n'
    result = weir(*options, "--debug", "a.dos", script=script, commands="b 6\nc\ngetJobReturn(id, true)\nc\n")
    assert (answers(result)[2], result.returncode) == ("7", 0)


def test_a_function_view_is_debugged_and_counted(weir, tmp_path):
    script = "def f(a) {\n x = a + 1\n return x\n}\naddFunctionView(f)\nprint(f(1))\n"
    found = answers(weir("--home", "a", "--debug", "a.dos", script=script, commands="b 3\nc\nx\nc\n"))
    assert found[2:] == ["2", "2"]
    weir("--home", "b", "test", "--coverage", "a.dos", script='@testing: case="a"\n' + script)
    assert {"FNDA:1,f", "DA:3,1", "DA:4,1"} <= set((tmp_path / "lcov.info").read_text().split())
    assert "DA:2," not in (tmp_path / "lcov.info").read_text()


def test_a_view_keeps_its_rights_under_the_debugger(weir):
    script = """share table(5 as a) as t
def peek() { return exec a from objByName("t") }
addFunctionView(peek)
createUser("u", "password1")
deny("u", TABLE_READ, "t")
grant("u", VIEW_EXEC, "peek")
login("u", "password1")
print(peek())
print(exec a from t)
"""
    result = weir("--home", "a", "--debug", "a.dos", script=script, commands="c\nc\n")
    assert result.stdout.count("[5]") == 1 and "a.dos:9" in result.stderr


def test_the_end_of_the_commands_ends_the_script(weir):
    result = weir("--debug", "-c", "x = 1\ntry { print(x) } catch (e) { print(2) }", commands="n\n")
    assert result.returncode == 130 and not re.search(r"^[12]$", result.stdout, re.M)


def test_quitting_in_a_handler_is_no_failure(weir):
    script = STREAM % "x = 1" + "insert into trades values(1)\n"
    assert weir("--debug", "a.dos", script=script, commands="b onTrades\nc\nq\n").returncode == 130
    assert weir("--debug", "-c", "x = 1 2 + 1 2 3", commands="c\nq\n").returncode == 1


def test_mistakes_in_commands_leave_the_script_stopped(weir):
    commands = "b 99\nb none.dos:1\nb 1 if x = 1\nb 1x\nclear 7\nup\nbatch\n1 +* 2\nc\n"
    found = answers(weir("--debug", "a.dos", script="print(5)\n", commands=commands))
    assert all(answer.startswith("error: ") for answer in found[:-1]) and found[-1] == "5"


@pytest.mark.parametrize(
    "words",
    [
        "--debug",
        "--debug serve",
        "--debug --json a.dos",
        "--debug --profile a.dos",
        "--profile serve",
        "--profile-stacks a.dos a.dos",
        "test --coverage=a.dos a.dos",
        "--profile test --coverage a.dos",
    ],
)
def test_options_that_do_not_fit_are_refused(weir, tmp_path, words):
    assert weir(*words.split(), script="1\n").returncode == 2
    assert (tmp_path / "a.dos").read_text() == "1\n"


class Terminal:
    def __init__(self, directory, *options):
        self.descriptor, other = pty.openpty()
        environment = {**os.environ, "HOME": str(directory), "TERM": "dumb", "PAGER": ""}
        self.process = subprocess.Popen(
            [BINARY, *options], cwd=directory, env=environment, stdin=other, stdout=other, stderr=other
        )
        os.close(other)
        self.unread = ""
        self.expect("weir> ")

    def expect(self, text):
        while text not in self.unread:
            assert select.select([self.descriptor], [], [], 30)[0], self.unread
            self.unread += os.read(self.descriptor, 1 << 16).decode().replace("\r", "")
        before, _, self.unread = self.unread.partition(text)
        return before

    def enter(self, line, prompt="weir> "):
        os.write(self.descriptor, line.encode() + b"\n")
        return self.expect(prompt).partition("\n")[2].strip()

    def debug(self, line):
        return self.enter(line, "(debug) ")


@pytest.fixture
def terminal(tmp_path, request):
    terminal = Terminal(tmp_path, *getattr(request, "param", []))
    yield terminal
    terminal.process.kill()
    terminal.process.wait()
    os.close(terminal.descriptor)


def test_the_prompt_opens_the_last_error(terminal):
    assert "no statement has failed" in terminal.enter(".debug")
    terminal.enter('def inner(d) { k = d["a"] + 1; throw "bad" }')
    terminal.enter('def outer(x) { return inner({"a": x}) }')
    terminal.enter("outer(4)")
    terminal.enter("try { outer(8) } catch (e) {}")
    assert "in inner" in terminal.debug(".debug")
    assert terminal.debug("locals") == "d = {a: 4}\nk = 5"
    terminal.debug("up")
    assert terminal.debug("x * 10") == "40"
    terminal.enter("q")
    terminal.enter('id = submitJob("j", "", outer, 6); sleep(50)')
    terminal.enter("getJobReturn(id, true)")
    assert "the job `j`" in terminal.debug(".debug")
    assert terminal.debug('d["a"] + k') == "13"


def test_an_error_keeps_its_frames_through_catch_and_jobs(terminal):
    terminal.enter('def inner(x) { for (i in 1..400) { k = x * i; if (i == 400) throw "bad" } }')
    terminal.enter("def again(x) { try { inner(x) } catch (e) { try { 1 2 + 1 2 3 } catch (f) {}; throw e } }")
    terminal.enter('def longer(x) { try { inner(x) } catch (e) { throw "step 1: " + e[1] } }')
    terminal.enter("def waiter(id) { try { getJobReturn(id, true) } catch (e) { throw e } }")
    terminal.enter('a = submitJob("a", "", inner, 3); b = submitJob("b", "", inner, 4); sleep(200)')
    for statement, k, functions in [
        ("longer(2)", "800", ["longer", "inner"]),
        ("getJobReturn(a, true)", "1200", ["inner"]),
        ("getJobReturn(b, true)", "1600", ["inner"]),
        ("getJobReturn(b, true)", "1600", ["inner"]),
        ('getJobReturn(submitJob("c", "", waiter, a), true)', "1200", ["waiter", "inner"]),
        ("again(5)", "2000", ["again", "inner"]),
    ]:
        terminal.enter(statement)
        terminal.debug(".debug")
        assert terminal.debug("k") == k, statement
        assert re.findall(r" in (\S+)", terminal.debug("where")) == ["<script>", *functions], statement
        terminal.enter("q")


def test_a_caught_error_keeps_no_variables(terminal):
    terminal.enter('def f() { h = file("open.txt", "w"); throw "bad" }')
    terminal.enter("try { f() } catch (e) {}")
    # `.cd` refuses to leave a file that is open.
    assert terminal.enter(".cd /") == ""


@pytest.mark.parametrize("terminal", [["--profile"]], indirect=True)
def test_the_profile_tells_the_entries_of_the_prompt_apart(terminal):
    terminal.enter("x = 1")
    terminal.enter("sleep(100)")
    assert re.search(r"<input>:1 +$", terminal.enter(".quit", "sleep(100)") + " ")


def test_the_prompt_debugs_what_was_defined_before(terminal, tmp_path):
    (tmp_path / "a.dos").write_text(STREAM % 'if (total > 10) throw "too large"')
    terminal.enter(".read a.dos")
    os.write(terminal.descriptor, b"insert into trades values(20 30)\n")
    terminal.expect("in onTrades")
    assert "20" in terminal.debug(".debug")
    assert terminal.debug("total") == "50"
    terminal.enter("c")
    assert terminal.enter(".break a.dos:4") == "Breakpoint 1 at a.dos:4"
    assert "in the handler of" in terminal.debug("insert into trades values(1 2)")
    assert terminal.debug("total") == "3"
    terminal.enter("c")
    terminal.enter('def later() { sleep(300); insert into trades values(4) }; submitJob("j", "", later);')
    terminal.expect("waiting at a breakpoint")
    terminal.debug(".debug")
    assert terminal.debug("total") == "4"
    terminal.enter("c")
    terminal.enter(".unbreak")
    terminal.debug(".debug onTrades(table(5 6 as qty))")
    assert "a.dos:3 in onTrades" in terminal.debug("s")
    assert "interrupted" in terminal.enter("q")
    assert terminal.enter("size(trades)") == "5"


def test_ctrl_c_pauses_the_script_and_interrupts_an_evaluation(terminal):
    terminal.debug(".debug n = 0; print(`go + `ing); do { n += 1 } while (true)")
    terminal.enter("c", "going")
    terminal.process.send_signal(signal.SIGINT)
    assert "Paused in the script" in terminal.expect("(debug) ")
    terminal.enter("print(`go + `ing); sleep(100000)", "going")
    terminal.process.send_signal(signal.SIGINT)
    assert "interrupted" in terminal.expect("(debug) ")
    assert terminal.debug("1 + 1") == "2"
    terminal.enter("q")


def test_the_profile_has_the_lines_of_handlers_jobs_and_loops(weir, tmp_path):
    script = STREAM % "sleep(150)" + (
        "def slow() {\n for (i in 1..300) {\n  x = i + 1\n  if (i == 290)\n   sleep(150)\n }\n}\n"
        'id = submitJob("j", "", slow)\ninsert into trades values(1)\nprint(7)\n'
    )
    result = weir("--profile-stacks", "out/stacks.txt", "a.dos", script=script)
    assert (result.returncode, result.stdout) == (0, "7\n")
    for name in ["onTrades", "slow", "a.dos:4", "a.dos:11"]:
        assert float(re.search(rf"^ *([\d.]+) +[\d.]+ +[\d.]+ +{name} ", result.stderr, re.M)[1]) > 50, result.stderr
    stacks = dict(line.rsplit(" ", 1) for line in (tmp_path / "out/stacks.txt").read_text().splitlines())
    assert int(stacks["onTrades (a.dos:4)"]) > 50_000


def test_tools_change_no_result(weir):
    script = """def depth(n) { return n == 0 ? 0 : 1 + depth(n - 1) }
def half(x): x \\ 2
s = 0
for (i in 1..400) {
    if (i % 3 == 0) continue
    else if (i > 390) break
    do {
        s += half(i)
    } while (false)
}
try { transaction { half("a") } } catch (e) { s += 1 }
@testing: case="sum"
assert [s, depth(600)] == [25351, 600]
"""
    for words in [["test"], ["--profile", "test"], ["test", "--coverage"]]:
        assert weir(*words, "a.dos", script=script).returncode == 0


def test_coverage_counts_the_lines_of_all_files_and_sessions(weir, tmp_path):
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/m.dos").write_text(
        "module m\ndef sign(x) {\n if (x < 0) {\n  return -1\n }\n return 1\n}\ndef unused() {\n return 0\n}\n"
    )
    (tmp_path / "b.dos").write_text('use m\n@testing: case="b"\ngetJobReturn(submitJob("j", "", m::sign, 1), true)\n')
    script = 'use m\n@testing: case="a"\nfor (i in 1..500) x = m::sign(i)\n'
    result = weir("test", "--coverage", "a.dos", "b.dos", script=script)
    assert re.search(r"modules/m.dos +2 of 4 +50 % +4, 9\n", result.stdout), result.stdout
    record = (tmp_path / "lcov.info").read_text().split("modules/m.dos\n")[1].split()
    assert record[:-1] == [
        *["FN:2,m::sign", "FN:8,m::unused", "FNDA:501,m::sign", "FNDA:0,m::unused", "FNF:2", "FNH:1"],
        *["DA:3,501", "DA:4,0", "DA:6,501", "DA:9,0", "LF:4", "LH:2"],
    ]
    if shutil.which("genhtml"):
        subprocess.run(["genhtml", "-q", "-o", "html", "lcov.info"], cwd=tmp_path, check=True, timeout=60)
        assert "m.dos" in "".join(page.read_text() for page in tmp_path.glob("html/**/index.html"))


def test_coverage_counts_the_lines_that_an_engine_compiles(weir):
    script = """@state
def change(x, isRatio) {
  if (isRatio) {
    return ratios(x)
  }
  return deltas(x)
}
@testing: case="a"
t = table(1:0, `k`x, [SYMBOL, DOUBLE])
e = createReactiveStateEngine("e", <change(x, false)>, t, t, `k)
"""
    result = weir("test", "--coverage", "a.dos", script=script)
    assert re.search(r"a.dos .* % +4\n", result.stdout), result.stdout
