import WeirTables

/// Rows that change nothing but the states of open windows, with the slot of each. They go into the states together, so
/// that single rows and small batches share the cost of beginning a batch.
///
/// No result is delayed: `WindowStates` adds these rows before it reads or changes a state.
final class QuietRows {
  /// A column that metrics read. Values are written through its address, without counting references to the vector.
  private struct Lane: BitwiseCopyable {
    var column = 0
    var storage = Storage.int8
    var width = 0
    /// Nil for strings and symbols.
    var base: UnsafeMutableRawPointer?
  }

  private static let capacity = 2048
  /// A larger batch is not worth a copy.
  private static let batchRowsMax = 256

  /// Whether rows are taken.
  private(set) var isOpen = false
  private(set) var count = 0
  /// The columns that no metric reads stay empty.
  private var rows: TableSnapshot
  private let shape: TableSnapshot
  private let types: ScalarTypes
  private let lanes = PlainMemory<Lane>()
  /// Empty until the first row comes.
  private let slots = PlainMemory<Int32>()

  /// - Parameter shape: the columns of the rows, without rows.
  init(like shape: TableSnapshot) {
    (self.shape, rows) = (shape, shape)
    types = ScalarTypes(of: shape)
  }

  /// Drops the rows, and says which columns are kept of the next ones.
  /// - Parameter columns: nil to take no rows.
  func reset(keeping columns: [Int]?) {
    (rows, count) = (shape, 0)
    lanes.keep([])
    slots.keep([])
    for column in Set(columns ?? []).sorted() {
      let storage = shape.columns[column].storage
      lanes.extend(to: lanes.count + 1, with: Lane(column: column, storage: storage, width: storage.width))
    }
    isOpen = columns?.contains(where: types.isNested) == false
  }

  var isFull: Bool { count > QuietRows.capacity - QuietRows.batchRowsMax }

  func takes(rowCount: Int) -> Bool { isOpen && rowCount <= QuietRows.batchRowsMax }

  /// Whether these are values of exactly the columns' types.
  @inline(__always)
  func takes(_ values: UnsafePointer<Cell>) -> Bool { isOpen && types.fit(values) }

  /// - Precondition: it takes the values, and is not full.
  @inline(__always)
  func add(_ values: UnsafePointer<Cell>, slot: Int32) throws {
    if slots.count == 0 { try allocate() }
    for index in 0..<lanes.count {
      let lane = lanes[index]
      if let base = lane.base {
        lane.storage.write(values[lane.column].raw, to: base, at: count)
      } else {
        try addTexts(to: lane.column) { try $0.append(values[lane.column]) }
      }
    }
    slots[count] = slot
    count += 1
  }

  /// - Precondition: it takes so many rows, and is not full.
  @inline(__always)
  func add(_ batch: TableSnapshot, slots new: UnsafePointer<Int32>) throws {
    if slots.count == 0 { try allocate() }
    for index in 0..<lanes.count {
      let lane = lanes[index]
      if let base = lane.base {
        (base + count * lane.width).copyMemory(
          from: batch.columns[lane.column].raw, byteCount: batch.rowCount * lane.width)
      } else {
        try addTexts(to: lane.column) { try $0.append(contentsOf: batch.columns[lane.column]) }
      }
    }
    (slots.base + count).update(from: new, count: batch.rowCount)
    count += batch.rowCount
  }

  private func allocate() throws {
    for index in 0..<lanes.count {
      let (column, isFixed) = (lanes[index].column, lanes[index].storage.isFixedWidth)
      let model = shape.columns[column]
      rows.columns[column] = isFixed ? try model.nulls(QuietRows.capacity) : try model.emptyLike(capacity: 0)
      if isFixed { lanes[index].base = rows.columns[column].raw }
    }
    slots.extend(to: QuietRows.capacity, with: 0)
  }

  /// After an error, such as an interruption, all columns have the rows that they had.
  @inline(never)
  private func addTexts(to column: Int, _ add: (Vector) throws -> Void) throws {
    do { try add(rows.columns[column]) } catch {
      for index in 0..<lanes.count where lanes[index].base == nil {
        rows.columns[lanes[index].column] = rows.columns[lanes[index].column].slice(0, count)
      }
      throw error
    }
  }

  /// Hands over the rows, with the slot of each. Columns may be longer than `rowCount`; `body` must not keep them.
  func take(_ body: (TableSnapshot, UnsafePointer<Int32>) throws -> Void) throws {
    (rows.rowCount, count) = (count, 0)
    try body(rows, slots.base)
    for index in 0..<lanes.count where lanes[index].base == nil {
      let column = lanes[index].column
      // Symbols keep their dictionary.
      let isSymbol = lanes[index].storage == .symbol
      rows.columns[column] =
        isSymbol ? rows.columns[column].slice(0, 0) : try shape.columns[column].emptyLike(capacity: 0)
    }
  }
}
