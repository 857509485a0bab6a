import WeirTables

extension ParquetWriter {
  /// The physical types of Parquet, with their numbers.
  enum Physical: Int {
    case boolean, int32, int64
    case float = 4, double, bytes
    /// Sixteen bytes in big-endian order.
    case fixedBytes
  }

  /// A column in the schema of the file, and the conversion of its values. All columns and list elements are optional.
  final class Field {
    let name: String
    let isList: Bool
    /// The type that the elements are cast to first.
    private(set) var type: ElementType
    let scale: Int
    private(set) var physical: Physical = .int32
    /// The number of stored units in one unit of `type`.
    private(set) var factor: Int64 = 1
    /// The number of the `ConvertedType`, which older readers need.
    private var converted: Int?
    private var logical: ThriftWriter?
    private var precision: Int?

    var path: [String] { isList ? [name, "list", "element"] : [name] }

    /// - Parameters:
    ///   - column: is not a tuple.
    ///   - hasExtraDigit: whether a DECIMAL32 or DECIMAL64 has a value with more digits than the type guarantees.
    init(_ name: String, like column: Vector, hasExtraDigit: Bool) {
      let elements: Vector = (column as? ArrayVector)?.values ?? column
      self.name = name
      isList = column is ArrayVector
      type = elements.type
      scale = elements.scale
      switch elements.type {
      case .bool: store(.int, as: .boolean, converted: nil)
      case .char: store(.int, as: .int32, converted: 15)
      case .short: store(.int, as: .int32, converted: 16)
      case .int, .void: store(.int, as: .int32, converted: 17)
      case .long: store(.long, as: .int64, converted: 18)
      case .float: physical = .float
      case .double: physical = .double
      case .date, .month: store(.date, as: .int32, converted: 6, logical: ThriftWriter(6))
      case .minute, .second, .time: storeTime(kind: 7, unit: 2, nanoseconds: 1000, converted: 8)
      case .nanotime: storeTime(kind: 7, unit: 3, nanoseconds: 1, converted: nil)
      case .dateHour, .datetime, .timestamp: storeTime(kind: 8, unit: 1, nanoseconds: 1_000_000, converted: 9)
      case .nanotimestamp: storeTime(kind: 8, unit: 3, nanoseconds: 1, converted: nil)
      case .decimal32, .decimal64, .decimal128: storeDecimal(digits: DecimalScale.max(type) + (hasExtraDigit ? 1 : 0))
      case .uuid: store(.uuid, as: .fixedBytes, converted: nil, logical: ThriftWriter(14))
      case .blob: physical = .bytes
      default: store(.string, as: .bytes, converted: 0, logical: ThriftWriter(1))
      }
    }

    @inline(never)
    private func store(_ type: ElementType, as physical: Physical, converted: Int?, logical: ThriftWriter? = nil) {
      self.type = type
      self.physical = physical
      self.converted = converted
      self.logical = logical
    }

    /// - Parameters:
    ///   - kind: the field of the union `LogicalType`.
    ///   - unit: the field of the union `TimeUnit`, whose length is `nanoseconds`.
    @inline(never)
    private func storeTime(kind: Int, unit: Int, nanoseconds: Int64, converted: Int?) {
      var time = ThriftWriter()
      // The values are wall-clock times, not instants in UTC.
      time.add(1, bool: false)
      time.add(2, struct: ThriftWriter(unit))
      factor = Int64(type.nanosecondsPerUnit) / nanoseconds
      store(type, as: .int64, converted: converted, logical: ThriftWriter(kind, time))
    }

    private func storeDecimal(digits: Int) {
      var decimal = ThriftWriter()
      decimal.add(1, int32: scale)
      decimal.add(2, int32: digits)
      precision = digits
      let physical: Physical = digits <= 9 ? .int32 : digits <= 18 ? .int64 : .fixedBytes
      store(digits <= 18 ? type : .decimal128, as: physical, converted: 5, logical: ThriftWriter(5, decimal))
    }

    /// The `SchemaElement` of each name in `path`.
    var schemaElements: [ThriftWriter] {
      let optional: Int = 1
      var leaf = ThriftWriter()
      leaf.add(1, int32: physical.rawValue)
      if physical == .fixedBytes { leaf.add(2, int32: 16) }
      leaf.add(3, int32: optional)
      leaf.add(4, string: isList ? path[2] : name)
      if let converted { leaf.add(6, int32: converted) }
      if let precision {
        leaf.add(7, int32: scale)
        leaf.add(8, int32: precision)
      }
      if let logical { leaf.add(10, struct: logical) }
      guard isList else { return [leaf] }
      var list: ThriftWriter = Self.group(name, repetition: optional, childCount: 1)
      list.add(6, int32: 3)
      list.add(10, struct: ThriftWriter(3))
      return [list, Self.group(path[1], repetition: 2, childCount: 1), leaf]
    }

    /// - Parameter repetition: 0 for required, 1 for optional, 2 for repeated.
    static func group(_ name: String, repetition: Int, childCount: Int) -> ThriftWriter {
      var group = ThriftWriter()
      group.add(3, int32: repetition)
      group.add(4, string: name)
      group.add(5, int32: childCount)
      return group
    }
  }
}
