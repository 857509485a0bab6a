import WeirHost

extension RowGrouping {
  /// Groups rows by the values of `keys`; null equals null.
  ///
  /// Groups are numbered in the order of their first rows, whatever the number of threads.
  /// - Parameter keys: at least one column, all of equal length.
  /// - Throws: `.shape` when the columns differ in length, `.type` for a column of lists, `.memory` above 2^31 rows.
  package static func make(keys: [Vector], threads: any Threads) throws -> RowGrouping {
    guard let rows = keys.first?.count else { throw KernelError.arguments("a grouping needs a key") }
    guard keys.allSatisfy({ $0.count == rows }) else {
      throw KernelError.shape(
        "the keys of a grouping differ in length: \(keys.map { String($0.count) }.joined(separator: ", "))")
    }
    guard rows < Int(Int32.max) else {
      throw KernelError.memory("a grouping of \(rows) rows is more than can be numbered")
    }
    let numbering = GroupNumbering(rows: rows, threads: threads)
    if keys.count == 1 { return try numbering.group(byOne: keys[0]) }
    return try numbering.group(byAll: keys)
  }
}

/// Chooses the table for a set of keys and runs it over pieces of the rows.
struct GroupNumbering {
  let rows: Int
  let threads: any Threads

  func group(byOne key: Vector) throws -> RowGrouping {
    switch key.storage {
    case .string, .wide:
      guard let dictionary = key.textDictionary, let strings = key as? StringVector,
        let codes = try dictionary.codes(of: strings, threads)
      else { return try group(ByteKeys(key)) }
      // A table of all codes is quicker than one of hashes, also for a dictionary that is nearly as long as the rows.
      let keys = CombinedKeys(KeyCodes(ids: codes, count: dictionary.count))
      guard dictionary.count <= min(4 * rows, 1 << 20) else { return try group(keys) }
      return try grouping { DirectGroupTable(keys, range: dictionary.count) }
    case .any: return try groupCells(key)
    case .array: throw KernelError.type("a column of array vectors cannot be a group key")
    default: return try group(CombinedKeys(KeyCodes(key, threads)))
    }
  }

  /// Packs as many columns into one integer as fit; those before a column that does not fit are grouped first, and
  /// their groups are the key in their place.
  func group(byAll keys: [Vector]) throws -> RowGrouping {
    var combined = CombinedKeys()
    for key in keys {
      let codes = try codes(key)
      if combined.add(codes) { continue }
      let packed = try group(combined)
      combined = CombinedKeys(KeyCodes(ids: packed.ids, count: packed.groupCount))
      guard combined.add(codes) else { throw KernelError.memory("too many combinations of group keys") }
    }
    return try group(combined)
  }

  /// A column as codes of a known range.
  private func codes(_ key: Vector) throws -> KeyCodes {
    switch key.storage {
    case .int8, .int16, .int32, .int64, .float, .symbol:
      let codes = KeyCodes(key, threads)
      // With up to 31 bits for the groups of the columns before, two columns always fit.
      if let range = codes.range, range < 1 << 31 { return codes }
    default: break
    }
    let grouping = try group(byOne: key)
    return KeyCodes(ids: grouping.ids, count: grouping.groupCount)
  }

  private func group(_ keys: CombinedKeys) throws -> RowGrouping {
    if let range = keys.range, range <= directRangeMax {
      return try grouping { DirectGroupTable(keys, range: Int(range)) }
    }
    if try areMany(keys) { return try PartedNumbering(keys, rows: rows, threads).grouping() }
    return try grouping { HashedGroupTable(keys) }
  }

  /// Whether rows here and there fall into so many groups that a table of all groups would not stay in the cache. Rows
  /// that lie together often have keys in common, which no table minds: they are taken together.
  private func areMany(_ keys: CombinedKeys) throws -> Bool {
    let chunks = 16
    guard Shortcut.largeKernels.pays(rows, from: 4 * chunks * groupingChunkRows) else { return false }
    // Only the eager mode comes here with too few rows for a sample.
    guard rows >= 4 * chunks * groupingChunkRows else { return true }
    return try BufferPool.withScratch(Int32.self, groupingChunkRows) { ids in
      let table = HashedGroupTable(keys)
      for chunk in 0..<chunks {
        // The first four chunks are far apart, and show few groups soon enough.
        let start = chunk * 5 % chunks * (rows / chunks)
        try table.number(start..<start + groupingChunkRows, into: ids - start)
        if chunk == 3, table.groupCount < groupingChunkRows { return false }
      }
      return table.groupCount * 2 > chunks * groupingChunkRows
    }
  }

  /// A table over the whole range must not cost more than the rows: it is cleared once per piece.
  private var directRangeMax: UInt64 { UInt64(max(min(65_536, rows * 16 + 256), rows / 4)) }

  /// Tables of the pieces come first. When they grow so large that one thread would take long to merge them, the rows
  /// are grouped by the hashes of their keys instead, and the groups are verified.
  private func group(_ keys: ByteKeys) throws -> RowGrouping {
    let groupsMax = rows < RowPieces.parallelRowsMin ? .max : min(max(rows / pieces / 4, 1 << 16), 1 << 21)
    do {
      return try grouping { ByteGroupTable(keys, groupsMax: groupsMax) }
    } catch is ByteGroupTable.Overflow {
      let hashes = CombinedKeys(KeyCodes(hashes: try keys.hashes(threads)))
      let byHashes = try PartedNumbering(hashes, rows: rows, threads).grouping()
      return try keys.areEqual(within: byHashes) ? byHashes : grouping { ByteGroupTable(keys) }
    }
  }

  /// Cells of a tuple are equal when they have one type and one text.
  private func groupCells(_ key: Vector) throws -> RowGrouping {
    let texts = try StringVector(count: 0)
    for row in 0..<key.count {
      let cell = key.cell(at: row)
      try texts.appendText("\(cell.elementType.rawValue) \(cell.text)")
    }
    return try group(ByteKeys(texts))
  }

  private var pieces: Int { RowPieces.count(rows: rows, threads) }

  private func grouping<Table: GroupTable>(_ makeTable: () -> Table) throws -> RowGrouping {
    let (ids, table) = try run(makeTable)
    let firstRows = table.firstRows
    return RowGrouping(ids: ids, groupCount: firstRows.count, firstRows: firstRows, threads: threads)
  }

  /// Numbers each piece of the rows with a table of its own, and merges the tables.
  /// - Returns: the group of each row, and the table of all groups.
  func run<Table: GroupTable>(_ makeTable: () -> Table) throws -> (ids: FixedVector, table: Table) {
    let ids = try FixedVector(.int, count: rows)
    let numbers = ids.pointer(Int32.self)
    let pieces = pieces
    let tables = (0..<pieces).map { _ in makeTable() }
    try shareFirstGroups(tables)
    try threads.forEachParallel(pieces) { piece in try tables[piece].number(range(piece, of: pieces), into: numbers) }
    let changed = try (1..<pieces).map { (piece: $0, groups: try tables[0].adopt(tables[$0])) }
      .filter { _, groups in groups.indices.contains { groups[$0] != Int32(truncatingIfNeeded: $0) } }
    // Each piece is divided once more, so that all threads have work.
    threads.perform(count: changed.count * pieces) { index in
      let (piece, groups) = changed[index / pieces]
      renumber(range(piece * pieces + index % pieces, of: pieces * pieces), groups, numbers)
    }
    try Interruption.check()
    return (ids, tables[0])
  }

  /// Numbers the groups of the first rows for all tables alike: where these are all groups there are, nothing has to be
  /// numbered anew when the tables come together.
  private func shareFirstGroups<Table: GroupTable>(_ tables: [Table]) throws {
    guard tables.count > 1 else { return }
    try BufferPool.withScratch(Int32.self, groupingChunkRows) {
      try tables[0].number(0..<min(rows, groupingChunkRows), into: $0)
    }
    for table in tables.dropFirst() { _ = try table.adopt(tables[0]) }
  }

  private func range(_ piece: Int, of pieces: Int) -> Range<Int> { piece * rows / pieces..<(piece + 1) * rows / pieces }

  private func renumber(_ rows: Range<Int>, _ renumbering: [Int32], _ ids: UnsafeMutablePointer<Int32>) {
    renumbering.withUnsafeBufferPointer { renumbering in
      var row = rows.lowerBound
      while row < rows.upperBound {
        // The caller throws before the incomplete ids are read.
        if row & 0xFFFF == 0, StopFlag.isRaised { return }
        ids[row] = renumbering[Int(ids[row])]
        row &+= 1
      }
    }
  }
}
