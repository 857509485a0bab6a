import Synchronization
import WeirHost
import WeirTables

/// The rows of a partition; each column is read at its first use.
///
/// All readers of a partition get their rows from here. Superseded rows are left out, a replacing row stands where the
/// replaced one stood, and the rows of a table with sort columns are sorted.
final class DatabaseRows: PartitionRows {
  private let partition: DatabasePartition
  private let reader: SegmentReader
  private let superseded: SupersededRows?
  /// Whether the partition keeps the merged columns for later queries.
  private let sharesColumns: Bool
  /// Whether the rows differ from the stored ones in their number or order.
  private let isMerged: Bool
  private let columns = Mutex<[Int: Vector]>([:])
  /// For each row its index among the stored rows that are read; nil until it is needed.
  private let order = Mutex<Vector?>(nil)

  /// For each segment the rows that are read; nil for all.
  private let chosen: [[Range<Int>]?]
  /// The number of the rows that are read, superseded ones included.
  private let storedCount: Int
  let rowCount: Int

  private var definition: TableDefinition { reader.definition }

  /// - Throws: `.io` for a damaged delta.
  convenience init(
    _ partition: DatabasePartition, _ definition: TableDefinition, _ levels: [DatabaseLevel],
    chosen: [[Range<Int>]?]? = nil, isOfQuery: Bool = false
  ) throws {
    self.init(
      partition, SegmentReader(definition: definition, labels: partition.labels, levels: levels),
      try SupersededRows(partition), chosen: chosen ?? partition.segments.map { _ in nil }, isOfQuery: isOfQuery)
  }

  private init(
    _ partition: DatabasePartition, _ reader: SegmentReader, _ superseded: SupersededRows?, chosen: [[Range<Int>]?],
    isOfQuery: Bool, isStored: Bool = false
  ) {
    self.partition = partition
    self.reader = reader
    self.superseded = superseded
    self.chosen = chosen
    sharesColumns = isOfQuery && chosen.allSatisfy { $0 == nil }
    isMerged =
      !isStored && (superseded != nil || partition.segments.count > 1 && !reader.definition.sortColumns.isEmpty)
    var (stored, hidden) = (0, 0)
    for segment in chosen.indices {
      for range in chosen[segment] ?? [0..<partition.segments[segment].rowCount] {
        stored += range.count
        hidden += superseded?.count(in: range, of: segment) ?? 0
      }
    }
    storedCount = stored
    rowCount = stored - hidden
  }

  var keyed: KeyedRows? { nil }
  var keepsColumns: Bool { true }

  /// All columns.
  func snapshot() throws -> TableSnapshot {
    var snapshot = try definition.shape()
    snapshot.columns = try definition.columns.indices.map { try column($0) }
    snapshot.rowCount = rowCount
    return snapshot
  }

  func column(_ index: Int) throws -> Vector {
    if let known = columns.withLock({ $0[index] }) { return known }
    // Without deleted rows among the chosen ones, there is nothing to copy.
    let column = try isMerged && !(rowCount == storedCount && onlySkipsRows) ? merged(index) : stored(index)
    // A query opens all its partitions at once, and must not hold their decoded blocks.
    if partition.segments.count == 1, column.isKeptByFile { return column }
    return columns.withLock { columns in
      if let known = columns[index] { return known }
      columns[index] = column
      return column
    }
  }

  /// The key of a merged column in the partition's `derived`. That of the order is empty.
  private func mergedKey(_ index: Int) -> [Int] { [definition.columns[index].number, 0] }

  private func merged(_ index: Int) throws -> Vector {
    func gather() throws -> Vector {
      if let deleted = deletedRows, let values = try stored(index).without(deleted) { return values }
      let order = try mergedOrder()
      return try withExtendedLifetime(order) { try stored(index).gather(order.positions, SerialThreads()) }
    }
    let column = definition.columns[index]
    guard sharesColumns, !column.isList else { return try gather() }
    guard column.type.storage == .string else { return try partition.derived.column(mergedKey(index), gather) }
    // Strings are shared through a dictionary, which costs more than one query saves.
    guard partition.derived.noteRequest(mergedKey(index)),
      try partition.segments[0].files[column.number]?.packed() != nil
    else { return try gather() }
    let shared = try partition.derived.column(mergedKey(index)) {
      // An empty vector records that the strings are too long for a dictionary.
      try (gather() as? StringVector).flatMap { try PackedTexts($0) }?.column(column.type) ?? .positions([])
    }
    return try (shared as? StringVector)?.withOwnArena() ?? gather()
  }

  private var chosenRanges: [[Range<Int>]] {
    chosen.indices.map { chosen[$0] ?? [0..<partition.segments[$0].rowCount] }
  }

  /// Whether the rows are the stored ones that are read, in their order, without the deleted ones.
  private var onlySkipsRows: Bool {
    superseded?.keepsOrder == true
      && (definition.sortColumns.isEmpty || chosenRanges[0].reduce(0) { $0 + $1.count } == storedCount)
  }

  /// Nil unless `onlySkipsRows`.
  private var deletedRows: DeletedRows? { onlySkipsRows ? superseded?.rows(among: chosenRanges) : nil }

  var hasMarkedRows: Bool { rowCount < storedCount && Shortcut.rowMasks.isOn && onlySkipsRows }

  /// A copy costs about as much as the mask of this many scans.
  private static let maskedScansMax: Int = 4

  func takesMask() -> Bool {
    guard hasMarkedRows, sharesColumns, ExecutionMode.current != .eager else { return hasMarkedRows }
    return partition.derived.countScan() <= Self.maskedScansMax
  }

  func withMarkedRows() -> (rows: any PartitionRows, deleted: DeletedRows) {
    guard hasMarkedRows, let deleted = deletedRows else { return (self, DeletedRows()) }
    return (DatabaseRows(partition, reader, nil, chosen: chosen, isOfQuery: false, isStored: true), deleted)
  }

  private func mergedOrder() throws -> Vector {
    if let known = order.withLock({ $0 }) { return known }
    let found = try sharesColumns ? partition.derived.column([], computeOrder) : computeOrder()
    order.withLock { $0 = found }
    return found
  }

  private func computeOrder() throws -> Vector {
    let ranges = chosenRanges
    let current = try superseded?.currentRows(among: ranges)
    let sortedCount: Int = ranges[0].reduce(0) { $0 + $1.count }
    if let current, definition.sortColumns.isEmpty || sortedCount == storedCount { return try .positions(current) }
    let merge = SegmentMerge(keys: try definition.sortIndices.map(stored), sortedCount: sortedCount)
    return try .positions(try merge.order(of: current))
  }

  /// The indices of some rows among the stored rows that are read.
  private func storedIndices(of positions: [Int]) throws -> [Int] {
    guard isMerged else { return positions }
    if let deleted = deletedRows { return deleted.stored(positions) }
    let order = try mergedOrder()
    let indices = order.positions
    return withExtendedLifetime(order) { positions.map { indices[$0] } }
  }

  /// The segments, rows and slots of some rows.
  func storedRows(at positions: [Int]) throws -> [SlotLookup.Match] {
    let segments: [DatabaseSegment] = partition.segments
    let ranges: [Block] = readRanges
    let ends: [Int] = ranges.reduce(into: []) { $0.append(($0.last ?? 0) + $1.rows.count) }
    let firstSlots: [Int] = segments.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.addedCount) }
    let slots: [Vector] = try segments.map { try $0.slots() }
    defer { withExtendedLifetime(slots) {} }
    return try storedIndices(of: positions).map { index in
      let number: Int = ends.partitionPoint(where: { $0 <= index })
      let segment: Int = ranges[number].segment
      let row: Int = ranges[number].rows.upperBound - (ends[number] - index)
      let added: Int = row - segments[segment].replacingCount
      let slot: Int = added < 0 ? slots[segment].positions[row] : firstSlots[segment] + added
      return SlotLookup.Match(segment: segment, row: row, slot: slot)
    }
  }

  /// The stored rows of one segment after those of the one before.
  private func stored(_ index: Int) throws -> Vector {
    if let value = definition.constantColumn(index, partition.labels, reader.levels, count: storedCount) {
      return try value()
    }
    // A delta that only deletes has no rows.
    if partition.segments.dropFirst().allSatisfy({ $0.rowCount == 0 }) {
      return try reader.column(index, of: partition.segments[0], in: chosen[0])
    }
    let column = definition.columns[index]
    guard column.type == .symbol, chosen.allSatisfy({ $0 == nil }) else { return try joined(index) }
    return try partition.derived.column([column.number]) { try joined(index) }
  }

  private func joined(_ index: Int) throws -> Vector {
    let all = try definition.columns[index].nulls(0)
    try all.reserve(storedCount)
    for (segment, ranges) in zip(partition.segments, chosen) {
      try all.append(contentsOf: try reader.column(index, of: segment, in: ranges))
    }
    return all
  }
}

// Blocks: those of the first segment, then those of the next one.
extension DatabaseRows {
  private struct Block {
    let segment: Int
    /// Rows of the segment.
    let rows: Range<Int>
  }

  /// The runs of stored rows that are read.
  private var readRanges: [Block] {
    zip(partition.segments, chosen).enumerated().flatMap { number, pair in
      (pair.1 ?? [0..<pair.0.rowCount]).map { Block(segment: number, rows: $0) }
    }
  }

  /// The blocks with their superseded rows; a block may have no other rows.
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
    if let value = definition.constantColumn(index, partition.labels, reader.levels, count: 1) {
      let key = OrderKey.of(try value(), at: 0)
      return blocks.map { block in hasSupersededRows(block) ? nil : key.map { $0...$0 } }
    }
    let footers = try partition.segments.map { segment in
      try segment.files[column.number]?.packed().flatMap { $0.count == segment.rowCount ? $0 : nil }
    }
    return blocks.map { block in
      let range = footers[block.segment]?.blocks[block.rows.lowerBound / PackedColumn.blockRows].range
      return range == Int64.min...Int64.max || hasSupersededRows(block) ? nil : range
    }
  }

  /// The range of such a block is unknown, because its least or greatest value may be gone.
  private func hasSupersededRows(_ block: Block) -> Bool {
    superseded?.count(in: block.rows, of: block.segment) ?? 0 > 0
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
    return DatabaseRows(partition, reader, superseded, chosen: ranges, isOfQuery: false, isStored: !isMerged)
  }

  func column(_ index: Int, at positions: [Int]) throws -> Vector {
    if positions.count * 16 <= partition.rowCount, let strings = try strings(index, at: positions) { return strings }
    guard positions.count * 16 <= rowCount, !isLoaded(index), case let blocks = blocks, !blocks.isEmpty else {
      return try gathered(index, at: positions)
    }
    let rows = try storedIndices(of: positions)
    let ends = blocks.reduce(into: [Int]()) { $0.append(($0.last ?? 0) + $1.rows.count) }
    let numbers = rows.map { row in ends.partitionPoint(where: { $0 <= row }) }
    var isRead = [Bool](repeating: false, count: blocks.count)
    for number in numbers { isRead[number] = true }
    let read = blocks.indices.filter { isRead[$0] }
    guard read.count * 2 <= blocks.count else { return try gathered(index, at: positions) }
    // For each block the number of rows before it that are not read.
    var skipped = [0]
    for number in blocks.indices { skipped.append(skipped[number] + (isRead[number] ? 0 : blocks[number].rows.count)) }
    let values = try self.rows(of: read.map { blocks[$0] }).stored(index)
    return try values.gather(rows.indices.map { rows[$0] - skipped[numbers[$0]] })
  }

  /// Some rows of a whole column. Deleted rows are passed over, so that the column is not copied first.
  private func gathered(_ index: Int, at positions: [Int]) throws -> Vector {
    // The copy is shared with later queries, so it is worth making when the column is read again.
    guard hasMarkedRows, !isLoaded(index),
      !sharesColumns || !partition.derived.noteRequest([definition.columns[index].number, 1])
    else { return try column(index).gather(positions) }
    return try stored(index).gather(try storedIndices(of: positions))
  }

  /// A few rows of packed strings; nil for another column.
  private func strings(_ index: Int, at positions: [Int]) throws -> Vector? {
    let column = definition.columns[index]
    guard column.type.storage == .string, !column.isList, columns.withLock({ $0[index] == nil }),
      partition.segments.allSatisfy({ $0.rowCount == 0 || $0.files[column.number] != nil }),
      case let files = partition.segments.map({ $0.files[column.number] }),
      try files.contains(where: { try $0?.packed()?.type == column.type })
    else { return nil }
    let ranges: [Block] = readRanges
    let ends = ranges.reduce(into: [Int]()) { $0.append(($0.last ?? 0) + $1.rows.count) }
    var wanted = [[Int]](repeating: [], count: files.count)
    let places = try storedIndices(of: positions).map { row in
      let number = ends.partitionPoint(where: { $0 <= row })
      let range = ranges[number]
      wanted[range.segment].append(range.rows.upperBound - (ends[number] - row))
      return (segment: range.segment, index: wanted[range.segment].count - 1)
    }
    let parts: [Vector] = try files.indices.map { (segment: Int) throws -> Vector in
      guard let file = files[segment], !wanted[segment].isEmpty else { return try column.nulls(0) }
      return try file.strings(at: wanted[segment], of: partition.segments[segment].rowCount)
    }
    guard parts.count > 1 else { return parts[0] }
    let starts = wanted.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.count) }
    return try Vector.concatenated(parts).gather(places.map { starts[$0.segment] + $0.index })
  }

  /// Whether `column` has nothing to read or copy.
  private func isLoaded(_ index: Int) -> Bool {
    if columns.withLock({ $0[index] != nil }) { return true }
    if sharesColumns, isMerged { return partition.derived.isPresent(mergedKey(index)) }
    guard chosen.count == 1, chosen[0] == nil else { return false }
    return partition.segments[0].files[definition.columns[index].number]?.isLoaded == true
  }
}
