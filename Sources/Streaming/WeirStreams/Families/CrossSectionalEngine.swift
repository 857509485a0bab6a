import WeirRuntime
import WeirTables

// The engine over the latest rows of all keys.
extension StreamCatalog {
  static let crossSectionalEngine: [Builtin] = [
    Builtin(
      "createCrossSectionalEngine(name, [metrics], dummyTable, [outputTable], keyColumn, [triggeringPattern='perBatch'], [triggeringInterval=1000], "
        + "[useSystemTime], [timeColumn], [lastBatchOnly=false], [contextByColumn], [snapshotDir], [snapshotIntervalInMsgCount], [raftGroup], "
        + "[outputElapsedMicroseconds=false], [roundTime=true], [keyFilter], [updatedContextGroupsOnly=false], "
        + "[alignToClock])",
      aliases: ["createCrossSectionalAggregator"]
    ) { call in
      let shape = try call.shape("dummyTable")
      return try call.makeEngine(.crossSectional, [shape], timing: .elapsedAndRowsLast) { call in
        try crossSectionalCore(call, shape)
      }
    }
  ]

  private static func crossSectionalCore(_ call: borrowing Call, _ shape: TableSnapshot) throws -> CrossSectionalCore {
    // Patterns that look at the times of rows take `timeColumn` without `useSystemTime=false`, as tutorials write them.
    let readsTimes = try ["keyCount", "dataInterval"].contains(pattern(call)) && call.isGiven("timeColumn")
    let times =
      try call.flag("useSystemTime", default: !readsTimes)
      ? nil : WindowTimes(try call.columns("timeColumn", of: shape), of: shape)
    var definition = CrossSectionalCore.Definition(trigger: try trigger(call, times), times: times)
    definition.contextColumns = try call.columns("contextByColumn", of: shape)
    definition.skipsOldGroups = try call.flag("updatedContextGroupsOnly")
    definition.keepsLatestTimeOnly = try call.flag("lastBatchOnly")
    if definition.keepsLatestTimeOnly, case .count = definition.trigger {
    } else if definition.keepsLatestTimeOnly {
      throw KernelError.arguments("\(call.name): `lastBatchOnly` needs triggeringPattern='keyCount'")
    }
    var metrics: CrossSectionMetrics?
    if call.isGiven("metrics"), call.isGiven("outputTable") {
      metrics = CrossSectionMetrics(
        codes: try call.metacode("metrics"), shape: shape,
        contexts: definition.contextColumns.map { shape.names[$0] }, filter: try call.condition("keyFilter"),
        author: call.session)
    }
    return try CrossSectionalCore(
      try metrics?.query(), metrics: metrics, over: shape, keyColumns: try call.columns("keyColumn", of: shape),
      definition)
  }

  // MARK: Triggers

  private static func pattern(_ call: borrowing Call) throws -> String {
    try call.string(call.index(of: "triggeringPattern"), default: "perBatch")
  }

  static func trigger(_ call: borrowing Call, _ times: WindowTimes?) throws -> CrossSectionTrigger {
    let pattern = try pattern(call)
    if pattern == "keyCount" || pattern == "dataInterval", times == nil {
      throw KernelError.arguments(
        "\(call.name): triggeringPattern='\(pattern)' needs `timeColumn`, and no useSystemTime=true")
    }
    switch pattern {
    case "perBatch": return .batch
    case "perRow": return .row
    case "interval": return .clock(nanoseconds: call.nanoseconds(try interval(call), each: 1_000_000))
    case "dataInterval":
      let type: ElementType = times?.type ?? .timestamp
      let step: Int64 = call.isGiven("triggeringInterval") ? try call.length("triggeringInterval", of: type) : 1000
      return .interval(try WindowDefinition.evenGrid(step, type, call))
    case "keyCount": return try countTrigger(call)
    default:
      throw call.invalid(
        call.index(of: "triggeringPattern"), "must be 'perBatch', 'perRow', 'interval', 'keyCount' or 'dataInterval', got '\(pattern)'")
    }
  }

  private static func interval(_ call: borrowing Call) throws -> Int64 {
    call.isGiven("triggeringInterval") ? try call.positive("triggeringInterval") : 1000
  }

  /// A number of rows, or a tuple of it and what newer rows wait for.
  private static func countTrigger(_ call: borrowing Call) throws -> CrossSectionTrigger {
    let place = call.index(of: "triggeringInterval")
    guard call.isGiven("triggeringInterval"), let several = call[place].vector else {
      return .count(Int(try interval(call)), .none)
    }
    guard several.count == 2 else { throw call.expected(place, "a number, or a tuple of two") }
    let count = Int(try several.cell(at: 0).asInt64())
    let second = several.cell(at: 1)
    if let duration = second.durationValue {
      return .count(count, .nanoseconds(try Binning.units(duration, of: .nanotimestamp)))
    }
    let next = Int(try second.asInt64())
    guard count > 0, next > 0, next < count else {
      throw call.invalid(place, "must have a smaller number in the second place")
    }
    return .count(count, .rows(next))
  }
}
