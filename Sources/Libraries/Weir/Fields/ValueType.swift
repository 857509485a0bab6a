import WeirTables

/// The type of a scalar, or of the elements of a collection. Raw values are the numbers that scripts see.
///
/// ```swift
/// if try session.evaluate("now()")?.valueType == .timestamp { print("milliseconds") }
/// ```
public enum ValueType: UInt8, Sendable, CaseIterable, CustomStringConvertible {
  case void, bool, char, short, int, long
  case date, month, time, minute, second, datetime, timestamp, nanotime, nanotimestamp
  case float, double, symbol, string, uuid, function, handle, code, dataSource, resource, any
  case dateHour = 28
  case ipAddress = 30
  case int128, blob
  case complex = 34
  case point, duration, decimal32, decimal64, decimal128, object

  init(_ type: ElementType) { self = ValueType(rawValue: type.rawValue) ?? .any }

  var elementType: ElementType { ElementType(rawValue: rawValue) ?? .any }

  /// The name in the language, such as `TIMESTAMP`.
  public var description: String { elementType.name }
}

extension Value {
  /// `type` for a `switch`. Of an array vector it is the type of the elements in its rows.
  public var valueType: ValueType { ValueType((form == .other ? inspected : content).elementType) }

  /// Whether this is a vector with a list in each row, such as `DOUBLE[]`.
  public var isArrayVector: Bool { content.vector?.storage == .array }
}
