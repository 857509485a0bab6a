import WeirSyntax
import WeirTables

/// The names of items that are computed row by row: columns, and the expressions of `partition by` with their aliases.
final class ItemScope: ExpressionScope {
  private let binder: ExpressionBinder
  private let keys: [WindowScope.Key]
  /// The calls that choose rows of a partition, or look at several of them.
  private(set) var sequences: [SequenceCall] = []
  /// Calls of the script language, which see the rows before any are left out.
  private(set) var scripts: [VectorExpression] = []
  /// Whether an item names an expression of `partition by`.
  private(set) var readsKeys = false
  private var isInScript = false
  /// The number of the source's columns. In a batch the values of `sequences` follow them.
  private let width: Int

  convenience init(_ binding: QueryBinding) {
    self.init(binding.binder, binding.keys, width: binding.source.columns.count)
  }

  private init(_ binder: ExpressionBinder, _ keys: [WindowScope.Key], width: Int) {
    (self.binder, self.keys, self.width) = (binder, keys, width)
  }

  var forTrial: any ExpressionScope { ItemScope(binder, keys, width: width) }

  func whole(_ expression: Expression) throws -> VectorExpression? {
    if let early = try early(expression) { return early }
    guard let (name, arguments) = expression.call else { return nil }
    let members = arguments.operands
    if name == "_group_key" {
      readsKeys = true
      return keys[try keys.index(ofGroupKey: members)].expression
    }
    guard SequenceFunction.names.contains(name) else { return nil }
    let call = try SequenceCall(name, members, binder)
    sequences.append(call)
    if let other = sequences.first(where: { !$0.function.isRowwise }), sequences.contains(where: \.function.isRowwise) {
      throw KernelError.unsupported(
        "`\(other.function.rawValue)` selects rows, so it cannot be combined with a function that returns a value for each row")
    }
    let index = width + sequences.count - 1
    return VectorExpression(binder.replying(call.type, as: ReplyType(ofCall: name, [call.input.type]))) {
      try index < $0.columns.count ? $0.columns[index] : call.type.form.stored.nulls(count: $0.count)
    }
  }

  /// A call of the script language with columns that no function of this dialect has chosen rows of; nil for others.
  private func early(_ expression: Expression) throws -> VectorExpression? {
    guard !isInScript, expression.isScriptCall,
      expression.calledFunctions.isDisjoint(with: SequenceFunction.names.union(["_group_key"]))
    else { return nil }
    isInScript = true
    defer { isInScript = false }
    var own = binder
    own.scope = self
    let bound = try own.bind(expression)
    guard !bound.isConstant else { return nil }
    scripts.append(bound)
    // Where rows were chosen, a batch ends with the values of `scripts`, the first of them last.
    return VectorExpression(bound.type) { [width, distance = scripts.count] in
      try $0.columns.count > width ? $0.columns[$0.columns.count - distance] : bound.values($0)
    }
  }

  var columnNames: [String] { binder.scope.columnNames }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if table == nil, let key = keys.first(where: { $0.alias == name.seriesText }) {
      readsKeys = true
      return key.expression
    }
    return try binder.scope.column(name, of: table)
  }
}

extension Expression {
  /// Whether it calls a function that only the script language has.
  fileprivate var isScriptCall: Bool {
    switch kind {
    case .call, .prefix, .infix, .methodCall, .template: isScript
    default: false
    }
  }
}
