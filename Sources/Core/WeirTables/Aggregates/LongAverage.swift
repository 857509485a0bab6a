/// The average of LONGs whose sum may need more than 64 bits: both halves of the values are summed by themselves.
struct LongAverage: AggregateState {
  private var low: UInt64 = 0
  private var high: Int64 = 0
  private var count = 0

  @inline(__always)
  mutating func add(_ value: Int64) {
    low &+= UInt64(UInt32(truncatingIfNeeded: value))
    high &+= value >> 32
    count &+= 1
  }

  @inline(__always)
  mutating func merge(_ later: LongAverage) {
    low &+= later.low
    high &+= later.high
    count &+= later.count
  }

  var average: Double {
    count == 0 ? .null : DecimalScale.double(Int128(high) << 32 + Int128(low), scale: 0) / Double(count)
  }
}
