import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// `update t set c = e [from …] [where …] [context by …]`: new columns are added, the type of a column that is there
/// stays.
///
/// The table is the first part of the query's source, so that the rows of that part tell where the values belong.
final class UpdateTableAction: Action {
  let statement: UpdateStatement
  let table: Node
  let qualifier: String?
  /// The source after `from`; its first table is updated.
  let source: QuerySource?
  let scope: Scope
  /// Of the query that gives the new values, and with `context by` the row of each.
  private let plans: QueryPlans
  /// Whether the statement has a join or a subquery.
  private let isCompound: Bool

  /// - Parameter words: all words of the statement.
  init(
    _ statement: UpdateStatement, table: Node, qualifier: String?, source: QuerySource?, scope: Scope,
    words: NameCollector, span: SourceSpan
  ) {
    self.statement = statement
    self.table = table
    self.qualifier = qualifier
    self.source = source
    self.scope = scope
    var query = SelectStatement(span: span)
    query.source = statement.alias.map { TableSource(.table(statement.table), alias: $0, span: span) }
    query.conditions = statement.conditions
    query.items = statement.settings.map { SelectItem(expression: $0.value, span: $0.value.span) }
    if let grouping = statement.grouping {
      query.grouping = [grouping]
      query.having = statement.having
      query.items.append(SelectItem(expression: Expression(.quotedColumn(RowNumberColumn.name))))
    }
    plans = QueryPlans(query, scope, names: words.names)
    isCompound = source != nil || words.hasSubquery
    plans.changeGuard = ChangeGuard(
      conditions: statement.conditions + [statement.having].compactMap(\.self), settings: statement.settings, at: span)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    try frame.session.changingRows {
      try frame.session.countingMatches {
        try frame.running(at: span) { try frame.inStatement(if: isCompound) { try change(frame) } }
      }
    }
    return .normal
  }

  private func change(_ frame: Frame) throws {
    let value = isCompound ? try frame.table(table) : try table.eval(frame)
    frame.noteChange(of: value)
    do {
      try ColumnArguments.requireRead(of: value, for: .update(statement), scope, frame.session)
      let names = try statement.settings.map { try UpdateTableAction.columnName($0.column) }
      try source?.requireFirst(value, of: "update", frame)
      if let segmented = value.segmentedTable {
        do { try plans.subqueryResults.inRun { try update(segmented, names, frame) } } catch {
          guard try value.databaseTable?.hasFailedWrite(of: names, isAppend: false) == true else { throw error }
        }
        return try frame.session.didErase(from: value)
      }
      guard let table = value.table else {
        throw ScriptError(.type, "`update` changes a table, got \(ValueDescription.short(value))", at: self.table.span)
      }
      // The check of a null bound asks a subquery again.
      try isCompound ? plans.subqueryResults.inRun { try update(table, names, frame) } : update(table, names, frame)
    } catch { throw placed(error) }
  }

  /// What the change of some columns is to a table, and whether all are there and hold no lists. Lets go of the
  /// columns, so that they can be written in place.
  private static func kind(of names: [String], _ table: Table) throws -> (operation: TableOperation, arePlain: Bool) {
    let shape = try table.columnShape()
    let arePlain = names.allSatisfy { name in
      shape.columnIndex(name).map { !shape.columns[$0].storage.isNested } ?? false
    }
    return (operation(names, shape), arePlain)
  }

  private static func operation(_ names: [String], _ snapshot: TableSnapshot) -> TableOperation {
    names.allSatisfy { snapshot.columnIndex($0) != nil } ? .update : .addColumnByUpdate
  }

  private func update(_ table: Table, _ names: [String], _ frame: Frame) throws {
    let (operation, arePlain) = try UpdateTableAction.kind(of: names, table)
    if arePlain, !isCompound, statement.grouping == nil {
      let isDone = try plans.withKey(of: table, name: qualifier, frame) { key, count in
        try table.updateRow(operation, withKey: key, count: count) { row in
          try Table.requireNoKey(names, in: row)
          return try change(&row, nil, .none, .sameLengths, isPatched: true, frame) { _ in }
        }
      }
      if isDone == true { return }
    }
    try table.patch(operation) { snapshot in
      try Table.requireNoKey(names, in: snapshot)
      let lists: ListRule = source == nil ? .sameLengths : .refused
      let keyed = table.kind.overwrites ? table : nil
      let isPatched = source == nil && table.isPatched
      defer { if isCompound { frame.statement?.endReading() } }
      return try change(&snapshot, keyed, .all, lists, isPatched: isPatched, frame) { try table.requireUnchanged($0) }
    }
  }

  // MARK: Partitions

  private func update(_ table: any SegmentedTable, _ names: [String], _ frame: Frame) throws {
    let shape = try table.columnShape()
    let operation = UpdateTableAction.operation(names, shape)
    try table.check(operation)
    try Table.requireNoKey(names, in: shape)
    let levels = try table.partitionLevels().compactMap { shape.columnIndex($0.column) }
    let movesRows = names.contains { shape.columnIndex($0).map(levels.contains) ?? false }
    if movesRows { try table.check(.moveRows) }
    try requireRowwise(shape, frame)
    // A new column goes into every partition.
    let prunes = if case .update = operation { source == nil } else { false }
    let chooser = PartitionChooser(table, plans, frame)
    let choose = { try chooser.partitions(of: $0, name: self.qualifier, prunes: prunes) }
    frame.session.matchedRowCount = 0
    if !movesRows, let table = table as? DatabaseTable {
      return try table.edit(operation, choosing: choose) { editor in
        if prunes { try editor.narrow { try plans.narrowed($0, name: qualifier, frame) } }
        try update(editor, names, frame)
      }
    }
    let lists: ListRule = table is PartitionedTable ? .refused : .free
    try table.update(movesRows ? .moveRows : operation, choosing: choose) { snapshot in
      _ = try change(&snapshot, nil, .ofRows, lists, isPatched: false, frame) {
        try (table as? PartitionedTable)?.requireUnchanged($0, among: chooser.chosen)
      }
      return nil
    }
  }

  /// Rewrites the columns that the statement sets, in the partitions that have matching rows.
  private func update(_ editor: PartitionEditor, _ names: [String], _ frame: Frame) throws {
    let shape = editor.view.shape
    let targets = Set(names.compactMap(shape.columnIndex)).sorted()
    guard names.allSatisfy({ shape.columnIndex($0) != nil }) else {
      throw KernelError.value("the columns of the table were changed meanwhile")
    }
    func stored(_ values: [Vector], at rows: [Int]?, in columns: [Vector]) throws -> PartitionEdit {
      var snapshot = try TableSnapshot(names: targets.map { shape.names[$0] }, columns: columns)
      try checkLosses(values, rows, snapshot, frame)
      for (setting, column) in zip(statement.settings, values) { try store(column, rows, setting, .free, &snapshot) }
      return .replace(Dictionary(uniqueKeysWithValues: zip(targets, snapshot.columns)), rows: rows)
    }
    let change = StoredChange(editor, name: qualifier, plans, frame) { partition, rows, values in
      try stored(values, at: rows, in: try targets.map(partition.column))
    }
    var count = 0
    var unmatched: [Vector]?
    try change.run(isJoined: source != nil) { own, isPart in
      let rows = try source?.rows(frame, first: own) ?? own
      let (values, positions) = try computed(rows, shape, .ofRows, isPart: isPart, frame)
      count += positions?.count ?? own.rowCount
      if !isPart { unmatched = values.map { $0.slice(0, 0) } }
      return (values, positions)
    }
    frame.session.matchedRowCount = source == nil ? change.matchCount : count
    ChangeCounts.report(frame.session.matchedRowCount)
    guard change.matchCount == 0 else { return }
    // A value of a wrong type is an error also when no row gets it.
    let values = try unmatched ?? computed(SourceRows(shape, name: qualifier), shape, .ofRows, frame).0
    _ = try stored(values, at: [], in: targets.map { shape.columns[$0] })
  }

  /// - Throws: `.unsupported` for a value that looks at other rows: which ones, the partitions would say.
  private func requireRowwise(_ shape: TableSnapshot, _ frame: Frame) throws {
    guard statement.grouping == nil, source == nil else { return }
    let rows = SourceRows(shape, name: qualifier)
    let binder = QueryBinder(session: frame.session, scope: scope, columns: rows.queryColumns)
    for setting in statement.settings where ExpressionProperties(setting.value, binder).blocker != nil {
      let value = try ConditionRewrite.value(setting.value, binder)
      guard ExpressionProperties(value, binder).blocker != nil else { continue }
      // An unknown name has its own error.
      _ = try binder.bind(value)
      throw ScriptError(
        .unsupported,
        "Aggregate or order-sensitive functions are not allowed without context by clause when updating a partitioned table.",
        at: setting.value.span)
    }
  }

  /// The conditions that have not been looked at yet.
  private enum Conditions {
    case all, none
    /// All but those that choose partitions.
    case ofRows
  }

  /// Changes the columns of the snapshot.
  /// - Parameters:
  ///   - keyed: the table, when it has a key by which its rows can be found.
  ///   - isPatched: a change of some rows of plain columns may be given back instead.
  ///   - check: gets the rows that the statement matches, or nil for all.
  /// - Returns: the values of those rows, with the snapshot as it was.
  private func change(
    _ snapshot: inout TableSnapshot, _ keyed: Table?, _ conditions: Conditions, _ lists: ListRule, isPatched: Bool,
    _ frame: Frame, check: ([Int]?) throws -> Void
  ) throws -> RowPatch? {
    var own = SourceRows(snapshot, name: qualifier)
    own.keyed = keyed.map { KeyedRows(table: $0, snapshot: snapshot) }
    let (columns, positions) = try computed(try source?.rows(frame, first: own) ?? own, snapshot, conditions, frame)
    try check(positions)
    try checkLosses(columns, positions, snapshot, frame)
    frame.session.matchedRowCount = positions?.count ?? snapshot.rowCount
    if frame.recordsReads { ChangeCounts.report(frame.session.matchedRowCount) }
    let changed = positions ?? (snapshot.rowCount <= 1 ? Array(0..<snapshot.rowCount) : nil)
    if isPatched, let changed, changed.count <= max(1, snapshot.rowCount / UpdateTableAction.patchShare),
      let patch = try patch(columns, changed, snapshot)
    {
      return patch
    }
    for (setting, column) in zip(statement.settings, columns) {
      try store(column, positions, setting, lists, &snapshot)
    }
    return nil
  }

  /// Reports the values that their columns do not keep.
  private func checkLosses(_ values: [Vector], _ rows: [Int]?, _ snapshot: TableSnapshot, _ frame: Frame) throws {
    frame.willStore(at: span)
    for (setting, given) in zip(statement.settings, values) {
      guard let index = snapshot.columnIndex(try UpdateTableAction.columnName(setting.column)),
        case let column = snapshot.columns[index], given.type != column.type || given.scale != column.scale
      else { continue }
      var stored = given
      if let rows, rows.contains(-1) { stored = try given.gather(rows.indices.filter { rows[$0] >= 0 }) }
      if statement.conditions.isEmpty {
        try Loss.check(stored, replacing: column, named: snapshot.names[index])
      } else {
        try Loss.check(stored, for: column, named: snapshot.names[index], isUpdate: true)
      }
    }
  }

  /// Up to one of so many rows, writing where the columns lie takes less time than making new ones.
  private static let patchShare = 8

  /// Nil when a column is new, or its elements have no fixed place.
  private func patch(_ columns: [Vector], _ rows: [Int], _ snapshot: TableSnapshot) throws -> RowPatch? {
    var patch = RowPatch(rows: rows)
    for (setting, values) in zip(statement.settings, columns) {
      guard let place = snapshot.columnIndex(try UpdateTableAction.columnName(setting.column)),
        !snapshot.columns[place].storage.isNested
      else {
        return nil
      }
      do {
        try Table.converting(values, to: snapshot.columns[place], named: snapshot.names[place]) {
          try patch.add(values, to: place, of: snapshot)
        }
      } catch { throw ScriptError(error, at: setting.value.span) }
    }
    return patch
  }

  /// What may become of a column whose elements are lists.
  private enum ListRule {
    /// On disk.
    case free
    /// In memory: each row keeps as many elements as it has.
    case sameLengths
    /// In memory, through a join or in partitions.
    case refused

    /// - Throws: `.unsupported` for a change of lists that this does not allow.
    func check(_ values: Vector, _ column: ArrayVector, _ positions: [Int]?, _ name: String) throws {
      if case .free = self { return }
      let count = positions?.count ?? column.count
      let isAllowed: Bool
      if case .sameLengths = self {
        isAllowed =
          values.count == count
          && (0..<count).allSatisfy { place in
            let row = positions?[place] ?? place
            return column.isNull(at: row) || values.length(at: place) == column.length(at: row)
          }
      } else {
        isAllowed = count == 0
      }
      guard isAllowed else { throw KernelError.unsupported("Failed to update column: \(name)") }
    }
  }

  /// The values of each setting, and the rows of the table that they belong to; nil for all rows in order.
  /// - Parameter isPart: whether the source has only some rows of the table. No values are computed for no rows then.
  private func computed(
    _ source: SourceRows, _ snapshot: TableSnapshot, _ conditions: Conditions, isPart: Bool = false, _ frame: Frame
  ) throws -> ([Vector], [Int]?) {
    guard let grouping = statement.grouping else {
      let execution = QueryExecution(try plan(source, conditions, frame), source, frame)
      try execution.filterSource()
      try plans.changeGuard?.checkNulls(execution)
      if isPart, execution.rows.rowCount == 0 { return ([], []) }
      let columns = try zip(statement.settings, execution.plan.writtenItems).map { setting, value in
        let name = try UpdateTableAction.columnName(setting.column)
        let index = snapshot.columnIndex(name)
        let holdsLists = index.map { snapshot.columns[$0].storage == .array } ?? false
        if let index, execution.rows.rowCount > 0, let parameter = ColumnParameter(setting.value, scope) {
          let bound = try parameter.value(for: snapshot.columns[index].type, named: name, frame)
          if bound.isScalar, bound.elementType == .nanotimestamp {
            return try Vector.repeating(bound, count: execution.rows.rowCount)
          }
        }
        return try values(value, of: name, execution, isForLists: holdsLists)
      }
      return (columns, execution.rows.parts[0])
    }
    guard grouping.kind == .context else {
      throw ScriptError(.syntax, "`update` can be grouped with `context by` only", at: grouping.span)
    }
    var numbered = source
    numbered.append(RowNumberColumn.name, try RowNumberColumn.make(for: source))
    let query = QueryExecution(try plan(numbered, conditions, frame), numbered, frame)
    try plans.changeGuard?.checkNulls(before: query)
    var columns = try query.run().columns
    return (columns, try RowNumberColumn.rows(columns.removeLast()))
  }

  private func plan(_ source: SourceRows, _ conditions: Conditions, _ frame: Frame) throws -> QueryPlan {
    switch conditions {
    case .all: try plans.plan(changing: source, frame)
    case .ofRows: try plans.plan(changing: source, frame, isPartitioned: true)
    case .none: try plans.plan(for: source, frame.session).ofFilteredRows
    }
  }

  /// - Parameter isForLists: the elements of the column are lists, so that a plain vector that no column has a part in
  ///   is one of them.
  private func values(
    _ expression: PlannedExpression, of column: String, _ execution: QueryExecution, isForLists: Bool
  ) throws -> Vector {
    let bound = try expression.bound(execution)
    let value = try execution.evaluate(bound)
    let count = execution.rows.rowCount
    switch try ItemValue.content(value, expression.span) {
    case .vector(let vector) where isForLists && !vector.storage.isNested && bound.columns.isEmpty:
      return try ArrayVector(offsets: [0, vector.count], values: vector.sharingHeader()).gather(
        [Int](repeating: 0, count: count))
    case .vector(let vector) where vector.count == count: return vector
    case .vector(let vector) where vector.count != 1:
      throw ScriptError(
        .shape, "the column `\(column)` gets \(vector.count) values for \(count) rows", at: expression.span)
    case .vector(let single), .scalar(let single): return try single.repeatedRuns([0, count])
    }
  }

  private func store(
    _ values: Vector, _ positions: [Int]?, _ setting: UpdateStatement.Setting, _ lists: ListRule,
    _ snapshot: inout TableSnapshot
  ) throws {
    let name = try UpdateTableAction.columnName(setting.column)
    do {
      guard let index = snapshot.columnIndex(name) else {
        guard values.type != .void else { throw KernelError.type("Not allowed to create void vector") }
        let type = values.type
        let added =
          try positions.map { try UpdateTableAction.nulls(values, type, snapshot.rowCount).replacing($0, with: values) }
          ?? values.sharingHeader()
        snapshot.names.append(name)
        snapshot.columns.append(added)
        return
      }
      let column = snapshot.columns[index]
      if let column = column as? ArrayVector { try lists.check(values, column, positions, snapshot.names[index]) }
      let hint = positions == nil ? "`replaceColumn!(t, name, values)` gives a column another type" : nil
      snapshot.columns[index] = try Table.converting(values, to: column, named: snapshot.names[index], hint: hint) {
        try UpdateTableAction.updated(column, values, positions)
      }
    } catch { throw ScriptError(error, at: setting.value.span) }
  }

  private static func nulls(_ values: Vector, _ type: ElementType, _ count: Int) throws -> Vector {
    try values.storage == .array
      ? values.gather([Int](repeating: -1, count: count)) : Vector.nulls(type, count: count, scale: values.scale)
  }

  private static func updated(_ column: Vector, _ values: Vector, _ positions: [Int]?) throws -> Vector {
    guard let positions else {
      if column.storage == values.storage, column.type == values.type, column.scale == values.scale {
        return values.sharingHeader()
      }
      let converted = try column.emptyLike(capacity: values.count)
      try converted.append(contentsOf: values)
      return converted
    }
    // In a join a row can be met more than once: the last value stays.
    guard namesEachOnce(positions, below: column.count) else {
      var last: [Int: Int] = [:]
      for (place, position) in positions.enumerated() where position >= 0 { last[position] = place }
      let rows = last.keys.sorted()
      return try column.replacing(rows, with: try values.gather(rows.compactMap { last[$0] }))
    }
    guard positions.contains(-1) else { return try column.replacing(positions, with: values) }
    let kept = positions.indices.filter { positions[$0] >= 0 }
    return try column.replacing(kept.map { positions[$0] }, with: try values.gather(kept))
  }

  /// Whether no row is there twice; -1 may be.
  private static func namesEachOnce(_ rows: [Int], below rowCount: Int) -> Bool {
    var isNamed = [Bool](repeating: false, count: rowCount)
    for row in rows where row >= 0 {
      if isNamed[row] { return false }
      isNamed[row] = true
    }
    return true
  }

  static func columnName(_ expression: Expression) throws -> String {
    switch expression.kind {
    case .name(let name): return name.text
    case .quotedColumn(let name): return name
    case .member(_, .name(let name)): return name.text
    case .member(_, .string(let name)): return name
    case .constant(.string(let literal)): return literal.text
    default: throw ScriptError(.syntax, "a column's name is expected", at: expression.span)
    }
  }
}

extension Vector {
  /// How many elements the list in a row has; one for a row that is no list.
  fileprivate func length(at row: Int) -> Int {
    if let lists = self as? ArrayVector { return lists.offsets[row + 1] - lists.offsets[row] }
    return storage == .any ? cell(at: row).vector?.count ?? 1 : 1
  }
}
