extension Table {
  /// Converts strings of one letter that go into CHAR columns. A file's flags, such as B and S, are read as symbols.
  /// A column with a longer string stays as it is.
  package static func withLetters(_ columns: [Vector], for snapshot: TableSnapshot) throws -> [Vector] {
    var result: [Vector] = columns
    for index in 0..<min(columns.count, snapshot.columns.count) where snapshot.columns[index].type == .char {
      let values: Vector = columns[index]
      guard values.type.isLiteral, values.storage != .array, snapshot.columns[index].storage != .array,
        (0..<values.count).allSatisfy({ values.text(at: $0).utf8.count <= 1 })
      else { continue }
      result[index] = try values.cast(to: .char)
    }
    return result
  }
}
