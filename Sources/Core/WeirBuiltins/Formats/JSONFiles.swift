import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// Reads JSON files as a table: an array of objects or of arrays, or JSON Lines.
enum JSONFiles {
  /// A row for each object or array. Without a schema there is a column for each key or position, and strings that are
  /// all dates or timestamps get a temporal type.
  /// - Parameters:
  ///   - path: leads to the records in each document.
  ///   - schema: gives the types. It selects the keys of objects by name, and names the elements of arrays.
  ///   - hasHeader: whether the first of the rows that are arrays has the names of the columns.
  static func table(
    _ inputs: [TextInput], at path: RecordPath?, schema: Table?, hasHeader: Bool, _ call: borrowing Call
  ) throws -> (table: Table, notices: [String]) {
    let hasZone: Bool = call.session.zone.current != nil
    var notices: [String] = []
    let files: [[[JSONValue.Member]]] = try inputs.map { input in
      let documents: [JSONValue] = try input.jsonDocuments()
      let records: [JSONValue]?
      do { records = try path.map { path in try documents.flatMap(path.records) } } catch let error as KernelError {
        throw error.prefixed("'\(input.path)': ")
      }
      guard records.map({ $0.first?.elements != nil }) ?? input.isJSONArrays else {
        return try Self.objects(records ?? Self.records(of: documents, input, schema: schema, notices: &notices), input)
      }
      let rows: [[JSONValue]] = try Self.rows(of: records ?? documents, input, isUnwrapped: records != nil)
      return try arrays(rows[...], of: input, schema: schema, hasHeader: hasHeader)
    }
    let objects: [[JSONValue.Member]] = Array(files.joined())
    func location(of row: Int) -> String {
      var (file, row): (Int, Int) = (0, row)
      while row >= files[file].count {
        row -= files[file].count
        file += 1
      }
      return "'\(inputs[file].path)', object \(row + 1)"
    }
    let union: FileUnion = schema == nil && files.count > 1 ? Self.union(of: files, inputs) : FileUnion()
    if let warning = union.warning() { try TextArguments.report([warning], nil, call) }
    let columns = try schema.map { try JSONColumn.read($0) } ?? JSONColumn.find(objects[...], isExact: true)
    guard !columns.isEmpty else { throw KernelError(.io, "'\(inputs[0].path)' has no records") }
    _ = try JSONColumn.fill(columns, objects, isExact: true)
    try JSONColumn.reportLosses(columns, call)
    if schema == nil { notices += mixedColumnNotices(objects, location: location) }
    let vectors = try columns.map { column -> Vector in
      guard schema == nil, let (values, shiftedRow) = try TemporalKind.column(of: column.values) else {
        return column.values
      }
      if values.type != .date { try requireOneKindOfTime(in: column, of: union, rowCounts: files.map(\.count)) }
      if !hasZone, let row = shiftedRow {
        notices.append(
          "\(location(of: row)): `\(column.name)` is converted to UTC, because values such as "
            + "'\(column.values.text(at: row))' have an offset")
      }
      return values
    }
    return (try Table(names: columns.map(\.name), columns: vectors), notices)
  }

  /// Refuses a column of timestamps with a zone in only some files. The first value of each file decides.
  private static func requireOneKindOfTime(in column: JSONColumn, of union: FileUnion, rowCounts: [Int]) throws {
    guard let index = union.names.firstIndex(of: column.name) else { return }
    var firstFiles: [Int?] = [nil, nil]
    var start: Int = 0
    for (file, count) in rowCounts.enumerated() {
      defer { start += count }
      guard let row = (start..<start + count).first(where: { !column.values.isNull(at: $0) }) else { continue }
      var text: String = column.values.text(at: row)
      let hasZone: Bool = text.hasSuffix("Z") || text.withUTF8 { TemporalParser.offsetSeconds(in: $0) } != nil
      if firstFiles[hasZone ? 0 : 1] == nil { firstFiles[hasZone ? 0 : 1] = file }
    }
    let declarations: [FileUnion.Declaration] = try ["UTC", ""].map {
      FileUnion.Declaration(try .empty(.timestamp), zone: $0)
    }
    if let failure = try union.choose(index, among: declarations, firstFile: { firstFiles[$0] }).failure {
      throw failure
    }
  }

  private static func union(of files: [[[JSONValue.Member]]], _ inputs: [TextInput]) -> FileUnion {
    var union: FileUnion = FileUnion()
    for (objects, input) in zip(files, inputs) {
      var (names, seen): ([String], Set<String>) = ([], [])
      for members in objects {
        // Most objects repeat the keys of the first.
        for (index, member) in members.enumerated() where index >= names.count || names[index] != member.name {
          if seen.insert(member.name).inserted { names.append(member.name) }
        }
      }
      union.add(input.path, union.match(names, ignoresCase: false), names: names, hasRows: !objects.isEmpty)
    }
    return union
  }

  /// The values that should be objects, where no path names them.
  private static func records(
    of documents: [JSONValue], _ input: TextInput, schema: Table?, notices: inout [String]
  ) throws -> [JSONValue] {
    let records: [JSONValue] = documents.flatMap { $0.elements ?? [$0] }
    guard documents.count == 1, !input.hasEnding("jsonl"), !input.hasEnding("ndjson") else { return records }
    if let members = documents[0].members {
      if let rows = rows(ofColumns: members) { return rows.map(JSONValue.object) }
      if let rows = documents[0].member("data")?.elements, rows.allSatisfy({ $0.members != nil }), !rows.isEmpty,
        try schema.map({ try JSONColumn.read($0) })?.contains(where: { $0.name == "data" }) != true
      {
        if members.count > 1 {
          notices.append("'\(input.path)': the rows are those of `data`; other keys are left out")
        }
        return rows
      }
    }
    let isAnswer: Bool = records.count == 1 || records.count == 2 && records[1].members == nil
    guard isAnswer, let path = RecordPath.longest(in: documents[0]) else { return records }
    let advice: String = "to read the records inside it, pass `\(path.argument)` to `loadText`"
    guard records.count == 1 else { throw KernelError(.value, "'\(input.path)' is no array of objects", hint: advice) }
    if notices.count < 8 { notices.append("'\(input.path)' is read as one row; \(advice)") }
    return records
  }

  private static func objects(_ records: [JSONValue], _ input: TextInput) throws -> [[JSONValue.Member]] {
    try records.enumerated().map { index, value in
      guard let members = value.members else {
        throw KernelError.value("'\(input.path)': the value \(index + 1) is not a JSON object")
      }
      return members
    }
  }

  /// The rows of pandas' default layout, `{"a": {"0": 1, "1": 2}}`; nil for another object. An index other than the row
  /// numbers becomes the first column.
  private static func rows(ofColumns columns: [JSONValue.Member]) -> [[JSONValue.Member]]? {
    let cells = columns.map { column in
      if case .object(let cells) = column.value { cells } else { [JSONValue.Member]() }
    }
    guard let index = cells.first?.map(\.name), !index.isEmpty, index.allSatisfy({ Int64($0).map(String.init) == $0 }),
      cells.allSatisfy({ $0.map(\.name) == index })
    else { return nil }
    let isNumbering = index.indices.allSatisfy { index[$0] == String($0) }
    let indexName = ColumnNames.unique(columns.map(\.name) + ["index"])[columns.count]
    return index.indices.map { row in
      let values = zip(columns, cells).map { JSONValue.Member(name: $0.name, value: $1[row].value) }
      return isNumbering ? values : [JSONValue.Member(name: indexName, value: .number(index[row]))] + values
    }
  }

  /// Rows that are arrays, with the names of the columns as keys.
  private static func arrays(
    _ all: ArraySlice<[JSONValue]>, of input: TextInput, schema: Table?, hasHeader: Bool
  ) throws -> [[JSONValue.Member]] {
    var rows: ArraySlice<[JSONValue]> = all
    let header = hasHeader ? rows.popFirst()?.map { $0.text ?? $0.number ?? "" } : nil
    let width = rows.map(\.count).max() ?? 0
    let names =
      try schema.map { try JSONFiles.names(in: $0, width: width, path: input.path) }
      ?? JSONFiles.names(header ?? [], width: width)
    return rows.map { row in zip(names, row).compactMap { name, value in name.map { .init(name: $0, value: value) } } }
  }

  /// The elements of each row. A file that is one array has a row for each element, unless it is named as JSON Lines.
  /// - Parameter isUnwrapped: whether the documents are the rows already.
  private static func rows(of documents: [JSONValue], _ input: TextInput, isUnwrapped: Bool) throws -> [[JSONValue]] {
    var values: [JSONValue] = documents
    if values.count == 1, !isUnwrapped, !input.hasEnding("jsonl"), !input.hasEnding("ndjson"),
      let elements = values[0].elements
    {
      if elements.allSatisfy({ $0.elements == nil }) { return elements.map { [$0] } }
      values = elements
    }
    return try values.enumerated().map { index, value in
      guard let elements = value.elements else {
        throw KernelError.value("'\(input.path)': the value \(index + 1) is not a JSON array")
      }
      return elements
    }
  }

  /// The name of each position: that of the header, or `col0`, `col1`, ….
  private static func names(_ header: [String], width: Int) -> [String?] {
    ColumnNames.unique((0..<width).map { $0 < header.count && !header[$0].isEmpty ? header[$0] : "col\($0)" })
  }

  /// The name that a schema gives to each position; nil for a position that its column `col` leaves out.
  private static func names(in schema: Table, width: Int, path: String) throws -> [String?] {
    let names = try JSONColumn.read(schema).map(\.name)
    let rows = schema.snapshot
    guard let positions = rows.columnIndex("col").map({ rows.columns[$0] }) else {
      guard names.count == width || width == 0 else {
        throw KernelError.shape("the schema has \(names.count) columns, and '\(path)' has \(width)")
      }
      return names
    }
    var chosen = [String?](repeating: nil, count: width)
    for (row, name) in names.enumerated() where width > 0 {
      let position = Int(try positions.cell(at: row).asInt64())
      guard chosen.indices.contains(position), chosen[position] == nil else {
        throw KernelError.value("`col` of the schema must have different positions from 0 to \(width - 1)")
      }
      chosen[position] = name
    }
    return chosen
  }

  /// Names the first string of each key that has numbers too.
  private static func mixedColumnNotices(_ objects: [[JSONValue.Member]], location: (Int) -> String) -> [String] {
    var keys = Set(objects.joined().lazy.filter { $0.value.number != nil }.map(\.name))
    var notices: [String] = []
    for (row, members) in objects.enumerated() {
      for member in members {
        guard let text = member.value.text, keys.remove(member.name) != nil else { continue }
        notices.append(
          "\(location(row)): \(member.name.debugDescription) is read as strings, because of the value "
            + "\(String(text.prefix(60)).debugDescription); to read numbers, give its type in a `schema`")
      }
    }
    return notices
  }
}
