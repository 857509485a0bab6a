import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// Queries among the operands of an expression. The session runs them: they may read ordinary tables.
extension ExpressionBinder {
  /// `(select max(v) from m)`, `exists (select …)`: the value of a query; nil for any other expression.
  func subquery(_ expression: Expression) throws -> VectorExpression? {
    guard expression.isQuery else { return nil }
    return try correlated(expression, with: .constant(.null, .bigint)) { binder, query, _ in
      if let values = try binder.values(ofEventQuery: query, isSingle: true) {
        guard values.count < 2 else { throw KernelError.shape("a subquery that is used as a value must return one row, but returns \(values.count) rows") }
        return values[0]
      }
      let result = try binder.result(of: query)
      func marked(_ value: VectorExpression) -> VectorExpression {
        var value: VectorExpression = value
        value.wasDatetime = result.value.cell.elementType == .datetime
        return value
      }
      guard let values = result.value.cell.vector else { return marked(try binder.constant(result.value.cell)) }
      guard values.count < 2 else {
        throw KernelError.shape("a subquery that is used as a value must return one row, but returns \(values.count) rows")
      }
      guard values.isEmpty else { return marked(try binder.constants(result.value.cell, exact: result.exact)[0]) }
      return try binder.constants(.vector(try values.gather([-1])), exact: result.exact?.gather([-1]))[0]
    }
  }

  /// Whether a query names columns of the query around it.
  func isCorrelated(_ query: Expression) throws -> Bool {
    let outer = OuterColumns(scope, firstVariable: 0)
    _ = try outer.rewritten(query)
    return !outer.columns.isEmpty
  }

  /// `x in (select …)`
  func isMember(_ value: VectorExpression, ofQuery query: Expression) throws -> VectorExpression {
    try correlated(query, with: value) { binder, query, value in
      try binder.isMember(value, of: binder.members(ofQuery: query))
    }
  }

  /// `x > all (select …)`, `x > all(limits)`, `(a, b) = (1, 2)`; nil for any other operation.
  func quantified(_ operation: BinaryOperator, _ left: Expression, _ right: Expression) throws -> VectorExpression? {
    if let row = left.rowMembers, right.rowMembers != nil, operation.level == .comparison, comparesLists {
      return try bind(.comparing(row, operation, right, at: left.span.through(right.span)))
    }
    guard let test = QuantifiedComparison(left, operation, right) else {
      guard case .quantified(let quantifier, _) = right.kind else { return nil }
      throw KernelError.unsupported("`\(quantifier)` with a query stands behind a comparison")
    }
    guard test.list.isSubquery || comparesLists else { return nil }
    if let rows = try rowMembership(test) { return rows }
    if test.mayBeFunction, (scope.groupRows ?? self).readsColumn(test.list) {
      return try comparedWithColumn(test, call: right)
    }
    func compared(
      _ binder: ExpressionBinder, _ value: VectorExpression, _ members: [VectorExpression]
    ) throws -> VectorExpression {
      if test.isMembership {
        let isMember: VectorExpression = try binder.isMember(value, of: members)
        return test.quantifier == .any ? isMember : try binder.bindUnary(.not, isMember)
      }
      var known: Set<Scalar> = []
      let distinct = members.filter { $0.known.map { known.insert($0).inserted } ?? true }
      return binder.joined(
        try distinct.map { try binder.comparison(operation, value, $0) }, by: test.quantifier == .all ? .and : .or)
    }
    let value: VectorExpression = try bind(left)
    if test.list.isSubquery {
      return try correlated(test.list, with: value) { try compared($0, $2, $0.members(ofQuery: $1)) }
    }
    let members: [VectorExpression] = try members(ofList: test.list)
    if test.mayBeFunction, value.type == .bool || members.first?.type == .bool { return nil }
    return try compared(self, value, members)
  }

  /// `3 = any(v)` compares with the values of a group. Nil beside a BOOL, where `any` is the function.
  private func comparedWithColumn(_ test: QuantifiedComparison, call: Expression) throws -> VectorExpression? {
    var trial: ExpressionBinder = self
    trial.scope = scope.forTrial
    // What cannot be bound is reported with the function.
    let list: VectorExpression? = try? (scope.groupRows ?? trial).bind(test.list)
    guard let list, list.type != .bool, let value = try? trial.bind(test.operands[0]), value.type != .bool else {
      return nil
    }
    guard scope.groupRows != nil else {
      throw ScriptError(
        .unsupported, "on a time-series table, `\(test.quantifier)` of a column needs a group", at: call.span,
        hint: "write `\(test.quantifier) (select … from …)`")
    }
    let each: Expression = Expression(.binary(test.comparison, test.operands[0], test.list), span: call.span)
    return try bind(call.replacingOperands { _ in each })
  }

  /// The saved state of a stream belongs to the reading that its query had.
  private var comparesLists: Bool { !legacy.streamsCallQuantifiers || caller?.isLasting != true }

  /// `(a, b) in ((1, 2), (3, 4))`; nil unless the operand is such a row.
  func rowMembership(_ test: QuantifiedComparison) throws -> VectorExpression? {
    guard test.operands[0].rowMembers != nil, comparesLists else { return nil }
    guard let rows = test.list.writtenRows else {
      throw KernelError(
        .unsupported, "on a time-series table, several values are only compared with a list that is written out",
        hint: "write `exists (select … where a = t.a and b = t.b)`")
    }
    return try bind(test.expanded(rows, at: test.operands[0].span.through(test.list.span)))
  }

  /// The values of a query with one column.
  func members(ofQuery expression: Expression) throws -> [VectorExpression] {
    if let values = try values(ofEventQuery: expression) { return values }
    let result = try result(of: expression)
    return try constants(result.value.cell, exact: result.exact)
  }

  /// The values of a query that names placeholders such as `%%tbname`, which the session does not know.
  /// - Parameter isSingle: whether a query without rows gives a null of its type.
  /// - Returns: nil for any other query.
  private func values(ofEventQuery expression: Expression, isSingle: Bool = false) throws -> [VectorExpression]? {
    guard let event = caller?.event, event.isNamed(in: expression) else { return nil }
    switch expression.kind {
    case .exists(let query): return [.constant(.integer(try event.run(query, variables).count > 0 ? 1 : 0), .bool)]
    case .select(let query):
      var result = try event.run(query, variables)
      try result.convertTimes(to: max(result.precision, clock.precision))
      guard result.columns.count == 1 else {
        throw KernelError.shape("a query among values has one column, not \(result.columns.count)")
      }
      let (values, type) = (result.values[0], result.columns[0].type)
      if result.count == 0, isSingle { return [.constant(.null, type)] }
      return (0..<result.count).map { .constant(Scalar(values, at: $0, type.form), type) }
    default: return nil
    }
  }

  /// The columns of a result of `SeriesSite.subquery` with an exact form. Streams store such tables.
  static let exactResultNames = ["shown values", "exact values"]

  /// A single value, or the only column with its `ExactForm`.
  private func result(of query: Expression) throws -> (value: EmbeddedValue, exact: Vector?) {
    guard let caller else { throw KernelError.unsupported("a query is not allowed here") }
    let code = CodeObject(.expression(query), variables: variables)
    let result = try caller.constant(caller.name(of: query)) {
      try caller.run { session in
        try session.runSubquery(code) { inner, captured in
          try session.querySite.subquery(inner, captured, in: session)
        }
      }
    }
    guard let rows = result.table?.snapshot else { return (EmbeddedValue(result.copy()), nil) }
    let exact = rows.names == Self.exactResultNames ? rows.columns[1] : nil
    guard rows.columns.count == 1 || exact != nil else {
      throw KernelError.shape("a query among values has one column, not \(rows.columns.count)")
    }
    return (EmbeddedValue(.vector(rows.columns[0])), exact)
  }

  /// Binds a query that may name columns of the query around it: `exists (select * from b where b.ts = a.ts)`. It runs
  /// once for all rows that have the same values in these columns.
  ///
  /// - Parameters:
  ///   - operand: what the query is compared with.
  ///   - body: binds the query and the operand with a binder that knows the columns as variables.
  private func correlated(
    _ query: Expression, with operand: VectorExpression,
    _ body: @escaping (ExpressionBinder, Expression, VectorExpression) throws -> VectorExpression
  ) throws -> VectorExpression {
    let outer = OuterColumns(scope, firstVariable: variables.count)
    // A stream stores what its subqueries gave by their text.
    if caller?.isLasting != true { outer.precision = clock.precision }
    let query = try outer.rewritten(query)
    let columns = outer.columns
    guard !columns.isEmpty else { return try body(self, query, operand) }
    // The scope may keep the result, so the result must not refer to the scope.
    let (names, clock) = (columns.indices.map(outer.variable), clock)
    var unscoped = self
    unscoped.scope = NoColumns.shared
    func bound(
      _ operand: VectorExpression, _ shown: [Vector], _ exact: [Vector?], row: Int
    ) throws -> VectorExpression {
      var binder = unscoped
      for index in columns.indices {
        let name = names[index]
        binder.variables[name] = EmbeddedValue(shown[index].cell(at: row))
        binder.variables[ExactForm.variable(of: name)] = exact[index].map { EmbeddedValue($0.cell(at: row)) }
      }
      return try body(binder, query, operand)
    }
    func forms(_ keys: [Vector]) throws -> (shown: [Vector], exact: [Vector?]) {
      let pairs = zip(keys, columns)
      return (try pairs.map { try clock.shown($0, $1.type) }, try pairs.map { try clock.exactForm($0, $1.type) })
    }
    let nulls = try forms(try columns.map { try Vector.of([.null], $0.type.form) })
    let type = try bound(operand, nulls.shown, nulls.exact, row: 0).type
    return VectorExpression(type) { batch in
      let keys = try columns.map { try $0.values(batch) }
      let (shown, exact) = try forms(keys)
      let operands = try operand.values(batch)
      var results = [Scalar](repeating: .null, count: batch.count)
      let (order, offsets) = try RowGrouping.make(seriesKeys: keys).sortedRows()
      for rows in zip(offsets, offsets.dropFirst()).map({ Array(order[$0..<$1]) }) {
        try Interruption.check()
        let own = try operands.gather(rows)
        let result = try bound(VectorExpression(operand.type) { _ in own }, shown, exact, row: rows[0])
          .converted(to: type, clock).values(RowBatch([], count: rows.count, now: batch.now))
        for (place, row) in rows.enumerated() { results[row] = Scalar(result, at: place) }
      }
      return try Vector.of(results, type.form)
    }
  }
}

/// Finds the columns that a subquery names of the query around it, and puts variables in their place.
private final class OuterColumns {
  private let scope: any ExpressionScope
  private let firstVariable: Int
  private var keys: [ExpressionKey] = []
  static let prefix = "outer column "
  var precision = TimePrecision.milliseconds
  private(set) var columns: [VectorExpression] = []

  /// - Parameter firstVariable: the number of the first variable. Queries within queries have different ones.
  init(_ scope: any ExpressionScope, firstVariable: Int) { (self.scope, self.firstVariable) = (scope, firstVariable) }

  /// The name of a time tells its precision, unless that is the coarsest.
  func variable(_ index: Int) -> String {
    let name = "\(Self.prefix)\(firstVariable + index)"
    return columns[index].type.form == .time && precision > .milliseconds ? "\(name) \(precision.rawValue)" : name
  }

  /// - Parameter tables: those of the queries between, which hide tables of the same name.
  func rewritten(_ query: Expression, hiddenBy tables: Set<String> = []) throws -> Expression {
    func inside(_ statement: SelectStatement) throws -> SelectStatement {
      let tables = tables.union(statement.source?.tableNames ?? [])
      return try TreeRewriter(replace: { try self.replacement($0, hiddenBy: tables) }).rewrite(statement)
    }
    return switch query.kind {
    case .select(let statement): Expression(.select(try inside(statement)), span: query.span)
    case .exists(let statement): Expression(.exists(try inside(statement)), span: query.span)
    case .quantified(let quantifier, let statement):
      Expression(.quantified(quantifier, try inside(statement)), span: query.span)
    default: query
    }
  }

  private func replacement(_ part: Expression, hiddenBy tables: Set<String>) throws -> Expression? {
    if part.isQuery { return try rewritten(part, hiddenBy: tables) }
    guard case .member(let table, let member) = part.kind, let table = table.seriesName,
      !tables.contains(table.seriesText), let name = member.identifier(at: part.span)
    else { return nil }
    let key = ExpressionKey(written: part)
    if !keys.contains(key) {
      guard let column = try scope.column(name, of: table.text) else { return nil }
      keys.append(key)
      columns.append(column.plain)
    }
    let index = keys.firstIndex(of: key) ?? 0
    return Expression(.name(Name(variable(index))), span: part.span)
  }
}

extension TimePrecision {
  /// The precision that the name of a variable of `OuterColumns` tells; nil for any other name.
  init?(ofOuterColumn name: String) {
    guard name.hasPrefix(OuterColumns.prefix) else { return nil }
    self.init(rawValue: String(name.suffix(2)))
  }
}

extension Expression {
  var isQuery: Bool {
    switch kind {
    case .select, .exists, .quantified: true
    default: false
    }
  }
}

extension TableSource {
  /// What columns can be qualified with.
  fileprivate var tableNames: Set<String> {
    if let alias { return [alias.seriesText] }
    return switch kind {
    case .table(let expression): expression.tableName.map { [$0.last.seriesText] } ?? []
    case .join(_, let left, let right, _, _), .product(let left, let right): left.tableNames.union(right.tableNames)
    }
  }
}
