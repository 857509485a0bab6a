import WeirSyntax
import WeirTables

/// What windows without rows get.
struct GapFill {
  let mode: FillClause.Mode
  /// The values of `value` or of `surround`, in the order of the items that take one.
  let values: [Scalar]
  /// `surround(10s, 0)`: the distance beyond which a row gets one of `values`.
  var reach: Int64?
  /// Whether `linear` gives values to timestamps too.
  var interpolatesTimes = false

  var isForced: Bool { mode == .forcedNull || mode == .forcedValue }

  /// The value of the clause for one of the items that take one.
  func value(_ index: Int, as form: ValueForm, _ clock: SeriesClock) -> Scalar {
    index < values.count ? values[index].converted(to: form, clock) : .null
  }

  /// Puts values into the rows of windows that have none.
  /// - Parameters:
  ///   - columns: of the items.
  ///   - isEmpty: for each row whether its window has no rows.
  ///   - times: of each row.
  ///   - parts: rows of one partition each, in the order of their time.
  ///   - fillsNulls: whether the null of a window with rows is a gap too. `linear` leaves it in any case.
  func apply(
    to columns: inout [Vector], _ items: [(type: DataType, isFilled: Bool)], isEmpty: [Bool], times: [Int64],
    parts: [Range<Int>], fillsNulls: Bool = false, _ clock: SeriesClock
  ) throws {
    let fillsNulls = fillsNulls && ![.none, .null, .forcedNull, .linear].contains(mode)
    guard fillsNulls || isEmpty.contains(true) else { return }
    let filler = try GapFiller(count: isEmpty.count, series: parts) { isEmpty[$0] }
    let rows = rows(filler, times, given: isEmpty.count)
    for (position, index) in items.indices.filter({ items[$0].isFilled }).enumerated() {
      let (form, own) = (items[index].type.form, columns[index])
      var rows = rows
      if fillsNulls, own.hasNull {
        let gaps = try GapFiller(count: isEmpty.count, series: parts) { isEmpty[$0] || own.isNull(at: $0) }
        rows = self.rows(gaps, times, given: isEmpty.count)
      }
      let column = try Vector.concatenated([own, .of([value(position, as: form, clock)], form)]).gather(rows)
      let isOnLine = mode == .linear && form != .boolean
      columns[index] = isOnLine ? try interpolated(column, filler, times, form, clock) : column
    }
  }

  /// For each row the one whose value it shows.
  /// - Parameter given: the row that stands for the value of the clause.
  private func rows(_ filler: GapFiller, _ times: [Int64], given: Int) -> [Int] {
    switch mode {
    case .none, .null, .forcedNull, .linear: filler.rows { _, _ in -1 }
    case .value, .forcedValue: filler.rows { _, _ in given }
    case .near: filler.rows(from: .nearest, times: times)
    case .previous, .next:
      filler.rows(from: mode == .next ? .next : .previous, times: times, reach: reach ?? .max, beyond: given)
    }
  }

  private func interpolated(
    _ column: Vector, _ filler: GapFiller, _ times: [Int64], _ form: ValueForm, _ clock: SeriesClock
  ) throws -> Vector {
    var (rows, values): ([Int], [Scalar]) = ([], [])
    filler.forEachEnclosed { row, before, after in
      rows.append(row)
      let ends = ((times[before], Scalar(column, at: before)), (times[after], Scalar(column, at: after)))
      if form == .time, interpolatesTimes, case (.integer(let first), .integer(let last)) = (ends.0.1, ends.1.1) {
        let rise: Int128 = (Int128(last) - Int128(first)) * Int128(times[row] - times[before])
        return values.append(.integer(Int64(Int128(first) + rise / Int128(times[after] - times[before]))))
      }
      values.append(GapFill.between(ends.0, ends.1, at: times[row], form, clock))
    }
    return try column.replacing(rows, with: try Vector.of(values, form))
  }

  /// The value on the line between two points; whole numbers are cut towards zero, and a truth value holds if both do.
  static func between(
    _ left: (time: Int64, value: Scalar), _ right: (time: Int64, value: Scalar), at time: Int64, _ form: ValueForm,
    _ clock: SeriesClock
  ) -> Scalar {
    if form == .boolean, case (.integer(let first), .integer(let last)) = (left.value, right.value) {
      return .integer(min(first, last))
    }
    guard form.isInteger || form.isFractional, let first = left.value.number, let last = right.value.number else {
      return .null
    }
    let share = Double(time - left.time) / Double(right.time - left.time)
    return Scalar.real(first + (last - first) * share).converted(to: form, clock)
  }
}
