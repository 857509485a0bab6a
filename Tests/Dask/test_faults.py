"""`weir.dask` on the cluster that it starts itself, with a worker that is killed during a shuffle."""

import os
import signal
import time

import dask.dataframe
import distributed
import numpy
import pandas
import pytest

import weir
import weir.dask


def ticks(part):
    random = numpy.random.default_rng(part)
    ids = numpy.arange(2000) + 2000 * part
    return pandas.DataFrame({"id": ids, "sym": random.integers(50, size=2000), "qty": random.integers(9, size=2000)})


@pytest.fixture(scope="module")
def client():
    """The local cluster, which the first query starts."""
    with pytest.raises(ValueError, match="No global client"):
        distributed.get_client()
    weir.dask.sql("select * from t", {"t": pandas.DataFrame({"x": [1]})})
    with distributed.get_client() as client:
        assert all(address.startswith("tcp://127.0.0.1:") for address in client.nthreads())
        client.cluster.scale(2)
        yield client
        client.shutdown()


@pytest.mark.parametrize(
    "query",
    [
        "select id, cumsum(qty) from t context by sym",
        "select id, sym, qty from aj(t, (select id, sym from t), `sym`id)",
    ],
)
def test_a_killed_worker_changes_no_answer(client, query):
    def slowly(part):
        time.sleep(0.2)
        return parts[part]

    def transferred(dask_scheduler):
        tasks = dask_scheduler.tasks.items()
        return sum("shuffle-transfer" in str(key) and task.state == "memory" for key, task in tasks)

    client.wait_for_workers(2, timeout=60)
    parts = [ticks(part) for part in range(16)]
    frame = dask.dataframe.from_map(slowly, range(16), meta=parts[0][:0])
    processes = client.run(os.getpid)
    result = client.compute(weir.dask.sql(query, {"t": frame}))
    deadline = time.monotonic() + 60
    while client.run_on_scheduler(transferred) < 4:
        assert time.monotonic() < deadline and not result.done()
        time.sleep(0.02)
    victim = next(iter(processes))
    os.kill(processes[victim], signal.SIGKILL)
    assert not result.done()
    got = result.result(timeout=120)
    assert victim not in client.nthreads()
    with weir.connect() as session:
        session["t"] = pandas.concat(parts, ignore_index=True)
        assert got.to_numpy().tolist() == session.run(query).df().to_numpy().tolist()
