import WeirTables

/// The groups that rows of both inputs of a join belong to: those with equal values in the matched columns.
struct JoinGroups {
  private var numbers: GroupNumbers
  /// For each matched column a type that holds the values of both inputs.
  private let models: [Vector]
  private let keys: [[Int]]
  private let nullsJoin: Bool
  /// For each group whether its rows can match rows of the other input.
  private(set) var canMatch: [Bool] = []

  /// - Throws: `.type` for columns that cannot be compared.
  init(_ tables: JoinTables) throws {
    let (left, right) = (tables.sides[0], tables.sides[1])
    models = try zip(left.keys, right.keys).map {
      try JoinKeys.stacked(left.shape.columns[$0], right.shape.columns[$1])
    }
    numbers = try GroupNumbers(models)
    keys = tables.sides.map(\.keys)
    nullsJoin = tables.nullsJoin
  }

  var count: Int { canMatch.count }

  func encode(into writer: inout StateWriter) throws {
    for key in numbers.keys { writer.add(key) }
    try writer.add(canMatch)
  }

  mutating func decode(_ reader: inout StateReader) throws {
    try numbers.restore(try reader.columns(like: numbers.keys))
    canMatch = try reader.flags()
    guard canMatch.count == (numbers.keys.first?.count ?? canMatch.count) else { throw RunningFunction.damaged }
  }

  /// Forgets all groups but these, which get the numbers from 0 on.
  mutating func keep(_ groups: [Int]) throws {
    try numbers.keep(groups)
    canMatch = groups.map { canMatch[$0] }
  }

  /// The group of each row. New groups get the next numbers.
  mutating func ids(of rows: TableSnapshot, input: Int) throws -> [Int] {
    let columns = try zip(keys[input], models).map { key, model in
      let column = rows.columns[key]
      return column.type == model.type && column.scale == model.scale
        ? column : try column.cast(to: model.type, scale: model.scale)
    }
    let ids = try numbers.ids(of: columns, rowCount: rows.rowCount)
    for (row, id) in ids.enumerated() where id >= canMatch.count {
      canMatch.append(nullsJoin || columns.allSatisfy { !$0.isNull(at: row) })
    }
    return ids
  }
}
