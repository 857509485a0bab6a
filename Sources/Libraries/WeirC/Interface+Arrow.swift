import CWeir
import Weir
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
    return ForeignValue(
      try importing(for: session) { try ArrowReader.read(stream, times: $0, on: ForeignWorkspace.host) })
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
    let value: Value = try importing(for: session, hasExactForm: !isTable) {
      try ArrowReader.read(schema.pointee, array.pointee, times: $0, on: ForeignWorkspace.host)
    }
    guard let vector = value.content.vector else { return ForeignValue(value) }
    return ForeignValue(Value(value.content, exactForm: try exactForm(of: vector, schema.pointee, array.pointee)))
  }
}

/// - Parameter session: may be nil.
private func importing(
  for session: OpaquePointer?, hasExactForm: Bool = false, _ read: (ArrowTimes?) throws -> Cell
) throws -> Value {
  try ForeignSession.of(session)?.importing(hasExactForm: hasExactForm) { Value(try read($0)) } ?? Value(try read(nil))
}

/// The `ExactForm` of a vector that was read from an array: of times with a zone, durations and empty strings.
private func exactForm(of vector: Vector, _ schema: ArrowSchema, _ array: ArrowArray) throws -> Cell {
  let format = String(cString: schema.format)
  if format.hasPrefix("tD") { return .vector(vector.sharingHeader()) }
  if format.hasPrefix("ts"), format.utf8.count > 4 {
    var times: ArrowTimes = ArrowTimes(zone: nil) { _ in }
    times.takesInstants = { _ in true }
    return try ArrowReader.read(schema, array, times: times, on: ForeignWorkspace.host)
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
