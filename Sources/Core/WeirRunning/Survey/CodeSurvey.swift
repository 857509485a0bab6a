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
/// A built-in mixes the rows that it gets, unless its declaration says otherwise.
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

    /// It is not known to have a list for each row, so an index may pick a row.
    static let flat: Traits = Traits(rawValue: 256)

    /// The batch that a function gets.
    package static let rows: Traits = [.computed, .batch, .flat]
    /// A column of the batch that is an array vector.
    static let lists: Traits = [.computed, .batch]

    /// The traits of a range whose bounds have these.
    var ofRange: Traits { contains(.counted) ? subtracting(.counted).union(.numbered) : self }
  }

  /// A call that is meant to see several rows.
  enum Combination {
    /// A function defined with `defg`.
    case aggregate(Function)
    case builtin(String, caller: String)
  }

  let session: SessionContext
  /// The traits of the arguments of a function that is used as a value, as in `each(f, x)`.
  let indirect: Traits
  /// Whether rows get only into operations that take them one by one.
  private(set) var isRowwise: Bool = true
  private(set) var combination: Combination?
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
  private static let lookups: Set<String> = [
    "getStreamEngine", "getLeftStream", "getRightStream", "funcByName", "objByName",
  ]

  package init(in session: SessionContext, indirect: Traits = .computed) {
    self.session = session
    self.indirect = indirect
  }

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
    if let function = value.function { return call(function, with: [indirect.union(.rows)]).subtracting(.rows) }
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
    if !(function is ScriptFunction || function is BuiltinFunction) { noteWhole(unknown) }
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

  /// Visits a function that is named without a call.
  @discardableResult
  func mention(_ function: Function) -> Traits {
    noteWhole(indirect)
    let count: Int = function is ScriptFunction ? function.parameters.list.count : 1
    return call(function, with: Array(repeating: indirect, count: count))
  }

  /// Records an operation that takes a value as a whole.
  func noteWhole(_ traits: Traits) { if traits.contains(.batch) { isRowwise = false } }

  func noteCombination(by name: String) { combination = combination ?? .builtin(name, caller: caller) }

  /// Visits a function again only if its arguments have other traits, which ends a recursion.
  private func call(_ function: ScriptFunction, _ given: [Traits]) -> Traits {
    let key: ObjectIdentifier = ObjectIdentifier(function)
    let parameters: [Parameter] = function.definition.parameters
    let arguments: [Traits] = parameters.indices.map { $0 < given.count ? given[$0] : .computed }
    if let known = calls[key]?.results[arguments] { return known }
    let guess: Traits = arguments.reduce(.computed) { $0.union($1) }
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
    if [.clock, .randomNumbers].contains(builtin.outsideInput) { traits.insert(.volatile) }
    if let rows = builtin.rowArguments(of: arguments.count),
      !arguments.indices.contains(where: { arguments[$0].contains(.batch) && !rows.contains($0) })
    {
      if builtin.mayBeAnchored(argumentCount: arguments.count) { noteWhole(traits) }
      return builtin.isElementwise ? traits : traits.union(.flat)
    }
    if builtin.takesRows, arguments.contains(.lists) { return traits.union(.flat) }
    switch builtin.rowUse {
    case .copying: return traits.union(.flat)
    case .describing: return .computed
    case .numbering:
      noteWhole(traits)
      return traits.ofRange
    default: traits.subtract(builtin.rowUse == .sorting ? .counted : [.counted, .numbered])
    }
    // `count(*)` names no column.
    guard traits.contains(.batch) || builtin.isAggregate && columns?.contains(.batch) == true else { return traits }
    isRowwise = false
    // A rearranged value may be the list of a single row.
    if builtin.isAggregate || builtin.running != nil || builtin.rowUse == .combining && !traits.contains(.rearranged) {
      noteCombination(by: name)
    }
    switch builtin.rowUse {
    case .counting where columns == nil: return [.computed, .counted]
    case .joining where arguments.dropFirst().first?.contains(.batch) == true, .sorting:
      return traits.union([.rearranged, .reordered])
    case .joining, .moving: return traits.union(.rearranged)
    default: return traits.union([.rearranged, .aggregated])
    }
  }
}
