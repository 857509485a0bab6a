import WeirHost
import WeirLog
import WeirStorage

/// Checks and rescues the persisted stream tables of a home.
package enum StreamCheck {
  static func schema(in directory: String) -> String { FilePath.join(directory, StreamSchema.fileName) }
  static func owner(in directory: String) -> String { "the stream table \(FilePath.name(of: directory))" }

  package static func run(_ check: HomeCheck) throws {
    let disk = check.disk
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
  }

  private static func rewrite(_ table: String, _ check: HomeCheck, _ rescue: HomeRescue) throws {
    _ = try rescue.correct(manifest: schema(in: table))
    guard try check.failure(of: { _ = try StreamSchema.read(table, on: check.disk) }) == nil else {
      try Inventory(of: check.directory, on: check.disk).remove(schema(in: table))
      return try rescue.leaveOut(table, consequence: "lost with all its rows")
    }
    let log = rescue.makeLogRescue()
    let now = rescue.clock.wallNanoseconds()
    let lost = try SegmentedLog.rewrite(in: table, on: check.disk, identity: 0, now: now, by: log)
    guard let first = lost.first else { return rescue.report("its log is written anew, with all rows") }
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
