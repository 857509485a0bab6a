import WeirHost

extension Vector {
  /// Converts to `type` by the rules of appending to a typed vector; gives the vector itself when it has the type
  /// already.
  /// - Throws: `.type` when an element cannot be converted.
  package final func converted(to type: ElementType, scale: Int) throws -> Vector {
    if self.type == type, self.scale == scale, storage != .array { return self }
    if self.type.isNumeric, type.isNumeric { return try cast(to: type) }
    if rowType.isDecimal || rowType.isNumeric, type.isDecimal || type.isNumeric {
      return try cast(to: type, scale: scale)
    }
    if type.isLiteral, self.type.isLiteral { return try cast(to: type) }
    let result = try Vector.empty(type, capacity: count, scale: scale)
    for index in 0..<count {
      try Interruption.check(atRow: index)
      try result.append(cell(at: index))
    }
    return result
  }

  /// Converts to `type`, as the functions `int`, `date`, `string`... and the operator `$` do.
  /// - Throws: `.type` when there is no such conversion.
  package final func cast(to type: ElementType, scale: Int = 0) throws -> Vector {
    if self.type == type, self.scale == scale || !type.isDecimal, storage != .array { return self }
    if let fixed = self as? FixedVector, let result = try fixed.castNumbers(to: type) ?? fixed.castTemporal(to: type) {
      return result
    }
    if self.type.isDecimal, let fixed = self as? FixedVector,
      let result = try DecimalScale.cast(fixed, to: type, scale: scale)
    {
      return result
    }
    if type.isDecimal, self.type.isNumeric, storage.isFixedWidth { return try decimals(type, scale: scale) }
    if type.isDecimal, rowType.isTemporal { return try longs().decimals(type, scale: scale) }
    if type == .symbol, storage == .string || storage.isFixedWidth, count >= groupingChunkRows {
      return try (storage == .string ? self : texts(as: .string)).distinctTextsAsSymbols()
    }
    if let symbols = self as? SymbolVector { return try symbols.mappingValues { try $0.cast(to: type, scale: scale) } }
    if type.isLiteral, storage != .any, storage != .array { return try texts(as: type) }
    if let parsed = try (self as? StringVector)?.parsed(as: type, scale: scale) { return parsed }
    let result = try Vector.empty(type, capacity: count, scale: scale)
    for index in 0..<count {
      try Interruption.check(atRow: index)
      try result.append(try cell(at: index).castScalar(to: type, scale: scale))
    }
    return result
  }

  /// Parses strings as values of `type`, for a comparison with such values; the empty string is null. A moment beyond
  /// the end of the type, such as `9999-12-31`, becomes its last one.
  /// - Throws: `.value` for a string that cannot be parsed.
  package final func read(as type: ElementType) throws -> Vector {
    let result = try cast(to: type)
    guard result.hasNull else { return result }
    for index in 0..<count where result.isNull(at: index) && !isNull(at: index) {
      if type.hasDate, type != .month,
        case let moment = try cell(at: index).castScalar(to: .timestamp), !moment.isNull
      {
        let isLate = moment.rawInteger > 0
        let last = type.storage == .int32 ? Int64(Int32.max) : .max
        try result.set(index, .integer(isLate ? last : 1 - last, type))
        continue
      }
      throw KernelError.value("`\(text(at: index))` cannot be read as a \(type.name) for the comparison")
        .hinting(type.isTemporal ? "write a value such as `2024.01.31`, `09:30:00` or `2024.01.31T09:30:00`" : nil)
    }
    return result
  }

  /// The strings of a STRING, SYMBOL or CHAR vector, or of a tuple of strings; nil for other values.
  package final func literals() throws -> [String]? {
    if let tuple = self as? AnyVector {
      for index in 0..<count
      where !tuple.withCell(index, { $0.isScalar && $0.isTextual }) { return nil }
    } else if !rowType.isLiteral, rowType != .char, count > 0 {
      return nil
    }
    return try (0..<count).mapRows { text(at: $0) }
  }

  /// Converts numbers as `castScalar` does.
  private func decimals(_ target: ElementType, scale: Int) throws -> Vector {
    guard type.isFloating else { return try DecimalScale.rescaled(self, to: target, scale: scale) }
    let result = try FixedVector(target, count: count, scale: scale)
    let source = try doubles()
    defer { withExtendedLifetime(source) {} }
    for row in 0..<count {
      try Interruption.check(atRow: row)
      if case let value = source.pointer(Double.self)[row], !value.isNull {
        try DecimalElements.store(try DecimalScale.unscaled(value, scale: scale), result, row)
      } else {
        DecimalElements.storeNull(result, row)
      }
    }
    return result
  }

  /// Converts each distinct string once.
  private func distinctTextsAsSymbols() throws -> Vector {
    let threads = SerialThreads()
    let encoded = try TextCodes(self, threads)
    guard let symbols = try encoded.texts.texts(as: .symbol) as? SymbolVector else {
      preconditionFailure("a vector of SYMBOL has a dictionary")
    }
    let codes = try FixedVector(.int, count: count)
    try withExtendedLifetime(symbols) {
      try encoded.decode(symbols.pointer(Int32.self), into: codes.pointer(Int32.self), threads)
    }
    return SymbolVector(codes: codes, dictionary: symbols.dictionary)
  }

  /// The strings of `text(at:)` as a column of STRING, BLOB or SYMBOL.
  private func texts(as type: ElementType) throws -> Vector {
    guard type != .symbol else {
      let result = try Vector.empty(type, capacity: count)
      try result.append(contentsOf: storage == .string ? self : texts(as: .string))
      return result
    }
    if let strings = self as? StringVector {
      return try StringVector.written(type, count: count) { $1 += strings.bytes(at: $0) }
    }
    let own = self.type
    if own == .double {
      let values = pointer(Double.self)
      return try StringVector.written(type, count: count, bytesMax: NumberText.doubleBytesMax) { row, bytes in
        isNull(at: row) ? 0 : NumberText.write(values[row], to: bytes)
      }
    }
    if own == .uuid || own == .int128 {
      let values = pointer(Wide.self)
      return try StringVector.written(type, count: count, bytesMax: WideText.digitBytesMax) { row, bytes in
        isNull(at: row) ? 0 : WideText.writeDigits(values[row], isUUID: own == .uuid, to: bytes)
      }
    }
    if own.isDecimal {
      let (wide, scale) = (try cast(to: .decimal128, scale: scale), scale)
      defer { withExtendedLifetime(wide) {} }
      return try StringVector.written(type, count: count, bytesMax: NumberText.decimalBytesMax) { row, bytes in
        let unscaled: Int128 = wide.raw.loadUnaligned(fromByteOffset: 16 * row, as: Int128.self)
        return isNull(at: row) ? 0 : NumberText.write(unscaled, scale: scale, to: bytes)
      }
    }
    guard own.isTemporal || own.category == .integral && own != .char else {
      return try StringVector.written(type, count: count) { $1 += text(at: $0).utf8 }
    }
    let integers = try longs()
    let (values, isTemporal) = (integers.pointer(Int64.self), own.isTemporal)
    defer { withExtendedLifetime(integers) {} }
    return try StringVector.written(type, count: count, bytesMax: TemporalText.bytesMax) { row, bytes in
      guard !values[row].isNull else { return 0 }
      return isTemporal ? TemporalText.write(values[row], own, to: bytes) : NumberText.write(values[row], to: bytes)
    }
  }

  /// The text of one element, as `string` makes it; empty for null.
  package final func text(at index: Int) -> String {
    if let symbols = self as? SymbolVector { return symbols.symbol(at: index) }
    guard storage == .string else { return cell(at: index).text }
    return String(decoding: unsafeDowncast(self, to: StringVector.self).bytes(at: index), as: UTF8.self)
  }

  /// Whether some elements are vectors. `text(at:)` gives the empty string for those.
  package final var hasLists: Bool {
    guard let tuple = self as? AnyVector else { return storage == .array }
    return (0..<count).contains { index in tuple.withCell(index) { $0.heapKind == .vector } }
  }
}

extension StringVector {
  /// The strings as numbers, times, durations or identifiers, as `ScalarParser` reads them; nil for other types.
  fileprivate func parsed(as type: ElementType, scale: Int) throws -> Vector? {
    if type.isTemporal {
      let zone = SessionZone.ofTask.value?.current
      return try FixedVector.ofIntegers(type, count: count) { row in
        let bytes = bytes(at: row)
        return bytes.isEmpty ? nil : TemporalParser.parse(bytes, as: type, zone: zone)
      }
    }
    if type.category == .integral, type != .char {
      return try FixedVector.ofIntegers(type, count: count) { ScalarParser.leadingInteger(bytes(at: $0)) }
    }
    if type == .duration || type == .bool || type == .char {
      let result = try Vector.empty(type, capacity: count)
      for row in 0..<count {
        try Interruption.check(atRow: row)
        try result.append(try ScalarParser.cast(bytes(at: row), to: type))
      }
      return result
    }
    if type == .uuid || type == .int128 || type == .ipAddress {
      let result = try FixedVector(type, count: count)
      let (target, null) = (result.pointer(Wide.self), type.nullWide)
      for row in 0..<count {
        try Interruption.check(atRow: row)
        target[row] = WideParser.parse(bytes(at: row), as: type) ?? null
      }
      return result
    }
    if type.isDecimal {
      let result = try FixedVector(type, count: count, scale: scale)
      for row in 0..<count {
        try Interruption.check(atRow: row)
        if let value = try ScalarParser.unscaledDecimal(bytes(at: row), scale: scale) {
          try DecimalElements.store(value, result, row)
        } else {
          DecimalElements.storeNull(result, row)
        }
      }
      return result
    }
    if type == .float {
      let result = try Vector.empty(type, capacity: count)
      for row in 0..<count {
        try Interruption.check(atRow: row)
        let short: Double? = ScalarParser.shortDecimal(bytes(at: row))
        try result.append(try short.map { .float(Float($0)) } ?? ScalarParser.cast(bytes(at: row), to: .float))
      }
      return result
    }
    guard type == .double else { return nil }
    let result = try FixedVector(.double, count: count)
    let target = result.pointer(Double.self)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      let text: TextBytes = bytes(at: row)
      target[row] = try ScalarParser.shortDecimal(text) ?? ScalarParser.cast(text, to: .double).rawDouble
    }
    return result
  }
}
