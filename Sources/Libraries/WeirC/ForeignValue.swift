import CWeir
import Synchronization
import Weir
import WeirBuiltins
import WeirQueries
import WeirRuntime
import WeirTables

/// The identity of a session, which does not keep the session.
final class ForeignOrigin: Sendable {}

/// A `weir_value`: a snapshot that any thread may read.
final class ForeignValue: ForeignObject, @unchecked Sendable {
  // Unchecked: nothing writes to the value, since scripts get copies of it.
  let value: Value
  /// The only session that may use the value, because it holds code or a handle; nil for plain data.
  let origin: ForeignOrigin?
  private let texts = Mutex<(type: ForeignText?, text: ForeignText?)>((nil, nil))

  /// The rows of a `WEIR_SPILLED_TABLE`, whose `value` has only the names and types.
  let spilled: SpilledTable?

  convenience init(_ result: SpilledResult) throws {
    let rows: SpilledTable = try result.detached()
    let shape = TableSnapshot(differentNames: result.names, columns: try rows.columns(0..<0))
    self.init(Value(.table(Table(shape))), spilled: rows)
  }

  init(_ value: Value, from origin: ForeignOrigin? = nil, spilled: SpilledTable? = nil) {
    self.spilled = spilled
    let content = value.content
    // A stream table stays one object in scripts, so they would write to this one.
    if let table = content.table, table.kind.isStream || table.kind == .multiVersion {
      let rows = table.snapshot
      self.value = Value(.table(Table(TableSnapshot(differentNames: rows.names, columns: rows.columns))))
    } else {
      self.value = Value(content.copy(), exactForm: value.exactForm)
    }
    self.origin = SendableValue.isPlain(content) ? nil : origin
  }

  static func required(_ pointer: OpaquePointer?) throws -> ForeignValue { try WeirC.required(of(pointer), "value") }

  static func all(_ pointers: UnsafePointer<OpaquePointer?>?, count: Int) throws -> [ForeignValue] {
    try (0..<max(count, 0)).map { try required(pointers?[$0]) }
  }

  /// - Throws: `.value` for code or a handle of another session.
  func value(for session: ForeignOrigin) throws -> Value {
    guard origin == nil || origin === session else {
      throw KernelError.value("a function, code or handle can be used only in the session that it came from")
    }
    return try whole()
  }

  /// - Throws: `.value` for a spilled table.
  func whole() throws -> Value {
    guard spilled == nil else {
      throw KernelError.value("the table does not fit into memory; read it in batches or slices")
    }
    return value
  }

  var count: Int { spilled?.rowCount ?? value.count }

  /// At most `count` rows or elements. A negative number is a `size_t` beyond all rows.
  func slice(_ start: Int, _ count: Int) throws -> Value {
    let start: Int = start < 0 ? self.count : min(start, self.count)
    let count: Int = min(count < 0 ? .max : count, self.count - start)
    if let vector = value.content.vector { return Value(.vector(vector.slice(start, count))) }
    guard let table = value.content.table?.snapshot else {
      throw KernelError.type("a table or a vector is expected, got a \(value.form)")
    }
    let columns: [Vector] = try spilled?.columns(start..<start + count) ?? table.columns.map { $0.slice(start, count) }
    return Value(.table(Table(TableSnapshot(differentNames: table.names, columns: columns))))
  }

  var form: weir_form {
    switch value.form {
    case .scalar: WEIR_SCALAR
    case .vector: value.content.tuple == nil ? WEIR_VECTOR : WEIR_TUPLE
    case .pair: WEIR_PAIR
    case .matrix: WEIR_MATRIX
    case .set: WEIR_SET
    case .dictionary: WEIR_DICTIONARY
    case .table: spilled == nil ? WEIR_TABLE : WEIR_SPILLED_TABLE
    case .other: value.content.isChart ? WEIR_CHART : WEIR_OTHER
    }
  }

  var typeName: ForeignText {
    texts.withLock { texts in
      let cell = value.form == .other ? value.inspected : value.content
      let scale = cell.elementType.isDecimal ? "(\(cell.scale))" : ""
      let name = texts.type ?? ForeignText(cell.vector.map(TypeDesignator.name) ?? cell.elementType.name + scale)
      texts.type = name
      return name
    }
  }

  var text: ForeignText {
    texts.withLock { texts in
      let text = texts.text ?? ForeignText(value.text ?? value.description)
      texts.text = text
      return text
    }
  }

  /// Runs the body of a C function that gives a value.
  static func give(
    _ result: UnsafeMutablePointer<OpaquePointer?>?, _ session: ForeignSession? = nil,
    _ body: () throws -> ForeignValue?
  ) -> Int32 {
    result?.pointee = nil
    return ForeignError.status(session) {
      let value = try body()
      result?.pointee = value?.retained()
    }
  }
}
