import WeirRuntime
import WeirTables

// Adding durations to temporal values, and differences between them.
extension StandardCatalog {
  static let temporalArithmetic: [Builtin] = [
    Builtin("temporalAdd(X, duration, [unit])", aliases: ["datetimeAdd"], axis: .elementwise) { call in
      let durations = try TemporalArguments.durations(call)
      if durations.count > 1 || call[1].vector != nil {
        return .vector(try naming(call.name) { try TemporalShift.moved(try call.vectorOrScalar(0), by: durations) })
      }
      return try mapping(call) { try TemporalShift.moved($0, by: durations) }
    }.onScalars { $0.count == 2 ? TemporalShift.moved($0.words(0), by: $0.words(1), sign: 1) : nil },
    Builtin("temporalDiff(X, Y, [unit])", aliases: ["datetimeDiff"], axis: .elementwise) { call in
      let other = try call.vectorOrScalar(1)
      let unit = try call.string(2, default: "")
      return try mapping(call) { values in
        guard other.count == 1 else { return try TemporalArguments.difference(values, other, unit) }
        return try inPieces(values, call) { try TemporalArguments.difference($0, other, unit) }
      }
    }.onScalars { ScalarForms.difference($0) },
    Builtin("temporalDeltas(X, [unit])", aliases: ["datetimeDeltas"], axis: .vector) { call in
      let vector = try call.vector(0)
      guard vector.rowType.isTemporal else { return call[0].copy() }
      let unit = try call.string(1, default: "")
      let previous = try vector.gather((0..<vector.count).mapRows { $0 - 1 })
      return .vector(try naming(call.name) { try TemporalArguments.difference(vector, previous, unit) })
    },
    Builtin("concatDateTime(date, time)", aliases: ["concatDT"], rowwiseFrom: 1) { call in
      let dates = try call.vectorOrScalar(0)
      let times = try call.vectorOrScalar(1)
      let joined = try naming(call.name) { try TemporalArguments.concatenated(dates, times) }
      return call[0].isScalar && call[1].isScalar ? joined.cell(at: 0) : .vector(joined)
    }.onScalars { ScalarForms.concatenated($0) },
    Builtin("bar(X, interval, [closed='left'])", axis: .elementwise) { call in
      let closed = try call.string(2, default: "left")
      guard closed == "left" || closed == "right" else { throw call.invalid(2, "must be 'left' or 'right'") }
      let (closesRight, threads) = (closed == "right", call.session.host.threads)
      try call.checkSpan(1, of: call[0])
      let bars: Cell
      if let intervals = call[1].vector {
        bars = try TemporalArguments.bars(call, intervals, closesRight: closesRight)
      } else {
        bars = try mapping(call) {
          try BarKernel.bars(
            $0, interval: TemporalArguments.interval(call, 1, $0.type), closesRight: closesRight, threads: threads)
        }
      }
      guard closesRight, bars.elementType.isTimeOfDay, !call.session.legacy.overflowsBarsOfDay else { return bars }
      // The addition takes a time after midnight back into the day.
      return try OperatorKernel.apply(.add, bars, .int(0))
    }.onScalars { ScalarForms.bar($0) },
    Builtin("dailyAlignedBar(X, timeOffset, n, [timeEnd], [mergeSessionEnd=false])") { call in
      try call.checkSpan(2, of: call[0])
      return try mapping(call) { values in
        let starts = try TemporalArguments.clocks(call, 1, values.type)
        let ends = try call.has(3) && !call[3].isVoid ? TemporalArguments.clocks(call, 3, values.type) : []
        let bars = try DailyBars(
          starts: starts, ends: ends, interval: TemporalArguments.interval(call, 2, values.type),
          mergesEnd: call.bool(4, default: false))
        return try bars.bars(values)
      }
    }.takingRowByRow(0),
  ]
}

/// The arguments of the functions that count time.
enum TemporalArguments {
  /// The second argument as durations: DURATION itself, its text, or numbers of the unit that the third one names.
  static func durations(_ call: borrowing Call) throws -> [Duration?] {
    let amounts = try call.vectorOrScalar(1)
    guard call.has(2), !call[2].isVoid else {
      guard amounts.rowType == .duration || amounts.rowType.isLiteral else {
        throw call.expected(1, "a DURATION, or an integer with a unit")
      }
      let durations = try amounts.cast(to: .duration)
      return try (0..<durations.count).mapRows {
        durations.isNull(at: $0) ? nil : Duration(packed: durations.pointer(Int64.self)[$0])
      }
    }
    guard amounts.rowType.category == .integral else { throw call.expected(1, "an integer") }
    let unit = TradingCalendars.code(of: try call.string(2))
    guard Duration(count: 1, unitText: unit) != nil else {
      throw call.invalid(2, "must be one of y, M, w, d, B, H, m, s, ms, us, ns, or a trading calendar, got '\(unit)'")
    }
    return try (0..<amounts.count).mapRows { index in
      if amounts.isNull(at: index) { return nil }
      guard let count = Int32(exactly: try amounts.cell(at: index).asInt64()) else {
        throw call.invalid(1, "is too large")
      }
      return Duration(count: count, unitText: unit)
    }
  }

  /// A length of time in units of `type`.
  static func interval(_ call: borrowing Call, _ index: Int, _ type: ElementType) throws -> Int64 {
    guard let duration = call[index].durationValue else {
      if let hint = call[index].quotedDurationHint {
        throw call.expected(index, "an integer or a duration", hint: hint)
      }
      return Int64(try call.int(index))
    }
    return try Binning.units(duration, of: type)
  }

  static func bars(_ call: borrowing Call, _ intervals: Vector, closesRight: Bool) throws -> Cell {
    let values = try call.vectorOrScalar(0)
    guard values.count == intervals.count else { throw call.invalid(1, "must be a scalar or as long as `X`") }
    let result = try values.emptyLike(capacity: values.count)
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      let cell = intervals.cell(at: row)
      let interval = try cell.durationValue.map { try Binning.units($0, of: values.type) } ?? cell.asInt64()
      try result.append(
        contentsOf: try BarKernel.bars(values.slice(row, 1), interval: interval, closesRight: closesRight))
    }
    return .vector(result)
  }

  /// Times of day in units of `type`.
  static func clocks(_ call: borrowing Call, _ index: Int, _ type: ElementType) throws -> [Int64] {
    let times = try call.vectorOrScalar(index)
    guard times.type.isTimeOfDay, type.nanosecondsPerUnit > 0 else {
      throw call.expected(index, "a SECOND, TIME or NANOTIME")
    }
    return try (0..<times.count).mapRows { row in
      let nanoseconds = try times.cell(at: row).castScalar(to: .nanotime)
      guard !nanoseconds.isNull else { throw call.invalid(index, "must not be null") }
      return nanoseconds.rawInteger / type.nanosecondsPerUnit
    }
  }

  static func difference(_ left: Vector, _ right: Vector, _ unit: String) throws -> Vector {
    guard left.rowType.isTemporal, left.rowType == right.rowType || right.rowType == .void else {
      throw KernelError.type(
        "two temporal values of one type are expected, got \(left.type.name) and \(right.type.name)")
    }
    guard right.count == left.count || right.count == 1 else {
      throw KernelError.shape("\(left.count) and \(right.count) elements")
    }
    guard unit.isEmpty || left.type == .date else {
      throw KernelError.type("with a unit, both must be DATE, got \(left.type.name)")
    }
    let grid = try grid(ofUnit: unit)
    let type: ElementType = left.type.storage == .int64 ? .long : .int
    guard right.rowType != .void else { return try FixedVector.ofIntegers(type, count: left.count) { _ in nil } }
    let (first, second, step) = (try left.longs(), try right.longs(), right.count == 1 ? 0 : 1)
    return try FixedVector.ofIntegers(type, count: left.count) { row in
      let (end, start) = (first.pointer(Int64.self)[row], second.pointer(Int64.self)[row * step])
      guard !end.isNull, !start.isNull else { return nil }
      guard let grid else { return end &- start }
      return Int64(try number(Int(end), grid) - number(Int(start), grid))
    }
  }

  /// Nil for days.
  private static func grid(ofUnit unit: String) throws -> CalendarGrid? {
    switch unit {
    case "", "d": return nil
    case "B": return .businessDay
    default:
      guard try unit.utf8.count == 4 || TradingCalendars.find(unit) != nil else {
        throw KernelError.value(
          "the unit must be \"d\" for days, \"B\" for business days or the name of a trading calendar, got '\(unit)'")
      }
      return .tradingDay(try TradingCalendars.named(unit))
    }
  }

  private static func number(_ day: Int, _ grid: CalendarGrid) throws -> Int {
    try grid.require(day)
    return grid.index(of: day)
  }

  static func concatenated(_ dates: Vector, _ times: Vector) throws -> Vector {
    let results: [ElementType: ElementType] = [
      .second: .datetime, .minute: .datetime, .time: .timestamp, .nanotime: .nanotimestamp,
    ]
    guard dates.rowType == .date, let type = results[times.rowType] else {
      throw KernelError.type(
        "a DATE and a SECOND, TIME or NANOTIME are expected, got \(dates.type.name) and \(times.type.name)")
    }
    guard let count = Vector.pairedCount(dates, times) else {
      throw KernelError.shape("\(dates.count) dates and \(times.count) times")
    }
    let units = TemporalConversion.nanosecondsPerDay / type.nanosecondsPerUnit
    let factor = times.type.nanosecondsPerUnit / type.nanosecondsPerUnit
    let (days, clocks) = (try dates.longs(), try times.longs())
    let (dayStep, clockStep, storage) = (dates.count == 1 ? 0 : 1, times.count == 1 ? 0 : 1, type.storage)
    return try FixedVector.ofIntegers(type, count: count) { row in
      let (day, clock) = (days.pointer(Int64.self)[row * dayStep], clocks.pointer(Int64.self)[row * clockStep])
      return day.isNull || clock.isNull ? nil : Cell.wrapped(day &* units &+ clock &* factor, to: storage)
    }
  }
}
