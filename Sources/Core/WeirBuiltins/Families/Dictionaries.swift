import WeirRuntime
import WeirTables

// Dictionaries, and what they have in common with sets and tables: keys, members, removal.
extension StandardCatalog {
  static let dictionaries: [Builtin] = [
    Builtin("dict(keyObj|keyType, valueObj|valueType, [ordered=false])") { call in
      .dictionary(try makeDictionary(call, isOrdered: try call.bool(2, default: false)))
    }.pure,
    Builtin(
      "syncDict(keyObj|keyType, valueObj|valueType, [sharedName], [ordered=false])", sharesUnder: "sharedName"
    ) { call in
      let dictionary = try makeDictionary(call, isOrdered: try call.bool(3, default: false), isSynchronized: true)
      if call.has(2), !call[2].isVoid { try call.session.share(.dictionary(dictionary), as: try call.string(2)) }
      return .dictionary(dictionary)
    },
    Builtin("keys(X)") { call in
      if let table = call[0].table { return .vector(try StringVector(table.columnNames)) }
      if let set = call[0].set { return .vector(set.elements.sharingHeader()) }
      return .vector(try call.dictionary(0).keys)
    }.pure,
    Builtin("values(X)") { call in
      if let table = call[0].table {
        return .vector(AnyVector(vectors: table.snapshot.columns.map { $0.sharingHeader() }))
      }
      return .vector(try call.dictionary(0).values)
    }.pure,
    Builtin("dictUpdate!(mutable dictionary, function, keys, parameters, [initFunc])", body: dictUpdate),
    Builtin("erase!(mutable obj, [key], [filter])") { call in
      if call[0].isAnyTable {
        if let table = call[0].table { try TableRules.check(.erase, table) }
        let place = call.has(2) ? 2 : 1
        let condition = call.has(place) ? call[place].copy() : .missing
        guard condition.isMissing || condition.isVoid || MetacodeChange.isMetacode(condition) else {
          throw call.expected(place, "a condition as metacode")
        }
        try MetacodeChange.delete(call[0], where: condition, call.session)
        return call[0].copy()
      }
      let removed = try call.vectorOrScalar(1)
      if let dictionary = call[0].dictionary {
        try dictionary.erase(removed)
      } else if let set = call[0].set {
        let gone = try SetObject(try removed.cast(to: set.elements.type, scale: set.elements.scale))
        try set.filter { !gone.contains($0) }
      } else {
        throw call.expected(0, "a set, dictionary or table")
      }
      return call[0].copy()
    },
    Builtin("clear!(mutable X)", body: clear),
  ]

  /// Two types make an empty dictionary; else arguments 0 and 1 are keys and values.
  private static func makeDictionary(
    _ call: borrowing Call, isOrdered: Bool, isSynchronized: Bool = false
  ) throws -> DictionaryObject {
    if !call[0].isHeap || call[0].stringValue != nil || call[0].function != nil, let key = TypeDesignator.read(call[0]),
      let value = TypeDesignator.read(call[1])
    {
      let valueType = TypeDesignator.isArray(call[1]) ? ElementType.any : value.type
      guard key.type.storage != .any else { throw call.invalid(0, "must be a type of scalars") }
      return try DictionaryObject(
        keyType: key.type, keyScale: key.scale, valueType: valueType, valueScale: value.scale, isOrdered: isOrdered,
        isSynchronized: isSynchronized)
    }
    let keys = try plain(call.vectorOrScalar(0).typedIfEmpty())
    guard keys.storage != .any, keys.storage != .array else {
      throw call.expected(0, "a vector of scalars of one type")
    }
    guard let values = try call[1].vector?.typedIfEmpty() else {
      let one = AnyVector(capacity: 1)
      one.push(call[1].copy())
      return try DictionaryObject(
        keys: keys, values: call[1].isScalar ? plain(one) : one, isOrdered: isOrdered, isSynchronized: isSynchronized)
    }
    return try DictionaryObject(keys: keys, values: values, isOrdered: isOrdered, isSynchronized: isSynchronized)
  }

  /// Scalars of one type in a tuple as a vector.
  private static func plain(_ vector: Vector) throws -> Vector { try (vector as? AnyVector)?.collapsed() ?? vector }

  private static func dictUpdate(_ call: borrowing Call) throws -> Cell {
    let dictionary = try call.dictionary(0)
    let keys = try call.vectorOrScalar(2)
    let isSingle = call[2].isScalar
    let parameters = try isSingle ? oneElement(call[3]) : elements(of: call[3], forKeys: keys.count)
    guard keys.count == parameters.count || parameters.count == 1 else {
      throw KernelError.shape("\(call.name): \(keys.count) keys and \(parameters.count) parameters")
    }
    try dictionary.change {
      for row in 0..<keys.count {
        try Interruption.check(atRow: row)
        let key = try dictionary.key(keys.cell(at: row))
        let parameter = parameters.cell(at: parameters.count == 1 ? 0 : row)
        let value = try updated(try dictionary.value(key), parameter, call)
        try Loss.check(key, value, for: dictionary)
        try dictionary.set(key, value)
      }
    }
    return call[0].copy()
  }

  /// The new value of a key whose value is `present`.
  private static func updated(
    _ present: consuming Cell?, _ parameter: consuming Cell, _ call: borrowing Call
  ) throws -> Cell {
    if let value = present { return try called(try call.function(1), value, parameter, call.session) }
    guard call.has(4), !call[4].isVoid else { return parameter }
    return try called(try call.function(4), parameter, .missing, call.session)
  }

  /// The parameters for a vector of keys. A table with a row for each key gives its rows, as dictionaries.
  private static func elements(of value: borrowing Cell, forKeys count: Int) throws -> Vector {
    guard value.table?.snapshot.rowCount == count else { return try value.vector ?? oneElement(value) }
    let rows: AnyVector = AnyVector(capacity: count)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      rows.push(try Indexing.read(value, .int(row)))
    }
    return rows
  }

  private static func oneElement(_ value: borrowing Cell) throws -> Vector {
    let one = AnyVector(capacity: 1)
    one.push(value.copy())
    return one
  }

  /// `function(first, second)`, or with a missing second argument `function(first)`.
  private static func called(
    _ function: Function, _ first: consuming Cell, _ second: borrowing Cell, _ session: SessionContext
  ) throws -> Cell {
    let count = second.isMissing ? 1 : 2
    let arguments = UnsafeMutablePointer<Cell>.allocate(capacity: 2)
    arguments.initialize(to: first)
    (arguments + 1).initialize(to: second.copy())
    defer {
      arguments.deinitialize(count: 2)
      arguments.deallocate()
    }
    return try session.call(function, arguments, count: count)
  }

  private static func clear(_ call: borrowing Call) throws -> Cell {
    switch call[0].heapKind {
    case .vector: call.arguments[0] = .vector(try call.vector(0).emptyLike(capacity: 0))
    case .dictionary: try call.dictionary(0).removeAll()
    case .table: try call.table(0).removeAllRows()
    case .set: try call[0].set?.filter { _ in false }
    case .matrix:
      guard let matrix = call[0].matrix else { break }
      call.arguments[0] = .matrix(
        try MatrixObject(values: try matrix.values.emptyLike(capacity: 0), rows: matrix.rows, columns: 0))
    default: throw call.expected(0, "a vector, matrix, set, dictionary or table")
    }
    return call[0].copy()
  }
}
