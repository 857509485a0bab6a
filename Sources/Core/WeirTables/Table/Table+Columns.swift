// Changes of a table's columns. On an error the table stays unchanged.
extension Table {
  /// - Throws: `.name` when there is no such column.
  package static func require(_ name: String, in snapshot: TableSnapshot) throws -> Int {
    guard let index = snapshot.existingColumnIndex(name) else { throw noColumn(name, in: snapshot) }
    return index
  }

  /// The indices of several columns.
  /// - Throws: `.name` when one of them does not exist.
  static func require(all names: [String], in snapshot: TableSnapshot) throws -> [Int] {
    var finder = ColumnFinder(snapshot.names)
    return try names.map { name in
      guard let index = finder.existingIndex(of: name) else { throw noColumn(name, in: snapshot) }
      return index
    }
  }

  private static func noColumn(_ name: String, in snapshot: TableSnapshot) -> KernelError {
    KernelError(.name, "The column <\(name)> does not exist.", hint: snapshot.columnsHint)
  }

  /// Other columns with the same rows, so that the index stays right.
  private static func checked(_ snapshot: inout TableSnapshot, names: [String], columns: [Vector]) throws {
    let next = try TableSnapshot(names: names, columns: columns)
    (snapshot.names, snapshot.columns) = (next.names, next.columns)
  }

  /// - Throws: `.value` when one of `names` is a key column, whose values may not be changed.
  package static func requireNoKey(_ names: [String], in snapshot: TableSnapshot) throws {
    if names.contains(where: { snapshot.key?.contains($0) == true }) {
      throw KernelError.value("Can't update a key column.")
    }
  }

  /// Renames the first columns.
  package func rename(first names: [String]) throws {
    try update(.rename("rename!")) { try Table.rename(try Table.changes(first: names, of: $0), in: &$0) }
  }

  package func rename(_ old: [String], to new: [String]) throws {
    guard old.count == new.count else { throw KernelError.shape("\(old.count) old names and \(new.count) new ones") }
    try update(.rename("rename!")) { try Table.rename(Array(zip(old, new)), in: &$0) }
  }

  /// The changes, old and new name, that rename the first columns.
  package static func changes(first names: [String], of snapshot: TableSnapshot) throws -> [(old: String, new: String)]
  {
    guard names.count <= snapshot.names.count else {
      throw KernelError.shape("\(names.count) names are more than the \(snapshot.names.count) columns of the table")
    }
    return Array(zip(snapshot.names, names))
  }

  static func rename(_ changes: [(old: String, new: String)], in snapshot: inout TableSnapshot) throws {
    let changes: [(old: String, new: String)] = Array(zip(snapshot.ownNames(changes.map(\.old)), changes.map(\.new)))
    var names = snapshot.names
    for (index, change) in zip(try require(all: changes.map(\.old), in: snapshot), changes) {
      names[index] = change.new
    }
    try Table.checked(&snapshot, names: names, columns: snapshot.columns)
    snapshot.key?.rename(changes)
    snapshot.intake.rename(changes)
  }

  /// Appends columns.
  /// - Parameter make: makes the column with this index in `names`, with this many rows.
  package func addColumns(_ names: [String], make: (Int, _ rows: Int) throws -> Vector) throws {
    try update(.addColumn) { snapshot in
      var finder = ColumnFinder(snapshot.names)
      for name in names where finder.index(of: name) != nil {
        throw KernelError(.name, "A column with name <\(name)> already exists in table. RefId:S01014")
      }
      let added = try names.indices.map { try make($0, snapshot.rowCount) }
      if kind.isStream { snapshot.intake.widen(from: snapshot.columns.count) }
      try Table.checked(&snapshot, names: snapshot.names + names, columns: snapshot.columns + added)
    }
  }

  package func dropColumns(_ names: [String], by function: String = "dropColumns!") throws {
    try update(.drop(function)) { try Table.drop(names, from: &$0) }
  }

  static func drop(_ names: [String], from snapshot: inout TableSnapshot) throws {
    if snapshot.ownNames(names).contains(where: { snapshot.key?.contains($0) == true }) {
      throw KernelError.value("Can't drop a key column. RefId: S05015")
    }
    let dropped = Set(try require(all: names, in: snapshot))
    guard dropped.count < snapshot.names.count else {
      throw KernelError.value("A table must have at least one column.")
    }
    let kept = snapshot.names.indices.filter { !dropped.contains($0) }
    try Table.checked(&snapshot, names: kept.map { snapshot.names[$0] }, columns: kept.map { snapshot.columns[$0] })
  }

  package func replaceColumns(_ names: [String], with columns: [Vector]) throws {
    guard names.count == columns.count else {
      throw KernelError.shape("\(columns.count) columns for \(names.count) names")
    }
    try update(.replace("replaceColumn!")) { snapshot in
      try Table.requireNoKey(snapshot.ownNames(names), in: snapshot)
      var next = snapshot.columns
      var finder = ColumnFinder(snapshot.names)
      for (name, column) in zip(names, columns) {
        guard column.count == snapshot.rowCount else {
          throw KernelError.shape("All columns must be of the same length. RefId:S02010")
            .hinting("`\(name)` has \(column.count) values, and the table has \(snapshot.rowCount) rows")
        }
        guard let index = finder.existingIndex(of: name) else { throw Table.noColumn(name, in: snapshot) }
        next[index] = column.sharingHeader()
      }
      snapshot.columns = next
    }
  }

  /// Moves the named columns to the front, in this order.
  package func reorderColumns(_ names: [String]) throws {
    try update(.reorder("reorderColumns!")) { snapshot in
      let first = try Table.require(all: names, in: snapshot)
      let order = first + RowOrder.others(than: first, below: snapshot.names.count)
      try Table.checked(&snapshot, names: order.map { snapshot.names[$0] }, columns: order.map { snapshot.columns[$0] })
    }
  }

  /// Sets the comments of columns of an MVCC table.
  /// - Throws: `.name` when there is no such column, `.unsupported` for a table of another kind or on disk, whose files
  ///   cannot store comments.
  package func setComments(_ comments: [String: String]) throws {
    guard kind == .multiVersion, !isOnDisk else {
      throw KernelError.unsupported("setColumnComment is for tables of databases on disk and MVCC tables in memory")
    }
    try holdForChange {
      try changeInPlace { snapshot in
        let named = try comments.map { (snapshot.names[try Table.require($0.key, in: snapshot)], $0.value) }
        snapshot.version = snapshot.version?.commented(Dictionary(named) { $1 })
      }
    }
  }

  package func removeAllRows() throws {
    try update(.delete) { try $0.removeAllRows() }
  }
}
