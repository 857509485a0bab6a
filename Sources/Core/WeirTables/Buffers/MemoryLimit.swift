import Synchronization
import WeirHost

/// The most memory that the process may hold: `setMaxMemSize`, and `maxMemSize` of the configuration.
package enum MemoryLimit {
  /// `.max` for none but that of the machine.
  private static let limit = Atomic<Int>(.max)

  package static var bytes: Int { limit.load(ordering: .relaxed) }

  /// - Throws: `.value` for a size that is not positive or that the process exceeds already.
  package static func set(gigabytes: Double) throws {
    guard gigabytes > 0 else { throw KernelError.value("the most memory must be more than 0 GB") }
    let bytes = Int(min(gigabytes, 1e9) * 1_073_741_824)
    SystemMemory.keepFilesOpen()
    if bytes <= SystemMemory.usedBytes { BufferPool.giveBackIdle() }
    let used = SystemMemory.usedBytes
    guard bytes > used else {
      throw KernelError.value("the process holds \(used >> 20) MB already, and \(bytes >> 20) MB would be the most")
    }
    limit.store(bytes, ordering: .relaxed)
  }

  /// Whether the process may hold `more` bytes beside its present ones.
  /// - Parameter pooled: bytes of blocks in use, which need not have been touched yet.
  static func holds(_ more: Int, pooled: Int, _ margin: MemoryMargin) -> Bool {
    let limit = margin.limit(bytes)
    if limit == .max { return true }
    // Measuring reads a file of the system, so small blocks share one measurement.
    let step = bytes / 512
    if more < step, unmeasuredBytes.add(more, ordering: .relaxed).newValue < step { return true }
    let fits = max(SystemMemory.usedBytes, pooled) <= limit - more
    unmeasuredBytes.store(fits && margin == .none ? 0 : step, ordering: .relaxed)
    return fits
  }

  /// The bytes that were granted since the last measurement.
  private static let unmeasuredBytes = Atomic<Int>(0)

  /// Whether the process holds half as much again as it may.
  static var isFarExceeded: Bool {
    let limit = bytes
    return limit < .max && SystemMemory.usedBytes > limit + limit / 2
  }

  /// Whether the process holds more than it may.
  static func isExceeded(_ margin: MemoryMargin = .none) -> Bool {
    let limit = margin.limit(bytes)
    return limit < .max && SystemMemory.usedBytes > limit
  }
}
