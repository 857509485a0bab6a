import WeirSyntax

// Which statements concern time-series databases.
extension Lowerer {
  /// `insert into log (ts, v)`: the parser reads a call where a time-series table has the name of a function, and a
  /// string in `insert into 'log'`.
  package func withColumnList(_ target: InsertStatement.Target, _ scope: Scope) -> InsertStatement.Target {
    if case .constant(.string(let literal)) = target.table.kind, literal.style == .single || literal.style == .double {
      let table = Expression(.name(Name(literal.text)), span: target.table.span)
      guard timeSeriesTable(table, scope) != nil else { return target }
      return InsertStatement.Target(table: table, subtable: target.subtable, columns: target.columns, rows: target.rows)
    }
    guard target.columns.isEmpty, case .call(let table, let arguments) = target.table.kind,
      let name = timeSeriesTable(table, scope)?.last,
      target.subtable != nil || unitTables.contains(name.text.lowercased())
        || session.answer(.isSeriesTable, name.seriesText)
    else { return target }
    let columns = arguments.compactMap { $0.keyword == nil ? $0.value.flatMap(timeSeriesWord(qualifying:)) : nil }
    guard columns.count == arguments.count else { return target }
    return InsertStatement.Target(table: table, subtable: target.subtable, columns: columns, rows: target.rows)
  }

  /// `ej(a, b, `ts)` of time-series tables, whose rows the script language joins.
  package func isJoinCall(_ expression: Expression, _ scope: Scope) -> Bool {
    guard !joinsOrdinarily, case .call(let function, let arguments) = expression.kind,
      case .name(let name) = function.kind, JoinMethod(rawValue: name.text) != nil
    else { return false }
    return arguments.contains { argument in argument.value.map { timeSeriesTable($0, scope) != nil } ?? false }
  }

  /// Whether the database in use has a table of this name, or an earlier statement of the unit makes it.
  package func knowsTimeSeriesTable(_ name: String) -> Bool {
    guard usesTimeSeries, session.timeSeries != nil else { return false }
    return unitTables.contains(name.lowercased()) || session.answer(.isSeriesTable, name.lowercased())
  }

  package func isTimeSeries(_ statement: Statement, _ scope: Scope) -> Bool {
    switch statement.kind {
    case .createSubtables, .createStream, .pauseStream, .resumeStream, .recalculateStream, .placeNode, .show, .describe:
      return true
    case .maintainDatabase, .setTimeZone: return true
    case .resetQueryCache: return true
    case .createNamed(let create):
      if create.table != nil || create.indexed.map({ isTimeSeriesName($0.table, scope) }) == true { return true }
      return ["view", "topic"].contains(create.kind) || (create.kind == "index" && usesTimeSeries)
    case .createDatabase(let create): return create.partitionedBy.isEmpty && isPlain(create.name)
    case .use(let use):
      guard case .moduleOrDatabase(let words) = use.target, words.count == 1 else { return false }
      return isDatabase(words[0].text, isQuoted: words[0].isQuoted)
    case .createTable(let create):
      guard create.kind != .temporary, create.partitionedBy.isEmpty else { return false }
      return create.kind != .table || !create.tags.isEmpty || isTimeSeriesName(create.name, scope)
    case .alterTable(let alter): return alter.isVirtual || isTimeSeriesName(alter.table, scope)
    case .drop(let drop):
      switch drop.kind {
      case .stream, .superTable, .virtualTable, .tsma, .view, .topic, .consumerGroup: return true
      case .index: return usesTimeSeries || drop.names.allSatisfy { isTimeSeriesName($0, scope) }
      case .database: return drop.names.allSatisfy { isPlain($0) && !isSchema($0.last.text) }
      case .table: return drop.names.allSatisfy { isTimeSeriesName($0, scope) }
      default: return false
      }
    case .insert(let insert):
      return insert.targets.count > 1 || insert.targets[0].subtable != nil
        || timeSeriesTable(insert.targets[0].table, scope) != nil
    case .delete(let delete): return delete.source == nil && timeSeriesTable(delete.table, scope) != nil
    case .update(let update): return update.setsTags || timeSeriesTable(update.table, scope) != nil
    default: return false
    }
  }

  /// One word that is no path.
  private func isPlain(_ name: QualifiedName) -> Bool { name.parts.count == 1 && !name.last.text.contains("/") }

  private func isDatabase(_ name: String, isQuoted: Bool) -> Bool {
    if unitDatabases.contains(name.lowercased()) { return true }
    let wanted = isQuoted ? name : name.lowercased()
    let exists = foundDatabases[wanted] ?? session.isTimeSeriesDatabase(wanted)
    foundDatabases[wanted] = exists
    if exists { return true }
    // For TDengine's clients a name without another meaning is a database, perhaps a missing one.
    return session.prefersTimeSeries && hasNoOtherMeaning(name)
  }

  /// Whether the word before the name of a table means a database. It still does after a drop: another session may be
  /// about to create the database again, and a function keeps the meaning that it was lowered with.
  package func isQualifier(_ name: String, isQuoted: Bool = false) -> Bool {
    isDatabase(name, isQuoted: isQuoted) || session.timeSeries?.hadDatabase(name) == true && hasNoOtherMeaning(name)
  }

  private func hasNoOtherMeaning(_ name: String) -> Bool {
    !isSchemaOfTables(name) && !session.globals.isDefined(name) && session.shared.value(name) == nil
      && session.modules.module(name) == nil
  }

  /// `t` while a time-series database is in use and no variable has the name, `db.t`.
  private func isTimeSeriesName(_ name: QualifiedName, _ scope: Scope) -> Bool {
    switch name.parts.count {
    case 1: usesTimeSeries && !name.last.text.contains("/") && !hidesTable(name.last.text, scope)
    case 2: !hidesTable(name.parts[0].text, scope) && isQualifier(name.parts[0].text, isQuoted: name.parts[0].isQuoted)
    default: false
    }
  }

  var usesTimeSeries: Bool {
    unitUsesDatabase || session.timeSeriesDatabase != nil || session.prefersTimeSeries
  }

  /// Whether a variable, shared object or table of `with` has the name.
  package func hidesTable(_ name: String, _ scope: Scope) -> Bool {
    isVariable(name, scope) || scope.commonTableNode(name) != nil || sharedNames.contains(name)
      || session.shared.value(name) != nil
  }

  /// The name of a table where a query or change names one; nil for what is no table of a time-series database.
  package func timeSeriesTable(_ expression: Expression, _ scope: Scope) -> QualifiedName? {
    let parts: [Identifier]
    switch expression.kind {
    case .name(let name) where !name.isQualified: parts = [Identifier(name.text, span: expression.span)]
    case .constant(.string(let literal)) where literal.style == .closedWord || literal.style == .word:
      parts = [Identifier(literal.text, span: expression.span, isQuoted: true)]
    case .member(let base, let member):
      guard let database = timeSeriesWord(qualifying: base) else { return nil }
      let table: Identifier
      switch member {
      case .name(let name): table = name
      case .string(let name): table = Identifier(name, span: expression.span, isQuoted: true)
      default: return nil
      }
      parts = [database, table]
    default: return nil
    }
    let name = QualifiedName(parts: parts)
    return isTimeSeriesName(name, scope) ? name : nil
  }

  /// The name of a database before a dot, bare or in backquotes.
  private func timeSeriesWord(qualifying base: Expression) -> Identifier? {
    switch base.kind {
    case .name(let name) where !name.isQualified: Identifier(name.text, span: base.span)
    case .constant(.string(let literal)) where literal.style == .closedWord:
      Identifier(literal.text, span: base.span, isQuoted: true)
    default: nil
    }
  }

  /// A query is one on time-series tables when any of its sources is.
  package func isTimeSeries(_ query: SelectStatement, _ scope: Scope) -> Bool {
    guard let source = query.source else { return asksTimeSeries(query, scope) }
    return isTimeSeries(source, scope)
      || query.setOperations.contains { $0.query.source != nil && isTimeSeries($0.query, scope) }
  }

  /// `select timezone()`, `select now - 1d`: a function that the script language does not have, or has no value
  /// without parentheses. While a time-series database is in use, everything that both languages know means what it
  /// does in its dialect.
  private func asksTimeSeries(_ query: SelectStatement, _ scope: Scope) -> Bool {
    if usesTimeSeries, session.timeSeries?.understands(query) == true {
      var collector = NameCollector()
      collector.visit(query)
      // In a union a parameter stands for its literal. A single `select ?` returns any value of the script language.
      let isUnion = !query.setOperations.isEmpty
      // A parameter of a TDengine client always does.
      return !collector.names.contains {
        isVariable($0, scope) && !(isUnion && ScriptParameters.isVariableName($0)) && !$0.hasPrefix("_parameter_")
      }
    }
    return query.items.contains { item in
      if takesFunctionAsValue(item.expression, scope) { return session.timeSeries?.understands(query) == true }
      guard case .call(let function, _) = item.expression.kind, case .name(let name) = function.kind else {
        return false
      }
      return functionNode(name.text, scope, at: item.span) == nil && !isVariable(name.text, scope)
    }
  }

  /// Whether the name of a function is the expression, or an operand in it.
  private func takesFunctionAsValue(_ expression: Expression, _ scope: Scope) -> Bool {
    switch expression.kind {
    case .name(let name):
      !isVariable(name.text, scope) && functionNode(name.text, scope, at: expression.span) != nil
    case .binary(_, let left, let right): takesFunctionAsValue(left, scope) || takesFunctionAsValue(right, scope)
    default: false
    }
  }

  package func isTimeSeries(_ source: TableSource, _ scope: Scope) -> Bool {
    switch source.kind {
    case .table(let expression):
      if case .select(let query) = expression.kind { return isTimeSeries(query, scope) }
      return timeSeriesTable(expression, scope) != nil || isJoinCall(expression, scope) || expression.isInlineTable
    case .join(_, let left, let right, _, _), .product(let left, let right):
      return [left, right].contains { !$0.isWithoutTable && isTimeSeries($0, scope) }
    }
  }
}

extension SelectStatement {
  /// The query as a statement of its own.
  package var statement: Statement { Statement(.expression(Expression(.select(self), span: span)), span: span) }
}

extension Expression {
  package var isInlineTable: Bool { if case .inlineTable = kind { true } else { false } }
}

extension TableSource {
  /// `(select 1 as a)`, which follows the rules of the tables beside it.
  fileprivate var isWithoutTable: Bool {
    guard case .table(let expression) = kind, case .select(let query) = expression.kind else { return false }
    return query.source == nil
  }
}
