"""Prints the JSON messages from mosquitto for a processor second of the subscriber: Weir's, and paho-mqtt's.

`python Tests/Benchmarks/mqtt_rate.py .build/release/weir [MESSAGES] [RUNS]` needs mosquitto and paho-mqtt.
Weir appends to a stream table; paho calls `json.loads` and appends to a list. A message is one object, with QoS 0.
The processor time is that of the whole process, less that of a run with one message. Medians of alternating runs.
"""

import json
import os
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

WEIR = """
share streamTable(1:0, `device`ts`heat`speed, [SYMBOL, TIMESTAMP, DOUBLE, INT]) as readings
go
parser = mqtt::createJsonParser([SYMBOL, TIMESTAMP, DOUBLE, INT], `device`ts`heat`speed)
subscription = mqtt::subscribe("127.0.0.1", int(args()[0]), "motors/#", parser, readings)
file("ready", "w").close()
do { sleep(20) } while (size(readings) < int(args()[1]))
"""
PAHO = """
import json, sys
from paho.mqtt.client import CallbackAPIVersion, Client
rows, count = [], int(sys.argv[2])
def keep(client, _, message):
    rows.append(json.loads(message.payload))
    if len(rows) == count:
        client.disconnect()
client = Client(CallbackAPIVersion.VERSION2)
client.on_message = keep
client.on_connect = lambda *_: client.subscribe("motors/#", 1)
client.on_subscribe = lambda *_: open("ready", "w").close()
client.connect("127.0.0.1", int(sys.argv[1]))
client.loop_forever()
"""


def processor_seconds(command: list[str], folder: Path, port: int, count: int) -> float:
    (folder / "ready").unlink(missing_ok=True)
    subscriber = subprocess.Popen([*command, str(port), str(count)], cwd=folder)
    while not (folder / "ready").exists():
        if subscriber.poll() is not None:
            sys.exit("a subscriber has failed")
        time.sleep(0.01)
    rows = (
        {"device": f"m{n % 100}", "ts": 1_700_000_000_000 + n, "heat": 20 + n % 700 / 10, "speed": n % 3000}
        for n in range(count)
    )
    publisher = ["mosquitto_pub", "-h", "127.0.0.1", "-p", str(port), "-t", "motors/all", "-l"]
    subprocess.run(publisher, input="".join(json.dumps(row) + "\n" for row in rows), text=True, check=True)
    _, status, usage = os.wait4(subscriber.pid, 0)
    if status != 0:
        sys.exit("a subscriber has failed")
    return usage.ru_utime + usage.ru_stime


def main(binary: str, messages: str = "500000", runs: str = "5") -> None:
    commands = {"Weir": [str(Path(binary).absolute()), "-c", WEIR], "paho-mqtt": [sys.executable, "-c", PAHO]}
    rates: dict[str, list[float]] = {name: [] for name in commands}
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        # Without a limit of its queues the broker drops nothing.
        settings = f"listener {port} 127.0.0.1\nallow_anonymous true\nmax_queued_messages 0\n"
        (folder / "broker.conf").write_text(settings)
        mosquitto = [shutil.which("mosquitto") or "/usr/sbin/mosquitto", "-c", "broker.conf"]
        with subprocess.Popen(mosquitto, cwd=folder, stderr=subprocess.PIPE, text=True) as broker:
            try:
                if not any("running" in line for line in broker.stderr or []):
                    sys.exit("mosquitto has not started")
                for _ in range(int(runs)):
                    for peer, command in commands.items():
                        idle, busy = (processor_seconds(command, folder, port, n) for n in (1, int(messages)))
                        rates[peer].append(int(messages) / (busy - idle))
            finally:
                broker.terminate()
    weir, paho = map(statistics.median, rates.values())
    print(f"messages for a processor second: Weir {weir:,.0f}, paho-mqtt {paho:,.0f}; {weir / paho:.1f} times the rate")


if __name__ == "__main__":
    main(*sys.argv[1:])
