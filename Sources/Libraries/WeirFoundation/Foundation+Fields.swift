import Weir

#if canImport(FoundationEssentials)
  import FoundationEssentials
#else
  import Foundation
#endif

/// A time-series table stores and returns the instant of a `Date`. The script language gets its local time in the
/// session's time zone: as a parameter or a new column it is a TIMESTAMP, which counts milliseconds. A column of a
/// finer unit gets its microseconds, and is compared with them.
extension Date: FieldConvertible {
  public static var fieldType: ValueType? { .timestamp }

  public var field: Field {
    get throws {
      guard var time = Timestamp(self) else { throw WeirError(.range, "the date is out of the range of TIMESTAMP") }
      time.offsetSeconds = 0
      return .timestamp(time)
    }
  }

  public init?(field: Field) {
    guard case .timestamp(let time) = field else { return nil }
    self.init(time.inUTC ?? time)
  }

  /// The instant at which a clock in UTC shows the timestamp.
  public init(_ time: Timestamp) {
    let (seconds, rest) = time.nanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
    self.init(timeIntervalSince1970: Double(seconds) + Double(rest) / 1e9)
  }
}

extension Timestamp {
  /// The time in UTC, rounded to microseconds, which a `Date` holds exactly. Before 1678 and after 2261 it counts
  /// milliseconds. Nil for a date beyond these too.
  public init?(_ date: Date) {
    let seconds = date.timeIntervalSince1970
    if abs(seconds) < 9.2e9 {
      self.init(Int64((seconds * 1e6).rounded()) * 1000, .nanosecond)
    } else if let milliseconds = Int64(exactly: (seconds * 1e3).rounded()) {
      self.init(milliseconds, .millisecond)
    } else {
      return nil
    }
  }
}

/// NaN is null.
extension Decimal: FieldConvertible {
  public static var fieldType: ValueType? { .decimal128 }

  public var field: Field {
    get throws {
      if isNaN { return .null }
      guard let number = FixedDecimal(description) else {
        throw WeirError(.range, "\(self) is out of the range of DECIMAL128")
      }
      return .decimal(number)
    }
  }

  public init?(field: Field) {
    guard let number = FixedDecimal(field: field) else { return nil }
    self.init(string: number.description)
  }
}

extension Data: FieldConvertible {
  public static var fieldType: ValueType? { .blob }
  public var field: Field { .bytes([UInt8](self)) }

  public init?(field: Field) {
    guard let bytes = [UInt8](field: field) else { return nil }
    self.init(bytes)
  }
}

extension URL: FieldConvertible {
  public static var fieldType: ValueType? { .string }
  public var field: Field { .text(absoluteString) }

  public init?(field: Field) {
    guard let text = String(field: field), !text.isEmpty else { return nil }
    self.init(string: text)
  }
}

/// The UUID of zeros is null.
extension UUID: FieldConvertible {
  public static var fieldType: ValueType? { .uuid }
  public var field: Field { .text(uuidString.lowercased()) }

  public init?(field: Field) {
    guard let text = String(field: field) else { return nil }
    self.init(uuidString: text)
  }
}
