"""`weir serve` stores the jobs that its clients schedule, and their results."""

import signal
import subprocess
import time
from pathlib import Path

import dolphindb as ddb
import pytest

from conftest import Server
from damaged_home import flip, succeed, weir
from test_serve_cluster import Cluster, eventually

DAILY = "12:00m, 2000.01.01, 2200.01.01, 'D'"
SHARED = "share table(1:0, [`v], [INT]) as seen\n"


def start(server: Server, script: str = SHARED, *options: str, due_in: int = 3600, password: str | None = None):
    """Kills a running server, and starts it in a time zone in which noon is `due_in` seconds ahead."""
    if server.process and server.process.returncode is None:
        server.stop(signal.SIGKILL)
    (startup := server.directory / "startup.dos").write_text(script)
    noon = int(time.time()) + due_in
    server.start(startup, *options, password=password, zone=time.strftime("ZZZ%H:%M:%S", time.gmtime(noon - 43200)))
    return connect(server, "admin", password or "123456"), noon


def run_jobs(server: Server, script: str = SHARED, *options: str, password: str | None = None):
    """Restarts the server just before noon, and returns a session after noon."""
    for due_in in (2, 6, 20):
        # A slow start misses noon.
        logged = len(server.log.read_text())
        session, noon = start(server, script, *options, due_in=due_in, password=password)
        time.sleep(max(0, noon - time.time()))
        # A job that may not run is reported at the start, and again when it is due.
        if ids(session, "getRecentJobs") or server.log.read_text().count("does not run", logged) > len(ids(session)):
            eventually(lambda session=session: session.run("all(isValid(getRecentJobs().endTime) <- true)"))
            return session
    raise AssertionError(server.log.read_text())


def connect(server: Server, user: str, password: str):
    return ddb.Session("127.0.0.1", server.port, user, password)


def ids(session, function: str = "getScheduledJobs") -> list[str]:
    return sorted(session.run(f"{function}().jobId"))


SETUP = """
loadModuleFromScript("fees", "module fees\\ndef fee(x): x / 2")
go
use fees
def net(x): x - fee(x)
def adder(n): def() { return net(n) }
def rowsIn(t): exec count(*) from t
def note(id, text, isDone, value) { seen.append!(table([value] as v)) }
def failing() { print("about to fail"); throw "no luck" }
four = table(1..4 as v)
stored = database("dfs://d", VALUE, [1]).createPartitionedTable(four, `t, `v)
create database p; create table p.t (ts timestamp, v int);
go
use p
"""
# Each job returns 4.
JOBS = [
    *("net{8}", "fees::fee{8}", "adder(8)", "def(): net(8)", "call{sub{, 1}, 5}", "compose(net:E, sum){4 4}"),
    *("rowsIn{stored}", "rowsIn{four}", "rowsIn{seriesTable('p.t')}", "tableInsert{seen, 0 0 0 0}"),
    *(
        "eval{<net(8)>}",
        "eval{makeCall(net, 8)}",
        "def(d) { return d.f(8) }{{f: net}}",
        "def() { return exec count(*) from t }",
    ),
    "def(mutable k) { return k.append!(select * from k).size() }{keyedTable(`v, four)}",
]


def test_jobs_and_results_survive_kills(server):
    session, _ = start(server, SHARED + f"scheduleJob(`own, '', now, {DAILY})")
    session.run(SETUP)
    for number, job in enumerate(JOBS):
        session.run(f"scheduleJob('../j {number}', '', {job}, {DAILY})")
    session.run(f"""scheduleJob(`noted, "", net{{14}}, {DAILY}, , note); scheduleJob(`failing, "", failing, {DAILY})
        scheduleJob(`files, "", loadText{{getHomeDir() + "/lock"}}, {DAILY})
        scheduleJob(`missed, "", now, [09:00m, 11:59m], 2000.01.01, 2200.01.01, 'W', 0..6)
        stored.append!(four); insert into p.t values (1, 1) (2, 2) (3, 3) (4, 4)""")
    with pytest.raises(RuntimeError, match="the job unstored cannot be stored"):
        session.run(f'scheduleJob(`unstored, "", size{{database("", VALUE, [1])}}, {DAILY})')
    listed = session.run("select * from getScheduledJobs() where jobId != `own order by jobId")

    session = run_jobs(server)
    assert session.run("select * from getScheduledJobs() order by jobId").equals(listed)
    assert sorted(session.run("seen.v")) == [0, 0, 0, 0, 7]
    runs = "select jobId, userID, jobDesc, string(rootJobId), errorMsg from getRecentJobs() order by jobId"
    finished = session.run(runs)
    assert "missed" not in list(finished.jobId)

    session, _ = start(server)
    assert session.run(runs).equals(finished)
    assert [session.run(f"getJobReturn('../j {number}')") for number in range(len(JOBS))] == [4] * len(JOBS)
    assert "about to fail" in session.run("getJobMessage(`failing)")
    for job, error in [("failing", "no luck"), ("files", "--allow-files")]:
        with pytest.raises(RuntimeError, match=error):
            session.run(f"getJobReturn(`{job})")


@pytest.mark.optimised
def test_jobs_need_their_owners_and_a_writable_home(server):
    admin, _ = start(server, password="secret")
    for user in ("ann", "bob", "eve"):
        admin.run(f"createUser(`{user}, 'secret1')")
        connect(server, user, "secret1").run(f"scheduleJob(`{user}, '', createGroup{{`g}}, {DAILY})")
    admin.run("deleteUser(`bob); deleteUser(`eve); createUser(`eve, 'secret1')")

    admin = run_jobs(server, "", "--read-only", password="secret")
    assert (ids(admin), ids(admin, "getRecentJobs")) == (["ann", "bob", "eve"], [])
    with pytest.raises(RuntimeError, match="only reads"):
        admin.run("deleteScheduledJob(`ann)")

    admin = run_jobs(server, password="secret")
    assert ids(admin, "getRecentJobs") == ["ann"]
    assert "administrators" in admin.run("getJobStatus(`ann).errorMsg[0]")
    assert "bob has no account" in server.log.read_text()
    assert admin.run(f"scheduleJob(`ann, '', now, {DAILY})") != "ann"


def test_a_job_that_cannot_be_loaded_is_kept(server):
    session, _ = start(server)
    for job in ("damaged", "lost", "needy", "replaced"):
        session.run(f"scheduleJob(`{job}, '', size{{seen}}, {DAILY})")
    home = server.directory / "home"
    flip(home / "scheduledJobs/damaged.job")
    (home / "scheduledJobs/lost.job").unlink()
    session, _ = start(server, f"scheduleJob(`replaced, '', now, {DAILY})")
    assert ids(session) == ["needy", "replaced"]
    assert all(f"job {job} cannot be loaded" in server.log.read_text() for job in ("damaged", "needy"))
    assert all(f"job {job}" in weir("verify", home).stderr for job in ("damaged", "lost"))
    session.run("deleteScheduledJob(`damaged); deleteScheduledJob(`lost)")
    succeed("verify", home)
    assert [(file.name, file.stat().st_mode & 0o77) for file in home.glob("scheduledJobs/*")] == [("needy.job", 0)]


def test_the_nodes_of_a_cluster_store_their_jobs(tmp_path):
    cluster = Cluster(tmp_path)
    for expected in ([], ["nightly"]):
        try:
            node = cluster.start("--home", cluster.home).client("NODE2")
            assert (ids(node), ids(cluster.controller)) == (expected, [])
            assert node.run(f"scheduleJob(`nightly, '', now, {DAILY})") == "nightly"
        finally:
            cluster.process.kill()
            cluster.process.communicate()


def test_the_sample_of_format_7(server):
    (home := server.directory / "home").mkdir()
    subprocess.run(
        ["tar", "-xzC", home, "-f", Path(__file__).parents[2] / "StoredFormats/jobs/home.tar.gz"], check=True
    )
    session, _ = start(server)
    assert ids(session) == ["nightly"] and "cannot be loaded" not in server.log.read_text()
    assert list(session.run("[getJobReturn(`nightly), net(8), exec max(a) from p.w]")) == [4, 4, 4]
