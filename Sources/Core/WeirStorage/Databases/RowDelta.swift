import WeirTables

/// The rows of a segment that is about to be written: new versions of some rows of the partition, and then added rows.
struct RowDelta {
  /// The slots of the first rows, ascending.
  let slots: [Int]
  /// The slots of the rows that the segment deletes, ascending.
  let deletedSlots: [Int]
  let columns: [Vector]

  var rowCount: Int { columns.first?.count ?? 0 }
  var isEmpty: Bool { rowCount == 0 && deletedSlots.isEmpty }

  init(slots: [Int] = [], deletedSlots: [Int] = [], columns: [Vector]) {
    self.slots = slots
    self.deletedSlots = deletedSlots
    self.columns = columns
  }

  /// - Parameters:
  ///   - matches: for each row the stored row with its key. No stored row occurs twice.
  ///   - replaces: whether a row with a match replaces the stored row. Otherwise it is dropped.
  init(_ rows: [Vector], _ matches: [SlotLookup.Match?], replaces: Bool) throws {
    let added = matches.indices.filter { matches[$0] == nil }
    let replacing = replaces ? try RowDelta.firstRows(of: matches) : []
    slots = replacing.compactMap { matches[$0]?.slot }
    deletedSlots = []
    columns = added.count == matches.count ? rows : try rows.map { try $0.gather(replacing + added) }
  }

  /// Returns one index for each stored row among the matches, in the order of their slots.
  static func firstRows(of matches: [SlotLookup.Match?]) throws -> [Int] {
    let matched = matches.indices.filter { matches[$0] != nil }
    let slots = matches.compactMap { $0?.slot }
    let order = try SortKernel.order(keys: [SortKey(try .positions(slots))])
    return order.indices.filter { $0 == 0 || slots[order[$0 - 1]] != slots[order[$0]] }.map { matched[order[$0]] }
  }

  /// The number of leading segments that stay as they are. The others are merged with these rows.
  ///
  /// A segment is merged when it is no longer than the rows after it, so a row is written about log2(n) times. All
  /// segments are merged when the replacing rows exceed half of the rows of the partition, which bounds the space of
  /// superseded rows. A deleted slot counts as a row of the segment that deletes it.
  func keptCount(of segments: [DatabaseSegment]) -> Int {
    let replacingCount = segments.reduce(slots.count) { $0 + $1.replacingCount }
    guard replacingCount * 2 <= segments.reduce(rowCount - slots.count, { $0 + $1.addedCount }) else { return 0 }
    var keptCount = segments.count
    var mergedCount: Int = rowCount + deletedSlots.count
    for segment in segments.reversed() {
      let length: Int = segment.rowCount + segment.deletedCount
      guard length <= mergedCount else { break }
      keptCount -= 1
      mergedCount += length
    }
    return keptCount
  }

  /// Merges the last segments of a partition with these rows, and leaves the newest version in each slot.
  /// Deleted rows are left out. Their slots stay in the result only if a segment before the merged ones has added them.
  /// - Parameter firstSlot: the slot of the first row that the segments add.
  func merged(after segments: [DatabaseSegment], firstSlot: Int, _ reader: SegmentReader) throws -> RowDelta {
    guard !segments.isEmpty else { return self }
    func joined(_ index: Int) throws -> Vector {
      let all = try reader.definition.columns[index].nulls(0)
      try all.reserve(segments.reduce(rowCount) { $0 + $1.rowCount })
      for segment in segments { try all.append(contentsOf: try reader.column(index, of: segment)) }
      try all.append(contentsOf: columns[index])
      return all
    }
    guard !slots.isEmpty || !deletedSlots.isEmpty || segments.contains(where: { $0.isDelta }) else {
      return RowDelta(columns: try columns.indices.map(joined))
    }
    var all: [Int] = []
    var deleted: Set<Int> = Set(deletedSlots)
    var next = firstSlot
    for segment in segments {
      let own: Vector = try segment.allSlots()
      all += own.positions[..<segment.replacingCount]
      for slot in own.positions[segment.replacingCount...] { deleted.insert(slot) }
      withExtendedLifetime(own) {}
      all += next..<next + segment.addedCount
      next += segment.addedCount
    }
    all += slots
    all += next..<next + rowCount - slots.count
    let order = try SortKernel.order(keys: [SortKey(try .positions(all))])
    var newest: [Int] = order.indices.filter { $0 + 1 == order.count || all[order[$0]] != all[order[$0 + 1]] }.map {
      order[$0]
    }
    if !deleted.isEmpty { newest = newest.filter { !deleted.contains(all[$0]) } }
    return RowDelta(
      slots: newest.prefix { all[$0] < firstSlot }.map { all[$0] },
      deletedSlots: Array(deleted).filter { $0 < firstSlot }.sorted(),
      columns: try columns.indices.map { try joined($0).gather(newest) })
  }
}
