import Testing
import WeirHost

/// The disk fails during a job that writes to one kind of table. Then it heals, and the same process or the next one
/// writes again. The answers are true after a power loss.
@Suite struct FailedSyncTests {
  enum Kind: CaseIterable, Sendable {
    case stream, unqueuedStream, mvcc, dfs, series, wide, search

    private static let columns = "1:0, `k`v, [INT, INT]"
    private static let restart = "hape('restart havenask', '/ha3_install/hape_conf/default')"

    var creation: String {
      switch self {
      case .stream, .unqueuedStream: opening
      case .mvcc: "mvccTable(\(Self.columns), '/home/mvcc', `t)"
      case .dfs: "database('dfs://d', VALUE, 0..9).createPartitionedTable(table(\(Self.columns)), `t, `k)"
      case .series: "create database d; create table d.t (ts timestamp, k int, v int);"
      case .wide: "createWideTable(`inst, `t, `k, LONG)"
      case .search:
        Self.restart + "\nhape('create table -t t -p 2 -s /ha3_install/example/cases/normal/in0_schema.json')"
      }
    }

    var opening: String {
      switch self {
      case .stream: "enableTableShareAndPersistence(streamTable(\(Self.columns)), `t)"
      case .unqueuedStream: "enableTableShareAndPersistence(streamTable(\(Self.columns)), `t, asynWrite=false)"
      case .mvcc: "share loadMvccTable('/home/mvcc', `t) as t"
      case .search: Self.restart
      case .dfs, .series, .wide: "x = 0"
      }
    }

    private var table: String {
      switch self {
      case .stream, .unqueuedStream, .mvcc: "objByName(`t)"
      case .dfs: "loadTable('dfs://d', `t)"
      case .series: "seriesTable('d.t')"
      case .wide: "loadWideTable(`inst, `t)"
      case .search: "searchSql('select id as k from t')"
      }
    }

    /// Writes some sectors with the key `k`.
    var write: String {
      let rows = "take(k, 300) as k, rand(1000000000, 300) as v"
      let text = "concat(take('word ', 300))"
      return switch self {
      case .stream, .unqueuedStream, .mvcc, .dfs: "\(table).append!(table(\(rows)))"
      case .series: "\(table).append!(table(timestamp(1000 * k + til(300)) as ts, \(rows)))"
      case .wide: "putRow(\(table), k, {v: \(text)})"
      case .search: "searchSql('insert into t (id, title) values (' + k + \", '\" + \(text) + \"')\")"
      }
    }

    var keys: String { "found = select k from \(table)\nfor (key in sort(distinct(found.k))) print(key)" }
  }

  private static func start(_ kind: Kind, on disk: MemoryDisk) throws -> StoredLife {
    let life = try StoredLife(UnreadableDisk(disk, holdsLocks: false))
    try life.run(kind.opening)
    try life.run("def put(k) { \(kind.write); return k }")
    return life
  }

  private static func job(_ key: Int) -> String { "getJobReturn(submitJob(`put, '', put, \(key)), true)" }

  /// Ends a process without a further change of the disk.
  private static func kill(_ life: inout StoredLife?, on disk: MemoryDisk) {
    disk.inject(DiskFaults(failingChange: 1, failingCount: 1_000_000))
    life = nil
    disk.inject(DiskFaults())
  }

  @Test(arguments: Kind.allCases, [false, true]) func acknowledgedRowsSurvive(kind: Kind, restarts: Bool) throws {
    let empty = MemoryDisk()
    try StoredLife(empty).run(kind.creation)
    let files = try empty.files()
    // First all syncs fail, and then the changes in turn.
    for change in sequence(first: 0, next: { $0 + ($0 < 3 ? 1 : Scale.faultStride) }) {
      var faults = DiskFaults(failingChange: change, failingCount: restarts || change == 0 ? 1 : 1000)
      if change == 0 { faults.errors = DiskErrors(writeRate: 0, syncRate: 1, SeededRandom(seed: 1)) }
      let disk = try MemoryDisk.holding(files)
      var life: StoredLife? = try Self.start(kind, on: disk)
      for key in 0...1 { try life?.run(Self.job(key)) }
      disk.inject(faults)
      let failure = life?.failure(of: Self.job(2))
      guard disk.changeCount >= change else { break }
      if change == 0 { #expect(failure?.contains("cannot sync '/") == true, "\(failure ?? "no error")") }
      disk.inject(DiskFaults())
      if restarts {
        Self.kill(&life, on: disk)
        life = try Self.start(kind, on: disk)
      }
      try life?.run(Self.job(3))
      Self.kill(&life, on: disk)
      disk.losePower()
      let found = try Self.start(kind, on: disk).run(kind.keys).joined()
      let allowed = failure.map { $0.contains("the outcome is unknown") ? ["013", "0123"] : ["013"] } ?? ["0123"]
      #expect(allowed.contains(found), "change \(change): \(failure ?? "no error")")
    }
  }

  /// Nobody waits for the sync of a script's own write.
  @Test(arguments: [Kind.stream, .series, .wide, .search]) func aLogHealsWithoutAFurtherWrite(kind: Kind) throws {
    let disk = MemoryDisk()
    try StoredLife(disk).run(kind.creation)
    var life: StoredLife? = try Self.start(kind, on: disk)
    try life?.run(Self.job(0))
    try life?.run("put(1); sleep(1)")
    disk.inject(DiskFaults(failingChange: 1, failingCount: 1000))
    try life?.run("sleep(1500)")
    #expect(disk.changeCount > 1)
    disk.inject(DiskFaults())
    try life?.run("sleep(1500)")
    Self.kill(&life, on: disk)
    disk.losePower()
    #expect(try Self.start(kind, on: disk).run(kind.keys) == ["0", "1"])
  }

  @Test func aKillLeavesAllRowsOfALargeWriteOrNone() throws {
    var counts: Set<String> = []
    for change in 1... {
      let disk = MemoryDisk()
      var life: StoredLife? = try Self.start(.unqueuedStream, on: disk)
      try life?.run("put(0)")
      disk.inject(DiskFaults(lastChange: change))
      _ = life?.failure(of: "t.append!(table(take(1, 140000) as k, 2 as v))")
      life = nil
      guard disk.changeCount >= change else { break }
      disk.inject(DiskFaults())
      let count = try Self.start(.unqueuedStream, on: disk).run("print(getPersistenceMeta(t).totalSize)")
      counts.formUnion(count)
    }
    #expect(counts == ["300", "140300"])
  }

  @Test func anErrorNamesTheTablesThatItsStatementHasDropped() throws {
    let life = try Self.start(.stream, on: MemoryDisk())
    let failure = life.failure(of: "share table(1 2 as k) as u\ngo\ndrop table u, missing")
    #expect(failure?.hasSuffix("the outcome is partial: the statement has dropped `u`") == true, "\(failure ?? "")")
  }
}
