import WeirAnalytics
import WeirRuntime
import WeirSyntax
import WeirTables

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

  /// A `Value` without references, so that a list of them costs nothing to copy and to release.
  struct Literal {
    enum Kind: UInt8 { case null, integer, real, text, now, expression }

    /// The integer, the bits of the real, or the length of the string.
    var bits: Int64 = 0
    /// The offset in `bytes` of a string's first letter, and of any other scanned value.
    var offset: UInt32 = 0
    let kind: Kind

    var real: Double { Double(bitPattern: UInt64(bitPattern: bits)) }

    func text(in bytes: TextBytes) -> TextBytes { TextBytes(rebasing: bytes[Int(offset)..<Int(offset) + Int(bits)]) }

    /// - Parameter bytes: those of the `InsertValues`.
    func value(in bytes: TextBytes) -> Value {
      switch kind {
      case .null: .literal(.null)
      case .integer: .literal(.integer(bits))
      case .real: .literal(.real(real))
      case .text: .literal(.text(text(in: bytes).string))
      case .now: .now
      case .expression: .expression
      }
    }

    static func real(_ number: Double, at offset: UInt32 = 0) -> Literal {
      Literal(bits: Int64(bitPattern: number.bitPattern), offset: offset, kind: .real)
    }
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
  var literals: [Literal] = []
  /// The text of a scanned statement, or the strings of a parsed one.
  var bytes: [UInt8] = []
  /// The index of each row's first value, and then the number of all values.
  var rowStarts = [0]
  /// Returns the value at an index as it was written; nil for one that was left out.
  var expression: (Int) -> Expression? = { _ in nil }
  /// Nil for a scanned statement, which has neither files nor options.
  private(set) var statement: InsertStatement?
  /// Whether no value can call script code or read a table.
  private(set) var areConstant = true

  /// The cells that take the place of `literals`.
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
    guard let file else { return bytes.withUnsafeBufferPointer { literals[index].value(in: $0) } }
    guard let cell = file.text(at: index), let text = takesMarks ? ValueRecords.value(of: cell) : cell else {
      return .literal(.null)
    }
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
    literals.reserveCapacity(expressions.count)
    for expression in expressions { literals.append(Self.literal(of: expression, strings: &bytes)) }
    areConstant = !literals.contains { $0.kind == .expression }
    expression = { [expressions] in expressions[$0] }
  }

  /// - Parameter strings: gets the bytes of a string.
  private static func literal(of expression: Expression?, strings: inout [UInt8]) -> Literal {
    switch expression?.kind {
    case .constant(.null): return Literal(kind: .null)
    case .constant(.bool(let truth)): return Literal(bits: truth ? 1 : 0, kind: .integer)
    case .constant(.string(let literal)) where literal.style == .single || literal.style == .double:
      guard let offset = UInt32(exactly: strings.count) else { return Literal(kind: .expression) }
      literal.text.withBytes { strings.append(contentsOf: $0) }
      return Literal(bits: Int64(strings.count) - Int64(offset), offset: offset, kind: .text)
    // A letter at the end is the suffix of a type, or a unit of time.
    case .constant(.number(let literal)) where literal.text.utf8.last ?? .max <= UInt8(ascii: "9"):
      switch literal.value {
      case .int(let number?): return Literal(bits: Int64(number), kind: .integer)
      case .long(let number?): return Literal(bits: number, kind: .integer)
      case .double(let number?): return .real(number)
      default: return Literal(kind: .expression)
      }
    case .name(let name) where name == Name("now"): return Literal(kind: .now)
    default: return Literal(kind: .expression)
    }
  }
}
