import WeirTables

/// The function `winsorize`.
package enum Winsorizing {
  /// How nulls are treated: as the largest or smallest values, as an error, or left out.
  package enum NullPolicy: String, Sendable { case upper, lower, raise, omit }

  /// Replaces the lowest and highest share of the values by the nearest remaining value.
  ///
  /// - Parameters:
  ///   - limits: the shares at the lower and the upper end.
  ///   - truncates: whether the number of replaced values is truncated, not rounded.
  /// - Throws: `.value` for nulls under `raise`, and for shares that leave no value.
  package static func winsorize(
    _ vector: Vector, limits: (Double, Double), truncates: (Bool, Bool), nulls: NullPolicy
  ) throws -> Vector {
    let key = SortKey(try ElementMath.doubles(vector, "winsorize"), descending: false, nullsFirst: nulls == .lower)
    if nulls == .raise, vector.hasNull { throw KernelError.value("winsorize: `X` must not contain a null") }
    var order = try SortKernel.order(keys: [key])
    while nulls == .omit, let last = order.last, vector.isNull(at: last) { order.removeLast() }
    let low = count(order.count, limits.0, truncates.0)
    let high = count(order.count, limits.1, truncates.1)
    guard order.isEmpty || low + high < order.count else {
      throw KernelError.value("winsorize: `limit` leaves no value as it is")
    }
    var sources = Array(0..<vector.count)
    for place in 0..<low { sources[order[place]] = order[low] }
    for place in (order.count - high)..<order.count { sources[order[place]] = order[order.count - high - 1] }
    return try vector.gather(sources)
  }

  private static func count(_ total: Int, _ share: Double, _ truncates: Bool) -> Int {
    // What is a whole number but for rounding counts as one.
    let exact = Double(total) * share
    return truncates ? Int((exact + 1e-9).rounded(.down)) : Int(exact.rounded())
  }
}
