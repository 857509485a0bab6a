import Synchronization
import WeirHost
import WeirTables

/// The values of a result that SQLite's ODBC driver changes: it rounds doubles to 15 digits, and ends a string at a
/// zero byte. SQLite's trace callback sees each row before the driver does.
///
///     let exact = try SQLiteValues { try connect() }
///     try exact.restore(row: 0, in: batch)
///
/// A driver with its own copy of SQLite calls nothing here, so its values stay as they are.
final class SQLiteValues {
  private typealias Handle = UnsafeMutableRawPointer?
  private typealias Trace = @convention(c) (UInt32, Handle, Handle, Handle) -> Int32
  private typealias Extension = @convention(c) (Handle, Handle, Handle) -> Int32

  private final class Library: Sendable {
    let addExtension, removeExtension: @convention(c) (Extension) -> Int32
    let trace: @convention(c) (Handle, UInt32, Trace, Handle) -> Int32
    let sql, text: @convention(c) (Handle) -> Handle
    let columnCount, type, byteCount: @convention(c) (Handle) -> Int32
    let value: @convention(c) (Handle, Int32) -> Handle
    let number: @convention(c) (Handle) -> Double

    init() throws {
      let load: SystemLibrary = try SystemLibrary(
        ["libsqlite3.so.0"], variable: nil, package: "libsqlite3-0", prefix: "sqlite3_")
      addExtension = try load("auto_extension")
      removeExtension = try load("cancel_auto_extension")
      trace = try load("trace_v2")
      sql = try load("sql")
      text = try load("value_text")
      columnCount = try load("data_count")
      type = try load("value_type")
      byteCount = try load("value_bytes")
      value = try load("column_value")
      number = try load("value_double")
    }
  }

  private struct Value {
    let row: Int
    let column: Int
    var number: Double = 0
    /// Nil for a number.
    var string: [UInt8]?
  }

  private let library: Library
  /// The running statement of the driver. Virtual tables run further ones within it.
  private var statement: Handle = nil
  private var rowCount: Int = 0
  private var values: [Value] = []
  private var restoredCount: Int = 0

  /// ODBC hides SQLite's connection, but SQLite passes each new one to its automatic extensions.
  private static let opening: TaskLocal<SQLiteValues> = TaskLocal()
  private static let openingCount: Mutex<Int> = Mutex(0)

  /// - Parameter connect: opens the connection, which must be closed before this object ends.
  /// - Returns: nil on a system without the library, where the driver must have its own copy.
  init?(_ connect: () throws -> Void) throws {
    do { library = try Library() } catch let error as KernelError where error.cause == .missingLibrary {
      try connect()
      return nil
    }
    let attach: Extension = { connection, _, _ in SQLiteValues.opening.value?.attach(to: connection) ?? 0 }
    Self.openingCount.withLock { [library] count in
      count += 1
      _ = library.addExtension(attach)
    }
    defer {
      Self.openingCount.withLock { [library] count in
        count -= 1
        if count == 0 { _ = library.removeExtension(attach) }
      }
    }
    try Self.opening.withValue(self, connect)
  }

  private func attach(to connection: Handle) -> Int32 {
    let callback: Trace = { event, context, statement, text in
      guard let context else { return 0 }
      let exact: SQLiteValues = Unmanaged<SQLiteValues>.fromOpaque(context).takeUnretainedValue()
      if event == 1 { exact.begin(statement, text: text) } else if statement == exact.statement { exact.addRow() }
      return 0
    }
    // `SQLITE_TRACE_STMT` and `SQLITE_TRACE_ROW`
    return library.trace(connection, 1 | 4, callback, Unmanaged.passUnretained(self).toOpaque())
  }

  /// - Parameter text: a comment instead of the statement's own text, for a trigger or an inner statement.
  private func begin(_ started: Handle, text: Handle) {
    guard text == library.sql(started) else { return }
    statement = started
    rowCount = 0
    values = []
    restoredCount = 0
  }

  private func addRow() {
    let row: Int = rowCount
    let statement: Handle = self.statement
    rowCount += 1
    for column in 0..<library.columnCount(statement) {
      let value: Handle = library.value(statement, column)
      switch library.type(value) {
      // `SQLITE_FLOAT`
      case 2:
        let number: Double = library.number(value)
        // Most numbers have few decimal places, and then at most 15 digits.
        let millionths: Double = (number * 1e6).rounded()
        if abs(millionths) < 1e15, millionths / 1e6 == number { continue }
        values.append(Value(row: row, column: Int(column), number: number))
      // `SQLITE_TEXT`
      case 3:
        guard let start = library.text(value)?.assumingMemoryBound(to: UInt8.self) else { continue }
        let bytes: TextBytes = TextBytes(start: start, count: Int(library.byteCount(value)))
        if bytes.contains(0) { values.append(Value(row: row, column: Int(column), string: Array(bytes))) }
      default: continue
      }
    }
  }

  /// Replaces the changed values in the last row of a batch.
  /// - Parameter row: its position in the result.
  func restore(row: Int, in batch: ForeignBatch) throws {
    guard !values.isEmpty else { return }
    while restoredCount < values.count, case let value = values[restoredCount], value.row <= row {
      restoredCount += 1
      guard value.row == row, value.column < batch.columns.count,
        let bytes = Self.bytes(
          of: value, for: batch.columns[value.column], batch.values[value.column][batch.rowCount - 1])
      else { continue }
      batch.values[value.column].removeLast()
      try batch.values[value.column].append(bytes, count: bytes.count)
    }
    guard restoredCount == values.count else { return }
    values.removeAll(keepingCapacity: true)
    restoredCount = 0
  }

  /// The bytes that replace those of the driver; nil to keep them.
  private static func bytes(of value: Value, for column: ForeignColumn, _ given: TextBytes) -> [UInt8]? {
    if let string = value.string { return column.type.isLiteral && string.starts(with: given) ? string : nil }
    // A column with fewer decimal places takes 0.1 + 0.2 as 0.3, without a warning.
    let keepsAll: Bool = column.widens || column.type == .double || column.type.isLiteral
    let number: Double = value.number
    guard keepsAll || number == number.rounded(), column.layout == .text, number.isFinite,
      let rounded = Double(String(decoding: given, as: UTF8.self)), rounded != number,
      abs(rounded - number) <= abs(number) / 1e13 || rounded.isInfinite
    else { return nil }
    return Array("\(number)".utf8)
  }
}
