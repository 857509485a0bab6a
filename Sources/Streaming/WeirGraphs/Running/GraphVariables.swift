import Synchronization
import WeirAdmin
import WeirHost
import WeirRuntime
import WeirTables

/// The shared variables of a running graph, which its functions get from `orcaObj`.
final class GraphVariables: Sendable {
  /// The variables of the graph whose function the task runs.
  static let current: TaskLocal<GraphVariables> = TaskLocal<GraphVariables>()

  private let values: Mutex<[String: EmbeddedValue]> = Mutex([:])
  /// See `VariableUndo`.
  let callLock: TableLock = TableLock(guardsData: false)

  var isEmpty: Bool { values.withLock { $0.isEmpty } }

  /// The types of a declared variable, and the columns of a table.
  static func layout(of value: EmbeddedValue) -> [String] {
    if let dictionary = value.cell.dictionary { return [dictionary.keyType.name, dictionary.valueType.name] }
    guard let rows = value.cell.table?.memorySnapshot else { return [] }
    return rows.names + rows.columns.map(Table.typeName) + (rows.key?.columns ?? [])
  }

  /// Adds a copy of a value.
  func declare(_ name: String, _ value: EmbeddedValue, in session: SessionContext) throws {
    var own: EmbeddedValue = value
    if let table = value.cell.table {
      let rows: TableSnapshot = table.snapshot
      let copy: TableSnapshot = try TableSnapshot(names: rows.names, columns: rows.columns.map { $0.sharingHeader() })
      own = EmbeddedValue(.table(Table(copy, kind: table.kind, key: rows.key)))
    }
    try set(name, stored: try JobValue.encode(own.cell, in: session, isLimited: false), in: session)
  }

  func value(_ name: String) throws -> EmbeddedValue {
    guard let value = values.withLock({ $0[name] }) else {
      throw KernelError(
        .name, "the stream graph has no variable '\(name)'",
        hint: "declare it with `sharedDict`, `sharedTable` or `sharedKeyedTable`")
    }
    return value
  }

  func has(_ name: String) -> Bool { values.withLock { $0[name] != nil } }

  /// A copy of a variable, which the graph does not change.
  func copy(of name: String, in session: SessionContext) throws -> Cell {
    let bytes: [UInt8] = try JobValue.encode(try value(name).cell, in: session, isLimited: false)
    return try JobValue(bytes, in: name, isJob: false).counterpart(in: session)
  }

  func set(_ name: String, _ value: EmbeddedValue) {
    value.cell.dictionary?.beginSharing()
    value.cell.table?.isShared = true
    value.cell.allowConcurrentUse()
    values.withLock { $0[name] = value }
  }

  private func set(_ name: String, stored: [UInt8], in session: SessionContext) throws {
    let value: Cell = try JobValue(stored, in: name, isJob: false).counterpart(in: session)
    guard let given = value.dictionary else { return set(name, EmbeddedValue(value.copy())) }
    // An assignment would copy any other dictionary.
    let shared: DictionaryObject = try DictionaryObject(
      keys: given.keys, values: given.values, isOrdered: given.isOrdered, isSynchronized: true)
    set(name, EmbeddedValue(.dictionary(shared)))
  }

  /// The names, and then a CHAR vector with the bytes of each value.
  func encode(in session: SessionContext) throws -> [Vector] {
    let all: [String: EmbeddedValue] = values.withLock { $0 }
    let names: [String] = all.keys.sorted()
    var columns: [Vector] = [try StringVector(names)]
    for value in names.compactMap({ all[$0] }) {
      let bytes: [UInt8] = try JobValue.encode(value.cell, in: session, isLimited: false)
      let column: FixedVector = try FixedVector(.char, count: bytes.count, scale: 0)
      column.raw.copyMemory(from: bytes, byteCount: bytes.count)
      columns.append(column)
    }
    return columns
  }

  /// Restores those variables that the graph still declares.
  func decode(_ columns: [Vector], in session: SessionContext) throws {
    for (name, column) in zip(try columns.first?.literals() ?? [], columns.dropFirst()) {
      guard let bytes = column as? FixedVector, bytes.type == .char else {
        throw KernelError(.io, "the checkpoint has no value of the variable '\(name)'")
      }
      guard has(name) else { continue }
      try set(name, stored: Array(UnsafeRawBufferPointer(start: bytes.raw, count: bytes.count)), in: session)
    }
  }
}
