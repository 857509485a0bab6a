import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Files of numbers, rows and whole values.
extension StandardCatalog {
  static let binaryFiles: [Builtin] = [
    Builtin("write(handle, object, [offset=0], [length])") { call in
      let elements = try call.vectorOrScalar(1)
      let rows = try range(call, of: elements.count)
      guard elements.storage.isFixedWidth || elements.type.isLiteral else {
        throw call.expected(1, "numbers, times or strings")
      }
      try naming(call.name) { try call.file(0).write(elements.slice(rows.lowerBound, rows.count)) }
      return .long(Int64(rows.count))
    },
    Builtin("read!(handle, mutable holder, [offset=0], [length=1])") { call in
      guard !call[1].isScalar else {
        let read = try naming(call.name) { try call.file(0).readElements(like: try call.vectorOrScalar(1), 1) }
        if read.count == 1 { call.arguments[1] = read.cell(at: 0) }
        return .int(read.count)
      }
      let holder = try call.vector(1)
      guard holder.storage.isFixedWidth || holder.type.isLiteral else {
        throw call.expected(1, "numbers, times or strings")
      }
      let (offset, length) = try room(call, in: holder.count)
      return try fill(
        holder, from: offset, with: try naming(call.name) { try call.file(0).readElements(like: holder, length) })
    },
    Builtin("writeRecord(handle, object, [offset=0], [length])") { call in
      let columns = try recordColumns(call)
      let rows = try range(call, of: columns[0].count)
      try naming(call.name) { try call.file(0).writeRecords(columns, rows) }
      return .int(rows.count)
    },
    Builtin("readRecord!(handle, mutable holder, [offset=0], [length])") { call in
      let columns = try recordColumns(call)
      if let table = call[1].table {
        if call.has(2), try call.int(2) != 0 { throw call.invalid(2, "is for tuples: rows are added to a table") }
        let most = try StringArguments.count(call, 3, default: .max)
        let rows = try records(call, like: columns, most)
        try table.append(rows)
        return .int(rows[0].count)
      }
      let offset = min(try StringArguments.count(call, 2, default: 0), columns[0].count)
      let places = columns[0].count - offset
      let length = min(try StringArguments.count(call, 3, default: places), places)
      let rows = try records(call, like: columns, length)
      for (column, values) in zip(columns, rows) { _ = try fill(column, from: offset, with: values) }
      return .int(rows[0].count)
    },
    Builtin("loadRecord(filename, schema, [skipBytes=0], [count])") { call in
      let fields = try RecordField.all(call, 1)
      let path = try call.string(0)
      let skipped = try StringArguments.count(call, 2, default: 0)
      let most = try StringArguments.count(call, 3, default: .max)
      return try naming(call.name) {
        let source: DataFile = try call.session.dataFile(path)
        let file = try FileHandle(source.path, mode: "r", isLittleEndian: true, on: source.disk)
        _ = try file.seek(skipped, from: .head)
        let columns = try file.readRecords(fields.map(\.width), most)
        return .table(
          try Table(names: fields.map(\.name), columns: try zip(fields, columns).map { try $0.column($1, of: file) }))
      }
    },
    Builtin("fflush(obj)") { call in
      _ = try call.file(0)
      return .missing
    },
  ]

  /// The elements that `offset` and `length` choose.
  private static func range(_ call: borrowing Call, of count: Int) throws -> Range<Int> {
    let offset = try StringArguments.count(call, 2, default: 0)
    guard offset <= count else { throw call.invalid(2, "must be at most \(count)") }
    let length = try StringArguments.count(call, 3, default: count - offset)
    guard length <= count - offset else { throw call.invalid(3, "must be at most \(count - offset)") }
    return offset..<offset + length
  }

  private static func records(_ call: borrowing Call, like columns: [Vector], _ most: Int) throws -> [Vector] {
    let file = try call.file(0)
    return try naming(call.name) {
      try zip(columns, file.readRecords(columns.map(\.storage.width), most)).map { try file.elements(like: $0, $1) }
    }
  }

  /// The columns of the second argument: a table, or a tuple of vectors of one length.
  private static func recordColumns(_ call: borrowing Call) throws -> [Vector] {
    var columns = call[1].table?.snapshot.columns ?? []
    if let tuple = call[1].tuple {
      for index in 0..<tuple.count {
        guard let column = tuple.cell(at: index).vector else { throw call.expected(1, "a table or a tuple of vectors") }
        columns.append(column)
      }
    }
    guard let first = columns.first, columns.allSatisfy({ $0.count == first.count }) else {
      throw call.expected(1, "a table or a tuple of vectors of one length")
    }
    guard columns.allSatisfy(\.storage.isFixedWidth) else {
      throw call.invalid(1, "has columns of no fixed width, such as strings")
    }
    return columns
  }
}

/// A column in a file of rows of fixed width.
private struct RecordField {
  let name: String
  let type: ElementType
  let scale: Int
  let width: Int

  static func all(_ call: borrowing Call, _ index: Int) throws -> [RecordField] {
    guard let schema = call[index].tuple, schema.count > 0 else {
      throw call.expected(index, "a tuple such as [(\"id\", INT), (\"code\", SYMBOL, 8)]")
    }
    return try (0..<schema.count).map { place in
      guard let field = schema.cell(at: place).tuple, field.count == 2 || field.count == 3,
        let name = field.cell(at: 0).stringValue, let type = TypeDesignator.read(field.cell(at: 1))
      else { throw call.invalid(index, "must have a name, a type and for texts a width in each element") }
      guard type.type.isLiteral || type.type.storage.isFixedWidth else {
        throw call.invalid(index, "has a column of \(type.type.name), which has no fixed width")
      }
      guard type.type.isLiteral else {
        return RecordField(name: name, type: type.type, scale: type.scale, width: type.type.storage.width)
      }
      guard field.count == 3, let width = Int(exactly: try field.cell(at: 2).asInt64()), width > 0 else {
        throw call.invalid(index, "must have the number of bytes of the column '\(name)'")
      }
      return RecordField(name: name, type: type.type, scale: 0, width: width)
    }
  }

  /// The column that the field's bytes of all rows make.
  func column(_ bytes: [UInt8], of file: FileHandle) throws -> Vector {
    let column = try Vector.empty(type, scale: scale)
    guard type.isLiteral else { return try file.elements(like: column, bytes) }
    for start in stride(from: 0, to: bytes.count, by: width) {
      let text = bytes[start..<start + width].prefix { $0 != 0 }
      try column.append(.string(ForeignBytes.text(Array(text))))
    }
    return column
  }
}
