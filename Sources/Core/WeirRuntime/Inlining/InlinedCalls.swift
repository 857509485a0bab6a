import Synchronization
import WeirHost
import WeirSyntax
import WeirTables

/// Computes many calls of script functions at once, in batches that stay in the cache, on all threads.
///
///     guard let results = try InlinedCalls([.lists(px)], ranges: windows).results(of: function, session) else {
///       …  // the interpreter makes each call
///     }
///
/// It reports no error of a script. The functions have no side effects, so the interpreter makes the calls again after
/// any failure, and reports the first error with its stack trace.
package final class InlinedCalls {
  /// The values of one argument or column in all calls.
  package enum Input {
    /// Each call gets one element.
    case elements(Vector)
    /// Each call gets the vector of its range.
    case lists(Vector)
    case same(EmbeddedValue)
  }

  /// The elements of an operand in one batch.
  static let batchRows = 1 << 13

  private let inputs: [Input?]
  private let count: Int
  /// Empty when no input has lists.
  private let ranges: [Range<Int>]
  /// Whether the lists are so long that each call is a batch, and gets slices instead of copies.
  private let areCallsLong: Bool
  /// Whether the script gets the results themselves, and not columns that are made of them.
  private var exposesResults: Bool = false

  /// Tools, privileges and strict checks need each call, and so does a warning that counts lost values.
  private static func areAllowed(in session: SessionContext) -> Bool {
    Shortcut.inlining.isOn && !session.state.pointee.needsEachCall && !session.failsOnWarnings && !session.isPortable
      && !session.givenWarnings.hasLosses.load(ordering: .relaxed)
  }

  /// Whether so many calls save more than the translation of the function costs.
  /// - Parameter rows: the elements of the lists of all calls; nil for calls with scalars.
  package static func pay(count: Int, rows: Int? = nil, _ session: SessionContext) -> Bool {
    guard count > 1, areAllowed(in: session) else { return false }
    // The kernels have their own threads for a long vector.
    if let rows, rows / count > RowRanges.separateRowsMax { return false }
    return Shortcut.inlining.pays(rows.map { 8 * count + $0 / 64 } ?? count, from: 1024)
  }

  /// `pay` for windows, which may overlap. From an average of 256 rows, copying them costs more than calls with slices.
  static func pay(windowCount count: Int, rows: Int, _ session: SessionContext) -> Bool {
    rows <= 256 * count && pay(count: count, rows: rows, session)
  }

  /// The values of an expression for the windows of a join; nil when the interpreter has to evaluate it.
  /// - Parameter input: gives the values of one of the `columns`; nil if they have no batch form.
  package static func results(
    of node: Node, columns: [Int], starts: [Int], ends: [Int], _ frame: Frame, input: (Int) throws -> Input?
  ) throws -> BatchResults? {
    guard pay(windowCount: starts.count, rows: ends.reduce(0, +) - starts.reduce(0, +), frame.session) else {
      return nil
    }
    let inputs = try (0...(columns.max() ?? 0)).map { columns.contains($0) ? try input($0) : nil }
    let (results, note) = try InlinedCalls(inputs, ranges: zip(starts, ends).map { $0..<$1 }).results(of: node, frame)
    if let note { frame.session.profile?.remark(note) }
    return results
  }

  /// The note for a profile on an expression whose calls do not `pay`. It prefers an obstacle in the code.
  package static func note(skipping node: Node, _ frame: Frame) throws -> String? {
    guard frame.session.profile != nil else { return nil }
    let isOn = areAllowed(in: frame.session)
    return try InlinedCalls([]).results(frame) { inliner in
      _ = try inliner.term(node)
      throw InliningObstacle(isOn ? "the groups are too few or too large" : "inlining is off")
    }.1
  }

  /// - Precondition: `pay`.
  package init(_ inputs: [Input?], count: Int? = nil, ranges: [Range<Int>] = []) {
    self.inputs = inputs
    self.count = count ?? ranges.count
    self.ranges = ranges
    areCallsLong = ranges.reduce(0) { $0 + $1.count } > ExecutionMode.size(768, eager: 12) * ranges.count
  }

  /// The ranges between consecutive offsets.
  package static func ranges(at offsets: [Int]) -> [Range<Int>] {
    (1..<offsets.count).map { offsets[$0 - 1]..<offsets[$0] }
  }

  /// The results of a function with the inputs as its arguments; nil when the interpreter has to make the calls.
  func results(of function: Function, _ session: SessionContext) throws -> BatchResults? {
    exposesResults = true
    let arguments = inputs.indices.map { index -> Node in
      guard case .same(let value)? = inputs[index] else { return ColumnNode(index: index, name: "", span: .none) }
      return ConstantNode(value.cell.copy(), span: .none)
    }
    return try session.withFrame { frame in
      let (results, note) = try results(frame) { try $0.call(function, arguments) }
      if let note { session.profile?.remark(note) }
      return results
    }
  }

  /// The values of an expression with the inputs as its columns, and a note for the profile.
  package func results(of node: Node, _ frame: Frame) throws -> (results: BatchResults?, note: String?) {
    try results(frame) { try $0.term(node) }
  }

  private func results(_ frame: Frame, _ translate: (Inliner) throws -> InlinedTerm) throws -> (BatchResults?, String?)
  {
    let inliner = Inliner(frame)
    var reason = "a call fails"
    let results =
      try frame.trying { () -> BatchResults? in
        do {
          let term = try translate(inliner)
          return inliner.names.isEmpty ? nil : try run(term, isConcurrent: inliner.isConcurrent, frame)
        } catch let obstacle as InliningObstacle {
          reason = obstacle.reason
        } catch  where ScriptError(error, at: .none).kind == .memory {
          reason = "the memory holds the values of only one call"
        } catch  where ErrorCause.of(error) == .warning {
          reason = "a conversion loses values"
        }
        return nil
      } ?? nil
    return (results, inliner.note(obstacle: results == nil ? reason : nil))
  }

  @inline(never)
  private func run(_ term: InlinedTerm, isConcurrent: Bool, _ frame: Frame) throws -> BatchResults {
    guard isConcurrent || !areCallsLong else { throw InliningObstacle("it calls a function that needs one thread") }
    let (session, batches) = (frame.session, batches())
    let values = Mutex([BatchResults.Part?](repeating: nil, count: batches.count))
    let next = Atomic(1)
    func compute(_ index: Int, _ frame: Frame) throws {
      let scope = BatchScope(try variables(batches[index]), count: batches[index].count, frame)
      let part = BatchResults.Part(calls: batches[index], values: try scope.value(term))
      if exposesResults, part.values.holdsReferences { throw InliningObstacle("it returns a tuple of vectors") }
      values.withLock { $0[index] = part }
    }
    func computeRest(_ frame: Frame) throws {
      // An error ends the other threads too.
      defer { next.store(batches.count, ordering: .relaxed) }
      while case let index = next.add(1, ordering: .relaxed).oldValue, index < batches.count {
        try compute(index, frame)
      }
    }
    // The session computes the first batch, and so gives the warnings.
    try compute(0, frame)
    if isConcurrent, batches.count > 3 {
      try session.host.threads.forEachParallel(min(session.host.threads.parallelism, batches.count - 1)) { _ in
        let worker = BlockWorker(for: session)
        try withExtendedLifetime(worker) { try computeRest(worker.frame) }
      }
    } else {
      try computeRest(frame)
    }
    try session.checkCancellation()
    return BatchResults(values.withLock { $0.compactMap { $0 } }, session.host.threads)
  }

  /// The batches do not depend on the number of threads.
  private func batches() -> [Range<Int>] {
    let callsMax = areCallsLong ? 1 : ExecutionMode.size(Self.batchRows, eager: max(4, count / 4))
    var batches: [Range<Int>] = []
    var first = 0
    while first < count {
      var end = min(count, first + callsMax)
      if !ranges.isEmpty {
        var rows = 0
        end =
          (first..<end).first { call in
            defer { rows += ranges[call].count }
            return rows >= 2 * Self.batchRows
          } ?? end
      }
      batches.append(first..<end)
      first = end
    }
    return batches
  }

  private func variables(_ calls: Range<Int>) throws -> [BatchValue?] {
    let own = ranges.isEmpty ? [] : Array(ranges[calls])
    let segments = own.isEmpty ? nil : Segments(joining: own)
    return try inputs.map { input in
      switch (input, segments) {
      case (.elements(let column)?, _):
        let part = column.slice(calls.lowerBound, calls.count)
        if let rows = part as? ArrayVector, rows.values.isFlat { return .lists(rows.values, Segments(rows.offsets)) }
        if let scalars = try BatchValue(elementsOf: part) { return scalars }
      case (.lists(let column)?, _) where areCallsLong && column.storage != .any:
        return .same(HeldValue(.vector(column.slice(own[0].lowerBound, own[0].count))))
      case (.lists(let column)?, let segments?):
        // Slices of a copy count no references for which threads would compete.
        if column.isFlat { return .lists(try segments.gather(own, of: column), segments) }
      default: return nil
      }
      throw InliningObstacle("an argument is a tuple or an array vector")
    }
  }
}

extension Inliner {
  /// The text for a profile; nil without one, and when no function was found.
  func note(obstacle: String?) -> String? {
    guard frame.session.profile != nil, !names.isEmpty else { return nil }
    let list = names.map { $0.isEmpty ? "a lambda" : "`\($0)`" }.joined(separator: ", ")
    return obstacle.map { "\(list) is not inlined: \($0)" } ?? "inlined: \(list)"
  }
}
