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
  /// It grows only in a `Reservation`.
  package var byteCapacity: Int { @inline(__always) get { capacity.load(ordering: .relaxed) } }
  private let capacity: Atomic<Int>
  private let filled = Atomic(0)
  /// The file that the memory belongs to; nil for memory of the pool.
  private let file: MappedFile?
  /// Whether a larger buffer has the memory now.
  private var isTakenOver = false
  /// The binary logarithm of the size of its `Reservation`; 0 for none.
  private var reservedLog: UInt8 = 0
  /// The binary logarithm of the bytes that its column is expected to reach; 0 for other vectors.
  let expectedLog = Atomic<UInt8>(0)

  /// The high-water mark in elements. Set directly only by a sole owner; with several owners use `claim`.
  package var used: Int {
    @inline(__always) get { filled.load(ordering: .relaxed) }
    @inline(__always) set { filled.store(newValue, ordering: .relaxed) }
  }

  var usedAddress: UnsafeMutableRawPointer { withUnsafePointer(to: filled) { UnsafeMutableRawPointer(mutating: $0) } }

  /// - Parameter grows: whether more elements are going to come.
  /// - Throws: `.memory` when the machine cannot hold `byteCapacity` bytes.
  package init(byteCapacity: Int, grows: Bool = false) throws {
    let (base, capacity) = try BufferPool.allocate(byteCapacity, grows: grows)
    self.base = base
    self.capacity = Atomic(capacity)
    file = nil
  }

  /// A buffer over a mapped file. Writes change the memory of this process, not the file.
  /// - Precondition: `bytes` is a part of `file`, and not empty.
  package init(_ file: MappedFile, _ bytes: UnsafeRawBufferPointer) {
    guard let start = bytes.baseAddress else { preconditionFailure("a buffer over no bytes") }
    base = UnsafeMutableRawPointer(mutating: start)
    capacity = Atomic(bytes.count)
    self.file = file
  }

  /// Takes over the memory of a large buffer, and gives it more room without a copy.
  /// - Returns: nil, with nothing done, for other buffers and where the system cannot.
  /// - Precondition: nobody else uses `other`.
  init?(growing other: Buffer, to bytes: Int) throws {
    guard other.file == nil, other.reservedLog == 0,
      let grown = try BufferPool.grow(other.base, other.byteCapacity, to: bytes)
    else { return nil }
    base = grown.0
    capacity = Atomic(grown.1)
    file = nil
    other.isTakenOver = true
  }

  /// A buffer in a `Reservation`, for a column that outgrows `other`.
  /// - Returns: nil where the column is too small for one, or the system refuses it.
  init?(reservingFor other: Buffer, _ bytes: Int) throws {
    guard let reserved = Reservation.make(for: bytes, expectedLog: other.expectedLog.load(ordering: .relaxed)) else {
      return nil
    }
    (base, reservedLog) = reserved
    capacity = Atomic(0)
    file = nil
    guard try growInPlace(to: bytes) else { return nil }
  }

  deinit {
    if reservedLog > 0 {
      Reservation.release(base, log: reservedLog, committed: byteCapacity)
    } else if file == nil, !isTakenOver {
      BufferPool.release(base, byteCapacity)
    }
  }

  /// Gives it more room at its address, so that the vectors that share it stay valid.
  /// - Returns: false, with nothing done, unless its `Reservation` has the room.
  func growInPlace(to bytes: Int) throws -> Bool {
    guard reservedLog > 0, bytes <= 1 << Int(reservedLog) else { return false }
    while case let old = byteCapacity, old < bytes {
      let added: Int = try Reservation.commit(base + old, bytes: bytes - old)
      // Another vector over this buffer may have done the same.
      if !capacity.compareExchange(expected: old, desired: old + added, ordering: .relaxed).exchanged {
        BufferPool.uncount(added)
      }
    }
    return true
  }

  /// Reserves the elements `range` for the caller to write.
  /// - Returns: false when `range` does not start at the high-water mark: another vector has these elements.
  func claim(_ range: Range<Int>) -> Bool {
    filled.compareExchange(expected: range.lowerBound, desired: range.upperBound, ordering: .relaxed).exchanged
  }
}
