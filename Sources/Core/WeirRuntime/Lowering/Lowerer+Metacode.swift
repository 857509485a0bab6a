import WeirSyntax
import WeirTables

extension Lowerer {
  /// `< … >`: captures the local variables, and in a module the functions that only the module sees. Other names are
  /// resolved when the code runs.
  package func lowerMetacode(_ written: Metacode, _ scope: Scope, at span: SourceSpan) -> Node {
    var content = written
    if case .statement(let statement) = written { content = .statement(resolved(statement, scope)) }
    var collector = NameCollector()
    collector.visit(content)
    let captured = ExactForm.withVariables(of: collector.allNames).compactMap { name in
      localPlace(name, scope, at: span).map { (name: name, place: $0) }
    }
    let functions =
      module == nil
      ? []
      : collector.allNames.sorted().compactMap { name in
        functionOfModules(named: name).map { (name: name, function: $0) }
      }
    let builtins: [(name: String, function: Function)] =
      module == nil
      ? []
      : collector.allNames.sorted().compactMap { name in
        (function(named: name) as? BuiltinFunction).flatMap { session.catalog.reserves(name) ? (name, $0) : nil }
      }
    let macros = MacroNames.collect(content).sorted().map { (name: $0, node: lowerName(Name($0), scope, at: span)) }
    return MetacodeNode(
      content, captured: captured, functions: functions, builtins: builtins, macros: macros, span: span)
  }

  private func localPlace(_ name: String, _ scope: Scope, at span: SourceSpan) -> Place? {
    switch variable(name, scope, at: span) {
    case let node as LocalNode: Place(kind: .local(node.slot), name: name)
    case let node as WholeTableNode: Place(kind: .local(node.parameter.slot), name: name)
    case let node as FieldNode: Place(kind: .field(node.place), name: name)
    default: nil
    }
  }

  /// The content of metacode that runs, read for the tables that its names mean now.
  func resolvedContent(of code: CodeObject, _ scope: Scope) -> Metacode {
    guard case .statement(let written) = code.template?.content ?? code.content, written.ambiguity != nil else {
      return code.content
    }
    let content = Metacode.statement(resolved(written, scope, isRunningCode: true))
    do { return try code.template?.macros.expand(content) ?? content } catch {
      report(ScriptError(error, at: written.span))
      return code.content
    }
  }

  /// What metacode holds, ready to run.
  package func lowerContent(_ content: Metacode, _ scope: Scope) -> RunnableCode {
    switch content {
    case .expression(let expression): return .value(lower(expression, scope))
    case .item(let item): return .value(lower(item.expression, scope))
    case .list(let items): return .list(items.map { lower($0.expression, scope) })
    case .statement(let statement):
      if case .expression(let expression) = statement.kind { return .value(lower(expression, scope)) }
      return .statement(lower(resolved: statement, scope))
    }
  }

  func lowerEmbedded(_ object: any AnyObject & Sendable, _ scope: Scope, at span: SourceSpan) -> Node {
    guard let value = object as? EmbeddedValue else {
      return failed(.type, "this metacode holds a value that cannot be run", at: span)
    }
    if let name = value.variable, let columns = scope.columns, let index = columns.index(of: name) {
      return column(index, name, columns, at: span)
    }
    switch value.cell.heapKind {
    case .table, .dictionary, .set, .resource, .instance: return EmbeddedNode(value, span: span)
    default: return ConstantNode(value.cell.copy(), span: span)
    }
  }
}
