"""Prints the processor time for a JSON message from Kafka: Weir's, and that of confluent-kafka with Polars.

`python Tests/Benchmarks/kafka_rate.py .build/release/weir [MESSAGES] [RUNS]` needs librdkafka, confluent-kafka and
Polars. The brokers are librdkafka's mock, in this process. A message has five fields, and a batch 10,000 messages.
Weir parses with `parseJsonTable` into a stream table; the peer calls `read_ndjson` and keeps the frames in a list.
The processor time is that of the whole process, less that of a run with eight messages. Medians of alternating runs.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "Python"))
from kafka_cluster import Cluster

# The mock keeps about 5 MB of a partition.
PARTITIONS = 8
WEIR = f"""
share streamTable(1:0, `id`ts`sym`price`qty, [LONG, LONG, SYMBOL, DOUBLE, INT]) as ticks
go
def parse(schema, messages) {{ return parseJsonTable(messages.payload, schema) }}
schema = table(`id`ts`sym`price`qty as name, `LONG`LONG`SYMBOL`DOUBLE`INT as type)
consumer = kafka::consumer({{"bootstrap.servers": args()[0], "group.id": "weir", "enable.auto.commit": false}})
kafka::assign(consumer, take(args()[1], {PARTITIONS}), til({PARTITIONS}), take(0, {PARTITIONS}))
job = kafka::createSubJob(consumer, ticks, parse{{schema}}, "ticks", 0.1, false, true, 10000)
do {{ sleep(20) }} while (size(ticks) < int(args()[2]))
"""
PEER = f"""
import sys
import polars as pl
from confluent_kafka import Consumer, TopicPartition
schema = {{"id": pl.Int64, "ts": pl.Int64, "sym": pl.String, "price": pl.Float64, "qty": pl.Int32}}
consumer = Consumer({{"bootstrap.servers": sys.argv[1], "group.id": "peer", "enable.auto.commit": False}})
consumer.assign([TopicPartition(sys.argv[2], number, 0) for number in range({PARTITIONS})])
frames, count = [], 0
while count < int(sys.argv[3]):
    if messages := consumer.consume(10000, 0.1):
        frames.append(pl.read_ndjson(b"\\n".join([message.value() for message in messages]), schema=schema))
        count += frames[-1].height
consumer.close()
"""


def fill(cluster: Cluster, topic: str, count: int) -> None:
    cluster.create(topic, PARTITIONS)
    for partition in range(PARTITIONS):
        rows = (
            {"id": n, "ts": 1_700_000_000_000 + n, "sym": f"s{n % 100}", "price": 20 + n % 700 / 10, "qty": n % 3000}
            for n in range(partition, count, PARTITIONS)
        )
        cluster.send(topic, map(json.dumps, rows), partition)


def processor_seconds(command: list[str], folder: str) -> float:
    _, status, usage = os.wait4(subprocess.Popen(command, cwd=folder).pid, 0)
    if status != 0:
        sys.exit("a consumer has failed")
    return usage.ru_utime + usage.ru_stime


def main(binary: str, messages: str = "200000", runs: str = "5") -> None:
    commands = {"Weir": [str(Path(binary).absolute()), "-c", WEIR], "peer": [sys.executable, "-c", PEER]}
    counts = {"few": PARTITIONS, "many": int(messages)}
    if not PARTITIONS < counts["many"] <= 300_000:
        sys.exit("the mock holds up to 300,000 of these messages")
    times: dict[str, list[float]] = {name: [] for name in commands}
    with Cluster() as cluster, tempfile.TemporaryDirectory() as folder:
        for topic, count in counts.items():
            fill(cluster, topic, count)
        for _ in range(int(runs)):
            for name, command in commands.items():
                idle, busy = (
                    processor_seconds([*command, cluster.brokers, topic, str(count)], folder)
                    for topic, count in counts.items()
                )
                times[name].append(1e6 * (busy - idle) / counts["many"])
    weir, peer = map(statistics.median, times.values())
    print(
        f"processor µs for a message: Weir {weir:.2f}, confluent-kafka with Polars {peer:.2f}; {weir / peer:.2f} times"
    )


if __name__ == "__main__":
    main(*sys.argv[1:])
