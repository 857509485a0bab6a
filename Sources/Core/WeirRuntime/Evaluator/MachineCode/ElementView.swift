import WeirTables

/// The elements of a vector or matrix in a cell, in the form that machine code reads.
///
/// Machine code replaces no vector in a variable and copies none. So a view is filled when the code is entered, and
/// again after a handler that may move the elements.
struct ElementView {
  let cell: TypedInstruction.Words
  /// The tag of the elements that the code expects; `noFastPath` where it reads none.
  var tag: UInt64
  /// Whether the code appends to the vector.
  var grows: Bool = false
  /// The address of the `Vector`; 0 when the cell has none.
  private(set) var vector: UInt64 = 0
  private(set) var elements: UnsafeMutableRawPointer?
  private(set) var length: Int = 0
  /// The `length` if the elements have `tag`, and else 0.
  private(set) var readableCount: Int = 0
  /// The `readableCount` if no other vector shares the elements, and else 0.
  private(set) var writableCount: Int = 0
  /// The length up to which the code may append in place, and the two counts that it then has to write.
  fileprivate(set) var capacity: Int = 0
  private(set) var countAddress: UnsafeMutableRawPointer?
  private(set) var usedAddress: UnsafeMutableRawPointer?
  private(set) var rows: Int = 0
  private(set) var columns: Int = 0

  init(of cell: TypedInstruction.Words, tag: UInt64, grows: Bool = false) {
    self.cell = cell
    self.grows = grows
    self.tag = tag
  }

  /// Fills the views from `first` up to `end`: those of one vector, or all if `changed` is 0.
  static let refresher: @convention(c) (UnsafeMutableRawPointer, UnsafeMutableRawPointer, UInt64) -> Void = refreshViews

  @inline(__always)
  fileprivate mutating func refresh() {
    var words: RawCell = cell.pointee
    self = ElementView(of: cell, tag: tag, grows: grows)
    if words.kindByte == HeapKind.matrix.byte {
      words = words.withObject(as: MatrixObject.self) { matrix in
        rows = matrix.rows
        columns = matrix.columns
        return RawCell(unretained: matrix.values)
      }
    }
    guard words.kindByte == HeapKind.vector.byte else { return }
    vector = words.bits
    words.withObject(as: Vector.self) { vector in
      length = vector.count
      guard vector.scalarTag == tag, vector.storage.isFixedWidth else { return }
      elements = vector.raw
      readableCount = length
      let fixed: FixedVector = unsafeDowncast(vector, to: FixedVector.self)
      if fixed.isBufferUnique { writableCount = length }
      if grows, let room = fixed.roomInPlace { (capacity, countAddress, usedAddress) = room }
    }
  }
}

@c private func refreshViews(_ first: UnsafeMutableRawPointer, _ end: UnsafeMutableRawPointer, _ changed: UInt64) {
  let views: Range<UnsafeMutablePointer<ElementView>> =
    first.assumingMemoryBound(to: ElementView.self)..<end.assumingMemoryBound(to: ElementView.self)
  for view in views where changed == 0 || view.pointee.vector == changed { view.pointee.refresh() }
  // An append in place would leave another view of its vector with the old length.
  for view in views where view.pointee.capacity > 0 {
    if views.contains(where: { $0 != view && $0.pointee.vector == view.pointee.vector }) { view.pointee.capacity = 0 }
  }
}
