"""The counts of DolphinDB's tutorials in the README and the manual are those of the table of states."""

import subprocess
import sys
from pathlib import Path


def test_the_pages_have_the_counts_of_the_table() -> None:
    script = Path(__file__).parents[2] / "Tutorials/counts.py"
    result = subprocess.run([sys.executable, "-B", script], capture_output=True, text=True, timeout=60)
    assert result.returncode == 0, result.stdout + result.stderr
