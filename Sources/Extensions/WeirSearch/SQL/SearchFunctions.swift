import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The functions that bound queries call. Their sessions know no others, so that no query reaches a script function.
enum SearchFunctions {
  static let catalog = FunctionCatalog(aggregates + groupFunctions + others, queries: Lowerer.withSQL)

  private static let aggregates: [Builtin] = [
    aggregate("count", .count, .count), aggregate("sum", .sum, .sum), aggregate("avg", .average, .average),
    aggregate("min", .minimum, .minimum), aggregate("max", .maximum, .maximum),
    aggregate("distinct_count", .distinctCount(ignoreNull: false), nil),
  ]

  /// The aggregates that the engine calls with the values of each group.
  private static let groupFunctions: [Builtin] = [
    groupFunction("distinct_sum(X)") { try Aggregate.sum.whole([try distinct($0[0])], $1) },
    groupFunction("distinct_avg(X)") { try Aggregate.average.whole([try distinct($0[0])], $1) },
    groupFunction("arbitrary(X)") { values, _ in values[0].isEmpty ? .null(values[0].type) : values[0].cell(at: 0) },
    groupFunction("gather(X)") { values, _ in .string(try list(of: values[0], end: [SearchValueType.listEnd])) },
    groupFunction("multigather(X)") { values, _ in .string(try list(of: values[0], end: [])) },
    groupFunction("maxlabel(label, X)") { values, _ in
      let isFloating = values[1].type.isFloating
      let row = (0..<values[1].count).max { first, second in
        let left = values[1].cell(at: first)
        let right = values[1].cell(at: second)
        return isFloating ? left.rawDouble < right.rawDouble : left.rawInteger < right.rawInteger
      }
      guard let row else { return .null(values[0].type) }
      return values[0].cell(at: row)
    },
  ]

  private static func groupFunction(
    _ signature: String, _ body: @escaping @Sendable ([Vector], any Threads) throws -> Cell
  ) -> Builtin {
    Builtin(signature, isAggregate: true) { call in
      var values = [try call.vectorOrScalar(0)]
      if call.count > 1 { values.append(try call.vectorOrScalar(1)) }
      return try body(values, call.session.host.threads)
    }
  }

  private static func distinct(_ values: Vector) throws -> Vector {
    var seen: Set<[UInt8]> = []
    return try values.gather(try (0..<values.count).filterRows { seen.insert(values.searchText(at: $0)).inserted })
  }

  private static func list(of values: Vector, end: [UInt8]) throws -> String {
    "=" + String(decoding: try values.searchKeys().flatMap { $0 + end }, as: UTF8.self)
  }

  /// CAST to the type of this name, or MULTICAST for the name `list`. A fraction is cut off.
  private static func converted(_ values: Vector, to name: String) throws -> Vector {
    let type = SearchType(rawValue: name)
    let (column, result) = (
      SearchColumn(name: "", type: type ?? .string), try Vector.empty(SearchValueType(type ?? .string).storage)
    )
    var scratch: [UInt8] = []
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      var text = values.searchText(at: row) + (type == nil ? [SearchValueType.listEnd] : [])
      if column.type.isInteger, values.type.isFloating,
        let whole = Int64(exactly: values.cell(at: row).rawDouble.rounded(.towardZero))
      {
        text = Array(String(whole).utf8)
      }
      try text.withUnsafeBufferPointer { text in
        if let fault = column.fault(in: text) { throw KernelError.value("CAST: " + fault) }
        try column.append(text, to: result, &scratch)
      }
    }
    return result
  }

  private static func aggregate(_ name: String, _ kernel: Aggregate, _ merge: MergeForm?) -> Builtin {
    Builtin("\(name)(X)", isAggregate: true, grouped: kernel.byGroup, merge: merge) {
      try kernel.whole([try $0.vectorOrScalar(0)], $0.session.host.threads)
    }
  }

  private static let others: [Builtin] = [
    // A branch of CASE.
    Builtin("iif(cond, X, Y)") { try Conditional.select($0[0], $0[1], $0[2]) },
    // IN with a list of values.
    Builtin("among(X, Y)") { try InOperator.contains($0[0], in: $0[1]) },
    // A constant for each row.
    Builtin("spread(X, rows)") {
      .vector(try $0[0].vector ?? Vector.repeating($0[0], count: $0[1].vector?.count ?? 1))
    },
    // Replaces the nulls of a left join or of an aggregate over no rows.
    Builtin("filled(X, zero)") {
      try filled($0[0], with: $0[1])
    },
    // A part of GROUPING: `bit` for a null, else 0.
    Builtin("absent(X, bit)") { call in
      let isNull = try OperatorKernel.apply(.equal, call[0], .null(call[0].elementType))
      return try Conditional.select(isNull, call[1], .long(0))
    },
    // CAST and MULTICAST.
    Builtin("converted(X, type)") { call in
      let result = try converted(try call.vectorOrScalar(0), to: try call.string(1))
      return call[0].isScalar ? result.cell(at: 0) : .vector(result)
    },
    // Division. Integers are rounded towards zero.
    Builtin("quotient(X, Y, isGuarded)") { call in
      let result = try quotient(call[0], call[1])
      guard result.vector?.hasNull ?? result.isNull else { return result }
      // The engine computes both branches of a condition, so a division in one of them must not fail.
      guard call[2].isTrue else { throw KernelError.value("division by zero") }
      return try filled(result, with: .long(0))
    },
    // LIKE.
    Builtin("fits(X, pattern)") { call in
      let pattern = WildcardPattern(try call.string(1), ignoresCase: false, single: UInt8(ascii: "_"))
      return try test(call) { try pattern.matches($0) }
    },
    // Whether a list has one of the values.
    Builtin("holds(X, values)") { call in
      var wanted = SearchTermTable()
      for value in try call.strings(1) { _ = value.withSearchBytes { wanted.number(adding: $0.unmarked) } }
      return try test(call) { list in
        var isFound = false
        list.forEachListValue { isFound = isFound || wanted.number(of: $0) != nil }
        return isFound
      }
    },
    // The sum of the weights of an integer or a list.
    Builtin("weighed(X, keys, weights)") { call in
      let sums = try weighed(try call.vectorOrScalar(0), try call.vectorOrScalar(1), try call.vectorOrScalar(2))
      return call[0].isScalar ? sums.cell(at: 0) : .vector(sums)
    },
  ]

  private static func weighed(_ values: Vector, _ keys: Vector, _ weights: Vector) throws -> Vector {
    var weightByKey: [Int64: Double] = [:]
    for index in 0..<keys.count { weightByKey[keys.cell(at: index).rawInteger] = weights.cell(at: index).rawDouble }
    let result = try FixedVector(.double, count: values.count)
    let lists = values as? StringVector
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      var sum = lists == nil ? weightByKey[values.cell(at: row).rawInteger] ?? 0 : 0
      lists?.bytes(at: row).unmarked.forEachListValue { sum += SearchType.integer($0).flatMap { weightByKey[$0] } ?? 0 }
      result.pointer(Double.self)[row] = sum
    }
    return result
  }

  private static func filled(_ value: borrowing Cell, with zero: borrowing Cell) throws -> Cell {
    guard let vector = value.vector else { return value.isNull ? zero.copy() : value.copy() }
    guard vector.hasNull else { return value.copy() }
    return try Conditional.select(try OperatorKernel.apply(.equal, value, .null(vector.type)), zero, value)
  }

  private static func quotient(_ left: borrowing Cell, _ right: borrowing Cell) throws -> Cell {
    let floor = try OperatorKernel.apply(.divide, left, right)
    guard !floor.elementType.isFloating else { return floor }
    let isInexact = try OperatorKernel.apply(.notEqual, try OperatorKernel.apply(.modulo, left, right), .long(0))
    let isRoundedDown = try OperatorKernel.apply(.and, isInexact, try OperatorKernel.apply(.less, floor, .long(0)))
    return try Conditional.select(isRoundedDown, try OperatorKernel.apply(.add, floor, .long(1)), floor)
  }

  /// Tests each string of the first argument.
  private static func test(_ call: borrowing Call, _ holds: (TextBytes) throws -> Bool) throws -> Cell {
    if let text = call[0].stringValue { return .bool(try text.withSearchBytes { try holds($0.unmarked) }) }
    guard let strings = call[0].vector as? StringVector else { throw call.expected(0, "strings") }
    let result = try FixedVector(.bool, count: strings.count)
    for row in 0..<strings.count {
      try Interruption.check(atRow: row)
      result.pointer(Int8.self)[row] = try holds(strings.bytes(at: row).unmarked) ? 1 : 0
    }
    return .vector(result)
  }
}

/// Short forms for the engine's syntax tree.
enum SearchTree {
  static func column(_ name: String) -> Expression { Expression(.name(Name(name))) }
  static func value(_ cell: consuming Cell) -> Expression { Expression(.embedded(EmbeddedValue(cell))) }

  static func call(_ name: String, _ arguments: Expression...) -> Expression {
    Expression(.call(column(name), arguments.map { Argument(value: $0) }))
  }

  static func item(_ expression: Expression, as name: String) -> SelectItem {
    SelectItem(expression: expression, aliases: [Identifier(name, span: .none)])
  }

  /// Joins operands as a balanced tree, whose depth stays small.
  static func joined(_ operation: BinaryOperator, _ parts: ArraySlice<Expression>) -> Expression {
    guard parts.count > 1 else { return parts.first ?? value(.bool(operation == .and)) }
    let middle = parts.startIndex + parts.count / 2
    return Expression(.binary(operation, joined(operation, parts[..<middle]), joined(operation, parts[middle...])))
  }
}
