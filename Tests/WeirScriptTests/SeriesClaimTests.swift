import TestSamples
import Testing
import WeirHost
import WeirRuntime

/// Time-series databases that several tasks, or several sites, use at once.
@Suite struct SeriesClaimTests {
  private typealias Life = SeriesJournalTests.Life

  /// A disk on which syncing segments takes a minute of simulated time.
  private final class SlowSegments: Disk {
    private let disk = MemoryDisk()

    func sync(_ paths: [String]) throws(HostError) {
      if paths.contains(where: { $0.hasSuffix(".segment") }) {
        let monitor = Monitor()
        monitor.withLock { monitor.wait(milliseconds: 60_000) }
      }
      try disk.sync(paths)
    }

    func open(_ path: String, _ mode: OpenMode) throws(HostError) -> any OpenFile { try disk.open(path, mode) }
    func map(_ path: String) throws(HostError) -> MappedFile { try disk.map(path) }
    func openShared(_ path: String) throws(HostError) -> any OpenFile { try disk.openShared(path) }
    func status(of path: String) throws(HostError) -> FileStatus? { try disk.status(of: path) }
    func setModified(_ time: Int64, of path: String) throws(HostError) { try disk.setModified(time, of: path) }
    func list(_ directory: String) throws(HostError) -> [String] { try disk.list(directory) }
    func rename(_ path: String, to target: String) throws(HostError) { try disk.rename(path, to: target) }
    func remove(_ path: String) throws(HostError) { try disk.remove(path) }
    func removeDirectory(_ path: String) throws(HostError) { try disk.removeDirectory(path) }
    func makeDirectory(_ path: String) throws(HostError) { try disk.makeDirectory(path) }
    func syncDirectory(_ path: String) throws(HostError) { try disk.syncDirectory(path) }
    func syncPath(to directory: String) throws(HostError) { try disk.syncPath(to: directory) }
    func lock(_ path: String) throws(HostError) -> LockAttempt { try disk.lock(path) }
    func linkTarget(of path: String) throws(HostError) -> String? { disk.linkTarget(of: path) }
    func canonical(_ path: String) throws(HostError) -> String { try disk.canonical(path) }
  }

  private static let tables = """
    create database a; create table a.t (ts timestamp, v int);
    create database b; create table b.t (ts timestamp, v int);
    def ones(first, n) { return table(timestamp(first + 0..(n - 1)) as ts, take(1, n) as v) }

    """

  private static let longWork = [
    "insert into a.t values (1, 300000); flush database a;", #"seriesTable("a.t").append!(ones(1, 300000))"#,
  ]

  @Test(arguments: longWork) func otherDatabasesGoOnBesideLongWork(work: String) throws {
    let life = try Life(on: .simulated(seed: 1, disk: SlowSegments()), journalBytes: 1 << 20)
    try life.run(
      Self.tables + """
        use b; create view both as select sum(v) v from a.t;
        def work() { \(work) }
        def read() { return exec sum(v) from a.t }
        job = submitJob(`work, "", work); sleep(1000)
        reader = submitJob(`read, "", read); sleep(1000)
        start = now()
        insert into b.t values (1, 5); create table b.u (ts timestamp, v int); delete from b.t where ts = 0;
        seriesTable("b.t").append!(ones(2, 10000))
        own = exec sum(v) from b.t
        waited = now() - start
        other = exec v from both
        """)
    // A reader waits for the end of an insert, but not for a flush.
    let hasWaited = work.contains("flush") ? 0 : 1
    #expect(try life.shown("[own, waited, now() - start > 50000]") == "[10005,0,\(hasWaited)]")
    #expect(try life.shown("[other, getJobReturn(reader, true)].flatten()") == "[300000,300000]")
  }

  @Test func aFunctionOfAViewBlocksNoInsert() throws {
    let life = try Life(nil)
    try life.run(
      Self.tables + """
        def slow(x) { if (size(x) > 0) sleep(60000); return x }
        use a; create view late as select slow(v) v from t; insert into t values (1, 1);
        def read() { return exec v from a.late }
        reader = submitJob(`read, "", read); sleep(1000)
        start = now(); insert into t values (2, 2)
        """)
    #expect(try life.shown("now() - start") == "0")
  }

  /// Each statement adds a multiple of 10,000 rows, so a reader that sees another count has seen a part of one.
  @Test(arguments: ([nil, 1, 2] as [UInt64?]).sampled(every: 3)) func writersAndReadersLoseNothing(seed: UInt64?) throws
  {
    let disk = MemoryDisk()
    func life() throws -> Life {
      var host = seed.map { Host.simulated(seed: $0) } ?? Host.system
      host.disk = disk
      return try Life(on: host, journalBytes: 300_000)
    }
    let totals = "[exec count(*) from a.t, exec sum(n) from a.o, exec count(*) from b.t, exec sum(n) from b.o]"
    try {
      let life = try life()
      try life.run(
        Self.tables + """
          create stream sa into a.o as select _wstart, count(*) n from a.t interval(7s);
          create stream sb into b.o as select _wstart, count(*) n from b.t interval(7s);
          use b; create view other as select sum(n) n from a.o;
          def write(name, first) { for (i in 0:8) seriesTable(name).append!(ones(first + i * 20000, 10000)) }
          def read() {
            for (i in 0:40) {
              counts = [first(exec n from b.other), exec count(*) from a.t, exec sum(n) from b.o]
              assert all(counts.nullFill(0) % 10000 == 0)
              if (i % 10 == 0) { flush database a; show a.tables; }
            }
          }
          jobs = [submitJob(`w, "", write, "a.t", 0), submitJob(`w, "", write, "a.t", 10000),
            submitJob(`w, "", write, "b.t", 0), submitJob(`r, "", read)]
          for (job in jobs) getJobReturn(job, true)
          """)
      #expect(try life.shown(totals) == "[160000,160000,80000,80000]")
    }()
    #expect(try life().shown(totals) == "[160000,160000,80000,80000]")
  }

  @Test func aSecondSiteOnlyReadsUntilTheFirstEnds() throws {
    let disk = MemoryDisk()
    var first: Life? = try Life(disk)
    let second = try Life(disk)
    try first?.run(Self.tables + "insert into a.t values (1, 1)")
    #expect(try second.shown("exec v from a.t") == "[1]")
    let refusal = #expect(throws: (any Error).self) { try second.run("insert into a.t values (2, 2)") }
    #expect("\(refusal as Any)".contains("another workspace of this process"))
    try first?.run("insert into a.t values (3, 3); flush database a")
    first = nil
    #expect(try second.shown("insert into a.t values (4, 4); exec v from a.t") == "[1,3,4]")
    #expect(try Life(disk, isReadOnly: true).shown("exec v from a.t") == "[1,3,4]")
  }

  private static let load = """
    n = 300000; names = "u" + string(0..(n - 1) % 3)
    seriesTable(`st).append!(table(names as tbname, timestamp(1000 + 0..(n - 1)) as ts, take(1, n) as v))
    """

  private static let family = """
    create database d duration 200s wal_level 2 wal_fsync_period 0; use d;
    create stable st (ts timestamp, v int) tags (g int); insert into u1 using st tags (1) values (5, 7);
    """

  @Test func aBulkLoadIsWholeOrAbsentAfterAPowerLoss() throws {
    for last in stride(from: 1, to: .max, by: Sample.count(1, small: 7)) {
      let disk = MemoryDisk()
      let isDone = try {
        let life = try Life(disk, journalBytes: 1 << 20)
        try life.run(Self.family)
        disk.inject(DiskFaults(lastChange: last))
        // The statement fails where the power does.
        return (try? life.run(Self.load)) != nil
      }()
      let isWhole = disk.changeCount < last
      disk.losePower(seed: UInt64(last))
      let life = try Life(disk)
      let found = try life.shown("use d; exec sum(v) from st")
      #expect(found == "300007" || (found == "7" && !isDone), "step \(last)")
      // Only a writer removes the files of an unfinished load.
      try life.run("create database if not exists d")
      #expect(try disk.list("/home/series").count { $0.contains(".") } == (found == "7" ? 1 : 3), "step \(last)")
      guard isWhole else { continue }
      try life.run("insert into u1 values (1001, 10) (5, 0); delete from u2 where ts < 1006")
      #expect(try life.shown("[exec count(*) from st, exec sum(v) from st]") == "[299999,300007]")
      return
    }
  }

  @Test func aBulkLoadOnAFullDiskChangesNothing() throws {
    let disk = MemoryDisk()
    let life = try Life(disk, journalBytes: 1 << 20)
    try life.run(Self.family)
    disk.inject(DiskFaults(capacityBytes: disk.usedBytes + 10_000))
    #expect(throws: (any Error).self) { try life.run(Self.load) }
    #expect(try disk.list("/home/series").count { $0.contains(".") } == 1)
    #expect(try life.shown("exec count(*) from information_schema.ins_tables") == "1")
    disk.inject(DiskFaults())
    #expect(try life.shown("\(Self.load); exec sum(v) from st") == "300007")
  }
}
