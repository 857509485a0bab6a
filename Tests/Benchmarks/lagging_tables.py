"""Times streams under tables that are loaded one after another, and partitioned windows on many meters.

usage: python lagging_tables.py WEIR [SCALE]

The loads have 1,000 tables of 4,000 rows, end with a read of all results, and run with `maxMemSize=0.25`. Each may
take ten times as long as the load alone. The meters are 10,000, with 100 readings each in batches of 1,000 rows.
Times are processor seconds. SCALE multiplies the numbers of tables.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

RATIO_MAX = 10
INTERVALS = "into o as select _wstart, count(*) n, avg(v) a from m interval(1m)"
LOADS = {
    "Weir's defaults": INTERVALS,
    "TDengine's defaults": "trigger window_close ignore expired 1 ignore update 1 " + INTERVALS,
}
METERS = "trigger window_close watermark 1s ignore expired {} into o as select _wstart, count(*) n, avg(v) a from m "
WINDOWS = {"interval(100s)": 0, "state_window(s)": 0, "count_window(10)": 1}
APPEND = "n = w.append!(table({} as name, 2024.01.01T00:00:00.000 + 10000l * ({}) as ts, {} as s, j * 0.5 as v))"


def seconds(weir: str, table_count: int, stream: str, load: str, settings: str = "") -> float:
    script = f"""create database d; use d; create stable m (ts timestamp, s int, v double) tags (g int);
        create table {" ".join(f"t{number} using m tags (0)" for number in range(table_count))};
        {f"create stream s {stream};" if stream else ""}
        w = seriesTable("m"); {load}
        {"r = select * from o; print(exec status from information_schema.ins_streams)" if stream else ""}"""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "load.dos").write_text(script)
        Path(folder, "weir.cfg").write_text(settings)
        before = sum(os.times()[2:4])
        command = [weir, "--home", "home", "--config", "weir.cfg", "load.dos"]
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=True)
        assert not stream or "ready" in done.stdout, done.stdout
        return sum(os.times()[2:4]) - before


def main() -> int:
    weir, scale = os.path.abspath(sys.argv[1]), float(sys.argv[2]) if len(sys.argv) > 2 else 1
    tables, batches = int(1000 * scale), max(1, int(10 * scale))
    load = f"j = til(4000); for (t in 0:{tables}) " + APPEND.format('take("t" + string(t), 4000)', "j", "j")
    alone = seconds(weir, tables, "", load, "maxMemSize=0.25")
    ratios = {name: seconds(weir, tables, stream, load, "maxMemSize=0.25") / alone for name, stream in LOADS.items()}
    print(f"the load alone: {alone:.2f} s")
    for name, ratio in ratios.items():
        print(f"under a stream with {name}: {ratio:.1f} times as long")
    load = f"""j = til(1000); names = loop(def(b): "t" + string(b * 1000 + til(1000)), til({batches}))
        for (r in 0:100) for (b in 0:{batches}) """ + APPEND.format("names[b]", "r + j * 0", "r / 10 + j * 0")
    alone = seconds(weir, 1000 * batches, "", load)
    for window, ignores in WINDOWS.items():
        added = seconds(weir, 1000 * batches, METERS.format(ignores) + "partition by tbname " + window, load) - alone
        print(f"{window} adds {added:.2f} s to {alone:.2f} s")
    return int(max(ratios.values()) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
