"""Connections from several threads, and through several paths."""

import http.client
import threading
from concurrent.futures import ThreadPoolExecutor

import flask
from werkzeug.serving import make_server

import weir
import weir.dbapi

SERIES = "create database d keep 365000; create table d.t (ts timestamp, v int);"


def test_a_web_application_connects_for_each_request(tmp_path):
    with weir.connect(tmp_path) as s:
        s.run(SERIES)
    app = flask.Flask(__name__)

    @app.post("/<int:number>")
    def store(number):
        with weir.dbapi.connect(tmp_path) as connection:
            connection.session.register("own", lambda v: v + number)
            connection.execute("insert into d.t values (?, ?)", [number, number])
            return str(connection.execute("select own(v) from d.t where v = ?", [number]).fetchone()[0])

    server = make_server("127.0.0.1", 0, app, threaded=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()

    def request(number):
        client = http.client.HTTPConnection("127.0.0.1", server.server_port, timeout=60)
        client.request("POST", f"/{number}")
        return client.getresponse().read()

    try:
        with ThreadPoolExecutor(6) as pool:
            assert list(pool.map(request, range(60))) == [b"%d" % (2 * number) for number in range(60)]
    finally:
        server.shutdown()
    with weir.connect(tmp_path) as s:
        assert s.sql("select count(*) from d.t").first() == (60,)


def test_connections_that_are_only_dropped(tmp_path):
    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(lambda _: weir.connect(tmp_path).run("1 + 1"), range(200))) == {2}


def test_all_paths_to_a_directory_join_one_workspace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "link").symlink_to(tmp_path)
    with weir.connect("link/home") as first:
        first.run("share table(1 2 as v) as t")
        for path in ("home", tmp_path / "home", "link/link/home/"):
            with weir.connect(path) as other:
                assert len(other["t"]) == 2
                other.run("create database if not exists d")


def test_only_a_child_inherits_the_zone(tmp_path):
    with weir.connect(tmp_path, timezone="Asia/Kathmandu") as first:
        first.run(SERIES)
        with first.session() as child, child.session() as grandchild, weir.connect(tmp_path) as stranger:
            for value, s in enumerate([first, child, grandchild, stranger]):
                s.sql("insert into d.t values ('2024-05-01 09:00:00', ?)", [value])
        assert first.sql("select v from d.t order by v").fetchall() == [(2,), (3,)]
