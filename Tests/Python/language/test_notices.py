"""Notices and refusals that need several runs of the command, or its settings."""

import subprocess
from pathlib import Path

import pytest

from conftest import BINARY

WIDE = 'w = createWideTable("shop", "users", "id", LONG, logHours=24)\n'
SERIES = "create database d; use d; create table m (ts timestamp, v int);\n"


def weir(folder: Path, script: str, *options: str) -> subprocess.CompletedProcess[str]:
    command = [str(BINARY), "--home", "home", *options, "-c", script]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=60)


def test_a_year_after_a_calendar_gives_one_notice(tmp_path: Path) -> None:
    run = weir(tmp_path, 'for (n in 6..8) print(temporalAdd(2027.12.25, n, "XSHG"))')
    assert (run.returncode, run.stdout) == (0, "2028.01.03\n2028.01.04\n2028.01.05\n")
    assert run.stderr.count("knows the years 1991 to 2027 only") == 1 and "updateMarketHoliday" in run.stderr
    assert weir(tmp_path, 'temporalAdd(2027.12.25, 5, "XSHG")').stderr == ""


def test_a_year_that_lacks_holidays_in_the_source_gives_the_notice(tmp_path: Path) -> None:
    complete, lacking = (weir(tmp_path, f'temporalAdd(2027.03.25, 1, "{name}")') for name in ["XBUD", "XKAR"])
    assert (complete.stdout, complete.stderr) == ("2027.03.30\n", "")
    assert lacking.stdout == "2027.03.26\n" and "2004 to 2026 only" in lacking.stderr


@pytest.mark.parametrize("call", ['temporalAdd(2026.12.26, 9, "XKAR")', 'temporalSeq(2026.12.26, 2027.01.09, "CFET")'])
def test_a_setting_makes_that_year_an_error(tmp_path: Path, call: str) -> None:
    (tmp_path / "weir.cfg").write_text("strictTradingCalendars=true\n")
    run = weir(tmp_path, call, "--config", "weir.cfg")
    assert (run.returncode, run.stdout) == (1, "") and "to 2026 only" in run.stderr


@pytest.mark.parametrize(("table", "name"), [(WIDE, "shop.users"), (SERIES, "d.m")], ids=["wide", "series"])
@pytest.mark.parametrize(("offset", "status"), [(-2, 1), (-1, 0)])
def test_a_subscription_that_cannot_resume_says_so(
    tmp_path: Path, table: str, name: str, offset: int, status: int
) -> None:
    run = weir(tmp_path, f'{table}subscribeTable(, "{name}", "copy", {offset}, print, persistOffset=true)')
    assert run.returncode == status
    assert "`persistOffset` cannot resume a subscription" in run.stderr.splitlines()[0]


def test_a_write_under_an_earlier_clock_gives_one_notice(tmp_path: Path) -> None:
    writes = WIDE + "for (k in 1..3) putRow(w, k, {n: 1})"
    assert weir(tmp_path, writes, "--simulate-at", "2024.03.02T10:00:00").stderr == ""
    again = writes.replace(WIDE, 'w = loadWideTable("shop", "users")\n')
    assert weir(tmp_path, again, "--simulate-at", "2024.03.02T09:59:30").stderr == ""
    run = weir(tmp_path, again, "--simulate-at", "2024.03.01T10:00:00")
    assert run.returncode == 0 and run.stderr.count("is behind the change log of `shop.users`") == 1


def test_set_without_tag_gives_a_notice(tmp_path: Path) -> None:
    script = SERIES + "create stable s (ts timestamp, v int) tags (g int); create table c using s tags (1);"
    assert "write `set tag" in weir(tmp_path, script + "alter table c set g = 2").stderr
    assert weir(tmp_path, "alter table d.c set tag g = 2").stderr == ""


def test_months_are_no_portable_value(tmp_path: Path) -> None:
    assert "fixed length" in weir(tmp_path, SERIES + "insert into m values (now + 1n, 1)", "--portable").stderr
    assert weir(tmp_path, "select * from d.m where ts > now - 1n", "--portable").returncode == 0
