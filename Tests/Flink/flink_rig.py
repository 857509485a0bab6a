"""Runs `weir flink` with the real Flink, and a cluster of it on the loopback interface."""

import http.client
import importlib.util
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

BINARY = Path(os.environ.get("WEIR_BINARY", Path(__file__).parents[2] / ".build/release/weir")).absolute()
# The jobs are too short for the optimising compiler to pay.
ENVIRONMENT = {**os.environ, "TZ": "UTC", "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
Value = TypeVar("Value")

# Flink's start scripts would compute the sizes of memory; the Python package has no such scripts.
CONFIGURATION = """
jobmanager.rpc.address: 127.0.0.1
jobmanager.rpc.port: {rpc}
jobmanager.bind-host: 127.0.0.1
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.port: {rest}
taskmanager.host: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
io.tmp.dirs: {folder}
web.tmpdir: {folder}
web.refresh-interval: 50 ms
heartbeat.interval: 1 s
heartbeat.timeout: 6 s
taskmanager.cpu.cores: 1
taskmanager.memory.task.heap.size: 512m
taskmanager.memory.task.off-heap.size: 0b
taskmanager.memory.framework.heap.size: 128m
taskmanager.memory.framework.off-heap.size: 128m
taskmanager.memory.managed.size: 256m
taskmanager.memory.network.min: 128m
taskmanager.memory.network.max: 128m
taskmanager.memory.jvm-metaspace.size: 256m
taskmanager.memory.jvm-overhead.min: 192m
taskmanager.memory.jvm-overhead.max: 192m
"""


def start(folder: Path, script: str, *words: str, **environment: str) -> subprocess.Popen[str]:
    """Starts `weir flink` on a script. Its standard error goes to the file `errors`."""
    (folder / "s.dos").write_text(script)
    with (folder / "errors").open("w") as errors:
        command = [str(BINARY), "flink", "s.dos", "--output", "out", *words]
        return subprocess.Popen(
            command, cwd=folder, env={**ENVIRONMENT, **environment}, text=True, stdout=subprocess.PIPE, stderr=errors
        )


def finish(folder: Path, process: subprocess.Popen[str]) -> tuple[int, str, str]:
    """The exit status, the standard output and the standard error."""
    try:
        output = process.communicate(timeout=1200)[0]
    finally:
        process.kill()
    return process.returncode, output, (folder / "errors").read_text()


def wait_for(probe: Callable[[], Value | None], seconds: float = 300) -> Value:
    deadline = time.monotonic() + seconds
    while not (value := probe()):
        assert time.monotonic() < deadline, "the wait took too long"
        time.sleep(0.1)
    return value


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Cluster:
    """A job manager, and task managers with one slot each."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.port = folder, free_port()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        (folder / "config.yaml").write_text(CONFIGURATION.format(rpc=free_port(), rest=self.port, folder=folder))
        self.launch("manager", "entrypoint.StandaloneSessionClusterEntrypoint")

    def launch(self, name: str, main: str, *words: str) -> None:
        package = importlib.util.find_spec("pyflink")
        assert package and package.submodule_search_locations, "run .ci/flink, which installs Flink"
        libraries = f"{package.submodule_search_locations[0]}/lib/*"
        command = ["java", "-Xmx1g", "-cp", libraries, f"org.apache.flink.runtime.{main}", "-c", str(self.folder)]
        with (self.folder / f"{name}.log").open("w") as log:
            self.processes[name] = subprocess.Popen([*command, *words], env=ENVIRONMENT, stdout=log, stderr=log)

    def fill(self, count: int) -> None:
        """Starts task managers until `count` are alive, and waits until the job manager knows just these."""
        while len(alive := [name for name, own in self.processes.items() if own.poll() is None]) <= count:
            name = f"worker{len(self.processes)}"
            self.launch(name, "taskexecutor.TaskManagerRunner", f"-Dtaskmanager.resource-id={name}")
        wait_for(lambda: {own["id"] for own in self.get("/taskmanagers").get("taskmanagers", [])} == set(alive[1:]))

    def get(self, path: str) -> Any:
        """Empty while the job manager does not listen."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request("GET", path)
            return json.load(connection.getresponse())
        except ConnectionRefusedError:
            return {}
        finally:
            connection.close()

    def busy_worker(self) -> str | None:
        """The task manager that reads the input of a running job."""
        for job in self.get("/jobs")["jobs"]:
            stages = self.get(f"/jobs/{job['id']}")["vertices"] if job["status"] == "RUNNING" else []
            for stage in stages[:1]:
                for task in self.get(f"/jobs/{job['id']}/vertices/{stage['id']}").get("subtasks", []):
                    if task["status"] == "RUNNING":
                        return str(task["taskmanager-id"])
        return None

    def kill(self, name: str) -> None:
        self.processes[name].kill()
        self.processes[name].wait()

    def stop(self) -> None:
        for name in self.processes:
            self.kill(name)
