"""Excel workbooks that openpyxl writes, and some that are written as XML."""

import json
import subprocess
import zipfile
from datetime import date, datetime, time
from pathlib import Path

import numpy as np
import openpyxl
import pytest
from openpyxl.utils.datetime import MAC_EPOCH, WINDOWS_EPOCH

from conftest import BINARY


def load(folder: Path, script: str = 'loadText("a.xlsx")') -> tuple[list, str]:
    command = [str(BINARY), "--home", "home", "--mode", "jsonl", "--iso-times", "-c", script]
    run = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=60)
    assert run.returncode in (0, 1), run.stderr
    return [json.loads(line) for line in run.stdout.splitlines()], run.stderr


def write(folder: Path, epoch: datetime = WINDOWS_EPOCH, **sheets: list[list]) -> None:
    book = openpyxl.Workbook(write_only=True)
    book.epoch = epoch
    for name, rows in sheets.items():
        sheet = book.create_sheet(name)
        for row in rows:
            sheet.append(row)
    book.save(folder / "a.xlsx")


def write_xml(folder: Path, rows: str, prolog: str = "") -> None:
    with zipfile.ZipFile(folder / "a.xlsx", "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("xl/workbook.xml", '<workbook><sheet name="S" r:id="1"/></workbook>')
        archive.writestr("xl/_rels/workbook.xml.rels", '<Relationship Id="1" Type="a/worksheet" Target="/xl/s.xml"/>')
        archive.writestr("xl/sharedStrings.xml", "<sst><si><r><t>a</t></r><t>b</t><rPh><t>c</t></rPh></si></sst>")
        archive.writestr("xl/s.xml", f"{prolog}<x:worksheet><x:sheetData>{rows}</x:sheetData></x:worksheet>")


@pytest.mark.parametrize("epoch", [WINDOWS_EPOCH, MAC_EPOCH])
@pytest.mark.parametrize("script", ['loadText("a.xlsx")', 'select * from "a.xlsx"'])
def test_cells_keep_their_types(tmp_path: Path, epoch: datetime, script: str) -> None:
    values = {"n": 240315, "x": 1.234, "code": "1.10", "s": 'a,"b"\n<é>', "flag": True, "empty": ""}
    times = {"day": date(2024, 3, 15), "ts": datetime(2024, 3, 15, 9, 30, 1), "clock": time(9, 30)}
    write(tmp_path, epoch, S=[list(values | times), list((values | times).values())])
    assert load(tmp_path, script)[0] == [values | {name: value.isoformat() for name, value in times.items()}]


def test_days_around_the_leap_day_that_1900_lacks(tmp_path: Path) -> None:
    days = [date(1900, 1, 1), date(1900, 2, 28), date(1900, 3, 1)]
    write(tmp_path, S=[["d"], *([day] for day in days)])
    assert load(tmp_path) == ([{"d": day.isoformat()} for day in days], "")


def test_dates_as_text_get_a_notice(tmp_path: Path) -> None:
    write(tmp_path, S=[["d"], ["2024/03/15"]])
    rows, notices = load(tmp_path)
    assert rows == [{"d": "2024/03/15"}] and "'2024/03/15' is stored as text" in notices


def test_a_format_applies_to_strings_and_not_to_date_cells(tmp_path: Path) -> None:
    write(tmp_path, S=[["d", "n"], [date(2024, 3, 14), 20240314], ["15/03/2024", 20240315]])
    assert "'15/03/2024' are stored as text" in (notices := load(tmp_path)[1]) and '"dd/MM/yyyy"' in notices
    schema = 'table(`d`n as name, `DATE`DATE as type, ["dd/MM/yyyy", "yyyyMMdd"] as format)'
    days = [{"d": day, "n": day} for day in ("2024-03-14", "2024-03-15")]
    assert load(tmp_path, f'loadText("a.xlsx", , {schema})') == (days, "")


@pytest.mark.parametrize(
    "rows",
    [
        [[None, "b"], ["r1", "x"], ["r2", "y"]],
        [["a", "b"], ["x", 1], ["y", 2], [], ["z", 3, "a note", "more"], ["u", 4]],
    ],
)
def test_a_narrow_header_is_no_title(tmp_path: Path, rows: list[list]) -> None:
    write(tmp_path, S=rows)
    assert load(tmp_path, 'loadText("a.xlsx").b')[0] == [row[1] for row in rows[1:] if row]


def test_sheets_and_titles(tmp_path: Path) -> None:
    write(tmp_path, First=[["a"], [1]], Second=[["Report"], [], [None, "land", 2023, 2024], [None, "NL", 5, 6]])
    rows, notices = load(tmp_path)
    assert rows == [{"a": 1}] and '"First", "Second"' in notices
    for choice in ['"second"', "1", "1, skipRows=2"]:
        rows, notices = load(tmp_path, f'loadText("a.xlsx", sheet={choice})')
        assert rows == [{"land": "NL", "c2023": 5, "c2024": 6}]
        assert ("title above row 3" in notices) != ("skipRows" in choice)
    assert 'its sheets are "First", "Second"' in load(tmp_path, 'loadText("a.xlsx", sheet=2)')[1]


def test_a_loss_names_the_row_of_the_sheet(tmp_path: Path) -> None:
    write(tmp_path, S=[[], ["s", "v"], ["a\nb\nc", 1], [], ["d", "error 404"]])
    assert "line 5" in load(tmp_path, 'loadText("a.xlsx", schema=table([`v] as name, [`INT] as type))')[1]


def test_strings_and_formulas(tmp_path: Path) -> None:
    header = '<c t="s"><v>0</v></c><c t="inlineStr"><is><t>c_x0064_</t></is></c>'
    cached = '<c><f>1+1</f><v>2</v></c><c t="str"><f>A1</f><v>ab</v></c>'
    failed = '<c t="e"><f>1/0</f><v>#DIV/0!</v></c><c><f>A1</f></c>'
    write_xml(tmp_path, "".join(f"<row>{cells}</row>" for cells in [header, cached, failed]))
    rows, notices = load(tmp_path)
    assert rows == [{"ab": 2, "cd": "ab"}, {"ab": None, "cd": ""}]
    assert '2 cells are read as null; the first is A3, which has the error "#DIV/0!"' in notices


REFUSED = {
    "is too large": " " * (20 << 20),
    "exceeds 4 MiB": f'<row r="{"1" * (5 << 20)}"/>',
    "nested more than": "<a>" * 200,
    "the limit is 100000000": '<row><c><v>1</v></c><c r="XFD"><v>1</v></c></row>' * 6200,
    "must ascend": '<row r="9999999"/>',
    "a string that the workbook lacks": '<row><c t="s"><v>1</v></c></row>',
    "mismatched tag": "<row>",
    "has no values": "",
}


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("message", REFUSED)
def test_a_bad_sheet_is_refused(tmp_path: Path, message: str) -> None:
    write_xml(tmp_path, REFUSED[message])
    assert message in load(tmp_path)[1]


def test_entities_are_refused(tmp_path: Path) -> None:
    (tmp_path / "other.txt").write_text("1")
    write_xml(tmp_path, "<row><c><v>&e;</v></c></row>", '<!DOCTYPE x [<!ENTITY e SYSTEM "other.txt">]>')
    assert "document type declaration" in load(tmp_path)[1]


def test_a_damaged_byte_gives_the_same_rows_or_an_error(tmp_path: Path) -> None:
    write_xml(tmp_path, "<row><c><v>7</v></c></row>")
    content = (tmp_path / "a.xlsx").read_bytes()
    for index in range(len(content)):
        (tmp_path / f"{index}.xlsx").write_bytes(content[:index] + b"\xff" + content[index + 1 :])
    attempt = 'try { print(loadText(string(i) + ".xlsx").col0[0]) } catch (ex) { print(0) }'
    values = load(tmp_path, f"for (i in 0:{len(content)}) {attempt}")[0]
    assert len(values) == len(content) and set(values) == {0, 7}


def test_other_archives(tmp_path: Path) -> None:
    np.savez_compressed(tmp_path / "a.npz", x=np.arange(3))
    assert load(tmp_path, 'loadNpz("a.npz").x') == ([0, 1, 2], "")
    assert "is no text file" in load(tmp_path, 'loadText("a.npz")')[1]
