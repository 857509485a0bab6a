import WeirTables

/// The named fields of one kind of row, which scripts get as a dictionary or as a table.
///
///     let layout = try RecordLayout<Order>([.long("orderId") { Int64($0.id) }])
///     let table = try layout.table(orders)
struct RecordLayout<Row> {
  struct Field {
    let name: String
    let type: ElementType
    let value: (Row) -> Cell

    static func text(_ name: String, _ value: @escaping (Row) -> String) -> Field {
      Field(name: name, type: .string) { .string(value($0)) }
    }

    /// A value that is not finite becomes null.
    static func double(_ name: String, _ value: @escaping (Row) -> Double) -> Field {
      Field(name: name, type: .double) { .double(value($0).orNull) }
    }

    static func int(_ name: String, _ value: @escaping (Row) -> Int) -> Field {
      Field(name: name, type: .int) { .int(value($0)) }
    }

    /// A LONG, or a value of a temporal type.
    static func long(_ name: String, _ type: ElementType = .long, _ value: @escaping (Row) -> Int64) -> Field {
      Field(name: name, type: type) { row in
        let number = value(row)
        return number.isNull ? .null(type) : .integer(number, type)
      }
    }
  }

  let fields: [Field]
  let keys: SharedKeys

  init(_ fields: [Field]) throws {
    self.fields = fields
    keys = try SharedKeys(fields.map(\.name))
  }

  func values(_ row: Row) -> Vector {
    let values = AnyVector(capacity: fields.count)
    for field in fields { values.push(field.value(row)) }
    return values
  }

  func dictionary(_ row: Row) -> Cell { keys.dictionary(values(row)) }

  func tuple(_ rows: [Row]) -> Cell {
    let result = AnyVector(capacity: rows.count)
    for row in rows { result.push(dictionary(row)) }
    return .vector(result)
  }

  func emptyColumns() throws -> [Vector] { try fields.map { try Vector.empty($0.type) } }

  /// Adds all values of a row to the columns, or none.
  func append(_ row: Row, to columns: [Vector]) throws {
    for column in columns { try column.reserve(1) }
    for index in fields.indices { try columns[index].append(fields[index].value(row)) }
  }

  func table(columns: [Vector]) throws -> Table {
    try Table(names: fields.map(\.name), columns: columns.map { $0.sharingHeader() })
  }

  func table(_ rows: [Row]) throws -> Cell {
    let columns = try emptyColumns()
    for row in rows { try append(row, to: columns) }
    return .table(try table(columns: columns))
  }
}

/// The keys of many dictionaries, and their index. A dictionary for each bar then costs only its values.
final class SharedKeys {
  private let keys: Vector
  private let index: KeyIndex

  /// - Precondition: the names differ.
  init(_ names: [String]) throws {
    precondition(Set(names.map(ByteKey.init)).count == names.count, "a key occurs twice")
    keys = try StringVector(names)
    index = try KeyIndex(over: keys)
  }

  /// - Precondition: there is a value for each key.
  func dictionary(_ values: Vector) -> Cell {
    precondition(values.count == keys.count, "\(values.count) values for \(keys.count) keys")
    return .dictionary(DictionaryObject(sharing: keys, index: index, values: values))
  }

  func dictionary(row: Int, of columns: [Vector]) -> Cell { dictionary(AnyVector.row(row, of: columns)) }
}

extension AnyVector {
  @inline(never)
  static func row(_ row: Int, of columns: [Vector]) -> AnyVector {
    let values = AnyVector(capacity: columns.count)
    for column in columns { values.push(column.cell(at: row)) }
    return values
  }
}
