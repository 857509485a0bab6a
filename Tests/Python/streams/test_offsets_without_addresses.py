"""The offsets of release 0.7.0, whose files have the node's address in their names, resume under any address."""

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
