"""`weir lsp` with a real client, pytest-lsp. A `|` in a text marks the cursor."""

import asyncio

import pytest
import pytest_lsp
from lsprotocol import types
from pytest_lsp import ClientServerConfig, LanguageClient, client_capabilities

from conftest import BINARY

pytestmark = pytest.mark.asyncio

PRICES = """module fin::prices
// The price weighted by volume.
def vwap(price, qty, digits=2) { return round(wavg(price, qty), digits) }
def spread(bid, ask): vwap(ask - bid, 1)
"""
TRADES = "trades = table(`a`b as sym, 1.0 2.0 as price)\n"


@pytest_lsp.fixture(config=ClientServerConfig(server_command=[str(BINARY), "lsp"]))
async def client(lsp_client: LanguageClient, tmp_path):
    (tmp_path / "modules/fin").mkdir(parents=True)
    (tmp_path / "modules/fin/prices.dos").write_text(PRICES)
    capabilities = client_capabilities("visual-studio-code")
    await lsp_client.initialize_session(types.InitializeParams(capabilities=capabilities, root_uri=tmp_path.as_uri()))
    lsp_client.root = tmp_path
    yield
    await lsp_client.shutdown_session()


async def show(client, text, name="main.dos"):
    """Opens a document and returns the arguments of a request at its cursor."""
    uri = (client.root / name).as_uri()
    client.diagnostics.pop(uri, None)
    item = types.TextDocumentItem(uri, "weir", 1, text.replace("|", ""))
    client.text_document_did_open(types.DidOpenTextDocumentParams(item))
    while uri not in client.diagnostics:
        await client.wait_for_notification(types.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS)
    lines = text.split("|")[0].split("\n")
    position = types.Position(len(lines) - 1, len(lines[-1].encode("utf-16-le")) // 2)
    return {"text_document": types.TextDocumentIdentifier(uri), "position": position}


async def diagnostics(client, text):
    return client.diagnostics[(await show(client, text))["text_document"].uri]


def start(item):
    return item.range.start.line, item.range.start.character


async def test_several_errors_and_unknown_names_in_one_function(client):
    found = await diagnostics(client, "def f(x) {\n  a = 1 +* 2\n  b = )\n  return a + b + nope\n}\nf(1)\n")
    assert [start(item) for item in found] == [(1, 9), (2, 6), (3, 17)]
    assert "nope" in found[2].message


async def test_a_function_without_its_end_is_still_resolved(client):
    found = await diagnostics(client, "def f(x) {\n  y = x + nope\n\nz = f(1)\ndef g(): f(z)\n")
    assert [start(item) for item in found] == [(0, 9), (1, 10), (3, 4), (4, 11)]
    assert "without `return`" in found[2].message


async def test_positions_count_utf16(client):
    text = '名字 = "😀价格"; 名字 + nope\n'
    (found,) = await diagnostics(client, text)
    assert (start(found), found.range.end.character) == ((0, 18), 22)
    edit = types.TextDocumentContentChangePartial(found.range, "名字")
    uri = (client.root / "main.dos").as_uri()
    document = types.VersionedTextDocumentIdentifier(version=2, uri=uri)
    client.text_document_did_change(types.DidChangeTextDocumentParams(document, [edit]))
    await client.wait_for_notification(types.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS)
    assert not client.diagnostics[uri]


@pytest.mark.optimised
async def test_edits_of_a_long_file_reach_the_functions_that_they_affect(client):
    text = "def base(x): x\n" + "".join(f"def f{n}(x) {{\n  local = base(x)\n  return local\n}}\n" for n in range(1000))
    cursor = await show(client, text + "z = 1")
    uri = cursor["text_document"].uri

    async def change(version, line, character, inserted):
        place = types.Position(line, character)
        edit = types.TextDocumentContentChangePartial(types.Range(place, place), inserted)
        document = types.VersionedTextDocumentIdentifier(version=version, uri=uri)
        client.text_document_did_change(types.DidChangeTextDocumentParams(document, [edit]))
        await client.wait_for_notification(types.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS)
        return [start(item) for item in client.diagnostics[uri]]

    assert await change(2, 2003, 14, " + nope") == [(2003, 17)]
    assert await change(3, 3, 14, "s") == [(3, 9), (2003, 17), (2, 2)]
    request = types.CompletionParams(cursor["text_document"], types.Position(3003, 13))
    assert "local" in {item.label for item in (await client.text_document_completion_async(request)).items}
    assert (await change(4, 0, 8, "s"))[:3] == [(2, 10), (3, 9), (6, 10)]


async def test_warnings(client):
    found = await diagnostics(client, "d = 2024-01-05\ns = 0\neach(def(x) { s = s + x }, 1 2)\n")
    assert [(start(item), item.severity) for item in found] == [((0, 4), 2), ((2, 14), 2)]


async def test_a_case_may_expect_its_error(client):
    text = '@testing: case="a", syntaxError = 1\nx = )\n@testing: case="b"\ny = )\n'
    assert [start(item) for item in await diagnostics(client, text)] == [(3, 4)]


async def test_a_lone_return_ends_a_line(client):
    assert [start(item) for item in await diagnostics(client, "z = 1\rq = mavg(z)")] == [(1, 4)]


async def test_renaming_across_use(client):
    cursor = await show(client, "use fin::prices\nvw|ap(1, 2)")
    edit = await client.text_document_rename_async(types.RenameParams(**cursor, new_name="mean2"))
    places = {uri.split("/")[-1]: [start(change) for change in changes] for uri, changes in edit.changes.items()}
    assert places == {"main.dos": [(1, 0)], "prices.dos": [(2, 4), (3, 22)]}


async def test_a_module_that_changes_on_disk_is_read_again(client):
    uri = (await show(client, "use fin::prices\nnewer()"))["text_document"].uri
    assert len(client.diagnostics[uri]) == 1
    (client.root / "modules/fin/prices.dos").write_text(PRICES + "def newer() { return 1 }\n")
    while client.diagnostics[uri]:
        await asyncio.wait_for(client.wait_for_notification(types.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS), 60)


async def test_no_code_runs(client):
    mark = client.root / "ran.txt"
    call = f'saveText(1 2, "{mark}")'
    (client.root / "modules/risky.dos").write_text(f"module risky\ndef g(x={call}) {{ return x }}\n")
    text = f"use risky\n{call}\ndef f(x={call}) {{ return x }}\nclass C {{\n  a :: INT = {call}\n}}\n"
    assert not await diagnostics(client, text)
    assert not mark.exists()


async def test_an_unsaved_module_counts_for_its_users(client):
    main = (await show(client, "use fin::prices\nspread(1, 2)\n"))["text_document"].uri
    assert not client.diagnostics[main]
    await show(client, PRICES.replace("spread", "gap") + "def broken( {\n", "modules/fin/prices.dos")
    while not client.diagnostics[main]:
        await client.wait_for_notification(types.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS)
    at_use, at_call = client.diagnostics[main]
    assert start(at_use) == (0, 0) and "prices.dos:5" in at_use.message
    assert "spread" in at_call.message


COMPLETIONS = [
    ("cumsu|", "cumsum", "msum"),
    ("total = 1\ndef f(top1) {\n  tom = 2\n  return to|", "tom top1", "total"),
    ("def f(hidden) { return hidden }\nhid|", "", "hidden"),
    ("parquet::lo|", "loadParquet", "log"),
    ("d = 2024.01.|", "", "sum"),
    ("v = 1..|", "", "sum"),
    ("use fin::|", "prices", "sum"),
    ("use f|", "fin", "first"),
    ("use fin::prices\nvw|", "vwap", ""),
    ("use fin::prices\nfin::prices::|", "vwap spread", "sum"),
    (TRADES + "select | from trades", "sym price", ""),
    (TRADES + "select pr|", "price prod", ""),
    (TRADES + "r = select prcie from trades\nselect pr|", "price", "pr prcie"),
    (TRADES + "r = select pr| from trades", "price", "pr"),
    (TRADES + "select * from trades\nwhere pr|", "price", ""),
    (TRADES + "select t.| from trades t", "sym price", "sum"),
    (TRADES + "trades.|", "sym price", "sum"),
    (TRADES + "trades[`pr|]", "price", "print"),
    (TRADES + "x = pri|", "print", "price"),
    (TRADES + "b = select avg(price) as mean, max(price) from trades group by sym\nb.|", "sym mean max_price", "price"),
    ("n = `ts`qty\nshare streamTable(1:0, n, [DATE, INT]) as ticks\ndef f() { select q| from ticks }", "qty", ""),
    ("create database d; use d\ncreate stable m (ts timestamp, tw int) tags (g int)\nselect tw| from m", "tw twa", ""),
    ("class C {\n  size1 :: INT\n  def C() { size1 = 0 }\n  def grow() { size1 += 1 }\n}\nc = C()\nc.|", "grow", "C"),
    ("msum(1 2, 2, minP|", "minPeriods=", ""),
    ("// su|", "", "sum"),
    ('x = "su|"', "", "sum"),
]


@pytest.mark.optimised(except_every=4)
@pytest.mark.parametrize("text, wanted, unwanted", COMPLETIONS)
async def test_completion(client, text, wanted, unwanted):
    result = await client.text_document_completion_async(types.CompletionParams(**await show(client, text)))
    labels = {item.label for item in result.items}
    assert labels >= set(wanted.split())
    assert not labels & set(unwanted.split())


async def test_a_completion_gets_its_help(client):
    result = await client.text_document_completion_async(types.CompletionParams(**await show(client, "cumsum|")))
    item = await client.completion_item_resolve_async(next(item for item in result.items if item.label == "cumsum"))
    assert "//> " in item.documentation.value


@pytest.mark.parametrize(
    "text, label, parameter",
    [
        ("msum([1, 2], |", "msum(", "window"),
        ("x = 1 2\nx.msum(|)", "msum(", "window"),
        ("msum(abs(1 2), 2,\n  minPeriods=|", "msum(", "[minPeriods]"),
        ("use fin::prices\nfin::prices::vwap(1, 2, |", "def fin::prices::vwap(", "digits=2"),
    ],
)
async def test_signatures(client, text, label, parameter):
    result = await client.text_document_signature_help_async(types.SignatureHelpParams(**await show(client, text)))
    assert result.signatures[0].label.startswith(label)
    assert result.signatures[0].parameters[result.active_parameter].label == parameter


@pytest.mark.parametrize(
    "text, words",
    [
        ("ms|um(1 2 3, 2)", ["msum(X, window", "//> "]),
        ("use fin::prices\nvw|ap(1, 2)", ["digits=2", "The price weighted by volume."]),
        (TRADES + "tra|des", ["`sym`, `price`"]),
        (TRADES + "select * from trades con|text by sym", ["context by"]),
        ("create database d; use d\nselect tw|a(v) from m", ["twa("]),
    ],
)
async def test_hover(client, text, words):
    result = await client.text_document_hover_async(types.HoverParams(**await show(client, text)))
    assert all(word in result.contents.value for word in words), result.contents.value


@pytest.mark.parametrize(
    "text, file, place",
    [
        ("use fin::prices\nvw|ap(1, 2)", "prices.dos", (2, 4)),
        ("use fin::pri|ces", "prices.dos", (0, 7)),
        ("x = 1\ndef f(x) { return y -> x| + y }", "main.dos", (1, 6)),
        (TRADES + "select sum(pri|ce) from trades", "main.dos", (0, 39)),
        (TRADES + "limit1 = 1\nselect * from trades where price > lim|it1", "main.dos", (1, 0)),
        ("def twice(x): 2 * x\ny = (1).twi|ce()", "main.dos", (0, 4)),
    ],
)
async def test_definitions(client, text, file, place):
    result = await client.text_document_definition_async(types.DefinitionParams(**await show(client, text)))
    assert (result.uri.rsplit("/")[-1], start(result)) == (file, place)


async def test_references_across_use(client):
    (client.root / "closed 文件.dos").write_bytes('use fin::prices\n"价格"; fin::prices::vwap(1, 2)\n'.encode("utf-16"))
    (client.root / "other.dos").write_text("// use\ndef vwap(x): x\nvwap(1)\n")
    cursor = await show(client, "use fin::prices\n" + TRADES + "select vw|ap(price, 1) from trades // vwap\n")
    context = types.ReferenceContext(include_declaration=True)
    result = await client.text_document_references_async(types.ReferenceParams(context=context, **cursor))
    assert [(item.uri, start(item)) for item in result] == [
        (cursor["text_document"].uri, (2, 7)),
        ((client.root / "closed 文件.dos").as_uri(), (1, 19)),
        ((client.root / "modules/fin/prices.dos").as_uri(), (2, 4)),
        ((client.root / "modules/fin/prices.dos").as_uri(), (3, 22)),
    ]


async def test_symbols(client):
    cursor = await show(client, TRADES + "const n = 1\ndef f(x) { y = ) }\nclass C {\n  a :: INT\n  def m(): a\n}\n")
    result = await client.text_document_document_symbol_async(types.DocumentSymbolParams(cursor["text_document"]))
    assert [(item.name, types.SymbolKind(item.kind).name, [c.name for c in item.children]) for item in result] == [
        ("trades", "Variable", ["sym", "price"]),
        ("n", "Constant", []),
        ("f", "Function", []),
        ("C", "Class", ["a", "m"]),
    ]
