"""CSV records are split in batches. The plain mode reads them one by one, and must find the same rows and faults."""

import os
import random
import subprocess

import pytest

from conftest import BINARY

CELLS = [
    lambda r: str(r.randrange(-1000, 10**6)),
    lambda r: str(r.randrange(10 ** r.choice([9, 12, 18]))),
    lambda r: repr(r.gauss() * 10 ** r.randrange(-7, 9)),
    lambda r: f"2024-0{r.randrange(1, 9)}-1{r.randrange(9)}",
    lambda r: f"{r.choice([1969, 2024, 2024, 2037])}-01-02{r.choice('T ')}09:30:0{r.randrange(9)}",
    lambda r: f"09:30:00.{r.randrange(1000):03}",
    lambda r: "abcdefghijklmnopqrstuvwxyzé"[: r.randrange(28)],
    lambda r: '"' + "".join(r.choices(["a", "b c", ",", ";", '""', "\n", "\r\n"], k=r.randrange(12))) + '"',
]
ODD_CELLS = ["", "", '""', "NA", " 7 ", "007", "1e3", "0.5", '"12"', '5" disk', '"a" ', '"a"b', '"a"\rb', "x\r"]
ODD_CELLS += ["3000000000", "2038-06-01 00:00:00", "2024-01-02 09:30:00.123456", "09:30:00", "-", "nan"]


def text(r, rows):
    delimiter, end = r.choice(",,;\t|"), r.choice(["\n", "\r\n"])
    makers, oddness = r.choices(CELLS, k=r.choice([1, 2, 3, 7, 20])), r.choice([0, 0.002, 0.02])
    lines = [delimiter.join(f"c{index}" for index in range(len(makers)))]
    for _ in range(rows):
        cells = [r.choice(ODD_CELLS) if r.random() < oddness else make(r) for make in makers]
        if r.random() < oddness * 3:
            cells = r.choice([[], [lines[0]], cells[:-1], [*cells, ""]])
        lines.append(delimiter.join(cells))
    return end.join(lines) + r.choice([end, ""])


def run(folder, script, mode):
    environment = {**os.environ, "WEIR_EXECUTION_MODE": mode}
    command = [str(BINARY), "--home", "home", "--mode", "csv", "-c", script]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, timeout=300)
    assert done.returncode == 0, done.stderr
    return done.stdout, done.stderr


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize(("seed", "files", "rows"), [*((seed, 20, 120) for seed in range(7)), (7, 4, 40_000)])
def test_both_ways_read_the_same(tmp_path, seed, files, rows):
    r, script = random.Random(seed), ""
    for number in range(files):
        (tmp_path / f"{number}.csv").write_bytes(text(r, rows).encode())
        script += f"""try {{
            t = loadText("{number}.csv"); print(schema(t).colDefs.typeString, toStdJson(t))
            print(exec count(*) from "{number}.csv"); print(eqObj((select c0 from "{number}.csv").c0, t.c0))
        }} catch (error) {{ print(error) }}\n"""
    normal = run(tmp_path, script, "normal")
    assert normal == run(tmp_path, script, "plain")
    assert normal[0].count(b"\ntrue\n") >= files // 2


def test_doubles_are_read_exactly(tmp_path):
    r = random.Random(1)
    cells = [repr(r.gauss() * 10.0 ** r.randrange(-14, 18)) for _ in range(3000)]
    cells += [f"{r.randrange(10**19)}e-{r.randrange(30)}" for _ in range(1000)]
    # Halfway between two doubles, and beside that.
    cells += [f"{2**52 + whole}.{fraction}" for whole in range(4) for fraction in ("5", "499", "501")]
    cells += ["0.0000000000000000000", "-1.5E+1", "9007199254740993.0", "9999999999999999999.9"]
    (tmp_path / "a.csv").write_text("v\n" + "\n".join(cells))
    run(tmp_path, 'saveAsNpy(loadText("a.csv").v, "a.npy")', "normal")
    assert list(memoryview((tmp_path / "a.npy").read_bytes()[-8 * len(cells) :]).cast("d")) == list(map(float, cells))
