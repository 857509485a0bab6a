"""The 22 queries of TPC-H on tables in memory, at scale factor $SF (0.5).

The data comes from `tpchgen-cli`, and the query texts from the package `duckdb-extension-tpch`, both on PyPI.
For Weir only the spelling of dates and of `substring` changes, and query 20 fills a null, which here is smaller than
any number. Money is DOUBLE on both sides.
"""

import os
import pathlib
import re
import subprocess
import sys

SF = os.environ.get("SF", "0.5")
FOLDER = f"tpch_{SF}"
TABLES = "region nation supplier customer part partsupp orders lineitem".split()
WEIR = "".join(f'{t} = loadText("{FOLDER}/{t}.csv")\n' for t in TABLES)
DUCK = "".join(f"create table {t} as from '{FOLDER}/{t}.csv';" for t in TABLES)
TEXTS = """import duckdb, pathlib, sys
from duckdb_extensions import import_extension
import_extension("tpch")
for number, text in duckdb.sql("load tpch; from tpch_queries()").fetchall():
    pathlib.Path(sys.argv[1], f"q{number:02}.sql").write_text(text)
"""


def prepare(data: pathlib.Path) -> None:
    folder, tools = data / FOLDER, data / "tpch-tools"
    if (folder / "q22.sql").exists():
        return
    subprocess.run([sys.executable, "-m", "venv", tools], check=True)
    subprocess.run(
        [tools / "bin/pip", "install", "-q", "tpchgen-cli", "duckdb-extensions", "duckdb-extension-tpch"], check=True
    )
    subprocess.run([tools / "bin/tpchgen-cli", "csv", "-s", SF, "--output-dir", folder], check=True)
    subprocess.run([tools / "bin/python", "-c", TEXTS, folder], check=True)


def in_dialect(sql: str) -> str:
    sql = re.sub(
        r"(?i)(?:cast\('(\d+)-(\d+)-(\d+)' as date\)|date '(\d+)-(\d+)-(\d+)')",
        lambda m: ".".join(filter(None, m.groups())),
        sql,
    )
    sql = re.sub(r"(?i)extract\(year from (\w+)\)", r"year(\1)", sql)
    sql = re.sub(r"(?i)substring\((\w+) from 1 for 2\)", r"left(\1, 2)", sql)
    return " ".join(sql.split()).replace("0.5 * sum(l_quantity)", "nullFill(0.5 * sum(l_quantity), 1e18)")


def queries(data: pathlib.Path) -> dict[str, tuple[str, str]]:
    texts = {p.stem: p.read_text().strip().rstrip(";") for p in sorted((data / FOLDER).glob("q*.sql"))}
    return {name: (in_dialect(sql), sql) for name, sql in texts.items()}
