import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// A column of a Parquet file, and how it is read. Each field of a struct is a column.
struct ParquetColumn: DeclaredColumn {
  static let loaderName: String = "parquet::loadParquet"

  var name: String
  /// The index of the column of the file that this is, or is a field of.
  let topIndex: Int
  /// The item of DuckDB's `select`.
  var expression: String
  var field: ArrowField
  /// The leaf that has the values; nil for lists, JSON and a range index.
  var leaf: ParquetNode?
  /// The leaf that Weir decodes, also for lists; nil for a range index and with an `obstacle`.
  var decodedLeaf: ParquetNode?
  /// The reason why DuckDB has to read the column, such as "is compressed with brotli".
  var obstacle: String?
  /// The error of loading DuckDB's library, if that was asked for the type in vain. `field` is a guess then.
  var libraryFailure: KernelError?
  var type: ColumnType?
  /// A range index of pandas, which only the file's metadata describes.
  var rangeIndex: PandasMetadata.RangeIndex?
  var notice: String?

  var isStored: Bool { rangeIndex == nil }
  var hasNullType: Bool { leaf?.annotation == .null }

  /// The field of the values, also within lists.
  var element: ArrowField {
    get { isList ? field.children[0] : field }
    set { if isList { field.children[0] = newValue } else { field = newValue } }
  }

  private var isList: Bool { field.isList }

  /// The columns of a file.
  /// - Parameters:
  ///   - zoneDisk: has the time zones.
  ///   - duckDBFields: returns the types that DuckDB gives the children of the schema's root. It is called only if
  ///     DuckDB has to read one of them.
  static func all(
    of footer: ParquetFooter, zoneDisk: any Disk, duckDBFields: () throws -> [ArrowField]
  ) throws -> [ParquetColumn] {
    // A file can be read without the metadata of Arrow.
    let message = footer.metadata[StoredArrowField.key].flatMap { text in
      try? Array(text.utf8).withUnsafeBufferPointer(Base64.decoded)
    }
    let stored = message.map(StoredArrowField.fields)
    // pyarrow keeps the metadata of a file that it changes, so the types that Weir wrote may be stale then.
    let ownTypes = stored != nil ? [] : footer.metadata[ParquetWriter.typesKey]?.split(separator: ",") ?? []
    let pandas = PandasMetadata(footer.metadata[PandasMetadata.key])
    let periods: [String: String] = pandas.periodFrequencies
    let times: [String: String] = stored == nil ? pandas.timeColumns : [:]
    let count: Int = footer.nodes.count
    var (columns, hasStructs): ([ParquetColumn], Bool) = ([], false)
    var foreignFields: [ArrowField]?
    columns.reserveCapacity(count + 1)
    for (index, node) in footer.nodes.enumerated() {
      let known: ArrowField? = node.field
      var column = ParquetColumn(
        name: node.name, topIndex: index, expression: "#" + String(index + 1),
        field: known ?? ArrowField(name: node.name, format: "u"))
      column.obstacle = known == nil ? "has a type that Weir does not decode" : footer.obstacle(in: node)
      if column.obstacle != nil {
        column.libraryFailure = columns.lazy.compactMap { $0.libraryFailure }.first ?? ParquetReader.libraryFailure
        if column.libraryFailure == nil, foreignFields == nil { foreignFields = try duckDBFields() }
        if let foreignFields { column.field = foreignFields[index] }
      }
      if !periods.isEmpty { column.field.periodFrequency = periods[node.name] }
      hasStructs = hasStructs || column.field.format == "+s"
      let first: Int = columns.count
      column.flatten(node, stored?.count == count ? stored?[index] : nil, into: &columns)
      if !times.isEmpty, let zone = times[node.name] { columns[first].restoreTimes(zone: zone, on: zoneDisk) }
      if ownTypes.count == count, columns.count == first + 1 {
        columns[first].type = TypeDesignator.read(named: String(ownTypes[index]))
      }
    }
    if hasStructs { rename(&columns, footer) }
    let names: [String] = columns.map { $0.name }
    guard let index = pandas.rangeIndex(besides: names, rowCount: footer.rowCount, unnamed: PandasMetadata.indexName)
    else {
      return columns
    }
    let field = ArrowField(name: index.name, format: "l")
    return columns + [ParquetColumn(name: index.name, topIndex: count, expression: "", field: field, rangeIndex: index)]
  }

  /// Gives a number to each field of a struct whose name another column has.
  private static func rename(_ columns: inout [ParquetColumn], _ footer: ParquetFooter) {
    let fields = columns.indices.filter { columns[$0].name != footer.nodes[columns[$0].topIndex].name }
    let names = ColumnNames.unique(footer.nodes.map(\.name) + fields.map { columns[$0].name }, separator: "_")
    for (index, name) in zip(fields, names.suffix(fields.count)) { columns[index].name = name }
  }

  private mutating func flatten(_ node: ParquetNode, _ stored: StoredArrowField?, into columns: inout [ParquetColumn]) {
    if field.format == "+s", !field.children.isEmpty, field.children.count == node.children.count {
      let storedFields: [StoredArrowField] = stored?.children ?? []
      for (index, child) in node.children.enumerated() {
        var column: ParquetColumn = self
        column.name = "\(name)_\(child.name)"
        column.field = field.children[index]
        column.expression = "struct_extract(\(expression), \(DuckDBConnection.literal(column.field.name)))"
        column.flatten(child, storedFields.count == node.children.count ? storedFields[index] : nil, into: &columns)
      }
      return
    }
    if element.format.utf8.first == UInt8(ascii: "+") || field.format == "+m" {
      expression = "to_json(\(expression))::varchar"
      field = ArrowField(name: name, format: "u")
      obstacle = obstacle ?? "is a map or a nested list"
    } else {
      restore(node.firstLeaf, isList ? stored?.children.first : stored)
      if obstacle == nil { decodedLeaf = node.firstLeaf }
    }
    field.name = name
    columns.append(self)
  }

  /// Adds the facts that only Arrow's metadata has, and undoes what DuckDB changes: it widens milliseconds, gives UUIDs
  /// as strings, zones as that of the process, and long decimals as doubles.
  private mutating func restore(_ node: ParquetNode, _ stored: StoredArrowField?) {
    if !isList { leaf = node }
    let format = element.format
    if format.hasPrefix("ts") {
      if node.unitsPerSecond == 1000 { element.milliseconds = .cut }
      element.format = format.prefix(4) + (stored?.zone ?? (node.isUTC ? "UTC" : ""))
    } else if format == "ttu", node.unitsPerSecond == 1000 {
      convert(to: "ttm") { "epoch_ms(\($0)::time)::integer" }
    } else if format == "l", let unit = stored?.durationUnit {
      element.format = "tD" + unit
    } else if format == "u", node.annotation == .uuid {
      convert(to: "z") { "from_hex(replace(\($0)::varchar, '-', ''))" }
      element.extensionName = ArrowColumn.uuidExtension
    } else if format == "u", !isList, stored?.isDictionary == true || node.annotation == .enumeration {
      type = (.symbol, 0, false)
    } else if node.annotation == .decimal, node.precision > DecimalScale.max(.decimal128) {
      element.format = "d:\(node.precision),\(node.scale)"
    } else if format == "z", stored?.isInt128 == true {
      notice = "the column `\(name)` has integers of 128 bits, which are read as BLOBs of 16 bytes"
    }
  }

  /// Adds an entry of `PandasMetadata.timeColumns`. Times in an unknown zone stay in UTC.
  private mutating func restoreTimes(zone: String, on disk: any Disk) {
    guard let leaf else { return }
    if zone.isEmpty {
      if field.format == "ttu" { field.format = "tDu" }
    } else if field.format.hasPrefix("ts"), leaf.isUTC || leaf.physical == .int96,
      (try? TimeZone.ofArrow(zone, on: disk)) != nil
    {
      field.format = field.format.prefix(4) + zone
    }
  }

  /// Reads the values in another format. DuckDB converts them by `value`, and `ParquetVectorBuilder` by the format.
  private mutating func convert(to format: String, _ value: (String) -> String) {
    expression = isList ? "list_transform(\(expression), lambda x: \(value("x")))" : value(expression)
    element.format = format
  }

  /// Sets the type that a schema asks for. The values are read in a type that holds them, so that only `wanted` limits
  /// them.
  mutating func request(_ wanted: ColumnType) {
    type = wanted
    // A schema may ask for the numbers of periods.
    if wanted.type.category == .integral { field.periodFrequency = nil }
    let format = element.format
    if format.hasPrefix("ts"), wanted.type.isTemporal, ![.nanotimestamp, .nanotime].contains(wanted.type) {
      element.milliseconds = .cut
    } else if ["c", "s", "i"].contains(format), wanted.type.category != .logical {
      convert(to: "l") { "\($0)::bigint" }
    } else if format == "f", wanted.type == .double {
      element.isWidened = true
    } else if ["l", "L"].contains(format), field.periodFrequency == nil {
      if wanted.type.isLiteral { convert(to: "u") { "\($0)::varchar" } }
      if wanted.type.category == .floating { convert(to: "g") { "\($0)::double" } }
      if wanted.type.isDecimal { convert(to: "d:38,0") { "\($0)::decimal(38, 0)" } }
    }
  }
}
