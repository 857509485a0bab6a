import WeirTables

/// Writes temporal values in the extended format of ISO 8601, without a zone: `2024-03-15T09:30:00`.
package enum ISOTimes {
  /// Writes the text into a buffer of `TemporalText.bytesMax` bytes, and returns its length.
  static func write(_ value: Int64, _ type: ElementType, to bytes: UnsafeMutableBufferPointer<UInt8>) -> Int {
    // Few programs read an hour without its minutes.
    if type == .dateHour { return write(value * 3600, .datetime, to: bytes) }
    let count: Int = TemporalText.write(value, type, to: bytes)
    for index in 0..<count {
      if bytes[index] == UInt8(ascii: ":") { break }
      if bytes[index] == UInt8(ascii: ".") { bytes[index] = UInt8(ascii: "-") }
    }
    return type == .month || type == .minute ? count - 1 : count
  }

  /// The text of a temporal scalar; nil for a null and for any other value.
  package static func text(_ value: borrowing Cell) -> String? {
    guard value.heapKind == nil, value.elementType.isTemporal, !value.isNull else { return nil }
    let raw: Int64 = value.rawInteger
    let type: ElementType = value.elementType
    return String(unsafeUninitializedCapacity: TemporalText.bytesMax) { write(raw, type, to: $0) }
  }

  /// A tuple with strings for its temporal scalars; any other column as it is.
  package static func replaced(inTuple column: Vector) -> Vector {
    guard column.storage == .any else { return column }
    let result = AnyVector(capacity: column.count)
    for row in 0..<column.count {
      if let text = text(column.cell(at: row)) { result.push(.string(text)) } else { result.push(column.cell(at: row)) }
    }
    return result
  }
}
