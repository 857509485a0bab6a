import WeirTables

/// One row of a partition, without its expired cells.
struct StoredRow {
  /// One version of a column.
  struct Version {
    let name: [UInt8]
    /// Milliseconds since 1970 UTC.
    let time: Int64
    fileprivate let entry: CellEntry
  }

  /// By column name, the newest version first.
  var cells: [Version] = []
  private let keyTypes: [ElementType]
  /// Any entry of the row.
  private let keyEntry: CellEntry

  /// - Parameters:
  ///   - key: the values of the key columns, encoded as in a `CellEntry`.
  ///   - oldestVersion: older cells have expired.
  /// - Returns: nil when there is no such row, or all its cells have expired.
  init?(_ key: [UInt8], in rows: SortedCells, _ keyTypes: [ElementType], oldestVersion: Int64?) throws {
    var last: CellEntry?
    for entry in rows.entries(from: key, through: key).joined() {
      let version = try entry.layout(keyTypes).version
      guard version ?? .max >= oldestVersion ?? .min else { continue }
      last = entry
      guard let version else { continue }
      var name: [UInt8] = []
      try entry.withField(keyTypes.count, keyTypes: keyTypes) { if case .text(let bytes) = $0 { name += bytes } }
      if !name.isEmpty { cells.append(Version(name: name, time: version, entry: entry)) }
    }
    guard let last else { return nil }
    self.keyTypes = keyTypes
    keyEntry = last
  }

  func withKey(_ column: Int, _ body: (ColumnValue) throws -> Void) throws {
    try keyEntry.withKey(column, keyTypes: keyTypes, body)
  }

  func withValue(of cell: Version, _ body: (ColumnValue) throws -> Void) throws {
    try cell.entry.withField(keyTypes.count + 2, keyTypes: keyTypes, body)
  }
}
