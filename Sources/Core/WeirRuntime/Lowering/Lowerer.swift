import WeirHost
import WeirSyntax
import WeirTables

/// Turns the syntax tree of one unit into nodes. Names become slots, functions and constants; what cannot be known yet
/// becomes a look-up at run time.
///
/// Errors are collected, so that a unit shows all of them, and a unit with errors does nothing.
package final class Lowerer {
  package let session: SessionContext
  /// The module that the unit defines, or that a function belongs to which came from another session; nil for a script.
  private(set) var module: Module?
  /// The modules whose functions are found without their module's name.
  private(set) var imports: [Module]
  /// Functions and classes of this unit, which the session or the module gets once the whole unit is lowered.
  private(set) var unitFunctions: [String: Function] = [:]
  /// The names of `unitFunctions` by their small letters; the first in the alphabet where several fit.
  private(set) var unitSpellings: [String: String] = [:]
  /// Variables that earlier statements of this unit assign.
  var unitNames: Set<String> = []
  /// Variables that earlier statements of this unit make constants.
  var unitConstants: Set<String> = []
  /// Names under which earlier statements of this unit share something: visible in functions too.
  var sharedNames: Set<String> = []
  /// Time-series databases that earlier statements of this unit make, in small letters.
  package var unitDatabases: Set<String> = []
  /// Whether a time-series database existed when its name was first met. Another session may create or drop it, and all
  /// parts of a statement have to be lowered for the same answer.
  var foundDatabases: [String: Bool] = [:]
  /// Time-series tables that statements of the unit make.
  package var unitTables: Set<String> = []
  /// Whether an earlier statement of this unit uses a time-series database.
  package var unitUsesDatabase = false
  /// The name of that database, in small letters.
  package var usedDatabase: String?
  /// Catalogs of databases on disk that earlier statements of this unit make, and names in them.
  var unitCatalogs: Set<String> = []
  var unitSchemas: Set<String> = []
  /// The methods that some class has: the words that may be more than functions behind a dot.
  package var methodNames: Set<String>
  /// The classes that the unit defines anywhere.
  var classNames: Set<String> = []
  /// The modules with errors, and the names that their files define. Uses of them give no further errors.
  var failedModules: Set<String> = []
  var namesOfFailedModules: Set<String> = []
  package private(set) var errors: [ScriptError] = []
  /// Whether an unknown name is left to be found when the statement runs.
  package var allowsLateNames = false
  /// Whether a join function among the sources of a query is left to the script language.
  package var joinsOrdinarily = false
  /// Whether a query on time-series tables takes the tables of `with` as subqueries.
  package var expandsCommonTables = false
  /// The row of the query around a subquery whose sources are being lowered: queries among them may name its columns.
  package var rowAround: OuterRow?
  /// See `besideText`.
  var isBesideText = false
  /// Gets the symbols and references of a text that is analysed; nil for one that runs.
  package var recorder: SymbolRecorder?
  /// Whether functions and SQL that DolphinDB does not have are errors.
  package let isPortable: Bool
  let isReceived: Bool
  /// See `SessionContext.keptBuiltins`.
  var keptBuiltins: [String] = []
  /// The number of expressions so far. Short code ends within milliseconds, so only long code checks the stop flag.
  var loweredCount = 0
  static let unstoppedCountMax = 20_000
  /// The lowered expressions with a `CheckedOperatorNode` whose parents are still to come.
  var openReaches: [(reach: Reach, node: Node)] = []
  /// See `noteTrial`.
  var triedSpan = SourceSpan.none
  /// The innermost statement or query that is being lowered; nil unless `isPortable`.
  package var checkedStatement: Statement?
  /// See `probing`.
  private(set) var isProbing = false

  /// - Parameter isReceived: whether the code was stored or sent by another session, which has checked it.
  package init(session: SessionContext, module: Module? = nil, isReceived: Bool = false) {
    self.isReceived = isReceived
    isPortable = session.isPortable && !isReceived
    self.session = session
    self.module = module
    imports = module?.imports ?? session.modules.imported
    methodNames = session.methodNames
  }

  package func report(_ error: ScriptError) { if !isProbing { errors.append(error) } }

  /// See `AnalysisOptions.isEditing`.
  var isEditing: Bool { session.modules.analysis?.isEditing == true }

  /// Lowers only to learn what names mean: errors are dropped, and unknown names are allowed.
  package func probing<Value>(_ body: () -> Value) -> Value {
    let outer = (isProbing, allowsLateNames)
    (isProbing, allowsLateNames) = (true, true)
    defer { (isProbing, allowsLateNames) = outer }
    return body()
  }

  /// Each search reads all names, so thousands of unknown ones would take a square of time.
  private static let hintedErrorsMax = 50

  /// Whether the next error is worth a search for similar names.
  func takeHint() -> Bool {
    guard let recorder else { return errors.count < Self.hintedErrorsMax && !StopFlag.isRaised }
    guard !isProbing, recorder.hintsLeft > 0 else { return false }
    recorder.hintsLeft -= 1
    return true
  }

  /// Gives the errors from `first` on that lie within `span` another hint.
  func explain(errorsFrom first: Int, within span: SourceSpan, _ hint: String) {
    for index in errors.indices.dropFirst(first) where span.range.contains(Int(errors[index].span.start)) {
      errors[index].hint = hint
    }
  }

  /// A stand-in for what could not be lowered; the unit does not run.
  package func failed(_ kind: ScriptError.Kind, _ text: String, at span: SourceSpan, hint: String? = nil) -> Node {
    report(ScriptError(kind, text, at: span, hint: hint))
    return ConstantNode(.void, span: span)
  }

  package func failedAction(
    _ kind: ScriptError.Kind, _ text: String, at span: SourceSpan, hint: String? = nil
  ) -> Action {
    report(ScriptError(kind, text, at: span, hint: hint))
    return EmptyAction(span: span)
  }

  package func failed(_ error: ScriptError) -> Node {
    report(error)
    return ConstantNode(.void, span: error.span)
  }

  package func failedAction(_ error: ScriptError) -> Action {
    report(error)
    return EmptyAction(span: error.span)
  }

  /// Makes a function known to what follows in the unit.
  func define(_ name: String, _ function: Function) {
    unitFunctions[name] = function
    let lowered = name.lowercased()
    unitSpellings[lowered] = min(name, unitSpellings[lowered] ?? name)
  }

  /// Looks ahead at the classes of the unit.
  func announce(_ statements: [Statement]) {
    for statement in statements {
      if case .classDefinition(let definition) = statement.kind { announce(definition) }
    }
  }

  func announce(_ definition: ClassDefinition) {
    classNames.insert(definition.name.text)
    methodNames.formUnion(definition.methods.compactMap { $0.name?.text })
  }

  /// From here on the unit defines `module`.
  func enter(_ module: Module) { self.module = module }

  func add(import module: Module) {
    imports.removeAll { $0.name == module.name }
    imports.append(module)
  }

  /// Hands the unit's functions and imports to the module that it defines, or to the session.
  /// - Precondition: there are no errors.
  package func publish() {
    session.methodNames.formUnion(methodNames)
    if let module {
      module.functions = unitFunctions
      module.imports = imports
      session.modules.register(module)
    } else {
      for (name, function) in unitFunctions { session.functions[name] = function }
      session.modules.imported = imports
    }
  }

  /// The function called `name`: of the module that is defined, of one in use, of the unit, the session or the catalog.
  package func function(named name: String) -> Function? {
    // See `Name.key`.
    if name.hasPrefix("::") { return function(named: String(name.dropFirst(2))) }
    return functionOfModules(named: name) ?? rootFunction(named: name)
  }

  /// The function called `name` of the module that is defined, or of one in use.
  package func functionOfModules(named name: String) -> Function? {
    if let own = functionOfModule(named: name) { return own }
    for module in imports { if let function = module.functions[name] { return function } }
    return nil
  }

  /// The function called `name` of the module whose text is lowered.
  func functionOfModule(named name: String) -> Function? {
    module.flatMap { unitFunctions[name] ?? $0.functions[name] }
  }

  /// A function that belongs to no module. A module does not see functions of scripts, so that it works alike in every
  /// session.
  func rootFunction(named name: String) -> Function? {
    guard module?.isScript != false, !keptBuiltins.contains(name) else { return session.catalog.function(name) }
    // Stored functions prefer a built-in to a function of their caller. That of a host program has no text to store.
    if module != nil, !(session.functions[name] is BuiltinFunction),
      let builtin = session.builtinOrOlderView(named: name)
    {
      return builtin
    }
    if let own = unitFunctions[name] ?? session.functions[name] ?? session.receivedFunction(named: name) { return own }
    return session.builtinOrOlderView(named: name) ?? session.storedFunction(named: name)
  }

  /// Whether a function of the script hides a built-in of DolphinDB's manual.
  func hidesBuiltin(_ name: String) -> Bool {
    session.catalog.reserves(name) && (function(named: name) as? ScriptFunction)?.name == name
  }

  /// The function of a call in a query. `count(*)` is a form of SQL, which no function of a script hides.
  package func function(of call: Expression, named name: String) -> Function? {
    PlainCall.isRowCount(call) && hidesBuiltin("count") ? languageFunction("count") : function(named: name)
  }

  /// The modules in use that have a function `name`, when there are several and none is meant.
  func modulesThatCollide(on name: String) -> [Module] {
    guard imports.count > 1, functionOfModule(named: name) == nil else { return [] }
    let modules = imports.filter { $0.functions[name] != nil }
    return modules.count > 1 ? modules : []
  }

  /// A built-in that a construct of the language stands for.
  /// - Precondition: the catalog holds the functions of `OperatorFunctions`.
  package func languageFunction(_ name: String) -> Function? { session.catalog.function(name) }
}
