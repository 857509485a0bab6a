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
///
/// A shared file has the mark `weirshr1`, and then small segments of one database, one after the other.
final class SegmentDirectory {
  private struct Pins {
    /// For each file the number of running queries that may read it.
    var counts: [Int: Int] = [:]
    /// The files that nothing else names. The last of these queries removes them.
    var obsolete: Set<Int> = []
  }

  private let home: (directory: String, disk: any Disk)?
  let threads: any Threads
  private let nextNumber = Mutex(1)
  /// The files that the journal names.
  private(set) var inImage: Set<Int> = []
  /// The files that records have named since the snapshot for the newest image.
  private var sinceSnapshot: Set<Int> = []
  /// The segments of dropped tables whose files are still there.
  private var dropped: Set<Int> = []
  /// The segments that have been replaced by `N.dropped`.
  private(set) var removed: Set<Int> = []
  /// The greatest number of a file before the journal was read.
  private var lastListedNumber = 0
  /// The number of the first file that replay has written; nil for none.
  private(set) var firstReplayedNumber: Int?

  /// The files that stay open. The others are opened for each read.
  private let openFiles = Mutex<[Int: any OpenFile]>([:])
  private let pins = Mutex(Pins())

  static let sharedMark: FormatMark = "weirshr1"
  private static let openCountMax = 128
  private static let suffix = ".segment"
  private static let droppedSuffix = ".dropped"
  private static let reserveName = "reserve"
  private static let reserveBytes = 64 << 10

  init(_ home: (directory: String, disk: any Disk)?, _ threads: any Threads) {
    (self.home, self.threads) = (home, threads)
  }

  private func path(_ name: String) -> String { FilePath.join(home?.directory ?? "", name) }
  func path(_ number: Int) -> String { path("\(number)\(Self.suffix)") }

  /// The number in the name of a segment file; nil for other names.
  static func number(_ name: String) -> Int? { number(name, before: suffix) }

  private static func number(_ name: String, before suffix: String) -> Int? {
    name.hasSuffix(suffix) ? Int(name.dropLast(suffix.count)) : nil
  }

  // MARK: Reading

  /// A segment that the journal names.
  /// - Returns: nil for a segment that was removed, because it has expired, or a later record drops its table.
  func restore(_ summary: Segment.Summary, columnCount: Int) -> Segment? {
    inImage.insert(summary.number)
    sinceSnapshot.insert(summary.number)
    nextNumber.withLock { $0 = max($0, summary.number + 1) }
    return removed.contains(summary.number) ? nil : segment(summary, columnCount: columnCount)
  }

  /// A segment whose file is opened when it is read.
  func segment(_ summary: Segment.Summary, columnCount: Int) -> Segment {
    Segment(summary, columnCount: columnCount) { [self] in try file(summary.number, share: summary.share) }
  }

  func file(_ number: Int, share: Segment.Share? = nil) throws -> SegmentFile {
    let (path, open) = (path(number), try opener(of: number))
    guard let end = share?.bytes.upperBound else { return try SegmentFile(.file(open), path: path) }
    var mark = [UInt8](repeating: 0, count: Self.sharedMark.bytes.count)
    _ = try onDisk { try mark.withUnsafeMutableBytes { try open().read(into: $0, at: 0) } }
    guard try Self.sharedMark.matches(mark, in: path) else {
      throw FilePlace(path).damaged("it does not begin as a shared segment file does")
    }
    return try SegmentFile(.file { FilePrefix(try open(), byteCount: end) }, path: path)
  }

  /// Opens a file, which stays open unless too many are.
  /// - Returns: a function that gives the open file for each read.
  func opener(of number: Int) throws -> @Sendable () throws -> any OpenFile {
    if let file = openFiles.withLock({ $0[number] }) { return { file } }
    let path = path(number)
    guard let disk = home?.disk else { throw KernelError(.io, "the segment '\(path)' has no home") }
    guard openFiles.withLock({ $0.count }) < Self.openCountMax else { return { try disk.open(path, .read) } }
    let file: any OpenFile
    do { file = try disk.open(path, .read) } catch {
      throw error.isMissingFile ? FilePlace(path).missing : KernelError(error)
    }
    openFiles.withLock { $0[number] = file }
    return { file }
  }

  /// Called when all segments have been let go.
  func forgetAll() {
    inImage = []
    dropped = []
    openFiles.withLock { $0 = [:] }
    pins.withLock { $0.obsolete = [] }
  }

  /// Keeps the files of some segments until `unpin`.
  func pin(_ numbers: [Int]) { pins.withLock { for number in numbers { $0.counts[number, default: 0] += 1 } } }

  func unpin(_ numbers: [Int]) {
    let unused = pins.withLock { pins -> [Int] in
      for number in numbers { pins.counts[number] = pins.counts[number].flatMap { $0 > 1 ? $0 - 1 : nil } }
      let unused = pins.obsolete.filter { pins.counts[$0] == nil }
      pins.obsolete.subtract(unused)
      return unused.sorted()
    }
    for number in unused {
      openFiles.withLock { $0[number] = nil }
      do { try home?.disk.remove(path(number)) } catch {
        // The file only takes room. The next flush or opening removes it.
      }
    }
  }

  // MARK: Writing

  var hasFiles: Bool { home != nil }

  /// No file has this number or a greater one.
  var endNumber: Int { nextNumber.withLock { $0 } }

  func takeNumber() -> Int {
    nextNumber.withLock { next in
      defer { next += 1 }
      return next
    }
  }

  /// Writes a file, which `sync` makes durable.
  func write(_ pieces: [[UInt8]], as number: Int) throws {
    guard let disk = home?.disk else { preconditionFailure("only a home has files") }
    try onDisk {
      let file = try disk.open(path(number), .truncate)
      var offset = 0
      for piece in pieces {
        try file.write(piece, at: offset)
        offset += piece.count
      }
    }
  }

  func sync(_ numbers: [Int]) throws {
    guard let home, !numbers.isEmpty else { return }
    try onDisk { try home.disk.sync(numbers.map { path($0) } + [home.directory]) }
  }

  /// Called before replay writes files. Later records name files that exist, or missing ones that may come back.
  func skipNamedNumbers() {
    guard firstReplayedNumber == nil else { return }
    let first = max(endNumber, lastListedNumber) + (1 << 20)
    nextNumber.withLock { $0 = first }
    firstReplayedNumber = first
  }

  /// Called when the journal has been read, or was refused.
  func endReplay(removesItsFiles: Bool) {
    if removesItsFiles, let first = firstReplayedNumber { removeFiles(in: first..<Int.max, besides: []) }
    firstReplayedNumber = nil
  }

  // MARK: Removing

  func noteSnapshot() { sinceSnapshot = [] }

  /// Called when the image of the last snapshot has become the journal.
  /// - Returns: the files that only the old journal names. A power failure can bring that back until `forget`.
  func noteImage(naming numbers: Set<Int>) -> Set<Int> {
    defer { inImage.formUnion(numbers) }
    return inImage.subtracting(numbers).subtracting(sinceSnapshot)
  }

  /// Called with the result of `noteImage` when the name of the new journal is on the disk.
  func forget(_ superseded: Set<Int>) {
    inImage.subtract(superseded)
    dropped.formIntersection(inImage)
  }

  /// Removes the files that neither the journal nor a store names.
  /// - Precondition: no flush is writing files.
  func removeUnused(besides inStores: Set<Int>) {
    let used = inImage.union(inStores)
    dropped.formIntersection(used)
    removeFiles(in: 0..<Int.max, besides: used)
  }

  /// Removes files, at once or when the last query has ended that reads them. It needs no lock.
  func removeFiles(in numbers: Range<Int>, besides used: Set<Int>) {
    guard let home else { return }
    let closed = openFiles.withLock { $0.keys.filter { numbers.contains($0) && !used.contains($0) } }
    for number in closed { openFiles.withLock { $0[number] = nil } }
    do {
      for name in try home.disk.list(home.directory) {
        guard let number = Self.number(name) ?? Self.number(name, before: Self.droppedSuffix),
          numbers.contains(number), !used.contains(number)
        else { continue }
        let isPinned = pins.withLock { pins -> Bool in
          guard pins.counts[number] != nil else { return false }
          pins.obsolete.insert(number)
          return true
        }
        if !isPinned { try home.disk.remove(path(name)) }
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
    let numbers = dropped.subtracting(pins.withLock { Set($0.counts.keys) }).sorted()
    for number in numbers { _ = try home.disk.open(path("\(number)\(Self.droppedSuffix)"), .readWrite) }
    try home.disk.syncDirectory(home.directory)
    for number in numbers {
      openFiles.withLock { $0[number] = nil }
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
    let listed = names.compactMap { Self.number($0) }
    removed = Set(marked).subtracting(listed)
    lastListedNumber = listed.max() ?? 0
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

  /// Does nothing without a reserve.
  func releaseReserve() { try? home?.disk.remove(path(Self.reserveName)) }
}

/// The first bytes of a file. `SegmentFile` finds a segment from its end, so this is all that a shared one needs.
private final class FilePrefix: OpenFile {
  private let file: any OpenFile
  private let byteCount: Int

  init(_ file: any OpenFile, byteCount: Int) { (self.file, self.byteCount) = (file, byteCount) }

  var path: String { file.path }
  func size() -> Int { byteCount }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    try file.read(into: buffer, at: offset)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) { try file.write(bytes, at: offset) }
  func truncate(to size: Int) throws(HostError) { try file.truncate(to: size) }
  func sync() throws(HostError) { try file.sync() }
}

// Only an image has the share of a segment, because a record names no shared file.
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
  func save(_ encoder: inout ByteEncoder, withShare: Bool) {
    segment.summary.save(&encoder)
    if withShare {
      let share = segment.summary.share.map { [$0.bytes.lowerBound, $0.bytes.count, $0.totalBytes] }
      encoder.add(words: share?.map { Int64($0) } ?? [])
    }
    encoder.add(words: fileColumns.map { Int64($0 ?? -1) })
    encoder.add(words: deadRows.flatMap { [Int64($0.lowerBound), Int64($0.count)] })
  }

  /// Nil for a segment of a table that a later record drops.
  init?(saved decoder: inout ByteDecoder, withShare: Bool, in directory: SegmentDirectory) throws {
    var summary = try Segment.Summary(saved: &decoder)
    if withShare, case let share = try decoder.words().map({ Int($0) }), share.count == 3 {
      summary.share = Segment.Share(bytes: share[0]..<share[0] + share[1], totalBytes: share[2])
    }
    let (columns, dead) = (try decoder.words(), try decoder.words().map { Int($0) })
    guard let segment = directory.restore(summary, columnCount: columns.count) else { return nil }
    self.init(
      segment, fileColumns: columns.map { $0 < 0 ? nil : Int($0) },
      deadRows: stride(from: 0, to: dead.count, by: 2).map { dead[$0]..<dead[$0] + dead[$0 + 1] })
  }
}
