import WeirHost
import WeirTables

/// Tells a date or time by its text, as `loadText` does.
package enum TemporalKind {
  /// The value that `text` means, or nil when it is no date or time. Digits alone are none: they are a number as well.
  /// A time with an offset is none, because the value would lose the offset.
  package static func value(of text: String) -> Cell? {
    var text = text
    text.makeContiguousUTF8()
    return text.utf8.span.withUnsafeBufferPointer { bytes -> Cell? in
      switch CellKind(bytes) {
      case .empty, .boolean, .integer, .long, .floating, .digitDate, .text: return nil
      case .date: return LooseDate.parse(bytes).map { .integer($0, .date) }
      case _ where TemporalParser.offsetSeconds(in: bytes) != nil: return nil
      case let kind: return TemporalParser.parse(bytes, as: kind.type).map { .integer($0, kind.type) }
      }
    }
  }

  /// Whether a text is a date and time with an offset from UTC other than zero.
  static func isShifted(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    bytes.suffix(6).contains { $0 == UInt8(ascii: "+") || $0 == UInt8(ascii: "-") }
      && TemporalParser.offsetSeconds(in: bytes) ?? 0 != 0
  }

  /// Converts a STRING column whose cells are all dates or timestamps with a year of four digits; nil for any other.
  /// - Parameter zone: timestamps with an offset become its wall clock; nil for UTC.
  /// - Returns: `shiftedRow` is the first row that is converted to UTC for lack of a zone.
  package static func column(of strings: Vector, zone: TimeZone? = nil) throws -> (values: Vector, shiftedRow: Int?)? {
    guard strings.type == .string, let strings = strings as? StringVector else { return nil }
    var kind = CellKind.empty
    var shiftedRow: Int?
    for row in 0..<strings.count where !strings.isNull(at: row) {
      try Interruption.check(atRow: row)
      let bytes = strings.bytes(at: row)
      kind = kind.joined(CellKind(bytes))
      guard bytes.count >= 10, kind.type.hasDate else { return nil }
      if shiftedRow == nil, isShifted(bytes) { shiftedRow = row }
    }
    return kind == .empty ? nil : (try times(strings, as: kind.type, in: zone), zone == nil ? shiftedRow : nil)
  }

  /// Parses strings as a temporal type; null for one that does not parse.
  package static func times(_ strings: StringVector, as type: ElementType, in zone: TimeZone?) throws -> Vector {
    let plain = try strings.cast(to: type)
    guard let zone else { return plain }
    let values = try Vector.empty(type, capacity: strings.count)
    for row in 0..<strings.count {
      try Interruption.check(atRow: row)
      let value = TemporalParser.parse(strings.bytes(at: row), as: type, zone: zone)
      if let value, value != .null {
        try values.append(.integer(value, type))
      } else {
        try values.append(plain.cell(at: row))
      }
    }
    return values
  }
}
