/// Lets the tasks of a simulation do the timed work of one thread while they wait for it, which saves the switches of
/// threads. The caller's monitor guards it. Times are those of the simulation's monotonic clock.
///
///     standIn.sleep(in: monitor, until: dueTime)                  // the thread
///     if standIn.skip(to: dueTime) { standIn.acting(doTheWork) }  // another task
///     standIn.move(to: nextDueTime)
package final class StandIn {
  /// The thread, while it sleeps.
  private var sleeper: SimulatedTask?
  private var dueTime: Int64 = .max
  /// The task-local values of the work.
  private var context: TaskContext = TaskContext()

  package init() {}

  /// Leaves the monitor until a time, which `move` may change. `wakeAll` does not end this wait.
  /// - Precondition: the caller is a task of a simulation.
  package func sleep(in monitor: Monitor, until time: Int64) {
    guard let task = SimulatedTask.current else { preconditionFailure("a thread outside of a simulation sleeps in it") }
    sleeper = task
    dueTime = time
    task.prepare(Wait(until: time))
    monitor.release()
    task.pause()
    monitor.enter()
    sleeper = nil
  }

  /// Changes the end of that sleep, without giving the thread a turn.
  package func move(to time: Int64) {
    guard let sleeper, exchange(&dueTime, with: time) != time else { return }
    sleeper.simulation.move(sleeper, to: time)
  }

  /// Advances the clock, unless a task other than the thread is due before, or the caller has to pause.
  /// - Returns: whether the clock has reached the time.
  package func skip(to time: Int64) -> Bool {
    guard let task = SimulatedTask.current, task.simulation === sleeper?.simulation, task.step == nil,
      !task.isSuspended, !task.isAskedToStop
    else { return false }
    return task.simulation.advance(to: time, by: task, ignoring: sleeper)
  }

  /// Runs `body` without the caller's task-local values, its stop flag and its group of processes.
  /// - Precondition: `skip` has just succeeded.
  package func acting(_ body: () -> Void) {
    let own: UnsafeMutablePointer<TaskContext> = TaskContext.current
    guard let task = own.pointee.simulated else { preconditionFailure("a thread outside of a simulation stands in") }
    let group: ProcessGroup? = task.group
    context.simulated = task
    swap(&own.pointee, &context)
    task.join(nil)
    body()
    swap(&own.pointee, &context)
    context.simulated = nil
    task.join(group)
  }
}
