"""Text files with faults: what `loadText` loads, reports and skips."""

import csv
import io
import random
import subprocess
from pathlib import Path

import pyarrow as pa
import pytest
from pyarrow import feather

from conftest import BINARY

REJECTS = "bad = table(1:0, `line`column`reason`text, [LONG, STRING, STRING, STRING])\n"


def weir(folder: Path, content: str, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs a script with `content` in a.csv and on standard input."""
    (folder / "a.csv").write_bytes(content.encode())
    command = [str(BINARY), "--home", "home", "--mode", "csv", *options, "-c", script]
    return subprocess.run(command, cwd=folder, input=content, capture_output=True, text=True, timeout=120)


def typed(kind: str, more: str = "") -> str:
    return f'loadText("a.csv", schema=table(["v"] as name, ["{kind}"] as type){more})'


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize(
    ("kind", "good", "bad", "value", "warning"),
    [
        ("INT", "2.0", "3000000000", None, None),
        ("INT", "1.5e3", "2.6", "2", "lost-fraction"),
        ("SHORT", "NA", "40000", None, None),
        ("LONG", "(5)", "15e-1", "1", "lost-fraction"),
        ("DOUBLE", "$1.5", "error 404", "404", "cut-string"),
        ("DOUBLE", "NaN", "1.5M", "1.5", "cut-string"),
        ("DOUBLE", "0.12345678901234567890", "9007199254740993", "9007199254740992", "lost-fraction"),
        ("FLOAT", "1e3", "5%", "5", "cut-string"),
        ("FLOAT", "1e30", "1e60", None, None),
        ("DECIMAL32(2)", "1.250", "1.256", "1.26", "lost-fraction"),
        ("BOOL", "TRUE", "yes", "", "lost-value"),
        ("DATE", "2024-03-15 00:00:00", "2024-03-15 09:30:00", "2024.03.15", "lost-time"),
        ("DATE", "2024-03-15", "2024-02-30", None, None),
        ("DATETIME", "2024-03-15", "9999-12-31 00:00:00", None, None),
        ("SECOND", "9:30", "9:30:00.5", "09:30:00", "lost-time"),
        ("TIME", '"09:30:00.500"', "9:30:00.5001", "09:30:00.500", "lost-time"),
        ("DECIMAL64(2)", "-1.25", "-1.251", "-1.25", "lost-fraction"),
        ("IPADDR", "0.0.0.0", "0x", None, None),
        ("UUID", "", "x", "", "lost-value"),
        ("INT[]", "1", "2.5", '"2"', "lost-fraction"),
    ],
)
def test_a_schema_reports_or_rejects_each_loss(
    tmp_path: Path, kind: str, good: str, bad: str, value: str | None, warning: str | None
) -> None:
    content = f"id,v\n1,{good}\n2,{bad}\n3,{bad}\n"
    run = weir(tmp_path, content, typed(kind))
    assert f"\"{bad}\" in 'a.csv', line 3" in run.stderr
    if warning is None:
        assert (run.returncode, run.stdout) == (1, "") and "2 values do not fit" in run.stderr
    else:
        assert run.stdout.splitlines()[-1] == f"3,{value}" and "warning: 2 " in run.stderr
        assert run.stderr.endswith(f"[{warning}]\n") and run.stderr.count("\n") == 1
    run = weir(tmp_path, content, f"{REJECTS}{typed(kind, ', rejects=bad')}.id; select line, column, text from bad")
    assert (run.stdout, run.stderr) == (f'1\nline,column,text\n3,v,"2,{bad}"\n4,v,"3,{bad}"\n', "")


@pytest.mark.parametrize(
    ("kind", "bad", "warning"),
    [("INT", "2.6", "lost-fraction"), ("INT", "[1]", "lost-value"), ("DOUBLE", '"12 kg"', "cut-string")],
)
def test_json_reports_its_losses(tmp_path: Path, kind: str, bad: str, warning: str) -> None:
    run = weir(tmp_path, f'{{"v": 1}}\n{{"v": null}}\n{{"v": {bad}}}\n', typed(kind))
    assert "warning: 1 " in run.stderr and "in object 3" in run.stderr and f"[{warning}]" in run.stderr


@pytest.mark.parametrize("load", ['loadText("a.csv")', 'select * from "a.csv"', 'loadText("-")', 'select * from "-"'])
@pytest.mark.parametrize(
    ("content", "rows", "remark"),
    [
        ("a;b;c\n1;2;3\n4;5\n6;7\n", "a,b,c\n1,2,3\n4,5,\n6,7,\n", "line 3"),
        ("Title\r\na\tb\tc\r\n1\t2\r\n4\t5\r\n", "a,b,c\n1,2,\n4,5,\n", "line 3"),
        ('"x","y"\n"r1",1,2\n"r2",3,4\n', "col0,x,y\nr1,1,2\nr2,3,4\n", "row names"),
        ("a;b\n1;2\n3;4;5\n", "", "`rejects`"),
        ("team,1st\nAjax,won\n", "col0,col1\nteam,1st\nAjax,won\n", "containHeader=true"),
        ("land,2019,2020\nNL,5,6\n", "col0,col1,col2\nland,2019,2020\nNL,5,6\n", "containHeader=true"),
        ("day\n15/03/24\n", "day\n15/03/24\n", '"dd/MM/yy"'),
    ],
)
def test_a_guess_names_its_remedy(tmp_path: Path, load: str, content: str, rows: str, remark: str) -> None:
    run = weir(tmp_path, content, load)
    assert run.stdout == rows and remark in run.stderr


@pytest.mark.parametrize("content", ["A,1,2.5\nB,2,3\n", "x,2019\ny,2020\n", "a,b\n1,2,\n", "d\n12/11/23\n12/31/23\n"])
def test_an_ordinary_file_is_quiet(tmp_path: Path, content: str) -> None:
    assert weir(tmp_path, content, 'loadText("a.csv")').stderr == ""


def test_arrow_reports_its_losses(tmp_path: Path) -> None:
    feather.write_feather(pa.table({"v": [1.0, 2.5]}), tmp_path / "a.arrow")
    run = weir(tmp_path, "", 'feather::load("a.arrow", schema=table([`v] as name, [`INT] as type))')
    assert "1 value is rounded for the INT column `v` (2.5)" in run.stderr


def test_a_file_that_is_cut_off_loads_only_on_request(tmp_path: Path) -> None:
    assert "line 3: the file ends within a row" in weir(tmp_path, "a,b\n1,2\n3", 'loadText("a.csv")').stderr
    run = weir(tmp_path, "a,b\n1,2\n3", 'loadText("a.csv", nullPadding=true)')
    assert (run.stdout, run.stderr) == ("a,b\n1,2\n3,\n", "")


@pytest.mark.parametrize(("value", "wanted"), [("count(*)", "1002"), ("count(b)", "1001")])
def test_a_query_pads_a_row_beyond_the_sample(tmp_path: Path, value: str, wanted: str) -> None:
    content, query = "a,b\n" + f"{'x' * 300},1\n" * 1000 + "y", f'exec {value} from "a.csv"'
    run = weir(tmp_path, content + "\nz,2\n", query)
    assert run.stdout.strip() == wanted and run.stderr.count("line 1002") == 1
    assert weir(tmp_path, content + "\nz,2\n", query, "--warnings-as-errors").returncode == 1
    assert "the file ends within a row" in weir(tmp_path, content, query).stderr


def test_a_schema_for_some_columns(tmp_path: Path) -> None:
    (tmp_path / "b.csv").write_text("v,n\n600105,2.5\n")
    content = "n,v\n1,600104\n"
    assert weir(tmp_path, content, typed("SYMBOL").replace("a.csv", "*.csv")).stdout == "n,v\n1,600104\n2.5,600105\n"
    assert weir(tmp_path, content, typed("INT").replace("as type", "as type, [1] as col")).stdout == "v\n600104\n"
    assert "`v` is none of a, b" in weir(tmp_path, "a,b\n1,2\n", typed("INT")).stderr
    assert weir(tmp_path, "a;b;c\n1;2\n", typed("STRING")).stdout == "v\n1;2\n"


def test_unsuitable_rejects_fail_on_a_clean_file(tmp_path: Path) -> None:
    for value in ["true", "table(1:0, [`row], [INT])"]:
        assert "must be a table with" in weir(tmp_path, "a\n1\n", f'loadText("a.csv", rejects={value})').stderr


def test_a_loss_as_an_error_stores_nothing(tmp_path: Path) -> None:
    load = typed("INT").replace("loadText(", 'loadTextEx(database("dfs://d", HASH, [INT, 2]), `t, `id, ')
    assert "[lost-fraction]" in weir(tmp_path, "id,v\n1,2.5\n", load, "--warnings-as-errors").stderr
    assert weir(tmp_path, "", 'existsTable("dfs://d", `t)').stdout == "false\n"


@pytest.mark.parametrize("function", ["loadText(", 'loadTextEx(database("dfs://d", HASH, [INT, 2]), `t, `id, '])
def test_each_record_of_a_large_file_is_loaded_or_rejected(tmp_path: Path, function: str) -> None:
    choices, text = random.Random(1), "x" * 300
    records, line, total, lines = ["id,v,s"], 2, 0, []
    for row in range(8000):
        good, bad = [f"{row},1,{text}", f'{row},1,"a\n{text}"'], [f"{row},1", f"{row},x,y", "z,1,2,3"]
        records.append(choices.choice(good * 20 + bad))
        total += row * (records[-1] in good)
        lines += [[str(line), records[-1]]] * (records[-1] in bad)
        line += 1 + records[-1].count("\n")
    (tmp_path / "weir.cfg").write_text("spillThreshold=0.001\n")
    load = typed("INT", ", rejects=bad").replace("loadText(", function)
    script = f"{REJECTS}t = {load}; exec sum(id) from t; select line, text from bad"
    run = weir(tmp_path, "\n".join(records), script, "--config", "weir.cfg")
    assert list(csv.reader(io.StringIO(run.stdout))) == [[str(total)], ["line", "text"], *lines], run.stderr


def test_a_client_cannot_read_standard_input(server) -> None:
    assert b"/-': No such file" in server.start().request("/rest/sql", 'select * from loadText("-")').body
