import CWeir
import Weir
import WeirRuntime
import WeirTables

// The functions of weir.h that make values. The header documents them.

/// - Parameter parts: the values that the new one holds.
/// - Parameter exactForm: gives the `ExactForm` of the new value.
private func make(
  _ result: ForeignResult?, of parts: [ForeignValue?] = [], exactForm: () throws -> Cell = { Cell.void },
  _ body: () throws -> Cell
) -> Int32 {
  ForeignValue.give(result) {
    let origin = parts.lazy.compactMap { $0?.origin }.first
    if let origin { for part in parts { _ = try part?.value(for: origin) } }
    return ForeignValue(Value(try body(), exactForm: try exactForm()), from: origin)
  }
}

private func vector(_ pointer: OpaquePointer?) throws -> Vector {
  guard let vector = try ForeignValue.required(pointer).value.content.vector else {
    throw KernelError.type("a vector is expected")
  }
  return vector.sharingHeader()
}

@c @implementation
package func weir_new_null(_ result: ForeignResult?) -> Int32 { make(result) { .void } }

@c @implementation
package func weir_new_integer(_ type: UnsafePointer<CChar>?, _ number: Int64, _ result: ForeignResult?) -> Int32 {
  make(result) { try Value(Int(number), type: requiredText(type, "type")).cell }
}

@c @implementation
package func weir_new_double(_ number: Double, _ result: ForeignResult?) -> Int32 {
  make(result) { Value(number).cell }
}

@c @implementation
package func weir_new_text(
  _ type: UnsafePointer<CChar>?, _ bytes: UnsafePointer<CChar>?, _ length: Int, _ result: ForeignResult?
) -> Int32 {
  func exactForm() throws -> Cell {
    guard let own = ElementType(named: try requiredText(type, "type")) else { return .void }
    guard length > 0, let bytes else { return own.isLiteral ? .bool(true) : .void }
    let text = TextBytes(start: UnsafeRawPointer(bytes).assumingMemoryBound(to: UInt8.self), count: length)
    guard own.isDateTime, text.last == UInt8(ascii: "Z") || TemporalParser.offsetSeconds(in: text) != nil,
      let instant = TemporalParser.parse(text, as: own, zone: .utc)
    else { return .void }
    return .integer(instant, own)
  }
  return make(result, exactForm: exactForm) {
    let name = try requiredText(type, "type")
    guard let (type, scale, isArray) = TypeDesignator.read(named: name), !isArray else {
      throw KernelError.type("there is no scalar of a type `\(name)`")
    }
    let start = length > 0 ? UnsafeRawPointer(try required(bytes, "bytes")) : nil
    let text = ForeignBytes.text(TextBytes(start: start?.assumingMemoryBound(to: UInt8.self), count: max(length, 0)))
    return type.isLiteral ? .literal(text, type) : try Cell.string(text).castScalar(to: type, scale: scale)
  }
}

@c @implementation
package func weir_new_collection(
  _ form: weir_form, _ elements: UnsafePointer<OpaquePointer?>?, _ count: Int, _ result: ForeignResult?
) -> Int32 {
  func exactForm() throws -> Cell {
    let values = try ForeignValue.all(elements, count: count).map(\.value)
    guard form != WEIR_SET, values.allSatisfy({ $0.form == .scalar }), values.contains(where: { !$0.exactForm.isVoid })
    else { return .void }
    let forms = AnyVector(capacity: values.count)
    for value in values { forms.push(value.exactForm) }
    return .vector(try ResultAssembly.collapsed(forms))
  }
  return make(result, of: (0..<max(count, 0)).map { ForeignValue.of(elements?[$0]) }, exactForm: exactForm) {
    let tuple = AnyVector(capacity: max(count, 0))
    for element in try ForeignValue.all(elements, count: count) { try tuple.append(element.whole().heldCell) }
    switch form {
    case WEIR_TUPLE: return .vector(tuple)
    case WEIR_VECTOR: return .vector(try ResultAssembly.collapsed(tuple))
    case WEIR_SET: return .set(try SetObject(keys(ResultAssembly.collapsed(tuple))))
    default: throw KernelError.value("a collection is a tuple, a vector or a set")
    }
  }
}

@c @implementation
package func weir_new_matrix(_ values: OpaquePointer?, _ rows: Int, _ columns: Int, _ result: ForeignResult?) -> Int32 {
  make(result) {
    let values = try vector(values)
    guard values.storage.isFixedWidth || values.type.isLiteral && values.storage != .array, rows >= 0, columns >= 0
    else { throw KernelError.type("the elements of a matrix must be scalars of one type") }
    let elements = values.type == .string ? try values.cast(to: .symbol) : values
    return .matrix(try MatrixObject(values: elements, rows: rows, columns: columns))
  }
}

@c @implementation
package func weir_new_dictionary(
  _ keyVector: OpaquePointer?, _ values: OpaquePointer?, _ result: ForeignResult?
) -> Int32 {
  make(result, of: [ForeignValue.of(values)]) {
    .dictionary(try DictionaryObject(keys: keys(vector(keyVector)), values: vector(values), isOrdered: true))
  }
}

@c @implementation
package func weir_load(_ bytes: UnsafePointer<CChar>?, _ length: Int, _ result: ForeignResult?) -> Int32 {
  ForeignValue.give(result) {
    ForeignValue(try Value(saved: UnsafeRawBufferPointer(start: try required(bytes, "bytes"), count: max(length, 0))))
  }
}

/// The keys of a set or dictionary; strings when there are none.
private func keys(_ vector: Vector) throws -> Vector {
  guard !vector.isEmpty || vector.rowType != .any else { return try StringVector([]) }
  guard vector.rowType != .any else {
    throw KernelError.type("the keys of a dictionary and the elements of a set must be scalars of one type")
  }
  return vector
}
