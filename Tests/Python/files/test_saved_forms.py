"""A file as people save it loads like a clean one, on every way in, and every CSV output loads back unchanged."""

import csv
import io
import json
import random
import re
import zipfile
from pathlib import Path

import pandas as pd
import pytest
from file_queries import run, write

TABLE = "drop database if exists d; create database d; use d\n"
TABLE += "create table t (ts timestamp, name varchar(40), qty int, price double)\n"
WAYS = {
    "loadText": 'loadText("a.csv")',
    "query": '"a.csv"',
    "loadTextEx": 'loadTextEx(database("dfs://d" + string(rand(1000000000, 1)[0]), HASH, [INT, 1]), `t, `qty, "a.csv")',
    "chunks": 'mr(textChunkDS("a.csv", 1), t -> t, unionAll)',
}
INSERT = TABLE + "insert into t file 'a.csv'\n"


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def zipped(files):
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return buffer.getvalue()


def clean_rows(choices):
    names = ["Oslo", "Łódź", "平安", "a b", "x, y", "p;q", 'say "hi"', "#1"]
    return [
        [f"2024-03-15T09:{row // 60:02}:{row % 60:02}.500", choices.choice(names), str(row * 7), f"{row}.25"]
        for row in range(choices.choice([2, 5, 30, 120]))
    ]


def saved(rows, choices):
    """The bytes of the rows in a random form."""
    delimiter = choices.choice([",", ",", ";", "\t", "|", " "])
    blank = " " * (delimiter != " " and choices.random() < 0.3)
    last = delimiter * (choices.random() < 0.3)

    def line(cells):
        cells = ['"' + cell.replace('"', '""') + '"' if set(cell) & {delimiter, '"'} else cell for cell in cells]
        return "".join(cell.rjust(28) for cell in cells) if delimiter == " " else (delimiter + blank).join(cells) + last

    def above(number):
        title = ["Station", str(4711 + number), "Upper"][: choices.randint(1, 3)]
        comment = choices.choice(["#", "# note", f"# {number}" + f"{delimiter} unit" * 7, '# "open'])
        return choices.choice([line(title), comment, ""])

    lines = [above(number) for number in range(choices.choice([0, 0, 1, 3, 14, 90]))]
    lines.append(line(["ts", "name", "qty", "price"]))
    for row in rows:
        lines += [line(row)] + [line([""] * 4)] * (choices.random() < 0.1)
    text = choices.choice(["\n", "\r\n"]).join(lines + [""] * choices.randint(0, 2))
    content = text.encode(choices.choice(["utf-8", "utf-8-sig", "utf-16"]))
    return zipped({"x/b.csv": content, "README.txt": "Hi"}) if choices.random() < 0.2 else content


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("seed", range(48))
def test_a_saved_form_gives_the_clean_result(seed):
    choices = random.Random(seed)
    rows = clean_rows(choices)
    Path("a.csv").write_bytes(saved(rows, choices))
    script = "".join(f"select * from {source}\n" for source in WAYS.values()) + INSERT + "select * from t"
    lines, messages = run(script, f"executionMode={choices.choice(['normal', 'plain'])}", "--iso-times")
    tables = [row for row in csv.reader(lines) if len(row) > 1]
    assert tables == [["ts", "name", "qty", "price"], *rows] * 5, messages
    assert "warning" not in messages


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("seed", range(24))
def test_every_csv_output_loads_back_unchanged(seed):
    choices = random.Random(seed)
    texts = ["", "", "", " ", " a", "\tb", "c ", "#d", "# e", "f,g", 'h"i', "j\nk", "l;m n"]
    width, count = choices.randint(1, 4), choices.choice([1, 3, 40])
    columns = [[choices.choice(texts) for _ in range(count)] for _ in range(width)]
    table = "table(" + ", ".join(f"{json.dumps(column)} as s{index}" for index, column in enumerate(columns)) + ")"
    for name, mode in [("out.csv", "csv"), ("out.tsv", "tsv")]:
        write(name, "\n".join(run(table, "", "--mode", mode)[0]) + "\n")
    script = f't = {table}; saveText(t, "a.csv"); saveText(t, "b.csv", ";"); saveText(t, "c.csv.gz")'
    script += """
        def same(u, t) {
            return cols(u) == cols(t) and all(each((a, b) -> eqObj(string(a), b), u.values(), t.values()))
        }
        for (name in ["a.csv", "c.csv.gz", "out.csv"]) print(same(loadText(name), t) and same(select * from "a.csv", t))
        print(same(loadText("b.csv", ";"), t) and same(loadText("out.tsv", "\\t"), t))"""
    lines, messages = run(script)
    assert lines == ["true"] * 4, messages


def test_a_row_of_nulls_is_written_and_read():
    script = 'saveText(table([1, NULL] as a, [2.5, NULL] as b), "a.csv"); print(size(loadText("a.csv")))'
    assert run(script + '; print(exec count(*) from "a.csv")') == (["2", "2"], "")
    assert Path("a.csv").read_text() == 'a,b\n1,2.5\n,""\n'


@pytest.mark.parametrize(
    ("content", "arguments", "wanted"),
    [
        ("#id,v\n#1,a\n#2,b\n", "", "c_id,v|#1,a|#2,b"),
        ("# note\n#id,v\n1,a\n", "", "c_id,v|1,a"),
        ("# a, b\n# note\nid,v\n1,a\n", "", "id,v|1,a"),
        ("# a, b, c\n1,2\n3,4\n", ", containHeader=false", "col0,col1|1,2|3,4"),
        ("Title\na,b,c\n1,2\n3,4\n5,6,7\n", "", "a,b,c|1,2,|3,4,|5,6,7"),
        ("Staff list\n\nname,city\nAnn,Oslo\n", "", "name,city|Ann,Oslo"),
        ("k,v\n" * 3000 + "a,b,c\n1,2,3\n", "", "a,b,c|1,2,3"),
        ("a,b,\n1,2,\n" + "1,2,\n" * 99 + "3,4,x\n", ")[100:101].copy(", "a,b,col2|3,4,x"),
        ("a,b,\n1,2,\n", ", schema=table(`x`y`z as name, `INT`INT`INT as type)", "x,y,z|1,2,"),
        ("a,b\n1,2\n,\n", ", keepEmptyRows=true", 'a,b|1,2|,""'),
        ("a, b\n1, x\n", ", trim=false", 'a,b|1," x"'),
        ("a,b\n1, x\n", "", 'a,b|1," x"'),
        ("sep=;\na;b,c\n1;2,3\n", ', ","', "a_b,c|1;2,3"),
        ("name\nAnn Lee\nAgent 47\n", "", "name|Ann Lee|Agent 47"),
        ("15 Mar 2024\n16 Mar 2024\n", "", "col0|2024.03.15|2024.03.16"),
        ("a  b\nx \ty\n z  \n", ', "\\\\s+"', "a,b|x,y|z,"),
        ("Log of station 12\nSpring term\n\nhour  flux\n   1   2.5\n", "", "hour,flux|1,2.5"),
        ("a b\n1 2\n", ', ","', "a_b|1 2"),
        ("d,e\n600104,20240315\n", "", "d,e|600104,2024.03.15"),
        ("d,e,f\n15/03/24,99/03/24,15/03/99\n", "", "d,e,f|15/03/24,1999.03.24,1999.03.15"),
        ("d\n240315\n", ", schema=table([`d] as name, [`DATE] as type)", "d|2024.03.15"),
        ("d\n13 April 2026\n", ", schema=table([`d] as name, [`DATE] as type)", "d|2026.04.13"),
        ("d\n31.01.2025 24:00\n", ", schema=table([`d] as name, [`DATETIME] as type)", "d|2025.02.01T00:00:00"),
        ("d\n2025-12-31T24:00:00\n", ", schema=table([`d] as name, [`DATETIME] as type)", "d|2026.01.01T00:00:00"),
    ],
)
def test_a_form_and_its_argument(content, arguments, wanted):
    write("a.csv", content)
    lines, messages = run(f'loadText("a.csv"{arguments})')
    assert "|".join(lines) == wanted, messages


@pytest.mark.parametrize(
    ("content", "wanted"),
    [
        ("Title\n1,2,3\n4,5,6\n", "col0,col1,col2|1,2,3|4,5,6"),
        ("Title\n1;2;3\n4;5;6\n", "col0,col1,col2|1,2,3|4,5,6"),
        ("# m, s\na,b\n1,2\n", "a,b|1,2"),
        ("name  city\nAnn   Oslo\nBo    Rome\n", "name,city|Ann,Oslo|Bo,Rome"),
    ],
)
def test_a_message_gives_an_argument_that_works(content, wanted):
    write("a.csv", content)
    messages = run('loadText("a.csv")')[1]
    assert "rejects" not in messages
    argument = re.search(r"`((?:skipRows|delimiter)=[^`]+)`", messages)[1]
    assert "|".join(run(f'loadText("a.csv", {argument})')[0]) == wanted


def test_rows_are_never_taken_for_titles():
    write("a.csv", "a,b\n1,2\n3,4\nx,y,z\n5,6,7\n")
    assert "line 4: 3 cells" in run('loadText("a.csv")')[1]
    write("a.csv", "Title\na,b\n1,2\n")
    assert "line 2: 2 cells" in run('loadText("a.csv", skipRows=0)')[1]


@pytest.mark.parametrize("source", WAYS.values())
def test_empty_rows_are_counted_and_totals_are_named(source):
    write("a.csv", "name,qty\nA,1\n,\nB,2\nC,4\nTotal,7\n,\n")
    lines, messages = run(f"print(exec count(*) from {source})")
    assert lines == ["4"] and "2 rows of only delimiters are skipped (first: 'a.csv', line 3)" in messages
    assert "line 6: the last row seems to hold totals" in messages


def test_totals_without_a_label_need_the_sum():
    for last, is_total in [(",7", True), (",8", False), ("TotalEnergies,7", False)]:
        write("a.csv", f"name,qty\nA,1\nB,2\nC,4\n{last}\n")
        assert ("totals" in run('loadText("a.csv")')[1]) == is_total


def test_an_archive_of_several_files_names_them():
    Path("a.zip").write_bytes(zipped({"a.csv": "v\n1\n", "b.csv": "v\n2\n"}))
    assert '2 data files instead of one: "a.csv", "b.csv"' in run('select * from "a.zip"')[1]


def test_a_stored_table_acts_as_a_schema():
    write("a.csv", "ts,name,qty,price\n2025-01-31 24:00:00,a,1,2\n13 April 2026,a,1,2\n")
    assert run(INSERT + "select ts from t")[0][-2:] == ["2025.02.01T00:00:00.000", "2026.04.13T00:00:00.000"]
    write("a.csv", "k,day\n1,240315\n")
    script = (
        'db = database("dfs://e", VALUE, 1 2); p = db.createPartitionedTable(table(1:0, `k`day, [INT, DATE]), `t, `k)'
    )
    assert run(script + '; print(exec day from loadTextEx(db, `t, `k, "a.csv"))') == (["[2024.03.15]"], "")


GBK = "ts,name,qty,price\n2024-03-15 09:30:00,a,1,2\n2024-03-15 09:31:00,平安,1,2\n".encode("gbk")


@pytest.mark.parametrize("way", [*WAYS, "insert"])
def test_invalid_bytes_name_their_line_and_the_setting_decodes_them(way):
    Path("a.csv").write_bytes(GBK)
    start, source = (INSERT, "t") if way == "insert" else ("", WAYS[way])
    lines, messages = run(f'{start}print(toUTF8(exec name from {source}, "gbk"))')
    assert "'a.csv', line 3: the text is not valid UTF-8" in messages and "defaultEncoding" in messages
    assert lines == ([] if way in ("query", "insert") else ['["a","平安"]'])
    lines, messages = run(f"{start}print(exec name from {source})", "defaultEncoding=gbk")
    assert (lines[-1], messages) == ('["a","平安"]', "")


def test_one_invalid_byte_fails_a_query_wherever_it_is():
    rows = [b"v,s\n"] + ["1,é".encode() + b"x" * 200 + b"\n"] * 12000
    for line in [1, 3000, 12001]:
        Path("a.csv").write_bytes(b"".join([*rows[: line - 1], b"v,\xff\n", *rows[line:]]))
        assert f"line {line}: the text is not valid UTF-8" in run('exec count(*) from "a.csv"')[1]
    Path("a.json").write_bytes(b'[{"s": "a"},\n{"s": "\xe9"}]')
    lines, messages = run('select * from "a.json"')
    assert lines == [] and "line 2: the text is not valid UTF-8" in messages


def test_a_script_keeps_invalid_bytes_under_any_setting():
    Path("a.dos").write_bytes('\nprint(toUTF8("平安", "gbk"))'.encode("gbk"))
    lines, messages = run('run("a.dos")', "defaultEncoding=gbk")
    assert lines == ["平安"] and "'a.dos', line 2: the text is not valid UTF-8" in messages


@pytest.mark.parametrize(
    ("rows", "options", "error"),
    [
        ("table([3] as bid, [4] as ask, [5] as size)", "", "the rows have 3 columns, but 'a.csv' has 2"),
        ("table([3] as bid, [4] as ask)", ', delimiter=";"', "the rows have 2 columns, but 'a.csv' has 1"),
        ("table([3] as ask, [4] as bid)", "", "matched by position"),
        ("table([3] as bid, [4] as size)", "", "`size` would go below `Ask`"),
        ("table([3] as bid, [4] as size)", ", header=false", ""),
        ("table([3] as bid, [4] as ask)", "", ""),
    ],
)
def test_appended_rows_fit_the_header(rows, options, error):
    before = "Quotes\nbid, Ask,\n1, 2,\n"
    write("a.csv", before)
    messages = run(f'saveText({rows}, "a.csv", append=true{options})')[1]
    assert error in messages and Path("a.csv").read_text() == before + ("" if error else "3,4\n")


@pytest.mark.parametrize(
    "answer",
    [
        {"meta": [{"k": 0}], "outputs": {"hourly": "@"}},
        {"chart": {"result": [{"rows": "@"}]}},
        {"a.b": "@"},
        [{"page": 1}, "@"],
    ],
)
def test_the_suggested_path_gives_the_records(answer):
    write("a.json", json.dumps(answer).replace('"@"', '[{"v": 1}, {"v": 2}, {"v": 3}]'))
    argument = re.search(r"`(recordPath=[^`]+)`", run('loadText("a.json")')[1])[1]
    script = f'print(loadText("a.json", {argument}).v); print(parseJsonTable(readLine(file("a.json")), {argument}).v)'
    assert run(script) == (["[1,2,3]"] * 2, "")
    assert argument in run('loadText("a.json", recordPath="none")')[1]


@pytest.mark.parametrize("index", [pd.date_range("2024-01-01", periods=2), [20240105, 20240101], ["a", "b"], [9, 3]])
def test_an_unnamed_index_is_loaded_if_it_holds_data(index):
    frame = pd.DataFrame({"v": [1, 2]}, index=index)
    frame.to_parquet("a.parquet")
    frame.to_feather("a.arrow")
    sources = ['"a.parquet"', '"a.arrow"', 'parquet::loadParquet("a.parquet")', 'feather::load("a.arrow")']
    count = "1" if list(index) == [9, 3] else "2"
    assert run("\n".join(f"print(cols(select * from {source}))" for source in sources)) == ([count] * 4, "")
