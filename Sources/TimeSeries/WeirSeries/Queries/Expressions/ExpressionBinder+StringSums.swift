import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

// `+` on strings. TDengine adds the numbers that they begin with, so a word counts as 0.
extension ExpressionBinder {
  /// A chain of `+` in the value for a string column; nil unless all its terms are strings. Each row gets the
  /// concatenation, or the sum if all of its strings are numbers.
  func storedSum(_ left: Expression, _ right: Expression) throws -> VectorExpression? {
    let written = left.addends + right.addends
    let terms = try written.map(bind)
    guard terms.allSatisfy({ $0.type.form == .text && !$0.isNull }) else { return nil }
    let concatenates = try !written.allSatisfy(isWrittenNumber)
    let numbers = terms.map { $0.converted(to: .double, clock) }
    let sum = numbers.dropFirst().reduce(numbers[0]) { .arithmetic(.add, $0, $1, .double) }
    let operands = concatenates ? terms : terms + [sum.converted(to: .text, clock)]
    let notice =
      "`\(Self.text(left, right))` adds strings that are numbers, and concatenates others; `concat` always concatenates"
    return VectorExpression(.text, of: terms) { [notify] batch in
      var hasAdded = false
      let values = try VectorExpression.texts(operands) { row, bytes in
        if !concatenates, terms.indices.allSatisfy({ TextNumber.decimal(row.text($0)) != nil }) {
          hasAdded = true
          bytes += row.text(terms.count)
        } else {
          for index in terms.indices { bytes += row.text(index) }
        }
      }.values(batch)
      if hasAdded { notify?(notice) }
      return values
    }
  }

  /// The sum of a string and a string or number; nil for other operands. A string that is no number gets a notice. In
  /// the value for a string column it is an error, because the sum would overwrite the text.
  func sumWithString(
    _ first: VectorExpression, _ second: VectorExpression, of left: Expression, _ right: Expression
  ) throws -> VectorExpression? {
    let forms = [first.type.form, second.type.form]
    guard forms.contains(.text), forms.allSatisfy({ $0 != .time && !$0.isDecimal }),
      [first, second].allSatisfy({ !$0.isNull && $0.type.sessionElement == nil })
    else { return nil }
    let text = Self.text(left, right)
    let numbers = [first, second].map { $0.type.form == .text ? number($0, in: text) : $0 }
    return try arithmetic(.add, numbers[0], numbers[1])
  }

  private func number(_ operand: VectorExpression, in sum: String) -> VectorExpression {
    VectorExpression(.double, of: [operand]) { [notify, storesString] batch in
      var hasWord = false
      let values = try RowOperands.map([operand], batch, to: .double) { row -> Double in
        if let number = TextNumber.decimal(row.text(0)) { return number.orNull }
        hasWord = true
        return TextNumber.leading(row.text(0)).orNull
      }
      guard hasWord, batch.count > 0 else { return values }
      let fault = "`\(sum)` adds a string that is not a number"
      guard !storesString else {
        throw KernelError(.value, fault, hint: "`concat(a, cast(b as varchar(20)))` concatenates")
      }
      notify?("\(fault), and counts it as its leading digits or 0; `concat` concatenates strings")
      return values
    }
  }

  private static func text(_ left: Expression, _ right: Expression) -> String {
    TreePrinter.metacode.text(Expression(.binary(.add, left, right)))
  }
}

extension Expression {
  /// The terms of a chain of `+`.
  fileprivate var addends: [Expression] {
    if case .binary(.add, let left, let right) = kind { left.addends + right.addends } else { [self] }
  }
}

extension TextNumber {
  /// The number that a whole string is in decimal notation, apart from blanks around it; nil for any other string.
  fileprivate static func decimal(_ text: TextBytes) -> Double? {
    let trimmed = TextEdit.trimmed(text, left: true, right: true, onlySpaces: true)
    guard (1...64).contains(trimmed.count), trimmed.allSatisfy({ $0 &- 43 <= 14 || $0 | 32 == UInt8(ascii: "e") })
    else { return nil }
    return NumberScan.slowDouble(trimmed)
  }
}
