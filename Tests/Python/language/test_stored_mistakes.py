"""Stored definitions load and start although they would be refused as new ones."""

import tarfile
from pathlib import Path

from test_notices import weir

SAMPLE = Path(__file__).parents[2] / "StoredFormats/refused/home.tar.gz"
SCRIPT = """[size(getFunctionViews()), seven(), cutoff(false)]
try { cutoff(true) } catch (failure) { print("refused") }
t = loadTable("dfs://p", `t); n = tableInsert(t, table([2024.01.06] as day, [3] as v)); exec v from t order by v
startStreamGraph("g"); appendOrcaStreamTable("ticks", table([`a] as sym, [3] as qty))
startStreamGraph("h"); appendOrcaStreamTable("beats", table(timestamp(300 1100) as time, 4 8 as qty))
flushStreaming(); exec total from orca_table.totals; exec n * 100 + total from orca_table.bars
insert into d.m values ('2024-05-02', 2); exec v from d.early; exec v from d.copies
"""


def test_stored_definitions_load_and_start(tmp_path: Path) -> None:
    with tarfile.open(SAMPLE) as sample:
        sample.extractall(tmp_path, filter="data")
    done = weir(tmp_path, SCRIPT)
    assert done.stdout.split() == ["[3,7,5]", "refused", "[1,2,3]", "[2,5]", "[307]", "[1,2]", "[2]"], done.stderr
