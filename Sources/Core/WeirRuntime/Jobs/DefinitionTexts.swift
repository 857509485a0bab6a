import WeirSyntax
import WeirTables

// Functions and classes as texts, for what outlives the process.
extension SessionContext {
  /// The functions and classes of scripts that a text names, in any case, and those that they name in turn. For
  /// remote code the first entry is `RemoteCode.mark`. An `AuthorMark` follows for a user with limited rights.
  /// - Parameter annotated: whether a function has its annotations, such as `@jit`.
  package func definitions(namedIn text: String, annotated: Bool = true) -> [(name: String, text: String)] {
    let known = Set(functions.keys).union(received.keys).union(receivedClasses.keys)
      .union(modules.imported.flatMap(\.functions.keys))
    let spellings = Dictionary(grouping: known) { $0.lowercased() }
    var seen: Set<String> = []
    var found: [(name: String, text: String)] = []
    var waiting: [(text: String, module: Module?)] = [(text, nil)]
    while let (text, module) = waiting.popLast() {
      let words = Set(text.lowercased().split(whereSeparator: { !$0.isLetter && !$0.isNumber && $0 != "_" }))
      let own = module.map { $0.functions.keys.filter { words.contains($0.lowercased()[...]) } } ?? []
      let named = own + words.flatMap { spellings[String($0)] ?? [] }
      for name in named.sorted() where seen.insert(name).inserted {
        let function = module?.functions[name] ?? function(named: name)
        guard let definition = definitionText(of: function, annotated: annotated) else { continue }
        found.append((name, definition.text))
        waiting.append(definition)
      }
    }
    let hasRemoteCode = found.contains { name, _ in
      (functions[name] as? ScriptFunction).map { sources.isRemote($0.definition.span) } == true
    }
    if let author = identityOfStoredCode.author { found.insert(("stored by", AuthorMark.line(for: author)), at: 0) }
    return isRemote || hasRemoteCode ? [("remote session", RemoteCode.mark)] + found : found
  }

  /// Nil for what no script defines.
  private func definitionText(of function: Function?, annotated: Bool) -> (text: String, module: Module?)? {
    switch function {
    case let function as ScriptFunction:
      let definition = function.definition
      let mark = definition.source.legacy == .current ? "" : StoredCode.mark(definition.source.legacy)
      let text = annotated ? definition.annotatedText : definition.source.text(definition.span)
      return (mark + text, function.code.module.flatMap { modules.module($0) })
    case let function as ClassObject: return (text(of: function.definition.span), nil)
    default: return nil
    }
  }

  /// Takes in the functions and classes that a text defines, in place of others with their names. Each is lowered when
  /// it is first named. A text with `RemoteCode.mark` makes the session a remote one, and one with an `AuthorMark`
  /// gives it the rights of the author.
  /// - Parameter names: those of the functions, which may call each other.
  package func receive(definitions text: String, of names: Set<String>, calledAs source: String) {
    if RemoteCode.isMarked(text) { isRemote = true }
    if let author = AuthorMark.author(in: text) {
      AccessGate.activate()
      changeIdentity {
        $0.user = author
        $0.author = author
        $0.viewOwner = nil
      }
    }
    // A function without a mark has the rules of the stream, view or partition function that it is stored with.
    let source = addSource(text, name: source, legacy: StoredCode.rules { text.hasPrefix($0) } ?? legacy)
    for statement in parseUnit(source, options: parserOptions(knowing: names)).unit.statements {
      switch statement.kind {
      case .function(let definition):
        guard let name = definition.name?.text else { continue }
        functions[name] = nil
        received[name] = definition
      case .classDefinition(let definition):
        functions[definition.name.text] = nil
        receivedClasses[definition.name.text] = definition
      default: continue
      }
    }
  }
}
