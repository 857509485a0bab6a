"""An upgrade reads `enableRetention` once, and deletes nothing that the earlier release would have kept."""

import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

SAMPLES = Path(__file__).parents[2] / "StoredFormats/retention"
# A policy drops only what has expired in the last ten days, so the first write adds such a partition.
ADD = 'n = loadTable("dfs://{}", `t).tableInsert(table([today() - 8] as day));'
WRITE = ADD.format("old") + "create database if not exists p;"
HAS_EXPIRED = 'exec count(*) > 2 from loadTable("dfs://{}", `t);'
TABLES = "concat(sort(exec table_name from information_schema.ins_tables where db_name = 'p'), ' ')"
LOOK = HAS_EXPIRED.format("old") + TABLES
KEPT, DELETED = ["true", "lasting", "old"], ["false", "lasting"]


def run(folder, script, setting=None, status=0):
    (folder / "weir.cfg").write_text(f"enableRetention={setting}\n" if setting else "")
    command = [BINARY, "--home", "home", "--config", "weir.cfg", "-c", script]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120)
    assert done.returncode == status, done.stderr
    return done.stdout.split(), done.stderr


def unpack(name, folder):
    shutil.unpack_archive(SAMPLES / f"{name}.tar.gz", folder / "home")


@pytest.mark.parametrize("sample", ["enabled11", "disabled11"])
@pytest.mark.parametrize("setting", [None, "false"])
def test_policies_stay_inactive_without_the_setting(tmp_path, sample, setting):
    unpack(sample, tmp_path)
    # The setting of a later start has no say. The third start reads the image.
    for given, script in [(setting, WRITE), ("true", WRITE + "flush database p;"), (None, WRITE), (None, "")]:
        found, notices = run(tmp_path, script + LOOK, given)
        assert found == KEPT
        assert notices.count("dfs://old is inactive") == notices.count("`p.old` is inactive") == 1
    assert "enableRetention=false" in run(tmp_path, "1", "false", status=2)[1]


@pytest.mark.parametrize("first", [WRITE, LOOK], ids=["writer", "reader"])
def test_policies_stay_active_with_the_setting(tmp_path, first):
    unpack("enabled11", tmp_path)
    assert run(tmp_path, first, "true")[1] == ""
    assert run(tmp_path, WRITE + LOOK) == (DELETED, "")


def test_a_ttl_that_never_counted_begins_at_the_upgrade(tmp_path):
    unpack("disabled11", tmp_path)
    assert run(tmp_path, WRITE + LOOK, "true") == (["false", "lasting", "old"], "")


def test_a_policy_deletes_when_it_is_set_again(tmp_path):
    unpack("enabled11", tmp_path)
    assert run(tmp_path, WRITE + "alter table p.old comment 'kept';" + LOOK)[0] == KEPT
    assert (
        run(tmp_path, 'setRetentionPolicy(database("dfs://old"), 120); alter table p.old ttl 2;' + LOOK)[0] == DELETED
    )
    assert run(tmp_path, WRITE + LOOK) == (DELETED, "")


def test_the_sample_of_format_12_tells_active_from_inactive(tmp_path):
    unpack("home12", tmp_path)
    found, notices = run(tmp_path, ADD.format("new") + WRITE + HAS_EXPIRED.format("new") + LOOK, "true")
    assert found == ["false", *KEPT] and notices.count("is inactive") == 2


def test_a_new_directory_refuses_to_switch_retention_off(tmp_path):
    assert "enableRetention=false" in run(tmp_path, "1", "false", status=2)[1]
    run(tmp_path, "create database p")
    assert "enableRetention=false" in run(tmp_path, "1", "false", status=2)[1]
