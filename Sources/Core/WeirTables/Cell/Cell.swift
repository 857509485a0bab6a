import CKernels

/// One value of the language: a scalar stored inline, or a counted reference to a heap object.
///
/// 16 bytes. The lowest byte of `tag` is the kind: below 64 the `ElementType` of a scalar whose value is `bits`; from
/// 64 on a `HeapKind`, and `bits` is the address of an object that this cell holds one reference to. The second byte is
/// the element type of a heap scalar or the scale of a DECIMAL; DURATION keeps its unit there.
///
/// Not copyable, so that each copy is visible in the code (`copy()`) and passing a scalar costs two registers.
///
/// Public, though its members are not: the compiler inlines only members of public types into other modules, and the
/// evaluator depends on that.
@frozen
public struct Cell: ~Copyable {
  @usableFromInline package let tag: UInt64
  @usableFromInline package let bits: UInt64

  @inlinable @inline(__always)
  package init(tag: UInt64, bits: UInt64) {
    self.tag = tag
    self.bits = bits
  }

  @inlinable
  deinit {
    if tag & 0xFF >= Cell.firstHeapTag { Cell.release(bits) }
  }

  @inlinable @inline(__always) package static var firstHeapTag: UInt64 { 64 }

  @usableFromInline
  static func release(_ bits: UInt64) {
    if weir_release_must_wait() { return ReleaseQueue.release(bits) }
    releaseNow(bits)
  }

  @inline(__always)
  static func releaseNow(_ bits: UInt64) {
    Unmanaged<AnyObject>.fromOpaque(UnsafeRawPointer(bitPattern: UInt(bits)).unsafelyUnwrapped).release()
  }

  @usableFromInline
  static func retain(_ bits: UInt64) {
    _ = Unmanaged<AnyObject>.fromOpaque(UnsafeRawPointer(bitPattern: UInt(bits)).unsafelyUnwrapped).retain()
  }
}

/// The two words of a cell without a reference count. Hot paths compute with them, so that scalars need no release.
@frozen
public struct RawCell: BitwiseCopyable, Sendable {
  @usableFromInline package let tag: UInt64
  @usableFromInline package let bits: UInt64

  @inlinable @inline(__always)
  package init(tag: UInt64, bits: UInt64) {
    self.tag = tag
    self.bits = bits
  }

  /// The object that the words refer to.
  /// - Precondition: it has the class `Object`, and a cell still holds it.
  @inlinable @inline(__always)
  package func unsafeObject<Object: AnyObject>(as type: Object.Type) -> Object {
    Unmanaged<Object>.fromOpaque(UnsafeRawPointer(bitPattern: UInt(bits)).unsafelyUnwrapped).takeUnretainedValue()
  }
}

extension Cell {
  /// The words of this cell. The reference stays with the cell.
  @inlinable @inline(__always) package var raw: RawCell { RawCell(tag: tag, bits: bits) }

  /// Gives up this cell and moves its reference into the words: the caller has to release it.
  @inlinable @inline(__always)
  package consuming func intoRaw() -> RawCell {
    let raw = RawCell(tag: tag, bits: bits)
    discard self
    return raw
  }

  /// Takes over the reference of the words.
  @inlinable @inline(__always)
  package init(owning raw: RawCell) { self.init(tag: raw.tag, bits: raw.bits) }
}

extension RawCell {
  @inlinable @inline(__always) package var isHeap: Bool { tag & 0xFF >= Cell.firstHeapTag }
  @inlinable @inline(__always) package var kindByte: UInt8 { UInt8(truncatingIfNeeded: tag) }

  /// Calls `body` with the object that the words refer to. The owner of the reference keeps it.
  /// - Precondition: the kind is that of `Object`.
  @inlinable @inline(__always)
  package func withObject<Object: AnyObject, Result>(
    as type: Object.Type, _ body: (Object) throws -> Result
  ) rethrows -> Result {
    try Unmanaged<Object>.fromOpaque(UnsafeRawPointer(bitPattern: UInt(bits)).unsafelyUnwrapped)
      ._withUnsafeGuaranteedRef(body)
  }
}

/// The kinds of heap objects; the raw value is the lowest byte of a cell's tag.
@frozen
public enum HeapKind: UInt8, Sendable {
  case string = 64
  case wide = 65
  case vector = 66
  case pair = 67
  case matrix = 68
  case set = 69
  case dictionary = 70
  case table = 71
  case function = 72
  case code = 73
  case instance = 74
  case resource = 75

  /// The raw value. `rawValue` is a function call from other modules; this is not. Cases are consecutive, so a case is
  /// stored as its index.
  @inlinable @inline(__always) package var byte: UInt8 { unsafeBitCast(self, to: UInt8.self) &+ 64 }

  @inlinable @inline(__always)
  package init?(byte: UInt8) {
    guard byte >= 64, byte <= 75 else { return nil }
    self = unsafeBitCast(byte &- 64, to: HeapKind.self)
  }
}

extension Cell {
  /// Takes a reference to `object`.
  /// - Precondition: `kind` is the kind of `object`'s class.
  package init(object: AnyObject, kind: HeapKind, type: ElementType = .void) {
    self.init(
      tag: UInt64(kind.byte) | UInt64(type.rawValue) << 8,
      bits: UInt64(UInt(bitPattern: Unmanaged.passRetained(object).toOpaque())))
  }

  @inlinable @inline(__always) package var kindByte: UInt8 { UInt8(truncatingIfNeeded: tag) }

  @inlinable @inline(__always) package var isHeap: Bool { tag & 0xFF >= Cell.firstHeapTag }

  /// The kind of the heap object; nil for an inline scalar.
  @inlinable @inline(__always) package var heapKind: HeapKind? { HeapKind(byte: kindByte) }

  /// A second reference to the same value: both see changes of a mutable object.
  @inlinable @inline(__always)
  package func copy() -> Cell {
    if isHeap { Cell.retain(bits) }
    return Cell(tag: tag, bits: bits)
  }

  /// The heap object.
  /// - Precondition: `isHeap`.
  @inlinable @inline(__always)
  package var object: AnyObject {
    Unmanaged<AnyObject>.fromOpaque(UnsafeRawPointer(bitPattern: UInt(bits)).unsafelyUnwrapped).takeUnretainedValue()
  }

  /// The heap object without a dynamic cast.
  /// - Precondition: the kind of this cell is that of `Object`.
  @inlinable @inline(__always)
  package func unsafeObject<Object: AnyObject>(as type: Object.Type) -> Object {
    raw.unsafeObject(as: type)
  }

  /// The value that the assignment `x = y` gives to `x`: no write through `y` changes it.
  @inlinable @inline(__always)
  package func copiedForAssignment() -> Cell {
    isHeap ? copiedObject() : Cell(tag: tag, bits: bits)
  }

  @usableFromInline
  func copiedObject() -> Cell {
    let result: Cell
    switch heapKind {
    case .string, .wide, .function, .code: return copy()
    case .vector: result = unsafeObject(as: Vector.self).copiedForAssignment()
    default:
      guard let object = object as? any HeapObject else { return copy() }
      result = object.copiedForAssignment()
    }
    result.freeStringsOfSource()
    return result
  }

  /// The value that a dictionary or a closure holds: a table itself, to which rows can go through its holder, and a
  /// copy of anything else.
  package func copiedAsMember() -> Cell {
    guard let table else { return copiedForAssignment() }
    table.freeStringsOfSource()
    return copy()
  }

  /// Whether the object of this heap cell has other references.
  /// - Precondition: `isHeap`.
  @inlinable
  package var isSharedObject: Bool {
    var bits = bits
    return !withUnsafeMutablePointer(to: &bits) { pointer in
      // The bits are the one reference that this cell holds; looking at them through a reference takes none. A plain
      // `AnyObject` would be opened as a generic argument, which takes one in builds without optimisation.
      pointer.withMemoryRebound(to: AnyObject?.self, capacity: 1) { isKnownUniquelyReferenced(&$0.pointee) }
    }
  }
}

extension Cell {
  /// The type of a scalar, or of the elements of a collection; `.any` for tuples, tables and dictionaries of mixed
  /// values.
  package var elementType: ElementType {
    switch heapKind {
    case nil: return ElementType(rawValue: kindByte) ?? .void
    case .string, .wide: return ElementType(rawValue: UInt8(truncatingIfNeeded: tag >> 8)) ?? .string
    case .vector: return unsafeObject(as: Vector.self).type
    case .pair: return unsafeObject(as: PairObject.self).elements.type
    case .matrix: return unsafeObject(as: MatrixObject.self).values.type
    case .set: return unsafeObject(as: SetObject.self).elements.type
    case .dictionary: return unsafeObject(as: DictionaryObject.self).valueType
    case .table: return .any
    case .function: return .functionDefinition
    case .code: return .code
    case .instance: return .object
    case .resource: return .resource
    }
  }

  package var form: Form {
    switch heapKind {
    case nil, .string, .wide, .function, .code, .instance: .scalar
    case .vector: .vector
    case .pair: .pair
    case .matrix: .matrix
    case .set: .set
    case .dictionary: .dictionary
    case .table: .table
    case .resource: .systemObject
    }
  }

  package var isScalar: Bool { form == .scalar }
}
