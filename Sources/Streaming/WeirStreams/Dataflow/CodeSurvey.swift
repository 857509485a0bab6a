import WeirRuntime
import WeirSyntax
import WeirTables

/// The facts that the syntax trees of a function and its callees show, without a call.
///
///     let survey = CodeSurvey(in: session)
///     let result: CodeSurvey.Traits = survey.call(handler, with: [.rows])
///     let engines = survey.strings.filter(board.contains)
///
/// It follows calls, fixed arguments and captured values, and notes for each variable where its value may come from.
package final class CodeSurvey {
  /// The possible origins of a value. A constant, a fixed argument and a captured value have none.
  package struct Traits: OptionSet, Hashable {
    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    package static let computed: Traits = Traits(rawValue: 1)
    static let batch: Traits = Traits(rawValue: 2)
    /// It is not known to have the order of the batch.
    package static let rearranged: Traits = Traits(rawValue: 4)
    /// It is sorted or grouped.
    package static let reordered: Traits = Traits(rawValue: 8)
    /// A row of it depends on the other rows of the batch.
    package static let aggregated: Traits = Traits(rawValue: 16)
    /// It is the size of the batch, which is harmless as the length of a vector.
    package static let counted: Traits = Traits(rawValue: 32)
    /// It depends on the clock or on random numbers.
    package static let volatile: Traits = Traits(rawValue: 64)
    /// It has the row numbers of the batch, which are harmless as the range of a loop.
    package static let numbered: Traits = Traits(rawValue: 128)

    /// The batch that a function gets.
    package static let rows: Traits = [.computed, .batch]

    /// The traits of a range whose bounds have these.
    var ofRange: Traits { contains(.counted) ? subtracting(.counted).union(.numbered) : self }
  }

  let session: SessionContext
  /// The names that are neither variables nor functions, and so may be shared tables.
  var names: Set<String> = []
  private(set) var strings: Set<String> = []
  /// The tables and engines among the values.
  private(set) var targets: [EmbeddedValue] = []
  /// Whether it writes to an engine, or runs code, whose name is not known.
  private(set) var computesNames: Bool = false
  package private(set) var builtins: Set<String> = []
  /// Whether it changes a value in place.
  package var mutates: Bool = false
  /// The names in the first keys of its ascending sorts, in lower case.
  package var sortKeys: Set<String> = []
  /// For each variable, and each column that it names with `as`, the names in the expression. All are in lower case.
  package var origins: [String: Set<String>] = [:]
  private var calls: [ObjectIdentifier: (function: ScriptFunction, results: [[Traits]: Traits])] = [:]
  /// The objects that were visited. Holding them keeps their addresses distinct.
  private var objects: [UInt64: EmbeddedValue] = [:]

  /// Larger collections hold data, and no names or engines.
  private static let membersMax: Int = 1000
  /// The most combinations of arguments for which one function is visited.
  private static let visitsMax: Int = 32
  /// These return the object that their argument stands for.
  private static let lookups: Set<String> = [
    "getStreamEngine", "getLeftStream", "getRightStream", "funcByName", "objByName",
  ]
  private static let joins: Set<String> = ["ej", "lj", "lsj", "fj", "cj", "aj", "wj", "pwj", "unionAll"]
  private static let sorts: Set<String> = ["sort", "sort!", "sortBy!", "isort", "isort!", "reverse", "sej", "unpivot"]
  /// These combine rows, although their declarations do not say so.
  private static let groupings: Set<String> = [
    "groupby", "contextby", "segmentby", "pivot", "regroup", "distinct", "head", "tail", "rowNo", "rank", "denseRank",
    "isDuplicated", "reduce", "eachPre", "eachPost", "rolling", "window", "twindow", "tmoving", "segment",
  ]
  private static let counts: Set<String> = ["size", "count", "rows"]
  /// Besides the functions that begin with `rand`.
  private static let volatiles: Set<String> = ["now", "today", "norm", "shuffle", "shuffle!"]

  package init(in session: SessionContext) { self.session = session }

  /// The texts of the script functions that it has reached, without comments and layout.
  var definitions: [(name: String, text: String)] {
    calls.values.map { entry -> (name: String, text: String) in
      let definition: FunctionDefinition = entry.function.definition
      return (definition.name?.text ?? "", TreePrinter().text(definition))
    }.sorted { $0 < $1 }
  }

  /// Visits a constant or a fixed value.
  @discardableResult @inline(never)
  package func add(_ value: borrowing Cell) -> Traits {
    if let text = value.stringValue { return add(string: text) }
    if let function = value.function { return call(function, with: [.rows]).subtracting(.rows) }
    guard value.isHeap, hasRoom, objects.updateValue(EmbeddedValue(value.copy()), forKey: value.bits) == nil else {
      return []
    }
    if value.rowTarget != nil { targets.append(EmbeddedValue(value.copy())) }
    var traits: Traits = []
    if let code = value.code {
      for item in code.items { traits.formUnion(add(item.expression, code.variables)) }
    } else if let instance = value.heapKind == .instance ? value.object as? InstanceObject : nil {
      traits = add(instance)
    }
    // A dictionary that cannot be read holds nothing that the function could reach.
    let isMixed: Bool = value.dictionary.map { $0.valueType == .any && $0.count <= Self.membersMax } ?? false
    let columns: [Vector] = value.table?.kind == .regular ? value.table?.snapshot.columns ?? [] : []
    for case let members? in [isMixed ? try? value.dictionary?.values : value.vector] + columns
    where members.storage == .any && members.count <= Self.membersMax {
      for index in 0..<members.count { traits.formUnion(add(members.cell(at: index))) }
    }
    return traits
  }

  /// Visits an expression of metacode, whose unknown names are columns.
  @discardableResult
  func add(_ expression: Expression, _ variables: CapturedVariables) -> Traits {
    var walker: SurveyWalker = SurveyWalker(self, code: nil)
    walker.columns = .computed
    for (name, value) in variables { walker.variables[name] = add(value.cell) }
    return walker.traits(of: expression)
  }

  func add(string: String) -> Traits {
    // `funcByName` may take it.
    if strings.insert(string).inserted, let function = session.functions[string] { _ = call(function, with: []) }
    return []
  }

  private func add(_ instance: InstanceObject) -> Traits {
    var traits: Traits = call(instance.classObject, with: [])
    for index in instance.classObject.attributes.indices where instance.proxy == nil {
      traits.formUnion(add(instance.fields[index]))
    }
    return traits
  }

  /// False where the code is nested too deeply to be followed, so that it may name anything.
  var hasRoom: Bool {
    guard (try? NestingLimit.checkStack()) == nil else { return true }
    computesNames = true
    return false
  }

  // MARK: Calls

  /// Visits a function, and returns the traits of its result.
  /// - Parameters:
  ///   - arguments: in the order of the parameters. Missing ones count as computed.
  ///   - columns: the traits of the columns, for a call in a query.
  @discardableResult @inline(never)
  package func call(_ function: Function, with arguments: [Traits], columns: Traits? = nil) -> Traits {
    let unknown: Traits = arguments.reduce([.computed, .rearranged]) { $0.union($1) }
    guard hasRoom else { return unknown }
    switch function {
    case let script as ScriptFunction: return call(script, arguments)
    case let builtin as BuiltinFunction: return call(builtin.declaration, arguments, columns)
    case let partial as PartialFunction:
      var open: ArraySlice<Traits> = arguments[...]
      let fixed: [Traits] = partial.boundValues().map {
        $0.cell.isMissing ? open.popFirst() ?? .computed : add($0.cell)
      }
      return call(partial.target, with: fixed + open, columns: columns)
    case let composed as ComposedFunction: return call(composed.second, with: [call(composed.first, with: arguments)])
    case let template as TemplateFunction: return unknown.union(call(template.base, with: []))
    case let bound as BoundMethod: return unknown.union(add(bound.instance))
    case let type as ClassObject: return type.methods.values.reduce(unknown) { $0.union(call($1, [])) }
    default: return unknown
    }
  }

  /// Visits a function again only if its arguments have other traits, which ends a recursion.
  private func call(_ function: ScriptFunction, _ given: [Traits]) -> Traits {
    let key: ObjectIdentifier = ObjectIdentifier(function)
    let parameters: [Parameter] = function.definition.parameters
    let arguments: [Traits] = parameters.indices.map { $0 < given.count ? given[$0] : .computed }
    if let known = calls[key]?.results[arguments] { return known }
    let guess: Traits = arguments.reduce(.computed) { $0.union($1) }
    if let results = calls[key]?.results, results.count >= Self.visitsMax {
      return results.values.reduce(guess) { $0.union($1) }
    }
    calls[key, default: (function, [:])].results[arguments] = guess
    var walker: SurveyWalker = SurveyWalker(self, code: function.code)
    for (name, value) in function.capturedValues() { walker.variables[name] = add(value.cell) }
    for (parameter, traits) in zip(parameters, arguments) { walker.variables[parameter.name.text] = traits }
    var result: Traits = walker.result(of: function.definition)
    for parameter in parameters where parameter.isMutable {
      result.formUnion(walker.variables[parameter.name.text] ?? [])
    }
    calls[key]?.results[arguments] = result
    return result
  }

  private func call(_ builtin: Builtin, _ arguments: [Traits], _ columns: Traits?) -> Traits {
    let name: String = builtin.name
    builtins.insert(name)
    let isKnown: Bool = arguments.first?.contains(.computed) == false
    if Self.lookups.contains(name), isKnown { return [] }
    let picksEngine: Bool = Self.lookups.contains(name) && name != "objByName" || name == "appendForJoin"
    if picksEngine && !isKnown || name == "runScript" || name == "parseExpr" { computesNames = true }
    var traits: Traits = arguments.reduce(.computed) { $0.union($1) }
    if Self.volatiles.contains(name) || name.hasPrefix("rand") && !name.hasPrefix("random") { traits.insert(.volatile) }
    guard builtin.rowArguments(of: arguments.count) == nil, name != "table" else { return traits }
    if name == "til" || name == "seq" { return traits.ofRange }
    traits.subtract(name == "reverse" ? .counted : [.counted, .numbered])
    // `count(*)` names no column.
    guard traits.contains(.batch) || builtin.isAggregate && columns?.contains(.batch) == true else { return traits }
    if Self.counts.contains(name), columns == nil { return [.computed, .counted] }
    if Self.sorts.contains(name) || Self.joins.contains(name) && arguments.dropFirst().first?.contains(.batch) == true {
      return traits.union([.rearranged, .reordered])
    }
    let goesAlongColumn: Bool = if case .vector = builtin.axis { true } else { builtin.running != nil }
    let isAggregate: Bool = builtin.isAggregate || goesAlongColumn || Self.groupings.contains(name)
    return traits.union(isAggregate ? [.rearranged, .aggregated] : .rearranged)
  }
}
