"""A restart after a kill finds a write that is not durable yet. It must not lose that write at a later power cut."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from process import BINARY


@pytest.mark.skipif(not shutil.which("cc"), reason="the recorder of writes needs a C compiler")
def test_a_skipped_write_becomes_durable() -> None:
    power = Path(__file__).parents[1] / "Power/power.py"
    command = [sys.executable, "-B", power, BINARY, "first-copy", "--mode", "killed", "--seed", "1"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
