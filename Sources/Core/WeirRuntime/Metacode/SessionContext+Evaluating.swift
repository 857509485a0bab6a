import WeirSyntax
import WeirTables

extension SessionContext {
  /// Runs metacode, and gives the value of its expression; a tuple for a list, NULL for a statement that changes a
  /// table.
  ///
  /// Names refer to the captured variables of the code, then to those of the session.
  package func evaluate(_ code: CodeObject) throws -> Cell {
    try run(code, lowered: { $0.lowerContent($0.resolvedContent(of: code, $1), $1) }) { runnable, frame, _ in
      try runnable.run(frame)
    }
  }

  /// Lowers an expression once, as the body of a function with these parameters.
  /// - Throws: `ScriptError` for an unknown name.
  package func makeFunction(of expression: Expression, parameters names: [String]) throws -> Function {
    let definition = FunctionDefinition(
      name: nil, parameters: names.map { Parameter(name: Identifier($0, span: expression.span)) },
      body: .expression(expression), span: expression.span,
      source: sources[expression.span] ?? SourceText(name: "code", text: "", file: SourceLibrary.noFile))
    let lowerer = Lowerer(session: self)
    let code = FunctionCode(definition, module: nil)
    lowerer.lowerBody(definition, into: code, Scope(enclosing: nil, isTopLevel: false))
    if let error = lowerer.errors.first { throw placeable(error) }
    return ScriptFunction(name: "", parameters: lowerer.parameters(definition), code: code)
  }

  /// Lowers a part of `code` and runs `body` with it, in a frame that holds the variables of `code`.
  package func run<Lowered>(
    _ code: CodeObject, lowered lower: (Lowerer, Scope) -> Lowered, _ body: (Lowered, Frame, Scope) throws -> Cell
  ) throws -> Cell {
    try state.pointee.check()
    let lowerer = Lowerer(session: self)
    let scope = Scope(enclosing: nil, isTopLevel: true)
    let slots = code.variables.map { (slot: scope.makeSlot($0.key), value: $0.value) }
    let lowered = lower(lowerer, scope)
    if let error = lowerer.errors.first { throw placeable(error) }
    do {
      return try withFrame(size: scope.frameSize) { frame in
        for (slot, value) in slots { frame.locals[slot] = value.cell.copy() }
        return try body(lowered, frame, scope)
      }
    } catch { throw placeable(error) }
  }

  /// An error inside code that came as a string has no place in any source: it gets that of the call.
  func placeable(_ error: any Error) -> any Error {
    guard var placed = error as? ScriptError, sources[placed.span] == nil else { return error }
    placed.span = .none
    return placed
  }

  /// Parses an expression, a query, or a statement that changes a table.
  /// - Parameters:
  ///   - function: the function whose argument the text is, for errors.
  ///   - variables: those that the code will have beside the session's.
  /// - Throws: `ScriptError` for other text.
  package func parseMetacode(
    _ text: String, of function: String, variables: CapturedVariables = [:], in unit: StoredUnit? = nil
  ) throws -> Metacode {
    let source =
      unit.map { self.source(of: $0, text: text) } ?? SourceText(name: function, text: text, file: SourceLibrary.noFile)
    let (lowerer, scope) = (Lowerer(session: self), Scope(enclosing: nil, isTopLevel: true))
    for (name, value) in variables where value.cell.function == nil { _ = scope.makeSlot(name) }
    let content: Metacode
    if let change = tableChange(in: source) {
      content = .statement(lowerer.resolved(change, scope))
    } else {
      // An interrupted parser fails like a wrong text, and each further attempt would copy the text first.
      try Interruption.check()
      do throws(SyntaxError) {
        let (item, ambiguity) = try parseExpressionText(
          source, options: parserOptions(knowing: Set(variables.filter { $1.cell.function != nil }.keys)))
        content = Metacode(lowerer.resolved(item, ambiguity, scope))
      } catch {
        try Interruption.check()
        guard let list = itemList(in: text, lowerer, scope) else {
          let masked = ScriptError(error, in: source)
          throw ScriptError(.syntax, "\(function): \(masked.text)", at: .none, hint: masked.hint)
        }
        content = list
      }
    }
    if let error = lowerer.errors.first { throw placeable(error) }
    return content
  }

  /// A list that only metacode can hold, because it is no vector: ``[f(x) as `a`b, y]``.
  private func itemList(in text: String, _ lowerer: Lowerer, _ scope: Scope) -> Metacode? {
    let source = SourceText(name: "list", text: "<\(text)>", file: SourceLibrary.noFile)
    guard let (item, ambiguity) = try? parseExpressionText(source, options: parserOptions()),
      case .metacode(let content) = lowerer.resolved(item, ambiguity, scope).expression.kind, case .list = content
    else { return nil }
    return content
  }

  /// The statement that changes a table, if the text is one. Asked first, because words in a row are an expression too.
  private func tableChange(in source: SourceText) -> Statement? {
    let parsed = parseUnit(source, options: parserOptions())
    guard parsed.diagnostics.isEmpty, parsed.unit.statements.count == 1 else { return nil }
    switch parsed.unit.statements[0].kind {
    case .insert, .update, .delete: return parsed.unit.statements[0]
    default: return nil
    }
  }
}

/// Metacode ready to run.
package enum RunnableCode {
  case value(Node)
  case list([Node])
  case statement(Action)

  package func run(_ frame: Frame) throws -> Cell {
    switch self {
    case .value(let node): return try node.eval(frame)
    case .list(let nodes):
      let values = AnyVector(capacity: nodes.count)
      for node in nodes { values.push(try node.eval(frame)) }
      return .vector(values)
    case .statement(let action):
      _ = try action.run(frame)
      return .nothing
    }
  }
}
