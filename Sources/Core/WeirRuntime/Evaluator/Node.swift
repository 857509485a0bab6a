import WeirSyntax
import WeirTables

/// An executable expression: names are resolved to slots, constants are evaluated.
///
/// `eval` throws `ScriptError`: a node adds its location to errors of kernels.
open class Node {
  package let span: SourceSpan

  public init(span: SourceSpan) { self.span = span }

  open func eval(_ frame: Frame) throws -> Cell { preconditionFailure("eval is not overridden in \(type(of: self))") }

  /// Whether the parent node continues the elementwise computation. Then `eval` may return a chain (`Cell.isChain`),
  /// which only that parent may see. Set when the tree is built, so that scalar code pays nothing for it.
  final private(set) var feedsChain = false

  /// Said once by the node that takes the value, when it is made.
  package func feedChain() { feedsChain = true }

  /// The same by an aggregate that leaves nulls out: a chain may hold them where elements were left out.
  func feedAggregate() { feedChain() }

  /// The value as a condition. Comparisons answer without making a cell.
  /// - Throws: `.type` when it is no scalar.
  func evalCondition(_ frame: Frame) throws -> Bool {
    let value = try eval(frame)
    if value.tag == Cell.boolTag { return value.rawInteger == 1 }
    if value.isChain { return try Node.isTrue(try value.withoutChain(frame.session.host.threads), at: span) }
    return try Node.isTrue(value, at: span)
  }

  /// Moves the value out of the variable that this node names, leaving it empty, so that a function may change it in
  /// place; `restore` puts it back. For a node that names no variable, the plain value.
  func take(_ frame: Frame) throws -> Cell { try eval(frame) }
  func restore(_ frame: Frame, _ value: consuming Cell) {}
  /// Called before `restore` when the function has succeeded. A node that names a member stores the new value.
  func commit(_ value: borrowing Cell) throws {}

  /// Where the session keeps the shared object that this node names; nil when it names none, or a variable of the
  /// session hides it.
  func lease(_ frame: Frame) -> Unmanaged<SharedLease>? { nil }

  /// The node as an operation on its operands, for `BlockEvaluator`; nil for a node that evaluates them itself.
  open func asOperation(_ frame: Frame) throws -> NodeOperation? { nil }

  /// A call, whose function may end without a result.
  var isCall: Bool { false }

  /// Null counts as false, as does zero.
  package static func isTrue(_ value: borrowing Cell, at span: SourceSpan) throws -> Bool {
    if value.tag == Cell.boolTag { return value.rawInteger == 1 }
    // The rows of a table of one row: `if (result.price > 10)`.
    if let vector = value.vector, vector.count == 1 { return try isTrue(vector.cell(at: 0), at: span) }
    guard value.isScalar, value.elementType.isNumeric || value.isVoid || value.elementType.isDecimal else {
      let wanted = value.isScalar ? "true or false" : "a scalar"
      throw ScriptError(
        .type, "a condition must be \(wanted), got \(ValueDescription.short(value))", at: span,
        hint: value.table != nil
          ? "`exec` instead of `select` gives a value and no table"
          : value.vector != nil ? "write `any(…)` or `all(…)`, or `iif(condition, X, Y)` for each element" : nil)
    }
    if value.isNull { return false }
    if value.elementType.isDecimal { return value.unscaledDecimal != 0 }
    return value.elementType.isFloating ? value.rawDouble != 0 : value.rawInteger != 0
  }

  /// Adds this node's place to an error that has none. Out of line: the path without errors stays short.
  @inline(never)
  package final func placed(_ error: any Error) -> ScriptError { ScriptError(error, at: span) }
}

/// How a statement ended.
public enum Completion {
  case normal, broken, continued
  /// The value is in the frame's `returnSlot`.
  case returned
}

/// The body of a function inside a change of rights or rules. The probes replace the body, and keep the change.
protocol GuardingAction: Action {
  var body: Action { get }
  func run(_ body: Action, _ frame: Frame) throws -> Completion
}

/// A statement ready to run.
open class Action {
  package let span: SourceSpan
  /// The span of the whole statement, for the probes; `.none` where `span` is all that is known.
  private var statementSpan = SourceSpan.none

  public init(span: SourceSpan) { self.span = span }

  final var location: SourceSpan { statementSpan == .none ? span : statementSpan }

  /// Records the span of the statement. A block of one statement keeps the span of that statement.
  final func locating(at span: SourceSpan) -> Action {
    if statementSpan == .none { statementSpan = span }
    return self
  }

  open func run(_ frame: Frame) throws -> Completion {
    preconditionFailure("run is not overridden in \(type(of: self))")
  }

  @inline(never)
  package final func placed(_ error: any Error) -> ScriptError { ScriptError(error, at: span) }
}

extension Node {
  /// A string or several; nil for NULL.
  package final func columnNames(_ frame: Frame) throws -> [String]? {
    let value = try eval(frame)
    if value.isVoid || value.isMissing { return nil }
    guard let names = try value.texts() else {
      throw ScriptError(.type, "names of columns are expected, got \(ValueDescription.short(value))", at: span)
    }
    return names
  }
}
