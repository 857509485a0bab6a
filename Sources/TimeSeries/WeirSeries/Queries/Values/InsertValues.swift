import WeirAnalytics
import WeirRuntime
import WeirSyntax

/// The tables and values of an `insert` in flat lists, with its literals decoded. Making it needs no lock.
///
/// It comes from a syntax tree, from the bytes of a statement that has only literals (`InsertScanner`), or from a file.
struct InsertValues {
  enum Value {
    /// A truth value is an integer here.
    case literal(Scalar)
    case now
    /// A value that has to be bound.
    case expression
  }

  struct Target {
    /// Nil for an expression that names no table.
    let name: QualifiedName?
    let span: SourceSpan
    let subtable: SubtableClause?
    let columns: [Identifier]
    /// Indices of rows; nil where a file or a query gives them.
    let rows: Range<Int>?
  }

  var targets: [Target] = []
  var values: [Value] = []
  /// The index of each row's first value, and then the number of all values.
  var rowStarts = [0]
  /// Returns the value at an index as it was written; nil for one that was left out.
  var expression: (Int) -> Expression? = { _ in nil }
  /// Nil for a scanned statement, which has neither files nor options.
  private(set) var statement: InsertStatement?
  /// Whether no value can call script code or read a table.
  private(set) var areConstant = true

  /// The cells that take the place of `values`.
  private(set) var file: ValueRecords?

  var rowCount: Int { rowStarts.count - 1 }

  init() {}

  /// Some records of a file as the rows of one table.
  init(_ rows: Range<Int>, of file: ValueFile, into target: InsertStatement.Target) {
    targets = [
      Target(
        name: target.table.tableName, span: target.table.span, subtable: target.subtable, columns: target.columns,
        rows: rows)
    ]
    self.file = file.contents
    rowStarts = file.contents.starts
    expression = file.expression
  }

  /// - Parameter takesMarks: whether a cell such as `NA` in a file is null.
  func value(at index: Int, takesMarks: Bool) -> Value {
    guard let file else { return values[index] }
    guard let text = file.text(at: index), !takesMarks || !ValueRecords.isMissing(text) else { return .literal(.null) }
    return .literal(.text(text))
  }

  init(_ statement: InsertStatement) {
    self.statement = statement
    var expressions: [Expression?] = []
    targets.reserveCapacity(statement.targets.count)
    for index in statement.targets.indices {
      var rows: Range<Int>?
      if case .values(let groups) = statement.targets[index].rows {
        rows = rowCount..<rowCount + groups.count
        for group in groups {
          expressions += group
          rowStarts.append(expressions.count)
        }
      }
      let table = statement.targets[index].table
      targets.append(
        Target(
          name: table.tableName, span: table.span, subtable: statement.targets[index].subtable,
          columns: statement.targets[index].columns, rows: rows))
    }
    values = expressions.map(Self.value)
    areConstant = !values.contains { if case .expression = $0 { true } else { false } }
    expression = { [expressions] in expressions[$0] }
  }

  private static func value(of expression: Expression?) -> Value {
    switch expression?.kind {
    case .constant(.null): return .literal(.null)
    case .constant(.bool(let truth)): return .literal(.integer(truth ? 1 : 0))
    case .constant(.string(let literal)) where literal.style == .single || literal.style == .double:
      return .literal(.text(literal.text))
    // A letter at the end is the suffix of a type, or a unit of time.
    case .constant(.number(let literal)) where literal.text.utf8.last ?? .max <= UInt8(ascii: "9"):
      switch literal.value {
      case .int(let number?): return .literal(.integer(Int64(number)))
      case .long(let number?): return .literal(.integer(number))
      case .double(let number?): return .literal(.real(number))
      default: return .expression
      }
    case .name(let name) where name == Name("now"): return .now
    default: return .expression
    }
  }
}
