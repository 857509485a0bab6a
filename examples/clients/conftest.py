"""Copy this file beside your tests: each test that takes `weir` or `cluster` gets a server with an empty home."""

import contextlib
import os
import re
import subprocess

import pytest


@contextlib.contextmanager
def serve(directory, *options):
    """Runs `weir serve` on free ports, and gives the ports by name."""
    command = [os.environ.get("WEIR_BINARY", "weir"), "serve", "--port", "0", "--rest-port", "0", *options]
    with subprocess.Popen([*command, "--home", directory / "home"], stdout=subprocess.PIPE, text=True) as server:
        try:
            ready = server.stdout.readline()
            assert ready.startswith("ready"), "weir serve did not start"
            yield {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", ready)}
        finally:
            server.terminate()


@pytest.fixture
def weir(tmp_path):
    """The ports of a new server: `weir["wire"]` for DolphinDB's clients, `weir["rest"]` for TDengine's."""
    with serve(tmp_path) as ports:
        yield ports


@pytest.fixture
def cluster(tmp_path):
    """The ports of three nodes in Raft group 11: `cluster["NODE1"]` and so on; `cluster["wire"]` is the controller."""
    (tmp_path / "cluster.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n")
    with serve(tmp_path, "--cluster", tmp_path / "cluster.cfg") as ports:
        yield ports
