import WeirSyntax
import WeirTables

/// `[a, b]`: a vector when all members are scalars of one kind, else a tuple.
final class VectorNode: Node {
  /// Nil for an element left out, which is null.
  let elements: [Node?]

  init(_ elements: [Node?], span: SourceSpan) {
    self.elements = elements
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let tuple = AnyVector(capacity: elements.count)
    for element in elements { tuple.push(try element?.member(frame) ?? .void) }
    do {
      try NestingLimit.check(tuple.nesting)
      return .vector(try ResultAssembly.collapsed(tuple))
    } catch { throw placed(error) }
  }
}

extension Node {
  /// The value as a member of a tuple or dictionary: a vector that a variable holds is copied, so that a change of one
  /// does not show in the other.
  fileprivate func member(_ frame: Frame) throws -> Cell {
    let value = try eval(frame)
    return value.vector != nil && (self is LocalNode || self is GlobalNode) ? value.copiedForAssignment() : value
  }
}

/// `(a, b)`.
package final class TupleNode: Node {
  let elements: [Node?]

  package init(_ elements: [Node?], span: SourceSpan) {
    self.elements = elements
    super.init(span: span)
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let tuple = AnyVector(capacity: elements.count)
    for element in elements { tuple.push(try element?.member(frame) ?? .void) }
    do { try NestingLimit.check(tuple.nesting) } catch { throw placed(error) }
    return .vector(tuple)
  }
}

/// `a:b`; an end left out is null.
final class PairNode: Node {
  let first: Node?
  let second: Node?

  init(_ first: Node?, _ second: Node?, span: SourceSpan) {
    self.first = first
    self.second = second
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let firstValue = try first?.eval(frame) ?? .void
    let secondValue = try second?.eval(frame) ?? .void
    do { return try PairNode.pair(firstValue, secondValue) } catch { throw placed(error) }
  }

  /// - Throws: `.type` when the two are no scalars of one kind.
  static func pair(_ first: borrowing Cell, _ second: borrowing Cell) throws -> Cell {
    if first.elementType == second.elementType, first.elementType.category == .integral, first.isScalar, second.isScalar
    {
      let elements = try Vector.empty(first.elementType, capacity: 2)
      try elements.append(first)
      try elements.append(second)
      return .pair(PairObject(elements))
    }
    let tuple = AnyVector(capacity: 2)
    tuple.push(first.copy())
    tuple.push(second.copy())
    if first.isVoid, second.isVoid { return .pair(PairObject(try Vector.nulls(.int, count: 2))) }
    let elements = try ResultAssembly.collapsed(tuple)
    guard elements.storage != .any else {
      let types = "\(ValueDescription.short(first)) and \(ValueDescription.short(second))"
      throw KernelError(
        .type, "a pair needs two scalars of one type, got \(types)",
        hint: first.form == .pair ? SyntaxError.stepHint : nil)
    }
    return .pair(PairObject(elements))
  }
}

/// `{k: v}`: an ordered dictionary.
final class DictionaryNode: Node {
  let entries: [(key: Node, value: Node)]

  init(_ entries: [(key: Node, value: Node)], span: SourceSpan) {
    self.entries = entries
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let keys = AnyVector(capacity: entries.count)
    let values = AnyVector(capacity: entries.count)
    for entry in entries {
      keys.push(try entry.key.eval(frame))
      values.push(try entry.value.member(frame))
    }
    do {
      guard !entries.isEmpty else {
        return .dictionary(try DictionaryObject(keyType: .string, valueType: .any, isOrdered: true))
      }
      let keyVector = try ResultAssembly.collapsed(keys)
      guard keyVector.storage != .any else {
        throw KernelError.type("the keys of a dictionary must be scalars of one type")
      }
      return .dictionary(
        try DictionaryObject(keys: keyVector, values: values, isOrdered: true))
    } catch { throw placed(error) }
  }
}

/// `x[i]`.
final class ElementNode: PartNode {
  let target: Operand
  let index: Operand
  private var feedsAggregate = false
  /// The ends of `x[a:b]`, for which no pair is made.
  private let ends: (first: Node, second: Node)?
  private var slices = TableSliceCache()
  /// Whether the element is read at once: there are no `ends`, and no aggregate takes it block by block.
  private var isPlain: Bool
  /// Whether target and index are variables or constants.
  private let isOfVariables: Bool
  /// For `MissingKey`.
  private let hasConstantIndex: Bool
  private var isOperand = false
  /// Whether the target is a parameter without `mutable`, a captured variable or a constant.
  var isReadOnly = false
  let tableCell: TableCell?

  init(_ target: Node, _ index: Node, span: SourceSpan) {
    self.target = Operand(target)
    self.index = Operand(index)
    if let pair = index as? PairNode, let first = pair.first, let second = pair.second {
      ends = (first, second)
    } else {
      ends = nil
    }
    isPlain = ends == nil
    isOfVariables = self.target.isInPlace && self.index.isInPlace
    hasConstantIndex = index is ConstantNode
    tableCell = self.target.isInPlace ? nil : TableCell(target, [index])
    super.init(span: span)
  }

  /// The element is an operand of `<`, `+` or their kin. A column as the index has keys that may well be absent.
  func noteOperator() { isOperand = !(index.node is ColumnNode) }

  override func feedAggregate() {
    feedsAggregate = true
    isPlain = false
    target.node.feedChain()
    index.node.feedChain()
  }

  override func locate(_ frame: Frame, _ path: MemberPath) throws -> Cell {
    let container = try locate(container: target.node, frame, path)
    let position = try index.node.eval(frame)
    let element = try readCell(container, position, frame)
    let isInTuple = container.tuple?.isColumnar == false && position.isScalar
    if isInTuple, element.vector != nil, target.node is LocalNode || target.node is GlobalNode {
      if frame.session.legacy.copiesTupleMembers { return element.copiedForAssignment() }
      guard !isReadOnly else {
        throw ScriptError(
          .immutable, "a member of a read-only tuple cannot be changed", at: span,
          hint: "declare the parameter `mutable`, or change a copy")
      }
    }
    if !(target.node is ColumnNode) { path.add(element, of: container, at: position) }
    return element
  }

  /// One element of a vector of numbers without a detour, when both are variables; everything else out of line.
  override func eval(_ frame: Frame) throws -> Cell {
    if isOfVariables, let element = ElementNode.scalar(target.passingWords(frame), index.passingWords(frame)) {
      return Cell(owning: element)
    }
    return try evalStepByStep(frame)
  }

  @inline(never)
  private func evalStepByStep(_ frame: Frame) throws -> Cell {
    guard isPlain else { return feedsAggregate ? try evalForAggregate(frame) : try evalPart(frame) }
    if let tableCell, let value = try tableCell.read(frame) { return value }
    let container = try target.load(frame, before: index)
    let position: LoadedOperand
    do {
      position = try index.load(frame)
    } catch {
      container.release()
      throw error
    }
    if let element = ElementNode.scalar(container.raw, position.raw) {
      container.release()
      position.release()
      return Cell(owning: element)
    }
    if let member = container.raw.member(at: position.raw) {
      let own: Cell = LoadedOperand(raw: member, isOwned: false).cell()
      container.release()
      position.release()
      return own
    }
    if position.raw.isInteger, let text = container.raw.literal(at: position.raw.integer) {
      container.release()
      return text
    }
    return try read(container.cell(), position.cell(), frame)
  }

  private func evalPart(_ frame: Frame) throws -> Cell {
    guard let ends else { return .void }
    let container = try target.load(frame, before: index).cell()
    let first = try ends.first.eval(frame)
    let second = try ends.second.eval(frame)
    if let part = Indexing.part(of: container, from: first, to: second, &slices) { return part }
    let pair: Cell
    do { pair = try PairNode.pair(first, second) } catch { throw index.node.placed(error) }
    return try read(container, pair, frame)
  }

  override func asOperation(_ frame: Frame) throws -> NodeOperation? {
    guard !feedsAggregate, target.node is ColumnNode, try target.node.eval(frame).vector?.storage == .array else {
      return nil
    }
    return NodeOperation(kind: .index, operands: [target.node, index.node]) { [span] in
      IndexNode($0[0], [$0[1]], span: span)
    }
  }

  /// Whether the index can be the name of a column.
  var mayNameColumn: Bool {
    guard let constant = index.node as? ConstantNode else { return isPlain }
    return constant.value.stringValue != nil
  }

  /// The element; for `table[name]` also the name of the column, as the table spells it.
  func eval(_ frame: Frame, columnName: inout String?) throws -> Cell {
    let container = try target.node.eval(frame)
    let position = try index.node.eval(frame)
    let element = try readCell(container, position, frame)
    if let name = position.stringValue, let columns = container.table?.memorySnapshot {
      columnName = columns.columnIndex(name).map { columns.names[$0] }
    }
    return element
  }

  /// `x[mask]` as nulls where the mask is not true, when that can be done later block by block.
  private func evalForAggregate(_ frame: Frame) throws -> Cell {
    let container = try target.load(frame, before: index).cell()
    let position = try index.load(frame).cell()
    let threads = frame.session.host.threads
    do {
      if let chain = try ElementChain.masked(container, by: position) { return .chain(chain) }
      if !container.isChain, !position.isChain { return try readCell(container, position, frame) }
      return try readCell(try container.withoutChain(threads), try position.withoutChain(threads), frame)
    } catch { throw placed(error) }
  }

  private func readCell(_ container: borrowing Cell, _ position: borrowing Cell, _ frame: Frame) throws -> Cell {
    if let element = ElementNode.scalar(container.raw, position.raw) { return Cell(owning: element) }
    return try read(container, position, frame)
  }

  @inline(__always)
  static func scalar(_ container: RawCell, _ position: RawCell) -> RawCell? {
    guard container.kindByte == HeapKind.dictionary.byte else {
      return position.isInteger ? container.scalar(at: position.integer) : nil
    }
    return DictionaryObject.entry(in: container, at: position)?.value
  }

  /// A function as the index picks what it holds for, and one before the bracket is called; everything else is
  /// `Indexing`.
  @inline(never)
  private func read(_ value: borrowing Cell, _ index: borrowing Cell, _ frame: Frame) throws -> Cell {
    do {
      if frame.recordsReads, value.isAnyTable {
        let slab = ArgumentSlab(count: 1)
        slab[0] = index.copy()
        if let part = try frame.recordingPart(of: value, at: slab.cells, count: 1) { return part }
      }
      guard value.heapKind == .function || index.heapKind == .function || index.heapKind == .code else {
        let element = try Indexing.read(value, index)
        if index.raw.isInteger, value.heapKind == .vector, MissingKey.isNull(element) {
          try OperandCheck.checkPosition(index.rawInteger, self.index.node, in: value, at: span, frame)
        }
        if hasConstantIndex || isOperand, value.heapKind == .dictionary, MissingKey.isNull(element) {
          try MissingKey.check(index, in: value, isConstant: hasConstantIndex, isOperand: isOperand, at: span, frame)
        }
        return element
      }
      let slab = ArgumentSlab(count: 1)
      slab[0] = index.copy()
      return try FunctionCall.subscripted(value, slab.cells, count: 1, session: frame.session)
    } catch { throw placed(error) }
  }
}

/// `x[i, j]`; an index left out is `Cell.missing`.
final class IndexNode: PartNode {
  let target: Node
  let indices: [Node?]
  let tableCell: TableCell?

  init(_ target: Node, _ indices: [Node?], span: SourceSpan) {
    self.target = target
    self.indices = indices
    tableCell = TableCell(target, indices)
    super.init(span: span)
  }

  /// A single index that is given has a node of its own.
  static func make(_ target: Node, _ indices: [Node?], span: SourceSpan) -> Node {
    if indices.count == 1, let index = indices[0] { return ElementNode(target, index, span: span) }
    return IndexNode(target, indices, span: span)
  }

  /// `x[i, j]` of a tuple or dictionary is the member `j` of `x[i]`.
  override func locate(_ frame: Frame, _ path: MemberPath) throws -> Cell {
    var value = try locate(container: target, frame, path)
    let slab = ArgumentSlab(count: indices.count)
    for (place, index) in indices.enumerated() { slab[place] = try index?.eval(frame) ?? .missing }
    do {
      let part = try FunctionCall.subscripted(value, slab.cells, count: slab.count, session: frame.session)
      guard slab.count > 1, value.tuple?.isColumnar == false || value.dictionary != nil,
        (0..<slab.count).allSatisfy({ slab[$0].isScalar })
      else {
        path.clear()
        return part
      }
      for place in 0..<slab.count - 1 {
        let member = try Indexing.read(value, slab[place])
        path.add(member, of: value, at: slab[place])
        value = member
        if value.heapKind != .vector && value.heapKind != .dictionary { break }
      }
      path.add(part, of: value, at: slab[slab.count - 1])
      return part
    } catch { throw placed(error) }
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try target.eval(frame)
    if value.heapKind == .table, let cell = try tableCell?.read(frame) { return cell }
    let slab = ArgumentSlab(count: indices.count)
    for (place, index) in indices.enumerated() { slab[place] = try index?.eval(frame) ?? .missing }
    if slab.count == 2, let element = value.raw.locate(row: slab[0].raw, column: slab[1].raw),
      let scalar = element.values.scalar(at: element.position)
    {
      return Cell(owning: scalar)
    }
    do {
      if frame.recordsReads, let part = try frame.recordingPart(of: value, at: slab.cells, count: slab.count) {
        return part
      }
      return try FunctionCall.subscripted(value, slab.cells, count: slab.count, session: frame.session)
    } catch { throw placed(error) }
  }
}

extension RawCell {
  /// The vector of a matrix's values, and the position of an element in it; nil for other values, and when there is no
  /// such element. The matrix keeps the reference.
  @inline(__always)
  func locate(row: RawCell, column: RawCell) -> (values: RawCell, position: Int64)? {
    guard kindByte == HeapKind.matrix.byte, row.isInteger, column.isInteger else { return nil }
    return withObject(as: MatrixObject.self) { matrix in
      guard row.bits < UInt64(matrix.rows), column.bits < UInt64(matrix.columns) else { return nil }
      return (RawCell(unretained: matrix.values), column.integer &* Int64(matrix.rows) &+ row.integer)
    }
  }
}

/// `x.name`: a column or key.
final class MemberNode: PartNode {
  let target: Node
  let name: String
  let tableCell: TableCell?
  /// For `MissingKey`.
  var isOperand = false

  init(_ target: Node, _ name: String, span: SourceSpan) {
    self.target = target
    self.name = name
    tableCell = TableCell.make(target, member: name)
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    if let tableCell, let value = try tableCell.read(frame) { return value }
    return try member(of: try target.eval(frame), frame)
  }

  override func locate(_ frame: Frame, _ path: MemberPath) throws -> Cell {
    let container = try locate(container: target, frame, path)
    let member = try member(of: container, frame)
    let key = try Cell.string(name).castScalar(
      to: container.dictionary?.keyType ?? .string, scale: container.dictionary?.keyScale ?? 0)
    path.add(member, of: container, at: key)
    return member
  }

  @inline(__always)
  private func member(of value: borrowing Cell, _ frame: Frame) throws -> Cell {
    do {
      if let instance = value.instance { return try instance.member(name) }
      if let member = try Indexing.member(value, name) {
        if value.heapKind == .dictionary, MissingKey.isNull(member) {
          try MissingKey.check(.string(name), in: value, isConstant: true, isOperand: isOperand, at: span, frame)
        }
        return member
      }
      if let table = try frame.session.table(name, ofDatabase: value) { return table }
      throw ScriptError(
        .name, "\(ValueDescription.short(value)) has no member `\(name)`", at: span,
        hint: TextAsTable.hint(value, member: name) ?? frame.session.hint(for: name, asMemberOf: value, at: target.span)
      )
    } catch { throw placed(error) }
  }
}

/// `c ? a : b`: a scalar condition evaluates one side; a vector condition picks element by element.
final class ConditionalNode: Node {
  let condition: Node
  let then: Node
  let otherwise: Node
  /// Picks element by element: the function `iif`.
  let elementwise: Function

  init(_ condition: Node, then: Node, otherwise: Node, elementwise: Function, span: SourceSpan) {
    self.condition = condition
    self.then = then
    self.otherwise = otherwise
    self.elementwise = elementwise
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let value = try condition.eval(frame)
    guard value.raw.isTrueOrFalse else { return try choose(by: value, frame) }
    return value.raw.bits == 1 ? try then.eval(frame) : try otherwise.eval(frame)
  }

  @inline(never)
  private func choose(by value: borrowing Cell, _ frame: Frame) throws -> Cell {
    if value.isScalar {
      return try Node.isTrue(value, at: condition.span) ? try then.eval(frame) : try otherwise.eval(frame)
    }
    do { return try frame.choose(by: elementwise, value, try then.eval(frame), try otherwise.eval(frame)) } catch {
      return try evalTakenRows(after: error, frame)
    }
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    NodeOperation(kind: .choice(among: [1, 2]), operands: [condition, then, otherwise]) { value in
      value.isScalar
    } make: { [self] in
      ConditionalNode($0[0], then: $0[1], otherwise: $0[2], elementwise: elementwise, span: span)
    }
  }
}
