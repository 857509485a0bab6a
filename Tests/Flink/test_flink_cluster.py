"""Jobs on a job manager and two task managers, which die in the middle. `.ci/flink` runs them."""

import signal

import pytest
from flink_rig import Cluster, finish, start, wait_for

SCRIPT = """create database p; use p; create stable meters (ts timestamp, v int) tags (street int);
create stream load into load as select _wstart, count(*), avg(v) from meters partition by street {};"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("cluster"))
    rows = (f"{10**12 + n * 100 + n // 1000 * 5000},{n % 97},{n % 10},m{n % 10}\n" for n in range(400_000))
    (cluster.folder / "meters.csv").write_text("ts,v,street,tbname\n" + "".join(rows))
    yield cluster
    cluster.stop()


def submit(folder, cluster, window):
    words = ["--input", f"meters={cluster.folder}/meters.csv", "--at", f"127.0.0.1:{cluster.port}", "--verify"]
    return start(folder, SCRIPT.format(window), *words)


def submit_without_workers(folder, cluster):
    """Submits a job that cannot end, because the task managers die after Weir has counted them."""
    cluster.fill(1)
    process = submit(folder, cluster, "interval(1m)")
    wait_for(lambda: (folder / "out").exists() or process.poll() is not None)
    for name in list(cluster.processes)[1:]:
        cluster.kill(name)
    wait_for(lambda: "load: " in (folder / "errors").read_text() or process.poll() is not None)
    return process


def busy_worker(folder, cluster, process):
    def probe():
        assert process.poll() is None, finish(folder, process)
        return cluster.busy_worker()

    return wait_for(probe)


@pytest.mark.parametrize("window", ["interval(1m)", "session(ts, 2s)"], ids=["batch", "streaming"])
def test_killed_task_manager_changes_nothing(tmp_path, cluster, window):
    cluster.fill(2)
    process = submit(tmp_path, cluster, window)
    cluster.kill(busy_worker(tmp_path, cluster, process))
    status, output, errors = finish(tmp_path, process)
    assert status == 0 and output.endswith(" rows, equal\n"), output + errors
    assert "load: restarting after" in errors and "stages finished" in errors
    assert all(path.name.startswith("part-") for path in (tmp_path / "out/load").iterdir())


def test_failing_job_is_cancelled(tmp_path, cluster):
    """The task manager finds other bytes than Weir has written, so each restart fails too."""
    cluster.fill(1)
    process = submit(tmp_path, cluster, "interval(1m)")
    wait_for(lambda: list(tmp_path.glob("out/.incomplete/input1.csv")))
    with (tmp_path / "out/.incomplete/input1.csv").open("r+") as copy:
        wait_for(lambda: copy.read(1))
        copy.seek(0)
        copy.write("broken")
    status, _, errors = finish(tmp_path, process)
    assert status == 1 and "it failed 3 times" in errors, errors
    wait_for(lambda: any(job["status"] == "CANCELED" for job in cluster.get("/jobs")["jobs"]), 60)
    assert not list((tmp_path / "out").iterdir())


def test_ctrl_c_cancels_the_job(tmp_path, cluster):
    process = submit_without_workers(tmp_path, cluster)
    (job,) = [job["id"] for job in cluster.get("/jobs")["jobs"] if job["status"] not in ("FINISHED", "CANCELED")]
    process.send_signal(signal.SIGINT)
    assert finish(tmp_path, process)[0] == 130
    wait_for(lambda: cluster.get(f"/jobs/{job}")["state"] == "CANCELED", 60)
    assert not (tmp_path / "out/load").exists()


def test_lost_job_manager_leaves_no_result(tmp_path, cluster):
    process = submit_without_workers(tmp_path, cluster)
    cluster.kill("manager")
    status, output, errors = finish(tmp_path, process)
    assert (status, output) == (1, "")
    assert "the connection to the Flink cluster is lost" in errors
    assert not (tmp_path / "out/load").exists()
