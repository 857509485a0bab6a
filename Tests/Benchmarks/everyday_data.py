"""The table of a workload of everyday.py, in the form that each program needs."""

import contextlib
import functools
import pathlib
import pickle
import socket
import sqlite3
import subprocess
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import stepwise  # before Polars, whose threads it sets

# isort: split

import duckdb
import numpy as np
import pandas as pd
import polars as pl
from polars import col

KEYS = 50


@dataclass
class Work:
    """A call that returns a function has changed something. That function is called after the clock, for the answer."""

    group: str
    columns: list[str | pl.Expr]  # of `quotes`; they form the table `t`, and each is also a variable of the script
    weir: str | Callable[["Data"], Any]  # an expression of a script, or a call through Python
    peers: dict[str, str | Callable[["Data"], Any]]  # a string is SQL for DuckDB, and defines `work()` for LuaJIT
    before: str = ""  # a script that is not timed; `ids` has the numbers of 50 rows
    answer: str = "r_"  # an expression that gives the answer from the script's result `r_`
    sizes: tuple[int, int] | None = None  # in place of SIZES
    schema: str = ""  # SQL that makes the table `kt` from `t` in sqlite3 and DuckDB


@functools.cache
def quotes(n: int) -> pl.DataFrame:
    """One year in the order of time. `gap` is `px` with a tenth of nulls, and `name` is unique."""
    random = np.random.default_rng(5)
    px, towns = np.round(random.uniform(5, 100, n), 2), pl.Series(["Lyon", "Osaka", "Porto", "Austin", "Graz"])
    return pl.DataFrame(
        dict(
            id=np.arange(n),
            ts=pl.Series(1704067200000 + np.cumsum(random.integers(1, 63000000000 // n, n))).cast(pl.Datetime("ms")),
            sym=pl.Series(names := [f"S{k:03}" for k in range(200)], dtype=pl.Enum(names)).gather(
                random.integers(0, min(200, n // 20 + 1), n)
            ),
            px=px,
            gap=pl.Series(px).scatter(np.flatnonzero(random.random(n) < 0.1), None),
            qty=random.integers(1, 1000, n),
            name="acct-"
            + pl.Series(random.permutation(n) + 10**6).cast(pl.String)
            + "-"
            + towns.gather(random.integers(0, 5, n)),
        )
    )


@dataclass
class Data:
    """The table of one work at one size, in the form that each program wants. Each form is made at its first use."""

    work: Work
    frame: pl.DataFrame
    server: "Server"
    closing: contextlib.ExitStack
    kept: dict[str, Any] = field(default_factory=dict)

    def once(self, name: str, make: Callable[[], Any]) -> Any:
        if name not in self.kept:
            self.kept[name] = make()
        return self.kept[name]

    @functools.cached_property
    def ids(self) -> list[int]:
        return [(k * 7919 + 13) % len(self.frame) for k in range(KEYS)]

    @functools.cached_property
    def lists(self) -> dict[str, list]:
        return self.frame.to_dict(as_series=False)

    @functools.cached_property
    def rows(self) -> list[tuple]:
        return self.frame.rows()

    @functools.cached_property
    def plain(self) -> pl.DataFrame:
        return self.frame.with_columns(col(pl.Enum).cast(pl.String))

    @functools.cached_property
    def pandas(self) -> pd.DataFrame:
        return self.plain.to_pandas()

    @functools.cached_property
    def duck(self) -> duckdb.DuckDBPyConnection:
        connection = self.closing.enter_context(duckdb.connect(config={"threads": stepwise.THREADS}))
        connection.from_arrow(self.plain.to_arrow()).create("t")
        return connection.execute(self.work.schema) if self.work.schema else connection

    @functools.cached_property
    def sqlite(self) -> sqlite3.Connection:
        connection = self.closing.enter_context(
            contextlib.closing(sqlite3.connect(":memory:", check_same_thread=False))
        )
        connection.execute(f"create table t ({', '.join(self.frame.columns)})")
        connection.executemany(
            f"insert into t values ({', '.join('?' * self.frame.width)})",
            self.frame.with_columns(col(pl.Datetime).cast(pl.Int64)).iter_rows(),
        )
        connection.executescript(self.work.schema)
        connection.isolation_level = None  # each statement commits, as in Weir
        return connection

    @functools.cached_property
    def cursor(self) -> Any:
        import weir.dbapi

        connection = self.closing.enter_context(weir.dbapi.connect(":memory:"))
        connection.session["t"] = self.frame
        connection.session.run(self.work.before)
        self.kept["session"] = connection.session
        return connection.cursor()

    @functools.cached_property
    def session(self) -> Any:
        return self.cursor and self.kept["session"]

    @functools.cached_property
    def dolphin(self) -> Any:
        import dolphindb

        client = self.closing.enter_context(
            contextlib.closing(dolphindb.Session("127.0.0.1", self.server.ports["wire"], "admin", "123456"))
        )
        client.run(f't = feather::load("{self.server.folder}/in.arrow")\ngo\n{self.work.before}')
        return client

    @functools.cached_property
    def taos(self) -> Any:
        """Its database `d` is made by `before`."""
        import taosws

        assert self.dolphin
        return self.closing.enter_context(
            contextlib.closing(taosws.connect(f"taosws://root:taosdata@127.0.0.1:{self.server.ports['rest']}/d"))
        )

    def remote(self, function: Callable, *arguments: object) -> Any:
        """Calls a function behind a socket."""
        return self.server.bare.call(function, arguments)


class BareServer:
    """A thread that gets pickled arguments over TCP, and returns the pickled result."""

    def __init__(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            ends = socket.create_connection(listener.getsockname()), listener.accept()[0]
        for end in ends:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.client, self.server = (end.makefile("rwb") for end in ends)
        self.function: Callable = print
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            arguments = pickle.load(self.server)
            try:
                result = self.function(*arguments)
            except Exception as error:
                result = RuntimeError(str(error))
            pickle.dump(result, self.server, 5)
            self.server.flush()

    def call(self, function: Callable, arguments: tuple) -> Any:
        self.function = function
        pickle.dump(arguments, self.client, 5)
        self.client.flush()
        if isinstance(result := pickle.load(self.client), RuntimeError):
            raise result
        return result


@dataclass
class Server:
    weir: str
    folder: pathlib.Path
    closing: contextlib.ExitStack

    @functools.cached_property
    def process(self) -> subprocess.Popen:
        command = [
            self.weir,
            "serve",
            "--home",
            self.folder / "served",
            "--allow-files",
            self.folder,
            "--port",
            "0",
            "--rest-port",
            "0",
        ]
        child = self.closing.enter_context(
            subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        )
        self.closing.callback(child.kill)
        return child

    @functools.cached_property
    def ports(self) -> dict[str, int]:
        return {
            word.partition("=")[0]: int(word.rpartition(":")[2]) for word in self.process.stdout.readline().split()[1:]
        }

    @functools.cached_property
    def bare(self) -> BareServer:
        return BareServer()
