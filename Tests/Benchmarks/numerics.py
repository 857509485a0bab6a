"""Prints the ratios of decompositions to numpy's, and of `fromStdJson` to Python's `json`, on one thread.

`python Tests/Benchmarks/numerics.py .build/release/weir-bench`; the interpreter needs numpy.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

SIZE = 300
RUNS = 7
ROUNDS = 3


def milliseconds(action: Callable[[], object]) -> float:
    """The best of `RUNS` runs. As in `weir-bench`, a run includes the release of a result."""
    times = []
    for _ in range(RUNS):
        start = time.perf_counter()
        action()
        times.append(time.perf_counter() - start)
    return min(times) * 1000


def workloads(*command: str) -> dict[str, float]:
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    return {name: float(figure) for name, figure in (line.split("\t") for line in output.splitlines())}


def compare(command: list[str], peer: str, action: Callable[[str], Callable[[], object] | None]) -> None:
    """Prints the best times of rounds that alternate, for each workload for which the peer has an action."""
    pairs: dict[str, list[tuple[float, float]]] = {}
    for _ in range(ROUNDS):
        for name, figure in workloads(*command).items():
            if theirs := action(name):
                pairs.setdefault(name, []).append((figure, milliseconds(theirs)))
    for name, times in pairs.items():
        weir_time, peer_time = (min(side) for side in zip(*times, strict=True))
        print(f"{name:24} weir {weir_time:7.1f} ms   {peer:5} {peer_time:7.1f} ms   ratio {weir_time / peer_time:.2f}")


def main(bench: str) -> None:
    # numpy reads its number of threads when it is imported.
    os.environ.update(WEIR_THREADS="1", OPENBLAS_NUM_THREADS="1", OMP_NUM_THREADS="1")
    import numpy as np

    matrix = np.random.default_rng(1).random((SIZE, SIZE))
    decompositions = {
        "qr(m)": partial(np.linalg.qr, matrix),
        "eig(s)": partial(np.linalg.eigh, matrix + matrix.T),
        "svd(m)": partial(np.linalg.svd, matrix),
        "svd(m, computeUV=false)": partial(np.linalg.svd, matrix, compute_uv=False),
    }
    compare([bench, "algebra", str(SIZE)], "numpy", decompositions.get)
    with tempfile.TemporaryDirectory() as folder:
        compare(
            [bench, "json", folder], "json", lambda name: partial(json.loads, Path(folder, f"{name}.json").read_text())
        )
    subprocess.run([bench, "views"], check=True)


if __name__ == "__main__":
    main(sys.argv[1])
