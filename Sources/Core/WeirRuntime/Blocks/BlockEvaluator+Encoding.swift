import WeirTables

// Terms in dictionary encoding. An operation on them runs once for each value, and its result keeps the codes.
extension BlockEvaluator {
  /// The operation on the distinct values of its operands; nil when those are not known or not few.
  func onValues(_ operation: NodeOperation, _ operands: [RowTerm]) throws -> RowTerm? {
    let varying = operands.filter(\.hasRows)
    for term in varying { try encode(term, for: operation, isAlone: varying.allSatisfy { $0 === term }) }
    var sources: [(codes: RowTerm, count: Int)] = []
    var count = 1
    for term in varying {
      guard let (codes, values) = term.encoding else { return nil }
      guard !sources.contains(where: { $0.codes === codes }) else { continue }
      sources.append((codes, values.count))
      count *= values.count
      // Several columns have a value for each combination of theirs. That pays only for strings.
      guard sources.count == 1 || count <= rowCount / 4 && varying.allSatisfy(\.type.isLiteral) else { return nil }
    }
    let strides = sources.indices.map { sources[..<$0].reduce(1) { $0 * $1.count } }
    // No row may have the value that the operation rejects, so the rows decide on errors.
    let found = try frame.trying {
      try RowTerm.apply(operation.kernel(), operands, frame) { term in
        guard let (codes, values) = term.encoding else { return term.value.copy() }
        guard sources.count > 1, let source = sources.firstIndex(where: { $0.codes === codes }) else {
          return .vector(values)
        }
        return .vector(try values.gather((0..<count).map { $0 / strides[source] % values.count }, threads))
      }.vector
    }
    guard let values = found ?? nil, values.count == count, !values.storage.isNested else { return nil }
    return try decoding(sources.count == 1 ? sources[0].codes : sum(sources.map(\.codes), factors: strides), values)
  }

  /// Finds the encoding of a column, if that costs less than the operation on all its rows.
  private func encode(_ term: RowTerm, for operation: NodeOperation, isAlone: Bool) throws {
    guard term.encoding == nil, !term.isDeferred, let column = term.sample else { return }
    let searches = isAlone && operation.isCostly(for: column.type)
    let matches = isAlone && operation.declaration?.tests != nil && operation.membership == nil
    guard column.storage == .symbol || searches || matches,
      let encoded = try column.encoded(searches: searches, threads)
    else { return }
    term.encoding = (try computed(.vector(encoded.codes)), encoded.values)
  }

  /// `case` or `iif` among constant or encoded strings. It chooses among their codes.
  func choiceOfStrings(_ operation: NodeOperation, _ operands: [RowTerm]) throws -> RowTerm? {
    guard case .choice(let choices, _) = operation.kind, choices.contains(where: { operands[$0].type == .string }),
      choices.allSatisfy({ index in
        let term = operands[index]
        return term.hasRows ? term.encoding?.values.type == .string : term.type == .string || term.value.isVoid
      }), operands.allSatisfy({ $0.type != .symbol })
    else { return nil }
    let values = try StringVector(count: 1)
    var codes = operands
    for index in choices {
      if let (own, texts) = operands[index].encoding {
        guard let shifted = try sum([own], factors: [1], plus: values.count) else { return nil }
        codes[index] = shifted
        try values.append(contentsOf: texts)
      } else {
        codes[index] = try computed(.int(values.count))
        try values.append(operands[index].value)
      }
    }
    // The strings themselves must give a STRING too: a scalar condition may leave only NULL.
    guard try RowTerm(operands, rowCount: rowCount, frame, operation.kernel())?.type == .string,
      let chosen = try RowTerm(codes, rowCount: rowCount, frame, operation.kernel())
    else { return nil }
    return try decoding(sum([chosen], factors: [1]), values)
  }

  /// Symbols as strings, for an operator, which treats both alike.
  func strings(of symbols: RowTerm, for operation: NodeOperation) throws -> RowTerm? {
    guard case .binary = operation.kind, let (codes, values) = symbols.encoding else { return nil }
    return try decoding(codes, try values.cast(to: .string))
  }

  /// Encoded strings over a `TextDictionary`, so that grouping and sorting find their codes again. Nil for many
  /// values: making the dictionary would cost more than the rows do.
  func withTextDictionary(_ term: RowTerm) throws -> RowTerm? {
    guard term.type == .string, let (codes, values) = term.encoding, values.count <= rowCount / 4 else { return nil }
    return try decoding(codes, try values.inTextDictionary(threads))
  }

  private func decoding(_ codes: RowTerm?, _ values: Vector) throws -> RowTerm? {
    guard let codes else { return nil }
    let term = try RowTerm([codes], rowCount: rowCount, frame) { arguments, _ in
      .vector(try values.gather(codes: try Self.codes(arguments[0])))
    }
    term?.encoding = (codes, values)
    return term
  }

  /// A linear combination of codes. A single null gives 0.
  private func sum(_ codes: [RowTerm], factors: [Int], plus offset: Int = 0) throws -> RowTerm? {
    let term = try RowTerm(codes, rowCount: rowCount, frame) { arguments, _ in
      let result = try FixedVector(.int, count: try Self.codes(arguments[0]).count)
      let (target, count) = (result.pointer(Int32.self), result.count)
      target.update(repeating: Int32(offset), count: count)
      for index in factors.indices {
        let (own, factor) = (try Self.codes(arguments[index]), Int32(factors[index]))
        let source = own.pointer(Int32.self)
        withExtendedLifetime(own) { for row in 0..<count { target[row] &+= max(source[row], 0) &* factor } }
      }
      return .vector(result)
    }
    term?.isShared = true
    return term
  }

  private static func codes(_ value: borrowing Cell) throws -> FixedVector {
    guard let codes = try value.vector?.cast(to: .int) as? FixedVector else {
      throw KernelError.type("a condition must give BOOL values, got \(ValueDescription.short(value))")
    }
    return codes
  }
}
