/// Reads columns of single rows of a keyed or indexed table, by the complete key, for one session.
///
/// It caches the location of columns and index until the table changes. It holds no reference to them, so that the
/// table can still be written in place.
package final class PointReader {
  /// The columns that are read, in the order of the results.
  private let names: [String]
  /// Names and key that the table must have; nil when any will do.
  private let shape: (names: [String], key: TableKey)?
  /// The state of the table that the rest belongs to: objects inside of it, which are good only inside of `Table.look`,
  /// for that state.
  private var stamp: UInt64 = 0
  /// Nil while the table has none.
  private var index: Unmanaged<RowIndex>?
  private var rowCount = 0
  private var keys: [KeyColumn] = []
  /// As many as `names`, when there is an index.
  private let columns: UnsafeMutablePointer<Unmanaged<Vector>>
  private struct KeyColumn {
    let type: ElementType
    let column: Unmanaged<Vector>
  }

  /// The last result of `element`. It is reused when no other reference to it is left, which is the common case.
  private var answer: FixedVector?
  /// The tag and the range of the values of the first key column, when the index holds integers.
  private var integers: (tag: UInt64, range: ClosedRange<Int64>) = (0, 0...0)

  /// - Parameter shape: the column names and key that the table must have; a table with others is not read by this
  ///   reader.
  package init(_ names: [String], in shape: (names: [String], key: TableKey)? = nil) {
    self.names = names
    self.shape = shape
    columns = .allocate(capacity: names.count)
  }

  /// A reader of the same columns for another table.
  package convenience init(like other: PointReader) { self.init(other.names, in: other.shape) }

  deinit { columns.deallocate() }

  /// The columns of the row with this key, as vectors of one element; empty vectors when no row has it. Nil when this
  /// reader cannot answer: the table has another key, or a value differs in type from its key column.
  /// - Parameters:
  ///   - values: the values of the key columns, in their order.
  ///   - count: the number of values.
  /// - Throws: `.name` for a column that does not exist, `.memory`.
  package func row(of table: Table, withKey values: UnsafePointer<Cell>, _ count: Int) throws -> [Vector]? {
    table.noteRead()
    return try table.look { stamp in
      guard let row = try found(values, count, stamp, table) else { return try committedRow(values, count, table) }
      return try names.indices.map { try element($0, row) }
    }
  }

  /// The same for the first column only.
  package func element(of table: Table, withKey values: UnsafePointer<Cell>, _ count: Int) throws -> Vector? {
    table.noteRead()
    return try table.look { stamp in
      guard let row = try found(values, count, stamp, table) else { return try committedRow(values, count, table)?[0] }
      guard case .at(let place) = row, let answer = columns[0]._withUnsafeGuaranteedRef({ answerAgain($0, place) })
      else {
        let vector = try element(0, row)
        if case .at = row { answer = vector as? FixedVector }
        return vector
      }
      return answer
    }
  }

  /// The columns of a row that a transaction of another task may have changed in place.
  @inline(never)
  private func committedRow(_ values: UnsafePointer<Cell>, _ count: Int, _ table: Table) throws -> [Vector]? {
    guard table.kind.overwrites, let row = try table.committedRow(withKey: values, count: count) else { return nil }
    if let shape, row.names != shape.names || row.key != shape.key { return nil }
    return try names.map { row.columns[try Table.require($0, in: row)] }
  }

  /// Reuses the last result for another element; nil when it still has a reference, or the column has another type.
  @inline(__always)
  private func answerAgain(_ column: Vector, _ row: Int) -> FixedVector? {
    guard isKnownUniquelyReferenced(&answer), let answer, answer.becomeElement(row, of: column) else { return nil }
    return answer
  }

  private enum Row {
    case at(Int)
    case none
  }

  @inline(__always)
  private func found(_ values: UnsafePointer<Cell>, _ count: Int, _ stamp: UInt64, _ table: Table) throws -> Row? {
    if self.stamp != stamp { try prepare(stamp, table) }
    guard let index, count == keys.count else { return nil }
    return index._withUnsafeGuaranteedRef { index in
      index.holdsIntegers ? found(values.pointee, index) : found(values, index)
    }
  }

  /// By a key of one integer or moment.
  @inline(__always)
  private func found(_ value: borrowing Cell, _ index: RowIndex) -> Row? {
    if value.raw.tag != integers.tag || !integers.range.contains(value.rawInteger) {
      guard let key = PointKey(value, of: keys[0].type) else { return nil }
      guard case .integer = key else { return Row.none }
    }
    return index.lastRow(withInteger: value.rawInteger, rowCount: rowCount).map { .at($0) } ?? Row.none
  }

  /// By a key of text, or of several columns.
  @inline(never)
  private func found(_ values: UnsafePointer<Cell>, _ index: RowIndex) -> Row? {
    var parts: [PointKey] = []
    parts.reserveCapacity(keys.count)
    var hash: UInt64 = 0
    var isAbsent = false
    for place in keys.indices {
      guard let part = PointKey(values[place], of: keys[place].type) else { return nil }
      if case .absent = part { isAbsent = true }
      hash = RowKeys.next(hash, part.hash)
      parts.append(part)
    }
    guard !isAbsent else { return Row.none }
    let row = index.lastRow(RowKeys.finished(hash), rowCount: rowCount) { row in
      for place in keys.indices where !keys[place].column._withUnsafeGuaranteedRef({ parts[place].isEqual($0, row) }) {
        return false
      }
      return true
    }
    return row.map { .at($0) } ?? Row.none
  }

  @inline(__always)
  private func element(_ column: Int, _ row: Row) throws -> Vector {
    try columns[column]._withUnsafeGuaranteedRef { vector in
      switch row {
      case .at(let row): try vector.single(at: row)
      case .none: try vector.emptyLike(capacity: 0)
      }
    }
  }

  @inline(never)
  private func prepare(_ stamp: UInt64, _ table: Table) throws {
    self.stamp = stamp
    index = nil
    guard !table.isUndoneWhileLooking else { return }
    let present = table.snapshotWhileLooking
    guard table.kind.overwrites, let key = present.key, let unique = present.index?.unique else { return }
    if let shape, present.names != shape.names || key != shape.key { return }
    for (place, name) in names.enumerated() {
      (columns + place).initialize(to: .passUnretained(present.columns[try Table.require(name, in: present)]))
    }
    keys = try key.indices(in: present).map {
      KeyColumn(type: present.columns[$0].type, column: .passUnretained(present.columns[$0]))
    }
    integers = keys[0].column._withUnsafeGuaranteedRef { ($0.scalarTag, PointKey.range(of: $0.storage)) }
    rowCount = present.rowCount
    index = .passUnretained(unique)
  }
}

/// The readers that a session used last.
package final class PointReaders {
  private struct Entry {
    /// Of the table, which may be gone.
    let address: UnsafeMutableRawPointer
    let column: String
    let reader: PointReader
  }

  private var entries: [Entry?] = Array(repeating: nil, count: countMax)

  private static let countMax = 16

  package init() {}

  package func reader(of table: Table, _ column: String) -> PointReader {
    let address = Unmanaged.passUnretained(table).toOpaque()
    let place = (Int(bitPattern: address) >> 5 &+ column.utf8.count) % PointReaders.countMax
    if let known = entries[place], known.address == address, known.column == column { return known.reader }
    // A table that was made where another one was differs from it in its stamp.
    let reader = PointReader([column])
    entries[place] = Entry(address: address, column: column, reader: reader)
    return reader
  }
}
