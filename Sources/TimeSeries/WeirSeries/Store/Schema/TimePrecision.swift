import WeirHost
import WeirTables

/// The tick of every timestamp in a database.
package enum TimePrecision: String, Sendable, Comparable {
  case milliseconds = "ms"
  case microseconds = "us"
  case nanoseconds = "ns"

  package var ticksPerSecond: Int64 {
    switch self {
    case .milliseconds: 1_000
    case .microseconds: 1_000_000
    case .nanoseconds: 1_000_000_000
    }
  }

  /// A finer precision is the greater one.
  package static func < (left: TimePrecision, right: TimePrecision) -> Bool {
    left.ticksPerSecond < right.ticksPerSecond
  }

  /// The longest `keep` that TDengine accepts.
  package var keepDaysMax: Int { self == .nanoseconds ? 106_580 : 365_000 }

  var nanosecondsPerTick: Int64 { 1_000_000_000 / ticksPerSecond }
  var ticksPerDay: Int64 { 86_400 * ticksPerSecond }

  /// The type of a column of timestamps. Columns have no microseconds: those are kept as nanoseconds.
  var storage: ElementType { self == .milliseconds ? .timestamp : .nanotimestamp }

  /// Units of `storage` in a tick.
  var unitsPerTick: Int64 { self == .microseconds ? 1_000 : 1 }

  /// The last timestamp that a column can hold. Nanoseconds end with the year 2199, so that a window behind the last
  /// one can still be counted.
  var ticksMax: Int64 { self == .nanoseconds ? 7_258_118_400_000_000_000 : Int64.max / nanosecondsPerTick }

  /// The longest length of time that a statement can name.
  var spanMax: Int64 { self == .nanoseconds ? 1_500_000_000_000_000_000 : Int64.max / 4 }

  /// The same in months, and ten thousand years at most.
  var monthsMax: Int64 { min(spanMax / (31 * ticksPerDay), 120_000) }

  /// Reads a timestamp as a statement does; nil for any other text.
  package func ticks(ofText text: String, in zone: TimeZone) -> Int64? {
    SeriesClock(precision: self, zone: zone).ticks(ofText: text)
  }

  func ticks(ofNanoseconds nanoseconds: Int64) -> Int64 {
    TemporalConversion.floorDivide(nanoseconds, nanosecondsPerTick)
  }

  /// Ticks of another precision in this one. Finer digits are cut off.
  /// - Throws: `.range` for a time that this precision cannot hold.
  func ticks(_ values: Vector, of other: TimePrecision) throws -> Vector {
    guard other != self else { return values }
    let factor = max(self, other).ticksPerSecond / min(self, other).ticksPerSecond
    var fits = true
    let result = try values.transformed(to: .long) { (tick: Int64) -> Int64 in
      if tick.isNull { return tick }
      if other > self { return TemporalConversion.floorDivide(tick, factor) }
      if tick.magnitude > ticksMax / factor { fits = false }
      return tick &* factor
    }
    guard fits else { throw KernelError.range("a timestamp is out of the range of the precision '\(rawValue)'") }
    return result
  }

  /// A stored column as ticks, in a vector of LONG.
  func ticks(of column: Vector) throws -> Vector { try scaled(column.longs()) { $0 / unitsPerTick } }

  /// Ticks as a column of `storage`.
  func stored(_ ticks: Vector) throws -> Vector {
    let units = try scaled(ticks.longs()) { $0 &* unitsPerTick }
    return (units as? FixedVector)?.reinterpreted(as: storage) ?? units
  }

  func stored(_ tick: Int64) -> Int64 { tick.isNull ? .null : tick &* unitsPerTick }

  private func scaled(_ values: FixedVector, _ scale: (Int64) -> Int64) throws -> Vector {
    guard unitsPerTick != 1 else { return values }
    let result = try FixedVector(.long, count: values.count)
    let (source, target) = (values.pointer(Int64.self), result.pointer(Int64.self))
    for row in 0..<values.count { target[row] = source[row].isNull ? .null : scale(source[row]) }
    return result
  }
}
