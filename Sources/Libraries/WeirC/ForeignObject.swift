import WeirTables

/// An object that C holds by an opaque pointer, which counts as one reference.
protocol ForeignObject: AnyObject {}

extension ForeignObject {
  static func of(_ pointer: OpaquePointer?) -> Self? {
    pointer.map { Unmanaged<Self>.fromOpaque(UnsafeRawPointer($0)).takeUnretainedValue() }
  }

  /// Takes the reference back from C.
  @discardableResult
  static func taking(_ pointer: OpaquePointer?) -> Self? {
    pointer.map { Unmanaged<Self>.fromOpaque(UnsafeRawPointer($0)).takeRetainedValue() }
  }

  /// Gives C a new reference.
  func retained() -> OpaquePointer { OpaquePointer(Unmanaged.passRetained(self).toOpaque()) }
}

/// The original bytes of a string, and a zero after them.
final class ForeignText: @unchecked Sendable {
  // Unchecked: the memory does not change after `init`.
  let start: UnsafePointer<CChar>
  let count: Int

  init(_ text: String) {
    let bytes = ForeignBytes.bytes(of: text) + [0]
    let memory = UnsafeMutableRawPointer.allocate(byteCount: bytes.count, alignment: 1)
    memory.copyMemory(from: bytes, byteCount: bytes.count)
    start = UnsafePointer(memory.assumingMemoryBound(to: CChar.self))
    count = bytes.count - 1
  }

  deinit { start.deallocate() }
}
