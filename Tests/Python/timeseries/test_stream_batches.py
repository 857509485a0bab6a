"""A stream that writes passed windows has the same results whether it takes statements alone or together."""

import os
import random
import subprocess

import pytest

from conftest import BINARY

WINDOWS = [
    "state_window(v)",
    "state_window(v, 1)",
    "state_window(v, 2)",
    "state_window(v) true_for(3a)",
    "count_window(4)",
    "count_window(5, 2)",
]
START = 1700000000000


def stream(chance, name):
    window = chance.choice(WINDOWS)
    # Count windows need a watermark and `ignore expired 1`.
    counts = window.startswith("count")
    options = f"watermark {chance.choice([int(counts), int(counts), 3, 12])}a"
    options += f" ignore expired {int(counts or chance.random() < 0.3)} ignore update {int(chance.random() < 0.3)}"
    source, key = chance.choice([("m", "tbname"), ("m", "tbname"), ("m", "tbname, x"), ("t0", "x")])
    where = chance.choice(["", "", "where x < 2"])
    return (
        f"create stream {name} trigger window_close {options} into o{name} as "
        f"select _wstart ts, _wend e, count(*) n, sum(x) s from {source} {where} "
        f"partition by {key} {window}"
    )


def script(seed):
    """Returns the statements before a restart, and those after it."""
    chance = random.Random(seed)
    names = "abc"[: chance.randint(1, 3)]
    lines = ["create database d", "use d", "create stable m (ts timestamp, v int, x int) tags (g int)"]
    lines += [f"create table t{table} using m tags ({table % 2})" for table in range(4)]
    lines += [f"insert into t0 values ({START + 5}, 0, 0)"] * (chance.random() < 0.2)
    lines += [stream(chance, name) for name in names]
    reads = [f"select * from o{name} order by ts, e, n, s, tbname" for name in names]
    reads += [f"exec count(*) from lateRows('{name}')" for name in names]
    disorder, changes = chance.choice([0, 0.03, 0.2]), chance.choice([0, 0.05])
    lags, states, time = [chance.choice([0, 0, 0, 9]) for _ in range(4)], [0] * 4, START

    def row():
        nonlocal time
        table = chance.choice([0, 0, 0, 1, 1, 2, 3])
        time += chance.choice([0, 1, 1, 1, 2, 8])
        states[table] += chance.random() < 0.15
        own = time - lags[table] - (chance.randrange(20) if chance.random() < disorder else 0)
        state = "null" if chance.random() < 0.15 else states[table] % 2
        return f"t{table} values ({own}, {state}, {chance.randrange(3)})"

    restart = chance.randrange(150)
    for index in range(150):
        if index == restart:
            first, lines = lines, ["use d"]
        lines.append("insert into " + " ".join(row() for _ in range(chance.choice([1, 1, 1, 3]))))
        if chance.random() < changes:
            delete = f"delete from t{chance.randrange(4)} where ts >= {time - chance.randrange(12)}"
            lines.append(chance.choice([delete, delete, lines[-1], "flush database d"]))
        if chance.random() < 0.07:
            lines += reads
    return first, lines + reads


def played(parts, mode, home):
    output = []
    for lines in parts:
        done = subprocess.run(
            [BINARY, "--home", home / mode, "--mode", "csv", "-c", ";\n".join(lines)],
            capture_output=True,
            text=True,
            timeout=300,
            env={**os.environ, "TZ": "UTC", "WEIR_EXECUTION_MODE": mode, "LD_PRELOAD": ""},
        )
        assert done.returncode == 0, done.stderr
        output += [done.stdout, done.stderr]
    return output


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize("seed", range(64))
def test_joined_statements_have_the_results_of_single_ones(tmp_path, seed):
    parts = script(seed)
    joined = played(parts, "normal", tmp_path)
    assert joined == played(parts, "plain", tmp_path)
    assert "2023" in joined[2]


def test_a_window_that_continues_keeps_the_result_of_its_last_passing(tmp_path):
    lines = [
        "create database d; use d; create stable m (ts timestamp, v int) tags (g int)",
        "create table a using m tags (1) b using m tags (2)",
        "create stream s trigger window_close into o as select _wstart ts, count(*) n from m "
        "partition by tbname state_window(v)",
        # More statements than one batch takes. The last row of `a` but two is followed by one of `b`.
        *(f"insert into {'ab'[row % 2]} values ({START + row}, 0)" for row in range(1100)),
        *(f"insert into a values ({START + row}, 0)" for row in (1100, 1101)),
        "select n from o order by ts",
    ]
    assert played([lines], "normal", tmp_path)[0].split() == ["n", "550", "550"]
