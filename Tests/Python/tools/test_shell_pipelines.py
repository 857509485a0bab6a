"""The command as a part of a pipeline: its output, and its options."""

import json
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

TIMES = {
    "2024.03.15": "2024-03-15",
    "2024.03M": "2024-03",
    "09:30m": "09:30",
    "09:30:00.250": "09:30:00.250",
    "datehour(2024.03.15T09:30:00)": "2024-03-15T09:00:00",
    "1969.03.15T09:30:00": "1969-03-15T09:30:00",
    "2024.03.15T09:30:00.000000001": "2024-03-15T09:30:00.000000001",
    '"2024.03.15"': "2024.03.15",
}


def weir(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, "--home", "home", *words], cwd=folder, capture_output=True, text=True, timeout=60)


def test_iso_times(tmp_path: Path) -> None:
    table = "table(" + ", ".join(f"[{time}] as c{index}" for index, time in enumerate(TIMES)) + ")"
    text = weir(tmp_path, "--mode", "csv", "--iso-times", "-c", table).stdout
    assert text.split()[1].split(",") == list(TIMES.values())
    assert weir(tmp_path, "-c", f'saveText({table}, "/dev/stdout", isoTimes=true)').stdout == text
    row = json.loads(weir(tmp_path, "--mode", "jsonl", "--iso-times", "-c", table).stdout)
    assert list(row.values()) == list(TIMES.values())
    assert weir(tmp_path, "--iso-times", "-c", table).returncode == 2


@pytest.mark.parametrize("mode", ["csv", "json"])
def test_iso_times_inside_other_values(tmp_path: Path, mode: str) -> None:
    script = "d = 2024.03.15; d; [d, NULL]; (d, `a); dict([d], [d]); table(arrayVector([2], [d, d]) as a)"
    assert weir(tmp_path, "--mode", mode, "--iso-times", "-c", script).stdout.count("2024-03-15") == 7


def test_print_is_complete_or_says_so(tmp_path: Path) -> None:
    script = "print(table(1..100 as a))"
    for mode in ["csv", "console"]:
        run = weir(tmp_path, "--mode", mode, "-c", script)
        assert (run.stdout.split()[2:], run.stderr) == ([str(n) for n in range(1, 101)], "")
    assert "30 of 100 rows" in weir(tmp_path, "-c", script).stderr


def test_a_topic_stays_out_of_csv(tmp_path: Path) -> None:
    script = "share streamTable([1] as a) as s; subscribeTable(, `s, `copy, -1, print); s"
    assert weir(tmp_path, "--mode", "csv", "-c", script).stdout == "a\n1\n"
    assert "/s/copy" in weir(tmp_path, "-c", script).stdout


@pytest.mark.parametrize(
    ("script", "words", "fails"),
    [
        ("1", "--home data", True),
        ("args()[0]", "a.csv --home=data", True),
        ("args()[1]", "a.csv --home", False),
        ("args()", "--home data", False),
        ("use reader; words()", "--home data", False),
        ("1", "--own -- --home", False),
    ],
)
def test_an_option_after_the_script(tmp_path: Path, script: str, words: str, fails: bool) -> None:
    (tmp_path / "modules").mkdir()
    (tmp_path / "modules/reader.dos").write_text("module reader\ndef words() { return args() }")
    run = weir(tmp_path, "-c", script, *words.split())
    assert (run.returncode, "`--home` follows the script" in run.stderr) == (fails, fails)


@pytest.mark.parametrize("name", ["o.csv", "o.csv.gz"])
def test_appending_columns_in_another_order(tmp_path: Path, name: str) -> None:
    save = f'saveText(table({{}}), "{name}", append=true);'.format
    assert weir(tmp_path, "-c", save("1 as a, 2 as b") * 2).stderr == ""
    before = (tmp_path / name).read_bytes()
    assert "`b` goes into `a`" in weir(tmp_path, "--warnings-as-errors", "-c", save("2 as b, 1 as a")).stderr
    assert (tmp_path / name).read_bytes() == before


def test_csv_under_the_name_of_json(tmp_path: Path) -> None:
    assert "would get CSV, not JSON" in weir(tmp_path, "-c", 'saveText(table(1 as a), "o.json")').stderr
