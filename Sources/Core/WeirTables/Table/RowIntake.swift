/// Columns that rows appended to a stream table may omit: those added after the writers started, and the timestamp
/// column that the table fills itself.
package struct RowIntake: Sendable {
  /// A column that the table fills with the time at which rows are added.
  struct Stamp: Sendable {
    var column: String
    /// Nanoseconds since 1970 on the local clock.
    let now: @Sendable () -> Int64
  }

  /// How many columns rows have at least; nil as long as no column was added, so that they have all.
  fileprivate var shortest: Int?
  var stamp: Stamp?

  package init() {}

  /// A column was added behind `count` others: rows without it are taken until there is one with it.
  mutating func widen(from count: Int) { shortest = shortest ?? count }

  mutating func rename(_ changes: [(old: String, new: String)]) {
    guard let name = stamp?.column, let change = changes.first(where: { $0.old == name }) else { return }
    stamp?.column = change.new
  }

  /// Whether rows may have as many columns, of the `total` that there are.
  func accepts(_ count: Int, of total: Int) -> Bool {
    let given = stamp == nil ? total : total - 1
    return count == given || count < given && shortest.map { count >= $0 - (total - given) } ?? false
  }

  /// Whether rows with `count` columns need no others.
  func isComplete(_ count: Int, of total: Int) -> Bool { stamp == nil && count == total }
}

extension TableSnapshot {
  /// Whether the table fills this column itself.
  package func isStamped(_ column: Int) -> Bool { intake.stamp.map { names[column] == $0.column } ?? false }

  /// Whether rows with `count` columns are complete, and make no others go.
  mutating func takesCompleteRows(of count: Int) -> Bool {
    guard hasRareTraits else { return count == columns.count }
    return cachePurge?.keepsAll(rowCount: rowCount) != false && takesRows(of: count)
  }

  /// Whether rows with `count` columns are complete.
  mutating func takesRows(of count: Int) -> Bool {
    guard intake.isComplete(count, of: columns.count) else { return false }
    meet(count)
    return true
  }

  /// Rows with as many columns have come: none with fewer are taken from now on.
  private mutating func meet(_ count: Int) {
    if hasRareTraits, let known = intake.shortest, known < count { intake.shortest = count }
  }

  /// New rows with all columns.
  /// - Returns: nil for a number of columns that the table does not take.
  /// - Throws: `.shape` for rows of a shape that has been left behind.
  mutating func completed(_ rows: [Vector]) throws -> [Vector]? {
    let intake = intake
    guard !intake.isComplete(rows.count, of: columns.count) else {
      meet(rows.count)
      return rows
    }
    guard intake.accepts(rows.count, of: columns.count) else {
      guard let shortest = intake.shortest, rows.count < shortest else { return nil }
      throw KernelError.shape("The data to append contains fewer columns than the schema.")
        .hinting(Table.listing(columns: names))
    }
    let rowCount = rows.first?.count ?? 0
    var all = rows
    if let stamp = intake.stamp, let place = columnIndex(stamp.column) {
      let times = try Vector.repeating(.integer(stamp.now(), .nanotimestamp), count: rowCount)
      all.insert(try times.converted(to: columns[place].type, scale: 0), at: min(place, all.count))
    }
    meet(all.count)
    for column in columns[all.count...] { all.append(try column.nulls(rowCount)) }
    return all
  }
}

extension Vector {
  /// Nulls of the same type.
  package func nulls(_ count: Int) throws -> Vector {
    storage == .array
      ? try emptyLike(capacity: 0).gather([Int](repeating: -1, count: count))
      : try Vector.nulls(type, count: count, scale: scale)
  }
}

extension Table {
  /// Makes the table fill its last column with the time at which a row is appended.
  /// - Throws: `.unsupported` unless this is a stream table, `.value` for another column than the last, or when the
  ///   table has a timestamp column already.
  package func stamp(_ name: String, now: @escaping @Sendable () -> Int64) throws {
    guard kind.isStream else {
      throw KernelError.unsupported("a table that records the time of its rows must be a stream table")
    }
    try update(.insert) { snapshot in
      let place = try Table.require(name, in: snapshot)
      guard snapshot.intake.stamp == nil else {
        throw KernelError.value(
          "the table records the time already, in the column `\(snapshot.intake.stamp?.column ?? "")`")
      }
      guard place == snapshot.columns.count - 1,
        snapshot.key.map({ !$0.contains(name) && !$0.timeColumns.contains(name) }) ?? true
      else {
        throw KernelError.value(
          "the time column must be the last column of the table, `\(snapshot.names.last ?? "")`, got `\(name)`")
      }
      guard snapshot.columns[place].type.isTemporal, snapshot.columns[place].storage != .array else {
        throw KernelError.type("the column `\(name)` of type \(snapshot.columns[place].type.name) cannot hold a time")
      }
      snapshot.intake.stamp = RowIntake.Stamp(column: snapshot.names[place], now: now)
    }
  }
}

extension TableSnapshot {
  /// The column that gets the time at which rows are added.
  package var stampedColumn: String? { intake.stamp?.column }
}
