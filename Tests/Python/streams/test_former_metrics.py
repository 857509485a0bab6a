"""Engines resume from the snapshots of release 0.5.0, in which metrics that printed alike shared a state."""

import os
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLE = Path(__file__).parents[2] / "StoredFormats/metrics"


def resume(home, row, mode="normal"):
    """Feeds one row. Returns the metrics in the output of each engine, and the notices."""
    script = (SAMPLE / "engines.dos").read_text()
    script += f"""for (engine in engines) appendMsg(engine, rows[{row}:{row + 1}], {row})
        for (name in `collided`spelt`kept) print(outputs[name].values()[2:].flatten())
        print(outputs.state.values()[1:].flatten())"""
    environment = {**os.environ, "WEIR_EXECUTION_MODE": mode}
    done = subprocess.run([BINARY, "--home", home, "-c", script], capture_output=True, text=True, env=environment)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines(), done.stderr.splitlines()


@pytest.mark.parametrize("mode", ["normal", "plain", "eager"])
def test_snapshots_of_the_release_resume_and_collisions_are_reported_once(tmp_path, mode):
    subprocess.run(["tar", "-C", tmp_path, "-xzf", SAMPLE / "home.tar.gz"], check=True)
    outputs, notices = resume(tmp_path, 5, mode)
    assert outputs[3] == "[7575,7575,2020,4040]"
    assert len(notices) == 2 and all("remove its snapshot" in notice for notice in notices)
    assert "`collided`" in notices[0] and "gave `blocks` the values of another metric" in notices[0]
    assert "`kept`" in notices[1] and "`percentile(qty, high)`" in notices[1]
    outputs, notices = resume(tmp_path, 6)
    # `blocks` has only the row since the upgrade, as the notice has said.
    assert outputs == ["[5,1,5000]", "[7575,7575,15150,50]", "[27.5,1625]", "[7576,7576,2001,4002]"]
    assert notices == []


def test_new_snapshots_keep_each_metric_apart(tmp_path):
    for row, mode in enumerate(["normal", "plain", "eager"] * 2):
        assert resume(tmp_path, row, mode)[1] == []
    assert resume(tmp_path, 6)[0] == [
        "[5,2,5000]",
        "[7575,7575,15150,50]",
        "[27.5,1625]",
        "[7576,7576,2001,4002]",
    ]


@pytest.mark.parametrize("metric", ["<cumsum(x * gain)>", "scaled(gain)", "makeCall(cumsum, expr(<x>, *, gain))"])
def test_a_snapshot_of_other_values_gives_a_notice(tmp_path, metric):
    def notices(gain):
        script = f"""gain = {gain}; x = rand(1.0, 1); t = table([1] as k, [1.0] as x)
            def scaled(factor) {{ return <cumsum(x * factor)> }}
            engine = createReactiveStateEngine("e", {metric}, t, table(1:0, `k`y, [INT, DOUBLE]), `k,
                snapshotDir="{tmp_path}", snapshotIntervalInMsgCount=1)
            appendMsg(engine, t, 0)"""
        return subprocess.run([BINARY, "-c", script], capture_output=True, text=True).stderr

    assert notices(1.5) == notices(1.5) == ""
    assert "snapshot" in notices(1.500000001)
