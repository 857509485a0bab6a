"""The example as a program, which starts and ends its own cluster."""

import os
import subprocess
import sys
from pathlib import Path

import weir


def test_the_replay_of_a_year():
    environment = {**os.environ, "PYTHONPATH": str(Path(weir.__file__).parents[1])}
    command = [sys.executable, Path(__file__).parents[2] / "examples/dask_replay.py"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith("52560 factors, equal")
