import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Carries out `weir flink`: runs the script for its definitions, translates them, checks the inputs, lets Flink run
/// the jobs, and publishes their results.
package struct FlinkRun {
  private let request: FlinkRequest
  private let session: SessionContext
  /// A temporary folder on this machine.
  private let scratch: String
  private let output: (String) -> Void
  private let notify: (String) -> Void
  private var disk: any Disk { session.host.disk }

  /// - Parameters:
  ///   - output: gets the lines of the plan, or one line for each result.
  ///   - notify: gets notes and progress.
  package init(
    _ request: FlinkRequest, in session: SessionContext, scratch: String, output: @escaping (String) -> Void,
    notify: @escaping (String) -> Void
  ) {
    (self.request, self.session, self.scratch, self.output, self.notify) = (request, session, scratch, output, notify)
  }

  /// - Parameter collector: the output of the session.
  /// - Returns: false when `--verify` has found a difference.
  /// - Throws: `UnitErrors` with all refusals; errors of the script, of an input, or of a job.
  package func run(_ script: String, name: String, _ collector: FlinkCollector) throws -> Bool {
    let jobs = try define(script, name: name, collector)
    let folder = request.output.hasPrefix("/") ? request.output : FilePath.join(try disk.canonical("."), request.output)
    let work = FilePath.join(FilePath.normalized(folder), ".incomplete")
    let results = jobs.map { FlinkResult($0, output: request.output, work: work, on: session.host) }
    guard request.mode != .plan else {
      try printPlan(results, try statements(results, try read(jobs, work: work)))
      return true
    }
    let cluster = try request.cluster.map { try FlinkCluster(host: $0.host, port: $0.port, clock: session.host.clock) }
    let flink = try FlinkInstallation(home: request.flinkHome, on: disk)
    for result in results { try result.requireReplaceable() }
    return try inWorkFolder(work) {
      let inputs = try read(jobs, work: work)
      let settings = jobs.map { job -> [String] in
        cluster.map {
          [FlinkJobWriter.setting("parallelism.default", "\($0.parallelism(isStreaming: job.isStreaming))")]
        } ?? []
      }
      let all: [String] = zip(settings, try statements(results, inputs)).flatMap { $0 + $1 }
      try execute(jobs, all, flink, on: cluster)
      return try finish(results, inputs)
    }
  }

  // MARK: Definitions

  private func define(_ script: String, name: String, _ collector: FlinkCollector) throws -> [FlinkJob] {
    do { try session.run(script, name: name, observedBy: collector) } catch {
      guard session.cancellation.exitStatus == 0 else { throw error }
      session.cancellation.reset()
    }
    collector.finish(in: session)
    var errors = collector.refusals.reported
    for (index, input) in request.inputs.enumerated() {
      let jobs = collector.jobs.filter { $0.input == index }
      if !collector.readInputs.contains(index) {
        let text = "no stream, time-series engine or grouped query at the top level of \(name) reads `\(input.table)`"
        errors.append(ScriptError(.name, text, at: .none))
      } else if let other = jobs.first(where: { !$0.hasSource(of: jobs[0]) }) {
        let text = "`\(input.table)` has other columns or another time zone here than for `\(jobs[0].name)`"
        errors.append(ScriptError(.shape, text, at: other.span))
      }
      if try isLive(input.path) {
        let text =
          "live input is not translated to Flink: '\(input.path)' is no regular file; save its rows in one"
        errors.append(ScriptError(.unsupported, text, at: .none))
      }
    }
    guard errors.isEmpty else { throw UnitErrors(errors) }
    for note in collector.notes + collector.refusals.notes { notify("\(location(note.span)): note: \(note.text)") }
    return collector.jobs
  }

  private func isLive(_ path: String) throws -> Bool {
    try disk.status(of: path).map { $0.kind == .other } ?? (path == "-" || path.contains("://"))
  }

  private func location(_ span: SourceSpan) -> String {
    session.sources[span].map { "\($0.name):\($0.position(of: span.start).line)" } ?? "weir"
  }

  // MARK: Statements

  private func read(_ jobs: [FlinkJob], work: String) throws -> [FlinkInput] {
    try request.inputs.enumerated().map { index, named in
      let input = FlinkInput(
        named.table, path: named.path, copyPath: FilePath.join(work, "input\(index + 1).csv"),
        for: jobs.filter { $0.input == index }, on: session.host)
      let notices = try input.read(
        encoding: session.site.settings.configuration.defaultEncoding, writesCopy: request.mode != .plan,
        keepsRows: request.mode == .verify)
      for notice in notices { notify("weir: \(notice)") }
      return input
    }
  }

  /// The statements of each job.
  private func statements(_ results: [FlinkResult], _ inputs: [FlinkInput]) throws -> [[String]] {
    let refusals = FlinkRefusals()
    var all = results.map { result -> [String] in
      let writer = FlinkJobWriter(
        job: result.job, input: inputs[result.job.input], resultPath: result.path, countPath: result.countPath)
      do { return try writer.statements() } catch {
        refusals.add(error, at: result.job.span)
        return []
      }
    }
    guard refusals.errors.isEmpty else { throw UnitErrors(refusals.reported) }
    let settings =
      request.cluster.map { FlinkCluster.settings(host: $0.host, port: $0.port) } ?? FlinkCluster.localSettings
    all[0].insert(contentsOf: settings.map(FlinkJobWriter.setting), at: 0)
    return all
  }

  private func printPlan(_ results: [FlinkResult], _ statements: [[String]]) throws {
    output("-- Weir writes a checked copy of each input to the folder .incomplete, with times as numbers, and moves")
    output("-- each result out of it when all jobs have ended well.")
    for (result, own) in zip(results, statements) {
      output(
        "\n-- " + FlinkSQL.printable("\(result.job.name) (\(location(result.job.span))) -> \(result.destination)/"))
      for statement in own { output(statement + ";") }
    }
  }

  // MARK: Running

  /// Runs `body` with an empty work folder that no other process uses, and removes the folder afterwards.
  private func inWorkFolder(_ work: String, _ body: () throws -> Bool) throws -> Bool {
    try disk.makeDirectories(work)
    guard case .taken(let lock) = try disk.lock(FilePath.join(work, "lock")) else {
      throw KernelError(
        .io, "another `weir flink` writes to '\(request.output)'; wait for it, or name another --output")
    }
    defer {
      do { try withExtendedLifetime(lock) { try disk.removeTree(work) } } catch { notify("weir: \(error)") }
    }
    // A run that was killed has left its files.
    for name in try disk.list(work) where name != "lock" { try disk.removeTree(FilePath.join(work, name)) }
    return try body()
  }

  private func execute(
    _ jobs: [FlinkJob], _ statements: [String], _ flink: FlinkInstallation, on cluster: FlinkCluster?
  ) throws {
    let log = FilePath.join(scratch, "flink.log")
    let process = try flink.start(statements, in: scratch, logPath: log, on: disk)
    // After Ctrl-C the JVM still needs time to cancel its job, so this wait cannot be interrupted.
    defer { _ = StopFlag.watching(nil) { process.finish() } }
    var (doneCount, running, failure): (Int, String?, String?) = (0, nil, nil)
    var nextPoll = Int64.min
    var name: String { jobs[min(doneCount, jobs.count - 1)].name }
    while !process.hasClosedOutput {
      try session.checkCancellation()
      for line in try process.lines(waiting: 100) {
        if line.hasPrefix("job ") {
          (running, nextPoll) = (String(line.dropFirst(4).prefix(while: \.isHexDigit)), .min)
          cluster?.beginJob()
        } else if line == "done" {
          if cluster != nil { notify("weir: \(name): finished") }
          (doneCount, running) = (doneCount + 1, nil)
        } else if line.hasPrefix("failed ") {
          failure = String(line.dropFirst(7))
        }
      }
      guard let cluster, let running, session.host.clock.monotonicNanoseconds() >= nextPoll else { continue }
      do { for line in try cluster.news(ofJob: running) { notify("weir: \(name): \(line)") } } catch {
        throw KernelError(.runtime, "the job `\(name)` has no result: \(ScriptError(error, at: .none).text)")
      }
      nextPoll = session.host.clock.monotonicNanoseconds() + 1_000_000_000
    }
    try session.checkCancellation()
    guard doneCount < jobs.count else { return }
    throw try jobError(name, failure, status: process.finish(), hasStarted: doneCount > 0 || running != nil, log: log)
  }

  /// The error for a JVM that has ended before its last job. Its log is kept in the output folder.
  private func jobError(
    _ name: String, _ failure: String?, status: Int, hasStarted: Bool, log: String
  ) throws -> KernelError {
    let bytes = try disk.contents(of: log)
    let kept = FilePath.join(request.output, "flink.log")
    try disk.write(bytes, to: kept)
    let lastLine = bytes.split(separator: 10).last.map { ": " + String(decoding: $0, as: UTF8.self) } ?? ""
    let cause = failure ?? "Java ended with status \(status)\(lastLine)"
    let advice = failure == nil && !hasStarted ? "; \(FlinkInstallation.javaAdvice)" : ""
    return KernelError(
      .runtime, "the job `\(name)` failed, and no result was written: \(cause); see '\(kept)'\(advice)")
  }

  private func finish(_ results: [FlinkResult], _ inputs: [FlinkInput]) throws -> Bool {
    let counts = try results.map { try $0.check(inputRows: inputs[$0.job.input].rowCount) }
    let comparisons =
      request.mode == .verify ? try results.map { try $0.compare(with: try inputs[$0.job.input].rows()) } : []
    for result in results { try result.publish() }
    for (index, result) in results.enumerated() {
      let rows = counts[index] == 1 ? "1 row" : "\(counts[index]) rows"
      let columns = result.job.items.map(\.name).joined(separator: ", ")
      let line = "\(result.job.name): \(rows) in \(result.destination)/ (\(columns))"
      for line in comparisons.isEmpty ? [line] : comparisons[index].lines(name: result.job.name) {
        output(FlinkSQL.printable(line))
      }
    }
    return comparisons.allSatisfy(\.isEqual)
  }
}

extension FlinkJob {
  /// Whether one copy of the input serves both jobs.
  fileprivate func hasSource(of other: FlinkJob) -> Bool {
    plan.shape.hasColumns(of: other.plan.shape) && plan.series?.zone == other.plan.series?.zone
  }
}
