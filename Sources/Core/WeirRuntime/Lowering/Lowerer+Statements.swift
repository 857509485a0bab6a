import WeirSyntax
import WeirTables

extension Lowerer {
  func block(_ statements: [Statement], _ scope: Scope, at span: SourceSpan) -> Action {
    let actions = statements.map { lower($0, scope) }
    checkResults(of: statements, scope)
    return actions.count == 1 ? actions[0] : BlockAction(actions, span: span)
  }

  func lower(_ written: Statement, _ scope: Scope) -> Action { lower(resolved: resolved(written, scope), scope) }

  func lower(resolved statement: Statement, _ scope: Scope) -> Action {
    guard let recorder else { return lowerStatement(statement, scope).locating(at: statement.span) }
    return lowerObserved(statement, scope, recorder)
  }

  func lowerStatement(_ written: Statement, _ scope: Scope) -> Action {
    switch written.kind {
    case .update, .delete:
      let legacy = written.legacy.combined(with: session.rules(at: written.span))
      guard !legacy.skipsChangeChecks else { return lowerChecked(written, scope) }
      let reading = ChangeReading(
        isVariable: { self.isVariable($0, scope) },
        isElementwise: { name in
          let declaration = (self.function(named: name) as? BuiltinFunction)?.declaration
          return declaration?.isElementwise == true || declaration?.rowwiseFrom == 1
        })
      do { return lowerChecked(try reading.checked(written), scope) } catch {
        return failedAction(ScriptError(error, at: written.span))
      }
    default: return lowerChecked(written, scope)
    }
  }

  private func lowerChecked(_ statement: Statement, _ scope: Scope) -> Action {
    let span = statement.span
    if let action = queries.lowerTimeSeries(statement, scope) { return action }
    let around = checkedStatement
    if isPortable { checkedStatement = statement }
    defer { checkedStatement = around }
    switch statement.kind {
    case .expression(let expression): return ExpressionAction(lower(expression, scope))
    case .assignment(let assignment): return lowerAssignment(assignment, scope, at: span)
    case .constant(let name, let value):
      return lowerConstantDefinition(name, value, scope, at: span)
    case .alias(let name, let value):
      return lowerAlias(name, value, scope, at: span)
    case .block(let statements): return block(statements, scope, at: span)
    case .classDefinition(let definition): return defineClass(definition, scope, at: span)
    case .function(let definition): return lowerDefinition(definition, scope, at: span)
    case .ifElse(let branches, let otherwise):
      let lowered = branches.map { (condition: lower($0.condition, scope), body: block($0.body, scope, at: span)) }
      for branch in lowered { checkReturn(branch.condition, use: ReturnEvidence.strong) }
      let last = otherwise.map { block($0, scope, at: span) }
      guard lowered.count == 1 else { return BranchesAction(lowered, otherwise: last, span: span) }
      return IfAction(lowered[0].condition, then: lowered[0].body, otherwise: last, span: span)
    case .forIn(let names, let source, let body): return lowerFor(names, source, body, scope, at: span)
    case .doWhile(let body, let condition):
      let bodyAction = loopBody(body, scope, at: span)
      return DoWhileAction(
        body: bodyAction, condition: lower(condition, scope), isTopLevel: scope.isTopLevel, span: span)
    case .breakLoop:
      return scope.loops > 0
        ? BreakAction(span: span) : failedAction(.syntax, "`break` is allowed only inside a loop", at: span)
    case .continueLoop:
      return scope.loops > 0
        ? ContinueAction(span: span) : failedAction(.syntax, "`continue` is allowed only inside a loop", at: span)
    case .returnValues(let values): return lowerReturn(values, scope, at: span)
    case .tryCatch(let body, let exception, let handler):
      if body.count == 1 { noteTrial(at: body[0].span) }
      let bodyAction = block(body, scope, at: span)
      let place = statementVariable(exception, scope)
      return TryAction(body: bodyAction, exception: place, handler: block(handler, scope, at: span), span: span)
    case .throwValue(let value): return ThrowAction(lower(value, scope), span: span)
    case .assertion(let label, let condition):
      return AssertAction(label: label.map(labelText), lower(condition, scope), span: span)
    case .timer(let count, let body):
      noteTrial(at: span)
      let countNode = count.map { lower($0, scope) }
      return TimerAction(count: countNode, body: block(body, scope, at: span), span: span)
    case .share(let share): return lowerShare(share, scope, at: span)
    case .undef(let undef): return lowerUndef(undef, scope, at: span)
    case .use(let use): return lowerUse(use, at: span)
    case .module: return failedAction(.syntax, "`module` must be the first statement of its file", at: span)
    case .include: return failedAction(.syntax, "`#include` is not allowed inside a function or block", at: span)
    // Only between the statements of a script it ends a unit.
    case .go: return EmptyAction(span: span)
    case .annotation(let annotation): return lowerAnnotation(annotation, scope, at: span)
    case .transaction(let statements, let isCommitted):
      return TransactionAction(block(statements, scope, at: span), isCommitted: isCommitted, span: span)
    case .mapReduce(let declaration): return lowerMapReduce(declaration, at: span)
    case .insert, .update, .delete: return queries.lowerTableChange(statement, scope)
    case .createDatabase, .createTable, .alterTable, .drop:
      return lowerTableDefinition(statement, scope)
        ?? failedAction(
          .unsupported, "this form of the statement is only for time-series databases", at: span,
          hint: "write `table`, `addColumn`, `replaceColumn!`, `rename!`, `dropColumns!` or `undef`")
    case .describe(let table):
      return failedAction(
        .unsupported, "`describe` cannot be run yet", at: span,
        hint: "`schema(\(table.last.text)).colDefs` has the columns")
    case .show:
      return failedAction(
        .unsupported, "`show` cannot be run yet", at: span,
        hint: "`objs()` has the tables, `getClusterDFSDatabases()` the databases")
    case .account(let account): return AccountAction(account, span: span)
    case .createNamed(let create): return lowerCreateNamed(create, scope, at: span)
    default: return failedAction(.unsupported, "this statement cannot be run yet", at: span)
    }
  }

  private func lowerCreateNamed(_ create: CreateNamedStatement, _ scope: Scope, at span: SourceSpan) -> Action {
    let name = create.name.last.text
    let hint =
      switch create.kind {
      case "catalog": "write `createCatalog(\"\(name)\")`"
      case "schema": "write `create database catalog.\(name) partitioned by …`"
      case "view": "write a function: `def \(name)() { return select … }`"
      case "index": "a table made by `keyedTable` or `indexedTable` has an index"
      default: "a stream table publishes its rows: `share(streamTable(…), \"\(name)\")`"
      }
    return failedAction(.unsupported, "`create \(create.kind)` is not supported", at: span, hint: hint)
  }

  private func loopBody(_ statements: [Statement], _ scope: Scope, at span: SourceSpan) -> Action {
    scope.loops += 1
    defer { scope.loops -= 1 }
    return block(statements, scope, at: span)
  }

  private func lowerConstantDefinition(
    _ name: Identifier, _ value: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Action {
    let node = lower(value, scope)
    checkWord(name.text, at: name.span)
    let place = place(name.text, scope, at: name.span)
    if scope.isTopLevel { unitConstants.insert(name.text) } else { scope.constants.insert(name.text) }
    return ConstantAction(place, node, span: span)
  }

  private func lowerAlias(_ name: Identifier, _ value: Expression, _ scope: Scope, at span: SourceSpan) -> Action {
    let node = lower(value, scope)
    if case .name(let other) = value.kind, !other.isQualified { checkChangeable(other.text, scope, at: value.span) }
    return AliasAction(statementVariable(name, scope), node, span: span)
  }

  /// `@testing: case="x"` keeps its values; `@testing_case` alone shows one.
  private func lowerAnnotation(_ annotation: Annotation, _ scope: Scope, at span: SourceSpan) -> Action {
    let values = annotation.arguments.compactMap { argument in
      argument.keyword.flatMap { keyword in
        argument.value.map { (name: "\(annotation.name.text)_\(keyword.text)", node: lower($0, scope)) }
      }
    }
    guard values.isEmpty else { return AnnotationAction(values, span: span) }
    return AnnotationValueAction(annotation.name.text, span: span)
  }

  private func labelText(_ label: Expression) -> String {
    switch label.kind {
    case .constant(.string(let literal)): literal.text
    case .name(let name): name.text
    default: session.text(of: label.span)
    }
  }

  private func lowerDefinition(_ definition: FunctionDefinition, _ scope: Scope, at span: SourceSpan) -> Action {
    guard let name = definition.name?.text else { return ExpressionAction(lowerClosure(definition, scope, at: span)) }
    guard scope.isTopLevel else { return defineInnerFunction(definition, name, scope) }
    defineFunction(definition, name)
    return EmptyAction(span: span)
  }

  private func lowerFor(
    _ names: [Identifier], _ source: Expression, _ body: [Statement], _ scope: Scope, at span: SourceSpan
  ) -> Action {
    let sourceNode = checking(lower(source, scope), source, scope)
    let places = names.map { statementVariable($0, scope) }
    let bodyAction = loopBody(body, scope, at: span)
    return ForAction(variables: places, source: sourceNode, body: bodyAction, isTopLevel: scope.isTopLevel, span: span)
  }

  /// Several values are a vector when they are scalars of one type, else a tuple.
  private func lowerReturn(_ values: [Expression], _ scope: Scope, at span: SourceSpan) -> Action {
    guard !scope.isTopLevel else { return failedAction(.syntax, "`return` is allowed only inside a function", at: span) }
    let nodes = values.map { lower($0, scope) }
    for node in nodes { checkReturn(node, use: ReturnEvidence.weak) }
    switch nodes.count {
    case 0: return ReturnAction(ConstantNode(.nothing, span: span), span: span)
    case 1: return ReturnAction(nodes[0], span: span)
    default:
      let list: Node = scope.returnsTuples ? TupleNode(nodes, span: span) : VectorNode(nodes, span: span)
      return ReturnAction(list, span: span)
    }
  }

  private func lowerShare(_ share: ShareStatement, _ scope: Scope, at span: SourceSpan) -> Action {
    guard scope.isTopLevel else {
      return failedAction(
        .syntax, "'share' statement can't be declared within a function definition. RefId: S06002", at: span)
    }
    let node = lower(share.value, scope)
    var name = share.name?.text
    if name == nil, case .name(let variable) = share.value.kind { name = variable.text }
    guard let name else {
      return failedAction(.syntax, "`share` needs a name for what it shares: `share t as n`", at: span)
    }
    sharedNames.insert(name)
    return ShareAction(node, name: name, span: span)
  }

  private func lowerUndef(_ undef: UndefStatement, _ scope: Scope, at span: SourceSpan) -> Action {
    switch undef {
    case .names(let names): return UndefAction(names: names.map(\.text), scope: scope, span: span)
    case .all: return UndefAction(names: nil, scope: scope, span: span)
    case .call(let arguments):
      guard let function = languageFunction("undef") else {
        return failedAction(.unsupported, "`undef` with arguments cannot be run yet", at: span)
      }
      return ExpressionAction(staticCall(function, arguments, scope, at: span))
    }
  }
}
