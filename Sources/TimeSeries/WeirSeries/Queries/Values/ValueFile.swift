import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax

/// A CSV file that a statement names, as in `insert into t file 'x.csv'`; see `ValueRecords`.
struct ValueFile {
  private let path: String
  private let span: SourceSpan
  let contents: ValueRecords
  private let session: SessionContext

  /// - Throws: `.io` when the file cannot be read.
  init(_ name: Expression, _ session: SessionContext, delimiter: String? = nil, hasHeader: Bool? = nil) throws {
    guard case .constant(.string(let literal)) = name.kind else {
      throw ScriptError(.type, "the file name must be in quotes", at: name.span)
    }
    (span, self.session) = (name.span, session)
    do {
      let file: DataFile = try session.dataFile(literal.text)
      path = file.path
      var format: TextFormat = try TextFormat()
      format.encoding = session.site.settings.configuration.defaultEncoding
      let input = try TextInput(try file.map(), path: file.path, format: format)
      contents = try ValueRecords(input, delimiter: delimiter, hasHeader: hasHeader)
      session.site.notifyOnce(contents.notices)
    } catch { throw ScriptError(error, at: name.span) }
  }

  /// Converts the rows. A header that names columns of the target gives their order.
  /// - Parameter conversion: gets some of the rows, and changes nothing.
  /// - Throws: the error of `conversion`, with the line of the first row that causes it.
  func read(
    into target: InsertStatement.Target, _ conversion: (InsertValues) throws -> [InsertPart]
  ) throws -> [InsertPart] {
    func convert(_ rows: Range<Int>, _ target: InsertStatement.Target) throws -> [InsertPart] {
      try conversion(InsertValues(rows, of: self, into: target))
    }
    var target: InsertStatement.Target = target
    // A super table takes no rows without a list of columns.
    if target.columns.isEmpty, let names, names.contains(where: { $0.lowercased() == SeriesSource.tableName }),
      (try? convert(0..<0, target)) == nil
    {
      target.columns = names.map { Identifier($0, span: span) }
    }
    // Errors of the statement itself belong to no line.
    let columns = try convert(0..<0, target).first?.columns ?? []
    let names =
      target.columns.isEmpty ? columns.map { Identifier($0.name, span: span, isQuoted: true) } : target.columns
    target = try ordered(target, names) { (try? convert(0..<0, $0)) != nil }
    do { return try convert(0..<contents.count, target) } catch {
      for record in 0..<contents.count {
        try Interruption.check()
        do { _ = try convert(record..<record + 1, target) } catch { throw located(error, at: record) }
      }
      throw error
    }
  }

  /// The names in the header; nil without one.
  var names: [String]? { contents.header?.cells.map { $0 ?? "" } }

  /// Calls `body` with the cells of each record, as a statement would have them.
  /// - Throws: the error of `body`, with the line of its record.
  func forEachRow(_ body: ([Expression]) throws -> Void) throws {
    for record in 0..<contents.count {
      try Interruption.check()
      let cells = (contents.starts[record]..<contents.starts[record + 1]).map(expression)
      do { try body(cells) } catch { throw located(error, at: record) }
    }
  }

  /// A cell as a statement would have it.
  func expression(at cell: Int) -> Expression {
    Expression(
      .constant(contents.text(at: cell).map { .string(StringLiteral($0, style: .single)) } ?? .null), span: span)
  }

  private func located(_ error: any Error, at record: Int) -> ScriptError {
    var located = ScriptError(error, at: span)
    located.text = "'\(path)', line \(contents.line(of: record)): \(located.text)"
    return located
  }

  /// A value of a file, or null for a mark such as `NA` in a column that holds no strings.
  static func value(_ cell: Expression?, for column: SeriesColumn) -> Expression? {
    guard column.type.form != .text, let cell, case .constant(.string(let literal)) = cell.kind else { return cell }
    let text: String? = ValueRecords.value(of: literal.text)
    return Expression(.constant(text.map { .string(StringLiteral($0, style: .single)) } ?? .null), span: cell.span)
  }

  /// The target with its columns in the order of the header.
  /// - Parameter columns: the columns that the statement fills, in their order.
  /// - Throws: `.value` for a header that moves some columns and leaves it open where the others are.
  private func ordered(
    _ target: InsertStatement.Target, _ columns: [Identifier], isValid: (InsertStatement.Target) -> Bool
  ) throws -> InsertStatement.Target {
    guard let header = contents.header else { return target }
    var named = target
    named.columns = header.cells.map { Identifier($0 ?? "", span: span) }
    let names = { (target: InsertStatement.Target) in target.columns.map { $0.text.lowercased() }.sorted() }
    if target.columns.isEmpty || names(target) == names(named), isValid(named) { return named }
    let place = "'\(path)', line \(header.line)"
    let known = named.columns.map { name in
      columns.firstIndex(where: { $0.text == name.text })
        ?? columns.firstIndex(where: { $0.text.lowercased() == name.text.lowercased() })
    }
    guard let moved = known.indices.first(where: { known[$0] != nil && known[$0] != $0 }) else {
      session.site.notifyOnce([
        "\(place) is skipped as a header; its names are not those of the columns, so cells are taken in their order"
      ])
      return target
    }
    // A cell with an unknown name fills the column at its own position, unless another cell names that column.
    let indices = known.enumerated().map { $1 ?? $0 }
    guard indices.sorted() == Array(columns.indices) else {
      throw ScriptError(
        .value,
        "\(place): the header has `\(named.columns[moved].text)` at another position than the table, "
          + "and its other names do not fit the columns", at: span,
        hint: "rename them in the header, or list the columns in the order of the file")
    }
    session.site.notifyOnce(
      known.indices.filter { known[$0] == nil }.map {
        "\(place): `\(named.columns[$0].text)` is no column, and is taken for `\(columns[$0].text)`"
      })
    named.columns = indices.map { columns[$0] }
    return named
  }
}
