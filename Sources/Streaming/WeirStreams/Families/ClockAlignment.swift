import WeirRuntime
import WeirTables

/// The default of `alignToClock`: a step that is a duration follows the clock, and a number has DolphinDB's windows.
package enum ClockAlignment {
  package static let parameter: String = "alignToClock"

  /// The step of an engine whose windows follow the clock unless its arguments say otherwise; nil for other engines.
  /// - Parameter argument: finds a given argument by the name of its parameter.
  package static func defaultStep(_ argument: (String) throws -> EmbeddedValue?) rethrows -> Duration? {
    guard let step = try (argument("step") ?? argument("triggeringInterval"))?.cell.durationValue else { return nil }
    guard try argument("sessionBegin") != nil else { return step }
    // Sessions cannot follow the clock with a step that does not divide a day, or across merged pauses.
    let length: Int64 = Int64(step.count).clampedProduct(step.unit.nanoseconds ?? 0)
    return try length > 0 && TemporalConversion.nanosecondsPerDay % length == 0 && argument("mergeSession") == nil
      ? step : nil
  }
}

extension Call {
  /// Runs `body` with this call, in which `alignToClock` has its default. A stored state keeps its alignment, and a
  /// graph has chosen that of its engines when it was submitted.
  func aligned<Result: ~Copyable>(
    like snapshots: EngineSnapshots?, _ body: (borrowing Call) throws -> Result
  ) throws -> Result {
    let parameter: String = ClockAlignment.parameter
    guard hasParameter(parameter), !isGiven(parameter), EngineRequest.of(try engineName()) == nil,
      ClockAlignment.defaultStep({ isGiven($0) ? EmbeddedValue(self[index(of: $0)].copy()) : nil }) != nil,
      try snapshots?.contents.map({ try SnapshotHeader(of: $0.columns) })?.fingerprint.signature.contains(parameter)
        != false, let function = session.catalog.function(name)
    else { return try body(self) }
    let slab: ArgumentSlab = ArgumentSlab(count: function.parameters.list.count)
    for index in 0..<count { slab[index] = self[index].copy() }
    slab[index(of: parameter)] = .bool(true)
    return try body(Call(slab.cells, count: slab.count, state: state, function: function))
  }
}
