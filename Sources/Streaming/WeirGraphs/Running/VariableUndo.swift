import WeirHost
import WeirRuntime
import WeirTables

/// Takes back the changes that a failed call has made to the variables of its graph, because the rows of its batch are
/// then passed to the function again, one by one.
///
///     try undo.attempt { try callTheFunction() }
///
/// From its first use of a shared variable, a call keeps the other steps from them, so that it takes back nothing else.
/// Saving a value copies nothing: a column is copied when the call first changes it.
final class VariableUndo {
  private enum Saved {
    case dictionary(keys: Vector, values: Vector, isOrdered: Bool)
    case table(TableSnapshot, TableKind)
    case other(EmbeddedValue)
  }

  private static let current: TaskLocal<VariableUndo> = TaskLocal<VariableUndo>()

  private let variables: GraphVariables
  private var saved: [String: Saved] = [:]
  /// The tables inside the saved values, which a copy of a dictionary or tuple shares, and their rows.
  private var innerTables: [(table: Table, rows: TableSnapshot)] = []
  private var isLocked: Bool = false

  init(_ variables: GraphVariables) { self.variables = variables }

  func attempt(_ body: () throws -> Void) throws {
    defer {
      if !saved.isEmpty { saved = [:] }
      if !innerTables.isEmpty { innerTables = [] }
      if exchange(&isLocked, with: false) { variables.callLock.release() }
    }
    do { try Self.current.withValue(self, body) } catch {
      for (name, value) in saved { variables.set(name, try Self.restored(value)) }
      for (table, rows) in innerTables { try Self.restore(table, to: rows) }
      throw error
    }
  }

  /// Called before a function gets a variable.
  /// - Parameter isShared: false for the own variable of an engine.
  static func willUse(_ name: String, of variables: GraphVariables, isShared: Bool) throws {
    guard let undo = current.value, undo.variables === variables else { return }
    if isShared, !variables.callLock.isHeldByThisTask {
      try variables.callLock.take(waits: true)
      undo.isLocked = true
    }
    guard undo.saved[name] == nil else { return }
    let value: EmbeddedValue = try variables.value(name)
    if let entries = value.cell.dictionary {
      undo.saved[name] = .dictionary(keys: try entries.keys, values: try entries.values, isOrdered: entries.isOrdered)
    } else if let table = value.cell.table {
      var rows: TableSnapshot = table.snapshot
      rows.columns = rows.columns.map { $0.sharingHeader() }
      undo.saved[name] = .table(rows, table.kind)
    } else {
      undo.saved[name] = .other(EmbeddedValue(value.cell.copiedForAssignment()))
    }
    try undo.saveTables(in: value.cell)
  }

  /// A table that is shared with other sessions, or is on disk, is no part of a variable.
  @inline(never)
  private func saveTables(in value: borrowing Cell) throws {
    let members: Vector? = try value.dictionary?.values
    guard let parts = members ?? value.vector, parts.storage == .any else { return }
    try ValueWalk.check()
    for index in 0..<parts.count {
      let part: Cell = parts.cell(at: index)
      guard let table = part.table else {
        try saveTables(in: part)
        continue
      }
      if !table.isShared, !table.kind.isStream, !table.isOnDisk { innerTables.append((table, table.snapshot)) }
    }
  }

  private static func restore(_ table: Table, to rows: TableSnapshot) throws {
    let present: TableSnapshot = table.snapshot
    let isUnchanged: Bool = present.rowCount == rows.rowCount && present.columns.elementsEqual(rows.columns, by: ===)
    guard !isUnchanged, present.names == rows.names else { return }
    try table.removeAllRows()
    _ = try table.append(rows.columns.map { $0.sharingHeader() })
  }

  private static func restored(_ saved: Saved) throws -> EmbeddedValue {
    switch saved {
    case .dictionary(let keys, let values, let isOrdered):
      return EmbeddedValue(
        .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: isOrdered, isSynchronized: true)))
    case .table(let rows, let kind):
      let copy: TableSnapshot = try TableSnapshot(names: rows.names, columns: rows.columns)
      return EmbeddedValue(.table(Table(copy, kind: kind, key: rows.key)))
    case .other(let value): return value
    }
  }
}
