import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The segment files of a home, `series/N.segment`. Without a home, segments have the same bytes in memory.
///
/// The image of the journal is their manifest. A file is synced before an image names it, and removed after an image
/// that does not name it has reached the disk. The segments of a dropped table go earlier: an empty file `N.dropped`
/// stands for each until the next image, and replay leaves its rows out.
final class SegmentDirectory {
  private let home: (directory: String, disk: any Disk)?
  private let threads: any Threads
  private let nextNumber = Mutex(1)
  /// The segments that the journal names.
  var inImage: Set<Int> = []
  /// The segments of dropped tables whose files are still there.
  private var dropped: Set<Int> = []
  /// The segments that have been replaced by `N.dropped`.
  private(set) var removed: Set<Int> = []

  /// The segments that keep their file open. The others open it for each read.
  private let openNumbers = Mutex<Set<Int>>([])
  /// For each segment the number of running queries that may read it.
  private let pins = Mutex<[Int: Int]>([:])

  private static let openCountMax = 128
  private static let suffix = ".segment"
  private static let droppedSuffix = ".dropped"
  private static let reserveName = "reserve"
  private static let reserveBytes = 64 << 10

  init(_ home: (directory: String, disk: any Disk)?, _ threads: any Threads) {
    (self.home, self.threads) = (home, threads)
  }

  private func path(_ name: String) -> String { FilePath.join(home?.directory ?? "", name) }
  private func path(_ number: Int) -> String { path("\(number)\(Self.suffix)") }

  /// The number in the name of a segment file; nil for other names.
  static func number(_ name: String) -> Int? { number(name, before: suffix) }

  private static func number(_ name: String, before suffix: String) -> Int? {
    name.hasSuffix(suffix) ? Int(name.dropLast(suffix.count)) : nil
  }

  /// A segment that the journal names. Its file is opened when it is first read.
  /// - Returns: nil for a segment that was removed, because a later record drops its table.
  func restore(_ summary: Segment.Summary) -> Segment? {
    inImage.insert(summary.number)
    nextNumber.withLock { $0 = max($0, summary.number + 1) }
    guard !removed.contains(summary.number) else { return nil }
    return Segment(summary) { [self] in try SegmentFile(try source(summary.number), path: path(summary.number)) }
  }

  private func source(_ number: Int) throws -> SegmentFile.Source {
    let path = path(number)
    guard let disk = home?.disk else { throw KernelError(.io, "the segment '\(path)' has no home") }
    guard openNumbers.withLock({ $0.count }) < Self.openCountMax else {
      return .file { try disk.open(path, .read) }
    }
    let file = try onDisk { try disk.open(path, .read) }
    openNumbers.withLock { _ = $0.insert(number) }
    return .file { file }
  }

  /// Called when all segments have been let go.
  func forgetAll() {
    inImage = []
    dropped = []
    openNumbers.withLock { $0 = [] }
  }

  /// Keeps the files of some segments until `unpin`. The first flush or opening after that removes the unused ones.
  func pin(_ numbers: [Int]) { pins.withLock { for number in numbers { $0[number, default: 0] += 1 } } }

  func unpin(_ numbers: [Int]) {
    pins.withLock { pins in
      for number in numbers { pins[number] = pins[number].flatMap { $0 > 1 ? $0 - 1 : nil } }
    }
  }

  /// Writes a segment, which `sync` makes durable.
  func write(_ columns: [Vector], rows: [Int], index: [UInt8], times: ClosedRange<Int64>) throws -> Segment {
    let pieces = try SegmentFile.encode(columns, rows: rows, index: index, threads: threads)
    let number = nextNumber.withLock { next in
      defer { next += 1 }
      return next
    }
    let file = try SegmentFile(try store(pieces, as: number), path: path(number))
    let summary = Segment.Summary(number: number, rowCount: rows.count, times: times, checksum: file.checksum)
    return Segment(summary) { file }
  }

  private func store(_ pieces: [[UInt8]], as number: Int) throws -> SegmentFile.Source {
    guard let disk = home?.disk else { return .memory(Array(pieces.joined())) }
    try onDisk {
      let file = try disk.open(path(number), .truncate)
      var offset = 0
      for piece in pieces {
        try file.write(piece, at: offset)
        offset += piece.count
      }
    }
    return try source(number)
  }

  func sync(_ segments: [Segment]) throws {
    guard let home, !segments.isEmpty else { return }
    try onDisk { try home.disk.sync(segments.map { path($0.summary.number) } + [home.directory]) }
  }

  /// Removes the files that neither the newest image, nor a store, nor a query has.
  func removeUnused(besides inStores: Set<Int>) {
    guard let home else { return }
    let used = inImage.union(inStores).union(pins.withLock { $0.keys })
    openNumbers.withLock { $0.formIntersection(used) }
    dropped.formIntersection(used)
    do {
      for name in try home.disk.list(home.directory) {
        guard let number = Self.number(name) ?? Self.number(name, before: Self.droppedSuffix) else { continue }
        if !used.contains(number) { try home.disk.remove(path(name)) }
      }
    } catch {
      // The files only take room. The next flush or opening removes them.
    }
  }

  // MARK: Dropped tables

  var hasDropped: Bool { !dropped.isEmpty }

  func noteDropped(_ numbers: [Int]) { if home != nil { dropped.formUnion(numbers) } }

  /// Replaces the segments of dropped tables by empty files, except those that a query reads.
  /// - Precondition: the drops are in the journal, and on the disk.
  func removeDropped() throws {
    guard let home else { return }
    let numbers = dropped.subtracting(pins.withLock { Set($0.keys) }).sorted()
    for number in numbers { _ = try home.disk.open(path("\(number)\(Self.droppedSuffix)"), .readWrite) }
    try home.disk.syncDirectory(home.directory)
    for number in numbers {
      try home.disk.removeTree(path(number))
      dropped.remove(number)
      removed.insert(number)
    }
  }

  /// Lists the segments that `removeDropped` has removed. Called before the journal is read, which then has their drop.
  func findRemoved() throws {
    guard let home else { return }
    let names = try onDisk { try home.disk.exists(home.directory) ? try home.disk.list(home.directory) : [] }
    let marked = names.compactMap { Self.number($0, before: Self.droppedSuffix) }
    removed = Set(marked).subtracting(names.compactMap { Self.number($0) })
    // A new segment with such a number would be left out when its file is missing.
    nextNumber.withLock { $0 = max($0, (marked.max() ?? 0) + 1) }
  }

  /// Takes some room on the disk, which `releaseReserve` gives to a drop when the disk is full.
  func makeReserve() {
    guard let disk = home?.disk else { return }
    do {
      guard try disk.status(of: path(Self.reserveName))?.size != Self.reserveBytes else { return }
      try disk.write([UInt8](repeating: 0, count: Self.reserveBytes), to: path(Self.reserveName))
    } catch {
      // The next drop, image or opening tries again.
    }
  }

  /// - Returns: whether there was a reserve.
  func releaseReserve() -> Bool { (try? home?.disk.remove(path(Self.reserveName))) != nil }
}

extension Segment.Summary: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(UInt64(number))
    encoder.add(UInt64(rowCount))
    encoder.add(times.lowerBound)
    encoder.add(times.upperBound)
    encoder.add(checksum)
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(
      number: try decoder.count(), rowCount: try decoder.count(),
      times: try decoder.number(Int64.self)...decoder.number(Int64.self), checksum: try decoder.number())
  }
}

// The entry of a segment in the image.
extension SegmentView {
  func save(_ encoder: inout ByteEncoder) {
    segment.summary.save(&encoder)
    encoder.add(words: fileColumns.map { Int64($0 ?? -1) })
    encoder.add(words: deadRows.flatMap { [Int64($0.lowerBound), Int64($0.count)] })
  }

  /// Nil for a segment of a table that a later record drops.
  init?(saved decoder: inout ByteDecoder, in directory: SegmentDirectory) throws {
    let summary = try Segment.Summary(saved: &decoder)
    let (columns, dead) = (try decoder.words(), try decoder.words().map { Int($0) })
    guard let segment = directory.restore(summary) else { return nil }
    self.init(
      segment, fileColumns: columns.map { $0 < 0 ? nil : Int($0) },
      deadRows: stride(from: 0, to: dead.count, by: 2).map { dead[$0]..<dead[$0] + dead[$0 + 1] })
  }
}
