import WeirRuntime
import WeirSyntax
import WeirTables

/// A call of a function that looks at several rows of a partition.
final class SequenceCall {
  let function: SequenceFunction
  let type: DataType
  private let input: VectorExpression
  private let parameters: [Scalar]
  /// A value for each row of the partition that was looked at last.
  private var results: [Scalar] = []
  /// A value for each row that was chosen.
  private(set) var lastValues: Vector?

  /// - Throws: `.arguments`, `.type` and `.range` for arguments that the function does not take.
  init(_ name: String, _ arguments: [Expression], _ binder: ExpressionBinder) throws {
    guard let function = SequenceFunction(rawValue: name), function.argumentCounts.contains(arguments.count) else {
      throw KernelError.arguments("`\(name)` does not take \(arguments.count) argument(s)")
    }
    self.function = function
    input = try binder.bind(arguments[0])
    guard function.accepts(input.type) else {
      throw KernelError.type("`\(name)` needs numbers, got \(input.type.name)")
    }
    let form = input.type.form
    parameters = try arguments.indices.dropFirst().map { index in
      let argument = arguments[index]
      if index == function.unitIndex { return .integer(try TickSpan.unit(argument, binder.clock.precision)) }
      let bound = try binder.bind(argument)
      guard bound.isConstant else { throw ScriptError(.value, "this is a constant in `\(name)`", at: argument.span) }
      var value = try bound.scalar(now: 0)
      if index == 2, function == .lag || function == .lead { value = value.converted(to: form, binder.clock) }
      if let range = function.range(ofParameter: index - 1) {
        guard case .integer(let number) = value, range.contains(number) else {
          throw ScriptError(
            .range, "`\(name)` takes a whole number of \(range.lowerBound) to \(range.upperBound) here",
            at: argument.span)
        }
      }
      return value
    }
    if function == .statecount || function == .stateduration { try SequenceCall.checkComparison(parameters) }
    switch function {
    case .statecount, .stateduration: type = .bigint
    case .mavg, .derivative: type = .double
    case .csum, .diff:
      let decimal = DataType(input.type.kind, length: DecimalValue.digitsMax)
      type = form.isDecimal ? decimal : form == .real ? .double : .bigint
    default: type = input.type
    }
  }

  private static func checkComparison(_ parameters: [Scalar]) throws {
    guard let word = parameters[0].letters?.uppercased(), ["LT", "LE", "GT", "GE", "NE", "EQ"].contains(word) else {
      throw KernelError.value("a comparison is 'LT', 'LE', 'GT', 'GE', 'NE' or 'EQ'")
    }
    guard parameters[1].number != nil else { throw KernelError.type("a state is compared with a number") }
  }

  /// Computes the values of all calls for a partition.
  /// - Parameter times: of the rows, in their order.
  /// - Returns: the rows that the result has.
  static func run(_ calls: [SequenceCall], _ batch: RowBatch, times: Vector) throws -> [Int] {
    let chosen = try calls.map { try $0.run(batch, times: times) }
    if calls.count == 1 || !calls[0].function.isRowwise { return try sideBySide(calls, chosen) }
    let rows = Set(chosen.joined()).sorted()
    for (call, own) in zip(calls, chosen) { try call.take(rows, own) }
    return rows
  }

  /// The first value of each call stands beside the first values of the others, wherever their rows are.
  private static func sideBySide(_ calls: [SequenceCall], _ chosen: [[Int]]) throws -> [Int] {
    let rows = chosen.max { $0.count < $1.count } ?? []
    for (call, own) in zip(calls, chosen) {
      let values = own.map { call.results[$0] } + [Scalar](repeating: .null, count: rows.count - own.count)
      call.lastValues = try Vector.of(values, call.type.form)
    }
    return rows
  }

  /// - Parameter own: the rows for which this call has a value.
  private func take(_ rows: [Int], _ own: [Int]) throws {
    let isOwn = rows.count == own.count ? nil : Set(own)
    lastValues = try Vector.of(rows.map { isOwn?.contains($0) ?? true ? results[$0] : .null }, type.form)
  }

  private func run(_ batch: RowBatch, times: Vector) throws -> [Int] {
    let source = try input.values(batch)
    let values = (0..<batch.count).map { Scalar(source, at: $0) }
    let ticks = times.pointer(Int64.self)
    let present = values.indices.filter { !values[$0].isNull }
    results = values
    switch function {
    case .diff: return differences(values)
    case .csum:
      sums(present, values)
      return present
    case .mavg: return averages(present, values)
    case .derivative: return derivatives(present, values, ticks)
    case .statecount, .stateduration: return states(values, ticks)
    case .lag, .lead:
      let distance = count(0, or: 1) * (function == .lag ? -1 : 1)
      let missing = parameters.count > 1 ? parameters[1] : .null
      results = values.indices.map { values.indices.contains($0 + distance) ? values[$0 + distance] : missing }
      return Array(values.indices)
    case .fillForward:
      var last = Scalar.null
      for (row, value) in values.enumerated() {
        if !value.isNull { last = value }
        results[row] = last
      }
      return Array(values.indices)
    case .tail:
      // The latest row comes first.
      let latest = try SortKernel.order(keys: [SortKey(times)]).reversed()
      return Array(latest.dropFirst(count(1, or: 0)).prefix(count(0, or: 1)))
    case .unique:
      return try RowGrouping.make(seriesKeys: [source]).firstRows.filter { !values[$0].isNull }
    case .sample:
      // Evenly spread, so that the answer is the same each time.
      let wanted = min(count(0, or: 1), present.count)
      return (0..<wanted).map { present[$0 * present.count / max(wanted, 1)] }
    }
  }

  private func count(_ index: Int, or standard: Int) -> Int {
    index < parameters.count ? Int(clamping: parameters[index].tick) : standard
  }

  // MARK: Values along the rows

  private func difference(_ value: Scalar, _ before: Scalar) -> Scalar {
    switch (value, before) {
    case (.integer(let new), .integer(let old)): .integer(new &- old)
    case (.decimal, .decimal(let old)): sum(value, .decimal(old.negated))
    default: .real((value.number ?? 0) - (before.number ?? 0))
    }
  }

  private func sum(_ value: Scalar, _ other: Scalar) -> Scalar {
    switch (value, other) {
    case (.integer(let first), .integer(let second)): .integer(first &+ second)
    case (.decimal(let first), .decimal(let second)):
      .decimal(DecimalValue(units: DecimalValue.sum(first.units, second.units), scale: first.scale))
    default: .real((value.number ?? 0) + (other.number ?? 0))
    }
  }

  /// Bit 0 of the option takes negative results as null, bit 1 leaves null results out. The first row has none.
  private func differences(_ values: [Scalar]) -> [Int] {
    let option = count(0, or: 0)
    var (kept, last): ([Int], Scalar) = ([], .null)
    for (row, value) in values.enumerated() {
      results[row] = value.isNull || last.isNull ? .null : difference(value, last)
      if option & 1 == 1, let number = results[row].number, number < 0 { results[row] = .null }
      if row > 0, option & 2 == 0 || !results[row].isNull { kept.append(row) }
      if !value.isNull { last = value }
    }
    return kept
  }

  private func sums(_ rows: [Int], _ values: [Scalar]) {
    var total = Scalar.null
    for row in rows {
      total = total.isNull ? values[row] : sum(total, values[row])
      results[row] = total
    }
  }

  private func averages(_ rows: [Int], _ values: [Scalar]) -> [Int] {
    let length = count(0, or: 1)
    guard rows.count >= length else { return [] }
    for end in length - 1..<rows.count {
      let window = rows[end + 1 - length...end]
      results[rows[end]] = .real(window.reduce(0) { $0 + (values[$1].number ?? 0) } / Double(length))
    }
    return Array(rows[(length - 1)...])
  }

  private func derivatives(_ rows: [Int], _ values: [Scalar], _ ticks: UnsafePointer<Int64>) -> [Int] {
    let unit = Double(parameters[0].tick)
    var kept: [Int] = []
    for (before, row) in zip(rows, rows.dropFirst()) where ticks[row] != ticks[before] {
      let difference = difference(values[row], values[before]).number ?? 0
      if count(1, or: 0) == 1, difference < 0 { continue }
      results[row] = .real(difference / (Double(ticks[row] &- ticks[before]) / unit))
      kept.append(row)
    }
    return kept
  }

  /// For how many rows in a row, or for how long, a condition has held; -1 where it does not.
  private func states(_ values: [Scalar], _ ticks: UnsafePointer<Int64>) -> [Int] {
    let (word, limit) = (parameters[0].letters?.uppercased() ?? "", parameters[1].number ?? 0)
    let unit = parameters.count > 2 ? parameters[2].tick : 1
    var (run, start) = (Int64(0), Int64(0))
    for (row, value) in values.enumerated() {
      guard let number = value.number else {
        results[row] = .null
        continue
      }
      let holds =
        switch word {
        case "LT": number < limit
        case "LE": number <= limit
        case "GT": number > limit
        case "GE": number >= limit
        case "NE": number != limit
        default: number == limit
        }
      if holds, run == 0 { start = ticks[row] }
      run = holds ? run + 1 : 0
      results[row] = .integer(!holds ? -1 : function == .statecount ? run : (ticks[row] &- start) / unit)
    }
    return Array(values.indices)
  }
}
