import WeirTables

/// The columns of text files that make one table. They are matched by name, and are null in a file that lacks them.
/// Each has the type that holds the samples of all files.
///
///     let union = try ColumnUnion(loaders)
///     let loaded = try TextLoader.load(loaders, union.locating(union.columns))
package struct ColumnUnion {
  /// The columns of one file.
  struct Layout: Sendable {
    /// The index of each column of the union in the file. Those that later files add are left out.
    let indices: [Int?]
    /// Whether each column of the file has decimal commas, by its own sample.
    let commas: [Bool]

    /// - Parameter columns: with their indices in the union.
    func locating(_ columns: [TextColumn]) -> [TextColumn] {
      columns.map { $0.located(at: index(of: $0.index), commas: commas) }
    }

    func index(of column: Int) -> Int? { column < indices.count ? indices[column] : nil }
  }

  /// In the order in which the files introduce them.
  package private(set) var names: [String] = []
  /// The cell of the first header with each column.
  private var writtenNames: [[UInt8]] = []
  private var hasHeader: Bool = false
  private var files: [(path: String, layout: Layout)] = []
  /// For each column, the widest number that a file has by itself; `text` if a file has other values.
  private var numberKinds: [CellKind] = []
  /// The delimiters of the files with decimal commas, and those of the others.
  private var commaDelimiters: [UInt8] = []
  private var otherDelimiters: [UInt8] = []
  private var sample: TextSample?

  /// The number of columns that a warning names.
  private static let shownColumnsMax: Int = 50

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
      if marks.areMixed, column.type.isLiteral, numberKinds[index].isNumber {
        column.mixMarks(as: numberKinds[index].type)
      }
      return column
    }
  }

  /// Finds a column by its name, in any case, or by its cell of a header.
  package func index(ofColumn name: String) -> Int? { TextLoader.index(of: name, among: names, writtenNames) }

  /// The columns for each file, with their indices in it.
  /// - Parameter columns: with their indices in `names`.
  package func locating(_ columns: [TextColumn]) -> [[TextColumn]] {
    files.map { $0.layout.locating(columns) }
  }

  /// Adds a file. After an error, the union is unchanged.
  /// - Throws: `.value` if it shares no column with the files before it, or if its columns cannot be matched.
  @discardableResult
  mutating func add(_ loader: TextLoader) throws -> Layout {
    let indices: [Int?] = try match(loader)
    for case let index? in indices[names.count...] {
      names.append(loader.names[index])
      numberKinds.append(.empty)
      writtenNames += loader.writtenNames.dropFirst(index).prefix(1)
    }
    let own: TextSample = loader.sample(from: loader.body)
    if files.isEmpty {
      sample = own
      hasHeader = loader.hasHeader
    } else {
      sample?.add(own, indices: indices)
    }
    let readings: [ColumnReading] = own.readings
    for case (let column, let index?) in indices.enumerated() where own.columns[index].evidence.first != nil {
      let kind: CellKind = [.integer, .long, .floating].first { $0.type == readings[index].type } ?? .text
      numberKinds[column] = numberKinds[column].joined(kind)
    }
    if own.marks.usesDecimalCommas {
      commaDelimiters.append(loader.format.delimiter[0])
    } else {
      otherDelimiters.append(loader.format.delimiter[0])
    }
    let layout = Layout(indices: indices, commas: readings.map(\.hasDecimalComma))
    files.append((loader.path, layout))
    return layout
  }

  /// The indices of the known columns in a file, and then those of its new ones.
  private func match(_ loader: TextLoader) throws -> [Int?] {
    guard let first = files.first else { return Array(loader.names.indices) }
    if loader.names == names, loader.writtenNames == writtenNames, first.layout.indices.count == names.count {
      return first.layout.indices
    }
    var indices: [Int?] = [Int?](repeating: nil, count: names.count)
    var added: [Int] = Array(loader.names.indices)
    for ignoresCase in [false, true] where !added.isEmpty {
      var open: [String: Int] = [:]
      for (index, name) in names.enumerated() where indices[index] == nil {
        open[ignoresCase ? name.lowercased() : name] = index
      }
      added = added.filter { own in
        let name: String = loader.names[own]
        guard let index = open.removeValue(forKey: ignoresCase ? name.lowercased() : name) else { return true }
        indices[index] = own
        return false
      }
    }
    guard added.count < loader.cellCount else {
      throw KernelError.value("'\(loader.path)' has other columns than '\(first.path)'")
        .hinting("files that share no column cannot be one table; choose some of them with a pattern")
    }
    guard hasHeader && loader.hasHeader || added.isEmpty && !indices.contains(nil) else {
      throw KernelError.value("'\(loader.path)' has other columns than '\(first.path)'")
        .hinting("files without a header must have the same number of columns")
    }
    // `a b` and `a-b` get names that depend on their order.
    let written: Set<[UInt8]> = Set(loader.writtenNames)
    for (name, index) in zip(writtenNames, indices) where written.contains(name) {
      guard index.map({ loader.writtenNames[$0] != name }) ?? !name.isEmpty else { continue }
      throw KernelError.value(
        "'\(loader.path)' and '\(first.path)' have columns with similar names in different orders")
    }
    return indices + added
  }

  /// Names the columns that some files lack.
  package var warning: TextWarning? {
    var groups: [(files: String, names: [String])] = []
    var count: Int = 0
    for (index, name) in names.enumerated() {
      let lacking: [Int] = files.indices.filter { files[$0].layout.index(of: index) == nil }
      guard let first = lacking.first else { continue }
      count += 1
      guard count <= Self.shownColumnsMax else { continue }
      let others: String = " and " + TextFaults.counted(lacking.count - 1, "other file", "other files")
      let place: String = "'\(files[first].path)'" + (lacking.count > 1 ? others : "")
      if groups.last?.files != place { groups.append((place, [])) }
      groups[groups.count - 1].names.append("`\(name)`")
    }
    guard count > 0 else { return nil }
    var texts: [String] = groups.map { "\($0.names.joined(separator: ", ")) in \($0.files)" }
    if count > Self.shownColumnsMax { texts.append("and \(count - Self.shownColumnsMax) more") }
    return TextWarning(
      kind: .changedColumns, text: "some files lack columns, which are null there: " + texts.joined(separator: "; "),
      hint: "columns are matched by name, so check that none was renamed")
  }
}
