import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

/// A column of a Parquet file, and how it is read. Each field of a struct is a column.
struct ParquetColumn: Sendable {
  typealias ColumnType = (type: ElementType, scale: Int, isArray: Bool)

  var name: String
  /// The index of the column of the file that this is, or is a field of.
  let topIndex: Int
  /// The item of DuckDB's `select`.
  var expression: String
  var field: ArrowField
  /// The leaf that has the values; nil for lists, JSON and a range index.
  var leaf: ParquetFooter.Node?
  /// The type to convert the column to; nil to keep that of `field`.
  var type: ColumnType?
  /// False for a range index of pandas, which only the file's metadata describes.
  var isStored = true

  /// The field of the values, also within lists.
  var element: ArrowField {
    get { isList ? field.children[0] : field }
    set { if isList { field.children[0] = newValue } else { field = newValue } }
  }

  private var isList: Bool { field.format != "+s" && field.children.count == 1 }

  /// The columns of a file.
  /// - Parameter fields: the types that DuckDB gives the children of the schema's root, one for each.
  static func all(of footer: ParquetFooter, _ fields: [ArrowField]) -> [ParquetColumn] {
    // A file can be read without the metadata of Arrow.
    let message = footer.metadata[StoredArrowField.key].flatMap { text in
      try? Array(text.utf8).withUnsafeBufferPointer(Base64.decoded)
    }
    let stored = message.map(StoredArrowField.fields)
    // pyarrow keeps the metadata of a file that it changes, so the types that Weir wrote may be stale then.
    let ownTypes = stored != nil ? [] : footer.metadata[ParquetWriter.typesKey]?.split(separator: ",") ?? []
    let pandas = PandasMetadata(footer.metadata[PandasMetadata.key])
    var columns: [ParquetColumn] = []
    for (index, node) in footer.nodes.enumerated() {
      var column = ParquetColumn(name: node.name, topIndex: index, expression: "#\(index + 1)", field: fields[index])
      column.field.periodFrequency = pandas.periodFrequency(of: column.name)
      var own = column.flattened(node, stored?.count == fields.count ? stored?[index] : nil)
      if ownTypes.count == fields.count, own.count == 1 {
        own[0].type = TypeDesignator.read(named: String(ownTypes[index]))
      }
      columns += own
    }
    if columns.count != fields.count || fields.contains(where: { $0.format == "+s" }) { rename(&columns, footer) }
    guard let index = pandas.rangeIndex(besides: columns.map(\.name), rowCount: footer.rowCount) else { return columns }
    let expression = "(\(index.start) + (row_number() over () - 1)::hugeint * (\(index.step)))::bigint"
    let field = ArrowField(name: index.name, format: "l")
    return columns + [
      ParquetColumn(name: index.name, topIndex: fields.count, expression: expression, field: field, isStored: false)
    ]
  }

  /// Gives a number to each field of a struct whose name another column has.
  private static func rename(_ columns: inout [ParquetColumn], _ footer: ParquetFooter) {
    let fields = columns.indices.filter { columns[$0].name != footer.nodes[columns[$0].topIndex].name }
    let names = ColumnNames.unique(footer.nodes.map(\.name) + fields.map { columns[$0].name }, separator: "_")
    for (index, name) in zip(fields, names.suffix(fields.count)) { columns[index].name = name }
  }

  private func flattened(_ node: ParquetFooter.Node, _ stored: StoredArrowField?) -> [ParquetColumn] {
    var column = self
    if field.format == "+s", !field.children.isEmpty, field.children.count == node.children.count {
      return field.children.indices.flatMap { index -> [ParquetColumn] in
        column.name = "\(name)_\(node.children[index].name)"
        column.field = field.children[index]
        column.expression = "struct_extract(\(expression), \(DuckDBConnection.literal(column.field.name)))"
        let child = stored?.children.count == node.children.count ? stored?.children[index] : nil
        return column.flattened(node.children[index], child)
      }
    }
    if element.format.hasPrefix("+") || field.format == "+m" {
      column.expression = "to_json(\(expression))::varchar"
      column.field = ArrowField(name: name, format: "u")
    } else {
      column.restore(node.firstLeaf, isList ? stored?.children.first : stored)
    }
    column.field.name = name
    return [column]
  }

  /// Undoes what DuckDB changes: it widens milliseconds, gives UUIDs as strings, zones as that of the process, and long
  /// decimals as doubles.
  private mutating func restore(_ node: ParquetFooter.Node, _ stored: StoredArrowField?) {
    if !isList { leaf = node }
    let format = element.format
    if format.hasPrefix("ts") {
      if node.unitsPerSecond == 1000 { element.milliseconds = .cut }
      element.format = format.prefix(4) + (stored?.zone ?? (node.isUTC ? "UTC" : ""))
    } else if format == "ttu", node.unitsPerSecond == 1000 {
      convert(to: "ttm") { "epoch_ms(\($0)::time)::integer" }
    } else if format == "l", let unit = stored?.durationUnit {
      element.format = "tD" + unit
    } else if format == "u", node.isUUID {
      convert(to: "z") { "from_hex(replace(\($0)::varchar, '-', ''))" }
      element.extensionName = ArrowColumn.uuidExtension
    } else if format == "u", !isList, stored?.isDictionary == true || node.isEnum {
      type = (.symbol, 0, false)
    } else if node.precision > DecimalScale.max(.decimal128) {
      element.format = "d:\(node.precision),\(node.scale)"
    }
  }

  /// Lets DuckDB convert each value.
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
    } else if ["l", "L"].contains(format), field.periodFrequency == nil {
      if wanted.type.isLiteral { convert(to: "u") { "\($0)::varchar" } }
      if wanted.type.category == .floating { convert(to: "g") { "\($0)::double" } }
      if wanted.type.isDecimal { convert(to: "d:38,0") { "\($0)::decimal(38, 0)" } }
    }
  }

  /// The column without rows.
  /// - Throws: `.type` when Weir has no type for it.
  func emptyVector(on disk: any Disk) throws -> Vector { try converted(ArrowColumnReader(field, on: disk).vector) }

  /// - Throws: `.range` for a value that the wanted type does not hold.
  func converted(_ vector: Vector) throws -> Vector {
    guard let (type, scale, isArray) = type else { return vector }
    let lists = vector as? ArrayVector
    guard isArray == (lists != nil) else {
      throw KernelError.type("it is \(TypeDesignator.name(of: vector)), and lists need a type such as INT[]")
    }
    let source = lists?.values ?? vector
    let result = try source.cast(to: type, scale: scale)
    if source.type != type || source.scale != scale, !(source.type.isLiteral && type.isLiteral) {
      let areIntegers = source.type.category == .integral && type.category == .integral
      for row in 0..<source.count where !source.isNull(at: row) {
        if result.isNull(at: row) || areIntegers && result.cell(at: row).rawInteger != source.cell(at: row).rawInteger {
          throw KernelError.range("the value \(source.text(at: row)) in row \(row) is not a valid \(type.name)")
        }
      }
      try Loss.check(.vector(source), as: type, scale: scale, in: "column `\(name)`")
    }
    return lists.map { ArrayVector(offsets: $0.offsets, values: result) } ?? result
  }
}
