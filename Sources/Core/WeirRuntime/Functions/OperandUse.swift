/// How a function uses the values of its first argument. A query may give such a function the instants of timestamps in
/// place of their wall-clock times.
package enum OperandUse: Sendable {
  /// The result consists of some of the values, as for `max` or `prev`.
  case choosing
  /// The result depends only on the order of the values and the distances between them, as for `rank` or `deltas`.
  case measuring
}
