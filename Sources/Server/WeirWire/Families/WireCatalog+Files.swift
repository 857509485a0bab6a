import WeirHost
import WeirRuntime
import WeirTables

// Files of objects as they travel on the wire, which `dolphindb.io.dump` and `load` write and read too.
extension WireCatalog {
  static let objectFiles: [Builtin] = [
    Builtin("writeObject(handle, object)") { call in
      guard let file = objectFile(call[0]) else { throw call.expected(0, "a file") }
      try naming(call.name) { try write(call[1], to: file) }
      return .missing
    },
    Builtin("readObject(handle)") { call in
      var found = objectFile(call[0])
      if call[0].stringValue != nil, let open = call.session.catalog.function("file") {
        found = objectFile(try call.session.call(open, call.arguments, count: 1))
      }
      guard let file = found else { throw call.expected(0, "a file or a path") }
      return try naming(call.name) { try read(from: file, in: call.session) }
    },
  ]

  /// The first bytes of a value in Weir's own format. No object begins so: `V` is no form.
  private static let ownMark = Array("WV".utf8)

  private static func objectFile(_ value: borrowing Cell) -> (any ObjectFile)? {
    value.heapKind == .resource ? value.object as? any ObjectFile : nil
  }

  private static func write(_ value: borrowing Cell, to file: any ObjectFile) throws {
    guard try fitsTheWire(value) else { return try file.writeValue(value) }
    let writer = WireWriter { chunk, _ in
      try Interruption.check()
      try file.write(Array(chunk))
    }
    try WireEncoder.write(value, to: writer)
    try writer.endMessage()
  }

  /// Whether DolphinDB's format keeps the value whole. It has no NUL in strings, and no marks on matrices or tuples.
  private static func fitsTheWire(_ value: borrowing Cell) throws -> Bool {
    if try hasMarks(value) { return false }
    do { try WireEncoder.check(value, isInColumn: true) } catch let error as KernelError
      where error.kind == .type || error.kind == .value
    { return false }
    return true
  }

  /// Whether a value has, at any depth, an indexed matrix, a columnar tuple or an array vector that travels as a tuple.
  private static func hasMarks(_ value: borrowing Cell) throws -> Bool {
    try ValueWalk.check()
    if let matrix = value.matrix { return matrix.isIndexed }
    if let dictionary = value.dictionary { return try hasMarks(in: try WireEncoder.entries(of: dictionary).values) }
    if let table = value.table { return try table.snapshot.columns.contains { try hasMarks(in: $0) } }
    return try value.vector.map { try hasMarks(in: $0) } ?? false
  }

  private static func hasMarks(in vector: Vector) throws -> Bool {
    if let arrays = vector as? ArrayVector { return !arrays.values.storage.isFixedWidth }
    guard let tuple = vector as? AnyVector else { return false }
    return try tuple.isColumnar
      || (0..<tuple.count).contains { row in
        try Interruption.check(atRow: row)
        return try hasMarks(tuple.cell(at: row))
      }
  }

  private static func read(from file: any ObjectFile, in session: SessionContext) throws -> Cell {
    let start = file.position
    let mark = try file.readBytes(upTo: ownMark.count)
    file.position = start
    guard !mark.isEmpty else { throw KernelError(.io, "the file '\(file.path)' has no further object") }
    guard mark != ownMark else { return try file.readValue() }
    let source = FileSource(file)
    let reader = WireReader(source)
    reader.textBytesMax = .max
    var decoder = WireDecoder(reader) { type, text in try WireDecoder.resolve(type, text, in: session) }
    decoder.depthMax = Int(Int32.max)
    do {
      let value = try decoder.next()
      file.position = start + source.bytesRead - reader.bufferedCount
      if let refusal = decoder.refusal { throw refusal }
      return value.isMissing ? .void : value.copy()
    } catch let error as KernelError where error.kind == .io || error.kind == .unsupported {
      throw KernelError(
        .io, "the file '\(file.path)' has no readable object at byte \(start): \(error.text)", cause: error.cause)
    }
  }
}

/// Reads a file in chunks that begin small, because most objects are.
private final class FileSource: WireSource {
  private let file: any ObjectFile
  private var chunk = WireBytes([])
  private(set) var bytesRead = 0

  init(_ file: any ObjectFile) { self.file = file }

  func nextChunk() throws -> UnsafeRawBufferPointer {
    let bytes = try file.readBytes(upTo: min(max(bytesRead, 64), 1 << 20))
    bytesRead += bytes.count
    chunk = WireBytes(bytes)
    return chunk.nextChunk()
  }

  func reserve(_ bytes: Int) throws { try Interruption.check() }
}
