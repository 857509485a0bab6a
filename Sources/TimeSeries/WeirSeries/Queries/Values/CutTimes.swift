import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Records the times that a statement cuts to its precision before their column sees them.
///
/// Only the binder knows what a name means, so it records each cut at the source location of its expression. The
/// statement then asks for the cuts that reach its stored values:
///
///     let rows = try CutTimes.ofTask.withValue(cuts) { try run(query) }
///     try cuts.report(storedBy: query)
final class CutTimes: @unchecked Sendable {
  // Unchecked: only the task of the statement uses it.
  static let ofTask: TaskLocal<CutTimes> = TaskLocal()

  /// These functions ask for a coarser time.
  private static let roundings: Set<String> = ["timetruncate", "timestamp", "datetime", "datehour", "date", "bar"]

  /// The innermost expression that is being bound or computed.
  private var current: SourceSpan?
  private var examples: [SourceSpan: String] = [:]
  /// The expressions whose values are no times, such as comparisons.
  private var untimed: Set<SourceSpan> = []

  // MARK: Recording

  /// Binds an expression, and records the cuts meanwhile as its own.
  @inline(never)
  func binding(_ span: SourceSpan, _ bind: () throws -> VectorExpression) throws -> VectorExpression {
    let outer: SourceSpan? = exchange(&current, with: span)
    defer { current = outer }
    let bound: VectorExpression = try bind()
    if !bound.type.hasDate { untimed.insert(span) }
    return bound
  }

  /// Wraps a call or a conversion that is being bound, whose values are cut only when it runs.
  static func watching(_ call: VectorExpression) -> VectorExpression {
    guard call.type.form == .time, let span = ofTask.value?.current else { return call }
    return VectorExpression(call.type, isConstant: call.isConstant) { [values = call.values] batch in
      guard let cuts = ofTask.value else { return try values(batch) }
      let outer: SourceSpan? = exchange(&cuts.current, with: span)
      defer { cuts.current = outer }
      return try values(batch)
    }
  }

  func note(_ example: String) {
    if let current, examples[current] == nil { examples[current] = example }
  }

  func note(_ values: Vector, cutTo precision: TimePrecision) {
    let step: Int64 = precision.nanosecondsPerTick
    guard values.type == .nanotimestamp, !values.storage.isNested, step > 1 else { return }
    let row: Int? = (0..<values.count).first { !values.isNull(at: $0) && values.integer(at: $0) % step != 0 }
    if let row { note(values.text(at: row)) }
  }

  // MARK: Reporting

  /// The first cut time that the value of an expression may come from.
  func example(storedBy expression: Expression) -> String? {
    examples.isEmpty ? nil : origins(of: expression).lazy.compactMap { self.examples[$0.span] }.first
  }

  func report(storedBy query: SelectStatement) throws {
    guard !examples.isEmpty else { return }
    let cut: [String] = origins(of: query, columns: nil).compactMap { examples.removeValue(forKey: $0.span) }
    guard !cut.isEmpty else { return }
    try Loss(
      .lostTime, count: cut.count, target: "the precision of the query", example: cut[0],
      hint: "remove those digits, or select the time as a string if the target has a finer `precision`"
    ).report()
  }

  /// The parts of an expression whose times may become its value.
  @inline(never)
  private func origins(of expression: Expression) -> [Expression] {
    var found: [Expression] = []
    expression.forEachPart { [self] (part: Expression) -> Bool in
      let name: String = part.call?.name ?? ""
      guard !untimed.contains(part.span), !Self.roundings.contains(name) else { return false }
      found.append(part)
      let results: [Expression?]
      switch part.kind {
      case .select(let query):
        found += origins(of: query, columns: nil)
        return false
      case .caseWhen(let cases): results = cases.branches.map { $0.value } + [cases.otherwise]
      case .call(_, let arguments) where name == "nullif": results = [arguments.first?.value]
      case .over(let function, _): results = [function]
      default: return true
      }
      for case let result? in results { found += origins(of: result) }
      return false
    }
    return found
  }

  /// - Parameter columns: the lowercase names of the result columns that are stored; nil for all.
  @inline(never)
  private func origins(of query: SelectStatement, columns: Set<String>?, as first: [SelectItem]? = nil) -> [Expression]
  {
    var found: [Expression] = []
    // The first query of a union names the columns.
    let naming: [SelectItem] = first ?? query.items
    for (index, item) in query.items.enumerated() {
      let name: Identifier? = index < naming.count ? naming[index].aliases.first ?? naming[index].columnName : nil
      if let name, columns?.contains(name.text.lowercased()) == false { continue }
      found += origins(of: item.expression)
    }
    var read: Set<String>? = []
    for part in found {
      switch part.kind {
      case .star, .starOf: read = columns.flatMap { read?.union($0) }
      default: if let name = SelectItem(expression: part).columnName { read?.insert(name.text.lowercased()) }
      }
    }
    if let source = query.source { found += origins(of: source, columns: read) }
    for value in query.fill?.values ?? [] { found += origins(of: value) }
    for operation in query.setOperations where operation.kind == .union {
      found += origins(of: operation.query, columns: columns, as: naming)
    }
    return found
  }

  @inline(never)
  private func origins(of source: TableSource, columns: Set<String>?) -> [Expression] {
    switch source.kind {
    case .table(let table):
      guard case .select(let query) = table.kind else { return [] }
      return origins(of: query, columns: columns)
    case .product(let left, let right), .join(_, let left, let right, _, _):
      return origins(of: left, columns: columns) + origins(of: right, columns: columns)
    }
  }
}
