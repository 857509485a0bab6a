import WeirHost

/// A column of strings or symbols in dictionary encoding: distinct strings, and for each row the index of its string.
struct TextCodes {
  /// At most one string for each row. Some may occur in no row.
  let texts: StringVector
  /// INT.
  let codes: FixedVector

  /// - Throws: `.type` for a column of another type, `.memory`.
  init(_ vector: Vector, _ threads: any Threads) throws {
    // A slice of symbols may use few strings of a large dictionary.
    if let symbols = vector as? SymbolVector, symbols.dictionary.count <= symbols.count {
      (texts, codes) = (try StringVector(symbols.dictionary.strings), symbols.codes)
      return
    }
    let grouping = try RowGrouping.make(keys: [vector], threads: threads)
    codes = grouping.ids
    switch try vector.gather(grouping.firstRows, threads) {
    case let strings as StringVector: texts = strings
    case let symbols as SymbolVector: texts = try StringVector((0..<symbols.count).mapRows { symbols.symbol(at: $0) })
    default: throw KernelError.type("a column of \(vector.type.name) has no strings")
    }
  }

  /// Writes for each row the element of `values` that belongs to its string.
  /// - Throws: `.interrupted`.
  func decode(_ values: UnsafePointer<Int32>, into target: UnsafeMutablePointer<Int32>, _ threads: any Threads) throws {
    let source = codes.pointer(Int32.self)
    try withExtendedLifetime(codes) {
      try RowPieces.forEachChunk(rows: codes.count, threads) { _, rows in
        for row in rows { target[row] = values[Int(source[row])] }
      }
    }
  }
}

/// A hash index of the distinct strings of a column, in which the rows of other columns are looked up.
struct TextIndex {
  private let table: ByteGroupTable

  /// The number of strings. An index of symbols may have strings of their dictionary that occur in no row.
  var count: Int { table.firstRows.count }

  /// - Precondition: `keys` has strings or symbols.
  init(_ keys: Vector, _ threads: any Threads) throws {
    let strings = ByteKeys(keys.storage == .symbol ? try TextCodes(keys, threads).texts : keys)
    table = try GroupNumbering(rows: strings.count, threads: threads).run { ByteGroupTable(strings) }.table
  }

  /// BOOL: whether the index has the string of each row.
  func contains(_ values: Vector) throws -> Vector {
    let result = try FixedVector(.bool, count: values.count)
    let (target, missing) = (result.pointer(Int8.self), Int32(count))
    try BufferPool.withScratch(Int32.self, values.count) { ids in
      try find(values, into: ids, SerialThreads())
      for row in 0..<values.count { target[row] = ids[row] == missing ? 0 : 1 }
    }
    return result
  }

  /// Writes the id of each row's string: below `count` for a string of the index, and `count` for all others.
  /// - Precondition: `values` has strings or symbols.
  func find(_ values: Vector, into ids: UnsafeMutablePointer<Int32>, _ threads: any Threads) throws {
    guard values.storage == .symbol else { return try table.find(ByteKeys(values), into: ids, threads) }
    let encoded = try TextCodes(values, threads)
    try BufferPool.withScratch(Int32.self, encoded.texts.count) { found in
      try table.find(ByteKeys(encoded.texts), into: found, threads)
      try encoded.decode(found, into: ids, threads)
    }
  }
}
