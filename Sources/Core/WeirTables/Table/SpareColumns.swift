import WeirHost

/// A second copy of each column that transactions overwrite, so that only the first of them copies it.
///
/// A transaction must leave the committed column as it is, for other readers and for a rollback. So it writes to the
/// spare copy, after that has caught up with the few rows in which the two differ. The committed column is the next
/// spare. The table's lock guards the object.
final class SpareColumns {
  private struct Spare {
    var elements: FixedVector
    /// The rows in which the column may differ, apart from those that were appended.
    var rows: [Int] = []
    /// The column after the last write. Any other write has to copy its elements now, which shows in their address.
    var seal: Vector?
  }

  /// By the index of the column.
  private var spares: [Int: Spare] = [:]

  /// Whether the calling task should use them.
  static func pay(forRows count: Int) -> Bool {
    TableTransaction.isRunning && Shortcut.largeKernels.pays(count, from: 8192)
  }

  /// `RowOverwrite.prepare`, for a write that `seal` follows.
  func prepare(_ column: inout Vector, at place: Int) throws {
    var spare: Spare? = spares.removeValue(forKey: place)
    if spare?.seal.map(column.continues) != true { spare = nil }
    spare?.seal = nil
    if !isKnownUniquelyReferenced(&column) { column = column.sharingHeader() }
    guard let elements = column.fixedElements else { return }
    if !elements.isBufferUnique {
      let former: FixedVector = elements.sharingHeader()
      if let spare, spare.elements.isBufferUnique {
        try spare.elements.append(
          contentsOf: elements.slice(spare.elements.count, elements.count - spare.elements.count))
        try RowOverwrite(pairs: spare.rows.map { ($0, $0) }).write(elements, to: spare.elements)
        elements.become(spare.elements)
      }
      spare = Spare(elements: former)
    }
    _ = try column.takeElements()
    spares[place] = spare
  }

  /// Notes the rows that were written. After an error, the spare lacks its seal and is not used.
  /// - Parameter dictionary: of the symbols before the write. Another one means other codes in all rows.
  func seal(_ column: Vector, at place: Int, _ write: RowOverwrite, dictionary: SymbolDictionary?) {
    guard var spare = spares.removeValue(forKey: place), (column as? SymbolVector)?.dictionary === dictionary,
      spare.rows.count + write.pairs.count <= column.count / 8
    else { return }
    spare.rows += write.pairs.map(\.place)
    spare.seal = column.sharingHeader()
    spares[place] = spare
  }

  /// Frees the spares of the columns that another kind of change has replaced.
  func keep(for columns: [Vector]) {
    spares = spares.filter { $0.key < columns.count && $0.value.seal.map(columns[$0.key].continues) == true }
  }
}

extension Vector {
  /// The vector that owns the memory of the elements; nil for nested ones.
  fileprivate var fixedElements: FixedVector? {
    self as? FixedVector ?? (self as? SymbolVector)?.codes ?? (self as? StringVector)?.references
  }

  /// Whether it begins with the elements of another vector, in the same memory.
  fileprivate func continues(_ other: Vector) -> Bool {
    raw == other.raw && count >= other.count && type == other.type && scale == other.scale
  }
}

extension RowOverwrite {
  /// Prepares columns of a table.
  static func prepare(_ places: [Int], of snapshot: inout TableSnapshot, _ spares: SpareColumns?) throws {
    for place in places {
      try spares?.prepare(&snapshot.columns[place], at: place) ?? prepare(&snapshot.columns[place])
    }
  }

  func write(
    _ values: Vector, to place: Int, of snapshot: TableSnapshot, _ spares: SpareColumns?, ignoresNull: Bool = false
  ) throws {
    let column: Vector = snapshot.columns[place]
    let dictionary: SymbolDictionary? = spares == nil ? nil : (column as? SymbolVector)?.dictionary
    try write(values, to: column, ignoresNull: ignoresNull)
    spares?.seal(column, at: place, self, dictionary: dictionary)
  }
}
