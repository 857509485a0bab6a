"""The edge values of every type, through every way into and out of a time-series table.

A way copies the values into the table `o`, where each has to find its own row with `=`, and no other. A value that a
way cannot carry needs an error or a notice. `Tests/WeirTests/RoundTripTests.swift` has the ways of the Swift library.
The Python package passes its values through the C interface.
"""

import datetime as dt
import json
import sys
from decimal import Decimal
from zoneinfo import ZoneInfo

import pyarrow as pa
import pyarrow.feather as feather
import pyarrow.parquet as pq
import pytest
import taosws
from dolphindb.settings import DT_DECIMAL128

import weir
from conftest import Server
from peers import Broker, Receiver, allowing, client, eventually

ZONES = ["UTC", "Asia/Shanghai", "Europe/Berlin"]
EPOCH = dt.datetime(1970, 1, 1, tzinfo=dt.timezone.utc)
MICROSECOND = dt.timedelta(microseconds=1)
# Berlin's clocks skip an hour at 01:00 UTC on 31 March 2024, and repeat one at that time on 27 October.
SPRING = ["2024-03-31T00:59:59.999999", "2024-03-31T01:00:00", "2024-03-31T02:30:00"]
AUTUMN = ["2024-10-27T00:30:00", "2024-10-27T01:30:00"]
OTHER_TIMES = ["1970-01-01T00:00:00", "2024-01-01T00:00:00.000100", "2199-12-31T23:59:59"]
TIMES = [dt.datetime.fromisoformat(text + "+00:00") for text in SPRING + AUTUMN + OTHER_TIMES]
TEXTS = ["", " ", "NULL", "it's", 'a,"b"', "\\x41", "0", "温度"]
VALUES = {
    "timestamp": TIMES,
    "bool": [False, True],
    "tinyint": [-128, -127, 0, 127],
    "smallint": [-32768, -32767, 32767],
    "int": [-(2**31), -(2**31) + 1, 2**31 - 1],
    "bigint": [-(2**63) + 1, 2**53, 2**53 + 1, 2**63 - 1],
    "tinyint unsigned": [0, 255],
    "int unsigned": [0, 2**32 - 1],
    "bigint unsigned": [0, 2**63 - 1, 2**63, 2**63 + 1, 2**64 - 2, 2**64 - 1],
    "float": [-0.5, 2.0**127],
    "double": [0.1, 0.1 + 2**-56, -1e-300, sys.float_info.max],
    "decimal(38, 2)": [Decimal("-0.01"), Decimal("9" * 36 + ".98"), Decimal("9" * 36 + ".99")],
    "varchar(12)": TEXTS,
    "nchar(12)": TEXTS,
    "varbinary(12)": [b"", b"\x00\xff", b"A", b"\\x41"],
}
BEYOND = [
    ("tinyint", -129),
    ("smallint", -32769),
    ("int", -(2**31) - 1),
    ("bigint", -(2**63)),
    ("bigint", 2**63),
    ("bigint unsigned", -1),
    ("bigint unsigned", 2**64),
]


def ticks(time):
    return (time - EPOCH) // MICROSECOND


def literal(value):
    if isinstance(value, dt.datetime):
        return f"'{value.isoformat()}'"
    if isinstance(value, bytes):
        return f"'\\x{value.hex()}'"
    if isinstance(value, str):
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'"
    return f"cast('{value}' as decimal(38, 2))" if isinstance(value, Decimal) else str(value).lower()


class Trip:
    """A new database of microseconds with two tables for the values of one type. `t` has them, and `o` is empty."""

    def __init__(self, run, kind, values, folder):
        self.run, self.kind, self.values, self.folder = run, kind, values, folder
        self.rows = [(1000 * (index + 1), value) for index, value in enumerate(values)]
        run("drop database if exists d")
        run("create database d precision 'us'")
        for table in ("t", "o"):
            run(f"create table d.{table} (ts timestamp, v {kind})")

    def insert(self, table):
        self.run(f"insert into d.{table} values " + " ".join(f"({key}, {literal(value)})" for key, value in self.rows))

    def lost(self):
        """The values that do not find exactly their own row."""
        query = "select cast(ts as bigint) from d.o where v = "
        return [value for key, value in self.rows if [list(row) for row in self.run(query + literal(value))] != [[key]]]


def runner(session):
    def run(text):
        result = session.run(text)
        return result.fetchall() if isinstance(result, weir.Table) else result

    return run


# The ways within one process


def literals(trip, session):
    trip.insert("o")


def parameters(trip, session):
    for key, value in trip.rows:
        session.sql("insert into d.o values (?, ?)", [key, value])
    for key, value in trip.rows:
        for condition, bound in [
            ("v = ?", value),
            ("v in ?", [value]),
            ("v in (select v from d.o where v = ?)", value),
        ]:
            assert session.sql(f"select cast(ts as bigint) from d.o where {condition}", [bound]).fetchall() == [(key,)]


def updates(trip, session):
    for key, value in trip.rows:
        session.sql("insert into d.o values (?, null); update d.o set v = ? where ts = ?", [key, value, key])


def files(trip, session):
    trip.insert("t")
    trip.run(f"select * from d.t >> '{trip.folder}/t.csv'")
    trip.run(f"insert into d.o file '{trip.folder}/t.csv'")


def copying(query):
    def way(trip, session):
        trip.insert("t")
        trip.run(f"insert into d.o {query}")

    return way


def scalar_subqueries(trip, session):
    trip.insert("t")
    for key, _ in trip.rows:
        trip.run(f"insert into d.o values ({key}, (select v from d.t where ts = {key}))")


def streams(trip, session):
    trip.run("create stream d.s count_window(1) from d.t into d.o as select _twstart ts, last(v) v from %%trows")
    trip.insert("t")
    trip.run("select count(*) from d.o")
    trip.run("drop stream d.s")


def arrow_appends(trip, session):
    keys = pa.array([key for key, _ in trip.rows], pa.timestamp("us", "UTC"))
    # The least integer of a type is null in Arrow's data, so integers need a wider type.
    if "int" in trip.kind:
        values = pa.array(map(Decimal, trip.values), pa.decimal128(20, 0))
    else:
        values = pa.array(trip.values, pa.timestamp("us", "America/New_York") if trip.kind == "timestamp" else None)
    session.append("d.o", pa.table({"ts": keys, "v": values}))


WAYS = {
    "literals": literals,
    "parameters": parameters,
    "updates": updates,
    "files": files,
    "scalar subqueries": scalar_subqueries,
    "subqueries with in": copying("select * from d.t where v in (select v from d.t)"),
    "correlated subqueries": copying("select * from d.t a where ts = (select last(ts) from d.t b where b.v = a.v)"),
    "union": copying("select ts, v from d.t union select ts, v from d.t"),
    "union after null": copying(
        "select * from (select ts, n from (select ts, null n from d.t where ts < 0) union all select ts, v from d.t)"
    ),
    "over": copying("select ts, last_value(v) over (partition by v order by v) from d.t"),
    "extremes over": copying("select ts, max(v) over (order by ts rows current row) from d.t"),
    "streams": streams,
}


@pytest.mark.optimised(except_every=16)
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("zone", ZONES)
def test_values_within_the_process(zone, way, tmp_path):
    with weir.connect(timezone=zone) as session:
        for kind, values in VALUES.items():
            trip = Trip(runner(session), kind, values, tmp_path)
            WAYS[way](trip, session)
            assert trip.lost() == [], kind


@pytest.mark.parametrize("zone", [None, *ZONES])
def test_values_that_arrow_appends(zone, tmp_path):
    with weir.connect(timezone=zone) as session:
        for kind, values in VALUES.items():
            # The empty string of a frame is null, with a notice.
            trip = Trip(runner(session), kind, [value for value in values if value not in ("", b"")], tmp_path)
            arrow_appends(trip, session)
            assert trip.lost() == [], kind


@pytest.mark.parametrize("config", [{}, {"spillThreshold": 1e-7}])
def test_append_keeps_the_repeated_hour_beside_local_times(config, capsys):
    instants = [1729980000000 + 900000 * n for n in range(24)]
    zoned = pa.table({"ts": pa.array(instants, pa.timestamp("ms", "UTC"))})
    local = pa.table({"ts": pa.array([dt.datetime(2024, 10, 28, 1)], pa.timestamp("ms"))})
    with weir.connect(timezone="Europe/Berlin", config=config) as session:
        session.run("create database d keep 36500; create table d.t (ts timestamp, v int)")
        assert session.append("d.t", [zoned, local]) == 25
        assert session.run("exec cast(ts as bigint) from d.t").to_list() == [*instants, 1730073600000]
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("zone", ZONES)
def test_values_come_back_to_python(zone, tmp_path):
    def shown(value):
        if isinstance(value, dt.datetime):
            return value.astimezone(ZoneInfo(zone)).replace(tzinfo=None)
        return "\\x" + value.hex().upper() if isinstance(value, bytes) else value

    with weir.connect(timezone=zone) as session:
        for kind, values in VALUES.items():
            Trip(runner(session), kind, values, tmp_path).insert("o")
            assert session.run("select v from d.o").fetchall() == [(shown(value),) for value in values], kind


@pytest.mark.parametrize("zone", ZONES)
def test_appends_of_a_script_keep_their_values_or_give_a_notice(zone, tmp_path, capsys):
    for kind, values in VALUES.items():
        with weir.connect(timezone=zone) as session:
            trip = Trip(runner(session), kind, values, tmp_path)
            trip.insert("t")
            session.run('rows = select * from d.t; seriesTable("d.o").append!(rows)')
            is_ambiguous = zone == "Europe/Berlin" and kind == "timestamp"
            assert trip.lost() == (TIMES[3:5] if is_ambiguous else []), kind
        assert ("repeat or skip" in capsys.readouterr().err) == is_ambiguous


@pytest.mark.parametrize("way", ["literals", "parameters"])
@pytest.mark.parametrize(("kind", "value"), BEYOND)
def test_an_integer_beyond_its_type_is_refused(kind, value, way, tmp_path):
    with weir.connect() as session:
        trip = Trip(runner(session), kind, [value], tmp_path)
        with pytest.raises(weir.Error) as refusal:
            WAYS[way](trip, session)
        assert refusal.value.kind == "range" and trip.run("select * from d.o") == []


@pytest.mark.parametrize(
    ("query", "right"),
    [
        ("select last(s) from t where ts < 3000 interval(1s) fill(value, -32768) limit 1 offset 1", -32768),
        ("select cast(32768 as smallint)", -32768),
        ("select lag(s, 1, 40000) over (order by ts) from t limit 1", 40000),
        ("select s from t where ts < 0 union all select 40000", 40000),
        ("select sum(u) from t", 2**64 - 2),
        ("select sum(u) from (select cast(4611686018427387904 as bigint unsigned) u from t)", 2**63),
        ("select csum(u) from t limit 1 offset 1", 2**64 - 2),
        ("select sum(u) over () from t limit 1", 2**64 - 2),
    ],
)
def test_a_result_beyond_its_type_is_right(query, right):
    with weir.connect() as session:
        session.run("create database d; use d; create table t (ts timestamp, s smallint, u bigint unsigned)")
        session.run(f"insert into t values (0, 1, {2**63 - 1}) (2000, 2, {2**63 - 1})")
        assert session.run(query).fetchall() == [(right,)]


def test_a_value_that_a_union_or_subscription_changes_is_reported(capsys):
    with weir.connect() as session:
        session.run("create database d; use d; create table t (ts timestamp, s smallint)")
        with pytest.raises(weir.Error, match="changes values"):
            session.run("select s from t union all select 'word'")
        session.run('subscribeTable(tableName="t", msgAsTable=true, handler=def(msg) {})')
        session.run("insert into t values (1, -32768)")
        assert "a subscription gets null" in capsys.readouterr().err


def test_the_empty_strings_of_a_frame_give_a_notice(capsys):
    with weir.connect() as session:
        session.run("create database d; create table d.t (ts timestamp, v varchar(4))")
        for word, has_notice in [(None, False), ("", True)]:
            session.run('append!{seriesTable("d.t")}', pa.table({"ts": [1, 2], "v": ["a", word]}))
            assert ("empty strings" in capsys.readouterr().err) == has_notice


@pytest.mark.parametrize("into", ["insert into d.t {}", 'append!(seriesTable("d.t"), {})'])
@pytest.mark.parametrize(
    ("name", "reading"),
    [
        ("a.parquet", 'select * from parquet::loadParquet("{}")'),
        ("a.parquet", 'select * from "{}"'),
        ("a.parquet", 'select * from "{}" where ts > 1'),
        ("a.arrow", 'select * from feather::load("{}")'),
        ("a.arrow", 'select * from "{}"'),
    ],
)
def test_the_empty_strings_of_a_file_give_a_notice(name, reading, into, tmp_path, capsys):
    write = pq.write_table if name.endswith("parquet") else feather.write_feather
    with weir.connect() as session:
        session.run("create database d; create table d.t (ts timestamp, v varchar(4))")
        for number, (word, has_notice) in enumerate([(None, False), ("", True)]):
            path = tmp_path / f"{number}{name}"
            write(pa.table({"ts": [1, 2], "v": ["a", word]}), path)
            session.run(into.format(reading.format(path)))
            assert ("empty strings" in capsys.readouterr().err) == has_notice


# The ways through a server, whose zone is that of its environment


def plain(value):
    """A value for a protocol that has times as ticks."""
    return ticks(value) if isinstance(value, dt.datetime) else value


def rest(trip, site):
    trip.insert("o")
    if trip.kind == "timestamp":
        assert [dt.datetime.fromisoformat(row[0]) for row in trip.run("select v from d.o")] == trip.values
    elif trip.kind.split("(")[0] not in ("float", "decimal", "varbinary"):
        assert trip.run("select v from d.o") == [[value] for value in trip.values]


def line_protocol(trip, site):
    suffix = {"tinyint": "i8", "bigint": "i", "bigint unsigned": "u"}.get(trip.kind, "")
    lines = [f"m v={json.dumps(value, ensure_ascii=False)}{suffix} {key}" for key, value in trip.rows]
    assert site.server.request("/influxdb/v1/write?db=d&precision=u", "\n".join(lines)).status == 204
    trip.run("insert into d.o select _ts, v from d.m")


def tdengine_client(trip, site):
    column = {
        "timestamp": taosws.micros_timestamps_to_column,
        "bool": taosws.bools_to_column,
        "tinyint": taosws.tiny_ints_to_column,
        "bigint": taosws.big_ints_to_column,
        "bigint unsigned": taosws.unsigned_big_ints_to_column,
        "double": taosws.doubles_to_column,
        "varchar(12)": taosws.varchar_to_column,
    }[trip.kind]
    connection = taosws.connect(f"taosws://root:taosdata@127.0.0.1:{site.server.rest_port}/d")
    statement = connection.stmt2_statement()
    statement.prepare("insert into o values (?, ?)")
    keys = taosws.micros_timestamps_to_column([key for key, _ in trip.rows])
    statement.bind([taosws.stmt2_bind_param_view("", None, [keys, column([plain(value) for value in trip.values])])])
    statement.execute()
    read = "cast(v as bigint)" if trip.kind == "timestamp" else "v"
    assert list(connection.query(f"select {read} from o")) == [(plain(value),) for value in trip.values]
    connection.close()


def dolphindb_client(trip, site):
    """Its protocol has the values of the script language: no empty string, and no zone."""
    trip.rows = [(key, value) for key, value in trip.rows if value != "" and value not in TIMES[3:5]]
    trip.insert("t")
    session = client(site.server)
    rows = session.run("select * from d.t")
    if trip.kind == "bigint unsigned":
        # The client takes a column of `Decimal` objects for DECIMAL64, unless the frame declares another type.
        rows.__DolphinDB_Type__ = {"v": [DT_DECIMAL128, 0]}
    session.upload({"rows": rows})
    session.run("insert into d.o select * from rows")
    session.close()


def mqtt(trip, site):
    """The TIMESTAMP of the parser counts milliseconds."""
    trip.rows = [(key, value) for key, value in trip.rows if not getattr(value, "microsecond", 0)]
    kinds = {"tinyint": "CHAR", "smallint": "SHORT", "bigint": "LONG", "varchar(12)": "STRING", "nchar(12)": "SYMBOL"}
    kind = kinds.get(trip.kind.removesuffix(" unsigned"), trip.kind.upper())
    session = client(site.server)
    parser = f"mqtt::createJsonParser([TIMESTAMP, {kind}], `ts`v)"
    session.run(f's = mqtt::subscribe({site.broker.place}, "t", {parser}, seriesTable("d.o"))')
    site.broker.send(*(json.dumps({"ts": key // 1000, "v": value}, default=str) for key, value in trip.rows))
    eventually(lambda: trip.run("select count(*) from d.o") == [[len(trip.rows)]])
    session.run("mqtt::unsubscribe(s)")
    session.close()


def notify(trip, site):
    site.receiver.messages.clear()
    head = f"create stream d.s count_window(1) from d.t notify('{site.receiver.url}') on (window_close)"
    trip.run(f"{head} into d.o as select _twstart ts, last(v) v from %%trows")
    trip.insert("t")
    results = [event["result"] for event in site.receiver.wait(len(trip.rows))]
    rows = [row for result in results for row in result.get("data", [result])]
    assert [row["v"] for row in rows] == [plain(value) for value in trip.values]
    trip.run("drop stream d.s")


COMMON_TYPES = ["timestamp", "bool", "bigint", "double", "varchar(12)"]
WIDENED_TYPES = ["tinyint", "bigint unsigned"]
SERVED_WAYS = [
    pytest.param(rest, list(VALUES), id="rest"),
    pytest.param(line_protocol, ["bool", "bigint", "double", "varchar(12)", *WIDENED_TYPES], id="line protocol"),
    pytest.param(tdengine_client, COMMON_TYPES + WIDENED_TYPES, id="tdengine client"),
    pytest.param(dolphindb_client, COMMON_TYPES + WIDENED_TYPES, id="dolphindb client"),
    pytest.param(mqtt, [*COMMON_TYPES, *WIDENED_TYPES, "smallint", "int", "nchar(12)"], id="mqtt"),
    pytest.param(notify, COMMON_TYPES + WIDENED_TYPES, id="notify"),
]


class Site:
    """A server in a zone, with the peers that it may connect to."""

    def __init__(self, folder, zone):
        self.broker, self.receiver = Broker(folder).start(), Receiver().start()
        self.server = Server(folder).start(*allowing(folder, self.broker.port, self.receiver.port), zone=zone)


@pytest.fixture(scope="module", params=ZONES)
def site(request, tmp_path_factory):
    site = Site(tmp_path_factory.mktemp("site"), request.param)
    yield site
    status = site.server.stop()
    site.broker.stop()
    site.receiver.stop()
    assert status == 0, site.server.log.read_text()


@pytest.mark.optimised(except_every=32)
@pytest.mark.parametrize(("way", "kinds"), SERVED_WAYS)
def test_values_through_a_server(site, way, kinds, tmp_path):
    for kind in kinds:
        trip = Trip(site.server.rows, kind, VALUES[kind], tmp_path)
        way(trip, site)
        assert trip.lost() == [], kind
