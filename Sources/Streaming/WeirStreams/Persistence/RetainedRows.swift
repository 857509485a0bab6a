import Synchronization
import WeirRuntime
import WeirTables

/// All retained rows of a persisted stream table at one moment. A query reads those on disk part by part, and then
/// those in memory.
final class RetainedRows: HeapObject, PartitionView, SegmentedTable {
  let shape: TableSnapshot
  private let memory: TableSnapshot
  private let files: StreamFiles
  /// The offsets of the parts on disk. They end at multiples of `partRows`, so later queries find the same parts.
  private let parts: [Range<Int>]
  /// The parts that were read last, oldest first. A query asks for their columns one by one.
  private let decoded: Mutex<[(part: Int, columns: [Vector], bytes: Int)]> = Mutex([])

  private static let partRows: Int = 1 << 16
  private static let decodedBytesMax: Int = 32 << 20

  fileprivate init?(_ files: StreamFiles, upTo memory: TableSnapshot) throws {
    let (first, end): (Int, Int) = (files.offsets.lowerBound, memory.firstOffset)
    guard first < end else { return nil }
    self.memory = memory
    self.files = files
    // It has no key, because a key is unique only among the rows in memory.
    shape = try TableSnapshot(names: memory.names, columns: memory.columns.map { try $0.emptyLike(capacity: 0) })
    parts = stride(from: first - first % Self.partRows, to: end, by: Self.partRows).map {
      max($0, first)..<min($0 + Self.partRows, end)
    }
  }

  // MARK: The view

  var levels: [PartitionLevel] { [] }
  var isExact: Bool { true }
  var count: Int { parts.count + 1 }
  func place(of partition: Int, at level: Int) -> Int { partition }
  func path(of partition: Int) -> String { "\(partition)" }
  func rowCount(of part: Int) -> Int { part < parts.count ? parts[part].count : memory.rowCount }

  func open(_ part: Int) -> any PartitionRows {
    ComputedRows(rowCount: rowCount(of: part)) { [self] in try column($0, of: part) }
  }

  private func column(_ index: Int, of part: Int) throws -> Vector {
    guard part < parts.count else { return memory.columns[index].sharingHeader() }
    if let known = decoded.withLock({ $0.first { $0.part == part } }) { return known.columns[index].sharingHeader() }
    let offsets: Range<Int> = parts[part]
    guard let rows = try files.rows(from: offsets.lowerBound, rowsWanted: offsets.count)?.clamped(to: offsets),
      rows.offsets == offsets
    else { throw MessageBlock.gone(offsets.lowerBound, first: memory.firstOffset) }
    let bytes: Int = try rows.columns.reduce(0) { $0 + (try MemorySize.contentBytes(.vector($1))) }
    decoded.withLock { decoded in
      while !decoded.isEmpty, decoded.reduce(bytes, { $0 + $1.bytes }) > Self.decodedBytesMax { decoded.removeFirst() }
      decoded.append((part, rows.columns, bytes))
    }
    return rows.columns[index].sharingHeader()
  }

  /// The files remember the extremes of times and integers, so that a repeated query on recent rows reads little.
  func extremes(of index: Int, in partitions: [Int]) throws -> (low: Vector, high: Vector)? {
    let model: Vector = shape.columns[index]
    guard model.type.isTemporal || model.type.category == .integral, [.int32, .int64].contains(model.storage) else {
      return nil
    }
    let found: [PartExtremes.Ends?] = try partitions.map { part in
      guard part < parts.count else { return nil }
      return try files.extremes.ends(of: index, at: parts[part], from: parts[0].lowerBound) {
        try column(index, of: part)
      }
    }
    let low: Vector = try FixedVector.ofIntegers(model.type, count: found.count) { found[$0]?.least ?? .null }
    return (low, try FixedVector.ofIntegers(model.type, count: found.count) { found[$0]?.greatest ?? .null })
  }

  // MARK: The table, for a query in TDengine's dialect

  var typeName: String { "STREAMING TABLE" }
  var kind: TableKind { .regular }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  func columnShape() -> TableSnapshot { shape }
  func partitions() -> any PartitionView { self }
  func check(_ operation: TableOperation) throws { throw KernelError.segmentedAccess }
  func append(_ columns: [Vector]) throws -> Int { throw KernelError.segmentedAccess }

  func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw KernelError.segmentedAccess }
}

/// The least and the greatest values in the parts of `RetainedRows` that queries have tested.
final class PartExtremes: Sendable {
  /// Null is the least value.
  typealias Ends = (least: Int64, greatest: Int64)

  /// By column and first offset. The last part grows, so an entry also has its end.
  private let known: Mutex<[Int: [Int: (end: Int, ends: Ends)]]> = Mutex([:])

  /// - Parameter first: the first retained offset.
  fileprivate func ends(
    of column: Int, at offsets: Range<Int>, from first: Int, _ read: () throws -> Vector
  ) throws
    -> Ends
  {
    if let entry = known.withLock({ $0[column]?[offsets.lowerBound] }), entry.end == offsets.upperBound {
      return entry.ends
    }
    let values: Vector = try read()
    defer { withExtendedLifetime(values) {} }
    let ends: Ends
    if values.storage == .int32 {
      let all = UnsafeBufferPointer(start: values.pointer(Int32.self), count: values.count)
      let widened: (Int32?) -> Int64 = { $0.flatMap { $0 == .null ? nil : Int64($0) } ?? .null }
      ends = (widened(all.min()), widened(all.max()))
    } else {
      let all = UnsafeBufferPointer(start: values.pointer(Int64.self), count: values.count)
      ends = (all.min() ?? .null, all.max() ?? .null)
    }
    known.withLock { known in
      if offsets.lowerBound == first { known[column] = known[column]?.filter { $0.key >= first } }
      known[column, default: [:]][offsets.lowerBound] = (offsets.upperBound, ends)
    }
    return ends
  }
}

extension TablePersistence: RetainingSink {
  var showsRetainedRows: Bool { options.showsRetainedRows }

  func retainedRows(upTo snapshot: TableSnapshot) throws -> (any PartitionView & SegmentedTable)? {
    try RetainedRows(files, upTo: snapshot)
  }
}
