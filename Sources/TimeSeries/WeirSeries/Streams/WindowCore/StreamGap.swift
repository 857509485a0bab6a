/// What a stream fills between two rows or windows.
///
/// A single row with a wrong time may lie thousands of years away from the others. Its gap stays empty: it would take
/// more rows than the memory holds. `ins_streams` and `verifyStream` tell.
enum StreamGap {
  static let pointsMax: Int64 = 1_000_000
  /// Windows without rows that let the query of a stream run, each one by itself.
  static let eventsMax: Int64 = 100_000

  static let reason = "a gap too long to be filled was left empty"
}
