import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A call of a function that looks at several rows of a partition.
final class SequenceCall {
  let function: SequenceFunction
  let type: DataType
  let input: VectorExpression
  private let parameters: [Scalar]
  /// The ticks of the unit of `derivative`, where a tag gives them.
  private let unitOfTag: VectorExpression?
  /// Whether `unique` shows null as a value, and `sample` shows it where there is no other.
  private let showsNull: Bool

  /// - Throws: `.arguments`, `.type` and `.range` for arguments that the function does not take.
  init(_ name: String, _ arguments: [Expression], _ binder: ExpressionBinder) throws {
    guard let function = SequenceFunction(rawValue: name), function.argumentCounts.contains(arguments.count) else {
      throw KernelError.arguments("`\(name)` does not take \(arguments.count) argument(s)")
        .hinting(SeriesFunctionDeclaration.usage(of: name))
    }
    self.function = function
    showsNull = !binder.legacy.hidesNullSamples
    let input = try binder.bind(arguments[0])
    guard function.accepts(input.type) else {
      throw KernelError.type("`\(name)` needs numbers, got \(input.type.name)")
    }
    let form = input.type.form
    let unitOfTag = function == .derivative ? try Self.unit(ofTag: arguments[1], binder) : nil
    self.unitOfTag = unitOfTag
    parameters = try arguments.indices.dropFirst().map { index in
      let argument = arguments[index]
      if index == function.unitIndex {
        return unitOfTag == nil ? .integer(try TickSpan.unit(argument, binder.clock.precision)) : .null
      }
      let bound = try binder.bind(argument)
      guard bound.isConstant else { throw ScriptError(.value, "this argument must be a constant in `\(name)`", at: argument.span) }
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
    let isOfState = function == .statecount || function == .stateduration
    self.input = isOfState ? try Self.state(of: input.converted(to: .double, binder.clock), parameters) : input
    switch function {
    case .statecount, .stateduration: type = .bigint
    case .mavg, .derivative: type = .double
    case .csum, .diff:
      let decimal = DataType(input.type.kind, length: DecimalValue.digitsMax)
      let whole: DataType = form == .unsigned && function == .csum ? .bigintUnsigned : .bigint
      type = form.isDecimal ? decimal : form == .real ? .double : whole
    default: type = input.type
    }
  }

  /// In the query of a stream, a tag with ticks or a length such as `'2s'` may be the unit. A value that is no length
  /// of one second or more gives null.
  /// - Returns: nil for any other argument.
  private static func unit(ofTag argument: Expression, _ binder: ExpressionBinder) throws -> VectorExpression? {
    guard !binder.placeholders.isEmpty, let name = argument.seriesName?.seriesText,
      binder.scope.columnNames.contains(name), binder.caller?.event?.valueColumns.contains(name) == false
    else { return nil }
    let (tag, precision) = (try binder.bind(argument), binder.clock.precision)
    guard tag.type.form.isInteger || tag.type.form == .text else {
      throw ScriptError(.type, "the unit of `derivative` is an integer or a string", at: argument.span)
    }
    return .scalars([tag], .bigint) { [notify = binder.notify] values in
      guard values[0] != .null else { return .null }
      let ticks = values[0].letters.map { (try? TickSpan(text: $0, precision))?.ticks ?? 0 } ?? values[0].tick
      if ticks >= precision.ticksPerSecond { return .integer(ticks) }
      notify?("`derivative` gives null where the tag `\(name)` is no length of one second or more")
      return .null
    }
  }

  private static let comparisons: [String: BinaryOperation] = [
    "LT": .less, "LE": .lessOrEqual, "GT": .greater, "GE": .greaterOrEqual, "NE": .notEqual, "EQ": .equal,
  ]

  private static func state(of input: VectorExpression, _ parameters: [Scalar]) throws -> VectorExpression {
    guard let comparison = comparisons[parameters[0].letters?.uppercased() ?? ""] else {
      throw KernelError.value("the comparison must be 'LT', 'LE', 'GT', 'GE', 'NE' or 'EQ'")
    }
    guard let limit = parameters[1].number else { throw KernelError.type("a state is compared with a number") }
    return .condition(comparison, input, .constant(.real(limit), .double))
  }

  /// Computes the values of all calls.
  /// - Parameter ranges: the partitions, each in the order of `times`.
  /// - Returns: the rows that the result has, the values of each call for them, and their number in each partition.
  static func run(
    _ calls: [SequenceCall], _ batch: RowBatch, times: Vector, _ ranges: [Range<Int>]
  ) throws -> (rows: [Int], values: [Vector], counts: [Int]) {
    let sources = try calls.map { try $0.input.values(batch) }
    guard calls[0].function.isRowwise else {
      // The first value of each call stands beside the first values of the others, wherever their rows are.
      var (rows, own, counts) = ([Int](), calls.map { _ in [Int]() }, [Int]())
      for range in ranges {
        try Interruption.check()
        let chosen = try zip(calls, sources).map { try $0.chosenRows($1, times, range) }
        let longest = chosen.max { $0.count < $1.count } ?? []
        for index in own.indices {
          own[index] += chosen[index] + repeatElement(-1, count: longest.count - chosen[index].count)
        }
        rows += longest
        counts.append(longest.count)
      }
      return (rows, try zip(sources, own).map { try $0.gather($1) }, counts)
    }
    let scan = try SequenceScan(times: times, ranges)
    let values = try zip(calls, sources).map { try $0.values($1, scan, units: $0.unitOfTag?.values(batch)) }
    let rows = scan.shownRows
    return (rows, try values.map { try $0.gather(rows) }, ranges.map { rows.positions(of: $0).count })
  }

  private func values(_ source: Vector, _ scan: SequenceScan, units: Vector?) throws -> Vector {
    switch function {
    case .diff:
      let option = count(0, or: 0)
      let changes = try scan.differences(source, dropsNegative: option & 1 == 1, showsNull: option < 2)
      return input.type.form == .unsigned ? try changes.requiringBigints() : changes
    case .csum: return try scan.sums(source)
    case .mavg: return try scan.averages(source.reals(), length: count(0, or: 1))
    case .derivative:
      let (dropsNegative, unit) = (count(1, or: 0) == 1, parameters[0].tick)
      guard let units else { return try scan.derivatives(source, dropsNegative: dropsNegative) { _ in unit } }
      return try scan.derivatives(source, dropsNegative: dropsNegative) {
        units.isNull(at: $0) ? nil : units.integer(at: $0)
      }
    case .statecount: return try scan.streaks(source, unit: nil)
    case .stateduration: return try scan.streaks(source, unit: Int64(count(2, or: 1)))
    case .lag, .lead:
      let missing = try Vector.of([parameters.count > 1 ? parameters[1] : .null], type.form)
      return try scan.shifted(source, by: count(0, or: 1) * (function == .lag ? -1 : 1), else: missing)
    default: return try scan.filledForward(source)
    }
  }

  /// The number of a partition's newest rows that decide the result; nil where any row may.
  var newestRowCount: Int? { function == .tail ? count(0, or: 1) + count(1, or: 0) : nil }

  private func chosenRows(_ source: Vector, _ times: Vector, _ range: Range<Int>) throws -> [Int] {
    switch function {
    case .tail:
      // The latest row comes first.
      let latest = try SortKernel.order(keys: [SortKey(times.slice(range.lowerBound, range.count))]).reversed()
      return latest.dropFirst(count(1, or: 0)).prefix(count(0, or: 1)).map { range.lowerBound + $0 }
    case .unique:
      return try RowGrouping.make(seriesKeys: [source.slice(range.lowerBound, range.count)]).firstRows
        .map { range.lowerBound + $0 }.filter { showsNull || !source.isNull(at: $0) }
    default:
      // Evenly spread, so that the answer is the same each time.
      let present = range.filter { !source.isNull(at: $0) }
      if present.isEmpty, showsNull { return Array(range.prefix(1)) }
      let wanted = min(count(0, or: 1), present.count)
      return (0..<wanted).map { present[$0 * present.count / wanted] }
    }
  }

  private func count(_ index: Int, or standard: Int) -> Int {
    index < parameters.count ? Int(clamping: parameters[index].tick) : standard
  }
}
