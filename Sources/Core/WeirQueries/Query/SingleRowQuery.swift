import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The plan of a query on a table of one row, such as the message of a handler. It computes scalars, because making a
/// vector for each step would be most of the work.
///
///     select time, price * qty as amount from msg where qty >= 3000
///     select time, qty \ shares from ej(msg, listing, `sym)   // with a keyed `listing`
///
/// It is made from a run of the general plan, which has shown the types. Whatever differs in a later run, and every
/// error, is left to the general plan.
final class SingleRowQuery {
  /// The join of the row with the row of its key.
  struct Lookup {
    let table: Node
    /// For each column of that table's key, the index of the column that is matched with it.
    let columns: [Int]
    let keepsUnmatched: Bool
  }

  private enum Item {
    case column(Int)
    case value(Node, sample: Vector)
  }

  /// The names and types of a table's columns.
  private struct Shape {
    let names: [String]
    let tags: [UInt64]

    /// Nil for a table with columns that have no scalars.
    init?(_ rows: SourceRows) throws {
      let columns: [Vector] = try rows.columns.map { try $0.vector() }
      guard !columns.contains(where: { $0.storage.isNested || $0.label != nil }) else { return nil }
      names = rows.names
      tags = columns.map(\.scalarTag)
    }

    func fits(_ rows: borrowing TableSnapshot) -> Bool {
      guard rows.names == names else { return false }
      return rows.columns.withUnsafeBufferPointer { columns in
        columns.indices.allSatisfy { index in
          Unmanaged.passUnretained(columns[index])._withUnsafeGuaranteedRef {
            $0.scalarTag == tags[index] && $0.storage != .array && $0.label == nil
          }
        }
      }
    }
  }

  private static let clauses: ClauseSet = [.conditions, .exec]

  let plan: QueryPlan
  private let isExec: Bool
  private let shape: Shape
  private let lookup: Lookup?
  private let keyed: (shape: Shape, key: TableKey, places: [Int])?
  private let conditions: [Node]
  private let items: [Item]
  private let names: [String]
  /// The columns that are read as scalars.
  private let operands: [Int]
  /// Whether the types of the items may change with a variable.
  private let readsVariables: Bool
  /// See `Expression.spanOfProduct`.

  static func canPlan(_ statement: SelectStatement) -> Bool { statement.hasOnly(clauses) }

  /// - Parameters:
  ///   - query: over the columns of `rows`, followed by those of `joined`.
  ///   - result: of a run on these rows.
  init?(_ query: QueryExecution, _ result: QueryResult, of rows: SourceRows, joined: (Lookup, SourceRows)?) throws {
    let planned: [PlannedItem] = try query.items()
    let terms: [PlannedExpression] = query.statement.conditions.flatMap(\.conjuncts).map { PlannedExpression($0) }
    guard let shape = try Shape(rows), planned.count == result.columns.count, try !query.selectsConstants(),
      terms.allSatisfy({ Self.isTest($0.expression, query.binder) })
    else { return nil }
    var read: Set<Int> = Set(try terms.flatMap { try $0.bound(query).columns })
    var items: [Item] = []
    var readsVariables: Bool = false
    for (item, column) in zip(planned, result.columns) {
      guard !item.isRowCount, item.names.count == 1, case let bound = try item.value.bound(query) else { return nil }
      if let own = bound.node as? ColumnNode {
        items.append(.column(own.index))
        continue
      }
      guard Self.takesScalars(item.value.expression, query.binder), column.storage.isFixedWidth, column.type != .void
      else { return nil }
      items.append(.value(bound.node, sample: try column.emptyLike(capacity: 0)))
      read.formUnion(bound.columns)
      readsVariables = readsVariables || item.value.expression.hasPart { Self.isVariable($0, query.binder) }
    }
    guard !read.contains(where: { query.source.columns[$0].type.isDecimal }) else { return nil }
    if let (_, table) = joined {
      guard let shape = try Shape(table), let snapshot = table.keyed?.snapshot, let key = snapshot.key else {
        return nil
      }
      keyed = (shape, key, try key.indices(in: snapshot))
    } else {
      keyed = nil
    }
    plan = query.plan
    isExec = query.statement.isExec
    self.shape = shape
    lookup = joined?.0
    conditions = try terms.map { try $0.bound(query).node }
    self.items = items
    names = query.plan.uniqueNames(result.names)
    operands = read.sorted()
    self.readsVariables = readsVariables
  }

  private static func takesScalars(_ expression: Expression, _ binder: QueryBinder) -> Bool {
    let plain: Expression? = try? TreeRewriter(replace: { part in
      binder.column(part) == nil ? nil : Expression(.constant(.null), span: part.span)
    }).rewrite(expression)
    return plain?.takesScalars { binder.lowerer.function(named: $0) } == true
      && ExpressionProperties(expression, binder).stability == .immutable
  }

  private static func isTest(_ condition: Expression, _ binder: QueryBinder) -> Bool {
    guard let call = PlainCall(condition), ["in", "notIn"].contains(call.name), call.arguments.count == 2 else {
      return takesScalars(condition, binder)
    }
    let list: Expression = call.arguments[1]
    let isFixed: Bool =
      if case .constants = list.kind { true } else {
        (list.writtenMembers ?? [list]).allSatisfy { $0.isLiteral || isVariable($0, binder) }
      }
    return isFixed && takesScalars(call.arguments[0], binder)
  }

  private static func isVariable(_ part: Expression, _ binder: QueryBinder) -> Bool {
    binder.column(part) == nil && part.plainName.map { binder.lowerer.isVariable($0, binder.scope) } == true
  }

  // MARK: Running

  /// The result for a table; nil when the general plan has to run.
  func value(of table: Table, _ frame: Frame) throws -> Cell? {
    guard table.isPlain,
      var columns = table.readInPlace({ $0.rowCount == 1 && shape.fits($0) ? $0.columns : nil }),
      plan.isCurrent(in: frame.session)
    else { return nil }
    var partner: Int = 0
    if let lookup {
      guard let (found, row) = try find(columns, lookup, frame) else { return nil }
      columns += found
      partner = row
    }
    guard let result = try? compute(columns, partner: partner, frame) else {
      try Interruption.check()
      return nil
    }
    if isExec, result.count == 1 { return .vector(result[0]) }
    return .table(Table(TableSnapshot(differentNames: names, columns: result)))
  }

  /// - Returns: the columns of the keyed table, and the row of the key or -1.
  private func find(_ columns: [Vector], _ lookup: Lookup, _ frame: Frame) throws -> ([Vector], Int)? {
    let value: Cell = try frame.table(lookup.table)
    guard let keyed, let table = value.table, table.kind.overwrites, !frame.needsSnapshot(of: value) else { return nil }
    try table.prepare(for: frame.session)
    let rows: TableSnapshot = try table.snapshotForQuery()
    let key: [Vector] = lookup.columns.map { columns[$0] }
    guard keyed.shape.fits(rows), rows.key == keyed.key, !key.contains(where: { $0.isNull(at: 0) }) else { return nil }
    return try table.row(ofEach: key, at: keyed.places, in: rows).map { (rows.columns, $0[0]) }
  }

  /// - Parameter partner: the row of the keyed table's columns; -1 for none.
  private func compute(_ columns: [Vector], partner: Int, _ frame: Frame) throws -> [Vector]? {
    let cells: UnsafeMutablePointer<Cell> = try frame.state.pointee.push(columns.count)
    for index in columns.indices { (cells + index).initialize(to: .missing) }
    defer {
      emptyCells(cells, count: columns.count)
      frame.state.pointee.pop(to: cells)
    }
    let ownCount: Int = shape.tags.count
    for index in operands {
      let (column, row): (Vector, Int) = (columns[index], index < ownCount ? 0 : partner)
      cells[index] = try row >= 0 ? column.cell(at: row) : column.gather([row]).cell(at: 0)
    }
    var isKept: Bool = partner >= 0 || lookup?.keepsUnmatched == true
    for condition in conditions {
      // Also after a false one, because it may be refused for its types.
      let holds: Cell = try frame.evaluate(condition, over: cells)
      guard !holds.isHeap, holds.elementType == .bool else { return nil }
      isKept = isKept && holds.rawInteger == 1
    }
    guard isKept || !readsVariables else { return nil }
    var result: [Vector] = []
    result.reserveCapacity(items.count)
    for item in items {
      switch item {
      case .column(let index) where index < ownCount: result.append(columns[index].slice(0, isKept ? 1 : 0))
      // A slice would make the next write to the keyed table copy its column.
      case .column(let index): result.append(try columns[index].gather(isKept ? [partner] : []))
      case .value(let node, let sample):
        guard isKept else {
          result.append(sample.sharingHeader())
          continue
        }
        let value: Cell = try frame.evaluate(node, over: cells)
        guard value.raw.tag == sample.scalarTag else { return nil }
        result.append(try Vector.repeating(value, count: 1))
      }
    }
    return result
  }
}
