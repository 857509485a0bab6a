import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// Set operations and table functions, as statements of the engine on the rows of subqueries.
extension SearchRows {
  private func statement(columns selected: Range<Int>, adding extra: [Vector] = []) throws -> SelectStatement {
    var statement = SelectStatement()
    statement.items = selected.map { SearchTree.item(SearchTree.column("c\($0)"), as: "c\($0)") }
    statement.source = try engineSource(adding: extra)
    return statement
  }

  private func selecting(_ rows: [Int]) throws -> SearchRows {
    SearchRows(names: names, types: types, columns: try columns.map { try $0.gather(rows) })
  }

  func combined(
    _ kind: SetOperation.Kind, isAll: Bool, _ other: SearchRows, _ session: SessionContext
  ) throws -> SearchRows {
    let word = kind.rawValue.uppercased()
    guard types.count == other.types.count else {
      throw SearchFailure("the sides of \(word) have \(types.count) and \(other.types.count) columns")
    }
    let common = try zip(types, other.types).map { left, right in
      if left == right { return left }
      guard left.isNumber, right.isNumber else { throw SearchFailure("\(word) meets \(left.name) and \(right.name)") }
      return SearchValueType(left.isInteger && right.isInteger ? .int64 : .double)
    }
    let sides = try [self, other].map { side in
      let converted = try zip(side.columns, common).map { $1.storage == .double ? try $0.doubles() : $0 }
      return try SearchRows(names: names, types: common, columns: converted).statement(columns: columns.indices)
    }
    var statement = sides[0]
    statement.setOperations = [SetOperation(kind, isAll: isAll, query: sides[1])]
    let result = try zip(try session.rows(ofBound: statement).columns, common).map(SearchSelectPlan.checked)
    return SearchRows(names: names, types: common, columns: result)
  }

  // MARK: Table functions

  /// Havenask may run these on each shard, unless `enableShuffleTvf` is within them. Here they see all rows.
  func applying(_ function: String, _ texts: [String], _ session: SessionContext) throws -> SearchRows {
    switch (function, texts.count) {
    case ("identityTvf", 0), ("enableShuffleTvf", 0): return self
    case ("sortTvf", 2), ("topKTvf", 2): return try selecting(try best(of: "", by: texts[0], count: texts[1], session))
    case ("rankTvf", 3): return try selecting(try best(of: texts[0], by: texts[1], count: texts[2], session).sorted())
    case ("unpackMultiValue", 1): return try Self.words(texts[0]).reduce(self) { try $0.unpacked(try column($1)) }
    default:
      throw SearchFailure(
        "no table function \(function.cited) takes \(texts.count) strings; there are rankTvf, sortTvf, topKTvf, "
          + "unpackMultiValue, identityTvf and enableShuffleTvf")
    }
  }

  private static func words(_ text: String) -> [String] { text.split(separator: ",").map(\.withoutOuterSpace) }

  private func column(_ name: String) throws -> Int {
    guard let column = names.firstIndex(of: name) else { throw SearchFailure("unknown column \(name.cited)") }
    return column
  }

  /// The first rows of each group, in the order of `sortKeys`, such as `-size,+price`.
  /// - Parameter text: a negative number keeps all rows.
  private func best(
    of groupKeys: String, by sortKeys: String, count text: String, _ session: SessionContext
  ) throws -> [Int] {
    let order = try Self.words(sortKeys).map { word in
      let key = SearchTree.column("c\(try column(String(word.drop { $0 == "+" || $0 == "-" })))")
      return OrderItem(expression: key, isDescending: word.hasPrefix("-"), hasDirection: true)
    }
    let keys = try Self.words(groupKeys).map { SelectItem(expression: SearchTree.column("c\(try column($0))")) }
    guard let limit = Int32(text), !order.isEmpty else {
      throw SearchFailure(
        "the table function needs sort keys and a number of rows, not \(sortKeys.cited) and \(text.cited)")
    }
    guard limit != 0, count > 0 else { return [] }
    let numbers = try Vector.ofSearchIntegers((0..<Int64(count)).map { $0 })
    var statement = try statement(columns: columns.count..<columns.count + 1, adding: [numbers])
    if keys.isEmpty {
      statement.order = order
    } else {
      statement.grouping = [GroupingClause(kind: .context, keys: keys, sort: order, span: .none)]
    }
    if limit > 0 { statement.limit = LimitClause(count: .integer(limit, at: .none)) }
    let rows = try session.rows(ofBound: statement).columns[0]
    return try (0..<rows.count).mapRows { Int(rows.cell(at: $0).rawInteger) }
  }

  /// A row for each value of a list, in which the list has only that value.
  private func unpacked(_ column: Int) throws -> SearchRows {
    guard types[column].isList else { return self }
    let parts = try SearchListElements(columns[column], types[column], keepsEmpty: true)
    let lists = try (0..<parts.rows.count).mapRows { row in
      let value =
        parts.positions.cell(at: row).rawInteger == 0
        ? [] : parts.values.searchText(at: row) + [SearchValueType.listEnd]
      return "=" + String(decoding: value, as: UTF8.self)
    }
    var result = try selecting(parts.rows).columns
    result[column] = try StringVector(lists)
    return SearchRows(names: names, types: types, columns: result)
  }
}

/// The values of all lists of a column, each with its row and its position from 1.
struct SearchListElements {
  private(set) var rows: [Int] = []
  let values: Vector
  let positions: Vector

  /// - Parameter keepsEmpty: whether an empty list gives a zero at the position 0.
  init(_ lists: Vector, _ type: SearchValueType, keepsEmpty: Bool) throws {
    let (column, single) = (SearchColumn(name: "", type: type.element), SearchValueType(type.element))
    let (values, positions) = (try Vector.empty(single.storage), try Vector.empty(.long))
    (self.values, self.positions) = (values, positions)
    var scratch: [UInt8] = []
    for row in 0..<lists.count {
      try Interruption.check(atRow: row)
      var count = 0
      try lists.searchText(at: row).withUnsafeBufferPointer { list in
        try list.forEachElement { value in
          count += 1
          try column.append(value, to: values, &scratch)
          try positions.append(.long(count))
        }
      }
      if count == 0, keepsEmpty {
        try values.append(single.zero())
        try positions.append(.long(0))
      }
      rows += repeatElement(row, count: values.count - rows.count)
    }
  }
}
