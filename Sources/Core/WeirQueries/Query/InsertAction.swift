import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// `insert into t [(columns)] values …`, `insert into t select …` and `insert into t u`.
final class InsertAction: Action {
  let table: Node
  let columns: [String]
  /// The groups of values as written, or a query.
  let values: [[Node?]]
  /// The parameters among `values`; empty without any.
  private let parameters: [[ColumnParameter?]]
  let query: Node?
  /// The only group, where it has a value for each column; empty for the other forms.
  private let row: [Node?]
  /// The names of the variables and columns in the first group.
  var valueNames: [String]?
  /// The table that `valueNames` were last checked for.
  private var checkedTable: ObjectIdentifier?
  /// Whether the values have several subqueries.
  var isCompound = false

  init(
    table: Node, columns: [String], values: [[Node?]], parameters: [[ColumnParameter?]] = [], query: Node?,
    span: SourceSpan
  ) {
    self.parameters = parameters
    self.table = table
    self.columns = columns
    self.values = values
    self.query = query
    row = query == nil && columns.isEmpty && values.count == 1 && values[0].count > 1 ? values[0] : []
    (query as? any SpillingNode)?.allowSpilledResult()
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try self.table.eval(frame)
    guard let table = value.rowTarget else {
      throw ScriptError(.type, "rows go into a table, got \(ValueDescription.short(value))", at: self.table.span)
    }
    do {
      if valueNames != nil, checkedTable != ObjectIdentifier(table) { try checkOrderOfValues(table, frame) }
      // Rows that replace others of their key are not new.
      let inserted = try frame.running(at: span) {
        row.isEmpty || isCompound ? try insertOtherForm(frame, table) : try insertRow(frame, table)
      }
      frame.state.pointee.session._withUnsafeGuaranteedRef { $0.matchedRowCount = inserted }
    } catch {
      guard try value.databaseTable?.hasFailedWrite(of: columns, isAppend: true) == true else { throw placed(error) }
    }
    return .normal
  }

  @inline(never)
  private func insertOtherForm(_ frame: Frame, _ table: any RowTarget) throws -> Int {
    if let query {
      let value = try query.eval(frame)
      try checkOrder(of: value, table, frame)
      frame.willStore(at: span)
      if let parts = try value.tableParts() {
        return try parts.append(to: table, in: frame.session) { try prepared($0, table) }
      }
      return try insert(try QuerySource.snapshot(value, at: query.span).columns, table)
    }
    if values.count > 1 {
      let rows = try frame.inStatement(if: isCompound) { try rowGroups(frame, table) }
      frame.willStore(at: span)
      return try insert(rows, table)
    }
    let given = try frame.inStatement(if: isCompound) { try group(frame, table) }
    frame.willStore(at: span)
    return try table.appendValues(try completed(given, table))
  }

  /// Checks that the columns of a table are in the order of those that they go into.
  private func checkOrder(of rows: borrowing Cell, _ table: any RowTarget, _ frame: Frame) throws {
    if let names = rows.namesOfRows { try checkOrder(of: names, table, frame) }
  }

  @inline(never)
  private func checkOrderOfValues(_ table: any RowTarget, _ frame: Frame) throws {
    if let names = valueNames { try checkOrder(of: names, table, frame) }
    checkedTable = ObjectIdentifier(table)
  }

  private func checkOrder(of names: [String], _ table: any RowTarget, _ frame: Frame) throws {
    guard columns.isEmpty else { return try frame.session.checkColumnOrder(names, into: columns, at: span) }
    try frame.session.checkColumnOrder(names, into: table, at: span)
  }

  /// - Returns: how many rows came in.
  private func insert(_ rows: [Vector], _ table: any RowTarget) throws -> Int {
    try table.append(try prepared(rows, table))
  }

  private func prepared(_ rows: [Vector], _ table: any RowTarget) throws -> [Vector] {
    let columns = try arranged(rows, table) { type, scale in
      try Vector.nulls(type, count: rows.first?.count ?? 0, scale: scale)
    }
    return try table.columnShape().readingMoments(columns)
  }

  /// Inserts one group with a value for each column. The values lie on the stack: loops insert rows one by one.
  @inline(__always)
  private func insertRow(_ frame: Frame, _ table: any RowTarget) throws -> Int {
    let cells = try frame.state.pointee.push(row.count)
    var count = 0
    defer {
      for index in 0..<count { _ = (cells + index).move() }
      frame.state.pointee.pop(to: cells)
    }
    while count < row.count {
      let node = row.withUnsafeBufferPointer { $0[count].map(Unmanaged.passUnretained) }
      let value = try node?._withUnsafeGuaranteedRef { try $0.eval(frame).intoRaw() }
      (cells + count).initialize(to: Cell(owning: value ?? Cell.void.intoRaw()))
      count += 1
    }
    frame.willStore(at: span)
    return try table.appendRow(cells, count: count) ?? insert(cells, count: count, frame, table)
  }

  /// Inserts values that are vectors, or need a conversion.
  @inline(never)
  private func insert(_ cells: UnsafePointer<Cell>, count: Int, _ frame: Frame, _ table: any RowTarget) throws -> Int {
    let (all, targets) = (AnyVector(capacity: count), try self.targets(in: table))
    for index in 0..<count { all.push(try bound(0, index, targets, frame) ?? cells[index].copy()) }
    return try table.appendColumns(of: all)
  }

  /// The name and type of the column for each value of a group; empty without parameters.
  private func targets(in table: any RowTarget) throws -> [(name: String, type: ElementType)?] {
    guard !parameters.isEmpty else { return [] }
    let shape = try table.columnShape()
    if columns.isEmpty { return shape.names.indices.map { (shape.names[$0], shape.columns[$0].type) } }
    return columns.map { name in shape.columnIndex(name).map { (shape.names[$0], shape.columns[$0].type) } }
  }

  /// The value of a parameter for its column; nil for any other value.
  private func bound(
    _ group: Int, _ index: Int, _ targets: [(name: String, type: ElementType)?], _ frame: Frame
  ) throws -> Cell? {
    guard index < targets.count, let target = targets[index], let parameter = parameters[group][index] else {
      return nil
    }
    return try parameter.value(for: target.type, named: target.name, frame)
  }

  /// One value of a group.
  private func member(
    _ group: Int, _ index: Int, _ targets: [(name: String, type: ElementType)?], _ frame: Frame
  ) throws -> Cell {
    if let value = try bound(group, index, targets, frame) { return value }
    return try values[group][index]?.eval(frame) ?? .void
  }

  /// Several groups in parentheses are rows.
  private func rowGroups(_ frame: Frame, _ table: any RowTarget) throws -> [Vector] {
    var columns: [AnyVector] = []
    let targets = try self.targets(in: table)
    for (number, group) in values.enumerated() {
      if columns.isEmpty { columns = group.map { _ in AnyVector(capacity: values.count) } }
      guard group.count == columns.count else {
        throw KernelError.shape("a row of \(group.count) values follows a row of \(columns.count)")
      }
      for index in group.indices { columns[index].push(try member(number, index, targets, frame)) }
    }
    return try columns.map { try ResultAssembly.collapsed($0) }
  }

  /// The values of one group; a single tuple stands for all of them.
  private func group(_ frame: Frame, _ table: any RowTarget) throws -> AnyVector {
    let group = values[0]
    let targets = try self.targets(in: table)
    if group.count == 1, group[0] != nil {
      let value = try member(0, 0, targets, frame)
      try checkOrder(of: value, table, frame)
      if let table = value.table { return AnyVector(vectors: try table.snapshotForQuery().columns) }
      if let tuple = value.tuple { return tuple }
      let one = AnyVector(capacity: 1)
      one.push(value)
      return one
    }
    let all = AnyVector(capacity: group.count)
    for index in group.indices { all.push(try member(0, index, targets, frame)) }
    return all
  }

  /// Completes a group of values: a value for each column of the table, null for columns that the statement does not
  /// name. Releases the table's columns before the change, so that they can be written in place.
  private func completed(_ group: AnyVector, _ table: any RowTarget) throws -> AnyVector {
    guard !columns.isEmpty else { return group }
    let snapshot = try table.columnShape()
    guard columns.count == group.count else {
      throw KernelError.shape("\(columns.count) columns are named, \(group.count) values are given")
    }
    let all = AnyVector(capacity: snapshot.names.count)
    let places = try places(in: snapshot)
    for index in snapshot.names.indices where places[index] != nil || !snapshot.isStamped(index) {
      all.push(
        places[index].map { group.cell(at: $0) }
          ?? .null(snapshot.columns[index].type, scale: snapshot.columns[index].scale))
    }
    return all
  }

  /// For each column of the table the place of its values in the statement.
  private func places(in snapshot: TableSnapshot) throws -> [Int?] {
    var places: [Int?] = snapshot.names.map { _ in nil }
    for (place, name) in columns.enumerated() {
      guard let index = snapshot.existingColumnIndex(name) else {
        throw KernelError(
          .name, "there is no column `\(name)`", hint: Suggestion.hint(forColumn: name, among: snapshot.names))
      }
      guard places[index] == nil else { throw KernelError(.name, "the column `\(name)` is named twice") }
      places[index] = place
    }
    return places
  }

  /// Arranges columns in the order of the table; missing ones are null.
  private func arranged(
    _ rows: [Vector], _ table: any RowTarget, nulls: (ElementType, Int) throws -> Vector
  ) throws -> [Vector] {
    guard !columns.isEmpty else { return rows }
    let snapshot = try table.columnShape()
    guard columns.count == rows.count else {
      throw KernelError.shape("\(columns.count) columns are named, \(rows.count) values are given")
    }
    let places = try places(in: snapshot)
    return try snapshot.columns.indices.filter { places[$0] != nil || !snapshot.isStamped($0) }.map { index in
      try places[index].map { rows[$0] } ?? nulls(snapshot.columns[index].type, snapshot.columns[index].scale)
    }
  }
}
