/// One element of a column, as a typed function of the host program gets or gives it.
///
/// ```swift
/// if case .number(let number) = 2.5.scalarElement { print(number) }
/// ```
public enum ScalarElement: Sendable {
  case null
  case bool(Bool)
  /// An integer, or a time in the unit of its type.
  case integer(Int64)
  case number(Double)
  case text(String)
}

/// A parameter or result type of a typed function: `Double`, `Int`, `Bool`, `String`, or an optional of them. The
/// product `WeirFoundation` adds `Date` and `Decimal`.
///
/// ```swift
/// try session.register("half") { (number: Double) in number / 2 }
/// ```
public protocol ScalarConvertible: Sendable {
  /// The type of a column of results, as the language names it.
  static var scalarType: String { get }
  /// Nil when the element has another type, and for null unless this type is optional.
  init?(element: ScalarElement)
  var scalarElement: ScalarElement { get }
}

/// A type of typed functions that a `ScalarElement` cannot describe, because it has a unit or a scale.
package protocol FieldScalar: FieldConvertible {}

extension Optional: FieldScalar where Wrapped: FieldScalar {}

extension Double: ScalarConvertible {
  public static var scalarType: String { "DOUBLE" }
  public var scalarElement: ScalarElement { isNaN ? .null : .number(self) }

  public init?(element: ScalarElement) {
    switch element {
    case .number(let number): self = number
    case .integer(let integer): self = Double(integer)
    default: return nil
    }
  }
}

extension Int: ScalarConvertible {
  public static var scalarType: String { "LONG" }
  public var scalarElement: ScalarElement { .integer(Int64(self)) }

  public init?(element: ScalarElement) {
    guard case .integer(let integer) = element else { return nil }
    self = Int(integer)
  }
}

extension Bool: ScalarConvertible {
  public static var scalarType: String { "BOOL" }
  public var scalarElement: ScalarElement { .bool(self) }

  public init?(element: ScalarElement) {
    guard case .bool(let flag) = element else { return nil }
    self = flag
  }
}

extension String: ScalarConvertible {
  public static var scalarType: String { "STRING" }
  public var scalarElement: ScalarElement { .text(self) }

  public init?(element: ScalarElement) {
    guard case .text(let text) = element else { return nil }
    self = text
  }
}

extension Optional: ScalarConvertible where Wrapped: ScalarConvertible {
  public static var scalarType: String { Wrapped.scalarType }
  public var scalarElement: ScalarElement { self?.scalarElement ?? .null }

  public init?(element: ScalarElement) {
    if case .null = element {
      self = .none
    } else if let value = Wrapped(element: element) {
      self = .some(value)
    } else {
      return nil
    }
  }
}
