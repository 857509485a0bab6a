import WeirAnalytics
import WeirRuntime
import WeirTables

// Finding text in text.
extension StandardCatalog {
  static let stringSearch: [Builtin] = [
    Builtin("like(X, pattern)", rowwiseFrom: 1, tests: .other) { try matches($0, ignoresCase: false) },
    Builtin("ilike(X, pattern)", rowwiseFrom: 1, tests: .other) { try matches($0, ignoresCase: true) },
    Builtin("strpos(X, str)", aliases: ["strFind"], rowwiseFrom: 1) { call in
      let wanted = Array(try call.string(1).utf8)
      return try mappingTexts(call, toInts: { TextSearch.find(wanted, in: $0) ?? -1 })
    },
    Builtin("startsWith(X, str)", rowwiseFrom: 1) { call in
      let wanted = Array(try call.string(1).utf8)
      return try mappingTexts(call, toBools: { TextSearch.holds(wanted, $0, at: 0) })
    },
    Builtin("endsWith(X, str)", rowwiseFrom: 1) { call in
      if let ends = call[1].vector {
        let texts = call[0].vector
        guard texts == nil || texts?.count == ends.count else { throw call.invalid(1, "must be as long as `X`") }
        let text = texts == nil ? try call.string(0) : ""
        let result = try FixedVector(.bool, count: ends.count)
        for row in 0..<ends.count {
          result.pointer(Int8.self)[row] =
            (texts?.text(at: row) ?? text).utf8.reversed().starts(with: ends.text(at: row).utf8.reversed()) ? 1 : 0
        }
        return .vector(result)
      }
      let wanted = Array(try call.string(1).utf8)
      return try mappingTexts(call, toBools: { TextSearch.holds(wanted, $0, at: $0.count - wanted.count) })
    },
  ]

  static func matches(_ call: borrowing Call, ignoresCase: Bool) throws -> Cell {
    let pattern = WildcardPattern(try call.string(1), ignoresCase: ignoresCase)
    guard call.singleText == nil else { return try mappingTexts(call, toBools: { try pattern.matches($0) }) }
    return try mappingTextsInPieces(call) { try TextRows.matches($0, pattern) }
  }

  static let regularExpressions: [Builtin] = [
    Builtin("regexFind(str, pattern, [offset=0])", rowwiseFrom: 1) { call in
      try RegexArguments.ints(call) { try $0.firstMatch(in: $1, from: $2)?.lowerBound ?? -1 }
    },
    Builtin("regexCount(str, pattern, [offset=0])", rowwiseFrom: 1) { call in
      try RegexArguments.ints(call) { try $0.matchCount(in: $1, from: $2) }
    },
    Builtin("regexReplace(str, pattern, replacement, [offset=0])", rowwiseFrom: 1) { call in
      try RegexArguments.with(call, offsetAt: 3) { matcher, offset in
        let replacement = Array(try call.string(2).utf8)
        return try RegexArguments.strings(call, matcher) {
          try RegexArguments.replace($0, $1, from: offset, by: replacement, to: &$2)
        }
      }
    },
    Builtin("regexFindStr(str, pattern, [onlyFirst=true], [offset=0])", rowwiseFrom: 1) { call in
      try RegexArguments.with(call, offsetAt: 3) { try RegexArguments.findStrings(call, $0, from: $1) }
    },
  ]
}

private enum RegexArguments {
  static func with(
    _ call: borrowing Call, offsetAt index: Int, _ body: (RegexMatcher, _ offset: Int) throws -> Cell
  ) throws -> Cell {
    try naming(call.name) {
      let matcher = try RegexMatcher.take(try call.string(1))
      defer { matcher.giveBack() }
      return try body(matcher, try StringArguments.count(call, index, default: 0))
    }
  }

  /// Applies a kernel to the texts; each thread has a matcher of its own.
  static func mapping(_ call: borrowing Call, _ kernel: (Vector, RegexMatcher) throws -> Vector) throws -> Cell {
    let pattern = try call.string(1)
    return try mappingTextsInPieces(call) { texts in try RegexMatcher.with(pattern) { try kernel(texts, $0) } }
  }

  /// One string for each text.
  /// - Parameter matcher: that of the calling thread.
  @inline(never)
  static func strings(
    _ call: borrowing Call, _ matcher: RegexMatcher, _ body: (RegexMatcher, TextBytes, inout [UInt8]) throws -> Void
  ) throws -> Cell {
    guard call.singleText == nil else { return try editingTexts(call) { try body(matcher, $0, &$1) } }
    return try mapping(call) { texts, matcher in try TextRows.strings(texts) { try body(matcher, $0, &$1) } }
  }

  /// One INT for each text, of a call whose third argument is an offset.
  static func ints(
    _ call: borrowing Call, _ body: (RegexMatcher, TextBytes, _ offset: Int) throws -> Int
  ) throws -> Cell {
    try with(call, offsetAt: 2) { matcher, offset in
      guard call[0].stringValue == nil else { return try mappingTexts(call, toInts: { try body(matcher, $0, offset) }) }
      return try mapping(call) { texts, matcher in try TextRows.ints(texts) { try body(matcher, $0, offset) } }
    }
  }

  static func findStrings(_ call: borrowing Call, _ matcher: RegexMatcher, from offset: Int) throws -> Cell {
    if try call.bool(2, default: true) {
      return try strings(call, matcher) { matcher, text, result in
        var found = 0..<0
        try matcher.forEachMatch(in: text, from: offset) { match in
          found = match
          return match.isEmpty
        }
        result += text.bytes(found)
      }
    }
    let result = AnyVector(capacity: 1)
    try TextRows.forEach(try call.vectorOrScalar(0)) { text in
      var found: [String] = []
      try matcher.forEachMatch(in: text, from: offset) { match in
        if !match.isEmpty { found.append(ForeignBytes.text(TextBytes(rebasing: text[match]))) }
        return true
      }
      result.push(.vector(try StringVector(found)))
    }
    return call[0].vector == nil ? result.cell(at: 0) : .vector(result)
  }

  static func replace(
    _ matcher: RegexMatcher, _ text: TextBytes, from offset: Int, by replacement: [UInt8], to result: inout [UInt8]
  ) throws {
    var position = 0
    try matcher.forEachMatch(in: text, from: offset) { match in
      result += TextBytes(rebasing: text[position..<match.lowerBound])
      if result.count + replacement.count > result.capacity { try result.checkRoom(toAppend: replacement.count) }
      try append(replacement, text, to: &result) { try matcher.group($0, of: match, in: text) }
      position = match.upperBound
      return true
    }
    result += TextBytes(rebasing: text[position...])
  }

  /// `$1` to `$9` are groups, `$&` the match, `$$` a dollar.
  private static func append(
    _ replacement: [UInt8], _ text: TextBytes, to result: inout [UInt8], rangeOfGroup: (Int) throws -> Range<Int>?
  ) rethrows {
    var index = 0
    while index < replacement.count {
      let byte = replacement[index]
      guard byte == UInt8(ascii: "$"), index + 1 < replacement.count else {
        result.append(byte)
        index += 1
        continue
      }
      let next = replacement[index + 1]
      let group = next == UInt8(ascii: "&") ? 0 : Int(next) - 48
      if next == UInt8(ascii: "$") {
        result.append(next)
      } else if next == UInt8(ascii: "&") || (1...9).contains(group) {
        if let range = try rangeOfGroup(group) { result += TextBytes(rebasing: text[range]) }
      } else {
        result += [byte, next]
      }
      index += 2
    }
  }
}
