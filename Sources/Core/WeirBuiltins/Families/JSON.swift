import WeirAnalytics
import WeirRuntime
import WeirTables

// JSON from and to values.
extension StandardCatalog {
  static let json: [Builtin] = [
    Builtin("toStdJson(obj)") { call in .string(try naming(call.name) { try StandardJSON.text(call[0]) }) },
    Builtin("fromStdJson(X)") { call in
      let texts = try call.strings(0)
      return try naming(call.name) {
        guard call[0].vector != nil else { return try JSONCells.value(texts[0]) }
        return .vector(try JSONCells.vector(texts))
      }
    },
    Builtin("toJson(X)", wantsArgumentNames: true) { call in
      .string(try naming(call.name) { try TypedJSON().text(call[0], name: call.argumentName(0) ?? "") })
    },
    Builtin("fromJson(X)") { call in
      let text = try call.string(0)
      return try naming(call.name) { try TypedJSON.value(try JSONParser.document(text)) }
    },
    Builtin("jsonExtract(json, location, type)", body: jsonExtract).takingRowByRow(0),
    Builtin("parseJsonTable(json, [schema], [keyCaseSensitive=true])", body: jsonTable),
  ]

  // MARK: jsonExtract

  private enum JSONStep {
    case name(String)
    case position(Int)
  }

  private static func jsonExtract(_ call: borrowing Call) throws -> Cell {
    let types: [String: ElementType] = ["int": .int, "long": .long, "double": .double, "string": .string]
    guard let type = types[try call.string(2).lowercased()] else {
      throw call.invalid(2, "must be \"int\", \"long\", \"double\" or \"string\"")
    }
    let steps = try jsonSteps(call)
    let column = try call[0].vector.flatMap { $0.rowType.isLiteral ? $0 : nil } ?? StringVector(try call.strings(0))
    let result = try inPieces(column, call) { piece in
      try TextRows.mapped(piece) { texts in
        let values = try Vector.empty(type, capacity: texts.count)
        for row in 0..<texts.count {
          try Interruption.check(atRow: row)
          try values.append(try extracted(texts.text(at: row), steps, type))
        }
        return values
      }
    }
    return call[0].vector == nil ? result.cell(at: 0) : .vector(result)
  }

  private static func jsonSteps(_ call: borrowing Call) throws -> [JSONStep] {
    guard let parts = call[1].vector else { return [try jsonStep(call, call[1])] }
    return try (0..<parts.count).map { try jsonStep(call, parts.cell(at: $0)) }
  }

  private static func jsonStep(_ call: borrowing Call, _ step: borrowing Cell) throws -> JSONStep {
    if let name = step.stringValue { return .name(name) }
    guard step.isScalar, step.elementType.category == .integral, !step.isNull, step.rawInteger != 0 else {
      throw call.expected(1, "names and positions other than 0")
    }
    return .position(Int(step.rawInteger))
  }

  /// Null for a text that is no JSON, a place that is not there, and a value that is not of the type.
  private static func extracted(_ text: String, _ steps: [JSONStep], _ type: ElementType) throws -> Cell {
    var place: JSONValue?
    do {
      place = try JSONParser.document(text)
    } catch is KernelError {
      return .null(type)
    }
    for step in steps {
      switch step {
      case .name(let name): place = place?.member(name)
      case .position(let position): place = place?.element(position)
      }
    }
    switch place {
    case .number(let digits)? where type == .string: return .string(digits)
    case .number(let digits)?: return number(digits, type)
    case .string(let text)? where type == .string: return .string(text)
    case .bool(let flag)? where type == .string: return .string(flag ? "true" : "false")
    case .bool(let flag)?: return try Cell.int(flag ? 1 : 0).cast(to: type)
    default: return .null(type)
    }
  }

  /// The number cut off at its point; null when it is beyond the type.
  private static func number(_ digits: String, _ type: ElementType) -> Cell {
    let value = Double(digits) ?? .nan
    if type == .double { return .double(value.isFinite ? value : .null) }
    guard let whole = Int64(digits) ?? Int64(exactly: value.rounded(.towardZero)) else { return .null(type) }
    guard type == .long else { return Int32(exactly: whole).map { .int($0) } ?? .null(.int) }
    return .long(whole)
  }

  // MARK: parseJsonTable

  private static func jsonTable(_ call: borrowing Call) throws -> Cell {
    let texts = try call.strings(0)
    let isExact = try call.bool(2, default: true)
    return try naming(call.name) {
      var objects: [[JSONValue.Member]] = []
      for text in texts {
        for document in try JSONParser.documents(text) {
          for object in document.elements ?? [document] {
            guard case .object(let members) = object else { throw call.invalid(0, "must hold JSON objects") }
            objects.append(members)
          }
        }
      }
      let schema = call.has(1) && !call[1].isVoid ? try call.table(1) : nil
      if let schema { try call.checkDatePatterns(in: schema) }
      let columns = try schema.map(JSONColumn.read) ?? JSONColumn.table(of: objects, isExact: isExact)
      if schema != nil {
        _ = try JSONColumn.fill(columns, objects, isExact: isExact)
        try JSONColumn.checkKeys(columns, objects, isExact: isExact, call)
        try JSONColumn.reportLosses(columns, call)
      }
      return .table(try Table(names: columns.map(\.name), columns: columns.map(\.values)))
    }
  }
}
