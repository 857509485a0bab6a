"""The typed parsers and writers of CSV cells give the values, warnings and errors of the plain mode."""

import os
import random
import subprocess

import numpy as np
import pytest

from conftest import BINARY

NUMBERS = [
    *["", "0", "-0", "007", "+5", "5.", ".5", "-.5", "-", ".", "1.0", "2.50", "1e3", "1E-2", " 7", "7 ", "NA", "NULL"],
    *["nan", "inf", "0x1f", "12abc", "$3", "127", "128", "-128", "255", "32767", "-32768", "2147483647", "-2147483648"],
    *["4294967295", "9223372036854775807", "-9223372036854775808", "9007199254740993", "0.30000000000000004", "1e400"],
    *["16777217", "true", "False", "1.2.3", "1234567890123456789012"],
]
TIMES = [
    *["2024-06-03", "2024.06.03", "2024-06-03 09:30:00", "2024-06-03T09:30:00.123", "2024-06-03 09:30:00.123456789"],
    *[
        "2024-06-03 09:30:00.1230",
        "2024-06-03T09:30:00+08:00",
        "2024-02-30",
        "2024-6-3 9:30:00",
        "1969-12-31",
        "9999-12-31",
    ],
    *["09:30:00", "09:30:00.5", "09:30", "2024.06M", "20240603", "1717407000000", "-1", "", "NA", "0000-00-00"],
]
ARRAYS = ["BOOL", "SHORT", "INT", "LONG", "FLOAT", "DOUBLE"]
ARRAYS_OF_TIMES = ["DATE", "MONTH", "TIME", "SECOND", "DATETIME", "TIMESTAMP", "NANOTIMESTAMP"]
COLUMNS = ["bool", "tinyint", "tinyint unsigned", "smallint", "int", "bigint", "bigint unsigned", "float", "double"]


def run(folder, script, mode="normal"):
    (folder / "script.dos").write_text(script)
    done = subprocess.run(
        [BINARY, "--no-init", "--home", f"home-{mode}", "script.dos"], cwd=folder, capture_output=True, text=True,
        env=os.environ | {"WEIR_EXECUTION_MODE": mode, "TZ": "America/New_York"}, timeout=120,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return done.stdout, done.stderr


def agreed(folder, script):
    typed = run(folder, script)
    assert typed == run(folder, script, "plain")
    return typed


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("delimiter", [",", "|", " ", "-"])
def test_arrays(tmp_path, delimiter):
    draw, script = random.Random(delimiter), ""
    for number, kind in enumerate(ARRAYS + ARRAYS_OF_TIMES):
        cells = NUMBERS if kind in ARRAYS else TIMES
        load = f'schema=table(`v`n as name, ["{kind}[]", "INT"] as type), arrayDelimiter="{delimiter}"'
        # A cell with digits that does not fit fails its whole file.
        for part in range(40):
            rows = [delimiter.join(draw.choices(cells, k=draw.randrange(4))) for _ in range(2)]
            (tmp_path / f"{number}-{part}.csv").write_text("v,n\n" + "".join(f'"{row}",1\n' for row in rows))
        script += (
            f'for (part in 0:40) try {{ saveText(loadText("{number}-" + string(part) + ".csv", {load}), "out.csv")\n'
            'print(concat(file("out.csv").readLines(), "\\n")) } catch (e) { print(e[1]) }\n'
        )
    output, warnings = agreed(tmp_path, script)
    assert output.count("v,n") > 100 and "not fit" in output and "lost-value" in warnings


def test_markers_in_quotes(tmp_path):
    (tmp_path / "a.csv").write_text('d,n\n"[2024.01.01,2024.01.02]","[1,2]"\n[2024.01.03],[3,4]\n')
    script = """t = loadText("a.csv", schema=table(`d`n as name, ["DATE[]", "INT[]"] as type), arrayDelimiter=",",
      arrayMarker="[]"); print(t.d); print(t.n)"""
    assert agreed(tmp_path, script) == ("[[2024.01.01,2024.01.02],[2024.01.03]]\n[[1,2],[3,4]]\n", "")


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("precision", ["ms", "us"])
def test_insert_from_files(tmp_path, precision):
    script = f"create database d precision '{precision}' keep 365000; use d;\n"
    for number, kind in enumerate([*COLUMNS, "timestamp"]):
        script += f"create stable s{number} (ts timestamp, v {kind}) tags (g int);\n"
        for row, cell in enumerate(TIMES if kind == "timestamp" else NUMBERS):
            quote = ["", "'", '"'][(row + number) % 3]
            lines = [f"a{number},2024-01-01 00:{row:02}:0{k},{v}\n" for k, v in enumerate([1, quote + cell + quote, 0])]
            (tmp_path / f"{number}-{row}.csv").write_text("tbname,ts,v\n" + "".join(lines))
            script += (
                f"try {{ insert into s{number} (tbname, ts, v) file '{number}-{row}.csv' }} catch (e) {{ print(e) }}\n"
            )
        script += f"print(toStdJson(select * from s{number}));\n"
    output, warnings = agreed(tmp_path, script)
    assert "line 3: a number is out of the range" in output and "9007199254740993" in output
    assert "lost-fraction" in warnings


def test_written_numbers_are_the_shortest(tmp_path):
    draw = random.Random(1)
    texts = [
        f"{draw.choice('+-')}{draw.randrange(10 ** draw.randint(1, 12))}e-{draw.randrange(9)}" for _ in range(4000)
    ]
    (tmp_path / "a.csv").write_text("v\n" + "\n".join(texts))
    script = """v = loadText("a.csv", schema=table(["v"] as name, ["DOUBLE"] as type)).v
      saveText(table(v, float(v) as f, long(v) as n), "out.csv", header=false)"""
    run(tmp_path, script)
    for text, line in zip(texts, (tmp_path / "out.csv").read_text().splitlines(), strict=True):
        double, single, whole = line.split(",")
        assert double == repr(float(text)).removesuffix(".0")
        assert float(single) == float(str(np.float32(float(text)))) or abs(float(text)) >= 2**24
        assert np.float32(single) == np.float32(float(text))
        assert whole == str(int(whole)) and abs(int(whole) - float(text)) <= 0.5


@pytest.mark.parametrize("iso", ["true", "false"])
def test_written_times(tmp_path, iso):
    script = f"""n = long(-200..1200) * 7919123456789 + 1
      t = table(nanotimestamp(n) as a, timestamp(n / 1000000) as b, datetime(n / 1000000000) as c,
        date(n / 86400000000000) as d,
        timestamp(n / 1000000 + 253402200000000) as e, nanotimestamp(9223372036854775807 - abs(n)) as f)
      saveText(t, "out.csv", isoTimes={iso}); print(concat(file("out.csv").readLines(2000), "\\n"))"""
    assert agreed(tmp_path, script)[0].count("\n") == 1402
