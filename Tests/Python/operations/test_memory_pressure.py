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

IS_SANITIZED = "WEIR_SANITIZE" in os.environ
# In megabytes. A sanitizer multiplies the size of the process.
LIMIT = 900 if IS_SANITIZED else 160
TABLE = 'loadWideTable("inst", "t")'
NUMBERS = f'exec columnValue from {TABLE} where columnName = "n" and '
PADDING = 100_000


@pytest.fixture(autouse=True)
def no_quarantine(monkeypatch):
    """The address sanitizer would keep the memory that has given way."""
    monkeypatch.setenv("ASAN_OPTIONS", os.environ.get("ASAN_OPTIONS", "") + " quarantine_size_mb=0")


def limited(server, megabytes_max=LIMIT):
    (server.directory / "weir.cfg").write_text(f"maxMemSize={megabytes_max / 1024}")
    return start(server, "--config", "weir.cfg")


def result(server, script, session=None):
    answer = execute(server, script, session=session)
    assert answer["code"] == "0", answer["message"]
    return answer["result"] and answer["result"][0]


def megabytes(server, measure):
    return int(re.search(measure + r":\s*(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]) >> 10


def leave_room(server, room):
    """Fills a named session until at most so many megabytes are left, and returns it."""
    session = execute(server, "mem(true); x = array(ANY, 0)")["session"]
    while (excess := LIMIT - room - megabytes(server, "VmRSS")) > 0:
        result(server, f"for (i in 0..{excess // 6}) x.append!(array(DOUBLE, 131072, 131072, 1.5)); 1", session)
    return session


def test_unnamed_sessions_give_way_oldest_first(server):
    limited(server)
    leave_room(server, 150)
    fill = "x = array(DOUBLE, 500000, 500000, 1.5); x[0]"
    named, empty = (execute(server, "1")["session"] for _ in range(2))
    result(server, fill, named)
    answers = [execute(server, fill) for _ in range(50)]
    assert [answer["result"] for answer in answers] == [[1.5]] * 50
    assert "out of memory" in execute(server, "rand(1.0, 1000000000)")["message"]
    assert "dropped to make room" in execute(server, "1", session=answers[0]["session"])["message"]
    assert result(server, "x[0]", answers[-2]["session"]) == 1.5
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda script: result(server, script), [fill, fill, "getSessionMemoryStat()"] * 10))
    assert (result(server, "x[0]", named), result(server, "1", empty)) == (1.5, 1)


def test_the_rows_of_a_wide_table_give_way(server):
    create(limited(server))
    # Sanitizers return only large blocks to the system.
    result(server, f's = repeat("x", 500000); for (k in 0:60) putRow({TABLE}, k, {{s: s}})')
    for _ in range(2):
        assert result(server, f"size({TABLE})") == 60
        session = leave_room(server, 12)
        assert result(server, "size(array(DOUBLE, 2500000, 2500000, 1.5))") == 2_500_000
        result(server, "x = 0", session)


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


@pytest.mark.optimised
def test_rows_are_read_and_written_in_batches(server):
    client = limited(server)
    create(client)
    # A named session leaves no room for loaded rows.
    leave_room(server, LIMIT * 22 // 100)
    model = write_randomly(server, 190)
    assert len(list(server.directory.rglob("*.rows"))) == 1
    pairs = list(model.items())
    for key, number in [pairs[0], pairs[70], pairs[-1]]:
        assert cells(client, [("k", key)]) == [("n", number), ("s", "x" * PADDING)]
    assert cells(client, [("k", min(set(range(190)) - set(model)))]) is None
    assert result(server, NUMBERS + "k in 0..189") == list(model.values())
    assert result(server, f"size({TABLE})") == 2 * len(model)
    assert result(server, f"mr(sqlDS(<select count(*) as n from {TABLE}>), def (t): t.n[0], +)") == 2 * len(model)
    assert read_range(client, "FORWARD", 10, HIGH) == [pair for pair in pairs if pair[0] >= 10]
    assert read_range(client, "BACKWARD", 180, LOW) == [pair for pair in pairs[::-1] if pair[0] <= 180]
    key, number = pairs[9]
    client.update_row("t", ots.Row([("k", key)], {"increment": [("n", 1)]}), ots.Condition("EXPECT_EXIST"))
    assert result(server, NUMBERS + f"k = {key}") == [number + 1]


@pytest.mark.optimised
@pytest.mark.skipif(IS_SANITIZED, reason="it measures the size of the process")
def test_a_wide_table_that_is_larger_than_the_memory(server):
    client = limited(server, 128)
    create(client)
    result(server, f's = repeat("x", {PADDING}); for (k in 0:1400) putRow({TABLE}, k, {{n: k, s: s}})')
    assert "stays long" not in server.log.read_text()
    assert len(list(server.directory.rglob("*.rows"))) == 1
    # The first read indexes the snapshot, and this one then passes over all of it again.
    _, _, rows, _ = client.get_range("t", "BACKWARD", [("k", HIGH)], [("k", LOW)], ["n"], limit=1, max_version=1)
    assert rows[0].primary_key == [("k", 1399)]
    assert result(server, NUMBERS + "k in [5, 1399]") == [5, 1399]
    assert "out of memory" in execute(server, f"x = select columnValue from {TABLE}")["message"]
    assert result(server, "size(array(DOUBLE, 4000000, 4000000, 1.5))") == 4_000_000
    assert megabytes(server, "VmHWM") < 140
