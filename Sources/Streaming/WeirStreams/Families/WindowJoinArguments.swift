import WeirRuntime
import WeirTables

extension Call {
  /// `maxDelayedTime` in the unit of the time column: 3 seconds where it is left out, one unit at least.
  func maxDelayedTime(_ tables: JoinTables) throws -> Int64 {
    if let time = try delay("maxDelayedTime", tables) { return time }
    let unit = tables.timeColumn().type.nanosecondsPerUnit
    return max(3_000_000_000 / max(unit, 1), 1)
  }

  /// The arguments of `createNearestJoinEngine`. Finds the columns of times, unless times are those of the clock.
  func nearestJoinOptions(_ tables: inout JoinTables) throws -> WindowJoinCore.Options {
    let usesSystemTime = try flag("useSystemTime")
    if !usesSystemTime { try addTimes(to: &tables) }
    _ = try positiveIfGiven("cachedTableCapacity")
    return WindowJoinCore.Options(
      window: .nearest(count: Int(try positive("kNearest"))), usesSystemTime: usesSystemTime,
      maxDelayedTime: usesSystemTime ? 3000 : try maxDelayedTime(tables),
      garbageSize: try positiveIfGiven("garbageSize") ?? 5000, fill: try nullFill())
  }

  func windowJoinCore(_ tables: JoinTables, _ options: WindowJoinCore.Options) throws -> WindowJoinCore {
    var options = options
    if isGiven("outputTable") {
      let columns = try shape("outputTable").columns
      options.listColumns = Set(columns.indices.filter { columns[$0].storage == .array })
    }
    let core = try WindowJoinCore(try metacode("metrics"), of: tables, options, in: session)
    guard options.fill.isEmpty || options.fill.count >= core.resultColumns.count else {
      throw invalid(index(of: "nullFill"), "must have a value for each column of the output table")
    }
    return core
  }

  private func nullFill() throws -> [EmbeddedValue] {
    guard isGiven("nullFill") else { return [] }
    let values = try vector(index(of: "nullFill"))
    return (0..<values.count).map { EmbeddedValue(values.cell(at: $0)) }
  }

  /// The arguments of `createWindowJoinEngine`. Finds the columns of times, unless times are those of the clock.
  func windowJoinOptions(_ tables: inout JoinTables) throws -> WindowJoinCore.Options {
    let usesSystemTime = try flag("useSystemTime")
    if !usesSystemTime { try addTimes(to: &tables) }
    var options = WindowJoinCore.Options(
      window: try window(usesSystemTime ? .timestamp : tables.timeColumn().type), usesSystemTime: usesSystemTime,
      maxDelayedTime: usesSystemTime ? 3000 : try maxDelayedTime(tables), sortsByTime: try flag("sortByTime"),
      garbageSize: try positiveIfGiven("garbageSize") ?? 5000)
    _ = try positiveIfGiven("cachedTableCapacity")
    options.purgeInterval = try positiveIfGiven("keyPurgeFreqInSec")
    options.hasTimeout = try flag("timeoutTrigger")
    if options.sortsByTime { try requireNot("maxDelayedTime", with: "sortByTime") }
    if options.hasTimeout, usesSystemTime || options.sortsByTime {
      throw invalid(index(of: "timeoutTrigger"), "cannot be used with `useSystemTime` or `sortByTime`")
    }
    options.fill = try nullFill()
    return options
  }

  /// - Parameter type: of the times.
  private func window(_ type: ElementType) throws -> WindowJoinCore.Window {
    let place = index(of: "window")
    let closed = try string(index(of: "closed"), default: "left")
    guard closed == "left" || closed == "right" else {
      throw invalid(index(of: "closed"), "must be \"left\" or \"right\", got \"\(closed)\"")
    }
    guard let pair = self[place].pair else { throw expected(place, "a pair such as -5:0 or -5s:0s") }
    let (from, to) = (try edge(pair.elements.cell(at: 0), type), try edge(pair.elements.cell(at: 1), type))
    guard from <= to else { throw invalid(place, "must not end before it begins") }
    guard from == 0, to == 0 else {
      guard closed == "left" else { throw invalid(index(of: "closed"), "is for the window 0:0 only") }
      return .span(from: from, to: to)
    }
    if closed == "right", try flag("useSystemTime") {
      throw invalid(index(of: "closed"), "must be \"left\" with `useSystemTime`")
    }
    return .sincePrevious(closed: closed == "left" ? .left : .right)
  }

  private func edge(_ value: borrowing Cell, _ type: ElementType) throws -> Int64 {
    let place = index(of: "window")
    guard value.elementType == .duration else {
      let number = try value.asInt64()
      guard !number.isNull else { throw invalid(place, "must not have nulls") }
      return try bounded(number, place)
    }
    let duration = Duration(packed: value.rawInteger)
    guard let length = duration.units(of: type), length.isExact else {
      throw invalid(place, "must be whole units of the time column, got \(duration.description)")
    }
    return try bounded(length.count, place)
  }
}
