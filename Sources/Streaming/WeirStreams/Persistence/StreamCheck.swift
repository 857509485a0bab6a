import WeirHost
import WeirLog
import WeirStorage

/// Checks and rescues the persisted stream tables of a home.
package enum StreamCheck {
  static func schema(in directory: String) -> String { FilePath.join(directory, StreamSchema.fileName) }
  static func owner(in directory: String) -> String { "the stream table \(FilePath.name(of: directory))" }

  package static func run(_ check: HomeCheck) throws {
    let disk = check.disk
    for folder in ["streamlog", "streamGraphs"] { try JournalFiles.check(in: check.path(folder), check) }
    // `persistenceDir` may name another folder, which only the inventory knows.
    let listed = try Inventory(of: check.directory, on: disk).paths(named: StreamSchema.fileName).map(FilePath.parent)
    for table in Set(try disk.paths(in: check.path("persistence"), of: .directory) + listed).sorted() {
      check.cover(table)
      try check.attempt(of: owner(in: table)) {
        try verify(table, on: disk)
      } rescue: {
        try rewrite(table, check, $0)
      }
    }
  }

  /// Checks the files in a directory, if they are those of a table.
  package static func verify(_ table: String, on disk: any Disk) throws {
    guard try StreamFiles.hasTable(table, on: disk) else { return }
    guard try disk.exists(schema(in: table)) else { throw FilePlace(schema(in: table)).missing }
    _ = try StreamSchema.read(table, on: disk)
    try SegmentedLog.verify(in: table, on: disk)
    try StreamPositions.verify(in: table, on: disk)
    guard let copy = try DamagedLogCopy.all(in: table, on: disk).first else { return }
    throw KernelError(.io, "it was opened with damage (\(try copy.damage)); \(advice(for: copy))")
  }

  static func advice(for copy: DamagedLogCopy) -> String {
    "the damaged log is kept in '\(copy.folder)'; rescue its rows with `weir recover`, "
      + "or remove that folder to accept the loss"
  }

  private static func rewrite(_ table: String, _ check: HomeCheck, _ rescue: HomeRescue) throws {
    _ = try rescue.correct(manifest: schema(in: table))
    guard try check.failure(of: { _ = try StreamSchema.read(table, on: check.disk) }) == nil else {
      try Inventory(of: check.directory, on: check.disk).remove(schema(in: table))
      return try rescue.leaveOut(table, consequence: "lost with all its rows")
    }
    try StreamPositions.reset(in: table, on: check.disk)
    let log = rescue.makeLogRescue()
    let now = rescue.clock.wallNanoseconds()
    let copies: [DamagedLogCopy] = try DamagedLogCopy.all(in: table, on: check.disk)
    let earlier: [LogRescue] = copies.map { _ in rescue.makeLogRescue() }
    let (lost, returnedCount) = try SegmentedLog.rewrite(
      in: table, on: check.disk, identity: 0, now: now, by: log,
      adding: try zip(copies, earlier).compactMap { try $0.remainder(by: $1) })
    for (copy, log) in zip(copies, earlier) {
      rescue.report("lost rows before it was opened again: \(log.gaps.isEmpty ? try copy.damage : log.summary)")
      try check.disk.removeTree(copy.folder)
    }
    if returnedCount > 0 {
      rescue.report("\(returnedCount) of those rows are back, so give its subscriptions their offsets explicitly")
      rescue.report("rows that were sent again in the meantime are there twice, also in a keyed table")
    }
    guard let first = lost.first else {
      if copies.isEmpty { rescue.report("its log is written anew, with all rows") }
      return
    }
    let ranges = lost.map {
      "from offset \($0.lowerBound) " + ($0.upperBound == .max ? "on" : "to \($0.upperBound - 1)")
    }
    rescue.report("lost the rows \(ranges.joined(separator: ", ")): \(log.gaps.isEmpty ? rescue.reason : log.summary)")
    if first.upperBound < .max, !log.gaps.isEmpty {
      rescue.report("later rows may have lower offsets now, so give its subscriptions their offsets explicitly")
    }
  }

  package static func addUnlisted(in home: DatabaseHome) throws {
    for table in try home.disk.paths(in: FilePath.join(home.directory, "persistence"), of: .directory) {
      try home.inventory.addUnlisted(schema(in: table), of: owner(in: table), as: .manifest)
    }
  }
}
