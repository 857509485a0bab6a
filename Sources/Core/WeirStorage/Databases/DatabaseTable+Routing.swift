import WeirTables

/// Rows of a write, told apart by the partition they belong to.
struct RoutedRows {
  /// In the order of the partitions.
  var pieces: [(labels: [String], rows: [Int])]
  /// Rows that belong to none are not among them.
  var rowCount: Int
  /// The rows that belong to no partition; nil without any.
  var loss: Loss?
}

extension DatabaseTable {
  /// Finds the partition of each row; values that a VALUE level does not know yet become partitions, where the
  /// configuration says so.
  /// - Throws: `.value` when it says that such values are an error, and for a null, unless it says to skip them.
  func route(_ rows: [Vector]) throws -> RoutedRows {
    let definition = definition
    let count = rows.first?.count ?? 0
    guard !definition.partitionColumns.isEmpty else {
      return RoutedRows(pieces: count > 0 ? [([], Array(0..<count))] : [], rowCount: count)
    }
    guard count > 0 else { return RoutedRows(pieces: [], rowCount: 0) }
    return try route(levelValues: try levelValues(rows, definition))
  }

  /// Routes the rows of a write that discards those without a partition, and reports them.
  func routeNew(_ rows: [Vector]) throws -> RoutedRows {
    let routed = try route(rows)
    try routed.loss?.report()
    return routed
  }

  /// For each level the values that it partitions the rows by.
  func levelValues(_ rows: [Vector], _ definition: TableDefinition) throws -> [Vector] {
    try zip(definition.partitionColumns, definition.partitionFunctions).map { name, function in
      let column = rows[definition.columns.firstIndex { $0.name == name } ?? 0]
      return try function.map { try database.call($0, column) } ?? column
    }
  }

  /// - Precondition: the table has partitions, and there is a row.
  func route(levelValues columns: [Vector]) throws -> RoutedRows {
    let count = columns[0].count
    var levels = database.levels
    var places = try zip(levels, columns).map { try $0.scheme.places(of: $1) }
    if database.newValues != .skip, zip(levels, places).contains(where: { $0.scheme.kind == .value && $1.contains(-1) })
    {
      try requireValues(in: columns, places, levels)
      levels = try database.levels(for: columns)
      places = try zip(levels, columns).map { try $0.scheme.places(of: $1) }
    }
    var groups: [Int: Int] = [:]
    var pieces: [(code: Int, rows: [Int])] = []
    var kept = 0
    // A small cache before the dictionary, whose hash would be most of the work.
    var recent = [(code: Int, group: Int)](repeating: (-1, 0), count: min(count, 1024))
    for row in 0..<count {
      try Interruption.check(atRow: row)
      guard let code = DatabaseTable.code(row, places, levels) else { continue }
      kept += 1
      let slot = code % recent.count
      if recent[slot].code != code {
        if groups[code] == nil {
          groups[code] = pieces.count
          pieces.append((code, []))
        }
        recent[slot] = (code, groups[code, default: 0])
      }
      pieces[recent[slot].group].rows.append(row)
    }
    pieces.sort { $0.code < $1.code }
    var routed = RoutedRows(pieces: pieces.map { (DatabaseTable.labels($0.code, levels), $0.rows) }, rowCount: kept)
    for level in places.indices where kept < count && routed.loss == nil {
      routed.loss = places[level].firstIndex(of: -1).map {
        .ofRows(count - kept, partitionedBy: definition.partitionColumns[level], columns[level], first: $0)
      }
    }
    return routed
  }

  /// - Throws: `.value` for a null that no partition of a VALUE level takes, because its row would be lost.
  private func requireValues(in columns: [Vector], _ places: [[Int]], _ levels: [DatabaseLevel]) throws {
    for (index, level) in levels.enumerated() where level.scheme.kind == .value {
      let column = columns[index]
      guard places[index].indices.contains(where: { places[index][$0] < 0 && column.isNull(at: $0) }) else { continue }
      throw KernelError(
        .value, "The column used for value-partitioning cannot contain NULL values. RefId:S01001",
        hint: "fill or leave out the nulls of `\(definition.partitionColumns[index])`")
    }
  }

  /// The places at all levels as one number; nil when one of them is none. A scheme has at most 2^20 places, and a
  /// database three levels.
  private static func code(_ row: Int, _ places: [[Int]], _ levels: [DatabaseLevel]) -> Int? {
    var code = 0
    for level in places.indices {
      let place = places[level][row]
      guard place >= 0 else { return nil }
      code = code * levels[level].scheme.count + place
    }
    return code
  }

  private static func labels(_ code: Int, _ levels: [DatabaseLevel]) -> [String] {
    var rest = code
    let labels = levels.reversed().map { level in
      defer { rest /= level.scheme.count }
      return level.labels[rest % level.scheme.count]
    }
    return labels.reversed()
  }
}

extension PartitionScheme {
  /// As `partitions(of:)`; of symbols each different one is looked up once.
  func places(of values: Vector) throws -> [Int] {
    guard let symbols = values as? SymbolVector, symbols.dictionary.count < symbols.count else {
      return try partitions(of: values)
    }
    let places = try partitions(of: try StringVector(symbols.dictionary.strings))
    return withExtendedLifetime(symbols) {
      let codes = symbols.pointer(Int32.self)
      return (0..<symbols.count).map { places[Int(codes[$0])] }
    }
  }
}
