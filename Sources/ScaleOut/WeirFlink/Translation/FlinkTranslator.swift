import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Translates the expressions of one plan, and collects the columns and aggregates that they need.
///
/// A job has two views. The first has a column for each key and each argument of an aggregate, the second one for each
/// key and each aggregate. The items of the result are computed from the second.
final class FlinkTranslator {
  enum Level {
    case rows, groups
    /// `having` and `order by`, which also see the columns of the result.
    case results
    /// The operands of a refused expression, which are visited only for further refusals.
    case refused
  }

  let plan: AggregationPlan
  let refusals: FlinkRefusals
  /// The columns of the input, quoted; after them that of the time attribute.
  let columnNames: [String]
  /// Whether rows are reduced. A stream without a window has one result for each row.
  let hasGroups: Bool
  private(set) var usedColumns: Set<Int> = []
  private(set) var keys: [FlinkTerm] = []
  private(set) var values: [String] = []
  private(set) var aggregates: [String] = []
  var items: [(name: String, term: FlinkTerm)] = []
  /// Whether integer arithmetic takes its short forms, which may differ from Weir at the ends of the types.
  private(set) var usesShortForms = false

  /// The limit of one expression in bytes. Rules for nulls repeat their operands, so nested ones grow exponentially.
  private static let termBytesMax = 1 << 18

  /// Whether the rules are those of the script language, and not of time-series tables.
  var isScript: Bool { plan.series == nil }

  init(_ plan: AggregationPlan, hasGroups: Bool, _ refusals: FlinkRefusals) {
    (self.plan, self.hasGroups, self.refusals) = (plan, hasGroups, refusals)
    columnNames = FlinkSQL.columnNames(plan.shape.names + ["rowtime", "filler"])
    keys = plan.keys.map { term($0, .rows) }
  }

  func term(_ expression: Expression, _ level: Level) -> FlinkTerm {
    do {
      try NestingLimit.checkStack()
      let before = (values, aggregates)
      var term = try resolved(expression, level)
      if term.sql.utf8.count > Self.termBytesMax, !usesShortForms {
        (values, aggregates) = before
        term = try shortened(expression, level)
      }
      guard term.sql.utf8.count <= Self.termBytesMax else { throw KernelError.unsupported("an expression this long") }
      return term
    } catch {
      refusals.add(error, at: expression.span)
      return .refused
    }
  }

  private func shortened(_ expression: Expression, _ level: Level) throws -> FlinkTerm {
    usesShortForms = true
    defer { usesShortForms = false }
    refusals.note("an expression is too long for exact SQL: results may differ where integers overflow")
    return try resolved(expression, level)
  }

  func condition(_ expression: Expression, _ level: Level) -> FlinkTerm {
    do { return try truth(term(expression, level)) } catch {
      refusals.add(error, at: expression.span)
      return .refused
    }
  }

  func column(_ index: Int) throws -> FlinkTerm {
    let column = plan.shape.columns[index]
    // The table as a whole is refused for these.
    guard column.type != .any, column.storage != .array else { return .refused }
    try require(column.type, "the column `\(plan.shape.names[index])`")
    usedColumns.insert(index)
    return FlinkTerm(sql: columnNames[index], type: column.type)
  }

  func literal(_ literal: AggregationPlan.Literal) throws -> FlinkTerm {
    if literal.type != .void { try require(literal.type, "a constant") }
    return FlinkTerm(literal)
  }

  /// - Throws: `.unsupported` for a type that Flink's jobs do not compute with.
  func require(_ type: ElementType, _ subject: String) throws {
    guard FlinkSQL.type(type) == nil else { return }
    let isFine = type == .nanotime || type == .nanotimestamp
    throw KernelError.unsupported("\(subject) \(isFine ? "with times finer than ms" : "of the type \(type.name)")")
  }

  private func resolved(_ expression: Expression, _ level: Level) throws -> FlinkTerm {
    if level == .results, let item = item(named: expression) { return item }
    if level != .rows, operatesOnResults(expression) { return try operation(expression, level) }
    switch try plan.meaning(expression, level == .groups || level == .results) {
    case .column(let index): return try level == .rows || level == .refused ? column(index) : groupColumn(index)
    case .key(let index):
      return keys[index].isRefused ? .refused : FlinkTerm(sql: "key\(index + 1)", type: keys[index].type)
    case .constant(let value): return level == .refused ? .refused : try literal(value)
    case .windowStart: return FlinkTerm(sql: "start_ms", type: .timestamp, isNullable: false)
    case .windowEnd: return FlinkTerm(sql: "end_ms", type: .timestamp, isNullable: false)
    case .windowDuration: return FlinkTerm(sql: "(end_ms - start_ms)", type: .long, isNullable: false)
    case .call(let name, let arguments): return try call(name, arguments, level, at: expression.span)
    case .operation: return try operation(expression, level)
    }
  }

  /// Whether an operator has an alias among its operands, which the binder of rows would take for a variable.
  private func operatesOnResults(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .unary, .binary, .tuple:
      var collector = NameCollector()
      collector.visit(expression)
      let aliases = Set(plan.items.map { $0.name.lowercased() }).subtracting(plan.shape.names.map { $0.lowercased() })
      return collector.names.contains { aliases.contains($0.lowercased()) } && !isKey(expression)
    default: return false
    }
  }

  private func isKey(_ expression: Expression) -> Bool {
    plan.keys.contains { $0.metacodeText == expression.metacodeText }
  }

  private func item(named expression: Expression) -> FlinkTerm? {
    guard let name = expression.word?.text else { return nil }
    if let item = items.first(where: { $0.name == name }) { return item.term }
    return plan.shape.names.contains(name) ? nil : items.first { $0.name.lowercased() == name.lowercased() }?.term
  }

  /// A column outside of aggregates. Only a tag of the one table of a partition has a single value.
  private func groupColumn(_ index: Int) throws -> FlinkTerm {
    var term = try column(index)
    guard hasGroups else { return value(term) }
    guard let series = plan.series, series.tagColumns.contains(index),
      series.tableName != nil || keys.contains(where: { $0.sql == columnNames[series.tagColumns.upperBound - 1] })
    else { throw KernelError.unsupported("the column `\(plan.shape.names[index])` outside of an aggregate") }
    term.sql = aggregate("MIN(\(value(term).sql))")
    return term
  }

  // MARK: Calls

  private func call(_ name: String, _ arguments: [Expression], _ level: Level, at span: SourceSpan) throws -> FlinkTerm
  {
    // Queries call functions in any case. The script language has no `spread`, and lets a script define `stddev`.
    let word = name.lowercased()
    let isOwn = isScript && (word == "spread" || refusals.scriptFunctions.contains(word))
    switch (isOwn ? "" : word, arguments.count) {
    case ("in", 2): return try membership(term(arguments[0], level), arguments[1])
    case ("notin", 2): return try negation(membership(term(arguments[0], level), arguments[1]))
    case ("not", 1): return try negation(term(arguments[0], level))
    case ("isnull", 1), ("isvalid", 1): return nullTest(term(arguments[0], level), isNegated: word == "isvalid")
    case ("between", 2):
      guard let bounds = try plan.members(arguments[1])?.map(literal), bounds.count == 2 else { break }
      return try range(term(arguments[0], level), bounds[0], bounds[1])
    case ("count", 1), ("sum", 1), ("avg", 1), ("min", 1), ("max", 1), ("spread", 1), ("std", 1), ("stddev", 1),
      ("wavg", 2):
      guard level != .rows else { throw KernelError.unsupported("`\(name)` over single rows") }
      return try aggregate(word, arguments)
    default: break
    }
    refusals.add(function: name, at: span)
    for argument in arguments where !argument.isStarItem { _ = term(argument, .refused) }
    return .refused
  }

  private func aggregate(_ name: String, _ arguments: [Expression]) throws -> FlinkTerm {
    let countType: ElementType = isScript ? .int : .long
    if arguments[0].isStarItem {
      return FlinkTerm(sql: "row_count", type: .long, isNullable: false).cast(to: countType)
    }
    let operands = arguments.map { term($0, .rows) }
    if operands.contains(where: \.isRefused) { return .refused }
    // The script language takes a constant as one value, not as one for each row.
    guard !isScript || operands.allSatisfy({ $0.constant == nil }) else {
      throw KernelError.unsupported("`\(name)` of a constant")
    }
    let input = value(operands[0])
    func apply(_ function: String, as type: ElementType) -> FlinkTerm {
      FlinkTerm(sql: aggregate("\(function)(\(input.cast(to: type).sql))"), type: type)
    }
    switch name {
    case "count":
      return FlinkTerm(sql: aggregate("COUNT(\(input.sql))"), type: .long, isNullable: false).cast(to: countType)
    case "min", "max": return apply(name.uppercased(), as: input.type)
    case "spread" where input.isNumber || input.type == .timestamp:
      let (greatest, least) = (apply("MAX", as: input.type), apply("MIN", as: input.type))
      return FlinkTerm(sql: "(\(greatest.cast(to: .double).sql) - \(least.cast(to: .double).sql))", type: .double)
    case _ where !operands.allSatisfy(\.isNumber): throw KernelError.unsupported("`\(name)` of \(input.type.name)")
    // Flink gives these aggregates the type of their argument, so `AVG` of 1 and 2 would be 1.
    case "sum": return apply("SUM", as: input.type.isFloating ? .double : .long)
    case "avg": return apply("AVG", as: .double)
    case "wavg": return weightedAverage(input, value(operands[1]))
    default: return apply(isScript ? "STDDEV_SAMP" : "STDDEV_POP", as: .double)
    }
  }

  private func weightedAverage(_ input: FlinkTerm, _ weights: FlinkTerm) -> FlinkTerm {
    let (number, weight) = (input.cast(to: .double).sql, weights.cast(to: .double).sql)
    let total = aggregate("SUM(CASE WHEN \(input.sql) IS NOT NULL THEN \(weight) END)")
    return FlinkTerm(sql: "(\(aggregate("SUM(\(number) * \(weight))")) / NULLIF(\(total), 0E0))", type: .double)
  }

  /// Adds a column to the view of the rows.
  func value(_ term: FlinkTerm) -> FlinkTerm {
    if !values.contains(term.sql) { values.append(term.sql) }
    return FlinkTerm(sql: "value\((values.firstIndex(of: term.sql) ?? 0) + 1)", type: term.type)
  }

  /// Adds a column to the view of the groups, and returns its name.
  func aggregate(_ sql: String) -> String {
    if !aggregates.contains(sql) { aggregates.append(sql) }
    return "aggregate\((aggregates.firstIndex(of: sql) ?? 0) + 1)"
  }
}

extension Expression {
  var metacodeText: String { CodeObject(.expression(self)).plainText }
  var isStarItem: Bool { if case .star = kind { true } else { false } }

  /// The name that an expression is, quoted or not.
  var word: Identifier? {
    switch kind {
    case .name(let name): Identifier(name.text, span: span)
    case .quotedColumn(let name): Identifier(name, span: span, isQuoted: true)
    case .constant(.string(let literal)) where literal.style == .closedWord:
      Identifier(literal.text, span: span, isQuoted: true)
    default: nil
    }
  }

  /// The number by which `order by` and `partition by` name an item, from 1.
  var position: Int? {
    guard case .constant(.number(let literal)) = kind else { return nil }
    return Int(literal.text)
  }
}
