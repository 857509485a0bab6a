"""DolphinDB's protocol, with the unchanged `dolphindb` package."""

import contextlib
import multiprocessing
import signal
import socket
import subprocess
import sys
import threading
import time
from decimal import Decimal

import dolphindb as ddb
import numpy as np
import pandas as pd
import pytest

HOST = "127.0.0.1"


def connect(server, user="admin", password="123456", port=None, reconnect=False, **options):
    session = ddb.Session(**options)
    assert session.connect(HOST, port or server.port, user, password, reconnect=reconnect)
    return session


def wait_until(condition, seconds=20):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.02)


def subscribe(server, table, **options):
    session, rows = connect(server), []
    session.enableStreaming()
    session.subscribe(HOST, server.port, rows.append, table, "test", **options)
    return session, rows


def mixed_frame(count):
    number = np.arange(count)
    frame = pd.DataFrame(
        {
            "ts": np.datetime64("2024-01-02", "ns") + (number * number).astype("timedelta64[us]"),
            "name": np.array(["", "A", "价格"], dtype=object)[number % 3],
            "price": number / 8,
            "qty": (number * 7919 % 1000).astype("int32"),
            "cents": [Decimal(int(n)).scaleb(-2) for n in number],
            "bids": [np.arange(1 + n % 3, dtype="float64") for n in number],
        }
    )
    frame.loc[[0, count // 2], ["ts", "price"]] = None
    return frame


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("compress", [False, True])
def test_a_frame_comes_back_as_it_was(server, compress):
    session, frame = connect(server.start(), compress=compress), mixed_frame(70_000)
    session.upload({"t": frame})
    back = session.run("t")
    for name in ["ts", "name", "price", "qty", "cents"]:
        assert back[name].astype(object).equals(frame[name].astype(object)), name
    assert np.array_equal(np.concatenate(back.bids), np.concatenate(frame.bids))


def test_hundreds_of_uploaded_names_keep_their_values(server):
    session = connect(server.start())
    for index in range(300):
        session.upload({f"part{index}": index})
        assert session.run(f"part{index}") == index
    assert session.run("part0 + part64 + part128") == 192


def test_values_of_python(server):
    session = connect(server.start())
    session.run("def same(x) { return x }")
    for value in [
        1,
        2.5,
        True,
        "价",
        None,
        Decimal("1.25"),
        {"a": 1, "b": "x"},
        {1, 2},
        np.datetime64("2024-01-02T03"),
    ]:
        assert session.run("same", value) == value
    assert session.run("same", b"\xffa") == b"\xffa"
    assert session.run("round", 2.567, None) == 3
    assert session.run("1 + 1; x = 2") is None
    assert session.run("plot(1.0 2.0, 1 2, `T)")["title"][0] == "T"


def test_handles_are_text_and_errors_name_their_line(server):
    session = connect(server.start())
    session.run("pt = database('dfs://d', VALUE, 1..2).createPartitionedTable(table(1 as id), `t, `id)")
    assert isinstance(session.run("pt"), str)
    with pytest.raises(RuntimeError, match=r"name error: \[line #41\] .*prcie; did you mean `price`"):
        session.run("line://40\nprice = 1\nprcie")
    with pytest.raises(RuntimeError, match="can't be sent"):
        session.run("table((add{1}, 2) as c)")
    for script in ["1", "x = 1"]:
        with pytest.raises(RuntimeError, match="Fetch size"):
            connect(server).run(script, fetchSize=8192)
    session.run("kept = 1")
    session.run("gone = 1; kept = 2", clearMemory=True)
    assert list(session.run("[defined(`gone), kept == 2]")) == [False, True]


def test_the_query_builder_and_the_upserter(server):
    session = connect(server.start())
    table = session.table(data=pd.DataFrame({"k": [1, 1, 2], "v": [1.0, 2.0, 4.0]}))
    assert table.select("sum(v)").groupby("k").toDF().sum_v.tolist() == [3, 4]
    session.run("share keyedTable(`k, 1:0, `k`v, [LONG, DOUBLE]) as keyed")
    upserter = ddb.TableUpserter("", "keyed", session, False, ["k"])
    upserter.upsert(pd.DataFrame({"k": [1, 2, 1], "v": [1.0, 2.0, 3.0]}))
    assert session.run("exec v from keyed").tolist() == [3, 2]


def test_asynchronous_requests_run_after_the_client_has_gone(server):
    reader = connect(server.start())
    reader.run("share table(1:0, [`id], [INT]) as t")
    writer = connect(server, enableASYNC=True)
    writer.run("sleep(500)")
    for number in range(100):
        writer.run(f"insert into t values ({number})")
    writer.close()
    wait_until(lambda: reader.run("size(t)") == 100)
    assert reader.run("exec id from t").tolist() == list(range(100))


def test_control_c_cancels_the_request(server):
    watcher = connect(server.start())
    program = (
        "import dolphindb as ddb; ddb.Session.enableJobCancellation()\n"
        f"ddb.Session('{HOST}', {server.port}, 'admin', '123456').run('do {{}} while (true)')"
    )
    with subprocess.Popen([sys.executable, "-c", program], stderr=subprocess.PIPE, text=True) as client:
        wait_until(lambda: watcher.run("exec count(*) from getConsoleJobs() where desc like 'do%'") == 1)
        client.send_signal(signal.SIGINT)
        assert "interrupted" in client.communicate(timeout=20)[1].lower()
    assert watcher.run("size(getConsoleJobs())") == 1


def test_users_see_and_cancel_only_their_own_requests(server):
    admin = connect(server.start())
    admin.run("createUser(`ann, `secret1); createUser(`bob, `secret2)")
    ann, bob, errors = connect(server, "ann", "secret1"), connect(server, "bob", "secret2"), []

    def work():
        with pytest.raises(RuntimeError) as error:
            ann.run("sleep(60000)")
        errors.append(str(error.value))

    thread = threading.Thread(target=work)
    thread.start()
    jobs = f"string(exec rootJobId from getConsoleJobs() where sessionId = {ann.getSessionId()})"
    wait_until(lambda: len(admin.run(jobs)) == 1)
    assert len(bob.run(jobs)) == 0
    with pytest.raises(RuntimeError, match="NoPrivilege"):
        bob.run("cancelConsoleJob", admin.run(jobs))
    admin.run("cancelConsoleJob", admin.run(jobs))
    thread.join(10)
    assert "interrupted" in errors[0]
    assert ann.run("1 + 1") == 2


@contextlib.contextmanager
def cutting_proxy(port, marker):
    """Passes bytes on, and cuts the connection after the first request that contains `marker`."""
    processes = multiprocessing.get_context("fork")
    has_cut = processes.Event()

    def pump(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
                if marker in data and not has_cut.is_set():
                    has_cut.set()
                    break
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def accept(listener):
        with contextlib.suppress(OSError):
            while True:
                ends = listener.accept()[0], socket.create_connection((HOST, port))
                for pair in (ends, ends[::-1]):
                    threading.Thread(target=pump, args=pair, daemon=True).start()

    with socket.create_server((HOST, 0)) as listener:
        # A process of its own, because the client holds Python's global lock while it connects.
        proxy = processes.Process(target=accept, args=(listener,), daemon=True)
        proxy.start()
        yield listener.getsockname()[1]
    proxy.kill()
    assert has_cut.is_set()


def test_a_repeated_request_inserts_once(server):
    connect(server.start()).run("share table(1:0, [`id], [INT]) as t")
    with cutting_proxy(server.port, b"tableInsert") as port:
        session = connect(server, port=port, reconnect=True)
        assert session.run("sleep(1500); tableInsert(t, 1 2 3)") == 3
        assert session.run("size(t)") == 3


def test_high_availability_finds_this_server(server):
    session = ddb.Session()
    sites = [f"{HOST}:{server.start().port}"]
    assert session.connect(HOST, server.port, "admin", "123456", highAvailability=True, highAvailabilitySites=sites)
    assert session.run("exec port from rpc(getControllerAlias(), getClusterPerf)").tolist() == [server.port]


def test_a_filtered_subscription_is_listed_and_ends(server):
    setup = connect(server.start())
    setup.run("share streamTable(1:0, `sym`id, [SYMBOL, INT]) as s; setStreamTableFilterColumn(s, `sym)")
    session, rows = subscribe(server, "s", filter=np.array(["B"]))
    setup.run("insert into s values (`A`B`A`B, 1..4)")
    wait_until(lambda: len(rows) == 2)
    assert rows == [["B", 2], ["B", 4]]
    assert setup.run("exec actions from getStreamingStat().pubTables").tolist() == ["test"]
    with pytest.raises(RuntimeError, match="cancel all subscriptions"):
        setup.run("undef(`s, SHARED)")
    session.unsubscribe(HOST, server.port, "s", "test")
    wait_until(lambda: setup.run("size(getStreamingStat().pubTables)") == 0)
    setup.run("undef(`s, SHARED)")


def test_a_subscriber_gets_rows_that_the_table_has_purged(server):
    setup = connect(server.start())
    setup.run("enableTableShareAndCachePurge(streamTable(1:0, [`id], [INT]), `s, 1000)")
    session, rows = subscribe(server, "s")
    setup.run("for (i in 0:100) tableInsert(s, i * 500 + 0..499)")
    wait_until(lambda: len(rows) == 50_000)
    assert [row[0] for row in rows] == list(range(50_000))
    session.unsubscribe(HOST, server.port, "s", "test")


def test_a_subscriber_goes_on_after_a_restart(server):
    script = server.directory / "start.dos"
    script.write_text("enableTableShareAndPersistence(streamTable(1:0, [`id], [INT]), `s, false, , 1000, , , 10)")
    connect(server.start(str(script))).run("tableInsert(s, 0..2999)")
    session, rows = subscribe(server, "s", offset=0, resub=True)
    wait_until(lambda: len(rows) == 3000)
    assert server.stop() == 0
    script.write_text(script.read_text() + "\ngo\nfor (i in 3:8) tableInsert(s, i * 1000 + 0..999)")
    server.start(str(script))
    wait_until(lambda: len(rows) >= 8000)
    assert [row[0] for row in rows] == list(range(8000))
    session.unsubscribe(HOST, server.port, "s", "test")


def test_the_client_takes_replayed_messages_apart(server):
    setup = connect(server.start())
    setup.run("""
        share table(2024.01.02T09:30:00.000 + 0 2 as ts, symbol(`A`价) as sym, 4 5 as qty) as orders
        share table([2024.01.02T09:30:00.001] as ts, decimal64([1.25], 2) as price, blob(["raw"]) as raw,
            arrayVector([2], 1.5 2.5) as lots) as trades
        share streamTable(1:0, `ts`source`row, [TIMESTAMP, SYMBOL, BLOB]) as messages
        replay(dict(`orders`trades, [orders, trades]), messages, `ts, `ts)""")
    deserializer = ddb.streamDeserializer({"orders": "orders", "trades": "trades"}, session=setup)
    session, rows = subscribe(server, "messages", offset=0, streamDeserializer=deserializer)
    wait_until(lambda: len(rows) == 3)
    assert [rows[0][1:], rows[2][1:]] == [["A", 4, "orders"], ["价", 5, "orders"]]
    assert rows[1][1] == Decimal("1.25") and rows[1][2] in ("raw", b"raw")
    assert rows[1][3][0].tolist() == [1.5, 2.5]
    session.unsubscribe(HOST, server.port, "messages", "test")
