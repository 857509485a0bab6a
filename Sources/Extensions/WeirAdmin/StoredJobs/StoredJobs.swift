import WeirHost
import WeirLog
import WeirRuntime
import WeirStorage
import WeirTables

/// Stores the jobs that the clients of a site schedule, and their results.
///
///     StoredJobs.start(at: site, sessions: remoteSessions)   // after the start-up script, before the first client
package final class StoredJobs: JobStore, @unchecked Sendable {
  // Unchecked: `runs` is used under the monitor. The other variables do not change after `start`.
  private weak var site: Site?
  private let folder: JobFolder
  private let notify: @Sendable (String) -> Void
  /// The local minute in which restoring began. A run that becomes due meanwhile is not skipped.
  private let firstMinute: Int
  /// The headers of the restored jobs, by their files.
  private var headers: [String: JobHeader] = [:]
  /// The reason why the folder could not be read. Nothing is written to it then.
  private var failure: (any Error)?
  private let monitor: Monitor = Monitor()
  /// The stored runs, oldest first.
  private var runs: [(number: Int, bytes: Int)] = []

  private static let runsMax: Int = 1000
  private static let runBytesMax: Int = 256 << 20

  private init(_ site: Site) {
    self.site = site
    folder = JobFolder(in: site.settings.directory, on: site.host.disk)
    notify = site.settings.notify
    firstMinute = ScheduledJobs.localMinute(site.host.clock)
  }

  /// Restores the jobs and results of a site, once. Errors are reported, and leave their files in place.
  /// - Parameter sessions: makes remote sessions.
  package static func start(at site: Site, sessions: SessionFactory) {
    guard site.schedules.store == nil else { return }
    let store: StoredJobs = StoredJobs(site)
    var jobs: [ScheduledJob] = []
    do { jobs = try store.load(at: site, sessions) } catch {
      store.failure = error
      store.report("the scheduled jobs cannot be loaded", error)
    }
    site.schedules.store = store
    let declared: [ScheduledJob] = site.schedules.all
    for job in jobs {
      do { try store.resume(job, beside: declared, at: site) } catch {
        store.report("the scheduled job \(job.id) cannot be loaded", error)
      }
    }
  }

  private func load(at site: Site, _ sessions: SessionFactory) throws -> [ScheduledJob] {
    let files: [String] = try folder.jobFiles()
    // The lock keeps a second server from running the same jobs.
    if !files.isEmpty { try site.lockHome() }
    for number in try folder.runNumbers() {
      let path: String = folder.path(ofRun: number)
      runs.append((number, try folder.disk.status(of: path)?.size ?? 0))
      do {
        let run: JobRunRecord = try JobRunRecord.read(path, on: folder.disk)
        site.jobs.restore(
          run.outcome, of: try run.header.request(calling: Parcel(.void), as: sessions.makeSession(at: site)))
      } catch { report("a result of a scheduled job cannot be loaded", error) }
    }
    var jobs: [ScheduledJob] = []
    for path in files {
      do {
        let record: JobRecord = try JobRecord.read(path, on: folder.disk)
        var request: JobRequest = try record.header.request(
          calling: record.function, as: sessions.makeSession(at: site))
        request.whenOver = record.completion
        headers[path] = record.header
        jobs.append(ScheduledJob(id: record.header.id, request, record.schedule, file: path))
      } catch { report(JobFolder.owner(of: path) + " cannot be loaded, and is kept", error) }
    }
    return jobs
  }

  /// - Parameter declared: the jobs of the start-up script.
  private func resume(_ job: ScheduledJob, beside declared: [ScheduledJob], at site: Site) throws {
    if declared.contains(where: { $0.id == job.id && $0.user == job.user }), let file = job.file {
      if !site.settings.isReadOnly { try remove(file: file) }
      return notify("weir: the start-up script has replaced the scheduled job \(job.id)")
    }
    let id: String = try site.schedules.add(job, after: firstMinute, at: site)
    if id != job.id {
      notify("weir: the scheduled job \(job.id) of \(job.user) is called \(id), because its id is taken")
    }
    guard allowsRun(of: job) else { return }
    // The job stays scheduled, because a client may still create the tables that it lacks.
    let session: SessionContext = job.request.call.factory.makeSession(at: site)
    do {
      _ = try session.enterFromOutside { try job.request.call.makeFunction(in: session) }
      if let error = session.storedCodeFailure { throw error }
    } catch { report("the scheduled job \(id) cannot be loaded now, and is tried again at each run", error) }
  }

  private func report(_ text: String, _ error: any Error) {
    notify("weir: \(text): \(ScriptError(error, at: .none).text)")
  }

  private func writableSite() throws -> Site {
    if let failure { throw failure }
    guard let site, !site.isClosed else { throw KernelError(.io, "the server has stopped") }
    guard !site.settings.isReadOnly else { throw KernelError(.io, "this process only reads its home directory") }
    try site.lockHome()
    return site
  }

  // MARK: Jobs

  /// Encodes the function of a new job, and its `onComplete`.
  /// - Throws: for a job that cannot be stored, which a restart would silently lose.
  func code(of functions: [Function], for id: String, _ call: borrowing Call) throws -> [UInt8] {
    var hint: String = "schedule it in the startup script"
    do {
      _ = try writableSite()
      hint = "let the function of the job open or load what it needs, or " + hint
      var encoder: ByteEncoder = ByteEncoder()
      for function in functions { encoder.add(counted: try JobValue.encode(.function(function), in: call.session)) }
      return encoder.bytes
    } catch {
      try call.session.checkCancellation()
      throw KernelError(.value, "the job \(id) cannot be stored: \(ScriptError(error, at: .none).text)", hint: hint)
    }
  }

  package func save(_ job: ScheduledJob, code: [UInt8]) throws -> String {
    var path: String = job.file ?? folder.path(ofJob: job.id)
    var number: Int = 1
    while try job.file == nil && folder.isTaken(path) {
      number += 1
      path = folder.path(ofJob: "\(job.id.prefix(40))-\(number)")
    }
    try folder.write(JobRecord.encode(job, code: code, at: try writableSite()), kind: JobRecord.mark, to: path)
    folder.inventory.add(path, of: JobFolder.owner(of: path), as: .presence)
    return path
  }

  package func remove(file: String) throws {
    _ = try writableSite()
    try folder.remove(job: file)
  }

  /// Removes a job whose file is damaged or lost. Its owner is unknown, so that takes an administrator.
  /// - Returns: false if there is no such job.
  func removeUnloaded(_ id: String, for session: SessionContext) throws -> Bool {
    let path: String = folder.path(ofJob: id)
    guard try folder.isTaken(path), !session.site.schedules.all.contains(where: { $0.id == id || $0.file == path })
    else {
      return false
    }
    try session.requireAdministrator("deleteScheduledJob for a job that cannot be loaded")
    try remove(file: path)
    return true
  }

  package func allowsRun(of job: ScheduledJob) -> Bool {
    guard let site, let header = job.file.flatMap({ headers[$0] }) else { return false }
    guard let reason = header.obstacle(at: site) else { return true }
    notify("weir: the scheduled job \(job.id) does not run: \(reason)")
    return false
  }

  // MARK: Results

  package func record(_ outcome: JobOutcome, of request: JobRequest) {
    do {
      let contents: [UInt8] = JobRunRecord.encode(outcome, of: request, at: try writableSite())
      try monitor.withLock {
        let number: Int = (runs.last?.number ?? 0) + 1
        try folder.write(contents, kind: JobRunRecord.mark, to: folder.path(ofRun: number))
        runs.append((number, contents.count))
        while runs.count > Self.runsMax || runs.count > 1 && runs.reduce(0, { $0 + $1.bytes }) > Self.runBytesMax {
          try folder.disk.removeTree(folder.path(ofRun: runs.removeFirst().number))
        }
      }
    } catch { report("the result of the job \(outcome.id) cannot be stored", error) }
  }
}
