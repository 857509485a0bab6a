import WeirTables

/// Matches the columns of a backup with those of a table that may have changed since.
///
/// A column is found by its identity, and otherwise by its name. Where the identities cannot tell a renamed column,
/// all columns may be matched by position instead.
struct ColumnMatch {
  /// The tables in which a column may be found by position.
  enum Positions {
    /// None: the identities are known, so a column that is not found was dropped.
    case never
    /// A table whose columns were only renamed, as far as their numbers and types tell.
    /// - Parameter mayReuseNames: the table is known to be the source of the backup, so one column may have taken the
    ///   name of another.
    case ofRenamedColumns(mayReuseNames: Bool)
    /// Also a table that shares no column with the backup, which the user has named as the target.
    case ofAnyTable
  }

  /// The index in the table of each column of the backup; nil for one without a match.
  let targets: [Int?]

  init(_ copied: [DatabaseColumn], to table: [DatabaseColumn], positions: Positions) {
    let byIdentity = copied.map { column in table.firstIndex { $0.identity == column.identity } }
    let byName = copied.map { column in table.firstIndex { $0.name.lowercased() == column.name.lowercased() } }
    let claimed = Set(byIdentity)
    let found = zip(byIdentity, byName).map { $0 ?? (claimed.contains($1) ? nil : $1) }
    let sharesColumns = claimed != [nil]
    func fitsByPosition(where isRenamed: (Int) -> Bool) -> Bool {
      copied.count <= table.count
        && copied.indices.allSatisfy { index in
          byIdentity[index].map { $0 == index } ?? (byName[index] == index || isRenamed(index))
        }
    }
    let goesByPosition: Bool
    switch positions {
    case .never: goesByPosition = false
    case .ofRenamedColumns(let mayReuseNames):
      // A table with only drawn identities was created after the backup, so none of its columns was renamed from it.
      let isOld = sharesColumns || table.contains(where: \.hasDerivedIdentity)
      // The same names in another order are those of a recreated table.
      let isReordered = Set(found) == Set(copied.indices.map(Optional.some))
      goesByPosition =
        isOld && !isReordered
        && fitsByPosition { index in
          (byName[index] == nil || mayReuseNames) && copied[index].number == table[index].number
            && copied[index].hasType(of: table[index])
        }
    case .ofAnyTable:
      goesByPosition = fitsByPosition { index in
        byName[index] == nil && copied[index].type.category == table[index].type.category
          && (!sharesColumns || copied[index].number == table[index].number)
      }
    }
    targets = goesByPosition ? copied.indices.map(Optional.some) : found
  }

  /// Returns the rows of a copy as columns of the table. Columns that the copy lacks are null.
  /// - Throws: `.value` if a column has no match, or its values would change; `.type` for a type that does not fit.
  func columns(of copy: TableSnapshot, for table: TableDefinition) throws -> [Vector] {
    let hint = "read the copy with `loadBackup`, and append the columns that you need"
    if let lost = targets.firstIndex(of: nil) {
      throw KernelError(.value, "the table lacks the column `\(copy.names[lost])` of the backup", hint: hint)
    }
    let given = try table.columns.indices.map { index -> Vector in
      if let source = targets.firstIndex(of: index) { return copy.columns[source] }
      let column = table.columns[index]
      guard !table.partitionColumns.contains(column.name) else {
        throw KernelError(.value, "the backup lacks the partitioning column `\(column.name)`", hint: hint)
      }
      return try column.nulls(copy.rowCount)
    }
    // An append rejects floating values for integers, but these may be whole.
    let fitting = try zip(given, table.columns).map { values, column in
      values.type.isFloating && values.storage != .array && column.type.category == .integral
        ? try values.cast(to: column.type) : values
    }
    let converted = try table.converted(fitting)
    for (index, column) in table.columns.enumerated() where try !converted[index].keepsValues(of: given[index]) {
      throw KernelError(
        .value,
        "the column `\(column.name)` of type \(column.type.name) cannot hold the \(given[index].type.name) values of "
          + "the backup", hint: hint)
    }
    return converted
  }
}

extension DatabaseColumn {
  fileprivate var hasDerivedIdentity: Bool { identity == DatabaseColumn.identity(number, name, seed: 0) }

  /// Whether both have one type; STRING and SYMBOL count as one.
  fileprivate func hasType(of other: DatabaseColumn) -> Bool {
    isList == other.isList && (type == other.type || type.isLiteral && other.type.isLiteral)
  }
}

extension Vector {
  /// Whether converting these values back gives the original ones.
  fileprivate func keepsValues(of original: Vector) throws -> Bool {
    guard (storage == .array) == (original.storage == .array) else { return false }
    if type == original.type && scale == original.scale || type.isLiteral && original.type.isLiteral { return true }
    return try cast(to: original.type, scale: original.scale).storedBytes() == original.storedBytes()
  }
}
