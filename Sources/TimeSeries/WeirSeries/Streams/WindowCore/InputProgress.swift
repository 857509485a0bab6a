import WeirTables

/// The state of an input that a core takes in parts. Each partition takes its rows in the order of time.
///
///     if progress.isDue(time, in: partition) { … }
///
/// See `WindowStreamCore+DistantRows`.
final class InputProgress {
  /// The pending steps of a core that has taken the whole input.
  let laterSteps: ArraySlice<StreamStep>
  /// By partition: the input before this tick has been taken.
  var takenEnds: [Int: Int64] = [:]
  /// While a detached book takes a part: the new values of `takenEnds`. Other partitions take nothing.
  var partEnds: [Int: Int64]?
  /// By partition: the shifts that the next part begins with, and those that the present part has caused.
  var shifts: [Int: CountShift] = [:]
  var newShifts: [Int: CountShift] = [:]
  /// By partition: the number of counted rows from a tick up to the start of any later count window.
  var phases: [Int: (tick: Int64, rowCount: Int)] = [:]
  /// The rows that have been read back.
  var readRowCount: Int = 0
  /// The first error of a part that leaves the other parts able to go on.
  var error: (any Error)?

  /// - Parameter steps: the pending steps, of which the first one has the input.
  init(_ input: StreamInput, _ steps: ArraySlice<StreamStep>, now: Int64) {
    guard let deleted = input.deleted, input.inserted.count == 0 else {
      laterSteps = steps.dropFirst()
      return
    }
    // A table that is about to get other tags still has its deleted rows. As a pending insert, they are not read.
    let hidden: StreamInput = StreamInput(deleted: nil, replaced: nil, inserted: deleted, stored: deleted)
    laterSteps = [StreamStep(.input(hidden), now: now)] + steps.dropFirst()
  }

  /// Whether a partition takes the rows at a time in the present part.
  func isDue(_ time: Int64, in partition: Int) -> Bool {
    guard time >= takenEnds[partition] ?? .min else { return false }
    return partEnds.map { time < $0[partition] ?? .min } ?? true
  }
}
