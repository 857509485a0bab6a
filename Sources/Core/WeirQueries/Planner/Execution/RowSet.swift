import WeirHost
import WeirRuntime
import WeirTables

/// The rows of a step of a plan, as row numbers of its tables. A column is gathered when a value needs it.
package final class RowSet {
  struct Member {
    let source: SourceRows
    /// The index in the plan of its first column.
    let firstColumn: Int
    /// For each row of the set a row of `source`; nil for all rows in order.
    let rows: [Int]?
    let label: String

    var columns: Range<Int> { firstColumn..<firstColumn + source.columns.count }
  }

  /// In the order of their columns.
  let members: [Member]
  let rowCount: Int
  /// Whether the rows are known to be in the order of the written joins.
  let isOrdered: Bool
  let threads: any Threads
  private var gathered: [Int: Vector] = [:]

  private init(_ members: [Member], rowCount: Int, isOrdered: Bool, _ threads: any Threads) {
    self.isOrdered = isOrdered
    self.members = members.sorted { $0.firstColumn < $1.firstColumn }
    self.rowCount = rowCount
    self.threads = threads
  }

  /// All rows of a source.
  package convenience init(_ source: SourceRows, firstColumn: Int, label: String, _ threads: any Threads) {
    let member = Member(source: source, firstColumn: firstColumn, rows: nil, label: label)
    self.init([member], rowCount: source.rowCount, isOrdered: true, threads)
  }

  /// The pairs of rows of two sets.
  /// - Precondition: the pairs are sorted by their left rows, then by their right rows.
  convenience init(_ left: RowSet, _ right: RowSet, _ pairs: JoinedRows) throws {
    let isWrittenFirst = left.members.allSatisfy { $0.firstColumn < right.members[0].firstColumn }
    self.init(
      try left.members(at: pairs.left) + right.members(at: pairs.right), rowCount: pairs.right.count,
      isOrdered: isWrittenFirst && left.isOrdered && right.isOrdered, left.threads)
  }

  /// The names of the tables.
  var label: String { members.map(\.label).joined(separator: ", ") }

  func has(_ columns: [Int]) -> Bool {
    columns.allSatisfy { column in members.contains { $0.columns.contains(column) } }
  }

  private func members(at positions: [Int]?) throws -> [Member] {
    try members.map { member in
      let rows = try RowPositions.select(member.rows, at: positions, threads)
      return Member(source: member.source, firstColumn: member.firstColumn, rows: rows, label: member.label)
    }
  }

  /// The rows at these positions; nil stands for all.
  /// - Parameter sorts: whether the positions put the rows in the written order. Otherwise they ascend.
  func rows(at positions: [Int]?, sorts: Bool = false) throws -> RowSet {
    guard let positions else { return self }
    return RowSet(try members(at: positions), rowCount: positions.count, isOrdered: isOrdered || sorts, threads)
  }

  /// At most `count` rows, from all over the set.
  func sample(_ count: Int) throws -> RowSet {
    guard rowCount > count else { return self }
    // Each row is taken from a stretch of its own, at an offset that does not follow a period of the data.
    let stretch = rowCount / count
    return try rows(at: (0..<count).map { $0 * rowCount / count + (($0 &* 0x9E37_79B1) >> 8) % stretch })
  }

  // MARK: Values

  private func member(of column: Int) -> Member {
    guard let member = members.first(where: { $0.columns.contains(column) }) else {
      preconditionFailure("the rows have no column \(column)")
    }
    return member
  }

  func type(of column: Int) -> ElementType {
    let member = member(of: column)
    return member.source.columns[column - member.firstColumn].type
  }

  func column(_ index: Int) throws -> Vector {
    if let known = gathered[index] { return known }
    let member = member(of: index)
    let column = member.source.columns[index - member.firstColumn]
    let rows = try RowPositions.select(member.source.parts[column.part], at: member.rows, threads)
    let vector = try column.rows(at: rows, threads)
    gathered[index] = vector
    return vector
  }

  func value(_ value: PlanValue, _ frame: Frame) throws -> Cell {
    try frame.session.checkCancellation()
    switch value {
    case .column(let index): return .vector(try column(index))
    case .computed(let term, let inputs):
      let cells = ArgumentList(capacity: term.cellCount)
      for _ in 0..<term.cellCount { cells.push(.missing) }
      defer { withExtendedLifetime(cells) {} }
      for input in inputs { cells.base[input.cell] = .vector(try vector(input.value, frame)) }
      return try frame.evaluate(term.bound.node, over: cells.base, rowCount: rowCount)
    case .anyOf(let branches):
      var any = Cell.bool(false)
      for branch in branches {
        var all = Cell.bool(true)
        for condition in branch { all = try OperatorKernel.apply(.and, all, try self.value(condition, frame)) }
        any = try OperatorKernel.apply(.or, any, all)
      }
      return any
    }
  }

  /// The value as a vector with one element for each row.
  package func vector(_ value: PlanValue, _ frame: Frame) throws -> Vector {
    let cell = try self.value(value, frame)
    if cell.isScalar { return try Vector.repeating(cell, count: rowCount) }
    guard let vector = cell.vector, vector.count == rowCount else {
      throw KernelError.shape("a value for each of \(rowCount) rows is expected, got \(ValueDescription.short(cell))")
    }
    return vector
  }
}
