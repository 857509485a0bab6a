import WeirSyntax

/// A statement of a file, as `weir remote` sends it.
package struct ScriptRequest {
  /// The last statement of the request.
  package let statement: Statement
  package let source: SourceText
  package let text: String
  package let firstLine: Int
  /// The texts of the local modules that the statement uses.
  package let modules: [String]
  private let span: SourceSpan

  /// Splits a script at its top-level statements, with the included files in place. A forward declaration stays in one
  /// request with its definition, and a module is one request.
  /// - Throws: `UnitErrors` with the syntax errors.
  package static func split(_ text: String, name: String, in session: SessionContext) throws -> [ScriptRequest] {
    session.measureStack()
    var requests: [ScriptRequest] = []
    var (declared, isModule) = (Set<String>(), false)
    var modules: [String] = []
    for statement in try UnitReader(session).read(session.addSource(text, name: name)) {
      guard !statement.isGo else {
        (declared, isModule) = ([], false)
        continue
      }
      guard let source = session.sources[statement.span] else {
        throw ScriptError(.range, "the script includes too many files", at: .none)
      }
      var span = statement.span
      if isModule || !declared.isEmpty, let open = requests.last, open.source === source {
        span = requests.removeLast().span.through(span)
      } else {
        modules = []
      }
      switch statement.kind {
      case .module: isModule = true
      case .use(let use): modules += try moduleTexts(use, session)
      case .function(let definition):
        guard let name = definition.name?.text else { break }
        if case .none = definition.body { declared.insert(name) } else { declared.remove(name) }
      default: break
      }
      requests.append(
        ScriptRequest(
          statement: statement, source: source, text: source.text(span),
          firstLine: source.position(of: span.start).line, modules: modules, span: span))
    }
    return requests
  }

  /// Empty for a module that is not found here: the server may have it.
  private static func moduleTexts(_ use: UseStatement, _ session: SessionContext) throws -> [String] {
    guard case .moduleOrDatabase(let path) = use.target,
      let module = session.modules.module(path.map(\.text).joined(separator: "::"))
    else { return [] }
    var sources = DefinitionSources(session)
    try sources.add(module)
    return sources.scripts
  }

  /// Runs the request on a server.
  /// - Throws: a `ScriptError` at the statement.
  package func run(on link: any ServerLink, for session: SessionContext) throws -> EmbeddedValue {
    do {
      for module in modules { _ = try link.run(module, for: session) }
      // With this line the server counts the lines of errors as the file does.
      return EmbeddedValue(try link.run((firstLine > 1 ? "line://\(firstLine)\n" : "") + text, for: session))
    } catch { throw ScriptError(error, at: span) }
  }
}
