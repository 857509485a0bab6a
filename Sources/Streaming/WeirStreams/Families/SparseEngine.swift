import WeirRuntime
import WeirTables

// An engine with metrics for some keys only.
extension StreamCatalog {
  static let sparseEngine: [Builtin] = [
    Builtin(
      "createSparseReactiveStateEngine(name, metrics, dummyTable, outputTable, keyColumn, [extraColumn])"
    ) { call in
      let shape = try call.shape("dummyTable")
      let keys = try call.columns("keyColumn", of: shape)
      guard let values = try call.target(call.index(of: "outputTable")).columnShape().columns.last else {
        throw call.expected(call.index(of: "outputTable"), "a table with columns")
      }
      let rules = try call.rules(keys: keys.map { shape.names[$0] })
      return try call.makeEngine(.sparseReactiveState, [shape]) { call in
        try SparseStateCore(
          rules, over: shape, keyColumns: keys, extraColumns: try call.columns("extraColumn", of: shape),
          values: values, in: call.session)
      }
    },
    Builtin("addSparseReactiveMetrics(name, metrics)") { call in
      try EngineBoard.of(call.session).engine(try call.string(0)).requireNewCode(from: call.session)
      try call.withSparseCore { core, keys in try core.add(try call.rules(keys: keys)) }
      return .missing
    },
    Builtin("getSparseReactiveMetrics(name)") { call in
      let metrics = try call.withSparseCore { core, keys in
        let rules = core.rules
        let columns = try keys.indices.map { place in
          let column = try core.resultColumns[place].emptyLike(capacity: rules.count)
          for rule in rules { try column.append(rule.key[place].cell) }
          return column
        }
        return try Table(
          names: keys + ["formula", "outputMetricKey"],
          columns: columns + [try StringVector(rules.map(\.formula)), try StringVector(rules.map(\.name))])
      }
      return .table(metrics)
    },
    Builtin("deleteSparseReactiveMetric(name, outputMetricKey)") { call in
      .bool(try call.withSparseCore { core, _ in try core.remove(Set(try call.strings(1))) })
    },
  ]
}

extension Call {
  /// The rules in the table `metrics`.
  fileprivate func rules(keys: [String]) throws -> [SparseStateCore.Rule] {
    let rows = try table(index(of: "metrics")).snapshotForQuery()
    let columns = try (keys + ["formula", "outputMetricKey"]).map { rows.columns[try Table.require($0, in: rows)] }
    return try (0..<rows.rowCount).map { row in
      let formula = columns[keys.count].cell(at: row).code
      let text = formula?.plainText ?? columns[keys.count].text(at: row)
      let written: String = try formula?.asWritten().plainText ?? text
      return SparseStateCore.Rule(
        key: columns.prefix(keys.count).map { EmbeddedValue($0.cell(at: row)) },
        name: columns[keys.count + 1].text(at: row), formula: written, formerFormula: text,
        code: try formula ?? CodeObject(try session.parseMetacode(text, of: name)))
    }
  }

  /// - Parameter body: gets the names of the key columns, too.
  fileprivate func withSparseCore<Result>(
    _ body: (_ core: SparseStateCore, _ keys: [String]) throws -> Result
  ) throws -> Result {
    let engine = try EngineBoard.of(session).engine(try string(0))
    return try engine.withCore { core in
      guard let core = core as? SparseStateCore else {
        throw KernelError.type("'\(engine.name)' was not made by createSparseReactiveStateEngine")
      }
      return try body(core, core.keyNames)
    }
  }
}
