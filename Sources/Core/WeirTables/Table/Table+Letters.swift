extension Table {
  /// Converts the columns whose type a file cannot tell. A column of only nulls gets the type of its target. Strings of
  /// one letter, such as the flags B and S, go into a CHAR column; a column with a longer string stays as it is.
  package static func adapted(_ columns: [Vector], for snapshot: TableSnapshot) throws -> [Vector] {
    var result: [Vector] = columns
    for index in 0..<min(columns.count, snapshot.columns.count)
    where columns[index].type != snapshot.columns[index].type {
      let values: Vector = columns[index]
      if let nulls = try values.asNulls(like: snapshot.columns[index]) {
        result[index] = nulls
        continue
      }
      guard snapshot.columns[index].type == .char else { continue }
      guard values.type.isLiteral, values.storage != .array, snapshot.columns[index].storage != .array,
        (0..<values.count).allSatisfy({ values.text(at: $0).utf8.count <= 1 })
      else { continue }
      result[index] = try values.cast(to: .char)
    }
    return result
  }
}

extension Vector {
  /// Whether there are elements, and all of them are null scalars. Among symbols, marks such as `NA` count as null,
  /// because a file's column of only such marks is read as symbols.
  package var hasOnlyNulls: Bool {
    guard count > 0, !storage.isNested else { return false }
    let symbols: SymbolVector? = storage == .symbol ? unsafeDowncast(self, to: SymbolVector.self) : nil
    // A column that is appended to has its latest value at the end.
    return (0..<count).reversed().allSatisfy { row in
      guard !isNull(at: row) else { return true }
      guard var text = symbols?.symbol(at: row) else { return false }
      return text.withUTF8(CellWords.isNullMark)
    }
  }

  /// A column of only nulls with the element type of a column of another category; nil in all other cases.
  package func asNulls(like target: Vector) throws -> Vector? {
    guard !target.type.takes(type), target.type != .void, target.storage != .any, hasOnlyNulls else { return nil }
    return try Vector.empty(target.type, scale: target.scale).gather([Int](repeating: -1, count: count))
  }
}
