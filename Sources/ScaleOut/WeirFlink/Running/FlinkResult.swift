import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables
import WeirWire

/// The files that one job writes. They stay in the work folder until all jobs have ended well.
struct FlinkResult {
  let job: FlinkJob
  let path: String
  let countPath: String
  /// The folder of the finished result.
  let destination: String
  private let host: Host

  init(_ job: FlinkJob, output: String, work: String, on host: Host) {
    let name = FlinkResult.folderName(job.name)
    (self.job, self.host, destination) = (job, host, FilePath.join(output, name))
    (path, countPath) = (FilePath.join(work, "result-" + name), FilePath.join(work, "counts-" + name))
  }

  /// A name as one folder: `%2F` for `/`, and so for `%`, control characters and a first dot.
  private static func folderName(_ name: String) -> String {
    name.unicodeScalars.enumerated().map { index, scalar in
      let isSafe = scalar.value >= 32 && !"/\\%:\u{7F}".unicodeScalars.contains(scalar) && (index > 0 || scalar != ".")
      return isSafe ? String(scalar) : "%" + FlinkSQL.hex(scalar.value, digits: 2)
    }.joined()
  }

  /// - Throws: `.io` unless the destination is missing, or has only an earlier result.
  func requireReplaceable() throws {
    guard let kind = try host.disk.entryKind(of: destination) else { return }
    guard kind == .directory, try host.disk.list(destination).allSatisfy({ $0.hasPrefix("part-") }) else {
      throw KernelError(.io, "'\(destination)' is not the result of an earlier run; move it, or name another --output")
    }
  }

  /// Compares Flink's counts with the rows of the input and of the result's files.
  /// - Returns: the rows of the result.
  func check(inputRows: Int) throws -> Int {
    var (used, written, found) = (0, 0, 0)
    try read(countPath, types: [.long, .long]) { counts in
      for row in 0..<counts[0].count {
        used &+= Int(counts[0].cell(at: row).rawInteger)
        written &+= Int(counts[1].cell(at: row).rawInteger)
      }
    }
    try read(path, types: [.string]) { found += $0[0].count }
    let advice = "with --at, all machines must see '\(FilePath.parent(of: path))' under this path"
    guard used == inputRows else {
      throw KernelError.value(
        "`\(job.name)`: Flink used \(used) of \(inputRows) rows, so its result is discarded; \(advice)")
    }
    guard written == found else {
      throw KernelError.value("`\(job.name)`: Flink computed \(written) rows, but its files have \(found); \(advice)")
    }
    return found
  }

  /// Moves the result to its destination, in the place of an earlier one.
  func publish() throws {
    let disk = host.disk
    for folder in [path, countPath] { try disk.makeDirectories(folder) }
    // A task manager that dies leaves hidden files.
    for name in try disk.list(path) where !name.hasPrefix("part-") { try disk.removeTree(FilePath.join(path, name)) }
    try requireReplaceable()
    if try disk.exists(destination) { try disk.rename(destination, to: countPath + "/replaced") }
    try disk.rename(path, to: destination)
  }

  /// Compares the result with Weir's own for the same rows.
  func compare(with rows: TableSnapshot) throws -> ResultComparison {
    let own = try job.plan.run(rows)
    // The output table of an engine converts its results.
    let expected = job.engine == nil ? own : try zip(own, job.items).map { try $0.cast(to: $1.term.type) }
    let actual = try expected.map { try $0.emptyLike(capacity: $0.count) }
    try read(path, types: expected.map { Self.readType($0.type) }) { part in
      for (column, values) in zip(actual, part) { try column.append(contentsOf: try values.cast(to: column.type)) }
    }
    let names = ColumnNames.unique(job.items.map(\.name))
    func compare(_ columns: [Int], isOrdered: Bool) throws -> ResultComparison {
      let tables = try [expected, actual].map { side in
        try TableSnapshot(names: columns.map { names[$0] }, columns: try columns.map { try Self.comparable(side[$0]) })
      }
      return try ResultComparison(expected: tables[0], actual: tables[1], isOrdered: isOrdered)
    }
    let all = try compare(Array(expected.indices), isOrdered: false)
    // Rows with equal sort keys may come in any order, so only the keys are compared by position.
    var keys: [Int] = []
    for key in job.order {
      guard let column = job.items.firstIndex(where: { $0.term.sql == key.term.sql }) else { break }
      if !keys.contains(column) { keys.append(column) }
    }
    return all.isEqual && !keys.isEmpty ? try compare(keys, isOrdered: true) : all
  }

  /// The type that reads the text of a result.
  private static func readType(_ type: ElementType) -> ElementType {
    let wider: [ElementType: ElementType] = [.char: .long, .float: .double, .minute: .second, .dateHour: .datetime]
    return wider[type] ?? type
  }

  /// CSV has one cell for the null and the empty string.
  private static func comparable(_ column: Vector) throws -> Vector {
    column.type == .string ? try StringVector((0..<column.count).map(column.text(at:))) : column
  }

  /// Reads the first columns of the files in a folder, part by part, in the order in which they were written.
  private func read(_ folder: String, types: [ElementType], _ body: ([Vector]) throws -> Void) throws {
    guard try host.disk.exists(folder) else { return }
    var format = try TextFormat(delimiter: ",")
    format.hasHeader = false
    format.skippedLines = 0
    format.keepsEmptyRecords = true
    let columns = types.enumerated().map { TextColumn(name: "", type: $1, index: $0) }
    let names = try host.disk.list(folder).filter { $0.hasPrefix("part-") }.sorted { ($0.count, $0) < ($1.count, $1) }
    for path in names.map({ FilePath.join(folder, $0) }) where try host.disk.status(of: path)?.size != 0 {
      let input = try TextInput(try host.disk.map(path), path: path)
      for part in try TextLoader(input, format, threads: host.threads).parts(of: 32 << 20) where !part.isEmpty {
        try body(try TextLoader(part, on: host.disk, threads: host.threads).load(columns).columns)
      }
    }
  }
}
