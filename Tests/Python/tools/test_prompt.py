"""The prompt at a terminal: editing, running again, completion, and the commands that use the shell."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time

import pytest

from conftest import BINARY

ENGINE = """share streamTable(1:0, `sym`v, [SYMBOL, INT]) as {ticks}
out = table(1:0, `sym`v, [SYMBOL, LONG])
engine = createReactiveStateEngine("sums", <cumsum(v) * {factor}>, ticks, out, `sym)
subscribeTable(tableName=`ticks, actionName=`sums, handler=engine, msgAsTable=true)
"""


class Terminal:
    def __init__(self, directory, **variables):
        self.keyboard, screen = pty.openpty()
        fcntl.ioctl(screen, termios.TIOCSWINSZ, struct.pack("4H", 40, 160, 0, 0))
        environment = {**os.environ, "TERM": "xterm", "HOME": str(directory), "PAGER": "", "NO_COLOR": "1"}
        environment |= {"VISUAL": "", "XDG_CONFIG_HOME": "", **variables}
        streams = {"stdin": screen, "stdout": screen, "stderr": screen}
        self.process = subprocess.Popen([BINARY, "--home", "home"], cwd=directory, env=environment, **streams)
        os.close(screen)
        self.start = self.type("", "weir> $")

    def type(self, keys, until):
        """Types keys, and returns what the terminal gets up to a match of `until`, without carriage returns."""
        os.write(self.keyboard, keys.encode())
        received, deadline = b"", time.monotonic() + 60
        while not re.search(until, shown := re.sub(r"\x1b\[\?2004.|\r", "", received.decode(errors="replace"))):
            assert select.select([self.keyboard], [], [], max(0, deadline - time.monotonic()))[0], shown
            received += os.read(self.keyboard, 65536)
        return shown

    def run(self, line):
        """The answer to an entry, without its echo and the next prompt."""
        return self.type(line + "\n", r"(\n|\x1b\[K)weir> $").split("\n", 1)[1].removesuffix("weir> ").rstrip()

    def complete(self, keys, completed):
        """Presses Tab, waits for the completed line, and discards it."""
        self.type(keys + "\t", re.escape(completed[len(keys) :]) + "$")
        self.type("\x01// \n", "\nweir> $")
        assert self.run(".history 2").split("\n")[0].split("// ", 1)[1] == completed

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.keyboard)


@pytest.fixture
def start(tmp_path):
    terminals = []

    def start(**variables):
        terminals.append(Terminal(tmp_path, **variables))
        return terminals[-1]

    yield start
    for terminal in terminals:
        terminal.close()


def piped(directory, text, *options):
    command = [BINARY, "--home", "home", *options]
    return subprocess.run(command, input=text, cwd=directory, text=True, capture_output=True, timeout=60)


def write_module(directory, name, body):
    path = directory / "modules" / (name.replace("::", "/") + ".dos")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"module {name}\n{body}\n")


def rows(text):
    return [line.split() for line in text.split("\n")]


def test_a_select_waits_for_its_clauses(start):
    terminal = start()
    terminal.run("t = table(1 1 2 as a, 1 2 4 as b)")
    assert "run it with `;`" in terminal.type("select sum(b) as s from t\n", r"\.\.\. $")
    assert "run it" not in terminal.type("where b > 1 // not the first\n", r"\.\.\. $")
    assert rows(terminal.run("group by a;"))[3:5] == [["1", "2"], ["2", "4"]]
    terminal.type("u = select b from t\n", r"\.\.\. $")
    terminal.type("order by b desc\n", r"\.\.\. $")
    assert terminal.run("") == ""
    assert terminal.run("exec b from u") == "[4,2,1]"
    terminal.type("select max(b) from t\n", r"\.\.\. $")
    assert re.search(r"\n4 .*is off", terminal.run(".timer"), re.DOTALL)


def test_an_insert_waits_for_the_clauses_of_its_query(start):
    terminal = start()
    terminal.run("t = table(1 2 as a)")
    for last, size in [("where a > 1;", "3"), ("wher a > 1", "3")]:
        terminal.type("insert into t select * from t\n", r"\.\.\. $")
        terminal.run(last)
        assert terminal.run("t.size()") == size


def test_the_next_statement_or_command_ends_a_query(start):
    terminal = start()
    terminal.run("t = table(1 2 as a); 0")
    for line, shown in [("exec sum(a) from _", "\n3"), ("abs?", "abs(X)"), ("?abs", "abs(X)"), ("describe t", "INT")]:
        terminal.type("select * from t\n", r"\.\.\. $")
        assert shown in terminal.run(line).split("2 rows", 1)[1]
    terminal.type("delete from t\n", r"\.\.\. $")
    assert "nothing has run" in terminal.run("abs?")


def test_tables_show_types_and_nulls_only_at_a_terminal(start, tmp_path):
    script = 'table([1, NULL] as a, ["価格", ""] as s, array(INT[], 0).append!([1 2, 3 4]) as v)'
    terminal = start()
    shown = rows(terminal.run(script))
    assert shown[:2] + shown[4:5] == [["a", "s", "v"], ["INT", "STRING", "INT[]"], ["NULL", "NULL", "[3,4]"]]
    terminal.run(".mode box")
    assert "│  INT │ STRING │ INT[] │" in terminal.run(script)
    assert rows(piped(tmp_path, f".timer off\n{script}").stdout)[1:4] == [
        ["-", "----", "-----"],
        ["1", "価格", "[1,2]"],
        ["[3,4]"],
    ]


def test_the_last_value_has_a_name(start, tmp_path):
    terminal = start()
    assert "name error" in terminal.run("_")
    terminal.run("v = 1 2 3; v")
    assert terminal.run("_ * 2") == "[2,4,6]"
    terminal.run("v")
    assert terminal.run("_.append!(4); v").endswith("[1,2,3]")
    terminal.run("table(v)")
    assert terminal.run("exec sum(v) from _") == "6"
    assert rows(terminal.run(".vars"))[1:] == [["v", "INT", "vector", "3"]]
    terminal.run("_ = 7")
    terminal.run("8")
    assert terminal.run("_") == "7"
    assert "name error" in piped(tmp_path, ".timer off\n1\n.timer off\n_").stderr


def test_input_is_coloured_unless_that_is_unwanted(start):
    line = 'select avg(x), "a from" from t where 1 // and'
    shown = start(NO_COLOR="").type(line, r"// .*and\x1b\[0m")
    painted = re.findall(r"\x1b\[(\d\d)m([^\x1b]+)", shown[shown.rindex("\x1b[32mselect") :])
    assert painted[:3] == [("32", "select"), ("36", "avg"), ("33", '"a from"')]
    assert ("35", "1") in painted and painted[-1] == ("90", "and")
    assert "\x1b[" not in start().type(line, "and$")


def test_lines_within_brackets_are_indented(start):
    terminal = start()
    for line, spaces in [("def f(x) {", 4), ("if (x) {", 8), ("return 1", 8), ("}", 4), ('return "a', 0), ('b"', 4)]:
        terminal.type(line + "\n", rf"\n  \.\.\.  {{{spaces}}}$")
    terminal.run("}")
    assert terminal.run("f??") == 'def f(x) {\n    if (x) {\n        return 1\n    }\n    return "a\nb"\n}'
    terminal.type("[1,\n", r"\.\.\.     $")
    terminal.type("\x04", "\nweir> $")
    terminal.type("def g() {\n", r"\.\.\.     $")
    terminal.type("\x1b[200~  return 2\n}\x1b[201~\n", "\nweir> $")
    assert terminal.run(".source g") == "def g() {\n  return 2\n}"


def test_tab_completes_modules_parameters_paths_and_columns(start, tmp_path):
    write_module(tmp_path, "desk::calc", "def score(quantity): quantity")
    (tmp_path / "a.csv").write_text("Adj Close,volume_traded\n1,2\n")
    terminal = start()
    terminal.run("use desk::calc")
    terminal.run(
        'pt = database("dfs://quotes", VALUE, 1 2).createPartitionedTable(table(1 as bucket), `daily, `bucket)'
    )
    for keys, completed in [
        ("mqtt::createJsonP", "mqtt::createJsonParser"),
        ("desk::calc::sc", "desk::calc::score"),
        (".help desk::calc::sc", ".help desk::calc::score"),
        ("desk::calc::score(quantit", "desk::calc::score(quantity="),
        ("subscribeTable(, actionN", "subscribeTable(, actionName="),
        ('loadTable("dfs://q', 'loadTable("dfs://quotes'),
        ('loadTable("dfs://quotes", "d', 'loadTable("dfs://quotes", "daily'),
        ('loadTable("dfs://quotes", `d', 'loadTable("dfs://quotes", `daily'),
        (
            'select * from loadTable("dfs://quotes", `daily) where bucke',
            'select * from loadTable("dfs://quotes", `daily) where bucket',
        ),
        ('select * from "a.csv" where volume_', 'select * from "a.csv" where volume_traded'),
        ('select * from loadText("*.csv") where Adj', 'select * from loadText("*.csv") where Adj_Close'),
    ]:
        terminal.complete(keys, completed)


def test_help_shows_functions_of_scripts(start, tmp_path):
    write_module(tmp_path, "desk::calc", "// The score.\n// Higher is better.\ndef score(x, y=1): x + y")
    terminal = start()
    terminal.run("use desk::calc")
    for line in [".help desk::calc::score", "score?", "?score"]:
        shown = terminal.run(line)
        assert "score(x, [y])\n  The score.\n  Higher is better.\n  Defined in modules/desk/calc.dos, line 4." in shown
        assert shown.endswith("Source:\n  def score(x, y=1): x + y")
    assert terminal.run("score??") == "// The score.\n// Higher is better.\ndef score(x, y=1): x + y"
    assert terminal.run("mavg?").startswith("mavg(X, window")
    assert "did you mean `score`" in terminal.run(".source scor")
    assert piped(tmp_path, ".timer off\nflag = true\nflag?\n1 : 2").stdout == "1\n"


@pytest.mark.parametrize("ticks", ["ticks", "unused"])
def test_a_script_with_an_engine_is_read_again(start, tmp_path, ticks):
    """With `unused`, the script does not replace the stream table, so its subscription is still there."""
    terminal = start()
    terminal.run("share streamTable(1:0, `sym`v, [SYMBOL, INT]) as ticks")
    for factor in (1, 10):
        (tmp_path / "job.dos").write_text(ENGINE.format(ticks=ticks, factor=factor))
        assert "error" not in terminal.run(".read job.dos")
        assert terminal.run("insert into ticks values(`a, 2); out.v") == f"[{2 * factor}]"
    (tmp_path / "job.dos").write_text("1 +* 2")
    assert "syntax error" in terminal.run(".read job.dos")
    assert terminal.run("insert into ticks values(`a, 1); out.v") == "[20,30]"
    (tmp_path / "other.dos").write_text(ENGINE.format(ticks="more", factor=1))
    assert "already exists" in terminal.run(".read other.dos")


def test_a_script_replaces_only_its_own_engines(start, tmp_path):
    terminal = start()
    terminal.run("share streamTable(1:0, `sym`v, [SYMBOL, INT]) as ticks")
    terminal.run('createReactiveStateEngine("p", <v>, ticks, table(1:0, `sym`v, [SYMBOL, INT]), `sym)')
    (tmp_path / "job.dos").write_text('e = streamEngineParser("p", <cumsum(v)>, ticks, ticks[0:0], `sym)')
    terminal.run(".read job.dos")
    terminal.run("subscribeTable(, `ticks, `mine, -1, e, true)")
    assert re.fullmatch("weir: .*ticks/mine was made for the old engine `p0`.*", terminal.run(".read job.dos"))
    assert "error" not in terminal.run("getStreamEngine(`p)")


def test_an_edited_module_gets_a_notice_and_is_reloaded(start, tmp_path):
    write_module(tmp_path, "inner", "def base(): 1")
    write_module(tmp_path, "outer", "use inner\ndef total(): base() + 10")
    terminal = start()
    terminal.run("use outer; def mine(): total(); def handle(msg) { mine() }; def apart(): 0")
    terminal.run("share streamTable(1:0, [`a], [INT]) as s; subscribeTable(, `s, `h, -1, handle)")
    assert terminal.run(".reload") == "no module has been edited"
    write_module(tmp_path, "inner", "def base(): 200")
    assert re.fullmatch("weir: the module `inner` has been edited.*\n11", terminal.run("total()"), re.DOTALL)
    assert terminal.run("total()") == "11"
    shown = terminal.run(".reload")
    assert "old code: `handle`, `mine`\n" in shown and "s/h still runs" in shown and shown.endswith("reloaded inner")
    assert terminal.run("total()") == "210"
    write_module(tmp_path, "inner", "def base(): )")
    assert "syntax error" in terminal.run(".reload")
    assert terminal.run("inner::base() + outer::total()") == "410"


def test_use_of_an_edited_module_gets_a_notice_in_a_script(tmp_path):
    write_module(tmp_path, "m", "def f(): 1")
    done = piped(tmp_path, 'use m\nsaved = saveTextFile("module m\\ndef f(): 22", "modules/m.dos")\ngo\nuse m\nf()')
    assert done.stdout == "1\n" and done.stderr.count("the module `m` has been edited") == 1


def test_a_redefined_handler_gets_a_notice(start):
    terminal = start()
    terminal.run("def helper(x): x; def handle(limit, msg) { helper(msg) }")
    terminal.run("share streamTable(1:0, [`a], [INT]) as s; subscribeTable(, `s, `h, -1, handle{1})")
    assert terminal.run("def helper(x): x; def other(): 1") == ""
    assert "s/h still runs the old definition of `helper`" in terminal.run("def helper(x): 2 * x")
    assert "of `handle`" in terminal.run("def handle(limit, msg) {}")
    again = "def handle(limit, msg): 1; unsubscribeTable(, `s, `h); subscribeTable(, `s, `h, -1, handle{1})"
    assert "old" not in terminal.run(again)


def test_edit_runs_what_is_saved(start, tmp_path):
    terminal = start(EDITOR="sed -i s/1/2/", TMPDIR=str(tmp_path))
    terminal.run("100 + 5")
    assert terminal.run(".edit") == "200 + 5\n205"
    terminal.type("select * from table(1 as a)\n", r"\.\.\. $")
    assert ["2"] in rows(terminal.run("\\e"))
    name = "-it's $(touch bad).dos"
    (tmp_path / name).write_text("41")
    assert terminal.run(f".edit {name}") == "42"
    write_module(tmp_path, "m", "def f(): 1")
    terminal.run("use m")
    assert terminal.run(".edit modules/m.dos") == "reloaded m"
    assert not list(tmp_path.glob("weir-edit-*")) and not (tmp_path / "bad").exists()
    for editor in ["true", "false"]:
        terminal = start(EDITOR=editor)
        terminal.run("7")
        assert terminal.run(".edit").startswith("weir: nothing has run")


def test_shell_and_cd(start, tmp_path):
    (tmp_path / "sub").mkdir()
    (tmp_path / "sub/a.csv").write_text("n\n5\n")
    write_module(tmp_path, "m", "def f(): 1")
    terminal = start()
    assert terminal.run(".shell echo a\\;") == "a;"
    assert terminal.run("\\! exit 3") == "weir: the command ended with status 3"
    terminal.run('pt = database("dfs://d", VALUE, 1 2).createPartitionedTable(table(1 as k), `t, `k)')
    assert "No such file" in terminal.run(".cd nowhere")
    assert "Not a directory" in terminal.run(".cd sub/a.csv")
    terminal.run(".cd sub")
    assert terminal.run(".cd") == terminal.run(".shell pwd -P") == str((tmp_path / "sub").resolve())
    assert terminal.run('use m; tableInsert(pt, table(2 as k)) + f() + loadText("a.csv").n') == "[7]"
    assert not (tmp_path / "sub/home").exists()
    terminal.run('local = database("local", VALUE, 1 2)')
    assert "cannot change the directory" in terminal.run(".cd ..")


@pytest.mark.parametrize("line", [".shell touch made", "\\! touch made", ".system touch made", ".edit made", ".cd /"])
def test_only_the_keyboard_reaches_the_shell(start, tmp_path, line, monkeypatch):
    monkeypatch.setenv("EDITOR", "touch")
    refusal = "works only when it is typed at the prompt"
    done = piped(tmp_path, f".timer off\n{line}\nprint(1)")
    assert refusal in done.stderr and (done.returncode, done.stdout) == (1, "")
    (tmp_path / ".weirrc").write_text(line)
    assert piped(tmp_path, "", ".weirrc").returncode == 1
    terminal = start()
    assert refusal in terminal.start
    assert "syntax error" in terminal.run(".read .weirrc")
    assert not (tmp_path / "made").exists()


def test_history_and_output(start, tmp_path):
    (tmp_path / ".weir_history").write_text("old(\\n1)\n")
    terminal = start()
    assert terminal.run(".history") == "1  old(\n   1)\n2  .history"
    assert "positive number" in terminal.run(".history 0")
    terminal.run(".output all.csv")
    assert terminal.run('table(1..50 as a); print("done")') == ""
    assert "name error" in terminal.run("nothing")
    assert terminal.run(".timer") == terminal.run(".output") == ""
    assert (tmp_path / "all.csv").read_text().split("\n") == [
        "a",
        *map(str, range(1, 51)),
        "done",
        "the timer is off",
        "",
    ]
    assert "No such file" in terminal.run(".output missing/a.txt")
    assert terminal.run("1") == "1"


def test_the_arrow_keys_move_between_the_lines_of_a_recalled_entry(start):
    terminal, up, down = start(), "\x1b[A", "\x1b[B"
    terminal.type("\x1b[200~max(10,\n2000)\x1b[201~\n", r"\n2000\nweir> $")
    # The cursor goes from column 5 of the second line to that of the first, which is between the digits.
    terminal.type(f"{up}{up}999\n", r"\n19990\nweir> $")
    terminal.type(f"{up}{up}{down} + 1\n", r"\n19991\nweir> $")
    # Above the first line comes the entry before.
    terminal.type(f"{up}{up}{up}\n", r"\n19990\nweir> $")


@pytest.mark.parametrize("locale", ["C", "C.UTF-8"])
def test_ctrl_r_finds_any_text(start, tmp_path, locale):
    texts = ["湖北", "最多", "Größe", "😀", "a[0", ".*", "п\\\\"]
    entries = [f'{number} + 0 * strlen("<{text}>")' for number, text in enumerate(texts, 100)]
    (tmp_path / ".weir_history").write_text("\n".join([*entries, "1 + 1"]) + "\n")
    (tmp_path / ".editrc").write_text('bind "^R" em-inc-search-prev\n')
    terminal = start(LC_ALL=locale)
    for number, text in enumerate([*texts[:-1], "п"], 100):
        terminal.type(f"\x12{text}\n", rf"\n{number}\nweir> $")


def test_the_keys_of_a_search(start, tmp_path):
    (tmp_path / ".weir_history").write_text("10 // 湖北\n20 +\\n1 // 湖北\n30 // 湖南\n")
    for keys, answer in [
        ("\x12湖", 30),
        ("\x12湖\x12\x12\x12", 10),
        ("\x12湖北\x7f", 30),
        ("\x12湖北x", 21),
        ("\x12湖北\x1510", 10),
        ("\x12\x1b[200~湖北\x1b[201~", 21),
        ("7\x12湖\x07", 7),
        ("\x1230\x1b[C9", 390),
        ("\x1230\x019", 930),
        ("\x12湖北\x07\x12\x12", 21),
    ]:
        history = (tmp_path / ".weir_history").read_text()
        start().type(keys + "\n", rf"\n{answer}\nweir> $")
        (tmp_path / ".weir_history").write_text(history)


def test_commands_of_other_shells_name_their_equivalents(start, tmp_path):
    terminal = start()
    for line, equivalent in [
        ("\\x", "no command `\\x`; `.mode vertical`"),
        (".import a.csv t", "loadText"),
        (".help .import", "loadText"),
        (".open a.db", "--home"),
        (".dump", "weir backup"),
        (".headers on", "header=false"),
        (".nullvalue -", "nullFill"),
        ("!ls", ".shell"),
        ("!ls /tmp/*", ".shell"),
        ("!cat a.csv", ".shell"),
        ("%time select 1 from t", "`timer`"),
        ("%%timeit", "`timer`"),
        ("%cd /", "`.cd"),
    ]:
        assert equivalent in terminal.run(line), line
    assert terminal.run("ls = true; 1") == "1" and terminal.run("!ls") == "false"
    assert ".shell" not in terminal.run("!ls + missing") + terminal.run("!isNull(missing)")
    assert ".mode vertical" in piped(tmp_path, "\\x\n").stderr


def test_a_paste_without_marks_keeps_its_tabs(start, tmp_path):
    terminal = start()
    terminal.type('def width(s) {\n\treturn\tstrlen(s)\n}\nwidth("a\tb\t\tc")\n', r"\n6\nweir> $")
    assert "\treturn\tstrlen(s)" in (tmp_path / ".weir_history").read_text()
