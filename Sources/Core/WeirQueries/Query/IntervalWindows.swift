import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A call of `interval` or `roll`: its arguments by the names of the parameters.
struct IntervalCall {
  static let parameters = ["X", "duration", "fill", "step", "explicitOffset", "closed", "label", "origin"]

  let name: QueryFunction
  private(set) var arguments: [String: PlannedExpression] = [:]
  let span: SourceSpan

  init(
    _ arguments: [Argument], _ span: SourceSpan, _ name: QueryFunction = .interval,
    parameters: [String] = IntervalCall.parameters
  ) throws {
    (self.span, self.name) = (span, name)
    for (index, argument) in arguments.enumerated() {
      guard
        let name = argument.keyword?.text
          ?? (index < parameters.count ? parameters[index] : nil),
        parameters.contains(name)
      else {
        throw ScriptError(
          .arguments, "`\(self.name.rawValue)` has no parameter `\(argument.keyword?.text ?? "#\(index + 1)")`",
          at: span)
      }
      self.arguments[name] = argument.value.map { PlannedExpression($0) }
    }
  }
}

/// The values of the arguments of `interval` or `roll` in one run of a query.
struct IntervalArguments {
  private let call: IntervalCall
  private let query: QueryExecution
  var span: SourceSpan { call.span }

  init(_ call: IntervalCall, _ query: QueryExecution) { (self.call, self.query) = (call, query) }

  func expression(_ name: String) -> Expression? { call.arguments[name]?.expression }

  /// Nil for an argument that is left out.
  func value(_ name: String) throws -> Cell? {
    guard let argument = call.arguments[name] else { return nil }
    let value = try query.value(of: argument)
    return value.isVoid ? nil : .some(consume value)
  }

  func moments() throws -> Vector {
    guard let column = call.arguments["X"] else {
      throw ScriptError(.arguments, "`\(call.name.rawValue)` needs a column", at: span)
    }
    let vector = try query.keyColumn(column)
    guard vector.rowType.category == .temporal || vector.rowType.category == .integral else {
      throw ScriptError(
        .type, "`\(call.name.rawValue)` needs integers or times, got \(vector.type.name)", at: column.span)
    }
    return vector
  }

  /// The trading calendar that a length counts days of; nil for any other length.
  func calendar(_ name: String, of type: ElementType) throws -> TradingCalendar? {
    guard type.hasDate, type != .month, let duration = try value(name)?.durationValue, duration.unit == .calendar else {
      return nil
    }
    do { return try duration.tradingCalendar() } catch { throw ScriptError(error, at: span) }
  }

  /// A length in units of `type`, or in the trading days of a calendar.
  func units(_ name: String, of type: ElementType, or calendar: TradingCalendar? = nil) throws -> Int64? {
    guard let value = try value(name) else { return nil }
    let units: Int64?
    if let calendar, let duration = value.durationValue, try self.calendar(name, of: type) === calendar {
      units = Int64(duration.count)
    } else if let duration = value.durationValue, calendar == nil {
      guard duration.unit.nanoseconds != nil, let length = duration.units(of: type)?.count else {
        throw ScriptError(
          .unsupported, "`\(call.name.rawValue)` of \(duration.description) over \(type.name) cannot be run yet",
          at: span)
      }
      units = length
    } else {
      units = value.isScalar && value.elementType.isIntegerLike && !value.isNull ? try value.asInt64() : nil
    }
    guard let units, units > 0 else {
      throw ScriptError(
        .value, "`\(name)` of `\(call.name.rawValue)` must be a positive length", at: span,
        hint: value.quotedDurationHint)
    }
    return units
  }

  /// As `units`, for a length along the times. It reports a `NanosecondSpan`.
  func timeSpan(_ name: String, of type: ElementType, or calendar: TradingCalendar? = nil) throws -> Int64? {
    guard let units = try units(name, of: type, or: calendar) else { return nil }
    if type.nanosecondsPerUnit == 1, let value = try value(name) {
      try NanosecondSpan(value, of: type)?
        .report("`\(name)` of `\(call.name.rawValue)`", moments(), at: span, in: query.session)
    }
    return units
  }

  func isTrue(_ name: String) throws -> Bool {
    guard let value = try value(name) else { return false }
    return try !value.isNull && value.asInt64() != 0
  }

  func text(_ name: String, default fallback: String, among allowed: [String]) throws -> String {
    guard let value = try value(name) else { return fallback }
    guard let text = value.stringValue, allowed.contains(text) else {
      throw ScriptError(
        .value, "`\(name)` of `\(call.name.rawValue)` is one of \(allowed.joined(separator: ", "))", at: span)
    }
    return text
  }
}

/// The line on which windows lie: the units of a type, or the trading days of a calendar. Moments on other days belong
/// to the trading day before.
private struct WindowLine {
  let type: ElementType
  let calendar: TradingCalendar?
  private var unitsPerDay: Int64 { TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit }

  private func day(_ moment: Int64) -> Int { Int(TemporalConversion.floorDivide(moment, unitsPerDay)) }

  /// - Throws: `.value` for a day outside the calendar.
  func require(_ moment: Int64) throws { try calendar?.require(day(moment)) }

  func position(_ moment: Int64) -> Int64 { calendar.map { Int64($0.index(of: day(moment))) } ?? moment }

  func moment(_ position: Int64) throws -> Int64 {
    try calendar.map { Int64(try $0.knownDay(Int(position))).clampedProduct(unitsPerDay) } ?? position
  }
}

/// Windows of one length, each one step behind the one before.
struct IntervalWindows {
  private let line: WindowLine
  private let length: Int64
  /// The starts of the windows on the line.
  private let grid: TimeGrid
  private let labelsRight: Bool
  /// The numbers of all windows.
  private(set) var all: Range<Int64>

  init(_ call: IntervalArguments, _ moments: Vector, _ query: QueryExecution) throws {
    let type = moments.type
    line = WindowLine(type: type, calendar: try call.calendar("duration", of: type))
    guard let length = try call.timeSpan("duration", of: type, or: line.calendar) else {
      throw ScriptError(.arguments, "`interval` needs a duration", at: call.span)
    }
    self.length = length
    let step = try call.units("step", of: type, or: line.calendar) ?? length
    guard length % step == 0 else {
      throw ScriptError(.value, "the duration of `interval` must be a multiple of its step", at: call.span)
    }
    let closesRight = try call.text("closed", default: "left", among: ["left", "right"]) == "right"
    labelsRight = try call.text("label", default: "left", among: ["left", "right"]) == "right"
    let bounds = try IntervalBounds(call, query, type)
    let values = try moments.cast(to: .long)
    let pointer = values.pointer(Int64.self)
    let present = (0..<values.count).lazy.map { pointer[$0] }.filter { !$0.isNull }
    let first = bounds.lowest ?? present.min()
    let last = bounds.highest ?? present.max()
    let explicit = try call.isTrue("explicitOffset")
    let origin = line.position(
      explicit ? first ?? 0 : try IntervalWindows.origin(call, line, present.min(), present.max()))
    grid = TimeGrid(origin: origin, step: step, closesRight: closesRight)
    all = 0..<0
    guard let first, let last else { return }
    do { for moment in [first, last] { try line.require(moment) } } catch { throw ScriptError(error, at: call.span) }
    let start = number(first)
    all = start..<max(number(last).clampedSum(1), start)
    let count = Int128(all.upperBound) - Int128(all.lowerBound)
    guard count < 1 << 24 else { throw ScriptError(.memory, "`interval` makes \(count) windows", at: call.span) }
  }

  private static func origin(
    _ call: IntervalArguments, _ line: WindowLine, _ first: Int64?, _ last: Int64?
  ) throws -> Int64 {
    let value = try call.value("origin") ?? .string("start_day")
    let type = line.type
    let perDay =
      type.hasDate && type.nanosecondsPerUnit > 0 ? TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit : 0
    switch value.stringValue {
    case "epoch": return 0
    case "start": return first ?? 0
    case "end": return last ?? 0
    case "start_day": return perDay > 0 ? TemporalConversion.floorDivide(first ?? 0, perDay).clampedProduct(perDay) : 0
    case "end_day":
      return perDay > 0 ? (TemporalConversion.floorDivide(last ?? 0, perDay) + 1).clampedProduct(perDay) : 0
    case nil:
      if let moment = value.moment(type) { return moment }
      fallthrough
    default:
      throw ScriptError(
        .value,
        "`origin` of `interval` is a time of the column's type or \"epoch\", \"start\", \"start_day\", \"end\" or \"end_day\"",
        at: call.span)
    }
  }

  /// The last window that begins before a moment, or at it.
  private func number(_ moment: Int64) -> Int64 { grid.number(of: line.position(moment)) }

  /// The windows of each row; rows is nil when each has exactly one.
  func place(_ moments: Vector) throws -> (rows: [Int]?, windows: [Int64]) {
    let values = try moments.cast(to: .long)
    let pointer = values.pointer(Int64.self)
    let overlap = length / grid.step
    try BufferPool.checkRoom(rows: values.count, columns: min(Int(overlap), all.count), bytesEach: 16)
    var rows: [Int] = []
    var windows: [Int64] = []
    for row in 0..<values.count where !pointer[row].isNull {
      let last = number(pointer[row])
      for window in max(last.clampedSum(1 - overlap), all.lowerBound)...max(last, all.lowerBound)
      where window <= last && window < all.upperBound {
        rows.append(row)
        windows.append(window)
      }
    }
    let isPlain = rows.count == values.count && rows.indices.allSatisfy { rows[$0] == $0 }
    return (isPlain ? nil : rows, windows)
  }

  func labels(_ windows: [Int64]) throws -> Vector {
    let result = try FixedVector(.long, count: windows.count)
    for (index, window) in windows.enumerated() {
      result.pointer(Int64.self)[index] = try line.moment(
        grid.start(of: window).clampedSum(labelsRight ? length : 0))
    }
    return line.type == .long ? result : try result.cast(to: line.type)
  }
}

/// The ends of the time that the conditions of a query ask for.
private struct IntervalBounds {
  private(set) var lowest: Int64?
  private(set) var highest: Int64?
  private let query: QueryExecution
  private let type: ElementType
  private let column: ExpressionKey?

  init(_ call: IntervalArguments, _ query: QueryExecution, _ type: ElementType) throws {
    self.query = query
    self.type = type
    column = call.expression("X").map(query.binder.key)
    for condition in query.plan.appliedConditions + query.statement.conditions { try read(condition) }
  }

  private mutating func read(_ condition: Expression) throws {
    switch condition.kind {
    case .binary(.and, let left, let right):
      try read(left)
      try read(right)
    case .binary(let comparison, let left, let right) where isColumn(left): try bound(comparison, right)
    case .between(let operand, let low, let high) where isColumn(operand):
      try bound(.greaterOrEqual, low)
      try bound(.lessOrEqual, high)
    case .infix(let operand, let function, let range) where isColumn(operand):
      guard case .name(let name) = function.kind, name.text == "between", case .pair(let low?, let high?) = range.kind
      else { return }
      try bound(.greaterOrEqual, low)
      try bound(.lessOrEqual, high)
    default: return
    }
  }

  private func isColumn(_ expression: Expression) -> Bool { query.binder.key(of: expression) == column }

  private mutating func bound(_ comparison: BinaryOperator, _ limit: Expression) throws {
    let value = try query.evaluate(try query.binder.bind(limit))
    guard value.isScalar, !value.isNull, value.elementType.category == .temporal || value.elementType.isIntegerLike
    else { return }
    let units =
      value.elementType.category == .temporal
      ? try TemporalConversion.convert(value.rawInteger, from: value.elementType, to: type) : try value.asInt64()
    switch comparison {
    case .greaterOrEqual: lowest = units
    case .greater: lowest = units.clampedSum(1)
    case .lessOrEqual: highest = units
    case .less: highest = units.clampedSum(-1)
    case .equal:
      lowest = units
      highest = units
    default: return
    }
  }
}
