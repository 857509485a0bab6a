"""Offsets resume under any address, also those of release 0.7.0, whose files have an address in their names."""

import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLES = Path(__file__).parents[2] / "StoredFormats"
ENGINES = (SAMPLES / "checkpoint/engines.dos").read_text()
OLD, OTHER = "localhost:8848:local8848", "localhost:8850:standby"
SIX = "[1,3,6,10,15,21]"


def unpack(sample: str, directory: Path) -> Path:
    (home := directory / "home").mkdir()
    subprocess.run(["tar", "-xzC", home, "-f", SAMPLES / sample / "home.tar.gz"], check=True)
    return home


def run(home: Path, site: str, script: str) -> str:
    """Returns the last line of the output."""
    (configuration := home.parent / "site.cfg").write_text(f"localSite={site}\n")
    command = [BINARY, "--home", home, "--config", configuration, "-c", script]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0 and "warning" not in done.stderr, done.stderr
    return done.stdout.splitlines()[-1]


@pytest.mark.parametrize("sites", [(OLD, OTHER), (OTHER, OLD)])
def test_a_checkpoint_of_the_release_resumes(tmp_path: Path, sites: tuple[str, str]) -> None:
    home = unpack("checkpoint", tmp_path)
    assert run(home, sites[0], ENGINES + "feed(1); topic") == f"{sites[0]}/ticks"
    assert run(home, sites[1], ENGINES + "feed(1); exec v from totals") == SIX


@pytest.mark.parametrize("site", [OLD, OTHER])
def test_a_graph_of_the_release_resumes(tmp_path: Path, site: str) -> None:
    script = """startStreamGraph("sums")
        appendOrcaStreamTable("ticks", table([3] as id, [3] as v)); flushStreaming()
        exec total from orca_table.totals"""
    assert run(unpack("graphs", tmp_path), site, script) == "[2,6,12]"


def test_the_checkpoint_chooses_among_the_offsets_of_several_addresses(tmp_path: Path) -> None:
    home = unpack("checkpoint", tmp_path)
    (offset,) = home.rglob("*.offset")
    offset.with_name(offset.name.replace(OLD, OTHER)).write_bytes(b"")
    assert run(home, OTHER, ENGINES + "feed(2); exec v from totals") == SIX


def test_a_removed_offset_does_not_return_from_another_address(tmp_path: Path) -> None:
    home = unpack("checkpoint", tmp_path)
    (offset,) = home.rglob("*.offset")
    shutil.copy(offset, offset.with_name(offset.name.replace(OLD, "localhost:1:third")))
    script = f"""before = getTopicProcessedOffset("{OTHER}/ticks"); removeTopicOffset("{OTHER}/ticks")
        [before, getTopicProcessedOffset("{OLD}/ticks")]"""
    assert run(home, OTHER, script) == "[3,-1]"


@pytest.mark.parametrize(("table", "action"), [("t" * 70, "a" * 300), ("t" * 240, "sums")])
def test_long_topics_keep_their_own_offsets(tmp_path: Path, table: str, action: str) -> None:
    (home := tmp_path / "home").mkdir()
    start = f"""enableTableShareAndPersistence(streamTable(1:0, [`v], [INT]), "{table}", asynWrite=false)
        def resume(end) {{
            return subscribeTable(, "{table}", "{action}" + end, -2, size, persistOffset=true)
        }}
        def feed(v) {{ objByName("{table}").tableInsert(v); flushStreaming() }}
        topics = "{OTHER}/{table}/{action}" + ["1", "2"]
        def offsets(topics) {{ return each(getTopicProcessedOffset, topics) }}
        """
    assert run(home, OLD, start + 'resume("1"); resume("2"); feed(1 2); offsets(topics)') == "[1,1]"
    assert run(home, OTHER, start + 'resume("1"); feed(3); offsets(topics)') == "[2,1]"
    assert run(home, OTHER, start + "removeTopicOffset(topics[1]); offsets(topics)") == "[2,-1]"
    assert run(home, OTHER, start + f'dropStreamTable("{table}"); offsets(topics)') == "[-1,-1]"


def test_a_graph_with_the_longest_names_resumes(tmp_path: Path) -> None:
    (home := tmp_path / "home").mkdir()
    graph, table, engine = (letter * 89 for letter in "gte")
    script = f"""g = createStreamGraph("{graph}")
        g.source("{table}", `id`v, [INT, INT]).reactiveStateEngine(<[id, cumsum(v) as total]>)
            .setEngineName("{engine}").keyedSink("totals", `id)
        g.submit({{"enable": true}})
        appendOrcaStreamTable("{table}", table([ID] as id, [1] as v)); flushStreaming()
        exec total from orca_table.totals"""
    assert run(home, OLD, script.replace("ID", "1")) == "[1]"
    assert run(home, OTHER, script.replace("ID", "2")) == "[1,2]"
