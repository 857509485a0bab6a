import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `roll(X, step, [stepType], …)`, and the windows that it makes.
struct RollCall {
  enum StepType: String, CaseIterable { case time, row, volume, cumvol, window }

  private static let parameters = ["X", "step", "stepType", "fill", "closed", "origin", "exclude", "label"]

  let call: IntervalCall

  /// Nil when the first item of the query is something else.
  init?(_ query: QueryExecution) throws {
    guard let item = query.statement.items.first, case .call(let callee, let arguments) = item.expression.kind,
      callee.plainName == QueryFunction.roll.rawValue,
      query.binder.lowerer.function(named: QueryFunction.roll.rawValue) == nil
    else { return nil }
    call = try IntervalCall(arguments, item.expression.span, .roll, parameters: RollCall.parameters)
  }
}

extension QueryExecution {
  func rollCall() throws -> RollCall? {
    if let known = plan.roll { return known }
    let found = try RollCall(self)
    plan.roll = .some(found)
    return found
  }
}

/// A window of one group.
struct RollWindow {
  /// Places in the sorted rows.
  let rows: Range<Int>
  let group: Range<Int>
  /// Where it ends on the line of `X`.
  let end: Int64
  /// The place of its name among the windows that the script lists.
  var listed: Int?
}

/// The windows of all groups, on the line of the values of `X`: times, or volumes added up.
struct RollWindows {
  let stepType: RollCall.StepType
  let fill: String
  private let type: ElementType
  /// In units of `X`, or in rows.
  private let step: Int64
  private let closesRight: Bool
  private let origin: String
  /// Times of the day that have no windows.
  private let excluded: [Range<Int64>]
  /// The places of all sorted rows on the line.
  private let line: Vector
  private let listed: [(start: Int64, end: Int64)]

  /// - Parameters:
  ///   - values: `X`, sorted by group.
  ///   - groups: the places of each group's rows.
  init(_ call: RollCall, _ query: QueryExecution, _ values: Vector, _ groups: [Range<Int>]) throws {
    let arguments = IntervalArguments(call.call, query)
    let names = RollCall.StepType.allCases.map(\.rawValue)
    let stepType = RollCall.StepType(rawValue: try arguments.text("stepType", default: "time", among: names)) ?? .time
    self.stepType = stepType
    type = values.type
    fill = try arguments.text("fill", default: "none", among: ["none", "null", "prev"])
    closesRight = try arguments.text("closed", default: "left", among: ["left", "right"]) == "right"
    origin = try arguments.text("origin", default: "start_day", among: ["start_day", "start", "epoch"])
    if stepType == .time || stepType == .window, !type.isTemporal {
      throw ScriptError(.type, "`X` of `roll` must hold times, got \(type.name)", at: arguments.span)
    }
    listed = stepType == .window ? try RollWindows.listed(arguments, type) : []
    switch stepType {
    case .window: step = 1
    case .time: step = try arguments.timeSpan("step", of: type) ?? 0
    default: step = try arguments.units("step", of: type) ?? 0
    }
    guard step > 0 else { throw ScriptError(.arguments, "`roll` needs a step", at: arguments.span) }
    excluded = stepType == .time ? try RollWindows.excluded(arguments, type) : []
    line = try RollWindows.line(values, groups, adds: stepType == .volume)
    if stepType != .row { try checkOrder(groups, arguments.span) }
  }

  private static func listed(_ arguments: IntervalArguments, _ type: ElementType) throws -> [(Int64, Int64)] {
    guard let value = try arguments.value("step"), let bounds = value.vector, bounds.count == 2 else {
      throw ScriptError(.arguments, "`step` of `roll` is a tuple of the windows' starts and ends", at: arguments.span)
    }
    let sides = try (0..<2).map { side in
      let moments = bounds.cell(at: side)
      return try (moments.vector ?? Vector.repeating(moments, count: 1)).cast(to: type).cast(to: .long)
    }
    guard sides[0].count == sides[1].count else {
      throw ScriptError(.shape, "`roll` got \(sides[0].count) starts and \(sides[1].count) ends", at: arguments.span)
    }
    let (starts, ends) = (sides[0], sides[1])
    return (0..<starts.count).map { (starts.pointer(Int64.self)[$0], ends.pointer(Int64.self)[$0]) }
  }

  /// Pairs of times of the day, in units of `type`.
  private static func excluded(_ arguments: IntervalArguments, _ type: ElementType) throws -> [Range<Int64>] {
    guard let value = try arguments.value("exclude") else { return [] }
    let pairs = value.pair.map { [$0] } ?? value.vector.map { list in (0..<list.count).map { list.cell(at: $0).pair } }
    return try (pairs ?? []).map { pair in
      guard let ends = pair?.elements, ends.type.isTemporal, ends.type.nanosecondsPerUnit > 0 else {
        throw ScriptError(.type, "`exclude` of `roll` has pairs of times of the day", at: arguments.span)
      }
      let bounds = (0..<2).map { ends.cell(at: $0).rawInteger * ends.type.nanosecondsPerUnit / type.nanosecondsPerUnit }
      return min(bounds[0], bounds[1])..<max(bounds[0], bounds[1])
    }
  }

  private static func line(_ values: Vector, _ groups: [Range<Int>], adds: Bool) throws -> Vector {
    let values = try values.cast(to: .long)
    guard adds else { return values }
    let line = try FixedVector(.long, count: values.count)
    let volumes = values.pointer(Int64.self)
    for group in groups {
      var sum: Int64 = 0
      for place in group {
        sum &+= volumes[place].isNull ? 0 : volumes[place]
        line.pointer(Int64.self)[place] = sum
      }
    }
    return line
  }

  private func checkOrder(_ groups: [Range<Int>], _ span: SourceSpan) throws {
    let places = line.pointer(Int64.self)
    for group in groups {
      for place in group.dropFirst() where places[place] < places[place - 1] {
        throw ScriptError(.value, "`X` of `roll` must ascend within each group", at: span, hint: "sort with `csort`")
      }
    }
  }

  // MARK: Windows

  func windows(in group: Range<Int>) -> [RollWindow] {
    switch stepType {
    case .row:
      // An incomplete step at the end has no window.
      let step = Int(clamping: self.step)
      return (0..<group.count / step).map { index in
        let start = group.lowerBound + index * step
        return RollWindow(rows: start..<start + step, group: group, end: 0)
      }
    case .window:
      return listed.indices.map { index in
        let rows = first(from: listed[index].start, in: group)..<first(from: listed[index].end, in: group)
        return RollWindow(rows: rows, group: group, end: listed[index].end, listed: index)
      }
    default: return steps(in: group)
    }
  }

  private func steps(in group: Range<Int>) -> [RollWindow] {
    let places = line.pointer(Int64.self)
    let grid = TimeGrid(origin: zero(places[group.lowerBound]), step: step, closesRight: closesRight)
    var windows: [RollWindow] = []
    var start = group.lowerBound
    var next: Int64?
    while start < group.upperBound {
      let number = grid.number(of: places[start])
      let end = grid.end(of: number)
      // An empty window for each step without rows.
      if fill != "none", let next, number > next {
        windows += (next..<number).map { RollWindow(rows: start..<start, group: group, end: grid.end(of: $0)) }
      }
      let stop = max(first(from: end, in: start..<group.upperBound), start + 1)
      windows.append(RollWindow(rows: start..<stop, group: group, end: end))
      next = number + 1
      start = stop
    }
    return excluded.isEmpty ? windows : windows.filter { !isExcluded($0.end - step) }
  }

  /// Where the first window begins, or one before it.
  private func zero(_ first: Int64) -> Int64 {
    guard stepType == .time else { return 0 }
    switch origin {
    case "start": return first
    case "epoch": return 0
    default: return first - timeOfDay(first)
    }
  }

  private func timeOfDay(_ moment: Int64) -> Int64 {
    let day = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    return ((moment % day) + day) % day
  }

  private func isExcluded(_ start: Int64) -> Bool { excluded.contains { $0.contains(timeOfDay(start)) } }

  /// The first place at or behind `border`; a window that is closed on the right has the border itself.
  private func first(from border: Int64, in range: Range<Int>) -> Int {
    let places = line.pointer(Int64.self)
    return range.partitionPoint(where: { closesRight ? places[$0] <= border : places[$0] < border })
  }

  /// The rows that a moving function sees at the end of a window.
  func rows(of window: RollWindow, length: RollLength) -> Range<Int> {
    let end = window.rows.upperBound
    let units: Int64
    switch (stepType, length) {
    case (.window, _): return window.rows
    case (.row, .count(let count)): return max(window.group.lowerBound, end - Int(clamping: count))..<end
    case (_, .duration(let duration)): units = duration.units(of: type)?.count ?? .max
    case (_, .count(let count)): units = count.clampedProduct(step)
    }
    return min(first(from: window.end.clampedDifference(units), in: window.group.lowerBound..<end), end)..<end
  }
}

/// The `window` of a moving function in a query with `roll`.
enum RollLength {
  case duration(Duration)
  /// Steps, or rows where a step is a number of rows.
  case count(Int64)

  init(_ value: borrowing Cell, at span: SourceSpan) throws {
    if let duration = value.durationValue, duration.unit.nanoseconds != nil {
      self = .duration(duration)
    } else {
      guard value.isScalar, value.elementType.isIntegerLike, !value.isNull, try value.asInt64() > 0 else {
        throw ScriptError(.value, "a window in a query with `roll` is a duration or a number of steps", at: span)
      }
      self = .count(try value.asInt64())
    }
  }
}
