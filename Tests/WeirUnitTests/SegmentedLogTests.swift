import Testing
import WeirHost
import WeirLog

/// A log of several files against an array of entries.
@Suite struct SegmentedLogTests {
  private typealias Entry = SegmentedLog.Entry

  private static func open(_ disk: any Disk) throws -> SegmentedLog {
    try SegmentedLog("/log", on: disk, clock: SystemClock(), identity: 7, segmentBytes: 2048)
  }

  private static func entries(of log: SegmentedLog, from offset: Int? = nil) throws -> [Entry] {
    var entries: [Entry] = []
    try log.read(from: offset ?? log.firstOffset) {
      entries.append($0)
      return true
    }
    return entries
  }

  private static func someEntries(_ random: inout SeededRandom) -> [(count: Int, bytes: [UInt8])] {
    (0..<random.next(below: 5)).map { _ in
      let (byte, count) = (UInt8(random.next(below: 256)), Int(random.next(below: 900)))
      return (1 + Int(random.next(below: 9)), [UInt8](repeating: byte, count: count))
    }
  }

  private static func add(_ entries: [(count: Int, bytes: [UInt8])], to model: inout [Entry]) {
    for entry in entries {
      model.append(Entry(firstOffset: model.last?.endOffset ?? 0, count: entry.count, bytes: entry.bytes))
    }
  }

  @Test(arguments: 0..<20) func aLogHasTheEntriesOfItsModel(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let disk = MemoryDisk()
    var log = try Self.open(disk)
    var model: [Entry] = []
    for _ in 0..<80 {
      switch random.next(below: 9) {
      case 1: try log.dropFiles(below: Int(random.next(below: UInt64(log.endOffset + 1))))
      case 2: log = try Self.open(disk)
      case 3:
        // The index is a help only.
        try disk.write([UInt8](repeating: UInt8(random.next(below: 3)), count: 99), to: "/log/index.log")
        log = try Self.open(disk)
      default:
        let entries = Self.someEntries(&random)
        try log.append(entries, syncs: random.next(below: 2) == 0)
        Self.add(entries, to: &model)
      }
      #expect(log.endOffset == model.last?.endOffset ?? 0)
      #expect(try Self.entries(of: log) == model.filter { $0.firstOffset >= log.firstOffset })
      let offset = log.firstOffset + Int(random.next(below: UInt64(log.endOffset - log.firstOffset + 1)))
      #expect(try Self.entries(of: log, from: offset) == model.filter { $0.endOffset > offset })
    }
  }

  /// The power fails in the middle of every change in turn. What was synced stays, and of the rest the first entries.
  @Test(arguments: [true, false]) func aPowerFailureLeavesTheFirstEntries(syncs: Bool) throws {
    for change in 1...80 {
      let disk = MemoryDisk()
      var random = SeededRandom(seed: UInt64(change))
      let log = try Self.open(disk)
      disk.inject(DiskFaults(lastChange: change))
      var (model, safe) = ([Entry](), 0)
      do {
        while true {
          let entries = Self.someEntries(&random)
          Self.add(entries, to: &model)
          try log.append(entries, syncs: syncs)
          if !syncs, random.next(below: 4) == 0 { try log.sync() } else if !syncs { continue }
          safe = model.last?.endOffset ?? 0
        }
      } catch is KernelError {
        // The machine has stopped.
      }
      disk.losePower(seed: UInt64(change))
      let opened = try Self.open(disk)
      #expect(opened.endOffset >= safe)
      #expect(try Self.entries(of: opened) == model.filter { $0.endOffset <= opened.endOffset })
      try opened.append([(1, [1])])
      #expect(try Self.entries(of: opened).last?.bytes == [1])
    }
  }

  /// After a failure the entries that stay have no gap.
  @Test func aPowerFailureWhileEntriesAreRemovedLeavesNoGap() throws {
    for change in 1...12 {
      let disk = MemoryDisk()
      let log = try Self.open(disk)
      let entries = (0..<40).map { (count: 2, bytes: [UInt8](repeating: UInt8($0), count: 300)) }
      for entry in entries { try log.append([entry]) }
      var model: [Entry] = []
      Self.add(entries, to: &model)
      disk.inject(DiskFaults(lastChange: change))
      do { try log.dropFiles(below: 70) } catch is KernelError {
        // The machine has stopped.
      }
      disk.losePower(seed: UInt64(change))
      let opened = try Self.open(disk)
      #expect(try Self.entries(of: opened) == model.filter { $0.firstOffset >= opened.firstOffset })
      #expect(opened.endOffset == 80)
    }
  }

  private static func openExact(_ disk: any Disk) throws -> SegmentedLog {
    try SegmentedLog("/log", on: disk, clock: SystemClock(), identity: 7, hasExactIndex: true)
  }

  /// Writes four entries of two offsets.
  private static func appendAtomically(to log: SegmentedLog, entryBytes: Int = 700) throws {
    try log.appendAtomically(count: 8, syncs: true) { (2, [UInt8](repeating: UInt8($0), count: entryBytes)) }
  }

  enum Fault: CaseIterable { case error, outage, kill, powerLoss }

  @Test(arguments: Fault.allCases) func anAtomicWriteLeavesAllOfItsEntriesOrNone(fault: Fault) throws {
    for change in 1... {
      let disk = MemoryDisk()
      var log = try Self.openExact(disk)
      try Self.appendAtomically(to: log)
      let stops = fault == .kill || fault == .powerLoss
      disk.inject(
        stops
          ? DiskFaults(lastChange: change) : DiskFaults(failingChange: change, failingCount: fault == .error ? 1 : 99))
      let isAcknowledged = (try? Self.appendAtomically(to: log)) != nil
      guard disk.changeCount >= change else { return #expect(change > 5) }
      if fault == .powerLoss { disk.losePower(seed: UInt64(change)) } else { disk.inject(DiskFaults()) }
      if stops { log = try Self.openExact(disk) }
      let end = log.endOffset
      #expect((isAcknowledged ? [16] : stops ? [8, 16] : [8]).contains(end), "change \(change)")
      try Self.appendAtomically(to: log)
      disk.losePower()
      try SegmentedLog.verify(in: "/log", on: disk)
      let firstBytes = try Self.entries(of: try Self.openExact(disk)).map { Int($0.bytes[0]) }
      #expect(firstBytes == stride(from: 0, to: end + 8, by: 2).map { $0 % 8 }, "change \(change)")
    }
  }

  @Test func anAtomicWriteThatHasLostItsEndKeepsItsStart() throws {
    let disk = MemoryDisk()
    try Self.appendAtomically(to: try Self.openExact(disk), entryBytes: 70_000)
    try disk.open("/log/data0.log", .existing).truncate(to: 300 * LogFragment.sectorBytes)
    let log = try Self.openExact(disk)
    #expect(log.endOffset == 4 && log.missingOffsets == [4...6])
  }

  @Test func entriesAfterAFailedStartOfAFileSurvive() throws {
    for change in 1...8 {
      let disk = MemoryDisk()
      let log = try Self.open(disk)
      try log.append([(1, [1])])
      disk.inject(DiskFaults(failingChange: change))
      try? log.startSegment()
      disk.inject(DiskFaults())
      try log.append([(1, [2])])
      #expect(try Self.entries(of: try Self.open(disk)).map(\.bytes) == [[1], [2]], "change \(change)")
    }
  }

  /// A file goes by the time at which it was written to last.
  @Test func oldFilesGo() throws {
    let simulation = Simulation(seed: 1, startingAt: 1_000)
    let log = try SegmentedLog("/log", on: MemoryDisk(), clock: simulation, identity: 7, segmentBytes: 2048)
    for _ in 0..<10 { try log.append([(1, [UInt8](repeating: 1, count: 900))]) }
    try log.dropFiles(endedBefore: 1_000)
    #expect(log.firstOffset == 0)
    try log.dropFiles(endedBefore: 1_001)
    #expect(log.firstOffset == log.endOffset || log.firstOffset > 6)
    #expect(log.endOffset == 10)
  }

  @Test func aLogOfAnotherIsRefused() throws {
    let disk = MemoryDisk()
    try Self.open(disk).append([(1, [1])])
    #expect(throws: KernelError.self) { try SegmentedLog("/log", on: disk, clock: SystemClock(), identity: 8) }
  }

  @Test func aMissingFileIsNamed() throws {
    let disk = MemoryDisk()
    let log = try Self.open(disk)
    for _ in 0..<30 { try log.append([(1, [UInt8](repeating: 1, count: 400))]) }
    try disk.remove("/log/data1.log")
    #expect(throws: KernelError.self) { try Self.open(disk) }
  }

  @Test(arguments: 0..<200) func compressedBytesAreTheSame(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    var bytes: [UInt8] = []
    let letters = 1 + random.next(below: 40)
    for _ in 0..<random.next(below: 60) {
      if random.next(below: 3) == 0, !bytes.isEmpty {
        let start = Int(random.next(below: UInt64(bytes.count)))
        bytes += Array(bytes[start...].prefix(Int(random.next(below: 1_000))))
      } else {
        bytes += (0..<random.next(below: 300)).map { _ in UInt8(random.next(below: letters)) }
      }
    }
    guard let block = bytes.withUnsafeBytes({ LZ4Block.compress($0) }) else { return }
    #expect(block.count < bytes.count)
    let place = FilePlace("block")
    #expect(try block.withUnsafeBytes { try LZ4Block.decompress($0, count: bytes.count, at: place) } == bytes)
    // What is damaged is refused, or gives other bytes, and does no harm.
    var damaged = block
    damaged[Int(random.next(below: UInt64(block.count)))] ^= UInt8(1 + random.next(below: 255))
    _ = try? damaged.withUnsafeBytes { try LZ4Block.decompress($0, count: bytes.count, at: place) }
  }
}
