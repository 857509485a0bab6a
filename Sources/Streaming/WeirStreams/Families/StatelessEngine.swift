import WeirRuntime
import WeirTables

// Engines that combine the latest values.
extension StreamCatalog {
  static let statelessEngine: [Builtin] = [
    Builtin(
      "createReactiveStatelessEngine(name, metrics, outputTable, [snapshotDir], [snapshotIntervalInMsgCount], [filter], [dummyTable], "
        + "[keyColumn], [timeColumn])"
    ) { call in
      let shape = try call.shape(call.isGiven("dummyTable") ? "dummyTable" : "outputTable")
      let columns = try call.statelessColumns(of: shape)
      let formulas = try call.formulas(keyCount: columns.keys.count)
      return try call.makeEngine(.reactiveStateless, [shape]) { call in
        try StatelessCore(formulas, of: shape, columns, in: call.session)
      }
    },
    Builtin("addStatelessMetrics(name, metrics)") { call in
      try EngineBoard.of(call.session).engine(try call.string(0)).requireNewCode(from: call.session)
      try call.withFormulas { core in try core.add(try call.formulas(keyCount: core.keyCount)) }
      return .missing
    },
    Builtin("getStatelessMetrics(name)") { call in
      let formulas = try call.withFormulas { $0.formulas }
      let filters = AnyVector(capacity: formulas.count)
      for range in formulas.map(\.range) {
        guard let range else {
          filters.push(.void)
          continue
        }
        filters.push(.pair(try Pairing.pair(.double(range.lowerBound), .double(range.upperBound))))
      }
      return .table(
        try Table(
          names: ["formula", "outputMetricKey", "triggerOn", "filter"],
          columns: [
            try StringVector(try formulas.map { try $0.text }),
            try StringVector(formulas.map { $0.name.joined(separator: ":") }),
            try StringVector(formulas.map { $0.trigger?.joined(separator: ":") ?? "" }), filters,
          ]))
    },
  ]
}

extension Call {
  fileprivate func withFormulas<Result>(_ body: (StatelessCore) throws -> Result) throws -> Result {
    let engine = try EngineBoard.of(session).engine(try string(0))
    return try engine.withCore { core in
      guard let core = core as? StatelessCore else {
        throw KernelError.type("'\(engine.name)' was not made by createReactiveStatelessEngine")
      }
      return try body(core)
    }
  }

  /// The columns of keys, times and values: those that are named, or else all but the last one are keys.
  fileprivate func statelessColumns(of shape: TableSnapshot) throws -> StatelessCore.Columns {
    for parameter in ["keyColumn", "timeColumn"] where isGiven(parameter) && !isGiven("dummyTable") {
      throw invalid(index(of: parameter), "needs `dummyTable`")
    }
    let times = try columns("timeColumn", of: shape)
    let keys =
      isGiven("keyColumn")
      ? try columns("keyColumn", of: shape) : shape.columns.indices.dropLast().filter { !times.contains($0) }
    let rest = shape.columns.indices.filter { !keys.contains($0) && !times.contains($0) }
    guard rest.count == 1, shape.columns[rest[0]].type.isNumeric, !keys.isEmpty else {
      throw KernelError.shape("\(name): beside its keys and times the table must have one column of numbers")
    }
    return StatelessCore.Columns(keys: keys, times: times, value: rest[0])
  }

  fileprivate func formulas(keyCount: Int) throws -> [StatelessCore.Formula] {
    let place = index(of: "metrics")
    let common = hasParameter("filter") ? try range(self[index(of: "filter")]) : nil
    let formulas =
      try self[place].table.map { try self.formulas(in: $0.snapshotForQuery()) } ?? formulas(in: self[place])
    return try formulas.map { formula in
      guard ([formula.name] + formula.variables.map(\.key)).allSatisfy({ $0.count == keyCount }) else {
        throw invalid(place, "must name each value by \(keyCount) words, one for each key column")
      }
      var formula = formula
      formula.range = formula.range ?? common
      return formula
    }
  }

  /// Formulas as dictionaries: `outputName`, `formula`, and the key of the value that each name in it stands for.
  private func formulas(in value: borrowing Cell) throws -> [StatelessCore.Formula] {
    let place = index(of: "metrics")
    let tuple = value.tuple
    return try (0..<(tuple?.count ?? 1)).map { row in
      guard let dictionary = tuple?.cell(at: row).dictionary ?? value.dictionary,
        let code = try dictionary.value(.string("formula"))?.code,
        let name = try Call.words("outputName", of: dictionary)
      else { throw expected(place, "a table, or dictionaries with `outputName` and `formula`") }
      let keys = try dictionary.keys
      let variables = try (0..<keys.count).compactMap { index -> (name: String, key: [String])? in
        let variable = keys.cell(at: index).text
        guard !["formula", "outputName", "triggerOn", "filter"].contains(variable) else { return nil }
        guard let key = try Call.words(variable, of: dictionary) else {
          throw invalid(place, "must have the key of a value for `\(variable)`")
        }
        return (variable, key)
      }
      return StatelessCore.Formula(
        name: name, code: code, variables: variables,
        trigger: try Call.words("triggerOn", of: dictionary),
        range: try range(try dictionary.value(.string("filter")) ?? .void))
    }
  }

  /// Formulas as the rows of a table. In their text the keys of values stand as strings.
  private func formulas(in rows: TableSnapshot) throws -> [StatelessCore.Formula] {
    let column = { (name: String) in rows.columns[try Table.require(name, in: rows)] }
    let (texts, names) = (try column("formula"), try column("outputMetricKey"))
    let (triggers, filters) = (try column("triggerOn"), try column("filter"))
    return try (0..<rows.rowCount).map { row in
      let parsed = try session.parseMetacode(texts.cell(at: row).text, of: name)
      let (code, keys) = try FormulaText.resolved(parsed)
      let trigger = triggers.isNull(at: row) ? nil : Call.words(of: triggers.cell(at: row).text)
      return StatelessCore.Formula(
        name: Call.words(of: names.cell(at: row).text), code: CodeObject(code),
        variables: keys.map { ($0, Call.words(of: $0)) }, trigger: trigger,
        range: try range(filters.cell(at: row)))
    }
  }

  /// The words of a key that a dictionary has: `a:b`, or a pair or vector of texts.
  private static func words(_ entry: String, of dictionary: DictionaryObject) throws -> [String]? {
    guard let value = try dictionary.value(.string(entry)) else { return nil }
    if let text = value.stringValue { return text.isEmpty ? nil : words(of: text) }
    return try (value.pair?.elements ?? value.vector)?.literals()
  }

  private static func words(of text: String) -> [String] { text.split(separator: ":").map { String($0) } }

  private func range(_ value: borrowing Cell) throws -> ClosedRange<Double>? {
    if value.isMissing || value.isNull { return nil }
    guard let ends = value.pair?.elements, ends.isNumericLike else {
      throw KernelError.type("\(name): `filter` must be a pair of numbers such as 1:10")
    }
    let (low, high) = (try ends.cell(at: 0).asDouble(), try ends.cell(at: 1).asDouble())
    guard low <= high else { throw KernelError.value("\(name): `filter` must not end before it begins") }
    return low...high
  }
}
