import WeirHost
import WeirTables

/// The columns, versions and rows that a read asks for. It borrows the bytes of its request.
struct TablestoreSelection {
  /// Empty for all columns.
  private let names: Set<[UInt8]>
  private let firstName: [UInt8]
  /// Not included; empty for no end.
  private let endName: [UInt8]
  private var times = Int64.min...Int64.max
  private let versionsMax: Int64
  private var filter: TablestoreFilter?
  /// The columns that a `ColumnPaginationFilter` keeps, by their order in the row.
  private var page = 0..<Int64.max
  /// Whether key columns are returned although the read does not name them.
  var returnsWholeKey = true

  private static let namesMax = 128

  /// The reads have the same fields under different numbers.
  /// - Parameters:
  ///   - columnsField: `columns_to_get`, which `time_range` and `max_versions` follow.
  ///   - filterField: `filter`, which `start_column` and `end_column` follow.
  init(_ request: TablestoreMessage, columnsField: Int, filterField: Int) throws {
    names = Set(request.repeatedBytes(columnsField).map { Array($0) })
    firstName = request.bytes(filterField + 1).map { Array($0) } ?? []
    endName = request.bytes(filterField + 2).map { Array($0) } ?? []
    versionsMax = request.integer(columnsField + 2) ?? .max
    guard names.count <= Self.namesMax else {
      throw TablestoreError.invalid(
        "The number of columns from the request exceeds the limit, limit count: \(Self.namesMax), column count: "
          + "\(names.count).")
    }
    guard versionsMax > 0 else {
      throw TablestoreError.invalid("Invalid max versions: \(versionsMax). Reason: Max versions must be positive.")
    }
    if let range = try request.message(columnsField + 1) {
      times = try Self.times(in: range)
    } else if !request.has(columnsField + 2) {
      throw TablestoreError.invalid("No version condition is specified while querying row.")
    }
    guard let given = try request.message(filterField) else { return }
    if given.integer(1) == 3 { page = try Self.page(in: given) } else { filter = try TablestoreFilter(given) }
  }

  private static func times(in range: TablestoreMessage) throws -> ClosedRange<Int64> {
    switch (range.integer(1), range.integer(2), range.integer(3)) {
    case (nil, nil, let time?) where time >= 0: return time...time
    case (let start?, let end?, nil) where start >= 0 && start < end: return start...end - 1
    default: throw TablestoreError.invalid("A time range needs a specific time, or a start before an end, from 0 on.")
    }
  }

  private static func page(in filter: TablestoreMessage) throws -> Range<Int64> {
    let content = try filter.requiredMessage(2)
    let offset = try content.requiredInteger(1)
    let limit = try content.requiredInteger(2)
    guard offset >= 0 else {
      throw TablestoreError.invalid("Offset in ColumnPaginationFilter must be greater than or equal to 0.")
    }
    guard limit > 0 else { throw TablestoreError.invalid("Limit in ColumnPaginationFilter must be greater than 0.") }
    return offset..<offset.clampedSum(limit)
  }

  /// Writes the selected cells of a row, unless there are none or the filter rejects them.
  /// - Returns: whether the row was written.
  @discardableResult
  func write(_ stored: StoredRow, of table: TablestoreTable, to writer: inout PlainWriter) throws -> Bool {
    var row = stored
    row.cells = selected(stored.cells)
    let isKeyEnough = names.isEmpty ? stored.cells.isEmpty : table.keyNames.contains(where: names.contains)
    guard !row.cells.isEmpty || isKeyEnough, try filter?.accepts(row, of: table) != false else { return false }
    for (column, name) in table.keyNames.enumerated() where returnsWholeKey || names.isEmpty || names.contains(name) {
      try row.withKey(column) { writer.addKey(name, $0) }
    }
    for cell in row.cells {
      try row.withValue(of: cell) { value in
        cell.name.withUnsafeBufferPointer { writer.addAttribute(PlainCell(name: $0, value: value, version: cell.time)) }
      }
    }
    writer.endRow()
    return true
  }

  private func selected(_ cells: [StoredRow.Version]) -> [StoredRow.Version] {
    var kept: [StoredRow.Version] = []
    var name: [UInt8]?
    var column: Int64 = -1
    var versionCount: Int64 = 0
    for cell in cells where times.contains(cell.time) && isSelected(cell.name) {
      if cell.name != name {
        name = cell.name
        column += 1
        versionCount = 0
      }
      versionCount += 1
      if versionCount <= versionsMax, page.contains(column) { kept.append(cell) }
    }
    return kept
  }

  private func isSelected(_ name: [UInt8]) -> Bool {
    (names.isEmpty || names.contains(name)) && !name.lexicographicallyPrecedes(firstName)
      && (endName.isEmpty || name.lexicographicallyPrecedes(endName))
  }
}
