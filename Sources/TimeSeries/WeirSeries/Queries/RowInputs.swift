import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The values that the windows or points of a query keep of each row. Equal expressions share one input.
///
///     let index = try inputs.index(of: argument) { try rows.bind(argument) }
struct RowInputs {
  /// The use of an expression, where that changes the values which are kept of it.
  enum Role: Equatable {
    case value, condition
    /// An argument of `interp`. Each spelling of it has its own value of `fill`.
    case point(ignoresNulls: Bool, label: String)
    /// One of the columns that a script aggregate gets.
    case operand(Int)
  }

  private struct Identity {
    let key: ExpressionKey
    let role: Role
    /// Set for an expression that is shared with none at another source location.
    var location: SourceSpan?
    /// Set under `LegacyRules.sharesStatesBySpelling`.
    var label: String?
  }

  private let names: SeriesNames
  private let caller: ScriptCaller?
  private let isLegacy: Bool
  private var identities: [Identity?] = []
  /// The indices of the inputs with each key.
  private var indices: [ExpressionKey: [Int]] = [:]
  private(set) var expressions: [VectorExpression] = []
  private(set) var layout = SavedRowLayout()

  init(_ names: SeriesNames, _ binder: ExpressionBinder) {
    self.names = names
    caller = binder.caller
    isLegacy = binder.legacy.sharesStatesBySpelling
  }

  /// The index of the input for an expression, which is added if there is none.
  /// - Parameter isSharingOptional: whether sharing only saves time. The plain mode then does without it.
  mutating func index(
    of written: Expression, as role: Role = .value, isSharingOptional: Bool = false,
    bind: () throws -> VectorExpression
  ) throws -> Int {
    var own = Identity(key: names.key(of: written), role: role)
    let isPlain = isSharingOptional && caller?.isLasting != true && !Shortcut.sharedExpressions.isOn
    if isLegacy {
      own.label = written.seriesLabel
    } else if try isPlain || names.isVolatile(written) {
      own.location = written.span
    }
    func isSimilar(_ index: Int) -> Bool { identities[index]?.role == role && identities[index]?.label == own.label }
    try Interruption.check()
    if let known = indices[own.key]?.first(where: { isSimilar($0) && identities[$0]?.location == own.location }) {
      return known
    }
    let similar = isLegacy ? identities.indices.filter(isSimilar) : []
    let bound = try bind()
    if isLegacy, let twin = similar.first {
      caller?.noteCollision(of: written)
      let form = bound.type.form
      layout.add(expressions.count, expressions[twin].type.form == form ? .copy(of: twin) : .word(form.nullWord))
    }
    // A call that was taken for an earlier one may have more operands than that.
    if isLegacy, similar.isEmpty, case .operand = role,
      identities.contains(where: { $0?.role == .operand(0) && $0?.label == own.label && $0?.key != own.key })
    {
      layout.add(expressions.count, .word(bound.type.form.nullWord))
    }
    indices[own.key, default: []].append(identities.count)
    identities.append(own)
    expressions.append(bound)
    return expressions.count - 1
  }

  /// Adds an input that nothing shares, and returns its index.
  mutating func add(_ expression: VectorExpression) -> Int {
    identities.append(nil)
    expressions.append(expression)
    return expressions.count - 1
  }
}
