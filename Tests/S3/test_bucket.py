"""`s3://` with MinIO on the loopback interface, and with pyarrow's S3 client as the judge: `.ci/slow s3`."""

import os
import socket
import subprocess
import time
import urllib.request

import distributed
import numpy
import pyarrow as pa
import pyarrow.csv
import pyarrow.dataset
import pyarrow.feather
import pyarrow.fs
import pyarrow.parquet as pq
import pytest

import weir
import weir.dask

HOST, ID, SECRET = "127.0.0.1", "testid", "test/se+cret"


def free_address():
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return f"{HOST}:{probe.getsockname()[1]}"


def wait_for(url):
    for _ in range(600):
        try:
            return urllib.request.urlopen(url, timeout=30).close()
        except OSError:
            time.sleep(0.1)
    raise AssertionError("MinIO has not started")


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    folder, address = tmp_path_factory.mktemp("minio"), free_address()
    variables = {"MINIO_ROOT_USER": ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}
    variables |= {"AWS_ENDPOINT_URL": f"http://{address}", "AWS_ACCESS_KEY_ID": ID, "AWS_SECRET_ACCESS_KEY": SECRET}
    variables |= {"AWS_EC2_METADATA_DISABLED": "true", "no_proxy": "*", "NO_PROXY": "*", "HOME": str(folder)}
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            patch.delenv(name)
        for name, value in variables.items():
            patch.setenv(name, value)
        with subprocess.Popen(["minio", "server", "--quiet", "--address", address, folder / "data"]) as server:
            try:
                wait_for(f"http://{address}/minio/health/cluster")
                place = {"region": "us-east-1", "scheme": "http", "endpoint_override": address}
                store = pyarrow.fs.S3FileSystem(access_key=ID, secret_key=SECRET, allow_bucket_creation=True, **place)
                store.create_dir("data")
                yield store
            finally:
                server.kill()


@pytest.fixture
def s(store, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with weir.connect() as session:
        yield session


def put(store, key, content):
    with store.open_output_stream(f"data/{key}") as file:
        file.write(content)


@pytest.fixture(scope="module")
def local(store, tmp_path_factory):
    """A folder with the same partitioned files as the bucket. The Parquet files are large enough for ranges."""
    folder = tmp_path_factory.mktemp("ticks")
    for kind, count in (("parquet", 360_000), ("csv", 30)):
        ids = numpy.arange(count)
        rows = pa.table({"id": ids, "x": numpy.random.default_rng(1).random(count), "d": ids % 3, "s": ["a b"] * count})
        layout = {"partitioning": ["d", "s"], "partitioning_flavor": "hive"}
        pyarrow.dataset.write_dataset(rows, folder / kind, format=kind, **layout)
        (folder / kind / "_SUCCESS").touch()
    pyarrow.fs.copy_files(str(folder), "data", destination_filesystem=store)
    return folder


@pytest.mark.parametrize("kind", ["parquet", "csv"])
@pytest.mark.parametrize("name", ["@", "@/", "@/*", "@/**/*.@", "@/d=[01]/*/part-?.@", "@/d=1/s=a%20b/part-0.@"])
def test_a_bucket_gives_the_rows_of_a_folder(s, local, kind, name):
    query = f'select count(*), sum(x) from "ROOT/{name.replace("@", kind)}" where d > 0, id < 99 group by d, s'
    expected = s.run(query.replace("ROOT", str(local))).df()
    assert len(expected) and s.run(query.replace("ROOT", "s3://data")).df().equals(expected)


@pytest.mark.parametrize("name", ["a b", "a+b", "d=1", "价格", "a&b<'>", "100%2F", "a?b#c", "[x]*", "~(a),;:@$!"])
def test_signs_in_keys(s, store, name):
    s.run(f'saveText(table(1 2 as a), "s3://data/signs/{name}/{name}.csv")')
    assert store.open_input_stream(f"data/signs/{name}/{name}.csv").read() == b"a\n1\n2\n"
    assert s.run(f'exec sum(a) from "s3://data/signs/{name}"') == 3


def test_the_writers(s, store):
    s.run("""t = table(1 2 as a, `x`y as b); at = "s3://data/out/"; mkdir(at)
        saveText(t, at + "t.csv.gz"); parquet::saveParquet(t, at + "t.parquet"); feather::save(t, at + "t.feather")
        saveAsNpy(1 2, at + "t.npy"); saveTextFile("", at + "empty")
        saveModel(kmeans(table(1.0 2 9 as a), 2), at + "model"); saveChart(plot(1 2 3), at + "c.svg")""")
    for table in (
        pyarrow.csv.read_csv(store.open_input_stream("data/out/t.csv.gz")),
        pq.read_table("data/out/t.parquet", filesystem=store),
        pyarrow.feather.read_table(store.open_input_file("data/out/t.feather")),
    ):
        assert table.to_pydict() == {"a": [1, 2], "b": ["x", "y"]}
    assert s.run('sum(loadNpy(at + "t.npy") + parquet::loadParquet(at + "t.parquet").a)') == 6
    assert s.run('loadModel(at + "model").centers.rows()') == 2
    listed = s.run("select * from files(at) where lastModified > 2020.01.01").df()
    judged = store.get_file_info(pyarrow.fs.FileSelector("data/out"))
    assert dict(zip(listed.filename, listed.fileSize, strict=True)) == {file.base_name: file.size for file in judged}
    assert list(s.run('was = exists(at + "empty"); rm(at + "empty"); [was, exists(at + "empty")]')) == [True, False]


def test_time_series_tables(s, store):
    s.run("""create database p; use p; create table m (ts timestamp, a int); create table n (ts timestamp, a int);
        insert into m values (now, 7); select * from m >> 's3://data/m.csv'; insert into n file 's3://data/m.csv';""")
    assert list(s.run("select a from n").df().a) == [7]
    assert store.open_input_stream("data/m.csv").read().endswith(b",7\n")


def test_an_upload_in_parts(s, store):
    s.run('feather::save(table(long(1..4500000) as a), "s3://data/large.feather", "uncompressed")')
    table = pyarrow.feather.read_table(store.open_input_file("data/large.feather"))
    assert numpy.array_equal(table["a"], numpy.arange(1, 4_500_001))


def test_a_listing_of_several_pages(s, store):
    s.run('for (i in 1..1010) saveTextFile("a\\n" + string(i), "s3://data/many/" + string(i) + ".csv")')
    assert s.run('size(files("s3://data/many"))') == 1010
    assert s.run('exec sum(a) from "s3://data/many/[89]??.csv"') == sum(range(800, 1000))


def test_each_query_sees_the_present_object(s, store):
    s.run('def total() { return exec sum(a) from "s3://data/now.csv" }')
    for number in (1, 2):
        put(store, "now.csv", b"a\n%d\n" % number)
        assert s.run("total()") == number


def test_errors(s, monkeypatch):
    for script, words in {
        'loadText("s3://data/none.csv")': "no such file",
        'select * from "s3://data/none/*.csv"': "no file matches",
        'select * from "s3://none/*.csv"': "NoSuchBucket",
        'saveText(1 2, "s3://none/a.csv")': "NoSuchBucket",
        'saveText(1 2, "s3://data")': "the name of a file",
        'rm("s3://data")': "no such file",
    }.items():
        with pytest.raises(weir.Error, match=words):
            s.run(script)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "wrong")
    with pytest.raises(weir.Error, match="SignatureDoesNotMatch"):
        s.run('loadText("s3://data/a.csv")')


def test_dask_workers_read_the_bucket(s, local):
    addresses = {"host": HOST, "dashboard_address": f"{HOST}:0", "worker_dashboard_address": f"{HOST}:0"}
    query = "select count(*), sum(id) from TABLE where id < 99 group by d"
    with distributed.Client(n_workers=2, threads_per_worker=1, **addresses):
        for name in ("parquet", "csv/**/*.csv"):
            result = weir.dask.sql(query.replace("TABLE", "t"), {"t": f"s3://data/{name}"}).compute()
            expected = s.run(query.replace("TABLE", f'"{local}/{name}"')).df()
            assert sorted(result.values.tolist()) == sorted(expected.values.tolist())
