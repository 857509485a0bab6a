"""The machine code of hot loops, seen from outside: its pages, its settings, Ctrl-C, simulated time and the profile."""

import contextlib
import ctypes
import os
import platform
import signal
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from conftest import BINARY, Server

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="other processors run the interpreter")

ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "WEIR_EXECUTION_MODE"}
SECRET = 0x1122334455667788
# The loop is hot in the normal mode too.
HOT = f"""def hot() {{ s = 0l; for (i in 0:300000) {{ s = (s ^ {SECRET}l) % 1000003 + i }}; return s }}"""
PAUSE = '\n;\nprint("pause")\nline = keyboard.readLine()\ngo\n'
PR_SET_MDWE = 65


def expected() -> str:
    total = 0
    for turn in range(300000):
        total = (total ^ SECRET) % 1000003 + turn
    return str(total)


def generated_pages(pid: int) -> list[range]:
    """The executable memory of a process that belongs to no file. None of its memory may also be writable."""
    lines = [line.split() for line in Path(f"/proc/{pid}/maps").read_text().splitlines()]
    assert not [line for line in lines if "wx" in line[1]]
    ends = [line[0].split("-") for line in lines if "x" in line[1] and len(line) == 5]
    return [range(int(start, 16), int(end, 16)) for start, end in ends]


def command(folder: Path, script: str, setting: str = "", *options: str) -> list[Any]:
    (folder / "weir.cfg").write_text(setting)
    (folder / "loop.dos").write_text(script)
    return [BINARY, "--no-init", "--home", "home", "--config", "weir.cfg", *options, "loop.dos"]


def run(folder: Path, script: str, setting: str = "", *options: str, **more: Any) -> subprocess.CompletedProcess[str]:
    words = command(folder, script, setting, *options)
    return subprocess.run(words, cwd=folder, env=ENVIRONMENT, text=True, capture_output=True, timeout=120, **more)


@contextlib.contextmanager
def stepping(folder: Path, steps: list[str], setting: str = "") -> Iterator[tuple[int, Callable[[], str]]]:
    """Gives the id of a process, and a function that lets it run its next step and returns the output."""
    script = 'keyboard = file("/dev/stdin")' + PAUSE + "".join(step + PAUSE for step in steps)
    words, pipe = command(folder, script, setting), subprocess.PIPE
    with subprocess.Popen(words, cwd=folder, env=ENVIRONMENT, text=True, stdin=pipe, stdout=pipe) as child:

        def output() -> str:
            lines = []
            while (line := child.stdout.readline()) != "pause\n":
                assert line, "the process has ended"
                lines.append(line)
            return "".join(lines).strip()

        def step() -> str:
            print(file=child.stdin, flush=True)
            return output()

        try:
            output()
            yield child.pid, step
        finally:
            child.kill()


def test_pages_have_no_constant_and_end_with_their_function(tmp_path: Path) -> None:
    with stepping(tmp_path, [HOT + "\nprint(string(hot()))", 'undef("hot", DEF)']) as (pid, step):
        assert generated_pages(pid) == []
        assert step() == expected()
        (pages,) = generated_pages(pid)
        with open(f"/proc/{pid}/mem", "rb", buffering=0) as memory:
            memory.seek(pages.start)
            code = memory.read(len(pages))
        assert any(code)
        for constant in [SECRET % 2**32, SECRET >> 32, 1000003, 300000]:
            assert struct.pack("<I", constant) not in code
        step()
        assert generated_pages(pid) == []


@pytest.mark.parametrize("setting", ["machineCode=off", "disabledShortcuts=machineCode"])
def test_a_setting_turns_it_off(tmp_path: Path, setting: str) -> None:
    with stepping(tmp_path, [HOT + "\nprint(string(hot()))"], setting) as (pid, step):
        assert step() == expected()
        assert generated_pages(pid) == []


def test_a_wrong_setting_is_an_error(tmp_path: Path) -> None:
    result = run(tmp_path, "1", "machineCode=yes")
    assert result.returncode != 0
    assert "weir.cfg:1: machineCode is off, local or all, got `yes`" in result.stderr


@pytest.mark.parametrize("setting, has_code", [("", False), ("machineCode=all", True)])
def test_a_client_needs_the_operator(server: Server, tmp_path: Path, setting: str, has_code: bool) -> None:
    (tmp_path / "server.cfg").write_text(setting)
    server.start("--config", "server.cfg")
    (client := tmp_path / "client").mkdir()
    call = f"c = xdb('127.0.0.1', {server.port})\nprint(string(c('{HOT}; hot()')))"
    with stepping(client, [call]) as (_, step):
        assert step() == expected()
        assert bool(generated_pages(server.process.pid)) == has_code


def test_the_interpreter_runs_where_the_system_forbids_code(tmp_path: Path) -> None:
    def forbid() -> None:
        if ctypes.CDLL(None).prctl(PR_SET_MDWE, *map(ctypes.c_ulong, [1, 0, 0, 0])) != 0:
            raise OSError("the kernel cannot forbid executable memory")

    try:
        result = run(tmp_path, HOT + "\nprint(string(hot()))", "", "--profile", preexec_fn=forbid)
    except subprocess.TimeoutExpired:
        raise
    except subprocess.SubprocessError:
        pytest.skip("needs Linux 6.3")
    assert (result.returncode, result.stdout.strip()) == (0, expected())
    assert "this system does not run generated code" in result.stderr


def test_ctrl_c_ends_an_endless_loop(tmp_path: Path) -> None:
    words = command(tmp_path, "s = 0l\ndo { s += 1 } while (true)")
    with subprocess.Popen(words, cwd=tmp_path, env=ENVIRONMENT, text=True, stderr=subprocess.PIPE) as child:
        try:
            while not generated_pages(child.pid):
                assert child.poll() is None
                time.sleep(0.01)
            child.send_signal(signal.SIGINT)
            assert "interrupted" in child.communicate(timeout=60)[1]
        finally:
            child.kill()


@pytest.mark.optimised
def test_simulated_time_passes_as_in_the_interpreter(tmp_path: Path) -> None:
    script = "start = now(); s = 0l; for (i in 0:3500) { for (j in 0:1000) s += j }; print(string(now() - start))"
    for setting in ["machineCode=off", ""]:
        assert run(tmp_path, script, setting, "--simulate").stdout.strip() == "3000"


def test_the_profile_names_the_obstacles(tmp_path: Path) -> None:
    script = """v = take(1.5 NULL, 300000); s = 0l
        for (i in 0:400000) s += i
        for (i in 0:300000) {
            x = v[i] * 2
        }
        for (i in 0:3000) {
            s += i
            name = string(i)
        }
        for (i in 0:2000) s += i
        """
    table = run(tmp_path, script, "", "--profile").stderr.split("\n\n")[-1]
    assert [" ".join(line.split()) for line in table.splitlines() if not line.startswith("weir:")] == [
        "loop machine code obstacle",
        "loop.dos:2 yes none",
        "loop.dos:3 no loop.dos:4 often meets a null or another special case: x = v[i] * 2",
        "loop.dos:6 no loop.dos:8 is not compiled: name = string(i)",
        "loop.dos:10 no too few turns",
    ]
