import WeirAnalytics
import WeirTables

// Functions that read and write the bytes of strings.
extension ValueFunction {
  static let texts: [String: ValueFunction] = [
    "lower": ValueFunction(1...1, taking: [.text]) { operands, _ in operands[0].cased(isUpper: false) },
    "upper": ValueFunction(1...1, taking: [.text]) { operands, _ in operands[0].cased(isUpper: true) },
    "ltrim": trim(1...1, sides: "leading"), "rtrim": trim(1...1, sides: "trailing"), "trim": trim(1...3, sides: "both"),
    "char_length": number(1...1) { $0.text(0).letterCount }, "ascii": number(1...1) { Int($0.text(0).first ?? 0) },
    "length": ValueFunction(1...1, taking: [.text]) { operands, _ in
      // A VARBINARY is held as `\x` and two digits for each byte.
      if operands[0].type.kind == .varbinary {
        return .integers(operands, .bigint) { Int64(max(0, $0.text(0).count / 2 - 1)) }
      }
      // An NCHAR has four bytes for each letter.
      let isWide = operands[0].type.kind == .nchar
      return .integers(operands, .bigint) { Int64(isWide ? $0.text(0).letterCount * 4 : $0.text(0).count) }
    },
    "strcmp": number(2...2) { row in
      row.text(0).elementsEqual(row.text(1)) ? 0 : row.text(0).lexicographicallyPrecedes(row.text(1)) ? -1 : 1
    },
    "position": number(2...2) { row in
      TextSearch.find(row.text(0), in: row.text(1)).map { row.text(1).bytes(0..<$0).letterCount + 1 } ?? 0
    },
    "concat": bytes(2...8, [.text]) { row, result in
      for index in 0..<row.count { result += row.text(index) }
    },
    "concat_ws": bytes(3...9, [.text]) { row, result in
      for index in 1..<row.count {
        if index > 1 { result += row.text(0) }
        result += row.text(index)
      }
    },
    "substr": substring, "substring": substring, "substring_index": substringIndex,
    "repeat": bytes(2...2, [.text, .bigint]) { row, result in
      let (text, count) = (row.text(0), Int(min(max(0, row[1]), Int64(DataType.lengthMax) + 1)))
      guard text.count * count <= DataType.lengthMax else {
        throw KernelError.range("`repeat` gives texts of up to \(DataType.lengthMax) letters")
      }
      for _ in 0..<(text.isEmpty ? 0 : count) { result += text }
    },
    "replace": bytes(3...3, [.text]) { row, result in
      let (text, old) = (row.text(0), row.text(1))
      var start = 0
      while !old.isEmpty, let found = TextSearch.find(old, in: text, from: start) {
        try BufferPool.checkRoom(bytes: 2 * result.count)
        result += text.bytes(start..<found)
        result += row.text(2)
        start = found + old.count
      }
      result += text.bytes(start..<text.count)
    },
    "mask_full": bytes(2...2, [.text]) { $1 += $0.text(1) }, "mask_none": bytes(1...1, [.text]) { $1 += $0.text(0) },
    "mask_partial": partialMask, "regexp_extract": extraction, "find_in_set": inSet(nil),
    "like_in_set": inSet { written in
      let pattern = WildcardPattern(like: written)
      return { try $0.isASCII ? pattern.matches($0) : pattern.matches(lowering: $0.string) }
    },
    "regexp_in_set": inSet { pattern in { text in try RegexMatcher.with(pattern) { try $0.occurs(inBytes: text) } } },
  ]

  static func bytes(
    _ counts: ClosedRange<Int>, _ takes: [DataType?],
    _ body: @escaping @Sendable (RowOperands, inout [UInt8]) throws -> Void
  ) -> ValueFunction {
    ValueFunction(counts, taking: takes) { operands, _ in .texts(operands, .text, body) }
  }

  private static func number(_ counts: ClosedRange<Int>, _ body: @escaping @Sendable (RowOperands) -> Int) -> Self {
    ValueFunction(counts, taking: [.text]) { operands, _ in .integers(operands, .bigint) { Int64(body($0)) } }
  }

  /// From a position that counts from 1, or from the end when it is negative.
  private static let substring = bytes(2...3, [.text, .bigint]) { row, result in
    let (text, position) = (row.text(0), Int(row[1]))
    guard position != 0 else { return }
    let start = text.offset(afterLetters: position < 0 ? text.letterCount + position : position - 1)
    result += text.bytes(start..<text.offset(afterLetters: row.count == 3 ? Int(row[2]) : .max, from: start))
  }

  /// The part before some delimiters, or after some delimiters from the end when their number is negative.
  private static let substringIndex = bytes(3...3, [.text, .text, .bigint]) { row, result in
    let (text, delimiter) = (row.text(0), row.text(1))
    guard !delimiter.isEmpty, row[2] != 0 else { return }
    let step = row[2] > 0 ? 1 : -1
    var (offset, rest) = (step > 0 ? 0 : text.count - delimiter.count, row[2].magnitude)
    while text.indices.contains(offset) {
      let isFound = TextSearch.holds(delimiter, text, at: offset)
      if isFound { rest -= 1 }
      if rest == 0 { return result += text.bytes(step > 0 ? 0..<offset : offset + delimiter.count..<text.count) }
      offset += isFound ? step * delimiter.count : step
    }
    result += text
  }

  /// `mask_partial(text, first, last, mask)`: the mask stands for each of the first and the last letters.
  private static let partialMask = bytes(4...4, [.text, .bigint, .bigint, .text]) { row, result in
    let (text, count) = (row.text(0), row.text(0).letterCount)
    let first = min(max(0, Int(row[1])), count)
    let last = min(max(0, Int(row[2])), count - first)
    try BufferPool.checkRoom(bytes: 2 * (first + last) * row.text(3).count)
    for _ in 0..<first { result += row.text(3) }
    result += text.bytes(text.offset(afterLetters: first)..<text.offset(afterLetters: count - last))
    for _ in 0..<last { result += row.text(3) }
  }

  /// `trim(text, [removed, [sides]])`
  private static func trim(_ counts: ClosedRange<Int>, sides: String) -> ValueFunction {
    ValueFunction(counts, taking: [.text]) { operands, _ in
      let all =
        operands
        + [VectorExpression.constant(.text(" "), .text), .constant(.text(sides), .text)].dropFirst(operands.count - 1)
      let ends = VectorExpression.scalars([all[2]], .bigint) { values in
        guard let word = values[0].letters?.lowercased() else { return .null }
        guard let index = ["leading", "trailing", "both"].firstIndex(of: word) else {
          throw KernelError.value("`trim` takes both, leading or trailing")
        }
        return .integer(Int64(index + 1))
      }
      return .texts([all[0], all[1], ends], sides == "both" ? .text : all[0].type) { row, result in
        var text = row.text(0)
        let (removed, length) = (row.text(1), row.text(1).count)
        while row[2] & 1 != 0, length > 0, TextSearch.holds(removed, text, at: 0) {
          text = text.bytes(length..<text.count)
        }
        while row[2] & 2 != 0, length > 0, TextSearch.holds(removed, text, at: text.count - length) {
          text = text.bytes(0..<text.count - length)
        }
        result += text
      }
    }
  }

  /// The position of the first member of a list that passes a test, counted from 1; 0 for none.
  /// - Parameter compile: gives the test for a pattern; nil where members are compared with the first argument.
  private static func inSet(_ compile: (@Sendable (String) -> (TextBytes) throws -> Bool)?) -> ValueFunction {
    ValueFunction(2...3, taking: [.text]) { operands, _ in
      VectorExpression(.bigint, of: operands) { batch in
        var (pattern, test) = ("", compile?(""))
        return try RowOperands.map(operands + [.constant(.text(","), .text)], batch, to: .long) { row -> Int64 in
          let (list, separator) = (row.text(1), row.text(2))
          guard !separator.isEmpty else { throw KernelError.value("the separator of a list must not be empty") }
          if let compile, !pattern.utf8.elementsEqual(row.text(0)) {
            pattern = row.text(0).string
            test = compile(pattern)
          }
          var (start, position) = (0, Int64(1))
          while start <= list.count {
            let member = list.bytes(start..<(TextSearch.find(separator, in: list, from: start) ?? list.count))
            if try test?(member) ?? member.elementsEqual(row.text(0)) { return position }
            start += member.count + separator.count
            position += 1
          }
          return 0
        }
      }
    }
  }

  /// `regexp_extract(text, pattern[, group])`: the match of a group of a regular expression; 0 is the whole match.
  private static let extraction = ValueFunction(2...3, taking: [.text, nil]) { operands, _ in
    let pattern = try operands[1].constantText("`regexp_extract` needs a string as its pattern")
    let group = try operands.count == 3 ? operands[2].scalar(now: 0) : .integer(1)
    guard (0...512).contains(group.tick) else {
      throw KernelError.range("a group of `regexp_extract` has a number of 0 to 512")
    }
    try RegexMatcher.validate(pattern)
    guard !group.isNull else { return VectorExpression(.text, of: operands) { try .nulls(.string, count: $0.count) } }
    return operands[0].mapped(to: .text) { values in
      let (strings, matcher) = (unsafeDowncast(values, to: StringVector.self), try RegexMatcher.take(pattern))
      defer { matcher.giveBack() }
      let found = try Vector.zeros(.bool, count: strings.count)
      let result = try StringVector.written(count: strings.count) { row, result in
        let text = strings.bytes(at: row)
        guard !strings.isNull(at: row), let match = try matcher.firstMatch(in: text, from: 0),
          let range = try matcher.group(Int(group.tick), of: match, in: text)
        else { return }
        found.pointer(Int8.self)[row] = 1
        result += text.bytes(range)
      }
      return result.keepingEmpty { found.pointer(Int8.self)[$0] == 1 }
    }
  }
}
