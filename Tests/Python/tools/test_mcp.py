"""`weir mcp`, with the client of the `mcp` package and with raw lines."""

import asyncio
import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
from mcp import Client, StdioServerParameters

from conftest import BINARY

Call = tuple[str, dict[str, Any]]


def environment(directory: Path) -> dict[str, str]:
    (directory / "tmp").mkdir(exist_ok=True)
    return {**os.environ, "TMPDIR": str(directory / "tmp"), "WEIR_HOME": str(directory / "usual"), "LD_PRELOAD": ""}


def answers(directory: Path, calls: list[Call], *options: str, mode: str = "auto") -> list[tuple[bool, str]]:
    """Whether each call has failed, and its text."""

    async def converse() -> list[tuple[bool, str]]:
        server = StdioServerParameters(
            command=str(BINARY), args=["mcp", *options], cwd=directory, env=environment(directory)
        )
        async with Client(server, read_timeout_seconds=120, mode=mode) as client:
            assert client.protocol_version == ("2025-11-25" if mode == "legacy" else "2026-07-28")
            names = {tool.name for tool in (await client.list_tools()).tools}
            assert names == {"run_script", "check_script", "search_manual", "describe_tables"}
            results = [await client.call_tool(name, arguments) for name, arguments in calls]
        return [(result.is_error, result.content[0].text) for result in results]

    return asyncio.run(converse())


def run(script: str, **more: Any) -> Call:
    return "run_script", {"script": script, **more}


def test_an_assistant_writes_checks_and_runs_a_script(tmp_path: Path) -> None:
    found, page, made, sound, wrong, value, tables = answers(
        tmp_path,
        [
            ("search_manual", {"query": "mavg"}),
            ("search_manual", {"query": "charts#time-axes"}),
            run("t = table(1 2 3 as a); def twice(x) { return 2 * x }\ncreate database p"),
            ("check_script", {"script": "n = twice(t.a); t = 0"}),
            ("check_script", {"script": "x = 1\nmavgg(x, 2)"}),
            run("create table p.m (ts timestamp, v int);\nprint(`sum); exec sum(twice(a)) from t"),
            ("describe_tables", {}),
        ],
    )
    assert "mavg(X, window" in found[1] and "Example" in found[1]
    assert page[1].startswith("## Time axes")
    assert not made[0] and sound == (False, "no findings")
    assert wrong[0] and "script:2:1" in wrong[1] and "`mavg`" in wrong[1]
    assert value == (False, "sum\n12")
    assert "t (table), 3 rows: a INT" in tables[1] and "p.m (table), 0 rows: ts TIMESTAMP, v INT" in tables[1]
    assert not (tmp_path / "usual").exists()


@pytest.mark.optimised
def test_time_and_size_are_bounded_and_the_session_goes_on(tmp_path: Path) -> None:
    endless, flood, findings, wordy, ending, missing, negative, after = answers(
        tmp_path,
        [
            run("do { x = 1 } while (true)", time_limit=0.2),
            run('for (i in 1..20000) print("line " + i)\nthrow "the end"'),
            ("check_script", {"script": "\n".join(f"unknown{n}(1)" for n in range(300))}),
            ("search_manual", {"query": "mavg " * 1000}),
            run("exit(3)"),
            ("run_script", {}),
            run("1", time_limit=-1),
            run("6 * 7"),
        ],
    )
    assert endless[0] and "time limit of 0.2 s" in endless[1]
    assert len(flood[1]) < 16_100 and "left out" in flood[1] and "the end" in flood[1]
    assert findings[1].endswith("…") and len(findings[1].encode()) <= 16_000
    assert "mavg(X, window" in wordy[1]
    assert ending[0] and missing[0] and negative[0]
    assert after == (False, "42")


def test_files_need_an_option(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a.csv").write_text("a\n7\n")
    calls = [run('loadText("data/a.csv").a'), run('saveText(table(1 as a), "b.csv")')]
    assert [failed for failed, _ in answers(tmp_path, calls)] == [True, True]
    read, written = answers(tmp_path, calls, "--allow-files", "data")
    assert read == (False, "[7]") and written[0] and not (tmp_path / "b.csv").exists()
    assert f"below {tmp_path / 'data'}; write their full paths" in written[1]
    ((failed, text),) = answers(tmp_path, [run('#include "data/a.csv"')])
    assert failed and "Scripts may use no files" in text


def test_bad_lines_and_a_cancelled_call(tmp_path: Path) -> None:
    def call(id: int, script: str, name: str = "run_script") -> str:
        return json.dumps({"id": id, "method": "tools/call", "params": {"name": name, "arguments": {"script": script}}})

    lines = [
        "{",
        "[]",
        '{"id": 1, "method": "other"}',
        call(2, "1", name="other"),
        call(3, "do { sleep(10) } while (true)"),
        '{"method": "notifications/cancelled", "params": {"requestId": 3}}',
        call(4, "create database p;\n5"),
    ]
    done = subprocess.run(
        [BINARY, "mcp"], input="\n".join(lines), env=environment(tmp_path), text=True, capture_output=True, timeout=120
    )
    messages = [json.loads(line) for line in done.stdout.splitlines()]
    codes = [(message["id"], message.get("error", {}).get("code")) for message in messages]
    assert codes == [(None, -32700), (None, -32600), (1, -32601), (2, -32602), (4, None)]
    assert messages[-1]["result"]["content"][0]["text"] == "5"
    assert done.returncode == 0 and list((tmp_path / "tmp").iterdir()) == []


@pytest.mark.parametrize("mode", ["legacy", "2026-07-28"])
def test_a_client_that_is_set_to_one_revision(tmp_path: Path, mode: str) -> None:
    assert answers(tmp_path, [run("6 * 7")], mode=mode) == [(False, "42")]


def exchange(directory: Path, *messages: Any) -> list[Any]:
    lines = "\n".join(map(json.dumps, messages))
    done = subprocess.run(
        [BINARY, "mcp"], input=lines, env=environment(directory), text=True, capture_output=True, timeout=120
    )
    return [json.loads(line) for line in done.stdout.splitlines()]


def script(id: int, text: str, **meta: Any) -> dict[str, Any]:
    named = {f"io.modelcontextprotocol/{key}": value for key, value in meta.items()}
    parameters = {"name": "run_script", "arguments": {"script": text}, "_meta": named}
    return {"id": id, "method": "tools/call", "params": parameters}


def test_a_request_of_an_unknown_revision_does_not_run(tmp_path: Path) -> None:
    unknown, incomplete, after = exchange(
        tmp_path,
        script(1, "x = 1", protocolVersion="2099-01-01", clientCapabilities={}),
        script(2, "x = 2", protocolVersion="2026-07-28"),
        script(3, "defined(`x)"),
    )
    assert unknown["error"]["code"] == -32022 and "2026-07-28" in unknown["error"]["data"]["supported"]
    assert incomplete["error"]["code"] == -32602
    assert after["result"] == {"content": [{"type": "text", "text": "false"}], "isError": False}


def test_a_batch_gets_one_answer(tmp_path: Path) -> None:
    cancel = {"method": "notifications/cancelled", "params": {"requestId": 3}}
    batch = [{"id": 1, "method": "ping"}, script(2, "6 * 7"), script(3, "do { sleep(10) } while (true)"), cancel, 5]
    (answer,) = exchange(tmp_path, [{"method": "notifications/initialized"}], batch)
    by_id = {each["id"]: each for each in answer}
    assert set(by_id) == {1, 2, None} and by_id[None]["error"]["code"] == -32600
    assert by_id[2]["result"]["content"][0]["text"] == "42"
