/// An operand of a numeric operation as plain data: the address and storage of its elements. The caller keeps the
/// vector alive.
struct NumericSide {
  private(set) var type: ElementType
  private(set) var storage: Storage
  private let raw: UnsafeMutableRawPointer
  /// The one element stands for every row.
  let isScalar: Bool
  let count: Int

  init(_ operand: FlatOperand) {
    type = operand.vector.type
    storage = operand.vector.storage
    raw = operand.vector.raw
    isScalar = operand.isScalar
    count = operand.vector.count
  }

  /// A vector of numbers, or a number that is written into `slot`; nil for anything else.
  init?(_ cell: borrowing Cell, _ slot: UnsafeMutablePointer<Int64>) {
    if cell.kindByte == HeapKind.vector.rawValue {
      let vector = cell.unsafeObject(as: Vector.self)
      guard vector.type.isNumeric, vector.storage.isFixedWidth else { return nil }
      type = vector.type
      storage = vector.storage
      raw = vector.raw
      isScalar = false
      count = vector.count
      return
    }
    guard !cell.isHeap, cell.elementType.isNumeric else { return nil }
    type = cell.elementType
    storage = type.storage
    raw = UnsafeMutableRawPointer(slot)
    isScalar = true
    count = 1
    switch storage {
    case .float: raw.storeBytes(of: cell.rawDouble == .null ? .null : Float(cell.rawDouble), as: Float.self)
    // The lowest bytes of an integer are the integer in a narrower type.
    default: slot.pointee = cell.rawInteger
    }
  }

  /// An integer scalar in the narrower type of `other` when that holds it; else the side itself. A comparison then does
  /// not widen the rows.
  func narrowed(like other: NumericSide) -> NumericSide {
    guard isScalar, !other.isScalar, type == .int || type == .long, other.type.rawValue < type.rawValue else {
      return self
    }
    let value = type == .int ? Int64(pointer(Int32.self).pointee) : pointer(Int64.self).pointee
    guard value.magnitude < 1 << (8 * other.storage.width - 1) else { return self }
    // The lowest bytes of an integer are the integer in a narrower type.
    var side = self
    side.type = other.type
    side.storage = other.storage
    return side
  }

  @inline(__always)
  func pointer<Element: BitwiseCopyable>(_ element: Element.Type) -> UnsafeMutablePointer<Element> {
    raw.assumingMemoryBound(to: Element.self)
  }
}
