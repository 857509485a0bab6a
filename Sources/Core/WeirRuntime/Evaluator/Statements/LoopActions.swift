import WeirSyntax
import WeirTables

/// The values that a running `for` has still to give to its variable.
///
/// It is plain data, so that a short loop counts no references for it. Its owner calls `end`.
struct LoopCursor {
  private final class Members {
    let member: (Int) throws -> Cell

    init(_ member: @escaping (Int) throws -> Cell) { self.member = member }
  }

  /// The next number of a range, or the index of the next member.
  var position: Int64 = 0
  /// The position after the last turn. It may have wrapped around.
  private(set) var limit: Int64 = 0
  private(set) var step: Int64 = 1
  /// The tag of the numbers of a range; `noFastPath` for members.
  private(set) var tag = noFastPath
  /// The words of the vector whose elements are the members; else those of `.missing`.
  private(set) var vector = Cell.missing.raw
  /// A reference to that vector, or to the `Members`; nil for a range.
  private var owned: Unmanaged<AnyObject>?

  init() {}

  /// `first..last` counts from `first` to `last`, up or down. `first:last` leaves out the greater of the two.
  /// - Precondition: neither end is null.
  @inline(__always)
  init(tag: UInt64, from first: Int64, to last: Int64, isInclusive: Bool) {
    self.tag = tag
    step = first <= last ? 1 : -1
    position = first <= last || isInclusive ? first : first &- 1
    limit = position &+ (last &- first) &+ (isInclusive ? step : 0)
  }

  init(count: Int, member: @escaping (Int) throws -> Cell) {
    limit = Int64(count)
    owned = Unmanaged<AnyObject>.passRetained(Members(member))
  }

  @inline(__always)
  init(elementsOf elements: Vector) {
    limit = Int64(elements.count)
    owned = Unmanaged<AnyObject>.passRetained(elements)
    vector = RawCell(unretained: elements)
  }

  @inline(__always) var remaining: UInt64 { UInt64(bitPattern: (limit &- position) &* step) }
  @inline(__always) var isOver: Bool { position == limit }

  /// The next number of a range.
  @inline(__always) var number: RawCell { RawCell(tag: tag, bits: UInt64(bitPattern: position)) }

  /// - Precondition: `remaining` is not 0.
  @inline(__always)
  mutating func advance() { position &+= step }

  /// - Precondition: `remaining` is not 0.
  @inline(__always)
  mutating func next() throws -> Cell {
    let (index, scalar) = (Int(position), tag != noFastPath ? number : vector.scalar(at: position))
    advance()
    if let scalar { return Cell(owning: scalar) }
    if vector.isHeap { return vector.unsafeObject(as: Vector.self).cell(at: index) }
    return try unsafeDowncast(owned.unsafelyUnwrapped.takeUnretainedValue(), to: Members.self).member(index)
  }

  /// Releases the members.
  @inline(__always)
  mutating func end() {
    guard let owned else { return }
    owned.release()
    self = LoopCursor()
  }
}

/// `for (i in X)`: over a pair's half-open range, a vector's elements, a matrix's columns, a table's rows, a
/// dictionary's keys. `for (k, v in d)`: over a dictionary's entries, or the vectors of a tuple side by side.
final class ForAction: Action {
  /// The last variable, which gets the values of the cursor.
  let variable: Place
  /// The variables before it, which the cursor assigns itself.
  let others: [Place]
  let source: Node
  let body: Action
  /// The source as `a..b` or `a:b`, for which no vector or pair is made.
  let range: (first: Node, last: Node, isInclusive: Bool)?
  private let typed: TypedLoop

  /// - Precondition: there is a variable.
  init(variables: [Place], source: Node, body: Action, isTopLevel: Bool, span: SourceSpan) {
    variable = variables[variables.count - 1]
    others = variables.dropLast()
    self.source = source
    self.body = body
    if others.isEmpty, let ends = source as? RangeNode {
      range = (ends.first, ends.last, true)
    } else if others.isEmpty, let pair = source as? PairNode, let first = pair.first, let last = pair.second {
      range = (first, last, false)
    } else {
      range = nil
    }
    typed = TypedLoop(isTopLevel: isTopLevel)
    super.init(span: span)
  }

  /// The location for an error of a turn that has none.
  var errorSpan: SourceSpan? { others.isEmpty ? source.span : nil }

  override func run(_ frame: Frame) throws -> Completion {
    var cursor = try start(frame)
    if cursor.remaining >= TypedLoop.turnCountMin,
      let program = typed.program(for: self, frame, turns: cursor.remaining)
    {
      let cursors = program._withUnsafeGuaranteedRef { $0.cursors }
      cursors.pointee = cursor
      return try program._withUnsafeGuaranteedRef { try $0.run(frame) }
    }
    return try turns(&cursor, frame) { _ in try body.run(frame) }
  }

  /// Runs the turns by nodes, and ends the cursor.
  /// - Parameter body: gets the number of later turns.
  @inline(__always)
  func turns(_ cursor: inout LoopCursor, _ frame: Frame, _ body: (UInt64) throws -> Completion) throws -> Completion {
    defer { cursor.end() }
    do {
      while !cursor.isOver {
        try frame.state.pointee.checkTurn()
        let value = try cursor.next()
        replace(variable.cell(frame), value)
        switch try body(cursor.remaining) {
        case .normal, .continued: break
        case .broken: return .normal
        case .returned: return .returned
        }
      }
    } catch { throw errorSpan.map { ScriptError(error, at: $0) } ?? error }
    return .normal
  }

  /// Evaluates the source.
  func start(_ frame: Frame) throws -> LoopCursor {
    guard let range else {
      let value = try source.eval(frame)
      guard others.isEmpty else { return try entries(value, frame) }
      do {
        guard frame.recordsReads, value.heapKind == .table, let earlier = try frame.session.earlierCopy(of: value)
        else { return try members(value) }
        return try members(earlier)
      } catch { throw source.placed(error) }
    }
    let first = try range.first.eval(frame)
    let last = try range.last.eval(frame)
    if let cursor = ForAction.integers(first.raw, last.raw, isInclusive: range.isInclusive) { return cursor }
    do {
      guard range.isInclusive else { return try members(try PairNode.pair(first, last)) }
      let type = try OperatorKernel.rangeType(first, last)
      guard let ends = try OperatorKernel.rangeEnds(first, last) else { return LoopCursor() }
      return LoopCursor(tag: UInt64(type.rawValue), from: ends.first, to: ends.last, isInclusive: true)
    } catch { throw source.placed(error) }
  }

  /// The range between two INT or LONG that are not null; nil for other ends.
  @inline(__always)
  static func integers(_ first: RawCell, _ last: RawCell, isInclusive: Bool) -> LoopCursor? {
    guard first.isInteger, last.isInteger, first.widened != .min, last.widened != .min else { return nil }
    return LoopCursor(tag: max(first.tag, last.tag), from: first.integer, to: last.integer, isInclusive: isInclusive)
  }

  private func members(_ value: borrowing Cell) throws -> LoopCursor {
    switch value.heapKind {
    case .pair:
      let ends = value.unsafeObject(as: PairObject.self).elements
      guard ends.type.category == .integral || ends.type.isTemporal, !ends.isNull(at: 0), !ends.isNull(at: 1) else {
        throw KernelError.type("the ends of a range must be integers that are not null")
      }
      return LoopCursor(
        tag: UInt64(ends.type.rawValue), from: ends.cell(at: 0).rawInteger, to: ends.cell(at: 1).rawInteger,
        isInclusive: false)
    case .vector: return LoopCursor(elementsOf: value.unsafeObject(as: Vector.self).sharingHeader())
    case .matrix:
      let matrix = value.unsafeObject(as: MatrixObject.self)
      return LoopCursor(count: matrix.columns) { .vector(matrix.column($0)) }
    case .set: return LoopCursor(elementsOf: value.unsafeObject(as: SetObject.self).elements.sharingHeader())
    case .dictionary: return LoopCursor(elementsOf: try value.unsafeObject(as: DictionaryObject.self).keys)
    case nil, .string, .wide:
      let scalar = HeldValue(value.copy())
      return LoopCursor(count: 1) { _ in scalar.cell.copy() }
    default:
      guard let table = try value.table ?? value.readableTable() else {
        throw KernelError.type(
          "`for` needs a pair, vector, matrix, table or dictionary, got \(ValueDescription.short(value))")
      }
      if let all = try table.retainedRows() {
        let dictionaries = try RowDictionaries(names: all.shape.names)
        return LoopCursor(count: all.rowCount) { .dictionary(try dictionaries.row(0, of: try all.rows($0..<$0 + 1))) }
      }
      return LoopCursor(count: table.snapshot.rowCount) { try Indexing.read(.table(table), .long($0)) }
    }
  }

  private func entries(_ value: borrowing Cell, _ frame: Frame) throws -> LoopCursor {
    let sequences = try sequences(value)
    return LoopCursor(count: sequences[0].count) { [others] index in
      for (variable, sequence) in zip(others, sequences) { variable.cell(frame).pointee = sequence.cell(at: index) }
      return sequences[others.count].cell(at: index)
    }
  }

  private func sequences(_ value: borrowing Cell) throws -> [Vector] {
    let count = others.count + 1
    if let dictionary = value.dictionary, count == 2 {
      do { return [try dictionary.keys, try dictionary.values] } catch { throw placed(error) }
    }
    if let tuple = value.tuple, tuple.count == count {
      let members = (0..<tuple.count).compactMap { tuple.cell(at: $0).vector }
      if members.count == tuple.count, Set(members.map(\.count)).count == 1 { return members }
    }
    let given = ValueDescription.short(value)
    throw ScriptError(
      .type, "a loop over \(count) variables needs a dictionary or a tuple of as many vectors, got \(given)",
      at: source.span)
  }
}

final class DoWhileAction: Action {
  let body: Action
  let condition: Node
  private let typed: TypedLoop

  init(body: Action, condition: Node, isTopLevel: Bool, span: SourceSpan) {
    self.body = body
    self.condition = condition
    typed = TypedLoop(isTopLevel: isTopLevel)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    var turnCount: UInt64 = 0
    while true {
      do { try frame.state.pointee.checkTurn() } catch { throw placed(error) }
      switch try body.run(frame) {
      case .normal, .continued: break
      case .broken: return .normal
      case .returned: return .returned
      }
      guard try condition.evalCondition(frame) else { return .normal }
      turnCount &+= 1
      if turnCount >= TypedLoop.turnCountMin, let program = typed.program(for: self, frame, turns: 1) {
        return try program._withUnsafeGuaranteedRef { try $0.run(frame) }
      }
    }
  }
}
