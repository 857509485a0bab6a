import WeirLog
import WeirTables

/// A value of a script as bytes, for a file that holds one value behind the other.
///
/// A value is a mark, the number of its bytes, their checksum, and the bytes: a byte for its form, and then a vector or
/// the members of the value in the same way.
package enum SavedValue {
  private enum Form: UInt8 {
    case null
    case scalar
    case vector
    case tuple
    case pair
    case matrix
    case set
    case dictionary
    case table
  }

  private static let mark: FormatMark = "WVAL"

  /// The bytes before those of the value itself.
  package static let headerBytes = 16

  /// - Throws: `.unsupported` for functions, open files and other values that only a running script has;
  ///   `.interrupted`.
  package static func encode(_ value: borrowing Cell) throws -> [UInt8] {
    var body = ByteEncoder()
    try add(value, to: &body)
    var result = ByteEncoder()
    result.add(mark.bytes)
    try Interruption.check()
    result.add(body.bytes.withUnsafeBytes { Checksum.of($0) })
    try Interruption.check()
    result.add(UInt64(body.bytes.count))
    result.add(body.bytes)
    return result.bytes
  }

  /// How many bytes follow a header.
  /// - Parameters:
  ///   - path: the file, for errors.
  ///   - offset: where the header begins in it.
  /// - Throws: `.io` for bytes that `encode` did not make.
  package static func bodyBytes(header: [UInt8], in path: String, at offset: Int) throws -> Int {
    let place = FilePlace(path, offset)
    return try header.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: place)
      guard try mark.matches(try decoder.run(mark.bytes.count), in: path) else {
        throw place.damaged("there is no value that `writeObject` wrote")
      }
      _ = try decoder.number(UInt32.self)
      return try decoder.count()
    }
  }

  /// - Throws: `.io` for damaged bytes.
  package static func decode(header: [UInt8], body: [UInt8], in path: String, at offset: Int) throws -> Cell {
    let place = FilePlace(path, offset)
    let checksum = header.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: 4, as: UInt32.self)) }
    guard Checksum.of(body) == checksum else { throw place.damaged("the checksum does not match") }
    var result = Cell.missing
    try body.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: place + headerBytes)
      result = try value(&decoder, level: 0)
    }
    return result
  }

  // MARK: Writing

  private static func add(_ value: borrowing Cell, to encoder: inout ByteEncoder) throws {
    if !value.isScalar { try ValueWalk.check() }
    switch value.heapKind {
    case nil, .string, .wide:
      guard !value.isVoid, !value.isMissing else { return encoder.add(Form.null.rawValue) }
      try add(.scalar, try Vector.repeating(value, count: 1), to: &encoder)
    case .vector: try add(value.unsafeObject(as: Vector.self), to: &encoder)
    case .pair: try add(.pair, value.unsafeObject(as: PairObject.self).elements, to: &encoder)
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      encoder.add(Form.matrix.rawValue)
      encoder.add(UInt64(matrix.rows))
      encoder.add(UInt64(matrix.columns))
      encoder.add(UInt8(matrix.isIndexed ? 1 : 0))
      try add(matrix.values, to: &encoder)
      for labels in [matrix.rowLabels, matrix.columnLabels] {
        try add(labels.map { .vector($0) } ?? .void, to: &encoder)
      }
    case .set: try add(.set, value.unsafeObject(as: SetObject.self).elements, to: &encoder)
    case .dictionary:
      let dictionary = value.unsafeObject(as: DictionaryObject.self)
      encoder.add(Form.dictionary.rawValue)
      encoder.add(UInt8(dictionary.isOrdered ? 1 : 0))
      try add(dictionary.keys, to: &encoder)
      try add(dictionary.values, to: &encoder)
    case .table:
      let snapshot = value.unsafeObject(as: Table.self).snapshot
      encoder.add(Form.table.rawValue)
      encoder.add(snapshot.names)
      for column in snapshot.columns { try add(column, to: &encoder) }
    case .function, .code, .instance, .resource:
      throw KernelError.unsupported("a \(value.elementType.name) cannot be written to a file")
    }
  }

  private static func add(_ form: Form, _ elements: Vector, to encoder: inout ByteEncoder) throws {
    encoder.add(form.rawValue)
    try encoder.addColumn(elements)
  }

  private static func add(_ vector: Vector, to encoder: inout ByteEncoder) throws {
    guard let tuple = vector as? AnyVector else { return try add(.vector, vector, to: &encoder) }
    encoder.add(Form.tuple.rawValue)
    encoder.add(UInt8(tuple.isColumnar ? 1 : 0))
    encoder.add(UInt64(tuple.count))
    for index in 0..<tuple.count { try add(tuple.cell(at: index), to: &encoder) }
  }

  // MARK: Reading

  private static func value(_ decoder: inout ByteDecoder, level: Int) throws -> Cell {
    try NestingLimit.check(level)
    let start = decoder.next
    guard let form = Form(rawValue: try decoder.number(UInt8.self)) else { throw start.newer("an unknown data form") }
    switch form {
    case .null: return .void
    case .scalar:
      let elements = try decoder.column()
      guard elements.count == 1 else { throw start.damaged("a scalar of \(elements.count) elements") }
      return elements.cell(at: 0)
    case .vector: return .vector(try decoder.column())
    case .pair:
      let elements = try decoder.column()
      guard elements.count == 2 else { throw start.damaged("a pair of \(elements.count) elements") }
      return .pair(PairObject(elements))
    case .set: return .set(try SetObject(try decoder.column()))
    case .tuple:
      let isColumnar = try decoder.number(UInt8.self) == 1
      let tuple = AnyVector(capacity: 0)
      for _ in 0..<(try decoder.count()) { tuple.push(try value(&decoder, level: level + 1)) }
      tuple.isColumnar = isColumnar
      return .vector(tuple)
    case .matrix:
      let (rows, columns) = (try decoder.count(), try decoder.count())
      let isIndexed = try decoder.number(UInt8.self) == 1
      let values = try vector(&decoder, level + 1)
      let matrix = try MatrixObject(values: values, rows: rows, columns: columns)
      matrix.rowLabels = try value(&decoder, level: level + 1).vector
      matrix.columnLabels = try value(&decoder, level: level + 1).vector
      matrix.isIndexed = isIndexed
      return .matrix(matrix)
    case .dictionary:
      let isOrdered = try decoder.number(UInt8.self) == 1
      let keys = try vector(&decoder, level + 1)
      let values = try vector(&decoder, level + 1)
      return .dictionary(try DictionaryObject(keys: keys, values: values, isOrdered: isOrdered))
    case .table:
      let names = try decoder.names()
      return .table(try Table(names: names, columns: try names.map { _ in try vector(&decoder, level + 1) }))
    }
  }

  private static func vector(_ decoder: inout ByteDecoder, _ level: Int) throws -> Vector {
    let start = decoder.next
    guard let vector = try value(&decoder, level: level).vector else { throw start.damaged("a vector is expected") }
    return vector
  }
}
