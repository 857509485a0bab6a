import CWeir
import Weir
import WeirBuiltins
import WeirRuntime
import WeirTables

// The functions of weir.h that read values. The header documents them.

@c @implementation
package func weir_retain(_ value: OpaquePointer?) -> OpaquePointer? { ForeignValue.of(value)?.retained() }

@c @implementation
package func weir_release(_ value: OpaquePointer?) { ForeignValue.taking(value) }

@c @implementation
package func weir_value_form(_ value: OpaquePointer?) -> weir_form { ForeignValue.of(value)?.form ?? WEIR_OTHER }

@c @implementation
package func weir_value_type(_ value: OpaquePointer?) -> UnsafePointer<CChar>? {
  ForeignValue.of(value)?.typeName.start
}

@c @implementation
package func weir_value_count(_ value: OpaquePointer?) -> Int { ForeignValue.of(value)?.count ?? 0 }

@c @implementation
package func weir_value_has_mixed_column(_ value: OpaquePointer?) -> Bool {
  ForeignValue.of(value)?.value.content.table?.columns.contains { $0.storage == .any } ?? false
}

@c @implementation
package func weir_value_column_count(_ value: OpaquePointer?) -> Int {
  let value = ForeignValue.of(value)?.value
  return value?.content.table?.columns.count ?? value?.content.matrix?.columns ?? 0
}

@c @implementation
package func weir_value_is_null(_ value: OpaquePointer?) -> Bool { ForeignValue.of(value)?.value.isNull ?? true }

@c @implementation
package func weir_value_integer(_ value: OpaquePointer?) -> Int64 { ForeignValue.of(value)?.value.integer ?? .min }

@c @implementation
package func weir_value_double(_ value: OpaquePointer?) -> Double { ForeignValue.of(value)?.value.number ?? .nan }

@c @implementation
package func weir_value_text(_ value: OpaquePointer?, _ length: UnsafeMutablePointer<Int>?) -> UnsafePointer<CChar>? {
  let text = ForeignValue.of(value)?.text
  length?.pointee = text?.count ?? 0
  return text?.start
}

/// - Parameter part: nil when the value has no such part.
private func member(
  _ name: String, of pointer: OpaquePointer?, _ result: ForeignResult?, _ part: (Value) throws -> Value?
) -> Int32 {
  ForeignValue.give(result) {
    let whole = try ForeignValue.required(pointer)
    guard let member = try part(whole.value) else { throw KernelError.range("the \(whole.value.form) has no \(name)") }
    return ForeignValue(member, from: whole.origin)
  }
}

@c @implementation
package func weir_value_element(_ value: OpaquePointer?, _ index: Int, _ result: ForeignResult?) -> Int32 {
  member("element \(index)", of: value, result) { whole in
    guard let element = whole.element(at: index) else { return nil }
    guard let forms = whole.exactForm.vector, index < forms.count else { return element }
    return Value(element.heldCell, exactForm: forms.cell(at: index))
  }
}

@c @implementation
package func weir_value_column(_ value: OpaquePointer?, _ index: Int, _ result: ForeignResult?) -> Int32 {
  member("column \(index)", of: value, result) { whole in
    _ = try ForeignValue.required(value).whole()
    guard index >= 0, index < weir_value_column_count(value) else { return nil }
    let column = whole.content.table?.columns[index].sharingHeader() ?? whole.content.matrix?.column(index)
    return column.map { Value(.vector($0)) }
  }
}

@c @implementation
package func weir_value_slice(_ value: OpaquePointer?, _ start: Int, _ count: Int, _ result: ForeignResult?) -> Int32 {
  member("rows", of: value, result) { _ in try ForeignValue.required(value).slice(start, count) }
}

@c @implementation
package func weir_value_keys(_ value: OpaquePointer?, _ result: ForeignResult?) -> Int32 {
  member("keys", of: value, result) { whole in
    try whole.content.table.map { Value(.vector(try StringVector($0.columnNames))) } ?? whole.keys
  }
}

@c @implementation
package func weir_value_values(_ value: OpaquePointer?, _ result: ForeignResult?) -> Int32 {
  member("values", of: value, result) { try $0.elements }
}

@c @implementation
package func weir_value_labels(_ value: OpaquePointer?, _ axis: Int32, _ result: ForeignResult?) -> Int32 {
  ForeignValue.give(result) {
    let matrix = try ForeignValue.required(value).value.content.matrix
    return (axis == 0 ? matrix?.rowLabels : matrix?.columnLabels).map {
      ForeignValue(Value(.vector($0.sharingHeader())))
    }
  }
}

@c @implementation
package func weir_value_svg(_ value: OpaquePointer?, _ result: ForeignResult?) -> Int32 {
  member("picture", of: value, result) { whole in whole.content.chartSVG.map { Value($0) } }
}

@c @implementation
package func weir_save(_ value: OpaquePointer?, _ write: weir_output?, _ context: UnsafeMutableRawPointer?) -> Int32 {
  ForeignError.status {
    let write = try required(write, "write")
    try ForeignValue.required(value).whole().savedBytes().withUnsafeBytes { bytes in
      write(context, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), bytes.count)
    }
  }
}
