"""TDengine's port sends the types and counts that a TDengine 3.3.5.8 server sends. Stored results keep Weir's."""

ITEMS = "concat(n, n) a, substr(n, 1, 1) b, -v c, ascii(s) d, concat(s, s) e"


def prepare(server):
    server.start()
    server.sql("create database d")
    server.sql("create table d.t (ts timestamp, v int, u int unsigned, n nchar(4), s varchar(4))")
    return server.sql("insert into d.t values (1000, 9, 9, 'x', 'x') (1000, 1, 2, 'ab', 'a') (2000, 3, 4, 'cd', 'b')")


def types(server, query):
    return [column[1] for column in server.sql(query)["column_meta"]]


def test_replies_have_the_types_and_counts_of_the_server(server):
    assert prepare(server)["data"] == [[2]]
    assert types(server, f"select {ITEMS} from d.t") == ["NCHAR", "NCHAR", "DOUBLE", "TINYINT UNSIGNED", "VARCHAR"]
    assert server.rows(f"select {ITEMS} from d.t limit 1") == [["abab", "a", -1, 97, "aa"]]
    assert types(server, "select sum(u), sum(v) from d.t") == ["BIGINT UNSIGNED", "BIGINT"]
    assert types(server, "select server_status()") == ["INT"]
    server.sql("create table d.c (ts timestamp, v int)")
    assert server.sql("insert into d.c select timetruncate(ts, 1m), v from d.t")["data"] == [[1]]


def test_a_target_keeps_its_types(server):
    prepare(server)
    query = "select _wstart w, sum(u) total, concat(last(n), last(n)) twice from d.t interval(1m)"
    assert server.sql(f"create stream s trigger at_once fill_history 1 into d.o as {query}")["code"] == 0
    assert types(server, "select total, twice from d.o") == ["BIGINT", "VARCHAR"]
