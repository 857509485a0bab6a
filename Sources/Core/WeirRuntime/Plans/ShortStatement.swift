import CKernels
import WeirSyntax
import WeirTables

/// A query or change that is known to end within milliseconds, so that a host program may run it on a thread which
/// cannot be interrupted.
///
/// It calls no function of a script or of the host program. Its table is in memory, and no other task can lock it. It
/// reads a small table, or one row by its key, or it inserts scalars.
final class ShortStatement {
  private var table: String = ""
  /// The names that have to be columns of the table.
  private var columns: Set<String> = []
  /// Those of them whose values are read, other than for a comparison with a scalar. Strings have no bound on that.
  private var computedColumns: Set<String> = []
  private var aggregates: Set<String> = []
  /// The columns for which the conditions give one value; nil for an `insert`.
  private var fixedColumns: Set<String>?
  private var partCount: Int = 0

  private static let clauses: ClauseSet = [.exec, .distinct, .top, .conditions, .grouping, .order, .limit]
  private static let plainAggregates: Set<String> = ["count", "sum", "avg", "min", "max", "first", "last"]
  private static let partsMax: Int = 256
  private static let columnsMax: Int = 256
  private static let scannedRowsMax: Int = 50_000
  /// For a scan, the rows times the sum of the columns and parts. An insert may have to move all cells, and a look-up
  /// to build the index.
  private static let cellsMax: Int = 2_000_000
  private static let stackBytesMin: UInt = 1 << 20

  /// Nil for a statement that may take long with any table.
  init?(_ statement: Statement) {
    guard statement.ambiguity?.names.isEmpty != false else { return nil }
    var values: [Expression]
    /// A plain column here is only copied or assigned to.
    var copied: [Expression] = []
    let source: Expression
    switch statement.kind {
    case .expression(let expression):
      guard case .select(let query) = expression.kind, query.hasOnly(Self.clauses),
        case .table(let table)? = query.source?.kind,
        query.grouping.allSatisfy({ $0.kind == .group && $0.sets.isEmpty })
      else { return nil }
      source = table
      values = query.grouping.flatMap(\.keys).map(\.expression) + query.order.map(\.expression)
      // A key may name an item by its position or alias.
      let items: [Expression] = query.items.map(\.expression)
      if values.isEmpty, !query.isDistinct { copied = items } else { values += items }
      values += [query.top?.count, query.limit?.count, query.limit?.offset].compactMap { $0 }
      values += fix(by: query.conditions)
    case .insert(let insert):
      guard insert.targets.count == 1, case .values(let rows) = insert.targets[0].rows else { return nil }
      source = insert.targets[0].table
      values = rows.joined().compactMap { $0 }
    case .update(let update) where update.source == nil && update.grouping == nil && update.having == nil:
      source = update.table
      copied = update.settings.map(\.column)
      values = update.settings.map(\.value) + fix(by: update.conditions)
    case .delete(let delete) where delete.source == nil && delete.grouping == nil && delete.having == nil:
      source = delete.table
      values = fix(by: delete.conditions)
    default: return nil
    }
    // The names in an `insert` are variables, which may be long vectors.
    guard let name = source.plainName, values.allSatisfy({ isPlain($0) }),
      copied.allSatisfy({ isPlain($0, isRead: false) }), fixedColumns != nil || columns.isEmpty
    else { return nil }
    table = name
  }

  /// Sets `fixedColumns`, and returns the conditions.
  private func fix(by conditions: [Expression]) -> [Expression] {
    fixedColumns = []
    var rest: [Expression] = conditions
    while let condition = rest.popLast() {
      if case .binary(.and, let left, let right) = condition.kind { rest += [left, right] }
      guard case .binary(.equal, let left, let right) = condition.kind, let name = left.plainName, Self.isScalar(right)
      else { continue }
      fixedColumns?.insert(name)
    }
    return conditions
  }

  private static func isScalar(_ value: Expression) -> Bool {
    if case .constant = value.kind { true } else { value.parameterName != nil || LiteralLifting.wasLiteral(value) }
  }

  /// Whether the time of an expression follows the rows of the table. Notes its columns and aggregates.
  /// - Parameter isRead: false if the time does not depend on the length of a string, should the part be a column.
  @inline(never)
  private func isPlain(_ part: Expression, isRead: Bool = true) -> Bool {
    partCount += 1
    guard partCount <= Self.partsMax else { return false }
    guard !Self.isScalar(part) else { return true }
    switch part.kind {
    case .star: return !isRead
    case .name(let name):
      columns.insert(name.text)
      if isRead { computedColumns.insert(name.text) }
      return true
    case .binary(let operation, let left, let right):
      let isCheap: Bool = operation.level <= .comparison || [.add, .subtract, .multiply, .divide].contains(operation)
      let isTest: Bool = operation.level == .comparison && Self.isScalar(right)
      return isCheap && isPlain(left, isRead: !isTest) && isPlain(right)
    case .unary(_, let operand), .isNull(let operand, _): return isPlain(operand)
    case .between(let value, let low, let high): return isPlain(value) && isPlain(low) && isPlain(high)
    default:
      guard let call = PlainCall(part), Self.plainAggregates.contains(call.name), call.arguments.count == 1 else {
        return false
      }
      aggregates.insert(call.name)
      return isPlain(call.arguments[0], isRead: call.name != "count")
    }
  }

  /// Whether the statement is short with the present table, if all its parameters are scalars.
  func holds(in session: SessionContext) -> Bool {
    guard Shortcut.cachedPlans.isOn, Self.hasStack, session.timeSeriesDatabase == nil, session.probes == nil,
      let table = session.globals.value(table)?.table, table.kind == .regular || table.kind.overwrites,
      !table.waitsForWriters, !table.isObserved, table.sink == nil, table.columnNames.count <= Self.columnsMax,
      let shape = try? table.columnShape(), columns.allSatisfy(shape.names.contains),
      aggregates.allSatisfy({
        !session.globals.isDefined($0) && session.function(named: $0) === session.catalog.function($0)
      })
    else { return false }
    for (name, column) in zip(shape.names, shape.columns) {
      guard !column.storage.isNested, !column.type.isLiteral || !computedColumns.contains(name) else { return false }
    }
    let rowCount: Int = table.rowCount
    guard let fixedColumns, table.key?.columns.allSatisfy(fixedColumns.contains) != true else {
      return rowCount * shape.names.count <= Self.cellsMax
    }
    return rowCount <= Self.scannedRowsMax && rowCount * (shape.names.count + partCount) <= Self.cellsMax
  }

  /// False also on the stack of a coroutine, whose end is not known.
  private static var hasStack: Bool {
    let room: UInt = weir_frame_address() &- weir_stack_lowest_address()
    return room >= stackBytesMin && room <= UInt(weir_stack_size())
  }
}
