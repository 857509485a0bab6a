import WeirSyntax
import WeirTables

/// Reports a dictionary look-up that finds nothing: `amount > limits["ammount"]`.
///
/// Scripts look up absent keys on purpose. So a key is reported only when it is a constant that misspells a key of the
/// dictionary, or when an operator gets the null. Outside of queries the key must then be a constant too, because loops
/// such as `if (x > best[key])` rely on null being less than every value.
enum MissingKey {
  /// Larger dictionaries hold data, in which similar keys are usual.
  private static let keysMax = 1000

  /// `value.isNull`, without a call for most values: the null of an integer or a time is negative.
  @inline(__always)
  static func isNull(_ value: borrowing Cell) -> Bool {
    !(value.raw.isCounted && value.raw.integer >= 0) && value.isNull
  }

  /// - Parameter isOperand: the result is an operand of arithmetic, or of `<`, `<=`, `>` or `>=`.
  /// - Precondition: the look-up has given a null.
  @inline(never)
  static func check(
    _ key: borrowing Cell, in container: borrowing Cell, isConstant: Bool, isOperand: Bool, at span: SourceSpan,
    _ frame: Frame
  ) throws {
    let isNeeded = isOperand && (isConstant || frame.columns != nil)
    guard isConstant || isNeeded, frame.givesNotes, let name = key.stringValue,
      let dictionary = container.dictionary, dictionary.keyType.isLiteral, try !dictionary.contains(key),
      frame.session.isWanted(GivenWarnings.Key(warning: .missingKey, span: span))
    else { return }
    let keys = dictionary.count <= keysMax ? try dictionary.keys.literals() ?? [] : []
    let meant = keys.first { Misspelling.isLikely(name, of: $0) }
    guard meant != nil || isNeeded, frame.session.showsValuesInWarnings else { return }
    try frame.session.warn(
      .missingKey,
      at: span, "the dictionary has no key \"\(name)\", so the result is null",
      hint: meant.map { "did you mean \"\($0)\"?" } ?? "give it a default with `nullFill`")
  }
}
