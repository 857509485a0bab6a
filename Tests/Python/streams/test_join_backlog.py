"""An equi join keeps the rows of an input that is ahead, within bounds that it reports."""

import pytest

from test_notices import weir

ENGINE = """shape = table(1:0, `time`id`v, [TIMESTAMP, LONG, INT])
other = table(1:0, `time`id`w, [TIMESTAMP, LONG, INT])
pairs = table(1:0, `time`id`v, [TIMESTAMP, LONG, INT])
engine = createEquiJoinEngine("pairs", shape, other, pairs, <v + w>, `id, `time)
def feed(engine, isLeft, start, count) {
  id = long(start + til(count))
  appendForJoin(engine, isLeft, table(timestamp(id * 1000) as time, id, take(1, count) as v))
}
def statistic(name) { return getStreamEngineStat().values()[0][name][0] }
"""


@pytest.mark.parametrize("sides", ["true false", "false true"])
def test_a_backlog_waits_for_the_other_input(tmp_path, sides):
    run = weir(
        tmp_path, ENGINE + f"for (s in {sides}) {{ for (i in 0:10) feed(engine, s, i * 2000, 2000) }}\nsize(pairs)"
    )
    assert (run.stdout, run.stderr) == ("20000\n", "")


@pytest.mark.optimised
def test_keys_that_never_repeat_are_forgotten(tmp_path):
    script = """sizes = array(LONG, 0)
    for (i in 0:200) {
      feed(engine, true, i * 2000 + 500, 2000); feed(engine, false, i * 2000, 2000)
      sizes.append!(statistic(`memoryUsed))
    }
    print(size(pairs), max(sizes[100:]) < 1.2 * max(sizes[:100]))"""
    assert weir(tmp_path, ENGINE + script).stdout.split() == ["399500", "true"]


@pytest.mark.optimised
@pytest.mark.parametrize(("setting", "status"), [("warningsAsErrors=false", 0), ("warningsAsErrors=true", 1)])
def test_a_silent_input_is_reported(tmp_path, setting, status):
    (tmp_path / "a.cfg").write_text(f"{setting}\n")
    script = "feed(engine, true, 0, 1000100); feed(engine, true, 1000100, 1); statistic(`numDropped)"
    run = weir(tmp_path, ENGINE + script, "--config", "a.cfg")
    assert (run.returncode, run.stdout) == (status, "" if status else "100\n") and "[join-backlog]" in run.stderr


@pytest.mark.optimised
def test_stored_rows_wait_for_those_of_the_other_input(tmp_path):
    script = """id = long(til(1000100))
    share streamTable(timestamp(id * 1000) as time, id, take(1, size(id)) as v) as lefts
    share streamTable(timestamp(id * 1000) as time, id, take(1, size(id)) as w) as rights
    def start(engine) {
      subscribeTable(, `lefts, `pairs, 0, getLeftStream(engine), true)
      subscribeTable(, `rights, `pairs, 0, getRightStream(engine), true)
    }
    start(engine); flushStreaming(); size(pairs)"""
    run = weir(tmp_path, ENGINE + script)
    assert (run.stdout, run.stderr) == ("1000100\n", "")
