import CWeir
import Weir
import WeirAnalytics
import WeirArrow
import WeirTables

// The functions of weir.h for Arrow's C data interface. The header documents them.

private func encoded(_ pointer: OpaquePointer?) throws -> ArrowColumn {
  try encoded(try ForeignValue.required(pointer).whole())
}

private func encoded(_ value: Value) throws -> ArrowColumn {
  if let table = value.content.table { return try .encoding(table.snapshot, ForeignWorkspace.host.threads) }
  if let vector = value.content.vector { return try .encoding(vector) }
  guard value.form == .scalar else { throw KernelError.type("Arrow takes a table or a vector, got a \(value.form)") }
  return try .encoding(Vector.repeating(value.content, count: 1))
}

@c @implementation
package func weir_export_stream(_ value: OpaquePointer?, _ stream: UnsafeMutablePointer<ArrowArrayStream>?) -> Int32 {
  ForeignError.status {
    let stream = try required(stream, "stream")
    stream.initialize(to: ArrowBatches(try encoded(value)).stream)
  }
}

@c @implementation
package func weir_export_batches(
  _ value: OpaquePointer?, _ rows: Int, _ stream: UnsafeMutablePointer<ArrowArrayStream>?
) -> Int32 {
  ForeignError.status {
    let stream = try required(stream, "stream")
    let whole = try ForeignValue.required(value)
    guard rows != 0 else { throw KernelError.range("a batch needs at least one row") }
    var end = 0
    func next() throws -> ArrowColumn {
      let part: Value = try whole.slice(end, rows)
      let column: ArrowColumn = try encoded(part)
      end += part.count
      return column
    }
    let batches = ArrowBatches(try next())
    batches.more = { end < whole.count ? try next() : nil }
    stream.initialize(to: batches.stream)
  }
}

@c @implementation
package func weir_export_array(
  _ value: OpaquePointer?, _ schema: UnsafeMutablePointer<ArrowSchema>?, _ array: UnsafeMutablePointer<ArrowArray>?
) -> Int32 {
  ForeignError.status {
    let (schema, array, column) = (try required(schema, "schema"), try required(array, "array"), try encoded(value))
    schema.initialize(to: column.schema)
    array.initialize(to: column.array)
  }
}

@c @implementation
package func weir_import_stream(
  _ stream: UnsafeMutablePointer<ArrowArrayStream>?, _ result: ForeignResult?, _ session: OpaquePointer?
) -> Int32 {
  ForeignValue.give(result, ForeignSession.of(session)) {
    let stream = try required(stream, "stream")
    defer { stream.pointee.releaseOnce() }
    let times = try ForeignSession.of(session)?.arrowTimes()
    return ForeignValue(Value(try ArrowReader.read(stream, times: times, on: ForeignWorkspace.host)))
  }
}

@c @implementation
package func weir_import_array(
  _ schema: UnsafeMutablePointer<ArrowSchema>?, _ array: UnsafeMutablePointer<ArrowArray>?, _ result: ForeignResult?,
  _ session: OpaquePointer?
) -> Int32 {
  defer {
    schema?.pointee.releaseOnce()
    array?.pointee.releaseOnce()
  }
  return ForeignValue.give(result, ForeignSession.of(session)) {
    let (schema, array) = (try required(schema, "schema"), try required(array, "array"))
    let isTable = schema.pointee.release != nil && schema.pointee.format.map { String(cString: $0) } == "+s"
    let times = try ForeignSession.of(session)?.arrowTimes(hasExactForm: !isTable)
    let value = try ArrowReader.read(schema.pointee, array.pointee, times: times, on: ForeignWorkspace.host)
    guard let vector = value.vector else { return ForeignValue(Value(value.copy())) }
    return ForeignValue(Value(value.copy(), exactForm: try exactForm(of: vector, schema.pointee, array.pointee)))
  }
}

extension Session {
  /// Records the loss of their zone by times that become a variable or an argument, which have no `ExactForm`.
  /// - Throws: `.value` when warnings are errors.
  func noteZone(of value: Value) throws {
    let shown = value.heldCell
    let exact = value.exactForm
    try context.noteZone(of: shown, exact: exact)
    guard exact.elementType.isDateTime, context.timeSeriesZone == nil else { return }
    let showsUTC: Bool
    if let times = shown.vector, let instants = exact.vector {
      let row = (0..<min(times.count, instants.count)).first { !instants.isNull(at: $0) }
      showsUTC = row.map { times.cell(at: $0).rawInteger == instants.cell(at: $0).rawInteger } ?? false
    } else {
      showsUTC = shown.isScalar && exact.isScalar && !exact.isNull && shown.rawInteger == exact.rawInteger
    }
    if showsUTC { context.importObserver?.note(.utcZone) }
  }
}

/// The `ExactForm` of a vector that was read from an array: of times with a zone, durations and empty strings.
private func exactForm(of vector: Vector, _ schema: ArrowSchema, _ array: ArrowArray) throws -> Cell {
  let format = String(cString: schema.format)
  if format.hasPrefix("tD") { return .vector(vector.sharingHeader()) }
  if format.hasPrefix("ts"), format.utf8.count > 4 {
    return try ArrowReader.read(schema, array, times: ArrowTimes(zone: "UTC") { _ in }, on: ForeignWorkspace.host)
  }
  guard ["u", "U", "z", "Z"].contains(format), vector.hasNull else { return .void }
  let validity = array.buffers[0]?.assumingMemoryBound(to: UInt8.self)
  let isEmpty = try FixedVector(.bool, count: vector.count)
  for row in 0..<vector.count {
    let bit = Int(array.offset) + row
    let isValid = validity.map { ($0[bit / 8] >> UInt8(bit % 8)) & 1 == 1 } ?? true
    isEmpty.pointer(Int8.self)[row] = isValid && vector.isNull(at: row) ? 1 : 0
  }
  return .vector(isEmpty)
}
