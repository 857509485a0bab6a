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
    Builtin("parseJsonTable(json, [schema], [keyCaseSensitive=true], [recordPath])", body: jsonTable).onRows(.moving),
  ]

  // MARK: jsonExtract

  private static func jsonExtract(_ call: borrowing Call) throws -> Cell {
    let types: [String: ElementType] = ["int": .int, "long": .long, "double": .double, "string": .string]
    guard let type = types[try call.string(2).lowercased()] else {
      throw call.invalid(2, "must be \"int\", \"long\", \"double\" or \"string\"")
    }
    let steps = try jsonSteps(call)
    let result = try inPieces(try jsonTexts(call), call) { piece in
      try TextRows.mapped(piece) { try JSONTape.extract(steps, from: $0, as: type) }
    }
    return call[0].vector == nil ? result.cell(at: 0) : .vector(result)
  }

  private static func jsonTexts(_ call: borrowing Call) throws -> Vector {
    try call[0].vector.flatMap { $0.rowType.isLiteral ? $0 : nil } ?? StringVector(try call.strings(0))
  }

  private static func jsonSteps(_ call: borrowing Call) throws -> [JSONTape.PathStep] {
    guard let parts = call[1].vector else { return [try jsonStep(call, call[1])] }
    return try (0..<parts.count).map { try jsonStep(call, parts.cell(at: $0)) }
  }

  private static func jsonStep(_ call: borrowing Call, _ step: borrowing Cell) throws -> JSONTape.PathStep {
    if let name = step.stringValue { return .name(Array(name.utf8)) }
    guard step.isScalar, step.elementType.category == .integral, !step.isNull, step.rawInteger != 0 else {
      throw call.expected(1, "names and positions other than 0")
    }
    return .position(Int(step.rawInteger))
  }

  // MARK: parseJsonTable

  private static func jsonTable(_ call: borrowing Call) throws -> Cell {
    var texts = try call[0].vector as? StringVector ?? StringVector(try call.strings(0))
    let isExact = try call.bool(2, default: true)
    return try naming(call.name) {
      if let path = try RecordPath(call, 3) {
        let documents: [JSONValue] = try call.strings(0).filter { !$0.isEmpty }.map { try JSONParser.document($0) }
        texts = try StringVector(try documents.map { StandardJSON.text(of: .array(try path.records(in: $0))) })
      }
      let messages = JSONMessages(
        texts, isExact: isExact, call.session.host.threads, notObjects: call.invalid(0, "must hold JSON objects"))
      let schema = call.has(1) && !call[1].isVoid ? try call.table(1) : nil
      if let schema { try call.checkDatePatterns(in: schema) }
      let columns =
        try schema.map { try JSONColumn.read($0, checksKeys: !isExact || !call.isGiven(2)) } ?? messages.table()
      if schema != nil {
        _ = try messages.fill(columns)
        try JSONColumn.reportLosses(columns, call)
      }
      return .table(try Table(names: columns.map(\.name), columns: columns.map(\.values)))
    }
  }
}
