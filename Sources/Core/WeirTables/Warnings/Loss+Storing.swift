import WeirHost

// The checks of the routines that store values. They run before the store, and throw only when warnings are errors.
extension Loss {
  /// Reports the values that a vector of a type would not keep.
  /// - Parameter place: follows the name of the type in the message.
  @inline(never)
  package static func check(
    _ value: borrowing Cell, as type: ElementType, scale: Int, in place: @autoclosure () -> String,
    renamed: ((Loss) -> Loss)? = nil
  ) throws {
    guard type.storage.isFixedWidth else { return }
    var count: LossCount = LossCount(to: type, scale: scale, isCast: false)
    do {
      if value.isScalar {
        guard try count.loss(ofScalar: value) != nil, LossReceiver.ofTask.value?.isDue() == true else { return }
        try count.add(value)
      } else {
        try count.add(value)
        guard !count.isEmpty, LossReceiver.ofTask.value?.isDue() == true else { return }
      }
    } catch let error as KernelError where error.kind == .type || error.kind == .overflow {
      // The store rejects this value with its own message.
      return
    }
    for loss in count.losses(in: place()) { try (renamed?(loss) ?? loss).report() }
  }

  /// Checks the later values of a function whose result has the type of its first ones.
  package static func check(_ value: borrowing Cell, joinedTo first: Vector, by function: String) throws {
    guard value.isScalar || value.vector != nil, value.elementType != first.type || value.scale != first.scale else {
      return
    }
    try check(value, as: first.type, scale: first.scale, in: "result of `\(function)`") {
      Loss(
        .firstType, count: $0.count, target: $0.target, example: $0.example,
        hint: "convert the first values to a wider type")
    }
  }

  /// Checks a value for some elements of a vector.
  package static func check(_ value: borrowing Cell, for vector: Vector, _ form: Form = .vector) throws {
    guard value.raw.tag != vector.scalarTag else { return }
    try check(value, as: vector.type, scale: vector.scale, in: "\(form)")
  }

  package static func check(_ values: Vector, for column: Vector, named name: String) throws {
    guard values.type != column.type || values.scale != column.scale else { return }
    try check(.vector(values), as: column.type, scale: column.scale, in: "column `\(name)`")
  }

  /// Checks new rows, whose columns are matched by position.
  package static func check(_ rows: [Vector], for shape: TableSnapshot) throws {
    for index in 0..<min(rows.count, shape.columns.count) {
      try check(rows[index], for: shape.columns[index], named: shape.names[index])
      try check(rows[index], following: shape.columns[index], in: "column `\(shape.names[index])`")
    }
  }

  /// Checks values that are appended to strings. If these are all null, their type is likely a reader's guess.
  /// - Parameter place: follows the name of the type in the message.
  package static func check(_ values: Vector, following column: Vector, in place: @autoclosure () -> String) throws {
    let own: ElementType = values.type
    guard column.type.isLiteral, own.isNumeric && own != .char || own.isTemporal || own.isDecimal,
      !values.storage.isNested, let first = (0..<values.count).first(where: { !values.isNull(at: $0) }),
      column.hasOnlyNulls
    else { return }
    let count: Int = (first..<values.count).count { !values.isNull(at: $0) }
    try Loss(
      .nullColumn, count: count, target: "the \(column.type.name) \(place()), which has only nulls",
      example: example(values.cell(at: first)),
      hint: "a file's empty column is read as strings; give its type in a `schema`, or read all files with one pattern"
    ).report()
  }

  /// Checks the values for all rows of a column. Numbers or times for strings show that a new type was meant.
  package static func check(_ values: Vector, replacing column: Vector, named name: String) throws {
    let own: ElementType = values.type
    guard column.type.isLiteral, own.isNumeric && own != .char || own.isTemporal || own.isDecimal else {
      return try check(values, for: column, named: name)
    }
    guard let first = (0..<values.count).first(where: { !values.isNull(at: $0) }) else { return }
    try Loss(
      .keptType, count: values.count, target: "the \(column.type.name) column `\(name)`",
      example: example(values.cell(at: first)), hint: "`replaceColumn!` gives a column another type"
    ).report()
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
