"""The events of `notify`, and their JSON.

The expected members follow TDengine's server (source/libs/new-stream/src/streamUtil.c) and its tests
(test/cases/18-StreamProcessing/05-Notify).
"""

import json
import math
import re
import struct
import subprocess
from decimal import Decimal
from pathlib import Path

import pytest

from peers import Receiver, allowing, printed, weir

BOTH = "on (window_open | window_close)"
START = "create database p; use p; create table m (ts timestamp, v int, w int);\n"


@pytest.fixture
def receiver():
    receiver = Receiver().start()
    yield receiver
    receiver.stop()


@pytest.fixture
def events(receiver, tmp_path):
    """Runs a script in which NOTIFY stands for the clause, and returns all events that have arrived."""

    def run(script, *options):
        script = script.replace("NOTIFY", f"notify('{receiver.url}')")
        script += "\nprint(exec sum(notify_sent + notify_queued) from information_schema.ins_streams)"
        lines = printed(tmp_path, script, *allowing(tmp_path, receiver.port), *options)
        return receiver.wait(int(float(lines[-1])))

    return run


def members(events, *names):
    return [tuple(event.get(name) for name in names) for event in events]


HOT = f"""{START} create stream s event_window(start with v < 0 or `v` > 90 end with v < 80) from m NOTIFY {BOTH}
    into r (since, peak) as select _twstart ts, max(v) top from %%trows;"""
HEAT = "insert into p.m values (1000, 95, 0); insert into p.m values (3000, 70, 0);"


def test_the_members_of_the_server_stand_beside_the_legacy_ones(events, receiver):
    opening, closing = events(HOT + HEAT)
    assert opening["triggerCondition"] == {"conditionIndex": 0, "fieldValues": {"v": 95}, "fieldValue": {"v": 95}}
    assert (opening["windowIndex"], opening["triggerTableName"], "result" in opening) == (-1, "", False)
    rows = {"data": [{"since": 1000, "peak": 95}], "curSize": 1, "curOffset": 0, "finish": True}
    assert closing["result"] == rows | {"ts": 1000, "top": 95}
    assert receiver.messages[0]["streams"][0]["streamName"] == "p.s"
    assert re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", receiver.messages[0]["messageId"])


def test_a_stream_keeps_the_format_of_its_creation(events, receiver):
    events(HOT, "--home", "home")
    events("flush database p;", "--home", "home")
    events(HEAT, "--home", "home")
    assert receiver.messages[0]["streams"][0]["streamName"] == "p.s"


@pytest.mark.parametrize("listed", ["", "on (on_time)", "on (window_close)", BOTH])
def test_a_sliding_trigger_sends_each_moment_once(events, listed):
    found = events(f"""{START} create stream s sliding(10s) from m NOTIFY {listed}
        into r as select _tcurrent_ts, count(*) n from %%trows;
        insert into m values (1000, 1, 0) (25000, 2, 0);""")
    assert members(found, "eventType", "triggerType", "windowStart", "windowEnd") == [
        ("ON_TIME", "Sliding", 0, 10000),
        ("ON_TIME", "Sliding", 10000, 20000),
    ]


@pytest.mark.parametrize("end", ["end with v = 0", ""])
def test_several_start_conditions(events, end):
    opening, closing = events(f"""{START} create stream s event_window(start with (v > 9, w > 9) {end}) from m
        NOTIFY {BOTH}; insert into m values (1000, 1, 10); insert into m values (2000, 0, 0);""")
    condition = opening["triggerCondition"]
    assert (condition["conditionIndex"], condition["fieldValues"]) == (1, {"v": 1, "w": 10})
    assert (closing["eventType"], closing["triggerId"]) == ("WINDOW_CLOSE", opening["triggerId"])


@pytest.mark.parametrize(
    ("keys", "rows", "states"),
    [
        ("v", ["1, 0", "null, 0", "2, 0"], [[1], [2]]),
        ("v, w", ["10, 20", "null, null", "null, null", "30, 40"], [[10, 20], [30, 40]]),
        ("v, w", ["10, null", "20, 300", "null, 400", "30, 500"], [[10, None], [20, 300], [None, 400], [30, 500]]),
    ],
)
def test_states_are_arrays_and_skip_rows_without_a_state(events, keys, rows, states):
    inserts = "".join(f"insert into m values ({1000 * index}, {row});" for index, row in enumerate(rows, 1))
    found = events(f"{START} create stream s state_window({keys}) from m NOTIFY {BOTH}; {inserts}")
    openings = [event for event in found if event["eventType"] == "WINDOW_OPEN"]
    closings = [event for event in found if event["eventType"] == "WINDOW_CLOSE"]
    assert members(openings, "prevState", "curState") == list(zip([None, *states], states, strict=False))
    assert members(closings, "curState", "nextState") == list(zip(states, states[1:], strict=False))


def test_the_other_rows_of_a_window_fill_its_null_keys(events):
    found = events(f"""{START} create stream s state_window(v, w) from m NOTIFY {BOTH};
        insert into m values (1000, 1, null) (2000, 1, 5) (3000, null, 5) (4000, 2, 6);""")
    assert sorted(members(found, "windowStart", "eventType", "prevState", "curState")) == [
        (1000, "WINDOW_CLOSE", None, [1, 5]),
        (1000, "WINDOW_OPEN", None, [1, None]),
        (4000, "WINDOW_OPEN", [1, 5], [2, 6]),
    ]


def test_nested_windows_with_one_start_have_different_ids(events):
    found = events(f"""{START} create stream s window (state_window(v) extend(1) as lot, interval(10s)) from m
        stream_options(flush_on_outer_close) NOTIFY {BOTH};
        insert into m values (1000, 1, 0) (2000, 2, 0) (3000, 1, 0) (4000, 3, 0);""")
    ids = {kind: [e["triggerId"] for e in found if e["eventType"] == "WINDOW_" + kind] for kind in ("OPEN", "CLOSE")}
    assert len(set(ids["OPEN"])) == 4 and ids["CLOSE"] == ids["OPEN"][:3]
    assert all(re.fullmatch("[0-9a-f]{32}", identity) for identity in ids["OPEN"])


def test_the_table_of_the_trigger_is_named(events):
    found = events("""create database p; use p; create stable m (ts timestamp, v int) tags (g int);
        create stream s count_window(1) from m partition by tbname NOTIFY into r output_subtable(concat('r_', tbname))
          as select _twstart, v from %%trows;
        insert into a using m tags (1) values (1000, 1);""")
    assert members(found, "triggerTableName", "tableName") == [("a", "r_a")]


@pytest.mark.parametrize("condition", ["twice > 3", "b > 3", "v * 2 > 3"])
def test_a_condition_keeps_the_matching_rows(events, condition):
    found = events(f"""{START} create stream s count_window(3) from m NOTIFY where {condition}
        into r (a, b) as select ts, v * 2 twice from %%trows;
        insert into m values (1, 1, 0) (2, 2, 0) (3, 3, 0) (4, 0, 0) (5, null, 0) (6, 1, 0);""")
    rows = [{"a": 2, "b": 4}, {"a": 3, "b": 6}]
    assert members(found, "result") == [({"data": rows, "curSize": 2, "curOffset": 0, "finish": True},)]


def test_a_condition_tests_only_the_events_with_a_result(events):
    script = HOT.replace(BOTH, BOTH + " where max(v) > 90") + HEAT
    assert [event["eventType"] for event in events(script)] == ["WINDOW_OPEN", "WINDOW_CLOSE"]


def test_an_empty_result_and_a_column_called_data(events):
    found = events(f"""{START} create stream s count_window(1) from m NOTIFY
        into r as select ts, v `data` from %%trows where v > 0;
        insert into m values (1, 0, 0) (2, 7, 0);""")
    assert [event["result"] for event in found] == [
        {"data": [], "curSize": 0, "curOffset": 0, "finish": True},
        {"data": [{"ts": 2, "data": 7}], "curSize": 1, "curOffset": 0, "finish": True, "ts": 2},
    ]


# The values of each type, as literals and as a receiver reads them.
EDGES = {
    "bool": {"true": True, "false": False},
    "tinyint": {"-128": -128, "127": 127},
    "smallint": {"-32768": -32768, "32767": 32767},
    "int": {"-2147483648": -(2**31), "2147483647": 2**31 - 1},
    "bigint": {str(number): number for number in (-(2**63) + 1, 2**53 + 1, 2**63 - 1)},
    "tinyint unsigned": {"0": 0, "255": 255},
    "smallint unsigned": {"65535": 65535},
    "int unsigned": {"4294967295": 2**32 - 1},
    "bigint unsigned": {str(number): number for number in (2**63 - 1, 2**63, 2**64 - 1)},
    "float": {text: struct.unpack("f", struct.pack("f", float(text)))[0] for text in ("0.1", "3.4e38", "-1.2e-38")},
    "double": {text: float(text) for text in ("0.1", "1.7976931348623157e308", "5e-324", "-0.0", "1e16")},
    "decimal(38, 10)": {text: text for text in ("9" * 28 + "." + "9" * 10, "-0.0000000001", "1.5000000000")},
    "timestamp": {"0": 0, "9214646400000": 9214646400000},
    "varchar(40)": {
        "''": "",
        r"'a\"b\\c'": 'a"b\\c',
        r"'\n\r\t'": "\n\r\t",
        "'\x01\x7f'": "\x01\x7f",
        "'null'": "null",
    },
    "nchar(40)": {"'温度 😀 e\u0301\u2028'": "温度 😀 e\u0301\u2028"},
    "varbinary(8)": {r"'\x00ff7f'": r"\x00FF7F"},
    "geometry(64)": {"'POINT (1 2)'": "POINT (1.000000 2.000000)"},
}


def test_the_edge_values_of_every_type_arrive_unchanged(events, receiver):
    script = "create database p; use p;"
    for index, (kind, values) in enumerate(EDGES.items()):
        rows = " ".join(f"({time}, {literal})" for time, literal in enumerate([*values, "null"], 1))
        script += f"""create table t{index} (ts timestamp, v {kind});
            create stream s{index} event_window(start with v is null or v is not null end with ts > 0) from t{index}
              NOTIFY {BOTH} into r{index} as select ts, v from %%trows;
            insert into t{index} values {rows};"""
    events(script)
    for index, (kind, values) in enumerate(EDGES.items()):
        streams = [message["streams"][0] for message in receiver.messages]
        own = [event for stream in streams if stream["streamName"] == f"p.s{index}" for event in stream["events"]]
        results = [event["result"]["data"][0]["v"] for event in own if "result" in event]
        fields = [event["triggerCondition"]["fieldValues"]["v"] for event in own if "result" not in event]
        assert results == fields == [*values.values(), None], kind
        assert [isinstance(value, bool) for value in results[:-1]] == [kind == "bool"] * len(values), kind
        if kind == "double":
            assert math.copysign(1, results[3]) == -1


def test_the_legacy_format_has_all_digits_of_a_decimal(tmp_path):
    digits = "9" * 28 + "." + "9" * 10
    script = f"""create database p; use p; create table m (ts timestamp, v decimal(38, 10));
        create stream s count_window(1) from m notify('ws://127.0.0.1:1') into r as select ts, v from %%trows;
        insert into m values (1, {digits}); print((exec result from streamNotices(`s))[0])"""
    assert json.loads(printed(tmp_path, script)[-1], parse_float=Decimal)["v"] == Decimal(digits)


def test_the_streams_of_format_5_keep_their_json(receiver, tmp_path):
    sample = Path(__file__).parents[2] / "StoredFormats/notices"
    (tmp_path / "home").mkdir()
    subprocess.run(["tar", "-C", tmp_path / "home", "-xzf", sample / "home.tar.gz"], check=True)
    # The stored streams name their port.
    receiver.stop()
    receiver.port = int((sample / "weir.cfg").read_text().rsplit(":", 1)[1])
    receiver.start()
    script = """insert into p.m values (1000, 1, 1.25); insert into p.m values (2000, 1, 2.5) (3000, 2, 0);
        print(exec count(*) from p.misspelt); print(exec sum(notify_dropped) from information_schema.ins_streams)"""
    answer = weir(tmp_path, script, "--config", sample / "weir.cfg", "--home", "home")
    # The stream with a wrong condition writes its results, and counts the events that it cannot send.
    assert answer.stdout.split() == ["3", "3"] and "there is no column `heat`" in answer.stderr
    found = receiver.wait(3)
    assert {message["streams"][0]["streamName"] for message in receiver.messages} == {"states"}
    (closing,) = (event for event in found if event["eventType"] == "WINDOW_CLOSE")
    assert closing.pop("eventTime") and closing.pop("triggerId").isdigit()
    assert closing == {
        "tableName": "states",
        "eventType": "WINDOW_CLOSE",
        "triggerType": "State",
        "groupId": "0",
        "windowStart": 1000,
        "windowEnd": 2000,
        "curState": 1,
        "nextState": 2,
        "result": [{"ts": 1000, "d": 1.25}, {"ts": 2000, "d": 2.5}],
    }


def test_streams_that_were_stored_under_the_legacy_setting_keep_its_members(receiver, tmp_path):
    sample = Path(__file__).parents[2] / "StoredFormats/notices"
    (tmp_path / "home").mkdir()
    subprocess.run(["tar", "-C", tmp_path / "home", "-xzf", sample / "home-10.tar.gz"], check=True)
    receiver.stop()
    receiver.port = int((sample / "weir.cfg").read_text().rsplit(":", 1)[1])
    receiver.start()
    script = "".join(f"insert into p.m values ({v * 1000}, {v});" for v in (1, 2, 3))
    printed(tmp_path, script, "--config", sample / "weir.cfg", "--home", "home")
    found = sorted(receiver.wait(5), key=lambda event: event["windowStart"])
    states = [event for event in found if event["triggerType"] == "State"]
    assert members(states, "prevState", "curState", "nextState") == [
        (None, False, None),
        (None, False, True),
        (False, True, None),
    ]
    assert [event["triggerCondition"] for event in found if event not in states] == [
        {"conditionIndex": 1, "fieldValue": {"v": 2}},
        {"conditionIndex": 0, "fieldValue": {"v": 3}},
    ]
