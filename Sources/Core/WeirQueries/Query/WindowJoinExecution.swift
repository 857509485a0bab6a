import WeirRuntime
import WeirSyntax
import WeirTables

/// `wj` and `pwj`: the left table with aggregates over windows of the right one.
struct WindowJoinExecution {
  private let window: JoinSource.Window
  private var join: TableJoin
  private let frame: Frame
  private let scope: Scope

  init(_ window: JoinSource.Window, _ join: TableJoin, _ frame: Frame, _ scope: Scope) throws {
    self.window = window
    self.frame = frame
    self.scope = scope
    self.join = join
    try self.join.match(
      try window.columns.columnNames(frame) ?? [],
      try window.rightColumns.flatMap { try $0.columnNames(frame) })
  }

  /// - Parameter span: the location of the join.
  func rows(at span: SourceSpan) throws -> SourceRows {
    try join.checkKeys(at: span)
    frame.session.profile?.note(join.way)
    let last = join.keys[join.keys.count - 1]
    let times: Vector = try join.left.column(last.left)
    let windows = try WindowJoin(
      try join.joinKeys(join.keys.dropLast()), left: times, right: try join.right.column(last.right),
      window: try range(of: times), isPrevailing: join.method == .prevailingWindow)
    switch window.aggregates {
    case .items(let items): return try rows(items, windows, frame, scope)
    case .value(let node):
      // Metacode sees its own variables and those of the session, as it does in `eval`.
      let code = try withLocalNames(try MetacodeItems.code(try node.eval(frame), at: node.span, frame.session))
      var result = join.left
      _ = try frame.session.run(code, lowered: { _, _ in }) { _, own, ownScope in
        result = try rows(code.items, windows, own, ownScope)
        return .void
      }
      return result
    }
  }

  /// Metacode with the variables and module functions around the join for the names that it has not captured.
  /// `parseExpr` captures none.
  private func withLocalNames(_ code: CodeObject) throws -> CodeObject {
    var collector = NameCollector()
    collector.visit(code.content)
    var variables = code.variables
    let lowerer = scope.module.map { Lowerer(session: frame.session, module: $0) }
    for name in collector.allNames where variables[name] == nil {
      if let slot = scope.slot(of: name), !frame.locals[slot].isMissing {
        variables[name] = EmbeddedValue(try WholeTableNode.whole(frame.locals[slot].copy()))
      } else if let function = lowerer?.functionOfModules(named: name) {
        variables[name] = EmbeddedValue(.function(function))
      }
    }
    return CodeObject(code.content, variables: variables)
  }

  private func rows(_ items: [SelectItem], _ windows: WindowJoin, _ frame: Frame, _ scope: Scope) throws -> SourceRows {
    let query = try QueryExecution(SelectStatement(span: window.range.span), join.right, frame, scope)
    let arranged = query.rows.arranged(windows.rows)
    var result = join.left
    result.name = nil
    try query.plan.columns.refuseMinuses(in: items.map(\.expression))
    var counted: [SelectItem] = try TreeRewriter.countingConstants.rewrite(TreeRewriter.countingRows.rewrite(items))
    for index in counted.indices { counted[index].expression = try counted[index].expression.markingOverflow() }
    for item in try query.expand(counted) {
      result.append(item.names[0], try values(item, query, arranged, windows))
    }
    return result
  }

  private func range(of times: Vector) throws -> WindowJoin.Window {
    let value = try window.range.eval(frame)
    guard let pair = value.pair else {
      throw ScriptError(
        .type, "`window` must be a pair such as `-5s:0s`, got \(ValueDescription.short(value))", at: window.range.span)
    }
    let first = pair.elements.cell(at: 0)
    let last = pair.elements.cell(at: 1)
    if pair.elements.type == .duration {
      return .span(
        from: .duration(Duration(packed: first.rawInteger)), to: .duration(Duration(packed: last.rawInteger)))
    }
    let (from, to) = (try first.asInt64(), try last.asInt64())
    guard !from.isNull, !to.isNull, from <= to else {
      throw ScriptError(.value, "the window ends before it begins", at: window.range.span)
    }
    // The planner first runs the join without rows.
    if !times.isEmpty, let found = NanosecondSpan(value, of: times.type) {
      let all: Vector = try JoinKeys.stacked(times, join.right.column(join.keys[join.keys.count - 1].right))
      try found.report("`window` of `\(join.method.rawValue)`", all, at: window.range.span, in: frame.session)
    }
    return from == 0 && to == 0 ? .sincePrevious : .span(from: .units(from), to: .units(to))
  }

  /// One value per left row: a scalar each, or the window's values as an array vector.
  private func values(
    _ item: PlannedItem, _ query: QueryExecution, _ arranged: SelectedRows, _ windows: WindowJoin
  ) throws -> Vector {
    if let column = try kernelValues(item, query, arranged, windows) { return column }
    let bound = try item.value.bound(query)
    let slices = try RowSlices(arranged, bound.columns)
    let values = AnyVector(capacity: windows.starts.count)
    let inlined = try InlinedCalls.results(
      of: bound.node, columns: Array(bound.columns), starts: windows.starts, ends: windows.ends, query.frame
    ) {
      .lists(try arranged.column($0))
    }
    if let inlined {
      try inlined.visit { values.push($1) }
      return try WindowValues.column(values)
    }
    for row in windows.starts.indices {
      try query.session.checkCancellation()
      slices.show(windows.starts[row]..<windows.ends[row])
      values.push(try query.frame.evaluate(bound.node, over: slices.cells))
    }
    return try WindowValues.column(values)
  }

  /// One value per left row, for an aggregate that has a kernel for windows and arguments that can be computed for all
  /// rows at once; else nil.
  private func kernelValues(
    _ item: PlannedItem, _ query: QueryExecution, _ arranged: SelectedRows, _ windows: WindowJoin
  ) throws -> Vector? {
    guard item.column == nil, let call = PlainCall(item.value.expression),
      let builtin = query.binder.lowerer.function(named: call.name) as? BuiltinFunction,
      let kernel = builtin.declaration.windowed, call.arguments.allSatisfy(query.binder.isElementwise)
    else { return nil }
    var columns: [Vector] = []
    for argument in call.arguments {
      let bound = try query.binder.bind(argument)
      try arranged.require(bound.columns)
      guard let column = try query.frame.evaluate(bound.node, over: arranged.cells).vector,
        column.count == arranged.rowCount
      else { return nil }
      columns.append(column)
    }
    guard builtin.declaration.takesKernel(for: columns) else { return nil }
    try query.session.checkCancellation()
    do {
      return try kernel(
        columns, RowRanges(starts: windows.starts, ends: windows.ends, threads: query.session.host.threads))
    } catch { throw ScriptError(error, at: item.value.span) }
  }
}
