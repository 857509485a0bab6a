import Synchronization
import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// The segment files of a home, `series/N.segment`. Without a home, segments have the same bytes in memory.
///
/// The image of the journal is their manifest. A file is synced before an image names it, and removed after an image
/// that does not name it has reached the disk.
final class SegmentDirectory {
  private let home: (directory: String, disk: any Disk)?
  private let threads: any Threads
  private let nextNumber = Mutex(1)
  /// The segments that the journal names.
  var inImage: Set<Int> = []

  /// The segments that keep their file open. The others open it for each read.
  private let openNumbers = Mutex<Set<Int>>([])
  /// For each segment the number of running queries that may read it.
  private let pins = Mutex<[Int: Int]>([:])

  private static let openCountMax = 128
  private static let suffix = ".segment"

  init(_ home: (directory: String, disk: any Disk)?, _ threads: any Threads) {
    (self.home, self.threads) = (home, threads)
  }

  private func path(_ number: Int) -> String { FilePath.join(home?.directory ?? "", "\(number)\(Self.suffix)") }

  /// A segment that the journal names. Its file is opened when it is first read.
  func restore(_ summary: Segment.Summary) -> Segment {
    inImage.insert(summary.number)
    nextNumber.withLock { $0 = max($0, summary.number + 1) }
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
    do {
      for name in try home.disk.list(home.directory) where name.hasSuffix(Self.suffix) {
        guard let number = Int(name.dropLast(Self.suffix.count)) else { continue }
        if !used.contains(number) { try home.disk.remove(path(number)) }
      }
    } catch {
      // The files only take room. The next flush or opening removes them.
    }
  }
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

  init(saved decoder: inout ByteDecoder, in directory: SegmentDirectory) throws {
    let summary = try Segment.Summary(saved: &decoder)
    let (columns, dead) = (try decoder.words(), try decoder.words().map { Int($0) })
    self.init(
      directory.restore(summary), fileColumns: columns.map { $0 < 0 ? nil : Int($0) },
      deadRows: stride(from: 0, to: dead.count, by: 2).map { dead[$0]..<dead[$0] + dead[$0 + 1] })
  }
}
