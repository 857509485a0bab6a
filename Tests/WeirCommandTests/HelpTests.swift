import TestSamples
import Testing
import Weir
import WeirCommand
import WeirHost

/// `.help`, `.search`, `.manual`, and the commands that list streams.
@Suite struct HelpTests {
  private func output(_ lines: String) throws -> String {
    let sandbox = try Sandbox()
    try sandbox.disk.write(Array(lines.utf8), to: sandbox.path + "/input")
    return try sandbox.run("weir < input")
  }

  @Test func theShellGetsTheAnswersOfThePrompt() throws {
    let sandbox = try Sandbox()
    let function: String = try output(".help mavg")
    #expect(function.hasPrefix("mavg("))
    #expect(try sandbox.run("weir help mavg") == function)
    #expect(try sandbox.run("weir -c '.help mavg'") == function)
    #expect(try sandbox.run("weir help context by") == output(".help context by"))
    #expect(try sandbox.run("weir manual testing#simulated-time") == output(".manual testing#simulated-time"))
    #expect(try sandbox.run("weir help mavgg 2>&1; echo $?").hasSuffix("did you mean `mavg`?\n1\n"))
  }

  @Test func theShellExplainsCommandsToo() throws {
    let sandbox = try Sandbox()
    #expect(try sandbox.run("weir help") == helpText)
    #expect(try sandbox.run("weir help serve") == sandbox.run("weir serve --help"))
    let both: String = try sandbox.run("weir help backup")
    #expect(try both.hasPrefix(sandbox.run("weir backup --help")) && both.hasSuffix(output(".help backup")))
  }

  @Test func knowsTheWordsOfBothDialects() throws {
    let words = [
      "create database", "CREATE  STABLE", "stable", "tags", "tbname", "_wstart", "partition by", "fill", "watermark",
      "session", "state_window", "show", "assert", "@testing", "use",
    ]
    let text = try output(words.map { ".help \($0)\n" }.joined())
    #expect(!text.contains("weir: "))
    #expect(text.contains("use FOLDER::MODULE") && text.contains("use DATABASE"))
  }

  @Test(
    arguments: [
      ("ohlc", "bar"), ("candlestick", "plot"), ("minute bars", "bar"), ("tumbling", "createTimeSeriesEngine"),
      ("fail-over", "haStreamTable"), ("stream window", "createTimeSeriesEngine"), ("join", "wj"), ("K线", "plot"),
      ("drop duplicates", "isDuplicated"), ("hourly average", "bar"), ("how do I rename a column", "rename!"),
    ].sampled(every: 8))
  func aSubjectFindsItsFunctions(query: String, function: String) throws {
    // An indented line continues a summary.
    let lines = try output(".search \(query)").split(separator: "\n").filter { !$0.hasPrefix(" ") }
    let names = lines.prefix(10).map { $0.trimmingPrefix(".help ").prefix { $0 != " " } }
    #expect(names.contains(function[...]))
  }

  @Test(
    arguments: ["permission", "write-ahead log", "backpressure", "predicate pushdown", "Hive partitioning"].sampled(
      every: 3))
  func aStandardTermFindsASectionOfTheManual(term: String) throws {
    #expect(try output(".search \(term)").split(separator: "\n").contains { $0.hasPrefix(".manual ") })
  }

  @Test(
    arguments: [
      ("remove duplicates", "cleaning#remove"), ("how to skip bad lines", "cleaning#skip"), ("cron", "pipelines"),
      ("hourly average", "pandas-and-sql#hourly"),
    ].sampled(every: 4))
  func anEverydayPhraseFindsItsGuideFirst(query: String, address: String) throws {
    let first: Substring? = try output(".search \(query)").split(separator: "\n").first { $0.hasPrefix(".manual ") }
    #expect(first?.hasPrefix(".manual " + address) == true)
  }

  /// No entry has all words of these phrases as they are written.
  @Test(arguments: [
    ("top 3 per group", ".manual queries#the-top-rows-of-each-group"), ("storing my tables", ".manual keeping-data"),
    ("Renamed xyzzy columns?", ".help rename!"), ("rolling_max", ".help mmax"),
    ("delete a stored table", ".help dropTable"), ("replace value with null", ".help nullIf"),
    ("list child tables", ".help show"),
  ]) func aPhraseIsRankedByItsWords(query: String, entry: String) throws {
    let entries: [Substring] = try output(".search \(query)").split(separator: "\n").filter { $0.hasPrefix(".") }
    #expect(entries.prefix(3).contains { $0.hasPrefix(entry) }, "\(entries)")
    #expect(!entries.prefix(3).contains(".help restoreTable"))
  }

  @Test(
    arguments: [
      ("where windows begin", "streams#where-windows-begin"), ("weekly sum", "pandas-and-sql"),
      ("percent of total", "pandas-and-sql"), ("device name in stream target", "create-stream#one-result-table"),
      ("cgroup by", "select#cgroup-by"), ("select clauses", "select"), ("dropTable", "keeping-data"),
      ("session window engine example", "engines#session"), ("replay recorded rows", "engines#replay"),
      ("change create stream", "create-stream#changing-a-stream"), ("_wend session", "create-stream#the-end-of-a"),
      ("query without a table dialect", "language#"), ("arrow types", "reference/python#arrows-types"),
    ].sampled(every: 6))
  func aSubjectIsAmongTheFirstSections(query: String, address: String) throws {
    let found: [Substring] = try output(".search \(query)").split(separator: "\n").filter { $0.hasPrefix(".manual ") }
    #expect(found.prefix(2).contains { $0.hasPrefix(".manual " + address) }, "\(found)")
  }

  @Test func aPageShowsTheWordsOfItsLinksAndThenTheirAddresses() throws {
    let text: String = try output(".manual reference/graphs\n.manual backups")
    #expect(text.contains("limits of stream graphs and of changing them.\n"))
    #expect(text.contains("\nSee also: graphs, changing-graphs") && text.contains("reference/recovery#backups"))
    #expect(!text.contains("](") && !text.contains("**"))
  }

  @Test func noPageShowsTheTargetOfALink() {
    let prose = ManualSection.all.sampled(every: 10).flatMap { ManualText([$0]).lines }.filter { !$0.isCode }
    #expect(prose.count > 100)
    #expect(prose.map(\.text).filter { $0.contains(".md)") || $0.contains(".md#") || $0.contains("](#") } == [])
  }

  @Test func describesParametersBeforeTheExample() throws {
    let parts = try output(".help createTimeSeriesEngine").split(separator: "\nParameters:\n")
    try #require(parts.count == 2)
    let described = parts[1].split(separator: "\nExample:\n")[0]
    #expect(["dummyTable", "updateTime", "acceptedDelay"].filter { !described.contains($0) } == [])
    #expect(parts[1].contains("\n  //> "))
  }

  @Test func subjectsNameFunctionsThatExist() {
    let known = Set(LanguageCatalog.declarations.map(\.name) + LanguageTopic.all.map(\.name))
    let named = FunctionSearch.subjects.flatMap { $0.functions.split(separator: " ") }
    #expect(named.filter { !known.contains(String($0)) } == [])
  }

  @Test func countsUnbuiltFunctionsLast() throws {
    let text = try output(".search cluster")
    #expect(text.contains("\n.manual clusters\n") && !text.contains("(documented"))
    #expect(text.split(separator: "\n").last?.contains("more functions are documented and not built") == true)
  }

  /// A new page must be added to `Sources/Command/CManual/pages.c`.
  @Test func theExecutableHasEveryPageOfTheManual() throws {
    let (disk, folder) = (LocalDisk(), FilePath.parent(of: #filePath) + "/../../docs")
    let names: [String] = try ["", "reference/"].flatMap { part in
      try disk.list(folder + "/" + part).map { part + $0 }
    }
    for name in names where name.hasSuffix(".md") && !["reference.md", "README.md"].contains(name) {
      let lines = ManualSection.all.filter { $0.page + ".md" == name }.flatMap(\.lines)
      let isSame = try lines.joined(separator: "\n").utf8.elementsEqual(disk.contents(of: "\(folder)/\(name)"))
      #expect(isSame, "\(name)")
    }
  }

  @Test func listsStreamsEnginesAndSubscriptions() throws {
    let text = try output(
      """
      share streamTable(1:0, `time`v, [TIMESTAMP, INT]) as ticks
      createTimeSeriesEngine("bars", 10, 10, <sum(v)>, ticks, table(1:0, `time`v, [TIMESTAMP, LONG]), `time)
      subscribeTable(tableName=`ticks, actionName=`watch, handler=def(msg) { select * from msg })
      insert into ticks values(now(), 1)
      create database power; use power; create table d (ts timestamp, v int);
      create stream sums into o as select _wstart, sum(v) from d interval(1m);
      .streams
      .subs
      """)
    for part in ["\nticks ", "\nbars ", "\nsums   power", "\nlocal8848 ticks     watch ", "\nticks/watch: a query"] {
      #expect(text.contains(part), "\(text)")
    }
  }

  @Test func aShortenedTableTellsItsSizeOnStandardError() throws {
    let text = try Sandbox().run("weir -c 'table(1..100 as a); table(1..30 as a)' 2>&1 >/dev/null")
    #expect(text == "weir: 30 of 100 rows are shown; `--mode console` shows all\n")
  }
}
