import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax

/// A CSV file of rows for `insert into t file 'x.csv'`; see `ValueRecords`.
struct ValueFile {
  private let path: String
  private let span: SourceSpan
  private let contents: ValueRecords
  private let session: SessionContext

  /// - Throws: `.io` when the file cannot be read.
  init(_ name: Expression, _ session: SessionContext) throws {
    guard case .constant(.string(let literal)) = name.kind else {
      throw ScriptError(.type, "a file has its name in quotes", at: name.span)
    }
    (path, span, self.session) = (literal.text, name.span, session)
    do {
      let input = try TextInput(try session.host.disk.map(literal.text), path: literal.text)
      contents = try ValueRecords(input)
      session.site.notifyOnce(input.notices(advice: "if that is wrong, save it as UTF-8") + contents.notices)
    } catch { throw ScriptError(error, at: name.span) }
  }

  /// Converts the rows. A header that names columns of the target gives their order.
  /// - Parameter convert: gets values as a statement would have them, and changes nothing.
  /// - Throws: the error of `convert`, with the line of the first row that causes it.
  func read<Value>(
    into target: InsertStatement.Target, _ convert: ([[Expression?]], InsertStatement.Target) throws -> Value
  ) throws -> Value {
    // Errors of the statement itself belong to no line.
    _ = try convert([], target)
    let target = ordered(target) { (try? convert([], $0)) != nil }
    let rows = try contents.records.map { record -> [Expression?] in
      try Interruption.check()
      return record.cells.map { cell in
        Expression(.constant(cell.map { .string(StringLiteral($0, style: .single)) } ?? .null), span: span)
      }
    }
    do { return try convert(rows, target) } catch {
      for (row, record) in zip(rows, contents.records) {
        try Interruption.check()
        do { _ = try convert([row], target) } catch {
          var located = ScriptError(error, at: span)
          located.text = "'\(path)', line \(record.line): \(located.text)"
          throw located
        }
      }
      throw error
    }
  }

  /// A value of a file, or null for a mark such as `NA` in a column that holds no strings.
  static func value(_ cell: Expression?, for column: SeriesColumn) -> Expression? {
    guard column.type.form != .text, let cell, case .constant(.string(let literal)) = cell.kind,
      ValueRecords.isMissing(literal.text)
    else { return cell }
    return Expression(.constant(.null), span: cell.span)
  }

  /// The target with the columns of the header, when these are its own.
  private func ordered(
    _ target: InsertStatement.Target, isValid: (InsertStatement.Target) -> Bool
  ) -> InsertStatement.Target {
    guard let header = contents.header else { return target }
    var named = target
    named.columns = header.cells.map { Identifier($0 ?? "", span: span) }
    let names = { (target: InsertStatement.Target) in target.columns.map { $0.text.lowercased() }.sorted() }
    if target.columns.isEmpty || names(target) == names(named), isValid(named) { return named }
    session.site.notifyOnce([
      "'\(path)', line \(header.line) is skipped as a header; its names are not those of the columns, so cells are "
        + "taken in their order"
    ])
    return target
  }
}
