import WeirRuntime
import WeirSyntax
import WeirTables

/// Splits the conditions of `where` into predicates, up to the first condition that looks at other rows.
///
/// Conditions between commas apply one after another, so none moves across that condition. All parts of an `and` see
/// the same rows, so no part of that condition moves either.
package struct SplitConditions {
  package private(set) var predicates: [Predicate] = []
  /// The number of conditions that the predicates replace.
  package private(set) var movedCount = 0
  /// The reason why the next condition stays.
  package private(set) var obstacle: String?

  package init(_ conditions: ConditionTerms, _ frame: Frame) throws {
    guard frame.session.plansQueries else { return }
    while movedCount < conditions.count {
      var found: [Predicate] = []
      for term in try conditions.terms(movedCount, frame.session) {
        guard let predicate = try predicate(term, frame) else { return }
        found.append(predicate)
      }
      predicates += found
      movedCount += 1
    }
  }

  /// Whether a predicate threw. All conditions then have to be applied as they are written.
  var hasFailed: Bool { firstError != nil }
  package var firstError: ScriptError? { predicates.lazy.compactMap(\.failure.error).first }

  private mutating func predicate(_ term: BoundTerm, _ frame: Frame) throws -> Predicate? {
    var correlated: [Int] = []
    let failure = Predicate.Failure()
    try failure.catching(at: term.expression.span, frame) {
      obstacle = try term.obstacle(frame)
      if obstacle == nil { correlated = try term.bound.subqueries.flatMap { try $0.outerColumns(frame) } }
    }
    guard obstacle == nil else { return nil }
    return Predicate(term, role: .filter, firstColumn: 0, correlated: correlated, failure: failure)
  }
}

/// The conjuncts of each condition of a query, bound when they are first needed.
package final class ConditionTerms {
  private let conditions: [Expression]
  private let scope: Scope
  private let columns: QueryColumns
  private var bound: [[BoundTerm]?]

  init(_ conditions: [Expression], _ scope: Scope, _ columns: QueryColumns) {
    self.conditions = conditions
    self.scope = scope
    self.columns = columns
    bound = conditions.map { _ in nil }
  }

  var count: Int { conditions.count }

  func terms(_ index: Int, _ session: SessionContext) throws -> [BoundTerm] {
    if let known = bound[index] { return known }
    let binder = QueryBinder(session: session, scope: scope, columns: columns)
    let terms = try conditions[index].conjuncts.map { try BoundTerm($0, binder) }
    bound[index] = terms
    return terms
  }
}
