"""Events between DolphinDB's Python client and `weir serve`, Ctrl-C in monitors, and the notices of backtests."""

import queue
import signal
import subprocess
import time
from decimal import Decimal
from pathlib import Path
from typing import Any

import dolphindb
import dolphindb.settings as keys
import numpy as np
import pytest
from dolphindb.cep import Event, EventClient, EventSender
from dolphindb.typing import Scalar, Vector

from conftest import BINARY, Server


class Quote(Event):
    sym: Scalar[keys.DT_STRING]
    time: Scalar[keys.DT_TIMESTAMP]
    price: Scalar[keys.DT_DECIMAL64, 2]
    raw: Scalar[keys.DT_BLOB]
    sizes: Vector[keys.DT_INT]
    venues: Vector[keys.DT_STRING]


ENGINE = """
class Quote {
    sym :: STRING; time :: TIMESTAMP; price :: DECIMAL64(2); raw :: BLOB; sizes :: INT VECTOR; venues :: STRING VECTOR
}
class Double : CEPMonitor {
    def answer(quote) { emitEvent(quote); quote.setAttr(`sizes, quote.sizes * 2); emitEvent(quote) }
    def onload() { addEventListener(answer, "Quote", <Quote.price = 1.25>) }
}
share streamTable(1:0, `time`type`bytes`sym, [TIMESTAMP, STRING, BLOB, STRING]) as inbox
share streamTable(1:0, `time`type`bytes`sym, [TIMESTAMP, STRING, BLOB, STRING]) as outbox
writer = streamEventSerializer("writer", Quote, outbox, "time", "sym")
engine = createCEPEngine("quotes", <Double()>, inbox, Quote, 1, "time", 1024, writer)
subscribeTable(, "inbox", "quotes", 0, engine, true)
"""


def test_events_go_through_an_engine_and_back(server: Server) -> None:
    server.start()
    session = dolphindb.Session("127.0.0.1", server.port, "admin", "123456")
    session.run(ENGINE)
    received: queue.Queue[Any] = queue.Queue()
    client = EventClient([Quote], eventTimeFields=["time"], commonFields=["sym"])
    client.subscribe("127.0.0.1", server.port, received.put, "outbox", "out", 0, userName="admin", password="123456")
    try:
        sender = EventSender(session, "inbox", [Quote], eventTimeFields=["time"], commonFields=["sym"])
        sent = np.datetime64("2024-03-25T12:30:05.011")
        for count in [0, 3, 300, 65_535]:
            sizes = np.arange(count, dtype="int32")
            sender.sendEvent(Quote("价格", sent, Decimal("1.25"), b"a\xff", sizes, ["a", "b"]))
            for factor in [1, 2]:
                quote = received.get(timeout=60)
                assert (quote.sym, quote.time, quote.price, quote.raw) == ("价格", sent, Decimal("1.25"), b"a\xff")
                assert list(quote.sizes) == list(sizes * factor) and list(quote.venues) == ["a", "b"]
        assert session.run("eqObj((exec bytes from inbox), (exec bytes from outbox)[0 2 4 6])")
    finally:
        client.unsubscribe("127.0.0.1", server.port, "outbox", "out")
        session.close()


LOOP = """
class Ping { n :: INT }
class Loop : CEPMonitor {
    count_ :: LONG = 0
    def again(e) { count_ += 1; if (count_ == 1000) saveText(table(1 as x), "looping.csv"); sendEvent(e) }
    def start() { sendEvent(Ping()) }
    def onload() { addEventListener(again, "Ping"); TIMER }
}
share streamTable(1:0, `type`bytes, [STRING, BLOB]) as inbox
engine = createCEPEngine("loop", <Loop()>, inbox, Ping)
"""


@pytest.mark.parametrize(
    ("timer", "start"),
    [
        ("", "appendEvent(engine, Ping())"),
        ("", "subscribeTable(, `inbox, `a, 0, engine); appendEvent(streamEventSerializer(`w, Ping, inbox), Ping()); 1"),
        ("addEventListener(handler=start, wait=1ms, times=1)", "sleep(600000)"),
    ],
)
def test_ctrl_c_stops_a_monitor_that_feeds_itself(tmp_path: Path, timer: str, start: str) -> None:
    script = LOOP.replace("TIMER", timer) + start
    command = [str(BINARY), "--home", "home", "-c", script]
    with subprocess.Popen(command, cwd=tmp_path) as process:
        try:
            deadline = time.monotonic() + 60
            while not (tmp_path / "looping.csv").exists():
                assert process.poll() is None and time.monotonic() < deadline
                time.sleep(0.02)
            process.send_signal(signal.SIGINT)
            assert process.wait(timeout=60) == 130
        finally:
            process.kill()


@pytest.mark.parametrize(("mode", "count"), [(1, 1), (3, 0)])
def test_a_backtest_names_each_own_rule_once(tmp_path: Path, mode: int, count: int) -> None:
    script = """
        def buy(mutable context) { Backtest::submitOrder(context.engine, ("A", context.tradeTime, 5, 10.0, 100, 1)) }
        config = {startDate: 2024.03.04, endDate: 2024.03.08, strategyGroup: "stock", cash: 9000.0, dataType: 4}
        config["matchingMode"] = MODE; p = 10.0 10.0
        bars = table(`A`A as symbol, 2024.03.04 2024.03.05 as tradeTime, p as open, p as low, p as high, p as close)
        engine = Backtest::createBacktester("b", config, {onBar: buy})
        Backtest::appendQuotationMsg(engine, select *, 900 as volume from bars)
    """
    command = [str(BINARY), "--home", str(tmp_path), "-c", script.replace("MODE", str(mode))]
    notices = subprocess.run(command, capture_output=True, text=True, check=True).stderr.splitlines()
    assert len(notices) == count and all("the daily bar that the strategy has already seen" in line for line in notices)
