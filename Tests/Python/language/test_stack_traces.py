"""An error keeps its location and its callers on every way, and the errors of a module are reported once."""

import signal
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from test_notices import weir

FUNCTIONS = "def inner(x) { return x + 1 2 3 }\ndef outer(x) { return inner(x) }\n"
AGAIN = "note: caught, and thrown again here"


@pytest.mark.parametrize(
    ("statement", "note"),
    [
        ('getJobReturn(submitJob("a", "a", outer, 1 2), true)', ""),
        ("peach(outer, [1 2, 3 4])", ""),
        ("mr(sqlDS(<select * from table(1 2 as a)>), t -> outer(t.a))", ""),
        ("try { outer(1 2) } catch (e) { throw e }", AGAIN),
        ('try { outer(1 2) } catch (e) { try { 1 2 + 1 2 3 } catch (other) {}; throw "step 1: " + e[1] }', AGAIN),
        ("for (i in 0:2) { try { outer(1 2) } catch (e) { failure = e } }; throw failure", AGAIN),
        ('def job() { try { outer(1 2) } catch (e) { throw e } }; getJobReturn(submitJob("a", "a", job), true)', AGAIN),
    ],
)
def test_an_error_keeps_its_stack_trace(tmp_path: Path, statement: str, note: str) -> None:
    run = weir(tmp_path, FUNCTIONS + statement)
    assert run.returncode == 1 and run.stderr.startswith("-c:1:23: "), run.stderr
    assert "    in inner, called at line 2\n    in outer" in run.stderr
    assert note in run.stderr and run.stderr.count("note:") == bool(note)


def test_another_error_in_a_handler_has_its_own_location(tmp_path: Path) -> None:
    run = weir(tmp_path, FUNCTIONS + 'try { outer(1 2) } catch (e) { throw "other" }')
    assert run.stderr.startswith("-c:3:32: user error: other\n") and "inner" not in run.stderr


def test_catch_gives_a_pair_and_the_trace_on_request(tmp_path: Path) -> None:
    script = "try { try { outer(1 2) } catch (e) { throw e } } catch (f) { print(typestr(f), f[0], errorTrace(f)) }"
    lines = weir(tmp_path, FUNCTIONS + script).stdout.splitlines()
    assert lines[:2] == ["STRING PAIR", "USER"] and lines[2].startswith("-c:1:23: user error: `+` needs vectors")
    assert "    in inner, called at line 2" in lines
    assert "must be one of the last 16 errors" in weir(tmp_path, 'errorTrace("USER":"never thrown")').stderr


@pytest.mark.parametrize("work", ["do { x = 1 } while (true)", "sleep(60000)"])
def test_ctrl_c_shows_the_callers(tmp_path: Path, work: str) -> None:
    script = f'def inner() {{ print("ready"); {work} }}\ndef outer() {{ inner() }}\nouter()'
    command = [BINARY, "--home", tmp_path, "-c", script]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "ready\n"
        process.send_signal(signal.SIGINT)
        errors = process.communicate(timeout=30)[1]
    assert process.returncode == 130
    assert errors.endswith("    in inner, called at line 2\n    in outer, called at line 3\n")


@pytest.mark.parametrize("options", [(), ("--check",)], ids=["run", "check"])
@pytest.mark.parametrize(
    ("definition", "text"),
    [("def f(x) { return xx }", "token xx"), ("def f(x) { return (x }", "syntax"), ("def f(x { return x }", "syntax")],
)
def test_a_mistake_in_a_module_is_reported_once(
    tmp_path: Path, definition: str, text: str, options: tuple[str, ...]
) -> None:
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/base.dos").write_text(f"module base\n{definition}\ndef g(x) {{ return f(x) }}\n")
    (tmp_path / "modules/upper.dos").write_text("module upper\nuse base\ndef h(x) { return base::g(x) }\n")
    (tmp_path / "main.dos").write_text("use base\nuse upper\nf(1) + base::g(2) + h(3) + upper::h(4)\nmisspelt(5)\n")
    run = subprocess.run([BINARY, *options, "main.dos"], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    reports = [
        line for line in (run.stdout + run.stderr).splitlines() if ".dos:" in line and not line.endswith(" here")
    ]
    assert len(reports) == 2, reports
    assert any("base.dos:2:" in line and text in line for line in reports)
    assert any("main.dos:4:1" in line and "misspelt" in line for line in reports)
