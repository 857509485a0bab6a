"""The times of MQTT messages keep their instant in every time zone, also when the clocks change."""

import datetime as dt
import json
from zoneinfo import ZoneInfo

import pytest

from peers import Broker, printed, weir

ZONES = ["UTC", "Asia/Shanghai", "Europe/Berlin", "America/New_York"]
# Berlin skips an hour at the first instant, and repeats one at the second.
CHANGES = [dt.datetime(2024, month, day, 1, tzinfo=dt.timezone.utc) for month, day in [(3, 31), (10, 27)]]
INSTANTS = [change + dt.timedelta(minutes=minutes) for change in CHANGES for minutes in (-90, -30, 0, 30, 90)]
TABLES = "create database p; create table p.m (ts timestamp, v int);\n"
JSON = "mqtt::createJsonParser([TIMESTAMP, INT], `ts`v)"
CSV = "mqtt::createCsvParser([TIMESTAMP, INT])"


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    broker = Broker(tmp_path_factory.mktemp("broker")).start()
    yield broker
    broker.stop()


def milliseconds(instant):
    return round(instant.timestamp() * 1000)


def is_repeated(local):
    return local.fold or local.utcoffset() != local.replace(fold=1).utcoffset()


def spellings(instants, zone):
    """Pairs of a time in a message and its milliseconds since 1970. No two have the same instant."""
    pairs = []
    for instant in instants:
        first, second, third, fourth = (instant + dt.timedelta(milliseconds=n) for n in range(4))
        pairs.append((milliseconds(first), milliseconds(first)))
        pairs.append((second.isoformat().replace("+00:00", "Z"), milliseconds(second)))
        pairs.append((third.astimezone(ZoneInfo("Asia/Kolkata")).isoformat(), milliseconds(third)))
        local = fourth.astimezone(ZoneInfo(zone))
        if not local.fold:
            pairs.append((local.replace(tzinfo=None).isoformat(), milliseconds(fourth)))
    return pairs


def deliver(broker, folder, parser, handler, times, prelude=TABLES, **variables):
    """Sends the times through a broker. Returns the stored ticks, and the notices."""
    texts = [f"{time},1" if "Csv" in parser else json.dumps({"ts": time, "v": 1}) for time in times]
    script = f"""{prelude}
        def store(rows) {{ seriesTable("p.m").append!(rows) }}
        s = mqtt::subscribe({broker.place}, "t", {parser}, {handler})
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", {json.dumps(texts)})
        mqtt::unsubscribe(s)
        stored = select cast(ts as bigint) as n from p.m;
        print(toStdJson(stored.n))"""
    run = weir(folder, script, **variables)
    assert run.returncode == 0, run.stderr
    return json.loads(run.stdout), run.stderr


@pytest.mark.parametrize("zone", ZONES)
@pytest.mark.parametrize(("parser", "handler"), [(JSON, 'seriesTable("p.m")'), (CSV, 'append!{seriesTable("p.m")}')])
def test_a_time_series_table_gets_the_instant(broker, tmp_path, zone, parser, handler):
    times, ticks = zip(*spellings(INSTANTS, zone), strict=True)
    assert deliver(broker, tmp_path, parser, handler, times, TZ=zone) == (list(ticks), "")


def test_the_zone_of_the_session_a_finer_table_and_a_refused_row(broker, tmp_path):
    prelude = "set timezone 'Europe/Berlin'\n" + TABLES.replace("database p", "database p precision 'us'")
    times, ticks = zip(*spellings(INSTANTS, "Europe/Berlin"), strict=True)
    stored, notices = deliver(broker, tmp_path, JSON, 'seriesTable("p.m")', [None, *times], prelude, TZ="Asia/Shanghai")
    assert (
        stored == [1000 * tick for tick in ticks]
        and "the timestamp in the first column of a row must not be missing or null" in notices
    )


@pytest.mark.parametrize("zone", ZONES)
def test_a_function_gets_local_times(broker, tmp_path, zone):
    distinct = [instant for instant in INSTANTS if not is_repeated(instant.astimezone(ZoneInfo(zone)))]
    times, ticks = zip(*spellings(distinct, zone), strict=True)
    assert deliver(broker, tmp_path, JSON, "store", times, TZ=zone) == (list(ticks), "")


def test_a_local_time_in_the_repeated_hour_gives_one_notice(broker, tmp_path):
    times, ticks = zip(*spellings(INSTANTS, "UTC"), strict=True)
    assert deliver(broker, tmp_path, CSV, "store", times, TZ="Europe/Berlin")[1].count("Europe/Berlin repeats") == 1
    in_utc = "set timezone 'UTC'\n" + TABLES
    assert deliver(broker, tmp_path, CSV, "store", times, in_utc, TZ="Europe/Berlin") == (list(ticks), "")


@pytest.mark.parametrize("zone", ZONES)
@pytest.mark.parametrize(("formatter", "parser"), [("Json", JSON), ("Csv", CSV)])
def test_a_formatted_time_comes_back(broker, tmp_path, zone, formatter, parser):
    ticks = [milliseconds(instant) for instant in INSTANTS if not is_repeated(instant.astimezone(ZoneInfo(zone)))]
    script = f"""{TABLES}create table p.source (ts timestamp, v int);
        insert into p.source values {" ".join(f"({tick}, 1)" for tick in ticks)};
        s = mqtt::subscribe({broker.place}, "t", {parser}, seriesTable("p.m"))
        rows = select * from p.source;
        mqtt::publish(mqtt::connect({broker.place}, 1, mqtt::create{formatter}Formatter()), "t", rows)
        mqtt::unsubscribe(s)
        stored = select cast(ts as bigint) as n from p.m;
        print(toStdJson(stored.n))"""
    assert json.loads(printed(tmp_path, script, TZ=zone)[0]) == ticks


def test_a_formatter_reports_the_repeated_hour(tmp_path):
    script = "f = mqtt::createCsvFormatter(); f(table([2024.10.27T0%s:30:00] as ts))"
    notices = [weir(tmp_path, script % hour, TZ="Europe/Berlin").stderr for hour in (1, 2, 3)]
    assert ["Europe/Berlin repeats" in notice for notice in notices] == [False, True, False]


@pytest.mark.parametrize("is_csv", [False, True])
def test_an_integer_arrives_or_is_counted(broker, tmp_path, is_csv):
    names, types = ["ts", "c", "s", "i", "u"], "[TIMESTAMP, CHAR, SHORT, INT, LONG]"
    good = [[1, 5, 5, 5, 5], [2, -128, -32768, -(2**31), 2**64 - 1], [3, None, None, None, None], [4, 0, 1, 2, 2**63]]
    beyond = [(1, -129), (1, 128), (2, -32769), (3, 2**31), (4, 2**64), (4, -1), (4, -(2**63)), (4, 1e19), (3, 1.5)]
    rows = good[:1] + [[9, *(value if place == index else 0 for place in (1, 2, 3, 4))] for index, value in beyond]
    if is_csv:
        parser = f"mqtt::createCsvParser({types})"
        texts = [",".join("" if value is None else str(value) for value in row) for row in rows + good[1:]]
    else:
        parser = f"mqtt::createJsonParser({types}, {json.dumps(names)})"
        texts = [json.dumps(dict(zip(names, row, strict=True))) for row in rows + good[1:]]
    script = f"""create database p; create table p.m (ts timestamp, c tinyint, s smallint, i int, u bigint unsigned);
        s = mqtt::subscribe({broker.place}, "t", {parser}, seriesTable("p.m"))
        mqtt::publish(mqtt::connect({broker.place}, 1), "t", {json.dumps(texts)})
        do {{ sleep(10); stored = select cast(ts as bigint) n from p.m where ts = 4; }} while (size(stored) == 0)
        print(mqtt::getSubscriberStat().failedPackets[0])
        select * from p.m >> "m.csv\""""
    assert printed(tmp_path, script)[0] == str(len(beyond))
    stored = [line.split(",")[1:] for line in (tmp_path / "m.csv").read_text().splitlines()[1:]]
    assert [[int(cell) if cell not in ("", "NULL") else None for cell in row] for row in stored] == [
        row[1:] for row in good
    ]
