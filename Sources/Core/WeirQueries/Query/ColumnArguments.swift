import WeirRuntime
import WeirSyntax
import WeirTables

/// The names that an `update` or `delete` passes to functions. A function can print or keep the column that it gets, so
/// such a statement needs the right to read its table.
struct ColumnArguments {
  /// In small letters.
  private var names: Set<String> = []
  /// Whether a function may get columns that the text does not name.
  private var hasUnnamed = false

  /// - Throws: `<NoPrivilege>` if a function gets a column of a table that the user may not read.
  static func requireRead(
    of table: borrowing Cell, for statement: @autoclosure () -> Statement.Kind, _ scope: Scope,
    _ session: SessionContext
  ) throws {
    guard AccessGate.isActive, session.site.users.isLimited(session.principal.identity),
      let shape = try table.rowTarget?.columnShape()
    else { return }
    let arguments = ColumnArguments(Statement(statement()), scope, Lowerer(session: session, module: scope.module))
    guard arguments.hasUnnamed || shape.names.contains(where: arguments.contains) else { return }
    try table.tablesInMemory.first?.requireRightToRead()
    _ = try table.segmentedTable?.partitions()
  }

  private init(_ statement: Statement, _ scope: Scope, _ lowerer: Lowerer) {
    // These operators are functions, which a variable or a function of the script can hide.
    let operators: [String?] = ["in", "like", "between"].filter {
      !lowerer.isVariable($0, scope) && lowerer.function(named: $0) is BuiltinFunction
    }
    statement.forEachPart { part in
      switch part.kind {
      case .infix(_, let function, _) where operators.contains(function.plainName): return true
      case .infix, .prefix, .call, .methodCall, .partial, .methodPartial, .computedMethodCall, .index, .cast,
        .binary(.at, _, _), .macroColumn:
        add(call: part)
        return false
      default: return true
      }
    }
  }

  private mutating func add(call: Expression) {
    var words = NameCollector()
    words.visit(call)
    let functions: Set<String> = words.calledNames.subtracting(words.operandNames)
    for name in words.allNames.subtracting(functions).union(words.members.map(\.column)) {
      names.insert(name.lowercased())
    }
    call.forEachPart { part in
      switch part.kind {
      case .macroColumn, .columnRange, .star, .starOf: hasUnnamed = true
      default: break
      }
      return true
    }
  }

  /// A join gives a column the name of its table as a prefix.
  private func contains(_ column: String) -> Bool {
    let column: String = column.lowercased()
    return names.contains { $0 == column || $0.hasSuffix("_" + column) }
  }
}
