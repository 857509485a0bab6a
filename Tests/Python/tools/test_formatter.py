"""`weir fmt`, and formatting in the language server."""

import gzip
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import BINARY
from test_editor_input import DOCUMENT, END, START, converse, message, opening

ROOT = Path(__file__).parents[3]


def weir(*words, text=b"", folder=None):
    return subprocess.run([BINARY, *words], input=text, cwd=folder, capture_output=True, timeout=300)


def formatted(text, *words):
    run = weir("fmt", *words, text=text.encode())
    assert (run.returncode, run.stderr) == (0, b"")
    return run.stdout.decode()


SPACING = [
    ("x=1+2*-y ;z+=x", "x = 1 + 2 * -y; z += x"),
    ("f ( a ,b = 2,,[ 1,2 ] )", "f(a, b=2, , [1, 2])"),
    ("def f (a,b = 1){return(a)}", "def f(a, b=1) { return (a) }"),
    ("def f(a) :a?1:2", "def f(a): a ? 1 : 2"),
    ("if(a){b}else if(c){}else{d}", "if (a) { b } else if (c) {} else { d }"),
    ("try{do{i+=1}while(i<3)}catch(e){}", "try { do { i += 1 } while (i < 3) } catch (e) {}"),
    ("for(i in 1 .. 3)print(v[0 : i])", "for (i in 1..3) print(v[0:i])"),
    ('d={ "a" :1,b:f{ 1,2 } }', 'd = {"a": 1, b: f{1, 2}}'),
    ("m=< a>1 >;each(x->x+1,v);add:E(a,b)", "m = <a > 1>; each(x -> x + 1, v); add:E(a, b)"),
    ("select*from t where a=1,b in(1,2)", "select * from t where a = 1, b in (1, 2)"),
    ("update t set a=a+1;insert into t values(1,'a  b')", "update t set a = a + 1; insert into t values (1, 'a  b')"),
    ("x　=\u00a01//note  \t", "x = 1 //note"),
    ("select j->'k' from d.t where v>1\\G", "select j->'k' from d.t where v > 1\\G"),
    ("use power;select a,b from t --it's a,b", "use power; select a, b from t --it's a,b"),
    # These spaces have a meaning.
    ("y=abs -1+n -1;v=1 -2", "y = abs -1 + n -1; v = 1 -2"),
    ("y=sum [1,2]+v [0]", "y = sum [1, 2] + v [0]"),
    ("m=< -1 >;p=sum : E;q=1", "m = <-1>; p = sum: E; q = 1"),
    ("select cast(v+1 as int),cast(v+1 as int) w from t", "select cast(v+1 as int), cast(v + 1 as int) w from t"),
    ("d=2024-01-05", "d = 2024-01-05"),
]


@pytest.mark.parametrize("text, expected", SPACING)
def test_spacing(text, expected):
    assert formatted(text) == expected
    assert formatted(expected) == expected


INDENTED = """\
@state
def f(a,
    b) {
    /*
     * A comment.
     */
    if (a)
        return 1
    else
    {
        t = select a,
            b
            from u
            where a > 1
                and b > 2
        // The end.
    }
    return each(def(x) {
        return [
            x
        ]
    }, a)
        .sum()
}

select case
    when a then 1
    else 2
end as c
from t
class C {
    a :: INT
    def get():
        a
}
"""


@pytest.mark.parametrize("margin", ["", "\t "])
def test_indentation(margin):
    flat = "".join(margin + line.lstrip() + "\n" for line in INDENTED.splitlines())
    assert formatted(flat) == INDENTED
    assert formatted(flat, "--indent", "tab") == INDENTED.replace("    ", "\t")


def test_comments_and_strings():
    assert formatted("a=1       // one\n价格=f(1,2)// two\n") == "a = 1 // one\n价格 = f(1, 2) // two\n"
    assert formatted("a=1    // one\n价格=2 // two\n") == "a = 1    // one\n价格 = 2 // two\n"
    kept = 'if (a) {\n//%% cell 1\n  /* x=1\n y=2 */\n    s = "a  \n  b"\n\n\n}\n  //%% cell 2\n'
    assert formatted(kept) == kept


@pytest.mark.optimised(except_every=2)
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r", "\r\r\n"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-32", "gbk", "big5", "cp1252"])
def test_encoding_and_line_ends_stay(tmp_path, encoding, end):
    word = {"cp1252": "größe", "big5": "成交價格的平均值"}.get(encoding, "成交价格的平均值")
    text, expected = (
        lines.replace("W", word).replace("\n", end).encode(encoding)
        for lines in ('if(1){ \nW=["W",W]\n}//W', 'if (1) {\n    W = ["W", W]\n} //W')
    )
    (tmp_path / "a.dos").write_bytes(text)
    assert weir("fmt", tmp_path).returncode == 0
    assert (tmp_path / "a.dos").read_bytes() == expected == weir("fmt", text=text).stdout


def test_files_and_folders(tmp_path):
    files = {
        "a.dos": "x=1\n",
        "b/bad.dos": "x=1\ny=)\n",
        "b/c.sql": "select 1,2 --a,b\n",
        "d.dos": "x = 1\n",
        "e": "x=1",
    }
    (tmp_path / "b").mkdir()
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    check = weir("fmt", "--check", "a.dos", "d.dos", folder=tmp_path)
    assert (check.returncode, check.stdout, (tmp_path / "a.dos").read_text()) == (1, b"a.dos\n", "x=1\n")
    run = weir("fmt", ".", folder=tmp_path)
    assert (run.returncode, run.stdout) == (1, b"./a.dos\n./b/c.sql\n") and b"bad.dos:2:3: syntax error" in run.stderr
    files |= {"a.dos": "x = 1\n", "b/c.sql": "select 1, 2 --a,b\n"}
    assert {name: (tmp_path / name).read_text() for name in files} == files
    assert weir("fmt", "--check", "a.dos", "b/c.sql", folder=tmp_path).returncode == 0


def test_links_and_permissions_stay(tmp_path):
    for name in "ab":
        (tmp_path / name).write_text("x=1\n")
    (tmp_path / "a").chmod(0o750)
    (tmp_path / "soft.dos").symlink_to("a")
    os.link(tmp_path / "b", tmp_path / "hard.dos")
    assert weir("fmt", tmp_path).returncode == 0
    assert [(tmp_path / name).read_text() for name in "ab"] == ["x = 1\n"] * 2
    assert (tmp_path / "soft.dos").is_symlink() and (tmp_path / "a").stat().st_mode & 0o777 == 0o750
    assert len(os.listdir(tmp_path)) == 4


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize(
    "words, text, status, reason",
    [
        ([], b"x=(", 1, "syntax error"),
        ([], b'@testing: case="a", syntaxError=1\nx=)', 0, "expects a syntax error"),
        ([], b"(" * 100_000, 1, "nested deeper"),
        ([], b"\xff\x00\x01", 3, "not UTF-8"),
        ([], gzip.compress(b"x=1", mtime=0), 3, "compressed"),
        (["missing.dos"], b"", 3, "missing.dos"),
        (["--indent", "0"], b"", 2, "from 1 to 8"),
    ],
    ids=lambda value: repr(value)[:20],
)
def test_refusals(words, text, status, reason):
    run = weir("fmt", *words, text=text)
    assert run.returncode == status and reason in run.stderr.decode()
    assert run.stdout == (text if status < 2 else b"")


@pytest.mark.optimised
def test_the_scripts_of_the_project_are_formatted_once(tmp_path):
    """WEIR_TEST_SCALE=100 takes all golden scripts."""
    step = max(1, 20 // int(os.environ.get("WEIR_TEST_SCALE", "1")))
    scripts = sorted((ROOT / "Tests/Scripts").rglob("*.dos"))[::step] + sorted((ROOT / "examples").rglob("*.dos"))
    for number, script in enumerate(scripts):
        shutil.copy(script, tmp_path / f"{number}.dos")
    first = weir("fmt", tmp_path)
    assert first.stdout and b"meaning would change" not in first.stderr
    assert weir("fmt", "--check", tmp_path).stdout == b""
    for number, script in enumerate(scripts):
        before, after = (path.read_bytes().translate(None, b" \t") for path in (script, tmp_path / f"{number}.dos"))
        assert before == after or not before.isascii(), script


def test_the_language_server_formats():
    def edits(text, method="formatting", start=START, **more):
        request = message("textDocument/" + method, DOCUMENT | {"options": {"tabSize": 8}} | more, 1)
        (result,) = [item["result"] for item in converse(start + opening(text) + request + END) if item.get("id") == 1]
        return result and [
            (*edit["range"]["start"].values(), edit["range"]["end"]["character"], edit["newText"]) for edit in result
        ]

    text = 'if (1) {\r\nx = 1\r    y = ["😀","é"]\n}'
    assert edits(text) == [(1, 0, 0, "    "), (2, 14, 14, " ")]
    lines = {"start": {"line": 1, "character": 0}, "end": {"line": 2, "character": 0}}
    assert edits(text, "rangeFormatting", range=lines) == [(1, 0, 0, "    ")]
    narrow = message("initialize", {"capabilities": {}, "initializationOptions": {"indent": 2}}, "start")
    assert edits("{\nx = 1\n}", start=narrow) == [(1, 0, 0, "  ")]
    assert edits("x=)") is None
