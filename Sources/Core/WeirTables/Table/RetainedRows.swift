import Synchronization

/// All rows of a stream table with a `RetainingSink` at one moment. A reader gets those on disk part by part, and then
/// those in memory.
///
///     let last = try table.retainedRows().map { try $0.rows($0.rowCount - 10..<$0.rowCount) }
package final class RetainedRows: HeapObject, PartitionView, SegmentedTable {
  package let shape: TableSnapshot
  private let memory: TableSnapshot
  private let sink: any RetainingSink
  /// The offsets of the parts on disk. They end at multiples of `partRows`, so later readers find the same parts.
  private let parts: [Range<Int>]
  /// The parts that were read last, oldest first. A query asks for their columns one by one.
  private let decoded: Mutex<[(part: Int, columns: [Vector], bytes: Int)]> = Mutex([])

  static let partRows: Int = 1 << 16
  private static let decodedBytesMax: Int = 32 << 20

  /// - Precondition: there are offsets, and they end where `memory` begins.
  init(_ offsets: Range<Int>, in sink: any RetainingSink, before memory: TableSnapshot) throws {
    precondition(!offsets.isEmpty && offsets.upperBound == memory.firstOffset, "no rows on disk before the others")
    self.memory = memory
    self.sink = sink
    // It has no key, because the index has only the rows in memory.
    shape = try TableSnapshot(names: memory.names, columns: memory.columns.map { try $0.emptyLike(capacity: 0) })
    let start: Int = offsets.lowerBound - offsets.lowerBound % Self.partRows
    parts = stride(from: start, to: offsets.upperBound, by: Self.partRows).map {
      ($0..<$0 + Self.partRows).clamped(to: offsets)
    }
  }

  private var firstOffset: Int { parts[0].lowerBound }
  package var rowCount: Int { memory.firstOffset - firstOffset + memory.rowCount }

  /// The columns of one of the `count` parts.
  package func part(_ part: Int) throws -> [Vector] {
    guard part < parts.count else { return memory.columns.map { $0.sharingHeader() } }
    let stored: [Vector] = try sink.retainedCache.part(at: parts[part]) ?? sink.columns(at: parts[part])
    // The table may have got further columns.
    return try shape.columns.indices.map {
      $0 < stored.count ? stored[$0].sharingHeader() : try shape.columns[$0].nulls(parts[part].count)
    }
  }

  /// `part` for a reader that asks for it again. The caller must not change the columns.
  private func keptPart(_ index: Int) throws -> [Vector] {
    guard index < parts.count else { return memory.columns }
    if let known = decoded.withLock({ $0.first { $0.part == index } }) { return known.columns }
    let columns: [Vector] = try part(index)
    let bytes: Int = try columns.reduce(0) { $0 + (try MemorySize.contentBytes(.vector($1))) }
    decoded.withLock { decoded in
      while !decoded.isEmpty, decoded.reduce(bytes, { $0 + $1.bytes }) > Self.decodedBytesMax { decoded.removeFirst() }
      decoded.append((index, columns, bytes))
    }
    return columns
  }

  /// The rows at some positions, without those that do not exist. It reads only their parts.
  package func rows(_ positions: Range<Int>) throws -> TableSnapshot {
    let wanted: Range<Int> = positions.clamped(to: 0..<rowCount)
    let offsets: Range<Int> = firstOffset + wanted.lowerBound..<firstOffset + wanted.upperBound
    if !offsets.isEmpty, index(at: offsets.lowerBound) == index(at: offsets.upperBound - 1) {
      return TableSnapshot(differentNames: shape.names, columns: try firstSlices(of: offsets))
    }
    let columns: [Vector] = try shape.columns.map { try $0.emptyLike(capacity: offsets.count) }
    try append(offsets, to: columns)
    return TableSnapshot(differentNames: shape.names, columns: columns)
  }

  /// All rows in memory, with the key and the offsets of the table.
  /// - Parameter earlier: the result for an earlier moment, whose rows are not read again.
  /// - Throws: `.memory` if they do not fit, and as `RetainingSink.columns`.
  package func all(after earlier: TableSnapshot? = nil) throws -> TableSnapshot {
    guard rowCount <= Table.rowsMax else { throw Table.tooManyRows }
    var all: TableSnapshot = memory
    do {
      if let earlier, earlier.firstOffset == firstOffset, earlier.names == shape.names, earlier.rowCount <= rowCount {
        all.columns = earlier.columns.map { $0.sharingHeader() }
        try append(firstOffset + earlier.rowCount..<firstOffset + rowCount, to: all.columns)
      } else {
        all.columns = try rows(0..<rowCount).columns
      }
    } catch let error as KernelError where error.kind == .memory {
      throw error.hinting("the stream table has \(rowCount) rows, some only on disk; a query reads them in parts")
    }
    all.rowCount = rowCount
    all.firstOffset = firstOffset
    all.index = nil
    all.cachePurge = nil
    return all
  }

  private func append(_ offsets: Range<Int>, to columns: [Vector]) throws {
    var next: Int = offsets.lowerBound
    while next < offsets.upperBound {
      try Interruption.check()
      let slices: [Vector] = try firstSlices(of: next..<offsets.upperBound)
      for (column, slice) in zip(columns, slices) { try column.append(contentsOf: slice) }
      next += slices[0].count
    }
  }

  /// The part with the row at an offset.
  private func index(at offset: Int) -> Int {
    offset < memory.firstOffset ? offset / Self.partRows - firstOffset / Self.partRows : parts.count
  }

  /// The rows at some offsets, up to the end of the part of the first one.
  private func firstSlices(of offsets: Range<Int>) throws -> [Vector] {
    let place: Int = index(at: offsets.lowerBound)
    let own: Range<Int> = place < parts.count ? parts[place] : memory.firstOffset..<firstOffset + rowCount
    // A loop that indexes the table soon asks for the next row of this part.
    let isFew: Bool = place < parts.count && offsets.count < own.count
    let columns: [Vector] = try isFew ? keptPart(place) : part(place)
    if isFew { sink.retainedCache.keep(columns, at: own) }
    return columns.map { $0.slice(offsets.lowerBound - own.lowerBound, offsets.clamped(to: own).count) }
  }

  // MARK: The view

  package var levels: [PartitionLevel] { [] }
  package var isExact: Bool { true }
  package var count: Int { parts.count + 1 }
  package func place(of partition: Int, at level: Int) -> Int { partition }
  package func path(of partition: Int) -> String { "\(partition)" }
  package func rowCount(of part: Int) -> Int { part < parts.count ? parts[part].count : memory.rowCount }

  package func open(_ index: Int) -> any PartitionRows {
    ComputedRows(rowCount: rowCount(of: index)) { [self] in try keptPart(index)[$0].sharingHeader() }
  }

  /// The sink remembers the extremes of times and integers, so that a repeated query on recent rows reads little.
  package func extremes(of column: Int, in partitions: [Int]) throws -> (low: Vector, high: Vector)? {
    let model: Vector = shape.columns[column]
    guard model.type.isTemporal || model.type.category == .integral, [.int32, .int64].contains(model.storage) else {
      return nil
    }
    let found: [RetainedCache.Ends?] = try partitions.map { index in
      guard index < parts.count else { return nil }
      return try sink.retainedCache.ends(of: column, at: parts[index], from: firstOffset) {
        try keptPart(index)[column]
      }
    }
    let low: Vector = try FixedVector.ofIntegers(model.type, count: found.count) { found[$0]?.least ?? .null }
    return (low, try FixedVector.ofIntegers(model.type, count: found.count) { found[$0]?.greatest ?? .null })
  }

  // MARK: The table, for a query in TDengine's dialect

  package var typeName: String { "STREAMING TABLE" }
  package var kind: TableKind { .regular }
  package func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
  package func columnShape() -> TableSnapshot { shape }
  package func partitions() -> any PartitionView { self }
  package func check(_ operation: TableOperation) throws { throw KernelError.segmentedAccess }
  package func append(_ columns: [Vector]) throws -> Int { throw KernelError.segmentedAccess }

  package func update(
    _ operation: TableOperation, choosing choose: (any PartitionView) throws -> [Int],
    _ change: (inout TableSnapshot) throws -> [Int]?
  ) throws { throw KernelError.segmentedAccess }
}
