"""librdkafka's mock cluster of three brokers on loopback, with `confluent-kafka` as the other end.

Example:

    with Cluster() as cluster:
        cluster.create("ticks", partitions=3)
        cluster.send("ticks", ['{"id": 1}'])

The mock keeps only about 5 MB of a partition. A group needs three seconds for its first assignment.
"""

import ctypes
import json
import socket
import struct
import time
from collections.abc import Iterable
from typing import Any

from confluent_kafka import Consumer, Message, Producer, TopicPartition

BROKERS = (1, 2, 3)
# The numbers of requests in Kafka's protocol.
PRODUCE, OFFSET_COMMIT = 0, 8
QUICK = {"reconnect.backoff.ms": "50", "reconnect.backoff.max.ms": "200"}
MEMBER = {
    "session.timeout.ms": "3000",
    "heartbeat.interval.ms": "200",
    "fetch.wait.max.ms": "50",
    "auto.offset.reset": "earliest",
}


class Cluster:
    def __init__(self) -> None:
        self._library = ctypes.CDLL("librdkafka.so.1")
        settings = self._call("conf_new")
        self._call("conf_set", settings, b"log_level", b"0", None, ctypes.c_size_t(0))
        self._owner = self._call("new", 0, settings, None, ctypes.c_size_t(0))
        self._mock = self._call("mock_cluster_new", self._owner, len(BROKERS))
        self.brokers = ctypes.string_at(self._call("mock_cluster_bootstraps", self._mock)).decode()
        self.ports = [int(address.split(":")[1]) for address in self.brokers.split(",")]
        self._producer: Producer | None = None

    def _call(self, name: str, *arguments: object) -> ctypes.c_void_p:
        function = getattr(self._library, f"rd_kafka_{name}")
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        self._producer = None
        self._call("mock_cluster_destroy", self._mock)
        self._call("destroy", self._owner)

    def create(self, topic: str, partitions: int = 1) -> None:
        self._call("mock_topic_create", self._mock, topic.encode(), partitions, 1)
        for partition in range(partitions):
            self.lead(topic, partition, BROKERS[partition % len(BROKERS)])

    def lead(self, topic: str, partition: int, broker: int) -> None:
        self._call("mock_partition_set_leader", self._mock, topic.encode(), partition, broker)

    def stop(self, *brokers: int) -> None:
        for broker in brokers or BROKERS:
            self._call("mock_broker_set_down", self._mock, broker)

    def start(self, *brokers: int) -> None:
        for broker in brokers or BROKERS:
            self._call("mock_broker_set_up", self._mock, broker)

    def delay(self, milliseconds: int) -> None:
        for broker in BROKERS:
            self._call("mock_broker_set_rtt", self._mock, broker, milliseconds)

    def refuse(self, request: int, *codes: int) -> None:
        """Answers the next requests of one kind with errors."""
        errors = (ctypes.c_int * len(codes))(*codes)
        self._call("mock_push_request_errors_array", self._mock, request, ctypes.c_size_t(len(codes)), errors)

    def accept(self, request: int) -> None:
        self._call("mock_clear_request_errors", self._mock, request)

    def fail_topic(self, topic: str, code: int) -> None:
        self._call("mock_topic_set_error", self._mock, topic.encode(), code)

    def config(self, group: str | None = None, **more: str) -> str:
        """The dictionary `config` in a script. A keyword has `_` for each point of its setting."""
        member = {"group.id": group, **MEMBER} if group else {}
        given = {name.replace("_", "."): value for name, value in more.items()}
        return json.dumps({"bootstrap.servers": self.brokers, **QUICK, **member, **given})

    def _settings(self, more: dict[str, Any]) -> dict[str, Any]:
        return {"bootstrap.servers": self.brokers, "log_level": 0, **QUICK, **more}

    def send(self, topic: str, payloads: Iterable[str | bytes | None], partition: int = 0, **fields: Any) -> None:
        self._producer = self._producer or Producer(self._settings({"enable.idempotence": True}))
        errors: list[object] = []
        for payload in payloads:
            self._producer.produce(
                topic, payload, partition=partition, on_delivery=lambda e, _: errors.append(e), **fields
            )
        assert self._producer.flush(60) == 0
        assert not any(errors)

    def send_marker(self, topic: str) -> None:
        """Adds the commit marker of a transaction to partition 0, in the format 2 of Kafka's protocol guide."""
        record = bytes([0, 0, 0, 8]) + struct.pack(">hh", 0, 1) + bytes([12]) + bytes(6) + b"\0"
        body = struct.pack(">hiqqqhii", 0x30, 0, 1, 1, -1, -1, -1, 1) + bytes([2 * len(record)]) + record
        crc = 0xFFFFFFFF
        for byte in body:
            crc ^= byte
            for _ in range(8):
                crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
        batch = struct.pack(">qiibI", 0, len(body) + 9, 0, 2, crc ^ 0xFFFFFFFF) + body
        request = struct.pack(">hhihhhiih", 0, 3, 1, -1, -1, 1, 5000, 1, len(topic)) + topic.encode()
        request += struct.pack(">iii", 1, 0, len(batch)) + batch
        with socket.create_connection(("127.0.0.1", self.ports[0])) as link:
            link.sendall(struct.pack(">i", len(request)) + request)
            link.recv(4096)

    def offsets(self, topic: str, partition: int = 0) -> range:
        consumer = Consumer(self._settings({"group.id": "reader"}))
        low, high = consumer.get_watermark_offsets(TopicPartition(topic, partition), 60)
        consumer.close()
        return range(low, high)

    def commit(self, group: str, topic: str, offset: int, partition: int = 0) -> None:
        consumer = Consumer(self._settings({"group.id": group}))
        consumer.commit(offsets=[TopicPartition(topic, partition, offset)], asynchronous=False)
        consumer.close()

    def read(self, topic: str, count: int, partition: int = 0) -> list[Message]:
        """The first messages of a partition."""
        consumer = Consumer(self._settings({"group.id": "reader", "enable.auto.commit": False, **MEMBER}))
        consumer.assign([TopicPartition(topic, partition, 0)])
        messages: list[Message] = []
        end = time.monotonic() + 60
        while len(messages) < count and time.monotonic() < end:
            messages += consumer.consume(count - len(messages), 0.1)
        consumer.close()
        return messages

    def committed(self, group: str, topic: str, partitions: int = 1) -> list[int]:
        consumer = Consumer(self._settings({"group.id": group}))
        found = consumer.committed([TopicPartition(topic, number) for number in range(partitions)], 60)
        consumer.close()
        return [entry.offset for entry in found]
