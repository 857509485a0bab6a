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

  package init(_ value: borrowing Cell) throws {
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
