import WeirTables

/// An expression that may name one cell of a table: `t.px[i]`, `t["px"][i]`, `t[i].px` or `t[i, "px"]`.
///
///     if let value = try cell.read(frame) { return value }
///
/// Its parts have no side effects, so the caller evaluates them again when it declines.
final class TableCell {
  let table: Operand
  let first: Node
  let second: Node
  /// Whether two integers are a row and a column.
  private let takesNumbers: Bool

  /// The cell `container[indices]`; nil for an expression of another shape.
  init?(_ container: Node, _ indices: [Node?]) {
    let parts: [Node?]
    if indices.count == 2 {
      parts = [container] + indices
    } else if let member = container as? MemberNode {
      parts = [member.target, ConstantNode(.string(member.name), span: member.span)] + indices
    } else if let element = container as? ElementNode {
      parts = [element.target.node, element.index.node] + indices
    } else {
      return nil
    }
    guard parts.count == 3, let table = parts[0], table is LocalNode || table is GlobalNode, let first = parts[1],
      let second = parts[2], Self.isSimple(first), Self.isSimple(second), Shortcut.typedLoops.isOn
    else { return nil }
    self.table = Operand(table)
    self.first = first
    self.second = second
    takesNumbers = indices.count == 2
  }

  /// The cell `row.name`.
  static func make(_ row: Node, member name: String) -> TableCell? {
    row is ElementNode ? TableCell(row, [ConstantNode(.string(name), span: row.span)]) : nil
  }

  @inline(never)
  private static func isSimple(_ node: Node, depth: Int = 0) -> Bool {
    guard let binary = node as? BinaryNode else {
      return node is LocalNode || node is GlobalNode || node is ConstantNode
    }
    return depth < 3 && !(node is ComparisonNode) && isSimple(binary.left.node, depth: depth + 1)
      && isSimple(binary.right.node, depth: depth + 1)
  }

  /// Whether the first index is the row; nil when such indices name no cell.
  @inline(__always)
  func isRowFirst(_ first: RawCell, _ second: RawCell) -> Bool? {
    if first.kindByte == HeapKind.string.byte { return second.isInteger ? false : nil }
    return first.isInteger && (second.kindByte == HeapKind.string.byte || takesNumbers && second.isInteger) ? true : nil
  }

  @inline(__always)
  private func withCell<Result>(_ frame: Frame, _ body: (Table, Int64, RawCell) throws -> Result?) throws -> Result? {
    let words = table.passingWords(frame)
    guard words.kindByte == HeapKind.table.byte else { return nil }
    let table = words.unsafeObject(as: Table.self)
    let one = try first.eval(frame)
    let other = try second.eval(frame)
    guard let isRowFirst = isRowFirst(one.raw, other.raw) else { return nil }
    return try body(table, (isRowFirst ? one.raw : other.raw).integer, isRowFirst ? other.raw : one.raw)
  }

  @inline(never)
  func read(_ frame: Frame) throws -> Cell? {
    guard let value = try withCell(frame, { $0.cell(row: $1, column: $2)?.intoRaw() }) else { return nil }
    return Cell(owning: value)
  }

  /// - Returns: false when nothing was written.
  func write(_ value: borrowing Cell, _ operation: BinaryOperation?, _ frame: Frame) throws -> Bool {
    try withCell(frame) { table, row, column in
      guard let operation else { return try table.overwrite(row: row, column: column, with: value) }
      guard let old = table.cell(row: row, column: column) else { return false }
      let new = operation.apply(scalars: old.raw, value.raw)
      return try new.tag != noFastPath && table.overwrite(row: row, column: column, with: Cell(owning: new))
    } == true
  }
}
