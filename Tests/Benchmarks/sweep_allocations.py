#!/usr/bin/env python3
"""Counts the allocations of each function on a long column of each type, and prints those that allocate for each row.

    sweep_allocations.py WEIR [--rows N] [--only NAME,...]

A tuple, code or a dictionary of objects needs an object for each member, so such results are left out. A SYMBOL result
may have one for each distinct string. The exit status is 1 when a call makes more other allocations than a quarter of
its rows. Needs Python, a C compiler and an optimised build.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile

from sweep import SWEPT, catalogue, run

COUNTER = """
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
void *__libc_malloc(size_t);
static long early, *count = &early;
__attribute__((constructor)) static void start(void) {
  count = mmap(0, 8, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("COUNTER"), O_RDWR), 0);
}
void *malloc(size_t size) {
  __atomic_fetch_add(count, 1, __ATOMIC_RELAXED);
  return __libc_malloc(size);
}
"""
# `{}` is a column of integers. The strings are too long to lie inside a Swift `String`.
TEXT = '"a long text of row " + string({})'
TYPES = {"bool": "{} % 2 == 0", "int": "int({})", "double": "{} * 0.25", "date": "2000.01.01 + int({})"}
TYPES |= {"decimal64": "decimal64({}, 2)", "decimal128": "decimal128({}, 2)", "uuid": "rand(uuid(), 5004)[{}]"}
TYPES |= {"timestamp": "2024.01.01T00:00:00.000 + {} * 1000", "string": TEXT, "symbol": f"symbol({TEXT})"}
TYPES |= {"blob": f"blob({TEXT})", "array": "arrayVector(2 * (1..t.size()), stretch({} * 0.5, 2 * t.size()))"}
BODY = """code = parseExpr(text); before = allocations(); result = eval(code); count = allocations() - before
  if (type(result) == SYMBOL && form(result) in [VECTOR, MATRIX]) count -= nunique(flatten(result))
  return type(result) in [ANY, CODE] ? 0 : count
"""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("weir", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("--rows", type=int, default=6000)
    parser.add_argument("--only", help="the names of the functions, with commas")
    options = parser.parse_args()
    calls = list(catalogue(SWEPT + " construction tables finance"))
    calls = [call for call in calls if not options.only or call.name in options.only.split(",")]
    forms = dict.fromkeys(call.text for call in calls)
    counted = [(form, name) for form in forms for name in TYPES]
    with tempfile.TemporaryDirectory() as folder:
        library, counter = pathlib.Path(folder, "counter.so"), pathlib.Path(folder, "count")
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", library, "-"], input=COUNTER, text=True, check=True)
        counter.write_bytes(bytes(8))
        os.environ.update(LD_PRELOAD=str(library), COUNTER=str(counter))
        setup = f'def allocations() {{ n = [0l]; file("{counter}").read!(n); return n[0] }}\n'
        for name, form in TYPES.items():
            setup += f"x_{name} = {form.format('(1 + h % 5003)')}; y_{name} = {form.format('(1 + h % 701)')}\n"
        texts = [form.format(f"x_{name}", f"y_{name}") for form, name in counted]
        counts = run(options.weir, options.rows, BODY, texts, setup)
    found: dict[str, list[str]] = {}
    for (form, name), count in zip(counted, counts, strict=True):
        if count and int(count) > options.rows / 4:
            found.setdefault(form.format("x", "y"), []).append(f"{name} {int(count) / options.rows:.1f}")
    for label, types in found.items():
        print(f"{label}: {', '.join(types)}")
    print(f"{sum(map(len, found.values()))} of {sum(map(bool, counts))} calls allocate for each row")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
