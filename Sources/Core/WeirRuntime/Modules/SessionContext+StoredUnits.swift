import WeirHost
import WeirSyntax
import WeirTables

// Lowers stored code. Each unit becomes a `Module` that is not among the loaded ones, so a session can have several
// versions of a module or function at once.
extension SessionContext {
  /// Lowers a unit and its dependencies, once for each session.
  /// - Throws: the errors of a module. The functions of a script fail only when they are called.
  package func open(_ unit: StoredUnit) throws -> Module {
    if let known = modules.opened[ObjectIdentifier(unit)] { return known }
    try ValueWalk.check()
    return unit.header.module.isEmpty ? openScript(unit) : try openModule(unit)
  }

  /// The error of a stored function that could not be lowered.
  package var storedCodeFailure: ScriptError? { modules.opened.values.lazy.compactMap(\.errors.first).first }

  func source(of unit: StoredUnit, text: String? = nil) -> SourceText {
    sources.add(
      text ?? unit.text, name: unit.sourceName, policy: unit.header.isRemote ? site.clientPolicy : nil,
      legacy: unit.header.legacy, origin: unit
    )
  }

  /// - Parameter text: a text to read in place of that of the unit.
  func parse(_ unit: StoredUnit, text: String? = nil) -> ParsedUnit {
    var options: ParserOptions = parserOptions(knowing: Set(unit.links.keys))
    options.legacy = unit.header.legacy
    return parseUnit(source(of: unit, text: text), options: options)
  }

  /// Parses an anonymous or inner function whose names belong to a unit.
  package func definition(_ text: String, in unit: StoredUnit) throws -> FunctionDefinition {
    let kind: Statement.Kind? = parse(unit, text: text).unit.statements.first?.kind
    if case .function(let definition)? = kind { return definition }
    if case .expression(let expression)? = kind, case .lambda(let definition) = expression.kind { return definition }
    throw KernelError.value("the text of a stored function cannot be read")
  }

  /// Makes a function view one of the session's functions.
  /// - Parameter arrival: the location of its definition in the session that has sent it.
  func define(_ name: String, from unit: StoredUnit, arrival: SourceSpan = .none) -> Function? {
    // The session may have got the functions that a unit has lacked.
    let known: Module? = modules.opened[ObjectIdentifier(unit)].flatMap { $0.errors.isEmpty ? $0 : nil }
    let module: Module = known ?? openScript(unit)
    functions[name] = module.functions[name]
    arrivals[name] = arrival
    return functions[name]
  }

  /// Gives all code of this session the names of a unit.
  func adopt(_ unit: StoredUnit) throws {
    let module: Module = try open(unit)
    if !modules.imported.contains(where: { $0 === module }) { modules.imported.append(module) }
  }

  /// The unit that has brought a function or module into this session; see `ModuleLibrary.carried`.
  func carrier(of name: String) -> Module? { modules.carried[name].flatMap(usable) }

  /// Returns nil for a faulty module. The stored code that needs it reports the error.
  func usable(_ unit: StoredUnit) -> Module? {
    do { return try open(unit) } catch { return nil }
  }

  private func linkedModules(of unit: StoredUnit) throws -> [String: Module] {
    var linked: [String: Module] = [:]
    for (name, target) in unit.links where name.hasSuffix("::") { linked[target.header.module] = try open(target) }
    return linked
  }

  private func openModule(_ unit: StoredUnit) throws -> Module {
    let module: Module = try modules.lower(unit, with: try linkedModules(of: unit), self)
    modules.opened[ObjectIdentifier(unit)] = module
    if unit.header.view.isEmpty { modules.carried[module.name + "::"] = unit }
    lendRights(to: module)
    return module
  }

  private func openScript(_ unit: StoredUnit) -> Module {
    let parsed: ScriptUnit = parse(unit).unit
    let module: Module = Module(ModuleText(path: [], statements: parsed.statements, unit: unit, source: parsed.source))
    modules.opened[ObjectIdentifier(unit)] = module
    if unit.header.legacy.usesModulesOfCaller { module.imports = modules.imported }
    var failure: ScriptError?
    do {
      module.linked = try linkedModules(of: unit)
      for (name, target) in unit.links { module.functions[name] = try open(target).functions[name] }
    } catch { failure = ScriptError(error, at: .none) }

    // All functions are declared before the first body is lowered, because they may call each other.
    let lowerer: Lowerer = Lowerer(session: self, module: module, isReceived: true)
    var bodies: [FunctionCode] = []
    for statement in parsed.statements {
      guard case .function(let definition) = statement.kind, let name = definition.name?.text else { continue }
      let code: FunctionCode = FunctionCode(definition, module: nil)
      module.functions[name] = ScriptFunction(name: name, parameters: lowerer.parameters(definition), code: code)
      bodies.append(code)
    }
    // Methods may name tables that are shared later.
    lowerer.allowsLateNames = true
    lowerer.announce(parsed.statements)
    for statement in parsed.statements {
      guard case .classDefinition(let definition) = statement.kind else { continue }
      _ = lowerer.defineClass(definition, Scope(enclosing: nil, isTopLevel: true), at: statement.span)
      module.functions[definition.name.text] = lowerer.unitFunctions[definition.name.text]
    }
    methodNames.formUnion(lowerer.methodNames)
    for name in module.functions.keys where name != unit.header.view && unit.links[name]?.header.view.isEmpty != false {
      modules.carried[name] = unit
    }
    failure = failure ?? lowerer.errors.first
    // The module gets its errors last, or `define` would open views that call each other without end.
    var errors: [ScriptError] = []
    for code in bodies {
      let own: ScriptError? = lowerStored(code, in: module)
      guard let error = failure ?? own else { continue }
      if failure == nil, lowerStored(code, in: module, allowsLateNames: true) == nil, let body = code.body {
        code.body = PendingBodyAction(body, of: code, in: module, error: error)
      } else {
        code.body = FailAction(error)
      }
      errors.append(error)
      hasFailedDefinitions = true
    }
    module.errors = errors
    lendRights(to: module)
    return module
  }

  /// - Returns: the first error in the body of the function.
  fileprivate func lowerStored(_ code: FunctionCode, in module: Module, allowsLateNames: Bool = false) -> ScriptError? {
    let lowerer: Lowerer = Lowerer(session: self, module: module, isReceived: true)
    lowerer.allowsLateNames = allowsLateNames
    lowerer.lowerBody(code.definition, into: code, Scope(enclosing: nil, isTopLevel: false, module: module))
    return lowerer.errors.first
  }
}

/// The body of a stored function with unknown names. It fails before its first statement until they are all shared.
private final class PendingBodyAction: Action, GuardingAction {
  let body: Action
  private let definition: FunctionDefinition
  private let callees: Set<String>
  private weak var module: Module?
  /// Nil once the names are known.
  private var error: ScriptError?

  init(_ body: Action, of code: FunctionCode, in module: Module, error: ScriptError) {
    self.body = body
    definition = code.definition
    callees = Set(code.functions.keys).union(module.functions.keys)
    self.module = module
    self.error = error
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try run(body, frame) }

  func run(_ body: Action, _ frame: Frame) throws -> Completion {
    if let error {
      guard let module else { throw error }
      let trial: FunctionCode = FunctionCode(definition, module: nil)
      if let remaining = frame.session.lowerStored(trial, in: module) { throw remaining }
      // The body finds only variables and shared objects when it runs.
      guard callees.isSuperset(of: trial.functions.keys) else { throw error }
      self.error = nil
    }
    return try body.run(frame)
  }
}
