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
    if let module = session.modules.module(Name(qualified: function.name).modulePath.joined(separator: "::")) {
      return try add(module)
    }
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
      try addFunctions(namedIn: text)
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
    let home = function.code.module.flatMap { session.modules.module($0) }
    for module in home.map({ [$0] + $0.imports }) ?? [] { try use(module) }
    try addFunctions(namedIn: function.definition.source.text(function.definition.span), except: function.code)
  }

  /// - Parameter code: the function of the text, whose variables hide functions.
  mutating func addFunctions(namedIn text: String, except code: FunctionCode? = nil) throws {
    for name in names(in: text) {
      if let code, code.slots[name] != nil || code.definition.name?.text == name { continue }
      if let module = session.modules.imported.first(where: { $0.functions[name] != nil }) {
        try use(module)
      } else if let function = session.function(named: name) ?? functionInAnyCase(name) {
        try add(function)
      }
    }
  }

  /// Queries find functions in any case.
  private func functionInAnyCase(_ name: String) -> Function? {
    let lowered = name.lowercased()
    return session.functions.filter { $0.key.lowercased() == lowered }.min { $0.key < $1.key }?.value
  }

  /// Adds a module after the modules that it needs.
  mutating func add(_ module: Module) throws {
    guard !module.text.isBuiltIn, moduleNames.insert(module.name).inserted else { return }
    let definitions = module.functions.values.lazy.compactMap { ($0 as? ScriptFunction)?.definition.source }
    guard let source = module.text.statements.first.flatMap({ session.sources[$0.span] }) ?? definitions.first else {
      throw KernelError(.name, "the text of the module `\(module.name)` is not known")
    }
    let text = String(decoding: source.bytes, as: UTF8.self)
    let named = names(in: text).map { Name(qualified: $0).modulePath.joined(separator: "::") }
    for needed in module.imports + named.compactMap({ session.modules.module($0) }) { try add(needed) }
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
