import WeirAnalytics
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

// Tables from and to text files.
extension StandardCatalog {
  static let textFiles: [Builtin] = [
    Builtin(
      "loadText(filename, [delimiter], [schema], [skipRows=0], [arrayDelimiter], [containHeader], [arrayMarker], [encoding], "
        + "[sheet], [nullPadding], [mutable rejects], [nullValues], [trim], [keepEmptyRows=false], [recordPath])",
      aliases: ["ploadText"]
    ) { call in
      try naming(call.name) {
        .table(try TextArguments.table(call, .loadText))
      }
    }.reading(.storedData),
    Builtin(
      "extractTextSchema(filename, [delimiter], [skipRows=0], [sheet], [nullValues], [trim], [encoding], [recordPath])"
    ) { call in
      try naming(call.name) {
        let (names, types) = try TextArguments.schema(call, .extractTextSchema)
        return .table(try Table(names: ["name", "type"], columns: [try StringVector(names), try StringVector(types)]))
      }
    },
    Builtin(
      "saveText(obj, filename, [delimiter], [append=false], [header=true], [bom], [spreadsheet=false], "
        + "[isoTimes=false], [sqlValues=false])"
    ) { call in
      try naming(call.name) {
        let parts = try call[0].tableParts()
        let (names, columns) = try parts.map { ($0.names, []) } ?? TextArguments.columns(ofObject: call)
        let isSpreadsheet = try call.bool(6, default: false)
        var format = try TextFormat(delimiter: try call.string(2, default: ","))
        format.hasISOTimes = try call.bool(7, default: false)
        func flat(_ column: Vector) throws -> Vector {
          try ConsoleDisplay.flat(format.hasISOTimes ? ISOTimes.replaced(inTuple: column) : column)
        }
        var writer = TextWriter(
          format, escapesFormulas: isSpreadsheet,
          keepsStringsExact: parts?.isTimeSeries ?? (call[0].table?.snapshot.isTimeSeries == true),
          threads: call.session.host.threads)
        let bom = try call.string(5, default: "")
        guard bom.isEmpty || bom.lowercased() == "utf-8" else { throw call.invalid(5, "must be \"UTF-8\" or left out") }
        writer.writesSQLValues = try call.bool(8, default: false)
        if writer.writesSQLValues, try isSpreadsheet || !bom.isEmpty || call.string(2, default: ",") != "," {
          throw call.invalid(8, "cannot be combined with `delimiter`, `bom` or `spreadsheet`")
        }
        try TextArguments.checkDestination(try call.string(1), of: &writer, names: names, columns.count, call)
        let file: DataFile = try call.session.dataFile(try call.string(1))
        try writer.write(
          names: try call.bool(4, default: true) ? names : nil, to: file.path, on: file.disk,
          isAppending: try call.bool(3, default: false), byteOrderMark: isSpreadsheet || !bom.isEmpty
        ) { take in
          guard let parts else { return try take(try columns.map(flat)) }
          try parts.forEachPart { try take(try $0.map(flat)) }
        }
        return .missing
      }
    }.takingParts(0),
  ]
}

/// The arguments of the functions that read and write text files.
enum TextArguments {
  /// Which argument of a function is which.
  struct Places {
    var path = 0
    var delimiter = 1
    var schema: Int?
    var skipRows: Int
    var arrayDelimiter: Int?
    var header: Int?
    var arrayMarker: Int?
    var encoding: Int
    var sheet: Int
    var nullPadding: Int?
    var rejects: Int?
    /// `trim` is the next argument.
    var nullValues: Int
    var trim: Int { nullValues + 1 }
    var keepEmptyRows: Int?
    var recordPath: Int?
    /// Whether the rows go to a database.
    var isStored = false

    static let loadText = Places(
      schema: 2, skipRows: 3, arrayDelimiter: 4, header: 5, arrayMarker: 6, encoding: 7, sheet: 8, nullPadding: 9,
      rejects: 10, nullValues: 11, keepEmptyRows: 13, recordPath: 14)
    static let extractTextSchema = Places(skipRows: 2, encoding: 6, sheet: 3, nullValues: 4, recordPath: 7)
    static let textChunkDS = Places(
      delimiter: 2, schema: 3, skipRows: 4, arrayDelimiter: 5, header: 6, arrayMarker: 7, encoding: 13, sheet: 8,
      nullPadding: 9, nullValues: 10, keepEmptyRows: 12)
    static let loadTextEx = Places(
      path: 3, delimiter: 4, schema: 5, skipRows: 6, arrayDelimiter: 10, header: 11, arrayMarker: 12, encoding: 19,
      sheet: 13, nullPadding: 14, rejects: 15, nullValues: 16, keepEmptyRows: 18, recordPath: 20, isStored: true)
  }

  /// The records of a file, or of all files that a pattern such as `*.csv` stands for.
  /// - Parameter target: the table that they go to, whose types the columns get where their cells allow it.
  static func table(_ call: borrowing Call, _ places: Places, for target: TableSnapshot? = nil) throws -> Table {
    let inputs = try inputs(call, places)
    if try areJSON(inputs, call, places) { return try jsonTable(inputs, call, places) }
    let (loaders, described) = try describe(inputs, call, places, for: target)
    let (names, columns, read, faults) = try TextLoader.load(loaders, described)
    call.session.site.notifyOnce(TextLoader.notices(loaders, read))
    try report(TextLoader.warnings(loaders, read), faults, call)
    try store(faults.rejects, call, places)
    // Reading takes several times the memory of what is read.
    if let rows = columns.first?.count, rows >= 1 << 20 { BufferPool.giveBackIdle() }
    return try Table(names: names, columns: columns)
  }

  /// The records of `table` in batches; nil for files that are read at once.
  static func batches(_ call: borrowing Call, _ places: Places, for target: TableSnapshot?) throws -> TextBatches? {
    let file: DataFile = try call.session.dataFile(try path(call, places))
    let disk: any Disk = file.disk
    let bytes = try disk.paths(matching: file.path).reduce(0) {
      $0 + (try disk.status(of: $1)?.size ?? 0)
    }
    guard let batchBytes = PartedAppend.partBytes(of: bytes, call.session) else { return nil }
    let inputs = try inputs(call, places)
    if try areJSON(inputs, call, places) { return nil }
    let (loaders, described) = try describe(inputs, call, places, for: target, isReadInParts: true)
    return try TextBatches(loaders, described, batchBytes: batchBytes, on: disk)
  }

  private static func describe(
    _ inputs: [TextInput], _ call: borrowing Call, _ places: Places, for target: TableSnapshot?,
    isReadInParts: Bool = false
  ) throws -> ([TextLoader], [[TextColumn]]) {
    var loaders = try loaders(inputs, call, places, isReadInParts: isReadInParts)
    var described = try TextArguments.columns(call, places, &loaders)
    if let target, target.columns.count == described[0].count {
      for file in described.indices { fit(&described[file], to: target) }
      for (index, column) in described[0].enumerated() where column.turnsValuesIntoStrings {
        try DatabaseLoading.refuseIfOnlyNulls(targetIndices(described[0], target)[index], call)
      }
    } else if target == nil, places.isStored {
      let keys: [String] = try DatabaseLoading.textKeys(call)
      for file in described.indices {
        for (index, column) in described[file].enumerated()
        where column.type.category == .integral && keys.contains(column.name.lowercased()) {
          described[file][index].prefer(.symbol, scale: 0)
        }
      }
    }
    return (loaders, described)
  }

  /// The names and types that `table` finds without a schema.
  static func schema(_ call: borrowing Call, _ places: Places) throws -> (names: [String], types: [String]) {
    let inputs = try inputs(call, places)
    if try areJSON(inputs, call, places) {
      let rows = try jsonTable(inputs, call, places).snapshot
      // Lists of strings make a tuple.
      let types = rows.columns.map { $0.storage == .any ? "STRING[]" : $0.type.name + ($0 is ArrayVector ? "[]" : "") }
      return (rows.names, types)
    }
    let loaders = try loaders(inputs, call, places)
    let columns: [TextColumn] = try union(of: loaders, call) { _ in true }.columns
    call.session.site.notifyOnce(TextLoader.notices(loaders, columns))
    try report(TextLoader.warnings(loaders, columns), nil, call)
    return (columns.map(\.name), columns.map(\.type.name))
  }

  /// Lines of JSON are records of strings for those who give a delimiter, or a schema that names none of their keys.
  static func areJSON(_ inputs: [TextInput], _ call: borrowing Call, _ places: Places) throws -> Bool {
    if let place = places.recordPath, call.isGiven(place) { return true }
    guard try call.string(places.delimiter, default: "").isEmpty else { return false }
    // With `arrayMarker`, brackets enclose the cells of array vectors.
    if inputs[0].isJSONArrays { return places.arrayMarker.map { !call.has($0) || call[$0].isVoid } ?? true }
    guard inputs[0].isJSON else { return false }
    guard let place = places.schema, hasSchema(call, places) else { return true }
    let schema = try call.table(place).snapshot
    guard let names = schema.columnIndex("name").map({ schema.columns[$0] }) else { return false }
    return (0..<names.count).contains { inputs[0].hasKey(names.text(at: $0)) }
  }

  private static func jsonTable(_ inputs: [TextInput], _ call: borrowing Call, _ places: Places) throws -> Table {
    guard try call.int(places.skipRows, default: 0) == 0 else {
      throw call.invalid(places.skipRows, "must be 0 for JSON")
    }
    for case let place? in [places.rejects, places.nullValues] where call.isGiven(place) {
      throw call.invalid(place, "is not supported for JSON")
    }
    if try call.bool(places.trim, default: false) { throw call.invalid(places.trim, "is not supported for JSON") }
    var schema: Table?
    if let place = places.schema, hasSchema(call, places) { schema = try call.table(place) }
    var hasHeader = false
    if let place = places.header, call.has(place), !call[place].isVoid {
      hasHeader = try call.bool(place, default: false)
    }
    if let schema { try call.checkDatePatterns(in: schema) }
    let format: TextFormat = try format(call, places)
    try report(try inputs.compactMap { try $0.checkEncoding(format) }, nil, call)
    var path: RecordPath?
    if let place = places.recordPath { path = try RecordPath(call, place) }
    let (table, notices) = try JSONFiles.table(inputs, at: path, schema: schema, hasHeader: hasHeader, call)
    call.session.site.notifyOnce(notices)
    return table
  }

  /// Where the names differ, the columns come in the order of the table.
  private static func targetIndices(_ columns: [TextColumn], _ target: TableSnapshot) -> [Int] {
    let indices: [Int] = columns.compactMap { target.columnIndex($0.name) }
    return indices.count == columns.count ? indices : Array(columns.indices)
  }

  private static func fit(_ columns: inout [TextColumn], to target: TableSnapshot) {
    for (index, place) in targetIndices(columns, target).enumerated() {
      let wanted = target.columns[place]
      if !wanted.storage.isNested, !unreadable.contains(wanted.type) {
        columns[index].prefer(wanted.type, scale: wanted.scale)
      }
    }
  }

  /// The columns of each file: from the schema, or from samples of the files.
  static func columns(
    _ call: borrowing Call, _ places: Places, _ loaders: inout [TextLoader]
  ) throws -> [[TextColumn]] {
    guard let place = places.schema, hasSchema(call, places) else {
      let union: ColumnUnion = try union(of: loaders, call)
      return union.locating(union.columns)
    }
    let table = try call.table(place)
    try call.checkDatePatterns(in: table)
    let schema: Schema = try Schema(table.snapshot)
    let names: [String] = schema.names
    if let cells = schema.places {
      let last: Int = cells.isEmpty ? 0 : Int(clamping: try cells.cell(at: cells.count - 1).asInt64())
      for index in loaders.indices { loaders[index].expect(cellCount: last &+ 1) }
      return try loaders.map { try columns(schema, at: nil, of: $0.cellCount) }
    }
    for index in loaders.indices { try loaders[index].expect(names) }
    if loaders.allSatisfy({ $0.cellCount == names.count }) {
      try warnOfOtherNames(names, in: loaders, call)
      return try loaders.map { try columns(schema, at: reordered(names, $0), of: names.count) }
    }
    let union: ColumnUnion = try union(of: loaders, call) { $0.count == names.count }
    var all: [TextColumn] = union.columns
    let given: [TextColumn] = try columns(schema, at: try indices(of: names, in: union), of: all.count)
    if given.count == all.count { return union.locating(given) }
    // The columns that the schema leaves out get the types of the samples.
    for column in given { all[column.index] = column }
    return union.locating(all)
  }

  /// A schema for all columns goes by position. If it has the names of one file, other names show changed columns.
  private static func warnOfOtherNames(_ names: [String], in loaders: [TextLoader], _ call: borrowing Call) throws {
    guard loaders.count > 1 else { return }
    let lowered: [String] = names.map { $0.lowercased() }
    func fits(_ loader: TextLoader) -> Bool {
      loader.names.map { $0.lowercased() } == lowered || reordered(names, loader) != nil
    }
    guard let other = loaders.first(where: { $0.hasHeader && !fits($0) }), loaders.contains(where: fits) else { return }
    let changes: [String] = zip(other.names, names).filter { $0.lowercased() != $1.lowercased() }
      .map { "`\($0)` as `\($1)`" }
    try call.warn(
      .changedColumns,
      "'\(other.path)' has other columns than the schema, which reads \(changes.prefix(8).joined(separator: ", "))",
      hint: "to match columns by name, start from the schema that `extractTextSchema` gives for all files",
      subject: other.path)
  }

  /// - Parameter areNamed: whether the caller names all these columns, and so knows that some files lack them.
  private static func union(
    of loaders: [TextLoader], _ call: borrowing Call, areNamed: ([String]) -> Bool = { _ in false }
  ) throws -> ColumnUnion {
    let union: ColumnUnion = try ColumnUnion(loaders)
    for case let error? in union.mixedZones { throw error }
    var warning: TextWarning? = union.files.warning()
    if areNamed(union.names) { warning?.isRefused = false }
    try report([warning].compactMap { $0 }, nil, call)
    return union
  }

  private static func hasSchema(_ call: borrowing Call, _ places: Places) -> Bool {
    places.schema.map { call.has($0) && !call[$0].isVoid } ?? false
  }

  /// `-` stands for standard input, unless a file has that name.
  private static func path(_ call: borrowing Call, _ places: Places) throws -> String {
    let path: String = try call.string(places.path)
    return try path == "-" && !call.session.isRemote && !call.session.host.disk.exists(path) ? "/dev/stdin" : path
  }

  /// The texts of the files; at least one.
  static func inputs(_ call: borrowing Call, _ places: Places) throws -> [TextInput] {
    let names: [String] = try call[places.path].vector == nil ? [path(call, places)] : call.strings(places.path)
    guard !names.isEmpty else { throw call.invalid(places.path, "must name a file") }
    let files: [DataFile] = try names.flatMap { name in
      let file: DataFile = try call.session.dataFile(name)
      let paths: [String] = try file.disk.paths(matching: file.path)
      guard !paths.isEmpty else { throw KernelError(.io, "no file matches '\(file.path)'") }
      return paths.map { DataFile($0, on: file.disk) }
    }
    let format: TextFormat = try format(call, places)
    let all: [TextInput] = try files.map {
      try TextInput(try $0.map(), path: $0.path, format: format)
    }
    // Without a header, `""` is a row.
    let filled: [TextInput] = all.filter { format.hasHeader == false ? !$0.isWhitespace : !$0.isBlank }
    return filled.isEmpty ? all : filled
  }

  static func loaders(
    _ inputs: [TextInput], _ call: borrowing Call, _ places: Places, isReadInParts: Bool = false
  ) throws -> [TextLoader] {
    var format: TextFormat = try format(call, places)
    format.isReadInParts = isReadInParts
    try readArrayFormat(call, places, &format)
    try store([], call, places)
    let threads = call.session.host.threads
    return try inputs.map { try TextLoader($0, format, threads: threads) }
  }

  private static func format(_ call: borrowing Call, _ places: Places) throws -> TextFormat {
    let delimiter = try call.string(places.delimiter, default: "")
    var format = try TextFormat(delimiter: delimiter.isEmpty ? nil : delimiter)
    format.zone = call.session.zone.current
    if call.isGiven(places.skipRows) {
      let count: Int = try call.int(places.skipRows, default: 0)
      guard (0...1024).contains(count) else { throw call.invalid(places.skipRows, "must be 0 to 1024, got \(count)") }
      format.skippedLines = count
    }
    format.encoding = call.session.site.settings.configuration.defaultEncoding
    if call.isGiven(places.encoding) { format.encoding = try CharacterSet(call, places.encoding).name }
    format.refusesInvalidBytes = call.session.refusesInvalidBytes
    if let place = places.keepEmptyRows { format.keepsEmptyRecords = try call.bool(place, default: false) }
    if let place = places.header, call.isGiven(place) { format.hasHeader = try call.bool(place, default: true) }
    if call.isGiven(places.sheet) {
      format.sheet = try call[places.sheet].stringValue.map(SheetChoice.named) ?? .index(call.int(places.sheet))
    }
    format.nullPadding = nil
    if let place = places.nullPadding, call.isGiven(place) { format.nullPadding = try call.bool(place, default: true) }
    if let place = places.rejects { format.rejectsRecords = call.isGiven(place) }
    if call.isGiven(places.trim) { format.trimsCells = try call.bool(places.trim, default: false) }
    if call.isGiven(places.nullValues) {
      let marks: Vector = try call.vectorOrScalar(places.nullValues)
      format.nullMarks = try (0..<marks.count).map { index in
        let mark: Cell = marks.cell(at: index)
        guard mark.isScalar, mark.isNull || mark.elementType.isLiteral || mark.elementType.isNumeric else {
          throw call.expected(places.nullValues, "strings or numbers")
        }
        return ForeignBytes.bytes(of: nullMark(mark))
      }
    }
    return format
  }

  /// The text of a mark without the blanks around it. One letter in single quotes is a CHAR.
  private static func nullMark(_ mark: borrowing Cell) -> String {
    guard !mark.isNull else { return "" }
    if mark.elementType == .char { return ForeignBytes.text([UInt8(truncatingIfNeeded: mark.rawInteger)]) }
    let text: String = mark.stringValue ?? mark.text
    return String(text.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
  }

  private static func readArrayFormat(_ call: borrowing Call, _ places: Places, _ format: inout TextFormat) throws {
    if let place = places.arrayDelimiter, call.has(place), !call[place].isVoid {
      let text = Array(try call.string(place).utf8)
      guard text.count == 1 else { throw call.invalid(place, "must be one character") }
      format.arrayDelimiter = text[0]
    }
    guard let place = places.arrayMarker, call.has(place), !call[place].isVoid else { return }
    let markers = try arrayMarkers(call, place)
    guard markers.count == 2,
      !markers.contains(where: { $0 <= 32 || $0 &- 48 <= 9 || ($0 | 32) &- 97 < 26 || $0 == format.delimiter[0] }),
      (markers[0] == 34) == (markers[1] == 34)
    else { throw call.invalid(place, "must be two characters that are no blanks, letters, digits or delimiters") }
    format.arrayMarkers = (markers[0], markers[1])
  }

  private static func arrayMarkers(_ call: borrowing Call, _ place: Int) throws -> [UInt8] {
    guard let pair = call[place].pair else { return Array(try call.string(place).utf8) }
    return Array((0..<2).map { pair.elements.text(at: $0) }.joined().utf8)
  }

  /// The columns of a schema table: `name`, `type`, and maybe `format` and `col`. Where names and types are called
  /// otherwise, they come in this order.
  private struct Schema {
    let names: [String]
    let types: Vector
    let patterns: Vector?
    let places: Vector?

    init(_ rows: TableSnapshot) throws {
      let (format, place) = (rows.columnIndex("format"), rows.columnIndex("col"))
      let others = rows.columns.indices.filter { $0 != format && $0 != place }
      guard let nameIndex = rows.columnIndex("name") ?? others.first(where: { $0 != rows.columnIndex("type") }),
        let typeIndex = rows.columnIndex("type") ?? others.first(where: { $0 != nameIndex })
      else { throw KernelError.value("the schema must have the columns `name` and `type`") }
      names = (0..<rows.rowCount).map(rows.columns[nameIndex].text)
      types = rows.columns[typeIndex]
      patterns = format.map { rows.columns[$0] }
      places = place.map { rows.columns[$0] }
    }
  }

  /// The columns that a schema describes.
  /// - Parameter indices: of their cells in a record; nil for those of `col`, or else for the order of the schema.
  private static func columns(_ schema: Schema, at indices: [Int]?, of cellCount: Int) throws -> [TextColumn] {
    var columns: [TextColumn] = []
    for row in schema.names.indices {
      try Interruption.check(atRow: row)
      let place = try schema.places.map { Int(try $0.cell(at: row).asInt64()) } ?? indices?[row] ?? row
      let last = columns.last?.index ?? -1
      guard indices != nil || place > last, place < cellCount else {
        throw KernelError.value("`col` of the schema must ascend and stay below \(cellCount)")
      }
      var column = try column(named: schema.names[row], typeName: schema.types.text(at: row), index: place)
      if let pattern = schema.patterns?.text(at: row), !pattern.isEmpty {
        column.pattern = try temporalPattern(pattern, column)
      }
      columns.append(column)
    }
    return columns
  }

  /// The index of each column that a schema names.
  private static func indices(of names: [String], in union: ColumnUnion) throws -> [Int] {
    let indices: [Int] = names.compactMap(union.index(ofColumn:))
    if Set(indices).count == names.count { return indices }
    let fault: String =
      names.first { union.index(ofColumn: $0) == nil }.map { "`\($0)` is none of" } ?? "it repeats one of"
    throw KernelError(
      .value, "the schema has \(names.count) columns, the file has \(union.names.count)",
      hint: "a schema for some columns finds them by name, but \(fault) "
        + union.names.prefix(20).joined(separator: ", ") + (union.names.count > 20 ? ", ..." : ""))
  }

  /// The index of each column, if a schema names those of the header in another order.
  private static func reordered(_ names: [String], _ loader: TextLoader) -> [Int]? {
    guard loader.hasHeader, names != loader.names, Set(names) == Set(loader.names) else { return nil }
    return names.compactMap { loader.names.firstIndex(of: $0) }
  }

  private static let unreadable: Set<ElementType> = [.blob, .complex, .point, .duration, .void, .any]

  private static func column(named name: String, typeName: String, index: Int) throws -> TextColumn {
    guard let (type, scale, isArray) = TypeDesignator.read(named: typeName), type.category != .other,
      !unreadable.contains(type)
    else {
      throw KernelError.type("column `\(name)` of the schema has the type '\(typeName)', which no text can be read as")
    }
    var column = TextColumn(name: name, type: type, index: index)
    column.scale = scale
    column.isArray = isArray
    return column
  }

  private static func temporalPattern(_ text: String, _ column: TextColumn) throws -> TemporalPattern {
    guard column.type.isTemporal else {
      throw KernelError.type("column `\(column.name)` has a format and is not a temporal column")
    }
    return try TemporalPattern(text, for: column.type)
  }

  /// The columns of a value, or of what a query gives that is passed as metacode.
  static func columns(ofObject call: borrowing Call) throws -> (names: [String]?, columns: [Vector]) {
    if let code = call[0].code { return try columns(of: try call.session.evaluate(code), call) }
    return try columns(of: call[0], call)
  }

  private static func columns(
    of object: borrowing Cell, _ call: borrowing Call
  ) throws -> (names: [String]?, columns: [Vector]) {
    if let table = object.table { return (table.snapshot.names, table.snapshot.columns) }
    if let matrix = object.matrix { return (nil, (0..<matrix.columns).map { matrix.column($0) }) }
    guard let vector = object.vector else { throw call.expected(0, "a table, matrix, vector or query") }
    return (nil, [vector])
  }
}
