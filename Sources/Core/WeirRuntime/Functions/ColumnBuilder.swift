import WeirHost
import WeirTables

/// A column that is put together from the results of one group after the other. `Vector.assembled` decides its type.
package struct ColumnBuilder {
  private let capacity: Int
  /// The results so far, in runs of one type. Usually there is only one.
  private var runs: [Vector] = []
  /// Whether the first run counts for the type even without rows.
  private var hasShape: Bool = false
  /// They copy many strings; nil for the caller alone.
  private var threads: (any Threads)?

  package init(capacity: Int, threads: (any Threads)? = nil) {
    self.capacity = capacity
    self.threads = threads
  }

  /// Begins with the type of `shape`, and with its dictionary of symbols.
  package init(like shape: Vector, capacity: Int) throws {
    self.capacity = capacity
    runs = [try shape.emptySharingSymbols(capacity: capacity)]
    hasShape = true
  }

  /// - Precondition: there is a part.
  static func concatenated(_ parts: [Vector]) throws -> Vector {
    var builder: ColumnBuilder = ColumnBuilder(capacity: parts.reduce(0) { $0 + $1.count })
    for part in parts { try builder.add(part) }
    return try builder.column() ?? parts[0]
  }

  /// - Parameter count: the rows of the group; a scalar is repeated for each.
  /// - Throws: `.shape` when a vector has another number of rows.
  package mutating func add(_ value: borrowing Cell, count: Int) throws {
    if let rows = value.vector {
      guard rows.count == count || rows.count == 1 else {
        throw KernelError.shape("a group of \(count) rows gave \(rows.count) values")
      }
      return try add(rows.count == count ? rows : Vector.repeating(rows.cell(at: 0), count: count))
    }
    if let matrix = value.matrix, matrix.columns == 1, matrix.rows == count { return try add(matrix.values) }
    guard value.isScalar else { throw KernelError.type("a column cannot be made of \(ValueDescription.short(value))") }
    try add(value.isVoid ? Vector.nulls(.void, count: count) : Vector.repeating(value, count: count))
  }

  private mutating func add(_ part: Vector) throws {
    if let present = runs.last {
      if let threads, present.type == part.type, let all = present as? StringVector, let strings = part as? StringVector
      {
        return try all.copy(strings, on: threads)
      }
      if present.type == part.type, present.scale == part.scale, present.storage == part.storage {
        return try present.append(contentsOf: part)
      }
      if part.type == .void {
        return try present.append(contentsOf: Vector.nulls(present.type, count: part.count, scale: present.scale))
      }
      // The type of a result without rows may be a guess.
      if part.isEmpty { return }
      if present.isEmpty, !hasShape { runs = [] }
    }
    let run: Vector = try part.emptyLike(capacity: runs.isEmpty ? capacity : part.count)
    try run.append(contentsOf: part)
    runs.append(run)
  }

  /// Nil if nothing was added.
  package func column() throws -> Vector? { try runs.count > 1 ? Vector.assembled(runs) : runs.first }
}

extension Vector {
  /// An empty vector of the same type. Symbols keep their dictionary, so that their codes keep their meaning.
  package func emptySharingSymbols(capacity: Int = 0) throws -> Vector {
    guard let symbols = self as? SymbolVector else { return try emptyLike(capacity: capacity) }
    let empty = SymbolVector(codes: try symbols.codes.emptyLike(capacity: capacity), dictionary: symbols.dictionary)
    empty.keepsDictionary = true
    return empty
  }
}
