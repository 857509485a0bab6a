import WeirHost

// The checks of the routines that store values. They run before the store.
extension Loss {
  /// Reports the values that a vector of a type would not keep.
  /// - Parameters:
  ///   - place: follows the name of the type in the message.
  ///   - isUpdate: the values replace those of a table, so integers refuse a fraction.
  /// - Returns: whether a value changes.
  @inline(never)
  @discardableResult
  package static func check(
    _ value: borrowing Cell, as type: ElementType, scale: Int, in place: @autoclosure () -> String,
    isUpdate: Bool = false
  ) throws -> Bool {
    guard type.storage.isFixedWidth else { return false }
    var count: LossCount = LossCount(to: type, scale: scale, isCast: false)
    count.refusesFractions = isUpdate && type.category == .integral
    do { try count.add(value) } catch let error as KernelError where error.kind == .type || error.kind == .overflow {
      // The store rejects this value with its own message.
      return false
    }
    guard !count.isEmpty else { return false }
    for loss in count.losses(in: place()) { try loss.report() }
    return true
  }

  /// Checks a value for some elements of a vector.
  package static func check(_ value: borrowing Cell, for vector: Vector, _ form: Form = .vector) throws {
    guard value.raw.tag != vector.scalarTag else { return }
    try check(value, as: vector.type, scale: vector.scale, in: "\(form)")
  }

  /// Refuses integers that are out of the range of a vector of narrower integers, whose type they are about to get.
  package static func checkRange(
    of values: @autoclosure () throws -> Vector, _ type: ElementType, for vector: Vector
  )
    throws
  {
    guard type.category == .integral, vector.type.category == .integral, type.storage.width > vector.type.storage.width
    else { return }
    try check(.vector(try values()), for: vector)
  }

  @discardableResult
  package static func check(
    _ values: Vector, for column: Vector, named name: String, isUpdate: Bool = false
  ) throws
    -> Bool
  {
    guard values.type != column.type || values.scale != column.scale else { return false }
    return try check(.vector(values), as: column.type, scale: column.scale, in: "column `\(name)`", isUpdate: isUpdate)
  }

  /// Checks new rows, whose columns are matched by position.
  /// - Parameter key: the columns in which no two rows of the table are equal; nil for the key of `shape`.
  package static func check(_ rows: [Vector], for shape: TableSnapshot, key: [Int]? = nil) throws {
    var changed: [Int] = []
    for index in 0..<min(rows.count, shape.columns.count) where rows[index].scalarTag != shape.columns[index].scalarTag
    {
      if try check(rows[index], for: shape.columns[index], named: shape.names[index]) { changed.append(index) }
      try check(rows[index], following: shape.columns[index], in: "column `\(shape.names[index])`")
    }
    if let repeated = RepeatedTimes.ofTask { try check(rows, for: shape, key: key, repeated) }
    // The batches of a handler are arbitrary.
    guard !changed.isEmpty, let key = try key ?? shape.key?.indices(in: shape), !Misfits.areCollected, !isTolerated,
      let first = changed.first(where: key.contains),
      key.allSatisfy({ $0 < rows.count && rows[$0].count == rows[first].count })
    else { return }
    let stored: [Vector] = try key.map { index in
      let column: Vector = shape.columns[index]
      return changed.contains(index) ? try rows[index].converted(to: column.type, scale: column.scale) : rows[index]
    }
    let (before, after) = (try BatchKeys(key.map { rows[$0] }), try BatchKeys(stored))
    guard (0..<before.count).contains(where: { before.firstRow(equalTo: $0) != after.firstRow(equalTo: $0) }) else {
      return
    }
    let type: ElementType = shape.columns[first].type
    throw KernelError(
      refusing: type.isTemporal ? .lostTime : .lostFraction,
      "two rows would get the same key in the \(type.name) column `\(shape.names[first])`",
      spelling: "give the column a finer type, or convert the values with `\(type.name.lowercased())`")
  }

  /// Refuses rows whose key stands for two instants.
  @inline(never)
  private static func check(
    _ rows: [Vector], for shape: TableSnapshot, key given: [Int]?, _ repeated: RepeatedTimes
  ) throws {
    guard let key = try given ?? shape.key?.indices(in: shape),
      key.contains(where: { shape.columns[$0].type.isDateTime }),
      key.allSatisfy({ $0 < rows.count && rows[$0].count == rows[0].count })
    else { return }
    let stored: [Vector] = key.map { shape.columns[$0] }
    let keys: [Vector] = try zip(key, stored).map { try rows[$0].converted(to: $1.type, scale: $1.scale) }
    // The shape of a table on disk has no rows, and `Misfits` needs a verdict for each row by itself.
    try repeated.requireDistinct(
      keys, among: given == nil && !Misfits.areCollected ? stored : nil, named: key.map { shape.names[$0] })
  }

  /// Refuses numbers and times after strings that are all null, because that type is likely a reader's guess.
  /// - Parameter place: follows the name of the type in the message.
  package static func check(_ values: Vector, following column: Vector, in place: @autoclosure () -> String) throws {
    guard column.givesWay(to: values) else { return }
    try refuseAsStrings(
      values, .nullColumn, "the \(column.type.name) \(place()), which has only nulls",
      hint: "a file's empty column is read as strings; give its type in a `schema`, or convert the values with `string`"
    )
  }

  /// Checks the values for all rows of a column. Numbers or times for strings show that a new type was meant.
  package static func check(_ values: Vector, replacing column: Vector, named name: String) throws {
    guard column.type.isLiteral, values.type.isQuantity else {
      return _ = try check(values, for: column, named: name, isUpdate: true)
    }
    try refuseAsStrings(
      values, .keptType, "the \(column.type.name) column `\(name)`",
      hint: "`replaceColumn!` gives a column another type, and `string` converts the values")
  }

  private static func refuseAsStrings(_ values: Vector, _ kind: Warning, _ target: String, hint: String) throws {
    let rows = (0..<values.count).lazy.filter { !values.isNull(at: $0) }
    guard let first = rows.first else { return }
    try Loss(kind, count: rows.count, target: target, example: example(values.cell(at: first)), hint: hint).refuse()
  }

  package static func check(_ keys: borrowing Cell, _ values: borrowing Cell, for dictionary: DictionaryObject) throws {
    if keys.elementType != dictionary.keyType || dictionary.keyType.isDecimal {
      try check(keys, as: dictionary.keyType, scale: dictionary.keyScale, in: "keys of a dictionary")
    }
    if values.elementType != dictionary.valueType || dictionary.valueType.isDecimal {
      try check(values, as: dictionary.valueType, scale: dictionary.valueScale, in: "values of a dictionary")
    }
  }
}

extension ElementType {
  /// Whether it is a number or a time. A CHAR may be a letter.
  fileprivate var isQuantity: Bool { isNumeric && self != .char || isTemporal || isDecimal }
}

extension Vector {
  /// Whether these are strings of only nulls, such as an empty column of a file, and `values` are numbers or times.
  fileprivate func givesWay(to values: Vector) -> Bool {
    type.isLiteral && values.type.isQuantity && !values.storage.isNested && hasOnlyNulls && !values.isEmpty
      && !values.hasOnlyNulls
  }

  /// This vector as the start of a result that `values` continue. Strings of only nulls take their type.
  package func preceding(_ values: Vector) throws -> Vector { givesWay(to: values) ? try values.nulls(count) : self }
}
