import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// Time-series databases in a home directory whose disk fails, or loses its power, at every step.
@Suite struct SeriesJournalTests {
  private static let definitions = [
    "create database d OPTIONS; use d;",
    "create stable st (ts timestamp, a int, b double, c varchar(10)) tags (g int, h varchar(8));",
    "create table t1 using st tags (1, 'x') t2 using st tags (2, null);",
    "create table plain (ts timestamp, a int);",
    "create stream s1 into o1 as select _wstart, count(*), sum(a), avg(b), last(c) from st partition by tbname interval(10s);",
    "create stream s2 trigger window_close watermark 2s into o2 as select _wstart, count(*), min(b), stddev(a) from st interval(10s) sliding(5s);",
    "create stream s3 into o3 subtable(concat('x-', tbname)) as select _wstart, _wend, count(*), first(c) from st partition by tbname session(ts, 3s);",
    "create stream s4 ignore expired 1 into o4 as select _wstart, max(a), count(*) from st interval(5s) fill(prev);",
    "create stream s5 ignore update 1 into o5 as select _wstart, max(n) from o1 interval(20s);",
    "create stream s6 into o6 as select ts, a * 2 twice from plain where a > 1;",
    "create stream s7 into o7 as select _irowts, interp(a) from plain every(2s) fill(linear);",
    "create stream s8 interval(10s) sliding(10s) from st partition by tbname into o8 as select _twstart, count(*), sum(a) from %%trows;",
  ].map { $0.replacing("max(n)", with: "max(`count(*)`) n") }

  private static let changes = [
    "insert into t1 values (1000, 1, 0.5, 'one') (4000, 2, 1.5, '') t2 values (2000, 3, 0.25, null);",
    "insert into plain values (1000, 1) (5000, 9);",
    "insert into t3 using st tags (3, 'new') values (12000, 4, 2, 'late');",
    "insert into t1 values (3000, 5, 7.5, 'between') (4000, 6, null, 'again');",
    "pause stream s3;",
    "insert into t2 (ts, b) values (2000, 8) (22000, 9);",
    "alter table st add column d bigint;",
    "insert into t1 values (23000, 7, 1, 'x', 77) (31000, 8, 2, 'y', null);",
    "resume stream s3;",
    "delete from st where ts >= 3000 and ts < 13000;",
    "alter table t1 set tag g = 9;",
    "insert into plain values (9000, 3) (1000, 5);",
    "drop stream s6;",
    "insert into t1 values (15000, 1, 3, 'z', 1);",
  ]

  /// One life of a process, which ends with this object.
  final class Life {
    private let session: SessionContext
    private let shown = Shown()

    convenience init(_ disk: MemoryDisk?, journalBytes: Int = 1 << 30, isReadOnly: Bool = false) throws {
      let host = Host.simulated(seed: 1, disk: disk ?? MemoryDisk())
      try self.init(on: host, home: disk.map { _ in "/home" }, journalBytes: journalBytes, isReadOnly: isReadOnly)
    }

    init(on host: Host, home: String? = "/home", journalBytes: Int, isReadOnly: Bool = false) throws {
      let configuration = try Configuration("timeSeriesJournalSize=\(journalBytes)", path: "")
      var settings = SiteSettings(home: home, isReadOnly: isReadOnly, configuration: configuration)
      settings.notify = { _ in }
      session = SessionContext(
        at: Site(on: host, settings: settings), catalog: LanguageCatalog.functions, output: shown)
    }

    /// False for a process that ends without its last steps.
    var endsNormally = true

    deinit { _ = session.asTask { session.site.services.finish(isWanted: endsNormally) } }

    func run(_ script: String) throws { try session.run(script, name: "run") }

    /// What a script shows last.
    func shown(_ script: String) throws -> String {
      try run(script)
      return shown.texts.last ?? ""
    }

    /// Everything that a script can see of the databases. The order of tables that streams make depends on who reads.
    func everything() throws -> [String] {
      shown.texts = []
      try run("show user databases")
      guard shown.texts[0].contains("d"), shown.texts[0].split(separator: "\n").count > 2 else { return [] }
      try run("use d; show tables; show streams; show stables;")
      for name in ["st", "plain", "o1", "o2", "o3", "o4", "o5", "o6", "o7", "o8"] {
        do {
          let order = name == "plain" ? "ts" : "tbname, \(["st", "o6"].contains(name) ? "ts" : "1")"
          try run("select *\(name == "plain" ? "" : ", tbname") from \(name) order by \(order)")
        } catch { shown.texts.append("no \(name)") }
      }
      return shown.texts.map { $0.split(separator: "\n").sorted().joined(separator: "\n") }
    }
  }

  private final class Shown: OutputSink {
    var texts: [String] = []
    func show(_ value: borrowing Cell, in session: SessionContext) throws {
      texts.append(try ConsoleDisplay.text(value))
    }
    func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
  }

  private static func statements(_ options: String) -> [String] {
    definitions.map { $0.replacing("OPTIONS", with: options) } + changes
  }

  /// What there is after each statement, and before the first one, when nothing fails.
  private static func expected(_ options: String) throws -> [[String]] {
    let statements = statements(options)
    return try (0...statements.count).map { count in
      let life = try Life(nil)
      for statement in statements[..<count] { try life.run((count > 0 ? "" : "") + statement) }
      return try life.everything()
    }
  }

  /// Runs statements until the disk refuses one.
  /// - Returns: how many were done.
  private static func run(_ disk: MemoryDisk, _ statements: [String], from first: Int, journalBytes: Int) -> Int {
    var count = first
    do {
      let life = try Life(disk, journalBytes: journalBytes)
      if first > 0 { try life.run("use d") }
      while count < statements.count {
        try life.run(statements[count])
        count += 1
      }
    } catch {
      // The machine has stopped.
    }
    return count
  }

  struct Failure: Sendable, CustomTestStringConvertible {
    let losesPower: Bool
    let options: String
    let journalBytes: Int
    var testDescription: String { "\(losesPower ? "power" : "kill") \(options) \(journalBytes)" }

    static let all = [
      Failure(losesPower: false, options: "", journalBytes: 1 << 30),
      Failure(losesPower: false, options: "", journalBytes: 2000),
      Failure(losesPower: true, options: "wal_level 2 wal_fsync_period 0", journalBytes: 1 << 30),
      Failure(losesPower: true, options: "wal_level 2 wal_fsync_period 0", journalBytes: 2000),
      Failure(losesPower: true, options: "", journalBytes: 1 << 30),
    ]
  }

  /// After a failure at any step there is what some of the statements did, all of those that were done among them. The
  /// others bring everything to the same end.
  @Test(arguments: Failure.all) func theProcessEndsAtEveryStep(failure: Failure) throws {
    let statements = Self.statements(failure.options)
    let expected = try Self.expected(failure.options)
    let whole = MemoryDisk()
    whole.inject(DiskFaults())
    #expect(Self.run(whole, statements, from: 0, journalBytes: failure.journalBytes) == statements.count)
    let steps = whole.changeCount
    let keepsAll = !failure.losesPower || !failure.options.isEmpty
    for last in faultSteps(through: steps) {
      let disk = MemoryDisk()
      disk.inject(DiskFaults(lastChange: last))
      let count = Self.run(disk, statements, from: 0, journalBytes: failure.journalBytes)
      if failure.losesPower { disk.losePower(seed: UInt64(last)) } else { disk.inject(DiskFaults()) }
      let found = try Life(disk).everything()
      let place = try #require(
        expected.indices.last { expected[$0] == found && $0 <= count + 1 && (!keepsAll || $0 >= count) },
        "step \(last) of \(steps): \(count) statements were done, and there is \(found)")
      #expect(Self.run(disk, statements, from: place, journalBytes: failure.journalBytes) == statements.count)
      #expect(try Life(disk).everything() == expected[statements.count], "step \(last) of \(steps)")
    }
  }

  /// A statement that the disk refuses has done nothing, and later ones are taken where the disk takes them.
  @Test(arguments: [1 << 30, 2000]) func theDiskRefusesEveryChange(journalBytes: Int) throws {
    let statements = Self.statements("")
    let expected = try Self.expected("")
    let whole = MemoryDisk()
    whole.inject(DiskFaults())
    _ = Self.run(whole, statements, from: 0, journalBytes: journalBytes)
    for failing in faultSteps(through: whole.changeCount) {
      let disk = MemoryDisk()
      disk.inject(DiskFaults(failingChange: failing))
      var count = Self.run(disk, statements, from: 0, journalBytes: journalBytes)
      disk.inject(DiskFaults())
      let found = try Life(disk).everything()
      count = try #require(
        expected.indices.last { expected[$0] == found && ($0 == count || $0 == count + 1) },
        "change \(failing): \(found)")
      #expect(Self.run(disk, statements, from: count, journalBytes: journalBytes) == statements.count)
      #expect(try Life(disk).everything() == expected[statements.count], "change \(failing)")
    }
  }

  /// Statements find the functions and variables that they had, and are refused where these cannot be kept.
  @Test(arguments: [1 << 30, 200]) func scriptsAreKept(journalBytes: Int) throws {
    let disk = MemoryDisk()
    try {
      let life = try Life(disk, journalBytes: journalBytes)
      try life.run(
        """
        class C { k :: INT
          def C() { k = 1 }
          def get() { return k } }
        def load(x) { return C().get() + x }
        """)
      try life.run("create database q; use q; create table zz (ts timestamp, load int)")
      try life.run("create table a (ts timestamp, v int)")
      try life.run("none = array(INT, 0); some = set([2, 3]); f = x -> x + 1; many = 0..10000; v = (1, `a)")
      try life.run("create stream s1 into t1 as select ts, load(v) z from a where v not in none")
      try life.run("create view w1 as select load(v) z from a where v in some")
      for wrong in ["select ts, f(v) z from a", "select ts, v from a where v in many"] {
        let error = #expect(throws: (any Error).self) { try life.run("create stream s2 into t2 as \(wrong)") }
        #expect(error.map { ScriptError($0, at: .none).text }?.contains("cannot be kept") == true, "\(wrong)")
      }
      try life.run("insert into a values (1000, 1) (2000, 2)")
    }()
    let life = try Life(disk)
    try life.run("use q; insert into a values (3000, 3)")
    #expect(try life.shown("exec z from t1") == "[2,3,4]")
    #expect(try life.shown("exec z from w1") == "[3,4]")
    #expect(try life.shown("exec count(*) from zz") == "0")
  }

  /// A large image is written by a thread of its own. The next process has the rows that came meanwhile, too.
  @Test func statementsGoOnWhileAnImageIsWritten() throws {
    let disk = MemoryDisk()
    func write(from first: Int, _ life: Life) throws {
      for part in first..<first + 4 {
        try life.run(
          "w.append!(table(2024.01.01T00:00:00.000 + \(part)00000 + 0..99999 as ts, 0..99999 as a, 0..99999 / 7.0 as b))"
        )
        try life.run("insert into t values (\(part + 1), \(part), 0.5)")
        if part % 2 == 1 { try life.run("sleep(10)") }
      }
    }
    try {
      let life = try Life(disk, journalBytes: 1 << 20)
      try life.run("create database d; use d; create table t (ts timestamp, a int, b double); w = seriesTable(`t)")
      try write(from: 1, life)
    }()
    let life = try Life(disk)
    try life.run("use d; w = seriesTable(`t)")
    try write(from: 5, life)
    let text = try life.shown("select count(*), sum(a) from t")
    #expect(text.contains("800008") && text.contains("39999600036"))
  }

  /// A journal with a wrong byte is refused by name and place, whatever the byte is.
  @Test func damageIsTold() throws {
    let disk = MemoryDisk()
    let statements = Self.statements("")
    #expect(Self.run(disk, statements, from: 0, journalBytes: 1 << 30) == statements.count)
    let whole = try Life(disk).everything()
    let path = "/home/series/journal0.log"
    let bytes = try disk.contents(of: path)
    let end = (bytes.lastIndex { $0 != 0 } ?? 0) + 1
    for place in stride(from: 0, to: end, by: 97) {
      var damaged = bytes
      damaged[place] ^= 0x10
      try disk.write(damaged, to: path)
      do {
        // Between two records there may be a byte that means nothing.
        #expect(try Life(disk).everything() == whole, "byte \(place) of \(end)")
      } catch {
        #expect("\(error)".contains(path) && "\(error)".contains("damaged"), "byte \(place): \(error)")
      }
    }
  }
}
