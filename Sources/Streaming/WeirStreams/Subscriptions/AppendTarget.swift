import WeirRuntime
import WeirTables

/// The table or engine that a handler appends to, resolved once for the columns of its messages: that of `handler=x`,
/// `append!{x}`, `tableInsert{x}`, `appendMsg{x}` and `appendForJoin{x, side}`.
final class AppendTarget {
  private enum Receiver {
    /// - Parameter input: the side of a join.
    case engine(StreamEngine, input: Int?)
    /// The handler owns it. A further reference would hide that nobody else can read it.
    case table(Unmanaged<Table>)
  }

  private let receiver: Receiver
  let columnCount: Int
  /// The columns of a table when their order was checked.
  private var names: [String] = []
  /// Whether a single row goes as scalars.
  private let takesScalars: Bool
  private let values: ArgumentSlab

  /// - Parameters:
  ///   - side: the input of a join engine.
  ///   - columns: of a message that the target has taken.
  /// - Returns: nil for any other target.
  init?(_ target: borrowing Cell, side: Int?, for columns: [Vector]) {
    columnCount = columns.count
    values = ArgumentSlab(count: columns.count)
    if let engine = target.fedEngine {
      let input: Int? = side ?? (target.object as? EngineInput)?.index
      receiver = .engine(engine, input: input)
      takesScalars = engine.takesRows(like: columns, input: input)
    } else if let table = target.table {
      receiver = .table(.passUnretained(table))
      names = table.columnNames
      takesScalars = !columns.contains { $0.storage.isNested }
    } else {
      return nil
    }
  }

  /// The target of a built-in with fixed arguments; nil for any other function.
  convenience init?(of handler: PartialFunction, for columns: [Vector], _ options: SubscriptionOptions) {
    let fixed: [EmbeddedValue] = handler.boundValues()
    let side: Int?
    switch (handler.target.name, fixed.count, options.needsOffset) {
    case ("append!", 1, false), ("tableInsert", 1, false), ("appendMsg", 1, true): side = nil
    case ("appendForJoin", 2, false) where fixed[1].cell.isScalar && fixed[1].cell.elementType.isIntegerLike:
      side = fixed[1].cell.rawInteger == 0 ? 1 : 0
    default: return nil
    }
    // The columns of a tuple are converted by other rules than those of a table.
    let shape: TableSnapshot? = try? fixed[0].cell.fedShape(side: side ?? 0)
    guard options.messageAsTable || shape?.columns.elementsEqual(columns, by: { $0.scalarTag == $1.scalarTag }) == true
    else { return nil }
    self.init(fixed[0].cell, side: side, for: columns)
  }

  /// Whether the columns of a table have been renamed or reordered since.
  var isOutdated: Bool {
    if case .table(let table) = receiver { table.takeUnretainedValue().columnNames != names } else { false }
  }

  var isEngine: Bool { if case .engine = receiver { true } else { false } }

  var route: HandlerRoute {
    switch receiver {
    case .engine(let engine, let input): HandlerRoute(to: engine, input: input ?? 0, columnCount: columnCount)
    case .table(let table): HandlerRoute(to: table.takeUnretainedValue(), columnCount: columnCount)
    }
  }

  /// - Parameter message: the id that an engine gets.
  func append(_ rows: WaitingRows, of source: Table, message: MessageID?) throws {
    let isRow: Bool = takesScalars && rows.rowCount == 1
    if isRow { read(rows, of: source) }
    switch receiver {
    case .engine(let engine, let input):
      if isRow, try engine.append(row: values.cells, input: input ?? 0, message: message) { return }
      _ = try engine.append(rows.block(of: source).columns, input: input ?? 0, message: message)
    case .table(let reference):
      let table: Table = reference.takeUnretainedValue()
      if isRow, try table.appendRow(values.cells, count: columnCount) != nil { return }
      try table.append(rows.block(of: source).columns)
    }
  }

  private func read(_ row: WaitingRows, of source: Table) {
    switch row.source {
    case .table(let added): source.read(added, into: values.cells)
    case .block(let block): for index in 0..<columnCount { values.cells[index] = block.columns[index].cell(at: 0) }
    }
  }
}

extension Cell {
  fileprivate func fedShape(side: Int) throws -> TableSnapshot? {
    guard let engine, engine.engineKind.isJoin else { return try rowTarget?.columnShape() }
    return engine.shape(ofInput: side)
  }
}
