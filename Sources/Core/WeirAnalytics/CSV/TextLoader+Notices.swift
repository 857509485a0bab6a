import WeirTables

// Notices about guesses, renamed columns, and about columns that stay strings although they look like values.
extension TextLoader {
  static let noticesMax = 8

  /// - Parameter columns: as they are read from each of the files.
  package static func notices(_ loaders: [TextLoader], _ columns: [TextColumn]) -> [String] {
    var notices: [String] = []
    if let loader = loaders.first(where: \.hasRowNames) {
      notices.append(
        "'\(loader.path)': the header is one cell short, so the first column is read as row names, in "
          + "`\(loader.names[0])`")
    }
    // A header among the data makes strings of all columns, and its warning names the remedy.
    for column in columns where !column.isPreferred && !column.hasMixedMarks && loaders[0].doubtfulName == nil {
      let hasZone = loaders[0].format.zone != nil
      guard let (cell, text) = column.sample?.notice(name: column.name, column.marks, hasZone: hasZone) else {
        continue
      }
      notices.append("\(location(of: cell, in: loaders)): \(text)")
    }
    notices = loaders.flatMap(\.openingNotices) + notices
    guard notices.count > noticesMax else { return notices }
    return notices.prefix(noticesMax) + [
      "'\(loaders[0].path)': \(notices.count - noticesMax) more notices are left out"
    ]
  }

  /// Names the first columns whose names differ from the header. Columns of a schema or a target table are left out.
  func renamings(_ columns: [TextColumn]) -> String? {
    let changes = columns.compactMap { column -> String? in
      guard column.sample != nil, !column.isPreferred, writtenNames.indices.contains(column.index) else { return nil }
      let written = ForeignBytes.text(writtenNames[column.index])
      return written.isEmpty || written == column.name ? nil : "\(written.debugDescription) to `\(column.name)`"
    }
    guard !changes.isEmpty else { return nil }
    let more = changes.count > 3 ? ", and \(changes.count - 3) more" : ""
    return changes.prefix(3).joined(separator: ", ") + more
  }

  /// The file and line of a cell in one of these files.
  static func location(of cell: SampleEvidence.Example, in loaders: [TextLoader]) -> String {
    cell.location ?? loaders.lazy.compactMap { $0.location(of: cell.address) }.first ?? "'\(loaders[0].path)'"
  }

  /// The file and line of a byte; nil when it belongs to another file.
  func location(of address: UInt) -> String? {
    guard let position = UnsafePointer<UInt8>(bitPattern: address),
      let piece = pieces.firstIndex(where: { $0.start <= position && position < $0.end })
    else { return nil }
    return "'\(path)', line \(line(of: position, piece))"
  }
}

extension ColumnSample {
  /// The notice about the column and the cell that it names; nil when there is nothing to say.
  fileprivate func notice(
    name: String, _ marks: NumberMarks, hasZone: Bool
  ) -> (cell: SampleEvidence.Example, text: String)? {
    guard let first = evidence.first else { return nil }
    let reading = reading(marks)
    guard reading.type.isLiteral else {
      if reading.type.isTemporal, !hasZone, let cell = evidence.shifted {
        return (cell, "`\(name)` is converted to UTC, because cells such as '\(cell.text)' have an offset")
      }
      guard hasOnlySixDigitDates else { return nil }
      return (
        first,
        "`\(name)` is read as numbers, although all cells fit yyMMdd, such as '\(first.text)'; "
          + "to read dates, give it the type DATE in a `schema`"
      )
    }
    let start = "`\(name)` is read as strings, because"
    if !reading.dateChoices.isEmpty {
      let choices = reading.dateChoices.map { "\"\($0)\"" }.joined(separator: " or ")
      return (
        first,
        "\(start) dates such as '\(first.text)' can be read in two ways; give a `schema` with a column `format`, "
          + "with \(choices)"
      )
    }
    if let cell = evidence.firstString, case let formats = textDates.fittingFormats, !formats.isEmpty {
      return (
        cell,
        "\(start) dates such as '\(cell.text)' are stored as text; to read dates, give a `schema` with their type, "
          + "and a column `format` with \(formats.map { "\"\($0)\"" }.joined(separator: " or "))"
      )
    }
    if kind != .text, !provesDecimalComma, !provesDecimalPoint, let cell = evidence.ambiguous {
      return (
        cell,
        "\(start) the mark in '\(cell.text)' may stand before a fraction or before thousands; with the type DOUBLE in "
          + "a `schema` a point is decimal and a comma is not, or else convert the strings with `strReplace`"
      )
    }
    let cell = evidence.stray ?? first
    // A code with a leading zero is meant to be a string.
    let isCode = cell.text.hasPrefix("0") && cell.text.utf8.allSatisfy { $0 &- 48 <= 9 }
    guard !isCode, evidence.valueCount >= evidence.stringCount || ColumnSample.isAmount(cell.text)
    else {
      return evidence.padded.map {
        ($0, "`\(name)` keeps the spaces around cells such as '\($0.text)'; `trim=true` of `loadText` removes them")
      }
    }
    let isValue: Bool = cell.address == evidence.valueAsText?.address
    let reason: String = isValue ? "the cell '\(cell.text)' is stored as text" : "of the cell '\(cell.text)'"
    return (cell, "\(start) \(reason); to read values, give its type in a `schema`")
  }

  /// Whether a text is a number with signs but no letters around it, such as `$5` or `(0.5)`.
  private static func isAmount(_ text: String) -> Bool {
    var text = text
    return !text.contains(where: \.isLetter) && text.withUTF8 { WrittenNumber($0, decimalComma: false) != nil }
  }
}
