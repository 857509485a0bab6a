import WeirRunning
import WeirRuntime
import WeirTables

// Recorded rows as streams.
extension StreamCatalog {
  static let replaying: [Builtin] = [
    Builtin(
      "replay(inputTables, outputTables, [dateColumn], [timeColumn], [replayRate], [absoluteRate=true], [parallelLevel=1], [sortColumns], "
        + "[preciseRate=false])"
    ) { call in
      let arguments = try ReplayArguments(call)
      var replay = Replay(
        arguments.inputs, into: arguments.output, sortColumns: arguments.sortColumns, in: call.session)
      try replay.run(arguments.pace)
      return .missing
    }.callable(by: .everyone),
    Builtin("streamFilter(name, dummyTable, filter, [msgSchema], [timeColumn], [conditionColumn])") { call in
      let shape = try call.shape("dummyTable")
      let schemas = try call.schemas()
      if !schemas.isEmpty { try call.requireMixedRows(shape) }
      let conditionColumn = try call.columns("conditionColumn", of: shape).first
      let rules = try call.filterRules(of: shape, schemas, hasConditionColumn: conditionColumn != nil)
      let timeColumn = try call.columns("timeColumn", of: shape).first ?? 0
      return try call.makeEngine(.filter, [shape], handsOn: true) { _ in
        StreamFilterCore(rules, timeColumn: timeColumn, conditionColumn: conditionColumn, schemas: schemas)
      }
    },
  ]
}

extension Call {
  /// The columns of each table that was replayed into one, by its key; empty where `msgSchema` is left out.
  fileprivate func schemas() throws -> [String: TableSnapshot] {
    guard isGiven("msgSchema") else { return [:] }
    let dictionary = try dictionary(index(of: "msgSchema"))
    let (keys, values) = (try dictionary.keys, try dictionary.values)
    return try Dictionary(
      uniqueKeysWithValues: (0..<keys.count).map { row in
        guard let table = values.cell(at: row).table else {
          throw expected(index(of: "msgSchema"), "a dictionary of tables")
        }
        let shape = try table.columnShape()
        return (
          keys.cell(at: row).text,
          try TableSnapshot(names: shape.names, columns: try shape.columns.map { try $0.emptyLike(capacity: 0) })
        )
      })
  }

  fileprivate func requireMixedRows(_ shape: TableSnapshot) throws {
    guard shape.columns.count >= 3, shape.columns[1].type.isLiteral, shape.columns[2].type == .blob else {
      throw invalid(
        index(of: "dummyTable"), "must begin with a time, a SYMBOL or STRING, and a BLOB, where `msgSchema` is given")
    }
  }

  fileprivate func filterRules(
    of shape: TableSnapshot, _ schemas: [String: TableSnapshot], hasConditionColumn: Bool
  ) throws -> [StreamFilterCore.Rule] {
    let place = index(of: "filter")
    let tuple = self[place].tuple
    let dictionaries = try (0..<(tuple?.count ?? 1)).map { row in
      guard let dictionary = tuple?.cell(at: row).dictionary ?? self[place].dictionary else {
        throw expected(place, "a dictionary, or a tuple of them")
      }
      return dictionary
    }
    return try dictionaries.map { dictionary in
      let condition = try dictionary.value(.string("condition")) ?? .void
      var rule = StreamFilterCore.Rule(output: EngineOutput())
      var names = shape.names
      if schemas.isEmpty {
        rule.condition = try self.condition(condition, of: shape, hasConditionColumn: hasConditionColumn)
      } else {
        guard let key = condition.stringValue, let schema = schemas[key] else {
          throw invalid(place, "must have a key of `msgSchema` as `condition`, got \(condition.text)")
        }
        rule.condition = .table(key)
        names = schema.names
      }
      rule.ranges = try ranges(try dictionary.value(.string("timeRange")) ?? .void)
      let handler = try dictionary.value(.string("handler")) ?? .void
      if let function = handler.function {
        rule.output = try output(to: function, asTable: true, names: names)
      } else if handler.rowTarget != nil {
        rule.output = try EngineOutput(to: EmbeddedValue(handler.copy()))
      } else {
        throw invalid(place, "must have a function or a table as `handler`")
      }
      return rule
    }
  }

  private func condition(
    _ value: borrowing Cell, of shape: TableSnapshot, hasConditionColumn: Bool
  ) throws -> StreamFilterCore.Condition {
    if let code = value.code {
      let builder = try RowProgramBuilder(shape, author: session)
      guard try builder.add(code).count == 1 else {
        throw invalid(index(of: "filter"), "must have one expression as `condition`")
      }
      return .expression(builder.program())
    }
    guard hasConditionColumn, !value.isVoid else { return .none }
    guard let texts = try value.texts() else {
      throw invalid(index(of: "filter"), "must have strings or metacode as `condition`")
    }
    return .values(Set(texts.map(ByteKey.init)))
  }

  private func ranges(_ value: borrowing Cell) throws -> [Vector] {
    if value.isVoid { return [] }
    let pairs = value.tuple.map { tuple in (0..<tuple.count).compactMap { tuple.cell(at: $0).pair } } ?? []
    let all = value.pair.map { [$0] } ?? pairs
    guard !all.isEmpty, all.allSatisfy({ $0.elements.type.isTemporal }) else {
      throw invalid(index(of: "filter"), "must have pairs of times as `timeRange`")
    }
    return all.map(\.elements)
  }
}
