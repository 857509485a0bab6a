import WeirTables

/// The forms of objects on the wire. An object begins with its type code and its form.
enum WireForm: UInt8 {
  case scalar, vector, pair, matrix, set, dictionary, table, chart
  case tensor = 10
}

/// The type codes that are not raw values of `ElementType`.
enum WireType {
  static let compressed: UInt8 = 26
  static let dateMinute: UInt8 = 29
  /// Added to the code of the elements of an array vector.
  static let arrayBase: UInt8 = 64
  /// A SYMBOL vector with a dictionary.
  static let codedSymbol: UInt8 = 145

  /// Reverses the bytes of each number in `count` elements.
  static func swapBytes(_ elements: UnsafeMutableRawPointer, count: Int, of type: ElementType) {
    let halves = type == .complex || type == .point || type == .duration ? 2 : 1
    let width = type.storage.width / halves
    for index in 0..<count * halves {
      var number = UnsafeMutableRawBufferPointer(start: elements + index * width, count: width)
      number.reverse()
    }
  }
}

/// A DURATION on the wire: the count in the lower half of a word, the unit in the upper half.
enum WireDuration {
  /// The index is the code of the unit.
  private static let units: [DurationUnit] = [
    .nanosecond, .microsecond, .millisecond, .second, .minute, .hour, .day, .week, .month, .year, .businessDay,
  ]
  private static let null = Int64(UInt32(bitPattern: .min))

  static func encode(_ packed: Int64) -> Int64 {
    guard !packed.isNull else { return null }
    let duration = WeirTables.Duration(packed: packed)
    let unit =
      units.firstIndex(of: duration.unit) ?? duration.description.utf8.suffix(4).reduce(0) { $0 << 8 | Int($1) }
    return Int64(unit) << 32 | Int64(UInt32(bitPattern: duration.count))
  }

  /// - Returns: nil for an unknown unit.
  static func decode(_ word: Int64) -> Int64? {
    let (count, unit) = (Int32(truncatingIfNeeded: word), UInt32(truncatingIfNeeded: word >> 32))
    guard !count.isNull else { return .null }
    if unit < units.count { return WeirTables.Duration(count, units[Int(unit)]).packed }
    let letters = withUnsafeBytes(of: unit.bigEndian) { String(decoding: $0, as: UTF8.self) }
    return WeirTables.Duration(count: count, unitText: letters)?.packed
  }
}
