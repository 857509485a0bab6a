"""A table's position belongs to the messages that it has got, and not to the names of a group and a topic."""

import json

from kafka_cluster import Cluster
from peers import printed

SCRIPT = """enableTableShareAndPersistence(streamTable(1:0, [`id], [LONG]), `ids)
go
def parse(m) {{ return parseJsonTable(m.payload, table([`id] as name, [`LONG] as type)) }}
consumer = kafka::consumer({config})
kafka::assign(consumer, "t", 0, -1000)
job = kafka::createSubJob(consumer, ids, parse, "j", 0.01, true, true, 4)
for (turn in 0:600) {{
    if ({last} in exec id from ids) break
    sleep(50)
}}
print(exec id from ids)"""


def test_a_new_broker_with_the_same_names_skips_no_message(tmp_path):
    for ids in ([1, 2, 3], [11, 12, 13, 14, 15]):
        with Cluster() as cluster:
            cluster.create("t")
            cluster.send("t", [json.dumps({"id": number}) for number in ids])
            shown = printed(tmp_path, SCRIPT.format(config=cluster.config("g"), last=ids[-1]), "--home", "home")
    assert shown[-1] == "[1,2,3,11,12,13,14,15]"
