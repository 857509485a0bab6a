import WeirTables

/// A condition on the columns of a row, for a read or a write. It borrows the bytes of its request.
enum TablestoreFilter {
  /// Tablestore's `ComparatorType`.
  enum Comparator: Int64 { case equal = 1, notEqual, greater, greaterOrEqual, less, lessOrEqual }

  case comparison(name: TextBytes, Comparator, ColumnValue, passesIfMissing: Bool, isNewestOnly: Bool)
  /// Tablestore's `LO_NOT`, which has one filter.
  case noneOf([TablestoreFilter])
  case allOf([TablestoreFilter])
  case anyOf([TablestoreFilter])

  /// Comparisons and their combinations together. It also limits the depth of the recursion.
  private static let countMax = 100

  /// Decodes the message `Filter`.
  init(_ filter: TablestoreMessage) throws {
    var count = 0
    try self.init(filter, &count)
  }

  @inline(never)
  private init(_ filter: TablestoreMessage, _ count: inout Int) throws {
    count += 1
    guard count <= Self.countMax else {
      throw TablestoreError.invalid("The count of filter exceeds the max: \(Self.countMax).")
    }
    let content = try filter.requiredMessage(2)
    switch try filter.requiredInteger(1) {
    case 1:
      guard !content.has(6) else { throw TablestoreError.notBuilt("filters with a regular expression") }
      let value = try PlainRow.cell(withValue: try content.requiredBytes(3)).value
      guard let comparator = Comparator(rawValue: try content.requiredInteger(1)), !value.isNull else {
        throw TablestoreError.invalid("Deserialize relation filter failed.")
      }
      self = .comparison(
        name: try content.requiredBytes(2), comparator, value, passesIfMissing: try content.requiredInteger(4) == 0,
        isNewestOnly: try content.requiredInteger(5) != 0)
    case 2:
      let parts = try content.repeatedMessages(2).map { try TablestoreFilter($0, &count) }
      switch (try content.requiredInteger(1), parts.count) {
      case (1, 1): self = .noneOf(parts)
      case (1, _): throw TablestoreError.invalid("Invalid NOT operator: the number of sub-filters must be 1.")
      case (2, 1...): self = .allOf(parts)
      case (3, 1...): self = .anyOf(parts)
      default: throw TablestoreError.invalid("Deserialize composite filter failed.")
      }
    case let type: throw TablestoreError.invalid("Invalid type of filter: \(type).")
    }
  }

  /// - Parameter row: nil for a missing row, which lacks all columns.
  @inline(never)
  func accepts(_ row: StoredRow?, of table: TablestoreTable) throws -> Bool {
    switch self {
    case .noneOf(let parts): return try !parts.contains { try $0.accepts(row, of: table) }
    case .allOf(let parts): return try parts.allSatisfy { try $0.accepts(row, of: table) }
    case .anyOf(let parts): return try parts.contains { try $0.accepts(row, of: table) }
    case .comparison(let name, let comparator, let operand, let passesIfMissing, let isNewestOnly):
      guard let row else { return passesIfMissing }
      var holds = false
      let test = { (value: ColumnValue) in holds = holds || comparator.holds(for: Self.order(value, operand)) }
      if let column = table.keyIndex(of: name) {
        try row.withKey(column, test)
        return holds
      }
      let versions = row.cells.filter { $0.name.elementsEqual(name) }
      for cell in versions.prefix(isNewestOnly ? 1 : .max) { try row.withValue(of: cell, test) }
      return versions.isEmpty ? passesIfMissing : holds
    }
  }

  /// The sign of `left - right`; nil for values of different types.
  private static func order(_ left: ColumnValue, _ right: ColumnValue) -> Int? {
    switch (left, right) {
    case (.integer(let a), .integer(let b)): a == b ? 0 : a < b ? -1 : 1
    case (.double(let a), .double(let b)): a == b ? 0 : a < b ? -1 : a > b ? 1 : nil
    case (.bool(let a), .bool(let b)): a == b ? 0 : b ? -1 : 1
    case (.text(let a), .text(let b)), (.binary(let a), .binary(let b)):
      a.elementsEqual(b) ? 0 : a.lexicographicallyPrecedes(b) ? -1 : 1
    default: nil
    }
  }
}

extension TablestoreFilter.Comparator {
  fileprivate func holds(for order: Int?) -> Bool {
    guard let order else { return self == .notEqual }
    return switch self {
    case .equal: order == 0
    case .notEqual: order != 0
    case .greater: order > 0
    case .greaterOrEqual: order >= 0
    case .less: order < 0
    case .lessOrEqual: order <= 0
    }
  }
}
