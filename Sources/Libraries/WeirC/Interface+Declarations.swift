import CWeir
import Weir
import WeirHost
import WeirRuntime
import WeirTables

/// The declared type of a parameter or result.
private struct HostType {
  private let type: ElementType
  private let scale: Int

  /// Nil for a null pointer.
  init?(_ pointer: UnsafePointer<CChar>?) throws {
    guard let name = pointer.map(SystemProcess.text) else { return nil }
    guard let (type, scale, isArray) = TypeDesignator.read(named: name), !isArray, type != .any, type != .void else {
      throw KernelError.type("`\(name)` is no type of single values, such as LONG, STRING or DECIMAL64(2)")
    }
    self.type = type
    self.scale = scale
  }

  /// - Parameter role: names the value in an error.
  func converting(_ value: borrowing Cell, _ role: @autoclosure () -> String) throws -> Cell {
    guard let given: Vector = value.isScalar ? try Vector.repeating(value, count: 1) : value.vector else {
      throw KernelError.type("\(role()) must be \(type.name), got \(ValueDescription.short(value))")
    }
    // Nulls alone have an arbitrary type, from which there may be no cast.
    let isAllNull: Bool = (0..<given.count).allSatisfy(given.isNull)
    let converted: Vector =
      try isAllNull ? .nulls(type, count: given.count, scale: scale) : given.cast(to: type, scale: scale)
    if converted !== given, converted.hasNull,
      let row = (0..<given.count).first(where: { converted.isNull(at: $0) && !given.isNull(at: $0) })
    {
      throw KernelError.value(
        "\(role()) must be \(type.name), which cannot hold `\(Value(given.cell(at: row)).description.prefix(40))`")
    }
    return value.isScalar ? converted.cell(at: 0) : .vector(converted)
  }
}

@c @implementation
package func weir_declare(
  _ function: OpaquePointer?, _ isPerRow: Bool, _ parameterTypes: UnsafePointer<UnsafePointer<CChar>?>?, _ count: Int,
  _ resultType: UnsafePointer<CChar>?, _ result: ForeignResult?
) -> Int32 {
  ForeignValue.give(result) {
    guard let plain = try ForeignValue.required(function).value.cell.function as? BuiltinFunction,
      var traits = plain.hostTraits
    else { throw KernelError.type("`function` must come from weir_new_function") }
    if let most = plain.parameters.most, count > most {
      throw KernelError.arguments("`\(plain.name)` has \(most) parameter(s), but \(count) types are declared")
    }
    let types: [HostType?] = try (0..<max(count, 0)).map { try HostType(parameterTypes?[$0]) }
    let returned = try HostType(resultType)
    if isPerRow { traits.insert(.perRow) }
    if returned != nil { traits.insert(.typed) }
    let declared = BuiltinFunction.ofHost(plain.declaration.signature, traits) { call in
      let arguments = ArgumentList(capacity: call.count)
      for index in 0..<call.count {
        if call.has(index), index < types.count, let type = types[index] {
          arguments.push(try type.converting(call[index], "argument \(index + 1) of `\(plain.name)`"))
        } else {
          arguments.push(call[index].copy())
        }
      }
      defer { withExtendedLifetime(arguments) {} }
      let value = try call.session.call(plain, arguments.base, count: arguments.count)
      guard let returned else { return value }
      return try returned.converting(value, "the result of `\(plain.name)`")
    }
    return ForeignValue(Value(.function(declared)))
  }
}
