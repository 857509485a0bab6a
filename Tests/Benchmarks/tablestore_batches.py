#!/usr/bin/env python3
"""Compares the processor time of `weir serve` with that of the `tablestore` package, for `BatchWriteRow`.

python3 Tests/Benchmarks/tablestore_batches.py .build/release/weir [ROWS]

The default number of rows makes the server write a snapshot. The exit status is 1 if the server needs more time.
"""

import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import tablestore as ots

BATCH = 200


def processor_seconds(pid: int) -> float:
    """The processor time of another process, from its clock in Linux."""
    return time.clock_gettime(~pid << 3 | 2)


def write_rows(client: ots.OTSClient, count: int) -> None:
    """Writes rows of two key columns and four others, in a scattered order of keys."""
    condition = ots.Condition("IGNORE")
    for first in range(0, count, BATCH):
        items = []
        for number in range(first, min(first + BATCH, count)):
            key = [("user", f"user{number * 7919 % 10_007}"), ("id", number)]
            columns = [("item", f"item {number}"), ("count", number % 10), ("price", number / 4), ("paid", True)]
            items.append(ots.PutRowItem(ots.Row(key, columns), condition))
        request = ots.BatchWriteRowRequest()
        request.add(ots.TableInBatchWriteRowItem("orders", items))
        assert client.batch_write_row(request).is_all_succeed()


def main() -> int:
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 200_000
    with tempfile.TemporaryDirectory() as directory:
        keys = Path(directory, "keys")
        keys.touch(0o600)
        keys.write_text("id secret\n")
        command = [sys.argv[1], "serve", "--port", "off", "--rest-port", "off", "--home", f"{directory}/home"]
        command += ["--tablestore-keys", str(keys), "--tablestore-port", "0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
            try:
                address = re.findall(r"tablestore=(\S+)", server.stdout.readline())[0]
                client = ots.OTSClient(f"http://{address}", "id", "secret", "shop")
                meta = ots.TableMeta("orders", [("user", "STRING"), ("id", "INTEGER")])
                client.create_table(meta, ots.TableOptions(), ots.ReservedThroughput(ots.CapacityUnit(0, 0)))
                before = processor_seconds(server.pid), time.process_time()
                write_rows(client, count)
                served, sent = processor_seconds(server.pid) - before[0], time.process_time() - before[1]
            finally:
                server.terminate()
    print(f"{count:,} rows in batches of {BATCH}, processor time: server {served:.2f} s, client {sent:.2f} s")
    return int(served >= sent)


if __name__ == "__main__":
    sys.exit(main())
