import WeirRuntime
import WeirSyntax
import WeirTables

extension AggregationPlan {
  /// A plan without clauses, whose names are resolved by the rules of the script language.
  /// - Parameter variables: hide those of the session.
  package init(
    shape: TableSnapshot, tableName: String? = nil, _ variables: CapturedVariables, in session: SessionContext
  ) {
    let columns = SourceRows(shape, name: tableName).queryColumns
    func value(_ expression: Expression) throws -> Cell {
      guard expression.isComputed(without: columns) else { return .missing }
      return try session.evaluate(CodeObject(.expression(expression), variables: variables))
    }
    self.init(shape: shape) { expression, _ in
      if let column = columns.index(of: expression) { return .column(column) }
      if case .call(let callee, let arguments) = expression.kind, let function = callee.embeddedFunction {
        return .call(function.plainName, arguments.compactMap(\.value))
      }
      if let call = PlainCall(expression) { return .call(call.name, call.arguments) }
      let constant = try value(expression)
      return !constant.isMissing && constant.isScalar ? .constant(Literal(constant)) : .operation
    } members: { expression in
      let list = try value(expression)
      if list.isMissing { return nil }
      guard let elements = list.vector ?? list.pair?.elements ?? list.set?.elements else {
        return list.isScalar ? [Literal(list)] : nil
      }
      return (0..<elements.count).map { Literal(elements.cell(at: $0)) }
    }
  }

  /// The plan of `select … group by` over one ordinary table.
  /// - Throws: `.unsupported` for a query of another form, and for a table with a key.
  package init(grouping written: SelectStatement, _ variables: CapturedVariables, in session: SessionContext) throws {
    let scope = Scope(enclosing: nil, isTopLevel: true)
    let lowered = Lowerer(session: session).lowerSelect(written, scope, outer: nil, at: written.span)
    guard let node = lowered as? QueryNode, case .table(let table, let name)? = node.source,
      let clause = node.statement.grouping.first,
      let target = try session.withFrame({ try table.eval($0) }).rowTarget
    else { throw KernelError.unsupported("this form of query") }
    guard !target.kind.overwrites else { throw KernelError.unsupported("a table with a key, whose rows are replaced,") }
    let shape = try target.columnShape().withoutRows
    let (groups, binder) = try session.withFrame { frame in
      let query = try QueryExecution(node.statement, SourceRows(shape, name: name), frame, scope)
      return (try GroupPlan(query, clause), query.binder)
    }
    self.init(shape: shape, tableName: name, variables, in: session)
    conditions = node.statement.conditions
    keys = groups.keys.map(\.value.expression)
    items = groups.keys.filter(\.isShown).map { ($0.name, $0.value.expression) }
    items += groups.items.map { ($0.names[0], $0.value.expression) }
    positionOffset = groups.positionOffset
    let (ofRow, identities) = (meaning, keys.map(binder.key))
    meaning = { expression, isOfGroup in
      guard isOfGroup else { return try ofRow(expression, false) }
      let key =
        groups.keys.firstIndex { $0.name == expression.plainName }
        ?? identities.firstIndex(of: binder.key(of: expression))
      return try key.map { .key($0) } ?? ofRow(expression, false)
    }
    run = { rows in
      var query = node.statement
      query.isExec = false
      query.source?.kind = .table(Expression(.embedded(EmbeddedValue(.table(Table(rows)), name: name))))
      let code = CodeObject(.expression(Expression(.select(query), span: query.span)), variables: variables)
      return try QuerySource.rows(of: try session.evaluate(code), at: query.span).columns
    }
  }
}

extension AggregationPlan.Literal {
  fileprivate init(_ cell: borrowing Cell) {
    let type = cell.isScalar ? cell.elementType : .any
    if cell.isNull {
      self.init(.null, type)
    } else if type.isFloating {
      self.init(.real(cell.rawDouble), type)
    } else {
      self.init(type.isIntegerLike || type.isTemporal ? .integer(cell.rawInteger) : .text(cell.stringValue ?? ""), type)
    }
  }
}

extension TableSnapshot {
  package var withoutRows: TableSnapshot {
    TableSnapshot(differentNames: names, columns: columns.map { $0.slice(0, 0) })
  }
}

extension Expression {
  /// Whether it has only constants, variables and operators.
  fileprivate func isComputed(without columns: QueryColumns) -> Bool {
    var isPlain = true
    forEachPart { part in
      switch part.kind {
      case .constant, .constants, .embedded, .unary, .binary, .vector, .tuple, .pair: break
      case .name where columns.index(of: part) == nil: break
      default: isPlain = false
      }
      return isPlain
    }
    return isPlain
  }
}
