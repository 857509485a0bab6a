"""An engine resumes from a snapshot that fits its states, and refuses any other without changing it."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/joins"
ENGINES = (SAMPLE / "engines.dos").read_text()
REST = "feed(10:20); for (output in outputs.values()) print(output.v)"
SHAPES = [("mavg(x, 4)", "mavg(x, 2)"), ("cumsum(x)", "mavg(x, 3)"), ("mavg(x, 4)", "cumavg(x)"), ("cumsum(x)", "x")]
MEANINGS = [("cumsum(x)", "cummax(x)"), ("0.25", "0.5"), ("50ms", "5s"), ("cumsum(x)", "cumsum(double(t))")]


def run(home, script):
    return subprocess.run([BINARY, "--home", home, "-c", script], capture_output=True, text=True)


def unpack(archive, home):
    subprocess.run(["tar", "-C", home, "-xzf", SAMPLE / archive], check=True)


@pytest.mark.parametrize("archive", ["home7.tar.gz", "home8.tar.gz"])
def test_joins_resume_as_if_undisturbed(tmp_path, archive):
    whole = run(
        tmp_path / "whole", f"{ENGINES}feed(0:10); for (output in outputs.values()) {{ output.clear!() }}\n{REST}"
    )
    unpack(archive, tmp_path)
    resumed = run(tmp_path, ENGINES + REST)
    assert (resumed.returncode, resumed.stderr) == (0, "")
    assert resumed.stdout == whole.stdout and len(whole.stdout.splitlines()) == 7 and "[]" not in whole.stdout


def test_kept_rows_become_states(tmp_path):
    engines, clear = (SAMPLE / "../scans/engines.dos").read_text(), "for (t in (states, windows)) t.clear!()\n"
    rest = "feed(45:60); for (column in states.values() join [windows.a, windows.b]) print(column)"
    whole = run(tmp_path / "whole", f"{engines}feed(0:45); {clear}{rest}")
    assert len(whole.stdout.splitlines()) == 16 and "[]" not in whole.stdout
    unpack("../scans/home7.tar.gz", tmp_path)
    # The second process resumes from the snapshots that the first one has written.
    first = run(tmp_path, engines + "feed(30:45); states.values()")
    assert first.stdout == run(tmp_path / "other", f"{engines}feed(0:30); {clear}feed(30:45); states.values()").stdout
    resumed = run(tmp_path, engines + rest)
    assert (resumed.stdout, first.stderr, resumed.stderr) == (whole.stdout, "", "")


@pytest.mark.parametrize(
    ("archive", "edit"),
    [("home7.tar.gz", edit) for edit in SHAPES] + [("home8.tar.gz", edit) for edit in SHAPES + MEANINGS],
)
def test_an_edited_state_function_is_refused(tmp_path, archive, edit):
    unpack(archive, tmp_path)
    before = {path: path.read_bytes() for path in tmp_path.glob("snapshots/state*")}
    done = run(tmp_path, ENGINES.replace(*edit) + REST)
    assert done.returncode == 1 and "does not fit" in done.stderr and "remove the snapshot" in done.stderr
    assert before and before == {path: path.read_bytes() for path in before}


def test_an_edit_that_keeps_the_states_resumes(tmp_path):
    unpack("home8.tar.gz", tmp_path)
    script = ENGINES.replace("+ mavg", "+ 0 * (mavg").replace("50ms)", "50ms))")
    assert run(tmp_path, script + "feed(10:12); outputs.state.v").stdout == "[36,42]\n"
