import WeirSyntax
import WeirTables

/// The parameters in the keys of `group by`. An item is recognised as a key by its text, and each `?` has a name of its
/// own. So a parameter of an item takes the name of a key's parameter with the same value:
///
///     select bar(ts, ?), sum(v) from t group by bar(ts, ?)
struct KeyParameters {
  /// The indices of a parameter in an item, and of one in a key of the same query.
  private var pairs: [(item: Int, key: Int)] = []
  private let variables: [String]

  /// - Parameter words: all words of the statements.
  init(_ statements: [Statement], variables: [String], words: Set<String>) {
    self.variables = variables
    guard variables.count > 1, !words.isDisjoint(with: ["by", "BY", "By", "bY"]) else { return }
    var collector = NameCollector()
    for statement in statements { collector.visit(statement) }
    func indices(_ expressions: [Expression]) -> [Int] {
      var names = NameCollector()
      for expression in expressions { names.visit(expression) }
      return variables.indices.filter { names.names.contains(variables[$0]) }
    }
    for query in collector.subqueries.flatMap({ [$0] + $0.setOperations.map(\.query) }) {
      let keys = indices((query.grouping.flatMap(\.keys) + query.partition).map(\.expression))
      guard !keys.isEmpty else { continue }
      let others = query.items.map(\.expression) + query.order.map(\.expression) + [query.having].compactMap { $0 }
      for item in Set(indices(others) + keys).sorted() {
        for key in keys where key < item || !keys.contains(item) { pairs.append((item, key)) }
      }
    }
  }

  /// For each parameter that equals one in a key, the name of that one.
  func replacements(where areEqual: (Int, Int) -> Bool) -> [String: String] {
    var names: [String: String] = [:]
    for (item, key) in pairs where names[variables[item]] == nil && areEqual(item, key) {
      names[variables[item]] = variables[key]
    }
    return names
  }

  /// The statements with some parameters replaced in their queries.
  static func replacing(_ names: [String: String], in statements: [Statement]) throws -> [Statement] {
    guard !names.isEmpty else { return statements }
    let rewriter = TreeRewriter { part in
      part.parameterName.flatMap { names[$0] }.map { Expression(.name(Name($0)), span: part.span) }
    }
    return try statements.map { written in
      var statement = written
      switch written.kind {
      case .expression, .assignment, .insert, .update, .delete: statement.kind = try rewriter.rewrite(written).kind
      // The statements within a block would lose their other readings.
      default: break
      }
      return statement
    }
  }
}
