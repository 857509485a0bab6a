import WeirTables

// Warnings about guesses that may have changed rows or values.
extension TextLoader {
  /// - Parameter columns: as they are read from each of the files.
  @inline(never)
  package static func warnings(_ loaders: [TextLoader], _ columns: [TextColumn]) -> [TextWarning] {
    var warnings: [TextWarning] = loaders.flatMap(\.layoutWarnings)
    if let changes = loaders[0].renamings(columns) {
      warnings.append(
        TextWarning(
          kind: .renamedColumns, text: "columns are renamed to unique identifiers: \(changes)",
          hint: "a `schema` or `rename!` gives them other names"))
    }
    for column in columns where column.type.hasDate {
      guard let cell = column.shortYear else { continue }
      let location: String = location(of: cell, in: loaders)
      let isYearFirst: Bool = column.pattern == nil
      let parts: [String] = isYearFirst ? ["dd", "MM", "yy"] : ["yy", "MM", "dd"]
      let other: String = parts.joined(separator: String(cell.text.dropFirst(2).prefix(1)))
      warnings.append(
        TextWarning(
          text: "\(location): `\(column.name)` has dates with a two-digit year, such as '\(cell.text)', and is read "
            + "with the year \(isYearFirst ? "first" : "last")",
          hint: "give the order in the column `format` of a `schema`, such as \"\(other)\""))
    }
    return Array(warnings.prefix(noticesMax))
  }

  private var layoutWarnings: [TextWarning] {
    var warnings: [TextWarning] = []
    if let loss = input.sheet?.loss {
      warnings.append(TextWarning(kind: .lostValue, text: loss, hint: "correct or recalculate the workbook"))
    }
    if let cell = doubtfulName {
      warnings.append(
        TextWarning(
          text: "'\(path)': the first line looks like a header, but is read as data because of '\(cell)'",
          hint: "pass `containHeader=true` to `loadText` if it has the column names, and `false` if not"))
    }
    if cellCount == 1, !format.isDelimiterGiven, !format.isSheet,
      let sign = writtenNames.first?.first(where: ";\t|".utf8.contains)
    {
      let delimiter: String = String(Unicode.Scalar(sign)).debugDescription
      warnings.append(
        TextWarning(
          text:
            "'\(path)' is read as one column, because \(delimiter) splits its lines into different numbers of cells",
          hint: "pass the `delimiter` to `loadText`, and `rejects` to skip the bad lines"))
    }
    return warnings
  }

  /// Whether a first record that has values still differs from the records below, as a header does.
  @inline(never)
  static func resemblesHeader(
    _ fields: [TextField], above next: UnsafePointer<UInt8>, _ pieces: [TextPiece], _ format: TextFormat
  ) -> Bool {
    guard next < pieces[0].end else { return false }
    let below = TextSample(from: next, pieces, format, columnCount: fields.count, isBrief: true).columns
    var labels: [String] = []
    var values: [String] = []
    for (field, column) in zip(fields, below) {
      guard !format.cleaned(field).trimmed.isEmpty, !CellWords.isNullMark(field.trimmed),
        let first = column.evidence.first?.text
      else { continue }
      let kind = CellKind(field.trimmed)
      let hasValues: Bool = column.evidence.valueCount > 4 * column.evidence.stringCount
      // A word above values, or a date above numbers.
      if kind == .text, hasValues, field.text.contains(where: \.isLetter) { return true }
      if kind != .text, column.kind.isNumber, !kind.isNumber, kind != .digitDate { return true }
      guard !field.mayBeName else { continue }
      labels.append(field.text)
      values.append(first)
    }
    // Digits above words, or years and positions above other numbers.
    return !labels.isEmpty && values.allSatisfy { $0.first?.isLetter == true }
      || areSeries(labels) && !areSeries(values)
  }

  /// Whether texts are years in order, or count the columns from 0.
  private static func areSeries(_ texts: [String]) -> Bool {
    let numbers: [Int] = texts.compactMap { Int($0) }
    guard numbers.count == texts.count, !numbers.isEmpty else { return false }
    let isOrdered: Bool = zip(numbers, numbers.dropFirst()).allSatisfy {
      $0 != $1 && ($0 < $1) == (numbers[0] < numbers[1])
    }
    return isOrdered && numbers.allSatisfy((1800...2100).contains)
      || numbers.count > 2 && numbers.elementsEqual(numbers.indices)
  }
}
