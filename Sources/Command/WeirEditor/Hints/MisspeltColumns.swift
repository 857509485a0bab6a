import WeirRuntime
import WeirSyntax
import WeirTables

/// Finds names that resemble a column of a table whose columns the text shows.
///
/// Functions such as `addColumn` change the columns unseen. So a name is reported only if it is close to a column, and
/// if the text neither defines it nor has it in a string.
struct MisspeltColumns {
  let script: ParsedScript
  let names: NameIndex

  private static let joins: Set = ["ej", "sej", "lj", "lsj", "fj", "cj", "aj"]

  func hints() -> [ScriptHint] {
    let nodes = script.nodes
    // The statements and queries with their tables, each before those within it.
    var queries = nodes.queries.map { (span: $0.span, tables: $0.source?.tables ?? []) }
    var candidates: [(name: Identifier, tables: [Expression])] = []
    var defined = Set(ScriptAnalysis.constantNames + names.symbols.values.map(\.name))
    var skipped: Set<SourceSpan> = []
    for statement in nodes.statements {
      switch statement.kind {
      case .update(let update): queries.append((statement.span, update.source?.tables ?? [update.table]))
      case .delete(let delete): queries.append((statement.span, delete.source?.tables ?? [delete.table]))
      case .insert(let insert):
        for target in insert.targets { candidates += target.columns.map { ($0, [target.table]) } }
      case .assignment(let assignment):
        defined.formUnion(assignment.targets.compactMap { columnAccess($0)?.name.text })
      default: continue
      }
    }
    queries.sort { $0.span.start < $1.span.start }
    // For each query, the index of the outermost one around it.
    var roots: [Int] = []
    for (index, query) in queries.enumerated() {
      roots.append(roots.last.flatMap { query.span.start < queries[$0].span.end ? $0 : nil } ?? index)
    }
    /// The queries that begin before a span, from the last outermost one on.
    func nest(before span: SourceSpan) -> ArraySlice<(span: SourceSpan, tables: [Expression])> {
      let end = queries.partitionPoint { $0.span.start <= span.start }
      return end == 0 ? [] : queries[roots[end - 1]..<end]
    }
    func tables(around span: SourceSpan) -> [Expression] {
      nest(before: span).last { span.end <= $0.span.end }?.tables ?? []
    }
    for expression in nodes.expressions {
      switch expression.kind {
      case .call(let callee, _), .partial(let callee, _), .prefix(let callee, _), .infix(_, let callee, _):
        skipped.insert(callee.span)
      case .member, .index:
        guard let (name, table) = columnAccess(expression), names.symbols[name.span.start] == nil else { continue }
        skipped.insert(table.span)
        // A name before the dot that is no variable is the alias of a table.
        let isAlias = table.simpleName != nil && names.symbols[table.span.start] == nil
        candidates.append((name, isAlias ? tables(around: table.span) : [table]))
      case .name(let name) where name.modulePath.isEmpty:
        let token = script.tokens[script.ends(of: expression).first]
        guard names.symbols[token.start] == nil, !skipped.contains(expression.span) else { continue }
        let span = SourceSpan(start: token.start, end: token.end, file: expression.span.file)
        candidates.append((Identifier(name.text, span: span), tables(around: span)))
      default: continue
      }
    }
    let known = Set(defined.map { $0.lowercased() })
    return candidates.compactMap { name, tables in
      let word = name.text.lowercased()
      let isQuotedElsewhere = names.quoted[word]?.contains { $0 + 1 != name.span.start } == true
      guard !word.hasPrefix("_"), !known.contains(word), !isQuotedElsewhere, !tables.isEmpty else { return nil }
      // In `t = select a from t`, the query does not read its own result.
      let outermost = nest(before: name.span).first { name.span.start < $0.span.end }?.span ?? name.span
      guard let columns = columns(of: tables, at: outermost.start), columns.named(name.text) == nil,
        let meant = NameIndex.nearest(to: name.text, among: columns.map(\.name)),
        !isDefinedInOtherBlock(columns, than: name.span)
      else { return nil }
      let owner = tables.count == 1 ? tables[0].simpleName.map { "`\($0)` has" } : nil
      return ScriptHint(
        rule: .unknownColumn, text: "\(owner ?? "these tables have") no column `\(name.text)`", span: name.span,
        suggestion: meant)
    }
  }

  /// Whether a block that may not have run before a use, such as the other branch of an `if`, defines a column.
  private func isDefinedInOtherBlock(_ columns: [ScriptSymbol], than use: SourceSpan) -> Bool {
    script.nodes.blocks.contains { block in
      guard let first = block.first, let last = block.last else { return false }
      let offsets = first.span.start..<last.span.end
      return !offsets.contains(use.start) && columns.contains { offsets.contains($0.span.start) }
    }
  }

  /// The parts of `t.price` and `t["price"]`.
  private func columnAccess(_ expression: Expression) -> (name: Identifier, table: Expression)? {
    switch expression.kind {
    case .member(let table, .name(let name)) where !name.isQuoted: return (name, table)
    case .index(let table, let indices):
      guard let index = indices.first ?? nil, case .constant(.string(let literal)) = index.kind else { return nil }
      let start = Int(index.span.start) + 1
      guard script.source.bytes[start...].starts(with: literal.text.utf8) else { return nil }
      return (
        Identifier(literal.text, span: SourceSpan(start..<start + literal.text.utf8.count, file: index.span.file)),
        table
      )
    default: return nil
    }
  }

  /// Nil unless the columns of all tables are known.
  private func columns(of tables: [Expression], at offset: UInt32) -> [ScriptSymbol]? {
    var all: [ScriptSymbol] = []
    for table in tables {
      var own: [ScriptSymbol]?
      switch table.kind {
      case .name: own = names.symbols[table.span.start]?.members(at: offset)
      case .member(_, .name(let name)): own = names.symbols[name.span.start]?.members(at: offset)
      case .call(let callee, let arguments) where callee.simpleName.map(Self.joins.contains) == true:
        own = columns(of: arguments.prefix(2).compactMap(\.value), at: offset)
      default: break
      }
      // Columns that are defined further down belong to a later value of the variable.
      guard let own, let first = own.first, first.kind == .column, first.span.start < offset else { return nil }
      all += own
    }
    return all
  }
}
