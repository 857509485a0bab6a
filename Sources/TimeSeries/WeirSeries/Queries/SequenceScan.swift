import WeirHost
import WeirTables

/// The kernels of functions along the rows of partitions. Each gives a value for every row, and marks the rows that
/// the result shows. A null is passed over: the row before is the last one with a value.
struct SequenceScan {
  private let times: Vector
  private let ranges: [Range<Int>]
  /// BOOL, for each row.
  private let shown: Vector

  init(times: Vector, _ ranges: [Range<Int>]) throws {
    (self.times, self.ranges) = (times, ranges)
    shown = try Vector.zeros(.bool, count: times.count)
  }

  var shownRows: [Int] { shown.trueRows }

  /// Calls `step` with each row and the state of its partition.
  /// - Parameter step: gives the value of the row, or nil where it has none to show.
  @inline(__always)
  private func scan<State, Element: VectorElement>(
    _ source: Vector, to type: StoredType, from initial: State, _ step: (inout State, Int) throws -> Element?
  ) throws -> Vector {
    let result = try FixedVector(type.element, count: times.count, scale: type.scale)
    let (target, flags) = (result.raw.assumingMemoryBound(to: Element.self), shown.pointer(Int8.self))
    for range in ranges {
      var state = initial
      for row in range {
        try Interruption.check(atRow: row)
        let value = try step(&state, row)
        target[row] = value ?? .null
        if value != nil { flags[row] = 1 }
      }
    }
    return withExtendedLifetime((source, self)) { result }
  }

  /// `diff`: the first row of a partition is not shown.
  func differences(_ source: Vector, dropsNegative: Bool, showsNull: Bool) throws -> Vector {
    func run<Element: Addend>(_ values: UnsafeMutablePointer<Element>) throws -> Vector {
      try scan(source, to: StoredType(of: source), from: Element?.none) { last, row -> Element? in
        let (value, before) = (values[row], last)
        last = value.isNull ? before ?? .null : value
        guard let before else { return nil }
        let difference = value.isNull || before.isNull ? .null : try value.adding(-before)
        return difference.isNull || (dropsNegative && difference < 0) ? (showsNull ? Element.null : nil) : difference
      }
    }
    return switch source.storage {
    case .int64: try run(source.pointer(Int64.self))
    case .double: try run(source.pointer(Double.self))
    default: try run(source.pointer(Int128.self))
    }
  }

  /// `csum`
  func sums(_ source: Vector) throws -> Vector {
    func run<Element: Addend>(_ values: UnsafeMutablePointer<Element>) throws -> Vector {
      try scan(source, to: StoredType(of: source), from: Element.zero) { total, row -> Element? in
        guard !values[row].isNull else { return nil }
        total = try total.adding(values[row])
        return total
      }
    }
    return switch source.storage {
    case .int64: try run(source.pointer(Int64.self))
    case .double: try run(source.pointer(Double.self))
    default: try run(source.pointer(Int128.self))
    }
  }

  /// `derivative`: the change in a unit of ticks.
  /// - Parameter unit: gives the unit of a row; nil where its change is null.
  func derivatives(_ source: Vector, dropsNegative: Bool, unit: (_ row: Int) -> Int64?) throws -> Vector {
    let changes = try SequenceScan(times: times, ranges).differences(
      source, dropsNegative: dropsNegative, showsNull: true
    )
    .reals()
    let (values, ticks) = (changes.pointer(Double.self), times.pointer(Int64.self))
    return try scan(changes, to: StoredType(.double), from: Int64(0)) { last, row -> Double? in
      if values[row].isNull, source.isNull(at: row) { return nil }
      defer { last = ticks[row] }
      if values[row].isNull || ticks[row] == last { return nil }
      return unit(row).map { values[row] / (Double(ticks[row] &- last) / Double($0)) } ?? .null
    }
  }

  /// `mavg` of a DOUBLE column. Each window is added up by itself, so that no rounding error is carried along.
  func averages(_ source: Vector, length: Int) throws -> Vector {
    let values = source.pointer(Double.self)
    var recent = [Double](repeating: 0, count: 2 * length)
    return try scan(source, to: StoredType(.double), from: 0) { count, row -> Double? in
      guard !values[row].isNull else { return nil }
      // A ring that is stored twice has each window in one piece.
      let slot = count % length
      (recent[slot], recent[slot + length]) = (values[row], values[row])
      count += 1
      return count < length ? nil : (slot + 1...slot + length).reduce(0) { $0 + recent[$1] } / Double(length)
    }
  }

  /// For how many rows a condition has held, or with a unit for how long; -1 where it does not hold.
  func streaks(_ condition: Vector, unit: Int64?) throws -> Vector {
    let (flags, ticks) = (condition.pointer(Int64.self), times.pointer(Int64.self))
    return try scan(condition, to: StoredType(.long), from: (count: Int64(0), start: Int64(0))) {
      streak, row -> Int64? in
      if flags[row].isNull { return Int64.null }
      streak = flags[row] == 0 ? (0, 0) : (streak.count + 1, streak.count == 0 ? ticks[row] : streak.start)
      return flags[row] == 0 ? -1 : unit.map { (ticks[row] &- streak.start) / $0 } ?? streak.count
    }
  }

  /// `lag`, `lead`
  /// - Parameter missing: the one value for rows without such a neighbour.
  func shifted(_ source: Vector, by distance: Int, else missing: Vector) throws -> Vector {
    let rows = [Int].build(source.count) { rows in
      for range in ranges {
        for row in range { rows[row] = range.contains(row + distance) ? row + distance : source.count }
      }
    }
    shown.pointer(Int8.self).update(repeating: 1, count: shown.count)
    return try Vector.concatenated([source, missing]).gather(rows)
  }

  /// `fill_forward`
  func filledForward(_ source: Vector) throws -> Vector {
    shown.pointer(Int8.self).update(repeating: 1, count: shown.count)
    return try source.gather(
      GapFiller(count: source.count, series: ranges, isMissing: source.isNull).rows(from: .previous))
  }
}

/// An integer, a real, or the units of a decimal.
private protocol Addend: VectorElement, SignedNumeric, Comparable {
  func adding(_ other: Self) throws -> Self
}

extension Int64: Addend {
  fileprivate func adding(_ other: Int64) -> Int64 { self &+ other }
}

extension Double: Addend {
  fileprivate func adding(_ other: Double) -> Double { self + other }
}

extension Int128: Addend {
  fileprivate func adding(_ other: Int128) throws -> Int128 {
    let sum = DecimalValue.sum(self, other)
    guard sum.magnitude < DecimalValue.unitsEnd.magnitude else { throw KernelError(.overflow, "Decimal math overflow") }
    return sum
  }
}
