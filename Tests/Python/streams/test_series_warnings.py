"""Statements on time-series tables that do less than they seem to get a warning, and right ones get none."""

import re
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

STABLE = "create stable if not exists m (ts timestamp, v int, w varchar(8)) tags (site varchar(8), id float)"
QUERY = "into o as select _wstart, count(*) from m where w != 'a' interval(1s)"
SETUP = f"""create database d keep 36500; use d; {STABLE};
create table a using m tags ('north', 0.1) b using m tags ('north', 2) empty using m tags ('north', 0.1);
create stream s {QUERY}; create view u as select v from m; create topic p as select v from m;
insert into a values (1000, 1, 'a') (3000, 2, 'b') b values (2000, 7, 'c') (4000, 8, 'd');
"""
WINDOWS = "into o2 as select _wstart, count(*) from m interval(1s)"
TRIGGER = "into o2 as select _twstart, count(*) from %%trows"
# The warning, the statement, and a part of the message.
MISTAKES = [
    ("mixed-tables", "select diff(v) from m", "`diff` reads the rows of several tables"),
    ("mixed-tables", "select csum(v) from m where v > 1 partition by site", "`csum`"),
    ("mixed-tables", "select twa(v) from m interval(10s)", "`twa`"),
    ("mixed-tables", "select diff(v) from m interval(10s)", "`diff`"),
    ("mixed-tables", "select interp(v) from m range(1000, 2000) every(1s) fill(linear)", "`interp`"),
    ("mixed-tables", "select count(*) from m state_window(v)", "`state_window`"),
    ("mixed-tables", "select count(*) from m event_window start with v = 1 end with v = 8", "`event_window`"),
    ("mixed-tables", "select count(*) from m count_window(2)", "`count_window`"),
    ("ignored-tag", "insert into a using m tags ('west', 0.1) values (5000, 1, 'a')", '`a` has "north", not "west"'),
    ("ignored-tag", "insert into b using m (id) tags (3) values (5000, 1, 'a')", "the tag `id`"),
    ("ignored-tag", "insert into m (tbname, site, ts) values ('a', 'west', 5000)", "the tag `site`"),
    ("ignored-tag", "create table if not exists a using m tags ('west', 0.1)", "the tag `site`"),
    ("skipped-history", f"create stream x {WINDOWS}", "`m` has 4 rows that the stream skips"),
    ("skipped-history", f"create stream x interval(1s) sliding(1s) from a {TRIGGER}", "`a` has 2 rows"),
    ("kept-definition", f"create stream if not exists s {QUERY.replace('1s', '2s')}", "the stream `s`"),
    ("kept-definition", "create stream if not exists s " + QUERY.replace("'a'", "'A'"), "`s`"),
    ("kept-definition", "create view if not exists u as select w from m", "the view `u`"),
    ("kept-definition", "create topic if not exists p as select w from m", "the topic `p`"),
    ("kept-definition", "create view if not exists u as select v from e.m", "the view `u`"),
    ("kept-definition", "create view if not exists u as select `V` from m", "the view `u`"),
    ("kept-definition", "create view if not exists u as select v fromm", "the view `u`"),
    ("kept-definition", "create database e; use e; create topic if not exists p as select v from e.m", "`p`"),
    ("kept-definition", "create database e; use e; create topic if not exists p as select v from m", "`p`"),
    ("kept-definition", "create database e; use e; create stream if not exists s " + QUERY, "`s`"),
    ("kept-definition", STABLE.replace("v int", "v double"), "`v` is INT, not DOUBLE"),
    ("kept-definition", STABLE.replace("w varchar(8)", "w varchar(9)"), "`w` is VARCHAR(8), not VARCHAR(9)"),
    ("kept-definition", STABLE.replace("id float", "id float, k int"), "it has no tag `k`"),
    ("kept-definition", STABLE.replace("v int, w varchar(8)", "w varchar(8), v int"), "`v` comes before `w`"),
    ("kept-definition", STABLE.replace("v int", "v int primary key"), "`v` is no part of its key"),
]
MEANT = f"""select diff(v) from m partition by tbname; select diff(v) from a; select diff(v) from m where tbname = 'a';
select diff(v) from m partition by id; select diff(v) from m where v > 5; select diff(v) from m where ts > 3500;
select count(*) from m partition by tbname state_window(v); select twa(v) from m group by tbname;
select count(*) from m session(ts, 1s); select tail(v, 1) from m;
insert into a using m tags ("north", 0.1) values (5000, 1, 'a') b using m tags (null, '2') values (6000, 1, 'a');
insert into m (tbname, site, ts) values ('a', 'north', 7000); create table if not exists b using m tags ('north', 2.0);
create stream x fill_history 0 {WINDOWS}; drop stream x; create stream x fill_history 1 {WINDOWS};
drop stream x; create stream x {WINDOWS};
CREATE STREAM IF NOT EXISTS s /* hourly */
  {QUERY.replace("select", "SELECT").replace(", ", ",").replace("'", '"')};
create view if not exists u as select v from m; create topic if not exists p as select v from m;
alter stable m add column k int; alter stable m modify tag site varchar(20); {STABLE};
create stable born (ts timestamp, v int) tags (since timestamp); create table n using born tags (5);
insert into n using born tags (now) values (1000, 1); insert into born (tbname, since, ts) values ('n', now, 2000);
create stable j (ts timestamp, v int) tags (t json); create table j1 using j tags ('{{"a": 1, "b": 2}}');
insert into j1 using j tags ('{{"b":2,"a":1}}') values (1000, 1);
"""


def run(folder: Path, script: str, setting: str = "") -> subprocess.CompletedProcess[str]:
    (folder / "weir.cfg").write_text(setting)
    command = [str(BINARY), "--config", "weir.cfg", "-c", SETUP + script]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize(("name", "statement", "text"), MISTAKES)
def test_a_mistake_gets_one_warning(tmp_path: Path, name: str, statement: str, text: str) -> None:
    done = run(tmp_path, statement + ";", "warningsAsErrors=false")
    assert done.returncode == 0 and text in done.stderr, done.stderr
    assert re.fullmatch(rf"weir: -c:5:\d+: warning: .* \[{name}\]\n", done.stderr)


@pytest.mark.parametrize(("name", "statement"), {name: statement for name, statement, _ in MISTAKES}.items())
def test_a_setting_makes_it_an_error_unless_a_comment_silences_it(tmp_path: Path, name: str, statement: str) -> None:
    done = run(tmp_path, statement + ";", "allWarningsAsErrors=true")
    assert done.returncode == 1 and f"[{name}]" in done.stderr
    done = run(tmp_path, f"{statement}; // weir: ignore {name}", "allWarningsAsErrors=true")
    assert (done.returncode, done.stderr) == (0, "")


def test_right_programs_stay_quiet(tmp_path: Path) -> None:
    done = run(tmp_path, MEANT, "allWarningsAsErrors=true")
    assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.parametrize("suffix", [".dos", ".sql"])
def test_the_spelling_of_a_definition_is_no_difference(tmp_path: Path, suffix: str) -> None:
    forms = [
        "create stream if not exists <s#> into <o#> as select _wstart, count(*) from <m> where v != 1 interval(1s)",
        "create stream if not exists <t#> interval(1s) sliding(1s) from <a> into <q#> as select _twstart, count(*)"
        " from %%trows",
        "create view if not exists <u#> as select v from <m>",
        "create topic if not exists p# as select v from <m>",
        "create view if not exists <x#> as select substring(w from v) from (select * from <m>)",
        "create topic if not exists r# as stable <m>",
    ]

    def spellings(form: str) -> list[str]:
        plain, qualified, quoted, both = (
            re.sub(r"<(\w+)>", name, form) for name in [r"\1", r"d.\1", r"`\1`", r"`d`.`\1`"]
        )
        capitals = qualified.upper().replace("1S", "1s")
        blanks = qualified.replace(" as ", " /* it's */\tas  // `why\n -- so\n ").replace(", ", ",")
        return [f"use d; {text}" for text in [plain, qualified, quoted, both, capitals, blanks]] + [f"use e; {both}"]

    # Each spelling is the stored one once.
    statements = [
        spellings(form.replace("#", str(first)))[index]
        for form in forms
        for first in range(7)
        for index in [first, *range(7)]
    ]
    script = tmp_path / f"script{suffix}"
    script.write_text(SETUP.split("insert")[0] + "create database e;\n" + ";\n".join(statements) + ";\n")
    done = subprocess.run([BINARY, "--home", "home", script], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert (done.returncode, done.stderr) == (0, "")


def test_the_quotes_of_a_string_are_no_difference(tmp_path: Path) -> None:
    strings = ["'it''s'", '"it\'s"', r"'it\'s'", "'its'"]
    topics = [f"create topic if not exists quoted as select v from m where w = {string};\n" for string in strings]
    assert run(tmp_path, "".join(topics[:3])).stderr == ""
    (tmp_path / "other").mkdir()
    assert "[kept-definition]" in run(tmp_path / "other", topics[0] + topics[3]).stderr


def test_a_writer_that_repeats_its_tags_gets_few_warnings(tmp_path: Path) -> None:
    inserts = [f"insert into a using m tags ('west', 0.1) values ({5000 + n}, 1, 'a');\n" for n in range(20)]
    done = run(tmp_path, "".join(inserts) + "insert into b using m (id) tags (3) values (5000, 1, 'a');")
    assert re.findall(r"the tag `(\w+)`", done.stderr) == ["site", "site", "site", "id"]
