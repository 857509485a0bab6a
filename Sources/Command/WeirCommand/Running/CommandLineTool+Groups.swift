import WeirBuiltins
import WeirHost
import WeirRaft

extension CommandLineTool {
  /// Runs seeds up to the first that breaks a promise. A single seed also tells which faults it took.
  func simulate(_ request: GroupSimulation) -> ExitCode {
    let start = host.clock.monotonicNanoseconds()
    var total = SimulationReport()
    for number in 0..<UInt64(request.seedCount) {
      let seed = request.firstSeed + number
      let plan = SimulationPlan(
        seed: seed, serverCount: request.serverCount, duration: Int64(request.seconds) * 1_000_000_000,
        appendsPerSecond: request.load, mutant: request.mutant)
      var simulation = RaftSimulation(plan)
      let report = simulation.run()
      total.add(report)
      guard let violation = report.violation else { continue }
      streams.output.writeLine(
        "version=\(WeirVersion.text) seed=\(seed) event=\(report.events): \(violation); replay: \(request.replay(of: seed))"
      )
      if request.seedCount == 1 { explain(plan) }
      return .scriptError
    }
    let seconds = max(1e-9, Double(host.clock.monotonicNanoseconds() - start) / 1e9)
    streams.output.writeLine(summary(of: total, request, seconds: seconds))
    return .success
  }

  /// Shows the faults that suffice, and what happened last.
  private func explain(_ plan: SimulationPlan) {
    let shortest = plan.minimised()
    var simulation = RaftSimulation(shortest, isTraced: true)
    let report = simulation.run()
    streams.output.writeLine("with \(shortest.faults.count) of \(plan.faults.count) faults: \(report.violation ?? "")")
    for fault in shortest.faults { streams.output.writeLine("  \(fault)") }
    for line in simulation.trace?.lines.suffix(Self.shownEvents) ?? [] { streams.output.writeLine(line) }
  }

  /// Enough to see the last election.
  private static let shownEvents = 40

  private func summary(of total: SimulationReport, _ request: GroupSimulation, seconds: Double) -> String {
    let faults = zip(Fault.Kind.allCases, total.faults).map { "\($0.rawValue) \($1)" }.joined(separator: ", ")
    let speed = Int((Double(request.seedCount) / seconds).rounded())
    return """
      \(request.seedCount) seeds, \(total.events) events, \(total.elections) elections, \(total.appends) appends, \(speed) seeds/s
      faults: \(faults)
      """
  }
}
