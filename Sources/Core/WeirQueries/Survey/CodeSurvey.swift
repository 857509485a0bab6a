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
/// A built-in mixes the rows that it gets, unless its declaration says otherwise. The planner, the engines and the
/// stream graphs all learn about script functions from it.
package final class CodeSurvey {
  /// A call that is meant to see several rows.
  package enum Combination {
    /// A function defined with `defg`.
    case aggregate(Function)
    case builtin(String, caller: String)
  }

  let session: SessionContext
  /// The traits of the arguments of a function that is used as a value, as in `each(f, x)`.
  let indirect: Traits
  /// Whether rows get into an operation that takes them as a whole, apart from the `anchors`.
  private(set) var takesWholes: Bool = false
  /// The calls on rows that count from the least value of their input, unless their other arguments fix the origin.
  private(set) var anchors: [(declaration: Builtin, arguments: [Traits], literals: [Expression?])] = []
  package private(set) var combination: Combination?
  /// Whether a second call certainly has the same result, and no call has a side effect.
  var isImmutable: Bool = true
  /// Whether it has a query, a lambda or a costly call that reads no rows, which each part of a batch would repeat.
  var isCostly: Bool = false
  /// The traits of the operands that are matched with the rows by position.
  private(set) var matched: Traits = []
  /// The traits of the values that a built-in such as `each` may call.
  private(set) var called: Traits = []
  /// The arguments that are indexed by a column, and whether its values are integers.
  var lookups: [(container: Traits, takesVector: Bool)] = []
  /// The name of the function that is being visited.
  private var caller: String = ""
  /// The names that are neither variables nor functions, and so may be shared tables.
  package internal(set) var names: Set<String> = []
  package private(set) var strings: Set<String> = []
  /// The tables and engines among the values.
  package private(set) var targets: [EmbeddedValue] = []
  /// Whether it writes to an engine, or runs code, whose name is not known.
  package private(set) var computesNames: Bool = false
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
  private static let finders: Set<String> = [
    "getStreamEngine", "getLeftStream", "getRightStream", "funcByName", "objByName",
  ]

  package init(in session: SessionContext, indirect: Traits = .computed) {
    self.session = session
    self.indirect = indirect
  }

  /// Whether rows get only into operations that take them one by one.
  package var isRowwise: Bool { !takesWholes && anchors.isEmpty }

  /// Whether the code has no effect, and gives equal results for equal arguments, apart from its `names` and `targets`.
  package var isPure: Bool { isImmutable && !computesNames && !called.contains(.unseen) }

  /// The texts of the script functions that it has reached, without comments and layout.
  package var definitions: [(name: String, text: String)] {
    calls.values.map { entry -> (name: String, text: String) in
      let definition: FunctionDefinition = entry.function.definition
      return (definition.name?.text ?? "", TreePrinter().text(definition))
    }.sorted { $0 < $1 }
  }

  /// Visits a constant or a fixed value.
  @discardableResult @inline(never)
  package func add(_ value: borrowing Cell) -> Traits {
    if let text = value.stringValue { return add(string: text) }
    if let function = value.function {
      return call(function, with: [indirect.union(.rows)]).subtracting(.rows).union(.shaped)
    }
    var traits: Traits = value.isScalar ? [] : [.shaped, .unseen]
    guard value.isHeap, hasRoom, objects.updateValue(EmbeddedValue(value.copy()), forKey: value.bits) == nil else {
      return traits
    }
    if value.rowTarget != nil { targets.append(EmbeddedValue(value.copy())) }
    if let code = value.code {
      for item in code.items { traits.formUnion(add(item.expression, code.variables)) }
    } else if let instance = value.heapKind == .instance ? value.object as? InstanceObject : nil {
      traits.formUnion(add(instance))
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
  package func add(_ expression: Expression, _ variables: CapturedVariables) -> Traits {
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
    isImmutable = false
    return false
  }

  // MARK: Calls

  /// Visits a function, and returns the traits of its result.
  /// - Parameters:
  ///   - arguments: in the order of the parameters. Missing ones count as computed.
  ///   - columns: the traits of the columns, for a call in a query.
  ///   - literals: the arguments that are written as constants.
  @discardableResult @inline(never)
  package func call(
    _ function: Function, with arguments: [Traits], columns: Traits? = nil, literals: [Expression?] = []
  ) -> Traits {
    let unknown: Traits = arguments.reduce([.unknown, .rearranged]) { $0.union($1) }
    guard hasRoom else { return unknown }
    if !(function is ScriptFunction || function is BuiltinFunction) { noteWhole(unknown) }
    if function.changesArguments { isImmutable = false }
    switch function {
    case let script as ScriptFunction: return call(script, arguments)
    case let builtin as BuiltinFunction: return call(builtin.declaration, arguments, columns, literals)
    case let partial as PartialFunction:
      var open: ArraySlice<Traits> = arguments[...]
      let fixed: [Traits] = partial.boundValues().map {
        $0.cell.isMissing ? open.popFirst() ?? .computed : add($0.cell)
      }
      return call(partial.target, with: fixed + open, columns: columns)
    case let composed as ComposedFunction: return call(composed.second, with: [call(composed.first, with: arguments)])
    default: isImmutable = false
    }
    switch function {
    case let template as TemplateFunction: return unknown.union(call(template.base, with: []))
    case let bound as BoundMethod: return unknown.union(add(bound.instance))
    case let type as ClassObject: return type.methods.values.reduce(unknown) { $0.union(call($1, [])) }
    default: return unknown
    }
  }

  /// Visits a function that is named without a call.
  @discardableResult
  package func mention(_ function: Function) -> Traits {
    noteWhole(indirect)
    let count: Int = function is ScriptFunction ? function.parameters.list.count : 1
    // The values that it will get may be functions too.
    if (function as? BuiltinFunction)?.declaration.callsArguments == true { isImmutable = false }
    return call(function, with: Array(repeating: indirect, count: count)).union(.shaped)
  }

  /// Records an operation that takes a value as a whole.
  func noteWhole(_ traits: Traits) { if traits.contains(.batch) { takesWholes = true } }

  /// Records an operation that takes some operands row by row, and returns the traits of its result.
  /// - Parameter isChoice: whether the result may be a scalar when the first operand is one.
  func combine(_ rows: [Traits], wholes: [Traits], isChoice: Bool) -> Traits {
    let operands: Traits = rows.reduce(.computed) { $0.union($1) }
    let result: Traits = wholes.reduce(operands) { $0.union($1.subtracting(.forms)) }
    guard operands.contains(.batch) else { return result }
    matched.formUnion(operands)
    let isColumn: Bool = (isChoice ? rows.prefix(1) : rows[...]).contains(where: \.isColumn)
    return result.subtracting(.forms).union(isColumn ? [] : .single)
  }

  /// Records the call of a value, such as `f` in `f:E(x)`.
  func noteCall(of value: Traits) { called.formUnion(value) }

  func noteCombination(by name: String) { combination = combination ?? .builtin(name, caller: caller) }

  /// Visits a function again only if its arguments have other traits, which ends a recursion.
  private func call(_ function: ScriptFunction, _ given: [Traits]) -> Traits {
    let key: ObjectIdentifier = ObjectIdentifier(function)
    let parameters: [Parameter] = function.definition.parameters
    let arguments: [Traits] = parameters.indices.map { $0 < given.count ? given[$0] : .computed }
    if let known = calls[key]?.results[arguments] { return known }
    let guess: Traits = arguments.reduce(.unknown) { $0.union($1) }
    if function.code.body == nil { isImmutable = false }
    if !guess.contains(.batch) { isCostly = true }
    if function.isAggregate, guess.contains(.batch) { combination = combination ?? .aggregate(function) }
    if function.isAggregate { noteWhole(guess) }
    if let results = calls[key]?.results, results.count >= Self.visitsMax {
      noteWhole(guess)
      return results.values.reduce(guess) { $0.union($1) }
    }
    calls[key, default: (function, [:])].results[arguments] = guess
    let outer: String = exchange(&caller, with: function.name)
    defer { caller = outer }
    var walker: SurveyWalker = SurveyWalker(self, code: function.code)
    for (name, value) in function.capturedValues() { walker.variables[name] = add(value.cell).asAlternative }
    for (parameter, traits) in zip(parameters, arguments) {
      walker.variables[parameter.name.text] = traits.isArgument ? traits : traits.asAlternative
    }
    var result: Traits = walker.result(of: function.definition)
    for parameter in parameters where parameter.isMutable {
      result.formUnion(walker.variables[parameter.name.text] ?? [])
    }
    calls[key]?.results[arguments] = result
    return result
  }

  private func call(
    _ builtin: Builtin, _ arguments: [Traits], _ columns: Traits?, _ literals: [Expression?]
  ) -> Traits {
    let name: String = builtin.name
    builtins.insert(name)
    var traits: Traits = arguments.reduce(.computed) { $0.union($1) }
    if builtin.stability != .immutable { isImmutable = false }
    if builtin.callsArguments { noteCall(of: traits) }
    if builtin.cost == .costly, !traits.contains(.batch) { isCostly = true }
    let isKnown: Bool = arguments.first?.contains(.computed) == false
    if Self.finders.contains(name), isKnown { return [.shaped, .unseen] }
    let picksEngine: Bool = Self.finders.contains(name) && name != "objByName" || name == "appendForJoin"
    if picksEngine && !isKnown || name == "runScript" || name == "parseExpr" { computesNames = true }
    if [.clock, .randomNumbers].contains(builtin.outsideInput) { traits.insert(.volatile) }
    if let rows = builtin.rowArguments(of: arguments.count),
      !arguments.indices.contains(where: { arguments[$0].contains(.batch) && !rows.contains($0) })
    {
      if traits.contains(.batch), builtin.mayBeAnchored(argumentCount: arguments.count) {
        anchors.append((builtin, arguments, literals))
      }
      let wholes: [Traits] = arguments.indices.filter { !rows.contains($0) }.map { arguments[$0] }
      var result: Traits = combine(Array(arguments[rows]), wholes: wholes, isChoice: builtin.isChoice)
      result.formUnion(traits.intersection(.volatile))
      // Such a function may make a list of a scalar: `split`.
      if builtin.rowArguments != nil, !result.contains(.batch) { result.insert(.shaped) }
      return builtin.isElementwise ? result : result.union(.flat)
    }
    traits.insert(.shaped)
    if builtin.takesRows, arguments.contains(where: { $0.subtracting(.forms) == .lists }) { return traits.union(.flat) }
    switch builtin.rowUse {
    case .copying: return traits.union(.flat)
    case .describing: return [.computed, .shaped]
    case .numbering:
      noteWhole(traits)
      return traits.ofRange
    default: traits.subtract(builtin.rowUse == .sorting ? .counted : [.counted, .numbered])
    }
    // `count(*)` names no column.
    guard traits.contains(.batch) || builtin.isAggregate && columns?.contains(.batch) == true else { return traits }
    takesWholes = true
    // A rearranged value may be the list of a single row.
    if builtin.isAggregate || builtin.running != nil || builtin.rowUse == .combining && !traits.contains(.rearranged) {
      noteCombination(by: name)
    }
    switch builtin.rowUse {
    case .counting where columns == nil: return [.computed, .counted, .shaped]
    case .joining where arguments.dropFirst().first?.contains(.batch) == true, .sorting:
      return traits.union([.rearranged, .reordered])
    case .joining, .moving: return traits.union(.rearranged)
    default: return traits.union([.rearranged, .aggregated])
    }
  }
}
