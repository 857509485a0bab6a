import CWeir
import Synchronization
import Weir
import WeirBuiltins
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

  init(_ value: Value, from origin: ForeignOrigin? = nil) {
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
    return value
  }

  var form: weir_form {
    switch value.form {
    case .scalar: WEIR_SCALAR
    case .vector: value.content.tuple == nil ? WEIR_VECTOR : WEIR_TUPLE
    case .pair: WEIR_PAIR
    case .matrix: WEIR_MATRIX
    case .set: WEIR_SET
    case .dictionary: WEIR_DICTIONARY
    case .table: WEIR_TABLE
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
