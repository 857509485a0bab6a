import WeirQueries
import WeirRuntime
import WeirSyntax

/// The identity of a part of an engine's metrics. Parts with equal keys share one state.
///
/// Snapshots hold the states in the order of their first occurrence, so this key is a part of their format. It does not
/// depend on the `ExecutionMode`.
struct StateKey: Hashable {
  private let key: ExpressionKey
  /// The location of a volatile part, which equals no part at another location.
  private var location: SourceSpan?
  /// Tells volatile parts apart that one piece of code has generated, and that so have one location.
  private var occurrence: Int = 0
  /// Under `LegacyRules.sharesStatesBySpelling`, the spelling, which must be equal too.
  private(set) var spelling: [UInt8]?
  /// Keeps the embedded values, whose addresses may be in `spelling`.
  private let expression: Expression

  /// - Parameter tellsValuesApart: whether the former spelling had the addresses of embedded values. Otherwise it was
  ///   the same for all such values.
  init(_ expression: Expression, _ binder: QueryBinder, occurrence: Int = 0, tellsValuesApart: Bool = true) {
    key = binder.key(of: expression)
    if binder.lowerer.session.legacy.sharesStatesBySpelling {
      let printer = tellsValuesApart ? TreePrinter(embedded: { "\(ObjectIdentifier($0))" }) : TreePrinter()
      spelling = Array(printer.text(expression).utf8)
    } else if ExpressionProperties(expression, binder).stability == .volatile {
      location = expression.span
      self.occurrence = occurrence
    }
    self.expression = expression
  }

  static func == (left: StateKey, right: StateKey) -> Bool {
    left.key == right.key && left.location == right.location && left.occurrence == right.occurrence
      && left.spelling == right.spelling
  }

  func hash(into hasher: inout Hasher) { hasher.combine(key) }
}
