"""Files that differ from day to day: empty and new columns, marks for null, and folders with other files in them."""

import gzip
import re
import subprocess
from pathlib import Path
from urllib.parse import parse_qsl, unquote, urlsplit

import pytest

from conftest import BINARY
from peers import WebServer

STORED = 'database("dfs://d", VALUE, 1 2, engine="TSDB").createPartitionedTable({}, `t, `k, sortColumns=`k)'


@pytest.fixture(autouse=True)
def in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_bytes(content if isinstance(content, bytes) else content.encode())


def run(script, *options):
    """The lines of the output, and the messages."""
    command = [str(BINARY), "--home", "home", "--mode", "csv", *options, "-c", script]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    return done.stdout.splitlines(), done.stderr


@pytest.mark.parametrize("cell", ["", "NA", "NaN"])
def test_a_column_of_nulls_fits_any_target(cell):
    write({"a.csv": f"k,v\n1,{cell}\n2,\n"})
    types = ["DOUBLE", "LONG", "BOOL", "DATE", "SECOND", "DECIMAL64(2)", "UUID", "CHAR"]
    script = 'rows = loadText("a.csv"); db = database("dfs://d", VALUE, 1 2)\n'
    for number, kind in enumerate(types):
        script += f"""t = table(1:0, `k`v, [INT, {kind}]); p = db.createPartitionedTable(t, `t{number}, `k)
            n = tableInsert(t, rows) + tableInsert(p, rows); p = upsert!(p, rows, keyColNames=`k)
            print(n + sum(isNull(t.v)) + (exec count(*) from p where v is null))
            print(size(unionAll(t, rows)) + size(select * from t except select * from rows))\n"""
    assert run(script) == (["8", "4"] * len(types), "")


@pytest.mark.parametrize("cell", ["", "NA"])
def test_a_column_of_nulls_fits_an_engine(cell):
    write({"a.csv": f"k,v\n1,{cell}\n1,\n"})
    script = """model = table(1:0, `k`v, [INT, DOUBLE]); out = model.copy()
        e = createReactiveStateEngine("e", <nullFill(v, 7)>, model, out, `k)
        n = tableInsert(e, loadText("a.csv")); print(out.v)"""
    assert run(script) == (["[7,7]"], "")


@pytest.mark.parametrize("cell", ["", "NA"])
def test_a_column_of_nulls_fits_a_vector(cell):
    write({"a.csv": f"k,v\n1,{cell}\n1,\n"})
    script = 'v = loadText("a.csv").v; x = 1.5 2.5; y = x join v; n = size(x.append!(v)); print(n + size(y) + count(y))'
    assert run(script) == (["10"], "")


def test_a_column_with_one_string_still_does_not_fit():
    write({"a.csv": "k,v\n1,\n2,x\n"})
    script = STORED.format("table(1:0, `k`v, [INT, DOUBLE])") + '.append!(loadText("a.csv"))'
    assert "expects type of DOUBLE" in run(script)[1]


@pytest.mark.parametrize("empty", ["", "NA"])
@pytest.mark.parametrize(
    "script",
    [
        "r = unionAll(a, b).v",
        "r = unionAll([a, a, b], false, true).v",
        "r = (select * from a union all select * from b).v",
        "r = a.append!(b).v",
        "insert into a select * from b; r = a.v",
        "r = a.v join b.v",
        "r = a.v.copy(); r.append!(b.v)",
        "p = " + STORED.format("a") + '.append!(a); r = exec v from loadTextEx(database("dfs://d"), `t, `k, "b.csv")',
    ],
)
def test_numbers_after_an_empty_column_do_not_become_strings(script, empty):
    write({"a.csv": f"k,v\n1,{empty}\n", "b.csv": "k,v\n2,9\n2,10\n"})
    start = 'a = loadText("a.csv"); b = loadText("b.csv")\n'
    lines, messages = run(start + script + "\nprint(max(r))")
    if "union" in script or "join" in script:
        assert (lines, messages) == (["10"], "")
    else:
        assert lines == [] and "which has only nulls" in messages, messages


def test_numbers_after_strings_or_before_nulls_are_quiet():
    write({"a.csv": "k,v\n1,x\n1,\n", "b.csv": "k,v\n2,9\n", "c.csv": "k,v\n2,\n"})
    script = 'a, b, c = loop(loadText, ["a.csv", "b.csv", "c.csv"]); print(size(unionAll(a, b)), max(unionAll(b, c).v))'
    script += "\np = " + STORED.format("a") + '.append!(a); p = loadTextEx(database("dfs://d"), `t, `k, "b.csv")'
    assert run(script) == (["3", "9"], "")


DAYS = {"d/1.csv": "k,old,v\n1,x,1\n", "d/2.csv": "V,k,new,old\n2.5,2,2024-01-02,\n", "d/3.csv": "k\n1\n"}


@pytest.mark.parametrize(
    "source",
    [
        '"d"',
        'loadText("d/*.csv")',
        'loadText(["d/1.csv", "d/[23].csv"])',
        'loadText("d/*.csv", schema=table([`new] as name, [`DATE] as type))',
        'loadText("d/*.csv", schema=extractTextSchema("d/*.csv"))',
        'mr(textChunkDS("d/*.csv", 1), t -> t, unionAll)',
        'loadTextEx(database("dfs://d", HASH, [INT, 1]), `t, `k, "d/*.csv")',
    ],
)
def test_columns_come_and_go(source):
    write(DAYS)
    lines, messages = run(f"select * from {source}", "--warnings-as-errors")
    assert lines == ["k,old,v,new", "1,x,1,", "2,,2.5,2024.01.02", "1,,,"]
    assert "`old`, `v` in 'd/3.csv'; `new` in 'd/1.csv' and 1 other file" in messages
    assert "[changed-columns]" in messages


def test_a_schema_warns_of_a_column_that_replaces_another():
    write({"d/1.csv": "k,old\n1,2\n", "d/2.csv": "K,new\n3,4\n"})
    script = 'loadText("d/*.csv", schema=table({} as name, `INT`INT as type))'
    lines, messages = run(script.format("`k`old"), "--warnings-as-errors")
    assert lines == ["k,old", "1,2", "3,4"]
    assert "'d/2.csv' has other columns than the schema, which reads `new` as `old`;" in messages
    assert run(script.format("`a`b")) == (["a,b", "1,2", "3,4"], "")


@pytest.mark.parametrize("source", ['"d"', 'loadText("d/*.csv")'])
@pytest.mark.parametrize("price", ["1.5", "1"])
def test_each_file_has_its_own_decimal_marks(source, price):
    write({"d/1.csv": f"price,qty,n\n{price},1.200,1\n", "d/2.csv": "price;qty;n\n1.234,5;1.200;2\n7,25;30;3\n"})
    assert run(f"select * from {source}") == (["price,qty,n", f"{price},1.2,1", "1234.5,1200,2", "7.25,30,3"], "")


def test_thousands_stay_thousands_in_a_stored_table():
    write({"a.csv": "k;price;qty\n1;7,25;1.200\n"})
    script = "p = " + STORED.format("table(1:0, `k`price`qty, [INT, DOUBLE, DOUBLE])")
    assert run(script + '\nprint(exec qty from loadTextEx(database("dfs://d"), `t, `k, "a.csv"))') == (["[1200]"], "")


@pytest.mark.parametrize("source", ['"d"', 'loadText("d/*.csv")'])
@pytest.mark.parametrize(("first", "second"), [("a,b\n1,2\n", "c,d\n1,2\n"), ("1,2\n", "1,2,3\n"), ("a\n1\n", "1\n")])
def test_files_that_cannot_be_matched_are_an_error(source, first, second):
    write({"d/1.csv": first, "d/2.csv": second})
    lines, messages = run(f"select * from {source}")
    assert (lines, "'d/2.csv' has other columns than 'd/1.csv'" in messages) == ([], True)


@pytest.mark.parametrize(
    "source",
    [
        'loadText("a.csv", @)',
        'loadText("a.csv", schema=extractTextSchema("a.csv", @), @)',
        'loadText("a.csv", rejects=table(1:0, [`line], [INT]), schema=table([`v] as name, [`DOUBLE] as type), @)',
        'mr(textChunkDS("a.csv", 1, @), t -> t, unionAll)',
        'loadTextEx(database("dfs://d", HASH, [INT, 1]), `t, `k, "a.csv", @)',
    ],
)
@pytest.mark.parametrize("mode", ["normal", "plain"])
def test_null_marks_and_trimming(source, mode, monkeypatch):
    monkeypatch.setenv("WEIR_EXECUTION_MODE", mode)
    rows = '1, EQ , -, -\r\n2, -, -200.0, 2024-01-02\r\n3, "a, b", -200.5,"-"\r\n'
    write({"a.csv": "k, s, v, day\r\n" + rows + "4,--,-200,\r\n"})
    script = "select * from " + source.replace("@", 'nullValues=["-", -200], trim=true')
    assert run(script) == (["k,s,v,day", "1,EQ,,", "2,,,2024.01.02", '3,"a, b",-200.5,', "4,--,,"], "")


def test_bad_null_marks_are_rejected():
    write({"a.csv": "k\n1\n", "a.json": '[{"k": 1}]'})
    assert "strings or numbers" in run('loadText("a.csv", nullValues=2024.01.01)')[1]
    assert "not supported for JSON" in run('loadText("a.json", nullValues="-")')[1]


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("k=2/000000_0", "v\n10\n"),
        ("k=2/part", "w,v\n1,10\n"),
        ("b.txt", "w\tv\n1\t10\n".encode("utf-16")),
        ("b.csv.1", "v\n10\n"),
        ("b.gz", gzip.compress(b"v\n10\n", mtime=0)),
        ("x/y/b.jsonl", '{"v": 10}\n'),
        ("b.json", '[{"v": 10}]'),
    ],
)
def test_a_skipped_data_file_is_named_with_a_pattern_that_reads_it(name, content):
    write({"d/a.csv": "v\n1\n", f"d/{name}": content, "d/README": "Sales, by day\nAsk Ann, or Bob\n"})
    lines, messages = run('print(exec sum(v) from "d")')
    assert (lines, name in messages, 'only the others with "d/**/*.csv"' in messages) == ([], True, True)
    assert run('print(exec sum(v) from "d/**/*.csv")') == (["1"], "")
    assert "README" not in messages
    pattern = re.search(r'with ("[^"]+")', messages)[1]
    assert run(f"print(exec sum(v) from {pattern})") == (["10"], "")


def test_one_pattern_reads_a_folder_of_only_data():
    write({"d/k=1/a.csv": "v\n1\n", "d/k=2/000000_0": "v\n10\n", "e/000000_0": "v\n10\n"})
    assert 'read all files with "d/**/*"' in run('select * from "d"')[1]
    assert run('print(exec sum(v * k) from "d/**/*")') == (["21"], "")
    assert re.search(r'no Parquet or CSV file.*"e/\*\*/0', run('select * from "e"')[1], re.S)


def test_other_files_are_quiet():
    notes = "These files come from the shop.\nThey have one row for each sale, and no totals.\nAsk Ann.\n"
    others = {"notes.txt": notes, "_SUCCESS": "1,2\n3,4\n", "schema.json": '{\n"v": "int"\n}', "a.csv.md5": "0f a.csv"}
    write({"d/a.csv": "v\n1\n", "d/logo.png": b"\x89PNG\0"} | {f"d/{name}": text for name, text in others.items()})
    assert run('print(exec sum(v) from "d")') == (["1"], "")


# One name in two Unicode normalisations, as Linux and macOS write it.
CITIES = ["Z\u00fcrich", "Zu\u0308rich"]


def test_names_that_differ_in_normalisation_are_both_read():
    write({f"d/{city}{rest}.csv": "v\n1\n" for city in CITIES for rest in ("", "/a")})
    assert run('print(exec sum(v) from "d"); print(exec sum(v) from "d/**/*.csv")') == (["4", "4"], "")


class Bucket(WebServer):
    """Lists and serves `objects`, as S3 does."""

    class Handler(WebServer.Handler):
        def do_GET(self):
            url, objects = urlsplit(self.path), self.server.objects
            query, key = dict(parse_qsl(url.query, True)), unquote(url.path).removeprefix("/b/")
            body = self.listing(query["prefix"], "delimiter" in query) if "list-type" in query else objects.get(key)
            self.send_response(404 if body is None else 200)
            self.send_header("Content-Length", len((body or "").encode()))
            self.end_headers()
            self.wfile.write((body or "").encode())

        def listing(self, prefix, is_flat):
            items = set()
            for key, body in self.server.objects.items():
                if not key.startswith(prefix):
                    continue
                if is_flat and (end := key.find("/", len(prefix))) >= 0:
                    items.add(f"<CommonPrefixes><Prefix>{key[: end + 1]}</Prefix></CommonPrefixes>")
                else:
                    items.add(f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>")
            return f"<ListBucketResult>{''.join(sorted(items))}</ListBucketResult>"


def test_each_key_of_a_bucket_is_read(monkeypatch):
    keys = ["a", "/a", "//a", "/x/a", "x/a", "y//a", "z/a", "w//v/a", *CITIES, *(f"{city}/a" for city in CITIES)]
    with Bucket() as server:
        server.objects = {f"d/{key}.csv": f"v\n{2**power}\n" for power, key in enumerate(keys)}
        for name, value in {"ENDPOINT_URL_S3": server.url, "ACCESS_KEY_ID": "id", "SECRET_ACCESS_KEY": "key"}.items():
            monkeypatch.setenv(f"AWS_{name}", value)
        patterns = {"": keys, "/": keys, "/**/*.csv": keys, "/a*.csv": keys[:3], "//a.csv": ["/a"]}
        patterns["/[xyz]/a.csv"] = ["/x/a", "x/a", "y//a", "z/a"]
        script = "\n".join(f'print(exec sum(v) from "s3://b/d{pattern}")' for pattern in patterns)
        sums = [str(sum(2 ** keys.index(key) for key in found)) for found in patterns.values()]
        assert run(script) == (sums, "")
        assert run('print(exec fileSize from files("s3://b/d") where filename = "/a.csv")') == (["[4]"], "")
