"""Each note and hint has a name, by which a comment or a setting silences it, and an option makes it an error."""

import re
import subprocess
from pathlib import Path

import pytest

from test_notices import BINARY, weir
from test_prompt import Terminal

ROOT = Path(__file__).parents[3]
SETUP = "t = table(`a`b`a as sym, 100000 250 301 as qty, 30000 2 3 as cents, now() + 0..2 as ts); x = 1 2 4\n"
NOTES = {
    "overflow": ["t.qty * 100000", "sum(take(t.qty, 20000) * 100000)"],
    "index-range": ["x[-1]", "s = 0; for (i in 0..size(t)) s += t.qty[i]"],
    "lost-fraction": ["for (i in 0:3) x[i] = 0.4", "nullFill(1 NULL, 0.5)"],
    "lost-value": ["int(3000000000l)", 'date("soon")', "short(70000 1)", "int(select sym from t)"],
    "cut-string": ['double("12 kg")', 'int("1e")'],
    "unused-option": ['db = database(, VALUE, 1 2, engine="TSDB")'],
    "column-order": ["t.append!(select sym, cents, 1 as n, ts from t)"],
}
CASES = [(name, statement) for name, statements in NOTES.items() for statement in statements]
HINTS = [
    ("integer-division", "select sum(qty > 300) / count(*) from t"),
    ("integer-division", "pow(8, 1 / 3)"),
    ("python-habit", "select qty ** 2 from t"),
    ("python-habit", "x ^ 2"),
    ("negative-slice", "x[-2:]"),
    ("unused-result", "def clean(u) { u.nullFill(0); return u }"),
    ("unused-result", "for (i in x) { i == 2; print(i) }"),
    ("missing-return", "def f(a) { a * 2 }; f(1) + 1"),
    ("missing-return", "def f(a) { b = a * 2 }; select f(qty) as v from t"),
    ("missing-return", "y = each(def (v) { v * 2 }, 1 2)"),
]
MEANT = """
1h + 2h; x + 1h; now() - 24H; size(x) / 2; select qty / 100, sum(qty) \\ count(*), floor(qty / cents) from t
int(2.6); int("10.9"); double(" 1e3 "); date(now()); decimal32(0.125, 1); x[0] = 0.07 * 100; x[1] = round(2.5)
nullFill(int("none at all"), 0); y = double("?"); if (isNull(y)) y = 0; iif(isDigit(`1`a), int(`1`a), 0)
for (i in 0:3) print(x[i - 1], x[i + 1]); (t.qty * 1103515245) % 7; x ** x; timer { sort(x); 1 }
select * from t where (qty > 200) & (qty < 400); qty = 1; select * from t where qty > avg(qty)
def show(v) { each(print, v); return 1 }
level = database(, VALUE, 1 2, engine="OLAP")
hours = datehour(t.ts); tmsum(hours, x, 4h); hours + 1h
s = ""; for (i in 0:9) { s = s + "a"; s += "b" }
"""


def command(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(BINARY), "--home", "h", *words], cwd=folder, capture_output=True, text=True, timeout=60)


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(("name", "statement"), CASES)
def test_a_mistake_warns_fails_or_is_silenced(tmp_path: Path, name: str, statement: str) -> None:
    for folder in "abc":
        (tmp_path / folder).mkdir()
    run = weir(tmp_path / "a", SETUP + statement)
    assert run.returncode == 0 and re.fullmatch(rf"weir: -c:2:\d+: warning: .* \[{name}\]\n", run.stderr), run.stderr
    run = weir(tmp_path / "b", SETUP + statement, "--warnings-as-errors")
    assert run.returncode == 1 and f"[{name}]" in run.stderr
    run = weir(tmp_path / "c", f"{SETUP}{statement} // weir: ignore {name}", "--warnings-as-errors")
    assert (run.returncode, run.stderr) == (0, "")


@pytest.mark.optimised(except_every=3)
@pytest.mark.parametrize(("name", "statement"), HINTS)
def test_a_hint_comes_from_a_check_and_not_from_a_run(tmp_path: Path, name: str, statement: str) -> None:
    run = weir(tmp_path, SETUP + statement)
    assert (run.returncode, run.stderr) == (0, "")
    (tmp_path / "a.dos").write_text(SETUP + statement)
    run = command(tmp_path, "--check", "a.dos")
    assert run.returncode == 0 and run.stderr.count(f"[{name}]") == 1, run.stderr
    run = weir(tmp_path, SETUP + statement, "--warnings-as-errors")
    assert run.returncode == 1 and f"[{name}]" in run.stderr
    run = weir(tmp_path, f"{SETUP}{statement} // weir: ignore {name}", "--warnings-as-errors")
    assert (run.returncode, run.stderr) == (0, "")


def test_the_prompt_gives_hints(tmp_path: Path) -> None:
    terminal = Terminal(tmp_path)
    try:
        assert "[python-habit]" in terminal.run("3 ^ 2")
        assert "[integer-division]" in terminal.run("select a / b from table(1 2 as a, 3 4 as b);")
    finally:
        terminal.close()


@pytest.mark.parametrize("script", ["def rms(x): 1", "t = table([NULL, 1] as v); delete from t where v < 0"])
def test_only_the_setting_for_all_stops_at_a_warning_without_a_changed_value(tmp_path: Path, script: str) -> None:
    (tmp_path / "a.cfg").write_text("allWarningsAsErrors=true\n")
    assert weir(tmp_path, script, "--warnings-as-errors").returncode == 0
    assert weir(tmp_path, script, "--config", "a.cfg").returncode == 1


@pytest.mark.parametrize("options", [[], ["--warnings-as-errors"]])
def test_code_that_is_meant_stays_quiet(tmp_path: Path, options: list[str]) -> None:
    run = weir(tmp_path, SETUP + MEANT, *options)
    assert run.returncode == 0 and "warning" not in run.stderr, run.stderr


@pytest.mark.parametrize("script", ["a = 1..50000; sum(a * a)", "int(long(1..50000) * 50000)"])
def test_the_option_checks_every_row(tmp_path: Path, script: str) -> None:
    run = weir(tmp_path, script, "--warnings-as-errors")
    assert run.returncode == 1 and re.search(r"\[(overflow|lost-value)\]", run.stderr)


def test_a_comment_covers_its_line_or_the_next_and_only_its_names(tmp_path: Path) -> None:
    script = """// weir: ignore-file python-habit
    // weir: ignore lost-value, no-such-name, cut-string because the units are known
    int(["3 kg", "?"])
    int("3 kg") // weir: ignore lost-value
    int("?"); 3 ^ 2"""
    assert re.findall(r"-c:(\d).*\[(.*)\]", weir(tmp_path, script).stderr) == [("4", "cut-string"), ("5", "lost-value")]


def test_settings_silence_warnings_and_make_them_errors(tmp_path: Path) -> None:
    (tmp_path / "a.cfg").write_text("warningsAsErrors=true\ndisabledWarnings=cut-string, overflow\n")
    run = weir(tmp_path, 'int("3 kg"); int("?")', "--config", "a.cfg")
    assert (run.returncode, run.stdout) == (1, "3\n")
    (tmp_path / "a.cfg").write_text("disabledWarnings=cut\n")
    run = weir(tmp_path, "1", "--config", "a.cfg")
    assert (run.returncode, run.stdout) == (0, "1\n") and "there is no warning `cut`" in run.stderr
    (tmp_path / "a.cfg").write_text("disabledWarnings=time-unit\n")
    assert weir(tmp_path, "now() - 24h", "--config", "a.cfg").returncode == 1


def test_a_check_fails_on_warnings_only_with_the_option(tmp_path: Path) -> None:
    (tmp_path / "a.dos").write_text("print((1 2)[-2:])\nprint(3 ^ 2) // weir: ignore python-habit\n")
    run = command(tmp_path, "--strict", "--check", "a.dos")
    assert (run.returncode, re.findall(r"\[([a-z-]+)\]", run.stderr)) == (0, ["negative-slice"])
    assert command(tmp_path, "--check", "--warnings-as-errors", "a.dos").returncode == 1
    (tmp_path / "a.dos").write_text("print(now() - 24h)")
    assert command(tmp_path, "--check", "a.dos").returncode == 1


def test_an_option_after_the_script_is_refused_unless_the_script_reads_it(tmp_path: Path) -> None:
    (tmp_path / "a.dos").write_text("1")
    (tmp_path / "b.dos").write_text("1\ngo\nargs()")
    run = command(tmp_path, "a.dos", "--home=data")
    assert (run.returncode, run.stdout) == (1, "") and "`--home` follows the script" in run.stderr
    assert command(tmp_path, "b.dos", "--home", "data").stderr == command(tmp_path, "a.dos", "--own").stderr == ""


def test_each_entry_gets_its_warning_but_a_loop_does_not_flood(capsys: pytest.CaptureFixture[str]) -> None:
    import weir as library

    with library.connect() as session:
        for column in "xyy":
            session.run(f"select {column}[-1] from table(1 2 as {column})")
        assert capsys.readouterr().err.count("[index-range]") == 2
        for number in range(40):
            session.run(f'int("{number} kg")')
        assert capsys.readouterr().err.count("[cut-string]") == 16


def test_the_manual_lists_every_name_and_marks_the_fatal_notes() -> None:
    source = (ROOT / "Sources/Core/WeirTables/Warnings/Warning.swift").read_text()
    page = (ROOT / "docs/reference/warnings.md").read_text()
    names = {case: raw or case for case, raw in re.findall(r'case (\w+)(?: = "(.*)")?', source)}
    assert set(names.values()) == set(re.findall(r"^\| `([a-z-]+)` \|", page, re.M))
    fatal = {names[case] for case in re.findall(r"\.(\w+)", source.partition("var changesValue")[2])}
    assert fatal == set(re.findall(r"^\| `([a-z-]+)` \| yes \|", page, re.M))
