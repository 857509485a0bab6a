import Synchronization
import WeirHost

/// Distinct strings that the rows of columns share. Each lies after four bytes with its code, so a reference tells its
/// code wherever it is copied to. Code 0 is null.
///
///     let dictionary = try TextDictionary(count: 3, byteCount: records.count) { $0.copyBytes(from: records) }
///     let column = try dictionary?.strings(.string, codes: codes)
package final class TextDictionary: @unchecked Sendable {
  // Unchecked: the vectors do not change.
  private let bytes: FixedVector
  /// By code.
  private let references: FixedVector
  /// Nil until it is needed.
  private let knownForeignBytes = Mutex<Bool?>(nil)

  package static let headerBytes = 4
  /// Kernels may read whole vector registers.
  private static let paddingBytes = 64

  package var count: Int { references.count }
  package var byteCount: Int { bytes.count + references.count * 8 }

  /// - Parameters:
  ///   - count: of the strings, with null.
  ///   - fill: writes a record for each string but null: its length in four bytes, and its bytes.
  /// - Returns: nil for bytes that are not such records.
  package init?(count: Int, byteCount: Int, _ fill: (UnsafeMutableRawBufferPointer) throws -> Void) throws {
    let bytes = try FixedVector(.char, count: byteCount + Self.paddingBytes)
    let references = try FixedVector(.long, count: count)
    let (start, target) = (bytes.raw, references.pointer(UInt64.self))
    try fill(UnsafeMutableRawBufferPointer(start: start, count: byteCount))
    (start + byteCount).initializeMemory(as: UInt8.self, repeating: 0, count: Self.paddingBytes)
    target[0] = 0
    var offset = 0
    for code in 1..<count {
      let length = Int(start.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
      guard length > 0, length <= min(byteCount - offset - Self.headerBytes, StringReference.lengthMax) else {
        return nil
      }
      start.storeBytes(of: UInt32(truncatingIfNeeded: code), toByteOffset: offset, as: UInt32.self)
      target[code] = StringReference(offset: offset + Self.headerBytes, length: length).bits
      offset += Self.headerBytes + length
    }
    guard offset == byteCount else { return nil }
    self.bytes = bytes
    self.references = references
  }

  /// An arena with these strings. What is added to it goes with it.
  func arena() -> StringArena { StringArena(self, UnsafeRawBufferPointer(start: bytes.raw, count: bytes.count)) }

  /// The strings by their codes.
  package var texts: StringVector { StringVector(.string, references: references.sharingHeader(), arena: arena()) }

  /// The strings of the dictionary, with null for the codes that do not occur.
  func texts(among codes: FixedVector) throws -> StringVector {
    let own = try FixedVector(.long, count: count)
    let (source, target, used) = (references.pointer(UInt64.self), own.pointer(UInt64.self), codes.pointer(Int32.self))
    target.update(repeating: 0, count: count)
    for row in 0..<codes.count { target[Int(used[row])] = .max }
    for code in 0..<count { target[code] &= source[code] }
    return withExtendedLifetime(codes) { StringVector(.string, references: own, arena: arena()) }
  }

  /// - Precondition: `codes` is of INT, and all are below `count`.
  package func strings(_ type: ElementType, codes: FixedVector) throws -> Vector {
    try StringVector(type, references: references, arena: arena()).gather(codes: codes)
  }

  /// Whether a column over `arena()` has no other strings.
  private func holds(_ column: StringVector) -> Bool {
    let source = column.pointer(UInt64.self)
    let (last, emptyText) = (StringReference(offset: bytes.count, length: 0).bits - 1, StringReference.emptyText.bits)
    // Each term sets the highest bit for one kind of other strings. Comparisons of 64 bits would not be vectorised.
    var others: UInt64 = 0
    for row in 0..<column.count {
      let difference = source[row] ^ emptyText
      others |= source[row] | (last &- source[row]) | ((difference &- 1) & ~difference)
    }
    return others >> 63 == 0
  }

  /// Copies the strings of a column over `arena()` to another arena, by copying the dictionary as one block.
  /// - Parameter target: gets the references of the strings there.
  /// - Returns: false, with nothing done, when the block would be more than twice as large as the strings.
  func copy(
    _ column: StringVector, into other: StringArena, references target: UnsafeMutablePointer<UInt64>
  ) throws
    -> Bool
  {
    guard holds(column) else { return false }
    let (source, count) = (column.pointer(UInt64.self), column.count)
    defer { withExtendedLifetime((self, column)) {} }
    var total = 0
    for row in 0..<count { total &+= StringReference(bits: source[row]).length }
    guard bytes.count <= 2 * total else { return false }
    let offset = try other.add(block: UnsafeRawBufferPointer(start: bytes.raw, count: bytes.count))
    let shift = StringReference(offset: offset, length: 0).bits
    for row in 0..<count { target[row] = source[row] == 0 ? 0 : source[row] &+ shift }
    return true
  }

  /// The length of each string of a column over `arena()` as INT, without a look at its bytes.
  /// - Returns: nil when the column has other strings too, or a string may have `ForeignBytes`.
  package func byteCounts(of column: StringVector) throws -> Vector? {
    let hasForeignBytes = knownForeignBytes.withLock { known in
      // The padding lets the search read four bytes.
      let all = TextBytes(start: bytes.pointer(UInt8.self), count: bytes.count)
      known = known ?? (ForeignBytes.firstEscape(all, from: 0) != nil)
      return known == true
    }
    guard !hasForeignBytes, holds(column) else { return nil }
    let counts = try FixedVector(.int, count: column.count)
    let (source, target) = (column.pointer(UInt64.self), counts.pointer(Int32.self))
    for row in 0..<column.count { target[row] = Int32(truncatingIfNeeded: StringReference(bits: source[row]).length) }
    return withExtendedLifetime(column) { counts }
  }

  /// Compares each row of a column over `arena()` with one string, by its reference alone.
  /// - Parameter equal: the answer, 0 or 1, for the rows that have the string.
  /// - Returns: false, with nothing done, when the column has other strings too, or too few rows to pay for the search.
  func match(_ column: StringVector, _ text: TextBytes, equal: Int8, into target: UnsafeMutablePointer<Int8>) -> Bool {
    let rowCount: Int = column.count
    guard Shortcut.blocks.isOn, count * 4 <= rowCount, holds(column) else { return false }
    let (known, source) = (references.pointer(UInt64.self), column.pointer(UInt64.self))
    let start: UnsafeMutablePointer<UInt8> = bytes.pointer(UInt8.self)
    var wanted: UInt64 = .max
    for code in 0..<count {
      let own = StringReference(bits: known[code])
      guard ByteOrder.equalInLoop(TextBytes(start: start + own.offset, count: own.length), text) else { continue }
      wanted = own.bits
      break
    }
    for row in 0..<rowCount { target[row] = equal ^ (source[row] == wanted ? 0 : 1) }
    return withExtendedLifetime((self, column)) { true }
  }

  /// The code of each row of a column over `arena()`; nil when it has other strings too.
  func codes(of column: StringVector, _ threads: any Threads) throws -> FixedVector? {
    guard holds(column) else { return nil }
    let source = column.pointer(UInt64.self)
    let codes = try FixedVector(.int, count: column.count)
    let (start, target) = (bytes.raw, codes.pointer(Int32.self))
    try RowPieces.forEachChunk(rows: column.count, threads) { _, rows in
      for row in rows {
        let offset = StringReference(bits: source[row]).offset
        let code = start.loadUnaligned(fromByteOffset: max(offset &- Self.headerBytes, 0), as: Int32.self)
        target[row] = code & Int32(truncatingIfNeeded: (0 &- offset) >> 63)
      }
    }
    return withExtendedLifetime((self, column)) { codes }
  }
}

extension Vector {
  /// The dictionary that a column of strings was read with.
  package final var textDictionary: TextDictionary? {
    storage == .string ? (self as? StringVector)?.arena.dictionary : nil
  }

  /// Applies a function of single strings once to each distinct string of a column with a `textDictionary`.
  /// - Parameter kernel: gives an element for each string.
  /// - Returns: nil where that saves nothing, or the kernel refuses a string: then the rows decide the error.
  package final func mappingDictionary(_ threads: any Threads, _ kernel: (Vector) throws -> Vector) throws -> Vector? {
    guard storage == .string, Shortcut.blocks.isOn, let encoded = try encoded(searches: false, threads) else {
      return nil
    }
    do { return try kernel(encoded.values).gather(codes: encoded.codes) } catch let error as KernelError
      where error.kind != .interrupted && error.kind != .memory
    {
      return nil
    }
  }
}
