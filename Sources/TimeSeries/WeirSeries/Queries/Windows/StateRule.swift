import WeirTables

/// `state_window(a, b) extend(n) zeroth_state(…)`: consecutive rows with one state form a window.
///
/// A state is one word. Several keys are joined into a text (`joined`). A row whose keys are all null has no state: it
/// belongs to a window that encloses it, and otherwise `side` decides. A row with some null keys joins a neighbour
/// whose other keys are equal.
struct StateRule {
  /// The window that gets the time between two windows, and the rows in it.
  enum Extension: Int {
    case none, previous, next
  }

  let input: Int
  let keyCount: Int
  let side: Extension
  /// For each key the value of the windows that are left out; nil for any value. Empty if all windows are shown.
  let zeroth: [Scalar?]
  /// False for statements of format 2, where a row without a state belongs to no window.
  let countsNullRows: Bool

  /// The state of a row with several keys, each a text or null.
  static func joined(_ keys: [Scalar]) -> Scalar {
    if keys.allSatisfy(\.isNull) { return .null }
    return .text(keys.map { key in key.letters.map { "\($0.utf8.count):\($0)" } ?? "-" }.joined())
  }

  /// The keys of a state: texts or nulls if there are several.
  func keys(of state: Word, _ program: PartitionProgram) -> [Scalar] {
    let value = program.inputs[input].scalar(state, program.pool)
    guard keyCount > 1 else { return [value] }
    var rest = Array((value.letters ?? "").utf8)[...]
    return (0..<keyCount).map { _ in
      let digits = rest.prefix { $0 != UInt8(ascii: ":") && $0 != UInt8(ascii: "-") }
      rest = rest.dropFirst(digits.count + 1)
      guard let count = Int(String(decoding: digits, as: UTF8.self)) else { return .null }
      defer { rest = rest.dropFirst(count) }
      return .text(String(decoding: rest.prefix(count), as: UTF8.self))
    }
  }

  /// One of these keys in the form of its expression.
  static func value(_ key: Scalar, as form: ValueForm) -> Scalar {
    guard form != .text, let text = key.letters else { return key }
    return Int128(text).map { Scalar(whole: $0) } ?? .null
  }

  /// The state of a window after it has taken in a row; nil if the row begins a new window.
  @inline(__always)
  func state(of window: Word, with row: Word, _ program: PartitionProgram) -> Word? {
    window == row ? window : keyCount == 1 ? nil : merged(window, row, program)
  }

  private func merged(_ window: Word, _ row: Word, _ program: PartitionProgram) -> Word? {
    var merged: [Scalar] = []
    for (known, new) in zip(keys(of: window, program), keys(of: row, program)) {
      // Rows with a null key join only the window on the side that is extended.
      guard known == new || (new.isNull && side != .next) || (known.isNull && side != .previous) else { return nil }
      merged.append(known.isNull ? new : known)
    }
    return program.inputs[input].word(StateRule.joined(merged), program.pool)
  }

  func isZeroth(_ state: Word, _ program: PartitionProgram) -> Bool {
    !zeroth.isEmpty && zip(zeroth, keys(of: state, program)).allSatisfy { $0 == nil || ($0 == $1 && !$1.isNull) }
  }
}
