import WeirRuntime
import WeirTables

// Moments on a grid of regular ones.
extension StandardCatalog {
  static let resampling: [Builtin] = [
    Builtin("transFreq(X, rule, [closed], [label], [origin='start_day'])", axis: .elementwise) { call in
      try mapping(call) { values in
        guard let (first, last) = Resampling.bounds(values) else { return values }
        let rule = try SamplingRule(try call.string(1))
        let nanoseconds: Int64
        switch rule.step {
        case .clock(let length): nanoseconds = length
        case .calendar(let grid):
          return try Resampling.calendarDays(call, .from(1), grid, rule.count, values, from: first)
        }
        let windows = try Resampling.windows(
          call, .from(1), rule, nanoseconds, values.type, first, last, labelFollowsOrigin: false)
        let result = try Vector.empty(values.type, capacity: values.count)
        for row in 0..<values.count {
          try Interruption.check(atRow: row)
          try result.append(
            values.isNull(at: row)
              ? .null(values.type) : .integer(windows.label(values.cell(at: row).rawInteger), values.type))
        }
        return result
      }
    }.anchored(unless: hasFixedWindows),
    Builtin("temporalSeq(start, end, rule, [closed], [label], [origin='start_day'])") { call in
      let type = call[0].elementType
      guard type.isTemporal, !call[0].isNull, let start = call[0].moment(type) else {
        throw call.expected(0, "a moment")
      }
      guard !call[1].isNull, let end = call[1].moment(type) else {
        throw call.expected(1, "a moment of the type of `start`")
      }
      guard start <= end else { throw call.invalid(1, "must not be before `start`") }
      return .vector(
        try naming(call.name) { try Resampling.sequence(call, type, start, end, .from(2), endsInside: false) })
    },
    Builtin("asFreq(X, rule, [closed], [label], [origin='start_day'])", aliases: ["asfreq"]) { call in
      guard let matrix = call[0].matrix, let labels = matrix.rowLabels, labels.type.isTemporal,
        let (first, last) = Resampling.bounds(labels)
      else {
        throw call.expected(0, "a series or matrix with temporal labels")
      }
      if call[1].vector == nil,
        let days = try naming(call.name, { try Resampling.firstRows(call, labels, (first, last)) })
      {
        return .matrix(try Resampling.rows(of: matrix, days.rows, labels: days.labels))
      }
      let moments = try naming(call.name) {
        if let moments = call[1].vector, moments.type.isTemporal { return try moments.cast(to: labels.type) }
        return try Resampling.sequence(call, labels.type, first, last, .from(1), endsInside: true)
      }
      let rows: [Int] = try Resampling.rows(labels, at: moments)
      if !rows.contains(where: { $0 >= 0 }) {
        try call.warn(
          .missedLabels, "no label of `X` equals a time of the rule, so `asFreq` returns no values",
          hint: "`resample(X, rule, first)` takes the first value of each period")
      }
      return .matrix(try Resampling.rows(of: matrix, rows, labels: moments))
    },
    Builtin("resample(X, rule, func, [closed], [label], [origin='start_day'])") { call in
      guard let matrix = call[0].matrix, let labels = matrix.rowLabels, labels.type.isTemporal else {
        throw call.expected(0, "a series or matrix with temporal labels")
      }
      return try naming(call.name) { .matrix(try Resampling.applied(call, matrix, labels)) }
    },
  ]

  /// Whether the windows of `transFreq` are the same wherever its values begin and end.
  private static func hasFixedWindows(_ argument: (Int) -> KnownArgument) -> Bool {
    // A wrong rule is reported when the function runs.
    guard case .text(let text) = argument(1), let rule = try? SamplingRule(text) else { return false }
    guard case .clock(let nanoseconds) = rule.step else { return rule.count == 1 }
    if [.time, .text("epoch")].contains(argument(4)) { return true }
    let steps = TemporalConversion.nanosecondsPerDay / nanoseconds
    return [.omitted, .text("start_day")].contains(argument(4)) && steps % Int64(rule.count) == 0
  }
}
