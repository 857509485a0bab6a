import WeirSyntax

// Infers the columns of tables from the statements that make them.
extension Lowerer {
  /// Built-ins whose result has the columns of their arguments.
  private static let columnKeepers: Set = [
    "createPartitionedTable", "createTable", "createDimensionTable", "haStreamTable", "haMvccTable", "unionAll", "copy",
    "head", "tail", "sortBy!", "append!",
  ]

  /// The columns of the table that an expression gives, or the members of an instance; empty when they are unknown.
  func members(of expression: Expression, _ scope: Scope, _ recorder: SymbolRecorder) -> [ScriptSymbol] {
    switch expression.kind {
    case .name, .member: return symbol(of: expression, scope, nil, recorder)?.members ?? []
    case .select(let query): return query.isExec ? [] : resultColumns(of: query, scope, recorder)
    case .call(let callee, let arguments):
      guard case .name(let name) = callee.kind else { return [] }
      return members(ofCall: name, arguments, scope, recorder)
    case .methodCall(let target, let method, let arguments):
      return members(ofCall: method, [Argument(value: target)] + arguments, scope, recorder)
    default: return []
    }
  }

  private func members(
    ofCall name: Name, _ arguments: [Argument], _ scope: Scope, _ recorder: SymbolRecorder
  )
    -> [ScriptSymbol]
  {
    guard let callee = resolve(name, scope, isCalled: true, recorder) else { return [] }
    guard let builtin = callee.function as? BuiltinFunction else { return callee.kind == .class ? callee.members : [] }
    if Self.columnKeepers.contains(builtin.name) || JoinMethod(rawValue: builtin.name) != nil {
      return columns(ofArguments: arguments, scope, recorder)
    }
    guard builtin.name.hasSuffix("able") else { return [] }
    if builtin.name == "loadTable" {
      return argument("tableName", of: builtin, arguments)?.constantText.flatMap { recorder.storedColumns[$0] } ?? []
    }
    guard let namesIndex = builtin.parameters.index(of: "colNames"), namesIndex > 0 else { return [] }
    let values = arguments.dropFirst(namesIndex - 1)
    guard case .pair? = values.first?.value?.kind else { return values.flatMap { columns(of: $0, scope, recorder) } }
    let (names, types) = (argument("colNames", of: builtin, arguments), argument("colTypes", of: builtin, arguments))
    let typeNames = words(in: types?.value, scope, recorder).map(\.text)
    return words(in: names?.value, scope, recorder).enumerated().map { position, name in
      column(name, type: typeNames.dropFirst(position).first, recorder)
    }
  }

  private func argument(_ parameter: String, of function: Function, _ arguments: [Argument]) -> Argument? {
    if let named = arguments.first(where: { $0.keyword?.text == parameter }) { return named }
    return function.parameters.index(of: parameter).flatMap { arguments.dropFirst($0).first }
  }

  private func columns(ofArguments arguments: [Argument], _ scope: Scope, _ recorder: SymbolRecorder) -> [ScriptSymbol]
  {
    arguments.compactMap(\.value).flatMap { members(of: $0, scope, recorder) }.uniqued
  }

  /// The columns that one argument of `table` gives.
  private func columns(of argument: Argument, _ scope: Scope, _ recorder: SymbolRecorder) -> [ScriptSymbol] {
    guard let value = argument.value, argument.keyword == nil else { return [] }
    var columns = argument.aliases.map { recorder.define($0, .column) }
    if columns.isEmpty {
      let inner = members(of: value, scope, recorder)
      guard inner.isEmpty, let name = value.plainName else { return inner }
      columns = [ScriptSymbol(name, .column, at: value.span)]
    }
    columns.first?.valueKind = valueKind(of: value, scope, nil, recorder)
    return columns
  }

  /// The strings or type names in a list, or in the list that a variable holds.
  private func words(in list: Expression?, _ scope: Scope, _ recorder: SymbolRecorder) -> [Identifier] {
    guard let list = list.flatMap({ symbol(of: $0, scope, nil, recorder)?.value }) ?? list else { return [] }
    let texts: [String?]
    switch list.kind {
    case .constant(let constant): texts = [constant.string]
    case .constants(let constants): texts = constants.map(\.string)
    case .vector(let elements), .tuple(let elements):
      texts = elements.map { Argument(value: $0).constantText ?? $0.map { session.text(of: $0.span) } }
    default: return []
    }
    var offset = list.span.start
    return texts.compactMap(\.self).map { text in
      let span = recorder.location(of: text, in: list.span, from: offset)
      offset = span?.end ?? offset
      return Identifier(text, span: span ?? list.span)
    }
  }

  private func column(_ name: Identifier, type: String?, _ recorder: SymbolRecorder) -> ScriptSymbol {
    let column = recorder.define(name, .column)
    (column.type, column.valueKind) = (type, type.flatMap(ScriptSymbol.ValueKind.init(typeName:)))
    return column
  }

  // MARK: Queries

  /// The columns to which a query gives names.
  func aliasedColumns(of query: SelectStatement, _ recorder: SymbolRecorder) -> [ScriptSymbol] {
    (query.items + query.grouping.flatMap(\.keys)).flatMap(\.aliases).map { recorder.define($0, .column) }
  }

  private func resultColumns(of query: SelectStatement, _ scope: Scope, _ recorder: SymbolRecorder) -> [ScriptSymbol] {
    let source = (query.source?.tableExpressions ?? []).flatMap { members(of: $0, scope, recorder) }
    let naming = ColumnNaming(text: { [session] in session.text(of: $0.span) }, isColumn: { source.named($0) != nil })
    let keys = query.grouping.filter { $0.kind == .group }.flatMap(\.keys)
    let columns = (keys + query.items).flatMap { item -> [ScriptSymbol] in
      guard item.aliases.isEmpty else { return item.aliases.map { recorder.define($0, .column) } }
      switch item.expression.kind {
      case .star, .starOf: return source
      default:
        let name = naming.name(item.expression)
        // A word that names nothing is a slip, or is still being typed.
        if case .name(let word) = item.expression.kind, !source.isEmpty, source.named(name) == nil,
          resolve(word, scope, recorder) == nil
        {
          return []
        }
        return [source.named(name) ?? ScriptSymbol(name, .column, at: item.expression.span)]
      }
    }
    return columns.uniqued
  }

  // MARK: Statements

  /// Records the table that a call shares or stores under a name.
  func noteTable(namedBy builtin: BuiltinFunction, _ arguments: [Argument], _ scope: Scope, _ recorder: SymbolRecorder)
  {
    let sharedName = builtin.declaration.sharesUnder
    guard let parameter = sharedName ?? (Self.columnKeepers.contains(builtin.name) ? "tableName" : nil),
      let argument = argument(parameter, of: builtin, arguments), argument.constantText != nil,
      let name = words(in: argument.value, scope, recorder).first
    else { return }
    let columns = columns(ofArguments: arguments, scope, recorder)
    if sharedName == nil { recorder.storedColumns[name.text] = columns } else { defineTable(name, columns, recorder) }
  }

  private func defineTable(_ name: Identifier, _ columns: [ScriptSymbol], _ recorder: SymbolRecorder) {
    let known = recorder.tables[name.text.lowercased()]
    let table = known ?? ScriptSymbol(name.text, .table, at: name.span)
    table.setMembers(columns, from: name.span.start)
    recorder.record(table, at: name.span)
    recorder.tables[name.text.lowercased()] = table
    if known == nil { recorder.outline.append(table) }
  }

  /// Records the tables that a statement makes or changes, and the references in its clauses.
  func observeTables(of statement: Statement, _ scope: Scope, _ recorder: SymbolRecorder) {
    switch statement.kind {
    case .share(let share):
      guard let name = share.name ?? share.value.plainName.map({ Identifier($0, span: share.value.span) }) else {
        return
      }
      defineTable(name, members(of: share.value, scope, recorder), recorder)
    case .createTable(let create): observe(create, scope, recorder)
    case .createSubtables(let tables):
      for table in tables { defineSubtable(table.name.last, table.clause, recorder) }
    case .createStream(let create): defineResult(create.target?.last, of: create.query, scope, recorder)
    case .createNamed(let create): defineResult(create.name.last, of: create.query, scope, recorder)
    case .insert(let insert):
      for target in insert.targets { observe(target, scope, recorder) }
    case .update(let update):
      let late = binding(of: [update.table] + (update.source?.tableExpressions ?? []), scope, recorder)
      let added = update.settings.compactMap { setting in
        setting.column.plainName.flatMap { name in
          late.columns.named(name) == nil ? recorder.define(Identifier(name, span: setting.column.span), .column) : nil
        }
      }
      walk(statement, scope, late, recorder)
      guard let table = symbol(of: update.table, scope, nil, recorder), table.kind != .builtin else { return }
      if !added.isEmpty { table.setMembers(table.members + added, from: statement.span.end) }
    case .delete(let delete):
      let late = binding(of: [delete.table] + (delete.source?.tableExpressions ?? []), scope, recorder)
      walk(statement, scope, late, recorder)
    default: return
    }
  }

  private func observe(_ create: CreateTableStatement, _ scope: Scope, _ recorder: SymbolRecorder) {
    let name = create.name.last
    let columns = (create.columns + create.tags).map { column($0.name, type: session.text(of: $0.type.span), recorder) }
    if let variable = recorder.uses[name.span.start]?.symbol, variable.kind == .variable {
      variable.setMembers(columns, from: name.span.start)
    } else if create.name.parts[0].text.contains("/") {
      recorder.storedColumns[name.text] = columns
    } else {
      // Time-series statements compare timestamps with numbers.
      for column in columns { column.valueKind = nil }
      defineTable(name, columns, recorder)
    }
  }

  private func observe(_ target: InsertStatement.Target, _ scope: Scope, _ recorder: SymbolRecorder) {
    if let clause = target.subtable, let name = target.table.plainName {
      defineSubtable(Identifier(name, span: target.table.span), clause, recorder)
    }
    let columns = binding(of: [target.table], scope, recorder).columns
    for name in target.columns {
      if let column = columns.named(name.text) { recorder.record(column, at: name.span) }
    }
    if case .query(let query) = target.rows { observe(query, scope, nil, recorder) }
  }

  private func defineSubtable(_ name: Identifier, _ clause: SubtableClause, _ recorder: SymbolRecorder) {
    let parent = recorder.tables[clause.superTable.last.text.lowercased()]
    if let parent { recorder.record(parent, at: clause.superTable.last.span) }
    defineTable(name, parent?.members ?? [], recorder)
  }

  private func defineResult(_ name: Identifier?, of query: SelectStatement?, _ scope: Scope, _ recorder: SymbolRecorder)
  {
    guard let query else { return }
    observe(query, scope, LateBinding(), recorder)
    if let name { defineTable(name, resultColumns(of: query, scope, recorder), recorder) }
  }
}

extension Constant {
  fileprivate var string: String? {
    if case .string(let literal) = self { literal.text } else { nil }
  }
}
