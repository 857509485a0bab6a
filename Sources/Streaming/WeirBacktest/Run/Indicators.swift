import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The metrics of `subscribeIndicator`, computed for each symbol by the code of the reactive state engine.
final class Indicators {
  private struct Indicator {
    let name: String
    let code: CodeObject
    /// Made at the first quotes, whose columns it needs.
    var metrics: KeyedMetrics?
  }

  private var list: [Indicator] = []
  private(set) var keys: SharedKeys

  init() throws { keys = try SharedKeys(["symbol"]) }

  var count: Int { list.count }
  var names: [String] { ["symbol"] + list.map(\.name) }

  /// An indicator of a known name is replaced; with the same code it keeps its states.
  func subscribe(_ metrics: DictionaryObject) throws {
    let (names, values) = (try metrics.keys, try metrics.values)
    var changed = list
    for row in 0..<names.count {
      let name = names.text(at: row)
      guard let code = values.cell(at: row).code, name != "symbol" else {
        throw KernelError.type(
          "the indicator `\(name)` must be metacode such as <mavg(close, 20)>, and not be `symbol`")
      }
      guard let known = changed.firstIndex(where: { $0.name.hasSameBytes(as: name) }) else {
        changed.append(Indicator(name: name, code: code))
        continue
      }
      if try !Indicators.areSame(changed[known].code, code) { changed[known] = Indicator(name: name, code: code) }
    }
    keys = try SharedKeys(["symbol"] + changed.map(\.name))
    list = changed
  }

  private static func areSame(_ old: CodeObject, _ new: CodeObject) throws -> Bool {
    try ExpressionKey(old.content) == ExpressionKey(new.content)
      && old.variables.allSatisfy { name, value in
        try new.variables[name].map { try ObjectEquality.equals(value.cell, $0.cell, tolerance: 0) } ?? false
      }
  }

  /// The column of symbols, and a column for each indicator.
  func compute(_ bars: TableSnapshot, symbolColumn: Int, in session: SessionContext) throws -> [Vector] {
    var columns = [bars.columns[symbolColumn]]
    for index in list.indices {
      let metrics = try list[index].metrics ?? makeMetrics(list[index], bars, symbolColumn, session)
      list[index].metrics = metrics
      columns += try metrics.compute(bars)
    }
    return columns
  }

  private func makeMetrics(
    _ indicator: Indicator, _ bars: TableSnapshot, _ symbolColumn: Int, _ session: SessionContext
  ) throws -> KeyedMetrics {
    let shape = try TableSnapshot(names: bars.names, columns: bars.columns.map { $0.slice(0, 0) })
    let metrics = try KeyedMetrics([indicator.code], over: shape, keyColumn: symbolColumn, in: session)
    guard metrics.resultCount == 1 else {
      throw KernelError.shape("the indicator `\(indicator.name)` must have one value for each row")
    }
    return metrics
  }
}
