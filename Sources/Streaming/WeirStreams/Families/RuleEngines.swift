import WeirRuntime
import WeirTables

// Engines that test rows.
extension StreamCatalog {
  static let ruleEngines: [Builtin] = [
    Builtin(
      "createRuleEngine(name, ruleSets, dummyTable, outputColumns, outputTable, [policy='shortcut'], [ruleSetColumn], [callback], "
        + "[snapshotDir], [snapshotIntervalInMsgCount])"
    ) { call in
      let shape = try call.shape("dummyTable")
      let place = call.index(of: "policy")
      let text = try call.string(place, default: "shortcut")
      guard let policy = RuleCore.Policy(rawValue: text) else {
        throw call.invalid(place, "must be \"shortcut\" or \"all\", got \"\(text)\"")
      }
      let names = try call.target(call.index(of: "outputTable")).columnShape().names
      let callback = call.isGiven("callback") ? try call.function(call.index(of: "callback")) : nil
      let output = try callback.map { try call.output(to: $0, asTable: true, names: names) }
      output?.aliases = zip(try call.columns("outputColumns", of: shape), names).compactMap {
        shape.names[$0] == $1 ? nil : (shape.names[$0], $1)
      }
      return try call.makeEngine(.rule, [shape]) { call in
        try RuleCore(
          try call.ruleSets(), policy, of: shape, outputColumns: try call.columns("outputColumns", of: shape),
          keyColumn: try call.columns("ruleSetColumn", of: shape).first,
          callback: output.map { ($0, callback?.name ?? "") }, in: call.session)
      }
    },
    Builtin("updateRule(engineName, key, rules, [add=false])") { call in
      try EngineBoard.of(call.session).engine(try call.string(0)).requireNewCode(from: call.session)
      let rules = try call.metacode("rules")
      let (key, adds) = (RuleCore.key(call[1]), try call.flag("add"))
      try call.withRules { try $0.set(rules, for: key, adds: adds) }
      return .bool(true)
    },
    Builtin("deleteRule(engineName, key)") { call in
      let key = RuleCore.key(call[1])
      return .bool(try call.withRules { $0.remove(key) })
    },
    Builtin("getRules([engineName])") { call in
      let board = EngineBoard.of(call.session)
      let engines: [StreamEngine] =
        call.has(0)
        ? try call.strings(0).map { try board.engine($0) }
        : StreamViewer(call.session).streamEngines.filter { $0.engineKind == .rule && (try? $0.require(.alter)) != nil }
      let rules = try engines.map { try $0.withRules { try $0.description() } }
      return .dictionary(try StreamCatalog.dictionary(engines.map(\.name), rules))
    },
  ]

  fileprivate static func dictionary(_ keys: [String], _ values: [DictionaryObject]) throws -> DictionaryObject {
    let members = AnyVector(capacity: values.count)
    for value in values { members.push(.dictionary(value)) }
    return try DictionaryObject(keys: try StringVector(keys), values: members, isOrdered: true)
  }
}

extension RuleCore {
  /// The text by which the rules of a key are found.
  fileprivate static func key(_ value: borrowing Cell) -> String { value.isNull ? defaultKey : value.text }

  fileprivate func description() throws -> DictionaryObject {
    let sets = AnyVector(capacity: ruleSets.count)
    for (_, set) in ruleSets {
      let rules = AnyVector(capacity: set.rules.count)
      for rule in set.rules { rules.push(.code(rule)) }
      sets.push(.vector(rules))
    }
    let values = AnyVector(capacity: 3)
    values.push(
      .dictionary(try DictionaryObject(keys: try StringVector(ruleSets.map(\.key)), values: sets, isOrdered: true)))
    values.push(.string(policy.rawValue))
    values.push(.string(callbackName))
    return try DictionaryObject(
      keys: try StringVector(["ruleSets", "policy", "callback"]), values: values, isOrdered: true)
  }
}

extension StreamEngine {
  /// - Throws: `.type` when this is no rule engine.
  fileprivate func withRules<Result>(_ body: (RuleCore) throws -> Result) throws -> Result {
    try withCore { core in
      guard let core = core as? RuleCore else { throw KernelError.type("'\(name)' is not a rule engine") }
      return try body(core)
    }
  }
}

extension Call {
  fileprivate func withRules<Result>(_ body: (RuleCore) throws -> Result) throws -> Result {
    try EngineBoard.of(session).engine(try string(0)).withRules(body)
  }

  fileprivate func ruleSets() throws -> [(key: String, rules: [CodeObject])] {
    let place = index(of: "ruleSets")
    let dictionary = try dictionary(place)
    let (keys, values) = (try dictionary.keys, try dictionary.values)
    return try (0..<keys.count).map { (RuleCore.key(keys.cell(at: $0)), try metacode(values.cell(at: $0), place)) }
  }
}
