import WeirTables

/// The files of the jobs that the clients of a server have scheduled. `WeirAdmin` implements it.
package protocol JobStore: AnyObject, Sendable {
  /// Writes a job durably, in place of its `file` if it has one.
  /// - Parameter code: its encoded functions.
  /// - Returns: the path of its file.
  func save(_ job: ScheduledJob, code: [UInt8]) throws -> String

  func remove(file: String) throws

  /// Whether a restored job may start now. It reports the reason if not.
  func allowsRun(of job: ScheduledJob) -> Bool

  /// Stores the result of a run, before any session can see it. It reports its own errors.
  func record(_ outcome: JobOutcome, of request: JobRequest)
}

/// A finished run of a job. Times are nanoseconds of the wall clock.
package struct JobOutcome {
  package var id: String = ""
  package var root: Wide = Wide(low: 0, high: 0)
  package var received: Int64 = 0
  package var started: Int64 = 0
  package var ended: Int64 = 0
  package var messages: [String] = []
  package var state: Job.State = .waiting

  package init() {}
}
