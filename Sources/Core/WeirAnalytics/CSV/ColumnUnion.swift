import WeirTables

/// The `FileUnion` of text files. Each column has the type that holds the samples of all files.
///
///     let union = try ColumnUnion(loaders)
///     let loaded = try TextLoader.load(loaders, union.locating(union.columns))
package struct ColumnUnion {
  /// The columns of one file.
  struct Layout: Sendable {
    let file: FileUnion.File
    /// The way in which each column of the file is written, by its own sample.
    let readings: [ColumnReading]

    /// - Parameter columns: with their indices in the union.
    func locating(_ columns: [TextColumn]) -> [TextColumn] {
      columns.map { $0.located(at: file.index(of: $0.index), readings: readings) }
    }
  }

  /// The facts about a column that the merged sample loses.
  private struct Forms {
    /// The widest number or time that a file has by itself; `text` if a file has other values.
    var kind: CellKind = .empty
    /// The first file whose timestamps have an offset, and the first one whose timestamps have none.
    var zonedPath: String?
    var unzonedPath: String?
  }

  package private(set) var files: FileUnion = FileUnion()
  package var names: [String] { files.names }
  /// The cell of the first header with each column.
  private var writtenNames: [[UInt8]] = []
  private var hasHeader: Bool = false
  private var layouts: [Layout] = []
  private var forms: [Forms] = []
  /// The delimiters of the files with decimal commas, and those of the others.
  private var commaDelimiters: [UInt8] = []
  private var otherDelimiters: [UInt8] = []
  private var sample: TextSample?

  /// The kinds of values that files may write in different ways.
  private static let writtenKinds: [CellKind] = [
    .integer, .long, .floating, .date, .minute, .second, .time, .nanotime, .datetime, .timestamp, .nanotimestamp,
  ]

  /// - Throws: as `add`.
  package init(_ loaders: [TextLoader] = []) throws {
    for loader in loaders { try add(loader) }
  }

  /// The columns, with their indices in `names`.
  package var columns: [TextColumn] {
    guard let sample else { return [] }
    var marks: NumberMarks = sample.marks
    marks.areMixed =
      !commaDelimiters.isEmpty && (marks.usesDecimalPoints || !otherDelimiters.allSatisfy(commaDelimiters.contains))
    return names.indices.map { index in
      var column = TextColumn(names[index], sample.columns[index], marks, index: index)
      let kind: CellKind = forms[index].kind
      if column.type.isLiteral, kind.isNumber ? marks.areMixed : kind.type.isTemporal { column.mixMarks(as: kind.type) }
      return column
    }
  }

  /// Finds a column by its name, in any case, or by its cell of a header.
  package func index(ofColumn name: String) -> Int? { TextLoader.index(of: name, among: names, writtenNames) }

  /// The columns for each file, with their indices in it.
  /// - Parameter columns: with their indices in `names`.
  package func locating(_ columns: [TextColumn]) -> [[TextColumn]] {
    layouts.map { $0.locating(columns) }
  }

  /// Adds a file. After an error, the union is unchanged.
  /// - Throws: `.value` if it has rows and shares no column with the files before it, or if its columns cannot be
  ///   matched.
  @discardableResult
  mutating func add(_ loader: TextLoader) throws -> Layout {
    let indices: [Int?] = files.match(loader.names)
    try check(indices, of: loader)
    for case let index? in indices[names.count...] {
      forms.append(Forms())
      writtenNames += loader.writtenNames.dropFirst(index).prefix(1)
    }
    let own: TextSample = loader.sample(from: loader.body)
    if sample == nil { sample = own } else { sample?.add(own, indices: indices) }
    if !files.files.contains(where: \.hasRows) { hasHeader = loader.hasHeader }
    let readings: [ColumnReading] = own.readings
    for case (let column, let index?) in indices.enumerated() {
      Self.note(own.columns[index], read: readings[index].type, in: loader.path, as: &forms[column])
    }
    if own.marks.usesDecimalCommas {
      commaDelimiters.append(loader.format.delimiter[0])
    } else {
      otherDelimiters.append(loader.format.delimiter[0])
    }
    files.add(loader.path, indices, names: loader.names, hasRows: loader.hasRows)
    layouts.append(Layout(file: files.files[layouts.count], readings: readings))
    return layouts[layouts.count - 1]
  }

  private static func note(_ own: ColumnSample, read type: ElementType, in path: String, as forms: inout Forms) {
    guard var first = own.evidence.first?.text else { return }
    let kind: CellKind? = writtenKinds.first { $0.type == type }
    forms.kind = forms.kind.joined(kind ?? .text)
    guard type.hasDate, type != .date else { return }
    let isUTC: Bool = first.hasSuffix("Z") || first.hasSuffix("UTC")
    if isUTC || own.evidence.shifted != nil || first.withUTF8({ TemporalParser.offsetSeconds(in: $0) }) != nil {
      forms.zonedPath = forms.zonedPath ?? path
    } else {
      forms.unzonedPath = forms.unzonedPath ?? path
    }
  }

  /// Gives the examples that come from the latest file their location, so that the file need not stay open.
  mutating func locateExamples(in loader: TextLoader) { sample?.locateExamples(in: loader) }

  private func check(_ indices: [Int?], of loader: TextLoader) throws {
    guard let first = files.files.first(where: \.hasRows) ?? files.files.first else { return }
    let addedCount: Int = indices.count - names.count
    if first.hasRows, addedCount > 0 || indices.contains(nil), loader.hasRows {
      let error: KernelError = .value("'\(loader.path)' has other columns than '\(first.path)'")
      guard addedCount < loader.cellCount else {
        throw error.hinting("files that share no column cannot be one table; choose some of them with a pattern")
      }
      guard
        hasHeader && loader.hasHeader
          || addedCount == 0 && loader.cellCount == first.indices.count(where: { $0 != nil })
      else {
        throw error.hinting("files without a header must have the same number of columns")
      }
    }
    guard loader.writtenNames != writtenNames else { return }
    // `a b` and `a-b` get names that depend on their order.
    let written: Set<[UInt8]> = Set(loader.writtenNames)
    for (name, index) in zip(writtenNames, indices) where written.contains(name) {
      guard index.map({ loader.writtenNames[$0] != name }) ?? !name.isEmpty else { continue }
      throw KernelError.value(
        "'\(loader.path)' and '\(first.path)' have columns with similar names in different orders")
    }
  }

  /// For each column, its error if its timestamps have an offset in only some files.
  package var mixedZones: [KernelError?] {
    zip(names, forms).map { name, forms in
      guard let zoned = forms.zonedPath, let unzoned = forms.unzonedPath, forms.kind != .text else { return nil }
      return FileUnion.mixedZones(name, zoned: zoned, unzoned: unzoned)
    }
  }
}
