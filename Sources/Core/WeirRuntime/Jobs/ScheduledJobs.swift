import WeirHost
import WeirTables

/// A job that starts by a schedule.
package struct ScheduledJob: Sendable {
  package fileprivate(set) var id: String
  package fileprivate(set) var request: JobRequest
  package let schedule: Schedule
  /// Local minutes since 1970.01.01T00:00; nil when it will not start any more.
  fileprivate var next: Int?
  /// The path of its file in the `JobStore`; nil for a job that ends with the process.
  package fileprivate(set) var file: String?
  /// Whether an earlier process has scheduled it.
  fileprivate let isRestored: Bool

  /// - Parameter file: the file that the job is restored from.
  package init(id: String, _ request: JobRequest, _ schedule: Schedule, file: String? = nil) {
    self.id = id
    self.request = request
    self.schedule = schedule
    self.file = file
    isRestored = file != nil
  }

  /// The user who has scheduled the job.
  package var user: String { request.call.factory.identity.user }
}

/// The scheduled jobs of a process. They end with the process, unless they are in a `JobStore`.
///
/// A task checks the clock. Functions that list jobs call `startDue` first, so that due jobs are visible.
package final class ScheduledJobs: @unchecked Sendable {
  // Unchecked: everything that changes is read and written under the monitor.
  private let monitor = Monitor()
  private var jobs: [ScheduledJob] = []
  private var attachedStore: (any JobStore)?
  /// Nil while no job is to start.
  private var watch: (any SteppedTask)?

  /// Between two looks at a clock that can be set. Short against a minute, in which the times are given.
  private static let stepMilliseconds = 500

  package init() {}

  package var all: [ScheduledJob] { monitor.withLock { jobs } }

  /// Nil unless the site serves clients.
  package var store: (any JobStore)? {
    get { monitor.withLock { attachedStore } }
    set { monitor.withLock { attachedStore = newValue } }
  }

  /// Adds a job. It replaces a restored job with the same id and user.
  /// - Parameters:
  ///   - code: the encoded functions of a new job that is to be stored.
  ///   - start: the local minute after which its runs are due; nil for the present one.
  /// - Returns: the job id: the requested one; when it is taken, with the date and a number added.
  /// - Throws: `.io` when no thread can be started, or the job cannot be written.
  package func add(
    _ requested: ScheduledJob, code: [UInt8]? = nil, after start: Int? = nil, at site: Site
  ) throws -> String {
    let host = requested.request.call.host
    let clock = host.clock
    let minute = start ?? ScheduledJobs.localMinute(clock)
    return try monitor.withLock {
      if watch == nil {
        // Its first step waits for the monitor, and finds the job.
        do {
          watch = try host.threads.startSteps(name: "weir schedule", stackBytes: sessionStackBytes) { [weak site] in
            site.flatMap { $0.schedules.step(clock, at: $0) }
          }
        } catch { throw KernelError(.io, "a schedule cannot be started: \(error)") }
      }
      var job = requested
      let replaced = job.isRestored ? nil : jobs.firstIndex { $0.isRestored && $0.id == job.id && $0.user == job.user }
      let formerFile = replaced.flatMap { jobs[$0].file }
      if replaced == nil { job.id = freeID(job.id, minute) }
      if let code {
        job.file = formerFile
        job.file = try attachedStore?.save(job, code: code)
      } else if let formerFile, !site.settings.isReadOnly {
        try attachedStore?.remove(file: formerFile)
      }
      if job.file != nil { job.request.store = attachedStore }
      // Within this minute it is too late: the next one may start it.
      job.next = job.schedule.next(from: minute + 1)
      if let replaced { jobs.remove(at: replaced) }
      jobs.append(job)
      return job.id
    }
  }

  private func freeID(_ id: String, _ minute: Int) -> String {
    func isTaken(_ id: String) -> Bool { jobs.contains { $0.id == id } }
    guard isTaken(id) else { return id }
    let today = CivilDate(daysSinceEpoch: Schedule.day(of: minute))
    let dated = id + String(today.year * 10_000 + today.month * 100 + today.day)
    var number = 0
    while true {
      let digits = String(number)
      let candidate = dated + String(repeating: "0", count: max(0, 3 - digits.count)) + digits
      if !isTaken(candidate) { return candidate }
      number += 1
    }
  }

  /// - Throws: `.name` when there is no such job.
  package func remove(_ id: String) throws {
    try monitor.withLock {
      guard let index = jobs.firstIndex(where: { $0.id == id }) else {
        throw KernelError(.name, "The scheduled job [\(id)] doesn't exist.")
      }
      try jobs[index].request.requireCaller(id: id)
      if let file = jobs[index].file { try attachedStore?.remove(file: file) }
      jobs.remove(at: index)
      watch?.wake()
    }
  }

  func removeAll() {
    monitor.withLock {
      jobs = []
      watch?.wake()
    }
  }

  /// Submits all due jobs. When several times of a job were missed, it starts once.
  /// - Throws: `.io` when no thread can be started; the job stays due.
  package func startDue(at site: Site) throws {
    try monitor.withLock {
      for index in jobs.indices {
        guard let next = jobs[index].next else { continue }
        let minute = ScheduledJobs.localMinute(jobs[index].request.call.host.clock)
        guard next <= minute else { continue }
        if !jobs[index].isRestored || attachedStore?.allowsRun(of: jobs[index]) == true {
          _ = try site.jobs.submit(jobs[index].request, id: jobs[index].id, at: site)
        }
        jobs[index].next = jobs[index].schedule.next(from: minute + 1)
      }
    }
  }

  /// Submits due jobs.
  /// - Returns: when to look again; nil when no job is left.
  private func step(_ clock: any Clock, at site: Site) -> Deadline? {
    do { try startDue(at: site) } catch {
      // No thread for the job now: it stays due and is tried again.
    }
    return monitor.withLock {
      guard let next = jobs.compactMap(\.next).min() else {
        watch = nil
        return nil
      }
      let milliseconds = (Int64(next) * 60_000_000_000 - clock.localNanoseconds() + 999_999) / 1_000_000
      return Deadline(milliseconds: clock.canBeSet ? ScheduledJobs.stepMilliseconds : max(1, Int(milliseconds)))
    }
  }

  package static func localMinute(_ clock: any Clock) -> Int {
    Int(TemporalConversion.floorDivide(clock.localNanoseconds(), 60_000_000_000))
  }
}
