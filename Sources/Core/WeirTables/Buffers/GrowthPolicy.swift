/// The capacity of growing storage.
package enum GrowthPolicy {
  /// Elements up to which the capacity doubles; beyond, it grows by a quarter. Doubling keeps copies rare while a copy
  /// is cheap; for larger columns it would reserve megabytes that are never used.
  private static let doublingMax = 1 << 20

  package static func next(_ count: Int) -> Int {
    count < doublingMax ? max(16, count * 2) : count + count / 4
  }
}
