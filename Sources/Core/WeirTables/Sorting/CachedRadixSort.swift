/// Radix sorts of elements that fit the cache, on one thread.
enum CachedRadixSort {
  /// Elements up to which putting one after the other in its place is cheaper than counting.
  private static let insertionMax = 24
  /// Elements up to which a digit has few values: clearing counters costs as much as counting so many elements.
  private static let fewMax = 2048
  private static let fewBits = 8
  private static let manyBits = 10
  /// Elements up to which one digit tells most of them apart; for more, two digits do.
  private static let oneDigitMax = 64

  /// Sorts by the bits of `mask`.
  /// - Parameters:
  ///   - other: room for as many.
  ///   - intoOther: whether the result goes there, or takes the place of `values`.
  @inline(__always)
  static func sort<Element: RadixElement>(
    _ values: UnsafeMutablePointer<Element>, _ other: UnsafeMutablePointer<Element>, _ count: Int, _ mask: UInt64,
    intoOther: Bool
  ) {
    // Not `withUnsafeTemporaryAllocation`: the optimizer ends its closure with a tail call to `memmove` that does not
    // restore the error register, and the caller then crashes.
    let counters = UnsafeMutablePointer<Int>.allocate(capacity: 1 << manyBits)
    defer { counters.deallocate() }
    sortStretch(values, other, count, mask, counters, intoOther)
  }

  private static func sortStretch<Element: RadixElement>(
    _ values: UnsafeMutablePointer<Element>, _ other: UnsafeMutablePointer<Element>, _ count: Int, _ mask: UInt64,
    _ counters: UnsafeMutablePointer<Int>, _ intoOther: Bool
  ) {
    guard count > insertionMax else {
      insert(values, count, mask)
      if intoOther { other.update(from: values, count: count) }
      return
    }
    let differing = RadixDigit.differingBits(from: values[0].radixCode, values, count) & mask
    let bits = differing == 0 ? 0 : 64 - differing.leadingZeroBitCount - differing.trailingZeroBitCount
    // The highest bits of doubles are their exponent, so two small digits would leave most of them tied.
    let width = count > (bits > 32 ? fewMax / 4 : fewMax) ? manyBits : fewBits
    let passes = (bits + width - 1) / width
    // Only the highest digits are sorted when that saves more than one pass; few elements are tied then.
    let highPasses = count > oneDigitMax ? 2 : 1
    let leavesTies = passes > highPasses + 1
    let shift = differing.trailingZeroBitCount + (leavesTies ? bits - highPasses * width : 0)
    // As wide as needed and no wider: 24 bits are three passes of 8 and not two of 10 and one of 4.
    let digitBits = leavesTies || passes == 0 ? width : (bits + passes - 1) / passes
    run(values, other, count, from: shift, bits: digitBits, leavesTies ? highPasses : passes, counters, intoOther)
    guard leavesTies else { return }
    let (sorted, spare) = intoOther ? (other, values) : (values, other)
    sortTies(sorted, spare, count, tiedIn: mask & (UInt64.max << shift), mask, counters)
  }

  /// The least significant digit first.
  @inline(__always)
  private static func run<Element: RadixElement>(
    _ values: UnsafeMutablePointer<Element>, _ other: UnsafeMutablePointer<Element>, _ count: Int, from shift: Int,
    bits: Int, _ passes: Int,
    _ counters: UnsafeMutablePointer<Int>, _ intoOther: Bool
  ) {
    var (from, to) = (values, other)
    for pass in 0..<passes {
      let digit = RadixDigit(shift: shift + pass * bits, bits: min(bits, 64 - shift - pass * bits))
      counters.update(repeating: 0, count: digit.values)
      digit.count(from, count, counters)
      place(counters, digit.values)
      digit.move(from, count, to: to, counters)
      swap(&from, &to)
    }
    let isInOther = passes % 2 == 1
    if isInOther != intoOther { to.update(from: from, count: count) }
  }

  /// Sorts each run of elements that are equal in the bits of `high`.
  @inline(__always)
  private static func sortTies<Element: RadixElement>(
    _ values: UnsafeMutablePointer<Element>, _ other: UnsafeMutablePointer<Element>, _ count: Int, tiedIn high: UInt64,
    _ mask: UInt64, _ counters: UnsafeMutablePointer<Int>
  ) {
    var start = 0
    while start &+ insertionMax < count {
      let first = values[start].radixCode
      var end = start &+ insertionMax
      guard (values[end].radixCode ^ first) & high == 0 else {
        start &+= 1
        continue
      }
      while end < count, (values[end].radixCode ^ first) & high == 0 { end &+= 1 }
      sortStretch(values + start, other + start, end &- start, mask, counters, false)
      start = end
    }
    // One pass sorts all short runs: finding their ends would be as many branches that cannot be predicted.
    insert(values, count, mask)
  }

  /// Turns counts into first places.
  @inline(__always)
  private static func place(_ counters: UnsafeMutablePointer<Int>, _ values: Int) {
    var place = 0
    var value = 0
    while value < values {
      let size = counters[value]
      counters[value] = place
      place &+= size
      value &+= 1
    }
  }

  @inline(__always)
  private static func insert<Element: RadixElement>(
    _ values: UnsafeMutablePointer<Element>, _ count: Int, _ mask: UInt64
  ) {
    var row = 1
    while row < count {
      let element = values[row]
      let code = element.radixCode & mask
      var place = row
      while place > 0, values[place &- 1].radixCode & mask > code {
        values[place] = values[place &- 1]
        place &-= 1
      }
      values[place] = element
      row &+= 1
    }
  }
}
