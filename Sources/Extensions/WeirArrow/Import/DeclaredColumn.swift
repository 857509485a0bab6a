import WeirHost
import WeirTables

typealias ColumnType = (type: ElementType, scale: Int, isArray: Bool)

/// A column of a file that declares its type, as Parquet and Arrow do.
protocol DeclaredColumn: Sendable {
  /// The function that reads such a file with a `schema`.
  static var loaderName: String { get }
  var name: String { get }
  var field: ArrowField { get set }
  /// The type to convert the column to; nil to keep that of `field`.
  var type: ColumnType? { get set }
  /// Whether the file declares that all values are null.
  var hasNullType: Bool { get }
  /// A notice for each read of the column.
  var notice: String? { get }
}

extension DeclaredColumn {
  /// The column without rows.
  /// - Throws: `.type` when Weir has no type for it.
  func emptyVector(on disk: any Disk) throws -> Vector { try converted(ArrowColumnReader(field, on: disk).vector) }

  /// - Throws: `.range` for a value that the wanted type does not hold.
  func converted(_ vector: Vector) throws -> Vector { try type.map { try vector.converted(to: $0, name) } ?? vector }

  /// The hint for a value that the type of `field` does not hold.
  var rangeHint: String {
    guard let wider = field.values.widerType, field.values.milliseconds != .cut else { return "leave the column out" }
    let name: String = wider.name + (wider.isDecimal ? "(0)" : "") + (field.isList ? "[]" : "")
    return "`\(Self.loaderName)` reads the column if its `schema` has the type \(name) for it"
  }
}

extension Vector {
  var columnType: ColumnType { (type, scale, storage == .array) }

  /// Whether an element, or one in a list, is not null.
  var hasValues: Bool {
    let values: Vector = (self as? ArrayVector)?.values ?? self
    return !(0..<values.count).allSatisfy(values.isNull)
  }

  /// A column of nulls. A null list has one null element.
  static func nulls(_ type: ColumnType, count: Int) throws -> Vector {
    let nulls: Vector = try .nulls(type.type, count: count, scale: type.scale)
    guard type.isArray else { return nulls }
    try BufferPool.checkRoom(rowNumbers: count)
    return ArrayVector(offsets: Array(0...count), values: nulls)
  }

  /// A column without values can get any type.
  /// - Parameter name: of the column, for a warning about rounded values.
  /// - Throws: `.range` for a value that the type does not hold.
  func converted(to wanted: ColumnType, _ name: String) throws -> Vector {
    let (type, scale, isArray) = wanted
    let lists: ArrayVector? = self as? ArrayVector
    guard isArray == (lists != nil) else {
      guard hasValues else { return try .nulls(wanted, count: count) }
      throw KernelError.type("it is \(schemaType), and lists need a type such as INT[]")
    }
    let source: Vector = lists?.values ?? self
    let isChanged: Bool = source.type != type || source.scale != scale
    let result: Vector =
      try isChanged && !hasValues
      ? .nulls(type, count: source.count, scale: scale) : source.cast(to: type, scale: scale)
    if isChanged, !(source.type.isLiteral && type.isLiteral), hasValues {
      let areIntegers: Bool = source.type.category == .integral && type.category == .integral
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
