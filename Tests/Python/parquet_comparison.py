"""Compares Weir's Parquet decoder with pyarrow: `parquet_comparison.py WEIR FOLDER`.

As a program, it compares the flat columns, the lists and the fields of structs of each file in the folder, such as
`data` of github.com/apache/parquet-testing. Weir gets no library of DuckDB. The exit status is 1 if a file differs.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq

NANOSECONDS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}
NEEDS_LIBRARY = "needs DuckDB's library"


def run(binary: Path, folder: Path, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs a script without DuckDB's library."""
    (folder / "script.dos").write_text(script)
    environment = {**os.environ, "WEIR_DUCKDB": os.devnull, "LD_PRELOAD": "", "TZ": "UTC"}
    command = [binary, "--no-init", *options, "script.dos"]
    return subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, errors="replace", timeout=600
    )


def is_list(kind: pa.DataType) -> bool:
    return pa.types.is_list(kind) or pa.types.is_large_list(kind) or pa.types.is_fixed_size_list(kind)


def ordinary_columns(table: pa.Table) -> Iterator[tuple[str, pa.Array]]:
    """The columns that Weir decodes itself, under the names that it gives them."""

    def leaves(name: str, values: pa.Array) -> Iterator[tuple[str, pa.Array]]:
        if pa.types.is_struct(values.type):
            for field, child in zip(values.type, values.flatten(), strict=True):
                yield from leaves(f"{name}_{field.name}", child)
        elif not pa.types.is_nested(values.type.value_type if is_list(values.type) else values.type):
            yield name, values

    for name, column in zip(table.column_names, table.columns, strict=True):
        yield from leaves(name, column.combine_chunks())


def plain(values: pa.Array) -> list[object]:
    """Python's values, by Weir's rules for nulls. Times are nanoseconds."""
    kind = values.type
    if isinstance(kind, pa.BaseExtensionType):
        return plain(values.storage)
    if pa.types.is_dictionary(kind):
        return plain(values.dictionary_decode())
    if is_list(kind):
        elements = iter(plain(values.flatten()))
        lengths = values.value_lengths().to_pylist()
        return [[None] if length is None else [next(elements) for _ in range(length)] for length in lengths]
    if hasattr(kind, "unit"):
        numbers = values.view(pa.int32() if kind.bit_width == 32 else pa.int64()).to_pylist()
        return [None if number is None else number * NANOSECONDS[kind.unit] for number in numbers]
    if pa.types.is_float16(kind):
        return plain(values.cast(pa.float32()))
    return [None if value != value or value in ("", b"") else value for value in values.to_pylist()]


def difference(got: pa.Table, wanted: dict[str, pa.Array]) -> str | None:
    for name, values in wanted.items():
        ours, theirs = plain(got[name].combine_chunks()), plain(values)
        if len(ours) != len(theirs):
            return f"`{name}` has {len(ours)} rows instead of {len(theirs)}"
        for row, (left, right) in enumerate(zip(ours, theirs, strict=True)):
            if left != right:
                return f"`{name}` has {left!r} instead of {right!r} in row {row}"
    return None


def compare(binary: Path, path: Path, wanted: dict[str, pa.Array]) -> str | None:
    """Loads these columns, and returns the first difference or Weir's error."""
    with tempfile.TemporaryDirectory() as folder:
        load = f"parquet::loadParquet({json.dumps(str(path.absolute()))}, , {json.dumps(list(wanted))})"
        done = run(binary, Path(folder), f'feather::save({load}, "got.arrow", "uncompressed")')
        if done.returncode != 0:
            return done.stderr.strip().split("\n")[0] or f"the exit status is {done.returncode}"
        return difference(pyarrow.feather.read_table(f"{folder}/got.arrow", memory_map=False), wanted)


# Files of parquet-testing that are damaged or that Weir's types do not hold, and words of their errors.
REFUSED = {
    "datapage_v1-corrupt-checksum.parquet": "has a wrong checksum",
    "rle-dict-uncompressed-corrupt-checksum.parquet": "has a wrong checksum",
    "delta_binary_packed.parquet": "is not above the null of LONG",
    "int96_from_spark.parquet": "has microseconds, but other values lie beyond",
    "map_no_value.parquet": "is a map",  # pyarrow reads it as a list
}


def main(binary: Path, folder: Path) -> int:
    counts = {"equal": 0, "refused": 0, "skipped": 0, "different": 0}
    for path in sorted(folder.glob("*.parquet")):
        try:
            with pq.ParquetFile(path, coerce_int96_timestamp_unit="us") as file:
                # One such file expands to gigabytes.
                is_rare = "brotli" in path.name
                wanted = {} if is_rare else dict(ordinary_columns(file.read()))
        except (pa.ArrowException, OSError) as error:
            outcome, reason = "skipped", f"pyarrow: {error}"
        else:
            reason = compare(binary, path, wanted) if wanted else "it has no ordinary column"
            is_refused = reason is not None and path.name in REFUSED and REFUSED[path.name] in reason
            outcome = "skipped" if not wanted else "equal" if reason is None else "different"
            outcome = "refused" if is_refused else outcome
        counts[outcome] += 1
        if reason:
            print(f"{outcome}: {path.name}: {reason}", flush=True)
    print(", ".join(f"{count} {outcome}" for outcome, count in counts.items()))
    return int(counts["different"] > 0 or counts["equal"] == 0)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(Path(sys.argv[1]).absolute(), Path(sys.argv[2])))
