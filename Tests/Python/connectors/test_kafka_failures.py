"""No failing call of librdkafka ends the process. Each call has all its optional arguments."""

from pathlib import Path

import pytest

from kafka_cluster import OFFSET_COMMIT, PRODUCE, Cluster
from peers import allowing, weir

# The numbers of requests and of errors in Kafka's protocol.
FETCH, LIST_OFFSETS, OFFSET_FETCH, JOIN_GROUP, INIT_PRODUCER = 1, 2, 9, 11, 22
UNKNOWN_TOPIC, TOO_LARGE, TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, OUT_OF_ORDER = 3, 10, 29, 30, 31, 45
PRELUDE = """def onError(time, code, reason) {}
def send(p, topic = "t", partition = 0, value = "v") {
  kafka::produce(p, topic, "k", value, "PLAIN", partition, {"trace": "x", "empty": ""}, 2024.01.01T00:00:00.000)
}
def sendAndFlush(p, topic = "t", partition = 0, value = "v") {
  send(p, topic, partition, value); kafka::producerFlush(p)
}
def outcome(f) { try { f(); return "done" } catch (error) { return error[1] } }
"""


@pytest.fixture
def cluster():
    with Cluster() as cluster:
        cluster.create("t")
        yield cluster


def outcomes(cluster: Cluster, folder: Path, start: str, *calls: str, times: int = 3) -> list[str]:
    """Repeats each call, because the library answers from its cache once it knows of a failure."""
    lines = [f"print(outcome(def() -> {call}))" for call in calls for _ in range(times)]
    script = PRELUDE + start + "\n" + "\n".join(lines)
    run = weir(folder, script, *allowing(folder, *cluster.ports, more="closeWaitSeconds=1"))
    # The status 1 reports messages that were not delivered.
    assert run.returncode in (0, 1) and len(run.stdout.splitlines()) == len(lines), run.stderr
    return run.stdout.splitlines()


def producer(cluster: Cluster, **more: str) -> str:
    return f"p = kafka::producer({cluster.config(message_timeout_ms='20000', **more)}, onError)"


def consumer(cluster: Cluster, **more: str) -> str:
    return f"c = kafka::consumer({cluster.config('g', **more)}, onError)"


@pytest.mark.parametrize(
    ("settings", "call", "reason"),
    [
        ({}, 'sendAndFlush(p, "t", 99)', "Unknown partition"),
        ({"topic_metadata_propagation_max_ms": "0"}, 'sendAndFlush(p, "missing")', "Unknown topic"),
        ({"topic_metadata_propagation_max_ms": "0"}, 'sendAndFlush(p, "missing", NULL)', "Unknown topic"),
        ({"message_max_bytes": "1000"}, 'send(p, "t", 0, lpad("", 2000, "x"))', "too large"),
        ({"queue_buffering_max_kbytes": "1"}, 'send(p, "t", 0, lpad("", 2000, "x"))', "Queue full"),
        ({"transactional_id": "a"}, "send(p)", "Erroneous state"),
    ],
)
def test_a_refused_message_is_an_error(cluster, tmp_path, settings, call, reason):
    cluster.fail_topic("missing", UNKNOWN_TOPIC)
    for outcome in outcomes(cluster, tmp_path, producer(cluster, **settings), call):
        assert reason in outcome


@pytest.mark.parametrize(
    ("request_kind", "code"),
    [(PRODUCE, TOO_LARGE), (PRODUCE, TOPIC_DENIED), (PRODUCE, OUT_OF_ORDER), (INIT_PRODUCER, CLUSTER_DENIED)],
)
def test_a_message_that_the_broker_refuses_is_an_error(cluster, tmp_path, request_kind, code):
    cluster.refuse(request_kind, *[code] * 100)
    assert "done" not in outcomes(cluster, tmp_path, producer(cluster, enable_idempotence="true"), "sendAndFlush(p)")


def test_headers_arrive_after_a_refused_message(cluster, tmp_path):
    found = outcomes(cluster, tmp_path, producer(cluster), 'sendAndFlush(p, "t", 99)', "sendAndFlush(p)")
    assert found[3:] == ["done"] * 3
    assert [message.headers() for message in cluster.read("t", 3)] == [[("trace", b"x"), ("empty", b"")]] * 3


def test_a_sink_keeps_sending_a_refused_message_with_headers(cluster, tmp_path):
    start = f"""{producer(cluster)}
sendAndFlush(p)
g = createStreamGraph("g")
def publish(p, rows) {{ send(p, "t", 99) }}
steps = g.source("rows", [`id], [INT]).sink(publish{{p}})
g.submit()"""
    assert outcomes(cluster, tmp_path, start, 'appendOrcaStreamTable("rows", table([1] as id))') == ["done"] * 3


@pytest.mark.parametrize(
    ("request_kind", "code", "call"),
    [
        (OFFSET_COMMIT, GROUP_DENIED, 'kafka::commit(c, "t", 0, 5)'),
        (OFFSET_FETCH, GROUP_DENIED, 'kafka::getOffsetInfo(c, "t", 0)'),
        (LIST_OFFSETS, TOPIC_DENIED, 'kafka::getOffsetInfo(c, "t", 0)'),
    ],
)
def test_a_refused_question_is_an_error(cluster, tmp_path, request_kind, code, call):
    cluster.refuse(request_kind, *[code] * 100)
    for outcome in outcomes(cluster, tmp_path, consumer(cluster), call):
        assert "authorization failed" in outcome.lower()


@pytest.mark.parametrize("strategy", ["range", "cooperative-sticky"])
@pytest.mark.parametrize(("request_kind", "code"), [(FETCH, TOPIC_DENIED), (JOIN_GROUP, GROUP_DENIED)])
def test_a_consumer_outlives_calls_in_the_wrong_state(cluster, tmp_path, strategy, request_kind, code):
    cluster.send("t", "abc")
    cluster.fail_topic("missing", UNKNOWN_TOPIC)
    cluster.refuse(request_kind, *[code] * 100)
    poll = 'kafka::consumerPollBatch(c, 5, 50, "PLAIN")'
    found = outcomes(
        cluster, tmp_path, consumer(cluster, partition_assignment_strategy=strategy),
        'kafka::subscribe(c, "^(")', "kafka::commit(c)", "kafka::getMemId(c)", "kafka::unassign(c)",
        'kafka::assign(c, `t`t`missing, [0, 2147483647, 0], [0, -7, 5])', poll, "kafka::getAssignment(c)",
        'kafka::subscribe(c, `t`missing)', poll, 'kafka::assign(c, "t", 0, 0)', poll, "kafka::unsubscribe(c)",
    )  # fmt: skip
    assert all("Invalid argument" in outcome for outcome in found[:3])


@pytest.mark.optimised
def test_questions_to_brokers_that_are_down_are_errors(cluster, tmp_path):
    cluster.stop()
    calls = ["kafka::getMetadata(c)", 'kafka::getOffsetInfo(c, "t", 0)', 'kafka::commit(c, "t", 0, 5)']
    assert "done" not in outcomes(cluster, tmp_path, consumer(cluster), *calls, times=1)


@pytest.mark.parametrize("setting", [{"no_such": "1"}, {"security_protocol": "ssl", "ssl_ca_pem": "no certificate"}])
def test_a_client_that_cannot_be_made_is_an_error(cluster, tmp_path, setting):
    calls = [f"kafka::{kind}({cluster.config('g', **setting)}, onError)" for kind in ("producer", "consumer")]
    assert "done" not in outcomes(cluster, tmp_path, "", *calls)
