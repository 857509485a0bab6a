"""Copy this file beside your tests: each test that takes `weir` gets a server with an empty home."""

import os
import re
import subprocess

import pytest


@pytest.fixture
def weir(tmp_path):
    """The ports of a new server: `weir["wire"]` for DolphinDB's clients, `weir["rest"]` for TDengine's."""
    command = [os.environ.get("WEIR_BINARY", "weir"), "serve", "--port", "0", "--rest-port", "0", "--home", tmp_path]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        ready = server.stdout.readline()
        assert ready.startswith("ready"), "weir serve did not start"
        yield {name: int(port) for name, port in re.findall(r"(\w+)=\S+:(\d+)", ready)}
        server.terminate()
