import WeirAnalytics
import WeirTables

// A string that is an integer compares exactly with integers and decimals. Other strings compare as DOUBLE.
extension ExpressionBinder {
  /// Whether the first operand is a string, and DOUBLE may round the second one.
  func needsAllDigits(_ text: VectorExpression, beside number: VectorExpression) -> Bool {
    guard text.type.form == .text, text.type != .jsonMember, number.type.form.isInteger || number.type.form.isDecimal,
      [text, number].allSatisfy({ !$0.isNull && $0.type.sessionElement == nil })
    else { return false }
    guard case .integer(let known)? = number.known else { return true }
    return known.magnitude >= 1 << 53
  }

  /// The number that a known string stands for; nil for a computed string.
  func number(ofKnown text: VectorExpression) -> VectorExpression? {
    guard let letters = text.known?.letters else { return nil }
    guard let whole = letters.withBytes(TextNumber.integer) else {
      return .constant(.real(letters.withBytes(TextNumber.exact) ?? 0), .double)
    }
    return .constant(Scalar(whole: whole), whole.magnitude < 1 << 63 ? .bigint : .bigintUnsigned)
  }

  /// Applies a test to the number that each string stands for.
  func testingNumber(
    of text: VectorExpression, _ test: (VectorExpression) throws -> VectorExpression
  ) throws -> VectorExpression {
    if let known = number(ofKnown: text) { return try test(known) }
    let integers = VectorExpression(.bigintUnsigned, of: [text]) { batch in
      try RowOperands.map([text], batch, to: .decimal128) { TextNumber.integer($0.text(0)) ?? .null }
    }
    return .choice([integers.nullTest(isNegated: true)], [try test(integers), try test(compared(text, as: .double))])
  }
}

extension TextNumber {
  /// The integer that a whole string is, apart from blanks around it; nil for any other string.
  fileprivate static func integer(_ text: TextBytes) -> Int128? {
    let trimmed = TextEdit.trimmed(text, left: true, right: true, onlySpaces: true)
    let isNegative = trimmed.first == UInt8(ascii: "-")
    let digits = trimmed.dropFirst(isNegative || trimmed.first == UInt8(ascii: "+") ? 1 : 0)
    guard (1...38).contains(digits.count), digits.allSatisfy({ $0 &- 48 <= 9 }) else {
      // `0x7f` and `0b101`
      return text.first == 48 ? UInt64(written: text.string).map { Int128($0) } : nil
    }
    let magnitude: Int128 = digits.reduce(0) { $0 &* 10 &+ Int128($1 &- 48) }
    return isNegative ? -magnitude : magnitude
  }
}
