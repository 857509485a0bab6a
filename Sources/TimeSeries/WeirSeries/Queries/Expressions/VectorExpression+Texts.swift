import WeirAnalytics
import WeirHost
import WeirTables

extension VectorExpression {
  /// `x like 'a%'`
  static func like(_ operand: VectorExpression, _ pattern: String) -> VectorExpression {
    // The matcher ignores the case of ASCII letters only.
    let hasOtherCases = pattern.unicodeScalars.contains { !$0.isASCII && $0.properties.isCased }
    let (texts, matcher) = (hasOtherCases ? operand.cased(isUpper: false) : operand, WildcardPattern(like: pattern))
    return texts.testingTexts { try matcher.matches(each: unsafeDowncast($0, to: StringVector.self)) }
  }

  /// A condition on single strings. It tests each distinct string of a column with a dictionary once.
  private func testingTexts(_ test: @escaping (Vector) throws -> Vector) -> VectorExpression {
    .condition(of: [self]) { batch in
      let texts = try values(batch)
      return try texts.mappingDictionary(SerialThreads(), test) ?? test(texts)
    }
  }

  /// `x match '^a.*'`: whether a regular expression matches anywhere in a text.
  static func matches(_ operand: VectorExpression, _ pattern: String, isNegated: Bool) throws -> VectorExpression {
    try RegexMatcher.validate(pattern)
    return operand.testingTexts { texts in
      let batch = RowBatch([texts], count: texts.count, now: 0)
      return try RegexMatcher.with(pattern) { matcher in
        try RowOperands.map([.column(0, operand.type)], batch, to: .bool) { row -> Int8 in
          try matcher.occurs(inBytes: row.text(0)) != isNegated ? 1 : 0
        }
      }
    }
  }

  /// `upper(x)`, `lower(x)`
  func cased(isUpper: Bool) -> VectorExpression {
    .texts([self], type) { row, result in
      let text = row.text(0)
      guard text.isASCII else { return result += (isUpper ? text.string.uppercased() : text.string.lowercased()).utf8 }
      try isUpper ? TextEdit.raise(text, to: &result) : TextEdit.lower(text, to: &result)
    }
  }
}

extension WildcardPattern {
  /// A pattern of this dialect: `_` stands for one character, a backslash escapes, and case does not count.
  init(like pattern: String) {
    self.init(pattern.lowercased(), ignoresCase: true, single: UInt8(ascii: "_"), escape: UInt8(ascii: "\\"))
  }

  func matches(lowering text: String) throws -> Bool { try matches(text.lowercased()) }
}
