import CKernels
import WeirHost

/// A vector of elements of one type: the base class of a family that is closed within this module.
///
/// A vector is a header over buffers that several headers can share. Arguments and `&x` alias the header; an assignment
/// makes a new header over the same buffers, and the first write copies the buffer (copy on write).
@usableFromInline
package class Vector: HeapObject, @unchecked Sendable {
  // Unchecked: a header is written by the session that owns it; a table hands out fresh headers to its readers.
  package final let type: ElementType
  @usableFromInline package final let storage: Storage
  /// The scale of DECIMAL elements; 0 for other types.
  package final let scale: Int
  /// The tag of a cell that holds one of the elements in place.
  package final let scalarTag: UInt64
  package final internal(set) var count: Int
  /// The memory of the elements: fixed-width values, symbol codes, string references or cells. For an array vector that
  /// of its values.
  @usableFromInline package final internal(set) var raw: UnsafeMutableRawPointer
  /// The column name that a table gets when it is made from this vector; nil for most vectors.
  package final var label: ColumnLabel?

  init(type: ElementType, storage: Storage, scale: Int, count: Int, raw: UnsafeMutableRawPointer) {
    self.type = type
    self.storage = storage
    self.scale = scale
    scalarTag = UInt64(type.rawValue) | UInt64(scale) << 8
    self.count = count
    self.raw = raw
  }

  /// The elements, for kernels that have switched on `storage`.
  /// - Precondition: `Element` is the type of `storage`.
  @inlinable @inline(__always)
  package final func pointer<Element: BitwiseCopyable>(
    _ element: Element.Type = Element.self
  ) -> UnsafeMutablePointer<Element> {
    assert(MemoryLayout<Element>.stride == storage.width, "elements of \(storage) are read as \(element)")
    return raw.assumingMemoryBound(to: Element.self)
  }

  package func copiedForAssignment() -> Cell { .vector(sharingHeader()) }

  // What every kind of vector does in its own way; see the extensions of the subclasses.

  /// A new header over the same buffers.
  package func sharingHeader() -> Vector { subclassMustOverride() }
  /// - Precondition: `index` is in `0..<count`.
  package func cell(at index: Int) -> Cell { subclassMustOverride() }
  package func isNull(at index: Int) -> Bool { subclassMustOverride() }
  /// The elements at `indices`, with several threads for many; an index outside `0..<count` gives null.
  package func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> Vector {
    subclassMustOverride()
  }
  /// `count` elements from `start`; shares memory.
  package func slice(_ start: Int, _ count: Int) -> Vector { subclassMustOverride() }
  /// Reserves room for `extra` more elements, so that appending does not reallocate.
  package func reserve(_ extra: Int) throws { subclassMustOverride() }
  /// Appends a value, converted to the element type.
  /// - Throws: `.type` when it cannot be converted.
  package func append(_ value: borrowing Cell) throws { subclassMustOverride() }
  /// Appends all elements of `other`, converted to the element type; `other` may be this vector.
  package func append(contentsOf other: Vector) throws { subclassMustOverride() }
  /// Replaces an element; the value is converted to the element type.
  /// - Throws: `.type` when it cannot be converted, `.range` when there is no such element.
  package func set(_ index: Int, _ value: borrowing Cell) throws { subclassMustOverride() }
  /// Removes all elements; other headers over the same buffers keep theirs.
  package func removeAll() throws { subclassMustOverride() }
  /// Takes over the elements of `other` in one step. A change that may fail or be interrupted builds the new elements
  /// first, and then calls this.
  /// - Precondition: `other` has the same class, type and scale, and no other thread writes it.
  package func become(_ other: Vector) { subclassMustOverride() }
  /// Copies the elements when they have other references.
  /// - Returns: false for a kind whose elements cannot be moved by `close`.
  func takeElements() throws -> Bool { false }
  /// Removes rows where the elements lie.
  /// - Precondition: `takeElements()`, and no other header since.
  func close(_ gaps: RowGaps) { subclassMustOverride() }
  /// Copies the strings in use if the vector keeps far more of them in memory. Pointers to its elements become invalid.
  package func freeUnusedStrings() {}
  /// Whether it is a small part of another vector, whose strings `freeUnusedStrings` would let go at little cost.
  package var keepsStringsOfSource: Bool { false }
  /// An empty vector of the same type, with room for `capacity` elements.
  package func emptyLike(capacity: Int) throws -> Vector { subclassMustOverride() }

  private func subclassMustOverride(_ function: StaticString = #function) -> Never {
    preconditionFailure("\(function) is not overridden")
  }

  final func checkIndex(_ index: Int) throws {
    guard index >= 0, index < count else {
      throw KernelError.range("index \(index) is out of range: the vector has \(count) elements")
    }
  }
}

/// A name given by `rename!`. A class, so that a vector without a name stores only a pointer.
package final class ColumnLabel: Sendable {
  package let text: String
  /// For a key from the names of folders: the text of each value there, by its bits. Nil for other columns.
  package let spellings: [Int64: String]?

  package init(_ text: String, spellings: [Int64: String]? = nil) {
    self.text = text
    self.spellings = spellings
  }
}

extension Vector {
  /// `count` elements of `type` for the caller to write; strings, symbols and cells start as null.
  package static func make(_ type: ElementType, count: Int, scale: Int = 0) throws -> Vector {
    guard count >= 0 else { throw KernelError.range("a vector cannot have \(count) elements") }
    switch type.storage {
    case .symbol: return try SymbolVector(count: count)
    case .string: return try StringVector(type, count: count)
    case .any: return try AnyVector(count: count)
    default: return try FixedVector(type, count: count, scale: scale)
    }
  }

  /// An empty vector of `type` with room for `capacity` elements.
  package static func empty(_ type: ElementType, capacity: Int = 0, scale: Int = 0) throws -> Vector {
    let vector = try make(type, count: 0, scale: scale)
    try vector.reserve(capacity)
    return vector
  }

  /// `count` copies of `value`; a tuple when it is not a scalar.
  package static func repeating(_ value: borrowing Cell, count: Int) throws -> Vector {
    let type = value.isScalar ? value.elementType : .any
    guard count >= 0 else { throw KernelError.range("a vector cannot have \(count) elements") }
    if type.storage.isFixedWidth {
      let vector = try FixedVector(type, count: count, scale: value.scale)
      vector.fill(value)
      return vector
    }
    let vector = try empty(type, capacity: count)
    var index = 0
    while index < count {
      try vector.append(value)
      index += 1
    }
    return vector
  }

  package static func nulls(_ type: ElementType, count: Int, scale: Int = 0) throws -> Vector {
    try repeating(.null(type, scale: scale), count: count)
  }

  /// The number of rows when two columns are combined elementwise, where a single element is repeated; nil when the
  /// lengths do not match.
  package static func pairedCount(_ first: Vector, _ second: Vector) -> Int? {
    if first.count == second.count || second.count == 1 { return first.count }
    return first.count == 1 ? second.count : nil
  }

  /// The same for any number of columns, given by their numbers of elements.
  package static func commonCount(_ counts: some Sequence<Int>) -> Int? {
    let counts = Set(counts).subtracting([1])
    return counts.count > 1 ? nil : counts.first ?? 1
  }

  /// The elements at `indices`; an index outside `0..<count` gives null.
  package final func gather(_ indices: [Int], _ threads: any Threads = SerialThreads()) throws -> Vector {
    try indices.withUnsafeBufferPointer { try self.gather($0, threads) }
  }

  /// The elements that remain after the removal of all others, without the strings of those.
  package final func remaining(_ rows: [Int]) throws -> Vector {
    let result: Vector = try gather(rows)
    result.freeUnusedStrings()
    return result
  }

  package final var isEmpty: Bool { count == 0 }

  /// The type of one element as a value: `type`, but ANY for an array vector, whose elements are vectors.
  package final var rowType: ElementType { storage == .array ? .any : type }

  /// Whether an element is null.
  package final var hasNull: Bool {
    switch storage {
    case .int64: return hasBlock { weir_range_of_integers(pointer(Int64.self) + $0, $1).missing > 0 }
    case .double: return hasBlock { weir_range_of_doubles(pointer(Double.self) + $0, $1).missing > 0 }
    case .int32: return hasBlock { weir_count_present_i32(pointer(Int32.self) + $0, $1) < $1 }
    case .int8 where type != .void:
      return hasBlock { UnsafeBufferPointer(start: pointer(Int8.self) + $0, count: $1).reduce(.max, min).isNull }
    case .symbol: return UnsafeBufferPointer(start: pointer(Int32.self), count: count).contains(0)
    case .string:
      return hasBlock { start, count in
        // A reference of a far offset is a negative integer.
        let references = UnsafeBufferPointer(start: raw.assumingMemoryBound(to: Int64.self) + start, count: count)
        return weir_range_of_integers(references.baseAddress, count).least <= 0 && references.contains(0)
      }
    default: break
    }
    var index = 0
    while index < count {
      if isNull(at: index) { return true }
      index += 1
    }
    return false
  }

  /// Whether a condition holds for a block of rows.
  @inline(__always)
  private func hasBlock(_ holds: (_ start: Int, _ count: Int) -> Bool) -> Bool {
    stride(from: 0, to: count, by: 2048).contains { holds($0, min(2048, count - $0)) }
  }
}
