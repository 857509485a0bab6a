import WeirTables

/// Formats values as machine-readable output: one JSON object per line, never shortened.
package enum JSONDisplay {
  /// - Throws: as `ValueWalk.check`.
  package static func value(_ value: borrowing Cell) throws -> String {
    var writer = JSONWriter()
    try write(value, to: &writer)
    return writer.text
  }

  /// The JSON text of a value, for callers that cannot throw. If it cannot be written, a string gives the reason.
  package static func valueOrReason(_ value: borrowing Cell) -> String {
    do { return try RetainedRowScope.run { try JSONDisplay.value(value) } } catch {
      var writer = JSONWriter()
      scalar(.string("<\(error)>"), to: &writer)
      return writer.text
    }
  }

  /// Plain JSON for other programs: a scalar, or a list of scalars; other forms as a string with the console text.
  package static func plain(_ value: borrowing Cell) throws -> String {
    var writer = JSONWriter()
    switch value.heapKind {
    case nil, .string, .wide: element(value, to: &writer)
    case .vector where value.unsafeObject(as: Vector.self).storage != .any:
      try elements(value.unsafeObject(as: Vector.self), to: &writer)
    default: writer.string(try ConsoleDisplay.text(value))
    }
    return writer.text
  }

  /// `text` as a JSON string with quotes and escapes.
  package static func string(_ text: String) -> String {
    var writer = JSONWriter()
    writer.string(text)
    return writer.text
  }

  /// A scalar as a JSON list element.
  package static func element(_ value: borrowing Cell) -> String {
    var writer = JSONWriter()
    element(value, to: &writer)
    return writer.text
  }

  package static func write(_ value: borrowing Cell, to writer: inout JSONWriter) throws {
    if value.isHeap { try ValueWalk.check() }
    switch value.heapKind {
    case nil, .string, .wide: scalar(value, to: &writer)
    case .vector: try vector(value.unsafeObject(as: Vector.self), to: &writer)
    case .pair: try pair(value.unsafeObject(as: PairObject.self), to: &writer)
    case .matrix: try matrix(value.unsafeObject(as: MatrixObject.self), to: &writer)
    case .set: try set(value.unsafeObject(as: SetObject.self), to: &writer)
    case .dictionary: try dictionary(value.unsafeObject(as: DictionaryObject.self), to: &writer)
    case .table: try table(value.unsafeObject(as: Table.self), to: &writer)
    case .function: named("function", "FUNCTIONDEF", value, to: &writer)
    case .code: named("code", "CODE", value, to: &writer)
    case .resource:
      if let drawing = value.object as? any Drawing {
        try drawing.writeJSON(to: &writer)
      } else {
        named("resource", "RESOURCE", value, to: &writer)
      }
    case .instance: try instance(value, to: &writer)
    }
  }

  private static func named(
    _ form: StaticString, _ type: StaticString, _ value: borrowing Cell, to writer: inout JSONWriter
  ) {
    writer.raw("{\"form\":\"\(form)\",\"type\":\"\(type)\",\"text\":")
    writer.string(ConsoleDisplay.objectText(value))
    writer.raw("}")
  }

  private static let instanceDepthMax = 3

  private static func instance(_ value: borrowing Cell, to writer: inout JSONWriter) throws {
    writer.raw("{\"form\":\"object\",\"type\":\"OBJECT\",\"class\":")
    let instance = value.object as? any InstanceRepresentable
    writer.string(instance?.className ?? "")
    writer.raw(",\"text\":")
    writer.string(ConsoleDisplay.objectText(value))
    writer.raw(",\"fields\":{")
    // Instances may hold each other: beyond a few levels their fields are left out.
    let names = writer.instanceDepth < instanceDepthMax ? instance?.fieldNames ?? [] : []
    writer.instanceDepth += 1
    defer { writer.instanceDepth -= 1 }
    try writer.commaSeparated(names.count) { index, writer in
      writer.string(names[index])
      writer.raw(":")
      if let field = instance?.field(at: index) { try write(field, to: &writer) }
    }
    writer.raw("}}")
  }
}
