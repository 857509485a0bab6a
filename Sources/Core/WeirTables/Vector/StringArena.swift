import Synchronization
import WeirHost

/// The location of a string in a `StringArena`: 36 bits of offset (64 GiB) and 28 of length (256 MiB). Zero is the
/// empty string, which is null.
@usableFromInline
package struct StringReference: Sendable {
  @usableFromInline package let bits: UInt64

  /// A text without letters that is not null.
  package static var emptyText: StringReference { StringReference(offset: 1, length: 0) }

  package static let lengthMax = (1 << 28) - 1
  package static let offsetMax = (1 << 36) - 1

  @inlinable @inline(__always) package init(bits: UInt64) { self.bits = bits }
  @inlinable @inline(__always) package init(offset: Int, length: Int) { bits = UInt64(offset) << 28 | UInt64(length) }
  @inlinable @inline(__always) package var offset: Int { Int(bits >> 28) }
  @inlinable @inline(__always) package var length: Int { Int(bits & 0xFFF_FFFF) }
}

/// Append-only storage for the bytes of strings, shared by vectors.
///
/// The bytes lie in chunks that never move, each twice as large as the previous one, so reading takes no lock while
/// others append. The leading bit of an offset gives its chunk. A string never crosses chunks; the rest of a chunk
/// stays unused. Vectors free the strings that they do not use by moving to another arena: see `StringVector+Freeing`.
@usableFromInline
package final class StringArena: @unchecked Sendable {
  // Unchecked: strings are written before their references are published. Appending takes `adding`, or is done by a
  // sole owner.
  /// For each chunk the address that the offset 0 would have if the chunk reached there.
  @usableFromInline let origins: UnsafeMutablePointer<UInt>
  private let adding = Mutex(())
  package private(set) var used: Int
  /// The offset behind the chunk that is being filled.
  private var end: Int
  private let filled = Atomic(0)
  /// The `byteCount` from which a vector checks how much of the arena it uses, before it adds a string.
  let reviewByteCount = Atomic(StringArena.spareBytes)

  /// The unused bytes that any vector may keep. The eager mode has few, so that small tests free strings.
  package static var spareBytes: Int { ExecutionMode.size(4096, eager: 8) }

  /// The bytes of all strings, whether a vector still refers to them or not.
  package var byteCount: Int { filled.load(ordering: .relaxed) }
  var isDueForReview: Bool { byteCount > reviewByteCount.load(ordering: .relaxed) }

  /// Bytes of the smallest chunk: chunk `c` holds the offsets from `smallest << c - smallest` on, `smallest << c` of
  /// them.
  @inlinable static var smallest: Int { 64 }
  @inlinable static var smallestBits: Int { 6 }
  private static let chunkCount = 36 - smallestBits

  /// The file or dictionary whose bytes the first chunks are; nil when all chunks are the arena's own.
  private let owner: AnyObject?
  package var dictionary: TextDictionary? { owner.flatMap { $0 as? TextDictionary } }
  /// The first chunk that is the arena's own.
  private let ownChunks: Int

  /// - Parameter capacity: the size of the first chunk, rounded up.
  package init(capacity: Int = 64) {
    origins = .allocate(capacity: StringArena.chunkCount)
    origins.initialize(repeating: 0, count: StringArena.chunkCount)
    owner = nil
    ownChunks = 0
    let first = StringArena.chunk(at: max(capacity, 1) - 1)
    used = StringArena.start(of: first)
    end = used
    // The empty string lies at offset 0: some address, whatever chunk is the first.
    origins[0] = UInt(bitPattern: origins)
    if capacity > StringArena.size(of: first) { open(first + 1) } else { open(first) }
  }

  /// An arena over a mapped file or a dictionary, whose strings start at offset 0.
  /// - Precondition: `bytes` is a part of `owner`, and not empty.
  package init(_ owner: AnyObject, _ bytes: UnsafeRawBufferPointer) {
    origins = .allocate(capacity: StringArena.chunkCount)
    origins.initialize(repeating: 0, count: StringArena.chunkCount)
    self.owner = owner
    ownChunks = StringArena.chunk(at: bytes.count - 1) + 1
    for chunk in 0..<ownChunks { origins[chunk] = UInt(bitPattern: bytes.baseAddress) }
    end = StringArena.start(of: ownChunks)
    used = end
    filled.store(bytes.count, ordering: .relaxed)
  }

  deinit {
    for chunk in ownChunks..<StringArena.chunkCount
    where origins[chunk] != 0 && origins[chunk] != UInt(bitPattern: origins) {
      UnsafeMutablePointer<UInt8>(bitPattern: origins[chunk] &+ UInt(bitPattern: StringArena.start(of: chunk)))?
        .deallocate()
    }
    origins.deallocate()
  }

  @inlinable @inline(__always) static func chunk(at offset: Int) -> Int {
    Int.bitWidth - 1 - (offset &+ smallest).leadingZeroBitCount - smallestBits
  }
  @inline(__always) private static func size(of chunk: Int) -> Int { smallest << chunk }
  @inline(__always) private static func start(of chunk: Int) -> Int { smallest << chunk - smallest }

  @inlinable @inline(__always)
  package func bytes(_ reference: StringReference) -> UnsafeBufferPointer<UInt8> {
    let offset = reference.offset
    return UnsafeBufferPointer(
      start: UnsafePointer(bitPattern: origins[StringArena.chunk(at: offset)] &+ UInt(bitPattern: offset)),
      count: reference.length)
  }

  /// Appends a string; safe for several threads.
  /// - Throws: `.memory` for a string over 256 MiB or an arena over 64 GiB.
  package func add(_ bytes: UnsafeBufferPointer<UInt8>) throws -> StringReference {
    try adding.withLock { _ in try addAlone(bytes) }
  }

  /// Adds a string for the only holder of the arena.
  /// - Throws: as `add`.
  func addAlone(_ bytes: UnsafeBufferPointer<UInt8>) throws -> StringReference {
    guard let source = bytes.baseAddress, bytes.count > 0 else { return StringReference(bits: 0) }
    guard bytes.count <= StringReference.lengthMax else { throw StringArena.full(bytes.count) }
    if used + bytes.count > end { try openChunk(toHold: bytes.count) }
    let start = used
    let place = UnsafeMutablePointer<UInt8>(
      bitPattern: origins[StringArena.chunk(at: start)] &+ UInt(bitPattern: start)
    ).unsafelyUnwrapped
    place.update(from: source, count: bytes.count)
    advance(by: bytes.count)
    return StringReference(offset: start, length: bytes.count)
  }

  /// Adds `count` strings whose lengths are known, many at a time; safe for several threads.
  /// - Parameters:
  ///   - references: gets those of the strings; 0 for an empty one.
  ///   - write: fills the bytes of a string that is not empty.
  /// - Throws: as `add`, and `.interrupted`.
  @inline(__always)
  func add(
    count: Int, references: UnsafeMutablePointer<UInt64>, length: (_ row: Int) -> Int,
    write: (_ row: Int, UnsafeMutablePointer<UInt8>) -> Void
  ) throws {
    var row = 0
    while row < count {
      if row > 0 { try Interruption.check() }
      var (end, total) = (row, 0)
      while end < count, end &- row < 1024, total < 1 << 15 {
        let own = length(end)
        guard own <= StringReference.lengthMax else { throw StringArena.full(own) }
        references[end] = UInt64(truncatingIfNeeded: own)
        total &+= own
        end &+= 1
      }
      var offset = try reserve(total)
      let origin = origins[StringArena.chunk(at: offset)]
      while row < end {
        let own = Int(truncatingIfNeeded: references[row])
        if own > 0, let target = UnsafeMutablePointer<UInt8>(bitPattern: origin &+ UInt(bitPattern: offset)) {
          write(row, target)
          references[row] = StringReference(offset: offset, length: own).bits
          offset &+= own
        }
        row &+= 1
      }
    }
  }

  /// Adds the bytes of many strings as they are; safe for several threads.
  /// - Returns: the offset of the first byte.
  /// - Precondition: `block` is not empty.
  func add(block: UnsafeRawBufferPointer) throws -> Int {
    let offset = try reserve(block.count)
    let start = UnsafeMutableRawPointer(bitPattern: origins[StringArena.chunk(at: offset)] &+ UInt(bitPattern: offset))
    UnsafeMutableRawBufferPointer(start: start, count: block.count).copyMemory(from: block)
    return offset
  }

  /// The offset of `count` new bytes in one chunk, which the caller writes.
  private func reserve(_ count: Int) throws -> Int {
    guard count > 0 else { return 0 }
    try BufferPool.checkRoom(bytes: count)
    return try adding.withLock { _ in
      if used + count > end { try openChunk(toHold: count) }
      advance(by: count)
      return used - count
    }
  }

  @inline(__always)
  private func advance(by count: Int) {
    used += count
    filled.store(byteCount &+ count, ordering: .relaxed)
    checkInvariants()
  }

  /// The next string goes into the chunk that ends at `end`, which has memory.
  private func checkInvariants() {
    #if WEIR_INTERNAL_CHECKS
      let chunk = StringArena.chunk(at: end - 1)
      precondition(end == StringArena.start(of: chunk) + StringArena.size(of: chunk), "\(end) is no border of chunks")
      precondition((StringArena.start(of: chunk)...end).contains(used), "\(used) bytes used, in a chunk up to \(end)")
      precondition(chunk >= ownChunks && origins[chunk] != 0, "chunk \(chunk) has no memory of its own")
    #endif
  }

  private func openChunk(toHold count: Int) throws {
    var chunk = StringArena.chunk(at: end)
    while chunk < StringArena.chunkCount, StringArena.size(of: chunk) < count { chunk += 1 }
    guard chunk < StringArena.chunkCount else { throw StringArena.full(count) }
    try BufferPool.checkAddressSpace(bytes: StringArena.size(of: chunk))
    // Chunks double, so most of a new one may stay untouched. Only a part of it counts against the limit of memory.
    try BufferPool.checkRoom(bytes: max(count, StringArena.size(of: chunk) / 8))
    open(chunk)
  }

  private func open(_ chunk: Int) {
    used = StringArena.start(of: chunk)
    end = used + StringArena.size(of: chunk)
    let memory = UnsafeMutablePointer<UInt8>.allocate(capacity: StringArena.size(of: chunk))
    origins[chunk] = UInt(bitPattern: memory) &- UInt(bitPattern: used)
  }

  private static func full(_ count: Int) -> KernelError {
    .memory("a string of \(count) bytes is longer than a column can hold")
  }
}
