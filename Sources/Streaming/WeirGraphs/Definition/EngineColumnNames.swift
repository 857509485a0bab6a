import WeirRuntime
import WeirSyntax
import WeirTables

/// The names of the columns that an engine writes.
/// - Source: the results in the examples of the pages `DStream::…` of DolphinDB's manual.
struct EngineColumnNames {
  private let values: StepValues
  private let inputs: [TableSnapshot]

  init(_ values: StepValues, inputs: [TableSnapshot]) {
    self.values = values
    self.inputs = inputs
  }

  /// Returns `count` different names. A repeated one gets a number.
  func all(of method: StepMethod, count: Int) throws -> [String] {
    let known: [String] = try names(of: method)
    var taken: Set<String> = []
    return (0..<count).map { index in
      let wanted: String = index < known.count ? known[index] : "col\(index)"
      var name: String = wanted
      var number: Int = 0
      while !taken.insert(name.lowercased()).inserted {
        number += 1
        name = "\(wanted)_\(number)"
      }
      return name
    }
  }

  private func names(of method: StepMethod) throws -> [String] {
    let keys: [String] = try columns("keyColumn")
    let metrics: [String] = try metrics("metrics")
    switch method.name {
    case "reactiveStateEngine": return keys + metrics
    case "dualOwnershipReactiveStateEngine":
      let first: [String] = try columns("keyColumn1")
      let second: [String] = try columns("keyColumn2").filter { !first.contains($0) }
      return try first + second + self.metrics("metrics1") + self.metrics("metrics2")
    case "narrowReactiveStateEngine":
      return keys + metrics.dropLast(try values.strings("metricNames").count) + ["metricName", "metricValue"]
    case "sparseReactiveStateEngine": return keys + (try columns("extraColumn")) + ["outputMetricKey", "metricValue"]
    case "reactiveStatelessEngine":
      let times: [String] = try columns("timeColumn")
      let others: [String] = inputs[0].names.dropLast().filter { !times.contains($0) }
      let usual: [String] = others.count == 2 ? ["productName", "metricName"] : others
      return (keys.isEmpty ? usual : keys) + times + ["metricsResults"]
    case "ruleEngine": return try columns("outputColumns") + ["rule"]
    case "anomalyDetectionEngine": return try [time()] + keys + ["type", "metric"]
    case "crossSectionalEngine": return try [time()] + columns("contextByColumn") + metrics
    case "lookupJoinEngine", "leftSemiJoinEngine": return try columns("matchingColumn") + metrics
    case "snapshotJoinEngine":
      let right: String = try values.strings("timeColumn").last ?? "time"
      let isSame: Bool = try right.lowercased() == time().lowercased()
      return try columns("matchingColumn") + [time(), isSame ? "right_" + right : right] + metrics
    default: return try [time()] + keys + columns("matchingColumn") + metrics
    }
  }

  /// Whether an engine has a column `time` for the time of the system, which DolphinDB names `system_timestamp`.
  func hasSystemTime(_ method: StepMethod) -> Bool {
    values["timeColumn"] == nil && method.parameters.split { !$0.isLetter }.contains("useSystemTime")
  }

  private func time() throws -> String {
    let names: [String] = try columns("timeColumn")
    return names.count == 2 && inputs.count == 1 ? "concatDateTime" : names.first ?? "time"
  }

  /// The columns of the first input that an argument names, in the spelling of that input.
  private func columns(_ parameter: String) throws -> [String] {
    var value: EmbeddedValue? = values[parameter]
    if let sides = value?.cell.tuple, sides.count == 2, sides.cell(at: 0).vector != nil {
      value = EmbeddedValue(sides.cell(at: 0))
    }
    return try (value?.strings() ?? []).map { name in inputs[0].columnIndex(name).map { inputs[0].names[$0] } ?? name }
  }

  private func metrics(_ parameter: String) throws -> [String] {
    let written: [SelectItem] = try items(parameter).flatMap { try $0.asWritten().items }
    return written.flatMap { item in
      item.aliases.isEmpty ? [CodeNaming.columnName(item.expression)] : item.aliases.map(\.text)
    }
  }

  /// The metric of each of the last columns; nil for one with several results.
  var metricOfColumns: [CodeObject?] {
    ["metrics", "metrics1", "metrics2"].flatMap(items).flatMap { code -> [CodeObject?] in
      let count: Int = code.items[0].aliases.count
      return count > 1 ? Array(repeating: nil, count: count) : [code]
    }
  }

  private func items(_ parameter: String) -> [CodeObject] { values[parameter].map { Self.items(in: $0.cell) } ?? [] }

  @inline(never)
  private static func items(in value: borrowing Cell) -> [CodeObject] {
    if let tuple = value.tuple, (try? ValueWalk.check()) != nil {
      return (0..<tuple.count).flatMap { items(in: tuple.cell(at: $0)) }
    }
    guard let code = value.code?.withConstantsAsVector else { return [] }
    return code.items.map { CodeObject(.item($0), variables: code.variables) }
  }
}
