extension SimulationPlan {
  /// A plan whose run breaks a promise, with only those faults that it takes: none of them can be left out alone.
  /// - Source: Andreas Zeller and Ralf Hildebrandt, "Simplifying and Isolating Failure-Inducing Input" (2002).
  package func minimised() -> SimulationPlan {
    var plan = self
    guard let end = plan.violationTime else { return self }
    plan.faults.removeAll { $0.time > end }
    var width = max(1, plan.faults.count / 2)
    while true {
      let before = plan.faults.count
      plan.removeFaults(width: width)
      if width > 1 { width /= 2 } else if plan.faults.count == before { return plan }
    }
  }

  /// When its run breaks a promise; nil for a good run.
  private var violationTime: Int64? {
    var simulation = RaftSimulation(self)
    let report = simulation.run()
    return report.violation == nil ? nil : report.time
  }

  /// Leaves out every run of `width` faults without which there is still a violation.
  private mutating func removeFaults(width: Int) {
    var start = 0
    while start < faults.count {
      var shorter = self
      shorter.faults.removeSubrange(start..<min(start + width, faults.count))
      if shorter.violationTime != nil { self = shorter } else { start += width }
    }
  }
}
