import Testing
import WeirSyntax

/// Texts that mean something else in a statement on time-series tables.
struct SeriesTextTests {
  private func parse(_ text: String, name: String = "test", usesDatabase: Bool = true) -> ParsedUnit {
    var options = ParserOptions(.withoutSession)
    options.timeSeries.isDatabaseInUse = usesDatabase
    options.timeSeries.isVariable = { $0 == "mine" }
    return parseUnit(SourceText(name: name, text: text), options: options)
  }

  private func shown(_ unit: ParsedUnit) -> String {
    (unit.diagnostics.map(\.message) + unit.unit.statements.map(TreePrinter().text)).joined(separator: "; ")
  }

  @Test(arguments: [
    ("select a from t where a > 1--2", "select a from t where a > 1"),
    ("select a from mine where a > 1--2", "select a from mine where a > 1 - -2"),
    ("select a from t\nx = 1--2", "select a from t; x = 1 - -2"),
    ("select a from t\nstart = 1--2", "select a from t; start = 1 - -2"),
    ("f(select a from t) + 1--2", "f(select a from t) + 1 - -2"),
    ("select a from mine where a > 1\n- 2", "select a from mine where a > 1 - 2"),
    ("select a from mine where a in \"x\"\"y\"", "select a from mine where a in \"x\" \"y\""),
    ("select a >> t.b from t", "select a >> t . b from t"),
  ])
  func readsAs(text: String, plain: String) {
    #expect(parse(plain, usesDatabase: false).diagnostics.isEmpty)
    #expect(shown(parse(text)) == shown(parse(plain, usesDatabase: false)))
  }

  @Test func dashesOpenACommentEverywhereInAnSQLFile() {
    #expect(shown(parse("x = 1--2", name: "a.SQL", usesDatabase: false)) == "x = 1")
  }

  @Test(arguments: [
    ("create stream s into o as\n select ts, v from t", true),
    ("create stream s into o as select ts, v from t;", false),
    ("create stream s into o as select ts, v from t\n", false), ("create view v as select a from t -- all", true),
    ("delete from t where ts < 5", true), ("delete from mine where a < 5", true), ("select a from t", true),
    ("update mine set a = 1 where a < 5", true), ("update mine set a = 1 where a < 5\n", false),
    ("select a from t\\G", false), ("exec a from t", false), ("select a from mine", false),
    ("select a\nfrom t", true), ("select a\nfrom mine", false), ("select a\nfrom t\nx = 1", false),
  ])
  func waitsForItsSemicolon(text: String, waits: Bool) { #expect((parse(text).openEnd != nil) == waits) }

  @Test func commentsDoNotCutStreamedText() {
    let statements = [
      "create table t (a int, --it's; one\n b int);", "select a -- it's; two\nfrom t;", "x = 1--2;", "use d;",
      "\n--it's\nselect a--it's\nfrom t;",
    ]
    var splitter = StatementSplitter()
    #expect(splitter.take(statements.joined().utf8).map { String(decoding: $0.bytes, as: UTF8.self) } == statements)
  }
}
