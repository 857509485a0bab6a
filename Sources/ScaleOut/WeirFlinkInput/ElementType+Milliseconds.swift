import WeirTables

extension ElementType {
  /// The length of the unit of a time that is not finer than milliseconds.
  package var unitMilliseconds: Int64 { nanosecondsPerUnit / 1_000_000 }
}
