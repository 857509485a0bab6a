import WeirTables

/// The environment of a running node: the local variables, the session, and in a query the columns of the current rows.
///
/// One word, passed in a register. Data that is needed less often is stored in the cell before the first local.
public struct Frame {
  package let locals: UnsafeMutablePointer<Cell>

  /// The cell before the first local. The session lies behind `state`, which is reached without touching a reference
  /// count.
  private struct Header {
    let state: UnsafeMutablePointer<ExecutionState>
    var columns: UnsafeMutablePointer<Cell>?
  }

  /// - Parameter header: the first of the cells of a frame; the locals follow it and are initialised by the caller.
  @inline(__always)
  init(header: UnsafeMutablePointer<Cell>, state: UnsafeMutablePointer<ExecutionState>) {
    locals = header + 1
    self.header.initialize(to: Header(state: state, columns: nil))
  }

  /// Cells that a frame takes beside its locals.
  @inline(__always) static var headerSize: Int { 1 }

  @inline(__always)
  private var header: UnsafeMutablePointer<Header> {
    UnsafeMutableRawPointer(locals - 1).assumingMemoryBound(to: Header.self)
  }

  @inline(__always) package var state: UnsafeMutablePointer<ExecutionState> { header.pointee.state }

  /// The columns of the current query; nil outside of a query.
  @inline(__always) package var columns: UnsafeMutablePointer<Cell>? { header.pointee.columns }

  /// The value of an expression of a query over `columns`.
  /// - Parameter rowCount: of the columns. With it, many rows are computed in blocks, on all threads.
  package func evaluate(_ node: Node, over columns: UnsafeMutablePointer<Cell>, rowCount: Int = 0) throws -> Cell {
    let outer = header.pointee.columns
    header.pointee.columns = columns
    defer { header.pointee.columns = outer }
    if state.pointee.overflowReview == .none {
      do { return try node.eval(self, rowCount: rowCount) } catch {
        guard error.isIntegerOverflow, !state.pointee.isHelper else { throw error }
      }
    }
    return try reviewing(.rows) { try node.eval(self) }
  }

  /// Calls the function `iif`.
  package func choose(
    by function: Function, _ condition: borrowing Cell, _ then: borrowing Cell, _ otherwise: borrowing Cell
  ) throws -> Cell {
    let arguments = ArgumentList(capacity: 3)
    arguments.push(condition.copy())
    arguments.push(then.copy())
    arguments.push(otherwise.copy())
    defer { withExtendedLifetime(arguments) {} }
    return try function.invoke(Call(arguments.base, count: 3, state: state, function: function))
  }

  /// The variables of the session by their slots. They move when there are more of them.
  @inline(__always)
  var sessionVariables: UnsafeMutablePointer<Cell> {
    state.pointee.session._withUnsafeGuaranteedRef { $0.globals.cells }
  }

  /// Whether a report of how queries run is being made.
  @inline(__always)
  package var isWatched: Bool {
    state.pointee.session._withUnsafeGuaranteedRef { $0.access != nil || $0.profile != nil }
  }

  /// Costs a reference count; hot paths pass `state` on.
  package var session: SessionContext { state.pointee.session.takeUnretainedValue() }
}

/// The slot of a function's frame that holds what it returns; parameters follow.
let returnSlot = 0

extension SessionContext {
  /// A frame of `size` empty locals for what runs outside of functions.
  /// - Throws: `.depth` when the stack ends.
  package func withFrame<Result: ~Copyable>(size: Int = 1, _ body: (Frame) throws -> Result) throws -> Result {
    let frame = try state.pushFrame(size)
    defer { state.popFrame(frame, size) }
    return try principal.acting { try body(frame) }
  }
}

extension Frame {
  /// The result of a step that only saves work; nil when it throws an error that the query as it is written may not
  /// have. The caller takes the written way then, which reports the error if it is a real one.
  @discardableResult
  package func tolerating<Value>(_ body: () throws -> Value) throws -> Value? {
    do { return try body() } catch {
      let error = ScriptError(error, at: .none)
      guard error.kind != .interrupted, error.kind != .memory, error.cause != .changedInput,
        error.cause != .missingOuterRow
      else {
        throw error
      }
      try session.checkCancellation()
      return nil
    }
  }
}
