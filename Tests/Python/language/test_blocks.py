"""An expression has one result, or one error, whatever its blocks and threads are."""

import os
import random
import re
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from test_split_plans import calls

# With the default blocks, so few rows are computed at once.
ROWS = """i = 0..(COUNT - 1); h = (i * 7919 + i * i % 607) % 1009
names = ["", "a", "Ab", "hedge roll", "ACCOUNT-EUROPE-1", "ACCOUNT-EUROPE-17", "äpfel", "12", repeat("Long ", 9)]
rows = table(2024.01.01 + i * 4 / COUNT * 45 as day, iif(h % 7 == 0, double(), h % 90 * 0.25) as x,
  iif(h % 11 == 0, int(), h % 15) as k, long(h) * 1000003 * 1000003 as wide, i as id,
  iif(h % 13 == 0, timestamp(), timestamp(2024.01.01) + long(h) * 1000003) as ts, names[h % 9] as s,
  iif(h % 17 == 0, "", names[h % 5 + 2] + string(h)) as u, symbol(names[h % 8]) as sym, symbol(`b`s[h % 2]) as side,
  iif(i == COUNT - 3, "late", "2024.01.01") as bad, decimal64(h, 2) as money)
keys = table(0..300 * 3 as key, long(0..300) * 1000003 * 1000003 as far, "Ab" + string(0..300) as text)
yes = true; no = false; two = 2; weights = double(i)
def twice(x): x * 2
def show(query) {
  try {
    answer = runSQL(query)
    print(concat(schema(answer).colDefs.typeString, " ") + " " + string(md5(toStdJson(answer.values()))))
  } catch (error) { print("error " + strReplace(error[1], "\\n", " ")) }
}
"""
IN_MEMORY = "t = rows"
ON_DISK = """t = database("dfs://blocks", VALUE, 2024.01.01..2024.01.02).createPartitionedTable(rows, `t, `day)
t.append!(rows)"""

# A word in capitals stands for any expression of its kind. The first forms of each kind have no operands.
FORMS = {
    "NUMBER": [
        *["k", "x", "id", "wide", "money", "hour(ts)", "minuteOfHour(ts)", "two", "7", "weights", "deltas(k)"],
        *["strlen(TEXT)", "(NUMBER + NUMBER)", "(NUMBER % 5)", "-(NUMBER)", "round(NUMBER, 1)", "twice(NUMBER)"],
        *["iif(TEST, NUMBER, NUMBER)", "(case when TEST then NUMBER when TEST then 2.5 end)", "nullFill(NUMBER, 3)"],
        *["(NUMBER - avg(NUMBER))", "strpos(TEXT, 'e')", "int(TEXT)", "dayOfYear(day + k)", "(TEST ? k : NUMBER)"],
    ],
    "TEXT": [
        *["s", "u", "sym", "side", "'Ab'", "''", "string(k)", "string(day)", "(sym + side)"],
        *["lower(TEXT)", "upper(TEXT)", "left(TEXT, 3)", "right(TEXT, 9)", "substr(TEXT, 1, 8)", "(TEXT + TEXT)"],
        *["strReplace(TEXT, 'EUROPE', 'EU')", "regexReplace(TEXT, '[0-9]+', '#')", "string(NUMBER)", "symbol(TEXT)"],
        *["iif(TEST, 'yes', 'no')", "iif(TEST, TEXT, TEXT)", "iif(TEST, 'one', iif(TEST, 'two', NULL))"],
        *["(case when TEST then 'small' when TEST then TEXT end)", "(case when TEST then '' else 'large' end)"],
    ],
    "TEST": [
        *["yes", "no", "(k > 6)", "(x is null)", "(s = u)", "(ts > 2024.01.05)", "(day > bad)", "bool(k)"],
        *["(wide in (select far from keys))", "(id not in (select key from keys))", "(u in (exec text from keys))"],
        *["(TEXT = TEXT)", "(TEXT != TEXT)", "(TEXT < TEXT)", "(TEXT between 'A' and 'b')", "(NUMBER > NUMBER)"],
        *["(NUMBER between 3 and 9)", "(1 < NUMBER <= 9)", "(TEST and TEST)", "(TEST or TEST)", "(not TEST)"],
        *["(TEXT in ('a', '', 'ACCOUNT-EUROPE-17', 'Ab7'))", "(NUMBER in [1, 2, 3, 5, 8, NULL])", "(TEXT like 'A%')"],
        *["(TEXT like '%roll')", "ilike(TEXT, 'account-eur%7')", "(TEXT not like '%e%l%')", "(TEXT like 'Ab')"],
    ],
}
QUERIES = [
    "select NUMBER as a, TEXT as b, TEST as c from t",
    "select TEXT as a from t",
    "select id from t where TEST",
    "select count(*) as n, sum(NUMBER) as a from t where TEST",
    "select max(TEXT) as a, count(*) as n from t group by TEXT as one, TEST as other",
    "select id from t order by TEXT, NUMBER desc, id limit 20",
    "select sum(NUMBER) over (partition by TEXT order by id) as a from t",
    "select id, key from t join keys on t.k = keys.key where TEST order by id",
]


def expanded(text: str, draw: random.Random, depth: int = 3) -> str:
    def one(kind: re.Match) -> str:
        forms = [form for form in FORMS[kind[0]] if depth > 0 or not re.search("|".join(FORMS), form)]
        return expanded(draw.choice(forms), draw, depth - 1)

    return re.sub("|".join(FORMS), one, text)


def drawn(count: int, seed: int = 1) -> list[str]:
    draw = random.Random(seed)
    return [expanded(QUERIES[index % len(QUERIES)], draw) for index in range(count)]


def answers(folder: Path, script: str, queries: list[str], block_rows=4096, threads=1, binary=BINARY) -> dict[str, str]:
    folder.mkdir()
    (folder / "weir.cfg").write_text(f"queryBlockRows={block_rows}\n")
    (folder / "queries.txt").write_text("\n".join(queries))
    script += '\nfor (query in file("queries.txt").readLines(100000)) show(query)'
    done = subprocess.run(
        [binary, "--home", "home", "--config", "weir.cfg", "-c", script],
        cwd=folder,
        env={**os.environ, "WEIR_THREADS": str(threads)},
        capture_output=True,
        check=True,
        timeout=600,
    )
    return dict(zip(queries, done.stdout.decode("latin-1").removesuffix("\n").split("\n"), strict=True))


@pytest.mark.optimised
@pytest.mark.parametrize(("table", "count", "threads"), [(IN_MEMORY, 200, 3), (IN_MEMORY, 40, 1), (ON_DISK, 80, 2)])
def test_drawn_expressions(tmp_path, table, count, threads):
    script, queries = ROWS.replace("COUNT", "1100") + table, drawn(count, seed=threads)
    expected = answers(tmp_path / "whole", script, queries)
    assert sum(answer.startswith("error") for answer in expected.values()) < count / 2
    assert answers(tmp_path / "blocks", script, queries, block_rows=37, threads=threads) == expected


@pytest.mark.optimised
def test_every_function(tmp_path):
    script, queries = ROWS.replace("COUNT", "48") + IN_MEMORY, [f"select {call} as c from t" for call in calls()]
    expected = answers(tmp_path / "whole", script, queries)
    assert sum(not answer.startswith("error") for answer in expected.values()) > 400
    assert answers(tmp_path / "blocks", script, queries, block_rows=5, threads=3) == expected


def test_time_series_items_and_keys(tmp_path):
    script = """create database d
use d
create table t (ts timestamp, k int, s varchar(20))
i = 0..69999
rows = table(timestamp(2024.01.01) + i as ts, i % 977 as k, iif(i % 9 == 0, "", "Ab" + string(i % 31)) as s)
insert into t select * from rows
def show(query): print(string(md5(toStdJson(runSQL(query).values()))))"""
    queries = [
        "select lower(s) as a, k * 2 + 1 as b, case when k in (1, 3, 5, 7, 900) then 'x' else '' end as c from t",
        "select diff(k) as a, s in ('Ab1', 'Ab30') as b from t partition by k % 3",
    ]
    assert answers(tmp_path / "blocks", script, queries, threads=3) == answers(tmp_path / "whole", script, queries)
