import WeirRuntime
import WeirSyntax
import WeirTables

/// A query over the stored columns of partitions that still hold deleted rows. These rows are its first `RowMask`, so
/// no column is copied to leave them out.
///
///     if let scan = try MaskedScan(query), let rows = try scan.selectedRows() { query.rows.keep(rows) }
struct MaskedScan {
  /// Its row numbers count the deleted rows, and must not leave it.
  let query: QueryExecution
  private let deleted: DeletedRows

  /// - Returns: nil for a source without deleted rows or with many scans, and for conditions that must not see them.
  init?(_ original: QueryExecution) throws {
    var source: SourceRows = original.source
    guard source.parts.count == 1, original.rows.parts[0] == nil, source.columns.allSatisfy({ $0.isDeferred }),
      let all = source.columns.lazy.compactMap({ $0.stored }).first?.rows, all.hasMarkedRows,
      all.pieces.allSatisfy({ $0.positions == nil }),
      try original.plan.conditions.allSatisfy({
        try Self.cannotFail($0.expression, original) && $0.isElementwise(original)
      }),
      all.pieces.count(where: { $0.rows.takesMask() }) > 0
    else { return nil }
    var pieces: [SegmentRows.Piece] = []
    var numbers: [Int] = []
    source.rowCount = 0
    for piece in all.pieces {
      let (rows, own) = piece.rows.withMarkedRows()
      pieces.append(SegmentRows.Piece(rows))
      numbers += own.rows.map { $0 + source.rowCount }
      source.rowCount += rows.rowCount
    }
    let stored: SegmentRows = SegmentRows(all.shape, pieces)
    source.columns = source.columns.map { column in
      guard let index = column.stored?.index else { return column }
      return column.replaced(by: SourceColumn(DeferredColumn(index, of: stored), column.type, part: 0))
    }
    deleted = DeletedRows(numbers)
    query = QueryExecution(original.plan, source, original.frame)
    query.partOrder = original.partOrder
    query.firstMask = try RowMask(rowCount: source.rowCount, without: numbers, original.session.host.threads)
  }

  /// The rows that the conditions leave, by their numbers in the original query; nil for all.
  func selectedRows() throws -> [Int]? {
    let mask: RowMask = try query.mask(of: query.plan.conditions)
    guard mask.count < query.source.rowCount - deleted.rows.count else { return nil }
    query.keep(mask)
    return query.rows.parts[0].map(deleted.remaining)
  }

  /// Whether an expression only compares columns. A deleted value must not cause an error or a warning, as it could in
  /// arithmetic, in a cast, or when a decimal gets another scale.
  private static func cannotFail(_ expression: Expression, _ query: QueryExecution) -> Bool {
    if let column = query.binder.column(expression) { return !query.source.columns[column].type.isDecimal }
    let operands: [Expression]
    switch expression.kind {
    case .unary(.not, let value), .isNull(let value, _): operands = [value]
    case .between(let value, let low, let high): operands = [value, low, high]
    case .binary(let operation, let left, let right) where comparisons.contains(operation): operands = [left, right]
    default:
      guard ExpressionProperties(expression, query.binder).readsColumns else { return true }
      guard let call = PlainCall(expression), query.binder.lowerer.function(named: call.name) is BuiltinFunction else {
        return false
      }
      operands = call.arguments
      let isOfTimes: Bool = operands.allSatisfy { operand in
        query.binder.column(operand).map { query.source.columns[$0].type.isTemporal } == true
      }
      guard testFunctions.contains(call.name) || isOfTimes && timeFunctions.contains(call.name) else { return false }
    }
    return operands.allSatisfy { cannotFail($0, query) }
  }

  private static let comparisons: [BinaryOperator] = [
    .less, .lessOrEqual, .equal, .greater, .greaterOrEqual, .notEqual, .and, .or, .orSign,
  ]
  private static let testFunctions: [String] = ["in", "like", "between", "not", "isNull", "isValid"]
  private static let timeFunctions: [String] = ["date", "month"]
}
