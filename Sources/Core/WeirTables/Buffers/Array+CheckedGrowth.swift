extension Array where Element == UInt8 {
  /// Checks the memory for more bytes of a text that may become far longer than the arguments of a function.
  /// - Throws: `.memory`
  package func checkRoom(toAppend more: Int) throws {
    // An array at least doubles its capacity when it grows.
    if count + more > capacity { try BufferPool.checkRoom(bytes: Swift.max(count + more, 2 * capacity)) }
  }
}
