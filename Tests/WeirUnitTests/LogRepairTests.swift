import Testing
import WeirHost
import WeirLog

/// Logs after a failed sync, whose bytes stay readable until the power fails, and after a failed read.
@Suite struct LogRepairTests {
  enum Kind: CaseIterable, Sendable { case record, shared, segmented, indexed }

  /// One process with an open log.
  private struct Log {
    var records: [[UInt8]] = []
    let append: ([UInt8]) throws -> Void
    let sync: () throws -> Void

    init(_ kind: Kind, on disk: any Disk) throws {
      let isNew = try !disk.exists(LogRepairTests.path)
      var found: [[UInt8]] = []
      func take(_ bytes: UnsafeRawBufferPointer, _: FilePlace) { found.append(Array(bytes)) }
      try disk.makeDurableDirectories("/log")
      switch kind {
      case .record:
        let log = try isNew ? RecordLog.create(path, on: disk, identity: 7) : .open(path, on: disk, identity: 7, take)
        append = { try log.append([$0], syncs: false) }
        sync = log.sync
      case .shared:
        let log = try isNew ? SharedLog.create(path, on: disk, identity: 7) : .open(path, on: disk, identity: 7, take)
        append = { record in try record.withUnsafeBytes { try log.append($0) } }
        sync = log.sync
      case .segmented, .indexed:
        let log = try SegmentedLog("/log", on: disk, clock: SystemClock(), identity: 7, hasExactIndex: kind == .indexed)
        try log.read(from: 0) { entry in
          found.append(entry.bytes)
          return true
        }
        append = { try log.append([(1, $0)], syncs: false) }
        sync = log.sync
      }
      try disk.syncDirectory("/log")
      records = found
    }
  }

  private static let path = "/log/data0.log"
  private static let records = (1...5).map { [UInt8](repeating: $0, count: 1300) }

  /// A log with two synced records, and two more whose sync has failed.
  private static func broken(_ kind: Kind, on disk: MemoryDisk, beforeSync: () throws -> Void = {}) throws -> Log {
    let log = try Log(kind, on: disk)
    for record in records[..<2] { try log.append(record) }
    try log.sync()
    for record in records[2..<4] { try log.append(record) }
    try beforeSync()
    disk.inject(DiskFaults(failingChange: 1, failingCount: 1000))
    #expect(throws: KernelError.self) { try log.sync() }
    return log
  }

  /// Puts the old contents of the disk in the place of some unsynced pages.
  private static func evict(on disk: MemoryDisk) throws {
    try disk.open(path, .existing).write([UInt8](repeating: 0, count: 1024), at: 3072)
  }

  private static func expectAllRecords(_ kind: Kind, afterAppendingTo log: Log, on disk: MemoryDisk) throws {
    try log.append(records[4])
    try log.sync()
    disk.losePower()
    #expect(try Log(kind, on: disk).records == records)
  }

  @Test(arguments: Kind.allCases) func aLogRefusesRecordsUntilItsDiskHeals(kind: Kind) throws {
    let disk = MemoryDisk()
    let log = try Self.broken(kind, on: disk)
    let error = #expect(throws: KernelError.self) { try log.append([9]) }
    #expect(error?.text.contains(Self.path) == true && error?.cause == .deviceFailure)
    disk.inject(DiskFaults())
    try Self.expectAllRecords(kind, afterAppendingTo: log, on: disk)
  }

  @Test(arguments: Kind.allCases) func theNextProcessWritesTheUnsyncedRecordsAgain(kind: Kind) throws {
    let disk = MemoryDisk()
    _ = try Self.broken(kind, on: disk)
    disk.inject(DiskFaults())
    try Self.expectAllRecords(kind, afterAppendingTo: try Log(kind, on: disk), on: disk)
  }

  @Test(arguments: Kind.allCases) func aRepairNeedsNoPagesThatTheOutageHasEvicted(kind: Kind) throws {
    let disk = MemoryDisk()
    let log = try Self.broken(kind, on: disk)
    disk.inject(DiskFaults())
    try Self.evict(on: disk)
    try Self.expectAllRecords(kind, afterAppendingTo: log, on: disk)
  }

  @Test(arguments: Kind.allCases) func noRecordFollowsOthersThatAreLost(kind: Kind) throws {
    let disk = MemoryDisk()
    let log = try Self.broken(kind, on: disk) { try Self.evict(on: disk) }
    disk.inject(DiskFaults())
    #expect(#expect(throws: KernelError.self) { try log.append([9]) }?.text.contains(Self.path) == true)
    #expect(try Log(kind, on: disk).records == Array(Self.records[..<2]))
  }

  /// A page after the end of a file raises the signal of a bad sector. The path then leads to a file that has the page.
  @Test(arguments: [false, true]) func aPageThatCannotBeReadIsAnErrorThatNamesTheFile(isShared: Bool) throws {
    let (disk, folder) = (LocalDisk(), ScratchDirectory())
    try disk.makeDirectories(folder.path)
    defer { withExtendedLifetime(folder) {} }
    let (path, copy) = (folder.path + "/log", folder.path + "/copy")
    let record = [UInt8](repeating: 1, count: 100_000)
    if isShared {
      let log = try SharedLog.create(path, on: disk, identity: 7)
      for _ in 0..<3 { try record.withUnsafeBytes { try log.append($0) } }
    } else {
      try RecordLog.create(path, on: disk, identity: 7).append([record, record, record])
    }
    let bytes = try disk.copiedContents(of: path)
    try disk.write(bytes, to: copy)
    func fail(_: UnsafeRawBufferPointer, _: FilePlace) throws {
      try disk.open(path, .existing).truncate(to: 1 << 17)
      try disk.rename(copy, to: path)
    }
    let error = #expect(throws: KernelError.self) {
      if isShared {
        _ = try SharedLog.open(path, on: disk, identity: 7, fail)
      } else {
        _ = try RecordLog.open(path, on: disk, identity: 7, fail)
      }
    }
    #expect(error?.text == "cannot read '\(path)': Input/output error")
    #expect(try disk.copiedContents(of: path) == bytes)
  }

  @Test func aRecordIsWrittenAlthoughAPageOfItsMappingFails() throws {
    let (disk, folder) = (LocalDisk(), ScratchDirectory())
    try disk.makeDirectories(folder.path)
    defer { withExtendedLifetime(folder) {} }
    let path = folder.path + "/log"
    let log = try SharedLog.create(path, on: disk, identity: 7)
    try disk.open(path, .existing).truncate(to: 1 << 16)
    let record = [UInt8](repeating: 1, count: 100_000)
    try record.withUnsafeBytes { try log.append($0) }
    var found: [[UInt8]] = []
    _ = try SharedLog.open(path, on: disk, identity: 7) { bytes, _ in found.append(Array(bytes)) }
    #expect(found == [record])
  }
}
