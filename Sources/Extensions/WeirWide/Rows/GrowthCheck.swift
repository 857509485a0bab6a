import WeirTables

/// Checks the memory limit for a collection of small allocations, once for each megabyte of its growth.
struct GrowthCheck {
  private static let stepBytes = 1 << 20
  private var grantedBytes: Int = stepBytes

  /// - Parameter bytes: the present size of the collection.
  /// - Throws: `.memory`
  mutating func note(bytes: Int) throws {
    guard bytes > grantedBytes else { return }
    try BufferPool.checkRoom(bytes: Self.stepBytes)
    grantedBytes = bytes + Self.stepBytes
  }
}
