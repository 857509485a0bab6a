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

  /// A number with a fraction or an exponent and up to 19 significant digits, as programs print a double in full. Nil
  /// for a code such as `01.5`, and unless it is an integer divided by a power of ten up to 27.
  @inline(never)
  static func longFraction(_ start: UnsafePointer<UInt8>) -> (value: Double, end: UnsafePointer<UInt8>)? {
    let isNegative: Bool = start.pointee == UInt8(ascii: "-")
    var position: UnsafePointer<UInt8> = isNegative ? start + 1 : start
    guard position.pointee &- 48 <= 9, !isCode(position) else { return nil }
    var mantissa: UInt64 = 0
    var point: UnsafePointer<UInt8>?
    while true {
      let digit: UInt8 = position.pointee &- 48
      if digit <= 9 {
        guard mantissa < 1_000_000_000_000_000_000 else { return nil }
        mantissa = mantissa &* 10 &+ UInt64(digit)
      } else {
        guard point == nil, position.pointee == UInt8(ascii: ".") else { break }
        point = position + 1
      }
      position += 1
    }
    var power: Int = position - (point ?? position)
    if position.pointee | 32 == UInt8(ascii: "e") {
      let hasPlus: Bool = position[1] == UInt8(ascii: "+") && position[2] &- 48 <= 9
      guard let (exponent, end) = integer(position + (hasPlus ? 2 : 1)), exponent.magnitude < 100 else { return nil }
      power -= Int(exponent)
      position = end
    } else if point == nil {
      return nil
    }
    guard power >= 0, power < powersOfFive.count else { return nil }
    guard mantissa > 0 else { return (isNegative ? -0.0 : 0.0, position) }
    // The quotient has 63 or 64 bits. With a last bit for the remainder, it rounds as the exact value does.
    let five: UInt64 = powersOfFive[power]
    let dividend: UInt64 = mantissa &<< mantissa.leadingZeroBitCount
    let (quotient, rest) = (five &<< five.leadingZeroBitCount).dividingFullWidth((dividend >> 1, dividend << 63))
    let exponent: Int = five.leadingZeroBitCount - mantissa.leadingZeroBitCount - 63 - power
    let value: Double = Double(quotient | min(rest, 1)) * Double(bitPattern: UInt64(1023 + exponent) << 52)
    return (isNegative ? -value : value, position)
  }

  private static let powersOfFive: [UInt64] = (1...27).reduce(into: [1]) { $0.append($0[$1 - 1] * 5) }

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
