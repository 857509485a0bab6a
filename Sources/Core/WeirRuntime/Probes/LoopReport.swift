import Synchronization
import WeirSyntax

/// How a compiled loop runs, for `--profile`.
package struct LoopReport: Sendable {
  package struct Line: Sendable {
    package let source: SourceText
    package let number: Int
  }

  package let loop: Line
  /// The turns that were counted up to this report, with those of inner loops.
  package let turnCount: Int
  package let isMachineCode: Bool
  /// The reason why the loop has no machine code, or leaves it often; nil when there is none.
  package fileprivate(set) var reason: String?
  /// The statement that `reason` describes; nil when it describes the loop.
  package fileprivate(set) var statement: Line?
}

extension TypedProgram {
  /// A statement is blamed if the nodes run it in at least one of so many turns.
  private static let blamedTurnsMax: Int = 16

  /// Gives the profiler the state of the loop after a run.
  @inline(never)
  func report(turns: UInt32, _ state: UnsafeMutablePointer<ExecutionState>) {
    profiledTurns += Int(turns)
    // A loop with short runs would spend its time on reports.
    guard profiledTurns >= nextReportedTurn else { return }
    nextReportedTurn = profiledTurns + profiledTurns / 8
    let session: SessionContext = state.pointee.session.takeUnretainedValue()
    func line(_ span: SourceSpan) -> LoopReport.Line? {
      guard let source = session.sources[span] else { return nil }
      return LoopReport.Line(source: source, number: source.position(of: span.start).line)
    }
    func busiestStep(_ counts: UnsafeMutablePointer<Int>) -> Int {
      graph.steps.indices.reduce(0) { counts[$1] > counts[$0] ? $1 : $0 }
    }
    guard let loop = line(graph.location) else { return }
    var report: LoopReport = LoopReport(loop: loop, turnCount: profiledTurns, isMachineCode: policy.code != nil)
    if case let step = busiestStep(untypedCounts), untypedCounts[step] * Self.blamedTurnsMax > profiledTurns {
      report.reason = "is not compiled"
      report.statement = line(graph.location(of: step))
    } else if policy.code == nil {
      report.reason = MachineCodePolicy.obstacle(self, state)
      if report.reason == nil, policy.setbackCount > 0, case let step = busiestStep(exitCounts), exitCounts[step] > 0 {
        report.reason = "often meets a null or another special case"
        report.statement = line(graph.location(of: step))
      }
      if report.reason == nil { report.reason = policy.setbackCount > 0 ? "its runs are too short" : "too few turns" }
    }
    session.probes?.loopReports.withLock { reports in
      let known: Int? = reports[graph.location]?.turnCount
      guard known ?? 0 <= report.turnCount, known != nil || reports.count < ScriptProbes.textPointsMax else { return }
      reports[graph.location] = report
    }
  }
}

extension ScriptProbes {
  /// The loops that were compiled while the profiler was on, in no order.
  package var loops: [LoopReport] { loopReports.withLock { Array($0.values) } }
}
