import Synchronization
import WeirHost

/// Reference-counted memory under the vectors. Copies of a vector share one buffer until the first write (copy on
/// write).
///
/// `used` is the high-water mark in elements. A vector whose `count` equals `used` may append into the spare capacity,
/// even while other vectors share the buffer: they never read beyond their own `count`. When several threads may
/// append, `claim` reserves the elements.
package final class Buffer: @unchecked Sendable {
  // Unchecked: elements below a published count are not written while the buffer is shared; those after it are written
  // only by the thread that claimed them.
  package let base: UnsafeMutableRawPointer
  package let byteCapacity: Int
  private let filled = Atomic(0)
  /// The file that the memory belongs to; nil for memory of the pool.
  private let file: MappedFile?
  /// Whether a larger buffer has the memory now.
  private var isTakenOver = false

  /// The high-water mark in elements. Set directly only by a sole owner; with several owners use `claim`.
  package var used: Int {
    @inline(__always) get { filled.load(ordering: .relaxed) }
    @inline(__always) set { filled.store(newValue, ordering: .relaxed) }
  }

  /// - Parameter grows: whether more elements are going to come.
  /// - Throws: `.memory` when the machine cannot hold `byteCapacity` bytes.
  package init(byteCapacity: Int, grows: Bool = false) throws {
    let (base, capacity) = try BufferPool.allocate(byteCapacity, grows: grows)
    self.base = base
    self.byteCapacity = capacity
    file = nil
  }

  /// A buffer over a mapped file. Writes change the memory of this process, not the file.
  /// - Precondition: `bytes` is a part of `file`, and not empty.
  package init(_ file: MappedFile, _ bytes: UnsafeRawBufferPointer) {
    guard let start = bytes.baseAddress else { preconditionFailure("a buffer over no bytes") }
    base = UnsafeMutableRawPointer(mutating: start)
    byteCapacity = bytes.count
    self.file = file
  }

  /// Takes over the memory of a large buffer, and gives it more room without a copy.
  /// - Returns: nil, with nothing done, for other buffers and where the system cannot.
  /// - Precondition: nobody else uses `other`.
  init?(growing other: Buffer, to bytes: Int) throws {
    guard other.file == nil, let grown = try BufferPool.grow(other.base, other.byteCapacity, to: bytes) else {
      return nil
    }
    (base, byteCapacity) = grown
    file = nil
    other.isTakenOver = true
  }

  deinit { if file == nil, !isTakenOver { BufferPool.release(base, byteCapacity) } }

  /// Reserves the elements `range` for the caller to write.
  /// - Returns: false when `range` does not start at the high-water mark: another vector has these elements.
  func claim(_ range: Range<Int>) -> Bool {
    filled.compareExchange(expected: range.lowerBound, desired: range.upperBound, ordering: .relaxed).exchanged
  }
}
