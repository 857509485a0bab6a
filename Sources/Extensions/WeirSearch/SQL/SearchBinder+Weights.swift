import WeirSyntax
import WeirTables

// The functions that turn the value of a column into a part of a score.
extension SearchBinder {
  /// Binds `normalizescore(x, default)`: `x` as a double. The default is for a missing value, which no row has.
  func normalizedScore(_ arguments: [SearchExpression]) throws -> SearchBound {
    let operands = try arguments.map(bind)
    guard operands.count == 2, operands.allSatisfy(\.type.isNumber) else {
      throw SearchFailure("normalizescore takes a number and a default")
    }
    let expression = Expression(.binary(.add, operands[0].expression, SearchTree.value(.double(0))))
    return node("normalizescore", [operands[0]], expression, .double)
  }

  /// Binds `matchscore(x, '1#5;2#0.5', 0)`: the sum of the weights of an integer, or of the integers of a list.
  /// - Source: Havenask's tests of its built-in functions. They show no other third argument than 0.
  func matchScore(_ arguments: [SearchExpression]) throws -> SearchBound {
    let usage = SearchFailure("matchscore takes integers, a string of weights such as '1#5;2#0.5', and 0")
    guard arguments.count == 3, let text = arguments[1].literal?.text else { throw usage }
    let operand = try bind(arguments[0])
    guard operand.type.element.isInteger else { throw usage }
    guard arguments[2].literal.flatMap({ Self.decimal($0.text[...]) }) == 0 else {
      throw SearchFailure.notBuilt("matchscore with another third argument than 0")
    }
    let keys = try Vector.empty(.long)
    let weights = try Vector.empty(.double)
    for item in text.split(separator: ";") {
      let words = item.split(separator: "#", omittingEmptySubsequences: false)
      guard words.count == 2, let key = Self.trimmed(words[0]).withSearchBytes(SearchType.integer),
        let weight = Self.decimal(words[1])
      else { throw usage }
      try keys.append(.long(key))
      try weights.append(.double(weight))
    }
    let expression = SearchTree.call(
      "weighed", operand.expression, SearchTree.value(.vector(keys)), SearchTree.value(.vector(weights)))
    return node("matchscore " + text, [operand], expression, .double)
  }

  /// Binds `rangevalue(x, '(,10]:1;(10,50]:2')`: the value of the first range that has `x`, or else `x`.
  /// - Source: Havenask's manual, "UDF introduction".
  func rangeValue(_ arguments: [SearchExpression]) throws -> SearchBound {
    let usage = SearchFailure("rangevalue takes a number, and a string of ranges such as '(,10]:1;(10,50]:2'")
    guard arguments.count == 2, let items = arguments[1].literal?.text.split(separator: ";"), !items.isEmpty,
      try bind(arguments[0]).type.isNumber
    else { throw usage }
    let branches = try items.map { item -> (condition: SearchExpression, value: SearchExpression) in
      let words = item.split(separator: ":", omittingEmptySubsequences: false)
      guard words.count == 2, let condition = Self.condition(arguments[0], in: Self.trimmed(words[0])),
        let value = Self.decimal(words[1])
      else { throw usage }
      return (condition, Self.number(value))
    }
    return try bind(SearchExpression(.choice(branches, otherwise: arguments[0])))
  }

  /// The test for a range such as `(1,5]` or `[1,)`; nil for other strings.
  private static func condition(_ operand: SearchExpression, in range: String) -> SearchExpression? {
    let ends = range.dropFirst().dropLast().split(separator: ",", omittingEmptySubsequences: false)
    let lowTests: [Character?: BinaryOperator] = ["(": .greater, "[": .greaterOrEqual]
    let highTests: [Character?: BinaryOperator] = [")": .less, "]": .lessOrEqual]
    guard ends.count == 2, let low = lowTests[range.first], let high = highTests[range.last] else { return nil }
    var parts: [SearchExpression] = []
    for (operation, end) in zip([low, high], ends) where !trimmed(end).isEmpty {
      guard let limit = decimal(end) else { return nil }
      parts.append(SearchExpression(.binary(operation, operand, number(limit))))
    }
    return SearchExpression(parts.isEmpty ? .truth(true) : .and(parts))
  }

  private static func trimmed(_ text: Substring) -> String {
    String(text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
  }

  private static func decimal(_ text: Substring) -> Double? {
    trimmed(text).withSearchBytes(SearchType.double.bits).map { Double(bitPattern: UInt64(bitPattern: $0)) }
  }

  private static func number(_ value: Double) -> SearchExpression {
    SearchExpression(.literal(SearchLiteral(text: value.description, isNumber: true)))
  }
}
