import Weir

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// A typed function gets a `Date` for a value of any type with a date. It is the instant in a query on time-series
/// tables, and a time in UTC elsewhere.
extension Date: ScalarConvertible, FieldScalar {
  public static var scalarType: String { "TIMESTAMP" }

  /// The milliseconds since 1970.
  public var scalarElement: ScalarElement {
    (Timestamp(self)?.converted(to: .millisecond)).map { .integer($0.count) } ?? .null
  }

  /// Always nil, because an element does not tell the unit of its time.
  public init?(element: ScalarElement) { return nil }
}

/// A typed function gets all digits of a decimal. Its results are rounded to 18 decimal places.
extension Decimal: ScalarConvertible, FieldScalar {
  public static var scalarType: String { "DECIMAL128" }
  public var scalarElement: ScalarElement { isNaN ? .null : .text(description) }

  public init?(element: ScalarElement) {
    switch element {
    case .integer(let integer): self.init(integer)
    // The shortest text of the number has none of the digits that its binary form adds.
    case .number(let number) where number.isFinite: self.init(string: "\(number)")
    default: return nil
    }
  }
}
