import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

// Engines that compute metrics over windows of rows.
extension StreamCatalog {
  static let windowEngines: [Builtin] = [
    Builtin(
      "createTimeSeriesEngine(name, windowSize, step, metrics, dummyTable, outputTable, [timeColumn], [useSystemTime=false], [keyColumn], "
        + "[garbageSize=50000], [updateTime], [useWindowStartTime=false], [roundTime=true], [snapshotDir], [snapshotIntervalInMsgCount], [fill='none'], "
        + "[forceTriggerTime], [raftGroup], [keyPurgeFreqInSec=-1], [closed='left'], [outputElapsedMicroseconds=false], [subWindow], [parallelism=1], "
        + "[acceptedDelay=0], [outputHandler], [msgAsTable=false], [alignToClock])",
      aliases: ["createTimeSeriesAggregator"]
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.timeSeries, [shape], timing: .elapsed) { call in
        let hasLists = try call.columns("keyColumn", of: shape).contains { shape.columns[$0].storage == .array }
        guard hasLists else { return try windowCore(call, try WindowDefinition(call, over: shape), shape) }
        // Elements of array vectors are keys of their own.
        let flat = try FlatRowsCore.flat(shape)
        return FlatRowsCore(try windowCore(call, try WindowDefinition(call, over: flat), flat))
      }
    },
    Builtin(
      "createSessionWindowEngine(name, sessionGap, metrics, dummyTable, outputTable, [timeColumn], [useSystemTime=false], [keyColumn], [updateTime], "
        + "[useSessionStartTime=true], [snapshotDir], [snapshotIntervalInMsgCount], [raftGroup], [forceTriggerTime])"
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.sessionWindow, [shape]) { call in try sessionCore(call, shape) }
    },
    Builtin(
      "createDailyTimeSeriesEngine(name, windowSize, step, metrics, dummyTable, outputTable, [timeColumn], [useSystemTime=false], [keyColumn], [garbageSize], "
        + "[updateTime], [useWindowStartTime], [roundTime=true], [snapshotDir], [snapshotIntervalInMsgCount], [fill='none'], [sessionBegin], [sessionEnd], "
        + "[mergeSessionEnd=false], [forceTriggerTime], [raftGroup], [forceTriggerSessionEndTime], [keyPurgeFreqInSec], [closed='left'], "
        + "[outputElapsedMicroseconds=false], [subWindow], [parallelism=1], [acceptedDelay=0], [outputHandler], [msgAsTable=false], [keyPurgeDaily=true], "
        + "[mergeLastWindow=false], [mergeSession], [alignToClock])"
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.dailyTimeSeries, [shape], timing: .elapsed) { call in
        var definition = try WindowDefinition(call, over: shape)
        try definition.readSessions(call)
        return try windowCore(call, definition, shape)
      }
    },
    Builtin(
      "createAnomalyDetectionEngine(name, metrics, dummyTable, outputTable, timeColumn, [keyColumn], [windowSize], [step], [garbageSize=2000], [roundTime=true], "
        + "[snapshotDir], [snapshotIntervalInMsgCount], [raftGroup], [anomalyDescription], [alignToClock])"
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.anomalyDetection, [shape]) { call in try anomalyCore(call, shape) }
    },
  ]

  static func windowCore(
    _ call: borrowing Call, _ definition: WindowDefinition, _ shape: TableSnapshot
  ) throws -> WindowCore {
    let metrics = try call.windowMetrics(lengths: definition.sizes.count, over: shape)
    try call.checkFills(definition.core.fills, metrics)
    return try WindowCore(
      metrics, over: shape, keyColumns: try call.columns("keyColumn", of: shape), definition.core
    ) { StepWindows(definition.rules, canTakeBack: $0) }
  }

  private static func sessionCore(_ call: borrowing Call, _ shape: TableSnapshot) throws -> WindowCore {
    var definition = WindowCore.Definition(times: try call.windowTimes(of: shape))
    let type = definition.times?.type ?? .timestamp
    if definition.times != nil, let idle = try call.natural("forceTriggerTime", of: type) {
      definition.idleNanoseconds = call.nanoseconds(idle, each: type.nanosecondsPerUnit)
    }
    let showsStart = try call.flag("useSessionStartTime", default: true)
    let updates = try call.windowUpdates(partOf: nil, type)
    guard updates == nil || showsStart else {
      throw KernelError.arguments("\(call.name): `updateTime` needs `useSessionStartTime=true`")
    }
    let gap = try call.length("sessionGap", of: type)
    return try WindowCore(
      try call.windowMetrics(lengths: 1, over: shape), over: shape,
      keyColumns: try call.columns("keyColumn", of: shape),
      definition
    ) { [endsByClock = definition.times == nil] in
      SessionWindows(gap: gap, showsStart: showsStart, endsByClock: endsByClock, updates: updates, canTakeBack: $0)
    }
  }
  private static func anomalyCore(_ call: borrowing Call, _ shape: TableSnapshot) throws -> AnomalyCore {
    let conditions: [CodeObject] = try call.metacode("metrics").map { try $0.asWritten() }
    let parts = try ConditionParts(conditions, over: shape, author: call.session)
    let times = try WindowTimes(try call.columns("timeColumn", of: shape), of: shape)
    let descriptions =
      call.isGiven("anomalyDescription")
      ? try call.strings(call.index(of: "anomalyDescription")) : parts.conditions.map(\.text)
    guard descriptions.count == parts.conditions.count else {
      throw call.invalid(
        call.index(of: "anomalyDescription"), "must have a text for each of the \(parts.conditions.count) metrics")
    }
    var windows = StepWindows.Rules { _ in EvenGrid(from: 0, step: 1, alignment: 1) }
    var metrics: (any SlotMetrics)?
    if !parts.aggregates.isEmpty {
      let step = try call.length("step", of: times.type)
      windows.grid = try WindowDefinition.evenGrid(step, times.type, call)
      windows.spans = try call.windowSizes(step: step, of: times.type).map { $0 / step }
      guard windows.spans.count == 1 else { throw call.expected(call.index(of: "windowSize"), "an integer") }
      metrics = try SlotMetricsMaker.make(
        parts.aggregates, over: shape, spareRowsMax: try call.spareRowsMax(default: 2000), author: call.session)
    }
    return try AnomalyCore(
      parts, metrics, over: shape, keyColumns: try call.columns("keyColumn", of: shape), times: times,
      descriptions: descriptions, windows: windows, author: call.session)
  }
}
