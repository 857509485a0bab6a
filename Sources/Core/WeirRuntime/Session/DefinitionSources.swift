import WeirHost
import WeirSyntax
import WeirTables

/// The source text that defines functions of a session on a server, each after the functions that it calls.
struct DefinitionSources {
  private let session: SessionContext
  /// Each module is a script of its own.
  private var modules: [String] = []
  private var moduleNames: Set<String> = []
  /// The `use` statements, and the declarations of functions that call each other.
  private var prologue: [String] = []
  private var definitions: [String] = []
  /// The location of the definition that each name has on the server.
  private var visited: [String: SourceSpan] = [:]
  /// The functions whose callees are being added, outermost first.
  private var path: [String] = []

  init(_ session: SessionContext) { self.session = session }

  var scripts: [String] { modules + (definitions.isEmpty ? [] : [(prologue + definitions).joined(separator: "\n")]) }

  /// Whether the program that embeds Weir has registered the function.
  func isOfHost(_ function: Function) -> Bool {
    function is BuiltinFunction && session.catalog.function(function.name) !== function
  }

  mutating func add(text: String) { definitions.append(text) }

  /// Adds a named function or a class. A built-in needs no text.
  /// - Throws: `.type` for a function that has no source text.
  mutating func add(_ function: Function) throws {
    try NestingLimit.checkStack()
    if function is BuiltinFunction && !isOfHost(function) || function is UnbuiltFunction { return }
    guard (function as? ScriptFunction)?.definition.source.isHiddenFromCaller != true else {
      throw KernelError.noPrivilege("The text of `\(function.maskedName)` belongs to the function view of another user")
    }
    let home = try session.home(of: function)
    if let home, !home.isScript { return try add(home) }
    switch function {
    case let script as ScriptFunction:
      guard try visit(script.name, at: script.definition.span) else {
        if path.contains(script.name) { addToPrologue(Self.declaration(script.definition)) }
        return
      }
      try addCallees(of: script)
      definitions.append(script.definition.annotatedText)
    case let type as ClassObject:
      guard try visit(type.name, at: type.definition.span) else { return }
      let text = session.text(of: type.definition.span)
      try addFunctions(namedIn: text, in: home)
      definitions.append(text)
    default: throw KernelError.type("the function `\(function.name)` has no source text to send to a server")
    }
  }

  /// - Returns: false when the definition has been visited before.
  private mutating func visit(_ name: String, at span: SourceSpan) throws -> Bool {
    guard let known = visited.updateValue(span, forKey: name) else { return true }
    guard known == span else { throw KernelError.type("two functions called `\(name)` cannot be sent to a server") }
    return false
  }

  /// - Throws: `.type` for a closure.
  mutating func addCallees(of function: ScriptFunction) throws {
    if let captured = function.capturedValues().first {
      throw KernelError(
        .type, "the closure `\(function.name)` cannot be sent to a server: it captures `\(captured.name)`",
        hint: "make `\(captured.name)` a parameter, and fix it with `f{\(captured.name)}`")
    }
    path.append(function.name)
    defer { path.removeLast() }
    let home = try session.home(of: function)
    if let home, !home.isScript { for module in [home] + home.imports { try use(module) } }
    try addFunctions(
      namedIn: function.definition.source.text(function.definition.span), except: function.code, in: home)
  }

  /// - Parameters:
  ///   - code: the function of the text, whose variables hide functions.
  ///   - home: the module or stored unit of the text.
  mutating func addFunctions(namedIn text: String, except code: FunctionCode? = nil, in home: Module? = nil) throws {
    for name in names(in: text) {
      if let code, code.slots[name] != nil || code.definition.name?.text == name { continue }
      if let module = home?.linked[Name(qualified: name).modulePath.joined(separator: "::")] {
        try add(module)
      } else if let function = home?.functions[name] ?? session.function(named: name) ?? functionInAnyCase(name) {
        try add(function)
        if function.name != name, let module = try session.home(of: function), !module.isScript { try use(module) }
      }
    }
  }

  /// Queries find functions in any case.
  private func functionInAnyCase(_ name: String) -> Function? {
    let lowered = name.lowercased()
    let known = session.modules.imported.reduce(session.functions) { $0.merging($1.functions) { $1 } }
    return known.filter { $0.key.lowercased() == lowered }.min { $0.key < $1.key }?.value
  }

  /// Adds a module after the modules that it needs.
  mutating func add(_ module: Module) throws {
    guard !module.text.isBuiltIn, moduleNames.insert(module.name).inserted else { return }
    let module = try module.text.unit.map(session.open) ?? module
    let text = session.text(of: module)
    let named = names(in: text).map { Name(qualified: $0).modulePath.joined(separator: "::") }
    for needed in module.imports + named.compactMap({ module.linked[$0] ?? session.modules.module($0) }) {
      try add(needed)
    }
    modules.append(text)
  }

  private mutating func use(_ module: Module) throws {
    try add(module)
    addToPrologue("use \(module.name)")
  }

  private mutating func addToPrologue(_ line: String) { if !prologue.contains(line) { prologue.append(line) } }

  private static func declaration(_ definition: FunctionDefinition) -> String {
    let parameters = definition.parameters.map { parameter in
      let value = parameter.defaultValue.map { " = " + definition.source.text($0.span) } ?? ""
      return (parameter.isMutable ? "mutable " : "") + parameter.name.text + value
    }
    let head = definition.isAggregate ? "defg" : "def"
    return "\(head) \(definition.name?.text ?? "")(\(parameters.joined(separator: ", ")))"
  }

  /// The names of a text outside of strings and comments, with their modules, each once.
  private func names(in text: String) -> [String] {
    let source = SourceText(name: "", text: text)
    let tokens = tokenize(source, session.timeSeriesNames)
    var names: [String] = []
    for (index, token) in tokens.enumerated() where token.kind == .identifier {
      let word = source.text(SourceSpan(start: token.start, end: token.end))
      let isQualified = index > 1 && tokens[index - 1].kind == .doubleColon && tokens[index - 2].kind == .identifier
      names.append(isQualified && !tokens[index - 1].hasBlankBefore ? names.removeLast() + "::" + word : word)
    }
    var seen: Set<String> = []
    return names.filter { seen.insert($0).inserted }
  }
}

extension FunctionDefinition {
  /// The source text with the names of its annotations, which `span` does not include.
  package var annotatedText: String { annotations.map { "@\($0.name.text)\n" }.joined() + source.text(span) }
}
