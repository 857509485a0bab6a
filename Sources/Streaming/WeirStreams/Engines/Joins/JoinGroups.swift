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
    try ids(ofKeys: keys[input].map { rows.columns[$0] }, rowCount: rows.rowCount)
  }

  /// The same for the rows of both inputs, in the order of their turns.
  @inline(never)
  mutating func ids(of inputs: [TableSnapshot?], in turns: ArraySlice<JoinedMessages.Message>) throws -> [Int] {
    guard let left = inputs[0], let right = inputs[1] else {
      let input = inputs[0] == nil ? 1 : 0
      return try inputs[input].map { try ids(of: $0, input: input) } ?? []
    }
    var rows: [Int] = []
    for turn in turns { for row in turn.rows { rows.append(turn.input == 0 ? row : left.rowCount + row) } }
    let columns = try zip(keys[0], keys[1]).map {
      try JoinKeys.stacked(left.columns[$0], right.columns[$1]).gather(rows)
    }
    return try ids(ofKeys: columns, rowCount: rows.count)
  }

  private mutating func ids(ofKeys given: [Vector], rowCount: Int) throws -> [Int] {
    let columns = try zip(given, models).map { column, model in
      column.type == model.type && column.scale == model.scale
        ? column : try column.cast(to: model.type, scale: model.scale)
    }
    let ids = try numbers.ids(of: columns, rowCount: rowCount)
    for (row, id) in ids.enumerated() where id >= canMatch.count {
      canMatch.append(nullsJoin || columns.allSatisfy { !$0.isNull(at: row) })
    }
    return ids
  }
}
