import CKernels
import Synchronization
import WeirHost

/// A vector of fixed-width elements in one buffer.
///
/// The element type is a run-time value (`storage`), not a generic parameter: a kernel switches on it once and then
/// works on plain pointers, and no generic function crosses a module border.
package final class FixedVector: Vector, @unchecked Sendable {
  package private(set) var buffer: Buffer

  /// From this size on, one call for all fresh pages costs less than a fault for each.
  private static var populatedBytesMin: Int { 1 << 15 }

  /// `count` uninitialised elements, which the caller has to write.
  package init(_ type: ElementType, count: Int, capacity: Int = 0, scale: Int = 0) throws {
    let width = type.storage.width
    let (bytes, overflow) = max(count, capacity).multipliedReportingOverflow(by: width)
    guard !overflow else { throw KernelError.memory("out of memory: \(max(count, capacity)) elements of \(type.name)") }
    buffer = try Buffer(byteCapacity: bytes)
    buffer.used = count
    super.init(type: type, storage: type.storage, scale: scale, count: count, raw: buffer.base)
  }

  /// A vector over an existing buffer.
  package init(_ type: ElementType, buffer: Buffer, raw: UnsafeMutableRawPointer, count: Int, scale: Int = 0) {
    self.buffer = buffer
    super.init(type: type, storage: type.storage, scale: scale, count: count, raw: raw)
  }

  /// The same elements as another type of equal storage; shares memory.
  package func reinterpreted(as type: ElementType, scale: Int = 0) -> FixedVector {
    precondition(type.storage == storage, "\(type) is not stored as \(storage)")
    return FixedVector(type, buffer: buffer, raw: raw, count: count, scale: scale)
  }

  package override func sharingHeader() -> FixedVector {
    FixedVector(type, buffer: buffer, raw: raw, count: count, scale: scale)
  }

  package override func slice(_ start: Int, _ count: Int) -> FixedVector {
    precondition(start >= 0 && count >= 0 && start + count <= self.count, "a slice outside of the vector")
    return FixedVector(type, buffer: buffer, raw: raw + start * storage.width, count: count, scale: scale)
  }

  package override func emptyLike(capacity: Int) throws -> FixedVector {
    try FixedVector(type, count: 0, capacity: capacity, scale: scale)
  }

  /// Capacity in elements behind this header's start.
  private var capacity: Int { elementCount(bytes: buffer.byteCapacity - (raw - buffer.base)) }

  /// Widths are powers of two, and a division would be much of the time of appending one element.
  private func elementCount(bytes: Int) -> Int { bytes &>> storage.width.trailingZeroBitCount }

  /// Whether no other vector shares the buffer, so that elements may be overwritten.
  package var isBufferUnique: Bool { isKnownUniquelyReferenced(&buffer) }

  /// Copies the elements when the buffer is shared.
  package func makeUnique() throws {
    guard !isKnownUniquelyReferenced(&buffer) else { return }
    try move(capacity: count)
  }

  override func takeElements() throws -> Bool {
    try makeUnique()
    return true
  }

  override func close(_ gaps: RowGaps) { closeElements(gaps) }

  /// Takes `count` elements in the place of its own.
  /// - Precondition: this is the only header over its buffer, and they fit into it.
  func fill(from elements: UnsafeRawPointer, _ count: Int) {
    raw = buffer.base
    raw.copyMemory(from: elements, byteCount: count * storage.width)
    self.count = count
    buffer.used = count
  }

  /// Replaces the elements by some of a vector whose elements have this width.
  /// - Returns: false, with nothing done, unless they fit into memory that only this vector has.
  @inline(__always)
  func fill(from other: Vector, _ elements: Range<Int>) -> Bool {
    guard isBufferUnique, elements.count * storage.width <= buffer.byteCapacity else { return false }
    fill(from: other.raw + elements.lowerBound * storage.width, elements.count)
    return true
  }

  /// - Precondition: this is the only header over its buffer.
  func shorten(by extra: Int) {
    count -= extra
    buffer.used = (raw - buffer.base) / storage.width + count
  }

  private func move(capacity: Int) throws {
    let (bytes, overflow) = capacity.multipliedReportingOverflow(by: storage.width)
    guard !overflow else { throw KernelError.memory("out of memory: \(capacity) elements of \(type.name)") }
    // A column that has dropped its first rows has to leave them behind.
    let grows = capacity > count && raw == buffer.base
    if grows, bytes > buffer.byteCapacity, endsAtHighWater, try buffer.growInPlace(to: bytes) { return }
    var moved = grows ? try Buffer(reservingFor: buffer, bytes) : nil
    var hasElements = false
    if moved == nil, raw == buffer.base, isKnownUniquelyReferenced(&buffer) {
      moved = try Buffer(growing: buffer, to: bytes)
      hasElements = moved != nil
    }
    let fresh = try moved ?? Buffer(byteCapacity: bytes, grows: capacity > count)
    if !hasElements { fresh.base.copyMemory(from: raw, byteCount: count * storage.width) }
    if grows { fresh.expectedLog.store(buffer.expectedLog.load(ordering: .relaxed), ordering: .relaxed) }
    fresh.used = count
    buffer = fresh
    raw = fresh.base
  }

  package override func removeAll() throws {
    count = 0
    try move(capacity: 0)
  }

  package override func become(_ other: Vector) {
    guard let other = other as? FixedVector else { preconditionFailure("elements of another kind") }
    buffer = other.buffer
    raw = other.raw
    count = other.count
  }

  /// Whether this header ends where the buffer's filled part ends, so that it may append in place even while others
  /// share the buffer.
  private var endsAtHighWater: Bool { raw - buffer.base == (buffer.used - count) * storage.width }

  package override func reserve(_ extra: Int) throws {
    guard extra > 0 else { return }
    let (needed, overflow) = count.addingReportingOverflow(extra)
    guard !overflow else { throw KernelError.memory("out of memory: \(extra) more elements") }
    guard needed > capacity || !endsAtHighWater else { return }
    try move(capacity: needed <= capacity ? needed : max(needed, GrowthPolicy.next(count)))
  }

  /// Appends `extra` uninitialised elements, and gives the address where the caller writes them.
  package func extend(_ extra: Int) throws -> UnsafeMutableRawPointer {
    try reserve(extra)
    let start = elementCount(bytes: raw - buffer.base)
    if isKnownUniquelyReferenced(&buffer) {
      buffer.used = start + count + extra
    } else if !buffer.claim(start + count..<start + count + extra) {
      // Another header has appended since: its elements lie where these would go.
      try move(capacity: max(count + extra, GrowthPolicy.next(count)))
      buffer.used = count + extra
    }
    let end = raw + count * storage.width
    count += extra
    return end
  }

  package override func cell(at index: Int) -> Cell {
    assert(index >= 0 && index < count, "element \(index) of \(count)")
    return switch storage {
    case .int8: Cell(tag: UInt64(type.rawValue), bits: UInt64(bitPattern: Int64(pointer(Int8.self)[index])))
    case .int16: Cell(tag: UInt64(type.rawValue), bits: UInt64(bitPattern: Int64(pointer(Int16.self)[index])))
    case .int32: Cell(tag: scalarTag, bits: UInt64(bitPattern: Int64(pointer(Int32.self)[index])))
    case .int64: Cell(tag: scalarTag, bits: UInt64(bitPattern: pointer(Int64.self)[index]))
    case .float: .float(pointer(Float.self)[index])
    case .double: .double(pointer(Double.self)[index])
    default: .wide(pointer(Wide.self)[index], type, scale: scale)
    }
  }

  package override func isNull(at index: Int) -> Bool {
    assert(index >= 0 && index < count, "element \(index) of \(count)")
    switch storage {
    case .int8: return type == .void || pointer(Int8.self)[index].isNull
    case .int16: return pointer(Int16.self)[index].isNull
    case .int32: return pointer(Int32.self)[index].isNull
    case .int64: return pointer(Int64.self)[index].isNull
    case .float:
      let value = pointer(Float.self)[index]
      return value.isNull
    case .double:
      let value = pointer(Double.self)[index]
      return value.isNull
    default: return pointer(Wide.self)[index] == type.nullWide
    }
  }

  package override func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> FixedVector {
    let result = try FixedVector(type, count: indices.count, scale: scale)
    switch storage {
    case .int8: try gatherElements(indices, into: result, null: Int8.null, threads)
    case .int16: try gatherElements(indices, into: result, null: Int16.null, threads)
    case .int32: try gatherElements(indices, into: result, null: Int32.null, threads)
    case .int64: try gatherElements(indices, into: result, null: Int64.null, threads)
    case .float: try gatherElements(indices, into: result, null: Float.null, threads)
    case .double: try gatherElements(indices, into: result, null: Double.null, threads)
    default: try gatherElements(indices, into: result, null: type.nullWide, threads)
    }
    return result
  }

  package override func append(_ value: borrowing Cell) throws {
    if try append(scalar: value.raw) { return }
    let converted = try value.convertedForStorage(type, scale: scale)
    store(converted, at: try extend(1))
  }

  @inline(__always)
  private var fillsOwnBuffer: Bool { raw == buffer.base && buffer.used == count && isKnownUniquelyReferenced(&buffer) }

  /// For machine code that appends: the most elements that fit, and the addresses of `count` and `Buffer.used`, which
  /// it has to raise. They hold until the vector is changed or copied in another way.
  package var roomInPlace: (capacity: Int, count: UnsafeMutableRawPointer?, used: UnsafeMutableRawPointer?)? {
    guard fillsOwnBuffer else { return nil }
    return (capacity, withUnsafeMutablePointer(to: &count) { UnsafeMutableRawPointer($0) }, buffer.usedAddress)
  }

  /// Adds a scalar in place.
  /// - Returns: false when nothing was added, because the scalar is of another type.
  @inline(__always)
  final func append(scalar: RawCell) throws -> Bool {
    guard scalar.tag == scalarTag else { return false }
    if (count &+ 1) &* storage.width <= buffer.byteCapacity, fillsOwnBuffer {
      count &+= 1
      buffer.used = count
    } else {
      _ = try extend(1)
    }
    write(scalar, at: count &- 1)
    return true
  }

  /// Appends one element of its own type, without a call of `memmove`.
  @inline(__always)
  final func append(elementAt element: UnsafeRawPointer) throws {
    let (width, base, byteCapacity) = (storage.width, buffer.base, buffer.byteCapacity)
    let (end, used) = (raw + count &* width, elementCount(bytes: raw - base) &+ count)
    var target = end
    if end - base &+ width > byteCapacity || buffer.used != used {
      target = try extend(1)
    } else if isKnownUniquelyReferenced(&buffer) {
      buffer.used = used &+ 1
      count &+= 1
    } else if buffer.claim(used..<used &+ 1) {
      count &+= 1
    } else {
      target = try extend(1)
    }
    switch width {
    case 8: target.storeBytes(of: element.loadUnaligned(as: UInt64.self), as: UInt64.self)
    case 4: target.storeBytes(of: element.loadUnaligned(as: UInt32.self), as: UInt32.self)
    default: target.copyMemory(from: element, byteCount: width)
    }
  }

  /// Appends elements where they fit behind the others.
  /// - Returns: false, with nothing done, when they are of another type, or these elements have to move.
  @inline(__always)
  private func appendInPlace(_ other: Vector) -> Bool {
    guard other.scalarTag == scalarTag, other.storage == storage else { return false }
    let (end, bytes) = (raw + count &* storage.width, other.count &* storage.width)
    guard end - buffer.base + bytes <= buffer.byteCapacity, raw == buffer.base else { return false }
    if isKnownUniquelyReferenced(&buffer) {
      buffer.used = count + other.count
    } else if !buffer.claim(count..<count + other.count) {
      return false
    }
    if bytes >= FixedVector.populatedBytesMin { weir_populate_pages(end, bytes) }
    end.copyMemory(from: other.raw, byteCount: bytes)
    count += other.count
    return true
  }

  package override func append(contentsOf other: Vector) throws {
    if appendInPlace(other) { return }
    let source = try other.converted(to: type, scale: scale)
    let bytes = source.count * storage.width
    let from = source.raw
    // `source` may be this very vector: extending moves its elements, so their address is read again behind it.
    let target = try extend(source.count)
    target.copyMemory(from: source === self ? raw : from, byteCount: bytes)
  }

  package override func set(_ index: Int, _ value: borrowing Cell) throws {
    try checkIndex(index)
    if try store(value.raw, at: index) { return }
    let converted = try value.convertedForStorage(type, scale: scale)
    try makeUnique()
    store(converted, at: raw + index * storage.width)
  }

  /// Writes a scalar of this vector's own type.
  private func store(_ value: borrowing Cell, at address: UnsafeMutableRawPointer) {
    switch storage {
    case .int8: address.storeBytes(of: Int8(truncatingIfNeeded: value.rawInteger), as: Int8.self)
    case .int16: address.storeBytes(of: Int16(truncatingIfNeeded: value.rawInteger), as: Int16.self)
    case .int32: address.storeBytes(of: Int32(truncatingIfNeeded: value.rawInteger), as: Int32.self)
    case .int64: address.storeBytes(of: value.rawInteger, as: Int64.self)
    case .float: address.storeBytes(of: value.rawDouble == .null ? .null : Float(value.rawDouble), as: Float.self)
    case .double: address.storeBytes(of: value.rawDouble, as: Double.self)
    default: address.storeBytes(of: value.wideValue ?? type.nullWide, as: Wide.self)
    }
  }

  /// Writes a scalar of this vector's own type into every element.
  func fill(_ value: borrowing Cell) {
    guard count > 0 else { return }
    switch storage {
    case .int8: pointer(Int8.self).update(repeating: Int8(truncatingIfNeeded: value.rawInteger), count: count)
    case .int16: pointer(Int16.self).update(repeating: Int16(truncatingIfNeeded: value.rawInteger), count: count)
    case .int32: pointer(Int32.self).update(repeating: Int32(truncatingIfNeeded: value.rawInteger), count: count)
    case .int64: pointer(Int64.self).update(repeating: value.rawInteger, count: count)
    case .float:
      pointer(Float.self).update(repeating: value.rawDouble == .null ? .null : Float(value.rawDouble), count: count)
    case .double: pointer(Double.self).update(repeating: value.rawDouble, count: count)
    default: pointer(Wide.self).update(repeating: value.wideValue ?? type.nullWide, count: count)
    }
  }
}
