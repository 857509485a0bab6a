import WeirRuntime
import WeirSyntax

// Forms of the syntax tree that both the binder and the portability rules look for.

extension Expression {
  package var isWildcard: Bool {
    switch kind {
    case .star, .starOf: true
    default: false
    }
  }

  /// `a` or `t.a`
  package var columnReference: (table: String?, name: String)? {
    guard case .member(let table, let member) = kind else { return seriesName.map { (nil, $0.seriesText) } }
    guard let table = table.tableName?.last, let name = member.identifier(at: span) else { return nil }
    return (table.text.lowercased(), name.seriesText)
  }
}

extension TableSource {
  package var expression: Expression? { if case .table(let expression) = kind { expression } else { nil } }

  package var isInnerJoinOfTables: Bool {
    switch kind {
    case .join(.inner, let left, let right, _, _), .product(let left, let right):
      [left, right].allSatisfy { $0.expression?.tableName != nil }
    default: false
    }
  }
}

extension AlterTableStatement {
  package var tagSettings: [UpdateStatement.Setting] {
    changes.flatMap { if case .setTags(let settings) = $0 { settings } else { [UpdateStatement.Setting]() } }
  }
}
