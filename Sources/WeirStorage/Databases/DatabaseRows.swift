import Synchronization
import WeirTables

/// The rows of a partition; each column is read at its first use.
final class DatabaseRows: PartitionRows {
  private let partition: DatabasePartition
  private let definition: TableDefinition
  private let levels: [DatabaseLevel]
  private let columns = Mutex<[Int: Vector]>([:])
  /// The sorted order of rows from several writes; nil when the rows are not sorted.
  private let order = Mutex<[Int]?>(nil)

  /// For each segment the rows that are read; nil for all.
  private let chosen: [[Range<Int>]?]
  let rowCount: Int

  init(
    _ partition: DatabasePartition, _ definition: TableDefinition, _ levels: [DatabaseLevel],
    chosen: [[Range<Int>]?]? = nil
  ) {
    (self.partition, self.definition, self.levels) = (partition, definition, levels)
    self.chosen = chosen ?? partition.segments.map { _ in nil }
    rowCount = zip(partition.segments, self.chosen).reduce(0) {
      $0 + ($1.1?.reduce(0) { $0 + $1.count } ?? $1.0.rowCount)
    }
  }

  var keyed: KeyedRows? { nil }

  /// All columns.
  func snapshot() throws -> TableSnapshot {
    var snapshot = try definition.shape()
    snapshot.columns = try definition.columns.indices.map { try column($0) }
    snapshot.rowCount = rowCount
    return snapshot
  }

  func column(_ index: Int) throws -> Vector {
    if let known = columns.withLock({ $0[index] }) { return known }
    var column = try unsorted(index)
    if isMerged { column = try column.gather(try mergedOrder()) }
    // A query opens all its partitions at once, and must not hold their decoded blocks.
    if partition.segments.count == 1, column.isKeptByFile { return column }
    return columns.withLock { columns in
      if let known = columns[index] { return known }
      columns[index] = column
      return column
    }
  }

  private var isMerged: Bool { partition.segments.count > 1 && !definition.sortColumns.isEmpty }

  private func mergedOrder() throws -> [Int] {
    if let known = order.withLock({ $0 }) { return known }
    let keys = try definition.sortColumns.map { name in
      SortKey(try unsorted(definition.columns.firstIndex { $0.name == name } ?? 0))
    }
    let sorted = try SortKernel.order(keys: keys)
    order.withLock { $0 = sorted }
    return sorted
  }

  /// The rows of one write behind those of the one before.
  private func unsorted(_ index: Int) throws -> Vector {
    let column = definition.columns[index]
    if let value = definition.constantColumn(index, partition.labels, levels, count: rowCount) { return try value() }
    if partition.segments.count == 1 { return try read(0, column) }
    guard column.type == .symbol, rowCount == partition.rowCount else { return try joined(column) }
    return try partition.symbols(of: column.number) { try joined(column) }
  }

  private func joined(_ column: DatabaseColumn) throws -> Vector {
    let all = try column.nulls(0)
    try all.reserve(rowCount)
    for segment in partition.segments.indices { try all.append(contentsOf: try read(segment, column)) }
    return all
  }

  private func read(_ index: Int, _ column: DatabaseColumn) throws -> Vector {
    let (segment, ranges) = (partition.segments[index], chosen[index])
    let count = ranges?.reduce(0) { $0 + $1.count } ?? segment.rowCount
    guard let file = segment.files[column.number], ranges?.isEmpty != true else { return try column.nulls(count) }
    let values = try ranges.map { try file.column(in: $0, of: segment.rowCount) } ?? file.column()
    guard values.count == count, values.type == column.type else {
      let found = "\(values.count) rows of \(values.type.name)"
      throw KernelError(.io, "the files of the column `\(column.name)` do not belong to its table: \(found)")
    }
    return values
  }
}

// Blocks: those of the first segment, then those of the next one.
extension DatabaseRows {
  private struct Block {
    let segment: Int
    /// Rows of the segment.
    let rows: Range<Int>
  }

  private var blocks: [Block] {
    guard rowCount >= 2 * PackedColumn.blockRows else { return [] }
    var blocks: [Block] = []
    for (index, segment) in partition.segments.enumerated() {
      for range in chosen[index] ?? [0..<segment.rowCount] {
        for first in stride(from: range.lowerBound, to: range.upperBound, by: PackedColumn.blockRows) {
          blocks.append(Block(segment: index, rows: first..<min(first + PackedColumn.blockRows, range.upperBound)))
        }
      }
    }
    return blocks
  }

  var blockCount: Int { blocks.count }

  func blockRanges(of index: Int) throws -> [ClosedRange<Int64>?] {
    let (column, blocks) = (definition.columns[index], blocks)
    guard !blocks.isEmpty, !column.isList, !column.type.isLiteral else { return blocks.map { _ in nil } }
    if let value = definition.constantColumn(index, partition.labels, levels, count: 1) {
      let key = OrderKey.of(try value(), at: 0)
      return Array(repeating: key.map { $0...$0 }, count: blocks.count)
    }
    let footers = try partition.segments.map { segment in
      try segment.files[column.number]?.packed().flatMap { $0.count == segment.rowCount ? $0 : nil }
    }
    return blocks.map { block in
      let range = footers[block.segment]?.blocks[block.rows.lowerBound / PackedColumn.blockRows].range
      return range == Int64.min...Int64.max ? nil : range
    }
  }

  func keeping(blocks numbers: [Int]) -> any PartitionRows {
    let blocks = blocks
    return numbers.count == blocks.count ? self : rows(of: numbers.map { blocks[$0] })
  }

  private func rows(of blocks: [Block]) -> DatabaseRows {
    var ranges = [[Range<Int>]](repeating: [], count: chosen.count)
    for block in blocks {
      let follows = ranges[block.segment].last?.upperBound == block.rows.lowerBound
      let start = follows ? ranges[block.segment].removeLast().lowerBound : block.rows.lowerBound
      ranges[block.segment].append(start..<block.rows.upperBound)
    }
    return DatabaseRows(partition, definition, levels, chosen: ranges)
  }

  func column(_ index: Int, at positions: [Int]) throws -> Vector {
    if positions.count * 16 <= partition.rowCount, let strings = try strings(index, at: positions) { return strings }
    guard positions.count * 16 <= rowCount, !isLoaded(index), case let blocks = blocks, !blocks.isEmpty else {
      return try column(index).gather(positions)
    }
    let order = isMerged ? try mergedOrder() : nil
    let rows = order.map { order in positions.map { order[$0] } } ?? positions
    let ends = blocks.reduce(into: [Int]()) { $0.append(($0.last ?? 0) + $1.rows.count) }
    let numbers = rows.map { row in ends.partitionPoint(where: { $0 <= row }) }
    var isRead = [Bool](repeating: false, count: blocks.count)
    for number in numbers { isRead[number] = true }
    let read = blocks.indices.filter { isRead[$0] }
    guard read.count * 2 <= blocks.count else { return try column(index).gather(positions) }
    // For each block the number of rows before it that are not read.
    var skipped = [0]
    for number in blocks.indices { skipped.append(skipped[number] + (isRead[number] ? 0 : blocks[number].rows.count)) }
    let values = try self.rows(of: read.map { blocks[$0] }).unsorted(index)
    return try values.gather(rows.indices.map { rows[$0] - skipped[numbers[$0]] })
  }

  /// A few rows of packed strings; nil for another column.
  private func strings(_ index: Int, at positions: [Int]) throws -> Vector? {
    let column = definition.columns[index]
    guard column.type.storage == .string, !column.isList, columns.withLock({ $0[index] == nil }),
      case let files = partition.segments.compactMap({ $0.files[column.number] }), files.count == chosen.count,
      try files.contains(where: { try $0.packed()?.type == column.type })
    else { return nil }
    let order = isMerged ? try mergedOrder() : nil
    let ranges = chosen.indices.flatMap { segment in
      (chosen[segment] ?? [0..<partition.segments[segment].rowCount]).map { Block(segment: segment, rows: $0) }
    }
    let ends = ranges.reduce(into: [Int]()) { $0.append(($0.last ?? 0) + $1.rows.count) }
    var wanted = [[Int]](repeating: [], count: files.count)
    let places = positions.map { position in
      let row = order?[position] ?? position
      let number = ends.partitionPoint(where: { $0 <= row })
      let range = ranges[number]
      wanted[range.segment].append(range.rows.upperBound - (ends[number] - row))
      return (segment: range.segment, index: wanted[range.segment].count - 1)
    }
    let parts = try files.indices.map { segment in
      try wanted[segment].isEmpty
        ? column.nulls(0) : files[segment].strings(at: wanted[segment], of: partition.segments[segment].rowCount)
    }
    guard parts.count > 1 else { return parts[0] }
    let starts = wanted.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.count) }
    return try Vector.concatenated(parts).gather(places.map { starts[$0.segment] + $0.index })
  }

  /// Whether `column` has nothing to read or copy.
  private func isLoaded(_ index: Int) -> Bool {
    if columns.withLock({ $0[index] != nil }) { return true }
    guard chosen.count == 1, chosen[0] == nil else { return false }
    return partition.segments[0].files[definition.columns[index].number]?.isLoaded == true
  }
}
