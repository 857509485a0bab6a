import Testing
import WeirHost

/// Single faults of the disk and the clock, and what the user is told.
@Suite struct StorageFaultTests {
  private static let table = "create database d; create table d.t (ts timestamp, v int);"
  private static let values = "print(exec v from d.t)"

  @Test func aFailedInsertLeavesTheHomeReadable() throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run("\(Self.table) insert into d.t values (1, 1) (5, 5); flush database d;")
    try disk.rename("/home/series/1.segment", to: "/away")
    try {
      let life = try StoredLife(disk)
      #expect(life.failure(of: "insert into d.t values (3, 3);")?.contains("1.segment") == true)
      try life.run("insert into d.t values (7, 7);")
    }()
    try disk.rename("/away", to: "/home/series/1.segment")
    #expect(try StoredLife(disk).run(Self.values) == ["[1,5,7]"])
  }

  @Test func aRefusedDatabaseOpensWhenItsSegmentIsBack() throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run(
      "\(Self.table) insert into d.t values (1, 1) (5, 5); flush database d; insert into d.t values (5, 6);")
    try disk.rename("/home/series/1.segment", to: "/away")
    let life = try StoredLife(disk)
    #expect(life.failure(of: Self.values)?.contains("1.segment") == true)
    try life.run("create database e; create table e.t (ts timestamp, v int); insert into e.t values (1, 9);")
    try disk.rename("/away", to: "/home/series/1.segment")
    #expect(try life.run("\(Self.values); print(exec v from e.t)") == ["[1,6]", "[9]"])
  }

  @Test(arguments: [false, true]) func aCutJournalOpensWhenItsMarkIsRemoved(isReadOnly: Bool) throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run("\(Self.table) for (i in 1..100) { insert into d.t values (i, i) }")
    try disk.open("/home/series/journal0.log", .existing).truncate(to: 2048)
    let life = try StoredLife(disk, isReadOnly: isReadOnly)
    #expect(life.failure(of: Self.values)?.contains("journal0.log' is damaged") == true)
    try disk.remove("/home/series/length")
    #expect(try life.run(Self.values)[0].hasPrefix("[1,2,3,"))
  }

  @Test func aFailedSyncCallsTheOutcomeUnknown() throws {
    var messages: [String] = []
    for change in 1...4 {
      let disk = MemoryDisk()
      let life = try StoredLife(disk)
      try life.run(Self.table + "alter database d wal_level 2 wal_fsync_period 0;")
      disk.inject(DiskFaults(failingChange: change))
      messages.append(life.failure(of: "insert into d.t values (1, 1);") ?? "")
    }
    #expect(messages.contains { $0.contains("cannot sync") })
    #expect(messages.allSatisfy { $0.contains("cannot sync") == $0.contains("the outcome is unknown") })
  }

  @Test func flushesThatFailGiveOneNotice() throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run(
      """
      \(Self.table) create database bad; create table bad.t (ts timestamp, v int);
      insert into bad.t values (1, 1); flush database bad; insert into bad.t values (1, 2);
      """)
    try disk.remove("/home/series/1.segment")
    let life = try StoredLife(disk, journalBytes: 500)
    try life.run("for (i in 0:100) { insert into d.t values (i, i) }")
    #expect(life.notices.count == 1 && life.notices.allSatisfy { $0.contains("1.segment") }, "\(life.notices)")
  }

  /// The late row makes replay ask for a segment that the drop has removed.
  @Test(arguments: ["drop database old", "drop table old.t"]) func aDropMakesRoomOnAFullDisk(drop: String) throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run(
      """
      \(Self.table) create database old; create table old.t (ts timestamp, v double);
      create table old.kept (ts timestamp, v int); insert into old.kept values (1, 4);
      seriesTable("old.t").append!(table(timestamp(0..19999) as ts, rand(1.0, 20000) as v)); flush database old;
      insert into old.t values (5, 0.5);
      seriesTable("d.t").append!(table(timestamp(0..29999) as ts, take(1, 30000) as v));
      """)
    try {
      let life = try StoredLife(disk)
      try life.run("use d")
      disk.inject(DiskFaults(capacityBytes: disk.usedBytes))
      let inserts = "for (i in 0:1000) { insert into d.t values (40000 + i, 1) }"
      #expect(life.failure(of: inserts)?.contains("No space") == true)
      try life.run("\(drop); \(inserts)")
    }()
    // The disk has had no room for an image.
    #expect(try disk.list("/home/series").contains { $0.hasSuffix(".dropped") })
    for isReadOnly in [true, false] {
      let life = try StoredLife(disk, isReadOnly: isReadOnly)
      #expect(try life.run("print(exec count(*) from d.t)") == ["31000"])
      if drop.contains("table") { #expect(try life.run("print(exec v from old.kept)") == ["[4]"]) }
    }
    disk.inject(DiskFaults())
    try StoredLife(disk).run("flush database d")
    #expect(try !disk.list("/home/series").contains { $0.hasSuffix(".dropped") })
  }

  @Test func aDropMakesRoomInAJournalThatFillsTheDisk() throws {
    let disk = MemoryDisk()
    disk.inject(DiskFaults(capacityBytes: 200_000))
    try {
      let life = try StoredLife(disk)
      try life.run("\(Self.table) create table d.big (ts timestamp, v int); insert into d.t values (1, 1);")
      let inserts = "for (i in 0:10000) { insert into d.big values (i, 1) }"
      #expect(life.failure(of: inserts)?.contains("No space") == true)
      try life.run("drop table d.big; for (i in 2..1000) { insert into d.t values (i, 1) }")
    }()
    #expect(try StoredLife(disk).run("print(exec count(*) from d.t)") == ["1000"])
  }

  @Test func aSimulatedClockRemovesNothingThatTheRealOneKeeps() throws {
    let (disk, today) = (MemoryDisk(), Host.system.clock.wallNanoseconds())
    let changes = "print(size(getWideTableChangelog(loadWideTable(`inst, `t))))"
    try StoredLife(disk, start: today).run(
      """
      create database d keep 30d; create table d.t (ts timestamp, v int); insert into d.t values (now, 1);
      flush database d; insert into d.t values (now + 1s, 2);
      t = createWideTable(`inst, `t, `k, LONG, logHours=24)
      for (k in 0:50) putRow(t, k, {v: k})
      """)
    let later = try StoredLife(disk, start: today).run(
      """
      sleep(40 * 86400000l); create table d.u (ts timestamp, v int); flush database d;
      print(exec count(*) from d.t); setChangelogHours(loadWideTable(`inst, `t), 48); \(changes)
      """)
    #expect(later == ["0", "0"])
    #expect(try StoredLife(disk, start: today).run("\(Self.values); \(changes)") == ["[1,2]", "100"])
  }
}
