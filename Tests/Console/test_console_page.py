"""The console's page in Chromium. `.ci/console` runs these tests."""

import re
from collections.abc import Iterator
from pathlib import Path

import console_rig
import pytest
from console_rig import Console, Server
from playwright.sync_api import Browser, Locator, expect

MARKUP = "<img src=x onerror=document.title=1>"


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    with console_rig.chromium() as browser:
        yield browser


@pytest.fixture
def server(tmp_path: Path) -> Iterator[Server]:
    server = Server(tmp_path)
    yield server
    server.stop()


@pytest.fixture
def tab(browser: Browser) -> Iterator[Console]:
    """A page that is not opened yet. It must end without an error of its scripts or of its security policy."""
    console = Console(console_rig.new_page(browser))
    yield console
    console.page.close()
    assert console.failures == []


@pytest.fixture
def console(server: Server, tab: Console) -> Console:
    return tab.open(server.start())


def cells(console: Console, row: str = "first") -> Locator:
    return console.results.locator(f"tbody tr:{row}-child td")


def test_one_click_draws_a_chart_and_nothing_comes_from_elsewhere(server: Server, tab: Console) -> None:
    addresses: list[str] = []
    tab.page.on("request", lambda request: addresses.append(request.url))
    tab.open(server.start()).button("Draw a chart").click()
    expect(tab.results.get_by_role("img", name="Price and its average")).to_be_visible()
    expect(tab.page.locator(".colours .keyword").first).to_have_text("as")
    assert addresses and all(address.startswith(server.address) for address in addresses)


@pytest.mark.parametrize("title", ["Write TDengine's SQL", "Explain a query", "Watch a stream"])
def test_an_example_runs_twice_and_has_no_marks(console: Console, title: str) -> None:
    console.run_example(title)
    console.run_example(title)
    console.editor.press("Control+End")
    console.editor.press_sequentially("nothingHasThisName")
    expect(console.page.locator(".marks span")).to_have_text(["nothingHasThisName"])


def test_a_hint_is_no_warning_and_hides_no_error(console: Console) -> None:
    console.editor.fill("def f() { unread = 1 }\ndef g() { return 1; print(nothingHasThisName) }\n\n")
    expect(console.page.locator(".marks .hint")).to_have_text(["unread"])
    expect(console.page.locator(".marks .error")).to_have_text(["nothingHasThisName"])
    expect(console.page.locator("#hint .bad")).to_contain_text("Line 2")


def test_runs_the_statement_or_the_selection(console: Console) -> None:
    console.editor.fill("1 + 1\nselect a * 7 as b\nfrom table(6 as a)\n30 + 3")
    console.editor.press("ArrowUp")
    console.editor.press("Control+Enter")
    expect(cells(console)).to_have_text(["1", "42"])
    console.editor.press("Control+End")
    console.editor.press("Shift+ArrowLeft")
    console.editor.press("Control+Enter")
    expect(console.results).to_have_text("3")
    console.editor.fill("1 + * 1\n\n4\n5")
    console.editor.press("Control+Enter")
    expect(console.results).to_have_text("5")


def place_cursor(console: Console, text: str) -> None:
    """Fills the editor. One `|` marks the cursor, and two mark a selection."""
    console.editor.fill(text.replace("|", ""))
    start = text.index("|")
    ends = [start, max(start, text.rindex("|") - 1)]
    console.editor.evaluate("(area, ends) => area.setSelectionRange(...ends)", ends)


def test_half_a_statement_never_runs(console: Console) -> None:
    for text in [
        "del|ete from w\n\nwhere id = 1\n\nselect )",
        "del|ete from w\n\nwhere id = )",
        "del|ete from w\nwher id = 1",
        "del|ete from w where id > 0\n\nand id < )",
        "upd|ate w set id = 0\n\nwhere id = 'open",
        "a| = 1; delete from w\nwhere )",
        "if (1 > )\n\ndel|ete from w",
        "def f(x y) {\na = 1\n\ndel|ete from w\n\nb = 2\n}",
        "if (false) {\na = 1\n\ndel|ete from w\n\nb = 2",
        "delete from w\n\nselect )|",
        "|delete from w| where id = 1",
        "|a = 1\nupdate w set id = 0\n|\nwhere id = 1",
    ]:
        console.run("w = table(1 2 3 as id)")
        place_cursor(console, text)
        console.editor.press("Control+Enter")
        expect(console.results.locator(".failure"), text).to_contain_text("nothing has run")
        console.run("exec sum(id) from w")
        expect(console.results, text).to_have_text("6")


def test_a_whole_statement_runs_apart_from_an_error(console: Console) -> None:
    for text in [
        "del|ete from w\n\nwhere id = 1\n\na = 1\nselect )",
        "select )\na = '😀'\ndelete from w\n\nwhere id| = 1",
        "|delete from w where id = 1|;\nselect )",
    ]:
        console.run("w = table(1 2 3 as id); 0")
        place_cursor(console, text)
        console.editor.press("Control+Enter")
        expect(console.results, text).to_contain_text("Done")
        console.wait()
        console.run("exec sum(id) from w")
        expect(console.results, text).to_have_text("5")


def test_prints_come_while_a_script_runs_and_escape_cancels_it(console: Console) -> None:
    console.start('kept = 5; print("begun"); do { sleep(10) } while (true)')
    expect(console.results).to_have_text("begun")
    console.editor.press("Escape")
    console.wait(fails=True)
    console.run("kept")
    expect(console.results).to_have_text("5")


def test_completion_knows_the_columns_of_earlier_runs(console: Console) -> None:
    console.run("def made() { return table(1 2 as voltage) }\nmeters = made()")
    expect(console.page.locator("#catalog")).to_contain_text("meters")
    console.editor.fill("")
    console.editor.press_sequentially("select * from meters where volt")
    expect(console.page.get_by_role("option", name="voltage")).to_be_visible()
    console.editor.press("Tab")
    expect(console.editor).to_have_value("select * from meters where voltage")
    console.editor.press_sequentially(" > mavg(voltage, ")
    expect(console.page.locator("#hint b")).to_have_text("window")
    console.editor.fill("cumsum(1 2)")
    console.editor.press("Home")
    console.editor.press("F1")
    expect(console.page.get_by_role("tooltip")).to_contain_text("cumsum(X")


def test_an_error_is_marked_where_it_is(console: Console) -> None:
    console.editor.fill('t = table(1 as a)\nt\nx = "😀"; select missing from t')
    console.editor.press("Control+Shift+Enter")
    console.wait(fails=True)
    console.editor.press("Control+Enter")
    expect(console.results.locator(".grid")).to_have_count(0)
    expect(console.page.locator(".marks .error")).to_have_text(["missing"])
    expect(console.results).to_contain_text("editor:3:")


def test_the_grid_scrolls_and_sorts_ten_million_rows(console: Console) -> None:
    console.run("table(1..10000000 as id)")
    rows = console.results.get_by_role("group", name="Rows")
    rows.press("End")
    expect(cells(console, "last")).to_have_text(["10,000,000", "10000000"])
    rows.evaluate("element => element.scrollTop = (element.scrollHeight - element.clientHeight) / 2")
    expect(cells(console).last).to_have_text(re.compile(r"^(4999|5000)\d\d\d$"))
    for _ in range(2):
        console.results.get_by_title("Sort by id").click()
    expect(cells(console)).to_have_text(["1", "10000000"])
    assert console.results.locator("tr").count() < 40


def test_csv_has_the_order_of_the_grid_and_no_formulas(console: Console) -> None:
    console.run('table(2 1 -3 as n, ["=1+1", "a,b", "@x"] as "=name")')
    console.results.get_by_role("button", name="n INT").click()
    with console.page.expect_download() as download:
        console.button("Save as CSV").click()
    assert download.value.path().read_text() == "n,'=name\n-3,'@x\n1,\"a,b\"\n2,'=1+1\n"


def test_markup_stays_text(console: Console) -> None:
    console.run(
        f'm = "{MARKUP}"; t = table([m] as a); t.rename!(`a, m); print(m); m; t; plot([1], [m], m, BAR); throw m',
        fails=True,
    )
    for part in [".print", ".text", "th", "td", ".chart text", ".failure"]:
        expect(console.results.locator(part).filter(has_text=MARKUP).first).to_be_attached()
    console.page.locator("#catalog .table").click()
    expect(console.page.locator("#catalog")).to_contain_text(MARKUP)
    expect(console.page.locator("img[src=x]")).to_have_count(0)
    assert console.page.title() == "Weir"


def test_explain_is_a_tree(console: Console) -> None:
    console.run_example("Explain a query")
    step = console.results.locator("details details details .step", has_text="from shops")
    expect(step).to_contain_text("750 rows")
    console.results.locator("summary", has_text="inner join").click()
    expect(step).to_be_hidden()


def test_the_catalog_shows_the_first_rows_of_each_kind_of_table(console: Console) -> None:
    console.run("""
        own = table(11 as a)
        share table(22 as a) as common
        database("dfs://d", VALUE, 1..2).createPartitionedTable(table(1 as k, 1 as a), `parted, `k)
            .append!(table(1 as k, 33 as a))
        putRow(createWideTable("i", "broad", ["k"], [STRING]), "key", dict(["c"], [44]))
        create database p; create table p.series (ts timestamp, a int); insert into p.series values (now, 55);
        scalar = 66""")
    for name, value in [("own", 11), ("common", 22), ("parted", 33), ("broad", 44), ("series", 55), ("scalar", 66)]:
        entry = console.page.locator("#catalog button[class]", has_text=name)
        entry.click()
        expect(console.results).to_contain_text(str(value))
        console.wait()
        expect(entry.locator("small")).to_have_text("INT" if name == "scalar" else "1")


def test_the_graph_has_rates_and_errors_and_a_chart_refreshes(console: Console) -> None:
    console.run_example("Watch a stream")
    for name in ["ticks", "ticks/toBars", "seconds"]:
        expect(console.page.locator(f'.node[data-name="{name}"] .rate b')).to_have_text(re.compile("^[1-9]"))
    expect(console.page.locator(".graph path")).to_have_count(5)
    console.show("Results")
    chart = console.results.locator(".chart svg")
    expect(chart).not_to_have_text(chart.text_content() or "")
    console.run(f'subscribeTable(, `ticks, `broken, -1, def(rows) {{ throw "{MARKUP}" }})')
    # The script waits for a running refresh, and then shows the results.
    expect(console.results).to_contain_text("ticks/broken")
    console.show("Streams")
    expect(console.page.locator(".node.failing")).to_contain_text("broken")
    expect(console.page.locator(".errors")).to_contain_text(MARKUP)


def test_a_stream_graph_has_its_rate_lag_and_checkpoint(console: Console) -> None:
    console.run("""
        g = createStreamGraph("sums")
        out = g.source("ticks", `id`v, [INT, INT]).reactiveStateEngine(<[id, cumsum(v) as total]>).sink("totals")
        g.submit({"enable": true, "interval": 10000})
        def feed() {
          for (i in 1..600) { appendOrcaStreamTable("ticks", table([i] as id, [1] as v)); sleep(100) }
        }
        submitJob(`feed, `feed, feed)""")
    expect(console.results).to_contain_text("feed")
    console.show("Streams")
    card = console.page.locator('.node[data-name="orca_graph.sums"]')
    expect(card).to_contain_text("running graph")
    expect(card.locator(".rate b")).to_have_text(re.compile("^[1-9]"))
    expect(card).to_contain_text(re.compile(r"\d+ waiting.*saved \d+ s ago"), timeout=30_000)
    card.click()
    expect(console.results).to_contain_text("orca_graph.sums")


def test_a_stream_graph_is_one_piece_in_a_frame(console: Console) -> None:
    console.run("""
        g = createStreamGraph("sums")
        totals = g.source("ticks", `k`v, [INT, INT]).parallelize(`k, 2)
          .reactiveStateEngine(<cumsum(v) as total>, `k).setEngineName("adder").sync().sink("totals")
        out = totals.map(rows -> select * from rows where total > 100).sink("large")
        g.submit()
        appendOrcaStreamTable("ticks", table([int()] as k, [1] as v))
        print("submitted")""")
    expect(console.results).to_contain_text("submitted")
    console.show("Streams")
    title, cards = console.page.locator(".node.title"), console.page.locator(".node:not(.title)")
    expect(title).to_contain_text(re.compile("at-least-once.*lost rows"))
    names = ["adder (1)", "adder (2)", "large", "map_4", "parallelize_1", "ticks", "totals"]
    assert sorted(cards.locator("strong").all_text_contents()) == names
    expect(console.page.locator(".graph > svg path")).to_have_count(8)
    frame = console.page.locator(".frame").bounding_box()
    for box in [card.bounding_box() for card in cards.all()]:
        for start, length in [("x", "width"), ("y", "height")]:
            assert frame[start] < box[start] and box[start] + box[length] < frame[start] + frame[length]


def test_a_click_in_the_graph_does_not_run_a_name(console: Console) -> None:
    console.run("""
        share(streamTable([77] as a), "1); print(666); (1")
        create database p; create table p.`M;print(666);//` (ts timestamp, a int);
        create stream s into p.sums as select _wstart, sum(a) from p.`M;print(666);//` interval(1s);
        insert into p.`M;print(666);//` values (now, 88);""")
    for name, value in [("1); print(666); (1", "77"), ("p.M;print(666);//", "88")]:
        console.show("Streams")
        console.page.locator(f'.node[data-name="{name}"]').click()
        expect(cells(console).last).to_have_text(value)
        console.wait()
        expect(console.results.locator(".print")).to_have_count(0)


def fail_over(console: Console) -> None:
    leaders = console.page.locator(".server.leads:not(.cut)")
    for fault, repair in [("Stop", "Start"), ("Cut off", "Reconnect")]:
        expect(leaders).to_have_count(1)
        old = console.page.get_by_role("article", name=leaders.get_attribute("aria-label"))
        old.get_by_role("button", name=fault).click()
        expect(old.locator(".role")).not_to_have_text("leader")
        expect(leaders).to_have_count(1)
        old.get_by_role("button", name=repair).click()
        expect(old.locator(".role")).to_have_text("follower")
    assert console.page.locator(".timeline rect.leader").count() >= 2


def test_a_cluster_of_a_script_fails_over(console: Console) -> None:
    console.show("Cluster")
    expect(console.page.locator("#cluster")).to_contain_text("No cluster")
    console.button("Run an example").click()
    fail_over(console)


def test_a_served_cluster_fails_over(server: Server, tab: Console) -> None:
    (server.directory / "cluster.cfg").write_text("streamingHAMode=raft\nstreamingRaftGroups=11:NODE1:NODE2:NODE3\n")
    tab.open(server.start("--cluster", "cluster.cfg")).show("Cluster")
    fail_over(tab)


def test_login_restart_and_history(server: Server, tab: Console) -> None:
    (server.directory / "password").write_text("a secret\n")
    tab.open(server.start("--password-file", "password"), "not logged in")
    for password in ["wrong", "a secret"]:
        tab.page.get_by_label("Password").fill(password)
        tab.page.keyboard.press("Enter")
        expect(tab.page.locator("#login p")).to_contain_text("incorrect")
    tab.expect_status("connected")
    tab.run("6 * 7")
    tab.editor.fill("getCurrentSessionAndUser()[1]")
    server.stop()
    tab.expect_status("reconnecting")
    server.start("--password-file", "password")
    tab.expect_status("connected")
    tab.editor.press("Control+Enter")
    expect(tab.results).to_contain_text("admin")
    tab.page.keyboard.press("Alt+h")
    tab.page.locator(".history button", has_text="6 * 7").press("Enter")
    tab.page.reload()
    expect(tab.editor).to_have_value("6 * 7")
    assert "secret" not in tab.page.evaluate("JSON.stringify([localStorage, sessionStorage, document.cookie])")


def test_the_keyboard_leaves_the_editor(console: Console) -> None:
    expect(console.editor).to_be_focused()
    console.page.keyboard.press("Tab")
    expect(console.editor).to_have_value("    ")
    for key in ["Escape", "Tab", "Tab", "ArrowRight"]:
        console.page.keyboard.press(key)
    expect(console.page.locator("#streams")).to_contain_text("No streams yet")
    console.page.keyboard.press("Alt+e")
    expect(console.editor).to_be_focused()


def test_the_catalog_has_search_tables(server: Server, tab: Console) -> None:
    folder = Path(__file__).parents[2] / "examples/search_cluster"
    (server.directory / "start.dos").write_text(f"""
        hape("start havenask", "{folder}")
        hape("create table -t articles -p 2 -s '{folder}/articles.json'")
        searchSql("insert into articles (id, title, hits) values (1, 'river', 77)")""")
    tab.open(server.start("start.dos")).button("articles").click()
    expect(tab.results).to_contain_text("77")
    expect(tab.page.locator("#catalog")).to_contain_text("search table, 1 row")


def test_escape_and_tab_leave_a_script_running(console: Console) -> None:
    console.start('print("begun"); sleep(2500); 7')
    expect(console.results).to_have_text("begun")
    console.page.keyboard.press("Escape")
    console.page.keyboard.press("Tab")
    expect(console.editor).not_to_be_focused()
    console.wait()


def test_only_a_statement_that_changes_nothing_is_refreshed(console: Console) -> None:
    refresh = console.page.locator("#refresh")
    console.run("w = table(1 as id); size(w)")
    expect(refresh).to_be_visible()
    console.run("tableInsert(w, 2)")
    # The answer about the script before comes first.
    expect(console.page.locator("#catalog .table small")).to_have_text("2")
    expect(refresh).to_be_hidden()


def test_a_reload_asks_before_it_drops_variables(console: Console) -> None:
    questions: list[str] = []
    console.page.on("dialog", lambda dialog: (questions.append(dialog.type), dialog.accept()))
    console.run("kept = 1")
    expect(console.page.locator("#catalog")).to_contain_text("kept")
    for _ in range(2):
        console.page.reload()
        expect(console.page.locator("#progress")).to_contain_text("its variables are empty")
    assert questions == ["beforeunload"]


def test_dot_commands_look_things_up(console: Console) -> None:
    console.run("w = table(1 2 as id)")
    for line, answer in [(".help", ".schema TABLE"), (".help mavg", "mavg(X"), (".tables", "w (table), 2 rows: id")]:
        console.editor.fill(f"1 + 1\n{line}")
        console.editor.press("Control+Enter")
        expect(console.results).to_contain_text(answer)
        console.wait()
    console.run(".quit", fails=True)
    expect(console.results).to_contain_text("only at the prompt")
    console.run('saveText(w, "out.csv")', fails=True)
    expect(console.results).to_contain_text("this session may use files only below a directory of --allow-files")


def test_notices_and_the_prints_of_handlers_are_shown(server: Server, console: Console) -> None:
    (server.directory / "odd.csv").write_text("n\n" + "1\n" * 50 + "oops\n")
    console.run('loadText("odd.csv")')
    expect(console.results.locator(".notice")).to_contain_text("oops")
    expect(console.results.locator(".notice")).to_be_in_viewport()
    console.run("""
        share streamTable(1:0, [`a], [INT]) as ticks
        subscribeTable(, `ticks, `loud, -1, def(rows) { print("got rows") })
        submitJob(`late, `late, def(mutable t) { sleep(1500); t.append!(table(1 as a)) }, ticks)""")
    expect(console.results.locator(".background")).to_contain_text("ticks/loud: got rows")


def test_a_chart_shows_values_and_zooms(console: Console) -> None:
    console.run("plot(table(09:00m + 0..399 as time, 1000 + 0..399 as price, -(0..399) as debt))")
    box = console.results.locator(".chart svg").bounding_box()
    assert box
    tip, mouse = console.results.locator(".tip"), console.page.mouse
    left, middle, right, y = box["x"] + 2, box["x"] + box["width"] / 2, box["x"] + box["width"] - 2, box["y"] + 150
    mouse.move(left, y)
    expect(tip).to_have_text("09:00price1000debt0")
    mouse.move(middle, y)
    start = tip.text_content() or ""
    mouse.down()
    mouse.move(right, y)
    mouse.up()
    expect(console.button("Show all")).to_be_visible()
    mouse.move(left, y)
    expect(tip).to_have_text(start)
    console.button("Show all").click()
    mouse.move(left, y)
    expect(tip).to_contain_text("09:00")


@pytest.mark.parametrize("title", [None, "Draw a chart", "Write TDengine's SQL", "Explain a query", "Fail over"])
def test_the_page_fits_400_pixels(console: Console, title: str | None) -> None:
    console.page.set_viewport_size({"width": 400, "height": 800})
    if title:
        console.run_example(title)
    for part in ["html", "main", ".bar", "[role=tabpanel]:not([hidden])"]:
        assert console.page.locator(part).evaluate("element => element.scrollWidth") <= 400, part


def names(console: Console) -> Locator:
    return console.page.locator("#scripts button:first-child")


def test_scripts_are_named_closed_opened_and_saved(console: Console, tmp_path: Path) -> None:
    console.editor.press_sequentially("1 + 1")
    console.button("Rename").click()
    console.page.get_by_role("textbox", name="Name").fill("sums")
    console.page.keyboard.press("Enter")
    console.button("New script").click()
    console.editor.press("Control+z")
    console.editor.press_sequentially("2 * 2")
    console.page.reload()
    expect(names(console)).to_have_text(["sums", "untitled"])
    expect(console.editor).to_have_value("2 * 2")

    console.button("Close sums").click()
    expect(names(console)).to_have_text(["untitled"])
    console.editor.press("Control+o")
    console.page.locator(".kept button", has_text="sums").click()
    with console.page.expect_download() as download:
        console.editor.press("Control+s")
    assert (download.value.suggested_filename, download.value.path().read_text()) == ("sums.dos", "1 + 1")

    for content in [b"\xff\xfe", "'é'\r\n3".encode()]:
        (tmp_path / "mine.sql").write_bytes(content)
        console.page.locator("#open-script").click()
        console.page.locator("input[type=file]").set_input_files(tmp_path / "mine.sql")
        if content[0] == 0xFF:
            expect(console.page.locator("#list .bad")).to_contain_text("UTF-8")
            console.page.locator("#list-close").click()
    expect(console.editor).to_have_value("'é'\n3")
    console.run_example("Draw a chart")
    expect(names(console)).to_have_text(["untitled", "sums", "mine.sql", "Draw a chart"])


def test_undo_stays_within_a_script(console: Console) -> None:
    console.editor.fill("")
    console.editor.press_sequentially("a = 1")
    console.editor.press("Alt+n")
    console.editor.press_sequentially("b = 22")
    console.editor.press("Control+a")
    console.editor.press("Delete")
    names(console).first.click()
    console.editor.press("Control+z")
    expect(console.editor).to_have_value("a = 1")


def test_windows_do_not_overwrite_each_other(server: Server, browser: Browser) -> None:
    server.start()
    with browser.new_context() as context:
        one = Console(context.new_page()).open(server)
        one.page.evaluate("localStorage.setItem('weir.text', '\"of 0.3\"')")
        two = Console(context.new_page()).open(server)
        expect(two.editor).to_have_value("of 0.3")
        one.editor.fill("first")
        two.editor.fill("second")
        two.page.locator("#open-script").click()
        two.page.locator(".kept button", has_text="another window").click()
        two.editor.fill("first, changed")
        for window, text in [(one, "first"), (two, "first, changed")]:
            window.page.reload()
            expect(window.editor).to_have_value(text)
        expect(names(two)).to_have_count(2)
        one.page.goto("about:blank")
        three = Console(context.new_page()).open(server)
        expect(three.editor).to_have_value("first")
        three.page.locator("#open-script").click()
        expect(three.page.locator(".kept pre")).to_have_text(["first, changed", "second", "first"])
        assert one.failures + two.failures + three.failures == []


def test_a_dropped_file_becomes_a_table(console: Console) -> None:
    drop = """text => {
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([text], "my orders.csv"));
        document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    }"""
    console.page.evaluate(drop, "city,qty\n" + "Oslo,2\n" * 50 + "Rome,oops\n")
    dialog = console.page.locator("#list")
    expect(dialog.locator(".notice")).to_contain_text("'my orders.csv', line 52")
    dialog.get_by_label("Type of qty").select_option("INT")
    expect(dialog).to_contain_text("turns 1 value into null")
    console.button("Make the table").click()
    expect(console.results.locator("th").last).to_have_text("qtyINT")
    assert 'my_orders = loadText("my orders.csv", schema=columnTypes)' in console.editor.input_value()
    console.wait()
    console.run("sum(my_orders.qty)")
    expect(console.results).to_have_text("100")


def test_an_import_takes_a_header_and_skips_bad_rows(console: Console) -> None:
    console.button("Import").click()
    dialog = console.page.locator("#list")
    content = b"a,1\n2,3\n4\n5,6,7\n"
    dialog.locator("[type=file]").set_input_files({"name": "t.csv", "mimeType": "text/csv", "buffer": content})
    dialog.get_by_label("Skip bad rows").check()
    expect(dialog).to_contain_text("2 rows skipped")
    dialog.get_by_label("Pad short rows").check()
    expect(dialog).to_contain_text("3 rows × 2 columns")
    dialog.get_by_label("First line").select_option("column names")
    expect(dialog).to_contain_text("2 rows × 2 columns")
    expect(dialog).to_contain_text("line 4: 3 cells instead of 2")


def test_an_import_takes_a_layout_and_a_pattern_and_is_corrected(console: Console) -> None:
    console.button("Import").click()
    dialog = console.page.locator("#list")
    content = f"Report\nof 2024\nday|{MARKUP}\n3/5/2024|1,5\n4/6/2024|2,5\n".encode()
    dialog.locator("[type=file]").set_input_files({"name": "days.csv", "mimeType": "text/csv", "buffer": content})

    def enter(label: str, text: str) -> None:
        dialog.get_by_label(label).fill(text)
        dialog.get_by_label(label).press("Enter")

    enter("Lines to skip", "2000")
    expect(dialog.get_by_role("alert")).to_contain_text("skipRows")
    enter("Lines to skip", "2")
    expect(dialog.get_by_role("alert")).to_be_hidden()
    dialog.get_by_label("Delimiter").select_option("|")
    expect(dialog).to_contain_text("2 rows × 2 columns")
    dialog.get_by_label("Type of day").select_option("DATE")
    for pattern, first in [("d/M/yyyy", "2024.05.03"), ("M/d/yyyy", "2024.03.05")]:
        enter("Date pattern of day", pattern)
        expect(dialog.locator("code").first).to_contain_text(first)
        console.button("Make the table").click()
        expect(console.results.locator("tbody")).to_contain_text(first)
        assert f'["{pattern}", ""] as format' in console.editor.input_value()
        assert 'delimiter="|", schema=columnTypes, skipRows=2)' in console.editor.input_value()
        console.page.locator("#show-import").click()
        console.button("Correct days, from days.csv").click()
        expect(dialog.get_by_label("Date pattern of day")).to_have_value(pattern)
    assert console.page.locator("img[src=x]").count() == 0


def test_the_catalog_and_the_cards_follow_arriving_rows(server: Server, browser: Browser, console: Console) -> None:
    console.run("""
        create database p; create table p.readings (ts timestamp, a int);
        create stream s into p.sums as select _wstart, sum(a) from p.readings interval(1s);
        share table(1:0, [`a], [INT]) as common""")
    counts = [console.page.locator("#catalog button[class]", has_text=name) for name in ("readings", "common")]
    for entry in counts:
        expect(entry.locator("small")).to_have_text("0")
    console.show("Streams")
    writer = Console(console_rig.new_page(browser)).open(server)
    writer.run("insert into p.readings values (now, 1) (now + 1a, 2) (now + 2a, 3); insert into common values(1 2 3)")
    for entry in counts:
        expect(entry.locator("small")).to_have_text("3")
    # The buttons stay while only counts change.
    button = counts[1].element_handle()
    writer.run("insert into common values(4)")
    writer.page.close()
    expect(counts[1].locator("small")).to_have_text("4")
    expect(console.page.locator('.node[data-name="p.readings"] .counts')).to_have_text("3 rows")
    expect(console.page.locator('.node[data-name="p.readings"] .rate')).to_contain_text("rows/s")
    assert button.evaluate("button => button.isConnected")


def choose_file(console: Console, name: str, content: bytes) -> Locator:
    console.page.locator("#show-import").click()
    dialog = console.page.locator("#list")
    dialog.locator("[type=file]").set_input_files({"name": name, "mimeType": "text/csv", "buffer": content})
    return dialog


def test_an_import_is_stored_and_the_next_file_is_appended(server: Server, console: Console) -> None:
    dialog = choose_file(console, "sales.csv", b"day,code,qty\n2024-05-31,A7,1\n")
    dialog.get_by_label("Import into").select_option("a new stored table")
    dialog.get_by_label("Partition by").select_option("day")
    expect(dialog.locator(".script")).to_contain_text('createPartitionedTable(db, imported, "sales", "day")')
    shown = dialog.locator(".script").text_content()
    console.button("Make the table").click()
    expect(console.results).to_contain_text("Inserted 1 row into sales.")
    assert shown and shown in console.editor.input_value()

    server.stop()
    console.open(server.start())
    expect(console.page.locator("#catalog")).to_contain_text("sales")
    choose_file(console, "sales.csv", b"qty,code,day\nmany,600104,2024-06-01\n")
    dialog.get_by_label("Import into").select_option("a new stored table")
    expect(dialog).to_contain_text("has a table `sales` already")
    expect(console.button("Make the table")).to_be_disabled()
    dialog.get_by_label("Import into").select_option("dfs://imports/sales")
    expect(dialog).to_contain_text("turns 1 value into null")
    console.button("Append the rows").click()
    expect(cells(console, "last")).to_have_text(["2", "2024.06.01", "600104", ""])


def test_the_destination_of_a_wide_import_is_visible_and_takes_a_key(console: Console) -> None:
    console.page.set_viewport_size({"width": 1366, "height": 768})
    header = ",".join(f"c{index}" for index in range(24))
    rows = "".join(f"7{f',{value}' * 23}\n" for value in (1, 2))
    dialog = choose_file(console, "wide.csv", f"{header}\n{rows}".encode())
    expect(dialog.get_by_label("Import into")).to_be_in_viewport(ratio=1)
    dialog.get_by_label("Import into").select_option("a new stored table")
    dialog.get_by_label("Key").select_option("c0")
    expect(dialog.locator(".script")).to_contain_text('primaryKey=["c0"]')
    for part in [dialog.get_by_label("Type of c0"), dialog.locator(".script"), console.button("Make the table")]:
        expect(part).to_be_in_viewport(ratio=1)
    console.button("Make the table").click()
    expect(console.results).to_contain_text("into wide.")
    console.wait()
    console.run('exec c1 from loadTable("dfs://imports", "wide")')
    expect(console.results).to_have_text("[2]")


def test_a_result_switches_to_a_chart_that_fits_its_pane(console: Console) -> None:
    console.run("t = table(09:00m + 0..99 as time, take(`a`b, 100) as k, 0..99 as price, 100..199 as qty); t")
    console.button("Chart").click()
    chart = console.results.locator(".chart svg")
    expect(chart.locator("polyline")).to_have_count(2)
    expect(console.results.locator(".grid")).to_be_hidden()
    console.page.get_by_label("Values of the chart").select_option("all columns")
    expect(chart.locator("polyline")).to_have_count(4)
    for width, height in [(1366, 768), (900, 900)]:
        console.page.set_viewport_size({"width": width, "height": height})
        room = console.results.evaluate("pane => pane.offsetWidth") - 32
        expect(chart).to_have_attribute("viewBox", re.compile(f"^0 0 {room} "))
        assert console.results.evaluate("pane => pane.scrollHeight <= pane.clientHeight")
    drawn = chart.element_handle()
    console.page.locator("#refresh select").select_option("every second")
    drawn.wait_for_element_state("hidden")
    expect(chart.locator("polyline")).to_have_count(4)
    console.button("Grid").click()
    expect(cells(console).last).to_be_visible()
    console.run("plot(t.price)")
    expect(console.results.locator(":scope > .chart svg")).to_have_attribute("viewBox", re.compile(f"^0 0 {room} "))


def test_child_tables_fold_under_their_super_table(console: Console) -> None:
    console.run_example("Write TDengine's SQL")
    tables = console.page.locator("#catalog .table span")
    expect(tables).to_have_text(["meters", "quarters"])
    console.button("2 child tables").first.click()
    expect(tables).to_have_text(["meters", "m1", "m2", "quarters"])
    console.button("2 child tables").first.click()
    console.page.get_by_label("Find a table").fill("m2")
    expect(tables).to_have_text(["m2"])


def test_csv_can_have_iso_dates(console: Console) -> None:
    console.run("table([2024.03.15] as day)")
    console.page.get_by_label("ISO 8601").check()
    with console.page.expect_download() as download:
        console.button("Save as CSV").click()
    assert download.value.path().read_text() == "day\n2024-03-15\n"
