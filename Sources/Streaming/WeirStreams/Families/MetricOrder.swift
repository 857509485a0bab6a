import WeirQueries
import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

/// A result column of an engine's metrics, with the words that the name of its output column may have.
///
/// Results go to the output by position. A metric is reported when another column is named after it, and no better
/// metric goes there: `<[avg(price), sum(qty)]>` for the columns `volume` and `avgPrice`.
private struct MetricWords {
  let text: String
  let span: SourceSpan
  /// The alias, or the column that the metric is; empty for neither.
  let ownName: String
  private let name: [String]
  private let functions: [String]
  private let operands: Set<String>

  /// Usual words in the names of columns, with the functions that compute them.
  private static let synonyms = [
    "open": "first", "close": "last", "high": "max", "highest": "max", "hi": "max", "peak": "max", "low": "min",
    "lowest": "min", "lo": "min", "mean": "avg", "average": "avg", "vwap": "wavg", "total": "sum", "volume": "sum",
    "vol": "sum", "cnt": "count", "num": "count", "n": "count",
  ]

  init(_ item: SelectItem, alias: String?) {
    var names = NameCollector()
    names.visit(item.expression)
    text = alias ?? TreePrinter.metacode.text(item.expression)
    span = item.expression.span
    let column: String = if case .name(let word) = item.expression.kind { word.text } else { "" }
    ownName = alias ?? column
    name = Self.words(ownName)
    functions = names.calledNames.map { ["firstNot": "first", "lastNot": "last"][$0] ?? $0.lowercased() }
    operands = Set(names.operandNames.flatMap(Self.words) + name)
  }

  /// `avg` and `price` for `avgPrice` and `avg_price`.
  static func words(_ name: String) -> [String] {
    var (spaced, wasLower) = ("", false)
    for letter in name {
      if wasLower, letter.isUppercase { spaced += "_" }
      spaced += letter.lowercased()
      wasLower = letter.isLowercase
    }
    return spaced.split(separator: "_").map(String.init)
  }

  /// How well a column is named after this metric: 2 for each function, 1 for each operand, and most for its name.
  /// Several words of operands count twice, because they are hardly shared by chance.
  func fit(_ column: [String]) -> Int {
    if !name.isEmpty, name.joined() == column.joined() { return 100 }
    let shared: Int = column.filter(operands.contains).count
    return column.reduce(shared > 1 ? 2 * shared : shared) { sum, word in
      let function = Self.synonyms[word] ?? word
      // `mavg` and `cumsum` are an average and a sum.
      let isFunction = functions.contains { $0 == word || function.count > 2 && $0.hasSuffix(function) }
      return sum + (isFunction ? 2 : 0)
    }
  }
}

extension Call {
  /// Bounds the time for engines with thousands of metrics.
  private static var comparedMetricsMax: Int { 100 }

  /// Refuses metrics that have the names of other output columns, and warns of one that only seems to be misplaced.
  /// - Parameters:
  ///   - names: the output columns. The last ones get the metrics.
  ///   - count: the number of result columns that the metrics give; nil when it is unknown.
  func checkMetricOrder(_ parameters: [String], into names: [String], count: Int?, at span: SourceSpan) throws {
    let metrics = parameters.flatMap { Self.items(self[index(of: $0)]) }.flatMap { item in
      (item.aliases.isEmpty ? [nil] : item.aliases.map { $0.text }).map { MetricWords(item, alias: $0) }
    }
    guard metrics.count == count ?? metrics.count, metrics.count <= names.count else { return }
    let names = Array(names.suffix(metrics.count))
    if let (name, target) = SessionContext.swappedColumn(of: metrics.map(\.ownName), in: names) {
      throw KernelError(
        refusing: .metricOrder, "the metric `\(name)` would go into the column `\(target)`",
        spelling: "metrics fill the output by position, so list them in its order, or name them after it with `as`")
    }
    guard metrics.count <= Self.comparedMetricsMax else { return }
    let columns = names.map(MetricWords.words)
    let fits = metrics.map { columns.map($0.fit) }
    // For each metric, the column that fits it better than its own, and better than the metric that goes there.
    let better = metrics.indices.map { metric in
      columns.indices.filter { fits[metric][$0] > max(fits[metric][metric], fits[$0][$0]) }
        .max { fits[metric][$0] < fits[metric][$1] }
    }
    for (place, metric) in metrics.enumerated() {
      // A shared operand alone says little, unless the metric of that column is displaced too.
      guard let other = better[place], fits[place][other] >= 2 || better[other] != nil else { continue }
      return try session.warn(
        .metricOrder,
        at: session.sources[metric.span] == nil ? span : metric.span,
        "the metric `\(metric.text)` goes into the column `\(names[place])`, not into `\(names[other])`",
        hint: "metrics fill the output by position, so list them in the order of its columns")
    }
  }

  /// The items of metacode, or of tuples of it.
  private static func items(_ value: borrowing Cell) -> [SelectItem] {
    if let code = value.code { return code.items }
    guard let tuple = value.tuple, (try? ValueWalk.check()) != nil else { return [] }
    return (0..<tuple.count).flatMap { items(tuple.cell(at: $0)) }
  }

  /// Checks that the keys and the metrics of a new engine are in the order of its output columns.
  func checkOutputOrder(
    of core: any EngineCore, metrics: [String], timing: EngineOutput.Timing, at span: SourceSpan
  ) throws {
    guard !StoredWork.isUnderWay, isGiven("outputTable"), let output = self[index(of: "outputTable")].rowTarget
    else { return }
    let names = Array(try output.columnShape().names.dropLast(timing == .elapsedAndRowsLast ? 2 : 0))
    try checkMetricOrder(metrics, into: names, count: core.resultColumns.count - core.leadingColumnCount, at: span)
    guard isGiven("keyColumn"), let keys = try self[index(of: "keyColumn")].vector?.literals() else { return }
    try session.checkColumnOrder(
      keys, into: Array(names.prefix(core.leadingColumnCount).suffix(keys.count)), at: span,
      hint: "list `keyColumn` in the order of the output")
  }
}
