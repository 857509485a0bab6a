import WeirRuntime
import WeirTables

// Sums count from the first value, because large and nearly equal values would lose their differences.
extension Fold {
  /// For `autocorr`. It keeps the last `lag` values.
  static func autocorrelation(lag: Int) -> Fold {
    var origin: Double?
    var recent: [Double] = []
    var (count, sum, sumOfHead, squares, products) = (0, 0.0, 0.0, 0.0, 0.0)
    return Fold { columns in
      try BufferPool.checkRoom(elements: recent.count + columns[0].count)
      for value in try Numbers.present(columns[0]) {
        origin = origin ?? value
        let distance = value - (origin ?? value)
        recent.append(distance)
        if count < lag { sumOfHead += distance } else { products += distance * recent[recent.count - 1 - lag] }
        (count, sum, squares) = (count + 1, sum + distance, squares + distance * distance)
      }
      recent.removeFirst(max(recent.count - lag, 0))
    } value: {
      let mean = sum / Double(count)
      let scatter = squares - sum * mean
      guard lag < count, scatter > 0 else { return .double(.null) }
      let paired = 2 * sum - sumOfHead - recent.reduce(0, +)
      return .double((products - mean * paired + Double(count - lag) * mean * mean) / scatter)
    }
  }

  /// Adds up the tuples of the parts, member by member. Nulls do not count.
  static func sums(of part: @escaping ([Vector]) throws -> AnyVector) -> Fold {
    var total = AnyVector(capacity: 0)
    return Fold { columns in
      let own = try part(columns)
      for index in 0..<total.count where !total.isNull(at: index) {
        let before = total.cell(at: index)
        try own.set(
          index, own.isNull(at: index) ? before.copy() : try OperatorKernel.apply(.add, before, own.cell(at: index)))
      }
      total = own
    } value: {
      .vector(total)
    }
  }

  /// For `wslr`.
  static func weightedRegression(withError: Bool) -> Fold {
    var origin: (x: Double, y: Double)?
    var count = 0
    var (weight, x, y, xx, xy, yy, errors) = (0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0)
    // The recursion divides by the sum of the weights so far, which negative ones can make zero.
    var arePositive = true
    return Fold { columns in
      let values = try columns.map(StandardCatalog.doubles)
      let (ys, xs, ws) = (values[0], values[1], values[2])
      for row in ys.indices where !ys[row].isNull && !xs[row].isNull && !ws[row].isNull {
        count += 1
        guard ws[row] != 0 else { continue }
        let first = origin ?? (xs[row], ys[row])
        let (dx, dy, w) = (xs[row] - first.x, ys[row] - first.y, ws[row])
        if w < 0 { arePositive = false }
        if withError, arePositive, weight != 0 {
          // Recursive least squares. A difference of sums of squares would lose the errors of a close fit.
          let (meanX, meanY, share) = (x / weight, y / weight, w * weight / (weight + w))
          let (scatter, offset) = (xx - x * meanX, dx - meanX)
          let slope: Double = scatter == 0 ? 0 : (xy - x * meanY) / scatter
          let (residual, grown) = (dy - meanY - slope * offset, scatter + share * offset * offset)
          errors += share * residual * residual * (grown == 0 ? 1 : scatter / grown)
        }
        (origin, weight) = (first, weight + w)
        (x, y) = (x + w * dx, y + w * dy)
        (xx, xy, yy) = (xx + w * dx * dx, xy + w * dx * dy, yy + w * dy * dy)
      }
    } value: {
      let (meanX, meanY) = (x / weight, y / weight)
      let slope = (xy - x * meanY) / (xx - x * meanX)
      let intercept = (origin?.y ?? 0) + meanY - slope * ((origin?.x ?? 0) + meanX)
      let squares: Double = arePositive ? errors : yy - y * meanY - slope * (xy - x * meanY)
      let error: Double = slope.isFinite || count == 0 ? squares / Double(count - 2) : .nan
      let result = AnyVector(capacity: 3)
      for value in [intercept, slope] + (withError ? [error] : []) {
        result.push(.double(value.isFinite ? value : .null))
      }
      return .vector(result)
    }
  }
}
