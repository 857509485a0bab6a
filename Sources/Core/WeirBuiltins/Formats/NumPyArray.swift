import WeirTables

/// An array as NumPy keeps it in a file: a header that says type and shape, and the elements.
enum NumPyArray {
  private static let magic: [UInt8] = [0x93] + Array("NUMPY".utf8)

  /// The words for the types of elements that have one.
  private static let words: [ElementType: String] = [
    .bool: "|b1", .char: "|i1", .short: "<i2", .int: "<i4", .long: "<i8", .float: "<f4", .double: "<f8",
  ]

  // MARK: Writing

  /// - Parameters:
  ///   - values: of a matrix column by column; null floating-point numbers become minus infinity.
  ///   - shape: the sides.
  /// - Throws: `.type` for elements that are no numbers.
  static func encode(_ values: Vector, shape: [Int]) throws -> [UInt8] {
    guard let word = words[values.type] else {
      throw KernelError.type("an array of \(values.type.name) cannot be written for NumPy")
    }
    let sides = shape.map { "\($0)," }.joined(separator: " ")
    var header = Array(
      "{'descr': '\(word)', 'fortran_order': \(shape.count > 1 ? "True" : "False"), 'shape': (\(sides)), }".utf8)
    // The elements begin at a multiple of 64, behind a line break.
    header += [UInt8](repeating: 32, count: 63 - (magic.count + 4 + header.count) % 64) + [10]
    let length = UInt16(header.count)
    var bytes = magic + [1, 0, UInt8(truncatingIfNeeded: length), UInt8(truncatingIfNeeded: length >> 8)] + header
    let elements = try withoutNulls(values)
    withExtendedLifetime(elements) {
      bytes += UnsafeRawBufferPointer(start: elements.raw, count: elements.count * elements.storage.width)
    }
    return bytes
  }

  private static func withoutNulls(_ values: Vector) throws -> Vector {
    guard values.type.isFloating else { return values }
    let result = try Vector.make(values.type, count: values.count)
    if values.type == .float {
      let (source, target) = (values.pointer(Float.self), result.pointer(Float.self))
      for index in 0..<values.count { target[index] = source[index].isNull ? -.infinity : source[index] }
    } else {
      let (source, target) = (values.pointer(Double.self), result.pointer(Double.self))
      for index in 0..<values.count { target[index] = source[index].isNull ? -.infinity : source[index] }
    }
    return result
  }

  // MARK: Reading

  private struct Header {
    var type: ElementType
    /// Bytes of an element in the file.
    var width: Int
    var isBigEndian = false
    /// Texts whose characters have four bytes each.
    var hasWideCharacters = false
    /// The elements of a column lie side by side, not those of a row.
    var isByColumn = false
    var shape: [Int] = []
  }

  /// A scalar, vector, matrix or tuple of matrices. Elements that are no number become null.
  /// - Throws: `.io` for bytes that are no array, `.unsupported` for one of another type or more than three sides.
  static func decode(_ bytes: ArraySlice<UInt8>, name: String) throws -> Cell {
    guard bytes.count > 10, bytes.starts(with: magic) else { throw KernelError(.io, "'\(name)' is no array of NumPy") }
    let rest = bytes.dropFirst(magic.count)
    let lengthBytes = rest[rest.startIndex] == 1 ? 2 : 4
    let length = rest.dropFirst(2).prefix(lengthBytes).reversed().reduce(0) { $0 << 8 | Int($1) }
    let text = rest.dropFirst(2 + lengthBytes)
    guard text.count >= length else { throw KernelError(.io, "'\(name)' ends within its header") }
    let header = try header(String(decoding: text.prefix(length), as: UTF8.self), name)
    let data = text.dropFirst(length)
    let (count, overflow) = header.shape.reduce((1, false)) { product, side in
      let (next, overflow) = product.0.multipliedReportingOverflow(by: side)
      return (next, product.1 || overflow)
    }
    guard !overflow, data.count / header.width >= count else { throw KernelError(.io, "'\(name)' ends too early") }
    let values = try elements(data, count, header)
    switch header.shape.count {
    case 0: return values.cell(at: 0)
    case 1: return .vector(values)
    case 2: return try matrix(values, header.shape[0], header.shape[1], header.isByColumn)
    case 3 where !header.isByColumn:
      let tuple = AnyVector(capacity: header.shape[0])
      let size = header.shape[1] * header.shape[2]
      for index in 0..<header.shape[0] {
        tuple.push(try matrix(values.slice(index * size, size), header.shape[1], header.shape[2], false))
      }
      return .vector(tuple)
    default: throw KernelError.unsupported("'\(name)' has \(header.shape.count) sides; there can be three")
    }
  }

  private static func matrix(_ values: Vector, _ rows: Int, _ columns: Int, _ isByColumn: Bool) throws -> Cell {
    let order = isByColumn ? nil : (0..<rows * columns).map { ($0 % rows) * columns + $0 / rows }
    return .matrix(
      try MatrixObject(values: try order.map { try values.gather($0) } ?? values, rows: rows, columns: columns))
  }

  /// Reads `{'descr': '<f8', 'fortran_order': False, 'shape': (2, 3), }`.
  private static func header(_ text: String, _ name: String) throws -> Header {
    func value(_ key: String, until end: Character) throws -> Substring {
      guard let found = text.firstRange(of: "'\(key)':") else {
        throw KernelError(.io, "'\(name)' does not say its \(key)")
      }
      return text[found.upperBound...].drop { $0 == " " || $0 == "(" }.prefix { $0 != end }
    }
    let word = try value("descr", until: ",").filter { $0 != "'" }
    let kind = word.dropFirst()
    var header: Header
    if kind.first == "U" || kind.first == "S", let length = Int(kind.dropFirst()), length > 0 {
      header = Header(type: .string, width: kind.first == "U" ? 4 * length : length)
    } else if let known = words.first(where: { $0.value.dropFirst() == kind }) {
      header = Header(type: known.key, width: known.key.storage.width)
    } else {
      throw KernelError.unsupported("'\(name)' has elements of the type \(word), which there is not here")
    }
    header.isBigEndian = word.first == ">"
    header.hasWideCharacters = kind.first == "U"
    header.isByColumn = try value("fortran_order", until: ",") == "True"
    header.shape = try value("shape", until: ")").split(separator: ",").compactMap { Int($0.filter { $0 != " " }) }
    return header
  }

  private static func elements(_ data: ArraySlice<UInt8>, _ count: Int, _ header: Header) throws -> Vector {
    guard header.type != .string else { return try texts(data, count, header) }
    var bytes = Array(data.prefix(count * header.width))
    if header.isBigEndian, header.width > 1 {
      for start in stride(from: 0, to: bytes.count, by: header.width) {
        bytes[start..<start + header.width].reverse()
      }
    }
    let values = try Vector.make(header.type, count: count)
    bytes.withUnsafeBytes { if let base = $0.baseAddress { values.raw.copyMemory(from: base, byteCount: $0.count) } }
    if header.type == .float {
      for index in 0..<count where values.pointer(Float.self)[index].isNaN { values.pointer(Float.self)[index] = .null }
    } else if header.type == .double {
      for index in 0..<count where values.pointer(Double.self)[index].isNaN {
        values.pointer(Double.self)[index] = .null
      }
    }
    return values
  }

  /// Texts of fixed width, with zeros behind the shorter ones.
  private static func texts(_ data: ArraySlice<UInt8>, _ count: Int, _ header: Header) throws -> Vector {
    let result = try StringVector(count: 0)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      let start = data.startIndex + row * header.width
      let bytes = data[start..<start + header.width]
      guard header.hasWideCharacters else {
        try result.appendText(ForeignBytes.text(Array(bytes.prefix { $0 != 0 })))
        continue
      }
      var text = String.UnicodeScalarView()
      for place in stride(from: start, to: start + header.width, by: 4) {
        let character = bytes[place..<place + 4]
        let code = (header.isBigEndian ? Array(character) : character.reversed()).reduce(0) { $0 << 8 | UInt32($1) }
        if code == 0 { break }
        text.append(Unicode.Scalar(code) ?? "\u{FFFD}")
      }
      try result.appendText(String(text))
    }
    return result
  }
}
