import WeirTables

/// Rows of a write, told apart by the partition they belong to.
struct RoutedRows {
  /// In the order of the partitions.
  var pieces: [(labels: [String], rows: [Int])]
  /// Rows that belong to none are not among them.
  var rowCount: Int
}

/// Rows for which one level has no partition.
struct StrayRows {
  let rows: [Int]
  var loss: Loss
  /// The documented error of a VALUE level, which no setting lifts.
  let error: KernelError?

  /// The write leaves the rows out unless this throws.
  func report(_ columns: @autoclosure () throws -> [Vector]) throws {
    guard let error else { return try loss.reportRows(try columns()) }
    try Misfits.leaveOut(loss.count, try columns(), error)
  }
}

extension DatabaseTable {
  /// Finds the partition of each row; values that a VALUE level does not know yet become partitions, where the
  /// configuration says so.
  /// - Parameter leaveOut: is called before any change. By default the caller has to look for missing rows.
  func route(
    _ rows: [Vector], _ leaveOut: (StrayRows) throws -> Void = { if let error = $0.error { throw error } }
  ) throws -> RoutedRows {
    let definition = definition
    let count = rows.first?.count ?? 0
    guard !definition.partitionColumns.isEmpty else {
      return RoutedRows(pieces: count > 0 ? [([], Array(0..<count))] : [], rowCount: count)
    }
    guard count > 0 else { return RoutedRows(pieces: [], rowCount: 0) }
    return try route(levelValues: try levelValues(rows, definition), leaveOut)
  }

  /// Routes the rows of a write, and reports those without a partition.
  func routeNew(_ rows: [Vector]) throws -> RoutedRows {
    try route(rows) { stray in try stray.report(try rows.map { try $0.gather(stray.rows) }) }
  }

  /// For each level the values that it partitions the rows by.
  func levelValues(_ rows: [Vector], _ definition: TableDefinition) throws -> [Vector] {
    try zip(definition.partitionColumns, definition.partitionFunctions).map { name, function in
      let column = rows[definition.columns.firstIndex { $0.name == name } ?? 0]
      return try function.map { try database.call($0, column) } ?? column
    }
  }

  /// - Precondition: the table has partitions, and there is a row.
  func route(levelValues columns: [Vector], _ leaveOut: (StrayRows) throws -> Void) throws -> RoutedRows {
    let count = columns[0].count
    var levels = database.levels
    var places = try zip(levels, columns).map { try $0.scheme.places(of: $1) }
    if places.contains(where: { $0.contains(-1) }) {
      var isStray = [Bool](repeating: false, count: count)
      for index in levels.indices {
        guard let stray = strayRows(at: index, levels[index], columns[index], places[index], besides: isStray) else {
          continue
        }
        try leaveOut(stray)
        for row in stray.rows { isStray[row] = true }
      }
      let others: [Int] = isStray.indices.filter { !isStray[$0] }
      levels = try database.levels(for: others.count == count ? columns : try columns.map { try $0.gather(others) })
      places = try zip(levels, columns).map { try $0.scheme.places(of: $1) }
      // Another writer may have added a partition meanwhile.
      for row in isStray.indices where isStray[row] { places[0][row] = -1 }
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
    return RoutedRows(pieces: pieces.map { (DatabaseTable.labels($0.code, levels), $0.rows) }, rowCount: kept)
  }

  /// - Parameter known: marks the rows that an earlier level has left out.
  private func strayRows(
    at index: Int, _ level: DatabaseLevel, _ values: Vector, _ places: [Int], besides known: [Bool]
  ) -> StrayRows? {
    let policy: NewValuePolicy? = level.scheme.kind == .value ? database.newValues : nil
    let rows = places.indices.filter { places[$0] < 0 && !known[$0] && (policy != .add || values.isNull(at: $0)) }
    guard !rows.isEmpty else { return nil }
    let name: String = definition.partitionColumns[index]
    var error: KernelError?
    if policy == .add || policy == .fail, rows.contains(where: { values.isNull(at: $0) }) {
      error = KernelError(
        .value, "The column used for value-partitioning cannot contain NULL values. RefId:S01001",
        hint: "fill or leave out the nulls of `\(name)`")
    } else if policy == .fail {
      error = .value(
        "Some of the data being written is not defined in the partitioning scheme of the target database. RefId:S01016")
    }
    let isAllowed: Bool = database.allowsMissingPartitions ?? (policy == .skip)
    return StrayRows(rows: rows, loss: .ofRows(rows, partitionedBy: name, values, isAllowed: isAllowed), error: error)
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
