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
    return Array(warnings.prefix(noticesMax))
  }

  var layoutWarnings: [TextWarning] {
    var warnings: [TextWarning] = openingWarnings
    if let loss = input.sheet?.loss {
      warnings.append(TextWarning(kind: .lostValue, text: loss, hint: "correct or recalculate the workbook"))
    }
    if let cell = doubtfulName {
      warnings.append(
        TextWarning(
          text: "'\(path)': the first line looks like a header, but is read as data because of '\(cell)'",
          hint: "pass `containHeader=true` to `loadText` if it has the column names, and `false` if not"))
    }
    if let line = lineOfTotals {
      warnings.append(
        TextWarning(
          text: "'\(path)', line \(line): the last row seems to hold totals, and is read like any other",
          hint: "leave it out with `where`, or remove it from the file"))
    }
    return warnings
  }

  private static let totalLabels: [String] =
    "total totals totale totaal sum summe gesamt subtotal итого 合计 总计 合計 總計".split(separator: " ").map(String.init)

  /// The line of the last row, if it has numbers and is labelled as a total, or has no label and a sum of all others.
  private var lineOfTotals: Int? {
    guard cellCount > 1, let piece = pieces.last else { return nil }
    let scanner = FieldScanner(format, piece)
    var (start, last): (UnsafePointer<UInt8>, [TextField]) = (piece.end, [])
    while last.usedCount == 0, start > piece.start {
      repeat { start -= 1 } while start > piece.start && start[-1] != 10
      last = scanner.record(at: start)?.fields ?? []
    }
    func number(_ field: TextField) -> Double? {
      WrittenNumber(field.trimmed, decimalComma: format.delimiter == [59])?.text
        .withUnsafeBufferPointer(NumberScan.slowDouble)
    }
    guard start > piece.start, let label = last.first(where: { !$0.trimmed.isEmpty }) else { return nil }
    let words: [Substring] = label.text.lowercased().split { !$0.isLetter && !$0.isNumber }.filter { $0 != "grand" }
    if words.count <= 3, let word = words.first, Self.totalLabels.contains(String(word)) {
      return last.contains { number($0) != nil } ? line(of: start, pieces.count - 1) : nil
    }
    guard last[0].trimmed.isEmpty, pieces.count == 1, start - piece.start < 64 << 10 else { return nil }
    var (position, rows): (UnsafePointer<UInt8>, [[TextField]]) = (piece.start, [])
    while position < start, let (fields, next) = scanner.record(at: position) {
      if fields.usedCount > 0 { rows.append(fields) }
      position = next
    }
    let hasSum: Bool = last.indices.contains { column in
      let values: [Double] = rows.compactMap { column < $0.count ? number($0[column]) : nil }.filter { $0 != 0 }
      guard values.count > 2, let total = number(last[column]) else { return false }
      return abs(values.reduce(0, +) - total) < 1e-6 * abs(total)
    }
    return hasSum && rows.allSatisfy { !$0[0].trimmed.isEmpty } ? line(of: start, 0) : nil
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
