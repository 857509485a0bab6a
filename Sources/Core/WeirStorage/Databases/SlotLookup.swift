import WeirTables

/// Finds the current rows of a partition by key, without reading all of its rows.
///
///     let lookup = SlotLookup(partition.segments, reader)
///     let matches = try lookup.matches(of: rows, by: keys)
///     let old = try lookup.column(2, at: matches.compactMap { $0 })
///
/// The ranges of blocks rule most of a segment out when keys ascend with time. Otherwise the segment gets an index,
/// which stays in `RecentColumns`: the hashes of its keys with their row numbers, sorted.
struct SlotLookup {
  /// A stored row.
  struct Match {
    let segment: Int
    let row: Int
    let slot: Int
  }

  private let segments: [DatabaseSegment]
  private let reader: SegmentReader

  init(_ segments: [DatabaseSegment], _ reader: SegmentReader) {
    self.segments = segments
    self.reader = reader
  }

  /// Returns for each row the first row of the partition that has its key.
  /// - Parameters:
  ///   - rows: all columns of the table.
  ///   - keys: the indices of the key columns, which are no lists.
  func matches(of rows: [Vector], by keys: [Int]) throws -> [Match?] {
    let wanted = try keys.map { try reader.definition.columns[$0].own(rows[$0]) }
    var found = try candidates(wanted, by: keys)
    guard !found.isEmpty else { return Array(repeating: nil, count: wanted[0].count) }
    let sortKeys =
      try reader.definition.dropsDuplicates && Set(keys).isSuperset(of: reader.definition.sortIndices)
      ? [] : reader.definition.sortIndices.map { try column($0, at: found) }
    let order = try SortKernel.order(keys: (sortKeys + [.positions(found.map(\.slot))]).map { SortKey($0) })
    found = order.map { found[$0] }
    let all = try BatchKeys(
      try zip(keys, wanted).map { try Vector.concatenated([try column($0, at: found), try Self.plain($1)]) })
    return (0..<wanted[0].count).map { row in
      let first = all.firstRow(equalTo: found.count + row)
      return first < found.count ? found[first] : nil
    }
  }

  /// The values of stored rows, with strings for symbols.
  /// - Precondition: there is a row.
  func column(_ index: Int, at matches: [Match]) throws -> Vector {
    let order = try SortKernel.order(
      keys: [SortKey(try .positions(matches.map(\.segment))), SortKey(try .positions(matches.map(\.row)))])
    var rows = [[Int]](repeating: [], count: segments.count)
    var places = order
    for (place, match) in order.enumerated() {
      rows[matches[match].segment].append(matches[match].row)
      places[match] = place
    }
    let parts = try segments.indices.filter { !rows[$0].isEmpty }.map {
      try Self.plain(try reader.column(index, of: segments[$0], at: rows[$0]))
    }
    return try Vector.concatenated(parts).gather(places)
  }

  /// Symbols of a file share its dictionary, which must not be translated for a few rows.
  private static func plain(_ values: Vector) throws -> Vector {
    values.storage == .symbol ? try values.converted(to: .string, scale: 0) : values
  }

  /// The current rows whose keys have the hash of a wanted key.
  private func candidates(_ wanted: [Vector], by keys: [Int]) throws -> [Match] {
    let filter = try BlockFilter(
      zip(keys, wanted).map { ColumnBound(column: $0, .among($1)) }, reader.definition.columns)
    let probes = try Self.index(of: wanted, rows: [0..<wanted[0].count])
    let slots = try segments.map { try $0.slots() }
    let deleted: [Vector] = try segments.filter { $0.deletedCount > 0 }.map { try $0.deletedSlots() }
    defer { withExtendedLifetime((probes, slots)) {} }
    var found: [Match] = []
    var firstSlot = 0
    for (number, segment) in segments.enumerated() {
      defer { firstSlot += segment.addedCount }
      guard segment.rowCount > 0, let index = try index(of: segment, by: keys, filter) else { continue }
      for row in try Self.rows(in: index, withHashesOf: probes) {
        let slot =
          row < segment.replacingCount ? slots[number].positions[row] : firstSlot + row - segment.replacingCount
        let hasSlot: (Vector) -> Bool = { $0.rank(of: slot) < $0.rank(of: slot + 1) }
        let isSuperseded: Bool = slots[(number + 1)...].contains(where: hasSlot) || deleted.contains(where: hasSlot)
        if !isSuperseded { found.append(Match(segment: number, row: row, slot: slot)) }
      }
    }
    return found
  }

  // MARK: Indexes

  /// The low bits of an entry of an index are the row number. The bits above them, but for the sign, are the hash.
  private static let rowMask = (1 << 32) - 1

  /// Returns an index of at least those rows that the filter leaves; nil when it leaves none.
  private func index(of segment: DatabaseSegment, by keys: [Int], _ filter: BlockFilter?) throws -> Vector? {
    let numbers = keys.map { reader.definition.columns[$0].number }
    if !segment.indexes.isPresent(numbers), let ranges = try filter?.rows(of: segment) {
      guard !ranges.isEmpty else { return nil }
      if ranges.reduce(0, { $0 + $1.count }) * 16 <= segment.rowCount {
        return try Self.index(of: try keys.map { try reader.column($0, of: segment, in: ranges) }, rows: ranges)
      }
    }
    return try segment.indexes.column(numbers) {
      try Self.index(of: try keys.map { try reader.column($0, of: segment) }, rows: [0..<segment.rowCount])
    }
  }

  /// - Parameter rows: the numbers that the rows of the columns have in their segment.
  private static func index(of columns: [Vector], rows: [Range<Int>]) throws -> Vector {
    guard rows.last?.upperBound ?? 0 <= rowMask else { throw Table.tooManyRows }
    let entries = try FixedVector(.long, count: columns[0].count)
    RowKeys(columns).hashes(from: 0, into: .init(start: entries.pointer(UInt64.self), count: entries.count))
    var entry = entries.pointer(Int.self)
    for range in rows {
      for row in range {
        entry.pointee = entry.pointee & (.max - rowMask) | row
        entry += 1
      }
    }
    return try SortKernel.sorted(entries)
  }

  /// The rows of an index whose hash occurs in another index, each once.
  private static func rows(in index: Vector, withHashesOf probes: Vector) throws -> [Int] {
    defer { withExtendedLifetime((index, probes)) {} }
    var rest = index.positions[...]
    var rows: [Int] = []
    for (number, probe) in probes.positions.enumerated() {
      try Interruption.check(atRow: number)
      let hash = probe & ~rowMask
      guard let first = rest.first else { break }
      if first < hash { rest = rest[index.rank(of: hash)...] }
      while let entry = rest.first, entry & ~rowMask == hash { rows.append(rest.removeFirst() & rowMask) }
    }
    return rows
  }
}
