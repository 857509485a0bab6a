extension Vector {
  /// The type of a column as a schema writes it, such as `DECIMAL64(2)[]`.
  package var schemaType: String { type.name + (type.isDecimal ? "(\(scale))" : "") + (storage == .array ? "[]" : "") }

  package func hasSchemaType(of other: Vector) -> Bool {
    type == other.type && scale == other.scale && (storage == .array) == (other.storage == .array)
  }
}
