import WeirRunning
import WeirRuntime
import WeirTables

/// The windows of a time-series engine, as its arguments describe them.
struct WindowDefinition {
  let times: WindowTimes?
  let step: Int64
  let sizes: [Int64]
  private(set) var rules: StepWindows.Rules
  private(set) var core = WindowCore.Definition()

  /// The type that times are computed in.
  var type: ElementType { times?.type ?? .timestamp }

  /// - Parameter windows: those of a call of `rolling`, for an engine without such parameters of its own.
  init(_ call: borrowing Call, over shape: TableSnapshot, _ windows: WindowStage.Windows? = nil) throws {
    times = try call.windowTimes(of: shape)
    let type = times?.type ?? .timestamp
    if let windows {
      (step, sizes) = try WindowDefinition.lengths(windows)
      try NanosecondSpan(windows.length.cell, of: type)?
        .report("`window` of `rolling`", takesDuration: false, at: call.span, in: call.session)
    } else {
      step = try call.length("step", of: type)
      sizes = try call.windowSizes(step: step, of: type)
    }
    try WindowDefinition.checkCombinations(call, type)
    rules = StepWindows.Rules(grid: try WindowDefinition.evenGrid(step, type, call))
    rules.spans = sizes.map { [step] in $0 / step }
    core.times = times
    core.sizes = sizes
    core.closesRight = try call.closesRight()
    core.fills = try windows?.fill.map { try call.windowFills($0.cell) } ?? call.windowFills()
    rules.fills = !core.fills.isEmpty
    rules.part = try call.subWindow(step: step, type)
    rules.updates = try call.windowUpdates(partOf: step, type)
    try readDelays(call)
    try readShownTime(call)
    try readPurging(call)
  }

  /// The step of `rolling` is 1 where none is given.
  private static func lengths(_ windows: WindowStage.Windows) throws -> (step: Int64, sizes: [Int64]) {
    let length = try windows.length.cell.asInt64()
    let step = try windows.step?.cell.asInt64() ?? 1
    guard step > 0, length > 0, length % step == 0 else {
      throw KernelError.value("rolling: the window must be a multiple of its step, got \(length) and \(step)")
    }
    return (step, [length])
  }

  static func evenGrid(_ step: Int64, _ type: ElementType, _ call: borrowing Call) throws -> (Int64) -> any WindowGrid {
    let alignment: Int64 = try alignment(step, type, call)
    return { EvenGrid(from: $0, step: step, alignment: alignment) }
  }

  /// The length of which the start of the first window is a multiple, by `alignToClock` and `roundTime`.
  private static func alignment(_ step: Int64, _ type: ElementType, _ call: borrowing Call) throws -> Int64 {
    if try call.flag("alignToClock") { return step }
    let rounds: Bool = try call.flag("roundTime", default: true)
    return type == .month ? 12 : WindowAlignment.size(step: step, type: type, rounds: rounds)
  }

  // MARK: Arguments

  private static func checkCombinations(_ call: borrowing Call, _ type: ElementType) throws {
    let usesClock = try call.flag("useSystemTime")
    for parameter in ["updateTime", "forceTriggerTime", "subWindow"] where usesClock && call.isGiven(parameter) {
      throw KernelError.arguments("\(call.name): `\(parameter)` needs `useSystemTime=false`")
    }
    if try call.natural("acceptedDelay", of: type) ?? 0 > 0 {
      try call.refuse("acceptedDelay", with: ["forceTriggerTime", "updateTime", "subWindow"])
    }
    try call.refuse("forceTriggerTime", with: ["updateTime"])
    if try call.natural("updateTime", of: type) ?? 0 > 0 { try call.refuse("subWindow", with: ["updateTime"]) }
  }

  private mutating func readDelays(_ call: borrowing Call) throws {
    let delay = try call.natural("acceptedDelay", of: type) ?? 0
    guard times == nil else {
      rules.acceptedDelay = delay
      rules.forceAfter = try call.natural("forceTriggerTime", of: type)
      return
    }
    guard delay <= sizes.min() ?? 0 else {
      throw call.invalid(call.index(of: "acceptedDelay"), "must not be longer than `windowSize`")
    }
    core.clockDelay = delay
    // By the clock windows end at once, whichever group has rows.
    rules.forceAfter = 0
  }

  private mutating func readShownTime(_ call: borrowing Call) throws {
    if try call.flag("useWindowStartTime") {
      guard sizes.count == 1 else {
        throw call.invalid(call.index(of: "useWindowStartTime"), "must be false when there are several window sizes")
      }
      rules.shownBefore = sizes[0]
    }
    guard let part = rules.part else { return }
    guard sizes == [step] else { throw KernelError.arguments("\(call.name): `subWindow` needs `windowSize` = `step`") }
    rules.shownBefore = step - part.upperBound
  }

  private mutating func readPurging(_ call: borrowing Call) throws {
    guard call.isGiven("keyPurgeFreqInSec"), try call.int(call.index(of: "keyPurgeFreqInSec")) > 0 else { return }
    guard rules.forceAfter != nil, !rules.fills else {
      throw KernelError.arguments("\(call.name): `keyPurgeFreqInSec` needs `forceTriggerTime`, and no `fill`")
    }
    core.purgeInterval = call.nanoseconds(try call.positive("keyPurgeFreqInSec"), each: 1_000_000_000)
  }
  // MARK: Sessions

  /// Puts the windows into the sessions of a day. Without sessions they lie as those of any time-series engine.
  mutating func readSessions(_ call: borrowing Call) throws {
    guard call.isGiven("sessionBegin") || call.isGiven("sessionEnd") else { return }
    let nanoseconds = type.nanosecondsPerUnit
    guard nanoseconds > 0, nanoseconds < 3_600_000_000_000, type != .minute else {
      throw KernelError.type("\(call.name): the times of rows must be as fine as seconds, got \(type.name)")
    }
    let unitsPerDay = 86_400_000_000_000 / nanoseconds
    let begins = try call.clockTimes("sessionBegin", nanosecondsPerUnit: nanoseconds)
    let ends = try call.clockTimes("sessionEnd", nanosecondsPerUnit: nanoseconds)
    guard begins.count == ends.count, !begins.isEmpty else {
      throw KernelError.shape("\(call.name): `sessionBegin` and `sessionEnd` must have as many times")
    }
    let day = try TradingDay(begins: begins, ends: ends, unitsPerDay: unitsPerDay)
    let glued = try call.flags("mergeSession", count: begins.count - 1)
    var gridRules = DailyGrid.Rules(length: step, alignment: 1)
    gridRules.mergesEnd = try call.flag("mergeSessionEnd") && !core.closesRight
    gridRules.mergesLast = try call.flag("mergeLastWindow")
    if gridRules.mergesLast { try call.refuse("mergeLastWindow", with: ["subWindow"]) }
    let followsClock: Bool = try call.flag("alignToClock")
    if !gridRules.mergesLast || followsClock { gridRules.alignment = try WindowDefinition.alignment(step, type, call) }
    gridRules.showsUncutEnds = try followsClock && call.flag("useWindowStartTime")
    if followsClock { try checkAlignment(of: day.chains(glued: glued), call) }
    let grid = DailyGrid(
      day.chains(glued: glued), dayStart: day.start, unitsPerDay: unitsPerDay, span: rules.spans.max() ?? 1, gridRules)
    rules.grid = { _ in grid }
    // The last row of a session has no later one that could let it be output.
    if gridRules.mergesEnd, rules.updates != nil { rules.isLastMoment = { grid.isSessionEnd($0) } }
    if try call.flag("keyPurgeDaily", default: true) { rules.day = { grid.day(at: $0) } }
    if let delay = try call.natural("forceTriggerSessionEndTime") {
      let ends = day.chains(glued: glued).map { chain in
        (day.start + chain.parts[chain.parts.count - 1].upperBound) % unitsPerDay
      }
      core.sessionEnds = SessionEnds(ends: ends, delay: delay, type: type)
    }
  }

  /// Refuses sessions whose windows cannot obey `alignToClock`.
  private func checkAlignment(of chains: [DailyGrid.Chain], _ call: borrowing Call) throws {
    let place: Int = call.index(of: "alignToClock")
    // The sessions of each day have the same windows.
    guard (TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit) % step == 0 else {
      throw call.invalid(place, "needs a `step` that divides a day when there are sessions")
    }
    for chain in chains {
      for (before, after) in zip(chain.parts, chain.parts.dropFirst())
      where (after.lowerBound - before.upperBound) % step != 0 {
        throw call.invalid(place, "needs pauses that are multiples of `step` where `mergeSession` joins sessions")
      }
    }
  }
}
