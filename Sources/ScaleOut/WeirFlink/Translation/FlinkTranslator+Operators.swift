import WeirFlinkInput
import WeirRuntime
import WeirSyntax
import WeirTables

// The operators of both dialects. Time-series tables have the nulls of SQL and calculate in DOUBLE. In the script
// language null is less than every value, and integers keep their width.
extension FlinkTranslator {
  func operation(_ expression: Expression, _ level: Level) throws -> FlinkTerm {
    switch expression.kind {
    case .tuple(let elements) where elements.count == 1:
      if let element = elements[0] { return term(element, level) }
    case .unary(.not, let operand): return try negation(term(operand, level))
    case .unary(.negate, let operand): return try negative(term(operand, level))
    case .isNull(let operand, let isNegated): return nullTest(term(operand, level), isNegated: isNegated)
    case .between(let value, let low, let high):
      return try range(term(value, level), term(low, level), term(high, level))
    case .binary(let operation, let left, let right):
      return try binary(operation, term(left, level), term(right, level))
    case .comparisons(let first, let links):
      let operands = ([first] + links.map(\.operand)).map { term($0, level) }
      let tests = try links.indices.map { try binary(links[$0].comparison, operands[$0], operands[$0 + 1]) }
      return try tests.dropFirst().reduce(tests[0]) { try binary(.and, $0, $1) }
    default: break
    }
    if level == .refused, expression.word != nil { return .refused }
    throw KernelError.unsupported(expression.construct ?? "`\(expression.metacodeText)`")
  }

  private func binary(_ operation: BinaryOperator, _ left: FlinkTerm, _ right: FlinkTerm) throws -> FlinkTerm {
    guard !left.isRefused, !right.isRefused else { return .refused }
    switch operation {
    case .and, .or, .orSign: return logical(operation, try truth(left), try truth(right))
    case .less, .lessOrEqual, .equal, .notEqual, .greater, .greaterOrEqual:
      let pair =
        operation == .equal || operation == .notEqual ? try equatable(left, right) : try comparable(left, right)
      return comparison(operation, pair.0, pair.1)
    case .add, .subtract, .multiply, .divide, .ratio, .modulo: return try arithmetic(operation, left, right)
    default: throw KernelError.unsupported("the operator `\(operation.rawValue)`")
    }
  }

  // MARK: Conditions

  /// A number holds unless it is 0.
  func truth(_ term: FlinkTerm) throws -> FlinkTerm {
    if term.isRefused || term.type == .bool { return term }
    guard term.isNumber else { throw KernelError.unsupported("a condition of the type \(term.type.name)") }
    return .condition("(\(term.sql) <> 0)", isNullable: term.isNullable)
  }

  func negation(_ term: FlinkTerm) throws -> FlinkTerm {
    term.isRefused ? term : .condition("(NOT \(try truth(term).sql))", isNullable: term.isNullable)
  }

  func nullTest(_ term: FlinkTerm, isNegated: Bool) -> FlinkTerm {
    term.isRefused ? term : .condition("(\(term.sql) IS \(isNegated ? "NOT " : "")NULL)", isNullable: false)
  }

  func range(_ value: FlinkTerm, _ low: FlinkTerm, _ high: FlinkTerm) throws -> FlinkTerm {
    try binary(.and, binary(.greaterOrEqual, value, low), binary(.lessOrEqual, value, high))
  }

  private func logical(_ operation: BinaryOperator, _ left: FlinkTerm, _ right: FlinkTerm) -> FlinkTerm {
    let plain = "(\(left.sql) \(operation == .and ? "AND" : "OR") \(right.sql))"
    let nullable = [left, right].filter(\.isNullable)
    guard isScript, !nullable.isEmpty else { return .condition(plain, isNullable: !nullable.isEmpty) }
    // For the word `or` a single null does not count. For `and` and `||` it makes the result null.
    let value = operation == .or ? "(\(plain) IS TRUE)" : plain
    if operation == .or, nullable.count == 1 { return .condition(value, isNullable: false) }
    let known = nullable.map { "\($0.sql) IS NOT NULL" }.joined(separator: operation == .or ? " OR " : " AND ")
    return .condition("CASE WHEN \(known) THEN \(value) END", isNullable: true)
  }

  // MARK: Comparisons

  /// Both operands in the type in which Weir compares them.
  private func comparable(_ left: FlinkTerm, _ right: FlinkTerm) throws -> (FlinkTerm, FlinkTerm) {
    if left.isNull { return (.null(right.type), right) }
    if right.isNull { return (left, .null(left.type)) }
    if left.type == right.type || left.type.isLiteral && right.type.isLiteral { return (left, right) }
    let types = [left.type, right.type]
    if left.isNumber, right.isNumber {
      if types.contains(where: \.isFloating) {
        // A time-series table rounds the other number to its FLOAT, so that `current = 10.3` finds what was inserted.
        let type: ElementType = !isScript && types.contains(.float) ? .float : .double
        return (left.cast(to: type), right.cast(to: type))
      }
      return types.contains(.bool) ? (left.cast(to: .long), right.cast(to: .long)) : (left, right)
    }
    if types.allSatisfy(\.hasDate) || types.allSatisfy(\.isTimeOfDay) {
      let finer = left.type.unitMilliseconds < right.type.unitMilliseconds ? left.type : right.type
      return (left.inUnits(of: finer), right.inUnits(of: finer))
    }
    if types.contains(.timestamp), let first = try moment(left), let second = try moment(right) {
      return (first, second)
    }
    throw KernelError.unsupported("a comparison of \(left.type.name) with \(right.type.name)")
  }

  /// Both operands of a test for equality, in a form in which -0.0 equals 0.0.
  private func equatable(_ left: FlinkTerm, _ right: FlinkTerm) throws -> (FlinkTerm, FlinkTerm) {
    let (left, right) = try comparable(left, right)
    let zero = FlinkTerm(.init(.real(0), .double))
    if right.isFloatingZero { return (left.magnitude, zero) }
    return left.isFloatingZero ? (zero, right.magnitude) : (left, right)
  }

  /// An operand as a timestamp of a time-series table; nil where it is none.
  private func moment(_ term: FlinkTerm) throws -> FlinkTerm? {
    guard let series = plan.series else { return nil }
    if term.type == .timestamp || term.type.category == .integral { return term }
    guard case .text(let text)? = term.constant else { return nil }
    return FlinkTerm(.init(.integer(try series.fit(StringVector([text]), 0).cell(at: 0).rawInteger), .timestamp))
  }

  private func comparison(_ operation: BinaryOperator, _ left: FlinkTerm, _ right: FlinkTerm) -> FlinkTerm {
    let sign = operation == .equal ? "=" : operation == .notEqual ? "<>" : operation.rawValue
    let plain = "\(left.comparedSQL) \(sign) \(right.comparedSQL)"
    let isNullable = left.isNullable || right.isNullable
    guard isScript, isNullable else { return .condition("(\(plain))", isNullable: isNullable) }
    guard left.isNullable, right.isNullable else {
      let holding: [BinaryOperator] = left.isNullable ? [.less, .lessOrEqual] : [.greater, .greaterOrEqual]
      let test = holding.contains(operation) || operation == .notEqual ? "IS NULL OR" : "IS NOT NULL AND"
      return .condition("(\((left.isNullable ? left : right).sql) \(test) \(plain))", isNullable: false)
    }
    // Where an operand is null, the result is that of comparing whether each has a value.
    let ofNulls = "(\(left.sql) IS NOT NULL) \(sign) (\(right.sql) IS NOT NULL)"
    // Flink fails to generate code for `COALESCE` when its planner finds that an operand is never null.
    let hasNull = "\(left.sql) IS NULL OR \(right.sql) IS NULL"
    return .condition("CASE WHEN \(hasNull) THEN \(ofNulls) ELSE \(plain) END", isNullable: false)
  }

  func membership(_ value: FlinkTerm, _ list: Expression) throws -> FlinkTerm {
    guard let members = try plan.members(list)?.map(literal) else {
      throw KernelError.unsupported(list.construct ?? "`in` with a list that is not constant")
    }
    guard !value.isRefused else { return value }
    var lists: [String: [String]] = [:]
    for member in members where !member.isNull {
      let (left, right) = try equatable(value, member)
      lists[left.sql, default: []].append(right.comparedSQL)
    }
    var tests = lists.sorted { $0.key < $1.key }.map { "\($0.key) IN (\($0.value.joined(separator: ", ")))" }
    let hasNull = members.contains(where: \.isNull)
    if hasNull, !isScript { tests.append(FlinkTerm.null(.bool).sql) }
    let any = tests.isEmpty ? "FALSE" : "(\(tests.joined(separator: " OR ")))"
    guard isScript else { return .condition(any, isNullable: true) }
    return .condition("(\(value.sql) \(hasNull ? "IS NULL OR" : "IS NOT NULL AND") \(any))", isNullable: false)
  }

  // MARK: Arithmetic

  private func negative(_ term: FlinkTerm) throws -> FlinkTerm {
    if term.isRefused { return term }
    guard term.isNumber, term.type != .bool else { throw KernelError.unsupported("`-` of \(term.type.name)") }
    let operand = isScript || !term.type.isFloating ? term : term.cast(to: .double)
    return FlinkTerm(sql: "(- \(operand.sql))", type: operand.type, isNullable: term.isNullable)
  }

  private func arithmetic(_ operation: BinaryOperator, _ left: FlinkTerm, _ right: FlinkTerm) throws -> FlinkTerm {
    let refusal = KernelError.unsupported("`\(operation.rawValue)` of \(left.type.name) and \(right.type.name)")
    guard left.isNumber, right.isNumber else {
      guard let type = timeType(operation, left.type, right.type) else { throw refusal }
      return FlinkTerm(sql: "(\(left.sql) \(operation.rawValue) \(right.sql))", type: .long).cast(to: type)
    }
    let type = isScript ? try scriptType(operation, left.type, right.type) : .double
    let areIntegers = !left.type.isFloating && !right.type.isFloating
    if operation == .modulo || !type.isFloating {
      guard areIntegers else { throw refusal }
      if !isScript, left.type == .long || right.type == .long { return roundedRemainder(left, right) }
      if operation != .modulo, operation != .divide, !usesShortForms {
        return wrapping(operation, left, right, as: type)
      }
      let isShort = usesShortForms || operation == .modulo && right.canBeDoubled
      return integers(operation, left.cast(to: .long).sql, right.cast(to: .long).sql, isShort: isShort).cast(to: type)
    }
    let (first, second) = (left.cast(to: type).sql, right.cast(to: type).sql)
    let isQuotient = operation == .divide || operation == .ratio
    let sql = isQuotient ? "(\(first) / NULLIF(\(second), 0E0))" : "(\(first) \(operation.rawValue) \(second))"
    return FlinkTerm(sql: sql, type: .double).cast(to: type)
  }

  /// The remainder of time-series tables, which first round both integers to DOUBLE. Flink has `MOD` only for exact
  /// numbers, and the greatest integers round to 2^63, which needs a DECIMAL.
  private func roundedRemainder(_ left: FlinkTerm, _ right: FlinkTerm) -> FlinkTerm {
    let operands = [left, right].map { term -> String in
      if case .integer(let number)? = term.constant { return "CAST(\(Int128(Double(number))) AS DECIMAL(20, 0))" }
      // The cast to BIGINT gives 2^63 - 1 for 2^63.
      let rounded = "CAST(CAST(\(term.cast(to: .double).sql) AS BIGINT) AS DECIMAL(19, 0))"
      return "(\(rounded) + CASE WHEN \(term.cast(to: .long).sql) >= \(Int64.max - 511) THEN 1 ELSE 0 END)"
    }
    return FlinkTerm(sql: "CAST(MOD(\(operands[0]), NULLIF(\(operands[1]), 0)) AS DOUBLE)", type: .double)
  }

  /// A sum, difference or product of integers. It wraps around, and the least value of its type is Weir's null.
  private func wrapping(
    _ operation: BinaryOperator, _ left: FlinkTerm, _ right: FlinkTerm, as type: ElementType
  ) -> FlinkTerm {
    // The conditions of the operands move outwards, because nested ones would double the text at each operator.
    let operands = [left, right].map { term in
      (term.wrapped.map { FlinkTerm(sql: $0.sql, type: term.type) } ?? term).cast(to: .long).sql
    }
    let value = integers(operation, operands[0], operands[1]).cast(to: type).sql
    let greatest: [ElementType: Int64] = [.char: 127, .short: 32767, .int: Int64(Int32.max)]
    let conditions =
      (left.wrapped?.conditions ?? []) + (right.wrapped?.conditions ?? [])
      + ["\(value) >= \(-greatest[type, default: .max])"]
    let sql = "CASE WHEN \(conditions.joined(separator: " AND ")) THEN \(value) END"
    return FlinkTerm(sql: sql, type: type, wrapped: (value, conditions))
  }

  private func integers(
    _ operation: BinaryOperator, _ left: String, _ right: String, isShort: Bool = false
  ) -> FlinkTerm {
    let divisor = "NULLIF(\(right), 0)"
    let sql =
      switch operation {
      case .divide where isShort: FlinkTerm.shortQuotient(left, divisor)
      case .modulo where isShort && isScript: FlinkTerm.shortRemainder(left, divisor)
      case .divide: FlinkTerm.floorQuotient(left, divisor)
      case .modulo: isScript ? FlinkTerm.floorRemainder(left, divisor) : "MOD(\(left), \(divisor))"
      default: "(\(left) \(operation.rawValue) \(right))"
      }
    return FlinkTerm(sql: sql, type: .long)
  }

  /// The type that the script language's own operator gives.
  private func scriptType(_ operation: BinaryOperator, _ left: ElementType, _ right: ElementType) throws -> ElementType
  {
    let kernels: [BinaryOperator: BinaryOperation] = [
      .subtract: .subtract, .multiply: .multiply, .divide: .divide, .ratio: .ratio, .modulo: .modulo,
    ]
    let (first, second) = (try Vector.nulls(left, count: 1), try Vector.nulls(right, count: 1))
    return try OperatorKernel.apply(kernels[operation] ?? .add, .vector(first), .vector(second)).vector?.type ?? .double
  }

  /// The type of a time plus or minus a number, or of the difference of two times; nil for other operations.
  private func timeType(_ operation: BinaryOperator, _ left: ElementType, _ right: ElementType) -> ElementType? {
    if operation == .subtract, left == right, left.isTemporal { return left.storage == .int32 ? .int : .long }
    if operation == .add || operation == .subtract, left.hasDate, right.category == .integral { return left }
    return operation == .add && right.hasDate && left.category == .integral ? right : nil
  }
}

extension Expression {
  /// The name of a kind of expression, for a refusal; nil where its text names it best.
  fileprivate var construct: String? {
    switch kind {
    case .caseWhen: "`case`"
    case .cast: "`cast`"
    case .over: "`over`"
    case .filtered: "`filter`"
    case .select, .exists, .quantified: "a subquery"
    default: nil
    }
  }
}
