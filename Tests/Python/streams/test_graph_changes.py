"""Stream graphs and engines through changes of their definitions and of their tables, from one process to the next."""

import json
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLES = Path(__file__).parents[2] / "StoredFormats/changed-graphs"
# Release 0.7.0 has written home8.tar.gz.
WRITTEN = {
    "home8.tar.gz": 'sums(false, 2).submit({"enable": true}); feed(1); feed(2)',
    "home9.tar.gz": 'sums(true, 2).submit({"enable": true}); feed(1); stopStreamGraph("sums")\n'
    'sums(false, 2).submit({"enable": true}); feed(2)',
}
TOTALS = """feed(3)
print(toStdJson([exec id from orca_table.copies, exec total from orca_table.sums1, exec total from orca_table.sums10,
  exec total from orca_table.counts, exec total from orca_table.joined]))"""


def attempt(directory: Path, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    (directory / "run.dos").write_text(script + "\n")
    command = [str(BINARY), "--home", "home", *options, "run.dos"]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=100)


def run(directory: Path, script: str, *options: str) -> tuple[str, str]:
    """The last line of output, and the messages."""
    done = attempt(directory, script, *options)
    assert done.returncode == 0, done.stderr
    return (done.stdout.splitlines() or [""])[-1], " ".join(done.stderr.split())


def unpack(directory: Path, sample: str) -> str:
    (directory / "home").mkdir()
    subprocess.run(["tar", "-xzC", directory / "home", "-f", SAMPLES / sample], check=True)
    return (SAMPLES / "graph.dos").read_text()


@pytest.mark.parametrize("sample", WRITTEN)
@pytest.mark.parametrize(
    "start",
    ['startStreamGraph("sums")', *(f'sums({flag}, 2).submit({{"enable": true}})' for flag in ["false", "true"])],
)
def test_a_stored_graph_resumes(tmp_path: Path, sample: str, start: str) -> None:
    totals, messages = run(tmp_path, f"{unpack(tmp_path, sample)}\n{start}\n{TOTALS}")
    assert json.loads(totals) == [[1, 2, 3], [1, 3, 6], [10, 30, 60], [1, 2, 3], [1, 3, 6]]
    assert "warning" not in messages and "snapshot" not in messages


@pytest.mark.parametrize("start", ['startStreamGraph("bars")', 'bars().submit({"enable": true})'])
def test_a_stored_graph_keeps_its_alignment(tmp_path: Path, start: str) -> None:
    unpack(tmp_path, "refused10.tar.gz")
    script = (SAMPLES / "refused.dos").read_text() + f"{start}; feed(240 300, 4.0 8)\n"
    script += "exec concat(string(minute(time)) + ' ' + string(total)) from orca_table.totals"
    assert run(tmp_path, script)[0] == "05:06m 7"


def test_a_stored_graph_starts_with_steps_that_are_refused_in_a_new_one(tmp_path: Path) -> None:
    unpack(tmp_path, "refused10.tar.gz")
    functions = (SAMPLES / "refused.dos").read_text()
    assert "needs more than one row" in attempt(tmp_path, functions + 'mixed().submit({"enable": true})').stderr
    script = (
        'startStreamGraph("mixed"); feed(2 3, NULL 200.0)\n[(exec v from orca_table.filled), size(orca_table.quotes)]'
    )
    assert run(tmp_path, functions + script)[0] == "([1,2,00F,200],8)"


def test_a_branch_is_added_to_a_graph_of_the_former_release(tmp_path: Path) -> None:
    """It comes first, and differs only in its function from one that writes to the same table."""
    branch = """ticks.map(t -> select id + 100 as id, sym, v from t).parallelize(`sym, copies)
      .reactiveStateEngine(<[id, cumsum(v) as total]>, `sym).sync().keyedSink("sums10", `id)"""
    script = unpack(tmp_path, "home8.tar.gz").replace('ticks.sink("copies")', f'ticks.sink("copies")\n{branch}')
    script += 'sums(false, 2).submit({"enable": true}); feed(3)\nexec total from orca_table.sums10 order by id'
    assert run(tmp_path, script)[0] == "[10,30,60,1,3,6]"


def test_a_graph_of_the_former_release_gains_a_metric_at_its_first_start(tmp_path: Path) -> None:
    unpack(tmp_path, "metrics8.tar.gz")
    script = """graph(<[time, cumsum(v) as v, v as price]>).submit({"enable": true, "allowNonRestoredState": true})
    feed(3, 1, 1); feed(4, 1, 1); feed(11, 1, 1)
    [exec v from orca_table.running, exec v from orca_table.sections, exec v from orca_table.joined,
      exec v from seen]"""
    results, _ = run(tmp_path, (SAMPLES / "metrics.dos").read_text() + script)
    assert results == "([5,12,13,15,18],[5,12,8,9,10],[10,2,4],[1,2,3])"


def test_a_new_metric_gives_only_its_own_warning(tmp_path: Path) -> None:
    script = """sums(<[id, cumcount(id) as n]>).submit({"enable": true}); feed([1]); stopStreamGraph("sums")
    sums(wider).submit({"enable": true, "allowNonRestoredState": true})"""
    _, messages = run(tmp_path, (SAMPLES.parent / "failed-rows/graph.dos").read_text() + script)
    assert messages.count("warning") == 1 and "[partial-checkpoint]" in messages


def test_a_refusal_changes_no_file_of_a_stored_graph(tmp_path: Path) -> None:
    def files() -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in (tmp_path / "home/streamGraphs").rglob("*") if path.is_file()}

    script, before = unpack(tmp_path, "home8.tar.gz"), files()
    done = attempt(tmp_path, script + 'sums(false, 3).submit({"enable": true})')
    assert done.returncode == 1 and " ".join(done.stderr.split()).count("the count of `parallelize`") == 2
    assert files() == before
    totals, _ = run(
        tmp_path, script + 'sums(true, 3).submit({"enable": true, "allowNonRestoredState": true})\n' + TOTALS
    )
    assert json.loads(totals) == [[1, 2, 3], [1, 3, 3], [10, 30, 30], [1, 2, 3], [1, 3, 6]]


def test_a_table_opens_after_a_new_column(tmp_path: Path) -> None:
    run(
        tmp_path,
        """ticks = createOrcaStreamTable("ticks", `id`qty, [LONG, LONG])
        appendOrcaStreamTable("ticks", table(1 2 3 as id, 5 6 7 as qty))
        useOrcaStreamTable("ticks", addColumn, "venue", STRING)
        appendOrcaStreamTable("ticks", table([4] as id, [8] as qty, [`X] as venue))""",
    )
    assert run(tmp_path, "exec venue + qty from orca_table.ticks")[0] == '["5","6","7","X8"]'


@pytest.mark.parametrize("is_submitted", [False, True])
def test_a_graph_keeps_the_columns_that_it_was_built_for(tmp_path: Path, is_submitted: bool) -> None:
    graph = """ticks = createOrcaStreamTable("ticks", `sym`v, [SYMBOL, LONG])
    g = createStreamGraph("sums")
    g.sourceByName("ticks").sink("copies").buffer("inner").crossSectionalEngine(<sum(v) as v>, `sym).sink("totals")
    g.submit({"enable": true})
    """
    feed = 'appendOrcaStreamTable("ticks", table([`%s] as sym, [%d] as v, [0] as more)); flushStreaming()\n'
    widen = 'for (name in `ticks`inner`totals) useOrcaStreamTable(name, addColumn, "more", INT)\n'
    run(tmp_path, graph + widen + feed % ("A", 1))
    start = graph if is_submitted else 'startStreamGraph("sums")\n'
    query = "[exec v from orca_table.copies, exec v from orca_table.totals]"
    totals, messages = run(tmp_path, start + feed % ("B", 2) + query)
    assert totals == "([1,2],[1,3])" and "[fewer-columns]" in messages


def test_a_graph_starts_again_after_added_metrics(tmp_path: Path) -> None:
    feed = 'appendOrcaStreamTable("ticks", table(datetime([%d]) as time, [5] as v)); flushStreaming()\n'
    run(
        tmp_path,
        """g = createStreamGraph("bars").setConfigMap({"subscription.sourceOffset": -1})
        g.source("ticks", `time`v, [DATETIME, LONG]).timeSeriesEngine(10, 10, <sum(v) as total>, `time)
          .setEngineName("bar").sink("bars")
        g.submit()
        useOrcaStreamEngine("bar", addMetrics, <max(v)>, table(1:0, [`peak], [LONG]))
        """
        + (feed % 0 + feed % 10),
    )
    start = 'startStreamGraph("bars")\n'
    query = "[exec total from orca_table.bars, exec peak from orca_table.bars]"
    bars, messages = run(tmp_path, start + feed % 20 + feed % 30 + query)
    assert bars == "([5,5],[5,00l])" and "[fewer-columns]" in messages


@pytest.mark.parametrize(
    "script",
    [
        """g = createStreamGraph("bars")
        g.source("ticks", `time`v, [DATETIME, LONG]).timeSeriesEngine(60, 60, <sum(v)>, `time, updateTime=0)
          .map(t -> t).%s
        g.submit()"""
        % sink
        for sink in ['keyedSink("bars", `time)', 'latestKeyedSink("bars", `sum_v, `time)']
    ]
    + [
        """share keyedStreamTable(`time, 1:0, `time`v, [DATETIME, LONG]) as bars
        e = createTimeSeriesEngine(`e, 60, 60, <sum(v)>, bars, bars, `time, updateTime=0)"""
    ],
)
def test_a_keyed_table_of_unfinished_windows_is_refused(tmp_path: Path, script: str) -> None:
    done = attempt(tmp_path, script)
    assert done.returncode == 1 and "would keep only the first, unfinished result" in done.stderr


def test_an_engine_by_hand_refuses_other_arguments(tmp_path: Path) -> None:
    script = """share table(1:0, `time`v, [SECOND, LONG]) as bars
    e = createDailyTimeSeriesEngine(`e, 60, 60, <sum(v)>, bars, bars, `time, sessionEnd=11:30:00, %s,
      snapshotDir=".", snapshotIntervalInMsgCount=1)
    e.append!(table([09:33:10] as time, [1] as v))
    exec numRows from getStreamEngineStat().DailyTimeSeriesEngine"""
    assert run(tmp_path, script % "sessionBegin=09:30:00") == ("[1]", "")
    same = 'sessionBegin=[09:30:00], closed="left", mergeSessionEnd=false, acceptedDelay=5, fill="null"'
    assert run(tmp_path, script % same) == ("[2]", "")
    done = attempt(tmp_path, script % same.replace("09:30", "09:00"))
    assert done.returncode == 1 and "another `sessionBegin`" in done.stderr
    assert run(tmp_path, script % same) == ("[3]", "")


def test_the_error_for_the_time_column_of_the_vendor_names_the_own(tmp_path: Path) -> None:
    script = """g = createStreamGraph("section")
    g.source("ticks", `id`v, [INT, INT]).crossSectionalEngine(<sum(v)>, `id).map(t -> select system_timestamp from t)
    g.submit()"""
    assert "names its time column `time`" in " ".join(attempt(tmp_path, script).stderr.split())


@pytest.mark.optimised
def test_a_blocked_writer_holds_a_backlog_back(tmp_path: Path) -> None:
    script = """kept = database("dfs://d", RANGE, 0 10).createPartitionedTable(table([1] as k, [1] as v), `rows, `k)
    kept.append!(table([1] as k, [1] as v))
    share table(1:0, [`step], [INT]) as steps
    def held(x) {
      tableInsert(steps, 1)
      do { sleep(5) } while (not 2 in steps.step)
      return x
    }
    def correct() { update loadTable("dfs://d", `rows) set v = held(v) context by k }
    g = createStreamGraph("copy")
    g.source("ticks", `k`v, [INT, INT]).sink("dfs://d/rows")
    g.submit()
    job = submitJob("correct", "", correct)
    do { sleep(5) } while (size(steps) == 0)
    def feed() { for (i in 1..4) appendOrcaStreamTable("ticks", table(take(2, 400000) as k, 1..400000 as v)) }
    feeding = submitJob("feed", "", feed)
    do { sleep(5) } while (not getStreamGraphMeta().health[0] like "blocked%")
    sleep(1000)
    count = tableInsert(steps, 2)
    for (id in [job, feeding]) getJobReturn(id, true)
    flushStreaming()
    [(exec count(*) from kept), getStreamGraphMeta().health[0]]"""
    assert run(tmp_path, script)[0] == '(1600001,"ok")'


def test_an_engine_refuses_rows_that_a_replay_cannot_repeat(tmp_path: Path) -> None:
    last_line, _ = run(
        tmp_path,
        """g = createStreamGraph("kinds")
        g.source("ticks", `k`v, [INT, LONG]).map(rows -> table(rows.k as k, take((1, "a"), size(rows)) as v))
          .reactiveStateEngine(<[k, cumcount(k) as n]>).setEngineName("counter").sink("counts")
        g.submit()
        def send(value) { useOrcaStreamEngine("counter", append!, table([1, 2] as k, (value, 1) as v)) }
        try { send(sum) } catch (e) { failure = e[1] }
        send("sum"); flushStreaming()
        print(toStdJson([failure, exec n from orca_table.counts]))""",
    )
    failure, counts = json.loads(last_line)
    assert "cannot store these rows" in failure
    assert counts == [1, 2]
