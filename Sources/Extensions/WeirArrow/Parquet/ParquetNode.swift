/// An element of the schema of a Parquet file: a group, or a leaf that has values.
///
/// - Source: `parquet.thrift` and `LogicalTypes.md` of apache/parquet-format.
final class ParquetNode: @unchecked Sendable {
  // Unchecked: nothing changes after `init`.
  enum Physical: Int {
    case boolean, int32, int64, int96, float, double, bytes, fixedBytes
  }

  /// The logical type, or else the older converted type.
  enum Annotation {
    case none, string, enumeration, list, map, decimal, date, time, timestamp, integer, interval, null, uuid, half
    case variant
  }

  private(set) var name: String = ""
  private(set) var children: [ParquetNode] = []
  /// Nil for a group.
  private(set) var physical: Physical?
  /// The bytes of each value of `fixedBytes`.
  private(set) var length: Int = 0
  private(set) var annotation: Annotation = .none
  private(set) var precision: Int = 0
  private(set) var scale: Int = 0
  private(set) var isUnsigned: Bool = false
  /// The units per second of a time or timestamp; 0 for other types.
  private(set) var unitsPerSecond: Int = 0
  /// Whether a timestamp is an instant, and not a wall clock.
  private(set) var isUTC: Bool = false
  /// The index of the first leaf in a row group's columns.
  let leaf: Int
  /// The definition level from which this node is not null.
  private(set) var level: Int = 0
  /// The definition level of an empty list, for the nodes in a list.
  private(set) var listLevel: Int?
  private var isRepeated: Bool = false
  private var bitWidth: Int = 0

  private static let depthMax: Int = 96

  var firstLeaf: ParquetNode { children.first?.firstLeaf ?? self }

  /// Reads a node and its descendants, which the schema lists in preorder.
  /// - Parameter remaining: the number of elements that the list still has.
  init(
    _ reader: inout ThriftReader, parent: ParquetNode?, depth: Int, remaining: inout Int, leafCount: inout Int
  ) throws(ThriftReader.Invalid) {
    guard remaining > 0, depth < Self.depthMax else { throw ThriftReader.Invalid() }
    remaining -= 1
    leaf = leafCount
    var (childCount, repetition): (Int, Int) = (0, 0)
    var missing = ThriftReader.RequiredFields(4)
    var field: Int = try reader.beginStruct()
    while try reader.next(&field) {
      missing.remove(field)
      switch field {
      case 1: physical = Physical(rawValue: try reader.integer())
      case 2: length = try reader.integer()
      case 3: repetition = try reader.integer()
      case 4: name = try reader.string()
      case 5: childCount = try reader.integer()
      case 6: setConvertedType(try reader.integer())
      case 7: scale = try reader.integer()
      case 8: precision = try reader.integer()
      case 10: try readLogicalType(&reader)
      default: try reader.skip()
      }
    }
    try missing.check()
    if let parent {
      isRepeated = repetition == 2
      level = parent.level + (repetition == 0 ? 0 : 1)
      listLevel = isRepeated ? parent.level : parent.listLevel
    }
    if childCount > 0 { physical = nil } else { leafCount += 1 }
    while children.count < childCount {
      children.append(
        try ParquetNode(&reader, parent: self, depth: depth + 1, remaining: &remaining, leafCount: &leafCount))
    }
  }

  private func setConvertedType(_ number: Int) {
    switch number {
    case 0, 19: annotation = .string
    case 1, 2: annotation = .map
    case 3: annotation = .list
    case 4: annotation = .enumeration
    case 5: annotation = .decimal
    case 6: annotation = .date
    case 7...10:
      annotation = number < 9 ? .time : .timestamp
      unitsPerSecond = number % 2 == 1 ? 1000 : 1_000_000
      isUTC = number >= 9
    case 11...18:
      annotation = .integer
      bitWidth = 8 << ((number - 11) % 4)
      isUnsigned = number < 15
    case 21: annotation = .interval
    default: return
    }
  }

  /// By the numbers of the union `LogicalType`. The others annotate bytes, which are read as they are.
  private static let logicalTypes: [Annotation] = [
    .none, .string, .map, .list, .enumeration, .decimal, .date, .time, .timestamp, .none, .integer, .null, .string,
    .none, .uuid, .half, .variant,
  ]

  private func readLogicalType(_ reader: inout ThriftReader) throws(ThriftReader.Invalid) {
    var kind: Int = try reader.beginStruct()
    while try reader.next(&kind) {
      let own: Annotation = Self.logicalTypes.indices.contains(kind) ? Self.logicalTypes[kind] : .none
      if own != .none { annotation = own }
      var missing = ThriftReader.RequiredFields(1, 2)
      var field: Int = try reader.beginStruct()
      while try reader.next(&field) {
        missing.remove(field)
        switch (own, field) {
        case (.decimal, 1): scale = try reader.integer()
        case (.decimal, 2): precision = try reader.integer()
        case (.integer, 1): bitWidth = try reader.integer()
        case (.integer, 2): isUnsigned = !reader.isTrue
        case (.time, 1), (.timestamp, 1): isUTC = reader.isTrue
        case (.time, 2), (.timestamp, 2):
          var unit: Int = try reader.beginStruct()
          while try reader.next(&unit) {
            unitsPerSecond = unit == 1 ? 1000 : unit == 2 ? 1_000_000 : 1_000_000_000
            try reader.skip()
          }
        default: try reader.skip()
        }
      }
      if own == .decimal || own == .integer || own == .time || own == .timestamp { try missing.check() }
    }
  }

  // MARK: Types

  /// The Arrow type of the node, as DuckDB would give it. Maps and nested lists, which become JSON, all count as maps.
  /// - Returns: nil for a type that only DuckDB can tell.
  var field: ArrowField? {
    if physical != nil { return isRepeated ? Self.list(of: self) : format.map { ArrowField(name: name, format: $0) } }
    guard !isRepeated, !children.isEmpty, annotation != .variant else { return nil }
    if annotation == .map { return ArrowField(name: name, format: "+m") }
    if annotation == .list { return listField }
    var own = ArrowField(name: name, format: "+s")
    for child in children {
      guard var field = child.field else { return nil }
      field.name = child.name
      own.children.append(field)
    }
    // DuckDB renames fields whose names differ only in case.
    return Set(children.map { $0.name.lowercased() }).count == children.count ? own : nil
  }

  private var listField: ArrowField? {
    guard children.count == 1, let repeated = children.first, repeated.isRepeated else { return nil }
    if repeated.physical != nil { return Self.list(of: repeated) }
    // Early writers mark a list of structs with one field by these names.
    guard repeated.children.count == 1, repeated.name != "array", repeated.name != name + "_tuple",
      let element = repeated.children.first, !element.isRepeated
    else { return nil }
    return element.physical == nil ? ArrowField(name: name, format: "+m") : Self.list(of: element)
  }

  private static func list(of leaf: ParquetNode) -> ArrowField? {
    guard let format = leaf.format else { return nil }
    var list = ArrowField(name: "", format: "+l")
    list.children = [ArrowField(name: leaf.name, format: format)]
    return list
  }

  /// The Arrow format of the values of a leaf; nil if the annotation does not fit the physical type.
  private var format: String? {
    guard let physical, physical != .fixedBytes || (1..<1 << 28).contains(length) else { return nil }
    let unit: String = unitsPerSecond == 1000 ? "m" : unitsPerSecond == 1_000_000 ? "u" : "n"
    switch (annotation, physical) {
    case (.none, .boolean): return "b"
    case (.none, .int32), (.null, .int32): return "i"
    case (.none, .int64): return "l"
    case (.none, .int96): return "tsu:"
    case (.none, .float): return "f"
    case (.none, .double): return "g"
    case (.none, .bytes), (.none, .fixedBytes): return "z"
    case (.string, .bytes), (.string, .fixedBytes), (.enumeration, .bytes): return "u"
    case (.uuid, .fixedBytes) where length == 16: return "u"
    case (.half, .fixedBytes) where length == 2: return "e"
    case (.interval, .fixedBytes): return "tin"
    case (.date, .int32): return "tdD"
    case (.time, .int32) where unitsPerSecond == 1000: return "ttm"
    case (.time, .int64) where unitsPerSecond > 1000: return "tt" + unit
    case (.timestamp, .int64) where unitsPerSecond > 0: return "ts" + unit + ":"
    case (.integer, .int32) where bitWidth == 8: return isUnsigned ? "C" : "c"
    case (.integer, .int32) where bitWidth == 16: return isUnsigned ? "S" : "s"
    case (.integer, .int32) where bitWidth == 32: return isUnsigned ? "I" : "i"
    case (.integer, .int64) where bitWidth == 64: return isUnsigned ? "L" : "l"
    case (.decimal, .int32): return "d:\(precision),\(scale),32"
    case (.decimal, .int64): return "d:\(precision),\(scale),64"
    case (.decimal, .bytes), (.decimal, .fixedBytes): return "d:\(precision),\(scale)"
    default: return nil
    }
  }
}
