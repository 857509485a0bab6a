import WeirRuntime
import WeirTables

// Windows that end when enough has come.
extension StreamCatalog {
  static let thresholdEngine: [Builtin] = [
    Builtin(
      "createThresholdEngine(name, threshold, metrics, dummyTable, outputTable, thresholdColumn, [keyColumn], [timeColumn], [sessionBegin], "
        + "[sessionEnd], [keyPurgeDaily=true], [forceTriggerSessionEndTime=0], [snapshotDir], [snapshotIntervalInMsgCount], "
        + "[outputElapsedMicroseconds=false], [outputThreshold=false])"
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.threshold, [shape], timing: .elapsed) { call in
        let metrics = try call.windowMetrics(lengths: 1, over: shape)
        return try ThresholdCore(
          metrics[0], over: shape, keyColumns: try call.columns("keyColumn", of: shape), try definition(call, shape))
      }
    }
  ]

  private static func definition(_ call: borrowing Call, _ shape: TableSnapshot) throws -> ThresholdCore.Definition {
    let columns = try call.columns("thresholdColumn", of: shape)
    guard columns.count == 1, shape.columns[columns[0]].type.isNumeric else {
      throw call.expected(call.index(of: "thresholdColumn"), "the name of a column of numbers")
    }
    var definition = ThresholdCore.Definition(threshold: Double(try call.positive("threshold")), column: columns[0])
    definition.showsThreshold = try call.flag("outputThreshold")
    let hasSessions = call.isGiven("sessionBegin") || call.isGiven("sessionEnd")
    guard call.isGiven("timeColumn") else {
      guard !hasSessions else { throw KernelError.arguments("\(call.name): sessions need `timeColumn`") }
      return definition
    }
    let times = try WindowTimes(try call.columns("timeColumn", of: shape), of: shape)
    let unit = times.type.nanosecondsPerUnit
    definition.times = times
    if try call.flag("keyPurgeDaily", default: true), !times.type.isTimeOfDay, unit > 0 {
      definition.purgedDay = 86_400_000_000_000 / unit
    }
    guard hasSessions else { return definition }
    let sessions = try call.sessions(of: times.type)
    definition.sessions = sessions
    if let delay = try call.natural("forceTriggerSessionEndTime"), delay > 0 {
      definition.sessionEnds = SessionEnds(ends: sessions.map(\.upperBound), delay: delay, type: times.type)
    }
    return definition
  }
}

extension Call {
  /// The sessions of a day from `sessionBegin` and `sessionEnd`, in units of `type` from midnight.
  fileprivate func sessions(of type: ElementType) throws -> [ClosedRange<Int64>] {
    let unit = type.nanosecondsPerUnit
    guard unit > 0, unit <= 1_000_000_000 else {
      throw KernelError.type("\(name): the times of rows must be as fine as seconds, got \(type.name)")
    }
    let begins = try clockTimes("sessionBegin", nanosecondsPerUnit: unit)
    let ends = try clockTimes("sessionEnd", nanosecondsPerUnit: unit)
    guard begins.count == ends.count else {
      throw KernelError.shape("\(name): `sessionBegin` and `sessionEnd` must have as many times")
    }
    return try zip(begins, ends).map { begin, end in
      let end = end == 0 ? 86_400_000_000_000 / unit : end
      guard begin <= end else { throw invalid(index(of: "sessionEnd"), "must not be before `sessionBegin`") }
      return begin...end
    }
  }
}
