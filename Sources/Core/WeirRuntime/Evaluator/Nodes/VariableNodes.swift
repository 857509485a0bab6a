import WeirSyntax
import WeirTables

package final class ConstantNode: Node {
  package let value: Cell

  package init(_ value: consuming Cell, span: SourceSpan) {
    self.value = value
    super.init(span: span)
  }

  /// A constant vector is copied, so that changing the variable that it was assigned to does not change the script.
  package override func eval(_ frame: Frame) throws -> Cell { value.copiedForAssignment() }

  override func evalCondition(_ frame: Frame) throws -> Bool {
    if value.tag == Cell.boolTag { return value.rawInteger == 1 }
    return try Node.isTrue(value, at: span)
  }
}

/// `undef("x")` in a function that has a variable of that name.
final class ForgetLocalNode: Node {
  private let local: LocalNode

  init(_ local: LocalNode, span: SourceSpan) {
    self.local = local
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    if !frame.locals[local.slot].isMissing { _ = try local.take(frame) }
    return .missing
  }
}

/// A local variable or parameter.
package final class LocalNode: Node {
  let slot: Int
  let name: String
  let isConstant: Bool

  init(slot: Int, name: String, isConstant: Bool = false, span: SourceSpan) {
    self.slot = slot
    self.name = name
    self.isConstant = isConstant
    super.init(span: span)
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    if frame.locals[slot].isMissing { throw unset() }
    return try frame.locals[slot].copy().upToDate(frame, at: span)
  }

  override func take(_ frame: Frame) throws -> Cell {
    if frame.locals[slot].isMissing { throw unset() }
    if isConstant { throw placed(KernelError.constant(name)) }
    return exchange(frame.locals + slot, .missing)
  }

  override func restore(_ frame: Frame, _ value: consuming Cell) { frame.locals[slot] = value }

  @inline(never)
  private func unset() -> ScriptError { ScriptError(.name, "the variable `\(name)` has no value here", at: span) }
}

/// A variable of the session.
package final class GlobalNode: Node {
  let slot: Int
  let name: String
  let isConstant: Bool
  private var place = LeasePlace()

  init(slot: Int, name: String, isConstant: Bool = false, span: SourceSpan) {
    self.slot = slot
    self.name = name
    self.isConstant = isConstant
    super.init(span: span)
  }

  /// Whether neither the session nor a shared object has this name.
  func isUndefined(in frame: Frame) -> Bool {
    frame.sessionVariables[slot].isMissing && frame.session.shared.value(name) == nil
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let cell = frame.sessionVariables + slot
    if cell.pointee.isMissing {
      return try frame.session.lookUpShared(name, &place, at: span).upToDate(frame, at: span)
    }
    return try cell.pointee.copy().upToDate(frame, at: span)
  }

  override func take(_ frame: Frame) throws -> Cell {
    let cell = frame.sessionVariables + slot
    if cell.pointee.isMissing { return try frame.session.lookUpShared(name, &place, at: span) }
    if isConstant { throw placed(KernelError.constant(name)) }
    return exchange(cell, .missing)
  }

  override func restore(_ frame: Frame, _ value: consuming Cell) { frame.sessionVariables[slot] = value }

  override func lease(_ frame: Frame) -> Unmanaged<SharedLease>? {
    let session = frame.session
    return (session.globals.cells + slot).pointee.isMissing ? place.lease(of: name, in: session) : nil
  }
}

extension Cell {
  /// The value of a variable. A cached table first gets the rows that it should have now.
  @inline(__always)
  fileprivate consuming func upToDate(_ frame: Frame, at span: SourceSpan) throws -> Cell {
    if kindByte == HeapKind.table.byte,
      unretainedTable?._withUnsafeGuaranteedRef({ if case .cached = $0.kind { true } else { false } }) == true
    {
      try prepareTable(frame, at: span)
    }
    return self
  }

  @inline(never)
  private borrowing func prepareTable(_ frame: Frame, at span: SourceSpan) throws {
    do { try table?.prepare(for: frame.session) } catch { throw ScriptError(error, at: span) }
  }
}

extension KernelError {
  /// The error for an assignment to a variable that `const` defined.
  package static func constant(_ name: String) -> KernelError {
    KernelError(.immutable, "Constant variable [\(name)] can't be modified.")
  }
}

/// A name that is found when the statement runs: a shared object, or a variable that an earlier statement made in a way
/// that the text does not show.
package final class LateNameNode: Node {
  package let name: String
  /// That of the session's variable, had when the name is first looked up.
  private var slot: Int?
  private var originChanges = 0
  private var place = LeasePlace()

  package init(name: String, span: SourceSpan) {
    self.name = name
    super.init(span: span)
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let session = frame.session
    return try (own(session) ?? session.lookUpShared(name, &place, at: span)).upToDate(frame, at: span)
  }

  override func lease(_ frame: Frame) -> Unmanaged<SharedLease>? {
    let session = frame.session
    return own(session) == nil ? place.lease(of: name, in: session) : nil
  }

  /// The value of a variable of the session.
  @inline(__always)
  private func own(_ session: SessionContext) -> Cell? {
    let slot = slot ?? session.globals.slot(of: name)
    self.slot = slot
    let cell = session.globals.cells + slot
    guard cell.pointee.isMissing else { return cell.pointee.copy() }
    guard session.globals.originChanges != originChanges else { return nil }
    originChanges = session.globals.originChanges
    return session.globals.value(name)
  }
}

/// A column of the query in whose scope this expression stands.
package final class ColumnNode: Node {
  package let index: Int
  let name: String

  package init(index: Int, name: String, span: SourceSpan) {
    self.index = index
    self.name = name
    super.init(span: span)
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    guard let columns = frame.columns else {
      throw ScriptError(.name, "the column `\(name)` is not in scope", at: span)
    }
    return columns[index].copy()
  }
}

/// Stores `value` in `place`, and gives the old value.
@inline(__always)
func exchange(_ place: UnsafeMutablePointer<Cell>, _ value: consuming Cell) -> Cell {
  let old = place.move()
  place.initialize(to: value)
  return old
}
