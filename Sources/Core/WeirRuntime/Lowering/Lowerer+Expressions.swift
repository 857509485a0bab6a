import WeirHost
import WeirSyntax
import WeirTables

extension Lowerer {
  package func lower(_ expression: Expression, _ scope: Scope) -> Node {
    guard !NestingLimit.isNearStackEnd else {
      return failed(
        .depth, "nested too deeply for this thread", at: expression.span, hint: "use variables for the parts")
    }
    loweredCount += 1
    if loweredCount > Self.unstoppedCountMax, StopFlag.isRaised {
      return failed(.interrupted, "interrupted", at: expression.span)
    }
    if let recorder { observe(expression, scope, nil, recorder) }
    let mistake: Mistake? = recorder == nil ? checkMistakes(in: expression, scope, scope.columns) : nil
    if isPortable, recorder == nil { refuseOwnForms(in: expression, scope) }
    let reachCount: Int = openReaches.count
    let node: Node = lowerByKind(expression, scope)
    if openReaches.count > reachCount || expression.overflow == .fails {
      extendReaches(from: reachCount, to: node, of: expression)
    }
    return mistake.map { refusing($0, node, scope) } ?? node
  }

  @inline(__always)
  private func lowerByKind(_ expression: Expression, _ scope: Scope) -> Node {
    let span = expression.span
    switch expression.kind {
    case .constant(let constant): return lowerConstant(constant, at: span)
    case .constants(let constants): return lowerConstants(constants, at: span)
    case .name(let name): return lowerName(name, scope, at: span)
    case .quotedColumn(let name): return lowerName(Name(name), scope, at: span)
    case .vector(let elements): return VectorNode(lowerList(elements, scope), span: span)
    case .named(let element, _): return lower(element, scope)
    case .tuple(let elements): return TupleNode(elements.map { $0.map { lower($0, scope) } }, span: span)
    case .dictionary(let entries):
      let keys = lowerList(entries.map(\.key), scope).compactMap(\.self)
      return DictionaryNode(zip(keys, entries).map { ($0, lower($1.value, scope)) }, span: span)
    case .defaultValue: return ConstantNode(.missing, span: span)
    case .operatorFunction(let operation): return functionValue(OperatorFunctions.name(operation), at: span)
    case .unary(.negate, let operand) where session.keepsFormerScalars(at: span):
      return PartitionNegateNode(lower(operand, scope), span: span)
    case .unary(.negate, let operand): return NegateNode(lower(operand, scope), span: span)
    case .unary(.not, let operand): return NotNode(lower(operand, scope), span: span)
    case .binary(let operation, let left, let right):
      if let node = queries.lowerQuantified(operation, left, right, scope, at: span) { return node }
      if operation == .subtract, let error = subtractionFromFunction(left, scope) { return failed(error) }
      if operation == .and, let condition = left.outsideRange(to: right) { return lower(condition, scope) }
      guard operation.level == .comparison else {
        let known = errors.count
        let nodes = (
          guarded(lowerOperand(left, scope), left, operation, beside: right, scope),
          guarded(lowerOperand(right, scope), right, operation, beside: left, scope)
        )
        if operation == .join, left.plainName != nil {
          explain(errorsFrom: known, within: left.span, "`=` gives a variable its value")
        }
        if expression.overflow == .fails, let kernel = OperatorFunctions.kernel(operation) {
          checkOperands(of: operation, nodes.0, nodes.1)
          return CheckedOperatorNode(kernel, left: nodes.0, right: nodes.1, span: span)
        }
        // The plan of a query may have taken the operator out of its remainder or its function.
        if scope.columns != nil, expression.mayOverflow { session.expect([.overflow], at: span) }
        return lowerBinary(operation, nodes.0, nodes.1, at: span)
      }
      return besideText(left, right, scope) {
        let nodes = (lowerOperand(left, scope), lowerOperand(right, scope))
        return TypeComparisonNode.make(operation, (left, nodes.0), (right, nodes.1), span: span)
          ?? lowerBinary(operation, nodes.0, nodes.1, at: span)
      }
    case .comparisons(let first, let links): return lowerComparisons(first, links, scope, at: span)
    case .between(let operand, let low, let high) where !isRepeatable(operand):
      return lowerBetween(operand, low, high, scope, at: span)
    case .pair(let first, let second):
      return PairNode(first.map { lower($0, scope) }, second.map { lower($0, scope) }, span: span)
    case .conditional(let condition, let then, let otherwise):
      guard let elementwise = languageFunction("iif") else { return notYet("a conditional", at: span) }
      return ConditionalNode(
        lower(condition, scope), then: lower(then, scope), otherwise: lower(otherwise, scope), elementwise: elementwise,
        span: span)
    case .index(let target, let indices):
      let name = indices.count == 1 ? Argument(value: indices[0]).constantText : nil
      if let call = lowerSelectingCall(target, member: name, scope) { return call }
      return IndexNode.make(lower(target, scope), indices.map { $0.map { lower($0, scope) } }, span: span)
    case .arrayType(let element): return ArrayTypeNode(lower(element, scope), span: span)
    case .template(let function, let template): return TemplateNode(lower(function, scope), template, span: span)
    case .lambda(let definition): return lowerClosure(definition, scope, at: span)
    case .embedded(let object): return lowerEmbedded(object, scope, at: span)
    case .infix, .prefix, .call, .methodCall, .partial, .methodPartial, .computedMethodCall:
      return lowerCall(expression, scope)
    case .member(let target, let member): return lowerMember(target, member, scope, at: span)
    default: return queries.lowerQueryExpression(expression, scope)
    }
  }

  /// A query that an operator computes with is a null when it finds nothing.
  func lowerOperand(_ expression: Expression, _ scope: Scope) -> Node {
    let node = lower(expression, scope)
    return queries.operand(node)
  }

  /// Reports syntax that cannot be run yet as an error with its location.
  package func notYet(_ what: String, at span: SourceSpan) -> Node {
    failed(.unsupported, "\(what) cannot be run yet", at: span)
  }

  func functionValue(_ name: String, at span: SourceSpan) -> Node {
    guard let function = languageFunction(name) else {
      return failed(.name, "there is no function `\(name)`", at: span)
    }
    return ConstantNode(.function(function), span: span)
  }

  // MARK: Operators

  package func lowerBinary(_ operation: BinaryOperator, _ left: Node, _ right: Node, at span: SourceSpan) -> Node {
    checkOperands(of: operation, left, right)
    switch operation {
    case .and: return LogicalNode(.and, left: left, right: right, span: span)
    case .or: return LogicalNode(.or, left: left, right: right, span: span)
    case .orSign: return LogicalNode(.orSign, left: left, right: right, span: span)
    case .range: return RangeNode(first: left, last: right, span: span)
    case .modulo where session.keepsFormerScalars(at: span): return PartitionModuloNode(left, right, span: span)
    default: break
    }
    if let kernel = OperatorFunctions.kernel(operation).map(session.configured) {
      // The specialised comparisons never give null.
      if kernel == kernel.base, let node = OperatorNodes.specialised(operation, left, right, span) { return node }
      return KernelOperatorNode(kernel, left: left, right: right, span: span)
    }
    guard let function = languageFunction(operation.functionName) else {
      return notYet("the operator `\(operation.rawValue)`", at: span)
    }
    return CallNode(function, [left, right], names: nil, span: span)
  }

  @inline(never)
  private func lowerBetween(
    _ operand: Expression, _ low: Expression, _ high: Expression, _ scope: Scope, at span: SourceSpan
  ) -> Node {
    let value: Node = lower(operand, scope)
    let first = ComparisonWithValue(session.configured(.greaterOrEqual), lower(low, scope))
    let second = ComparisonWithValue(session.configured(.lessOrEqual), lower(high, scope))
    checkOperands(of: .greaterOrEqual, value, first.right)
    checkOperands(of: .lessOrEqual, value, second.right)
    return BetweenNode(value, low: first, high: second, span: span)
  }

  /// Whether `between` and `case` may evaluate an operand for each comparison, which lets queries fuse them. A call of
  /// `rand` would give several values, and nested ranges would take exponential time.
  @inline(never)
  package func isRepeatable(_ operand: Expression) -> Bool {
    guard !NestingLimit.isNearStackEnd else { return false }
    switch operand.kind {
    case .constant, .constants, .name, .quotedColumn, .star, .embedded: return true
    case .unary(_, let inner), .cast(let inner, _), .member(let inner, .name): return isRepeatable(inner)
    case .binary(_, let left, let right): return isRepeatable(left) && isRepeatable(right)
    default:
      guard let call = PlainCall(operand), hasNoEffect(operand), call.name != "notBetween" else { return false }
      return call.arguments.allSatisfy(isRepeatable)
    }
  }

  private func lowerComparisons(
    _ first: Expression, _ links: [ComparisonLink], _ scope: Scope, at span: SourceSpan
  ) -> Node {
    let lowered = links.compactMap { link in
      OperatorFunctions.kernel(link.comparison).map { (session.configured($0), lower(link.operand, scope)) }
    }
    return ComparisonChainNode(first: lower(first, scope), links: lowered, span: span)
  }

  // MARK: Members

  private func lowerMember(_ target: Expression, _ member: Member, _ scope: Scope, at span: SourceSpan) -> Node {
    if let table = target.plainName, let column = member.columnName, let columns = scope.columns {
      if let index = columns.qualifiers.index(of: column, in: table) {
        return self.column(index, column, columns, at: span)
      }
      if let node = outerColumn(scope, at: span, { $0.qualifiers.index(of: column, in: table) }) { return node }
      if let names = columns.renamedTables[table] {
        let known = names.map { "`\($0)`" }.joined(separator: " or ")
        return failed(.name, "the table `\(table)` is called \(known) in this query", at: span)
      }
    }
    let whole = Expression(.member(target, member), span: span)
    if let table = queries.lowerTimeSeriesTable(whole, scope) ?? lowerSchemaTable(whole, scope) { return table }
    if let call = lowerSelectingCall(target, member: member.columnName, scope) { return call }
    let object = lower(target, scope)
    switch member {
    case .name(let name): return MemberNode(object, name.text, span: span)
    case .string(let name): return MemberNode(object, name, span: span)
    case .number(let constant): return ElementNode(object, lowerConstant(constant, at: span), span: span)
    case .expression(let index): return ElementNode(object, lower(index, scope), span: span)
    }
  }

  /// Lowers `f().member` as `f("member")`; nil unless that is one of the `Builtin.selectableMembers` of `f`.
  private func lowerSelectingCall(_ target: Expression, member: String?, _ scope: Scope) -> Node? {
    guard let member, case .call(let callee, let arguments) = target.kind, arguments.isEmpty,
      let name = callee.plainName, let builtin = function(named: name) as? BuiltinFunction,
      builtin.declaration.selectableMembers.contains(member), columnOrVariable(name, scope, at: callee.span) == nil
    else { return nil }
    let text = Expression(.constant(.string(StringLiteral(member, style: .double))), span: target.span)
    return lower(Expression(.call(callee, [Argument(value: text)]), span: target.span), scope)
  }
}
