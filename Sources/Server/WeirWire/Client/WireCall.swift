import WeirHost
import WeirRuntime
import WeirTables

/// A request as a client writes it. Its errors are found before the first byte is sent.
struct WireCall {
  /// The flags "API client" and "compression allowed".
  private static let (plainFlags, compressingFlags) = (32, 96)

  private let body: [UInt8]
  private var arguments: [EmbeddedValue] = []
  private var compresses = false

  init(body: String) { self.body = ForeignBytes.bytes(of: body) }

  init(script: String) throws {
    guard !script.utf8.contains(0) else { throw KernelError.value("a script for a server must not contain a NUL") }
    self.init(body: "script\n" + script)
  }

  init(function: String, _ values: [EmbeddedValue], compresses: Bool = false) throws {
    guard !function.isEmpty, !function.utf8.contains(where: { $0 == 0 || $0 == 0x0A }) else {
      throw KernelError.value("the name of a function must be one line; a script takes no arguments")
    }
    self.init(body: "function\n\(function)\n\(values.count)\n1")
    arguments = try values.map { EmbeddedValue(try $0.cell.copyForPeer()) }
    self.compresses = compresses
    for argument in arguments {
      do { try WireEncoder.check(argument.cell) } catch let error as KernelError where error.kind == .value {
        throw KernelError(.value, "a string with a NUL character cannot be sent to a server", hint: error.hint)
      }
    }
  }

  /// - Parameter session: 0 for `connect`.
  func write(session: UInt64, to writer: WireWriter) throws {
    let flags = compresses ? Self.compressingFlags : Self.plainFlags
    // After the flags: cancellable, the priority and the parallelism, as the official clients send them.
    let header =
      session == 0 ? "API 0 \(body.count) / \(flags)_1_4_2" : "API2 \(session) \(body.count) / \(flags)_1_4_64"
    try writer.add(text: header + "\n")
    try body.withUnsafeBytes(writer.add)
    for argument in arguments {
      if compresses, let table = argument.cell.table {
        try WireEncoder.write(compressing: table.snapshot, to: writer)
      } else {
        try WireEncoder.write(argument.cell, to: writer)
      }
    }
    try writer.endMessage()
  }
}
