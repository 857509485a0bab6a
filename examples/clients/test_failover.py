"""Run with `pip install pytest dolphindb` and `pytest examples/clients/test_failover.py`."""

import queue

import dolphindb

HOST = "127.0.0.1"


def test_rows_outlive_the_leader(cluster: dict[str, int]) -> None:
    controller = dolphindb.Session(HOST, cluster["wire"], "admin", "123456")
    sites = [f"{HOST}:{cluster[node]}" for node in ["NODE1", "NODE2", "NODE3"]]
    session = dolphindb.Session()
    session.connect(HOST, cluster["NODE1"], "admin", "123456", highAvailability=True, highAvailabilitySites=sites)
    session.run("haStreamTable(11, table(1:0, [`id], [INT]), `trades, 100000)")

    received: queue.Queue[list[int]] = queue.Queue()
    session.enableStreaming()
    session.subscribe(HOST, cluster["NODE1"], received.put, "trades", "test", offset=0, resub=True)

    session.run("insert into trades values (1 2 3)")
    assert [received.get(timeout=60)[0] for _ in range(3)] == [1, 2, 3]
    controller.run("leader = getStreamingLeader(11); crashDataNode(leader)")
    session.run("insert into trades values (4 5)")
    assert [received.get(timeout=60)[0] for _ in range(2)] == [4, 5]

    # To unsubscribe, the client connects to its first publisher.
    controller.run("startDataNode(leader)")
    session.unsubscribe(HOST, cluster["NODE1"], "trades", "test")
