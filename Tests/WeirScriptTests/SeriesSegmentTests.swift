import TestSamples
import Testing
import WeirHost
import WeirRuntime

/// Time-series tables whose rows are in segments answer as those whose rows are all in memory.
@Suite struct SeriesSegmentTests {
  private typealias Life = SeriesJournalTests.Life

  private static let definitions = """
    create database d duration 100s; use d;
    create stable st (ts timestamp, a int, b double, c varchar(8)) tags (g int);
    create table u0 using st tags (0) u1 using st tags (1) u2 using st tags (1) u3 using st tags (null);
    create table keyed (ts timestamp, k varchar(4) primary key, a int);
    create stream s1 into o1 as select _wstart, count(*) n, sum(a) a, avg(b) b, last(c) c from st
      partition by tbname interval(10s);
    create stream s2 trigger window_close watermark 5s into o2 as select _wstart, count(*) n, max(b) b from st
      where a > 2 partition by g interval(20s) sliding(5s);
    create stream s3 into o3 as select _wstart, count(*) n, min(a) a from st partition by c interval(30s);
    create stream s4 into o4 as select _wstart, sum(n) n from o1 interval(60s);
    create stream s5 into o5 as select ts, a * 2 a from st where a > 6;
    create stream s6 into o6 as select _wstart, count(*) n from st partition by tbname session(ts, 3s);
    """

  private static let tables =
    ["select *, tbname from st", "select * from keyed", "select * from u1 where ts between 50000 and 150000"]
    + (1...6).map { "select *, tbname from o\($0) order by tbname, 1" }

  /// `FROM` is the table, or a subquery of it, whose rows are aggregated by the window stores of streams.
  private static let aggregates = [
    "select count(*), count(c), sum(a), avg(b), min(a), max(b), spread(a), round(stddev(b), 9) from FROM",
    "select tbname, count(*), first(a), last(c), last_row(b) from FROM partition by tbname",
    "select g, last_row(a), ts from FROM where g >= 0 and ts < 200000 group by g",
    "select c, count(*), max(a), ts, b from FROM where b > 1 group by c",
    "select _wstart, count(*), sum(b), min(b), c from FROM where tbname != 'u2' interval(25s)",
    "select _wstart, a, avg(b), round(var_samp(a), 9) from FROM partition by a interval(40s) sliding(10s)",
    "select _wstart, last(a) from FROM where ts >= 20000 and ts < 250000 partition by g interval(15s) fill(prev)",
    "select ts, a, c from FROM order by c desc, a limit 7 offset 2",
    "select distinct c, g from FROM where a > 0",
  ]

  private struct Statements {
    var random: SeededRandom
    var clock = 0

    mutating func below(_ count: Int) -> Int { Int(random.next(below: UInt64(count))) }

    mutating func time() -> Int {
      clock += below(3)
      return 1000 * (below(4) == 0 ? below(clock + 1) : clock)
    }

    mutating func row() -> String {
      let string = ["null", "''", "'x'", "'yy'"][below(4)]
      return "(\(time()), \(below(8) == 0 ? "null" : String(below(10))), \(Double(below(4000)) / 1000), \(string))"
    }

    mutating func next() -> String {
      let (table, start) = ("u\(below(4))", time())
      switch below(20) {
      case 0: return "delete from \(table) where ts >= \(start) and ts < \(start + 1000 * below(30))"
      case 1: return "delete from st where ts = \(start)"
      case 2: return "alter table \(table) set tag g = \(below(3))"
      case 3: return "insert into \(table) (ts, a) values (\(start), \(below(10)))"
      case 4, 5: return "insert into keyed values (\(start), 'k\(below(3))', \(below(9))) (\(start), 'k\(below(3))', 1)"
      case 6: return "delete from keyed where ts between \(start) and \(start + 5000)"
      case 7: return "flush database d"
      case 8: return below(3) == 0 ? "compact database d" : "flush database d"
      default: return "insert into \(table) values \((0..<1 + below(6)).map { _ in row() }.joined(separator: " "))"
      }
    }
  }

  @Test(arguments: 1...Sample.count(6, small: 1), [1500, 1 << 30]) func segmentsAnswerAsMemoryDoes(
    seed: Int, journalBytes: Int
  ) throws {
    let (disk, reference) = (MemoryDisk(), try Life(nil))
    var life: Life? = try Life(disk, journalBytes: journalBytes)
    var statements = Statements(random: SeededRandom(seed: UInt64(seed)))
    for one in [reference, life] { try one?.run(Self.definitions) }
    for step in 1...120 {
      let statement = statements.next()
      try life?.run(statement)
      if !statement.contains("database") { try reference.run(statement) }
      // Streams make the children of their targets when somebody reads, so both are read at the same steps.
      for one in [reference, life] where step % 3 == 0 || statement.contains("database") {
        try one?.run("show streams")
      }
      if step % 25 == 0 {
        life = nil
        life = try Life(disk, journalBytes: journalBytes)
        try life?.run("use d")
      }
      guard step % 30 == 0, let life else { continue }
      for query in Self.tables { #expect(try life.all(query) == reference.all(query), "step \(step): \(query)") }
      for query in Self.aggregates {
        let expected = try reference.all(query.replacing("FROM", with: "(select *, tbname from st)"))
        #expect(try life.all(query.replacing("FROM", with: "st")) == expected, "step \(step): \(query)")
      }
    }
    #expect(try disk.list("/home/series").contains { $0.hasSuffix(".segment") })
  }

  /// With enough rows for several threads, and for blocks that their bounds exclude.
  @Test func largeTablesAnswerAsScriptTablesDo() throws {
    let life = try Life(nil)
    try life.run(
      """
      create database d duration 100s; use d; create stable st (ts timestamp, a int, b double) tags (g int);
      n = 120000; names = "u" + string(0..(n - 1) % 3)
      own = table(names as tbname, timestamp(0..(n - 1) * 2) as ts, rand(1000000, n) as a, rand(100000, n) \\ 8 as b)
      own[77777, `b] = NULL
      seriesTable(`st).append!(own); flush database d;
      delete from st where ts between 1000 and 9000;
      own = select * from own where ts < 1000 or ts > 9000
      """)
    for query in [
      "select a from FROM order by a desc limit 5", "select b from FROM order by b desc nulls first limit 3",
      "select b from FROM order by b nulls last limit 3", "select ts from FROM order by ts desc limit 2",
      "select count(*) n, sum(a) a, sum(b) b, max(b) m from FROM where a > 500",
    ] {
      let expected = try life.all(query.replacing("FROM", with: "own"))
      #expect(try life.all(query.replacing("FROM", with: "st")) == expected, "\(query)")
    }
  }

  private static let table = "create database d duration 1s; use d; create table t (ts timestamp, v int);"

  private static let flushes = [
    "insert into t values (1, 1) (2, 2) (1500, 3)", "flush database d", "insert into t values (2, 20) (3, 30)",
    "flush database d", "delete from t where ts = 1", "compact database d", "drop table t",
  ]

  /// Power fails at each step of flushes and a merge. Every statement that was done is there, and no file is left over.
  @Test func powerFailsAtEveryStep() throws {
    let options = Self.table.replacing("duration 1s", with: "duration 1s wal_level 2 wal_fsync_period 0")
    let expected = ["[]", "[1,2,3]", "[1,2,3]", "[1,20,30,3]", "[1,20,30,3]", "[20,30,3]", "[20,30,3]", "none"]
    for last in 1... {
      let disk = MemoryDisk()
      var count = 0
      try {
        let life = try Life(disk)
        try life.run(options)
        disk.inject(DiskFaults(lastChange: last))
        while count < Self.flushes.count, (try? life.run(Self.flushes[count])) != nil { count += 1 }
      }()
      let isWhole = disk.changeCount < last
      disk.losePower(seed: UInt64(last))
      let life = try Life(disk)
      let found = try life.shown("use d; show tables").contains("\nt") ? life.shown("exec v from t") : "none"
      #expect(expected[count...].prefix(2).contains(found), "step \(last): \(count) statements were done")
      try life.run("drop database d")
      #expect(try disk.list("/home/series").count { $0.contains(".") } == 1, "step \(last)")
      if isWhole { return }
    }
  }

  @Test func aDamagedOrMissingSegmentIsRefusedByName() throws {
    let disk = MemoryDisk()
    try Life(disk).run(
      """
      \(Self.table) insert into t values (1, 1) (2, 2); flush database d;
      create database other; create table other.t (ts timestamp, v int); insert into other.t values (1, 7);
      """)
    let path = "/home/series/1.segment"
    let bytes = try disk.contents(of: path)
    for place in -1..<bytes.count {
      var damaged = bytes
      if place >= 0 { damaged[place] ^= 0x04 }
      if place >= 0 { try disk.write(damaged, to: path) } else { try disk.remove(path) }
      let life = try Life(disk)
      #expect(try life.shown("exec v from other.t") == "[7]")
      let error = #expect(throws: (any Error).self, "byte \(place)") { try life.run("select * from d.t") }
      #expect(error.map { ScriptError($0, at: .none).text }?.contains(path) == true, "byte \(place)")
    }
  }

  /// Replay needs the segment for the late row. The journal keeps that row until the file is back.
  @Test func aSegmentThatReplayNeedsRefusesOnlyItsDatabase() throws {
    let disk = MemoryDisk()
    try Life(disk).run(
      """
      create database other; create table other.t (ts timestamp, v int);
      \(Self.table) insert into t values (1, 1) (3, 3); flush database d; insert into t values (1, 10) (2, 2);
      """)
    let path = "/home/series/1.segment"
    let bytes = try disk.contents(of: path)
    try disk.remove(path)
    try {
      let life = try Life(disk, journalBytes: 1)
      #expect(try life.shown("insert into other.t values (1, 7); exec v from other.t") == "[7]")
      let error = #expect(throws: (any Error).self) { try life.run("select * from d.t") }
      #expect(error.map { ScriptError($0, at: .none).text }?.contains(path) == true)
    }()
    try disk.write(bytes, to: path)
    #expect(try Life(disk).shown("[exec v from d.t, exec v from other.t]") == "([10,2,3],[7])")
  }

  @Test func aFlushOnAFullDiskLosesNothing() throws {
    let disk = MemoryDisk()
    try {
      let life = try Life(disk)
      try life.run("\(Self.table) insert into t values (1, 1) (2000, 2)")
      disk.inject(DiskFaults(capacityBytes: disk.usedBytes + 150))
      #expect(throws: (any Error).self) { try life.run("flush database d") }
      disk.inject(DiskFaults())
      try life.run("insert into t values (3, 3); flush database d")
    }()
    #expect(try Life(disk).shown("exec v from d.t") == "[1,3,2]")
  }

  @Test func aReaderGoesOnBesideAWriterThatMerges() throws {
    let disk = MemoryDisk()
    let (writer, reader) = (try Life(disk), try Life(disk, isReadOnly: true))
    try writer.run(Self.table)
    for count in 1...10 {
      try writer.run("insert into t values (\(count), 1); \(count % 3 == 0 ? "compact" : "flush") database d")
      #expect(try reader.shown("exec sum(v) from d.t") == "\(count)")
    }
  }

  @Test func keepRemovesSegmentsAndLeavesStreamsAlone() throws {
    let disk = MemoryDisk()
    let life = try Life(disk)
    try life.run(
      """
      create database totals; create database d keep 2h duration 1h; use d; create table t (ts timestamp, v int);
      create stream s into totals.o as select _wstart, sum(v) v from t interval(1m);
      insert into t values (now - 90m, 1) (now, 2); flush database d;
      """)
    func segmentCount() throws -> Int { try disk.list("/home/series").count { $0.hasSuffix(".segment") } }
    #expect(try segmentCount() == 2)
    #expect(try life.shown("sleep(3600000); exec v from t") == "[2]")
    #expect(try life.shown("insert into t values (now, 3); exec v from totals.o") == "[1,2,3]")
    #expect(try segmentCount() == 1)
  }
}

extension SeriesJournalTests.Life {
  /// All rows of a query, with all digits.
  fileprivate func all(_ query: String) throws -> String { try shown("rows = \(query); toStdJson(rows)") }
}
