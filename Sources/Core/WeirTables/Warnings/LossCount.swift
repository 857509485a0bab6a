import WeirHost

/// Counts the values that a conversion to one type does not keep.
///
///     var count = LossCount(to: .int, scale: 0, isCast: true)
///     try count.add(strings, result: integers)
///     for loss in count.losses(in: nil) { try loss.report() }
package struct LossCount {
  private let type: ElementType
  private let scale: Int
  private let isCast: Bool
  /// Whether a number that is rounded counts as refused.
  package var refusesFractions: Bool = false
  private var found: [(kind: Warning, isRefused: Bool, count: Int, values: Vector, row: Int)] = []

  /// The converted copies of a block stay in the cache.
  private static let blockRows: Int = 4096

  package init(to type: ElementType, scale: Int, isCast: Bool) {
    self.type = type
    self.scale = type.isDecimal ? scale : 0
    self.isCast = isCast
  }

  package var isEmpty: Bool { found.isEmpty }
  package var hasRefusal: Bool { found.contains { $0.isRefused } }

  package mutating func add(_ value: borrowing Cell) throws {
    if let values = value.vector { return try add(values) }
    if value.isScalar {
      if let kind = try loss(ofScalar: value) { note(kind, try Vector.repeating(value, count: 1), 0) }
      return
    }
    if let values = value.matrix?.values ?? value.pair?.elements ?? value.set?.elements { return try add(values) }
    if isCast, let rows = value.table?.snapshot {
      // A cast leaves the key columns as they are.
      for (name, column) in zip(rows.names, rows.columns) where rows.key?.contains(name) != true { try add(column) }
    }
    if let values = try value.dictionary?.values { try add(values) }
  }

  /// Whether the cast of a scalar has kept it.
  package func keeps(_ value: borrowing Cell, result: borrowing Cell) throws -> Bool {
    guard var text = value.stringValue else { return try loss(ofScalar: value) == nil }
    let isNull: Bool = result.isNull
    return text.withUTF8 { LossRule.loss(ofText: $0, as: type, givesNull: isNull) } == nil
  }

  private func loss(ofScalar value: borrowing Cell) throws -> Warning? {
    let own: ElementType = value.elementType
    return try LossRule(from: own, scale: own.isDecimal ? value.scale : 0, to: type, scale: scale, isCast: isCast)?
      .loss(of: value, as: type, scale: scale)
  }

  /// - Parameter result: the converted values, if the caller has them.
  @inline(never)
  package mutating func add(_ values: Vector, result: Vector? = nil, on threads: (any Threads)? = nil) throws {
    if values.storage == .array, let lists = values as? ArrayVector { return try add(lists.values) }
    if values.storage == .any {
      try ValueWalk.check()
      for row in 0..<values.count {
        try Interruption.check(atRow: row)
        try add(values.cell(at: row))
      }
      return
    }
    guard let rule = LossRule(from: values.type, scale: values.scale, to: type, scale: scale, isCast: isCast) else {
      return
    }
    if case .parsing = rule { return try add(texts: values, result: result, threads ?? SerialThreads()) }
    guard values.count > 4 else { return try check(values, rule) { _ in true } }
    for start in stride(from: 0, to: values.count, by: Self.blockRows) {
      try Interruption.check()
      let count: Int = min(Self.blockRows, values.count - start)
      try add(block: values.slice(start, count), result: result?.slice(start, count), rule)
    }
  }

  /// Like the cast, it reads each distinct string of a dictionary once, and other strings on all threads.
  private mutating func add(texts: Vector, result: Vector?, _ threads: any Threads) throws {
    if !type.isNumeric, result?.hasNull == false { return }
    let (type, scale) = (type, scale)
    let mark: (Vector, Vector?) throws -> Vector = {
      try Self.marks(of: $0, result: try $1 ?? $0.cast(to: type, scale: scale))
    }
    let marks: Vector
    if let symbols = texts as? SymbolVector {
      marks = try symbols.mappingValues { try mark($0, nil) }
    } else if texts.count < Shortcut.blocks.threshold(20_000) {
      marks = try mark(texts, result)
    } else {
      marks =
        try texts.mappingDictionary(threads) { try mark($0, nil) }
        ?? RowBlocks(rowCount: texts.count, blockRows: Self.blockRows, threads).column {
          try mark(texts.slice($0.lowerBound, $0.count), result?.slice($0.lowerBound, $0.count))
        }
    }
    defer { withExtendedLifetime(marks) {} }
    let codes: UnsafeMutablePointer<Int8> = marks.pointer(Int8.self)
    for row in 0..<marks.count where codes[row] > 0 { note(codes[row] == 1 ? .lostValue : .cutString, texts, row) }
  }

  /// For each string: 0 if it is kept, 1 if it is lost, and 2 if it is cut.
  private static func marks(of texts: Vector, result: Vector) throws -> Vector {
    guard let strings = try texts as? StringVector ?? texts.cast(to: .string) as? StringVector else {
      preconditionFailure("only strings are parsed")
    }
    let marks: FixedVector = try FixedVector(.char, count: strings.count)
    let (codes, hasNull, type) = (marks.pointer(Int8.self), result.hasNull, result.type)
    for row in 0..<strings.count {
      try Interruption.check(atRow: row)
      let givesNull: Bool = hasNull && result.isNull(at: row)
      switch LossRule.loss(ofText: strings.bytes(at: row), as: type, givesNull: givesNull) {
      case .none: codes[row] = 0
      case .some: codes[row] = givesNull ? 1 : 2
      }
    }
    return marks
  }

  /// Clears most rows in a tight loop, and asks the rule about the others.
  private mutating func add(block: Vector, result known: Vector?, _ rule: LossRule) throws {
    switch rule {
    case .always, .parsing: try check(block, rule) { _ in true }
    case .finerText:
      let (strings, length) = (block as? StringVector, Cell.integer(0, type).text.utf8.count)
      try check(block, rule) { strings?.bytes(at: $0).count ?? .max > length }
    case .range where type == .float:
      let numbers: UnsafeMutablePointer<Double> = block.pointer(Double.self)
      try check(block, rule) { abs(numbers[$0]) > Double(Float.greatestFiniteMagnitude) }
    case .range:
      let result: Vector = try known ?? block.cast(to: type, scale: scale)
      if result.hasNull { for row in try result.nullRows() { try check(block, at: row, rule) } }
    case .roundTrip where block.storage == .int64 && block.type.category == .integral && type.category == .integral:
      let numbers: UnsafeMutablePointer<Int64> = block.pointer(Int64.self)
      let end: Int64 = 1 << Int64(8 * type.storage.width - 1)
      try check(block, rule) { numbers[$0] != .min && (numbers[$0] >= end || numbers[$0] <= -end) }
    case .roundTrip where block.type.isDecimal && type == .bool: try check(block, rule) { _ in true }
    case .roundTrip(let kind) where block.type.isDecimal:
      let result: Vector = try known ?? block.cast(to: type, scale: scale)
      let (unit, hasNull): (Int128, Bool) = (DecimalScale.power(block.scale - scale), result.hasNull)
      for row in 0..<block.count {
        guard let units = DecimalElements.unscaled(block, row) else { continue }
        if hasNull, result.isNull(at: row) {
          note(.lostValue, block, row)
        } else if units % unit != 0 {
          note(kind, block, row)
        }
      }
    case .roundTrip(let kind): try compare(block, try known ?? block.cast(to: type, scale: scale), kind)
    }
  }

  @inline(__always)
  private mutating func check(_ values: Vector, _ rule: LossRule, where isSuspect: (Int) -> Bool) throws {
    for row in 0..<values.count where isSuspect(row) { try check(values, at: row, rule) }
  }

  @inline(never)
  private mutating func check(_ values: Vector, at row: Int, _ rule: LossRule) throws {
    guard !values.isNull(at: row), let kind = try rule.loss(of: values.cell(at: row), as: type, scale: scale) else {
      return
    }
    note(kind, values, row)
  }

  /// `LossRule.roundTrip` for a block.
  private mutating func compare(_ block: Vector, _ result: Vector, _ kind: Warning) throws {
    let own: ElementType = block.type
    let given: Vector = try own.isFloating ? block.doubles() : block.longs()
    let kept: Vector = try own.isFloating ? result.doubles() : result.cast(to: own).longs()
    defer { withExtendedLifetime((given, kept)) {} }
    let (before, after) = (given.pointer(UInt64.self), kept.pointer(UInt64.self))
    for row in 0..<block.count where before[row] != after[row] {
      if own.isFloating, !LossRule.differ(Double(bitPattern: before[row]), Double(bitPattern: after[row]), own) {
        continue
      }
      note(result.isNull(at: row) ? .lostValue : kind, block, row)
    }
  }

  private mutating func note(_ kind: Warning, _ values: Vector, _ row: Int) {
    let isRefused: Bool =
      switch kind {
      // DolphinDB's page on `loadMvccTable` stores the count of a time of day in a TIMESTAMP.
      case .lostValue where values.type.isTimeOfDay && type == .timestamp: false
      // A CHAR also holds a byte.
      case .lostValue:
        !isCast
          && !(type == .char && values.type.category == .integral
            && (128...255).contains(values.cell(at: row).rawInteger))
      case .cutString:
        TextReader(FlatOperand(values, isScalar: false)).withBytes(row) { Loss.dropsDigits(of: $0, as: type) }
      default: refusesFractions
      }
    for index in found.indices where found[index].kind == kind && found[index].isRefused == isRefused {
      return found[index].count += 1
    }
    found.insert((kind, isRefused, 1, values, row), at: isRefused ? 0 : found.count)
  }

  /// - Parameter place: follows the name of the type, as in "column `qty`"; nil for a cast.
  package func losses(in place: String?) -> [Loss] {
    let name: String = type.name + (type.isDecimal ? "(\(scale))" : "")
    return found.map { kind, isRefused, count, values, row in
      Loss(
        kind, count: count, target: place.map { "the \(name) \($0)" } ?? name,
        example: Loss.example(values.cell(at: row)), hint: hint(kind, isForString: values.type.isLiteral),
        isRefused: isRefused)
    }
  }

  private func hint(_ kind: Warning, isForString: Bool) -> String {
    let cast: String = "convert the values with `\(type.name.lowercased())`"
    return switch kind {
    case .cutString: "only the number at the start of a string counts, so clean it first, as with `strReplace`"
    case .lostFraction: "use a type that keeps all digits, or \(cast)"
    case .lostTime: "use a finer type, or \(cast)"
    case _ where isForString: "the result is null, so clean the strings, or use `nullFill`"
    default: isCast ? "use a wider type" : "use a wider type, or \(cast)"
    }
  }
}
