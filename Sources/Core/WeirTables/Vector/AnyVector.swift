import Synchronization
import WeirHost

/// The cells of a tuple in one block, shared by the headers over it.
final class CellBlock: @unchecked Sendable {
  // Unchecked: as `Buffer`.
  /// The memory of the cells, which are not initialised while the block is packed.
  fileprivate let cells: UnsafeMutablePointer<Cell>
  /// The rows that become the cells when one of those is first needed.
  private let lists = Mutex<ArrayVector?>(nil)
  private let isPacked = Atomic(false)
  let capacity: Int
  private let filled = Atomic(0)
  var used: Int { filled.load(ordering: .relaxed) }

  init(capacity: Int) {
    self.capacity = max(capacity, 4)
    cells = .allocate(capacity: self.capacity)
  }

  /// A block with a cell for each row.
  convenience init(packing rows: ArrayVector) {
    self.init(capacity: rows.count)
    lists.withLock { $0 = rows }
    filled.store(rows.count, ordering: .relaxed)
    isPacked.store(true, ordering: .releasing)
  }

  deinit {
    if !isPacked.load(ordering: .acquiring) { cells.deinitialize(count: used) }
    cells.deallocate()
  }

  @inline(__always)
  var base: UnsafeMutablePointer<Cell> {
    if _slowPath(isPacked.load(ordering: .acquiring)) { unpack() }
    return cells
  }

  var packedRows: ArrayVector? { isPacked.load(ordering: .acquiring) ? lists.withLock { $0 } : nil }

  @inline(never)
  private func unpack() {
    lists.withLock { lists in
      guard let rows = lists else { return }
      for row in 0..<rows.count { (cells + row).initialize(to: rows.cell(at: row)) }
      lists = nil
      isPacked.store(false, ordering: .releasing)
    }
  }

  /// Adds a cell for the only holder of the block.
  /// - Precondition: `used < capacity`.
  func add(_ value: consuming Cell) {
    let place = used
    (base + place).initialize(to: value)
    filled.store(place + 1, ordering: .relaxed)
  }

  /// Reserves the cell at `place` for the caller to initialise.
  /// - Returns: false when it is not the next free cell: another tuple has it.
  func claim(_ place: Int) -> Bool {
    place < capacity && filled.compareExchange(expected: place, desired: place + 1, ordering: .relaxed).exchanged
  }

  func replace(_ index: Int, _ value: consuming Cell) { base[index] = value }
}

/// A tuple: a vector whose elements have any form and type. Copies share the elements.
package final class AnyVector: Vector, @unchecked Sendable {
  private var block: CellBlock
  /// Where this header's elements begin in the block.
  private var start: Int
  /// Whether it is a columnar tuple: the elements are the rows of one column, and `x[i]` selects columns.
  package var isColumnar = false
  /// The type that `string`, `symbol` or `blob` gave to an empty tuple; see `typedIfEmpty`.
  package var typeIfEmpty: ElementType?
  /// The depth of nested tuples and dictionaries, this one included; an upper bound.
  package private(set) var nesting = 1

  /// A tuple of `count` nulls.
  package convenience init(count: Int) throws {
    try BufferPool.checkRoom(elements: count)
    let block = CellBlock(capacity: count)
    for _ in 0..<count { block.add(.void) }
    self.init(block: block, start: 0, count: count)
  }

  private init(block: CellBlock, start: Int, count: Int) {
    self.block = block
    self.start = start
    super.init(type: .any, storage: .any, scale: 0, count: count, raw: UnsafeMutableRawPointer(block.cells + start))
  }

  package convenience init(capacity: Int) {
    self.init(block: CellBlock(capacity: capacity), start: 0, count: 0)
  }

  package convenience init(vectors: [Vector]) {
    self.init(capacity: vectors.count)
    for vector in vectors { push(.vector(vector)) }
  }

  /// A tuple with a vector for each row. The vectors are made when the first element is read, so a reader of
  /// `packedRows` never pays for them. The caller must not change `rows` afterwards.
  package convenience init(packing rows: ArrayVector, isColumnar: Bool) throws {
    precondition(!rows.values.storage.isNested, "the rows hold scalars")
    try BufferPool.checkRoom(elements: rows.count)
    self.init(block: CellBlock(packing: rows), start: 0, count: rows.count)
    self.isColumnar = isColumnar
    nesting = Cell.vector(rows.values).nesting + 1
  }

  /// The elements as the rows of an array vector, for reading; nil without elements, or if they are separate vectors.
  package var packedRows: ArrayVector? {
    guard count > 0, let rows = block.packedRows else { return nil }
    return count == rows.count ? rows : rows.slice(start, count) as? ArrayVector
  }

  /// Calls `body` with an element, without a new reference to it.
  package func withCell<Result: ~Copyable>(_ index: Int, _ body: (borrowing Cell) throws -> Result) rethrows -> Result {
    try body(block.base[start + index])
  }

  /// The elements side by side, as many as there are.
  package func withCells<Result>(_ body: (UnsafePointer<Cell>) throws -> Result) rethrows -> Result {
    try body(UnsafePointer(block.base + start))
  }

  package override func sharingHeader() -> Vector {
    let header = AnyVector(block: block, start: start, count: count)
    header.isColumnar = isColumnar
    header.typeIfEmpty = typeIfEmpty
    header.nesting = nesting
    return header
  }

  package override func cell(at index: Int) -> Cell { block.base[start + index].copy() }
  package override func isNull(at index: Int) -> Bool { block.base[start + index].isNull }

  package override func gather(_ indices: UnsafeBufferPointer<Int>, _ threads: any Threads) throws -> Vector {
    let result = AnyVector(capacity: indices.count)
    for (row, index) in indices.enumerated() {
      try Interruption.check(atRow: row)
      result.push(index >= 0 && index < count ? cell(at: index) : .void)
    }
    result.isColumnar = isColumnar
    return result
  }

  package override func slice(_ start: Int, _ count: Int) -> Vector {
    let result = AnyVector(block: block, start: self.start + start, count: count)
    result.isColumnar = isColumnar
    result.nesting = nesting
    return result
  }

  package override func emptyLike(capacity: Int) throws -> Vector { AnyVector(capacity: capacity) }

  package override func reserve(_ extra: Int) throws {
    guard extra > 0 else { return }
    try BufferPool.checkRoom(elements: count + extra)
    guard block.capacity - start < count + extra || block.used != start + count else { return }
    let capacity = max(count + extra, GrowthPolicy.next(count))
    try BufferPool.checkAddressSpace(bytes: capacity * MemoryLayout<Cell>.stride)
    move(capacity: capacity)
  }

  package override func removeAll() throws {
    count = 0
    move(capacity: 0)
  }

  private func move(capacity: Int) {
    let fresh = CellBlock(capacity: capacity)
    for index in 0..<count { fresh.add(cell(at: index)) }
    block = fresh
    start = 0
    raw = UnsafeMutableRawPointer(block.base)
  }

  package override func become(_ other: Vector) {
    guard let other = other as? AnyVector else { preconditionFailure("elements of another kind") }
    block = other.block
    start = other.start
    count = other.count
    nesting = other.nesting
    raw = other.raw
  }

  /// Appends an element without a conversion.
  package func push(_ value: consuming Cell) {
    value.freeStringsOfSource()
    nesting = max(nesting, value.nesting + 1)
    // A copy that was made of this tuple shares the block, which must not hold itself.
    let holdsBlock = value.isHeap && !isKnownUniquelyReferenced(&block) && value.mayHold(block, steps: count + 1000)
    if !holdsBlock, block.claim(start + count) {
      (block.base + start + count).initialize(to: value)
    } else {
      move(capacity: GrowthPolicy.next(count))
      block.add(value)
    }
    count += 1
  }

  /// Whether this tuple or one inside of it has its elements in a block. True when the steps are used up.
  fileprivate func mayHold(_ other: CellBlock, _ stepsLeft: inout Int) -> Bool {
    stepsLeft -= count + 1
    if block === other || stepsLeft < 0 || NestingLimit.isNearStackEnd { return true }
    return (0..<count).contains { withCell($0) { $0.mayHold(other, &stepsLeft) } }
  }

  /// Appends an element. A tuple appended to itself is copied first, so that it does not contain itself.
  package override func append(_ value: borrowing Cell) throws {
    try NestingLimit.check(value.nesting + 1)
    if start + count == block.capacity {
      try BufferPool.checkAddressSpace(bytes: GrowthPolicy.next(count) * MemoryLayout<Cell>.stride)
    }
    let isSelf = value.heapKind == .vector && value.object === self
    push(isSelf ? .vector(sharingHeader()) : value.copy())
  }

  package override func append(contentsOf other: Vector) throws {
    let added = other.count
    try reserve(added)
    for index in 0..<added { push(other.cell(at: index)) }
  }

  package override func set(_ index: Int, _ value: borrowing Cell) throws {
    try checkIndex(index)
    try NestingLimit.check(value.nesting + 1)
    nesting = max(nesting, value.nesting + 1)
    if !isKnownUniquelyReferenced(&block) { move(capacity: count) }
    block.replace(start + index, value.copy())
  }
}

extension Cell {
  /// Whether a value may have elements in a block. A wrong `true` costs only a copy of the block, so the search takes
  /// no more steps than that copy.
  fileprivate borrowing func mayHold(_ block: CellBlock, steps: Int) -> Bool {
    var stepsLeft = steps
    return mayHold(block, &stepsLeft)
  }

  /// True for a function, which may have bound any value.
  fileprivate borrowing func mayHold(_ block: CellBlock, _ stepsLeft: inout Int) -> Bool {
    func holds(_ column: Vector) -> Bool { (column as? AnyVector)?.mayHold(block, &stepsLeft) ?? false }
    switch heapKind {
    case .vector: return holds(unsafeObject(as: Vector.self))
    case .dictionary: return unsafeObject(as: DictionaryObject.self).withValues(holds)
    case .table: return unsafeObject(as: Table.self).columns.contains(where: holds)
    case .function: return true
    default: return false
    }
  }
}

extension Vector {
  /// An empty vector of strings for the tuple `string([])`, which declares a column or the keys or values of a
  /// dictionary. Any other vector is returned unchanged.
  package func typedIfEmpty() throws -> Vector {
    guard count == 0, let type = (self as? AnyVector)?.typeIfEmpty else { return self }
    return try Vector.empty(type)
  }
}
