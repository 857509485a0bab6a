"""Measures what a job on Flink costs beside Weir: one tumbling window over a CSV file, as whole commands.

    python3 Tests/Benchmarks/flink_cost.py WEIR [ROWS ...]

Needs Java 17, and `pip install --no-deps apache-flink-libraries` for the python3 on the PATH. Prints a table in
Markdown with the median of three runs. Weir loads the file into the super table and saves the windows as CSV; `--plan`
is the share of `weir flink` that reads and checks the input.
"""

import datetime
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TABLE = "create database p; use p; create stable meters (ts timestamp, load double) tags (street int);\n"
QUERY = "quarters = select _wstart, street, avg(load), max(load) from meters partition by street interval(15m);\n"


def write_rows(path: Path, count: int) -> None:
    """A hundred meters in ten streets, each with one reading a second."""
    start = datetime.datetime(2024, 5, 1)
    with path.open("w") as file:
        file.write("ts,load,street,tbname\n")
        for row in range(count):
            moment = start + datetime.timedelta(seconds=row // 100)
            file.write(f"{moment}.000,{row * 7919 % 1000 / 100},{row % 10},m{row % 100}\n")


def measure(command: list[str], folder: Path) -> str:
    """The wall time, and the peak memory of the largest process."""
    runs = []
    for _ in range(3):
        with tempfile.TemporaryDirectory() as home:
            began = time.perf_counter()
            process = subprocess.Popen(
                [command[0], "--home", home, *command[1:]], cwd=folder, stdout=subprocess.DEVNULL
            )
            _, status, usage = os.wait4(process.pid, 0)
            if status != 0:
                sys.exit(f"{' '.join(command)} failed")
            runs.append((time.perf_counter() - began, usage.ru_maxrss / 1024))
    return f"{statistics.median(run[0] for run in runs):.2f} s, {statistics.median(run[1] for run in runs):.0f} MB"


def main() -> None:
    weir = str(Path(sys.argv[1]).absolute())
    flink = [weir, "flink", "job.dos", "--input", "meters=meters.csv"]
    print("| rows | Weir | `weir flink` | of that, `--plan` |\n|---|---|---|---|")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "job.dos").write_text(TABLE + QUERY)
        load = 'rows = loadText("meters.csv"); insert into meters select * from rows;\n'
        (folder / "here.dos").write_text(TABLE + load + QUERY + 'saveText(quarters, "quarters.csv")\n')
        for count in [int(word) for word in sys.argv[2:]] or [200_000, 5_000_000]:
            write_rows(folder / "meters.csv", count)
            cells = [measure(command, folder) for command in ([weir, "here.dos"], flink, [*flink, "--plan"])]
            print(f"| {count:,} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
