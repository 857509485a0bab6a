import WeirTables

/// A sum of doubles in two parts, which together have twice the digits of one.
///
/// Where the addends differ by less than a factor of 2^40, the order in which they come does not change the result, and
/// one that is taken out again leaves no trace.
struct RealSum: BitwiseCopyable {
  private var high = 0.0
  private var low = 0.0
  private var smallestExponent = Int16.max
  private var largestExponent = Int16.min

  init() {}

  /// The sum as it is saved.
  var words: [Word] {
    [Word(bitPattern: high.bitPattern), Word(bitPattern: low.bitPattern), Word(smallestExponent), Word(largestExponent)]
  }

  init(_ words: [Word], at index: Int) {
    high = Double(bitPattern: UInt64(bitPattern: words[index]))
    low = Double(bitPattern: UInt64(bitPattern: words[index + 1]))
    smallestExponent = Int16(clamping: words[index + 2])
    largestExponent = Int16(clamping: words[index + 3])
  }

  @inline(__always)
  mutating func add(_ value: Double) {
    add(value, rest: 0)
    guard value != 0, value.isFinite else { return }
    let exponent = Int16(truncatingIfNeeded: Int(value.exponent))
    if exponent < smallestExponent { smallestExponent = exponent }
    if exponent > largestExponent { largestExponent = exponent }
  }

  /// Takes a value out again.
  /// - Returns: false where that cannot be done.
  mutating func remove(_ value: Double) -> Bool {
    guard value.isFinite, high.isFinite else { return false }
    add(-value, rest: 0)
    return true
  }

  /// The same for a square.
  mutating func removeSquare(_ value: Double) -> Bool {
    let square = value * value
    guard square.isFinite, high.isFinite else { return false }
    add(-square, rest: -(-square).addingProduct(value, value))
    return true
  }

  mutating func merge(_ other: RealSum) {
    add(other.high, rest: other.low)
    smallestExponent = min(smallestExponent, other.smallestExponent)
    largestExponent = max(largestExponent, other.largestExponent)
  }

  /// Adds the square, with all its digits.
  @inline(__always)
  mutating func addSquare(_ value: Double) {
    let square = value * value
    add(square, rest: (-square).addingProduct(value, value))
  }

  @inline(__always)
  private mutating func add(_ value: Double, rest: Double) {
    let sum = high + value
    let part = sum - high
    let error = (high - (sum - part)) + (value - part)
    let tail = low + error + rest
    let next = sum + tail
    low = next.isFinite ? tail - (next - sum) : 0
    high = next
  }

  /// Nil where the sum is no number.
  var value: Double? { (high + low).isFinite ? high + low : nil }

  /// The sum less `other`, in one rounding.
  func difference(to other: RealSum) -> Double { (high - other.high) + (low - other.low) }

  /// The sum times itself, divided by a number.
  func squared(dividedBy count: Double) -> RealSum {
    var result = RealSum()
    let square = high * high
    let rest = (-square).addingProduct(high, high) + 2 * high * low
    let quotient = square / count
    result.high = quotient
    result.low = (square.addingProduct(-quotient, count) + rest) / count
    return result
  }

  /// Whether the order of the addends may show in the result.
  var dependsOnOrder: Bool { Int(largestExponent) - Int(smallestExponent) > 40 }

  mutating func addProduct(_ left: Double, _ right: Double) {
    let product: Double = left * right
    add(product, rest: (-product).addingProduct(left, right))
  }

  mutating func addProduct(of sum: RealSum, _ factor: Double) {
    addProduct(sum.high, factor)
    addProduct(sum.low, factor)
  }
}
