import WeirTables

/// What `explain create stream …` shows: how a stream would compute its target.
struct StreamPlan {
  private let stream: SeriesStream
  private let isNewTarget: Bool

  init(_ stream: SeriesStream, isNewTarget: Bool) { (self.stream, self.isNewTarget) = (stream, isNewTarget) }

  var table: Table {
    get throws {
      let steps = try steps()
      return try Table(
        names: ["step", "what"], columns: [try StringVector(steps.map(\.name)), try StringVector(steps.map(\.text))])
    }
  }

  private typealias Step = (name: String, text: String)

  private func steps() throws -> [Step] {
    let source = stream.source
    var steps: [Step] = [("read", "\(source.database).\(source.name), columns \(names(source.used))")]
    if let core = stream.core as? WindowStreamCore { steps += windowSteps(core) }
    if let core = stream.core as? EventStreamCore { steps += core.plan.steps + (try computation(core.plan)) }
    if stream.core is RowStreamCore { steps.append(("compute", "one row for each row, at once")) }
    if let points = stream.core as? PointStreamCore {
      steps.append(("interpolate", "points every \(points.step) ticks between the rows"))
    }
    steps.append(
      ("take in", stream.dependsOnStatements ? "each statement by itself" : "rows of many statements together"))
    let target = stream.target
    let isFamily = if case .family = target.destination { true } else { false }
    let columns = target.columns.map(\.name).joined(separator: ", ")
    steps.append(
      (
        "write",
        "\(isNewTarget ? "new " : "")\(isFamily ? "super table" : "table") \(stream.targetDatabase).\(stream.targetName) (\(columns))"
      ))
    return steps
  }

  private func computation(_ plan: EventPlan) throws -> [Step] {
    guard plan.query != nil else { return [] }
    switch try BatchedEventQuery.way(of: plan) {
    case .together: return [("compute", "the query, for the events of a statement together")]
    case .separately(let reason): return [("compute", "the query, for each event: \(reason)")]
    }
  }

  private func names(_ columns: Set<Int>) -> String {
    columns.sorted().map { stream.source.source.columns[$0].name }.joined(separator: ", ")
  }

  private func windowSteps(_ core: WindowStreamCore) -> [Step] {
    let (query, options) = (core.query, core.options)
    var steps: [Step] = []
    if query.filter != nil { steps.append(("filter", "rows for which `where` holds")) }
    if !query.keys.isEmpty {
      let from = query.encoder.keysFollowFromChild ? ", known from the child table" : ""
      steps.append(("partition", query.keys.map { $0.alias ?? $0.text }.joined(separator: ", ") + from))
    }
    steps.append(("window", description(of: query.program.rule)))
    steps.append(("aggregate", query.program.aggregates.map { "\($0.function.title)" }.joined(separator: ", ")))
    if query.fill != nil { steps.append(("fill", "windows without rows between others")) }
    let watermark = options.watermark > 0 ? ", watermark \(options.watermark) ticks" : ""
    steps.append(("trigger", options.trigger.name + watermark))
    if options.ignoresExpired { steps.append(("late rows", "ignored when their window is closed")) }
    if options.ignoresUpdates { steps.append(("updates", "added as new rows")) }
    return steps
  }

  private func description(of rule: WindowRule) -> String { rule.description }
}

extension WindowRule {
  /// For `explain create stream`.
  var description: String {
    switch self {
    case .whole: "all rows"
    case .interval(let rule):
      rule.isTumbling
        ? "intervals, a row in one of them" : "intervals that overlap, put together from slices they share"
    case .session(let tolerance): "sessions with gaps up to \(tolerance) ticks"
    case .state: "runs of one state"
    case .event: "from a start row to an end row"
    case .count(let size, let step): "\(size) rows, every \(step)"
    }
  }
}

extension AggregateFunction {
  /// As a query calls it.
  fileprivate var title: String {
    switch self {
    case .countRows, .count: "count"
    case .sum: "sum"
    case .average: "avg"
    case .deviation: "stddev"
    case .sampleDeviation: "stddev_samp"
    case .variance: "variance"
    case .sampleVariance: "var_samp"
    case .spread: "spread"
    case .least: "min"
    case .greatest: "max"
    case .first: "first"
    case .last: "last"
    case .lastRow: "last_row"
    case .whole(let function): function.kind.rawValue
    }
  }
}
