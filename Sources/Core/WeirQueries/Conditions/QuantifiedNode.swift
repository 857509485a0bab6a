import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// `x >= all(limits)`, `(a, b) in ((1, 2), (3, 4))`: a comparison with every member of a list that is no subquery.
final class QuantifiedNode: Node {
  private let test: ListTest
  private let operand: Node
  private let list: Node
  /// The function `any` or `all`, or for rows `in` or `notIn`, if the text may mean it.
  private let function: Function?

  init(_ test: ListTest, operand: Node, list: Node, function: Function?, span: SourceSpan) {
    self.test = test
    self.operand = operand
    self.list = list
    self.function = function
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let left = try operand.eval(frame)
    let right = try list.eval(frame)
    do {
      guard test.width == 1, right.vector?.storage == .array, let lists = right.vector, let values = left.vector,
        values.count == lists.count
      else { return try compare(left, right, frame.session) }
      // Each row has a list of its own.
      let result: Vector = try Vector.empty(.bool, capacity: lists.count)
      for row in 0..<lists.count {
        try result.append(compare(values.cell(at: row), lists.cell(at: row), frame.session))
      }
      return .vector(result)
    } catch { throw placed(error) }
  }

  private func compare(_ left: borrowing Cell, _ right: borrowing Cell, _ session: SessionContext) throws -> Cell {
    guard let function else { return try test.apply(left, right) }
    if test.width > 1 {
      if test.hasRows(right) { return try test.apply(left, right) }
      return try FunctionCall.apply(function, session, left, right)
    }
    guard left.elementType == .bool || right.elementType == .bool || right.matrix != nil else {
      return try test.apply(left, right)
    }
    return try OperatorKernel.apply(test.comparison, left, FunctionCall.apply(function, session, right.copy()))
  }
}

/// Compares values, or rows of values, with all members of a list.
struct ListTest {
  let comparison: BinaryOperation
  let quantifier: Quantifier
  /// The number of values in a row; 1 for single values. Rows are only compared by `= any` and `!= all`.
  let width: Int
  /// Whether the list is a query whose `group by` may add columns before its `width` items.
  let hasAddedKeys: Bool

  /// Below this length, comparing with each member is as quick as an index.
  private static let indexedMembersMin: Int = 8

  /// Whether a value is a tuple of rows.
  func hasRows(_ list: borrowing Cell) -> Bool {
    guard let rows = list.tuple else { return false }
    return rows.count > 0 && (0..<rows.count).allSatisfy { rows.cell(at: $0).vector?.count == width }
  }

  /// - Parameter left: for rows, a tuple of `width` columns or scalars.
  func apply(_ left: borrowing Cell, _ list: borrowing Cell) throws -> Cell {
    if width > 1, list.table?.kind.overwrites == true {
      let found: Cell = try InOperator.contains(left, in: list)
      return quantifier == .any ? found : try OperatorKernel.not(found)
    }
    let operands: AnyVector = width > 1 ? left.unsafeObject(as: AnyVector.self) : AnyVector(capacity: 1)
    if width == 1 { operands.push(left.copy()) }
    var members: [Vector] = try width == 1 ? [Self.values(of: list)] : columns(of: list)
    let count: Int = members[0].count
    if Shortcut.keyLookups.pays(count, from: Self.indexedMembersMin), comparison == comparison.base,
      let columns = try Self.columns(operands, comparableWith: members)
    {
      if comparison == (quantifier == .any ? .equal : .notEqual) { return try search(columns, in: members) }
      // The least and the greatest member decide every other comparison. Null is the least.
      let order: [Int] = try SortKernel.order(keys: [(vector: members[0], descending: false, nullsFirst: true)])
      members = [try members[0].gather([order[0], order[count - 1]])]
    }
    let isAll: Bool = quantifier == .all
    // The result has the shape of the operand also for an empty list.
    var result: Cell =
      try operands.cell(at: 0).vector.map { .vector(try Vector.repeating(.bool(isAll), count: $0.count)) }
      ?? .bool(isAll)
    for row in 0..<members[0].count {
      try Interruption.check()
      var holds: Cell = try OperatorKernel.apply(comparison, operands.cell(at: 0), members[0].cell(at: row))
      for index in 1..<width {
        let next: Cell = try OperatorKernel.apply(comparison, operands.cell(at: index), members[index].cell(at: row))
        holds = try OperatorKernel.apply(isAll ? .or : .and, holds, next)
      }
      result = try OperatorKernel.apply(isAll ? .and : .or, result, holds)
    }
    return result
  }

  /// The operands as columns; nil unless one is a vector, and a join compares them with the members as `==` does.
  private static func columns(_ operands: AnyVector, comparableWith members: [Vector]) throws -> [Vector]? {
    let vectors: [Vector?] = (0..<operands.count).map { operands.cell(at: $0).vector }
    guard let count = vectors.compactMap(\.?.count).first else { return nil }
    var columns: [Vector] = []
    for (index, own) in members.enumerated() {
      guard vectors[index] != nil || operands.cell(at: index).isScalar,
        case let column = try vectors[index] ?? Vector.repeating(operands.cell(at: index), count: count),
        column.count == count, JoinKeys.agreeWithEquality(column, own)
      else { return nil }
      columns.append(column)
    }
    return columns
  }

  private func search(_ columns: [Vector], in members: [Vector]) throws -> Cell {
    let keys: JoinKeys = try JoinKeys(
      left: columns, right: members, leftCount: columns[0].count, rightCount: members[0].count, threads: SerialThreads()
    )
    let matches: [Int] = try EquiJoin.pairs(keys, keep: .left, firstOnly: true).right
    let result: Vector = try Vector.repeating(.bool(false), count: matches.count)
    let flags: UnsafeMutablePointer<Int8> = result.pointer(Int8.self)
    for (row, match) in matches.enumerated() { flags[row] = (match >= 0) == (quantifier == .any) ? 1 : 0 }
    return .vector(result)
  }

  private static func values(of list: borrowing Cell) throws -> Vector {
    if let tuple = list.tuple { return try ResultAssembly.collapsed(tuple) }
    if let vector = list.vector ?? list.set?.elements ?? list.pair?.elements { return vector }
    if let columns = list.table?.snapshot.columns, columns.count == 1 { return columns[0] }
    guard list.isScalar else {
      throw KernelError.type("a list of values is expected, got \(ValueDescription.short(list))")
    }
    return try Vector.repeating(list, count: 1)
  }

  /// The columns of a table, of a list of rows, or of a single row.
  private func columns(of list: borrowing Cell) throws -> [Vector] {
    if let columns = list.table?.snapshot.columns, columns.count == width || hasAddedKeys && columns.count > width {
      return columns.suffix(width)
    }
    if let members = list.vector {
      let lists: [Vector] = (0..<members.count).compactMap { members.cell(at: $0).vector }
      let rows: [Vector] = lists.isEmpty && members.count > 0 ? [members] : lists
      if lists.isEmpty || lists.count == members.count, rows.allSatisfy({ $0.count == width }) {
        return try (0..<width).map { index in
          let column: AnyVector = AnyVector(capacity: rows.count)
          for row in rows { column.push(row.cell(at: index)) }
          return try ResultAssembly.collapsed(column)
        }
      }
    }
    throw KernelError.shape("rows of \(width) values are expected, got \(ValueDescription.short(list))")
  }
}
