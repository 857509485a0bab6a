"""The extremes of time columns in the manifests of `dfs://` tables."""

import shutil
from pathlib import Path

from damaged_home import succeed

SAMPLES = Path(__file__).parents[1] / "StoredFormats"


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
