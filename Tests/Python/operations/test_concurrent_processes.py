"""What sessions do to each other where a test needs signals, or a second process."""

import ctypes
import fcntl
import http.client
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from conftest import BINARY

TABLE = 't = table(1 2 as day); n = database("dfs://a", VALUE, 1 2).createPartitionedTable(t, `t, `day).tableInsert(t)'


def start(directory, *arguments):
    return subprocess.Popen(
        [BINARY, "--home", "home", *arguments],
        cwd=directory,
        env={**os.environ, "SWIFT_BACKTRACE": "enable=no"},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )


def await_file(path):
    end = time.monotonic() + 60
    while not path.exists():
        assert time.monotonic() < end
        time.sleep(0.01)


@pytest.mark.parametrize("call", ['backupDB("copies", "dfs://a")', 'restoreDB("copies", "dfs://a")'])
def test_a_backup_of_another_process_is_waited_for(tmp_path, call):
    assert start(tmp_path, "-c", f'{TABLE}; n = backupDB("copies", "dfs://a")').communicate() == ("", "")
    with open(tmp_path / "copies/backup.lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        process = start(tmp_path, "-c", f'file("begun", "w").close(); r = {call}')
        await_file(tmp_path / "begun")
        with pytest.raises(subprocess.TimeoutExpired):
            process.wait(0.5)
    assert process.communicate(timeout=60)[1] == "" and process.returncode == 0


@pytest.mark.parametrize("number", [signal.SIGILL, signal.SIGSEGV, signal.SIGABRT])
def test_a_crash_names_the_statement_without_its_text(tmp_path, number):
    (tmp_path / "feed.dos").write_text(
        'def stall(x) { file("begun", "w").close(); sleep(60000); return x }\n'
        'def work() {\n  return select stall("secret") from table(1 as a)\n}\n'
        "work()\n"
    )
    process = start(tmp_path, "feed.dos")
    await_file(tmp_path / "begun")
    # A fault reaches its own thread, but any thread may take a signal that is sent to the process.
    assert ctypes.CDLL(None).tgkill(process.pid, process.pid, number) == 0
    errors = process.communicate(timeout=60)[1]
    version = subprocess.run([BINARY, "--version"], capture_output=True, text=True).stdout.split()[1]
    assert process.returncode == -number
    assert errors == f"weir {version}: internal error (signal {number:d}) in the statement at feed.dos:3:10\n"


LISTINGS = """
def churn() {
  for (i in 1..30) {
    renameTable(database("dfs://a"), `t, `u); renameTable(database("dfs://a"), `u, `t)
    database("dfs://b", VALUE, 1 2).createPartitionedTable(table(1 as day), `t, `day); dropDatabase("dfs://b")
  }
}
job = submitJob("churn", "", churn)
do {
  r = (existsTable("dfs://b", `t), existsPartition("dfs://b/1", `t), exists("dfs://a/1"), listTables("dfs://a"))
  r = (getClusterDFSTables(), getAllDBs(), getTabletsMeta())
} while (isNull(getJobStatus(job).endTime[0]))
getJobReturn(job, true)
"""


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_listings_do_not_fail_beside_drops_and_renames(tmp_path, monkeypatch, seed):
    monkeypatch.setenv("WEIR_INTERLEAVE", "1")
    assert start(tmp_path, f"--simulate={seed}", "-c", TABLE + LISTINGS).communicate(timeout=60) == ("", "")


CREATIONS = """
def make() {
  for (i in 0:150) {
    database("dfs://d", VALUE, 1..2)
    do {} while (existsDatabase("dfs://d"))
  }
}
job = submitJob("make", "", make)
do { if (existsDatabase("dfs://d")) dropDatabase("dfs://d") } while (isNull(getJobStatus(job).endTime[0]))
getJobReturn(job, true)
"""


def test_a_creation_does_not_fail_when_its_database_is_dropped_at_once(tmp_path, monkeypatch):
    monkeypatch.setenv("WEIR_INTERLEAVE", "1")
    assert start(tmp_path, "--simulate=2", "-c", CREATIONS).communicate(timeout=120) == ("", "")


def test_a_stopping_server_does_not_blame_the_password(server):
    def write():
        statuses, link = set(), http.client.HTTPConnection("127.0.0.1", server.rest_port, timeout=30)
        with suppress(OSError, http.client.HTTPException):
            while True:
                link.request("POST", "/influxdb/v1/write?db=d", "air celsius=21.5", server.authorization())
                answer = link.getresponse()
                answer.read()
                statuses.add(answer.status)
        return statuses

    for _ in range(10):
        server.start()
        with ThreadPoolExecutor(8) as pool:
            agents = [pool.submit(write) for _ in range(8)]
            time.sleep(0.1)
            assert server.stop() == 0
        assert set().union(*(agent.result() for agent in agents)) <= {204, 503}
