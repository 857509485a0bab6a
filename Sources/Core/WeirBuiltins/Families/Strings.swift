import WeirAnalytics
import WeirRuntime
import WeirTables

// Text.
extension StandardCatalog {
  static let strings: [Builtin] =
    stringParts + stringEdits + stringCases + stringTests + stringSearch + regularExpressions + stringFormats
    + stringWords
}

// MARK: Length and parts

extension StandardCatalog {
  private static let stringParts: [Builtin] = [
    Builtin("strlen(X)", scalar: { ScalarForms.byteCount($0) }, rowwiseFrom: 1) { call in
      if let texts = call[0].vector as? StringVector, let counts = try texts.textDictionary?.byteCounts(of: texts) {
        return .vector(counts)
      }
      return try mappingTexts(call, toInts: { $0.count })
    },
    Builtin("strlenu(X)", rowwiseFrom: 1) { call in
      try mappingTexts(call, toInts: { $0.count { $0 & 0xC0 != 0x80 } })
    },
    Builtin("substr(X, offset, [length])", rowwiseFrom: 1) { call in
      try StringArguments.parts(call, TextEdit.slice)
    }.usingScalars(.parameters),
    Builtin("substru(X, offset, [length])", rowwiseFrom: 1) { call in
      guard let text = call.singleText, call[1].vector == nil, !call.has(2) || call[2].vector == nil else {
        return try StringArguments.parts(call, TextEdit.characterSlice)
      }
      let start: Int = try StringArguments.count(call, 1)
      return .string(text.characters(from: start, count: try StringArguments.count(call, 2, default: .max)))
    }.usingScalars(.parameters),
    Builtin("left(X, n)", rowwiseFrom: 1) { call in
      guard call[1].vector == nil else {
        return try StringArguments.parts(call) { text, count, _ in TextEdit.slice(text, 0, count) }
      }
      let count = try StringArguments.count(call, 1)
      return try editingTexts(call, keepsType: true, direct: { try $0.parts(from: 0, length: count) }) { text, result in
        result += TextEdit.slice(text, 0, count)
      }
    }.usingScalars(.parameters),
    Builtin("right(X, n)", rowwiseFrom: 1) { call in
      guard call[1].vector == nil else {
        return try StringArguments.parts(call) { text, count, _ in
          TextEdit.slice(text, max(0, text.count - count), count)
        }
      }
      let count = try StringArguments.count(call, 1)
      return try editingTexts(call, keepsType: true, direct: { try $0.parts(from: nil, length: count) }) {
        text, result in
        result += TextEdit.slice(text, max(0, text.count - count), count)
      }
    }.usingScalars(.parameters),
    Builtin("charAt(X, Y)", rowwiseFrom: 1) { call in
      try StringArguments.charAt(call)
    },
    Builtin("split(str, [delimiter])") { call in
      guard let texts = call[0].vector else {
        guard call.has(1), !call[1].isVoid else { return .vector(try StringArguments.chars(try call.string(0))) }
        return .vector(try StringArguments.split(try call.string(0), by: try call.string(1)))
      }
      let delimiter = try call.string(1, default: ",")
      let threads = call.session.host.threads
      let parts = try naming(call.name) { try TextSearch.split(texts, Array(delimiter.utf8), threads) }
      return .vector(try AnyVector(packing: parts, isColumnar: true))
    }.takingRowByRow(0),
    Builtin("toCharArray(X)") { call in
      guard let texts = call[0].vector else { return .vector(try StringArguments.chars(try call.string(0))) }
      var (bytes, offsets): ([UInt8], [Int]) = ([], [0])
      try naming(call.name) {
        try TextRows.forEach(texts) { text in
          if bytes.count + text.count > bytes.capacity { try bytes.checkRoom(toAppend: text.count) }
          bytes += text
          offsets.append(bytes.count)
        }
      }
      let chars = try FixedVector(.char, count: bytes.count)
      chars.raw.copyMemory(from: bytes, byteCount: bytes.count)
      return .vector(ArrayVector(offsets: offsets, values: chars))
    }.takingRowByRow(0),
  ]
}

// MARK: Edits

extension StandardCatalog {
  private static let stringEdits: [Builtin] = [
    Builtin("concat([X], [Y])", isConcurrent: true) { call in
      let tail = call.has(1) ? call[1].text : ""
      guard call.has(0) else { return .string(tail) }
      guard let texts = call[0].vector else { return .string(call[0].text + tail) }
      guard !texts.hasLists else {
        throw call.expected(0, "a scalar or a vector of scalars", hint: "join the rows first: `flatten(X)`")
      }
      return .string(try TextSearch.joined(texts, by: tail))
    },
    trimming("trim", left: true, right: true),
    trimming("ltrim", left: true, right: false),
    trimming("rtrim", left: false, right: true),
    Builtin("strip(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, keepsType: true) { $1 += TextEdit.trimmed($0, left: true, right: true, onlySpaces: false) }
    },
    Builtin("strReplace(str, pattern, replacement)", rowwiseFrom: 1) { call in
      let pattern = Array(try call.string(1).utf8)
      let replacement = Array(try call.string(2).utf8)
      return try editingTexts(call) { try TextEdit.replace($0, pattern, replacement, to: &$1) }
    },
    Builtin("repeat(X, n)", rowwiseFrom: 1) { call in
      let count = try StringArguments.count(call, 1)
      return try editingTexts(call) { text, result in
        guard text.count.multipliedReportingOverflow(by: count).partialValue <= StringReference.lengthMax,
          count <= StringReference.lengthMax
        else {
          throw KernelError.memory("a text of \(text.count) bytes cannot be repeated \(count) times")
        }
        if result.count + text.count * count > result.capacity {
          // Here and in the column.
          try BufferPool.checkRoom(bytes: 2 * text.count * count)
          result.reserveCapacity(2 * result.count + text.count * count)
        }
        for turn in 0..<count {
          try Interruption.check(atRow: turn + 1)
          result += text
        }
      }
    },
    padding("lpad", onLeft: true),
    padding("rpad", onLeft: false),
  ]

  private static func trimming(_ name: String, left: Bool, right: Bool) -> Builtin {
    Builtin("\(name)(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, keepsType: true) { $1 += TextEdit.trimmed($0, left: left, right: right, onlySpaces: true) }
    }
  }

  private static func padding(_ name: String, onLeft: Bool) -> Builtin {
    Builtin("\(name)(str, length, [pattern])", rowwiseFrom: 2) { call in
      let length = min(try StringArguments.count(call, 1), StringArguments.paddingMax)
      let filling = Array(try call.string(2, default: " ").utf8)
      return try editingTexts(call) { TextEdit.pad($0, length, filling, onLeft: onLeft, to: &$1) }
    }
  }
}

// MARK: Cases and questions

extension StandardCatalog {
  private static let stringCases: [Builtin] = [
    Builtin("upper(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, keepsType: true, direct: { try $0.changingCase(toUpper: true) }, TextEdit.raise)
    },
    Builtin("lower(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, keepsType: true, direct: { try $0.changingCase(toUpper: false) }, TextEdit.lower)
    },
    Builtin("initcap(X)", rowwiseFrom: 1) { call in
      try editingTexts(call, keepsType: true, TextEdit.capitalize)
    },
  ]

  private static let stringTests: [Builtin] = [
    question("isAlpha") {
      TextTest.all($0, TextTest.isLetter)
    },
    question("isAlNum") {
      TextTest.all($0) { TextTest.isLetter($0) || TextTest.isDigit($0) }
    },
    question("isDigit", aliases: ["isNumeric", "isDecimal"]) {
      TextTest.all($0, TextTest.isDigit)
    },
    question("isSpace") {
      TextTest.all($0, TextTest.isBlank)
    },
    question("isUpper") {
      TextTest.hasOnlyCase($0, upper: true)
    },
    question("isLower") {
      TextTest.hasOnlyCase($0, upper: false)
    },
    question("isTitle", TextTest.isTitle),
  ]

  @inline(never)
  private static func question(
    _ name: String, aliases: [String] = [], _ holds: @escaping @Sendable (TextBytes) -> Bool
  ) -> Builtin {
    Builtin("\(name)(X)", aliases: aliases) { call in
      try mappingTexts(call, toBools: holds)
    }.takingRowByRow(0)
  }
}

/// The arguments of the functions of text.
enum StringArguments {
  /// Longer padding is cut to this, as documented.
  static let paddingMax = 65_536

  /// A count that is not negative.
  static func count(_ call: borrowing Call, _ index: Int, default fallback: Int? = nil) throws -> Int {
    let value = try fallback.map { try call.int(index, default: $0) } ?? call.int(index)
    guard value >= 0 else { throw call.invalid(index, "must not be negative, got \(value)") }
    return value
  }

  /// The part that begins at the second argument and has the length of the third, which may each have a value for each
  /// text.
  static func parts(
    _ call: borrowing Call, _ part: (TextBytes, _ offset: Int, _ length: Int) -> TextBytes
  ) throws -> Cell {
    guard call[1].vector != nil || call.has(2) && call[2].vector != nil else {
      let offset = try count(call, 1)
      let length = try count(call, 2, default: .max)
      return try editingTexts(call, direct: { try $0.parts(from: offset, length: length) }) {
        $1 += part($0, offset, length)
      }
    }
    let texts = try call.vectorOrScalar(0)
    let strings = texts as? StringVector
    let offsets = try call.vectorOrScalar(1)
    let lengths = call.has(2) ? try call.vectorOrScalar(2) : nil
    let counts = [texts.count, offsets.count, lengths?.count ?? 1]
    guard let rows = Vector.commonCount(counts) else {
      throw KernelError.shape(
        "\(call.name): the arguments differ in length: \(counts.map { String($0) }.joined(separator: ", "))")
    }
    let result = try StringVector.written(count: rows, escapes: true) { row, result in
      let offset = max(0, Int(try offsets.cell(at: offsets.count == 1 ? 0 : row).asInt64()))
      let length = try lengths.map { max(0, Int(try $0.cell(at: $0.count == 1 ? 0 : row).asInt64())) } ?? .max
      if let strings, case let text = strings.bytes(at: texts.count == 1 ? 0 : row), text.isASCII {
        return result += part(text, offset, length)
      }
      var text = texts.text(at: texts.count == 1 ? 0 : row)
      text.withUTF8 { ForeignBytes.withBytes(of: $0) { result += part($0, offset, length) } }
    }
    return .vector(result)
  }

  static func chars(_ text: String) throws -> Vector {
    let bytes = ForeignBytes.bytes(of: text)
    let result = try FixedVector(.char, count: bytes.count)
    for (index, byte) in bytes.enumerated() { result.pointer(Int8.self)[index] = Int8(bitPattern: byte) }
    return result
  }

  static func split(_ text: String, by delimiter: String) throws -> StringVector {
    var text = text
    let delimiter = Array(delimiter.utf8)
    return try text.withUTF8 { try TextSearch.split($0, delimiter) }
  }

  static func charAt(_ call: borrowing Call) throws -> Cell {
    guard let places = call[1].vector else {
      let place = try call[1].isScalar && call[1].isNull ? -1 : call.int(1)
      if let text = call.singleText {
        var result: Cell = .void
        text.withBytes { result = char($0, place) }
        return result
      }
      return try mappingTextsInPieces(call) { texts in
        try TextRows.integers(texts, .char) { $0.indices.contains(place) ? Int64(Int8(bitPattern: $0[place])) : nil }
      }
    }
    let texts = try call.vectorOrScalar(0)
    guard texts.count == places.count else { throw call.invalid(1, "must be as long as `X`") }
    let result = try Vector.empty(.char, capacity: texts.count)
    var row = 0
    try naming(call.name) {
      try TextRows.forEach(texts) {
        try result.append(char($0, Int(try places.cell(at: row).asInt64())))
        row += 1
      }
    }
    return .vector(result)
  }

  private static func char(_ text: TextBytes, _ place: Int) -> Cell {
    place >= 0 && place < text.count ? .char(Int8(bitPattern: text[place])) : .null(.char)
  }
}
