// Real threads are preempted anywhere. A simulation that interleaves imitates this at each lock and disk call, so that
// a seed finds a race and repeats it.
extension Simulation {
  /// Lets the seed decide whether other tasks run before the calling one goes on. Does nothing unless the task belongs
  /// to a simulation that interleaves.
  package static func offerTurn() {
    guard let task = SimulatedTask.current, task.simulation.interleaves, task.step == nil, !task.keepsTurn else {
      return
    }
    let lot = task.simulation.nextRandom()
    guard lot % 4 == 0 else { return }
    // Most pauses are short. One in 32 lasts up to 4 ms, in which other tasks run whole statements.
    let nanosecondsMax: UInt64 = (lot >> 2) % 32 == 0 ? 4_000_000 : 20_000
    task.wait(Wait(until: task.simulation.monotonicNanoseconds() + Int64((lot >> 8) % nanosecondsMax)))
  }

  /// Runs `body` without `offerTurn`. Code that holds a `Mutex` needs this around locks and disk calls, because a task
  /// that waits for a `Mutex` blocks the whole simulation.
  @inline(__always)
  package static func keepingTurn<Value, Failure: Error>(_ body: () throws(Failure) -> Value) throws(Failure) -> Value {
    let isOutermost: Bool = keepTurn()
    defer { if isOutermost { stopKeepingTurn() } }
    return try body()
  }

  /// The first half of `keepingTurn`, for code that runs for each row. Returns whether `stopKeepingTurn` has to follow.
  package static func keepTurn() -> Bool {
    SimulatedTask.current.map { !exchange(&$0.keepsTurn, with: true) } ?? false
  }

  package static func stopKeepingTurn() { SimulatedTask.current?.keepsTurn = false }
}
