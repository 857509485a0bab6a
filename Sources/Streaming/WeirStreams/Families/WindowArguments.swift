import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

// Arguments that engines over windows of time share.
extension Call {
  /// The columns of times and how to read them; nil where the clock of the host counts.
  func windowTimes(of shape: TableSnapshot) throws -> WindowTimes? {
    if hasParameter("useSystemTime"), try flag("useSystemTime") { return nil }
    guard isGiven("timeColumn") else {
      throw KernelError.arguments("\(name): `timeColumn` must be given unless `useSystemTime` is true")
    }
    return try WindowTimes(try columns("timeColumn", of: shape), of: shape)
  }

  /// - Throws: `.value` for what is not above 0.
  func positive(_ parameter: String) throws -> Int64 {
    let place = index(of: parameter)
    let value = try bounded(place)
    guard value > 0 else { throw invalid(place, "must be above 0, got \(value)") }
    return value
  }

  /// A duration in units of the time column; nil for another value.
  /// - Throws: `.value` for a duration that is no whole number of units.
  func units(_ value: borrowing Cell, _ place: Int, of type: ElementType) throws -> Int64? {
    guard let duration = value.durationValue else { return nil }
    guard let units = duration.units(of: type), units.isExact else {
      throw invalid(place, "must be a whole number of \(type.name) units, got \(duration.description)")
    }
    return try bounded(units.count, place)
  }

  /// The length of a window in units of the time column, given as their number or as a duration.
  func length(_ parameter: String, of type: ElementType) throws -> Int64 {
    let place = index(of: parameter)
    guard let count = try units(self[place], place, of: type) else { return try positive(parameter) }
    guard count > 0 else { throw invalid(place, "must be above 0, got \(self[place].text)") }
    return count
  }

  /// Nil where it is left out.
  /// - Parameter type: that of the time column, for a parameter that may be a duration.
  func natural(_ parameter: String, of type: ElementType? = nil) throws -> Int64? {
    guard isGiven(parameter) else { return nil }
    let place = index(of: parameter)
    let duration = if let type { try units(self[place], place, of: type) } else { Int64?.none }
    let value = if let duration { duration } else { try bounded(place) }
    guard value >= 0 else { throw invalid(place, "must not be negative, got \(value)") }
    return value
  }

  /// A number that engines can add to any time: nine years in nanoseconds, and far more in other units.
  /// - Throws: `.value` for a larger one.
  func bounded(_ place: Int) throws -> Int64 { try bounded(Int64(try int(place)), place) }

  func bounded(_ value: Int64, _ place: Int) throws -> Int64 {
    let most: Int64 = 1 << 58
    guard value.magnitude <= most else { throw invalid(place, "must be \(most) at most, got \(value)") }
    return value
  }

  /// So many units of the clock in nanoseconds, which can be added to the time of the host.
  func nanoseconds(_ count: Int64, each unit: Int64) -> Int64 { min(count.clampedProduct(unit), 1 << 62) }

  /// - Throws: `.arguments` when both parameters are given.
  func refuse(_ parameter: String, with others: [String]) throws {
    guard isGiven(parameter) else { return }
    for other in others where hasParameter(other) && isGiven(other) {
      throw KernelError.arguments("\(name): `\(parameter)` does not go together with `\(other)`")
    }
  }

  /// The lengths of windows, each a multiple of `step`.
  func windowSizes(step: Int64, of type: ElementType) throws -> [Int64] {
    let place = index(of: "windowSize")
    let sizes: [Int64]
    if let vector = self[place].vector {
      guard vector.count > 0 else { throw expected(place, "an integer or several") }
      sizes = try (0..<vector.count).map {
        try checked(try units(vector.cell(at: $0), place, of: type) ?? vector.cell(at: $0).asInt64(), place, step)
      }
    } else {
      sizes = [try checked(try length("windowSize", of: type), place, step)]
    }
    return sizes
  }

  private func checked(_ size: Int64, _ place: Int, _ step: Int64) throws -> Int64 {
    guard try bounded(size, place) > 0, size % step == 0 else {
      throw invalid(place, "must be a multiple of `step`, got \(size)").hinting("`step` is \(step)")
    }
    guard size / step <= StepWindows.closedMax else {
      throw invalid(
        place, "must be \(StepWindows.closedMax) steps at most: each row would be in \(size / step) windows")
    }
    return size
  }

  /// Whether windows have their right bound, and not their left one.
  func closesRight() throws -> Bool {
    let place = index(of: "closed")
    let closed = try string(place, default: "left").lowercased()
    guard closed == "left" || closed == "right" else { throw invalid(place, "must be 'left' or 'right'") }
    return closed == "right"
  }

  /// The part of each step whose rows count; nil for all.
  func subWindow(step: Int64, _ type: ElementType?) throws -> Range<Int64>? {
    guard isGiven("subWindow") else { return nil }
    let place = index(of: "subWindow")
    guard let pair = self[place].pair else { throw expected(place, "a pair such as 0:10 or 0s:10s") }
    let bounds = try (0..<2).map { index in
      let bound = pair.elements.cell(at: index)
      guard let duration = bound.durationValue else { return try bound.asInt64() }
      return try Binning.units(duration, of: type ?? .timestamp)
    }
    guard bounds[0] >= 0, bounds[0] < bounds[1], bounds[1] <= step else {
      throw invalid(place, "must lie within a window, and begin before it ends")
    }
    return bounds[0]..<bounds[1]
  }

  /// How often windows are output before they end; nil for never.
  /// - Parameter step: what `updateTime` must be a part of; nil for anything.
  func windowUpdates(partOf step: Int64?, _ type: ElementType) throws -> WindowUpdates? {
    guard let interval = try natural("updateTime", of: type) else { return nil }
    guard interval > 0 else { return .everyBatch }
    if let step, step % interval != 0 {
      throw invalid(index(of: "updateTime"), "must be a part of `step`, got \(interval)")
    }
    // Rows wait for twice the interval, but for two seconds at least.
    return .every(
      interval: interval, nanoseconds: max(nanoseconds(2 * interval, each: type.nanosecondsPerUnit), 2_000_000_000))
  }

  /// So many rows that no window needs are kept.
  func spareRowsMax(default fallback: Int) throws -> Int {
    hasParameter("garbageSize") && isGiven("garbageSize") ? Int(try positive("garbageSize")) : fallback
  }

  /// What metrics are for windows without rows; empty when such windows are not output.
  func windowFills() throws -> [EmptyWindowFill] {
    isGiven("fill") ? try windowFills(self[index(of: "fill")]) : []
  }

  func windowFills(_ fills: borrowing Cell) throws -> [EmptyWindowFill] {
    let place = index(of: "fill")
    guard let vector = fills.vector else {
      if fills.stringValue?.lowercased() == "none" { return [] }
      return [try fill(fills)]
    }
    return try (0..<vector.count).map { row in
      let value = vector.cell(at: row)
      guard value.stringValue?.lowercased() != "none" else {
        throw invalid(place, "cannot have 'none' among several")
      }
      return try fill(value)
    }
  }

  private func fill(_ value: borrowing Cell) throws -> EmptyWindowFill {
    guard let word = value.stringValue else {
      return value.isNull ? .null : .value(EmbeddedFill(value.copy()))
    }
    switch word.lowercased() {
    case "null": return .null
    case "ffill": return .previous
    default: throw invalid(index(of: "fill"), "must be 'none', 'null', 'ffill' or a number, got '\(word)'")
    }
  }

  /// - Throws: `.shape` when `fill` has several values, and not one for each metric.
  func checkFills(_ fills: [EmptyWindowFill], _ metrics: [any SlotMetrics]) throws {
    let count = metrics.reduce(0) { $0 + $1.samples.count }
    guard isGiven("fill"), self[index(of: "fill")].vector != nil, fills.count != count else { return }
    throw KernelError.shape(
      "\(name): `fill` must have a value for each of the \(count) metrics, got \(fills.count). RefId: S03015")
  }

  /// The metrics of each length of windows: `metrics` itself for one, else a tuple with a part for each.
  func windowMetrics(lengths: Int, over shape: TableSnapshot) throws -> [any SlotMetrics] {
    let place = index(of: "metrics")
    let spareRows = try spareRowsMax(default: 50_000)
    let author = session
    let make = { (codes: [CodeObject]) in
      try SlotMetricsMaker.make(codes, over: shape, spareRowsMax: spareRows, author: author)
    }
    guard lengths > 1 else { return [try make(try metacode("metrics"))] }
    guard let tuple = self[place].tuple, tuple.count == lengths else {
      throw invalid(place, "must be a tuple with metacode for each of the \(lengths) window sizes")
    }
    return try (0..<lengths).map { try make(try metacode(tuple.cell(at: $0), place)) }
  }
  /// Times of day, in units from midnight.
  func clockTimes(_ parameter: String, nanosecondsPerUnit: Int64) throws -> [Int64] {
    let place = index(of: parameter)
    let times = try vectorOrScalar(place)
    guard times.type.isTimeOfDay, !times.hasNull else { throw expected(place, "times of day such as 09:30:00") }
    return (0..<times.count).map { times.cell(at: $0).rawInteger * times.type.nanosecondsPerUnit / nanosecondsPerUnit }
  }

  /// BOOLs; all false where they are left out.
  func flags(_ parameter: String, count: Int) throws -> [Bool] {
    guard isGiven(parameter) else { return Array(repeating: false, count: count) }
    let place = index(of: parameter)
    let flags = try vectorOrScalar(place)
    guard flags.type == .bool, flags.count == count else { throw expected(place, "\(count) BOOLs") }
    return (0..<count).map { flags.cell(at: $0).isTrue }
  }
}
