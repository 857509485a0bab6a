"""Private PostgreSQL and MariaDB servers on the loopback interface, from Debian's packages."""

import os
import shutil
import signal
import socket
import sqlite3
import subprocess
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path

HOST = "127.0.0.1"


class DatabaseServer:
    """A context manager. `sql` uses the database's own client, and `source` is the connection string for ODBC."""

    user = None
    ending = signal.SIGKILL

    def __enter__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="weir-database-"))
        with socket.socket() as probe:
            probe.bind((HOST, 0))
            self.port = probe.getsockname()[1]
        if self.user:
            shutil.chown(self.folder, self.user)
        install, serve, self.client = self.commands()
        with (self.folder / "log").open("w") as log:
            options = {"user": self.user, "cwd": self.folder, "stdout": log, "stderr": log}
            subprocess.run(install.split(), check=True, **options)
            self.process = subprocess.Popen(serve.split(), **options)
        while subprocess.run(self.client, input=b"select 1", capture_output=True).returncode:
            assert self.process.poll() is None, (self.folder / "log").read_text()
            time.sleep(0.2)
        return self

    def __exit__(self, *_):
        self.process.send_signal(self.ending)
        self.process.wait()
        shutil.rmtree(self.folder)

    def sql(self, text):
        run = subprocess.run(self.client, input=text, capture_output=True, text=True)
        assert run.returncode == 0, run.stderr
        return [line.split("\t") for line in run.stdout.splitlines()]

    @contextmanager
    def zone(self, name):
        """Gives new connections another time zone."""
        self.sql(self.zone_setting.format(f"'{name}'"))
        yield
        self.sql(self.zone_setting.format("default"))


class SQLite(DatabaseServer):
    """A file, which has no zone."""

    zone_setting = "-- {}"

    def __enter__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="weir-database-"))
        self.source = f"Driver=SQLite3;Database={self.folder}/a.db"
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.folder)

    def sql(self, text):
        with closing(sqlite3.connect(self.folder / "a.db", isolation_level=None)) as link:
            return [[str(value) for value in row] for part in text.split(";") for row in link.execute(part)]


class PostgreSQL(DatabaseServer):
    # PostgreSQL refuses to run as root.
    user = "postgres" if os.getuid() == 0 else None
    ending = signal.SIGQUIT
    zone_setting = "alter database postgres set timezone = {}"

    def commands(self):
        programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        self.source = f"Driver=PostgreSQL Unicode;Server={HOST};Port={self.port};Database=postgres;UID=postgres"
        client = f"{programs}/psql -XqAt -v ON_ERROR_STOP=1 -P null=NULL -h {HOST} -p {self.port} -U postgres -F"
        return (
            f"{programs}/initdb -A trust -E UTF8 --no-locale -U postgres -N -D data",
            f"{programs}/postgres -D data -F -h {HOST} -p {self.port} -k {self.folder}",
            [*client.split(), "\t"],
        )

    def numbers(self, count):
        return f"generate_series(1, {count}) as seq"


class MariaDB(DatabaseServer):
    zone_setting = "set global time_zone = {}"

    def __init__(self, options=""):
        self.options = options

    def commands(self):
        common = f"--no-defaults --datadir={self.folder}/data --skip-name-resolve --innodb-flush-method=nosync"
        self.source = f"Driver=MariaDB Unicode;Server={HOST};Port={self.port};Database=test;UID=root"
        self.account = f'"{HOST}", {self.port}, "root", "", "test"'
        return (
            f"mariadb-install-db {common} --auth-root-authentication-method=normal",
            f"/usr/sbin/mariadbd {common} --user=root --bind-address={HOST} --port={self.port} "
            f"--socket={self.folder}/socket {self.options}",
            f"mariadb --no-defaults -NBr --default-character-set=utf8mb4 -h {HOST} -P {self.port} -uroot test".split(),
        )

    def numbers(self, count):
        return f"seq_1_to_{count}"
