import WeirRuntime
import WeirTables

/// Reads the arguments of `replay`.
struct ReplayArguments {
  let inputs: [ReplayInput]
  let output: ReplayOutput
  let pace: Replay.Pace
  let sortColumns: [String]

  init(_ call: borrowing Call) throws {
    let parallelLevel = try call.positiveIfGiven("parallelLevel") ?? 1
    let dates = try ReplayArguments.columns(call, "dateColumn")
    let times = try ReplayArguments.columns(call, "timeColumn")
    let hasTimes = !dates.isEmpty || !times.isEmpty
    let place = call.index(of: "inputTables")
    let (values, keys) = try ReplayArguments.inputs(call, place)
    inputs = try values.enumerated().map { index, value in
      let key = keys?[index]
      let name = { (columns: [String: String]) in columns[key?.cell.text ?? "\(index)"] ?? columns[""] }
      let columns = ReplayTimes(date: name(dates), time: name(times))
      guard columns.date != nil || columns.time != nil || !hasTimes else {
        throw call.invalid(call.index(of: "timeColumn"), "must name a column of each input")
      }
      return try ReplayInput(value.cell, key: key, columns, parallelLevel: parallelLevel, in: call.session)
    }
    output = try ReplayArguments.output(call, inputCount: inputs.count, hasKeys: keys != nil)
    pace = try ReplayArguments.pace(call)
    sortColumns = call.isGiven("sortColumns") ? try call.strings(call.index(of: "sortColumns")) : []
    if !hasTimes, let purpose = purposeOfTimes {
      throw KernelError.arguments("replay: `dateColumn` or `timeColumn` is needed \(purpose)")
    }
  }

  /// Why the rows need times; nil when their order is enough.
  private var purposeOfTimes: String? {
    switch (output, pace) {
    case (.mixed, _): "for a dictionary of inputs"
    case (.same, _) where inputs.count > 1: "to merge several inputs"
    case (_, .evenly), (_, .precisely): "for a rate that is relative to the recorded times"
    default: nil
    }
  }

  /// Names of columns: by the key of an input, by its index, or one for all under an empty text.
  private static func columns(_ call: borrowing Call, _ parameter: String) throws -> [String: String] {
    guard call.isGiven(parameter) else { return [:] }
    let place = call.index(of: parameter)
    if let dictionary = call[place].dictionary {
      let (keys, values) = (try dictionary.keys, try dictionary.values)
      return try Dictionary(
        uniqueKeysWithValues: (0..<keys.count).map { row in
          guard let name = values.cell(at: row).stringValue else { throw call.expected(place, "names of columns") }
          return (keys.cell(at: row).text, name)
        })
    }
    let names = try call.strings(place)
    return names.count == 1
      ? ["": names[0]] : Dictionary(uniqueKeysWithValues: names.enumerated().map { ("\($0)", $1) })
  }

  /// - Returns: the inputs, and their keys where they have some.
  private static func inputs(
    _ call: borrowing Call, _ place: Int
  ) throws -> (values: [EmbeddedValue], keys: [EmbeddedValue]?) {
    if let dictionary = call[place].dictionary {
      let (keys, values) = (try dictionary.keys, try dictionary.values)
      return (
        (0..<values.count).map { EmbeddedValue(values.cell(at: $0)) },
        (0..<keys.count).map { EmbeddedValue(keys.cell(at: $0)) }
      )
    }
    if call[place].table != nil || ReplayInput.sources(call[place]) != nil {
      return ([EmbeddedValue(call[place].copy())], nil)
    }
    guard let tuple = call[place].tuple, tuple.count > 0 else {
      throw call.expected(place, "a table, data sources, a tuple of these, or a dictionary of them")
    }
    return ((0..<tuple.count).map { EmbeddedValue(tuple.cell(at: $0)) }, nil)
  }

  private static func output(_ call: borrowing Call, inputCount: Int, hasKeys: Bool) throws -> ReplayOutput {
    let place = call.index(of: "outputTables")
    if let names = call[place].vector {
      guard names.count == inputCount, !hasKeys else {
        throw call.invalid(place, "must be one table, or as many as there are inputs")
      }
      return .each(try (0..<names.count).map { try target(call, names.cell(at: $0), place) })
    }
    let table = try target(call, call[place], place)
    return hasKeys ? try .takingMixedRows(table) : .same(table)
  }

  /// A table, or the shared one of a name.
  private static func target(_ call: borrowing Call, _ value: borrowing Cell, _ place: Int) throws -> any RowTarget {
    if let target = value.rowTarget { return target }
    guard let name = value.stringValue else { throw call.expected(place, "tables, or names of shared tables") }
    guard let target = call.session.shared.value(name)?.rowTarget else {
      throw KernelError(.name, "replay: no table is shared as `\(name)`")
    }
    return target
  }

  private static func pace(_ call: borrowing Call) throws -> Replay.Pace {
    let rate = try call.number("replayRate") ?? -1
    guard rate > 0 else { return .fastest }
    if try call.flag("preciseRate") { return .precisely(speed: rate) }
    return try call.flag("absoluteRate", default: true) ? .rows(rate) : .evenly(speed: rate)
  }
}
