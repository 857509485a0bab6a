import WeirHost
import WeirTables

// The type and the zone of a column. Text files declare neither, so `ColumnUnion` infers their type from all samples.
extension FileUnion {
  /// The type that some files declare for a column.
  package struct Declaration {
    /// A column of that type, without rows.
    package let empty: Vector
    /// The zone of timestamps, which is empty if they have none; nil for other types.
    package let zone: String?

    package init(_ empty: Vector, zone: String?) {
      self.empty = empty
      self.zone = zone
    }

    package func isSame(as other: Declaration) -> Bool { zone == other.zone && empty.hasSchemaType(of: other.empty) }
  }

  package struct Choice {
    /// The column without rows.
    package var empty: Vector
    /// The zone of the first file that has one; nil or empty if no file with values has one.
    package var zone: String?
    /// The error for a query that reads the column, if no type holds all its values, or only some have a zone.
    package var failure: KernelError?
  }

  /// Chooses the narrowest type that holds the values of all files, and the zone of the first file that has one. Files
  /// without values decide neither, except that numbers beside an empty DOUBLE column are DOUBLE.
  /// - Parameters:
  ///   - declarations: distinct ones, at least one.
  ///   - firstFile: returns the index of the first file that has values of a declaration. It is called only if there
  ///     are several.
  package func choose(
    _ column: Int, among declarations: [Declaration], firstFile: (_ declaration: Int) throws -> Int?
  ) throws -> Choice {
    var choice: Choice = Choice(empty: declarations[0].empty)
    guard declarations.count > 1 else { return Choice(empty: choice.empty, zone: declarations[0].zone) }
    var found: [(file: Int, own: Declaration)] = []
    for index in declarations.indices {
      if let file = try firstFile(index) { found.append((file, declarations[index])) }
    }
    found.sort { $0.file < $1.file }
    guard let first = found.first else {
      for other in declarations { choice.empty = try Self.commonType(choice.empty, other.empty) ?? choice.empty }
      return choice
    }
    choice.empty = first.own.empty
    for (file, own) in found {
      guard let common = try Self.commonType(choice.empty, own.empty) else {
        let other = try found.first { try Self.commonType($0.own.empty, own.empty) == nil } ?? first
        choice.failure = KernelError(
          .type,
          "column `\(names[column])`: it is \(other.own.empty.schemaType) in '\(files[other.file].path)' and "
            + "\(own.empty.schemaType) in '\(files[file].path)'",
          hint: "leave the column out, or query these files apart and convert it")
        return choice
      }
      choice.empty = common
    }
    for other in declarations where other.empty.isPlainNumber && choice.empty.isPlainNumber {
      if let common = try Self.commonType(choice.empty, other.empty), common.type == .double { choice.empty = common }
    }
    chooseZone(of: names[column], among: found.map { (files[$0.file].path, $0.own.zone) }, for: &choice)
    return choice
  }

  private func chooseZone(of name: String, among zones: [(path: String, zone: String?)], for choice: inout Choice) {
    guard let first = zones.first(where: { $0.zone?.isEmpty == false }) else { return }
    choice.zone = first.zone
    choice.failure = zones.first { $0.zone == "" }.flatMap {
      Self.mixedZones(name, zoned: first.path, unzoned: $0.path)
    }
  }

  /// A column without rows whose type holds the values of both; nil if there is none.
  package static func commonType(_ left: Vector, _ right: Vector) throws -> Vector? {
    if left.hasSchemaType(of: right) { return left }
    guard (left.storage == .array) == (right.storage == .array), let type = commonType(left.type, right.type) else {
      return nil
    }
    let scale: Int = type.isDecimal ? max(left.scale, right.scale) : 0
    return try left.storage == .array ? ArrayVector(type, scale: scale) : .empty(type, scale: scale)
  }

  /// Each type holds the values of those before it.
  private static let ladders: [[ElementType]] = [
    [.char, .short, .int, .long], [.symbol, .string, .blob], [.minute, .second, .time, .nanotime],
    [.datetime, .timestamp, .nanotimestamp], [.month, .date, .timestamp, .nanotimestamp],
  ]

  private static func commonType(_ left: ElementType, _ right: ElementType) -> ElementType? {
    for ladder in ladders {
      if let low = ladder.firstIndex(of: left), let high = ladder.firstIndex(of: right) {
        return ladder[max(low, high)]
      }
    }
    let types: [ElementType] = [left, right]
    if types.allSatisfy({ $0.category == .integral || $0.isDecimal }) { return .decimal128 }
    if types.allSatisfy({ $0.category == .integral || $0.isDecimal || $0.category == .floating }) { return .double }
    if types.allSatisfy({ $0.hasDate }) { return types.contains(.nanotimestamp) ? .nanotimestamp : .timestamp }
    // Parquet has these as strings, and only Weir's own files restore their type.
    let texts: [ElementType] = [.string, .symbol, .uuid, .ipAddress, .int128]
    return texts.contains(left) && texts.contains(right) ? .string : nil
  }
}

extension Vector {
  fileprivate var isPlainNumber: Bool {
    storage != .array && (type.category == .integral || type.category == .floating)
  }
}
