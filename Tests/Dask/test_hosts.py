"""A client, a scheduler and two workers, each in a network namespace of its own, joined by a bridge.

The test starts this file again in a new user and network namespace, so it needs no rights and reaches no other host.
"""

import contextlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path

SCHEDULER = "tcp://10.77.0.2:8786"
QUERIES = [
    "select first(price), last(price), sum(qty) from t group by sym, bar(id, 1000)",
    "select id, mavg(price, 20) from t context by sym",
    "select id, label from lj(t, names, `sym)",
    "select * from aj(t, files, `sym`id)",
]


def test_workers_on_other_hosts():
    import weir

    environment = {**os.environ, "PYTHONPATH": str(Path(weir.__file__).parents[1])}
    command = ["unshare", "--map-root-user", "--net", sys.executable, __file__]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr
    assert done.stdout.splitlines() == ["workers 10.77.0.3 10.77.0.4", *["equal"] * len(QUERIES), "rows moved"]


def ip(words):
    subprocess.run(["ip", *words.split()], check=True)


@contextlib.contextmanager
def host(number, *command):
    """Runs a command of Dask at 10.77.0.`number`. The shell waits for a line until its interface is there."""
    address = f"10.77.0.{number}"
    setup = f"ip link set lo up && ip address add {address}/24 dev eth{number} && ip link set eth{number} up"
    shell = ["unshare", "--net", "sh", "-c", f'echo; read line; {setup} && exec "$@"', "sh"]
    dask = [sys.executable, "-m", "dask", *command, "--host", address, "--dashboard-address", f"{address}:0"]
    with subprocess.Popen([*shell, *dask], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            process.stdout.readline()
            ip(f"link add port{number} type veth peer name eth{number} netns {process.pid}")
            ip(f"link set port{number} master hub up")
            process.stdin.close()
            yield
        finally:
            process.terminate()


def sent_bytes(number):
    """The bytes that a host has sent to the bridge."""
    lines = Path("/proc/self/net/dev").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.split()[0] == f"port{number}:")


def main(folder):
    import dask.dataframe
    import distributed
    import numpy
    import pandas

    import weir.dask

    random, count = numpy.random.default_rng(1), 200_000
    rows = pandas.DataFrame({"id": range(count), "sym": random.integers(40, size=count), "price": random.random(count)})
    rows.rename(columns={"price": "bid"}).to_parquet(Path(folder, "0.parquet"))
    frame = dask.dataframe.from_pandas(rows.assign(qty=random.integers(9, size=count)), npartitions=6)
    tables = {"t": frame, "files": folder, "names": pandas.DataFrame({"sym": [1, 2], "label": ["a", "b"]})}
    for words in ["link set lo up", "link add hub type bridge", "address add 10.77.0.1/24 dev hub", "link set hub up"]:
        ip(words)
    worker = ["worker", SCHEDULER, "--nthreads", "1", "--no-nanny", "--local-directory", folder + "/.dask"]
    with host(2, "scheduler"), host(3, *worker), host(4, *worker), distributed.Client(SCHEDULER, timeout=60) as client:
        client.wait_for_workers(2, timeout=60)
        print("workers", *sorted(address.split("//")[1].split(":")[0] for address in client.nthreads()))
        for query in QUERIES:
            weir.dask.sql(query, tables, verify=True)
            print("equal")
        print("rows moved" if min(sent_bytes(3), sent_bytes(4)) > 1_000_000 else "a worker was idle")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        main(scratch)
