"""Measures search tables within a script: `append!` against FTS5, the nearest vectors against numpy, and opening.

    python3 Tests/Benchmarks/search_tables.py WEIR [SCALE]

SCALE 1 is a million texts, 100,000 vectors of 128 floats, and 20,000 rows written once or 100 times.
Weir's times come from its own clock. FTS5 writes to a file without syncs, as a search table does.
"""

import itertools
import json
import random
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import numpy as np

BINARY = str(Path(sys.argv[1]).absolute())
SCALE = float(sys.argv[2]) if len(sys.argv) > 2 else 1


def seconds(folder: Path, before: str, timed: str, times: int = 1, starts: bool = True) -> float:
    """The median time of a statement, in a new process."""
    start = 'x = hape("start havenask")\n' if starts else ""
    loop = f"for (i in 1..{times}) {{ begin = now(true); {timed}; print(long(now(true) - begin)) }}"
    command = [BINARY, "--home", "home", "-c", f"{start}{before}\n{loop}"]
    lines = subprocess.check_output(command, cwd=folder, text=True).split()
    return statistics.median(int(line) for line in lines[-times:]) / 1e9


def report(name: str, own: float, peer: str, other: float, goal: float) -> None:
    print(f"{name}: {own * 1000:.1f} ms; {peer}: {other * 1000:.1f} ms; ratio {own / other:.2f}, goal {goal}")


def appending(folder: Path) -> None:
    chance, words = random.Random(1), [f"w{number}" for number in range(50_000)]
    weights = list(itertools.accumulate(1 / rank for rank in range(1, len(words) + 1)))
    texts = (" ".join(chance.choices(words, cum_weights=weights, k=chance.randint(6, 14))) for _ in itertools.count())
    rows = list(zip(range(int(1e6 * SCALE)), texts, strict=False))
    (folder / "texts.csv").write_text("id,title\n" + "".join(f"{key},{text}\n" for key, text in rows))
    database = sqlite3.connect(folder / "fts.db")
    database.executescript("pragma synchronous = off; create virtual table t using fts5(title)")
    start = time.perf_counter()
    with database:
        database.executemany("insert into t (rowid, title) values (?, ?)", rows)
    other = time.perf_counter() - start
    for shards in [1, 2]:
        before = f'rows = loadText("texts.csv"); t = createSearchTable("t{shards}", rows, `id, `title, {shards})'
        own = seconds(folder, before, "t.append!(rows)")
        subprocess.check_output(
            [BINARY, "--home", "home", "-c", 'hape("start havenask"); hape("delete all")'], cwd=folder
        )
        report(f"append! of {len(rows)} texts, {shards} shards", own, "FTS5", other, 0.5)


def nearest(folder: Path) -> None:
    vectors = np.random.default_rng(1).standard_normal((int(1e5 * SCALE), 128)).round(4).astype(np.float32)
    texts = [",".join(map(str, vector)) for vector in vectors]
    (folder / "vectors.csv").write_text("id;v\n" + "".join(f"{key};{text}\n" for key, text in enumerate(texts)))
    parameters = {"parameters": json.dumps({"dimension": 128, "distance_type": "SquaredEuclidean"})}
    indexes = [
        {
            "name": name,
            "index_type": kind,
            "index_config": {"index_fields": [{"field_name": f} for f in fields], **more},
        }
        for name, kind, fields, more in [
            ("id", "PRIMARY_KEY64", ["id"], {}),
            ("id", "ATTRIBUTE", ["id"], {}),
            ("near", "ANN", ["id", "v"], {"index_params": parameters}),
        ]
    ]
    columns = [{"name": "id", "type": "INT64"}, {"name": "v", "type": "RAW"}]
    (folder / "schema.json").write_text(json.dumps({"columns": columns, "indexes": indexes}))
    # The fastest way in numpy: one product of a matrix and a vector, with norms that are computed beforehand.
    norms, spans = (vectors**2).sum(axis=1), []
    for _ in range(21):
        start = time.perf_counter()
        best = np.argpartition(norms - 2 * (vectors @ vectors[0]), 10)[:10]
        spans.append(time.perf_counter() - start)
    query = f"""searchSql("select id from v where MATCHINDEX('near', '{texts[0]}&n=10') order by id")"""
    before = f"""x = hape("create table -t v -s schema.json")
        x = loadSearchTable("v").append!(loadText("vectors.csv", ";"))
        assert eqObj({query}.id, long({sorted(best.tolist())}))"""
    own = seconds(folder, before, f"x = {query}", times=21)
    report(f"ten nearest of {len(vectors)}", own, "numpy", statistics.median(spans), 1)


def opening(folder: Path) -> None:
    count, spans = int(20_000 * SCALE), []
    for writes in [1, 100]:
        own = folder / str(writes)
        own.mkdir()
        before = f"""rows = table(1..{count} as id, "some words of row " + string(1..{count}) as title)
            t = createSearchTable("t", rows, `id, `title)"""
        seconds(own, before, f"for (j in 0:{writes * count}) if (j % 500 == 0) t.append!(rows[(j + 0..499) % {count}])")
        spans.append(min(seconds(own, "", 'x = hape("start havenask")', starts=False) for _ in range(5)))
    report(f"opening {count} rows written 100 times", spans[1], "written once", spans[0], 2)


for measure in [appending, nearest, opening]:
    with tempfile.TemporaryDirectory() as name:
        measure(Path(name))
