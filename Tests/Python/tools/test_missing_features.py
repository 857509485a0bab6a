"""`--check` on functions and plug-ins that Weir lacks, and `use` in a clone of DolphinDB's modules."""

import json

import pytest

from test_ci import weir


def save(folder, path, text):
    (folder / path).parent.mkdir(parents=True, exist_ok=True)
    (folder / path).write_text(text)


@pytest.mark.parametrize(
    ("script", "name", "column"),
    [
        ('def grow() { addNode("host", 8902, "node2") }', "the function `addNode`", 14),
        ("each(addNode, 1 2)", "the function `addNode`", 6),
        ("f = nsq::connect{1}", "the function `nsq::connect`", 5),
        ("Backtest::getPositon(1)", "the function `Backtest::getPositon`", 1),
        ('"a".matchAny("b")', "the function `matchAny`", 5),
        ('select * from loadTable("dfs://a", "b") where matchAll(x, "a")', "the function `matchAll`", 47),
        ('createStreamGraph("g").pricingEngine(1)', "the function `pricingEngine`", 24),
        ('try { loadPlugin("zmq") } catch (ex) {}', "the plug-in `zmq`", 18),
        ('loadPlugin(getHomeDir() + "/plugins/PluginHdf5.txt")', "the plug-in `Hdf5`", 27),
        ('loadPlugin(getHomeDir() + "/plugins/" + "PluginHdf5.txt")', "the plug-in `Hdf5`", 41),
        ("use Backtest; Backtest::getIndicatorSchema(1)", "the function `Backtest::getIndicatorSchema`", 15),
    ],
)
def test_a_missing_feature_is_a_note_that_fails_under_strict(tmp_path, script, name, column):
    plain = weir(tmp_path, "--check", "a.dos", a=script)
    assert plain.returncode == 0 and plain.stderr.startswith(f"a.dos:1:{column}: note: Weir lacks {name}")
    strict = weir(tmp_path, "--json", "--strict", "--check", "a.dos")
    assert strict.returncode == 1 and [json.loads(line)["severity"] for line in strict.stdout.splitlines()] == ["note"]


@pytest.mark.parametrize(
    "script",
    [
        'loadPlugin("Backtest"); loadPlugin(getHomeDir() + "/plugins/PluginParquet.txt"); loadPlugin("a" + "b")',
        "t = table(1 as irs); select irs from t",
        'select refCount from loadTable("dfs://a", "b")',
        "def addNode(x) { return x }\naddNode(1)",
        "irs = 1; irs + 1",
        "class A { def A() {}\ndef addNode() { return 1 } }\ndef f(a) { return a.addNode() }",
    ],
)
def test_own_names_are_no_missing_features(tmp_path, script):
    run = weir(tmp_path, "--check", "--strict", "a.dos", a=script)
    assert (run.returncode, run.stderr) == (0, "")


def test_the_use_of_a_missing_plug_in_is_in_the_summary(tmp_path):
    run = weir(tmp_path, "--check", "--strict", "a.dos", a="use xgboost")
    assert run.returncode == 1 and "the plug-in `xgboost`" in run.stderr.split("Weir lacks:")[1]


def test_a_folder_ends_with_the_files_that_name_nothing_missing(tmp_path):
    module = (
        "module m\ndef inner() { return xgboost::train(1) }\ndef outer() { return inner() }\ndef one() { return 1 }"
    )
    save(tmp_path, "p/modules/m.dos", module)
    save(tmp_path, "p/good.dos", "use m\none()")
    save(tmp_path, "p/indirect.dos", "use m\nouter()")
    save(tmp_path, "p/unknown.dos", "nobodyHasThis(1)")
    run = weir(tmp_path, "--check", "--strict", "p")
    assert run.returncode == 1
    assert "p/indirect.dos:2:1: note: `m::outer` needs the function `xgboost::train`" in run.stderr
    assert run.stderr.splitlines()[-4:] == [
        "Weir lacks:",
        "  the function `xgboost::train`, in 2 files",
        "1 of 4 files names nothing that is missing or wrong:",
        "  p/good.dos",
    ]


def test_help_knows_the_missing_functions_of_plug_ins(tmp_path):
    run = weir(tmp_path, "-c", 'print(help("xgboost::train")); print(help("Backtest::restoreFromSnapshot"))')
    assert run.stdout.count("documented and not built yet") == 2


def test_use_takes_the_newest_edition_and_the_helpers_of_a_clone(tmp_path):
    files = {f"ta/src/{edition}/ta": "ta" for edition in (".", "1.9.3", "1.30.19or2.00.7", "1.30.20or2.00.8")}
    files |= {"wq101alpha/helper/prepare101": "prepare101", "gtja191Alpha/helper/gtja191Prepare": "gtja191Prepare"}
    files |= {"easy/src/easy/tables": "DolphinDBModules::easy::tables", "ops/src/ops": "ops"}
    for path, name in files.items():
        save(tmp_path, f"clone/{path}.dos", f'module {name}\ndef path() {{ return "{path}" }}')
    found = {name: path for path, name in files.items()}
    script = "\n".join(f"use {name}\n{name}::path()" for name in found)
    assert weir(tmp_path, "--module-dir", "clone", "-c", script).stdout.split() == list(found.values())
    older = weir(tmp_path, "--module-dir", "clone", "--module-dir", "clone/ta/src", "-c", "use ta; path()")
    assert older.stdout == "ta/src/./ta\n"
