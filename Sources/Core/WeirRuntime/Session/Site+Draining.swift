import WeirHost

extension Site {
  /// Lets jobs end and handlers get their queued rows, and gives a notice for all that is lost. Call it before `close`.
  ///
  /// A program may never end its jobs, so the waits have the limit `closeWaitSeconds`.
  /// - Parameters:
  ///   - waitsForJobs: false stops the jobs at once.
  ///   - cancellation: ends the waiting.
  package func drain(waitsForJobs: Bool, until cancellation: Cancellation? = nil) {
    let patience = settings.configuration.closeWaitMilliseconds
    schedules.removeAll()
    let notices = host.threads.asTask {
      StopFlag.watching(cancellation?.flag) {
        let stopped = jobs.stopAll(after: Deadline(milliseconds: waitsForJobs ? patience : 0))
        return stopped.map { "the job `\($0)` is stopped, because its workspace ends" }
          + jobs.takeUnseenFailures().map { "the job `\($0.id)` failed: \($0.error.text)" }
          + services.drain(patienceMilliseconds: patience)
      }
    }
    for notice in notices { settings.notify("weir: \(notice)") }
  }
}
