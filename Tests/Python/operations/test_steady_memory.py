"""Steady work has steady memory, with every type and in every holder of values."""

import os
import re
from pathlib import Path

import pytest

from peers import client

# Each step brings 1 MB of new values in 100 rows.
VALUES = {
    "STRING": "wide + string(id)",
    "BLOB": "blob(wide + string(id))",
    "DOUBLE[]": "arrayVector(1250 * (1..100), take(1.5, 125000))",
}
PRELUDE = """wide = lpad("", 10000, "x")
empty = table(1:0, `ts`k`v, [TIMESTAMP, INT, %s])
keys = table(1:0, `ts`k, [TIMESTAMP, INT])
out = table(1:0, `k`v, [INT, %s])
timed = table(1:0, `ts`k`v, [TIMESTAMP, INT, %s])
"""
STEP = "id = i * 100 + 0..99; rows = table(timestamp(id) as ts, 0..99 as k, %s as v); out.clear!(); timed.clear!()"
SIDES = "appendForJoin(e, false, rows); appendForJoin(e, true, select ts, k from rows)"
SUBSCRIBED = """enableTableShareAndCachePurge(streamTable(empty), `t, 1000); share(keyedTable(`k, empty), `latest); go
subscribeTable(, `t, `fill, -1, latest, true)"""
# The script that creates a holder, and the one that gives it `rows`.
HOLDERS = {
    "keyed": ("t = keyedTable(`k, empty)", "t.upsert!(rows)"),
    "deleted": ("t = mvccTable(empty)", "t.append!(rows); delete from t where ts < timestamp(id[0])"),
    "persisted": ("enableTableShareAndPersistence(streamTable(empty), `t, false, false, 1000); go", "t.append!(rows)"),
    "subscribed": (SUBSCRIBED, "t.append!(rows); flushStreaming()"),
    "lookup join": ("e = createLookupJoinEngine(`e, keys, empty, out, <v>, `k)", SIDES),
    "as-of join": ("e = createAsofJoinEngine(`e, keys, empty, timed, <v>, `k, `ts, garbageSize=2)", SIDES),
    "equi join": ("e = createEquiJoinEngine(`e, keys, empty, timed, <v>, `k, `ts, garbageSize=2)", SIDES),
    "cross-section": ("e = createCrossSectionalEngine(`e, , empty, , `k)", "e.append!(rows)"),
}
STRING_HOLDERS = {
    "state engine": ("e = createReactiveStateEngine(`e, <prev(v)>, empty, out, `k)", "e.append!(rows)"),
    "windows": (
        "e = createTimeSeriesEngine(`e, 200, 200, <last(v)>, empty, timed, `ts, , `k, 100)",
        "e.append!(rows)",
    ),
    "dictionary": ("d = syncDict(INT, STRING)", "d[rows.k] = string(rows.v)"),
    # One row of each batch stays, which is a hundredth of it.
    "rows in a tuple": ("kept = array(ANY, 0)", "kept.append!(select * from rows where k = 1)"),
    "rows in a dictionary": ("kept = dict(INT, ANY)", "kept[i] = head(rows, 1); kept[-i] = rows.v[3:4]"),
    "rows in a function": ("kept = array(ANY, 0)", "kept.append!(take{select * from rows where k = 1})"),
    "results of a loop": ("kept = array(ANY, 0)", "kept.append!(loop(at{rows.v}, [[1], [2]]))"),
}
CASES = [(kind, holder) for kind in VALUES for holder in HOLDERS]
CASES += [(kind, holder) for kind in ("STRING", "BLOB") for holder in STRING_HOLDERS]


@pytest.fixture(autouse=True)
def no_quarantine(monkeypatch):
    """The address sanitizer would keep the memory that is freed."""
    monkeypatch.setenv("ASAN_OPTIONS", os.environ.get("ASAN_OPTIONS", "") + " quarantine_size_mb=0")


def growth(server, start, step):
    """Returns the megabytes by which the server grows in 80 steps, after 40 others."""
    session, sizes = client(server.start()), []
    for script in (start, f"for (i in 1..40) {{ {step} }}", f"for (i in 41..120) {{ {step} }}"):
        session.run(script + "\nmem(true); 0")
        sizes.append(int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1]))
    session.close()
    return (sizes[2] - sizes[1]) >> 10


@pytest.mark.parametrize(("kind", "holder"), CASES)
def test_values_that_have_gone_are_freed(server, kind, holder):
    create, write = (HOLDERS | STRING_HOLDERS)[holder]
    assert growth(server, PRELUDE % (kind, kind, kind) + create, STEP % VALUES[kind] + "; " + write) < 40


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("holder", HOLDERS)
def test_symbols_that_have_gone_are_freed(server, holder):
    """A dictionary of symbols keeps 32,768 spare ones, so each step has 2,000 shorter values."""
    create, write = HOLDERS[holder]
    step = STEP.replace("* 100 + 0..99", "* 2000 + 0..1999").replace("0..99 as k", "0..1999 as k")
    start = PRELUDE.replace("10000", "500") % (("SYMBOL",) * 3) + create
    assert growth(server, start, step % "symbol(wide + string(id))" + "; " + write) < 40
