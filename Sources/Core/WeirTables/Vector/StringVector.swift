import CKernels
import WeirHost

/// A vector of strings: references into a `StringArena`, which slices, copies and gathered rows share.
@usableFromInline
package final class StringVector: Vector, @unchecked Sendable {
  /// The references, as a vector of LONG; `raw` is its memory.
  private(set) var references: FixedVector
  @usableFromInline package private(set) var arena: StringArena

  /// `count` null strings of STRING or BLOB.
  package convenience init(_ type: ElementType = .string, count: Int) throws {
    let references = try FixedVector(.long, count: count)
    references.pointer(Int64.self).update(repeating: 0, count: count)
    self.init(type, references: references, arena: StringArena())
  }

  package init(_ type: ElementType, references: FixedVector, arena: StringArena) {
    self.references = references
    self.arena = arena
    super.init(type: type, storage: .string, scale: 0, count: references.count, raw: references.raw)
  }

  package convenience init(_ strings: [String]) throws {
    try self.init(.string, count: 0)
    try reserve(strings.count)
    for string in strings { try appendText(string) }
  }

  private func adopt() {
    count = references.count
    raw = references.raw
  }

  override func takeElements() throws -> Bool {
    try references.makeUnique()
    adopt()
    return true
  }

  override func close(_ gaps: RowGaps) {
    references.closeElements(gaps)
    adopt()
    freeUnusedStrings()
  }

  package override func become(_ other: Vector) {
    guard let other = other as? StringVector else { preconditionFailure("elements of another kind") }
    references.become(other.references)
    arena = other.arena
    adopt()
  }

  /// The bytes of one element; valid until the vector is released or written.
  @inlinable @inline(__always)
  package func bytes(at index: Int) -> UnsafeBufferPointer<UInt8> {
    arena.bytes(StringReference(bits: pointer(UInt64.self)[index]))
  }

  /// Asks for the bytes of a later row, in a loop over all rows: those of a dictionary lie far apart.
  @inline(__always)
  package func prefetch(after row: Int) { weir_prefetch(bytes(at: min(row &+ 12, count &- 1)).baseAddress) }

  package override func sharingHeader() -> Vector {
    StringVector(type, references: references.sharingHeader(), arena: arena)
  }

  /// A vector of these strings for a reader whose additions must not stay with a shared dictionary.
  package func withOwnArena() -> StringVector {
    arena.dictionary.map { StringVector(type, references: references.sharingHeader(), arena: $0.arena()) } ?? self
  }

  package override func cell(at index: Int) -> Cell {
    .literal(String(decoding: bytes(at: index), as: UTF8.self), type)
  }
  package override func isNull(at index: Int) -> Bool { pointer(UInt64.self)[index] == 0 }

  package override func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> Vector {
    let gathered = try FixedVector(.long, count: indices.count)
    try gatherElements(indices, into: gathered, null: UInt64(0), threads)
    return StringVector(type, references: gathered, arena: arena)
  }

  package override func slice(_ start: Int, _ count: Int) -> Vector {
    StringVector(type, references: references.slice(start, count), arena: arena)
  }

  package override func emptyLike(capacity: Int) throws -> Vector {
    StringVector(type, references: try FixedVector(.long, count: 0, capacity: capacity), arena: StringArena())
  }

  package override func reserve(_ extra: Int) throws {
    try references.reserve(extra)
    adopt()
  }

  package override func removeAll() throws {
    try references.removeAll()
    adopt()
    freeUnusedStrings()
  }

  /// Appends a string without a conversion.
  package func appendText(_ text: String) throws {
    var text = text
    try text.withUTF8 { try appendBytes($0) }
  }

  /// Adds a string to the arena, which may be another one afterwards.
  private func add(_ bytes: UnsafeBufferPointer<UInt8>) throws -> StringReference {
    if arena.isDueForReview { return try addAfterReview(bytes) }
    return isKnownUniquelyReferenced(&arena) ? try arena.addAlone(bytes) : try arena.add(bytes)
  }

  @inline(never)
  private func addAfterReview(_ bytes: UnsafeBufferPointer<UInt8>) throws -> StringReference {
    // The bytes may lie in the arena that this vector leaves.
    try withExtendedLifetime(arena) {
      freeUnusedStrings()
      return try arena.add(bytes)
    }
  }

  package func appendBytes(_ bytes: UnsafeBufferPointer<UInt8>) throws {
    // Most functions of texts end here for every row.
    try Interruption.check(atRow: count)
    let reference = try add(bytes)
    try Unmanaged.passUnretained(references)._withUnsafeGuaranteedRef { references in
      _ = try references.append(scalar: RawCell(tag: references.scalarTag, bits: reference.bits))
      count = references.count
      raw = references.raw
    }
  }

  /// Adds a text without letters that is not null. Only time-series tables tell the two apart.
  package func appendEmptyText() throws {
    try references.extend(1).storeBytes(of: StringReference.emptyText.bits, as: UInt64.self)
    adopt()
  }

  package override func append(_ value: borrowing Cell) throws { try appendText(try value.literalForStorage(type)) }

  package override func append(contentsOf other: Vector) throws {
    let source = try other.converted(to: .string, scale: 0)
    let longer = StringVector(type, references: references.sharingHeader(), arena: arena)
    if let strings = source as? StringVector, strings.arena === arena {
      try longer.references.append(contentsOf: strings.references)
    } else if let strings = source as? StringVector {
      try longer.copy(strings)
    } else {
      try longer.reserve(source.count)
      for row in 0..<source.count { try longer.appendText(source.text(at: row)) }
    }
    become(longer)
  }

  /// Appends the strings of another arena. After an error the vector is not to be used.
  package func copy(_ strings: StringVector, on threads: (any Threads)? = nil) throws {
    if arena.isDueForReview { freeUnusedStrings() }
    let target = try references.extend(strings.count).assumingMemoryBound(to: UInt64.self)
    adopt()
    guard let threads, strings.count >= 1 << 12 else {
      return try strings.copy(0..<strings.count, into: arena, references: target)
    }
    try threads.forEachParallel(threads.parallelism) { [arena] piece in
      let rows = RowPieces.range(piece, of: threads.parallelism, rows: strings.count)
      try strings.copy(rows, into: arena, references: target + rows.lowerBound)
    }
  }

  /// Adds some strings to another arena, and writes their references there.
  func copy(
    _ rows: Range<Int>, into other: StringArena, references target: UnsafeMutablePointer<UInt64>
  ) throws {
    if let dictionary = arena.dictionary, dictionary.count <= 2 * rows.count {
      let part = StringVector(type, references: references.slice(rows.lowerBound, rows.count), arena: arena)
      if try dictionary.copy(part, into: other, references: target) { return }
    }
    let (source, own) = (pointer(UInt64.self) + rows.lowerBound, arena)
    try other.add(count: rows.count, references: target) {
      StringReference(bits: source[$0]).length
    } write: {
      prefetch(after: rows.lowerBound &+ $0)
      own.bytes(StringReference(bits: source[$0])).copy(to: $1)
    }
    let emptyText = StringReference.emptyText.bits
    for row in 0..<rows.count where target[row] == 0 && source[row] != 0 { target[row] = emptyText }
  }

  /// Writes as many strings to checked positions, all of them or none.
  func scatter(_ values: StringVector, _ selection: ResolvedIndex) throws {
    // Strings are first added to the arena; they have no effect until the references are written.
    var written: FixedVector = values.references
    if values.arena !== arena {
      if arena.isDueForReview { freeUnusedStrings() }
      written = try FixedVector(.long, count: values.count)
      try values.copy(0..<values.count, into: arena, references: written.pointer(UInt64.self))
    }
    try references.scatter(written, selection)
    adopt()
  }

  package override func set(_ index: Int, _ value: borrowing Cell) throws {
    try checkIndex(index)
    var text = try value.literalForStorage(type)
    let reference = try text.withUTF8 { try add($0) }
    try references.makeUnique()
    references.pointer(UInt64.self)[index] = reference.bits
    adopt()
  }

  package override func freeUnusedStrings() { reviewArena() }
  package override var keepsStringsOfSource: Bool { isSmallPartOfArena }
}
