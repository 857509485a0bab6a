import WeirHost
import WeirRuntime
import WeirTables

/// The answer to a request.
package enum WireAnswer {
  /// The request has no value.
  case done
  case value(EmbeddedValue, decimalsAsDoubles: Bool = false)
  /// A table that the client reads in blocks.
  case blocks(TableSnapshot, rows: Int, decimalsAsDoubles: Bool)
  case tensor(Vector, shape: [Int])
  case error(String)
  /// An answer without its session id, as `writeRest` has written it.
  case recorded([UInt8])

  /// The longest error line. Longer messages quote a value.
  private static let errorBytesMax = 8192

  /// The answer with a result, in the form that the request asks for.
  /// - Throws: for a value that cannot be sent.
  package init(_ result: consuming Cell, to request: WireRequest) throws {
    let asDoubles = request.flags.contains(.decimalsAsDoubles)
    var value = EmbeddedValue(try result.copyForPeer())
    let rows = value.cell.table?.snapshot
    if let durations = result.vector, durations.rowType == .duration {
      // DolphinDB has no vector of DURATION, and Java cannot read one.
      let tuple = AnyVector(capacity: durations.count)
      for row in 0..<durations.count { tuple.push(durations.cell(at: row)) }
      value = EmbeddedValue(.vector(tuple))
    }
    try WireEncoder.check(value.cell)
    // The C++ client cannot read a tensor, and gets its printed form.
    let takesTensor = result.heapKind == .resource && request.fetchRows == 0 && !request.flags.contains(.cppClient)
    if takesTensor, let tensor = result.object as? any TensorRepresentable, let elements = tensor.vector {
      self = .tensor(elements, shape: tensor.shape)
    } else if request.fetchRows == 0 {
      self = value.cell.isMissing || value.cell.isNothing ? .done : .value(value, decimalsAsDoubles: asDoubles)
    } else if let rows {
      self = .blocks(rows, rows: request.fetchRows, decimalsAsDoubles: asDoubles)
    } else {
      // Also for no value: the Python client crashes on any other answer.
      throw KernelError.type("Fetch size can only be set when executing scripts that return a table")
    }
  }

  /// The error line: `name error: [line #2] Cannot recognize the token prcie; did you mean …`.
  package init(_ error: any Error, in sources: SourceLibrary) {
    let first = ScriptError.list(error)[0]
    let line = sources[first.span].map { "[line #\($0.position(of: first.span.start).line)] " } ?? ""
    self = .error("\(first.kind.rawValue) error: \(line)\(first)")
  }

  package func write(session: Int64, to writer: WireWriter) throws {
    try writer.add(text: String(session))
    try writeRest(to: writer)
    try writer.endMessage()
  }

  /// Writes all that follows the session id.
  func writeRest(to writer: WireWriter) throws {
    switch self {
    case .done: try writer.add(text: " 0 1\nOK\n")
    case .value(let value, let asDoubles):
      try writer.add(text: " 1 1\nOK\n")
      try WireEncoder.write(value.cell, to: writer, decimalsAsDoubles: asDoubles)
    case .blocks(let table, let rows, let asDoubles):
      try writer.add(text: " 1 1\nOK\n")
      try WireEncoder.write(table, inBlocksOf: rows, to: writer, decimalsAsDoubles: asDoubles)
    case .tensor(let elements, let shape):
      try writer.add(text: " 1 1\nOK\n")
      try WireEncoder.write(tensor: elements, shape: shape, to: writer)
    case .error(let text):
      // Clients decode the line as UTF-8, so foreign bytes stay escaped.
      let line = text.utf8.prefix(WireAnswer.errorBytesMax).map { $0 == 0x0A || $0 == 0x0D || $0 == 0 ? 0x20 : $0 }
      try Array(" 0 1\n\(String(decoding: line, as: UTF8.self))\n".utf8).withUnsafeBytes(writer.add)
    case .recorded(let bytes): try bytes.withUnsafeBytes(writer.add)
    }
  }

  /// Writes the output of one `print`, which precedes the answer.
  package static func write(printed text: String, to writer: WireWriter) throws {
    try writer.add(text: "MSG\n")
    try (text.utf8.map { $0 == 0 ? 0x20 : $0 } + [0]).withUnsafeBytes(writer.add)
    try writer.endMessage()
  }

  /// Writes a message of a subscription.
  /// - Parameter offset: of the last row; -1 for the schema and for an error.
  package static func write(
    message: borrowing Cell, topic: String, offset: Int, sentMilliseconds: Int64, decimalsAsDoubles: Bool = false,
    to writer: WireWriter
  ) throws {
    try writer.add(UInt8(1))
    try writer.add(sentMilliseconds)
    try writer.add(Int64(offset))
    try writer.add(terminated: topic)
    try WireEncoder.write(message, to: writer, decimalsAsDoubles: decimalsAsDoubles)
    try writer.endMessage()
  }
}
