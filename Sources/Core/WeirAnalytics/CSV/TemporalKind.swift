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
  /// - Returns: `shiftedRow` is the first row with an offset other than zero.
  package static func column(of strings: Vector) throws -> (values: Vector, shiftedRow: Int?)? {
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
    return kind == .empty ? nil : (try strings.cast(to: kind.type), shiftedRow)
  }
}
