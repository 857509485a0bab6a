import WeirSyntax
import WeirTables

/// An argument as far as it is known before a function is called.
package enum KnownArgument: Equatable {
  /// Left out, or NULL.
  case omitted
  case integer(Int)
  case text(String)
  /// A date or time that is not null.
  case time
  case unknown

  init(_ value: borrowing Cell) throws {
    if value.isVoid {
      self = .omitted
    } else if !value.isScalar || value.isNull {
      self = .unknown
    } else if let text = value.stringValue {
      self = .text(text)
    } else if value.elementType.category == .integral {
      self = .integer(Int(try value.asInt64()))
    } else {
      self = value.elementType.isTemporal ? .time : .unknown
    }
  }
}

/// A call that counts from the least value of its input, unless the values of its other arguments fix the origin:
/// `transFreq(day, rule)` does for `"2D"`, and does not for `"1D"`.
struct AnchoredCall {
  /// The part of the query that makes the call.
  let expression: Expression
  let declaration: Builtin
  /// Nil for an argument that cannot be evaluated before the query runs.
  let arguments: [Node?]

  /// The query itself reports an argument that fails.
  func isAnchored(_ frame: Frame) throws -> Bool {
    try frame.tolerating {
      declaration.isAnchored(try arguments.map { try $0.map { try KnownArgument(try $0.eval(frame)) } ?? .unknown })
    } ?? true
  }
}
