import WeirTables

/// A part of an expression in one run: a computed value, or a row-wise step that is deferred.
///
/// Deferred steps form a tree, which is computed block by block when something needs all its rows.
final class RowTerm {
  typealias Kernel = (_ arguments: UnsafeMutablePointer<Cell>, Frame) throws -> Cell

  /// The rows on which a step is tried.
  private static let sampleRows = 16

  /// `.missing` for a deferred step.
  let value: Cell
  private let step: (kernel: Kernel, operands: [RowTerm])?
  private let chain: ElementChain?
  /// The first rows of a deferred step, or all rows of a column; nil for other values. It gives the type.
  let sample: Vector?
  /// The rows as indices into fewer values; nil while no such form is known.
  var encoding: (codes: RowTerm, values: Vector)?
  /// Whether several steps use it, so that a block of it is kept.
  var isShared = false

  /// A computed value. It has rows if it is a chain or a vector of scalars or lists with `rowCount` elements.
  init(_ value: consuming Cell, rowCount: Int) throws {
    chain = value.isChain ? try ElementChain.ofValues(value).flatMap { $0.count == rowCount ? $0 : nil } : nil
    // A header of its own: a later operand may write to the variable that the value comes from.
    sample = value.vector.flatMap { $0.count == rowCount && $0.storage != .any ? $0.sharingHeader() : nil }
    step = nil
    self.value = value
  }

  /// A deferred step; nil unless it gives a scalar or a list for each row of a sample. The sample is computed on the
  /// thread of the session, so it also gives the warnings.
  init?(_ operands: [RowTerm], rowCount: Int, _ frame: Frame, _ kernel: @escaping Kernel) throws {
    let rows = 0..<min(rowCount, RowTerm.sampleRows)
    let found = try frame.trying {
      try RowTerm.apply(kernel, operands, frame) { term in
        if term.isDeferred, let sample = term.sample { return .vector(sample) }
        return try term.computed(rows)
      }.vector
    }
    guard let found = found ?? nil, found.count == rows.count, found.storage != .any else { return nil }
    value = .missing
    step = (kernel, operands)
    chain = nil
    sample = found
  }

  var isDeferred: Bool { step != nil }
  var hasRows: Bool { sample != nil || chain != nil }
  var hasLists: Bool { sample?.storage == .array }
  var type: ElementType { sample?.rowType ?? chain?.type ?? (value.isChain ? .any : value.elementType) }

  /// Whether it is a scalar that threads may share. Functions and objects run code of the session.
  var isPlainScalar: Bool {
    !hasRows && !value.isChain && (!value.isHeap || value.heapKind == .string || value.heapKind == .wide)
  }

  /// Calls a kernel with a value of each operand.
  static func apply(
    _ kernel: Kernel, _ operands: [RowTerm], _ frame: Frame, value: (RowTerm) throws -> Cell
  ) throws -> Cell {
    let arguments = try frame.state.pointee.push(operands.count)
    var count = 0
    defer {
      arguments.deinitialize(count: count)
      frame.state.pointee.pop(to: arguments)
    }
    for operand in operands {
      (arguments + count).initialize(to: try value(operand))
      count += 1
    }
    return try kernel(arguments, frame)
  }

  /// Some rows of a computed value, or the value itself if it has no rows.
  private func computed(_ rows: Range<Int>) throws -> Cell {
    if let chain { return .vector(try chain.block(rows)) }
    return sample.map { .vector($0.slice(rows.lowerBound, rows.count)) } ?? value.copy()
  }

  /// The value for all rows at once, step by step, as the nodes themselves compute it.
  func whole(_ frame: Frame) throws -> Cell {
    if let step { return try RowTerm.apply(step.kernel, step.operands, frame) { try $0.whole(frame) } }
    if let sample { return .vector(sample) }
    return try value.copy().withoutChain(frame.session.host.threads)
  }

  /// The values of a block of rows.
  /// - Throws: also when a step gives another type than for its sample, because the type then depends on the rows.
  fileprivate func block(_ rows: Range<Int>, _ worker: BlockWorker) throws -> Cell {
    guard let step, let sample else { return try computed(rows) }
    if isShared, let known = worker.shared[ObjectIdentifier(self)] { return .vector(known) }
    let result = try RowTerm.apply(step.kernel, step.operands, worker.frame) { try $0.block(rows, worker) }
    guard let values = result.vector, values.isLike(sample, count: rows.count) else {
      throw KernelError.type("the type of a block differs from that of the sample")
    }
    if isShared { worker.shared[ObjectIdentifier(self)] = values }
    return result
  }
}

/// The state of one thread that computes blocks.
final class BlockWorker {
  let frame: Frame
  /// The values of shared terms in the present block.
  fileprivate var shared: [ObjectIdentifier: Vector] = [:]
  private let state = UnsafeMutablePointer<ExecutionState>.allocate(capacity: 1)
  private let header = UnsafeMutablePointer<Cell>.allocate(capacity: Frame.headerSize)

  init(for session: SessionContext) {
    state.initialize(to: ExecutionState(helping: session))
    state.pointee.isTrial = true
    frame = Frame(header: header, state: state)
  }

  deinit {
    state.pointee.deallocate()
    state.deallocate()
    header.deallocate()
  }

  func values(of term: RowTerm, _ rows: Range<Int>) throws -> Vector? {
    defer { if !shared.isEmpty { shared.removeAll(keepingCapacity: true) } }
    return try term.block(rows, self).vector
  }
}
