"""Literals that go straight into columns have the values, warnings and errors of the plain mode."""

import os
import random
import subprocess

import pytest

from conftest import BINARY, Server

EDGES = [str(sign * 2**bits + step) for bits in (7, 8, 15, 16, 31, 32, 63) for sign in (1, -1) for step in (-1, 0, 1)]
REALS = """0.1 -0.0 2.5 -2.5 1e3 1.5E-3 1e-46 1e-320 9.9e37 1e38 3.4028234e38 -3.4028235e38 -3.4028234663852886e38
    3.5e38 -1.7976931348623157e308 1e999 16777217 9007199254740993 1152921573326323713 123456789.123456789012""".split()
TIMES = [
    *("0", "-1", "1714521600", "1714521600000", "9223372036854", "9223372036855", "7258118400000000001"),
    *("'2024-05-01'", "'2024-05-01 08:00:00.5'", '"2024-05-01T08:00:00.1234567+08:00"', "'2024-5-1 8:00:00'"),
    *("'1969-12-31 00:00:00'", "'2024-02-30 00:00:00'", "'2024-03-31 02:30:00'", "'9999-12-31'", "'1714521600000'"),
]
STRINGS = [
    "''",
    "' '",
    "'a b'",
    '"it\'s"',
    "'null'",
    "'abcd'",
    "'abcde'",
    "'éé'",
    "'éééé'",
    "'电电电电电'",
    "'12'",
    "'true'",
]
SMALL = ["0", "1", "2", "007", "-0", "100", "true", "FALSE", "null", "NULL"]
ODD = EDGES + REALS + TIMES + STRINGS + SMALL + ["1 + 1", "+1", "0x1f", "1h", "'a\\n'", "18446744073709551615"]
INTEGERS = [name + sign for name in ("tinyint", "smallint", "int", "bigint") for sign in ("", " unsigned")]
USUAL = {
    **dict.fromkeys(INTEGERS, SMALL + ["2.5"]),
    **dict.fromkeys(["float", "double", "bool", "decimal(30, 2)"], SMALL + REALS[:6]),
    **dict.fromkeys(["varchar(4)", "nchar(4)", "varbinary(4)"], STRINGS[:6] + ["null", "12", "1.50"]),
    "timestamp": TIMES[:4] + TIMES[7:10] + ["null"],
}


def statements(seed):
    """Tries each odd literal in a column of one type, and then some in rows with all types."""
    chance = random.Random(seed)
    kinds = list(USUAL)
    own = kinds[seed % len(kinds)]
    columns = ", ".join(f"c{index} {kind}" for index, kind in enumerate(kinds))
    yield f"create database d precision '{chance.choice(['ms', 'us', 'ns'])}' keep 100000"
    yield f"create table d.t (ts timestamp, v {own})"
    yield f"create stable d.m (ts timestamp, {columns}) tags (g int)"
    for row, odd in enumerate(ODD):
        before, after = chance.choices(USUAL[own], k=2)
        yield f"insert into d.t values ({3 * row}, {before}) ({3 * row + 1}, {odd}) ({3 * row + 2}, {after})"
    for _ in range(25):
        targets = []
        for table in chance.choices(range(3), k=chance.randint(1, 3)):
            listed = chance.sample(range(len(kinds)), chance.choice([2, len(kinds)]))
            rows = []
            for _ in range(chance.randint(1, 4)):
                values = [str(chance.randrange(1000)), *(chance.choice(USUAL[kinds[index]]) for index in listed)]
                values = [chance.choice(ODD) if chance.random() < 0.02 else value for value in values]
                rows.append("(" + ", ".join(values[: -1 if chance.random() < 0.02 else None]) + ")")
            names = ", ".join(["ts", *(f"c{index}" for index in listed)])
            targets.append(f"d.m{table} using d.m tags ({table}) ({names}) values {' '.join(rows)}")
        yield "insert into " + " ".join(targets)
    yield "select cast(ts as bigint) as tick, v from d.t"
    yield "select tbname, * from d.m order by tbname, ts"


def played(script, mode):
    done = subprocess.run(
        [BINARY, "--mode", "csv", "-c", script],
        capture_output=True,
        text=True,
        timeout=300,
        env={**os.environ, "TZ": "Europe/Berlin", "WEIR_EXECUTION_MODE": mode, "LD_PRELOAD": ""},
    )
    assert done.returncode == 0, done.stderr
    return done.stdout, done.stderr


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", range(len(USUAL)))
def test_a_script_has_the_same_values_warnings_and_errors(seed):
    lines = [
        f"try {{ {text} }} catch (error) {{ print('failed', error) }}" if text.startswith("insert") else text + ";"
        for text in statements(seed)
    ]
    output, warnings = played("\n".join(lines), "normal")
    assert (output, warnings) == played("\n".join(lines), "plain")
    assert 0 < output.count("failed") < len(lines) - 25
    assert "warning" in warnings


@pytest.mark.optimised(except_every=8)
@pytest.mark.parametrize("seed", range(len(USUAL)))
def test_a_client_gets_the_same_values_and_errors(server: Server, monkeypatch, seed):
    answers = {}
    for mode in ("normal", "plain"):
        monkeypatch.setenv("WEIR_EXECUTION_MODE", mode)
        server.start(zone="Europe/Berlin")
        # The text of a float keeps the sign of a zero.
        answers[mode] = [str(server.sql(text)) for text in statements(seed)]
        server.rows("drop database d")
        assert server.stop() == 0
    for text, normal, plain in zip(statements(seed), answers["normal"], answers["plain"], strict=True):
        assert normal == plain, text
    assert sum(answer.startswith("{'code': 0") for answer in answers["normal"]) > 25


def test_a_long_statement_widens_its_columns_and_reports_its_first_error(server: Server):
    server.start().rows("create database d; create table d.t (ts timestamp, i tinyint, s varchar(4))")
    rows = [f"({row}, {-128 if row == 1500 else row % 100}, '{row}')" for row in range(2500)]
    assert server.rows("insert into d.t values " + "\n".join(rows)) == [[2500]]
    assert server.rows("select min(i), sum(i), count(i), last(s) from d.t") == [[-128, 25 * 4950 - 128, 2500, "2499"]]
    faults = {1100: ("(1, 1, 'too long')", "longer"), 1101: ("(1, 128, '')", "range"), 1102: ("(1, 1)", "2 values")}
    for row, (text, words) in reversed(faults.items()):
        rows[row] = text
        assert words in server.sql("insert into d.t values " + "\n".join(rows))["desc"]
