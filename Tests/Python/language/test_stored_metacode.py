"""Metacode keeps its meaning in a stored job and on its way to a server."""

import shutil
from pathlib import Path

from damaged_home import succeed
from test_serve_jobs import run_jobs, start

SAMPLE = Path(__file__).parents[2] / "StoredFormats/metacode"
SIGNALS = 'loadTable("dfs://d", "signals")'


def test_a_restored_job_does_what_was_written(server):
    session, _ = start(server)
    session.run((SAMPLE / "write.dos").read_text().replace("- 5>", "- 5 and v < 4>"))
    session.run('deleteScheduledJob("plain"); daily("list", <[1 + 1, 2]>)')
    session = run_jobs(server)
    assert list(session.run("select v from plant.m order by v").v) == [1, 2]
    assert list(session.run(f"exec id from {SIGNALS} order by id")) == [1, 4]
    assert session.run('getJobReturn("unit")') == 1
    assert session.run('typestr(getJobReturn("list"))') == session.run("typestr(eval(<[1 + 1, 2]>))")
    assert "0.6.0 has stored" not in server.log.read_text()


def test_a_doubtful_job_of_the_former_format_is_held(server):
    shutil.unpack_archive(SAMPLE / "home.tar.gz", server.directory / "home")
    start(server)
    session = run_jobs(server)
    assert list(session.run("select v from plant.m order by v").v) == [1, 2, 4]
    assert list(session.run(f"exec slow from {SIGNALS} order by id")) == [1, -1, 1, 9]
    # The stored text counted five milliseconds, and not five days.
    assert session.run('getJobReturn("unit")') == 3
    errors = dict(session.run("select jobId, errorMsg from getRecentJobs()").values)
    assert "is held" in errors["tag"] and '"Site" may have been the name' in errors["tag"]
    assert "is held" in errors["chain"] and "chains comparisons" in errors["chain"]
    assert "the scheduled job plain has metacode that release 0.6.0 has stored" in server.log.read_text()


def test_sent_and_returned_metacode_keeps_its_meaning(server, tmp_path):
    start(server, "share table(1..4 as id, [1, 1, -1, -1] as fast, [1, -1, 1, -1] as slow) as signals")
    query = "<exec id from signals where (fast > 0) != (slow > 0), id between slow and 3>"
    (tmp_path / "client.dos").write_text(
        f'link = xdb("127.0.0.1", {server.port}, "admin", "123456")\n'
        f"print(remoteRun(link, eval, {query}))\n"
        f'print(remoteRun(link, eval, link("{query}")))\n'
    )
    assert succeed(tmp_path / "client.dos").split() == ["[2,3]", "[2,3]"]
