import WeirSyntax
import WeirTables

/// Reports a dictionary look-up that finds nothing: `amount > limits["ammount"]`.
///
/// Scripts look up absent keys on purpose. So a key is reported only when it is a constant that misspells a key of the
/// dictionary, or when a query compares its rows with the result, because null is less than every value.
enum MissingKey {
  /// Larger dictionaries hold data, in which similar keys are usual.
  private static let keysMax = 1000

  /// - Parameter isCompared: the result is an operand of `<`, `<=`, `>` or `>=`.
  /// - Precondition: the look-up has given a null.
  @inline(never)
  static func check(
    _ key: borrowing Cell, in container: borrowing Cell, isConstant: Bool, isCompared: Bool, at span: SourceSpan,
    _ frame: Frame
  ) throws {
    let decidesRows = isCompared && frame.columns != nil
    guard isConstant || decidesRows, frame.state.isCheckDue(at: span), let name = key.stringValue,
      let dictionary = container.dictionary, dictionary.keyType.isLiteral, try !dictionary.contains(key)
    else { return }
    let keys = dictionary.count <= keysMax ? try dictionary.keys.literals() ?? [] : []
    let meant = keys.first { Misspelling.isLikely(name, of: $0) }
    guard meant != nil || decidesRows else { return }
    frame.session.warn(
      at: span, "the dictionary has no key \"\(name)\", so the result is null",
      hint: meant.map { "did you mean \"\($0)\"?" } ?? "give it a default with `nullFill`")
  }
}
