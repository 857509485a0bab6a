"""The history test of time-series databases. `test_series.py` describes it."""

import sys
from pathlib import Path

# The rules of windows come from `Tests/Python/trigger_model.py`.
sys.path.append(str(Path(__file__).parents[2] / "Python"))
