import WeirSeries
import WeirTables

/// Collects `Encodable` records as columns. It finds the column of a key once.
final class TableDraft {
  private struct ColumnDraft {
    /// The elements, in the type of the target's column; nil for a column whose type follows from its values.
    var vector: Vector?
    var fields: [Field] = []
    var swiftType: Any.Type = Field.self
    var declared: ValueType?
    /// Whether it has had an instant. Without a `zone`, its times are then in UTC.
    var hasInstants = false
    /// Whether it has had a time without a zone.
    var hasLocalTimes = false
    /// Whether it is a VARBINARY of a time-series table.
    var isBinary = false
    var count: Int { vector?.count ?? fields.count }
  }

  /// The columns of the target, without rows.
  private let shape: TableSnapshot?
  private let takesOtherColumns: Bool
  /// The columns that have a key, in the order of the keys.
  private(set) var names: [String] = []
  private var columns: [ColumnDraft] = []
  private var slots = KeySlots()
  private var isSnakeCase: Bool = false
  private(set) var rowCount = 0
  /// The error of a call of `Encoder` that cannot throw.
  private var failure: WeirError?
  /// The time-series table that gets the rows; nil for an ordinary one.
  var series: RecordTarget?

  /// The zone of the session that gets the rows of an ordinary table; nil keeps instants in UTC.
  var zone: SessionZone?

  /// For each column of `finished`, its instants if it has no other times.
  func origins(of table: TableSnapshot) -> [ColumnOrigin?]? {
    let origins: [ColumnOrigin?] = zip(columns, table.columns).map { own, values in
      own.hasInstants && !own.hasLocalTimes && values.type.isDateTime ? .instants(values) : nil
    }
    return origins.contains { $0 != nil } ? origins : nil
  }

  /// The columns with instants for a time-series table, in small letters.
  var utcColumns: Set<String> { Set(columns.indices.filter { columns[$0].hasInstants }.map { names[$0].lowercased() }) }

  /// - Parameter takesOtherColumns: whether a key that `target` does not have makes a new column.
  init(like target: TableSnapshot?, takesOtherColumns: Bool) throws {
    shape = try target.map { target in
      TableSnapshot(differentNames: target.names, columns: try target.columns.map { try $0.emptyLike(capacity: 0) })
    }
    self.takesOtherColumns = takesOtherColumns
  }

  func add(_ records: some Sequence<some Encodable>) throws {
    for record in records {
      try Interruption.check(atRow: rowCount)
      if rowCount == 0 { isSnakeCase = record is any SnakeCaseRecord }
      do { try FieldEncoder(draft: self, column: nil).encode(record) } catch {
        if error is WeirError || error is KernelError { throw failure ?? error }
        throw WeirError(.value, "row \(rowCount) cannot be encoded: \(error)")
      }
      if let failure { throw failure }
      rowCount += 1
    }
  }

  /// The columns that have a key.
  func finished() throws -> TableSnapshot {
    let vectors = try columns.indices.map { index -> Vector in
      try fill(index)
      let column = columns[index]
      if let vector = column.vector { return vector }
      let vector = try Field.emptyVector(for: column.fields, declared: column.declared)
      for field in column.fields { try append(field, column.swiftType, to: vector, index) }
      guard column.declared == .decimal128, series == nil else { return vector }
      return try Cell.vector(vector).withQuotientPlaces(for: column.swiftType).vector ?? vector
    }
    return try TableSnapshot(names: names, columns: vectors)
  }

  func column(of key: String) -> Int {
    let slot = slots.slot(of: key)
    guard slot == columns.count else { return slot }
    let known = shape.flatMap { shape in
      shape.columnIndex(key: key, inSnakeCase: isSnakeCase).map { (shape.names[$0], shape.columns[$0]) }
    }
    var name = known?.0 ?? key
    if known == nil, isSnakeCase {
      // The shape of a time-series table has no tags.
      let others = series?.names ?? []
      name = others.firstIndex(ofSnakeCaseKey: key).map { others[$0] } ?? key.inSnakeCase
    }
    if known == nil, !takesOtherColumns {
      refuse(.name, "there is no column `\(key)` among \(shape?.names.joined(separator: ", ") ?? "")")
    } else if names.contains(name) {
      refuse(.name, "two keys name the column `\(name)`")
    }
    names.append(name)
    columns.append(ColumnDraft(vector: known?.1, isBinary: series?.binaryColumns.contains(name.lowercased()) == true))
    return slot
  }

  func refuse(_ code: WeirError.Code, _ message: String) { failure = failure ?? WeirError(code, message) }

  func location(_ column: Int) -> String { "column `\(names[column])`, row \(rowCount)" }

  func write<Element: FieldConvertible>(_ element: Element, to column: Int) throws {
    if let failure { throw failure }
    var field: Field
    do { field = try element.field } catch {
      let cause = error as? WeirError
      throw WeirError(cause?.code ?? .value, "\(location(column)): \(cause?.message ?? "\(error)")")
    }
    if columns[column].count != rowCount {
      guard columns[column].count < rowCount else { throw WeirError(.shape, "\(location(column)): a second value") }
      try fill(column)
    }
    if case .decimal = field, series == nil, Element.fieldType == .long {
      throw WeirError(.range, "\(location(column)): \(field.shortText) is out of the range of LONG")
    }
    if case .timestamp(let time) = field {
      if time.inUTC == nil { columns[column].hasLocalTimes = true } else { columns[column].hasInstants = true }
      field = field.local(in: zone)
    }
    if series != nil { field = try seriesField(field, column) }
    if let vector = columns[column].vector { return try append(field, Element.self, to: vector, column) }
    columns[column].fields.append(field)
    // A tag gets all digits of an instant, bytes as their text, and integers in a type that has all of them.
    guard let declared = Element.fieldType, !columns[column].isBinary,
      series == nil || declared.elementType.category != .integral && !columns[column].hasInstants
    else { return }
    let isUniform = columns[column].declared == nil || columns[column].swiftType == Element.self
    columns[column].declared = columns[column].declared ?? declared
    columns[column].swiftType = isUniform ? Element.self : Field.self
  }

  /// A field as a time-series table takes it.
  private func seriesField(_ field: Field, _ column: Int) throws -> Field {
    switch field {
    case .bytes(let bytes) where columns[column].isBinary: return .text(BinaryText.text(of: bytes))
    case .timestamp:
      if columns[column].hasInstants, columns[column].hasLocalTimes, series?.showsUTC == false {
        throw WeirError(.type, "\(location(column)): a column takes instants, or times without a zone, but not both")
      }
      return field
    case .integer(let number) where number < 0:
      if let vector = columns[column].vector, vector.type.category == .integral,
        Cell.checked(number, vector.type) == nil, Cell.checked(number + 1, vector.type) != nil
      {
        // The smallest integer of the type is a value there.
        columns[column].vector = try vector.cast(to: .long)
      }
      return field
    case .decimal(let number) where number.scale == 0 && number.unscaled > Int64.max:
      if let vector = columns[column].vector, vector.type == .long {
        columns[column].vector = try vector.cast(to: .decimal128)
      }
      return field
    default: return field
    }
  }

  /// Adds a null for each earlier record that left the key out.
  private func fill(_ column: Int) throws {
    for _ in columns[column].count..<rowCount {
      if let vector = columns[column].vector {
        try append(.null, Field.self, to: vector, column)
      } else {
        columns[column].fields.append(.null)
      }
    }
  }

  private func append(_ field: Field, _ type: Any.Type, to vector: Vector, _ column: Int) throws {
    // A time-series table tells the empty string from null.
    if series != nil, case .text(let text) = field, text.isEmpty, let strings = vector as? StringVector {
      return try strings.appendEmptyText()
    }
    guard try !field.append(to: vector) else { return }
    throw WeirError(
      .type,
      "column `\(names[column])`, row \(vector.count): the \(type) \(field.shortText) cannot be stored as "
        + vector.columnTypeName)
  }
}
