import WeirRuntime
import WeirSyntax

/// All nodes of some statements in flat lists. A node comes before the nodes within it.
final class TreeNodes {
  private(set) var statements: [Statement] = []
  /// The bodies of functions, branches and loops.
  private(set) var blocks: [[Statement]] = []
  private(set) var expressions: [Expression] = []
  private(set) var queries: [SelectStatement] = []
  private(set) var functions: [FunctionDefinition] = []
  /// The names of keyword arguments.
  private(set) var keywords: [Identifier] = []

  init(_ statements: [Statement]) { statements.forEach(add) }

  private func add(block: [Statement]) {
    blocks.append(block)
    block.forEach(add)
  }

  private func add(_ statement: Statement) {
    statements.append(statement)
    switch statement.kind {
    case .expression(let value), .constant(_, let value), .alias(_, let value), .throwValue(let value): add([value])
    case .assignment(let assignment): add(assignment.targets + [assignment.value])
    case .block(let body), .transaction(let body, _): add(block: body)
    case .function(let function): add(function)
    case .classDefinition(let definition):
      add(definition.attributes.map(\.defaultValue))
      definition.methods.forEach(add)
    case .ifElse(let branches, let otherwise):
      for branch in branches {
        add([branch.condition])
        add(block: branch.body)
      }
      add(block: otherwise ?? [])
    case .forIn(_, let value, let body), .doWhile(let body, let value):
      add([value])
      add(block: body)
    case .timer(let count, let body):
      add([count])
      add(block: body)
    case .tryCatch(let body, _, let handler):
      add(block: body)
      add(block: handler)
    case .returnValues(let values): add(values)
    case .assertion(let label, let value): add([label, value])
    case .share(let share): add([share.value, share.columns])
    default: add(partsOfSQL: statement.kind)
    }
  }

  private func add(partsOfSQL kind: Statement.Kind) {
    switch kind {
    case .insert(let insert):
      for target in insert.targets {
        add([target.table] + (target.subtable?.tagValues ?? []))
        switch target.rows {
        case .values(let groups): groups.forEach(add)
        case .query(let query): add(query)
        case .table(let value), .file(let value): add([value])
        }
      }
    case .update(let update):
      add([update.table] + update.settings.flatMap { [$0.column, $0.value] } + update.conditions)
      add((update.source?.expressions ?? []) + (update.grouping?.keys.map(\.expression) ?? []))
      add([update.having])
    case .delete(let delete):
      add((delete.source?.expressions ?? [delete.table]) + delete.conditions)
      add([delete.having])
    case .createTable(let create): add(create.partitionedBy + create.options.compactMap(\.value))
    case .createDatabase(let create): add(create.partitionedBy + create.options.compactMap(\.value))
    case .createSubtables(let tables): add(tables.flatMap(\.clause.tagValues))
    case .createStream(let create):
      add([create.subtable])
      create.query.map(add)
    case .createNamed(let create): create.query.map(add)
    default: return
    }
  }

  private func add(_ function: FunctionDefinition) {
    functions.append(function)
    add(function.parameters.map(\.defaultValue))
    switch function.body {
    case .expression(let body): add([body])
    case .block(let body): add(block: body)
    case .none: return
    }
  }

  private func add(_ query: SelectStatement) {
    queries.append(query)
    var own = query
    (own.commonTables, own.setOperations) = ([], [])
    own.conditions += query.partition.map(\.expression) + query.range + (query.window?.expressions ?? [])
    // A rewriter that replaces nothing has no reason to throw.
    _ = try? TreeRewriter(replace: visit).rewrite(own)
    (query.commonTables.map(\.query) + query.setOperations.map(\.query)).forEach(add)
  }

  private func add(_ expressions: [Expression?]) {
    let walker = TreeRewriter(replace: visit)
    for case let expression? in expressions { _ = try? walker.rewrite(expression) }
  }

  /// - Returns: nil for an expression whose parts the rewriter has to visit.
  private func visit(_ expression: Expression) -> Expression? {
    expressions.append(expression)
    switch expression.kind {
    case .lambda(let function): add(function)
    case .metacode(.statement(let statement)): add(statement)
    case .select(let query), .exists(let query), .quantified(_, let query): add(query)
    case .call(_, let arguments), .partial(_, let arguments), .methodCall(_, _, let arguments),
      .methodPartial(_, _, let arguments):
      for argument in arguments { if let keyword = argument.keyword { keywords.append(keyword) } }
      return nil
    default: return nil
    }
    return expression
  }
}

extension TableSource {
  /// The tables of all joins, from left to right.
  var tables: [Expression] {
    switch kind {
    case .table(let table): [table]
    case .join(_, let left, let right, _, _), .product(let left, let right): left.tables + right.tables
    }
  }

  /// The tables and the conditions of all joins.
  fileprivate var expressions: [Expression] {
    switch kind {
    case .table(let table): [table]
    case .join(_, let left, let right, let on, _): left.expressions + right.expressions + (on.map { [$0] } ?? [])
    case .product(let left, let right): left.expressions + right.expressions
    }
  }
}

extension Expression {
  /// The text of a name without a module; nil for other expressions.
  var simpleName: String? {
    if case .name(let name) = kind, name.modulePath.isEmpty { name.text } else { nil }
  }
}
