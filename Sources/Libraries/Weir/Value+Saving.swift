import WeirStorage
import WeirTables

extension Value {
  /// - Throws: `.unsupported` for functions and handles.
  package func savedBytes() throws -> [UInt8] { try SavedValue.encode(inspected) }

  /// - Throws: `.io` for corrupt bytes.
  package init(saved bytes: UnsafeRawBufferPointer) throws {
    guard bytes.count > SavedValue.headerBytes else { throw KernelError(.io, "the saved value is truncated") }
    let header = Array(bytes[..<SavedValue.headerBytes])
    self.init(try SavedValue.decode(header: header, body: Array(bytes[header.count...]), in: "the saved value", at: 0))
  }
}
