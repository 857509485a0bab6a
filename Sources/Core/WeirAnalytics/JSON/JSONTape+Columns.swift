import WeirTables

// Columns from the tokens of many documents. The index -1 stands for a missing value.
extension JSONTape {
  /// One step of a path into a document.
  package enum PathStep {
    case name([UInt8])
    case position(Int)
  }

  /// Returns the member with a name for each object.
  /// - Precondition: every call on a tape has the same objects.
  package func members(named wanted: String, of objects: [Int], isExact: Bool) -> [Int] {
    Array(wanted.utf8).withUnsafeBufferPointer { name in
      let isASCII: Bool = name.isASCII
      // A scan for each column would take the square of their number.
      if let first = objects.first, Shortcut.largeKernels.pays(memberCount(of: first), from: 256) {
        var found: [Int] = Array(repeating: -1, count: objects.count)
        for (row, token) in index(of: objects)[wanted.lowercased()] ?? []
        where hasName(token, name, isASCII: isASCII, isExact: isExact) { found[row] = token }
        return found
      }
      return [Int](unsafeUninitializedCapacity: objects.count) { found, count in
        for row in objects.indices { found[row] = member(name, isASCII: isASCII, of: objects[row], isExact: isExact) }
        count = objects.count
      }
    }
  }

  /// The number of members; `.max` once the objects have their index.
  private func memberCount(of object: Int) -> Int {
    guard membersByName == nil else { return .max }
    var count: Int = 0
    if object >= 0 { forEachChild(of: object) { _ in count += 1 } }
    return count
  }

  @inline(never)
  private func index(of objects: [Int]) -> [String: [(row: Int, token: Int)]] {
    if let membersByName { return membersByName }
    var index: [String: [(row: Int, token: Int)]] = [:]
    for (row, object) in objects.enumerated() where object >= 0 && tokens[object].kind == .object {
      forEachChild(of: object) {
        index[String(decoding: tokens[$0].name, as: UTF8.self).lowercased(), default: []].append((row, $0))
      }
    }
    membersByName = index
    return index
  }

  /// Converts values that are null or have the usual notation of `type`.
  /// - Returns: nil if a value needs another conversion, or may lose digits.
  package func column(_ indices: [Int], as type: ElementType) throws -> Vector? {
    let kind: Kind = type.isLiteral || type.isTemporal ? .string : type == .bool ? .bool : .number
    let tokens: [Token] = tokens
    guard indices.allSatisfy({ $0 < 0 || tokens[$0].kind == kind || tokens[$0].kind == .null }) else { return nil }
    defer { withExtendedLifetime(self) {} }
    @inline(__always) func bytes(_ row: Int) -> TextBytes {
      indices[row] < 0 ? TextBytes(start: nil, count: 0) : tokens[indices[row]].bytes
    }
    if type.isLiteral || type.isTemporal {
      let result: Vector = try StringVector.written(count: indices.count) { $1 += bytes($0) }.cast(to: type)
      guard type.isTemporal else { return result }
      for row in indices.indices where !bytes(row).isEmpty {
        let loss = try CellLoss(bytes(row), isNull: result.isNull(at: row), as: type, scale: 0, pattern: nil)
        guard loss == nil else { return nil }
      }
      return result
    }
    guard type.isNumeric, type != .char else { return nil }
    let result = try FixedVector(type.isFloating ? .double : .long, count: indices.count)
    if type.isFloating {
      let target = result.pointer(Double.self)
      for row in indices.indices {
        let digits: TextBytes = bytes(row)
        target[row] = digits.isEmpty ? .null : JSONNumber.double(digits)
        guard digits.isEmpty || abs(target[row]) < 0x1p53 else { return nil }
      }
    } else {
      let target = result.pointer(Int64.self)
      let largest: Int64 = .max >> (64 - 8 * type.storage.width)
      for row in indices.indices {
        let digits: TextBytes = bytes(row)
        if digits.isEmpty || kind == .bool {
          target[row] = digits.isEmpty ? .null : isTrue(indices[row]) ? 1 : 0
          continue
        }
        guard JSONNumber.isInteger(digits), let value = ScalarParser.leadingInteger(digits), abs(value) <= largest
        else { return nil }
        target[row] = value
      }
    }
    return try result.cast(to: type)
  }

  /// Converts arrays as `column` converts their elements. A null or missing array becomes a row with one null.
  package func lists(_ indices: [Int], as type: ElementType) throws -> ArrayVector? {
    var elements: [Int] = []
    var offsets: [Int] = [0]
    for index in indices {
      switch index < 0 ? .null : tokens[index].kind {
      case .null: elements.append(-1)
      case .array: forEachChild(of: index) { elements.append($0) }
      default: return nil
      }
      offsets.append(elements.count)
    }
    return try column(elements, as: type).map { ArrayVector(offsets: offsets, values: $0) }
  }

  /// Returns the scalar at a path in each document, as INT, LONG, DOUBLE or STRING. A number is cut off at its point
  /// for an integral type. The result is null for invalid JSON, a missing value, and a value that does not fit.
  package static func extract(_ path: [PathStep], from texts: StringVector, as type: ElementType) throws -> Vector {
    let tape = JSONTape(texts)
    defer { withExtendedLifetime(tape) {} }
    if type == .string {
      return try StringVector.written(count: texts.count) { row, bytes in
        if let index = try tape.find(path, inRow: row) { bytes += tape.tokens[index].bytes }
      }
    }
    guard type == .double else {
      return try FixedVector.ofIntegers(type, count: texts.count) { row in
        guard let index = try tape.find(path, inRow: row) else { return nil }
        let token: Token = tape.tokens[index]
        if token.kind == .number, JSONNumber.isInteger(token.bytes) { return ScalarParser.leadingInteger(token.bytes) }
        return Int64(exactly: tape.double(at: index).rounded(.towardZero))
      }
    }
    let result = try FixedVector(.double, count: texts.count)
    for row in 0..<texts.count {
      result.pointer(Double.self)[row] = try tape.find(path, inRow: row).map { tape.double(at: $0) } ?? .null
    }
    return result
  }

  private func double(at index: Int) -> Double {
    switch tokens[index].kind {
    case .number: JSONNumber.double(tokens[index].bytes).orNull
    case .bool: isTrue(index) ? 1 : 0
    default: .null
    }
  }

  @inline(never)
  private func find(_ path: [PathStep], inRow row: Int) throws -> Int? {
    var index: Int
    do {
      index = try replace(withDocumentAt: row)
    } catch let error as KernelError where error.kind == .value {
      return nil
    }
    for step in path {
      switch step {
      case .name(let name): index = member(name, of: index)
      case .position(let position): index = element(position, of: index)
      }
    }
    return index < 0 ? nil : index
  }
}
