"""Runs queries on the files of the current folder, without DuckDB's library."""

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path

import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq

from conftest import BINARY


def run(script: str, settings: str = "", *options: str) -> tuple[list[str], str]:
    """The lines of the output, and the messages."""
    Path("weir.cfg").write_text(settings)
    command = [str(BINARY), "--home", "home", "--config", "weir.cfg", "--mode", "csv", *options, "-c", script]
    environment = {**os.environ, "WEIR_DUCKDB": os.devnull, "LD_PRELOAD": "", "TZ": "UTC"}
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, env=environment)
    assert done.returncode in (0, 1), done.stderr
    return done.stdout.splitlines(), done.stderr


def write(path: str, content: str | Mapping[str, object], **options: object) -> None:
    """Writes a text, or columns in the format that the ending names."""
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    if isinstance(content, str):
        Path(path).write_text(content)
    elif path.endswith(".arrow"):
        pyarrow.feather.write_feather(pa.table(content), path)
    else:
        pq.write_table(pa.table(content), path, **options)
