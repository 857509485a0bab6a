import CKernels
import WeirTables

/// Numbers read straight from the bytes of a text. Each function answers where the number ends; the caller checks that
/// a cell ends there.
package enum NumberScan {
  /// An integer of up to 19 digits; nil when there is none, or its magnitude exceeds a LONG.
  @inline(__always)
  package static func integer(_ start: UnsafePointer<UInt8>) -> (value: Int64, end: UnsafePointer<UInt8>)? {
    var position = start
    let isNegative = position.pointee == UInt8(ascii: "-")
    if isNegative { position += 1 }
    let first = position
    var value: Int64 = 0
    var digit = position.pointee &- 48
    while digit <= 9 {
      value = value &* 10 &+ Int64(digit)
      position += 1
      digit = position.pointee &- 48
    }
    // One comparison for 1 to 19. So many digits stay below 2^64, and show an overflow in the sign.
    guard UInt(bitPattern: position - first - 1) < 19, value >= 0 else { return nil }
    return (isNegative ? 0 &- value : value, position)
  }

  /// Whether digits begin with a zero that no number needs, as in the code `000001`.
  @inline(__always)
  static func isCode(_ start: UnsafePointer<UInt8>) -> Bool {
    start.pointee == UInt8(ascii: "0") && start[1] &- 48 <= 9
  }

  /// A decimal number whose nearest double one multiplication or division finds (Clinger 1990): digits below 2^53 and a
  /// power of ten up to 22. Nil for the rest, which `strtod` reads.
  @inline(__always)
  package static func double(
    _ start: UnsafePointer<UInt8>, _ powers: UnsafePointer<Double>
  ) -> (value: Double, end: UnsafePointer<UInt8>)? {
    var position = start
    let isNegative = position.pointee == UInt8(ascii: "-")
    if isNegative { position += 1 }
    let first = position
    var mantissa: UInt64 = 0
    var digit = position.pointee &- 48
    while digit <= 9 {
      mantissa = mantissa &* 10 &+ UInt64(digit)
      position += 1
      digit = position.pointee &- 48
    }
    var digits = position - first
    var behindPoint = 0
    if position.pointee == UInt8(ascii: ".") {
      position += 1
      let point = position
      digit = position.pointee &- 48
      while digit <= 9 {
        mantissa = mantissa &* 10 &+ UInt64(digit)
        position += 1
        digit = position.pointee &- 48
      }
      behindPoint = position - point
      digits += behindPoint
    }
    // 19 digits cannot have wrapped around.
    guard digits > 0, digits <= 19, mantissa < 1 << 53, behindPoint <= 22 else { return nil }
    let value = Double(Int64(bitPattern: mantissa)) / powers[behindPoint]
    return (isNegative ? -value : value, position)
  }

  /// 1, 10, … 1e22: the powers that a double holds exactly.
  package static let powersOfTen: [Double] = (0...22).map { pow(10, Double($0)) }

  /// Any number, rounded to the nearest double; nil for a text that is none.
  package static func slowDouble(_ bytes: UnsafeBufferPointer<UInt8>) -> Double? {
    let count = bytes.count
    guard count > 0, count <= digitsMax else { return nil }
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: count + 1) { copy -> Double? in
      for index in 0..<count { copy[index] = CChar(bitPattern: bytes[index]) }
      copy[count] = 0
      guard let start = copy.baseAddress else { return nil }
      var end: UnsafeMutablePointer<CChar>?
      let value = strtod(start, &end)
      guard end == start + count, !value.isNaN else { return nil }
      return value
    }
  }

  /// A double has up to 1,074 digits behind the point, and 309 before it.
  private static let digitsMax = 1 << 11
}
