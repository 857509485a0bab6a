import Testing
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// A persisted stream table on a disk that fails, or loses its power, at every step.
@Suite struct PersistedTableTests {
  /// How the table is kept, and what the disk has to keep.
  struct Mode: Sendable, CustomTestStringConvertible {
    let arguments: String
    /// Rows of statements that have ended outlive the process.
    let outlivesProcess: Bool
    /// They outlive the machine, too.
    let outlivesPower: Bool

    var testDescription: String { arguments }

    static let all = [
      Mode(arguments: "asynWrite=false, flushMode=1", outlivesProcess: true, outlivesPower: true),
      Mode(arguments: "asynWrite=false, compress=false", outlivesProcess: true, outlivesPower: false),
      Mode(arguments: "flushMode=1", outlivesProcess: false, outlivesPower: false),
    ]
  }

  /// One life of a process: a session in simulated time over a disk that others have used before.
  private final class Run {
    private let session: SessionContext
    private let shown = Shown()

    init(_ disk: MemoryDisk, _ mode: Mode) throws {
      var settings = SiteSettings(home: "/home", configuration: try Configuration("streamLogFileSize=2048", path: ""))
      settings.notify = { _ in }
      let host = Host.simulated(seed: 1, disk: disk)
      session = SessionContext(
        at: Site(on: host, settings: settings), catalog: LanguageCatalog.functions, output: shown)
      try run("t = streamTable(1:0, `id`text, [LONG, STRING])")
      try run(
        "enableTableShareAndPersistence(table=t, tableName=`kept, cacheSize=1000, preCache=100000, \(mode.arguments))")
    }

    deinit { _ = session.asTask { session.site.services.finish(isWanted: true) } }

    func run(_ script: String) throws { try session.run(script, name: "run") }

    func value(_ expression: String) throws -> String {
      shown.texts = []
      try run(expression)
      return shown.texts[0]
    }

    /// The ids of the rows in memory, and how many rows there ever were.
    func rows() throws -> (ids: [Int], total: Int) {
      shown.texts = []
      try run("(exec id from kept where text = \"row \" + string(id)).concat(\",\")")
      try run("getPersistenceMeta(kept).totalSize")
      return (shown.texts[0].split(separator: ",").compactMap { Int($0) }, Int(shown.texts[1]) ?? -1)
    }

    /// Adds three rows.
    func add(_ first: Int) throws {
      try run("insert into kept values(\(first)..\(first + 2), \"row \" + string(\(first)..\(first + 2)))")
    }
  }

  private final class Shown: OutputSink {
    var texts: [String] = []
    func show(_ value: borrowing Cell, in session: SessionContext) throws {
      texts.append(try ConsoleDisplay.text(value))
    }
    func print(_ text: String, value: borrowing Cell, in session: SessionContext) {}
  }

  private static let steps = 30

  /// Adds rows until all are there or the disk refuses some.
  /// - Returns: how many rows were acknowledged.
  private static func fill(_ disk: MemoryDisk, _ mode: Mode) -> Int {
    var count = 0
    do {
      let run = try Run(disk, mode)
      while count < 3 * steps {
        try run.add(count)
        count += 3
      }
    } catch {
      // The machine has stopped.
    }
    return count
  }

  private static func changes(_ mode: Mode) -> Int {
    let disk = MemoryDisk()
    disk.inject(DiskFaults())
    #expect(fill(disk, mode) == 3 * steps)
    return disk.changeCount
  }

  /// The rows that are there are the first ones, none twice, and later ones go on behind them.
  private static func check(_ disk: MemoryDisk, _ mode: Mode, atLeast count: Int, _ place: String) throws {
    var found = 0
    do {
      let run = try Run(disk, mode)
      let (ids, total) = try run.rows()
      found = total
      #expect(ids == Array(0..<total) && total % 3 == 0, "\(place): \(ids)")
      #expect(total >= count, "\(place): \(count) rows were acknowledged, \(total) are there")
      try run.add(total)
    }
    let (ids, total) = try Run(disk, mode).rows()
    #expect(ids == Array(0..<found + 3) && total == found + 3, "\(place): \(ids)")
  }

  @Test(arguments: Mode.all) func thePowerFailsAtEveryStep(mode: Mode) throws {
    let changes = Self.changes(mode)
    for last in faultSteps(through: changes) {
      let disk = MemoryDisk()
      disk.inject(DiskFaults(lastChange: last))
      let count = Self.fill(disk, mode)
      disk.losePower(seed: UInt64(last))
      try Self.check(disk, mode, atLeast: mode.outlivesPower ? count : 0, "change \(last) of \(changes)")
    }
  }

  /// Full files go a day after their last row came.
  @Test func oldFilesAreRemoved() throws {
    let disk = MemoryDisk()
    let run = try Run(disk, Mode.all[1])
    for step in 0..<Self.steps { try run.add(3 * step) }
    #expect(try run.value("getPersistenceMeta(kept).diskOffset") == "0")
    try run.run("sleep(1439 * 60000)")
    #expect(try run.value("getPersistenceMeta(kept).diskOffset") == "0")
    try run.run("sleep(2 * 60000)")
    let first = Int(try run.value("getPersistenceMeta(kept).diskOffset")) ?? 0
    #expect(first > 0 && first < 90)
    #expect(try run.value("getPersistenceMeta(kept).sizeInMemory") == "90")
  }

  /// An append that the disk refuses changes nothing, and the next one is taken where the disk takes it.
  @Test(arguments: Mode.all.filter(\.outlivesProcess)) func theDiskRefusesEveryChange(mode: Mode) throws {
    let changes = Self.changes(mode)
    for failing in faultSteps(through: changes) {
      let disk = MemoryDisk()
      disk.inject(DiskFaults(failingChange: failing))
      var count = 0
      do {
        guard let run = try? Run(disk, mode) else { continue }
        var refusals = 0
        while count < 3 * Self.steps, refusals < 5 {
          do {
            try run.add(count)
            count += 3
          } catch {
            refusals += 1
            #expect(try run.rows().total == count, "change \(failing)")
          }
        }
      }
      disk.inject(DiskFaults())
      try Self.check(disk, mode, atLeast: count, "change \(failing) of \(changes)")
    }
  }
}
