import WeirRuntime
import WeirSyntax
import WeirTables

extension ExpressionBinder {
  /// Whether a `case` calls a function with `HostTraits.perRow`, and no script code that may need the other rows.
  func needsGuards(_ cases: CaseExpression) throws -> Bool {
    guard let caller, caller.hasCalls else { return false }
    let session: SessionContext = try caller.session
    let names: [String] = Expression(.caseWhen(cases), span: .none).calledNames
    return names.contains(where: session.isPerRowFunction)
      && names.allSatisfy { name in
        QueryClauses.isKnown(name.lowercased()) || ExpressionBinder.words.contains(name.lowercased())
          || session.isPerRowFunction(name) || session.catalog.function(name)?.declaration.rowArguments(of: 1) != nil
      }
  }
}

extension VectorExpression {
  /// `choice` that computes each condition and result only for the rows that reach it.
  static func guardedChoice(_ conditions: [VectorExpression], _ results: [VectorExpression]) -> VectorExpression {
    VectorExpression(results[0].type, of: conditions + results) { batch in
      func computed(_ expression: VectorExpression, for rows: [Int]) throws -> VectorExpression {
        guard !rows.isEmpty else { return .constant(.null, expression.type) }
        let values: Vector = try expression.values(of: rows, in: batch)
        return VectorExpression(expression.type) { _ in values }
      }
      var open = Array(0..<batch.count)
      var tests: [VectorExpression] = []
      var values: [VectorExpression] = []
      for (condition, result) in zip(conditions, results) {
        let test: VectorExpression = try computed(condition, for: open)
        let flags: Vector = try test.flags(batch)
        func holds(_ row: Int) -> Bool { flags.pointer(Int8.self)[row] == 1 }
        tests.append(test)
        values.append(try computed(result, for: open.filter(holds)))
        open.removeAll(where: holds)
      }
      return try choice(tests, values + [try computed(results[conditions.count], for: open)]).values(batch)
    }
  }
}
