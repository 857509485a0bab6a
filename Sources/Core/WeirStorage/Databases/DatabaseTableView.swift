import WeirLog
import WeirTables

/// The partitions of a table on disk at one moment, in the order of their `PartitionRank`.
struct DatabaseTableView: PartitionView {
  let shape: TableSnapshot
  private(set) var levels: [PartitionLevel]
  let definition: TableDefinition
  private(set) var partitions: [DatabasePartition]
  private var ranks: [PartitionRank]
  private var number: Int
  private var databaseLevels: [DatabaseLevel]
  /// Whether a partition has a label that its level lacks. It gets a place when the value is added again.
  private var hasUnplaced: Bool
  /// The bounds of a query, by which `open` leaves blocks out. `rowCount(of:)` counts them all the same.
  private var filter: BlockFilter?
  /// The row counts that `countOpenedRows` has found, by the index of the partition.
  private var openedCounts: [Int: Int] = [:]

  /// - Parameter call: runs partition functions.
  init(
    _ version: DatabaseTableVersion, _ levels: [DatabaseLevel], _ call: @escaping PartitionFunction.Caller
  ) throws {
    shape = try version.definition.shape()
    definition = version.definition
    number = version.number
    databaseLevels = levels
    self.levels = definition.partitionLevels(levels, call)
    let placed = version.partitions.all.map { (rank: PartitionRank($0.labels, levels), partition: $0) }
      .sorted { $0.rank.precedes($1.rank, paths: ($0.partition.path, $1.partition.path)) }
    partitions = placed.map(\.partition)
    ranks = placed.map(\.rank)
    hasUnplaced = ranks.contains(where: \.isUnplaced)
  }

  /// More changes than these are not worth moving the other partitions for each.
  private static let changeCountMax = 64

  /// Makes this the view of the next version, without sorting all partitions again.
  /// - Returns: false, with nothing done, when the view has to be made anew.
  mutating func advance(
    to next: DatabaseTableVersion, by changes: [PartitionMap.Change], _ levels: [DatabaseLevel],
    _ call: @escaping PartitionFunction.Caller
  ) -> Bool {
    guard next.number == number + 1, next.definition.encoded == definition.encoded, !hasUnplaced,
      changes.count <= DatabaseTableView.changeCountMax,
      levels.elementsEqual(databaseLevels, by: { $0.keepsPlaces(of: $1) })
    else { return false }
    (number, databaseLevels, self.levels) = (next.number, levels, definition.partitionLevels(levels, call))
    for (old, new) in changes {
      guard let labels = (new ?? old)?.labels else { continue }
      let rank = PartitionRank(labels, levels)
      let start = position(of: rank, labels)
      let replaced = start..<start + (old == nil ? 0 : 1)
      partitions.replaceSubrange(replaced, with: new.map { [$0] } ?? [])
      ranks.replaceSubrange(replaced, with: new == nil ? [] : [rank])
      if rank.isUnplaced { hasUnplaced = true }
    }
    return true
  }

  /// The index that a partition has, or would have.
  private func position(of rank: PartitionRank, _ labels: [String]) -> Int {
    let path = labels.joined(separator: "/")
    return ranks.indices.partitionPoint(where: { ranks[$0].precedes(rank, paths: (partitions[$0].path, path)) })
  }

  /// The index of a partition; nil for one without rows.
  func index(of labels: [String]) -> Int? {
    let index = position(of: PartitionRank(labels, databaseLevels), labels)
    return index < count && partitions[index].labels == labels ? index : nil
  }

  func isOf(_ version: DatabaseTableVersion, _ levels: [DatabaseLevel]) -> Bool {
    number == version.number && databaseLevels.elementsEqual(levels, by: ===)
  }

  var count: Int { partitions.count }
  var isExact: Bool { true }
  /// DolphinDB adds up the counts of several partitions. The tests of its Java client expect an INT for one or none.
  var countsAsLong: Bool { partitions.count > 1 }
  func place(of partition: Int, at level: Int) -> Int { ranks[partition].places[level] }
  func path(of partition: Int) -> String { partitions[partition].path }
  func rowCount(of partition: Int) -> Int { openedCounts[partition] ?? partitions[partition].rowCount }
  var takesBounds: Bool { partitions.contains { $0.rowCount >= 2 * PackedColumn.blockRows } }

  func extremes(of index: Int, in chosen: [Int]) throws -> (low: Vector, high: Vector)? {
    let column: DatabaseColumn = definition.columns[index]
    guard TimeExtremes.areKept(for: column), definition.levelTelling(index, databaseLevels) == nil else { return nil }
    let found: [TimeExtremes?] = chosen.map { partitions[$0].extremes.first { $0.column == column.number } }
    let low: Vector = try FixedVector.ofIntegers(column.type, count: found.count) { found[$0]?.least ?? .null }
    return (low, try FixedVector.ofIntegers(column.type, count: found.count) { found[$0]?.greatest ?? .null })
  }

  func narrowed(to bounds: [ColumnBound]) throws -> any PartitionView {
    var view = self
    view.filter = try BlockFilter(bounds, definition.columns)
    return view
  }

  /// Makes `rowCount(of:)` of some partitions count only the rows that `open` gives.
  mutating func countOpenedRows(in chosen: [Int]) throws {
    for partition in chosen where filter != nil { openedCounts[partition] = try open(partition).rowCount }
  }

  func open(_ partition: Int) throws -> any PartitionRows { try openedRows(of: partition) }

  func openedRows(of partition: Int) throws -> DatabaseRows {
    let chosen = try filter.map { try partitions[partition].segments.map($0.rows(of:)) }
    return try DatabaseRows(partitions[partition], definition, databaseLevels, chosen: chosen, isOfQuery: true)
  }

  func rows(of partition: Int) throws -> DatabaseRows {
    try DatabaseRows(partitions[partition], definition, databaseLevels)
  }

  /// All columns of one partition.
  func snapshot(of partition: Int) throws -> TableSnapshot { try rows(of: partition).snapshot() }
}

extension TableDefinition {
  fileprivate var encoded: [UInt8] {
    var encoder = ByteEncoder()
    encode(into: &encoder)
    return encoder.bytes
  }

  /// The levels as conditions on the columns see them.
  /// - Parameter call: runs partition functions.
  fileprivate func partitionLevels(
    _ levels: [DatabaseLevel], _ call: @escaping PartitionFunction.Caller
  ) -> [PartitionLevel] {
    partitionColumns.indices.map { index in
      let (name, scheme) = (partitionColumns[index], levels[index].scheme)
      guard let function = partitionFunctions[index], let column = columns.first(where: { $0.name == name }) else {
        return PartitionLevel(column: name, scheme: scheme)
      }
      return PartitionLevel(column: name, scheme: PartitionScheme(scheme, of: column.type) { try call(function, $0) })
    }
  }

  /// The column whose values the partition tells, so that they are not written: that of a VALUE level of its very type.
  /// Nil for every other.
  func constantColumn(_ index: Int, _ labels: [String], _ levels: [DatabaseLevel], count: Int) -> (() throws -> Vector)?
  {
    guard let level = levelTelling(index, levels), let place = levels[level].place(of: labels[level]) else {
      return nil
    }
    let column = columns[index]
    let value = levels[level].scheme.given.slice(place, 1)
    return {
      let one = try column.nulls(0)
      try one.append(contentsOf: value)
      return try one.repeatedRuns([0, count])
    }
  }

  /// - Returns: the level that says what all values of a column in a partition are.
  func levelTelling(_ index: Int, _ levels: [DatabaseLevel]) -> Int? {
    guard let level = partitionColumns.firstIndex(of: columns[index].name), level < levels.count,
      partitionFunctions[level] == nil
    else { return nil }
    let scheme = levels[level].scheme
    let isSame = scheme.type == columns[index].type || scheme.type.isLiteral && columns[index].type.isLiteral
    return scheme.kind == .value && isSame ? level : nil
  }
}
