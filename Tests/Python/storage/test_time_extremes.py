"""The extremes of time columns in the manifests of `dfs://` tables."""

import shutil
from pathlib import Path

from damaged_home import succeed, weir

SAMPLES = Path(__file__).parents[2] / "StoredFormats"


def run(home, script):
    return succeed("--home", str(home), "-c", 't = loadTable("dfs://d", `t)\n' + script).split()


def test_the_sample_opens_and_a_query_needs_only_the_files_of_its_times(tmp_path):
    shutil.unpack_archive(SAMPLES / "time-extremes/home.tar.gz", tmp_path)
    assert run(tmp_path, "exec id from t where ts < 2024.01.02; exec id from t where clock > 09:34m") == [
        "[1,7]",
        "[7,6]",
    ]
    shutil.rmtree(tmp_path / "dfs/d/1")
    assert run(tmp_path, "exec id from t where date(ts) >= 2024.01.05") == ["[5,6]"]


def test_a_time_that_does_not_fit_a_conversion_is_null_and_warns_once(tmp_path):
    table = """t = table(0 0 1 1 as part, 1..4 as id, 2024.01.01 2024.01.02 2024.06.01 9999.12.31 as due)
        t = database("dfs://d", VALUE, 0..1).createPartitionedTable(t, `t, `part).append!(t)
        exec id from t where datetime(due) > 2024.03.01T00:00:00"""
    done = weir("--home", tmp_path, "-c", table)
    assert (done.stdout.split(), done.stderr.count("warning")) == (["[3]"], 1)
    assert run(tmp_path, "exec id from t where datetime(due) < 2024.03.01T00:00:00") == ["[1,2,4]"]
