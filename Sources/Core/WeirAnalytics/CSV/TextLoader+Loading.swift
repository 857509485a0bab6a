import WeirHost
import WeirTables

// The records of files.
extension TextLoader {
  /// All records as the columns that are asked for.
  /// - Parameter columns: `index` below `cellCount`, each once.
  /// - Throws: `.value` with the line of a record that has another number of cells or a quote that is never closed, and
  ///   for dates that can be read in two ways; `.io` when the file becomes shorter meanwhile.
  package func load(_ columns: [TextColumn]) throws -> (names: [String], columns: [Vector]) {
    let loaded = try TextLoader.load([self], [columns])
    return (loaded.names, loaded.columns)
  }

  /// The records of several files, one behind the other.
  /// - Parameter columns: of each file; all have the same types.
  /// - Returns: `described` are the columns with their final types, for `notices`.
  /// - Throws: as the method above.
  package static func load(
    _ loaders: [TextLoader], _ columns: [[TextColumn]]
  ) throws -> (names: [String], columns: [Vector], described: [TextColumn], faults: TextFaults) {
    var columns = try zip(loaders, columns).map { loader, columns in try loader.read(columns) }
    while true {
      var wider = columns
      var isWider = false
      var vectors: [Vector] = []
      var doubts: [Int: KernelError] = [:]
      let faults = TextFaults()
      for (index, loader) in loaders.enumerated() {
        let assembly = try loader.parse(columns[index])
        for (position, column) in columns[index].enumerated() {
          guard let (piece, cell, forms) = assembly.misfits(of: column), let forms else { continue }
          for file in wider.indices where wider[file][position].widen(by: forms) { isWider = true }
          if isWider, loader.isPart {
            throw loader.error(cell, piece, column, "give a `schema` with a type that holds it")
          }
        }
        // Rows with too narrow types are thrown away; the rest of the files can still have other misfits.
        if isWider { continue }
        let more = try assembly.vectors(loader.threads)
        try faults.add(assembly, columns[index], of: loader)
        // Texts were read from the file until now.
        try loader.requireAllBytes()
        doubts.merge(loader.strangeMoments(columns[index], more, assembly)) { first, _ in first }
        if vectors.isEmpty {
          vectors = more
        } else {
          for (column, values) in zip(vectors, more) { try column.append(contentsOf: values) }
        }
      }
      if !isWider {
        // Single cells that are no moments are null; a column of them alone has been described wrongly.
        if let doubt = doubts.sorted(by: { $0.key < $1.key }).first(where: { isNull(vectors[$0.key]) }) {
          throw doubt.value
        }
        return (columns[0].map { $0.name.isEmpty ? loaders[0].names[$0.index] : $0.name }, vectors, columns[0], faults)
      }
      columns = wider
    }
  }

  /// - Parameter all: the columns of the file, if `columns` are only some of them.
  func parse(_ columns: [TextColumn], of all: [TextColumn]? = nil) throws -> TextAssembly {
    let assembly = try TextAssembly(columns, pieces, format, cellCount: cellCount)
    // A record like the header is data where all its cells fit their columns.
    let isData = (all ?? columns).allSatisfy { $0.type.isLiteral || !textNames.contains($0.index) }
    let failed = assembly.parse(format, header: isData ? nil : header, threads)
    try requireAllBytes()
    if let (piece, failure) = failed {
      throw KernelError(
        .value, "'\(path)', line \(line(of: failure.record, piece)): \(failure.text)",
        hint: failure.hasOtherWidth ? widthAdvice : nil)
    }
    return assembly
  }

  /// The argument with which most rows load, although some have another number of cells than the first record.
  private var widthAdvice: String? {
    var records: [(cells: Int, start: UnsafePointer<UInt8>, piece: Int)] = []
    for (index, piece) in pieces.enumerated() {
      let scanner = FieldScanner(format, piece)
      var position: UnsafePointer<UInt8> = piece.start
      while position < piece.end, position - piece.start < 1 << 20, let (fields, next) = scanner.record(at: position) {
        let fits: Bool = fields.count >= cellCount && fields.usedCount <= cellCount
        if fields.usedCount > 0 { records.append((fits ? cellCount : fields.count, position, index)) }
        position = next
      }
    }
    let padding: String = "pads short rows with `nullPadding=true`"
    let shortCount: Int = records.count { $0.cells < cellCount }
    if 2 * records.count(where: { $0.cells == cellCount }) >= records.count {
      return "`loadText` skips such rows with `rejects`" + (shortCount > 0 ? ", or \(padding)" : "")
    }
    let usual: Int = RecordProbe.usualWidth(records.map(\.cells))
    if usual < cellCount { return "`loadText` \(padding)" }
    var remedies: [String] = []
    if !isPart, let index = records.firstIndex(where: { $0.cells == usual }), 2 * index < records.count {
      let count: Int = line(of: records[index].start, records[index].piece) - 1
      remedies.append("`skipRows=\(count)` if the table begins in line \(count + 1)")
    }
    if format.delimiter == [9] { remedies.append(#"`delimiter="\\s+"` if runs of blanks separate the columns"#) }
    if cellCount == 1 || format.delimiter != [44] && !format.isDelimiterGiven {
      remedies.append("`delimiter=\(format.delimiter == [44] ? #""\t""# : #"",""#)` if each line is one value")
    }
    guard !remedies.isEmpty else { return nil }
    return "most rows have \(usual) cells; give `loadText` " + remedies.joined(separator: ", or ")
  }

  func requireAllBytes() throws {
    if text.hasLostBytes { throw DecodedText.shorterError(path) }
  }

  static func isNull(_ values: Vector) -> Bool { (0..<values.count).allSatisfy(values.isNull(at:)) }

  /// An error for each temporal column without a moment, by its position. Zeros, as in `0000-00-00`, stand for nulls.
  func strangeMoments(
    _ columns: [TextColumn], _ vectors: [Vector], _ assembly: TextAssembly
  ) -> [Int: KernelError] {
    var errors: [Int: KernelError] = [:]
    for (position, column) in columns.enumerated() where column.type.isTemporal && !column.isArray {
      guard let (piece, cell, _) = assembly.misfits(of: column), cell.bytes.contains(where: { $0 &- 49 <= 8 }),
        TextLoader.isNull(vectors[position])
      else { continue }
      errors[position] = error(cell, piece, column, "describe its cells in a column `format` of the schema")
        .caused(by: .unknownDateFormat)
    }
    return errors
  }

  func error(_ cell: TextField, _ piece: Int, _ column: TextColumn, _ advice: String) -> KernelError {
    .value(
      "'\(path)', line \(line(of: cell.start, piece)): '\(cell.text)' is not a valid \(column.type.name), the type of "
        + "`\(column.name.isEmpty ? names[column.index] : column.name)`; \(advice)")
  }

  /// The line of a file, or the row of a sheet.
  func line(of position: UnsafePointer<UInt8>, _ piece: Int) -> Int {
    let line: Int = textLine(of: position, piece)
    return input.sheet?.row(ofLine: line) ?? line
  }

  func textLine(of position: UnsafePointer<UInt8>, _ piece: Int) -> Int {
    let before = pieces[..<piece].reduce(linesBefore) { $0 + $1.rowsMax }
    return before + ByteScan.count(10, 0, from: pieces[piece].start, to: position).0 + 1
  }
}
