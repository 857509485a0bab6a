"""Writes the sample: `PYTHONPATH=../../Python:../../Python/serving WEIR_BINARY=… python write.py` in this folder."""

import signal
import subprocess
import tempfile
from pathlib import Path

from test_serve_cluster import Cluster, numbered

with tempfile.TemporaryDirectory() as directory:
    cluster = Cluster(Path(directory))
    cluster.configuration.write_text(Path("cluster.cfg").read_text())
    cluster.start("--home", cluster.home)
    streams = cluster.client(cluster.leader())
    versions = cluster.client(cluster.controller.run("getHaMvccLeader(12)"))
    streams.run("haStreamTable(11, table(1:0, `id`sym, [INT, SYMBOL]), `trades, 100000, `id); 0")
    streams.ask(numbered("tableInsert(trades, 1, `A)", 1))
    streams.run("insert into trades values (2, `B); sleep(500); checkpointStreamingRaft(11); sleep(500)")
    streams.ask(numbered("tableInsert(trades, 3, `C)", 2))
    streams.run("insert into trades values (4, `D)")
    versions.run("t = haMvccTable(1:0, table(1:0, `id`qty, [INT, INT]), `positions, 12)")
    versions.run("insert into t values (1 2, 10 20); sleep(500); checkpointHaMvcc(12); sleep(500)")
    versions.run("update t set qty = 25 where id = 2")
    cluster.stop(signal.SIGKILL)
    options = "--sort=name --owner=0 --group=0 --numeric-owner --exclude=lock"
    subprocess.run(f"tar -C {cluster.home} {options} -cf - . | gzip -9n > home.tar.gz", shell=True, check=True)
