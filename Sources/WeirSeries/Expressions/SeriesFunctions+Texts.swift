import WeirAnalytics
import WeirTables

// Functions that read and write the bytes of strings.
extension ValueFunction {
  static let texts: [String: ValueFunction] = [
    "lower": ValueFunction(1...1, taking: [.text]) { $0[0].cased(isUpper: false) },
    "upper": ValueFunction(1...1, taking: [.text]) { $0[0].cased(isUpper: true) },
    "ltrim": trim(1...1, trailing: false), "rtrim": trim(1...1, leading: false), "trim": trim(1...3),
    "char_length": number(1...1) { $0.text(0).letterCount }, "ascii": number(1...1) { Int($0.text(0).first ?? 0) },
    "length": ValueFunction(1...1, taking: [.text]) { operands in
      // An NCHAR has four bytes for each letter.
      let isWide = operands[0].type.kind == .nchar
      return .integers(operands, .bigint) { Int64(isWide ? $0.text(0).letterCount * 4 : $0.text(0).count) }
    },
    "strcmp": number(2...2) { row in
      row.text(0).elementsEqual(row.text(1)) ? 0 : row.text(0).lexicographicallyPrecedes(row.text(1)) ? -1 : 1
    },
    "position": number(2...2) { row in
      row.text(0).isEmpty
        ? 1 : row.text(1).offset(of: row.text(0)).map { row.text(1).bytes(0..<$0).letterCount + 1 } ?? 0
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
      while !old.isEmpty, let found = text.offset(of: old, from: start) {
        try BufferPool.checkRoom(bytes: 2 * result.count)
        result += text.bytes(start..<found)
        result += row.text(2)
        start = found + old.count
      }
      result += text.bytes(start..<text.count)
    },
  ]

  static func bytes(
    _ counts: ClosedRange<Int>, _ takes: [DataType],
    _ body: @escaping @Sendable (RowOperands, inout [UInt8]) throws -> Void
  ) -> ValueFunction {
    ValueFunction(counts, taking: takes) { .texts($0, .text, body) }
  }

  private static func number(
    _ counts: ClosedRange<Int>, _ body: @escaping @Sendable (RowOperands) -> Int
  ) -> ValueFunction {
    ValueFunction(counts, taking: [.text]) { .integers($0, .bigint) { Int64(body($0)) } }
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
      let isFound = text.has(delimiter, at: offset)
      if isFound { rest -= 1 }
      if rest == 0 { return result += text.bytes(step > 0 ? 0..<offset : offset + delimiter.count..<text.count) }
      offset += isFound ? step * delimiter.count : step
    }
    result += text
  }

  /// `trim(text, [removed, [side]])`
  private static func trim(_ counts: ClosedRange<Int>, leading: Bool = true, trailing: Bool = true) -> ValueFunction {
    ValueFunction(counts, taking: [.text]) { operands in
      let sides = VectorExpression.scalars(Array(operands.dropFirst(2)), .bigint) { values in
        guard let side = values.first else { return .integer((leading ? 1 : 0) + (trailing ? 2 : 0)) }
        guard let word = side.letters?.lowercased() else { return .null }
        guard let index = ["leading", "trailing", "both"].firstIndex(of: word) else {
          throw KernelError.value("`trim` takes both, leading or trailing")
        }
        return .integer(Int64(index + 1))
      }
      let removed = operands.count > 1 ? operands[1] : .constant(.text(" "), .text)
      return .texts([operands[0], removed, sides], leading && trailing ? .text : operands[0].type) { row, result in
        let (text, removed) = (row.text(0), row.text(1))
        var (start, end) = (0, text.count)
        while row[2] & 1 != 0, !removed.isEmpty, text.has(removed, at: start) { start += removed.count }
        while row[2] & 2 != 0, !removed.isEmpty, end - removed.count >= start,
          text.has(removed, at: end - removed.count)
        {
          end -= removed.count
        }
        result += text.bytes(start..<end)
      }
    }
  }
}

extension SeriesFunctions {
  /// `char(77, 256 * 77)`: the bytes of each number, the highest first. Null is passed over.
  static func letters(_ arguments: [VectorExpression], _ clock: SeriesClock) -> VectorExpression {
    .scalars(arguments.map { $0.converted(to: .bigint, clock) }, .text) { values in
      let bytes = values.filter { !$0.isNull }.flatMap { value -> [UInt8] in
        let number = UInt32(truncatingIfNeeded: value.tick)
        let length = max(1, (32 - number.leadingZeroBitCount + 7) / 8)
        return (0..<length).reversed().map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) }
      }
      return .text(String(decoding: bytes, as: UTF8.self))
    }
  }

  /// `regexp_extract(text, pattern[, group])`: what a group of a regular expression matches; 0 is the whole match.
  static func extracted(_ arguments: [VectorExpression], _ clock: SeriesClock) throws -> VectorExpression {
    guard arguments[1].isConstant, let pattern = try arguments[1].scalar(now: 0).letters else {
      throw KernelError.type("`regexp_extract` takes a text as pattern")
    }
    let group = try arguments.count == 3 ? arguments[2].scalar(now: 0) : .integer(1)
    guard group.isNull || (0...512).contains(group.tick) else {
      throw KernelError.range("a group of `regexp_extract` has a number of 0 to 512")
    }
    try RegexMatcher.validate(pattern)
    return .scalars([arguments[0].converted(to: .text, clock)], .text) { values in
      guard var text = values[0].letters, !group.isNull else { return .null }
      return try text.withUTF8 { bytes in
        let matcher = try RegexMatcher.take(pattern)
        defer { matcher.giveBack() }
        guard let match = try matcher.firstMatch(in: bytes, from: 0),
          let range = try matcher.group(Int(group.tick), of: match, in: bytes)
        else { return .null }
        return .text(String(decoding: bytes[range], as: UTF8.self))
      }
    }
  }
}

extension Scalar {
  /// The text; nil for any other value.
  var letters: String? { if case .text(let text) = self { text } else { nil } }
}

extension String {
  /// The parts of a text that a separator, which is not empty, stands between.
  func parts(between separator: String) -> [String] {
    var (text, separator) = (self, separator)
    return text.withUTF8 { text in
      separator.withUTF8 { separator in
        var (parts, start) = ([TextBytes](), 0)
        while let found = text.offset(of: separator, from: start) {
          parts.append(text.bytes(start..<found))
          start = found + separator.count
        }
        return (parts + [text.bytes(start..<text.count)]).map { String(decoding: $0, as: UTF8.self) }
      }
    }
  }
}
