import Testing
import WeirHost
import WeirRuntime

/// Opening a home gives the rows that were there, whatever computed them, or refuses and leaves the files alone.
@Suite struct SeriesRecoveryTests {
  private typealias Life = SeriesJournalTests.Life

  private static let table = "create database d; use d; create table m (ts timestamp, v int);"

  private func message(_ body: () throws -> Void) -> String {
    #expect(throws: (any Error).self, performing: body).map { ScriptError($0, at: .none).text } ?? ""
  }

  @Test(arguments: [1 << 30, 100]) func aDeleteKeepsItsRows(journalBytes: Int) throws {
    let disk = MemoryDisk()
    try Life(disk, journalBytes: journalBytes).run(
      """
      \(Self.table) insert into m values (1000, 1) (2000, 2) (3000, 3) (4000, 4) (5000, 5);
      limits = table([timestamp(2000)] as ts); share table([4000] as k) as other
      def last_one() { return exec max(k) from other }
      delete from m where ts < (exec min(ts) from limits);
      delete from m where ts = last_one();
      insert into m values (500, 0);
      """)
    #expect(try Life(disk).shown("exec v from d.m") == "[0,2,3,5]")
  }

  /// The function gives another value at each call, so a second call for a row would show.
  @Test(arguments: [1 << 30, 100], [true, false])
  func outputOfScriptsIsStored(journalBytes: Int, endsNormally: Bool) throws {
    let disk = MemoryDisk()
    let outputs = "use d; [exec z from o1, exec z from o2, exec z from o3]"
    let before = try {
      let life = try Life(disk, journalBytes: journalBytes)
      life.endsNormally = endsNormally
      try life.run(
        """
        def noisy(x) { sleep(1); return x + long(now()) % 100000 }
        \(Self.table)
        create stream s1 into o1 as select ts, noisy(v) z from m;
        create stream s2 into o2 as select _wstart, sum(noisy(v)) z, count(*) n from m interval(10s);
        create stream s3 interval(10s) sliding(10s) from m into o3 as select _twstart, sum(noisy(v)) z from %%trows;
        insert into m values (1000, 1) (2000, 2) (12000, 3);
        """)
      return try life.shown(outputs)
    }()
    let life = try Life(disk)
    #expect(try life.shown("sleep(777); \(outputs)") == before)
    try life.run("insert into m values (13000, 4) (21000, 5)")
    #expect(try life.shown("exec n from o2") == "[2,2,1]")
    #expect(try life.shown("exec count(*) from o3") == "2")
  }

  @Test func openingCallsNoFunction() throws {
    let disk = MemoryDisk()
    let count = "getOrCreate(); exec count(*) from calls"
    let counter = "def getOrCreate() { if (!defined(`calls, SHARED)) share(table(1:0, [`n], [INT]), `calls) }"
    try Life(disk).run(
      """
      \(counter)
      def counted(x) { getOrCreate(); objByName(`calls).append!(table([size(x)] as n)); return x }
      \(Self.table) create stream s into o as select _wstart, sum(counted(v)) z from m interval(10s);
      insert into m values (1000, 1) (2000, 2);
      """)
    let life = try Life(disk)
    #expect(try life.shown("\(counter); use d; exec z from o") == "[3]")
    try life.run("getOrCreate()")
    #expect(try life.shown(count) == "0")
    #expect(try life.shown("insert into m values (3000, 4); exec z from o") == "[7]")
    #expect(try life.shown(count) == "1")
  }

  @Test func aJournalCutInsideItsImageIsRefused() throws {
    let disk = MemoryDisk()
    try Life(disk, journalBytes: 100).run(
      "\(Self.table) for (i in 0:300) runScript('create table t' + string(i) + ' (ts timestamp, v int)')")
    let name = try #require(try disk.list("/home/series").first { $0.hasPrefix("journal") })
    let path = "/home/series/\(name)"
    let cut = Array(try disk.contents(of: path).prefix(1024))
    try disk.write(cut, to: path)
    for isReadOnly in [false, true] {
      let text = message { try Life(disk, isReadOnly: isReadOnly).run("use d") }
      #expect(text.contains(path) && text.contains("ends within its image"))
    }
    #expect(try disk.contents(of: path) == cut)
  }

  @Test func aJournalOfANewerReleaseIsRefusedAsSuch() throws {
    let disk = MemoryDisk()
    try Life(disk).run(Self.table)
    let path = "/home/series/journal0.log"
    var bytes = try disk.contents(of: path)
    let mark = try #require(bytes.firstRange(of: Array("weirmap4".utf8)))
    bytes[mark.upperBound - 1] = UInt8(ascii: "9")
    try disk.write(bytes, to: path)
    #expect(message { try Life(disk).run("use d") }.contains("newer Weir"))
    #expect(try disk.contents(of: path) == bytes)
  }

  @Test func writesGoOnWhenAFullDiskHasRoomAgain() throws {
    let disk = MemoryDisk()
    try {
      let life = try Life(disk)
      try life.run("\(Self.table) create stream s into o as select _wstart, count(*) n from m interval(10s);")
      try life.run("insert into m values (1000, 1)")
      disk.inject(DiskFaults(capacityBytes: disk.usedBytes + 5))
      let text = message { try life.run("insert into m values (2000, 2)") }
      #expect(text.contains("journal0.log") && text.contains("No space"))
      #expect(try life.shown("exec n from o") == "[1]")
      disk.inject(DiskFaults())
      try life.run("insert into m values (3000, 3)")
    }()
    #expect(try Life(disk).shown("use d; [exec v from m, exec n from o]") == "([1,3],[2])")
  }

  /// The file is what two processes leave that end while they recover streams.
  @Test(arguments: ["replay.attempts", "output.attempts"], [1 << 30, 100])
  func streamsThatEndTheProcessAreHeld(file: String, journalBytes: Int) throws {
    let disk = MemoryDisk()
    try Life(disk).run(
      """
      \(Self.table) create stream s into o as select _wstart, count(*) n from m interval(10s);
      insert into m values (1000, 1); select * from o; insert into m values (2000, 2);
      """)
    try disk.write([0, 0], to: "/home/series/\(file)")
    try {
      let life = try Life(disk, journalBytes: journalBytes)
      #expect(try life.shown("use d; insert into m values (3000, 3); exec n from o") == "[1]")
      #expect(try life.shown("exec message from information_schema.ins_streams").contains("resume stream"))
    }()
    #expect(try Life(disk).shown("use d; resume stream s; exec n from o") == "[3]")
    #expect(try Life(disk).shown("use d; insert into m values (4000, 4); exec n from o") == "[4]")
  }

  @Test func rowsForADroppedTableAreRefused() throws {
    let disk = MemoryDisk()
    try {
      let life = try Life(disk)
      try life.run("\(Self.table) w = seriesTable(`m); w.tableInsert(timestamp(1), 1); drop table m;")
      #expect(message { try life.run("w.tableInsert(timestamp(2), 2)") }.contains("does not exist"))
      try life.run("create table m (ts timestamp, v double); w.tableInsert(timestamp(3), 0.5)")
    }()
    #expect(try Life(disk).shown("exec v from d.m") == "[0.5]")
  }

  /// The reader computes output that the writer has not written yet, and later meets the writer's own.
  @Test func aReaderFollowsTheWriter() throws {
    let disk = MemoryDisk()
    let (writer, reader) = (try Life(disk), try Life(disk, isReadOnly: true))
    try writer.run("\(Self.table) create stream s into o as select _wstart, count(*) n from m session(ts, 2s);")
    let steps = [
      ("insert into m values (5000, 1)", "[1]"), ("insert into m values (4000, 2); select * from o", "[2]"),
      ("insert into m values (9000, 3); delete from o where _rowts < 4001", "[1]"),
    ]
    for (statement, counts) in steps {
      try writer.run(statement)
      #expect(try reader.shown("exec n from d.o") == counts, "\(statement)")
    }
  }
}
