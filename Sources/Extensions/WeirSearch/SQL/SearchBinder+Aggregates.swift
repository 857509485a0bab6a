import WeirSyntax

extension SearchBinder {
  static let aggregateNames = ["count", "sum", "avg", "min", "max", "arbitrary", "gather", "multigather", "maxlabel"]

  func aggregate(_ function: String, _ written: [SearchExpression], isDistinct: Bool = false) throws -> SearchBound {
    let shown = function.uppercased()
    guard !isDistinct || ["count", "sum", "avg", "min", "max"].contains(function) else {
      throw SearchFailure("DISTINCT stands in COUNT, SUM, AVG, MIN and MAX, not in \(shown)")
    }
    if let restrictedClause { throw SearchFailure("\(shown) cannot stand in \(restrictedClause)") }
    guard written.count == (function == "maxlabel" ? 2 : 1) else {
      throw SearchFailure("\(shown) takes \(function == "maxlabel" ? "a label and a number" : "one argument")")
    }
    let keys = groupKeys
    (groupKeys, restrictedClause) = ([], "an aggregate")
    defer { (groupKeys, restrictedClause) = (keys, nil) }
    let countsRows = function == "count" && !isDistinct
    var arguments: [SearchBound] = []
    switch written[0].kind {
    case .star(nil) where countsRows: break
    default: arguments = try written.map { function == "count" ? try item($0) : try bind($0) }
    }
    let type = try Self.type(of: function, over: arguments.map(\.type))
    // There are no nulls, so COUNT of any value counts the rows.
    if countsRows { arguments = [] }
    let kernel = (isDistinct && function != "min" && function != "max" ? "distinct_" : "") + function
    let known = aggregates.firstIndex {
      $0.function == kernel && $0.arguments.map(\.identity) == arguments.map(\.identity)
    }
    if known == nil { aggregates.append((kernel, arguments)) }
    let name = "a\(known ?? aggregates.count - 1)"
    let zero = SearchTree.value(type.zero())
    let value = SearchTree.call("filled", SearchTree.column(name), zero)
    // Counts are INT in the engine, whose arithmetic would overflow early.
    let expression = function == "count" ? Expression(.binary(.add, SearchTree.column(name), zero)) : value
    return identified(SearchBound(expression: expression, type: type, isConstant: false), name)
  }

  private static func type(of function: String, over arguments: [SearchValueType]) throws -> SearchValueType {
    guard let argument = arguments.first, function != "count" else { return SearchValueType(.int64) }
    switch function {
    case "sum" where argument.isInteger:
      return SearchValueType(argument.element.integers?.lowerBound == 0 ? .uint64 : .int64)
    case "sum" where argument.isNumber, "avg" where argument.isNumber: return SearchValueType(.double)
    case "min" where !argument.isList, "max" where !argument.isList, "arbitrary": return argument
    case "maxlabel" where arguments[1].isNumber: return argument
    case "gather" where !argument.isList && argument.element != .bool, "multigather" where argument.isList:
      return SearchValueType(argument.element, isList: true)
    default:
      throw SearchFailure("\(function.uppercased()) cannot take \(arguments.map(\.name).joined(separator: " and "))")
    }
  }

  /// `GROUPING(a, b)`: a bit for each key that the group lacks, the first key highest.
  func grouping(_ arguments: [SearchExpression]) throws -> SearchBound {
    let keys = try arguments.map(bind).compactMap { key in groupKeys.firstIndex { $0.identity == key.identity } }
    guard keys.count == arguments.count, (1...62).contains(keys.count), restrictedClause == nil else {
      throw SearchFailure("GROUPING takes keys of GROUP BY")
    }
    let bits = keys.reversed().enumerated().map { bit, key in
      SearchTree.call("absent", SearchTree.column("k\(key)"), SearchTree.value(.long(1 << bit)))
    }
    let bound = SearchBound(
      expression: SearchTree.joined(.add, bits[...]), type: SearchValueType(.int64), isConstant: false)
    return identified(bound, "grouping \(keys)")
  }
}
