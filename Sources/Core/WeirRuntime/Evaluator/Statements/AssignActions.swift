import WeirSyntax
import WeirTables

/// `x = e`.
class AssignAction: Action {
  let place: Place
  let value: Operand

  init(_ place: Place, _ value: Node, span: SourceSpan) {
    self.place = place
    self.value = Operand(value)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let known = value.words(frame)
    let result = known.isPlain ? Cell(owning: known) : try value.node.eval(frame)
    guard result.raw.isPlain, let cell = place.plainCell(frame) else {
      try assign(result, frame)
      return .normal
    }
    // A scalar in place of another: what stood in the variable holds no reference.
    cell.initialize(to: result)
    return .normal
  }

  @inline(never)
  private func assign(_ result: consuming Cell, _ frame: Frame) throws {
    if result.isMissing {
      throw ScriptError(.value, "there is no value to assign to `\(place.name)`", at: value.node.span)
    }
    if result.heapKind == .table {
      do { try result.table?.keep(as: place.name) } catch { throw placed(error) }
    }
    try place.assign(frame, result)
  }
}

/// `x = x + a + b …`. A text that no other variable holds grows in place.
final class ExtendAction: AssignAction {
  /// `x + a`, `x + a + b`, up to the whole value.
  private let sums: [BinaryNode]
  /// `a`, where nothing else is added.
  private let end: Operand

  init(_ place: Place, sums: [BinaryNode], value: Node, span: SourceSpan) {
    self.sums = sums
    end = Operand(sums.count == 1 ? sums[0].right.node : value)
    super.init(place, value, span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let target = place.cell(frame)
    guard target.pointee.kindByte == HeapKind.string.byte else { return try super.run(frame) }
    do { if try Cell.appendText(end.words(frame), to: target) { return .normal } } catch { throw placed(error) }
    return try extendText(frame)
  }

  @inline(never)
  private func extendText(_ frame: Frame) throws -> Completion {
    let slab = ArgumentSlab(count: sums.count)
    // Holds the text while the operands are evaluated: a call may give the variable another value.
    var text: Cell = place.cell(frame).pointee.copy()
    for (index, sum) in sums.enumerated() {
      let operand = try sum.right.node.eval(frame)
      slab[index] = operand.isChain ? try operand.withoutChain(frame.session.host.threads) : operand
    }
    if place.cell(frame).pointee.isHeap, place.cell(frame).pointee.bits == text.bits {
      text = .missing
      do {
        if try Cell.appendText(slab.cells, count: slab.count, to: place.cell(frame)) { return .normal }
      } catch { throw placed(error) }
      text = place.cell(frame).pointee.copy()
    }
    for (index, sum) in sums.enumerated() {
      do { text = try frame.combine(.add, text, slab[index]) } catch { throw sum.placed(error) }
    }
    try place.assign(frame, text)
    return .normal
  }
}

/// `const x = e`.
final class ConstantAction: Action {
  let place: Place
  let value: Node

  init(_ place: Place, _ value: Node, span: SourceSpan) {
    self.place = place
    self.value = value
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    _ = try AssignAction(place, value, span: span).run(frame)
    if case .global = place.kind { frame.session.globals.freeze(place.name) }
    return .normal
  }
}

/// `&x = y`: both names for one value.
final class AliasAction: Action {
  let place: Place
  let value: Node

  init(_ place: Place, _ value: Node, span: SourceSpan) {
    self.place = place
    self.value = value
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    // The value comes first: its evaluation can add variables, which moves all of them.
    let result = try value.eval(frame)
    place.cell(frame).pointee = result
    return .normal
  }
}

/// `x += e` and its kin on a variable.
final class UpdateAction: Action {
  let place: Place
  let operation: BinaryOperation
  let value: Operand

  init(_ place: Place, _ operation: BinaryOperation, _ value: Node, span: SourceSpan) {
    self.place = place
    self.operation = operation
    self.value = Operand(value)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let known = value.words(frame)
    let operand = known.isPlain ? Cell(owning: known) : try value.node.eval(frame)
    let cell = place.cell(frame)
    let fast = ScalarUpdate.apply(operation, cell.pointee.raw, operand.raw)
    if fast.tag == noFastPath {
      try updateByKernel(frame, operand)
    } else {
      // The fast path is for scalars: the variable holds no reference.
      cell.initialize(to: Cell(owning: fast))
    }
    return .normal
  }

  @inline(never)
  private func updateByKernel(_ frame: Frame, _ operand: consuming Cell) throws {
    let cell = place.cell(frame)
    if cell.pointee.isMissing { throw ScriptError(.name, "the variable `\(place.name)` has no value here", at: span) }
    do {
      if operation == .add, try withUnsafeMutablePointer(to: &operand, { try Cell.appendText($0, count: 1, to: cell) })
      {
        return
      }
      cell.pointee = try frame.combine(operation, cell.pointee, operand)
    } catch { throw placed(error) }
  }
}

/// `x, y = e`: the members of a tuple or vector, the columns of a matrix, the rows of a table; or one value for all.
final class DestructureAction: Action {
  let targets: [AssignmentTarget]
  let value: Node

  init(_ targets: [AssignmentTarget], _ value: Node, span: SourceSpan) {
    self.targets = targets
    self.value = value
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try value.eval(frame)
    var changed: [(target: AssignmentTarget, old: HeldValue)] = []
    do {
      for (index, target) in targets.enumerated() {
        let member = try member(value, index)
        let old = try target.present(frame)
        try target.assign(frame, member, nil, at: span)
        if let old { changed.append((target, old)) }
      }
    } catch {
      for (target, old) in changed.reversed() { target.restore(frame, old.cell, at: span) }
      throw error
    }
    return .normal
  }

  private func member(_ value: borrowing Cell, _ index: Int) throws -> Cell {
    do {
      switch value.heapKind {
      case .vector, .pair:
        let vector = value.pair?.elements ?? value.unsafeObject(as: Vector.self)
        guard vector.count == targets.count else {
          throw KernelError.shape("\(targets.count) variables cannot take the \(vector.count) elements")
        }
        return vector.cell(at: index)
      case .matrix:
        let matrix = value.unsafeObject(as: MatrixObject.self)
        guard matrix.columns == targets.count else {
          throw KernelError.shape("\(targets.count) variables cannot take the \(matrix.columns) columns")
        }
        return .vector(matrix.column(index))
      case .table:
        let rows = value.unsafeObject(as: Table.self).rowCount
        guard rows == targets.count else {
          throw KernelError.shape("\(targets.count) variables cannot take the \(rows) rows")
        }
        return try Indexing.read(value, .long(index))
      default: return value.copy()
      }
    } catch { throw placed(error) }
  }
}

/// A cell where only copyable values go.
final class HeldValue {
  let cell: Cell
  init(_ cell: consuming Cell) { self.cell = cell }
}

/// The left side of an assignment.
indirect enum AssignmentTarget {
  case variable(Place)
  /// `container[i]`, `container[i, j]`. The container is an expression that gives the object itself.
  case element(container: Node, indices: [Node?], outer: AssignmentTarget?)
  case member(container: Node, name: String, outer: AssignmentTarget?)

  /// Assigns `value`, combined by `operation` with what is there when it is given.
  func assign(_ frame: Frame, _ value: borrowing Cell, _ operation: BinaryOperation?, at span: SourceSpan) throws {
    do {
      if let table = try tableOfChangedPart(frame), table.admitsOtherUpdates {
        return try table.excludingWriters(for: .update) { try assign(frame, value, operation, at: span) }
      }
      switch self {
      case .variable(let place): try assign(place, frame, value, operation)
      case .element(let container, let indices, let outer):
        let object = try container.eval(frame)
        try assign(object, indices, frame, value, operation, at: span)
        try AssignmentTarget.writeBack(object, to: outer, frame, at: span)
      case .member(let container, let name, let outer):
        let object = try container.eval(frame)
        frame.willStore(at: span)
        try assign(object, name, frame, at: container.span, value, operation)
        try AssignmentTarget.writeBack(object, to: outer, frame, at: span)
      }
    } catch { throw ScriptError(error, at: span) }
  }

  /// The table `t` of `t.x[i] = e`, which copies a column, changes it and writes it back; nil for other targets.
  private func tableOfChangedPart(_ frame: Frame) throws -> Table? {
    // A target has an outer one only if its container can be evaluated again.
    try parent?.outer?.parent?.container.eval(frame).table
  }

  private var parent: (container: Node, outer: AssignmentTarget?)? {
    switch self {
    case .variable: nil
    case .element(let container, _, let outer), .member(let container, _, let outer): (container, outer)
    }
  }

  /// The value that an assignment would overwrite; nil when there is none.
  fileprivate func present(_ frame: Frame) throws -> HeldValue? {
    switch self {
    case .variable(let place): return HeldValue(place.cell(frame).pointee.copy())
    case .element(let container, let indices, _):
      let object = try container.eval(frame)
      let slab = ArgumentSlab(count: indices.count)
      for (place, node) in indices.enumerated() { slab[place] = try node?.eval(frame) ?? .missing }
      do {
        return HeldValue(try Indexing.read(object, indexes: slab.cells, count: slab.count).copiedForAssignment())
      } catch { return nil }
    case .member(let container, let name, _):
      guard let member = try Indexing.member(try container.eval(frame), name) else { return nil }
      return HeldValue(member)
    }
  }

  /// Puts back what `present` gave.
  fileprivate func restore(_ frame: Frame, _ value: borrowing Cell, at span: SourceSpan) {
    if case .variable(let place) = self {
      place.cell(frame).pointee = value.copy()
      return
    }
    do { try assign(frame, value, nil, at: span) } catch {
      // It was there before, so that it fits; and the error of the assignment is the one to tell.
    }
  }

  private func assign(_ place: Place, _ frame: Frame, _ value: borrowing Cell, _ operation: BinaryOperation?) throws {
    guard let operation else { return try place.assign(frame, value.copiedForAssignment()) }
    let cell = place.cell(frame)
    cell.pointee = try frame.combine(operation, cell.pointee, value)
  }

  private func assign(
    _ object: borrowing Cell, _ indices: [Node?], _ frame: Frame, _ value: borrowing Cell,
    _ operation: BinaryOperation?, at span: SourceSpan
  ) throws {
    if indices.count > 2 || object.heapKind == .dictionary && indices.count == 2 {
      let slab = ArgumentSlab(count: indices.count)
      for (place, node) in indices.enumerated() { slab[place] = try node?.eval(frame) ?? .missing }
      frame.willStore(at: span)
      return try ElementChange.run(on: object) {
        let value =
          try operation.map {
            try frame.combine($0, try Indexing.read(object, indexes: slab.cells, count: slab.count), value)
          } ?? value.copy()
        try Indexing.write(object, indexes: slab.cells, count: slab.count, value)
      }
    }
    guard indices.count == 2 else {
      guard indices.count == 1, let node = indices[0] else {
        throw KernelError.arguments("an assignment to an element needs an index")
      }
      let index = try CodeIndex.resolved(try node.eval(frame), of: object, frame.session)
      frame.willStore(at: span)
      if operation == nil, try MetacodeChange.assign(to: index, of: object, value, where: .missing, frame.session) {
        return
      }
      if let operation {
        try ElementChange.run(on: object) {
          try Indexing.write(
            object, index, try frame.combine(operation, try Indexing.read(object, index), value))
        }
      } else {
        try Indexing.write(object, index, value)
      }
      return
    }
    let first = try indices[0]?.eval(frame) ?? .missing
    let second = try indices[1]?.eval(frame) ?? .missing
    frame.willStore(at: span)
    if operation == nil, try MetacodeChange.assign(to: first, of: object, value, where: second, frame.session) {
      return
    }
    try ElementChange.run(on: object) {
      let row = try CodeIndex.resolved(first.copy(), of: object, frame.session)
      let column = try CodeIndex.resolved(second.copy(), of: object, frame.session)
      guard let operation else { return try Indexing.write(object, row, column, value) }
      try Indexing.write(
        object, row, column, try frame.combine(operation, try Indexing.read(object, row, column), value))
    }
  }

  private func assign(
    _ object: borrowing Cell, _ name: String, _ frame: Frame, at place: SourceSpan, _ value: borrowing Cell,
    _ operation: BinaryOperation?
  ) throws {
    if object.instance != nil {
      throw KernelError(
        .immutable,
        "the attribute `\(name)` cannot be set from outside of its class: write `setAttr(object, \"\(name)\", value)`")
    }
    if object.table != nil {
      let hint = "a column that is accessed with a dot is read-only: write `t[\"\(name)\"]`, or `update`"
      throw ScriptError(.immutable, "Can't use assignment in expression.", at: place, hint: hint)
    }
    guard let operation else { return try Indexing.writeMember(object, name, value) }
    try ElementChange.run(on: object) {
      guard let present = try Indexing.member(object, name) else {
        throw KernelError(.name, "there is no member `\(name)`")
      }
      try Indexing.writeMember(object, name, try frame.combine(operation, present, value))
    }
  }

  /// Some containers give a copy of a part, such as a column of a matrix or a row of a table: after a change the copy
  /// goes back into the container. A part that the container holds itself has other references.
  /// - Throws: `.immutable` for the result of an expression, whose change would be lost.
  private static func writeBack(
    _ part: borrowing Cell, to container: AssignmentTarget?, _ frame: Frame, at span: SourceSpan
  ) throws {
    switch part.heapKind {
    case .vector, .pair, .matrix, .dictionary, .table: if part.isSharedObject { return }
    default: return
    }
    guard let container else {
      throw KernelError(
        .immutable, "the value that is changed here belongs to no variable", hint: "assign it to a variable first")
    }
    try container.store(frame, part, at: span)
  }

  /// A column named behind a dot cannot be assigned to, but its elements can.
  private func store(_ frame: Frame, _ value: borrowing Cell, at span: SourceSpan) throws {
    if case .member(let container, let name, _) = self {
      let object = try container.eval(frame)
      if object.heapKind == .table { return try Indexing.writeMember(object, name, value) }
    }
    try assign(frame, value, nil, at: span)
  }
}

/// `x[i] = e`, `x[i] += e`, `o.a = e`.
final class ElementAssignAction: Action {
  let target: AssignmentTarget
  let operation: BinaryOperation?
  let value: Node
  private let tableCell: TableCell?

  init(_ target: AssignmentTarget, _ operation: BinaryOperation?, _ value: Node, span: SourceSpan) {
    self.target = target
    self.operation = operation
    self.value = value
    switch target {
    case .element(let container, let indices, _): tableCell = TableCell(container, indices)
    case .member(let container, let name, _): tableCell = TableCell.make(container, member: name)
    case .variable: tableCell = nil
    }
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let new = try value.eval(frame)
    do { if try tableCell?.write(new, operation, frame) == true { return .normal } } catch { throw placed(error) }
    try target.assign(frame, new, operation, at: span)
    return .normal
  }
}

/// `x[i] = e` and `x[i] op= e` where `x` is a variable and there is one index: the common case, without a detour for
/// numbers in vectors and dictionaries.
final class VariableElementAction: Action {
  let variable: Place
  let index: Operand
  let value: Operand
  let operation: BinaryOperation?
  /// Whether the statement is in a function with `@jit`, where one index into a matrix means a cell.
  private let isInJIT: Bool

  init(_ variable: Place, index: Node, value: Node, operation: BinaryOperation?, isInJIT: Bool, span: SourceSpan) {
    self.variable = variable
    self.isInJIT = isInJIT
    self.index = Operand(index)
    self.value = Operand(value)
    self.operation = operation
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let newValue = try value.load(frame, before: index)
    let position: LoadedOperand
    do {
      position = try index.load(frame)
    } catch {
      newValue.release()
      throw error
    }
    try assign(newValue.cell(), at: position.cell(), frame)
    return .normal
  }

  /// The statement after its value and index were evaluated.
  private func assign(_ value: borrowing Cell, at position: borrowing Cell, _ frame: Frame) throws {
    do {
      if !value.isHeap, try store(value.raw, variable.cell(frame).pointee.raw, position.raw) { return }
    } catch { throw placed(error) }
    try write(value, position, frame)
  }

  /// - Returns: whether this was a number in place of another, and was written.
  @inline(__always)
  func store(_ value: RawCell, _ container: RawCell, _ position: RawCell) throws -> Bool {
    if container.kindByte == HeapKind.dictionary.byte {
      guard let old = DictionaryObject.entry(in: container, at: position) else { return false }
      return try DictionaryObject.store(replacement(of: old.value, value), in: container, atPosition: old.position)
    }
    guard position.isInteger, let old = container.scalar(at: position.integer) else { return false }
    return try Vector.store(replacement(of: old, value), in: container, at: position.integer)
  }

  /// The new element; an integer is widened to the type of the old one.
  @inline(__always)
  private func replacement(of old: RawCell, _ value: RawCell) -> RawCell {
    if let operation { return ScalarUpdate.apply(operation, old, value) }
    guard value.isInteger else { return value }
    return old.tag == Cell.doubleTag ? .double(value.floated) : old.tag == Cell.longTag ? .long(value.widened) : value
  }

  @inline(never)
  func write(_ newValue: borrowing Cell, _ position: borrowing Cell, _ frame: Frame) throws {
    frame.willStore(at: span)
    let cell = variable.cell(frame)
    if cell.pointee.isMissing {
      throw ScriptError(.name, "the variable `\(variable.name)` has no value here", at: span)
    }
    if isInJIT, position.raw.isInteger, newValue.isScalar, let rows = cell.pointee.matrix?.rows, rows > 0 {
      return try writeCell(newValue, at: position.asInt64(), rows: rows, of: cell.pointee.copy())
    }
    do {
      guard let operation else {
        let isDone =
          cell.pointee.isAnyTable
          ? try MetacodeChange.assign(to: position, of: cell.pointee.copy(), newValue, where: .missing, frame.session)
          : false
        // Metacode can add variables, which moves `cell`.
        if !isDone { try Indexing.write(variable.cell(frame).pointee, position, newValue) }
        return
      }
      let object = cell.pointee.copy()
      try ElementChange.run(on: object) {
        try Indexing.write(
          object, position, try frame.combine(operation, try Indexing.read(object, position), newValue))
      }
    } catch { throw placed(error) }
  }

  /// Writes one cell of a matrix. The index counts the cells column by column.
  private func writeCell(_ value: borrowing Cell, at index: Int64, rows: Int, of matrix: borrowing Cell) throws {
    let row: Cell = .long(index % Int64(rows))
    let column: Cell = .long(index / Int64(rows))
    do {
      guard let operation else { return try Indexing.write(matrix, row, column, value) }
      let old: Cell = try Indexing.read(matrix, row, column)
      try Indexing.write(matrix, row, column, OperatorKernel.apply(operation, old, value))
    } catch { throw placed(error) }
  }
}

/// `x[i] op= e` reads an element and writes another value there.
private enum ElementChange {
  /// Runs `body`, which does so, as one change where other sessions may write to the same dictionary or table.
  static func run(on object: borrowing Cell, _ body: () throws -> Void) throws {
    if let table = object.table { return try table.excludingWriters(for: .update, body) }
    guard let dictionary = object.dictionary else { return try body() }
    try dictionary.change(body)
  }
}

/// The fast paths of `op=`.
enum ScalarUpdate {
  @inline(__always)
  static func apply(_ operation: BinaryOperation, _ left: RawCell, _ right: RawCell) -> RawCell {
    guard case .add = operation else { return operation.apply(scalars: left, right) }
    let sum = ScalarDispatch<AddOperation>.apply(left, right)
    return sum.tag != noFastPath ? sum : operation.apply(scalars: left, right)
  }
}
