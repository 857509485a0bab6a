"""Under `maxMemSize`, neither finished REST requests nor large wide tables starve other clients."""

import os
import random
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import tablestore as ots

from test_serve_scripts import execute
from test_tablestore import HIGH, LOW, cells, create, start

pytestmark = pytest.mark.skipif("WEIR_SANITIZE" in os.environ, reason="a sanitizer needs more memory than the limit")

TABLE = 'loadWideTable("inst", "t")'
NUMBERS = f'exec columnValue from {TABLE} where columnName = "n" and '
PADDING = 100_000


def limited(server, megabytes_max):
    (server.directory / "weir.cfg").write_text(f"maxMemSize={megabytes_max / 1024}")
    return start(server, "--config", "weir.cfg")


def result(server, script, session=None):
    answer = execute(server, script, session=session)
    assert answer["code"] == "0", answer["message"]
    return answer["result"] and answer["result"][0]


def megabytes(server, measure):
    return int(re.search(measure + r":\s*(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]) >> 10


def test_unnamed_sessions_give_way_oldest_first(server):
    limited(server, 200)
    fill = "x = array(DOUBLE, 2000000, 2000000, 1.5); x[0]"
    named, empty = (execute(server, "1")["session"] for _ in range(2))
    result(server, fill, named)
    answers = [execute(server, fill) for _ in range(20)]
    assert [answer["result"] for answer in answers] == [[1.5]] * 20
    assert "out of memory" in execute(server, "rand(1.0, 100000000)")["message"]
    assert "dropped to make room" in execute(server, "1", session=answers[0]["session"])["message"]
    assert result(server, "x[0]", answers[-2]["session"]) == 1.5
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda script: result(server, script), [fill, fill, "getSessionMemoryStat()"] * 10))
    assert (result(server, "x[0]", named), result(server, "1", empty)) == (1.5, 1)


def test_the_rows_of_a_wide_table_give_way(server):
    create(limited(server, 200))
    result(server, f's = repeat("x", {PADDING}); for (k in 0:600) putRow({TABLE}, k, {{s: s}})')
    for _ in range(2):
        assert result(server, f"size({TABLE})") == 600
        assert result(server, "size(array(DOUBLE, 14000000, 14000000, 1.5))") == 14_000_000


def write_randomly(server, count):
    """Returns the column `n` by key. The last writes change rows of the snapshot."""
    chance, model = random.Random(1), {}
    lines = [f't = {TABLE}; s = repeat("x", {PADDING})']
    for number, key in enumerate(chance.sample(range(count), count) + chance.choices(range(count), k=100)):
        if key not in model:
            lines.append(f"putRow(t, {key}, {{n: {number}, s: s}})")
        elif number % 2:
            lines.append(f"updateRow(t, {key}, {{n: {number}}})")
        else:
            lines.append(f"deleteRow(t, {key})")
            del model[key]
            continue
        model[key] = number
    result(server, "\n".join(lines))
    return dict(sorted(model.items()))


def read_range(client, direction, first, end):
    found, key = [], [("k", first)]
    while key:
        _, key, rows, _ = client.get_range("t", direction, key, [("k", end)], ["n"], limit=120, max_version=1)
        found += [(row.primary_key[0][1], row.attribute_columns[0][1]) for row in rows]
    return found


def test_rows_are_read_and_written_in_batches(server):
    client = limited(server, 128)
    create(client)
    # A named session leaves no room for loaded rows.
    session = execute(server, "mem(true)")["session"]
    count = 100 - megabytes(server, "VmRSS")
    result(server, f"x = loop(def (n): array(DOUBLE, n, n, 1.5), take(131072, {count}))", session)
    model = write_randomly(server, 190)
    assert len(list(server.directory.rglob("*.rows"))) == 1
    pairs = list(model.items())
    for key, number in [pairs[0], pairs[70], pairs[-1]]:
        assert cells(client, [("k", key)]) == [("n", number), ("s", "x" * PADDING)]
    assert cells(client, [("k", min(set(range(190)) - set(model)))]) is None
    assert result(server, NUMBERS + "k in 0..189") == list(model.values())
    assert result(server, f"size({TABLE})") == 2 * len(model)
    assert read_range(client, "FORWARD", 10, HIGH) == [pair for pair in pairs if pair[0] >= 10]
    assert read_range(client, "BACKWARD", 180, LOW) == [pair for pair in pairs[::-1] if pair[0] <= 180]
    key, number = pairs[9]
    client.update_row("t", ots.Row([("k", key)], {"increment": [("n", 1)]}), ots.Condition("EXPECT_EXIST"))
    assert result(server, NUMBERS + f"k = {key}") == [number + 1]


def test_a_wide_table_that_is_larger_than_the_memory(server):
    create(limited(server, 128))
    result(server, f's = repeat("x", {PADDING}); for (k in 0:1400) putRow({TABLE}, k, {{n: k, s: s}})')
    assert "stays long" not in server.log.read_text()
    assert len(list(server.directory.rglob("*.rows"))) == 1
    assert result(server, NUMBERS + "k in [5, 1399]") == [5, 1399]
    assert "out of memory" in execute(server, f"x = select columnValue from {TABLE}")["message"]
    assert result(server, "size(array(DOUBLE, 4000000, 4000000, 1.5))") == 4_000_000
    assert megabytes(server, "VmHWM") < 140
