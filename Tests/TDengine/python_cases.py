"""A stand-in for the framework of the vendor's Python cases: `tdSql`, `tdLog`, `tdCases` and `tdDnodes`.

The vendor's modules that only make test data and statements, such as `util.common`, are loaded from the checkout.
"""

from __future__ import annotations

import ctypes
import importlib
import json
import math
import os
import random
import re
import struct
import sys
import time
import types
from collections.abc import Callable
from datetime import datetime
from pathlib import Path
from typing import Any

import faker
import numpy
import pandas
from session import Session

# The modules that the vendor's framework hands on to a case through `import *`.
INHERITED = "os sys time datetime random math string re json inspect platform socket shutil traceback threading copy"
REPLACED = "taos toml requests psutil util util.sql util.log util.cases util.dnodes util.cluster"
NANOSECONDS = {"b": 1, "u": 10**3, "a": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
NANOSECONDS |= {"d": 24 * NANOSECONDS["h"], "w": 168 * NANOSECONDS["h"]}
TICK_UNITS = {"ms": "a", "us": "u", "ns": "b"}
VGROUP_COUNT = 2


class Ignored:
    """Stands for objects without effect here: logs and dnodes."""

    def __getattr__(self, name: str) -> Callable[..., None]:
        return lambda *arguments, **options: None


def client_value(value: Any, kind: str) -> Any:
    """A value of the REST port as the vendor's native client gives it."""
    if value is None:
        return None
    if kind == "TIMESTAMP":
        if not re.match(r"\d{4}-", value):
            return value  # Python has no such year.
        moment = datetime.fromisoformat(value[:-6][:26])
        has_nanoseconds = len(value) > 32
        return int(moment.replace(microsecond=0).timestamp()) * 10**9 + int(value[20:29]) if has_nanoseconds else moment
    if kind == "JSON":
        return json.dumps(value, separators=(",", ":"), ensure_ascii=False)
    if kind == "FLOAT":
        return struct.unpack("f", struct.pack("f", value))[0]
    if kind in ("VARBINARY", "BLOB", "GEOMETRY"):
        return bytes.fromhex(value)
    return float(value) if kind == "DOUBLE" else value


def as_lists(value: Any) -> Any:
    """The cases make no difference between lists and tuples."""
    return [as_lists(part) for part in value] if isinstance(value, (list, tuple)) else value


def matches(got: Any, wanted: Any) -> bool:
    """Whether a cell has the value that a case gives, perhaps in another type."""
    if got == wanted or str(got) == str(wanted):
        return True
    if isinstance(got, datetime) and isinstance(wanted, (str, datetime)):
        # The cases leave out leading zeros: `2023-1-1 00:10:0.000`.
        padded = re.sub(r"(?<![\d.])\d(?!\d)", r"0\g<0>", str(wanted).strip())
        return got.timestamp() == datetime.fromisoformat(padded).timestamp()
    if isinstance(got, datetime) and isinstance(wanted, int):
        return wanted in (round(got.timestamp() * 1e3), round(got.timestamp() * 1e6))
    if isinstance(got, int) and isinstance(wanted, str) and len(wanted) == len("2020-01-01 00:00:00.000000000"):
        return got == int(datetime.fromisoformat(wanted[:19]).timestamp()) * 10**9 + int(wanted[20:])
    if isinstance(got, (int, float)) and isinstance(wanted, float):
        return abs(got - wanted) <= 1e-6 * max(1, abs(wanted))
    return False


class Sql:
    """Stands for `tdSql`, its cursor and its connection, with the names that the cases use."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self.queryResult: list[tuple[Any, ...]] = []
        self.queryRows = self.queryCols = self.affectedRows = 0
        self.kinds: list[str] = []
        self.sql = self.error_info = ""
        self.init = self.close = Ignored().nothing
        self.cursor = self

    def __call__(self) -> Sql:
        """`conn.cursor()`"""
        return self

    def locate(self) -> None:
        frame = sys._getframe()
        while frame.f_back and frame.f_code.co_filename == __file__:
            frame = frame.f_back
        self.session.location = f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}"

    def judge(self, right: bool, got: Any, wanted: Any) -> bool:
        self.locate()
        self.session.check(right, "" if right else f"wanted {wanted!r} <- {got!r}")
        if not right and self.session.location.startswith("common.py"):
            raise AssertionError("the vendor's helpers would repeat this check for ever")
        return True

    # Statements

    def execute(self, sql: str, *arguments: Any, **options: Any) -> int:
        self.locate()
        self.session.must_run(sql)
        self.sql, self.affectedRows = sql, self.session.count
        return self.affectedRows

    def query(self, sql: str, row_tag: Any = None, *arguments: Any, **options: Any) -> Any:
        self.execute(sql)
        self.kinds = [column[1] for column in self.session.columns]
        self.queryResult = self.fetchall()
        if re.match(r"\s*show\s+(\w+\.)?vgroups", sql, re.IGNORECASE):
            self.queryResult = [(number,) for number in range(VGROUP_COUNT)]  # It is not sent.
        elif re.match(r"\s*select \* from information_schema.ins_tables", sql, re.IGNORECASE) and self.kinds:
            self.queryResult = self.dealt_to_vgroups()
        self.queryRows, self.queryCols = len(self.queryResult), len(self.kinds)
        return self.queryResult if row_tag else self.queryRows

    no_error = query

    def dealt_to_vgroups(self) -> list[tuple[Any, ...]]:
        """The rows of `ins_tables`, with made-up vgroups. Some cases go on only if their tables lie in several."""
        at = [column[0] for column in self.session.columns].index("vgroup_id")
        return [(*row[:at], number % VGROUP_COUNT, *row[at + 1 :]) for number, row in enumerate(self.queryResult)]

    def error(self, sql: str, *arguments: Any, **options: Any) -> str:
        self.locate()
        self.error_info = self.session.must_fail(sql)
        return self.error_info

    def is_err_sql(self, sql: str) -> bool:
        return self.session.send(sql) is not None

    def prepare(self, dbname: str = "db", drop: bool = True, **options: Any) -> None:
        if drop:
            self.execute(f"drop database if exists {dbname}")
        written = "".join(f" {name} {value}" for name, value in ({"duration": 100} | options).items())
        self.execute(f"create database {dbname}{written}")
        self.select_db(dbname)

    def select_db(self, name: str) -> None:
        self.execute(f"use {name}")

    # Results

    def fetchall(self) -> list[tuple[Any, ...]]:
        kinds = [column[1] for column in self.session.columns]
        return [tuple(map(client_value, row, kinds)) for row in self.session.rows]

    def getResult(self, sql: str) -> Any:
        return self.query(sql, True)

    def waitedQuery(self, sql: str, *arguments: Any) -> tuple[int, int]:
        return self.query(sql), 0

    def getColNameList(self, sql: str) -> list[str]:
        self.execute(sql)
        self.kinds = [column[1] for column in self.session.columns]
        return [column[0] for column in self.session.columns]

    def getVariable(self, name: str) -> Any:
        rows = self.getResult("show variables")
        return next(((row[1], rows) for row in rows if row[0] == name), None)

    def getRows(self) -> int:
        return self.queryRows

    def getData(self, row: int, col: int) -> Any:
        return self.queryResult[row][col] if row < self.queryRows and col < self.queryCols else None

    def istype(self, col: int, kind: str) -> bool:
        return col < len(self.kinds) and self.kinds[col] == {"BINARY": "VARCHAR"}.get(kind.upper(), kind.upper())

    def get_times(self, length: str, precision: str = "ms") -> int:
        return int(length[:-1]) * NANOSECONDS[length[-1]] // NANOSECONDS[TICK_UNITS[precision]]

    # Checks

    def checkRows(self, wanted: int) -> bool:
        return self.judge(self.queryRows == wanted, self.queryRows, f"{wanted} rows")

    def checkCols(self, wanted: int) -> bool:
        return self.judge(self.queryCols == wanted, self.queryCols, f"{wanted} columns")

    def checkAffectedRows(self, wanted: int) -> bool:
        return self.judge(self.affectedRows == wanted, self.affectedRows, f"{wanted} affected rows")

    def checkEqual(self, got: Any, wanted: Any) -> bool:
        return self.judge(bool(as_lists(got) == as_lists(wanted)), got, wanted)

    checkColNameList = checkEqual

    def checkNotEqual(self, got: Any, unwanted: Any) -> bool:
        return self.judge(bool(got != unwanted), got, f"not {unwanted!r}")

    def print_error_frame_info(self, got: Any, wanted: Any, sql: str = "") -> None:
        self.judge(False, got, wanted)

    def checkDataNotExit(self, row: int, col: int, wanted: Any) -> bool:
        return row < self.queryRows and matches(self.getData(row, col), wanted)

    def checkData(self, row: int, col: int, wanted: Any, show: bool = False) -> bool:
        return self.judge(self.checkDataNotExit(row, col, wanted), self.getData(row, col), wanted)

    def checkFloatString(self, row: int, col: int, wanted: float, show: bool = False) -> bool:
        got = self.getData(row, col)
        return self.judge(got is not None and matches(float(got), float(wanted)), got, wanted)


def add_module(name: str, members: dict[str, Any]) -> types.ModuleType:
    sys.modules[name] = types.ModuleType(name)
    vars(sys.modules[name]).update(members)
    return sys.modules[name]


def stop_polling(common: Any) -> None:
    """The vendor's helpers wait for stream tasks, and repeat a query until it is right. Weir's first answer counts."""
    common.TDCom.check_stream_task_status = lambda *arguments, **options: True
    common.tdCom.stream_timeout = 0.1  # With 0 they would skip the check.


def run_case(session: Session, checkout: Path, path: Path) -> None:
    sql = Sql(session)
    added: list[Any] = []
    log: Any = Ignored()
    cases: Any = Ignored()
    log.exit = lambda message: sql.judge(False, message, "no exit")
    cases.addLinux = lambda name, case: added.append(case)
    names = {"tdSql": sql, "tdLog": log, "tdCases": cases, "tdDnodes": Ignored(), "pd": pandas, "ctypes": ctypes}
    names |= {name: importlib.import_module(name) for name in INHERITED.split()} | {"sleep": Ignored().nothing}
    names |= {"TDSql": lambda: Sql(session), "TDDnode": Ignored, "TDDnodes": Ignored}
    names |= {"connect": lambda *arguments, **options: Sql(session)}
    for name in REPLACED.split():
        add_module(name, names)
    sys.modules["util"].__path__ = [str(checkout / "tests/pytest/util")]
    vars(sys.modules["util.sql"]).update(vars(importlib.import_module("util.constant")) | {"__name__": "util.sql"})
    stop_polling(importlib.import_module("util.common"))
    # Some cases import modules that newer versions of Python and NumPy lack, and use nothing of them.
    add_module("imp", {})
    add_module("numpy.lib.function_base", vars(numpy))
    root = math.sqrt
    math.sqrt = lambda x: root(numpy.asarray(x).item())  # Older versions of NumPy let an array of one stand for it.
    time.sleep = Ignored().nothing
    os.system = lambda command: 0  # A file that a case inherits from may call the vendor's programs.
    # A case may import its neighbours by a relative or an absolute name.
    sys.path.append(str(path.parent))
    add_module("cases", {}).__path__ = [str(path.parent)]
    for seed in (random.seed, numpy.random.seed, faker.Faker.seed):
        seed(0)
    importlib.import_module(f"cases.{path.stem}")
    added[-1].init(sql, False, 1)
    added[-1].run()
