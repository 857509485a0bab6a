import WeirRuntime
import WeirSyntax
import WeirTables

/// The plan of a query for rows by key, `select a, f(b) from t where id = x`. Such queries come by the hundred
/// thousand, so the row of a whole key is read without taking the rows of its table, and without a mask.
final class KeyLookup {
  private enum Item {
    case column(Int)
    case value(BoundExpression)
    case rowCount
  }

  private let names: [String]
  private let key: TableKey
  /// The columns of the key that values are given for, from the first on.
  private let keyColumns: [Int]
  private let keyTypes: [ElementType]
  private let values: ChildList<Node>
  private let items: [(item: Item, names: [String], span: SourceSpan)]
  /// The columns that the items are computed from.
  private let usedColumns: [Int]
  private let areColumns: Bool
  /// Nothing in the query changes when words change their meaning.
  let findsNames: Bool
  /// Reads the row of a whole key when all items are columns; nil for other queries.
  private let reader: PointReader?
  /// One reader for each partition that was read.
  private var partitionReaders: [Int: PointReader] = [:]
  private let givesVector: Bool
  /// The names of the result's columns.
  private let resultNames: [String]
  private let isExec: Bool
  private let span: SourceSpan

  private static let clauses: ClauseSet = [.conditions, .exec, .export, .namedWindows]

  /// Whether a query has nothing behind its conditions that would need more than the rows.
  static func canPlan(_ statement: SelectStatement) -> Bool {
    !statement.conditions.isEmpty && statement.hasOnly(Self.clauses)
  }

  /// Nil for a query that asks for rows by something else than `=` for the first columns of the key.
  /// - Parameter query: over the columns of `table`.
  init?(_ query: QueryExecution, _ table: TableSnapshot) throws {
    guard let key = table.key, let values = query.plan.keyValues(query.binder), try !query.selectsConstants() else {
      return nil
    }
    self.values = ChildList(values.nodes)
    isExec = query.statement.isExec
    span = query.statement.span
    items = try query.items().map { item in
      if item.isRowCount { return (.rowCount, item.names, item.value.span) }
      let bound = try item.value.bound(query)
      if let column = bound.node as? ColumnNode, item.names.count == 1 {
        return (.column(column.index), item.names, item.value.span)
      }
      return (.value(bound), item.names, item.value.span)
    }
    usedColumns = Set(
      items.flatMap { entry -> [Int] in
        switch entry.item {
        case .column(let index): [index]
        case .value(let bound): bound.columns
        case .rowCount: []
        }
      }
    ).sorted()
    areColumns = items.allSatisfy { if case .column = $0.item { true } else { false } }
    findsNames = areColumns && values.findNames
    // An empty name drops its column.
    resultNames = ColumnNames.unique(items.flatMap { $0.names.count > 1 ? $0.names.filter { !$0.isEmpty } : $0.names })
    names = table.names
    self.key = key
    keyColumns = Array(try key.indices(in: table).prefix(values.nodes.count))
    keyTypes = keyColumns.map { table.columns[$0].type }
    givesVector = isExec && items.count == 1
    let read = items.compactMap { if case .column(let index) = $0.item { table.names[index] } else { nil } }
    reader = areColumns && values.nodes.count == key.columns.count ? PointReader(read, in: (names, key)) : nil
  }

  private func fits(_ snapshot: TableSnapshot) -> Bool { snapshot.names == names && snapshot.key == key }

  // MARK: Running

  /// The row of a whole key, read without taking the table's snapshot. Nil when it has to be looked for in another way.
  @inline(__always)
  func element(of source: borrowing Cell, _ frame: Frame) throws -> Cell? {
    guard let reader else { return nil }
    do {
      if let table = source.unretainedTable, givesVector {
        return try frame.element(of: table, withKey: values, reader)
      }
      return try frame.withValues(of: values) { try read(source, $0, reader) }
    } catch { throw ScriptError(error, at: span) }
  }

  private func read(_ source: borrowing Cell, _ key: UnsafeMutablePointer<Cell>, _ whole: PointReader) throws -> Cell? {
    var (table, reader) = (source.table, whole)
    if table == nil, let partitions = source.partitionedTable, let part = partition(of: partitions, with: key) {
      (table, reader) = (partitions.parts[part], partitionReaders[part] ?? PointReader(like: whole))
      partitionReaders[part] = reader
    }
    guard let table else { return nil }
    guard !givesVector else { return try reader.element(of: table, withKey: key, values.count).map { .vector($0) } }
    return try reader.row(of: table, withKey: key, values.count).map {
      .table(Table(TableSnapshot(differentNames: resultNames, columns: $0)))
    }
  }

  /// Where the row of a key is if it is anywhere; nil when the key does not tell.
  private func partition(of table: PartitionedTable, with values: UnsafeMutablePointer<Cell>) -> Int? {
    let name = table.columnName
    guard let place = keyColumns.firstIndex(where: { names[$0] == name }),
      let key = PointKey(values[place], of: keyTypes[place]),
      let partition = table.scheme.partition(of: key, in: keyTypes[place]), partition >= 0
    else { return nil }
    return partition
  }

  /// The rows of a key. Nil when the query has to be run in the general way.
  func rows(of source: borrowing Cell, _ frame: Frame) throws -> Cell? {
    let partitions = source.partitionedTable
    guard let table = source.table ?? partitions?.parts[0] else { return nil }
    let snapshot = table.snapshot
    guard fits(snapshot), let keys = try keys(snapshot, frame) else { return nil }
    guard let partitions else { return try value(keys, table, snapshot, frame) }
    guard let (part, rows) = try part(of: partitions, with: keys, snapshot) else { return nil }
    return try value(keys, part, rows, frame)
  }

  /// The values that are asked for; nil when one is not of its column's kind.
  /// - Parameter shape: the columns, with any rows.
  private func keys(_ shape: TableSnapshot, _ frame: Frame) throws -> [PointKey]? {
    var keys: [PointKey] = []
    keys.reserveCapacity(values.count)
    do {
      for place in 0..<values.count {
        guard let key = PointKey(try values[place].eval(frame), of: shape.columns[keyColumns[place]].type) else {
          return nil
        }
        keys.append(key)
      }
      return keys
    } catch { throw ScriptError(error, at: span) }
  }

  /// Nil when the table does not find rows by so few columns of its key.
  private func value(_ keys: [PointKey], _ table: Table, _ snapshot: TableSnapshot, _ frame: Frame) throws -> Cell? {
    do {
      if keyColumns.count == key.columns.count {
        return try value(of: try table.row(withKey: keys, at: keyColumns, in: snapshot), snapshot, frame)
      }
      guard table.kind.isIndexed else { return nil }
      return try value(of: try table.rows(withFirstKeys: keys, at: keyColumns, in: snapshot), snapshot, frame)
    } catch { throw ScriptError(error, at: span) }
  }

  /// The partition that has the rows of a key; nil when the key does not tell.
  private func part(
    of table: PartitionedTable, with keys: [PointKey], _ shape: TableSnapshot
  ) throws -> (table: Table, snapshot: TableSnapshot)? {
    let name = table.columnName
    guard let place = keyColumns.firstIndex(where: { names[$0] == name }),
      let partition = table.scheme.partition(of: keys[place], in: shape.columns[keyColumns[place]].type)
    else { return nil }
    guard partition >= 0 else {
      var empty = shape
      try empty.removeAllRows()
      return (table.parts[0], empty)
    }
    let part = table.parts[partition]
    let snapshot = part.snapshot
    return fits(snapshot) ? (part, snapshot) : nil
  }

  private func value(of row: Int?, _ snapshot: TableSnapshot, _ frame: Frame) throws -> Cell {
    if areColumns, isExec, items.count == 1, case .column(let index) = items[0].item {
      let column = snapshot.columns[index]
      return .vector(try row.map { try column.single(at: $0) } ?? column.emptyLike(capacity: 0))
    }
    return try value(of: row.map { [$0] } ?? [], snapshot, frame)
  }

  private func value(of rows: [Int], _ snapshot: TableSnapshot, _ frame: Frame) throws -> Cell {
    let cells = try frame.state.pointee.push(names.count)
    for column in names.indices { (cells + column).initialize(to: .missing) }
    defer {
      emptyCells(cells, count: names.count)
      frame.state.pointee.pop(to: cells)
    }
    for column in usedColumns { cells[column] = .vector(try snapshot.columns[column].gather(rows)) }
    var values: [ItemValue] = []
    for (item, names, span) in items {
      switch item {
      case .column(let index): try ItemValue.spread(cells[index].copy(), names: names, at: span, to: &values)
      case .rowCount: try ItemValue.spread(.int(Int32(clamping: rows.count)), names: names, at: span, to: &values)
      case .value(let bound):
        try ItemValue.spread(try frame.evaluate(bound.node, over: cells), names: names, at: span, to: &values)
      }
    }
    try frame.session.checkCancellation()
    return QueryNode.value(try QueryResult(values), resultNames, isExec: isExec)
  }
}
