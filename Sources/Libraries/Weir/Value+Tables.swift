import WeirTables

// Tables: reading their columns, and new ones.
extension Value {
  /// The column names of a table, also of one on disk or a stream engine; nil for other values.
  public var columnNames: [String]? {
    // An object that does not know its columns, such as a table that was dropped, has none.
    content.table?.snapshot.names ?? (try? inspected.rowTarget?.columnShape())?.names
  }

  /// A column of a table as a vector; shares its memory. Nil for other values, and when there is no such column. An
  /// exact match of the name comes first, then one that ignores case.
  public subscript(column: String) -> Value? {
    guard let snapshot = content.table?.snapshot, let index = snapshot.columnIndex(column) else { return nil }
    let own = origins.map { Array($0.dropFirst(index).prefix(1)) }
    return Value(Cell.vector(snapshot.columns[index].sharingHeader()), origins: own)
  }

  /// A table made from vectors.
  ///
  /// ```swift
  /// let trades = try Value(columns: ["sym": Value(symbols: ["A", "B"]), "price": Value([10.5, 20.1])])
  /// ```
  ///
  /// - Parameter columns: vectors of equal length. They share their memory with the table until a script writes to it.
  /// - Throws: `WeirError` of kind `type` for a column that is not a vector, `shape` when lengths differ, `name` for a
  ///   duplicate name.
  public init(columns: KeyValuePairs<String, Value>) throws { try self.init(columns: columns.map { ($0, $1) }) }

  /// The same for columns that are known only when the program runs.
  /// - Throws: as the other.
  public init(columns: [(String, Value)]) throws {
    let table = try WeirError.catching {
      let vectors = try columns.map { name, value in
        guard let vector = value.content.vector else {
          throw KernelError.type("column `\(name)` must be a vector, got a \(value.form)")
        }
        return vector.sharingHeader()
      }
      return try Table(names: columns.map(\.0), columns: vectors)
    }
    self.init(Cell.table(table))
    hasNullInteger = columns.contains { $0.1.hasNullInteger }
  }

  /// The value of a key in a dictionary with string keys; nil for other values, and when there is no such key.
  /// - Throws: an error of kind `memory` when there is not enough memory for the key.
  public func member(_ key: String) throws -> Value? {
    guard let dictionary = content.dictionary, dictionary.keyType.isLiteral else { return nil }
    return try WeirError.catching {
      guard let found = try dictionary.value(.literal(key, dictionary.keyType)) else { return nil }
      return Value(found)
    }
  }

  /// A dictionary with string keys and values of any form and type, in this order.
  /// - Throws: `WeirError` of kind `memory`.
  public init(dictionary members: [(String, Value)]) throws {
    let dictionary = try WeirError.catching {
      let values = AnyVector(capacity: members.count)
      for member in members { values.push(try member.1.heldCell.deepCopy()) }
      return try DictionaryObject(keys: try StringVector(members.map(\.0)), values: values, isOrdered: true)
    }
    self.init(Cell.dictionary(dictionary))
  }
}
