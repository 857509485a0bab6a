import WeirAnalytics
import WeirHost
import WeirServer

/// The REST interface of a job manager.
final class FlinkCluster {
  private let host: String
  private let port: Int
  private let clock: any Clock
  private var lastAnswer: Int64 = 0
  private var lastProgress = ""
  /// The failures of the present job that were reported.
  private var failures: Set<String> = []
  private var ownFailureCount = 0
  /// Whether a task of the present job has had a slot.
  private var hasRun = false
  private var freeSlotCount = 0
  private var slotsPerTaskManager = 0

  /// A job manager that is silent for so long counts as lost.
  private static let silenceNanoseconds: Int64 = 15_000_000_000
  /// Restarts are unlimited, so a job that fails by itself would run for ever. It is given up after so many failures.
  private static let ownFailuresMax = 3
  private static let noSlotMark = "NoResourceAvailableException"
  /// Words in the stack trace of a failure that a lost task manager has caused.
  private static let lossMarks = [
    "Heartbeat of TaskManager", "no longer reachable", "is shutting down", "Disconnect from JobManager",
    "runtime.io.network", noSlotMark, "RecipientUnreachableException", "was removed",
    "TaskExecutor", "TaskNotRunningException",
  ]

  private var address: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

  /// The settings of jobs on a cluster. With Flink's own, a lost task manager fails the job.
  static func settings(host: String, port: Int) -> [(String, String)] {
    [
      ("execution.target", "remote"), ("rest.address", host), ("rest.port", "\(port)"), ("heartbeat.interval", "1 s"),
      ("heartbeat.timeout", "6 s"), ("restart-strategy.type", "fixed-delay"),
      ("restart-strategy.fixed-delay.delay", "2 s"),
      ("restart-strategy.fixed-delay.attempts", "\(Int32.max)"),
    ]
  }

  /// The settings of a cluster within one JVM, on free ports of the loopback interface.
  static var localSettings: [(String, String)] {
    let hosts = [
      "rest.address", "rest.bind-address", "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host",
      "taskmanager.bind-host",
    ]
    return [("execution.target", "local"), ("rest.bind-port", "0")] + hosts.map { ($0, "127.0.0.1") }
  }

  /// - Throws: `.runtime` when no job manager answers, or it has no free slot.
  init(host: String, port: Int, clock: any Clock) throws {
    (self.host, self.port, self.clock) = (host, port, clock)
    let advice = "--at takes the REST port of a running job manager, usually 8081"
    let overview: JSONValue?
    do { overview = try get("/overview") } catch {
      throw KernelError(.runtime, "the Flink cluster does not answer: \(error); \(advice)")
    }
    guard let slots = overview?.integer("slots-total"), let managers = overview?.integer("taskmanagers") else {
      throw KernelError(.runtime, "\(address) answers, but not as a Flink cluster; \(advice)")
    }
    guard slots > 0, managers > 0 else {
      throw KernelError(.runtime, "the Flink cluster at \(address) has no task manager; start one")
    }
    freeSlotCount = min(overview?.integer("slots-available") ?? slots, 1 << 15)
    slotsPerTaskManager = (slots - 1) / managers + 1
    guard freeSlotCount > 0 else {
      throw KernelError(
        .runtime, "other jobs hold all slots of the Flink cluster at \(address); wait for them, or start a task manager"
      )
    }
  }

  /// A streaming job needs all its slots at once, so it leaves those of one task manager free for a restart.
  func parallelism(isStreaming: Bool) -> Int {
    isStreaming ? max(1, freeSlotCount - slotsPerTaskManager) : freeSlotCount
  }

  func beginJob() {
    (lastProgress, failures, ownFailureCount, lastAnswer) = ("", [], 0, clock.monotonicNanoseconds())
    hasRun = false
  }

  /// Asks for the state of a job.
  /// - Returns: a line for each thing that has changed.
  /// - Throws: `.runtime` when the job manager is lost, or the job gets no slots or fails again and again.
  func news(ofJob id: String) throws -> [String] {
    let (job, history): (JSONValue?, JSONValue?)
    do { (job, history) = (try get("/jobs/\(id)"), try get("/jobs/\(id)/exceptions")) } catch {
      guard clock.monotonicNanoseconds() - lastAnswer > Self.silenceNanoseconds else { return [] }
      throw KernelError(
        .runtime,
        "the connection to the Flink cluster is lost: \(error); when it is back, cancel the job "
          + "\(id) there and run the command again")
    }
    lastAnswer = clock.monotonicNanoseconds()
    let states = job?.member("vertices")?.elements?.compactMap { $0.member("status")?.text } ?? []
    if states.contains(where: ["RUNNING", "FINISHED"].contains) { hasRun = true }
    let entries = history?.member("exceptionHistory")?.member("entries")?.elements ?? []
    var lines = try entries.reversed().compactMap(restart)
    if let progress = job.flatMap(Self.progress), progress != lastProgress {
      lastProgress = progress
      lines.append(progress)
    }
    return lines
  }

  private static func progress(_ job: JSONValue) -> String? {
    guard let state = job.member("state")?.text, let stages = job.member("vertices")?.elements else { return nil }
    let finished = stages.count { $0.member("status")?.text == "FINISHED" }
    let rows = stages.compactMap { $0.member("metrics")?.integer("read-records") }.reduce(0, &+)
    return "\(state.lowercased()), \(finished) of \(stages.count) stages finished, \(rows) rows passed between them"
  }

  /// The line for a failure; nil if it was reported before.
  private func restart(_ failure: JSONValue) throws -> String? {
    guard let trace = failure.member("stacktrace")?.text, let time = failure.member("timestamp")?.number,
      failures.insert(time).inserted
    else { return nil }
    let causes = trace.split(separator: "\n").filter { $0.first?.isWhitespace == false }
    let cause = causes.last { $0.hasPrefix("Caused by: ") }?.dropFirst(11) ?? causes.first ?? ""
    guard hasRun || !causes.contains(where: { $0.contains(Self.noSlotMark) }) else {
      throw KernelError(.runtime, "it never got its slots: \(cause); wait for other jobs, or start a task manager")
    }
    // Any other failure is that of a task, which may have run between two polls.
    hasRun = true
    if !causes.contains(where: { line in Self.lossMarks.contains { line.contains($0) } }) { ownFailureCount += 1 }
    guard ownFailureCount < Self.ownFailuresMax else {
      throw KernelError(
        .runtime, "it failed \(ownFailureCount) times: \(cause); all machines must see the output folder under one path"
      )
    }
    return "restarting after \(cause)"
  }

  /// Nil for an answer that is an error or no JSON.
  private func get(_ path: String) throws -> JSONValue? {
    let (status, body) = try HTTPClient.get(host: host, port: port, path: path, seconds: 10)
    // The callers report a missing member, whatever its cause.
    return status == 200 ? try? JSONParser.document(body) : nil
  }
}

extension JSONValue {
  fileprivate func integer(_ name: String) -> Int? { member(name)?.number.flatMap { Int($0) } }
}
