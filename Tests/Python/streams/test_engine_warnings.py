"""The alignment of stored windows, and the warnings about short spans, waiting rows, and engines without rows."""

from pathlib import Path

import pytest

from test_notices import weir

TICKS = """t = table({type}(2024.03.15T05:01:21 + 100 * (0..11)) as time, take(`A, 12) as sym, 1..12 as qty)
out = table(1:0, `time`total, [type(t.time), LONG])
"""
NANOSECONDS = TICKS.format(type="nanotimestamp")
MILLISECONDS = TICKS.format(type="timestamp")
FATAL = ("--config", "fatal.cfg")


def warnings(folder: Path, script: str) -> list[str]:
    """The messages of a script that succeeds, also under `--warnings-as-errors`, which covers none of them."""
    run = weir(folder, script, "--warnings-as-errors")
    assert run.returncode == 0, run.stderr
    return run.stderr.splitlines()


def kinds(folder: Path, script: str) -> list[str]:
    return [line.rpartition("[")[2].rstrip("]") for line in warnings(folder, script)]


def bars(step: str, options: str = "", function: str = "createTimeSeriesEngine") -> str:
    return f"e = {function}(`e, {step}, {step}, <sum(qty)>, t, out, `time{options}); n = e.tableInsert(t)\n"


def daily(step: str, begin: str) -> str:
    return bars(step, f", sessionBegin={begin}, sessionEnd=15:00:00", "createDailyTimeSeriesEngine")


SECTION = 'e = createCrossSectionalEngine(`e, <sum(qty)>, t, out, `sym, "dataInterval", {}, false, `time).append!(t)'


@pytest.mark.parametrize(
    "script",
    [
        NANOSECONDS + bars("5m", ", alignToClock=true"),
        NANOSECONDS + bars("5m", ", alignToClock=false"),
        NANOSECONDS + bars("1m"),
        NANOSECONDS + bars("7m"),
        NANOSECONDS + daily("1H", "04:30:00"),
        MILLISECONDS + bars("5m"),
        MILLISECONDS + bars("14400000"),
        MILLISECONDS + daily("1H", "04:30:00"),
        MILLISECONDS + bars("60ms"),
        MILLISECONDS + bars("1000"),
        MILLISECONDS + "t[`time] = t.time[0] + 50 * (0..11)\n" + bars("60"),
        MILLISECONDS + "t[`time] = t.time[0] + 10 * (0..11)\n" + bars("10"),
        MILLISECONDS + "u = t[0:2]; e = createTimeSeriesEngine(`e, 60, 60, <sum(qty)>, t, out, `time).append!(u)",
    ],
)
def test_windows_that_are_meant_are_quiet(tmp_path: Path, script: str) -> None:
    assert warnings(tmp_path, script) == []


def test_a_snapshot_resumes_only_with_its_alignment(tmp_path: Path) -> None:
    saved = ', snapshotDir=".", snapshotIntervalInMsgCount=1'
    aligned = bars("5m", saved + ", alignToClock=true") + "print(concat(string(minute(out.time)), ' '))"
    assert weir(tmp_path, NANOSECONDS + "t = t[0:4]\n" + aligned).stdout == "05:05m\n"
    refused = weir(tmp_path, NANOSECONDS + "t = t[4:12]\n" + bars("5m", saved + ", alignToClock=false"))
    assert refused.returncode == 1 and "The snapshot of 'e' has the states of other" in refused.stderr
    resumed = weir(tmp_path, NANOSECONDS + "t = t[4:12]\n" + aligned + "; print(out.total)")
    assert (resumed.stdout, resumed.stderr) == ("05:10m 05:15m\n[15,24]\n", "")


@pytest.mark.parametrize(("first", "ends"), [("", "05:10m 05:15m"), (", alignToClock=false", "05:11m 05:16m")])
def test_a_snapshot_keeps_its_alignment(tmp_path: Path, first: str, ends: str) -> None:
    saved = ', snapshotDir=".", snapshotIntervalInMsgCount=1'
    assert weir(tmp_path, NANOSECONDS + "t = t[0:4]\n" + bars("5m", saved + first)).returncode == 0
    for rows, expected in zip(["4:7", "7:12"], ends.split(), strict=True):
        resumed = weir(tmp_path, NANOSECONDS + f"t = t[{rows}]\n" + bars("5m", saved) + "print(minute(out.time[0]))")
        assert (resumed.stdout, resumed.stderr) == (expected + "\n", "")


@pytest.mark.parametrize(
    "script",
    [
        bars("60"),
        "t = t[0:3]\n" + bars("3600"),
        "out[`most] = int(out.total)\n"
        "e = createTimeSeriesEngine(`e, [60, 300], 60, [<sum(qty)>, <max(qty)>], t, out, `time).append!(t)",
        "e = createSessionWindowEngine(`e, 30, <sum(qty)>, t, out, `time)\n"
        "for (i in 0..11) n = e.tableInsert(t[i:(i + 1)])",
    ],
)
def test_milliseconds_that_were_meant_as_seconds_give_a_warning(tmp_path: Path, script: str) -> None:
    [line] = warnings(tmp_path, MILLISECONDS + script)
    assert "milliseconds, and no window has got a second row" in line and line.endswith("[short-window]")


JOINED = "table(1:0, `time`sym`v, [type(t.time), SYMBOL, LONG])"
STATE = "e = createReactiveStateEngine(`e, <{}>, t, table(1:0, [`v], [DOUBLE])).append!(t)"
SPANS = [
    "wj(t, t, -$:@, <count(qty)>, `sym`time)",
    "pwj(t, t, @:$, <count(qty)>, `sym`time)",
    "tmavg(t.time, t.qty, $)",
    "select tmsum(time, qty, $) from t context by sym",
    "tmcorr(t.time, t.qty, t.qty, $)",
    "tmsumTopN(t.time, t.qty, t.qty, $, 2)",
    "tmove(t.time, t.qty, $)",
    "tmovingWindowData(t.time, t.qty, $)",
    "tmoving(sum, t.time, t.qty, $)",
    "twindow(sum, t.qty, t.time, -$:@)",
    "msum(indexedSeries(t.time, t.qty), $)",
    "window(sum, indexedSeries(t.time, t.qty), -$:@)",
    "bar(t.time, $)",
    "select sum(qty) from t group by bar(nanotime(time), $)",
    "dailyAlignedBar(t.time, 05:00:00.000000000, $)",
    'select sum(qty) from t[0:1] group by interval(time, $, "none")',
    "select sum(qty) over (order by time range between $ preceding and current row) from t",
    STATE.format("tmavg(time, qty, $)"),
    STATE.format("tmoving(avg, time, qty, $)"),
    f"e = createWindowJoinEngine(`e, t, t, {JOINED}, -$:@, <count(qty)>, `sym, `time); dropStreamEngine(`e)",
    f"e = createAsofJoinEngine(`e, t, t, {JOINED}, <1>, `sym, `time, delayedTime=$); dropStreamEngine(`e)",
    bars("1m", ", acceptedDelay=$"),
    SECTION.format("$"),
]


@pytest.mark.parametrize("code", SPANS)
def test_a_small_number_as_a_span_of_nanoseconds_is_reported(tmp_path: Path, code: str) -> None:
    run = weir(tmp_path, NANOSECONDS + code.replace("$", "60").replace("@", "0"))
    # An engine has no rows yet, and a single time shows nothing.
    is_refused = "Engine(" not in code and "t[0:1]" not in code
    assert (run.returncode, run.stderr.count("means 60 nanoseconds")) == (int(is_refused), 1), run.stderr
    assert warnings(tmp_path, NANOSECONDS + code.replace("$", "1m").replace("@", "0m")) == []


@pytest.mark.parametrize(
    ("script", "count"),
    [
        (NANOSECONDS + "for (i in 1..100) x = tmsum(t.time, t.qty, 3600000)", 1),
        (NANOSECONDS + "x = sessionWindow(t.time + 1, 60); x = coevent(t.sym, t.time + 1, 60)", 2),
        (NANOSECONDS + "x = tmsum(t.time, t.qty, 60000000000); x = bar(t.time, 5000000)", 0),
        (NANOSECONDS + "x = wj(t, t, 0:0, <count(qty)>, `sym`time); x = tmsum(long(t.time), t.qty, 60)", 0),
        (NANOSECONDS + "x = bar(t.time + 1, 60)  // weir: ignore nanosecond-span", 0),
        (MILLISECONDS + "x = tmsum(t.time, t.qty, 60); x = wj(t, t, -60:0, <count(qty)>, `sym`time)", 0),
    ],
)
def test_which_numbers_are_taken_for_mistakes(tmp_path: Path, script: str, count: int) -> None:
    assert kinds(tmp_path, script) == ["nanosecond-span"] * count


ASOF = """def ticks(sym, start, count) {
  return table(timestamp(start + 30 * (0..(count - 1))) as time, take(sym, count) as sym, take(1, count) as qty)
}
t = ticks(`A, 2024.03.15T09:30:00, 1); day = t.time[0].datetime()
e = createAsofJoinEngine(`e, t, t, table(1:0, `time`sym`v, [TIMESTAMP, SYMBOL, INT]), <1>, `sym, `time%s)
"""
NO_QUOTES = "appendForJoin(e, true, ticks(`A`X, day, 40)); appendForJoin(e, false, ticks(`A, day, 41))"


@pytest.mark.parametrize(
    "feed",
    [
        NO_QUOTES,
        "appendForJoin(e, false, ticks(`A, day, 41)); appendForJoin(e, true, ticks(`A`X, day, 40))",
        "appendForJoin(e, false, ticks(`X, day, 1).append!(ticks(`A, day, 99)))\n"
        "appendForJoin(e, true, ticks(`X, day, 20))",
        "appendForJoin(e, true, ticks(`X, day, 20))\n"
        "for (i in 0..40) appendForJoin(e, false, ticks(`A, day + 10 * i, 1))",
    ],
)
def test_a_join_names_the_key_whose_rows_wait(tmp_path: Path, feed: str) -> None:
    [line] = warnings(tmp_path, ASOF % "" + feed + "; dropStreamEngine(`e)")
    assert "20 left rows of the key `sym = X`" in line and "`delayedTime`" in line and line.endswith("[waiting-rows]")


@pytest.mark.parametrize(
    ("options", "feed"),
    [
        (", delayedTime=1H", NO_QUOTES),
        (", sortByTime=true", NO_QUOTES),
        # The last trade of X waits over night, and the next day begins with a quote of A.
        (
            "",
            """appendForJoin(e, false, ticks(`A`X, day, 200)); appendForJoin(e, true, ticks(`X, day, 220))
            appendForJoin(e, false, ticks(`A, day + 86400, 3)); appendForJoin(e, false, ticks(`X, day + 86400, 3))""",
        ),
    ],
)
def test_rows_that_will_be_released_are_quiet(tmp_path: Path, options: str, feed: str) -> None:
    assert warnings(tmp_path, ASOF % options + feed) == []


STREAM = """share streamTable(1:0, `time`qty, [TIMESTAMP, INT]) as ticks
e = createTimeSeriesEngine(`e, 1m, 1m, <sum(qty)>, ticks, table(1:0, `time`total, [TIMESTAMP, LONG]), `time)
"""
UNSHARED = STREAM.replace("share streamTable", "ticks = {}").replace(" as ticks", "")
INSERT = "insert into ticks values (now(), 1)\n"
SUBSCRIBE = "topic = subscribeTable(tableName=`ticks, handler=e, msgAsTable=true{})\n"


@pytest.mark.parametrize(
    ("script", "text"),
    [
        (STREAM + INSERT, "has got no row, and nothing feeds it"),
        (UNSHARED.format("streamTable") + INSERT, "nothing feeds it"),
        (UNSHARED.format("table") + INSERT, "nothing feeds it"),
        (UNSHARED.format("table"), None),
        (STREAM + INSERT + SUBSCRIBE.format(""), "pass `offset=0`"),
        (ASOF % "" + "appendForJoin(e, true, t)", "has got no row on its right input"),
        (STREAM + SUBSCRIBE.format(""), None),
        (STREAM + SUBSCRIBE.format(", batchSize=1000, throttle=3600") + INSERT, None),
        (STREAM + INSERT + SUBSCRIBE.format(", offset=0"), None),
        (STREAM + "n = e.tableInsert(ticks)", None),
        (STREAM + "try { e.append!(table([1] as a)) } catch (error) {}", None),
        (STREAM + INSERT + "dropStreamEngine(`e)", None),
    ],
)
def test_the_end_of_a_script_names_an_engine_without_rows(tmp_path: Path, script: str, text: str | None) -> None:
    lines = warnings(tmp_path, script)
    assert [text in line and line.endswith("[idle-engine]") for line in lines] == [True] if text else lines == []


@pytest.mark.parametrize(
    ("script", "kind"),
    [
        (NANOSECONDS + "bar(t.time + 1, 60)", "nanosecond-span"),
        (MILLISECONDS + bars("60"), "short-window"),
        (ASOF % "" + NO_QUOTES, "waiting-rows"),
        (STREAM + INSERT, "idle-engine"),
    ],
)
def test_the_setting_for_all_warnings_makes_them_errors(tmp_path: Path, script: str, kind: str) -> None:
    (tmp_path / "fatal.cfg").write_text("allWarningsAsErrors=true\n")
    run = weir(tmp_path, script, *FATAL)
    assert run.returncode == 1 and f"[{kind}]" in run.stderr and "warning:" not in run.stderr


def test_a_handler_that_updates_a_variable_of_the_script_gets_the_hint(tmp_path: Path) -> None:
    run = weir(tmp_path, "n = 0; def count(msg) { n += 1 }")
    assert run.returncode == 1 and "a function does not see the session's variables" in run.stderr


def test_a_user_who_may_not_read_a_join_does_not_learn_its_key(tmp_path: Path) -> None:
    script = """login("admin", "123456"); createUser("feeder", "abc12345")
    addAccessControl(e); grant("feeder", TABLE_WRITE, "e"); appendForJoin(e, true, ticks(`SECRET, day, 1))
    login("feeder", "abc12345"); appendForJoin(e, false, ticks(`A, day, 41))"""
    [line] = warnings(tmp_path, ASOF % "" + script)
    assert "1 left row of one key" in line and "SECRET" not in line
