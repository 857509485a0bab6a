import WeirFlinkInput
import WeirHost
import WeirQueries
import WeirRuntime
import WeirStreams
import WeirSyntax
import WeirTables

/// One stream, engine or query, translated. Its statements follow when the input has been read: see `FlinkJobWriter`.
struct FlinkJob {
  struct SortKey {
    let term: FlinkTerm
    let isDescending: Bool
    let hasNullsFirst: Bool
  }

  var name: String
  let span: SourceSpan
  let translator: FlinkTranslator
  /// An index in the inputs of the command.
  var input = 0
  private(set) var conditions: [FlinkTerm]
  private(set) var having: FlinkTerm?
  private(set) var order: [SortKey] = []
  /// In milliseconds. The offset of an engine is 0 here, because its first row decides it.
  private(set) var window: AggregationPlan.Window?
  /// The columns whose times add up to the time of a row; empty where rows need none.
  private(set) var timeColumns: [Int] = []
  private(set) var engine: EngineOutline.Windows?

  var plan: AggregationPlan { translator.plan }
  var items: [(name: String, term: FlinkTerm)] { translator.items }
  /// Flink has session windows only in streaming mode.
  var isStreaming: Bool { if case .session = window { true } else { false } }

  /// The longest window: 100,000 days.
  private static let windowMillisecondsMax = 100_000 * FlinkSQL.dayMilliseconds

  init(
    _ name: String, _ query: SelectStatement, _ plan: AggregationPlan, hasGroups: Bool, _ refusals: FlinkRefusals
  ) {
    self.init(name, plan, hasGroups: hasGroups, at: query.span, refusals)
    translator.items = plan.items.map { ($0.name, translator.term($0.value, .groups)) }
    having = query.having.map { translator.condition($0, .results) }
    order = query.order.map { sortKey($0) }
    guard let series = plan.series else { return }
    timeColumns = [0]
    var location = query.source?.span ?? span
    do {
      // These identify a row, and two rows with one key are refused.
      for column in [0] + series.keyColumns { _ = try translator.column(column) }
      if case .interval(let length, _, _) = query.window { location = length.span }
      window = try plan.window.map { try FlinkJob.inMilliseconds($0, unit: 1) }
    } catch { refusals.add(error, at: location) }
  }

  init(_ outline: EngineOutline, _ plan: AggregationPlan, at span: SourceSpan, _ refusals: FlinkRefusals) {
    self.init(outline.name, plan, hasGroups: true, at: span, refusals)
    let metrics: [(name: String, term: FlinkTerm)] = plan.items.map { ($0.name, translator.term($0.value, .groups)) }
    guard let windows = outline.windows else { return }
    (engine, timeColumns) = (windows, windows.timeColumns)
    do {
      guard windows.type != .month else { throw KernelError.unsupported("a window of months or years") }
      guard windows.sizes.count == 1 else { throw KernelError.unsupported("a `windowSize` with several lengths") }
      conditions = try timeColumns.map { translator.nullTest(try translator.column($0), isNegated: true) }
      let unit = windows.type.unitMilliseconds
      window = try FlinkJob.inMilliseconds(.interval(size: windows.sizes[0], step: windows.step, offset: 0), unit: unit)
      let end = FlinkTerm(sql: unit == 1 ? "end_ms" : "(end_ms / \(unit))", type: windows.type)
      let label = FlinkSQL.sum(end.sql, -windows.labelShift - (windows.closesRight ? 1 : 0))
      translator.items = [(name: "time", term: FlinkTerm(sql: label, type: windows.type))] + metrics
      if let output = outline.output, output.columns.count == items.count {
        translator.items = try items.indices.map { try stored(items[$0].term, in: output, column: $0) }
      }
    } catch { refusals.add(error, at: span) }
  }

  private init(_ name: String, _ plan: AggregationPlan, hasGroups: Bool, at span: SourceSpan, _ refusals: FlinkRefusals)
  {
    let translator = FlinkTranslator(plan, hasGroups: hasGroups, refusals)
    (self.name, self.span, self.translator) = (name, span, translator)
    conditions = plan.conditions.map { translator.condition($0, .rows) }
    for (name, column) in zip(plan.shape.names, plan.shape.columns) {
      if column.storage == .array { refusals.add("the array vector `\(name)`", at: span) }
      if column.type == .any { refusals.add("the column `\(name)` of the type ANY", at: span) }
    }
  }

  private func sortKey(_ key: OrderItem) -> SortKey {
    let index: Int? = key.expression.position.map { plan.positionOffset + $0 - 1 }
    let named = index.flatMap { items.indices.contains($0) ? items[$0].term : nil }
    // Null is the least value in the script language, and the greatest in time-series tables.
    return SortKey(
      term: named ?? translator.term(key.expression, .results), isDescending: key.isDescending,
      hasNullsFirst: key.nulls.map { $0 == .first } ?? (key.isDescending != translator.isScript))
  }

  /// A result of an engine as a column of its output table holds it.
  private func stored(
    _ term: FlinkTerm, in output: TableSnapshot, column: Int
  ) throws -> (name: String, term: FlinkTerm) {
    let (name, type) = (output.names[column], output.columns[column].type)
    try translator.require(type, "the column `\(name)` of the output")
    if term.isRefused || term.type == type || term.type.isLiteral && type.isLiteral {
      return (name, term.cast(to: type))
    }
    if term.type.hasDate && type.hasDate || term.type.isTimeOfDay && type.isTimeOfDay {
      return (name, term.inUnits(of: type))
    }
    guard term.isNumber, type.isFloating || type.category == .integral else {
      throw KernelError.unsupported("a result of the type \(term.type.name) in the \(type.name) column `\(name)`")
    }
    let isRounded = term.type.isFloating && !type.isFloating
    return (name, (isRounded ? FlinkTerm(sql: "ROUND(\(term.sql), 0)", type: .double) : term).cast(to: type))
  }

  private static func inMilliseconds(_ window: AggregationPlan.Window, unit: Int64) throws -> AggregationPlan.Window {
    func length(_ count: Int64) throws -> Int64 {
      guard count <= windowMillisecondsMax / unit else {
        throw KernelError.unsupported("a window of over 100,000 days")
      }
      return count * unit
    }
    switch window {
    case .calendar: throw KernelError.unsupported("a window of months or years")
    case .session(let gap): return .session(gap: try length(gap))
    case .interval(let size, let step, let offset):
      guard size % step == 0 else { throw KernelError.unsupported("a window size that is no multiple of the slide") }
      return .interval(size: try length(size), step: try length(step), offset: offset)
    }
  }
}
