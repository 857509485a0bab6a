import WeirRuntime
import WeirHost
import WeirSyntax
import WeirTables

/// What the names of an expression stand for.
protocol ExpressionScope: AnyObject {
  /// What an expression stands for as a whole, such as an aggregate or the value of a partition; nil to bind its parts.
  func whole(_ expression: Expression) throws -> VectorExpression?

  /// - Parameters:
  ///   - name: as written; without quotes case does not count.
  ///   - table: what stands before the dot.
  /// - Returns: nil when there is no such column.
  func column(_ name: Identifier, of table: String?) throws -> VectorExpression?

  /// A vector of the script as a column; nil unless the scope has all its rows at hand, and as many as the vector.
  func column(ofVariable values: Vector) throws -> VectorExpression?

  /// For suggestions.
  var columnNames: [String] { get }

  /// A scope with the same names, in which an expression can be bound without adding work to the query.
  var forTrial: any ExpressionScope { get }

  /// Nil unless an item of a query with groups or windows is being bound.
  var bareColumns: BareColumns? { get }
  /// Binds expressions to the rows within groups or windows; nil for a scope of single rows.
  var groupRows: ExpressionBinder? { get }
}

extension ExpressionScope {
  var columnNames: [String] { [] }
  var forTrial: any ExpressionScope { self }
  var bareColumns: BareColumns? { nil }
  var groupRows: ExpressionBinder? { nil }
  func whole(_ expression: Expression) -> VectorExpression? { nil }
  func column(ofVariable values: Vector) -> VectorExpression? { nil }
}

extension KernelError {
  static let timestampHint: String = "write a time such as `'2024-01-31 09:30:00'` or `now - 1d`"

  static func noColumn(_ name: String, among known: [String]) -> KernelError {
    KernelError(
      missing: .column, "there is no column `\(name)`",
      hint: Suggestion.hint(forColumn: name, among: known))
  }
}

/// Binds the expressions of a statement to the columns of its rows.
struct ExpressionBinder {
  let clock: SeriesClock
  var variables: CapturedVariables
  var scope: any ExpressionScope
  /// What the query of a stream knows of its event, by the names in small letters.
  var placeholders: [String: VectorExpression] = [:]
  /// Makes a generator for `rand()`; nil where chance has no place.
  var random: (() -> SeededRandom)?
  /// Nil where they have no place.
  var system: SystemFunctions?
  /// Calls functions of the script language; nil where they have no place.
  var caller: ScriptCaller?
  var legacy = LegacyRules.current
  /// Whether numbers that count ticks are refused: a statement changes a table, and counts finer than that does.
  var refusesTicks = false
  /// The places of the expressions whose values an integer column gets.
  var storedIntegers: [SourceSpan] = []
  /// Whether the binder is within one of `storedIntegers`.
  var isExact = false
  /// The source locations of the expressions whose values an `update` gives to a string column or tag.
  var storedStrings: [SourceSpan] = []
  /// Whether the binder is within one of `storedStrings`.
  var storesString = false
  /// The source locations of the conditions of a change that `NumericCondition` has to check.
  var flagConditions: [SourceSpan] = []
  /// Gives a notice once in each session; nil where there is nobody to tell.
  var notify: ((String) -> Void)?
  /// Set within a `||`.
  var barOperands: BarOperands?

  func bind(_ expression: Expression) throws -> VectorExpression { try bindKeepingKind(expression).plain }

  /// Binds an expression that is compared, grouped or sorted: a member of a JSON tag keeps its kind.
  func bindKeepingKind(_ expression: Expression) throws -> VectorExpression {
    var binder = self
    binder.isExact = isExact || storedIntegers.contains(expression.span)
    binder.storesString = storesString || storedStrings.contains(expression.span)
    // The operands of a comparison are not stored.
    if case .binary(let operation, _, _) = expression.kind, operation.level <= .comparison {
      binder.storesString = false
    }
    expectLosses(inChoice: expression)
    do {
      let start = scope.bareColumns?.mark
      let bound: VectorExpression =
        try CutTimes.ofTask.value?.binding(expression.span) { try binder.bound(expression) } ?? binder.bound(expression)
      if let start { scope.bareColumns?.note(bound, of: expression, since: start, isRowWise: isRowWise(expression)) }
      return flagConditions.contains(expression.span) ? try requiringFlags(bound, at: expression.span) : bound
    } catch { throw ScriptError(error, at: expression.span) }
  }

  private func isRowWise(_ expression: Expression) -> Bool {
    !expression.callsVolatile && (expression.isOwn || caller?.needsWholeColumns == false)
  }

  private func bound(_ expression: Expression) throws -> VectorExpression {
    if let whole = try scope.whole(expression) { return whole }
    switch expression.kind {
    case .constant(let constant): return try bindConstant(constant, expression)
    case .name(let name): return try bindName(Identifier(name.text, span: expression.span), of: nil)
    case .quotedColumn(let name): return try bindName(Identifier(name, span: expression.span, isQuoted: true), of: nil)
    case .member(let table, let member):
      guard let table = table.seriesName, let column = member.identifier(at: expression.span) else { break }
      return try bindName(column, of: table.text)
    case .unary(let operation, let operand): return try bindUnary(operation, bind(operand))
    case .binary(.orSign, let left, let right): return try bindBars(expression, left, right)
    case .binary(let operation, let left, let right) where expression.isOwnOperation:
      return try bindBinary(operation, left, right)
    case .comparisons(let first, let links): return try bindChain(first, links)
    case .between(let value, let low, let high):
      return try .sharing([bindKeepingKind(value), bind(low), bind(high)]) {
        joined([try comparison(.greaterOrEqual, $0[0], $0[1]), try comparison(.lessOrEqual, $0[0], $0[2])], by: .and)
      }
    case .isNull(let operand, let isNegated):
      let value = try bindKeepingKind(operand)
      return (legacy.hasNonNullJSONNull ? value : value.plain).nullTest(isNegated: isNegated)
    case .infix(let left, let function, let right) where expression.isOwnOperation:
      return try bindInfix(left, function.seriesName?.text.lowercased() ?? "", right)
    case .caseWhen(let cases): return exact(try bindCase(cases), of: [])
    case .cast(let operand, let type):
      let (value, type) = (try bind(operand), try DataType(type))
      try requireNoTicks(between: [value.type, type])
      let checked = try countingLosses(value, as: type, at: expression.span)
      return exact(SeriesFunctions.cast(digits(of: checked, castTo: type), to: type, clock), of: [value])
    case .lambda(let function):
      guard let (table, column, member) = function.jsonMember else { break }
      return .jsonMember(member, of: try bindName(column, of: table))
    case .call(let function, let arguments):
      guard let name = function.seriesName?.text.lowercased(), expression.isOwnOperation || caller == nil else { break }
      // Scripts have defined their own `trunc` since before this dialect had one.
      if name == "trunc", try caller?.session.function(named: function.seriesName?.text ?? name) != nil { break }
      return try bindCall(name, arguments.operands)
    case .tuple(let elements) where elements.count == 1:
      if let element = elements[0] { return try bindKeepingKind(element) }
    default: break
    }
    return try bindScript(expression)
  }

  // MARK: Operands

  private func bindConstant(_ constant: Constant, _ expression: Expression) throws -> VectorExpression {
    switch constant {
    case .null: return .untypedNull
    case .bool(let value): return .constant(.integer(value ? 1 : 0), .bool)
    case .number(let literal):
      if let whole = literal.bigint { return .constant(.integer(whole), .bigint) }
      if !legacy.losesExtremeLiterals, let whole = literal.unsigned { return .constant(whole, .bigintUnsigned) }
      if literal.duration != nil { return .constant(.integer(try ticks(expression)), .bigint) }
      guard let value = Double((literal.isNegative ? "-" : "") + literal.text) else {
        throw KernelError.value("`\(literal.text)` is not a number")
      }
      return .constant(.real(legacy.losesExtremeLiterals ? value : value.apartFromNull), .double)
    case .string(let literal):
      guard literal.style == .closedWord || literal.style == .word else { return .constant(.text(literal.text), .text) }
      let name = Identifier(literal.text, span: expression.span, isQuoted: true)
      // A backquote that nothing closes begins a text of the script language.
      if literal.style == .word, try scope.column(name, of: nil) == nil { return .constant(.text(literal.text), .text) }
      return try bindName(name, of: nil)
    case .duration: return .constant(.integer(try ticks(expression)), .bigint)
    case .temporal(let literal):
      if let ticks = clock.ticks(ofText: literal.text) {
        if literal.text.withBytes({ clock.precision.dropsDigits(of: $0) }) { CutTimes.ofTask.value?.note(literal.text) }
        return .constant(.integer(ticks), .timestamp)
      }
      guard let caller else {
        throw KernelError.value("`\(literal.text)` is not a timestamp").hinting(KernelError.timestampHint)
      }
      return try self.constant(try caller.session.evaluate(CodeObject(.expression(expression))))
    }
  }

  private func ticks(_ expression: Expression) throws -> Int64 {
    let span = try TickSpan(expression, clock.precision)
    guard !span.isCalendar else {
      throw KernelError.value("months and years can only be the length of a window, or be added to a timestamp")
    }
    return span.ticks
  }

  private func bindName(_ name: Identifier, of table: String?) throws -> VectorExpression {
    if let table, !placeholders.isEmpty, let value = placeholders["\(table).\(name.text)".lowercased()] { return value }
    if let column = try scope.column(name, of: table) { return column }
    if table == nil, !name.isQuoted {
      if let value = placeholders[name.text.lowercased()] { return value }
      if let value = try variable(name.text) { return value }
      if let value = try SeriesFunctions.word(name.text.lowercased(), clock) { return value }
    }
    throw KernelError.noColumn((table.map { $0 + "." } ?? "") + name.text, among: scope.columnNames)
  }

  // MARK: Operators

  /// Those that this dialect has.
  static let operators: Set<BinaryOperator> = [
    .and, .or, .orSign, .less, .lessOrEqual, .equal, .greater, .greaterOrEqual, .notEqual, .add, .subtract, .multiply,
    .divide, .ratio, .modulo, .bitAnd, .bitOr,
  ]
  /// The words between operands.
  static let words: Set<String> = ["in", "like", "match", "nmatch", "regexp", "contains"]

  func bindUnary(_ operation: UnaryOperator, _ operand: VectorExpression) throws -> VectorExpression {
    switch operation {
    case .not:
      let holds = condition(operand)
      return .condition(of: [holds]) { try OperatorKernel.not(.vector(holds.flags($0))).elements }
    case .negate:
      let type: DataType =
        switch operand.type.form {
        case .integer, .decimal: operand.type
        case .unsigned: SeriesFunctions.commonType([operand, .constant(.integer(-1), .bigint)])
        default: .double
        }
      let number = type == operand.type ? operand : operand.converted(to: type, clock)
      let negated = number.mapped(to: number.type) { try OperatorKernel.negate(.vector($0)).elements }
      return type.form.isInteger && !operand.isConstant ? replying(negated, as: .double) : negated
    }
  }

  private func bindBinary(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, isJoining: Bool = false
  ) throws -> VectorExpression {
    if let quantified = try quantified(operation, left, right) { return quantified }
    if operation.kernel.isComparison {
      let compared: VectorExpression = try comparison(operation, bindKeepingKind(left), bindKeepingKind(right))
      guard operation == .equal || operation == .notEqual else { return compared }
      return try checkingMidnight(checkingMidnight(compared, of: left, with: right), of: right, with: left)
    }
    var joins =
      try operation == .add && (isJoining || legacy.alwaysJoinsStrings || asksToJoin(right) || asksToJoin(left))
    if operation == .add, !joins, storesString, let sum = try storedSum(left, right) { return sum }
    if operation == .subtract { try refuseSubtraction(from: left.lastOperand) }
    if let shifted = try shiftedByMonths(operation, left, right) { return shifted }
    if let shifted = try shiftedInOwnUnit(operation, left, right) { return shifted }
    var first = try bindTerm(left, isJoining: joins)
    let second = try bindTerm(right, isJoining: joins)
    if operation == .add, !joins, case .binary(.add, _, _) = left.kind, first.type.form != .text,
      second.type.form == .text, try !isWrittenNumber(right)
    {
      joins = true
      first = try bindTerm(left, isJoining: true)
    }
    if operation == .add, first.type.form == .text, second.type.form == .text, !first.isNull, !second.isNull,
      try joins || !isWrittenNumber(left) || !isWrittenNumber(right)
    {
      return try SeriesFunctions.call("concat", [first, second], clock)
    }
    switch operation {
    case .and, .or: return joined([condition(first), condition(second)], by: operation)
    case .add, .subtract, .multiply, .divide, .ratio, .modulo:
      // `1656668180503+1s` and `'2022-07-01'+1s` are moments, as `now+1s` is.
      let isMoment = right.isDuration && (first.type.form.isInteger || first.type.form == .text)
      let isLength = left.isDuration && second.type.form == .text
      if !left.isDuration, !right.isDuration, first.type.form == .time || second.type.form == .time {
        try requireNoTicks()
        if operation.level == .additive { try refuseSeconds(after: left, first, right, second) }
        if operation == .add { try refuseSeconds(after: right, second, left, first) }
      }
      if let whole = exactArithmetic(operation, first, second), !isMoment { return whole }
      if operation == .add, !isMoment, !isLength, let sum = try sumWithString(first, second, of: left, right) {
        return exact(sum, of: [first, second])
      }
      let result = try arithmetic(operation, isMoment ? moment(first) : first, isLength ? moment(second) : second)
      return exact(result, of: [first, second])
    case .bitAnd, .bitOr:
      if first.type.form == .unsigned || second.type.form == .unsigned {
        let operands = [first, second].map { $0.converted(to: .bigintUnsigned, clock) }
        return .wholes(operands[0], operands[1]) { [isAnd = operation == .bitAnd] in isAnd ? $0 & $1 : $0 | $1 }
      }
      let operands = [first, second].map { $0.converted(to: .bigint, clock) }
      return .arithmetic(operation.kernel, operands[0], operands[1], .bigint)
    default: throw KernelError.unsupported("there is no operator `\(operation.rawValue)` for time-series tables")
    }
  }

  /// Binds an operand. If one `+` of a chain joins strings, all do.
  private func bindTerm(_ operand: Expression, isJoining: Bool) throws -> VectorExpression {
    guard isJoining, !legacy.alwaysJoinsStrings, case .binary(.add, let left, let right) = operand.kind,
      try scope.whole(operand) == nil
    else { return try bind(operand) }
    return try bindBinary(.add, left, right, isJoining: true).plain
  }

  /// Whether a string is a column, or a number in quotes. Only two such strings are added; others are joined.
  func isWrittenNumber(_ operand: Expression) throws -> Bool {
    switch operand.kind {
    case .constant(.string(let literal)) where literal.style == .single || literal.style == .double:
      Double(literal.text) != nil
    case .constant(.string), .name, .quotedColumn: try !asksToJoin(operand)
    case .member(let base, _): try base.seriesName != nil && !asksToJoin(operand)
    default: false
    }
  }

  /// Whether an operand makes the whole chain of `+` join strings: a string that is no number, or a value of the
  /// script. TDengine has no such values, and would take such a string for 0.
  private func asksToJoin(_ operand: Expression) throws -> Bool {
    switch operand.kind {
    case .binary(.add, let left, let right): return try asksToJoin(right) || asksToJoin(left)
    case .constant(.string(let literal)) where literal.style == .single || literal.style == .double:
      return Double(literal.text) == nil
    case .constant(.string(let literal)): return try literal.style == .word && !isColumn(operand)
    case .name(let name): return try variables[name.text]?.cell.stringValue != nil && !isColumn(operand)
    case .member(let base, let member):
      guard let table = base.seriesName, variables[table.text] != nil, let name = member.identifier(at: operand.span)
      else { return false }
      return try scope.whole(operand) == nil && scope.column(name, of: table.text) == nil
    case .embedded: return true
    default: return operand.isScript
    }
  }

  func isColumn(_ word: Expression) throws -> Bool {
    try scope.whole(word) != nil || word.seriesName.flatMap { try scope.column($0, of: nil) } != nil
  }

  /// `now - 1y`, `1n + ts`; nil for any other operation.
  private func shiftedByMonths(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression
  ) throws -> VectorExpression? {
    let (time, length) = operation == .add && !right.isDuration ? (right, left) : (left, right)
    guard operation == .add || operation == .subtract, length.isDuration, !time.isDuration else { return nil }
    let months = try TickSpan(length, clock.precision).months * (operation == .add ? 1 : -1)
    guard months != 0 else { return nil }
    return .integers([try moment(bind(time))], .timestamp) { [clock] in
      try clock.adding(months: months, to: $0[0])
    }
  }

  /// - Throws: for `abs -x`, which the script language reads as a call.
  private func refuseSubtraction(from operand: Expression) throws {
    guard case .name = operand.kind, let name = operand.seriesName, QueryClauses.isKnown(name.text.lowercased()) else {
      return
    }
    do { _ = try bind(operand) } catch var error as ScriptError where error.kind == .name {
      error.hint = "in time-series SQL a minus subtracts: write `\(name.text)(-x)` to call the function"
      throw error
    }
  }

  /// A condition: a number holds unless it is 0.
  func condition(_ expression: VectorExpression) -> VectorExpression {
    expression.type.form == .boolean ? expression : expression.converted(to: .bool, clock)
  }

  private func bindChain(_ first: Expression, _ links: [ComparisonLink]) throws -> VectorExpression {
    try .sharing(try ([first] + links.map(\.operand)).map(bindKeepingKind)) { operands in
      joined(
        try links.indices.map { try comparison(links[$0].comparison, operands[$0], operands[$0 + 1]) }, by: .and)
    }
  }

  // MARK: Words between operands

  private func bindInfix(_ left: Expression, _ function: String, _ right: Expression) throws -> VectorExpression {
    switch function {
    case "in":
      if let rows = try rowMembership(QuantifiedComparison([left], .equal, .any, right)) { return rows }
      let listed = right.listed
      if listed.count == 1, listed[0].isQuery { return try isMember(bind(left), ofQuery: listed[0]) }
      return try isMember(try bindKeepingKind(left), of: try members(ofList: right))
    case "like", "match", "nmatch", "regexp":
      let pattern = try bind(right).constantText("`\(function)` needs a string as its pattern")
      let texts = spelled(try bindKeepingKind(left)).onlyStrings.converted(to: .text, clock)
      return try function == "like" ? .like(texts, pattern) : .matches(texts, pattern, isNegated: function == "nmatch")
    case "contains":
      let member = try bind(right).constantText("`contains` takes the name of a member as text")
      return .hasJSONMember(member, try bind(left).converted(to: .text, clock))
    default: throw KernelError.unsupported("there is no operator `\(function)` for time-series tables")
    }
  }

  private func bindCase(_ cases: CaseExpression) throws -> VectorExpression {
    let subject = try cases.subject.map { try bind($0) }
    let tests = try cases.branches.map { try bind($0.condition) }
    let results =
      try cases.branches.map { try bind($0.value) } + [
        cases.otherwise.map { try bind($0) } ?? .constant(.null, .bigint)
      ]
    try requireNoTicks(between: results.filter { !$0.isNull }.map(\.type))
    let reply = ReplyType(ofChoiceAmong: results)
    let values = SeriesFunctions.unified(worded(results), clock).map { replying($0, as: reply) }
    if try needsGuards(cases) {
      let conditions = try tests.map { test in try subject.map { try comparison(.equal, $0, test) } ?? condition(test) }
      return .guardedChoice(conditions, values)
    }
    guard let subject else { return .choice(tests.map(condition), values) }
    return try .sharing([subject] + tests) { operands in
      .choice(try tests.indices.map { try comparison(.equal, operands[0], operands[$0 + 1]) }, values)
    }
  }

  /// The results among which an expression chooses. Beside strings a truth value is a word, as `cast` gives it.
  private func worded(_ results: [VectorExpression]) -> [VectorExpression] {
    guard !legacy.keepsTruthValuesNumeric, SeriesFunctions.commonType(results).form == .text else {
      return inOneUnit(results)
    }
    return results.map { $0.type == .bool ? SeriesFunctions.cast($0, to: .text, clock) : spelled($0) }
  }

  /// Times of different units as timestamps of the database. Other values stay as they are.
  private func inOneUnit(_ values: [VectorExpression]) -> [VectorExpression] {
    let areTimes = values.allSatisfy { $0.isNull || $0.type.hasDate }
    guard areTimes, !SeriesFunctions.commonType(values).hasDate, !legacy.choosesTimesAsIntegers else { return values }
    return values.map { $0.isNull ? $0 : $0.storable(clock) }
  }

  // MARK: Calls

  private func bindCall(_ name: String, _ written: [Expression]) throws -> VectorExpression {
    if name == "cast" { throw KernelError.arguments("write `cast(x as type)`") }
    var arguments = written
    if name == "rand", written.count < 2 { return try chance(written.first) }
    if let value = try system?.call(name, argumentCount: written.count) {
      return replying(value, as: ReplyType(ofCall: name, []))
    }
    // `position('a' in b)`
    if name == "position", written.count == 1, case .infix(let first, _, let second) = written[0].kind {
      arguments = [first, second]
    }
    if name == "timetruncate", (2...3).contains(written.count), let unit = try? TickSpan(written[1], clock.precision),
      unit.isCalendar
    {
      return try ValueFunction.truncated(
        try bind(written[0]), toMonths: unit, usesZone: try written.dropFirst(2).first.map(bind), clock)
    }
    var bound = try arguments.enumerated().map { index, argument in
      SeriesFunctions.takesUnit(name, at: index) ? try unit(argument) : try bind(argument)
    }
    if let first = ["if": 1, "nvl2": 1, "ifnull": 0, "nvl": 0, "coalesce": 0][name] {
      bound = bound.prefix(first) + worded(Array(bound.dropFirst(first)))
    }
    if name == "least" || name == "greatest" {
      bound = SeriesFunctions.commonType(bound).form == .text ? inOneUnit(bound).map(spelled) : inOneUnit(bound)
    }
    // There is no logarithm to the base 0.
    if name == "log", bound.count == 2, !legacy.acceptsLogarithmBaseZero, bound[1].known?.number ?? 0 == 0 {
      let base = bound[1].converted(to: .double, clock)
      bound[1] = try SeriesFunctions.call("nullif", [base, .constant(.real(0), .double)], clock)
    }
    let result = replying(try callWithFloats(name, bound), as: ReplyType(ofCall: name, bound.map(\.type)))
    if refusesTicks {
      let values = bound.indices.filter { !SeriesFunctions.takesUnit(name, at: $0) && !bound[$0].isNull }
      try requireNoTicks(between: values.map { bound[$0].type } + [result.type])
    }
    return exact(result, of: bound)
  }

  /// `rand()`, `rand(seed)`: a number from 0 to 1 for each row.
  private func chance(_ seed: Expression?) throws -> VectorExpression {
    let seed = try seed.map { try bind($0).converted(to: .bigint, clock).scalar(now: 0).tick }
    guard let random = seed.map({ seed in { SeededRandom(seed: UInt64(bitPattern: seed)) } }) ?? random else {
      throw KernelError.unsupported("`rand()` is not allowed here: give it a seed")
    }
    return VectorExpression(.double) { batch in
      var numbers = random()
      return try FixedVector.ofDoubles((0..<batch.count).map { _ in numbers.nextUnit() })
    }
  }

  /// `1s`, `1d`: a unit of time as the number of its ticks.
  private func unit(_ expression: Expression) throws -> VectorExpression {
    if case .constant(.null) = expression.kind { return .constant(.null, .bigint) }
    return .constant(.integer(try TickSpan.unit(expression, clock.precision)), .bigint)
  }
}

extension Expression {
  /// `10s`, `1h`
  package var isDuration: Bool {
    switch kind {
    case .constant(.duration): true
    case .constant(.number(let literal)): literal.bigint == nil && literal.duration != nil
    default: false
    }
  }

  /// The word that an expression is, quoted or not.
  package var seriesName: Identifier? {
    switch kind {
    case .name(let name) where name.modulePath.isEmpty: Identifier(name.text, span: span)
    case .quotedColumn(let name): Identifier(name, span: span, isQuoted: true)
    case .constant(.string(let literal)) where literal.style == .closedWord || literal.style == .word:
      Identifier(literal.text, span: span, isQuoted: true)
    default: nil
    }
  }

  /// The members of `(a, b)`; a single value is a list of one.
  package var listed: [Expression] {
    switch kind {
    case .tuple(let elements), .vector(let elements): elements.compactMap { $0 }
    case .constants(let constants): constants.map { Expression(.constant($0.inRow), span: span) }
    default: [self]
    }
  }
}

extension NumberLiteral {
  /// The value of an integer that only BIGINT UNSIGNED holds; nil for any other number.
  fileprivate var unsigned: Scalar? { isNegative ? nil : UInt64(written: text).map { Scalar(whole: Int128($0)) } }
}

extension Constant {
  /// In `` `a`b `` each backquote begins a text.
  fileprivate var inRow: Constant {
    guard case .string(var literal) = self, literal.style == .closedWord else { return self }
    literal.style = .word
    return .string(literal)
  }
}

extension Member {
  func identifier(at span: SourceSpan) -> Identifier? {
    switch self {
    case .name(let name): name
    case .string(let text): Identifier(text, span: span, isQuoted: true)
    case .number, .expression: nil
    }
  }
}
